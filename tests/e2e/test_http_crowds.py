"""Many HTTP callers share fsyncs and round trips, also from one address, and a crowd takes nothing from the others."""

import collections
import contextlib
import itertools
import json
import os
import select
import selectors
import socket
import time

import pytest

import harness
import timings
from admin import OPERATOR, admin_server
from admin_ensemble import AdminEnsemble
from bad_disks import hanging_syncs
from http_sessions import (LONG_MS, LONG_SESSIONS, Owner, allow_all_open_files, answer_on, await_waiting, refusal,
                           waiting_count)
from waiting import SECONDS, eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

CALLERS = 100
QUEUED_SECONDS = 20     # how long a request may wait for room
ANN, BOB = "127.0.0.2", "127.0.0.3"
OPEN = ("POST", "sessions", None, {"timeout_ms": LONG_MS})


def metric(server, name):
    return int(float(server.get("/commands/monitor")[1][name]))


class Crowd(contextlib.ExitStack):
    """Connections to one server. A request is a method, a path, a secret and a body."""

    def __init__(self, server, sources):
        super().__init__()
        self.connections = [
            self.enter_context(socket.create_connection((harness.HOST, server.admin_port), SECONDS, (source, 0)))
            for source in sources]

    def send(self, requests):
        for connection, (method, path, secret, body) in zip(self.connections, requests, strict=True):
            session, text = f"X-Zabd-Session: {secret}\r\n" if secret else "", json.dumps(body) if body else ""
            connection.sendall(f"{method} /api/v1/{path} HTTP/1.1\r\nHost: {harness.HOST}\r\nX-Zabd-Request: 1\r\n"
                               f"Authorization: Bearer {OPERATOR}\r\n{session}Connection: keep-alive\r\n"
                               f"Content-Type: application/json\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    def answers(self):
        return [answer_on(connection) for connection in self.connections]

    def ask(self, requests):
        self.send(requests)
        return self.answers()

    def open_sessions(self):
        return [answer.json()["secret"] for answer in self.ask([OPEN] * len(self.connections))]


def tally(answers):
    return collections.Counter(map(refusal, answers))


@pytest.fixture
def delay(tmp_path):
    (tmp_path / "delay").write_text("0")
    return tmp_path / "delay"


def with_slow_disk(delay, **config):
    shim = {"LD_PRELOAD": os.environ["ZABD_SLOW_DISK_SHIM"], "ZABD_SYNC_DELAY_FILE": str(delay)}
    return admin_server(delay.parent / "server", {**LONG_SESSIONS, **config}, environment=shim)


def await_in_flight(server, count):
    eventually(lambda: metric(server, "outstanding_requests") >= count, lambda: metric(server, "outstanding_requests"))


@pytest.mark.parametrize("sessions", ["one each", "one for all"])
def test_callers_at_one_address_wait_for_the_same_fsync(delay, sessions):
    def together(requests, status):
        with hanging_syncs(delay):
            before = metric(server, "cnt_fsynctime")
            crowd.send(requests)
            await_in_flight(server, CALLERS)
        answers = crowd.answers()
        assert tally(answers) == {(status, None): CALLERS}
        return answers, metric(server, "cnt_fsynctime") - before

    with with_slow_disk(delay, maxClientCnxns=0) as server, Crowd(server, [ANN] * CALLERS) as crowd:
        assert server.http("POST", "/api/v1/tree/first", source=ANN).status == 201      # opens the shared session
        opened, fsyncs = together([OPEN] * CALLERS, 201)
        assert fsyncs <= CALLERS / 10
        own = [answer.json()["secret"] for answer in opened]
        secrets = list(enumerate(own if sessions == "one each" else own[:1] * CALLERS))
        if sessions == "one for all":       # a connection's first create goes alone: it asks whether ACLs are inherited
            assert server.http("POST", "/api/v1/tree/own", source=ANN, headers={"X-Zabd-Session": own[0]}).status == 201
        assert together([("POST", f"tree/n{n}", secret, None) for n, secret in secrets], 201)[1] <= CALLERS / 10
        grants, _ = together([("POST", f"locks/n{n}", secret, None) for n, secret in secrets], 200)
        together([("DELETE", f"locks/n{n}?token={grant.json()['fencing_token']}", secret, None)
                  for (n, secret), grant in zip(secrets, grants)], 200)
        assert together([("POST", "sessions/close", secret, None) for secret in own], 200)[1] <= CALLERS / 10


def test_sessions_that_are_being_opened_count_for_their_address(delay):
    with with_slow_disk(delay, maxClientCnxns=10) as server, Crowd(server, [ANN] * CALLERS + [BOB]) as crowd:
        with hanging_syncs(delay):
            crowd.send([OPEN] * (CALLERS + 1))
            await_in_flight(server, 11)
        answers = crowd.answers()
        assert tally(answers) == {(201, None): 11, (503, "TooManySessions"): CALLERS - 10}
        assert answers[-1].status == 201 and server.get("/api/v1/sessions")[1]["total"] == 11


def test_a_tenants_limit_counts_no_session_between_its_requests(tmp_path):
    config = {**LONG_SESSIONS, "maxClientCnxns": 0, "zabd.limit.few": "sessions=2 ephemerals=1 for address *"}
    with admin_server(tmp_path, config) as server:
        for number in range(5):
            Owner(server).done(server, "POST", f"tree/n{number}", {"mode": "ephemeral"})
            eventually(lambda: not any(one["connected"] for one in server.get("/api/v1/sessions")[1]["sessions"]))


def test_a_throttled_address_leaves_room_for_the_others(tmp_path):
    server = admin_server(tmp_path, LONG_SESSIONS, maxClientCnxns=0)
    server.use_limits("--nofile=1024")
    with server, Crowd(server, [ANN] * 200) as crowd:
        secrets = crowd.open_sessions()
        rule = {"rule": f"requests=1 for address {ANN}"}
        assert server.http("PUT", "/api/v1/limits/slow", body=rule).status == 200
        crowd.send([("POST", f"tree/n{n}", secret, None) for n, secret in enumerate(secrets)])
        await_in_flight(server, 16)
        other = Owner(server)
        other.done(server, "POST", "locks/lock")
        assert server.http("POST", "/api/v1/sessions/renew", {"X-Zabd-Session": secrets[-1]}, source=ANN).status == 200
        assert 16 <= metric(server, "outstanding_requests") < 100


def test_only_a_move_to_another_member_costs_a_transaction(tmp_path):
    with AdminEnsemble(tmp_path, config=LONG_SESSIONS) as ensemble:
        leader, followers = ensemble.await_roles()

        def transactions(number, method, path, body=None):
            before = ensemble.zxid(leader)
            owner.done(ensemble.admin(number), method, path, body)
            assert ensemble.admin(leader).get("/api/v1/tree/zookeeper")[0] == 200      # it has applied as much
            return ensemble.zxid(leader) - before

        owner = Owner(ensemble.admin(followers[0]))
        assert transactions(followers[0], "POST", "tree/a") == 1
        for number in (leader, followers[0], leader, followers[1]):
            assert transactions(number, "PUT", "raw/a", b"moves") == 2
            assert transactions(number, "POST", "sessions/renew") == 0
            assert [transactions(number, "PUT", "raw/a", b"stays") for _ in range(3)] == [1, 1, 1]
        assert transactions(followers[1], "POST", "sessions/close") == 1


def test_a_kept_connection_serves_only_its_own_secret_and_then_ends(tmp_path):
    with admin_server(tmp_path, LONG_SESSIONS) as server:
        owner = Owner(server)
        owner.done(server, "POST", "tree/a", {"acl": [{"scheme": "ip", "id": harness.HOST, "perms": "cdrwa"}]})
        guessed = {"X-Zabd-Session": owner.secret[:-32] + "0" * 32}
        assert refusal(server.http("PUT", "/api/v1/raw/a", guessed, b"x")) == (410, "SessionExpired")
        owner.done(server, "PUT", "raw/a", b"x")
        assert refusal(server.http("PUT", "/api/v1/raw/a", owner.headers, b"x", source=BOB)) == (403, "NoAuth")
        server.await_answer(f"/api/v1/sessions/{owner.id}", lambda session: not session["connected"])


def test_idle_callers_make_way_for_waiting_ones(tmp_path):
    server = admin_server(tmp_path)
    server.use_limits("--nofile=1024")
    with server:
        for number in range(250):
            assert server.http("PUT", "/api/v1/raw/a", body=b"x", source=f"127.0.1.{number + 1}").status in (200, 201)
        with Crowd(server, [ANN] * 300) as crowd:
            crowd.send([("GET", f"raw/flag?after=absent&wait_ms={LONG_MS}", None, None)] * 300)
            await_waiting(server, 300)


def test_addresses_that_wait_for_a_lock_leave_sessions_for_writes(tmp_path):
    server = admin_server(tmp_path, LONG_SESSIONS, maxClientCnxns=0)
    server.use_limits("--nofile=1024")
    with server, contextlib.ExitStack() as stack:
        Owner(server).done(server, "POST", "locks/lock")
        for number in itertools.count():
            wait = stack.enter_context(Owner(server).waiting(server, "locks/lock", f"127.0.1.{number + 1}"))
            answered = select.poll()
            answered.register(wait, select.POLLIN)
            eventually(lambda: answered.poll(1) or waiting_count(server) > number)
            if answered.poll(0):
                break
        assert number > 100 and answer_on(wait).status == 503
        for number in range(20):
            assert server.http("POST", f"/api/v1/tree/n{number}", source=f"127.0.2.{number + 1}").status == 201


@pytest.mark.timed
def test_ten_thousand_ask_for_locks_at_once_and_all_wait(tmp_path):
    """On a machine that needs more than QUEUED_SECONDS for them, the last ones are told to try again."""
    if allow_all_open_files() < 20_000:
        pytest.skip("needs 20,000 open files")
    server = admin_server(tmp_path, LONG_SESSIONS)
    server.use_limits("--nofile=20000")
    with server, contextlib.ExitStack() as stack, selectors.DefaultSelector() as answered:
        holder = Owner(server)
        for number in range(100):
            holder.done(server, "POST", f"locks/n{number}")
        secrets = {}
        for number in range(200):
            crowd = stack.enter_context(Crowd(server, [f"127.0.1.{number + 1}"] * 50))
            secrets[crowd] = crowd.open_sessions()
            for connection in crowd.connections:
                answered.register(connection, selectors.EVENT_READ)
        locks, began = itertools.cycle(range(100)), time.monotonic()
        for crowd, own in secrets.items():
            crowd.send([("POST", f"locks/n{next(locks)}", secret, {"wait_ms": LONG_MS}) for secret in own])
        eventually(lambda: waiting_count(server) + len(answered.select(0)) == 10_000, lambda: waiting_count(server))
        seconds = time.monotonic() - began
        timings.record("10,000 HTTP callers begin to wait for locks", seconds, at_most=QUEUED_SECONDS)
        refusals = tally(answer_on(key.fileobj) for key, _ in answered.select(0))
        assert not refusals or (seconds >= QUEUED_SECONDS and set(refusals) == {(503, "NotServing")}), refusals
        holder.done(server, "POST", "sessions/renew")
        Owner(server).done(server, "PUT", "raw/other", b"x")
