"""`zabctl tenant` and `zabctl can`, and their routes. Most run both ways: at the client port, and through HTTP."""

import contextlib
import itertools
import json
import os
import pty
import subprocess
import threading

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError, NoNodeError
from kazoo.security import make_acl

import harness
import releases
import secured
import wire
from admin import OPERATOR, READER, admin_server
from admin_ensemble import AdminEnsemble
from admin_tree import digest
from changing import as_super
from mixed import SETTINGS
from test_zabctl import FAILED, NO_NODE, NODE_EXISTS, NOT_ALLOWED, NOT_EMPTY, OK, PATIENT, USAGE, Answer, binary
from waiting import SECONDS, eventually
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

RECORDS = "/zookeeper/zabd_tenants"
SUPER = ("--auth", "digest:super:secret")
NAMES = (f"team{number}" for number in itertools.count())


def identity(user):
    return "digest:" + digest(f"{user}:{user}")


def login(user):
    return ("--auth", f"digest:{user}:{user}")


GRANTS = ("--manage", identity("ann"), "--write", identity("ben"), "--read", identity("cat"))


def zabctl(address, *options, after=(), **variables):
    def run(*words, code=OK, stdin=subprocess.DEVNULL):
        done = subprocess.run([binary(), "--server", address, *PATIENT, *map(str, (*options, *words, *after))],
                              stdin=stdin, capture_output=True, timeout=2 * SECONDS, env={**os.environ, **variables})
        assert done.returncode == code, (words, done.stdout, done.stderr)
        return Answer(done)
    return run


def operator_of(server, way):
    if way == "client port":
        return zabctl(server.address, *SUPER)
    return zabctl(server.address, after=("--http", f"127.0.0.1:{server.admin_port}"), ZABD_TOKEN=OPERATOR)


@contextlib.contextmanager
def kazoo(server, user=None):
    password = "secret" if user == "super" else user
    logins = [("digest", f"{user}:{password}")] if user else None
    client = KazooClient(server.address, timeout=SECONDS, auth_data=logins)
    client.start(SECONDS)
    try:
        yield client
    finally:
        client.stop()
        client.close()


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    with AdminEnsemble(tmp_path_factory.mktemp("ensemble"), config=SETTINGS) as running:
        running.await_all_in()
        yield running


@pytest.fixture(scope="module")
def server(ensemble):
    """A follower."""
    return ensemble.admin(ensemble.followers()[0])


@pytest.fixture(scope="module")
def root(server):
    with kazoo(server, "super") as client:
        yield client


@pytest.fixture(params=["client port", "HTTP"])
def way(request):
    return request.param


@pytest.fixture
def operator(server, way):
    return operator_of(server, way)


@pytest.fixture
def name():
    return next(NAMES)


def exists(client, path):
    client.sync("/")
    return client.exists(path) is not None


def is_closed(server, path):
    with kazoo(server, "neighbour") as neighbour:
        neighbour.sync("/")
        try:
            neighbour.exists(path)
        except NoAuthError:
            return True
    return False


# --- add ---

def test_add_is_repeatable_and_changes_no_other_record(operator, server, root, name):
    root.create(f"/{name}-above", acl=[make_acl("world", "anyone", read=True)])
    top = f"/{name}-above/missing/top"
    words = ("tenant", "add", name, "--subtree", top, "--quota-bytes", "100MiB", "--requests", "1000")
    added = operator("--json", *words, *GRANTS).json
    assert (added["changed"], added["usage"]["nodes"], added["limits"]["quota_bytes"]) == (True, 1, 100 << 20)
    assert root.get_acls(top)[0] == [make_acl("world", "anyone", all=True)]
    assert root.get_acls(f"/{name}-above/missing")[0] == [make_acl("world", "anyone", read=True)]
    assert is_closed(server, top)
    with kazoo(server, "ben") as ben:
        ben.create(top + "/a")

    assert operator("--json", *words, *GRANTS).json["changed"] is False
    assert "tenant change" in operator(*words, *GRANTS[:2], code=NODE_EXISTS).err
    assert root.exists(f"{RECORDS}/{name}").version == 0
    root.delete(top, recursive=True)
    assert operator("--json", *words, *GRANTS).json["changed"] and exists(root, top)


def test_a_refused_record_has_its_reason_and_writes_nothing(operator, root, name):
    operator("tenant", "add", name, *GRANTS)
    before = root.get_children(RECORDS), root.get_children("/"), root.get(f"{RECORDS}/{name}")
    for words, reason in (
            (("add", "inner", "--subtree", f"/{name}/a", *GRANTS), f"overlaps /{name} of the tenant {name}"),
            (("add", "zookeeper", *GRANTS), "zabctl: a tenant's subtree cannot be / or in /zookeeper"),
            (("add", "new", "--subtree", "/teams/a/", *GRANTS), "remove the / at its end"),
            *((("add", "new", *GRANTS, "--read", "x509:" + subject), "such as x509:CN=reports")
              for subject in ("cn=a", "/CN=a", "CN=", "a", "CN=a, O=b", "CN=a ,O=b", "CN= a", "CN=a,", "CN=a\\",
                              "CN=a,emailAddress=a@b")),
            *((("change", name, "--read", one + ":r"), "no permissions at its end: remove ':r'")
              for one in ("x509:CN=a", "sasl:a", "ip:10.0.0.1", "world:anyone", "token:reader", identity("cat"))),
            (("add", "a/b", *GRANTS), "is not a name"),
            (("add", "new"), "no mTLS, so no client could be x509:CN=new: name the team with --manage"),
            (("add", "new", "--manage", "digest:ann:password"), "with the hash and not the password"),
            (("add", "new", *GRANTS, "--quota-bytes", "100MB"), "100MiB"),
            (("add", "new", *GRANTS, "--quota-bytes", "16777216TiB"), "is not a size"),
            (("add", "new", *GRANTS, "--requests", "0"), "requests"),
            (("change", name, "--subtree", "/elsewhere"), "its subtree cannot change"),
            (("change", name, "--revoke", "digest:nobody"), "has no grant")):
        assert reason in operator("tenant", *words, code=USAGE).err
    for action in ("show", "remove"):
        operator("tenant", action, "none", code=NO_NODE)
    operator("tenant", "change", "none", "--requests", "1", code=NO_NODE)
    assert (root.get_children(RECORDS), root.get_children("/"), root.get(f"{RECORDS}/{name}")) == before


def test_by_default_the_certificate_of_that_name_manages_the_subtree(tmp_path):
    certificates = secured.Certificates(tmp_path)
    billing = certificates.authority.issue("billing")
    with harness.zabd(tmp_path / "server", {**SETTINGS, **secured.secure_settings(certificates)}) as server:
        assert "zabd init --client billing" in zabctl(server.address, *SUPER)("tenant", "add", "billing").out
        team = zabctl(f"localhost:{secured.secure_port(server)}", "--tls-ca", certificates.authority.certificate,
                      "--tls-cert", billing.pem)
        team("create", "/billing/a", "data")
        assert team("--json", "tenant", "show", "billing").json["grants"] == [
            {"identity": "x509:CN=billing", "level": "manage"}]
        assert is_closed(server, "/billing/a")
        assert team("--json", "tenant", "show").json["name"] == "billing"

        operator = zabctl(server.address, *SUPER)
        for _ in range(2):
            assert "managed by x509:CN=pay" in operator("tenant", "add", "pay", "--read", "x509:CN=billing").out
        assert "Nobody but operators manages it" in operator("tenant", "add", "a", "--write", "x509:CN=b").out
        assert "or may write" in operator("tenant", "add", "c", "--read", "x509:CN=c").out
        assert "2 tenants" in team("tenant", "show", code=USAGE).err


def test_every_spelling_of_an_identity_gets_its_grant(operator, name):
    ids = [r"x509:CN=role\=pay,O=Shop \#1", "x509:UID=7+CN=app,DC=a", r"x509:CN=\ a\, b\ ,STREET=c", "ip:fe80::a",
           "x509:1.2.840.113549.1.9.1=#1603614062,CN=host:1", "sasl:ward"]
    added = operator("--json", "tenant", "add", name, *(word for one in ids for word in ("--read", one))).json
    assert [grant["identity"] for grant in added["grants"]] == ids


def test_a_development_server_needs_no_credentials(tmp_path):
    with admin_server(tmp_path, tokens=False) as server:
        own = zabctl(server.address)
        own("tenant", "add", "team", *GRANTS)
        zabctl(server.address, *login("ann"))("tenant", "change", "team", "--watches", "5")
        assert [one["name"] for one in own("--json", "tenant").json] == ["team"]
        assert own("--json", "tenant", "show", "team").json["limits"]["watches"] == 5
        own("can", "read", "/team", code=NOT_ALLOWED)
        own("can", "read", "/team", "--as", "digest:cat")
        own("tenant", "remove", "team")
        assert own("--json", "tenant", "list").json == []


@pytest.mark.parametrize("kind", [pytest.param("zookeeper", marks=pytest.mark.full), releases.previous()])
def test_an_older_server_gets_no_record(tmp_path, kind):
    made = harness.zookeeper(tmp_path, SETTINGS) if kind == "zookeeper" else admin_server(tmp_path, SETTINGS)
    if kind != "zookeeper":
        made.use_program(releases.program_of(kind))
    with made, kazoo(made, "super") as root:
        for way in ("client port", "HTTP")[:1 if kind == "zookeeper" else 2]:
            for words in (("tenant", "add", "team", *GRANTS), ("tenant", "list"), ("tenant", "remove", "team"),
                          ("can", "read", "/")):
                assert "needs zabd 0.7.0" in operator_of(made, way)(*words, code=FAILED).err
        assert not exists(root, RECORDS) and not exists(root, "/team")


@pytest.mark.parametrize("release", [releases.previous()])
def test_an_older_member_is_named(tmp_path, release):
    ensemble = AdminEnsemble(tmp_path, config=SETTINGS)
    ensemble[3].use_program(releases.program_of(release))
    with ensemble:
        ensemble.await_all_in()
        for number, way in ((1, "client port"), (2, "HTTP")):
            operator = operator_of(ensemble.admin(number), way)
            assert "server=3" in operator("tenant", "add", "a", *GRANTS, code=FAILED).err
        with kazoo(ensemble[1], "super") as root:
            assert not exists(root, RECORDS) and not exists(root, "/a")


# --- who is shut out ---

def test_the_clients_of_all_members_that_would_be_shut_out_are_listed(operator, ensemble, server, root, name):
    top = root.create(f"/{name}")
    root.create(f"/{name}-other")
    words = ("tenant", "add", name, *GRANTS)
    with contextlib.ExitStack() as stack:
        users = ("holder", "watcher", None, "ann", "cat", "cat", "other")
        clients = [stack.enter_context(kazoo(ensemble[1 + at % 3], user)) for at, user in enumerate(users)]
        holder, watcher, anonymous, manager, reader, writing_reader, other = clients
        holder.create(top + "/lock", ephemeral=True)
        for client in clients:
            client.sync("/")
        watcher.get_children(top, watch=lambda event: None)
        anonymous.get_children(top)
        manager.set(top, b"")
        reader.get(top)
        writing_reader.set(top, b"")
        for number in range(50):
            other.create(f"/{name}-other/{number}", ephemeral=True)

        refused = operator("--json", *words, code=FAILED)
        assert "4 connected clients would lose access" in refused.err and "--yes" in refused.err
        listed = {int(one["session"], 16): (one["server"], one["identities"][1:], one["keeps"], one["ephemerals"],
                                            one["watches"], one["written_ms_ago"] is not None)
                  for one in refused.json["clients"]}
        assert listed == {holder.client_id[0]: (1, ["digest:holder"], None, 1, 0, True),
                          watcher.client_id[0]: (2, ["digest:watcher"], None, 0, 1, False),
                          anonymous.client_id[0]: (3, [], None, 0, 0, False),
                          writing_reader.client_id[0]: (3, ["digest:cat"], "read", 0, 0, True)}
        assert hex(holder.client_id[0]) in operator(*words, code=FAILED).out
        assert not exists(root, f"{RECORDS}/{name}")
        operator(*words, "--yes")
        assert is_closed(server, top)

        operator("tenant", "change", name, "--revoke", "digest:ben", "--watches", "9")
        lowered = operator("--json", "tenant", "change", name, "--read", identity("ann"), code=FAILED).json
        assert [int(one["session"], 16) for one in lowered["clients"]] == [manager.client_id[0]]
        operator("tenant", "change", name, "--revoke", "digest:cat", "--yes")
        reader.sync("/")
        with pytest.raises(NoAuthError):
            reader.get(top)


@pytest.mark.parametrize("answer, code", [("yes", OK), ("", FAILED)])
def test_a_terminal_is_asked(operator, server, root, name, answer, code):
    root.create(f"/{name}")
    keyboard, terminal = pty.openpty()
    with kazoo(server) as user, open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb") as lines:
        user.get(f"/{name}")
        keys.write(f"{answer}\n".encode())
        assert "Type yes" in operator("tenant", "add", name, *GRANTS, code=code, stdin=lines).err
    assert exists(root, f"{RECORDS}/{name}") == (code == OK)


def test_nobody_shut_out_is_no_question_and_a_closed_acl_is_named(operator, server, root, name):
    root.create(f"/{name}", acl=[make_acl("digest", digest("ann:ann"), all=True)])
    with kazoo(server, "ann") as ann:
        ann.create(f"/{name}/a", ephemeral=True)
        warnings = operator("tenant", "add", name, *GRANTS, "--quota-nodes", "1").err
    assert "keeps digest:ben out" in warnings and "digest:ann" not in warnings and "over the quota" in warnings


def test_a_member_that_does_not_answer_needs_a_confirmation(tmp_path):
    with AdminEnsemble(tmp_path, config=SETTINGS) as ensemble:
        leader = ensemble.await_all_in()
        server, lost = ensemble.admin(leader), ensemble.others(leader)[0]
        operator_of(server, "client port")("tenant", "add", "first", *GRANTS)
        ensemble.kill(lost)
        for way, name in (("client port", "one"), ("HTTP", "two")):
            zabctl(server.address)("create", f"/{name}")
            operator = operator_of(server, way)
            assert f"server {lost} are missing" in operator("tenant", "add", name, *GRANTS, code=FAILED).err
            operator("tenant", "add", name, *GRANTS, "--yes")
            assert [one["server"] for one in operator("--json", "tenant", "show", name).json["missing"]] == [lost]
            assert "applied" not in operator("tenant", "show", name).err


# --- list, show and change ---

def test_show_has_the_usage_of_each_member(operator, ensemble, name):
    operator("tenant", "add", name, *GRANTS, "--quota-bytes", "1KiB", "--sessions", "7")
    with kazoo(ensemble[1], "ben") as ben, kazoo(ensemble[2], "cat") as cat, kazoo(ensemble[3], "other") as other:
        ben.create(f"/{name}/a", b"12345", ephemeral=True)
        cat.sync("/")
        cat.get(f"/{name}/a", watch=lambda event: None)
        other.get("/", watch=lambda event: None)
        shown = operator("--json", "tenant", "show", name).json
        text = [line.split() for line in operator("tenant", "show", name).out.splitlines()]
    assert shown["usage"] == {"nodes": 2, "bytes": 5, "ephemerals": 1}
    assert [(one["server"], one["sessions"], one["watches"]) for one in shown["members"]] == [
        (1, 1, 0), (2, 0, 1), (3, 0, 0)]
    assert all(one["requests"] > 0 and one["bytes"] > 0 for one in shown["members"][:2])
    assert ["bytes", "1KiB", "5"] in text and ["sessions", "7", "1", "0", "0"] in text


def test_a_team_sees_only_its_own_tenants_and_nobody_sees_a_hash(operator, server, name):
    seen = [operator("--json", "tenant", "add", name, "--manage", identity(name), "--read", identity(f"{name}r")).out,
            operator("--json", "tenant", "add", f"{name}b", "--read", "token:reader", *GRANTS).out,
            operator("--json", "tenant", "list").out, operator("tenant", "show", name).out,
            server.http("GET", "/api/v1/top?limit=1000").text]
    manager, reader, neighbour = (zabctl(server.address, *login(user)) for user in (name, f"{name}r", "neighbour"))
    for team in (manager, reader):
        assert [(one["name"], one["subtree"]) for one in team("--json", "tenant").json] == [(name, f"/{name}")]
        seen.append(team("--json", "tenant", "show", name).out)
        assert len(json.loads(seen[-1])["members"]) == 3
        for words in (("change", name, "--requests", "9"), ("remove", name), ("add", "new", *GRANTS)):
            assert "only operators" in team("tenant", *words, code=NOT_ALLOWED).err
    assert "grants" in json.loads(seen[-2]) and "grants" not in json.loads(seen[-1])
    assert neighbour("--json", "tenant", "list").json == []
    neighbour("tenant", "show", name, code=NOT_ALLOWED)
    listed = [one["name"] for one in server.get("/api/v1/tenants", READER)[1]["tenants"]]
    assert f"{name}b" in listed and name not in listed
    assert server.get(f"/api/v1/tenants/{name}", READER)[0] == 403
    secret = identity(name).rpartition(":")[2]
    assert [text for text in seen if secret in text or secret.encode().hex() in text] == []


def test_a_long_list_comes_in_pages(tmp_path):
    names = [f"t{number:04}" for number in range(1234)]
    with admin_server(tmp_path, SETTINGS) as server, as_super(server) as link:
        link.result(Op.MULTI, wire.multi([(Op.CREATE, wire.create(RECORDS))] + [
            (Op.CREATE, wire.create(f"{RECORDS}/{name}", f"subtree=/{name}".encode())) for name in names]))
        for way in ("client port", "HTTP"):
            assert [one["name"] for one in operator_of(server, way)("--json", "tenant", "list").json] == names


def test_concurrent_changes_all_count(operator, name):
    operator("tenant", "add", name, *GRANTS, "--requests", "5")
    changes = [threading.Thread(target=operator, args=("tenant", "change", name, "--read", f"ip:10.0.0.{number}"))
               for number in range(6)]
    for change in changes:
        change.start()
    for change in changes:
        change.join()
    changed = operator("--json", "tenant", "change", name, "--requests", "none").json
    assert len(changed["grants"]) == 3 + 6 and changed["limits"]["requests"] is None


# --- remove ---

@pytest.mark.parametrize("content", ["data", "child"])
def test_remove_opens_nodes_only_on_request(operator, server, root, name, content):
    top = f"/{name}"
    operator("tenant", "add", name, *GRANTS)
    root.set(top, b"secret") if content == "data" else root.create(top + "/a")
    assert "--leave-open" in operator("tenant", "remove", name, code=NOT_EMPTY).err
    slip = zabctl(server.address, *SUPER)
    for words in (("delete",), ("deleteall",), ("multi", "delete")):
        slip(*words, f"{RECORDS}/{name}", code=NOT_EMPTY)
    slip("deleteall", "--children", RECORDS, code=NOT_EMPTY)
    assert is_closed(server, top)
    assert operator("--json", "tenant", "remove", name, "--leave-open").json["left_open"]
    assert exists(root, top) and not is_closed(server, top)


def test_an_empty_or_missing_top_goes_with_its_tenant(operator, root, name):
    for deleted in (1, 0):
        operator("tenant", "add", name, *GRANTS)
        if not deleted:
            root.delete(f"/{name}")
        assert operator("--json", "tenant", "remove", name).json["deleted"] == deleted
        assert not exists(root, f"/{name}") and not exists(root, f"{RECORDS}/{name}")


def test_no_write_of_the_team_survives_the_deletion_of_its_nodes(operator, server, root, name):
    root.create(f"/{name}", acl=[make_acl("world", "anyone", read=True)])
    top = f"/{name}/top"
    operator("tenant", "add", name, "--subtree", top, *GRANTS)
    removed = threading.Event()

    def write(ben):
        while not removed.is_set():
            with contextlib.suppress(NoAuthError, NoNodeError):
                ben.create(top + "/n", sequence=True, makepath=True)

    with kazoo(server, "ben") as ben:
        writer = threading.Thread(target=write, args=(ben,))
        writer.start()
        try:
            eventually(lambda: root.exists(top).numChildren > 20)
            assert operator("--json", "tenant", "remove", name, "--delete-nodes").json["deleted"] > 20
        finally:
            removed.set()
            writer.join()
    assert not exists(root, top) and not exists(root, f"{RECORDS}/{name}")


# --- refusals ---

def test_a_refusal_names_the_tenant_only_if_it_decides(server, root, name, tmp_path):
    top, file = f"/{name}", tmp_path / "export"
    operator_of(server, "client port")("tenant", "add", name, *GRANTS)
    root.create(top + "/a")
    root.create(top + "/closed", acl=[make_acl("digest", digest("ann:ann"), all=True)])
    file.write_text(zabctl(server.address, *SUPER)("export", top + "/a").out)
    reads = [(verb, top + "/a") for verb in ("get", "ls", "stat", "tree", "watch", "export", "getAcl", "du")]
    writes = [("create", top + "/b"), ("set", top + "/a", "x"), ("delete", top + "/a"), ("deleteall", top + "/a"),
              ("multi", "delete", top + "/a"), ("import", top + "/b", "-f", file), ("lock", top + "/a", "--", "true")]
    for user, level, commands in (("other", "read", reads + writes), ("cat", "write", writes),
                                  ("ben", "manage", [("setAcl", top, "world:anyone:r")])):
        for words in commands:
            said = zabctl(server.address, *login(user))(*words, code=NOT_ALLOWED).err
            assert f"the tenant {name} gives it no {level} grant" in said and "the ACL" not in said, (user, words)
    assert "no write grant" in zabctl(server.address + top, *login("cat"))("set", "/a", "x", code=NOT_ALLOWED).err
    ben = zabctl(server.address, *login("ben"))
    for words in (("get", top + "/closed"), ("create", top + "/closed/a")):
        assert f"the ACL of {top}/closed" in ben(*words, code=NOT_ALLOWED).err
    assert "no manage grant" in ben("can", "manage", top, code=NOT_ALLOWED).out


def test_a_tenants_limits_point_to_its_commands(server, name):
    operator, ben = operator_of(server, "client port"), zabctl(server.address, *login("ben"))
    operator("tenant", "add", name, *GRANTS, "--quota-nodes", "1")
    assert "`tenant show`" in ben("create", f"/{name}/a", code=FAILED).err
    assert f"`tenant change {name}`" in operator("setquota", "-N", "5", f"/{name}").err
    operator("tenant", "change", name, "--sessions", "1")
    with kazoo(server, "ben") as first:
        first.get(f"/{name}")
        second = subprocess.run([binary(), "--server", server.address, "--timeout", "2s", *login("ben"), "get", "/"],
                                capture_output=True, text=True, timeout=SECONDS)
    assert second.returncode != OK and "a limit on sessions" in second.stderr
    eventually(lambda: f"sessions of tenant {name} (zabctl tenant show {name})" in server.log_text())


# --- can ---

def test_can_agrees_with_the_operations(tmp_path):
    everything, only_read = [(31, "world", "anyone")], [(1, "world", "anyone")]
    of_ben = [(31, "digest", digest("ben:ben"))]
    nodes = {"/team/open": everything, "/team/read": only_read, "/team/ben": of_ben, "/out": everything,
             "/ro": only_read}
    with admin_server(tmp_path, SETTINGS) as server, as_super(server) as root:
        operator = operator_of(server, "client port")
        operator("tenant", "add", "team", *GRANTS)
        for path, acl in nodes.items():
            root.result(Op.CREATE, wire.create(path, acl=acl))
        root.result(Op.SET_ACL, wire.set_acl("/", only_read))
        outcomes = set()
        for user, path in itertools.product(("ann", "ben", "cat", "other"), ("/team", *nodes, f"{RECORDS}/team")):
            child = path + "/child"
            requests = {"read": (path, Op.GET_DATA, wire.get_data(path)),
                        "write": (path, Op.SET_DATA, wire.set_data(path, b"", 99)),
                        "admin": (path, Op.SET_ACL, wire.set_acl(path, everything, 99)),
                        "create": (child, Op.CREATE, wire.create(child)),
                        "delete": (child, Op.DELETE, wire.delete(child, 99))}
            own = zabctl(server.address, *login(user))
            with wire.open_session(server) as link:
                link.call(Op.AUTH, wire.auth("digest", f"{user}:{user}".encode()), wire.XID_AUTH)
                for operation, (target, op, body) in requests.items():
                    allowed = link.call(op, body).err != Err.NO_AUTH
                    root.call(Op.DELETE, wire.delete(child))
                    outcomes.add((operation, allowed))
                    said = own("can", operation, target, code=OK if allowed else NOT_ALLOWED).out
                    answer = server.get(f"/api/v1/can?operation={operation}&path={target}&as=digest:{user}")[1]
                    assert said == f"{'yes' if answer['allowed'] else 'no'}: {answer['rule']}\n"
        assert len(outcomes) == 10


def test_only_operators_and_managers_ask_about_others(operator, server, name):
    operator("tenant", "add", name, *GRANTS)
    question = ("can", "write", f"/{name}/a", "--as", "digest:cat")
    refusal = f"no: the tenant {name} gives it no write grant\n"
    manager = zabctl(server.address, *login("ann"))
    assert operator(*question, code=NOT_ALLOWED).out == manager(*question, code=NOT_ALLOWED).out == refusal
    assert operator("--json", *question, "--as", "digest:ben").json["allowed"] is True
    assert "super user" in operator("can", "write", f"/{name}", "--as", "digest:super").out
    operator("can", "read", "/", "--as", "cat", code=USAGE)
    manager("can", "read", "/", "--as", "digest:cat", code=FAILED)
    for user in ("ben", "neighbour"):
        assert "only operators" in zabctl(server.address, *login(user))(*question, code=FAILED).err
    assert zabctl(f"{server.address}/{name}", *login("cat"))("can", "write", "/a", code=NOT_ALLOWED).out == refusal
