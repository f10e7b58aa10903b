"""Persistent watches miss nothing while their client is away: after a reconnect it gets each event once, in order."""

import pathlib
import re
from collections.abc import Callable, Iterator

import harness
import pytest
import wire
from kazoo.client import KazooClient
from programs import Program, require
from proxy import HOST, Mesh
from waiting import SECONDS
from wire import EventType, Op, WatchMode

SOURCE = pathlib.Path(__file__).with_name("PersistentWatcher.java")
JARS = ("zookeeper", "slf4j-nop")

MakeServer = Callable[..., harness.Server]


@pytest.fixture
def server(only_zabd: None, make_server: MakeServer) -> harness.Server:
    return make_server().start()


@pytest.fixture
def writer(server: harness.Server) -> Iterator[KazooClient]:
    client = KazooClient(server.address, timeout=SECONDS)
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


def comes_back(server: harness.Server, before: wire.RawConnection, seen: int,
               **watches: list[str]) -> list[tuple[int, str]]:
    """Takes up the session on a new connection and sets its watches. Returns the events that came for them."""
    before.close()
    link = wire.RawConnection(server.host, server.port)
    link.connect(session_id=before.session.session_id, password=before.session.password, last_zxid=seen)
    assert link.call(Op.SET_WATCHES2, wire.set_watches2(seen, **watches)).err == wire.Err.OK
    link.close()
    return [(event.type, event.path) for event in link.events]


@pytest.mark.full
def test_the_java_client_gets_what_happened_while_it_was_away(server: harness.Server, writer: KazooClient) -> None:
    writer.create("/jobs")
    writer.create("/jobs/1", b"begun")
    jars = ":".join(require(f"/usr/share/java/{jar}.jar", "zookeeper") for jar in JARS)
    with Mesh() as mesh:
        address = f"{HOST}:{mesh.add('client', 'server', server.port)}"
        with Program(["java", "-Xmx128m", "-XX:+UseSerialGC", "-cp", jars, SOURCE, address, "/jobs"]) as watcher:
            watcher.expect("^watching$")
            writer.set("/jobs/1", b"half")
            watcher.expect("^NodeDataChanged /jobs/1$")
            watcher.say("")
            watcher.expect("^read$")
            mesh.cut("client", "server")
            watcher.expect("^state Disconnected$")
            writer.set("/jobs/1", b"done")
            writer.delete("/jobs/1")
            writer.create("/jobs/1", b"begun again")
            writer.create("/elsewhere")
            transaction = writer.transaction()
            transaction.create("/jobs/2")
            transaction.delete("/jobs/2")
            transaction.commit()
            mesh.heal()
            watcher.expect("^NodeDeleted /jobs/2$")
            writer.delete("/jobs/1")
            watcher.expect("^NodeDeleted /jobs/1$")
            missed = re.findall(r"^(Node\w+ .*)$", watcher.output.partition("state Disconnected")[2], re.MULTILINE)
    assert missed == ["NodeDataChanged /jobs/1", "NodeDeleted /jobs/1", "NodeCreated /jobs/1", "NodeCreated /jobs/2",
                      "NodeDeleted /jobs/2", "NodeDeleted /jobs/1"]


def test_events_are_missed_as_in_zookeeper_if_none_are_kept(only_zabd: None, make_server: MakeServer) -> None:
    server = make_server(config={"zabd.eventHistoryMiB": 0}).start()
    with wire.open_session(server) as away, wire.open_session(server) as other:
        away.result(Op.ADD_WATCH, wire.add_watch("/", WatchMode.RECURSIVE))
        seen = away.call(Op.EXISTS, wire.exists("/")).zxid
        other.result(Op.CREATE, wire.create("/a"))
        assert comes_back(server, away, seen, recursive=["/"]) == []


def test_a_server_that_no_longer_knows_says_look_again(server: harness.Server) -> None:
    with wire.open_session(server) as away, wire.open_session(server) as other:
        away.result(Op.CREATE, wire.create("/kept"))
        seen = away.call(Op.EXISTS, wire.exists("/")).zxid
        other.result(Op.CREATE, wire.create("/kept/new"))
        server.stop()  # a stop writes a checkpoint, and events before it are not known after the start
        server.start()
        told = comes_back(server, away, seen, persistent=["/kept", "/none"], recursive=["/"])
    assert told == [(EventType.CHILDREN_CHANGED, "/kept"), (EventType.DATA_CHANGED, "/")]
