"""That the benchmark's programs work: a short run each, on zabd and the echo server; figures do not matter."""

import os
import pathlib
import subprocess
import sys

import pytest

import client_library
import contestants
import credential_costs
import degraded
import degraded_stage
import earlier
import follow
import neighbour_rows
import neighbour_stage
import neighbours
import production_rows
import recipe_costs
import recipe_rows
import results
import rows
import tenant_floods
import timings
import worst_case_shapes
import worst_cases
from degraded_client import Harm
from ensemble import TIMES
from waiting import SECONDS

SHORT = {"seconds": 0.3, "warm_up": 0.1, "sessions": 4, "nodes": 100, "parents": 10}


@pytest.fixture(scope="module")
def programs():
    return contestants.Programs(os.environ["ZABD_BUILD"])


@pytest.fixture(scope="module")
def zabd(programs, tmp_path_factory):
    server = programs.start("zabd", tmp_path_factory.mktemp("bench") / "zabd")
    yield server
    server.kill()


@pytest.mark.parametrize(
    "workload", ["get", "exists", "children", "set", "mixed", "multi", "create", "ephemeral", "watch", "connect"])
def test_a_workload_runs_without_errors(programs, zabd, workload):
    run = programs.generate(zabd, workload, **SHORT)
    assert run["ok"] and run["errors"] == {}
    assert run["operations"] > 0
    assert 0 < run["p50_us"] <= run["p99_us"] <= run["p999_us"] <= run["max_us"]
    assert run["server_cpu_seconds"] > 0


@pytest.mark.parametrize("protocol", ["zabd", "http"])
def test_followers_get_every_value(programs, protocol, monkeypatch):
    monkeypatch.setenv("ZABD_BINARY", str(programs.zabd))
    report = follow.measure(pathlib.Path(os.environ["ZABD_BUILD"]), protocol, 3, 10_000, 0.2)
    assert all(part["writes"] > 0 and 0 < part["p50_ms"] <= part["p99_ms"] for part in report.values())


@pytest.mark.parametrize("client", [client for client in recipe_rows.RECIPES_OF if client != "etcd"])
def test_a_client_runs_each_of_its_recipes(client, tmp_path, capsys):
    names = {row.load.recipe: name for name, row in recipe_rows.ROWS.items()}
    chosen = [names[recipe] for recipe in recipe_rows.RECIPES_OF[client]]
    assert recipe_costs.main(["--quick", "--seconds", "0.01", "--jvm-seconds", "0.01", "--data", str(tmp_path),
                              "--build", os.environ["ZABD_BUILD"], "--clients", client, "--rows", ",".join(chosen)]) == 0
    lines = [line for line in capsys.readouterr().out.splitlines() if f" | {client} | " in line]
    assert [line.count(" | ") for line in lines] == [1 + len(recipe_costs.COLUMNS)] * len(chosen), lines


def test_the_recipes_are_held_against_the_best_peer_and_the_smaller_size():
    def costs(client_us, transactions=2):
        return {"client_us": client_us, "server_us": 10, "requests": 3, "transactions": transactions, "per_second": 1}

    few, many = (recipe_costs.title_of("lock", size) for size in (10, 1000))
    table = {few: {"zabd.hpp": costs(60), "asio": costs(50), "curator": costs(900), "apache-c": costs(100)},
             many: {"zabd.hpp": costs(90), "asio": costs(50, transactions=4), "curator": costs(900), "apache-c": {}}}
    assert [line for line in recipe_costs.findings(table) if line.startswith("- ")] == [
        f"- {many}, asio: transactions 2.0 x",
        f"- {few}, zabd.hpp: client µs 0.60 x",
        "- lock, zabd.hpp: client µs 1.50 x, server µs 1.00 x",
        "- lock, asio: client µs 1.00 x, server µs 1.00 x"]


@pytest.mark.timed
def test_an_open_loop_keeps_its_rate(programs, zabd):
    run = programs.generate(zabd, "get", rate=1000, **{**SHORT, "seconds": 1})
    assert 0 < run["per_second"] <= 1100
    timings.record("900 requests of an open loop at 1,000 a second", 900 / run["per_second"], at_most=1)


def test_every_refused_request_is_reported(programs, zabd):
    """The second load finds all nodes there."""
    programs.generate(zabd, "load", sessions=4, nodes=200, parents=10)
    run = programs.generate(zabd, "load", sessions=4, nodes=200, parents=10)
    assert not run["ok"] and run["errors"] == {"-110": 200}


def test_idle_sessions_cost_memory(programs, zabd):
    run = programs.generate(zabd, "idle", sessions=300, settle=0.1)
    # Few sessions cost less than what a server gives back meanwhile, so of the bytes only their presence is asked for.
    assert run["sessions"] == 300 and run["rss_after_bytes"] > 0 and "rss_bytes_per_session" in run


@pytest.mark.parametrize("workload", ["get", "watch", "multi"])
def test_the_echo_server_is_driven_like_a_server(programs, workload):
    server = contestants.Echo(programs.echo)
    try:
        run = programs.generate(server, workload, **SHORT)
    finally:
        server.kill()
    assert run["ok"] and run["operations"] > 0 and run["syncs_per_second"] is None


@pytest.mark.parametrize("contestant, ensemble", [("echo", False), ("inline", True)])
def test_a_production_row_runs_over_tls_and_tells_threads_apart(programs, contestant, ensemble, tmp_path, monkeypatch):
    monkeypatch.setenv("ZABD_BINARY", str(programs.zabd))
    monkeypatch.setattr(contestants, "_TIMES", TIMES)
    row = production_rows.Row(3, configurations=("production",), ensemble=ensemble)
    arguments = production_rows.parse(["--contestants", contestant, "--seconds", "0.1", "--rounds", "1",
                                       "--output", str(tmp_path), "--build", os.environ["ZABD_BUILD"]])
    runs = production_rows.measure(row, arguments)
    [run] = runs["set", "production", contestant]
    assert run["operations"] > 0 and "main" in run["thread_cpu_seconds"]
    assert ("zabd-admin" in run["thread_cpu_seconds"]) == ensemble
    assert f"| set, production | {production_rows.TITLES[contestant]} |" in production_rows.table(row, runs)


def test_the_disk_is_measured_in_three_ways(programs, tmp_path):
    run = programs.measure_disk(tmp_path, 0.1)
    assert all(run[way]["operations"] > 0 for way in ("overwriting", "filling", "appending"))
    assert not list(tmp_path.iterdir())


def test_a_server_that_is_not_there_is_an_error(programs, zabd):
    gone = contestants.Echo(programs.echo)
    gone.kill()
    with pytest.raises(contestants.RunFailed, match="process"):
        programs.generate(gone, "get", **SHORT)


@pytest.mark.parametrize("library", client_library.LIBRARIES)
@pytest.mark.parametrize("operation", client_library.OPERATIONS)
def test_a_client_library_is_measured(programs, zabd, library, operation):
    run = client_library.measure(programs.client, zabd, library, operation, seconds=0.3, in_flight=4)
    assert run["operations"] > 0 and run["cpu_us_per_operation"] > 0


def test_a_row_that_loses_to_an_earlier_run_of_this_machine_is_found(tmp_path):
    file, here = tmp_path / "history.jsonl", dict.fromkeys(earlier.SAME, "here")
    assert earlier.losses(file, {**here, "machine": "faster"}, {"get": 99}) == {}
    assert earlier.losses(file, here, {"get": 20, "set": 10}) == {}
    assert earlier.losses(file, here, {"get": 19, "set": 7, "new": 1}) == {"set": 10}
    assert earlier.losses(file, here, {"set": 7}) == {"set": 10}


def test_the_tables_for_the_manual_show_each_figure_once_and_failures_but_no_goals():
    row, environment = rows.Row("key", "title", None), dict.fromkeys(("measured", "zabd", "quick", *earlier.SAME), "")
    missed = rows.Outcome("us, p50", 147, 311, lower_is_better=True, goals=[rows.Goal(">= 9 x ZooKeeper", 2, 9)],
                          runs={"zabd": [{"p50_us": 147, "p99_us": 389}]})
    refused = rows.Outcome("op / s", 1, runs={"zabd": [{"ok": False}]})
    lines = results.table([(row, missed), (row, refused)], [(row, "no leader")], environment).splitlines()
    assert lines[2:7] == ["| row | unit | zabd | ZooKeeper | times better | ceiling | share of it |",
                          "| --- | --- | ---: | ---: | ---: | ---: | ---: |",
                          "| title | us, p50 | 150 | 310 | 2.1 x | - | - |",
                          "| title (**run with errors**) | op / s | 1 | - | - | - | - |",
                          "| title | **failed**: no leader | | | | | |"]
    assert lines[-1] == "| title | zabd | - | above | 390 | - | - | - |"
    assert ">= 9 x ZooKeeper" in results.in_short(missed)
    assert ">= 9 x ZooKeeper" in results.as_json([(row, missed)], [], environment)


def test_each_flood_of_a_tenant_gets_its_answers(programs):
    printed = subprocess.run([sys.executable, "-B", tenant_floods.__file__, "--rounds", "1", "--seconds", "0.1",
                              "--silence", str(TIMES["zabd.silenceMs"])],
                             env={**os.environ, "ZABD_BINARY": str(programs.zabd)}, stdout=subprocess.PIPE, text=True,
                             check=True).stdout
    rates = [int(line.split(" | ")[1].replace(",", "")) for line in printed.splitlines()[3:]]
    assert len(rates) == len(tenant_floods.FLOODS) and all(rates), printed


def test_each_operation_with_credentials_has_a_cost(programs):
    printed = subprocess.run([sys.executable, "-B", credential_costs.__file__, "--credentials=3", "--rounds=1", "--times=5"],
                             env={**os.environ, "ZABD_BINARY": str(programs.zabd)}, stdout=subprocess.PIPE, text=True,
                             check=True).stdout
    costs = [float(line.split(" | ")[2]) for line in printed.splitlines()[2:]]
    assert len(costs) == len(credential_costs.OPERATIONS) and all(costs), printed


def test_all_answers_and_events_arrive_in_the_neighbours_rows(programs):
    """Three runs at once, as most of a row is the wait for a leader. The row fill is too large at any scale."""
    names = [name for name in neighbour_rows.rows(neighbour_stage.Options()) if name != "fill"]
    runs = [subprocess.Popen([sys.executable, "-B", neighbours.__file__, "--kind", "zabd", "--scale", "0.01",
                              "--silence", str(TIMES["zabd.silenceMs"]), "--patience", str(SECONDS),
                              "--member", member, "--rows", ",".join(names[number::3])],
                             env={**os.environ, "ZABD_BINARY": str(programs.zabd)}, stdout=subprocess.PIPE, text=True)
            for number, member in enumerate(["leader", "leader", "follower"])]
    lines = [line for run in runs for line in run.communicate()[0].splitlines()[2:]]
    assert [line.split(" | ")[5] for line in lines] == ["all"] * len(names), lines


@pytest.mark.parametrize("ours, their_wait_ms, scale, verdict", [
    ({"wait_ms": 50, "step_ms": 10}, 60, 1, "yes"),
    ({"wait_ms": 90, "step_ms": 50}, 1000, 10, "yes"),
    ({"wait_ms": 90, "step_ms": 11}, 800, 1, "**no**: wait, step"),
    ({"wait_ms": 90}, None, 1, "open: needs the step and ZooKeeper's wait"),
    ({"elections": 1, "remarks": ["member 2 has ended"]}, None, 1, "**no**: failure, election"),
])
def test_a_neighbours_row_is_held_against_its_goals(ours, their_wait_ms, scale, verdict):
    theirs = neighbour_stage.Outcome(wait_ms=their_wait_ms)
    assert neighbours.verdict(neighbour_stage.Outcome(**ours), theirs, scale) == verdict


@pytest.mark.parametrize("harms, reasons", [
    ({"zabd": Harm(errors=2), "zookeeper": Harm(errors=2)}, []),
    ({"zabd": Harm(lost_sessions=1), "zookeeper": Harm(errors=9)},
     ["zabd has more lost sessions than ZooKeeper (1 > 0)"]),
    ({"zabd": Harm(errors=2)}, []),
    ({"zabd": Harm(), "zookeeper": None}, ["not completed with zookeeper"]),
])
def test_a_degraded_row_fails_if_any_count_is_above_zookeepers(harms, reasons):
    outcomes = {kind: harm and degraded_stage.Outcome(harm, elections=0, figure="") for kind, harm in harms.items()}
    assert degraded.failures(outcomes) == reasons


@pytest.mark.parametrize("dimension", worst_case_shapes.DIMENSIONS)
def test_the_server_accepts_every_operation_of_the_worst_cases(programs, dimension, monkeypatch):
    monkeypatch.setenv("ZABD_BINARY", str(programs.zabd))
    costs = worst_cases.measure(dimension, 10, list(worst_case_shapes.OPERATIONS), rounds=1)
    assert sum(cost.total_ms for cost in costs) > 0
