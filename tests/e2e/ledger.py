"""Clients that compete for two locks, and write an entry to a ledger at a slow pace while they hold one.

One lock changes hands all the time. The other is never released, so its holder lives through every fault.
"""

import dataclasses
import math
import threading
import time
from collections.abc import Collection, Sequence
from concurrent.futures import Future, ThreadPoolExecutor

import locks
import wire
from beliefs import RELIABLE_PART
from roaming import Address, Lost, Session
from waiting import eventually
from wire import Err, Op

PACE_SECONDS = 0.05
ENTRIES_PER_HOLD = {"/passed-lock": 2, "/kept-lock": math.inf}


@dataclasses.dataclass(frozen=True, order=True)
class Entry:
    """An acknowledged write."""

    zxid: int
    lock: str
    token: int
    path: str


class Contender:
    def __init__(self, lock: str, session: Session, entries: list[Entry]) -> None:
        self.lock = lock
        self.session = session
        self._entries = entries
        self._grants: dict[int, tuple[int, float]] = {}     # by token: the session, and when it learned of the grant
        self._released: dict[int, float] = {}               # by token: when it first tried to release the lock
        self._attempts = 0

    def run(self, stopping: threading.Event) -> None:
        while not stopping.wait(PACE_SECONDS):
            try:
                if not self.session.connected():
                    self.session.connect()
                self._step()
            except Lost:
                pass
        self.session.disconnect()

    def holds(self) -> list[locks.Hold]:
        """A holder relies on its lock until it releases it, or until its session's lease ends (beliefs.py)."""
        lease = RELIABLE_PART * self.session.timeout
        return [locks.Hold(hex(session), token, since,
                           min(self._released.get(token, math.inf), self.session.confirmed[session] + lease))
                for token, (session, since) in self._grants.items()]

    def _step(self) -> None:
        self._call(Op.CREATE, wire.create(self.lock, flags=wire.Mode.EPHEMERAL), Err.NODE_EXISTS)
        found = self._call(Op.EXISTS, wire.path_and_watch(self.lock), Err.NO_NODE)
        if found.err != Err.OK or (stat := wire.decode_reply(Op.EXISTS, found.body)).ephemeral_owner != self.session.id:
            return
        token = stat.czxid
        self._grants.setdefault(token, (self.session.id, time.monotonic()))
        if sum(entry.token == token for entry in self._entries) < ENTRIES_PER_HOLD[self.lock]:
            self._attempts += 1
            path = f"/entry-{token:x}-{self._attempts}"
            created = self._call(Op.CREATE2, wire.create(path))
            self._entries.append(Entry(wire.decode_reply(Op.CREATE2, created.body)[1].czxid, self.lock, token, path))
        else:
            self._released.setdefault(token, time.monotonic())
            self._call(Op.DELETE, wire.path_and_version(self.lock))

    def _call(self, op: Op, body: bytes, *expected: Err) -> wire.Reply:
        reply = self.session.call(op, body)
        assert reply.err in (Err.OK, *expected), f"{op.name} for {self.lock}: {Err(reply.err).name}"
        return reply


class Ledger:
    """The clients may be stopped and started again. They keep their sessions and locks meanwhile."""

    def __init__(self, servers: Sequence[Address], timeout_ms: int) -> None:
        self.entries: list[Entry] = []      # in the order of their acknowledgements
        self._contenders = [Contender(lock, Session([*servers[n:], *servers[:n]], timeout_ms), self.entries)
                            for n, lock in enumerate(2 * list(ENTRIES_PER_HOLD))]
        self._stopping = threading.Event()
        self._running: list[Future[None]] = []

    def start(self) -> None:
        self._stopping.clear()
        threads = ThreadPoolExecutor(len(self._contenders))
        self._running = [threads.submit(contender.run, self._stopping) for contender in self._contenders]
        threads.shutdown(wait=False)

    def stop(self) -> None:
        """Raises what a client has raised."""
        self._stopping.set()
        while self._running:
            self._running.pop().result()

    def await_progress(self) -> None:
        """Waits for a new entry under each lock, unless the clients are stopped."""
        before = len(self.entries)
        eventually(lambda: not self._running or {one.lock for one in self.entries[before:]} == set(ENTRIES_PER_HOLD),
                   lambda: "the ledger does not grow")

    def lost_sessions(self) -> list[int]:
        return [session for one in self._contenders for session in one.session.confirmed if session != one.session.id]

    def problems(self, paths: Collection[str], given_up: Collection[Entry]) -> list[str]:
        """A line for each lost write and each second holder. `paths` is the final tree."""
        found = [f"lost: {entry}" for entry in self.entries if entry.path not in paths and entry not in given_up]
        for lock in ENTRIES_PER_HOLD:
            holds = [hold for one in self._contenders if one.lock == lock for hold in one.holds()]
            found += locks.check(holds, [entry.token for entry in sorted(self.entries) if entry.lock == lock])
        return found
