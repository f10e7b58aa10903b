"""Every metric is measured: a mover, which is a test here, does something to a server that changes its value.

@moves names the samples that must change. A keyword gives the exact rise from the first reading to the last.
"""

import collections
import contextlib
import pathlib
import re
import shutil
import socket
from collections.abc import Callable, Iterator
from typing import Any

import pytest

import harness
import namespaces
import wire
from admin import WithAdmin, admin_server
from admin_ensemble import AdminEnsemble
from backups import archiving, create, metric, session
from bad_disks import BadDiskEnsemble
from changing import ChangingEnsemble, as_observer, new_line
from ensemble import WORDS
from exposition import metrics
from http_sessions import getting
from mixed import ZABD, needs_java
from secured import Certificates, context, secure_port, secure_session, secure_settings
from sequence_counters import END, near_the_end
from small_disk import SmallDisk
from test_io_uring import kernel_allows_io_uring
from test_log_unread import LINES_WAITING_MAX, log_lines, unread_server
from test_self_repair import SCRUBBING, give_another_tree, rot
from waiting import SECONDS, eventually
from wire import Err, Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

OF_THE_BUILD = {"version", "zabd_version", "zabd_info"}
MOVERS: dict[str, dict[str, float | None]] = {}


def moves(names: str = "", **rises: float) -> Callable[[Any], Any]:
    def register(test: Any) -> Any:
        MOVERS[test.__name__] = {**dict.fromkeys(names.split()), **rises}
        return test
    return register


def reading(server: Any) -> dict[tuple[str, Any], Any]:
    """By name and labels: /metrics, and what only the flat form has. Fails for a metric without a mover."""
    if not isinstance(server, WithAdmin):
        return {(name, ()): value for name, value in re.findall(r"zk_(\w+)\t(.*)", server.word("mntr"))}
    flat = {name: value for name, value in server.get("/commands/monitor")[1].items()
            if name not in ("command", "error")}
    found = metrics(server)
    moved = OF_THE_BUILD.union(*MOVERS.values())
    for name, kind in found.types.items():
        samples = {f"{name}_count", f"{name}_sum"} if kind in ("summary", "histogram") else {name}
        assert moved & {*samples, name.removesuffix("_total")}, f"{name} has no mover"
    return {**{(name, ()): value for name, value in flat.items()}, **found.samples}


class Meter:
    def __init__(self, expected: dict[str, float | None]) -> None:
        self.expected = expected
        self.unchecked = False
        self._values: dict[tuple[str, Any], list[Any]] = collections.defaultdict(list)

    def read(self, server: Any) -> dict[str, Any]:
        self.unchecked = True
        now = reading(server)
        for key, value in now.items():
            self._values[key].append(value)
        return {name: value for (name, _), value in now.items()}

    def await_moved(self, server: Any, work: Callable[[], object] = str) -> None:
        """`work` is repeated, for metrics that take samples."""
        def all_moved() -> bool:
            work()
            self.read(server)
            return not self._unmoved()
        eventually(all_moved, self._unmoved)
        self.unchecked = False

    def _unmoved(self) -> dict[str, object]:
        left: dict[str, object] = {}
        for name, rise in self.expected.items():
            series = [values for key, values in self._values.items() if key[0] == name]
            if not any(len(set(one)) > 1 and (rise is None or one[-1] - one[0] == rise) for one in series):
                left[name] = [(one[0], one[-1]) for one in series]
        return left


@pytest.fixture
def meter(request: pytest.FixtureRequest) -> Iterator[Meter]:
    made = Meter(MOVERS[request.node.name])
    yield made
    assert not made.unchecked, "a mover ends with await_moved()"


@pytest.fixture
def start(tmp_path: pathlib.Path, meter: Meter) -> Iterator[Callable[..., WithAdmin]]:
    """Starts a standalone server with these settings, and takes the first reading."""
    with contextlib.ExitStack() as stack:
        def started(config: dict[str, Any] | None = None, **more: Any) -> WithAdmin:
            server = stack.enter_context(admin_server(tmp_path, {**WORDS, **(config or {})}, **more))
            meter.read(server)
            return server
        yield started


class Members(AdminEnsemble, BadDiskEnsemble):
    pass


class ChangingMembers(AdminEnsemble, ChangingEnsemble):
    pass


def send_together(link: wire.RawConnection, *requests: tuple[Op, bytes]) -> None:
    link.send_bytes(b"".join(wire.frame(wire.header(xid, op) + body) for xid, (op, body) in enumerate(requests, 1000)))


def touch(server: Any) -> None:
    with session(server) as link:
        link.result(Op.SET_DATA, wire.set_data("/", b"x"))


def test_no_metric_lacks_a_mover(tmp_path):
    """On a leader that has every optional metric. A line of mntr is a metric of /metrics, or has its own mover."""
    with AdminEnsemble(tmp_path, voters=2, config=archiving(tmp_path / "archive")) as ensemble:
        ensemble.await_follower_count(1)
        leader = ensemble.admin(ensemble.await_leader())
        reading(leader)
        found, known = metrics(leader), OF_THE_BUILD.union(*MOVERS.values())
        for name, labels in found.samples:
            values = [value for _, value in labels]
            known.add("_".join([name.removesuffix("_total"), *values]))
            if name.endswith("_sum"):
                known |= {"_".join([part, *values, name[:-4]]) for part in ("avg", "min", "max", "cnt", "sum")}
        assert {name for name, _ in reading(leader.server)} - known == set()


# --- clients ---


@moves("""packets_received packets_sent uptime bytes_received_count response_bytes last_client_response_size
    min_client_response_size max_client_response_size zabd_zxid zabd_digest zabd_tree_memory_bytes zabd_requests_total
    zabd_audit_records_total process_cpu_seconds_total read_per_namespace_sum write_per_namespace_sum
    fsynctime_sum zabd_log_sync_seconds_sum zabd_log_sync_max_seconds sync_processor_queue_size_sum""",
       znode_count=2, ephemerals_count=1, approximate_data_size=9, global_sessions=1, connection_request_count=1,
       proposal_count=3, commit_count=3, zabd_epoch_transactions=3, prep_processor_request_queued=2,
       prep_processor_queue_time_ms_count=2, outstanding_changes_queued=4, outstanding_changes_removed=4,
       sync_processor_request_queued=3, sync_processor_batch_size_sum=3,
       request_commit_queued=3, commit_commit_proc_req_queued_sum=3, write_commit_proc_issued_sum=3,
       local_write_committed_time_ms_count=3)
def test_requests(start, meter):
    server = start({"audit.enable": "true"})
    with wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create("/a", b"12345"))
        link.result(Op.CREATE, wire.create("/e", flags=Mode.EPHEMERAL))
        link.result(Op.GET_CHILDREN, wire.get_children("/"))
        meter.await_moved(server)


@moves("""prep_process_time_sum close_session_prep_time_sum write_batch_time_in_commit_processor_sum
    write_final_proc_time_ms_sum read_final_proc_time_ms_sum zabd_stage_seconds_sum""")
def test_sampled_requests(start, meter):
    server = start()

    def work() -> None:
        for reads in range(8):      # so that any kind of request may be the sixteenth
            with session(server) as link:
                for _ in range(reads + 1):
                    link.result(Op.EXISTS, wire.exists("/"))
        touch(server)
    meter.await_moved(server, work)


@moves("zabd_write_window_bytes")
def test_large_writes(start, meter):
    server = start()
    with session(server) as link:
        meter.await_moved(server, lambda: link.result(Op.SET_DATA, wire.set_data("/", bytes(1_000_000))))


@moves("watch_count watch_bytes zabd_watch_memory_bytes", node_created_watch_count_sum=1,
       node_changed_watch_count_sum=2, node_deleted_watch_count_sum=3, node_children_watch_count_sum=4,
       dead_watchers_queued=1, dead_watchers_cleared=1, dead_watchers_cleaner_latency_count=1, connection_drop_count=4)
def test_watches(start, meter):
    server = start()
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(wire.open_session(server)) for _ in range(4)]
        for link in links:
            link.result(Op.GET_CHILDREN, wire.get_children("/", True))
        writes = (Op.CREATE, wire.create("/a")), (Op.SET_DATA, wire.set_data("/a", b"")), (Op.DELETE, wire.delete("/a"))
        for watchers, write in enumerate(writes, 1):
            for link in links[:watchers]:
                link.call(Op.EXISTS, wire.exists("/a", True))
            links[0].result(*write)
        links[0].call(Op.EXISTS, wire.exists("/never", True))
        assert meter.read(server)["watch_count"] == 1
    meter.await_moved(server)


@moves("num_alive_connections open_file_descriptor_count process_open_fds connection_rejected",
       connection_drop_probability=1)
def test_too_many_connections(start, meter):
    server = start(maxCnxns=10)
    with contextlib.ExitStack() as stack:
        meter.await_moved(server, lambda: [stack.enter_context(wire.RawConnection(server.host, server.port))
                                           for _ in range(11)])


@moves("sessionless_connections_expired stale_sessions_expired server_write_committed_time_ms_count")
def test_silent_clients(start, meter):
    server = start({"nio.sessionlessCnxnTimeout": 1000}, tickTime=50)

    def abandon_a_session() -> None:
        with contextlib.suppress(wire.ConnectionClosed):      # at a stall, by the short timeouts
            wire.open_session(server, timeout_ms=100).close()
    with wire.RawConnection(server.host, server.port):
        meter.await_moved(server, abandon_a_session)


@moves(ensemble_auth_success=1, ensemble_auth_fail=2, ensemble_auth_skip=3, auth_failed_count=4)
def test_logins(start, meter):
    server = start({"authProvider.1": "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider"},
                   ensembleAuthName="ours")
    for times, login in enumerate([("ensemble", b"ours"), ("ensemble", b"other"), ("ensemble", b""), ("no", b"")], 1):
        for _ in range(times):
            with wire.open_session(server) as link, contextlib.suppress(wire.ConnectionClosed):
                link.call(Op.AUTH, wire.auth(*login), wire.XID_AUTH)
    meter.await_moved(server)


@moves(outstanding_tls_handshake=1, non_mtls_local_conn_count=2)
def test_clients_with_and_without_tls(start, meter, certificates: Certificates):
    server = start({**secure_settings(certificates), "nio.sessionlessCnxnTimeout": str(1000 * SECONDS)})
    assert server.http("POST", "/api/v1/tree/by-http", body={}).status == 201
    with secure_session(server, context(certificates, certificates.app)), wire.open_session(server), \
            wire.open_session(server), socket.create_connection((server.host, secure_port(server))):
        meter.await_moved(server)


@moves(zabd_tls_full_handshakes_total=1, zabd_tls_resumed_handshakes_total=2)
def test_clients_that_resume_tls(start, meter, certificates: Certificates):
    server, tls = start(secure_settings(certificates)), context(certificates, certificates.app)
    with secure_session(server, tls) as first:
        for _ in range(2):
            secure_session(server, tls, ticket=first.socket.session).close()
    meter.await_moved(server)


@moves(non_mtls_remote_conn_count=1)
def test_a_remote_client(meter, tmp_path):
    if not namespaces.available():
        pytest.skip("no network namespaces here: needs root and ip")
    with namespaces.namespace(), admin_server(tmp_path, clientPortAddress="0.0.0.0") as server:
        harness.run("ip", "address", "add", "10.77.0.1/32", "dev", "lo")
        meter.read(server)
        with wire.RawConnection("10.77.0.1", server.port) as link:
            link.connect()
            meter.await_moved(server)
        assert server.get("/commands/stats")[1]["server_stats"]["non_mtlsremote_conn_count"] == 1


# --- the process and its files ---


@moves("""max_file_descriptor_count process_max_fds zabd_memory_max_bytes zabd_tree_memory_max_bytes
    zabd_certificate_expiry_timestamp_seconds zabd_crl_expiry_timestamp_seconds""")
def test_other_settings(start, meter, certificates: Certificates, tmp_path):
    ca, trusted = certificates.authority, tmp_path / "trusted.pem"
    trusted.write_bytes(ca.certificate.read_bytes() + ca.revocation_list())
    server = start(secure_settings(certificates, **{"ssl.trustStore.location": str(trusted)}))
    trusted.write_bytes(ca.certificate.read_bytes() + ca.revocation_list(days=20))
    renewed = certificates.authority.issue("renewed", hosts=["localhost"], days=20)
    server.write_config(**{"zabd.memoryMaxMiB": 199, "ssl.keyStore.location": renewed.pem})
    server.use_limits("--nofile=999")
    server.restart()
    meter.await_moved(server)


@moves("zabd_io_threads zabd_io_thread_transfers_total")
def test_io_threads_are_turned_on(start, meter):
    server = start({"zabd.ioThreads": 0})
    server.write_config(**{"zabd.ioThreads": 2, "zabd.ioBatchMin": 1})
    server.restart()
    meter.await_moved(server)


@moves(zabd_io_uring=-1)
def test_io_uring_is_turned_off(start, meter):
    if not kernel_allows_io_uring():
        pytest.skip("the kernel allows no io_uring")
    server = start()
    server.write_config(**{"zabd.ioUring": "false"})
    server.restart()
    meter.await_moved(server)


@moves("""zabd_memory_used_bytes zabd_memory_fragmented_bytes process_resident_memory_bytes zabd_log_bytes
    zabd_longest_turn_seconds zabd_longest_turn_cpu_us dbinittime_sum startup_snap_load_time_sum
    startup_txns_load_time_sum startup_txns_loaded_sum zabd_checkpoint_bytes zabd_checkpoint_written_timestamp_seconds
    snapshottime_count""")
def test_a_tree_grows_and_is_loaded(start, meter):
    server = start()

    def grow_and_restart() -> None:
        with session(server) as link:
            link.result(Op.MULTI, wire.multi([(Op.CREATE, wire.create("/n", bytes(30), flags=Mode.SEQUENTIAL))] * 9000))
        meter.read(server)
        server.kill()
        server.start()
        touch(server)
        eventually(lambda: meter.read(server)["snapshottime_count"])
    server.write_config(**{"zabd.checkpoint.ageMs": 100})
    meter.await_moved(server, grow_and_restart)


@moves(zabd_socket_buffer_bytes=0)
def test_unread_replies_count_until_their_client_leaves(start, meter):
    server = start()
    with wire.open_session(server) as link:
        link.result(Op.CREATE, wire.create("/large", bytes(200_000)))
        link.send_many(Op.GET_DATA, wire.get_data("/large"), 100)
        eventually(lambda: meter.read(server)["zabd_socket_buffer_bytes"] > 200_000)
    meter.await_moved(server)


@moves("zabd_sequence_used_ratio zabd_sequence_counter_used_percent", zabd_limit_hits_total=1)
def test_a_sequence_counter_runs_out(meter, tmp_path):
    with near_the_end(admin_server(tmp_path), "/queue") as server, session(server) as link:
        meter.read(server)
        assert link.call(Op.CREATE, wire.create("/queue/n", flags=Mode.SEQUENTIAL)).err != Err.OK
        link.result(Op.DELETE, wire.delete("/queue"))
        meter.await_moved(server)


@moves("""zabd_disk_size_bytes zabd_disk_free_bytes zabd_disk_full zabd_writes_refused_total
    zabd_audit_records_dropped_total zabd_write_refusal zabd_warnings""")
def test_a_small_disk_fills_up(start, meter, tmp_path):
    if not SmallDisk.available(tmp_path / "trial"):
        pytest.skip("cannot mount a file system")
    start()
    with SmallDisk(tmp_path / "disk", 24) as disk, \
            admin_server(tmp_path / "small", {"audit.enable": "true"}, dataDir=tmp_path / "disk/data") as server, \
            wire.open_session(server) as link:
        disk.fill()

        def write() -> None:
            for size in (500_000, 20_000, 0):
                link.call(Op.CREATE, wire.create("/" + "n" * (3000 if size else 1), bytes(size), flags=Mode.SEQUENTIAL))
        meter.await_moved(server, write)


@moves("zabd_scrubs_total", zabd_data_damaged=1)
def test_a_file_is_damaged(start, meter):
    server = start({**SCRUBBING, "zabd.scrub.repair": "false"})
    rot(server, "zabd/log/*1.log")
    meter.await_moved(server)


@moves("""zabd_archive_lag_seconds zabd_archive_failures_total zabd_archive_base_timestamp_seconds
    zabd_archive_gaps_total""")
def test_the_archive_is_away(start, meter, tmp_path):
    archive = tmp_path / "archive"
    server = start({**archiving(archive, backlogMaxMiB=1), "zabd.log.retainMiB": 0})
    eventually((server.data_dir / "zabd/archive-position").exists)
    archive.rename(tmp_path / "away")
    create(server, "/a", "/b", "/c", data=bytes(900_000))
    server.stop()
    shutil.rmtree(server.data_dir / "zabd/stable", ignore_errors=True)      # it would keep the log too
    server.start()
    eventually(lambda: metric(server, "zabd_archive_failures_total") > 3)
    meter.read(server)
    eventually(lambda: not (server.data_dir / "zabd/log/0000000000000001.log").exists())
    (tmp_path / "away").rename(archive)
    meter.await_moved(server)


@moves("zabd_http_connections zabd_http_waiting_requests")
def test_a_long_poll_waits(meter, tmp_path):
    with admin_server(tmp_path) as server:
        meter.read(server)
        with getting(server, "raw/flag?after=absent"):
            meter.await_moved(server)


@moves("zabd_server_log_lines_dropped")
def test_nobody_reads_the_log(meter, tmp_path):
    with unread_server(tmp_path) as server:
        meter.read(server)
        log_lines(server, LINES_WAITING_MAX + 500)
        meter.await_moved(server)


# --- ensembles ---


@moves("""avg_latency max_latency min_latency zabd_request_seconds_sum readlatency_sum updatelatency_sum
    outstanding_requests pending_syncs zabd_log_sync_running_seconds zabd_log_slow_syncs_total zabd_lag_seconds
    quorum_ack_latency_sum propagation_latency_sum ack_latency_sum learner_handler_qp_size_sum
    proposal_ack_creation_latency_sum sync_processor_queue_flush_time_ms_sum read_commitproc_time_ms_sum
    prep_processor_queue_size_sum prep_processor_queue_time_ms_sum last_proposal_size min_proposal_size
    max_proposal_size leader_uptime read_commit_proc_req_queued_sum write_commit_proc_req_queued_sum
    requests_in_session_queue_sum pending_session_queue_size_sum session_queues_drained_sum
    reads_issued_from_session_queue_sum""", reads_after_write_in_session_queue_sum=2)
def test_requests_wait_for_the_disks(meter, tmp_path):
    with Members(tmp_path, voters=2, config={"fsync.warningthresholdms": 20, "zabd.silenceMs": 0}) as ensemble:
        leader = ensemble.admin(ensemble.await_leader())
        [follower] = ensemble.others(ensemble.await_leader())
        meter.read(leader)
        with wire.open_session(leader) as link:
            leader.word("srst")
            for number in ensemble.members:
                ensemble.spoil_disk(number, "hung")
            ensemble.pause(follower)
            # The first write fills the window, so the second one is held.
            write, read = (Op.SET_DATA, wire.set_data("/", bytes(300_000))), (Op.EXISTS, wire.exists("/"))
            send_together(link, write, read, read, (Op.SYNC, wire.sync("/")), write)
            eventually(lambda: meter.read(leader)["pending_syncs"])
            ensemble.resume(follower)
            eventually(lambda: meter.read(leader)["zabd_log_sync_running_seconds"] > 0.2)
            eventually(lambda: meter.read(leader)["zabd_lag_seconds"])
            ensemble.mend_disks()
            meter.await_moved(leader)


@moves("""server_state zabd_server_state peer_state zabd_serving epoch zabd_epoch leader_id looking_count
    election_time_count unavailable_time_sum leader_unavailable_time_count follower_sync_time_count
    last_election_time zabd_last_election_seconds learner_proposal_received_count learner_commit_received_count
    proposal_latency_count commit_propagation_latency_count diff_count zabd_members_agreeing zabd_elections_total""")
def test_a_member_follows_and_then_leads(meter, tmp_path):
    ensemble = AdminEnsemble(tmp_path, voters=2)
    with contextlib.ExitStack() as stack:
        stack.callback(ensemble.kill_all)
        member = ensemble.admin(1)
        ensemble[1].write_config(**{"zabd.leaderPriority": 1})
        ensemble.launch(1)
        eventually(lambda: harness.listens(member.pid, member.admin_port))
        meter.read(member)
        for priority, mode in ((2, "follower"), (0, "leader")):
            ensemble.kill(2)
            ensemble[2].write_config(**{"zabd.leaderPriority": priority})
            ensemble.launch(2)
            ensemble.await_mode(1, mode)
            touch(member)
            meter.read(member)
        meter.await_moved(member)


@moves("""learners followers synced_followers synced_observers synced_non_voting_followers snap_count revalidate_count
    connection_revalidate_count quorum_size""")
def test_members_come_and_go(meter, tmp_path):
    def learners() -> list[float]:
        now = meter.read(leader)
        return [now[name] for name in ("learners", "followers", "synced_followers", "synced_non_voting_followers",
                                       "synced_observers")]
    ensemble = ChangingMembers(tmp_path, {1: ZABD})
    near_the_end(ensemble[1])       # data that the log does not have
    with ensemble:
        leader = ensemble.admin(1)
        assert learners() == [0, 0, 0, 0, 0]
        line = ensemble.newcomer(2)
        assert learners() == [0, 0, 0, 0, 0]
        assert ensemble.reconfig(joining=",".join([line, new_line(3), new_line(4)])) == Err.NEW_CONFIG_NO_QUORUM
        eventually(lambda: learners() == [1, 1, 0, 1, 0], learners)
        ensemble.zabctl("members", "add", as_observer(line))
        eventually(lambda: learners() == [1, 0, 0, 0, 1], learners)
        with wire.open_session(leader) as link:
            wire.open_session(ensemble[2], session_id=link.session.session_id, password=link.session.password).close()
        meter.read(ensemble.admin(2))
        ensemble.zabctl("members", "add", line)
        eventually(lambda: learners() == [1, 1, 1, 0, 0], learners)
        meter.await_moved(leader)


@moves("observer_sync_time_count")
def test_an_observer_joins_again(meter, tmp_path):
    with AdminEnsemble(tmp_path, voters=2, observers=1) as ensemble:
        meter.read(ensemble.admin(3))
        ensemble.kill(1, 2)
        ensemble.launch(1, 2)
        meter.await_moved(ensemble.admin(3))


@moves(local_sessions=1)
def test_a_read_only_session(meter, tmp_path):
    with AdminEnsemble(tmp_path, voters=2, config={"readonlymode.enabled": "true"}) as ensemble:
        leader, (follower,) = ensemble.await_roles()
        touch(ensemble[follower])
        meter.read(ensemble.admin(follower))
        ensemble.kill(leader)
        ensemble.await_mode(follower, "read-only")
        with wire.open_session(ensemble[follower], read_only=True):
            meter.await_moved(ensemble.admin(follower))


@moves("zabd_members_differing zabd_repairs_total")
def test_a_member_has_another_tree(meter, tmp_path):
    ensemble = AdminEnsemble(tmp_path, config={"zabd.scrub.repair": "false"})
    give_another_tree(ensemble, tmp_path)
    with ensemble:
        eventually(lambda: metric(ensemble.admin(3), "zabd_members_differing"))
        meter.read(ensemble.admin(3))
        ensemble.kill(3)
        ensemble[3].write_config(**{"zabd.scrub.repair": "true"})
        ensemble.launch(3)
        ensemble[3].await_in_log("3 differed")
        ensemble.await_all_in()
        meter.await_moved(ensemble.admin(3))


@needs_java
@moves("zabd_digests_compared_total digest_mismatches_count")
def test_a_zookeeper_leader_has_another_tree(meter, tmp_path):
    with AdminEnsemble(tmp_path, voters=2) as ensemble:
        touch(ensemble[1])
        zxid = ensemble.zxid(1)
        ensemble.kill_all()
        ensemble.become(2, "zookeeper")
        near_the_end(ensemble[2], "/theirs", left=END, zxid=zxid)
        ensemble.start()
        meter.read(ensemble.admin(1))
        touch(ensemble[1])
        meter.await_moved(ensemble.admin(1))
