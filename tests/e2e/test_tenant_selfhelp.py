"""A team that has only its certificate sees its locks, sessions, audit records and past, and nobody else's."""

import itertools
import json
import ssl

import pytest

import admin
import harness
import secured
import wire
from admin import OPERATOR, admin_server, events
from admin_ensemble import AdminEnsemble
from http_sessions import await_waiting, refusal
from teams import RECORDS, Team, contend, enable_tenants, put, set_tenant, team_port, team_settings, zxid_now
from test_zabctl import NOT_ALLOWED
from waiting import eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

SETTINGS = {"audit.enable": "true", "maxSessionTimeout": "600000"}
STREAM = {"Accept": "text/event-stream"}
NUMBERS = itertools.count()


class TeamEnsemble(AdminEnsemble):
    def __init__(self, directory, certificates):
        self._certificates = certificates
        super().__init__(directory, config=SETTINGS)

    def _member(self, directory, number, port, common):
        return super()._member(directory, number, port, {**common, **team_settings(self._certificates)})


@pytest.fixture(scope="module")
def members(tmp_path_factory, certificates):
    with TeamEnsemble(tmp_path_factory.mktemp("teams"), certificates) as ensemble:
        enable_tenants(ensemble.admin(1))
        yield [ensemble.admin(number) for number in (1, 2, 3)]


@pytest.fixture
def member(members):
    return members[0]


@pytest.fixture
def new_team(members, certificates):
    """It has the subtree `top`, which exists."""
    def make(grant="manage", above=""):
        team = Team(certificates, f"team{next(NUMBERS)}")
        team.top = f"{above}/{team.name}"
        set_tenant(members[0], team.name, f"{grant}={team.identity}", subtree=team.top)
        put(members[0], team.top, "")
        for member in members:
            zxid_now(member)
        return team
    return make


def watch(session, path):
    session.call(Op.EXISTS, wire.path_and_watch(path, True))


def printed_json(team, member, *words):
    code, printed = team.zabctl(member, "--json", *words)
    assert code == 0, printed
    return json.loads(printed)


# --- the port --------------------------------------------------------------------------------------------------------

def test_the_port_takes_only_trusted_certificates_and_makes_them_applications(member, new_team, certificates):
    team = new_team()
    assert team.get(member, "whoami")["role"] == "application"
    with_token = team.http(member, "GET", "/api/v1/whoami", headers={"Authorization": f"Bearer {OPERATOR}"})
    assert refusal(with_token) == (403, "Forbidden")
    for own in (None, certificates.stranger):
        with pytest.raises((ssl.SSLError, ConnectionError)):
            admin.http(team_port(member), "GET", "/api/v1/whoami", context=secured.context(certificates, own))


def test_a_certificate_without_a_tenant_sees_no_clients(member, certificates):
    outsider = Team(certificates, "outsider")
    for route in ("locks", "sessions", "audit", "past/", "changelog/"):
        assert refusal(outsider.http(member, "GET", f"/api/v1/{route}")) == (403, "Forbidden")
    code, printed = outsider.zabctl(member, "locks")
    assert code == NOT_ALLOWED and "its grant read" in printed and "ZABD_TOKEN" not in printed


def test_at_the_endpoint_a_certificate_that_may_write_in_a_tenant_is_an_application(tmp_path, certificates):
    writer, reader = Team(certificates, "writer"), Team(certificates, "reader")
    config = secured.secure_settings(certificates, **{"admin.needClientAuth": "true",
                                                      "zabd.admin.anonymousReaders": harness.HOST})
    with admin_server(tmp_path, config) as server:
        def as_operator(method, path, body=None):
            assert server.http(method, f"/api/v1/{path}", body=body, context=reader.tls).status < 300

        def roles():
            return [team.http(server, "GET", "/api/v1/whoami", port=server.admin_port).json()["role"]
                    for team in (writer, reader)]

        as_operator("PUT", f"raw{RECORDS}", b"")
        as_operator("PUT", f"raw{RECORDS}/shop", b"subtree=/shop\nwrite=x509:CN=writer\nread=x509:CN=reader")
        assert roles() == ["application", "reader"]
        assert writer.http(server, "PUT", "/api/v1/raw/shop", b"", port=server.admin_port).status == 201
        as_operator("DELETE", "tenants/shop?nodes=delete")
        assert roles() == ["reader", "reader"]


def test_the_port_needs_the_clients_stores(tmp_path):
    config = admin.admin_config(harness.free_port(), zabd__admin__teamPort=harness.free_port())
    with pytest.raises(harness.ServerFailed, match="teamPort needs ssl.keyStore.location and ssl.trustStore.location"):
        harness.zabd(tmp_path, config).start()


def test_the_port_moves_in_a_hot_restart(tmp_path, certificates):
    team = Team(certificates, "mover")
    with admin_server(tmp_path, team_settings(certificates)) as server:
        server.replace()
        assert team.get(server, "whoami")["user"] == team.identity


# --- locks and sessions ----------------------------------------------------------------------------------------------

def test_a_team_sees_who_holds_its_lock_and_who_waits(members, new_team):
    team, neighbour = new_team("write"), new_team()
    with team.session(members[1]) as holder, team.session(members[2]) as waiter, \
            neighbour.session(members[1]) as other:
        for session in (holder, waiter):
            contend(session, f"{team.top}/job")
        contend(other, f"{neighbour.top}/job")
        contend(other, "/outside")
        (lock,) = printed_json(team, members[0], "locks")["locks"]
    assert lock["path"] == f"{team.top}/job"
    assert [(one["session"], one["server"]) for one in lock["holders"] + lock["waiting"]] == \
        [(holder.id, 2), (waiter.id, 3)]
    assert team.zabctl(members[0], "locks", "/outside")[0] == NOT_ALLOWED


def test_a_team_need_not_be_able_to_list_the_nodes_above_its_subtree(member, new_team):
    closed = [{"scheme": "ip", "id": "192.0.2.1", "perms": "r"}, {"scheme": "world", "id": "anyone", "perms": "c"}]
    assert member.http("POST", "/api/v1/tree/closed", body={"acl": closed}).status == 201
    team = new_team(above="/closed")
    with team.session(member) as session:
        node = contend(session, f"{team.top}/job")
        assert [lock["holders"][0]["path"] for lock in team.get(member, "locks")["locks"]] == [node]
        assert team.get(member, f"sessions/{session.id}")["ephemerals_paths"] == [node]


def test_a_team_sees_its_sessions_and_nothing_of_their_other_paths(members, new_team, certificates):
    team, neighbour = new_team(), new_team()
    guest = Team(certificates, "guest")
    set_tenant(members[0], team.name, f"manage={team.identity}", f"write={guest.identity}", "read=ip:127.0.0.0/8")
    for member in members:
        zxid_now(member)
    with team.session(members[1]) as idle, guest.session(members[2]) as owner, \
            neighbour.session(members[1]) as watcher, neighbour.session(members[2]) as foreign:
        node = contend(owner, f"{team.top}/job")
        contend(owner, "/outside")
        set_tenant(members[0], team.name, f"manage={team.identity}", "read=ip:127.0.0.0/8")
        watch(watcher, f"{team.top}/job")
        for session in (watcher, foreign):
            contend(session, f"{neighbour.top}/job")
            watch(session, neighbour.top)
            watch(session, "/outside")

        listed = printed_json(team, members[0], "sessions")
        assert {one["id"]: (one["ephemerals"], one["watches"]) for one in listed["sessions"]} == \
            {idle.id: (0, 0), owner.id: (1, 0), watcher.id: (0, 1)}
        assert listed["total"] == 3
        first = team.get(members[0], "sessions?limit=2")
        paged = first["sessions"] + team.get(members[0], f"sessions?cursor={first['next']}")["sessions"]
        assert [one["id"] for one in paged] == [one["id"] for one in listed["sessions"]]

        shown = [printed_json(team, members[0], "session", "show", session.id) for session in (owner, watcher)]
        assert [(one["ephemerals_paths"], [entry["path"] for entry in one["watches_list"]]) for one in shown] == \
            [([node], []), ([], [f"{team.top}/job"])]
        assert refusal(team.http(members[0], "GET", f"/api/v1/sessions/{foreign.id}")) == (404, "NotFound")
        assert team.zabctl(members[0], "session", "close", idle.id)[0] == NOT_ALLOWED


def test_the_grant_write_is_enough_for_a_lock_over_http_and_a_neighbour_cannot_release_it(member, new_team):
    team, neighbour = new_team("write"), new_team()
    own, other = ({"X-Zabd-Session": who.http(member, "POST", "/api/v1/sessions").json()["secret"]}
                  for who in (team, neighbour))
    lock = f"/api/v1/locks{team.top}/job"
    grant = team.http(member, "POST", lock, headers=own).json()
    release = f"{lock}?token={grant['fencing_token']}"
    assert neighbour.http(member, "DELETE", release, headers=other).json()["released"] is False
    for secret in (other, own):
        assert refusal(neighbour.http(member, "POST", lock, headers=secret)) == (403, "NoAuth")
    assert refusal(neighbour.http(member, "DELETE", release, headers=own)) == (403, "NoAuth")
    assert team.http(member, "POST", lock, headers=own).json() == grant
    assert team.http(member, "DELETE", release, headers=own).json()["released"]


# --- audit records and the past --------------------------------------------------------------------------------------

def test_a_team_gets_yesterdays_value_back(members, new_team):
    team, member = new_team(), members[2]
    node = f"{team.top}/price"
    assert team.zabctl(members[1], "create", node, "right")[0] == 0
    then = zxid_now(member)
    assert team.zabctl(members[1], "set", node, "wrong")[0] == 0
    zxid_now(member)
    assert team.zabctl(member, "at", then, "get", node)[1].endswith("right\n")
    eventually(lambda: [change["user"] for change in team.get(member, f"changelog{node}")["changes"]
                        if team.identity in (change["user"] or "")][1:])
    assert "setData" in team.zabctl(member, "history", node)[1]
    code, printed = team.zabctl(member, "undo", team.top, "--to", then, "--yes")
    assert code == 0, printed
    assert team.http(member, "GET", f"/api/v1/raw{node}").text == "right"

    assert team.http(member, "DELETE", f"/api/v1/tree{team.top}?recursive=true").status == 200
    assert team.http(member, "POST", f"/api/v1/undo{team.top}", {"to": then}).status == 200
    assert team.http(member, "GET", f"/api/v1/raw{node}").text == "right"
    assert team.zabctl(member, "at", then, "ls", "/")[0] == NOT_ALLOWED


def test_the_grant_write_gives_neither_audit_records_nor_the_past(member, new_team):
    team = new_team("write")
    for method, route in (("GET", "audit?path="), ("GET", "past"), ("GET", "changelog"), ("POST", "undo")):
        assert refusal(team.http(member, method, f"/api/v1/{route}{team.top}")) == (403, "Forbidden")


def test_the_past_has_nothing_of_the_nodes_above_the_subtree(member, new_team):
    put(member, "/above", "a secret")
    team = new_team(above="/above")
    target = f"/api/v1/past{team.top}?binary=true&at={zxid_now(member)}"
    assert b"a secret" in member.http("GET", target).body
    answer = team.http(member, "GET", target)
    assert team.top.encode() in answer.body and b"a secret" not in answer.body


def test_nothing_of_a_former_tenant_is_shown(members, new_team, certificates):
    former, member = new_team(), members[0]
    assert former.http(members[1], "PUT", f"/api/v1/raw{former.top}/secret", b"secret").status == 201
    assert former.http(members[1], "POST", f"/api/v1/tree{former.top}/secret", {}).status == 409
    zxids = [zxid_now(member)]
    for path in (f"tenants/{former.name}?nodes=leave-open", f"tree{former.top}/secret?version=-1"):
        assert member.http("DELETE", f"/api/v1/{path}").status == 200
        zxids.append(zxid_now(member))
    team = Team(certificates, "successor")
    set_tenant(member, team.name, f"manage={team.identity}", subtree=former.top)
    assert team.http(members[1], "PUT", f"/api/v1/raw{former.top}/own", b"").status == 201
    assert team.http(members[1], "POST", f"/api/v1/tree{former.top}/own", {}).status == 409
    zxid_now(member)

    for zxid in zxids:
        for answer in (team.http(member, "GET", f"/api/v1/past{former.top}?at={zxid}"),
                       team.http(member, "POST", f"/api/v1/undo{former.top}", {"to": zxid})):
            assert answer.status == 400 and "the tenant was added at" in answer.text
    for route in (f"past{former.top}", f"changelog{former.top}?since=1h"):
        assert [change["path"] for change in team.get(member, route)["changes"]] == [f"{former.top}/own"]

    def records():
        found = team.get(member, "audit?servers=all")["records"]
        return any(record["error"] == "NodeExists" for record in found) and found
    assert {(record["path"], record["server"]) for record in eventually(records)} == {(f"{former.top}/own", 2)}


# --- changed grants --------------------------------------------------------------------------------------------------

def test_waits_and_streams_end_when_the_grant_is_revoked(member, new_team):
    team = new_team("read")
    position = team.get(member, f"changes{team.top}")["position"]
    after = f"after={zxid_now(member)}"
    with team.asking(member, f"raw{team.top}?{after}") as of_node, \
            team.asking(member, f"tree{team.top}?size=true&{after}") as of_subtree, \
            team.asking(member, f"changes{team.top}?after={position}") as of_changes, \
            team.asking(member, f"changes{team.top}", STREAM) as changes, \
            team.asking(member, f"events?path={team.top}") as names:
        await_waiting(member, 5)

        def shut_out():
            answer = member.http("POST", f"/api/v1/tenants/{team.name}", body={"revoke": [team.identity]})
            assert refusal(answer) == (409, "Unconfirmed")
            return [(one["session"], team.identity in one["identities"]) for one in answer.json()["clients"]]

        eventually(lambda: shut_out() == [("0x0", True)] * 5)
        set_tenant(member, team.name)
        put(member, team.top, "later")
        for poll in (of_node, of_subtree, of_changes):
            answer = poll.getresponse()
            assert (answer.status, json.load(answer)["error"]["code"]) == (403, "NoAuth")
        for stream in (changes, names):
            *before, (name, data) = events(stream.getresponse())
            assert (name, data["error"]["code"]) == ("end", "NoAuth")
            assert {name for name, _ in before} <= {"position", "role"}


def test_a_stream_is_silent_about_a_foreign_node_until_a_grant_comes(member, new_team):
    team, other = new_team(), new_team()
    with team.asking(member, f"events?path={team.top}&path={other.top}/node") as connection:
        response = connection.getresponse()
        assert response.getheader("X-Zabd-Hidden-By-Acls") == "true"
        nodes = (data for name, data in events(response) if name != "role")
        for path in (f"{other.top}/node", team.top):
            put(member, path, "new")
        assert next(nodes)["path"] == team.top

        set_tenant(member, other.name, f"read={team.identity}")
        put(member, f"{other.top}/node", "newer")
        assert next(nodes)["path"] == f"{other.top}/node"


def test_a_feed_above_a_tenant_is_told_to_read_again(member, new_team):
    team, other = new_team(), new_team()
    position = team.get(member, "changes/")["position"]
    set_tenant(member, other.name, f"read={team.identity}")
    transactions = team.get(member, f"changes/?after={position}")["transactions"]
    assert [change["type"] for one in transactions for change in one["changes"]] == ["read_again"]
