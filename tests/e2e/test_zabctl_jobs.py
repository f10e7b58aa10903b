"""`zabctl lock` with --max, --shared and --min-hold; `zabctl register`; and the signals that reach their jobs."""

import contextlib
import json
import os
import select
import signal
import socket
import subprocess
import sys

import pytest

import test_jobs
import test_zabctl
from proxy import Mesh
from test_jobs import Holder, stat
from test_zabctl import (CANNOT_RUN, INTERRUPTED, NODE_EXISTS, NOT_ALLOWED, OK, TIMEOUT, USAGE, binary, inherited,
                         started)
from waiting import SECONDS, eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

server, zk, ask, base = test_jobs.server, test_jobs.zk, test_zabctl.ask, test_zabctl.base

WAITING = ("--", "sh", "-c", "echo runs; read line; exit 7")
OFTEN = ("--check-interval", "20ms")


@contextlib.contextmanager
def running(server, *words):
    with started(server, *words, *WAITING) as program:
        assert program.stdout.readline() == b"runs\n", program.stderr.read()
        yield program


def finish(program):
    program.stdin.close()
    assert program.wait(SECONDS) == 7


def await_message(program, text):
    assert any(text in line.decode() for line in iter(program.stderr.readline, b""))


def holds(ask, *words):
    return [(each["id"], each["holds"]) for each in ask("lock", *words, "--json").json]


# --- --max and --shared -----------------------------------------------------------------------------------------------

@pytest.mark.parametrize("layout", ["both", "kazoo"])
def test_up_to_max_commands_run_at_once(ask, server, base, layout):
    lock = ("lock", base, "--max", "2", "--layout", layout)
    with running(server, *lock, "--id", "a") as first, running(server, *lock, "--id", "b"):
        assert ask(*lock, "--wait", "0", "--", "echo", "ran", code=TIMEOUT).out == ""
        assert holds(ask, *lock[1:]) == [("a", True), ("b", True)]
        with started(server, *lock, "--id", "c", *WAITING) as third:
            await_message(third, "all 2 of its leases are held")
            with started(server, *lock, "--id", "d", *WAITING):
                eventually(lambda: holds(ask, *lock[1:])[2:] == [("c", False), ("d", False)])
            finish(first)
            assert third.stdout.readline() == b"runs\n"


def test_readers_share_a_lock_and_take_turns_with_a_plain_one(ask, server, base):
    with running(server, "lock", base, "--shared", "--id", "a") as first, \
            running(server, "lock", base, "--shared", "--id", "b") as second, \
            started(server, "lock", base, "--id", "writer", *WAITING) as writer:
        await_message(writer, "held by 'a'")
        assert holds(ask, base) == [("a", True), ("b", True), ("writer", False)]
        finish(first)
        assert holds(ask, base) == [("b", True), ("writer", False)]
        assert not select.select([writer.stdout], [], [], 0)[0]
        finish(second)
        assert writer.stdout.readline() == b"runs\n"
        assert ask("lock", base, "--shared", "--wait", "0", "--", "echo", "ran", code=TIMEOUT).out == ""
        finish(writer)
    assert ask("lock", base, "--shared", "--wait", "0", "--", "echo", "ran").out == "ran\n"


@pytest.mark.parametrize("holder, other, hint", [
    ("lock --max 2", "lock --max 3", "another --max"), ("lock --max 2", "lock --max 1", "another --max"),
    ("lock --max 2", "lock", "with --max"), ("lock --max 2", "lock --shared", "with --max"),
    ("lock --max 2", "elect", "with --max"), ("lock", "lock --max 2", "without --max"),
    ("lock --shared", "lock --max 1", "without --max"),
    ("lock --max 2 --layout kazoo", "lock --layout kazoo", "with --max"),
    ("lock --layout kazoo", "lock --max 2 --layout kazoo", "without --max")])
def test_commands_that_would_not_exclude_each_other_are_refused(ask, server, base, holder, other, hint):
    words = (*other.split(), base, "--", "echo", "ran")
    with running(server, *holder.split(), base) as first:
        refused = ask(*words, code=USAGE)
        assert hint in refused.err and refused.out == ""
        finish(first)
    assert ask(*words).out == "ran\n"


def test_only_leases_make_a_path_a_semaphore(ask, server, zk, base):
    zk.create(base + "/leases/10.0.0.7", makepath=True)
    assert ask("lock", base, "--", "echo", "ran").out == "ran\n"
    with running(server, "lock", base, "--max", "2"):
        assert "is a semaphore" in ask("lock", base, code=USAGE).err


@pytest.mark.parametrize("words, hint", [
    ("lock --max 2 --shared", "excludes"), ("lock --min-hold 1m --shared", "excludes"), ("lock --max 0", "from 1"),
    ("lock --max -1", "from 1"), ("lock --min-hold 0", "above 0"), ("elect --max 2", "no option --max"),
    ("lock --min-hlod 1m", "did you mean --min-hold"), ("elect --shared", "no option --shared"),
    ("register --port 0", "from 1"), ("register --id a/b", "slash"), ("register --payload text", "not JSON"),
    ("register --check-timeout 1", "requires --check"), ("register --check true --check-interval 0", "above 0")])
def test_options_that_make_no_sense_are_refused(ask, zk, base, words, hint):
    command, *options = words.split()
    refused = ask(command, base, *options, "--", "echo", "ran", code=USAGE)
    assert hint in refused.err and refused.out == "" and zk.get_children(base) == []


# --- --min-hold -------------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("code", [0, 7])
def test_a_machine_that_comes_within_the_minimum_hold_time_skips_the_job(ask, server, zk, base, code):
    cron = ("lock", base, "--min-hold", "1h", "--", "sh", "-c", f"echo $PPID; exit {code}")
    with started(server, *cron) as first:
        supervisor = int(first.stdout.readline())
        eventually(lambda: not os.path.exists(f"/proc/{supervisor}"))
        late = ask(*cron, code=TIMEOUT)
        assert "skipped" in late.err and late.out == ""
        first.terminate()
        assert first.wait(SECONDS) == INTERRUPTED
    assert zk.get_children(base) == []


def test_after_the_minimum_hold_time_the_commands_code_is_returned(ask, zk, base):
    ask("lock", base, "--min-hold", "300ms", "--", "sh", "-c", "exit 7", code=7)
    assert zk.get_children(base) == []


def test_a_job_that_is_stopped_or_cannot_start_does_not_keep_the_lock(ask, server, zk, base):
    ask("lock", base, "--min-hold", "1h", "--", "/no/such/program", code=CANNOT_RUN)
    with running(server, "lock", base, "--min-hold", "1h") as holder:
        holder.terminate()
        assert holder.wait(SECONDS) == 128 + signal.SIGTERM
    assert zk.get_children(base) == []


def test_a_lock_that_is_lost_after_the_job_is_reported(server, zk, base):
    with started(server, "lock", base, "--min-hold", "1h", "--", "sh", "-c", "echo $PPID") as holder:
        supervisor = int(holder.stdout.readline())
        eventually(lambda: not os.path.exists(f"/proc/{supervisor}"))
        zk.delete(f"{base}/{min(zk.get_children(base))}")
        await_message(holder, "lost before --min-hold")
        assert holder.wait(SECONDS) == OK


# --- signals ----------------------------------------------------------------------------------------------------------

PASSED = [signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2, signal.SIGALRM, signal.SIGWINCH,
          signal.SIGRTMIN + 3]


@pytest.mark.parametrize("command", ["lock", "elect", "register"])
def test_the_command_decides_what_a_signal_means(server, command):
    traps = "".join(f"trap 'echo got {number:d}' {number:d}; " for number in [*PASSED, signal.SIGTERM])
    with Holder(server, command, traps + "echo $$; until read line; do :; done; exit 7") as holder:
        holder.await_job()
        for number in PASSED * 2:
            holder.process.send_signal(number)
            assert holder.until("\n") == f"got {number:d}"
        holder.type("\n")
        assert holder.code() == 7


@pytest.mark.parametrize("number", [signal.SIGHUP, signal.SIGUSR1])
def test_a_command_without_a_handler_ends_by_the_signal_with_all_of_its_job(server, zk, number):
    with Holder(server, "lock", "sh -c 'echo $$; exec sleep 600' & echo $$; wait") as holder:
        holder.await_job()
        holder.process.send_signal(number)
        assert holder.code() == 128 + number
        assert not holder.alive() and zk.Lock(holder.path).acquire(blocking=False)


def test_under_nohup_a_command_with_a_handler_gets_a_hangup(server, base):
    script = "import os, signal as s; s.signal(s.SIGHUP, lambda *_: os._exit(3)); print('runs', flush=True); input()"
    with inherited(signal.SIGHUP, signal.SIG_IGN), \
            started(server, "elect", base, "--", sys.executable, "-c", script) as holder:
        assert holder.stdout.readline() == b"runs\n"
        holder.send_signal(signal.SIGHUP)
        assert holder.wait(SECONDS) == 3


@pytest.mark.parametrize("terminal", [False, True])
def test_a_standby_survives_the_signals_of_a_service_but_not_its_terminal(server, zk, terminal):
    with Holder(server, "elect", "exit 7", 'read; exec "$@"', terminal) as holder:
        with zk.Lock(holder.path):
            holder.type("\n")
            holder.until("waiting for")
            for number in (signal.SIGUSR1, signal.SIGUSR2, signal.SIGHUP):
                holder.process.send_signal(number)
        assert holder.code() == (-signal.SIGHUP if terminal else 7)


# --- register ---------------------------------------------------------------------------------------------------------

def instances(ask, path):
    return {each["id"]: each for each in ask("register", path, "--json").json}


def test_an_instance_is_registered_while_its_command_runs(ask, server, zk, base):
    path = base + "/services/web"
    with started(server, "register", path, "--port", "8080", "--payload", '{"zone": "a"}', "--", "sh", "-c",
                 "echo $ZABD_INSTANCE_PATH; read line; exit 7") as service:
        node = service.stdout.readline().decode().strip()
        eventually(lambda: zk.exists(node))
        found = json.loads(zk.get(node)[0])
        assert found.pop("registrationTimeUTC") > 0 and node == f"{path}/{found.pop('id')}"
        assert found == {"name": "web", "address": socket.gethostname(), "port": 8080, "sslPort": None,
                         "payload": {"zone": "a"}, "serviceType": "DYNAMIC", "uriSpec": None}
        assert ask("register", path).out.splitlines()[1].split()[1:] == [socket.gethostname(), "8080", "-", "enabled"]
        finish(service)
    assert ask("register", path).out == "nobody\n"
    assert "needs a program" in ask("register", path, "--port", "8080", code=USAGE).err


def test_an_instance_is_withdrawn_as_soon_as_its_job_begins_to_end(server, zk):
    with Holder(server, "register", "trap '' TERM; echo $$; read line; exit 7") as holder:
        holder.await_job()
        eventually(lambda: zk.exists(holder.path) and zk.get_children(holder.path))
        holder.process.terminate()
        eventually(lambda: not zk.get_children(holder.path))
        holder.type("\n")
        assert holder.code() == 7
    with Holder(server, "register", "sleep 600 & echo $$; read line", kill_after=600) as holder:
        holder.await_job()
        eventually(lambda: zk.exists(holder.path) and zk.get_children(holder.path))
        holder.type("\n")
        eventually(lambda: not zk.get_children(holder.path))
        assert holder.process.poll() is None


def test_an_instance_follows_its_health_check_and_stays_disabled(ask, server, zk, base, tmp_path):
    healthy, node = tmp_path / "healthy", base + "/one"
    with running(server, "register", base, "--id", "one", "--check", f"test -e {healthy}", *OFTEN) as service:
        await_message(service, "the health check fails (exit code 1)")
        assert not zk.exists(node)
        healthy.touch()
        eventually(lambda: zk.exists(node))
        zk.set(node, b'{"enabled": false}')
        eventually(lambda: instances(ask, base))        # its address is restored
        healthy.unlink()
        eventually(lambda: not zk.exists(node))
        healthy.touch()
        assert eventually(lambda: instances(ask, base))["one"]["enabled"] is False
        finish(service)


def test_a_health_check_that_hangs_has_failed_and_leaves_no_process(server, zk, base, tmp_path):
    hangs, pids = tmp_path / "hangs", tmp_path / "pids"
    check = f"if [ -e {hangs} ]; then trap '' TERM; sleep 600 & echo $! >> {pids}; wait; fi"
    with running(server, "register", base, "--check", check, "--check-timeout", "500ms", *OFTEN) as service:
        eventually(lambda: zk.get_children(base))
        hangs.touch()
        await_message(service, "no result within --check-timeout")
        eventually(lambda: not zk.get_children(base))
        eventually(lambda: pids.exists() and len(pids.read_text().split()) > 1)
        eventually(lambda: not os.path.exists(f"/proc/{pids.read_text().split()[0]}"))      # not even a zombie
        service.kill()
        eventually(lambda: not any(map(stat, pids.read_text().split())))


def test_a_registration_that_is_removed_or_taken_comes_back(server, zk, base):
    node = base + "/one"

    def owner():
        found = zk.exists(node)
        return found and found.ephemeralOwner

    with running(server, "register", base, "--id", "one") as service:
        session = eventually(owner)
        zk.delete(node)
        eventually(lambda: owner() == session)
        assert server.http("DELETE", f"/api/v1/sessions/{session:#x}").status == 200
        eventually(lambda: owner() not in (None, session))
        session = owner()
        with zk.transaction() as replacement:
            replacement.delete(node)
            replacement.create(node, ephemeral=True)
        await_message(service, f"{node}: another client has taken it")
        assert owner() == zk.client_id[0]
        zk.delete(node)
        eventually(lambda: owner() == session)
        finish(service)


def test_a_second_copy_with_the_same_id_says_so_and_waits(ask, server, zk, base):
    with running(server, "register", base, "--id", "one", "--port", "1") as first:
        created = eventually(lambda: zk.exists(base + "/one"))
        with running(server, "register", base, "--id", "one", "--port", "2") as second:
            await_message(second, "another client has taken it")
            assert zk.exists(base + "/one") == created
            finish(first)
            assert eventually(lambda: instances(ask, base))["one"]["port"] == 2


def test_a_service_starts_and_goes_on_without_servers(server, zk, base):
    with Mesh() as mesh:
        port = mesh.add("a", "b", server.port)
        mesh.cut("a", "b")
        with running(server, "--server", f"127.0.0.1:{port}", "--timeout", "500ms", "--session-timeout", "1s",
                     "register", base) as service:
            await_message(service, "to register it later")
            for _ in range(2):
                mesh.heal()
                eventually(lambda: zk.get_children(base))
                mesh.cut("a", "b")
                eventually(lambda: not zk.get_children(base))
            finish(service)


def test_a_service_that_cannot_be_registered_is_stopped(ask, base):
    service = ("--id", "one", "--check", "true", *OFTEN, "--", "sleep", "600")
    ask("create", base + "/closed", "", "world:anyone:r")
    assert "does not permit" in ask("register", base + "/closed", *service, code=NOT_ALLOWED).err
    ask("create", base + "/one")
    ask("register", base, *service, code=NODE_EXISTS)
    ask("register", base, "--", "/no/such/program", code=CANNOT_RUN)


def test_a_script_whose_registration_is_removed_ends(server, zk):
    with Holder(server, "service.sh", test_jobs.PLAIN, 'exec "$1" "$2" 10.0.0.7:80 "${@:3}"') as holder:
        holder.await_job()
        [name] = zk.get_children(holder.path)
        zk.delete(f"{holder.path}/{name}")
        assert holder.code() == 75 and not holder.alive()


@pytest.mark.parametrize("words, completed", [(["regis"], "register"), (["lock", "/a", "--mi"], "--min-hold"),
                                              (["register", "/a", "--check-t"], "--check-timeout")])
def test_commands_and_options_of_jobs_are_completed(words, completed):
    assert subprocess.check_output([binary(), "--complete", "--", *words], text=True).split() == [completed]
