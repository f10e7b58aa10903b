"""The key of session passwords: renewed by a command, and kept off plain links once members speak TLS."""

from __future__ import annotations

import pathlib

from kazoo.client import KazooClient

from admin_ensemble import AdminEnsemble
from ensemble import Ensemble
from secured import Certificates
from waiting import SECONDS

RENEW = "/api/v1/renew-session-key"


def stored_key(ensemble: Ensemble, number: int) -> bytes:
    """Of the newer slot: see docs/internals/storage.md."""
    content = (ensemble[number].data_dir / "zabd" / "hard-state").read_bytes()
    return max(content[:4096], content[4096:], key=lambda slot: slot[12:20])[44:76]


def test_sessions_outlive_a_renewal(tmp_path: pathlib.Path) -> None:
    with AdminEnsemble(tmp_path) as ensemble:
        leader = ensemble.await_all_in()
        follower = ensemble.followers()[0]
        assert "not the leader" in ensemble.admin(follower).http("POST", RENEW).text
        retry = {"max_tries": -1, "max_delay": 1}
        client = KazooClient(ensemble.hosts(), timeout=SECONDS, connection_retry=retry,
                             command_retry={**retry, "deadline": SECONDS})
        client.start(SECONDS)
        try:
            (session, password), former = client.client_id, stored_key(ensemble, leader)
            client.create("/alive", ephemeral=True)
            assert ensemble.admin(leader).http("POST", RENEW).status == 202
            assert "just rotated" in ensemble.admin(leader).http("POST", RENEW).text
            ensemble.eventually(lambda: client.client_id not in (None, (session, password)), "the password stays")
            ensemble.eventually(lambda: former not in {stored_key(ensemble, number) for number in ensemble.members},
                                "a member has not stored the key")
            [key] = {stored_key(ensemble, number) for number in ensemble.members}
            assert key[:16] != former[:16] and key[16:] == former[16:]
            ensemble.kill_all()     # which forgets the former key
            ensemble.launch(1, 2)
            leader = ensemble.await_all_in()
            assert client.retry(client.exists, "/alive").ephemeralOwner == session == client.client_id[0]
            assert "server=3 is not connected" in ensemble.admin(leader).http("POST", RENEW).text
        finally:
            client.stop()
            client.close()


def test_the_key_stays_off_plain_links(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    """Server 4 is an observer, so it never leads, and a renewal does not wait for it."""
    settings = {"sslQuorum": "true", "portUnification": "true", "ssl.quorum.keyStore.location": certificates.server.pem,
                "ssl.quorum.trustStore.location": certificates.authority.certificate}
    with AdminEnsemble(tmp_path, observers=1, config=settings) as ensemble:
        former = stored_key(ensemble, 4)
        ensemble.stop(4)
        ensemble.eventually(lambda: ensemble.admin(ensemble.await_leader()).http("POST", RENEW).status == 202, RENEW)
        ensemble[4].write_config(sslQuorum="false")
        ensemble.launch(4)
        leader = ensemble.await_all_in()
        ensemble.eventually(lambda: stored_key(ensemble, leader) != former, "the leader has not stored the key")
        assert stored_key(ensemble, 4) == former
        ensemble.stop(4)
        ensemble.wipe(4)
        ensemble.launch(4)
        ensemble[leader].await_in_log("server=4 needs the key of session passwords, but connects without TLS")
        ensemble.stop(4)
        ensemble[4].write_config(sslQuorum="true")
        ensemble.launch(4)
        ensemble.await_all_in()
        assert stored_key(ensemble, 4) == stored_key(ensemble, leader)
