"""zabctl apply. The tests without the fixture `only_zabd` also run with --server zookeeper."""

import os
import pathlib

import pytest
from kazoo.client import KazooClient
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

import test_zabctl
from lossy_relay import LossyRelay
from test_zabctl import BAD_VERSION, CANNOT_CONNECT, DRIFT, FAILED, NODE_EXISTS, NOT_ALLOWED
from waiting import SECONDS
from wire import Op

server, zk, base, ask = test_zabctl.server, test_zabctl.zk, test_zabctl.base, test_zabctl.ask

BOB = ["--auth", "digest:bob:secret"]
ONLY_BOB = [make_digest_acl("bob", "secret", all=True)]


def write(directory: pathlib.Path, files: dict[str, bytes]) -> str:
    for name, data in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(data)
    return str(directory)


def nodes(zk, root, below=""):
    """The data of all nodes below the root, by relative path."""
    found = {}
    for name in zk.get_children(f"{root}/{below}"):
        found[below + name] = zk.get(f"{root}/{below}{name}")[0]
        found |= nodes(zk, root, f"{below}{name}/")
    return found


@pytest.fixture
def bob(server):
    client = KazooClient(server.address, timeout=SECONDS, auth_data=[("digest", "bob:secret")])
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


def test_files_become_nodes_in_one_transaction_and_only_what_differs_is_written(ask, zk, base, tmp_path):
    files = {"db/url": b"one\r\n", "db/pool": b"\xef\xbb\xbf5", "grüße ?%": b"\xff\0", "empty": b""}
    call = ("apply", write(tmp_path, files), base + "/new/app")
    assert ask(*call, "--dry-run", code=DRIFT).out.endswith("\n7 to create, 0 to change, 0 to delete\n")
    assert nodes(zk, base) == {}
    ask(*call)
    assert nodes(zk, call[2]) == {**files, "db": b""}
    assert zk.exists(base + "/new").czxid == zk.exists(call[2] + "/db/url").czxid
    assert ask(*call, "--dry-run").out == "0 to create, 0 to change, 0 to delete\n"

    write(tmp_path, {"db/url": b"two"})
    assert ask("--json", *call).json == {
        "path": call[2], "dry_run": False, "atomic": True, "created": 0, "changed": 1, "deleted": 0, "notes": [],
        "changes": [{"operation": "setData", "path": call[2] + "/db/url", "old": {"bytes": 5}, "new": {"bytes": 3}}]}
    assert [zk.exists(f"{call[2]}/{name}").version for name in ("db", "db/pool", "db/url")] == [0, 0, 1]


def test_nodes_without_a_file_go_only_on_request(ask, zk, base, tmp_path):
    for path in ("was-a-directory/child", "old/deep", "state/x", "db/a.local", "db/.own"):
        zk.create(f"{base}/{path}", makepath=True)
    call = ("apply", write(tmp_path, {"was-a-directory": b"x", "db/url": b"", "db/b.local": b""}), base,
            "--exclude", "/state/", "--exclude", "*.local")
    assert f"stay without --delete: {base}/old, " in ask(*call).err
    ask(*call, "--dry-run")
    assert ask("--json", *call, "--delete", "--dry-run", code=DRIFT).json["deleted"] == 3
    ask(*call, "--delete")
    assert set(nodes(zk, base)) == {"was-a-directory", "state", "state/x", "db", "db/url", "db/a.local", "db/.own"}


@pytest.mark.parametrize("pattern", ["{base}/orders", "{base}/ord*", "r/orders", "orders,users"])
def test_an_exclusion_that_protects_nothing_stops_the_deletes(ask, zk, base, tmp_path, pattern):
    for path in ("a", "orders"):
        zk.create(f"{base}/{path}")
    call = ("apply", write(tmp_path, {"a": b"", "README": b""}), base, "--delete", "--exclude", "README", "--exclude")
    assert "matches no file and no node" in ask(*call, pattern.format(base=base), code=FAILED).err
    assert set(nodes(zk, base)) == {"a", "orders"}
    ask(*call, "*.tmp")
    assert set(nodes(zk, base)) == {"a"}


def test_a_directory_states_its_data_in_a_file_or_leaves_them(ask, zk, base, tmp_path):
    zk.create(base + "/db", b"old")
    call = ("apply", write(tmp_path, {"db/url": b"x"}), base, "--delete")
    assert f"no file zknode.data: {base}/db" in ask(*call).err and zk.get(base + "/db")[0] == b"old"
    write(tmp_path, {"db/zknode.data": b"", "zknode.data": b"top"})
    ask(*call)
    assert nodes(zk, base) == {"db": b"", "db/url": b"x"} and zk.get(base)[0] == b"top"


def test_what_git_and_editors_leave_behind_is_no_node(ask, zk, base, tmp_path):
    droppings = [".git/config", ".gitignore", "a~", "#a#", ".a.swp", "a.orig", ".DS_Store", "Thumbs.db",
                 "keep/.gitkeep"]
    call = ("apply", write(tmp_path, dict.fromkeys(["a", ".env", *droppings], b"x")), base)
    (tmp_path / ".#a").symlink_to("ann@host.1")     # the lock of Emacs
    assert "files are left out: #a#, " in ask(*call).err and set(nodes(zk, base)) == {"a", "keep"}
    ask(*call, "--hidden")
    assert set(nodes(zk, base)) == {"a", "keep", ".env"}


@pytest.mark.parametrize("options", [[], ["--hidden"]])
def test_the_volume_of_a_config_map_gives_its_keys(ask, zk, base, tmp_path, options):
    write(tmp_path / "..2027_01_02_03_04_05.678", {"a": b"1", "sub/b": b"2"})
    (tmp_path / "..data").symlink_to("..2027_01_02_03_04_05.678")
    for key in ("a", "sub", "removed"):     # the kubelet updates these links after ..data
        (tmp_path / key).symlink_to(f"..data/{key}")
    ask("apply", str(tmp_path), base, *options)
    assert nodes(zk, base) == {"a": b"1", "sub": b"", "sub/b": b"2"}


@pytest.mark.parametrize("target", ["../secret", ".git/config"])
def test_a_link_leaves_the_files_only_on_request(ask, zk, base, tmp_path, target):
    write(tmp_path, {"secret": b"hush", "dir/.git/config": b"hush", "dir/sub/a": b"1"})
    (tmp_path / "dir/same").symlink_to("sub")
    (tmp_path / "dir/link").symlink_to(target)
    (tmp_path / "current").symlink_to("dir")
    call = ("apply", f"{tmp_path}/current/", base)
    assert "--follow-links" in ask(*call, code=FAILED).err and nodes(zk, base) == {}
    ask(*call, "--follow-links")
    assert nodes(zk, base) == {"link": b"hush", "same": b"", "same/a": b"1", "sub": b"", "sub/a": b"1"}


@pytest.mark.parametrize("name, make, cause", [
    ("z", lambda file: file.symlink_to("none"), "leads nowhere"),
    ("z", lambda file: file.symlink_to("."), "contains it"),
    ("z", os.mkfifo, "not a regular file"),
    ("zknode.data", os.mkdir, "not a regular file"),
    ("z", lambda file: file.write_bytes(bytes(1 << 20)), "1048576 bytes"),
    ("z\x1b[2J", pathlib.Path.touch, "no node can have"),
    ("z\U0001f600", pathlib.Path.touch, "no node can have"),
    (os.fsdecode(b"z\xe4"), pathlib.Path.touch, "no node can have"),
    ("lock-0000000001", pathlib.Path.touch, "hold a lock"),
])
def test_a_file_that_cannot_be_a_node_is_named_before_any_write(ask, zk, base, tmp_path, name, make, cause):
    make(tmp_path / name)
    said = ask("apply", write(tmp_path, {"a": b"1"}), base, code=FAILED).err
    assert cause in said and f"/{name[0]}" in said and "nothing was changed" in said and "\x1b" not in said
    assert nodes(zk, base) == {}


def test_a_mistaken_directory_deletes_nothing(ask, zk, base, tmp_path):
    ask("apply", write(tmp_path / "all", {"a": b"", "module/b": b"", **{f"n/{n}": b"" for n in range(11)}}), base)
    before = nodes(zk, base)
    (tmp_path / "all/module/b").unlink()
    for directory, cause in ((str(tmp_path / "none"), "cannot be read"), (str(tmp_path / "all/a"), "not a directory"),
                             (write(tmp_path / "bare", {".git/HEAD": b""}), "has no files"),
                             (write(tmp_path / "other", {"x": b""}), "and 0 have a file"),
                             (write(tmp_path / "part", {"a": b""}), "and 1 have a file"),
                             (str(tmp_path / "all"), "'module' is empty")):
        assert cause in ask("apply", directory, base, "--delete", code=FAILED).err
    assert "needs --force" in ask("apply", str(tmp_path / "part"), base, "--delete", "-n", code=DRIFT).err
    assert nodes(zk, base) == before
    ask("apply", str(tmp_path / "part"), base, "--delete", "--force")
    assert nodes(zk, base) == {"a": b""}


def test_swapped_arguments_are_noticed(ask, zk, base, tmp_path):
    files = write(tmp_path / "files", {"a": b""})
    node = zk.create(write(tmp_path / "node", {"b": b""}), makepath=True)       # a directory too, as /app often is
    for words in ((base, files), (base, "."), (node, files)):
        assert "DIR comes before PATH" in ask("apply", *words, code=FAILED).err
    assert not zk.exists(files)


def test_ephemerals_locks_and_queues_stay(ask, zk, base, tmp_path):
    held, idle = zk.Lock(base + "/locks/held"), zk.Lock(base + "/locks/idle")
    held.acquire()
    with idle:
        zk.create(base + "/members/one", b"up", ephemeral=True, makepath=True)
    zk.create(base + "/queue/item-", b"job", sequence=True, makepath=True)
    before = nodes(zk, base)
    zk.create(base + "/locks/surplus")
    call = ("apply", write(tmp_path, {"locks/.gitkeep": b"", "a": b""}), base, "--delete")
    assert f"{base}/locks/held, {base}/locks/idle, {base}/members, {base}/queue" in ask(*call).err
    assert nodes(zk, base) == {**before, "a": b""}
    ask(*call, "--dry-run")
    write(tmp_path, {"members/one": b"down"})
    assert "is ephemeral" in ask(*call, code=NODE_EXISTS).err and zk.get(base + "/members/one")[0] == b"up"
    held.release()


def test_nodes_that_the_server_deletes_itself_stay(only_zabd, ask, zk, base, tmp_path):
    zk.create(base + "/a")
    ask("create", "-c", base + "/container")
    ask("create", "-t", "1h", base + "/ttl")
    ask("apply", write(tmp_path, {"a": b""}), base, "--delete")
    assert set(nodes(zk, base)) == {"a", "container", "ttl"}


def test_files_with_numbers_come_and_go_as_others(ask, zk, base, tmp_path):
    call = ("apply", write(tmp_path, {"v0000000000": b"", "v0000000001": b"", "id0012345678": b""}), base, "--delete")
    ask(*call)
    (tmp_path / "v0000000000").unlink()
    ask(*call)
    assert set(nodes(zk, base)) == {"v0000000001", "id0012345678"}


def test_values_are_printed_only_on_request_and_escaped(ask, zk, base, tmp_path):
    zk.create(base + "/text", b"same\nhush 1\nsame\nsame too\ngone\nend")
    zk.create(base + "/old", b"hush\n")
    files = {"text": b"same\nhush \x1b[2J\r\nsame\nsame too\nend\n", "binary": b"hush\0"}
    call = ("apply", write(tmp_path, files), base, "--delete", "--dry-run")
    for answer in (ask(*call, code=DRIFT), ask("--json", *call, code=DRIFT)):
        assert "hush" not in answer.out + answer.err
    assert ask(*call, "--diff", code=DRIFT).out.splitlines() == [
        f"create   {base}/binary  5 bytes", "binary data differ",
        f"setData  {base}/text  34 -> 34 bytes", "@@ -2,1 +2,1 @@", "-hush 1", r"+hush \x1b[2J\x0d",
        "@@ -5,2 +5,1 @@", "-gone", "-end", r"\ No newline at the end", "+end",
        f"delete   {base}/old  5 bytes", "@@ -1,1 +0,0 @@", "-hush", "1 to create, 1 to change, 1 to delete"]
    assert ask("--json", *call, "--diff", code=DRIFT).json["changes"][2]["old"] == {"bytes": 5, "data": "hush\n"}


def test_a_new_node_is_as_protected_as_its_parent(ask, bob, base, tmp_path):
    bob.create(base + "/secret", acl=ONLY_BOB)
    ask("apply", write(tmp_path, {"open": b"", "secret/deep/key": b"1"}), base, options=BOB)
    ask("apply", str(tmp_path), base + "/secret/new/root", options=BOB)
    for path in ("deep", "deep/key", "new", "new/root/open"):
        assert bob.get_acls(f"{base}/secret/{path}")[0] == ONLY_BOB
    write(tmp_path, {"open": b"x", "named": b""})
    ask("apply", str(tmp_path), base, "--acl", "auth::cdrwa", options=BOB)
    assert [bob.get_acls(f"{base}/{name}")[0] for name in ("open", "named")] == [OPEN_ACL_UNSAFE, ONLY_BOB]


def test_hidden_digests_are_inherited_if_the_server_can_do_that(ask, bob, base, tmp_path, server_kind):
    others = make_acl("world", "anyone", read=True, create=True)
    bob.set_acls(base, [*ONLY_BOB, others])
    ask("apply", write(tmp_path, {"a": b""}), base)
    assert bob.get_acls(base + "/a")[0] == ([*ONLY_BOB, others] if server_kind == "zabd" else [others])


def test_an_unreadable_node_matters_only_if_it_may_have_to_change(ask, zk, bob, base, tmp_path):
    bob.create(base + "/secret", b"hush", acl=ONLY_BOB)
    call = ("apply", write(tmp_path, {"a": b""}), base)
    ask(*call)
    assert f"{base}/secret" in ask(*call, "--delete", code=NOT_ALLOWED).err
    ask(*call, "--delete", "--exclude", "secret")
    write(tmp_path, {"secret": b""})
    ask(*call, "--dry-run", code=NOT_ALLOWED)
    assert nodes(bob, base) == {"a": b"", "secret": b"hush"}


def test_zookeeper_is_left_alone_unless_it_is_below_a_chroot(ask, zk, server, base, tmp_path):
    plan = ask("--json", "apply", write(tmp_path, {"a": b""}), "/", "--dry-run", code=DRIFT)
    assert [change["path"] for change in plan.json["changes"]] == ["/a"] and "/zookeeper" not in plan.err
    write(tmp_path, {"zookeeper/quota/x": b""})
    for root in ("/", "/zookeeper/quota"):
        assert "leaves /zookeeper alone" in ask("apply", str(tmp_path), root, code=FAILED).err
    ask("apply", str(tmp_path), "/", server=f"{server.address}{base}/chroot")
    assert set(nodes(zk, base + "/chroot")) == {"a", "zookeeper", "zookeeper/quota", "zookeeper/quota/x"}


def replace(zk, path):
    zk.delete(path)
    zk.create(path, b"theirs")


EDITS = {
    "changed": lambda zk, base: zk.set(base + "/changed", b"theirs"),
    "same": lambda zk, base: zk.set(base + "/same", b"theirs"),
    "new": lambda zk, base: zk.create(base + "/new", b"theirs"),
    "old": lambda zk, base: zk.set(base + "/old", b"theirs"),
    "old with a child": lambda zk, base: zk.create(base + "/old/child", ephemeral=True),
    "changed is gone": lambda zk, base: zk.delete(base + "/changed"),
    "changed is replaced (zabd)": lambda zk, base: replace(zk, base + "/changed"),
    "same has another ACL (zabd)": lambda zk, base: zk.set_acls(base + "/same", [*OPEN_ACL_UNSAFE, *ONLY_BOB]),
}


@pytest.mark.parametrize("edit", EDITS)
def test_after_a_concurrent_edit_nothing_is_written(ask, zk, server, base, tmp_path, request, edit):
    if edit.endswith("(zabd)"):
        request.getfixturevalue("only_zabd")
    for name in ("changed", "same", "old"):
        zk.create(f"{base}/{name}", b"1")
    theirs = {}

    def meanwhile():
        EDITS[edit](zk, base)
        theirs.update(nodes(zk, base))
    with LossyRelay(server, Op.MULTI, arrives=True, instead=meanwhile) as relay:
        said = ask("apply", write(tmp_path, {"changed": b"2", "same": b"1", "new": b"2"}), base, "--delete",
                   server=relay.address, code=BAD_VERSION).err
    assert f"{base}/{edit.split()[0]} meanwhile; nothing was changed" in said and nodes(zk, base) == theirs


def test_among_many_files_a_concurrent_edit_is_reported_afterwards(ask, zk, server, base, tmp_path):
    call = ("apply", write(tmp_path, {str(number): b"" for number in range(1001)}), base)
    ask(*call)
    write(tmp_path, {"0": b"ours"})
    with LossyRelay(server, Op.MULTI, arrives=True, instead=lambda: zk.set(base + "/1", b"theirs")) as relay:
        said = ask(*call, server=relay.address, code=BAD_VERSION).err
    assert f"{base}/1 meanwhile; all changes were written" in said
    assert [zk.get(f"{base}/{name}")[0] for name in "01"] == [b"ours", b"theirs"]


@pytest.mark.parametrize("arrives", [False, True])
def test_after_a_lost_connection_it_can_be_run_again(ask, zk, server, base, tmp_path, arrives):
    # Without an ACL, the first multi to ZooKeeper would be a trial without an effect.
    call = ("apply", write(tmp_path, {"a": b"1"}), base, "--acl", "world:anyone:cdrwa")
    with LossyRelay(server, Op.MULTI, arrives=arrives) as relay:
        assert "run it again" in ask(*call, server=relay.address, code=CANNOT_CONNECT).err
    assert ask("--json", *call).json["created"] == (0 if arrives else 1) and nodes(zk, base) == {"a": b"1"}


def test_more_than_a_transaction_holds_needs_in_parts_and_is_checked_first(ask, zk, base, tmp_path):
    files = {"a": bytes(600_000), "b": bytes(600_000), "z/c": b""}
    call = ("apply", write(tmp_path, files), base)
    assert "needs --in-parts" in ask(*call, "--dry-run", code=DRIFT).err
    assert "add --in-parts; nothing was changed" in ask(*call, code=FAILED).err
    zk.create(base + "/z", acl=[make_acl("world", "anyone", read=True, admin=True)])
    assert "nothing was changed" in ask(*call, "--in-parts", code=NOT_ALLOWED).err and nodes(zk, base) == {"z": b""}
    zk.set_acls(base + "/z", OPEN_ACL_UNSAFE)
    assert ask(*call, "--in-parts").out.endswith(", in several transactions\n")
    assert nodes(zk, base) == {**files, "z": b""}
