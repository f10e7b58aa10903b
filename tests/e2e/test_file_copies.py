"""A copy of a running server's files restores to a state that the server had, no older than the copy's start."""

import contextlib
import os
import pathlib
import random
import shutil
from collections.abc import Callable, Iterator

import pytest

import harness
import wire
from backups import create, flip, session, zabd
from ensemble import Ensemble
from waiting import eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

NODES = 40
# A few dozen writes fill a segment, make a checkpoint, and renew the stable one.
BUSY = {"preAllocSize": 1024, "snapCount": 20, "tickTime": 50, "maxSessionTimeout": 600_000, "zabd.log.retainMiB": 0}
Files = list[pathlib.Path]


def value_of(write: int) -> bytes:
    return f"<{write}>".encode().ljust(12_000, b".")


class Busy:
    """A server with a client. Write number n sets the node n modulo NODES, so the newest value tells the whole tree."""

    def __init__(self, server: harness.Server, link: wire.RawConnection) -> None:
        self.server, self._link, self.writes = server, link, NODES
        for n in range(NODES):
            link.result(Op.CREATE, wire.create(f"/{n}", value_of(n)))

    def write(self, count: int = 2 * NODES) -> None:
        for n in range(self.writes, self.writes + count):
            self._link.result(Op.SET_DATA, wire.set_data(f"/{n % NODES}", value_of(n)))
        self.writes += count

    def write_until(self, reached: Callable[[], bool]) -> None:
        def attempt() -> bool:
            self.write(5)
            return reached()
        eventually(attempt)

    def renew_stable_checkpoint(self) -> None:
        def stamp() -> list[int]:
            return [file.stat().st_mtime_ns for file in self.server.data_dir.glob("zabd/stable*/data.mdb")]
        before = stamp()
        self.write_until(lambda: stamp() != before)


@contextlib.contextmanager
def busy_server(directory: pathlib.Path, **keys: object) -> Iterator[Busy]:
    with harness.zabd(directory, {**BUSY, **keys}) as server, wire.open_session(server, timeout_ms=600_000) as link:
        busy = Busy(server, link)
        busy.write_until(lambda: not any(directory.glob("data*/zabd/log/0000000000000001.log")))
        yield busy


def writes_in(server: harness.Server) -> int:
    """Fails unless the tree is that after some number of writes."""
    with session(server) as link:
        values = [link.result(Op.GET_DATA, wire.get_data(f"/{n}"))[0] for n in range(NODES)]
    writes = 1 + max(int(value.strip(b"<>.")) for value in values)
    assert sorted(values) == sorted(value_of(n) for n in range(writes - NODES, writes))
    return writes


def copy_slowly(busy: Busy, target: pathlib.Path, order: Callable[[Files], Files], lists_ahead: bool = True) -> None:
    """The server writes before each file and in the middle of it. Files that have vanished are skipped."""
    def copy(path: pathlib.Path) -> None:
        new = target / path.relative_to(busy.server.directory)
        new.parent.mkdir(parents=True, exist_ok=True)
        with contextlib.suppress(FileNotFoundError):
            if path.is_dir():
                new.mkdir(exist_ok=True)
                return copy_all([] if lists_ahead else list(path.iterdir()))
            if path.suffix == ".mdb" or not any(new.parent.iterdir()):
                busy.renew_stable_checkpoint()
            with open(path, "rb", buffering=0) as source:
                half = source.read(os.fstat(source.fileno()).st_size // 2)
                busy.write(NODES if path.suffix == ".mdb" else 3)
                new.write_bytes(half + source.read())

    def copy_all(paths: Files) -> None:
        for path in order(paths):
            copy(path)

    roots = list(busy.server.directory.glob("data*"))
    copy_all([path for root in roots for path in root.rglob("*")] if lists_ahead else roots)


def directory_first(name: str) -> Callable[[Files], Files]:
    return lambda paths: sorted(paths, key=lambda path: (name not in (path.name, path.parent.name), path))


@pytest.mark.parametrize("lists_ahead", [True, False], ids=["as-rsync", "as-tar"])
@pytest.mark.parametrize("first", ["checkpoint", "log", "stable"])
def test_a_start_on_a_slow_copy_has_all_earlier_writes(tmp_path: pathlib.Path, first: str, lists_ahead: bool) -> None:
    with busy_server(tmp_path / "live") as busy:
        at_start = busy.writes
        copy_slowly(busy, tmp_path / "copy", directory_first(first), lists_ahead)
    with harness.zabd(tmp_path / "copy") as restored:
        writes = writes_in(restored)
        assert at_start <= writes <= busy.writes
        restored.await_in_log("is a file copy")
        create(restored, "/later")
        restored.kill()
        assert writes_in(restored.start()) == writes
    assert restored.log_text().count("is a file copy") == 1


def test_any_order_will_do_also_with_a_log_directory(tmp_path: pathlib.Path, seed: int) -> None:
    chance = random.Random(seed)
    with busy_server(tmp_path / "live", dataLogDir=tmp_path / "live/datalog") as busy:
        for copy in (tmp_path / f"copy{n}" for n in range(3)):
            at_start = busy.writes
            copy_slowly(busy, copy, lambda paths: chance.sample(sorted(paths), len(paths)))
            with harness.zabd(copy, {"dataLogDir": copy / "datalog"}) as restored:
                assert at_start <= writes_in(restored) <= busy.writes


def test_a_gap_in_the_log_ends_the_state(tmp_path: pathlib.Path) -> None:
    """The copier was ahead of the server in one block, and behind it in the next ones."""
    copy = harness.zabd(tmp_path / "copy")
    with harness.zabd(tmp_path / "live") as server, session(server) as link:
        busy = Busy(server, link)
        shutil.copytree(server.data_dir, copy.data_dir, ignore=shutil.ignore_patterns("*.tmp"))
        busy.write(10)
        segment = bytearray((server.data_dir / "zabd/log/0000000000000001.log").read_bytes())
    block = segment.index(value_of(NODES + 3)) // 4096 * 4096
    segment[block:block + 4096] = bytes(4096)
    (copy.data_dir / "zabd/log/0000000000000001.log").write_bytes(segment)
    with copy:
        assert writes_in(copy) == NODES + 3


@pytest.mark.parametrize("damage", ["a-flipped-bit", "a-missing-segment", "no-log-files", "no-log-directory"])
def test_damage_that_copying_does_not_explain_is_refused(tmp_path: pathlib.Path, damage: str) -> None:
    never = {"zabd.checkpoint.quietMs": 3_600_000, "zabd.checkpoint.ageMs": 3_600_000, "preAllocSize": 1024}
    copy = harness.zabd(tmp_path / "copy")
    with harness.zabd(tmp_path / "live", never) as server:
        create(server, "/first")
    with server, wire.open_session(server) as link:
        eventually((server.data_dir / "zabd/stable/data.mdb").exists)
        Busy(server, link).write(10 * NODES)
        server.kill()
    shutil.copytree(server.data_dir, copy.data_dir)
    segments = sorted(copy.data_dir.glob("zabd/log/*.log"))
    if damage == "a-flipped-bit":
        flip(segments[0], b"<3>")
    elif damage == "a-missing-segment":
        segments[1].unlink()
    elif damage == "no-log-files":
        for file in list(copy.data_dir.rglob("*.log")):
            file.unlink()
    else:
        shutil.rmtree(copy.data_dir / "zabd/log")
    with pytest.raises(harness.ServerFailed, match="zabd recover"):
        copy.start()


def test_recover_and_export_read_a_copy(tmp_path: pathlib.Path) -> None:
    with busy_server(tmp_path / "live") as busy:
        at_start = busy.writes
        copy_slowly(busy, tmp_path / "copy", directory_first("checkpoint"))
    shutil.copytree(tmp_path / "copy", tmp_path / "other")
    exported, recovered = harness.zabd(tmp_path / "exported"), harness.zabd(tmp_path / "other")
    zabd("export", "--from", tmp_path / "copy/data", "--to", exported.data_dir)
    zabd("recover", "--yes", "--members", recovered.config_file)
    for server in (exported, recovered):
        with server:
            assert at_start <= writes_in(server) <= busy.writes


def test_a_member_catches_up_from_its_copy(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path / "ensemble", config={"preAllocSize": 1024, "snapCount": 20}) as ensemble:
        number = ensemble.followers()[0]
        member = ensemble[number]
        with session(member) as link:
            busy = Busy(member, link)
            busy.renew_stable_checkpoint()
            copy_slowly(busy, tmp_path / "copy", directory_first("log"))
        ensemble.kill(number)
        shutil.rmtree(member.data_dir)
        (tmp_path / "copy/data").rename(member.data_dir)
        ensemble.launch(number)
        member.await_in_log("is a file copy")
        ensemble.await_converged()
        assert writes_in(member) == busy.writes


def test_the_log_is_released_unless_somebody_reads_the_stable_checkpoint(tmp_path: pathlib.Path) -> None:
    with busy_server(tmp_path) as busy:
        home = busy.server.data_dir / "zabd"
        newest = max(home.glob("log/*.log"))
        busy.write_until(lambda: not newest.exists())
        (home / "stable/data.mdb").read_bytes()
        newest = max(home.glob("log/*.log"))
        for _ in range(10):
            busy.renew_stable_checkpoint()
        assert newest.exists()
