"""An operator's slips give neither two leaders nor two holders of a lock."""

import os
import shutil

import pytest

import harness
import wire
from admin_ensemble import AdminEnsemble
from backups import create, run, zabd, zxid_of
from changing import ChangingEnsemble
from ensemble import Ensemble
from every_kind import tree_of
from mixed import ZABD
from status_judge import await_in_status
from test_mixed_failures import on_disk
from test_start_checks import without
from waiting import eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")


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
        await_in_status(ensemble[edited], "the ensemble has the voters server.1 server.2 server.3")


def test_the_http_api_shows_the_members_in_force(tmp_path):
    def roles(seen):
        return {row["id"]: row["role"] for row in seen["servers"] if row["vitals"]}

    with AdminEnsemble(tmp_path) as ensemble:
        edited, removed = ensemble.followers()
        restart_without(ensemble, edited, removed)
        ensemble.await_all_in()
        for number in (removed, edited):
            ensemble.await_overview(number, lambda seen: roles(seen) == ensemble.modes())
        seen = ensemble.overview(edited)
        assert seen["quorum"]["voters"] == 3
        assert [row["client_port"] for row in seen["servers"]] == [ensemble[n].port for n in (1, 2, 3)]


def test_the_http_api_omits_a_voter_that_only_its_own_file_has(tmp_path):
    with AdminEnsemble(tmp_path) as ensemble:
        edited, _ = ensemble.followers()
        ensemble.stop(edited)
        ensemble[edited].write_config(**{"server.4": f"{harness.HOST}:{harness.free_port()}:{harness.free_port()}"})
        ensemble.launch(edited)
        ensemble.await_all_in()
        seen = ensemble.overview(edited)
        assert [row["id"] for row in seen["servers"]] == [1, 2, 3] and seen["quorum"]["needed"] == 2


def test_one_file_changes_no_voters_even_if_its_server_leads(tmp_path):
    with Ensemble(tmp_path, voters=5) as ensemble:
        ensemble[1].write_config(**{"zabd.leaderPriority": 1})
        ensemble.kill(5)
        restart_without(ensemble, 1, 5)
        eventually(lambda: ensemble.mode(1) == "leader", ensemble.logs)
        await_in_status(ensemble[1], "the ensemble has the voters server.1 server.2 server.3 server.4 server.5")
        for number in (2, 3):
            ensemble.await_all_in()
            restart_without(ensemble, number, 5)
        await_in_status(ensemble[4], "the ensemble has the voters server.1 server.2 server.3 server.4.")


@pytest.mark.parametrize(("number", "leftover"), [(2, 3), (3, 1)])
def test_an_empty_member_of_a_clone_with_a_line_of_production_stays_out(tmp_path, number, leftover):
    kinds = dict.fromkeys((1, 2, 3), ZABD)
    with ChangingEnsemble(tmp_path / "production", kinds) as production:
        clone = ChangingEnsemble(tmp_path / "clone", kinds)
        clone[number].write_config(**dict([production.lines()[leftover].split("=")]))
        clone.launch(number)
        try:
            clone[number].await_in_log(f"server={leftover} belongs to an ensemble that has this server's id")
            production.kill_all()
            production.launch(number, leftover)
            production.await_all_in()
            create(production[number], "/served")
            assert clone.mode(number) is None
        finally:
            clone.kill(number)


def test_tokens_rise_if_a_standalone_server_is_initialized_beside_its_archive(tmp_path):
    (tmp_path / "archive").mkdir()
    keys = {"zabd.archive.directory": tmp_path / "archive", "maxSessionTimeout": 3_600_000}
    with harness.zabd(tmp_path, **keys) as server:
        create(server, "/old")
        eventually(lambda: list((tmp_path / "archive").glob("*.base")), server.log_text)
        token = zxid_of(server)
    shutil.rmtree(server.data_dir / "zabd")
    (server.data_dir / "initialize").touch()
    with server:
        create(server, "/new")
        assert zxid_of(server) >> 32 > token >> 32
        await_in_status(server, "locks and other ephemerals wait for 3")


def test_the_founders_of_a_join_need_all_voters_to_be_empty(tmp_path):
    def start_as_founders(*numbers):
        for number in numbers:
            ensemble.wipe(number)
            (ensemble[number].data_dir / "zabd").mkdir()
            (ensemble[number].data_dir / "zabd/founder").touch()
            ensemble[number].write_config(**{"db.autocreate": "false"})
        ensemble.launch(*numbers)

    with Ensemble(tmp_path) as ensemble:
        ensemble.kill_all()
        start_as_founders(1, 2, 3)
        ensemble.await_all_in()
        create(ensemble[3], "/kept")
        ensemble.kill_all()
        reports = ensemble[1].log_text().count("no leader yet")
        start_as_founders(1, 2)
        eventually(lambda: ensemble[1].log_text().count("no leader yet") >= reports + 2, ensemble.logs)
        assert "leader" not in ensemble.modes().values()


def test_tokens_rise_and_locks_wait_if_empty_servers_are_initialized_beside_their_archive(tmp_path):
    (tmp_path / "archive").mkdir()
    keys = {"zabd.archive.directory": tmp_path / "archive", "maxSessionTimeout": 3_600_000}
    with Ensemble(tmp_path, config=keys) as ensemble:
        with wire.open_session(ensemble[1]) as link:
            link.result(Op.CREATE, wire.create("/lock", flags=wire.Mode.EPHEMERAL))     # a new ensemble does not wait
        eventually(lambda: list((tmp_path / "archive").glob("*-1.base")), ensemble.logs)
        token = zxid_of(ensemble[1])
        for number in ensemble.voters:
            ensemble.stop(number)
            ensemble.wipe(number)
            if number != 1:
                ensemble[number].write_config(**{"zabd.archive.directory": None})
        ensemble.launch_initialized(1, 3)
        await_in_status(ensemble[3], "locks and other ephemerals wait for 3")
        create(ensemble[1], "/new")
        assert zxid_of(ensemble[1]) >> 32 > token >> 32


@pytest.mark.parametrize("autocreate", ["true", "false"])
def test_an_ensemble_whose_quorum_has_lost_its_data_waits_for_a_recovery(tmp_path, autocreate):
    with Ensemble(tmp_path) as ensemble:
        for number in (1, 2, 3):
            ensemble[number].write_config(**{"db.autocreate": autocreate})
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
        await_in_status(ensemble[1], "run zabd recover on " + ("it" if autocreate == "true" else "the best survivor"))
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
    with harness.zabd(tmp_path, maxSessionTimeout=8000) as server:
        create(server, "/kept")
    zabd("recover", "--yes", "--members", server.config_file)
    with server:
        job = run(os.environ["ZABCTL_BINARY"], "--server", server.address, "--timeout", "4s",
                  "lock", "/lock", *limit, "--", "echo", "granted")
        assert job.stdout == "granted\n"


def promote_observers(ensemble):
    for number in (4, 5):
        ensemble.stop(number)
        keys = dict(line.split("=") for line in ensemble[number].config_file.read_text().splitlines())
        voters = {key: keys[key].replace(":observer", "") for key in ("server.4", "server.5")}
        ensemble[number].write_config(**without(1, 2, 3), **voters, peerType=None)
    zabd("recover", "--yes", "--members", ensemble[4].config_file)
    shutil.rmtree(ensemble[5].data_dir / "zabd")
    ensemble.launch(4, 5)


@pytest.mark.parametrize("loss", ["power", "network"])
def test_a_first_site_that_returns_is_fenced_for_good_and_keeps_its_data(tmp_path, loss):
    with Ensemble(tmp_path, observers=2) as ensemble:
        create(ensemble[4], "/before")
        # A member that has logged nothing has no history that could be fenced.
        eventually(lambda: all(on_disk(ensemble[number], b"/before") for number in (1, 2, 3)), ensemble.logs)
        lose, bring_back = (ensemble.kill, ensemble.launch) if loss == "power" else (ensemble.pause, ensemble.resume)
        for number in (1, 2, 3):
            lose(number)
        promote_observers(ensemble)
        eventually(lambda: ensemble.mode(4) and ensemble.mode(5), ensemble.logs)
        for number in (1, 2, 3):
            bring_back(number)
        for number in (1, 2, 3):
            await_in_status(ensemble[number], "this server is fenced")
            ensemble[number].await_in_log("this server is fenced")
        create(ensemble[4], "/after")

        for number in (1, 2, 3, 4, 5):
            ensemble.stop(number)
        ensemble.launch(1)
        await_in_status(ensemble[1], "this server is fenced")
        ensemble.stop(1)
        zabd("recover", "--yes", "--members", *(ensemble[number].config_file for number in (1, 2, 3)))
        ensemble.launch(1, 2, 3)
        assert "/before" in ensemble.tree(ensemble.await_leader())


def test_a_promotion_waits_while_the_first_site_serves(tmp_path):
    with Ensemble(tmp_path, observers=2) as ensemble:
        create(ensemble[4], "/before")
        promote_observers(ensemble)
        ensemble[4].await_in_log("(?s)(To replace it, stop that ensemble.*){2}")     # the second is after the inquiry
        create(ensemble[1], "/still-served")
        assert ensemble.mode(4) is None
        ensemble.kill(1, 2, 3, 4)
        ensemble.launch(4)
        eventually(lambda: ensemble.mode(4) and ensemble.mode(5), ensemble.logs)
        assert "/before" in ensemble.tree(5)
