"""The document that the server gives of its API, held against the server: routes, statuses, bodies."""

import json
import re

import pytest
from jsonschema import Draft202012Validator, RefResolver
from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError

from admin import READER, admin_server, events
from waiting import SECONDS

METHODS = {"get", "post", "put", "delete"}
OPEN_ACL = [{"scheme": "world", "id": "anyone", "perms": "cdrwa"}]
TEXT = {"format": "text", "value": "x"}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    config = {"audit.enable": "true", "skipACL": "yes"}    # so that a token may change the limits
    with admin_server(tmp_path_factory.mktemp("openapi"), config=config) as running:
        yield running


@pytest.fixture(scope="module")
def client(server):
    """With an ephemeral, a watch and a lock."""
    client = KazooClient(server.address, timeout=SECONDS)
    client.start(SECONDS)
    client.ensure_path("/a/b")
    client.create("/a/e", b"x", ephemeral=True)
    client.get("/a", watch=lambda event: None)
    client.ensure_path("/locks")
    client.Lock("/locks", "me").acquire()
    with pytest.raises(NodeExistsError):  # for the audit log
        client.create("/a")
    yield client
    client.stop()
    client.close()


@pytest.fixture(scope="module")
def document(server):
    answer = server.http("GET", "/api/v1/openapi.json", token=READER)
    assert (answer.status, answer.headers["content-type"]) == (200, "application/json")
    return answer.json()


def operations(document):
    """(path, method, operation) of each."""
    return [(path, method, operation) for path, methods in document["paths"].items()
            for method, operation in methods.items()]


def resolved(document, thing):
    while "$ref" in thing:
        steps = thing["$ref"].removeprefix("#/").split("/")
        thing = document
        for step in steps:
            thing = thing[step]
    return thing


def validate(document, schema, value):
    Draft202012Validator(schema, resolver=RefResolver("", document)).validate(value)


# --- the document by itself ------------------------------------------------------------------------------------------

def test_the_document_is_well_formed(document):
    assert document["openapi"].startswith("3.1.")
    assert re.fullmatch(r"\d+\.\d+\.\d+", document["info"]["version"])
    identifiers = [operation["operationId"] for _, _, operation in operations(document)]
    assert len(identifiers) == len(set(identifiers))
    for name, schema in document["components"]["schemas"].items():
        Draft202012Validator.check_schema(schema)
    for reference in re.findall(r'"\$ref": "([^"]+)"', json.dumps(document)):
        assert resolved(document, {"$ref": reference}), reference


def test_every_operation_is_described_whole(document):
    schemes = set(document["components"]["securitySchemes"])
    for path, method, operation in operations(document):
        assert method in METHODS and operation["summary"] and operation["responses"]
        parameters = [resolved(document, parameter) for parameter in operation.get("parameters", [])]
        in_path = {parameter["name"] for parameter in parameters if parameter["in"] == "path"}
        assert in_path == set(re.findall(r"{(\w+)}", path)), path
        for parameter in parameters:
            Draft202012Validator.check_schema(parameter["schema"])
        for status, response in operation["responses"].items():
            for media in resolved(document, response)["content"].values():
                Draft202012Validator.check_schema(media["schema"])
        assert all(set(requirement) <= schemes for requirement in operation["security"])
        needs_header = "X-Zabd-Request" in {parameter["name"] for parameter in parameters}
        assert needs_header == (method != "get")
        assert ({} in operation["security"]) == (method == "get" and operation["x-role"] != "operator")


# --- and the server --------------------------------------------------------------------------------------------------

def test_every_route_is_described_and_nothing_else(document):
    def plain(path):
        """/a/{b}, /a/* and /a* are all what is below /a; each command has a route of its own."""
        return re.sub(r"(/?\*|/{\w+}|(?<=^/commands)/\w+)$", "", path) or "/"

    routes = {(route["method"].lower(), plain(route["pattern"])) for route in document["x-routes"]}
    described = {(method, plain(path)) for path, method, _ in operations(document)}
    assert routes == described


def address(path, value="x"):
    return re.sub(r"{\w+}", value, path)


def test_other_methods_are_refused_with_those_that_are_allowed(server, document):
    for path, described in document["paths"].items():
        allowed = {method.upper() for method in described} | ({"HEAD"} if "get" in described else set())
        for method in {"GET", "POST", "PUT", "DELETE", "PATCH"} - allowed:
            answer = server.http(method, address(path))
            assert answer.status == 405, (method, path, answer)
            assert set(re.split(r",\s*", answer.headers["allow"])) == allowed, path


@pytest.mark.parametrize("path", ["/apis", "/api/v2", "/api/v2/tree", "/api/v1/trees", "/api/v1/treehouse",
                                  "/api/v1/nothing", "/api/v1/sessions/x/y", "/nothing", "/metrics/x", "/livez/x"])
def test_what_is_not_described_is_not_found(server, path):
    answer = server.http("GET", path)
    assert (answer.status, answer.error) == (404, "NotFound"), answer


# Of each operation: what to ask, and the status; in an order in which they go. "SESSION" stands for a session's id.
CASES = {
    "readTree": [("/api/v1/tree/a", 200), ("/api/v1/tree", 200), ("/api/v1/tree/a?search=b", 200),
                 ("/api/v1/tree/a?size=true", 200), ("/api/v1/tree/a?recursive=true&data=true&acl=true", 200),
                 ("/api/v1/tree/zookeeper/quota?format=hex", 200), ("/api/v1/tree/none", 404),
                 ("/api/v1/tree/a?order=size&filter=b", 200), ("/api/v1/tree/a?limit=0", 400)],
    "createNode": [("/api/v1/tree/n", {"data": TEXT, "acl": OPEN_ACL, "mode": "persistent", "sequential": False}, 201),
                   ("/api/v1/tree/n", {}, 409), ("/api/v1/tree/none/n", {}, 404), ("/api/v1/tree//", {}, 400)],
    "setData": [("/api/v1/tree/n", {"data": TEXT, "version": 0}, 200),
                ("/api/v1/tree/n", {"data": TEXT, "version": 0}, 409)],
    "setAcl": [("/api/v1/acl/n", {"acl": OPEN_ACL, "version": -1}, 200),
               ("/api/v1/acl/n", {"acl": [], "version": -1}, 400)],
    "deleteNode": [("/api/v1/tree/n?version=0", 409), ("/api/v1/tree/n?version=1", 200),
                   ("/api/v1/tree/none?recursive=true", 404), ("/api/v1/tree/a/b?recursive=true", 200)],
    "writeRaw": [("/api/v1/raw/r", 201), ("/api/v1/raw/r", 200), ("/api/v1/raw/r?version=0", 409)],
    "readRaw": [("/api/v1/raw/r", 200), ("/api/v1/raw/none", 404), ("/api/v1/raw/r?after=x", 400)],
    "multi": [("/api/v1/multi", {"operations": [{"op": "set", "path": "/r", "data": TEXT, "version": -1}]}, 200),
              ("/api/v1/multi", {"operations": [{"op": "check", "path": "/r", "version": 0}]}, 409)],
    "openSession": [("/api/v1/sessions", {"timeout_ms": 40000}, 201), ("/api/v1/sessions", {"timeout_ms": 0}, 400)],
    "renewOwnSession": [("/api/v1/sessions/renew", 200)],
    "requestLock": [("/api/v1/locks/l", {"wait_ms": 0, "identifier": "me"}, 200),
                    ("/api/v1/locks/locks", {"wait_ms": 0}, 409)],
    "releaseLock": [("/api/v1/locks/l?token=1", 200), ("/api/v1/locks/l?token=1a", 400),
                    ("/api/v1/locks/l?identifier=me", 409)],
    "requestLeadership": [("/api/v1/elections/e", 200)],
    "releaseLeadership": [("/api/v1/elections/e", 409), ("/api/v1/elections/e?token=1", 200)],
    "closeOwnSession": [("/api/v1/sessions/close", 200), ("/api/v1/sessions/close", 410)],
    "findApi": [("/api", 200)],
    "findApiBelow": [("/api/", 200)],
    "findVersion": [("/api/v1", 200)],
    "findVersionBelow": [("/api/v1/", 200)],
    "readPast": [("/api/v1/past/a", 200), ("/api/v1/past/a?at=noon", 400)],
    "readChangelog": [("/api/v1/changelog/?data=true", 200), ("/api/v1/changelog/a?since=noon", 400)],
    "undo": [("/api/v1/undo/n", {"to": "0x1"}, 200), ("/api/v1/undo/n", {}, 400)],
    "copyTree": [("/api/v1/copy/locks", {"to": "/c"}, 200), ("/api/v1/copy/locks", {"to": "/c"}, 409)],
    "moveTree": [("/api/v1/move/c", {"to": "/m", "in_parts": True}, 200), ("/api/v1/move/c", {"to": "/m"}, 404)],
    "importTree": [("/api/v1/import/i", 400)],
    "followChanges": [("/api/v1/changes/a", 200), ("/api/v1/changes?after=0000000000000000-0x1", 200),
                      ("/api/v1/changes?after=0x1", 400), ("/api/v1/changes/a?after=0000000000000001-0x1", 409)],
    "followEvents": [("/api/v1/events?path=relative", 400)],
    "listSessions": [("/api/v1/sessions", 200), ("/api/v1/sessions?limit=1", 200), ("/api/v1/sessions?limit=x", 400)],
    "readSession": [("/api/v1/sessions/SESSION", 200), ("/api/v1/sessions/0x1", 404)],
    "listConnections": [("/api/v1/connections", 200)],
    "listWatches": [("/api/v1/watches", 200), ("/api/v1/watches?by=path&below=/a", 200),
                    ("/api/v1/watches?by=session", 200), ("/api/v1/watches?by=nothing", 400),
                    ("/api/v1/watches?below=a//", 400)],
    "listLocks": [("/api/v1/locks", 200), ("/api/v1/locks?below=/locks", 200), ("/api/v1/locks?below=/none", 404)],
    "readEnsemble": [("/api/v1/ensemble", 200)],
    "changeMembers": [("/api/v1/members?now=1", 400)],
    "setLimit": [("/api/v1/limits/batch", {"rule": "requests=10 for address 10.1.0.0/16"}, 200),
                 ("/api/v1/limits/batch", {"rule": "requests=10"}, 400)],
    "listLimits": [("/api/v1/limits", 200), ("/api/v1/limits?all=1", 400)],
    "removeLimit": [("/api/v1/limits/batch", 200), ("/api/v1/limits/batch", 404)],
    "addTenant": [("/api/v1/tenants/team", {"read": ["token:reader"], "limits": {"quota_bytes": "1MiB"}}, 200),
                  ("/api/v1/tenants/team", {"write": ["token:reader"]}, 409), ("/api/v1/tenants/other", 400),
                  ("/api/v1/tenants/a", {"write": ["token:reader"]}, 409)],
    "changeTenant": [("/api/v1/tenants/team", {"limits": {"requests": 9}}, 200),
                     ("/api/v1/tenants/none", {"limits": {"requests": "none"}}, 404)],
    "listTenants": [("/api/v1/tenants", 200), ("/api/v1/tenants?limit=0", 400)],
    "readTenant": [("/api/v1/tenants/team", 200), ("/api/v1/tenants/none", 404)],
    "explainAccess": [("/api/v1/can?operation=write&path=/team&as=token:reader", 200), ("/api/v1/can", 400)],
    "removeTenant": [("/api/v1/tenants/team", 200), ("/api/v1/tenants/team", 404)],
    "issueCredential": [("/api/v1/credentials", {"name": "ann", "role": "reader", "expires": "30d"}, 200),
                        ("/api/v1/credentials", {"name": "ann", "role": "operator"}, 409),
                        ("/api/v1/credentials", {"name": "ben", "tenant": "none"}, 404)],
    "listCredentials": [("/api/v1/credentials", 200), ("/api/v1/credentials?cursor=x", 400)],
    "revokeByName": [("/api/v1/credentials/ann", 200), ("/api/v1/credentials/none", 404)],
    "revoke": [("/api/v1/revocations", {"name": "CN=lost", "unseen": True}, 200), ("/api/v1/revocations", {}, 400)],
    "stepDown": [("/api/v1/step-down", 409)],
    "renewSessionKey": [("/api/v1/renew-session-key?now=1", 400)],
    "readStorage": [("/api/v1/storage", 200)],
    "takeBackup": [("/api/v1/backup", 200), ("/api/v1/backup?at=1", 400)],
    "confirmBackup": [("/api/v1/backup", 200), ("/api/v1/backup?at=1", 400)],
    "archiveNow": [("/api/v1/archive", 400)],
    "takeSnapshot": [("/commands/snapshot", 200), ("/commands/snapshot", 429)],
    "restoreSnapshot": [("/commands/restore", 400)],
    "shedConnections": [("/commands/shed_connections", {"percentage": 0}, 200), ("/commands/shed", {}, 400),
                        ("/commands/shed", {"percentage": 101}, 400)],
    "readConfig": [("/api/v1/config", 200)],
    "readTop": [("/api/v1/top", 200), ("/api/v1/top?by=writes&limit=1", 200), ("/api/v1/top?by=x", 400),
                ("/api/v1/top?seconds=60&session=SESSION", 200), ("/api/v1/top?address=127.0.0.1", 400)],
    "readLoad": [("/api/v1/load?servers=all", 200), ("/api/v1/load?group=address&by=bytes&seconds=60&at=12:00", 200),
                 ("/api/v1/load?by=x", 400), ("/api/v1/load?servers=2", 400)],
    "readHistory": [("/api/v1/history", 200), ("/api/v1/history?seconds=5", 200), ("/api/v1/history?seconds=x", 400),
                    ("/api/v1/history?minutes=5&at=12:00", 200), ("/api/v1/history?at=noon", 400)],
    "listSlowRequests": [("/api/v1/slow-requests", 200), ("/api/v1/slow-requests?limit=0", 400)],
    "readLogLevel": [("/api/v1/log-level", 200)],
    "setLogLevel": [("/api/v1/log-level", {"level": "info"}, 200), ("/api/v1/log-level", {"level": "loud"}, 400)],
    "searchAudit": [("/api/v1/audit", 200), ("/api/v1/audit?operation=create&limit=1", 200)],
    "readStages": [("/api/v1/stages", 200)],
    "readCaller": [("/api/v1/whoami", 200)],
    "readDescription": [("/api/v1/openapi.json", 200)],
    "isLive": [("/livez", 200)],
    "isReady": [("/readyz", 200)],
    "readMetrics": [("/metrics", 200)],
    "listCommands": [("/commands", 200)],
    "runCommand": [("/commands/ruok", 200), ("/commands/none", 404), ("/commands/set_trace_mask?traceMask=1", 501)],
    "readPage": [("/", 200)],
    "readPageFile": [("/ui/none", 404)],
    "closeSession": [("/api/v1/sessions/0x1", 404), ("/api/v1/sessions/SESSION", 200)],
}


def test_every_operation_has_its_cases(document):
    assert set(CASES) == {operation["operationId"] for _, _, operation in operations(document)}


# What must not be empty, lest nothing of it be held against its schema.
FILLED = {"listSessions": ["sessions"], "listConnections": ["connections"], "listWatches": ["paths", "sessions"],
          "listLocks": ["locks"], "readEnsemble": ["servers"], "readConfig": ["settings"], "searchAudit": ["records"],
          "readStages": ["stages"], "isReady": ["checks"], "listLimits": ["rules", "hits"],
          "listTenants": ["tenants"], "readTenant": ["members"], "listCredentials": ["credentials"]}


def body_of(answer):
    return answer.json() if answer.headers["content-type"] == "application/json" and answer.status == 200 else {}


def check_body(document, path, answer, content):
    media = answer.headers["content-type"].split(";")[0]
    schema = (content.get(media) or content.get("*/*") or {}).get("schema")
    assert schema is not None, f"{path}: {media} is not among {set(content)}"
    if media == "application/json":
        validate(document, schema, answer.json())
    elif media == "application/x-ndjson":
        for line in answer.lines():
            validate(document, {"$ref": "#/components/schemas/TreeLine"}, line)


def test_answers_are_as_described(server, document, client):
    """One after the other as in CASES, with all that does not fit at the end."""
    unfit = []
    secret = None
    session = hex(client.client_id[0])
    described = {operation["operationId"]: (method, operation) for _, method, operation in operations(document)}
    for name, cases in CASES.items():
        method, operation = described[name]
        for asked, *body, status in cases:
            asked = asked.replace("SESSION", session)
            owned = {"$ref": "#/components/parameters/secret"} in operation.get("parameters", [])
            answer = server.http(method.upper(), asked, {"X-Zabd-Session": secret if owned else None},
                                 body[0] if body else None)
            if (name, answer.status) == ("openSession", 201):
                secret = answer.json()["secret"]
            try:
                assert answer.status == status, answer
                assert str(status) in operation["responses"], f"{status} is not described"
                if body and status != 400:
                    validate(document, operation["requestBody"]["content"]["application/json"]["schema"], body[0])
                assert not set(FILLED.get(name, ())) & {key for key, value in body_of(answer).items() if not value}
                check_body(document, asked, answer, resolved(document, operation["responses"][str(status)])["content"])
            except Exception as problem:
                unfit.append(f"{method} {asked}: {str(problem)[:600]}")
    assert not unfit, "\n\n".join(unfit)


def test_refusals_are_described_and_have_one_form(server, document):
    for path, method, operation in operations(document):
        assert server.get("/api/v1/whoami")[0] == 200       # or each wrong token would wait longer than the last
        for headers, token, status in (({"Host": "elsewhere.example"}, READER, 421), ({}, "wrong", 401),
                                       ({}, READER, 403)):
            everybody = {} in operation["security"] and operation.get("x-role") == "nobody"
            if status == 401 and everybody or status == 403 and {} in operation["security"]:
                continue
            answer = server.http(method.upper(), address(path), headers=headers, token=token)
            if path in ("/livez", "/readyz"):       # probes may use any host name
                assert answer.status == 200 and "421" not in operation["responses"]
                continue
            assert answer.status == status, (method, path, answer)
            response = resolved(document, operation["responses"][str(status)])
            validate(document, response["content"]["application/json"]["schema"], answer.json())


def test_events_are_as_described(server, document):
    with server.stream("/api/v1/events") as response:
        seen = set()
        for name, data in events(response):
            validate(document, {"$ref": f"#/components/schemas/{name.capitalize()}Event"}, data)
            seen.add(name)
            if seen == {"role", "server"}:
                break
