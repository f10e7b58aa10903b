"""HTTP connections are kept, also through a hot restart, and idle ones are in nobody's way."""

import concurrent.futures
import contextlib
import http.client
import itertools
import os
import pathlib
import socket
import ssl
import subprocess
import threading
import time

import pytest

import harness
import nginx
import releases
import timings
from admin import OPERATOR, admin_server, events
from admin_ensemble import AdminEnsemble
from http_sessions import LONG_SESSIONS, Owner, answer_on, await_waiting, children, getting, refusal
from secured import context, secure_settings
from waiting import SECONDS, eventually

HEADERS = {"Authorization": f"Bearer {OPERATOR}", "X-Zabd-Request": "1", "Content-Type": "application/json"}
CREATE, SEQUENTIAL = "/api/v1/tree/n", '{"sequential": true}'


@pytest.fixture
def server(tmp_path):
    with admin_server(tmp_path / "server", LONG_SESSIONS) as running:
        yield running


def https_server(directory, certificates):
    return admin_server(directory, secure_settings(certificates, **{"admin.forceHttps": "true"}))


def restart_between(server, count_answers):
    """Two hot restarts, with answers before, between and after them."""
    for restarts in (True, True, False):
        goal = count_answers() + 50
        eventually(lambda: count_answers() >= goal)
        if restarts:
            server.replace()


def create_through_restarts(server, connection):
    """Python's client retries nothing. Returns how many connections it has needed."""
    def create():
        opened = 0
        while not done.is_set():
            opened += connection.sock is None
            connection.request("POST", CREATE, SEQUENTIAL, HEADERS)
            response = connection.getresponse()
            answers.append(response.read())
            assert response.status == 201, answers[-1]
        return opened

    answers, done = [], threading.Event()
    with contextlib.closing(connection), concurrent.futures.ThreadPoolExecutor() as pool:
        creating = pool.submit(create)
        try:
            restart_between(server, lambda: creating.result() if creating.done() else len(answers))
        finally:
            done.set()
        return creating.result()


@pytest.mark.parametrize("leads", [True, False])
def test_python_keeps_its_connection_to_a_member(tmp_path, leads):
    with AdminEnsemble(tmp_path) as ensemble:
        member = ensemble.admin(ensemble.leader() if leads else ensemble.followers()[0])
        assert create_through_restarts(member, http.client.HTTPConnection(member.host, member.admin_port, SECONDS)) == 1


def test_a_client_with_tls_is_told_to_connect_again(tmp_path, certificates):
    with https_server(tmp_path, certificates) as server:
        tls = context(certificates, None)
        connection = http.client.HTTPSConnection(server.host, server.admin_port, timeout=SECONDS, context=tls)
        assert create_through_restarts(server, connection) == 3


@pytest.mark.parametrize("program", ["curl", pytest.param("go", marks=pytest.mark.full)])
def test_a_program_keeps_its_connection(server, tmp_path, program):
    url, said = f"http://{server.host}:{server.admin_port}{CREATE}", tmp_path / "said"
    command = ["curl", "--silent", "--noproxy", "*", "--data", SEQUENTIAL, f"{url}[1-10000000]-",
               "--write-out", "%{stderr}%{http_code} %{num_connects}\n",
               *(f"-H{name}: {HEADERS[name]}" for name in HEADERS)]
    if program == "go":
        command = [tmp_path / "client", url, OPERATOR]
        harness.run("go", "build", "-o", command[0], pathlib.Path(__file__).with_name("clients") / "keep_alive.go",
                    env={**os.environ, "GO111MODULE": "off", "GOCACHE": str(tmp_path / "cache")})
    with said.open("w") as output, subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=output) as process:
        try:
            restart_between(server, lambda: said.read_text().count("\n"))
        finally:
            process.kill()
    first, *later, _ = said.read_text().splitlines()
    assert (first, set(later)) == ("201 1", {"201 0"})


@pytest.mark.full
def test_nginx_keeps_its_connection(server, tmp_path):
    def callers():
        lines = subprocess.check_output(["ss", "-Htn", "state", "established", f"sport = {server.admin_port}"],
                                        text=True)
        return [line.split()[3] for line in lines.splitlines()]

    class BelowPrefix(http.client.HTTPConnection):
        def putrequest(self, method, url, **options):
            super().putrequest(method, "/kept" + url, **options)

    with nginx.before(server.admin_port, tmp_path / "nginx") as port:
        connection = BelowPrefix(harness.HOST, port, SECONDS)
        connection.request("GET", "/livez")
        connection.getresponse().read()
        [only] = callers()
        create_through_restarts(server, connection)
        assert callers() == [only]


def test_a_hot_restart_answers_those_who_wait(server):
    holder, waiter = Owner(server), Owner(server)
    holder.done(server, "POST", "locks/lock")
    with getting(server, "raw/flag?after=absent&wait_ms=600000") as poll, \
            waiter.waiting(server, "locks/lock") as wait, \
            server.stream("/api/v1/events?server=false") as stream:
        await_waiting(server, 3)
        queue = children(server, "/lock")
        server.replace()
        assert answer_on(poll).headers["x-zabd-change"] == "absent"
        assert refusal(answer_on(wait)) == (503, "NotServing")
        assert [name for name, _ in events(stream)] == ["role"]
        poll.sendall(b"GET /readyz HTTP/1.1\r\nHost: a\r\n\r\n")
        assert answer_on(poll).status == 200
    assert children(server, "/lock") == queue


def test_a_hot_restart_that_moves_the_port_closes_the_old_one(server):
    with getting(server, "whoami") as idle:
        assert answer_on(idle).status == 200
        old_port, server.admin_port = server.admin_port, harness.free_port()
        server.write_config(**{"admin.serverPort": server.admin_port})
        server.replace()
        assert idle.recv(1) == b""
    assert server.get("/readyz")[0] == 200
    assert not harness.listens(server.pid, old_port)


@pytest.mark.previous_release
def test_a_hot_restart_to_the_previous_release_and_back(server):
    for program in (releases.program_of(releases.PREVIOUS), harness.zabd_binary()):
        with getting(server, "whoami") as idle:
            assert answer_on(idle).status == 200
            server.use_program(program)
            server.replace()
        assert server.get("/readyz")[0] == 200


@pytest.mark.parametrize("secure, sent", [(False, b""), (False, b"GET /liv"), (True, b""),
                                          (False, b"GET / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: a\r\n\r\n")])
def test_idle_connections_do_not_crowd_out_health_checks(tmp_path, certificates, secure, sent):
    server = https_server(tmp_path, certificates) if secure else admin_server(tmp_path)
    server.use_limits("--nofile=256")
    with server, contextlib.ExitStack() as stack:
        for _ in range(400):
            idle = stack.enter_context(socket.create_connection((server.host, server.admin_port), SECONDS))
            with contextlib.suppress(ConnectionError):
                idle.sendall(sent)
            if sent.endswith(b"\n"):
                assert answer_on(idle).status == 200
        tls = context(certificates, None) if secure else None
        assert server.get("/readyz", context=tls)[0] == 200
        assert server.get("/commands/monitor", context=tls)[1]["zabd_http_connections"] < 200


@pytest.mark.parametrize("sent", [b"", b"GET /liv", b"GET / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: a\r\n\r\n"])
def test_nor_do_they_if_all_arrive_at_once(tmp_path, sent):
    def connect(request):
        link = stack.enter_context(socket.create_connection((server.host, server.admin_port), SECONDS))
        link.sendall(request)
        return link

    server = admin_server(tmp_path)
    server.use_limits("--nofile=256")
    with server, contextlib.ExitStack() as stack:
        checks = []
        server.pause()      # so they gather in the kernel's backlog
        try:
            for _ in range(40):
                for _ in range(9):
                    connect(sent)
                checks.append(connect(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n"))
        finally:
            server.resume()
        assert [answer_on(check).status for check in checks] == 40 * [200]


@pytest.mark.parametrize("secure", [False, True])
def test_a_script_may_read_until_the_connection_closes(tmp_path, certificates, secure):
    """Before 0.6.0, each connection carried one request."""
    with https_server(tmp_path, certificates) if secure else admin_server(tmp_path) as server:
        link = socket.create_connection((server.host, server.admin_port), SECONDS)
        if secure:
            tls = context(certificates, None)
            tls.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
            link = tls.wrap_socket(link, server_hostname=server.host, suppress_ragged_eofs=False)
        with link, link.makefile("rb") as answer:
            link.sendall(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n")
            assert answer.read().startswith(b"HTTP/1.1 200")


def test_the_idle_timeout_is_that_of_zookeepers_key(tmp_path):
    with admin_server(tmp_path, {"admin.idleTimeout": 100}) as server, getting(server, "whoami") as idle:
        assert answer_on(idle).status == 200
        assert idle.recv(1) == b""


@pytest.mark.timed
@pytest.mark.parametrize("chunked", [False, True])
def test_a_client_that_sends_far_too_much_reads_why(server, chunked):
    moments = [time.monotonic()]

    def pieces():
        for piece in 200 * [bytes(1 << 20)]:
            yield piece
            moments.append(time.monotonic())

    def longest_pause():
        return max(after - before for before, after in itertools.pairwise([*moments, time.monotonic()]))

    with contextlib.closing(http.client.HTTPConnection(server.host, server.admin_port, SECONDS)) as connection:
        try:
            connection.request("PUT", "/api/v1/raw/a", pieces(),
                               HEADERS if chunked else {**HEADERS, "Content-Length": 200 << 20})
        except ConnectionError:
            assert longest_pause() > 1.5        # after 2 s of silence, the server stops discarding the body
        timings.record("the server discards 1 MiB of a refused body", longest_pause(), at_most=1)
        assert connection.getresponse().status == 413
