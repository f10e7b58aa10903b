"""Moments and retention of the archive, with servers whose clocks jump."""

import glob
import time

import pytest

import wire
from admin import admin_server
from admin_ensemble import AdminEnsemble
from backups import archiving, await_archived, create, restored_tree, session, zabctl, zabd, zxid_of
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")


class Clock:
    def __init__(self, server):
        self._file = server.directory / "clock"
        self.set("+0")
        # jemalloc reads the clock while it starts, and a starting libfaketime calls malloc, so that must be libc's.
        libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0] + " libstdc++.so.6 libc.so.6"
        server.add_environment(LD_PRELOAD=libraries, FAKETIME_NO_CACHE="1",
                               FAKETIME_TIMESTAMP_FILE=str(self._file), FAKETIME_DONT_FAKE_MONOTONIC="1")

    def set(self, offset):
        self._file.with_suffix(".new").write_text(offset + "\n")
        self._file.with_suffix(".new").rename(self._file)


def now_ms():
    return int(time.time() * 1000)


def write(server, archive, data):
    """Returns a moment at which /app has the data."""
    with session(server) as link:
        link.result(wire.Op.SET_DATA, wire.set_data("/app", data))
    await_archived(server, archive)
    moment = now_ms() + 1
    eventually(lambda: now_ms() > moment)
    return moment


def check_moments(server, clock, archive, offset, tmp_path):
    create(server, "/app")
    moments = {b"before": write(server, archive, b"before")}
    write(server, archive, b"just before")
    clock.set(offset)
    write(server, archive, b"meanwhile")
    clock.set("+0")
    moments[b"after"] = write(server, archive, b"after")
    write(server, archive, b"mistake")
    for data, moment in moments.items():
        assert restored_tree(archive, tmp_path / data.decode(), "--at", moment)["/app"][0] == data
        assert zabctl(server, "at", moment, "get", "/app").stdout == data.decode() + "\n"


@pytest.mark.parametrize("offset", ["+2h", "-8d"])
def test_a_step_of_a_lone_servers_clock_moves_no_moment(offset, tmp_path):
    server = admin_server(tmp_path / "server", archiving(tmp_path / "archive"))
    clock = Clock(server)
    with server:
        check_moments(server, clock, tmp_path / "archive", offset, tmp_path)


@pytest.mark.parametrize("role, offset", [("leader", "+2h"), ("leader", "-2h"), ("follower", "+2h")])
def test_a_step_of_a_members_clock_moves_no_moment(role, offset, tmp_path):
    ensemble = AdminEnsemble(tmp_path, config=archiving(tmp_path / "archive"))
    clocks = {number: Clock(member) for number, member in ensemble.members.items()}
    with ensemble:
        number = ensemble.leader() if role == "leader" else ensemble.followers()[0]
        check_moments(ensemble.admin(number), clocks[number], tmp_path / "archive", offset, tmp_path)


def test_a_later_state_that_is_archived_under_an_early_time_is_not_taken_for_the_moment(tmp_path):
    archive = tmp_path / "archive"
    server = admin_server(tmp_path / "server", archiving(archive, baseIntervalSeconds=1))
    clock = Clock(server)
    with server, session(server) as link:
        create(server, "/app")
        moment = write(server, archive, b"before")
        right = zxid_of(server)
        link.result(wire.Op.SET_DATA, wire.set_data("/app", b"later"))
        await_archived(server, archive)
        earliest = min(archive.glob("2*"))
        clock.set("-2h")
        eventually(lambda: min(archive.glob("2*")) < earliest)
        write(server, archive, b"meanwhile")
        clock.set("+0")
        write(server, archive, b"mistake")
    asked = zabd("restore", "--from", archive, "--to", tmp_path / "x", "--at", moment, code=2).stderr
    assert f"it may be {right:#x} or" in asked


@pytest.mark.parametrize("offset", ["+2h", "-2h"])
def test_a_wrong_time_next_to_the_moment_makes_it_a_question(offset, tmp_path):
    archive = tmp_path / "archive"
    server = admin_server(tmp_path / "server", archiving(archive, logIntervalMs=600_000))
    clock = Clock(server)
    with server, session(server) as link:
        eventually(lambda: any(archive.glob("*.base")))
        link.result(wire.Op.CREATE, wire.create("/app"))
        before = now_ms() + 1
        clock.set(offset)
        link.result(wire.Op.SET_DATA, wire.set_data("/app", b"meanwhile"))
        clock.set("+0")
        after = now_ms()
        eventually(lambda: now_ms() > max(before, after))
        link.result(wire.Op.CREATE, wire.create("/later"))
        moment = after if offset == "+2h" else before
        assert "is not certain" in zabctl(server, "at", moment, "get", "/app", code=2).stderr
    assert "is not certain" in zabd("restore", "--from", archive, "--to", tmp_path / "x", "--at", moment, code=2).stderr


def test_a_leader_whose_clock_stays_wrong_makes_a_time_a_question(tmp_path):
    archive = tmp_path / "archive"
    ensemble = AdminEnsemble(tmp_path)
    ensemble[1].write_config(**archiving(archive))
    ensemble[2].write_config(**{"zabd.leaderPriority": 1})
    clock = Clock(ensemble[2])
    with ensemble:
        ensemble.eventually(lambda: ensemble.await_all_in() == 2, "2 does not lead")
        create(ensemble[1], "/app")
        write(ensemble[1], archive, b"before")
        clock.set("+2h")
        moment = write(ensemble[1], archive, b"wanted") + 120_000
    asked = zabd("restore", "--from", archive, "--to", tmp_path / "x", "--at", moment, code=2).stderr
    assert "is not certain" in asked and "Give a zxid" in asked


def test_a_step_of_eight_days_takes_no_file(tmp_path):
    archive = tmp_path / "archive"
    server = admin_server(tmp_path / "server", archiving(archive, baseIntervalSeconds=1))
    clock = Clock(server)
    with server:
        eventually(lambda: len(list(archive.glob("*.base"))) >= 3)
        files = set(archive.glob("2*"))
        clock.set("+8d")
        eventually(lambda: len(set(archive.glob("*.base")) - files) >= 2)
    assert files <= set(archive.glob("2*"))
