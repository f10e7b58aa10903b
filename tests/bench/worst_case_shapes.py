"""The two axes of `scripts/bench worst-cases`: dimensions, and operations.

A dimension makes one property of a Scene large. An operation sends its requests in terms of the Scene, so that every
operation can be run in every dimension.
"""

import dataclasses
import itertools
from collections.abc import Callable, Iterable

import harness
import keeper
import wire
from wire import Filter, Mode, Op, WatcherType, WatchMode

FRAME_BYTES = 1_000_000     # just below the default of jute.maxbuffer
SUPER_DIGEST = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="     # of super:secret
TOO_LARGE = (Op.MULTI_READ, -4)
Request = tuple[Op, bytes]


@dataclasses.dataclass
class Scene:
    """A server, and the node that the operations are about."""
    server: harness.Server
    client: wire.RawConnection
    node: str = "/n"
    missing: str = "/n/missing"
    data: bytes = b""
    acl: list[tuple[int, str, str]] = dataclasses.field(default_factory=lambda: wire.OPEN_ACL)
    batch: int = 100    # operations of a multi or a pipeline, as far as they fit into one frame
    others: list[wire.RawConnection] = dataclasses.field(default_factory=list)

    def pipeline(self, requests: Iterable[Request]) -> None:
        """Fails if the server refuses a request."""
        rest = iter(requests)
        while some := list(itertools.islice(rest, 500)):
            self.client.send_bytes(b"".join(wire.frame(wire.header(1, op) + body) for op, body in some))
            for op, _ in some:
                reply = self.client.receive_reply()
                assert reply.err in (wire.Err.OK, wire.Err.NO_NODE) or (op, reply.err) == TOO_LARGE, reply
                assert op != Op.MULTI or not reply.body.startswith(wire.int32(Op.ERROR)), "a multi has failed"
            self.client.events.clear()

    def call(self, op: Op, body: bytes = b"") -> None:
        self.pipeline([(op, body)])

    def create_all(self, paths: Iterable[str], mode: Mode = Mode.PERSISTENT) -> None:
        rest = wire.create("", flags=mode)[4:]
        for some in in_frames(paths, overhead=60):
            self.call(Op.MULTI, wire.multi([(Op.CREATE, wire.ustring(path) + rest) for path in some]))

    def times(self, *requests: Request) -> list[Request]:
        """As many rounds of these as make a batch."""
        fitting = FRAME_BYTES // sum(len(body) + 9 for _, body in requests)
        return list(requests) * max(1, min(self.batch // len(requests), fitting))


def in_frames(paths: Iterable[str], overhead: int) -> Iterable[list[str]]:
    some: list[str] = []
    size = 0
    for path in paths:
        if some and size + len(path) + overhead > FRAME_BYTES:
            yield some
            some, size = [], 0
        some.append(path)
        size += len(path) + overhead
    yield some


# --- dimensions ---


def missing_depth(scene: Scene, n: int) -> None:
    scene.missing = scene.node + "/m" * n


def depth(scene: Scene, n: int) -> None:
    """With ephemerals at the bottom."""
    scene.create_all("/n" * level for level in range(2, n + 1))
    scene.node = "/n" * n
    scene.missing = scene.node + "/missing"
    scene.create_all((f"{scene.node}/e{number}" for number in range(900)), Mode.EPHEMERAL)


def nested_watches(scene: Scene, n: int) -> None:
    depth(scene, n)
    scene.pipeline((Op.ADD_WATCH, wire.add_watch("/n" * level, WatchMode.RECURSIVE)) for level in range(1, n))


def name(scene: Scene, n: int) -> None:
    scene.node += "/" + "n" * n
    scene.missing = scene.node + "/missing"
    scene.create_all([scene.node])


def data(scene: Scene, n: int) -> None:
    scene.data = bytes(n)
    scene.call(Op.SET_DATA, wire.set_data(scene.node, scene.data))


def children(scene: Scene, n: int, mode: Mode = Mode.PERSISTENT) -> None:
    scene.create_all((f"{scene.node}/{number:07}" for number in range(n)), mode)


def contents(scene: Scene, n: int) -> None:
    """Children with data, for a listing with contents."""
    keeper.create_all(scene.client, (f"{scene.node}/{number:07}" for number in range(n)), bytes(80))


def acl(scene: Scene, n: int) -> None:
    """Only the last entry matches. The others are as long as the ids of identities()."""
    scene.acl = [(wire.PERMS_ALL, "digest", f"u:{number:030}") for number in range(n - 1)] + wire.OPEN_ACL
    scene.call(Op.SET_ACL, wire.set_acl(scene.node, scene.acl))


def identities(scene: Scene, n: int) -> None:
    """With an ACL that grows too."""
    scene.pipeline((Op.AUTH, wire.auth("digest", b"%03d:password" % number)) for number in range(n))
    acl(scene, 10 * n)


def watches(scene: Scene, n: int) -> None:
    for some in in_frames((f"{scene.node}/w{number}" for number in range(n)), overhead=4):
        scene.call(Op.SET_WATCHES, wire.set_watches(0, exist=some))


def watchers(scene: Scene, n: int) -> None:
    for _ in range(n):
        scene.others.append(wire.open_session(scene.server, timeout_ms=scene.client.session.timeout_ms))
        scene.others[-1].result(Op.ADD_WATCH, wire.add_watch(scene.node, WatchMode.PERSISTENT))
    scene.batch = 10


def multi(scene: Scene, n: int) -> None:
    scene.batch = n


# With the largest n: what a limit or one request allows. Depth, children and watchers have no limit but memory.
DIMENSIONS: dict[str, tuple[Callable[[Scene, int], None], int]] = {
    "missing-depth": (missing_depth, 490_000),
    "depth": (depth, 5000),
    "nested-watches": (nested_watches, 5000),
    "name": (name, 490_000),
    "data": (data, 990_000),
    "children": (children, 1_000_000),
    "ephemerals": (lambda scene, n: children(scene, n, Mode.EPHEMERAL), 1_000_000),
    "contents": (contents, 50_000),
    "acl": (acl, 19_000),
    "identities": (identities, 990),
    "watches": (watches, 1_000_000),
    "watchers": (watchers, 5000),
    "multi": (multi, 50_000),
}


# --- operations. Each but the last leaves the scene as it was ---


def create_and_delete(scene: Scene, op: Op = Op.CREATE2, mode: Mode = Mode.PERSISTENT) -> list[Request]:
    path = scene.node + "/new"
    body = (wire.create_ttl(path, scene.data, scene.acl, ttl_ms=10 ** 9) if op == Op.CREATE_TTL
            else wire.create(path, scene.data, scene.acl, mode))
    return [(op, body), (Op.DELETE, wire.delete(path))]


def remove_subtree(scene: Scene) -> None:
    """Its creates go one by one, so that the removal is the longest step."""
    top = scene.node + "/new"
    nodes = min(scene.batch, FRAME_BYTES // (len(top) + 20))
    scene.pipeline((Op.CREATE, wire.create(path)) for path in (top, *(f"{top}/{number}" for number in range(nodes))))
    scene.call(Op.REMOVE_RECURSIVE, wire.remove_recursive(top))


def keeper_writes(scene: Scene) -> list[Request]:
    path = scene.node + "/new"
    return [(Op.CREATE_IF_NOT_EXISTS, wire.create(path, scene.data, scene.acl)), (Op.TRY_REMOVE, wire.delete(path))]


def reads(scene: Scene, op: Op, body: Callable[[str], bytes]) -> None:
    for path in (scene.node, scene.missing):
        scene.call(op, body(path))


def watched(path: str) -> bytes:
    return wire.path_and_watch(path, True)


def add_and_remove_watch(scene: Scene) -> None:
    for op, kind in ((Op.ADD_WATCH, WatchMode.RECURSIVE), (Op.CHECK_WATCHES, WatcherType.RECURSIVE),
                     (Op.REMOVE_WATCHES, WatcherType.RECURSIVE)):
        reads(scene, op, lambda path: wire.path_and_kind(path, kind))


def set_watches(scene: Scene, kind: str) -> None:
    """On a new connection, which has missed all events."""
    paths = next(iter(in_frames((f"{scene.missing}{number}" for number in range(scene.batch)), overhead=4)))
    with wire.open_session(scene.server) as link:
        link.result(Op.SET_WATCHES2, wire.set_watches2(0, **{kind: paths}))
        link.result(Op.CLOSE_SESSION)


def clickhouse_batch(scene: Scene) -> None:
    """A block of rows, as far as the batch goes. 400 of the largest nodes fill the send buffers."""
    read = (Op.GET_DATA, wire.get_data(scene.node))
    count = min(max(400, 70_000 * scene.batch // 50_000), 16 * FRAME_BYTES // (len(read[1]) + 9))
    with keeper.connect(scene.server) as link:
        link.call(Op.MULTI_READ, wire.multi([read] * count))
        link.result(Op.CLOSE_SESSION)


def new_quota(scene: Scene) -> None:
    paths = ["/zookeeper/quota/n" + rest for rest in ("", "/zookeeper_limits", "/zookeeper_stats")]
    scene.pipeline([*((Op.CREATE, wire.create(path, b"count=-1,bytes=-1")) for path in paths),
                    *create_and_delete(scene), *((Op.DELETE, wire.delete(path)) for path in reversed(paths))])


def new_rule(scene: Scene) -> None:
    path = "/zookeeper/zabd_limits"
    with wire.open_session(scene.server) as link:
        link.call(Op.AUTH, wire.auth("digest", b"super:secret"), wire.XID_AUTH)
        link.result(Op.CREATE, wire.create(path, b"rule=watches=9000000 ephemerals=9000000 for subtree /n"))
        scene.pipeline(create_and_delete(scene, mode=Mode.EPHEMERAL))
        link.result(Op.DELETE, wire.delete(path))
        link.result(Op.CLOSE_SESSION)


def word(text: str) -> Callable[[Scene], None]:
    def ask(scene: Scene) -> None:
        with wire.RawConnection(scene.server.host, scene.server.port) as link:
            link.send_bytes(text.encode())
            while link.socket.recv(1 << 20):
                pass
    return ask


def in_multi(op: Op, requests: Callable[[Scene], list[Request]]) -> Callable[[Scene], None]:
    return lambda scene: scene.call(op, wire.multi(scene.times(*requests(scene))))


LAST = "closeSession"
OPERATIONS: dict[str, Callable[[Scene], None]] = {
    "exists": lambda s: reads(s, Op.EXISTS, watched),
    "getData": lambda s: reads(s, Op.GET_DATA, watched),
    "getChildren": lambda s: reads(s, Op.GET_CHILDREN2, watched),
    "getACL": lambda s: reads(s, Op.GET_ACL, wire.path_only),
    "getAllChildrenNumber": lambda s: reads(s, Op.GET_ALL_CHILDREN_NUMBER, wire.path_only),
    "getEphemerals": lambda s: reads(s, Op.GET_EPHEMERALS, wire.path_only),
    "sync": lambda s: reads(s, Op.SYNC, wire.path_only),
    "whoAmI": lambda s: s.call(Op.WHO_AM_I),
    "auth": lambda s: s.call(Op.AUTH, wire.auth("digest", b"user:" + s.data)),
    "addWatch": add_and_remove_watch,
    "create": lambda s: s.pipeline(create_and_delete(s)),
    "createEphemeral": lambda s: s.pipeline(create_and_delete(s, Op.CREATE, Mode.EPHEMERAL)),
    "createContainer": lambda s: s.pipeline(create_and_delete(s, Op.CREATE_CONTAINER, Mode.CONTAINER)),
    "createTTL": lambda s: s.pipeline(create_and_delete(s, Op.CREATE_TTL)),
    "setData": lambda s: s.call(Op.SET_DATA, wire.set_data(s.node, s.data)),
    "setACL": lambda s: s.call(Op.SET_ACL, wire.set_acl(s.node, s.acl)),
    "multi-check": in_multi(Op.MULTI, lambda s: [(Op.CHECK, wire.check(s.node))]),
    "multi-setData": in_multi(Op.MULTI, lambda s: [(Op.SET_DATA, wire.set_data(s.node, s.data))]),
    "multi-create": in_multi(Op.MULTI, create_and_delete),
    "multiRead-getData": in_multi(Op.MULTI_READ, lambda s: [(Op.GET_DATA, wire.get_data(s.node))]),
    "multiRead-getChildren": in_multi(Op.MULTI_READ, lambda s: [(Op.GET_CHILDREN, wire.get_children(s.node))]),
    "multiRead-watches": in_multi(Op.MULTI_READ, lambda s: [(Op.EXISTS, watched(s.missing))]),
    "multiRead-clickhouse": clickhouse_batch,
    "filteredList": lambda s: reads(s, Op.FILTERED_LIST, lambda path: wire.filtered_list(path, Filter.NOT_EPHEMERAL)),
    "listWithContents": lambda s: reads(s, Op.LIST_WITH_CONTENTS, wire.list_with_contents),
    "removeRecursive": remove_subtree,
    "multi-checkStat": in_multi(Op.MULTI, lambda s: [(Op.CHECK_STAT, wire.check_stat(s.node, [-1] * 11))]),
    "multi-checkNotExists": in_multi(Op.MULTI, lambda s: [(Op.CHECK_NOT_EXISTS, wire.check(s.missing))]),
    "multi-createIfNotExists": in_multi(Op.MULTI, keeper_writes),
    "pipeline": lambda s: s.pipeline(s.times((Op.EXISTS, wire.exists(s.node)))),
    "pipeline-after-write": lambda s: s.pipeline([(Op.SET_DATA, wire.set_data("/", b"")),
                                                  *s.times((Op.EXISTS, wire.exists(s.node)))]),
    "setWatches-exist": lambda s: set_watches(s, "exist"),
    "setWatches-persistent": lambda s: set_watches(s, "persistent"),
    "setWatches-recursive": lambda s: set_watches(s, "recursive"),
    "quota": new_quota,
    "rule": new_rule,
    **{text: word(text) for text in ("cons", "stat", "dump", "wchc", "wchp")},
    LAST: lambda s: s.call(Op.CLOSE_SESSION),
}
