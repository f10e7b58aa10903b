"""The rows of `scripts/bench distance`, and their limits. tests/bench/README.md explains them."""

import dataclasses
import functools
import itertools
import random
import statistics
import time
from collections.abc import Callable, Sequence

import wire
from degraded_client import Client
from degraded_stage import NODE, SMALL_WRITE, DegradedEnsemble, Stage
from wire import Err, Op

FAR, NEAR, LEADER, OBSERVER = 1, 2, 3, 4
FSYNC_MS = 2
LARGE_NODE, LARGE_BYTES = "/large", 100_000
PAIRS = 20
BULK_DEPTH = 64

Request = tuple[Op, bytes]
WRITE = Op.SET_DATA, SMALL_WRITE
SYNC = Op.SYNC, wire.sync("/")
LARGE_READ = Op.GET_DATA, wire.get_data(LARGE_NODE)


@dataclasses.dataclass(frozen=True)
class Layout:
    """Round trips in ms: from the leader to each follower, between the followers, and from an observer to all."""
    near: int
    far: int
    between: int
    observer: int | None = None

    def round_trips(self) -> dict[tuple[int, int], int]:
        voters = {(LEADER, NEAR): self.near, (LEADER, FAR): self.far, (NEAR, FAR): self.between}
        return voters | {(OBSERVER, voter): self.observer for voter in (FAR, NEAR, LEADER) if self.observer}

    def write_ms(self) -> float:
        return self.far + self.near + FSYNC_MS

    def planned_stop_ms(self) -> float:
        return self.far / 2 + 4 * self.between + 3 * FSYNC_MS


ZONES, REGIONS, CONTINENTS = Layout(1, 2, 2), Layout(30, 70, 150), Layout(150, 150, 150)


@dataclasses.dataclass(frozen=True)
class Row:
    title: str
    layout: Layout
    measure: Callable[[Stage], float]
    limit: float


def pipelined_ms(link: wire.RawConnection, requests: Sequence[Request]) -> float:
    frames = b"".join(wire.frame(wire.header(xid, op) + body) for xid, (op, body) in enumerate(requests, 1))
    began = time.monotonic()
    link.send_bytes(frames)
    errors = {link.receive_reply().err for _ in requests}
    assert errors == {Err.OK}, f"requests failed: {errors}"
    return (time.monotonic() - began) * 1000


def warm_up(ensemble: DegradedEnsemble) -> None:
    """Creates the nodes, and gives the JVM's compiler its work."""
    with wire.open_session(ensemble[FAR]) as link:
        link.result(Op.CREATE, wire.create(NODE))
        link.result(Op.CREATE, wire.create(LARGE_NODE, bytes(LARGE_BYTES)))
        for _ in range(4):
            pipelined_ms(link, [WRITE] * 500 + [LARGE_READ] * 10 + [SYNC])
        link.result(Op.CLOSE_SESSION)


def median_ms(requests: Sequence[Request], stage: Stage) -> float:
    times: list[float] = []
    with wire.open_session(stage.ensemble[FAR]) as link:
        while len(times) < 3 or sum(times) < 3000:
            times.append(pipelined_ms(link, requests))
        link.result(Op.CLOSE_SESSION)
    return statistics.median(times)


def keep_timing(stage: Stage, member: int, request: Request) -> list[float]:
    """Starts a client that repeats the request. The list grows by the ms until each success, with any reconnects."""
    times: list[float] = []

    def call(client: Client) -> None:
        time.sleep(random.uniform(0, 0.04))     # or the clients would fall into step
        began = time.monotonic()
        while client.call(*request).err != Err.OK:
            pass
        times.append((time.monotonic() - began) * 1000)
    stage.keep(stage.client(member, roams=False), call, pause_seconds=0)
    return times


def sync_beside_others(stage: Stage) -> float:
    keep_timing(stage, LEADER, WRITE)
    for member in (LEADER, NEAR) * 2:
        keep_timing(stage, member, SYNC)
    one, other = keep_timing(stage, FAR, SYNC), keep_timing(stage, FAR, SYNC)
    time.sleep(4)
    return statistics.median(one + other)


def planned_stop(stage: Stage) -> float:
    writers = [keep_timing(stage, member, WRITE) for member in (NEAR, FAR)]
    time.sleep(1)
    stage.ensemble.stop(LEADER)
    before = [len(times) for times in writers]
    stage.ensemble.eventually(lambda: all(len(times) >= count + 3 for times, count in zip(writers, before)),
                              "writes do not resume")
    return max(itertools.chain(*writers))


def bulk_writes(stage: Stage) -> float:
    body = wire.set_data(LARGE_NODE, bytes(LARGE_BYTES))

    def refill(client: Client) -> None:
        client.send(Op.SET_DATA, body)
        client.drain(BULK_DEPTH - 1)
    writer = stage.client(FAR, roams=False)
    stage.keep(writer, refill, pause_seconds=0)
    time.sleep(20)      # TCP's windows open, and the JVM compiles
    before, began = writer.successes, time.monotonic()
    time.sleep(6)
    return (writer.successes - before) / (time.monotonic() - began)


def observer_backlog(stage: Stage) -> float:
    """The leader is asked whether the session has survived, because the observer is far behind."""
    stage.ensemble.throttle(OBSERVER, megabits=2)
    reader, writer = stage.client(OBSERVER, timeout_seconds=10, roams=False), stage.client(LEADER)
    assert reader.call(Op.CREATE, wire.create("/reader", flags=wire.Mode.EPHEMERAL)).err == Err.OK
    stage.keep(reader, lambda client: client.call(Op.GET_DATA, wire.get_data(NODE)))
    for _ in range(100):
        writer.send(Op.SET_DATA, wire.set_data(LARGE_NODE, bytes(10_000)), count=10)
        writer.idle(0.1)
    writer.idle(20)
    lost = writer.call(Op.EXISTS, wire.exists("/reader")).err == Err.NO_NODE
    assert writer.successes >= 1000, "writes failed"
    return int(lost)


def pairs(second: Request) -> Callable[[Stage], float]:
    return functools.partial(median_ms, [WRITE, second] * PAIRS)


# Neighbours with the same layout share an ensemble. So a row that leaves it changed comes last among them.
ROWS = {
    "zones": Row("zones: 20 pipelined pairs of write and sync, ms", ZONES, pairs(SYNC), ZONES.write_ms()),
    "write": Row("regions: a write, ms", REGIONS, functools.partial(median_ms, [WRITE]), REGIONS.write_ms()),
    "write-sync": Row("regions: 20 pipelined pairs of write and sync, ms", REGIONS, pairs(SYNC), REGIONS.write_ms()),
    "write-read": Row("regions: 20 pipelined pairs of write and 100 kB read, ms", REGIONS, pairs(LARGE_READ),
                      REGIONS.write_ms()),
    "sync": Row("regions: a sync, ms", REGIONS, functools.partial(median_ms, [SYNC]), REGIONS.far),
    "busy-sync": Row("regions: a sync beside other clients, ms", REGIONS, sync_beside_others, REGIONS.far),
    "stop": Row("regions: longest write at a planned stop of the leader, ms", REGIONS, planned_stop,
                REGIONS.planned_stop_ms()),
    "observer": Row("regions: sessions lost at an observer with a backlog", dataclasses.replace(REGIONS, observer=150),
                    observer_backlog, 0),
    "bulk": Row("all links 150 ms: writes of 100 kB per second", CONTINENTS, bulk_writes,
                BULK_DEPTH * 1000 / CONTINENTS.write_ms()),
}
