"""Each HTTP route with its arguments missing, empty, doubled and cut off: it refuses before it writes anything."""

import json
import pathlib
import socket
from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest

from admin import OPERATOR, WithAdmin, admin_server
from http_sessions import LONG_SESSIONS, Owner, refusal
from sources import ROOT
from waiting import SECONDS

pytestmark = pytest.mark.usefixtures("only_zabd")

DOCUMENT = json.loads((ROOT / "admin/api/openapi.json").read_text())
OPERATIONS = {operation["operationId"]: (method.upper(), path, operation)
              for path, methods in DOCUMENT["paths"].items() for method, operation in methods.items()}
EVERYTHING = "/api/v1/tree?recursive=true&data=true&acl=true"
DATA = {"format": "text", "value": "new"}
ACL = [{"scheme": "world", "id": "anyone", "perms": "cdrw"}]
INVALID = (400, "BadArguments")


class Row(NamedTuple):
    """A valid request, from which the slips are made."""
    path: str = ""                      # the part in braces, with its first slash
    query: tuple[str, ...] = ()
    body: Any = None                    # JSON; bytes; or a str, which is the address of a file to download first
    optional: tuple[str, ...] = ()      # parameters and members that have a default; "body" for all of it
    status: int = 200


LOCK = Row("/app/lock", body={"identifier": "me", "acl": [{**ACL[0], "perms": "cdrwa"}]},
           optional=("body", "identifier", "acl"))
RELEASE = Row("/app/lock", ("token=1",), optional=("token",))
ROWS = {
    "readTree": Row("/app/config"),
    "readRaw": Row("/app/config"),
    "followChanges": Row("/app/config"),
    "readPast": Row("/app/config"),
    "readChangelog": Row("/app/config"),
    "createNode": Row("/app/new/node", ("parents=true",), {"data": DATA, "acl": ACL}, ("body", "data", "acl"), 201),
    "setData": Row("/app/config", body={"data": DATA, "version": -1}),
    "setAcl": Row("/app/config", body={"acl": ACL, "version": -1}),
    "deleteNode": Row("/app/config", ("recursive=true",)),
    "writeRaw": Row("/app/config", ("version=0",), b"new", ("version",)),
    "multi": Row(body={"operations": [{"op": "create", "path": "/app/new", "acl": ACL},
                                      {"op": "set", "path": "/app/config", "data": DATA, "version": -1}]},
                 optional=("acl",)),
    "copyTree": Row("/app/config", body={"to": "/app/new"}),
    "moveTree": Row("/app/config", body={"to": "/app/new"}),
    "importTree": Row("/app/new", ("existing=overwrite",), "/api/v1/tree/app?recursive=true&data=true&acl=true",
                      ("existing",)),
    "undo": Row("/app/config", body={"to": "0x1"}),
    "requestLock": LOCK,
    "requestLeadership": LOCK,
    "releaseLock": RELEASE,
    "releaseLeadership": RELEASE,
    "setLimit": Row("/batch", body={"rule": "requests=10 for address 10.1.0.0/16"}),
    "removeLimit": Row("/kept"),
    "addTenant": Row("/team", body={"manage": ["token:reader"]}),
    "changeTenant": Row("/kept", body={"limits": {"requests": 10}}),
    "removeTenant": Row("/kept", ("nodes=delete",), optional=("nodes",)),
    "restoreSnapshot": Row(body="/commands/snapshot"),
    "changeMembers": Row(body={"add": "server.2=127.0.0.1:1:2;3", "remove": 1}, optional=("add", "remove"), status=409),
}
# These take no path of a node, no data, no ACL and no file, or only as the filter of a list.
TAKE_NONE = """
    openSession renewOwnSession closeOwnSession listSessions readSession closeSession listConnections listWatches
    listTenants readTenant explainAccess listCredentials issueCredential revokeByName revoke
    listLocks listLimits followEvents searchAudit findApi findApiBelow findVersion findVersionBelow readEnsemble
    stepDown renewSessionKey readStorage takeBackup archiveNow takeSnapshot shedConnections readConfig readTop readLoad
    readHistory listSlowRequests readLogLevel setLogLevel readStages readCaller readDescription isLive isReady
    readMetrics listCommands runCommand readPage readPageFile confirmBackup""".split()
MAY_BE_EMPTY = ("value", "identifier", "perms")     # in JSON, "" is an explicit value of these


def test_every_route_has_a_row() -> None:
    assert sorted([*ROWS, *TAKE_NONE]) == sorted(OPERATIONS)
    assert [name for name in TAKE_NONE if "{path}" in OPERATIONS[name][1]] == []


@pytest.fixture
def server(tmp_path: pathlib.Path) -> Iterator[WithAdmin]:
    with admin_server(tmp_path, {**LONG_SESSIONS, "admin.rateLimiterIntervalInMS": 0}) as running:
        assert running.http("PUT", "/api/v1/raw/app/config?parents=true", body=b"old").status == 201
        assert running.http("PUT", "/api/v1/limits/kept", body=ROWS["setLimit"].body).status == 200
        assert running.http("PUT", "/api/v1/tenants/kept", body=ROWS["addTenant"].body).status == 200
        yield running


def json_slips(value: Any, optional: tuple[str, ...]) -> Iterator[str]:
    """The text of the value, each time with another member at any depth missing, empty or doubled."""
    if isinstance(value, list):
        for index, element in enumerate(value):
            for slip in json_slips(element, optional):
                yield "[" + ", ".join(slip if at == index else json.dumps(one) for at, one in enumerate(value)) + "]"
    if not isinstance(value, dict):
        return
    for name, member in value.items():
        others = [f'"{other}": {json.dumps(value[other])}' for other in value if other != name]
        empty = {"null"} if name in MAY_BE_EMPTY else {"null", '""', "[]", "{}"}
        variants = [[text] for text in (*sorted(empty), *json_slips(member, optional))] + [2 * [json.dumps(member)]]
        for texts in variants + ([] if name in optional else [[]]):
            yield "{" + ", ".join(others + [f'"{name}": {text}' for text in texts]) + "}"


def slips(row: Row, body: bytes | None, reads: bool) -> Iterator[tuple[str, tuple[str, ...], bytes | None]]:
    """(path, query, body) of each."""
    if row.path:
        parent, _, name = row.path.rpartition("/")
        for path in (*(() if reads else ("", "/")), f"{parent or row.path}/", f"/{row.path}",
                     f"{parent}//{name}", f"{row.path}%2"):
            yield path, row.query, body
    for parameter in row.query:
        name, others = parameter.split("=")[0], tuple(other for other in row.query if other != parameter)
        for texts in ((name,), (f"{name}=",), (parameter, parameter), *(() if name in row.optional else ((),))):
            yield row.path, others + texts, body
    if body is None:
        return
    if "body" not in row.optional:
        yield row.path, row.query, b""
    if not isinstance(row.body, bytes):     # any bytes are a value
        yield row.path, row.query, body[:-3]
        yield row.path, row.query, body + body
    for text in json_slips(row.body, row.optional):
        yield row.path, row.query, text.encode()


def break_off(server: WithAdmin, method: str, target: str, headers: dict[str, str], body: bytes) -> Iterator[bytes]:
    """The answers if the connection ends within the body: of a known length, and in chunks."""
    fields = {"Host": server.host, "Authorization": f"Bearer {OPERATOR}", "X-Zabd-Request": "1",
              "Content-Type": "application/json", **headers}
    head = f"{method} {target} HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in fields.items())
    for rest in (b"Content-Length: %d\r\n\r\n%s" % (len(body) + 1, body),
                 b"Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n" % (len(body), body)):
        with socket.create_connection((server.host, server.admin_port), SECONDS) as link:
            link.sendall(head.encode() + rest)
            link.shutdown(socket.SHUT_WR)
            yield link.makefile("rb").read()


@pytest.mark.parametrize("name", ROWS)
def test_a_slip_is_refused_and_writes_nothing(server: WithAdmin, name: str) -> None:
    def target(path: str, query: tuple[str, ...]) -> str:
        return pattern.split("/{")[0] + path + ("?" + "&".join(query) if query else "")

    row, (method, pattern, operation) = ROWS[name], OPERATIONS[name]
    headers = Owner(server).headers if {"$ref": "#/components/parameters/secret"} in operation["parameters"] else {}
    body = json.dumps(row.body).encode() if isinstance(row.body, dict) else row.body
    if isinstance(body, str):
        body = server.http("GET", body).body
    before, accepted = server.http("GET", EVERYTHING).body, []
    for path, query, sent in slips(row, body, method == "GET"):
        answer = server.http(method, target(path, query), headers, sent)
        after = server.http("GET", EVERYTHING).body
        if answer.status not in (400, 404, 405) or after != before:
            accepted.append((target(path, query), sent, answer))
        before = after
    assert accepted == []
    for raw in break_off(server, method, target(row.path, row.query), headers, body) if body else ():
        assert not raw.startswith(b"HTTP/1.1 2") and server.http("GET", EVERYTHING).body == before
    assert server.http(method, target(row.path, row.query), headers, body).status == row.status


@pytest.mark.parametrize("name", ["setData", "setAcl", "writeRaw", "undo"])
def test_the_root_is_written_on_request(server: WithAdmin, name: str) -> None:
    method, pattern, _ = OPERATIONS[name]
    before, address = server.http("GET", EVERYTHING).body, pattern.removesuffix("{path}")
    refused = server.http(method, address, body=ROWS[name].body)
    assert refusal(refused) == INVALID and "root=true" in refused.text
    assert server.http(method, f"{address}?root=true", body=ROWS[name].body).status == 200
    assert server.http("GET", EVERYTHING).body != before


def test_an_empty_body_erases_data_only_on_request(server: WithAdmin) -> None:
    config = "/api/v1/raw/app/config"
    assert refusal(server.http("PUT", config, body=b"")) == INVALID
    assert server.http("PUT", f"{config}?empty=true", body=b"").status == 200
    assert server.http("GET", config).body == b""
    assert [server.http("PUT", f"{config}/flag", body=b"").status for _ in range(2)] == [201, 200]
