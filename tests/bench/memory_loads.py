"""The loads of the memory soak. Each draws its sizes and its member, runs, and returns what it has done."""

import contextlib
import itertools
import socket
import time
from collections.abc import Callable
from random import Random

import wire
from admin_ensemble import AdminEnsemble
from bulk import figure
from wire import Err, Op

SIZES = (100, 300, 1000, 1500, 4096, 6000, 20_000, 200_000)
LARGE = bytes(1_000_000)
FLOOD_SECONDS = 4


def write(link: wire.RawConnection, op: Op, bodies: list[bytes]) -> bool:
    """In one multi. False: the server has no memory for it."""
    reply = link.call(Op.MULTI, wire.multi([(op, body) for body in bodies]))
    if reply.err == Err.OK and not reply.body.startswith(wire.int32(Op.ERROR)):
        return True
    assert reply.err == Err.SYSTEM_ERROR or wire.int32(Err.SYSTEM_ERROR) * 2 in reply.body, reply
    return False


def per_multi(size: int) -> int:
    return 500_000 // (size + 200)


def flood(sockets: list[socket.socket], stream: bytes) -> None:
    """Sends `stream` on all of them, as far as the server takes it in FLOOD_SECONDS. Reads nothing, and closes them."""
    unsent = {one: memoryview(stream) for one in sockets}
    for one in sockets:
        one.setblocking(False)
        one.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 128 << 10)
    end = time.monotonic() + FLOOD_SECONDS
    while time.monotonic() < end:
        for one, rest in unsent.items():
            with contextlib.suppress(BlockingIOError, ConnectionError):
                unsent[one] = rest[one.send(rest):]
        time.sleep(0.05)
    for one in sockets:
        one.close()


class Soak:
    def __init__(self, ensemble: AdminEnsemble) -> None:
        self._ensemble = ensemble
        self._nodes: list[str] = []
        self._names = (f"/n{number}" for number in itertools.count())
        with self._session() as link:
            link.result(Op.CREATE, wire.create("/large", LARGE))
            link.result(Op.CREATE, wire.create("/middle", LARGE[:60_000]))

    def tree_fraction(self) -> float:
        leader = self._ensemble[self._ensemble.await_all_in()]
        return figure(leader, "zk_zabd_tree_memory_bytes") / figure(leader, "zk_zabd_tree_memory_max_bytes")

    def replace(self, random: Random) -> str:
        """Deletes in random order, which leaves no page free, and only as much as the new nodes need."""
        size, kept = random.choice(SIZES), random.choice((0.1, 0.3, 0.5))
        random.shuffle(self._nodes)
        cut = int(len(self._nodes) * kept)
        self._nodes, old = self._nodes[:cut], self._nodes[cut:]
        at_once = min(len(old) // 50 + 1, 5000)
        with self._session() as link:
            while True:
                paths = list(itertools.islice(self._names, per_multi(size)))
                if write(link, Op.CREATE, [wire.create(path, LARGE[:size]) for path in paths]):
                    self._nodes += paths
                elif old:
                    assert write(link, Op.DELETE, [wire.delete(path) for path in old[-at_once:]])
                    del old[-at_once:]
                else:
                    return f"nodes of {size} B replace {1 - kept:.0%} of the tree"

    def resize(self, random: Random) -> str:
        """Half of the nodes shrink, and the others grow into that room."""
        size = random.choice(SIZES)
        random.shuffle(self._nodes)
        with self._session() as link:
            for paths, data in (self._nodes[::2], LARGE[:10]), (self._nodes[1::2], LARGE[:size]):
                each = per_multi(len(data))
                for begin in range(0, len(paths), each):
                    if not write(link, Op.SET_DATA, [wire.set_data(path, data) for path in paths[begin:begin + each]]):
                        break
        return f"nodes change to 10 B and {size} B"

    def readers(self, random: Random) -> str:
        path = random.choice(("/large", "/middle"))
        return self._flood(random, Op.GET_DATA, wire.get_data(path), f"get {path} and do not read")

    def writers(self, random: Random) -> str:
        path, size = random.choice((("/large", len(LARGE)), ("/middle", 60_000)))
        return self._flood(random, Op.SET_DATA, wire.set_data(path, LARGE[:size]), f"pipeline sets of {size} B")

    def watches(self, random: Random) -> str:
        prefix = "/" + "w" * random.choice((10, 1000))
        with self._session(self._any(random)) as link:
            for first in itertools.count(0, 200):
                sent = [link.send(Op.EXISTS, wire.exists(f"{prefix}{n}", True)) for n in range(first, first + 200)]
                if Err.SYSTEM_ERROR in [link.receive_reply().err for _ in sent]:
                    break
        return f"{first} watches, until one is refused"

    def uploads(self, random: Random) -> str:
        number = self._any(random)
        address = (self._ensemble[number].host, self._ensemble.admin(number).admin_port)
        head = b"PUT /api/v1/nodes/large HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2000001\r\n\r\n"
        flood([socket.create_connection(address) for _ in range(200)], head + 2 * LARGE)
        return f"200 unfinished HTTP uploads to member {number}"

    def snapshot(self, random: Random) -> str:
        leader, followers = self._ensemble.await_roles()
        number = random.choice(sorted(followers))
        snapshots = self._ensemble[leader].log_text().count("SNAP")
        self._ensemble.kill(number)
        self.replace(random)
        with self._session() as link:
            for _ in range(400):
                link.result(Op.SET_DATA, wire.set_data("/large", LARGE))
        self._ensemble.launch(number)
        self._ensemble.await_all_in(timeout=300)
        way = "a snapshot" if self._ensemble[leader].log_text().count("SNAP") > snapshots else "the log"
        return f"member {number} returns by {way}"

    def stall(self, random: Random) -> str:
        _, followers = self._ensemble.await_roles()
        number = random.choice(sorted(followers))
        with self._session() as link:
            self._ensemble.pause(number)
            for _ in range(random.choice((60, 300))):
                link.result(Op.SET_DATA, wire.set_data("/large", LARGE))
        self._ensemble.resume(number)
        self._ensemble.await_converged(node_by_node=False)
        return f"member {number} stalls, and catches up"

    def hot_restart(self, random: Random) -> str:
        number = self._any(random)
        self._ensemble[number].replace()
        return f"hot restart of member {number}"

    def _any(self, random: Random) -> int:
        return int(random.choice(self._ensemble.voters))

    def _session(self, number: int | None = None) -> wire.RawConnection:
        link: wire.RawConnection = wire.open_session(self._ensemble[number or self._ensemble.await_all_in()])
        return link

    def _flood(self, random: Random, op: Op, body: bytes, doing: str) -> str:
        number, clients = self._any(random), random.choice((200, 2000))
        request = wire.frame(wire.header(1, op) + body)
        flood([self._session(number).socket for _ in range(clients)], request * ((4 << 20) // len(request)))
        return f"{clients} clients of member {number} {doing}"


LOADS: dict[str, Callable[[Soak, Random], str]] = {load.__name__: load for load in (
    Soak.replace, Soak.resize, Soak.readers, Soak.writers, Soak.watches, Soak.uploads, Soak.snapshot, Soak.stall,
    Soak.hot_restart)}
