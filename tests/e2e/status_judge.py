"""In a settled state, `zabctl status` is green exactly if a write commits at every server and the servers agree."""

import contextlib
import os
import re
import subprocess
from collections.abc import Sequence
from typing import Any

import wire
from waiting import SECONDS, eventually
from wire import Err, Op

WRITE_SECONDS = 3
# It changes nothing, because its last operation fails. But the create needs room, and the failure is a transaction.
TRIAL = wire.multi([(Op.CREATE, wire.create("/judged", bytes(1000))), (Op.DELETE, wire.delete("/judged/a"))])


def status(servers: Sequence[Any], *options: str) -> subprocess.CompletedProcess[str]:
    hosts = ",".join(f"{server.host}:{server.port}" for server in servers)
    return subprocess.run([os.environ["ZABCTL_BINARY"], "--server", hosts, "status", *options], capture_output=True,
                          text=True, timeout=SECONDS)


def await_in_status(server: Any, text: str) -> str:
    """Returns the status that has the text."""
    def said() -> str:
        done = status([server])
        return done.stdout + done.stderr
    return eventually(lambda: found if text in (found := said()) else None, said)


def judge(servers: Sequence[Any], green: bool) -> str:
    """Waits until both the servers' behaviour and the status are as `green` says; the text of the status."""
    eventually(lambda: (all([_commits(one, green) for one in servers]) and (green or _agree(servers))) == green,
               lambda: f"writes do not behave as expected:\n{status(servers, '--named').stdout}")
    if green:
        eventually(lambda: _agree(servers), lambda: "the servers do not agree")

    def shown() -> str | None:
        result = status(servers, "--named")
        return result.stdout if (result.returncode == 0) == green else None
    return eventually(shown, lambda: f"status is {'not ' * green}green:\n{status(servers, '--named').stdout}")


def _commits(server: Any, patiently: bool) -> bool:
    with contextlib.suppress(OSError, wire.ConnectionClosed):
        with wire.open_session(server, SECONDS if patiently else WRITE_SECONDS) as link:
            reply = link.call(Op.MULTI, TRIAL)
            link.call(Op.CLOSE_SESSION)
            return reply.err == Err.OK and wire.decode_reply(Op.MULTI, reply.body)[0].err in (Err.OK, Err.NO_AUTH)
    return False


def _agree(servers: Sequence[Any]) -> bool:
    """They have one leader, and all that show a digest have the same."""
    figures = "".join(server.word("srvr") + server.word("mntr") for server in servers)
    return (len(re.findall(r"^Mode: (leader|standalone)", figures, re.MULTILINE)) == 1 and
            len(set(re.findall(r"^zk_zabd_digest\t.*", figures, re.MULTILINE))) <= 1)
