"""What the tests of backups, the archive and recovery share."""

import contextlib
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator
from typing import Any

import harness
import wire
from admin import OPERATOR, WithAdmin
from every_kind import tree_of
from waiting import eventually
from wire import Op

Done = subprocess.CompletedProcess[str]


def run(*command: object, code: int = 0, typed: str = "", **variables: str) -> Done:
    done = subprocess.run([str(word) for word in command], input=typed, capture_output=True, text=True, timeout=300,
                          env={**os.environ, **variables}, check=False)
    assert done.returncode == code, f"{command}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done


def zabd(*arguments: object, **options: Any) -> Done:
    return run(harness.zabd_binary(), *arguments, **options)


def zabctl(server: WithAdmin, *arguments: object, token: str = OPERATOR, **options: Any) -> Done:
    """For commands that have --http."""
    return run(os.environ["ZABCTL_BINARY"], "--server", server.address, *arguments,
               "--http", f"{harness.HOST}:{server.admin_port}", ZABD_TOKEN=token, **options)


@contextlib.contextmanager
def session(server: Any) -> Iterator[wire.RawConnection]:
    with wire.open_session(server) as link:
        yield link
        link.result(Op.CLOSE_SESSION)


def create(server: Any, *paths: str, data: bytes = b"") -> None:
    with session(server) as link:
        for path in paths:
            link.result(Op.CREATE, wire.create(path, data))


def zxid_of(server: Any) -> int:
    return int(re.findall(r"Zxid: (\S+)", server.word("srvr"))[0], 16)


def metric(server: WithAdmin, name: str) -> float:
    return float(re.findall(rf"^{name} (\S+)$", server.http("GET", "/metrics").text, re.MULTILINE)[0])


def lasting(nodes: dict[str, Any]) -> dict[str, Any]:
    """What a restore keeps: no ephemerals, and so not the parts of their parents' stats that count children."""
    return {path: (data, tuple(stat)[:5], stat.aversion, acl) for path, (data, stat, acl) in nodes.items()
            if stat.ephemeral_owner == 0 and path != "/zookeeper/config"}


def archiving(directory: pathlib.Path, **keys: object) -> dict[str, object]:
    """Keys of zoo.cfg; `keys` without their beginning, zabd.archive."""
    directory.mkdir(exist_ok=True)
    keys = {"directory": directory, "logIntervalMs": 50, **keys}
    return {f"zabd.archive.{key}": value for key, value in keys.items() if value is not None}


def await_archived(server: Any, directory: pathlib.Path) -> None:
    zxid = zxid_of(server)
    eventually(lambda: any(int(file.name.split("-")[1], 16) >= zxid for file in directory.glob("2*")))


def restored_tree(source: pathlib.Path, directory: pathlib.Path, *arguments: object, **keys: Any) -> dict[str, Any]:
    server = harness.zabd(directory, **keys)
    zabd("restore", "--from", source, "--to", server.data_dir, *arguments)
    with server:
        return tree_of(server)


def flip(file: pathlib.Path, text: bytes) -> None:
    """Changes one bit wherever the file has the text."""
    places = [found.start() for found in re.finditer(re.escape(text), file.read_bytes())]
    assert places
    with open(file, "r+b") as opened:
        for place in places:
            opened.seek(place)
            opened.write(bytes([text[0] ^ 1]))
