"""SASL between servers: beside ZooKeeper servers, turned on while the ensemble serves, and whom it keeps out."""

from __future__ import annotations

import pathlib

import pytest

import mixed
from ensemble import DEFAULT_SILENCE, Ensemble
from mixed import ZABD, ZOOKEEPER, MixedEnsemble
from realm import Realm
from secured import JAAS, digest_section, written
from split import SplitEnsemble
from writers import Writer, lost

STEPS = ("quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl")
REQUIRED = dict.fromkeys(STEPS, "true")


def passwords(directory: pathlib.Path, password: str = "right") -> dict[str, str]:
    sections = (digest_section("QuorumServer", user_member="right") +
                digest_section("QuorumLearner", username="member", password=password))
    return {JAAS: written(directory / f"{password}.jaas", sections)}


def principals(directory: pathlib.Path, realm: Realm, learner: str = "learner/127.0.0.1") -> dict[str, str]:
    sections = realm.section("QuorumServer", "zkquorum/localhost") + realm.section("QuorumLearner", learner)
    return {**realm.settings, JAAS: written(directory / f"{learner.replace('/', '_')}.jaas", sections)}


def restart(ensemble: Ensemble, number: int, settings: dict[str, str]) -> None:
    ensemble.stop(number)
    ensemble[number].write_config(**settings)
    ensemble.launch(number)


@mixed.needs_java
@pytest.mark.parametrize("leader", [ZABD, ZOOKEEPER])
@pytest.mark.parametrize("kerberos", [False, True], ids=["digest", "kerberos"])
def test_beside_zookeeper(leader: str, kerberos: bool, realm: Realm, tmp_path: pathlib.Path) -> None:
    """Of two servers the one with the higher number leads, and both are needed."""
    credentials = principals(tmp_path, realm) if kerberos else passwords(tmp_path)
    kinds = {1: mixed.other_than(leader), 2: leader}
    with MixedEnsemble(tmp_path / "ensemble", kinds, config={**credentials, **REQUIRED}) as ensemble:
        ensemble.await_converged()


@pytest.mark.parametrize("first", [ZABD, pytest.param(ZOOKEEPER, marks=[mixed.needs_java, mixed.second_try])])
def test_turned_on_in_a_running_ensemble(first: str, tmp_path: pathlib.Path) -> None:
    config = {**passwords(tmp_path), **DEFAULT_SILENCE}
    with Ensemble(tmp_path / "ensemble", kinds={1: first}, config=config) as ensemble:
        writer = Writer("load", list(ensemble.members.values()))
        for step in STEPS:
            for number in ensemble.members:
                restart(ensemble, number, {step: "true"})
                ensemble.await_all_in()
                writer.wait_for_progress()
        writer.stop()
        assert ensemble.between_elections(lost, [writer], ensemble[2]) == []
        assert len(writer.sessions) == 1


def test_dials_that_cross_at_a_start_cause_no_warning(tmp_path: pathlib.Path) -> None:
    config = {**passwords(tmp_path), **REQUIRED, **DEFAULT_SILENCE}
    with SplitEnsemble(tmp_path / "ensemble", config=config) as ensemble:
        for source in ensemble.voters:
            for target in ensemble.others(source):
                ensemble.delay(source, target, 0.03 * source)
        for _ in range(3):
            ensemble.kill_all()
            ensemble.launch(*ensemble.voters)
            ensemble.await_all_in()
        for number in ensemble.voters:
            assert "refused a connection" not in ensemble[number].log_text()


def assert_kept_out(directory: pathlib.Path, right: dict[str, str], wrong: dict[str, str], why: str) -> None:
    ensemble = Ensemble(directory / "ensemble", config={**right, **REQUIRED})
    ensemble[3].write_config(**wrong)
    ensemble.launch_initialized(1, 2, 3)
    try:
        ensemble.await_leader()
        ensemble[1].await_in_log(f"refused a connection of another server .*SASL: {why}")
        assert ensemble.mode(3) is None
    finally:
        ensemble.kill_all()


def test_a_wrong_password(tmp_path: pathlib.Path) -> None:
    assert_kept_out(tmp_path, passwords(tmp_path), passwords(tmp_path, "guess"), "wrong password for the user member")


def test_cve_2018_8012_no_server_joins_without_a_login(tmp_path: pathlib.Path) -> None:
    assert_kept_out(tmp_path, passwords(tmp_path), dict.fromkeys(STEPS, "false"), "the peer does not authenticate")


def test_cve_2023_44981_a_principal_without_a_host_is_no_member(realm: Realm, tmp_path: pathlib.Path) -> None:
    assert_kept_out(tmp_path, principals(tmp_path, realm), principals(tmp_path, realm, "eve"),
                    "eve@ZABD.TEST is not the principal of a member's host")
