"""Z-81: Clients of a member that loses contact move in time and keep their sessions. Clients that cannot move are not
answered when their sessions may have ended. All settings are the defaults."""

import pathlib
import time

import pytest

import beliefs
import timings
from ensemble import DEFAULT_TIMES
from split import SplitEnsemble
from tenants import HABITS, Tenants

pytestmark = pytest.mark.usefixtures("only_zabd")

TIMEOUTS_MS = (4000, 6000)
AWAKE_SECONDS = 1           # a leader that goes on has so long to answer from the past, before it hears the others
PAUSED_SECONDS = 2          # more than an election takes; the shortest sessions may not survive longer pauses


@pytest.mark.parametrize("role, paused",
                         [("follower", False), ("observer", False), ("leader", False), ("leader", True)],
                         ids=["follower", "observer", "leader", "paused-leader"])
@pytest.mark.timed
def test_clients_move_in_time_or_know_that_they_cannot(tmp_path: pathlib.Path, role: str, paused: bool) -> None:
    with SplitEnsemble(tmp_path, observers=int(role == "observer"), config=DEFAULT_TIMES) as ensemble:
        leader, followers = ensemble.await_roles()
        victim = {"leader": [leader], "follower": followers, "observer": ensemble.observers}[role][0]
        with Tenants(ensemble.members) as tenants:
            movers = [tenants.add(habit, [victim, *ensemble.others(victim)], timeout_ms)
                      for habit in HABITS for timeout_ms in TIMEOUTS_MS]
            stayers = [tenants.add(habit, [victim], max(TIMEOUTS_MS)) for habit in HABITS]
            tenants.add("locks", ensemble.others(victim), max(TIMEOUTS_MS))
            tenants.await_answers()
            doomed = [stayer.leases()[-1] for stayer in stayers]
            if paused:
                ensemble.pause(victim)
            ensemble.isolate(victim)
            ensemble.eventually(lambda: all(beliefs.has_ended(lease, tenants.views()) for lease in doomed),
                                "sessions that no serving member hears do not expire")
            if paused:
                ensemble.resume(victim)
                time.sleep(AWAKE_SECONDS)
            ensemble.heal()
            tenants.await_answers()
        ensemble.between_elections(tenants.judge)
        if role == "leader":    # the judge excuses sessions that end soon after an election
            seconds = max(beliefs.paused_seconds(number, tenants.views()) for number in ensemble.others(victim))
            timings.record("pauses of the members whose leader is cut off", seconds, at_most=PAUSED_SECONDS)
            if seconds <= PAUSED_SECONDS:
                assert [mover.name for mover in movers if len(mover.leases()) > 1] == [], "these lost their sessions"
