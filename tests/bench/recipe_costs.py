#!/usr/bin/python3
"""What one operation of each recipe costs through zabd's four interfaces, beside Curator, Apache's C client and etcd.

It ends with the rows that are behind a peer or cost more than half of the best, and with the growth of a hand-over.
The exit code is 1 if one of zabd's own rows cannot be completed. The row regions needs root.

    scripts/bench recipes --rows lock,election --clients asio,curator
"""

import argparse
import math
import os
import pathlib
import signal
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "e2e"))

import contestants  # noqa: E402
import distance  # noqa: E402
import namespaces  # noqa: E402
from distance_rows import FAR, REGIONS  # noqa: E402
from http_sessions import allow_all_open_files  # noqa: E402
from recipe_rows import RECIPES_OF, ROWS, Costs, Load, Server, driving, new_server, totals_of  # noqa: E402

COLUMNS = {"client_us": "client µs", "server_us": "server µs", "requests": "requests", "transactions": "transactions",
           "reply_bytes": "reply bytes", "per_second": "per second"}
PEERS = {"zabd.hpp": ("curator", "apache-c"), "asio": ("curator", "apache-c"), "zabctl": (), "http": ("etcd",)}
NOISE = 1.1
CROWD = 100     # more workers than these need not all have a turn in a run
HAND_OVERS = ("lock", "read-write-lock", "semaphore", "election")
DISTANT = "regions: hand-over among 10 contenders"

Table = dict[str, dict[str, Costs]]     # by title and client. A run that was not completed has no costs


def title_of(name: str, size: int) -> str:
    return ROWS[name].title.format(f"{size:,}")


def await_rivals(server: Server) -> None:
    """While the first holder stands still, the others enter the queue."""
    before = None
    while before != (before := server.totals()["transactions"]):
        time.sleep(0.2)


def measure(client: str, server: Server, load: Load, arguments: argparse.Namespace) -> Costs:
    at_least = min(load.workers, CROWD)
    try:
        with driving(arguments.programs, client, server, load) as driver:
            if load.workers > CROWD:
                await_rivals(server)
            rate = driver.run(at_least)["per_second"]
            warm = time.monotonic() + (arguments.jvm_seconds if client == "curator" else arguments.seconds / 4)
            while time.monotonic() < warm:
                rate = driver.run(math.ceil(rate * arguments.seconds / 8))["per_second"]
            return driver.run(max(at_least, math.ceil(rate * arguments.seconds)))
    except contestants.RunFailed as failure:
        print(failure, file=sys.stderr)
        return {}


def runs(arguments: argparse.Namespace) -> Iterator[tuple[str, str, Costs]]:
    for name in (name for name in arguments.rows if name in ROWS):
        for size in ROWS[name].sizes[:1 if arguments.quick else None]:
            load = ROWS[name].at(size)
            for client in (client for client in arguments.clients if load.recipe in RECIPES_OF[client]):
                with (tempfile.TemporaryDirectory(prefix="zabd-recipes-", dir=arguments.data) as directory,
                      new_server(arguments.programs, pathlib.Path(directory), client, load) as server):
                    yield title_of(name, size), client, measure(client, server, load, arguments)
    if "regions" in arguments.rows:
        os.environ["ZABD_BINARY"] = str(arguments.programs.zabd)
        os.environ["ZABD_SLOW_DISK_SHIM"] = str(arguments.build.resolve() / "tests/e2e/libzabd_slow_disk_shim.so")
        for client in (client for client in arguments.clients if client in ("zabd.hpp", "asio", "curator")):
            with distance.running(REGIONS, "zabd", None) as ensemble:
                server = Server(ensemble[FAR].address, lambda: totals_of(ensemble[FAR]))
                yield DISTANT, client, measure(client, server, Load("lock", workers=10), arguments)


def cell(figure: float | None) -> str:
    if figure is None:
        return "-"
    return f"{figure:,.0f}" if figure >= 100 else "0" if figure < 0.0001 else f"{figure:.3g}"


def times_the_best(own: Costs, peers: Sequence[Costs]) -> dict[str, float]:
    """Above 1 is worse. What the server does beside a recipe that sends it nothing is not compared."""
    columns = ["client_us", "server_us", "transactions"] if own.get("requests", 0) > 0.001 else ["client_us"]
    ratios = {name: own[name] / best for name in columns
              if name in own and (best := min(peer[name] for peer in peers)) > 0}
    return ratios | {"per_second": max(peer["per_second"] for peer in peers) / own["per_second"]}


def findings(table: Table) -> Iterator[str]:
    behind, above_half = [], []
    for title, row in table.items():
        for client, own in row.items():
            peers = [row[peer] for peer in PEERS.get(client, ()) if row.get(peer)]
            if not own or not peers or title == DISTANT:
                continue
            ratios = times_the_best(own, peers)
            cpu = "server_us" if client == "http" else "client_us"
            if worse := [f"{COLUMNS[name]} {ratio:.1f} x" for name, ratio in ratios.items() if ratio > NOISE]:
                behind.append(f"- {title}, {client}: {', '.join(worse)}")
            elif ratios[cpu] > 0.5:
                above_half.append(f"- {title}, {client}: {COLUMNS[cpu]} {ratios[cpu]:.2f} x")
    yield from ["", "Behind the best peer:", *(behind or ["- none"])]
    yield from ["", "Not behind, but above half of the best peer's CPU time:", *(above_half or ["- none"])]
    yield from ["", "A hand-over among 1,000 contenders, in times that among 10 (the goal is 1.3):"]
    for name in HAND_OVERS:
        few, many = (table.get(title_of(name, size), {}) for size in ROWS[name].sizes)
        for client in (client for client in PEERS if few.get(client) and many.get(client)):
            yield f"- {name}, {client}: " + ", ".join(f"{COLUMNS[cpu]} {many[client][cpu] / few[client][cpu]:.2f} x"
                                                      for cpu in ("client_us", "server_us") if cpu in few[client])
    if DISTANT in table:
        yield from ["", f"A hand-over across regions, where one write takes at least {REGIONS.write_ms()} ms:"]
        yield from (f"- {client}: {1000 / own['per_second']:.0f} ms" for client, own in table[DISTANT].items() if own)


def parse(words: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    lists = {"rows": [*ROWS, "regions"], "clients": list(RECIPES_OF)}
    for option, names in lists.items():
        parser.add_argument(f"--{option}", type=lambda text: text.split(","),
                            help=f"with commas; default: all of {', '.join(names)}")
    parser.add_argument("--quick", action="store_true", help="only the usual sizes, briefly, and not across regions")
    parser.add_argument("--seconds", type=float, help="of each run; default: 0.5")
    parser.add_argument("--jvm-seconds", type=float, help="of Curator's warm-up; default: 2")
    parser.add_argument("--build", metavar="DIR", type=pathlib.Path, default=ROOT / "build" / "optimized",
                        help="measure the programs of this build directory, and build nothing")
    parser.add_argument("--data", metavar="DIR", default="/dev/shm", help="for the servers' files; default: /dev/shm")
    arguments = parser.parse_args(words)
    for option, names in lists.items():
        if unknown := [name for name in getattr(arguments, option) or [] if name not in names]:
            parser.error(f"--{option}: '{unknown[0]}' is none of {', '.join(names)}")
    arguments.rows = arguments.rows or list(ROWS if arguments.quick else lists["rows"])
    arguments.clients = arguments.clients or lists["clients"]
    arguments.seconds = arguments.seconds or (0.1 if arguments.quick else 0.5)
    arguments.jvm_seconds = arguments.jvm_seconds or (0.1 if arguments.quick else 2)
    arguments.programs = contestants.Programs(arguments.build.resolve())
    if "regions" in arguments.rows and not namespaces.available():
        print("the row regions is left out: it needs root and iproute2", file=sys.stderr)
        arguments.rows.remove("regions")
    return arguments


def main(words: Sequence[str] | None = None) -> int:
    arguments = parse(words)
    allow_all_open_files()
    table: Table = {}
    print(f"| one operation | client | {' | '.join(COLUMNS.values())} |\n| --- | --- |{len(COLUMNS) * ' ---: |'}")
    for title, client, costs in runs(arguments):
        table.setdefault(title, {})[client] = costs
        cells = [cell(costs.get(name)) for name in COLUMNS] if costs else ["**not completed**"]
        print("|", " | ".join([title, client, *cells]), "|", flush=True)
    print(*findings(table), sep="\n")
    return 0 if all(costs for row in table.values() for client, costs in row.items() if client in PEERS) else 1


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)       # clean up, as after Ctrl-C
    sys.exit(main())
