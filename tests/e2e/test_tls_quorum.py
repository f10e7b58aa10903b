"""TLS between servers: alone, beside ZooKeeper servers, and turned on and off while the ensemble serves."""

from __future__ import annotations

import contextlib
import pathlib
import socket
from collections.abc import Iterator

import pytest

import harness
import mixed
import wire
from certificates import Authority
from ensemble import DEFAULT_SILENCE, Ensemble
from mixed import ZABD, ZOOKEEPER, MixedEnsemble
from secured import Certificates, context
from waiting import SECONDS
from wire import Op
from writers import Writer, lost

PLAIN = {"sslQuorum": "false", "portUnification": "false"}
BOTH = {"sslQuorum": "false", "portUnification": "true"}
TO_TLS = {"sslQuorum": "true", "portUnification": "true"}
ONLY_TLS = {"sslQuorum": "true", "portUnification": "false"}


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("certificates"), "authority")


def stores(authority: Authority, name: str, host: str = "127.0.0.1") -> dict[str, str]:
    own = authority.issue(name, hosts=[host])
    return {"ssl.quorum.keyStore.location": str(own.pem), "ssl.quorum.keyStore.type": "PEM",
            "ssl.quorum.trustStore.location": str(authority.certificate), "ssl.quorum.trustStore.type": "PEM"}


@pytest.fixture
def two_kinds(only_zabd: None, authority: Authority, tmp_path: pathlib.Path) -> Iterator[MixedEnsemble]:
    kinds = {1: ZOOKEEPER, 2: ZABD, 3: ZABD}
    config = {**stores(authority, "both"), **PLAIN, **DEFAULT_SILENCE}
    with MixedEnsemble(tmp_path / "ensemble", kinds, config=config) as ensemble:
        yield ensemble


@mixed.needs_java
@mixed.second_try
def test_from_plain_to_tls_and_back_in_a_running_ensemble(two_kinds: MixedEnsemble) -> None:
    """ZooKeeper's documented steps, each with a restart of one member after the other."""
    writer = Writer("load", list(two_kinds.members.values()))
    for step in (BOTH, TO_TLS, ONLY_TLS, TO_TLS, BOTH, PLAIN):
        for number in two_kinds.members:
            two_kinds.stop(number)
            two_kinds[number].write_config(**step)
            two_kinds.launch(number)
            two_kinds.await_all_in()
            writer.wait_for_progress()
        if step == ONLY_TLS:
            assert all(speaks_tls(two_kinds, number) for number in two_kinds.members)
    writer.stop()
    for number in two_kinds.of_kind(ZABD):      # ZooKeeper's own log often gets a gap here: see mixed.second_try
        assert two_kinds.between_elections(lost, [writer], two_kinds[number]) == []
    assert len(writer.sessions) == 1


def election_port(ensemble: Ensemble, number: int) -> int:
    return int(ensemble[number].config_file.read_text().partition(f"server.{number}=")[2].split(":")[2])


def speaks_tls(ensemble: Ensemble, number: int) -> bool:
    """Whether the election port closes a connection that sends a plain hello."""
    with wire.RawConnection("127.0.0.1", election_port(ensemble, number)) as link:
        link.send_bytes(b"\xff" * 40)
        try:
            return link.receive_bytes(1) == b"\x15"     # an alert of TLS
        except (wire.ConnectionClosed, TimeoutError):
            return True


def test_a_member_with_a_certificate_for_another_host(only_zabd: None, authority: Authority,
                                                      tmp_path: pathlib.Path) -> None:
    settings = {**stores(authority, "right"), **ONLY_TLS}
    with Ensemble(tmp_path / "ensemble", config=settings) as ensemble:
        with wire.open_session(ensemble[1]) as link:
            link.result(Op.CREATE, wire.create("/over-tls"))
        ensemble.stop(3)
        ensemble[3].write_config(**stores(authority, "wrong", host="elsewhere.example"))
        ensemble.launch(3)
        ensemble[1].await_in_log("refused a connection of another server.*CN=wrong is for none of the expected hosts")
        ensemble[3].write_config(**{"ssl.quorum.keyStore.location": settings["ssl.quorum.keyStore.location"]})
        ensemble.stop(3)
        ensemble.launch(3)
        ensemble.await_converged()


def test_a_stale_file_does_not_keep_a_stored_voter_out(only_zabd: None, authority: Authority,
                                                       tmp_path: pathlib.Path) -> None:
    ensemble = Ensemble(tmp_path, voters=4, config={**stores(authority, "three"), **ONLY_TLS})
    line = f"127.0.0.2:{harness.free_port()}:{harness.free_port()}"
    for member in ensemble.members.values():
        member.write_config(**{"server.4": line})
    ensemble[4].write_config(clientPort=ensemble[4].port, **stores(authority, "fourth", host="127.0.0.2"))
    with ensemble:
        ensemble.kill_all()
        ensemble[1].write_config(**{"server.4": None, "zabd.leaderPriority": 1})
        ensemble.launch(1, 2, 4)
        ensemble.await_all_in()
        with wire.open_session(ensemble[1]) as link:
            assert line.encode() in link.result(Op.GET_DATA, wire.get_data("/zookeeper/config"))[0]


def test_check_fails_for_a_certificate_with_which_the_member_cannot_join(only_zabd: None, authority: Authority,
                                                                         tmp_path: pathlib.Path) -> None:
    member = Ensemble(tmp_path, config={**stores(authority, "shared", host="elsewhere.example"), **ONLY_TLS})[1]
    member.write_config()
    with pytest.raises(AssertionError, match="(?s)ssl.quorum.hostnameVerification=false.*could not join"):
        harness.run(harness.zabd_binary(), "--check", member.config_file)
    member.write_config(**{"ssl.quorum.hostnameVerification": "false"})
    assert "is valid" in harness.run(harness.zabd_binary(), "--check", member.config_file)


def test_tls_between_servers_needs_stores(only_zabd: None, tmp_path: pathlib.Path) -> None:
    with pytest.raises(harness.ServerFailed, match="sslQuorum needs ssl.quorum.keyStore.location"):
        Ensemble(tmp_path, config=ONLY_TLS)[1].start()


def test_a_member_checks_whom_it_dials_even_if_it_asks_nobody_for_a_certificate(
        only_zabd: None, authority: Authority, tmp_path: pathlib.Path) -> None:
    settings = {**stores(authority, "known"), **ONLY_TLS, "ssl.quorum.clientAuth": "none"}
    ensemble = Ensemble(tmp_path / "ensemble", config=settings)
    ensemble[1].write_config(**stores(Authority(tmp_path, "other"), "stranger"))
    try:
        ensemble.launch_initialized(1)
        ensemble[1].await_in_log("listens on")      # a member that has a leader does not dial again
        ensemble.launch_initialized(2, 3)
        ensemble[3].await_in_log("cannot reach server=1: .*TLS: the certificate .* is refused")
        ensemble.await_leader()
    finally:
        ensemble.kill_all()


def test_silent_connections_do_not_keep_members_out(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    ensemble = Ensemble(tmp_path, config={**stores(certificates.authority, "member"), **ONLY_TLS})
    with contextlib.ExitStack() as stack:
        stack.callback(ensemble.kill_all)
        ensemble.launch(1)
        ensemble[1].await_in_log("listens on")
        address = ("127.0.0.1", election_port(ensemble, 1))
        *_, last = (stack.enter_context(socket.create_connection(address, timeout=SECONDS)) for _ in range(100))
        with context(certificates, certificates.server).wrap_socket(last, server_hostname="127.0.0.1") as member:
            assert member.getpeercert()
