"""What tests of take-overs share: both ways to begin one, processes that hang at a chosen step, and steady clients."""

import contextlib
import ctypes
import os
import pathlib
import re
import signal
import subprocess
from typing import Any

import harness
import wire
from waiting import SECONDS, eventually
from writers import Writer

PATIENT = {"zabd.holdMs": SECONDS * 1000}
PR_SET_CHILD_SUBREAPER = 36


class Steady(Writer):
    """A Writer that counts its connections."""

    def __init__(self, *arguments: Any, **settings: Any) -> None:
        self.connections = 0
        super().__init__(*arguments, **settings)

    def _connect(self, server: harness.Server) -> wire.RawConnection:
        self.connections += 1
        return super()._connect(server)


class Grandchild:
    """A process that a server has begun, in the place of a Popen. It becomes our child when that server ends."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.returncode: int | None = None

    def poll(self) -> int | None:
        if self.returncode is None:
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            self.returncode = os.waitstatus_to_exitcode(status) if pid else None
        return self.returncode

    def wait(self, timeout: float = SECONDS) -> int:
        with contextlib.suppress(AssertionError):
            eventually(lambda: self.poll() is not None, timeout=timeout)
        if self.returncode is None:
            raise subprocess.TimeoutExpired(str(self.pid), timeout)
        return self.returncode

    def send_signal(self, number: int) -> None:
        if self.poll() is None:
            os.kill(self.pid, number)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)


def begin_by_signal(server: harness.Server) -> Grandchild:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)

    def begun() -> list[str]:
        return re.findall(r"began process=(\d+)", server.log_text())

    before = len(begun())
    server.process.send_signal(signal.SIGUSR2)
    eventually(lambda: len(begun()) > before)
    return Grandchild(int(begun()[-1]))


def replace_by_signal(server: harness.Server) -> None:
    successor = begin_by_signal(server)
    eventually(lambda: not server.running() or not os.path.exists(f"/proc/{successor.pid}"))
    assert server.process.poll() == 0, server.log_text()
    server.process = successor


def begin_by_command(server: harness.Server) -> Any:
    """Returns the new process. `server` stays the old one."""
    old = server.process
    server.launch("--take-over")
    new, server.process = server.process, old
    return new


WAYS = {"command": harness.Server.replace, "signal": replace_by_signal}


class Stall:
    """Lets calls hang in the processes that `server` launches from now on (stalling_shim.cpp)."""

    def __init__(self, server: harness.Server, name: str) -> None:
        self._file: pathlib.Path = server.directory / f"{name}.stall"
        server.add_environment(LD_PRELOAD=os.environ["ZABD_STALLING_SHIM"], ZABD_STALL_FILE=str(self._file))

    def at(self, call: str) -> None:
        staged = self._file.with_suffix(".next")     # a process that hangs must not see an empty file
        staged.write_text(call)
        staged.replace(self._file)

    def await_reached(self) -> None:
        eventually(pathlib.Path(f"{self._file}.reached").exists)

    def end(self) -> None:
        self._file.unlink(missing_ok=True)


def listening(pid: int) -> set[str]:
    """The TCP sockets on which the process listens, as ss shows them: 127.0.0.1:2181, *:8080."""
    lines = harness.run("ss", "--no-header", "--listening", "--tcp", "--numeric", "--processes").splitlines()
    return {line.split()[3] for line in lines if f"pid={pid}," in line}
