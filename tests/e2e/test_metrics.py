"""/metrics: well-formed by a strict reading of the text format and by promtool, under ZooKeeper's names where it has
them, and it moves with the work that is done."""

import json
import math
import pathlib
import re
import shutil
import subprocess
import time

import pytest

import admin
import harness
import timings
import wire
from ensemble import Ensemble
from exposition import NAME, Metrics, metrics
from secured import Certificates, secure_settings
from waiting import SECONDS, eventually
from wire import Mode, Op

pytestmark = pytest.mark.usefixtures("only_zabd")

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs" / "monitoring"
# promtool's opinion of names that are ZooKeeper's.
ZOOKEEPERS_NAMES = re.compile(r"^(?!zabd_)(\w+_count|stale_sessions_expired|sessionless_connections_expired|"
                              r"connection_rejected|response_bytes|watch_bytes|\w+_time_ms|\w+_queued|"
                              r"ensemble_auth_\w+|dead_watchers_cleared|outstanding_changes_removed) ")


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with admin.admin_server(tmp_path_factory.mktemp("zabd"), config={"4lw.commands.whitelist": "*"}) as running:
        yield running


def work(server, writes):
    with wire.open_session(server.server) as connection:
        for _ in range(writes):
            connection.result(Op.CREATE, wire.create("/work-", b"x" * 10, flags=Mode.SEQUENTIAL))
        connection.result(Op.CLOSE_SESSION)


def test_the_text_is_well_formed(server):
    work(server, 40)
    found = metrics(server)
    assert set(found.types.values()) == {"gauge", "counter", "summary", "histogram"}
    found.check_histogram("zabd_stage_seconds")
    for name in found.types:
        assert name in found._helped


@pytest.mark.full
@pytest.mark.skipif(not shutil.which("promtool"), reason="Debian's package prometheus is not installed")
def test_promtool_is_content(server):
    text = server.http("GET", "/metrics").body
    check = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True)
    complaints = [line for line in check.stderr.decode().splitlines() + check.stdout.decode().splitlines()
                  if line and not ZOOKEEPERS_NAMES.match(line)]
    assert complaints == []
    assert check.returncode in (0, 3)     # 3: it has opinions, all of which are above


def test_zookeepers_names_are_there(server):
    found = metrics(server)
    gauges = ("avg_latency", "min_latency", "max_latency", "znode_count", "outstanding_requests",
              "num_alive_connections",
              "watch_count", "ephemerals_count", "approximate_data_size", "open_file_descriptor_count", "quorum_size",
              "max_file_descriptor_count", "packets_received", "packets_sent", "uptime", "global_sessions")
    for name in gauges[:10]:
        assert found.types[name] == "gauge", name
    assert found.types["fsynctime"] == "summary"
    assert "quorum_size" not in found.types       # a server alone has none, in ZooKeeper neither


def test_metrics_and_mntr_tell_the_same(server):
    word = dict(line[3:].split("\t", 1) for line in server.word("mntr").splitlines())
    found = metrics(server)
    for name in ("znode_count", "watch_count", "ephemerals_count", "approximate_data_size", "global_sessions",
                 "auth_failed_count", "connection_rejected", "stale_sessions_expired", "max_file_descriptor_count"):
        assert found[name] == float(word[name]), name
    assert found["fsynctime_count"] == float(word["cnt_fsynctime"])


def test_counters_move_with_the_work(server):
    before = metrics(server)
    work(server, 200)
    after = metrics(server)
    assert after["znode_count"] - before["znode_count"] == 200
    assert after["zabd_requests_total"] - before["zabd_requests_total"] >= 200
    assert after["zabd_request_seconds_count"] == after["zabd_requests_total"]
    assert after["zabd_epoch_transactions"] - before["zabd_epoch_transactions"] >= 202      # and the session's two ends
    assert after["packets_received"] - before["packets_received"] >= 200
    assert after["zabd_log_sync_seconds_count"] - before["zabd_log_sync_seconds_count"] >= 200      # one after another
    assert after["zabd_log_sync_seconds_sum"] > before["zabd_log_sync_seconds_sum"]
    assert after["fsynctime_sum"] == pytest.approx(1000 * after["zabd_log_sync_seconds_sum"], rel=0.2)
    assert after["process_cpu_seconds_total"] >= before["process_cpu_seconds_total"] > 0
    for stage in ("queue", "prepare", "fsync", "quorum", "apply", "reply"):
        key = "zabd_stage_seconds_count", {"stage": stage}
        assert after[key] > before[key], stage
    fsync = "zabd_stage_seconds_sum", {"stage": "fsync"}
    assert after[fsync] > before[fsync]


def test_stages_and_metrics_count_the_same(server):
    work(server, 50)
    metrics(server)     # asks the io thread, which counts the stages of a write after it has sent the reply
    stages = {one["stage"]: one for one in server.get("/api/v1/stages")[1]["stages"]}
    found = metrics(server)
    assert list(stages) == ["queue", "prepare", "fsync", "quorum", "apply", "reply"]
    for name, one in stages.items():
        assert one["count"] == found["zabd_stage_seconds_count", {"stage": name}]
        assert 0 <= one["p50_us"] <= one["p99_us"] <= one["max_us"]


def test_history_has_a_row_for_each_second(server):
    def busy(history):
        ops = history["columns"].index("ops")
        return sum(1 for row in history["rows"] if row[ops] and row[ops] > 0) >= 2 and len(history["rows"]) >= 3
    for _ in range(3):
        work(server, 20)
        server.await_answer("/api/v1/history", lambda history, n=len(server.get("/api/v1/history")[1]["rows"]):
                            len(history["rows"]) > n)
    history = server.await_answer("/api/v1/history?seconds=60", busy)
    assert history["interval_ms"] == 1000
    assert history["columns"] == ["ops", "latency_avg_ms", "latency_max_ms", "sync_avg_us", "sync_max_us",
                                  "outstanding",
                                  "connections", "nodes", "sessions", "watches", "zxid_rate"]
    column = {name: place for place, name in enumerate(history["columns"])}
    for row in history["rows"]:
        assert len(row) == len(history["columns"])
        if row[column["ops"]]:
            assert row[column["latency_avg_ms"]] <= row[column["latency_max_ms"]]
    nodes = server.get("/commands/monitor")[1]["znode_count"] - 1
    server.await_answer("/api/v1/history", lambda history: history["rows"][-1][column["nodes"]] == nodes)
    last = server.await_answer("/api/v1/history?seconds=2", lambda history: len(history["rows"]) > 1)   # after a gap: 1
    assert len(last["rows"]) == 2
    for wrong in ("0", "-1", "x", ""):
        assert server.get(f"/api/v1/history?seconds={wrong}")[0] == 400


@pytest.mark.timed
def test_seconds_in_which_the_server_stood_still_are_null(tmp_path):
    with admin.admin_server(tmp_path) as server:
        server.await_answer("/api/v1/history", lambda history: history["rows"])
        server.pause()
        stopped = math.ceil(time.time())
        time.sleep(3.5)
        resumed = math.floor(time.time())
        server.resume()
        gap = [None] * len(server.get("/api/v1/history")[1]["columns"])
        history = server.await_answer("/api/v1/history", lambda history:
                                      history["from_ms"] // 1000 + len(history["rows"]) > resumed)
        first = history["from_ms"] // 1000
        assert history["rows"][stopped - first:resumed - first] == [gap] * (resumed - stopped)
        timings.record("seconds without figures after a pause of 3.5 s", history["rows"].count(gap), at_most=4)
        assert history["rows"][0] != gap and history["rows"][-1] != gap


def test_storage_tells_what_is_on_the_disk(server):
    work(server, 10)
    storage = server.get("/api/v1/storage")[1]
    assert storage["data_dir"] == str(server.data_dir)
    log_files = [file for file in (server.data_dir / "zabd" / "log").iterdir() if file.suffix != ".tmp"]
    assert storage["log"]["segments"] == len(log_files) >= 1
    assert storage["log"]["last_zxid"] == server.get("/commands/monitor")[1]["zabd_zxid"]
    assert 0 < storage["log"]["bytes"]
    assert storage["syncs"]["count"] > 0 and 0 < storage["syncs"]["avg_us"] <= storage["syncs"]["max_us"]
    assert 0 < storage["disk"]["free_bytes"] <= storage["disk"]["size_bytes"]
    assert storage["memory"]["resident_bytes"] > 1 << 20
    assert storage["memory"]["approximate_data_bytes"] > 0


def test_the_busiest_paths(server):
    with wire.open_session(server.server) as connection:
        connection.result(Op.CREATE, wire.create("/hot", b"x" * 1000))
        for _ in range(2000):
            connection.send(Op.GET_DATA, wire.get_data("/hot"))
            connection.receive_reply()
        for _ in range(1000):
            connection.result(Op.SET_DATA, wire.set_data("/hot", b"y" * 1000))
        connection.result(Op.CLOSE_SESSION)     # or a later test would count its expiry
    for by in ("reads", "writes", "bytes"):
        top = server.get(f"/api/v1/top?by={by}&limit=1")[1]
        assert top["paths"][0]["path"] == "/hot", by
        assert len(top["paths"]) == 1
    assert server.get("/api/v1/top?by=nonsense")[0] == 400
    assert server.get("/api/v1/top?limit=0")[0] == 400


# --- what is made for ZooKeeper ---

PROVIDER = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"


def test_types_are_those_of_zookeepers_provider(server: admin.WithAdmin) -> None:
    """A counter of its ServerMetrics is a counter, a summary a summary with _sum and _count."""
    found = metrics(server)
    for name in ("commit_count", "proposal_count", "diff_count", "snap_count", "looking_count", "revalidate_count",
                 "connection_request_count", "connection_drop_count", "connection_revalidate_count",
                 "bytes_received_count", "response_bytes", "watch_bytes", "sessionless_connections_expired",
                 "learner_proposal_received_count", "learner_commit_received_count"):
        assert found.types[name] == "counter", name
    for name in ("election_time", "snapshottime", "dbinittime", "readlatency", "updatelatency", "propagation_latency",
                 "quorum_ack_latency", "unavailable_time", "leader_unavailable_time", "follower_sync_time",
                 "observer_sync_time", "startup_txns_loaded", "node_changed_watch_count"):
        assert found.types[name] == "summary", name
        assert found[f"{name}_count"] >= 0 and found[f"{name}_sum"] >= 0


@pytest.mark.parametrize("guard", [None, "acl", "tls"])
def test_namespaces_are_named_only_if_anybody_could_list_them(
        guard: str | None, certificates: Certificates, tmp_path: pathlib.Path) -> None:
    with admin.admin_server(tmp_path, secure_settings(certificates) if guard == "tls" else {}) as server, \
            wire.open_session(server) as link:
        for path in ("/app", "/app/a", "/app/b", '/"odd"', '/"odd"/a'):
            link.result(Op.CREATE, wire.create(path))
        link.call(Op.EXISTS, wire.exists("/missing/a"))
        link.result(Op.SET_ACL, wire.set_acl("/", [(31, "ip", "127.0.0.1")] if guard == "acl" else wire.OPEN_ACL))
        hidden = guard and guard != "tls"       # the plain port beside it lets anybody list them
        assert writes_by_namespace(server) == ({"(other)": 6} if hidden else {"app": 2, "(other)": 4})


def test_namespaces_are_bounded_and_deleted_ones_make_room(tmp_path: pathlib.Path) -> None:
    with admin.admin_server(tmp_path) as server, wire.open_session(server) as link:
        def is_named_after_a_write(name: str) -> bool:
            link.result(Op.SET_DATA, wire.set_data(f"/{name}", b""))
            return name in writes_by_namespace(server)
        link.result(Op.MULTI, wire.multi([(Op.CREATE, wire.create(f"/{n}")) for n in range(65)]))
        link.result(Op.MULTI, wire.multi([(Op.SET_DATA, wire.set_data(f"/{n}", b"")) for n in range(63)]))
        assert is_named_after_a_write("63") and not is_named_after_a_write("64")
        link.result(Op.DELETE, wire.delete("/0"))
        eventually(lambda: is_named_after_a_write("64"))


def writes_by_namespace(server: admin.WithAdmin) -> dict[str, float]:
    return {dict(labels)["key"]: value for (name, labels), value in metrics(server).samples.items()
            if name == "write_per_namespace_count"}


def test_zookeepers_counters_move_with_what_they_count(server: admin.WithAdmin) -> None:
    before = metrics(server)
    work(server, 20)
    with wire.open_session(server.server, timeout_ms=1000 * SECONDS) as dropped:
        dropped.result(Op.CREATE, wire.create("/watched"))
        dropped.result(Op.GET_DATA, wire.get_data("/watched", True))
        dropped.result(Op.SET_DATA, wire.set_data("/watched", b"new"))
    server.word("ruok")
    eventually(lambda: metrics(server)["connection_drop_count"] != before["connection_drop_count"])
    after = metrics(server)

    def rise(name: str) -> float:
        return after[name] - before[name]
    assert rise("connection_drop_count") == 1
    assert rise("connection_request_count") == 2
    assert rise("connection_revalidate_count") == 0
    assert rise("commit_count") == rise("proposal_count") == 25     # with the ends of sessions
    assert rise("updatelatency_count") == 23
    assert rise("readlatency_count") == 1
    assert rise("node_changed_watch_count_sum") == 1
    assert rise("bytes_received_count") > 22 * 30
    assert rise("watch_bytes") > len("/watched")
    server.await_answer("/commands/monitor", lambda told: told["cnt_snapshottime"] > before["snapshottime_count"])


def test_the_providers_port_serves_metrics_and_nothing_else(tmp_path):
    port = harness.free_port()
    config = {"metricsProvider.className": PROVIDER,
              "metricsProvider.httpPort": str(port), "metricsProvider.httpHost": harness.HOST}
    with harness.zabd(tmp_path, config=config):
        answer = admin.http(port, "GET", "/metrics", token=None)
        assert answer.status == 200
        assert Metrics(answer.text)["znode_count"] >= 5
        for path in ("/", "/commands", "/api/v1/tree", "/api/v1/ensemble"):
            assert admin.http(port, "GET", path, token=None).status == 404, path


def test_members_tell_of_the_ensemble(tmp_path):
    ensemble = Ensemble(tmp_path, voters=3)
    ports = {number: harness.free_port() for number in ensemble.members}
    for number, port in ports.items():
        ensemble[number].write_config(**admin.admin_config(port))
    with ensemble:
        leader = ensemble.await_all_in()
        eventually(lambda: ensemble.figures(leader)["zk_synced_followers"] == "2", ensemble.logs)
        for number, port in ports.items():
            found = Metrics(admin.http(port, "GET", "/metrics").text)
            assert found["quorum_size"] == 3
            assert found["zabd_serving"] == 1
            assert found["zabd_server_state", {"state": "leader"}] == (number == leader)
            assert found["zabd_elections_total"] >= 1
            assert ("synced_followers" in found.types) == (number == leader)
        found = Metrics(admin.http(ports[leader], "GET", "/metrics").text)
        assert found["synced_followers"] == found["diff_count"] + found["snap_count"] == 2
        assert found["election_time_count"] >= 1 and found["pending_syncs"] == 0
        assert found["leader_unavailable_time_count"] == 1


# --- what docs/monitoring offers to copy ---


@pytest.mark.full
@pytest.mark.skipif(not shutil.which("promtool"), reason="Debian's package prometheus is not installed")
def test_promtool_takes_the_alert_rules_and_the_configuration():
    for kind, file in (("rules", "alerts.yml"), ("config", "prometheus.yml")):
        check = subprocess.run(["promtool", "check", kind, file], cwd=DOCS, capture_output=True, text=True)
        assert check.returncode == 0, check.stdout + check.stderr


def test_rules_and_dashboard_ask_for_metrics_that_exist(tmp_path):
    ensemble = Ensemble(tmp_path, voters=3)
    ports = {number: harness.free_port() for number in ensemble.members}
    for number, port in ports.items():
        ensemble[number].write_config(**admin.admin_config(port), **{"zabd.archive.directory": tmp_path})
    with ensemble:
        found = Metrics(admin.http(ports[ensemble.await_all_in()], "GET", "/metrics").text)   # the leader tells most
    names = {name for name, _ in found.samples} | {"up"}
    expressions = re.findall(r"expr: (?:>-)?(.*(?:\n {10}.*)*)", (DOCS / "alerts.yml").read_text())
    dashboard = json.loads((DOCS / "grafana.json").read_text())
    expressions += [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", ())]
    assert len(expressions) > 20
    for expression in expressions:
        bare = re.sub(r"\{[^}]*\}|\[[^]]*\]|offset \w+|\b(?:by|without|on|ignoring) *\([^)]*\)", "", expression)
        used = set(re.findall(rf"\b({NAME})\b(?! *\()", bare)) - {"and", "or", "unless", "bool", "by", "without"}
        used = {name for name in used if not re.fullmatch(r"\d.*|e\d*", name)}
        assert used and used <= names, (expression, used - names)
