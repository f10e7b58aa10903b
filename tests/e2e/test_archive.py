"""The continuous archive, and restoring any moment of it."""

import concurrent.futures
import functools
import os
import pathlib
import random
import shutil
import threading
from typing import Any
from concurrent.futures import ThreadPoolExecutor, wait

import pytest

import harness
import wire
from admin import admin_server
from backups import archiving, await_archived, create, metric, restored_tree, run, session, zabctl, zabd, zxid_of
from ensemble import Ensemble
from small_disk import SmallDisk
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")


def write_until(stop: threading.Event, server: harness.Server, path: str, seen: list[Any]) -> None:
    with session(server) as link:
        while not stop.is_set():
            data = random.randbytes(20)
            seen.append((link.result(Op.SET_DATA, wire.set_data(path, data)), path, data))


def test_ten_random_moments_are_what_clients_saw(tmp_path: pathlib.Path, seed: int) -> None:
    archive, stop = tmp_path / "archive", threading.Event()
    seen: list[Any] = []
    with Ensemble(tmp_path, config=archiving(archive, baseIntervalSeconds=1)) as ensemble:
        create(ensemble[1], "/1", "/2", "/3")
        await_archived(ensemble[1], archive)
        for _ in range(2):  # epochs
            stop.clear()
            bases, writes = len(list(archive.glob("*.base"))), len(seen)
            with concurrent.futures.ThreadPoolExecutor() as pool:
                writers = [pool.submit(write_until, stop, ensemble[n], f"/{n}", seen) for n in ensemble.members]
                try:
                    eventually(lambda: len(seen) > writes + 500 and len(list(archive.glob("*.base"))) > bases + 3)
                finally:
                    stop.set()
            for writer in writers:
                writer.result()
            ensemble.kill_all()
            ensemble.start()
        create(ensemble[1], "/end")
        await_archived(ensemble[1], archive)
    assert zabd("verify", archive).stdout.count("every state from") >= 3

    seen.sort(key=lambda write: write[0].mzxid)
    for number, (chosen, _, _) in enumerate(random.Random(seed).sample(seen[20:], 10)):
        by_time = number % 2
        moment = ("--at", chosen.mtime) if by_time else ("--zxid", hex(chosen.mzxid))
        expected = {path: (data, stat) for stat, path, data in seen
                    if (stat.mtime <= chosen.mtime if by_time else stat.mzxid <= chosen.mzxid)}
        nodes = restored_tree(archive, tmp_path / f"restored{number}", *moment)
        assert {path: node[:2] for path, node in nodes.items() if node[1].version > 0} == expected, moment


def test_the_files_of_other_members_continue_those_of_one_that_stopped(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    with Ensemble(tmp_path, config=archiving(archive)) as ensemble:
        eventually(lambda: len(list(archive.glob("*.base"))) == 3)
        ensemble.kill(int(min(archive.glob("*.base")).stem[-1]))
        leader = ensemble[ensemble.await_leader()]
        create(leader, "/later")
        await_archived(leader, archive)
    assert "/later" in run(os.environ["ZABCTL_BINARY"], "at", "0x0", "diff", "/", "--archive", archive).stdout


def test_a_command_is_tried_again_until_it_succeeds(tmp_path: pathlib.Path) -> None:
    store = tmp_path / "store"
    command = f"PASSWORD=hidden cp '%p' {store}/part-%f && mv {store}/part-%f \"{store}/%f\""
    keys = {"zabd.archive.command": command, "zabd.archive.logIntervalMs": 50, "snapCount": 2}
    with admin_server(tmp_path / "it's $(a) name", keys) as server:
        server.await_in_log("cannot archive.*ended with code 1.*No such file")
        create(server, *(f"/{number}" for number in range(4)), data=bytes(900_000))  # more than a segment
        assert metric(server, "zabd_archive_failures_total") > 0 and metric(server, "zabd_archive_lag_seconds") > 0
        store.mkdir()
        server.await_in_log("the archive is up to date again", timeout=60 + SECONDS)  # attempts are up to 60 s apart
        server.kill()
        create(server.start(), "/last")
        await_archived(server, store)
        assert "hidden" not in server.log_text() + server.http("GET", "/api/v1/config").text
        assert "gap" not in server.log_text()
        eventually(lambda: not list((server.data_dir / "zabd/archive-outbox").iterdir()))
    assert "bases=1 " in zabd("verify", store).stdout
    assert "/last" in restored_tree(store, tmp_path / "restored")


def test_a_command_that_hangs_holds_up_neither_clients_nor_the_end(tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, {"zabd.archive.command": f"cp %p {tmp_path}/begun; sleep 600"}) as server:
        eventually((tmp_path / "begun").exists)
        create(server, "/served")
        assert server.stop() == 0
        server.await_logged("the archive lacks the transactions up to zxid=0x3: it did not finish")


def test_a_backlog_above_its_limit_leaves_a_gap_and_a_new_base(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    with admin_server(tmp_path, {**archiving(archive, backlogMaxMiB=1), "zabd.log.retainMiB": 0}) as server:
        eventually((server.data_dir / "zabd/archive-position").exists)
        archive.rename(tmp_path / "away")
        create(server, "/a", "/b", "/c", data=bytes(900_000))
        server.stop()
        shutil.rmtree(server.data_dir / "zabd/stable", ignore_errors=True)      # it would keep the log too
        server.start()
        server.await_in_log("(?s)stopped.*cannot archive")
        eventually(lambda: metric(server, "zabd_archive_failures_total") > 3)
        eventually(lambda: not (server.data_dir / "zabd/log/0000000000000001.log").exists())
        (tmp_path / "away").rename(archive)
        await_archived(server, archive)
        server.await_in_log("the archive has a gap")
    assert "a gap: no file has the states" in zabd("verify", archive, code=3).stdout
    assert "first one after it" in zabd("restore", "--from", archive, "--to", tmp_path / "x", "--zxid", "0x2",
                                        code=2).stderr
    assert "/c" in restored_tree(archive, tmp_path / "restored")


def test_a_missing_file_is_named_and_the_moments_before_it_stay(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    with harness.zabd(tmp_path, archiving(archive)) as server:
        for path in ("/a", "/b", "/c"):
            await_archived(server, archive)
            create(server, path)
        await_archived(server, archive)
    sorted(archive.glob("*.log"))[-2].unlink()
    assert "the file before it is missing" in zabd("verify", archive, code=3).stdout
    zabd("restore", "--from", archive, "--to", tmp_path / "x", code=3)
    assert "/a" in restored_tree(archive, tmp_path / "restored", "--zxid", "0x2")


def test_verify_waits_for_a_file_that_is_being_copied(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    with harness.zabd(tmp_path, archiving(archive)) as server:
        create(server, "/a")
    last = max(archive.glob("2*"))
    content = last.read_bytes()
    with last.open("wb", buffering=0) as copy, ThreadPoolExecutor() as pool:
        verified = pool.submit(zabd, "verify", archive)
        for byte in content[:30]:
            copy.write(bytes([byte]))
            wait([verified], timeout=0.01)
        copy.write(content[30:])
        assert "all files are whole" in verified.result().stdout


def test_an_orderly_stop_and_archive_now_leave_nothing_out(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    with admin_server(tmp_path, archiving(archive, logIntervalMs=3_600_000)) as server:
        create(server, "/asked-for")
        assert zabctl(server, "archive", "now").stdout == f"archived up to zxid={zxid_of(server):#x}\n"
        assert "/asked-for" in restored_tree(archive, tmp_path / "asked for")
        create(server, "/last")
    assert "/last" in restored_tree(archive, tmp_path / "restored") and "lacks" not in server.log_text()
    with admin_server(tmp_path / "other") as server:
        assert "has no archive" in zabctl(server, "archive", "now", code=2).stderr


def test_the_last_member_to_stop_archives_without_a_leader(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    ensemble = Ensemble(tmp_path)
    ensemble[1].write_config(**archiving(archive, logIntervalMs=3_600_000))
    with ensemble:
        eventually(lambda: list(archive.glob("*.base")))
        create(ensemble[1], "/last")
        ensemble.kill(2, 3)
        ensemble.await_mode(1, None)
        assert ensemble.stop(1) == 0
    assert "/last" in restored_tree(archive, tmp_path / "restored")


def test_a_delivery_that_was_cut_is_made_again(tmp_path: pathlib.Path) -> None:
    store = tmp_path / "store"
    store.mkdir()
    command = f"head -c 50 %p > {store}/%f; until [ -e {tmp_path}/go ]; do sleep 0.1; done; cp %p {store}"
    with harness.zabd(tmp_path, {"zabd.archive.command": command}) as server:
        eventually(lambda: list(store.iterdir()))
        server.stop()
        zabd("verify", store, code=3)
        (tmp_path / "go").touch()
        create(server.start(), "/later")
    assert "bases=1 " in zabd("verify", store).stdout


def test_a_full_archive_disk_is_pruned(tmp_path: pathlib.Path) -> None:
    if not SmallDisk.available(tmp_path / "disk"):
        pytest.skip("needs to mount")
    with SmallDisk(tmp_path / "disk", mebibytes=1) as disk:
        with harness.zabd(tmp_path, archiving(disk.path, baseIntervalSeconds=1)) as server:
            create(server, "/large", data=random.randbytes(250_000))
            server.await_in_log("No space left")
            bases = set(disk.path.glob("*.base"))
            server.write_config(**{"zabd.archive.keepHours": 0, "zabd.archive.keepBases": 1})
            server.restart()
            eventually(lambda: set(disk.path.glob("*.base")) - bases)
        zabd("verify", disk.path)


def test_verify_misses_logs_and_freshness(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    with harness.zabd(tmp_path, archiving(archive, baseIntervalSeconds=1)) as server:
        await_archived(server, archive)

        def write_and_count_bases() -> int:
            create(server)  # a session is a transaction
            return len({base.name.split("-")[1] for base in archive.glob("*.base")})  # by their zxids

        eventually(lambda: write_and_count_bases() >= 3)
    check = functools.partial(zabd, "verify", archive, "--fresher-than", XDG_CACHE_HOME=str(tmp_path))
    check("5m")
    assert "is not fresh" in check("0s", code=3).stdout
    check("5", code=2)
    for log in archive.glob("*.log"):
        log.unlink()
    assert "a gap" in zabd("verify", archive, code=3).stdout


def test_verify_compares_the_trees_of_the_members(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    ensemble = Ensemble(tmp_path, config={**archiving(archive), "zabd.scrub.repair": "false"})
    with harness.zabd(tmp_path / "alone") as alone:
        create(alone, "/same")
    for number, member in ensemble.members.items():  # with the same zxids
        # With its origin it would be a file copy, which takes its next epoch from the clock.
        shutil.copytree(alone.data_dir / "zabd", member.data_dir / "zabd", ignore=shutil.ignore_patterns("origin*"))
        with harness.zabd(tmp_path / "alone", dataDir=member.data_dir) as server:
            create(server, "/odd" if number == 1 else "/even")
    for number in (2, 3):  # and the same timelines, so that it is no fork
        shutil.copy(ensemble[1].data_dir / "zabd/hard-state", ensemble[number].data_dir / "zabd")
    with ensemble:
        eventually(lambda: len(list(archive.glob("*.base"))) == 3)
    assert "the trees of server=1 and server=2 differ" in zabd("verify", archive, code=3).stdout
