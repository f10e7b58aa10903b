"""Limits for tenants: how operators set them with zabctl and the API, and what clients of an ensemble then notice.

Tenants connect from addresses in 127.0.1.0/24, so that rules for addresses do not bind the tests' own tools.
"""

import concurrent.futures
import contextlib
import socket
import subprocess
import time

import pytest

import harness
import wire
from admin import READER, admin_server
from admin_ensemble import AdminEnsemble
from admin_tree import BEN, SUPER, basic, digest
from test_zabctl import FAILED, NO_NODE, NOT_ALLOWED, OK, USAGE, Answer, binary, environment
from waiting import SECONDS
from wire import Err, Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

NODE = "/zookeeper/zabd_limits"
API = "/api/v1/limits"
RULES_MAX = 100
BATCH = "requests=1000 bytes=1048576 for address 10.1.0.0/16"
OF_FILE = "ephemerals=1 for subtree /configured"
CONFIG = {"DigestAuthenticationProvider.superDigest": digest(SUPER), "zabd.admin.operators": digest(BEN),
          "audit.enable": "true", "zabd.limit.configured": OF_FILE}
REFUSED = Err.SYSTEM_ERROR


def zabctl(server, *words, code=OK, user=SUPER, stdin=b""):
    login = ["--auth", f"digest:{user}"] if user else []
    done = subprocess.run([binary(), "--server", server.address, *login, *words], input=stdin, capture_output=True,
                          timeout=SECONDS, env=environment())
    assert done.returncode == code, (words, done.stdout, done.stderr)
    return Answer(done)


def put(server, name, rule, user=SUPER):
    return server.http("PUT", f"{API}/{name}", headers=basic(user), body={"rule": rule})


def delete(server, name, user=SUPER):
    return server.http("DELETE", f"{API}/{name}", headers=basic(user))


def hits(server, limit):
    return server.get(API, token=READER)[1]["hits"][limit]


class Tenant(wire.RawConnection):
    """A connection from a chosen address."""

    def __init__(self, server, address):
        super().__init__(server.host, server.port)
        self.socket.close()
        self.socket = socket.create_connection((server.host, server.port), SECONDS, source_address=(address, 0))

    def log_in(self, user):
        assert self.call(Op.AUTH, wire.auth("digest", user.encode()), wire.XID_AUTH).err == Err.OK

    def create_ephemeral(self, parent=""):
        return self.call(Op.CREATE, wire.create(parent + "/e-", flags=Mode.EPHEMERAL | Mode.SEQUENTIAL)).err

    def watch(self, path):
        return self.call(Op.ADD_WATCH, wire.add_watch(path, wire.WatchMode.PERSISTENT)).err

    def seconds_to_read(self, path, count):
        """Sends all requests at once. Each must succeed."""
        start = time.monotonic()
        self.send_bytes(wire.frame(wire.header(1, Op.GET_DATA) + wire.get_data(path)) * count)
        assert {self.receive_reply().err for _ in range(count)} == {Err.OK}
        return time.monotonic() - start

    def end(self):
        with contextlib.suppress(wire.ConnectionClosed, OSError):
            self.call(Op.CLOSE_SESSION)
        self.close()


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    with AdminEnsemble(tmp_path_factory.mktemp("tenants"), config=CONFIG) as running:
        for path in ("/configured", "/jobs", "/jobs-other"):
            zabctl(running[1], "create", path)
        zabctl(running[1], "create", "/large", "x" * 10_000)
        yield running


@pytest.fixture
def first(ensemble):
    """The member at which rules are set. Each test begins without the node."""
    yield ensemble.admin(1)
    with contextlib.closing(Tenant(ensemble[1], harness.HOST)) as operator:
        operator.connect()
        operator.log_in(SUPER)
        assert operator.call(Op.DELETE, wire.delete(NODE)).err in (Err.OK, Err.NO_NODE)
        operator.end()


@pytest.fixture
def second(ensemble):
    """The member to which tenants connect."""
    return ensemble.admin(2)


@pytest.fixture
def connect(second):
    """Opens a session, which ends with the test. Raises ConnectionClosed if the server refuses it."""
    with contextlib.ExitStack() as stack:
        def open_session(address="127.0.1.1", user=None, server=second):
            tenant = Tenant(server, address)
            stack.callback(tenant.end)
            tenant.connect()
            if user:
                tenant.log_in(user)
            tenant.result(Op.SYNC, wire.sync("/"))
            return tenant
        yield open_session


def await_rule(server, name, rule, source="node"):
    server.await_answer(API, lambda limits: {"name": name, "rule": rule, "source": source} in limits["rules"])


@pytest.fixture
def limit(first, second):
    """Sets a rule at the first member, and waits until it is in force at the second."""
    def set_rule(rule, name="test"):
        zabctl(first, "limits", "set", name, rule)
        await_rule(second, name, rule)
    return set_rule


# --- zabctl -----------------------------------------------------------------------------------------------------------

def test_zabctl_sets_lists_replaces_and_removes_rules(first):
    empty = zabctl(first, "limits", user=None)
    assert empty.out == "no rules\n" and "zoo.cfg" in empty.err and API in empty.err
    zabctl(first, "limits", "set", "batch", *BATCH.split())
    assert zabctl(first, "limits", "set", "all", "watches=5  sessions=9 for address *", "--json").json == {
        "name": "all", "rule": "sessions=9 watches=5 for address *"}
    zabctl(first, "limits", "set", "all", "sessions=50 for address *")
    assert zabctl(first, "limits", "list").out == f"NAME   RULE\nall    sessions=50 for address *\nbatch  {BATCH}\n"
    zabctl(first, "limits", "rm", "all")
    assert zabctl(first, "limits", "--json").json == {"rules": [{"name": "batch", "rule": BATCH}], "fault": None}
    zabctl(first, "limits", "remove", "batch")
    assert "has no rule batch" in zabctl(first, "limits", "remove", "batch", code=NO_NODE).err


def test_zabctl_works_in_the_shell_and_with_a_chroot(first):
    lines = f"connect {first.address}/jobs\nlimits set batch {BATCH}\nlimits\n"
    assert f"batch  {BATCH}\n" in zabctl(first, stdin=lines.encode()).out


@pytest.mark.parametrize("words, message", [
    (["set"], "limits set NAME RULE"),
    (["set", "a"], "limits set NAME RULE"),
    (["remove", "a", "b"], "limits remove NAME"),
    (["list", "a"], "usage: limits,"),
    (["drop", "a"], "drop"),
    (["set", "a=b", BATCH], "is not a name for a rule"),
    (["set", "a", "requests=0 for address *"], "needs a number from 1"),
    (["set", "a", "requests=5"], "a rule ends with"),
    (["set", "a", "sessions=5 for subtree /jobs"], "a subtree has no sessions"),
    (["set", "a", "watches=1 for identity sasl:a\nb=watches=1 for address *"], "control character"),
])
def test_zabctl_refuses_bad_input(ensemble, words, message):
    assert message in zabctl(ensemble[1], "limits", *words, code=USAGE).err


def test_bash_completes_the_actions():
    def candidates(*words):
        return harness.run(binary(), "--complete", "--", *words).split()
    assert candidates("lim") == ["limits"]
    assert candidates("limits", "") == ["list", "remove", "rm", "set"]
    assert candidates("limits", "s") == ["set"]


# --- the API ----------------------------------------------------------------------------------------------------------

def test_the_api_sets_lists_and_removes_rules(first):
    configured = {"name": "configured", "rule": OF_FILE, "source": "zoo.cfg"}
    assert put(first, "batch", BATCH).json() == {"name": "batch", "rule": BATCH, "fault": None}
    assert first.get(API, token=READER)[1]["rules"] == [{"name": "batch", "rule": BATCH, "source": "node"}, configured]
    assert delete(first, "batch").json() == {"name": "batch", "fault": None}
    assert first.get(API, token=READER)[1]["rules"] == [configured]
    for name in ("batch", "configured"):
        answer = delete(first, name)
        assert (answer.status, answer.error) == (404, "NotFound")


@pytest.mark.parametrize("method, path, body", [
    ("PUT", "/a", {}), ("PUT", "/a", {"rule": 5}), ("PUT", "/a", {"rule": ""}), ("PUT", "/a", b"{"),
    ("PUT", "/a", {"rule": BATCH, "more": 1}), ("PUT", "/a", {"rule": "requests=1 for address nowhere"}),
    ("PUT", "/", {"rule": BATCH}), ("PUT", "/a/b", {"rule": BATCH}), ("PUT", "/a?now=1", {"rule": BATCH}),
    ("DELETE", "/a%20b", None), ("DELETE", "/a", {}), ("GET", "?all=1", None),
])
def test_the_api_refuses_bad_input(ensemble, method, path, body):
    answer = ensemble.admin(1).http(method, API + path, headers=basic(SUPER), body=body)
    assert (answer.status, answer.error) == (400, "BadArguments")


def test_changes_over_the_api_are_audited(first):
    def is_audited(user, result):
        return lambda found: any(user in record["user"] and (record["path"], record["result"]) == (NODE, result)
                                 for record in found["records"])
    assert put(first, "batch", BATCH).status == 200
    assert put(first, "batch", BATCH, user=BEN).status == 403
    first.await_answer("/api/v1/audit?operation=create", is_audited("super", "success"))
    first.await_answer("/api/v1/audit?operation=setData", is_audited("ben", "failure"))


# --- both -------------------------------------------------------------------------------------------------------------

def test_changes_need_the_permission_to_write_the_members(first):
    assert "/zookeeper/config" in zabctl(first, "limits", "set", "a", BATCH, user=None, code=NOT_ALLOWED).err
    zabctl(first, "limits", "set", "a", BATCH)
    assert "super user" in zabctl(first, "limits", "rm", "a", user=BEN, code=NOT_ALLOWED).err
    for answer in (put(first, "a", BATCH, user=BEN), delete(first, "a", user=BEN)):
        assert (answer.status, answer.error) == (403, "NoAuth") and "/zookeeper/config" in answer.text
    assert first.http("DELETE", API + "/a", token=READER).status == 403
    assert first.http("DELETE", API + "/a", token=None).status == 401

    zabctl(first, "setAcl", "/zookeeper/config", f"world:anyone:r,digest:{digest(BEN)}:w")
    try:
        zabctl(first, "limits", "set", "b", BATCH, user=BEN)
        assert delete(first, "a", user=BEN).status == 200
    finally:
        zabctl(first, "setAcl", "/zookeeper/config", "world:anyone:r")


def test_comments_and_lines_that_do_not_parse_stay_and_are_reported(first):
    old = "watches=1 for subtree /old"
    zabctl(first, "create", NODE, f"# by Ben\r\n a = {old}\r\nb=oops\n\na={old}\nc={old}\nc={old}\n# end")
    assert "line 3" in zabctl(first, "limits").err
    assert zabctl(first, "limits", "--json").json["fault"].startswith("line 3")
    assert "line 3" in zabctl(first, "limits", "set", "a", BATCH).err
    assert delete(first, "c").json()["fault"].startswith("line 3")
    assert first.get(API)[1]["fault"].startswith("line 3")
    assert zabctl(first, "get", "--raw", NODE).out == f"# by Ben\r\na={BATCH}\nb=oops\n\n# end\n"


def test_a_full_node_takes_no_further_rule(first):
    zabctl(first, "create", NODE, "".join(f"r{number}={BATCH}\n" for number in range(RULES_MAX)))
    assert f"{RULES_MAX} rules at most" in zabctl(first, "limits", "set", "more", BATCH, code=FAILED).err
    answer = put(first, "more", BATCH)
    assert (answer.status, answer.error) == (409, "TooManyRules")
    assert put(first, "r7", "watches=1 for subtree /jobs").status == 200


def test_operators_at_several_members_lose_no_change(ensemble, first):
    def set_rule(number):
        member = ensemble.admin(1 + number % 3)
        if number % 2:
            zabctl(member, "limits", "set", f"r{number}", BATCH)
        else:
            assert put(member, f"r{number}", BATCH).status == 200

    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        list(pool.map(set_rule, range(24)))
    assert len(zabctl(first, "limits", "--json").json["rules"]) == 24


# --- what clients notice ----------------------------------------------------------------------------------------------

@pytest.mark.parametrize("tenant", ["address 127.0.1.0/24", "identity digest:ben", "subtree /jobs"])
def test_requests_are_slowed_down(limit, connect, second, tenant):
    client = connect(user=BEN)
    limit(f"requests=100 for {tenant}")
    before = hits(second, "requests")
    assert client.seconds_to_read("/jobs", 150) >= 0.45      # the first second's worth passes at once
    assert hits(second, "requests") > before


@pytest.mark.parametrize("tenant", ["address 127.0.1.1", "identity digest:*", "subtree /large"])
def test_bytes_are_slowed_down(limit, connect, second, tenant):
    limit(f"bytes=200000 for {tenant}")
    before = hits(second, "bytes")
    assert connect(user=BEN).seconds_to_read("/large", 30) >= 0.4
    assert hits(second, "bytes") > before


@pytest.mark.parametrize("tenant", ["address 127.0.1.2", "identity digest:eve", "subtree /jobs"])
def test_a_rate_does_not_bind_others(limit, connect, second, tenant):
    limit(f"requests=1 bytes=1 for {tenant}")
    before = hits(second, "requests"), hits(second, "bytes")
    connect(user=BEN).seconds_to_read("/jobs-other", 50)
    assert (hits(second, "requests"), hits(second, "bytes")) == before


@pytest.mark.parametrize("tenant", ["address 127.0.1.1", "identity digest:ben"])
def test_one_session_more_ends(limit, connect, tenant):
    limit(f"sessions=2 for {tenant}")
    one, two = connect(user=BEN), connect(user=BEN)
    with pytest.raises(wire.ConnectionClosed):
        connect(user=BEN)
    connect("127.0.1.2")
    connect(user=SUPER)
    one.end()
    connect(user=BEN)
    two.result(Op.EXISTS, wire.exists("/"))


def test_with_a_star_each_address_is_a_tenant(limit, connect):
    limit("ephemerals=1 for address *")
    clients = [connect("127.0.1.1"), connect("127.0.1.2"), connect("127.0.1.1")]
    assert [client.create_ephemeral() for client in clients] == [Err.OK, Err.OK, REFUSED]


@pytest.mark.parametrize("tenant", ["address 127.0.1.1", "identity digest:ben", "subtree /jobs"])
def test_one_watch_more_is_refused(limit, connect, tenant):
    limit(f"watches=2 for {tenant}")
    one, two = connect(user=BEN), connect(user=BEN)
    assert [one.watch("/jobs/a"), two.watch("/jobs/b"), two.watch("/jobs/c")] == [Err.OK, Err.OK, REFUSED]
    assert two.call(Op.GET_DATA, wire.get_data("/jobs", watch=True)).err == REFUSED
    assert connect("127.0.1.2").watch("/jobs-other") == Err.OK
    one.end()
    assert two.watch("/jobs/c") == Err.OK


@pytest.mark.parametrize("tenant", ["address 127.0.1.1", "identity digest:ben", "subtree /jobs"])
def test_one_ephemeral_more_is_refused(limit, connect, tenant):
    limit(f"ephemerals=2 for {tenant}")
    one, two = connect(user=BEN), connect(user=BEN)
    assert [client.create_ephemeral("/jobs") for client in (one, two, two)] == [Err.OK, Err.OK, REFUSED]
    assert connect("127.0.1.2").create_ephemeral("/jobs-other") == Err.OK
    one.end()
    assert two.create_ephemeral("/jobs") == Err.OK


def test_the_ephemerals_of_a_subtree_are_counted_over_all_members(limit, connect, first):
    limit("ephemerals=1 for subtree /jobs")
    assert connect(server=first).create_ephemeral("/jobs") == Err.OK
    assert connect().create_ephemeral("/jobs") == REFUSED


def test_the_super_user_is_exempt(limit, connect, second):
    limit("requests=1 watches=0 ephemerals=0 for address 127.0.1.1")
    limit("requests=1 watches=0 ephemerals=0 for subtree /jobs", name="jobs")
    before = hits(second, "requests")
    client = connect(user=SUPER)
    client.seconds_to_read("/jobs", 50)
    assert (client.watch("/jobs"), client.create_ephemeral("/jobs")) == (Err.OK, Err.OK)
    assert hits(second, "requests") == before


def test_a_hit_is_logged_and_counted(ensemble, limit, connect, second):
    limit("watches=0 for address 127.0.1.9", name="noisy")
    before = hits(second, "watches")
    client = connect("127.0.1.9")
    assert client.watch("/jobs") == REFUSED
    second.await_in_log(rf"client at limit=watches address=127\.0\.1\.9 session={client.session.session_id:#x}: "
                        "its request is refused by the rule noisy")
    assert hits(second, "watches") == int(ensemble.figures(2)["zk_zabd_limit_hits_watches"]) == before + 1
    assert f'zabd_limit_hits_total{{limit="watches"}} {before + 1}\n' in second.http("GET", "/metrics").text


# --- zoo.cfg and restarts ---------------------------------------------------------------------------------------------

def test_a_rule_of_zoo_cfg_holds_unless_the_node_replaces_it(limit, connect, first, second):
    await_rule(second, "configured", OF_FILE, "zoo.cfg")
    client = connect()
    assert [client.create_ephemeral("/configured") for _ in range(2)] == [Err.OK, REFUSED]
    limit("ephemerals=3 for subtree /configured", name="configured")
    assert client.create_ephemeral("/configured") == Err.OK
    zabctl(first, "limits", "remove", "configured")
    await_rule(second, "configured", OF_FILE, "zoo.cfg")
    assert client.create_ephemeral("/configured") == REFUSED


def test_a_bad_rule_in_zoo_cfg_stops_the_start(tmp_path):
    with pytest.raises(harness.ServerFailed, match=r"zoo\.cfg:\d+: zabd\.limit\.batch.*'requests=many' needs a number"):
        admin_server(tmp_path, config={"zabd.limit.batch": "requests=many for address *"}).start()


def test_rules_survive_a_restart_of_all_members(ensemble, limit, connect, second):
    limit("ephemerals=0 for subtree /jobs")
    ensemble.kill_all()
    ensemble.start()
    assert connect().create_ephemeral("/jobs") == REFUSED
    await_rule(second, "test", "ephemerals=0 for subtree /jobs")
