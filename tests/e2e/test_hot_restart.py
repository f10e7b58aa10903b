"""A new process takes the place of a running server, and clients notice nothing: their connections, sessions and
watches stay, and what they ask is answered once."""

import functools
import os
import pathlib
import socket
from collections.abc import Iterator

import pytest

import harness
import wire
from backups import create
from ensemble import Ensemble
from histories import finish, playing
from split import SplitEnsemble
from successions import PATIENT, Steady
from waiting import SECONDS
from wire import Op, WatchMode
from writers import lost

WATCHERS = 300


@pytest.fixture
def alone(only_zabd: None, tmp_path: pathlib.Path) -> Iterator[harness.Server]:
    with harness.zabd(tmp_path / "server", maxClientCnxns=0) as server:
        yield server


def test_clients_of_a_lone_server_notice_nothing(alone: harness.Server) -> None:
    writers = [Steady(f"writer{n}", [alone]) for n in range(4)]
    links = []
    for n in range(WATCHERS):
        link = wire.open_session(alone)
        link.result(Op.CREATE, wire.create(f"/w{n}"))
        link.result(Op.ADD_WATCH, wire.path_and_kind(f"/w{n}", WatchMode.PERSISTENT))
        links.append(link)
    for _ in range(3):
        for writer in writers:
            writer.wait_for_progress()
        alone.replace()
    for writer in writers:
        writer.wait_for_progress()
        writer.stop()
    for n, link in enumerate(links):
        neighbour = (n + 1) % WATCHERS
        links[neighbour].result(Op.SET_DATA, wire.set_data(f"/w{n}", b"new"))
        assert link.receive().path == f"/w{n}"
    assert [(writer.connections, len(writer.sessions)) for writer in writers] == [(1, 1)] * 4
    assert lost(writers, alone) == []


def test_a_request_that_is_half_sent_is_answered_by_the_new_process(alone: harness.Server) -> None:
    with wire.open_session(alone) as link, socket.create_connection((alone.host, alone.port)) as stranger:
        request = wire.frame(wire.header(77, Op.CREATE) + wire.create("/half", b"x" * 1000))
        link.send_bytes(request[:500])
        stranger.sendall(b"sr")
        create(alone, "/later")     # after these round trips the old process has read both halves
        alone.replace()
        link.send_bytes(request[500:])
        assert link.receive_reply().xid == 77
        stranger.sendall(b"vr")
        assert stranger.recv(9) == b"Zookeeper"


def test_a_client_may_be_silent_for_longer_than_a_new_connection(only_zabd: None, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path) as server, wire.open_session(server) as link:
        server.write_config(**{"nio.sessionlessCnxnTimeout": 300})
        server.replace()
        with socket.create_connection((server.host, server.port), timeout=SECONDS) as stranger:
            assert stranger.recv(1) == b""
        link.result(Op.CREATE, wire.create("/after"))


def test_identities_stay(alone: harness.Server) -> None:
    with wire.open_session(alone) as link:
        assert link.call(Op.AUTH, wire.auth("digest", b"ann:secret"), wire.XID_AUTH).err == wire.Err.OK
        link.result(Op.CREATE, wire.create("/hers", b"", [(31, "auth", "")]))
        alone.replace()
        assert link.result(Op.GET_DATA, wire.get_data("/hers"))[0] == b""


def test_the_old_process_goes_on_if_the_new_one_does_not_serve(alone: harness.Server) -> None:
    writer = Steady("writer", [alone])
    writer.wait_for_progress()
    status = os.stat(alone.data_dir)
    with socket.socket(socket.AF_UNIX) as successor:    # one that ends with the clients in its hands
        successor.connect(f"\0zabd-with-http-{status.st_dev}-{status.st_ino}")
        assert successor.recv(1) == b"w" and b"h" in iter(lambda: successor.recv(1), b"")      # HTTP ports, handover
    alone.await_in_log("this process goes on")
    writer.wait_for_progress()
    writer.stop()
    assert writer.connections == 1
    alone.replace()


def test_without_a_running_server_it_just_starts(only_zabd: None, tmp_path: pathlib.Path) -> None:
    server = harness.zabd(tmp_path / "server")
    server.launch("--take-over")
    server.await_in_log("no server runs with this data directory")
    server.stop()


def test_what_clients_see_is_what_one_server_would_answer(only_zabd: None, tmp_path: pathlib.Path, seed: int) -> None:
    with playing(functools.partial(SplitEnsemble, tmp_path / "ensemble", config=PATIENT), seed, rovers=True) as start:
        ensemble, load = start(3)
        for number in [*ensemble.members, ensemble.leader()]:
            load.await_answers(*ensemble.members, "rover1")
            ensemble[number].replace()
            ensemble.await_all_in()
        finish(ensemble, load)


def test_all_members_are_replaced_under_load(only_zabd: None, tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path / "ensemble", config=PATIENT) as ensemble:
        writers = [Steady(f"writer{n}", [member]) for n, member in ensemble.members.items()]
        for _ in range(2):
            leader = ensemble.await_all_in()
            for number in [leader, *(n for n in ensemble.members if n != leader)]:
                for writer in writers:
                    writer.wait_for_progress()
                ensemble[number].replace()
                ensemble.await_all_in()
        for writer in writers:
            writer.wait_for_progress()
            writer.stop()
        assert [(writer.connections, len(writer.sessions)) for writer in writers] == [(1, 1)] * 3
        ensemble.await_converged()
        assert all(lost(writers, member) == [] for member in ensemble.members.values())
