"""zabctl's requests overlap. Mock servers hold each answer until all that belongs to its round trip has arrived."""

import contextlib
import json
import socket
import struct
import subprocess
import time

import pytest

import harness
import wire
from ensemble import DEFAULT_TIMES, Ensemble
from split import SplitEnsemble
from status_judge import status
from test_zabctl import PATIENT, binary, environment
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

SUPER = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="      # of the password "test"
ZABD = "Zookeeper version: 3.9.0-zabd\nMode: {}\n"
ZOOKEEPER = "Zookeeper version: 3.8.0\nMode: standalone\nConnections: {}\n"


class Port:
    def __init__(self, stack):
        self._stack = stack
        self.listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.listener.settimeout(SECONDS)
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"

    def accept(self):
        link = self._stack.enter_context(self.listener.accept()[0])
        link.settimeout(SECONDS)
        return self._stack.enter_context(link.makefile("rwb")), link

    def assert_no_more_connections(self):
        self.listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            self.listener.accept()


@pytest.fixture
def stack():
    with contextlib.ExitStack() as made:
        yield made


def start(stack, servers, *words):
    process = stack.enter_context(subprocess.Popen([binary(), "--server", servers, *PATIENT, *words],
                                                   stdout=subprocess.PIPE, text=True, env=environment()))
    stack.callback(process.kill)
    return process


def answer(connection, word, text):
    stream, link = connection
    assert stream.read(4) == word
    link.sendall(text.encode())
    link.shutdown(socket.SHUT_WR)


def health(number, configuration=""):
    return (ZABD.format("leader" if number == 1 else "follower") + configuration +
            f"Id: {number}\nHistory: e5c31a1fcdefc728\nVoters: 1 2 3\nLeader: 1\nWrites: accepted\n")


def read_frame(stream):
    return stream.read(struct.unpack(">i", stream.read(4))[0])


def test_status_takes_three_round_trips_and_two_more_for_members_that_are_not_named(stack):
    ports = {number: Port(stack) for number in (1, 2, 3)}
    lines = "".join(f"Config: server.{n}=127.0.0.1:{n}1:{n}2;{port.address}\n" for n, port in ports.items())
    zabctl = start(stack, ports[1].address, "status")
    first, second = ports[1].accept(), ports[1].accept()
    answer(first, b"srvr", ZABD.format("leader"))
    answer(second, b"hlth", health(1, lines))
    others = {number: ports[number].accept() for number in (2, 3)}
    for number, connection in others.items():
        answer(connection, b"hlth", health(number))
    assert zabctl.communicate(timeout=SECONDS)[0].splitlines()[-1] == "all 3 servers serve"
    for port in ports.values():
        port.assert_no_more_connections()


def test_zookeeper_gets_no_unknown_word_and_our_connections_are_not_counted(stack):
    port = Port(stack)
    zabctl = start(stack, port.address, "status", "--json")
    answer(port.accept(), b"srvr", ZOOKEEPER.format(2))
    answer(port.accept(), b"srvr", ZOOKEEPER.format(1))
    assert json.loads(zabctl.communicate(timeout=SECONDS)[0])[0]["connections"] == 0


@pytest.mark.parametrize("refused", [0, 1])
def test_status_works_if_a_server_takes_one_connection_at_a_time(stack, refused):
    port = Port(stack)
    zabctl = start(stack, port.address, "status", "--named", "--json")
    connections = [port.accept(), port.accept()]
    connections.pop(refused)[1].shutdown(socket.SHUT_WR)
    answer(connections[0], b"srvr", ZABD.format("leader"))
    answer(port.accept(), b"hlth", health(1))
    assert json.loads(zabctl.communicate(timeout=SECONDS)[0])[0]["leader"] == 1


def granted_session(port):
    """None if the client has given this connection up, as it does when the machine stalls for 2 s."""
    stream, link = port.accept()
    if stream.peek(1):
        read_frame(stream)
        link.sendall(wire.frame(struct.pack(">iiq", 0, 1000 * SECONDS, 1) + wire.buffer(bytes(16))))
    return stream if stream.peek(1) else None


def test_all_identities_are_sent_before_the_first_is_answered(stack):
    port = Port(stack)
    start(stack, port.address, "--auth", "digest:a:1", "--auth", "digest:b:2", "get", "/")
    stream = eventually(lambda: granted_session(port))
    assert [read_frame(stream)[-3:] for _ in range(2)] == [b"a:1", b"b:2"]


def test_a_near_server_that_holds_the_connect_request_is_asked_whether_it_serves(stack):
    port = Port(stack)
    start(stack, f"{port.address},{port.address}", "get", "/")
    eventually(lambda: port.accept()[0].read(4) == b"srvr")


def test_status_opens_no_session_unless_an_acl_hides_the_configuration(tmp_path):
    with Ensemble(tmp_path, config={"DigestAuthenticationProvider.superDigest": SUPER}) as three:
        leader = three.await_all_in()
        before = three.zxid(leader)
        assert len(json.loads(status([three[leader]], "--json").stdout)) == 3
        assert three.zxid(leader) == before

        with wire.open_session(three[leader]) as link:
            link.call(Op.AUTH, wire.auth("digest", b"super:test"), xid=-4)
            link.result(Op.SET_ACL, wire.set_acl("/zookeeper/config", [(wire.PERMS_ALL, "ip", "127.0.0.1")]))
        assert "Config" not in three[leader].word("hlth")
        assert len(json.loads(status([three[leader]], "--json").stdout)) == 3


def test_hlth_hides_the_configuration_if_clients_must_authenticate(tmp_path):
    with Ensemble(tmp_path, config={"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest"}) as three:
        assert "Config" not in three[1].word("hlth")


def test_hlth_waits_for_its_check_of_the_files(tmp_path):
    def complete_at_once():
        time.sleep(1.1)     # the last check becomes too old
        return "Checking" not in server.word("hlth")
    with harness.zabd(tmp_path) as server:
        eventually(complete_at_once)


def test_status_shows_round_trips_and_advises_only_while_all_voters_are_up(tmp_path):
    def shown():
        words = [binary(), "--server", ensemble[leader].address, "status", "--wide", "--named"]
        return subprocess.run(words, capture_output=True, text=True, env=environment(), timeout=SECONDS).stdout

    with SplitEnsemble(tmp_path, config=DEFAULT_TIMES) as ensemble:
        leader = ensemble.await_all_in()
        for other in ensemble.others(leader):
            ensemble.delay(leader, other, 0.1)
        eventually(lambda: "run zabctl step-down" in shown(), shown)
        assert "round trips:" in shown()
        ensemble.kill(ensemble.others(leader)[0])
        eventually(lambda: "advice" not in shown(), shown)
