"""Ensembles as child processes, of zabd or of Apache ZooKeeper, whose members can be killed, paused and wiped.

    with Ensemble(directory, "zabd", voters=3, observers=1) as ensemble:
        ensemble.kill(ensemble.leader())
        ensemble.await_leader()
        ensemble.await_converged()

Members are called by their numbers, 1 to N, observers last. Each is a harness.Server in a directory of its own; those
that run and are not paused are `awake`. Every wait has a deadline and fails with the end of each member's log.
"""

import contextlib
import pathlib
import re
import shutil
from typing import Any

import harness
import status_judge
import wire
from waiting import SECONDS, eventually
from wire import Op

LOG_TAIL = 2000
# A stall of the machine must not part the members. Tests of failure detection add one of the next two.
TIMES = {"tickTime": 200, "initLimit": 50, "syncLimit": 100, "zabd.silenceMs": 10000, "maxSessionTimeout": 60000}
FAST_DETECTION = {"syncLimit": 10, "zabd.silenceMs": None}
# As in most users' zoo.cfg.
DEFAULT_TIMES: dict[str, Any] = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5, "zabd.silenceMs": None}
# Members give up a split election after 1.5 times the silence. A quick restart of the leader beside ZooKeeper causes one.
DEFAULT_SILENCE: dict[str, Any] = {"zabd.silenceMs": None}
MEDIUM_SILENCE = {"zabd.silenceMs": 3500}       # still longer than a stall
LONG_HOLD = {"zabd.holdMs": 1000 * SECONDS}     # connections outlast a slow election
WORDS = {"4lw.commands.whitelist": "*"}


class Ensemble:
    """`cfg` and `config` are keys of every member's zoo.cfg, as in harness.zabd(). `kinds` gives single members another
    kind than the rest: {3: "zookeeper"}."""

    latest = None       # the ensemble that was made last, to explain a test's failure

    def __init__(self, directory, kind="zabd", voters=3, observers=0, kinds=None, config=None, **cfg):
        self.kind = kind
        self._kinds = dict(kinds or {})
        self.voters = list(range(1, voters + 1))
        self.observers = list(range(voters + 1, voters + observers + 1))
        self._started = set()
        self._paused = set()
        self._directory = pathlib.Path(directory)
        self._settings = {**TIMES, **WORDS, **cfg, **(config or {})}
        self._configure()
        Ensemble.latest = self

    def __getitem__(self, number):
        return self.members[number]

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.kill_all()

    # --- processes ---

    def kind_of(self, number):
        return self._kinds.get(number, self.kind)

    def start(self):
        """Starts all and waits until they serve."""
        self.launch(*self.members)
        try:
            self.await_all_in()
        except BaseException:
            self.kill_all()
            raise
        return self

    def launch(self, *numbers):
        """Starts them and does not wait."""
        for number in numbers:
            # ZooKeeper does not start if it was ended between creating a log and writing its header.
            for log in self[number].data_dir.glob("version-2/log.*"):
                if self.kind_of(number) == "zookeeper" and log.stat().st_size == 0:
                    log.unlink()
            self[number].launch()
            self._started.add(number)

    def launch_initialized(self, *numbers):
        """As launch(), for empty members that shall found an ensemble without the others."""
        for number in numbers:
            (self[number].data_dir / "initialize").touch()
        self.launch(*numbers)

    def kill(self, *numbers):
        """As a power cut would end them, all at once."""
        for number in numbers:
            if self[number].running():
                self[number].process.kill()
        for number in numbers:
            self[number].kill()
            self._started.discard(number)
            self._paused.discard(number)

    def kill_all(self):
        self.kill(*self.members)

    def stop(self, number):
        """Asks the member to end; its exit code."""
        self._started.discard(number)
        return self[number].stop()

    def pause(self, number):
        self[number].pause()
        self._paused.add(number)

    def resume(self, number):
        self[number].resume()
        self._paused.discard(number)

    def wipe(self, number):
        """All that the member knew but its number is gone."""
        shutil.rmtree(self[number].data_dir)
        self._write_number(self[number], number)

    def become(self, number, kind, keeps_files=False):
        """From now on the member is a server of that kind, with the same ports and nothing but its number, unless it is to
        find what the old one left; it does not run."""
        self.kill(number)
        self._kinds[number] = kind
        if not keeps_files:
            shutil.rmtree(self[number].data_dir)
        self.members[number] = self._member(*self._made_of[number])

    def awake(self):
        """Those that were started and not ended, or paused, since; fails if one has ended by itself."""
        for number in self._started:
            assert self[number].running(), f"{number} ended by itself:\n{self[number].log_text()[-LOG_TAIL:]}"
        return sorted(self._started - self._paused)

    def others(self, *numbers):
        return [n for n in self.members if n not in numbers]

    def paused(self):
        return sorted(self._paused)

    # --- what members say ---

    def mode(self, number):
        """leader, follower, observer, read-only; None: not serving, or no answer."""
        try:
            found = re.search(r"^Mode: (\S+)$", self[number].word("srvr", timeout=10), re.MULTILINE)
        except OSError:
            return None
        return found and found[1]

    def modes(self):
        return {n: self.mode(n) for n in self.awake()}

    def leader(self):
        """The number of the member that says it leads; None: nobody does."""
        return next((n for n, mode in self.modes().items() if mode == "leader"), None)

    def followers(self):
        return [n for n, mode in self.modes().items() if mode == "follower"]

    def zxid(self, number):
        """None while it does not serve."""
        found = re.search(r"^Zxid: (\S+)$", self[number].word("srvr"), re.MULTILINE)
        return int(found[1], 16) if found else None

    def figures(self, number):
        """What mntr tells, as a dict."""
        return dict(line.split("\t", 1) for line in self[number].word("mntr").splitlines() if "\t" in line)

    def tree(self, number):
        """Every node that the member has: path -> (data, stat). /zookeeper is left out: some of it is each server's own."""
        with wire.open_session(self[number]) as connection:
            nodes, paths = {}, ["/"]
            while paths:
                path = paths.pop()
                nodes[path] = connection.result(Op.GET_DATA, wire.get_data(path))
                children = connection.result(Op.GET_CHILDREN, wire.get_children(path))
                paths += [f"{path.rstrip('/')}/{name}" for name in children if (path, name) != ("/", "zookeeper")]
            connection.result(Op.CLOSE_SESSION)
            return nodes

    def logs(self):
        """The end of each member's log."""
        return "\n".join(f"--- {n}:\n{member.log_text()[-LOG_TAIL:]}" for n, member in self.members.items())

    def hosts(self, *numbers):
        """A connect string, of all members by default."""
        return ",".join(self[n].address for n in numbers or self.members)

    # --- waiting ---

    def await_leader(self, other_than=None, timeout=SECONDS):
        """Waits until one leads and a quorum is in; its number."""
        def leads():
            modes = self.modes()
            leaders = [n for n, mode in modes.items() if mode == "leader" and n != other_than]
            followers = [n for n, mode in modes.items() if mode == "follower"]
            return len(leaders) == 1 and 2 * (1 + len(followers)) > len(self.voters) and leaders[0]
        return self.eventually(leads, "no leader", timeout)

    def await_all_in(self, timeout=SECONDS):
        """Waits until all that are awake serve, one as leader; its number."""
        return self.await_roles(timeout)[0]

    def await_roles(self, timeout=SECONDS):
        """As await_all_in(); the leader and the list of its followers."""
        def all_in():
            modes = self.modes()
            leaders = [n for n, mode in modes.items() if mode == "leader"]
            followers = [n for n, mode in modes.items() if mode == "follower"]
            return not {None, "read-only"} & set(modes.values()) and len(leaders) == 1 and (leaders[0], followers)
        return self.eventually(all_in, "not all serve", timeout)

    def await_follower_count(self, count):
        """Waits until a leader has links to exactly so many followers."""
        self.eventually(lambda: self.figures(self.await_leader()).get("zk_synced_followers") == str(count),
                        f"no leader has {count} followers")

    def await_mode(self, number, mode, timeout=SECONDS):
        self.eventually(lambda: self.mode(number) == mode, f"{number} is not {mode}", timeout)

    def await_converged(self, timeout=SECONDS, node_by_node=True):
        """Waits until all that are awake stand at the same transaction; then they hold the same, as their digests tell, and
        all of it is read and compared, and their status is judged."""
        def same_zxid():
            zxids = {self.zxid(n) for n in self.awake()}
            return None not in zxids and len(zxids) == 1
        self.await_all_in(timeout)
        self.eventually(same_zxid, "members differ in zxid", timeout)
        first, *others = self.awake()
        self.eventually(self._same_digest, "members differ in digest", timeout)
        if not node_by_node:
            return
        trees = {n: self.between_elections(self.tree, n) for n in self.awake()}
        for other in others:
            assert trees[other] == trees[first], f"{other} has another tree than {first}"
        status_judge.judge([self[n] for n in self.awake()], green=True)

    def eventually(self, condition, what, timeout=SECONDS):
        """The first true value of condition()."""
        return eventually(condition, lambda: f"{what}: {self.modes()}\n{self.logs()}", timeout)

    def between_elections(self, ask, *arguments):
        """ask(*arguments), which makes its own connection. With the default zabd.silenceMs a stall causes an election,
        which may close that connection, so this waits for an answer. In other ensembles a closed one is a failure."""
        if self._settings["zabd.silenceMs"] is not None:
            return ask(*arguments)

        def answered():
            with contextlib.suppress(wire.ConnectionClosed):
                return [ask(*arguments)]
        return self.eventually(answered, "every connection is closed")[0]

    # --- inside ---

    def _configure(self):
        ports = {n: [harness.free_port() for _ in range(3)] for n in self.voters + self.observers}
        self._made_of = {n: (self._directory / f"server{n}", n, ports[n][2],
                             {**self._server_lines(n, ports), **self._settings}) for n in ports}
        self.members = {n: self._member(*self._made_of[n]) for n in ports}

    def _server_lines(self, seen_by, ports):
        """The server lines of one member's zoo.cfg; of each its quorum, election and client port."""
        return {f"server.{n}": self._server_line(n, *ports[n]) for n in ports}

    def _server_line(self, number, quorum_port, election_port, client_port):
        role = "observer" if number in self.observers else "participant"
        return f"{harness.HOST}:{quorum_port}:{election_port}:{role};{harness.HOST}:{client_port}"

    def _member(self, directory, number, port, common):
        settings = {**common, "clientPort": port}
        if number in self.observers:
            settings["peerType"] = "observer"
        member = harness.server_of_kind(self.kind_of(number), directory, config=settings)
        self._write_number(member, number)
        return member

    @staticmethod
    def _write_number(member, number):
        member.data_dir.mkdir(exist_ok=True)
        (member.data_dir / "myid").write_text(f"{number}\n")

    def _same_digest(self):
        states = [self.figures(n) for n in self.awake() if self.kind_of(n) == "zabd"]
        return len({(one.get("zk_zabd_zxid"), one.get("zk_zabd_digest")) for one in states}) <= 1
