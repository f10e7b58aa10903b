"""What clients and operators see while a server holds locks after a recovery."""

import os
import re
import signal
import subprocess
import time

import pytest

import harness
import wire
from backups import create, zabd
from ensemble import Ensemble
from waiting import SECONDS, eventually
from wire import Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")


def recovered(directory, delay_ms):
    with harness.zabd(directory, {"4lw.commands.whitelist": "*"}, maxSessionTimeout=delay_ms) as server:
        create(server, "/kept")
    zabd("recover", "--yes", "--members", server.config_file)
    return server


def job_command(server, words):
    return [os.environ["ZABCTL_BINARY"], "--server", server.address, *words.split(), "--", "echo", "granted"]


def test_a_job_that_must_not_wait_gives_up(tmp_path):
    with recovered(tmp_path, 3_600_000) as server:
        job = subprocess.run(job_command(server, "--timeout 1h lock /lock --wait 0"), capture_output=True, text=True,
                             timeout=SECONDS)
        assert job.returncode == 4 and "after a restore or recovery" in job.stderr


def test_locks_wait_for_the_longest_former_session_also_at_members_that_join_empty(tmp_path):
    with Ensemble(tmp_path, maxSessionTimeout=3_600_000) as ensemble:
        with wire.RawConnection(harness.HOST, ensemble[1].port) as link:
            link.connect(timeout_ms=3_600_000)
            ensemble.kill_all()
        zabd("recover", "--yes", "--members", ensemble[1].config_file)
        for number in (2, 3):
            ensemble.wipe(number)
        for member in ensemble.members.values():
            member.write_config(maxSessionTimeout=4000)
        ensemble.launch(1, 2, 3)
        for member in ensemble.members.values():
            member.await_in_log(r"locks and other ephemerals wait for 3\d\d\d s")


def test_the_log_says_why_a_held_create_was_slow(tmp_path):
    with recovered(tmp_path, 5000) as server, wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create("/lock", flags=Mode.EPHEMERAL))
        server.await_in_log("slow request")
        server.await_logged(" lock_delay_ms=")


def test_a_held_contender_keeps_waiting_through_a_reconnect(tmp_path):
    """After a pause, the client finds at once that its create has timed out again, and that the server is silent."""
    with recovered(tmp_path, 18_000) as server:
        command = job_command(server, "--timeout 3s --session-timeout 15s lock /lock")
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as job:
            try:
                # Before its first timeout, it sends only a create and a read.
                eventually(lambda: re.search("queued=[3-9]", server.word("cons")), lambda: server.word("cons"))
                job.send_signal(signal.SIGSTOP)
                time.sleep(8)       # the fault: with the first timeout, more than two thirds of the session's
                job.send_signal(signal.SIGCONT)
                assert job.communicate(timeout=SECONDS)[0] == "granted\n"
            finally:
                job.kill()
