"""Holders of locks at an observer whose link is too slow for the writes."""

import concurrent.futures
import contextlib
import json
import subprocess

import pytest

import admin
import wire
from admin_ensemble import AdminEnsemble
from http_sessions import Owner, children, is_open, refusal
from split import SplitEnsemble
from test_jobs import WAITING, Holder
from test_zabctl import LOCK_LOST, binary, environment
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

SLOW = 4
TIMEOUT_MS = 10_000
JOB_TIMEOUT_MS = 16_000     # zabctl leaves a member that pauses for a quarter of it, and cannot return to this one


class Backlog(SplitEnsemble, AdminEnsemble):
    def fall_behind(self):
        """By about a minute. Returns the leader."""
        leader = self.await_all_in()
        for voter in self.voters:
            self.delay(voter, SLOW, 0.2)
        with wire.open_session(self[leader]) as link:
            for number in range(400):
                link.result(Op.CREATE, wire.create(f"/load{number}", bytes(50_000)))
        return leader

    def is_backlogged(self):
        return "Serving: false" in self[SLOW].word("admn")

    def outlast_a_session(self, leader, timeout_ms, meanwhile=lambda: None):
        witness = Owner(self.admin(leader), timeout_ms * 3 // 2)

        def expired():
            meanwhile()
            return not is_open(self.admin(leader), witness.id)
        eventually(expired)


@pytest.fixture
def ensemble(tmp_path):
    with Backlog(tmp_path, observers=1, config={"tickTime": 1000, "syncLimit": 10, "initLimit": 120}) as running:
        yield running


@contextlib.contextmanager
def holding(ensemble, port=None):
    with Holder(ensemble.admin(SLOW), "lock", WAITING, options=("--session-timeout", f"{JOB_TIMEOUT_MS}ms"),
                port=port) as holder:
        holder.await_job()
        yield holder


def test_a_job_keeps_its_lock_unless_its_node_is_deleted(ensemble):
    with holding(ensemble) as kept, holding(ensemble) as robbed:
        leader = ensemble.fall_behind()
        eventually(ensemble.is_backlogged)
        with ensemble.client_at(leader) as operator:
            operator.delete(robbed.path, recursive=True)
        ensemble.outlast_a_session(leader, JOB_TIMEOUT_MS)
        assert robbed.code() == LOCK_LOST
        assert ensemble.is_backlogged() and kept.alive()

        listed = subprocess.run([binary(), "--server", ensemble.hosts(SLOW, leader), "locks", "--json"], check=True,
                                capture_output=True, text=True, env=environment(ZABD_TOKEN=admin.OPERATOR),
                                timeout=SECONDS)
        assert "does not serve; asking" in listed.stderr
        assert json.dumps(kept.path) in listed.stdout and json.dumps(robbed.path) not in listed.stdout

        ensemble.heal()
        kept.type("\n")
        assert kept.code() == 7


def test_a_lock_is_released_at_another_member(ensemble):
    other = ensemble.followers()[0]
    ensemble.stop(other)        # so the holder begins at the observer
    with holding(ensemble, f"{ensemble[SLOW].port},{ensemble[other].address}") as holder:
        ensemble.launch(other)
        ensemble.fall_behind()
        eventually(ensemble.is_backlogged)
        holder.type("\n")
        assert holder.code() == 7
        assert not children(ensemble.admin(other), holder.path)


def test_refused_renewals_keep_an_http_session_across_an_election(ensemble):
    def renew():
        assert refusal(owner.ask(member, "POST", "sessions/renew")) == (503, "NotServing")
        assert refusal(mistaken.ask(member, "POST", "sessions/renew")) == (503, "NotServing")

    member = ensemble.admin(SLOW)
    owner, mistaken = Owner(member, TIMEOUT_MS), Owner(member, TIMEOUT_MS)
    mistaken.headers["X-Zabd-Session"] = mistaken.secret[:-32] + "0" * 32
    grant = owner.done(member, "POST", "locks/job")
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        falling = thread.submit(ensemble.fall_behind)
        while not concurrent.futures.wait([falling], timeout=1).done:       # which may take longer than a timeout
            assert owner.ask(member, "POST", "sessions/renew").status in (200, 503)
    ensemble.kill(falling.result())
    leader = ensemble.await_leader()
    ensemble.await_mode(SLOW, None)
    ensemble.outlast_a_session(leader, TIMEOUT_MS, renew)
    assert not is_open(ensemble.admin(leader), mistaken.id)
    ensemble.heal()
    eventually(lambda: owner.ask(member, "POST", "sessions/renew").status != 503)
    assert owner.done(member, "POST", "locks/job") == grant
