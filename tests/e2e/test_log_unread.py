"""The server's log goes to a pipe that nobody reads: the server goes on, and says later what is missing."""

import contextlib
import fcntl
import pathlib
import re
import signal
import subprocess
import threading
from collections.abc import Iterator

import pytest

import harness
import timings
import wire
from waiting import eventually

LINES_WAITING_MAX = 4096  # kLogLinesWaitingMax in server/system/server_log.hpp
PIPE_BYTES = 4096
F_SETPIPE_SZ = 1031


@pytest.fixture(autouse=True)
def _of_zabd(only_zabd: None) -> None:
    pass


@contextlib.contextmanager
def unread_server(directory: pathlib.Path) -> Iterator[harness.Server]:
    """It logs each refused session to a small pipe, which is the test's to read."""
    server = harness.zabd(directory, config={"4lw.commands.whitelist": "*", "maxClientCnxns": 0})
    server.process = subprocess.Popen([harness.zabd_binary(), "--log-level", "debug", server.config_file],
                                      stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    try:
        assert server.process.stderr is not None
        fcntl.fcntl(server.process.stderr, F_SETPIPE_SZ, PIPE_BYTES)
        server._await_serving(harness.START_SECONDS)
        yield server
    finally:
        server.process.kill()
        server.process.communicate()


def log_lines(server: harness.Server, count: int) -> None:
    """A client that comes back to its closed session is refused, with a line in the log."""
    with wire.open_session(server) as owner:
        owner.result(wire.Op.CLOSE_SESSION)
    for _ in range(count):
        with wire.RawConnection(server.host, server.port) as link:
            answer = link.connect(session_id=owner.session.session_id, password=owner.session.password)
            assert answer.session_id == 0


def dropped(server: harness.Server) -> int:
    figures = dict(line.split("\t") for line in server.word("mntr").splitlines())
    return int(figures["zk_zabd_server_log_lines_dropped"])


def test_clients_are_served_and_the_gap_is_reported(tmp_path: pathlib.Path) -> None:
    with unread_server(tmp_path) as server:
        log_lines(server, LINES_WAITING_MAX + 500)
        with wire.open_session(server) as link:
            link.result(wire.Op.CREATE, wire.create("/served", b"x"))
        missing = dropped(server)
        assert missing > 0

        log: list[bytes] = []
        reader = threading.Thread(target=lambda: log.extend(server.process.stderr))
        reader.start()
        eventually(lambda: len(log) >= LINES_WAITING_MAX)     # else the stop's lines displace more
        assert server.stop() == 0
        reader.join()
    text = b"".join(log).decode()
    assert re.findall(r"dropped lines count=(\d+)", text) == [str(missing)]
    assert text.count("session refused") == LINES_WAITING_MAX + 500 - missing
    assert text.splitlines()[-1].split(" ", 2)[2].startswith("stopped zxid=")


@pytest.mark.timed
def test_it_ends_although_nobody_reads_its_last_lines(tmp_path: pathlib.Path) -> None:
    with unread_server(tmp_path) as server:
        log_lines(server, 200)
        with timings.measure("a stop while nobody reads the log", at_most=10):
            assert server.stop(with_signal=signal.SIGTERM) == 0
