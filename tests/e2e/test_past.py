"""zabctl at and zabctl undo, and their routes."""

import json
import os
import pathlib
import pty
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import pytest
from kazoo.client import KazooClient
from kazoo.security import OPEN_ACL_UNSAFE, make_acl

import harness
import wire
from admin import READER, WithAdmin, admin_config, admin_server
from backups import archiving, await_archived, create, run, session, zabctl, zxid_of
from bulk import create_ephemerals
from ensemble import Ensemble
from every_kind import tree_of
from mixed import SETTINGS
from waiting import SECONDS, eventually
from wire import Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

NO_DELETE = [make_acl("world", "anyone", read=True, write=True, create=True, admin=True)]


@pytest.fixture
def server(tmp_path: pathlib.Path) -> Iterator[WithAdmin]:
    with admin_server(tmp_path, {**SETTINGS, "audit.enable": "true"}) as running:
        create(running, "/other", "/app", "/app/a", "/app/a/deep", "/app/b ?%", data=b"old")
        running.write_config(**archiving(tmp_path / "archive"))
        await_archived(running.restart(), tmp_path / "archive")
        yield running


@pytest.fixture
def client(server: WithAdmin) -> Iterator[KazooClient]:
    client = KazooClient(server.address, timeout=SECONDS, auth_data=[("digest", "ben:secret")])
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


def contents(server: WithAdmin) -> dict[str, Any]:
    return {path: (data, acl) for path, (data, _, acl) in tree_of(server.server).items()}


def test_at_shows_what_was_there_and_who_changed_it(server: WithAdmin, client: KazooClient) -> None:
    then = client.set("/app/b ?%", b"then").mtime
    eventually(lambda: client.set("/other", b"").mtime > then)
    client.delete("/app/a", recursive=True)
    client.set("/app/b ?%", b"\x1b[2J")
    client.create("/app/new")
    failing = client.transaction()
    failing.create("/app/never")
    failing.delete("/none")
    failing.commit()
    archive = server.directory / "archive"
    await_archived(server, archive)

    def at(*words: str, code: int = 0) -> str:
        printed = zabctl(server, "at", then, *words, code=code).stdout
        assert printed == run(os.environ["ZABCTL_BINARY"], "at", then, *words, "--archive", archive, code=code).stdout
        return printed

    assert at("ls", "/app") == "[a, b ?%]\n"
    assert at("ls", "/") == "[app, other, zookeeper]\n"
    assert at("get", "/app/b ?%") == "then\n"
    assert at("tree", "/app/a") == "/app/a\n/app/a/deep\n"
    at("get", "/app/new", code=5)
    eventually(lambda: zabctl(server, "at", then, "diff", "/app").stdout.count("digest:ben") == 4)
    assert "'then' -> '\\x1b[2J'" in zabctl(server, "at", then, "diff", "/app").stdout
    diff = json.loads(zabctl(server, "--json", "at", then, "diff", "/app").stdout)
    assert [one["what"] for one in diff["differences"]] == ["deleted", "deleted", "data", "created"]
    assert [one["session"] for one in diff["changes"]] == [hex(client.client_id[0])] * 4

    zabctl(server, "at", then, "ls", "/", token=READER, code=9)
    for moment, path in (("noon", "/"), ("1d", "/"), ("0xffff", "/"), (then, "/a//b"), (then, "a")):
        zabctl(server, "at", moment, "ls", path, code=2)


def test_at_knows_what_the_end_of_a_large_session_has_deleted(server: WithAdmin) -> None:
    """Its transaction does not list the nodes."""
    with wire.open_session(server) as link:
        create_ephemerals(link, ["/app/a/held", *(f"/other/{number}" for number in range(2000))])
        before = hex(zxid_of(server))
        after = hex(link.call(Op.CLOSE_SESSION).zxid)
    assert zabctl(server, "at", before, "ls", "/app/a").stdout == "[deep, held]\n"
    assert zabctl(server, "at", after, "ls", "/app/a").stdout == "[deep]\n"
    diff = json.loads(zabctl(server, "--json", "at", before, "diff", "/app").stdout)
    assert [one["what"] for one in diff["differences"]] == ["deleted"]
    assert [one["zxid"] for one in diff["changes"]] == [after]


def test_undo_brings_back_all_but_ephemerals(server: WithAdmin, client: KazooClient) -> None:
    with session(server) as link:
        link.result(Op.CREATE_CONTAINER, wire.create("/app/a/queue", flags=Mode.CONTAINER))
        items = [client.create("/app/a/queue/item-", b"\xff", NO_DELETE, sequence=True) for _ in range(5)]
    for item in items[:3]:
        client.delete(item)
    before = contents(server)
    client.create("/app/a/gone", ephemeral=True)
    then = hex(zxid_of(server))
    client.delete("/app/a", recursive=True)
    client.set("/app/b ?%", b"new")
    client.set_acls("/app/b ?%", NO_DELETE)
    client.create("/app/new/below", makepath=True)
    client.create("/app/locks/held", ephemeral=True, makepath=True)

    shown = zabctl(server, "undo", "/app", "--to", then, code=1).stderr
    assert "create   /app/a/deep" in shown and "/app/locks stays" in shown and not client.exists("/app/a")
    zabctl(server, "undo", "/app", "--to", then, "--yes")
    assert client.exists("/app/a/deep").czxid == client.exists("/app/b ?%").mzxid
    client.delete("/app/locks/held")
    client.delete("/app/locks")
    assert contents(server) == before
    assert server.get("/api/v1/tree/app/a/queue")[1]["kind"] == "container"
    assert client.create("/app/a/queue/item-", sequence=True) > items[-1]


@pytest.mark.parametrize("same_version", [False, True])
def test_a_write_while_undo_asks_leaves_everything_as_it_is(server: WithAdmin, client: KazooClient,
                                                            same_version: bool) -> None:
    client.set_acls("/app/a", NO_DELETE)
    then = hex(zxid_of(server))
    await_archived(server, server.directory / "archive")
    client.set_acls("/app/a", OPEN_ACL_UNSAFE)
    client.delete("/app/a/deep")
    client.set("/app", b"new")
    client.create("/app/shown")
    keyboard, terminal = pty.openpty()
    command = [os.environ["ZABCTL_BINARY"], "--server", f"{server.address}/app", "undo", "/", "--to", then,
               "--archive", server.directory / "archive"]
    with subprocess.Popen(command, stdin=terminal, stderr=subprocess.PIPE, text=True) as undo, \
            open(keyboard, "wb", buffering=0) as keys, open(terminal):
        assert undo.stderr and any("Type yes" in line for line in undo.stderr)
        if same_version:
            client.delete("/app/shown")
            client.create("/app/shown", b"another one")
        else:
            client.set("/app", b"newer")
        before = contents(server)
        keys.write(b"yes\n")
        assert "nothing was changed" in undo.stderr.read()
    assert undo.returncode == 7 and contents(server) == before


def test_more_than_a_transaction_holds_needs_in_parts(server: WithAdmin, client: KazooClient) -> None:
    create(server, "/app/a/1", "/app/a/2", data=bytes(600_000))
    then = hex(zxid_of(server))
    client.delete("/app", recursive=True)
    assert "--in-parts" in zabctl(server, "undo", "/app/a", "--to", then, "--yes", code=1).stderr
    assert not client.exists("/app")
    zabctl(server, "undo", "/app/a", "--to", then, "--yes", "--in-parts")
    assert client.get("/app")[0] == b"old" and sorted(client.get_children("/app/a")) == ["1", "2", "deep"]


def test_a_recursive_delete_in_parts_is_one_change_and_comes_back(server: WithAdmin, client: KazooClient) -> None:
    names = [f"{number:01000}" for number in range(1100)]       # more than a transaction or the list of changes holds
    for half in (names[:550], names[550:]):
        with client.transaction() as batch:
            for name in half:
                batch.create(f"/app/a/{name}")
    then, czxid = hex(zxid_of(server)), hex(client.exists("/app/a").czxid)
    assert server.http("DELETE", "/api/v1/tree/app/a/deep?version=-1").status == 200
    assert server.http("DELETE", "/api/v1/tree/app/a?recursive=true").status == 200
    single, whole = server.get(f"/api/v1/past/app?at={then}&grouped=true")[1]["changes"]
    assert (single["nodes"], whole["nodes"], whole["path"], whole["czxid"]) == (1, 1101, "/app/a", czxid)
    assert int(whole["zxid"], 16) - int(whole["zxid_before"], 16) > 1
    undo = {"to": whole["zxid_before"], "unchanged_since": whole["zxid"]}
    assert server.http("POST", "/api/v1/undo/app/a", body=undo).error == "TooLarge"
    assert server.http("POST", "/api/v1/undo/app/a", body={**undo, "in_parts": True}).status == 200
    assert sorted(client.get_children("/app/a")) == names


def test_undo_takes_no_sequence_number_back(server: WithAdmin, client: KazooClient) -> None:
    def take(count: int) -> int:
        numbers = [client.create_async("/app/ids/", sequence=True) for _ in range(count)]
        for deleted in [client.delete_async(number.get()) for number in numbers]:
            deleted.get()
        return int(numbers[-1].get()[-10:])

    client.create("/app/ids")
    take(5)
    then = hex(zxid_of(server))
    undo = ("undo", "/app", "--to", then, "--yes")
    assert take(3) == 7
    client.delete("/app/ids")
    assert "advance  /app/ids  its counter by 8" in zabctl(server, *undo).stderr
    assert take(1) == 8

    for _ in range(3):
        many = client.transaction()
        for _ in range(5000):
            many.create("/app/ids/x")
            many.delete("/app/ids/x")
        many.commit()
    client.delete("/app/ids")
    assert "--reset-counters" in zabctl(server, *undo, code=1).stderr
    zabctl(server, *undo, "--in-parts")
    assert take(1) == 15_009
    client.delete("/app/ids")
    assert "is rewound by 15010" in zabctl(server, *undo, "--reset-counters").stderr
    assert take(1) == 0


def test_a_moment_is_shown_as_it_was_understood_or_refused(server: WithAdmin) -> None:
    for moment in ("10", "2026-02-31T10:00"):
        assert "is not a recovery target" in zabctl(server, "undo", "/app", "--to", moment, "--yes", code=2).stderr
    said = zabctl(server, "at", "2099-01-02T15:00", "ls", "/", TZ="TST-2").stderr
    assert "2099-01-02 15:00:00.000 TST (2099-01-02T13:00:00.000Z)" in said


def test_undo_refuses_the_nodes_that_it_leaves_alone(server: WithAdmin) -> None:
    then = hex(zxid_of(server))
    assert "leaves /zookeeper alone" in zabctl(server, "undo", "/zookeeper/quota", "--to", then, "--yes", code=1).stderr
    answer = server.http("POST", "/api/v1/undo/zookeeper", body={"to": then})
    assert answer.status == 400 and "leaves /zookeeper alone" in answer.text


def test_the_page_brings_back_nothing_that_it_has_not_shown(server: WithAdmin, client: KazooClient) -> None:
    then = hex(zxid_of(server))
    client.set("/app", b"new")
    seen = server.get(f"/api/v1/past/app?at={then}")[1]["zxid_end"]
    client.delete("/app/a/deep")
    answer = server.http("POST", "/api/v1/undo/app", body={"to": then, "unchanged_since": seen})
    assert answer.status == 409 and "/app/a/deep" in answer.text and client.get("/app")[0] == b"new"


def test_without_an_archive_the_log_serves_while_it_is_whole(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, {"zabd.log.retainMiB": 64}, snapCount=1) as server:
        create(server, "/a", "/b")
        undo = "/api/v1/undo/?root=true"
        assert server.http("POST", undo, body={"to": "0x2", "unchanged_since": "0x2"}).status == 409
        assert server.http("POST", undo, body={"to": "0x2"}).json()["steps"] == 1
        create(server, "/b", "/c", "/d", data=bytes(900_000))

        def is_gone_after_a_write() -> bool:        # the log also waits for the checkpoint of file copies
            assert server.http("PUT", "/api/v1/raw/d", body=bytes(900_000)).status == 200
            return "set zabd.archive.directory" in server.http("GET", "/api/v1/past/a?at=0x2").text
        eventually(is_gone_after_a_write)


def test_the_log_fills_the_gap_before_another_members_first_base(tmp_path: pathlib.Path) -> None:
    """The member that begins to archive late has discarded that log, so it refuses, and names the remedy."""
    archive = tmp_path / "archive"
    keys = archiving(archive, logIntervalMs=3_600_000)
    ensemble = Ensemble(tmp_path, snapCount=1, config={"preAllocSize": 1024, "zabd.log.retainMiB": 0})
    first, late = (WithAdmin(ensemble[number], harness.free_port()) for number in (1, 3))
    first.write_config(**admin_config(first.admin_port), **keys)
    with ensemble:
        create(first, "/app")
        zabctl(first, "archive", "now")
        with session(first) as link:
            link.result(Op.CREATE, wire.create("/app/kept", b""))
            zxid, time_ms = hex(zxid_of(first)), time.time_ns() // 1_000_000
            eventually(lambda: time.time_ns() // 1_000_000 > time_ms)
            link.result(Op.DELETE, wire.delete("/app/kept"))
        create(first, "/b")
        with session(first) as link:
            eventually(lambda: link.result(Op.SET_DATA, wire.set_data("/b", bytes(900_000))) and
                       not (late.data_dir / "zabd/log/0000000000000001.log").exists())
        ensemble.stop(3)
        late.write_config(**admin_config(late.admin_port), **keys)
        ensemble.launch(3)
        eventually(lambda: list(archive.glob("*-3.base")))
        ensemble.await_converged(node_by_node=False)

        for moment in (time_ms, zxid):
            eventually(lambda: "Member 1 has archived nothing" in late.http("GET", f"/api/v1/past/?at={moment}").text)
            assert zabctl(first, "at", moment, "ls", "/app").stdout == "[kept]\n"
            diff = json.loads(zabctl(first, "--json", "at", moment, "diff", "/app").stdout)
            assert [(one["operation"], one["path"]) for one in diff["changes"]] == [("delete", "/app/kept")]
        zabctl(first, "archive", "now")
        assert zabctl(late, "at", time_ms, "ls", "/app").stdout == "[kept]\n"
