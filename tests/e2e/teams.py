"""Teams that have nothing but a certificate, on servers with zabd.admin.teamPort."""

import contextlib
import http.client

import admin
import harness
import secured
import wire
from waiting import SECONDS
from wire import Op

RECORDS = "/zookeeper/zabd_tenants"
LOCK_NODE = "_c_0a1b2c3d-0a1b-4c2d-8e3f-0a1b2c3d4e5f-lock-"


def team_settings(certificates):
    """With new ports each time."""
    return secured.secure_settings(certificates, **{"zabd.admin.teamPort": str(harness.free_port())})


def team_port(server):
    return int(server.word("admn").partition("Team port: ")[2])


def put(member, path, data):
    """As the operator."""
    answer = member.http("PUT", f"/api/v1/raw{path}", body=data.encode())
    assert answer.status in (200, 201), answer


def set_tenant(member, name, *lines, subtree=None):
    put(member, f"{RECORDS}/{name}", "\n".join([f"subtree={subtree or '/' + name}", *lines]))


def enable_tenants(member):
    assert member.http("POST", f"/api/v1/tree{RECORDS}", body={}).status in (201, 409)


def zxid_now(member):
    assert member.get("/api/v1/tree/")[0] == 200        # waits until it has caught up
    return member.word("srvr").partition("Zxid: ")[2].split()[0]


def contend(session, lock, data=b""):
    """The path of a new contender."""
    session.call(Op.CREATE, wire.create(lock))
    return session.result(Op.CREATE, wire.create(f"{lock}/{LOCK_NODE}", data, flags=wire.Mode.EPHEMERAL_SEQUENTIAL))


class Team:
    """The holder of the certificate CN=NAME."""

    def __init__(self, certificates, name):
        self.name, self.identity = name, f"x509:CN={name}"
        self._ca = certificates.authority.certificate
        self._certificate = certificates.authority.issue(name)
        self.tls = secured.context(certificates, self._certificate)

    def http(self, member, method, path, body=None, headers=None, port=None):
        return admin.http(port or team_port(member), method, path, headers, body, token=None, context=self.tls)

    def get(self, member, path):
        answer = self.http(member, "GET", f"/api/v1/{path}")
        assert answer.status == 200, answer
        return answer.json()

    @contextlib.contextmanager
    def asking(self, member, path, headers=None):
        """A connection on which a GET has been sent."""
        connection = http.client.HTTPSConnection(harness.HOST, team_port(member), timeout=SECONDS, context=self.tls)
        with contextlib.closing(connection):
            connection.request("GET", f"/api/v1/{path}", headers=headers or {})
            yield connection

    @contextlib.contextmanager
    def session(self, member):
        """It has its id as the API writes it."""
        with wire.RawConnection(harness.HOST, secured.secure_port(member)) as connection:
            connection.socket = self.tls.wrap_socket(connection.socket, server_hostname="localhost")
            connection.id = f"{connection.connect(timeout_ms=600_000).session_id & 0xffffffffffffffff:#x}"
            yield connection
            connection.call(Op.CLOSE_SESSION)

    def word(self, member, word):
        with wire.RawConnection(harness.HOST, secured.secure_port(member)) as connection:
            connection.socket = self.tls.wrap_socket(connection.socket, server_hostname="localhost")
            connection.send_bytes(word.encode())
            return b"".join(iter(lambda: connection.socket.recv(1 << 16), b"")).decode()

    def zabctl(self, member, *words):
        """Its exit code and all that it prints."""
        return secured.zabctl(f"localhost:{secured.secure_port(member)}", "--tls-ca", self._ca, "--tls-cert",
                              self._certificate.pem, *words)
