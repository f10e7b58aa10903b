"""zabd recover, in the steps of docs/recovery.md (hazard Z-52)."""

import pathlib
import re
import shutil

import pytest

import harness
import mixed
from backups import create, flip, zabd
from ensemble import Ensemble
from mixed import ZABD, ZOOKEEPER, MixedEnsemble
from starts import data_files, put_back
from test_adoption import RECORDED
from waiting import eventually, throughout

pytestmark = pytest.mark.usefixtures("only_zabd")


def test_two_of_three_directories_are_lost(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path) as ensemble:
        recover = ("recover", "--members", ensemble[1].config_file, ensemble[2].data_dir, ensemble[3].data_dir)
        create(ensemble[1], "/kept")
        assert "in use by process" in zabd(*recover, "--yes", code=3).stderr
        ensemble.kill(1)
        create(ensemble[ensemble.await_leader()], "/lost")
        ensemble.kill_all()
        shutil.rmtree(ensemble[2].data_dir)
        ensemble[3].data_dir.rename(tmp_path / "found later")

        shown = zabd(*recover, code=1).stdout
        assert shown.count("not reachable") == 2 and "zxid=0x" in shown and "are lost" in shown
        assert zabd(*recover, typed="yes\n").stdout.startswith(shown[:shown.index("Type yes")])
        ensemble.launch(1)
        ensemble[1].await_in_log("recovered zxid=0x7d0")
        for number in (2, 3):
            ensemble[number].data_dir.mkdir()
            ensemble.wipe(number)
            ensemble.launch(number)
        ensemble.await_converged()

        ensemble.kill(3)
        shutil.rmtree(ensemble[3].data_dir)
        (tmp_path / "found later").rename(ensemble[3].data_dir)
        ensemble.launch(3)
        ensemble[3].await_in_log("has the history of another ensemble")
        assert ensemble.mode(3) is None
        assert set(ensemble.tree(ensemble.await_leader())) == {"/", "/kept"}


@mixed.needs_java
def test_a_zookeeper_member_that_was_left_out_keeps_its_data(tmp_path: pathlib.Path) -> None:
    with MixedEnsemble(tmp_path, {1: ZOOKEEPER, 2: ZABD, 3: ZABD}) as ensemble:
        ensemble.make_lead(3)
        ensemble.await_converged()
        ensemble.kill(2)
        create(ensemble[1], "/only here")
        ensemble.kill_all()
        ensemble.wipe(3)
        zabd("recover", "--yes", "--members", ensemble[2].data_dir, "--to", ensemble[3].data_dir)
        ensemble.launch(2, 3)
        leader = ensemble[ensemble.await_leader()]
        ensemble.launch(1)
        refusal = "server=1 is a ZooKeeper server with data from before the restore"
        eventually(lambda: refusal in leader.word("hlth"))
        throughout(2, lambda: ensemble.mode(1) is None)
        assert 0 < leader.log_text().count(refusal) < 10
        ensemble.kill(1)
        zabd("import", "--from", ensemble[1].data_dir, "--to", tmp_path / "kept")
        with harness.zabd(tmp_path / "reader", dataDir=tmp_path / "kept") as reader:
            create(reader, "/only here/still")

        ensemble.wipe(1)
        ensemble.launch(1)
        ensemble.await_converged()


def test_the_best_whole_directory_goes_to_all(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path) as ensemble:
        create(ensemble[1], "/older")
        ensemble.kill(1)
        ensemble.await_leader()
        create(ensemble[2], "/newer")
        ensemble.kill_all()
        flip(next(ensemble[3].data_dir.glob("zabd/log*/*1.log")), b"/older")
        assert "the log is corrupt there" in zabd("recover", "--members", ensemble[3].data_dir, code=1).stdout
        shown = zabd("recover", "--yes", "--members", *(one.data_dir for one in ensemble.members.values())).stdout
        assert f"The best is {ensemble[2].data_dir}." in shown and "corrupt" in shown
        assert shown.count("quarantine-1") == 3
        ensemble.launch(1, 3)
        assert "/newer" in ensemble.tree(ensemble.await_leader())


def test_directories_that_cannot_be_compared_or_replaced_are_left_alone(tmp_path: pathlib.Path) -> None:
    directories = []
    for name in ("one", "other"):
        with Ensemble(tmp_path / name) as ensemble:
            create(ensemble[1], f"/{name}")
            directories.append(ensemble[1].data_dir)
    recover = ("recover", "--yes", "--members", *directories)
    assert "different ensembles" in zabd(*recover, code=2).stderr
    shutil.copytree(RECORDED, tmp_path / "java")
    assert "has data of ZooKeeper" in zabd(*recover[:-1], tmp_path / "java", code=2).stderr
    (directories[1] / "zabd/hard-state").write_bytes(b"")
    assert "hard-state: corrupt" in zabd(*recover, code=3).stderr
    assert not list(tmp_path.rglob("quarantine-*"))


def test_the_operator_chooses_between_forked_branches(tmp_path: pathlib.Path) -> None:
    one, other = harness.zabd(tmp_path / "one"), harness.zabd(tmp_path / "other")
    with one:
        create(one, "/common")
    put_back(one.data_dir, other.data_dir)
    for server in (one, other):
        with server:
            create(server, "/one" if server is one else "/other")
            (server.data_dir / "zabd/hard-state").unlink()  # a repair keeps the timelines
            server.await_in_log("written anew")
    recover = ("recover", "--yes", "--members", one.data_dir, other.data_dir)
    before = data_files(tmp_path)
    said = zabd(*recover, code=2).stderr
    assert f"{one.data_dir} ends with" in said and f"{other.data_dir} with" in said and "branch to keep" in said
    assert len(set(re.findall(r"timeline=\w+", said))) == 2 and data_files(tmp_path) == before
    zabd(*recover[:-1])
    assert f"The best is {one.data_dir}." in zabd(*recover).stdout  # the new history is no branch of the old one
    with other:
        create(other, "/one/child", "/other")
