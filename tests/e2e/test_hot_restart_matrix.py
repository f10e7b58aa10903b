"""Take-overs as installations really have them: by command and by signal, from this and the previous release,
with every port and feature, with a configuration that changes, at the limit of open files, and as other users."""

import contextlib
import fcntl
import os
import pathlib
import resource
import shutil
import signal
import socket
import subprocess

import pytest

import admin
import harness
import namespaces
import releases
import wire
from backups import archiving, await_archived, zabd
from ensemble import Ensemble
from secured import JAAS, context, digest_section, secure_session, secure_settings, written, zabctl
from successions import PATIENT, WAYS, Steady, begin_by_command, listening, replace_by_signal
from waiting import SECONDS, eventually
from wire import Op, WatchMode
from writers import lost

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
needs_namespaces = pytest.mark.skipif(not namespaces.available(), reason="needs root with the right to make namespaces")
ways = pytest.mark.parametrize("way", WAYS)
from_releases = pytest.mark.parametrize("release", ["this", releases.previous()])
SOMEBODY = ["setpriv", "--reuid=54321", "--regid=54322", "--groups=54323"]


class Program:
    """A path to zabd, which is that of a release until it is upgraded."""

    def __init__(self, directory, release):
        self.path = directory / "zabd"
        if release == "this":
            self.upgrade()
        else:
            self.path.symlink_to(releases.program_of(release))

    def upgrade(self):
        self.path.unlink(missing_ok=True)
        self.path.symlink_to(harness.zabd_binary())


class NamedEnsemble(Ensemble):
    def _server_line(self, *arguments):
        return super()._server_line(*arguments).replace(harness.HOST, "localhost")


def everything(server, certificates):
    """Keys of one server."""
    logins = (digest_section("Server", user_bob="secret") + digest_section("QuorumServer", user_member="secret") +
              digest_section("QuorumLearner", username="member", password="secret"))
    stores = {"keyStore.location": certificates.server.pem, "trustStore.location": certificates.authority.certificate}
    return {
        **secure_settings(certificates), **archiving(server.directory / "archive"), **PATIENT,
        **{f"{port}.{key}": value for port in ("ssl.quorum", "metricsProvider.ssl") for key, value in stores.items()},
        "sslQuorum": "true", JAAS: written(server.directory / "jaas", logins), "audit.enable": "true",
        "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
        **{f"quorum.auth.{key}Sasl": "true" for key in ("enable", "learnerRequire", "serverRequire")},
        "admin.enableServer": "true", "admin.serverPort": harness.free_port(),
        "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
        "metricsProvider.httpHost": harness.HOST, "metricsProvider.httpPort": harness.free_port(),
        "metricsProvider.httpsPort": harness.free_port(), "secureClientPortAddress": harness.HOST}


def assert_every_port_answers(server, keys, certificates, path):
    tls = context(certificates, certificates.app)
    assert admin.http(keys["admin.serverPort"], "GET", "/readyz", token=None).status == 200
    assert admin.http(keys["metricsProvider.httpPort"], "GET", "/metrics").status == 200
    assert admin.http(keys["metricsProvider.httpsPort"], "GET", "/metrics", context=tls).status == 200
    with secure_session(server, tls) as link:
        link.result(Op.CREATE, wire.create(path))
    eventually(lambda: path in (server.data_dir / "audit.log").read_text())
    await_archived(server, server.directory / "archive")


@ways
@from_releases
@pytest.mark.parametrize("kind", ["standalone", pytest.param("addresses", marks=pytest.mark.full), "names"])
def test_with_every_port_and_feature(only_zabd, kind, release, way, certificates, tmp_path):
    program = Program(tmp_path, release)
    if kind == "standalone":
        servers = [harness.zabd(tmp_path / "server")]
    else:
        servers = list((NamedEnsemble if kind == "names" else Ensemble)(tmp_path).members.values())
    keys = {server: everything(server, certificates) for server in servers}
    with contextlib.ExitStack() as stack:
        for server in servers:
            server.use_program(program.path)
            server.write_config(**keys[server])
            server.launch()
            stack.callback(server.kill)
        writers = [Steady(f"writer{n}", [server]) for n, server in enumerate(servers)]
        for writer in writers:
            stack.callback(writer.abandon)
            writer.wait_for_progress()
        connections = [writer.connections for writer in writers]
        program.upgrade()
        for number, server in enumerate(servers):
            for writer in writers:
                writer.wait_for_progress()
            ports = listening(server.pid)
            WAYS[way](server)
            assert "Mode: " in server.word("srvr")      # at once: the old process ends when the new one serves
            assert listening(server.pid) == ports
            assert_every_port_answers(server, keys[server], certificates, f"/after{number}")
        for writer in writers:
            writer.wait_for_progress()
            writer.stop()
        assert [len(writer.sessions) for writer in writers] == [1] * len(writers)
        assert [writer.connections for writer in writers] == connections
        assert lost(writers, servers[0]) == []


@ways
@from_releases
def test_the_old_member_goes_on_if_the_new_one_cannot_join(only_zabd, release, way, certificates, tmp_path):
    program = Program(tmp_path, release)
    ensemble = Ensemble(tmp_path, config=PATIENT)
    for member in ensemble.members.values():
        member.use_program(program.path)
    with ensemble:
        server = ensemble[ensemble.followers()[0]]
        old = server.process
        with wire.open_session(server) as link:
            link.result(Op.ADD_WATCH, wire.path_and_kind("/meanwhile", WatchMode.PERSISTENT))
            program.upgrade()
            server.write_config(**{"sslQuorum": "true", "initLimit": 5,
                                   "ssl.quorum.keyStore.location": certificates.server.pem,
                                   "ssl.quorum.trustStore.location": certificates.authority.certificate})
            begin_by_command(server) if way == "command" else old.send_signal(signal.SIGUSR2)
            server.await_in_log("took over clients=1 of 1")
            with wire.open_session(ensemble[ensemble.leader()]) as other:
                other.result(Op.CREATE, wire.create("/meanwhile"))
            server.await_in_log("the running server goes on: this process did not start serving within 1000 ms")
            ensemble.await_all_in()
            assert server.address in listening(old.pid)
            assert link.receive().path == "/meanwhile"
            link.result(Op.CREATE, wire.create("/after"))


def test_a_broken_certificate_is_noticed_while_the_old_process_has_the_good_one(only_zabd, certificates, tmp_path):
    own = shutil.copy(certificates.server.pem, tmp_path / "own.pem")
    with harness.zabd(tmp_path, secure_settings(certificates, **{"ssl.keyStore.location": own})) as server:
        with secure_session(server, context(certificates, certificates.app)) as link:
            own.write_text("half")
            assert begin_by_command(server).wait(SECONDS) == 2
            link.result(Op.CREATE, wire.create("/still-over-tls"))


def test_a_server_refuses_if_its_own_certificate_is_gone(only_zabd, certificates, tmp_path):
    own = shutil.copy(certificates.server.pem, tmp_path / "own.pem")
    with harness.zabd(tmp_path, secure_settings(certificates, **{"ssl.keyStore.location": own})) as server:
        server.write_config(**{"ssl.keyStore.location": own.rename(tmp_path / "moved.pem")})
        assert begin_by_command(server).wait(SECONDS) == 1
        server.await_logged(f"it could not resume if this process failed: {own}")
        shutil.copy(certificates.server.pem, own)
        server.replace()


def test_a_removed_member_refuses(only_zabd, tmp_path):
    with Ensemble(tmp_path, reconfigEnabled="true", skipACL="yes") as ensemble:
        number = ensemble.followers()[0]
        assert zabctl(ensemble[ensemble.leader()].address, "reconfig", "-remove", str(number))[0] == 0
        ensemble[number].await_in_log("This server is not one of them")
        ensemble.await_mode(number, None)
        assert "it does not serve clients now" in zabd("--take-over", ensemble[number].config_file, code=1).stderr


def test_a_take_over_does_not_wait_for_a_reader_of_the_output(only_zabd, tmp_path):
    server = harness.zabd(tmp_path)
    reading, writing = os.pipe()
    os.write(writing, bytes(fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ)))
    with server, wire.open_session(server) as link, open(reading), open(writing, "w") as full:
        old = server.process
        server.process = subprocess.Popen([harness.zabd_binary(), "--take-over", server.config_file], stdout=full,
                                          stderr=full)
        assert old.wait(SECONDS) == 0
        link.result(Op.CREATE, wire.create("/after"))


# --- what listens ----------------------------------------------------------------------------------------------------

OTHER = "127.0.0.2"


@contextlib.contextmanager
def session_at(host, port):
    with wire.RawConnection(host, port) as link:
        link.connect()
        yield link


@ways
@from_releases
def test_a_plain_port_that_is_taken_out_of_the_configuration_closes(only_zabd, release, way, certificates, tmp_path):
    program = Program(tmp_path, release)
    server = harness.zabd(tmp_path / "server", secure_settings(certificates, secureClientPortAddress=harness.HOST))
    server.use_program(program.path)
    with server, wire.open_session(server) as link:
        program.upgrade()
        server.owns_config = True
        server.config_file.write_text(server.config_file.read_text().replace(f"clientPort={server.port}\n", "")
                                      .replace(f"\nclientPortAddress={harness.HOST}", ""))
        WAYS[way](server)
        assert f"{harness.HOST}:{server.port}" not in listening(server.pid)
        with pytest.raises((wire.ConnectionClosed, ConnectionError)):
            link.result(Op.CREATE, wire.create("/plain"))
        secure_session(server, context(certificates, certificates.app)).result(Op.CREATE, wire.create("/secure"))
        assert zabd("--status", server.config_file).stdout == "Mode: standalone\n"


@needs_namespaces
@from_releases
def test_the_plain_port_is_narrowed_and_widened(only_zabd, release, tmp_path):
    program = Program(tmp_path, release)
    server = harness.zabd(tmp_path / "server", clientPortAddress="0.0.0.0")
    server.use_program(program.path)
    with namespaces.namespace(), server:
        with session_at(harness.HOST, server.port) as near, session_at(OTHER, server.port) as far:
            program.upgrade()
            server.write_config(clientPortAddress=harness.HOST)
            replace_by_signal(server)
            assert listening(server.pid) == {f"{harness.HOST}:{server.port}"}
            near.result(Op.CREATE, wire.create("/near"))
            with pytest.raises((wire.ConnectionClosed, ConnectionError)):
                far.result(Op.CREATE, wire.create("/far"))
            server.write_config(clientPortAddress="0.0.0.0")
            server.replace()
            assert listening(server.pid) == {f"*:{server.port}"}
            near.result(Op.DELETE, wire.delete("/near"))


def test_the_plain_port_moves_and_its_clients_stay(only_zabd, tmp_path):
    with harness.zabd(tmp_path) as server, wire.open_session(server) as link:
        server.port = harness.free_port()
        server.replace()
        assert listening(server.pid) == {server.address}
        link.result(Op.CREATE, wire.create("/after"))


@needs_namespaces
@pytest.mark.parametrize("taken", ["address", "number"])
def test_the_old_process_keeps_its_port_if_the_new_one_is_taken(only_zabd, taken, tmp_path):
    with namespaces.namespace(), harness.zabd(tmp_path) as server, wire.open_session(server) as link:
        port = server.port
        if taken == "number":
            server.port = harness.free_port()
        server.write_config(clientPortAddress="0.0.0.0")
        with socket.create_server((OTHER, server.port)):
            assert begin_by_command(server).wait(SECONDS) == 1
        link.result(Op.CREATE, wire.create("/after"))
        assert "Mode: standalone" in harness.four_letter_word(port, "srvr")


# --- descriptors -----------------------------------------------------------------------------------------------------

def limited(server, soft, hard):
    server.use_limits(f"--nofile={soft}:{hard}")


@pytest.mark.parametrize("soft, way, successor_may",
                         [(400, "signal", 400), (100, "command", 400), (400, "command", 200)])
def test_at_the_limit_of_open_files_one_of_the_two_keeps_all_clients(only_zabd, soft, way, successor_may, tmp_path):
    assert resource.getrlimit(resource.RLIMIT_NOFILE)[0] >= 1024
    server = harness.zabd(tmp_path, {"admin.enableServer": "true", "admin.serverPort": 0, "zabd.ioThreads": 2},
                          maxClientCnxns=0)
    limited(server, soft, 400)
    with server, contextlib.ExitStack() as stack:
        links = []
        with pytest.raises((wire.ConnectionClosed, ConnectionError)):
            while len(links) < 400:
                links.append(stack.enter_context(wire.open_session(server)))
        assert len(links) == 400 - 64 - 36 - 4      # the rest is kept for storage, HTTP and the I/O threads
        limited(server, soft if successor_may == 400 else 100, successor_may)
        if successor_may == 400:
            WAYS[way](server)
        else:
            assert begin_by_command(server).wait(SECONDS) == 1
            server.await_logged("limit of open files is too low")
        for link in links:
            link.result(Op.EXISTS, wire.exists("/"))


# --- users and containers --------------------------------------------------------------------------------------------

@pytest.fixture
def somebodys(only_zabd):
    """A server that runs as another user than root."""
    directory = pathlib.Path(harness.run("mktemp", "--directory").strip())
    directory.chmod(0o755)
    program = shutil.copy(harness.zabd_binary(), directory)
    server = harness.Server(directory, [*SOMEBODY, program], {"admin.enableServer": "false"})
    server.data_dir.mkdir()
    server.data_dir.chmod(0o777)
    yield server, program
    server.kill()
    shutil.rmtree(directory)


def credentials(pid):
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return [line for line in lines if line.startswith(("Uid", "Gid", "Groups", "CapEff"))]


@needs_root
def test_root_takes_over_as_the_servers_user(somebodys):
    server, program = somebodys
    with wire.open_session(server.start()) as link:
        before, as_somebody = credentials(server.pid), server._command
        server._command = [program]
        server.replace()
        assert credentials(server.pid) == before
        link.result(Op.CREATE, wire.create("/after"))
    assert server.stop() == 0
    assert {path.stat().st_uid for path in server.data_dir.rglob("*")} == {54321}
    server._command = as_somebody
    server.start()


@needs_root
@pytest.mark.parametrize("asked", [[], ["--run-scripts"]])
def test_root_runs_the_scripts_as_the_servers_user(somebodys, asked):
    server, program = somebodys
    server.start()
    written(server.directory / "java.env", f"id -u >{server.data_dir}/ran-as\n")
    server._command = [program, *asked]
    server.replace()
    assert (server.data_dir / "ran-as").read_text() == "54321\n"
    for option in ("--check", "--status"):
        (server.data_dir / "ran-as").unlink()
        zabd(option, *asked, server.config_file)
        assert (server.data_dir / "ran-as").read_text() == "54321\n"
    os.chown(server.data_dir / "zabd/lock", 54322, 0)
    assert "a process of another user" in zabd("--take-over", *asked, server.config_file, code=2).stderr


@needs_root
@pytest.mark.parametrize("theirs", ["elsewhere/flags", "elsewhere", "zoo.cfg", "."])
def test_without_a_server_root_runs_no_script_that_others_can_change(somebodys, theirs):
    server, _ = somebodys
    server.write_config()
    (server.directory / "elsewhere").mkdir()
    (server.directory / "java.env").symlink_to(written(server.directory / "elsewhere/flags", "exit\n"))
    for path in server.directory.rglob("*"):
        path.chmod(0o755)
    assert "java.env has ended the shell" in zabd("--take-over", "--run-scripts", server.config_file, code=2).stderr
    os.chown(server.directory / theirs, 54321, 0)
    refusal = zabd("--take-over", "--run-scripts", server.config_file, code=2).stderr
    assert f"{server.directory / theirs}: another user than root can change it" in refusal


@needs_root
def test_without_a_server_roots_check_runs_scripts_as_their_owner(somebodys):
    server, _ = somebodys
    server.write_config()
    script = written(server.directory / "java.env", f"id -un >{server.data_dir}/ran-as\n")
    shutil.chown(script, "nobody")
    zabd("--check", "--run-scripts", server.config_file)
    assert (server.data_dir / "ran-as").read_text() == "nobody\n"
    os.chown(server.config_file, 54321, 0)
    assert "runs no script as root" in zabd("--check", "--run-scripts", server.config_file, code=2).stderr


def name_of_socket(server):
    found = server.data_dir.stat()
    return f"zabd-with-http-{found.st_dev}-{found.st_ino}"


@needs_root
def test_another_user_gets_no_clients(somebodys):
    server, _ = somebodys
    with wire.open_session(server.start()) as link, socket.socket(socket.AF_UNIX) as as_root:
        as_root.connect("\0" + name_of_socket(server))
        assert b"it runs with uid=54321" in as_root.makefile("rb").read()
        link.result(Op.CREATE, wire.create("/after"))


@pytest.mark.parametrize("runs", [False, True], ids=["alone", "beside-the-server"])
def test_no_clients_are_taken_from_another_process_that_has_the_servers_socket(only_zabd, runs, tmp_path):
    server = harness.zabd(tmp_path)
    server.data_dir.mkdir()
    with socket.socket(socket.AF_UNIX) as other:
        other.bind("\0" + name_of_socket(server))
        other.listen()
        if runs:
            server.start().await_in_log("hot restart is unavailable")
            assert begin_by_command(server).wait(SECONDS) == 1
            server.await_logged("another process has taken the name of its socket")
        else:
            server.launch("--take-over")
            server.await_in_log("no server runs with this data directory")
            server.await_in_log("listens on")
        assert "Mode: standalone" in server.word("srvr")
        assert server.stop() == 0


CONTAINER = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]


def innermost(pid):
    children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return innermost(int(children[0])) if children else pid


@contextlib.contextmanager
def in_container(tmp_path, program, *first):
    server = harness.Server(tmp_path / "server", [*CONTAINER, *first, program], {"admin.enableServer": "false"})
    server.launch()
    try:
        server.await_in_log("listens on")
        with wire.open_session(server) as link:
            yield server
            link.result(Op.CREATE, wire.create("/after"))
        assert server.running()
    finally:
        server.kill()


@needs_namespaces
@pytest.mark.parametrize("first", ["zabd", "docker-init"])
def test_a_server_with_which_its_container_ends_is_not_replaced(only_zabd, first, tmp_path):
    init = [shutil.copy("/bin/sh", tmp_path / first), "-c", '"$0" "$@"; exit'] if first != "zabd" else []
    with in_container(tmp_path, harness.zabd_binary(), *init) as server:
        pid = innermost(server.pid)
        os.kill(pid, signal.SIGUSR2)
        server.await_in_log("this process goes on: its container ends with it")
        inside = subprocess.run(["nsenter", f"--target={pid}", "--pid", "--mount", harness.zabd_binary(), "--take-over",
                                 server.config_file], capture_output=True, text=True, timeout=SECONDS)
        assert inside.returncode == 1 and "its container ends with it" in inside.stderr


@needs_namespaces
@from_releases
def test_a_server_in_another_pid_namespace_is_not_replaced(only_zabd, release, tmp_path):
    with in_container(tmp_path, Program(tmp_path, release).path, "sh", "-c", '"$0" "$@"; exit') as server:
        assert "another PID namespace" in zabd("--take-over", server.config_file, code=1).stderr


@needs_namespaces
def test_a_process_that_the_server_cannot_see_gets_no_clients(only_zabd, tmp_path):
    with in_container(tmp_path, harness.zabd_binary(), "sh", "-c", '"$0" "$@"; exit') as server:
        with socket.socket(socket.AF_UNIX) as outside:
            outside.connect("\0" + name_of_socket(server))
            assert b"another PID namespace" in outside.makefile("rb").read()


def test_a_service_that_does_not_listen_to_its_server_is_not_replaced(only_zabd, tmp_path):
    as_type_simple = ["sh", "-c", 'SYSTEMD_EXEC_PID=$$ exec "$0" "$@"', harness.zabd_binary()]
    with harness.Server(tmp_path, as_type_simple, {"admin.enableServer": "false"}) as server:
        server.process.send_signal(signal.SIGUSR2)
        server.await_in_log("this process goes on: its service ends with it")
