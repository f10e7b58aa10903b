"""The end of a node's sequence counter: refusal, warning, recovery, and members that count differently."""

import contextlib
import json
import os
import re

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import BadArgumentsError
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

import harness
from admin import admin_server
from http_sessions import LONG_SESSIONS, Owner, answer_on, children, refusal
from mixed import ZABD, ZOOKEEPER, MixedEnsemble
from sequence_counters import END, near_the_end
from waiting import SECONDS, eventually

pytestmark = pytest.mark.usefixtures("only_zabd")


@contextlib.contextmanager
def client_of(server):
    client = KazooClient(server.address, timeout=SECONDS)
    client.start(SECONDS)
    try:
        yield client
    finally:
        client.stop()
        client.close()


def metric(server, name):
    return float(re.search(rf"^{name} (\S+)$", server.http("GET", "/metrics").text, re.MULTILINE)[1])


def status(server, *options):
    return harness.run(os.environ["ZABCTL_BINARY"], "--server", server.address, *options, "status")


def warning(server):
    [told] = json.loads(status(server, "--json"))
    used = re.search(r"a sequence counter is (.*?)\. At 100%", str(told["warnings"]))
    return metric(server, "zabd_sequence_used_ratio"), used and used[1]


def test_an_exhausted_counter_refuses_and_warns_until_its_node_is_deleted(tmp_path):
    with near_the_end(admin_server(tmp_path), "/a", left=1) as server:
        assert warning(server) == (0.99, "99% used at /a")
        with client_of(server) as zk:
            assert zk.create("/a/", sequence=True) == f"/a/{END - 1}"
            zk.create("/a/plain")
        for end in (server.kill, server.stop):      # from the log, then from the checkpoint
            end()
            server.start()
            assert warning(server) == (1, "100% used at /a")
        with client_of(server) as zk:
            with pytest.raises(BadArgumentsError):
                zk.create("/a/", sequence=True)
            server.await_in_log("limit=sequence_counter .* of /a is exhausted. Delete")
            zk.delete("/a", recursive=True)
            assert zk.create("/a/", sequence=True, makepath=True) == "/a/0000000000"
        assert warning(server) == (0, None)


def test_the_warning_begins_at_three_quarters_and_shows_no_hidden_path(tmp_path):
    with near_the_end(admin_server(tmp_path), "/a/secret", left=END // 4 + 1) as server, client_of(server) as zk:
        assert warning(server) == (0.74, None)
        zk.create("/a/secret/child")
        assert "\nwarning: a sequence counter is 75% used at /a/secret." in status(server)
        server.await_in_log("sequence counter of /a/secret is 75% used")
        zk.set_acls("/a", [make_digest_acl("ann", "password", all=True)])
        assert warning(server) == (0.75, "75% used at /a/...")


def test_a_node_moves_out_of_a_parent_whose_cversion_is_negative(tmp_path):
    with near_the_end(admin_server(tmp_path), "/a", left=100) as server, client_of(server) as zk:
        zk.create("/a/b")
        answer = server.http("POST", "/api/v1/move/a/b", body={"to": "/b"})
        assert answer.status == 200 and zk.exists("/b"), answer


@pytest.mark.parametrize("route, left", [("locks/a", 2), ("elections/a", 1)])       # its twin counts too
def test_http_contenders_reset_the_counter_once_the_queue_is_empty(tmp_path, route, left):
    acl = [*OPEN_ACL_UNSAFE, make_digest_acl("ann", "password", read=True)]
    with near_the_end(admin_server(tmp_path, LONG_SESSIONS), "/a", left=left) as server, client_of(server) as zk:
        zk.set("/a", b"kept")
        zk.set_acls("/a", acl)
        holder, one, other = (Owner(server) for _ in range(3))
        tokens = [holder.done(server, "POST", route)["token"]]
        assert refusal(one.ask(server, "POST", route, {"wait_ms": 0})) == (409, "NotGranted")
        with one.waiting(server, route) as first, other.waiting(server, route) as second:
            eventually(lambda: metric(server, 'zabd_limit_hits_total{limit="sequence_counter"}') == 6)      # two each
            holder.done(server, "DELETE", f"{route}?token={tokens[0]}")
            eventually(lambda: len(children(server, "/a")) == 2)
            waits = {int(one.id, 16): (one, first), int(other.id, 16): (other, second)}
            for node in children(server, "/a"):
                owner, connection = waits[zk.exists(node).ephemeralOwner]
                tokens.append(answer_on(connection).json()["token"])
                owner.done(server, "DELETE", f"{route}?token={tokens[-1]}")
        assert int(tokens[0], 16) < int(tokens[1], 16) < int(tokens[2], 16)
        assert (zk.get("/a")[0], zk.get_acls("/a")[0]) == (b"kept", acl)


def test_an_http_contender_does_not_wait_for_a_persistent_child(tmp_path):
    with near_the_end(admin_server(tmp_path, LONG_SESSIONS), "/a") as server, client_of(server) as zk:
        zk.create("/a/stays")
        with Owner(server).waiting(server, "locks/a") as wait:
            answer = answer_on(wait)
        assert refusal(answer) == (409, "NotGranted") and "counter is exhausted" in answer.text


def test_an_http_contender_does_not_replace_a_node_whose_acl_it_cannot_copy(tmp_path):
    with near_the_end(admin_server(tmp_path, LONG_SESSIONS), "/a") as server, client_of(server) as zk:
        before = zk.set_acls("/a", [make_acl("world", "anyone", read=True, create=True),
                                    make_digest_acl("ann", "password", all=True)])
        assert refusal(Owner(server).ask(server, "POST", "locks/a")) == (403, "NoAuth")
        assert zk.exists("/a") == before


@pytest.mark.full
@pytest.mark.parametrize("other", [3, 1], ids=["leads", "follows"])
def test_zookeeper_agrees_beyond_the_end(tmp_path, other):
    ensemble = MixedEnsemble(tmp_path, {1: ZABD, 2: ZABD, 3: ZABD, other: ZOOKEEPER})
    for member in ensemble.members.values():
        near_the_end(member, "/a", "/b", left=1)
    with ensemble:
        ensemble.make_lead(3)
        with client_of(ensemble[2]) as zk:
            multi = zk.transaction()
            for name in "wxyz":
                zk.create(f"/a/{name}")
                multi.create(f"/b/{name}")
            assert multi.commit() == [f"/b/{name}" for name in "wxyz"]
        ensemble.await_converged()
        assert ensemble.digest_mismatches()[2] == 0
        ensemble.kill(2)
        ensemble.launch(2)
        ensemble.await_converged()

        ensemble.kill(other)
        ensemble.become(other, ZABD, keeps_files=True)
        ensemble.launch(other)
        ensemble.await_converged()
        with client_of(ensemble[other]) as zk, pytest.raises(BadArgumentsError):
            zk.create("/a/", sequence=True)
