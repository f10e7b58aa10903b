"""The data, backups and exports of every release open, and the zoo.cfg and HTTP routes of 0.6.0 work (releases.py)."""

import json
import pathlib

import pytest

import harness
import namespaces
import releases
import wire
from admin import admin_server
from backups import lasting, restored_tree, session, zabd
from every_kind import LIVES_MS, tree_of
from mixed import differences
from releases import each
from wire import Op


@pytest.fixture(autouse=True)
def _of_zabd(only_zabd: None) -> None:
    pass


def check_opened(server: harness.Server, expected: dict) -> None:
    """All nodes are there, and the session that was open can be gone on with, and ended."""
    found = differences(tree_of(server), releases.nodes_from_json(expected["nodes"]))
    assert found == [], "\n".join(found)
    session_id, password = expected["session"][0], bytes.fromhex(expected["session"][1])
    with wire.open_session(server, timeout_ms=LIVES_MS, session_id=session_id, password=password) as link:
        assert link.session.session_id == session_id
        link.result(Op.CREATE, wire.create("/later"))
        link.result(Op.CLOSE_SESSION)
    nodes = tree_of(server)
    assert "/later" in nodes and "/leased" not in nodes


def check_restored(file: pathlib.Path, directory: pathlib.Path) -> None:
    source = directory / "source"
    releases.unpack(file, source)
    zabd("verify", source)
    expected = releases.nodes_from_json(json.loads((source / "nodes.json").read_text()))
    assert lasting(restored_tree(source, directory / "new", config=releases.CONFIG)) == lasting(expected)


@each("*lone.tar.xz")
def test_the_data_of_a_lone_server_open_whole(file: pathlib.Path, tmp_path: pathlib.Path) -> None:
    with releases.lone_server(tmp_path, file) as server:
        check_opened(server, releases.shown_of(file))
        server.restart()
        assert "/later" in tree_of(server)


@each("*member.tar.xz")
def test_the_data_of_a_member_open_whole(file: pathlib.Path, tmp_path: pathlib.Path) -> None:
    with releases.ensemble_with(tmp_path, file) as ensemble:
        check_opened(ensemble[1], releases.shown_of(file))
        ensemble.await_converged(node_by_node=False)


@pytest.mark.skipif(not namespaces.available(), reason="needs root and ip, for a network of its own")
@each("reconfigured.tar.xz")
def test_changed_members_open_with_the_data(file: pathlib.Path, tmp_path: pathlib.Path) -> None:
    expected = releases.shown_of(file)
    with releases.reconfigured_with(tmp_path, file, expected["first_lines"]) as server:
        assert releases.members_of(server) == expected["members"]
        check_opened(server, expected)


@each("export*.jsonl")
def test_an_export_is_imported(file: pathlib.Path, tmp_path: pathlib.Path) -> None:
    def contents(server: harness.Server) -> dict[str, object]:
        """The first releases exported null data as empty."""
        return {path: (data or b"", acl) for path, (data, _, acl) in tree_of(server).items()}

    with harness.zabd(tmp_path / "old", releases.CONFIG) as old, harness.zabd(tmp_path / "new", releases.CONFIG) as new:
        with session(old) as link:
            releases.write_exported_tree(link)
        assert "warning" not in releases.zabctl(new.address, "import", "/", "-f", file).stderr
        assert contents(new) == contents(old)
        assert "n-0000000006" in releases.zabctl(new.address, "create", "-s", "/plain/n-").stdout


@each("backup.tar.xz")
def test_a_backup_is_restored(file: pathlib.Path, tmp_path: pathlib.Path) -> None:
    check_restored(file, tmp_path)


@each("archive.tar.xz")
def test_an_archive_is_restored(file: pathlib.Path, tmp_path: pathlib.Path) -> None:
    check_restored(file, tmp_path)


@each("configs/*.cfg")
def test_a_configuration_file_means_what_it_meant(file: pathlib.Path, tmp_path: pathlib.Path) -> None:
    then = json.loads((file.parent / "settings.json").read_text())[file.name]
    now = releases.settings(file, tmp_path / "server")
    assert {key: now.get(key) for key in then} == then


@each("routes.txt")
def test_each_http_route_answers_as_it_did(file: pathlib.Path, tmp_path: pathlib.Path) -> None:
    lines = file.read_text().splitlines()
    routes = [line.split(" ", 3) for line in lines if not line.startswith("#")]
    with admin_server(tmp_path, config={**releases.CONFIG, "audit.enable": "true"}) as server:
        for method, target, status, *body in routes:
            answer = server.http(method, target, body=json.loads(body[0]) if body else None)
            assert answer.status == int(status), f"{method} {target}: {answer}"
