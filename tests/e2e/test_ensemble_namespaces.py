"""Partitions in which the kernel drops the packets: connections stay and are silent, new ones are never answered.

The same ensembles and judges as in test_ensemble_textbook.py, which has no kernel's help and plays more.
"""

import functools
import time

import pytest

import namespaces
import wire
from ensemble import FAST_DETECTION
from histories import TIMEOUT_MS, finish, playing
from namespaces import NamespaceEnsemble
from wire import Op


@pytest.fixture
def play(only_zabd, tmp_path, seed):
    """Starts an ensemble of so many voters and its clients, one for each member: (ensemble, load)."""
    if not namespaces.available():
        pytest.skip("no network namespaces here: needs root and ip")
    make_ensemble = functools.partial(NamespaceEnsemble, tmp_path / "ensemble", config=FAST_DETECTION)
    with namespaces.namespace(), playing(make_ensemble, seed) as start:
        yield start


def test_an_old_leader_on_the_small_side_of_a_partition_acknowledges_nothing(play):
    ensemble, load = play(5)
    leader, (companion, *_) = ensemble.await_roles()
    small, large = [leader, companion], ensemble.others(leader, companion)
    with ensemble.between_elections(lambda: wire.open_session(ensemble[leader], timeout_ms=TIMEOUT_MS)) as connection:
        ensemble.partition(small, large)
        parted = time.monotonic()
        connection.send(Op.CREATE, wire.create("/lost"))
        assert connection.closed_by_server(), "answered by a leader without a quorum"
    load.await_answers(*large)
    assert [call for n in small for call in load[n].answered(parted)] == []
    ensemble.await_follower_count(len(large) - 1)
    ensemble.heal()
    finish(ensemble, load)
    assert "/lost" not in ensemble.between_elections(ensemble.tree, leader)


def test_a_follower_is_cut_off_and_comes_back(play):
    ensemble, load = play(3)
    _, (follower, *_) = ensemble.await_roles()
    ensemble.isolate(follower)
    cut_off = time.monotonic()
    load.await_answers(*ensemble.others(follower))
    ensemble.eventually(lambda: ensemble.mode(follower) is None, "still serves")
    assert load[follower].answered(cut_off) == []
    ensemble.heal()
    finish(ensemble, load)


def test_one_that_sees_both_sides_keeps_the_ensemble_going(play):
    ensemble, load = play(5)
    _, (bridge, *_) = ensemble.await_roles()
    a, b, c, d = ensemble.others(bridge)
    ensemble.partition([a, b], [c, d])
    ensemble.await_leader()
    load.await_answers(bridge)
    ensemble.heal()
    finish(ensemble, load)
