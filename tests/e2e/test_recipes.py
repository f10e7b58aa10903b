"""The recipes of the C++ client: each case of zabd-recipes-tests against a live server, as a process of its own.

ZABD_RECIPES_TESTS names the program. On the ensemble, whose leader is killed every few seconds, the cases connect to
observers, which hold their calls meanwhile. The contenders connect to the voters, and so lose their connections too.
"""

import contextlib
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

import harness
import recipe_servers
from sequence_counters import near_the_end
from waiting import SECONDS

CASE_SECONDS_MAX = 6 * SECONDS
CASES_AT_ONCE = 4
KILLS = 3
TURNS_AT_ONCE = 30


@pytest.fixture(scope="module")
def program():
    return recipe_servers.program("ZABD_RECIPES_TESTS", "tests/recipes/zabd-recipes-tests")


@pytest.mark.parametrize("kind", [pytest.param("zabd", marks=pytest.mark.timed), "zabd-ensemble",
                                  pytest.param("zookeeper", marks=pytest.mark.full)])
def test_recipes(kind, request, program, tmp_path):
    if request.config.getoption("--server") == "zookeeper" and kind != "zookeeper":
        pytest.skip("another server was asked for")
    with recipe_servers.running(kind, tmp_path, observers=2) as server:
        with getattr(server, "at_rest", contextlib.nullcontext)():      # each new leader renews all sessions
            failures = failures_of("[expiry]", program, server)
        failures += failures_of("~[expiry]~[.]", program, server)
    assert not failures, "\n".join(failures)


@pytest.mark.parametrize("flavor, recipe, limit", [("both", "lock", 1), ("kazoo", "semaphore", 2)])
def test_exclusion_while_leaders_are_killed(flavor, recipe, limit, only_zabd, tmp_path):
    contender = recipe_servers.program("ZABD_RECIPES_CONTENDER", "tests/recipes/zabd-recipes-contender")
    with recipe_servers.running("zabd-ensemble", tmp_path) as server:
        while server.kills < KILLS:
            command = [contender, server.address, "/contest", flavor, recipe, limit, TURNS_AT_ONCE]
            recipe_servers.check_contenders([recipe_servers.start(command) for _ in range(4)], TURNS_AT_ONCE)


def test_recipes_at_the_end_of_their_sequence_counters(only_zabd, program, tmp_path):
    parents = ["/lock", "/semaphore/locks", "/semaphore/leases", "/queue"]
    with near_the_end(harness.zabd(tmp_path), *parents, left=2) as server:
        assert not failures_of("[exhausted]", program, server)


def cases_of(program, tags):
    def printed(*options):
        return subprocess.run([program, tags, *options], capture_output=True, text=True).stdout

    of_catch_2 = "--list-test-names-only"
    return printed(*([of_catch_2] if of_catch_2 in printed("--help") else ["--list-tests", "-v", "quiet"])).splitlines()


def failures_of(tags, program, server):
    """Runs the cases with these tags. Returns what the failed ones printed."""
    cases = cases_of(program, tags)
    assert cases
    with ThreadPoolExecutor(CASES_AT_ONCE) as pool:
        return [text for text in pool.map(lambda case: run(case, program, server.address), cases) if text]


def run(case, program, address):
    command = [program, case.replace(",", "\\,")]
    try:
        done = subprocess.run(command, env={**os.environ, "ZABD_CONNECT": address}, timeout=CASE_SECONDS_MAX,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    except subprocess.TimeoutExpired:
        return f"{case}: not done after {CASE_SECONDS_MAX} s"
    return None if done.returncode == 0 else f"{case}: exit code {done.returncode}\n{done.stdout}"
