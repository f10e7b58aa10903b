"""Ensembles whose members' network a test takes apart.

    with SplitEnsemble(directory, voters=5) as ensemble:
        ensemble.partition([1, 2], [3, 4, 5])
        ensemble.heal()

SplitEnsemble has proxies between its members (proxy.py): each has server lines of its own, in which the others' ports
are those of proxies. Clients reach every member all the time, unless they use its door().
"""

import collections
import itertools

from ensemble import Ensemble
from proxy import HOST, Mesh

CLIENTS = "clients"     # in the place of a member's number: all clients that use doors
# A ZooKeeper leader opens its quorum port only after its election. Learners retry if they are refused, but a proxy
# has accepted them already, so it retries for them.
LISTEN_SECONDS = 3

Door = collections.namedtuple("Door", "host port")


class Partitions:
    """In terms of hold(source, target), which is one-way, and heal()."""

    def separate(self, one, other):
        self.hold(one, other)
        self.hold(other, one)

    def partition(self, *groups):
        """No member of one group reaches any of another."""
        for these, those in itertools.combinations(groups, 2):
            for pair in itertools.product(these, those):
                self.separate(*pair)

    def isolate(self, number):
        self.partition([number], self.others(number))


class SplitEnsemble(Partitions, Ensemble):
    def hold(self, source, target):
        self._mesh.hold(source, target)

    def cut(self, one, other):
        self._mesh.cut(one, other)

    def half_open(self, knows, unaware):
        self._mesh.half_open(knows, unaware)

    def refuse_learners(self, number):
        self._mesh.refuse(self._quorum_ports[number])

    def swallow_learners(self, number):
        self._mesh.swallow(self._quorum_ports[number])

    def door(self, number):
        """An address of the member for clients, behind a proxy: separate(CLIENTS, number) cuts them off."""
        return Door(HOST, self._mesh.add(CLIENTS, number, self[number].port))

    def delay(self, source, target, seconds):
        self._mesh.delay(source, target, seconds)

    def heal(self, but=None):
        self._mesh.heal(but)

    def close(self):
        self.kill_all()
        self._mesh.close()

    def __exit__(self, *_):
        self.close()

    def _configure(self):
        if hasattr(self, "_mesh"):
            self._mesh.close()
        self._mesh = Mesh()
        super()._configure()

    def _server_lines(self, seen_by, ports):
        self._quorum_ports = {number: quorum for number, (quorum, _, _) in ports.items()}
        patience = LISTEN_SECONDS if "zookeeper" in map(self.kind_of, ports) else 0
        lines = {}
        for number, (quorum, election, client) in ports.items():
            if number != seen_by:
                quorum = self._mesh.add(seen_by, number, quorum, patience)
                election = self._mesh.add(seen_by, number, election)
            lines[f"server.{number}"] = self._server_line(number, quorum, election, client)
        return lines
