"""Clients that compete for two locks, and write an entry to a ledger at a slow pace while they hold one.

One lock changes hands all the time. The other is never released, so its holder lives through every fault.
"""

import contextlib
import dataclasses
import itertools
import math
import threading
import time
from collections.abc import Callable, Collection, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait

import locks
import wire
from beliefs import RELIABLE_PART
from roaming import Address, Lost, Session
from waiting import eventually
from wire import Err, Op

PACE_SECONDS = 0.05
PROBE_TIMEOUT_MS = 4000
ENTRIES_PER_HOLD = {"/passed-lock": 2, "/kept-lock": math.inf}


@dataclasses.dataclass(frozen=True, order=True)
class Entry:
    """An acknowledged write. That of a Probe has no lock, and the token 0."""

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
                for token, (session, since) in self._grants.copy().items()]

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


class Probe:
    """Writes at one server, as a new client after each failure.

    A Contender stays with a server that works, and refuses one with an older zxid. So it may miss a second ensemble.
    """

    def __init__(self, server: Address, entries: list[Entry]) -> None:
        self.server = server
        self.writes: list[tuple[Entry, float, float]] = []      # with the times of its request and its reply
        self._entries = entries
        self._attempts = itertools.count()

    def run(self, stopping: threading.Event) -> None:
        while not stopping.wait(2 * PACE_SECONDS):
            session = Session([self.server], PROBE_TIMEOUT_MS)
            with contextlib.suppress(Lost):
                session.connect()
                self._write(session)
                while not stopping.wait(2 * PACE_SECONDS):
                    self._write(session)
                session.call(Op.CLOSE_SESSION)
            session.disconnect()

    def _write(self, session: Session) -> None:
        path, sent = f"/probe-{self.server.port}-{next(self._attempts):04}", time.monotonic()
        created = session.call(Op.CREATE2, wire.create(path))
        if created.err == Err.OK:
            entry = Entry(wire.decode_reply(Op.CREATE2, created.body)[1].czxid, "", 0, path)
            self.writes.append((entry, sent, time.monotonic()))
            self._entries.append(entry)


class Ledger:
    """The clients may be stopped and started again. They keep their sessions and locks meanwhile."""

    def __init__(self, servers: Sequence[Address], timeout_ms: int) -> None:
        self.entries: list[Entry] = []      # in the order of their acknowledgements
        self._contenders = [Contender(lock, Session([*servers[n:], *servers[:n]], timeout_ms), self.entries)
                            for n, lock in enumerate(2 * list(ENTRIES_PER_HOLD))]
        self._servers = servers
        self._probes: list[Probe] = []
        self._stopping = threading.Event()
        self._running: list[Future[None]] = []

    def add_probes(self) -> None:
        """From the next start on, each server also has a Probe."""
        self._probes = [Probe(server, self.entries) for server in self._servers]

    def start(self) -> None:
        if self._running:
            return
        self._stopping.clear()
        clients: list[Contender | Probe] = [*self._contenders, *self._probes]
        threads = ThreadPoolExecutor(len(clients))
        self._running = [threads.submit(client.run, self._stopping) for client in clients]
        threads.shutdown(wait=False)

    def stop(self) -> None:
        """Raises what a client has raised."""
        self._stopping.set()
        running, self._running = self._running, []
        wait(running)
        for client in running:
            client.result()

    def progress(self, probed: Collection[Address] = ()) -> Callable[[], bool]:
        """A condition: the clients are stopped, or there are new entries under each lock and at these servers."""
        before = len(self.entries)
        counts = {probe: len(probe.writes) for probe in self._probes if probe.server in probed}
        return lambda: not self._running or ({one.lock for one in self.entries[before:]} >= set(ENTRIES_PER_HOLD) and
                                             all(len(probe.writes) > count + 1 for probe, count in counts.items()))

    def await_progress(self) -> None:
        eventually(self.progress(), lambda: "the ledger does not grow")

    def lost_sessions(self) -> list[int]:
        return [session for one in self._contenders for session in one.session.confirmed if session != one.session.id]

    def problems(self, paths: Collection[str], given_up: Collection[Entry]) -> list[str]:
        """A line for each lost write and each conflict. `paths` is the final tree."""
        lost = [f"lost: {entry}" for entry in self.entries if entry.path not in paths and entry not in given_up]
        return lost + self.conflicts()

    def conflicts(self) -> list[str]:
        """A line for each second holder, and for each token or zxid that is not above an earlier one."""
        found = []
        for lock in ENTRIES_PER_HOLD:
            holds = [hold for one in self._contenders if one.lock == lock for hold in one.holds()]
            found += locks.check(holds, [entry.token for entry in sorted(self.entries) if entry.lock == lock])
            believed = sorted((hold for hold in holds if hold.since < hold.until), key=lambda hold: hold.since)
            found += [f"tokens do not rise: {later} after {earlier}"
                      for earlier, later in itertools.pairwise(believed) if later.token <= earlier.token]
        writes = sorted(write for probe in self._probes for write in probe.writes)
        return found + [f"zxids do not rise: {lower} after {higher}"
                        for (lower, sent, _), (higher, _, answered) in itertools.pairwise(writes)
                        if answered < sent or lower.zxid == higher.zxid]
