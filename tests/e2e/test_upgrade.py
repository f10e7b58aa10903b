"""Ensembles roll from the previous release and back, under load that is judged. A zabd before 0.6.0 is refused."""

import functools
import pathlib
import subprocess

import pytest

import harness
import releases
from backups import create
from ensemble import Ensemble
from histories import finish, playing
from split import SplitEnsemble
from waiting import throughout

pytestmark = [pytest.mark.previous_release, pytest.mark.usefixtures("only_zabd")]


@pytest.fixture(scope="module")
def old_program() -> pathlib.Path:
    return releases.program_of(releases.PREVIOUS)


def restart_with(ensemble: Ensemble, number: int, program: pathlib.Path) -> None:
    assert ensemble.stop(number) == 0
    ensemble[number].use_program(program)
    ensemble.launch(number)


@pytest.mark.parametrize("leader_first", (False, True), ids=("the-leader-last", "the-leader-first"))
def test_clients_keep_their_sessions_in_a_rolling_upgrade_and_its_rollback(
        old_program: pathlib.Path, leader_first: bool, tmp_path: pathlib.Path, seed: int,
        monkeypatch: pytest.MonkeyPatch) -> None:
    new_program = harness.zabd_binary()
    monkeypatch.setenv("ZABD_BINARY", str(old_program))
    with playing(functools.partial(SplitEnsemble, tmp_path / "ensemble"), seed, rovers=True) as start:
        ensemble, load = start(3)
        for program in (new_program, old_program, new_program):
            leader = ensemble.await_all_in()
            for number in sorted(ensemble.members, key=lambda n: (n == leader) != leader_first):
                restart_with(ensemble, number, program)
                ensemble.await_all_in()
                load.await_answers()        # while members of both releases work together
        finish(ensemble, load)
        assert {name: len(client.sessions) for name, client in load.clients.items()} == dict.fromkeys(load.clients, 1)


def test_an_old_server_names_the_release_that_reads_a_newer_format(old_program: pathlib.Path,
                                                                   tmp_path: pathlib.Path) -> None:
    (tmp_path / "zabd").mkdir()
    (tmp_path / "zabd/format").write_text("version 3 (zabd 1.4 or later)\nholds state+log\n")
    refused = subprocess.run([old_program, "--port", "0", "--data-dir", tmp_path], capture_output=True, text=True)
    assert refused.returncode == 3
    assert "version '3 (zabd 1.4 or later)', but this zabd reads 2" in refused.stderr


# --- an upgrade that skips 0.6.0 ---


@pytest.fixture
def too_old(tmp_path):
    ensemble = Ensemble(tmp_path)
    for member in ensemble.members.values():
        member.use_program(releases.program_of("0.5.0"))
    with ensemble:
        create(ensemble[1], "/before")
        yield ensemble


def await_refusal(server: harness.Server, refused: int) -> None:
    server.await_in_log(rf"(?m)^(?=.*\bserver={refused}\b).*runs a zabd before 0\.6\.0")


def check_that_an_upgrade_lets_it_in(ensemble: Ensemble, number: int) -> None:
    restart_with(ensemble, number, harness.zabd_binary())
    ensemble.await_converged()
    assert {"/before", "/meanwhile"} <= ensemble.tree(number).keys()


def test_a_learner_before_0_6_0_is_refused(too_old):
    for number in too_old.members:
        assert too_old.stop(number) == 0
    for number in (2, 3):
        too_old[number].use_program(harness.zabd_binary())
    too_old.launch(2, 3)
    leader = too_old.await_all_in()
    too_old.launch(1)
    await_refusal(too_old[leader], 1)
    create(too_old[leader], "/meanwhile")
    throughout(1, lambda: too_old.mode(1) is None and too_old.leader() == leader, too_old.logs)
    check_that_an_upgrade_lets_it_in(too_old, 1)


def test_a_leader_before_0_6_0_is_not_followed(too_old):
    leader, (first, second) = too_old.await_roles()
    restart_with(too_old, first, harness.zabd_binary())
    await_refusal(too_old[first], leader)
    create(too_old[second], "/meanwhile")
    throughout(1, lambda: too_old.mode(first) is None, too_old.logs)

    restart_with(too_old, second, harness.zabd_binary())
    create(too_old[too_old.await_leader(other_than=leader)], "/without-it")
    too_old.await_mode(leader, None)
    check_that_an_upgrade_lets_it_in(too_old, leader)
