"""SolrCloud keeps its documents and its cluster while zabd loses its leader and restarts every member."""

import contextlib
import itertools
import threading

import applications
import harness
from applications import PREFIX, SESSION_MS, SMALL_JVM, WAIT_SECONDS, NoAnswer, Process, children
from ensemble import Ensemble
from waiting import eventually

pytestmark = applications.installed

COLLECTIONS = "/solr/admin/collections?action="
STATUS = f"{COLLECTIONS}CLUSTERSTATUS"


def start_node(directory, ensemble):
    directory.mkdir()
    port = harness.free_port()
    command = [PREFIX / "libexec/apache-solr/bin/solr", "start", "--foreground", "--force"]     # also as root
    return Process(directory, command, port, {
        "ZK_HOST": ensemble.hosts(), "ZK_CLIENT_TIMEOUT": SESSION_MS,
        "SOLR_JETTY_HOST": harness.HOST, "SOLR_HOST": harness.HOST,
        "SOLR_PORT": port, "STOP_PORT": harness.free_port(),
        "SOLR_HOME": directory, "SOLR_LOGS_DIR": directory, "SOLR_PID_DIR": directory, "TMPDIR": directory,
        "SOLR_JAVA_HOME": applications.JAVA_HOME, "SOLR_JAVA_MEM": SMALL_JVM[0], "GC_TUNE": " ".join(SMALL_JVM[1:])})


def name_of(node):
    return f"{harness.HOST}:{node.port}_solr"


def await_shard_leader(nodes, collection):
    """Waits until each of the nodes has an active replica, and one of these leads. Returns its node."""
    def leader(status):
        replicas = status["cluster"]["collections"][collection]["shards"]["shard1"]["replicas"].values()
        active = {replica["node_name"]: replica for replica in replicas if replica["state"] == "active"}
        if active.keys() != set(map(name_of, nodes)):
            return None
        return next((node for node in nodes if active[name_of(node)].get("leader") == "true"), None)
    return nodes[0].await_answer(STATUS, leader)


def create_collection(nodes, name):
    answer = nodes[0].ask(f"{COLLECTIONS}CREATE&name={name}&numShards=1&replicationFactor={len(nodes)}"
                          "&collection.configName=_default")
    assert "failure" not in answer, answer
    await_shard_leader(nodes, name)


class Indexer(threading.Thread):
    """Sends new documents to the nodes in turn, until the end of `with`. `acked` has the ids that Solr accepted."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.acked = []
        self._copies = []       # of each accepted document, the number of replicas that got it
        self._refusals = []
        self._nodes = nodes
        self._stopping = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        self.join()

    def run(self):
        for number, node in enumerate(itertools.cycle(self._nodes)):
            if self._stopping.wait(0.02):
                return
            try:
                answer = node.ask("/solr/documents/update", [{"id": str(number)}])
                self.acked.append(str(number))
                self._copies.append(answer["responseHeader"]["rf"])
            except NoAnswer as refusal:
                self._refusals.append(refusal)

    def await_progress(self, replicas):
        """Waits until 50 more documents have reached so many replicas."""
        wanted = self._copies.count(replicas) + 50
        eventually(lambda: self._copies.count(replicas) >= wanted, lambda: self._refusals[-2:], WAIT_SECONDS)

    def lost_on(self, node):
        """The acknowledged ids that the node's own replica lacks."""
        acked = set(self.acked)
        node.ask("/solr/documents/update", {"commit": {}})
        found = node.ask("/solr/documents/select?q=*:*&fl=id&rows=1000000&distrib=false")["response"]["docs"]
        return acked - {document["id"] for document in found}


def test_solr_loses_no_document_and_still_elects_shard_leaders(tmp_path, server_kind):
    with contextlib.ExitStack() as stack:
        ensemble = stack.enter_context(Ensemble(tmp_path, server_kind))
        nodes = []
        for number in (1, 2):
            nodes.append(stack.enter_context(start_node(tmp_path / f"solr{number}", ensemble)))
            nodes[-1].await_answer(STATUS, lambda status: len(status["cluster"]["live_nodes"]) == len(nodes))
        create_collection(nodes, "documents")
        candidates = children(ensemble, "/overseer_elect/election")

        with Indexer(nodes) as indexer:
            applications.kill_leader_and_restart_all(ensemble, lambda: indexer.await_progress(replicas=2))
            assert children(ensemble, "/overseer_elect/election") == candidates, "a session has expired"
            leader = await_shard_leader(nodes, "documents")
            assert [indexer.lost_on(node) for node in nodes] == [set(), set()]
            create_collection(nodes, "after_the_restarts")

            leader.kill()
            [survivor] = [node for node in nodes if node is not leader]
            await_shard_leader([survivor], "documents")
            indexer.await_progress(replicas=1)
        assert indexer.lost_on(survivor) == set()
        assert children(ensemble, "/live_nodes") == [name_of(survivor)]
        create_collection([survivor], "after_the_failover")
