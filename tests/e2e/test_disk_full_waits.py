"""S-14: A server whose disk has no blocks or no inodes left waits at whichever step it is, says so once, obeys
SIGTERM, and goes on by itself when there is room."""

import pathlib
import re
import shutil
import time
from collections.abc import Callable, Iterator

import pytest

import harness
import wire
from ensemble import Ensemble
from small_disk import SmallDisk
from waiting import eventually, throughout
from wire import Op

ATTEMPTS_SECONDS = 2.2  # long enough for two further attempts
PAGE = 4096
ZOOKEEPER_DATA = pathlib.Path(__file__).parents[1] / "vectors" / "zookeeper-3.8-data" / "ensemble-reconfig"

Fill = Callable[[SmallDisk], None]
fills = pytest.mark.parametrize("fill", [SmallDisk.fill, SmallDisk.use_up_inodes], ids=["blocks", "inodes"])


@pytest.fixture
def disk(only_zabd: None, tmp_path: pathlib.Path) -> Iterator[SmallDisk]:
    if not SmallDisk.available(tmp_path / "disk"):
        pytest.skip("mounting a tmpfs is not allowed here")
    with SmallDisk(tmp_path / "disk", 16, inodes=200) as disk:
        yield disk


@pytest.fixture
def ensemble(disk: SmallDisk, tmp_path: pathlib.Path) -> Iterator[Ensemble]:
    """Three voters and an observer, not started. They keep no log for learners, so these get snapshots."""
    ensemble = Ensemble(tmp_path / "ensemble", observers=1, preAllocSize=1024, reconfigEnabled="true", skipACL="yes",
                        config={"zabd.log.retainMiB": 0})
    yield ensemble
    ensemble.kill_all()


def on_disk(member: harness.Server, disk: SmallDisk, name: str = "data") -> harness.Server:
    """Moves the data directory of a member that has not run yet."""
    data_dir = disk.path / name
    data_dir.mkdir()
    (data_dir / "myid").write_text((member.data_dir / "myid").read_text())
    member.data_dir = data_dir
    member.write_config(dataDir=data_dir)
    return member


def await_waiting(server: harness.Server, purpose: str) -> None:
    line = f"disk full directory={re.escape(str(server.data_dir))}: .* waits to {purpose}"
    eventually(lambda: not server.running() or re.search(line, server.log_text()), server.log_text)
    assert server.running(), server.log_text()


def write(server: harness.Server, path: str) -> None:
    with wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create(path))
        link.result(Op.CLOSE_SESSION)


@fills
def test_the_first_start_of_a_member_waits(disk: SmallDisk, ensemble: Ensemble, fill: Fill) -> None:
    member = on_disk(ensemble[1], disk)
    fill(disk)
    ensemble.launch(1, 2, 3)
    await_waiting(member, "open its data")
    said = member.log_text()
    throughout(ATTEMPTS_SECONDS, lambda: member.log_text() == said, member.log_text)
    disk.empty()
    ensemble.await_all_in()
    member.await_in_log("disk has space again")


def test_a_start_waits_however_few_blocks_are_missing(disk: SmallDisk, ensemble: Ensemble) -> None:
    """LMDB writes one of its files through a map, and takes a short write for an I/O error."""
    member = on_disk(ensemble[1], disk)
    disk.fill()
    for _ in range(20):
        disk.free(PAGE)
        member.log_file.unlink(missing_ok=True)
        ensemble.launch(1)
        await_waiting(member, "open its data")
        assert ensemble.stop(1) == 0


def test_the_data_of_zookeeper_wait_to_be_taken_over(disk: SmallDisk, ensemble: Ensemble) -> None:
    member = on_disk(ensemble[1], disk)
    shutil.copytree(ZOOKEEPER_DATA / "version-2", member.data_dir / "version-2")
    disk.fill()
    disk.free(30 * PAGE)  # the import begins
    ensemble.launch(1)
    await_waiting(member, "migrate the data of ZooKeeper")
    disk.empty()
    member.await_in_log("migrated the data of ZooKeeper")


@fills
def test_a_restart_needs_no_space(disk: SmallDisk, tmp_path: pathlib.Path, fill: Fill) -> None:
    """Files of the audit log and of the past figures follow when there is some."""
    with harness.zabd(tmp_path / "server", dataDir=disk.path / "data", preAllocSize=1024) as server:
        write(server, "/before")
        assert server.stop() == 0
        figures, audit = server.data_dir / "zabd" / "figures", server.data_dir / "audit.log"
        server.write_config(**{"audit.enable": "true", "admin.enableServer": "true", "admin.serverPort": 0})
        fill(disk)
        server.start()
        for attempt in range(5):
            write(server, f"/unaudited{attempt}")
        server.await_in_log("dropping records until")
        server.await_in_log("metrics history: .*No space")
        assert "dropped records count" not in server.log_text()
        disk.empty()
        write(server, "/audited")
        server.await_in_log("audit log: can be written again")
        eventually(lambda: figures.exists() and figures.stat().st_size > 0 and "/audited" in audit.read_text())


def test_a_standalone_server_with_data_waits(disk: SmallDisk, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path / "server", dataDir=disk.path / "data") as server:
        write(server, "/before")
        assert server.stop() == 0
        (server.data_dir / "zabd" / "checkpoint" / "lock.mdb").unlink()  # as in a copy without it
        disk.fill()
        server.launch()
        await_waiting(server, "open its data")
        disk.empty()
        server.await_in_log("disk has space again")


@fills
@pytest.mark.parametrize("number", [1, 4], ids=["follower", "observer"])
def test_a_snapshot_waits(disk: SmallDisk, ensemble: Ensemble, number: int, fill: Fill) -> None:
    member = on_disk(ensemble[number], disk)
    ensemble.start()
    assert ensemble.stop(number) == 0
    leader = ensemble[ensemble.await_all_in()]
    write(leader, "/missed")
    with wire.open_session(leader) as link:
        for _ in range(16):  # more segments than the log keeps for recycling
            link.result(Op.SET_DATA, wire.set_data("/missed", bytes(600_000)))
        link.result(Op.CLOSE_SESSION)
    ensemble.eventually(lambda: not list(leader.data_dir.glob("zabd/log/*01.log")), "the first segment stays")
    fill(disk)
    ensemble.launch(number)
    await_waiting(member, "install its leader's snapshot")
    assert ensemble.stop(number) == 0
    member.log_file.unlink()
    ensemble.launch(number)
    await_waiting(member, "install its leader's snapshot")
    disk.empty()
    ensemble.await_converged()


def test_damaged_data_wait_for_their_quarantine(disk: SmallDisk, ensemble: Ensemble) -> None:
    member = on_disk(ensemble[1], disk)
    ensemble.start()
    assert ensemble.stop(1) == 0
    (member.data_dir / "zabd" / "checkpoint" / "head").write_text("corrupt")
    disk.use_up_inodes()
    ensemble.launch(1)
    await_waiting(member, "open its data")
    disk.empty()
    ensemble.await_converged()
    member.await_in_log("Moved log and checkpoint to")
    assert member.log_text().count("Moved log and checkpoint to") == 1
    assert [one.name for one in member.data_dir.glob("zabd/quarantine-*")] == ["quarantine-1"]


def test_a_change_of_the_members_waits(disk: SmallDisk, ensemble: Ensemble) -> None:
    member = on_disk(ensemble[1], disk)
    ensemble.start()
    disk.use_up_inodes()
    with wire.open_session(ensemble[2]) as link:
        link.send(Op.RECONFIG, wire.reconfig(leaving="4"))
        await_waiting(member, "save its epochs and members")
    disk.empty()
    member.await_in_log("disk has space again")
    ensemble.kill(4)
    ensemble.await_converged()
    assert "server.4" not in (member.data_dir / "zabd" / "members").read_text()


def test_the_dynamic_file_follows_when_there_is_space(disk: SmallDisk, ensemble: Ensemble) -> None:
    member = ensemble[1]
    member.config_file = disk.path / "zoo.cfg"
    ensemble.start()
    disk.fill()
    with wire.open_session(ensemble[2]) as link:
        link.result(Op.RECONFIG, wire.reconfig(leaving="4"))
    member.await_in_log("cannot write the dynamic configuration file: .*No space")
    disk.empty()
    member.await_in_log("members' files has space again")
    dynamic_file = member.config_file.read_text().split("dynamicConfigFile=")[1].strip()
    assert "server.4" not in pathlib.Path(dynamic_file).read_text()


def test_clients_reconnect_without_end_when_all_disks_are_full(disk: SmallDisk, tmp_path: pathlib.Path) -> None:
    ensemble = Ensemble(tmp_path / "ensemble", preAllocSize=2048)
    for number in ensemble.members:
        on_disk(ensemble[number], disk, f"data{number}")
    with ensemble:
        with wire.open_session(ensemble[1]) as link:
            again = {"session_id": link.session.session_id, "password": link.session.password}
            link.result(Op.CREATE, wire.create("/mine", flags=wire.Mode.EPHEMERAL))
            disk.fill()
            # Each write waits a little, as the log finds out in the background that there is no next segment.
            while link.call(Op.SET_DATA, wire.set_data("/mine", bytes(20_000))).err == 0:
                time.sleep(0.02)
        closed = 0
        for turn in range(300):  # their records would be larger than the log's first segment
            try:
                with wire.open_session(ensemble[turn % 3 + 1], **again) as link:
                    assert link.call(Op.EXISTS, wire.exists("/mine")).err == 0
            except wire.ConnectionClosed:
                closed += 1
                ensemble.await_all_in()
        assert closed <= 10, ensemble.logs()  # around the elections, one for each member at most
        disk.empty()
        ensemble.eventually(lambda: all("has space again" in ensemble[n].log_text() for n in (1, 2, 3)), "still full")
        write(ensemble[1], "/after")
