"""Tenants outlive every way in which a state is stored or moved, and no server that cannot enforce them gets at it."""

import os
import pathlib
import subprocess
import sys

import pytest

import harness
import releases
import wire
from admin import admin_server
from backups import archiving, await_archived, create, run, zabctl, zabd, zxid_of
from changing import ChangingEnsemble, as_super
from ensemble import Ensemble
from mixed import SETTINGS, ZABD, ZOOKEEPER, MixedEnsemble, needs_java
from waiting import eventually, throughout
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

MIGRATE = pathlib.Path(__file__).parents[2] / "scripts/migrate"
RECORDS = "/zookeeper/zabd_tenants"
REFUSED = "is refused: it runs ZooKeeper or zabd 0.6, which cannot enforce"


def try_to_add(server: harness.Server) -> Err:
    with as_super(server) as link:
        link.call(Op.CREATE, wire.create(RECORDS))
        return link.call(Op.CREATE, wire.create(f"{RECORDS}/team", b"subtree=/team\n")).err


def add(server: harness.Server) -> None:
    """A tenant that admits nobody, with an open node. Members announce themselves within a second."""
    create(server, "/team", "/team/secret")
    eventually(lambda: try_to_add(server) == Err.OK, server.log_text)


def remove(server: harness.Server) -> None:
    with as_super(server) as link:
        link.result(Op.MULTI, wire.multi([(Op.SET_DATA, wire.set_data(f"{RECORDS}/team", b"subtree=/team\n")),
                                          (Op.DELETE, wire.delete(f"{RECORDS}/team"))]))


def is_marked(server: harness.Server) -> bool:
    return not (server.data_dir / "zabd/format").read_text().startswith("version 2\n")


def anonymous_read(server: harness.Server) -> Err:
    with wire.open_session(server) as link:
        link.result(Op.SYNC, wire.sync("/"))
        return link.call(Op.GET_DATA, wire.get_data("/team/secret")).err


def check_guarded(server: harness.Server) -> None:
    assert is_marked(server)
    assert anonymous_read(server) == Err.NO_AUTH
    with as_super(server) as link:
        link.result(Op.GET_DATA, wire.get_data("/team/secret"))


def contents(directory: pathlib.Path) -> dict[pathlib.Path, bytes]:
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


# --- stored and moved states ---


@pytest.mark.parametrize("split", (False, True), ids=("one-directory", "with-dataLogDir"))
def test_a_tenant_survives_a_kill_a_hot_restart_a_repair_and_a_recovery(tmp_path: pathlib.Path, split: bool) -> None:
    with harness.zabd(tmp_path, {**SETTINGS, "dataLogDir": tmp_path / "log" if split else None}) as server:
        add(server)
        server.kill()
        check_guarded(server.start())       # from the log
        server.replace()
        check_guarded(server)
        check_guarded(server.restart())     # from the checkpoint
        (server.data_dir / "zabd/format").unlink()
        server.await_in_log("(?s)written anew from memory.*binding to port")
        check_guarded(server.restart())
        server.stop()
        zabd("recover", "--yes", "--members", server.config_file)
        assert is_marked(server)
        check_guarded(server.start())
        remove(server)
        server.stop()
        assert not is_marked(server)
        assert anonymous_read(server.start()) == Err.OK


def test_a_restore_has_the_tenants_of_its_moment(tmp_path: pathlib.Path) -> None:
    archive, backups = tmp_path / "archive", tmp_path / "backups"
    with admin_server(tmp_path / "source", {**SETTINGS, **archiving(archive)}) as server:
        await_archived(server, archive)
        add(server)
        guarded = zxid_of(server)
        zabctl(server, "backup", backups)
        remove(server)
        await_archived(server, archive)
    zabd("verify", archive)
    sources: dict[str, list] = {"backup": [backups], "moment": [archive, "--zxid", hex(guarded)], "end": [archive]}
    for name, source in sources.items():
        has_tenant = name != "end"
        restored = harness.zabd(tmp_path / name, SETTINGS)
        zabd("restore", "--to", restored.data_dir, "--from", *source)
        assert is_marked(restored) == has_tenant
        with restored:
            assert anonymous_read(restored) == (Err.NO_AUTH if has_tenant else Err.OK)


def test_an_empty_member_gets_the_tenants_with_its_snapshot(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, config=SETTINGS) as ensemble:
        add(ensemble[1])
        for number in ensemble.members:     # each writes its checkpoint
            ensemble.stop(number)
        ensemble.wipe(1)
        ensemble.launch(1, 2, 3)
        ensemble.await_all_in()
        ensemble[1].await_in_log("with a snapshot up to")
        check_guarded(ensemble[1])


def test_tenants_are_not_exported_to_zookeeper(tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path / "server", SETTINGS) as server:
        add(server)
        server.kill()
        export = ("export", "--from", server.data_dir, "--to", tmp_path / "exported")
        assert "has tenants, which ZooKeeper cannot enforce" in zabd(*export, code=2).stderr
        assert not (tmp_path / "exported/version-2").exists()
        remove(server.start())
    zabd(*export)


def test_the_way_back_to_zookeeper_is_refused_before_a_member_is_stopped(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, config=SETTINGS) as ensemble:
        member = ensemble[ensemble.await_roles()[1][0]]
        add(member)
        refused = run(sys.executable, MIGRATE, "to-zookeeper", member.config_file, "--zabd", harness.zabd_binary(),
                      "--stop", "false", "--start", "false", "--go", code=1)
        assert "has tenants, which ZooKeeper cannot enforce" in refused.stderr


# --- 0.6.0 ---


@pytest.fixture(scope="module")
def old_program() -> pathlib.Path:
    return releases.program_of("0.6.0")


@pytest.mark.previous_release
def test_0_6_0_refuses_a_directory_until_its_last_tenant_is_removed(old_program: pathlib.Path,
                                                                    tmp_path: pathlib.Path) -> None:
    def refusal(*arguments: object) -> str:
        done = subprocess.run([old_program, *map(str, arguments)], capture_output=True, text=True, timeout=60)
        assert done.returncode != 0
        return done.stdout + done.stderr

    said = "zabd 0.7 or later, until all tenants are removed; if they are, start 0.7 once more"
    with harness.zabd(tmp_path / "server", {**SETTINGS, **archiving(tmp_path / "archive")}) as server:
        add(server)
        await_archived(server, tmp_path / "archive")
        assert said in refusal("--take-over", server.config_file)
        check_guarded(server)
        server.kill()
        before = contents(server.data_dir)
        assert said in refusal(server.config_file)
        assert said in refusal("recover", "--yes", "--members", server.config_file)
        assert said in refusal("export", "--from", server.data_dir, "--to", tmp_path / "exported")
        assert contents(server.data_dir) == before
        assert "has format 2" in refusal("restore", "--from", tmp_path / "archive", "--to", tmp_path / "restored")

        remove(server.start())
        eventually(lambda: not is_marked(server))
        server.use_program(old_program)
        server.replace()
        assert anonymous_read(server) == Err.OK
        create(server.restart(), "/later")
        await_archived(server, tmp_path / "archive")


@pytest.mark.previous_release
def test_0_6_0_restores_no_backup_with_tenants(old_program: pathlib.Path, tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path / "source", SETTINGS) as server:
        add(server)
        zabctl(server, "backup", tmp_path / "with")
        remove(server)
        eventually(lambda: not is_marked(server))
        zabctl(server, "backup", tmp_path / "without")
    run(old_program, "restore", "--from", tmp_path / "without", "--to", tmp_path / "one")
    refused = run(old_program, "restore", "--from", tmp_path / "with", "--to", tmp_path / "other", code=3)
    assert "has format 2, but this version reads 1" in refused.stderr


def check_that_it_blocks_tenants(ensemble: Ensemble, old: int) -> None:
    ensemble.await_all_in()
    for number in ensemble.others(old):
        assert try_to_add(ensemble[number]) == Err.BAD_ARGUMENTS
    reason = f"server={old} runs ZooKeeper or zabd 0.6, which cannot enforce tenants"
    eventually(lambda: reason in ensemble.logs(), ensemble.logs)


def check_that_it_waits_for_the_last_tenant(ensemble: Ensemble, old: int) -> None:
    ensemble.launch(old)
    leader = ensemble[ensemble.await_leader()]
    leader.await_in_log(f"server={old} {REFUSED}")
    status = [os.environ["ZABCTL_BINARY"], "--server", leader.address, "status"]
    eventually(lambda: f"server={old} {REFUSED}" in subprocess.run(status, capture_output=True, text=True).stdout)
    create(leader, "/meanwhile")
    throughout(1, lambda: ensemble.mode(old) is None, ensemble.logs)
    assert not any(b"/team/secret" in data or b"subtree=" in data for data in contents(ensemble[old].data_dir).values())
    remove(leader)
    ensemble.await_all_in()
    assert anonymous_read(ensemble[old]) == Err.OK


@pytest.mark.previous_release
@pytest.mark.parametrize("old", (1, 3), ids=("a-follower", "the-leader"))
def test_0_6_0_never_serves_beside_a_tenant(old_program: pathlib.Path, old: int, tmp_path: pathlib.Path) -> None:
    ensemble = Ensemble(tmp_path, config=SETTINGS)
    ensemble[old].use_program(old_program)
    with ensemble:
        check_that_it_blocks_tenants(ensemble, old)
        ensemble.stop(old)
        ensemble[old].use_program(harness.zabd_binary())
        ensemble.launch(old)
        ensemble.await_all_in()
        ensemble.stop(old)      # it has announced itself, and misses the tenant
        add(ensemble[ensemble.await_leader()])
        ensemble[old].use_program(old_program)
        check_that_it_waits_for_the_last_tenant(ensemble, old)


@pytest.mark.previous_release
def test_0_6_0_is_not_added_to_the_members(old_program: pathlib.Path, tmp_path: pathlib.Path) -> None:
    with ChangingEnsemble(tmp_path, dict.fromkeys((1, 2, 3), ZABD)) as ensemble:
        leader = ensemble[ensemble.await_leader()]
        add(leader)
        line = ensemble.newcomer(4, starts=False)
        ensemble[4].use_program(old_program)
        ensemble.launch(4)
        leader.await_in_log(f"server=4 {REFUSED}")
        assert ensemble.reconfig(joining=line) == Err.BAD_ARGUMENTS
        assert "must run zabd 0.7 or later" in ensemble.zabctl("members", "add", line, code=1)
        assert 4 not in ensemble.lines()


# --- ZooKeeper ---


@needs_java
@pytest.mark.parametrize("old", (1, 3), ids=("a-follower", "the-leader"))
def test_zookeeper_never_serves_beside_a_tenant(old: int, tmp_path: pathlib.Path) -> None:
    with MixedEnsemble(tmp_path, {number: ZOOKEEPER if number == old else ZABD for number in (1, 2, 3)}) as ensemble:
        check_that_it_blocks_tenants(ensemble, old)
        ensemble.become(old, ZABD)
        ensemble.launch(old)
        add(ensemble[ensemble.await_all_in()])
        ensemble.become(old, ZOOKEEPER)
        check_that_it_waits_for_the_last_tenant(ensemble, old)
