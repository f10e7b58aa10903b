"""ZooKeeper's published vulnerabilities, tried on zabd. Those between servers are in test_sasl_quorum.py."""

from __future__ import annotations

import os
import pathlib
import ssl
import subprocess
from collections.abc import Iterator

import pytest

import harness
import wire
from admin import OPERATOR, READER, WithAdmin, admin_server
from certificates import openssl
from secured import (JAAS, Certificates, context, digest_section, secure_port, secure_session, secure_settings, written,
                     zabctl)
from wire import Op, WatchMode

ELSEWHERE = [(31, "ip", "192.0.2.7")]
PLANTED = "planted-9f3a"


@pytest.fixture
def server(tmp_path: pathlib.Path) -> Iterator[WithAdmin]:
    with admin_server(tmp_path) as started:
        yield started


def test_cve_2016_5017_a_long_command_does_not_crash_the_shell(server: WithAdmin) -> None:
    code, printed = zabctl(server.address, "cmd:" + "x" * 100_000)
    assert code > 0 and "there is no command" in printed


def test_cve_2017_5637_costly_words_are_off(server: WithAdmin) -> None:
    for word in ("wchp", "wchc"):
        assert "not in the whitelist" in server.word(word)


def test_cve_2019_0201_get_acl_shows_no_hashes(server: WithAdmin) -> None:
    owner = (31, "digest", "bob:ikIaKsbtGweaHnb/jKn7OHqbunM=")
    with wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create("/closed", acl=[owner]))
        link.result(Op.CREATE, wire.create("/readable", acl=[owner, (1, "world", "anyone")]))
        assert link.call(Op.GET_ACL, wire.get_acl("/closed")).err == wire.Err.NO_AUTH
        assert link.result(Op.GET_ACL, wire.get_acl("/readable"))[0][0] == (31, "digest", "bob:x")


def test_cve_2024_23944_watches_do_not_name_closed_nodes(server: WithAdmin) -> None:
    with wire.open_session(server) as watcher, wire.open_session(server) as writer:
        seen = watcher.call(Op.ADD_WATCH, wire.add_watch("/", WatchMode.RECURSIVE)).zxid
        writer.result(Op.CREATE, wire.create("/closed", acl=ELSEWHERE))
        writer.result(Op.CREATE, wire.create("/open"))
        assert watcher.receive().path == "/open"
    with wire.open_session(server) as late:     # nor do the events that it has missed
        late.send(Op.SET_WATCHES2, wire.set_watches2(seen, recursive=["/"]))
        assert late.receive().path == "/open"


def test_cve_2024_51504_a_forwarded_address_is_no_identity(server: WithAdmin) -> None:
    with wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create("/closed", PLANTED.encode(), ELSEWHERE))
    assert server.http("GET", "/api/v1/tree/closed", {"X-Forwarded-For": "192.0.2.7"}).json()["readable"] is False
    assert server.http("GET", "/commands/conf", {"X-Forwarded-For": "127.0.0.1"}, token=None).status == 401


def test_cve_2025_58457_readers_neither_get_nor_restore_a_snapshot(server: WithAdmin) -> None:
    assert server.http("GET", "/commands/snapshot?streaming=true", token=READER).status == 403
    assert server.http("POST", "/commands/restore", body=b"{}", token=READER).status == 403


def test_cve_2026_24281_no_names_by_reverse_lookup(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    """A reverse lookup of 127.0.0.1 gives localhost."""
    named = certificates.authority.issue("named", hosts=["localhost"])
    settings = {"ssl.keyStore.location": str(named.pem), "ssl.clientHostnameVerification": "true"}
    with harness.zabd(tmp_path, secure_settings(certificates, **settings)) as server:
        secure_session(server, context(certificates, certificates.server)).close()
        with pytest.raises((ssl.SSLError, wire.ConnectionClosed, ConnectionError)):
            secure_session(server, context(certificates, named))
        server.await_in_log("CN=named is not for the host 127.0.0.1")
        assert "CN=named is not for the host 127.0.0.1" in zabctl(
            f"127.0.0.1:{secure_port(server)}", "--tls-ca", certificates.authority.certificate, "status")[1]


def test_cve_2026_24308_secrets_are_shown_nowhere(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    store = tmp_path / "server.p12"
    openssl("pkcs12", "-export", "-in", certificates.server.pem, "-out", store, "-passout", f"pass:{PLANTED}")
    secrets = ("ssl.keyStore.password", "ssl.trustStore.password", "ssl.quorum.keyStore.password", "ssl.key.password",
               "ssl.keyStore.pasword", "metricsProvider.ssl.keyStore.password", "unknown.password",
               "SASLAuthenticationProvider.superPassword")
    settings = {**secure_settings(certificates), **dict.fromkeys(secrets, PLANTED), "ssl.keyStore.location": store,
                JAAS: written(tmp_path / "jaas", digest_section("Server", user_bob=PLANTED)), "audit.enable": "true",
                "DigestAuthenticationProvider.superDigest": f"super:{PLANTED}", "4lw.commands.whitelist": "*"}
    login = written(tmp_path / "settings", f"sasl-user=bob\nsasl-password={PLANTED}\n")
    with admin_server(tmp_path, settings) as server, subprocess.Popen(
            [os.environ["ZABCTL_BINARY"], "--server", server.address, "--config", login, "--auth",
             f"digest:ann:{PLANTED}"], stdin=subprocess.PIPE, text=True, bufsize=1) as shell:
        print("create /node", file=shell.stdin)
        server.await_answer("/api/v1/tree/node", bool)
        shown = [server.word(word) for word in ("conf", "envi", "cons")]
        shown += [server.http("GET", path).text for path in (
            "/api/v1/config", "/api/v1/sessions", "/commands/conf", "/commands/system_properties", "/metrics")]
        shown += [pathlib.Path(f"/proc/{pid}/cmdline").read_text() for pid in (server.pid, shell.pid)]
    shown += [server.log_text(), (server.data_dir / "audit.log").read_text()]
    assert [text for text in shown if PLANTED in text or OPERATOR in text] == []
