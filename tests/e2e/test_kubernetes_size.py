"""The chart's script that reads the size from DNS, with name servers that answer badly."""

import concurrent.futures
import pathlib
import socket
import struct
import subprocess
from typing import NamedTuple

import pytest

import namespaces
from control_plane import CHART
from waiting import SECONDS

pytestmark = pytest.mark.full

SERVERS = ("127.0.0.2", "::1")
NAME = "zk-size.shop.svc.example.test"
NO_ERROR, SERVER_FAILURE, NO_SUCH_NAME, REFUSED, TRUNCATED = 0, 2, 3, 5, 0x200


class Response(NamedTuple):
    alias: str = ""
    flags: int = NO_ERROR
    owner: str = NAME
    missing_bytes: int = 0


SILENCE = None
THREE = Response("3.voters.invalid")
NO_ANSWERS = {
    "silence": SILENCE, "failure": Response(flags=SERVER_FAILURE), "refusal": Response(flags=REFUSED),
    "failure-with-a-record": Response("5.voters.invalid", SERVER_FAILURE), "no-record": Response(),
    "truncated": Response(flags=TRUNCATED), "damaged": Response("5.voters.invalid", missing_bytes=3),
    "another-name": Response("5.voters.invalid", owner=f"other-{NAME}"), "another-alias": Response("5.example.test"),
    "too-large": Response("105.voters.invalid"),
}


def encoded(name: str) -> bytes:
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def respond(server: socket.socket, response: Response | None) -> None:
    question, client = server.recvfrom(512)
    if not question or response is SILENCE:
        return
    assert question[12:] == encoded(NAME) + struct.pack(">HH", 5, 1)
    packet = question[:2] + struct.pack(">HHHHH", 0x8580 | response.flags, 1, bool(response.alias), 0, 0)
    packet += question[12:]
    if response.alias:
        alias = encoded(response.alias)
        packet += encoded(response.owner) + struct.pack(">HHIH", 5, 1, 30, len(alias)) + alias
    server.sendto(packet[:len(packet) - response.missing_bytes], client)


def read_size(directory: pathlib.Path, *responses: Response | None) -> str:
    """The size and for how long it may be cached, or "unknown". Each response is that of one name server."""
    if not namespaces.available():
        pytest.skip("no network namespaces here: needs root and ip")
    addresses = SERVERS[:len(responses)]
    (directory / "resolv.conf").write_text("search shop.svc.example.test svc.example.test example.test\n" +
                                           "".join(f"nameserver {address}\n" for address in addresses))
    script = """mount --bind resolv.conf /etc/resolv.conf && . "$0/common.sh" && . "$0/size.sh" || exit
        if read_published_size; then echo "$published for $cache_seconds s"; else echo unknown; fi"""
    with namespaces.namespace(), concurrent.futures.ThreadPoolExecutor() as threads:
        servers = [socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM)
                   for address in addresses]
        for server, address in zip(servers, addresses):
            server.bind((address, 53))
        responders = [threads.submit(respond, *pair) for pair in zip(servers, responses)]
        try:
            return subprocess.check_output(
                ["unshare", "--mount", "env", "RELEASE=zk", "POD_NAMESPACE=shop", "bash", "-c", script,
                 CHART / "scripts"], cwd=directory, text=True, timeout=SECONDS).strip()
        finally:
            for server in servers:
                server.sendto(b"", server.getsockname())        # ends a responder that was not asked
            for server, responder in zip(servers, responders):
                with server:
                    responder.result()


@pytest.mark.parametrize("size", (0, 3, 15))
def test_the_alias_is_the_size(tmp_path, size):
    assert read_size(tmp_path, Response(f"{size}.voters.invalid")) == f"{size} for 30 s"


@pytest.mark.parametrize("response", NO_ANSWERS.values(), ids=NO_ANSWERS.keys())
def test_a_failed_lookup_is_no_size_and_the_next_server_is_asked(tmp_path, response):
    assert read_size(tmp_path, response) == "unknown"
    assert read_size(tmp_path, response, THREE) == "3 for 30 s"


def test_no_other_server_overrules_that_the_service_is_gone(tmp_path):
    assert read_size(tmp_path, Response(flags=NO_SUCH_NAME), THREE) == "unknown"
