"""Our contenders wait in the members, between kazoo's, while these members are disturbed. Nobody is forgotten,
and the lock never has two holders (tests/recipes/contender.cpp)."""

import os
import re

import pytest
from kazoo.client import KazooClient
from kazoo.retry import KazooRetry

import recipe_servers
import releases
from admin import admin_server
from ensemble import Ensemble
from http_sessions import LONG_SESSIONS, Owner, answer_on, await_waiting, children, refusal
from waiting import SECONDS, eventually

PATH = "/contest/recipe"
TURNS = 5


class Contest:
    """A contender of ours at each member, with one of kazoo's before each, all behind a gate."""

    def __init__(self, ensemble, kind):
        self.ensemble = ensemble
        self.ours = []
        self._kind = kind
        self._kazoo = KazooClient(hosts=ensemble.hosts(), timeout=30, command_retry=KazooRetry(max_tries=-1))
        self._program = recipe_servers.program("ZABD_RECIPES_CONTENDER", "tests/recipes/zabd-recipes-contender")

    def __enter__(self):
        self._kazoo.start(timeout=SECONDS)
        self._kazoo.ensure_path("/contest/inside")
        self._obstacles = []
        for number in self.ensemble.members:
            name = f"{PATH}/{number:032x}__lock__"
            self._obstacles.append(self._kazoo.create(name, sequence=True, makepath=True))
            self.ours.append(recipe_servers.start(
                [self._program, self.ensemble[number].address, "/contest", "both", self._kind, 1, TURNS]))
            eventually(lambda: len(self.contenders()) == len(self.ours))
        return self

    def __exit__(self, *_):
        for process in self.ours:
            process.kill()
            process.wait()
        self._kazoo.stop()
        self._kazoo.close()

    def contenders(self):
        names = self._kazoo.retry(self._kazoo.get_children, PATH)
        return sorted((name for name in names if name.startswith("_c_")), key=lambda name: name[-10:])

    def await_waits_in_members(self):
        """Each of ours has a watch of its own node, which a contender that lists the queue has not."""
        def watched():
            words = "".join(member.word("wchp") for member in self.ensemble.members.values())
            return set(re.findall(f"^{PATH}/(.*)$", words, re.M))
        eventually(lambda: watched() == set(self.contenders()), lambda: f"{watched()}, not {self.contenders()}")

    def finish(self):
        """kazoo's contenders leave from the last to the first, so each of ours outlasts a blocker."""
        assert all(process.poll() is None for process in self.ours)
        assert not self._kazoo.retry(self._kazoo.get_children, "/contest/inside")
        for obstacle in reversed(self._obstacles):
            self._kazoo.retry(self._kazoo.delete, obstacle, recursive=True)
        recipe_servers.check_contenders(self.ours, TURNS)


def restart_hot(contest):
    for member in contest.ensemble.members.values():
        member.replace()
        contest.ensemble.await_all_in()


def kill_each(contest):
    ensemble = contest.ensemble
    for number in [*ensemble.followers(), ensemble.leader()]:
        ensemble.kill(number)
        ensemble.await_leader(other_than=number)
        ensemble.launch(number)
        ensemble.await_all_in()


def expire_one(contest):
    """Its member is down for longer than its session lasts. It then queues again."""
    ensemble = contest.ensemble
    number, before = ensemble.followers()[0], contest.contenders()
    ensemble.kill(number)
    eventually(lambda: len(contest.contenders()) == len(before) - 1)
    ensemble.launch(number)
    ensemble.await_all_in()
    eventually(lambda: len(contest.contenders()) == len(before))


@pytest.mark.parametrize("disturb, kind", [(restart_hot, "lock"), (kill_each, "read"), (expire_one, "latch")])
def test_waiters_outlast(disturb, kind, only_zabd, tmp_path):
    with Ensemble(tmp_path, config=recipe_servers.CONFIG, maxSessionTimeout=10000) as ensemble:
        with Contest(ensemble, kind) as contest:
            contest.await_waits_in_members()
            disturb(contest)
            contest.await_waits_in_members()
            contest.finish()


@pytest.mark.parametrize("release", [releases.previous()])
@pytest.mark.parametrize("upgrade", [True, False], ids=["up", "back"])
def test_waiters_outlast_a_rolling_upgrade(release, upgrade, only_zabd, tmp_path):
    old, new = releases.program_of(release), os.environ["ZABD_BINARY"]
    ensemble = Ensemble(tmp_path, config=recipe_servers.CONFIG, maxSessionTimeout=10000)
    for member in ensemble.members.values():
        member.use_program(old if upgrade else new)
    with ensemble, Contest(ensemble, "lock") as contest:
        if not upgrade:
            contest.await_waits_in_members()
        for member in ensemble.members.values():
            member.use_program(new if upgrade else old)
        restart_hot(contest)
        contest.finish()


def test_a_wait_over_http_counts_as_a_watch(only_zabd, tmp_path):
    with admin_server(tmp_path, config={**LONG_SESSIONS, "zabd.limit.all": "watches=1 for address *"}) as server:
        holder, first, second = (Owner(server) for _ in range(3))
        holder.done(server, "POST", "locks/job")
        with first.waiting(server, "locks/job") as waiting:
            await_waiting(server, 1)
            assert server.get("/commands/monitor")[1]["watch_count"] == 1
            assert refusal(second.ask(server, "POST", "locks/job")) == (503, "TooManyWaiting")
            assert len(children(server, "/job")) == 2
            holder.release(server, "locks/job")
            assert answer_on(waiting).status == 200
