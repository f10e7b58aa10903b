"""Backups and archives in an S3 bucket, plain and encrypted."""

import os
import pathlib
import shlex
import shutil
import time

import pytest

import harness
from admin import admin_server
from admin_ensemble import AdminEnsemble
from backups import create, metric, run, zabctl, zabd
from bucket import Bucket
from every_kind import tree_of
from s3_server import SECRET, Fault
from waiting import eventually
from writers import Writer, lost

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]


def uploads_of(server):
    try:
        children = " ".join(file.read_text() for file in pathlib.Path(f"/proc/{server.pid}/task").glob("*/children"))
        return [int(pid) for pid in children.split() if b"copyto" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()]
    except OSError:     # one has ended meanwhile
        return []


@pytest.mark.parametrize("encrypted", (False, True), ids=("plain", "encrypted"))
def test_wiped_members_get_every_write_back_after_faults_of_the_store(tmp_path, encrypted):
    def archive_now(code=0):
        for writer in writers:
            writer.wait_for_progress()
        return [zabctl(ensemble.admin(number), "archive", "now", code=code).stderr for number in (1, 2, 3)]

    with Bucket(tmp_path / "s3", encrypted) as bucket:
        ensemble = AdminEnsemble(tmp_path, config=bucket.keys(baseIntervalSeconds=20, logIntervalMs=3000))
        with ensemble:
            writers = [Writer(f"writer{n}", [ensemble[n], ensemble[n % 3 + 1]], pause_seconds=0.005) for n in (1, 2, 3)]
            archive_now()
            bucket.kill()
            assert all("connection refused" in said for said in archive_now(code=1)[1:])
            bucket.write_credentials(AWS_SECRET_ACCESS_KEY="wrong-" + SECRET)
            bucket.start()
            assert all("403" in said for said in archive_now(code=1))
            bucket.write_credentials()
            archive_now()
            for number in (1, 2, 3):
                uploads = eventually(lambda: uploads_of(ensemble[number]))
                ensemble.kill(number)
                run("sh", "-c", f"kill -KILL {uploads[0]} || :")
                ensemble.launch(number)
                ensemble.await_all_in()
            for writer in writers:
                writer.stop()
            target = time.time_ns() // 1_000_000
            eventually(lambda: time.time() * 1000 > target + 1)
            create(ensemble[1], "/mistake")
            for number in (1, 2, 3):
                zabctl(ensemble.admin(number), "archive", "now")
                shown = ensemble[number].log_text() + ensemble.admin(number).http("GET", "/api/v1/config").text
                assert not any(text in shown for text in (SECRET, bucket.variables["ZABD_CRYPT_PASSWORD"], "a gap"))
        assert all(file.read_bytes().startswith(b"RCLONE" if encrypted else b"\x1f\x8b")
                   for file in bucket.objects.iterdir())

        for number in (1, 2, 3):
            ensemble.wipe(number)
        first = str(ensemble[1].config_file)
        assert zabd("verify", "--config", first).stdout.count("every state from") == 3
        command = zabd("restore", "--config", first, "--at", target).stdout.splitlines()[-1]
        for number in (2, 3):
            zabd(*shlex.split(command.replace(first, str(ensemble[number].config_file)))[1:])
        with ensemble:
            assert not lost(writers, ensemble[3]) and "/mistake" not in tree_of(ensemble[3])
            zabctl(ensemble.admin(1), "archive", "now")
        assert "has that history already" in zabd(*shlex.split(command)[1:], code=2).stderr


def test_a_backup_goes_into_a_bucket_and_comes_back_by_its_address(tmp_path):
    with Bucket(tmp_path / "s3", encrypted=True) as bucket, admin_server(tmp_path / "server") as server:
        create(server, "/large", data=os.urandom(900_000))
        address = zabctl(server, "backup", bucket.address, **bucket.variables).stdout.split("file=")[1].strip()
        for source in (address, bucket.address + "/"):
            assert "large" in run(os.environ["ZABCTL_BINARY"], "at", "0s", "ls", "/", "--archive", source,
                                  **bucket.variables).stdout
        assert "put crypt+ before" in zabd("verify", "s3://bucket/zk", code=2, **bucket.variables).stderr
        assert "NoSuchBucket" in zabctl(server, "backup", "s3://typo/zk", code=1, **bucket.variables).stderr
        assert "name of the bucket" in zabd("verify", "s3://typo/zk", code=2, **bucket.variables).stderr
        for password, code, error in (("short", 2, "needs ZABD_CRYPT_PASSWORD"), ("x" * 22, 3, "another password")):
            variables = {**bucket.variables, "ZABD_CRYPT_PASSWORD": password}
            assert error in zabd("restore", "--from", bucket.address, "--to", tmp_path / "x", code=code,
                                 **variables).stderr


def test_a_server_undoes_from_its_bucket_and_notices_changes_there(tmp_path, either_rclone):
    with (Bucket(tmp_path / "s3", encrypted=True) as bucket,
          admin_server(tmp_path / "server", bucket.keys(logIntervalMs=3_600_000)) as server):
        create(server, "/app", "/app/kept")
        zxid = zabctl(server, "archive", "now").stdout.split("zxid=")[1].strip()
        create(server, "/app/mistake")
        zabctl(server, "undo", "/app", "--to", zxid, "--yes")
        assert "/app/mistake" not in tree_of(server)

        bucket.write_credentials(ZABD_CRYPT_PASSWORD="another password")
        assert "has another password" in zabctl(server, "archive", "now", code=1).stderr
        bucket.kill()
        assert "connection refused" in zabctl(server, "archive", "now", code=1).stderr
        shutil.rmtree(bucket.objects)
        bucket.start()
        zabctl(server, "archive", "now")
        assert metric(server, "zabd_archive_gaps_total") == 1
        zabd("verify", "--config", server.config_file)


def test_a_store_that_hangs_holds_up_neither_clients_nor_the_directory(tmp_path):
    (tmp_path / "volume").mkdir()
    with (Bucket(tmp_path / "s3") as bucket,
          admin_server(tmp_path / "server", bucket.keys(directory=tmp_path / "volume")) as server):
        zabctl(server, "archive", "now")
        bucket.fault = lambda _: Fault(stalls=True)
        create(server, "/served")
        assert server.stop() == 0 and "the archive lacks" in server.log_text()
        bucket.fault = None
        assert f"using {tmp_path}/volume" in zabd("restore", "--config", server.config_file).stderr
        assert "/served" in tree_of(server.start())


def test_a_server_that_is_initialized_beside_a_used_bucket_keeps_its_tokens_rising(tmp_path):
    with Bucket(tmp_path / "s3") as bucket:
        server = harness.zabd(tmp_path / "server", bucket.keys())
        tokens = []
        for _ in range(2):
            with server:
                create(server, "/token")
                tokens.append(tree_of(server)["/token"][1].czxid)
            shutil.rmtree(server.data_dir / "zabd")
            (server.data_dir / "initialize").touch()
        assert tokens[0] < tokens[1]
