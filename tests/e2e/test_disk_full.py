"""A disk that fills while the server serves, and empties again: writes are refused before anything of them is logged,
reads and sessions live on, nothing acknowledged is lost, and the server goes on by itself."""

import os

import pytest

import harness
import timings
import wire
from admin import admin_server
from backups import create, lasting, restored_tree, zabctl
from every_kind import tree_of
from small_disk import SmallDisk
from waiting import eventually, throughout
from wire import Err, Mode, Op

DISK_MEBIBYTES = 32
SEGMENT_KIB = 4096
DATA = b"x" * 1000


def recovery():
    return timings.measure("writes go on when the disk has space again", at_most=15)


@pytest.fixture
def disk(only_zabd, tmp_path):
    directory = tmp_path / "disk"
    if not SmallDisk.available(directory):
        pytest.skip("mounting a tmpfs is not allowed here")
    with SmallDisk(directory, DISK_MEBIBYTES) as disk:
        yield disk


@pytest.fixture
def server(disk, tmp_path):
    with harness.zabd(tmp_path / "server", dataDir=disk.path / "data", preAllocSize=SEGMENT_KIB, tickTime=200,
                      maxSessionTimeout=60000, snapCount=200) as server:
        yield server


class Writer:
    """Sets one node again and again, and knows what was acknowledged."""

    def __init__(self, server, path, **request):
        self.link = wire.open_session(server, **request)
        self.path = path
        self.acknowledged = 0
        assert self.link.call(Op.CREATE, wire.create(path, self.data(0))).err == Err.OK

    def data(self, number):
        return DATA + str(number).encode()

    def write(self):
        reply = self.link.call(Op.SET_DATA, wire.set_data(self.path, self.data(self.acknowledged + 1)))
        if reply.err == Err.OK:
            self.acknowledged += 1
        return reply.err

    def write_until(self, wanted):
        def is_wanted(err):
            assert err in (Err.OK, Err.SYSTEM_ERROR)
            return err == wanted

        eventually(lambda: any(is_wanted(self.write()) for _ in range(100)), lambda: f"no {wanted!r}")

    def read(self):
        reply = self.link.call(Op.GET_DATA, wire.path_and_watch(self.path))
        assert reply.err == Err.OK
        return wire.decode_reply(Op.GET_DATA, reply.body)[0]

    def check(self):
        assert self.read() == self.data(self.acknowledged)


@pytest.mark.timed
def test_a_full_disk_refuses_writes_and_the_rest_lives_on(disk, server):
    writer = Writer(server, "/w", timeout_ms=5000)
    leaver, silent = (wire.open_session(server, timeout_ms=timeout_ms) for timeout_ms in (60000, 5000))
    for link, path in ((leaver, "/leaves"), (silent, "/expires")):
        assert link.call(Op.CREATE, wire.create(path, flags=Mode.EPHEMERAL)).err == Err.OK
    disk.fill()
    writer.write_until(Err.SYSTEM_ERROR)
    server.await_in_log("disk full")

    writer.check()
    assert leaver.call(Op.CLOSE_SESSION).err == Err.OK
    assert writer.link.call(Op.EXISTS, wire.exists("/leaves")).err == Err.NO_NODE
    # Beyond the session's timeout: it lives by its pings.
    throughout(6, lambda: writer.link.call(Op.PING, xid=-2).err == Err.OK and writer.write() == Err.SYSTEM_ERROR)
    with timings.measure("delay of a session's expiry on a full disk", at_most=1):
        eventually(lambda: writer.link.call(Op.EXISTS, wire.exists("/expires")).err == Err.NO_NODE)
    with wire.open_session(server) as newcomer:
        assert newcomer.call(Op.GET_DATA, wire.path_and_watch("/w")).err == Err.OK

    disk.empty()
    with recovery():
        writer.write_until(Err.OK)
    writer.check()
    server.await_in_log("disk has space again")


@pytest.mark.timed
def test_what_was_acknowledged_survives_kills_on_a_full_disk(disk, server):
    writer = Writer(server, "/w")
    for _ in range(5):
        disk.fill()
        writer.write_until(Err.SYSTEM_ERROR)
        server.kill()
        server.start()  # on the full disk: it serves what it has
        writer.link = wire.open_session(server)
        writer.check()
        disk.empty()
        with recovery():
            writer.write_until(Err.OK)
        writer.check()


def test_a_clean_stop_on_a_full_disk_loses_nothing(disk, server):
    writer = Writer(server, "/w")
    disk.fill()
    writer.write_until(Err.SYSTEM_ERROR)
    assert server.stop() == 0
    disk.empty()
    server.start()
    writer.link = wire.open_session(server)
    writer.check()


@pytest.mark.parametrize("size", [300_000, 1_000_000])
def test_a_burst_of_large_writes_does_not_block_the_log(disk, server, size):
    writer = Writer(server, "/w")
    disk.fill()
    writer.link.send_many(Op.SET_DATA, wire.set_data("/w", bytes(size)), 4)
    errors = [writer.link.receive_reply().err for _ in range(4)]
    assert errors[-2:] == [Err.SYSTEM_ERROR] * 2
    with wire.open_session(server) as newcomer:
        assert newcomer.result(Op.EXISTS, wire.exists("/w")).version == errors.count(Err.OK)


@pytest.mark.parametrize("checkpointed", [False, True])
def test_a_backup_needs_no_space(disk, tmp_path, checkpointed):
    with admin_server(tmp_path / "server", dataDir=disk.path / "data", preAllocSize=SEGMENT_KIB) as server:
        if checkpointed:
            create(server, "/early")
            server.restart()
        with wire.open_session(server) as link:
            disk.fill()
            while link.call(Op.CREATE, wire.create("/n", 20 * DATA, flags=Mode.SEQUENTIAL)).err == Err.OK:
                pass
        zabctl(server, "backup", tmp_path / "backups")
        nodes = tree_of(server.server)
    assert lasting(restored_tree(tmp_path / "backups", tmp_path / "restored")) == lasting(nodes)


def test_memory_is_no_disk(server):
    """S-30"""
    server.await_in_log("too fast for a disk")


def test_a_disk_full_from_the_start_is_told(disk, tmp_path):
    disk.fill()
    server = harness.zabd(tmp_path / "server", dataDir=disk.path / "data")
    with pytest.raises(harness.ServerFailed, match="No space left"):
        server.start()


@pytest.mark.timed
def test_a_disk_that_takes_no_write_at_all_is_borne(only_zabd, tmp_path):
    """Where overwriting takes new space (ZFS, btrfs), not even the log's own blocks can be written."""
    full = tmp_path / "full"
    preload = {"LD_PRELOAD": os.environ["ZABD_FULL_DISK_SHIM"], "ZABD_FULL_DISK_FILE": str(full)}
    with harness.zabd(tmp_path / "server", tickTime=200, maxSessionTimeout=60000, environment=preload) as server:
        writer, reader = (wire.open_session(server, timeout_ms=60000) for _ in range(2))
        writer.result(Op.CREATE, wire.create("/w", b"acknowledged"))
        full.touch()
        waiting = writer.send(Op.SET_DATA, wire.set_data("/w", b"waited"))
        server.await_in_log("disk full")
        assert reader.result(Op.GET_DATA, wire.get_data("/w"))[0] == b"acknowledged"
        assert reader.call(Op.SET_DATA, wire.set_data("/w", b"refused")).err == Err.SYSTEM_ERROR
        full.unlink()
        reply = writer.receive_reply()
        assert (reply.xid, reply.err) == (waiting, Err.OK)
        server.await_in_log("disk has space again")

        full.touch()
        writer.send(Op.SET_DATA, wire.set_data("/w", b"in flight"))
        server.await_in_log("(?s)disk has space again.*disk full")
        server.kill()
        server.start()  # on the full disk
        with wire.RawConnection(server.host, server.port) as again:
            session = reader.session
            again.connect(session_id=session.session_id, password=session.password, timeout_ms=60000)
            assert again.result(Op.GET_DATA, wire.get_data("/w"))[0] in (b"waited", b"in flight")
            full.unlink()
            with recovery():
                eventually(lambda: again.call(Op.SET_DATA, wire.set_data("/w", b"last")).err == Err.OK)
            server.restart()
        with wire.open_session(server) as link:
            assert link.result(Op.GET_DATA, wire.get_data("/w"))[0] == b"last"


def test_refused_http_writes_open_no_sessions(disk, tmp_path):
    with admin_server(tmp_path / "server", dataDir=disk.path / "data", preAllocSize=SEGMENT_KIB) as server:
        writer = Writer(server, "/a")
        disk.fill()
        writer.write_until(Err.SYSTEM_ERROR)
        eventually(lambda: writer.link.call(Op.SET_DATA, wire.set_data("/a", b"")).err != Err.OK)
        for number in range(1, 20):
            assert server.http("PUT", "/api/v1/raw/a", body=b"x", source=f"127.0.1.{number}").error == "SystemError"
        assert server.get("/api/v1/sessions")[1]["total"] <= 2      # the first one may have taken the last bytes
