"""A write that names no ACL opens nothing: through zabctl and HTTP, also where the server does not inherit ACLs."""

import json
import os
import subprocess

import pytest

import harness
import releases
import wire
from admin import admin_server
from admin_ensemble import AdminEnsemble
from admin_tree import Tree, basic, digest
from backups import session
from http_sessions import LONG_SESSIONS, Owner
from waiting import SECONDS, eventually
from wire import Err, Op

ANN, BEN, SUPER = "ann:secret", "ben:secret", "super:secret"
CONFIG = {"DigestAuthenticationProvider.superDigest": digest(SUPER)}
OPEN = "world:anyone:cdrwa"
OF_ANN, OF_BEN = (f"digest:{digest(user)}:cdrwa" for user in (ANN, BEN))
BEN_READS = f"digest:{digest(BEN)}:r"
CLOSED = [OF_ANN, BEN_READS]


class Zabctl:
    def __init__(self, server, user=None, chroot=""):
        self.command = [os.environ["ZABCTL_BINARY"], "--server", server.address + chroot, "--timeout", f"{SECONDS}s",
                        *(["--auth", f"digest:{user}"] if user else [])]

    def attempt(self, *words, text=""):
        return subprocess.run([*self.command, *map(str, words)], input=text, capture_output=True, text=True,
                              timeout=4 * SECONDS, check=False)

    def __call__(self, *words, text=""):
        done = self.attempt(*words, text=text)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def children(self, path):
        return [f"{path}/{name}" for name in json.loads(self("--json", "ls", path))]

    def acl(self, path):
        return json.loads(self("--json", "getAcl", path))


def acls_in(export):
    return {line["path"]: line["acl"] for line in map(json.loads, export.splitlines()) if "path" in line}


def acls(server, root):
    """Of the persistent nodes, by their paths below `root`."""
    return acls_in(Zabctl(server, SUPER)("export", root))


def lines(*nodes):
    return "".join(json.dumps(node) + "\n" for node in nodes)


@pytest.fixture(scope="module", params=["zabd", pytest.param("zookeeper", marks=pytest.mark.full), releases.previous()])
def server(request, tmp_path_factory):
    kind = "zookeeper" if request.param == "zookeeper" else "zabd"
    made = harness.server_of_kind(kind, tmp_path_factory.mktemp("server"), config=CONFIG)
    if request.param != kind:
        made.use_program(releases.program_of(request.param))
    made.inherits = request.param == "zabd"
    with made:
        yield made


@pytest.fixture
def ann(server):
    """The owner of /app, which ben may read."""
    Zabctl(server, ANN)("create", "/app", "", ",".join(CLOSED))
    yield Zabctl(server, ANN)
    for path in ("/app", "/open"):
        Zabctl(server, SUPER).attempt("deleteall", path)


# --- zabctl ---

def test_creates_and_their_parents_inherit(server, ann):
    ann("create", "/app/plain", "x")
    ann("create", "-s", "/app/numbered-", "x")
    ann("create", "-p", "/app/a/b/c", "x")
    ann("multi", "-f", "-", text="create /app/m x\ncreate /app/m/n x\n")
    Zabctl(server, ANN, "/app/chroot")("create", "-p", "/d/e", "x")
    found = acls(server, "/app")
    assert len(found) == 11 and all(acl == CLOSED for acl in found.values()), found


def test_a_named_acl_also_protects_created_parents_but_opens_none(server, ann):
    ann("create", "-p", "/open/a/b", "x", OF_ANN)
    assert acls(server, "/open") == {"": [OF_ANN], "/a": [OF_ANN], "/a/b": [OF_ANN]}
    ann("create", "-p", "/app/a/b", "x", OPEN)
    assert acls(server, "/app") == {"": CLOSED, "/a": CLOSED, "/a/b": [OPEN]}


@pytest.mark.parametrize("job", (("lock", "/app/x/job"), ("register", "/app/x/job", "--port", 80)),
                         ids=lambda job: job[0])
def test_the_nodes_of_a_job_inherit(server, ann, job):
    with subprocess.Popen([*ann.command, *map(str, job), "--", "cat"], stdin=subprocess.PIPE):
        eventually(lambda: ann.attempt("ls", "/app/x/job").returncode == 0 and ann.children("/app/x/job"))
        nodes = ["/app/x", "/app/x/job", *ann.children("/app/x/job")]
        assert [ann.acl(path) for path in nodes] == [CLOSED] * len(nodes)


def test_an_import_gives_lines_without_an_acl_that_of_their_parent(server, ann):
    ann("import", "/app/a/b", text=lines({"path": ""}, {"path": "/own", "acl": [OF_ANN]}, {"path": "/own/x"},
                                         {"path": "/keeper", "acl": []}, {"path": "/public", "acl": [OPEN]}))
    expected = {"": CLOSED, "/b": CLOSED, "/b/own": [OF_ANN], "/b/own/x": [OF_ANN], "/b/keeper": CLOSED,
                "/b/public": [OPEN]}
    assert acls(server, "/app/a") == expected
    ann("import", "/app/a/b", "--existing", "overwrite",
        text=lines({"path": "", "data": "x"}, {"path": "/own", "data": "x"}))
    assert acls(server, "/app/a") == expected


def test_an_export_names_open_acls_so_that_an_import_keeps_them(server, ann):
    ann("create", "/app/public", "x", OPEN)
    ann("import", "/open", text=ann("export", "/app"))
    assert acls(server, "/open") == {"": CLOSED, "/public": [OPEN]}


@pytest.mark.parametrize("command", ("import", "cp"))
def test_inherited_acls_may_exceed_a_transaction(server, ann, command):
    long_acl = [OF_ANN, *(f"digest:{digest(f'user{n}:x')}:r" for n in range(20))]
    ann("setAcl", "/app", ",".join(long_acl))
    export = lines({"path": ""}, *({"path": f"/{n}"} for n in range(3000)))
    if command == "cp":
        ann("import", "/open", text=export)
    ann(*(("cp", "/open", "/app/many") if command == "cp" else ("import", "/app/many")), text=export)
    assert list(acls(server, "/app/many").values()) == [long_acl] * 3001


@pytest.mark.parametrize("command", (("cp",), ("mv",), ("mv", "--in-parts")), ids=("cp", "mv", "parts"))
def test_copies_of_nodes_without_protection_get_that_of_their_place(server, ann, command):
    data = "x" * (600_000 if "--in-parts" in command else 1)
    ann("import", "/open", text=lines({"path": ""}, {"path": "/a", "data": data}, {"path": "/a/b", "data": data},
                                      {"path": "/own", "acl": [OF_ANN]}, {"path": "/own/public", "acl": [OPEN]},
                                      {"path": "/opened"}))
    ann("setAcl", "/open/opened", OPEN)
    ann(*command, "/open", "/app/copy")
    assert acls(server, "/app/copy") == {"": CLOSED, "/a": CLOSED, "/a/b": CLOSED, "/own": [OF_ANN],
                                         "/own/public": [OPEN], "/opened": [OPEN]}


def test_apply_creates_protected_nodes(server, ann, tmp_path):
    (tmp_path / "db").mkdir()
    (tmp_path / "db/password").write_text("x")
    ann("apply", tmp_path, "/app/a/b")
    assert acls(server, "/app/a") == dict.fromkeys(("", "/b", "/b/db", "/b/db/password"), CLOSED)


@pytest.mark.parametrize("permissions", ("cdrw", "c"))
def test_an_acl_that_the_creator_cannot_see_is_never_replaced_by_an_open_one(server, ann, permissions):
    limited = f"digest:{digest(BEN)}:{permissions}"
    ann("setAcl", "/app", f"{OF_ANN},{limited}")
    Zabctl(server, BEN)("create", "-p", "/app/a/b", "x")
    expected = [OF_ANN, limited, OF_BEN] if server.inherits else [OF_BEN]
    assert acls(server, "/app/a") == {"": expected, "/b": expected}


def test_refusals_keep_their_errors(server, ann):
    for who, path, code in ((None, "/app/x", 9), (BEN, "/app/x", 9), (ANN, "/app/missing/x", 5), (ANN, "/app", 6)):
        assert Zabctl(server, who).attempt("create", path, "x").returncode == code, (who, path)


def test_a_caller_without_an_identity_creates_where_everybody_may(server, ann):
    ann("setAcl", "/app", "world:anyone:cr")
    Zabctl(server)("create", "-p", "/app/a/b", "x")
    assert acls(server, "/app/a") == {"": ["world:anyone:cr"], "/b": ["world:anyone:cr"]}


# --- the offline import ---

@pytest.mark.usefixtures("only_zabd")
def test_an_offline_import_opens_neither_parents_nor_lines_without_an_acl(tmp_path):
    (tmp_path / "export").write_text(lines({"path": "", "acl": CLOSED}, {"path": "/a"},
                                           {"path": "/public", "acl": [OPEN]}, {"path": "/a/b"}, {"path": "/public/c"}))
    imported = harness.zabd(tmp_path / "server", config=CONFIG)
    harness.run(harness.zabd_binary(), "import", "--tree", tmp_path / "export", "--path", "/teams/app", "--to",
                imported.data_dir)
    with imported:
        assert acls(imported, "/teams") == {"": CLOSED, "/app": CLOSED, "/app/a": CLOSED, "/app/a/b": CLOSED,
                                            "/app/public": [OPEN], "/app/public/c": [OPEN]}


# --- HTTP ---

@pytest.fixture
def endpoint(tmp_path, only_zabd):
    with admin_server(tmp_path, {**CONFIG, **LONG_SESSIONS, "zabd.admin.operators": digest(ANN)}) as running:
        yield running


def test_writes_over_http_inherit(endpoint):
    Zabctl(endpoint, ANN)("create", "/app", "", ",".join(CLOSED))
    Zabctl(endpoint)("create", "/open")
    tree, owner = Tree(endpoint, basic(ANN)), Owner(endpoint, headers=basic(ANN))
    for answer in (tree.create("/app/posted"), tree.ask("POST", "/app/a/b", "?parents=true"),
                   tree.ask("PUT", "/app/put/raw", "?parents=true", b"x", under="raw"),
                   tree.ask("POST", "", body={"operations": [{"op": "create", "path": path}
                                                             for path in ("/app/m", "/app/m/n")]}, under="multi"),
                   tree.ask("POST", "/app/imported", body=lines({"path": ""}).encode(), under="import"),
                   tree.ask("POST", "/open", body={"to": "/app/copied"}, under="copy"),
                   owner.ask(endpoint, "POST", "locks/app/locks/job")):
        assert answer.status in (200, 201), answer
    found = acls(endpoint, "/app")
    assert len(found) == 12 and all(acl == CLOSED for acl in found.values()), found
    ann = Zabctl(endpoint, ANN)
    assert [ann.acl(path) for path in ann.children("/app/locks/job")] == [CLOSED] * 2


@pytest.mark.parametrize("release", [releases.previous()])
def test_a_member_inherits_whichever_release_leads(tmp_path, only_zabd, release):
    ensemble = AdminEnsemble(tmp_path, config={**CONFIG, "zabd.admin.operators": digest(ANN)})
    ensemble[2].use_program(releases.program_of(release))
    with ensemble:
        ensemble.await_all_in()
        Zabctl(ensemble[1], ANN)("create", "/app", "", ",".join(CLOSED))
        tree, created = Tree(ensemble.admin(1), basic(ANN)), [""]
        for leader in (3, 2, 3):
            while (now := ensemble.await_all_in()) != leader:
                ensemble.stop(now)
                ensemble.await_leader(other_than=now)
                ensemble.launch(now)
            created.append(f"/{len(created)}")
            assert tree.create("/app" + created[-1]).status == 201
        assert acls(ensemble[1], "/app") == dict.fromkeys(created, CLOSED)


# --- tenants ---

@pytest.mark.parametrize("write", ("create", "lock", "import", "apply"))
@pytest.mark.parametrize("chroot", ("", "/teams/billing", "/teams/billing/app"))
def test_a_tenant_creates_its_subtree_below_a_read_only_root(endpoint, tmp_path, write, chroot):
    operator = Zabctl(endpoint, SUPER)
    operator("setAcl", "/", "world:anyone:r")
    operator("create", "-p", "/zookeeper/zabd_tenants/billing",
             f"subtree=/teams/billing\nwrite=digest:{digest(ANN)}\nread=digest:{digest(BEN)}\n")
    (tmp_path / "files").mkdir()
    (tmp_path / "files/c").write_text("x")
    path = "/teams/billing/app/a/b".removeprefix(chroot)
    words = {"create": ("create", "-p", path), "lock": ("lock", path, "--", "true"), "import": ("import", path),
             "apply": ("apply", tmp_path / "files", path)}[write]
    Zabctl(endpoint, ANN, chroot)(*words, text=lines({"path": ""}) if write == "import" else "")
    found = acls(endpoint, "/teams")
    assert found.pop("") == ["world:anyone:r"]
    assert "/billing/app/a" in found and all(acl == [OPEN] for acl in found.values()), found
    assert Zabctl(endpoint, BEN).children("/teams/billing") == ["/teams/billing/app"]
    with session(endpoint) as stranger:
        assert stranger.call(Op.GET_CHILDREN, wire.get_children("/teams/billing/app")).err == Err.NO_AUTH
