"""Every recipe of the C++ client is disturbed at each point where it waits: tests/recipes/sweep_test.cpp."""

import os

import harness
import recipe_servers


def test_each_recipe_at_each_point(only_zabd, seed, tmp_path):
    program = recipe_servers.program("ZABD_RECIPES_TESTS", "tests/recipes/zabd-recipes-tests")
    with harness.zabd(tmp_path, {"maxClientCnxns": 0, "forceSync": "no"}) as server:
        environment = {**os.environ, "ZABD_CONNECT": server.address, "ZABD_SEED": str(seed)}
        harness.run(program, "[sweep]", env=environment, timeout=None)      # each wait in it has a deadline
