"""A subtree is read over HTTP as of one position, and followed from there by long polls or one stream."""

import concurrent.futures
import contextlib
import http.client
import json
import subprocess
import threading

import pytest

import harness
import manual
from admin import OPERATOR, READER, admin_server
from admin_ensemble import AdminEnsemble
from http_sessions import LONG_MS, LONG_SESSIONS, Owner, answer_on, await_waiting, getting, refusal
from split import SplitEnsemble
from test_http_waiters import resident_bytes
from waiting import SECONDS, eventually

NO_HISTORY = "0" * 16
OTHER_ADDRESS = "127.0.0.2"
CLOSED = [{"scheme": "ip", "id": OTHER_ADDRESS, "perms": "cdrwa"}]
OPEN = [{"scheme": "world", "id": "anyone", "perms": "cdrwa"}]


class Members(AdminEnsemble, SplitEnsemble):
    pass


@pytest.fixture
def server(tmp_path):
    with admin_server(tmp_path, LONG_SESSIONS) as running:
        yield running


def write(member, method, path, body=None, **more):
    answer = member.http(method, f"/api/v1/{path}", body=body, **more)
    assert answer.status in (200, 201), answer
    return answer.json()


def put(member, path, value=b"x", **more):
    return write(member, "PUT", f"raw{path}?parents=true", value, **more)


def set_acl(member, path, acl):
    write(member, "PUT", f"acl{path}", {"acl": acl, "version": -1}, source=OTHER_ADDRESS)


def text(value):
    return {"format": "text", "value": value}


def position_of(member, path="/app"):
    return member.http("GET", f"/api/v1/tree{path}?recursive=true").headers["x-zabd-position"]


def poll(member, after, path="/app", wait_ms=0, **more):
    return member.http("GET", f"/api/v1/changes{path}?after={after}&wait_ms={wait_ms}", token=READER, **more)


def brief(transaction):
    return [(change["type"], change["path"], *([change["data"]["value"]] if change.get("data") else []))
            for change in transaction["changes"]]


def changes_after(member, after, **more):
    """Those of each transaction up to now."""
    found = []
    while (answer := poll(member, after, **more).json())["transactions"]:
        found += map(brief, answer["transactions"])
        after = answer["position"]
    return found


@contextlib.contextmanager
def event_source(member, query, last_id=None, token=READER):
    """Gives the response."""
    headers = {"Accept": "text/event-stream", "Authorization": f"Bearer {token}"}
    with contextlib.closing(http.client.HTTPConnection(harness.HOST, member.admin_port, timeout=SECONDS)) as connection:
        connection.request("GET", f"/api/v1/changes/app?{query}",
                           headers=headers | ({"Last-Event-ID": last_id} if last_id else {}))
        yield connection.getresponse()


def next_event(response, skipping=None):
    """Its name and data. Its id must be the position in the data."""
    while True:
        fields = dict(line.decode().rstrip("\n").split(": ", 1) for line in iter(response.readline, b"\n"))
        data = json.loads(fields["data"])
        assert fields.get("id") == data.get("position")
        if fields["event"] != skipping:
            return fields["event"], data


def end_of(response):
    name, data = next_event(response, skipping="position")
    assert (name, response.read()) == ("end", b"")
    return data["error"]["code"]


# --- the feed --------------------------------------------------------------------------------------------------------

def test_changes_come_in_order_and_by_transaction(server):
    begin, owner = position_of(server), Owner(server)
    created = put(server, "/app", b"1")
    put(server, "/apple")
    write(server, "POST", "multi", {"operations": [{"op": "create", "path": "/app/a", "data": text("2")},
                                                   {"op": "create", "path": "/elsewhere"},
                                                   {"op": "set", "path": "/app", "data": text("3"), "version": 0}]})
    owner.done(server, "POST", "tree/app/a/e", {"mode": "ephemeral", "data": text("4")})
    owner.done(server, "POST", "sessions/close")
    wanted = [[("created", "/app", "1")], [("created", "/app/a", "2"), ("changed", "/app", "3")],
              [("created", "/app/a/e", "4")], [("deleted", "/app/a/e")]]
    first, second, third, _ = transactions = poll(server, begin).json()["transactions"]
    assert list(map(brief, transactions)) == wanted
    assert (first["zxid"], first["time_ms"]) == (created["stat"]["czxid"], created["stat"]["ctime_ms"])
    assert (second["changes"][1]["version"], third["changes"][0]["session"]) == (1, owner.id)
    assert changes_after(server, second["position"]) == wanted[2:]
    assert changes_after(server, f"{begin}&format=hex")[0] == [("created", "/app", "31")]


def test_a_poll_waits_for_a_change_and_a_quiet_one_advances(server):
    begin = server.get("/api/v1/changes/app")[1]
    assert begin == {"position": position_of(server), "transactions": []}
    put(server, "/other")
    quiet = poll(server, begin["position"], wait_ms=50).json()
    assert quiet == {"position": position_of(server), "transactions": []} and quiet != begin
    with getting(server, f"changes/app?after={quiet['position']}&wait_ms={LONG_MS}") as waiting:
        with getting(server, f"changes/app?after={quiet['position']}&wait_ms={LONG_MS}"):
            await_waiting(server, 2)
        await_waiting(server, 1)
        put(server, "/other")
        put(server, "/app", 100_000 * b"v")
        assert list(map(brief, answer_on(waiting).json()["transactions"])) == [[("created", "/app", 100_000 * "v")]]


def test_a_stream_resumes_after_its_last_event_and_advances_while_quiet(server):
    begin = position_of(server)
    with event_source(server, f"after={begin}") as stream:
        assert stream.getheader("Content-Type") == "text/event-stream"
        assert next_event(stream) == ("position", {"position": begin})
        put(server, "/app", b"1")
        name, last = next_event(stream, skipping="position")
        assert (name, brief(last)) == ("transaction", [("created", "/app", "1")])
    await_waiting(server, 0)
    put(server, "/app", b"2")
    with event_source(server, f"after={begin}&wait_ms=100", last["position"]) as stream:
        assert brief(next_event(stream)[1]) == [("changed", "/app", "2")]
        put(server, "/other")
        now = position_of(server)
        eventually(lambda: next_event(stream) == ("position", {"position": now}))


@pytest.mark.parametrize("query", ["/app?after=1", "/app?after=absent", "/app?after=x-0x1", "/app?after=0x1",
                                   "/app?wait_ms=-1", "/app?format=xml", "/app?other=1", "/a//b",
                                   f"/a//b?after={NO_HISTORY}-0x0"])
def test_what_cannot_be_followed_is_refused(server, query):
    assert refusal(server.http("GET", f"/api/v1/changes{query}")) == (400, "BadArguments")


def test_a_position_from_the_future_or_before_a_restore_is_refused(server):
    put(server, "/app")
    before = position_of(server)
    assert refusal(poll(server, f"{NO_HISTORY}-0x7f00000001", wait_ms=LONG_MS)) == (409, "OtherHistory")
    backup = server.http("GET", "/commands/snapshot").body
    assert server.http("POST", "/commands/restore", {"Content-Type": "application/octet-stream"}, backup).status == 200
    eventually(lambda: server.log_text().count("listens on") == 2)
    eventually(lambda: server.http("GET", "/readyz").status == 200)
    assert refusal(poll(server, before, wait_ms=LONG_MS)) == (409, "OtherHistory")
    with event_source(server, "", before) as stream:
        assert stream.status == 409
    assert poll(server, position_of(server)).status == 200


def test_a_position_before_the_log_is_refused_but_ends_a_long_poll_of_the_tree(tmp_path):
    with Members(tmp_path) as ensemble:
        leader, number = ensemble.admin(ensemble.leader()), ensemble.followers()[0]
        mark = put(leader, "/app/a/b")["stat"]["mzxid"]
        old = position_of(leader)
        for _ in range(20):
            put(leader, "/app/a/b", bytes(100_000))
        ensemble.kill(number)
        ensemble.wipe(number)       # so its log begins after the leader's snapshot
        ensemble.launch(number)
        ensemble.await_all_in()
        member = ensemble.admin(number)
        assert refusal(poll(member, old, wait_ms=LONG_MS)) == (410, "TooOld")
        assert len(changes_after(leader, old)) == 20
        deep = member.http("GET", f"/api/v1/tree/app?recursive=true&after={mark}&wait_ms={LONG_MS}")
        assert deep.status == 200 and deep.headers["x-zabd-change"] != mark
        with getting(member, f"raw/app/a?after={mark}&wait_ms={LONG_MS}") as waiting:
            await_waiting(member, 1)
            put(leader, "/app/a", b"new")
            assert answer_on(waiting).body == b"new"


def test_a_position_holds_at_a_member_that_lags_and_feeds_need_a_leader(tmp_path):
    with Members(tmp_path) as ensemble:
        first, (number, other) = ensemble.leader(), ensemble.followers()
        leader, member = ensemble.admin(first), ensemble.admin(number)
        ensemble.delay(first, number, 0.1)
        for query in ("", "&linearizable=false"):
            put(leader, "/app")
            position = position_of(leader)
            assert poll(member, position + query).json()["transactions"] == []
        ensemble.heal()
        with event_source(member, f"after={position}") as stream, \
                getting(member, f"changes/quiet?after={position}&wait_ms={LONG_MS}") as waiting:
            await_waiting(member, 2)
            ensemble.kill(first, other)
            assert end_of(stream) == "NotServing"
            assert refusal(answer_on(waiting)) == refusal(poll(member, position)) == (503, "NotServing")
        ensemble.launch(first, other)
        ensemble.await_all_in()
        put(leader, "/app", b"later")
        assert changes_after(member, position) == [[("changed", "/app", "later")]]


def test_a_hot_restart_ends_feeds_which_then_go_on(server):
    begin = position_of(server)
    with event_source(server, f"after={begin}") as stream, \
            getting(server, f"changes/app?after={begin}&wait_ms={LONG_MS}") as waiting:
        await_waiting(server, 2)
        server.replace()
        assert answer_on(waiting).json() == {"position": begin, "transactions": []}
        assert b"transaction" not in stream.read()
    put(server, "/app", b"1")
    assert changes_after(server, begin) == [[("created", "/app", "1")]]


def test_a_caller_gets_only_what_it_may_read(server):
    put(server, "/app/open")
    begin = position_of(server)
    write(server, "POST", "tree/app/shut", {"acl": CLOSED, "data": text("secret")})
    put(server, "/app/shut", b"secret", source=OTHER_ADDRESS)
    put(server, "/app/shut/child", b"secret", source=OTHER_ADDRESS)
    set_acl(server, "/app/open", CLOSED)
    created, again = poll(server, begin).json()["transactions"]
    assert created["changes"] == [
        {"type": "created", "path": "/app/shut", "readable": False, "data": None, "session": None}]
    assert again["changes"] == [{"type": "read_again", "path": "/app/open"}]
    assert len(changes_after(server, begin, source=OTHER_ADDRESS)) == 4
    assert refusal(poll(server, begin, "/app/shut")) == (403, "NoAuth")
    assert refusal(server.http("GET", "/api/v1/changes/app/shut")) == (403, "NoAuth")
    with event_source(server, "") as stream:
        set_acl(server, "/app", CLOSED)
        assert end_of(stream) == "NoAuth"


def test_a_revoked_token_gets_no_further_change(tmp_path):
    file, old = tmp_path / "token", "application-token-for-tests-0123456789"
    file.write_text(old)
    with admin_server(tmp_path / "server", {"zabd.admin.applicationTokenFile": file}) as server, \
            event_source(server, "", token=old) as stream, concurrent.futures.ThreadPoolExecutor() as pool:
        polls = [pool.submit(server.http, "GET", f"/api/v1/{path}&wait_ms={LONG_MS}", token=old)
                 for path in (f"changes/app?after={position_of(server)}", "raw/app?after=absent")]
        await_waiting(server, 3)
        file.write_text(old.upper())
        eventually(lambda: server.http("GET", "/api/v1/whoami", token=old).status == 401)
        put(server, "/app")
        assert end_of(stream) == "Unauthorized"
        assert [refusal(one.result()) for one in polls] == 2 * [(401, "Unauthorized")]


def test_a_slow_reader_costs_no_memory_and_misses_nothing(server):
    def values(mark):
        return [f"{mark}{number:04}".ljust(100_000, "v") for number in range(600)]

    for value in values("a"):       # fills what the server keeps anyway
        put(server, "/app", value.encode())
    before = resident_bytes(server)
    with event_source(server, "") as stream:
        for value in values("b"):
            put(server, "/app", value.encode())
        assert resident_bytes(server) - before < 30 << 20       # of 60 MB
        for value in values("b"):
            assert brief(next_event(stream, skipping="position")[1]) == [("changed", "/app", value)]


def test_a_rate_limit_holds_for_the_feed_but_not_for_the_event_stream(server):
    begin = position_of(server)
    put(server, "/app", bytes(100_000))
    write(server, "PUT", "limits/test", {"rule": f"bytes=100 for address {harness.HOST}"}, source=OTHER_ADDRESS)
    assert poll(server, begin).status == 200
    with getting(server, f"changes/app?after={begin}") as throttled, \
            server.stream("/api/v1/events?path=/app&server=false") as stream:
        server.await_answer("/api/v1/limits", lambda limits: limits["hits"]["bytes"] >= 1)
        hits = server.get("/api/v1/limits")[1]["hits"]
        put(server, "/app", source=OTHER_ADDRESS)
        assert any(b"changed" in line for line in stream)
        assert server.get("/api/v1/limits")[1]["hits"] == hits
        write(server, "DELETE", "limits/test", source=OTHER_ADDRESS)
        assert answer_on(throttled).status == 200


# --- a read as of one position ---------------------------------------------------------------------------------------

def test_an_export_is_a_state_that_existed_and_the_feed_continues_it(server):
    """Each transaction sets the first and the last node, and replaces one in between."""
    def change():
        for number in range(2000):
            write(server, "POST", "multi", {"operations": [
                *({"op": "set", "path": path, "data": text(str(number)), "version": -1} for path in (first, last)),
                {"op": "delete", "path": paths[1 + number], "version": -1},
                {"op": "create", "path": f"/app/new{number}", "data": text("new")}]})
            if stop.is_set():
                return

    def exported():
        answer = server.http("GET", "/api/v1/tree/app?recursive=true&data=true")
        return answer.headers["x-zabd-position"], {node["path"]: node["data"]["value"] for node in answer.lines()[:-1]}

    put(server, "/app")
    first, *_, last = paths = [f"/app/n{number}" for number in range(3000)]
    for begin in range(0, len(paths), 500):
        write(server, "POST", "multi", {"operations": [{"op": "create", "path": path, "data": text(500 * "v")}
                                                       for path in paths[begin:begin + 500]]})
    stop, states = threading.Event(), {}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        changing = pool.submit(change)
        while len(states) < 4 and not changing.done():
            states.update([exported()])
        stop.set()
        changing.result()
    final = exported()[1]
    assert len(states) > 1
    for position, state in states.items():
        assert (len(state), state[first]) == (len(final), state[last])
        for kind, path, *value in (one for changes in changes_after(server, position) for one in changes):
            assert (path in state) == (kind != "created")
            state.pop(path, None)
            state.update({path: value[0]} if value else {})
        assert state == final


def test_the_commands_of_the_manual_read_and_follow(tmp_path):
    with admin_server(tmp_path / "server", {"zabd.admin.anonymousReaders": harness.HOST}) as server:
        put(server, "/app", b"old")
        commands = manual.block("follow.md#with-curl", {":8080": f":{server.admin_port}"}, having="wait_ms")
        with subprocess.Popen(["bash", "-ec", commands], cwd=tmp_path, stdout=subprocess.PIPE) as script:
            await_waiting(server, 1)
            put(server, "/app", b"new")
            assert list(map(brief, json.load(script.stdout)["transactions"])) == [[("changed", "/app", "new")]]
        assert '"old"' in (tmp_path / "app.jsonl").read_text()


# --- long polls of the tree and the event stream ---------------------------------------------------------------------

@pytest.mark.parametrize("query", ["recursive=true&data=true", "size=true", "search=url"])
def test_a_long_poll_of_a_subtree_ends_with_a_change_at_any_depth(server, query):
    def asked(wait_ms):
        return f"tree/app?{query}&after={mark}&wait_ms={wait_ms}"

    put(server, "/app/database/url", b"old")
    mark = "0x0"
    mark = server.http("GET", f"/api/v1/{asked(LONG_MS)}").headers["x-zabd-change"]
    for change in (("PUT", "raw/app/database/url", b"new"), ("PUT", "raw/app/database/url/deeper", b""),
                   ("DELETE", "tree/app/database/url/deeper?version=0")):
        put(server, "/other")
        assert server.http("GET", f"/api/v1/{asked(0)}").headers["x-zabd-change"] == mark
        with getting(server, asked(LONG_MS)) as waiting:
            await_waiting(server, 1)
            write(server, *change)
            woken = answer_on(waiting)
        assert woken.body == server.http("GET", f"/api/v1/tree/app?{query}").body
        assert server.http("GET", f"/api/v1/{asked(0)}").headers["x-zabd-change"] != mark     # also between two polls
        assert woken.headers["x-zabd-change"] != mark
        mark = woken.headers["x-zabd-change"]


def test_the_event_stream_follows_a_node_while_it_is_unreadable(server):
    def told(count):
        lines = (line for line in stream if line.startswith(b'data: {"path"'))
        return [tuple(json.loads(next(lines)[len("data: "):]).values()) for _ in range(count)]

    with server.stream("/api/v1/events?path=/app&server=false", token=OPERATOR) as stream:
        write(server, "POST", "tree/app", {"acl": CLOSED})
        put(server, "/app/hidden", source=OTHER_ADDRESS)
        assert told(1) == [("/app", "created")]
        set_acl(server, "/app", OPEN)
        assert set(told(3)) == {("/app", "changed"), ("/app", "children")}
        put(server, "/app/shown")
        assert told(2) == [("/app/shown", "created"), ("/app", "children")]
