"""Every four-letter word and every HTTP route against those whom a tenant admits, and those whom it does not."""

import contextlib
import itertools
import json
import pathlib
import re
from typing import NamedTuple

import pytest

import secured
import wire
from admin import OPERATOR, READER, admin_server
from teams import Team, contend, enable_tenants, put, set_tenant, team_settings, zxid_now
from waiting import eventually
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

ROOT = pathlib.Path(__file__).resolve().parents[2]
CANARY = "canary"       # is in the names and data of the tenant's nodes, and in no request
TEXT = {"format": "text", "value": "new"}

# The owner manages the tenant, and the reader has its grant read. The neighbour manages another one. These three have
# certificates. The anonymous caller is a monitor, and the viewer has the token of the role reader.
OWNER, READS, NEIGHBOUR, ANONYMOUS, VIEWER, ADMIN = "owner", "reader", "neighbour", "anonymous", "viewer", "operator"
STRANGERS = NEIGHBOUR, ANONYMOUS, VIEWER
NOBODY: set[str] = set()
ADMITTED = {OWNER, READS, ADMIN}
MANAGERS = {OWNER, ADMIN}
TEAMS = {OWNER, READS, NEIGHBOUR}
VIEWERS = {VIEWER, ADMIN}
MONITORS = VIEWERS | {ANONYMOUS}
EVERYBODY = TEAMS | MONITORS


class Row(NamedTuple):
    """NODE is a node of the tenant, SESSION a session of its owner, and THEN a zxid at which the node existed."""
    target: str
    served: set         # who gets a status below 300. The operator only reads
    sees: set = NOBODY  # who gets the canary
    body: object = None


def plain(served, *targets):
    return {f"GET {target}": [Row(target, served)] for target in targets}


def commands(served, names, sees=NOBODY):
    return {f"GET /commands/{name}": [Row(f"/commands/{name}", served, sees)] for name in names.split()}


def for_operators(*routes):
    """Even a read among them changes something, or takes long. So the operator does not try them."""
    return {route: [Row(re.sub(r"/?\*", "/x", route.split()[1]), NOBODY)] for route in routes}


def api(rows):
    return {route.replace(" ", " /api/v1/"): [row._replace(target=f"/api/v1/{row.target}") for row in some]
            for route, some in rows.items()}


ROUTES = api({
    "GET tree*": [Row("treeNODE", ADMITTED, ADMITTED), Row("treeNODE?order=size", ADMITTED, ADMITTED),
                  Row("treeNODE?recursive=true&data=true&acl=true", ADMITTED, ADMITTED),
                  Row("treeNODE?search=can", ADMITTED, ADMITTED), Row("treeNODE?size=true", ADMITTED),
                  Row("treeNODE?after=0x0&wait_ms=0", ADMITTED, ADMITTED),
                  Row("tree/", TEAMS | VIEWERS), Row("tree/?size=true", TEAMS | VIEWERS),
                  Row("tree/?recursive=true&data=true", TEAMS | VIEWERS, ADMITTED),
                  Row("tree/?search=can", TEAMS | VIEWERS, ADMITTED)],
    "GET raw*": [Row("rawNODE", ADMITTED, ADMITTED), Row("rawNODE?after=0x0&wait_ms=0", ADMITTED, ADMITTED)],
    "GET changes*": [Row("changesNODE?after=POSITION&wait_ms=0", ADMITTED, ADMITTED),
                     Row("changes/?after=POSITION&wait_ms=0", TEAMS | VIEWERS, ADMITTED)],
    "GET events": [Row("events?path=NODE", TEAMS | VIEWERS)],
    "POST tree*": [Row("treeNODE/new", {OWNER}, body={})],
    "PUT tree*": [Row("treeNODE", {OWNER}, body={"data": TEXT, "version": -1})],
    "DELETE tree*": [Row("treeNODE?recursive=true", {OWNER}, {READS})],
    "PUT raw*": [Row("rawNODE", {OWNER}, body=b"new")],
    "PUT acl*": [Row("aclNODE", {OWNER}, body={"acl": [{"scheme": "world", "id": "anyone", "perms": "cdrwa"}],
                                               "version": -1})],
    "POST multi": [Row("multi", {OWNER}, body={"operations": [{"op": "set", "path": "NODE", "data": TEXT,
                                                               "version": -1}]}),
                   Row("multi", {OWNER, READS}, body={"operations": [{"op": "check", "path": "NODE", "version": 0}]})],
    "POST copy*": [Row("copyNODE", {OWNER}, body={"to": "NODE-copy"}),
                   Row("copyNODE", {OWNER, READS}, body={"to": "/open/CALLER", "leave_open": True})],
    "POST move*": [Row("moveNODE", {OWNER}, body={"to": "NODE-moved"})],
    "POST import*": [Row("importNODE/new", {OWNER}, body="EXPORT")],
    "POST locks/*": [Row("locksNODE/lock", {OWNER}, body={"wait_ms": 0})],
    "POST elections/*": [Row("electionsNODE/election", {OWNER}, body={"wait_ms": 0})],
    "DELETE locks/*": [Row("locksNODE?token=1", TEAMS)],
    "DELETE elections/*": [Row("electionsNODE?token=1", TEAMS)],
    "POST sessions": [Row("sessions", TEAMS)],
    "POST sessions/renew": [Row("sessions/renew", TEAMS)],
    "POST sessions/close": [Row("sessions/close", TEAMS)],
    "DELETE sessions/*": [Row("sessions/SESSION", NOBODY)],
    "GET sessions": [Row("sessions", TEAMS | VIEWERS)],
    "GET sessions/*": [Row("sessions/SESSION", ADMITTED | VIEWERS, ADMITTED)],
    "GET locks": [Row("locks", TEAMS | VIEWERS, ADMITTED), Row("locks?below=/billing", ADMITTED, ADMITTED),
                  Row("locks?below=NODE", ADMITTED), Row("locks?session=SESSION", TEAMS | VIEWERS, ADMITTED)],
    "GET watches": [Row(f"watches?{query}", VIEWERS, {ADMIN})
                    for query in ("by=path", "by=session", "session=SESSION", "below=NODE")],
    "GET top": [Row("top?by=writes&limit=1000", VIEWERS, {ADMIN})],
    "GET slow-requests": [Row("slow-requests?limit=1000", VIEWERS, {ADMIN})],
    "GET audit": [Row("audit", MANAGERS | {NEIGHBOUR, VIEWER}, MANAGERS),
                  Row("audit?path=/", MANAGERS | {NEIGHBOUR, VIEWER}, MANAGERS),
                  Row("audit?session=SESSION&limit=1000", MANAGERS | {NEIGHBOUR, VIEWER}, MANAGERS),
                  Row("audit?path=NODE&limit=1", MANAGERS | VIEWERS, MANAGERS)],
    "GET tenants": [Row("tenants", TEAMS | VIEWERS)],
    "GET tenants/*": [Row("tenants/billing", ADMITTED)],
    **{f"{method} tenants/*": [Row("tenants/billing", NOBODY)] for method in ("PUT", "POST", "DELETE")},
    "GET credentials": [Row("credentials", {ADMIN})],
    "POST credentials": [Row("credentials", NOBODY, body={"name": "intruder"})],
    "DELETE credentials/*": [Row("credentials/owner", NOBODY)],
    "POST revocations": [Row("revocations", NOBODY, body={"name": "owner"})],
    "GET can": [Row("can?operation=read&path=NODE", TEAMS | VIEWERS),
                Row("can?operation=read&path=NODE&as=x509:CN=owner", MANAGERS)],
    "GET past*": [Row("pastNODE?at=THEN&binary=true", MANAGERS, MANAGERS),
                  Row("past/?at=THEN&binary=true", {ADMIN}, {ADMIN})],
    "GET changelog*": [Row("changelogNODE?data=true", MANAGERS, MANAGERS), Row("changelog/", {ADMIN}, {ADMIN})],
    "POST undo*": [Row("undoNODE", {OWNER}, body={"to": "THEN"}), Row("undo/?root=true", NOBODY, body={"to": "THEN"})],
}) | {
    **plain(EVERYBODY, "/", "/livez", "/readyz", "/api", "/api/", "/api/v1", "/api/v1/", "/api/v1/openapi.json"),
    "GET /ui/*": [Row("/ui/main.js", EVERYBODY)],
    **plain(TEAMS | VIEWERS, "/api/v1/whoami"),
    **plain(MONITORS, "/metrics", *(f"/api/v1/{name}" for name in ("ensemble", "history", "stages", "storage"))),
    **plain(VIEWERS, *(f"/api/v1/{name}" for name in ("config", "connections", "limits", "load", "log-level"))),
    **for_operators("GET /api/v1/backup", "POST /api/v1/archive", "POST /api/v1/members", "POST /api/v1/step-down",
                    "POST /api/v1/renew-session-key", "PUT /api/v1/log-level", "PUT /api/v1/limits/*",
                    "POST /api/v1/backup",
                    "DELETE /api/v1/limits/*", "POST /commands/shed", "POST /commands/shed_connections",
                    "POST /commands/restore", "POST /commands/rest"),
    **for_operators(*(f"GET /commands/{name}" for name in """snapshot snap connection_stat_reset crst stat_reset srst
                      observer_connection_stat_reset orst set_trace_mask stmk""".split())),
    "GET /commands*": [Row("/commands", MONITORS)],
    **commands(EVERYBODY, "ruok"),
    **commands(VIEWERS, "dump watches wchc watches_by_path wchp", {ADMIN}),
    **commands(MONITORS, """configuration conf config connections cons dirs environment env envi get_trace_mask gtmk
               hash initial_configuration icfg is_read_only isro last_snapshot lsnp leader lead monitor mntr observers
               obsr server_stats srvr stats stat system_properties sysp voting_view watch_summary wchs zabstate"""),
}

# Who gets the canary. A word has only the identities of its address and its certificate.
WORDS = {**dict.fromkeys("admn conf cons crst dirs envi gtmk hash hlth isro mntr ruok srst srvr stat stmk wchs".split(),
                         NOBODY),
         **dict.fromkeys(["dump", "wchc", "wchp"], {OWNER, READS})}


class Scene:
    def __init__(self, server, teams, session):
        self.server, self.teams, self.session = server, teams, session
        self._numbers = itertools.count(1000)

    def new_node(self):
        """Values for a row's placeholders. The node has the canary as its data, and as a child that is watched."""
        node = f"/billing/n{next(self._numbers)}"
        position = self.server.get("/api/v1/changes/billing")[1]["position"]
        self.session.result(Op.CREATE, wire.create(node, CANARY.encode()))
        self.session.result(Op.CREATE, wire.create(f"{node}/{CANARY}"))
        self.session.result(Op.GET_DATA, wire.path_and_watch(f"{node}/{CANARY}", True))
        self.server.await_answer(f"/api/v1/audit?path={node}", lambda found: len(found["records"]) == 2)
        return {"NODE": node, "SESSION": self.session.id, "THEN": zxid_now(self.server), "POSITION": position}

    def tree(self):
        return self.server.http("GET", "/api/v1/tree/billing?recursive=true&data=true&acl=true").lines()[:-1]

    def ask(self, who, method, row, values):
        def filled(text):
            return re.sub("|".join([*values, "CALLER"]), lambda name: values.get(name[0], who), text)

        target, body, headers = filled(row.target), row.body, {}
        if body == "EXPORT":
            exported = secured.zabctl(self.server.address, "export", "/open/empty")[1]
            body = "".join(line for line in exported.splitlines(True) if line.startswith("{")).encode()
            headers["Content-Type"] = "application/octet-stream"
        elif isinstance(body, dict):
            body = json.loads(filled(json.dumps(body)))
        if "/events" in target:     # never ends
            method = "HEAD"
        if who not in TEAMS:
            return self.server.http(method, target, headers, body, {ADMIN: OPERATOR, VIEWER: READER}.get(who))
        team = self.teams[who]
        if method != "GET" and re.match("/api/v1/(locks|elections|sessions/(renew|close))", target):
            headers["X-Zabd-Session"] = team.http(self.server, "POST", "/api/v1/sessions").json()["secret"]
        return team.http(self.server, method, target, body, headers)


def make_slow_request(server, session):
    def is_logged():
        for operation, request in ((Op.CREATE, wire.create), (Op.DELETE, wire.path_and_version)):
            session.result(Op.MULTI, wire.multi([(operation, request(f"/billing/{CANARY}-{n}")) for n in range(20)]))
        return CANARY in server.http("GET", "/api/v1/slow-requests").text
    eventually(is_logged)


@pytest.fixture(scope="module")
def scene(tmp_path_factory):
    directory = tmp_path_factory.mktemp("matrix")
    certificates = secured.Certificates(directory)
    teams = {who: Team(certificates, who) for who in sorted(TEAMS)}
    config = {**team_settings(certificates), "4lw.commands.whitelist": "*", "audit.enable": "true",
              "zabd.admin.monitors": "127.0.0.1", "zabd.slowRequestMs": "1", "maxSessionTimeout": "600000",
              "maxClientCnxns": "0"}
    with admin_server(directory / "server", config) as server, contextlib.ExitStack() as stack:
        enable_tenants(server)
        set_tenant(server, "billing", f"manage={teams[OWNER].identity}", f"read={teams[READS].identity}")
        set_tenant(server, "mail", f"manage={teams[NEIGHBOUR].identity}")
        for path in ("/open", "/open/empty", "/mail", "/billing"):
            put(server, path, "")
        session = stack.enter_context(teams[OWNER].session(server))
        contend(session, f"/billing/{CANARY}", CANARY.encode())
        session.result(Op.GET_DATA, wire.path_and_watch(f"/billing/{CANARY}", True))
        make_slow_request(server, session)
        yield Scene(server, teams, session)


@pytest.fixture
def values(scene):
    """Afterwards the node goes, because an HTTP session that expires would change it during a later test."""
    made = scene.new_node()
    yield made
    for path in (made["NODE"], *(f"/open/{who}" for who in TEAMS)):
        scene.server.http("DELETE", f"/api/v1/tree{path}?recursive=true")


def test_every_route_has_a_row(scene):
    routes = scene.server.get("/api/v1/openapi.json")[1]["x-routes"]
    assert {f"{route['method']} {route['pattern']}" for route in routes} == set(ROUTES)


def test_every_word_has_a_row():
    known = re.search(r"kFourLetterWords\[\] = {(.*?)}", (ROOT / "config/config.hpp").read_text(), re.DOTALL)[1]
    own = re.search(r"bool is_own_word.*?}", (ROOT / "server/monitor/four_letter_words.cpp").read_text(), re.DOTALL)[0]
    assert set(re.findall(r'"(\w{4})"', known + own)) == set(WORDS)


@pytest.mark.parametrize("word", sorted(WORDS))
def test_word(scene, word):
    sent = word + "\0" * 8 if word == "stmk" else word
    answers = {who: team.word(scene.server, sent) for who, team in scene.teams.items()}
    answers[ANONYMOUS] = scene.server.word(sent)
    assert not any("whitelist" in answer for answer in answers.values()), answers
    assert {who for who, answer in answers.items() if CANARY in answer or "/billing" in answer} == WORDS[word]


@pytest.mark.parametrize("method, row", [pytest.param(route.split()[0], row, id=f"{route.split()[0]} {row.target}")
                                         for route, rows in ROUTES.items() for row in rows])
def test_route(scene, values, method, row):
    node = values["NODE"]
    before = scene.tree()
    answers = {who: scene.ask(who, method, row, values) for who in (*STRANGERS, READS)}
    for who in STRANGERS:
        answer = answers[who]
        if "NODE" in repr(row):     # the answer must not depend on whether the node exists
            other = scene.ask(who, method, row, {**values, "NODE": node.replace("/n", "/m")})
            assert (other.status, re.sub(r"m(?=\d{4})", "n", other.text)) == (answer.status, answer.text), who
        elif "openapi" not in row.target:       # not even a redacted entry
            assert b"/billing/" not in answer.body, (who, answer)
    assert scene.tree() == before

    for who in (ADMIN, OWNER) if method == "GET" and row.served else (OWNER,):
        answers[who] = scene.ask(who, method, row, values)
    # GET tree/PATH shows an unreadable node as such.
    assert {who for who, answer in answers.items()
            if answer.status < 300 and not is_unreadable_node(answer, node)} == row.served, answers
    assert {who for who, answer in answers.items() if CANARY.encode() in answer.body} == row.sees, answers


def is_unreadable_node(answer, node):
    with contextlib.suppress(ValueError, KeyError, TypeError):
        return answer.json()["path"] == node and not answer.json()["readable"]
    return False


def test_a_viewer_gets_no_count_of_a_tenants_ephemerals_and_watches(scene):
    def counts(token):
        listed = scene.server.get(f"/api/v1/sessions?match={scene.session.id}", token)[1]["sessions"]
        shown = scene.server.get(f"/api/v1/sessions/{scene.session.id}", token)[1]
        return [(session["ephemerals"], session["watches"] > 0) for session in (*listed, shown)]

    assert counts(OPERATOR) == 2 * [(1, True)]
    assert counts(READER) == 2 * [(0, False)]


def test_a_search_for_locks_does_not_depend_on_another_tenant(scene):
    def answers():
        return scene.teams[NEIGHBOUR].get(scene.server, "locks"), scene.server.get("/api/v1/locks", READER)

    before = answers()
    with scene.teams[OWNER].session(scene.server) as session:
        contend(session, "/billing/one-more")
        assert answers() == before


def test_the_metrics_do_not_tell_what_a_refused_read_would_have_found(scene):
    def bytes_read():
        metrics = scene.server.http("GET", "/metrics", token=None).text
        return float(re.search(r'^read_per_namespace_sum{key="billing"} (.*)', metrics, re.MULTILINE)[1])

    node = scene.new_node()["NODE"]
    counted = []
    with scene.teams[NEIGHBOUR].session(scene.server) as session:
        for path in (node, node.replace("/n", "/m")):
            before = bytes_read()
            assert session.call(Op.GET_DATA, wire.path_and_watch(path)).err == Err.NO_AUTH
            counted.append(bytes_read() - before)
    assert counted[0] == counted[1]


def test_a_health_warning_does_not_name_the_tenant(scene):
    scene.session.result(Op.CREATE, wire.create(f"/billing/{CANARY}/long"))
    for first in range(0, 1100, 100):
        scene.session.result(Op.MULTI, wire.multi([(Op.CREATE, wire.create(f"/billing/{CANARY}/long/{number:0800}"))
                                                   for number in range(first, first + 100)]))
    health = scene.server.word("hlth")
    assert "the child list of /... takes" in health and "billing" not in health
    assert scene.server.http("DELETE", f"/api/v1/tree/billing/{CANARY}/long?recursive=true").status == 200
