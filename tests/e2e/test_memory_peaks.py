"""Snapshots, restores and HTTP requests stay within the memory limit, also beside a tree that fills its share."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import socket
import threading
from collections.abc import Iterator
from typing import Any

import pytest

import harness
import wire
from admin import OPERATOR, READER, WithAdmin, admin_config, admin_server
from backups import run
from bulk import figure
from ensemble import Ensemble
from waiting import SECONDS, eventually
from wire import Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

LIMIT_MIB = int(os.environ.get("ZABD_PEAKS_LIMIT_MIB", "256"))
DATA_BYTES = int(os.environ.get("ZABD_PEAKS_DATA_BYTES", "100000"))
SETTINGS: dict[str, object] = {
    "zabd.memoryMaxMiB": LIMIT_MIB, "4lw.commands.whitelist": "*", "maxSessionTimeout": 60_000,
    "zabd.checkpoint.quietMs": 100, "zabd.log.retainMiB": 0, "zabd.checkpoint.logMiB": 16, "preAllocSize": 4096}
MEGABYTE = bytes(1_000_000)


@contextlib.contextmanager
def staying_below(mebibytes: int, *servers: Any) -> Iterator[None]:
    """Samples their anonymous memory, because the kernel's own peak includes the mapped checkpoint."""
    files = [pathlib.Path(f"/proc/{server.pid}/statm") for server in servers]
    peaks, ended = [0] * len(files), threading.Event()

    def sample() -> None:
        while not ended.wait(0.005):
            for index, file in enumerate(files):
                _, resident, shared, *_ = map(int, file.read_text().split())
                peaks[index] = max(peaks[index], (resident - shared) * os.sysconf("SC_PAGESIZE") >> 20)

    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        sampling = thread.submit(sample)
        try:
            yield
        finally:
            ended.set()
        sampling.result()
    print("peaks in MiB:", peaks)
    assert max(peaks) < mebibytes


def fill(server: Any) -> None:
    create = (Op.CREATE, wire.create("/n", bytes(DATA_BYTES), flags=Mode.SEQUENTIAL))
    some = wire.multi([create] * max(1, 500_000 // (DATA_BYTES + 200)))
    with wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create("/large", MEGABYTE))
        while link.result(Op.MULTI, some)[0][0] != Op.ERROR:
            pass
    assert figure(server, "zk_zabd_tree_memory_bytes") > 0.97 * figure(server, "zk_zabd_tree_memory_max_bytes")


def test_a_full_member_gets_a_snapshot_that_breaks_off_once(tmp_path: pathlib.Path) -> None:
    patient: dict[str, object] = {"zabd.silenceMs": 0, "tickTime": 2000, "initLimit": 30, "syncLimit": 30}
    with Ensemble(tmp_path, config=SETTINGS | patient) as ensemble:
        leader = ensemble.await_all_in()
        away, other = ensemble.others(leader)
        fill(ensemble[leader])
        ensemble.await_converged(node_by_node=False)
        nodes = figure(ensemble[away], "zk_znode_count") - 1       # ZooKeeper counts the root twice
        ensemble.stop(away)
        needed = [max(ensemble[number].data_dir.glob("zabd/log*/*.log")) for number in (leader, other)]
        with wire.open_session(ensemble[leader]) as link:
            written_mib = 0     # the others also keep recent transactions in memory
            while written_mib < LIMIT_MIB // 16 or any(segment.exists() for segment in needed):
                link.result(Op.SET_DATA, wire.set_data("/large", MEGABYTE))
                written_mib += 1

        member, stall = WithAdmin(ensemble[away], harness.free_port()), tmp_path / "stall"
        [checkpoint] = (one for one in member.data_dir.glob("zabd/checkpoint*") if one.suffix != ".tmp")
        stall.write_text(f"fdatasync checkpoint.{int(checkpoint.suffix[1:] or 0) + 1}")
        member.write_config(**admin_config(member.admin_port))
        member.add_environment(LD_PRELOAD=os.environ["ZABD_STALLING_SHIM"], ZABD_STALL_FILE=str(stall))
        ensemble.launch(away)
        with staying_below(LIMIT_MIB * 7 // 10, member, ensemble[other]):     # two trees take over 80%
            member.await_in_log("the snapshot does not fit beside our tree")
            eventually(stall.with_suffix(".reached").exists)
            assert member.http("GET", "/api/v1/raw/large?linearizable=false").status == 503
            ensemble.kill(leader)
            stall.unlink()
            member.await_in_log(rf"(?s)the snapshot transfer was interrupted.*recovered zxid=\w+ nodes={nodes} ")
            ensemble.await_all_in()
            ensemble.await_converged(node_by_node=False)
        assert member.log_text().count("the snapshot does not fit") >= 2


def test_a_full_server_is_restored_and_rewrites_its_files(tmp_path: pathlib.Path) -> None:
    def await_start(number: int) -> None:
        eventually(lambda: server.log_text().count("listens on") == number)
        eventually(lambda: server.http("GET", "/readyz").status == 200)
        assert figure(server, "zk_znode_count") == nodes

    settings = SETTINGS | {"zabd.memoryMaxMiB": LIMIT_MIB // 2, "zabd.backup.MiBPerSecond": 0}
    with admin_server(tmp_path, settings) as server:
        fill(server)
        nodes = figure(server, "zk_znode_count")
        with staying_below(LIMIT_MIB // 2, server):
            snapshot = server.http("GET", "/commands/snapshot").body
            assert server.http("DELETE", "/api/v1/tree/large?version=-1").status == 200
            assert server.http("POST", "/commands/restore", body=snapshot[:3_000_000]).status == 400
            assert server.http("POST", "/commands/restore", body=snapshot).status == 200
            await_start(2)
            assert list(server.data_dir.glob("*.unfinished")) == []
            (server.data_dir / "zabd/hard-state").unlink()
            await_start(3)


def test_a_hot_restart_hands_over_as_many_watches_as_fit(tmp_path: pathlib.Path) -> None:
    """The table has each path once, but a handover has it for each client."""
    watches = wire.set_watches(0, exist=[f"/{index:01000}" for index in range(1000)])
    with harness.zabd(tmp_path, config=SETTINGS | {"zabd.memoryMaxMiB": 128}) as server:
        links = [wire.open_session(server) for _ in range(50)]
        for link in links:
            link.call(Op.SET_WATCHES, watches)
        server.replace()
        assert 5_000 <= figure(server, "zk_watch_count") <= 30_000


def begun(server: WithAdmin, request: str, token: str = OPERATOR, body_bytes: int = 0) -> socket.socket:
    connection = socket.create_connection((harness.HOST, server.admin_port), SECONDS)
    connection.sendall(f"{request} HTTP/1.1\r\nHost: {harness.HOST}\r\nAuthorization: Bearer {token}\r\n"
                       f"X-Zabd-Request: 1\r\nContent-Length: {body_bytes}\r\n\r\n".encode())
    return connection


def status_on(connection: socket.socket) -> int:
    with connection, http.client.HTTPResponse(connection) as response:
        response.begin()
        response.read()
        return response.status


def test_http_refuses_before_it_buffers_or_builds(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, {"zabd.memoryMaxMiB": 96}) as server:
        assert status_on(begun(server, "PUT /api/v1/raw/a", "wrong", 2_000_000)) == 401
        assert status_on(begun(server, "PUT /api/v1/raw/a", READER, 2_000_000)) == 403
        for path in ("/api/v1/multi", "/api/v1/import/a"):
            answer = server.http("POST", path, body=b'{"operations":[' + b"{}," * 600_000 + b"{}]}")
            assert (answer.status, answer.error) == (413, "TooLarge")
        assert server.http("POST", "/api/v1/import/a", {"Content-Length": str(60 << 20)}, b"").error == "TooLarge"
        for number in range(15):
            assert server.http("PUT", f"/api/v1/raw/a/{number}?parents=true", body=MEGABYTE).status == 201
        assert server.http("POST", "/api/v1/copy/a", body={"to": "/b"}).error == "TooLarge"
        assert server.http("GET", "/api/v1/tree/a?recursive=true&data=true").lines()[-1] == {"end": True, "nodes": 16}


def test_an_import_or_copy_that_cannot_fit_writes_nothing(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, {"zabd.memoryMaxMiB": 96}) as server:
        for number in range(15):
            assert server.http("PUT", f"/api/v1/raw/a/{number}?parents=true", body=MEGABYTE).status == 201
        zabctl = (os.environ["ZABCTL_BINARY"], "--server", server.address)
        run(*zabctl, "export", "/a", "-o", tmp_path / "export")
        for words in (["import", "/b", "-f", f"{tmp_path}/export"], ["cp", "/a", "/b"],
                      ["mv", "/a", "/b", "--in-parts"]):
            assert "KiB left" in run(*zabctl, *words, code=1).stderr
            assert server.http("GET", "/api/v1/tree/b").status == 404
        run(*zabctl, "import", "/a", "-f", tmp_path / "export", "--existing", "skip")


@pytest.mark.parametrize(("data_bytes", "own_acls"), [(100_000, False), (1000, False), (10, True)])
def test_an_import_at_the_edge_of_the_memory_is_whole_or_absent(tmp_path, data_bytes, own_acls):
    with admin_server(tmp_path, {"zabd.memoryMaxMiB": 96}) as server:
        free = int(re.search(r"Tree bytes free: (\d+)", harness.four_letter_word(server.port, "hlth"))[1])
        lines = ({"path": f"/{n}", "data": "x" * data_bytes, **({"acl": [f"digest:{n:0200}:y:r"]} if own_acls else {})}
                 for n in range(free // (data_bytes + (400 if own_acls else 110))))
        (tmp_path / "export").write_text("\n".join(map(json.dumps, [{"path": ""}, *lines])))
        done = run(os.environ["ZABCTL_BINARY"], "--server", server.address, "import", "/a", "-f", tmp_path / "export",
                   code=1)
        assert "KiB left" in done.stderr and server.http("GET", "/api/v1/tree/a").status == 404


def test_http_may_use_the_memory_that_the_tree_leaves_free(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, {"zabd.memoryMaxMiB": 512}) as server:
        for number in range(60):
            assert server.http("PUT", f"/api/v1/raw/a/{number}?parents=true", body=MEGABYTE).status == 201
        assert server.http("POST", "/api/v1/copy/a", body={"to": "/b"}).status == 200
        assert server.http("GET", "/api/v1/raw/b/59").body == MEGABYTE


def test_http_requests_take_turns_for_memory(tmp_path: pathlib.Path) -> None:
    def finish(connection: socket.socket) -> int:
        if connection in uploads:
            connection.sendall(MEGABYTE)
        return status_on(connection)

    with admin_server(tmp_path, {"zabd.memoryMaxMiB": 128}) as server, staying_below(80, server):
        assert server.http("PUT", "/api/v1/raw/a", body=MEGABYTE).status == 201
        uploads = [begun(server, "PUT /api/v1/raw/missing?version=0", body_bytes=len(MEGABYTE)) for _ in range(30)]
        reads = [begun(server, "GET /api/v1/tree/a?data_max=1000000") for _ in range(30)]
        assert server.http("GET", "/metrics").status == 200
        with concurrent.futures.ThreadPoolExecutor(60) as threads:
            statuses = list(threads.map(finish, uploads + reads))
        # On a busy machine, a request gets 503 after waiting 10 s for memory, and a write 504 after 5 s.
        assert set(statuses[:len(uploads)]) - {503, 504} == {404} and set(statuses[len(uploads):]) - {503} == {200}
        assert server.http("PUT", "/api/v1/raw/a", body=MEGABYTE).status == 200
