"""The judges of sessions and locks, on hand-made histories that are known to be right or wrong."""

import dataclasses
import math
import random
from collections.abc import Iterable
from typing import Any

import pytest

import beliefs
import linear
import locks
import session_order
from beliefs import Lease, View
from ensemble import DEFAULT_TIMES
from fault_lengths import FaultLengths
from linear import NO_NODE, OK, UNKNOWN, Call
from locks import Hold

# --- the order of a session's calls. A line: session, node, op, arguments..., result, invoked, returned ---

Line = tuple[Any, ...]

CREATED = (1, "/x", "create", "first", OK, 0, 1)
LOST = (1, "/x", "set", "old", -1, UNKNOWN, 2, 3)
ELSEWHERE = (1, "/y", "read", NO_NODE, 4, 5)

IN_ORDER: dict[str, list[Line]] = {
    "a lost write that never happens": [
        LOST, (1, "/x", "set", "new", -1, 1, 4, 5), (2, "/x", "read", ("new", 1), 8, 9)],
    "a lost write before the next": [LOST, (1, "/x", "set", "new", -1, 2, 4, 5), (2, "/x", "read", ("new", 2), 8, 9)],
    "a late write of a session that asks no more": [
        LOST, (2, "/x", "set", "new", -1, 1, 4, 5), (2, "/x", "read", ("old", 2), 8, 9)],
    "a late write while the next call waits": [
        LOST, (1, "/y", "read", NO_NODE, 4, 9), (2, "/x", "read", ("first", 0), 5, 6),
        (2, "/x", "read", ("old", 1), 7, 8)],
    "a late write after a call that was lost too": [
        LOST, (1, "/y", "read", UNKNOWN, 4, 5), (2, "/x", "read", ("first", 0), 6, 7),
        (2, "/x", "read", ("old", 1), 8, 9)],
    "a write that is in time and seen late": [LOST, ELSEWHERE, (2, "/x", "read", ("old", 1), 8, 9)],
    "the second of two lost writes alone": [
        LOST, (1, "/x", "set", "new", -1, UNKNOWN, 4, 5), (2, "/x", "read", ("new", 1), 8, 9)],
    "the later of two lost writes that look alike": [
        LOST, ELSEWHERE, (2, "/x", "set", "unseen", -1, UNKNOWN, 5, 6), (3, "/x", "read", ("first", 0), 6, 7),
        (3, "/x", "set", "new", -1, 2, 8, 9)],
}

OUT_OF_ORDER: dict[str, list[Line]] = {
    "a lost write after the next": [LOST, (1, "/x", "set", "new", -1, 1, 4, 5), (2, "/x", "read", ("old", 2), 8, 9)],
    "a lost write after the next, before its answer": [
        LOST, (1, "/x", "set", "new", -1, 1, 4, 9), (2, "/x", "read", ("old", 2), 5, 6)],
    "a lost write after a read of its session": [
        LOST, (1, "/x", "read", ("first", 0), 4, 5), (2, "/x", "read", ("old", 1), 8, 9)],
    "a lost write after an answer about another node": [
        LOST, ELSEWHERE, (2, "/x", "read", ("first", 0), 6, 7), (2, "/x", "read", ("old", 1), 8, 9)],
    "a late write that shows only in a version": [
        LOST, ELSEWHERE, (2, "/x", "read", ("first", 0), 6, 7), (2, "/x", "set", "new", -1, 2, 8, 9)],
    "a late delete": [(1, "/x", "delete", -1, UNKNOWN, 2, 3), (1, "/x", "set", "new", -1, 1, 4, 5),
                      (2, "/x", "read", NO_NODE, 8, 9)],
    "two lost writes in reverse": [
        LOST, (1, "/x", "set", "new", -1, UNKNOWN, 4, 5), (2, "/x", "read", ("old", 2), 8, 9)],
    "two pipelined writes in reverse": [(1, "/x", "set", "old", -1, 2, 2, 8), (1, "/x", "set", "new", -1, 1, 3, 9)],
}


def history(lines: Iterable[Line], sessions: bool = True) -> list[Call]:
    return [Call(session, key, op, tuple(args), invoked, returned, result, session if sessions else None)
            for session, key, op, *args, result, invoked, returned in (CREATED, *lines)]


@pytest.mark.parametrize("name", IN_ORDER)
def test_these_are_in_the_order_of_their_sessions(name: str) -> None:
    assert session_order.check(history(IN_ORDER[name])) is None


@pytest.mark.parametrize("name", OUT_OF_ORDER)
def test_these_are_linearizable_but_out_of_order(name: str) -> None:
    assert linear.check(history(OUT_OF_ORDER[name], sessions=False)) is None
    assert str(session_order.check(history(OUT_OF_ORDER[name]))).startswith("not in the order of a session")


def test_what_is_not_linearizable_is_called_so() -> None:
    assert str(session_order.check(history([(2, "/x", "read", NO_NODE, 2, 3)]))).startswith("not linearizable")


# --- what a client may believe. Session 7 has a timeout of 6 s, and ends at second 20 ---

LEASE = Lease("a", session=7, timeout=6, members=[1, 2, 3], listed=1, confirmed=14)


def views(*members: int, pause: tuple[float, float] = (0, 0), ends: float = 20) -> list[View]:
    """Four a second from each member, except during the pause."""
    times = [step / 4 for step in range(120) if not pause[0] < step / 4 < pause[1]]
    return [View(member, at, at, frozenset([7] if 1 <= at < ends else [])) for member in members for at in times]


BELIEFS: dict[str, tuple[dict[str, Any], list[View], str | None]] = {
    "a session that lives": ({"confirmed": 29}, views(1, 2, 3, ends=math.inf), None),
    "a session that its client closed": ({"confirmed": 19.9, "closed": 19.9}, views(1, 2, 3), None),
    "an answer two thirds of the timeout before the end": ({"confirmed": 16}, views(3), None),
    "an answer later than that": ({"confirmed": 16.1}, views(3), "was answered"),
    "an answer after the end": ({"confirmed": 25}, views(3), "was answered"),
    "a timeout too short for promises": ({"confirmed": 25, "timeout": 3}, views(1, 2, 3), None),
    "lost while all members serve": ({}, views(1, 2, 3), "was lost"),
    "lost while all members but one serve": ({}, views(2, 3), "was lost"),
    "lost while two members are silent": ({}, views(3), None),
    "lost while its only member is silent": ({"members": [1]}, views(2, 3), None),
    "lost after a pause of all members": ({}, views(1, 2, 3, pause=(15, 17)), None),
    "lost long after such a pause": ({}, views(1, 2, 3, pause=(5, 7)), "was lost"),
}


@pytest.mark.parametrize("name", BELIEFS)
def test_what_a_client_may_believe(name: str) -> None:
    changes, seen, objection = BELIEFS[name]
    problems = beliefs.check([dataclasses.replace(LEASE, **changes)], seen)
    assert len(problems) == (1 if objection else 0)
    assert all(str(objection) in problem for problem in problems)


def test_only_pauses_count_as_time_without_service() -> None:
    seen = views(1) + views(2, pause=(5, 7))
    assert [beliefs.paused_seconds(member, seen) for member in (1, 2)] == [0, 2]


# --- locks ---

LOCKS: dict[str, tuple[list[Hold], list[int], str | None]] = {
    "one after the other": ([Hold("a", 1, 0, 2), Hold("b", 2, 2, 4)], [1, 1, 2, 2], None),
    "one holder before and after a reconnect": ([Hold("a", 1, 0, 2), Hold("a", 1, 3, 4)], [1, 1], None),
    "a grant that came too late to be believed": ([Hold("a", 1, 3, 2), Hold("b", 2, 2.5, 4)], [2], None),
    "two at once": ([Hold("a", 1, 0, 3), Hold("b", 2, 2, 4)], [1, 2], "two holders"),
    "one within another": ([Hold("b", 2, 2, 3), Hold("a", 1, 0, 9)], [], "two holders"),
    "a late write of the former holder": ([Hold("a", 1, 0, 2), Hold("b", 2, 3, 4)], [1, 2, 1, 2], "the former holder"),
}


@pytest.mark.parametrize("name", LOCKS)
def test_a_lock_has_one_holder(name: str) -> None:
    holds, writes, objection = LOCKS[name]
    problems = locks.check(holds, writes)
    assert len(problems) == (1 if objection else 0)
    assert all(str(objection) in problem for problem in problems)


# --- the faults ---


@pytest.mark.parametrize("timeout", [0.7, 2, 4, 10, 20])
def test_faults_end_shortly_before_and_after_each_timeout(timeout: float) -> None:
    lengths = FaultLengths(random.Random(1), DEFAULT_TIMES, [4000])
    drawn = [lengths.draw() for _ in range(1000)]
    assert any(0.9 * timeout < seconds < timeout for seconds in drawn)
    assert any(timeout < seconds < 1.1 * timeout for seconds in drawn)
