"""A closed server that tenants share, and a neighbour that tries to break one of them.

Clients from 127.0.0.1 may write to the tenants that add_tenant() makes, so a program under test needs no credentials.
"""

import base64
import collections
import contextlib
import hashlib
import pathlib
import threading
from collections.abc import Iterator

import pytest

import harness
import wire
from waiting import POLL_SECONDS
from wire import Err, Op

NEIGHBOUR = "127.0.0.2"
SUPER = b"super:secret"
SUPER_DIGEST = "super:" + base64.b64encode(hashlib.sha1(SUPER).digest()).decode()
RECORDS = "/zookeeper/zabd_tenants"


def super_session(server: harness.Server) -> wire.RawConnection:
    link = wire.open_session(server)
    link.call(Op.AUTH, wire.auth("digest", SUPER), wire.XID_AUTH)
    return link


def add_tenant(server: harness.Server, name: str, subtree: str, address: str = harness.HOST) -> None:
    with super_session(server) as link:
        link.result(Op.CREATE, wire.create(f"{RECORDS}/{name}", f"subtree={subtree}\nwrite=ip:{address}".encode()))


@contextlib.contextmanager
def closed_server(request: pytest.FixtureRequest, directory: pathlib.Path) -> Iterator[harness.Server]:
    if request.config.getoption("--server") != "zabd":
        pytest.skip("needs a zabd of its own")
    config = {"extendedTypesEnabled": "true", "maxClientCnxns": 0, "znode.container.checkIntervalMs": 300,
              "zabd.firstTenants": "first", "DigestAuthenticationProvider.superDigest": SUPER_DIGEST}
    with harness.zabd(directory, config) as server:
        add_tenant(server, "neighbour", "/neighbour", NEIGHBOUR)
        with wire.open_session(server) as link:
            assert link.call(Op.CREATE, wire.create("/outside")).err == Err.NO_AUTH
        yield server


def attempts_at(path: str) -> list[tuple[Op, bytes]]:
    return [(Op.DELETE, wire.delete(path)),
            (Op.REMOVE_RECURSIVE, wire.remove_recursive(path)),
            (Op.SET_DATA, wire.set_data(path, b"broken")),
            (Op.SET_ACL, wire.set_acl(path, [(wire.PERMS_ALL, "ip", NEIGHBOUR)])),
            (Op.CREATE, wire.create(path)),
            (Op.CREATE, wire.create(path + "/lock-", flags=wire.Mode.EPHEMERAL_SEQUENTIAL)),
            (Op.EXISTS, wire.exists(path, True)),
            (Op.GET_DATA, wire.get_data(path, True)),
            (Op.GET_CHILDREN, wire.get_children(path, True)),
            (Op.ADD_WATCH, wire.add_watch(path, wire.WatchMode.RECURSIVE))]


class Neighbour:
    """Tries each write and each watch on every node of the subtree, as soon as the node appears or changes. A super
    user's watch tells it the names. Everything must be refused, and its own watch on / must stay silent."""

    def __init__(self, server: harness.Server, subtree: str) -> None:
        self._server, self._subtree = server, subtree
        self._outcomes: collections.Counter[tuple[Op, int]] = collections.Counter()
        self._targets: set[str] = set()
        self._overheard: list[wire.Event] = []
        self._failure: Exception | None = None

    def __enter__(self) -> "Neighbour":
        self._start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self._stop()
        assert {outcome for _, outcome in self._outcomes} == {Err.NO_AUTH}, self._outcomes
        assert self._overheard == []
        assert failure or self._targets > {self._subtree}, "nothing was created in the subtree"

    def restart_server(self) -> None:
        self._stop()
        self._server.restart()
        self._start()

    def _start(self) -> None:
        self._informer = super_session(self._server)
        self._informer.result(Op.ADD_WATCH, wire.add_watch(self._subtree, wire.WatchMode.RECURSIVE))
        self._link = wire.RawConnection(self._server.host, self._server.port, source=NEIGHBOUR)
        self._link.connect()
        assert self._link.call(Op.CREATE, wire.create("/neighbour")).err in (Err.OK, Err.NODE_EXISTS)
        self._link.result(Op.ADD_WATCH, wire.add_watch("/", wire.WatchMode.RECURSIVE))
        self._try_changed_nodes()
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._keep_trying, daemon=True)
        self._thread.start()

    def _stop(self) -> None:
        self._stopping.set()
        self._thread.join()
        if self._failure:
            raise self._failure
        self._try_changed_nodes()
        self._overheard += [event for event in self._link.events if event.path.startswith(self._subtree + "/")]
        for link in (self._informer, self._link):
            link.call(Op.CLOSE_SESSION)
            link.close()

    def _keep_trying(self) -> None:
        try:
            while not self._stopping.wait(POLL_SECONDS):
                self._try_changed_nodes()
        except Exception as failure:
            self._failure = failure

    def _try_changed_nodes(self) -> None:
        self._informer.result(Op.SYNC, wire.sync("/"))
        paths = {self._subtree, *(event.path for event in self._informer.events)}
        self._informer.events.clear()
        self._targets |= paths
        attempts = [attempt for path in paths for attempt in attempts_at(path)]
        for op, body in attempts:
            self._link.send(op, body)
        for op, _ in attempts:
            self._outcomes[op, self._link.receive_reply().err] += 1
