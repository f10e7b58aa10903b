"""Ensembles in which zabd and Apache ZooKeeper servers are members of each other's.

    with MixedEnsemble(directory, {1: ZABD, 2: ZABD, 3: ZOOKEEPER}) as ensemble:
        ensemble.make_lead(3)
        ensemble.become(1, ZOOKEEPER)
        ensemble.launch(1)
        ensemble.await_converged()

Both kinds get the same zoo.cfg. Whoever is to lead has the highest number: between equal histories it wins.
"""

import re

import pytest

import wire
from ensemble import Ensemble
from test_ensemble_sessions import exists_on
from waiting import SECONDS
from wire import Op

ZABD = "zabd"
ZOOKEEPER = "zookeeper"
KINDS = (ZABD, ZOOKEEPER)

SUPER_AUTH = b"super:secret"
SETTINGS = {
    "extendedTypesEnabled": "true",
    "DigestAuthenticationProvider.superDigest": "super:lK75jTNcA+U9vtVEw5vB51mj/w4=",
    "znode.container.checkIntervalMs": 3600000,     # reaping is a matter of wall time
}

# Its text is the same on all, but each server wrote it down itself, and at another time.
OWN_NODES = ("/zookeeper/config",)
READ_AT_ONCE = 50
SYNC_NOTE = {ZABD: re.compile(r"server=\d+ .*: sending (DIFF|TRUNC|SNAP)\b"),
             ZOOKEEPER: re.compile(r"Sending (DIFF|TRUNC|snapshot)\b")}
LOG_THREAD_DIED = re.compile(r"from thread : SyncThread:\d+\njava\.lang\.NullPointerException.*\n.*SendAckRequestProcessor")


class ZooKeeperLostItsLogThread:
    """True if a member of the latest ensemble has logged ZOOKEEPER-4409, which 3.8.0 has and 3.9.3 has not.

    A follower loses its leader during a sync of its log. The ACK then fails, and ends the thread that writes the log. The
    transactions in that thread's queue may be applied already, and the member lacks them after its next start. It may
    pass that state on as a leader, so no later result of the test says anything about zabd."""

    def __bool__(self):
        members = Ensemble.latest.members.values() if Ensemble.latest else ()
        return any(LOG_THREAD_DIED.search(member.log_text()) for member in members)


needs_java = pytest.mark.full
second_try = pytest.mark.flaky(reruns=1, condition=ZooKeeperLostItsLogThread())     # evaluated after the test


def other_than(kind):
    return ZOOKEEPER if kind == ZABD else ZABD


def led_by(kind):
    """Three voters of which the last, that comes to lead, is the only one of its kind."""
    return {1: other_than(kind), 2: other_than(kind), 3: kind}


class MixedEnsemble(Ensemble):
    """`kinds` has every member's, observers last."""

    def __init__(self, directory, kinds, observers=0, config=None, **cfg):
        super().__init__(directory, voters=len(kinds) - observers, observers=observers, kinds=kinds,
                         config={**SETTINGS, **(config or {})}, **cfg)

    def of_kind(self, kind):
        return [n for n in self.members if self.kind_of(n) == kind]

    def make_lead(self, number):
        """All are ended and started again, unless it leads already: first just as many as elect it."""
        if self.await_all_in() == number:
            return
        self.await_converged(node_by_node=False)
        self.kill_all()
        self.launch(number, *[n for n in self.voters if n < number][:len(self.voters) // 2])
        assert self.await_leader() == number
        self.launch(*(n for n in self.members if n not in self.awake()))
        self.await_all_in()

    def tree(self, number):
        """path -> (data, stat, ACL) of every node but OWN_NODES, whoever may read it."""
        with wire.open_session(self[number], timeout_ms=20000) as connection:
            assert connection.call(Op.AUTH, wire.auth("digest", SUPER_AUTH), wire.XID_AUTH).err == wire.Err.OK
            nodes, paths = {}, ["/"]
            while paths:
                paths, some = paths[READ_AT_ONCE:], paths[:READ_AT_ONCE]
                for path in some:
                    for op in (Op.GET_DATA, Op.GET_ACL, Op.GET_CHILDREN):
                        connection.send(op, wire.get_acl(path) if op == Op.GET_ACL else wire.get_data(path))
                for path in some:
                    (data, stat), (acl, _), children = (
                        wire.decode_reply(op, connection.receive_reply().body)
                        for op in (Op.GET_DATA, Op.GET_ACL, Op.GET_CHILDREN))
                    nodes[path] = data, stat, acl
                    below = (f"{path.rstrip('/')}/{name}" for name in children)
                    paths += [child for child in below if child not in OWN_NODES]
            connection.result(Op.CLOSE_SESSION)
            return nodes

    def await_no_ephemerals(self):
        """Waits until sessions that nobody uses any more have expired, on all members."""
        def none():
            return all(self.figures(n).get("zk_ephemerals_count") == "0" for n in self.awake())
        self.eventually(none, "ephemerals stay")

    def await_converged(self, timeout=SECONDS, node_by_node=True):
        """As in Ensemble, with ACLs."""
        self.await_all_in(timeout)
        # Where an epoch begins without a transaction, ZooKeeper's leaders name a zxid of it.
        self.between_elections(self._write_something)
        super().await_converged(timeout, node_by_node=False)
        if node_by_node:
            first, *others = self.awake()
            trees = {n: self._answer_of(n, self.tree) for n in self.awake()}
            for other in others:
                found = differences(trees[first], trees[other])
                assert found == [], "\n".join([f"{first} and {other} differ; {self._kinds}:", *found])

    def _answer_of(self, number, ask):
        """`ask(number)`, once more if a ZooKeeper server fails to answer: under load it sometimes leaves one of many
        pipelined reads without an answer, or closes the connection. Of zabd that is a fault."""
        try:
            return self.between_elections(ask, number)
        except (wire.ConnectionClosed, TimeoutError) as error:
            log = "".join(self[number].log_text().splitlines(keepends=True)[-20:])
            assert self.kind_of(number) == ZOOKEEPER, f"server {number} did not answer ({error}); its log ends with\n{log}"
            return ask(number)

    def has(self, number, path):
        """Whether a member has a node, after a sync."""
        return self._answer_of(number, lambda n: exists_on(self, n, path))

    def _write_something(self):
        with wire.open_session(self[self.await_all_in()]) as connection:
            connection.result(Op.CLOSE_SESSION)

    def digests(self, number):
        """The digests of the tree that the word `hash` tells: zxid -> digest, of some zxids."""
        lines = (line.split(": ") for line in self[number].word("hash").splitlines())
        return {int(zxid, 16): digest for zxid, digest in lines}

    def digest_mismatches(self):
        """How often members found another digest than their ZooKeeper leader's behind a transaction, by member.
        After a snapshot that was made while transactions went on ZooKeeper's count some where trees are equal."""
        return {n: int(self.figures(n)["zk_digest_mismatches_count"]) for n in self.awake()}

    def await_sync(self, how):
        """Waits until the leader's log says that it sent this to its latest learner: DIFF, TRUNC or SNAP."""
        def logged():
            leader = self.await_leader()
            sent = SYNC_NOTE[self.kind_of(leader)].findall(self[leader].log_text())
            return sent and sent[-1].replace("snapshot", "SNAP") == how
        self.eventually(logged, f"the latest learner got no {how}")


def differences(one, other):
    """What two trees differ in, a line for each."""
    lines = []
    for path in sorted({*one, *other}):
        if path not in one or path not in other:
            lines.append(f"{path}: only the {'first' if path in one else 'second'} has it")
        else:
            for name, a, b in zip(("data", "stat", "ACL"), one[path], other[path]):
                lines += [f"{path}: {name} {a} | {b}"] if a != b else []
    return lines
