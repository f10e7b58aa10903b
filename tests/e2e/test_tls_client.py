"""Our own client over TLS, in zabctl: its settings, and errors that name the certificate and the check."""

from __future__ import annotations

import concurrent.futures
import pathlib

import pytest

import harness
from certificates import PASSWORD
from secured import Certificates, secure_port, secure_settings, written, zabctl


def test_flags_files_and_large_nodes(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    authority, app = certificates.authority.certificate, certificates.app
    with harness.zabd(tmp_path, secure_settings(certificates)) as server:
        at = f"localhost:{secure_port(server)}"
        flags = ("--tls-ca", authority, "--tls-cert", app.certificate, "--tls-key", app.key)
        code, printed = zabctl(at, *flags, lines=f"create /big {'x' * 900_000}\nget /big\n")
        assert (code, printed.count("x")) == (0, 900_000)
        assert "standalone" in zabctl(f"tls://{at}/big", *flags, "status")[1]
        of_zkcli = written(tmp_path / "client.properties", (
            f"zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location={authority}\n"
            f"zookeeper.ssl.keyStore.location={app.p12}\nzookeeper.ssl.keyStore.password={PASSWORD}\n"))
        assert "CN=app,O=Pay" in zabctl(at, "-client-configuration", of_zkcli, "whoami")[1]
        written(tmp_path / "zabctl.conf", f"tls-password={PASSWORD}\n")
        assert "CN=app,O=Pay" in zabctl(at, "--tls-ca", authority, "--tls-cert", app.p12, "whoami",
                                        XDG_CONFIG_HOME=str(tmp_path))[1]


def test_the_machines_authorities(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, secure_settings(certificates, **{"ssl.clientAuth": "want"})) as server:
        assert zabctl(f"tls://localhost:{secure_port(server)}", "ls", "/",
                      SSL_CERT_FILE=str(certificates.authority.certificate)) == (0, "[zookeeper]\n")


@pytest.mark.parametrize("setting, why", [
    ("tls-ca=/none.pem", "TLS: /none.pem: cannot be read"), ("tls-cert=/dev/null", "TLS: /dev/null"),
    ("keytab=/none.keytab", "SASL: /none.keytab")])
def test_a_file_that_cannot_be_used_is_named_at_once(setting: str, why: str, tmp_path: pathlib.Path) -> None:
    settings = written(tmp_path / "settings", setting + "\n")
    code, printed = zabctl(f"{harness.HOST}:{harness.free_port()}", "--config", settings, "--timeout", "1h", "ls", "/")
    assert code != 0 and why in printed


FAULTS = {
    "expired": "the certificate CN=own is refused: certificate has expired",
    "host": "the certificate CN=own is not for the host elsewhere.example",
    "authority": "the certificate CN=own is refused: unable to get local issuer certificate",
    "none": "the server requires a client certificate",
    "stranger": "the other side refuses our certificate: unknown CA",
    "file": "/none.pem: cannot be read",
    "port": "closed by the server: is this its port for TLS?",
}


def assert_named(fault: str, own: pathlib.Path, certificates: Certificates, directory: pathlib.Path) -> None:
    keys = {"tls-ca": certificates.stranger.pem if fault == "authority" else certificates.authority.certificate,
            "tls-cert": {"none": "", "stranger": certificates.stranger.pem, "file": "/none.pem"}.get(fault, own),
            "tls-server-name": "elsewhere.example" if fault == "host" else ""}
    with harness.zabd(directory, secure_settings(certificates, **{"ssl.keyStore.location": str(own)})) as server:
        settings = written(directory / "settings", "".join(f"{key}={value}\n" for key, value in keys.items()))
        at = server.address if fault == "port" else f"127.0.0.1:{secure_port(server)}"
        for command in (["status"], ["ls", "/"]):
            code, printed = zabctl(at, "--config", settings, "--timeout", "5s", *command)
            assert code != 0 and FAULTS[fault] in printed, fault


def test_a_client_without_tls_is_told_of_it(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path / "server", secure_settings(certificates)) as server:
        code, printed = zabctl(f"127.0.0.1:{secure_port(server)}", "--timeout", "3s", "ls", "/")
    assert code != 0 and "if this is a port for TLS, give --tls-ca" in printed


def test_what_fails_is_named(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    """The cases run side by side, because zabctl tries until its timeout."""
    valid, expired = (certificates.authority.issue(name, ["127.0.0.1"], "/CN=own", days).pem
                      for name, days in (("valid", 30), ("expired", -1)))
    with concurrent.futures.ThreadPoolExecutor(len(FAULTS)) as pool:
        cases = [pool.submit(assert_named, fault, expired if fault == "expired" else valid, certificates,
                             tmp_path / fault) for fault in FAULTS]
    for case in cases:
        case.result()
