"""What `zabctl lock` does after it has lost a connection."""

import os
import re
import subprocess

import pytest

import harness
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")


def test_a_lock_keeps_the_connection_that_follows_a_lost_one(tmp_path):
    def packets():
        return max(map(int, re.findall(r"recved=(\d+)[^\n]*sid=", server.word("cons"))), default=0)

    with harness.zabd(tmp_path, config={"4lw.commands.whitelist": "*"}) as server:
        command = [os.environ["ZABCTL_BINARY"], "--server", server.address, "--session-timeout", "20s", "lock", "/job",
                   "--", "sh", "-c", "echo holding; cat"]
        pipe = subprocess.PIPE
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, text=True) as holder:
            assert holder.stdout.readline() == "holding\n"
            for _ in range(3):      # it takes a ping in the same millisecond as the read that confirms the lock
                server.restart()
                assert any("reconnected" in line for line in iter(holder.stderr.readline, ""))
                first = packets()
                eventually(lambda: packets() >= first + 2)      # a ping of the next probe
            holder.stdin.close()
            assert "connection lost" not in holder.stderr.read()
        assert holder.returncode == 0
