"""Raw values, missing parents, transactions, reads that wait and TTL nodes over HTTP, on an ensemble of three."""

import concurrent.futures
import itertools

import pytest
from kazoo.client import KazooClient

import mixed
import timings
from admin import READER
from admin_ensemble import AdminEnsemble
from http_sessions import children, refusal
from waiting import SECONDS, eventually

BYTES = bytes(range(256))

_numbers = itertools.count()


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    with AdminEnsemble(tmp_path_factory.mktemp("ensemble"), extendedTypesEnabled="true") as running:
        yield running


@pytest.fixture
def member(ensemble):
    return ensemble.admin(ensemble.followers()[0])


@pytest.fixture
def path():
    return f"/test{next(_numbers)}"


def text(value):
    return {"format": "text", "value": value}


def put(member, path, data=b""):
    return member.http("PUT", f"/api/v1/raw{path}", {"Content-Type": "application/x-www-form-urlencoded"}, data)


def raw(member, path):
    return member.http("GET", f"/api/v1/raw{path}", token=READER)


def test_raw_values_go_in_and_out_as_they_are(member, path):
    assert [put(member, path, data).status for data in (b"<html>", BYTES)] == [201, 200]
    assert refusal(put(member, f"{path}?version=0", b"late")) == (409, "BadVersion")
    answer = raw(member, path)
    assert (answer.body, answer.headers["content-type"], answer.headers["x-zabd-version"]) == (
        BYTES, "application/octet-stream", "1")
    assert put(member, f"{path}?version=1&empty=true").status == 200 and raw(member, path).body == b""
    assert refusal(put(member, f"{path}/none?version=-1")) == refusal(raw(member, f"{path}/none")) == (404, "NoNode")
    assert refusal(put(member, path, b"x" * 1_100_000)) == (413, "TooLarge")


def test_a_raw_write_needs_what_other_writes_need(member, path):
    unasked = {"Content-Type": "application/octet-stream", "X-Zabd-Request": None}
    assert refusal(member.http("PUT", f"/api/v1/raw{path}", unasked, b"x")) == (403, "Forbidden")
    assert refusal(member.http("PUT", f"/api/v1/raw{path}", body=b"x", token=READER)) == (403, "Forbidden")
    closed = {"acl": [{"scheme": "ip", "id": "192.0.2.1", "perms": "cdrwa"}]}
    assert member.http("POST", f"/api/v1/tree{path}", body=closed).status == 201
    for answer in (put(member, path), raw(member, path), raw(member, f"{path}?after=0x0"),
                   put(member, f"{path}/a/b?parents=true")):
        assert refusal(answer) == (403, "NoAuth")


def test_missing_parents_are_created_on_request(member, path):
    for method, route in (("PUT", "raw"), ("POST", "tree")):
        node = f"{path}/{route}/a/b"
        refused = member.http(method, f"/api/v1/{route}{node}")
        assert refusal(refused) == (404, "NoNode") and "parents=true" in refused.text
        assert member.http(method, f"/api/v1/{route}{node}?parents=true").status == 201
        assert children(member, f"{path}/{route}/a") == [node]


@pytest.mark.parametrize("data", [b"plain", b'{"a":  1.0}', BYTES, None], ids=["text", "json", "bytes", "null"])
def test_the_body_of_a_get_can_be_put_back(member, path, data):
    zk = KazooClient(member.address, timeout=SECONDS)
    zk.start(SECONDS)
    zk.create(path, data)
    zk.create(f"{path}/child")
    got = member.http("GET", f"/api/v1/tree{path}").body
    assert member.http("PUT", f"/api/v1/tree{path}", body=got).json()["stat"]["version"] == 1
    assert zk.get(path)[0] == data
    assert refusal(member.http("PUT", f"/api/v1/tree{path}", body=got)) == (409, "BadVersion")
    zk.stop()
    zk.close()


def conditional_writes(path, node):
    """Method, route and body of each write that expects `node`, the answer to a GET."""
    expected = {"version": 0, "czxid": node["stat"]["czxid"]}
    query = f"?czxid={expected['czxid']}"
    operations = [{"op": "set", "data": text("mine")}, {"op": "check"}, {"op": "delete"}]
    return [("PUT", f"tree{path}", node), ("PUT", f"tree{path}", {"data": text("mine"), **expected}),
            ("PUT", f"raw{path}{query}", b"mine"), ("PUT", f"acl{path}", {"acl": node["acl"], **expected}),
            ("DELETE", f"tree{path}{query}&version=0", None),
            *(("POST", "multi", {"operations": [{"op": "check", "path": "/", "version": -1},
                                                {**one, "path": path, **expected}]}) for one in operations)]


def check_czxid_conditions(member, path):
    def replaced():
        member.http("DELETE", f"/api/v1/tree{path}?version=-1")
        assert put(member, path, b"theirs").status == 201
        return member.get(f"/api/v1/tree{path}")[1]

    def send(method, route, body):
        return member.http(method, f"/api/v1/{route}", body=body)

    for number, stale in enumerate(conditional_writes(path, replaced())):
        node = replaced()
        answer = send(*stale)
        assert refusal(answer) == (409, "BadVersion"), stale
        assert answer.json()["error"].get("operation") == (1 if "multi" in stale else None)
        assert member.get(f"/api/v1/tree{path}")[1] == node
        assert send(*conditional_writes(path, node)[number]).status == 200, stale


def test_a_write_with_a_czxid_spares_a_node_that_was_replaced(member, path):
    check_czxid_conditions(member, path)


class MixedAdminEnsemble(AdminEnsemble, mixed.MixedEnsemble):
    pass


@pytest.mark.full
def test_a_czxid_counts_under_a_leader_that_knows_no_such_condition(tmp_path, path):
    with MixedAdminEnsemble(tmp_path, mixed.led_by(mixed.ZOOKEEPER)) as ensemble:
        ensemble.make_lead(3)
        check_czxid_conditions(ensemble.admin(1), path)


def test_where_a_czxid_is_given_and_taken(member, path):
    czxid = put(member, path).json()["stat"]["czxid"]
    assert raw(member, path).headers["x-zabd-czxid"] == czxid
    assert refusal(put(member, f"{path}/none?czxid={czxid}")) == (404, "NoNode")
    assert refusal(put(member, f"{path}?czxid=0x0")) == (409, "BadVersion")
    for wrong in (7, "7", None):
        body = {"data": text(""), "version": 0, "czxid": wrong}
        assert refusal(member.http("PUT", f"/api/v1/tree{path}", body=body)) == (400, "BadArguments")
    put(member, f"{path}/other")
    forced = {**member.get(f"/api/v1/tree{path}")[1], "version": -1}
    assert member.http("PUT", f"/api/v1/tree{path}/other", body=forced).status == 200


def test_a_body_that_would_lose_something_is_not_put_back(member, path):
    put(member, path, b"whole")
    node = member.get(f"/api/v1/tree{path}")[1]
    for body in (member.get(f"/api/v1/tree{path}?data_max=2")[1], {**node, "acl": []}, {**node, "more": 1}):
        assert refusal(member.http("PUT", f"/api/v1/tree{path}", body=body)) == (400, "BadArguments")
    node["data"]["value"] = "edited, and longer"
    assert member.http("PUT", f"/api/v1/tree{path}", body=node).status == 200
    assert raw(member, path).body == b"edited, and longer"


def test_a_multi_is_applied_as_a_whole_or_not_at_all(member, path):
    def multi(*operations):
        return member.http("POST", "/api/v1/multi", body={"operations": operations})

    first = [{"op": "create", "path": path}, {"op": "create", "path": f"{path}/n-", "sequential": True},
             {"op": "set", "path": path, "data": text("set"), "version": 0}]
    failed = multi(*first, {"op": "check", "path": path, "version": 0}, {"op": "delete", "path": path, "version": -1})
    assert (*refusal(failed), failed.json()["error"]["operation"]) == (409, "BadVersion", 3)
    for wrong in (1, {"op": "get", "path": path}, {"op": "delete", "path": path}, {"op": "set", "version": 0},
                  {"op": "check", "path": "relative", "version": 0}, {"op": "create", "path": path, "version": 0}):
        answer = multi(*first, wrong)
        assert answer.status == 400 and "operations[3]" in answer.text
    assert multi().status == multi(*first * 334).status == 400
    assert raw(member, path).status == 404
    results = multi(*first, {"op": "delete", "path": f"{path}/n-0000000000", "version": 0}).json()["results"]
    assert (results[1]["path"], results[2]["stat"]["version"]) == (f"{path}/n-0000000000", 1)
    assert raw(member, path).body == b"set" and children(member, path) == []


def test_a_read_waits_for_a_change_at_any_member(ensemble, member, path):
    readers = itertools.cycle(ensemble.admin(number) for number in ensemble.members)
    mark = "0x0"

    def after(change, route="raw", wait_ms=1000 * SECONDS):
        nonlocal mark
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            asked = f"/api/v1/{route}{path}?after={mark}&wait_ms={wait_ms}"
            reading = pool.submit(next(readers).http, "GET", asked, token=READER)
            assert not change or (concurrent.futures.wait([reading], 0.2).not_done and change().status < 300)
            answer = reading.result()
        mark = answer.headers["x-zabd-change"]
        return answer

    assert after(None).status == 404 and mark == "absent"
    assert after(lambda: put(member, path, b"one")).body == b"one"
    assert after(lambda: put(member, path, b"two")).body == b"two"
    ensemble.await_converged(node_by_node=False)
    unchanged = mark
    assert after(None, wait_ms=100).body == b"two" and mark == unchanged
    assert after(lambda: put(member, f"{path}/child"), "tree").json()["children"]["total"] == 1
    assert after(lambda: member.http("DELETE", f"/api/v1/tree{path}/child?version=0"), "tree").status == 200
    assert after(lambda: member.http("DELETE", f"/api/v1/tree{path}?version=-1"), "tree").status == 404
    for wrong in ("after=1", "after=0x", "wait_ms=1", "after=absent&wait_ms=-1", "after=absent&other=1"):
        assert refusal(raw(member, f"{path}?{wrong}")) == (400, "BadArguments")


@pytest.mark.timed
def test_a_ttl_node_does_not_wait_for_the_search_for_containers(member, path):
    """A search would take the emptied container too. It comes once a minute, so it may meet one of the two rounds."""
    def container_outlasts_ttl_node(parent):
        box, ttl = f"/api/v1/tree{parent}/box", f"/api/v1/tree{parent}/ttl"
        assert member.http("POST", f"{box}?parents=true", body={"mode": "container"}).status == 201
        assert member.http("POST", f"{box}/child").status == 201
        assert member.http("DELETE", f"{box}/child?version=0").status == 200
        assert member.http("POST", ttl, body={"mode": "ttl", "ttl_ms": 300}).status == 201
        with timings.measure("an expired TTL node is deleted", at_most=25):
            eventually(lambda: member.http("GET", ttl).status == 404)
        put(member, parent)     # is applied after the other deletions of a search
        return member.http("GET", box).status == 200

    assert True in [container_outlasts_ttl_node(f"{path}/{number}") for number in range(2)]


@pytest.mark.parametrize("root", ["/api", "/api/", "/api/v1", "/api/v1/"])
def test_the_root_of_the_api_points_to_its_description(member, root):
    assert "openapi" in member.get(member.get(root)[1]["description"])[1]
