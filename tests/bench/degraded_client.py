"""A client of `scripts/bench degraded`: a roaming session that reconnects by itself and counts the harm it suffers."""

import contextlib
import dataclasses
import threading
import time
from collections.abc import Iterator, Sequence

import roaming
import wire
from heavy_clients import Broken
from wire import Err, Op

REDIAL_SECONDS = 0.1


@dataclasses.dataclass
class Harm:
    lost_sessions: int = 0
    disconnections: int = 0
    errors: int = 0     # replies with an error code, requests lost with their connection, and refused new sessions

    def __add__(self, other: "Harm") -> "Harm":
        return Harm(*(a + b for a, b in zip(dataclasses.astuple(self), dataclasses.astuple(other))))


class Client:
    """One thread at a time may call it. After `aborted` is set, every wait raises Broken."""

    def __init__(self, servers: Sequence[roaming.Address], timeout_seconds: int, aborted: threading.Event) -> None:
        self.harm = Harm()
        self.successes = 0
        self._pending = 0
        self._session = roaming.Session(servers, timeout_seconds * 1000)
        self._aborted = aborted

    def try_to_connect(self) -> bool:
        resumes = bool(self._session.id)
        try:
            self._session.connect()
        except roaming.Lost:
            if not resumes:
                self.harm.errors += 1
            elif not self._session.id:
                self.harm.lost_sessions += 1
        return self._session.connected()

    def disconnect(self) -> None:
        self._session.disconnect()

    def send(self, op: Op, body: bytes, count: int = 1) -> None:
        with self._connection():
            self._pending += count
            self._session.send(op, body, count)

    def drain(self, pending_max: int = 0) -> wire.Reply | None:
        """Waits until at most so many requests are pending. Returns the last reply, or None after a disconnection."""
        reply = None
        with self._connection():
            while self._pending > pending_max:
                reply = self._step(1)
            return reply
        return None

    def call(self, op: Op, body: bytes) -> wire.Reply:
        """Repeats the request after a disconnection."""
        while True:
            self.send(op, body)
            if reply := self.drain():
                return reply

    def idle(self, seconds: float) -> None:
        """Pings, and receives the replies to pending requests."""
        until = time.monotonic() + seconds
        while (left := until - time.monotonic()) > 0:
            with self._connection():
                self._step(left)

    def _step(self, seconds: float) -> wire.Reply | None:
        self._check_aborted()
        if reply := self._session.step(seconds):
            self._pending -= 1
            self.successes += reply.err == Err.OK
            self.harm.errors += reply.err != Err.OK
        return reply

    @contextlib.contextmanager
    def _connection(self) -> Iterator[None]:
        """The block starts connected. A disconnection ends it, and is counted."""
        while not (self._session.connected() or self.try_to_connect()):
            self._check_aborted()
            time.sleep(REDIAL_SECONDS)
        try:
            yield
        except roaming.Lost:
            self.harm.disconnections += 1
            self.harm.errors += self._pending
            self._pending = 0

    def _check_aborted(self) -> None:
        if self._aborted.is_set():
            raise Broken("a client was still waiting at the row's deadline")
