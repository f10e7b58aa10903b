"""The ensemble as the HTTP endpoint of each member shows it, and a leader that is asked to step down."""

import contextlib
import socket
import subprocess
import threading
import time

import pytest

import harness
import timings
import wire
from admin import READER, WithAdmin, admin_config, admin_server
from admin_ensemble import AdminEnsemble
from ensemble import TIMES
from secured import secure_settings
from waiting import SECONDS, eventually, throughout
from wire import Err, Mode, Op

API = "/api/v1"


@pytest.fixture
def three(tmp_path):
    # A leader gives up a step-down after one tick.
    config = {"tickTime": 4000, "initLimit": 5, "syncLimit": 5, "zabd.holdMs": 1000 * SECONDS}
    with AdminEnsemble(tmp_path / "ensemble", voters=3, config=config) as ensemble:
        yield ensemble


def rows(overview):
    return {row["id"]: row for row in overview["servers"]}


def roles(overview):
    return {row["id"]: row["role"] for row in overview["servers"]}


def write(ensemble, number, count, path="/w"):
    with wire.open_session(ensemble[number]) as link:
        link.call(Op.CREATE, wire.create(path))
        for _ in range(count):
            link.result(Op.SET_DATA, wire.set_data(path, b"x"))
        link.result(Op.CLOSE_SESSION)


def test_a_server_alone_is_its_own_ensemble(tmp_path):
    with admin_server(tmp_path / "server") as server:
        status, shown = server.get(f"{API}/ensemble")
        assert status == 200
        assert (shown["role"], shown["serving"], shown["leader"]) == ("standalone", True, None)
        assert shown["quorum"] == {"voters": 1, "needed": 1, "in_touch": 1, "has": True}
        assert [row["self"] for row in shown["servers"]] == [True]
        assert shown["elections"] == []
        assert shown["health"] == {"level": "ok", "text": "this server is standalone", "since_ms": None}
        answer = server.http("POST", f"{API}/step-down")
        assert (answer.status, answer.error) == (409, "NotLeader")
        assert server.http("GET", f"{API}/ensemble?x=1").status == 400


@pytest.mark.timed
def test_every_member_shows_all_members(tmp_path):
    with AdminEnsemble(tmp_path / "ensemble", voters=3, observers=1) as ensemble:
        leader = ensemble.leader()
        write(ensemble, leader, 10)
        ensemble.await_converged()
        expected = {n: "leader" if n == leader else "follower" for n in (1, 2, 3)} | {4: "observer"}
        for number in (1, 2, 3, 4):
            # The others' zxids are those of the last probe, which may be older than the last transaction.
            shown = ensemble.await_overview(number, lambda o: roles(o) == expected and all(
                (r["reachable"], r["lag_txns"], r["zxid"]) == (True, 0, o["zxid"]) for r in o["servers"]))
            assert shown["self"] == number and shown["role"] == expected[number]
            assert shown["leader"] == leader and shown["serving"] is True
            assert shown["quorum"]["voters"] == 3 and shown["quorum"]["needed"] == 2 and shown["quorum"]["has"]
            assert shown["quorum"]["in_touch"] == (3 if number == leader else None)
            for row in shown["servers"]:
                assert row["reachable"] is True and row["self"] is (row["id"] == number)
                assert row["client_port"] == ensemble[row["id"]].port and row["observer"] is (row["id"] == 4)
                assert row["epoch"] == shown["epoch"]
                assert row["version"].startswith("3.")
                timings.record("age of a member's row in the overview", row["checked_ms_ago"] / 1000, at_most=10)
            assert shown["elections"][0]["role"] == expected[number]
            assert shown["elections"][0]["leader"] == leader and shown["elections"][0]["epoch"] == shown["epoch"]


@pytest.mark.full
def test_a_zookeeper_member_is_shown_like_the_others(tmp_path):
    with AdminEnsemble(tmp_path / "ensemble", voters=3, kinds={2: "zookeeper"}) as ensemble:
        number = 1 if ensemble.leader() != 1 else 3
        expected = {n: ensemble.mode(n) for n in (1, 2, 3)}
        shown = ensemble.await_overview(number, lambda o: roles(o) == expected and rows(o)[2]["reachable"])
        assert rows(shown)[2]["version"].startswith("3.") and rows(shown)[2]["zxid"].startswith("0x")


@pytest.mark.timed
def test_a_member_that_hangs_lags_on_the_leader_and_is_not_reached(three):
    leader = three.leader()
    follower, other = [n for n in (1, 2, 3) if n != leader]
    three.await_overview(leader, lambda o: rows(o)[follower]["lag_txns"] == 0)
    three.pause(follower)
    try:
        write(three, other, 25)
        with timings.measure("the overview shows that a member hangs", at_most=5):
            shown = three.await_overview(leader, lambda o: (rows(o)[follower]["lag_txns"] or 0) >= 26 and
                                         not rows(o)[follower]["reachable"] and rows(o)[other]["lag_txns"] == 0 and
                                         rows(o)[follower]["lag_ms"] > 0)
        assert rows(shown)[follower]["role"] is None
        assert rows(shown)[leader]["lag_ms"] == 0
        with timings.measure("an overview while a member hangs", at_most=5):
            three.overview(leader)
    finally:
        three.resume(follower)
    three.await_overview(leader, lambda o: rows(o)[follower]["reachable"] and rows(o)[follower]["lag_txns"] == 0 and
                         rows(o)[follower]["lag_ms"] == 0)


def test_a_killed_leader_shows_in_the_elections(three):
    old = three.leader()
    three.kill(old)
    new = three.await_leader(other_than=old)
    shown = three.await_overview(new, lambda o: o["role"] == "leader" and not rows(o)[old]["reachable"])
    newest, looking = shown["elections"][:2]
    assert (newest["role"], newest["leader"], newest["epoch"]) == ("leader", new, shown["epoch"])
    assert looking["role"] == "looking" and looking["at_ms"] <= newest["at_ms"]
    assert shown["quorum"]["in_touch"] == 2 and shown["quorum"]["has"] is True
    other = next(n for n in (1, 2, 3) if n not in (old, new))
    three.kill(other)
    lost = three.await_overview(new, lambda o: not o["serving"])
    assert lost["leader"] is None and lost["quorum"]["has"] is False


# --- health ---


def await_health(ensemble, level, text):
    """Waits until all that are awake say this of the ensemble."""
    for number in ensemble.awake():
        ensemble.await_overview(number, lambda o: (o["health"]["level"], o["health"]["text"]) == (level, text))


def test_all_members_say_who_is_missing_and_what_the_next_loss_does(three):
    await_health(three, "ok", "all 3 servers serve")
    for gone in (three.leader(), three.followers()[0]):
        three.kill(gone)
        three.await_all_in()
        await_health(three, "warning", f"server {gone} is unreachable: one more loss stops writes")
        three.launch(gone)
        three.await_all_in()
        await_health(three, "ok", "all 3 servers serve")
    frozen = three.followers()[0]
    three.pause(frozen)
    await_health(three, "warning", f"server {frozen} is unreachable: one more loss stops writes")
    three.resume(frozen)
    await_health(three, "ok", "all 3 servers serve")


def test_a_lost_quorum_is_told_with_its_time(three):
    left, *gone = 1, 2, 3
    before = time.time()
    three.await_overview(left, lambda shown: all(server["vitals"] for server in shown["servers"]))     # it hears them
    three.kill(*gone)
    text = "no quorum: writes are refused, servers 2 and 3 are unreachable"
    await_health(three, "critical", text)
    health = three.overview(left)["health"]
    assert before * 1000 - 1 <= health["since_ms"] <= time.time() * 1000
    # The search for a leader goes on, and is no new beginning.
    throughout(0.5, lambda: three.overview(left)["health"] == health, lambda: three.overview(left))
    three.launch(gone[0])
    three.await_all_in()
    await_health(three, "warning", "server 3 is unreachable: one more loss stops writes")
    assert three.overview(left)["health"]["since_ms"] is None


def test_a_lost_observer_costs_no_vote(tmp_path):
    with AdminEnsemble(tmp_path / "ensemble", voters=3, observers=1) as ensemble:
        await_health(ensemble, "ok", "all 4 servers serve")
        ensemble.kill(4)
        await_health(ensemble, "warning", "server 4 is unreachable: writes continue")


def test_the_next_loss_is_told_by_weight(tmp_path):
    weights = {"group.1": "1:2:3", "weight.1": "3", "weight.2": "1", "weight.3": "1"}
    with AdminEnsemble(tmp_path / "ensemble", config=weights) as ensemble:
        await_health(ensemble, "ok", "all 3 servers serve: one loss can stop writes")
        ensemble.kill(2, 3)
        await_health(ensemble, "warning", "servers 2 and 3 are unreachable: one more loss stops writes")
        write(ensemble, 1, 1)


# --- who answers at a client port ---


class WithoutClientPorts(AdminEnsemble):
    """All members run on one host, and no server line has a client port."""

    def _server_line(self, number, *ports):
        return super()._server_line(number, *ports).split(";", maxsplit=1)[0]


def test_members_that_have_only_tls_ports_know_each_others_state(certificates, tmp_path):
    lines = {f"server.{n}": f"{harness.HOST}:{harness.free_port()}:{harness.free_port()}" for n in (1, 2, 3)}
    with contextlib.ExitStack() as stack:
        members, processes = {}, {}
        for number in (1, 2, 3):
            folder, port = tmp_path / str(number), harness.free_port()
            folder.mkdir()
            (folder / "myid").write_text(f"{number}\n")
            config = {"dataDir": folder, **TIMES, **lines, **admin_config(port), **secure_settings(certificates)}
            (folder / "zoo.cfg").write_text("".join(f"{key}={value}\n" for key, value in config.items()))
            process = processes[number] = subprocess.Popen([harness.zabd_binary(), folder / "zoo.cfg"])
            stack.enter_context(process)
            stack.callback(process.kill)
            eventually(lambda: harness.listens(process.pid, port))
            members[number] = WithAdmin(None, port)
        for member in members.values():
            member.await_answer(f"{API}/ensemble", lambda o: o["health"]["text"] == "all 3 servers serve" and sorted(
                map(str, roles(o).values())) == ["follower", "follower", "leader"])
        processes[3].kill()
        for number in (1, 2):
            members[number].await_answer(f"{API}/ensemble", lambda o: o["health"]["level"] == "warning")


def test_a_member_whose_client_port_is_unknown_is_not_mistaken_for_this_server(tmp_path):
    with WithoutClientPorts(tmp_path / "ensemble") as ensemble:
        leader = ensemble.leader()
        follower, other = ensemble.followers()
        for number in (leader, follower):       # they ask over their links
            shown = ensemble.await_overview(number, lambda o: o["health"]["text"] == "all 3 servers serve" and
                                            all(row["problem"] is None for row in o["servers"]))
            assert roles(shown) == {leader: "leader", follower: "follower", other: "follower"}
        ensemble.kill(other)
        text = f"server {other} does not serve: one more loss stops writes"
        for number in (leader, follower):
            row = rows(ensemble.await_overview(number, lambda o: o["health"]["text"] == text))[other]
            assert (row["problem"], row["reachable"], row["client_port"]) == ("unknown client port", False, None)


class WithWrongPort(AdminEnsemble):
    """Server 1 believes that server 3 has the client port of server 2."""

    def _server_lines(self, seen_by, ports):
        if seen_by == 1:
            ports = {**ports, 3: [*ports[3][:2], ports[2][2]]}
        return super()._server_lines(seen_by, ports)


@pytest.mark.parametrize("kind", ("zabd", pytest.param("zookeeper", marks=pytest.mark.full)))
def test_another_server_at_a_members_client_port_is_recognised(tmp_path, kind):
    with WithWrongPort(tmp_path / "ensemble", kinds={2: kind}) as ensemble:
        ensemble.await_overview(3, lambda o: rows(o)[2]["problem"] is None)
        ensemble.kill(3)        # else it answers over its link
        ensemble.await_all_in()
        shown = ensemble.await_overview(1, lambda o: rows(o)[3]["problem"] == "another server answers there" and
                                        rows(o)[2]["reachable"])
        assert rows(shown)[3]["version"] is None and rows(shown)[3]["connections"] is None
        assert rows(shown)[2]["role"] == ensemble.mode(2) and rows(shown)[2]["problem"] is None


class Babbler:
    """In a member's place at its client port: sends `text` again and again, or, without any, says nothing."""

    def __init__(self, port, text):
        self.text = text
        self.listener = socket.create_server((harness.HOST, port), reuse_port=False)
        threading.Thread(target=self._run, daemon=True).start()

    def _run(self):
        kept = []
        with contextlib.suppress(OSError):
            while True:
                link, _ = self.listener.accept()
                kept.append(link)
                with contextlib.suppress(OSError):
                    while self.text:
                        link.sendall(self.text)


BABBLE = {"silent": b"", "zeros": b"\0" * 65536,
          "pretender": b"Mode: leader\nZxid: 0xffffffffffffffff\n<script>" * 1000}


@pytest.mark.parametrize("what", BABBLE)
@pytest.mark.timed
def test_what_answers_in_a_members_place_does_no_harm(three, what):
    leader = three.leader()
    gone = next(n for n in (1, 2, 3) if n != leader)
    three.kill(gone)
    babbler = Babbler(three[gone].port, BABBLE[what])

    def is_unharmed():
        with timings.measure(f"an overview with a stranger at a member's port: {what}", at_most=5):
            shown = rows(three.overview(leader))
        return shown[leader]["role"] == "leader" and shown[gone]["version"] is None

    try:
        throughout(1.5, is_unharmed, lambda: three.overview(leader))
        three.await_overview(leader, lambda o: rows(o)[gone]["checked_ms_ago"] is not None and
                             rows(o)[gone]["role"] == ("leader" if what == "pretender" else None))
    finally:
        babbler.listener.close()


# --- stepping down ---


class Writer(threading.Thread):
    """Counts a node's version up by sequential creates through one session, and keeps what was acknowledged."""

    def __init__(self, member):
        super().__init__(daemon=True)
        self.link = wire.open_session(member, timeout_ms=1000 * SECONDS)
        self.link.result(Op.CREATE, wire.create("/log"))
        self.link.result(Op.CREATE, wire.create("/alive", flags=Mode.EPHEMERAL))
        self.acknowledged, self.failure, self.ends = [], None, threading.Event()
        self.start()

    def run(self):
        try:
            while not self.ends.is_set():
                reply = self.link.call(Op.CREATE, wire.create("/log/n-", flags=Mode.SEQUENTIAL))
                assert reply.err == Err.OK, reply.err
                self.acknowledged.append(wire.decode_reply(Op.CREATE, reply.body))
        except Exception as failure:  # noqa: BLE001 - told by check()
            self.failure = failure

    def await_acknowledged(self, count):
        eventually(lambda: len(self.acknowledged) >= count or self.failure)
        assert self.failure is None

    def finish(self):
        self.ends.set()
        self.join(SECONDS)
        assert not self.is_alive()
        return self.acknowledged


@pytest.mark.timed
def test_a_leader_steps_down_and_no_client_notices(three):
    for _ in range(3):
        old = three.leader()
        epoch = three.overview(old)["epoch"]
        writer = Writer(three[old])
        writer.await_acknowledged(50)
        before = len(writer.acknowledged)
        with timings.measure("a new leader after a step-down", at_most=5):
            answer = three.admin(old).http("POST", f"{API}/step-down")
            assert (answer.status, answer.json()) == (202, {"role": "leader"})
            new = three.await_leader(other_than=old)
        assert three.overview(new)["epoch"] == epoch + 1
        three.await_mode(old, "follower")
        writer.await_acknowledged(before + 50)
        acknowledged = writer.finish()
        assert writer.failure is None
        with wire.open_session(three[new]) as link:
            link.result(Op.SYNC, wire.sync("/"))
            there = {f"/log/{name}" for name in link.result(Op.GET_CHILDREN, wire.get_children("/log"))}
            assert set(acknowledged) <= there
            assert link.call(Op.EXISTS, wire.exists("/alive")).err == Err.OK
            for path in there:
                link.result(Op.DELETE, wire.delete(path))
            link.result(Op.DELETE, wire.delete("/log"))
            link.result(Op.CLOSE_SESSION)
        writer.link.result(Op.CLOSE_SESSION)
        writer.link.close()
        shown = three.await_overview(old, lambda o: o["role"] == "follower")
        assert any("stepping down" in change["detail"] for change in shown["elections"])


def test_only_an_operator_and_only_a_leader_steps_down(three):
    leader = three.leader()
    follower = next(n for n in (1, 2, 3) if n != leader)
    answer = three.admin(follower).http("POST", f"{API}/step-down")
    assert (answer.status, answer.error) == (409, "NotLeader")
    other = next(n for n in (1, 2, 3) if n not in (leader, follower))
    assert three.admin(follower).http("POST", f"{API}/step-down?leader={other}").error == "NotLeader"
    assert three.admin(follower).http("POST", f"{API}/step-down?leader=9").status == 503
    assert three.admin(leader).http("POST", f"{API}/step-down", token=READER).status == 403
    assert three.admin(leader).http("POST", f"{API}/step-down", headers={"X-Zabd-Request": None}).status == 403
    assert three.admin(leader).http("GET", f"{API}/step-down").status == 405
    assert three.leader() == leader
