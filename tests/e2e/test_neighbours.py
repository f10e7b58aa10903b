"""One heavy client, with real processes: it gets all that it asks for, and the others keep what they have.

How long the others wait is measured by scripts/bench neighbours.
"""

import contextlib
import os
import pathlib
import socket
from collections.abc import Iterator

import pytest

import harness
import mixed
import secured
import wire
from admin import admin_server
from bulk import call_all, create_ephemerals, figure
from ensemble import Ensemble
from waiting import eventually
from wire import Err, EventType, Op, WatchMode

pytestmark = pytest.mark.usefixtures("only_zabd")

SETTINGS = {"maxClientCnxns": 0, "maxSessionTimeout": 60_000, "4lw.commands.whitelist": "*"}


@pytest.fixture
def server(tmp_path: pathlib.Path) -> Iterator[harness.Server]:
    with harness.zabd(tmp_path, config=SETTINGS) as started:
        yield started


def session(server: harness.Server) -> wire.RawConnection:
    return wire.open_session(server, timeout_ms=60_000)


@pytest.mark.parametrize("behind_writes", (False, True))
def test_pipelined_large_reads_are_all_answered_in_order(server: harness.Server, behind_writes: bool) -> None:
    with session(server) as link, session(server) as other:
        link.result(Op.CREATE, wire.create("/large", b"x" * 200_000))
        sent = []
        for number in range(600):
            if behind_writes and number % 100 == 0:
                sent.append(link.send(Op.SET_DATA, wire.set_data("/", b"")))
            sent.append(link.send(Op.GET_DATA, wire.get_data("/large")))
        for _ in range(50):     # while the first client reads nothing
            other.result(Op.SET_DATA, wire.set_data("/", b""))
        replies = [link.receive_reply() for _ in sent]
        assert [(reply.xid, reply.err) for reply in replies] == [(xid, Err.OK) for xid in sent]
        assert sum(len(reply.body) > 200_000 for reply in replies) == 600


def test_a_client_that_does_not_read_is_closed_and_logged(server: harness.Server) -> None:
    with session(server) as deaf:
        deaf.result(Op.CREATE, wire.create("/large", b"x" * 1_000_000))
        for _ in range(100):
            deaf.send(Op.GET_DATA, wire.get_data("/large"))
        server.await_in_log(r"warning closed client address=127.0.0.1: it does not read")
        assert figure(server, "zk_zabd_limit_hits_not_reading") == 1
        with pytest.raises(wire.ConnectionClosed):
            for _ in range(100):
                deaf.receive_reply()


def test_a_take_over_keeps_clients_that_wait_for_their_rate_or_read_slowly(tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, config={**SETTINGS, "zabd.limit.slow": "requests=1 for subtree /slow"}) as server, \
            session(server) as slowed, session(server) as reader, session(server) as other:
        reader.result(Op.CREATE, wire.create("/large", b"x" * 500_000))
        creates = [slowed.send(Op.CREATE, wire.create("/slow")) for _ in range(50)]
        reads = [reader.send(Op.GET_DATA, wire.get_data("/large")) for _ in range(40)]
        other.result(Op.SYNC, wire.sync("/"))
        server.replace()
        assert [slowed.receive_reply().err for _ in creates] == [Err.OK] + [Err.NODE_EXISTS] * 49
        assert [reader.receive_reply().xid for _ in reads] == reads
        for link in (slowed, reader, other):
            link.result(Op.EXISTS, wire.exists("/"))


def test_long_answers_to_words_are_whole(server: harness.Server) -> None:
    paths = [f"/{number:0200}" for number in range(30_000)]
    with session(server) as link:
        create_ephemerals(link, paths)
        call_all(link, Op.EXISTS, [wire.exists(path, True) for path in paths])
        for word in ("wchp", "wchc", "dump"):
            assert sorted(line for line in server.word(word).split() if line.startswith("/0")) == paths, word
        assert server.word("wchs") == "1 connections watching 30000 paths\nTotal watches:30000\n"


def end_large_session(ensemble: Ensemble, owner_at: int, count: int) -> None:
    """A watcher on each member hears of every node, under one zxid. Nobody loses a connection, or the lead."""
    leader = ensemble.await_all_in()
    home = f"/home-{owner_at}-{count}"
    paths = [f"{home}/{number:040}" for number in range(count)]
    with contextlib.ExitStack() as stack:
        owner = stack.enter_context(session(ensemble[owner_at]))
        epoch = owner.call(Op.CREATE, wire.create(home)).zxid >> 32
        create_ephemerals(owner, paths)
        watchers = {number: stack.enter_context(session(member)) for number, member in ensemble.members.items()}
        for watcher in watchers.values():
            watcher.result(Op.SYNC, wire.sync("/"))
            watcher.result(Op.ADD_WATCH, wire.add_watch(home, WatchMode.RECURSIVE))
        end = owner.call(Op.CLOSE_SESSION)
        assert (end.err, end.zxid >> 32) == (Err.OK, epoch)
        for number, watcher in watchers.items():
            watcher.result(Op.SYNC, wire.sync("/"))
            stat = watcher.result(Op.EXISTS, wire.exists(home))
            assert (stat.num_children, stat.pzxid) == (0, end.zxid), number
            assert sorted((event.path, event.type) for event in watcher.events) == [
                (path, EventType.DELETED) for path in paths], number
    assert ensemble.leader() == leader
    ensemble.await_converged()


def test_a_large_session_ends_under_one_zxid_also_after_a_kill(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, config=SETTINGS) as ensemble:
        end_large_session(ensemble, ensemble.others(ensemble.await_all_in())[0], 30_000)
        before = ensemble.tree(1)
        ensemble.kill_all()
        ensemble.start()
        ensemble.await_converged()
        assert ensemble.tree(1) == before


@mixed.needs_java
def test_a_large_session_ends_beside_zookeeper(tmp_path: pathlib.Path) -> None:
    """ZooKeeper can take the list of the first session's paths, and not that of the second's."""
    kinds = {1: mixed.ZOOKEEPER, 2: mixed.ZABD, 3: mixed.ZABD}
    with mixed.MixedEnsemble(tmp_path, kinds) as ensemble:
        ensemble.make_lead(3)
        for count in (5000, 25_000):
            end_large_session(ensemble, 1, count)
        assert set(ensemble.digest_mismatches().values()) == {0}


@pytest.mark.parametrize("secure", [False, True])
def test_clients_and_http_together_leave_storage_its_descriptors(secure: bool, certificates: secured.Certificates,
                                                                 tmp_path: pathlib.Path) -> None:
    jaas = secured.written(tmp_path / "jaas", secured.digest_section("Server", user_ben="secret"))
    security = {**secured.secure_settings(certificates), secured.JAAS: jaas} if secure else {}
    server = admin_server(tmp_path, {**SETTINGS, **security, "preAllocSize": 1024})
    server.add_environment(LD_PRELOAD=os.environ["ZABD_MACHINE_SHIM"])      # 128 processors
    server.use_limits("--nofile=256")
    with server, session(server) as writer, contextlib.ExitStack() as idle:
        for _ in range(64 if secure else 0):        # a thread opens its event loop for its first handshake
            secured.secure_session(server, secured.context(certificates, certificates.app)).close()
        for port in (server.admin_port, server.port):
            for _ in range(300):
                with contextlib.suppress(ConnectionError):
                    idle.enter_context(socket.create_connection((server.host, port)))
        server.await_in_log("all connections are in use")
        for _ in range(20):     # each needs a new file
            writer.result(Op.SET_DATA, wire.set_data("/", b"x" * 1_000_000))
        idle.close()
        eventually(lambda: harness.connection_count(server.pid, server.port) == 1)
        assert figure(server, "zk_znode_count") > 0
