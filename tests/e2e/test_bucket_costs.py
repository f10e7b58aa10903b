"""Requests and processes follow what is new, and not the size of the archive. docs/backup.md states these counts."""

import collections
import os
import shutil

import pytest

from admin import admin_server
from backups import archiving, run, zabctl
from bucket_site import BASE_IS_DUE, KEEPS_ONE_BASE, Site, aged_site, said
from idle_archive import LOGS_PER_WEEK, idle_files, write_idle_week
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

LOGS_AFTER_BASE = 360
READ_ONLY = {"TMPDIR": "/proc", "HOME": "/proc", "XDG_CACHE_HOME": "/proc"}     # also for root


class Meter:
    """Counts the requests and the processes of rclone since the last reading."""

    def __init__(self, directory, monkeypatch):
        self._runs, script = directory / "runs", directory / "bin/rclone"
        script.parent.mkdir()
        script.write_text(f'#!/bin/sh\necho >> {self._runs}\nexec {shutil.which("rclone")} "$@"\n')
        script.chmod(0o755)
        self._runs.touch()
        monkeypatch.setenv("PATH", f"{script.parent}:{os.environ['PATH']}")

    def read(self, site, job):
        self.requests, site.bucket.requests = site.bucket.requests, []
        self.operations = collections.Counter(request.operation for request in self.requests)
        self.downloads = {request.key for request in self.requests if request.operation == "GET"}
        self.processes = self._runs.stat().st_size
        self._runs.write_text("")
        print(f"{job}: {dict(self.operations)}, {self.processes} processes")


@pytest.fixture
def meter(either_rclone, tmp_path, monkeypatch):
    return Meter(tmp_path, monkeypatch)


@pytest.fixture(scope="module")
def empty_base(tmp_path_factory):
    directory = tmp_path_factory.mktemp("empty")
    with admin_server(directory / "server", archiving(directory / "archive")) as server:
        zabctl(server, "archive", "now")
    return min((directory / "archive").glob("*.base"))


@pytest.fixture(scope="module")
def week(empty_base, tmp_path_factory):
    with Site(tmp_path_factory.mktemp("week"), encrypted=False) as site:
        site.archived = LOGS_PER_WEEK + LOGS_AFTER_BASE
        _, files = idle_files(empty_base, site.archived)
        site.bucket.in_memory = {"zk/" + name: content for name, content in files.items()}
        assert len(files) > 180_000
        yield site


def put_into(bucket, files):
    target = bucket.objects
    if bucket.address.startswith("crypt+"):
        password = run("rclone", "obscure", bucket.variables["ZABD_CRYPT_PASSWORD"]).stdout.strip()
        target = f":crypt,remote='{target}',password={password},filename_encryption=off:"
    run("rclone", "copy", "--config=", files, target)


def check_regularly(site, **variables):
    done = site.zabd("verify", site.bucket.address, "--fresher-than", "1d", **variables)
    assert done.returncode == 0 and f"to zxid={site.archived:#x} " in done.stdout, said(done)


@pytest.mark.full
def test_the_regular_check_of_a_week_takes_under_400_requests(week, meter, tmp_path):
    check_regularly(week, **READ_ONLY)
    meter.read(week, "without a record")
    assert len(meter.requests) < 400 and meter.processes < 15

    objects = week.bucket.in_memory
    new = {key: objects.pop(key) for key in list(objects)[-3 * 30:]}        # five minutes of three members
    first = week.zabd("verify", week.bucket.address, "--fresher-than", "1d", XDG_CACHE_HOME=tmp_path)
    objects |= new
    meter.read(week, "the first with a record")
    assert first.returncode == 0 and len(meter.requests) < 400, said(first)

    check_regularly(week, XDG_CACHE_HOME=tmp_path)
    meter.read(week, "five minutes later")
    assert len(meter.requests) < 400 and meter.processes < 15 and meter.downloads >= set(new)


@pytest.mark.full
def test_a_restore_of_a_weeks_newest_state_reads_its_base_and_the_logs_after_it(week, meter):
    week.check_restored(week.restore(**READ_ONLY))
    meter.read(week, "restore")
    assert min(int(key.split("-")[1], 16) for key in meter.downloads) == LOGS_PER_WEEK
    assert len(meter.requests) < 200 + 3 * LOGS_AFTER_BASE and meter.processes < 15


@pytest.mark.parametrize("encrypted", (False, True), ids=("plain", "encrypted"))
def test_processes_do_not_grow_with_the_files_also_with_a_read_only_root(empty_base, meter, encrypted, tmp_path):
    processes = []
    for logs in (150, 450):
        (files := tmp_path / f"files-{logs}").mkdir()
        write_idle_week(empty_base, files, logs)
        with Site(tmp_path / str(logs), encrypted) as site:
            put_into(site.bucket, files)
            site.archived = logs
            meter.read(site, "upload")
            assert "all files are whole" in said(site.zabd("verify", site.bucket.address, **READ_ONLY))
            site.check_restored(site.restore(**READ_ONLY))
            meter.read(site, f"verify and restore {logs} logs of each member")
            processes.append(meter.processes)
    assert processes[1] <= processes[0]


def test_a_log_costs_five_requests_and_pruning_it_two(meter, tmp_path):
    with aged_site(tmp_path / "aged", encrypted=True).copy(tmp_path / "copy", **BASE_IS_DUE, **KEEPS_ONE_BASE) as site:
        old = set(site.bucket.names())
        site.server.start()
        eventually(lambda: old.isdisjoint(site.bucket.names()), site.server.log_text)
        meter.read(site, "start, base and prune")
        assert meter.operations["DELETE"] == len(old)
        asked = collections.Counter(request.name for request in meter.requests)
        assert min(asked[name] for name in old if ".log" in name) <= 2, asked      # a few are also read as samples
        site.archive("/first")
        meter.read(site, "a log, and the end of the prune")
        site.archive("/second")
        meter.read(site, "a log")
        assert meter.operations["PUT"] == 1 and len(meter.requests) <= 5
