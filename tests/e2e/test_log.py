"""What the log explains: why a client is refused and which member cannot be reached, once and not for each time."""

import pathlib
import re
import socket
from collections.abc import Callable, Iterator

import pytest

import harness
import wire
from waiting import SECONDS, eventually, throughout

SEEN_NEWER = 0x900000000
ATTEMPTS = 30


@pytest.fixture
def server(only_zabd: None, tmp_path: pathlib.Path) -> Iterator[harness.Server]:
    with harness.zabd(tmp_path / "server", maxClientCnxns=3) as server:
        yield server


def send(server: harness.Server, data: bytes) -> None:
    """Sends `data` on a connection of its own and waits until the server closes it."""
    with socket.create_connection((server.host, server.port), timeout=SECONDS) as connection:
        connection.sendall(data)
        while connection.recv(4096):
            pass


def too_many_connections(server: harness.Server) -> None:
    eventually(lambda: harness.connection_count(server.pid, server.port) == 0)
    connections = [socket.create_connection((server.host, server.port), timeout=SECONDS) for _ in range(4)]
    assert connections[-1].recv(1) == b""
    for connection in connections:
        connection.close()


def wrong_password(server: harness.Server) -> None:
    with wire.open_session(server) as owner:
        with wire.RawConnection(server.host, server.port) as thief:
            answer = thief.connect(session_id=owner.session.session_id, password=b"p" * 16)
            assert answer.timeout_ms == 0


def unknown_scheme(server: harness.Server) -> None:
    with wire.open_session(server) as link:
        link.call(wire.Op.AUTH, wire.auth("kerberos\n2026 error forged", b"x"))


@pytest.mark.parametrize("refuse, reason", [
    (too_many_connections, "it has 3 connections, as many as maxClientCnxns allows"),
    (lambda server: send(server, wire.int32(5_000_000)),
     "its request has 5000000 bytes, but jute.maxbuffer is 1048575"),
    (lambda server: send(server, wire.frame(wire.connect_request(last_zxid=SEEN_NEWER))),
     f"it has seen zxid={SEEN_NEWER:#x}, but this server has only 0x"),
    (wrong_password, "wrong password for session=0x"),
    (unknown_scheme, "its authentication failed"),
    (lambda server: send(server, b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"), "it speaks TLS"),
    (lambda server: send(server, b"GET / HTTP/1.1\r\nHost: x\r\n\r\n"), "it speaks HTTP"),
], ids=["connections", "length", "zxid", "password", "scheme", "tls", "http"])
def test_a_refused_client_is_explained_once(server: harness.Server, refuse: Callable, reason: str) -> None:
    for _ in range(ATTEMPTS):
        refuse(server)
    server.await_in_log(re.escape(reason))
    lines = [line for line in server.log_text().splitlines() if "refused client" in line]
    assert len(lines) == 1, lines
    assert "address=127.0.0.1: " + reason in lines[0]
    assert "forged" not in server.log_text()


def test_members_that_cannot_be_reached_are_named(only_zabd: None, tmp_path: pathlib.Path) -> None:
    ports = [harness.free_port() for _ in range(6)]
    nowhere = "x" * 70  # too long for a name server to be asked
    server = harness.zabd(tmp_path / "server", initLimit=5, syncLimit=2, config={
        "server.1": f"127.0.0.1:{ports[0]}:{ports[1]}", "server.2": f"127.0.0.1:{ports[2]}:{ports[3]}",
        "server.3": f"{nowhere}:{ports[4]}:{ports[5]}"})
    server.data_dir.mkdir(parents=True)
    (server.data_dir / "myid").write_text("1\n")
    server.launch()
    try:
        server.await_in_log(f"cannot reach server=2: 127.0.0.1:{ports[3]}: Connection refused")
        server.await_in_log(f"cannot reach server=3: the name {nowhere} does not resolve")
        throughout(1, lambda: server.log_text().count("cannot reach server=2") == 1)  # it goes on trying
    finally:
        server.kill()


def test_endpoints_for_this_machine_only_are_named(only_zabd: None, tmp_path: pathlib.Path) -> None:
    port = harness.free_port()
    with harness.zabd(tmp_path / "server", config={"admin.enableServer": "true", "admin.serverPort": port,
                                                   "admin.serverAddress": "127.0.0.1"}) as server:
        server.await_in_log(f"admin UI and API on 127.0.0.1:{port} accept connections from this machine only")
