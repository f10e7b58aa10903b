"""Waiting for what other threads and processes do, in ways that hold on a slow or stalling machine."""

import queue
import time
from collections.abc import Callable
from typing import Any, TypeVar

T = TypeVar("T")

SECONDS = 60            # the deadline of every wait. It only turns a hang into a failure
POLL_SECONDS = 0.02


def eventually(condition: Callable[[], T | None], context: Callable[[], object] = str, timeout: float = SECONDS) -> T:
    """Returns the first true value of condition(). If there is none in time, it fails and shows context()."""
    deadline = time.monotonic() + timeout
    while True:
        late = time.monotonic() > deadline      # read first, so that the condition gets a try after a stall
        if value := condition():
            return value
        assert not late, f"still not so after {timeout} s: {context()}"
        time.sleep(POLL_SECONDS)


def throughout(seconds: float, condition: Callable[[], object], context: Callable[[], object] = str) -> None:
    """Fails if condition() is false within `seconds`, or after them. For what must hold however long one looks."""
    end = time.monotonic() + seconds
    while True:
        over = time.monotonic() > end
        assert condition(), f"no longer so: {context()}"
        if over:
            return
        time.sleep(POLL_SECONDS)


class Events:
    """A callback that keeps what it is called with, for a test to take out in order."""

    def __init__(self) -> None:
        self._queue: queue.Queue[Any] = queue.Queue()

    def __call__(self, event: object) -> None:
        self._queue.put(event)

    def next(self, timeout: float = SECONDS) -> Any:
        try:
            return self._queue.get(timeout=timeout)
        except queue.Empty:
            raise AssertionError(f"no event within {timeout} s") from None

    def none_pending(self) -> bool:
        """True if nothing came that was not taken out. Ask after a round trip to the server: events go before replies,
        so that only the client's own threads need a moment."""
        time.sleep(0.05)
        return self._queue.empty()
