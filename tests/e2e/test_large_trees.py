"""The walk behind zabctl's recursive commands and the HTTP routes: flooded nodes, distant servers, other writers."""

import collections
import contextlib
import itertools
import json
import signal
import socket
import socketserver
import struct
import subprocess
import threading
import time

import pytest
from kazoo.security import make_acl

import harness
from admin import admin_server
from admin_tree import Tree
from backups import run
from ensemble import Ensemble
from test_zabctl import (BAD_VERSION, CANNOT_CONNECT, NODE_EXISTS, NODE_NAMES, NOT_ALLOWED, OK, PATIENT, TIMEOUT, USAGE,
                         binary)
from test_zabctl_ensemble import client_of, on_terminal
from waiting import eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

FLOOD = [f"{n * 7919 % 3500:010000}" for n in range(3500)]      # more than 32 MiB
PAGES = [f"{n * 7919 % 2000:01000}" for n in range(2000)]       # several pages and batches
READ_ONLY = [make_acl("world", "anyone", read=True)]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with admin_server(tmp_path_factory.mktemp("large") / "server") as running:
        yield running


@pytest.fixture(scope="module")
def zk(server):
    with client_of(server.address) as client:
        yield client


@pytest.fixture
def base(zk):
    return zk.create("/" + next(NODE_NAMES))


def ask(address, *words, code=OK):
    done = run(binary(), "--server", address, *PATIENT, *words, code=code)
    return done.stdout + done.stderr


def plant(zk, parent, names):
    """Returns the paths, the parent's first."""
    zk.ensure_path(parent)
    at_once = 500_000 // (len(parent) + len(names[-1]) + 60)
    for begin in range(0, len(names), at_once):
        batch = zk.transaction()
        for name in names[begin:begin + at_once]:
            batch.create(f"{parent}/{name}", name[-4:].encode())
        assert all(isinstance(result, str) for result in batch.commit())
    return [parent, *(f"{parent}/{name}" for name in names)]


@contextlib.contextmanager
def relay(ports, decide):
    """`decide(op, frame, send)` gets each request, and returns True to cut the connection. The next one goes to the
    next port."""
    ports = itertools.cycle(ports)

    class Connection(socketserver.StreamRequestHandler):
        def handle(self):
            with socket.create_connection((harness.HOST, next(ports))) as far, contextlib.suppress(OSError):
                threading.Thread(target=self.reply, args=(far,), daemon=True).start()
                while (size := self.rfile.read(4)) and not size.isalpha():      # no four-letter words
                    frame = self.rfile.read(struct.unpack(">i", size)[0])
                    if decide(struct.unpack_from(">i", frame, 4)[0], frame, lambda b=size + frame: far.sendall(b)):
                        break
                far.shutdown(socket.SHUT_RDWR)

        def reply(self, far):
            with contextlib.suppress(OSError):
                while piece := far.recv(65536):
                    self.request.sendall(piece)

    with socketserver.ThreadingTCPServer((harness.HOST, 0), Connection) as listener:
        threading.Thread(target=listener.serve_forever, args=(0.05,)).start()
        try:
            yield f"{harness.HOST}:{listener.server_address[1]}"
        finally:
            listener.shutdown()


def before(op, count, act):
    """For relay(): acts before that request. If `act` returns True, the connection is cut instead."""
    seen = collections.Counter()

    def decide(asked, frame, send):
        seen[asked] += 1
        return (asked == op and seen[op] == count and act() is True) or send()
    return decide


def without_feeds(decide=lambda op, frame, send: send()):
    """For relay(): the server ignores requests for snapshots and feeds, as ZooKeeper and zabd 0.6 do."""
    def spoil(op, frame, send):
        plain = frame.removesuffix(b"zabd-subtree") if op == Op.EXISTS else frame
        return decide(op, plain, lambda: send(struct.pack(">i", len(plain)) + plain))
    return spoil


# --- size ---

def test_every_command_handles_a_flooded_node(server, zk, base):
    paths = plant(zk, f"{base}/a", FLOOD)
    assert ask(server.address, "ls", "-R", paths[0]).split() == paths
    assert "a (3500 below)" in ask(server.address, "tree", base, "-d", "1")
    assert ask(server.address, "tree", paths[0]).count("└──") == 1
    assert ask(server.address, "find", base, "--data", "3499").split() == [max(paths)]
    assert "3501 nodes copied" in ask(server.address, "cp", paths[0], f"{base}/b")
    assert "3501 nodes moved" in ask(server.address, "mv", f"{base}/b", f"{base}/c", "--in-parts")
    moved, original = (ask(server.address, "export", path) for path in (f"{base}/c", paths[0]))
    assert moved.partition(" at position ")[0] == original.partition(" at position ")[0]
    assert json.loads(ask(server.address, "setAcl", "-R", paths[0], "world:anyone:rd", "--json"))["nodes"] == 3501
    assert json.loads(ask(server.address, "deleteall", base, "--json"))["deleted"] == 7003
    assert not zk.exists(base)


def test_the_http_routes_handle_a_flooded_node(server, zk, base):
    plant(zk, f"{base}/a", FLOOD)
    tree = Tree(server)
    assert tree.ask("POST", f"{base}/a", body={"to": f"{base}/b"}, under="copy").json()["written"] == 3501
    moved = tree.ask("POST", f"{base}/b", body={"to": f"{base}/c", "in_parts": True}, under="move")
    assert moved.json()["written"] == 3501
    assert tree.ask("DELETE", base, "?recursive=true").json()["deleted"] == 7003


def test_children_of_several_pages_are_sorted_also_below_a_chroot(server, zk, base):
    paths = plant(zk, f"{base}/a", PAGES) + plant(zk, f"{base}/a/{PAGES[7]}", ["y", "x"])[1:]
    assert ask(server.address + base, "ls", "-R", "/a").split() == sorted(path[len(base):] for path in paths)


def test_an_unreadable_node_at_the_end_stops_a_command_before_its_first_write(server, zk, base):
    plant(zk, f"{base}/a", PAGES)
    zk.create(f"{base}/a/z", acl=[make_acl("world", "anyone", write=True)])
    for words in (["deleteall", base], ["cp", f"{base}/a", f"{base}/b"], ["ls", "-R", "--strict", base]):
        said = ask(server.address, *words, code=NOT_ALLOWED)
        assert "/a/z" in said and len(said.splitlines()) == 1
    assert zk.get_children(base) == ["a"] and zk.exists(f"{base}/a").numChildren == 2001


@pytest.mark.full
def test_a_flooded_node_of_zookeeper(tmp_path):
    with harness.zookeeper(tmp_path / "server", heap="1g") as server, client_of(server.address) as zk:
        paths = plant(zk, "/a", FLOOD)
        assert ask(server.address, "ls", "-R", "/a").split() == sorted(paths)
        assert "3501 nodes moved" in ask(server.address, "mv", "/a", "/b", "--in-parts")
        assert json.loads(ask(server.address, "deleteall", "/b", "--json"))["deleted"] == 3501


def test_the_listing_that_breaks_the_connection_is_named(server, zk, base):
    plant(zk, base, ["a", "a/1", "huge", "huge/1", "huge/2", "z", "z/1"])
    with relay([server.port], lambda op, frame, send: (op == Op.GET_CHILDREN2 and b"/huge" in frame) or send()) as far:
        said = ask(far, "ls", "-R", base, code=CANNOT_CONNECT)
    assert f"cannot list the 2 children of {base}/huge" in said and f"{base}/a/1" in said


# --- distance ---

@pytest.mark.parametrize("command", (["ls", "-R"], ["export"], ["deleteall"]))
def test_all_parents_of_a_level_are_listed_in_one_round_trip(server, zk, base, command):
    plant(zk, base, [f"{t}{rest}" for t in range(20) for rest in ("", "/p", "/p/0", "/p/0/s", "/p/1", "/p/1/s")])
    parents = {1: 1, 2: 20, 3: 20, 4: 40}
    listed, held = collections.Counter(), []

    def hold_a_level(op, frame, send):
        if op == Op.GET_CHILDREN2:
            listed[frame[12:].count(b"/")] += 1
        held.append(send)
        while held and all(count == parents[level] for level, count in listed.items()):
            held.pop(0)()
    with relay([server.port], without_feeds(hold_a_level)) as far:
        ask(far, *command, base)
    assert listed == parents


def test_a_walk_times_out_when_nothing_arrives(server, zk, base):
    with relay([server.port], lambda op, frame, send: op != Op.GET_CHILDREN2 and send()) as far:
        assert "no reply" in ask(far, "--timeout", "3s", "ls", "-R", base, code=TIMEOUT)


def test_a_walk_and_a_delete_go_on_at_another_member(tmp_path):
    with Ensemble(tmp_path / "three", "zabd", voters=3) as three, client_of(three[1].address) as zk:
        paths = plant(zk, "/a", FLOOD)
        ports = [three[1].port, three[2].port]
        with relay(ports, before(Op.GET_CHILDREN2, 5, lambda: True)) as far:
            assert ask(far, "ls", "-R", "/a").split() == paths
        with relay(ports, before(Op.MULTI, 200, lambda: True)) as far:
            assert json.loads(ask(far, "deleteall", "/a", "--json"))["deleted"] == 3501


# --- other writers ---

def test_a_page_follows_children_that_are_gone(server, zk, base):
    paths = plant(zk, base, PAGES)
    with relay([server.port], before(Op.GET_CHILDREN2, 2, lambda: [zk.delete(path) for path in paths[100:600]])) as far:
        listed = ask(far, "ls", "-R", base).split()
    assert {*paths[:100], *paths[600:]} <= set(listed) < set(paths) and len(listed) == len(set(listed))


def test_a_listing_does_not_chase_a_flood(server, zk, base):
    paths = plant(zk, base, PAGES)
    with relay([server.port], before(Op.GET_CHILDREN2, 2, lambda: plant(zk, base, ["x" + n for n in PAGES]))) as far:
        assert ask(far, "ls", "-R", base).split() == sorted(paths)


def test_an_export_has_an_acl_that_was_set_after_the_listing(server, zk, base):
    zk.create(f"{base}/late")

    def protect(op, frame, send):
        if op == Op.GET_DATA and b"/late" in frame:
            zk.set_acls(f"{base}/late", [*READ_ONLY, make_acl("world", "anyone", admin=True)])
        send()
    with relay([server.port], without_feeds(protect)) as far:
        assert '"acl":["world:anyone:r"' in ask(far, "export", base)


@pytest.mark.parametrize("change", ("set", "child", "again", "delete"))
def test_a_move_of_several_batches_notices_a_write_to_a_copied_node(server, zk, base, change):
    node = plant(zk, f"{base}/a", PAGES)[1] + ("/new" if change == "child" else "")

    def write():
        if change in ("again", "delete"):
            zk.delete(node)
        if change != "delete":
            (zk.set if change == "set" else zk.create)(node, b"late")
    with relay([server.port], before(Op.MULTI, 2, write)) as far:
        said = ask(far, "mv", f"{base}/a", f"{base}/b", "--in-parts", code=BAD_VERSION)
    assert "2001 of 2001 nodes were copied" in said
    assert change == "delete" or zk.get(node)[0] == b"late"
    if change == "again":       # somebody might have created the copy too
        assert "differ" in ask(server.address, "mv", f"{base}/a", f"{base}/b", "--in-parts", code=BAD_VERSION)
        zk.delete(node.replace("/a/", "/b/"))
    ask(server.address, "mv", f"{base}/a", f"{base}/b", "--in-parts")
    assert zk.get_children(base) == ["b"]
    assert change == "delete" or zk.get(node.replace("/a/", "/b/"))[0] == b"late"


def kill_a_move(server, base, multi):
    """Its session outlives it. Returns whether the move had that many transactions."""
    def kill():
        program.kill()
        return True
    with relay([server.port], before(Op.MULTI, multi, kill)) as far:
        program = subprocess.Popen([binary(), "--server", far, *PATIENT, "mv", f"{base}/a", f"{base}/b", "--in-parts"])
        return program.wait() != 0


def contents(zk, root):
    reads = {name: zk.get_async(f"{root}/{name}") for name in zk.get_children(root)}
    return {name: read.get()[0] for name, read in reads.items()}


@pytest.mark.parametrize("names", (PAGES, PAGES[:600]), ids=("batches", "one batch"))
def test_a_move_that_is_killed_anywhere_is_finished_by_repeating_it(server, zk, base, names):
    for step in itertools.count():
        place = zk.create(f"{base}/{step}")
        plant(zk, f"{place}/a", names)
        nodes = contents(zk, f"{place}/a")
        if not kill_a_move(server, place, 1 + step * step):
            break
        if kill_a_move(server, place, 2):
            ask(server.address, "mv", f"{place}/a", f"{place}/b", "--in-parts")
        assert zk.get_children(place) == ["b"] and contents(zk, f"{place}/b") == nodes
    assert step >= 2


@pytest.mark.parametrize("multi", (5, 25), ids=("copying", "deleting"))
def test_a_repeated_move_keeps_the_writes_to_both_sides(server, zk, base, multi):
    source, target = f"{base}/a", f"{base}/b"
    plant(zk, source, PAGES)
    nodes = contents(zk, source)
    assert kill_a_move(server, base, multi)
    assert (zk.exists(source).numChildren < len(PAGES)) == (multi == 25)
    here, there, both, closed, *_ = set(zk.get_children(source)) & set(zk.get_children(target))
    writes = {f"{source}/{here}": b"1", f"{target}/{there}": b"2", f"{source}/{both}": b"3", f"{target}/{both}": b"4"}
    for path, data in writes.items():
        zk.set(path, data)
    zk.set_acls(f"{source}/{closed}", READ_ONLY)
    for path, data in ((f"{source}/x", b"5"), (f"{target}/y", b"6"), (f"{source}/z", b"7"), (f"{target}/z", b"8")):
        zk.create(path, data)
    assert "--in-parts" in ask(server.address, "mv", source, target, code=NODE_EXISTS)
    for conflict in (both, "z"):
        for _ in range(2):
            assert f"/{conflict} differ" in ask(server.address, "mv", source, target, "--in-parts", code=BAD_VERSION)
        zk.delete(f"{target}/{conflict}")
    ask(server.address, "mv", source, target, "--in-parts")
    assert contents(zk, target) == nodes | {here: b"1", there: b"2", both: b"3", "x": b"5", "y": b"6", "z": b"7"}
    assert zk.get_acls(f"{target}/{closed}")[0] == READ_ONLY and zk.get_children(base) == ["b"]


def test_a_move_is_merged_only_into_its_own_target(server, zk, base):
    plant(zk, f"{base}/a", PAGES)
    assert kill_a_move(server, base, 3)
    ask(server.address, "deleteall", f"{base}/b")
    zk.create(f"{base}/b")
    ask(server.address, "mv", f"{base}/a", f"{base}/b", "--in-parts", code=NODE_EXISTS)
    zk.delete(f"{base}/b")
    assert "2001 nodes moved" in ask(server.address, "mv", f"{base}/a", f"{base}/b", "--in-parts")
    assert zk.get_children(base) == ["b"]


def test_a_move_in_parts_keeps_an_acl_that_is_set_during_the_copying(server, zk, base):
    node = plant(zk, f"{base}/a", PAGES)[1]
    with relay([server.port], before(Op.MULTI, 2, lambda: zk.set_acls(node, READ_ONLY))) as far:
        assert "Repeat the move" in ask(far, "mv", f"{base}/a", f"{base}/b", "--in-parts", code=BAD_VERSION)
    ask(server.address, "mv", f"{base}/a", f"{base}/b", "--in-parts")
    assert zk.get_acls(node.replace("/a/", "/b/"))[0] == READ_ONLY


@pytest.mark.parametrize("names", (PAGES[:3], PAGES), ids=("atomic", "in parts"))
def test_a_move_keeps_an_acl_that_is_set_just_before_the_delete(server, zk, base, names):
    node = plant(zk, f"{base}/a", names)[1]

    def protect(op, frame, send):
        if op == Op.MULTI and node.encode() in frame:
            zk.set_acls(node, READ_ONLY)
        send()
    with relay([server.port], protect) as far:
        assert "changed" in ask(far, "mv", f"{base}/a", f"{base}/b", "--in-parts", code=BAD_VERSION)
    ask(server.address, "mv", f"{base}/a", f"{base}/b", "--in-parts")
    assert zk.get_acls(node.replace("/a/", "/b/"))[0] == READ_ONLY


@pytest.mark.parametrize("multi", (1, 2), ids=("before its transaction", "before its counters"))
def test_an_atomic_move_that_is_killed_is_finished_by_repeating_it(server, zk, base, multi):
    for queue in (f"{base}/a", f"{base}/a/sp ace"):
        for path in plant(zk, queue, ["x", "y", "z"])[1:]:
            zk.delete(path)
    assert kill_a_move(server, base, multi)
    assert (zk.exists(f"{base}/a") is None) == (multi == 2)
    ask(server.address, "mv", f"{base}/a", f"{base}/b")
    assert zk.get_children(base) == ["b"]
    numbers = [int(zk.create(f"{base}/{queue}/", sequence=True)[-10:]) for queue in ("b", "b/sp ace")]
    assert numbers == [4 if multi == 2 else 5, 3]       # a pin that is left has taken a number


def test_acls_are_set_in_a_queue_that_is_consumed(server, zk, base):
    plant(zk, base, ["a", "b", "c"])
    with relay([server.port], before(Op.SET_ACL, 1, lambda: [zk.delete(f"{base}/b")])) as far:
        assert json.loads(ask(far, "setAcl", "-R", base, "world:anyone:r", "--json"))["nodes"] == 3


@pytest.mark.parametrize("words, op, count, said", (
    ("deleteall {}", Op.MULTI, 3, "of 2001 nodes were deleted"),
    ("setAcl -R {} world:anyone:r", Op.SET_ACL, 300, "nodes have the new ACL")))
def test_an_interrupted_command_says_how_far_it_got(server, zk, base, words, op, count, said):
    plant(zk, base, PAGES)
    with relay([server.port], before(op, count, lambda: program.send_signal(signal.SIGINT))) as far:
        program = subprocess.Popen([binary(), "--server", far, *words.format(base).split()], stderr=subprocess.PIPE)
        assert said in program.communicate()[1].decode()


# --- finding and pruning a flood ---

def test_du_ranks_subtrees(server, zk, base):
    plant(zk, f"{base}/many/queue", list("abcde"))
    zk.create(f"{base}/fat", bytes(5000))

    def ranked(*words):
        return [(row["path"], row["nodes"]) for row in json.loads(ask(server.address + base, "du", "--json", *words))]
    assert ranked("-n", "3") == [("/", 9), ("/many", 7), ("/many/queue", 6)]
    assert ranked("--by", "bytes", "-d", "1") == [("/", 9), ("/fat", 1), ("/many", 7)]
    assert ask(server.address + base, "du", "/fat").split()[4:] == ["1", "5004", "0", "/fat"]


def test_only_the_children_are_deleted_after_a_dry_run(server, zk, base):
    plant(zk, base, ["a", "a/x", "b"])
    assert json.loads(ask(server.address, "deleteall", base, "--children", "-n", "--json")) == {
        "path": base, "would_delete": 3, "children": 2, "first": [f"{base}/a", f"{base}/b"]}
    printed = on_terminal(server.address, "deleteall", base, "--children")
    assert "4 nodes read" in printed and printed.endswith("3 nodes deleted\n")
    assert zk.get_children(base) == []


def test_an_old_child_goes_as_a_whole_unless_any_of_it_is_in_use(server, zk, base):
    plant(zk, base, ["old", "old/x", "set", "set/x", "set/y", "held", "late", "late/x"])
    zk.create(f"{base}/held/lock", ephemeral=True)
    for name in ("large-old", "large-set"):
        last = plant(zk, f"{base}/{name}", [str(n) for n in range(10_100)])[-1]
    eventually(lambda: time.time() * 1000 > zk.exists(last).mtime + 1)
    for age in ("7", "", "-1d", "6M", "1d12h"):
        ask(server.address, "deleteall", base, "--older-than", age, code=USAGE)
    assert "0 nodes deleted" in ask(server.address, "deleteall", base, "--older-than", "1h")

    use = before(Op.SYNC, 1, lambda: [zk.set(path, b"") for path in (f"{base}/set/y", last)])
    late = before(Op.MULTI, 1, lambda: zk.set(f"{base}/late", b""))
    with relay([server.port], lambda op, *rest: (late if op == Op.MULTI else use)(op, *rest)) as far:
        assert "10103 nodes deleted" in ask(far, "deleteall", base, "--older-than", "0s")
    left = {name: zk.exists(f"{base}/{name}").numChildren for name in zk.get_children(base)}
    assert left == {"set": 2, "held": 1, "late": 1, "large-set": 10_100}
