"""A server that starts heeds its archive, and data beside its directory."""

import os
import shutil

import pytest

import harness
import status_judge
from admin import admin_server
from backups import archiving, await_archived, create, zabctl, zabd
from ensemble import Ensemble
from every_kind import tree_of
from starts import put_back
from status_judge import await_in_status

pytestmark = pytest.mark.usefixtures("only_zabd")


@pytest.fixture(params=["directory", "bucket"])
def archive_keys(request, tmp_path):
    """For tmp_path / "archive"."""
    keys = archiving(tmp_path / "archive")
    if request.param == "directory":
        return keys
    (tmp_path / "rclone.conf").write_text("[store]\ntype = local\n")
    (tmp_path / "store.env").write_text(f"RCLONE_CONFIG={tmp_path / 'rclone.conf'}\n")
    return {"zabd.archive.store": f"rclone:store:{tmp_path / 'archive'}",
            "zabd.archive.environmentFile": tmp_path / "store.env"}


def with_archived_node(directory, keys):
    """A server that has lost its power."""
    server = admin_server(directory, keys)
    server.start()
    create(server, "/precious")
    zabctl(server, "archive", "now")
    server.kill()
    return server


def replace(directory, keys):
    with_restore = admin_server(directory, keys)
    zabd("restore", "--config", with_restore.config_file)
    with with_restore as successor:
        create(successor, "/of-the-successor")
        zabctl(successor, "archive", "now")


def test_a_standalone_server_waits_beside_its_former_data(tmp_path):
    with admin_server(tmp_path) as server:
        create(server, "/precious")
    shutil.move(server.data_dir / "zabd", server.data_dir / "zabd.old")
    server.write_config(dataLogDir=tmp_path / "log")
    server.launch()
    assert "initialize" not in await_in_status(server, "zabd.old has earlier data")
    assert server.http("GET", "/api/v1/tree/precious?linearizable=false").status == 503
    assert server.stop() == 0
    shutil.move(server.data_dir / "zabd.old", server.data_dir / "zabd")     # into the new one, by mistake
    server.launch()
    await_in_status(server, "zabd/zabd.old has earlier data")
    assert server.stop() == 0
    (server.data_dir / "zabd").rename(tmp_path / "empty")
    (tmp_path / "empty/zabd.old").rename(server.data_dir / "zabd")
    server.write_config(dataLogDir=None)
    with server:
        assert "/precious" in tree_of(server)


def test_an_emptied_server_waits_beside_its_archive_until_it_is_initialized(tmp_path, archive_keys):
    server = with_archived_node(tmp_path / "server", archive_keys)
    shutil.rmtree(server.data_dir / "zabd")
    server.launch()
    await_in_status(server, "zabd restore")
    server.kill()
    shutil.rmtree(server.data_dir / "zabd")
    (server.data_dir / "initialize").touch()
    with server:
        assert "/precious" not in tree_of(server)
        server.await_logged("locks and other ephemerals wait")


def test_one_members_archive_keeps_all_from_founding_an_ensemble(tmp_path):
    ensemble = Ensemble(tmp_path)
    ensemble[2].write_config(**archiving(tmp_path / "archive"))
    with ensemble:
        create(ensemble[2], "/precious")
        await_archived(ensemble[2], tmp_path / "archive")
        ensemble.kill_all()
        for number in ensemble.members:
            ensemble.wipe(number)
        ensemble.launch(1, 2, 3)
        assert "initialize" not in await_in_status(ensemble[1], "evidence of earlier data at server=2")
        await_in_status(ensemble[2], "its archive has earlier data")


def test_a_replaced_server_is_fenced_by_its_archive_for_good(tmp_path, archive_keys):
    former = with_archived_node(tmp_path / "former", archive_keys)
    replace(tmp_path / "successor", archive_keys)
    former.launch()
    await_in_status(former, "this server is fenced")
    former.kill()
    former.write_config(**dict.fromkeys(archive_keys))
    former.launch()
    await_in_status(former, "this server is fenced")
    former.kill()


def test_a_server_that_a_copy_has_replaced_archives_nothing_and_stays_refused(tmp_path):
    keys = archiving(tmp_path / "archive", logIntervalMs=3_600_000)
    former, moved = with_archived_node(tmp_path / "former", keys), admin_server(tmp_path / "moved", keys)
    put_back(former.data_dir, moved.data_dir, as_file_copy=True)
    create(former.start(), "/not-archived")
    former.kill()
    with moved:
        create(moved, "/of-the-copy")
        zabctl(moved, "archive", "now")
    archived = sorted((tmp_path / "archive").glob("2*"))
    for _ in range(2):
        former.launch()
        await_in_status(former, "If another server has taken over")
        assert former.stop() == 0
    assert sorted((tmp_path / "archive").glob("2*")) == archived


def test_a_replaced_server_serves_while_its_archive_is_away_and_stops_when_it_returns(tmp_path):
    keys = archiving(tmp_path / "archive")
    former = with_archived_node(tmp_path / "former", keys)
    replace(tmp_path / "successor", keys)
    shutil.move(tmp_path / "archive", tmp_path / "away")
    with former:
        create(former, "/written-meanwhile")
        shutil.move(tmp_path / "away", tmp_path / "archive")
        await_in_status(former, "this server is fenced")


def test_a_drill_with_productions_settings_leaves_production_alone(tmp_path, archive_keys):
    production = with_archived_node(tmp_path / "production", archive_keys)
    archived = sorted((tmp_path / "archive").glob("2*"))
    drill = admin_server(tmp_path / "drill", archive_keys)
    assert "this is a drill" in zabd("restore", "--config", production.config_file, "--to", drill.data_dir).stdout
    with drill:
        create(drill, "/of-the-drill")
        assert "these data are a drill" in zabctl(drill, "archive", "now", code=2).stderr
    assert sorted((tmp_path / "archive").glob("2*")) == archived
    with production:
        status_judge.judge([production], green=True)


def test_a_drill_archives_into_a_directory_of_its_own(tmp_path):
    production = with_archived_node(tmp_path / "production", archiving(tmp_path / "archive"))
    drill = admin_server(tmp_path / "drill", archiving(tmp_path / "own"))
    zabd("restore", "--from", tmp_path / "archive", "--to", drill.data_dir, "--drill")
    with drill:
        zabctl(drill, "archive", "now")
    assert "/precious" in tree_of(production.start())
    production.kill()


def test_production_outlives_a_restore_that_nobody_called_a_drill(tmp_path):
    keys = archiving(tmp_path / "archive")
    with with_archived_node(tmp_path / "production", keys) as production:
        replace(tmp_path / "drill", keys)
        create(production, "/later")
    with production:
        assert "/later" in tree_of(production)


def test_a_first_start_does_without_its_archive(tmp_path):
    (tmp_path / "not-mounted").mkdir()
    with harness.zabd(tmp_path, {"zabd.archive.directory": tmp_path / "not-mounted" / "archive"}) as server:
        create(server, "/a")
        server.await_logged("not-mounted/archive: could not be read")


def test_a_first_start_grants_locks_before_it_has_created_the_archive_beside_its_data(tmp_path):
    with harness.zabd(tmp_path, {"zabd.archive.directory": tmp_path / "archive"}) as server:
        assert server.data_dir.parent == tmp_path
        harness.run(os.environ["ZABCTL_BINARY"], "--server", server.address, "lock", "/job", "--", "true")
        assert "could not be read" not in server.log_text()
