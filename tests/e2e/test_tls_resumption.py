"""TLS session resumption: where a ticket holds, and that it gets nobody past a check."""

from __future__ import annotations

import contextlib
import os
import pathlib
import socket
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest
from kazoo.client import KazooClient

import harness
import releases
import wire
from certificates import Authority, Certificate
from changing import ChangingEnsemble
from ensemble import WORDS, Ensemble
from mixed import ZABD
from secured import Certificates, context, handshake_counts, secure_port, secure_session, secure_settings
from test_tls_quorum import BOTH, ONLY_TLS, election_port, stores
from test_tls_rotation import HOSTS, put
from waiting import SECONDS, eventually
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

TLS_12, TLS_13 = VERSIONS = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
RELOAD_SECONDS = 5
EXCHANGE_SECONDS = 1.5      # three rounds in which members would share their keys


class Holder:
    """A client with the ticket of its first connection."""

    def __init__(self, server: harness.Server, tls: ssl.SSLContext, version: ssl.TLSVersion = TLS_13) -> None:
        self.tls, tls.maximum_version = tls, version
        with secure_session(server, tls) as link:
            self.ticket, self.identities = ticket_of(link), link.result(Op.WHO_AM_I, b"")

    def resumes(self, server: harness.Server) -> bool:
        with secure_session(server, self.tls, ticket=self.ticket) as link:
            assert link.result(Op.WHO_AM_I, b"") == self.identities
            assert isinstance(link.socket, ssl.SSLSocket)
            return bool(link.socket.session_reused)

    def is_refused(self, server: harness.Server) -> bool:
        try:
            self.resumes(server)
        except (ssl.SSLError, wire.ConnectionClosed, ConnectionError):
            return True
        return False


def ticket_of(link: wire.RawConnection) -> ssl.SSLSession:
    assert isinstance(link.socket, ssl.SSLSocket) and link.socket.session
    return link.socket.session


def holders(server: harness.Server, certificates: Certificates, own: Certificate | None) -> list[Holder]:
    return [Holder(server, context(certificates, own), version) for version in VERSIONS]


def with_chain(authority: Authority, name: str) -> Certificate:
    own = authority.issue(name)
    put(own.pem, own.pem, authority.certificate)
    return own


def with_tls(ensemble: Ensemble, certificates: Certificates, **more: str) -> Ensemble:
    settings = {**stores(certificates.authority, "member"), **ONLY_TLS, **more}
    for member in ensemble.members.values():
        member.write_config(**secure_settings(certificates, **settings))
    return ensemble


def await_resumption(clients: list[Holder], *servers: harness.Server) -> None:
    eventually(lambda: all(client.resumes(server) for client in clients for server in servers))


def test_a_ticket_holds_at_all_members_and_after_restarts(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    with with_tls(Ensemble(tmp_path, observers=2), certificates) as ensemble:
        clients = holders(ensemble[5], certificates, certificates.app)
        assert all("x509" in dict(client.identities) for client in clients)
        await_resumption(clients, *ensemble.members.values())
        ensemble.kill(5)
        ensemble.launch(5)
        ensemble.await_all_in()
        await_resumption(clients, ensemble[5])


@pytest.mark.parametrize("links", [BOTH, {"ssl.quorum.clientAuth": "none"}], ids=["plain", "anonymous"])
def test_keys_stay_local_without_mtls(links: dict[str, str], certificates: Certificates,
                                      tmp_path: pathlib.Path) -> None:
    with with_tls(Ensemble(tmp_path, voters=2), certificates, **links) as ensemble:
        time.sleep(EXCHANGE_SECONDS)
        for own, other in ((1, 2), (2, 1)):
            client = Holder(ensemble[own], context(certificates, certificates.app))
            assert client.resumes(ensemble[own]) and not client.resumes(ensemble[other])


def test_a_removed_member_gets_no_keys(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    ensemble = ChangingEnsemble(tmp_path, dict.fromkeys((1, 2, 3), ZABD))
    rotation_seconds = 2

    def new_ticket_holds() -> bool:
        """Only the handshake counts, because a removed member opens no session."""
        client = Holder(ensemble[staying], context(certificates, certificates.app))
        time.sleep(EXCHANGE_SECONDS)
        with socket.create_connection((harness.HOST, secure_port(ensemble[removed]))) as plain, \
                client.tls.wrap_socket(plain, server_hostname="localhost", session=client.ticket) as secure:
            return bool(secure.session_reused)

    with with_tls(ensemble, certificates, **{"zabd.tlsTicketSeconds": str(4 * rotation_seconds)}):
        _, (removed, staying) = ensemble.await_roles()
        eventually(new_ticket_holds)
        assert ensemble.reconfig(leaving=str(removed)) == Err.OK
        ensemble.await_files(staying)
        ensemble.await_all_in()
        time.sleep(rotation_seconds)
        assert not new_ticket_holds()


@pytest.mark.previous_release
def test_tickets_are_shared_with_the_previous_release(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    ensemble = with_tls(Ensemble(tmp_path / "ensemble"), certificates)
    ensemble[3].use_program(releases.program_of(releases.PREVIOUS))
    with ensemble:
        await_resumption(holders(ensemble[3], certificates, certificates.app), ensemble[1])
        clients = holders(ensemble[1], certificates, certificates.app)
        await_resumption(clients, ensemble[3])
        ensemble[3].use_program(harness.zabd_binary())
        ensemble[3].replace()
        ensemble.await_all_in()
        await_resumption(clients, ensemble[3])


def test_a_ticket_is_no_good_on_another_kind_of_port(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    ensemble, https = with_tls(Ensemble(tmp_path, voters=2), certificates), harness.free_port()
    ensemble[1].write_config(**{"admin.enableServer": "true", "admin.serverPort": https, "admin.forceHttps": "true",
                                "admin.needClientAuth": "true"})
    with ensemble:
        eventually(lambda: harness.listens(ensemble[1].pid, https))
        for client in holders(ensemble[1], certificates, certificates.server):
            for port in (https, election_port(ensemble, 1)):
                plain = wire.RawConnection(harness.HOST, port).socket
                with client.tls.wrap_socket(plain, server_hostname=harness.HOST, session=client.ticket) as link:
                    assert not link.session_reused
            assert client.resumes(ensemble[1])


def test_revoked_and_untrusted_certificates_cannot_resume(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    root, former = Authority(tmp_path, "root"), Authority(tmp_path, "former")
    sound, broken = root.subordinate("sound"), root.subordinate("broken")

    def trust(*authorities: Authority) -> str:
        (tmp_path / "lists").write_bytes(b"".join(one.revocation_list() for one in (root, former, sound, broken)))
        return str(put(tmp_path / "trusted", *(one.certificate for one in authorities), tmp_path / "lists"))

    stolen = with_chain(sound, "stolen")
    cases = (stolen, with_chain(broken, "below"), former.issue("left"))
    settings = secure_settings(certificates, **{"ssl.crl": "true", "ssl.trustStore.location": trust(root, former)})
    with harness.zabd(tmp_path / "server", settings) as server:
        good = holders(server, certificates, with_chain(sound, "good"))
        bad = [client for own in cases for client in holders(server, certificates, own)]
        assert all(client.resumes(server) for client in good + bad)
        sound.revoke(stolen)
        root.revoke(Certificate(tmp_path / "root", "broken"))
        trust(root)
        time.sleep(RELOAD_SECONDS)      # which spares hundreds of handshakes
        eventually(lambda: bad[0].is_refused(server))
        server.await_in_log("CN=stolen is refused: it is revoked")
        assert all(client.is_refused(server) for client in bad)
        assert all(client.resumes(server) for client in good)


def test_tickets_survive_a_hot_restart_but_not_stricter_settings(certificates: Certificates,
                                                                 tmp_path: pathlib.Path) -> None:
    def change(key: str, value: str) -> None:
        server.write_config(**{key: value})
        server.replace()

    with harness.zabd(tmp_path, secure_settings(certificates, **{"ssl.clientAuth": "none"})) as server:
        unasked = holders(server, certificates, certificates.app)
        change("ssl.clientAuth", "want")
        for client in unasked:
            with secure_session(server, client.tls, ticket=client.ticket) as link:
                assert "x509" in dict(link.result(Op.WHO_AM_I, b""))
        anonymous = holders(server, certificates, None)
        assert all(client.resumes(server) for client in anonymous)
        change("ssl.clientAuth", "need")
        assert all(client.is_refused(server) for client in anonymous)
        named, nameless = (holders(server, certificates, own) for own in (certificates.server, certificates.app))
        change("ssl.clientHostnameVerification", "true")
        assert all(client.resumes(server) for client in named)
        assert all(client.is_refused(server) for client in nameless)
        change("ssl.ciphersuites", "TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256")
        assert not any(client.resumes(server) for client in named)
        change("zabd.tlsTicketSeconds", "0")
        assert not any(client.ticket.has_ticket or client.resumes(server)
                       for client in holders(server, certificates, certificates.server))


def test_tickets_expire_and_open_connections_get_new_ones(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, secure_settings(certificates, **{"zabd.tlsTicketSeconds": "3"})) as server:
        older, client = holders(server, certificates, certificates.app)
        with secure_session(server, client.tls) as link:
            def resumes_with_latest_ticket() -> bool:
                link.result(Op.WHO_AM_I, b"")
                client.ticket = ticket_of(link)
                return client.resumes(server)

            for _ in range(4):
                time.sleep(1)
                link.result(Op.WHO_AM_I, b"")
            assert not older.resumes(server) and not client.resumes(server)
            eventually(resumes_with_latest_ticket)


def test_new_tickets_do_not_disturb_kazoo(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, secure_settings(certificates, **{"zabd.tlsTicketSeconds": "1"})) as server:
        client = KazooClient(f"{harness.HOST}:{secure_port(server)}", use_ssl=True, certfile=str(certificates.app.pem),
                             keyfile=str(certificates.app.key), ca=str(certificates.authority.certificate),
                             timeout=SECONDS)
        client.start(SECONDS)
        try:
            client.create("/big", b"x" * 100_000)
            for _ in range(3):
                time.sleep(0.5)
                assert client.get("/big")[0] == b"x" * 100_000
        finally:
            client.stop()
            client.close()


def test_a_ticket_cannot_be_traded_for_a_new_one(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, secure_settings(certificates)) as server:
        for client in holders(server, certificates, certificates.app):
            with secure_session(server, client.tls, ticket=client.ticket) as link:
                assert ticket_of(link).id == client.ticket.id


@contextlib.contextmanager
def our_client(hosts: str, certificates: Certificates, own: pathlib.Path) -> Iterator[Callable[[], str]]:
    """zabctl's shell. The function waits until it is connected, and returns its x509 identity."""
    def identity() -> str:
        assert shell.stdin and shell.stdout
        print("whoami", file=shell.stdin, flush=True)
        return next(line for line in shell.stdout if "x509" in line)

    command = [os.environ["ZABCTL_BINARY"], "--server", hosts, "--timeout", f"{SECONDS}s", "--tls-cert", str(own),
               "--tls-ca", str(certificates.authority.certificate)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as shell:
        try:
            identity()
            yield identity
        finally:
            shell.kill()


def first_handshake(server: harness.Server, before: tuple[int, int] = (0, 0)) -> str:
    eventually(lambda: handshake_counts(server) != before, server.log_text)
    return "resumed" if handshake_counts(server)[0] == before[0] else "full"


@pytest.mark.parametrize("protocol, host, expected", [
    ("TLSv1.3", "localhost", "resumed"), ("TLSv1.2", "localhost", "resumed"), ("TLSv1.3", harness.HOST, "full")])
def test_our_client_resumes_at_hosts_that_the_first_certificate_names(
        protocol: str, host: str, expected: str, certificates: Certificates, tmp_path: pathlib.Path) -> None:
    ensemble = with_tls(Ensemble(tmp_path, voters=2, observers=2), certificates, **{"ssl.enabledProtocols": protocol})
    first, second = ensemble[3], ensemble[4]
    first.write_config(**{"ssl.keyStore.location": certificates.authority.issue("first", ["localhost"]).pem})
    with ensemble:
        hosts = f"localhost:{secure_port(first)},{host}:{secure_port(second)}"
        ensemble.kill(4)
        with our_client(hosts, certificates, certificates.app.pem) as identity:
            ensemble.launch(4)
            ensemble.await_all_in()
            await_resumption([Holder(first, context(certificates, certificates.app))], second)
            before = handshake_counts(second)
            ensemble.kill(3)
            assert first_handshake(second, before) == expected
            assert "CN=app" in identity()
            second.replace()
            assert first_handshake(second) == "resumed"


def test_our_client_shows_its_new_certificate(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    own = put(tmp_path / "own.pem", certificates.app.pem)
    with harness.zabd(tmp_path, secure_settings(certificates, **WORDS)) as server, \
            our_client(f"localhost:{secure_port(server)}", certificates, own) as identity:
        server.replace()
        assert first_handshake(server) == "resumed"
        put(own, certificates.server.pem)
        server.replace()
        assert first_handshake(server) == "full"
        assert "CN=server" in identity()


def test_a_ticket_does_not_prolong_a_certificate(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    """Neither a client's, nor that of its CA, nor the server's. All at once, because the test must wait for them."""
    authority, valid_seconds = certificates.authority, 15
    brief = authority.issue("brief", HOSTS, days=valid_seconds / 86400)
    below = with_chain(authority.subordinate("brief-ca", days=valid_seconds / 86400), "below")
    expired_at = time.monotonic() + valid_seconds + 1
    keys = put(tmp_path / "keys", brief.pem)
    settings = secure_settings(certificates, **WORDS, **{"ssl.keyStore.location": str(keys)})
    with harness.zabd(tmp_path, settings) as server, \
            our_client(f"localhost:{secure_port(server)}", certificates, certificates.app.pem):
        lasting = Holder(server, context(certificates, certificates.app))
        expiring = holders(server, certificates, brief) + holders(server, certificates, below)
        time.sleep(max(0, expired_at - time.monotonic()))
        with pytest.raises(ssl.SSLCertVerificationError, match="has expired"):
            lasting.resumes(server)
        put(keys, certificates.server.pem)
        server.replace()
        assert first_handshake(server) == "full"    # of our client, which has seen the expired certificate only
        assert lasting.resumes(server)
        assert all(client.is_refused(server) for client in expiring)
        server.await_in_log("CN=brief is refused: certificate has expired")
