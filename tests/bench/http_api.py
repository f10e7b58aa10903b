#!/usr/bin/python3
"""The HTTP API beside the previous release's and etcd's JSON gateway: standalone servers in turns; the median counts.

wrk reads or writes one value of 100 bytes over 16 connections; the standalone etcd's reads are serializable.
Then three members of each serve linearizable reads, one member at a time, and the CPU time of all three counts.
A watcher is a long poll, or etcd's watch stream. Its delay runs from the sending of a write over HTTP.
While the most watchers are woken, a ZooKeeper client in another process reads without a pause.
"""

import abc
import argparse
import base64
import contextlib
import functools
import http.client
import json
import multiprocessing
import os
import pathlib
import random
import re
import selectors
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import admin  # noqa: E402
import contestants  # noqa: E402
import harness  # noqa: E402
import releases  # noqa: E402
import wire  # noqa: E402
from admin import OPERATOR, admin_server  # noqa: E402
from admin_ensemble import AdminEnsemble  # noqa: E402
from http_sessions import allow_all_open_files  # noqa: E402
from waiting import eventually  # noqa: E402

ETCD = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"), "zabd/etcd/usr/bin/etcd")
VALUE = "v" * 100
Request = tuple[str, str, str]      # method, target, body
Members = dict[int, int]            # the pid for each HTTP port


def cpu_seconds_of(*pids: int) -> float:
    return float(sum(map(contestants.cpu_seconds, pids)))


class Contestant(abc.ABC):
    port: int
    pid: int
    headers: dict[str, str] = {}
    read: Request
    write: Request
    news: bytes     # in what a watcher gets after a write

    @abc.abstractmethod
    def watch(self) -> Request: ...

    def ask(self, request: Request) -> Any:
        with contextlib.closing(http.client.HTTPConnection(harness.HOST, self.port)) as connection:
            connection.request(request[0], request[1], request[2], self.headers)
            return json.load(connection.getresponse())

    def text_of(self, request: Request) -> str:
        fields = {"Host": harness.HOST, "Connection": "keep-alive", "Content-Length": len(request[2]), **self.headers}
        return "\r\n".join([f"{request[0]} {request[1]} HTTP/1.1", *(f"{k}: {v}" for k, v in fields.items()),
                            "", request[2]])

    def cpu_seconds(self) -> float:
        return cpu_seconds_of(self.pid)

    def resident_kib(self) -> float:
        return int(pathlib.Path(f"/proc/{self.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1024


class Zabd(Contestant):
    headers = {"Authorization": f"Bearer {OPERATOR}", "X-Zabd-Request": "1"}
    read, write, news = ("GET", "/api/v1/tree/key", ""), ("PUT", "/api/v1/raw/key", VALUE), b"200 OK"

    def __init__(self, ends: contextlib.ExitStack, directory: pathlib.Path, program: pathlib.Path) -> None:
        self.server = admin_server(directory)
        self.server.use_program(program)
        ends.enter_context(self.server)
        self.port, self.pid = self.server.admin_port, self.server.pid

    def watch(self) -> Request:
        return "GET", f"/api/v1/raw/key?wait_ms=600000&after={self.ask(self.read)['stat']['mzxid']}", ""


def start_etcd(ends: contextlib.ExitStack, directory: pathlib.Path, port: int, peer_url: str, *options: str) -> int:
    url = f"http://{harness.HOST}:{port}"
    process = ends.enter_context(subprocess.Popen(
        [ETCD, f"--data-dir={directory}", f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
         f"--listen-peer-urls={peer_url}", *options], stderr=subprocess.DEVNULL))
    ends.callback(process.kill)
    return process.pid


class Etcd(Contestant):
    key = {"key": base64.b64encode(b"key").decode()}
    read = "POST", "/v3/kv/range", json.dumps({**key, "serializable": True})
    linearizable_read = "POST", "/v3/kv/range", json.dumps(key)
    write = "POST", "/v3/kv/put", json.dumps({**key, "value": base64.b64encode(VALUE.encode()).decode()})
    news = b'"events"'

    def __init__(self, ends: contextlib.ExitStack, directory: pathlib.Path) -> None:
        self.port = harness.free_port()
        self.pid = start_etcd(ends, directory, self.port, f"http://{harness.HOST}:{harness.free_port()}")
        eventually(lambda: harness.listens(self.pid, self.port))

    def watch(self) -> Request:
        return "POST", "/v3/watch", json.dumps({"create_request": self.key})


def requests_served(port: int, text: str, seconds: int) -> int:
    with tempfile.NamedTemporaryFile("w") as script:
        print(f"function request() return {json.dumps(text)} end", file=script, flush=True)
        report = subprocess.check_output(["wrk", "--threads=1", "--connections=16", f"--duration={seconds}",
                                          f"--script={script.name}", f"http://{harness.HOST}:{port}"], text=True)
    if "Non-2xx" in report:
        raise SystemExit(f"requests were refused:\n{report}")
    return int(re.findall(r"(\d+) requests in", report)[0])


def per_cpu_second(server: Contestant, request: Request, seconds: int) -> float:
    before = server.cpu_seconds()
    return requests_served(server.port, server.text_of(request), seconds) / (server.cpu_seconds() - before)


def three_of_zabd(ends: contextlib.ExitStack, directory: pathlib.Path, program: pathlib.Path) -> Members:
    ensemble = AdminEnsemble(directory)
    for number in ensemble.members:
        ensemble[number].use_program(program)
    ends.enter_context(ensemble)
    ensemble.admin(1).http(Zabd.write[0], Zabd.write[1], body=VALUE.encode())
    return {ensemble.admin(number).admin_port: ensemble[number].pid for number in ensemble.members}


def three_of_etcd(ends: contextlib.ExitStack, directory: pathlib.Path) -> Members:
    peers = {harness.free_port(): f"http://{harness.HOST}:{harness.free_port()}" for _ in range(3)}
    cluster = ",".join(f"{port}={peer}" for port, peer in peers.items())
    members = {port: start_etcd(ends, directory / str(port), port, peer, f"--name={port}",
                                f"--initial-cluster={cluster}", f"--initial-advertise-peer-urls={peer}")
               for port, peer in peers.items()}
    for port, pid in members.items():
        eventually(functools.partial(harness.listens, pid, port))
        assert admin.http(port, Etcd.write[0], Etcd.write[1], body=Etcd.write[2].encode(), token=None).status == 200
    return members


def report_three_members(zabd: tuple[Members, str], etcd: tuple[Members, str], seconds: int, rounds: int) -> None:
    def rate(members: Members, text: str) -> float:
        before = cpu_seconds_of(*members.values())
        served = sum(requests_served(port, text, seconds) for port in members)
        return served / (cpu_seconds_of(*members.values()) - before)

    ours, theirs = map(statistics.median, zip(*((rate(*zabd), rate(*etcd)) for _ in range(rounds))))
    print(f"\nLinearizable reads per CPU-second of three members: zabd {ours:,.0f}, etcd {theirs:,.0f}.")


@contextlib.contextmanager
def watchers(server: Contestant, count: int) -> Iterator[list[socket.socket]]:
    request = server.text_of(server.watch()).encode()
    with contextlib.ExitStack() as ends:
        links = []
        for _ in range(count):
            links.append(ends.enter_context(socket.create_connection((harness.HOST, server.port))))
            with contextlib.suppress(ConnectionError):
                links[-1].sendall(request)
        time.sleep(count / 2000 + random.uniform(0.1, 0.2))     # until they wait; at any phase of a polling server
        yield links


def wake(server: Contestant, links: list[socket.socket]) -> list[float]:
    """Writes. Returns the delays in ms of the watchers that hear of it."""
    with selectors.DefaultSelector() as waiting, socket.create_connection((harness.HOST, server.port)) as writer:
        for link in links:
            waiting.register(link, selectors.EVENT_READ, link)
        delays, start = [], time.monotonic()
        writer.sendall(server.text_of(server.write).encode())
        while waiting.get_map() and (ready := waiting.select(5)):
            for key, _ in ready:
                received = b""
                with contextlib.suppress(ConnectionError):
                    received = key.data.recv(1 << 16)
                if server.news in received:
                    delays.append(1000 * (time.monotonic() - start))
                if server.news in received or not received:
                    waiting.unregister(key.data)
        return delays


def read_steadily(server: harness.Server, longest_ms: Any) -> None:
    with wire.open_session(server) as connection:
        while True:
            start = time.monotonic()
            connection.result(wire.Op.GET_DATA, wire.get_data("/key"))
            longest_ms.value = max(longest_ms.value, 1000 * (time.monotonic() - start))


def report_crowd(server: Zabd, count: int) -> None:
    resident, longest_ms = server.resident_kib(), multiprocessing.Value("d", 0, lock=False)
    with watchers(server, count) as links:
        each_kib, cpu = (server.resident_kib() - resident) / count, server.cpu_seconds()
        time.sleep(2)
        idle_percent = 50 * (server.cpu_seconds() - cpu)
        reader = multiprocessing.Process(target=read_steadily, args=(server.server, longest_ms), daemon=True)
        reader.start()
        eventually(lambda: longest_ms.value)
        delays = wake(server, links)
        reader.kill()
        reader.join()
    print(f"zabd with {count:,} watchers: {each_kib:.0f} KiB each, and {idle_percent:.1f}% of a processor "
          f"while they wait. {len(delays):,} are served within {max(delays):.0f} ms; "
          f"the longest read meanwhile takes {longest_ms.value:.1f} ms.\n")


def measure(server: Contestant, seconds: int, with_crowd: bool) -> Iterator[tuple[str, float]]:
    yield "writes per CPU-second", per_cpu_second(server, server.write, seconds)
    yield "reads per CPU-second", per_cpu_second(server, server.read, seconds)
    for _ in range(5):
        with watchers(server, 1) as links:
            yield "a watcher hears of a write after, ms", wake(server, links)[0]
    if with_crowd:
        with watchers(server, 2000) as links:
            time.sleep(2)       # a server that has refused some closes their connections
            yield "watchers served, of 2,000", len(wake(server, links))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=int, default=2, help="of each run")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--watchers", type=int, default=10_000, help="the most")
    parser.add_argument("--zabd", type=pathlib.Path, help="default: the release build")
    parser.add_argument("--earlier", type=pathlib.Path, help=f"zabd {releases.PREVIOUS}; default: builds it")
    arguments = parser.parse_args()
    earlier = arguments.earlier or releases.program_of(releases.PREVIOUS, "--optimized")
    allow_all_open_files()
    rows: dict[str, dict[str, list[float]]] = {}
    with contextlib.ExitStack() as ends:
        directory = pathlib.Path(ends.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
        zabd = Zabd(ends, directory / "zabd", arguments.zabd or harness.zabd_binary())
        servers = {"zabd": zabd, "etcd": Etcd(ends, directory / "etcd"),
                   f"zabd {releases.PREVIOUS}": Zabd(ends, directory / "earlier", earlier)}
        for server in servers.values():
            server.ask(server.write)
        report_crowd(zabd, arguments.watchers)
        for left in reversed(range(arguments.rounds)):
            for name, server in servers.items():
                for row, value in measure(server, arguments.seconds, with_crowd=left == 0):
                    rows.setdefault(row, {}).setdefault(name, []).append(value)
    print(f"| | {' | '.join(servers)} |\n| --- |{len(servers) * ' ---: |'}")
    for row, runs in rows.items():
        medians = (f"{statistics.median(values):,.{1 if row.endswith('ms') else 0}f}" for values in runs.values())
        print(f"| {row} | {' | '.join(medians)} |")
    with contextlib.ExitStack() as ends:
        directory = pathlib.Path(ends.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
        report_three_members(
            (three_of_zabd(ends, directory / "zabd", arguments.zabd or harness.zabd_binary()), zabd.text_of(Zabd.read)),
            (three_of_etcd(ends, directory), servers["etcd"].text_of(Etcd.linearizable_read)),
            arguments.seconds, arguments.rounds)


if __name__ == "__main__":
    main()
