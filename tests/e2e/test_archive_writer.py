"""The server's archiver with stores that are slow or spoil an object, and the test of a bucket at its set-up."""

import os

import pytest

import harness
from admin import admin_server
from backups import archiving, await_archived, create, metric, restored_tree, run, zabctl, zabd
from bucket import Bucket
from bucket_site import Site
from s3_server import EXPIRED_TOKEN, SECRET, Fault, Rule
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")


def warnings_of(server):
    return "\n".join(line for line in server.word("hlth").splitlines() if "archive: " in line)


@pytest.mark.parametrize("beside_directory", (False, True))
def test_logs_overtake_a_base_backup_that_a_command_sends(tmp_path, beside_directory):
    store, slow, begun = tmp_path / "store", tmp_path / "slow", tmp_path / "begun"
    store.mkdir()
    command = (f"case %f in *.base) while [ -e {slow} ]; do echo %f >{begun}; sleep 0.1; done; esac; "
               f"cp %p {tmp_path}/part-%f && mv {tmp_path}/part-%f {store}/%f")
    keys = archiving(tmp_path / "archive", command=command, baseIntervalSeconds=1)
    if not beside_directory:
        del keys["zabd.archive.directory"]
    with admin_server(tmp_path / "server", keys) as server:
        zabctl(server, "archive", "now")
        slow.touch()
        base = store / eventually(lambda: begun.exists() and begun.read_text().strip())
        create(server, "/precious")
        await_archived(server, store)
        server.stop()
        assert not base.exists() and "/precious" in restored_tree(store, tmp_path / "restored")
        slow.unlink()
        server.start()
        eventually(base.exists)
    zabd("verify", store)


def test_logs_overtake_a_base_backup_on_its_way_to_a_bucket(tmp_path):
    with Site(tmp_path, encrypted=False, baseIntervalSeconds=1, logIntervalMs=1000) as site:
        site.server.start()
        site.archive("/first")
        stalled = []

        def stall(request):
            if request.operation != "PUT" or ".base" not in request.name:
                return None
            stalled.append(request)
            return Fault(stalls=True)

        site.bucket.fault = stall
        eventually(lambda: stalled)
        bases = site.bucket.names(".base")
        site.archive("/precious")
        site.server.kill()
        assert site.bucket.names(".base") == bases
        site.check_restored(site.restore())


@pytest.mark.parametrize("flaw", ("other bytes", "fragment", "cold", "forbidden"))
def test_a_log_whose_name_is_spoiled_gets_another(tmp_path, flaw):
    with Site(tmp_path, encrypted=False, rules=Rule.NO_DELETE) as site:
        site.server.start()
        site.archive("/before")
        old = site.bucket.names()
        site.bucket.fault = lambda request: (
            Fault("AccessDenied") if request.operation == "GET" and request.name not in old else None)
        create(site.server, "/unconfirmed")
        assert "AccessDenied" in site.zabctl("archive", "now").stderr
        site.server.kill()
        (name,) = set(site.bucket.names()) - set(old)
        site.bucket.fault = lambda request: (
            Fault("AccessDenied") if flaw == "forbidden" and request.name == name else None)
        if flaw == "other bytes":
            (site.bucket.objects / name).write_bytes(bytes(1000))
        if flaw == "fragment":
            os.truncate(site.bucket.objects / name, 30)
        if flaw == "cold":
            site.bucket.cold["zk/" + name] = "GLACIER"
        site.server.start()
        eventually(lambda: site.zabctl("archive", "now").returncode == 0, site.server.log_text)
        site.archive("/afterwards")
        assert metric(site.server, "zabd_archive_gaps_total") == 0 and not site.bucket.replaced
        site.check_restored(site.restore())


def test_an_object_that_cannot_be_decrypted_is_not_taken_for_another_password(tmp_path):
    with Site(tmp_path, encrypted=True) as site:
        site.server.start()
        site.archive("/first")
        site.archive("/second")
        last = site.bucket.objects / site.bucket.names(".log")[-1]
        last.write_bytes(last.read_bytes()[:-4] + b"junk")
        site.archive("/afterwards")
        assert metric(site.server, "zabd_archive_gaps_total") == 1
        site.check_restored(site.restore())


def test_the_status_has_a_buckets_reason_but_not_what_a_command_prints(tmp_path):
    with Site(tmp_path, encrypted=False, logIntervalMs=50) as site:
        site.bucket.write_credentials(AWS_SESSION_TOKEN=EXPIRED_TOKEN)
        site.server.start()
        eventually(lambda: "ExpiredToken" in warnings_of(site.server), site.server.log_text)
        assert "ExpiredToken" in site.zabctl("archive", "now").stderr
        site.server.await_in_log("cannot archive.*ExpiredToken")
    refused = tmp_path / "refused"
    command = f"case %f in *.base) if [ -e {refused} ]; then echo private; exit 1; fi; esac"
    keys = {"zabd.archive.command": command, "zabd.archive.logIntervalMs": 50, "zabd.archive.baseIntervalSeconds": 1}
    with admin_server(tmp_path / "other", keys) as server:
        zabctl(server, "archive", "now")
        refused.touch()
        eventually(lambda: "lacked a new base backup" in warnings_of(server))
        assert "private" not in warnings_of(server)
        refused.unlink()
        eventually(lambda: not warnings_of(server))


def init(directory, *words, **variables):
    return zabd("init", "--directory", directory / "ensemble", *words, RES_OPTIONS="attempts:0", **variables).stdout


@pytest.fixture
def no_aws_variables(monkeypatch):
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)


def test_init_tries_the_bundles_credentials_and_only_warns(tmp_path, no_aws_variables, either_rclone):
    with Bucket(tmp_path / "s3", encrypted=True, rules=Rule.NO_DELETE) as bucket:
        said = init(tmp_path, "a", "--archive", bucket.address, **bucket.variables | {"AWS_SECRET_ACCESS_KEY": "typo"})
        assert "warning: the bucket does not work" in said and "SignatureDoesNotMatch" in said
        count = len(bucket.requests)
        assert "bucket" not in init(tmp_path, "--client", "shop") and len(bucket.requests) == count
        run("sed", "-i", f"s/typo/{SECRET}/", tmp_path / "ensemble/store.env")
        assert "tested " + bucket.address in init(tmp_path, AWS_SESSION_TOKEN=EXPIRED_TOKEN)
        assert {"PUT", "GET", "LIST"} <= {request.operation for request in bucket.requests[count:]}


def test_init_does_not_wait_long_for_a_bucket(tmp_path, no_aws_variables):
    with Bucket(tmp_path / "s3") as bucket:
        bucket.fault = lambda request: Fault(stalls=True)
        assert "gave up after 15 s" in init(tmp_path, "a", "--archive", bucket.address, **bucket.variables)


def test_init_and_the_check_say_that_rclone_is_missing(tmp_path, no_aws_variables):
    server = harness.zabd(tmp_path / "server", {"zabd.archive.store": "s3://bucket/zk"})
    assert "apt install rclone" in zabd("--check", server.config_file, PATH=str(tmp_path)).stderr
    assert "apt install rclone" in init(tmp_path, "a", "--archive", "s3://bucket/zk", PATH=str(tmp_path))
