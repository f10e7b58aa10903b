"""Only members get data."""

import pytest

import harness
import wire
from backups import create
from changing import ChangingEnsemble, as_observer, new_line
from ensemble import Ensemble
from mixed import ZABD
from status_judge import await_in_status
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

UNLISTED = "does not list this server, so it gets no data"


def has_on_disk(server, text):
    return any(text in path.read_bytes() for path in server.data_dir.rglob("*") if path.is_file())


@pytest.mark.parametrize("reconfig", ["false", "true"])
@pytest.mark.parametrize("role", ["observer", "participant"])
def test_a_server_with_a_members_file_and_a_line_for_itself_gets_nothing(tmp_path, role, reconfig):
    ensemble = Ensemble(tmp_path, reconfigEnabled=reconfig)
    keys = dict(line.split("=", 1) for line in ensemble[1].config_file.read_text().splitlines())
    own = new_line(4, role)
    keys.update([own.split("=")], dataDir=tmp_path / "outsider/data", clientPort=own.rpartition(":")[2])
    outsider = harness.zabd(tmp_path / "outsider", keys)
    outsider.data_dir.mkdir()
    (outsider.data_dir / "myid").write_text("4\n")
    with ensemble:
        create(ensemble[1], "/password", data=b"only for members")
        outsider.launch()
        ensemble[ensemble.await_leader()].await_in_log("server=4 is not a member")
        await_in_status(outsider, UNLISTED)
        outsider.kill()
        assert not has_on_disk(outsider, b"only for members")


def test_a_plain_reconfig_gets_the_vote_of_the_server_that_it_names(tmp_path):
    with ChangingEnsemble(tmp_path, {1: ZABD}) as ensemble:
        line = ensemble.newcomer(2)
        with wire.open_session(ensemble[1]) as anybody:
            assert anybody.call(Op.RECONFIG, wire.reconfig(joining=as_observer(line))).err == Err.NO_AUTH
        await_in_status(ensemble[2], UNLISTED)
        ensemble.eventually(lambda: ensemble.reconfig(joining=line) == Err.OK, "the newcomer is not added")
        ensemble.await_mode(2, "follower")


@pytest.mark.parametrize("whom", ["leader", "follower"])
def test_a_member_that_removes_itself_answers_and_then_stops_serving(tmp_path, whom):
    with ChangingEnsemble(tmp_path, dict.fromkeys((1, 2, 3), ZABD)) as ensemble:
        leader, followers = ensemble.await_roles()
        removed = leader if whom == "leader" else followers[0]
        assert ensemble.reconfig(at=removed, leaving=str(removed)) == Err.OK
        stays = ensemble[followers[1]]
        ensemble.eventually(lambda: ensemble.leader() not in (None, removed), "no leader")
        ensemble.eventually(lambda: ensemble.mode(followers[1]), "no follower")
        create(stays, "/password", data=b"only for members")
        await_in_status(ensemble[removed], UNLISTED)
        ensemble.stop(removed)
        assert not has_on_disk(ensemble[removed], b"only for members")
