"""A disk whose syncs take seconds: the log names it with its figures, writes wait, and nothing else does."""

import os
import re
import statistics
import time

import pytest

import harness
import timings
import wire
from bad_disks import hanging_syncs
from waiting import SECONDS, eventually, throughout
from wire import Err, Op

TIMEOUT_MS = 4000
HANG_MS = 5000      # longer than a session lasts
WARNING_MS = 500
HANGS = r"slow disk: a sync of the log has not returned running_ms=(\d+)\n"
TOOK = r"slow disk: a sync of the log took_ms=(\d+) average_ms=\d+ syncs=\d+"


@pytest.fixture
def server(only_zabd, tmp_path):
    delay = tmp_path / "delay"
    delay.write_text("0")
    shim = {"LD_PRELOAD": os.environ["ZABD_SLOW_DISK_SHIM"], "ZABD_SYNC_DELAY_FILE": str(delay)}
    settings = {"tickTime": 200, "maxSessionTimeout": SECONDS * 1000, "globalOutstandingLimit": 10,
                "fsync.warningthresholdms": WARNING_MS}
    with harness.zabd(tmp_path / "server", environment=shim, config=settings) as server:
        yield server


@pytest.mark.timed
def test_sessions_live_and_reads_are_answered_while_a_sync_hangs(server, tmp_path):
    """S-29"""
    writer, reader = (wire.open_session(server, timeout_ms=TIMEOUT_MS) for _ in range(2))
    assert writer.call(Op.CREATE, wire.create("/a", b"0")).err == Err.OK
    waits = []

    def are_answered():
        asked = time.monotonic()
        assert reader.result(Op.GET_DATA, wire.path_and_watch("/a"))[0] == b"0"
        writer.send(Op.PING, xid=-2)
        assert writer.receive_reply().xid == -2     # and not the answer to the write
        waits.append(time.monotonic() - asked)
        return True

    with hanging_syncs(tmp_path / "delay"):
        earlier = len(server.log_text())
        writer.send(Op.SET_DATA, wire.set_data("/a", b"1"), xid=1)
        running_ms = int(eventually(lambda: are_answered() and re.search(HANGS, server.log_text()[earlier:]))[1])
        assert running_ms >= WARNING_MS
        timings.record("the warning of a sync that hangs", running_ms / 1000, at_most=3)
        throughout((HANG_MS - running_ms) / 1000, are_answered)
    assert writer.receive_reply().err == Err.OK
    timings.record("median of a read and a ping while a sync hangs", statistics.median(waits), at_most=0.5)
    assert reader.result(Op.GET_DATA, wire.path_and_watch("/a"))[0] == b"1"
    took_ms = eventually(lambda: [ms for ms in map(int, re.findall(TOOK, server.log_text())) if ms >= HANG_MS])[0]
    timings.record("the logged length of a sync that hung for 5 s", took_ms / 1000, at_most=10)


def test_requests_in_flight_are_bounded(server, tmp_path):
    """Beyond globalOutstandingLimit the server stops reading, and what it has not read it does not hold."""
    writer = wire.open_session(server)
    assert writer.call(Op.CREATE, wire.create("/a", b"0")).err == Err.OK

    def outstanding():
        return int(re.search(r"Outstanding: (\d+)", server.word("srvr"))[1])

    with hanging_syncs(tmp_path / "delay"):
        for xid in range(1, 101):
            writer.send(Op.SET_DATA, wire.set_data("/a", b"1"), xid=xid)
            if xid == 11:       # one turn of reading takes all that has arrived, so the rest must come later
                eventually(lambda: outstanding() > 10, outstanding)
        throughout(0.3, lambda: 10 < outstanding() < 30, outstanding)
    for xid in range(1, 101):
        assert writer.receive_reply().xid == xid
