"""The server removes the paths that locks have created, but nothing that somebody has written."""

import os

import pytest

import harness
import wire
from admin import admin_server
from backups import session
from http_sessions import LONG_SESSIONS, Owner
from waiting import eventually
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

WRITES = {"data": (Op.SET_DATA, lambda path: wire.set_data(path, b"paid")),
          "no-data": (Op.SET_DATA, lambda path: wire.set_data(path, b"")),
          "acl": (Op.SET_ACL, lambda path: wire.set_acl(path, wire.OPEN_ACL))}


@pytest.fixture
def server(tmp_path):
    with admin_server(tmp_path, {"znode.container.checkIntervalMs": 50, **LONG_SESSIONS}) as running:
        yield running


def exists(server, path):
    with session(server) as link:
        return link.call(Op.EXISTS, wire.get_data(path)).err == Err.OK


def await_a_cleanup(server):
    """Paths are removed in the order of their creation."""
    harness.run(os.environ["ZABCTL_BINARY"], "--server", server.address, "lock", "/later", "--", "true")
    eventually(lambda: not exists(server, "/later"))


def test_a_path_stays_if_its_holder_has_written_it(server):
    zabctl = [os.environ["ZABCTL_BINARY"], "--server", server.address]
    harness.run(*zabctl, "lock", "/report", "--", *zabctl, "set", "/report", "paid")
    await_a_cleanup(server)
    assert server.http("GET", "/api/v1/raw/report").text == "paid"


@pytest.mark.parametrize("existing", ("skip", "overwrite"))
def test_an_import_writes_a_path_that_only_a_lock_has_created(server, tmp_path, existing):
    (tmp_path / "export").write_text('{"path":"","data":"paid"}')
    zabctl = [os.environ["ZABCTL_BINARY"], "--server", server.address]
    harness.run(*zabctl, "lock", "/report", "--", *zabctl, "import", "/report", "-f", tmp_path / "export", "--existing",
                existing)
    await_a_cleanup(server)
    assert server.http("GET", "/api/v1/raw/report").text == "paid"


def test_over_http_only_unwritten_ancestors_go_also_after_a_crash(server):
    owner = Owner(server)
    for name, (op, body) in WRITES.items():
        owner.done(server, "POST", f"locks/{name}/17/lock")
        with session(server) as link:
            link.result(op, body(f"/{name}"))
    server.kill()
    server.start()
    owner.done(server, "POST", "sessions/close")
    eventually(lambda: not any(exists(server, f"/{name}/17") for name in WRITES))
    await_a_cleanup(server)
    assert [name for name in WRITES if exists(server, f"/{name}")] == list(WRITES)


def test_the_mark_outlasts_a_checkpoint(server):
    owner = Owner(server)
    owner.done(server, "POST", "locks/lock")
    server.restart()
    owner.done(server, "POST", "sessions/close")
    eventually(lambda: not exists(server, "/lock"))
