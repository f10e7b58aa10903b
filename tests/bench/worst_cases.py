#!/usr/bin/python3
"""Runs every operation in every dimension, at a tenth of the largest size and at that size (zabd alone).

The figures are processor time of the server's core thread, so they hold on a busy machine: the cost of an operation,
and its longest step. Each is the least of some rounds. A case misses its goal if a step takes over 50 ms, or if ten
times the size costs over 30 times as much. Then the exit code is 1.

    scripts/bench worst-cases --dimensions depth,acl --all
"""

import argparse
import pathlib
import resource
import sys
import tempfile
import time
from typing import NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import harness  # noqa: E402
import wire  # noqa: E402
from worst_case_shapes import DIMENSIONS, LAST, OPERATIONS, SUPER_DIGEST, Scene  # noqa: E402

STEP_MS_MAX = 50
GROWTH_MAX = 30     # 10 is linear and 100 quadratic. The larger size no longer fits into the processor's cache
NOISE_MS = 1
SESSION_MS = 3_600_000
CONFIG = {"4lw.commands.whitelist": "*", "maxClientCnxns": 0, "maxSessionTimeout": SESSION_MS,
          "extendedTypesEnabled": "true", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST}


class Cost(NamedTuple):
    total_ms: float
    step_ms: float


class Case(NamedTuple):
    operation: str
    small: Cost
    large: Cost

    def growth(self) -> float:
        return max(self.large.total_ms, NOISE_MS) / max(self.small.total_ms, NOISE_MS)

    def step_ms(self) -> float:
        return max(self.small.step_ms, self.large.step_ms)

    def misses(self) -> list[str]:
        return ["step"] * (self.step_ms() > STEP_MS_MAX) + ["growth"] * (self.growth() > GROWTH_MAX)


def idle_cpu_ms(server: harness.Server) -> float:
    """Of the core thread, which is the first of its process, once that has no deferred work left."""
    thread = pathlib.Path(f"/proc/{server.pid}/task/{server.pid}")
    while True:
        time.sleep(0.002)   # the server reads its clock for the longest step once a millisecond at most
        if (thread / "stat").read_text().rpartition(") ")[2].startswith("S"):
            return int((thread / "schedstat").read_text().split()[0]) / 1e6


def measure_once(scene: Scene, operation: str) -> Cost:
    server = scene.server
    idle_cpu_ms(server)
    server.word("srst")
    before = idle_cpu_ms(server)
    OPERATIONS[operation](scene)
    total_ms = idle_cpu_ms(server) - before
    figures = dict(line.split("\t") for line in server.word("mntr").splitlines())
    return Cost(total_ms, int(figures["zk_zabd_longest_turn_cpu_us"]) / 1000)


def measure(dimension: str, n: int, operations: list[str], rounds: int) -> list[Cost]:
    with (tempfile.TemporaryDirectory(prefix="zabd-worst-") as directory, harness.zabd(directory, CONFIG) as server,
          wire.open_session(server, timeout=600, timeout_ms=SESSION_MS) as client):
        scene = Scene(server, client)
        scene.create_all([scene.node])
        DIMENSIONS[dimension][0](scene, max(n, 2))
        costs = []
        for operation in operations:
            runs = [measure_once(scene, operation) for _ in range(1 if operation == LAST else rounds)]
            costs.append(Cost(min(run.total_ms for run in runs), min(run.step_ms for run in runs)))
        for other in scene.others:
            other.close()
        server.kill()
        return costs


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for option, known in (("--dimensions", list(DIMENSIONS)), ("--operations", list(OPERATIONS))):
        parser.add_argument(option, type=lambda text: text.split(","), default=known, help="of " + ", ".join(known))
    parser.add_argument("--scale", type=float, default=1, help="multiplies the sizes")
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--all", action="store_true", help="print all cases, not only misses and the longest steps")
    arguments = parser.parse_args()
    if unknown := set(arguments.dimensions) - set(DIMENSIONS) | set(arguments.operations) - set(OPERATIONS):
        parser.error("unknown: " + ", ".join(sorted(unknown)))
    return arguments


def main() -> int:
    arguments = parse()
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    operations = [operation for operation in OPERATIONS if operation in arguments.operations]
    print("| dimension | n | operation | ms at n/10 | ms at n | longest step, ms | misses |")
    print("| --- | ---: | --- | ---: | ---: | ---: | --- |")
    missed = 0
    for dimension in arguments.dimensions:
        n = int(DIMENSIONS[dimension][1] * arguments.scale)
        small, large = (measure(dimension, size, operations, arguments.rounds) for size in (n // 10, n))
        cases = list(map(Case, operations, small, large))
        missed += sum(bool(case.misses()) for case in cases)
        for case in cases:
            if arguments.all or case.misses() or case is max(cases, key=Case.step_ms):
                print(f"| {dimension} | {n:,} | {case.operation} | {case.small.total_ms:.1f} | "
                      f"{case.large.total_ms:.1f} | {case.step_ms():.1f} | {', '.join(case.misses())} |", flush=True)
    print(f"\n{missed} of {len(operations) * len(arguments.dimensions)} cases miss a goal")
    return int(missed != 0)


if __name__ == "__main__":
    sys.exit(main())
