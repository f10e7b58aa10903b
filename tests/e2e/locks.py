"""Whether a lock had one holder at a time, in the eyes of its clients and in the order of their writes.

A token names one grant of the lock: the zxid that created the lock's node. Later grants have higher tokens.
"""

import dataclasses
import itertools
from collections.abc import Iterable, Sequence


@dataclasses.dataclass(frozen=True)
class Hold:
    """A time in which a client had reason to believe that it held the lock."""

    client: str
    token: int
    since: float
    until: float


def check(holds: Iterable[Hold], writes: Sequence[int]) -> list[str]:
    """A line for each fault. `writes` has the tokens of the holders' writes, in the order of their execution."""
    believed = sorted((hold for hold in holds if hold.since < hold.until), key=lambda hold: hold.since)
    problems = [f"two holders at {second.since:.3f}: {first} and {second}"
                for first, second in itertools.combinations(believed, 2)
                if first.token != second.token and second.since < first.until]
    return problems + [f"the former holder {later:#x} wrote after the holder {earlier:#x}"
                       for earlier, later in itertools.pairwise(writes) if later < earlier]
