"""Key and trust stores mean what they mean to Java. Most of these tests run with ZooKeeper too."""

from __future__ import annotations

import pathlib
import shutil
import ssl
import subprocess

import pytest

import harness
import wire
from certificates import PASSWORD, Authority, Certificate, openssl
from ensemble import Ensemble
from mixed import needs_java
from secured import Certificates, context, secure_session, secure_settings, written, zabctl
from waiting import SECONDS, eventually

NETTY = {"serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}
both_kinds = pytest.mark.parametrize("kind", ["zabd", "zookeeper"])
both_forms = pytest.mark.parametrize("form", ["PKCS12", "JKS"])


class JavaStore:
    """A store that keytool makes."""

    def __init__(self, path: pathlib.Path, form: str, password: str = PASSWORD) -> None:
        self.path, self._form, self._password = path, form, password

    def add_key(self, own: Certificate, issuer: Authority) -> JavaStore:
        whole = self.path.with_suffix(".import")
        openssl("pkcs12", "-export", "-in", own.pem, "-certfile", issuer.certificate, "-name", own.pem.stem,
                "-out", whole, "-passout", f"pass:{PASSWORD}")
        return self._keytool("-importkeystore", "-srckeystore", whole, "-srcstorepass", PASSWORD, "-srcalias",
                             own.pem.stem, "-destkeystore", self.path, "-deststoretype", self._form, "-deststorepass",
                             self._password, "-destkeypass", self._password)

    def trust(self, authority: Authority) -> JavaStore:
        return self._keytool("-importcert", "-noprompt", "-alias", authority.certificate.parent.name, "-file",
                             authority.certificate, "-keystore", self.path, "-storetype", self._form, "-storepass",
                             self._password)

    def settings(self, *keys: str) -> dict[str, str]:
        password = "".join(c if c.isascii() else f"\\u{ord(c):04x}" for c in self._password)
        values = {"location": str(self.path), "password": password, "type": self._form}
        return {f"{key}.{part}": value for key in keys for part, value in values.items()}

    def _keytool(self, *arguments: str | pathlib.Path) -> JavaStore:
        harness.run("keytool", "-J-XX:TieredStopAtLevel=1", "-J-Dfile.encoding=UTF-8", *arguments,
                    env={"LC_ALL": "C.UTF-8", "PATH": "/usr/bin"})
        return self


def admits(server: harness.Server, certificates: Certificates, own: Certificate) -> bool:
    try:
        secure_session(server, context(certificates, own)).close()
    except (ssl.SSLError, wire.ConnectionClosed, ConnectionError):
        return False
    return True


def shown_by(server: harness.Server, certificates: Certificates) -> str:
    with secure_session(server, context(certificates, certificates.app)) as link:
        return link.socket.getpeercert()["subject"][-1][0][1]


def checked(tmp_path: pathlib.Path, settings: dict[str, str]) -> subprocess.CompletedProcess:
    file = harness.zabd(tmp_path / "checked", settings).config_file
    return subprocess.run([harness.zabd_binary(), "--check", file], capture_output=True, text=True, timeout=SECONDS)


@needs_java
@both_kinds
@both_forms
def test_a_store_trusts_only_its_trusted_entries(kind, form, certificates, tmp_path):
    clients = Authority(tmp_path, "clients")
    store = JavaStore(tmp_path / "both", form).add_key(certificates.server, certificates.authority).trust(clients)
    settings = secure_settings(certificates, **NETTY, **store.settings("ssl.keyStore", "ssl.trustStore"))
    with harness.server_of_kind(kind, tmp_path / "server", config=settings) as server:
        assert admits(server, certificates, clients.issue("app"))
        assert not admits(server, certificates, certificates.app)
        assert not admits(server, certificates, certificates.server)
    assert "has the CA CN=authority,O=zabd tests, but not as a trusted" in checked(tmp_path, settings).stderr


def test_a_server_refuses_a_store_without_trusted_entries_and_a_client_takes_it(certificates, tmp_path):
    bare = tmp_path / "ca.p12"
    openssl("pkcs12", "-export", "-nokeys", "-in", certificates.authority.certificate, "-out", bare,
            "-passout", "pass:")
    refused = checked(tmp_path, secure_settings(certificates, **{"ssl.trustStore.location": str(bare)}))
    assert refused.returncode == 2 and "ca.p12: has no trusted entry" in refused.stderr
    settings = secure_settings(certificates)
    with harness.zabd(tmp_path / "server", settings):
        at = f"localhost:{settings['secureClientPort']}"
        assert zabctl(at, "--tls-ca", bare, "--tls-cert", certificates.app.pem, "ls", "/")[0] == 0


@needs_java
@both_kinds
@both_forms
def test_of_several_keys_the_valid_one_is_shown(kind, form, certificates, tmp_path):
    authority = certificates.authority
    store = JavaStore(tmp_path / "keys", form, "geh\u00e4ime" if form == "JKS" else PASSWORD)
    for name, days, use in (("a-ended", -1, "serverAuth"), ("valid", 9, "serverAuth"), ("z-dials", 20, "clientAuth")):
        store.add_key(authority.issue(name, ["localhost"], days=days, extension=f"extendedKeyUsage={use}"), authority)
    settings = secure_settings(certificates, **NETTY, **store.settings("ssl.keyStore"))
    settings["ssl.trustStore.type"] = "PEM"
    with harness.server_of_kind(kind, tmp_path / "server", config=settings) as server:
        assert shown_by(server, certificates) == "valid"


def test_members_have_one_key_for_accepting_and_one_for_dialling(certificates, tmp_path):
    keys = tmp_path / "keys.pem"
    keys.write_text("".join(
        certificates.authority.issue(use, ["127.0.0.1"], extension=f"extendedKeyUsage={use}").pem.read_text()
        for use in ("clientAuth", "serverAuth")))
    settings = {"sslQuorum": "true", "ssl.quorum.keyStore.location": keys,
                "ssl.quorum.trustStore.location": certificates.authority.certificate}
    with Ensemble(tmp_path, config=settings) as ensemble, wire.open_session(ensemble[1]) as link:
        link.result(wire.Op.CREATE, wire.create("/agreed"))


def test_the_password_is_renewed_with_the_store(certificates, tmp_path):
    store, password = tmp_path / "keys.p12", tmp_path / "password"

    def put(name: str) -> None:
        own = certificates.authority.issue(name, ["localhost"])
        openssl("pkcs12", "-export", "-in", own.pem, "-out", store, "-passout", f"pass:of-{name}")
        password.write_text(f"of-{name}\r\n")

    put("first")
    settings = {"ssl.keyStore.location": str(store), "ssl.keyStore.passwordPath": str(password),
                "ssl.keyStore.password": "the file wins"}
    with harness.zabd(tmp_path / "server", secure_settings(certificates, **settings)) as server:
        assert shown_by(server, certificates) == "first"
        put("second")
        eventually(lambda: shown_by(server, certificates) == "second")


@pytest.mark.parametrize("options", [["-passout", "pass:"], ["-nomac", "-passout", f"pass:{PASSWORD}"],
                                     ["-legacy", "-passout", f"pass:{PASSWORD}"],
                                     ["-nomac", "-keypbe", "NONE", "-certpbe", "NONE", "-passout", "pass:"]])
def test_pkcs12_as_openssl_writes_it(options, certificates, tmp_path):
    openssl("pkcs12", "-export", "-in", certificates.server.pem, "-out", tmp_path / "keys.p12", *options)
    settings = {"ssl.keyStore.location": str(tmp_path / "keys.p12"), "ssl.keyStore.password": options[-1][5:]}
    with harness.zabd(tmp_path / "server", secure_settings(certificates, **settings)) as server:
        assert shown_by(server, certificates) == "server"


@pytest.mark.parametrize("password, cut, error", [(PASSWORD, 0, None), ("wrong", 0, "its password is wrong"),
                                                  (PASSWORD, 1, "it is corrupt or truncated")])
def test_a_jks_store_is_checked_whole(password, cut, error, certificates, tmp_path):
    store = pathlib.Path(shutil.copy(pathlib.Path(__file__).parents[1] / "fuzz/corpus/store/jks", tmp_path))
    store.write_bytes(store.read_bytes()[:store.stat().st_size - cut])
    settings = {f"ssl.{kind}Store.{part}": value for kind in ("key", "trust")
                for part, value in (("location", str(store)), ("password", password))}
    done = checked(tmp_path, secure_settings(certificates, **settings))
    assert done.returncode == (2 if error else 0) and (error or "") in done.stderr


def test_obsolete_protocols_in_a_list_stay_off(certificates, tmp_path):
    settings = secure_settings(certificates, **{"ssl.enabledProtocols": "TLSv1, TLSv1.1,TLSv1.2"})
    with harness.zabd(tmp_path, settings) as server:
        with secure_session(server, context(certificates, certificates.app)) as link:
            assert link.socket.version() == "TLSv1.2"
        old = subprocess.run(["openssl", "s_client", "-tls1_1", "-cipher", "ALL:@SECLEVEL=0", "-connect",
                              f"127.0.0.1:{settings['secureClientPort']}"], input="", capture_output=True, text=True)
        assert "alert protocol version" in old.stderr


def test_a_pem_file_that_is_cut_short_is_refused(certificates, tmp_path):
    trusted = tmp_path / "trusted.pem"
    trusted.write_bytes(certificates.authority.certificate.read_bytes() + certificates.authority.revocation_list()[:90])
    refused = checked(tmp_path, secure_settings(certificates, **{"ssl.trustStore.location": str(trusted)}))
    assert refused.returncode == 2 and "trusted.pem: has a PEM block that is corrupt or truncated" in refused.stderr


@pytest.mark.parametrize("line, code", [("networkaddress.cache.ttl=5", 0), ("jdk.tls.disabledAlgorithms=TLSv1.2", 2)])
def test_javas_own_restrictions_are_not_dropped(line, code, certificates, tmp_path):
    settings = secure_settings(certificates, **{"java.security.properties": written(tmp_path / "security", line)})
    done = checked(tmp_path, settings)
    assert done.returncode == code and ("restricts TLS by jdk.tls.disabledAlgorithms" in done.stderr) == bool(code)
