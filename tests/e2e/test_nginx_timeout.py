"""Waits with the default length end before nginx gives up on them. This takes a minute."""

import concurrent.futures
import pathlib

import pytest

import nginx
from admin import WithAdmin, admin_server
from http_sessions import LONG_SESSIONS, Owner, refusal
from waiting import SECONDS

pytestmark = pytest.mark.full


def test_default_waits_get_the_answer_of_zabd(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, LONG_SESSIONS) as server, nginx.before(server.admin_port, tmp_path / "nginx") as port, \
            concurrent.futures.ThreadPoolExecutor() as pool:
        proxy = WithAdmin(server.server, port)
        Owner(proxy).done(proxy, "POST", "locks/lock")
        lock = pool.submit(proxy.http, "POST", "/api/v1/locks/lock", Owner(proxy).headers, timeout=60 + SECONDS)
        assert refusal(proxy.http("GET", "/api/v1/raw/none?after=absent", timeout=60 + SECONDS)) == (404, "NoNode")
        assert refusal(lock.result()) == (409, "NotGranted")
