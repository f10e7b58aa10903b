"""The generated operator token, and how zabctl finds it. Each test has a network of its own, for port 8080."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import socket
import subprocess
from collections.abc import Iterator

import pytest

import admin
import harness
import namespaces
import wire
from ensemble import Ensemble
from waiting import SECONDS, eventually

pytestmark = pytest.mark.skipif(not namespaces.available(), reason="needs root and ip, for a network of its own")

ROOT = pathlib.Path(__file__).resolve().parents[2]
HTTP_PORT = 8080
NOBODY = 65534
DATA = "ann's data"
TOKEN_FILE = f"{DATA}/zabd/operator-token"


@pytest.fixture(autouse=True)
def own_network(only_zabd: None) -> Iterator[None]:
    with namespaces.namespace():
        yield


@contextlib.contextmanager
def started(directory: pathlib.Path, *arguments: str) -> Iterator[str]:
    """Gives the token, found as the greeting says; empty if it names none."""
    log = directory / "log"
    log.unlink(missing_ok=True)
    with open(log, "ab") as output, subprocess.Popen([harness.zabd_binary(), "--data-dir", DATA, *arguments],
                                                     cwd=directory, stdout=output, stderr=output) as process:
        try:
            eventually(lambda: "Ctrl-C" in log.read_text(), log.read_text)
            command = re.search(r"^  cat .*", log.read_text(), re.MULTILINE)
            yield harness.run("sh", "-c", command[0]).strip() if command else ""
        finally:
            process.kill()


def zabctl(*words: str | pathlib.Path, **variables: str) -> str:
    done = subprocess.run([os.environ["ZABCTL_BINARY"], "--timeout", f"{SECONDS}s", *words], env=variables,
                          capture_output=True, text=True, timeout=2 * SECONDS, check=False)
    return done.stdout if done.returncode == 0 else f"failed: {done.stderr}"


def write(token: str | None) -> int:
    return int(admin.http(HTTP_PORT, "PUT", "/api/v1/raw/hello", body=b"world", token=token).status)


def test_its_user_writes_and_everybody_reads(tmp_path: pathlib.Path) -> None:
    with started(tmp_path) as token:
        assert (tmp_path / TOKEN_FILE).stat().st_mode & 0o777 == 0o600
        assert (write(None), write(token)) == (401, 201)
        assert admin.http(HTTP_PORT, "GET", "/api/v1/raw/hello", token=None).body == b"world"
        settings = admin.http(HTTP_PORT, "GET", "/api/v1/config", token=None).text
        assert TOKEN_FILE in settings and token not in settings + (tmp_path / "log").read_text()


def test_the_first_write_and_the_first_lock_of_the_manual_work_when_pasted(tmp_path: pathlib.Path) -> None:
    script = "".join(
        re.findall(r"^```sh needs [^\n]*\n(.*?)^```$", (ROOT / "docs" / page).read_text(), re.MULTILINE | re.DOTALL)[0]
        for page in ("admin.md", "http.md"))
    (tmp_path / "zabd-data").symlink_to(DATA)
    with started(tmp_path):
        printed = harness.run("bash", "-ec", script, cwd=tmp_path)
    assert '"path":"/app/greeting"' in printed and "hello" in printed and '"token":"0x' in printed
    assert "error" not in printed


def test_the_token_lasts_until_others_can_read_it(tmp_path: pathlib.Path) -> None:
    with started(tmp_path) as first, started(tmp_path, "--take-over") as second:
        assert first == second
        assert zabctl("backup", tmp_path / "backups").startswith("saved")
    (tmp_path / TOKEN_FILE).chmod(0o644)
    with started(tmp_path) as third:
        assert (write(first), write(third)) == (401, 201)


def test_it_serves_if_it_cannot_write_the_token(tmp_path: pathlib.Path) -> None:
    (tmp_path / TOKEN_FILE).mkdir(parents=True)
    with started(tmp_path) as token:
        assert (token, write(None)) == ("", 403)


def test_zabctl_finds_endpoint_and_token_of_the_named_server(tmp_path: pathlib.Path) -> None:
    backup, named = ("backup", tmp_path / "backups"), ("--server", "localhost:2182")
    with started(tmp_path, "--port", "2182"):
        assert zabctl(*named, *backup).startswith("saved")
        assert zabctl(*backup, "--http", "localhost", ZABD_TOKEN="that-of-another-ensemble").startswith("saved")
        assert "2183 does not answer" in zabctl("--server", "localhost:2183", *backup)
        assert "does not answer with TLS" in zabctl(*named, "--tls-ca", "/dev/null", *backup)


@pytest.mark.parametrize("address", ["127.0.0.1", "localhost", "0.0.0.0"])
@pytest.mark.parametrize("generated", [True, False])
def test_zabctl_finds_the_token_of_a_configured_server(tmp_path: pathlib.Path, address: str, generated: bool) -> None:
    config = {"admin.serverAddress": address, "zabd.admin.readerToken": admin.READER}
    if not generated:
        (tmp_path / "token").write_text(f"{admin.OPERATOR}\n")
        config["zabd.admin.operatorTokenFile"] = "token"
    with admin.admin_server(tmp_path, config, tokens=False) as server:
        backup = ("--server", server.address, "backup", tmp_path / "backups")
        assert (server.data_dir / "zabd/operator-token").exists() == generated
        assert "has the role reader" in zabctl(*backup, ZABD_TOKEN=admin.READER)
        server.replace()
        assert zabctl(*backup).startswith("saved")


def test_members_with_different_tokens_show_each_others_clients(tmp_path: pathlib.Path) -> None:
    ensemble, ports = Ensemble(tmp_path), {number: harness.free_port() for number in (1, 2, 3)}
    for number, port in ports.items():
        ensemble[number].write_config(**admin.admin_config(port, tokens=False))
    with ensemble, wire.open_session(ensemble[2]):
        tokens = [(ensemble[number].data_dir / "zabd/operator-token").read_text().strip() for number in ports]
        assert [admin.http(ports[1], "GET", "/api/v1/tree", token=token).status for token in tokens] == [200, 401, 401]
        listed = json.loads(zabctl("--server", ensemble[1].address, "--json", "sessions"))
        assert [session["server"] for session in listed["sessions"]] == [2]


def request_to(host: str, port: int) -> str:
    """What zabctl sends to another program that listens there."""
    with socket.create_server((host, port)) as listener, concurrent.futures.ThreadPoolExecutor() as pool:
        listener.settimeout(SECONDS)
        pool.submit(zabctl, "locks", "--http", f"{host}:{port}")
        with listener.accept()[0] as connection:
            request = connection.recv(65536).decode()
    assert request.startswith("GET")
    return request


def test_no_other_endpoint_gets_the_token(tmp_path: pathlib.Path) -> None:
    with started(tmp_path) as token:
        assert token not in request_to("127.0.0.2", HTTP_PORT) + request_to(harness.HOST, HTTP_PORT + 1)


@pytest.mark.parametrize("user, owner, believed", [(0, 0, True), (NOBODY, 0, False), (NOBODY, NOBODY, True)])
def test_zabctl_believes_only_its_own_user_or_the_owner_of_the_file(tmp_path: pathlib.Path, user: int, owner: int,
                                                                    believed: bool) -> None:
    (tmp_path / TOKEN_FILE).parent.mkdir(parents=True)
    (tmp_path / TOKEN_FILE).write_text(admin.OPERATOR)
    os.chown(tmp_path / TOKEN_FILE, owner, owner)
    with socket.socket(socket.AF_UNIX) as door, concurrent.futures.ThreadPoolExecutor() as pool:
        door.settimeout(SECONDS)
        door.bind(f"\0zabd-token-{harness.HOST}:{HTTP_PORT}")
        os.seteuid(user)
        try:
            door.listen()
        finally:
            os.seteuid(0)
        request = pool.submit(request_to, harness.HOST, HTTP_PORT)
        with door.accept()[0] as link, contextlib.suppress(ConnectionError):
            link.sendall(f"2181 {tmp_path / DATA}".encode())
        assert (admin.OPERATOR in request.result()) == believed
