"""How long random faults last. Mistakes hide where a fault ends just before or after a timeout fires."""

import math
import random
from collections.abc import Iterable, Mapping

SILENCE_SECONDS = 0.7       # the default of zabd.silenceMs
SPREAD = 0.2                # to either side of a timeout, as a part of it
BRIEF_SECONDS = 0.3         # shorter than any timeout


class FaultLengths:
    """`times` has tickTime, syncLimit and initLimit. Timeouts above what is left of the budget are not used."""

    def __init__(self, rng: random.Random, times: Mapping[str, int], session_timeouts_ms: Iterable[int],
                 budget_seconds: float = math.inf) -> None:
        tick = times["tickTime"] / 1000
        hold, sync_limit = tick, tick * times["syncLimit"]      # zabd.holdMs is a tick by default
        self._timeouts = [SILENCE_SECONDS, 2 * SILENCE_SECONDS, hold, SILENCE_SECONDS + hold, sync_limit,
                          sync_limit + hold, tick * times["initLimit"]]
        self._timeouts += [part * timeout / 1000 for timeout in session_timeouts_ms for part in (1 / 2, 2 / 3, 1)]
        self._rng = rng
        self._left = budget_seconds

    def draw(self) -> float:
        """Seconds. Long timeouts are rarer, so that each gets the same share of a test's time."""
        fitting = [BRIEF_SECONDS, *(timeout for timeout in self._timeouts if timeout * (1 + SPREAD) <= self._left)]
        timeout, = self._rng.choices(fitting, [1 / max(timeout, 2 * SILENCE_SECONDS) for timeout in fitting])
        seconds = timeout * self._rng.uniform(1 - SPREAD, 1 + SPREAD)
        self._left -= seconds
        return seconds
