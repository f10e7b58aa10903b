"""A disk or share that hangs stops only the work that needs it. Probes, status and diagnostics answer, and name it."""

import os
import pathlib
import re
import signal
import subprocess
import sys

import pytest

import admin
import harness
import wire
from backups import archiving, await_archived, zabd
from ensemble import Ensemble
from secured import context, secure_session, secure_settings
from status_judge import status
from successions import Stall
from waiting import SECONDS, eventually
from wire import Op

pytestmark = pytest.mark.usefixtures("only_zabd")

ROUTES = ("/livez", "/metrics", "/api/v1/storage", "/api/v1/ensemble", "/api/v1/config", "/api/v1/slow-requests",
          "/commands/monitor", "/commands/dirs", "/commands/environment")

# Runs a program that sees a FUSE mount without a daemon. Calls there hang in the kernel, and no signal handler runs.
ON_DEAD_MOUNT = """
import ctypes, os, sys
daemon = os.open("/dev/fuse", os.O_RDWR)
os.set_inheritable(daemon, True)
options = f"fd={daemon},rootmode=40000,user_id=0,group_id=0"
assert ctypes.CDLL(None).mount(b"dead", sys.argv[1].encode(), b"fuse", 0, options.encode()) == 0
os.execvp(sys.argv[2], sys.argv[2:])
"""


def on_dead_mount(directory: pathlib.Path) -> list[str]:
    directory.mkdir(parents=True, exist_ok=True)
    prefix = ["unshare", "--mount", sys.executable, "-c", ON_DEAD_MOUNT, str(directory)]
    if subprocess.run([*prefix, "true"], capture_output=True, check=False).returncode != 0:
        pytest.skip("needs to mount FUSE")
    return prefix


def probed_server(directory: pathlib.Path, keys: dict[str, object]) -> admin.WithAdmin:
    return admin.admin_server(directory / "server", {"4lw.commands.whitelist": "*", **keys})


def run_beside(server, *options: str) -> subprocess.CompletedProcess[str]:
    """zabd with these options, for which the same files hang as for the server."""
    shim = {"LD_PRELOAD": os.environ["ZABD_STALLING_SHIM"], "ZABD_STALL_FILE": str(server.directory / "all.stall")}
    return subprocess.run([harness.zabd_binary(), *options, server.config_file], env={**os.environ, **shim},
                          capture_output=True, text=True, timeout=SECONDS, check=False)


def create(server, path: str) -> None:
    with wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create(path))


def assert_answers_and_names(server, key: str) -> None:
    named = f"{key} has not answered for"
    eventually(lambda: f"Warning: hang: {named}" in server.word("hlth"), lambda: server.word("hlth"))
    assert str(server.directory.parent) not in server.word("hlth")
    assert server.word("ruok") == "imok"
    assert "Mode: standalone" in server.word("srvr") and "zk_server_state" in server.word("mntr")
    for route in ROUTES:
        assert server.http("GET", route).status == 200, route
    assert named in server.http("GET", "/readyz").text
    assert named in server.http("GET", "/api/v1/ensemble").text
    assert 'zabd_warnings{kind="hang"} 0' not in server.http("GET", "/metrics").text
    assert named in status([server]).stdout
    asked = zabd("--status", server.config_file)
    assert asked.stdout == "Mode: standalone\n" and named in asked.stderr


def await_recovery(server, stall: Stall) -> None:
    server.await_in_log("hangs: a call has not returned")
    stall.end()
    eventually(lambda: "Warning: hang" not in server.word("hlth"), lambda: server.word("hlth"))
    server.await_in_log("answers again")


@pytest.mark.parametrize("key", ["dataDir", "dataLogDir"])
def test_reads_and_probes_go_on_while_the_data_hang(key, tmp_path):
    places = {"dataDir": tmp_path / "checkpoint-disk", "dataLogDir": tmp_path / "log-disk"}
    server = probed_server(tmp_path, {**places, "maxSessionTimeout": SECONDS * 1000})
    stall = Stall(server, "all")
    with server, wire.open_session(server, timeout_ms=SECONDS * 1000) as reader, wire.open_session(server) as writer:
        writer.result(Op.CREATE, wire.create("/a", b"0"))
        stall.at(f"any {places[key]}")
        writer.send(Op.CREATE, wire.create("/b"), xid=100)
        assert_answers_and_names(server, key)
        assert reader.result(Op.GET_DATA, wire.path_and_watch("/a"))[0] == b"0"
        server.await_in_log(f"{places[key]}.* hangs")
        await_recovery(server, stall)
        assert writer.receive_reply().err == wire.Err.OK


def test_the_core_does_not_wait_for_the_checkpoints_thread(tmp_path):
    server = probed_server(tmp_path, {})
    stall = Stall(server, "all")
    with server:
        stall.at("fstat data.mdb")
        create(server, "/a")
        assert_answers_and_names(server, "dataDir")
        create(server, "/b")
        await_recovery(server, stall)


def test_sigterm_ends_a_server_whose_disk_hangs_and_no_acknowledged_write_is_lost(tmp_path):
    server = harness.zabd(tmp_path / "server")
    stall = Stall(server, "all")
    with server:
        create(server, "/a")
        stall.at(f"any {server.data_dir}")
        assert server.stop() == 1
        server.await_logged(f"ends without waiting longer for {server.data_dir}")
    stall.end()
    with server, wire.open_session(server) as link:
        link.result(Op.EXISTS, wire.path_and_watch("/a"))


@pytest.mark.parametrize("before", [(), (signal.SIGSTOP, signal.SIGCONT)], ids=["at_once", "after_a_pause"])
def test_sigterm_ends_a_start_that_hangs_in_the_kernel(before, tmp_path):
    disk = tmp_path / "disk"
    command = [*on_dead_mount(disk), harness.zabd_binary()]
    server = harness.Server(tmp_path / "server", command, {"dataDir": disk / "zk"})
    server.launch()
    server.await_in_log(f"{disk}.* hangs")
    for number in before:
        server.process.send_signal(number)
    assert server.stop() != 0


def test_a_server_starts_and_stops_beside_a_dead_share(tmp_path):
    (share := tmp_path / "share").mkdir()
    keys = {**archiving(share / "zk"), "audit.enable": "true", "zabd.audit.file": share / "audit.log",
            "admin.enableServer": "false"}
    with harness.Server(tmp_path / "server", [*on_dead_mount(share), harness.zabd_binary()], keys) as server:
        create(server, "/a")
        assert server.stop() == 0


def test_a_server_starts_while_its_archive_hangs_and_archives_later(tmp_path):
    archive = tmp_path / "share"
    server = probed_server(tmp_path, archiving(archive))
    stall = Stall(server, "all")
    stall.at(f"any {archive}")
    with server:
        create(server, "/a")
        assert_answers_and_names(server, "zabd.archive.directory")
        checked = run_beside(server, "--check")
        assert checked.returncode == 0 and f"zabd.archive.directory={archive} does not answer" in checked.stderr
        server.replace()
        stall.end()
        await_archived(server, archive)


def test_a_check_and_a_start_warn_of_an_archive_that_is_missing(tmp_path):
    keys = {"zabd.archive.directory": tmp_path / "share", "zabd.archive.environmentFile": tmp_path / "store.env"}
    with harness.zabd(tmp_path / "server", keys) as server:
        for warning in (r"zoo.cfg:\d+: zabd.archive.directory=\S+ is not a directory",
                        r"zoo.cfg:\d+: zabd.archive.environmentFile=\S+ cannot be used"):
            server.await_in_log(warning)
            assert re.search(warning, zabd("--check", server.config_file).stderr)


def test_a_server_starts_while_its_audit_log_hangs_and_records_later(tmp_path):
    file = tmp_path / "share" / "audit.log"
    server = probed_server(tmp_path, {"audit.enable": "true", "zabd.audit.file": file})
    stall = Stall(server, "all")
    stall.at(f"any {file.parent}")
    with server:
        create(server, "/recorded")
        assert_answers_and_names(server, "zabd.audit.file")
        checked = run_beside(server, "--check")
        assert checked.returncode == 0 and "the audit log does not answer" in checked.stderr
        await_recovery(server, stall)
        eventually(lambda: file.exists() and "/recorded" in file.read_text())


def test_handshakes_go_on_while_the_certificates_hang(certificates, tmp_path):
    store = tmp_path / "own-store.pem"
    store.write_bytes(certificates.server.pem.read_bytes())
    keys = {**secure_settings(certificates), "ssl.keyStore.location": store}
    server = probed_server(tmp_path, keys)
    stall = Stall(server, "all")
    with server:
        stall.at(f"any {store}")
        stall.await_reached()       # by the reload, because nobody has asked for the health yet
        for _ in range(16):         # each thread for handshakes gets its turn
            with secure_session(server, context(certificates, certificates.app)):
                pass
        assert_answers_and_names(server, "ssl.keyStore.location")
        assert server.stop() == 0


def test_a_take_over_is_refused_while_the_old_certificates_hang(certificates, tmp_path):
    store = tmp_path / "own-store.pem"
    store.write_bytes(certificates.server.pem.read_bytes())
    server = harness.zabd(tmp_path / "server", {**secure_settings(certificates), "ssl.keyStore.location": store})
    stall = Stall(server, "all")
    with server:
        stall.at(f"any {store}")
        server.write_config(**{"ssl.keyStore.location": certificates.server.pem})
        refused = run_beside(server, "--take-over")
        assert refused.returncode == 1 and "its certificates or its keytab hang" in refused.stderr
        create(server, "/a")


def test_status_needs_no_token_and_a_check_names_the_one_that_hangs(tmp_path):
    token = tmp_path / "token"
    token.write_text(admin.OPERATOR)
    server = probed_server(tmp_path, {"zabd.admin.operatorToken": None, "zabd.admin.operatorTokenFile": token})
    stall = Stall(server, "all")
    with server:
        stall.at(f"any {token}")
        assert run_beside(server, "--status").stdout == "Mode: standalone\n"
        checked = run_beside(server, "--check")
        assert checked.returncode == 1 and f"without waiting longer for {token}" in checked.stderr
        assert_answers_and_names(server, "zabd.admin.operatorTokenFile")
        assert server.stop() == 0


def test_a_server_serves_and_stops_while_its_configuration_hangs(tmp_path):
    server = probed_server(tmp_path, {})
    stall = Stall(server, "all")
    with server:
        stall.at(f"any {server.config_file}")
        assert_answers_and_names(server, "zoo.cfg")
        create(server, "/a")
        asked = run_beside(server, "--status")
        assert asked.returncode == 1 and f"without waiting longer for {server.config_file}" in asked.stderr
        assert server.stop() == 0


def test_a_member_serves_and_stops_while_its_wanted_members_hang(tmp_path):
    file = tmp_path / "wanted"
    ensemble = Ensemble(tmp_path, config={"reconfigEnabled": "true", "zabd.wantedMembersFile": file})
    for member in ensemble.members.values():
        Stall(member, "all").at(f"any {file}")
    with ensemble:
        for member in ensemble.members.values():
            create(member, f"/{member.port}")
            eventually(lambda member=member: "hang: zabd.wantedMembersFile has not answered" in member.word("hlth"))
        assert "wanted members: does not answer" in run_beside(ensemble[1], "--check").stderr
        assert ensemble[1].stop() == 0
