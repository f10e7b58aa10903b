"""zabd verify and zabd restore as an operator sees them: what they read, their progress, and their end by a signal."""

import functools
import os
import pty
import select
import signal
import subprocess

import pytest

import harness
from backups import archiving, await_archived, create, zabd
from bucket_site import aged_site
from s3_server import Fault

pytestmark = pytest.mark.usefixtures("only_zabd")


def test_the_regular_check_says_what_it_has_not_read(tmp_path):
    archive = tmp_path / "archive"
    with harness.zabd(tmp_path, archiving(archive)) as server:
        await_archived(server, archive)
        create(server, "/a")

    def verify(*more, code=0):
        return zabd("verify", archive, *more, code=code, XDG_CACHE_HOME=str(tmp_path / "cache")).stdout

    assert verify("--fresher-than", "5m").endswith("all files are whole\n")
    base = min(archive.glob("*.base"))
    content, status = base.read_bytes(), base.stat()
    base.write_bytes(content[:-1] + b"?")
    os.utime(base, ns=(status.st_atime_ns, status.st_mtime_ns))      # as if the disk had done it
    again = verify("--fresher-than", "5m")
    assert "files: 0 read now" in again and "whole" not in again
    for everything in ((), ("--fresher-than", "5m", "--all")):
        assert "wrong checksum" in verify(*everything, code=3)


def test_the_regular_check_misses_the_newest_files_until_they_are_back(tmp_path):
    archive = tmp_path / "archive"
    with harness.zabd(tmp_path, archiving(archive)) as server:
        await_archived(server, archive)
        create(server, "/a")
    check = functools.partial(zabd, "verify", archive, "--fresher-than", "1d", XDG_CACHE_HOME=str(tmp_path / "cache"))
    check()
    newest = list(archive.glob(max(archive.glob("*.log")).name.partition("-")[0] + "*"))    # all of that time
    for file in newest:
        file.rename(tmp_path / file.name)
    for _ in range(2):
        assert "the newest files are gone" in check(code=3).stdout
    for file in newest:
        (tmp_path / file.name).rename(file)
    check()


def test_a_stalled_command_shows_its_progress_and_ends_by_sigterm(tmp_path):
    with aged_site(tmp_path / "aged", encrypted=False).copy(tmp_path / "copy") as site:
        needed = site.bucket.names(".log")[-1]
        site.bucket.fault = lambda request: Fault(stalls=True) if request.name == needed else None
        restored = tmp_path / "restored"
        for command in (["verify"], ["restore", "--to", restored, "--from"]):
            terminal, its_end = pty.openpty()
            with subprocess.Popen([harness.zabd_binary(), *command, site.bucket.address], stderr=its_end,
                                  env=os.environ | site.bucket.variables) as process, open(terminal, "rb", 0) as screen:
                os.close(its_end)
                try:
                    shown = b""
                    while b"reading file" not in shown:
                        assert select.select([screen], [], [], 60)[0], shown
                        shown += screen.read(4096)
                finally:
                    process.terminate()
                assert process.wait(30) == -signal.SIGTERM
        assert not (restored / "zabd").exists()
        site.bucket.fault = lambda request: None
        site.check_restored(site.zabd("restore", "--from", site.bucket.address, "--to", restored))
