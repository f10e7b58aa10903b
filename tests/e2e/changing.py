"""Ensembles with reconfigEnabled=true, of either kind of server, and the servers that shall join them.

    with ChangingEnsemble(directory, {1: ZABD}) as ensemble:
        ensemble.zabctl("members", "add", ensemble.newcomer(2))
"""

import os
import pathlib
import subprocess
from typing import Any

import harness
import wire
from ensemble import LONG_HOLD
from histories import LONG_TIMEOUT_MS, Load
from mixed import SUPER_AUTH, ZABD, ZOOKEEPER, MixedEnsemble
from waiting import SECONDS
from wire import Err, Op
from writers import Writer

CONFIG = "/zookeeper/config"


def new_line(number: int, role: str = "participant") -> str:
    quorum, election, client = (harness.free_port() for _ in range(3))
    return f"server.{number}={harness.HOST}:{quorum}:{election}:{role};{harness.HOST}:{client}"


def as_observer(line: str) -> str:
    return line.replace("participant", "observer")


def client_port(line: str) -> int:
    return int(line.rpartition(":")[2])


def as_super(server: harness.Server) -> wire.RawConnection:
    connection = wire.open_session(server)
    assert connection.call(Op.AUTH, wire.auth("digest", SUPER_AUTH), wire.XID_AUTH).err == Err.OK
    return connection


class ChangingEnsemble(MixedEnsemble):
    def __init__(self, directory: pathlib.Path, kinds: dict[int, str], **cfg: Any) -> None:
        settings: dict[str, Any] = {"reconfigEnabled": "true", "standaloneEnabled": "false", **LONG_HOLD, **cfg}
        super().__init__(directory, kinds, **settings)

    def newcomer(self, number: int, kind: str = ZABD, starts: bool = True, **cfg: Any) -> str:
        """Sets up a server on new ports, with the members and itself as an observer in zoo.cfg. Returns its line."""
        line = new_line(number)
        known = dict(one.split("=") for one in [*self.lines().values(), as_observer(line)])
        self._kinds[number] = kind
        directory = self._directory / f"server{number}-{client_port(line)}"
        self._made_of[number] = directory, number, client_port(line), {**known, **self._settings, **cfg}
        self.members[number] = self._member(*self._made_of[number])
        if starts:
            self.launch(number)
            self.await_waiting(number)
        return line

    def await_waiting(self, number: int) -> None:
        """Waits until a server that is no member has reached the leader. Only ZooKeeper gives it data."""
        def has_reached() -> bool:
            said = f"server={number} is not a member"
            return bool(self.mode(number)) or any(said in self[one].log_text() for one in self.of_kind(ZABD))
        self.eventually(has_reached, f"{number} has not reached the leader")

    def await_roles(self, timeout: float = SECONDS) -> tuple[int, list[int]]:
        """Does not wait for servers that the leader does not list."""
        def all_in() -> tuple[int, list[int]] | None:
            modes = self.modes()
            leaders = [number for number, mode in modes.items() if mode == "leader"]
            idle = [number for number, mode in modes.items() if mode in (None, "read-only")]
            if len(leaders) != 1:
                return None
            listed = self[leaders[0]].word("conf") if idle else ""
            if idle and ("\nserver." not in listed or any(f"\nserver.{number}=" in listed for number in idle)):
                return None
            return leaders[0], [number for number, mode in modes.items() if mode == "follower"]
        return self.eventually(all_in, "not all members serve", timeout)

    def become(self, number: int, kind: str, keeps_files: bool = False) -> None:
        text = self[number].config_file.read_text()
        super().become(number, kind, keeps_files)
        self[number].config_file.write_text(text)

    def config(self, number: int | None = None) -> str:
        """As this server has it, or the leader."""
        with wire.open_session(self[number or self.eventually(self.leader, "no leader")]) as connection:
            connection.result(Op.SYNC, wire.sync(CONFIG))
            text = connection.result(Op.GET_DATA, wire.get_data(CONFIG))[0].decode()
            connection.result(Op.CLOSE_SESSION)
            return text

    def version(self) -> str:
        return self.config().rpartition("=")[2]

    def lines(self) -> dict[int, str]:
        lines = [line for line in self.config().splitlines() if line.startswith("server.")]
        return {int(line[len("server."):line.index("=")]): line for line in lines}

    def reconfig(self, at: int | None = None, **request: Any) -> Err:
        with as_super(self[at or self.eventually(self.leader, "no leader")]) as connection:
            return connection.call(Op.RECONFIG, wire.reconfig(**request)).err

    def zabctl(self, *words: object, code: int = 0, at: str = "") -> str:
        """What it prints, as the super user `at` this address, or at one of the servers that serve."""
        hosts = at or self.hosts(*(number for number, mode in self.modes().items() if mode))
        command = [os.environ["ZABCTL_BINARY"], "--server", hosts, "--auth", f"digest:{SUPER_AUTH.decode()}",
                   "--timeout", f"{SECONDS}s", "--session-timeout", f"{SECONDS}s"]
        done = subprocess.run([*command, *map(str, words)], capture_output=True, text=True, timeout=2 * SECONDS)
        assert done.returncode == code, f"{done.stdout}{done.stderr}\n{self.logs()}"
        return done.stdout + done.stderr

    def grow_and_shrink(self, lines: dict[int, str], seed: int, writes_at: int) -> tuple[Load, Writer]:
        """Adds the lines and removes servers 1 and 2, whose clients move to 3. Returns the clients that have worked."""
        clients = {n: [server, self[3]] if n < 3 else [server] for n, server in self.members.items()}
        with Load(clients, seed, timeout_ms=LONG_TIMEOUT_MS, mixed=bool(self.of_kind(ZOOKEEPER))) as load:
            writer = Writer("writer", [self[writes_at], self[3]])
            for number, line in lines.items():
                self.zabctl("members", "add", line)
                load.await_answers(1, number)
            for number in (1, 2):
                load.await_answers()
                self.zabctl("members", "remove", number)
            load.await_answers()
            writer.stop()
        return load, writer

    def await_files(self, *numbers: int) -> None:
        """Waits until their zoo.cfg names the current version."""
        name = f"zoo.cfg.dynamic.{self.version()}\n"
        self.eventually(lambda: all(name in self[n].config_file.read_text() for n in numbers), f"no {name}")

    def _member(self, directory: pathlib.Path, number: int, port: int, common: dict[str, Any]) -> harness.Server:
        member = super()._member(directory, number, port, common)
        member.owns_config = True
        return member
