"""What clients and operators see while a server holds locks after a recovery."""

import os
import subprocess

import pytest

import harness
import wire
from backups import create, zabd
from waiting import SECONDS
from wire import Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")


def recovered(directory, delay_ms):
    with harness.zabd(directory, maxSessionTimeout=delay_ms, minSessionTimeout=1000) as server:
        create(server, "/kept")
    zabd("recover", "--yes", "--members", server.config_file)
    return server


def run_job(server, words):
    command = [os.environ["ZABCTL_BINARY"], "--server", server.address, *words.split(), "--", "echo", "granted"]
    return subprocess.run(command, capture_output=True, text=True, timeout=SECONDS)


def test_a_job_that_must_not_wait_gives_up(tmp_path):
    with recovered(tmp_path, 3_600_000) as server:
        job = run_job(server, "--timeout 1h lock /lock --wait 0")
        assert job.returncode == 4 and "after a restore or recovery" in job.stderr


def test_the_log_says_why_a_held_create_was_slow(tmp_path):
    with recovered(tmp_path, 5000) as server, wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create("/lock", flags=Mode.EPHEMERAL))
        server.await_in_log("slow request")
        assert " lock_delay_ms=" in server.log_text()
