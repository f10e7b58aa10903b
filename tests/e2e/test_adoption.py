"""zabd starts on the data directory of a stopped ZooKeeper server."""

import pathlib
import shutil

import pytest

import harness
import wire
from backups import archiving, await_archived, create, flip, zabd
from ensemble import Ensemble
from every_kind import LIVES_MS, tree_of, write_every_kind
from mixed import SETTINGS, differences

pytestmark = pytest.mark.usefixtures("only_zabd")

RECORDED = pathlib.Path(__file__).parents[1] / "vectors/zookeeper-3.8-data/standalone"
FENCE = "log.+7fffffffffffffff"


def files_of_zookeeper(directory: pathlib.Path) -> dict[pathlib.Path, bytes]:
    return {path: path.read_bytes() for path in directory.rglob("version-2/*") if path.name != FENCE}


def check_zookeeper_cannot_start(java: harness.Server) -> None:
    with pytest.raises(harness.ServerFailed, match="magic number|No snapshot found|has log files"):
        java.start()


@pytest.mark.full
def test_there_and_back_and_there_again(tmp_path: pathlib.Path) -> None:
    keys: dict[str, object] = {**SETTINGS, "dataDir": tmp_path / "data", "dataLogDir": tmp_path / "log"}
    java, ours = harness.zookeeper(tmp_path / "java", keys), harness.zabd(tmp_path / "ours", keys)
    with java:
        assert f"as process {java.pid}" in zabd(ours.config_file, code=3).stderr
        importing = ("import", "--from", tmp_path / "data", "--log-from", tmp_path / "log", "--to", tmp_path / "new")
        assert f"as process {java.pid}" in zabd(*importing, code=3).stderr
        with wire.open_session(java, timeout_ms=LIVES_MS) as link:
            write_every_kind(link)
        nodes = tree_of(java)
    files = files_of_zookeeper(tmp_path)
    assert "migrates in place" in zabd("--check", ours.config_file).stderr
    assert [path.name for path in ours.data_dir.iterdir()] == ["version-2"]

    with ours:
        assert differences(tree_of(ours), nodes) == []
        ours.await_in_log("(?s)migrated the data of ZooKeeper.*go back")
        create(ours, "/of-zabd")
        assert "/of-zabd" in tree_of(ours.restart())
    check_zookeeper_cannot_start(java)
    assert files_of_zookeeper(tmp_path) == files

    for fence in tmp_path.rglob(FENCE):
        fence.unlink()
    with java:
        create(java, "/of-java")
    assert "since the migration" in zabd(ours.config_file, code=3).stderr
    for root in ("data", "log"):
        shutil.rmtree(tmp_path / root / "zabd")
    with ours:
        assert "/of-java" in tree_of(ours)


@pytest.mark.full
@pytest.mark.parametrize("past", ["in-place", "by-0.6.0", "by-script-0.6.0", "files-deleted", "import", "restore"])
def test_zookeeper_gets_zabds_directory_only_through_an_export(tmp_path: pathlib.Path, past: str) -> None:
    keys: dict[str, object] = {**SETTINGS, "dataDir": tmp_path / "data"}
    java, ours = harness.zookeeper(tmp_path / "java", keys), harness.zabd(tmp_path / "ours", keys)
    old = ours.data_dir / "version-2"
    if past == "import":
        zabd("import", "--from", RECORDED, "--to", ours.data_dir)
        check_zookeeper_cannot_start(java)
    else:
        shutil.copytree(RECORDED, ours.data_dir)
        ours.start().stop()
    if past.endswith("0.6.0"):
        (old / FENCE).unlink()
    if past == "by-script-0.6.0":
        old.rename(old.with_name("version-2.zookeeper"))
        (ours.data_dir / "zabd-adopted").unlink()
    if past == "files-deleted":
        shutil.rmtree(old)
    if past == "restore":
        with harness.zabd(tmp_path / "source", archiving(tmp_path / "archive")) as source:
            create(source, "/archived")
            await_archived(source, tmp_path / "archive")
        zabd("restore", "--config", ours.config_file, "--from", tmp_path / "archive")
        check_zookeeper_cannot_start(java)
    with ours:
        create(ours, "/later")
        ours.kill()
    check_zookeeper_cannot_start(java)
    with ours:
        assert "/later" in tree_of(ours)

    former = ours.data_dir.rename(tmp_path / "former")
    zabd("export", "--from", former, "--to", ours.data_dir)
    with java:
        assert "/later" in tree_of(java)


def test_an_import_refuses_a_log_that_another_process_writes(tmp_path: pathlib.Path) -> None:
    """As a ZooKeeper in another container does."""
    source = shutil.copytree(RECORDED, tmp_path / "source")
    importing = ("import", "--from", source, "--to", tmp_path / "new")
    with open(source / "version-2/log.32", "ab"):
        assert "log.32 is open for writing" in zabd(*importing, code=3).stderr
    zabd(*importing)


def test_damage_or_a_used_port_leaves_the_directory_as_it_is(tmp_path: pathlib.Path) -> None:
    server = harness.zabd(tmp_path)
    shutil.copytree(RECORDED, server.data_dir)
    with harness.zabd(tmp_path / "other", clientPort=server.port):
        assert "ZooKeeper may still run" in zabd(server.config_file, code=3).stderr
    flip(server.data_dir / "version-2/log.32", b"/")
    assert "log.32" in zabd(server.config_file, code=3).stderr
    assert [path.name for path in server.data_dir.iterdir()] == ["version-2"]


def test_an_interrupted_import_is_repeated_and_unrelated_data_are_refused(tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, SETTINGS) as server:
        empty = tree_of(server)
    shutil.copytree(RECORDED, server.data_dir, dirs_exist_ok=True)
    assert "not known which are newer" in zabd(server.config_file, code=3).stderr
    (server.data_dir / "zabd-adopted").write_text("")
    with server:
        assert len(tree_of(server)) > len(empty)


def test_zookeepers_old_files_never_replace_later_writes(tmp_path: pathlib.Path) -> None:
    server = harness.zabd(tmp_path, SETTINGS)
    shutil.copytree(RECORDED, server.data_dir)
    with server:
        create(server, "/later")
    shutil.rmtree(server.data_dir / "zabd")
    assert "zabd/ is missing" in zabd(server.config_file, code=3).stderr

    (server.data_dir / "zabd-adopted").write_text("")
    shutil.rmtree(server.data_dir / "version-2")
    with server:
        create(server, "/later")
    shutil.copytree(RECORDED, server.data_dir, dirs_exist_ok=True)
    assert "has data of both" in zabd(server.config_file, code=3).stderr


@pytest.mark.full
def test_members_change_over_one_by_one(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, "zookeeper") as ensemble:
        for number in (*ensemble.followers(), ensemble.leader()):
            create(ensemble[number], f"/{number}")
            ensemble.become(number, "zabd", keeps_files=True)
            ensemble.launch(number)
            ensemble.await_all_in()
            ensemble[number].await_in_log("migrated the data of ZooKeeper")
        ensemble.kill(1)
        shutil.rmtree(ensemble[1].data_dir / "zabd")
        ensemble.launch(1)
        ensemble[1].await_in_log("this member starts empty")
        ensemble.await_converged()
        assert set(ensemble.tree(1)) == {"/", "/1", "/2", "/3"}


def test_nodes_above_the_size_limit_are_reported_however_they_arrive(tmp_path: pathlib.Path) -> None:
    warning = "jute.maxbuffer=1048575: nodes=1. The largest is named 'large' and has 1100000 bytes"
    raised = {"jute.maxbuffer": 2_000_000}
    with harness.zabd(tmp_path / "source", raised) as source:
        create(source, "/large", data=bytes(1_100_000))
    ensemble = Ensemble(tmp_path)
    zabd("export", "--from", source.data_dir, "--to", ensemble[1].data_dir)
    assert warning in zabd("import", "--from", ensemble[1].data_dir, "--to", ensemble[2].data_dir).stdout
    ensemble[2].write_config(**raised)
    with ensemble:
        ensemble[1].await_in_log(warning)       # in place
        ensemble[3].await_in_log(warning)       # in a snapshot
        ensemble.stop(2)
    assert "too large" not in ensemble[2].log_text()
