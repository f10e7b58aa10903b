"""Whatever writes data directories or the archive is killed at each call of the disk, and meets a full disk there. No
server then serves less than there was, and another attempt finishes the work."""

import itertools
import os
import re
import shutil
import subprocess
import time

import pytest

import harness
import releases
from backups import archiving, await_archived, create, flip, zabd
from starts import put_back, start_once
from test_adoption import RECORDED
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

STRIDE = 11  # unless --stride says otherwise


class Interruptions:
    """Gives the environment for each attempt, until one gets through before its call."""

    def __init__(self, mark, by, stride):
        self.mark, self.by, self._stride = mark, by, stride

    def below(self, path):
        for call in itertools.count(1, self._stride):
            print(self.by, "at call", call)
            yield {"LD_PRELOAD": os.environ["ZABD_INTERRUPTING_SHIM"], "ZABD_INTERRUPT_BELOW": str(path),
                   "ZABD_INTERRUPT_AT": str(call), "ZABD_INTERRUPT_BY": self.by, "ZABD_INTERRUPT_MARK": str(self.mark)}
            if not self.mark.exists():
                assert call > 10
                return
            self.mark.unlink()

    def run(self, environment, *arguments):
        done = subprocess.run([harness.zabd_binary(), *arguments], env={**os.environ, **environment},
                              capture_output=True, text=True, check=False)
        assert done.returncode in ((0, -9) if self.by == "kill" else (0, 3)), done.stderr
        assert done.returncode != 3 or "No space left" in done.stderr, done.stderr
        return done.returncode

    def start(self, server, environment):
        """Until it listens, ends, or waits for space."""
        server.log_file.unlink(missing_ok=True)
        server.add_environment(**environment)
        server.launch()
        eventually(lambda: not server.running() or re.search("listens on|disk full", server.log_text()))
        assert server.process.poll() in (None, -9, 3), server.log_text()
        server.kill()
        server.add_environment(LD_PRELOAD="")


@pytest.fixture(params=["kill", "space"])
def interruptions(request, tmp_path):
    return Interruptions(tmp_path / "interrupted", request.param, request.config.getoption("--stride") or STRIDE)


def nodes_of(start):
    return start.state and re.search(r"nodes=(\d+)", start.state)[1]


def make_anew(interruptions, server, command):
    """For commands that fill an empty directory."""
    top = server.data_dir.parent
    zabd(*command)
    expected = nodes_of(start_once(server))
    for environment in interruptions.below(top):
        shutil.rmtree(top)
        top.mkdir()
        interruptions.run(environment, *command)
        if not server.data_dir.exists() or not any(server.data_dir.iterdir()):
            pass  # it had not begun
        elif (start := start_once(server)).state:
            assert nodes_of(start) == expected
            continue
        else:
            assert "has not finished" in start.log
        zabd(*command)
        assert nodes_of(start_once(server)) == expected


def test_restore(interruptions, tmp_path):
    releases.unpack(releases.ROOT / "0.2.0/archive.tar.xz", tmp_path / "archive")
    server = harness.zabd(tmp_path / "server", releases.CONFIG, dataDir=tmp_path / "disks/data",
                          dataLogDir=tmp_path / "disks/log")
    first = zabd("restore", "--from", tmp_path / "archive", "--to", tmp_path / "first").stdout
    make_anew(interruptions, server, ("restore", "--from", tmp_path / "archive", "--to", server.data_dir, "--log-to",
                                      tmp_path / "disks/log", "--id", re.search(r"begins: .*history=(\w+)", first)[1]))


def test_restore_of_several_members_can_be_repeated(tmp_path):
    releases.unpack(releases.ROOT / "0.2.0/backup.tar.xz", tmp_path / "backup")
    command = ("restore", "--from", tmp_path / "backup", "--to", tmp_path / "first", tmp_path / "second")
    full = Interruptions(tmp_path / "interrupted", "space", 20)
    assert full.run(next(full.below(tmp_path / "second")) | {"ZABD_INTERRUPT_AT": "21"}, *command) == 3
    assert [[file.name for file in (tmp_path / name).iterdir()] for name in ("first", "second")] == [["unfinished"]] * 2
    zabd(*command)


def test_import(interruptions, tmp_path):
    server = harness.zabd(tmp_path / "server", releases.CONFIG, dataDir=tmp_path / "disks/data")
    make_anew(interruptions, server, ("import", "--from", RECORDED, "--to", server.data_dir))


def test_recovery(interruptions, tmp_path):
    server = releases.lone_server(tmp_path / "disks/server", releases.ROOT / "0.2.0/lone.tar.xz")
    empty = harness.zabd(tmp_path / "disks/empty", releases.CONFIG)
    empty.data_dir.mkdir()
    (empty.data_dir / "myid").write_text("2\n")
    put_back(tmp_path / "disks", tmp_path / "whole")
    command = ("recover", "--yes", "--members", server.data_dir, empty.data_dir)
    former = nodes_of(start_once(server))
    zabd(*command)
    expected = nodes_of(start_once(server))
    for environment in interruptions.below(tmp_path / "disks"):
        put_back(tmp_path / "whole", tmp_path / "disks")
        interruptions.run(environment, *command)
        assert nodes_of(start_once(server)) in (former, expected)
        if len(list(empty.data_dir.iterdir())) > 1:
            assert nodes_of(start_once(empty)) in (None, expected)
        zabd(*command)
        assert nodes_of(start_once(server)) == nodes_of(start_once(empty)) == expected
        assert any(server.data_dir.glob("zabd/quarantine-*/log/*.log"))


def start_again_and_again(interruptions, server, tmp_path, check, lone=True, as_file_copy=False):
    put_back(server.data_dir, tmp_path / "before", as_file_copy)
    for environment in interruptions.below(server.data_dir):
        put_back(tmp_path / "before", server.data_dir, as_file_copy)
        interruptions.start(server, environment)
        check(start_once(server, lone))


def test_adoption(interruptions, tmp_path):
    server = harness.zabd(tmp_path / "server", releases.CONFIG)
    put_back(RECORDED, server.data_dir)
    expected = start_once(server).state
    put_back(RECORDED, server.data_dir)

    def check(start):
        assert start.state == expected, start.log

    start_again_and_again(interruptions, server, tmp_path, check)


def test_first_start_on_a_file_copy(interruptions, tmp_path):
    server = releases.lone_server(tmp_path, releases.ROOT / "0.2.0/lone.tar.xz")
    expected = start_once(server).state

    def check(start):
        assert start.state == expected, start.log
        assert any(server.data_dir.glob("zabd/quarantine-*/log/*.log"))

    start_again_and_again(interruptions, server, tmp_path, check, as_file_copy=True)


@pytest.mark.parametrize("role", ["lone", "member"])
def test_repair(role, interruptions, tmp_path):
    file, lone = releases.ROOT / f"0.2.0/{role}.tar.xz", role == "lone"
    server = releases.lone_server(tmp_path, file) if lone else releases.ensemble_with(tmp_path, file)[1]
    expected = start_once(server, lone).state
    flip(min(server.data_dir.glob("zabd/checkpoint*/head")), b"zabdhead")

    def check(start):
        assert start.state == (expected if lone else "zxid=0x0"), start.log
        assert any(server.data_dir.glob("zabd/quarantine-*/checkpoint*/data.mdb"))
        assert expected.split()[0] + " " in zabd("recover", "--members", server.data_dir, code=1).stdout

    start_again_and_again(interruptions, server, tmp_path, check, lone)


def test_archiving(interruptions, tmp_path):
    archive = tmp_path / "archive"
    server = harness.zabd(tmp_path / "server", {**releases.CONFIG, **archiving(archive, keepHours=0, keepBases=1)})
    with server:
        create(server, "/first")
    server.write_config(**{"zabd.archive.baseIntervalSeconds": 1})
    time.sleep(1)  # a base is due at each start
    put_back(server.data_dir, tmp_path / "data before")
    put_back(archive, tmp_path / "archive before")
    old_base = next(archive.glob("*.base"))
    for environment in interruptions.below(archive):
        put_back(tmp_path / "data before", server.data_dir)
        put_back(tmp_path / "archive before", archive)
        server.add_environment(**environment)
        server.launch()
        eventually(lambda: interruptions.mark.exists() or not old_base.exists())
        server.kill()
        zabd("verify", archive)
        server.add_environment(LD_PRELOAD="")
        with server:
            create(server, "/second")
            await_archived(server, archive)
            eventually(lambda: not old_base.exists())
        assert "nodes=6 " in zabd("verify", archive).stdout
