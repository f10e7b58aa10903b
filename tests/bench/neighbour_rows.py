"""What the heavy clients of `scripts/bench neighbours` do: one function for each row, and the sizes."""

import itertools
import re
from collections.abc import Iterable, Iterator
from functools import partial

import wire
from heavy_clients import Broken, Client, request
from neighbour_stage import Arrived, Options, Row, Stage
from wire import Mode, Op

BATCH = 1000        # operations of a multi, and paths of a setWatches
PARENT = "/heavy"
LARGE_BYTES = 200_000
LARGE_NODES_MAX = 600       # further reads repeat them, so that the tree stays at 120 MB
SHARED_PATHS = 200
FILL_BYTES = 20_000
FILL_AT_ONCE = 50
WATCH_COUNT = "zk_watch_count"

# --- set-ups ---


def batches(items: Iterable) -> Iterator[list]:
    left = iter(items)
    while batch := list(itertools.islice(left, BATCH)):
        yield batch


def paths(count: int) -> Iterator[str]:
    """Of equal length and in no order, as names made of UUIDs are."""
    return (f"{PARENT}/n-{number * 0x9E3779B97F4A7C15 % 2**64:016x}" for number in range(count))


def create_children(stage: Stage, count: int, mode: Mode = Mode.PERSISTENT) -> Client:
    """Returns the client that has created them."""
    owner, = stage.clients.open(1)
    stage.clients.call([owner], [request(Op.CREATE, wire.create(PARENT))])
    tail = wire.create("", flags=mode)[4:]      # encoded once: all that follows the path
    stage.clients.call([owner], (request(Op.MULTI, wire.multi((Op.CREATE, wire.ustring(path) + tail) for path in batch))
                                 for batch in batches(paths(count))))
    return owner


def watch_requests(count: int) -> list[bytes]:
    """They watch for nodes that do not exist, so the tree stays empty."""
    return [request(Op.SET_WATCHES, wire.set_watches(0, exist=batch)) for batch in batches(paths(count))]


def open_watchers(stage: Stage, clients: int, watches_each: int) -> list[Client]:
    watchers = stage.clients.open(clients)
    stage.clients.call(watchers, watch_requests(watches_each))
    if (count := stage.await_figure(WATCH_COUNT, clients * watches_each)) != clients * watches_each:
        raise Broken(f"the server has {count} of {clients * watches_each} watches")
    return watchers


def open_recursive_watchers(stage: Stage, count: int) -> list[Client]:
    watchers = stage.clients.open(count)
    stage.clients.call(watchers, [request(Op.ADD_WATCH, wire.add_watch(PARENT, wire.WatchMode.RECURSIVE))])
    return watchers


# --- rows ---


def end_session(stage: Stage, ephemerals: int) -> Arrived:
    owner = create_children(stage, ephemerals, Mode.EPHEMERAL)
    reader, = stage.clients.open(1)
    stage.begin()
    stage.clients.close_session(owner)
    stage.clients.wait([owner])
    stage.clients.call([reader], [request(Op.EXISTS, wire.exists(PARENT))])
    return Arrived(ephemerals - wire.Decoder(reader.body).stat().num_children, ephemerals, "deletions")


def read_large_nodes(stage: Stage, reads: int) -> Arrived:
    reader = create_children(stage, 0)
    nodes = list(paths(min(reads, LARGE_NODES_MAX)))
    stage.clients.call([reader], (request(Op.CREATE, wire.create(path, bytes(LARGE_BYTES))) for path in nodes))
    requests = [request(Op.GET_DATA, wire.get_data(nodes[number % len(nodes)])) for number in range(reads)]
    stage.begin()
    return Arrived(stage.clients.ask([reader], requests), reads, "answers")


def ask_about_children(stage: Stage, children: int, clients: int, requests: list[bytes]) -> Arrived:
    """Each answer must start with the number of children."""
    create_children(stage, children)
    readers = stage.clients.open(clients)
    stage.begin()
    stage.clients.ask(readers, requests)
    answers = sum(reader.answers for reader in readers if reader.body.startswith(wire.int32(children)))
    return Arrived(answers, clients * len(requests), "answers")


def fan_out(stage: Stage, nodes: int, clients: int) -> Arrived:
    owner = create_children(stage, nodes, Mode.EPHEMERAL)
    watchers = open_recursive_watchers(stage, clients)
    for watcher in watchers:
        watcher.events_due = nodes
    stage.begin()
    stage.clients.close_session(owner)
    stage.clients.wait([owner, *watchers])
    return Arrived(sum(watcher.events for watcher in watchers), nodes * clients, "events")


def come_back(stage: Stage, clients: int, writes: int) -> Arrived:
    writer = create_children(stage, 0)
    stage.clients.call([writer], [request(Op.CREATE, wire.create("/busy"))])
    watchers = open_recursive_watchers(stage, clients)
    again = request(Op.SET_WATCHES2, wire.set_watches2(watchers[-1].zxid, recursive=[PARENT]))
    stage.clients.drop(watchers)
    sets = batches(itertools.repeat((Op.SET_DATA, wire.set_data("/busy", b"x")), writes))
    stage.clients.call([writer], (request(Op.MULTI, wire.multi(batch)) for batch in sets))
    stage.clients.call([writer], [request(Op.SET_DATA, wire.set_data(PARENT, b"missed"))])
    stage.begin()
    stage.clients.connect(watchers)
    # A missed event comes before any newer answer. ZooKeeper sends none, so a wait for the event itself would not end.
    stage.clients.ask(watchers, [again, request(Op.EXISTS, wire.exists(PARENT))])
    return Arrived(sum(watcher.events for watcher in watchers), clients, "events")


def drop_watchers(stage: Stage, clients: int, watches_each: int) -> Arrived:
    watchers = open_watchers(stage, clients, watches_each)
    stage.begin()
    stage.clients.drop(watchers)
    return Arrived(clients * watches_each - stage.await_figure(WATCH_COUNT, 0), clients * watches_each, "removals")


def summarise_watches(stage: Stage, watches: int) -> Arrived:
    open_watchers(stage, 1, watches)
    stage.begin()
    total = re.search(rb"Total watches:(\d+)", stage.word("wchs"))
    return Arrived(int(total[1]) if total else 0, watches, "watches")


def list_watches(stage: Stage, watches: int) -> Arrived:
    open_watchers(stage, 1, watches)
    stage.begin()
    return Arrived(stage.word("wchp").count(f"{PARENT}/".encode()), watches, "paths")


def list_ephemerals(stage: Stage, ephemerals: int) -> Arrived:
    create_children(stage, ephemerals, Mode.EPHEMERAL)
    stage.begin()
    return Arrived(stage.word("dump").count(f"{PARENT}/".encode()), ephemerals, "paths")


def grow_watches(stage: Stage, watches: int) -> Arrived:
    watchers, requests = stage.clients.open(1), watch_requests(watches)
    stage.begin()
    for one in requests:
        stage.clients.call(watchers, [one])
    return Arrived(stage.await_figure(WATCH_COUNT, watches), watches, "watches")


def fill_tree(stage: Stage, limit_mib: int) -> Arrived:
    """Creates nodes until the server refuses. A read and a delete must still succeed then."""
    writer = create_children(stage, 0)
    nodes = list(paths((limit_mib << 20) // FILL_BYTES + 1))       # their data alone exceeds the limit
    stage.begin()
    for first in range(0, len(nodes), FILL_AT_ONCE):
        batch = [request(Op.CREATE, wire.create(path, bytes(FILL_BYTES))) for path in nodes[first:first + FILL_AT_ONCE]]
        if stage.clients.ask([writer], batch) < len(batch):
            break
    filled = f"after {writer.answers * FILL_BYTES >> 20} MiB"
    if writer.answers_due:
        raise Broken(f"no answer {filled}")
    if set(writer.errors) != {wire.Err.SYSTEM_ERROR}:
        raise Broken(f"errors {sorted(set(writer.errors))} {filled}" if writer.errors else f"no refusal {filled}")
    last = [request(Op.GET_DATA, wire.get_data(nodes[0])), request(Op.DELETE, wire.delete(nodes[0]))]
    return Arrived(stage.clients.ask([writer], last), len(last), "answers")


def rows(options: Options) -> dict[str, Row]:
    """By name. A scale above 1 multiplies one size of each row; a scale below 1 shrinks the other sizes too."""
    many, thousand, reads = options.scaled(100_000), options.scaled(1000), options.scaled(600)
    hundred, watchers, writes = (options.scaled(size, times_max=1) for size in (100, 1000, 200_000))
    crowd = options.scaled(2000, times_max=5)       # each takes a descriptor and a port
    listing = request(Op.GET_CHILDREN, wire.get_children(PARENT))
    counting = request(Op.GET_ALL_CHILDREN_NUMBER, wire.get_all_children_number(PARENT))
    return {
        "session-end": Row(f"a session with {many:,} ephemerals ends", partial(end_session, ephemerals=many)),
        "large-reads": Row(f"{reads:,} pipelined reads of 200 KB", partial(read_large_nodes, reads=reads)),
        "list": Row(f"{hundred:,} clients list {many:,} children",
                    partial(ask_about_children, children=many, clients=hundred, requests=[listing])),
        "count": Row(f"{hundred:,} pipelined `getAllChildrenNumber` of {many:,}",
                     partial(ask_about_children, children=many, clients=1, requests=[counting] * hundred)),
        "fan-out": Row(f"{thousand:,} nodes go below {watchers:,} recursive watches",
                       partial(fan_out, nodes=thousand, clients=watchers)),
        "come-back": Row(f"{thousand:,} clients with persistent watches come back",
                         partial(come_back, clients=thousand, writes=writes)),
        "drop": Row(f"a connection with {many:,} watches drops", partial(drop_watchers, clients=1, watches_each=many)),
        "wchs": Row(f"`wchs` with {many:,} watches", partial(summarise_watches, watches=many)),
        "wchp": Row(f"`wchp` with {many:,} watches", partial(list_watches, watches=many)),
        "dump": Row(f"`dump` with {many:,} ephemerals", partial(list_ephemerals, ephemerals=many)),
        "grow": Row(f"a table grows to {many:,} watches", partial(grow_watches, watches=many)),
        "crowd-drop": Row(f"{crowd:,} clients that watch the same {SHARED_PATHS} paths drop",
                          partial(drop_watchers, clients=crowd, watches_each=SHARED_PATHS)),
        "fill": Row(f"the tree is filled under a limit of {options.memory_mib} MiB",
                    partial(fill_tree, limit_mib=options.memory_mib), limits_memory=True),
    }
