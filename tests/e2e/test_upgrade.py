"""Ensembles of earlier releases (tests/releases) are upgraded member by member, under load that is judged."""

import functools
import pathlib
import subprocess

import pytest

import harness
import releases
from histories import finish, playing
from split import SplitEnsemble


@pytest.fixture(scope="module", params=releases.since("0.1.0"))
def old_program(request: pytest.FixtureRequest) -> pathlib.Path:
    return releases.program_of(request.param)


@pytest.mark.parametrize("leader_first", (False, True), ids=("the-leader-last", "the-leader-first"))
def test_clients_keep_their_sessions_in_a_rolling_upgrade(
        only_zabd: None, old_program: pathlib.Path, leader_first: bool, tmp_path: pathlib.Path, seed: int,
        monkeypatch: pytest.MonkeyPatch) -> None:
    new_program = harness.zabd_binary()
    monkeypatch.setenv("ZABD_BINARY", str(old_program))
    with playing(functools.partial(SplitEnsemble, tmp_path / "ensemble"), seed, rovers=True) as start:
        ensemble, load = start(3)
        leader = ensemble.leader()
        for number in sorted(ensemble.members, key=lambda n: (n == leader) != leader_first):
            assert ensemble.stop(number) == 0
            ensemble[number].use_program(new_program)
            ensemble.launch(number)
            ensemble.await_all_in()
            load.await_answers()        # while members of both releases work together
        finish(ensemble, load)
        assert {name: len(client.sessions) for name, client in load.clients.items()} == dict.fromkeys(load.clients, 1)


def test_an_old_server_names_the_release_that_reads_a_newer_format(only_zabd: None, old_program: pathlib.Path,
                                                                   tmp_path: pathlib.Path) -> None:
    (tmp_path / "zabd").mkdir()
    (tmp_path / "zabd/format").write_text("version 3 (zabd 1.4 or later)\nholds state+log\n")
    refused = subprocess.run([old_program, "--port", "0", "--data-dir", tmp_path], capture_output=True, text=True)
    assert refused.returncode == 3
    assert "version '3 (zabd 1.4 or later)', but this zabd reads 2" in refused.stderr
