"""No copy, move, import, restore or salvage takes a tenant's protection away without a word."""

import json
import shutil

import pytest

import harness
from admin import admin_server
from backups import archiving, await_archived, zabd, zxid_of
from mixed import SETTINGS
from test_tenant_commands import SUPER, identity, login, zabctl
from test_zabctl import FAILED, NO_NODE, NODE_EXISTS, NOT_ALLOWED

pytestmark = pytest.mark.usefixtures("only_zabd")

APPLICATION = "application-token-for-tests-0123456789"
OF_BILL = ("--manage", identity("bill"), "--write", "token:application")
EXPOSED = "would be open to everybody: only the tenant billing protects"


def add_billing(operator):
    operator("tenant", "add", "billing", *OF_BILL)
    operator("create", "-p", "/billing/cfg/key", "secret")


@pytest.fixture
def server(tmp_path):
    """As after `zabd init`, everybody may only read the root."""
    config = {**SETTINGS, **archiving(tmp_path / "archive"), "zabd.admin.applicationToken": APPLICATION}
    with admin_server(tmp_path / "server", config) as running:
        operator = zabctl(running.address, *SUPER)
        operator("create", "/pub")
        operator("setAcl", "/", "world:anyone:r")
        add_billing(operator)
        yield running


@pytest.fixture
def operator(server):
    return zabctl(server.address, *SUPER)


@pytest.fixture
def bill(server):
    return zabctl(server.address, *login("bill"))


def post(server, path, body):
    return server.http("POST", f"/api/v1/{path}", body=body, token=APPLICATION)


@pytest.mark.parametrize("command", ("cp", "mv"))
def test_open_nodes_leave_their_tenant_only_on_request(server, operator, bill, command):
    operator("tenant", "add", "pay", "--subtree", "/teams/pay", *OF_BILL)
    operator("create", "/teams/pay/key", "secret")
    before = operator("export", "/").out
    assert EXPOSED in operator(command, "/billing", "/backup", code=FAILED).err
    assert EXPOSED in bill(command, "/billing/cfg", "/pub/cfg", code=FAILED).err
    assert "the tenant pay" in operator(command, "/teams", "/pub/teams", code=FAILED).err
    assert "the tenant pay" in zabctl(server.address + "/teams", *SUPER)(command, "/pay", "/out", code=FAILED).err
    route = {"cp": "copy", "mv": "move"}[command]
    refused = post(server, f"{route}/billing/cfg", {"to": "/pub/cfg"})
    assert refused.status == 400 and EXPOSED in refused.text
    assert operator("export", "/").out == before

    zabctl(server.address + "/billing", *login("bill"))(command, "/cfg", "/within")
    bill(command, "/billing/within", "/teams/pay/cfg")
    bill(command, "/teams/pay/cfg", "/pub/cfg", "--leave-open")
    assert post(server, f"{route}/teams/pay/key", {"to": "/pub/key", "leave_open": True}).status == 200
    assert [zabctl(server.address)("get", path).out.strip() for path in ("/pub/cfg/key", "/pub/key")] == ["secret"] * 2


def test_nodes_whose_acls_are_all_closed_may_leave(server, bill):
    closed = identity("bill") + ":cdrwa"
    bill("setAcl", "/billing/cfg", closed)
    assert "/pub/cfg/key " + EXPOSED in bill("cp", "/billing/cfg", "/pub/cfg", code=FAILED).err
    bill("setAcl", "/billing/cfg/key", closed + ",world:anyone:r")
    bill("cp", "/billing/cfg", "/pub/cfg", code=FAILED)
    bill("setAcl", "/billing/cfg/key", closed)
    bill("cp", "/billing/cfg", "/pub/cfg")
    zabctl(server.address)("get", "/pub/cfg/key", code=NOT_ALLOWED)


@pytest.mark.parametrize("way", ("zabctl", "HTTP"))
def test_an_export_remembers_the_tenant(server, operator, tmp_path, way):
    file = tmp_path / "export"
    file.write_text(operator("export", "/billing").out if way == "zabctl"
                    else server.http("GET", "/api/v1/tree/billing?recursive=true&data=true&acl=true").text)
    assert [json.loads(line).get("tenant") for line in file.read_text().splitlines()] == ["billing"] * 3 + [None]
    assert EXPOSED in operator("import", "/pub/a/b", "-f", file, code=FAILED).err
    assert EXPOSED in operator("import", "/pub", "-f", file, "--existing", "overwrite", code=FAILED).err
    assert EXPOSED in post(server, "import/pub/a", file.read_bytes()).text
    assert operator("--json", "ls", "/pub").json == []
    assert operator("import", "/billing/again", "-f", file).err == ""
    assert post(server, "import/billing/more", file.read_bytes()).status == 200
    assert post(server, "import/pub/a?leave_open=true", file.read_bytes()).status == 200

    other = harness.zabd(tmp_path / "other", SETTINGS)
    offline = ("import", "--tree", file, "--path", "/offline", "--to", other.data_dir)
    assert "only its tenant protected it" in zabd(*offline, code=3).stderr
    zabd(*offline, "--leave-open")
    with other:
        anybody = zabctl(other.address)
        assert EXPOSED in anybody("import", "/billing", "-f", file, code=FAILED).err
        anybody("import", "/billing", "-f", file, "--leave-open")
        assert "tenant" not in anybody("export", "/").out


def test_a_move_out_and_back_keeps_the_acls(operator, bill):
    bill("create", "/billing/own", "", identity("bill") + ":cdrwa")
    before = operator("export", "/billing").out
    operator("mv", "/billing", "/aside", "--leave-open")
    operator("mv", "/aside", "/billing")
    assert operator("export", "/billing").out == before
    bill("set", "/billing/cfg/key", "new")


def test_the_refusal_of_a_tenant_does_not_mean_that_a_node_exists(server, operator, bill, tmp_path):
    operator("tenant", "add", "search", "--write", identity("srch"))
    operator("create", "/search/there")
    file = tmp_path / "export"
    file.write_text('{"path":""}\n')
    for target in ("/search", "/search/there", "/search/nothing"):
        for words in (("cp", "/billing/cfg", target), ("mv", "/billing/cfg", target), ("import", target, "-f", file),
                      ("import", target, "-f", file, "--existing", "skip"), ("create", "-p", target + "/a/b")):
            assert "exists" not in bill(*words, code=NOT_ALLOWED).err
        for route, body in (("copy/billing/cfg", {"to": target}), ("move/billing/cfg", {"to": target}),
                            (f"import{target}?existing=skip", file.read_bytes())):
            assert post(server, route, body).status == 403
    operator("get", "/search/nothing", code=NO_NODE)
    operator("create", "/billing/closed", "", identity("other") + ":cdrwa")
    bill("cp", "/billing/cfg", "/billing/closed", code=NODE_EXISTS)


def test_a_restore_names_what_it_takes_back(server, operator, tmp_path):
    for name in ("same", "gone"):
        operator("tenant", "add", name, "--write", identity(name))
    await_archived(server, tmp_path / "archive")
    moment = zxid_of(server)
    operator("tenant", "change", "billing", "--revoke", identity("bill"), "--write", identity("ben"), "--yes")
    operator("tenant", "add", "later", "--write", identity("ben"))
    operator("tenant", "remove", "gone")
    await_archived(server, tmp_path / "archive")
    server.stop()

    def restore(name, *target):
        return zabd("restore", "--from", tmp_path / "archive", "--to", tmp_path / name, *target).stdout

    report = restore("earlier", "--zxid", hex(moment))
    assert "the restored tenants: billing (/billing), gone (/gone), same (/same)\n" in report
    assert "billing was changed later" in report and "gone was removed later" in report
    assert "later was added later, so it does not protect /later" in report and "same was" not in report
    report = restore("end")
    assert "the restored tenants: billing (/billing), later (/later), same (/same)\n" in report
    assert "the tenant " not in report


def test_a_salvage_says_that_a_lost_tenant_protects_nothing(server, operator):
    operator("tenant", "add", "kept", "--write", identity("ben"))
    server.stop()
    for path in server.data_dir.glob("zabd/log*"):
        shutil.rmtree(path)
        path.mkdir()
    shutil.rmtree(server.data_dir / "zabd/stable")
    checkpoint = server.data_dir / "zabd/checkpoint/data.mdb"
    checkpoint.write_bytes(checkpoint.read_bytes().replace(b"subtree=/billing", b"subtree=/damaged"))
    shown = zabd("recover", "--members", server.config_file, code=1).stdout
    assert "the tenants that remain: kept (/kept). The subtree of any other is no longer protected" in shown
