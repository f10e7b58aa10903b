"""Sessions and locks over HTTP, as their owner uses them."""

from __future__ import annotations

import contextlib
import http.client
import json
import resource
import socket
from collections.abc import Iterator
from typing import Any

import harness
from admin import OPERATOR, READER, Answer, WithAdmin
from waiting import SECONDS, eventually

GUID_BYTES = 40         # of "_c_<uuid>-"
LONG_MS = 600_000       # a session that no test outlives
LONG_SESSIONS = {"maxSessionTimeout": LONG_MS}


def children(member: WithAdmin, path: str, query: str = "") -> list[str]:
    """Their paths in order of creation, without the twins of those that are there; none if there is no such node."""
    status, node = member.get(f"/api/v1/tree{path}{query}")
    paths = [item["path"] for item in node["children"]["items"]] if status == 200 else []
    twins = tuple(f"{path}/twin{child.rpartition('/')[2][:GUID_BYTES]}" for child in paths)
    return [child for child in paths if not child.startswith(twins)]


def is_open(member: WithAdmin, session: str) -> bool:
    return bool(member.get(f"/api/v1/sessions/{session}")[0] == 200)


def refusal(answer: Answer) -> tuple[int, str | None]:
    return answer.status, answer.error if answer.status >= 400 else None


class Owner:
    """Opens a session. `headers` go with each request."""

    def __init__(self, member: WithAdmin, timeout_ms: int = LONG_MS, headers: dict[str, str] | None = None) -> None:
        opened = member.http("POST", "/api/v1/sessions", headers, {"timeout_ms": timeout_ms})
        assert opened.status == 201, opened
        self.id, self.secret, self.timeout_ms = (opened.json()[name] for name in ("id", "secret", "timeout_ms"))
        self.headers = {**(headers or {}), "X-Zabd-Session": self.secret}

    def ask(self, member: WithAdmin, method: str, path: str, body: Any = None) -> Answer:
        return member.http(method, f"/api/v1/{path}", self.headers, body)

    def done(self, member: WithAdmin, method: str, path: str, body: Any = None) -> Any:
        """The JSON of a request that must succeed."""
        answer = self.ask(member, method, path, body)
        assert answer.status in (200, 201), answer
        return answer.json()

    def release(self, member: WithAdmin, path: str) -> None:
        """For a holder without an identifier. A repeated request tells its token."""
        token = self.done(member, "POST", path, {"wait_ms": 0})["fencing_token"]
        assert self.done(member, "DELETE", f"{path}?token={token}")["released"]

    @contextlib.contextmanager
    def waiting(self, member: WithAdmin, path: str, source: str = "") -> Iterator[socket.socket]:
        """A POST whose caller hangs up at the end of the block."""
        body = json.dumps({"wait_ms": LONG_MS})
        with socket.create_connection((harness.HOST, member.admin_port), SECONDS, (source, 0)) as connection:
            connection.sendall(f"POST /api/v1/{path} HTTP/1.1\r\nHost: {harness.HOST}\r\nX-Zabd-Request: 1\r\n"
                               f"Authorization: Bearer {OPERATOR}\r\nX-Zabd-Session: {self.secret}\r\n"
                               f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
            yield connection


def answer_on(connection: socket.socket) -> Answer:
    """The next response."""
    response = http.client.HTTPResponse(connection)
    response.begin()
    return Answer(response.status, {name.lower(): value for name, value in response.getheaders()}, response.read())


def getting(member: WithAdmin, path: str) -> socket.socket:
    """A GET whose answer has not been read."""
    connection = socket.create_connection((harness.HOST, member.admin_port), SECONDS)
    connection.sendall(f"GET /api/v1/{path} HTTP/1.1\r\nHost: {harness.HOST}\r\nConnection: keep-alive\r\n"
                       f"Authorization: Bearer {READER}\r\n\r\n".encode())
    return connection


def waiting_count(member: WithAdmin) -> int:
    return int(member.get("/commands/monitor")[1]["zabd_http_waiting_requests"])


def await_waiting(member: WithAdmin, count: int) -> None:
    eventually(lambda: waiting_count(member) == count, lambda: waiting_count(member))


def allow_all_open_files() -> int:
    """For this process. Returns how many these are."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    return hard
