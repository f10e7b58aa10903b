"""Thousands of clients of one server in one thread, which count what arrives and decode almost nothing.

They share the machine with the servers, so they skip the bodies of long answers and count events in runs. They send
no heartbeats: their sessions outlast any row. A wait ends when nothing has moved for `patience_seconds`.
"""

import dataclasses
import functools
import itertools
import re
import select
import socket
import struct
import time
from collections.abc import Iterable, Sequence

import wire
from wire import Op

SESSION_MS = 3_600_000
DIALS_AT_ONCE = 40      # ZooKeeper's listen queue holds 50
CALLS_AT_ONCE = 4
KEPT_BYTES = 128        # of each answer: enough for a handshake or a stat
READ_BYTES = 1 << 20

_HEADER = struct.Struct(">iiqi")        # length, xid, zxid, error
_EVENT_XID = wire.int32(wire.XID_EVENT)


class Broken(Exception):
    """The server did not do what a row needs to go on."""


def request(op: Op, body: bytes = b"") -> bytes:
    """A whole frame. Its xid is the opcode, so that an answer tells its own kind."""
    return wire.frame(wire.header(abs(op), op) + body)


@functools.cache
def _run_of_events(size: int) -> re.Pattern[bytes]:
    return re.compile(b"(?:%s.{%d})*" % (re.escape(wire.int32(size) + _EVENT_XID), size - 4), re.DOTALL)


@dataclasses.dataclass(eq=False)
class Client:
    """One session, and what has arrived for it."""

    link: socket.socket | None = None
    session: wire.ConnectResponse | None = None
    greeted: bool = False       # this connection's handshake was answered
    leaving: bool = False       # it has asked to close its session
    unsent: bytearray = dataclasses.field(default_factory=bytearray)
    answers_due: int = 0
    events_due: int = 0
    answers: int = 0            # without an error
    events: int = 0
    errors: list[int] = dataclasses.field(default_factory=list)
    zxid: int = 0               # of the last answer
    body: bytes = b""           # the start of the last answer's body
    _head: bytes = b""          # the start of the frame that is being skipped
    _skip_bytes: int = 0
    _rest: bytes = b""

    def waiting(self) -> bool:
        return self.link is not None and (not self.greeted or self.answers_due > 0 or self.events < self.events_due)

    def attach(self, link: socket.socket) -> None:
        self.link, self.greeted, self.answers_due = link, False, 0
        self.unsent.clear()
        self._skip_bytes, self._rest = 0, b""

    def feed(self, received: memoryview) -> None:
        data = memoryview(self._rest + received) if self._rest else received
        at = self._skip(data, 0) if self._skip_bytes else 0
        while len(data) - at >= 4:
            size = int.from_bytes(data[at:at + 4], "big")
            if len(data) - at < min(4 + size, KEPT_BYTES):
                break
            if data[at + 4:at + 8] == _EVENT_XID:
                run = _run_of_events(size).match(data, at)
                if run and run.end() > at:
                    self.events += (run.end() - at) // (4 + size)
                    at = run.end()
                    continue
            self._head, self._skip_bytes = bytes(data[at:at + min(4 + size, KEPT_BYTES)]), 4 + size
            at = self._skip(data, at)
        self._rest = bytes(data[at:])

    def _skip(self, data: memoryview, at: int) -> int:
        skipped = min(self._skip_bytes, len(data) - at)
        self._skip_bytes -= skipped
        if not self._skip_bytes:
            self._count(self._head)
        return at + skipped

    def _count(self, head: bytes) -> None:
        if not self.greeted:
            self.greeted, self.session = True, wire.decode_connect_response(head[4:])
            return
        _, xid, zxid, error = _HEADER.unpack_from(head)
        if xid == wire.XID_EVENT:
            self.events += 1
            return
        self.answers_due -= 1
        self.zxid, self.body = zxid, head[_HEADER.size:]
        if xid == Op.MULTI and not error and self.body.startswith(wire.int32(Op.ERROR)):
            error = wire.Decoder(self.body[5:]).int32() or wire.Err.RUNTIME_INCONSISTENCY
        if error:
            self.errors.append(error)
        else:
            self.answers += 1


class HeavyClients:
    """All heavy clients of a row. A client that the server disconnects stays away until count_lost_sessions()."""

    def __init__(self, address: tuple[str, int], patience_seconds: float) -> None:
        self.disconnections = 0
        self._address, self._patience_seconds = address, patience_seconds
        self._poll = select.epoll()
        self._connected: dict[int, Client] = {}
        self._disconnected: list[Client] = []
        self._buffer = memoryview(bytearray(READ_BYTES))

    def open(self, count: int) -> list[Client]:
        clients = [Client() for _ in range(count)]
        self.connect(clients)
        return clients

    def connect(self, clients: Sequence[Client]) -> None:
        """Opens their sessions, or resumes those that they have. Raises Broken."""
        self._dial_all(clients, self._address)
        refused = sum(not (client.link and client.session and client.session.timeout_ms > 0) for client in clients)
        if refused:
            raise Broken(f"{refused} of {len(clients)} clients got no session")

    def send(self, client: Client, requests: Sequence[bytes]) -> None:
        client.answers_due += len(requests)
        client.unsent += b"".join(requests)
        self._write(client)

    def close_session(self, client: Client) -> None:
        client.leaving = True
        self.send(client, [request(Op.CLOSE_SESSION)])

    def wait(self, clients: Iterable[Client]) -> bool:
        """Until each has what is due or is disconnected. False: the server fell silent before."""
        waiting = {client for client in clients if client.waiting()}
        while waiting:
            ready = self._poll.poll(self._patience_seconds)
            if not ready:
                return False
            for descriptor, conditions in ready:
                client = self._connected[descriptor]
                if conditions & select.EPOLLOUT:
                    self._write(client)
                if conditions & ~select.EPOLLOUT:
                    self._read(client)
                if not client.waiting():
                    waiting.discard(client)
        return True

    def ask(self, clients: Sequence[Client], requests: Sequence[bytes]) -> int:
        """All clients send the requests at once. Returns the number of answers without an error."""
        before = sum(client.answers for client in clients)
        for client in clients:
            self.send(client, requests)
        self.wait(clients)
        return sum(client.answers for client in clients) - before

    def call(self, clients: Sequence[Client], requests: Iterable[bytes]) -> None:
        """The same for a set-up: few requests and clients at a time. Raises Broken unless all succeed."""
        left = iter(requests)
        while batch := list(itertools.islice(left, CALLS_AT_ONCE)):
            for first in range(0, len(clients), DIALS_AT_ONCE):
                group = clients[first:first + DIALS_AT_ONCE]
                if self.ask(group, batch) < len(group) * len(batch):
                    errors = [error for client in group for error in client.errors]
                    raise Broken(f"a request failed with {errors[-1]}" if errors else "a request got no answer")

    def drop(self, clients: Iterable[Client]) -> None:
        """Ends their connections by a reset, which leaves no port in TIME_WAIT. The sessions stay."""
        for client in clients:
            if client.link:
                del self._connected[client.link.fileno()]
                self._poll.unregister(client.link)
                client.link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                client.link.close()
                client.link = None

    def notice_disconnections(self) -> None:
        """Reads from idle clients too: the server may have closed their connections."""
        deadline = time.monotonic() + self._patience_seconds
        while (ready := self._poll.poll(0)) and time.monotonic() < deadline:
            for descriptor, _ in ready:
                self._write(client := self._connected[descriptor])
                self._read(client)

    def count_lost_sessions(self, address: tuple[str, int]) -> int:
        """Disconnected clients try to resume their sessions at `address`. Returns how many cannot."""
        clients = [client for client in self._disconnected if not client.leaving]
        try:
            self._dial_all(clients, address)
        except (Broken, OSError):
            pass
        return sum(not (client.link and client.greeted and client.session and client.session.timeout_ms > 0)
                   for client in clients)

    def close(self) -> None:
        self.drop(list(self._connected.values()))
        self._poll.close()

    def _dial_all(self, clients: Sequence[Client], address: tuple[str, int]) -> None:
        for first in range(0, len(clients), DIALS_AT_ONCE):
            group = clients[first:first + DIALS_AT_ONCE]
            for client in group:
                self._dial(client, address)
            if not self.wait(group):
                raise Broken("a handshake got no answer")

    def _dial(self, client: Client, address: tuple[str, int]) -> None:
        link = socket.create_connection(address, self._patience_seconds)
        link.setblocking(False)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        client.attach(link)
        self._connected[link.fileno()] = client
        self._poll.register(link, select.EPOLLIN)
        known = {"session_id": client.session.session_id, "password": client.session.password} if client.session else {}
        client.unsent += wire.frame(wire.connect_request(timeout_ms=SESSION_MS, **known))
        self._write(client)

    def _write(self, client: Client) -> None:
        if not client.link or not client.unsent:
            return
        try:
            del client.unsent[:client.link.send(client.unsent)]
        except BlockingIOError:
            pass
        except OSError:
            client.unsent.clear()       # the next read reports it
        self._poll.modify(client.link, select.EPOLLIN | (select.EPOLLOUT if client.unsent else 0))

    def _read(self, client: Client) -> None:
        assert client.link
        try:
            size = client.link.recv_into(self._buffer)
        except BlockingIOError:
            return
        except OSError:
            size = 0
        if size:
            return client.feed(self._buffer[:size])
        self.drop([client])
        if not client.leaving or client.answers_due:
            self.disconnections += 1
            if client.session:
                self._disconnected.append(client)
