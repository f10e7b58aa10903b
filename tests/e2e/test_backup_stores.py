"""Where backups and archives go, and how they come back. rclone uses its local remote, and a script adds faults."""

import gzip
import os
import re
import select
import shlex
import shutil
import signal
import subprocess
import time

import pytest

import harness
from admin import OPERATOR, admin_server
from admin_ensemble import AdminEnsemble
from backups import archiving, await_archived, create, restored_tree, run, zabctl, zabd
from bucket import Bucket
from every_kind import tree_of
from idle_archive import write_idle_week
from s3_server import EXPIRED_TOKEN, Fault
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")


class Remote:
    def __init__(self, directory):
        self.objects, self._hook = directory / "objects $(x)", directory / "hook"
        self.objects.mkdir()
        self.address = f"rclone::local:{self.objects}"
        script = directory / "bin/rclone"
        script.parent.mkdir()
        script.write_text(f'#!/bin/bash\nreal={shutil.which("rclone")}\n. {self._hook}\nexec $real "$@"\n')
        script.chmod(0o755)
        self.when("*", ":")

    def when(self, arguments, commands):
        new = self._hook.with_suffix(".new")
        new.write_text(f'case "$*" in {arguments}) {commands} ;; esac\n')
        new.rename(self._hook)

    def keys(self, **more):
        return {f"zabd.archive.{key}": value for key, value in {"store": self.address, "logIntervalMs": 500,
                                                                **more}.items()}


@pytest.fixture
def remote(tmp_path, monkeypatch, request):
    if "either_rclone" in request.fixturenames:
        request.getfixturevalue("either_rclone")
    made = Remote(tmp_path)
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    return made


def archived_server(tmp_path, *paths, **keys):
    """It has stopped, and each path is in a log of its own."""
    with admin_server(tmp_path / "server", archiving(tmp_path / "archive"), **keys) as server:
        for path in paths:
            zabctl(server, "archive", "now")
            create(server, path)
    return server


# --- archived means that it is there ---

@pytest.mark.parametrize("fault, error", (("exit 0", "is missing"),
                                          ('echo "$MY_SECRET http://h/?sig=hidden" >&2; exit 1', "*** http://h/?***")))
def test_a_file_counts_only_once_it_was_read_back(tmp_path, remote, monkeypatch, fault, error):
    monkeypatch.setenv("MY_SECRET", "hidden")
    with admin_server(tmp_path / "server", remote.keys(logIntervalMs=3_600_000)) as server:
        zabctl(server, "archive", "now")
        remote.when("*copyto*|*moveto*", fault)
        create(server, "/precious")
        assert error in zabctl(server, "archive", "now", code=1).stderr and "hidden" not in server.log_text()
        server.kill()
        remote.when("*", ":")
        server.start()
        zabctl(server, "archive", "now")
    assert "bases=1 " in zabd("verify", remote.address).stdout
    assert "/precious" in restored_tree(remote.address, tmp_path / "restored")


def staged_log(server, remote):
    """Returns its name and its bytes. The server has been killed before it could upload them."""
    zabctl(server, "archive", "now")
    remote.when("*copyto*", "exit 1")
    create(server, "/precious", data=os.urandom(200_000))
    zabctl(server, "archive", "now", code=1)
    server.kill()
    remote.when("*", ":")
    file, = server.data_dir.glob("zabd/store-outbox/*.log.gz")
    return file.name, file.read_bytes()


def test_other_bytes_under_a_name_are_never_replaced(tmp_path, remote, either_rclone):
    with admin_server(tmp_path / "server", remote.keys(logIntervalMs=3_600_000)) as server:
        name, _ = staged_log(server, remote)
        (remote.objects / name).write_text("somebody's")
        server.start().await_in_log("differs from what was uploaded")
    assert (remote.objects / name).read_text() == "somebody's"


@pytest.mark.parametrize("encrypted, kept_bytes, write_once", ((False, 0, False), (False, 100_000, True),
                                                               (True, 100, True), (True, 100_000, False)))
def test_the_fragment_of_a_crash_blocks_nothing(tmp_path, remote, either_rclone, monkeypatch, encrypted, kept_bytes,
                                                write_once):
    monkeypatch.setenv("ZABD_CRYPT_PASSWORD", "a test password")
    remote.address = "crypt+" * encrypted + remote.address
    with admin_server(tmp_path / "server", remote.keys(logIntervalMs=3_600_000)) as server:
        name, content = staged_log(server, remote)
        if encrypted:
            password = run("rclone", "obscure", "a test password").stdout.strip()
            subprocess.run(["rclone", "rcat", "--config=", "--crypt-filename-encryption=off", ":crypt:whole",
                            f"--crypt-password={password}", f"--crypt-remote={tmp_path}"], input=content, check=True)
            content = (tmp_path / "whole.bin").read_bytes()
        fragment = remote.objects / (name + ".bin" * encrypted)
        fragment.write_bytes(content[:kept_bytes])
        if write_once:
            remote.when("*--no-check-dest*.gz|*moveto*|*delete*", "echo 'permission denied' >&2; exit 1")
        server.start()
        zabctl(server, "archive", "now")
        create(server, "/later")
        zabctl(server, "archive", "now")
    assert (fragment.stat().st_size == kept_bytes) == write_once and "gap" not in server.log_text()
    zabd("verify", remote.address)
    assert {"/precious", "/later"} <= set(restored_tree(remote.address, tmp_path / "restored"))


def test_an_upload_to_a_file_system_gets_its_name_at_the_end(tmp_path, remote, either_rclone):
    (tmp_path / "store.env").touch()
    with admin_server(tmp_path / "server", remote.keys(environmentFile=tmp_path / "store.env")) as server:
        zabctl(server, "archive", "now")
        (tmp_path / "store.env").write_text("RCLONE_BWLIMIT=10k\n")
        create(server, "/large", data=os.urandom(900_000))
        partial, = eventually(lambda: list(remote.objects.glob("*.partial")))
        zabd("verify", remote.address)
        server.kill()
        (tmp_path / "store.env").write_text("")
        server.start()
        zabctl(server, "archive", "now")
    assert not partial.exists() and "/large" in restored_tree(remote.address, tmp_path / "restored")


@pytest.mark.parametrize("slow", ("*copyto*.base*", "*lsf*"), ids=("base", "retention"))
def test_logs_do_not_wait_for_slow_work(tmp_path, remote, slow):
    with admin_server(tmp_path / "server", remote.keys(baseIntervalSeconds=1)) as server:
        zabctl(server, "archive", "now")
        remote.when(slow, f"touch {tmp_path}/begun; sleep 600")
        eventually((tmp_path / "begun").exists)
        create(server, "/meanwhile")
        await_archived(server, remote.objects)


def test_retention_waits_for_a_whole_listing(tmp_path, remote):
    remote.when("*lsf*", '$real "$@" | sed "1~3d"; exit 1')
    with admin_server(tmp_path / "server", remote.keys(baseIntervalSeconds=1, keepHours=0, keepBases=1)) as server:
        create(server, "/kept")
        for rounds in (1, 2, 3):
            eventually(lambda: server.log_text().count("keeps its old files") >= rounds, server.log_text)
        bases = set(remote.objects.glob("*.base.gz"))
        assert len(bases) >= 3
        single = zabctl(server, "backup", remote.address).stdout.strip().split("/")[-1]
        bases.add(eventually(lambda: [base for base in remote.objects.glob("*.base.gz") if base.name > single])[0])
        remote.when("*", ":")
        eventually(lambda: not any(base.exists() for base in bases))
        assert (remote.objects / single).exists()
    assert "/kept" in restored_tree(remote.address, tmp_path / "restored")


def test_a_lost_base_is_noticed_at_the_start(tmp_path):
    server = archived_server(tmp_path, "/a")
    next((tmp_path / "archive").glob("*.base")).unlink()
    with server:
        server.await_in_log("has lost this member's base backups")
    assert "/a" in restored_tree(tmp_path / "archive", tmp_path / "restored")


def test_a_pipeline_fails_with_its_first_program_and_the_directory_goes_on(tmp_path):
    archive, copy, key = tmp_path / "archive", tmp_path / "copy", tmp_path / "key"
    copy.mkdir()
    keys = archiving(archive, command=f"(cat {key} && cat {archive}/%f) | gzip > {copy}/%f.gz")
    with admin_server(tmp_path / "server", keys) as server:
        for path in ("/first", "/second"):
            create(server, path)
            await_archived(server, archive)
        assert "ended with code 1" in zabctl(server, "archive", "now", code=1).stderr
        assert server.stop() == 0 and "the archive lacks" in server.log_text()
        key.touch()
        create(server.start(), "/third")
    assert ({file.stem: gzip.decompress(file.read_bytes()) for file in copy.iterdir()}
            == {file.name: file.read_bytes() for file in archive.iterdir()})


# --- causes, and an end to every wait ---

@pytest.mark.parametrize("variables, clock, bucket_name, words", (
    ({"AWS_ACCESS_KEY_ID": "another-key"}, 0, "bucket", "InvalidAccessKeyId .*check AWS_ACCESS_KEY_ID"),
    ({"AWS_SECRET_ACCESS_KEY": "another-secret"}, 0, "bucket", "SignatureDoesNotMatch .*check AWS_SECRET_ACCESS_KEY"),
    ({"AWS_SESSION_TOKEN": EXPIRED_TOKEN}, 0, "bucket", "ExpiredToken .*Renew"),
    ({}, 3600, "bucket", "RequestTimeTooSkewed .*clock is wrong"),
    ({}, 0, "bukket", "NoSuchBucket .*Check the name")), ids=("key", "secret", "token", "clock", "bucket"))
def test_a_failed_upload_names_the_reason_and_the_remedy(tmp_path, either_rclone, variables, clock, bucket_name, words):
    with Bucket(tmp_path / "s3") as bucket, admin_server(tmp_path / "server") as server:
        bucket.clock_ahead_seconds = clock
        said = zabctl(server, "backup", f"s3://{bucket_name}/zk", code=1, **bucket.variables | variables).stderr
    assert re.search(words.replace(" ", ":", 1), said) and not any(secret in said for secret in variables.values())


def test_a_bucket_that_refuses_the_acl_gets_none(tmp_path, either_rclone):
    with Bucket(tmp_path / "s3") as bucket, admin_server(tmp_path / "server") as server:
        bucket.fault = lambda request: (
            Fault("AccessDenied") if "owner" in request.headers.get("X-Amz-Acl", "") else None)
        zabctl(server, "backup", bucket.address, **bucket.variables)
        assert len(bucket.names()) == 1


def test_a_backup_needs_no_permission_to_list(tmp_path, either_rclone):
    def refuse(request):
        absent = request.operation != "PUT" and request.name not in bucket.names()
        return Fault("AccessDenied") if absent else None

    with Bucket(tmp_path / "s3") as bucket, admin_server(tmp_path / "server") as server:
        bucket.fault = refuse
        zabctl(server, "backup", bucket.address, **bucket.variables)
        assert len(bucket.names()) == 1


@pytest.mark.parametrize("version, variables", (
    ("1.66", {"AWS_ACCESS_KEY_ID": "", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "token"}),
    ("1.73", {"RCLONE_HEADER_UPLOAD": "If-None-Match: *"})), ids=("pod-identity", "conditional-writes"))
def test_check_names_the_rclone_that_can_do_what_is_configured(tmp_path, either_rclone, version, variables):
    bucket = Bucket(tmp_path / "s3")
    bucket.write_credentials(**variables)
    server = admin_server(tmp_path / "server", bucket.keys())
    server.write_config()
    said = zabd("--check", server.config_file).stderr
    assert (f"Install rclone {version} or later" in said) == (either_rclone == "debian")


@pytest.mark.parametrize("encrypted", (False, True))
def test_a_download_resumes_where_it_was_cut(tmp_path, either_rclone, encrypted):
    with Bucket(tmp_path / "s3", encrypted) as bucket, admin_server(tmp_path / "server") as server:
        create(server, "/large", data=os.urandom(900_000))
        bucket.fault = lambda request: (       # each answer ends after its first half
            Fault(after=True) if request.operation == "GET" and len(bucket.requests) < 9 else None)
        zabctl(server, "backup", bucket.address, **bucket.variables)
    assert [request.operation for request in bucket.requests].count("PUT") == 1
    assert any(re.match("bytes=[1-9]", request.headers.get("Range", "")) for request in bucket.requests)


@pytest.mark.full
def test_a_transfer_ends_if_it_hangs_but_not_if_it_is_slow(tmp_path, remote, monkeypatch):
    monkeypatch.setenv("RCLONE_TIMEOUT", "1s")
    with admin_server(tmp_path / "server") as server:
        create(server, "/large", data=os.urandom(900_000))
        remote.when("*copyto*", "export RCLONE_BWLIMIT=50k")
        zabctl(server, "backup", remote.address)
    remote.when("*lsf*", "sleep 600")
    assert "rclone made no progress for 11 s" in zabd("verify", remote.address, code=3).stderr


@pytest.mark.parametrize("command", ("verify", "verify as PID 1", "at", "backup"))
def test_sigterm_ends_a_command_and_leaves_nothing(tmp_path, remote, command):
    server = archived_server(tmp_path, "/a", "/b")
    shutil.copytree(tmp_path / "archive", remote.objects, dirs_exist_ok=True)
    (tmp_path / "tmp").mkdir()
    os.mkfifo(tmp_path / "held")
    remote.when("*cat*|*copyto*", f"sleep 600 > {tmp_path}/held")
    verify, ctl = [harness.zabd_binary(), "verify", remote.address], os.environ["ZABCTL_BINARY"]
    words = {"verify": verify, "verify as PID 1": ["unshare", "--map-root-user", "--pid", "--fork", *verify],
             "at": [ctl, "at", "0s", "ls", "/", "--archive", remote.address],
             "backup": [ctl, "backup", remote.address, "--http", f"{harness.HOST}:{server.admin_port}"]}[command]
    with server, subprocess.Popen(words, start_new_session=True,
                                  env={**os.environ, "TMPDIR": tmp_path / "tmp", "ZABD_TOKEN": OPERATOR}) as process:
        with open(tmp_path / "held") as held:
            os.killpg(process.pid, signal.SIGTERM)
            assert process.wait(20) != 0
            assert select.select([held], [], [], 20)[0], "a child of rclone still runs"
    assert not os.listdir(tmp_path / "tmp")


# --- nothing is skipped in silence ---

def test_compressed_files_are_read_or_named(tmp_path):
    archive = tmp_path / "archive"
    server = archived_server(tmp_path, "/a", "/b")
    run("gzip", *archive.iterdir())
    (archive / "notes\x1b.txt").touch()
    with server:
        create(server, "/c")
    assert "gap" not in server.log_text() and r"notes\x1b.txt is not used" in zabd("verify", archive).stdout
    assert {"/a", "/b", "/c"} <= set(restored_tree(archive, tmp_path / "restored"))

    for log in list(archive.glob("*.log")):
        log.rename(f"{log}.zst")
    assert "problem: the newest transactions are in" in zabd("verify", archive, code=3).stdout
    refusal = zabd("restore", "--config", server.config_file, code=3).stderr
    assert ".zst is not used" in zabd("restore", "--config", server.config_file, *refusal.split()[-2:]).stdout


@pytest.mark.parametrize("address, error", (("gs://bucket/x", "rclone config"), ("s3:bucket", "s3://"),
                                            ("crypt+s3//bucket", "crypt+s3://"),
                                            ("s3://key:hidden@bucket", "Credentials"),
                                            ("rclone::s3,secret_access_key=hidden:b", "Credentials"),
                                            ("rclone:--dump=x:", "REMOTE:PATH"), ("s3://bucket/x", "install rclone")))
def test_an_address_that_cannot_work_says_what_to_do(tmp_path, monkeypatch, address, error):
    with admin_server(tmp_path / "server") as server:
        monkeypatch.chdir(tmp_path)
        said = zabctl(server, "backup", address, code=2, PATH=str(tmp_path), TMPDIR=str(tmp_path)).stderr
    assert error in said and "hidden" not in said and os.listdir() == ["server"]
    if "install" not in error:
        server.write_config(**{"zabd.archive.store": address})
        said = zabd("--check", server.config_file, code=2).stderr
        assert error in said and "hidden" not in said


def test_a_backup_goes_through_pipes(tmp_path):
    with admin_server(tmp_path / "server") as server:
        create(server, "/precious")
        command = [os.environ["ZABCTL_BINARY"], "backup", "-", "--http", f"{harness.HOST}:{server.admin_port}"]
        backup = subprocess.check_output(command, env={"ZABD_TOKEN": OPERATOR})
        with open("/dev/full", "w") as full:
            assert subprocess.call(command, env={"ZABD_TOKEN": OPERATOR}, stdout=full) == 1
        create(server, "/later")
    restore = [harness.zabd_binary(), "restore", "--config", server.config_file, "--from", "-"]
    assert subprocess.run(restore, input=backup[:-1]).returncode == 3
    with server:
        assert "/later" in tree_of(server)
    subprocess.run(restore, input=gzip.compress(backup), check=True)
    with server:
        assert {"/precious", "/later"} & set(tree_of(server)) == {"/precious"}


# --- restore ---

@pytest.mark.parametrize("restarted", (False, True))
def test_a_member_without_a_quorum_gives_a_marked_backup(tmp_path, restarted):
    with AdminEnsemble(tmp_path) as ensemble:
        create(ensemble[1], "/precious")
        ensemble.await_converged()
        ensemble.kill(2, 3)
        if restarted:
            ensemble.kill(1)
            ensemble.launch(1)
        eventually(lambda: harness.listens(ensemble[1].pid, ensemble.admin(1).admin_port))
        ensemble.await_mode(1, None)
        assert "--stale" in zabctl(ensemble.admin(1), "backup", tmp_path / "saved", code=1).stderr
        assert "is stale" in zabctl(ensemble.admin(1), "backup", tmp_path / "saved", "--stale").stderr
    assert "is stale" in zabd("verify", tmp_path / "saved").stdout
    assert "/precious" in restored_tree(tmp_path / "saved", tmp_path / "restored")


def test_restores_set_the_data_aside_and_take_the_history_of_their_time(tmp_path):
    def restored(*options, then):
        zabd("restore", "--config", server.config_file, *options)
        with server:
            assert "Stop all members" in zabd("restore", "--config", server.config_file, code=3).stderr
            create(server, then)
            return {path for path in tree_of(server) if len(path) == 2}

    server = archived_server(tmp_path, "/a", "/b", dataLogDir=tmp_path / "log")
    first_ended = time.time_ns() // 1_000_000
    (server.data_dir / "audit.log").touch()
    (server.data_dir / "zabd/hard-state").write_text("rot")
    assert restored("--zxid", "0x2", then="/c") == {"/a", "/c"}
    assert restored(then="/d") == {"/a", "/c", "/d"}
    assert restored("--at", first_ended, then="/e") == {"/a", "/b", "/e"}
    assert (server.data_dir / "zabd.before-restore-1/hard-state").read_text() == "rot"
    assert (tmp_path / "log/zabd.before-restore-3/log").exists() and (server.data_dir / "audit.log").exists()

    empty = harness.zabd(tmp_path / "started empty", archiving(tmp_path / "archive"))
    empty.data_dir.mkdir(exist_ok=True)
    (empty.data_dir / "initialize").touch()
    with empty:
        create(empty, "/x")
    assert "--history" in zabd("restore", "--config", server.config_file, code=2).stderr


def test_the_printed_restore_refuses_a_member_with_other_voters(tmp_path):
    """Otherwise servers 2 and 4 could elect one leader, and servers 1 and 3 another."""
    with AdminEnsemble(tmp_path) as ensemble:
        zabctl(ensemble.admin(1), "backup", tmp_path / "saved")
    printed = zabd("restore", "--config", ensemble[1].config_file, "--from", tmp_path / "saved").stdout
    second = ensemble[2].config_file
    further = shlex.split(printed.splitlines()[-1].replace(str(ensemble[1].config_file), str(second)))[1:]
    lines = second.read_text()
    second.write_text(lines.replace("server.3=", "server.4="))
    assert "has the voters 1,2,4, but the first restored member has the voters 1,2,3" in zabd(*further, code=2).stderr
    assert not (ensemble[2].data_dir / "zabd.before-restore-1").exists()
    second.write_text(lines)
    assert "a new history begins" in zabd(*further).stdout


def test_a_restore_tells_of_writes_that_only_the_former_data_have(tmp_path):
    server = archived_server(tmp_path, "/a", "/b")
    max((tmp_path / "archive").iterdir()).unlink()
    assert "the former data go further" in zabd("restore", "--config", server.config_file).stdout


def test_a_store_that_fails_during_a_restore_is_no_gap(tmp_path, remote):
    server = archived_server(tmp_path, "/a", "/b", "/c")
    shutil.copytree(tmp_path / "archive", remote.objects, dirs_exist_ok=True)
    middle = sorted(remote.objects.iterdir())[2].name
    remote.when("*files-from*", f'names=$(cat); [[ $names != *{middle}* ]] || exit 1; exec <<<"$names"')
    assert "rclone ended with code 1" in zabd("restore", "--config", server.config_file, "--from", remote.address,
                                              code=3).stderr
    assert not list(server.data_dir.glob("*before-restore*"))


def test_a_file_that_vanishes_from_a_batch_shifts_no_other(tmp_path, remote, either_rclone):
    archived_server(tmp_path, "/a", "/b", "/c", "/d")
    shutil.copytree(tmp_path / "archive", remote.objects, dirs_exist_ok=True)
    middle = sorted(remote.objects.glob("*.log"))[1]
    remote.when("*cat*", f"rm -f {shlex.quote(str(middle))}")
    said = zabd("verify", remote.address, code=3).stdout
    assert said.count("problem:") == 1 and "the file before it is missing" in said


@pytest.mark.full
def test_of_a_week_only_the_needed_objects_are_fetched(tmp_path, remote):
    archived_server(tmp_path, "/a")
    began_ms = write_idle_week(min((tmp_path / "archive").iterdir()), remote.objects)
    assert len(os.listdir(remote.objects)) > 180_000
    remote.when("*files-from*", f'names=$(cat); echo "$* $names" >> {tmp_path}/asked; exec <<<"$names"')
    an_hour_after_a_base = began_ms + 73 * 3600_000
    said = zabd("restore", "--from", remote.address, "--to", tmp_path / "new", "--at", an_hour_after_a_base).stdout
    assert f"restored zxid={73 * 360:#x} " in said
    asked = (tmp_path / "asked").read_text()
    assert 360 <= asked.count(".log") < 3 * 360 + 30 and asked.count("--ask-password") < 3 * 29 + 15
    target, last = sorted(re.findall(r"^(?!.*--count).* (\S+\.base)", asked, re.MULTILINE))
    assert target < last == max(remote.objects.glob("*.base")).name        # which has the later revocations
