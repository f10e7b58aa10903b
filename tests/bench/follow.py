#!/usr/bin/python3
"""zabd's feed and its HTTP stream beside etcd's gRPC watch on a prefix. tests/bench/README.md has the method."""

import argparse
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import harness  # noqa: E402
from admin import READER, admin_server  # noqa: E402
from backups import create  # noqa: E402
from http_api import Etcd  # noqa: E402
from http_sessions import allow_all_open_files  # noqa: E402

NAMES = {"zabd": "zabd", "http": "zabd over HTTP", "etcd": "etcd"}
PREFIX, KEYS = "/follow", 16
STREAM = f"/api/v1/changes{PREFIX}"
CONFIG = {"maxClientCnxns": 0, "maxSessionTimeout": 3_600_000}      # the followers send no pings
WINDOW, WINDOW_BYTES = 16, 200_000_000
Report = dict[str, dict[str, Any]]


def start(ends: contextlib.ExitStack, protocol: str) -> list[str]:
    """Returns the options that lead to the server."""
    directory = pathlib.Path(ends.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
    if protocol == "etcd":
        etcd = Etcd(ends, directory)
        etcd.ask(etcd.write)        # it has elected itself
        return [f"--port={etcd.port}", f"--pid={etcd.pid}"]
    server = admin_server(directory / "zabd", CONFIG)
    ends.enter_context(server)
    create(server, PREFIX, *(f"{PREFIX}/{key}" for key in range(KEYS)))
    request = (f"GET {STREAM} HTTP/1.1\r\nHost: {harness.HOST}\r\nAuthorization: Bearer {READER}\r\n"
               "Accept: text/event-stream\r\n\r\n")
    return [f"--port={server.port}", f"--pid={server.pid}", f"--http-port={server.admin_port}",
            f"--http-request={request}"]


def measure(build: pathlib.Path, protocol: str, followers: int, value_bytes: int, seconds: float) -> Report:
    window = max(1, min(WINDOW, WINDOW_BYTES // (followers * value_bytes)))
    with contextlib.ExitStack() as ends:
        report: Report = json.loads(subprocess.check_output(
            [build / "tests/bench/zabd-bench-follow", protocol, *start(ends, protocol),
             f"--prefix={PREFIX}", f"--keys={KEYS}", f"--followers={followers}", f"--value-bytes={value_bytes}",
             f"--window={window}", f"--seconds={seconds}"]))
    return report


def cells_of(report: Report, etcd: Report | None) -> list[str]:
    rates = [f"{report[part]['events_per_cpu_s']:,.0f}" + (
        f" ({report[part]['events_per_cpu_s'] / etcd[part]['events_per_cpu_s']:.1f} x)" if etcd else "")
        for part in ("lone", "pipelined")]
    return [*rates, f"{report['lone']['p50_ms']:,.2f}", f"{report['lone']['p99_ms']:,.2f}"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="short runs with up to 100 followers")
    parser.add_argument("--seconds", type=float, help="of each part of a run (default: 2)")
    parser.add_argument("--followers", type=int, nargs="+", help="default: 1 100 10000")
    parser.add_argument("--value-bytes", type=int, nargs="+", default=[100, 10_000])
    parser.add_argument("--protocols", nargs="+", choices=NAMES, default=list(NAMES))
    parser.add_argument("--build", type=pathlib.Path, help="a build directory; default: builds the optimized one")
    arguments = parser.parse_args()
    build = arguments.build or pathlib.Path(harness.zabd_binary()).parents[1]
    os.environ["ZABD_BINARY"] = str(build / "zabd/zabd")
    seconds = arguments.seconds or (0.3 if arguments.quick else 2)
    allow_all_open_files()
    print("| followers | value, B | server | lone: events / CPU-s | pipelined: events / CPU-s | delay: median ms "
          "| p99 ms |\n| ---: | ---: | --- | ---: | ---: | ---: | ---: |")
    for followers in arguments.followers or ([1, 100] if arguments.quick else [1, 100, 10_000]):
        for size in arguments.value_bytes:
            reports = {name: measure(build, name, followers, size, seconds) for name in arguments.protocols}
            for name, report in reports.items():
                cells = cells_of(report, None if name == "etcd" else reports.get("etcd"))
                print(f"| {followers:,} | {size:,} | {NAMES[name]} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
