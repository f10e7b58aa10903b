#!/usr/bin/python3
"""What writers feel of a backup and of the archive, and how long a backup and a restore take.

One server. Latencies are of writes at a steady rate; the throughput is of as many writes as the server takes. The
backup is taken over and over. Backup and archive are on the disk of the server's log.
"""

import argparse
import concurrent.futures
import pathlib
import shutil
import statistics
import sys
import tempfile
import threading
import time
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "e2e"))

import admin  # noqa: E402
import backups  # noqa: E402
import contestants  # noqa: E402
import harness  # noqa: E402


class Bench:
    def __init__(self, arguments: argparse.Namespace, directory: pathlib.Path) -> None:
        self.arguments, self.directory = arguments, directory
        self.programs = contestants.Programs(arguments.build)
        self.port = harness.free_port()
        self.backup_seconds: list[float] = []

    def start(self, **keys: object) -> Any:
        return self.programs.start("zabd", self.directory / "server", **admin.admin_config(self.port), **keys)

    def write(self, server: harness.Server) -> tuple[float, float, float]:
        common = {"seconds": self.arguments.seconds, "warm_up": 1, "nodes": self.arguments.nodes, "prepared": True}
        steady = self.programs.generate(server, "set", rate=self.arguments.rate, **common)
        full = self.programs.generate(server, "set", sessions=16, in_flight=60, **common)
        return steady["p50_us"], steady["p99_us"], full["per_second"]

    def back_up_until(self, stop: threading.Event) -> None:
        while not stop.is_set():
            shutil.rmtree(self.directory / "backup", ignore_errors=True)
            began = time.monotonic()
            backups.run(self.arguments.build / "zabctl/zabctl", "backup", self.directory / "backup",
                        "--http", f"{harness.HOST}:{self.port}", ZABD_TOKEN=admin.OPERATOR)
            self.backup_seconds.append(time.monotonic() - began)

    def round(self) -> dict[str, tuple[float, float, float]]:
        with self.start() as server:
            figures = {"nothing": self.write(server)}
        with self.start() as server, concurrent.futures.ThreadPoolExecutor() as pool:
            stop = threading.Event()
            saving = pool.submit(self.back_up_until, stop)
            try:
                figures["a backup"] = self.write(server)
            finally:
                stop.set()
            saving.result()
        archive = self.directory / "archive"
        with self.start(**backups.archiving(archive, logIntervalMs=None)) as server:
            backups.await_archived(server, archive)
            figures["the archive"] = self.write(server)
        shutil.rmtree(archive)
        return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=1_000_000)
    parser.add_argument("--rate", type=int, default=5000, help="steady writes per second")
    parser.add_argument("--seconds", type=float, default=20, help="of each run; the archive gets a file every 10")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build" / "release")
    arguments = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="zabd-bench-backup-") as directory:
        bench = Bench(arguments, pathlib.Path(directory))
        with bench.start() as server:
            bench.programs.generate(server, "load", nodes=arguments.nodes, data=100, sessions=16, in_flight=60)
        rounds = [bench.round() for _ in range(arguments.rounds)]
        began = time.monotonic()
        backups.zabd("restore", "--from", bench.directory / "backup", "--to", bench.directory / "restored")
        restore_seconds = time.monotonic() - began

    print(f"{arguments.nodes:,} znodes; latencies at {arguments.rate:,} writes per second\n")
    print("| meanwhile | p50 us | p99 us | most writes / s |\n| --- | ---: | ---: | ---: |")
    for kind in rounds[0]:
        medians = (statistics.median(column) for column in zip(*(figures[kind] for figures in rounds)))
        print(f"| {kind} | {' | '.join(f'{median:,.0f}' for median in medians)} |")
    print(f"\na backup takes {statistics.median(bench.backup_seconds):.1f} s, a restore {restore_seconds:.1f} s")


if __name__ == "__main__":
    main()
