"""In a hot restart the new process loads the data while the old one serves. Whatever becomes of that preload, clients
keep their connections and watches, and nothing is lost."""

import contextlib
import mmap
import pathlib
import re
import socket
from collections.abc import Callable, Iterator

import pytest

import harness
import wire
from ensemble import Ensemble
from successions import PATIENT, Stall, begin_by_command
from waiting import SECONDS, eventually
from wire import Mode, Op

KEYS = {**PATIENT, "preAllocSize": 1024, "zabd.takeOverTimeoutMs": 10 * SECONDS * 1000}


class Preloading:
    """A hot restart whose new process has loaded the checkpoint, and hangs before it reads the log."""

    def __init__(self, stack: contextlib.ExitStack, server: harness.Server) -> None:
        self.server = server
        self.link = stack.enter_context(wire.open_session(server))
        self.link.call(Op.EXISTS, wire.path_and_watch("/watched", True))
        self.nodes: dict[str, object] = {}
        self.write()
        self.stall = Stall(server, "new")
        self.stall.at("posix_fadvise .log")
        self.old, self.new = server.process, begin_by_command(server)
        stack.callback(self.new.wait)
        stack.callback(self.new.kill)
        self.stall.await_reached()
        self.write()

    def write(self) -> None:
        """Nearly fills a segment. The deleted ACL makes the two processes number later ones differently."""
        for mode in (Mode.PERSISTENT, Mode.EPHEMERAL) * 2:
            path = f"/n{len(self.nodes)}"
            for name in (path, f"{path}-gone"):
                acl = [*wire.OPEN_ACL, (1, "digest", f"{name}:x")]
                self.link.result(Op.CREATE, wire.create(name, bytes(100_000), acl, mode))
            self.link.result(Op.DELETE, wire.path_and_version(f"{path}-gone"))
            self.nodes[path] = self.link.result(Op.GET_ACL, wire.path_only(path))

    def read_log(self) -> None:
        """The new process then hangs before it asks for the clients."""
        self.stall.at(f"connect zabd-with-http-{self.server.data_dir.stat().st_dev}")
        self.server.await_in_log("preloaded zxid=")
        self.write()

    def finish(self) -> None:
        self.stall.end()
        assert self.old.wait(SECONDS) == 0, self.server.log_text()
        self.server.process = self.new
        self.server.await_in_log("took over clients=")

    def assert_client_noticed_nothing(self) -> None:
        self.link.send(Op.CREATE, wire.create("/watched"))
        assert self.link.receive().path == "/watched"
        self.link.receive_reply()
        self.write()
        self.assert_nothing_lost()

    def assert_nothing_lost(self) -> None:
        with wire.open_session(self.server) as link:
            assert {path: link.result(Op.GET_ACL, wire.path_only(path)) for path in self.nodes} == self.nodes


Begin = Callable[..., Preloading]


@pytest.fixture
def begin(only_zabd: None, tmp_path: pathlib.Path) -> Iterator[Begin]:
    def preloading(kind: str = "standalone", keys: dict[str, int] | None = None) -> Preloading:
        config = {**KEYS, **(keys or {})}
        if kind == "standalone":
            return Preloading(stack, stack.enter_context(harness.zabd(tmp_path, config)))
        ensemble = stack.enter_context(Ensemble(tmp_path, config=config))
        return Preloading(stack, ensemble[ensemble.leader() if kind == "leader" else ensemble.followers()[0]])

    with contextlib.ExitStack() as stack:
        yield preloading


@pytest.mark.parametrize("kind", ["standalone", "follower", "leader"])
def test_the_next_checkpoint_has_the_writes_during_and_after_a_preload(begin: Begin, kind: str) -> None:
    restart = begin(kind)
    restart.read_log()
    restart.finish()
    log = restart.server.log_text()
    preloaded, checkpointed = re.findall(r"preloaded zxid=(\w+) checkpoint_zxid=(\w+)", log)[0]
    assert int(checkpointed, 16) < int(preloaded, 16) and "full start" not in log
    restart.assert_client_noticed_nothing()
    restart.server.restart()
    restart.assert_nothing_lost()
    assert not list(restart.server.data_dir.glob("zabd/quarantine-*"))


@pytest.mark.parametrize("when", ["during", "after"])
def test_a_preload_is_dropped_if_the_checkpoint_cannot_wait(begin: Begin, when: str) -> None:
    restart = begin("follower", {"zabd.checkpoint.memoryMiB": 4})
    if when == "after":
        restart.read_log()
    for number in range(8):
        restart.link.result(Op.CREATE, wire.create(f"/large{number}", bytes(1_000_000)))
    restart.server.await_in_log("ends the preload .* cannot wait any longer")
    restart.finish()
    restart.server.await_in_log("no preload.*cannot wait" if when == "during" else "dropped the preload.*has changed")
    restart.assert_client_noticed_nothing()


@pytest.mark.parametrize("when", ["during the preload", "with the clients"])
def test_if_the_new_process_is_killed_the_old_one_goes_on(begin: Begin, when: str) -> None:
    restart = begin("follower")
    if when == "with the clients":
        restart.stall.at("send y")
        restart.server.await_in_log("took over clients=")
    restart.new.kill()
    restart.server.await_in_log("this process goes on")
    restart.assert_client_noticed_nothing()
    restart.stall.end()
    restart.server.replace()
    restart.assert_nothing_lost()


def test_if_the_old_process_is_killed_the_new_one_starts(begin: Begin) -> None:
    restart = begin()
    restart.read_log()
    restart.server.kill()
    restart.stall.end()
    eventually(lambda: harness.listens(restart.new.pid, restart.server.port))
    restart.assert_nothing_lost()


@pytest.mark.parametrize("when", ["during", "after"])
def test_a_stop_of_the_old_process_ends_both(begin: Begin, when: str) -> None:
    restart = begin()
    if when == "after":
        restart.read_log()
    assert restart.server.stop() == 0
    restart.stall.end()
    assert restart.new.wait(SECONDS) == 1
    restart.server.await_logged("refuses: it was told to stop")


def test_only_one_process_preloads_at_a_time(begin: Begin) -> None:
    restart = begin()
    assert begin_by_command(restart.server).wait(SECONDS) == 1
    restart.server.await_logged("refuses: another hot restart is in progress")
    restart.finish()
    restart.assert_client_noticed_nothing()


def test_without_memory_for_two_processes_there_is_no_preload(only_zabd: None, tmp_path: pathlib.Path) -> None:
    keys = {"zabd.memoryMaxMiB": 128, "preAllocSize": 64 << 10}     # the new process also needs memory for a segment
    with harness.zabd(tmp_path, keys) as server, wire.open_session(server) as link:
        for number in range(22):
            link.result(Op.CREATE, wire.create(f"/large{number}", bytes(1_000_000)))
        server.replace()
        server.await_in_log("no preload.*not enough free memory for a second process")
        link.result(Op.DELETE, wire.path_and_version("/large0"))


def test_the_memory_of_the_new_process_counts_towards_the_limit(only_zabd: None, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, {**KEYS, "zabd.memoryMaxMiB": 128}) as server, socket.socket(socket.AF_UNIX) as new:
        status = server.data_dir.stat()
        new.settimeout(SECONDS)
        with mmap.mmap(-1, 128 << 20, mmap.MAP_PRIVATE | mmap.MAP_POPULATE), new.makefile("rb") as messages:
            new.connect(f"\0zabd-preload-{status.st_dev}-{status.st_ino}")
            assert messages.read().endswith(b"memory has run short")
