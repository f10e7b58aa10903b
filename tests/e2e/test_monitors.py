"""Each monitor that the manual names works from another machine, with exactly the settings that the manual gives.

Prometheus is the real program. For Zabbix and collectd, the tests send their requests and look for their fields.
"""

import contextlib
import json
import pathlib
import re
import shutil
import socket
import subprocess
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

import pytest

import admin
import harness
import manual
import namespaces
import wire
from networks import own_network
from sources import ROOT
from waiting import SECONDS, eventually

DOCS = ROOT / "docs" / "monitoring"
ZABBIX = "monitoring/from-zookeeper.md#zabbix"
MONITOR, STRANGER = "10.0.0.7", "10.0.0.8"      # the manual lists only the first

# From src/zookeeper.c of collectd.
COLLECTD_FIELDS = set("""avg_latency min_latency max_latency packets_received packets_sent num_alive_connections
    outstanding_requests znode_count watch_count ephemerals_count open_file_descriptor_count max_file_descriptor_count
    approximate_data_size""".split())
COLLECTD_LEADER_FIELDS = set("""followers synced_followers pending_syncs last_proposal_size min_proposal_size
    max_proposal_size""".split())
# From templates/app/zookeeper_http of Zabbix.
ZABBIX_FIELDS = COLLECTD_FIELDS | set("""uptime commit_count diff_count snap_count looking_count global_sessions
    local_sessions connection_drop_count connection_rejected connection_revalidate_count revalidate_count
    bytes_received_count avg_election_time cnt_election_time avg_fsynctime cnt_fsynctime avg_snapshottime
    cnt_snapshottime""".split())
ZABBIX_LEADER_FIELDS = set("""pending_syncs quorum_size synced_followers synced_non_voting_followers synced_observers
    learners""".split())
ZABBIX_CLIENT_FIELDS = set("""avg_latency min_latency max_latency packets_sent packets_received
    outstanding_requests""".split())
# The alert rules of ZooKeeper's monitoring guide, but for the one about Java's heap.
ZOOKEEPERS_RULES = (
    "znode_count > 1000000", "num_alive_connections > 50", "approximate_data_size /1024 /1024 > 1 * 1024",
    "watch_count > 10000", "increase(election_time_count[5m]) > 0", "open_file_descriptor_count > 300",
    "rate(fsynctime_sum[1m]) > 100", "rate(snapshottime_sum[5m]) > 100", "avg_latency > 100")


def name_of(number):
    return f"zk{number}.example.org"


def settings_of(link):
    [block] = manual.blocks(link, "ini")
    return dict(line.split("=", 1) for line in block.splitlines())


@contextlib.contextmanager
def machines(directory, settings):
    """Three members, each in its own network. This thread is on a fourth machine."""
    defaults = dict.fromkeys(("4lw.commands.whitelist", "admin.enableServer"))
    with own_network(), namespaces.NamespaceEnsemble(directory / "members", config=defaults | settings) as ensemble:
        for address in (MONITOR, STRANGER):
            namespaces.ip("address", "add", f"{address}/32", "dev", "lo")
        yield ensemble


def zabbix_get(number, path, host_of=name_of, source=MONITOR):
    headers = {"Host": f"{host_of(number)}:8080", "Accept": "*/*"}
    return admin.http(8080, "GET", path, headers, token=None, host=namespaces.host(number), source=source)


def numbers_in(fields):
    return {name for name, value in fields.items() if isinstance(value, (int, float))}


@pytest.mark.parametrize("host_of", (name_of, namespaces.host))
def test_zabbix_gets_all_items_of_its_template(only_zabd, tmp_path, host_of):
    def command(number, name):
        answer = zabbix_get(number, f"/commands/{name}", host_of)
        assert answer.status == 200, answer
        return answer.json()

    with machines(tmp_path, settings_of(ZABBIX)) as ensemble:
        for number, role in ensemble.modes().items():
            monitor = command(number, "monitor")
            assert monitor["server_state"] == role and re.match(r"[0-9.]+", monitor["version"])
            assert ZABBIX_FIELDS <= numbers_in(monitor)
            assert role != "leader" or ZABBIX_LEADER_FIELDS <= numbers_in(monitor)
            with wire.open_session(ensemble[number]):
                clients = command(number, "connections")
            [client] = clients["connections"] + clients["secure_connections"]
            assert client["remote_socket_address"].split(":")[0] == namespaces.router(number)
            assert ZABBIX_CLIENT_FIELDS <= numbers_in(client)


def test_the_settings_for_zabbix_open_no_nodes_and_admit_no_other_machine(only_zabd, tmp_path):
    with machines(tmp_path, settings_of(ZABBIX)):
        for path in ("/api/v1/tree", "/commands/dump", "/commands/stat_reset", "/commands/snapshot"):
            assert zabbix_get(1, path).status in (401, 403), path
        assert zabbix_get(1, "/commands/monitor", source=STRANGER).status in (401, 403)
        assert zabbix_get(1, "/commands/monitor", lambda _: "other.example.org").status == 421


def test_collectd_finds_its_fields_in_the_bytes_that_it_reads(only_zabd, tmp_path):
    with machines(tmp_path, settings_of("monitoring/from-zookeeper.md#collectd")) as ensemble:
        for number, role in ensemble.modes().items():
            member = ensemble[number]
            with socket.create_connection((member.host, member.port), SECONDS, (MONITOR, 0)) as link:
                link.sendall(b"mntr\r\n")
                text = link.makefile("rb").read(4096).decode()
            fields = set(re.findall(r"^zk_(\w+)\t-?[\d.]+\n", text, re.MULTILINE))
            assert COLLECTD_FIELDS <= fields
            assert role != "leader" or COLLECTD_LEADER_FIELDS <= fields


@pytest.mark.full
@pytest.mark.skipif(not shutil.which("prometheus"), reason="Debian's package prometheus is not installed")
@pytest.mark.parametrize("section", ("prometheus-metrics", "scrape-with-a-token"))
def test_prometheus_scrapes_all_members_for_the_alerts_and_the_dashboard(only_zabd, tmp_path, section):
    settings = settings_of(f"monitoring.md#{section}")
    job = (DOCS / "prometheus.yml").read_text().replace("_interval: 15s", "_interval: 1s")
    if section == "scrape-with-a-token":
        token = tmp_path / "token"
        token.touch(0o600)
        token.write_text(f"{admin.READER}\n")
        settings = {key: value.replace("/etc/zabd/reader-token", str(token)) for key, value in settings.items()}
        job = job.replace(":7000", ":8080").replace("    # ", "    ")
        job = job.replace("/etc/prometheus/zabd-reader-token", str(token))
    (tmp_path / "prometheus.yml").write_text(job)
    shutil.copy(DOCS / "alerts.yml", tmp_path)
    with machines(tmp_path, settings), prometheus(tmp_path) as ask:
        def seen(expression):
            return len(ask("query", query=expression)["result"])
        eventually(lambda: seen("up == 1") == 3, lambda: ask("targets"))
        for rule in ZOOKEEPERS_RULES:
            eventually(lambda told=rule.split(" > ")[0]: seen(told) == 3, lambda: rule)
        groups = ask("rules")["groups"]
        assert groups and {one["health"] for group in groups for one in group["rules"]} <= {"ok", "unknown"}, groups
        for panel in json.loads((DOCS / "grafana.json").read_text())["panels"]:
            for target in panel.get("targets", ()):
                query = re.sub(r"\$__\w+", "1m", target["expr"]).replace("$ensemble", "main").replace("$instance", ".*")
                if not re.search("zabd_archive|certificate", query):        # these members have neither
                    eventually(lambda: seen(query), lambda: query)


@contextlib.contextmanager
def prometheus(directory: pathlib.Path) -> Iterator[Callable[..., Any]]:
    """On loopback, with the files in `directory`: a function of its API's calls that gives their data."""
    (directory / "hosts").write_text("".join(f"{namespaces.host(n)} {name_of(n)}\n" for n in (1, 2, 3)))
    own_hosts = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', f"{directory}/hosts"]
    port = harness.free_port()
    with open(directory / "prometheus.log", "wb") as log:
        process = subprocess.Popen(
            [*own_hosts, "prometheus", f"--config.file={directory}/prometheus.yml",
             f"--storage.tsdb.path={directory}/tsdb", f"--web.listen-address={harness.HOST}:{port}"],
            stdout=log, stderr=log)

    def ask(call: str, **parameters: str) -> Any:
        answer = admin.http(port, "GET", f"/api/v1/{call}?{urllib.parse.urlencode(parameters)}", token=None)
        assert answer.status == 200, answer
        return answer.json()["data"]
    try:
        eventually(lambda: process.poll() is not None or harness.listens(process.pid, port),
                   lambda: "it does not start")
        assert process.poll() is None, (directory / "prometheus.log").read_text()
        eventually(lambda: admin.http(port, "GET", "/-/ready", token=None).status == 200, lambda: "it is not ready")
        yield ask
    finally:
        process.kill()
        process.wait()
