"""Sessions and waiting requests over HTTP, at the limits of a server and with its client port secured."""

import contextlib
import select
import socket
import subprocess

import harness
from admin import READER, WithAdmin, admin_config, admin_server
from http_sessions import LONG_SESSIONS, Owner, answer_on, children, refusal
from secured import JAAS, digest_section, secure_settings, written
from waiting import SECONDS, eventually


def opening(server):
    return refusal(server.http("POST", "/api/v1/sessions"))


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


def test_waiting_requests_leave_room_for_the_others(tmp_path):
    def read():
        connection = socket.create_connection((harness.HOST, server.admin_port), SECONDS)
        connection.sendall(f"GET /api/v1/raw/flag?after=absent HTTP/1.1\r\nHost: {harness.HOST}\r\n"
                           f"Authorization: Bearer {READER}\r\n\r\n".encode())
        return connection

    def all_but_one(connections):
        [refused], _, _ = select.select(connections, [], [], SECONDS)
        assert refusal(answer_on(refused)) == (503, "TooManyWaiting")
        return [connection for connection in connections if connection is not refused]

    server = admin_server(tmp_path, LONG_SESSIONS)
    server.use_limits("--nofile=256")     # so the endpoint has 12 connections
    with server, contextlib.ExitStack() as stack:
        holder = Owner(server)
        holder.done(server, "POST", "locks/lock")
        waiters = [Owner(server) for _ in range(6 + 1)]
        all_but_one([stack.enter_context(waiter.waiting(server, "locks/lock")) for waiter in waiters])
        assert len(children(server, "/lock")) == 1 + 6
        reads = all_but_one([stack.enter_context(read()) for _ in range(3 + 1)])
        holder.done(server, "PUT", "raw/flag", b"up")
        assert [answer_on(connection).body for connection in reads] == [b"up"] * 3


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
