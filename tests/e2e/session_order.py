"""Whether each session's calls took effect in the order in which it sent them, including those without an answer.

A write whose connection was lost may be executed or not. But it is never executed after a later call of its session,
and never after a later call of its session was answered, whichever node that call was about.
"""

from collections.abc import Iterable

import linear
from linear import FOREVER, UNKNOWN, Call


def check(calls: Iterable[Call]) -> str | None:
    """What is wrong, or None. A history that passes is linearizable too."""
    calls = list(calls)
    problem = linear.check(with_deadlines(calls))
    if not problem:
        return None
    if plain := linear.check([call._replace(session=None) for call in calls]):
        return f"not linearizable: {plain}\n{_listing(calls, plain.key)}"
    return f"not in the order of a session: {problem}\n{_listing(calls, problem.key)}"


def with_deadlines(calls: Iterable[Call]) -> list[Call]:
    """Gives each lost call the time of the first answer to a later call of its session."""
    next_answer: dict[int, float] = {}
    bounded = []
    for call in sorted(calls, key=lambda call: call.invoked, reverse=True):
        if call.result == UNKNOWN:
            call = call._replace(deadline=next_answer.get(call.session, FOREVER))
        elif call.session is not None:
            next_answer[call.session] = call.returned
        bounded.append(call)
    return bounded[::-1]


def _listing(calls: list[Call], key: str) -> str:
    return "\n".join(" ".join(map(str, call)) for call in with_deadlines(calls) if call.key == key)
