"""What must hold after the operator of operated.py has left out a command.

The operator carries on until a command fails, a wait is in vain, or a result is not the expected one. The procedure
need not reach its goal, but the outcome must be safe, and a member that does not serve must have a stated reason.
"""

import contextlib
import re
import time
from collections.abc import Callable, Collection
from typing import Any

import harness
import status_judge
import wire
from backups import session
from operated import Fault, Site
from waiting import SECONDS
from wire import Op

# How long after the last step servers may still begin to serve.
# On a slow machine the operator stops too early. That tests less, but fails no test.
PATIENCE_SECONDS = 10
REFUSAL_CODES = (2, 3)      # of a server that systemd does not restart
# These describe any election, so they do not tell the operator what is wrong.
NO_REASON = re.compile(r"no leader yet|all voters are heard, but no quorum agrees|the leader \S+ is elected[^.]*")

# All exemptions: by procedure (None: any) and command, the kinds of problem that no server can prevent.
UNKNOWABLE = {
    # The package's zoo.cfg names no other server, and ZooKeeper allows a standalone server to have a myid. That server
    # has no election port, so no member can tell it of the ensemble.
    (None, "replace zoo.cfg"): {"two ensembles", "lost", "two holders", "the former holder", "tokens do not rise",
                                "zxids do not rise"},
    # Only the members that leave have the last writes. They are stopped, and the operator overrides the refusal.
    ("change_several_voters", "stop the clients"): {"lost"},
}


def unknowable(procedure: str, command: str) -> set[str]:
    return UNKNOWABLE.get((procedure, command), set()) | UNKNOWABLE.get((None, command), set())


class Stopped(Exception):
    """The operator notices that something is wrong, and types no more."""


class CarelessSite(Site):
    """For a Fault that omits. Until the omission, it is as strict as any Site."""

    _last_change = 0.0

    def begin(self, fault: Fault) -> None:
        for member in self.members.values():
            if not any((member.data_dir / "zabd").iterdir()):       # the package's data may now stay in place
                harness.zabd(member.directory / "package", dataDir=member.data_dir, preAllocSize=1024).start().stop()
        self.ledger.add_probes()
        super().begin(fault)

    def expect(self, condition: object, what: str = "") -> None:
        if self.omitted and not condition:
            raise Stopped(what)
        super().expect(condition, what)

    def eventually(self, condition: Callable[[], Any], what: str, timeout: float = SECONDS) -> Any:
        def patiently() -> Any:
            value = condition()
            self.expect(value or not self.omitted or self._patient(), what)
            return value
        return super().eventually(patiently, what, timeout)

    def awake(self) -> list[int]:
        """A server may refuse to run, but it must not crash."""
        if self.omitted:
            self._started -= {n for n in self._started if self[n].process.poll() in REFUSAL_CODES}
        return super().awake()

    def problems(self, members: Collection[int]) -> list[str]:
        """A line for each violation. `members` would serve after the whole procedure."""
        assert self.omitted, "the procedure has no such command"
        self.ledger.start()
        with contextlib.suppress(Stopped):
            self.await_service()
        serving = [number for number, mode in self.modes().items() if mode]
        print(f"serving: {serving}")
        found = self._use(serving)
        found += [f"no reason: server {n} does not serve" for n in members if not self._serves_or_explained(n)]
        leaders = [n for n, mode in self.modes().items() if mode in ("leader", "standalone")]
        if len(leaders) > 1:
            found.append(f"two ensembles: the servers {leaders} lead")
        for paths in super().eventually(lambda: self._trees(serving), "a member serves, but closes connections"):
            found += self.ledger.problems(paths, self.ledger.entries[self._given_up])
        return found

    def _patient(self) -> bool:
        return time.monotonic() < self._last_change + PATIENCE_SECONDS

    def _do(self, number: int, step: str, answer: str) -> None:
        self._last_change = time.monotonic()
        if self.omitted:        # these would wait for minutes
            step = step.replace("zabctl status --wait", "zabctl status")
            step = step.replace("zabctl members", f"zabctl members --wait {PATIENCE_SECONDS}s")
        super()._do(number, step, answer)

    def _use(self, serving: Collection[int]) -> list[str]:
        """Lets the clients write at each of these members and take both locks, and stops them."""
        grown = self.ledger.progress([self[n] for n in serving])
        try:
            super().eventually(lambda: grown() or self.ledger.conflicts() or not serving or
                               not all(map(self.mode, serving)), "the ledger does not grow")
            self.ledger.stop()
        except AssertionError as error:
            return [f"a client failed: {error}"]
        return []

    def _serves_or_explained(self, number: int) -> bool:
        with contextlib.suppress(AssertionError):
            said = super().eventually(lambda: self.mode(number) or self._reasons(number), "no reason")
            print(f"server {number}: {said}")
            return True
        return False

    def _reasons(self, number: int) -> list[str]:
        """Why the member does not serve. A running member may be waiting for another, which has the reason."""
        running, member = self.awake(), self[number]
        if number in running:
            status = status_judge.status([self[n] for n in running], "--named").stdout
            return [why for why in re.findall(r"NOT SERVING: (.+)", status) if NO_REASON.sub("", why).strip(":. ")]
        if member.process and member.process.poll() in REFUSAL_CODES:
            return re.findall(r" error (.+)", member.log_text()[self._log_read[number]:])
        return re.findall(r"UNREACHABLE.*", status_judge.status([member], "--named").stdout)

    def _trees(self, members: Collection[int]) -> list[set[str]] | None:
        """None if one stops serving meanwhile: a member finds that its files were moved only at its next check."""
        try:
            return [self._served_paths(n) for n in members if self.mode(n)] or [self._stored_paths()]
        except wire.ConnectionClosed:
            return None

    def _served_paths(self, number: int) -> set[str]:
        with session(self[number]) as link:
            link.result(Op.SYNC, wire.sync("/"))
            return {f"/{name}" for name in link.result(Op.GET_CHILDREN, wire.get_children("/"))}

    def _stored_paths(self) -> set[str]:
        """If no member serves, a write must be in a log or a checkpoint, which may have been moved aside."""
        self.kill_all()
        files = [file.read_bytes() for kind in ("log", "checkpoint")
                 for file in self._directory.glob(f"server*/**/{kind}*/*") if file.is_file()]
        return {one.path for one in self.ledger.entries if any(one.path[1:].encode() in file for file in files)}
