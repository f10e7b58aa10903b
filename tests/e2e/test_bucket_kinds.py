"""The buckets that companies have: another account's, with KMS, write-once, with cold objects, and overloaded."""

import time

import pytest

from backups import create, metric
from bucket_site import BASE_IS_DUE, KEEPS_ONE_BASE, aged_site, said
from s3_server import Fault, Rule
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")


@pytest.fixture(scope="module", params=(False, True), ids=("plain", "encrypted"))
def aged(request, tmp_path_factory):
    return aged_site(tmp_path_factory.mktemp("aged"), request.param)


@pytest.mark.parametrize("rules", (Rule.OWNER_ENFORCED | Rule.KMS | Rule.OBJECT_LOCK,
                                   Rule.OWNER_FULL_CONTROL | Rule.NO_DELETE), ids=lambda rules: rules.name)
def test_the_archive_works_under_a_companys_rules(aged, either_rclone, rules, tmp_path):
    with aged.copy(tmp_path, rules, **BASE_IS_DUE) as site:
        site.server.start()
        eventually(site.has_new_base, site.server.log_text)
        site.archive("/in-one-part")
        site.bucket.write_credentials(RCLONE_S3_UPLOAD_CUTOFF="0")      # as for a large file
        site.archive("/multipart")
        assert (done := site.zabctl("backup", site.bucket.address)).returncode == 0, said(done)
        assert metric(site.server, "zabd_archive_failures_total") == 0, site.server.log_text()
        assert (done := site.verify()).returncode == 0, said(done)
        site.check_restored(site.restore())
        operations = {request.operation for request in site.bucket.requests}
        assert "COMPLETE" in operations and "DELETE" not in operations and not site.bucket.replaced


def test_a_policy_that_demands_conditional_writes_needs_the_current_rclone(aged, either_rclone, tmp_path):
    with aged.copy(tmp_path, Rule.IF_NONE_MATCH) as site:
        site.bucket.write_credentials(RCLONE_HEADER_UPLOAD="If-None-Match: *")
        site.server.start()
        if either_rclone == "debian":
            create(site.server, "/refused")
            assert "AccessDenied" in site.zabctl("archive", "now").stderr
        else:
            site.archive("/conditional")
            site.check_restored(site.restore())


@pytest.mark.parametrize("rules", (Rule.NO_DELETE, Rule.OBJECT_LOCK), ids=lambda rules: rules.name)
def test_after_a_failed_read_and_a_crash_an_object_is_not_written_again(aged, either_rclone, rules, tmp_path):
    with aged.copy(tmp_path, rules) as site:
        site.server.start()
        site.archive("/before")
        old = site.bucket.names()
        site.bucket.fault = lambda request: (
            Fault("AccessDenied") if request.operation == "GET" and request.name not in old else None)
        create(site.server, "/unconfirmed")
        assert "AccessDenied" in site.zabctl("archive", "now").stderr and len(site.bucket.names()) == len(old) + 1
        site.server.kill()
        site.bucket.fault = None
        site.server.start()
        site.archive("/afterwards")
        assert metric(site.server, "zabd_archive_gaps_total") == 0 and not site.bucket.replaced
        site.check_restored(site.restore())


@pytest.mark.parametrize("storage_class", ("GLACIER", "INTELLIGENT_TIERING"))     # a listing shows only the first cold
def test_cold_objects_stop_only_a_job_that_needs_them(aged, either_rclone, storage_class, tmp_path):
    with aged.copy(tmp_path, **BASE_IS_DUE, **KEEPS_ONE_BASE) as site:
        oldest, newest = site.bucket.names(".base")
        cold = [name for name in site.bucket.names() if name < newest]
        site.bucket.cold = {"zk/" + name: storage_class for name in cold}
        site.check_restored(site.restore())
        assert "corrupt" not in said(site.verify())
        done = site.restore("--at", "0x" + oldest.split("-")[1])
        assert done.returncode != 0 and oldest.removesuffix(".bin") in done.stderr and "cold" in done.stderr, said(done)

        site.server.start()
        eventually(lambda: newest not in site.bucket.names(), site.server.log_text)     # retention goes on
        site.archive("/afterwards")
        site.check_restored(site.restore())


def test_the_regular_check_notices_that_a_needed_log_has_become_cold(aged, either_rclone, tmp_path):
    with aged.copy(tmp_path) as site:
        assert (done := site.verify("--fresher-than", "1d")).returncode == 0, said(done)
        site.bucket.cold["zk/" + site.bucket.names(".log")[-1]] = "GLACIER"
        done = site.verify("--fresher-than", "1d")
        assert done.returncode == 3 and "cold storage" in done.stdout, said(done)


@pytest.mark.parametrize("code", ("SlowDown", "AccessDenied", "ExpiredToken"))
def test_a_restore_ends_if_the_bucket_refuses_for_a_second(aged, either_rclone, code, tmp_path):
    began = []

    def refuse(request):
        if request.name == last_log and not began:
            began.append(time.monotonic())
        return Fault(code) if began and time.monotonic() < began[0] + 1 else None

    with aged.copy(tmp_path) as site:
        last_log = site.bucket.names(".log")[-1]
        site.bucket.fault = refuse
        done = site.restore()
        assert began
        if done.returncode != 0:
            assert code in done.stderr, said(done)
            site.bucket.fault = None
            done = site.restore()
        site.check_restored(done)
