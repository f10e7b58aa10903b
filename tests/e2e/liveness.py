"""Whether members serve soon after a fault of the network has ended.

zabd promises 3 s. A loaded test machine may take longer, so the bound here only separates that from a wait for
initLimit, which must be 20 s in the ensemble under test. The measured times are printed.
"""

import contextlib
import time
from collections.abc import Callable, Iterable

import wire
from ensemble import Ensemble
from roaming import Address
from wire import Op

BOUND_SECONDS = 8.0
PATIENCE_SECONDS = 25.0     # beyond initLimit, so that a failure shows how long the stall was
PROBE_SECONDS = 2.0


def demand(ensemble: Ensemble, members: Iterable[int]) -> None:
    """Call it when the fault ends, with the members that reach a quorum."""
    seconds = measure(members, lambda number: serves(ensemble[number]))
    print("served after", ", ".join(f"server={number}: {taken:.2f} s" for number, taken in seconds.items()))
    problems = check(seconds)
    assert not problems, "\n".join([*problems, ensemble.logs()])


def check(seconds: dict[int, float]) -> list[str]:
    """A line for each member that was late."""
    return [f"server={number} did not serve for {taken:.1f} s after the fault"
            for number, taken in seconds.items() if taken > BOUND_SECONDS]


def measure(members: Iterable[int], probe: Callable[[int], bool],
            clock: Callable[[], float] = time.monotonic) -> dict[int, float]:
    """For each member the seconds until its probe succeeded, or until the patience ran out."""
    began, waiting, seconds = clock(), list(members), {}
    while waiting:
        number = waiting.pop(0)
        if probe(number) or clock() - began > PATIENCE_SECONDS:
            seconds[number] = clock() - began
        else:
            waiting.append(number)
    return seconds


def serves(server: Address) -> bool:
    """Whether it commits a write. The mode that it reports may be out of date."""
    with contextlib.suppress(OSError, wire.ConnectionClosed), wire.open_session(server, PROBE_SECONDS) as link:
        if link.call(Op.CLOSE_SESSION).err == wire.Err.OK:
            return True
    time.sleep(0.05)
    return False
