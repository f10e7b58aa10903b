"""Any member shows the clients of all members (servers=all), and names those that it has nothing from."""

import contextlib
import time
import urllib.parse

import pytest

import wire
from admin_ensemble import AdminEnsemble, session_of
from bad_disks import BadDiskEnsemble
from waiting import SECONDS

CONFIG = {"audit.enable": "true", "zabd.slowRequestMs": 150}
ROUTES = ("sessions", "watches", "locks", "top", "load", "history", "slow-requests", "audit")


class Members(BadDiskEnsemble, AdminEnsemble):
    def ask(self, number, route, **query):
        """The answer of that member about all, which must lack none of them."""
        return self.await_all(number, route, lambda _: True, **query)

    def await_all(self, number, route, holds, **query):
        address = f"/api/v1/{route}?{urllib.parse.urlencode({'servers': 'all', **query})}"
        return self.admin(number).await_answer(address, lambda body: "missing" not in body and holds(body))

    def pages(self, number, route, items, **query):
        body = self.ask(number, route, **query)
        found = body[items]
        while body["next"]:
            body = self.ask(number, route, **query, cursor=body["next"])
            found += body[items]
        return found

    def await_missing(self, number, route, expected):
        def named(body):
            return {one["server"]: one["reason"] for one in body.get("missing", ())} == expected
        return self.admin(number).await_answer(f"/api/v1/{route}?servers=all", named)


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    """Two observers, because they have no link between them."""
    with Members(tmp_path_factory.mktemp("members"), observers=2, config=CONFIG) as running:
        yield running


@pytest.fixture
def clients(ensemble):
    """One at each member, logged in as user1, user2 and so on."""
    with contextlib.ExitStack() as stack:
        yield {n: stack.enter_context(ensemble.client_at(n, f"user{n}")) for n in ensemble.members}


def test_every_member_knows_where_each_session_is(ensemble, clients):
    for client in clients.values():
        client.exists("/")      # kazoo logs in after start() has returned, and before its first request
    for asked in ensemble.members:
        body = ensemble.await_all(asked, "sessions", lambda body: body["total"] >= len(clients))
        rows = {row["id"]: row for row in body["sessions"]}
        for number, client in clients.items():
            row = rows[session_of(client)]
            port = client._connection._socket.getsockname()[1]
            assert (row["server"], row["address"], row["connected"]) == (number, f"127.0.0.1:{port}", True)
            assert f"digest:user{number}" in row["identities"]
    assert [row["server"] for row in ensemble.pages(4, "sessions", "sessions", match="USER5", limit=1)] == [5]
    _, own = ensemble.admin(1).get("/api/v1/sessions")
    assert {row["server"] for row in own["sessions"]} == {1, None}


def test_watches_of_all_members_are_listed_once_over_all_pages(ensemble, clients):
    for number, client in clients.items():
        for path in ("/watched/shared", *(f"/watched/{n}-{number}" for n in range(3))):
            client.exists(path, watch=lambda _: None)
    by_path = ensemble.pages(2, "watches", "paths", below="/watched", limit=4)
    assert [row["path"] for row in by_path] == [
        *(f"/watched/{n}-{m}" for n in range(3) for m in clients), "/watched/shared"]
    assert [one["server"] for one in by_path[-1]["watchers"]] == list(clients) and by_path[-1]["watchers_total"] == 5
    for limit in (3, 4, 9):
        by_session = ensemble.pages(2, "watches", "sessions", by="session", limit=limit)
        seen = sorted((row["server"], row["session"], watch["path"]) for row in by_session for watch in row["watches"])
        assert seen == sorted((one["server"], one["session"], row["path"])
                              for row in by_path for one in row["watchers"])
    details = ensemble.ask(1, f"sessions/{session_of(clients[3])}")
    assert (details["watches"], len(details["watches_list"])) == (4, 4)


def test_an_answer_of_a_megabyte_arrives_between_observers(ensemble, clients):
    paths = [f"/long/{n:03}{'x' * 2000}" for n in range(500)]
    for waiting in [clients[5].exists_async(path, watch=lambda _: None) for path in paths]:
        waiting.get(timeout=SECONDS)
    assert [row["path"] for row in ensemble.ask(4, "watches", below="/long", limit=1000)["paths"]] == paths


def enter(client, lock):
    return client.create(f"{lock}/{session_of(client)[2:]:0>32}__lock__", ephemeral=True, sequence=True, makepath=True)


def test_a_lock_tells_its_holders_machine_and_since_when_it_is_held(ensemble, clients):
    first, second = enter(clients[1], "/held/a"), enter(clients[2], "/held/a")
    enter(clients[2], "/held/b")
    asked_ms = clients[2].exists(second).ctime
    ensemble.eventually(lambda: time.time() * 1000 > asked_ms + 5, "the clock stands still")
    before_ms = int(time.time() * 1000)
    clients[1].delete(first)
    after_ms = time.time() * 1000
    body = ensemble.await_all(3, "locks", lambda body: body["total"] == 2 and not body["locks"][0]["waiting"],
                              session=session_of(clients[2]))
    handed_over, taken_at_once = (lock["holders"][0] for lock in body["locks"])
    assert (handed_over["server"], handed_over["since_ms"]) == (2, asked_ms)
    assert "digest:user2" in handed_over["identities"] and handed_over["address"].startswith("127.0.0.1:")
    assert before_ms <= handed_over["held_since_ms"] <= after_ms
    assert taken_at_once["held_since_ms"] == taken_at_once["since_ms"]


def test_sessions_that_wait_for_each_other_are_shown_as_a_ring(ensemble, clients):
    for number, lock in ((1, "a"), (2, "b"), (3, "c"), (3, "aside"), (4, "aside"), (1, "b"), (2, "c"), (3, "a")):
        enter(clients[number], f"/ring/{lock}")
    clients[5].sync("/ring")
    body = ensemble.await_all(5, "locks", lambda body: body["rings"], below="/ring")
    assert [{step["session"]: step["waits_for"] for step in ring} for ring in body["rings"]] == [
        {session_of(clients[1]): "/ring/b", session_of(clients[2]): "/ring/c", session_of(clients[3]): "/ring/a"}]
    assert [lock["path"] for lock in body["locks"] if not lock["deadlock"]] == ["/ring/aside"]


def test_audit_and_history_name_the_authors_of_all_members(ensemble, clients):
    clients[1].create("/audited")
    authors = [1 + n * 2 % 5 for n in range(12)]
    for author in authors:
        written_ms = clients[author].set("/audited", b"x").mtime
        ensemble.eventually(lambda: time.time() * 1000 > written_ms + 2, "the clock stands still")  # noqa: B023
    query = {"path": "/audited", "operation": "setData"}
    ensemble.await_all(2, "audit", lambda body: len(body["records"]) == len(authors), **query)
    records = ensemble.pages(2, "audit", "records", limit=5, **query)
    assert records == sorted(records, key=lambda record: record["time"], reverse=True)
    records.sort(key=lambda record: int(record["zxid"], 16))
    assert [(record["server"], record["user"].split(",")[0]) for record in records] == [
        (n, f"digest:user{n}") for n in authors]
    past = ensemble.admin(2).await_answer(f"/api/v1/past/audited?at={records[0]['zxid']}",
                                          lambda body: body["changes_total"] == len(authors) - 1)
    assert {change["zxid"]: (change["server"], change["user"]) for change in past["changes"]} == {
        record["zxid"]: (record["server"], record["user"]) for record in records[1:]}


def test_the_load_of_a_session_stays_its_own_after_an_operator_has_closed_it(ensemble):
    with wire.open_session(ensemble[3]) as link:
        link.call(wire.Op.AUTH, wire.auth("digest", b"flooder:secret"), xid=wire.XID_AUTH)
        for _ in range(300):
            link.call(wire.Op.EXISTS, wire.exists("/flooded"))
        session = ensemble.ask(3, "sessions", match="flooder")["sessions"][0]["id"]
        assert ensemble.admin(1).http("DELETE", f"/api/v1/sessions/{session}").status == 200

    def row_in(body):
        return next((row for row in body["clients"] if row["session"] == session and row["requests"] > 300), None)

    row = row_in(ensemble.await_all(2, "load", row_in, limit=1000))
    assert row["server"] == 3 and "digest:flooder" in row["identities"]
    paths = ensemble.ask(2, "top", seconds=900, session=session)["paths"]
    assert [(one["path"], one["reads"]) for one in paths] == [("/flooded", 300)]


def test_a_client_that_lists_a_wide_node_stands_at_the_top_also_after_it_has_left(ensemble, clients):
    clients[1].create("/wide")
    for batch in range(4):
        transaction = clients[1].transaction()
        for number in range(500):
            transaction.create(f"/wide/{batch}-{number:0200}")
        transaction.commit()
    with ensemble.client_at(3, "lister") as lister:
        lister.sync("/wide")
        for _ in range(30):
            lister.get_children("/wide")
        session = session_of(lister)
    for waiting in [clients[2].exists_async("/") for _ in range(1500)]:
        waiting.get(timeout=SECONDS)

    def lister_is_counted(body):
        top = body["clients"][0]
        return top["session"] == session and top["requests"] > 30 and top["bytes"] >= 30 * 2000 * (4 + 202)

    busy = ensemble.await_all(1, "load", lambda body: body["clients"] and body["clients"][0]["requests"] >= 1500,
                              by="requests", limit=1)
    assert busy["clients"][0]["session"] == session_of(clients[2]) and busy["clients_total"] > 2
    for by in ("cost", "bytes"):
        top = ensemble.await_all(1, "load", lister_is_counted, by=by)["clients"][0]
        assert (top["session"], top["server"], top["address"]) == (session, 3, "127.0.0.1")
        assert "digest:lister" in top["identities"] and top["bytes"] // 30 // 2000 == 4 + 202
    assert [row["session"] for row in ensemble.ask(1, "load", group="address")["clients"]] == [None]
    earlier = ensemble.ask(1, "load", at=int(time.time() - 7200) * 1000, seconds=60)
    assert (earlier["clients"], earlier["slowest"]) == ([], None)
    wide = ensemble.ask(1, "top", by="bytes", limit=1)
    assert (wide["paths"][0]["path"], wide["paths"][0]["reads"]) == ("/wide", 30) and wide["total"] > 1


def test_a_slow_disk_is_named_with_its_server_and_its_slow_requests(ensemble, clients):
    slow, asked = ensemble.followers()
    clients[slow].create("/slowed")

    def is_named():
        clients[slow].set("/slowed", b"x")
        slowest = ensemble.ask(asked, "load", seconds=2)["slowest"]
        return slowest and (slowest["server"], slowest["stage"]) == (slow, "fsync") and slowest["avg_us"] > 100_000

    ensemble.spoil_disk(slow, "slow")
    try:
        ensemble.eventually(is_named, "its disk is not named")
        for member in ensemble.members:     # a request is slow only if the quorum is
            ensemble.spoil_disk(member, "slow")
        clients[slow].set("/slowed", b"y")
    finally:
        ensemble.mend_disks()
    stages = {row["stage"]: row for row in ensemble.admin(slow).get("/api/v1/stages")[1]["stages"]}
    assert stages["fsync"]["max_us"] > 100_000 and stages["prepare"]["max_us"] > 0
    requests = ensemble.ask(asked, "slow-requests", limit=1000)["requests"]
    assert {row["server"] for row in requests if "op=setData" in row["detail"] and "/slowed" in row["detail"]} == {slow}


def test_the_history_of_each_member_is_the_one_that_it_has_itself(ensemble):
    at = (int(time.time()) + 1) * 1000
    ensemble.await_all(1, "history", lambda body: all(one["rows"] and one["from_ms"] > at
                                                      for one in (body, *body["others"])), seconds=1)
    body = ensemble.ask(4, "history", at=at)
    assert [one["server"] for one in (body, *body["others"])] == [4, 1, 2, 3, 5]
    for other in body["others"]:
        _, own = ensemble.admin(other["server"]).get(f"/api/v1/history?at={at}")
        assert own == {**other, "columns": body["columns"], "interval_ms": 1000}
    for wrong in ("servers=some", "servers=all&minutes=3601"):
        assert ensemble.admin(1).get(f"/api/v1/history?{wrong}")[0] == 400


def test_a_member_that_is_frozen_or_dead_is_named_and_comes_back(ensemble):
    ensemble.pause(5)
    try:
        ensemble.await_missing(1, "sessions", {5: "it has not answered within 2 s"})
    finally:
        ensemble.kill(5)
    for route in ROUTES:
        for asked in (1, 4):
            ensemble.await_missing(asked, route, {5: "it is not connected"})
    ensemble.launch(5)
    ensemble.await_all_in()
    assert [row["server"] for row in ensemble.ask(4, "load")["servers"]] == list(ensemble.members)


def test_members_answer_without_a_quorum_unless_their_endpoint_is_switched_off(tmp_path):
    ensemble = Members(tmp_path, voters=5)
    ensemble[2].write_config(**{"admin.enableServer": "false"})
    try:
        ensemble.launch(1, 2)
        ensemble.eventually(lambda: "The admin page is at" in ensemble[1].log_text(), "it has not started")
        absent = dict.fromkeys((3, 4, 5), "it is not connected")
        ensemble.await_missing(1, "load", {2: "it has admin.enableServer=false", **absent})
    finally:
        ensemble.kill_all()


@pytest.mark.full
def test_zookeeper_is_named_and_sent_nothing(tmp_path):
    with Members(tmp_path, kinds={3: "zookeeper"}, config=CONFIG) as ensemble, ensemble.client_at(2) as client:
        for route in ROUTES:
            ensemble.await_missing(1, route, {3: "it is ZooKeeper, or has not reported yet"})
        ensemble.admin(1).await_answer(f"/api/v1/sessions/{session_of(client)}?servers=all",
                                       lambda body: body["server"] == 2)
        ensemble.await_all_in()
