#!/usr/bin/python3
"""The processor time of a request as people run the server: many clients, mTLS, ACLs, audit log, archive and limits.

    scripts/bench production --rows 1000,members --contestants inline,previous

Prints a Markdown table for each row. tests/bench/README.md describes the method.
"""

import argparse
import collections
import contextlib
import dataclasses
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "e2e"))

import contestants  # noqa: E402
import harness  # noqa: E402
import hot_restart  # noqa: E402
import releases  # noqa: E402
import secured  # noqa: E402
import tls  # noqa: E402
from results import figure  # noqa: E402
from run import raise_descriptor_limit  # noqa: E402

IO_THREADS = {"inline": 0, "threads": 2}
SERVERS = (*IO_THREADS, "previous", "zookeeper")
TITLES = {"inline": "zabd, inline", "threads": "zabd, 2 I/O threads", "previous": f"zabd {releases.PREVIOUS}",
          "zookeeper": "ZooKeeper", "echo": "echo"}
SESSION_MS = 3_600_000      # sessions send no pings while other contestants have their turn
THREAD_SHARE_MIN = 0.03     # threads that take less of the time are not listed

# Every request is counted against all three rules, and none has to wait.
RATES = "requests=100000000 bytes=100000000000"
LIMITS = {"zabd.limit.addresses": "sessions=100000 watches=100000 for address *",
          "zabd.limit.applications": f"{RATES} for identity x509:*",
          "zabd.limit.tree": f"{RATES} ephemerals=100000 for subtree /bench"}

Run = dict[str, Any]        # what zabd-bench reports


@dataclasses.dataclass(frozen=True)
class Row:
    sessions: int
    in_flight: int = 1
    workloads: tuple[str, ...] = ("get", "set")
    contestants: tuple[str, ...] = (*SERVERS, "echo")
    configurations: tuple[str, ...] = ("plain", "production")
    ensemble: bool = False
    saturated: bool = False
    length: float = 1       # of a run, as a multiple of --seconds. It must be long beside a request's latency


ROWS = {
    "lone": Row(1, length=0.5),
    "1000": Row(1000),
    "10000": Row(10_000, length=1.5),
    "1000-saturated": Row(1000, contestants=(*IO_THREADS, "previous"), saturated=True),
    "10000-saturated": Row(10_000, contestants=(*IO_THREADS, "previous"), saturated=True, length=1.5),
    "members": Row(60, 16, ("set",), SERVERS, ensemble=True, length=2),
    "pipelined": Row(60, 16, ("get", "children", "set", "mixed", "ephemeral", "create"), (*IO_THREADS, "previous"),
                     ("plain",)),
}

# Rows that are programs of their own, and print their own tables.
PROGRAMS: dict[str, Callable[[], object]] = {"hot-restart": lambda: hot_restart.main([]), "tls": lambda: tls.main([])}


def saturate(server: int, generator: int) -> None:
    """The generator needs as much time for a request as the server, which so never has a backlog. Here it takes turns
    with the core thread on one processor, and requests queue up meanwhile. All other threads use other processors."""
    first, *others = sorted(os.sched_getaffinity(0))
    for thread in os.listdir(f"/proc/{server}/task"):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread), others or [first])
    for process in (server, generator):
        os.sched_setaffinity(process, [first])
        os.sched_setscheduler(process, os.SCHED_BATCH, os.sched_param(0))


class Stage(contextlib.ExitStack):
    """The servers of one row and a generator for each. They end with it."""

    def __init__(self, row: Row, arguments: argparse.Namespace) -> None:
        super().__init__()
        self._row, self._arguments = row, arguments
        self._programs = contestants.Programs(arguments.build)
        self._directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir=arguments.output)))
        self._certificates = secured.Certificates(self._directory)

    def start(self, contestant: str, configuration: str) -> Callable[[str], Run]:
        """Returns what runs a workload on this contestant, always over the same sessions."""
        secure = configuration == "production"
        if contestant == "echo":
            echo = contestants.Echo(self._programs.echo, *(["--tls-cert", self._certificates.server.pem] * secure))
            self.callback(echo.kill)
            return self._generator({echo.port: echo.pid}, secure)
        servers = self._servers(contestant, self._directory / f"{contestant}-{configuration}", secure)
        return self._generator({secured.secure_port(one) if secure else one.port: one.pid for one in servers}, secure)

    def _servers(self, contestant: str, directory: pathlib.Path, secure: bool) -> list[harness.Server]:
        kind = "zookeeper" if contestant == "zookeeper" else "zabd"
        config = {"maxSessionTimeout": SESSION_MS, "zabd.ioThreads": IO_THREADS.get(contestant)}
        if self._row.ensemble:
            service = contestants.ensemble(directory, kind, config)
            servers = list(service.members.values())
        else:
            service = contestants.standalone(directory, kind, config)
            servers = [service]
        for server in servers:
            self.callback(server.kill)
            if kind == "zabd":
                server.use_program(self._program(contestant))
            if secure:
                server.write_config(**self._production_settings(kind, directory / "archive"))
        service.start()
        return servers

    def _program(self, contestant: str) -> pathlib.Path:
        if contestant in IO_THREADS:
            return (self._arguments.zabd or self._programs.zabd).resolve()
        return releases.program_of(releases.PREVIOUS, "--optimized")

    def _production_settings(self, kind: str, archive: pathlib.Path) -> dict[str, object]:
        """Those of docs/production.md that bear on requests, and limits for tenants."""
        certificates = self._certificates
        settings: dict[str, object] = {
            **secured.secure_settings(certificates), "secureClientPortAddress": harness.HOST,
            "ssl.trustStore.type": "PEM", "audit.enable": "true"}
        if self._row.ensemble:
            settings |= {"sslQuorum": "true", "ssl.quorum.keyStore.location": certificates.server.pem,
                         "ssl.quorum.trustStore.location": certificates.authority.certificate,
                         "ssl.quorum.trustStore.type": "PEM"}
        if kind == "zookeeper":
            return {**settings, "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}
        archive.mkdir(exist_ok=True)
        return {**settings, **LIMITS, "zabd.archive.directory": archive,
                "zabd.archive.logIntervalMs": 1000,      # so that each run pays its share
                "admin.enableServer": "true", "admin.serverPort": harness.free_port(),
                "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
                "metricsProvider.httpHost": harness.HOST, "metricsProvider.httpPort": harness.free_port()}

    def _generator(self, pids_by_port: dict[int, int], secure: bool) -> Callable[[str], Run]:
        seconds = self._arguments.seconds * self._row.length
        command = [self._programs.bench, "stdin", "--port", *pids_by_port, "--pid", *pids_by_port.values(),
                   "--sessions", self._row.sessions, "--in-flight", self._row.in_flight,
                   "--seconds", seconds, "--warm-up", seconds / 5]
        if secure:
            command += ["--tls-cert", self._certificates.app.pem, "--creator-only"]
        process = self.enter_context(subprocess.Popen([str(word) for word in command], stdin=subprocess.PIPE,
                                                      stdout=subprocess.PIPE, text=True))
        self.callback(process.kill)
        for server in pids_by_port.values() if self._row.saturated else ():
            saturate(server, process.pid)

        def generate(workload: str) -> Run:
            assert process.stdout
            print(workload, file=process.stdin, flush=True)
            if not (line := process.stdout.readline()):
                raise contestants.RunFailed(f"zabd-bench has ended with exit code {process.wait()}")
            if not (run := json.loads(line))["ok"]:
                raise contestants.RunFailed(f"requests of {workload} were refused: {run['errors']}")
            return run

        return generate


def measure(row: Row, arguments: argparse.Namespace) -> dict[tuple[str, str, str], list[Run]]:
    """By workload, configuration and contestant. The servers take turns, so that what disturbs one disturbs all."""
    chosen = [contestant for contestant in row.contestants if contestant in arguments.contestants]
    runs, generators = collections.defaultdict(list), {}
    with Stage(row, arguments) as stage:
        for configuration, contestant in itertools.product(row.configurations, chosen):
            generate = generators[configuration, contestant] = stage.start(contestant, configuration)
            for workload in row.workloads if contestant == "zookeeper" else ():
                seconds = 0
                while seconds < arguments.jvm_seconds:
                    seconds += generate(workload)["seconds"]
            generate(row.workloads[0])      # its sessions are open before anybody is measured
        for workload, _ in itertools.product(row.workloads, range(arguments.rounds)):
            for (configuration, contestant), generate in generators.items():
                runs[workload, configuration, contestant].append(generate(workload))
    return runs


def cost_us(run: Run) -> tuple[float, dict[str, float]]:
    """Of one operation: in all, and by kind of thread. Without Java's JIT compilers, which finish sooner or later."""
    scale = 1e6 / run["operations"]
    threads: dict[str, float] = collections.defaultdict(float)
    for name, seconds in run["thread_cpu_seconds"].items():
        threads[re.sub(r"^C\d |[-#\d]*$|[(\[:/].*", "", name)] += scale * seconds       # Java numbers its threads
    return scale * run["server_cpu_seconds"] - threads.pop("CompilerThre", 0), threads


def cells(runs: list[Run], has_core: bool) -> list[str]:
    """Of the run with the median cost, so that the threads add up."""
    run = sorted(runs, key=lambda run: cost_us(run)[0])[len(runs) // 2]
    total_us, threads_us = cost_us(run)
    core_us = threads_us.pop("main") if has_core else None
    others = [f"{name} {figure(us)}" for name, us in sorted(threads_us.items(), key=lambda thread: -thread[1])
              if us >= THREAD_SHARE_MIN * total_us]
    return [figure(total_us), figure(core_us), ", ".join(others) or "-",
            *(figure(run[name]) for name in ("per_second", "p50_us", "p99_us"))]


def table(row: Row, runs: dict[tuple[str, str, str], list[Run]]) -> str:
    title = f"{'three members, ' if row.ensemble else ''}{row.sessions:,} x {row.in_flight}"
    title += ", saturated" if row.saturated else ""
    lines = [[title, "server", "CPU us / op", "main thread", "other threads", "op / s", "p50 us", "p99 us"],
             ["---", "---", "---:", "---:", "---", "---:", "---:", "---:"]]
    for (workload, configuration, contestant), each in runs.items():
        lines.append([f"{workload}, {configuration}", TITLES[contestant], *cells(each, contestant != "zookeeper")])
    return "".join(f"| {' | '.join(line)} |\n" for line in lines)


def parse(argv: list[str] | None = None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    choices = {"rows": [*ROWS, *PROGRAMS], "contestants": list(TITLES)}
    for option, names in choices.items():
        parser.add_argument(f"--{option}", type=lambda text: text.split(","), default=names,
                            help=f"some of: {', '.join(names)}")
    parser.add_argument("--seconds", type=float, default=1, help="of a run; rows take from half to twice as long")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--jvm-seconds", type=float, default=5, help="of ZooKeeper's warm-up, for each workload")
    parser.add_argument("--output", type=pathlib.Path, default=ROOT / "build" / "bench-results",
                        help="where the servers keep their data")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build" / "release")
    parser.add_argument("--zabd", type=pathlib.Path, help="another server program than that of --build")
    arguments = parser.parse_args(argv)
    for option, names in choices.items():
        if unknown := set(getattr(arguments, option)) - set(names):
            parser.error(f"no such {option}: {', '.join(sorted(unknown))}")
    arguments.output = arguments.output.resolve()
    return arguments


def main() -> int:
    arguments, exit_code = parse(), 0
    arguments.output.mkdir(parents=True, exist_ok=True)
    raise_descriptor_limit()
    for name in arguments.rows:
        try:
            if name in PROGRAMS:
                PROGRAMS[name]()
            else:
                print(table(ROWS[name], measure(ROWS[name], arguments)), flush=True)
        except (contestants.RunFailed, harness.ServerFailed) as problem:
            print(f"bench: the row {name} has failed: {problem}", file=sys.stderr)
            exit_code = 1
    return exit_code


if __name__ == "__main__":
    sys.exit(main())
