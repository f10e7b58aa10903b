"""An operator's slips give neither two leaders nor two holders of a lock."""

import os
import shutil

import pytest

import harness
import wire
from backups import create, run, zabd, zxid_of
from ensemble import Ensemble
from every_kind import tree_of
from test_start_checks import without
from waiting import eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")


def await_in_status(server, text):
    def status():
        return run("sh", "-c", '"$ZABCTL_BINARY" --server "$0" status 2>&1; true', server.address).stdout

    eventually(lambda: text in status(), status)


def restart_without(ensemble, number, *removed):
    ensemble.stop(number)
    ensemble[number].write_config(**without(*removed))
    ensemble.launch(number)


def test_five_voters_become_three_only_with_a_quorum_of_the_five(tmp_path):
    with Ensemble(tmp_path, voters=5) as ensemble:
        leader = ensemble.await_leader()
        first, second, third, removed = ensemble.others(leader)
        for number in (first, second):
            restart_without(ensemble, number, leader, removed)
        ensemble[first].await_in_log("elected.*also needs a quorum of server.1 server.2 server.3 server.4 server.5")
        await_in_status(ensemble[first], "If that quorum is gone for good, use zabd recover")
        create(ensemble[leader], "/paid")
        assert ensemble.mode(first) is None and ensemble.mode(second) is None

        restart_without(ensemble, third, leader, removed)
        ensemble.kill(leader, removed)
        ensemble.voters = [first, second, third]
        ensemble.await_all_in()
        ensemble.kill(ensemble.await_leader())      # two of the three are enough from now on
        assert "/paid" in ensemble.tree(ensemble.await_leader())


def test_status_names_lines_that_are_not_in_force(tmp_path):
    with Ensemble(tmp_path) as ensemble:
        edited, removed = ensemble.followers()
        restart_without(ensemble, edited, removed)
        await_in_status(ensemble[edited], "its leader has the voters server.1 server.2 server.3")


def test_an_ensemble_whose_quorum_has_lost_its_data_waits_for_a_recovery(tmp_path):
    with Ensemble(tmp_path) as ensemble:
        ensemble.kill(2)  # so that nothing commits before it is in the log of server 1
        ensemble.await_all_in()
        create(ensemble[1], "/old")
        ensemble.kill(1)
        ensemble.launch(2)
        ensemble.await_all_in()
        create(ensemble[2], "/lost")
        token = zxid_of(ensemble[2])
        ensemble.kill_all()
        ensemble.wipe(2)
        ensemble.wipe(3)
        ensemble.launch(1)
        ensemble[1].await_in_log("(?s)listens on.*listens on")  # or the others may form a new ensemble without it
        ensemble.launch(2, 3)
        await_in_status(ensemble[1], "stop this server and run zabd recover on it")
        assert not any(ensemble.modes().values())

        ensemble.stop(1)
        zabd("recover", "--yes", "--members", ensemble[1].config_file)
        ensemble.launch(1)
        ensemble.await_all_in()
        assert "/old" in ensemble.tree(2) and zxid_of(ensemble[2]) > token


def test_only_ephemerals_wait_after_a_recovery_even_across_a_restart(tmp_path):
    lock = wire.create("/lock", flags=wire.Mode.EPHEMERAL)
    with harness.zabd(tmp_path, maxSessionTimeout=3_600_000) as server, wire.open_session(server) as link:
        link.result(Op.CREATE, lock)
    zabd("recover", "--yes", "--members", server.config_file)
    for path in ("/first-start", "/second-start"):
        with server, wire.open_session(server) as link:
            link.send(Op.CREATE, lock)
            link.send(Op.PING, xid=-2)
            assert link.receive_reply().xid == -2
            create(server, path)
            assert "/lock" not in tree_of(server)
            await_in_status(server, "locks and other ephemerals wait for 3")


@pytest.mark.parametrize("limit", [(), ("--wait", "5m")])
def test_a_job_gets_its_lock_after_the_wait(tmp_path, limit):
    with harness.zabd(tmp_path, maxSessionTimeout=5000) as server:
        create(server, "/kept")
    zabd("recover", "--yes", "--members", server.config_file)
    with server:
        job = run(os.environ["ZABCTL_BINARY"], "--server", server.address, "--timeout", "2s",
                  "lock", "/lock", *limit, "--", "echo", "granted")
        assert job.stdout == "granted\n"


def test_a_standby_site_reports_that_the_first_site_has_returned(tmp_path):
    with Ensemble(tmp_path, observers=2) as ensemble:
        create(ensemble[4], "/before")
        ensemble.kill(1, 2, 3)
        for number in (4, 5):
            ensemble.stop(number)
            keys = dict(line.split("=") for line in ensemble[number].config_file.read_text().splitlines())
            voters = {key: keys[key].replace(":observer", "") for key in ("server.4", "server.5")}
            ensemble[number].write_config(**without(1, 2, 3), **voters, peerType=None, reconfigEnabled="true")
        zabd("recover", "--yes", "--members", ensemble[4].config_file)
        shutil.rmtree(ensemble[5].data_dir / "zabd")
        ensemble.launch(4, 5)
        eventually(lambda: ensemble.mode(4) and ensemble.mode(5), ensemble.logs)
        ensemble.launch(1, 2, 3)
        await_in_status(ensemble[4], "still serves the history that a restore or recovery has replaced")
