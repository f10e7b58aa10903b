"""ClickHouse's engine keeps a KeeperMap and serial numbers on three members, whose leader is killed."""

import os
import shlex
import time

import pytest

import harness
import manual
from clickhouse import QueryFailed, clickhouse
from ensemble import LONG_HOLD, Ensemble
from keeper import FLAGS, flags_of
from mock_keeper import mock_keeper

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

ROWS = 2000
CREATE_MAP = "CREATE TABLE map (key UInt64, value UInt64) ENGINE = KeeperMap('/map') PRIMARY KEY key"


def use_a_map(engine, between=lambda: None):
    def totals():
        return engine.query("SELECT count(), sum(value) FROM map").split()

    engine.query(CREATE_MAP)
    engine.query(f"INSERT INTO map SELECT number, 1 FROM numbers({ROWS})")
    assert engine.query("SELECT generateSerialID('ids') FROM numbers(3)").split() == ["0", "1", "2"]
    between()
    assert totals() == [str(ROWS), str(ROWS)]
    engine.query("ALTER TABLE map UPDATE value = 3 WHERE key % 2 = 0")
    assert totals() == [str(ROWS), str(2 * ROWS)]
    engine.query("ALTER TABLE map DELETE WHERE key % 2 = 1")
    assert totals() == [str(ROWS // 2), str(3 * ROWS // 2)]
    assert engine.query("SELECT generateSerialID('ids')") == "3"
    engine.query("DROP TABLE map SYNC")


@pytest.mark.parametrize("settings", ((), ("use_xid_64",), ("use_compression",), ("use_xid_64", "use_compression")),
                         ids=lambda settings: "+".join(settings) or "default")
def test_the_engine_works_through_the_loss_of_the_leader(tmp_path, settings):
    with Ensemble(tmp_path / "ensemble", config=LONG_HOLD) as ensemble:
        leader, followers = ensemble.await_roles()
        ensemble.eventually(lambda: flags_of(ensemble[followers[0]]) == FLAGS, "no flags")
        with clickhouse(tmp_path / "engine", [ensemble[n] for n in (*followers, leader)], *settings) as engine:
            use_a_map(engine, lambda: ensemble.kill(leader))
            assert engine.requests() < ROWS     # so it has used Keeper's operations
        assert not [path for path in ensemble.tree(followers[0]) if path.startswith("/maps/map/")]


def test_the_flags_save_more_than_half_of_the_requests(tmp_path):
    requests = {}
    for flags in ("false", "true"):
        with (Ensemble(tmp_path / flags, config={"zabd.keeperFeatureFlags": flags}) as ensemble,
              clickhouse(tmp_path / flags / "engine", ensemble.members.values()) as engine):
            ensemble.eventually(lambda: flags == "false" or flags_of(ensemble[1]), "no flags")
            engine.query("SELECT 1")
            began = time.monotonic()
            use_a_map(engine)
            requests[flags] = engine.requests()
            print(f"zabd.keeperFeatureFlags={flags}: {requests[flags]} requests, {time.monotonic() - began:.2f} s")
    assert requests["true"] < requests["false"] / 2


def test_a_map_is_read_in_batches_beyond_jute_maxbuffer(tmp_path):
    with harness.zabd(tmp_path / "server") as server, clickhouse(tmp_path / "engine", [server]) as engine:
        engine.query(CREATE_MAP)
        for first in range(0, 70_000, 5000):
            engine.query(f"INSERT INTO map SELECT number, 1 FROM numbers({first}, 5000)")
        assert engine.query("SELECT sum(value) FROM map") == "70000"
        engine.query("DROP TABLE map SYNC")
        assert engine.sessions() == 1


def fill_with_rows_of_10_kb(engine, rows):
    engine.query(CREATE_MAP.replace("value UInt64", "value String"))
    for first in range(0, rows, 90):
        engine.query(f"INSERT INTO map SELECT number, repeat('x', 10000) FROM numbers({first}, 90)")


def test_rows_are_deleted_from_a_map_of_more_than_32_mib(tmp_path):
    with harness.zabd(tmp_path / "server") as server, clickhouse(tmp_path / "engine", [server]) as engine:
        fill_with_rows_of_10_kb(engine, 3600)
        engine.query("ALTER TABLE map DELETE WHERE key < 10")
        assert (engine.query("SELECT count() FROM map"), engine.sessions()) == ("3590", 1)


def test_a_block_beyond_the_send_buffers_costs_no_session_and_is_read_without_multi_read(tmp_path):
    with (harness.zabd(tmp_path / "server", {"zabd.memoryMaxMiB": 256}) as server,
          clickhouse(tmp_path / "engine", [server]) as engine):
        fill_with_rows_of_10_kb(engine, 7200)
        with pytest.raises(QueryFailed):
            engine.query("ALTER TABLE map DELETE WHERE key < 10")
        assert engine.query("SELECT count() FROM map SETTINGS max_block_size = 1000") == "7200"
        assert engine.sessions() == 1
        server.write_config(**{"zabd.keeperFeatureFlags": "-multi_read"})
        server.restart()
        engine.query("ALTER TABLE map DELETE WHERE key < 10")
        assert engine.query("SELECT count() FROM map") == "7190"


def test_the_move_from_keeper_keeps_a_map_and_serial_numbers(tmp_path):
    def state(engine):
        return engine.query("SELECT key, value, _version FROM moved.map ORDER BY key")

    new = Ensemble(tmp_path / "new")
    with harness.zabd(tmp_path / "old") as old:
        with clickhouse(tmp_path / "engine", [old]) as engine:
            engine.query("CREATE DATABASE moved")
            engine.query(CREATE_MAP.replace("TABLE map", "TABLE moved.map"))
            engine.query(f"INSERT INTO moved.map SELECT number, 1 FROM numbers({ROWS})")
            engine.query("ALTER TABLE moved.map UPDATE value = 3 WHERE key % 2 = 0")
            engine.query("SELECT generateSerialID('ids') FROM numbers(1000)")
            before = state(engine)
            assert before.startswith("0\t3\t1\n1\t1\t0\n")
        programs = [os.path.dirname(os.environ[name]) for name in ("ZABD_BINARY", "ZABCTL_BINARY")]
        shell = {"cwd": tmp_path, "env": {**os.environ, "PATH": ":".join([*programs, os.environ["PATH"]])}}
        directories = [shlex.quote(str(member.data_dir)) for member in new.members.values()]
        with mock_keeper(old) as address:
            commands = manual.filled("".join(manual.blocks("compatibility.md#move-from-clickhouse-keeper")),
                                     {"keeper1:9181": address, "/var/lib/zabd": directories[0]})
            advice = harness.run("bash", "-ec", commands, **shell).splitlines()[-1]
    for directory in directories[1:]:
        harness.run("bash", "-ec", advice.replace(directories[0], directory), **shell)
    with new, clickhouse(tmp_path / "engine", new.members.values()) as engine:
        assert state(engine) == before
        assert engine.query("SELECT generateSerialID('ids')") == "1000"
        engine.query(f"INSERT INTO moved.map VALUES ({ROWS}, 1)")
        engine.query("ALTER TABLE moved.map DELETE WHERE value = 3")
        assert engine.query("SELECT count() FROM moved.map") == str(ROWS // 2 + 1)


def test_tracing_is_refused_with_its_remedy(tmp_path):
    setting = "pass_opentelemetry_tracing_context"
    with harness.zabd(tmp_path / "server") as server, clickhouse(tmp_path / "engine", [server], setting) as engine:
        with pytest.raises(QueryFailed):
            engine.query("SELECT generateSerialID('ids')")
        server.await_in_log(f"turn off {setting}")
