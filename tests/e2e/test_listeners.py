"""The table of listeners at a start, a hot restart and a reconfig; and ensembles that serve only TLS."""

import pathlib
import re
import socket

import pytest

import admin
import harness
import releases
import wire
from backups import zabd
from bulk import in_multis
from changing import CONFIG, ChangingEnsemble, as_observer, new_line
from mixed import SUPER_AUTH, ZABD, ZOOKEEPER
from networks import own_network
from secured import Certificates, context, secure_session, secure_settings, zabctl
from status_judge import status
from successions import begin_by_command, listening
from waiting import SECONDS, eventually
from wire import Err, Op

pytestmark = pytest.mark.usefixtures("only_zabd")
THREE = dict.fromkeys((1, 2, 3), ZABD)


def stores(certificates: Certificates, prefix: str = "ssl") -> dict[str, str]:
    return {f"{prefix}.keyStore.location": str(certificates.server.pem),
            f"{prefix}.trustStore.location": str(certificates.authority.certificate)}


def with_ports(line: str, *ports: int | None) -> str:
    return ";".join([line.partition(";")[0], *(f"{harness.HOST}:{port}" if port else "" for port in ports)])


def over_tls(certificates: Certificates, port: int, *words: str) -> tuple[int, str]:
    return zabctl(f"{harness.HOST}:{port}", "--tls-ca", certificates.authority.certificate, "--tls-cert",
                  certificates.app.pem, "--auth", f"digest:{SUPER_AUTH.decode()}", "--timeout", f"{SECONDS}s",
                  "--session-timeout", f"{SECONDS}s", *words)


def await_tls(server: harness.Server, certificates: Certificates, port: int) -> None:
    eventually(lambda: harness.listens(server.pid, port) and over_tls(certificates, port, "ls", "/")[0] == 0,
               server.log_text)


def drop_plain_port(server: harness.Server) -> None:
    server.owns_config = True
    server.config_file.write_text(re.sub(r"(?m)^clientPort.*\n", "", server.config_file.read_text()))


@pytest.mark.parametrize("release", ["this", releases.previous()])
def test_tls_only_has_no_other_port_through_hot_restarts(release, certificates, tmp_path):
    keys = secure_settings(certificates, secureClientPortAddress=harness.HOST)
    server, port = harness.zabd(tmp_path, keys), int(keys["secureClientPort"])
    other = harness.zabd_binary() if release == "this" else releases.program_of(release)
    drop_plain_port(server)
    server.use_program(other)
    server.launch()
    with server:
        server.await_in_log("listens on")
        for program in (harness.zabd_binary(), other, harness.zabd_binary()):
            server.use_program(program)
            server.replace()
            secure_session(server, context(certificates, certificates.app)).result(Op.CLOSE_SESSION)
        assert listening(server.pid) == {f"{harness.HOST}:{port}"}
        server.owns_config = False      # with a plain port again
        server.replace()
        assert "standalone" in server.word("srvr")
        server.write_config(secureClientPort=server.port)
        drop_plain_port(server)
        server.replace()
        secure_session(server, context(certificates, certificates.app)).result(Op.CLOSE_SESSION)
        assert listening(server.pid) == {server.address}


def test_a_hot_restart_is_refused_for_a_flaw_only_if_that_is_new(certificates: Certificates, tmp_path: pathlib.Path):
    expired = certificates.authority.issue("listeners-expired", hosts=["localhost"], days=-1)
    with harness.zabd(tmp_path, secure_settings(certificates, secureClientPortAddress=harness.HOST)) as server:
        server.write_config(**{"ssl.keyStore.location": expired.pem})
        assert begin_by_command(server).wait(SECONDS) == 2
        server.await_in_log("the running server goes on: secureClientPort: .*listeners-expired")
        secure_session(server, context(certificates, certificates.app)).result(Op.CLOSE_SESSION)
        server.restart()
        server.replace()


def test_a_check_lists_the_ports_and_tests_the_members_stores(certificates: Certificates, tmp_path: pathlib.Path):
    member = ChangingEnsemble(tmp_path, THREE, sslQuorum="true", **stores(certificates, "ssl.quorum"))[1]
    checked = zabd("--check", member.config_file)
    assert "quorum port" not in checked.stderr
    assert re.search(r"quorum port +\S+ +TLS +certificate required\nclientPort +\S+ +plain +anybody", checked.stdout)
    member.write_config(**{"ssl.quorum.keyStore.location": certificates.app.pem})      # it names no host
    assert "quorum port: " in zabd("--check", member.config_file, code=2).stderr
    member.write_config(**admin.admin_config(member.port))
    assert "collides with clientPort" in zabd("--check", member.config_file, code=2).stderr
    assert "collides with clientPort" in zabd(member.config_file, code=2).stderr


def test_no_reconfig_keeps_a_member_from_starting(certificates: Certificates, tmp_path: pathlib.Path):
    ensemble, secure = ChangingEnsemble(tmp_path, THREE, **stores(certificates)), {}
    for number in THREE:
        secure[number] = harness.free_port()
        ensemble[number].write_config(secureClientPort=secure[number], secureClientPortAddress=harness.HOST)
    with ensemble:
        lines, leader, (away, other) = ensemble.lines(), ensemble.leader(), ensemble.followers()
        for number in THREE:
            assert ensemble.reconfig(other, joining=with_ports(lines[number], secure[number])) == Err.BAD_ARGUMENTS
        ensemble[leader].await_in_log("clientPort .* collides with secureClientPort")
        assert ensemble.lines() == lines

        member = ensemble[away]
        ensemble.stop(away)
        eventually(lambda: ensemble.reconfig(joining=with_ports(lines[away], secure[away])) == Err.OK)
        assert ensemble.reconfig(joining=with_ports(lines[other], None, secure[other])) == Err.BAD_ARGUMENTS
        ensemble.launch(away)
        ensemble.await_files(away)
        ensemble.stop(away)
        assert "a port stays closed: clientPort" in zabd("--check", member.config_file).stderr
        ensemble.launch(away)
        await_tls(member, certificates, secure[away])

        ensemble.stop(away)
        eventually(lambda: ensemble.reconfig(leader, joining=with_ports(lines[away], ensemble[other].port)) == Err.OK)
        ensemble.launch(away)
        ensemble.await_files(away)
        ensemble.stop(away)
        ensemble.launch(away)       # although another process has its port
        await_tls(member, certificates, secure[away])
        assert "a client port is not listening" in over_tls(certificates, secure[away], "status", "--named")[1]
        assert ensemble.reconfig(leader, joining=lines[away]) == Err.OK
        ensemble.await_all_in()


def test_a_member_refuses_a_line_that_it_could_not_serve_with(certificates: Certificates, tmp_path: pathlib.Path):
    with (ChangingEnsemble(tmp_path, THREE, sslQuorum="true", **stores(certificates, "ssl.quorum")) as ensemble,
          socket.create_server((harness.HOST, 0)) as holder):
        lines, leader, follower = ensemble.lines(), ensemble.leader(), ensemble.followers()[0]
        held = holder.getsockname()[1]
        for number in (leader, follower):
            line = lines[number]
            quorum, election = line.split(":")[1:3]
            for why, bad in {"quorum port: .*is not for the host": line.replace(harness.HOST, "127.0.0.2", 1),
                             "clientPort: .*Cannot assign": line.replace(f";{harness.HOST}", ";192.0.2.1"),
                             "clientPort: .*in use": with_ports(line, held),
                             "election port: .*in use": line.replace(f":{election}:", f":{held}:"),
                             "quorum port: .*in use": (busy := line.replace(f":{quorum}:", f":{held}:"))}.items():
                assert ensemble.reconfig(joining=bad) == Err.BAD_ARGUMENTS
                ensemble[leader].await_in_log(f"at server={number}, {why}")
        assert ensemble.lines() == lines

        ensemble.stop(follower)
        eventually(lambda: ensemble.reconfig(joining=busy) == Err.OK)
        ensemble.launch(follower)
        eventually(lambda: "its quorum or election port is not listening" in status([ensemble[leader]]).stdout)
        holder.close()
        eventually(lambda: "not listening" not in ensemble[follower].word("hlth"))


def test_a_member_may_return_to_the_port_that_it_could_not_leave(tmp_path: pathlib.Path):
    with ChangingEnsemble(tmp_path, THREE) as ensemble, socket.create_server((harness.HOST, 0)) as holder:
        follower = ensemble.followers()[0]
        line = ensemble.lines()[follower]
        ensemble.stop(follower)
        eventually(lambda: ensemble.reconfig(joining=with_ports(line, holder.getsockname()[1])) == Err.OK)
        ensemble.launch(follower)
        ensemble[follower].await_in_log("in use. Trying again")
        ensemble.await_all_in()
        assert ensemble.reconfig(joining=line) == Err.OK


def test_a_sole_voter_tells_another_host_nothing_until_it_is_added(certificates: Certificates, tmp_path: pathlib.Path):
    own = certificates.authority.issue("listeners-stranger", hosts=["127.0.0.2"])
    with ChangingEnsemble(tmp_path, {1: ZABD}, sslQuorum="true", **stores(certificates, "ssl.quorum")) as ensemble:
        line = ensemble.newcomer(2, starts=False).replace(harness.HOST, "127.0.0.2", 1)
        ensemble[2].write_config(**{"server.2": as_observer(line).split("=")[1],
                                    "ssl.quorum.keyStore.location": own.pem})
        ensemble.launch(2)
        ensemble[1].await_in_log("CN=listeners-stranger is not for the host")
        assert "is server.2: check myid" in ensemble.zabctl("members", "add", line.replace(".2=", ".3="), code=1)
        assert "not heard: server=1" in ensemble[2].word("hlth")
        ensemble.zabctl("members", "add", line)
        assert ensemble.lines()[2] == line


def test_no_path_is_public_once_only_certificates_admit_clients(certificates: Certificates, tmp_path: pathlib.Path):
    port, http_port = harness.free_port(), harness.free_port()
    ensemble = ChangingEnsemble(tmp_path, {1: ZABD}, **stores(certificates),
                                **admin.admin_config(http_port, False, zabd__admin__anonymousReaders=harness.HOST))

    def shown() -> list[bool]:
        return [b"payroll" in admin.http(http_port, "GET", path, token=None).body
                for path in ("/api/v1/ensemble", "/metrics", "/api/v1/tree/payroll")]

    with ensemble:
        with wire.open_session(ensemble[1]) as link:
            link.result(Op.CREATE, wire.create("/payroll"))
            in_multis(link, Op.CREATE, [wire.create(f"/payroll/{number:01020}") for number in range(768)])
        eventually(lambda: all(shown()), shown)
        assert ensemble.reconfig(joining=with_ports(ensemble.lines()[1], ensemble[1].port, port)) == Err.OK
        line = with_ports(ensemble.lines()[1], None, port)
        assert over_tls(certificates, port, "reconfig", "--add", line)[0] == 0
        eventually(lambda: not any(shown()), shown)
        assert "the child list of /... takes" in over_tls(certificates, port, "status")[1]


def test_a_member_moves_to_tls_by_its_line(certificates: Certificates, tmp_path: pathlib.Path):
    with ChangingEnsemble(tmp_path, {1: ZABD}, **stores(certificates)) as ensemble:
        member, line, port = ensemble[1], ensemble.lines()[1], harness.free_port()
        assert ensemble.reconfig(joining=with_ports(line, member.port, port)) == Err.OK
        await_tls(member, certificates, port)
        with wire.open_session(member) as plain:
            assert over_tls(certificates, port, "reconfig", "--add", with_ports(line, None, port))[0] == 0
            eventually(lambda: member.address not in listening(member.pid))
            with pytest.raises((wire.ConnectionClosed, ConnectionError)):
                plain.result(Op.CREATE, wire.create("/plain"))
        for next_line in (with_ports(line, None, port), with_ports(line)):
            assert over_tls(certificates, port, "reconfig", "--members", next_line)[0] == 0
            ensemble.stop(1)
            ensemble.launch(1)
            await_tls(member, certificates, port)
            assert len(listening(member.pid)) == 3
        eventually(lambda: f"secureClientPort={port}\n" in member.config_file.read_text())


@pytest.mark.full
def test_no_line_gets_a_secure_port_beside_zookeeper(certificates: Certificates, tmp_path: pathlib.Path):
    with ChangingEnsemble(tmp_path, {1: ZABD, 2: ZOOKEEPER, 3: ZABD}, **stores(certificates)) as ensemble:
        ensemble.make_lead(3)
        line = with_ports(ensemble.lines()[1], ensemble[1].port, harness.free_port())
        assert ensemble.reconfig(joining=line) == Err.BAD_ARGUMENTS
        ensemble[3].await_in_log("is ZooKeeper.* Set secureClientPort in zoo.cfg")


def test_members_that_serve_only_tls_are_added_and_replaced(certificates: Certificates, tmp_path: pathlib.Path):
    port, http_port = harness.free_port(), harness.free_port()
    own = certificates.authority.issue("listeners-member", hosts=[harness.HOST, "127.0.0.2"])
    settings = {**stores(certificates), "ssl.keyStore.location": str(own.pem)}
    ensemble = ChangingEnsemble(tmp_path, {1: ZABD}, **settings)
    ensemble[1].write_config(secureClientPort=port, secureClientPortAddress=harness.HOST,
                             **admin.admin_config(http_port))

    def started(number: int, line: str, **keys: object) -> str:
        key, value = line.replace("participant", "observer").split("=")
        ensemble.newcomer(number, starts=False)
        ensemble[number].write_config(**{key: value}, **keys)
        drop_plain_port(ensemble[number])
        ensemble.launch(number)
        ensemble[number].await_in_log(r"listens on \S+ \(TLS\)")
        return line

    with ensemble:
        like_ours = started(2, with_ports(new_line(2)).replace(harness.HOST, "127.0.0.2"), secureClientPort=port,
                            secureClientPortAddress="127.0.0.2")
        code, text = over_tls(certificates, port, "members", "add", like_ours)
        assert code == 0 and ensemble.lines()[2] == like_ours and "warning" not in text, text

        named = started(3, with_ports(new_line(3), None, harness.free_port()))
        ensemble.zabctl("setAcl", CONFIG, "world:anyone:r,ip:127.0.0.1:w")
        answer = admin.http(http_port, "POST", "/api/v1/members", body={"add": named, "dry_run": True})
        assert answer.status == 200, answer
        code, text = over_tls(certificates, port, "members", "replace", "2", named)
        assert code == 0 and list(ensemble.lines().values())[1:] == [named], text


def await_in_status(certificates: Certificates, port: int, text: str) -> None:
    eventually(lambda: text in over_tls(certificates, port, "status", "--named")[1],
               lambda: over_tls(certificates, port, "status", "--named")[1])


def test_an_empty_member_opens_no_plaintext_port_that_its_files_lack(certificates, tmp_path):
    with ChangingEnsemble(tmp_path, THREE, **stores(certificates)) as ensemble:
        member, line, port = ensemble[1], ensemble.lines()[1], harness.free_port()
        closed = with_ports(line, None, port)
        ensemble.stop(1)
        ensemble.wipe(1)
        member.write_config(**dict([closed.split("=")]))
        drop_plain_port(member)
        ensemble.launch(1)
        await_tls(member, certificates, port)
        assert not harness.listens(member.pid, member.port)
        assert ensemble.reconfig(joining=new_line(4, "observer")) == Err.OK
        member.await_in_log("members .*server.4")
        await_in_status(certificates, port, "stored line stays closed")
        assert not harness.listens(member.pid, member.port) and closed in member.config_file.read_text()

        assert ensemble.reconfig(joining=closed, leaving="4") == Err.OK
        ensemble.await_files(1)
        assert ensemble.reconfig(joining=with_ports(line, member.port, port)) == Err.OK
        eventually(lambda: harness.listens(member.pid, member.port))


@pytest.mark.parametrize("source", ["line", "key"])
def test_a_new_member_with_a_plaintext_port_is_noticed(source, certificates, tmp_path):
    with own_network(), ChangingEnsemble(tmp_path, {1: ZABD}, **stores(certificates)) as ensemble:
        first, port = ensemble.lines()[1], harness.free_port()
        addresses = with_ports(ensemble.newcomer(2, starts=False))
        line = f"{addresses};{ensemble[2].port if source == 'line' else ''};{harness.free_port()}"
        assert ensemble.reconfig(joining=with_ports(first, ensemble[1].port, port)) == Err.OK
        await_tls(ensemble[1], certificates, port)
        assert over_tls(certificates, port, "reconfig", "--add", with_ports(first, None, port))[0] == 0
        ensemble[2].write_config(**dict([as_observer(line).split("=")]), clientPortAddress=None)
        ensemble.launch(2)
        ensemble.await_waiting(2)
        results = [over_tls(certificates, port, "members", "add", line, *more) for more in (["--dry-run"], [])]
        await_in_status(certificates, port, "in plaintext to server.2")
        for code, text in results:
            assert code == 0 and "in plaintext to server.2" in text.splitlines()[0], text
