"""The nodes that `zabctl lock` creates, and what it says when the server refuses them."""

import os
import re
import subprocess

import harness
import recipe_servers
from sequence_counters import near_the_end
from waiting import SECONDS, eventually


def test_zabctl_locks_with_an_acl_and_container_parents(only_zabd, tmp_path):
    with recipe_servers.running("zabd", tmp_path) as server:
        zabctl = [os.environ["ZABCTL_BINARY"], "--server", server.address]
        shown = harness.run(*zabctl, "lock", "/orders/1/lock", "--acl", "world:anyone:cdr", "--container-parents", "--",
                            *zabctl, "getAcl", "/orders/1")
        assert re.search(r"\bcdr\b", shown)
        eventually(lambda: "orders" not in harness.run(*zabctl, "ls", "/"))
        assert harness.run(*zabctl, "lock", "/no-delete", "--acl", "world:anyone:cr", "--", "echo", "ran") == "ran\n"


def test_zabctl_refuses_an_acl_that_the_path_would_undo(only_zabd, tmp_path):
    with harness.zabd(tmp_path) as server:
        zabctl = [os.environ["ZABCTL_BINARY"], "--server", server.address, "--auth", "digest:bob:secret"]
        harness.run(*zabctl, "create", "/open")
        done = subprocess.run([*zabctl, "lock", "/open", "--acl", "auth::cdrwa", "--", "echo", "ran"],
                              capture_output=True, text=True, timeout=SECONDS)
        assert (done.returncode, done.stdout) == (2, "") and "anybody delete the holder" in done.stderr


def test_zabctl_names_an_exhausted_counter_that_it_cannot_reset(only_zabd, tmp_path):
    with near_the_end(harness.zabd(tmp_path), "/a", "/a/persistent") as server:
        for words in (["lock", "/a", "--", "true"], ["create", "-s", "/a/x"]):
            done = subprocess.run([os.environ["ZABCTL_BINARY"], "--server", server.address, *words],
                                  capture_output=True, text=True, timeout=SECONDS)
            assert done.returncode == 1 and "sequence counter is exhausted" in done.stderr
