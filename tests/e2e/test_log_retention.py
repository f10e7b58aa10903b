"""A server keeps its recent log for feeds, also across a restart, unless its operator or a small disk forbids it."""

import os
import shutil

import pytest

import wire
from admin import admin_server
from backups import create, run
from small_disk import SmallDisk
from test_corruption import await_checkpoint
from test_zabctl_watch import TOO_OLD, position_now
from waiting import eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

SHORT = {"preAllocSize": 1024, "snapCount": 2, "zabd.checkpoint.quietMs": 50, "tickTime": 50,
         "maxSessionTimeout": 600_000}


def fill_segments(server, count):
    """The checkpoint covers all of them."""
    with wire.open_session(server, timeout_ms=600_000) as link:
        for left in reversed(range(count)):
            link.result(Op.SET_DATA, wire.set_data("/large", bytes(900_000)))
            if left % 5 == 0:
                await_checkpoint(server)


def followed(server, path, position, count=1, code=0):
    return run(os.environ["ZABCTL_BINARY"], "--server", server.address, "watch", "-r", path, "-n", count,
               "--since", position, code=code).stdout


def position_before_a_change(server):
    create(server, "/large", "/early")
    position = position_now(server.address, "/early")
    create(server, "/early/child")
    return position


def test_a_feed_reaches_behind_checkpoints_and_a_restart(tmp_path):
    if shutil.disk_usage(tmp_path).free < 3 << 30:
        pytest.skip("the log is not kept on a disk with so little space")
    with admin_server(tmp_path, SHORT) as server:
        position = position_before_a_change(server)
        fill_segments(server, 45)       # more than a start checks
        server.stop()
        server.start()
        fill_segments(server, 5)
        assert "/early/child" in followed(server, "/early", position)
        assert followed(server, "/large", position, count=50).count("/large") == 50


def test_a_log_that_the_operator_has_limited_stays_small(tmp_path):
    with admin_server(tmp_path, {**SHORT, "zabd.log.retainMiB": 2}) as server:
        position = position_before_a_change(server)
        fill_segments(server, 20)
        eventually(lambda: len(list(server.data_dir.glob("zabd/log/*.log"))) <= 12)
        server.stop()
        server.start()
        followed(server, "/early", position, code=TOO_OLD)


def test_the_log_for_feeds_does_not_fill_a_small_disk(tmp_path):
    if not SmallDisk.available(tmp_path / "disk"):
        pytest.skip("mounting a tmpfs is not allowed here")
    with (SmallDisk(tmp_path / "disk", 40) as disk,
          admin_server(tmp_path / "server", SHORT, dataDir=disk.path / "data") as server):
        create(server, "/large")
        fill_segments(server, 45)
        assert "disk full" not in server.log_text()
