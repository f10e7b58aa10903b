"""Jobs under `zabctl lock`, `zabctl elect` and the scripts of examples/http: they end before the next holder begins,
and otherwise do not notice their wrapper."""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import select
import shlex
import signal
import subprocess
import time

import pytest
from kazoo.client import KazooClient

import admin
import timings
from proxy import Mesh
from test_zabctl import FAILED, LOCK_LOST, PATIENT, binary
from waiting import SECONDS, eventually

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples" / "http"
SESSION_SECONDS = 15        # as the scripts ask for
SHORT = ("--session-timeout", f"{SESSION_SECONDS}s")
CONFIG = {"tickTime": 500, "maxSessionTimeout": SECONDS * 1000, "maxClientCnxns": 0, "4lw.commands.whitelist": "*"}

# Each process that must end prints its id when it is ready.
PLAIN = "echo $$; exec sleep 600"
WAITING = "echo $$; read line; exit 7"
STUBBORN = f"trap '' TERM HUP; {PLAIN}"
FAMILY = " ".join(form.format(shlex.quote(script)) for form, script in (
    ("sh -c {} &", PLAIN), ("sh -c {} &", STUBBORN), ("(sh -c {} &);", PLAIN),
    ("sh -c {} &", "echo $$; kill -STOP $$"))) + " echo $$; read line"
OTHER_GROUPS = f"timeout 600 sh -c '{PLAIN}' & setsid sh -c {shlex.quote(STUBBORN)} & echo $$; read line"
SHAPES = {"plain": PLAIN, "stubborn": STUBBORN, "family": FAMILY, "other groups": OTHER_GROUPS}

both_wrappers = pytest.mark.parametrize("wrapper", ["lock", "lock.sh"])
_numbers = itertools.count()


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with admin.admin_server(tmp_path_factory.mktemp("jobs"), CONFIG) as running:
        yield running


@pytest.fixture(scope="module")
def zk(server):
    client = KazooClient(server.address, timeout=SECONDS)
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


def stat(pid):
    """State, parent, group and session; empty if the process has ended."""
    with contextlib.suppress(OSError):
        state, *numbers = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[:4]
        if state not in "ZX":
            return state, *map(int, numbers)
    return ()


class Holder:
    """A wrapper with its job, in a new session. `caller` is a bash script in which "$@" runs the wrapper."""

    def __init__(self, server, wrapper, script, caller='exec "$@"', terminal=False, options=(), port=None,
                 kill_after=0.2, suffix=""):
        self.path = f"/job{next(_numbers)}{suffix}"
        self.pids = []
        self._script, self._seen = script, b""
        words = [EXAMPLES / wrapper, self.path] if wrapper.endswith(".sh") else [
            binary(), "--server", f"127.0.0.1:{port or server.port}", *PATIENT, *options, wrapper, self.path,
            "--kill-after", str(kill_after), "--"]
        if terminal:
            self._input, stdin = os.openpty()
            self._output, stdout = os.dup(self._input), os.dup(stdin)
        else:
            (stdin, self._input), (self._output, stdout) = os.pipe(), os.pipe()
        self.process = subprocess.Popen(
            ["env", "--default-signal", "setsid", *["--ctty"] * terminal, "bash", "-c", caller, "bash", *words,
             "sh", "-c", script], stdin=stdin, stdout=stdout, stderr=stdout, cwd=server.directory,
            env={**os.environ, "ZABD_URLS": f"http://127.0.0.1:{port or server.admin_port}",
                 "ZABD_TOKEN": admin.OPERATOR, "TMPDIR": str(server.directory), "ZABD_LINGER": str(int(kill_after))})
        os.close(stdin)
        os.close(stdout)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for pid in self.session() + self.alive():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.process.wait()
        os.close(self._input)
        os.close(self._output)

    def until(self, text):
        """The output before `text`."""
        while text.encode() not in self._seen:
            assert select.select([self._output], [], [], SECONDS)[0], self._seen
            more = os.read(self._output, 65536)
            assert more, self._seen
            self._seen += more
        before, _, self._seen = self._seen.partition(text.encode())
        return before.decode()

    def await_job(self):
        self.pids = [int(self.until("\n")) for _ in range(self._script.count("echo $$"))]

    def alive(self):
        return [pid for pid in self.pids if stat(pid)]

    def session(self):
        return [int(name) for name in os.listdir("/proc") if name.isdigit() and stat(name)[3:] == (self.process.pid,)]

    def named(self, name):
        pids = []
        for pid in self.session():
            with contextlib.suppress(OSError):
                if name in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes():
                    pids.append(pid)
        return pids

    def supervisor(self):
        """Of zabctl."""
        pid = self.pids[0]
        while stat(pid)[1] != self.process.pid:
            pid = stat(pid)[1]
        return pid

    def type(self, text):
        os.write(self._input, text.encode())

    def close_output(self):
        with open(os.devnull) as null:
            os.dup2(null.fileno(), self._output)

    def fill_output(self):
        pipe = os.open(f"/proc/self/fd/{self._output}", os.O_WRONLY | os.O_NONBLOCK)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(pipe, bytes(4096))
        os.close(pipe)

    def code(self):
        return self.process.wait(SECONDS)


# --- ways to lose the lock or the wrapper, times shapes of job --------------------------------------------------------

def lose(way, holder, server, zk, mesh=None, link=None):
    wrapper = holder.process.pid
    node = f"{holder.path}/{min(zk.get_children(holder.path), key=lambda name: name[-10:])}"
    match way:
        case "command ends":
            holder.type("\n")
        case "terminated":
            os.kill(wrapper, signal.SIGTERM)
        case "asked twice":
            os.kill(wrapper, signal.SIGTERM)
            os.kill(wrapper, signal.SIGINT)
        case "killed":
            os.kill(wrapper, signal.SIGKILL)
        case "group killed":
            os.killpg(wrapper, signal.SIGKILL)
        case "group stopped":
            os.killpg(wrapper, signal.SIGSTOP)
        case "supervisor killed":
            os.kill(holder.supervisor(), signal.SIGKILL)
        case "both killed":
            os.kill(wrapper, signal.SIGSTOP)
            os.kill(holder.supervisor(), signal.SIGKILL)
            os.kill(wrapper, signal.SIGKILL)
        case "both stopped, one killed":
            for pid in (wrapper, holder.supervisor()):
                os.kill(pid, signal.SIGSTOP)
                eventually(lambda pid=pid: stat(pid)[0] == "T")
            os.kill(wrapper, signal.SIGKILL)
        case "supervisor stopped in an outage":
            mesh.cut(link, "server")
            holder.until("connection lost")
            os.kill(holder.supervisor(), signal.SIGSTOP)
        case "killed by name":
            eventually(lambda: holder.named(b"job-watchdog"))
            for pid in holder.named(b"lock.sh"):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        case "node deleted":
            zk.delete(node)
        case "session closed":
            assert server.http("DELETE", f"/api/v1/sessions/{zk.exists(node).ephemeralOwner:#x}").status == 200
        case "partitioned":
            mesh.hold(link, "server")
        case "blocked":     # in its warning
            holder.fill_output()
            mesh.cut(link, "server")


RELEASES = {"command ends": 0, "terminated": 128 + signal.SIGTERM, "asked twice": 128 + signal.SIGKILL,
            "supervisor killed": FAILED}
LOSSES = ("node deleted", "session closed", "partitioned", "group stopped")
DEATHS = ("killed", "group killed")
MATRIX = [      # wrapper, way, shape, on a terminal
    *itertools.product(["lock"], [*LOSSES, *DEATHS, "blocked"], SHAPES, [False]),
    *itertools.product(["lock"], ["supervisor killed", "both killed"], ["stubborn", "family"], [False]),
    *itertools.product(["lock"], ["terminated"], ["plain", "other groups"], [False]),
    *itertools.product(["elect", "lock.sh"], ["command ends", "terminated", "killed", "group stopped"], ["family"],
                       [False, True]),
    *itertools.product(["lock.sh"], ["node deleted", "session closed", "partitioned", "group killed"], ["family"],
                       [False]),
    ("lock", "asked twice", "stubborn", False), ("lock", "supervisor killed", "family", True),
    ("lock", "supervisor killed", "other groups", False), ("lock", "both stopped, one killed", "plain", False),
    ("lock", "supervisor stopped in an outage", "plain", False), ("lock.sh", "terminated", "other groups", False),
    ("lock.sh", "killed", "stubborn", False), ("lock.sh", "killed by name", "plain", False)]


def play(server, zk, mesh, case):
    wrapper, way, shape, terminal = case
    script = wrapper.endswith(".sh")
    port = mesh.add(case, "server", server.admin_port if script else server.port)
    with Holder(server, wrapper, SHAPES[shape], terminal=terminal, options=SHORT, port=port,
                kill_after=0.2 if way in RELEASES else 600) as holder:
        holder.await_job()
        assert holder.alive() == holder.pids
        assert (os.getpgid(holder.pids[0]) == holder.process.pid) == terminal or shape == "other groups"
        ends = [os.pidfd_open(pid) for pid in holder.pids]
        lose(way, holder, server, zk, mesh, case)
        with timings.measure(f"a job ends before its session can: {case}", at_most=SESSION_SECONDS * 3 / 4):
            if way in RELEASES:
                assert zk.Lock(holder.path).acquire(timeout=SECONDS)
                assert not holder.alive()
            for end in ends:
                assert select.select([end], [], [], SECONDS)[0], holder.alive()
                os.close(end)
        if way in LOSSES:
            os.killpg(holder.process.pid, signal.SIGCONT)
            mesh.cut(case, "server")
            assert holder.code() == (75 if script else LOCK_LOST)
        elif way in RELEASES:
            assert holder.code() == (-signal.SIGTERM if script and way == "terminated" else RELEASES[way])


@pytest.mark.timed
def test_no_process_of_a_job_outlives_its_lock(server, zk):
    """The cases run side by side, because many wait for a lease to run out."""
    with Mesh() as mesh, concurrent.futures.ThreadPoolExecutor(40) as pool:
        runs = {case: pool.submit(play, server, zk, mesh, case) for case in reversed(MATRIX)}
    assert not {case: run.exception() for case, run in runs.items() if run.exception()}


@both_wrappers
def test_a_stopped_job_cleans_up_under_the_lock(server, zk, wrapper):
    script = "trap 'echo cleaning; read line; echo clean; exit' TERM; echo $$; kill -STOP $$"
    with Holder(server, wrapper, script) as holder:
        holder.await_job()
        eventually(lambda: stat(holder.pids[0])[0] == "T")
        holder.process.terminate()
        holder.until("cleaning")
        time.sleep(0.3)     # beyond --kill-after
        assert not zk.Lock(holder.path).acquire(blocking=False)
        holder.type("\n")
        holder.until("clean\n")


@both_wrappers
def test_a_daemon_and_a_child_of_the_caller_are_no_part_of_the_job(server, wrapper):
    with Holder(server, wrapper, "setsid -w sh -c 'sleep 600 & echo $!'", 'sleep 600 & echo $!; exec "$@"') as holder:
        holder.pids = [int(holder.until("\n")) for _ in range(2)]
        assert holder.code() == 0
        assert holder.alive() == holder.pids


def test_a_command_that_begins_a_session_is_still_the_job(server):
    with Holder(server, "lock", f"exec setsid sh -c '{PLAIN}'") as holder:
        holder.await_job()
        holder.process.terminate()
        assert holder.code() == 128 + signal.SIGTERM and not holder.alive()


@pytest.mark.parametrize("victim", ["inner zabctl", "outer supervisor"])
def test_the_job_of_a_nested_zabctl_ends_under_the_outer_lock(server, victim):
    inner = [str(binary()), "--server", server.address, *PATIENT, "lock", f"/{victim}", "--", "sh", "-c", STUBBORN]
    with Holder(server, "lock", f"{shlex.join(inner)}; exit {FAILED}") as holder:
        holder.await_job()
        inner_supervisor = stat(holder.pids[0])[1]
        os.kill(stat(inner_supervisor)[1] if victim == "inner zabctl" else holder.supervisor(), signal.SIGKILL)
        assert holder.code() == FAILED and not holder.alive()


def test_a_script_releases_a_lock_of_any_name_when_its_command_fails(server, zk):
    with Holder(server, "lock.sh", f"sleep 600 & {WAITING}", suffix=' ?#%41"[é') as holder:
        holder.await_job()
        assert not zk.Lock(holder.path).acquire(blocking=False)
        holder.type("\n")
        assert holder.code() == 7 and zk.Lock(holder.path).acquire(blocking=False)


@pytest.mark.parametrize("wrapper", ["lock.sh", "leader.sh", "service.sh"])
def test_a_script_needs_a_command(server, wrapper):
    with Holder(server, wrapper, "", 'exec "$1" "$2"') as holder:
        holder.until(f"usage: {wrapper} /PATH")
        assert holder.code() == 2


def test_a_short_session_timeout_is_reported(tmp_path):
    with admin.admin_server(tmp_path, {**CONFIG, "maxSessionTimeout": 3999}) as capped:
        with Holder(capped, "lock", "true") as holder:
            holder.until("session timeout below 4 s")
        with Holder(capped, "leader.sh", "true") as holder:
            holder.until("3999 ms is too short")
            assert holder.code() == 1


# --- outages ----------------------------------------------------------------------------------------------------------

def test_a_warning_that_nobody_reads_does_not_end_the_job(server, zk):
    with Mesh() as mesh, Holder(server, "lock", WAITING, port=mesh.add("a", "b", server.port)) as holder:
        holder.await_job()
        session = zk.exists(f"{holder.path}/{zk.get_children(holder.path)[0]}").ephemeralOwner

        def connections():
            return {line.split("[")[0] for line in server.word("cons").splitlines() if f"sid={session:#x}" in line}

        before = connections()
        holder.close_output()
        mesh.cut("a", "b")
        mesh.heal()
        eventually(lambda: connections() - before)
        holder.type("\n")
        assert holder.code() == 7


def test_a_holder_leaves_a_silent_server_before_its_lease_ends(server):
    with Mesh() as mesh, Holder(server, "lock", WAITING, options=SHORT,
                                port=mesh.add("a", "b", server.port)) as holder:
        holder.await_job()
        mesh.half_open("b", "a")
        holder.until("the lock is still held")
        holder.type("\n")
        assert holder.code() == 7


def test_a_waiting_script_leaves_a_silent_member_and_keeps_its_place(server, zk):
    caller = f'read; ZABD_URLS+=" http://127.0.0.1:{server.admin_port}" exec "$@"'
    with Mesh() as mesh, Holder(server, "lock.sh", "echo $((ZABD_FENCING_TOKEN))", caller,
                                port=mesh.add("a", "b", server.admin_port)) as holder:
        with zk.Lock(holder.path):
            holder.type("\n")
            eventually(lambda: len(zk.get_children(holder.path)) > 1)
            [node] = [f"{holder.path}/{name}" for name in zk.get_children(holder.path) if name.startswith("_c_")]
            token = zk.exists(node).czxid
            mesh.hold("b", "a")
            eventually(lambda: zk.exists(node).aversion > 0)        # the repeated request has claimed it
        assert int(holder.until("\n")) == token and holder.code() == 0


def test_the_release_has_a_deadline(server):
    with Mesh() as mesh, Holder(server, "lock", WAITING, options=("--timeout", "5s"),
                                port=mesh.add("a", "b", server.port)) as holder:
        holder.await_job()
        mesh.cut("a", "b")
        holder.type("\n")
        holder.until("the lock ends with the session")
        assert holder.code() == 7


def test_a_candidate_outlasts_an_outage(server, zk, tmp_path):
    down = tmp_path / "down"        # while it exists, requests fail and are counted, and pauses are short
    caller = f"""curl() {{ if [ -e {down} ]; then echo >> {down}.log; false; else command curl "$@"; fi; }}
                 sleep() {{ [ -e {down} ] && set 0.01; command sleep "$1"; }}
                 export -f curl sleep; touch {down} {down}.log; echo down; exec "$@" """
    with Holder(server, "leader.sh", "echo leads; read line; exit 7", caller) as holder:
        holder.until("down")
        eventually(lambda: down.with_suffix(".log").stat().st_size > 30)
        down.unlink()
        holder.until("leads")
        lose("session closed", holder, server, zk)
        holder.until("leads")
        holder.type("\n")
        assert holder.code() == 7


# --- the wrapper is invisible -----------------------------------------------------------------------------------------

@both_wrappers
@pytest.mark.parametrize("traps, terminal", [("", True), ("trap '' INT HUP PIPE;", False)])
def test_a_job_inherits_the_callers_descriptors_and_signals(server, wrapper, traps, terminal):
    script = "ls -1 /proc/self/fd; exec grep -E 'SigIgn|SigBlk' /proc/self/status"
    caller = f'{traps} exec 7</dev/null; sh -c "${{@: -1}}"; echo end; "$@"; echo end; read'
    with Holder(server, wrapper, script, caller, terminal) as holder:
        direct = holder.until("end").split()
        assert holder.until("end").split() == direct


@both_wrappers
def test_a_job_shares_the_terminal_with_its_pipeline(server, wrapper):
    caller = '"$@" | { read first; read second < /dev/tty; echo "got $first $second"; }'
    with Holder(server, wrapper, "read line; echo $line; exec sleep 600", caller, terminal=True) as holder:
        holder.type("one\ntwo\n")
        holder.until("got one two")


@pytest.mark.parametrize("wrapper, script", [("lock", PLAIN), ("lock.sh", PLAIN),
                                             ("lock", f"exec timeout 600 sh -c 'sleep 0.1; {PLAIN}'")])
def test_ctrl_c_ends_the_job_and_the_calling_script(server, zk, wrapper, script):
    with Holder(server, wrapper, script, '"$@"; exit 0', terminal=True) as holder:
        holder.await_job()
        eventually(lambda: pathlib.Path(f"/proc/{holder.pids[0]}/comm").read_text() == "sleep\n")
        holder.type("\x03")
        assert holder.code() == -signal.SIGINT
        assert not holder.alive() and zk.Lock(holder.path).acquire(blocking=False)


@both_wrappers
def test_a_job_goes_on_after_ctrl_z_and_after_a_ctrl_c_that_it_ignores(server, wrapper):
    caller = 'set -m; "$@"; echo suspended; read; fg; exit $?'
    with Holder(server, wrapper, "trap '' INT; echo $$; read code; exit $code", caller, terminal=True) as holder:
        holder.await_job()
        holder.type("\x03\x1a")
        holder.until("suspended")
        eventually(lambda: stat(holder.pids[0])[0] == "T")
        holder.type("\n7\n")
        assert holder.code() == 7
