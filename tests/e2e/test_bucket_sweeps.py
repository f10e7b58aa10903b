"""Any one request to the bucket fails. Afterwards the archive goes on, and a restore gives the last archived state.

Each job first runs without a fault, which shows its requests. Then it runs in a new copy for each request and each way
to fail. By default a sample runs. `--stride 1` runs all cases.
"""

import collections
import concurrent.futures
import itertools
import random
import re
import shutil
import time

import pytest

from backups import create, metric
from bucket_site import BASE_IS_DUE, KEEPS_ONE_BASE, aged_site, said
from s3_server import Fault, Rule
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

SAMPLE = 2              # cases of each job, unless --stride is given
SIDE_BY_SIDE = 4        # most of a case is rclone's pauses between its retries
QUIET_SECONDS = 3
WAYS = {                # the fault, and whether it also meets every retry
    "refused once": (Fault("AccessDenied"), False),
    "cut once, after its effect": (Fault(after=True), False),
    "refused": (Fault("AccessDenied"), True),
    "failing": (Fault("InternalError"), True),
    "cut, after its effect": (Fault(after=True), True),
}


class Nemesis:
    """A request is known by its operation, its object, and how many such came before. Threads change the order."""

    def __init__(self, site, target=None, way=None):
        self.old_names = set(site.bucket.names())
        self.seen, self.hits, self.last_at = [], 0, time.monotonic()
        self._target, self._way, self._counts = target, way, collections.Counter()

    def __call__(self, request):
        name = request.name if request.name in self.old_names else re.sub(r"^.*-\d+\.", "new.", request.name)
        kind = (request.operation, name)
        self._counts[kind] += 1
        self.seen.append((*kind, self._counts[kind]))
        self.last_at = time.monotonic()
        if not self._target or kind != self._target[:2]:
            return None
        fault, lasts = WAYS[self._way]
        if self.seen[-1] == self._target or (lasts and self.hits):
            self.hits += 1
            resumes = self.hits > 1 and request.operation == "GET" and fault.after
            return Fault() if resumes else fault    # a download that gains bytes each time would never fail
        return None


def check_archive(site):
    """The server runs, and the bucket works again."""
    site.archive("/afterwards")
    assert metric(site.server, "zabd_archive_gaps_total") == 0, site.server.log_text()
    assert site.server.stop() == 0
    site.check_restored(site.restore())
    assert (done := site.verify()).returncode == 0, said(done)


def log(site, nemesis):
    """Includes what a server reads at its start."""
    site.server.start()
    create(site.server, "/meanwhile")
    done = site.zabctl("archive", "now")
    site.bucket.fault = None
    assert done.returncode == 0 or nemesis.hits, said(done)
    if done.returncode == 0:
        site.archived = int(done.stdout.split("zxid=")[1], 16)
        site.check_restored(site.restore())
    else:
        site.zabctl("archive", "now")       # an attempt that has met the fault may still be under way, and answer this
    check_archive(site)


def base(site, nemesis):
    site.server.start()
    eventually(lambda: site.has_new_base() or metric(site.server, "zabd_archive_failures_total"), site.server.log_text)
    site.bucket.fault = None
    eventually(site.has_new_base, site.server.log_text)
    for name in nemesis.old_names:      # so that only the new base can serve
        if ".base" in name:
            (site.bucket.objects / name).rename(site.directory / name)
    site.archive("/afterwards")
    site.check_restored(site.restore())


def multipart_base(site, nemesis):
    site.bucket.write_credentials(RCLONE_S3_UPLOAD_CUTOFF="0")
    base(site, nemesis)
    assert any(request.operation == "BEGIN" for request in site.bucket.requests)


def prune(site, nemesis):
    def is_pruned():
        return nemesis.old_names.isdisjoint(site.bucket.names())

    def has_met_the_fault():
        """A base backup that fails is retried, so the bucket need not fall quiet."""
        is_quiet = time.monotonic() > nemesis.last_at + QUIET_SECONDS
        return nemesis.hits and (is_quiet or metric(site.server, "zabd_archive_failures_total"))

    site.server.start()
    eventually(lambda: is_pruned() or has_met_the_fault(), site.server.log_text)
    site.bucket.fault = None
    eventually(site.has_new_base, site.server.log_text)
    check_archive(site)
    if not is_pruned():                 # the next base brings the next prune
        site.server.write_config(**site.bucket.keys(baseIntervalSeconds=1, **KEEPS_ONE_BASE))
        with site.server:
            eventually(is_pruned, site.server.log_text)
        site.check_restored(site.restore())


def backup(site, nemesis):
    site.bucket.fault = None
    site.server.start()
    site.archive("/before")
    site.bucket.fault = nemesis
    done = site.zabctl("backup", site.bucket.address)
    site.bucket.fault = None
    assert done.returncode == 0 or nemesis.hits, said(done)
    if done.returncode == 0:
        address = done.stdout.split("file=")[1].strip()
        site.check_restored(site.zabd("restore", "--from", address, "--to", site.directory / "single"))
    check_archive(site)


def check_read_only(site, nemesis, done):
    """So the archive goes on as if nothing had happened."""
    assert {request.operation for request in site.bucket.requests} <= {"LIST", "HEAD", "GET"}
    assert done.returncode == 0 or nemesis.hits, said(done)
    site.bucket.fault = None


def verify(site, nemesis, *options):
    done = site.verify(*options)
    check_read_only(site, nemesis, done)
    assert "corrupt" not in said(done), said(done)
    if done.returncode != 0:
        done = site.verify(*options)
    assert done.returncode == 0 and f"to zxid={site.archived:#x} " in done.stdout, said(done)


def regular_check(site, nemesis):
    verify(site, nemesis, "--fresher-than", "1d")


def restore(site, nemesis):
    done = site.restore()
    check_read_only(site, nemesis, done)
    site.check_restored(done if done.returncode == 0 else site.restore())


def of_new_base(requests):
    return [request for request in requests if request[1].startswith("new.base")]


def from_new_base_on(requests):
    return requests[requests.index(of_new_base(requests)[0]):]


JOBS = {        # the function, the bucket's rules, the server's keys, and which of the requests fail
    "log": (log, Rule(0), {}, list),
    "write-once-log": (log, Rule.NO_DELETE, {}, lambda requests: [one for one in requests if "new." in one[1]]),
    "write-once-base": (base, Rule.NO_DELETE, BASE_IS_DUE, of_new_base),
    "write-once-multipart-base": (multipart_base, Rule.NO_DELETE, BASE_IS_DUE, of_new_base),
    "base-and-prune": (prune, Rule(0), BASE_IS_DUE | KEEPS_ONE_BASE, from_new_base_on),
    "backup": (backup, Rule(0), {}, list),
    "verify": (verify, Rule(0), {}, list),
    "regular-check": (regular_check, Rule(0), {}, list),
    "restore": (restore, Rule(0), {}, list),
}


@pytest.fixture(scope="module", params=(False, True), ids=("plain", "encrypted"))
def aged(request, tmp_path_factory):
    return aged_site(tmp_path_factory.mktemp("aged"), request.param)


@pytest.mark.parametrize("job", JOBS)
def test_any_one_request_fails(aged, either_rclone, job, tmp_path, request, seed):
    function, rules, keys, choose = JOBS[job]

    def attempt(number, target=None, way=None):
        try:
            with aged.copy(tmp_path / str(number), rules, **keys) as site:
                site.bucket.fault = nemesis = Nemesis(site, target, way)
                function(site, nemesis)
        except AssertionError as error:
            raise AssertionError(f"case {number}: {target} {way}") from error
        shutil.rmtree(site.directory)
        return nemesis

    cases = list(enumerate(itertools.product(choose(attempt(0).seen), WAYS), 1))
    stride = request.config.getoption("--stride")
    cases = cases[::stride] if stride else random.Random(seed).sample(cases, SAMPLE)
    with concurrent.futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        runs = [pool.submit(attempt, number, *case) for number, case in cases]
    failures = [run.exception() for run in runs if run.exception()]
    if failures:
        raise ExceptionGroup(f"{len(failures)} of {len(cases)} cases failed", failures)
    met = sum(run.result().hits > 0 for run in runs)
    print(f"{len(cases)} cases, of which {met} met their request")
    assert met >= len(cases) / 2        # a run need not repeat each request of the first
