"""After most nodes are deleted, the server gives the disk space back by itself, while it serves."""

import harness
import wire
from bulk import call_all
from waiting import eventually
from wire import Op

NODES = 20_000
TIMEOUT_MS = 60_000
BYTES_PER_NODE = 2200   # in a fresh checkpoint


def data_of(number: int) -> bytes:
    return str(number).encode().ljust(1800, b"x")


def test_the_disk_returns_when_every_tenth_node_stays(only_zabd, tmp_path):
    with harness.zabd(tmp_path, tickTime=100, maxSessionTimeout=TIMEOUT_MS) as server:
        file = server.data_dir / "zabd/checkpoint/data.mdb"
        with wire.open_session(server, timeout_ms=TIMEOUT_MS) as link:
            call_all(link, Op.CREATE, [wire.create(f"/n{n}", data_of(n)) for n in range(NODES)])
        server.restart()    # so that the checkpoint has all of them
        assert file.stat().st_size >= NODES * len(data_of(0))
        with wire.open_session(server, timeout_ms=TIMEOUT_MS) as link:
            deletes = [(Op.DELETE, wire.path_and_version(f"/n{n}")) for n in range(NODES) if n % 10]
            call_all(link, Op.MULTI, [wire.multi(deletes)])
            server.await_in_log(r"info rewrote the checkpoint .* bytes_before=\d+ bytes_after=\d+")
            eventually(lambda: not (server.data_dir / "zabd/checkpoint.tmp").exists())
            assert file.stat().st_size <= 2 * NODES // 10 * BYTES_PER_NODE
            call_all(link, Op.CREATE, [wire.create("/later")])

        server.kill()
        server.start()
        with wire.open_session(server, timeout_ms=TIMEOUT_MS) as link:
            kept = range(0, NODES, 10)
            bodies = call_all(link, Op.GET_DATA, [wire.path_and_watch(f"/n{n}") for n in kept])
            assert [wire.decode_reply(Op.GET_DATA, body)[0] for body in bodies] == [data_of(n) for n in kept]
            names = link.result(Op.GET_CHILDREN, wire.path_and_watch("/"))
            assert set(names) == {"zookeeper", "later", *(f"n{n}" for n in kept)}
