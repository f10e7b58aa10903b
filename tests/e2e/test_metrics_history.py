"""The figures of the last hour and month, and the slow requests: they survive the server's end, and never hinder its
start."""

import os
import pathlib
import struct
import time
from typing import Any

import pytest

import admin
import wire
from waiting import eventually
from wire import Op

HISTORY = "/api/v1/history"


@pytest.fixture(autouse=True)
def _of_zabd(only_zabd: None) -> None:
    pass


def work(server: admin.WithAdmin, path: str) -> None:
    with wire.open_session(server.server) as link:
        link.result(Op.CREATE, wire.create(path, b"x"))


def column(history: dict[str, Any], name: str) -> list[float | None]:
    place = history["columns"].index(name)
    return [row[place] for row in history["rows"]]


def times(history: dict[str, Any]) -> list[int]:
    """Of the rows that have figures."""
    return [history["from_ms"] + number * history["interval_ms"]
            for number, row in enumerate(history["rows"]) if row[0] is not None]


def busy(history: dict[str, Any]) -> bool:
    return any(column(history, "ops"))


def newest_stored(server: admin.WithAdmin) -> int:
    """The time of the newest second in the file: see admin/metrics/time_series_file.hpp."""
    seconds = (server.data_dir / "zabd" / "figures").read_bytes()[64:64 * 3601]
    return 1000 * max((begin for begin, in struct.iter_unpack("q56x", seconds)), default=0)


def test_figures_survive_a_crash(tmp_path: pathlib.Path) -> None:
    server = admin.admin_server(tmp_path)
    with server:
        server.await_answer(HISTORY, times)  # requests before the first reading are in no row
        work(server, "/before")
        before = server.await_answer(HISTORY, busy)
        eventually(lambda: newest_stored(server) > times(before)[-1])  # written in order, each with its minute
        server.kill()
        stored = newest_stored(server)
        server.start()
        after = server.await_answer(HISTORY, lambda history: max(times(history), default=0) > stored)
        assert times(after)[:len(times(before))] == times(before)
        assert column(after, "ops")[:len(before["rows"])] == column(before, "ops")
        for unit in ("minutes", "hours"):
            longer = server.get(f"{HISTORY}?{unit}=1000000")[1]
            assert 1 <= len(longer["rows"]) <= 2 and busy(longer), unit
            assert max(peak or 0 for peak in column(longer, "latency_max_ms")) \
                == max(peak or 0 for peak in column(server.get(HISTORY)[1], "latency_max_ms"))


def test_rows_end_at_a_past_time(tmp_path: pathlib.Path) -> None:
    with admin.admin_server(tmp_path) as server:
        history = server.await_answer(f"{HISTORY}?seconds=4", lambda history: len(times(history)) == 4)
        third = history["from_ms"] + 2000
        utc = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(third / 1000))
        local = time.strftime("%H:%M:%S", time.localtime(third / 1000))
        for moment in (third, utc, local):
            past = server.get(f"{HISTORY}?seconds=2&at={moment}")[1]
            assert (past["from_ms"], past["rows"]) == (third - 1000, history["rows"][1:3]), moment
        assert server.get(f"{HISTORY}?at=2001-01-01T00:00")[1]["rows"] == []
        for wrong in ("at=noon", "at=", "minutes=0", "seconds=5&minutes=5"):
            assert server.get(f"{HISTORY}?{wrong}")[0] == 400, wrong


@pytest.mark.parametrize("content", (b"", b"not ours\n" * 100, b"zabd figures 1\n" + b"\xff" * 5000, None),
                         ids=["empty", "foreign", "corrupt", "directory"])
def test_a_file_that_is_not_ours_never_hinders_the_start(content: bytes | None, tmp_path: pathlib.Path) -> None:
    server = admin.admin_server(tmp_path)
    for name in ("figures", "slow-requests"):
        file = server.data_dir / "zabd" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content) if content is not None else file.mkdir()
    with server:
        server.await_answer(HISTORY, lambda history: history["rows"])
        assert server.get("/api/v1/slow-requests")[1] == {"requests": []}
        server.restart()
        assert ("metrics history: " in server.log_text()) == (content != b"")
        assert server.get(HISTORY)[1]["rows"]


def test_slow_requests_survive_a_crash(tmp_path: pathlib.Path) -> None:
    delay = tmp_path / "delay"
    delay.write_text("20")
    server = admin.admin_server(tmp_path / "server", config={"zabd.slowRequestMs": "5"}, environment={
        "LD_PRELOAD": os.environ["ZABD_SLOW_DISK_SHIM"], "ZABD_SYNC_DELAY_FILE": str(delay)})
    with server:
        work(server, "/slow")
        work(server, "/also-slow")
        found = server.await_answer("/api/v1/slow-requests", lambda answer: len(answer["requests"]) == 2)["requests"]
        slow = next(request for request in found if "path=/slow" in request["detail"])
        assert "op=create" in slow["detail"] and slow["zxid"].startswith("0x")
        file = server.data_dir / "zabd" / "slow-requests"
        eventually(lambda: file.exists() and file.read_text().count("}\n") == 2)
        server.kill()
        server.start()
        kept = server.await_answer("/api/v1/slow-requests", lambda answer: answer["requests"])["requests"]
        assert slow in kept
        assert kept == sorted(kept, key=lambda request: -request["at_ms"])
        until = server.get(f"/api/v1/slow-requests?limit=1&at={slow['at_ms']}")[1]["requests"]
        assert len(until) == 1 and until[0]["at_ms"] <= slow["at_ms"]
