"""Host names that are silent, have several addresses, or lead only to loopback. machine_shim.cpp resolves them."""

import concurrent.futures
import contextlib
import json
import os
import shutil
import socket
import ssl
import subprocess

import pytest

import harness
import wire
from admin import admin_server
from ensemble import Ensemble
from http_sessions import Owner
from secured import zabctl
from successions import PATIENT, Stall, begin_by_command, listening
from waiting import SECONDS
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

BOTH = ("127.0.0.2", "127.0.0.1")


@pytest.fixture
def name(tmp_path, monkeypatch):
    """Sets what a name means for the programs that the test starts, and returns the name."""
    monkeypatch.setenv("LD_PRELOAD", os.environ["ZABD_MACHINE_SHIM"])
    monkeypatch.setenv("ZABD_NAMES", str(tmp_path))

    def define(host, *meaning):
        (tmp_path / "next").write_text(" ".join(meaning))
        (tmp_path / "next").replace(tmp_path / host)
        return host
    return define


class NamedEnsemble(Ensemble):
    def _server_line(self, number, *ports):
        return super()._server_line(number, *ports).replace(harness.HOST, f"zoo{number}.test", 1)


def session_at(address, server):
    link = wire.RawConnection(address, server.port)
    assert link.connect().timeout_ms > 0
    return link


def addresses_of(server):
    return {place.removesuffix(f":{server.port}") for place in listening(server.pid)}


def test_members_form_a_quorum_beside_a_silent_name_and_again_when_one_more_falls_silent(name, tmp_path):
    for number in (1, 2, 3):
        name(f"zoo{number}.test", harness.HOST)
    with NamedEnsemble(tmp_path) as ensemble:
        ensemble.kill_all()
        name("zoo1.test", "silent")
        ensemble.launch(2, 3)
        ensemble.await_all_in()

        assert ensemble.stop(2) == 0
        for file in tmp_path.glob("*.test"):
            shutil.copy(file, ensemble[2].directory)
        ensemble[2].add_environment(ZABD_NAMES=str(ensemble[2].directory))
        name("zoo2.test", "silent")     # for member 3, which has to call 2 back
        ensemble.launch(2)
        ensemble.await_all_in()


def test_a_lock_outlasts_a_name_that_seems_to_be_removed(name, tmp_path):
    """So does an outage of DNS look if another source follows it in nsswitch.conf."""
    with harness.zabd(tmp_path / "server") as server:
        command = [os.environ["ZABCTL_BINARY"], "--server", f"{name('zoo.test', harness.HOST)}:{server.port}",
                   "--session-timeout", "40s", "lock", "/job", "--", "sh", "-c", "echo holding; cat"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            assert holder.stdout.readline() == b"holding\n"
            name("zoo.test")
            server.restart()
            holder.communicate(timeout=SECONDS)
        assert holder.returncode == 0


def test_zabctl_takes_each_address_of_a_name_for_a_server(name, tmp_path):
    with harness.zabd(tmp_path / "server") as server:
        port = server.port
        servers = f"{name('zoo.test', '127.0.0.2', harness.HOST, '::1')}:{port}"
        listed = json.loads(zabctl(servers, "status", "--json")[1].partition("\nzabctl:")[0])
        assert {one["server"]: one["alive"] for one in listed} == {f"127.0.0.2:{port}": False, server.address: True}
        assert zabctl(servers, "ls", "/")[0] == 0
        server.stop()
        said = zabctl(servers, "--timeout", "1s", "ls", "/")[1]
        assert f"127.0.0.2:{port}: " in said and f"{server.address}: " in said


@pytest.mark.parametrize("host, certified, indicated", [
    ("Zoo.example.test.", "zoo.example.test", "zoo.example.test"),
    ("zoo.example.test.", "*.example.test", "zoo.example.test"),
    ("zoo_1.test", "zoo_1.test", None),
    ("zoo_1.example.test", "*.example.test", None)])
def test_tls_accepts_the_names_that_java_does_and_indicates_only_legal_ones(host, certified, indicated, name,
                                                                            certificates):
    tls, heard = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), []
    tls.load_cert_chain(certificates.authority.issue("named", [certified]).pem)
    tls.sni_callback = lambda link, server_name, context: heard.append(server_name)
    with socket.create_server((harness.HOST, 0)) as listener, concurrent.futures.ThreadPoolExecutor() as threads:
        listener.settimeout(SECONDS)
        threads.submit(zabctl, f"{name(host, harness.HOST)}:{listener.getsockname()[1]}",
                       "--tls-ca", certificates.authority.certificate, "--timeout", "3s", "ls", "/")
        with tls.wrap_socket(listener.accept()[0], server_side=True) as link:
            assert link.recv(4) and heard == [indicated]
        listener.close()


@pytest.mark.parametrize("trouble", ["silent", "failing"])
def test_an_http_session_outlasts_the_name_server(trouble, name, tmp_path):
    with admin_server(tmp_path, clientPortAddress=name("zoo.test", harness.HOST)) as server:
        owner = Owner(server)
        name("zoo.test", trouble)
        assert owner.done(server, "POST", "sessions/renew")["id"] == owner.id


def test_debians_line_for_the_own_name_is_named_as_the_cause(name, tmp_path):
    name("zoo1.test", "127.0.1.1")
    member = NamedEnsemble(tmp_path)[1]
    cause = "the name zoo1.test resolves to the loopback address 127.0.1.1"

    def check():
        return subprocess.run([harness.zabd_binary(), "--check", member.config_file], capture_output=True, text=True,
                              check=True).stderr

    assert cause in check()
    member.launch()
    with member:
        member.await_in_log(f"{cause}.*/etc/hosts.*quorumListenOnAllIPs")
    member.write_config(quorumListenOnAllIPs="true")
    assert cause not in check()


def test_a_hot_restart_keeps_the_socket_of_each_address(name, tmp_path):
    server = harness.zabd(tmp_path, PATIENT, clientPortAddress=name("zoo.test", *BOTH))
    with server, contextlib.ExitStack() as stack:
        links = [stack.enter_context(session_at(address, server)) for address in BOTH]
        for succeeds in (False, True):
            stall = Stall(server, f"succeeds-{succeeds}")
            server.add_environment(LD_PRELOAD=f"{os.environ['LD_PRELOAD']} {os.environ['ZABD_STALLING_SHIM']}")
            stall.at("send")        # the request for the second socket
            successor = begin_by_command(server)
            stack.callback(successor.wait)
            stack.callback(successor.kill)
            stall.await_reached()
            late = [stack.enter_context(wire.RawConnection(address, server.port)) for address in BOTH]
            if succeeds:
                stall.end()
                assert server.process.wait(SECONDS) == 0
                server.process = successor
            else:
                successor.kill()
            assert all(link.connect().timeout_ms > 0 for link in late)
            for link in links:
                link.result(Op.EXISTS, wire.exists("/"))


def test_a_hot_restart_follows_the_addresses_of_the_name(name, tmp_path):
    server = harness.zabd(tmp_path, PATIENT, clientPortAddress=name("zoo.test", harness.HOST))
    with server, session_at(harness.HOST, server) as link:
        for addresses in (BOTH, (harness.HOST, "127.0.0.3"), (harness.HOST,)):
            name("zoo.test", *addresses)
            server.replace()
            link.result(Op.EXISTS, wire.exists("/"))
            assert addresses_of(server) == set(addresses)


def test_a_successor_without_its_name_does_not_disturb_the_member(name, tmp_path):
    for number in (1, 2, 3):
        name(f"zoo{number}.test", harness.HOST)
    with NamedEnsemble(tmp_path) as ensemble:
        name("zoo1.test", "failing")
        ended = subprocess.run([harness.zabd_binary(), "--take-over", ensemble[1].config_file], capture_output=True,
                               text=True, timeout=SECONDS, check=False)
        assert ended.returncode == 1 and "cannot listen on zoo1.test" in ended.stderr
        assert "requests a hot restart" not in ensemble[1].log_text()
