"""Z-66: A write that is stuck on a member is never executed after its client has moved on and written again.

The client's old connection stays open in these tests, as when the client's close does not reach the member.
"""

import contextlib
import pathlib
from collections.abc import Callable, Iterator

import pytest

import locks
import tenants
import wire
from changing import ChangingEnsemble
from ensemble import DEFAULT_TIMES, LONG_HOLD, Ensemble
from mixed import ZABD, ZOOKEEPER, needs_java
from split import SplitEnsemble
from test_ensemble_sessions import Session
from wire import Err, Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")


@pytest.fixture
def ensemble(tmp_path: pathlib.Path) -> Iterator[SplitEnsemble]:
    with SplitEnsemble(tmp_path, config=LONG_HOLD) as running:
        yield running


def move(ensemble: Ensemble, session: Session, number: int) -> wire.RawConnection:
    """Attaches the session to another member. Returns its old connection."""
    old = session.link
    session.link = wire.RawConnection(ensemble[number].host, ensemble[number].port)     # come_back() closes this one
    session.come_back(ensemble[number], ensemble)
    return old


def await_read(ensemble: Ensemble, number: int) -> None:
    """Waits until the member has read the write, unless it is paused or has stopped serving."""
    if number in ensemble.awake():
        ensemble.eventually(lambda: ensemble.figures(number).get("zk_outstanding_requests") != "0", "no write waits")


def await_fate(old: wire.RawConnection) -> None:
    """Waits until the member has answered the stuck write or closed its connection."""
    with old, contextlib.suppress(wire.ConnectionClosed):
        old.receive_reply()


def overtake(ensemble: Ensemble, stuck: int, other: int, strike: Callable[[int], None],
             relieve: Callable[[], None]) -> None:
    """`set /x old` stays on one member while the session sets `new` through another. `new` must stay."""
    session = Session(ensemble[stuck])
    session.call(Op.CREATE, wire.create("/x", b"first"))
    strike(stuck)
    session.link.send(Op.SET_DATA, wire.set_data("/x", b"old"))
    await_read(ensemble, stuck)
    old = move(ensemble, session, other)
    session.call(Op.SET_DATA, wire.set_data("/x", b"new"))
    relieve()
    await_fate(old)
    assert_new_stays(ensemble, session, stuck)


def assert_new_stays(ensemble: Ensemble, session: Session, number: int) -> None:
    ensemble.await_all_in()
    session.come_back(ensemble[number], ensemble)
    session.call(Op.SYNC, wire.sync("/x"))
    data, stat = session.call(Op.GET_DATA, wire.get_data("/x"))
    assert (data, stat.version) == (b"new", 1), "the old write was executed after the new one"


def reconnect(ensemble: SplitEnsemble, number: int) -> None:
    """The member's links break, with all that waited on them, and it can make new ones."""
    for other in ensemble.others(number):
        ensemble.cut(number, other)
    ensemble.heal()


def test_the_write_reaches_the_leader_late(ensemble: SplitEnsemble) -> None:
    stuck, other = ensemble.followers()
    overtake(ensemble, stuck, other, ensemble.isolate, ensemble.heal)


@pytest.mark.parametrize("target", ["follower", "leader"])
def test_the_member_joins_its_leader_again(ensemble: SplitEnsemble, target: str) -> None:
    stuck, other = ensemble.followers()
    overtake(ensemble, stuck, other if target == "follower" else ensemble.leader(), ensemble.isolate,
             lambda: reconnect(ensemble, stuck))


def test_the_member_is_a_former_leader(tmp_path: pathlib.Path) -> None:
    with SplitEnsemble(tmp_path, config={**DEFAULT_TIMES, **LONG_HOLD}) as ensemble:
        stuck, (other, _) = ensemble.await_roles()
        overtake(ensemble, stuck, other, ensemble.isolate, lambda: reconnect(ensemble, stuck))


def test_the_leader_changes_meanwhile(ensemble: SplitEnsemble) -> None:
    leader, (stuck, other) = ensemble.leader(), ensemble.followers()

    def relieve() -> None:
        ensemble.kill(leader)
        reconnect(ensemble, stuck)

    overtake(ensemble, stuck, other, ensemble.isolate, relieve)


def test_the_leader_is_taken_over_meanwhile(ensemble: SplitEnsemble) -> None:
    leader, (stuck, other) = ensemble.leader(), ensemble.followers()

    def relieve() -> None:
        ensemble[leader].replace()
        reconnect(ensemble, stuck)

    overtake(ensemble, stuck, other, ensemble.isolate, relieve)


def test_the_member_is_taken_over_meanwhile(ensemble: SplitEnsemble) -> None:
    """The write's last byte is late. A write that is in flight would prevent the take-over."""
    stuck, other = ensemble.followers()
    session = Session(ensemble[stuck])
    session.call(Op.CREATE, wire.create("/x", b"first"))
    write = wire.frame(wire.header(2, Op.SET_DATA) + wire.set_data("/x", b"old"))
    session.link.send_bytes(write[:-1])
    old = move(ensemble, session, other)
    session.call(Op.SET_DATA, wire.set_data("/x", b"new"))
    ensemble[stuck].replace()
    with contextlib.suppress(wire.ConnectionClosed):
        old.send_bytes(write[-1:])
    await_fate(old)
    assert_new_stays(ensemble, session, stuck)


def test_the_leader_is_removed_meanwhile(tmp_path: pathlib.Path) -> None:
    with ChangingEnsemble(tmp_path, dict.fromkeys(range(1, 5), ZABD)) as ensemble:
        leader, (stuck, other, _) = ensemble.leader(), ensemble.followers()

        def relieve() -> None:
            assert ensemble.reconfig(at=other, leaving=str(leader)) == Err.OK
            ensemble.kill(leader)
            ensemble.resume(stuck)

        overtake(ensemble, stuck, other, ensemble.pause, relieve)


def test_a_former_holder_of_a_lock_does_not_write_after_the_next(ensemble: SplitEnsemble) -> None:
    stuck, other = ensemble.followers()
    first, second = Session(ensemble[stuck]), Session(ensemble[other])

    def acquire(session: Session) -> bytes:
        """Returns a write with the holder's token."""
        _, stat = session.call(Op.CREATE2, wire.create(tenants.LOCK, flags=Mode.EPHEMERAL))
        return wire.create(f"{tenants.JOURNAL}/{stat.czxid}-", flags=Mode.SEQUENTIAL)

    first.call(Op.CREATE, wire.create(tenants.JOURNAL))
    write = acquire(first)
    ensemble.isolate(stuck)
    first.link.send(Op.CREATE, write)
    await_read(ensemble, stuck)
    old = move(ensemble, first, other)
    first.call(Op.DELETE, wire.delete(tenants.LOCK))
    second.call(Op.CREATE, acquire(second))
    reconnect(ensemble, stuck)
    await_fate(old)
    assert locks.check([], tenants.journal(ensemble[other])) == []


@needs_java
@pytest.mark.parametrize("leads", [ZOOKEEPER, ZABD])
def test_the_client_moves_to_a_zookeeper_follower(tmp_path: pathlib.Path, leads: str) -> None:
    with contextlib.closing(SplitEnsemble(tmp_path, kinds={2: ZOOKEEPER, 3: leads}, config=LONG_HOLD)) as ensemble:
        ensemble.launch_initialized(2, 3)
        assert ensemble.await_leader() == 3
        ensemble.launch(1)
        ensemble.await_all_in()
        overtake(ensemble, 1, 2, ensemble.isolate, lambda: reconnect(ensemble, 1))
