"""The memory limit: the tree stops growing before it, and memory that the tree no longer needs goes back."""

import concurrent.futures
import itertools
import pathlib
import re
import threading

import pytest

import harness
import wire
from bulk import call_all, figure, in_multis
from ensemble import Ensemble
from waiting import SECONDS, eventually
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

SETTINGS: dict[str, object] = {"maxSessionTimeout": 60_000, "4lw.commands.whitelist": "*"}
DATA = b"x" * 20_000
MEBIBYTE = 1 << 20


def fill(link: wire.RawConnection, prefix: str = "/n") -> int:
    """Creates nodes until that is refused. How many they are."""
    created = 0
    for first in itertools.count(0, 100):
        sent = [link.send(Op.CREATE, wire.create(f"{prefix}{number}", DATA)) for number in range(first, first + 100)]
        errors = [link.receive_reply().err for _ in sent]
        assert set(errors) <= {Err.OK, Err.SYSTEM_ERROR}
        created += errors.count(Err.OK)
        if Err.SYSTEM_ERROR in errors:
            break
    return created


def status_bytes(server: harness.Server, name: str) -> int:
    status = pathlib.Path(f"/proc/{server.pid}/status").read_text()
    return int(re.findall(rf"{name}:\s*(\d+)", status)[0]) << 10


def private_bytes(server: harness.Server) -> int:
    return status_bytes(server, "RssAnon")


def test_the_leader_refuses_growth_for_the_smallest_voter(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, config=SETTINGS) as ensemble:
        leader = ensemble.await_all_in()
        small, other = ensemble.others(leader)
        ensemble.stop(small)
        ensemble[small].write_config(**{"zabd.memoryMaxMiB": 128})
        ensemble.launch(small)
        ensemble.await_all_in()
        room = "zk_zabd_tree_memory_max_bytes"
        eventually(lambda: figure(ensemble[leader], room) == figure(ensemble[small], room))
        with wire.open_session(ensemble[other]) as link:
            created = fill(link)
            assert 0.8 < created * len(DATA) / figure(ensemble[leader], room) < 1
            ensemble[leader].await_in_log(rf"warning memory is short: .* server={small} has for it")
            ensemble[leader].await_in_log(r"warning client at limit=memory address=127.0.0.1 session=0x\w+: ")
            assert private_bytes(ensemble[small]) < 128 * MEBIBYTE

            assert link.result(Op.GET_DATA, wire.get_data("/n0"))[0] == DATA
            link.result(Op.SET_DATA, wire.set_data("/n0", DATA))
            wire.open_session(ensemble[small]).close()
            call_all(link, Op.DELETE, [wire.delete(f"/n{number}") for number in range(50)])
            assert fill(link, "/again") in range(48, 52)
        assert ensemble.leader() == leader
        ensemble.await_converged(node_by_node=False)

        share = figure(ensemble[small], room)
        ensemble.kill(small)
        for number in (leader, other):      # each learns from the other what it has forgotten
            ensemble.stop(number)
            ensemble.launch(number)
            ensemble.await_leader()
            eventually(lambda: figure(ensemble[leader], room) == figure(ensemble[other], room) == share)


def test_many_large_requests_at_once_take_turns_for_memory(tmp_path: pathlib.Path) -> None:
    """Some of them stall shortly before their end, and have to make room."""
    request = wire.frame(wire.header(1, Op.SET_DATA) + wire.set_data("/", b"x" * 1_000_000))

    def upload(number: int) -> bool:
        with wire.open_session(server) as link:
            everybody.wait()
            link.send_bytes(request[:-100] if number < 10 else request)
            return link.closed_by_server() if number < 10 else link.receive_reply().err == Err.OK

    settings: dict[str, object] = {**SETTINGS, "zabd.memoryMaxMiB": 128, "maxClientCnxns": 0}
    everybody = threading.Barrier(300)
    with harness.zabd(tmp_path, config=settings) as server, concurrent.futures.ThreadPoolExecutor(300) as threads:
        uploads = [threads.submit(upload, number) for number in range(300)]
        assert all(one.result() for one in uploads[10:])
        assert status_bytes(server, "VmHWM") < 128 * MEBIBYTE
        server.await_in_log(r"its request of \d+ bytes arrives too slowly")
        server.kill()


def test_nodes_that_are_replaced_by_larger_ones_stay_inside_the_limit(tmp_path: pathlib.Path) -> None:
    """Every eighth node stays, so few pages become free by themselves."""
    config = SETTINGS | {"zabd.memoryMaxMiB": 128}
    with harness.zabd(tmp_path, config=config) as server, wire.open_session(server) as link:
        for size in 1200, 1700, 2500, 3500, 5000, 7000:
            room = figure(server, "zk_zabd_tree_memory_max_bytes") - figure(server, "zk_zabd_tree_memory_bytes")
            paths = [f"/{size}-{number}" for number in range(room * 3 // 4 // size)]
            in_multis(link, Op.CREATE, [wire.create(path, bytes(size)) for path in paths], each=100)
            assert private_bytes(server) < 128 * MEBIBYTE
            in_multis(link, Op.DELETE, [wire.delete(path) for number, path in enumerate(paths) if number % 8])
        server.await_in_log("compacted the tree")


def test_a_server_that_is_full_by_the_process_s_limit_starts_again(tmp_path: pathlib.Path) -> None:
    server = harness.zabd(tmp_path, config=SETTINGS)
    server.use_limits(f"--data={700 * MEBIBYTE}")
    with server:
        server.await_in_log(r"memory limit_mib=\d+ tree_mib=\d+ from ulimit -d")
        with wire.open_session(server) as link:
            created = fill(link)
        server.kill()
        server.start()
        with wire.open_session(server) as link:
            assert link.result(Op.EXISTS, wire.exists("/")).num_children == created + 1
            assert link.call(Op.CREATE, wire.create("/more", 5 * DATA)).err == Err.SYSTEM_ERROR


def test_a_process_that_gets_no_more_memory_says_so(tmp_path: pathlib.Path) -> None:
    server = harness.zabd(tmp_path, config={**SETTINGS, "zabd.memoryMaxMiB": 8192})
    server.use_limits(f"--data={300 * MEBIBYTE}", "--core=0")
    server.start()
    with wire.open_session(server) as link, pytest.raises(wire.ConnectionClosed):
        fill(link)
    assert server.process.wait(SECONDS) != 0
    assert re.search(r"fatal: .*(out of memory|Cannot allocate memory)", server.log_text())


def test_memory_returns_when_every_tenth_node_stays(tmp_path: pathlib.Path) -> None:
    nodes, data = 150_000, b"x" * 1000
    with harness.zabd(tmp_path, config=SETTINGS, tickTime=100) as server:
        with wire.open_session(server) as link:
            in_multis(link, Op.CREATE, [wire.create(f"/n{number}", data) for number in range(nodes)])
            in_multis(link, Op.DELETE, [wire.delete(f"/n{number}") for number in range(nodes) if number % 10])
            digest = figure(server, "zk_zabd_digest")
            server.await_in_log("compacted the tree")
            # Not a share of the peak, which depends on how far the checkpoint lags.
            eventually(lambda: private_bytes(server) < nodes * len(data) * 2 / 3, lambda: private_bytes(server))
            kept = call_all(link, Op.GET_DATA, [wire.get_data(f"/n{number}") for number in range(0, nodes, 10)])
            assert {wire.decode_reply(Op.GET_DATA, body)[0] for body in kept} == {data}
        server.restart()
        assert figure(server, "zk_zabd_digest") == digest
