"""Data moves whole: copies and imports keep sequence counters, and `zabd import --tree` keeps versions too."""

import json
import os
import shlex
import subprocess

import pytest

import harness
import releases
import wire
from admin import admin_server
from backups import create, lasting, session, zabd
from ensemble import Ensemble
from every_kind import tree_of, write_every_kind
from lossy_relay import LossyRelay
from mock_keeper import mock_keeper
from releases import HTTP_EXPORT, SUPER, zabctl
from wire import Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

BILLION = 1_000_000_000
BEHIND = "--allow-counters-behind"


@pytest.fixture
def server(tmp_path):
    with admin_server(tmp_path / "server", releases.CONFIG) as running:
        yield running


def lines(*nodes):
    return "".join(json.dumps(node) + "\n" for node in nodes)


def queue(path, counter, **fields):
    return {"path": path, "sequence_counter": counter, **fields}


def next_number(server, path):
    with session(server) as link:
        return int(link.result(Op.CREATE, wire.create(path + "/n-", flags=Mode.SEQUENTIAL))[-10:])


def make_queues(server):
    """Each has had ten entries."""
    kept = {"drained": (), "newest": (8, 9), "oldest": (0, 1)}
    create(server, "/from", *(f"/from/{name}" for name in kept))
    with session(server) as link:
        for name, numbers in kept.items():
            for number in range(10):
                entry = link.result(Op.CREATE, wire.create(f"/from/{name}/n-", flags=Mode.SEQUENTIAL))
                if number not in numbers:
                    link.result(Op.DELETE, wire.delete(entry))
    return list(kept)


def over_http(server, route, body):
    answer = server.http("POST", "/api/v1/" + route, body=body)
    assert answer.status == 200, answer
    return "".join(answer.json().get("warnings", ()))


def exported(server, *arguments):
    return zabctl(server.address, *SUPER, "export", *arguments).stdout


def imported(server, text, *options, code=0):
    return zabctl(server.address, "import", "/to", *options, typed=text, code=code).stderr


# Each returns its warnings.
WAYS = {
    "export": lambda server: imported(server, exported(server, "/from")),
    "export-stat": lambda server: imported(server, exported(server, "/from", "--stat"), "--batch", 2),
    "cp": lambda server: zabctl(server.address, "cp", "/from", "/to").stderr,
    "mv": lambda server: zabctl(server.address, "mv", "/from", "/to").stderr,
    "http-export": lambda server: over_http(server, "import/to", server.http("GET", HTTP_EXPORT % "/from").body),
    "http-copy": lambda server: over_http(server, "copy/from", {"to": "/to"}),
    "http-move": lambda server: over_http(server, "move/from", {"to": "/to"}),
}


@pytest.mark.parametrize("way", WAYS)
def test_a_queue_continues_with_its_next_number(server, way):
    names = make_queues(server)
    assert WAYS[way](server) == ""
    assert len([path for path in tree_of(server) if path.startswith("/to/")]) == 7
    assert [next_number(server, f"/to/{name}") for name in names] == [10, 10, 10]


def test_an_export_from_keeper_is_open_and_reuses_no_number(server):
    names = make_queues(server)
    with mock_keeper(server) as address:
        text = zabctl(address, "export", "/").stdout
    assert text.count('"acl":["world:anyone:cdrwa"]') == text.count('"path"') and "keeper" not in text
    assert imported(server, text) == ""
    assert [next_number(server, f"/to/from/{name}") for name in names] == [10, 10, 10]
    assert "/keeper/api_version" in exported(server, "/"), "on other servers it is a user's node"


def test_a_counter_out_of_reach_is_named_and_still_passes_its_children(server):
    text = lines(queue("", BILLION), {"path": "/n-0000000500"}, queue("/small", 20_000))
    assert "nothing was imported" in imported(server, text, code=1)
    assert server.http("POST", "/api/v1/import/to", body=text.encode()).error == "CountersBehind"
    assert "/to" not in tree_of(server)
    warning = imported(server, text, BEHIND)
    assert f"/to (by {BILLION - 501};" in warning and "zabd import --tree" in warning and "small" not in warning
    assert [next_number(server, path) for path in ("/to", "/to/small")] == [501, 20_000]
    assert "zabd import --tree" in over_http(server, "import/other?allow_counters_behind=true", text.encode())


def test_a_repeated_import_advances_only_what_is_missing(server):
    text = lines({"path": ""}, queue("/a", 70), queue("/b", 60))
    assert "of 1 nodes" in imported(server, text, "--advance-max", 100, BEHIND)
    assert next_number(server, "/to/a") == 0
    for existing in ("skip", "overwrite"):
        assert imported(server, text, "--advance-max", 100, "--existing", existing) == ""
    assert [next_number(server, path) for path in ("/to/a", "/to/b")] == [70, 60]


@pytest.mark.parametrize("arrives", (False, True))
def test_a_counter_advances_through_a_lost_connection(server, arrives):
    create(server, "/to")
    with LossyRelay(server, Op.MULTI, arrives) as relay:      # with BEHIND, no trial comes before the advance
        assert imported(relay, lines(queue("", 50)), "--existing", "skip", BEHIND) == ""
    assert next_number(server, "/to") == (100 if arrives else 50)


def test_an_acl_holds_back_only_its_own_counter(server):
    text = lines({"path": ""}, queue("/inbox", 5, acl=["world:anyone:cr"]), queue("/blind", 6, acl=["world:anyone:c"]),
                 queue("/open", 7))
    assert "nothing was imported" in imported(server, text, code=9)
    warning = imported(server, text, BEHIND)
    assert "of 2 nodes" in warning and "/to/inbox" in warning and "/to/blind" in warning
    assert next_number(server, "/to/open") == 7
    assert imported(server, text, "--existing", "skip", *SUPER) == ""
    assert [next_number(server, path) for path in ("/to/inbox", "/to/blind")] == [5, 6]


def test_a_move_names_a_counter_that_only_its_source_had(tmp_path):
    server = harness.zabd(tmp_path)
    offline(lines(queue("", BILLION)), "/from", server.data_dir)
    with server:
        for command in ("cp", "mv"):
            assert "nothing was" in zabctl(server.address, command, "/from", "/to", code=1).stderr
        assert f"needs {BILLION}" in zabctl(server.address, "mv", "/from", "/to", BEHIND).stderr


def test_a_copy_fails_if_an_acl_keeps_its_counter_behind(server):
    assert imported(server, lines(queue("", 5, acl=["world:anyone:r"])), *SUPER) == ""
    assert "stay behind" in zabctl(server.address, "cp", "/to", "/copy", code=1).stderr


def test_a_name_that_may_be_a_time_only_warns(server):
    assert "stay behind" in imported(server, lines({"path": ""}, {"path": "/run-1700000000"}))


@pytest.mark.parametrize("way", ("zabctl", "http"))
def test_an_export_that_has_lost_lines_is_imported_only_on_request(server, tmp_path, way):
    create(server, "/from", "/from/a", "/from/b")
    whole = exported(server, "/from") if way == "zabctl" else server.http("GET", HTTP_EXPORT % "/from").body.decode()
    root, first, second, end = whole.splitlines(keepends=True)
    for number, text in enumerate((root + first, root + first + second[:9], root + first + end)):
        assert "--incomplete" in imported(server, text, code=1)
        assert server.http("POST", "/api/v1/import/to", body=text.encode()).status == 400
        assert offline(text, "/to", tmp_path / f"refused-{number}", code=3).stderr.count("--incomplete") == 1
        assert "/to" not in tree_of(server)
        assert "imported 2 nodes" in offline(text, "/to", tmp_path / f"new-{number}", "--incomplete").stdout
        over_http(server, f"import/http-{number}?incomplete=true", text.encode())
        zabctl(server.address, "import", f"/zabctl-{number}", "--incomplete", typed=text)
        assert {f"/http-{number}/a", f"/zabctl-{number}/a"} <= set(tree_of(server))


# What the server refuses only after many nodes: the last lines, the options, and the exit code.
LATE_FAULTS = {
    "missing parent": ([{"path": "/no/parent"}], (), 5),
    "child before its parent": ([{"path": "/1/a/b"}, {"path": "/1/a"}], (), 5),
    "repeated line": ([{"path": "/0"}], (), 6),
    "unknown scheme": ([{"path": "/a", "acl": ["no:such:r"]}], (), 1),
    "auth without an identity": ([{"path": "/a", "acl": ["auth::cdrwa"]}], (), 1),
    "closed parent": ([{"path": "/a", "acl": ["world:anyone:r"]}, {"path": "/a/b"}], (), 9),
    "TTLs are off": ([{"path": "/a", "kind": "ttl", "ttl_ms": 9000}], (), 1),
    "too large for the server": ([{"path": "/a", "data": "x" * 300_000}], (), 3),
    "too large for zabctl": ([{"path": "/a", "data": "x" * 2_000_000}], (), 1),
    "closed parent that exists": ([{"path": "/closed/a"}], ("--existing", "skip"), 9),
    "data of a closed node": ([{"path": "/closed", "data": "x", "acl": ["world:anyone:r"]}],
                              ("--existing", "overwrite"), 9),
    "ACL of a closed node": ([{"path": "/closed", "acl": ["world:anyone:rw"]}], ("--existing", "overwrite"), 9),
}


def test_an_import_writes_nothing_if_the_server_would_refuse_a_part(tmp_path):
    with harness.zabd(tmp_path, {"jute.maxbuffer": "200000"}) as small:
        zabctl(small.address, "create", "-p", "/old/closed", "", "world:anyone:r")
        before = tree_of(small)
        for name, (last, options, code) in LATE_FAULTS.items():
            text = lines({"path": ""}, *({"path": f"/{n}", "data": "x" * 100_000} for n in range(50)), *last)
            said = zabctl(small.address, "import", "/old" if options else "/new/to", *options, typed=text, code=code)
            assert "nothing was imported" in said.stderr and tree_of(small) == before, name


def test_an_export_without_its_digests_does_not_lock_the_owner_out(server):
    owner = ("--auth", "digest:bob:secret")
    zabctl(server.address, *owner, "create", "/to", "", "auth::cdrwa,world:anyone:r")
    assert "kept their ACLs" in imported(server, zabctl(server.address, "export", "/to", code=9).stdout, *owner,
                                         "--existing", "overwrite")
    zabctl(server.address, *owner, "set", "/to", "still mine")


def test_an_export_without_its_digests_does_not_pretend_to_close_a_node(server):
    owner = ("--auth", "digest:bob:secret")
    zabctl(server.address, *owner, "create", "/to", "", "auth::cdrwa,world:anyone:r")
    text = zabctl(server.address, "export", "/to", code=9).stdout
    zabctl(server.address, *owner, "setAcl", "/to", "world:anyone:cdrwa")
    assert "would keep its other ACL" in imported(server, text, "--existing", "overwrite", code=1)
    assert "kept their ACLs" in imported(server, text, "--existing", "overwrite", "--incomplete")


def test_an_empty_container_stays_unused_so_that_it_is_not_deleted(server):
    assert imported(server, lines(queue("", 9, kind="container"), queue("/empty", 9, kind="container"))) == ""
    assert [next_number(server, path) for path in ("/to", "/to/empty")] == [9, 0]


def test_the_counters_of_an_import_in_many_parts_are_exact(server):
    names = [f"/{'x' * 2000}-{number:010}" for number in range(6000, 0, -2)]
    assert imported(server, lines({"path": ""}, *(queue(name, 1) for name in names))) == ""
    assert [next_number(server, "/to" + name) for name in ("", names[0], names[-1])] == [6001, 1, 1]


@pytest.mark.parametrize("has_directory", (True, False))
def test_a_large_pipe_goes_to_a_temporary_file_if_there_can_be_one(server, tmp_path, has_directory):
    temporary = tmp_path / "temporary"
    if has_directory:
        temporary.mkdir()
    with subprocess.Popen([os.environ["ZABCTL_BINARY"], "--server", server.address, "import", "/to"], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          env={**os.environ, "TMPDIR": str(temporary)}) as program:
        program.stdin.write(lines({"path": ""}, *({"path": f"/{n}", "data": "x" * 100_000} for n in range(120))))
        files = [os.readlink(entry) for entry in os.scandir(f"/proc/{program.pid}/fd")]
        assert any(name.startswith(str(temporary)) and name.endswith("(deleted)") for name in files) == has_directory
        assert program.communicate()[0] == "121 nodes imported, 0 skipped\n"


# --- offline ----------------------------------------------------------------------------------------------------------

def offline(text, path, directory, *options, code=0):
    return zabd("import", "--tree", "-", "--path", path, "--to", directory, *options, typed=text, code=code)


def test_each_member_imports_the_whole_tree_with_its_stats(server, tmp_path):
    with session(server) as link:
        write_every_kind(link)
    before, text = tree_of(server), exported(server, "/", "--stat")
    ensemble = Ensemble(tmp_path / "new", config=releases.CONFIG)
    advice = offline(text, "/", ensemble[1].data_dir).stdout.splitlines()[-1]
    commands = [shlex.split(advice.replace(str(ensemble[1].data_dir), str(ensemble[n].data_dir)))[1:] for n in (2, 3)]
    assert "another state" in zabd(*commands[0], typed=text.replace("again", "other"), code=2).stderr
    for command in commands:
        zabd(*command, typed=text)
    with ensemble:
        assert [tree_of(ensemble[number]) for number in (1, 2, 3)] == [before] * 3
        assert sorted(exported(ensemble[1], "/", "--stat").splitlines()) == sorted(text.splitlines())
        assert next_number(ensemble[2], "/plain") == 6
        assert tree_of(ensemble[2])["/plain"][1].pzxid > max(stat.pzxid for _, stat, _ in before.values())


def test_the_export_of_http_keeps_its_stats_too(server, tmp_path):
    make_queues(server)
    new = harness.zabd(tmp_path / "new", releases.CONFIG, dataLogDir=tmp_path / "log")
    with session(server) as link:
        link.result(Op.CREATE, wire.create("/from/leased", flags=Mode.EPHEMERAL))
        offline(server.http("GET", HTTP_EXPORT % "/").text, "/", new.data_dir, "--log-to", tmp_path / "log")
    with new:
        assert lasting(tree_of(new)) == lasting(tree_of(server))
        assert next_number(new, "/from/drained") == 10


def test_a_subtree_without_stats_gets_its_parents_and_any_counter(tmp_path):
    new = harness.zabd(tmp_path)
    text = lines(queue("", BILLION), {"path": "/old"}, {"path": "/old/n-0900000000"})
    assert "export with --stat" in offline(text, "/a/b", new.data_dir).stdout
    assert str(new.data_dir) in offline(lines({"path": ""}), "/", new.data_dir, code=2).stderr
    with new:
        assert [next_number(new, path) for path in ("/a", "/a/b", "/a/b/old")] == [1, BILLION, 900_000_001]


@pytest.mark.parametrize("node, error", [
    ({"path": ""}, "twice"),
    ({"path": "/no/parent"}, "lacks its parent"),
    ({"path": "/zookeeper"}, "reserved"),
    ({"path": "", "kind": "container"}, "the root cannot"),
    ({"path": "/a", "kind": "ttl", "ttl_ms": 5}, "--stat"),
    ({"path": "/a", "acl": ["digest:bob:x:r"]}, "lacks the digests"),
    ({"path": "/a", "acl": ["auth::r"]}, "ACL is invalid"),
    ("nonsense", "line 2"),
])
def test_no_server_starts_after_a_refused_import(tmp_path, node, error):
    new = harness.zabd(tmp_path)
    assert error in offline(lines({"path": ""}, node), "/", new.data_dir, code=3).stderr
    assert "unfinished" in zabd("--check", "--port", 0, "--data-dir", new.data_dir, code=3).stderr


@pytest.mark.parametrize("arguments", ("", "--tree -", "--tree - --path app", "--tree - --path / --from old",
                                       "--from old --path /", "--tree missing --path /"))
def test_wrong_arguments_create_nothing(tmp_path, arguments):
    zabd("import", *arguments.split(), "--to", tmp_path / "new", code=2)
    assert not (tmp_path / "new").exists()
