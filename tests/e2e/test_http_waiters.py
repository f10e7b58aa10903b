"""Thousands of requests wait at one server, in little memory and without reading the tree."""

import contextlib
import pathlib
import re

import pytest

from admin import admin_server
from http_sessions import LONG_SESSIONS, Owner, allow_all_open_files, answer_on, await_waiting, getting, refusal
from waiting import eventually

WAITER_BYTES_MAX = 32 << 10


@pytest.fixture
def server(tmp_path):
    with admin_server(tmp_path, LONG_SESSIONS, maxClientCnxns=0) as running:
        yield running


def resident_bytes(server):
    return 1024 * int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{server.pid}/status").read_text())[1])


@pytest.mark.parametrize("path", ["raw/flag?after=absent&wait_ms=600000", "events?path=/flag&server=false",
                                  "changes/flag?after=0000000000000000-0x0&wait_ms=600000"])
def test_ten_thousand_hear_of_one_write(server, path):
    if allow_all_open_files() < 20_000:
        pytest.skip("needs 20,000 open files")
    before = resident_bytes(server)
    with contextlib.ExitStack() as stack:
        waiters = [stack.enter_context(getting(server, path)) for _ in range(10_000)]
        await_waiting(server, len(waiters))
        eventually(lambda: resident_bytes(server) - before <= len(waiters) * WAITER_BYTES_MAX)
        assert server.http("PUT", "/api/v1/raw/flag", body=b"created").status == 201
        for waiter in waiters:
            received = b""
            while b"created" not in received:
                assert (more := waiter.recv(4096))
                received += more
    await_waiting(server, 0)


def test_hundreds_of_callers_wait_for_a_lock_and_get_it_in_turn(server):
    owners = [Owner(server) for _ in range(300)]
    owners[0].done(server, "POST", "locks/lock")
    with contextlib.ExitStack() as stack:
        waits = [stack.enter_context(owner.waiting(server, "locks/lock", f"127.1.{number // 200}.{number % 200 + 1}"))
                 for number, owner in enumerate(owners[1:])]
        await_waiting(server, len(waits))
        by_session = {owner.id: (owner, wait) for owner, wait in zip(owners[1:], waits)}
        queue = server.get("/api/v1/tree/lock?limit=1000")[1]["children"]["items"]
        holder = owners[0]
        for session in list(dict.fromkeys(node["session"] for node in queue))[1:]:
            holder.release(server, "locks/lock")
            holder, wait = by_session.pop(session)
            assert answer_on(wait).json()["session"] == session
        assert not by_session


def test_a_long_poll_ends_when_its_caller_hangs_up_or_may_no_longer_read(server):
    mark = server.http("PUT", "/api/v1/raw/a", body=b"").json()["stat"]["mzxid"]
    with getting(server, f"raw/a?after={mark}&wait_ms=600000") as poll:
        with getting(server, f"tree/a?after={mark}&wait_ms=600000"):
            await_waiting(server, 2)
        await_waiting(server, 1)
        server.http("PUT", "/api/v1/acl/a",
                    body={"acl": [{"scheme": "ip", "id": "10.0.0.1", "perms": "r"}], "version": -1})
        assert refusal(answer_on(poll)) == (403, "NoAuth")
