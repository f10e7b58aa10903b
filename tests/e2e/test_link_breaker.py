"""Z-84: A request that makes a ZooKeeper leader close its link to a zabd follower costs only its own connection.

The request is too large for the leader, because only the follower has the flag for a higher jute.maxbuffer.
"""

import contextlib
import pathlib

import wire
from ensemble import Ensemble
from mixed import ZABD, ZOOKEEPER, needs_java
from roaming import Lost, Session
from waiting import SECONDS
from wire import Err, Mode, Op

pytestmark = needs_java

LARGE_BYTES = 3_000_000
TIMEOUT_MS = 1000 * SECONDS
DEPARTURES_MAX = 3


def test_it_is_not_sent_again_without_end(only_zabd: None, tmp_path: pathlib.Path) -> None:
    ensemble = Ensemble(tmp_path, ZOOKEEPER, kinds={1: ZABD})
    member = ensemble[1]
    member.add_environment(SERVER_JVMFLAGS=f"-Djute.maxbuffer={4 << 20}")
    bystander = Session([member], TIMEOUT_MS)

    def bystander_writes() -> bool:
        with contextlib.suppress(Lost):
            if not bystander.connected():
                bystander.connect()
            return bystander.call(Op.SET_DATA, wire.set_data("/mine", b"")).err == Err.OK
        return False

    def departures() -> int:
        return member.log_text().count("looking:")

    with contextlib.ExitStack() as cleanup:
        cleanup.callback(ensemble.kill_all)
        cleanup.callback(bystander.disconnect)
        ensemble.launch(2, 3)
        ensemble.await_leader()
        ensemble.launch(1)
        ensemble.await_all_in()
        bystander.connect()
        assert bystander.call(Op.CREATE, wire.create("/mine", flags=Mode.EPHEMERAL)).err == Err.OK
        before = departures()
        with wire.open_session(member, timeout_ms=TIMEOUT_MS) as link:
            link.send(Op.CREATE, wire.create("/large", bytes(LARGE_BYTES)))
            ensemble.eventually(lambda: link.readable(0) or departures() - before > DEPARTURES_MAX, "no answer")
            assert departures() - before <= DEPARTURES_MAX, "the member leaves its leader again and again"
            assert link.closed_by_server(), "answered, although the member cannot know the outcome"
        ensemble.eventually(bystander_writes, "another client of the member cannot write")
        assert len(bystander.confirmed) == 1, "it lost its session"
        ensemble.eventually(lambda: departures() > before, "the member has not left its leader")
        assert departures() - before <= DEPARTURES_MAX
