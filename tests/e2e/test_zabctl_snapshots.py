"""`export`, `cp`, the copy over HTTP and `watch --exec` give a state that existed, while transfers keep a sum."""

import contextlib
import json
import random
import signal
import subprocess
import threading

import pytest

from admin import admin_server
from admin_tree import Tree
from ensemble import Ensemble
from test_large_trees import before, relay, without_feeds
from test_zabctl import CANNOT_CONNECT, FAILED, INTERRUPTED, NODE_NAMES, PATIENT, TIMEOUT, binary
from test_zabctl_ensemble import client_of
from test_zabctl_watch import ask, watching
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

ACCOUNTS = 1000
VALUE_BYTES = 6000      # together more than a reader has asked for at any time


def value_of(amount):
    return str(amount).ljust(VALUE_BYTES).encode()


class Bank:
    """The amounts of its accounts add up to 0."""

    def __init__(self, zk, root):
        self.zk, self.root, self.transfers = zk, zk.create(root), 0
        self.amounts = {f"{root}/{number:04}": 0 for number in range(ACCOUNTS)}
        self.names = list(self.amounts)
        for made in [zk.create_async(path, value_of(0)) for path in self.amounts]:
            made.get()

    def transfer(self, giver=0, taker=-1):
        """The taker is deleted and created again."""
        giver, taker = self.names[giver], self.names[taker]
        self.amounts[giver] -= 1
        self.amounts[taker] += 1
        batch = self.zk.transaction()
        batch.set_data(giver, value_of(self.amounts[giver]))
        batch.delete(taker)
        batch.create(taker, value_of(self.amounts[taker]))
        assert not any(isinstance(result, Exception) for result in batch.commit())
        self.transfers += 1

    @contextlib.contextmanager
    def busy(self):
        done = threading.Event()

        def work():
            while not done.is_set():
                self.transfer(*random.sample(range(ACCOUNTS), 2))

        writer = threading.Thread(target=work)
        writer.start()
        try:
            eventually(lambda: self.transfers > 10)
            yield
            assert writer.is_alive()
        finally:
            done.set()
            writer.join()


def assert_balanced(lines):
    amounts = [int(node["data"]) for node in map(json.loads, lines.splitlines()) if node.get("data")]
    assert (len(amounts), sum(amounts)) == (ACCOUNTS, 0)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with admin_server(tmp_path_factory.mktemp("snapshots") / "server") as running:
        yield running


@pytest.fixture
def bank(server):
    with client_of(server.address) as zk:
        yield Bank(zk, "/" + next(NODE_NAMES))


def test_an_export_of_a_busy_subtree_is_a_state_that_existed(server, bank):
    with bank.busy():
        for _ in range(3):
            exported = ask(server.address, "export", bank.root)
            assert_balanced(exported.stdout)
            assert " at position " in exported.stderr and "warning" not in exported.stderr


def test_so_is_a_copy(server, bank):
    with bank.busy():
        ask(server.address, "cp", bank.root, bank.root + "-cp")
        assert Tree(server).ask("POST", bank.root, body={"to": bank.root + "-http"}, under="copy").status == 200
    for copy in ("-cp", "-http"):
        assert_balanced(ask(server.address, "export", bank.root + copy).stdout)


def test_so_is_the_input_of_a_command_although_the_changes_never_settle(server, bank, tmp_path):
    with bank.busy(), watching(server.address, "-r", bank.root, "--exec", "cat > $ZABD_POSITION", "-n", "3",
                               "--settle", "50ms", cwd=tmp_path) as watch:
        assert watch.code() == 0
    states = [file.read_text() for file in tmp_path.iterdir()]
    assert len(states) == 3
    for state in states:
        assert_balanced(state)


def test_an_export_and_the_changes_since_its_position_give_the_last_state(server, bank):
    with bank.busy():
        *lines, end = map(json.loads, ask(server.address, "export", bank.root, "--position").stdout.splitlines())
    bank.zk.set(bank.root, b"last")
    nodes = {bank.root + line["path"]: line["data"] for line in lines}
    with watching(server.address, "-r", bank.root, "--data", "--since", end["position"]) as watch:
        while (event := watch.next())["path"] != bank.root:
            assert (event["path"] in nodes) == (event["event"] != "created")
            nodes.pop(event["path"], None)
            if event["event"] != "deleted":
                nodes[event["path"]] = event["data"]
    assert {path: int(data) for path, data in nodes.items() if data} == bank.amounts


def test_without_snapshots_it_warns_if_there_were_writes(server, bank):
    for words in (["export", bank.root], ["cp", bank.root, bank.root + "-cp"]):
        with relay([server.port], without_feeds(before(Op.GET_DATA, 500, bank.transfer))) as old:
            assert "different moments" in ask(old, *words).stderr
    with relay([server.port], without_feeds()) as old:
        assert ask(old, "export", bank.root).stderr == f"zabctl: {ACCOUNTS + 1} nodes exported\n"
        assert ask(old, "export", bank.root, "--position", code=FAILED).stdout == ""
    with relay([server.port], without_feeds(before(Op.GET_DATA, 500, bank.transfer))) as old:
        assert_balanced(ask(old, "watch", "-r", bank.root, "--exec", "cat", "-n", "1").stdout)


def test_an_export_to_a_reader_that_stalls_keeps_its_state_and_can_be_interrupted(server, bank):
    command = [binary(), "--server", server.address, *PATIENT, "export", bank.root]
    for interrupts in (False, True):
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as export:
            first = export.stdout.readline()
            bank.transfer()
            if interrupts:
                export.send_signal(signal.SIGINT)
                assert export.wait(SECONDS) == INTERRUPTED and '"end":' not in export.stdout.read()
            else:
                assert_balanced(first + export.stdout.read())


def test_an_export_times_out_when_no_page_arrives(server, bank):
    pages = []

    def hold(op, frame, send):
        pages.extend([op] if op == Op.EXISTS else [])
        return len(pages) < 2 and send()

    with relay([server.port], hold) as far:
        ask(far, "--timeout", "3s", "export", bank.root, code=TIMEOUT)


def test_a_member_that_is_killed_leaves_a_whole_state_or_an_error(tmp_path):
    with Ensemble(tmp_path / "three", "zabd", voters=3) as three, \
            client_of(three[three.await_leader()].address) as zk:
        bank, victim = Bank(zk, "/bank"), three.followers()[0]

        @contextlib.contextmanager
        def killed_at(op, count, changes):
            """A way to the victim, and after that request to the leader."""
            def strike():
                if changes:
                    bank.transfer()
                three.kill(victim)
                return True

            three.await_converged()
            with relay([three[victim].port, three[three.leader()].port], before(op, count, strike)) as far:
                yield far
            assert not three[victim].running()
            three.launch(victim)
            three.await_all_in()

        with killed_at(Op.EXISTS, 20, changes=False) as far:
            assert_balanced(ask(far, "export", "/bank").stdout)
        with killed_at(Op.EXISTS, 20, changes=True) as far:
            cut = ask(far, "export", "/bank", code=CANNOT_CONNECT)
        assert "interrupted" in cut.stderr and '"end":' not in cut.stdout
        with killed_at(Op.EXISTS, 20, changes=True) as far:
            assert "beginning again" in ask(far, "export", "/bank", "-o", tmp_path / "file").stderr
        assert_balanced((tmp_path / "file").read_text())

        with killed_at(Op.EXISTS, 20, changes=True) as far:
            ask(far, "cp", "/bank", "/early")
        with killed_at(Op.MULTI, 2, changes=False) as far:
            ask(far, "cp", "/bank", "/quiet")
        for copy in ("/early", "/quiet"):
            assert_balanced(ask(three[three.leader()].address, "export", copy).stdout)
        with killed_at(Op.MULTI, 2, changes=True) as far:
            assert "nodes were copied to /late. Delete that" in ask(far, "cp", "/bank", "/late",
                                                                    code=CANNOT_CONNECT).stderr
