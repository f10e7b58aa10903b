"""`zabctl lock` and `elect` as the init of their job: its signals, its last processes, its terminal, and PID 1."""

import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys

import pytest

import test_jobs
from test_jobs import FAMILY, PLAIN, STUBBORN, Holder, both_wrappers, lose, stat
from test_zabctl import CANNOT_CONNECT, LOCK_LOST, PATIENT, binary
from waiting import eventually

server, zk = test_jobs.server, test_jobs.zk

needs_namespaces = pytest.mark.skipif(
    subprocess.call(["unshare", "--pid", "--fork", "--mount-proc", "true"]) != 0,
    reason="needs PID and mount namespaces")


def python(source):
    return shlex.join([sys.executable, "-uc", "import os, signal, subprocess, sys\n" + source])


def children(pid):
    return [int(child) for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def family(pid):
    return [pid, *(member for child in children(pid) for member in family(child))]


# --- signals ----------------------------------------------------------------------------------------------------------

# Prints the sender of each SIGTERM, until the SIGCONT that a supervisor sends after its own.
REPORTER = python("""
wanted = {signal.SIGTERM, signal.SIGCONT}
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
print(os.getpid())      # echo $$
print(signal.sigwaitinfo({signal.SIGTERM}).si_pid)
while (info := signal.sigwaitinfo(wanted)).si_signo == signal.SIGTERM:
    print(info.si_pid)
print("end")""")
# Like tini. It is slow, so that a signal from the supervisor would come first.
FORWARDER = python("""
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM, signal.SIGCONT})
child = subprocess.Popen(sys.argv[1:], process_group=0)
signal.sigwait({signal.SIGTERM})
signal.sigwait({signal.SIGCONT})
child.terminate()
child.wait()""")


@pytest.mark.parametrize("terminal", [False, True])
@pytest.mark.parametrize("inner", ["zabctl", "forwarder"])
def test_only_the_innermost_wrapper_signals_the_job(server, inner, terminal):
    nested = shlex.join([str(binary()), "--server", server.address, *PATIENT, "lock", "/inner", "--"])
    wrapper = nested if inner == "zabctl" else FORWARDER
    with Holder(server, "lock", f"exec {wrapper} {REPORTER}", terminal=terminal) as holder:
        holder.await_job()
        parent = stat(holder.pids[0])[1]
        holder.process.terminate()
        assert holder.until("end").split() == [str(parent)] and holder.code() == 0


@pytest.mark.parametrize("targets, terminal, forwarded", [
    ("unit", False, False), ("group", True, False), ("group", False, True), ("named zabctl", False, True)])
def test_a_signal_that_has_reached_the_job_is_not_sent_again(server, targets, terminal, forwarded):
    with Holder(server, "lock", f"exec {REPORTER}", terminal=terminal) as holder:
        holder.await_job()
        zabctl, supervisor = holder.process.pid, holder.supervisor()
        pids = {"unit": family(zabctl), "named zabctl": [zabctl, supervisor],
                "group": [pid for pid in family(zabctl) if stat(pid)[2:3] == (zabctl,)]}[targets]
        for pid in (zabctl, supervisor):        # so that they see all signals at once, however slow this test is
            os.kill(pid, signal.SIGSTOP)
            eventually(lambda pid=pid: stat(pid)[0] == "T")
        for pid in pids:
            os.kill(pid, signal.SIGTERM)
        eventually(lambda: not any(map(stat, set(pids) - {zabctl, supervisor, *holder.pids})))
        if not forwarded:
            assert int(holder.until("\n")) == os.getpid()
        os.kill(zabctl, signal.SIGCONT)
        assert holder.until("end").split() == [str(supervisor)] * forwarded and holder.code() == 0


@pytest.mark.parametrize("script", [
    f"trap : TERM; timeout 600 sh -c '{PLAIN}'",
    "exec " + python(f"subprocess.run('{PLAIN}', shell=True, process_group=0)")], ids=["shell", "dies"])
def test_sigterm_reaches_a_group_whose_parent_does_not_pass_it_on(server, script):
    with Holder(server, "lock", script, kill_after=600) as holder:
        holder.await_job()
        holder.process.terminate()
        assert holder.code() == 128 + signal.SIGTERM and not holder.alive()


def test_a_worker_that_timeout_has_signalled_gets_no_second_signal_as_an_orphan(server):
    worker = python("""
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
print(os.getpid())      # echo $$
while True:
    print(signal.sigwaitinfo({signal.SIGTERM}).si_pid)""")
    with Holder(server, "lock", f"exec timeout 600 sh -c {shlex.quote(worker + '; :')}") as holder:
        holder.await_job()
        supervisor = holder.supervisor()
        holder.process.terminate()
        assert str(supervisor) not in holder.until("zabctl: stopped").split()


@needs_namespaces
@pytest.mark.parametrize("mount, script, terminal", [
    ("-t tmpfs", FAMILY, False), ("-t tmpfs", f"exec timeout 600 sh -c {shlex.quote(STUBBORN)}", False),
    ("-t tmpfs", STUBBORN, True), ("-t proc -o hidepid=2", FAMILY, False), ("-t proc -o hidepid=2", FAMILY, True)])
def test_a_job_is_stopped_whatever_proc_shows(server, zk, mount, script, terminal):
    """A process whose program it cannot read is hidden even from its own user."""
    inside = (f'mount -t tmpfs none /mnt; cp "$0" /mnt/zabctl; install -m 111 /bin/sh {shutil.which("sleep")} /mnt; '
              f"mount {mount} none /proc; HOME=/mnt PATH=/mnt:/usr/bin "
              'exec setpriv --reuid 65534 --regid 65534 --clear-groups zabctl "$@"')
    with Holder(server, "lock", script, f'exec unshare --mount sh -ec {shlex.quote(inside)} "$@"', terminal) as holder:
        holder.await_job()
        lose("node deleted", holder, server, zk)
        assert holder.code() == LOCK_LOST and not holder.alive()


# --- the last processes -----------------------------------------------------------------------------------------------

@pytest.mark.parametrize("wrapper, form, kill_after", [
    ("lock", "({}) &", 600), ("lock.sh", "({}) &", 600), ("lock", "echo > >({})", 0.2)])
def test_processes_that_outlive_the_command_finish_under_the_lock(server, zk, wrapper, form, kill_after):
    script = "exec 3<&0; " + form.format("sleep 1.5; echo works; read -u 3; echo done")
    with Holder(server, wrapper, f"exec bash -c '{script}'", '"$@"; echo "code $?"', kill_after=kill_after) as holder:
        holder.until("works\n")
        assert not zk.Lock(holder.path).acquire(blocking=False)
        holder.type("\n")
        assert holder.until("code 0") == "done\n"


@both_wrappers
@pytest.mark.parametrize("script, code", [("sleep 600 & exit 7", 7), ("echo | sleep 600 &", 0)])
def test_processes_that_had_to_be_stopped_are_reported(server, wrapper, script, code):
    with Holder(server, wrapper, script) as holder:
        holder.until("processes that outlived the command")
        assert holder.code() == code


def test_a_lock_that_is_lost_before_the_last_process_ends_is_a_failure(server, zk):
    with Holder(server, "lock", "sleep 600 & echo $$", kill_after=600) as holder:
        holder.await_job()
        eventually(lambda: not holder.alive())
        lose("node deleted", holder, server, zk)
        assert holder.code() == LOCK_LOST


# --- the terminal -----------------------------------------------------------------------------------------------------

def test_the_terminal_is_restored_after_a_job_that_took_it(server):
    caller = 'before=$(stty -g); "$@"; read line; [[ $(stty -g) == "$before" ]] && echo "same $line"; read'
    script = "exec " + python("""
signal.signal(signal.SIGTTOU, signal.SIG_IGN)
os.setpgrp()
os.tcsetpgrp(0, os.getpid())
os.system("stty -echo")
os.kill(os.getpid(), signal.SIGKILL)""")
    with Holder(server, "lock", script, caller, terminal=True) as holder:
        holder.type("modes\n")
        holder.until("same modes")


def test_a_command_with_its_own_group_has_the_terminal_as_at_a_prompt(server):
    caller = 'set -m; "$@"; echo suspended; read; fg; exit $?'
    script = "exec timeout 600 sh -c 'echo $$; read line; echo got $line; read code; exit $code'"
    with Holder(server, "lock", script, caller, terminal=True) as holder:
        holder.await_job()
        holder.type("one\n")
        holder.until("got one")
        holder.type("\x1a")
        holder.until("suspended")
        eventually(lambda: stat(holder.pids[0])[0] == "T")
        holder.type("\n7\n")
        assert holder.code() == 7


# --- a standby --------------------------------------------------------------------------------------------------------

def standby_node(holder, zk):
    holder.type("\n")
    holder.until("waiting for")
    return next(f"{holder.path}/{name}" for name in zk.get_children(holder.path) if name.startswith("_c_"))


@needs_namespaces
def test_pid_1_reaps_orphans_and_ends_on_sigquit(server, zk):
    caller = 'read; exec unshare --pid --fork --mount-proc --kill-child "$@"'
    with Holder(server, "elect", "true", caller) as holder, zk.Lock(holder.path):
        node = standby_node(holder, zk)
        [init] = children(holder.process.pid)
        subprocess.run(["nsenter", "--target", str(init), "--pid", "sh", "-c", "sleep 600 &"], check=True)
        os.kill(children(init)[0], signal.SIGKILL)
        eventually(lambda: not children(init))
        os.kill(init, signal.SIGQUIT)
        assert holder.code() == 130 and not zk.exists(node)


@pytest.mark.parametrize("limit, code", [("", 7), ("--wait 1h", CANNOT_CONNECT)])
def test_a_standby_whose_session_expires_queues_again_unless_its_wait_is_bounded(server, zk, limit, code):
    with Holder(server, "elect", "exit 7", f'read; exec "${{@:1:$#-4}}" {limit} "${{@: -4}}"') as holder:
        with zk.Lock(holder.path):
            session = zk.exists(standby_node(holder, zk)).ephemeralOwner
            assert server.http("DELETE", f"/api/v1/sessions/{session:#x}").status == 200
        assert holder.code() == code
