"""Under the same load, the metrics of a zabd ensemble rise as those of a ZooKeeper ensemble do."""

import contextlib
import pathlib
import re

import pytest

import wire
from ensemble import DEFAULT_TIMES, Ensemble
from mixed import needs_java
from waiting import eventually
from wire import Mode, Op

pytestmark = [needs_java, pytest.mark.usefixtures("only_zabd")]

# What neither time nor the test's own words change: the rise on the leader, and on the follower that has the clients.
RISES = {
    "znode_count": (6, 6), "ephemerals_count": (1, 1), "approximate_data_size": (74, 74), "global_sessions": (2, 2),
    "watch_count": (0, 1), "connection_request_count": (0, 2), "proposal_count": (11, 0), "commit_count": (11, 0),
    "learner_proposal_received_count": (0, 11), "learner_commit_received_count": (0, 11),
    "sync_processor_request_queued": (11, 11), "request_commit_queued": (11, 11),
    "sum_sync_processor_batch_size": (11, 11), "sum_write_commit_proc_issued": (11, 11),
    "cnt_quorum_ack_latency": (11, 0), "cnt_propagation_latency": (11, 11), "watch_bytes": (0, 132),
    "outstanding_changes_queued": (17, 0), "outstanding_changes_removed": (17, 0),
    "sum_node_created_watch_count": (0, 1), "sum_node_changed_watch_count": (0, 1),
    "sum_node_deleted_watch_count": (0, 1), "sum_node_children_watch_count": (0, 1), "ensemble_auth_success": (0, 1),
}
# The differences in docs/monitoring/from-zookeeper.md: an auth packet, two new sessions, and which writes are local.
OWN_RISES = {
    "zookeeper": {"cnt_readlatency": (0, 5), "response_bytes": (0, 610), "cnt_updatelatency": (0, 11),
                  "cnt_local_write_committed_time_ms": (11, 11), "cnt_server_write_committed_time_ms": (0, 0)},
    "zabd": {"cnt_readlatency": (0, 6), "response_bytes": (0, 626), "cnt_updatelatency": (0, 9),
             "cnt_local_write_committed_time_ms": (0, 11), "cnt_server_write_committed_time_ms": (11, 0)},
}
OF_THE_LEADER = {"quorum_size": 2, "learners": 1, "synced_followers": 1, "synced_non_voting_followers": 0,
                 "synced_observers": 0, "pending_syncs": 0, "outstanding_requests": 0, "local_sessions": 0}
SETTINGS = {**DEFAULT_TIMES, "syncLimit": 20, "zabd.silenceMs": 10000, "ensembleAuthName": "ours",
            "authProvider.1": "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider",
            "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}


def load(writer: wire.RawConnection, watcher: wire.RawConnection) -> None:
    writer.call(Op.AUTH, wire.auth("ensemble", b"ours"), wire.XID_AUTH)
    watcher.call(Op.EXISTS, wire.exists("/app", True))
    writer.result(Op.CREATE, wire.create("/app"))
    watcher.result(Op.GET_CHILDREN, wire.get_children("/app", True))
    for number in range(5):
        writer.result(Op.CREATE, wire.create(f"/app/{number}", bytes(10)))
    writer.result(Op.CREATE, wire.create("/app/e", flags=Mode.EPHEMERAL))
    for number in range(3):
        watcher.result(Op.GET_DATA, wire.get_data(f"/app/{number}", True))
    writer.result(Op.SET_DATA, wire.set_data("/app/0", b"0123456789"))
    writer.result(Op.DELETE, wire.delete("/app/1"))


@pytest.mark.parametrize("kind", ["zookeeper", "zabd"])
def test_the_same_load_gives_the_same_values(kind: str, tmp_path: pathlib.Path) -> None:
    with Ensemble(tmp_path, kind, voters=2, config=SETTINGS) as ensemble, contextlib.ExitStack() as stack:
        leader, (follower,) = ensemble.await_roles()
        rises = RISES | OWN_RISES[kind]

        def read() -> list[dict[str, int]]:
            return [{name: int(value) for name, value in re.findall(r"zk_(\w+)\t(\d+)\n", ensemble[n].word("mntr"))}
                    for n in (leader, follower)]

        def differences() -> dict[str, object]:
            after = read()
            found = {name: tuple(now[name] - then[name] for now, then in zip(after, before, strict=True))
                     for name in rises} | {name: after[0][name] for name in OF_THE_LEADER}
            return {name: value for name, value in found.items() if value != (rises | OF_THE_LEADER)[name]}
        eventually(lambda: "learners" in read()[0] and all("non_mtls_local_conn_count" in one for one in read()))
        before = read()
        load(*(stack.enter_context(wire.open_session(ensemble[follower])) for _ in range(2)))
        assert read()[1]["non_mtls_local_conn_count"] - before[1]["non_mtls_local_conn_count"] == 3     # with mntr
        eventually(lambda: not differences(), differences)
