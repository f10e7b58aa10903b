"""Whether clients could rely on their sessions, judged by when other clients saw these sessions end.

Both promises are for timeouts T from 4 s:
- If a request that was sent at time s is answered, nobody sees the session ended before s + 2T/3.
- A client that can reach a serving member keeps its session.

The second is demanded where all of the client's members but one served without a pause during the session's last T.
With two silent members, a client library may use up T on them. A pause also excuses a test machine that stood still.
"""

import dataclasses
import itertools
import math
from collections.abc import Iterable, Sequence

TIMEOUT_MIN = 4.0
RELIABLE_PART = 2 / 3       # of the timeout
PAUSE_MAX = 0.5             # seconds between two answers of a member that counts as serving


@dataclasses.dataclass
class Lease:
    """A session as its client saw it. Times are seconds of one clock."""

    client: str
    session: int
    timeout: float
    members: Sequence[int]      # those that the client may connect to
    listed: float               # a View that is asked for from then on has the session, unless it has ended
    confirmed: float            # when its latest answered request was sent; a ping and a connect count
    closed: float = math.inf    # when the client asked to close it


@dataclasses.dataclass(frozen=True)
class View:
    """The open sessions, as a member listed them after a sync."""

    member: int
    asked: float
    answered: float
    sessions: frozenset[int]


def check(leases: Iterable[Lease], views: Sequence[View]) -> list[str]:
    """A line for each broken promise."""
    problems = []
    for lease in leases:
        ended = _seen_ended(lease, views)
        if lease.timeout < TIMEOUT_MIN or ended >= lease.closed:
            continue
        name = f"session {lease.session:#x} of {lease.client} (timeout {lease.timeout} s)"
        if ended < lease.confirmed + RELIABLE_PART * lease.timeout:
            problems.append(f"{name} was seen ended at {ended:.3f}, "
                            f"but a request sent at {lease.confirmed:.3f} was answered")
        serving = [n for n in lease.members if _served(n, views, ended - lease.timeout, ended)]
        if len(serving) >= max(1, len(lease.members) - 1):
            problems.append(f"{name} was lost at {ended:.3f}, although the members {serving} served")
    return problems


def has_ended(lease: Lease, views: Sequence[View]) -> bool:
    return _seen_ended(lease, views) < math.inf


def paused_seconds(member: int, views: Sequence[View]) -> float:
    """The sum of the member's pauses, between its first answer and its last."""
    answers = sorted(view.answered for view in views if view.member == member)
    return sum(later - earlier for earlier, later in itertools.pairwise(answers) if later - earlier > PAUSE_MAX)


def _seen_ended(lease: Lease, views: Sequence[View]) -> float:
    """When the first client knew that the session had ended; infinity if none did."""
    return min((view.answered for view in views if view.asked >= lease.listed and lease.session not in view.sessions),
               default=math.inf)


def _served(member: int, views: Sequence[View], since: float, until: float) -> bool:
    answers = sorted(view.answered for view in views if view.member == member and since < view.answered < until)
    return all(later - earlier <= PAUSE_MAX for earlier, later in itertools.pairwise([since, *answers, until]))
