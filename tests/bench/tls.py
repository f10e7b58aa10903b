#!/usr/bin/python3
"""What a crowd of TLS handshakes does to zabd and Apache ZooKeeper, with RSA 2048 on both sides.

All TLS clients of one follower reconnect. Before and meanwhile a plain client of the same follower reads, and calls
sync, which travels between the members as their heartbeats do.

    scripts/bench tls --clients 5000 --rounds 3
"""

import argparse
import collections
import concurrent.futures
import contextlib
import os
import pathlib
import resource
import selectors
import socket
import ssl
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Generator, Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import contestants  # noqa: E402
import harness  # noqa: E402
import secured  # noqa: E402
import wire  # noqa: E402
from wire import Op  # noqa: E402

KINDS = ("zabd", "zookeeper")
SESSION_MS = 300_000        # longer than a round, as the crowd sends no heartbeats
CALM_SECONDS = 3
CROWD_SECONDS_MAX = 120

Client = Iterator[ssl.SSLSocket | wire.ConnectResponse | None]


def settings(certificates: secured.Certificates) -> dict[str, str]:
    return secured.secure_settings(certificates, **{
        "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory", "ssl.trustStore.type": "PEM",
        "secureClientPortAddress": harness.HOST, "maxSessionTimeout": str(SESSION_MS),
        "clientPortListenBacklog": "8192"})


def reconnecting(port: int, tls: ssl.SSLContext, request: bytes) -> Client:
    """One client. Yields its socket whenever it waits for input, and at last the server's answer. Like a real client it
    begins again if the server closes the connection, and yields None before that."""
    while True:
        plain = socket.create_connection((harness.HOST, port))
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        plain.setblocking(False)
        with (contextlib.suppress(OSError),
              tls.wrap_socket(plain, server_hostname=harness.HOST, do_handshake_on_connect=False) as link):
            yield from patiently(link, link.do_handshake)
            link.send(wire.frame(request))
            if answer := (yield from patiently(link, link.recv)):
                yield wire.decode_connect_response(answer[4:])
        yield None


def patiently(link: ssl.SSLSocket, call: Callable[[], Any]) -> Generator[ssl.SSLSocket, None, Any]:
    while True:
        try:
            return call()
        except ssl.SSLWantReadError:
            yield link


def stand_back(server: int, pinned: bool) -> None:
    """For the crowd's process. Real clients have other machines, and take no processor that the server keeps free."""
    os.nice(5)
    threads = map(int, os.listdir(f"/proc/{server}/task"))
    handshaking = [thread for thread in threads if os.getpriority(os.PRIO_PROCESS, thread) > 0] if pinned else []
    processors = sorted(os.sched_getaffinity(0))[-len(handshaking):]
    for thread in (0, *handshaking):
        os.sched_setaffinity(thread, processors)


def crowd(port: int, certificates: secured.Certificates, requests: list[bytes]) -> list[wire.ConnectResponse]:
    """All begin before any goes on. Returns the answers that have come within CROWD_SECONDS_MAX.

    Those that begin again come last: no real client times out because thousands of others need its thread."""
    tls, end = secured.context(certificates, certificates.app), time.monotonic() + CROWD_SECONDS_MAX
    clients = [reconnecting(port, tls, request) for request in requests]
    sessions: list[wire.ConnectResponse] = []
    ready = collections.deque(clients)
    closed: list[Client] = []
    with selectors.DefaultSelector() as waiting:
        while len(sessions) < len(clients) and time.monotonic() < end:
            if not ready:
                ready.extend(waiting.unregister(key.fd).data for key, _ in waiting.select(0 if closed else 1))
                if closed:
                    ready.append(closed.pop())
            elif isinstance(step := next(client := ready.popleft()), ssl.SSLSocket):
                waiting.register(step, selectors.EVENT_READ, client)
            elif step is None:
                closed.append(client)
            else:
                sessions.append(step)
    return sessions


def p99_ms(link: wire.RawConnection, over: Callable[[], bool]) -> list[float]:
    """Of reads and of syncs."""
    waits: dict[Op, list[float]] = {Op.GET_DATA: [], Op.SYNC: []}
    while not over():
        for op, body in ((Op.GET_DATA, wire.get_data("/")), (Op.SYNC, wire.path_only("/"))):
            time.sleep(0.001)
            began = time.monotonic()
            link.call(op, body)
            waits[op].append(1000 * (time.monotonic() - began))
    return [statistics.quantiles(each, n=100)[-1] for each in waits.values()]


def handshakes(server: harness.Server, certificates: secured.Certificates, arguments: argparse.Namespace) -> str:
    results, lost, port, clients = [], 0, secured.secure_port(server), arguments.clients
    with concurrent.futures.ProcessPoolExecutor(1) as other, wire.open_session(server, timeout_ms=SESSION_MS) as plain:
        plain.socket.settimeout(CROWD_SECONDS_MAX)
        other.submit(stand_back, server.pid, arguments.pinned).result()
        sessions = other.submit(crowd, port, certificates, [wire.connect_request(SESSION_MS)] * clients).result()
        again = [wire.connect_request(SESSION_MS, session.session_id, session.password) for session in sessions]
        for _ in range(arguments.rounds):
            contestants.await_quiet(server)
            began = time.monotonic() + CALM_SECONDS
            calm = p99_ms(plain, lambda: time.monotonic() > began)
            back = other.submit(crowd, port, certificates, again)
            busy = p99_ms(plain, back.done)
            results.append((time.monotonic() - began, calm[0], busy[0], calm[1], busy[1]))
            lost += clients - sum(session.timeout_ms > 0 for session in back.result())
    return "{:.1f} | {:.2f}, {:.2f} | {:.2f}, {:.2f} | {}".format(*map(statistics.median, zip(*results)), lost)


def measure(kind: str, directory: pathlib.Path, arguments: argparse.Namespace) -> str:
    certificates = secured.Certificates(directory, rsa=True)
    ensemble = contestants.ensemble(directory / "ensemble", kind, {})
    for member in ensemble.members.values():
        member.write_config(**settings(certificates))
    with ensemble:
        flood = handshakes(ensemble[ensemble.followers()[0]], certificates, arguments)
    return f"| {kind} | {flood} |"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", type=int, default=5000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--pinned", action="store_true", help="the crowd shares the processors of zabd's handshakes")
    parser.add_argument("--kind", choices=KINDS, action="append", help="default: both")
    arguments = parser.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    print("| server | all back after s | p99 of reads in ms: calm, meanwhile "
          "| p99 of syncs in ms: calm, meanwhile | not back |\n| --- | --- | --- | --- | --- |")
    for kind in arguments.kind or KINDS:
        with tempfile.TemporaryDirectory(prefix="zabd-tls-") as directory:
            print(measure(kind, pathlib.Path(directory), arguments), flush=True)


if __name__ == "__main__":
    main()
