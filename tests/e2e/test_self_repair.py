"""Members that are old copies (hazard Z-15), have corrupt files or another tree; the scrubber."""

import pathlib
import shutil

import pytest

import harness
import wire
from admin import admin_server
from admin_ensemble import AdminEnsemble
from backups import create, flip, metric, session, zabd
from ensemble import Ensemble
from every_kind import tree_of
from starts import put_back
from waiting import eventually, throughout
from wire import Op
from writers import Writer, lost

pytestmark = pytest.mark.usefixtures("only_zabd")

SCRUBBING = {"zabd.scrub.intervalSeconds": 1, "snapCount": 1}
PRECIOUS = b"these bytes will rot"


def test_an_old_copy_does_not_vote(tmp_path: pathlib.Path) -> None:
    # The others must detect that 3 is paused, but a stall of the machine must not part them.
    with AdminEnsemble(tmp_path, config={"zabd.silenceMs": 4000}) as ensemble:
        create(ensemble[2], "/early")
        eventually(lambda: metric(ensemble.admin(3), "zabd_members_agreeing") == 2)
        ensemble.kill(2)
        put_back(ensemble[2].data_dir, tmp_path / "copy")
        create(ensemble[ensemble.await_leader()], "/after-the-copy")
        eventually(lambda: metric(ensemble.admin(3), "zabd_members_agreeing") == 1)
        ensemble.launch(2)
        eventually(lambda: metric(ensemble.admin(3), "zabd_members_agreeing") == 2)
        ensemble.pause(3)
        create(ensemble[ensemble.await_leader()], "/acknowledged")
        ensemble.kill(1, 2)
        shutil.rmtree(ensemble[2].data_dir)
        (tmp_path / "copy").rename(ensemble[2].data_dir)

        ensemble.resume(3)
        ensemble[2].write_config(**{"zabd.scrub.repair": "false"})
        assert "is an old copy" in zabd(ensemble[2].config_file, code=3).stderr
        assert not list(ensemble[2].data_dir.glob("zabd/quarantine*"))
        ensemble[2].write_config(**{"zabd.scrub.repair": "true"})
        ensemble.launch(2)
        ensemble[2].await_in_log("(?s)is an old copy.*quarantine-1.*has lost its history")
        assert ensemble.leader() is None
        ensemble.launch(1)
        ensemble.await_converged()
        assert "/acknowledged" in ensemble.tree(2)
        assert "old copy" not in ensemble[1].log_text()


def rot(server: harness.Server, pattern: str) -> None:
    """In a node with pages of its own, which later batches of the checkpoint do not write again."""
    create(server, "/precious", data=PRECIOUS + bytes(10_000))
    file = max(one for one in server.data_dir.glob(pattern) if one.parent.suffix != ".tmp")
    eventually(lambda: PRECIOUS in file.read_bytes())
    flip(file, PRECIOUS)
    server.await_in_log("the scrubber found corruption")


@pytest.mark.parametrize("pattern", ["zabd/log*/*1.log", "zabd/checkpoint*/data.mdb"])
def test_a_member_repairs_damaged_files(tmp_path: pathlib.Path, pattern: str) -> None:
    with Ensemble(tmp_path, config=SCRUBBING) as ensemble:
        rot(ensemble[3], pattern)
        ensemble[3].await_in_log("Moved log and checkpoint to")
        ensemble.await_converged()
        assert ensemble.tree(3)["/precious"][0].startswith(PRECIOUS)
        assert "found corruption" not in ensemble[1].log_text()


@pytest.mark.parametrize("pattern", ["zabd/log*/*1.log", "zabd/checkpoint*/data.mdb"])
def test_a_standalone_server_rewrites_damaged_files_and_keeps_sessions(tmp_path: pathlib.Path, pattern: str) -> None:
    with admin_server(tmp_path, SCRUBBING) as server:
        writer = Writer("orders", [server.server])
        rot(server, pattern)
        server.await_in_log("written anew from memory")
        writer.wait_for_progress()
        writer.stop()
        server.kill()
        assert lost([writer], server.start()) == [] and len(writer.sessions) == 1
        assert tree_of(server.server)["/precious"][0] == PRECIOUS + bytes(10_000)


@pytest.mark.parametrize("pattern", ["zabd/log*/*1.log", "zabd/checkpoint*/data.mdb"])
def test_an_ensembles_sole_voter_rewrites_damaged_files(tmp_path: pathlib.Path, pattern: str) -> None:
    with Ensemble(tmp_path, voters=1, observers=1, config=SCRUBBING | {"standaloneEnabled": "false"}) as ensemble:
        writer = Writer("orders", [ensemble[1]])
        rot(ensemble[1], pattern)
        ensemble[1].await_in_log("written anew from memory")
        writer.wait_for_progress()
        writer.stop()
        ensemble.kill(1)
        ensemble.launch(1)
        ensemble.await_converged()
        assert lost([writer], ensemble[1]) == [] and len(writer.sessions) == 1
        assert ensemble.tree(2)["/precious"][0] == PRECIOUS + bytes(10_000)


def test_a_standalone_server_only_reports_the_second_damage_of_a_day(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, SCRUBBING) as server:
        rot(server, "zabd/checkpoint*/data.mdb")
        eventually(lambda: server.log_text().count("binding to port") == 2)
        flip(server.data_dir / "zabd/checkpoint.1/data.mdb", PRECIOUS)
        eventually(lambda: metric(server, "zabd_data_damaged") == 1)
        throughout(2, lambda: metric(server, "zabd_repairs_total") == 1)
        assert "restart it with SIGTERM" in server.server.word("hlth")
        create(server, "/later")


def give_another_tree(ensemble: Ensemble, tmp_path: pathlib.Path) -> None:
    """To member 3, before the first start."""
    def copy(source: int, target: int) -> None:
        put_back(ensemble[source].data_dir / "zabd", ensemble[target].data_dir / "zabd")

    with harness.zabd(tmp_path / "alone", dataDir=ensemble[1].data_dir) as alone:
        create(alone, "/same", "/changed")
    copy(1, 3)
    for number, word in ((1, "right"), (3, "wrong")):  # with the same zxids
        with harness.zabd(tmp_path / "alone", dataDir=ensemble[number].data_dir) as alone, session(alone) as link:
            link.result(Op.SET_DATA, wire.set_data("/changed", word.encode()))
            link.result(Op.CREATE, wire.create(f"/{word}"))
    copy(1, 2)
    # With the same timelines it is no fork, as if a bug had changed the tree.
    harness.run("cp", ensemble[1].data_dir / "zabd/hard-state", ensemble[3].data_dir / "zabd")


def test_the_member_with_another_tree_repairs_itself_and_names_the_nodes(tmp_path: pathlib.Path) -> None:
    ensemble = Ensemble(tmp_path)
    give_another_tree(ensemble, tmp_path)
    with ensemble:
        ensemble[3].await_in_log(r"3 differed: /changed \(data\), /right \(missing\), /wrong \(extra\)")
        ensemble.await_converged()
        assert ensemble.tree(3)["/changed"][0] == b"right"
