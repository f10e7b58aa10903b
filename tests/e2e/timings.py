"""Upper bounds on time. A test only records them; `scripts/bench timings` checks them, on an idle machine.

That benchmark runs the tests marked `timed`, and names a file in ZABD_TIMINGS. Each line of the file has the seconds
taken, the seconds allowed and a description, separated by tabs. tests/timings.hpp writes the same lines for C++ tests.
"""

import contextlib
import os
import time
from collections.abc import Iterator


def record(what: str, seconds: float, at_most: float) -> None:
    if path := os.environ.get("ZABD_TIMINGS"):
        with open(path, "a") as file:
            file.write(f"{seconds}\t{at_most}\t{what}\n")


@contextlib.contextmanager
def measure(what: str, at_most: float) -> Iterator[None]:
    """Records how long the block takes."""
    began = time.monotonic()
    yield
    record(what, time.monotonic() - began, at_most)
