"""What a start makes of its directories: recorded members, stray files, a late disk, and files that root has made."""

import os
import pathlib
import shutil
import tempfile
from collections.abc import Iterator

import pytest

import harness
import releases
from backups import archiving, await_archived, create, run, zabd
from ensemble import Ensemble
from every_kind import tree_of
from test_adoption import RECORDED

pytestmark = pytest.mark.usefixtures("only_zabd")


def without(*numbers: int) -> dict[str, None]:
    return {f"server.{number}": None for number in numbers}


def roll(ensemble: Ensemble, **keys: object) -> None:
    for number in ensemble.awake():
        ensemble.stop(number)
        ensemble[number].write_config(**keys)
        ensemble.launch(number)
        ensemble.await_all_in()


def test_a_member_starts_alone_only_on_purpose(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, observers=1, standaloneEnabled="false") as ensemble:
        create(ensemble[1], "/kept")
        for number, member in ensemble.members.items():
            member.write_config(**without(*(ensemble.others(1) if number == 1 else ensemble.members)), peerType=None)
            assert "leaves out a quorum" in zabd("--check", member.config_file, code=2).stderr
        assert "leaves out a quorum" in zabd("--take-over", ensemble[1].config_file, code=2).stderr
        ensemble.stop(1)
    for member in ensemble.members.values():
        assert "server.1 server.2 server.3, and" in zabd(member.config_file, code=2).stderr
    (ensemble[1].data_dir / "zabd/members").unlink()
    with ensemble[1] as alone:
        assert "/kept" in tree_of(alone)


def test_members_that_never_had_a_quorum_are_not_recorded(tmp_path: pathlib.Path) -> None:
    server = Ensemble(tmp_path)[1]
    server.launch()
    with server:
        server.await_in_log("cannot reach server=2")
    server.write_config(**without(1, 2, 3))
    with server:
        create(server, "/written")


def test_rolling_restarts_shrink_an_ensemble_to_a_standalone_server_and_grow_it(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path) as ensemble:
        keys = dict(line.split("=") for line in ensemble[1].config_file.read_text().splitlines())
        create(ensemble[1], "/kept")
        roll(ensemble, reconfigEnabled="true")
        roll(ensemble, reconfigEnabled="false")
        ensemble.stop(3)
        roll(ensemble, **without(3))
        # A member serves before it has erased the former list, which would keep it from starting alone.
        ensemble.eventually(lambda: "server.3" not in (ensemble[1].data_dir / "zabd/members").read_text(),
                            "the former list stays")
        ensemble.kill_all()
        ensemble[1].write_config(**without(2))
        with ensemble[1] as alone:
            create(alone, "/alone")
        ensemble.wipe(2)
        ensemble.wipe(3)
        ensemble[1].write_config(**{"server.2": keys["server.2"]})
        ensemble.launch(1, 2)
        ensemble.await_all_in()
        roll(ensemble, **{"server.3": keys["server.3"]})
        ensemble.launch(3)
        ensemble.await_all_in()
        assert {"/kept", "/alone"} <= set(ensemble.tree(3))


@pytest.mark.previous_release
@pytest.mark.parametrize("reconfig", ["false", "true"])
def test_the_previous_release_starts_on_recorded_members(tmp_path: pathlib.Path, reconfig: str) -> None:
    program = releases.program_of(releases.PREVIOUS)
    with Ensemble(tmp_path) as ensemble:
        create(ensemble[1], "/kept")
        for member in ensemble.members.values():
            member.use_program(program)
        roll(ensemble, reconfigEnabled=reconfig)
        assert "/kept" in ensemble.tree(1)


def litter(*directories: pathlib.Path) -> None:
    for directory in directories:
        for name in ("version-2", "lost+found/#12", "copy.tmp/more", "empty"):
            (directory / name).mkdir(parents=True, exist_ok=True)
        for name in ("version-2/README", ".nfs0001", ".myid.swp", "myid~", "#myid#", "zookeeper_server.pid",
                     "0000000000000001.log.bak"):
            (directory / name).write_text("stray")


def test_stray_files_prevent_no_start_restore_or_import(tmp_path: pathlib.Path) -> None:
    data, log, archive = tmp_path / "data", tmp_path / "log", tmp_path / "archive"
    server = harness.zabd(tmp_path, archiving(archive), dataLogDir=log)
    with server:
        create(server, "/kept")
        await_archived(server, archive)
    litter(data, log, data / "zabd", log / "zabd", data / "zabd/checkpoint", log / "zabd/log")
    zabd("--check", server.config_file)
    with server:
        assert "/kept" in tree_of(server)
    for root in (data, log):
        shutil.rmtree(root / "zabd")
    zabd("restore", "--from", archive, "--to", data, "--log-to", log)
    with server:
        assert "/kept" in tree_of(server)
    shutil.rmtree(data / "zabd")
    zabd("import", "--from", RECORDED, "--to", data)
    with harness.zabd(tmp_path, skipACL="yes") as imported:
        assert len(tree_of(imported)) > 10


def test_a_log_disk_that_is_not_mounted_is_left_empty_and_worth_a_retry(tmp_path: pathlib.Path) -> None:
    log = tmp_path / "log"
    with harness.zabd(tmp_path, dataLogDir=log) as server:
        create(server, "/kept")
    disk = log.rename(tmp_path / "disk")
    for _ in ("below the mount point", "the mount point itself"):
        files = sorted(tmp_path.rglob("*"))
        for arguments in ((server.config_file,), ("--check", server.config_file)):
            assert "Is its disk mounted?" in zabd(*arguments, code=1).stderr
        assert sorted(tmp_path.rglob("*")) == files
        log.mkdir(exist_ok=True)
    disk.rename(log)
    with server:
        assert "/kept" in tree_of(server)


SERVICE = 54321


@pytest.fixture
def public() -> Iterator[pathlib.Path]:
    """A directory of root that other users can reach. Its `data` belongs to the service."""
    with tempfile.TemporaryDirectory() as name:
        top = pathlib.Path(name)
        top.chmod(0o755)
        (top / "data").mkdir()
        try:
            os.chown(top / "data", SERVICE, SERVICE)
        except OSError:
            pytest.skip("needs root")
        yield top


def owners(*roots: pathlib.Path) -> set[int]:
    return {path.lstat().st_uid for root in roots for path in (root, *root.rglob("*"))}


def test_root_leaves_files_that_the_service_can_use(public: pathlib.Path, tmp_path: pathlib.Path) -> None:
    data, log, archive = public / "data", public / "new/log", tmp_path / "archive"
    with harness.zabd(tmp_path, archiving(archive)) as source:
        create(source, "/kept")
        await_archived(source, archive)
    command = ["setpriv", f"--reuid={SERVICE}", f"--regid={SERVICE}", "--clear-groups", harness.zabd_binary()]
    server = harness.Server(public, command, {"dataLogDir": log, "admin.enableServer": "false"})
    server.config_file.chmod(0o644)
    for arguments in (("restore", "--from", archive, "--to", data, "--log-to", log),
                      ("recover", "--yes", "--members", server.config_file)):
        zabd(*arguments)
        assert owners(data, log.parent) == {SERVICE}
        os.chown(log, 0, 0)     # as the mount point of a new disk
        log.chmod(0o755)
        run(*command, "--check", server.config_file)
        with server:
            assert "/kept" in tree_of(server)
        os.chown(log, SERVICE, SERVICE)
    zabd("import", "--from", RECORDED.with_name("ensemble-truncated"), "--to", data / "imported")
    assert owners(data / "imported", data / "imported/myid") == {SERVICE}


def test_root_gives_away_nothing_that_a_link_points_to(public: pathlib.Path) -> None:
    data, other = public / "data", public / "other"
    zabd("import", "--from", RECORDED.with_name("ensemble-truncated"), "--to", data)
    assert owners(data) == {SERVICE}
    litter(other)
    (data / "zabd/symbolic").symlink_to(other)
    (data / "zabd/hard").hardlink_to(other / "myid~")
    zabd("recover", "--yes", "--members", data)
    assert owners(other) == {0}


def test_a_mount_point_in_place_of_the_log_starts_no_repair(public: pathlib.Path) -> None:
    command = ["setpriv", f"--reuid={SERVICE}", f"--regid={SERVICE}", "--clear-groups", harness.zabd_binary()]
    server = harness.Server(public, command, {"admin.enableServer": "false"})
    server.config_file.chmod(0o644)
    with server:
        create(server, "/kept")
    log = server.data_dir / "zabd/log"
    disk = log.rename(public / "disk")
    log.mkdir(0o755)
    for words, code in (("", 3), ("--check", 3), ("recover --yes --members", 2)):
        assert f"{log}: cannot write" in run(*command, *words.split(), server.config_file, code=code).stderr
    disk.rename(log)
    with server:
        assert "/kept" in tree_of(server)
    assert not any(public.rglob("quarantine-*"))


def test_a_log_that_returns_after_a_repair_is_kept(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path) as ensemble:
        create(ensemble[1], "/kept")
        ensemble.stop(1)
        log, = (ensemble[1].data_dir / "zabd").glob("log*")
        disk = log.rename(tmp_path / "disk")
        segments = {path.name for path in disk.iterdir()}
        ensemble.launch(1)
        ensemble.await_all_in()
        ensemble.stop(1)
        disk.rename(log)
        ensemble.launch(1)
        ensemble.await_all_in()
    assert {path.name for path in log.parent.glob(f"quarantine-*/{log.name}/*")} == segments
