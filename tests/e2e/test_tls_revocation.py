"""Revoked certificates: by a list in the trust store, by the list that they name, and by OCSP."""

from __future__ import annotations

import http.server
import pathlib
import ssl
import threading
from collections.abc import Iterator

import pytest

import harness
import wire
from certificates import Certificate
from secured import Certificates, context, secure_session, secure_settings

EXTENSIONS = {"crl": "crlDistributionPoints=URI:", "ocsp": "authorityInfoAccess=OCSP;URI:"}


@pytest.fixture(scope="module")
def url(certificates: Certificates) -> Iterator[str]:
    """The authority's web server. At /forged a client signs the answers, and /moved leads to a list as PEM."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            whole = f"http://{harness.HOST}:{server.server_port}/list?form=pem"
            redirects = {"/moved": "/a/b", "/a/b": "c", "/a/c": whole, "/loop": "/loop"}
            if self.path in redirects:
                self.send_response(302)
                self.send_header("Location", redirects[self.path])
                self.end_headers()
            else:
                self.answer(certificates.authority.revocation_list("PEM" if self.path.endswith("pem") else "DER"))

        def do_POST(self) -> None:
            request = self.rfile.read(int(self.headers["Content-Length"]))
            signer = certificates.app if self.path == "/forged" else None
            self.answer(certificates.authority.answer_ocsp(request, signer))

        def answer(self, body: bytes) -> None:
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with http.server.HTTPServer((harness.HOST, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://{harness.HOST}:{server.server_port}/"
        server.shutdown()


def assert_refused(server: harness.Server, certificates: Certificates, own: Certificate, why: str) -> None:
    with pytest.raises((ssl.SSLError, wire.ConnectionClosed, ConnectionError)):
        secure_session(server, context(certificates, own))
    server.await_in_log(f"the certificate CN={own.pem.stem} is refused: {why}")


@pytest.mark.parametrize("source, where", [("file", ""), ("ocsp", "{url}"), ("crl", "{url}"), ("crl", "{url}pem"),
                                           ("crl", "{url}moved"), ("crl", "{dead},URI:{url}")])
def test_a_revoked_certificate(source: str, where: str, url: str, certificates: Certificates,
                               tmp_path: pathlib.Path) -> None:
    authority = certificates.authority
    dead = f"http://{harness.HOST}:{harness.free_port()}/"
    extension = where and EXTENSIONS[source] + where.format(url=url, dead=dead)
    good, stolen = (authority.issue(name, extension=extension) for name in ("good", "stolen"))
    authority.revoke(stolen)
    trusted = tmp_path / "trusted.pem"
    trusted.write_bytes(authority.certificate.read_bytes() + (b"" if extension else authority.revocation_list()))
    settings = {"ssl.ocsp" if source == "ocsp" else "ssl.crl": "true", "ssl.trustStore.location": str(trusted)}
    with harness.zabd(tmp_path, secure_settings(certificates, **settings)) as server:
        secure_session(server, context(certificates, good)).close()
        assert_refused(server, certificates, stolen, "it is revoked")


@pytest.mark.parametrize("source, where, why", [
    ("crl", "nowhere", "unable to get certificate CRL"), ("ocsp", "nowhere", "it names no OCSP responder"),
    ("crl", "loop", ".* too many redirects, or they timed out"), ("ocsp", "dead", ".* does not answer"),
    ("ocsp", "forged", "the OCSP answer is not from the issuer")])
def test_in_doubt_it_is_refused(source: str, where: str, why: str, url: str, certificates: Certificates,
                                tmp_path: pathlib.Path) -> None:
    address = {"nowhere": "", "dead": f"http://{harness.HOST}:{harness.free_port()}/"}.get(where, url + where)
    own = certificates.authority.issue("doubtful", extension=address and EXTENSIONS[source] + address)
    with harness.zabd(tmp_path, secure_settings(certificates, **{f"ssl.{source}": "true"})) as server:
        assert_refused(server, certificates, own, f"it may be revoked: {why}")
