"""Clients that read, write, create and delete a few nodes at random, and remember all of it for a judge.

    with Load({"a": [server1], "b": [server2, server3]}, seed) as load:
        load.await_answers()
        ...                             # what is to go wrong
        load.await_answers()
    load.judge()

Each Client is a thread with one session at a time on the servers it was given; when a connection breaks or falls silent
it goes to the next, with the same session as long as there is one (roaming.py). judge() holds what all of them saw
against one server that does one thing after the other (linear.py), in the order of each session (session_order.py); on
its way each client sees to what a session is promised: answers in the order of the requests, no zxid that goes back.

Calls on a node are writes, writes and deletes of a version (compare and set), creates, and reads behind a sync; a few
are sent together, before the first is answered.

A ZooKeeper leader answers its own clients' sync like a read, and may apply a write after a follower has answered it. With
`mixed`, a client therefore keeps no read that such a server has answered.
"""

import contextlib
import itertools
import random
import threading
import time

import harness
import linear
import session_order
import wire
from linear import BAD_VERSION, EXISTS, NO_NODE, UNKNOWN, Call
from roaming import Lost, Session
from waiting import SECONDS, eventually
from wire import Err, Op

KEYS = [f"/k{i}" for i in range(6)]
PAUSE_SECONDS = 0.01        # between calls: the order of calls that overlap is what makes a judge's work long
RETRY_SECONDS = 0.02
TIMEOUT_MS = 10000                  # for clients that have to leave a silent server
LONG_TIMEOUT_MS = 1000 * SECONDS    # for clients that have to keep their connections or sessions

ANSWERS = {Err.NODE_EXISTS: EXISTS, Err.NO_NODE: NO_NODE, Err.BAD_VERSION: BAD_VERSION}


class Client(threading.Thread):
    """calls    what was asked and answered (linear.Call), in the order of the answers; those without an answer too
    closed   when connections that had a session ended by themselves
    """

    def __init__(self, name, servers, rng, synced=True, timeout_ms=TIMEOUT_MS, mixed=False):
        super().__init__(name=name, daemon=True)
        self.calls = []
        self.closed = []
        self.sessions = set()
        self.failure = None
        self._rng = rng
        self._synced = synced
        self._mixed = mixed
        self._keeps_reads = True
        self._session = Session(servers, timeout_ms)
        self._versions = {}
        self._values = (f"{name}.{i}" for i in itertools.count())
        self._stopping = threading.Event()

    def answered(self, since=0):
        """Calls that were asked later than `since` and answered."""
        return [c for c in list(self.calls) if c.invoked > since and c.result != UNKNOWN]

    def stop(self):
        self._stopping.set()

    def run(self):
        try:
            while not self._stopping.is_set():
                self._use_next_server()
        except Exception as failure:
            self.failure = failure

    def _use_next_server(self):
        try:
            server = self._session.connect()
        except Lost:
            self._stopping.wait(RETRY_SECONDS)
            return
        self.sessions.add(self._session.id)
        try:
            self._keeps_reads = not (self._mixed and is_zookeeper_leader(server, self._session.timeout * 2 / 3))
            while not self._stopping.is_set():
                self._ask_some()
                self._stopping.wait(PAUSE_SECONDS * self._rng.random() * 2)
        except Lost:
            self.closed.append(time.monotonic())
        finally:
            self._session.disconnect()

    # --- calls ---

    def _ask_some(self):
        """One call, or a few together; all of them are in `calls` afterwards, whatever happens."""
        waiting = []
        try:
            for _ in range(self._rng.choice((1, 1, 1, 3))):
                key, op, args = self._rng.choice(KEYS), *self._choose()
                if op in ("set", "delete"):
                    args = (*args, self._rng.choice((-1, self._versions.get(key, 0), self._versions.get(key, 0))))
                messages = requests(key, op, args, self._synced)
                call = Call(self.name, key, op, args, time.monotonic(), None, UNKNOWN, self._session.id)
                waiting.append((call, messages))
                for code, body in messages:
                    self._session.send(code, body)
            while waiting:
                call, messages = waiting[0]
                replies = [self._session.receive() for _ in messages]
                waiting.pop(0)
                self._keep(call, replies[-1])
        finally:
            now = time.monotonic()
            self.calls += [call._replace(returned=now) for call, _ in waiting]

    def _choose(self):
        op = self._rng.choices(("read", "set", "create", "delete"), (4, 4, 1, 1))[0]
        return op, (next(self._values),) if op in ("set", "create") else ()

    def _keep(self, call, reply):
        if reply.err == Err.SYSTEM_ERROR:
            return              # refused, and nothing of it has happened
        result = result_of(call.op, reply)
        if isinstance(result, tuple):
            self._versions[call.key] = result[1]
        elif call.op == "set" and isinstance(result, int):
            self._versions[call.key] = result
        if call.op != "read" or self._keeps_reads:
            self.calls.append(call._replace(returned=time.monotonic(), result=result))


def is_zookeeper_leader(server, timeout: float) -> bool:
    """It holds as long as a connection does, because ZooKeeper closes all of them when its role changes."""
    try:
        said = harness.four_letter_word(server.port, "srvr", server.host, timeout)
    except OSError as failure:
        raise Lost(repr(failure)) from failure
    return "Mode: leader" in said and "zabd" not in said


def requests(key, op, args, synced=True):
    """What is sent for a call: opcodes and bodies. A read without its sync is what a judge ought to object to."""
    if op == "create":
        return [(Op.CREATE, wire.create(key, args[0].encode()))]
    if op == "set":
        return [(Op.SET_DATA, wire.set_data(key, args[0].encode(), args[1]))]
    if op == "delete":
        return [(Op.DELETE, wire.delete(key, args[0]))]
    read = [(Op.GET_DATA, wire.get_data(key))]
    return [(Op.SYNC, wire.sync(key)), *read] if synced else read


def result_of(op, reply):
    """As linear.py has it."""
    if reply.err != Err.OK:
        assert reply.err in ANSWERS, f"{op}: {reply.err}"
        return ANSWERS[reply.err]
    if op == "set":
        return wire.decode_reply(Op.SET_DATA, reply.body).version
    if op == "read":
        data, stat = wire.decode_reply(Op.GET_DATA, reply.body)
        return data.decode(), stat.version
    return linear.OK


class Load:
    """Clients by name, each with the servers (harness.Server) that it may use. `timeouts_ms` gives single clients
    another session timeout than `timeout_ms`."""

    def __init__(self, clients, seed, synced=True, timeouts_ms=None, timeout_ms=TIMEOUT_MS, mixed=False):
        rng = random.Random(seed)
        self.clients = {name: Client(name, servers, random.Random(rng.random()), synced,
                                     (timeouts_ms or {}).get(name, timeout_ms), mixed)
                        for name, servers in clients.items()}
        self._ended = False

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.close()

    def start(self):
        for client in self.clients.values():
            client.start()
        return self

    def close(self):
        for client in self.clients.values():
            client.stop()
        deadline = time.monotonic() + SECONDS
        for client in self.clients.values():
            client.join(deadline - time.monotonic())
        self._ended = True

    def __getitem__(self, name):
        return self.clients[name]

    def await_answers(self, *names, count=20, timeout=SECONDS):
        """Waits until each of them (default: all) has so many more answers to what it asks from now on."""
        since = time.monotonic()
        for client in [self.clients[name] for name in names] or self.clients.values():
            eventually(lambda: len(client.answered(since)) >= count or client.failure,
                       lambda: f"{client.name} is not answered", timeout)
            assert client.failure is None, f"{client.name}: {client.failure!r}"

    def judge(self, *more):
        """Fails with what no order explains; `more` are further calls, such as those of read_all()."""
        assert self._ended
        for client in self.clients.values():
            assert not client.is_alive(), f"{client.name} still waits for an answer"
            assert client.failure is None, f"{client.name}: {client.failure!r}"
        calls = [call for client in self.clients.values() for call in client.calls] + list(more)
        if problem := session_order.check(calls):
            raise AssertionError(problem)


@contextlib.contextmanager
def playing(make_ensemble, seed, rovers=False):
    """A function of voters and settings that starts an ensemble and its clients, (ensemble, load): a client for each
    member, and with `rovers` two that go about. All of them are closed in the end."""
    played = []

    def start(voters, synced=True, timeout_ms=LONG_TIMEOUT_MS, **settings):
        ensemble = make_ensemble(voters=voters, **settings)
        played.append(ensemble)
        ensemble.start()
        members = list(ensemble.members.values())
        clients = {n: [member] for n, member in ensemble.members.items()}
        if rovers:
            clients.update(rover1=members, rover2=members[::-1])
        load = Load(clients, seed, synced, timeout_ms=timeout_ms)
        played.append(load)
        load.start()
        load.await_answers()
        return ensemble, load

    try:
        yield start
    finally:
        for one in reversed(played):
            one.close()


def finish(ensemble, load):
    """Nothing is wrong any more with the ensemble: everybody is answered, all members hold the same; and the judge."""
    ensemble.await_all_in()
    load.await_answers()
    load.close()
    ensemble.await_converged()
    load.judge(*(call for n in ensemble.awake()
                 for call in ensemble.between_elections(read_all, f"in the end, {n}", ensemble[n])))


def read_all(name, server):
    """Reads of all nodes behind a sync, as calls to judge."""
    calls = []
    with wire.open_session(server) as connection:
        for key in KEYS:
            invoked = time.monotonic()
            connection.result(Op.SYNC, wire.sync(key))
            reply = connection.call(Op.GET_DATA, wire.get_data(key))
            calls.append(Call(name, key, "read", (), invoked, time.monotonic(), result_of("read", reply)))
        connection.result(Op.CLOSE_SESSION)
    return calls
