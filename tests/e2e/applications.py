"""Applications that depend on ZooKeeper, as child processes, and the faults that they must work through.

They come from conda-forge with a Java of their own. `scripts/setup all` installs them where micromamba is there.
"""

import http.client
import json
import os
import pathlib
import subprocess
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeVar

import pytest

import harness
import wire
from ensemble import LOG_TAIL, Ensemble
from waiting import SECONDS, eventually
from wire import Op

T = TypeVar("T")

PREFIX = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "zabd/applications"
JAVA_HOME = PREFIX / "lib/jvm"
SMALL_JVM = ("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
SESSION_MS = 20000              # outlasts a stall. It is also how long an application takes to notice a killed process
WAIT_SECONDS = 3 * SECONDS      # several JVMs start at once, or a session must expire first

installed = pytest.mark.skipif(not PREFIX.exists(),
                               reason="no Solr and Flink: install micromamba and run scripts/setup")


class NoAnswer(Exception):
    """The process does not listen, or has answered with an error."""


class Process:
    """A JVM that runs from now until the end of `with`. It serves HTTP on `port`, if it has one."""

    def __init__(self, directory: pathlib.Path, command: Sequence[object], port: int | None = None,
                 environment: Mapping[str, object] | None = None) -> None:
        self.port = port
        self._log = directory / "output.log"
        variables: dict[str, object] = {**os.environ, "JAVA_HOME": JAVA_HOME, **(environment or {})}
        with open(self._log, "wb") as log:
            self._process = subprocess.Popen(
                [str(word) for word in command], cwd=directory, env={k: str(v) for k, v in variables.items()},
                stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)

    def __enter__(self) -> "Process":
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
        print(f"--- {self._log}:\n{self._log.read_text(errors='replace')[-2 * LOG_TAIL:]}")     # shown after a failure

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def ask(self, path: str, body: object = None) -> Any:
        """GET, or POST with a body; JSON both ways. Raises NoAnswer."""
        connection = http.client.HTTPConnection(harness.HOST, self.port, timeout=WAIT_SECONDS)
        try:
            method, data = ("GET", None) if body is None else ("POST", json.dumps(body))
            connection.request(method, path, data, {"Content-Type": "application/json"})
            answer = connection.getresponse()
            text = answer.read()
        except (OSError, http.client.HTTPException) as error:
            raise NoAnswer(f"{path}: {error!r}") from None
        finally:
            connection.close()
        if answer.status != 200:
            raise NoAnswer(f"{path}: {answer.status} {text[:LOG_TAIL]!r}")
        return json.loads(text)

    def await_answer(self, path: str, condition: Callable[[Any], T | None]) -> T:
        """Asks until condition(answer) is true, and returns that value."""
        last: object = None

        def holds() -> T | None:
            nonlocal last
            assert self._process.poll() is None, f"{self._log.parent.name} has ended"
            try:
                last = self.ask(path)
            except NoAnswer as error:
                last = error
                return None
            return condition(last)
        return eventually(holds, lambda: f"{path}: {last}", WAIT_SECONDS)


def children(ensemble: Ensemble, path: str) -> list[str]:
    """As the leader has them."""
    with wire.open_session(ensemble[ensemble.await_leader()]) as connection:
        names = connection.result(Op.GET_CHILDREN, wire.get_children(path))
        connection.result(Op.CLOSE_SESSION)
    return sorted(names)


def kill_leader_and_restart_all(ensemble: Ensemble, await_progress: Callable[[], object]) -> None:
    """The application must make progress while the killed leader is down, and after each restart."""
    await_progress()
    killed = ensemble.await_all_in()
    ensemble.kill(killed)
    ensemble.await_leader()
    await_progress()
    ensemble.launch(killed)

    leader, followers = ensemble.await_roles()
    for number in (*followers, leader):
        ensemble.stop(number)
        ensemble.launch(number)
        ensemble.await_all_in()
        await_progress()
