"""Servers and clients with TLS or SASL."""

from __future__ import annotations

import os
import pathlib
import ssl
import subprocess
from collections.abc import Mapping

import harness
import wire
from certificates import Authority, Certificate
from waiting import SECONDS, eventually

JAAS = "java.security.auth.login.config"


class Certificates:
    """An authority that everybody trusts, with the server's certificate and that of a client."""

    def __init__(self, directory: pathlib.Path, rsa: bool = False) -> None:
        self.authority = Authority(directory, "authority")
        self.server = self.authority.issue("server", hosts=["localhost", "127.0.0.1"], rsa=rsa)
        self.app = self.authority.issue("app", subject="/C=DE/O=Pay, and more/CN=app", rsa=rsa)
        self.stranger = Authority(directory, "unknown").issue("app")


def secure_settings(certificates: Certificates, **more: str) -> dict[str, str]:
    return {"secureClientPort": str(harness.free_port()), "ssl.keyStore.location": str(certificates.server.pem),
            "ssl.trustStore.location": str(certificates.authority.certificate), **more}


def secure_port(server: harness.Server) -> int:
    """Waits until the port is open: ZooKeeper opens it only after its plain port has begun to serve."""
    port = int(server.config_file.read_text().partition("secureClientPort=")[2].split()[0])
    eventually(lambda: not server.running() or harness.listens(server.pid, port),
               lambda: f"the secure port {port} stays closed:\n{server.log_text()}")
    return port


def context(certificates: Certificates, own: Certificate | None) -> ssl.SSLContext:
    made = ssl.create_default_context(cafile=str(certificates.authority.certificate))
    made.verify_flags |= ssl.VERIFY_X509_STRICT     # the default from Python 3.13 on
    if own:
        made.load_cert_chain(own.pem)
    return made


def secure_session(server: harness.Server, tls: ssl.SSLContext, port: int | None = None,
                   ticket: ssl.SSLSession | None = None) -> wire.RawConnection:
    """A session over TLS; certificate errors of the server arrive with the first bytes at the latest."""
    connection = wire.RawConnection("127.0.0.1", port or secure_port(server))
    connection.socket = tls.wrap_socket(connection.socket, server_hostname="localhost", session=ticket)
    assert connection.connect().timeout_ms > 0
    return connection


def handshake_counts(server: harness.Server) -> tuple[int, int]:
    """How many full and resumed handshakes zabd has had with clients."""
    figures = dict(line.split("\t") for line in server.word("mntr").splitlines() if "\t" in line)
    full, resumed = (int(figures.get(f"zk_zabd_tls_{kind}_handshakes", 0)) for kind in ("full", "resumed"))
    return full, resumed


def digest_section(name: str, **options: str) -> str:
    """Of a JAAS file."""
    lines = "".join(f'\n    {key}="{value}"' for key, value in options.items())
    return f"{name} {{\n    org.apache.zookeeper.server.auth.DigestLoginModule required{lines};\n}};\n"


def written(file: pathlib.Path, text: str) -> str:
    file.write_text(text)
    return str(file)


def zkcli(server: str, properties: Mapping[str, object], *command: str) -> str:
    """All that ZooKeeper's own shell prints."""
    jars = (*harness.JARS, "commons-cli")
    return subprocess.run(
        ["java", "-XX:TieredStopAtLevel=1", *(f"-D{key}={value}" for key, value in properties.items()),
         "-cp", ":".join(f"/usr/share/java/{name}.jar" for name in jars), "org.apache.zookeeper.ZooKeeperMain",
         "-server", server, *command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        timeout=SECONDS).stdout


def zabctl(server: str, *words: str | pathlib.Path, lines: str = "", **variables: str) -> tuple[int, str]:
    """Its exit code and all that it prints. `lines` are for its shell."""
    done = subprocess.run([os.environ["ZABCTL_BINARY"], "--server", server, *words], env={**os.environ, **variables},
                          input=lines, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=SECONDS)
    return done.returncode, done.stdout
