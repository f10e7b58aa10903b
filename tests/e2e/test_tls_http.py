"""HTTPS with the stores of the other ports, and clients' certificates as roles."""

from __future__ import annotations

import pathlib
import subprocess

import harness
from admin import admin_server, http
from certificates import Certificate
from secured import Certificates, context, secure_settings
from waiting import SECONDS


def curl(certificates: Certificates, own: Certificate | None, port: int, path: str) -> str:
    """The body; empty if it fails."""
    return subprocess.run(["curl", "--silent", "--fail", "--noproxy", "*", *(["--cert", str(own.pem)] if own else []),
                           "--cacert", certificates.authority.certificate, f"https://localhost:{port}{path}"],
                          capture_output=True, text=True, timeout=SECONDS).stdout


def test_certificates_have_roles(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    ann, ben = certificates.authority.issue("ann"), certificates.authority.issue("ben")
    settings = {"ssl.quorum.keyStore.location": certificates.server.pem, "admin.forceHttps": "true",
                "ssl.quorum.trustStore.location": certificates.authority.certificate, "admin.needClientAuth": "true",
                "zabd.admin.operatorCertificate.1": "CN=ann", "zabd.admin.applicationCertificate.1": "CN=job",
                "zabd.admin.readerCertificate.1": "CN=ben"}
    with admin_server(tmp_path, {**secure_settings(certificates), **settings}, tokens=False) as server:
        assert "x509:CN=ann" in curl(certificates, ann, server.admin_port, "/api/v1/whoami")
        assert "reader" in curl(certificates, ben, server.admin_port, "/api/v1/whoami")
        assert "ruok" in curl(certificates, certificates.app, server.admin_port, "/commands/ruok")
        unlisted = server.http("GET", "/api/v1/tree/", token=None, context=context(certificates, certificates.app))
        assert unlisted.status == 403 and "zabd.admin.readerCertificate" in unlisted.text
        assert "application" in curl(certificates, certificates.authority.issue("job"), server.admin_port,
                                     "/api/v1/whoami")
        for own in (None, certificates.stranger):
            assert curl(certificates, own, server.admin_port, "/api/v1/whoami") == ""
        for own, status in ((ben, 403), (ann, 202)):
            tls = context(certificates, own)
            assert server.http("POST", "/api/v1/renew-session-key", token=None, context=tls).status == status
        own_node = {"acl": [{"scheme": "x509", "id": "CN=ann", "perms": "r"}]}
        assert server.http("POST", "/api/v1/tree/anns", body=own_node, token=None,
                           context=context(certificates, ann)).status == 201
        for own, status in ((ben, 403), (ann, 200)):
            tls = context(certificates, own)
            assert server.http("GET", "/api/v1/raw/anns", token=None, context=tls).status == status


def test_one_port_for_http_and_https(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, secure_settings(certificates, **{"admin.portUnification": "true"})) as server:
        for tls in (None, context(certificates, None)):
            assert server.http("GET", "/commands/ruok", context=tls).status == 200


def test_metrics_over_https(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    secure, plain = harness.free_port(), harness.free_port()
    settings = {"metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
                "metricsProvider.httpHost": harness.HOST, "metricsProvider.httpsPort": secure,
                "metricsProvider.httpPort": plain, "metricsProvider.ssl.keyStore.location": certificates.server.pem,
                "metricsProvider.ssl.trustStore.location": certificates.authority.certificate}
    with harness.zabd(tmp_path, settings):
        assert 'expiry_timestamp_seconds{port="metrics"}' in curl(certificates, certificates.app, secure, "/metrics")
        assert curl(certificates, None, secure, "/metrics") == ""
        assert http(plain, "GET", "/metrics").status == 200
