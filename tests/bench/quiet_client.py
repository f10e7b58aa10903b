"""A client that takes and releases a lock again and again, and reports its longest wait for one request.

It has a process of its own, so that heavy clients do not slow it down. As ZooKeeper's clients do, it leaves a server
that is silent for two thirds of the session's timeout, and tries the members in turn. A wait lasts until the request
is answered, over any number of connections.
"""

import contextlib
import dataclasses
import itertools
import multiprocessing
import time
from collections.abc import Sequence
from multiprocessing.connection import Connection

import wire
from heavy_clients import Broken
from wire import Err, Op

LOCK = "/lock"
SESSION_MS = 10000
SILENCE_SECONDS = SESSION_MS / 1000 * 2 / 3
PAUSE_SECONDS = 0.002
REDIAL_SECONDS = 0.02
WARM_UP_LOCKS = 20      # a JVM loads its classes during the first ones


@dataclasses.dataclass
class Report:
    wait_seconds: float = 0
    unanswered: bool = False    # the last request was still waiting at the end
    refusals: int = 0
    disconnections: int = 0
    lost_sessions: int = 0


class QuietClient:
    """Create it before the heavy clients: its process would inherit their sockets and keep them open."""

    def __init__(self, addresses: Sequence[tuple[str, int]], patience_seconds: float) -> None:
        self._patience_seconds = patience_seconds
        self._pipe, theirs = multiprocessing.Pipe()
        self._process = multiprocessing.get_context("fork").Process(target=_Locker(addresses, theirs).run, daemon=True)
        self._process.start()
        theirs.close()

    def start(self) -> None:
        """Returns when it has a session at the first address and is measuring. Raises Broken."""
        self._pipe.send("start")
        self._receive(self._patience_seconds)

    def stop(self) -> Report:
        self._pipe.send("stop")
        report = self._receive(self._patience_seconds + 3 * SILENCE_SECONDS)
        assert isinstance(report, Report)
        return report

    def close(self) -> None:
        self._process.kill()
        self._process.join()
        self._pipe.close()

    def _receive(self, seconds: float) -> object:
        with contextlib.suppress(EOFError):
            if self._pipe.poll(seconds):
                return self._pipe.recv()
        raise Broken("the quiet client is not served")


class _Stopped(Exception):
    """The row has ended while a request has no answer."""


class _Locker:
    def __init__(self, addresses: Sequence[tuple[str, int]], pipe: Connection) -> None:
        self._addresses, self._pipe = itertools.cycle(addresses), pipe
        self._link: wire.RawConnection | None = None
        self._session: dict[str, object] = {}
        self._report = Report()

    def run(self) -> None:
        self._pipe.recv()
        try:
            self._call(Op.CREATE, wire.create(LOCK))
            for _ in range(WARM_UP_LOCKS):
                self._take_and_release()
            self._report.wait_seconds = 0
            self._pipe.send("measuring")
            while not self._pipe.poll(PAUSE_SECONDS):
                self._take_and_release()
        except _Stopped:
            self._report.unanswered = True
        self._pipe.send(self._report)

    def _take_and_release(self) -> None:
        created = self._call(Op.CREATE, wire.create(f"{LOCK}/lock-", flags=wire.Mode.EPHEMERAL_SEQUENTIAL))
        self._call(Op.GET_CHILDREN, wire.get_children(LOCK))
        if created.err == Err.OK:
            self._call(Op.DELETE, wire.delete(wire.decode_reply(Op.CREATE, created.body)))
        else:
            self._report.refusals += 1

    def _call(self, op: Op, body: bytes) -> wire.Reply:
        asked_at = time.monotonic()
        try:
            while not (reply := self._attempt(op, body)):
                if self._pipe.poll(REDIAL_SECONDS):
                    raise _Stopped
            return reply
        finally:
            self._report.wait_seconds = max(self._report.wait_seconds, time.monotonic() - asked_at)

    def _attempt(self, op: Op, body: bytes) -> wire.Reply | None:
        try:
            self._link = self._link or self._connect()
            return self._link.call(op, body)
        except (OSError, wire.ConnectionClosed):
            if self._link:
                self._report.disconnections += 1
                self._link.close()
                self._link = None
            return None

    def _connect(self) -> wire.RawConnection:
        with contextlib.ExitStack() as on_failure:
            link = on_failure.enter_context(wire.RawConnection(*next(self._addresses), timeout=SILENCE_SECONDS))
            session = link.connect(timeout_ms=SESSION_MS, **self._session)
            if session.timeout_ms <= 0:
                self._report.lost_sessions += bool(self._session)
                self._session = {}
                raise wire.ConnectionClosed("the session has expired")
            self._session = {"session_id": session.session_id, "password": session.password}
            on_failure.pop_all()
        return link
