"""New certificates and authorities in a running server: what is taken, what is refused, and when a chain expires."""

import contextlib
import socket
import ssl
import time

import pytest

import harness
import wire
from admin import admin_server
from certificates import Authority
from ensemble import Ensemble
from secured import context, secure_port, secure_session, secure_settings
from status_judge import status
from waiting import SECONDS, eventually

HOSTS = ["localhost", harness.HOST]


def put(store, *files):
    """At once, so that the server sees no half of it."""
    store.with_suffix(".new").write_text("".join(file.read_text() for file in files))
    return store.with_suffix(".new").replace(store)


def shows(port, own):
    """Whether the port shows this certificate. In TLS 1.3 a client learns that before it is asked for its own."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    with tls.wrap_socket(socket.create_connection((harness.HOST, port), SECONDS)) as link:
        return link.getpeercert(True) == ssl.PEM_cert_to_DER_cert(own.certificate.read_text())


class Member:
    """One of three, with the same stores for members and clients. It needs no quorum to shake hands."""

    def __init__(self, stack, directory, own, authority):
        directory.mkdir()
        self.keys, self.trusted = put(directory / "keys", own.pem), put(directory / "trusted", authority.certificate)
        stores = {f"{prefix}.{kind}Store.location": str(file) for prefix in ("ssl", "ssl.quorum")
                  for kind, file in (("key", self.keys), ("trust", self.trusted))}
        ensemble = Ensemble(directory, config={**stores, "sslQuorum": "true", "secureClientPort": harness.free_port()})
        stack.callback(ensemble.kill_all)
        ensemble.launch(1)
        self.server = ensemble[1]
        self.server.await_in_log("listens on")
        self.for_clients = secure_port(self.server)
        self.for_members = int(self.server.config_file.read_text().partition("server.1=")[2].split(":")[2])


def test_a_flawed_certificate_does_not_replace_a_good_one(certificates, tmp_path):
    """All cases at once, because a server looks at its files only every few seconds."""
    ca = certificates.authority
    late, early = ca.subordinate("late-ca", days=-1), ca.subordinate("early-ca", begins_in_days=1)
    for_all = {
        "CN=late has expired": ca.issue("late", HOSTS, days=-1),
        "CN=early is not valid yet": ca.issue("early", HOSTS, begins_in_days=1),
        "the CA CN=late-ca, which has expired": late.issue("below", HOSTS),
        "the CA CN=early-ca, which is not valid yet": early.issue("below", HOSTS),
        "lacks the key usage serverAuth": ca.issue("dials", HOSTS, extension="extendedKeyUsage=clientAuth")}
    for_members = {
        "lacks the key usage clientAuth": ca.issue("accepts", HOSTS, extension="extendedKeyUsage=serverAuth"),
        f"is not for the host {harness.HOST}": ca.issue("elsewhere", ["elsewhere.example"]),
        "is not trusted by": Authority(tmp_path, "other").issue("foreign", HOSTS)}
    with contextlib.ExitStack() as stack:
        members = {}
        for why, own in {**for_all, **for_members}.items():
            members[why] = Member(stack, tmp_path / str(len(members)), certificates.server, ca)
            put(members[why].keys, own.pem, late.certificate, early.certificate)
        for why, member in members.items():
            refusal = f"new certificates are not used: .*{why}"
            member.server.await_in_log(f"(?s){refusal}.*{refusal}")       # both ports have these files
            assert shows(member.for_members, certificates.server), why
            assert shows(member.for_clients, certificates.server), why


def test_rotations_are_not_refused(certificates, tmp_path):
    old, new = certificates.authority, Authority(tmp_path, "authority")
    renewed, expired = new.issue("renewed", HOSTS), old.issue("expired", HOSTS, days=-1)
    with contextlib.ExitStack() as stack:
        both, only_new = (Member(stack, tmp_path / name, certificates.server, old) for name in ("both", "only-new"))
        too_late = Member(stack, tmp_path / "too-late", expired, new)
        trusts_only_others = Member(stack, tmp_path / "others", new.issue("former", HOSTS), old)
        members = (both, only_new, too_late, trusts_only_others)
        put(both.trusted, old.certificate, new.certificate)
        put(only_new.trusted, new.certificate)
        for member in members:
            put(member.keys, renewed.pem)
        eventually(lambda: all(shows(member.for_members, renewed) for member in members))


def test_status_names_a_member_that_missed_the_new_authority(certificates, tmp_path):
    old, new = certificates.authority, Authority(tmp_path, "new")
    ensemble = Ensemble(tmp_path, voters=2, sslQuorum="true")
    for number, trusted in {1: [old.certificate, new.certificate], 2: [old.certificate]}.items():
        ensemble[number].write_config(**{
            "ssl.quorum.keyStore.location": put(tmp_path / f"keys{number}", certificates.server.pem),
            "ssl.quorum.trustStore.location": put(tmp_path / f"trusted{number}", *trusted)})
    with ensemble:
        elections = ensemble[1].log_text().count("looking")
        put(tmp_path / "keys1", new.issue("renewed", HOSTS).pem)
        eventually(lambda: "server=2 refuses its quorum certificate" in status([ensemble[1]]).stdout, ensemble.logs)
        eventually(lambda: "it refuses the quorum certificate of server=1" in ensemble[2].word("hlth"), ensemble.logs)
        put(tmp_path / "trusted2", old.certificate, new.certificate)
        eventually(lambda: "certificate" not in status([ensemble[1]]).stdout, ensemble.logs)
        assert ensemble[1].log_text().count("looking") == elections


def test_stores_with_which_no_client_gets_in_are_refused(certificates, tmp_path):
    ca = certificates.authority
    keys, trusted = put(tmp_path / "keys", certificates.server.pem), put(tmp_path / "trusted", ca.certificate)
    for_keys = {"ssl.keyStore.location": keys, "ssl.ciphersuites": "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"}
    with (harness.zabd(tmp_path / "1", secure_settings(certificates, **for_keys)) as one,
          harness.zabd(tmp_path / "2", secure_settings(certificates, **{"ssl.trustStore.location": trusted})) as two):
        put(keys, ca.issue("rsa", HOSTS, rsa=True).pem)
        put(trusted, ca.subordinate("over", days=-1).certificate)
        for server, why in ((one, "no shared cipher"), (two, "has no certificate that is valid now")):
            server.await_in_log(f"new certificates are not used: .*{why}")
            secure_session(server, context(certificates, certificates.app)).close()


@pytest.mark.parametrize("store", ["keyStore", "trustStore"])
def test_a_certificate_expires_with_its_authority(store, certificates, tmp_path):
    brief = certificates.authority.subordinate(f"brief-{store}", days=3)
    files = {"keyStore": [brief.issue("long", HOSTS).pem], "trustStore": [certificates.authority.certificate]}
    files[store] += [certificates.authority.subordinate(f"unrelated-{store}", days=1).certificate, brief.certificate]
    stores = {f"ssl.{name}.location": put(tmp_path / name, *parts) for name, parts in files.items()}
    with admin_server(tmp_path, secure_settings(certificates, **stores)) as server:
        server.await_in_log(f"the certificate of its CA CN=brief-{store} expires in 7[12] hours")
        name = 'zabd_certificate_expiry_timestamp_seconds{port="client"} '
        end = float(server.http("GET", "/metrics").text.partition(name)[2].split()[0])
        assert end == pytest.approx(time.time() + 3 * 86400, abs=3600)


@pytest.mark.parametrize("crl", ["false", "true"])
def test_two_authorities_of_one_name_are_both_trusted(crl, certificates, tmp_path):
    old, new, untrusted = (Authority(tmp_path / folder, "company") for folder in "abc")
    trusted = tmp_path / "trusted.pem"
    trusted.write_bytes(b"".join(one.certificate.read_bytes() + one.revocation_list() for one in (old, new)))
    settings = secure_settings(certificates, **{"ssl.trustStore.location": trusted, "ssl.crl": crl})
    with harness.zabd(tmp_path, settings) as server:
        def connect(authority):
            own = authority.issue_as_asked("app", "/CN=app", extension="authorityKeyIdentifier=none")
            secure_session(server, context(certificates, own)).close()
        connect(old)
        connect(new)
        with pytest.raises((ssl.SSLError, wire.ConnectionClosed, ConnectionError)):
            connect(untrusted)
