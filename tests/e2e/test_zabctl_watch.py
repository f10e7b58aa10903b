"""`zabctl watch` on a feed and on watches: its events, positions and gaps, its pipe, and --exec."""

import contextlib
import json
import os
import re
import signal
import subprocess
import threading

import pytest
from kazoo.security import make_acl

import harness
from backups import run
from ensemble import Ensemble
from test_large_trees import relay, without_feeds
from test_zabctl import (CANNOT_RUN, FAILED, INTERRUPTED, NODE_NAMES, NOT_ALLOWED, OK, PATIENT, USAGE, binary,
                         environment)
from test_zabctl_ensemble import client_of
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

TOO_OLD, OTHER_HISTORY = 12, 13
CLOSED = [make_acl("world", "anyone", write=True, create=True, delete=True, admin=True)]
SHOW = 'echo "[$(paste -s -d,)]"'       # the state as one line of JSON


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with harness.zabd(tmp_path_factory.mktemp("watch")) as running:
        yield running


@pytest.fixture(scope="module")
def zk(server):
    with client_of(server.address) as client:
        yield client


@pytest.fixture
def base(zk):
    return zk.create("/" + next(NODE_NAMES))


@pytest.fixture
def old(server):
    """The address of the server, as if it had no feeds."""
    with relay([server.port], without_feeds()) as address:
        yield address


@pytest.fixture(params=["feed", "watches"])
def either(request, server):
    return server.address if request.param == "feed" else request.getfixturevalue("old")


def ask(address, *words, code=OK):
    return run(binary(), "--server", address, *PATIENT, *words, code=code)


class Watching:
    def __init__(self, program):
        self.program, self.said = program, ""

    def until_said(self, text):
        while text not in self.said:
            line = self.program.stderr.readline()
            assert line, self.said
            self.said += line

    def next(self):
        return json.loads(self.program.stdout.readline())

    def events(self, count):
        found = []
        while len(found) < count:
            if (event := self.next())["event"] != "state":
                found.append((event["event"], event["path"]))
        return found

    def values(self):
        """What the next run of SHOW has got."""
        return {node["path"]: node.get("data") for node in self.next()}

    def code(self):
        self.said += self.program.stderr.read()
        return self.program.wait(SECONDS)


@contextlib.contextmanager
def watching(address, *words, options=(), **more):
    with subprocess.Popen([binary(), "--server", address, *PATIENT, *options, "--json", "watch", *words], text=True,
                          **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "env": environment(), **more}) as it:
        overdue = threading.Timer(SECONDS, it.kill)
        overdue.start()
        try:
            watch = Watching(it)
            watch.until_said("watching")
            yield watch
        finally:
            overdue.cancel()
            it.kill()


def position_now(address, path):
    return json.loads(ask(address, "export", path, "--position").stdout.splitlines()[-1])["position"]


def commit(zk, **values):
    batch = zk.transaction()
    for path, value in values.items():
        batch.set_data(path, value)
    assert not any(isinstance(result, Exception) for result in batch.commit())


# --- events ---

def test_without_recursive_it_shows_the_node_and_its_list_of_children(either, zk, base):
    node = base + "/later"
    with watching(either, node, "-n", "5") as watch:
        zk.create(node)
        zk.create(node + "/child")
        zk.set(node + "/child", b"unseen")
        zk.create(node + "/child/unseen")
        zk.set(node, b"x")
        zk.delete(node, recursive=True)
        assert watch.events(5) == [(kind, node) for kind in ("created", "children changed", "changed",
                                                             "children changed", "deleted")]
        assert watch.code() == OK


def test_paths_are_below_the_chroot(either, zk, base):
    with watching(either + base, "-r", "/") as watch:
        zk.create(base + "/a")
        assert watch.events(1) == [("created", "/a")]


@pytest.mark.parametrize("words", ([], ["-r"], ["--exec", "echo ran"]))
def test_a_root_that_may_not_be_read_is_an_error(either, zk, base, words):
    zk.set_acls(base, CLOSED)
    refused = ask(either, "watch", base, *words, code=NOT_ALLOWED)
    assert base in refused.stderr and "watching" not in refused.stderr and refused.stdout == ""


@pytest.mark.parametrize("exists", (True, False))
def test_a_root_that_becomes_unreadable_ends_it(either, zk, base, exists):
    with watching(either, "-r", base if exists else base + "/new") as watch:
        zk.set_acls(base, CLOSED) if exists else zk.create(base + "/new", acl=CLOSED)
        assert watch.code() == NOT_ALLOWED


def test_nodes_that_may_not_be_read_are_named_at_the_beginning(either, zk, base):
    zk.create(base + "/secret", acl=CLOSED)
    with watching(either, "-r", base) as watch:
        assert re.search(f"no events come from .*{base}/secret", watch.said)


def test_it_says_when_an_acl_hides_changes(server, zk, base):
    zk.create(base + "/open")
    with watching(server.address, "-r", base, "--data") as watch:
        zk.create(base + "/secret", b"password", acl=CLOSED)
        created = watch.next()
        assert (created["event"], created["readable"]) == ("created", False) and "data" not in created
        watch.until_said(f"the ACL of {base}/secret")
        zk.set_acls(base + "/open", CLOSED)
        assert watch.events(1) == [("lagged", base + "/open")]


# --- positions ---

def test_it_resumes_after_an_export_with_values(server, zk, base):
    position = position_now(server.address, base)
    zk.create(base + "/a", b"one")
    zk.set(base + "/a", b"\xff")
    zk.delete(base + "/a")
    lines = ask(server.address, "--json", "watch", "-r", base, "--since", position, "--data", "-n", "3").stdout
    created, changed, deleted = map(json.loads, lines.splitlines())
    assert (created["data"], changed["data_base64"], deleted["event"]) == ("one", "/w==", "deleted")
    rest = ask(server.address, "watch", "-r", base, "--since", changed["position"], "-n", "1").stdout
    assert rest.split()[1:] == ["deleted", base + "/a", "zxid", deleted["zxid"]]


def test_the_position_of_no_line_skips_the_rest_of_a_transaction(server, zk, base):
    paths = [zk.create(f"{base}/{name}") for name in "abc"]
    position = position_now(server.address, base)
    commit(zk, **dict.fromkeys(paths, b"x"))
    zk.set(base, b"later")

    def after(since):
        lines = ask(server.address, "--json", "watch", "-r", base, "--since", since, "-n", "1").stdout.splitlines()
        return list(map(json.loads, lines))

    events = after(position)
    assert [event["path"] for event in events] == paths
    assert after(events[1]["position"]) == events
    assert [event["path"] for event in after(events[2]["position"])] == [base]


def test_the_position_moves_without_events_and_is_told_at_the_end(server, zk, base):
    with watching(server.address, base + "/quiet", "--positions") as watch:
        zxid = zk.set(base, b"elsewhere").mzxid
        while int((line := watch.next())["position"].split("-")[1], 16) < zxid:
            assert line["event"] == "position"
        watch.program.send_signal(signal.SIGINT)
        assert watch.code() == INTERRUPTED
    assert int(re.findall(r"to resume, add --since \w+-(\w+)", watch.said)[0], 16) >= zxid


def test_a_position_that_cannot_be_served_has_its_exit_code(server, old, base):
    history, zxid = position_now(server.address, base).split("-")
    for other in (f"{int(history, 16) ^ 1:016x}-{zxid}", f"{history}-0x7700000001"):
        assert "another ensemble" in ask(server.address, "watch", base, "--since", other, code=OTHER_HISTORY).stderr
    for no_position in ("yesterday", zxid):
        ask(server.address, "watch", base, "--since", no_position, code=USAGE)
    for words in (["--since", f"{history}-{zxid}"], ["--positions"], ["--data", "--json"]):
        assert "no change feed" in ask(old, "watch", base, *words, code=FAILED).stderr


def test_it_misses_nothing_at_another_member_or_says_that_the_log_is_gone(tmp_path):
    with Ensemble(tmp_path, "zabd", voters=3) as three, client_of(three[three.await_leader()].address) as zk:
        first, second = three.followers()
        zk.create("/a")
        three.await_converged()
        position = position_now(three[first].address, "/a")
        with watching(three[first].address, "-r", "/a", "--positions", "-n", "1") as watch:
            zk.create("/a/0")
            assert watch.code() == OK
        with watching(three.hosts(first, second), "-r", "/a", "--since", position) as watch:
            assert watch.events(1) == [("created", "/a/0")]
            for member in (first, second):
                three.kill(member)
                zk.create(f"/a/{member}")
                three.launch(member)
                three.await_all_in()
            assert watch.events(2) == [("created", f"/a/{member}") for member in (first, second)]
            watch.program.terminate()
            assert watch.code() == INTERRUPTED and "missed" not in watch.said
        three.kill(first)
        three.wipe(first)
        three.launch(first)
        three.await_all_in()
        wiped = three[first].address
        assert "older than" in ask(wiped, "watch", "/a", "--since", position, code=TOO_OLD).stderr
        assert ask(wiped, "watch", "/a", "--since", position, "--exec", "echo ran", "-n", "1").stdout == "ran\n"
        for _ in range(6):      # it begins at either member
            assert "/a/0" in ask(three.hosts(first, second), "watch", "-r", "/a", "--since", position, "-n", "1").stdout


def test_it_prefers_a_member_with_feeds(server, old, zk, base):
    position = position_now(server.address, base)
    zk.set(base, b"1")
    both = f"{old},{server.address}"
    for _ in range(6):      # it begins at either member
        assert "changed" in ask(both, "watch", base, "--since", position, "-n", "1").stdout
        assert "-0x" in ask(both, "watch", base, "--exec", "echo $ZABD_POSITION", "-n", "1").stdout


def test_resuming_a_path_that_does_not_exist_is_remarked(server, base):
    with watching(server.address, base + "/none", "--since", position_now(server.address, base)) as watch:
        watch.until_said("does not exist")


def test_a_member_without_feeds_is_a_gap_that_is_shown(server, zk, base):
    state = {"old": False}

    def decide(op, frame, send):
        if state.pop("cut", False):
            return True
        return without_feeds()(op, frame, send) if state["old"] else send()

    with relay([server.port], decide) as far, watching(far, "-r", base, options=["--session-timeout", "4s"]) as watch:
        zk.create(base + "/before")
        assert watch.events(1) == [("created", base + "/before")]
        state.update(old=True, cut=True)
        assert watch.events(1) == [("lagged", base)]
        zk.create(base + "/after")
        assert watch.events(1) == [("created", base + "/after")]


# --- the pipe ---

def test_it_ends_when_its_reader_does_even_without_an_event(either, base):
    with watching(either, base) as watch:
        watch.program.stdout.close()
        assert watch.code() == -signal.SIGPIPE


def test_a_failed_write_ends_it(server, zk, base):
    with open("/dev/full", "w") as full, watching(server.address, base, stdout=full) as watch:
        zk.set(base, b"x")
        assert watch.code() == FAILED and "cannot write" in watch.said


def test_a_reader_that_stalls_misses_nothing_and_keeps_the_session(server, zk, base):
    values = [f"{number:0100000}" for number in range(100)]     # more than the window of a feed
    ops = []
    with relay([server.port], lambda op, frame, send: ops.append(op) or send()) as far, \
            watching(far, base, "--data", options=["--session-timeout", "4s"]) as watch:
        for value in values:
            zk.set(base, value.encode())
        ops.clear()
        eventually(lambda: Op.PING in ops)
        assert [watch.next()["data"] for _ in values[:90]] == values[:90]
        watch.program.send_signal(signal.SIGINT)
        assert watch.code() == INTERRUPTED


# --- --exec ---

def test_the_command_runs_at_first_and_once_for_a_burst(either, zk, base):
    zk.create(base + "/instance", b"0", ephemeral=True)
    with watching(either, "-r", base, "--exec", SHOW, "--settle", "3s") as watch:
        assert watch.values() == {base: "", base + "/instance": "0"}
        for made in [zk.set_async(base + "/instance", str(number).encode()) for number in range(1, 51)]:
            made.get()
        assert watch.values() == {base: "", base + "/instance": "50"}


def test_without_recursive_the_command_gets_the_names_of_the_children(either, zk, base):
    node = base + "/later"
    with watching(either, node, "--exec", SHOW) as watch:
        assert watch.values() == {}
        watch.until_said("does not exist")
        batch = zk.transaction()
        for path in (node, node + "/a", node + "/a/unseen"):
            batch.create(path, b"x")
        batch.commit()
        assert watch.values() == {node: "x", node + "/a": None}


def test_values_and_names_stay_text(server, zk, base, tmp_path):
    text = "$(touch ran); `touch ran` '\"\n"
    node = zk.create(f"{base}/{text.strip()}", text.encode())
    zk.create(base + "/secret", b"password", acl=CLOSED)
    with watching(server.address, "-r", base, "--exec", "cat; echo \\\"$ZABD_POSITION\\\"", "-n", "1",
                  cwd=tmp_path) as watch:
        assert [watch.next() for _ in range(3)] == [{"path": base, "data": ""}, {"path": node, "data": text},
                                                    {"path": base + "/secret", "readable": False}]
        assert re.fullmatch("[0-9a-f]{16}-0x[0-9a-f]+", watch.next())
        assert watch.code() == OK and base + "/secret" in watch.said
    assert not list(tmp_path.iterdir())


def test_changes_during_a_run_cause_one_more(either, zk, base, tmp_path):
    os.mkfifo(tmp_path / "gate")
    with watching(either, base, "--exec", SHOW + "; cat gate", cwd=tmp_path) as watch:
        assert watch.values() == {base: ""}
        for value in (b"1", b"2", b"3"):
            zk.set(base, value)
        (tmp_path / "gate").write_text("")
        assert watch.values() == {base: "3"}
        zk.set(base, b"4")
        (tmp_path / "gate").write_text("")
        assert watch.values() == {base: "4"}


def test_with_since_the_first_run_waits_for_a_change(server, zk, base):
    with watching(server.address, base, "--exec", SHOW, "--since", position_now(server.address, base)) as watch:
        zk.set(base, b"new")
        assert watch.values() == {base: "new"}


def test_a_command_that_fails_for_lack_of_a_reader_does_not_run_again(server, base):
    with watching(server.address, base, "--exec", "yes") as watch:
        watch.program.stdout.close()
        assert watch.code() == FAILED and "runs again" not in watch.said


def test_a_failed_command_runs_again(server, base, tmp_path):
    with watching(server.address, base, "--exec", "test -e tried || { touch tried; exit 5; }", "-n", "2",
                  cwd=tmp_path) as watch:
        assert watch.code() == OK and "exit code 5" in watch.said
    ask(server.address, "watch", base, "--exec", "exit 42", "-n", "1", code=42)
    ask(server.address, "watch", base, "--exec", "no-such-program", code=CANNOT_RUN)


@pytest.mark.parametrize("during_run", (True, False))
def test_sigterm_stops_the_command_and_then_zabctl(server, base, during_run):
    line = "trap 'echo 2; exit' TERM; echo 1; while sleep 0.1; do :; done" if during_run else "echo 1"
    with watching(server.address, base, "--exec", line) as watch:
        assert watch.next() == 1
        watch.program.terminate()
        assert watch.code() == INTERRUPTED
        assert watch.program.stdout.read() == ("2\n" if during_run else "")


def test_the_command_goes_on_after_an_outage(tmp_path):
    with harness.zabd(tmp_path) as server:
        with watching(server.address, "/a", "--exec", SHOW, options=["--timeout", "5s"]) as watch:
            assert watch.values() == {}
            server.restart()
            ask(server.address, "create", "/a", "back")
            assert watch.values() == {"/a": "back"}
