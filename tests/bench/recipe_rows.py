"""The loads of `scripts/bench recipes`, the clients that run them, and how one operation's costs are counted."""

import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence

import bulk
import contestants
import harness
import http_api
import wire
from admin import OPERATOR, admin_config
from contestants import RunFailed
from http_sessions import LONG_SESSIONS
from waiting import SECONDS

DRIVERS = pathlib.Path(__file__).with_name("recipe_drivers")
JARS = ":".join(f"/usr/share/java/{name}.jar" for name in ("curator-recipes", "curator-x-discovery", "slf4j-nop"))
PATH = "/bench"

Costs = dict[str, float]    # client_us, server_us, requests, transactions, reply_bytes, per_second; as far as known


@dataclasses.dataclass(frozen=True)
class Load:
    recipe: str
    workers: int = 1
    nodes: int = 0          # entries, instances or cached nodes that are there at the start
    data_bytes: int = 100   # of each entry or cached node


@dataclasses.dataclass(frozen=True)
class Row:
    """`title` says what one operation is. A size is the value of the field `grows` of the load."""
    title: str
    load: Load
    grows: str = "workers"
    sizes: tuple[int, ...] = (10, 1000)

    def at(self, size: int) -> Load:
        return dataclasses.replace(self.load, **{self.grows: size})


# A consumer puts each entry back, so its queue keeps its length.
ROWS = {
    "free-lock": Row("lock and release without a rival", Load("lock"), sizes=(1,)),
    "lock": Row("lock: hand-over among {} contenders", Load("lock")),
    "give-up": Row("lock: the last of {} contenders gives up", Load("give-up")),
    "read-write-lock": Row("read-write lock: grant among {}, a fifth of them writers", Load("read-write-lock")),
    "semaphore": Row("semaphore of 5: lease among {} contenders", Load("semaphore")),
    "election": Row("election: new leader among {} candidates", Load("election")),
    "held": Row("is the grant held?", Load("held"), sizes=(1,)),
    "counter": Row("counter: addition, {} adding", Load("counter"), sizes=(1, 100)),
    "queue": Row("queue of 1,000: put, claim and done, {} consuming", Load("queue", nodes=1000), sizes=(1, 100)),
    "idle-queue": Row("queue of 1: the same, {} consuming", Load("queue", nodes=1), sizes=(1, 100)),
    "long-queue": Row("queue of {}: the same, 1 consuming", Load("queue"), "nodes", (100, 10_000)),
    "large-entries": Row("queue of 100: the same with {} bytes", Load("queue", nodes=100), "data_bytes", (100_000,)),
    "priority-queue": Row("priority queue of {}: put and take", Load("priority-queue"), "nodes", (100, 10_000)),
    "barrier": Row("barrier: one of {} passes", Load("barrier")),
    "double-barrier": Row("double barrier: one of {} enters and leaves", Load("double-barrier")),
    "register": Row("service: register and leave, {} at once", Load("register"), sizes=(1, 100)),
    "service-list": Row("service of {}: one instance of a listing", Load("service-list"), "nodes"),
    "service-watch": Row("service of {}: a watcher sees one join or leave", Load("service-watch"), "nodes"),
    "cache-load": Row("tree cache of {}: loading one node", Load("cache-load"), "nodes", (100, 10_000)),
    "cache-lookup": Row("tree cache of {}: lookup", Load("cache-lookup"), "nodes", (100, 10_000)),
    "large-nodes": Row("tree cache of 100: loading a node of {} bytes", Load("cache-load", nodes=100), "data_bytes",
                       (100_000,)),
}

_ALL = {row.load.recipe for row in ROWS.values()}
RECIPES_OF = {
    "zabd.hpp": _ALL - {"priority-queue"},
    "asio": _ALL,
    "curator": _ALL,
    "apache-c": {"lock", "election", "counter"},
    "zabctl": {"lock", "read-write-lock", "semaphore", "election", "register"},
    "http": {"lock", "give-up", "election", "register"},
    "etcd": {"lock", "election", "register"},
}


def first_nodes(load: Load) -> list[bytes]:
    """The requests that create them, in Curator's formats."""
    data, numbers = bytes(load.data_bytes), range(load.nodes)
    if load.recipe.endswith("queue"):
        name = "queue-100000005" if load.recipe == "priority-queue" else "queue-"
        entry = wire.int32(0x10001) + b"\1" + wire.buffer(data) + b"\2"
        below = [wire.create(f"{PATH}/{name}", entry, flags=wire.Mode.SEQUENTIAL)] * load.nodes
    elif load.recipe.startswith("cache"):       # ten children for each node
        below = [wire.create(f"{PATH}/{'/'.join(str(number))}", data) for number in numbers]
    elif load.recipe.startswith(("service", "register")):
        instance = {"name": "web", "address": "10.0.0.2", "port": 80, "serviceType": "STATIC"}
        below = [wire.create(f"{PATH}/web"),
                 *(wire.create(f"{PATH}/web/{number}", json.dumps({**instance, "id": str(number)}).encode())
                   for number in numbers)]
    else:
        return []
    return [wire.create(PATH), *below]


@dataclasses.dataclass(frozen=True)
class Server:
    address: str
    totals: Callable[[], Costs]


def totals_of(member: harness.Server) -> Costs:
    return {"server_us": contestants.cpu_seconds(member.pid) * 1e6,
            "requests": bulk.figure(member, "zk_packets_received"),
            "transactions": int(member.word("srvr").partition("Zxid: ")[2].split()[0], 16),
            "reply_bytes": bulk.figure(member, "zk_response_bytes")}


@contextlib.contextmanager
def new_server(programs: contestants.Programs, directory: pathlib.Path, client: str, load: Load) -> Iterator[Server]:
    with contextlib.ExitStack() as ends:
        if client == "etcd":
            etcd = http_api.Etcd(ends, directory)
            yield Server(f"{harness.HOST}:{etcd.port}", lambda: {
                "server_us": etcd.cpu_seconds() * 1e6,
                "transactions": int(etcd.ask(("POST", "/v3/maintenance/status", "{}"))["raftIndex"])})
            return
        http_port = harness.free_port()
        zabd = programs.start("zabd", directory, **admin_config(http_port), **LONG_SESSIONS)
        ends.callback(zabd.kill)
        with wire.open_session(zabd) as link:
            bulk.in_multis(link, wire.Op.CREATE, first_nodes(load), each=500_000 // (load.data_bytes + 200))
            link.result(wire.Op.CLOSE_SESSION)
        yield Server(f"{harness.HOST}:{http_port}" if client == "http" else zabd.address, lambda: totals_of(zabd))


@functools.cache
def curator_command(classes: pathlib.Path) -> list[str | pathlib.Path]:
    subprocess.run(["javac", "-proc:none", "-cp", JARS, "-d", classes, DRIVERS / "CuratorDriver.java"], check=True)
    return ["java", "-XX:-UseDynamicNumberOfCompilerThreads", "-cp", f"{JARS}:{classes}", "CuratorDriver"]


def command_of(programs: contestants.Programs, client: str) -> Sequence[str | pathlib.Path]:
    if client == "curator":
        return curator_command(programs.bench.with_name("classes"))
    if native := {"zabd.hpp": "simple", "asio": "asio", "apache-c": "apache"}.get(client):
        return [programs.bench.with_name(f"zabd-bench-recipes-{native}")]
    return [sys.executable, DRIVERS / "scripted.py", programs.zabctl if client == "zabctl" else client]


class Driver:
    """A process that runs a load, and stands still between the calls of run(). See recipe_drivers/workers.hpp."""

    def __init__(self, process: subprocess.Popen[bytes], client: str, server: Server) -> None:
        self._process, self._client, self._server = process, client, server
        self._await_count()
        self._before = self._totals()

    def run(self, operations: int) -> Costs:
        """Lets it do at least so many operations. Returns the costs since the last call, divided by their number."""
        assert self._process.stdin
        began = time.monotonic()
        self._process.stdin.write(b"%d\n" % operations)
        done = self._await_count()
        rate = {"per_second": done / (time.monotonic() - began)}
        before, self._before = self._before, self._totals()
        return {name: (self._before[name] - before[name]) / done for name in before} | rate

    def _await_count(self) -> int:
        assert self._process.stdout
        if not select.select([self._process.stdout], [], [], SECONDS)[0]:
            raise RunFailed(f"{self._client} has not finished within {SECONDS} s")
        if not (line := self._process.stdout.readline()):
            raise RunFailed(f"{self._client} has ended with {self._process.wait()}")
        return int(line)

    def _totals(self) -> Costs:
        is_python = self._client in ("http", "etcd")
        return self._server.totals() | ({} if is_python else {"client_us": self._cpu_seconds() * 1e6})

    def _cpu_seconds(self) -> float:
        process = pathlib.Path(f"/proc/{self._process.pid}")
        if self._client == "zabctl":        # of the children that have ended
            ticks = (process / "stat").read_text().rpartition(")")[2].split()[13:15]
            return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
        compiling_ns = sum(int((thread / "schedstat").read_text().split()[0]) for thread in self._jit_compilers)
        return float(contestants.cpu_seconds(self._process.pid) - compiling_ns / 1e9)

    @functools.cached_property
    def _jit_compilers(self) -> list[pathlib.Path]:
        compilers = []
        for thread in pathlib.Path(f"/proc/{self._process.pid}/task").iterdir():
            with contextlib.suppress(OSError):      # a thread may end meanwhile
                if "CompilerThre" in (thread / "comm").read_text():
                    compilers.append(thread)
        return compilers


@contextlib.contextmanager
def driving(programs: contestants.Programs, client: str, server: Server, load: Load) -> Iterator[Driver]:
    command = [*command_of(programs, client), server.address, load.recipe, str(load.workers), str(load.nodes)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
                          env={**os.environ, "ZABD_TOKEN": OPERATOR}, start_new_session=True) as process:
        try:
            yield Driver(process, client, server)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
