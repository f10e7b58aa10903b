"""Feeds and caches of the C++ client while their servers fail or change.

Each test runs one case of tests/recipes/feed_faults_test.cpp, and carries out the orders that the case prints.
"""

import os
import subprocess

import pytest

import harness
import recipe_servers
import releases
from ensemble import Ensemble

pytestmark = pytest.mark.usefixtures("only_zabd")


def play(tag, ensemble, orders):
    program = recipe_servers.program("ZABD_RECIPES_TESTS", "tests/recipes/zabd-recipes-tests")
    environment = {**os.environ, "ZABD_CONNECT": ensemble.hosts(1, 2, 3)}
    printed = ""
    with subprocess.Popen([program, f"[{tag}]"], env=environment, text=True, stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as case:
        try:
            for line in case.stdout:
                printed += line
                if line.startswith("order: "):
                    orders[line.removeprefix("order: ").strip()]()
                    print(file=case.stdin, flush=True)
        except BaseException:
            case.kill()
            raise
    assert case.returncode == 0 and "order: " in printed, printed


def start_all(ensemble):
    ensemble.launch(*ensemble.others(*ensemble.awake()))
    ensemble.await_all_in()


def test_failovers_and_hot_restarts(tmp_path):
    def kill(number):
        ensemble.kill(number)
        ensemble.await_all_in()

    def hot_restart():
        for number in ensemble.members:
            ensemble[number].replace()
            ensemble.await_all_in()

    with Ensemble(tmp_path) as ensemble:
        play("failover", ensemble, {"hot restart": hot_restart, "kill the leader": lambda: kill(ensemble.leader()),
                                    "kill 1": lambda: kill(1), "kill 2": lambda: kill(2), "kill 3": lambda: kill(3),
                                    "start all": lambda: start_all(ensemble)})


def test_a_position_that_is_too_old(tmp_path):
    def shorten():
        """The log of a member that has got a snapshot begins there."""
        ensemble.kill(1)
        ensemble.wipe(1)
        start_all(ensemble)

    with Ensemble(tmp_path) as ensemble:
        play("too-old", ensemble, {"shorten the log of 1": shorten})


def test_another_history(tmp_path):
    def begin_anew():
        ensemble.kill_all()
        for number in ensemble.members:
            ensemble.wipe(number)
        start_all(ensemble)

    with Ensemble(tmp_path) as ensemble:
        play("other-history", ensemble, {"begin anew": begin_anew})


def test_a_read_only_server(tmp_path):
    def lose_quorum():
        ensemble.kill(2, 3)
        ensemble.await_mode(1, "read-only")

    with Ensemble(tmp_path, config={"readonlymode.enabled": "true"}) as ensemble:
        play("read-only", ensemble, {"lose the quorum": lose_quorum, "start all": lambda: start_all(ensemble)})


@pytest.mark.parametrize("release", [releases.previous()])
def test_a_rolling_upgrade_and_its_rollback(release, tmp_path):
    def run_at_1(program):
        ensemble.stop(1)
        ensemble[1].use_program(program)
        start_all(ensemble)

    previous = releases.program_of(release)
    with Ensemble(tmp_path) as ensemble:
        play("releases", ensemble, {"run a server without feeds at 1": lambda: run_at_1(previous),
                                    "run this release at 1": lambda: run_at_1(harness.zabd_binary())})
