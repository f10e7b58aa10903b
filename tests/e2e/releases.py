"""What releases left in tests/releases, and how to start today's server on it. The stored data in a folder there:

    lone.tar.xz           data directory of a lone server that was killed under load, with a session open
    member.tar.xz         the same of a member of an ensemble
    adopted-*.tar.xz      the same two, of servers that took over ZooKeeper's directories in place
    restored-*.tar.xz     the same two, of servers that began with a restored backup
    reconfigured.tar.xz   the same of a member, after one server has joined and another has left
    trees.json            what that release itself showed of each when it started on it again
    archive.tar.xz        an archive, with the tree at its end in nodes.json
    backup.tar.xz         a backup, likewise
    export.jsonl          what its zabctl exported of write_exported_tree(); export-http.jsonl: its HTTP endpoint

From 0.6.0 on, a folder also has what users wrote for that release (see also test_released_*.py):

    commit                from which its programs are built
    configs/*.cfg         files with keys of zoo.cfg; configs/settings.json: how that release understood them
    routes.txt            the HTTP endpoint's routes, each with the status that it answers
"""

import base64
import contextlib
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import tarfile
from collections.abc import Iterator
from typing import Any

import pytest

import harness
import namespaces
import wire
from admin import Answer, http
from backups import Done, run, session
from changing import client_port
from ensemble import TIMES, Ensemble
from every_kind import Node, write_every_kind
from mixed import SETTINGS, SUPER_AUTH
from waiting import SECONDS, eventually

ROOT = pathlib.Path(__file__).parent.parent / "releases"
PREVIOUS = max((path.name for path in ROOT.glob("[0-9]*")), key=lambda name: [int(n) for n in name.split(".")])
NO_HISTORY = 3      # exit code of tests/releases/build

CONFIG: dict[str, object] = {**SETTINGS, "4lw.commands.whitelist": "*"}
SUPER = ("--auth", "digest:" + SUPER_AUTH.decode())
HTTP_EXPORT = "/api/v1/tree%s?recursive=true&data=true&acl=true"


def each(pattern: str) -> pytest.MarkDecorator:
    """Runs a test for each such file of each release."""
    files = sorted(ROOT.glob(f"*/{pattern}"))
    assert files, f"no release has {pattern}"
    return pytest.mark.parametrize("file", files, ids=lambda path: str(path.relative_to(ROOT)))


def previous() -> Any:
    """The previous release as a test's parameter."""
    return pytest.param(PREVIOUS, marks=pytest.mark.previous_release)


def program_of(release: str, *build_options: str) -> pathlib.Path:
    """The zabd of a release, with its zabctl beside it. The first build takes minutes, so a test takes the release from
    previous(), or has the mark `previous_release`."""
    built = subprocess.run([ROOT / "build", *build_options, release], capture_output=True, text=True)
    if built.returncode == NO_HISTORY:
        pytest.skip(built.stderr)
    assert built.returncode == 0, built.stderr
    return pathlib.Path(built.stdout.rstrip("\n"))


def package_of(release: str) -> pathlib.Path:
    """Its Debian package. The first build takes longer still, so the test has the mark `long`."""
    return program_of(release, "--package")


def zabctl(address: str, *arguments: object, **options: Any) -> Done:
    return run(os.environ["ZABCTL_BINARY"], "--server", address, "--timeout", f"{SECONDS}s", *arguments, **options)


def write_exported_tree(link: wire.RawConnection) -> None:
    write_every_kind(link)
    link.result(wire.Op.CREATE, wire.create("/binary", b"\xff\0"))


def lone_server(directory: pathlib.Path, archive: pathlib.Path) -> harness.Server:
    """Not started yet."""
    server = harness.zabd(directory, CONFIG)
    unpack(archive, server.data_dir)
    return server


def ensemble_with(directory: pathlib.Path, archive: pathlib.Path) -> Ensemble:
    """Two of three members have the archived directory, the third has nothing. Not started yet."""
    ensemble = Ensemble(directory, config=CONFIG)
    for number in (1, 2):
        shutil.rmtree(ensemble[number].data_dir)
        unpack(archive, ensemble[number].data_dir)
        (ensemble[number].data_dir / "myid").write_text(f"{number}\n")
    return ensemble


@contextlib.contextmanager
def reconfigured_with(directory: pathlib.Path, archive: pathlib.Path,
                      first_lines: list[str]) -> Iterator[harness.Server]:
    """Member 2 of the members 2 and 3, which have the archived directory and a zoo.cfg from before the change.

    They run in a network of their own, because the directory names their ports."""
    lines = dict(line.split("=") for line in first_lines)
    with namespaces.namespace(), contextlib.ExitStack() as running:
        members = [harness.zabd(directory / str(number), {**CONFIG, **TIMES, **lines}, reconfigEnabled="true",
                                clientPort=client_port(lines[f"server.{number}"])) for number in (2, 3)]
        for number, member in enumerate(members, start=2):
            unpack(archive, member.data_dir)
            (member.data_dir / "myid").write_text(f"{number}\n")
            running.callback(member.kill)
        members[1].launch()
        yield members[0].start()


def pack(data_dir: pathlib.Path, archive: pathlib.Path) -> None:
    with tarfile.open(archive, "w:xz") as tar:
        tar.add(data_dir, arcname=".")


def unpack(archive: pathlib.Path, data_dir: pathlib.Path) -> None:
    data_dir.mkdir(parents=True, exist_ok=True)
    with tarfile.open(archive) as tar:
        tar.extractall(data_dir)


def nodes_to_json(nodes: dict[str, Node]) -> dict[str, Any]:
    return {path: [None if data is None else base64.b64encode(data).decode(), list(stat), acl]
            for path, (data, stat, acl) in sorted(nodes.items())}


def nodes_from_json(nodes: dict[str, Any]) -> dict[str, Node]:
    return {path: (None if data is None else base64.b64decode(data), wire.Stat(*stat),
                   [(perms, scheme, name) for perms, scheme, name in acl])
            for path, (data, stat, acl) in nodes.items()}


def shown_of(archive: pathlib.Path) -> dict[str, Any]:
    """What the release that wrote this data directory showed of it."""
    return json.loads((archive.parent / "trees.json").read_text())[archive.name.removesuffix(".tar.xz")]


def members_of(server: harness.Server) -> str:
    with session(server) as link:
        return link.result(wire.Op.GET_DATA, wire.get_data("/zookeeper/config"))[0].decode()


@contextlib.contextmanager
def serving(file: pathlib.Path, directory: pathlib.Path) -> Iterator[dict[str, str]]:
    """A server with a copy of the file, and what stands in it for @...@."""
    values = {"DIR": str(directory), "ADMIN_PORT": str(harness.free_port())}
    values |= {f"PORT{n}": str(harness.free_port()) for n in range(1, 10)}
    directory.mkdir()
    (directory / "data").mkdir()
    (directory / "data" / "myid").write_text("1\n")
    (directory / "reader.token").write_text("reader-token-0123456789\n")
    (directory / "reader.token").chmod(0o600)
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=localhost",
                    "-keyout", directory / "key.pem", "-out", directory / "certificate.pem"],
                   check=True, capture_output=True)
    (directory / "zoo.cfg").write_text(re.sub("@([A-Z0-9_]+)@", lambda name: values[name[1]], file.read_text()))
    with open(directory / "server.log", "wb") as log:
        server = subprocess.Popen([harness.zabd_binary(), directory / "zoo.cfg"], stdout=log, stderr=log)
    try:
        yield values
    finally:
        server.kill()
        server.wait()


def settings(file: pathlib.Path, directory: pathlib.Path) -> dict[str, str]:
    """How the server understands the file's keys: key -> value, with @...@ where the file has that."""
    context = ssl._create_unverified_context() if "tlsKey" in file.read_text() else None
    with serving(file, directory) as values:
        def ask() -> Answer | None:
            try:
                token = "operator-token-0123456789"
                if not re.search(r"^zabd.admin.operatorToken", file.read_text(), re.MULTILINE):
                    token = (directory / "data/zabd/operator-token").read_text().strip()
                return http(int(values["ADMIN_PORT"]), "GET", "/api/v1/config", token=token, context=context)
            except OSError:
                return None

        answer = eventually(ask, (directory / "server.log").read_text)
    assert answer.status == 200, answer
    text = json.dumps({one["key"]: one["value"] for one in answer.json()["settings"] if "zoo.cfg" in one["source"]})
    for name, value in values.items():
        text = text.replace(value, f"@{name}@")
    return json.loads(text)
