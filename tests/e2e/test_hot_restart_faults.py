"""Take-overs in which either process is killed, told to stop, or hangs, at each step. One of the two serves afterwards,
unless the server was told to stop."""

import contextlib
import os
import signal

import pytest

import harness
import wire
from backups import archiving, await_archived, create, restored_tree
from ensemble import Ensemble
from successions import PATIENT, WAYS, Stall, Steady, begin_by_command, begin_by_signal, listening
from waiting import SECONDS, eventually
from wire import Op
from writers import lost

# Who is at which call (stalling_shim.cpp).
STEPS = {
    "writing-the-checkpoint": ("old", "fdatasync data.mdb"),
    "closed": ("old", "send h"),
    "sending-sockets": ("old", "sendmsg"),
    "receiving-sockets": ("new", "recvmsg"),
    "opening-the-data": ("new", "fdatasync"),
    "confirming": ("new", "send"),
}
TIMEOUT = "zabd.takeOverTimeoutMs"
QUICK = {TIMEOUT: 4000}     # the steps before the hanging one must fit in, also if the machine stalls
ENDLESS = {TIMEOUT: 10 * SECONDS * 1000}
LAZY_CHECKPOINT = {"zabd.checkpoint.quietMs": 600000, "zabd.checkpoint.ageMs": 600000}
steps = pytest.mark.parametrize("step", STEPS)
kinds = pytest.mark.parametrize("kind", ["standalone", "follower", pytest.param("leader", marks=pytest.mark.full)])


class Halted:
    """A take-over under load that has come to a step."""

    def __init__(self, stack, directory, kind, step, old_keys={}, new_keys={}):
        keys = {**PATIENT, **ENDLESS, **LAZY_CHECKPOINT, **old_keys}
        if kind == "standalone":
            self.server = harness.zabd(directory, keys)
            stalls = {"old": Stall(self.server, "old")}
            stack.callback(self.server.kill)
            self.server.start()
        else:
            ensemble = Ensemble(directory, config=keys)
            of_members = {number: Stall(member, "old") for number, member in ensemble.members.items()}
            stack.enter_context(ensemble)
            number = ensemble.leader() if kind == "leader" else ensemble.followers()[0]
            self.server, stalls = ensemble[number], {"old": of_members[number]}
        stalls["new"] = Stall(self.server, "new")
        self.writer = Steady("writer", [self.server], timeout_ms=SECONDS * 1000)
        stack.callback(self.writer.abandon)
        self.writer.wait_for_progress()
        who, call = STEPS[step]
        self.stall = stalls[who]
        self.stall.at(call)
        self.server.write_config(**new_keys)
        self.old, self.new = self.server.process, begin_by_command(self.server)
        stack.callback(self.new.wait)
        stack.callback(self.new.kill)
        self.stall.await_reached()

    def assert_served_by(self, process):
        self.writer.wait_for_progress()
        self.writer.stop()
        assert self.server.address in listening(process.pid)
        assert len(self.writer.sessions) == 1
        assert lost([self.writer], self.server) == []


@pytest.fixture
def halt(only_zabd, tmp_path):
    with contextlib.ExitStack() as stack:
        yield lambda *arguments, **keys: Halted(stack, tmp_path, *arguments, **keys)


@kinds
@steps
def test_if_the_old_process_is_killed_the_new_one_serves(halt, kind, step):
    halted = halt(kind, step)
    halted.old.kill()
    halted.old.wait()
    halted.stall.end()
    halted.assert_served_by(halted.new)
    if STEPS[step][0] == "new":
        assert halted.writer.connections == 1


@kinds
@steps
def test_if_the_new_process_is_killed_the_old_one_goes_on_with_all_clients(halt, kind, step):
    halted = halt(kind, step)
    halted.new.kill()
    halted.new.wait()
    halted.stall.end()
    halted.server.await_in_log("this process goes on")
    halted.assert_served_by(halted.old)
    assert halted.writer.connections == 1


@steps
def test_a_stop_of_the_old_process_ends_both(halt, step):
    halted = halt("standalone", step)
    halted.old.terminate()
    if STEPS[step][0] == "old":
        halted.stall.end()
    assert halted.old.wait(SECONDS) == 0
    halted.new.wait(SECONDS)
    halted.stall.end()
    halted.writer.abandon()
    assert lost([halted.writer], halted.server.start()) == []


@steps
def test_a_stop_of_the_new_process_is_obeyed(halt, step):
    halted = halt("standalone", step)
    halted.new.terminate()
    if STEPS[step][0] == "new":
        halted.stall.end()
    assert halted.new.wait(SECONDS) == 0
    halted.stall.end()
    if step == "confirming":    # it is the server by then
        assert halted.old.wait(SECONDS) == 0
    else:
        halted.assert_served_by(halted.old)
        assert halted.writer.connections == 1


@pytest.mark.parametrize("step", [step for step, (who, _) in STEPS.items() if who == "new"])
def test_a_new_process_that_hangs_is_killed(halt, step):
    halted = halt("standalone", step, old_keys=QUICK, new_keys=ENDLESS)
    assert halted.new.wait(SECONDS) == -signal.SIGKILL
    halted.assert_served_by(halted.old)
    assert halted.writer.connections == 1


@pytest.mark.parametrize("step", ["closed", "sending-sockets"])
def test_an_old_process_that_hangs_is_killed(halt, step):
    halted = halt("standalone", step, new_keys={TIMEOUT: 2000})     # the new process waits for several such steps
    assert halted.old.wait(SECONDS) == -signal.SIGKILL
    halted.assert_served_by(halted.new)


def test_a_server_whose_checkpoint_hangs_refuses_and_never_pauses(halt):
    halted = halt("standalone", "writing-the-checkpoint", old_keys={TIMEOUT: 500}, new_keys=ENDLESS)
    assert halted.new.wait(SECONDS) == 1
    halted.server.await_logged("its checkpoint is not written in time")
    halted.assert_served_by(halted.old)
    assert halted.writer.connections == 1


def test_other_signals_end_neither_process(halt):
    halted = halt("standalone", "opening-the-data")
    halted.old.send_signal(signal.SIGUSR2)
    for process in (halted.old, halted.new):
        process.send_signal(signal.SIGHUP)
    halted.stall.end()
    assert halted.old.wait(SECONDS) == 0
    halted.assert_served_by(halted.new)


@pytest.mark.parametrize("then", ["time passes", "the server stops"])
def test_a_new_process_that_has_not_asked_yet_does_not_stay(only_zabd, then, tmp_path):
    server = harness.zabd(tmp_path, QUICK if then == "time passes" else ENDLESS)
    stall = Stall(server, "both")
    with server:
        stall.at("flock")
        successor = begin_by_signal(server)
        stall.await_reached()
        if then == "time passes":
            server.await_in_log(f"process={successor.pid} ended before it took over, signal=9")
        else:
            assert server.stop() == 0
            eventually(lambda: not os.path.exists(f"/proc/{successor.pid}") or successor.poll() == -signal.SIGKILL)


@contextlib.contextmanager
def with_hanging_archive(directory):
    server = harness.zabd(directory / "server", archiving(directory / "archive"))
    stall = Stall(server, "all")
    with server, wire.open_session(server) as link:
        create(server, "/before")
        await_archived(server, directory / "archive")
        stall.at(f"fsync {directory}/archive")
        link.result(Op.CREATE, wire.create("/during"))
        stall.await_reached()
        yield server, link, stall


def assert_archive_catches_up(server, link, stall, directory):
    link.result(Op.CREATE, wire.create("/after"))
    stall.end()
    await_archived(server, directory / "archive")
    server.stop()
    assert {"/before", "/during", "/after"} <= set(restored_tree(directory / "archive", directory / "restored"))


@pytest.mark.parametrize("way", WAYS)
def test_an_archive_that_hangs_does_not_hold_up_a_take_over(only_zabd, way, tmp_path):
    with with_hanging_archive(tmp_path) as (server, link, stall):
        WAYS[way](server)
        assert_archive_catches_up(server, link, stall, tmp_path)


def test_an_archive_that_wakes_up_after_a_failed_take_over_is_whole(only_zabd, tmp_path):
    with with_hanging_archive(tmp_path) as (server, link, stall):
        of_new = Stall(server, "new")
        of_new.at("recvmsg")
        new = begin_by_command(server)
        of_new.await_reached()
        new.kill()
        new.wait()
        assert_archive_catches_up(server, link, stall, tmp_path)


def test_an_archive_that_hangs_does_not_hold_up_a_stop(only_zabd, tmp_path):
    with with_hanging_archive(tmp_path) as (server, _, _):
        assert server.stop() == 0
        server.await_logged("the archive lacks the transactions")
