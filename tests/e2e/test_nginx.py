"""The API behind nginx. tests/page/specs/proxy.spec.js has the admin UI."""

import concurrent.futures
import json
import os
import pathlib
from collections.abc import Iterator

import pytest

import admin
import harness
import nginx
from admin import OPERATOR, WithAdmin, admin_server
from http_sessions import LONG_MS, LONG_SESSIONS, Owner, children
from waiting import eventually

pytestmark = pytest.mark.full
each_prefix = pytest.mark.parametrize("prefix", nginx.PREFIXES)


@pytest.fixture(scope="module")
def direct(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WithAdmin]:
    config: dict[str, object] = {**LONG_SESSIONS, "zabd.admin.trustedProxies": harness.HOST}
    with admin_server(tmp_path_factory.mktemp("zabd"), config) as server:
        yield server


@pytest.fixture(scope="module")
def proxy(direct: WithAdmin) -> Iterator[WithAdmin]:
    with nginx.before(direct.admin_port, direct.directory / "nginx") as port:
        yield WithAdmin(direct.server, port)


@each_prefix
def test_a_write_reaches_the_event_stream_and_a_long_poll(proxy: WithAdmin, prefix: str) -> None:
    path = f"/values{prefix}/a b?#%41+ü"
    raw = f"{prefix}/api/v1/raw{admin.node_path(path)}"
    with proxy.stream(f"{prefix}/api/v1/events?path={admin.node_path(path)}") as response, \
            concurrent.futures.ThreadPoolExecutor() as pool:
        poll = pool.submit(proxy.http, "GET", f"{raw}?after=absent")
        assert proxy.http("PUT", f"{raw}?parents=true", body=b"new").status == 201
        assert poll.result().body == b"new"
        assert next(event for name, event in admin.events(response) if name == "node")["path"] == path


def test_a_waiter_that_hangs_up_leaves_the_queue_and_the_next_gets_the_lock(proxy: WithAdmin) -> None:
    holder = Owner(proxy)
    holder.done(proxy, "POST", "locks/lock")
    with Owner(proxy).waiting(proxy, "locks/lock"):
        eventually(lambda: len(children(proxy, "/lock")) == 2)
    eventually(lambda: len(children(proxy, "/lock")) == 1)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        grant = pool.submit(Owner(proxy).done, proxy, "POST", "locks/lock", {"wait_ms": LONG_MS})
        eventually(lambda: len(children(proxy, "/lock")) == 2)
        holder.release(proxy, "locks/lock")
        assert [grant.result()["node"]] == children(proxy, "/lock")


def test_only_a_trusted_proxy_names_the_caller(direct: WithAdmin, proxy: WithAdmin) -> None:
    """A lock's default identifier is the caller's address."""
    for port, prefix in ((proxy.admin_port, "/forwarding"), (direct.admin_port, "")):
        headers = (f"Authorization: Bearer {OPERATOR}", "X-Zabd-Request: 1", f"X-Zabd-Session: {Owner(direct).secret}",
                   "X-Forwarded-For: 192.0.2.7")
        grant = harness.run("curl", "-fsS", "--interface", "127.0.0.2", "-XPOST", *(f"-H{line}" for line in headers),
                            f"http://{harness.HOST}:{port}{prefix}/api/v1/locks/by-{port}")
        assert direct.http("GET", f"/api/v1/raw{json.loads(grant)['node']}").text == "127.0.0.2"


def test_zabctl_takes_a_sub_path(proxy: WithAdmin, tmp_path: pathlib.Path) -> None:
    def backup(prefix: str) -> str:
        return harness.run(os.environ["ZABCTL_BINARY"], "backup", tmp_path, "--http",
                           f"http://{harness.HOST}:{proxy.admin_port}{prefix}",
                           env={**os.environ, "ZABD_TOKEN": OPERATOR})
    assert backup("/tools/zabd/").startswith("saved")
    with pytest.raises(AssertionError, match="unknown path"):
        backup("/elsewhere")
