"""Clients log in with DIGEST-MD5 and Kerberos: kazoo, ZooKeeper's Java client, and ours in zabctl."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import pathlib
import subprocess
from collections.abc import Iterator

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_acl
from puresasl.client import SASLClient

import harness
import mixed
import wire
from admin import admin_server
from realm import Realm
from secured import JAAS, digest_section, written, zabctl, zkcli
from small_disk import SmallDisk
from waiting import SECONDS
from wire import Err, Op

PROVIDERS = "org.apache.zookeeper.server.auth."
PROVIDER = {"authProvider.1": PROVIDERS + "SASLAuthenticationProvider"}
both_kinds = pytest.mark.parametrize("kind", ["zabd", pytest.param("zookeeper", marks=mixed.needs_java)])


@pytest.fixture
def users(tmp_path: pathlib.Path) -> dict[str, str]:
    section = digest_section("Server", user_bob="bob-secret", user_ann="ann-secret")
    return {**PROVIDER, JAAS: written(tmp_path / "server.jaas", section)}


@pytest.fixture
def kerberos(realm: Realm, tmp_path: pathlib.Path) -> dict[str, str]:
    section = realm.section("Server", "zookeeper/localhost")
    return {**PROVIDER, **realm.settings, JAAS: written(tmp_path / "server.jaas", section)}


def digest_response(link: wire.RawConnection, user: str, password: str, acts_as: str | None = None) -> bytes:
    """Begins a login, and gives the body of its last request."""
    client = SASLClient("zk-sasl-md5", "zookeeper", "DIGEST-MD5", username=user, password=password)
    response = client.process(link.result(Op.SASL, wire.buffer(b"")))
    return wire.buffer(response + (f',authzid="{acts_as}"'.encode() if acts_as else b""))


def log_in(link: wire.RawConnection, user: str, password: str) -> Err:
    return link.call(Op.SASL, digest_response(link, user, password)).err


def ids(link: wire.RawConnection) -> set[str]:
    return {f"{scheme}:{name}" for scheme, name in link.result(Op.WHO_AM_I) if scheme != "ip"}


@contextlib.contextmanager
def kazoo(server: str, **options: str) -> Iterator[KazooClient]:
    client = KazooClient(server, timeout=SECONDS, sasl_options=options)
    client.start(SECONDS)
    try:
        yield client
    finally:
        client.stop()
        client.close()


@both_kinds
def test_passwords_acls_and_the_super_user(kind: str, users: dict[str, str], tmp_path: pathlib.Path) -> None:
    with harness.server_of_kind(kind, tmp_path, config={**users, "superUser": "ann"}) as server:
        with kazoo(server.address, mechanism="DIGEST-MD5", username="bob", password="bob-secret") as bob:
            bob.create("/bob", b"mine", acl=[make_acl("auth", "", all=True)])
            assert bob.get_acls("/bob")[0] == [make_acl("sasl", "bob", all=True)]
        with wire.open_session(server) as link:
            assert link.call(Op.GET_DATA, wire.get_data("/bob")).err == Err.NO_AUTH
            assert log_in(link, "ann", "ann-secret") == Err.OK
            assert link.call(Op.GET_DATA, wire.get_data("/bob")).err == Err.OK
        # ZooKeeper 3.8.0 lets an unknown user in with the password of the user before (ZOOKEEPER-4839).
        unknown = [("eve", "bob-secret")] if kind == "zabd" else []
        for user, password in (("bob", "ann-secret"), ("bob", "bob-secre"), *unknown):
            with wire.open_session(server) as link:
                assert log_in(link, user, password) == Err.AUTH_FAILED
                assert link.closed_by_server()
        right = written(tmp_path / "right", "sasl-user=bob\nsasl-password=bob-secret\n")
        assert zabctl(server.address, "--config", right, "get", "/bob") == (0, "mine\n")
        wrong = written(tmp_path / "wrong", "sasl-user=bob\nsasl-password=guess\n")
        code, printed = zabctl(server.address, "--config", wrong, "ls", "/")
        assert code != 0 and "SASL: the server refused the login" in printed


@both_kinds
def test_kerberos(kind: str, realm: Realm, kerberos: dict[str, str], tmp_path: pathlib.Path) -> None:
    with harness.server_of_kind(kind, tmp_path, config=kerberos) as server:
        at = f"localhost:{server.port}"
        assert "app/web1@ZABD.TEST" in zabctl(at, "--kerberos", "whoami", **realm.kinit("app/web1"))[1]
        settings = written(tmp_path / "settings", f"keytab={realm.keytab('ann')}\n")
        assert "ann@ZABD.TEST" in zabctl(at, "--config", settings, "whoami", KRB5_CONFIG=realm.config)[1]


@pytest.mark.parametrize("removed, name", [(["Host"], "app@ZABD.TEST"), (["Host", "Realm"], "app")])
def test_kazoo_with_kerberos(realm: Realm, kerberos: dict[str, str], removed: list[str], name: str,
                             tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    settings = {**kerberos, **{f"kerberos.remove{part}FromPrincipal": "true" for part in removed}}
    with harness.zabd(tmp_path, settings) as server:
        for variable, value in realm.kinit("app/web1").items():
            monkeypatch.setenv(variable, value)
        with kazoo(f"localhost:{server.port}", mechanism="GSSAPI") as client:
            client.create("/app", acl=[make_acl("auth", "", all=True)])
            assert client.get_acls("/app")[0] == [make_acl("sasl", name, all=True)]


@mixed.needs_java
def test_one_jaas_file_for_zkcli_and_zabctl(realm: Realm, kerberos: dict[str, str], tmp_path: pathlib.Path) -> None:
    """The server has both mechanisms. Its file of users was saved on Windows."""
    plain = written(tmp_path / "users", "\ufeffbob:a:b c\r\n\r\n# no others\r\n")
    settings = {**kerberos, "zabd.sasl.usersFile": plain, "sessionRequireClientSASLAuth": "true"}
    with harness.zabd(tmp_path, settings) as server:
        for section, name in ((digest_section("Client", username="bob", password="a:b c"), "bob"),
                              (realm.section("Client", "ann"), "ann@ZABD.TEST")):
            properties = {**realm.settings, JAAS: written(tmp_path / "client.jaas", section),
                          "zookeeper.server.principal": "zookeeper/localhost@ZABD.TEST"}
            assert f"sasl: {name}\n" in zkcli(server.address, properties, "whoami")
            flags = " ".join(f"-D{key}={value}" for key, value in properties.items())
            code, printed = zabctl(server.address, "whoami", CLIENT_JVMFLAGS=flags)
            assert code == 0 and name in printed


def test_what_fails_with_kerberos_is_named(realm: Realm, kerberos: dict[str, str], tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, kerberos) as server:
        printed = zabctl(server.address, "--kerberos", "--timeout", "4s", "ls", "/", **realm.kinit("ann"))[1]
        assert "zookeeper/127.0.0.1@ZABD.TEST not found in Kerberos database" in printed
        realm.keytab("other/localhost")
        other = written(tmp_path / "settings", "kerberos=true\nserver-principal=other/localhost\n")
        assert "refused the login" in zabctl(server.address, "--config", other, "ls", "/", **realm.kinit("ann"))[1]
        server.await_in_log("refused the SASL login of client address=127.0.0.1: Kerberos: .*other/localhost")
    section = realm.section("Server", "zookeeper/localhost").replace("zookeeper/", "nobody/")
    server.write_config(**{JAAS: written(tmp_path / "wrong.jaas", section)})
    check = subprocess.run([harness.zabd_binary(), "--check", server.config_file], capture_output=True, text=True)
    assert check.returncode == 2 and "nobody/localhost" in check.stderr


def test_kerberos_on_a_full_disk_admits_each_ticket_once(realm: Realm, kerberos: dict[str, str], tmp_path: pathlib.Path,
                                                         monkeypatch: pytest.MonkeyPatch) -> None:
    if not SmallDisk.available(tmp_path / "data"):
        pytest.skip("needs root, to mount a small disk")
    for variable, value in realm.kinit("ann").items():
        monkeypatch.setenv(variable, value)
    before, while_full = (wire.buffer(SASLClient("localhost", "zookeeper", "GSSAPI").process()) for _ in range(2))

    def answer(ticket: bytes) -> Err:
        with wire.open_session(server) as link:
            return link.call(Op.SASL, ticket).err

    with SmallDisk(tmp_path / "data", 48) as disk, harness.zabd(tmp_path, kerberos) as server:
        disk.fill()
        assert "ann@ZABD.TEST" in zabctl(f"localhost:{server.port}", "--kerberos", "whoami")[1]
        assert [answer(while_full), answer(while_full)] == [Err.OK, Err.AUTH_FAILED]
        disk.empty()
        assert [answer(while_full), answer(before)] == [Err.AUTH_FAILED, Err.OK]
        server.restart()
        assert answer(before) == Err.AUTH_FAILED


def test_logins_side_by_side_stay_apart(users: dict[str, str], tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, users) as server, contextlib.ExitStack() as stack:
        bob, ann, copier, actor = (stack.enter_context(wire.open_session(server)) for _ in range(4))
        of_bob, of_ann = digest_response(bob, "bob", "bob-secret"), digest_response(ann, "ann", "ann-secret")
        ann.result(Op.SASL, of_ann)
        bob.result(Op.SASL, of_bob)
        assert (ids(bob), ids(ann)) == ({"sasl:bob"}, {"sasl:ann"})
        copier.result(Op.SASL, wire.buffer(b""))
        assert copier.call(Op.SASL, of_bob).err == Err.AUTH_FAILED
        assert actor.call(Op.SASL, digest_response(actor, "bob", "bob-secret", "ann")).err == Err.AUTH_FAILED


@pytest.mark.parametrize("required", [{"sessionRequireClientSASLAuth": "true"},
                                      {"enforce.auth.enabled": "true", "enforce.auth.schemes": "x509,sasl"}])
def test_a_login_is_required(users: dict[str, str], required: dict[str, str], tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, {**users, **required, "allowSaslFailedClients": "true"}) as server:
        with wire.open_session(server) as link:
            assert link.call(Op.EXISTS, wire.exists("/")).err == -124
        with wire.open_session(server) as link:
            assert log_in(link, "bob", "guess") == -124
        with wire.open_session(server) as link:     # a request that does not wait for the end of the login
            link.send_bytes(wire.frame(wire.header(7, Op.SASL) + digest_response(link, "bob", "bob-secret")) +
                            wire.frame(wire.header(8, Op.EXISTS) + wire.exists("/")))
            assert [(reply.xid, reply.err) for reply in (link.receive_reply(), link.receive_reply())] == [
                (7, Err.OK), (8, Err.OK)]


def test_failed_logins_may_go_on_up_to_a_limit(users: dict[str, str], tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path, {**users, "allowSaslFailedClients": "true", "zabd.failedLoginsMax": 3}) as server:
        with wire.open_session(server) as link:
            assert [log_in(link, "bob", "guess") for _ in range(3)] == [Err.OK] * 3
            assert ids(link) == set()
            with pytest.raises(wire.ConnectionClosed):
                log_in(link, "bob", "bob-secret")
        server.await_in_log("wrong password for the user bob")
        server.await_in_log("address=127.0.0.1: it has failed to authenticate too often")


def test_the_limit_holds_over_http_too(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, {**mixed.SETTINGS, "zabd.failedLoginsMax": 2}) as server:
        tries = [mixed.SUPER_AUTH, b"super:one", b"super:two", mixed.SUPER_AUTH]
        headers = [{"Authorization": "Basic " + base64.b64encode(each).decode()} for each in tries]
        assert [server.http("GET", "/api/v1/whoami", each).status for each in headers] == [200, 401, 401, 401]
        assert server.http("GET", "/api/v1/whoami").status == 200       # with a token


def test_identities_are_shown_audited_and_taken_over(users: dict[str, str], tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, {**users, "audit.enable": "true"}) as server, wire.open_session(server) as link:
        log_in(link, "bob", "bob-secret")
        link.call(Op.AUTH, wire.auth("digest", b"carl:secret"), wire.XID_AUTH)
        server.replace()
        link.result(Op.CREATE, wire.create("/audited"))
        [session] = server.get("/api/v1/sessions")[1]["sessions"]
        assert session["identities"] == ["ip:127.0.0.1", "sasl:bob", "digest:carl"]
    [record] = [line for line in (server.data_dir / "audit.log").read_text().splitlines() if "/audited" in line]
    assert "sasl:bob,digest:carl" in record


def test_our_client_does_not_go_on_without_its_login(tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path) as server:
        settings = written(tmp_path / "settings", "sasl-user=bob\nsasl-password=secret\n")
        assert "the server has no SASL" in zabctl(server.address, "--config", settings, "ls", "/")[1]


@both_kinds
def test_other_digests_and_names_of_ensembles(kind: str, tmp_path: pathlib.Path) -> None:
    settings = {"DigestAuthenticationProvider.digestAlg": "SHA3-256", "ensembleAuthName": "east, west",
                "authProvider.1": PROVIDERS + "EnsembleAuthenticationProvider"}
    with harness.server_of_kind(kind, tmp_path, config=settings) as server, wire.open_session(server) as link:
        link.call(Op.AUTH, wire.auth("digest", b"bob:secret"), wire.XID_AUTH)
        link.result(Op.CREATE, wire.create("/bob", acl=[(31, "auth", "")]))
        hashed = base64.b64encode(hashlib.sha3_256(b"bob:secret").digest()).decode()
        assert list(link.result(Op.GET_ACL, wire.get_acl("/bob"))[0]) == [(31, "digest", "bob:" + hashed)]
        assert link.call(Op.AUTH, wire.auth("ensemble", b"west"), wire.XID_AUTH).err == Err.OK
        with pytest.raises(wire.ConnectionClosed):
            link.call(Op.AUTH, wire.auth("ensemble", b"north"), wire.XID_AUTH)
