"""`zabctl members` and POST /api/v1/members: what they check, say and do."""

import json
import pathlib
import re
import shutil
from collections.abc import Iterator

import pytest

import admin
import harness
import wire
from changing import ChangingEnsemble, as_observer, client_port, new_line
from lossy_relay import LossyRelay
from mixed import ZABD
from wire import Op


@pytest.fixture
def ensemble(tmp_path: pathlib.Path) -> Iterator[ChangingEnsemble]:
    with ChangingEnsemble(tmp_path, {1: ZABD, 2: ZABD, 3: ZABD}) as running:
        yield running


def test_a_dry_run_tells_the_steps_that_the_command_then_takes(ensemble: ChangingEnsemble) -> None:
    ensemble.kill(1)
    line, before = ensemble.newcomer(4), ensemble.config()
    told = json.loads(ensemble.zabctl("--json", "members", "replace", 1, line, "--dry-run"))
    assert told["steps"] == [
        f"server.4 at {ensemble[4].address} answers, and has not synchronised yet, as is usual for a new member",
        "a quorum now: 2 of 3 participants serve; not server.1",
        "a quorum after step 1: 2 of 3 participants serve; not server.1",
        "a quorum after step 2: 3 of 3 participants serve",
        f"step 1 would add {as_observer(line)}",
        "step 2 would make server.4 a participant and remove server.1"]
    assert ensemble.config() == before
    assert "server.4 has synchronised\nstep 2: make" in ensemble.zabctl("members", "replace", 1, line)
    assert list(ensemble.lines().values()) == told["members"].splitlines()
    assert "nothing to do" in ensemble.zabctl("members", "add", line)
    assert "nothing to do" in ensemble.zabctl("members", "replace", 1, line)


@pytest.mark.parametrize("arrives", [False, True], ids=["request", "answer"])
def test_a_step_is_taken_once_if_the_connection_is_lost(ensemble: ChangingEnsemble, arrives: bool) -> None:
    line = ensemble.newcomer(4)
    with LossyRelay(ensemble[1], Op.RECONFIG, arrives) as relay:
        ensemble.zabctl("members", "add", line, at=relay.address)
    assert relay.has_struck
    assert ensemble.lines()[4] == line
    ensemble[1].await_in_log(re.escape(line))       # the last step, and so all lines before it
    assert ensemble[1].log_text().count(as_observer(line)) == 1


def test_the_number_of_a_removed_member_is_used_again(ensemble: ChangingEnsemble) -> None:
    ensemble.kill(2)
    ensemble.await_all_in()
    assert "is a member already" in ensemble.zabctl("members", "replace", 2, new_line(2), code=1)
    ensemble.zabctl("members", "remove", 2)
    line = ensemble.newcomer(2)
    ensemble.zabctl("members", "add", line)
    ensemble.kill(ensemble.leader())
    assert ensemble.lines()[2] == line


def test_what_would_go_wrong_is_refused_before_any_change(ensemble: ChangingEnsemble, tmp_path: pathlib.Path) -> None:
    line, before = ensemble.newcomer(4), ensemble.config()
    stranger = new_line(5)
    with harness.zabd(tmp_path / "stranger", clientPort=client_port(stranger)):
        assert "serves another ensemble" in ensemble.zabctl("members", "add", stranger, code=1)
    assert "does not answer" in ensemble.zabctl("members", "add", stranger, code=1)
    assert "check myid" in ensemble.zabctl("members", "add", line.replace("server.4", "server.6"), code=1)
    assert "is a member already" in ensemble.zabctl("members", "add", new_line(3), code=1)
    assert "server.7 is not a member" in ensemble.zabctl("members", "remove", 7, code=1)
    for wrong in (["add", "zk4"], ["add", "4=zk4:1:2"], ["remove", "x"], ["replace", "1"], ["drop", "1"]):
        ensemble.zabctl("members", *wrong, code=2)
    ensemble.kill(1)
    ensemble.await_all_in()
    assert "no quorum after step 1: 1 of 2 participants serve; not server.1" in ensemble.zabctl(
        "members", "remove", 2, code=1)
    assert ensemble.config() == before


def test_a_server_with_other_data_keeps_them_and_gets_no_vote(ensemble: ChangingEnsemble,
                                                              tmp_path: pathlib.Path) -> None:
    line = ensemble.newcomer(4, starts=False)
    other = harness.zabd(tmp_path / "other", dataDir=ensemble[4].data_dir)
    with other, wire.open_session(other) as connection:
        connection.result(Op.CREATE, wire.create("/other"))
    ensemble.launch(4)
    ensemble[4].await_in_log("history of another ensemble")
    assert "stays an observer" in ensemble.zabctl("members", "add", line, "--wait", "1s", code=1)
    ensemble.kill(4)
    with other, wire.open_session(other) as connection:
        connection.result(Op.EXISTS, wire.get_data("/other"))
    shutil.rmtree(ensemble[4].data_dir / "zabd")
    ensemble.launch(4)
    ensemble.await_all_in()
    assert "step 1: make server.4 a participant" in ensemble.zabctl("members", "add", line)


def test_over_http_it_needs_an_operator_whom_the_acl_permits(tmp_path: pathlib.Path) -> None:
    ensemble, port = ChangingEnsemble(tmp_path, {1: ZABD}), harness.free_port()
    ensemble[1].write_config(**admin.admin_config(port))
    with ensemble:
        change = {"add": ensemble.newcomer(2)}
        assert admin.http(port, "POST", "/api/v1/members", body=change, token=admin.READER).status == 403
        assert admin.http(port, "POST", "/api/v1/members", body=change).error == "NoAuth"
        ensemble.zabctl("setAcl", "/zookeeper/config", "world:anyone:r,ip:127.0.0.1:w")
        assert admin.http(port, "POST", "/api/v1/members", body={}).status == 400
        assert admin.http(port, "POST", "/api/v1/members", body={"remove": 5}).status == 409
        assert change["add"] in admin.http(port, "POST", "/api/v1/members", body=change).json()["members"]
        shown = admin.http(port, "GET", "/api/v1/ensemble").json()
        assert [server["id"] for server in shown["servers"]] == [1, 2] and shown["quorum"]["voters"] == 2
