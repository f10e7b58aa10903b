#!/usr/bin/python3
"""Whether three members stay inside their memory limit, in a seeded soak of requests, sizes, snapshots and restarts.

The tree is kept as large as the server allows. A member's figure is the anonymous memory of its processes, sampled
every few milliseconds. The exit code is 1 if that exceeds the limit.

    scripts/bench memory --limit-mib 256 --seed 7 --rounds 3
"""

import argparse
import contextlib
import pathlib
import random
import resource
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from admin_ensemble import AdminEnsemble  # noqa: E402
from memory_loads import LOADS, Soak  # noqa: E402

SETTINGS = {"4lw.commands.whitelist": "*", "maxClientCnxns": 0, "maxSessionTimeout": 120_000, "zabd.log.retainMiB": 0}


def anonymous_mib(pid: int) -> float:
    with contextlib.suppress(OSError):
        _, resident, of_files, *_ = map(int, pathlib.Path(f"/proc/{pid}/statm").read_text().split())
        return (resident - of_files) * resource.getpagesize() / 2**20
    return 0


class Peaks(threading.Thread):
    """During a hot restart a member has two processes, and both count."""

    def __init__(self, ensemble: AdminEnsemble) -> None:
        super().__init__(daemon=True)
        self._ensemble = ensemble
        self._peaks = dict.fromkeys(ensemble.members, 0.0)
        self.ended = threading.Event()

    def run(self) -> None:
        held: dict[int, dict[int, float]] = {number: {} for number in self._peaks}
        while not self.ended.wait(0.005):
            for number, before in held.items():
                pids = {self._ensemble[number].pid, *(pid for pid, mib in before.items() if mib)}
                held[number] = {pid: anonymous_mib(pid) for pid in pids}
                self._peaks[number] = max(self._peaks[number], sum(held[number].values()))

    def take(self) -> list[float]:
        """Of each member, since the last call."""
        peaks, self._peaks = self._peaks, dict.fromkeys(self._peaks, 0.0)
        return list(peaks.values())


def play(limit_mib: int, arguments: argparse.Namespace) -> float:
    """Prints a line for each load. Returns the highest peak."""
    config = SETTINGS | {"zabd.memoryMaxMiB": limit_mib}
    choices, highest = random.Random(arguments.seed), 0.0
    names = [name for _ in range(arguments.rounds) for name in choices.sample(arguments.loads, len(arguments.loads))]
    with tempfile.TemporaryDirectory() as directory, AdminEnsemble(pathlib.Path(directory), config=config) as ensemble:
        soak, peaks = Soak(ensemble), Peaks(ensemble)
        peaks.start()
        for name in ["replace", *names]:
            began = time.monotonic()
            what = LOADS[name](soak, random.Random(choices.random()))
            members = peaks.take()
            highest = max(highest, *members)
            print(f"| {limit_mib} | {what} | {soak.tree_fraction():.0%} | {', '.join(f'{mib:.0f}' for mib in members)} "
                  f"| {time.monotonic() - began:.0f} |", flush=True)
        peaks.ended.set()
        ensemble.await_converged(node_by_node=False)
    return highest


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--limit-mib", type=int, nargs="+", default=[256, 1024], help="default: 256 1024")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=2, help="each has all loads, in a random order")
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=list(LOADS))
    arguments = parser.parse_args()
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    print("| limit, MiB | load | tree, of its share | members' peaks, MiB | s |\n| ---: | --- | ---: | ---: | ---: |")
    peaks = {limit: play(limit, arguments) for limit in arguments.limit_mib}
    print("", *(f"highest peak: {peak:.0f} of {limit} MiB" for limit, peak in peaks.items()), sep="\n")
    return int(any(peak > limit for limit, peak in peaks.items()))


if __name__ == "__main__":
    sys.exit(main())
