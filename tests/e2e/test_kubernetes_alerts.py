"""Each rule of docs/monitoring/alerts.yml, played by promtool: with the metrics of the chart's pods, and the labels
that each way of finding them gives."""

import collections
import itertools
import pathlib
import re
import shutil
import urllib.request
from collections.abc import Iterator
from typing import Any

import pytest
import yaml  # type: ignore[import]

import harness
import namespaces
import pods
from control_plane import need, render
from stateful_sets import StatefulSet
from waiting import eventually

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

ALERTS = pods.REPOSITORY / "docs" / "monitoring" / "alerts.yml"
RULES = {rule["alert"]: rule["expr"] for group in yaml.safe_load(ALERTS.read_text())["groups"]
         for rule in group["rules"]}
VALUES = {"observers": 1, "archive": {"command": "true %p"}, "metrics": {"serviceMonitor": {"enabled": True}},
          "config": {"zabd.silenceMs": 10000}}
MINUTES = 16        # the longest that a rule waits, and one

# What is wrong with the leader, as promtool writes series: a value, and its rise in each minute.
FAULTS = {
    "ZabdDown": {"up": "0+0"},
    "ZabdNotServing": {"zabd_serving": "0+0"},
    "ZabdNoLeader": {'zabd_server_state{state="leader"}': "0+0"},
    "ZabdFollowerMissing": {"quorum_size": "5+0", "synced_followers": "3+0"},
    "ZabdOneFailureFromStanding": {"synced_followers": "1+0"},
    "ZabdElectionsOften": {"zabd_elections_total": "1+1"},
    "ZabdDiskFull": {"zabd_disk_full": "1+0"},
    "ZabdWritesRefused": {"zabd_writes_refused_total": "0+1"},
    "ZabdDiskFillsUp": {'zabd_warnings{kind="disk_space"}': "1+0"},
    "ZabdDiskStalled": {"zabd_log_sync_running_seconds": "6+0"},
    "ZabdFileHangs": {'zabd_warnings{kind="hang"}': "1+0"},
    "ZabdDiskSlow": {"zabd_log_sync_seconds_sum": "0+2", "zabd_log_sync_seconds_count": "0+10"},
    "ZabdMemoryShort": {'zabd_warnings{kind="memory"}': "1+0"},
    "ZabdMemoryFull": {'zabd_limit_hits_total{limit="memory"}': "0+1"},
    "ZabdClientAtLimit": {'zabd_limit_hits_total{limit="requests"}': "0+1"},
    "ZabdSequenceCounterRunsOut": {'zabd_warnings{kind="sequence"}': "1+0"},
    "ZabdLatencyHigh": {"zabd_request_seconds_sum": "0+2", "zabd_request_seconds_count": "0+10"},
    "ZabdRequestsQueue": {"outstanding_requests": "600+0"},
    "ZabdConnectionsRejected": {"connection_rejected": "0+1"},
    "ZabdSessionsExpire": {"stale_sessions_expired": "0+100"},
    "ZabdDescriptorsRunOut": {"process_open_fds": "900+0", "process_max_fds": "1024+0"},
    "ZabdDigestMismatch": {"digest_mismatches_count": "0+1"},
    "ZabdAuditRecordsDropped": {"zabd_audit_records_dropped_total": "0+1"},
    "ZabdArchiveLags": {'zabd_warnings{kind="archive"}': "1+0"},
    "ZabdChildListLong": {'zabd_warnings{kind="child_list"}': "1+0"},
    "ZabdCertificateExpires": {'zabd_warnings{kind="certificate"}': "1+0"},
    "ZabdCredentialExpires": {'zabd_warnings{kind="credential"}': "1+0"},
    "ZabdPortNotListening": {'zabd_warnings{kind="port"}': "1+0"},
    "ZabdMembersDiffer": {'zabd_warnings{kind="members"}': "1+0"},
    "ZabdRecoveryUnfinished": {'zabd_warnings{kind="history"}': "1+0"},
    "ZabdCannotRestart": {'zabd_warnings{kind="restart"}': "1+0"},
    "ZabdTakesNoWrites": {'zabd_write_refusal{reason="stalled"}': "1+0"},
    "ZabdArchiveHasGap": {"zabd_archive_gaps_total": "1+0"},
    "ZabdDataDamaged": {"zabd_data_damaged": "1+0"},
    "ZabdRepairedItself": {"zabd_repairs_total": "0+1"},
}
FIRES_TOO = {"ZabdOneFailureFromStanding": ["ZabdFollowerMissing"]}

Labels = dict[str, str]
Series = dict[str, str]     # by the name with its own labels


def by_service_monitor(made: pods.Manifests, pod: str, template: dict[str, Any], namespace: str) -> Labels:
    """As the Prometheus operator writes its configuration: the job is the service, and relabelings come last."""
    monitor = made["ServiceMonitor", "zabd"]["spec"]
    [endpoint] = monitor["endpoints"]
    [service] = [name for (kind, name), one in made.items() if kind == "Service" and
                 monitor["selector"]["matchLabels"].items() <= one["metadata"]["labels"].items() and
                 one["spec"]["selector"].items() <= template["labels"].items() and
                 {"name": endpoint["port"], "port": 7000} in one["spec"]["ports"]]
    labels = {"job": service, "namespace": namespace, "service": service, "pod": pod, "container": "zabd",
              "endpoint": endpoint["port"]}
    for rule in endpoint.get("relabelings", ()):
        assert rule.keys() == {"action", "targetLabel", "replacement"} and rule["action"] == "replace"
        labels[rule["targetLabel"]] = rule["replacement"]
    return labels


def by_annotations(made: pods.Manifests, pod: str, template: dict[str, Any], namespace: str) -> Labels:
    """As the job kubernetes-pods of the Helm chart of Prometheus, which copies the labels of the pod."""
    assert template["annotations"] == {"prometheus.io/scrape": "true", "prometheus.io/port": "7000"}
    copied = {re.sub(r"\W", "_", name): value for name, value in template["labels"].items()}
    return {"job": "kubernetes-pods", "namespace": namespace, "pod": pod, **copied}


def by_the_offered_file(made: pods.Manifests, pod: str, template: dict[str, Any], namespace: str) -> Labels:
    [job] = yaml.safe_load(ALERTS.with_name("prometheus.yml").read_text())["scrape_configs"]
    return {"job": job["job_name"], **dict.fromkeys(job["static_configs"][0]["labels"], namespace)}


WAYS = {"monitored": by_service_monitor, "annotated": by_annotations, "listed": by_the_offered_file}


def scrape(pod: pods.Pod) -> Series:
    """Those that a rule names, as if they had stayed the same. The disk of the tests may be nearly full."""
    named = set(re.findall(r"\w+", " ".join(RULES.values())))
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{pod.address}:7000/metrics") as got:
        samples = dict(line.rsplit(" ", 1) for line in got.read().decode().splitlines() if not line.startswith("#"))
    assert 'zabd_warnings{kind="disk_space"}' in samples
    samples |= {"up": "1", 'zabd_warnings{kind="disk_space"}': "0"}
    return {name: f"{float(value):f}+0" for name, value in samples.items() if name.partition("{")[0] in named}


class Scraped:
    """Three voters and an observer that are well."""

    def __init__(self, made: pods.Manifests, series: dict[str, Series], leader: str) -> None:
        self._made, self._series, self.leader = made, series, leader

    def inputs(self, way, namespace: str, faults: dict[str, Series]) -> Iterator[dict[str, str]]:
        for pod, series in self._series.items():
            template = self._made["StatefulSet", pod.rpartition("-")[0]]["spec"]["template"]["metadata"]
            labels = {**way(self._made, pod, template, namespace), "instance": f"{pod}.{namespace}:7000"}
            fault = faults.get(pod, {})
            assert fault.keys() <= series.keys(), "the pod does not export it"
            yield from inputs(fault if "up" in fault else series | fault, labels)


def inputs(series: Series, labels: Labels) -> Iterator[dict[str, str]]:
    for name, values in series.items():
        metric, _, own = name.rstrip("}").partition("{")
        written = ",".join([*(f'{key}="{value}"' for key, value in labels.items()), own])
        yield {"series": f"{metric}{{{written}}}", "values": f"{values}x{MINUTES}"}


def case(series, *firing: tuple[str, str]) -> dict[str, Any]:
    """Exactly these alerts fire in the end, each for this instance."""
    return {"interval": "1m", "input_series": list(series), "promql_expr_test": [{
        "expr": 'count by (alertname, instance) (ALERTS{alertstate="firing"})', "eval_time": f"{MINUTES}m",
        "exp_samples": [{"labels": f'{{alertname="{name}"{instance and ",instance=" + repr(instance)}}}',
                         "value": count} for (name, instance), count in collections.Counter(firing).items()]}]}


def play(directory: pathlib.Path, cases: dict[str, dict[str, Any]]) -> None:
    tests = [{"name": name, **one} for name, one in cases.items()]
    file = directory / "tests.yml"
    file.write_text(yaml.dump({"rule_files": [str(ALERTS)], "evaluation_interval": "1m", "tests": tests},
                              Dumper=yaml.CSafeDumper))
    harness.run("promtool", "test", "rules", str(file))


@pytest.fixture(scope="module")
def scraped(tmp_path_factory: pytest.TempPathFactory) -> Scraped:
    need("helm")
    if not shutil.which("promtool") or not namespaces.available():
        pytest.skip("needs Debian's package prometheus, root and ip")
    directory, made = tmp_path_factory.mktemp("alerts"), pods.manifests(render(VALUES))
    with pods.cluster(directory / "cluster", cache_seconds=0) as network:
        voters, observers = (StatefulSet(network, directory, name=name, manifests=made)
                             for name in ("zabd", "zabd-observer"))
        for members in (voters, observers):
            members.create(*members.numbers)
        eventually(lambda: all(pod.serves() for pod in network.pods), voters.logs)
        return Scraped(made, {pod.name: scrape(pod) for pod in network.pods}, f"zabd-{voters.leader()}")


def test_each_alert_fires_for_its_fault_and_for_no_other(scraped: Scraped, tmp_path: pathlib.Path) -> None:
    """Each way finds the same release in a namespace of its own."""
    def everywhere(pod: str, fault: Series) -> list[dict[str, str]]:
        return [one for namespace, way in WAYS.items() for one in scraped.inputs(way, namespace, {pod: fault})]

    def fire(pod: str, *names: str) -> list[tuple[str, str]]:
        return [(name, f"{pod}.{namespace}:7000") for name in names for namespace in WAYS]
    assert {*FAULTS, "ZabdSeveralLeaders"} == RULES.keys()
    cases = {"all is well": case(everywhere(scraped.leader, {})),
             "an observer is down": case(everywhere("zabd-observer-0", FAULTS["ZabdDown"]),
                                         *fire("zabd-observer-0", "ZabdDown"))}
    cases["two lead"] = case(everywhere("zabd-observer-0", {'zabd_server_state{state="leader"}': "1+0"}),
                             *[("ZabdSeveralLeaders", "")] * len(WAYS))
    for name, fault in FAULTS.items():
        series = everywhere(scraped.leader, fault)
        firing = fire(scraped.leader, *{name, *FIRES_TOO.get(name, ())} - {"ZabdNoLeader"})
        if name in ("ZabdDown", "ZabdNoLeader"):
            firing += [("ZabdNoLeader", "")] * len(WAYS)
            for namespace, way in WAYS.items():     # releases of the same name that have a leader
                series += scraped.inputs(way, f"beside-{namespace}", {})
        cases[name] = case(series, *firing)
    play(tmp_path, cases)


def test_no_alert_fires_for_other_programs(scraped: Scraped, tmp_path: pathlib.Path) -> None:
    """They have the same faults, as far as the metrics' names are not zabd's own: a ZooKeeper server has them all."""
    foreign = ({"job": "node", "instance": f"{scraped.leader}.shop:7000"},
               {"job": "kubernetes-pods", "instance": "zk:7000", "namespace": "shop",
                "app_kubernetes_io_name": "zookeeper"})
    cases = {}
    for name, fault in FAULTS.items():
        series = {"quorum_size": "3+0", "synced_followers": "2+0", **fault}
        if not any(metric.startswith("zabd_") for metric in fault):
            cases[name] = case(itertools.chain(scraped.inputs(by_service_monitor, "shop", {}),
                                               *(inputs(series, labels) for labels in foreign)))
    play(tmp_path, cases)
