"""Sorted children, and copy, move and import of subtrees, at a follower of three."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import re
import threading
from urllib.parse import quote

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

from admin import READER, admin_server
from admin_ensemble import AdminEnsemble
from admin_tree import BEN, EVE, SUPER, Tree, basic, digest, export, refused
from backups import run
from waiting import SECONDS

pytestmark = pytest.mark.usefixtures("only_zabd")

WHOLE = "?recursive=true&data=true&acl=true"
LARGE = bytes(300_000)      # four of them are more than a transaction holds


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    config = {"extendedTypesEnabled": "true", "zabd.admin.operators": f"{digest(BEN)},{digest(EVE)}",
              "DigestAuthenticationProvider.superDigest": digest(SUPER)}
    with AdminEnsemble(tmp_path_factory.mktemp("subtrees"), config=config) as running:
        yield running


@pytest.fixture(scope="module")
def server(ensemble):
    return ensemble.admin(ensemble.followers()[0])


@pytest.fixture(scope="module")
def zk(server):
    """At the same server, so that its tree has what the client has written."""
    client = KazooClient(server.address, timeout=SECONDS, auth_data=[("digest", SUPER)])
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


@pytest.fixture
def base(zk, request):
    return zk.create("/" + re.sub(r"\W+", "-", request.node.name))


@pytest.fixture
def tree(server):
    return Tree(server, basic(BEN))


def send(tree, what, source, target, **more):
    return tree.ask("POST", source, body={"to": target, **more}, under=what)


def upload(server, path, file, query=""):
    return server.http("POST", f"/api/v1/import{path}{query}", body=file,
                       headers={**basic(BEN), "Content-Type": "application/octet-stream"})


def zabctl(server, *arguments, **options):
    return run(os.environ["ZABCTL_BINARY"], "--server", server.address, *arguments, **options).stdout


def content(tree, path, **remarks):
    return {line["path"].removeprefix(path): (line["kind"], line["ttl_ms"], line["data"], line["acl"])
            for line in export(tree, path, WHOLE, **remarks)}


def fill(tree, zk, top):
    zk.create(top, b"top")
    zk.create(f"{top}/null", None)
    zk.create(f"{top}/ü ?/bytes", b"\x00\xff", makepath=True)
    zk.create(f"{top}/own", b"secret", acl=[make_digest_acl(*BEN.split(":"), all=True)])
    assert tree.create(f"{top}/box", mode="container").status == 201
    assert tree.create(f"{top}/ttl", mode="ttl", ttl_ms=3_600_000).status == 201
    return content(tree, top)


def pages(tree, path, query):
    cursor = ""
    while cursor is not None:
        page = tree.get(path, f"?{query}&cursor={cursor}")["children"]
        yield [item["name"] for item in page["items"]]
        cursor = page["next"]


def listed(tree, path, query):
    return list(itertools.chain.from_iterable(pages(tree, path, query)))


# --- children ---

def test_children_are_sorted_and_filtered_over_slices_and_pages(tree, zk, base):
    names = [f"{'aAbB'[n % 4]}{n * 7919 % 1300}" for n in range(2300)]
    names = list(dict.fromkeys(names + ["A1", "a1", "ü"]))
    creations = zk.transaction()
    for name in names:
        creations.create(f"{base}/{name}", bytes(len(name)))
    assert all(isinstance(result, str) for result in creations.commit()) and len(names) > 1000
    by_name = sorted(names, key=lambda name: (name.lower(), name))
    assert listed(tree, base, "limit=1000") == names
    assert listed(tree, base, "order=name&limit=400") == by_name
    assert listed(tree, base, "descending&limit=1000") == by_name[::-1]
    assert listed(tree, base, "order=size&limit=700") == sorted(by_name, key=len)
    assert listed(tree, base, "filter=b12&limit=20") == [name for name in by_name if "b12" in name.lower()]
    assert listed(tree, base, "filter=a1&match=glob&limit=2") == ["A1", "a1"]
    page = tree.get(base, f"?filter={quote('ü')}")["children"]
    assert (page["total"], page["matching"], page["next"]) == (len(names), 1, None)
    for wrong in ("order=colour", "order=name&cursor=78", "filter=(&match=regex", "match=glob"):
        refused(tree.ask("GET", base, f"?{wrong}"), 400, "BadArguments")


def test_the_next_page_follows_a_child_that_is_gone(tree, zk, base):
    for name in "dcba":
        zk.create(f"{base}/{name}")
    each = pages(tree, base, "order=name&limit=2")
    assert next(each) == ["a", "b"]
    zk.delete(f"{base}/b")
    assert list(each) == [["c", "d"]]


def test_an_order_tells_nothing_about_unreadable_nodes(tree, zk, base):
    closed = [make_digest_acl("other", "secret", all=True)]
    zk.create(f"{base}/a", b"x")
    zk.create(f"{base}/b", b"much more", acl=closed)
    zk.create(f"{base}/b/hidden")
    assert listed(tree, base, "order=size") == ["b", "a"]
    assert tree.get(f"{base}/b", "?filter=hid")["children"] == {"total": 0, "items": [], "next": None}


def test_a_search_with_a_slash_looks_at_paths(tree, zk, base):
    zk.create(f"{base}/app/config", makepath=True)
    assert [one["path"] for one in tree.get(base, "?search=pp/con")["matches"]] == [f"{base}/app/config"]


# --- copy and move ---

def test_a_copy_has_all_but_the_ephemerals(tree, zk, base):
    nodes = fill(tree, zk, f"{base}/a")
    zk.create(f"{base}/a/session", ephemeral=True)
    assert send(tree, "copy", f"{base}/a", f"{base}/a-copy").json() == {
        "path": f"{base}/a-copy", "written": len(nodes), "skipped": 0, "ephemerals": 1}
    assert content(tree, f"{base}/a-copy") == nodes
    assert set(content(tree, f"{base}/a")) == {*nodes, "/session"}


def test_a_move_is_one_transaction_and_leaves_nothing(tree, zk, base):
    nodes = fill(tree, zk, f"{base}/a")
    assert send(tree, "move", f"{base}/a", f"{base}/b").status == 200
    assert content(tree, f"{base}/b") == nodes and zk.get_children(base) == ["b"]
    assert {line["stat"]["czxid"] for line in export(tree, f"{base}/b")} == {hex(zk.exists(base).pzxid)}


def test_zabctl_keeps_containers_and_ttls(server, tree, zk, base):
    nodes = fill(tree, zk, f"{base}/a")
    zabctl(server, "--auth", f"digest:{BEN}", "cp", f"{base}/a", f"{base}/b")
    run(os.environ["ZABCTL_BINARY"], "--server", server.address + base, "--auth", f"digest:{BEN}", "mv", "/b", "/c")
    assert content(tree, f"{base}/c") == nodes
    zabctl(server, "mv", f"{base}/c/box", f"{base}/box")
    assert tree.get(f"{base}/box")["kind"] == "container"
    zabctl(server, "get", f"/zookeeper/zabd_owner{base}/a/own", code=9)


def test_a_move_and_a_recursive_delete_spare_a_replaced_node(tree, zk, base):
    a, b = f"{base}/a", f"{base}/b"
    former = hex(zk.exists(zk.create(a)).czxid)
    zk.delete(a)
    zk.create(f"{a}/child", makepath=True)
    refused(send(tree, "move", a, b, czxid=former), 409, "BadVersion")
    refused(tree.ask("DELETE", a, f"?recursive=true&czxid={former}"), 409, "BadVersion")
    refused(send(tree, "move", a, b, czxid="7"), 400, "BadArguments")
    assert send(tree, "move", a, b, czxid=hex(zk.exists(a).czxid)).status == 200
    assert tree.ask("DELETE", b, f"?recursive=true&czxid={zk.exists(b).czxid:#x}").json()["deleted"] == 2


def test_a_refused_recursive_delete_deletes_nothing_or_says_how_much(tree, zk, base):
    zk.create(f"{base}/kept/child", makepath=True)
    zk.set_acls(f"{base}/kept", [make_acl("world", "anyone", read=True)])
    zk.create(f"{base}/free")
    assert "nothing was changed" in refused(tree.ask("DELETE", base, "?recursive=true"), 403, "NoAuth")
    assert zk.exists(f"{base}/free")
    for number in range(30):
        zk.create(f"{base}/{number:040000}")
    message = refused(tree.ask("DELETE", base, "?recursive=true"), 403, "NoAuth")
    assert f"; {34 - len(export(tree, base))} of 34 nodes were deleted" in message


def test_only_the_servers_own_nodes_are_protected(server, tree, zk):
    zk.create("/zookeeper-old/a", makepath=True)
    zabctl(server, "setquota", "-n", 10, "/zookeeper-old")
    zabctl(server, "setquota", "-n", 10, "/zookeeper", code=1)
    assert send(tree, "move", "/zookeeper-old", "/zookeeper2").status == 200
    assert tree.ask("DELETE", "/zookeeper2", "?recursive=true").json()["deleted"] == 2
    for source, target in (("/zookeeper", "/z"), ("/zookeeper/quota", "/z"), ("/z", "/zookeeper/z"), ("/", "/z")):
        refused(send(tree, "move", source, target), 400, "BadArguments")


def test_what_cannot_be_moved_stays_as_it_is(server, tree, zk, base):
    a, b = f"{base}/a", f"{base}/b"
    fill(tree, zk, a)
    zk.create(f"{base}/held/lock", ephemeral=True, makepath=True)
    zk.create(f"{base}/kept/child", makepath=True)
    zk.set_acls(f"{base}/kept", [make_acl("world", "anyone", read=True, create=True)])
    zk.create(f"{base}/shared", acl=[make_acl("world", "anyone", read=True), make_digest_acl("x", "y", all=True)])
    before = content(tree, base, hidden_by_acls=True)
    refused(send(tree, "move", a, f"{base}/held"), 409, "NodeExists")
    refused(send(tree, "move", a, f"{b}/deep"), 404, "NoNode")
    refused(send(tree, "move", b, f"{base}/c"), 404, "NoNode")
    for target in (a, f"{a}/inside", "relative", f"{b}/"):
        refused(send(tree, "move", a, target), 400, "BadArguments")
    assert "/held/lock" in refused(send(tree, "move", f"{base}/held", b), 409, "Ephemeral")
    refused(send(tree, "move", f"{base}/kept", b), 403, "NoAuth")
    for what in ("copy", "move"):
        assert "/a/own" in refused(send(Tree(server, basic(EVE)), what, a, b), 403, "NoAuth")
        assert "digests" in refused(send(tree, what, f"{base}/shared", b), 403, "NoAuth")
        refused(send(Tree(server, token=READER), what, a, b), 403, "Forbidden")
    assert content(tree, base, hidden_by_acls=True) == before


def test_more_than_a_transaction_holds_is_moved_only_on_request(tree, zk, base):
    for n in range(4):
        zk.create(f"{base}/a/{n}", LARGE, makepath=True)
    small = zk.transaction()
    for n in range(1500):       # the deletes take several transactions too
        small.create(f"{base}/a/0/{n}")
    small.commit()
    paths = [line["path"] for line in export(tree, f"{base}/a")]
    assert "nothing was changed" in refused(send(tree, "move", f"{base}/a", f"{base}/b"), 413, "TooLarge")
    assert zk.get_children(base) == ["a"]
    assert send(tree, "move", f"{base}/a", f"{base}/b", in_parts=True).json()["written"] == 1505
    assert [line["path"].replace(f"{base}/b", f"{base}/a") for line in export(tree, f"{base}/b")] == paths
    assert zk.get_children(base) == ["b"] and zk.get(f"{base}/b/3")[0] == LARGE


@pytest.mark.parametrize("in_parts", [False, True])
@pytest.mark.parametrize("how", ["set", "recreate", "recreate top", "add"])
def test_a_move_loses_no_write_of_another_client(tree, zk, base, how, in_parts):
    source, target = f"{base}/a", f"{base}/b"
    zk.create(source)
    names = [] if how == "recreate top" else ["/x"] + [f"/large{n}" for n in range(4 * in_parts)]
    for name in names:
        zk.create(source + name, b"" if name == "/x" else LARGE)
    written = {}
    writing, moved = threading.Event(), threading.Event()

    def write():
        for number in itertools.count():
            name, data = {"add": f"/x/{number}", "recreate top": ""}.get(how, "/x"), str(number).encode()
            change = zk.transaction()
            if how.startswith("recreate"):
                change.delete(source + name)
            (change.set_data if how == "set" else change.create)(source + name, data)
            if any(isinstance(result, Exception) for result in change.commit()):
                return
            written[name] = data
            writing.set()
            if moved.is_set():
                return

    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as ends:
        ends.callback(moved.set)
        writer = pool.submit(write)
        assert writing.wait(SECONDS)
        answer = send(tree, "move", source, target, in_parts=in_parts)
    writer.result()
    assert answer.status == 200 or answer.error == "BadVersion", answer
    for name, data in written.items():
        assert zk.get(source + name if zk.exists(source + name) else target + name)[0] == data
    assert bool(zk.exists(source)) == (answer.status != 200)
    assert in_parts or bool(zk.exists(target)) == (answer.status == 200)


# --- import ---

def test_both_exports_are_imported(server, tree, zk, base):
    nodes = fill(tree, zk, f"{base}/a")
    zk.create(f"{base}/a/session", ephemeral=True)
    answer = upload(server, f"{base}/api", tree.ask("GET", f"{base}/a", WHOLE).body)
    assert answer.json() == {"path": f"{base}/api", "written": len(nodes), "skipped": 0, "ephemerals": 1}
    assert content(tree, f"{base}/api") == nodes
    file = zabctl(server, "--auth", f"digest:{BEN}", "export", f"{base}/a")
    assert upload(server, f"{base}/zabctl", file.encode()).status == 200
    assert content(tree, f"{base}/zabctl") == nodes


def test_an_import_treats_existing_nodes_as_it_is_told(server, zk, base):
    file = b'{"path":"","data":"new","acl":["world:anyone:crwa"]}\n{"path":"/child","data":"x"}\n'
    zk.set(base, b"old")
    refused(upload(server, base, file), 409, "NodeExists")
    assert zk.get_children(base) == []
    assert upload(server, base, file, "?existing=skip").json()["skipped"] == 1
    assert (zk.get(base)[0], zk.get(f"{base}/child")[0]) == (b"old", b"x")
    assert upload(server, base, file, "?existing=overwrite").json()["written"] == 2
    assert (zk.get(base)[0], zk.get_acls(base)[0][0].perms) == (b"new", 23)
    assert "keep their ACLs" in upload(server, base, b'{"path":""}', "?existing=overwrite").json()["warnings"][0]
    assert zk.get_acls(base)[0][0].perms == 23


def test_an_import_warns_of_an_extra_field_and_refuses_a_misspelt_one(server, zk, base):
    refused(upload(server, f"{base}/a", b'{"path":"","dat":"x"}'), 400, "BadArguments")
    assert "ignored: note" in upload(server, f"{base}/a", b'{"path":"","data":"x","note":1}').json()["warnings"][0]
    assert zk.get(f"{base}/a")[0] == b"x"


def test_a_faulty_import_writes_nothing(server, tree, zk, base):
    for n in range(4):
        zk.create(f"{base}/a/{n}", LARGE, makepath=True)
    file = tree.ask("GET", f"{base}/a", WHOLE).body
    assert len(file) > 2 << 20      # more than other requests may have
    for cut in (file[:-40], file[:file.rindex(b'{"end"')], b""):
        refused(upload(server, f"{base}/b", cut), 400, "BadArguments")
    refused(upload(server, "", b'{"path":"/zookeeper/x"}'), 400, "BadArguments")
    refused(upload(server, f"{base}/b", b'{"path":""}\n{"path":"/no/parent"}'), 404, "NoNode")
    assert zk.get_children(base) == ["a"]
    assert upload(server, f"{base}/b", file).json()["written"] == 5


def test_zabctl_finds_the_size_of_request_that_the_server_takes(tmp_path):
    file = tmp_path / "nodes"
    with admin_server(tmp_path / "server", {"jute.maxbuffer": "4096"}) as small:
        file.write_text('{"path":""}\n' + "".join(f'{{"path":"/{number}"}}\n' for number in range(300)))
        assert zabctl(small, "import", "/a", "-f", file) == "301 nodes imported, 0 skipped\n"
        assert json.loads(zabctl(small, "deleteall", "/a", "--json"))["deleted"] == 301
