"""zabctl backup, zabd verify and zabd restore; ZooKeeper's commands snapshot and restore (hazard Z-52)."""

import concurrent.futures
import json
import os
import pathlib
import shutil
import time
from collections.abc import Iterator

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_digest_acl_credential

import harness
import wire
from admin import OPERATOR, READER, WithAdmin, admin_server
from admin_ensemble import AdminEnsemble
from backups import create, flip, lasting, restored_tree, run, session, zabctl, zabd, zxid_of
from bad_disks import BadDiskEnsemble
from every_kind import LIVES_MS, tree_of, write_every_kind
from mixed import SETTINGS
from small_disk import SmallDisk
from waiting import SECONDS, eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

ROOT_USER = {"zabd.admin.operators": make_digest_acl_credential("root", "root_passwd")}
LOGIN = ("-H", "Authorization: digest root:root_passwd")
FILE = {"Content-Type": "application/octet-stream"}


@pytest.fixture
def server(tmp_path: pathlib.Path) -> Iterator[WithAdmin]:
    with admin_server(tmp_path / "server", {**SETTINGS, **ROOT_USER}) as running:
        with wire.open_session(running, timeout_ms=LIVES_MS) as link:
            write_every_kind(link)
        yield running


def test_a_backup_has_all_that_was_acknowledged(server: WithAdmin, tmp_path: pathlib.Path) -> None:
    zabctl(server, "backup", tmp_path / "backups")
    create(server, "/last")
    nodes = tree_of(server.server)
    saved = json.loads(zabctl(server, "--json", "backup", tmp_path / "backups").stdout)
    assert os.stat(saved["file"]).st_mode & 0o077 == 0
    assert f"zxid={saved['zxid']} " in zabd("verify", tmp_path / "backups").stdout

    restored = restored_tree(tmp_path / "backups", tmp_path / "restored", "--log-to", tmp_path / "log",
                             config=SETTINGS, dataLogDir=tmp_path / "log")
    assert lasting(restored) == lasting(nodes)
    assert "/leased" in nodes and "/leased" not in restored


@pytest.mark.parametrize("sole_voter", [False, True])
def test_a_single_server_moves_its_log_by_a_restore(tmp_path: pathlib.Path, sole_voter: bool) -> None:
    """As in operations.md#move-the-transaction-log-to-a-dedicated-disk."""
    member = {"standaloneEnabled": "false", "server.1": f"{harness.HOST}:{harness.free_port()}:{harness.free_port()}"}
    server = admin_server(tmp_path / "server", member if sole_voter else {})
    server.data_dir.mkdir()
    (server.data_dir / "myid").write_text("1")
    with server:
        create(server, "/kept")
        zabctl(server, "backup", tmp_path / "backups")
    (tmp_path / "log").mkdir()
    (server.data_dir / "zabd").rename(server.data_dir / "zabd.old")
    server.write_config(dataLogDir=tmp_path / "log")

    zabd("restore", "--config", server.config_file, "--from", tmp_path / "backups")
    with server:
        assert "/kept" in tree_of(server.server)
    assert list(tmp_path.glob("log/zabd/log*")) and not list(server.data_dir.glob("zabd/log*"))


def test_only_an_operator_gets_the_data(server: WithAdmin, tmp_path: pathlib.Path) -> None:
    assert "operator" in zabctl(server, "backup", tmp_path / "none", token=READER, code=9).stderr
    assert list((tmp_path / "none").iterdir()) == []
    for login in (None, "digest root:guessed", "digest anybody:anything", "ip"):
        assert server.http("GET", "/commands/snapshot", {"Authorization": login}).status == 401
    large = {**FILE, "Content-Length": str(1 << 30)}
    assert server.http("POST", "/commands/restore", large, token=READER).status == 403

    server.write_config(**{"admin.snapshot.enabled": "false", "admin.restore.enabled": "false"})
    server.restart()
    for method, path in (("GET", "/api/v1/backup"), ("GET", "/commands/snapshot"), ("POST", "/commands/restore")):
        assert server.http(method, path).status == 503


def test_a_backup_comes_over_tls(tmp_path: pathlib.Path) -> None:
    key, certificate = tmp_path / "key.pem", tmp_path / "certificate.pem"
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost",
        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate)
    keys = {"zabd.admin.tlsKey": key, "zabd.admin.tlsCertificate": certificate, **ROOT_USER}
    with admin_server(tmp_path / "server", keys) as server:
        create(server, "/large", data=bytes(900_000))
        command = ("backup", tmp_path / "backups", "--http", f"https://{harness.HOST}:{server.admin_port}")
        run(os.environ["ZABCTL_BINARY"], *command, code=3, ZABD_TOKEN=OPERATOR)
        run(os.environ["ZABCTL_BINARY"], "--tls-ca", certificate, *command, ZABD_HTTP_USER="root:root_passwd")
    assert "nodes=5 " in zabd("verify", tmp_path / "backups").stdout


def test_a_backup_keeps_to_its_rate_and_ends_with_the_server(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, {"zabd.backup.MiBPerSecond": 1}) as server:
        create(server, "/a", "/b", data=bytes(600_000))
        began = time.monotonic()
        assert len(server.http("GET", "/api/v1/backup").body) > 1 << 20
        assert time.monotonic() - began > 1
        with server.stream("/api/v1/backup"):
            assert server.stop() == 0


def test_what_cannot_be_restored_changes_nothing(server: WithAdmin, tmp_path: pathlib.Path) -> None:
    file, target = tmp_path / "any name", tmp_path / "target"
    file.write_bytes(server.http("GET", "/api/v1/backup").body)
    restore = ("restore", "--from", file, "--to", target)
    for *more, why in (["--at", "noon", "is not a recovery target"], ["--at", "", "is not a recovery target"],
                       ["--zxid", "7", "0x"],
                       ["--at", "1d", "first one after it"], ["--zxid", "0xffff", "last one before it"],
                       ["--epoch", "0", "must be above"], [str(target), "two members"],
                       [str(server.data_dir), "not empty"]):
        assert why in zabd(*restore, *more, code=2).stderr
    flip(file, b"/leased")
    assert "wrong checksum" in zabd("verify", file, code=3).stdout
    assert "at byte" in zabd(*restore, code=3).stderr
    assert list(target.rglob("*")) == [target / "unfinished"]
    assert "has no file of a backup" in zabd("verify", target, code=2).stderr


def test_a_full_disk_leaves_no_half_of_a_backup_or_restore(server: WithAdmin, tmp_path: pathlib.Path) -> None:
    if not SmallDisk.available(tmp_path / "disk"):
        pytest.skip("needs to mount")
    create(server, "/a", "/b", "/c", data=bytes(900_000))
    zabctl(server, "backup", tmp_path / "backups")
    with SmallDisk(tmp_path / "disk", mebibytes=2) as disk:
        assert "No space" in zabctl(server, "backup", disk.path, code=1).stderr
        zabd("restore", "--from", tmp_path / "backups", "--to", disk.path, code=3)
        assert list(disk.path.rglob("*")) == [disk.path / "unfinished"]  # so that no server starts with nothing


def test_a_member_whose_log_is_stuck_refuses_a_backup(tmp_path: pathlib.Path) -> None:
    class Members(BadDiskEnsemble, AdminEnsemble):
        pass

    with Members(tmp_path, syncLimit=1000) as ensemble:
        stuck, healthy = ensemble.followers()
        ensemble.spoil_disk(stuck, "hung")      # so it applies writes that it has not logged
        create(ensemble[healthy], "/syncing")
        ensemble[stuck].await_in_log("slow disk")
        create(ensemble[healthy], "/queued")
        zxid = zxid_of(ensemble[healthy])
        eventually(lambda: zxid_of(ensemble[stuck]) >= zxid)
        ensemble.spoil_disk(stuck, "full")
        ensemble.release_syncs()
        assert "disk is full, and its log lacks" in ensemble.admin(stuck).http("GET", "/api/v1/backup").text


def test_clients_that_saw_more_come_back_to_a_restored_ensemble(tmp_path: pathlib.Path) -> None:
    with AdminEnsemble(tmp_path) as ensemble:
        follower = ensemble.admin(ensemble.followers()[0])
        create(follower, "/kept")
        client = KazooClient(ensemble.hosts(), connection_retry={"max_tries": -1, "max_delay": 0.2})
        client.start(SECONDS)
        try:
            zabctl(follower, "backup", tmp_path / "backups")
            assert "server.3=" in zabd("verify", tmp_path / "backups").stdout
            client.create("/later")
            before = client.client_id
            ensemble.kill_all()
            for members in ((1, 2), (3,)):
                for number in members:
                    ensemble.wipe(number)
                zabd("restore", "--from", tmp_path / "backups", "--to", *(ensemble[n].data_dir for n in members))
            ensemble.start()
            eventually(lambda: client.client_id not in (None, before))
            assert sorted(client.retry(client.get_children, "/")) == ["kept", "zookeeper"]
        finally:
            client.stop()
            client.close()
        ensemble.await_converged()


def curl(server: WithAdmin, command: str, *arguments: object) -> str:
    return run("curl", "-sS", "--fail-with-body", "--noproxy", "*", *LOGIN,
               f"http://{harness.HOST}:{server.admin_port}/commands/{command}", *arguments).stdout


def post_restore(server: WithAdmin, file: pathlib.Path) -> int:
    return json.loads(curl(server, "restore", "-H", "Content-Type:application/octet-stream", "-POST",
                           "--data-binary", f"@{file}"))["last_zxid"]


@pytest.mark.full
def test_snapshot_and_restore_work_as_in_zookeepers_guide(server: WithAdmin, tmp_path: pathlib.Path) -> None:
    create(server, "/a", "/b", "/c", data=bytes(900_000))
    nodes, file = tree_of(server.server), tmp_path / "snapshot"
    head = curl(server, "snapshot?streaming=true", "--output", file, "--dump-header", "-")
    assert f"snapshot_size: {file.stat().st_size}\n" in head
    assert server.http("GET", "/commands/snap").status == 429
    create(server, "/later")
    assert server.http("POST", "/commands/restore", FILE, file.read_bytes()[:-1]).status == 400

    zxid = post_restore(server, file)
    assert f"last_zxid: {zxid:#x}\n" in head
    eventually(lambda: server.log_text().count("listens on") == 2)
    assert lasting(tree_of(server.server)) == lasting(nodes)
    assert (server.data_dir / "zabd/quarantine-1/checkpoint").is_dir()
    assert server.http("POST", "/commands/restore", FILE, b"").status == 429
    assert server.get("/commands/snapshot?streaming=false") == (200, {"command": "snapshot", "error": None})

    java = harness.zookeeper(tmp_path / "java", SETTINGS)
    (java.data_dir / "version-2").mkdir(parents=True)
    shutil.copy(file, java.data_dir / f"version-2/snapshot.{zxid:x}")
    with java:
        assert lasting(tree_of(java)) == lasting(nodes)


def test_a_server_that_is_stopped_during_a_restore_ends_after_it(server: WithAdmin, tmp_path: pathlib.Path) -> None:
    create(server, *(f"/{n}" for n in range(30)), data=bytes(900_000))
    curl(server, "snapshot?streaming=true", "--output", tmp_path / "snapshot")
    create(server, "/later")
    with concurrent.futures.ThreadPoolExecutor() as other:
        restored = other.submit(post_restore, server, tmp_path / "snapshot")
        eventually(lambda: "stopped zxid" in server.log_text())
        assert server.stop() == 0 and restored.result()
    server.start()
    with session(server) as link:
        assert "later" not in link.result(wire.Op.GET_CHILDREN, wire.get_children("/"))


@pytest.mark.parametrize("used, pauses", [(False, False), (False, True), (True, True)])
def test_members_restored_one_by_one_form_one_ensemble(tmp_path: pathlib.Path, used: bool, pauses: bool) -> None:
    file = pathlib.Path(__file__).parents[1] / "vectors/zookeeper-3.8.snapshot.31"
    with AdminEnsemble(tmp_path, config=ROOT_USER) as ensemble:
        if used:
            create(ensemble[1], "/former")
        for number in ensemble.members:
            post_restore(ensemble.admin(number), file)
            if number == 2 and pauses:
                ensemble.eventually(lambda: ensemble.mode(1) and ensemble.mode(2) and (used or ensemble.mode(3)),
                                    "the restored members do not serve")
        ensemble.await_converged(node_by_node=False)
        with session(ensemble[3]) as link:
            children = link.result(wire.Op.GET_CHILDREN, wire.get_children("/"))
        assert "former" not in children and len(children) > 1
