"""Plays one row of `scripts/bench neighbours` on a new ensemble of three, and records what harm it did.

A row prepares its data, calls begin(), does the heavy thing and returns what arrived. Waits and steps count from
begin(); elections, disconnections and lost sessions count in the set-up too. A server that fails gives an Outcome
with remarks, not an exception.
"""

import contextlib
import dataclasses
import re
import socket
import tempfile
import time
from collections.abc import Callable

import contestants
import harness
import heavy_clients
import wire
from ensemble import Ensemble
from heavy_clients import Broken, HeavyClients
from quiet_client import QuietClient

STEP_FIGURE = "zk_zabd_longest_turn_cpu_us"
POLL_SECONDS = 0.05
STATUS_SECONDS_MAX = 5      # for srvr, mntr and srst
AFTERMATH_SECONDS = 1.0     # longer than zabd.silenceMs, so that an election which the row has caused is seen
MEMORY_MIB = 256
MEMORY_MIB_MIN = 64


@dataclasses.dataclass(frozen=True)
class Options:
    scale: float = 1
    member: str = "leader"      # or follower: where all clients connect
    patience_seconds: float = 30
    silence_ms: int | None = None       # None: zabd's default

    def scaled(self, size: int, times_max: float = float("inf")) -> int:
        return max(1, round(size * min(self.scale, times_max)))

    @property
    def memory_mib(self) -> int:
        return max(MEMORY_MIB_MIN, self.scaled(MEMORY_MIB, times_max=1))


@dataclasses.dataclass(frozen=True)
class Arrived:
    count: int
    wanted: int
    unit: str


@dataclasses.dataclass
class Outcome:
    """None: not measured."""

    arrived: Arrived | None = None
    elections: int | None = None
    lost_sessions: int = 0
    disconnections: int = 0
    wait_ms: float | None = None
    step_ms: float | None = None
    remarks: list[str] = dataclasses.field(default_factory=list)    # each tells of a failure


@dataclasses.dataclass(frozen=True)
class Row:
    title: str
    play: Callable[["Stage"], Arrived]
    limits_memory: bool = False


class Stage:
    """A running ensemble with the quiet client and the heavy clients at one member."""

    def __init__(self, ensemble: Ensemble, options: Options) -> None:
        self._ensemble, self._options = ensemble, options
        number = ensemble.await_all_in() if options.member == "leader" else ensemble.followers()[0]
        self._member = ensemble[number]
        self._first_epoch: int | None = None
        self._begun = False
        addresses = [(ensemble[n].host, ensemble[n].port) for n in (number, *ensemble.others(number))]
        self._quiet = QuietClient(addresses, options.patience_seconds)
        self.clients = HeavyClients(addresses[0], options.patience_seconds)

    # --- for rows ---

    def begin(self) -> None:
        """Ends the set-up."""
        self._quiet.start()
        self._begun = True
        for member in self._ensemble.members.values():
            self._word(member, "srst")

    def word(self, word: str) -> bytes:
        """As much of the answer as the clients' member sends."""
        return self._word(self._member, word, self._options.patience_seconds)

    def await_figure(self, name: str, wanted: int) -> int:
        """Waits until `mntr` of the clients' member shows that value. Returns the last value."""
        self._eventually(lambda: self._figure(self._member, name) == wanted)
        value = self._figure(self._member, name)
        if value is None:
            raise Broken(f"mntr does not show {name}")
        return value

    # --- for play() ---

    def record(self, row: Row, outcome: Outcome) -> None:
        try:
            self._first_epoch = self._epoch_of_a_new_session()
            outcome.arrived = row.play(self)
        except (Broken, OSError) as error:
            outcome.remarks.append(str(error) if self._begun else f"in the set-up: {error}")
        time.sleep(AFTERMATH_SECONDS * min(1, self._options.scale))
        self._eventually(lambda: self._all_serve() or bool(self._ended()))
        if self._begun:
            self._record_steps(outcome)
            self._record_quiet_client(row, outcome)
        self._record_members(outcome)

    def close(self) -> None:
        self._quiet.close()
        self.clients.close()

    def _epoch_of_a_new_session(self) -> int:
        """`srvr` would not do: zabd shows an epoch there only after its first transaction."""
        client, = self.clients.open(1)
        self.clients.call([client], [heavy_clients.request(wire.Op.EXISTS, wire.exists("/"))])
        self.clients.drop([client])
        return client.zxid >> 32

    def _record_steps(self, outcome: Outcome) -> None:
        steps_us = [self._figure(member, STEP_FIGURE) for member in self._ensemble.members.values()]
        outcome.step_ms = max((step / 1000 for step in steps_us if step is not None), default=None)

    def _record_quiet_client(self, row: Row, outcome: Outcome) -> None:
        report = self._quiet.stop()
        outcome.wait_ms = report.wait_seconds * 1000
        outcome.disconnections += report.disconnections
        outcome.lost_sessions += report.lost_sessions
        if report.unanswered:
            outcome.remarks.append("the quiet client still waited at the end")
        if report.refusals and not row.limits_memory:
            outcome.remarks.append(f"{report.refusals} creates of the quiet client were refused")

    def _record_members(self, outcome: Outcome) -> None:
        states, ended = self._states(), self._ended()
        outcome.remarks += [f"member {n} has ended" if n in ended else f"member {n} does not serve"
                            for n in self._ensemble.members if n not in states]
        self.clients.notice_disconnections()
        outcome.disconnections += self.clients.disconnections
        if states and self._first_epoch is not None:
            outcome.elections = max(epoch for _, epoch in states.values()) - self._first_epoch
        member = self._ensemble[min(states)] if states else self._member
        outcome.lost_sessions += self.clients.count_lost_sessions((member.host, member.port))

    def _ended(self) -> list[int]:
        return [n for n, member in self._ensemble.members.items() if not member.running()]

    def _all_serve(self) -> bool:
        return sorted(mode for mode, _ in self._states().values()) == [b"follower", b"follower", b"leader"]

    def _states(self) -> dict[int, tuple[bytes, int]]:
        """Mode and epoch of each member that serves."""
        answers = {n: re.search(rb"^Zxid: (\S+)$.*^Mode: (\S+)$", self._word(member, "srvr"), re.MULTILINE | re.DOTALL)
                   for n, member in self._ensemble.members.items()}
        return {n: (found[2], int(found[1], 16) >> 32) for n, found in answers.items() if found}

    def _figure(self, member: harness.Server, name: str) -> int | None:
        found = re.search(rb"^%s\t(\d+)" % name.encode(), self._word(member, "mntr"), re.MULTILINE)
        return int(found[1]) if found else None

    def _word(self, member: harness.Server, word: str, seconds: float = STATUS_SECONDS_MAX) -> bytes:
        chunks = []
        with contextlib.suppress(OSError):
            with socket.create_connection((member.host, member.port), seconds) as link:
                link.sendall(word.encode())
                while chunk := link.recv(heavy_clients.READ_BYTES):
                    chunks.append(chunk)
        return b"".join(chunks)

    def _eventually(self, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + self._options.patience_seconds
        while not condition() and time.monotonic() < deadline:
            time.sleep(POLL_SECONDS)


def _ensemble_for(row: Row, kind: str, directory: str, options: Options) -> Ensemble:
    config = {"maxSessionTimeout": heavy_clients.SESSION_MS, "zabd.silenceMs": options.silence_ms}
    if row.limits_memory and kind == "zabd":
        config["zabd.memoryMaxMiB"] = options.memory_mib
    ensemble = contestants.ensemble(directory, kind, config)
    if row.limits_memory and kind == "zookeeper":
        for member in ensemble.members.values():
            member.add_environment(_JAVA_OPTIONS=f"-Xmx{options.memory_mib}m")      # overrides the command line
    return ensemble


def play(row: Row, kind: str, options: Options) -> Outcome:
    outcome = Outcome()
    with tempfile.TemporaryDirectory(prefix="zabd-neighbours-") as directory, contextlib.ExitStack() as stack:
        ensemble = _ensemble_for(row, kind, directory, options)
        try:
            stage = Stage(stack.enter_context(ensemble), options)
        except AssertionError as error:     # how an Ensemble reports that it does not serve
            return Outcome(remarks=[f"the ensemble does not start: {str(error).strip().splitlines()[-1]}"])
        stack.callback(stage.close)
        try:
            stage.record(row, outcome)
        except Broken as error:
            outcome.remarks.append(str(error))
    return outcome
