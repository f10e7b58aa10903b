"""One start of a server on data that may be corrupt or unfinished, and what came of it."""

import dataclasses
import os
import pathlib
import re
import shutil

import harness
from waiting import eventually

RECOVERED = re.compile(r"recovered (zxid=\S+) (nodes=\d+) ")
BIRTH_TIMES = ("running.log", "origin", "origin-link")      # by which a start recognises a file copy
NO_DATA = (*BIRTH_TIMES, "lock", "lock.mdb", "figures", "slow-requests", "log.+7fffffffffffffff")
ZEROS = bytes(1 << 16)


@dataclasses.dataclass
class Start:
    state: str | None  # the zxid; of a lone server also nodes and digest. None: the process ended
    code: int | None
    log: str


def start_once(server: harness.Server, lone: bool = True) -> Start:
    """The server is killed afterwards, if it runs."""
    server.log_file.unlink(missing_ok=True)
    server.launch()
    try:
        eventually(lambda: not server.running() or "listens on" in server.log_text(), server.log_text)
        if not server.running():
            return Start(None, server.process.returncode, server.log_text())
        server.await_in_log(RECOVERED.pattern)
        zxid, nodes = RECOVERED.findall(server.log_text())[-1]
        digest = re.findall(r"zk_zabd_digest\s+(\S+)", server.word("mntr"))[0] if lone else None
        return Start(f"{zxid} {nodes} digest={digest}" if lone else zxid, None, server.log_text())
    finally:
        server.kill()


def data_files(directory: pathlib.Path) -> dict[pathlib.Path, bytes]:
    return {path: path.read_bytes() for path in sorted(directory.rglob("*"))
            if path.is_file() and path.name not in NO_DATA}


def put_back(copy: pathlib.Path, directory: pathlib.Path, as_file_copy: bool = False) -> None:
    """Unless `as_file_copy`, this is like a volume's snapshot: a start treats the files as its own."""
    shutil.rmtree(directory, ignore_errors=True)
    shutil.copytree(copy, directory, copy_function=_copy_file, ignore=lambda place, names: [
        name for name in names
        if pathlib.Path(place, name).is_socket() or (name in BIRTH_TIMES and not as_file_copy)])


def _copy_file(source: str, target: str) -> None:
    """Allocates the zeros instead of writing them. They are most of a log segment, and a start would sync them."""
    with open(source, "rb") as original, open(target, "wb") as copy:
        while piece := original.read(len(ZEROS)):
            if piece != ZEROS:
                copy.seek(original.tell() - len(piece))
                copy.write(piece)
        if original.tell() > 0:
            os.posix_fallocate(copy.fileno(), 0, original.tell())
    shutil.copystat(source, target)
