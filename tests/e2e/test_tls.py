"""TLS for clients: ZooKeeper's keys and clients, certificates as identities, and what is said when a check fails."""

from __future__ import annotations

import pathlib
import shutil
import socket
import ssl
import subprocess
import time
from collections.abc import Iterator

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_acl

import harness
import wire
from admin import admin_server
from certificates import PASSWORD, Certificate
from secured import Certificates, context, secure_port, secure_session, secure_settings, zkcli
from waiting import SECONDS, eventually
from wire import Err, Op


@pytest.fixture
def server(only_zabd: None, certificates: Certificates, tmp_path: pathlib.Path) -> Iterator[harness.Server]:
    with harness.zabd(tmp_path / "server", secure_settings(certificates)) as server:
        yield server


def test_kazoo_over_tls(server: harness.Server, certificates: Certificates) -> None:
    client = KazooClient(f"127.0.0.1:{secure_port(server)}", use_ssl=True, certfile=str(certificates.app.certificate),
                         keyfile=str(certificates.app.key), ca=str(certificates.authority.certificate), timeout=SECONDS)
    client.start(SECONDS)
    try:
        client.create("/big", b"x" * 900_000)           # many records
        assert client.get("/big")[0] == b"x" * 900_000
        client.create("/mine", b"", acl=[make_acl("x509", "CN=app,O=Pay\\, and more,C=DE", all=True)])
        assert client.get("/mine")[0] == b""
    finally:
        client.stop()
        client.close()
    with wire.open_session(server) as other:
        assert other.call(Op.GET_DATA, wire.get_data("/mine")).err == Err.NO_AUTH


def test_many_frames_at_once(server: harness.Server, certificates: Certificates) -> None:
    """More than the server's buffer holds, so that it has to go on without new input."""
    with secure_session(server, context(certificates, certificates.app)) as link:
        link.result(Op.CREATE, wire.create("/n", b"x" * 1000))
        sent = [link.send(Op.SET_DATA, wire.set_data("/n", b"%d" % i + b"y" * 5000)) for i in range(300)]
        assert [link.receive_reply().xid for _ in sent] == sent


def next_xid_like_kazoo(link: wire.RawConnection) -> int:
    """Waits for the socket before a frame, even if OpenSSL has decrypted it already. Reads nothing beyond it."""
    def exactly(size: int) -> bytes:
        received = bytearray()
        while len(received) < size:
            part = link.socket.recv(size - len(received))
            assert part, "the server has closed the connection"
            received += part
        return bytes(received)

    assert link.readable(SECONDS), "the next frame shares its TLS record with the former one"
    return wire.Decoder(exactly(int.from_bytes(exactly(4), "big"))).int32()


@pytest.mark.parametrize("size, count", [(10, 1), (10, 2), (10, 2000), (16_000, 9), (900_000, 1), (900_000, 20)])
def test_a_client_that_polls_before_each_frame_gets_all_frames(server: harness.Server, certificates: Certificates,
                                                               size: int, count: int) -> None:
    with secure_session(server, context(certificates, certificates.app)) as link:
        link.result(Op.CREATE, wire.create("/n", b"x" * size))
        sent = link.send_many(Op.GET_DATA, wire.path_and_watch("/n", True), count)
        assert [next_xid_like_kazoo(link) for _ in sent] == sent
        xid = link.send(Op.SET_DATA, wire.set_data("/n", b""))
        assert next_xid_like_kazoo(link) == -1      # the watch event
        assert next_xid_like_kazoo(link) == xid
        link.result(Op.EXISTS, wire.path_and_watch("/n"))       # it was not the session's expiry that woke the client


@pytest.mark.parametrize("shown, why", [("none", "the client presented no certificate"), ("stranger", "is refused: "),
                                        ("expired", "certificate has expired")])
def test_clients_that_are_not_trusted(server: harness.Server, certificates: Certificates, shown: str, why: str) -> None:
    own = {"none": None, "stranger": certificates.stranger,
           "expired": certificates.authority.issue("late", days=-1)}[shown]
    with pytest.raises((ssl.SSLError, wire.ConnectionClosed, ConnectionError)):
        secure_session(server, context(certificates, own))
    server.await_in_log(f"refused client address=127.0.0.1: TLS: .*{why}")


def test_a_secure_port_speaks_nothing_else(only_zabd: None, certificates: Certificates, tmp_path: pathlib.Path) -> None:
    # Four bytes are less than the head of a record, so the server closes only at its deadline.
    with harness.zabd(tmp_path, secure_settings(certificates, **{"nio.sessionlessCnxnTimeout": "4000"})) as server:
        with socket.create_connection(("127.0.0.1", secure_port(server)), timeout=SECONDS) as connection:
            connection.sendall(b"ruok")
            assert connection.recv(10) != b"imok"
        server.await_in_log("refused client address=127.0.0.1: TLS: ")


def test_words_inside_tls(server: harness.Server, certificates: Certificates) -> None:
    answer = subprocess.run(
        ["openssl", "s_client", "-quiet", "-verify_return_error", "-CAfile", certificates.authority.certificate,
         "-cert", certificates.app.pem, "-key", certificates.app.pem, "-connect", f"127.0.0.1:{secure_port(server)}"],
        input=b"srvr", capture_output=True, timeout=SECONDS)
    assert answer.stdout.startswith(b"Zookeeper version"), answer.stderr


def test_one_port_for_both(only_zabd: None, certificates: Certificates, tmp_path: pathlib.Path) -> None:
    settings = {"client.portUnification": "true", "ssl.clientAuth": "none", "4lw.commands.whitelist": "*",
                "ssl.keyStore.location": str(certificates.server.p12), "ssl.keyStore.password": PASSWORD}
    with harness.zabd(tmp_path / "server", settings) as server:
        with secure_session(server, context(certificates, None), server.port) as secure:
            secure.result(Op.CREATE, wire.create("/over-tls"))
            with wire.open_session(server) as plain:
                assert plain.call(Op.EXISTS, wire.exists("/over-tls")).err == Err.OK
        assert server.word("ruok") == "imok"


def test_the_super_certificate(only_zabd: None, certificates: Certificates, tmp_path: pathlib.Path) -> None:
    settings = secure_settings(certificates,
                               **{"X509AuthenticationProvider.superUser": r"CN=app,O=Pay\\, and more,C=DE"})
    with harness.zabd(tmp_path / "server", settings) as server:
        with wire.open_session(server) as owner:
            owner.result(Op.CREATE, wire.create("/closed", b"", [(31, "ip", "10.9.9.9")]))
        with secure_session(server, context(certificates, certificates.app)) as link:
            assert link.call(Op.GET_DATA, wire.get_data("/closed")).err == Err.OK


def test_new_certificates_without_a_restart(only_zabd: None, certificates: Certificates,
                                            tmp_path: pathlib.Path) -> None:
    """As Kubernetes replaces them: a folder behind a symbolic link changes as a whole."""
    def put(name: str, own: Certificate) -> None:
        folder = tmp_path / name
        folder.mkdir()
        for source, target in ((own.certificate, "tls.crt"), (own.key, "tls.key"),
                               (certificates.authority.certificate, "ca.crt")):
            shutil.copy(source, folder / target)
        link = tmp_path / "new-link"
        link.symlink_to(folder)
        link.rename(tmp_path / "now")

    put("first", certificates.server)
    settings = secure_settings(certificates, **{"ssl.keyStore.location": str(tmp_path / "now"),
                                                "ssl.trustStore.location": str(tmp_path / "now")})
    with harness.zabd(tmp_path / "server", settings) as server:
        old = secure_session(server, context(certificates, certificates.app))
        put("second", certificates.authority.issue("renewed", hosts=["localhost"]))

        def shown() -> str:
            with secure_session(server, context(certificates, certificates.app)) as link:
                return str(link.socket.getpeercert()["subject"])
        eventually(lambda: "renewed" in shown())
        old.result(Op.CREATE, wire.create("/still-connected"))
        (tmp_path / "second" / "tls.key").write_text("no key")
        server.await_in_log("new certificates are not used: .*tls.key")
        assert "renewed" in shown()


@pytest.mark.parametrize("settings, error", [
    ({"ssl.keyStore.location": "", "client.portUnification": "true"}, "needs ssl.keyStore.location"),
    ({"ssl.context.supplier.class": "com.example.Own"}, "names a Java class that decides whom to trust"),
    ({"com.sun.net.ssl.checkRevocation": "true"}, "Set ssl.crl to true or false"),
    ({"ssl.trustStore.location": ""}, "needs ssl.trustStore.location"),
    ({"ssl.keyStore.location": "/none.pem"}, "/none.pem: cannot be read"),
    ({"ssl.keyStore.location": "AUTHORITY"}, "has no private key"),
    ({"ssl.keyStore.location": "P12", "ssl.keyStore.password": "wrong"}, "its password is wrong"),
    ({"ssl.keyStore.location": "JCEKS"}, "keytool -importkeystore"),
    ({"ssl.clientAuth": "perhaps"}, "is none of need, want and none"),
    ({"ssl.ciphersuites": "TLS_NONE"}, "unknown cipher suites"),
    ({"ssl.enabledProtocols": "SSLv3"}, "zabd has TLSv1.2 and TLSv1.3"),
])
def test_settings_that_cannot_work(only_zabd: None, certificates: Certificates, tmp_path: pathlib.Path,
                                   settings: dict[str, str], error: str) -> None:
    """A start and --check say the same."""
    (tmp_path / "old.jks").write_bytes(b"\xce\xce\xce\xce\0\0\0\2")
    files = {"AUTHORITY": certificates.authority.certificate, "P12": certificates.server.p12,
             "JCEKS": tmp_path / "old.jks"}
    given = {key: str(files.get(value, value)) for key, value in settings.items()}
    server = harness.zabd(tmp_path / "server", {**secure_settings(certificates), **given})
    with pytest.raises(harness.ServerFailed, match=error):
        server.start()
    server.write_config()
    check = subprocess.run([harness.zabd_binary(), "--check", server.directory / "zoo.cfg"], capture_output=True,
                           text=True, timeout=SECONDS)
    assert check.returncode == 2 and error in check.stdout + check.stderr


def test_a_secure_port_without_a_key_store_stays_closed(only_zabd: None, tmp_path: pathlib.Path) -> None:
    port = harness.free_port()
    with harness.zabd(tmp_path, {"secureClientPort": port}) as server:
        server.await_in_log("secureClientPort stays closed")
        assert not harness.listens(server.pid, port)


@pytest.mark.full
@pytest.mark.skipif(not shutil.which("keytool"), reason="needs Java's keytool")
@pytest.mark.parametrize("legacy", [False, True], ids=["today", "java-8"])
def test_stores_of_javas_keytool(only_zabd: None, certificates: Certificates, tmp_path: pathlib.Path,
                                 legacy: bool) -> None:
    """Named .jks as people do; Java 8 wrote PKCS12 with ciphers that OpenSSL 3 no longer has by default."""
    flags = ["-J-Dkeystore.pkcs12.legacy"] if legacy else []
    key_store, trust_store = tmp_path / "key.jks", tmp_path / "trust.jks"
    harness.run("keytool", *flags, "-importkeystore", "-srckeystore", str(certificates.server.p12), "-srcstorepass",
                PASSWORD, "-destkeystore", str(key_store), "-deststorepass", PASSWORD, "-deststoretype", "PKCS12")
    harness.run("keytool", *flags, "-importcert", "-noprompt", "-alias", "ca", "-file",
                str(certificates.authority.certificate), "-keystore", str(trust_store), "-storepass", PASSWORD)
    (tmp_path / "password").write_text(PASSWORD + "\n")
    settings = secure_settings(certificates, **{
        "ssl.keyStore.location": str(key_store), "ssl.keyStore.passwordPath": str(tmp_path / "password"),
        "ssl.trustStore.location": str(trust_store), "ssl.trustStore.password": PASSWORD})
    with harness.zabd(tmp_path / "server", settings) as server:
        secure_session(server, context(certificates, certificates.app)).close()


@pytest.mark.full
@pytest.mark.skipif(not pathlib.Path("/usr/share/java/netty-all.jar").exists(), reason="needs Debian's libnetty-java")
def test_zookeepers_own_shell(server: harness.Server, certificates: Certificates) -> None:
    properties = {"zookeeper.clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty",
                  "zookeeper.client.secure": "true", "zookeeper.ssl.keyStore.location": certificates.app.p12,
                  "zookeeper.ssl.keyStore.password": PASSWORD, "zookeeper.ssl.keyStore.type": "PKCS12",
                  "zookeeper.ssl.trustStore.location": certificates.authority.certificate,
                  "zookeeper.ssl.trustStore.type": "PEM"}
    assert "Created /java" in zkcli(f"localhost:{secure_port(server)}", properties, "create", "/java", "x")


def test_a_certificate_that_expires_soon(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    own = certificates.authority.issue("soon", hosts=["localhost"], days=3)
    with admin_server(tmp_path, secure_settings(certificates, **{"ssl.keyStore.location": str(own.pem)})) as server:
        server.await_in_log("soon.pem: the certificate expires in 7[12] hours")
        name = 'zabd_certificate_expiry_timestamp_seconds{port="client"} '
        end = float(server.http("GET", "/metrics").text.partition(name)[2].split()[0])
        assert end == pytest.approx(time.time() + 3 * 86400, abs=600)


def test_strict_clients_accept_the_certificates_of_our_script(tmp_path: pathlib.Path) -> None:
    harness.run(pathlib.Path(__file__).resolve().parents[2] / "scripts/certificates", tmp_path, "localhost")
    verdict = harness.run("openssl", "verify", "-x509_strict", "-CAfile", "ca.pem", "localhost.pem", cwd=tmp_path)
    assert verdict == "localhost.pem: OK\n"


def test_ciphers_without_forward_secrecy_must_be_listed(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    def connect(server: harness.Server, offer: str) -> None:
        tls = context(certificates, certificates.app)
        tls.maximum_version = ssl.TLSVersion.TLSv1_2
        tls.set_ciphers(offer)
        secure_session(server, tls).close()

    keys = {"ssl.keyStore.location": str(certificates.authority.issue("rsa", hosts=["localhost"], rsa=True).pem)}
    with harness.zabd(tmp_path, secure_settings(certificates, **keys)) as server:
        connect(server, "ECDHE")
        with pytest.raises((ssl.SSLError, ConnectionError)):
            connect(server, "kRSA")
    keys["ssl.ciphersuites"] = "TLS_RSA_WITH_AES_128_GCM_SHA256"
    with harness.zabd(tmp_path / "listed", secure_settings(certificates, **keys)) as server:
        connect(server, "kRSA")
