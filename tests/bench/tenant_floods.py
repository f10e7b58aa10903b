#!/usr/bin/python3
"""The p99 of a tenant's reads and writes: alone, and while a neighbour floods within its limits.

The goal is that no flood more than doubles either. A run takes about 80 s, and needs an idle machine.

    scripts/bench tenants --requests 20000 --floods reads,writes
"""

import argparse
import base64
import dataclasses
import hashlib
import multiprocessing
import pathlib
import sys
import tempfile
import time
from multiprocessing.connection import Connection

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import contestants  # noqa: E402
import harness  # noqa: E402
import wire  # noqa: E402
from heavy_clients import Broken, HeavyClients, request  # noqa: E402
from waiting import SECONDS  # noqa: E402
from wire import Err, Op  # noqa: E402

RATIO_MAX = 2
CONNECTIONS = 4
PAUSE_SECONDS = 0.001
BURST_SECONDS = 0.4     # a tenant may use a second's worth at once, which takes less than this
VALUE = bytes(100)
LARGE = bytes(200_000)
OWN, SMALL_NODE, LARGE_NODE = "/quiet/node", "/noisy/small", "/noisy/large"


@dataclasses.dataclass(frozen=True)
class Flood:
    title: str
    requests: list[bytes]       # that each connection keeps sending
    refused: bool = False


_WRITE = request(Op.SET_DATA, wire.set_data(SMALL_NODE, VALUE))
_WATCH = request(Op.GET_DATA, wire.get_data(SMALL_NODE, True))
_REFUSED = [request(Op.GET_DATA, wire.get_data(OWN)), request(Op.SET_DATA, wire.set_data(OWN, VALUE))]
FLOODS = {
    "reads": Flood("reads of 100 B", [request(Op.GET_DATA, wire.get_data(SMALL_NODE))] * 32),
    "large-reads": Flood("reads of 200 KB", [request(Op.GET_DATA, wire.get_data(LARGE_NODE))] * 2),
    "writes": Flood("writes of 100 B", [_WRITE] * 32),
    "watches": Flood("watches, and writes that fire them", [_WATCH, _WRITE] * 16),
    "refused": Flood("refused reads and writes", _REFUSED * 16, refused=True),
}


@dataclasses.dataclass
class Samples:
    reads: list[float] = dataclasses.field(default_factory=list)
    writes: list[float] = dataclasses.field(default_factory=list)
    flood_requests: int = 0
    flood_seconds: float = 0


def login(user: str) -> bytes:
    return wire.auth("digest", f"{user}:secret".encode())


def digest(user: str) -> str:
    return f"{user}:{base64.b64encode(hashlib.sha1(f'{user}:secret'.encode()).digest()).decode()}"


def session(server: harness.Server, user: str) -> wire.RawConnection:
    link = wire.open_session(server)
    link.call(Op.AUTH, login(user), wire.XID_AUTH)
    return link


def add_tenants(server: harness.Server, limits: str) -> None:
    with session(server, "super") as link:
        for name, more in (("quiet", ""), ("noisy", limits)):
            record = f"subtree=/{name}\nwrite=digest:{digest(name)}\n{more}"
            link.result(Op.CREATE, wire.create(f"/zookeeper/zabd_tenants/{name}", record.encode()))
            link.result(Op.CREATE, wire.create(f"/{name}"))
        for path, data in ((OWN, VALUE), (SMALL_NODE, VALUE), (LARGE_NODE, LARGE)):
            link.result(Op.CREATE, wire.create(path, data))


def keep_flooding(address: tuple[str, int], flood: Flood, control: Connection) -> None:
    """Reports when its first burst is over, and at the next message the requests and seconds since then."""
    heavy = HeavyClients(address, SECONDS)
    clients = heavy.open(CONNECTIONS)
    heavy.call(clients, [request(Op.AUTH, login("noisy"))])
    batch = CONNECTIONS * len(flood.requests)

    def send(until: float) -> tuple[int, float]:
        began, sent = time.monotonic(), 0
        while not sent or (time.monotonic() < began + until and not control.poll()):
            heavy.ask(clients, flood.requests)
            errors = [error for client in clients for error in client.errors]
            if heavy.disconnections or errors != ([Err.NO_AUTH] * batch if flood.refused else []):
                raise Broken(f"{flood.title}: {heavy.disconnections} disconnections, errors {set(errors)}")
            for client in clients:
                client.errors.clear()
            sent += batch
        return sent, time.monotonic() - began

    send(BURST_SECONDS)
    control.send(None)
    control.send(send(float("inf")))
    for client in clients:
        heavy.close_session(client)
    heavy.wait(clients)


def measure(link: wire.RawConnection, seconds: float, samples: Samples) -> None:
    calls = ((Op.GET_DATA, wire.get_data(OWN), samples.reads), (Op.SET_DATA, wire.set_data(OWN, VALUE), samples.writes))
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for op, body, times in calls:
            time.sleep(PAUSE_SECONDS)
            began = time.perf_counter()
            reply = link.call(op, body)
            times.append(time.perf_counter() - began)
            if reply.err:
                raise Broken(f"the quiet tenant got the error {reply.err}")


def measure_beside(flood: Flood, link: wire.RawConnection, options: argparse.Namespace, samples: Samples) -> None:
    ours, theirs = multiprocessing.Pipe()
    neighbour = multiprocessing.Process(target=keep_flooding, daemon=True,
                                        args=(link.socket.getpeername(), flood, theirs))
    neighbour.start()
    theirs.close()
    ours.recv()
    measure(link, options.seconds, samples)
    ours.send(None)
    requests, seconds = ours.recv()
    samples.flood_requests += requests
    samples.flood_seconds += seconds
    neighbour.join()


def p99_ms(times: list[float]) -> float:
    return 1000 * sorted(times)[len(times) * 99 // 100]


def line(flood: Flood, beside: Samples, alone: Samples) -> str:
    pairs = [(p99_ms(beside.reads), p99_ms(alone.reads)), (p99_ms(beside.writes), p99_ms(alone.writes))]
    met = all(ms <= RATIO_MAX * usual for ms, usual in pairs)
    cells = [flood.title, f"{beside.flood_requests / beside.flood_seconds:,.0f}",
             *(f"{ms:.2f} ({ms / usual:.1f} x)" for ms, usual in pairs),
             "yes" if met else "**no**"]
    return f"| {' | '.join(cells)} |"


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--floods", type=lambda text: text.split(","), default=list(FLOODS),
                        help=f"with commas; default: all of {', '.join(FLOODS)}")
    parser.add_argument("--requests", type=int, default=2000, help="the neighbour's, per second; default: %(default)s")
    parser.add_argument("--bytes", type=int, default=10_000_000, help="the same for bytes; default: %(default)s")
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--seconds", type=float, default=3, help="of each row in a round; default: %(default)s")
    parser.add_argument("--silence", type=int, metavar="MS", help="zabd.silenceMs, for a machine that stalls")
    options = parser.parse_args()
    if unknown := [name for name in options.floods if name not in FLOODS]:
        parser.error(f"no flood is called '{unknown[0]}': choose from {', '.join(FLOODS)}")
    if min(options.requests, options.bytes, options.rounds, options.seconds) <= 0:
        parser.error("the limits, --rounds and --seconds must be above 0")
    return options


def main() -> None:
    options = parse()
    config = {"zabd.firstTenants": "first", "DigestAuthenticationProvider.superDigest": digest("super"),
              "zabd.silenceMs": options.silence}
    alone, beside = Samples(), {name: Samples() for name in options.floods}
    with (tempfile.TemporaryDirectory(prefix="zabd-tenants-") as directory,
          contestants.ensemble(directory, "zabd", config) as ensemble):
        leader = ensemble[ensemble.await_all_in()]
        add_tenants(leader, f"requests={options.requests}\nbytes={options.bytes}")
        with session(leader, "quiet") as link:
            measure(link, min(1, options.seconds), Samples())
            for _ in range(options.rounds):
                measure(link, options.seconds, alone)
                for name, samples in beside.items():
                    measure_beside(FLOODS[name], link, options, samples)
    print("| the neighbour sends | requests/s | p99 of reads, ms | p99 of writes, ms | goal met |",
          "| --- | ---: | ---: | ---: | --- |",
          f"| nothing | 0 | {p99_ms(alone.reads):.2f} | {p99_ms(alone.writes):.2f} | - |",
          *(line(FLOODS[name], samples, alone) for name, samples in beside.items()), sep="\n")


if __name__ == "__main__":
    main()
