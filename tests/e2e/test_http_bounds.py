"""Sessions and waiting requests over HTTP, at the limits of a server and with its client port secured."""

import contextlib
import select
import subprocess

import pytest

import harness
import wire
from admin import WithAdmin, admin_config, admin_server
from http_sessions import LONG_SESSIONS, Owner, allow_all_open_files, answer_on, getting, refusal, waiting_count
from secured import JAAS, digest_section, secure_settings, written
from waiting import eventually


def opening(server, body=None):
    return refusal(server.http("POST", "/api/v1/sessions", body=body))


def test_an_address_has_as_many_sessions_as_it_may_have_connections(tmp_path):
    with admin_server(tmp_path, LONG_SESSIONS, maxClientCnxns=5) as server:
        owners = [Owner(server) for _ in range(5)]
        assert opening(server) == (503, "TooManySessions")
        owners[0].done(server, "POST", "sessions/close")
        assert opening(server) == (201, None)


def test_a_tenants_limit_of_ephemerals_holds_for_locks(tmp_path):
    with admin_server(tmp_path, {**LONG_SESSIONS, "zabd.limit.jobs": "ephemerals=2 for subtree /jobs"}) as server:
        Owner(server).done(server, "POST", "locks/jobs/a")      # a node and its twin
        assert refusal(Owner(server).ask(server, "POST", "locks/jobs/b")) == (503, "SystemError")


@pytest.mark.parametrize("short_of", ["descriptors", "memory"])
def test_waiting_requests_leave_room_for_the_others(tmp_path, short_of):
    def until_refused(ask):
        admitted, before = [], waiting_count(server)
        while True:
            connection = stack.enter_context(ask())
            answered = select.poll()
            answered.register(connection, select.POLLIN)
            eventually(lambda: answered.poll(1) or waiting_count(server) > before + len(admitted))
            if answered.poll(0):
                assert refusal(answer_on(connection)) == (503, "TooManyWaiting")
                return admitted
            admitted.append(connection)

    allow_all_open_files()
    memory = {"zabd.memoryMaxMiB": 64} if short_of == "memory" else {}
    server = admin_server(tmp_path, {**LONG_SESSIONS, **memory}, maxClientCnxns=0)
    if short_of == "descriptors":
        server.use_limits("--nofile=256")     # so the endpoint has 12 connections of its own
    with server, contextlib.ExitStack() as stack:
        holder = Owner(server)
        holder.done(server, "POST", "locks/lock")
        reads = until_refused(lambda: getting(server, "raw/flag?after=absent&wait_ms=600000"))
        assert 64 < len(reads) < 2048
        if short_of == "descriptors":
            assert refusal(server.http("GET", "/api/v1/events")) == (503, "NotServing")
        locks = until_refused(lambda: Owner(server).waiting(server, "locks/lock"))
        assert len(locks) >= 6
        assert server.get("/api/v1/tree/lock")[1]["stat"]["num_children"] == 2 * (1 + len(locks))     # with twins
        assert server.get("/readyz")[0] == 200
        for _ in range(40):
            stack.enter_context(wire.open_session(server))
        holder.done(server, "PUT", "raw/flag", b"up")
        assert {answer_on(connection).body for connection in reads} == {b"up"}


def test_sessions_are_limited_by_memory(tmp_path):
    with admin_server(tmp_path, {**LONG_SESSIONS, "zabd.memoryMaxMiB": 128}, maxClientCnxns=0) as server:
        first = Owner(server)
        opened = 1
        while (refused := opening(server, {"timeout_ms": first.timeout_ms})) == (201, None):
            opened += 1
        assert refused == (503, "TooManySessions") and 1000 < opened < 4096
        first.done(server, "POST", "sessions/close")
        assert opening(server) == (201, None)


def test_where_clients_must_log_in_with_sasl(tmp_path):
    users = written(tmp_path / "jaas", digest_section("Server", user_ann="secret"))
    with admin_server(tmp_path, {"sessionRequireClientSASLAuth": "true", JAAS: users}) as server:
        assert opening(server) == (403, "NoAuth")


def test_where_the_only_client_port_has_tls(tmp_path, certificates):
    port = harness.free_port()
    config = {"dataDir": tmp_path, **admin_config(port), **secure_settings(certificates)}
    (tmp_path / "zoo.cfg").write_text("".join(f"{key}={value}\n" for key, value in config.items()))
    with subprocess.Popen([harness.zabd_binary(), tmp_path / "zoo.cfg"]) as process:
        try:
            eventually(lambda: harness.listens(process.pid, port))
            server = WithAdmin(None, port)
            eventually(lambda: server.http("GET", "/readyz").status == 200)
            Owner(server).done(server, "POST", "locks/lock")
        finally:
            process.kill()
