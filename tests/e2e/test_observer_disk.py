"""Z-83: A learner whose disk is full or hangs cannot stay up to date, so it stops serving. An observer is no
exception."""

import pathlib

import pytest

import timings
import wire
from admin_ensemble import AdminEnsemble
from bad_disks import DISK_FAULTS, BadDiskEnsemble
from ensemble import TIMES
from tenants import Tenants
from waiting import SECONDS
from wire import Op

LIMITS = {"syncLimit": 20, "initLimit": 1000}       # longer than a stall, and longer than any wait of the test
SYNC_LIMIT_SECONDS = LIMITS["syncLimit"] * TIMES["tickTime"] / 1000
SLACK_SECONDS = 6
TIMEOUT_MS = 1000 * SECONDS     # so long that clients move because the member closes their connections


class WatchedEnsemble(BadDiskEnsemble, AdminEnsemble):
    def ready(self, number: int) -> bool:
        return self.admin(number).http("GET", "/readyz").status == 200


@pytest.mark.parametrize("fault", DISK_FAULTS)
@pytest.mark.parametrize("role", ["observer", "follower"])
@pytest.mark.timed
def test_it_stops_serving_until_its_disk_is_back(only_zabd: None, tmp_path: pathlib.Path, role: str,
                                                 fault: str) -> None:
    with WatchedEnsemble(tmp_path, observers=1, config=LIMITS) as ensemble:
        victim = next(number for number, mode in ensemble.modes().items() if mode == role)
        others = ensemble.others(victim)
        with Tenants(ensemble.members) as tenants, wire.open_session(ensemble[victim], timeout_ms=TIMEOUT_MS) as link:
            tenants.add("writes", others, TIMEOUT_MS)
            movers = [tenants.add(habit, [victim, *others], TIMEOUT_MS) for habit in ("reads", "writes")]
            tenants.await_answers()
            ensemble.spoil_disk(victim, fault)
            with timings.measure(f"{role} with a {fault} disk stops serving", SYNC_LIMIT_SECONDS + SLACK_SECONDS):
                ensemble.eventually(lambda: ensemble.mode(victim) is None and not ensemble.ready(victim),
                                    f"the {role} still serves or is ready")
            assert link.closed_by_server()
            zxid = ensemble.eventually(lambda: ensemble.zxid(others[0]), "the others do not serve")
            ensemble.eventually(lambda: all(mover.session.zxid > zxid for mover in movers), "its clients do not move")
            ensemble.mend_disks()
            ensemble.await_mode(victim, role)
            ensemble.eventually(lambda: ensemble.ready(victim), f"the {role} is not ready")
            tenants.await_answers()
        tenants.judge()
        assert [len(mover.leases()) for mover in movers] == [1, 1]
        with wire.open_session(ensemble[victim]) as link:
            link.result(Op.CREATE, wire.create("/after"))
        ensemble.await_converged()
