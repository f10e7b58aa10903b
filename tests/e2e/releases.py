"""What earlier releases left in tests/releases, and how to start today's server on it. Of a folder there:

    commit                from which its server is built
    lone.tar.xz           data directory of a lone server that was killed under load, with a session open
    member.tar.xz         the same of a member of an ensemble
    adopted-*.tar.xz      the same two, of servers that took over ZooKeeper's directories in place
    restored-*.tar.xz     the same two, of servers that began with a restored backup
    reconfigured.tar.xz   the same of a member, after one server has joined and another has left
    trees.json            what that release itself showed of each when it started on it again
    archive.tar.xz        an archive, with the tree at its end in nodes.json
    backup.tar.xz         a backup, likewise
    export.jsonl          what its zabctl exported of write_exported_tree(); export-http.jsonl: its HTTP endpoint
    lone.cfg              keys of zoo.cfg that a lone server acts on; member.cfg: a member's
    settings.json         how that release understood both
    headers.txt           the include paths and C++ names that it added (test_released_headers.py)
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
VERSIONS = sorted((path.name for path in ROOT.glob("[0-9]*")), key=lambda name: [int(n) for n in name.split(".")])
NO_HISTORY = 3      # exit code of tests/releases/build
BINARIES_COMMIT = (ROOT / "0.4.0/commit").read_text().strip()     # has the packages and programs of 0.1.0 and 0.2.0

CONFIG: dict[str, object] = {**SETTINGS, "4lw.commands.whitelist": "*"}
SUPER = ("--auth", "digest:" + SUPER_AUTH.decode())
HTTP_EXPORT = "/api/v1/tree%s?recursive=true&data=true&acl=true"


def since(first: str) -> list[Any]:
    """Parameters for a test: that release and all later ones."""
    *older, previous = VERSIONS[VERSIONS.index(first):]
    return [*(pytest.param(version, marks=pytest.mark.older_release) for version in older),
            pytest.param(previous, marks=pytest.mark.previous_release)]


def program_of(release: str, *build_options: str) -> pathlib.Path:
    """The zabd of a release, such as "0.2.0". Its first build takes minutes, so a test takes the release from since(),
    or has the mark `older_release`."""
    built = subprocess.run([ROOT / "build", *build_options, release], capture_output=True, text=True)
    if built.returncode == NO_HISTORY:
        pytest.skip(built.stderr)
    assert built.returncode == 0, built.stderr
    return pathlib.Path(built.stdout.rstrip("\n"))


def binary_of(release: str, name: str, directory: pathlib.Path) -> pathlib.Path:
    """Copies a file that was built for 0.1.0 or 0.2.0 from the repository's history into the directory."""
    shown = subprocess.run(["git", f"--git-dir={ROOT}/../../.git", "cat-file", "blob",
                            f"{BINARIES_COMMIT}:tests/releases/{release}/{name}"], capture_output=True)
    if shown.returncode != 0:
        pytest.skip(f"needs a clone with the whole history: {shown.stderr.decode()}")
    (directory / name).write_bytes(shown.stdout)
    return directory / name


def package_of(release: str, directory: pathlib.Path) -> pathlib.Path:
    return binary_of(release, f"zabd_{release}_amd64.deb", directory)


def packaged_programs(release: str, directory: pathlib.Path) -> pathlib.Path:
    """Unpacks that package in the directory. Returns the folder with zabd and zabctl."""
    harness.run("dpkg-deb", "--extract", package_of(release, directory), directory)
    return directory / "usr/bin"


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
