#!/usr/bin/python3
"""How soon a crowd of TLS clients has moved to another member: zabd, its previous release and ZooKeeper.

All TLS clients of one follower reconnect to the other one, with and without offering their session tickets. Before and
meanwhile a plain client of that follower reads, and calls sync, which travels between the members as heartbeats do.
Both sides use RSA 2048.

    scripts/bench tls --clients 5000 --rounds 3
"""

import argparse
import collections
import contextlib
import dataclasses
import math
import multiprocessing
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
from collections.abc import Callable, Generator, Iterator, Sequence
from multiprocessing.connection import Connection
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import contestants  # noqa: E402
import harness  # noqa: E402
import releases  # noqa: E402
import secured  # noqa: E402
import wire  # noqa: E402
from wire import Op  # noqa: E402

RELEASE = releases.PREVIOUS
KINDS = ("zabd", RELEASE, "zookeeper")
SESSION_MS = 300_000        # longer than a round, as the crowd sends no heartbeats
CALM_SECONDS = 1
CROWD_SECONDS_MAX = 120


@dataclasses.dataclass
class Connected:
    link: ssl.SSLSocket
    session: wire.ConnectResponse


Client = Iterator[ssl.SSLSocket | Connected | None]


def settings(certificates: secured.Certificates) -> dict[str, str]:
    return secured.secure_settings(certificates, **{
        "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory", "ssl.trustStore.type": "PEM",
        "secureClientPortAddress": harness.HOST, "maxSessionTimeout": str(SESSION_MS),
        "clientPortListenBacklog": "8192"})


def reconnecting(port: int, tls: ssl.SSLContext, request: bytes, ticket: ssl.SSLSession | None) -> Client:
    """One client. Yields its socket whenever it waits for input, and at last the server's answer. Like a real client it
    begins again if the server closes the connection, and yields None before that."""
    while True:
        plain = socket.create_connection((harness.HOST, port))
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        plain.setblocking(False)
        with (contextlib.suppress(OSError),
              tls.wrap_socket(plain, server_hostname=harness.HOST, do_handshake_on_connect=False,
                              session=ticket) as link):
            yield from patiently(link, link.do_handshake)
            link.send(wire.frame(request))
            if answer := (yield from patiently(link, link.recv)):
                yield Connected(link, wire.decode_connect_response(answer[4:]))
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


def crowd(clients: list[Client]) -> list[Connected]:
    """All begin before any goes on. Returns the answers that have come within CROWD_SECONDS_MAX.

    Those that begin again come last: no real client times out because thousands of others need its thread."""
    end = time.monotonic() + CROWD_SECONDS_MAX
    sessions: list[Connected] = []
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
    """Of reads and of syncs. Both are infinite if a request gets no reply before the link's timeout."""
    waits: dict[Op, list[float]] = {Op.GET_DATA: [], Op.SYNC: []}
    while not over():
        for op, body in ((Op.GET_DATA, wire.get_data("/")), (Op.SYNC, wire.path_only("/"))):
            time.sleep(0.001)
            began = time.monotonic()
            try:
                link.call(op, body)
            except TimeoutError:
                return [math.inf, math.inf]
            waits[op].append(1000 * (time.monotonic() - began))
    return [statistics.quantiles(each, n=100)[-1] for each in waits.values()]


def move(pipe: Connection, source: harness.Server, target: harness.Server, tls: ssl.SSLContext, offers: bool,
         arguments: argparse.Namespace) -> None:
    """The crowd's process. It says when it has left the source, waits for the start, and reports how it has fared."""
    stand_back(target.pid, arguments.pinned)
    port, request = secured.secure_port(source), wire.connect_request(SESSION_MS)
    staying = [reconnecting(port, tls, request, None) for _ in range(arguments.clients)]    # they own the links
    before = crowd(staying)
    port = secured.secure_port(target)
    clients = [reconnecting(port, tls, wire.connect_request(SESSION_MS, one.session.session_id, one.session.password),
                            one.link.session if offers else None) for one in before]
    for one in before:
        one.link.close()
    pipe.send(None)
    pipe.recv()
    used = time.process_time()
    back = [one for one in crowd(clients) if one.session.timeout_ms > 0]
    pipe.send((time.process_time() - used, sum(bool(one.link.session_reused) for one in back), len(back)))


def one_round(source: harness.Server, target: harness.Server, tls: ssl.SSLContext, offers: bool,
              arguments: argparse.Namespace) -> tuple[float, ...]:
    pipe, its_end = multiprocessing.Pipe()
    process = multiprocessing.get_context("fork").Process(
        target=move, args=(its_end, source, target, tls, offers, arguments), daemon=True)
    process.start()
    its_end.close()
    pipe.recv()
    with wire.open_session(target, timeout_ms=SESSION_MS) as plain:
        plain.socket.settimeout(CROWD_SECONDS_MAX)
        contestants.await_quiet(source)
        calm_until = time.monotonic() + CALM_SECONDS
        calm = p99_ms(plain, lambda: time.monotonic() > calm_until)
        began, used = time.monotonic(), contestants.cpu_seconds(target.pid)
        pipe.send(None)
        busy = p99_ms(plain, pipe.poll)
        took, used = time.monotonic() - began, contestants.cpu_seconds(target.pid) - used
    used_by_crowd, resumed, back = pipe.recv()
    process.join()
    return took, used, used_by_crowd, resumed, calm[0], busy[0], calm[1], busy[1], arguments.clients - back


def measure(kind: str, directory: pathlib.Path, arguments: argparse.Namespace) -> Iterator[str]:
    certificates = secured.Certificates(directory, rsa=True)
    tls = secured.context(certificates, certificates.app)
    tls.set_ecdh_curve(arguments.curve)
    ensemble = contestants.ensemble(directory / "ensemble", "zabd" if kind == RELEASE else kind, {
        "sslQuorum": "true", "ssl.quorum.keyStore.location": certificates.server.pem,
        "ssl.quorum.trustStore.location": certificates.authority.certificate, "ssl.quorum.trustStore.type": "PEM"})
    for member in ensemble.members.values():
        member.write_config(**settings(certificates))
        if kind == RELEASE:
            member.use_program(releases.program_of(RELEASE, "--optimized"))
    with ensemble:
        source, target = (ensemble[number] for number in ensemble.followers())
        for offers in (False, True):
            *figures, lost = zip(*(one_round(source, target, tls, offers, arguments) for _ in range(arguments.rounds)))
            yield "| {} | {} | {:.1f} | {:.1f}, {:.1f} | {:.0f} | {:.2f}, {:.2f} | {:.2f}, {:.2f} | {} |".format(
                kind, "yes" if offers else "no", *map(statistics.median, figures), sum(lost))


def main(argv: Sequence[str] | None = None) -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", type=int, default=5000)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--curve", default="prime256v1",
                        help="of the clients' key exchange, so that machines compare. secp384r1 costs far more")
    parser.add_argument("--pinned", action="store_true", help="the crowd shares the processors of zabd's handshakes")
    parser.add_argument("--kind", choices=KINDS, action="append", help="default: all")
    arguments = parser.parse_args(argv)
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    print("| server | tickets offered | all back after s | CPU-s: member, clients | resumed "
          "| p99 of reads in ms: calm, meanwhile | p99 of syncs in ms: calm, meanwhile | not back |")
    print("| --- " * 8 + "|", flush=True)
    for kind in arguments.kind or KINDS:
        with tempfile.TemporaryDirectory(prefix="zabd-tls-") as directory:
            for row in measure(kind, pathlib.Path(directory), arguments):
                print(row, flush=True)


if __name__ == "__main__":
    main()
