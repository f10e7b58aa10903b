"""Each kind of credential at each port: valid, expired, revoked, and revoked while connected.

The tests share one ensemble, and run in order: as it starts, with a new leader, after a hot restart, and after a
restore. The last one looks for the tokens.
"""

import contextlib
import itertools
import os
import pathlib
import re
import shlex

import pytest

import credential_records
import harness
import wire
from admin import OPERATOR, READER, events
from admin_ensemble import AdminEnsemble
from backups import archiving, await_archived, run, zabctl, zabd
from secured import context, secure_port, secure_session
from teams import team_port, team_settings
from test_http_credentials import STREAM, answer_of, sent
from test_revoked_certificates import PROMETHEUS, dial, has_ended, verdict
from test_tls_rotation import HOSTS
from test_zabctl import PATIENT
from waiting import eventually
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

TOKEN_PORTS = ("client", "secure client", "HTTP", "HTTPS")      # the team port takes only issued ones
CERTIFICATE_PORTS = ("secure client", "HTTPS", "team", "metrics", "quorum", "election", "observers")
NAMES = (f"holder{number}" for number in itertools.count())


class Members(AdminEnsemble):
    """With all ports. The endpoint of the first speaks HTTP, and that of the others HTTPS."""

    def __init__(self, directory, certificates):
        self.certificates, self.directory = certificates, directory
        self.file_tokens = [f"token-in-a-file-{number}-0123456789" for number in range(6)]
        self.token_file = directory / "tokens"
        self.token_file.touch(0o600)
        self.secrets = [OPERATOR, READER, *self.file_tokens]
        self.lasting = self.file_tokens.pop()
        self.token_file.write_text(self.lasting)
        stores = {f"{prefix}.{kind}Store.location": file for prefix in ("ssl.quorum", "metricsProvider.ssl")
                  for kind, file in (("key", certificates.server.pem), ("trust", certificates.authority.certificate))}
        super().__init__(directory, sslQuorum="true", config={
            **stores, **archiving(directory / "archive"), "audit.enable": "true",
            "metricsProvider.className": PROMETHEUS, "metricsProvider.httpHost": harness.HOST,
            "zabd.admin.applicationTokenFile": self.token_file})

    def _member(self, directory, number, port, common):
        ports = {key: harness.free_port() for key in ("observerMasterPort", "metricsProvider.httpsPort")}
        https = {"admin.forceHttps": "true", "admin.needClientAuth": "true"} if number != 1 else {}
        return super()._member(directory, number, port, common | team_settings(self.certificates) | ports | https)

    def ports(self, number):
        member, text = self[number], self[number].config_file.read_text()
        line = text.partition(f"server.{number}=")[2].split(":")
        return {"client": member.port, "secure client": secure_port(member), "team": team_port(member),
                "HTTP" if number == 1 else "HTTPS": self.admin(number).admin_port,
                "metrics": int(re.search(r"httpsPort=(\d+)", text)[1]), "quorum": int(line[1]),
                "election": int(line[2]), "observers": int(re.search(r"observerMasterPort=(\d+)", text)[1])}

    def places(self, credential):
        return [(number, port) for number in self.members for port in self.ports(number) if port in credential.ports]

    def credential(self, *words):
        return zabctl(self.admin(1), *PATIENT, "credential", *words).stdout.strip()


class Token:
    def __init__(self, ensemble, text):
        self.ensemble, self.text = ensemble, text
        self.ports = (*TOKEN_PORTS, "team") if text.startswith("zabd_") else TOKEN_PORTS
        self.tls = context(ensemble.certificates, ensemble.certificates.app)

    def revoke(self):
        self.ensemble.credential("revoke", credential_records.fingerprint(self.text)[:12])

    def _log_in(self, number, port):
        member = self.ensemble[number]
        link = wire.open_session(member) if port == "client" else secure_session(member, self.tls)
        return link, link.call(Op.AUTH, wire.auth("token", self.text.encode()), xid=wire.XID_AUTH)

    def _send(self, number, port, path, headers):
        return sent(self.ensemble.ports(number)[port], path, {"Authorization": f"Bearer {self.text}", **headers},
                    tls=None if port == "HTTP" else self.tls)

    def state(self, number, port):
        if "client" in port:
            link, reply = self._log_in(number, port)
            link.close()
            return "valid" if reply.err == Err.OK else wire.Decoder(reply.body).ustring().split()[-1]
        with self._send(number, port, "whoami", {}) as connection:
            answer = answer_of(connection)
        return "valid" if answer.status == 200 else re.search("expired|revoked|$", answer.text)[0]

    def connect(self, number, port, ends):
        """Returns a function that waits for the connection's end, and says whether it was told why."""
        if "client" in port:
            link = ends.enter_context(self._log_in(number, port)[0])
            return lambda: link.receive_reply().err == Err.AUTH_FAILED and link.closed_by_server()
        stream = ends.enter_context(self._send(number, port, "events?path=/", STREAM)).getresponse()
        assert stream.status == 200
        return lambda: "revoked" in list(events(stream))[-1][1]["error"]["message"]


def issued_token(ensemble, *options):
    ensemble.secrets.append(ensemble.credential("issue", next(NAMES), *options))
    return Token(ensemble, ensemble.secrets[-1])


def file_token(ensemble):
    token = Token(ensemble, ensemble.file_tokens.pop())
    ensemble.token_file.write_text(f"{ensemble.lasting}\n{token.text}\n")
    eventually(lambda: all(token.state(number, port) == "valid"
                           for number, port in ensemble.places(token) if "HTTP" in port))
    return token


class Certificate:
    ports = CERTIFICATE_PORTS

    def __init__(self, ensemble, days=30):
        self.ensemble, self.name = ensemble, next(NAMES)
        self.own = ensemble.certificates.authority.issue(self.name, HOSTS, days=days)
        self.tls = context(ensemble.certificates, self.own)

    def revoke(self):
        self.ensemble.credential("revoke", "--certificate", self.own.certificate)

    def state(self, number, port):
        found = verdict(self.ensemble.ports(number)[port], self.tls)
        if found == "accepted" and port in ("HTTPS", "team"):      # these refuse each request
            with sent(self.ensemble.ports(number)[port], "whoami", {}, tls=self.tls) as connection:
                return "revoked" if "revoked" in answer_of(connection).text else "valid"
        return "valid" if found == "accepted" else "expired" if "CERTIFICATE_EXPIRED" in found else found

    def connect(self, number, port, ends):
        if port == "secure client":
            link = ends.enter_context(secure_session(self.ensemble[number], self.tls))
            return lambda: link.receive_reply().err == Err.AUTH_FAILED and link.closed_by_server()
        link = ends.enter_context(dial(self.ensemble.ports(number)[port], self.tls))
        if port in ("HTTPS", "team"):
            link.sendall(f"HEAD /livez HTTP/1.1\r\nHost: {harness.HOST}\r\n\r\n".encode())
            assert link.recv(4096).startswith(b"HTTP/1.1 ")
        return lambda: has_ended(link)


class Subject(Certificate):
    def revoke(self):
        self.ensemble.credential("revoke", f"CN={self.name}", "--unseen")


KINDS = (issued_token, file_token, Certificate, Subject)


@pytest.fixture(scope="module")
def ensemble(certificates, tmp_path_factory):
    with Members(tmp_path_factory.mktemp("matrix"), certificates) as members:
        yield members


@pytest.fixture(scope="module")
def known(ensemble):
    """The credentials so far, with the state that each must have."""
    expired = issued_token(ensemble, "--expires", "1s")
    eventually(lambda: expired.state(1, "HTTP") == "expired")
    return {issued_token(ensemble): "valid", Token(ensemble, ensemble.lasting): "valid", Certificate(ensemble): "valid",
            expired: "expired", Certificate(ensemble, days=-1): "expired"}


def check_states(ensemble, known):
    wrong = [(type(one).__name__, number, port, state, found) for one, state in known.items()
             for number, port in ensemble.places(one) if (found := one.state(number, port)) != state]
    assert not wrong


def check_matrix(ensemble, known):
    ensemble.await_all_in()
    leaked = [kind(ensemble) for kind in KINDS]
    check_states(ensemble, dict.fromkeys(leaked, "valid"))
    with contextlib.ExitStack() as ends:
        innocent = ends.enter_context(secure_session(ensemble[1], Certificate(ensemble).tls))
        for one in leaked:
            waits = {place: one.connect(*place, ends) for place in ensemble.places(one)}
            one.revoke()
            assert [where for where, has_been_told in waits.items() if not has_been_told()] == []
            innocent.result(Op.WHO_AM_I, b"")
    known |= dict.fromkeys(leaked, "revoked")
    check_states(ensemble, known)


def test_as_the_ensemble_starts(ensemble, known):
    check_matrix(ensemble, known)


def test_with_a_new_leader(ensemble, known):
    former = ensemble.await_all_in()
    ensemble.kill(former)
    ensemble.await_leader(other_than=former)
    ensemble.launch(former)
    check_matrix(ensemble, known)


def test_after_a_hot_restart(ensemble, known):
    with contextlib.ExitStack() as ends:
        token, follower = issued_token(ensemble), ensemble.followers()[0]
        has_been_told = token.connect(follower, "client", ends)
        for number in (follower, ensemble.leader()):
            ensemble[number].replace()
            ensemble.await_all_in()
            if number == follower:
                token.revoke()
                assert has_been_told()
    check_matrix(ensemble, known)


def test_after_a_restore_to_a_time_before_the_revocations(ensemble, known):
    leaked = [kind(ensemble) for kind in KINDS]
    before = hex(ensemble.zxid(ensemble.leader()))
    for one in leaked:
        one.revoke()
    await_archived(ensemble[ensemble.leader()], ensemble.directory / "archive")
    for number in ensemble.members:
        ensemble.stop(number)
    report = zabd("restore", "--config", ensemble[1].config_file, "--zxid", before).stdout
    same = shlex.split(re.search(r"zabd restore --config \S+ (.*)", report)[1])
    for number in ensemble.others(1):
        zabd("restore", "--config", ensemble[number].config_file, *same)
    ensemble.start()
    known |= dict.fromkeys(leaked, "revoked")
    check_matrix(ensemble, known)


def test_no_token_is_anywhere(ensemble, known, tmp_path):
    server = ensemble.admin(1)
    zabctl(server, "backup", tmp_path / "backup")
    operator = issued_token(ensemble, "--role", "operator").text
    export = run(os.environ["ZABCTL_BINARY"], "--server", server.address, "export", credential_records.RECORDS,
                 ZABD_TOKEN=operator)
    (tmp_path / "export").write_text(export.stdout)
    with wire.open_session(server) as link:
        link.call(Op.AUTH, wire.auth("digest", f"ann:{ensemble.secrets[-1]}".encode()), xid=wire.XID_AUTH)
    routes = ("/metrics", "/commands/configuration", "/commands/environment", "/commands/system_properties",
              "/commands/dump", "/api/v1/credentials", "/api/v1/audit", "/api/v1/sessions",
              f"/api/v1/tree{credential_records.RECORDS}")
    answers = {route: server.http("GET", route) for route in routes}
    assert {route: answer.status for route, answer in answers.items()} == dict.fromkeys(routes, 200)
    files = {file for top in (ensemble.directory, tmp_path) for file in top.rglob("*") if file.is_file()}
    files -= {ensemble.token_file, *(member.config_file for member in ensemble.members.values())}
    assert any(file.name == "audit.log" for file in files)
    places = {**{route: answer.text.encode() for route, answer in answers.items()},
              **{word: server.word(word).encode() for word in ("conf", "envi", "cons", "mntr")},
              **{str(file): file.read_bytes() for file in (*files, pathlib.Path(f"/proc/{server.pid}/cmdline"))}}
    assert [place for place, data in places.items()
            if any(secret[-24:].encode() in data for secret in ensemble.secrets)] == []
