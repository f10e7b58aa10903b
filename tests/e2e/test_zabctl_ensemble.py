"""zabctl on three members with different ports: what it asks over HTTP, cp, mv, edit, import, and its terminal."""

import contextlib
import json
import os
import pathlib
import pty
import re
import select
import socket
import struct
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from kazoo.client import KazooClient
from kazoo.security import ACL, Id, make_acl

import admin
import harness
import releases
from admin_ensemble import AdminEnsemble
from test_zabctl import (BAD_VERSION, CANNOT_CONNECT, FAILED, INTERRUPTED, NO_NODE, NODE_EXISTS, NODE_NAMES,
                         NOT_ALLOWED, OK, PATIENT, TIMEOUT, USAGE, Answer, Ask, Shell, binary, environment, started)
from waiting import SECONDS

MULTI = 14
OPEN = ACL(31, Id("world", "anyone"))
FORGED = "x\x1b]0;title\x07\x9b31m\x7f\u202e\nholds  mallory"
MARKED = "a\u202eb"


@pytest.fixture(autouse=True)
def _of_zabd(only_zabd: None) -> None:
    pass


@pytest.fixture(scope="module")
def three(tmp_path_factory: pytest.TempPathFactory) -> Iterator[AdminEnsemble]:
    with AdminEnsemble(tmp_path_factory.mktemp("three"), config={"extendedTypesEnabled": "true"}) as running:
        yield running


@contextlib.contextmanager
def client_of(address: str) -> Iterator[KazooClient]:
    client = KazooClient(address, timeout=SECONDS)
    client.start(SECONDS)
    try:
        yield client
    finally:
        client.stop()
        client.close()


@pytest.fixture(scope="module")
def zk(three: AdminEnsemble) -> Iterator[KazooClient]:
    with client_of(three[2].address) as client:
        yield client


@pytest.fixture
def base(zk: KazooClient) -> str:
    return str(zk.create("/" + next(NODE_NAMES)))


@pytest.fixture(scope="module")
def ask(three: AdminEnsemble) -> Ask:
    """Runs a command at the member of `zk`; fails if its exit code is not `code`."""
    def run(*words: str, code: int = OK, stdin: bytes = b"", server: str = three[2].address, **more: str) -> Answer:
        done = subprocess.run([binary(), "--server", server, *PATIENT, *words], input=stdin, capture_output=True,
                              timeout=SECONDS, env=environment(**{"ZABD_TOKEN": admin.OPERATOR, **more}), check=False)
        assert done.returncode == code, (words, done.stdout, done.stderr)
        return Answer(done)
    return run


def tree_of(zk: KazooClient, root: str) -> dict[str, Any]:
    """Data and ACL by relative path."""
    nodes = {"": (zk.get(root)[0], zk.get_acls(root)[0])}
    for name in zk.get_children(root):
        nodes |= {f"/{name}{path}": node for path, node in tree_of(zk, f"{root}/{name}").items()}
    return nodes


def plant(zk: KazooClient, root: str) -> dict[str, Any]:
    zk.create(root, b'{"a": 1}')
    zk.create(root + "/dir", None)
    zk.create(root + "/dir/leaf", b"\xff\0")
    zk.create(root + "/fixed", b"text", acl=[make_acl("world", "anyone", read=True)])
    zk.create(root + "/growing", acl=[make_acl("world", "anyone", read=True, create=True)])
    return tree_of(zk, root)


# --- the terminal -----------------------------------------------------------------------------------------------------

def on_terminal(address: str, *words: str) -> str:
    ours, theirs = pty.openpty()
    with subprocess.Popen([binary(), "--server", address, *PATIENT, *words], stdin=subprocess.DEVNULL, stdout=theirs,
                          stderr=theirs, env=environment(ZABD_TOKEN=admin.READER)):
        os.close(theirs)
        printed = b""
        with contextlib.suppress(OSError):      # the program has ended
            while select.select([ours], [], [], SECONDS)[0]:
                printed += os.read(ours, 65536)
        os.close(ours)
    return re.sub(r"\r\x1b\[K(\d+ nodes exported)?", "", printed.decode()).replace("\r\n", "\n")


def test_no_command_sends_stored_control_characters_to_a_terminal(three: AdminEnsemble, zk: KazooClient, ask: Ask,
                                                                  base: str) -> None:
    node = zk.create(f"{base}/{MARKED}", FORGED.encode(), acl=[OPEN, ACL(1, Id("digest", FORGED + ":a"))])
    lock = zk.create(base + "/lock")
    zk.create(f"{lock}/_c_{'0' * 8}-0000-0000-0000-{'0' * 12}-lock-", FORGED.encode(), ephemeral=True, sequence=True)
    data = [("get", node), ("get", "--raw", node)]
    others = [("lock", lock), ("getAcl", node), ("ls", base), ("ls", "-R", base), ("tree", base), ("find", base),
              ("export", base), ("export", base, "-o", "/dev/stdout"), ("create", node), ("--json", "create", node),
              ("lock", lock, "--json")]
    for words in data + others:
        printed = on_terminal(three[2].address, *words)
        assert "\\u202e" in printed and not re.search("[^\n -~│├└─]", printed), (words, printed)
        assert words in data or "\nholds  mallory" not in printed, (words, printed)
    assert json.loads(on_terminal(three[2].address, "get", node, "--json"))["data"] == FORGED
    assert ask("get", node).out == FORGED + "\n", "a pipe gets the bytes"


def test_completions_line_up_and_add_the_slash(three: AdminEnsemble, zk: KazooClient, base: str,
                                               tmp_path: pathlib.Path) -> None:
    names = [f"{number:02}" + "x" * (number % 7) for number in range(20)]
    for name in (*names, MARKED):
        zk.create(f"{base}/dir/{name}", makepath=True)
    with Shell(three.hosts(), tmp_path) as shell:
        assert shell.expect(r"\[zabd: (\S+)\(connected\) 0\] ")[1] in [three[n].address for n in three.voters]
        shell.ask("sync", "Sync is OK")
        shell.prompt()
        shell.type(f"getAllChildrenNumber {base}/d\t\t")
        lines = shell.expect(rf"(?s)/dir/({base}/dir/00.*?)\n\[zabd")[1].splitlines()
        assert sorted(" ".join(lines).split()) == [f"{base}/dir/{name}" for name in (*names, "a\\u202eb")]
        starts = [[word.start() for word in re.finditer(r"\S+", line)] for line in lines]
        assert len(starts[0]) > 1 and all(row == starts[0][:len(row)] for row in starts)
        assert max(map(len, lines)) <= 80
        shell.ask("03\t", "\n0\n")
        shell.ask(f"getAllChildrenNumber {base}/d\t", "\n21\n")
        shell.ask(f"deleteall {base}/dir/", "invalid path")     # a slash that was typed stays


def test_the_help_has_no_types_of_the_parser(ask: Ask) -> None:
    text = ask("help", "--markdown").out + ask("--help").out
    assert not re.search(r"UINT|FLOAT|POSITIVE|NONNEGATIVE|INT in|:\{", text)
    assert "from 1 to 1000" in ask("bench", "--clients", "0", code=USAGE).err


# --- over HTTP --------------------------------------------------------------------------------------------------------

def test_sessions_are_listed_shown_and_closed_at_each_member(three: AdminEnsemble, ask: Ask, base: str) -> None:
    for number in three.voters:
        at = three[number].address
        with client_of(at) as client:
            session, node = hex(client.client_id[0]), client.create(f"{base}/{number}", ephemeral=True)
            assert re.search(rf"^{session} .*{harness.HOST}:\d+ ", ask("sessions", server=at).out, re.MULTILINE)
            assert node in ask("session", "show", session, server=at).out
            assert re.search(r"1 of \d+ sessions", ask("sessions", "-n", "1", server=at).err)
            ask("session", "close", session, server=at, code=NOT_ALLOWED, ZABD_TOKEN=admin.READER)
            ask("session", "close", session, server=at)
            ask("stat", node, server=at, code=NO_NODE)
            assert "no session" in ask("session", "close", session, server=at, code=FAILED).err
    ask("session", "close", "../tree/a", code=USAGE)


def test_one_member_shows_the_clients_of_another(three: AdminEnsemble, ask: Ask, base: str) -> None:
    with client_of(three[3].address) as client, client.Lock(base + "/lock", "far"):
        session = hex(client.client_id[0])
        ask("sync", "/")
        for words in (("sessions",), ("session", "show", session), ("locks", base)):
            told = ask(*words)
            assert re.search(rf"{session} +3 +{harness.HOST}:\d+ ", told.out), told.out
            assert told.err == ""


def test_lock_says_for_whom_it_waits_and_locks_lists_both(three: AdminEnsemble, zk: KazooClient, ask: Ask,
                                                          base: str) -> None:
    script = "echo $ZABD_LOCK_TOKEN; read line"
    with started(three[2], "lock", base + "/a", "--id", "first", "--", "sh", "-c", script) as holder:
        token = holder.stdout.readline().decode().strip()
        assert ask("lock", base + "/a", "--json").json[0]["fencing_token"] == token
        session = hex(zk.exists(f"{base}/a/{zk.get_children(base + '/a')[0]}").ephemeralOwner)
        with started(three[2], "lock", base + "/a", "--id", "second", "--", "true") as waiter:
            assert f"waiting for {base}/a, held by 'first' (session {session})" in waiter.stderr.readline().decode()
            three.eventually(lambda: len(zk.Lock(base + "/a").contenders()) == 2, "the second contender")
            with zk.Lock(base + "/b", "third"):
                rows = [line.split() for line in ask("locks", base).out.splitlines()[1:]]
                assert [(row[0], row[2], row[-1]) for row in rows] == [
                    (base + "/a", "holds", "first"), (base + "/a", "waits", "second"), (base + "/b", "holds", "third")]
                assert rows[0][3] == session
                assert ask("locks", base, "--json").json["locks"][0]["holders"][0]["fencing_token"] == token
                assert "higher --limit" in ask("locks", base, "-n", "1").err
            holder.stdin.write(b"\n")
            holder.stdin.flush()
            assert waiter.wait(SECONDS) == OK


def test_lock_and_kazoo_exclude_each_other(three: AdminEnsemble, zk: KazooClient, ask: Ask, base: str) -> None:
    lock = zk.Lock(base, "python")
    with started(three[2], "lock", base, "--", "sh", "-c", "echo held; read line") as holder:
        assert holder.stdout.readline() == b"held\n"
        assert not lock.acquire(blocking=False)
        holder.stdin.write(b"\n")
        holder.stdin.flush()
        assert holder.wait(SECONDS) == OK
    with lock, started(three[2], "lock", base, "--", "true") as waiter:
        assert "held by 'python'" in waiter.stderr.readline().decode()
        three.eventually(lambda: len(lock.contenders()) == 2, "the second contender")
        assert [row.split()[2] for row in ask("locks", base).out.splitlines()[1:]] == ["holds", "waits"]
        assert "Curator and kazoo" in ask("lock", base, "--layout", "curator", "--", "true", code=FAILED).err


@pytest.mark.previous_release
@pytest.mark.parametrize("command", ["lock", "elect"])
def test_holders_of_two_releases_exclude_each_other(command: str, three: AdminEnsemble, base: str) -> None:
    programs = [releases.program_of(releases.PREVIOUS).with_name("zabctl"), binary()]
    for order in (programs, programs[::-1]):
        first, second = ([program, "--server", three[1].address, command, base] for program in order)
        with subprocess.Popen([*first, "--", "sh", "-c", "echo held; read line"], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as holder:
            assert holder.stdout and holder.stdout.readline() == b"held\n"
            gave_up = subprocess.run([*second, "--wait", "1", "--", "echo", "too"], capture_output=True, check=False)
            assert gave_up.stdout == b"" and gave_up.returncode == TIMEOUT, gave_up.stderr
        assert harness.run(*second, "--", "echo", "now") == "now\n"


def test_members_are_listed(three: AdminEnsemble, ask: Ask) -> None:
    assert [(member["id"], member["role"], member["client"]) for member in ask("members", "list", "--json").json] == [
        (number, "participant", three[number].address) for number in three.voters]
    assert re.search(rf"^3 +participant +{harness.HOST}:\d+:\d+ ", ask("members", "list").out, re.MULTILINE)


def test_a_silent_server_or_one_without_a_quorum_is_asked_last(three: AdminEnsemble, ask: Ask,
                                                               tmp_path: pathlib.Path) -> None:
    with socket.create_server((harness.HOST, 0)) as silent:
        servers = f"{harness.HOST}:{silent.getsockname()[1]},{three[3].address}"
        assert "does not answer; asking" in ask("locks", server=servers).err
    with AdminEnsemble(tmp_path) as broken:
        broken.kill(2, 3)
        broken.await_mode(1, None)
        assert "does not serve; asking" in ask("locks", server=f"{broken[1].address},{three[3].address}").err
        assert ask("locks", server=broken.hosts(2, 1)).out == "no locks\n"


def test_the_endpoint_is_found_at_the_next_server_and_with_https(three: AdminEnsemble, ask: Ask,
                                                                 tmp_path: pathlib.Path) -> None:
    assert "does not answer" in ask("top", server=f"{harness.HOST}:{harness.free_port()},{three[3].address}").err
    key, certificate = tmp_path / "key.pem", tmp_path / "certificate.pem"
    harness.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                "/CN=localhost", "-addext", f"subjectAltName=IP:{harness.HOST}", "-keyout", key, "-out", certificate)
    keys = {"zabd.admin.tlsKey": key, "zabd.admin.tlsCertificate": certificate, "4lw.commands.whitelist": "ruok"}
    with admin.admin_server(tmp_path / "secure", keys) as server:
        assert "https://" in ask("locks", server=server.address, code=CANNOT_CONNECT).err
        assert ask("--tls-ca", str(certificate), "locks", server=server.address).out == "no locks\n"
    with harness.zabd(tmp_path / "without", config={"admin.enableServer": "false"}) as plain:
        assert "has no HTTP endpoint" in ask("locks", server=plain.address, code=CANNOT_CONNECT).err


@contextlib.contextmanager
def serving(converse: Callable[[socket.socket], None]) -> Iterator[str]:
    """The address of a server for one connection."""
    with socket.create_server((harness.HOST, 0)) as listener:
        listener.settimeout(SECONDS)

        def serve() -> None:
            with listener.accept()[0] as connection:
                converse(connection)
        thread = threading.Thread(target=serve)
        thread.start()
        yield f"{harness.HOST}:{listener.getsockname()[1]}"
        thread.join()


def test_locks_of_all_members_name_what_is_missing(ask: Ask) -> None:
    holder = {"session": "0x1", "server": 2, "address": "10.0.0.7:4711", "identities": ["digest:bob"], "data": "a\nb"}
    body = {"locks": [{"path": "/s", "kind": "semaphore", "limit": 3, "deadlock": True, "holders": [holder],
                       "holders_total": 3, "waiting": [], "waiting_total": 0}],
            "total": 7, "complete": False, "missing": [{"server": 3, "reason": "no answer"}]}
    requests = []

    def answer(connection: socket.socket) -> None:
        requests.append(connection.recv(65536))
        connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(body).encode())
    with serving(answer) as address:
        told = ask("locks", "--http", address)
    assert b"servers=all" in requests[0]
    assert re.search(r"semaphore of 3 DEADLOCK +holds +0x1 +2 +10.0.0.7:4711 +digest:bob +a\\x0ab\n", told.out)
    assert "2 more, 3 in all" in told.out
    assert "1 of 7 locks" in told.err and "server 3 are missing: no answer" in told.err


# --- import and find --------------------------------------------------------------------------------------------------

def test_the_export_of_the_api_is_imported_unless_it_is_cut(three: AdminEnsemble, zk: KazooClient, ask: Ask, base: str,
                                                            tmp_path: pathlib.Path) -> None:
    ask("create", "-p", "-t", "1h", base + "/from/ttl")
    plant(zk, base + "/from/more")
    nodes = tree_of(zk, base + "/from")
    zk.create(base + "/from/mine", ephemeral=True)
    member = three.admin(2)
    export = member.http("GET", f"/api/v1/tree{base}/from?recursive=true&data=true&acl=true").body
    own = ask("export", base + "/from").bytes
    for cut in (export[:export.rindex(b'{"end"')], export[:-30], own[:-5], b""):
        assert "nothing was imported" in ask("import", base + "/new/to", stdin=cut, code=FAILED).err
    assert not zk.exists(base + "/new")
    (tmp_path / "export").write_bytes(export)
    assert "1 ephemeral" in ask("import", base + "/to", "-f", str(tmp_path / "export")).err
    assert tree_of(zk, base + "/to") == nodes
    assert member.get(f"/api/v1/tree{base}/to/ttl")[1]["ttl_ms"] == 3_600_000


def test_find_searches_names_paths_and_data(zk: KazooClient, ask: Ask, base: str) -> None:
    plant(zk, base + "/app")
    zk.create(base + "/app/Live", ephemeral=True)

    def found(*words: str) -> list[str]:
        return [path.removeprefix(base + "/app/") for path in ask("find", base, *words, "--json").json]
    assert found("ea") == found("dir/l") == ["dir/leaf"]
    assert found("-name", "l*") == ["Live", "dir/leaf"]
    assert found("l*", "-d", "2") == found("-e") == ["Live"]
    assert found("--data", "ext") == ["fixed"]


# --- cp, mv and edit --------------------------------------------------------------------------------------------------

def test_cp_and_mv_keep_data_and_acls_and_refuse_what_would_lose_any(zk: KazooClient, ask: Ask, base: str) -> None:
    nodes = plant(zk, base + "/a")
    zk.create(base + "/a/dir/mine", ephemeral=True)
    before = tree_of(zk, base)
    for command in ("cp", "mv"):
        ask(command, base + "/a", base + "/a/dir/below", code=USAGE)
        ask(command, base + "/a/fixed", base + "/a/dir", code=NODE_EXISTS)
        ask(command, base + "/a", base + "/no/parent", code=NO_NODE)
        ask(command, base + "/none", base + "/b", code=NO_NODE)
    assert "mine is ephemeral" in ask("mv", base + "/a", base + "/b", code=FAILED).err
    assert tree_of(zk, base) == before
    assert "1 ephemeral" in ask("cp", base + "/a", base + "/b").err
    assert ask("mv", base + "/b", base + "/bb").out == "5 nodes moved\n"
    assert tree_of(zk, base + "/bb") == nodes and not zk.exists(base + "/b")
    zk.create(base + "/bb/secret", acl=[make_acl("world", "anyone", write=True)])
    ask("mv", base + "/bb", base + "/c", code=NOT_ALLOWED)
    assert "secret" in zk.get_children(base + "/bb") and not zk.exists(base + "/c")


def before_multi(port: int, count: int, act: Callable[[], object]) -> Callable[[socket.socket], None]:
    """A proxy that acts before it passes on the multi with this number."""
    def converse(client: socket.socket) -> None:
        with socket.create_connection((harness.HOST, port)) as server, client.makefile("rb") as requests:
            def reply() -> None:
                with contextlib.suppress(OSError):
                    while piece := server.recv(65536):
                        client.sendall(piece)
            replies = threading.Thread(target=reply)
            replies.start()
            multis = 0
            with contextlib.suppress(ConnectionError):
                while size := requests.read(4):
                    frame = requests.read(struct.unpack(">i", size)[0])
                    if struct.unpack_from(">i", frame, 4)[0] == MULTI and (multis := multis + 1) == count:
                        act()
                    server.sendall(size + frame)
            replies.join()
    return converse


@pytest.mark.parametrize("change", ("set", "child", "again"))
def test_mv_loses_no_write_that_comes_at_the_last_moment(three: AdminEnsemble, zk: KazooClient, ask: Ask, base: str,
                                                         change: str) -> None:
    nodes = plant(zk, base + "/a")
    path = "/dir/leaf/new" if change == "child" else "/dir/leaf"

    def write() -> None:
        if change == "again":
            zk.delete(f"{base}/a{path}", recursive=True)
        (zk.set if change == "set" else zk.create)(f"{base}/a{path}", b"late")
    with serving(before_multi(three[2].port, 1, write)) as proxy:
        told = ask("mv", base + "/a", base + "/b", server=proxy, code=BAD_VERSION)
    assert "/dir/leaf meanwhile; nothing was moved" in told.err
    assert tree_of(zk, base + "/a") == nodes | {path: (b"late", [OPEN])} and not zk.exists(base + "/b")


def test_mv_notices_a_replaced_source_and_ignores_a_new_sibling(three: AdminEnsemble, zk: KazooClient, ask: Ask,
                                                                base: str) -> None:
    def replace() -> None:
        zk.delete(base, recursive=True)
        zk.create(base + "/a", b"late", makepath=True)
    zk.create(base + "/a")
    for act, code in ((replace, BAD_VERSION), (lambda: zk.create(base + "/sibling"), OK)):
        with serving(before_multi(three[2].port, 1, act)) as proxy:
            ask("mv", base + "/a", base + "/b", server=proxy, code=code)
    assert zk.get(base + "/b")[0] == b"late"


def test_import_and_deleteall_count_only_their_own_writes(three: AdminEnsemble, zk: KazooClient, ask: Ask,
                                                          base: str) -> None:
    file = b'{"path":"/a"}\n{"path":"/b"}\n{"path":"/c"}\n'
    with serving(before_multi(three[2].port, 1, lambda: zk.create(base + "/b"))) as proxy:
        told = ask("import", base, "--existing", "skip", stdin=file, server=proxy)
    assert told.out == "2 nodes imported, 1 skipped\n"
    with serving(before_multi(three[2].port, 1, lambda: zk.delete(base + "/b"))) as proxy:
        assert ask("deleteall", base, "--json", server=proxy).json["deleted"] == 3
    zk.sync(base)
    assert not zk.exists(base)


def test_deleteall_also_deletes_what_is_created_meanwhile(three: AdminEnsemble, zk: KazooClient, ask: Ask,
                                                          base: str) -> None:
    zk.create(base + "/queue/old", makepath=True)
    with serving(before_multi(three[2].port, 1, lambda: zk.create(base + "/queue/a/b/c/d", makepath=True))) as proxy:
        assert ask("deleteall", base, "--json", server=proxy).json["deleted"] == 7
    zk.sync(base)
    assert not zk.exists(base)


def test_a_large_subtree_moves_in_parts(three: AdminEnsemble, zk: KazooClient, ask: Ask, base: str) -> None:
    for name in "xy":
        zk.create(f"{base}/a/{name}", name.encode() * 600_000, makepath=True)
    nodes = tree_of(zk, base + "/a")
    assert "--in-parts" in ask("mv", base + "/a", base + "/b", code=FAILED).err
    ask("mv", base + "/a", base + "/b", "--in-parts")
    assert zk.get_children(base) == ["b"]
    with serving(before_multi(three[2].port, 3, lambda: zk.set(base + "/b/x", b"late"))) as proxy:
        told = ask("mv", base + "/b", base + "/c", "--in-parts", server=proxy, code=BAD_VERSION)
    assert "nothing was deleted" in told.err
    assert tree_of(zk, base + "/c") == nodes and tree_of(zk, base + "/b") == nodes | {"/x": (b"late", [OPEN])}


def test_edit_overwrites_nobody_and_keeps_the_text(three: AdminEnsemble, zk: KazooClient, ask: Ask, base: str,
                                                   tmp_path: pathlib.Path) -> None:
    def edit(script: str, code: int = OK) -> Answer:
        (tmp_path / "editor").write_text(f"z() {{ '{binary()}' --server {three[2].address} \"$@\"; }}\n{script}")
        return ask("edit", node, code=code, VISUAL=f"sh {tmp_path}/editor", TMPDIR=str(tmp_path))

    def kept(told: Answer) -> str:
        return pathlib.Path(told.err.split("your text is in ")[1].strip()).read_text()
    node = zk.create(base + "/n", b"5")
    assert edit("true").out == "Not changed\n"
    edit('echo 6 >> "$1"')
    assert zk.get(node)[0] == b"56" and os.listdir(tmp_path) == ["editor"]
    assert kept(edit('echo mine > "$1"; exit 1', FAILED)) == "mine\n"
    assert kept(edit('echo mine > "$1"; kill -INT $PPID; exec sleep 60', INTERRUPTED)) == "mine\n"
    assert kept(edit(f'echo mine > "$1"; z set {node} theirs', BAD_VERSION)) == "mine\n"
    assert zk.get(node)[0] == b"theirs"
    assert kept(edit(f'echo mine > "$1"; z delete {node}', NO_NODE)) == "mine\n"
    zk.create(node, b"old")
    assert kept(edit(f'echo mine > "$1"; z delete {node}; z create {node} new', BAD_VERSION)) == "mine\n"
    assert zk.get(node)[0] == b"new"
    zk.set(node, b"\xff")
    assert "not text" in edit("true", FAILED).err
