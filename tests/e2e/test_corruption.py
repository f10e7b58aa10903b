"""Each file of a data directory is damaged in turn. The server then serves everything, or leaves it to its leader, or
refuses and changes nothing; and zabd recover saves what is whole, and says what is not."""

import os
import pathlib
import re
import shutil
import subprocess
from collections.abc import Callable, Iterator
from functools import partial

import pytest

import harness
import releases
from admin import admin_server
from backups import create, flip, metric, session, zabctl, zabd, zxid_of
from ensemble import Ensemble
from every_kind import tree_of
from small_disk import SmallDisk
from starts import data_files, put_back, start_once
from waiting import SECONDS, eventually, throughout
from wire import Op, set_data

pytestmark = pytest.mark.usefixtures("only_zabd")

BLOCK = 4096
STRIDE = 29  # unless --stride says otherwise
ORIGINS = [pytest.param(f"{origin}{role}", marks=pytest.mark.full if origin else ())
           for origin in ("", "adopted-", "restored-") for role in ("lone", "member")]


def overwrite(at: int, piece: bytes, path: pathlib.Path) -> None:
    with open(path, "r+b") as opened:
        opened.seek(at)
        opened.write(piece)


def damages(file, content, killed) -> Iterator[tuple[str, Callable[[pathlib.Path], None]]]:
    """Leaves out what no start can notice (docs/internals/storage.md): after a crash, damage to the last batch of the
    log, and a cut in a segment that 0.2.0 made."""
    blocks = [at for at in range(0, len(content), BLOCK) if not bytes(BLOCK).startswith(content[at:at + BLOCK])]
    if killed and file.suffix == ".log":
        last_batch = max((at for at in blocks if content.startswith(b"zbat", at)), default=len(content))
        blocks = [at for at in blocks if at < last_batch]
    yield "missing", os.unlink
    if not (killed and file.suffix == ".log" and not any(content[32:44])):
        yield "cut", partial(os.truncate, length=len(content.rstrip(b"\0")) // 2)
    for at in blocks:
        block = content[at:at + BLOCK]
        used = [place for place, byte in enumerate(block) if byte]
        for place in sorted({used[len(used) // 8], used[len(used) // 2]}):
            yield f"bit at {at + place}", partial(overwrite, at + place, bytes([block[place] ^ 4]))
        yield f"zeros at {at}", partial(overwrite, at, bytes(len(block)))


def sweep(server, tmp_path, lone, killed, stride):
    whole, data = tmp_path / "whole", server.data_dir
    put_back(data, whole)
    expected = start_once(server, lone).state
    put_back(whole, data)
    files = {path: content for path, content in data_files(data).items() if "zabd" in path.relative_to(data).parts}
    cases = [(path, *damage) for path, content in files.items() for damage in damages(path, content, killed)]
    assert len(cases) > 30
    for path, what, damage in cases[::stride]:
        print(path.relative_to(data), what)
        put_back(whole, data)
        damage(path)
        before = data_files(data)
        start = start_once(server, lone)
        if start.state is None:
            assert start.code in (2, 3) and data_files(data) == before, start.log
            assert ("can save it" if lone else "Do not restore a backup on it") in start.log \
                or "use the version" in start.log, start.log
        elif start.state == expected:
            continue
        else:
            assert not lone and "the leader will send new ones" in start.log, start.log
        check_recovery(data, tmp_path, expected)


def check_recovery(data, tmp_path, expected):
    saved = harness.zabd(tmp_path / "saved", releases.CONFIG)
    shutil.rmtree(saved.data_dir, ignore_errors=True)
    done = subprocess.run([harness.zabd_binary(), "recover", "--yes", "--members", data, "--to", saved.data_dir],
                          capture_output=True, text=True, check=False)
    said = done.stdout + done.stderr
    if done.returncode != 0:
        assert done.returncode in (2, 3) and ("corrupt" in said or "use the version" in said), said
        return
    assert " ".join(expected.split()[:2]) + " " in said or "    corrupt: " in said, said
    nodes = re.search(r"begins: .* (nodes=\d+)", said)[1]
    assert start_once(saved).state.split()[1] == nodes


@pytest.mark.parametrize("life", ["as 0.2.0 left it", "stopped"])
@pytest.mark.parametrize("origin", ORIGINS)
def test_a_directory_of_any_origin(origin, life, tmp_path, request):
    file, lone = releases.ROOT / f"0.2.0/{origin}.tar.xz", origin.endswith("lone")
    if lone:
        server = releases.lone_server(tmp_path / "server", file)
        if life == "stopped":
            with server:
                create(server, "/later")
    else:
        ensemble = releases.ensemble_with(tmp_path / "ensemble", file)
        server = ensemble[1]
        if life == "stopped":
            with ensemble:
                create(server, "/later")
                ensemble.stop(1)
    sweep(server, tmp_path, lone, life != "stopped", request.config.getoption("--stride") or STRIDE)


def test_a_directory_with_changed_members_or_of_a_crash(tmp_path, request):
    with Ensemble(tmp_path / "ensemble", reconfigEnabled="true") as ensemble:
        create(ensemble[1], "/a", "/b", "/c", data=bytes(range(256)) * 20)
    ensemble[1].owns_config = True
    assert (ensemble[1].data_dir / "zabd/members").exists()
    sweep(ensemble[1], tmp_path, False, True, request.config.getoption("--stride") or STRIDE)


def await_checkpoint(server):
    eventually(lambda: server.get("/api/v1/storage")[1]["checkpoint"]["zxid"] == hex(zxid_of(server)))


def with_checkpoint(tmp_path):
    """A stopped server whose log no longer begins with the first transaction."""
    server = admin_server(tmp_path / "server", {**releases.CONFIG, "zabd.checkpoint.quietMs": 100,
                                                "zabd.log.retainMiB": 0})
    with server:
        create(server, "/early", "/early/child", *(f"/n{number}" for number in range(300)), data=b"DATA" * 25)
        create(server, *(f"/large{number}" for number in range(4)), data=bytes(900_000))
        with session(server) as link:
            def first_segment_is_gone():
                link.result(Op.SET_DATA, set_data("/large0", bytes(900_000)))
                await_checkpoint(server)
                return not (server.data_dir / "zabd/log/0000000000000001.log").exists()
            eventually(first_segment_is_gone)
        create(server, "/last", data=b"in the log and in the checkpoint")
        await_checkpoint(server)
    return server.server


def zero_page(file, text):
    with open(file, "r+b") as opened:
        for page in {found.start() // BLOCK for found in re.finditer(text, opened.read())}:
            opened.seek(page * BLOCK)
            opened.write(bytes(BLOCK))


def test_damage_that_is_not_needed_stops_neither_start_nor_export(tmp_path):
    server = with_checkpoint(tmp_path)
    expected = start_once(server).state
    log = next(file for file in server.data_dir.glob("zabd/log/*.log") if b"in the log and" in file.read_bytes())
    flip(log, b"in the log and")
    assert "not needed" in zabd("export", "--from", server.data_dir, "--to", tmp_path / "exported").stderr
    zabd("import", "--from", tmp_path / "exported", "--to", tmp_path / "imported")
    other = harness.zabd(tmp_path / "other", releases.CONFIG, dataDir=tmp_path / "imported")
    assert start_once(other).state == expected
    start = start_once(server)
    assert start.state == expected and re.search("error.*That part was not needed", start.log)
    assert "corrupt" not in start_once(server).log
    zabd("export", "--from", server.data_dir / "zabd/quarantine-1", "--to", tmp_path / "from the quarantine")


def test_the_stable_checkpoint_replaces_a_corrupt_one(tmp_path):
    server = with_checkpoint(tmp_path)
    expected = start_once(server).state
    zero_page(server.data_dir / "zabd/checkpoint/data.mdb", b"n150")
    start = start_once(server)
    assert start.state == expected and "That part was not needed" in start.log


def test_recover_names_the_nodes_that_a_page_took_with_it(tmp_path):
    server = with_checkpoint(tmp_path)
    shutil.rmtree(server.data_dir / "zabd/stable")
    zero_page(server.data_dir / "zabd/checkpoint/data.mdb", b"n150")
    assert start_once(server).code == 3
    assert "zabd recover can save" in zabd("export", "--from", server.data_dir, "--to", tmp_path / "x", code=3).stderr
    lost = int(re.search(r"(\d+) of 311 nodes", zabd("recover", "--yes", "--members", server.config_file).stdout)[1])
    with server:
        nodes = tree_of(server)
    assert "/n150" not in nodes and nodes["/n299"][0] == nodes["/early/child"][0] == b"DATA" * 25
    assert sum(path.startswith("/n") for path in nodes) == 300 - lost > 200


def test_a_disk_that_is_read_only_is_recovered_from(tmp_path):
    if not SmallDisk.available(tmp_path / "disk"):
        pytest.skip("needs to mount")
    with SmallDisk(tmp_path / "disk", mebibytes=16) as disk:
        with harness.zabd(tmp_path / "server", dataDir=disk.path) as server:
            create(server, "/rescued")
            server.kill()
        harness.run("mount", "-o", "remount,ro", disk.path)
        assert "--to" in zabd("recover", "--yes", "--members", disk.path, code=2).stderr
        saved = harness.zabd(tmp_path / "saved", releases.CONFIG)
        zabd("recover", "--yes", "--members", disk.path, "--to", saved.config_file)
        zabd("export", "--from", disk.path, "--to", tmp_path / "exported")
    with saved:
        assert "/rescued" in tree_of(saved)


@pytest.mark.parametrize("finder", ["the scrubber found corruption", "The checkpoint is not written any more"])
def test_a_running_server_survives_a_zeroed_page(finder, tmp_path: pathlib.Path):
    keys = {"zabd.checkpoint.quietMs": 100, "zabd.scrub.intervalSeconds": int("scrubber" in finder),
            "zabd.scrub.repair": "false"}
    with admin_server(tmp_path, {**releases.CONFIG, **keys}) as server:
        create(server, *(f"/n{number}" for number in range(300)))
        file = server.data_dir / "zabd/checkpoint/data.mdb"
        await_checkpoint(server)
        zero_page(file, b"n150")
        if "scrubber" not in finder:
            with session(server) as link:
                link.result(Op.SET_DATA, set_data("/n150", b"new"))
        server.await_in_log(finder)
        eventually(lambda: metric(server, "zabd_data_damaged") == 1)
        zabctl(server, "backup", tmp_path / "backups", code=1)
        create(server, "/later")
        nodes = tree_of(server.server)
        assert server.stop() == 0
        server.await_logged("written anew from memory")
        assert tree_of(server.start()) == nodes
        zabctl(server, "backup", tmp_path / "backups")


@pytest.mark.parametrize("then", ["it runs on", "a signal", "a second signal"])
def test_the_only_whole_copy_waits_for_space(then, tmp_path):
    if not SmallDisk.available(tmp_path / "disk"):
        pytest.skip("needs to mount")
    keys = {"zabd.checkpoint.quietMs": 100, "zabd.scrub.intervalSeconds": 1, "dataDir": tmp_path / "disk/data"}
    with SmallDisk(tmp_path / "disk", mebibytes=128) as disk, admin_server(tmp_path / "server", keys) as server:
        create(server, *(f"/n{number}" for number in range(300)))
        await_checkpoint(server)
        disk.fill()
        zero_page(disk.path / "data/zabd/checkpoint/data.mdb", b"n150")
        server.await_in_log("the scrubber found corruption")
        assert "files are corrupt" in zabd("--take-over", server.config_file, code=1).stderr
        nodes = tree_of(server.server)
        if then == "it runs on":
            throughout(2, lambda: "pauses to rewrite" not in server.log_text())
        else:
            server.process.terminate()
            server.await_in_log("waits to write the only intact copy")
        if then == "a second signal":
            server.process.terminate()
            server.await_in_log("ends only after it has saved its state")
        disk.empty()
        server.await_in_log("written anew from memory")
        if then == "it runs on":
            server.kill()
        else:
            assert server.process.wait(SECONDS) == 0
        assert tree_of(server.start()) == nodes
