"""Tokens with unchanged clients, and with ours: who gets in, and what each sees when its token ends."""

import json
import os
import pathlib
import time

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import AuthFailedError, KazooException, NoAuthError

import credential_records as records
import harness
import namespaces
import wire
from admin import OPERATOR, admin_server
from programs import Program, require
from secured import secure_port, secure_settings, written, zabctl
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

USAGE, CANNOT_CONNECT, NOT_ALLOWED, LOCK_LOST, CREDENTIAL_ENDED = 2, 3, 9, 10, 14
UNKNOWN, EXPIRED, REVOKED = "the token is unknown", "the token has expired", "the token has been revoked"
ERRORS = {UNKNOWN: -1008, EXPIRED: -1009, REVOKED: -1010}
HOLDER = pathlib.Path(os.environ.get("ZABD_BUILD_DIRECTORY", ""), "tests/recipes/zabd-recipes-holder")


def operator_of(server):
    connection = wire.open_session(server)
    connection.result(Op.AUTH, wire.auth("token", OPERATOR.encode()))
    return connection


class Token:
    """It alone may use the node `path`, which has its name."""

    def __init__(self, server, name):
        self.server, self.name, self.path, self.text = server, name, f"/{name}", records.new_token()
        self._store()
        with operator_of(server) as operator:
            operator.call(Op.CREATE, wire.create(self.path, b"secret", [(wire.PERMS_ALL, "token", name)]))

    def end(self, reason):
        self._store(**{{EXPIRED: "expires", REVOKED: "revoked"}[reason]: int(time.time() * 1000)})

    def _store(self, **more):
        with operator_of(self.server) as operator:
            records.store(operator, self.text, kind="token", name=self.name, role="application", issued=1, **more)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with admin_server(tmp_path_factory.mktemp("tokens")) as running:
        yield running


@pytest.fixture
def token(server):
    return Token(server, f"app{time.monotonic_ns()}")


# --- ZooKeeper's clients ----------------------------------------------------------------------------------------------

# kazoo expects no unasked AuthFailed. Its thread reports the lost session, and ends with an exception.
@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
@pytest.mark.parametrize("scheme, prefix", [("token", ""), ("digest", "any:")])
def test_kazoo_presents_a_token_and_reports_a_lost_session_when_it_is_revoked(server, token, scheme, prefix):
    client, states = KazooClient(server.address, auth_data=[(scheme, prefix + token.text)]), []
    client.start(SECONDS)
    try:
        client.add_listener(states.append)
        assert client.get(token.path)[0] == b"secret"
        with pytest.raises(NoAuthError):
            client.get(records.RECORDS)
        token.end(REVOKED)
        eventually(lambda: "LOST" in states, lambda: states)
        with pytest.raises(KazooException):
            client.get(token.path)
    finally:
        client.stop()
        client.close()

    again = KazooClient(server.address)
    again.start(SECONDS)
    try:
        with pytest.raises(AuthFailedError):
            again.add_auth(scheme, prefix + token.text)
    finally:
        again.stop()
        again.close()


@pytest.mark.full
def test_the_java_client_presents_a_token_and_fails_with_it(server, token):
    jars = ":".join(require(f"/usr/share/java/{jar}.jar", "zookeeper") for jar in ("zookeeper", "slf4j-nop"))
    source = pathlib.Path(__file__).with_name("TokenHolder.java")
    with Program(["java", "-Xmx128m", "-XX:+UseSerialGC", "-cp", jars, source, server.address]) as java:
        java.say(f"{token.text}\n{token.path}\n{records.RECORDS}")
        java.expect("^data secret$")
        java.expect("^error NOAUTH$")
        token.end(REVOKED)
        java.expect("^state AuthFailed$")
        java.say(token.path)
        java.expect("^error AUTHFAILED$")


# --- the C++ library --------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("reason", [EXPIRED, REVOKED])
def test_a_holder_learns_at_once_that_its_token_has_ended_and_why(server, token, reason):
    with Program([HOLDER, f"{token.path}/lock", "token", server.address]) as holder:
        holder.say(token.text)
        holder.expect("^acquired$")
        token.end(reason)
        eventually(lambda: "grant lost" in holder.output and f"watch {ERRORS[reason]} " in holder.output,
                   lambda: holder.output)
        holder.say("")
        holder.expect(f"^held=false get {ERRORS[reason]} get {token.path}/lock: {reason}$")


@pytest.mark.parametrize("reason", ERRORS)
def test_a_client_with_an_invalid_token_does_not_start(server, token, reason):
    if reason != UNKNOWN:
        token.end(reason)
    with Program([HOLDER, "/lock", "token", server.address]) as holder:
        holder.say(records.new_token() if reason == UNKNOWN else token.text)
        holder.expect(f"^end {ERRORS[reason]} no session with {server.address}: {reason}$")


def test_a_holder_keeps_its_lock_if_the_file_has_a_new_token_when_the_old_one_expires(server, token, tmp_path):
    file = written(tmp_path / "token", token.text)
    with Program([HOLDER, f"{token.path}/lock", "token-file", server.address, file]) as holder:
        holder.expect("^acquired$")
        written(tmp_path / "token", Token(server, token.name).text)
        token.end(EXPIRED)
        holder.expect("^grant held$")
        holder.say("")
        holder.expect("^held=true get ok$")


# --- zabctl -----------------------------------------------------------------------------------------------------------

def test_one_token_serves_zabctl_on_both_protocols(server, token, tmp_path):
    file = written(tmp_path / "token", f"\ufeff{token.text} \r\n\r\n")
    config = written(tmp_path / "zabctl.conf", "token-file=token\n")
    for words, variables in [((), {"ZABD_TOKEN": token.text + "\r"}), ((), {"ZABD_TOKEN_FILE": file}),
                             (("--token-file", file), {"ZABD_TOKEN": OPERATOR}), (("--config", config), {})]:
        assert zabctl(server.address, *words, "get", token.path, **variables) == (0, "secret\n")
        code, printed = zabctl(server.address, *words, "backup", tmp_path, **variables)
        assert code == NOT_ALLOWED and "application" in printed
    _, printed = zabctl(server.address, "--token-file", "/dev/stdin", "whoami", lines=token.text)
    assert f"\ntoken: {token.name}\n" in printed


@pytest.mark.parametrize("reason", [EXPIRED, REVOKED])
def test_zabctl_tells_an_ended_token_from_a_denied_permission(server, token, reason):
    assert zabctl(server.address, "get", records.RECORDS, ZABD_TOKEN=token.text)[0] == NOT_ALLOWED
    start = [os.environ["ZABCTL_BINARY"], "--server", server.address]
    job = ["sh", "-c", "echo running; exec sleep 600"]
    variables = {**os.environ, "ZABD_TOKEN": token.text}
    with Program([*start, "lock", f"{token.path}/lock", "--", *job], env=variables) as holder:
        holder.expect("running")
        with (Program([*start, "lock", f"{token.path}/lock", "--", *job], env=variables) as waiter,
              Program([*start, "get", "-w", token.path], env=variables) as reader,
              Program([*start, "watch", token.path, "--exec", "echo following"], env=variables) as follower):
            waiter.expect("waiting for")
            reader.expect("secret")
            follower.expect("following")
            token.end(reason)
            for program in (holder, waiter, reader, follower):
                code = LOCK_LOST if program is holder else CREDENTIAL_ENDED
                assert program.end() == code and reason in program.output, program.output
    for command in (("get", token.path), ("locks",)):
        code, printed = zabctl(server.address, *command, ZABD_TOKEN=token.text)
        assert code == CREDENTIAL_ENDED and reason in printed


def test_the_variable_goes_to_the_client_port_only_where_it_is_meant(server, token, tmp_path):
    elsewhere = f"0.0.0.0:{server.port}"        # reaches this machine, but is no loopback address
    code, printed = zabctl(elsewhere, "whoami", ZABD_TOKEN=token.text)
    assert code == 0 and "token:" not in printed and "ZABD_TOKEN is not sent" in printed
    assert "token:" in zabctl(elsewhere, "whoami", ZABD_TOKEN_FILE=written(tmp_path / "token", token.text))[1]
    assert zabctl(server.address, "ls", "/zookeeper/quota", ZABD_TOKEN="that-of-another-member") == (0, "[]\n")
    for damaged in (token.text[:-1], f"Bearer {token.text}"):
        assert "ZABD_TOKEN has a part" in zabctl(server.address, "whoami", ZABD_TOKEN=damaged)[1]


@pytest.mark.skipif(not namespaces.available(), reason="needs a network namespace")
def test_zabctl_with_tls_sends_no_token_to_a_plaintext_endpoint_elsewhere(certificates, tmp_path):
    settings = {**secure_settings(certificates), "admin.serverAddress": "0.0.0.0"}
    with namespaces.namespace(), admin_server(tmp_path, settings) as server:
        words = ("--tls-ca", certificates.authority.certificate, "--tls-cert", certificates.app.pem,
                 "--tls-server-name", "localhost", "--token-file", written(tmp_path / "token", OPERATOR), "locks")
        code, printed = zabctl(f"0.0.0.0:{secure_port(server)}", *words)
        assert code == CANNOT_CONNECT and "the token was not sent" in printed
        assert zabctl(f"127.0.0.1:{secure_port(server)}", *words) == (0, "no locks\n")


@pytest.mark.full
def test_zabctl_with_a_token_at_zookeeper(tmp_path):
    token = records.new_token()
    with harness.zookeeper(tmp_path / "zookeeper") as zookeeper:
        assert zabctl(zookeeper.address, "create", "/a", "b", ZABD_TOKEN=token) == (0, "Created /a\n")
        code, printed = zabctl(zookeeper.address, "--timeout", "3s", "--token-file", written(tmp_path / "token", token),
                               "get", "/a")
        assert code == CANNOT_CONNECT and "knows no tokens" in printed
        assert token not in zookeeper.log_text()


def test_only_holders_of_a_token_get_in_if_the_scheme_is_enforced(tmp_path):
    with admin_server(tmp_path, {"enforce.auth.enabled": "true", "enforce.auth.schemes": "token"}) as server:
        token = Token(server, "app")
        assert zabctl(server.address, "get", token.path, ZABD_TOKEN=token.text) == (0, "secret\n")
        assert server.http("PUT", f"/api/v1/raw{token.path}", body=b"new", token=token.text).status == 200
        for words in ((), ("--auth", "digest:any:password")):
            code, printed = zabctl(server.address, *words, "ls", "/")
            assert code != 0 and "requires authentication" in printed
        assert server.get("/api/v1/tree/", token=None)[0] == 401


# --- names in ACLs ----------------------------------------------------------------------------------------------------

def test_an_acl_names_a_token(server, token):
    acl, word = [{"scheme": "token", "id": token.name, "perms": "cdrwa"}], f"token:{token.name}:cdrwa"
    assert zabctl(server.address, "create", f"{token.path}-a", "", word)[0] == 0
    assert zabctl(server.address, "create", f"{token.path}-b", word)[0] == USAGE
    assert server.http("POST", f"/api/v1/tree{token.path}-c", body={"acl": acl}).status == 201
    for path in (f"{token.path}-a", f"{token.path}-c"):
        assert json.loads(zabctl(server.address, "--json", "getAcl", path, ZABD_TOKEN=token.text)[1]) == [word]
        assert zabctl(server.address, "get", path)[0] == NOT_ALLOWED


def test_a_token_in_place_of_a_name_is_neither_stored_nor_shown(server, token):
    digits = token.text.removeprefix("zabd_")
    for scheme, name in [("token", token.text), ("token", digits[:32]), ("digest", f"bob:{token.text}")]:
        with wire.open_session(server) as client:
            assert client.call(Op.CREATE, wire.create("/pasted", acl=[(1, scheme, name)])).err == wire.Err.INVALID_ACL
        acl = [{"scheme": scheme, "id": name, "perms": "r"}]
        answer = server.http("POST", "/api/v1/tree/pasted", body={"acl": acl})
        assert answer.status == 400 and digits[:32] not in answer.text
        for words in (("create", "/pasted", "", f"{scheme}:{name}:r"), ("setAcl", "/", f"{scheme}:{name}"),
                      ("tenant", "add", "pasted", "--read", f"{scheme}:{name}")):
            code, printed = zabctl(server.address, *words, ZABD_TOKEN=OPERATOR)
            assert code == USAGE and digits[:32] not in printed, printed
    for words in (("--token", token.text, "ls", "/"), ("--token-file", token.text, "ls", "/"), ("get", token.text)):
        code, printed = zabctl(server.address, *words)
        assert code != 0 and digits not in printed
    assert digits not in zabctl(server.address, lines=f"addauth token {token.text}\nhistory\n")[1]
    assert digits[:32] not in server.log_text()
