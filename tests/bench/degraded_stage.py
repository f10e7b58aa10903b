"""Plays one row of `scripts/bench degraded` on a new ensemble of three, in network namespaces of its own.

A row creates clients, gives each an action to repeat in a thread, injects its fault and returns its own figure as text.
Then the disks recover, and each of those clients writes once more, so that it notices if its session has expired.
"""

import contextlib
import dataclasses
import os
import pathlib
import sys
import tempfile
import threading
import time
import traceback
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, TypeVar

import contestants
import harness
import namespaces
import wire
from degraded_client import Client, Harm
from heavy_clients import Broken
from wire import Op

T = TypeVar("T")

NODE = "/written"
SMALL_WRITE = wire.set_data(NODE, bytes(100))
ROW_SECONDS_MAX = 150
THREADS_MAX = 100       # more than any row has clients


class DegradedEnsemble(namespaces.NamespaceEnsemble, contestants.BenchEnsemble):
    def delay_syncs(self, *numbers: int, milliseconds: int) -> None:
        for number in numbers:
            draft = self[number].directory / "sync-delay.new"       # the shim must never read an empty file
            draft.write_text(str(milliseconds))
            draft.replace(draft.with_suffix(""))

    def stall_leader(self, seconds: float) -> None:
        leader = self.await_leader()
        self.pause(leader)
        time.sleep(seconds)
        self.resume(leader)

    def save_logs(self, file: pathlib.Path) -> None:
        file.write_text("".join(f"--- {n}:\n{member.log_text()}" for n, member in self.members.items()))

    def _member(self, directory: pathlib.Path, number: int, port: int, common: dict[str, Any]) -> harness.Server:
        member = super()._member(directory, number, port, common)
        member.add_environment(LD_PRELOAD=os.environ["ZABD_SLOW_DISK_SHIM"],
                               ZABD_SYNC_DELAY_FILE=str(directory / "sync-delay"))
        return member


@dataclasses.dataclass(frozen=True)
class Row:
    title: str
    play: Callable[["Stage"], str]
    config: dict[str, str] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class Outcome:
    harm: Harm
    elections: int
    figure: str


class Stage:
    """`leader` and `followers` are the roles at the start."""

    def __init__(self, ensemble: DegradedEnsemble) -> None:
        self.ensemble = ensemble
        self.leader, self.followers = ensemble.await_roles()
        self._clients: list[Client] = []
        self._tasks: list[Future[Any]] = []
        self._threads = ThreadPoolExecutor(THREADS_MAX)
        self._ended, self._aborted = threading.Event(), threading.Event()
        self._deadline = threading.Timer(ROW_SECONDS_MAX, self._aborted.set)
        self._deadline.start()

    # --- for rows ---

    def client(self, member: int, timeout_seconds: int = 30, roams: bool = True) -> Client:
        """Not yet connected. It tries `member` first, then the followers, then the leader."""
        numbers = dict.fromkeys([member, *self.followers, self.leader] if roams else [member])
        self._clients.append(Client([self.ensemble[n] for n in numbers], timeout_seconds, self._aborted))
        return self._clients[-1]

    def spawn(self, task: Callable[[], T]) -> Future[T]:
        self._tasks.append(self._threads.submit(task))
        return self._tasks[-1]

    def keep(self, client: Client, action: Callable[[Client], object] = lambda _: None,
             pause_seconds: float = 0.1) -> None:
        """Connects the client and hands it to a thread, which repeats the action until the row ends."""
        def repeat() -> None:
            while not self._ended.is_set():
                action(client)
                client.idle(pause_seconds)
            client.call(Op.SET_DATA, SMALL_WRITE)
        client.drain()
        self.spawn(repeat)

    def end(self) -> None:
        """Waits for the clients' last writes. A row calls it only if its figure depends on them."""
        self._ended.set()
        self.ensemble.delay_syncs(*self.ensemble.members, milliseconds=0)
        for task in self._tasks:
            task.result()

    # --- for play() ---

    def record(self, row: Row) -> Outcome:
        epoch_before = self._epoch_of_write(Op.CREATE, wire.create(NODE))
        figure = row.play(self)
        self.end()
        elections = self._epoch_of_write(Op.SET_DATA, SMALL_WRITE) - epoch_before
        return Outcome(sum((client.harm for client in self._clients), Harm()), elections, figure)

    def close(self) -> None:
        self.ensemble.kill_all()        # wakes the threads that wait on a socket
        self.dismiss_clients()

    def dismiss_clients(self) -> None:
        """Ends the stage without the clients' last writes, and leaves the ensemble running."""
        self._deadline.cancel()
        self._aborted.set()
        self._threads.shutdown()
        for client in self._clients:
            client.disconnect()

    def _epoch_of_write(self, op: Op, body: bytes) -> int:
        client = Client([self.ensemble[n] for n in self.ensemble.awake()], 30, self._aborted)
        try:
            return client.call(op, body).zxid >> 32
        finally:
            client.disconnect()


def play(row: Row, kind: str, logs: pathlib.Path | None) -> Outcome | None:
    """None: the row was not completed, and standard error has the cause. The members' logs go to the file `logs`."""
    with tempfile.TemporaryDirectory(prefix="zabd-degraded-") as directory, namespaces.namespace():
        ensemble = contestants.ensemble(directory, kind, row.config, DegradedEnsemble)
        try:
            with contextlib.closing(Stage(ensemble.start())) as stage:
                return stage.record(row)
        except (Broken, AssertionError):    # an Ensemble asserts that its members run and serve
            traceback.print_exc()
            print(ensemble.logs(), file=sys.stderr)
            return None
        finally:
            ensemble.close()
            if logs:
                ensemble.save_logs(logs)
