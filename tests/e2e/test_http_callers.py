"""An HTTP caller is a client like any other: ACLs, limits, load figures and the audit log see who it is."""

import http.client
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

import harness
from admin import admin_server
from admin_ensemble import AdminEnsemble

pytestmark = pytest.mark.usefixtures("only_zabd")

ANN, BOB = "127.0.0.2", "127.0.0.3"


@pytest.fixture
def server(tmp_path):
    with admin_server(tmp_path, {"audit.enable": "true"}) as started:
        yield started


def put(server, path, source, data=b"x"):
    return server.http("PUT", f"/api/v1/raw{path}", body=data, source=source).status


def get(server, path, source):
    return server.http("GET", f"/api/v1/raw{path}", source=source).status


def limit(server, rule):
    assert server.http("PUT", "/api/v1/limits/test", body={"rule": rule}).status == 200


def test_acls_and_the_audit_log_go_by_the_address(server):
    acl = [{"scheme": "ip", "id": ANN, "perms": "cdrwa"}]
    assert server.http("POST", "/api/v1/tree/anns", body={"acl": acl}).status == 201
    for source, status in ((ANN, 200), (BOB, 403), (harness.HOST, 403)):
        assert (get(server, "/anns", source), put(server, "/anns", source)) == (status, status)
    records = server.await_answer("/api/v1/audit?operation=setData", lambda page: len(page["records"]) == 3)["records"]
    assert [(one["user"], one["address"]) for one in records if one["result"] == "success"] == [
        (f"token:operator,ip:{ANN}", ANN)]


def test_reads_and_writes_count_as_the_load_of_their_caller(server):
    assert put(server, "/config", ANN, bytes(100_000)) == 201
    for _ in range(5):
        assert get(server, "/config", BOB) == 200
    assert [row["reads"] for row in server.get("/api/v1/top")[1]["paths"] if row["path"] == "/config"] == [5]
    rows = server.await_answer("/api/v1/load?by=bytes", lambda load: load["bytes"] >= 700_000)["clients"]
    assert [(row["address"], row["session"] == "0x0") for row in rows] == [(BOB, True), (ANN, False)]
    assert rows[0]["bytes"] // 100_000 == 5


def test_a_limited_reader_waits_until_the_token_removes_its_rule(server):
    assert put(server, "/config", ANN, bytes(100_000)) == 201
    limit(server, f"bytes=1 for address {BOB}")
    assert get(server, "/config", BOB) == 200
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(get, server, "/config", BOB)
        server.await_answer("/api/v1/limits", lambda limits: limits["hits"]["bytes"] == 1)
        assert get(server, "/config", ANN) == 200 and not waiting.done()
        assert server.http("DELETE", "/api/v1/limits/test", source=BOB).status == 200
        assert waiting.result() == 200


def test_an_export_that_cannot_go_on_breaks_off(server):
    assert put(server, "/a", ANN, bytes(100_000)) == put(server, "/a/b", ANN) == 201
    limit(server, f"bytes=1 for address {harness.HOST}")
    with server.stream("/api/v1/tree/a?recursive=true&data=true") as export:
        closed = {"acl": [{"scheme": "ip", "id": ANN, "perms": "cdrwa"}], "version": -1}
        assert server.http("PUT", "/api/v1/acl/a/b", body=closed, source=ANN).status == 200
        assert server.http("DELETE", "/api/v1/limits/test").status == 200
        with pytest.raises(http.client.IncompleteRead):
            export.read()


def test_changing_a_limit_does_not_make_the_token_a_super_user(server):
    limit(server, "watches=1 for address *")
    assert put(server, "/zookeeper/zabd_limits", harness.HOST) == 403


def test_writes_need_no_place_at_the_client_port(tmp_path):
    with admin_server(tmp_path, {"maxClientCnxns": "1"}) as server:
        with socket.create_connection((harness.HOST, server.port)):
            assert put(server, "/a", harness.HOST) == 201


def test_idle_callers_make_way_for_others(tmp_path):
    server = admin_server(tmp_path)
    server.use_limits("--nofile=256")
    with server:
        for number in range(1, 200):
            assert put(server, f"/n{number}", f"127.0.1.{number}") == 201
        server.await_answer("/api/v1/sessions", lambda sessions: sessions["total"] <= 100)


def test_counts_of_clients_leave_out_probes(tmp_path):
    with AdminEnsemble(tmp_path) as ensemble, ensemble.client_at(2):
        ensemble.await_overview(1, lambda overview: [row["connections"] for row in overview["servers"]] == [0, 1, 0])
