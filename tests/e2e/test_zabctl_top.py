"""zabctl top: the figures of a server, now and at a past time, from its HTTP endpoint."""

import json
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator

import pytest

import admin
import wire
from waiting import SECONDS
from wire import Op

CANNOT_CONNECT, USAGE, NOT_ALLOWED = 3, 2, 9


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[admin.WithAdmin]:
    with admin.admin_server(tmp_path_factory.mktemp("top")) as running:
        with wire.open_session(running.server) as link:
            link.result(Op.CREATE, wire.create("/busy", b"x"))
            for _ in range(200):
                link.result(Op.SET_DATA, wire.set_data("/busy", b"y"))
        running.await_answer("/api/v1/history", lambda history: len(history["rows"]) >= 2)
        yield running


@pytest.fixture(autouse=True)
def _of_zabd(only_zabd: None) -> None:
    pass


def top(server: admin.WithAdmin, *words: str, token: str = admin.READER) -> subprocess.CompletedProcess[str]:
    command = [os.environ["ZABCTL_BINARY"], "--server", server.address, "top", "--http",
               f"127.0.0.1:{server.admin_port}", *words]
    return subprocess.run(command, env={**os.environ, "ZABD_TOKEN": token}, capture_output=True, text=True,
                          timeout=SECONDS)


def test_it_shows_the_present(server: admin.WithAdmin) -> None:
    lines = top(server).stdout.splitlines()
    assert lines[0].split()[:3] == ["TIME", "OPS/S", "WRITES/S"]
    assert any(line.startswith("BUSIEST NODE") for line in lines)
    value = json.loads(top(server, "--json").stdout)
    assert value["paths"][0]["path"] == "/busy"
    assert {"at_ms", "ops", "latency_avg_ms", "nodes"} <= set(value["figures"][-1])


def test_it_shows_a_past_time(server: admin.WithAdmin) -> None:
    first = json.loads(top(server, "--json").stdout)["figures"][0]
    moment = time.strftime("%H:%M:%S", time.localtime(first["at_ms"] / 1000))
    answer = top(server, "--json", "--at", moment)
    assert json.loads(answer.stdout)["figures"][-1] == first, answer
    assert "no metrics" in top(server, "--at", "2001-01-01T15:00").stdout


def test_what_is_wrong_is_explained(server: admin.WithAdmin, tmp_path: pathlib.Path) -> None:
    wrong = top(server, "--at", "noon")
    assert (wrong.returncode, "15:00" in wrong.stderr) == (USAGE, True), wrong
    stranger = top(server, token="wrong-token-0123456789")
    assert (stranger.returncode, "ZABD_TOKEN" in stranger.stderr) == (NOT_ALLOWED, True), stranger
    nobody = top(server, "--http", "127.0.0.1:1")
    assert nobody.returncode in (USAGE, CANNOT_CONNECT), nobody
