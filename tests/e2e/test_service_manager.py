"""What zabd tells systemd of itself: sd_notify's protocol, with the test in systemd's place."""

import contextlib
import os
import pathlib
import signal
import socket
import time
from collections.abc import Iterator

import pytest

import harness
import wire
from waiting import SECONDS


class Manager:
    """Hears what the processes of a service say, each message as a dictionary."""

    def __init__(self, path: pathlib.Path) -> None:
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind(str(path))
        self._socket.settimeout(SECONDS)
        self.environment = {"NOTIFY_SOCKET": str(path)}

    def hear(self, key: str) -> dict[str, str]:
        """The next message with this key."""
        while True:
            lines = self._socket.recv(4096).decode().splitlines()
            message = dict(line.split("=", 1) for line in lines)
            if key in message:
                return message

    def close(self) -> None:
        self._socket.close()


@pytest.fixture
def manager(only_zabd: None, tmp_path: pathlib.Path) -> Iterator[Manager]:
    with contextlib.closing(Manager(tmp_path / "notify")) as manager:
        yield manager


def test_a_service_from_its_start_to_its_end(manager: Manager, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path / "server", environment=manager.environment) as server:
        assert int(manager.hear("EXTEND_TIMEOUT_USEC")["EXTEND_TIMEOUT_USEC"]) >= 30_000_000
        assert manager.hear("READY")["MAINPID"] == str(server.pid)
        before = time.monotonic_ns() // 1000
        server.process.send_signal(signal.SIGHUP)
        assert before <= int(manager.hear("RELOADING")["MONOTONIC_USEC"]) <= time.monotonic_ns() // 1000
        manager.hear("READY")
        server.stop()
        manager.hear("STOPPING")


def test_the_watchdog_hears_of_a_live_process_alone(manager: Manager, tmp_path: pathlib.Path) -> None:
    environment = {**manager.environment, "WATCHDOG_USEC": "400000"}
    with harness.zabd(tmp_path / "server", environment=environment) as server:
        manager.hear("READY")
        for _ in range(5):
            manager.hear("WATCHDOG")
        with pytest.raises(TimeoutError):
            server.pause()
            manager._socket.settimeout(1)
            while True:
                manager.hear("WATCHDOG")
        manager._socket.settimeout(SECONDS)
        server.resume()
        manager.hear("WATCHDOG")


def test_a_member_without_a_quorum_is_ready_and_says_what_it_does(manager: Manager, tmp_path: pathlib.Path) -> None:
    members = {f"server.{n}": f"127.0.0.1:{harness.free_port()}:{harness.free_port()}" for n in (1, 2, 3)}
    members |= {"initLimit": "10", "syncLimit": "5"}
    server = harness.zabd(tmp_path / "server", members, manager.environment)
    server.data_dir.mkdir()
    (server.data_dir / "myid").write_text("1\n")
    server.launch()
    manager.hear("READY")
    assert "looking" in manager.hear("STATUS")["STATUS"]
    server.stop()


def test_a_process_that_takes_over_becomes_the_main_one(manager: Manager, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path / "server", environment=manager.environment) as server:
        manager.hear("READY")
        with wire.open_session(server) as client:
            server.process.send_signal(signal.SIGUSR2)
            manager.hear("RELOADING")
            successor = int(manager.hear("READY")["MAINPID"])
            assert server.process.wait(SECONDS) == 0 and successor != server.pid
            client.result(wire.Op.CREATE, wire.create("/after"))
        os.kill(successor, signal.SIGTERM)
        manager.hear("STOPPING")


def test_if_no_process_takes_over_the_main_one_stays(manager: Manager, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path / "server", environment=manager.environment) as server:
        manager.hear("READY")
        server.config_file.write_text("dataDir=\n")
        server.process.send_signal(signal.SIGUSR2)
        manager.hear("RELOADING")
        assert manager.hear("READY")["MAINPID"] == str(server.pid)
        server.await_in_log("this process goes on")
