"""A session that moves between servers by the rules of ZooKeeper's client libraries.

    session = Session([server1, server2], timeout_ms=4000)
    session.connect()                   # one attempt, at the next server
    session.call(Op.SYNC, wire.sync("/"))

It pings after a third of its timeout without a request, also while a request is pending. It leaves a server that has
been silent for two thirds. An attempt to connect gets the timeout divided by the number of servers. After an expiry the
next attempt opens a new session. Every failure raises Lost and ends the connection. One thread uses a Session.
"""

import collections
import contextlib
import itertools
import time
from collections.abc import Iterator, Sequence
from typing import Protocol

import wire
from wire import Err, Op


class Address(Protocol):
    @property
    def host(self) -> str: ...

    @property
    def port(self) -> int: ...


class Lost(Exception):
    """There is no connection any more. Requests without an answer may have been executed."""


class Session:
    def __init__(self, servers: Sequence[Address], timeout_ms: int) -> None:
        self.id = 0                 # 0: there is no session
        self.timeout = timeout_ms / 1000
        self.zxid = 0               # the highest that a reply has carried
        self.confirmed: dict[int, float] = {}       # by session: when its latest answered request was sent
        self._servers = itertools.cycle(servers)
        self._connect_seconds = self.timeout / len(servers)
        self._password = wire.NO_PASSWORD
        self._link: wire.RawConnection | None = None
        self._requests: collections.deque[tuple[int, float]] = collections.deque()      # xid, when it was sent
        self._pings: collections.deque[float] = collections.deque()
        self._sent = self._heard = 0.0

    def connected(self) -> bool:
        return self._link is not None

    def connect(self) -> Address:
        """Returns the server."""
        server, began = next(self._servers), time.monotonic()
        with self._losing():
            self._link = wire.RawConnection(server.host, server.port, self._connect_seconds)
            answer = self._link.connect(timeout_ms=round(self.timeout * 1000), last_zxid=self.zxid,
                                        session_id=self.id, password=self._password)
            if answer.timeout_ms <= 0:
                self.id, self._password = 0, wire.NO_PASSWORD
                raise Lost("session expired")
        self.id, self._password, self.timeout = answer.session_id, answer.password, answer.timeout_ms / 1000
        self.confirmed[self.id] = began
        self._sent = self._heard = time.monotonic()
        return server

    def disconnect(self) -> None:
        """The session stays."""
        if self._link:
            self._link.close()
        self._link = None
        self._requests.clear()
        self._pings.clear()

    def send(self, op: Op, body: bytes = b"", count: int = 1) -> None:
        """Pipelines `count` copies of a request, or sends one ping."""
        assert self._link
        self._sent = time.monotonic()
        with self._losing():
            if op == Op.PING:
                self._link.send(op, xid=wire.XID_PING)
                self._pings.append(self._sent)
            else:
                self._requests.extend((xid, self._sent) for xid in self._link.send_many(op, body, count))

    def receive(self) -> wire.Reply:
        """The reply to the oldest pending request."""
        while not (reply := self.step(self.timeout)):
            pass
        return reply

    def call(self, op: Op, body: bytes = b"") -> wire.Reply:
        self.send(op, body)
        return self.receive()

    def idle(self, seconds: float) -> None:
        """Only pings. No request may be pending."""
        until = time.monotonic() + seconds
        while (left := until - time.monotonic()) > 0:
            self.step(left)

    def step(self, seconds: float) -> wire.Reply | None:
        """Handles one message or one timer, within `seconds`. A watch event only shows that the server is alive."""
        assert self._link
        ping_at, leave_at = self._sent + self.timeout / 3, self._heard + self.timeout * 2 / 3
        with self._losing():
            if self._link.readable(min(seconds, min(ping_at, leave_at) - time.monotonic())):
                return self._handle(self._link.receive())
            if time.monotonic() >= leave_at:
                raise Lost("the server is silent")
        if time.monotonic() >= ping_at:
            self.send(Op.PING)
        return None

    def _handle(self, reply: wire.Reply | wire.Event) -> wire.Reply | None:
        self._heard = time.monotonic()
        if isinstance(reply, wire.Event):
            return None
        if reply.err in (Err.SESSION_EXPIRED, Err.SESSION_MOVED):
            raise Lost(Err(reply.err).name)
        if reply.xid == wire.XID_PING:
            self._confirm(self._pings.popleft())
            return None
        xid, sent = self._requests.popleft()
        assert reply.xid == xid, f"the answer to {reply.xid} came before that to {xid}"
        assert reply.zxid >= self.zxid, f"zxid {reply.zxid:#x} after {self.zxid:#x}"
        self.zxid = reply.zxid
        self._confirm(sent)
        return reply

    def _confirm(self, sent: float) -> None:
        self.confirmed[self.id] = max(self.confirmed[self.id], sent)

    @contextlib.contextmanager
    def _losing(self) -> Iterator[None]:
        try:
            yield
        except (OSError, wire.ConnectionClosed, Lost) as error:
            self.disconnect()
            raise Lost(str(error)) from None
