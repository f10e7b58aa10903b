"""A certificate that the ensemble or a CRL revokes: refused on every port, and its connections end."""

import contextlib
import re
import socket
import ssl
import subprocess
import time

import pytest

import credential_records
import harness
import wire
from admin import admin_server
from admin_tree import SUPER, digest
from certificates import Authority
from ensemble import Ensemble
from secured import context, secure_port, secure_session, secure_settings
from test_tls_resumption import VERSIONS, Holder, with_chain
from test_tls_rotation import HOSTS, put, shows
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

PROMETHEUS = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
MEMBER_PORTS = ("quorum", "election", "observers")
REVOKED = "revoked"


def public_key(own):
    key = harness.run("openssl", "x509", "-in", own.certificate, "-noout", "-pubkey")
    return ssl.PEM_cert_to_DER_cert(key.replace("PUBLIC KEY", "CERTIFICATE").strip())


def record(server, of, **fields):
    with wire.open_session(server) as operator:
        operator.call(Op.AUTH, wire.auth("digest", SUPER.encode()), wire.XID_AUTH)
        credential_records.store(operator, of, issued=1, **fields)


def revoke(server, own):
    record(server, public_key(own), kind="certificate", name=f"CN={own.pem.stem}", revoked=int(time.time() * 1000))


def put_lists(store, *authorities, trusted):
    lists = store.with_suffix(".crl")
    lists.write_bytes(b"".join(authority.revocation_list() for authority in authorities))
    return put(store, trusted.certificate, lists)


def dial(port, tls, ticket=None):
    plain = socket.create_connection((harness.HOST, port), SECONDS)
    return tls.wrap_socket(plain, server_hostname="localhost", session=ticket)


def verdict(port, tls, ticket=None):
    """In TLS 1.3 it follows the handshake. So this hangs up, and reads to the end."""
    tls.options |= ssl.OP_IGNORE_UNEXPECTED_EOF     # or OpenSSL writes an alert after the hang-up
    try:
        with dial(port, tls, ticket) as link:
            with contextlib.suppress(OSError):
                socket.socket.shutdown(link, socket.SHUT_WR)
            while link.recv(4096):
                pass
            return "resumed" if link.session_reused else "accepted"
    except ssl.SSLError as error:
        return REVOKED if "CERTIFICATE_REVOKED" in str(error) else str(error)


def scrape(link):
    """Leaves the connection open. Returns its ticket."""
    link.sendall(b"HEAD /metrics HTTP/1.1\r\nHost: localhost\r\nUser-Agent: test\r\n\r\n")
    assert link.recv(4096).startswith(b"HTTP/1.1 200")
    return link.session


def has_ended(link):
    with contextlib.suppress(ConnectionError):
        while link.recv(4096):
            pass
    return True


def closed_by_revocation(server, own):
    return sum(map(int, re.findall(rf"revoked certificate CN={own.pem.stem}: connections=(\d+)", server.log_text())))


class Secured:
    """Three voters and an observer, each with its own certificate and one pair of stores for all ports."""

    def __init__(self, directory, certificates):
        self.ca = certificates.authority
        self.ensemble = Ensemble(directory, observers=1, sslQuorum="true")
        self.own, self.keys, self.trusted, self.ports = {}, {}, {}, {}
        for n, member in self.ensemble.members.items():
            self.own[n] = self.ca.issue(f"member{n}", HOSTS)
            self.keys[n] = put(directory / f"keys{n}", self.own[n].pem)
            self.trusted[n] = put(directory / f"trusted{n}", self.ca.certificate)
            line = member.config_file.read_text().partition(f"server.{n}=")[2].split(":")
            ports = self.ports[n] = {"quorum": int(line[1]), "election": int(line[2])} | {
                name: harness.free_port() for name in ("observers", "client", "metrics", "admin")}
            member.write_config(**{
                "secureClientPort": ports["client"], "observerMasterPort": ports["observers"] if n != 4 else None,
                "metricsProvider.className": PROMETHEUS, "metricsProvider.httpHost": harness.HOST,
                "metricsProvider.httpsPort": ports["metrics"], "admin.enableServer": "true",
                "admin.serverPort": ports["admin"], "admin.forceHttps": "true", "admin.needClientAuth": "true",
                "DigestAuthenticationProvider.superDigest": digest(SUPER),
                **{f"{prefix}.{kind}Store.location": file for prefix in ("ssl", "ssl.quorum", "metricsProvider.ssl")
                   for kind, file in (("key", self.keys[n]), ("trust", self.trusted[n]))}})


@pytest.fixture(scope="module")
def secured(certificates, tmp_path_factory):
    made = Secured(tmp_path_factory.mktemp("ensemble"), certificates)
    with made.ensemble:
        yield made


# --- revoked by the ensemble ---


def test_the_client_port_refuses_it_also_with_a_ticket_and_after_a_hot_restart(secured, certificates):
    leaked, server = secured.ca.issue("leaked"), secured.ensemble[4]
    holders = [Holder(server, context(certificates, leaked), version) for version in VERSIONS]
    other = Holder(server, context(certificates, certificates.app))
    assert all(holder.resumes(server) for holder in holders)
    with secure_session(server, holders[0].tls) as full, \
            secure_session(server, holders[1].tls, ticket=holders[1].ticket) as resumed:
        revoke(secured.ensemble[1], leaked)
        for link in (full, resumed):
            assert link.receive_reply().err == wire.Err.AUTH_FAILED and link.closed_by_server()
    assert all(holder.is_refused(server) for holder in holders) and other.resumes(server)
    assert verdict(secure_port(server), holders[0].tls) == REVOKED
    server.replace()
    secured.ensemble.await_all_in()
    assert all(holder.is_refused(server) for holder in holders) and other.resumes(server)


@pytest.mark.parametrize("by", ["key", "subject"])
def test_the_other_ports_refuse_it_and_end_its_connections(by, secured, certificates):
    former = secured.ca.issue(f"former-{by}", HOSTS)
    tls, n = context(certificates, former), secured.ensemble.followers()[0]
    server, ports = secured.ensemble[n], secured.ports[n]
    elections = server.log_text().count("looking")
    with contextlib.ExitStack() as stack:
        scraping = stack.enter_context(dial(ports["metrics"], tls))
        ticket = scrape(scraping)
        assert verdict(ports["metrics"], tls, ticket) == "resumed"
        leaders = secured.ports[secured.ensemble.leader()]
        dialled = (ports["election"], leaders["quorum"])
        links = [stack.enter_context(dial(port, tls)) for port in dialled]
        assert all(verdict(port, tls) == "accepted" for port in dialled)       # so the earlier handshakes are over too
        if by == "key":
            revoke(server, former)
        else:
            record(server, "subject\nCN=former-subject", kind="subject", name="CN=former-subject",
                   revoked=int(time.time() * 1000))
        assert all(has_ended(link) for link in (scraping, *links))
    eventually(lambda: closed_by_revocation(server, former) == 2, server.log_text)
    for name in (*MEMBER_PORTS, "metrics"):
        assert verdict(ports[name], tls) == REVOKED, name
        assert verdict(ports[name], context(certificates, secured.own[4])) == "accepted", name
    assert verdict(ports["metrics"], tls, ticket) == REVOKED
    assert server.log_text().count("looking") == elections


def test_a_revoked_member_is_out_until_it_has_a_new_key(secured):
    ensemble, stolen = secured.ensemble, secured.ca.issue("stolen", HOSTS)
    revoke(ensemble[1], stolen)
    ensemble.await_converged(node_by_node=False)
    put(secured.keys[4], stolen.pem)
    refusal = "new certificates are not used: .*CN=stolen is revoked"
    ensemble[4].await_in_log("(?s)" + ".*".join([refusal] * 4))
    assert all(shows(secured.ports[4][name], secured.own[4]) for name in ("client", "election", "metrics", "admin"))
    assert "the new certificates or CRLs of the quorum port are not in force" in ensemble[4].word("hlth")

    revoke(ensemble[1], secured.own[4])
    eventually(lambda: ensemble.mode(4) != "observer", ensemble.logs)
    ensemble[ensemble.leader()].await_in_log("CN=member4 is refused: it is revoked in the ensemble's credentials")
    assert ensemble.mode(4) != "observer"
    secured.own[4] = secured.ca.issue("member4", HOSTS)
    put(secured.keys[4], secured.own[4].pem)
    ensemble.await_all_in()
    eventually(lambda: "not in force" not in ensemble[4].word("hlth"))


def test_a_restarted_member_refuses_what_it_knows_and_can_still_join(certificates, tmp_path):
    """Its leader then has a new certificate of a revoked subject."""
    ca = certificates.authority
    leaked, older = ca.issue("leaked", HOSTS), ca.issue("older", HOSTS, subject="/CN=again")
    newer = ca.issue("newer", HOSTS, subject="/CN=again", begins_in_days=0)
    ensemble = Ensemble(tmp_path, voters=1, observers=1, sslQuorum="true", config={
        "DigestAuthenticationProvider.superDigest": digest(SUPER), "standaloneEnabled": "false",
        "ssl.quorum.keyStore.location": certificates.server.pem, "ssl.quorum.trustStore.location": ca.certificate})
    with ensemble:
        revoke(ensemble[1], leaked)
        record(ensemble[1], "subject\nCN=again", kind="subject", name="CN=again",
               revoked=int(time.time() - 3600) * 1000)
        ensemble.await_converged(node_by_node=False)
        ensemble.stop(2)
        ensemble.stop(1)
        ensemble.launch(2)
        port = int(ensemble[2].config_file.read_text().partition("server.2=")[2].split(":")[2])
        eventually(lambda: harness.listens(ensemble[2].pid, port))
        assert [verdict(port, context(certificates, own)) for own in (leaked, older)] == [REVOKED] * 2
        ensemble[1].write_config(**{"ssl.quorum.keyStore.location": newer.pem})
        ensemble.launch(1)
        ensemble.await_all_in()


# --- listed in a CRL ---


def test_a_crl_counts_on_every_port_without_ssl_crl(secured, certificates):
    listed, n = secured.ca.issue("listed", HOSTS), secured.ensemble.followers()[0]
    server, ports, tls = secured.ensemble[n], secured.ports[n], context(certificates, listed)
    holders = [Holder(server, context(certificates, listed), version) for version in VERSIONS]
    with contextlib.ExitStack() as stack:
        other = stack.enter_context(secure_session(server, context(certificates, certificates.app)))
        links = {name: stack.enter_context(dial(ports[name], tls)) for name in ("metrics", "admin")}
        tickets = {name: scrape(link) for name, link in links.items()}
        resumed = stack.enter_context(secure_session(server, holders[0].tls, ticket=holders[0].ticket))
        assert resumed.socket.session_reused
        secured.ca.revoke(listed)
        put_lists(secured.trusted[n], secured.ca, trusted=secured.ca)
        assert all(has_ended(link) for link in (*links.values(), resumed.socket))
        eventually(lambda: closed_by_revocation(server, listed) == 3, server.log_text)
        other.result(Op.WHO_AM_I, b"")
    eventually(lambda: verdict(ports["election"], tls) == REVOKED)
    for name, port in ports.items():
        assert verdict(port, tls, tickets.get(name)) == REVOKED, name
    assert all(holder.is_refused(server) for holder in holders)


def test_a_crl_that_revokes_a_member_ends_its_links(secured):
    ensemble = secured.ensemble
    secured.ca.revoke(secured.own[4])
    for store in secured.trusted.values():
        put_lists(store, secured.ca, trusted=secured.ca)
    eventually(lambda: closed_by_revocation(ensemble[ensemble.leader()], secured.own[4]), ensemble.logs)
    eventually(lambda: ensemble.mode(4) != "observer", ensemble.logs)
    secured.own[4] = secured.ca.issue("member4", HOSTS)
    put(secured.keys[4], secured.own[4].pem)
    ensemble.await_all_in()


def test_an_expired_crl_is_announced_and_refuses_only_what_it_lists(certificates, tmp_path):
    ca, without_list = Authority(tmp_path, "with-list"), Authority(tmp_path, "without-list")
    issuing = ca.subordinate("issuing")
    good, listed, below = ca.issue("good"), ca.issue("listed"), with_chain(issuing, "below")
    ca.revoke(listed)
    ca.revoke(issuing)
    expired = tmp_path / "expired.crl"
    expired.write_bytes(ca.revocation_list(days=-1))
    trusted = put(tmp_path / "trusted", ca.certificate, without_list.certificate, expired)
    with admin_server(tmp_path, secure_settings(certificates, **{"ssl.trustStore.location": trusted})) as server:
        def verdicts(*all_own):
            return [verdict(secure_port(server), context(certificates, own)) for own in all_own]
        assert verdicts(good, without_list.issue("free"), listed, below) == ["accepted"] * 2 + [REVOKED] * 2
        server.await_in_log("the CRL of CN=with-list,O=zabd tests has expired")
        assert "certificate: a CRL in the trust store of the client port has expired" in server.word("hlth")

        newer = tmp_path / "newer.crl"
        newer.write_bytes(ca.revocation_list(days=7))
        put(trusted, trusted, newer)
        eventually(lambda: "CRL" not in server.word("hlth"), lambda: server.word("hlth"))
        name = 'zabd_crl_expiry_timestamp_seconds{port="client"} '
        end = float(server.http("GET", "/metrics").text.partition(name)[2].split()[0])
        assert end == pytest.approx(time.time() + 7 * 86400, abs=3600)


def test_a_crl_that_cannot_count_is_an_error(certificates, tmp_path):
    ca = certificates.authority
    trusted = put(tmp_path / "trusted", ca.certificate)
    with harness.zabd(tmp_path, secure_settings(certificates, **{"ssl.trustStore.location": trusted})) as server:
        put_lists(trusted, Authority(tmp_path, "authority"), trusted=ca)
        why = "none of its CAs has signed the CRL of CN=authority,O=zabd tests"
        server.await_in_log(f"new certificates are not used: .*{why}")
        assert "the new certificates or CRLs of the client port are not in force" in server.word("hlth")
        for content, cause in ((trusted.read_bytes(), why),
                               (ca.certificate.read_bytes() + ca.revocation_list("DER"), "has a CRL in DER")):
            trusted.write_bytes(content)
            checked = subprocess.run([harness.zabd_binary(), "--check", server.config_file], capture_output=True,
                                     text=True, timeout=SECONDS)
            assert checked.returncode != 0 and cause in checked.stdout + checked.stderr
