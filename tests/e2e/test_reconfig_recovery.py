"""Restore, recovery and corruption in ensembles whose members have changed, or were ZooKeeper servers."""

import pathlib
import re

import harness
from admin import OPERATOR, WithAdmin
from backups import create, flip, zabd
from changing import ChangingEnsemble, new_line
from mixed import ZABD, ZOOKEEPER, MixedEnsemble, needs_java
from waiting import eventually
from wire import Err

SNAPSHOT = pathlib.Path(__file__).parents[1] / "vectors/zookeeper-3.8.snapshot.31"


def test_a_restore_over_http_keeps_the_members(tmp_path: pathlib.Path) -> None:
    port = harness.free_port()
    keys = {"admin.enableServer": "true", "admin.serverPort": port, "zabd.admin.operatorToken": OPERATOR}
    with ChangingEnsemble(tmp_path, {1: ZABD}, config=keys) as ensemble:
        assert ensemble.reconfig(joining=new_line(2, "observer")) == Err.OK
        members = ensemble.lines()
        headers = {"Content-Type": "application/octet-stream"}
        answer = WithAdmin(ensemble[1], port).http("POST", "/commands/restore", headers, SNAPSHOT.read_bytes())
        assert answer.status == 200
        eventually(lambda: ensemble[1].log_text().count("listens on") == 2)
        assert ensemble.lines() == members


def test_a_recovered_member_goes_by_zoo_cfg(tmp_path: pathlib.Path) -> None:
    with ChangingEnsemble(tmp_path, {1: ZABD, 2: ZABD, 3: ZABD}) as ensemble:
        create(ensemble[1], "/kept")
        ensemble.await_files(1)
        line, file = ensemble.lines()[1], ensemble[1].config_file
        ensemble.kill_all()
        assert "without dynamicConfigFile" in zabd("recover", "--yes", "--members", file).stdout
        file.write_text(re.sub("dynamicConfigFile=.*", line, file.read_text()))
        ensemble.launch(1)
        assert ensemble.lines() == {1: line} and "/kept" in ensemble.tree(1)


def test_a_sole_voter_keeps_its_damaged_data(tmp_path: pathlib.Path) -> None:
    with ChangingEnsemble(tmp_path, {1: ZABD}) as ensemble:
        create(ensemble[1], "/precious", "/later")
        ensemble.kill(1)
        flip(next(ensemble[1].data_dir.glob("zabd/log*/*1.log")), b"/precious")
        assert "1.log" in zabd(ensemble[1].config_file, code=3).stderr
        assert not list(ensemble[1].data_dir.glob("zabd/quarantine*"))


@needs_java
def test_one_restored_member_does_not_overwrite_a_migrated_ensemble(tmp_path: pathlib.Path) -> None:
    with MixedEnsemble(tmp_path, {1: ZOOKEEPER, 2: ZABD, 3: ZABD}) as ensemble:
        ensemble.become(1, ZABD, keeps_files=True)
        ensemble.launch(1)
        ensemble.await_all_in()
        create(ensemble[3], "/early")
        ensemble.kill(3)
        create(ensemble[ensemble.await_leader()], "/later")
        zabd("recover", "--yes", "--members", ensemble[3].data_dir)
        ensemble.kill_all()
        ensemble.launch(3, 2, 1)
        ensemble[3].await_in_log("has the history of another ensemble")
        assert "/later" in ensemble.tree(ensemble.await_leader()) and ensemble.mode(3) is None


@needs_java
def test_a_change_that_zookeeper_has_only_logged_is_completed(tmp_path: pathlib.Path) -> None:
    with ChangingEnsemble(tmp_path, {1: ZOOKEEPER}) as ensemble:
        ensemble.await_files(1)
        before = ensemble[1].config_file.read_text()
        assert ensemble.reconfig(joining=new_line(2, "observer")) == Err.OK
        members = ensemble.lines()
        ensemble.become(1, ZABD, keeps_files=True)
        ensemble[1].config_file.write_text(before)
        ensemble.launch(1)
        assert ensemble.lines() == members
        assert members[2] in ensemble[1].word("conf")
