"""Reads over HTTP are as current as they claim, at any member and whatever happens to the ensemble."""

import concurrent.futures
import json
import os
import random
import subprocess

import pytest

import releases
from admin import READER, events
from admin_ensemble import AdminEnsemble
from histories import Load, finish
from http_histories import HttpClient
from http_sessions import LONG_SESSIONS, Owner, answer_on, await_waiting, getting, refusal
from mixed import needs_java
from split import SplitEnsemble
from waiting import SECONDS, eventually

STATE = ("raw/a?", "tree/a?", "tree?recursive=true&", "tree?search=a&", "tree?size=true&",
         "locks?", "sessions?", "limits?")
UNAVAILABLE = (503, "NotServing")
ENDED = (410, "SessionExpired")


class Members(AdminEnsemble, SplitEnsemble):
    pass


@pytest.mark.parametrize("plain", [True, False], ids=["default", "parameter-and-session"])
def test_histories_are_linearizable_through_partitions_and_kills(tmp_path, seed, plain):
    rng = random.Random(seed)
    with Members(tmp_path, config=LONG_SESSIONS) as ensemble:
        members = [ensemble.admin(number) for number in ensemble.members]
        ways = [{}, {}] if plain else [{"query": "?linearizable=true"}, {"headers": Owner(members[0]).headers}]
        load = Load({"binary": [member.server for member in members]}, seed)
        for number, way in enumerate(2 * ways):
            load.clients[f"http{number}"] = HttpClient(f"http{number}", members, random.Random(rng.random()), **way)
        faults = [lambda leader, _: ensemble.kill(leader), lambda leader, _: ensemble.isolate(leader),
                  lambda _, follower: ensemble.isolate(follower), lambda *link: ensemble.delay(*link, 0.1)]
        with load:
            for fault in rng.sample(faults, len(faults)):
                leader = ensemble.await_leader()
                fault(leader, rng.choice(ensemble.others(leader)))
                load.await_answers("http0", "http1", count=10)
                ensemble.heal()
                ensemble.launch(*ensemble.others(*ensemble.awake()))
                ensemble.await_all_in()
            finish(ensemble, load)


def test_the_checker_objects_to_reads_that_need_not_be_linearizable(tmp_path, seed):
    def stale_read_is_found():
        load = Load({}, seed)
        load.clients = {name: HttpClient(name, members, random.Random(rng.random()), "?linearizable=false")
                        for name in "abcd"}
        with load:
            load.await_answers(count=30)
        try:
            load.judge(*earlier)
        except AssertionError as problem:
            return "not linearizable" in str(problem)
        earlier.extend(call for client in load.clients.values() for call in client.calls)

    rng, earlier = random.Random(seed), []
    with Members(tmp_path) as ensemble:
        members = [ensemble.admin(number) for number in ensemble.members]
        ensemble.delay(ensemble.leader(), ensemble.followers()[0], 0.1)
        eventually(stale_read_is_found)


@pytest.mark.parametrize("by_key", [False, True])
def test_without_a_quorum_only_stale_reads_are_answered(tmp_path, by_key):
    def staleness(path, headers=None):
        answer = member.http("GET", f"/api/v1/{path}", headers)
        return answer.headers.get("x-zabd-stale") if answer.status == 200 else refusal(answer)

    own_copy = "linearizable=false"
    with AdminEnsemble(tmp_path, config={**LONG_SESSIONS, "zabd.linearizableReads": str(by_key).lower()}) as ensemble:
        member = ensemble.admin(1)
        owner = Owner(member)
        owner.done(member, "PUT", "raw/a", b"1")
        assert {(staleness(path + own_copy), staleness(path)) for path in STATE} == {("unconfirmed", None)}
        with getting(member, "raw/none?after=absent&wait_ms=600000") as poll:
            await_waiting(member, 1)
            ensemble.kill(2, 3)
            assert refusal(answer_on(poll)) == UNAVAILABLE
        for path in STATE:
            assert staleness(path + own_copy) == staleness(path + own_copy, owner.headers) == "no-quorum"
            assert staleness(path) == staleness(path + "linearizable=true") == UNAVAILABLE
            assert staleness(path, owner.headers) == UNAVAILABLE
        assert staleness("raw/a?after=0x0") == UNAVAILABLE
        assert member.http("GET", "/metrics").status == 200


def test_zabctl_marks_the_lists_of_a_member_without_a_quorum_as_stale(tmp_path):
    def is_stale(*words):
        done = subprocess.run([os.environ["ZABCTL_BINARY"], "--json", *words, "--http", endpoint],
                              env={"ZABD_TOKEN": READER}, capture_output=True, text=True, timeout=SECONDS, check=True)
        assert ("may be stale" in done.stderr) == ("stale" in json.loads(done.stdout))
        return "may be stale" in done.stderr

    with AdminEnsemble(tmp_path, config=LONG_SESSIONS) as ensemble:
        member = ensemble.admin(1)
        endpoint = f"{member.host}:{member.admin_port}"
        commands = [("locks",), ("sessions",), ("session", "show", Owner(member).id)]
        assert not any(is_stale(*words) for words in commands)
        ensemble.kill(2, 3)
        assert all(is_stale(*words) for words in commands)


def test_a_read_in_an_ended_session_is_refused(tmp_path):
    with Members(tmp_path, config=LONG_SESSIONS) as ensemble:
        leader, number = ensemble.admin(ensemble.leader()), ensemble.followers()[0]
        lagging = ensemble.admin(number)
        assert leader.http("PUT", "/api/v1/raw/a", body=b"1").status == 201
        assert lagging.http("GET", "/api/v1/raw/a").status == 200
        ensemble.delay(ensemble.leader(), number, 0.1)
        owner = Owner(leader)
        assert owner.ask(lagging, "GET", "raw/a?linearizable=false").status == 200      # before it knows the session
        with concurrent.futures.ThreadPoolExecutor() as pool:
            poll = pool.submit(owner.ask, leader, "GET", "raw/b?after=absent&wait_ms=600000")
            await_waiting(leader, 1)
            owner.done(leader, "POST", "sessions/close")
            assert leader.http("PUT", "/api/v1/raw/b", body=b"1").status == 201
            assert refusal(poll.result()) == ENDED
        for path in (*STATE, "raw/a?linearizable=false", "raw/none", "raw/none?after=absent&wait_ms=600000"):
            assert refusal(owner.ask(lagging, "GET", path)) == ENDED, path
        assert lagging.http("GET", "/api/v1/raw/a", {"X-Zabd-Session": owner.secret[:-1]}).status == 400


def test_a_stream_tells_what_its_member_has_missed(tmp_path):
    with Members(tmp_path) as ensemble:
        number, leader = ensemble.followers()[0], ensemble.admin(ensemble.leader())
        with ensemble.admin(number).stream("/api/v1/events?path=/a&server=false") as response:
            told = events(response)
            ensemble.isolate(number)
            next(data for _, data in told if data["leader"] is None)
            assert leader.http("PUT", "/api/v1/raw/a", body=b"").status == 201
            ensemble.heal()
            assert next(data for name, data in told if name == "node") == {"path": "/a", "type": "created"}


@pytest.mark.parametrize("kind", [pytest.param("zookeeper", marks=needs_java), releases.previous()])
def test_a_leader_of_another_kind_confirms_reads(tmp_path, kind):
    ensemble = Members(tmp_path, kinds={2: kind, 3: kind} if kind == "zookeeper" else None)
    for number in (2, 3) if kind != "zookeeper" else ():
        ensemble[number].use_program(releases.program_of(kind))
    with ensemble, ensemble.client_at(ensemble.leader()) as writer:
        assert ensemble.leader() != 1
        ensemble.delay(ensemble.leader(), 1, 0.1)
        for name in "abcde":
            writer.create(f"/{name}")
            assert ensemble.admin(1).http("GET", f"/api/v1/raw/{name}").status == 200
