"""One start of a server on data that may be corrupt or unfinished, and what came of it."""

import dataclasses
import pathlib
import re
import shutil

import harness
from waiting import eventually

RECOVERED = re.compile(r"recovered (zxid=\S+) (nodes=\d+) ")
NO_DATA = ("lock", "lock.mdb", "figures", "slow-requests")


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


def put_back(copy: pathlib.Path, directory: pathlib.Path) -> None:
    shutil.rmtree(directory, ignore_errors=True)
    shutil.copytree(copy, directory, ignore=lambda place, names: [
        name for name in names if pathlib.Path(place, name).is_socket()])
