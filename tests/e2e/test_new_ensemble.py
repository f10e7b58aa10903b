"""A new ensemble forms as people start it: with some members not there yet, and beside members that have a history."""

import pathlib
from collections.abc import Callable, Iterator

import pytest

import harness
import timings
import wire
from backups import zabd
from ensemble import Ensemble
from waiting import throughout
from wire import Op


Make = Callable[..., Ensemble]


@pytest.fixture
def make_ensemble(tmp_path: pathlib.Path) -> Iterator[Make]:
    made: list[Ensemble] = []

    def make(**settings: object) -> Ensemble:
        made.append(Ensemble(tmp_path / f"ensemble{len(made)}", "zabd", **settings))
        return made[-1]

    yield make
    for ensemble in made:
        ensemble.kill_all()


def create(server: harness.Server, path: str, data: bytes = b"") -> None:
    with wire.open_session(server) as connection:
        connection.result(Op.CREATE, wire.create(path, data))
        connection.result(Op.CLOSE_SESSION)


def read(server: harness.Server, path: str) -> bytes:
    with wire.open_session(server) as connection:
        connection.result(Op.SYNC, wire.sync(path))
        data, _ = connection.result(Op.GET_DATA, wire.get_data(path))
        connection.result(Op.CLOSE_SESSION)
        return data


@pytest.mark.parametrize("late", [1, 2, 3])
def test_a_new_ensemble_waits_for_all_its_voters(make_ensemble: Make, late: int) -> None:
    ensemble = make_ensemble(voters=3)
    first, second = ensemble.others(late)
    ensemble.launch(first, second)
    ensemble[first].await_in_log(rf"no leader.*not heard: server={late}\..*create the file initialize")
    assert set(ensemble.modes().values()) == {None}
    ensemble.launch(late)
    ensemble.await_converged()


@pytest.mark.timed
def test_one_participant_with_observers_leads(make_ensemble: Make) -> None:
    ensemble = make_ensemble(voters=1, observers=2, standaloneEnabled="false")
    ensemble.launch(1)
    with timings.measure("a single participant leads", at_most=10):
        ensemble.await_mode(1, "leader")
    create(ensemble[1], "/a")
    ensemble.launch(2, 3)
    ensemble.await_converged()


def test_a_single_server_says_whom_it_waits_for(make_ensemble: Make) -> None:
    ensemble = make_ensemble(voters=3)
    ensemble.launch(2)
    ensemble[2].await_in_log(r"no leader.*not heard: server=1 server=3")


def test_a_member_with_a_history_that_comes_late_keeps_it_and_stays_out(make_ensemble: Make) -> None:
    ensemble = make_ensemble(voters=3)
    ensemble.launch(1, 2, 3)
    ensemble.await_all_in()
    for n in range(20):
        create(ensemble[1], f"/old{n}")
    ensemble.await_converged()
    ensemble.kill_all()
    ensemble.wipe(1)
    ensemble.wipe(2)
    ensemble.launch_initialized(1, 2)
    ensemble.await_leader()
    create(ensemble[1], "/new")

    ensemble.launch(3)
    ensemble[3].await_in_log(r"history of another ensemble")
    ensemble.kill(2)  # without a quorum it is not taken in either
    ensemble.await_mode(1, None)
    throughout(3, lambda: ensemble.modes() == {1: None, 3: None}, ensemble.logs)
    ensemble.launch(2)
    ensemble.await_leader()
    assert ensemble.mode(3) is None
    assert read(ensemble[1], "/new") == b""

    # What it has is there still, for those who want it back.
    ensemble.kill_all()
    ensemble.wipe(1)
    ensemble.wipe(2)
    zabd("recover", "--yes", "--members", ensemble[3].config_file)
    ensemble.launch(3)
    ensemble.eventually(lambda: harness.listens(ensemble[3].pid, ensemble[3].port), "3 does not start")
    ensemble.launch(1, 2)
    ensemble.await_converged()
    assert read(ensemble[1], "/old19") == b""


def test_db_autocreate_off_waits_for_the_file_initialize(make_ensemble: Make) -> None:
    ensemble = make_ensemble(voters=3, config={"db.autocreate": "false"})
    ensemble.launch(1, 2, 3)
    ensemble[1].await_in_log(r"no leader.*db\.autocreate=false")
    assert set(ensemble.modes().values()) == {None}
    ensemble.kill_all()
    for number in (1, 2):
        (ensemble[number].data_dir / "initialize").touch()
    ensemble.launch(1, 2)
    ensemble.await_leader()
    assert not any((ensemble[number].data_dir / "initialize").exists() for number in (1, 2))
    create(ensemble[1], "/a")
    ensemble.launch(3)  # it has none, and gets its data from the others
    ensemble.await_converged()


def test_a_file_initialize_that_was_not_needed_is_removed(make_ensemble: Make) -> None:
    ensemble = make_ensemble()
    ensemble.launch(1, 2)
    ensemble[1].await_in_log("listens on")
    file = ensemble[1].data_dir / "initialize"
    file.touch()
    ensemble.launch(3)
    ensemble.eventually(lambda: not file.exists(), "the file stays")


def test_unused_standalone_directories_are_no_quorum(make_ensemble: Make, tmp_path: pathlib.Path) -> None:
    """The package starts a standalone server on each machine."""
    ensemble = make_ensemble()
    for number in (1, 2, 3):
        with harness.zabd(tmp_path / f"alone{number}", dataDir=ensemble[number].data_dir) as alone:
            if number == 1:
                create(alone, "/kept", b"data")
    ensemble.launch(2, 3)
    ensemble[3].await_in_log("A new ensemble begins when all its voters")
    assert ensemble.mode(2) is None and ensemble.mode(3) is None
    ensemble.launch(1)
    ensemble.await_all_in()
    assert read(ensemble[3], "/kept") == b"data"
