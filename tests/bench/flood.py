#!/usr/bin/python3
"""How soon thousands of clients are back that lose their server at once: with zabd, and with Apache ZooKeeper.

All clients are connected to one member of an ensemble of three when it is killed. Each connects to another member at
once, with its session. What is told is how long half of them, and all, took until their sessions were confirmed, how
many sessions were lost, and the longest time that another member took to answer a heartbeat meanwhile.

    scripts/bench flood --clients 5000 --rounds 3
"""

import argparse
import multiprocessing
import multiprocessing.connection
import multiprocessing.synchronize
import pathlib
import resource
import selectors
import socket
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import wire  # noqa: E402
from ensemble import DEFAULT_TIMES, Ensemble  # noqa: E402

KINDS = ("zabd", "zookeeper")
HEARTBEAT_SECONDS = 0.02
SESSION_MS = 40000      # longer than a round, as the crowd sends no heartbeats
SECONDS_MAX = 60


def socket_of(key: selectors.SelectorKey) -> socket.socket:
    assert isinstance(key.fileobj, socket.socket)
    return key.fileobj


class Crowd:
    """Clients that have a session each, and do nothing but come back to it."""

    def __init__(self, count: int, first: tuple[str, int], others: list[tuple[str, int]]) -> None:
        self._first, self._others = first, others
        self._selector = selectors.DefaultSelector()
        self._sessions: list[wire.ConnectResponse | None] = [None] * count
        self.back_at: dict[int, float] = {}
        self.lost = 0

    def connect(self) -> None:
        for number in range(len(self._sessions)):
            self._dial(number, self._first)
            if number % 100 == 99:      # a listen queue has its limits, and this is not what is measured
                self._await_sessions(number + 1)
        self._await_sessions(len(self._sessions))

    def come_back(self) -> None:
        """Once the first server is gone."""
        deadline = time.monotonic() + SECONDS_MAX
        while len(self.back_at) + self.lost < len(self._sessions):
            if time.monotonic() > deadline:
                missing = len(self._sessions) - len(self.back_at)
                raise SystemExit(f"{missing} clients are not back after {SECONDS_MAX} s")
            self._turn()

    def leave(self) -> None:
        for key in list(self._selector.get_map().values()):
            self._drop(key)

    def _await_sessions(self, count: int) -> None:
        while sum(1 for session in self._sessions[:count] if session) < count:
            self._turn()

    def _dial(self, number: int, server: tuple[str, int]) -> None:
        link = socket.socket()
        link.setblocking(False)
        link.connect_ex(server)
        self._selector.register(link, selectors.EVENT_WRITE, number)

    def _drop(self, key: selectors.SelectorKey) -> None:
        self._selector.unregister(key.fileobj)
        socket_of(key).close()

    def _turn(self) -> None:
        for key, events in self._selector.select(0.1):
            if events & selectors.EVENT_WRITE:
                self._greet(key)
            else:
                self._hear(key)

    def _greet(self, key: selectors.SelectorKey) -> None:
        session = self._sessions[key.data]
        known = {"session_id": session.session_id, "password": session.password} if session else {}
        try:
            socket_of(key).sendall(wire.frame(wire.connect_request(timeout_ms=SESSION_MS, **known)))
        except OSError:
            return self._dial_another(key)
        self._selector.modify(key.fileobj, selectors.EVENT_READ, key.data)

    def _hear(self, key: selectors.SelectorKey) -> None:
        try:
            answer = socket_of(key).recv(4096)
        except OSError:
            answer = b""
        if not answer:
            return self._dial_another(key)
        session = wire.decode_connect_response(answer[4:])
        if session.timeout_ms <= 0:
            self.lost += 1
            return self._drop(key)
        if self._sessions[key.data]:
            self.back_at[key.data] = time.monotonic()
        self._sessions[key.data] = session

    def _dial_another(self, key: selectors.SelectorKey) -> None:
        self._drop(key)
        self._dial(key.data, self._others[key.data % len(self._others)])


def send_heartbeats(host: str, port: int, over: multiprocessing.synchronize.Event,
                    worst: multiprocessing.connection.Connection) -> None:
    """In a process of its own, so that the crowd does not slow it down."""
    waits = [0.0]
    with wire.RawConnection(host, port) as link:
        link.connect(timeout_ms=SESSION_MS)
        while not over.wait(HEARTBEAT_SECONDS):
            asked_at = time.monotonic()
            link.call(wire.Op.PING, xid=wire.XID_PING)
            waits.append(time.monotonic() - asked_at)
    worst.send(max(waits))


def one_round(ensemble: Ensemble, count: int) -> tuple[float, float, int, float]:
    """Seconds until half and all were back; sessions lost; the longest wait for a heartbeat's answer."""
    leader = ensemble.await_all_in()
    struck, neighbour = ensemble.followers()
    crowd = Crowd(count, (ensemble[struck].host, ensemble[struck].port),
                  [(ensemble[n].host, ensemble[n].port) for n in (leader, neighbour)])
    crowd.connect()
    over, (receiver, sender) = multiprocessing.Event(), multiprocessing.Pipe(duplex=False)
    heart = multiprocessing.Process(target=send_heartbeats,
                                    args=(ensemble[neighbour].host, ensemble[neighbour].port, over, sender))
    heart.start()
    time.sleep(1)
    killed_at = time.monotonic()
    ensemble.kill(struck)
    crowd.come_back()
    times = sorted(at - killed_at for at in crowd.back_at.values())
    over.set()
    worst = receiver.recv()
    heart.join()
    crowd.leave()
    ensemble.launch(struck)
    return statistics.median(times), times[-1], crowd.lost, worst


def measure(kind: str, arguments: argparse.Namespace) -> str:
    config = {**DEFAULT_TIMES, "maxClientCnxns": 0, "maxSessionTimeout": 40000}
    with tempfile.TemporaryDirectory(prefix="zabd-flood-") as directory:
        with Ensemble(directory, kind, config=config) as ensemble:
            rounds = []
            for number in range(arguments.rounds):
                rounds.append(one_round(ensemble, arguments.clients))
                half, last, lost, worst = rounds[-1]
                print(f"{kind} {number + 1}/{arguments.rounds}: half after {half:.2f} s, all after {last:.2f} s, "
                      f"{lost} lost, a heartbeat took {worst * 1000:.0f} ms", file=sys.stderr, flush=True)
    halves, lasts, losses, worsts = zip(*rounds)
    return (f"| {kind} | {arguments.clients} | {statistics.median(halves):.2f} | {statistics.median(lasts):.2f} "
            f"| {sum(losses)} | {max(worsts) * 1000:.0f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", type=int, default=5000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--kind", choices=KINDS, action="append", help="default: both")
    arguments = parser.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    rows = [measure(kind, arguments) for kind in arguments.kind or KINDS]
    print("| server | clients | half back after s | all back after s | sessions lost | longest heartbeat ms |\n"
          "| --- | --- | --- | --- | --- | --- |")
    print("\n".join(rows))


if __name__ == "__main__":
    main()
