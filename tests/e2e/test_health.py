"""zabctl status, /readyz and the page's data in states where servers answer, and yet something is wrong."""

import json
import pathlib
import subprocess
import types
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

import harness
import wire
from admin import admin_server
from admin_ensemble import AdminEnsemble
from bad_disks import BadDiskEnsemble
from bulk import in_multis
from changing import ChangingEnsemble, new_line
from ensemble import WORDS, Ensemble
from mixed import ZABD
from secured import Certificates, secure_settings, zabctl
from small_disk import SmallDisk
from status_judge import judge, status
from waiting import SECONDS, eventually
from wire import Err, Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")


def warnings_of(server: Any) -> dict[str, str]:
    [told] = json.loads(status([server], "--json", "--named").stdout)
    return {warning["kind"]: warning["text"] for warning in told.get("warnings", [])}


def await_warning(server: Any, kind: str) -> str:
    return eventually(lambda: warnings_of(server).get(kind), lambda: server.word("hlth"))


def await_no_warning(server: Any, kind: str) -> None:
    eventually(lambda: f"Warning: {kind}:" not in server.word("hlth"), lambda: server.word("hlth"))


class WithLoner(AdminEnsemble):
    """Server 3 lists only itself, at ports where the others do not look."""

    def _server_lines(self, seen_by: int, ports: dict[int, list[int]]) -> dict[str, str]:
        own = {3: [harness.free_port(), harness.free_port(), ports[3][2]]}
        return dict(super()._server_lines(seen_by, own if seen_by == 3 else ports))


def test_two_leaders_are_red(tmp_path: pathlib.Path) -> None:
    ensemble = WithLoner(tmp_path, standaloneEnabled="false")
    try:
        ensemble.launch_initialized(1, 2, 3)
        ensemble.eventually(lambda: all(ensemble.modes().values()), "not all serve")
        judge(list(ensemble.members.values()), green=False)
        eventually(lambda: "the servers disagree" in status([ensemble[1]]).stdout)
        shown = ensemble.await_overview(1, lambda seen: "the servers disagree" in seen["health"]["text"])
        assert shown["health"]["level"] == "critical"
    finally:
        ensemble.kill_all()


def test_a_copy_does_not_stand_in_for_its_member(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path / "real") as real, Ensemble(tmp_path / "copy", voters=2) as copy:
        copy.kill(2)
        eventually(lambda: copy.mode(1) is None)
        result = status([real[2], copy[1]])
        assert result.returncode == 1 and real[1].address in result.stdout, result.stdout
        eventually(lambda: f"but {copy[1].address} does not" in status([real[2], copy[1]]).stdout)
        alias = types.SimpleNamespace(host="localhost", port=real[1].port)
        eventually(lambda: (told := status([alias])).returncode == 0 and real[1].address not in told.stdout)


def test_hung_disks_and_a_lost_quorum_are_red_while_they_last(tmp_path: pathlib.Path) -> None:
    with BadDiskEnsemble(tmp_path, syncLimit=2000) as ensemble:
        servers, leader = list(ensemble.members.values()), ensemble.await_all_in()
        for follower in ensemble.others(leader):
            ensemble.spoil_disk(follower, "hung")
        judge([ensemble[leader]], green=False)
        eventually(lambda: "writes fail: no write has completed for" in status(servers).stdout)
        ensemble.mend_disks()
        judge(servers, green=True)
        ensemble.kill(2, 3)
        judge(servers[:1], green=False)
        eventually(lambda: "there is no leader yet: not heard: server=2" in status(servers).stdout)
        assert "another ensemble" not in status(servers).stdout


def test_status_waits_until_all_serve(tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path) as ensemble, ThreadPoolExecutor() as pool:
        servers = list(ensemble.members.values())
        ensemble.kill_all()
        waiting = pool.submit(status, servers, "--wait", "--json")
        assert status(servers, "--wait", "1").returncode == 3
        ensemble.launch(1, 2)
        ensemble.await_all_in()
        assert status(servers, "--wait", "600ms").returncode == 1 and not waiting.done()
        ensemble.launch(3)
        assert waiting.result().returncode == 0
        assert [server["serves"] for server in json.loads(waiting.result().stdout)] == [True] * 3


class WithoutClientPorts(Ensemble):
    def _server_line(self, number: int, quorum_port: int, election_port: int, client_port: int) -> str:
        return f"{harness.HOST}:{quorum_port}:{election_port}"


def test_the_leader_speaks_for_members_that_cannot_be_asked(tmp_path: pathlib.Path) -> None:
    with WithoutClientPorts(tmp_path) as ensemble:
        leader, (follower, _) = ensemble.await_roles()

        def outcome() -> tuple[int, str]:
            result = status([ensemble[leader]])
            return result.returncode, result.stdout.splitlines()[-1]
        eventually(lambda: outcome() == (0, "all 3 servers serve"), outcome)
        ensemble.kill(follower)
        eventually(lambda: outcome() == (1, f"server {follower} does not serve: one more loss stops writes"), outcome)


def test_a_disk_warns_before_it_refuses(tmp_path: pathlib.Path) -> None:
    if not SmallDisk.available(tmp_path / "disk"):
        pytest.skip("mounting needs root")
    with (SmallDisk(tmp_path / "disk", mebibytes=48) as disk,
          admin_server(tmp_path, {**WORDS, "dataDir": disk.path / "data", "preAllocSize": 4096}) as server):
        assert "warning" not in judge([server], green=True)
        disk.fill()
        assert "dataDir has only 0 MiB free" in await_warning(server, "disk_space")
        with wire.open_session(server) as link:
            for size in (50_000, 10):
                while link.call(Op.SET_DATA, wire.set_data("/", bytes(size))).err == Err.OK:
                    pass
        judge([server], green=False)
        eventually(lambda: "writes fail: the disk is full" in status([server]).stdout)
        assert server.http("GET", "/readyz").status == 503
        disk.empty()
        judge([server], green=True)
        eventually(lambda: server.http("GET", "/readyz").status == 200)


def test_a_full_tree_is_red_but_ready_for_deletes(tmp_path: pathlib.Path) -> None:
    with admin_server(tmp_path, {**WORDS, "zabd.memoryMaxMiB": 96}) as server:
        with wire.open_session(server) as link:
            link.result(Op.CREATE, wire.create("/large", bytes(500_000)))
            for size in (500_000, 20_000, 500):
                while link.call(Op.CREATE, wire.create("/n", bytes(size), flags=Mode.SEQUENTIAL)).err == Err.OK:
                    pass
        judge([server], green=False)
        assert "zabd.memoryMaxMiB" in await_warning(server, "memory")
        eventually(lambda: server.http("GET", "/readyz").status == 200)
        assert server.http("DELETE", "/api/v1/tree/large?version=-1").status == 200
        judge([server], green=True)


def test_a_long_child_list_is_named_also_after_a_restart(tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path) as server:
        with wire.open_session(server) as link:
            link.result(Op.CREATE, wire.create("/queue"))
            in_multis(link, Op.CREATE, [wire.create(f"/queue/{number:01020}") for number in range(768)])
        assert await_warning(server, "child_list").startswith("the child list of /queue takes 768 KiB")
        server.restart()
        await_warning(server, "child_list")
        with wire.open_session(server) as link:
            link.result(Op.DELETE, wire.delete(f"/queue/{0:01020}"))
        await_no_warning(server, "child_list")


def test_certificate_archive_and_next_start_warn_and_stay_green(certificates: Certificates,
                                                                tmp_path: pathlib.Path) -> None:
    store, archive = tmp_path / "store.pem", tmp_path / "archive"
    store.write_bytes(certificates.authority.issue("ending", hosts=["127.0.0.1"], days=3).pem.read_bytes())
    settings = {**secure_settings(certificates), "ssl.keyStore.location": store, "zabd.archive.directory": archive,
                "zabd.archive.logIntervalMs": 100}
    with admin_server(tmp_path, settings) as server:
        assert "client port, or one of its CAs, expires within 3 days" in await_warning(server, "certificate")
        await_warning(server, "archive")
        archive.mkdir()
        await_no_warning(server, "archive")
        (tmp_path / "log").mkdir()
        lines = ("tickTime=secret", f"dataLogDir={tmp_path}/log", f"audit.enable=true\nzabd.audit.file={store}/audit")
        edits = [(server.config_file, server.config_file.read_text() + line) for line in lines]
        for file, text in ((store, "lost"), *edits):
            await_no_warning(server, "restart")
            before = file.read_text()
            file.write_text(text)
            assert "zabd --check" in await_warning(server, "restart")
            assert "secret" not in server.word("hlth") and str(tmp_path) not in server.word("hlth")
            judge([server], green=True)
            server.await_answer("/api/v1/ensemble", lambda seen: "zabd --check" in "".join(seen["warnings"]))
            file.write_text(before)
        server.await_in_log("a restart now would report: .*tickTime")


def test_a_wanted_file_warns_until_it_is_in_force(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "wanted"
    with ChangingEnsemble(tmp_path, {1: ZABD}, config={"zabd.wantedMembersFile": file}) as ensemble:
        line = ensemble.lines()[1]
        for text, reason in (("server.1=typo", "invalid"), (new_line(1), "use zabctl reconfig"),
                             (f"{line}\n{new_line(2)}", "server.2 is not a member")):
            file.write_text(text)
            assert reason in await_warning(ensemble[1], "members")
            file.write_text(line)
            await_no_warning(ensemble[1], "members")


def test_a_plaintext_port_does_not_stay_open_unnoticed(certificates: Certificates, tmp_path: pathlib.Path) -> None:
    settings = secure_settings(certificates)
    with ChangingEnsemble(tmp_path, {1: ZABD}, config=settings) as ensemble:
        server, port = ensemble[1], settings["secureClientPort"]
        ensemble.await_files(1)
        assert "members" not in warnings_of(server)
        closed = f"{ensemble.lines()[1].partition(';')[0]};;{port}"
        edited = server.config_file.read_text().partition("dynamicConfigFile")[0] + closed
        server.config_file.write_text(edited)
        assert "server.1 still has a plaintext client port" in await_warning(server, "members")
        for options in map(str.split, ("", "--check")):
            refused = subprocess.run([harness.zabd_binary(), *options, server.config_file], capture_output=True,
                                     text=True, timeout=SECONDS)
            assert refused.returncode == 2 and f"would open port {server.port}" in refused.stderr
        tls = "--tls-ca", certificates.authority.certificate, "--tls-cert", certificates.app.pem
        secure = f"{harness.HOST}:{port}"
        ensemble.zabctl(*tls, "reconfig", "--add", refused.stderr.split("'")[-2], at=secure)
        ensemble.stop(1)
        server.config_file.write_text(edited)
        ensemble.launch(1)
        code, printed = zabctl(secure, *tls, "status", "--wait")
        assert code == 0 and "warning" not in printed and not harness.listens(server.pid, server.port)
        weaker = f"{new_line(2, 'observer').partition(';')[0]};{harness.free_port()}"
        ensemble.zabctl(*tls, "reconfig", "--add", weaker, at=secure)
        assert "in plaintext to server.2" in zabctl(secure, *tls, "status")[1]


def test_status_refuses_a_negative_wait(tmp_path: pathlib.Path) -> None:
    with harness.zabd(tmp_path) as server:
        code, printed = zabctl(server.address, "status", "--wait", "-1")
        assert code == 2 and "must not be negative" in printed
