"""zoo.cfg as people write it: zabd reads what Apache ZooKeeper reads, or says what is wrong; --check says it before."""

import http.client
import json
import pathlib
import re
import socket
import subprocess

import pytest

import harness
import wire
from ensemble import Ensemble
from mixed import needs_java
from waiting import SECONDS, eventually
from wire import Mode, Op

READER = pathlib.Path(__file__).with_name("ReadConfigurations.java")
JARS = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-nop.jar"
USAGE, NO_DATA, UNEXPECTED = 2, 3, 1

# zoo.cfg begins with clientPort, dataDir and clientPortAddress=127.0.0.1; the last of two lines for one key counts.
READ_ALIKE = (
    "", "tickTime : 500", "tickTime 500", "tickTime=+500", "tickTime=0500", "clientPort=\\\n  {port}",
    "clientPortAddress=", "clientPortAddress=0.0.0.0", "clientPortAddress=127.0.0.2 ",
    "maxClientCnxns=0", "maxClientCnxns=-1", "minSessionTimeout=-1", "minSessionTimeout=100\nmaxSessionTimeout=200",
    "clientPortListenBacklog=7", "reconfigEnabled=TRUE", "reconfigEnabled=False", "peerType=Participant",
    "maxCnxns=0x10", "maxCnxns=010", "maxCnxns=#1f", "maxCnxns=", "globalOutstandingLimit=0X20",
    "nio.sessionlessCnxnTimeout=0x1000",
    "extendedTypesEnabled=TRUE", "extendedTypesEnabled=yes", "extendedTypesEnabled=",
    "enforceQuota=True", "skipACL=yes", "skipACL=YES", "skipACL=true", "zookeeper.maxCnxns=9", "zookeeper.tickTime=9",
    "autopurge.purgeInterval=24\nautopurge.snapRetainCount=5", "advancedFlowControlEnabled=true", "noSuchKey=1",
    "authProvider.1=org.apache.zookeeper.server.auth.KeyAuthenticationProvider",
    "localSessionsEnabled=true", "observerMasterPort=2191",
    "server.1=127.0.0.1:2888:3888", "server.1=127.0.0.1:2888:3888:participant;",
)
# ZooKeeper starts, or not; zabd never does, and says which line is to be changed.
REFUSED = (
    "tickTime=", "tickTime=0", "clientPort=http", "clientPortAddress=127.0.0.1:2181", "reconfigEnabled=perhaps",
    "maxCnxns=many", "electionAlg=1", "peerType=leader", "client.portUnification=true",
    "server.1=127.0.0.1", "server.one=127.0.0.1:2888:3888", "zookeeper.skipACL=yes", "dataLogDir=",
    "authProvider.1=com.example.Provider", "clientPort=2181 # a comment",
    "enforce.auth.enable=true", "enforce.auth.enabled=", "admin.serverAddress=",
    "zabd.admin.operatorToken=${ZABD_OPERATOR_TOKEN}",
)


@pytest.fixture(autouse=True)
def zabd_alone(only_zabd: None) -> None:
    """Apache ZooKeeper is asked by the test that compares."""


def write(directory: pathlib.Path, lines: str, address: str = "127.0.0.1") -> pathlib.Path:
    directory.mkdir(parents=True, exist_ok=True)
    port = harness.free_port()
    first = f"clientPort={port}\ndataDir={directory / 'data'}\nclientPortAddress={address}\n"
    file = directory / "zoo.cfg"
    file.write_text(first + lines.replace("{port}", str(port)) + "\n")
    return file


def check(file: pathlib.Path, **environment: str) -> subprocess.CompletedProcess:
    return subprocess.run([harness.zabd_binary(), "--check", file], capture_output=True, text=True, timeout=SECONDS,
                          env=environment or None)


def start(file: pathlib.Path) -> subprocess.CompletedProcess:
    """For a file with which zabd must not serve."""
    return subprocess.run([harness.zabd_binary(), file], capture_output=True, text=True, timeout=SECONDS)


def messages(text: str) -> list[str]:
    """Warnings and errors of a log."""
    return re.findall(r"^\S+ ((?:warning|error) .*)$", text, re.MULTILINE)


class Started:
    """A zabd on a zoo.cfg, with what it says until it listens."""

    def __init__(self, file: pathlib.Path):
        self.file = file

    def __enter__(self) -> "Started":
        self._log = open(self.file.with_suffix(".log"), "w+")
        self._process = subprocess.Popen([harness.zabd_binary(), self.file], stdout=subprocess.PIPE, stderr=self._log,
                                         text=True)
        assert self._process.stdout
        self.greeting = self._process.stdout.readline()
        if "admin.enableServer=false" not in self.file.read_text():
            self.greeting += "".join(self._process.stdout.readline() for _ in range(3))     # the page and its token
        assert "listens on" in self.greeting, self.log()
        return self

    def __exit__(self, *_: object) -> None:
        self._process.terminate()
        self._process.communicate(timeout=SECONDS)
        self._log.close()

    def log(self) -> str:
        return self.file.with_suffix(".log").read_text()

    def settings(self) -> dict[str, str]:
        port = int(re.findall(r"page is at http://127.0.0.1:(\d+)", self.greeting)[0])
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=SECONDS)
        token = harness.run("sh", "-c", re.findall(r"^  cat .*", self.greeting, re.MULTILINE)[0]).strip()
        connection.request("GET", "/api/v1/config", headers={"Authorization": f"Bearer {token}"})
        return {row["key"]: row["value"] for row in json.loads(connection.getresponse().read())["settings"]}


@needs_java
def test_it_reads_what_zookeeper_reads(tmp_path: pathlib.Path) -> None:
    files = [write(tmp_path / str(n), lines) for n, lines in enumerate(READ_ALIKE)]
    said = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-Xmx128m", "-cp", JARS, READER, *files],
                          capture_output=True, text=True, timeout=SECONDS, check=True).stdout.splitlines()
    assert len(said) == len(files)
    for lines, file, theirs in zip(READ_ALIKE, files, said):
        expected = dict(word.split("=") for word in theirs.split(" "))
        if "globalOutstandingLimit" not in lines:       # the one default that differs: the window bounds our writes
            expected["globalOutstandingLimit"] = "16000"
        with open(file, "a") as more:
            more.write("admin.serverPort=0\n")
        with Started(file) as server:
            ours = server.settings()
            assert {key: ours[key] for key in expected} == expected, lines
            assert messages(check(file).stdout) == [], lines


@pytest.mark.parametrize("lines", REFUSED)
def test_what_it_cannot_do_ends_the_start_with_the_line(tmp_path: pathlib.Path, lines: str) -> None:
    file = write(tmp_path, lines)
    refused = start(file)
    assert refused.returncode == USAGE
    assert f"zoo.cfg:4: {lines.split('=')[0]}" in refused.stderr
    checked = check(file)
    assert (checked.returncode, messages(checked.stderr)) == (USAGE, messages(refused.stderr))


def test_a_check_has_the_warnings_of_a_start(tmp_path: pathlib.Path) -> None:
    file = write(tmp_path, "tickTme=500\nforceSync=no\nsnapCount=\nadmin.enableServer=false")
    checked = check(file)
    assert checked.returncode == 0 and "configuration is valid" in checked.stdout
    warnings = messages(checked.stderr)
    assert len(warnings) == 3 and "tickTme" in warnings[0] and "Did you mean tickTime?" in warnings[0]
    assert not (tmp_path / "data").exists()
    with Started(file) as server:
        beside = check(file)
        assert beside.returncode == 0
        eventually(lambda: "a server runs in this data directory" in check(file).stderr)
        assert messages(check(file).stderr) == warnings
        other = tmp_path / "other.cfg"
        other.write_text(f"{file.read_text()}\ndataDir={tmp_path}/other\n")
        assert re.search("now would report: cannot listen on .*in use", check(other).stderr)
        with socket.create_server((harness.HOST, port := harness.free_port())):
            other.write_text(f"{file.read_text()}\nclientPort={port}\n")
            assert re.search(f"now would report: cannot listen on .*:{port}: .*in use", check(other).stderr)
    assert messages(server.log())[:3] == warnings


def test_a_member_whose_own_name_does_not_resolve_would_start(tmp_path: pathlib.Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data/myid").write_text("1\n")
    file = tmp_path / "zoo.cfg"
    nowhere = "x" * 70      # too long for a name server to be asked
    file.write_text(f"dataDir={tmp_path / 'data'}\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n"
                    f"server.1={nowhere}:2888:3888\nserver.2=127.0.0.1:2888:3888\nserver.3=127.0.0.1:2889:3889\n")
    checked = check(file)
    assert checked.returncode == 0
    assert f"a start now would report: cannot listen on {nowhere}:3888" in checked.stderr


@pytest.mark.parametrize("options", [[], ["--check"]])
def test_the_address_of_another_machine_is_traced_to_myid(tmp_path: pathlib.Path, options: list[str]) -> None:
    (tmp_path / "myid").write_text("2\n")
    file = tmp_path / "zoo.cfg"
    file.write_text(f"dataDir={tmp_path}\nclientPort=0\ninitLimit=5\nsyncLimit=2\nadmin.enableServer=false\n"
                    "server.1=127.0.0.1:2888:3888\nserver.2=192.0.2.1:2888:3888\n")
    ended = subprocess.run([harness.zabd_binary(), *options, file], capture_output=True, text=True, timeout=SECONDS)
    assert ended.returncode == 1
    assert re.search("cannot listen on 192.0.2.1.*server.2.*myid.*quorumListenOnAllIPs", ended.stderr)


def test_warnings_come_before_an_error_that_they_explain(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "zoo.cfg"
    file.write_text(f"dataDir={tmp_path / 'data'}\nclinetPort=2181\n")
    warning, error = messages(start(file).stderr)
    assert "zoo.cfg:2: clinetPort" in warning and "clientPort is missing" in error


@pytest.mark.parametrize("lines, code", (
    ("clientPortAddress=192.0.2.1", UNEXPECTED),                # no address of this machine
    ("admin.serverPort=0\nzabd.admin.tlsCertificate=/none\nzabd.admin.tlsKey=/none", USAGE),
    ("dataDir={file}/below", NO_DATA),
    ("datadir.autocreate=false", NO_DATA),
    ("dataDir={file}", NO_DATA),
))
def test_a_check_refuses_what_a_start_refuses(tmp_path: pathlib.Path, lines: str, code: int) -> None:
    (tmp_path / "file").write_text("")
    file = write(tmp_path, lines.replace("{file}", str(tmp_path / "file")))
    checked, started = check(file), start(file)
    assert (checked.returncode, started.returncode) == (code, code), checked.stderr + started.stderr
    assert "valid" not in checked.stdout


def test_ipv6_addresses_stand_in_brackets(tmp_path: pathlib.Path) -> None:
    if not pathlib.Path("/proc/net/if_inet6").exists() or "lo" not in pathlib.Path("/proc/net/if_inet6").read_text():
        pytest.skip("no IPv6 on loopback")
    for address in ("::1", "[::1]"):
        with Started(write(tmp_path / address, "admin.enableServer=false", address)) as server:
            assert re.search(r"listens on \[::1\]:\d+,", server.greeting)


def test_flags_of_the_jvm_are_found_beside_the_file(tmp_path: pathlib.Path) -> None:
    file = write(tmp_path, "admin.serverPort=0")
    (tmp_path / "java.env").write_text(
        'SERVER_JVMFLAGS="-Xmx2g -Djute.maxbuffer=0x400000"\n'
        'export JVMFLAGS="$JVMFLAGS -Dzookeeper.maxCnxns=9 -Dzookeeper.nio.numWorkerThreads=2"\n')
    with Started(file) as server:
        settings = server.settings()
        assert settings["jute.maxbuffer"] == "4194304" and settings["maxCnxns"] == "9"
    warnings = messages(server.log())
    assert any("-Xmx2g" in line for line in warnings) and any("nio.numWorkerThreads" in line for line in warnings)
    told = messages(check(file, SERVER_JVMFLAGS="-Dzookeeper.skipACL=yes").stderr)
    assert not any("skipACL" in line for line in told)          # java.env replaces it
    (tmp_path / "java.env").unlink()
    told = messages(check(file, SERVER_JVMFLAGS="-Dzookeeper.skipACL=yes").stderr)
    assert any("SERVER_JVMFLAGS: -Dzookeeper.skipACL=yes turns off ACLs" in line for line in told)


class Numbered(Ensemble):
    """Members with these numbers instead of 1, 2 and 3."""

    NUMBERS = {1: 0, 2: 254, 3: 70_000}

    def _server_lines(self, seen_by: int | None, ports: dict[int, list[int]]) -> dict[str, str]:
        return {f"server.{self.NUMBERS[n]}": self._server_line(n, *ports[n]) for n in ports}

    def _write_number(self, member: harness.Server, number: int) -> None:      # type: ignore[override]
        member.data_dir.mkdir(exist_ok=True)
        (member.data_dir / "myid").write_text(f"{self.NUMBERS[number]}\n")


def test_servers_may_have_any_number(tmp_path: pathlib.Path) -> None:
    """Ids of their sessions begin with it, as in ZooKeeper."""
    with Numbered(tmp_path) as ensemble:
        for number, own in ensemble.NUMBERS.items():
            with wire.open_session(ensemble[number]) as link:
                path = f"/of-{own}"
                link.result(Op.CREATE, wire.create(path, flags=Mode.EPHEMERAL))
                owner = link.result(Op.EXISTS, wire.exists(path)).ephemeral_owner
                assert owner == link.session.session_id and owner >> 56 & 0xff == own & 0xff
                link.result(Op.CLOSE_SESSION)
        ensemble.await_converged()
