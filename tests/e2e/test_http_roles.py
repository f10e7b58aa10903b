"""Who may call which route; the ACLs of an application's locks; tokens that change while the server runs."""

import http.client
import os
import re
import subprocess

import pytest

from admin import OPERATOR, READER, admin_server
from http_sessions import LONG_SESSIONS, Owner, children, refusal
from test_admin_http import basic, digest
from waiting import SECONDS, eventually

APPLICATION = "application-token-for-tests-0123456789"
MONITOR = "127.0.7.7"
OWN = [{"scheme": "auth", "id": "", "perms": "cdrwa"}]

# Routes as "METHOD pattern", without /api/v1/.
PUBLIC = r"GET (/|/ui/\*|/livez|/readyz|/commands/ruok)"
DESCRIPTION = r"GET (/api/?|/api/v1|openapi.json|)"
OF_OPERATORS = (r"(backup|past|changelog|credentials"
                r"|/commands/(snap|snapshot|crst|orst|srst|stmk|\w*_reset|set_trace_mask)\b)")
WITH_PATHS = r"/commands/(dump|watches|wchc|watches_by_path|wchp)\b"
ROUTES = {
    "nobody": PUBLIC,
    "monitor": rf"{PUBLIC}|{DESCRIPTION}|GET (/metrics|ensemble|history|stages|storage)"
               rf"|GET (?!{OF_OPERATORS}|{WITH_PATHS})/commands.*",
    "application": rf"{PUBLIC}|{DESCRIPTION}|GET (changes\*|events|whoami)|POST (multi|sessions(/renew|/close)?)"
                   r"|\w+ (tree|raw|acl|copy|move|import|locks/|elections/)\*|GET (can|tenants(/\*)?)",
    "reader": rf"GET (?!{OF_OPERATORS}).*",
    "operator": r".*",
}
CALLERS = [("nobody", {"token": None}), ("monitor", {"token": None, "source": MONITOR}), ("reader", {"token": READER}),
           ("application", {"token": APPLICATION}), ("application", {"headers": basic("ann", "secret")}),
           ("operator", {})]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    config = {**LONG_SESSIONS, "zabd.admin.applicationToken": APPLICATION, "zabd.admin.monitors": "127.0.7.0/24",
              "zabd.admin.applications": f"{digest('ann', 'secret')},{digest('ben', 'secret')}", "audit.enable": "true"}
    with admin_server(tmp_path_factory.mktemp("roles"), config) as running:
        yield running


def admits(server, method, pattern, **caller):
    """The unknown parameter keeps the API's handlers from doing anything."""
    path = re.sub(r"/?(\*|{\w+})", "/x", pattern)
    query = "unknown=1" if "undo" in pattern else "unknown"     # an empty value is refused before the tenants are asked
    return server.http(method, f"{path}?{query}", **caller).status not in (401, 403)


@pytest.mark.parametrize("role, caller", CALLERS)
def test_every_route_against_every_role(server, role, caller):
    admitted = {f"{route['method']} {route['pattern'].removeprefix('/api/v1/')}": admits(server, **route, **caller)
                for route in server.get("/api/v1/openapi.json")[1]["x-routes"]}
    assert admitted == {route: bool(re.fullmatch(ROUTES[role], route)) for route in admitted}


def test_the_description_marks_the_routes_of_applications(server):
    for path, methods in server.get("/api/v1/openapi.json", APPLICATION)[1]["paths"].items():
        for method, described in methods.items():
            expected = described["x-role"] == "nobody" or "x-applications" in described
            assert admits(server, method.upper(), path, token=APPLICATION) == expected, (method, path)


def test_an_application_cannot_change_the_limits_through_the_tree(server):
    assert refusal(server.http("PUT", "/api/v1/raw/zookeeper/zabd_limits",
                               body=b"", token=APPLICATION)) == (403, "NoAuth")


@pytest.mark.parametrize("kind", ["locks", "elections"])
def test_an_acl_protects_a_lock(server, kind):
    ann, ben = (Owner(server, headers=basic(name, "secret")) for name in ("ann", "ben"))
    lock = f"{kind}/{kind}/job"
    for unfit in ([], [{**OWN[0], "perms": "cdr"}],
                  [{"scheme": "digest", "id": digest("ben", "secret"), "perms": "cdrwa"}]):
        assert refusal(ann.ask(server, "POST", lock, {"acl": unfit})) == (400, "BadArguments")
    assert children(server, f"/{kind}") == []
    grant = ann.done(server, "POST", lock, {"acl": OWN})
    assert ann.done(server, "POST", lock, {"acl": OWN}) == grant
    *nodes, _ = ann.ask(server, "GET", f"tree/{kind}?recursive=true&acl=true").lines()
    assert [[entry["id"] for entry in node["acl"]] for node in nodes] == 4 * [[digest("ann", "secret")]]
    assert refusal(ben.ask(server, "POST", lock)) == (403, "NoAuth")
    assert refusal(ben.ask(server, "DELETE", f"tree{grant['node']}?version=-1")) == (403, "NoAuth")
    ann.release(server, lock)


def test_a_lock_with_an_acl_refuses_a_path_where_anybody_deletes(server):
    ann = Owner(server, headers=basic("ann", "secret"))
    ann.done(server, "POST", "tree/open-to-all")
    assert refusal(ann.ask(server, "POST", "locks/open-to-all", {"acl": OWN})) == (409, "OpenPath")
    assert children(server, "/open-to-all") == []


def test_a_contender_that_could_not_leave_the_queue_does_not_enter_it(server):
    ann = Owner(server, headers=basic("ann", "secret"))
    ann.done(server, "POST", "tree/no-way-out", {"acl": [{"scheme": "world", "id": "anyone", "perms": "cr"}]})
    assert refusal(ann.ask(server, "POST", "locks/no-way-out")) == (403, "NoAuth")
    assert children(server, "/no-way-out") == []


def test_an_acl_entry_without_permissions_is_refused(server):
    ann = Owner(server, headers=basic("ann", "secret"))
    assert refusal(ann.ask(server, "POST", "tree/nobody", {"acl": [{**OWN[0], "perms": ""}]})) == (400, "BadArguments")


@pytest.mark.parametrize("path_allows", ["cd", "cdr"], ids=["the queue", "the holder"])
def test_a_contender_that_may_not_read_leaves_the_queue(server, path_allows):
    ann, ben = (Owner(server, headers=basic(name, "secret")) for name in ("ann", "ben"))
    path = f"unreadable-{path_allows}"
    for_ben = {"scheme": "digest", "id": digest("ben", "secret"), "perms": path_allows}
    ann.done(server, "POST", f"tree/{path}", {"acl": [*OWN, for_ben]})
    grant = ann.done(server, "POST", f"locks/{path}", {"acl": OWN})
    assert refusal(ben.ask(server, "POST", f"locks/{path}")) == (403, "NoAuth")
    assert ann.done(server, "DELETE", f"locks/{path}?token={grant['token']}")["released"]
    assert ann.done(server, "GET", f"tree/{path}")["children"]["items"] == []


def test_parents_below_a_protected_node_are_protected(server):
    ann = Owner(server, headers=basic("ann", "secret"))
    ann.done(server, "POST", "tree/anns/given/node?parents=true", {"acl": OWN})
    ann.done(server, "POST", "tree/anns/tree/node?parents=true")
    ann.done(server, "PUT", "raw/anns/raw/node?parents=true")
    ann.done(server, "POST", "locks/anns/locks/job")
    zabctl = [os.environ["ZABCTL_BINARY"], "--server", server.address, "--auth", "digest:ann:secret"]
    subprocess.run([*zabctl, "create", "-p", "/anns/zabctl/node", "x"], check=True, timeout=SECONDS)
    for parent in ("", "/given", "/tree", "/raw", "/locks", "/locks/job", "/zabctl"):
        assert refusal(server.http("PUT", f"/api/v1/raw/anns{parent}/other", body=b"")) == (403, "NoAuth"), parent


def test_an_answer_says_that_acls_have_shortened_it(server):
    ann = Owner(server, headers=basic("ann", "secret"))
    for name, body in (("shut", {"acl": OWN}), ("open", {})):
        ann.done(server, "POST", f"tree/{name}")
        ann.done(server, "POST", f"locks/{name}/app/job", body)
        for path in ("locks?below=/{}", "tree/{}?search=job", "tree/{}?size=true", "tree/{}?recursive=true",
                     "watches?below=/{}/app/job", "audit?path=/{}/app/job"):
            answer = server.http("GET", "/api/v1/" + path.format(name), token=READER)
            assert (answer.status, "hidden_by_acls" in answer.lines()[-1]) == (200, name == "shut"), path
        with server.stream(f"/api/v1/events?path=/{name}/app", token=READER) as stream:
            assert ("X-Zabd-Hidden-By-Acls" in stream.headers) == (name == "shut")
    said = subprocess.run([os.environ["ZABCTL_BINARY"], "--server", server.address, "locks", "/shut"], text=True,
                          env={**os.environ, "ZABD_TOKEN": OPERATOR}, capture_output=True, timeout=SECONDS)
    assert (said.returncode, said.stdout) == (0, "no visible locks\n") and "ACLs hide" in said.stderr


def test_a_changed_token_file_counts_also_on_an_open_connection(tmp_path):
    def status_with(token):
        connection.request("GET", "/api/v1/whoami", headers={"Authorization": f"Bearer {token}"})
        with connection.getresponse() as response:
            assert response.read() and not response.will_close
            return response.status

    file, new = tmp_path / "token", APPLICATION.upper()
    file.write_text(APPLICATION)
    with admin_server(tmp_path / "server", {"zabd.admin.applicationTokenFile": file}) as server:
        connection = http.client.HTTPConnection(server.host, server.admin_port, timeout=SECONDS)
        for unfit, warning in (("short", "is not a token"), (f"{new}\n{OPERATOR}", "are equal"),
                               (3 * f"{new}\n", "more than two")):
            file.write_text(unfit)
            server.await_in_log(f"the old token stays valid: .*{warning}")
            assert status_with(APPLICATION) == 200
        file.write_text(f"{APPLICATION}\r\n{new}\r\n")
        eventually(lambda: status_with(new) == 200)
        assert (status_with(APPLICATION), status_with("")) == (200, 401)
        with server.stream("/api/v1/events?path=/", token=APPLICATION) as stream:
            file.write_text(new)
            eventually(lambda: status_with(APPLICATION) == 401)
            Owner(server).done(server, "POST", "tree/later")
            assert b"/later" not in stream.read()
        assert (status_with(new), status_with("")) == (200, 401)
        assert new not in server.log_text()
