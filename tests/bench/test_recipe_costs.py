"""What one operation of a recipe costs the server does not grow with the rivals, or with the size of its data."""

import os

import pytest

import contestants
import recipe_rows
from recipe_rows import RECIPES_OF, ROWS

SIZES = (10, 100)

# The order of arrival changes the counts a little. A name or a request for each rival changes them far more.
FACTOR = 1.5
SLACK = {"requests": 2, "transactions": 1, "reply_bytes": 300}

HAND_OVER = {"reply_bytes": 1000}
LOCAL = {"requests": 0.01}
LIMITS = {"lock": HAND_OVER, "read-write-lock": HAND_OVER, "election": HAND_OVER, "cache-lookup": LOCAL,
          "counter": {"transactions": 2}, "queue": {"transactions": 4}}

CASES = [*((name, "zabd.hpp" if row.load.recipe in RECIPES_OF["zabd.hpp"] else "asio")
           for name, row in ROWS.items() if len(row.sizes) > 1),
         ("lock", "http"), ("election", "http"), ("give-up", "http")]


def operations_of(load):
    return max(200, 5 * load.workers)


def costs_of(client, load, directory):
    programs = contestants.Programs(os.environ["ZABD_BUILD_DIRECTORY"])
    with (recipe_rows.new_server(programs, directory, client, load) as server,
          recipe_rows.driving(programs, client, server, load) as driver):
        driver.run(load.workers * (30 if load.recipe == "counter" else 2))      # its pauses must adapt to the rivals
        return driver.run(operations_of(load))


@pytest.mark.parametrize("name, client", CASES)
def test_an_operation_costs_the_same_at_ten_times_the_size(name, client, tmp_path):
    loads = [ROWS[name].at(size) for size in SIZES]
    small, large = (costs_of(client, load, tmp_path / str(size)) for load, size in zip(loads, SIZES))
    print(*(f"{count}: {small[count]:.2f} and {large[count]:.2f}" for count in SLACK), sep=", ")
    assert [count for count, slack in SLACK.items() if large[count] > FACTOR * small[count] + slack] == []
    for load, costs in zip(loads, (small, large)):
        unfinished = load.workers / operations_of(load)     # each worker may be amid an operation at the end
        assert [count for count, limit in LIMITS.get(name, {}).items() if costs[count] > limit * (1 + unfinished)] == []


def test_asking_whether_a_grant_is_held_sends_no_request(tmp_path):
    assert costs_of("zabd.hpp", ROWS["held"].load, tmp_path)["requests"] <= LOCAL["requests"]
