"""zabctl history, and its route."""

import json
import os
import pathlib
from collections.abc import Iterator
from typing import Any

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

import wire
from admin import OPERATOR, READER, WithAdmin, admin_server
from admin_ensemble import AdminEnsemble
from backups import archiving, await_archived, create, run, session, zabctl, zxid_of
from bulk import create_ephemerals
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

SHORT_LOG = {"preAllocSize": 1024, "zabd.log.retainMiB": 0}


@pytest.fixture
def server(tmp_path: pathlib.Path) -> Iterator[WithAdmin]:
    with admin_server(tmp_path, {"audit.enable": "true"}) as running:
        yield running


@pytest.fixture
def client(server: WithAdmin) -> Iterator[KazooClient]:
    client = KazooClient(server.address, timeout=SECONDS, auth_data=[("digest", "ben:secret")])
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


def history(server: WithAdmin, *words: object) -> Any:
    return json.loads(zabctl(server, "--json", "history", *words).stdout)


def listed(log: Any) -> list[str]:
    return [f"{change['operation']} {change['path']}" for change in log["changes"]]


def fill_until_the_log_begins_after(server: WithAdmin, zxid: int) -> None:
    def is_gone() -> bool:
        with session(server) as link:
            link.result(Op.SET_DATA, wire.set_data("/", bytes(900_000)))
        return min(int(file.stem, 16) for file in (server.data_dir / "zabd/log").glob("0*.log")) > zxid
    eventually(is_gone)


def test_it_says_what_changed_when_and_by_whom(server: WithAdmin, client: KazooClient) -> None:
    client.create("/app/a/b", b"\xff", makepath=True)
    client.create("/apple")
    written = client.set("/app/a", b"hush\x1b[2J")
    client.set_acls("/app/a", [make_digest_acl("ben", "secret", all=True)])
    failing = client.transaction()
    failing.create("/app/never")
    failing.delete("/none")
    failing.commit()
    client.delete("/app/a", recursive=True)
    eventually(lambda: zabctl(server, "history", "/app").stdout.count(" digest:ben,") == 6)
    log = history(server, "/app")
    assert listed(log) == ["create /app", "create /app/a", "create /app/a/b", "setData /app/a", "setACL /app/a",
                           "delete /app/a"]
    assert log["changes"][3] == {"zxid": hex(written.mzxid), "time_ms": written.mtime, "bytes": 8, "nodes": 1,
                                 "session": hex(client.client_id[0]), "user": "digest:ben,ip:127.0.0.1",
                                 "operation": "setData", "path": "/app/a", "zxid_before": hex(written.mzxid - 1)}
    assert (log["changes"][4]["acl"], log["changes"][5]["nodes"]) == (["digest:ben:x:cdrwa"], 2)
    plain = zabctl(server, "history", "/app")
    assert "hush" not in plain.stdout and "searched all transactions" in plain.stderr and "unknown" not in plain.stderr
    shown = zabctl(server, "history", "/app", "--data").stdout
    assert "8 bytes 'hush\\x1b[2J'" in shown and "1 bytes, binary" in shown
    assert zabctl(server, "history", "/app/never").stdout == "no changes at or below /app/never\n"
    chrooted = run(os.environ["ZABCTL_BINARY"], "--server", f"{server.address}/app", "--json", "history", "/a/b",
                   ZABD_TOKEN=OPERATOR)
    assert listed(json.loads(chrooted.stdout)) == ["create /app/a/b", "delete /app/a/b"]


def test_it_is_for_operators_and_refuses_slips(server: WithAdmin) -> None:
    zabctl(server, "history", "/", token=READER, code=9)
    for words in (["a"], ["/a/"], [""], ["/", "--since", "noon"], ["/", "-n", "0"],
                  ["/", "--since", "1m", "--until", "1h"]):
        zabctl(server, "history", *words, code=2)
    server.write_config(**{"admin.snapshot.enabled": "false"})
    server.restart()
    assert "admin.snapshot.enabled" in zabctl(server, "history", "/", code=1).stderr


def test_a_range_has_its_users_although_many_changes_follow(server: WithAdmin, client: KazooClient) -> None:
    client.create("/app")
    stats = []
    for _ in range(4):
        stats.append(client.set("/app", b"x" + "ä".encode() * 3000))
        eventually(lambda: client.set("/", b"").mtime > stats[-1].mtime)
    with client.transaction() as many:
        for number in range(2500):
            many.create(f"/app/{number}")
    eventually(lambda: history(server, "/app/2499")["changes"][0]["user"])
    assert "the last 2 of 2505 changes" in zabctl(server, "history", "/app", "-n", 2).stderr
    for since, until in ((hex(stats[0].mzxid), hex(stats[2].mzxid)), (stats[1].mtime, stats[2].mtime)):
        log = history(server, "/app", "--since", since, "--until", until, "--data")
        assert [change["zxid"] for change in log["changes"]] == [hex(stat.mzxid) for stat in stats[1:3]]
        assert log["limited_by"] == "since" and all("ben" in change["user"] for change in log["changes"])
        assert (log["changes"][0]["data"], log["changes"][0]["truncated"]) == ("x" + "ä" * 2047, True)


def test_the_end_of_a_large_session_deletes_its_nodes(server: WithAdmin) -> None:
    create(server, "/app", "/other")
    with session(server) as link:
        create_ephemerals(link, ["/app/held", *(f"/other/{number}" for number in range(2000))])
    assert listed(history(server, "/app/held")) == ["create /app/held", "delete /app/held"]


def test_without_an_archive_it_goes_back_as_far_as_the_log(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, SHORT_LOG, snapCount=1) as server:
        create(server, "/app", "/app/old")
        fill_until_the_log_begins_after(server, zxid_of(server))
        create(server, "/app/new")
        log = history(server, "/app")
        assert (listed(log), log["limited_by"], log["changes"][0]["user"]) == (["create /app/new"], "log", None)
        said = zabctl(server, "history", "/app", "--since", "1d").stderr
        assert "log begins there" in said and "the user of 1 changes is unknown" in said and "log is off" in said


def test_the_archive_precedes_the_log_and_its_gaps_are_named(tmp_path: pathlib.Path) -> None:
    archive = tmp_path / "archive"
    with admin_server(tmp_path, {**SHORT_LOG, **archiving(archive)}, snapCount=1) as server:
        zabctl(server, "archive", "now")
        for name in "abc":
            create(server, f"/{name}", f"/{name}/node")
            await_archived(server, archive)
        fill_until_the_log_begins_after(server, zxid_of(server))
        create(server, "/a/new")
        await_archived(server, archive)
        log = history(server, "/a")
        assert (listed(log), log["gaps"]) == (["create /a", "create /a/node", "create /a/new"], [])
        offline = run(os.environ["ZABCTL_BINARY"], "--server", server.address, "--json", "history", "/a",
                      "--archive", archive)
        assert json.loads(offline.stdout)["changes"] == log["changes"] and "an archive has no users" in offline.stderr
        assert listed(history(server, "/a", "--since", log["changes"][0]["zxid"])) == listed(log)[1:]

        lost = int(history(server, "/b/node")["changes"][0]["zxid"], 16)
        next(file for file in sorted(archive.glob("2*.log*")) if int(file.name.split("-")[1], 16) >= lost).unlink()
        (gap,) = history(server, "/b/node")["gaps"]
        assert int(gap["after"], 16) < lost <= int(gap["up_to"], 16)
        assert "the archive has a gap" in zabctl(server, "history", "/b").stderr
        assert "create /a/new" in listed(history(server, "/a"))


def test_any_member_names_the_user_while_the_member_of_that_client_answers(tmp_path: pathlib.Path) -> None:
    with AdminEnsemble(tmp_path, config={"audit.enable": "true"}) as ensemble:
        leader = ensemble.await_leader()
        other = leader % 3 + 1
        with ensemble.client_at(other, "ann") as client:
            client.create("/app")
        eventually(lambda: "digest:ann" in zabctl(ensemble.admin(leader), "history", "/app").stdout)
        ensemble.stop(other)
        said = zabctl(ensemble.admin(leader), "history", "/app")
        assert "create" in said.stdout and "is unknown" in said.stderr and f"server={other}: " in said.stderr
