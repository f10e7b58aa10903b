"""Four machines on which an operator types the manual's commands, while clients write a ledger and faults strike.

A machine is a directory. In each command, the manual's paths, hosts and ports become those of the machine. This file
plays systemd, and bash runs all other commands. tests/install/test_production.py has real systemd, but no faults.

A *step* is a call of systemctl, a wait, or the commands between two of these. An omission is finer: it leaves out
one *command*, a file, or an instruction in the prose.
"""

import base64
import collections
import contextlib
import dataclasses
import hashlib
import os
import pathlib
import re
import signal
import subprocess
import textwrap
from collections.abc import Iterable, Mapping

import harness
import wire
from admin import OPERATOR
from backups import session
from ensemble import MEDIUM_SILENCE, TIMES, WORDS, Ensemble
from ledger import Ledger
from manual import filled
from successions import replace_by_signal
from wire import Op

DOWN = 2            # the member that is down, if one is
SUPER_USER = "root:root_passwd"
STATUS = r"zabctl status(?: --wait| --wide)?|zabd --status \S+"
OWN_STEP = re.compile(rf"^(systemctl .*|{STATUS})(?: +#.*)?\n", re.MULTILINE)
COMMAND = re.compile(r"if (?s:.*?)\nfi|.*<<'END'(?s:.*?)\nEND|(?:.*\\\n)*.+")
NEEDS_SERVICE = re.compile(r"^zabctl (?!--config)|/api/|/commands/snapshot", re.MULTILINE)
ADDED = re.compile(r"zabctl members (?:add|replace \d) 'server\.(\d)=")
NEEDS_ROOT = re.compile(r"runuser -u zabd -- | --owner=zabd|mountpoint \S+ && ")


@dataclasses.dataclass(frozen=True)
class Fault:
    """down    member DOWN is down from the start. The operator carries on, and does its steps once it is back
    kills   "own" (the server on the step's machine), "leader" or "all". Each starts again, as under systemd
    omits   the command that the operator leaves out, as in Site.commands. omissions.py judges the outcome
    step    the only step after which they are killed, or the only use of the command that is left out; None: every one
    """

    down: bool = False
    kills: str = ""
    omits: str = ""
    step: int | None = None


class Site(Ensemble):
    """`keys` are added to every zoo.cfg. If a command or a log says `refusal`, the member that is down comes back."""

    def __init__(self, directory: pathlib.Path, keys: Mapping[str, object], timeout_ms: int, refusal: str) -> None:
        super().__init__(directory, voters=4, config=MEDIUM_SILENCE)
        self.ledger = Ledger(list(self.members.values()), timeout_ms)
        self.steps = 0
        self.commands: collections.Counter[str] = collections.Counter()     # how often each was due
        self.omitted = False
        self.typed: set[str] = set()
        self.printed = ""
        self._keys, self._refusal = keys, refusal
        self._fault = Fault()
        self._postponed: list[tuple[str, str]] | None = None        # for the member that is down
        self._returns_running = False
        self._given_up = slice(0, 0)                                # the ledger's entries that may be lost
        self._log_read: dict[int, int] = {}                         # a refusal counts if it is logged after this
        self._ports = {n: {port: harness.free_port() for port in (2888, 3888, 8080, 2191)} for n in self.members}
        (directory / "archive/zk").mkdir(parents=True)
        for member in self.members.values():
            member.owns_config = True
            (member.data_dir / "myid").unlink()
            (member.data_dir / "zabd").mkdir()      # stands for the data of the package's standalone server
            (member.directory / "var/tmp").mkdir(parents=True)
            (member.directory / "operator-token").touch(0o600)
            (member.directory / "operator-token").write_text(OPERATOR)
            (member.directory / "zabctl.conf").write_text(f"server={member.address}\nauth=digest:{SUPER_USER}\n")

    # --- the operator ---

    def configure(self, number: int, text: str) -> None:
        """Writes zoo.cfg: the manual's text, and then the keys that tests need."""
        self.typed.add(text)
        digest = base64.b64encode(hashlib.sha1(SUPER_USER.encode()).digest()).decode()
        keys = {**TIMES, **MEDIUM_SILENCE, **WORDS, "preAllocSize": 1024, "admin.serverPort": 8080,
                "zabd.admin.operatorTokenFile": "/etc/zabd/operator-token",
                "DigestAuthenticationProvider.superDigest": f"root:{digest}", **self._keys}
        added = "".join(f"{key}={value}\n" for key, value in keys.items())
        self[number].config_file.write_text(self.localized(number, text + added))

    def type(self, number: int, block: str, values: Mapping[str, str] | None = None, answer: str = "") -> str:
        """Returns what the commands print. They must succeed, unless the answer to their question is no."""
        self.typed.add(block)
        block = block.replace(" && systemctl ", "\nsystemctl ")        # a failure ends the procedure anyway
        block = filled(COMMAND.sub(self._unless_omitted, block), values or {})
        if number == DOWN and self._postponed is not None:
            self._postponed.append((block, answer))
            return ""
        before = len(self.printed)
        for step in filter(None, OWN_STEP.split(block)):
            print(f"zk{number}# {step.strip()}")
            if all(line.startswith("#") for line in step.splitlines()):
                continue
            self._do(number, step, answer)
            self.steps += 1
            if self._fault.kills and self._fault.step in (None, self.steps):
                self._kill_and_restart(number)
        return self.printed[before:]

    def each(self, numbers: Iterable[int], block: str, values: Mapping[str, str] | None = None) -> None:
        for number in numbers:
            self.type(number, block, values)

    def does(self, command: str) -> bool:
        """False if the operator leaves the command out this time."""
        self.commands[command] += 1
        omits = command == self._fault.omits and self._fault.step in (None, self.commands[command])
        self.omitted |= omits
        return not omits

    def expect(self, condition: object, what: str = "") -> None:
        """Asserts a result that depends on earlier commands."""
        assert condition, what

    def change_address(self, number: int) -> None:
        """Server lines that are written from now on have other ports for this member."""
        self._ports[number].update({port: harness.free_port() for port in (2888, 3888)})

    def leader_last(self, *numbers: int) -> list[int]:
        leader = self.leader()
        return sorted(numbers, key=lambda number: number == leader)

    def localized(self, number: int, text: str) -> str:
        def line(found: re.Match[str]) -> str:
            ports = self._ports[int(found[1])]
            return f"{harness.HOST}:{ports[2888]}:{ports[3888]}{found[2]};{self[int(found[1])].address}"

        home = self[number].directory
        own = {"/var/lib/zabd": self[number].data_dir, "/etc/zabd": home, "/mnt/archive": self._directory / "archive",
               **{path: f"{home}{path}" for path in ("/etc", "/var", "/mnt", "/backups")},
               **{f"{sign}{port}": f"{sign}{self._ports[number][port]}" for sign in ":= " for port in (8080, 2191)}}
        text = re.sub(r"zk(\d)\.example\.org:2888:3888([:\w]*);2181", line, NEEDS_ROOT.sub("", text))
        return re.sub(rf"({'|'.join(own)})\b", lambda found: str(own[found[0]]), text)

    # --- the test ---

    def begin(self, fault: Fault) -> None:
        """The preparations are over."""
        self._fault, self.steps = fault, 0
        self.commands.clear()
        self._skip_logs(*self.members)
        self.ledger.start()
        if self.awake():
            self.ledger.await_progress()
        if fault.down:
            self._postponed, self._returns_running = [], DOWN in self.awake()
            self.kill(DOWN)
            if len(self.awake()) > 1:
                self.await_all_in()

    def await_service(self, *but: int) -> None:
        self.eventually(lambda: all(mode or n in but for n, mode in self.modes().items()), "not all serve")

    def give_up_later_writes(self) -> None:
        """Every running member gets the ledger. Further entries may be lost, until keep_later_writes()."""
        self._given_up = slice(len(self.ledger.entries), 0)
        self.await_service()
        for number in self.awake():
            with session(self[number]) as link:
                link.result(Op.SYNC, wire.sync("/"))

    def keep_later_writes(self) -> None:
        """Only the first call counts."""
        self._given_up = slice(self._given_up.start, self._given_up.stop or len(self.ledger.entries))

    def finish(self, members: Iterable[int]) -> dict[str, object]:
        """Checks that these members are one ensemble with the whole ledger. Returns its tree."""
        if self._postponed is not None:
            self._await_status(1, "zabctl status")
            self._bring_back()
        self._await_status(1, "zabctl status")
        self.ledger.stop()
        assert self.awake() == list(members)
        self.await_converged(node_by_node=False)
        tree = self.tree(1)
        problems = self.ledger.problems(tree, self.ledger.entries[self._given_up])
        assert not problems, "\n".join(problems)
        return tree

    # --- inside ---

    def _unless_omitted(self, command: re.Match[str]) -> str:
        name = re.split(r" +#| \\|\n", command[0])[0]
        return command[0] if self.does(name) else textwrap.indent(command[0], "# left out: ")

    def _do(self, number: int, step: str, answer: str) -> None:
        if step.startswith("systemctl"):
            self._systemctl(number, step.removeprefix("systemctl ").removesuffix(" zabd"))
        elif re.fullmatch(STATUS, step):
            self._await_status(number, step)
        else:
            added = [int(one) for one in ADDED.findall(step)]       # they serve only after this step
            if self._fault.kills and NEEDS_SERVICE.search(step):
                self.await_service(*added)
            code, printed = self._shell(number, step, answer)
            if code != 0 and self._heed_refusal(printed):
                self.await_service(*added)
                code, printed = self._shell(number, step, answer)
            self.expect(code == (1 if answer == "no" else 0), printed)

    def _systemctl(self, number: int, verb: str) -> None:
        stops, starts = verb in ("stop", "restart", "disable --now"), verb in ("start", "restart", "enable --now")
        if stops and number in self.awake():
            assert self.stop(number) == 0, self.logs()
        if starts and number not in self.awake():
            self._start(number)
        if verb == "kill --kill-whom=main --signal=USR2":
            self.await_service()
            replace_by_signal(self[number])
        else:
            assert stops or starts or verb == "daemon-reload", f"unknown: systemctl {verb}"

    def _start(self, *numbers: int) -> None:
        self._skip_logs(*numbers)
        self.launch(*numbers)
        self.eventually(lambda: all(n not in self.awake() or harness.listens(self[n].pid, self._ports[n][8080])
                                    for n in numbers), "not started")
        self.expect(set(numbers) <= set(self.awake()), "systemctl start fails")

    def _shell(self, number: int, commands: str, answer: str = "") -> tuple[int, str]:
        """On a terminal, because some commands ask only there."""
        home = self[number].directory
        programs = ":".join(os.path.dirname(os.environ[name]) for name in ("ZABD_BINARY", "ZABCTL_BINARY"))
        environment = {"PATH": f"{programs}:{os.environ['PATH']}", "ZABD_TOKEN": OPERATOR,
                       **dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "TMPDIR"), str(home))}
        keyboard, terminal = os.openpty()
        os.write(keyboard, f"{answer}\n".encode())
        with open(home / "printed", "w") as output:
            shell = subprocess.Popen(["bash", "-eo", "pipefail", "-c", self.localized(number, commands)], cwd=home,
                                     env=environment, stdin=terminal, stdout=output, stderr=output, process_group=0)
        try:
            code = shell.wait(2 * harness.SECONDS)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
            os.close(keyboard)
            os.close(terminal)
        printed = (home / "printed").read_text()
        print(printed, end="")
        self.printed += printed
        return code, printed

    def _await_status(self, number: int, command: str) -> None:
        """While a member is down, `zabctl status` fails, and the operator is content if all others serve."""
        def content() -> bool:
            self._heed_refusal("".join(self[n].log_text()[self._log_read.get(n, 0):] for n in self.awake()))
            if self._postponed is not None and command.startswith("zabctl status"):
                return all(self.modes().values())
            return bool(self.mode(number)) and self._shell(number, command)[0] == 0

        self.eventually(content, f"{command} fails on {number}")
        self.eventually(self.ledger.progress(), "the ledger does not grow")

    def _skip_logs(self, *numbers: int) -> None:
        self._log_read.update({n: len(self[n].log_text()) for n in numbers})

    def _heed_refusal(self, said: str) -> bool:
        if self._postponed is None or not self._refusal or not re.search(self._refusal, said):
            return False
        self._bring_back()
        return True

    def _bring_back(self) -> None:
        """The member that was down boots with its old data and zoo.cfg."""
        postponed, self._postponed = self._postponed, None
        if postponed is not None and self._returns_running:
            self._start(DOWN)
        for block, answer in postponed or []:
            self.type(DOWN, block, answer=answer)

    def _kill_and_restart(self, number: int) -> None:
        chosen = {"own": [number], "leader": [self.leader()], "all": list(self.members)}[self._fault.kills]
        victims = [n for n in self.awake() if n in chosen]
        print(f"killed: {victims}")
        self.kill(*victims)
        self._start(*victims)
