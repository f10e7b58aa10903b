"""A live ensemble for the page's tests, and what other clients do to it meanwhile.

    with Stage(directory) as stage:            # three servers with their pages, one of them found by admin_ports
        run_something(env={**os.environ, "ZABD_PAGE_STAGE": stage.url})

Who knows `url` gives orders over HTTP on loopback: POST with a JSON object, answered by one; see ORDERS. Run by itself,
it prints the addresses of the pages and stays until it is interrupted:
ZABD_BINARY=build/release/zabd/zabd /usr/bin/python3 tests/page/stage.py
"""

import contextlib
import http.server
import json
import os
import pathlib
import sys
import tempfile
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from kazoo.client import KazooClient  # noqa: E402
from kazoo.exceptions import NodeExistsError  # noqa: E402
from kazoo.security import OPEN_ACL_UNSAFE, make_acl  # noqa: E402

import admin  # noqa: E402
import credential_records  # noqa: E402
import harness  # noqa: E402
import mixed  # noqa: E402
import nginx  # noqa: E402
import timings  # noqa: E402
import wire  # noqa: E402
from ensemble import Ensemble  # noqa: E402
from scenes import Scenes  # noqa: E402
from waiting import SECONDS  # noqa: E402

CONFIG = {"zabd.holdMs": 1000 * SECONDS, "audit.enable": "true", "reconfigEnabled": "true", **mixed.SETTINGS,
          "zabd.limit.analytics": "watches=1000000 ephemerals=50000 for subtree /clickhouse/tables/01/analytics"}
PROXY_HOST = "proxy.test"       # playwright.config.js resolves it
NODES = {
    "/app": "",
    "/app/config": '{"name":"orders","replicas":3,"big":99999999999999999999,"tags":["a","b"],"on":true}',
    "/app/flags": "# feature flags\nnew_checkout=on\ndark_mode=off\nrollout=25\n",
    "/app/workers": "",
    "/app/<img src=x onerror=alert(1)>": "<script>document.title='broken into'</script>",
}
MANY = 250


class EnsembleWithPages(Ensemble):
    """`admin_ports`: number -> port of the page."""

    def _configure(self):
        self.admin_ports = {}
        super()._configure()

    def _member(self, directory, number, port, common):
        self.admin_ports[number] = harness.free_port()
        member = super()._member(directory, number, port, {**common, **admin.admin_config(self.admin_ports[number])})
        member.add_environment(LD_PRELOAD=os.environ.get("ZABD_SLOW_DISK_SHIM", ""),
                               ZABD_SYNC_DELAY_FILE=str(directory / "sync-delay"))
        return member


class Stage:
    def __init__(self, directory):
        self.ensemble = EnsembleWithPages(directory, config={**CONFIG, "zabd.archive.directory": directory,
                                                             "zabd.admin.hosts": PROXY_HOST})
        self._contenders = {}
        self._scenes = Scenes(directory.parent)

    def __enter__(self):
        with contextlib.ExitStack() as ends:
            ends.enter_context(self.ensemble)
            self._client = ends.enter_context(self._connected())
            self._fill()
            self._serve(ends)
            ends.callback(self._end_contenders)
            ends.callback(self._scenes.end_scene, {})
            self._ends = ends.pop_all()
        return self

    def __exit__(self, *exception):
        return self._ends.__exit__(*exception)

    # --- orders ---

    def tell(self, _):
        """Where the pages are, and who leads, once all that are awake serve."""
        pages = {number: f"http://{harness.HOST}:{port}" for number, port in self.ensemble.admin_ports.items()}
        return {"pages": pages, "leader": self.ensemble.await_all_in(), "followers": self.ensemble.followers(),
                "super": mixed.SUPER_AUTH.decode(), "operator": admin.OPERATOR, "reader": admin.READER}

    def set(self, order):
        """The data of a node, whatever its version; it is made if it is not there. Done when every page has it."""
        path = order["path"]
        self._client.ensure_path(path)
        zxid = self._client.set(path, order["data"].encode()).mzxid
        self.ensemble.eventually(lambda: all(self._seen(n, path) >= zxid for n in self.ensemble.awake()),
                                 f"not all have {path}")
        return self.get(order)

    def create(self, order):
        """`nodes`: path -> data. Done when every page has them."""
        for path, data in order["nodes"].items():
            self._client.create(path, data.encode(), makepath=True)
        return self._await_pages()

    def replace(self, order):
        """A new node at `path`, in one transaction. Everybody has `perms` on it. Done when every page has it."""
        path = order["path"]
        with contextlib.suppress(NodeExistsError):
            self._client.create(path, makepath=True)
        transaction = self._client.transaction()
        transaction.delete(path)
        transaction.create(path, order["data"].encode(), self._acl(order.get("perms", "cdrwa")))
        assert transaction.commit() == [True, path]
        return self._await_pages()

    def permit(self, order):
        """Everybody has `perms` on the node."""
        self._client.set_acls(order["path"], self._acl(order["perms"]))
        return {}

    def credential(self, order: dict) -> dict:
        """Stores a token with these fields. Without `token`, it is a new one."""
        token = order.pop("token", None) or credential_records.new_token()
        with wire.open_session(self.ensemble[self.ensemble.await_all_in()]) as operator:
            operator.call(wire.Op.AUTH, wire.auth("token", admin.OPERATOR.encode()), xid=wire.XID_AUTH)
            credential_records.store(operator, token, kind="token", **order)
        return {"token": token}

    def get(self, order):
        """As the leader has it."""
        self._client.sync(order["path"])
        data, stat = self._client.get(order["path"])
        return {"data": data.decode(), "version": stat.version}

    def delete(self, order):
        self._client.delete(order["path"], recursive=True)
        return {}

    def connect(self, order: dict) -> dict:
        """The client called `name` only logs in."""
        return {"session": hex(self._named(order).client_id[0])}

    def contend(self, order):
        """The client called `name` goes for the lock at `path`; done when it stands in the queue."""
        client = self._named(order)
        before = len(self._queue(order["path"]))
        lock = client.Lock(order["path"], order["name"])
        threading.Thread(target=self._acquire, args=(lock,), daemon=True).start()
        self.ensemble.eventually(lambda: len(self._queue(order["path"])) > before, "nobody new in the queue")
        return {"session": hex(client.client_id[0])}

    def list_often(self, order):
        """The client called `name` lists the workers many times, and watches them."""
        client = self._named(order)
        for waiting in [client.get_children_async("/app/workers", watch=self._ignore) for _ in range(500)]:
            waiting.get(timeout=SECONDS)
        return {"session": hex(client.client_id[0])}

    def watch_below(self, order: dict) -> dict:
        """A new session at `server` logs in as `name`, and watches the subtree at `path` until the stage ends."""
        link = self._ends.enter_context(wire.open_session(self.ensemble[order["server"]], timeout_ms=1000 * SECONDS))
        link.call(wire.Op.AUTH, wire.auth("digest", f"{order['name']}:secret".encode()), xid=wire.XID_AUTH)
        link.result(wire.Op.ADD_WATCH, wire.add_watch(order["path"], wire.WatchMode.RECURSIVE))
        return {}

    def leave(self, order):
        """The client called `name` closes its session."""
        self._stop(self._contenders.pop(order["name"]))
        return {}

    def kill_leader(self, _):
        """As a power cut; does not wait for the next one."""
        leader = self.ensemble.leader()
        self.ensemble.kill(leader)
        return {"killed": leader}

    def kill(self, order):
        self.ensemble.kill(order["number"])
        return {}

    def pause(self, order):
        """It says nothing more, and its connections stay."""
        self.ensemble.pause(order["number"])
        return {}

    def resume(self, order):
        self.ensemble.resume(order["number"])
        return {}

    def delay_fsyncs(self, order):
        """Each fsync of the member `number` takes `ms` longer."""
        assert "ZABD_SLOW_DISK_SHIM" in os.environ, "run this through ctest, which names the shim"
        (self.ensemble[order["number"]].directory / "sync-delay").write_text(str(order["ms"]))
        return {}

    def start(self, order):
        """A killed one again; done when all serve."""
        self.ensemble.launch(order["number"])
        self.ensemble.await_all_in()
        return {"leader": self.ensemble.leader()}

    def hot_restart(self, order):
        self.ensemble[order["number"]].replace()
        return {}

    def permit_changes(self, _):
        """Everybody may change the members. Tells their lines."""
        with self._connected() as client:
            client.add_auth("digest", mixed.SUPER_AUTH.decode())
            client.set_acls("/zookeeper/config", OPEN_ACL_UNSAFE)
            return {"lines": client.get("/zookeeper/config")[0].decode().splitlines()}

    def proxy(self, order):
        """Starts nginx before the member `number`, and tells its address."""
        number = order["number"]
        directory = pathlib.Path(tempfile.mkdtemp(dir=self.ensemble[number].directory), "nginx")
        port = self._ends.enter_context(nginx.before(self.ensemble.admin_ports[number], directory))
        return {"url": f"http://{PROXY_HOST}:{port}"}

    def standalone(self, order: dict) -> dict:
        """Starts a server without an archive that everybody may read. With `purged`, its log has lost its beginning."""
        directory = pathlib.Path(tempfile.mkdtemp(dir=self.ensemble[1].directory), "standalone")
        config = {"zabd.admin.operatorToken": admin.OPERATOR, "zabd.admin.anonymousReaders": harness.HOST,
                  "zabd.log.retainMiB": 0}
        server = self._ends.enter_context(admin.admin_server(directory, config, tokens=False))
        if order.get("purged"):
            first_segment = min(directory.rglob("zabd/log/*.log"))
            for _ in range(40):     # more than two segments
                server.http("PUT", "/api/v1/raw/traffic", body=os.urandom(1_000_000))
            self.ensemble.eventually(lambda: not first_segment.exists(), "the log is not purged")
        return {"url": f"http://{harness.HOST}:{server.admin_port}"}

    def record_time(self, order):
        """A bound on time: see timings.py."""
        timings.record(order["what"], order["seconds"], order["at_most"])
        return {}

    ORDERS = {name: method for name, method in list(locals().items()) if not name.startswith("_")}

    # --- inside ---

    def _fill(self):
        for path, data in NODES.items():
            self._client.ensure_path(path)
            self._client.set(path, data.encode())
        self._client.set("/app", b"\x00\x01\xff")
        for number in range(MANY):
            self._client.create(f"/app/workers/worker-{number:04}", f"10.0.0.{number}:8080".encode())

    def _await_pages(self):
        """Until every page has all earlier writes, also of nodes that it may not read."""
        return self.set({"path": "/written", "data": ""})

    def _seen(self, number, path):
        """The zxid at which the member's page has the node's data; 0: it has no such node."""
        answer = admin.http(self.ensemble.admin_ports[number], "GET",
                            f"/api/v1/tree{admin.node_path(path)}?limit=1&linearizable=false")
        return int(answer.json()["stat"]["mzxid"], 16) if answer.status == 200 else 0

    @staticmethod
    def _acl(perms):
        names = ("create", "delete", "read", "write", "admin")
        return [make_acl("world", "anyone", **{name: name[0] in perms for name in names})]

    def _queue(self, path):
        return self._client.get_children(path) if self._client.exists(path) else []

    @staticmethod
    def _acquire(lock):
        with contextlib.suppress(Exception):       # its session ends while it waits or holds: that is the play
            lock.acquire()

    @staticmethod
    def _ignore(_):
        pass

    def _named(self, order):
        """A new one connects to `server`, if the order names one, and logs in under its name."""
        name = order["name"]
        if name not in self._contenders:
            self._contenders[name] = self._new_client(*([order["server"]] if "server" in order else []))
            self._contenders[name].add_auth("digest", f"{name}:secret")
        return self._contenders[name]

    def _new_client(self, *numbers):
        client = KazooClient(hosts=self.ensemble.hosts(*numbers), timeout=SECONDS)
        client.start(timeout=SECONDS)
        return client

    @contextlib.contextmanager
    def _connected(self):
        client = self._new_client()
        try:
            yield client
        finally:
            self._stop(client)

    @staticmethod
    def _stop(client):
        client.stop()
        client.close()

    def _end_contenders(self):
        for client in self._contenders.values():
            self._stop(client)

    def _serve(self, ends):
        stage = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                order = json.loads(self.rfile.read(int(self.headers["Content-Length"])) or b"{}")
                try:
                    name = self.path.lstrip("/")
                    own = stage.ORDERS.get(name)
                    status, answer = 200, own(stage, order) if own else getattr(stage._scenes, name)(order)
                except Exception as error:         # told to the test, which fails with it
                    status, answer = 500, {"error": repr(error)}
                body = json.dumps(answer).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer((harness.HOST, 0), Handler)
        self.url = f"http://{harness.HOST}:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        ends.callback(server.server_close)
        ends.callback(server.shutdown)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as own, Stage(pathlib.Path(own) / "stage") as running:
        print(json.dumps({**running.tell({}), "stage": running.url}, indent=2), flush=True)
        with contextlib.suppress(KeyboardInterrupt):
            threading.Event().wait()
