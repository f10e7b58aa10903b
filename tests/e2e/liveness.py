"""Whether members serve soon after a fault of the network has ended.

zabd promises 3 s, which the simulator checks. The bound here only separates that from a wait for the default
initLimit of 20 s. It is recorded (timings.py), so mark the test as `timed`.
"""

import contextlib
from collections.abc import Iterable

import timings
import wire
from ensemble import Ensemble
from roaming import Address
from wire import Op

BOUND_SECONDS = 8.0


def demand(ensemble: Ensemble, members: Iterable[int]) -> None:
    """Call it when the fault ends, with the members that reach a quorum."""
    with timings.measure("all members commit a write after a fault", at_most=BOUND_SECONDS):
        for number in members:
            ensemble.eventually(lambda: serves(ensemble[number]), f"server={number} does not serve after the fault")


def serves(server: Address) -> bool:
    """Whether it commits a write. The mode that it reports may be out of date."""
    with contextlib.suppress(OSError, wire.ConnectionClosed), wire.open_session(server) as link:
        return link.call(Op.CLOSE_SESSION).err == wire.Err.OK
    return False
