"""Runs the zabd in ZABD_BINARY through the usual loads and a restart, so that it leaves a profile for the compiler."""

import pathlib
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "e2e"))

import contestants  # noqa: E402
import harness  # noqa: E402

WORKLOADS = ("get", "exists", "children", "set", "mixed", "multi", "ephemeral", "watch", "connect", "create")


def train(server: harness.Server) -> None:
    for workload in WORKLOADS:
        contestants.Programs(ROOT / "build" / "release").generate(server, workload, seconds=1.5, warm_up=0)


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="zabd-train-") as directory:
        with harness.zabd(pathlib.Path(directory, "alone"), maxClientCnxns=0) as server:
            train(server)
            contestants.stop(server)        # only a process that ends in order writes its profile
            contestants.stop(server.start())
        with contestants.ensemble(pathlib.Path(directory, "three"), "zabd", {}) as ensemble:
            train(ensemble[ensemble.followers()[0]])
            for member in ensemble.members.values():
                contestants.stop(member)


if __name__ == "__main__":
    main()
