"""Z-82: Elections that a fault of the network has disturbed end soon after it, and not after initLimit.

initLimit and syncLimit are longer than any wait of a test; the other settings are the defaults. All members have the
same history, so the highest number wins an election.
"""

import pathlib
import time
from collections.abc import Iterator

import pytest

import liveness
from ensemble import DEFAULT_TIMES
from split import SplitEnsemble

pytestmark = pytest.mark.timed

TIMES = {**DEFAULT_TIMES, "initLimit": 100, "syncLimit": 100}
FAULT_SECONDS = 2.5         # for members to decide and to give up; if they are slower, a test only shows less


@pytest.fixture
def ensemble(only_zabd: None, tmp_path: pathlib.Path, request: pytest.FixtureRequest) -> Iterator[SplitEnsemble]:
    """Members, three by default, that have a history and do not run."""
    with SplitEnsemble(tmp_path, voters=getattr(request, "param", 3), config=TIMES) as made:
        made.between_elections(made.tree, 1)
        made.await_converged(node_by_node=False)
        made.kill_all()
        yield made


def test_the_loser_begins_the_next_round_while_the_winner_waits(ensemble: SplitEnsemble) -> None:
    ensemble.refuse_learners(2)
    ensemble.launch(1, 2)
    time.sleep(FAULT_SECONDS)
    ensemble.heal()
    liveness.demand(ensemble, [1, 2])


def test_a_member_has_elected_itself_while_a_quorum_follows_another(ensemble: SplitEnsemble) -> None:
    ensemble.refuse_learners(3)
    ensemble.launch(1, 3)
    time.sleep(FAULT_SECONDS)
    for other in (1, 2):
        ensemble.cut(3, other)
    ensemble.launch(2)
    ensemble.await_leader()
    ensemble.heal()
    liveness.demand(ensemble, [1, 2, 3])


@pytest.mark.parametrize("ensemble", [5], indirect=True)
def test_followers_wait_for_a_server_that_has_changed_its_vote(ensemble: SplitEnsemble) -> None:
    """1 and 2 elect 3. Before their votes reach it, 3 hears of 4 and votes for that. 5 stays away."""
    for number in (1, 2):
        ensemble.cut(number, 4)
        ensemble.delay(number, 3, FAULT_SECONDS * 0.8)
    ensemble.launch(1, 2, 3)
    time.sleep(FAULT_SECONDS * 0.4)
    ensemble.launch(4)
    time.sleep(FAULT_SECONDS)
    ensemble.heal()
    liveness.demand(ensemble, [1, 2, 3, 4])


@pytest.mark.parametrize("members", [(1, 2), (1, 2, 3)], ids=["of-the-only-follower", "of-both-followers"])
def test_a_link_is_half_open_before_leaderinfo(ensemble: SplitEnsemble, members: tuple[int, ...]) -> None:
    for number in members:
        ensemble.swallow_learners(number)
    ensemble.launch(*members)
    time.sleep(FAULT_SECONDS)
    ensemble.heal()
    liveness.demand(ensemble, members)
