"""The ensemble's credentials at the HTTP ports: who they let in, and what ends with them."""

import contextlib
import http.client
import itertools
import secrets
import socket
import ssl
import subprocess
import time

import pytest

import admin
import credential_records
import harness
import secured
import wire
from admin import OPERATOR, Answer, admin_server, events
from admin_ensemble import AdminEnsemble
from http_sessions import LONG_MS, Owner, await_waiting, children, is_open, refusal
from teams import enable_tenants, put, set_tenant, team_port, team_settings, zxid_now
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

NUMBERS = itertools.count()
FILED = "a-token-in-a-file-0123456789"
STREAM = {"Accept": "text/event-stream"}


class Members(AdminEnsemble):
    def __init__(self, directory, certificates):
        self._certificates = certificates
        super().__init__(directory, config={"audit.enable": "true", "maxSessionTimeout": LONG_MS,
                                            "ssl.clientAuth": "want"})

    def _member(self, directory, number, port, common):
        return super()._member(directory, number, port, {**common, **team_settings(self._certificates)})


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory, certificates):
    with Members(tmp_path_factory.mktemp("credentials"), certificates) as members:
        yield members


@pytest.fixture
def leader(ensemble):
    return ensemble.admin(ensemble.await_all_in())


@pytest.fixture
def follower(ensemble, leader):
    return ensemble.admin(ensemble.followers()[0])


def now_ms():
    return time.time_ns() // 1_000_000


def logged_in(member, token):
    session = wire.open_session(member)
    assert session.call(Op.AUTH, wire.auth("token", token.encode()), xid=wire.XID_AUTH).err == wire.Err.OK
    return session


class Credential:
    """`of`: a token, or a public key."""

    def __init__(self, member, of, **fields):
        self.member, self.of, self.fields = member, of, fields
        self.change()

    def change(self, **fields):
        with logged_in(self.member, OPERATOR) as operator:
            credential_records.store(operator, self.of, **self.fields, **fields)
            operator.call(Op.CLOSE_SESSION)

    def revoke(self):
        self.change(revoked=now_ms())


class Token(Credential):
    def __init__(self, member, name=None, **fields):
        self.name, self.text = name or f"holder{next(NUMBERS)}", credential_records.new_token()
        self.headers = {"Authorization": f"Bearer {self.text}"}
        super().__init__(member, self.text, kind="token", name=self.name, **fields)


@contextlib.contextmanager
def sent(port, path, headers, body=None, tls=None):
    """A connection with a request whose answer has not been read."""
    connection = (http.client.HTTPSConnection(harness.HOST, port, timeout=SECONDS, context=tls) if tls else
                  http.client.HTTPConnection(harness.HOST, port, timeout=SECONDS))
    with contextlib.closing(connection):
        connection.request("POST" if body else "GET", f"/api/v1/{path}", body,
                           {"X-Zabd-Request": "1", "Content-Type": "application/json", **headers})
        yield connection


def answer_of(connection):
    response = connection.getresponse()
    return Answer(response.status, {}, response.read())


@contextlib.contextmanager
def all_kinds_of_waits(member, port, headers, tls=None):
    """Gives a function that changes what they wait for, and checks that each has ended with this code instead."""
    path = f"/secret{next(NUMBERS)}"
    put(member, path, "old")
    Owner(member).done(member, "POST", f"locks{path}-lock")
    mark = member.http("GET", f"/api/v1/raw{path}?after=0x0").headers["x-zabd-change"]
    position = member.get(f"/api/v1/changes{path}")[1]["position"]
    with contextlib.ExitStack() as ends:
        def begin(route, more=None, body=None):
            return ends.enter_context(sent(port, route, {**headers, **(more or {})}, body, tls))

        session = {"X-Zabd-Session": answer_of(begin("sessions", body=f'{{"timeout_ms":{LONG_MS}}}')).json()["secret"]}
        polls = [begin(f"raw{path}?after={mark}&wait_ms={LONG_MS}"),
                 begin(f"changes{path}?after={position}&wait_ms={LONG_MS}"),
                 begin(f"locks{path}-lock", session, f'{{"wait_ms":{LONG_MS}}}')]
        streams = [begin(route, STREAM).getresponse() for route in (f"events?path={path}", f"changes{path}")]
        await_waiting(member, len(polls) + len(streams))

        def check(code, changed=True):
            if changed:
                put(member, path, "new")
            assert [refusal(answer_of(poll)) for poll in polls] == len(polls) * [(401, code)]
            for stream in streams:
                *earlier, (last, data) = events(stream)
                assert (last, data["error"]["code"]) == ("end", code)
                assert {name for name, _ in earlier} <= {"role", "position"}
            await_waiting(member, 0)

        yield check


# --- tokens ----------------------------------------------------------------------------------------------------------

def test_a_token_is_an_identity_for_acls_tenants_and_the_audit_log(leader, follower, certificates):
    own, other = Token(leader, tenant="shop"), Token(leader)
    enable_tenants(leader)
    set_tenant(leader, "shop", f"write=token:{own.name}")
    acl = {"acl": [{"scheme": "token", "id": other.name, "perms": "r"}]}
    assert follower.http("POST", "/api/v1/tree/private", body=acl).status == 201
    assert follower.http("PUT", "/api/v1/raw/shop", body=b"", token=own.text).status == 201
    for path, allowed, denied in (("shop", own, other), ("private", other, own)):
        assert follower.http("GET", f"/api/v1/raw/{path}", token=allowed.text).status == 200
        assert refusal(follower.http("GET", f"/api/v1/raw/{path}", token=denied.text)) == (403, "NoAuth")
    follower.await_answer(f"/api/v1/audit?user=token:{own.name}", lambda page: "/shop" in str(page))
    at_team_port = admin.http(team_port(follower), "GET", "/api/v1/raw/shop", token=own.text,
                              context=secured.context(certificates, None))
    assert at_team_port.status == 200
    assert own.text not in follower.log_text()


def test_a_named_operator_manages_tenants_and_limits(leader):
    token = Token(leader, role="operator").text
    enable_tenants(leader)
    set_tenant(leader, "leaving")
    assert leader.http("DELETE", "/api/v1/tenants/leaving?nodes=delete", token=token).status == 200
    rule = {"rule": "watches=1000 for identity token:nobody"}
    assert leader.http("PUT", "/api/v1/limits/named", body=rule, token=token).status == 200


def test_a_request_counts_as_a_use_and_may_revoke_its_own_token(leader, follower):
    def last_use():
        listed = leader.get("/api/v1/credentials")[1]["credentials"]
        return next(one["last_used_ms"] for one in listed if one["name"] == token.name)

    token = Token(leader, role="operator")
    assert last_use() is None
    assert follower.get("/api/v1/whoami", token.text)[0] == 200
    eventually(last_use)
    assert follower.http("DELETE", f"/api/v1/credentials/{token.name}", token=token.text).status == 200
    assert refusal(leader.http("GET", "/api/v1/whoami", token=token.text)) == (401, "TokenRevoked")


def test_a_new_token_works_at_a_member_that_lags(ensemble, leader):
    number = ensemble.followers()[0]
    ensemble.pause(number)
    try:
        token = Token(leader)
        with sent(ensemble.admin(number).admin_port, "whoami", token.headers) as connection:
            ensemble.resume(number)
            assert answer_of(connection).json()["user"] == f"token:{token.name}"
    finally:
        ensemble.resume(number)
    unknown = ensemble.admin(number).http("GET", "/api/v1/whoami", token=credential_records.new_token())
    assert refusal(unknown) == (401, "Unauthorized")


@pytest.mark.parametrize("end, code", [("revoked", "TokenRevoked"), ("expires", "TokenExpired")])
def test_what_a_token_has_open_ends_with_it(leader, follower, end, code):
    token = Token(leader)
    successor = Token(leader, token.name)
    put(follower, f"/{code}", "")
    with (sent(follower.admin_port, f"changes/{code}", {**successor.headers, **STREAM}) as connection,
          sent(follower.admin_port, "whoami", token.headers) as idle):
        undisturbed = connection.getresponse()
        assert answer_of(idle).status == 200
        assert follower.http("PUT", f"/api/v1/raw/{code}", body=b"", token=token.text).status == 200
        token.change(**{end: now_ms()})
        zxid_now(follower)
        idle.request("GET", "/api/v1/whoami", headers=token.headers)
        assert refusal(answer_of(idle)) == (401, code)
        assert follower.http("PUT", f"/api/v1/raw/{code}", body=b"later", token=successor.text).status == 200
        assert any("later" in str(data) for _, data in events(undisturbed))
    await_waiting(follower, 0)

    token = Token(leader)
    with all_kinds_of_waits(follower, follower.admin_port, token.headers) as check:
        token.change(**{end: now_ms() + (500 if end == "expires" else 0)})
        check(code, changed=end == "revoked")


def test_downloads_break_off(leader):
    token = Token(leader, role="operator")
    put(leader, "/large", "")
    for number in range(24):        # more than the sockets hold
        put(leader, f"/large/{number}", secrets.token_urlsafe(750_000))
    with (sent(leader.admin_port, "tree/large?recursive=true&data=true", token.headers) as export,
          sent(leader.admin_port, "backup", token.headers) as backup):
        downloads = export.getresponse(), backup.getresponse()
        token.revoke()
        for download in downloads:
            with pytest.raises(http.client.IncompleteRead):
                download.read()
    assert leader.http("DELETE", "/api/v1/tree/large?recursive=true").status == 200


@pytest.mark.parametrize("at", ["leader", "follower"])
def test_a_revoked_session_keeps_its_lock_only_until_it_times_out(request, leader, follower, at):
    member, token = request.getfixturevalue(at), Token(leader)
    owner = Owner(member, 8000, token.headers)
    owner.done(member, "POST", f"locks/held-at-{at}")
    token.revoke()
    zxid_now(member)
    assert refusal(owner.ask(member, "POST", "sessions/renew")) == (401, "TokenRevoked")
    eventually(lambda: is_marked(leader, owner))
    owner.headers["Authorization"] = f"Bearer {OPERATOR}"
    for one in (leader, follower):
        for method, path in (("POST", "sessions/renew"), ("POST", "tree/by-revoked"), ("GET", "tree/")):
            answer = owner.ask(one, method, path)
            assert refusal(answer) == (410, "SessionExpired") and "revoked" in answer.text
        with wire.RawConnection(one.host, one.port) as connection, pytest.raises(wire.ConnectionClosed):
            secret = bytes.fromhex(owner.secret)
            connection.connect(session_id=int.from_bytes(secret[:8], "big", signed=True), password=secret[12:])
    assert children(leader, f"/held-at-{at}")
    eventually(lambda: not children(leader, f"/held-at-{at}"))


def is_marked(member, owner):
    return any(path.startswith(credential_records.RECORDS)
               for path in member.get(f"/api/v1/sessions/{owner.id}")[1]["ephemerals_paths"])


def test_a_session_that_has_changed_to_a_new_token_outlasts_the_old_one(leader, follower):
    old = Token(leader)
    new = Token(leader, old.name)
    moves = list(itertools.product((leader, follower), repeat=2))
    owners = [Owner(first, headers=old.headers) for first, _ in moves]
    for owner, (_, second) in zip(owners, moves, strict=True):
        owner.headers |= new.headers
        owner.done(second, "POST", "sessions/renew")
    old.revoke()
    put(follower, "/after-the-revocation", "")
    for owner in owners:
        owner.done(follower, "POST", "sessions/renew")
        assert is_open(leader, owner.id) and not is_marked(leader, owner)


# --- certificates ----------------------------------------------------------------------------------------------------

def test_what_a_certificate_has_open_ends_with_it(leader, follower, certificates):
    issued, port = certificates.authority.issue("leaked"), team_port(follower)
    key = subprocess.check_output(["openssl", "pkey", "-in", issued.key, "-pubout", "-outform", "DER"])
    tls = secured.context(certificates, issued)
    tls.options |= ssl.OP_IGNORE_UNEXPECTED_EOF     # or OpenSSL discards the ticket of a connection that was cut
    with sent(port, "whoami", {}, tls=tls) as idle, all_kinds_of_waits(follower, port, {}, tls) as check:
        assert answer_of(idle).status == 200
        ticket = idle.sock.session
        Credential(leader, key, kind="certificate", name="CN=leaked", revoked=now_ms())
        check("CertificateRevoked")
        assert idle.sock.recv(1) == b""

    resumed = http.client.HTTPConnection(harness.HOST, port)
    resumed.sock = tls.wrap_socket(socket.create_connection((harness.HOST, port), SECONDS), server_hostname="localhost",
                                   session=ticket)
    with contextlib.closing(resumed):
        assert resumed.sock.session_reused
        resumed.request("GET", "/api/v1/whoami")
        assert refusal(answer_of(resumed)) == (401, "CertificateRevoked")
    other = secured.context(certificates, certificates.app)
    assert admin.http(port, "GET", "/api/v1/whoami", token=None, context=other).status == 200


def test_without_a_quorum_an_issued_token_gets_only_at_the_health(ensemble, leader, follower):
    token, others = Token(leader, role="operator"), ensemble.others(ensemble.followers()[0])
    stale = "/api/v1/tree?linearizable=false"
    assert follower.get(stale, token.text)[0] == 200
    ensemble.kill(*others)
    eventually(lambda: follower.get(stale, token.text)[0] == 503)
    assert follower.get("/api/v1/backup?stale=true", token.text)[0] == 503
    assert follower.get("/api/v1/ensemble", token.text)[0] == follower.get(stale, OPERATOR)[0] == 200
    ensemble.launch(*others)


def test_a_member_that_was_down_accepts_nothing_that_may_have_been_revoked(ensemble, leader, certificates):
    number, revoked, valid = ensemble.followers()[0], Token(leader), Token(leader)
    member = ensemble.admin(number)
    assert member.get("/api/v1/whoami", revoked.text)[0] == 200
    ensemble.stop(number)
    revoked.revoke()
    others = ensemble.awake()
    ensemble.kill(*others)
    ensemble.launch(number)
    eventually(lambda: harness.listens(member.pid, member.admin_port))
    assert member.get("/api/v1/whoami")[0] == 200
    assert refusal(member.http("GET", "/api/v1/whoami", token=revoked.text)) == (503, "NotServing")
    by_certificate = admin.http(team_port(member), "GET", "/api/v1/whoami", token=None,
                                context=secured.context(certificates, certificates.app))
    assert refusal(by_certificate) == (503, "NotServing")
    ensemble.launch(*others)
    ensemble.await_all_in()
    assert refusal(member.http("GET", "/api/v1/whoami", token=revoked.text)) == (401, "TokenRevoked")
    assert member.get("/api/v1/whoami", valid.text)[0] == 200


# --- token files -----------------------------------------------------------------------------------------------------

def test_what_a_token_has_open_ends_when_it_leaves_its_file(tmp_path):
    file = tmp_path / "tokens"
    file.write_text(FILED)
    with admin_server(tmp_path / "server", {"zabd.admin.applicationTokenFile": file,
                                            "maxSessionTimeout": LONG_MS}) as server:
        with all_kinds_of_waits(server, server.admin_port, {"Authorization": f"Bearer {FILED}"}) as check:
            file.write_text(FILED.upper())
            eventually(lambda: server.get("/api/v1/whoami", FILED.upper())[0] == 200)
            check("Unauthorized")
        file.write_text(FILED)
        eventually(lambda: server.get("/api/v1/whoami", FILED)[0] == 200)
        assert server.http("PUT", "/api/v1/raw/back", body=b"", token=FILED).status == 201


def test_the_client_port_follows_the_file_without_an_endpoint_and_over_a_hot_restart(tmp_path):
    file = tmp_path / "tokens"
    file.write_text(FILED)
    config = {"admin.enableServer": "false", "zabd.admin.applicationTokenFile": file}
    with harness.zabd(tmp_path / "server", config) as server, logged_in(server, FILED) as session:
        server.replace()
        assert session.call(Op.EXISTS, wire.path_and_watch("/")).err == wire.Err.OK
        file.write_text(FILED.upper())
        assert session.receive_reply().err == wire.Err.AUTH_FAILED
        logged_in(server, FILED.upper()).close()
