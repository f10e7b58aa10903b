"""Sessions, locks and elections over HTTP, on an ensemble of three."""

import base64
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import signal
import socket
import subprocess

import pytest
from kazoo.client import KazooClient
from kazoo.security import make_digest_acl, make_digest_acl_credential

import mixed
import recipe_servers
from admin import OPERATOR, READER
from admin_ensemble import AdminEnsemble
from http_sessions import LONG_SESSIONS, Owner, answer_on, await_waiting, children, is_open, refusal
from test_recipes_interop import contender, curator  # noqa: F401 (fixtures)
from waiting import SECONDS, eventually

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples" / "http"
ANN = {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode()}
ENDED = (410, "SessionExpired")
SHORT_MS = 8000         # a test waits for it, and a stall between two renewals is shorter
TURNS = 10

_numbers = itertools.count()


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    config = {**LONG_SESSIONS, "audit.enable": "true", "maxClientCnxns": 0,
              "zabd.admin.operators": make_digest_acl_credential("ann", "secret")}
    with AdminEnsemble(tmp_path_factory.mktemp("ensemble"), config=config) as ensemble:
        yield ensemble


@pytest.fixture
def ensemble(running):
    running.launch(*running.others(*running.awake()))
    running.await_all_in()
    return running


@pytest.fixture
def members(ensemble):
    return [ensemble.admin(number) for number in ensemble.members]


@pytest.fixture
def zk(ensemble):
    client = KazooClient(ensemble.hosts(), timeout=SECONDS)
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


@pytest.fixture
def path():
    return f"/test{next(_numbers)}/recipe"


def await_queue(member, path, length):
    eventually(lambda: len(children(member, path)) == length)
    return children(member, path)


def await_claimed(member, node):
    eventually(lambda: member.get(f"/api/v1/tree{node}")[1]["stat"]["aversion"] > 0)


# --- sessions --------------------------------------------------------------------------------------------------------

def test_a_session_is_used_at_any_member_and_takes_its_nodes_along(members, zk, path):
    one, two, three = members
    owner = Owner(one)
    assert owner.done(two, "POST", "sessions/renew") == {
        "id": owner.id, "secret": owner.secret, "timeout_ms": owner.timeout_ms}
    made = owner.done(three, "POST", f"tree{path}/a-?parents=true", {"mode": "ephemeral", "sequential": True})
    assert (made["path"], made["stat"]["ephemeral_owner"]) == (f"{path}/a-0000000000", owner.id)
    repeated = [owner.ask(member, "PUT", f"raw{path}/b?ephemeral=true", b"x") for member in members]
    assert [answer.status for answer in repeated] == [201, 200, 200]
    assert refusal(Owner(two).ask(two, "PUT", f"raw{path}/b?ephemeral=true", b"y")) == (409, "NodeExists")
    owner.done(one, "POST", "multi", {"operations": [{"op": "create", "path": f"{path}/c", "mode": "ephemeral"}]})
    zk.sync(path)
    assert {hex(zk.exists(node).ephemeralOwner) for node in await_queue(one, path, 3)} == {owner.id}

    assert owner.done(two, "POST", "sessions/close") == {"id": owner.id}
    assert children(two, path) == []
    for method, asked in (("POST", "sessions/renew"), ("POST", "sessions/close"), ("PUT", f"raw{path}"),
                          ("POST", f"locks{path}"), ("DELETE", f"tree{path}?version=-1")):
        assert refusal(owner.ask(three, method, asked)) == ENDED


def test_a_write_that_cannot_be_made_in_the_session_is_refused(members, path):
    one = members[0]
    owner = Owner(one)
    owner.done(one, "PUT", f"raw{path}/a?parents=true", b"x")
    for asked in ("copy", "move"):
        refused = owner.ask(one, "POST", f"{asked}{path}/a", {"to": f"{path}/b"})
        assert refusal(refused) == (400, "BadArguments") and b"X-Zabd-Session" in refused.body
    assert children(one, path) == [f"{path}/a"]


def test_only_its_owners_renewals_keep_a_session_alive(members, path):
    one, two, _ = members
    Owner(one).done(one, "POST", f"locks{path}")
    renewed, silent = Owner(one, SHORT_MS), Owner(one, SHORT_MS)
    guessed = {"X-Zabd-Session": silent.secret[:-32] + "0" * 32}
    turns = itertools.cycle(members)

    def silent_has_ended():
        member = next(turns)
        renewed.done(member, "POST", "sessions/renew")
        assert refusal(member.http("POST", "/api/v1/sessions/renew", guessed)) == ENDED
        return not is_open(one, silent.id)

    with silent.waiting(two, f"locks{path}") as wait:
        await_queue(one, path, 2)
        eventually(silent_has_ended)
        assert refusal(answer_on(wait)) == ENDED
    renewed.done(one, "POST", "sessions/close")


def test_requests_of_one_session_at_all_members_at_once_leave_one_node(members, path):
    owner = Owner(members[0])

    def repeated(member, asked):
        """As an owner does after 503."""
        return eventually(lambda: (answer := owner.ask(member, "POST", asked)).status != 503 and answer)

    with concurrent.futures.ThreadPoolExecutor(9) as pool:
        answers = list(pool.map(repeated, members * 3, [f"locks{path}"] * 6 + ["sessions/renew"] * 3))
    assert [answer.status for answer in answers] == [200] * 9, answers
    assert {answer.json()["node"] for answer in answers[:6]} == set(await_queue(members[0], path, 1))


def test_an_operator_ends_it_by_its_id(members):
    owner = Owner(members[0])
    assert members[0].http("DELETE", f"/api/v1/sessions/{owner.id}").status == 200
    assert refusal(owner.ask(members[1], "POST", "sessions/renew")) == ENDED


def test_roles_and_acls_hold_and_the_audit_log_has_no_secret(members, zk, path):
    one = members[0]
    zk.ensure_path(path)
    zk.set_acls(path, [make_digest_acl("ann", "secret", all=True)])
    token, ann = Owner(one), Owner(one, headers=ANN)
    for asked in ("sessions", "sessions/renew", "sessions/close", f"locks{path}", f"elections{path}"):
        assert refusal(one.http("POST", f"/api/v1/{asked}", token.headers, token=READER)) == (403, "Forbidden")
    assert refusal(token.ask(one, "POST", f"locks{path}")) == (403, "NoAuth")
    nodes = {"digest:ann": ann.done(one, "POST", f"locks{path}")["node"],
             "token:operator": token.done(one, "POST", f"locks{path}-open")["node"]}
    for user, node in nodes.items():
        [record] = one.await_answer(f"/api/v1/audit?path={node}", lambda found: found["records"])["records"]
        assert user in record["user"] and record["session"] == (ann if "ann" in user else token).id
    written = one.log_text() + "".join(file.read_text() for file in one.directory.rglob("audit*.log"))
    assert token.id in written and token.secret[-32:] not in written


@pytest.mark.parametrize("secret", [None, "", "x", "0" * 56, "1" * 54, "1" * 58])
def test_what_needs_a_session_says_so(members, path, secret):
    for method, asked, body in (("POST", "sessions/renew", None), ("POST", f"locks{path}", None),
                                ("PUT", f"raw{path}?ephemeral=true", b""), ("POST", "tree/e", {"mode": "ephemeral"})):
        answer = members[0].http(method, f"/api/v1/{asked}", {"X-Zabd-Session": secret}, body)
        assert answer.status == 400 and "X-Zabd-Session" in answer.text


# --- locks -----------------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("kind, name", [("locks", "-lock-"), ("elections", "-latch-")])
def test_grants_follow_each_other_with_rising_tokens(members, zk, path, kind, name):
    one, two, three = members
    first, second = Owner(one), Owner(two)
    grant = first.done(one, "POST", f"{kind}{path}", {"identifier": "first"})
    zk.sync(path)
    data, stat = zk.get(grant["node"])
    assert name in grant["node"] and (data, hex(stat.czxid), grant["session"]) == (b"first", grant["token"], first.id)
    assert first.done(two, "POST", f"{kind}{path}", {"identifier": "first"}) == grant
    with second.waiting(three, f"{kind}{path}") as wait:
        await_queue(three, path, 2)
        second.done(one, "POST", "sessions/renew")
        assert not first.done(two, "DELETE", f"{kind}{path}?token=0x1")["released"]
        assert first.done(two, "DELETE", f"{kind}{path}?token={grant['token']}")["released"]
        later = answer_on(wait).json()
    assert later["session"] == second.id and int(later["token"], 16) > int(grant["token"], 16)
    assert not first.done(one, "DELETE", f"{kind}{path}")["released"]
    for each, status in ((grant, 404), (later, 200)):
        fence = {"op": "check", "path": each["node"], "version": -1}
        assert one.http("POST", "/api/v1/multi", body={"operations": [fence]}).status == status


def test_each_worker_of_a_session_is_a_contender_of_its_own(members, path):
    one, two, _ = members
    owner, lock = Owner(one), f"locks{path}"
    for holder in ({"identifier": "a"}, {"identifier": "127.0.0.1"}, {}):
        grant = owner.done(one, "POST", lock, holder)
        for other in ({"identifier": "a"}, {"identifier": "b"}, {}):
            answer = owner.ask(two, "POST", lock, {**other, "wait_ms": 0})
            assert answer.json() == grant if other == holder else refusal(answer) == (409, "NotGranted")
        assert owner.done(two, "DELETE", f"{lock}?token={grant['fencing_token']}")["released"]
        assert children(two, path) == []


def test_a_release_without_a_token_ends_only_a_wait(members, path):
    one = members[0]
    owner, lock = Owner(one), f"locks{path}"
    held = owner.done(one, "POST", lock, {"identifier": "holder"})["node"]
    for release in (f"{lock}?identifier=holder", lock):
        assert refusal(owner.ask(one, "DELETE", release)) == (409, "TokenNeeded")
    with owner.waiting(one, lock) as wait:
        await_queue(one, path, 2)
        assert not owner.done(one, "DELETE", f"{lock}?identifier=another")["released"]
        assert owner.done(one, "DELETE", lock)["released"]
        assert refusal(answer_on(wait)) == (409, "ContenderGone")
    assert children(one, path) == [held]


def test_a_fencing_token_is_the_czxid_in_decimal(members, path):
    one = members[0]
    holder = Owner(one)
    grant = holder.done(one, "POST", f"locks{path}")
    token = int(one.get(f"/api/v1/tree{grant['node']}")[1]["stat"]["czxid"], 16)
    with Owner(one).waiting(one, f"locks{path}"):
        await_queue(one, path, 2)
        [lock] = one.get(f"/api/v1/locks?below={path}")[1]["locks"]
    shown = [each["fencing_token"] for each in (grant, *lock["holders"], *lock["waiting"])]
    assert shown == [str(token), str(token), None]
    assert not holder.done(one, "DELETE", f"locks{path}?token={token + 1}")["released"]
    assert holder.done(one, "DELETE", f"locks{path}?token={token}")["released"]


def test_a_wait_that_is_given_up_removes_its_node(members, path):
    one, two, three = members
    held = [Owner(one).done(one, "POST", f"locks{path}")["node"]]
    waiter = Owner(two)
    for wait_ms in (0, 200):
        answer = waiter.ask(two, "POST", f"locks{path}", {"wait_ms": wait_ms})
        assert refusal(answer) == (409, "NotGranted") and held[0] in answer.text and children(two, path) == held
    with waiter.waiting(two, f"locks{path}"):
        await_queue(two, path, 2)
    assert await_queue(two, path, 1) == held
    await_waiting(two, 0)
    with waiter.waiting(two, f"locks{path}") as wait:
        await_waiting(two, 1)
        assert waiter.done(three, "DELETE", f"locks{path}")["released"]
        assert refusal(answer_on(wait)) == (409, "ContenderGone")


def test_a_request_that_was_repeated_elsewhere_leaves_the_node_to_the_new_one(members, path):
    one, two, three = members
    holder, waiter = Owner(one), Owner(one)
    holder.done(one, "POST", f"locks{path}")
    with waiter.waiting(two, f"locks{path}") as old:
        node = await_queue(three, path, 2)[1]
        await_waiting(two, 1)
        with waiter.waiting(three, f"locks{path}") as new:
            await_claimed(three, node)
            old.shutdown(socket.SHUT_WR)
            assert refusal(answer_on(old)) == (409, "NotGranted")
            holder.done(one, "POST", "sessions/close")
            assert answer_on(new).json()["node"] == node


def test_kazoo_and_a_holder_over_http_exclude_each_other(members, zk, path):
    one, lock = members[0], zk.Lock(path)
    owner = Owner(one)
    with lock:
        assert refusal(owner.ask(one, "POST", f"locks{path}", {"wait_ms": 0})) == (409, "NotGranted")
        assert len(children(one, path)) == 1
    owner.done(one, "POST", f"locks{path}")
    assert not lock.acquire(blocking=False)
    owner.release(one, f"locks{path}")
    assert lock.acquire(blocking=False)
    lock.release()


@pytest.mark.parametrize("ahead, twin_ends", [("lock-", ["__lock__-0000000000"]), (f"_c_{'a' * 32}-lock-", []),
                                              (f"{'a' * 32}__lock__", ["__lock__0000000001"])],
                         ids=["curator", "go", "kazoo"])
def test_a_twin_suits_the_library_that_is_ahead(members, zk, path, ahead, twin_ends):
    def fits():
        names = zk.get_children(path)
        return len(names) > 1 and [name[name.index("__"):] for name in names if name.startswith("twin")] == twin_ends

    first = zk.create(f"{path}/{ahead}", ephemeral=True, sequence=True, makepath=True)
    owner = Owner(members[0])
    with owner.waiting(members[0], f"locks{path}") as waiting:
        eventually(fits)
        zk.delete(first)
        assert answer_on(waiting).status == 200
    owner.release(members[0], f"locks{path}")
    assert not children(members[0], path)


def test_a_twin_is_numbered_during_the_wait_once_a_twin_ahead_is(members, zk, path):
    one, guid = members[0], "_c_00000000-0000-0000-0000-000000000000-"
    first = zk.create(f"{path}/{guid}lock-", ephemeral=True, sequence=True, makepath=True)
    with Owner(one).waiting(one, f"locks{path}") as waiting:
        node = await_queue(one, path, 2)[1]
        await_waiting(one, 1)
        zk.create(f"{path}/twin{guid}__lock__0000000000", ephemeral=True)
        eventually(lambda: any(name.endswith("__lock__0000000001") for name in zk.get_children(path)))
        zk.delete(first)
        assert answer_on(waiting).json()["node"] == node


def test_a_lock_that_both_kazoo_and_curator_use_is_refused(members, zk, path):
    with zk.Lock(path):
        zk.create(f"{path}/lock-", ephemeral=True, sequence=True)
        assert refusal(Owner(members[0]).ask(members[0], "POST", f"locks{path}")) == (409, "MixedContenders")
        assert len(children(members[0], path)) == 2


def contend_with(command, members, zk, path, kind):
    """The other contender enters while the lock is held over HTTP. Each that holds counts who else is inside."""
    base = path.removesuffix("/recipe")
    zk.ensure_path(f"{base}/inside")
    owner = Owner(members[0])
    asked = f"{'locks' if kind == 'lock' else 'elections'}{path}"
    owner.done(members[0], "POST", asked)
    other = recipe_servers.start([*command(members[0].address, base), kind, 1, TURNS])
    try:
        await_queue(members[0], path, 2)
        for member in members * 2:
            owner.done(member, "POST", asked)
            own = zk.create(f"{base}/inside/w-", ephemeral=True, sequence=True)
            assert len(zk.get_children(f"{base}/inside")) == 1
            zk.delete(own)
            owner.release(member, asked)
    finally:
        owner.done(members[0], "POST", "sessions/close")
        recipe_servers.check_contenders([other], TURNS)


@pytest.mark.parametrize("kind", ["lock", "latch"])
def test_with_the_recipes_of_cpp(contender, members, zk, path, kind):  # noqa: F811
    contend_with(lambda server, base: [contender, server, base, "curator"], members, zk, path, kind)


@pytest.mark.full
@pytest.mark.parametrize("kind", ["lock", "latch"])
def test_with_curator(curator, members, zk, path, kind):  # noqa: F811
    contend_with(lambda server, base: [*curator, server, base], members, zk, path, kind)


# --- members that go -------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("how", ["killed", "taken over"])
def test_a_grant_and_a_place_in_the_queue_outlast_their_member(ensemble, path, how):
    number = ensemble.leader()
    lost, other = ensemble.admin(number), ensemble.admin(ensemble.others(number)[0])
    holder, waiter = Owner(lost), Owner(lost)
    grant = holder.done(lost, "POST", f"locks{path}")
    with waiter.waiting(lost, f"locks{path}"):
        queue = await_queue(other, path, 2)
        ensemble.kill(number) if how == "killed" else ensemble[number].replace()
    ensemble.await_all_in()
    assert holder.done(other, "POST", f"locks{path}") == grant
    holder.done(other, "POST", "sessions/close")
    assert waiter.done(other if how == "killed" else lost, "POST", f"locks{path}")["node"] == queue[1]


def test_a_member_without_a_quorum_ends_its_waits_and_leaves_the_queue_alone(ensemble, path):
    member = ensemble.admin(1)
    holder, waiter = Owner(member), Owner(member)
    holder.done(member, "POST", f"locks{path}")
    with waiter.waiting(member, f"locks{path}") as wait:
        queue = await_queue(member, path, 2)
        ensemble.kill(2, 3)
        assert refusal(member.http("GET", f"/api/v1/raw{path}/none?after=absent")) == (503, "NotServing")
        assert refusal(answer_on(wait)) == refusal(holder.ask(member, "POST", "sessions/renew")) == (503, "NotServing")
    assert children(member, path, "?linearizable=false") == queue


@contextlib.contextmanager
def example(members, script, *words):
    urls = " ".join(f"http://127.0.0.1:{member.admin_port}" for member in members)
    process = subprocess.Popen([EXAMPLES / script, *words], start_new_session=True,
                               env={**os.environ, "ZABD_URLS": urls, "ZABD_TOKEN": OPERATOR})
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def test_the_examples_go_on_when_their_member_is_killed(ensemble, path, tmp_path):
    number = ensemble.leader()
    members = [ensemble.admin(n) for n in (number, *ensemble.others(number))]
    last = members[-1]

    def job(name):
        """Writes its token into a file, and runs until that is removed."""
        script = ('echo "$ZABD_LOCK_TOKEN $ZABD_FENCING_TOKEN" > "$0.new"; mv "$0.new" "$0"; '
                  'while [ -e "$0" ]; do sleep 0.5; done')
        return ["sh", "-c", script, tmp_path / name]

    def token_of(name):
        eventually((tmp_path / name).exists)
        decimal, hexadecimal = (tmp_path / name).read_text().split()
        assert hex(int(decimal)) == hexadecimal
        return int(decimal)

    with contextlib.ExitStack() as stack:
        def start(kind, name, *more):
            return stack.enter_context(example(members, f"{kind}.sh", f"{path}/{kind}", *more, *job(name)))

        service = start("service", "service", "10.0.0.7:80")
        scripts, tokens, queues = {}, {}, {}
        for kind in ("lock", "leader"):
            scripts[kind] = [start(kind, f"{kind}1")]
            tokens[kind] = token_of(f"{kind}1")
            scripts[kind].append(start(kind, f"{kind}2"))
            queues[kind] = await_queue(last, f"{path}/{kind}", 2)
        [registered] = await_queue(last, f"{path}/service", 1)

        ensemble.kill(number)
        ensemble.await_all_in()
        unrenewed = Owner(last, last.get(f"/api/v1/sessions/{registered.rpartition('/')[2]}")[1]["timeout_ms"])
        eventually(lambda: not is_open(last, unrenewed.id))

        assert last.http("GET", f"/api/v1/raw{registered}").body == b"10.0.0.7:80"
        service.terminate()
        await_queue(last, f"{path}/service", 0)
        for kind, (first, second) in scripts.items():
            assert children(last, f"{path}/{kind}") == queues[kind] and not (tmp_path / f"{kind}2").exists()
            (tmp_path / f"{kind}1").unlink()
            assert first.wait(SECONDS) == 0 and token_of(f"{kind}2") > tokens[kind]
            owner = last.get(f"/api/v1/tree{queues[kind][1]}")[1]["session"]
            assert last.http("DELETE", f"/api/v1/sessions/{owner}").status == 200
        assert scripts["lock"][1].wait(SECONDS) == 75
        eventually(lambda: children(last, f"{path}/leader") not in ([], queues["leader"][1:]))     # it stands again


def test_an_example_whose_node_is_deleted_while_it_waits_queues_again(ensemble, path):
    member = ensemble.admin(1)
    holder = Owner(member)
    holder.done(member, "POST", f"locks{path}")
    with example([member], "lock.sh", path, "true") as script:
        waiting = await_queue(member, path, 2)[1]
        assert member.http("DELETE", f"/api/v1/tree{waiting}?version=0").status == 200
        holder.done(member, "POST", "sessions/close")
        assert script.wait(SECONDS) == 0


def test_a_renewal_brings_the_secret_of_a_new_key(ensemble):
    """The last test on this ensemble, whose clients are disconnected in the seconds that follow."""
    leader = ensemble.admin(ensemble.leader())
    owner = Owner(leader)
    eventually(lambda: leader.http("POST", "/api/v1/renew-session-key").status == 202)
    eventually(lambda: owner.done(leader, "POST", "sessions/renew")["secret"] != owner.secret)
    owner.headers["X-Zabd-Session"] = owner.done(leader, "POST", "sessions/renew")["secret"]
    assert owner.done(leader, "POST", "sessions/close") == {"id": owner.id}


class BesideZookeeper(AdminEnsemble, mixed.MixedEnsemble):
    pass


@pytest.mark.full
def test_under_a_zookeeper_leader(tmp_path, path):
    with BesideZookeeper(tmp_path, mixed.led_by(mixed.ZOOKEEPER), config=LONG_SESSIONS) as ensemble:
        ensemble.make_lead(3)
        one, two = ensemble.admin(1), ensemble.admin(2)
        holder, waiter = Owner(one), Owner(two)
        assert holder.done(two, "POST", f"locks{path}") == holder.done(one, "POST", f"locks{path}")
        with waiter.waiting(one, f"locks{path}") as wait:
            await_queue(two, path, 2)
            waiter.done(two, "POST", "sessions/renew")
            holder.done(two, "POST", "sessions/close")
            assert answer_on(wait).json()["session"] == waiter.id
        assert refusal(holder.ask(one, "POST", "sessions/renew")) == ENDED
