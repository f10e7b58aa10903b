"""Clients that rely on their sessions while things go wrong, and record what beliefs.py and locks.py need.

    with Tenants(ensemble.members) as tenants:
        tenants.add("reads", [1, 2, 3], timeout_ms=4000)
        tenants.await_answers()
        ...                             # what is to go wrong
    tenants.judge()

Each tenant's session has an ephemeral node. An inspector on each member lists these nodes ten times a second.
A tenant has one habit: it only pings, or reads, or writes, or competes for a lock and writes while it holds it.
"""

import contextlib
import threading
import time
from collections.abc import Mapping, Sequence

import beliefs
import locks
import wire
from roaming import Address, Lost, Session
from waiting import SECONDS, eventually
from wire import Err, Mode, Op

HABITS = ("pings", "reads", "writes", "locks")
SESSIONS, JOURNAL, LOCK = "/tenants", "/journal", "/lock"
PAUSE_SECONDS = 0.1
RETRY_SECONDS = 0.02
WRITES_PER_HOLD = 4


class Worker(threading.Thread):
    """Repeats step() on a connected session. Closes the session in the end, if it has a connection then."""

    def __init__(self, name: str, session: Session) -> None:
        super().__init__(name=name, daemon=True)
        self.session = session
        self.failure: Exception | None = None
        self.stopping = threading.Event()
        self.stepped = 0.0      # when the latest step began that has ended well

    def step(self) -> None:
        raise NotImplementedError

    def leave(self) -> None:
        self.session.call(Op.CLOSE_SESSION)

    def run(self) -> None:
        try:
            while not self.stopping.is_set():
                self._try_step()
            if self.session.connected():
                with contextlib.suppress(Lost):
                    self.leave()
        except Exception as failure:
            self.failure = failure
        self.session.disconnect()

    def _try_step(self) -> None:
        try:
            if not self.session.connected():
                self.session.connect()
            began = time.monotonic()
            self.step()
            self.stepped = began
            self.session.idle(PAUSE_SECONDS)
        except Lost:
            self.stopping.wait(RETRY_SECONDS)

    def ask(self, op: Op, body: bytes, *expected: Err) -> wire.Reply:
        """A server that refuses a request, as for a full disk, is left."""
        reply = self.session.call(op, body)
        if reply.err == Err.SYSTEM_ERROR:
            self.session.disconnect()
            raise Lost("refused")
        assert reply.err in (Err.OK, *expected), f"{op.name}: {reply.err}"
        return reply


class Inspector(Worker):
    def __init__(self, member: int, server: Address) -> None:
        super().__init__(f"the inspector of {member}", Session([server], timeout_ms=20000))
        self.views: list[beliefs.View] = []
        self._member = member

    def step(self) -> None:
        asked = time.monotonic()
        self.ask(Op.SYNC, wire.sync(SESSIONS))
        names = wire.decode_reply(Op.GET_CHILDREN, self.ask(Op.GET_CHILDREN, wire.get_children(SESSIONS)).body)
        self.views.append(beliefs.View(self._member, asked, time.monotonic(), frozenset(map(int, names))))


class Tenant(Worker):
    def __init__(self, habit: str, servers: Mapping[int, Address], timeout_ms: int) -> None:
        super().__init__(f"a client of {list(servers)} that {habit}", Session(list(servers.values()), timeout_ms))
        self.holds: list[locks.Hold] = []
        self._leases: dict[int, beliefs.Lease] = {}
        self._habit = habit
        self._members = list(servers)

    def leases(self) -> list[beliefs.Lease]:
        leases = list(self._leases.values())
        for lease in leases:
            lease.confirmed = self.session.confirmed[lease.session]
        return leases

    def step(self) -> None:
        session = self.session
        node = f"{SESSIONS}/{session.id}"
        if session.id not in self._leases:
            self.ask(Op.CREATE, wire.create(node, flags=Mode.EPHEMERAL), Err.NODE_EXISTS)
            self._leases[session.id] = beliefs.Lease(self.name, session.id, session.timeout, self._members,
                                                     listed=time.monotonic(), confirmed=session.confirmed[session.id])
        if self._habit == "reads":
            self.ask(Op.EXISTS, wire.exists(SESSIONS))
        elif self._habit == "writes":
            self.ask(Op.SET_DATA, wire.set_data(SESSIONS, b""))
        elif self._habit == "locks":
            self._compete()

    def leave(self) -> None:
        if lease := self._leases.get(self.session.id):
            lease.closed = time.monotonic()
        super().leave()

    def _compete(self) -> None:
        """The node's owner decides, because the answer to an earlier create or delete may have been lost."""
        self.ask(Op.CREATE, wire.create(LOCK, flags=Mode.EPHEMERAL), Err.NODE_EXISTS)
        reply = self.ask(Op.EXISTS, wire.exists(LOCK), Err.NO_NODE)
        stat = wire.decode_reply(Op.EXISTS, reply.body) if reply.err == Err.OK else None
        if stat and stat.ephemeral_owner == self.session.id:
            self._hold(stat.czxid)
            self.ask(Op.DELETE, wire.delete(LOCK))

    def _hold(self, token: int) -> None:
        """The belief ends with the release, with the connection, or when the last answer is too old to rely on."""
        session, since = self.session, time.monotonic()
        try:
            for _ in range(WRITES_PER_HOLD):
                self.ask(Op.CREATE, wire.create(f"{JOURNAL}/{token}-", flags=Mode.SEQUENTIAL))
                session.idle(PAUSE_SECONDS)
        finally:
            reliable = session.confirmed[session.id] + beliefs.RELIABLE_PART * session.timeout
            self.holds.append(locks.Hold(self.name, token, since, min(time.monotonic(), reliable)))


class Tenants:
    """`servers`: the address at which clients reach each member. The first must serve at the start and in judge()."""

    def __init__(self, servers: Mapping[int, Address]) -> None:
        self._servers = servers
        self._first = next(iter(servers.values()))
        self._inspectors = [Inspector(number, server) for number, server in servers.items()]
        self._tenants: list[Tenant] = []

    def __enter__(self) -> "Tenants":
        with wire.open_session(self._first) as link:
            for path in (SESSIONS, JOURNAL):
                link.result(Op.CREATE, wire.create(path))
            link.result(Op.CLOSE_SESSION)
        for inspector in self._inspectors:
            inspector.start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self.close(0 if failure else SECONDS)

    def add(self, habit: str, members: Sequence[int], timeout_ms: int) -> Tenant:
        """Starts a tenant, which tries the members in this order."""
        self._tenants.append(Tenant(habit, {number: self._servers[number] for number in members}, timeout_ms))
        self._tenants[-1].start()
        return self._tenants[-1]

    def close(self, seconds: float = SECONDS) -> None:
        deadline = time.monotonic() + seconds
        for worker in self._workers():
            worker.stopping.set()
        for worker in self._workers():
            worker.join(deadline - time.monotonic())

    def await_answers(self) -> None:
        """Waits until every client has done its work once more."""
        since = time.monotonic()
        for worker in self._workers():
            eventually(lambda: worker.stepped >= since or worker.failure, lambda: f"{worker.name} is not answered")
            assert worker.failure is None, f"{worker.name}: {worker.failure!r}"

    def views(self) -> list[beliefs.View]:
        return [view for inspector in self._inspectors for view in list(inspector.views)]

    def judge(self, leases: bool = True) -> None:
        """Fails with what beliefs.py and locks.py object to. Call it after close(). No `leases`: locks only."""
        problems = []
        for worker in self._workers():
            assert not worker.is_alive(), f"{worker.name} still waits for an answer"
            problems += [f"{worker.name}: {worker.failure!r}"] if worker.failure else []
        if leases:
            problems += beliefs.check([lease for tenant in self._tenants for lease in tenant.leases()], self.views())
        problems += locks.check([hold for tenant in self._tenants for hold in tenant.holds], journal(self._first))
        assert not problems, "\n".join(problems)

    def _workers(self) -> list[Worker]:
        return [*self._inspectors, *self._tenants]


def journal(server: Address) -> list[int]:
    """The tokens of the writes of lock holders, in the order of their execution."""
    with wire.open_session(server) as link:
        link.result(Op.SYNC, wire.sync(JOURNAL))
        entries = [name.split("-") for name in link.result(Op.GET_CHILDREN, wire.get_children(JOURNAL))]
        link.result(Op.CLOSE_SESSION)
    return [int(token) for token, _ in sorted(entries, key=lambda entry: entry[1])]
