"""A client for histories.Load that speaks HTTP, and picks a member for each request, as a load balancer does."""

import contextlib
import http.client
import random
import time
from typing import Any

from admin import Answer, WithAdmin
from histories import KEYS, PAUSE_SECONDS, Client
from linear import BAD_VERSION, EXISTS, NO_NODE, OK, UNKNOWN, Call

PATIENCE_SECONDS = 0.5
ERRORS = {"NoNode": NO_NODE, "NodeExists": EXISTS, "BadVersion": BAD_VERSION}


class HttpClient(Client):
    """`query` and `headers` go with each read."""

    def __init__(self, name: str, members: list[WithAdmin], rng: random.Random, query: str = "",
                 headers: dict[str, str] | None = None) -> None:
        super().__init__(name, members, rng)
        self._members, self._query, self._headers = members, query, headers

    def _use_next_server(self) -> None:
        key, (op, args) = self._rng.choice(KEYS), self._choose()
        if op in ("set", "delete"):
            args = (*args, self._rng.choice((-1, self._versions.get(key, 0))))
        call = Call(self.name, key, op, args, time.monotonic(), None, UNKNOWN)
        result: Any = UNKNOWN
        with contextlib.suppress(OSError, http.client.HTTPException):
            try:
                result = _result_of(op, self._send(call))
            except ConnectionRefusedError:
                result = None
        if isinstance(result, tuple):
            self._versions[key] = result[1]
        if result is not None:
            self.calls.append(call._replace(returned=time.monotonic(), result=result))
        self._stopping.wait(PAUSE_SECONDS * self._rng.random() * 2)

    def _send(self, call: Call) -> Any:
        def ask(method: str, path: str, headers: dict[str, str] | None = None, body: bytes | None = None) -> Any:
            return self._rng.choice(self._members).http(method, f"/api/v1/{path}", headers, body,
                                                        timeout=PATIENCE_SECONDS)

        if call.op == "read":
            return ask("GET", f"raw{call.key}{self._query}", self._headers)
        if call.op == "create":
            return ask("PUT", f"raw{call.key}", {"If-None-Match": "*"}, call.args[0].encode())
        if call.op == "set":
            return ask("PUT", f"raw{call.key}?version={call.args[1]}", None, call.args[0].encode())
        return ask("DELETE", f"tree{call.key}?version={call.args[0]}")


def _result_of(op: str, answer: Answer) -> Any:
    """None: it was refused, and must have had no effect."""
    if answer.status in (503, 504):
        return None if answer.status == 503 else UNKNOWN
    if answer.status >= 400:
        return ERRORS[answer.error]
    if op == "read":
        return answer.text, int(answer.headers["x-zabd-version"])
    return answer.json()["stat"]["version"] if op == "set" else OK
