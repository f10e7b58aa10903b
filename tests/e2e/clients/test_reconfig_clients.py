"""Clients change the members or follow them: the Python client's own tests, zkCli, Curator, and ours."""

import base64
import hashlib
import os
import pathlib
import sys
import unittest
import unittest.mock

import pytest
from programs import HERE, Program
from test_zkcli import Shell, java_command

import harness
from changing import ChangingEnsemble
from mixed import SUPER_AUTH, ZABD
from waiting import SECONDS


def test_the_python_clients_own_tests_pass(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "mock", unittest.mock)
    from kazoo.tests.test_client import TestReconfig
    digest = "super:" + base64.b64encode(hashlib.sha1(b"super:test").digest()).decode()
    config = {"DigestAuthenticationProvider.superDigest": digest}
    with ChangingEnsemble(tmp_path, {1: ZABD, 2: ZABD, 3: ZABD}, config=config) as ensemble:
        monkeypatch.setattr("kazoo.testing.harness.get_global_cluster", lambda: list(ensemble.members.values()))
        result = unittest.defaultTestLoader.loadTestsFromTestCase(TestReconfig).run(unittest.TestResult())
    assert (result.testsRun, result.errors, result.failures, result.skipped) == (3, [], [], [])


@pytest.mark.full
def test_zkcli_replaces_the_server_and_curator_follows(tmp_path: pathlib.Path) -> None:
    jars = [f"/usr/share/java/{jar}.jar" for jar in ("curator-framework", "curator-client", "zookeeper", "slf4j-nop")]
    with ChangingEnsemble(tmp_path, {1: ZABD}) as ensemble:
        line, first = ensemble.newcomer(2), ensemble[1].address
        follower = ["java", "-Xmx128m", "-cp", ":".join(jars), f"{HERE}/EnsembleFollower.java", first]
        with Program(follower) as curator, Shell(java_command(first), cwd=tmp_path) as shell:
            curator.expect(f"servers {first}$")
            shell.await_start()
            shell.ask(f"addauth digest {SUPER_AUTH.decode()}")
            shell.ask(f"reconfig -add {line}")
            curator.expect(f"servers .*{ensemble[2].address}")
            answer = shell.ask(f"reconfig -v {ensemble.version()} -remove 1")
            assert answer == f"Committed new configuration:\n{line}\nversion={ensemble.version()}\n"
            curator.expect(f"servers {ensemble[2].address}$")
            ensemble.kill(1)
            curator.say("")
            curator.expect("created /moved")


def test_our_client_follows_the_members(tmp_path: pathlib.Path) -> None:
    patient = {"zabd.holdMs": 1000 * SECONDS, "minSessionTimeout": 12000}       # a member holds for half of the timeout
    with ChangingEnsemble(tmp_path, {1: ZABD}, skipACL="yes", config=patient) as ensemble:
        joining = ",".join(ensemble.newcomer(number) for number in (2, 3))
        harness.run(os.environ["ZABD_CLIENT_TESTS"], "[members]",
                    env={**os.environ, "ZABD_CONNECT": ensemble[1].address, "ZABD_JOINING": joining})
