"""A leader that stops, or whose disk hangs or fills, closes no connection. The others' clients go on nearly at once."""

import pathlib
import time
from collections.abc import Callable, Iterator

import pytest

import timings
from ensemble import MEDIUM_SILENCE
from fragile import FragileEnsemble
from small_disk import SmallDisk
from writers import Writer, lost

# Both limits are longer than any wait of the test. The silence is longer than a stall, so elections can be counted.
TIMES = {"tickTime": 2000, "initLimit": 100, "syncLimit": 100, **MEDIUM_SILENCE}
GAP_SECONDS = 5     # scripts/bench failover measures it with the default silence


@pytest.fixture
def make_ensemble(only_zabd: None, tmp_path: pathlib.Path) -> Iterator[Callable[..., FragileEnsemble]]:
    made: list[FragileEnsemble] = []

    def make(mebibytes: int = 0) -> FragileEnsemble:
        if mebibytes and not SmallDisk.available(tmp_path / "probe"):
            pytest.skip("may not mount a tmpfs: needs root")
        made.append(FragileEnsemble(tmp_path / "ensemble", mebibytes, config=TIMES, preAllocSize=1024))
        made[-1].start()
        return made[-1]

    yield make
    for ensemble in made:
        ensemble.__exit__()


def epoch_of(ensemble: FragileEnsemble, number: int) -> int:
    return int(ensemble.figures(number)["zk_epoch"])


@pytest.mark.parametrize("how", ["stopped", "hung-disk", "full-disk"])
@pytest.mark.timed
def test_the_others_go_on_without_such_a_leader(make_ensemble: Callable[..., FragileEnsemble], how: str) -> None:
    ensemble = make_ensemble(mebibytes=24 if how == "full-disk" else 0)
    struck = ensemble.await_all_in()
    epoch = epoch_of(ensemble, struck)
    others = [ensemble[n] for n in ensemble.members if n != struck]
    writers = [Writer(f"writer{n}", [server]) for n, server in enumerate(others)]
    for writer in writers:
        writer.wait_for_progress()
    at = time.monotonic()
    ensemble.strike(how, struck)
    ensemble.eventually(lambda: ensemble.leader() not in (None, struck), "nobody takes over")
    for writer in writers:
        writer.wait_for_progress()
    until = time.monotonic()
    timings.record(f"longest wait for a write when the leader fails silently: {how}",
                   max(writer.gap(at, until) for writer in writers), at_most=GAP_SECONDS)
    ensemble.relieve(how, struck)
    ensemble.await_mode(struck, "follower")
    assert epoch_of(ensemble, struck) == epoch + 1      # one election, and no other when it came back
    for writer in writers:
        writer.stop()
    ensemble.await_converged()
    assert [len(writer.sessions) for writer in writers] == [1, 1]
    assert all(lost(writers, server) == [] for server in ensemble.members.values())
