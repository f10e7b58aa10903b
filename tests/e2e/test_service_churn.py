"""Four services churn through kills and expiries. No node is left over, no live instance drops out, and Curator agrees.

In each round the services get a batch of commands, and one fault interrupts them: --rounds N --seed S.
An instance is written ID@ADDRESS:PORT. Each update changes its port, and an id that is used again gets a new address.
"""

import collections
import contextlib
import itertools
import json
import random
import signal
import subprocess
import threading

import pytest

import harness
import wire
from compiling import build_program
from ensemble import Ensemble
from sources import ROOT
from test_recipes_interop import JAVA
from waiting import eventually
from wire import Op

pytestmark = pytest.mark.full

JARS = ":".join(f"/usr/share/java/{name}.jar" for name in (
    "curator-x-discovery", "curator-recipes", "jackson-annotations", "jackson-core", "jackson-databind", "slf4j-nop"))
PATH = "/services/web"
FAULTS = ("kill leader", "kill follower", "kill ensemble", "expire session", "kill service")
VERBS = {"update": 4, "reannounce": 4, "remove": 1, "destroy": 1}       # with their weights
COMMANDS = 100      # for each service in a round
SLOTS = 4           # instances of a service at most. The first is only updated, and never withdrawn

Instance = collections.namedtuple("Instance", "id address port")


class Program(subprocess.Popen):
    """A service or Curator. `printed` has the words of its lines, by their first word."""

    def __init__(self, *command):
        super().__init__(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.printed = collections.defaultdict(list)
        self.sent = 0
        self.wanted = {}        # slot -> Instance
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def __exit__(self, *error):
        self.kill()
        self._reader.join()
        super().__exit__(*error)

    def send(self, *words):
        print(*words, file=self.stdin, flush=True)
        self.sent += 1

    def pending(self):
        assert self.poll() is None and not self.printed["error"], self.printed["error"]
        return self.sent - len(self.printed["done"])

    def last(self, topic):
        return eventually(lambda: self.printed[topic], lambda: f"no {topic} from {self.args}")[-1]

    def _read(self):
        for topic, *words in map(str.split, self.stdout):
            self.printed[topic].append(sorted(words) if topic in ("list", "done") else words)


class Churn:
    def __init__(self, ensemble, curator, start_service, rng):
        self.ensemble, self.curator, self.start_service, self.rng = ensemble, curator, start_service, rng
        self.services = {name: start_service() for name in "abcd"}
        self.numbers = itertools.count(1)
        self.counts = collections.Counter()

    def command(self, name, slot, verb, new_id=False):
        """Announces an instance if the slot is empty, and otherwise applies `verb` to it."""
        service, number = self.services[name], next(self.numbers)
        port = 1 + number % 65535
        if slot in service.wanted:
            instance = service.wanted.pop(slot)._replace(port=port)
        else:
            verb = "announce"
            instance = Instance(f"{name}{slot}" + (f"-{number}" if new_id else ""), f"host{number}", port)
        if verb not in ("remove", "destroy"):
            service.wanted[slot] = instance
        service.send(verb, *instance)
        self.counts[verb] += 1

    def play_round(self, fault):
        sessions, nodes = self.sessions(), self.nodes()
        for _, name in itertools.product(range(COMMANDS), self.services):
            [verb] = self.rng.choices(list(VERBS), list(VERBS.values()))
            slot = self.rng.randrange(1 if verb in ("remove", "destroy") else 0, SLOTS)
            # Curator's cache compares only versions, so it can miss that a node was replaced while it had no server.
            self.command(name, slot, verb, new_id=fault not in ("expire session", "kill service"))
        self.inject(fault, self.rng.choice("abcd"))
        self.await_agreement()
        survivors = {name for name, session in self.sessions().items() if session == sessions[name]}
        self.counts.update({fault: 1, "sessions ended": len(sessions) - len(survivors)})
        self.check_no_dropouts(survivors, nodes)

    def inject(self, fault, name):
        service, session = self.services[name], self.sessions()[name]
        leader, followers = self.ensemble.await_roles()
        pending = self.rng.randrange(COMMANDS // 2, COMMANDS)
        eventually(lambda: service.pending() <= pending)
        self.counts["faults during a command"] += service.pending() > 0
        if fault == "expire session":
            service.send_signal(signal.SIGSTOP)
            eventually(lambda: session not in {stat.ephemeral_owner for stat in self.nodes().values()})
            service.send_signal(signal.SIGCONT)
        elif fault == "kill service":       # its successor replaces one node, and the others must expire
            service.kill()
            self.services[name] = self.start_service()
            self.command(name, 0, "announce")
        else:
            members = {"kill leader": [leader], "kill follower": [self.rng.choice(followers)],
                       "kill ensemble": self.ensemble.voters}[fault]
            self.ensemble.kill(*members)
            if self.ensemble.awake():
                self.ensemble.await_leader()
            self.ensemble.launch(*members)
            self.ensemble.await_all_in()

    def sessions(self):
        return {name: int(service.last("session")[0]) for name, service in self.services.items()}

    def watchers(self):
        return {**self.services, "ServiceCache": self.curator}

    def nodes(self):
        """The leader's tree: instance -> stat."""
        with wire.open_session(self.ensemble[self.ensemble.await_leader()]) as connection:
            replies = [connection.call(Op.GET_DATA, wire.get_data(f"{PATH}/{name}"))
                       for name in connection.result(Op.GET_CHILDREN, wire.get_children(PATH))]
            connection.result(Op.CLOSE_SESSION)
        found = [wire.decode_reply(Op.GET_DATA, reply.body) for reply in replies if reply.err != wire.Err.NO_NODE]
        return {"{id}@{address}:{port}".format(**json.loads(data)): stat for data, stat in found}

    def differences(self):
        """For each view, the instances that it lacks or should not have."""
        owners = {"{}@{}:{}".format(*instance): session for name, session in self.sessions().items()
                  for instance in self.services[name].wanted.values()}
        self.curator.send("query")
        eventually(lambda: not self.curator.pending())
        views = {name: watcher.last("list") for name, watcher in self.watchers().items()}
        views["ServiceDiscovery"] = self.curator.last("done")
        wrong = {name: owners.keys() ^ view for name, view in views.items() if view != sorted(owners)}
        tree = owners.items() ^ {(instance, stat.ephemeral_owner) for instance, stat in self.nodes().items()}
        return {**wrong, "tree": tree} if tree else wrong

    def await_agreement(self):
        for name, service in self.services.items():
            eventually(lambda: not service.pending(), lambda: f"{name} has {service.pending()} commands left")
        eventually(lambda: not self.differences(), self.differences)

    def check_no_dropouts(self, survivors, nodes_before):
        """If a service has kept its session, none of its instances has left a list and then come back."""
        def live(instances):
            return {one.partition(":")[0]: one for one in instances if one[0] in survivors}

        for name, watcher in self.watchers().items():
            lists, gone = watcher.printed["list"], set()
            while len(lists) > 1:
                old, new = live(lists.pop(0)), live(lists[0])
                assert not gone & new.keys(), f"these were missing from a list of {name}"
                gone |= old.keys() - new.keys()
                self.counts["lists of Curator" if watcher is self.curator else "lists"] += 1

        nodes = self.nodes()        # watchers may skip states, but a node that was created again has a new czxid
        old, new = live(nodes_before), live(nodes)
        assert not [one for one in old.keys() & new.keys() if nodes_before[old[one]].czxid != nodes[new[one]].czxid]


def test_all_lists_follow_the_services_through_kills_and_expiries(prefix, tmp_path, seed, request):
    rng = random.Random(seed)
    rounds = request.config.getoption("--rounds") or len(FAULTS)
    program = tmp_path / "service"
    build_program(ROOT / "tests/programs/simple/churning_service.cpp", program, prefix, "g++", "-std=c++17")
    harness.run("javac", "-Xlint:all,-path,-processing", "-Werror", "-cp", JARS, "-d", tmp_path,
                ROOT / "tests/e2e/recipes/ServiceObserver.java")

    with Ensemble(tmp_path / "ensemble") as ensemble, contextlib.ExitStack() as stack:
        def start(*command):
            started = stack.enter_context(Program(*command, ensemble.hosts()))
            started.last("list")
            return started

        with wire.open_session(ensemble[1]) as connection:      # as containers, they could vanish at the end
            for path in ("/services", PATH):
                connection.result(Op.CREATE, wire.create(path))
        curator = start(*JAVA, "-cp", f"{JARS}:{tmp_path}", "ServiceObserver")
        churn = Churn(ensemble, curator, lambda: start(program), rng)
        for name in churn.services:
            churn.command(name, 0, "announce")
        churn.await_agreement()

        faults = (fault for _ in itertools.count() for fault in rng.sample(FAULTS, len(FAULTS)))
        for number, fault in zip(range(rounds), faults):
            print(f"round {number}: {fault}")
            churn.play_round(fault)

        for name, service in churn.services.items():        # the sessions stay, so no expiry hides a leftover node
            for slot in list(service.wanted):
                churn.command(name, slot, rng.choice(("remove", "destroy")))
        churn.await_agreement()
        ensemble.await_converged()
        assert ensemble.tree(1).keys() == {"/", "/services", PATH}
        print(dict(churn.counts))
