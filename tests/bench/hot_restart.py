#!/usr/bin/python3
"""How long clients pause in a hot restart with a large tree, beside the previous release.

Each version replaces a standalone server of its own version, first without other clients and then during sets of random
znodes. The pause is the longest that a client waits for a write, from the start of the new process until a second after
the end of the old one. The goal is the release's pause, apart from noise.
Ten million znodes need 12 GB of disk and 8 GB of memory.
"""

import argparse
import contextlib
import dataclasses
import math
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "e2e"))

import contestants  # noqa: E402
import earlier  # noqa: E402
import harness  # noqa: E402
import releases  # noqa: E402
import wire  # noqa: E402
from successions import begin_by_command  # noqa: E402

RELEASE = releases.PREVIOUS
DATA_BYTES = 100
PATIENCE_SECONDS = contestants.STOP_SECONDS_MAX
LOAD_LEAD_SECONDS = 2


@dataclasses.dataclass
class Restart:
    pause_seconds: float
    total_seconds: float


def hot_restart(server: harness.Server) -> Restart | None:
    """None: the old process has refused."""
    with wire.open_session(server, PATIENCE_SECONDS) as link:
        began, ended, pause = time.monotonic(), math.inf, 0.0
        new = begin_by_command(server)
        try:
            while (asked := time.monotonic()) < ended + 1:
                link.result(wire.Op.SET_DATA, wire.set_data("/", b""))
                pause = max(pause, time.monotonic() - asked)
                if new.poll() is not None:
                    print(server.log_text().splitlines()[-1], file=sys.stderr)
                    return None
                if not server.running():
                    server.process, ended = new, time.monotonic()
                time.sleep(0.005)
        finally:
            if server.process is not new:
                new.kill()
    return Restart(pause, ended - began)


@contextlib.contextmanager
def random_sets(programs: contestants.Programs, server: harness.Server, nodes: int, rate: int) -> Iterator[None]:
    options = f"--port {server.port} --nodes {nodes} --data {DATA_BYTES} --rate {rate} --seconds {PATIENCE_SECONDS}"
    with subprocess.Popen([programs.bench, *f"set --prepared --sessions 16 --in-flight 60 {options}".split()]) as load:
        try:
            time.sleep(LOAD_LEAD_SECONDS)
            yield
            if load.poll() is not None:
                print("the sets have ended early, so the pause may be too short", file=sys.stderr)
        finally:
            load.kill()


def measure(nodes: int, versions: dict[str, pathlib.Path],
            arguments: argparse.Namespace) -> dict[tuple[str, int], list[Restart]]:
    """By version and rate of sets. All runs use the same data directory."""
    programs = contestants.Programs(arguments.build)
    results: dict[tuple[str, int], list[Restart]] = {}
    with (tempfile.TemporaryDirectory(prefix="zabd-bench-hot-restart-") as directory,
          programs.start("zabd", directory) as server):
        programs.generate(server, "load", nodes=nodes, data=DATA_BYTES, sessions=16, in_flight=60)
        for name, program in versions.items():
            contestants.stop(server)
            server.use_program(program.resolve())
            server.start(PATIENCE_SECONDS)
            for rate in (0, arguments.rate):
                restarts = results[name, rate] = []
                for _ in range(arguments.runs):
                    with random_sets(programs, server, nodes, rate) if rate else contextlib.nullcontext():
                        restarts += filter(None, [hot_restart(server)])
        server.kill()
        if arguments.log:
            print(server.log_text(), file=sys.stderr)
    return results


def median_pause(restarts: list[Restart]) -> float:
    return statistics.median(restart.pause_seconds for restart in restarts)


def cell(restarts: list[Restart], runs: int) -> str:
    if not restarts:
        return "refused"
    total = statistics.median(restart.total_seconds for restart in restarts)
    refused = f", {runs - len(restarts)} refused" if len(restarts) < runs else ""
    return f"{median_pause(restarts):.2f} s (of {total:.1f} s{refused})"


def verdict(ours: list[Restart], theirs: list[Restart]) -> str:
    if not theirs:
        return ""
    goal = (1 + earlier.NOISE) * median_pause(theirs)
    return f"{goal:.2f} s: {'met' if ours and median_pause(ours) <= goal else 'MISSED'}"


def main(argv: Sequence[str] | None = None) -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, nargs="+", default=[1_000_000, 10_000_000])
    parser.add_argument("--rate", type=int, default=20_000, help="sets a second")
    parser.add_argument("--runs", type=int, default=3, help="of each restart; the table has the median")
    parser.add_argument("--log", action="store_true", help="print the servers' log")
    parser.add_argument("--baseline", type=pathlib.Path, help=f"a zabd to run instead of {RELEASE}")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build" / "release")
    arguments = parser.parse_args(argv)

    baseline = arguments.baseline or releases.program_of(RELEASE, "--optimized")
    print(f"| pause in a hot restart (of its whole time) | zabd | {arguments.baseline or RELEASE} | goal |")
    print("| --- | ---: | ---: | --- |")
    for nodes in arguments.nodes:
        results = measure(nodes, {"ours": arguments.build / "zabd/zabd", "theirs": baseline}, arguments)
        for rate in (0, arguments.rate):
            ours, theirs = results["ours", rate], results["theirs", rate]
            load = f"{rate:,} sets a second" if rate else "idle"
            print(f"| {nodes:,} znodes, {load} | {cell(ours, arguments.runs)} | {cell(theirs, arguments.runs)} | "
                  f"{verdict(ours, theirs)} |", flush=True)


if __name__ == "__main__":
    main()
