"""Teams that have nothing but a certificate, on servers with zabd.admin.teamPort."""

import contextlib
from collections.abc import Iterator
from http.client import HTTPSConnection
from typing import Any

import admin
import harness
import secured
import wire
from waiting import SECONDS
from wire import Op

RECORDS = "/zookeeper/zabd_tenants"
LOCK_NODE = "_c_0a1b2c3d-0a1b-4c2d-8e3f-0a1b2c3d4e5f-lock-"


def team_settings(certificates: Any) -> dict[str, str]:
    """With new ports each time."""
    return secured.secure_settings(certificates, **{"zabd.admin.teamPort": str(harness.free_port())})


def team_port(server: Any) -> int:
    return int(server.word("admn").partition("Team port: ")[2])


def put(member: Any, path: str, data: str) -> None:
    """As the operator."""
    answer = member.http("PUT", f"/api/v1/raw{path}", body=data.encode())
    assert answer.status in (200, 201), answer


def set_tenant(member: Any, name: str, *lines: str, subtree: str | None = None) -> None:
    put(member, f"{RECORDS}/{name}", "\n".join([f"subtree={subtree or '/' + name}", *lines]))


def enable_tenants(member: Any) -> None:
    assert member.http("POST", f"/api/v1/tree{RECORDS}", body={}).status in (201, 409)


def zxid_now(member: Any) -> str:
    assert member.get("/api/v1/tree/")[0] == 200        # waits until it has caught up
    return member.word("srvr").partition("Zxid: ")[2].split()[0]


def contend(session: wire.RawConnection, lock: str, data: bytes = b"") -> str:
    """The path of a new contender."""
    session.call(Op.CREATE, wire.create(lock))
    return session.result(Op.CREATE, wire.create(f"{lock}/{LOCK_NODE}", data, flags=wire.Mode.EPHEMERAL_SEQUENTIAL))


class Team:
    """The holder of the certificate CN=NAME."""

    def __init__(self, certificates: Any, name: str) -> None:
        self.name, self.identity = name, f"x509:CN={name}"
        self._ca = certificates.authority.certificate
        self._certificate = certificates.authority.issue(name)
        self.tls = secured.context(certificates, self._certificate)

    def http(self, member: Any, method: str, path: str, body: object = None, headers: dict[str, str] | None = None,
             port: int | None = None) -> Any:
        return admin.http(port or team_port(member), method, path, headers, body, token=None, context=self.tls)

    def get(self, member: Any, path: str) -> Any:
        answer = self.http(member, "GET", f"/api/v1/{path}")
        assert answer.status == 200, answer
        return answer.json()

    @contextlib.contextmanager
    def asking(self, member: Any, path: str, headers: dict[str, str] | None = None) -> Iterator[HTTPSConnection]:
        """A connection on which a GET has been sent."""
        connection = HTTPSConnection(harness.HOST, team_port(member), timeout=SECONDS, context=self.tls)
        with contextlib.closing(connection):
            connection.request("GET", f"/api/v1/{path}", headers=headers or {})
            yield connection

    @contextlib.contextmanager
    def session(self, member: Any) -> Iterator[wire.RawConnection]:
        """It has its id as the API writes it."""
        with wire.RawConnection(harness.HOST, secured.secure_port(member)) as connection:
            connection.socket = self.tls.wrap_socket(connection.socket, server_hostname="localhost")
            connection.id = f"{connection.connect(timeout_ms=600_000).session_id & 0xffffffffffffffff:#x}"
            yield connection
            connection.call(Op.CLOSE_SESSION)

    def word(self, member: Any, word: str) -> str:
        with wire.RawConnection(harness.HOST, secured.secure_port(member)) as connection:
            connection.socket = self.tls.wrap_socket(connection.socket, server_hostname="localhost")
            connection.send_bytes(word.encode())
            return b"".join(iter(lambda: connection.socket.recv(1 << 16), b"")).decode()

    def zabctl(self, member: Any, *words: str) -> tuple[int, str]:
        """Its exit code and all that it prints."""
        return secured.zabctl(f"localhost:{secured.secure_port(member)}", "--tls-ca", self._ca, "--tls-cert",
                              self._certificate.pem, *words)
