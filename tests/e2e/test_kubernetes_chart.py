"""The Helm chart without a cluster: what it makes, and what it refuses."""

import re
from typing import Any

import pytest
import yaml  # type: ignore[import]

import harness
import pods
from control_plane import CHART, PROGRAMS, need, render

pytestmark = pytest.mark.full

REPOSITORY = pods.REPOSITORY


@pytest.fixture(autouse=True)
def programs() -> None:
    need("helm", "kustomize")


def test_the_plain_manifests_are_what_the_chart_makes() -> None:
    assert pods.MANIFESTS.read_text() == render({}), \
        "run: helm template zabd deploy/kubernetes/helm/zabd > deploy/kubernetes/zabd.yaml"


def test_kustomize_takes_them() -> None:
    built = harness.run(str(PROGRAMS / "kustomize"), "build", str(pods.MANIFESTS.parent))
    kinds = {document["kind"] for document in yaml.safe_load_all(built)}
    assert kinds == {kind for kind, _ in pods.manifests()}


def test_the_chart_has_the_version_of_the_project() -> None:
    harness.run(str(PROGRAMS / "helm"), "lint", "--strict", str(CHART))
    version = re.search(r"^project\(zabd VERSION (\S+)", (REPOSITORY / "CMakeLists.txt").read_text(), re.MULTILINE)
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert version and chart["version"] == chart["appVersion"] == version[1]


def test_keys_of_zoo_cfg_are_passed_on_as_they_are_written() -> None:
    values = {"maxClientCnxns": 10000000, "extendedTypesEnabled": True, "4lw.commands.whitelist": "*"}
    made = {m["kind"]: m for m in yaml.safe_load_all(render({"config": values})) if m}
    variables = {one["name"]: one.get("value") for one in
                 made["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]["env"]}
    lines = variables["ZOO_CFG_EXTRA"].split()
    assert {"maxClientCnxns=10000000", "extendedTypesEnabled=true", "4lw.commands.whitelist=*"} < set(lines)


@pytest.mark.parametrize("tls, plaintext", [
    ({}, True), ({"secretName": "own"}, False), ({"secretName": "own", "allowPlaintext": True}, True)])
def test_tls_closes_the_plaintext_port(tls: dict[str, Any], plaintext: bool) -> None:
    made = pods.manifests(render({"tls": tls, "observers": 1}))
    for name in ("zabd", "zabd-members", "zabd-observers"):
        assert (2181 in [port["port"] for port in made["Service", name]["spec"]["ports"]]) == plaintext
    rules = made["NetworkPolicy", "zabd"]["spec"]["ingress"]
    assert any({"port": "client"} in rule.get("ports", ()) for rule in rules) == plaintext


def test_the_usual_values_reach_voters_and_observers() -> None:
    volume = {"name": "more", "persistentVolumeClaim": {"claimName": "shared"}}
    mount = {"name": "more", "mountPath": "/more"}
    agent, first = {"name": "agent", "image": "agent"}, {"name": "first", "image": "first"}
    checks = '{"zk": {"instances": [{"host": "%%host%%"}]}}\n'
    made = pods.manifests(render({
        "observers": 1, "podLabels": {"team": 1234567, "app.kubernetes.io/name": "other"},
        "podAnnotations": {"ad.datadoghq.com/zabd.checks": checks, "prometheus.io/scrape": False},
        "extraVolumes": [volume], "extraVolumeMounts": [mount], "sidecars": [agent], "initContainers": [first],
        "extraEnv": [{"name": "ZOO_TICK_TIME", "value": 1000}]}, "--is-upgrade"))
    for name in ("zabd", "zabd-observer"):
        metadata, spec = (made["StatefulSet", name]["spec"]["template"][part] for part in ("metadata", "spec"))
        assert {"team": "1234567", "app.kubernetes.io/name": name}.items() < metadata["labels"].items()
        assert metadata["annotations"] == {"ad.datadoghq.com/zabd.checks": checks, "prometheus.io/scrape": "false",
                                           "prometheus.io/port": "7000"}
        server, sidecar = spec["containers"]
        assert (sidecar, spec["initContainers"], spec["volumes"]) == (agent, [first], [volume])
        assert mount in server["volumeMounts"] and {"name": "ZOO_TICK_TIME", "value": "1000"} in server["env"]
    check = made["Pod", "zabd-check"]["spec"]       # it must end, and must not wait for the members' claim
    assert len(check["containers"]) == 1 and {"name": "more", "emptyDir": {}} in check["volumes"]


def test_null_clears_a_value() -> None:
    assert render(dict.fromkeys(("config", "pod", "extraEnv")), "--is-upgrade") == render({}, "--is-upgrade")


def test_values_that_the_first_chart_lacked_may_be_missing() -> None:
    """As in a release that has been upgraded with --reuse-values ever since."""
    first = {"replicas", "minReadySeconds", "image", "config", "storage", "resources", "tls", "service", "metrics",
             "networkPolicy", "pod"}
    later = yaml.safe_load((CHART / "values.yaml").read_text()).keys() - first
    assert render(dict.fromkeys(later), "--is-upgrade") == render({}, "--is-upgrade")


def test_no_ids_are_set_on_openshift() -> None:
    text = render({}, "--is-upgrade", "--api-versions", "security.openshift.io/v1")
    assert "runAsNonRoot: true" in text and not re.search("(runAsUser|runAsGroup|fsGroup):", text)


def test_the_service_monitor_finds_the_metrics() -> None:
    text = render({"metrics": {"serviceMonitor": {"enabled": True, "labels": {"release": "prometheus"}}}})
    made = {(m["kind"], m["metadata"]["name"]): m for m in yaml.safe_load_all(text) if m}
    monitor = made["ServiceMonitor", "zabd"]
    assert monitor["metadata"]["labels"]["release"] == "prometheus"
    wanted = monitor["spec"]["selector"]["matchLabels"].items()
    services = [manifest["spec"] for (kind, _), manifest in made.items()
                if kind == "Service" and wanted <= manifest["metadata"]["labels"].items()]
    assert len(services) == 1
    assert monitor["spec"]["endpoints"][0]["port"] in {port["name"] for port in services[0]["ports"]}


def test_the_network_policy_lets_observers_reach_voters_and_nobody_else() -> None:
    made = pods.manifests(render({"observers": 1}, "--is-upgrade"))
    policy = made["NetworkPolicy", "zabd"]["spec"]
    labels = {name: manifest["spec"].get("template", manifest)["metadata"]["labels"]
              for (kind, name), manifest in made.items() if kind in ("StatefulSet", "Pod")}

    def selected(selector: dict[str, Any]) -> set[str]:
        return {name for name, own in labels.items() if selector["matchLabels"].items() <= own.items() and
                all(own[one["key"]] in one["values"] for one in selector.get("matchExpressions", ()))}
    assert set(labels) == {"zabd", "zabd-observer", "zabd-check"}
    assert selected(policy["podSelector"]) == {"zabd", "zabd-observer"}
    assert selected(policy["ingress"][0]["from"][0]["podSelector"]) == {"zabd", "zabd-observer"}
    assert selected(made["PodDisruptionBudget", "zabd"]["spec"]["selector"]) == {"zabd"}
    assert "from" not in policy["ingress"][-1] and {"port": "admin"} in policy["ingress"][-1]["ports"]  # for the check


@pytest.mark.parametrize("values, complaint", [
    ({"replicas": 0}, "at '/replicas': minimum"),
    ({"replicas": None}, "missing property 'replicas'"),
    ({"storage": {"size": None}}, "missing property 'size'"),
    ({"replica": 3}, "additional properties 'replica' not allowed"),
    ({"image": "zabd:1"}, "at '/image': got string, want object"),
    ({"config": {"clientPort": 2182}}, "invalid propertyName 'clientPort'"),
    ({"config": {"server.1": "a:2888:3888"}}, "invalid propertyName 'server.1'"),
    ({"config": {"audit.enable": "true false"}}, "'true false' does not match"),
    ({"storage": {"size": "10 GB"}}, "at '/storage/size'"),
    ({"observers": -1}, "at '/observers': minimum"),
    ({"extraEnv": [{"name": "ZOO_SERVERS"}]}, "at '/extraEnv/0/name'"),
    ({"extraVolumes": [{"name": "data"}]}, "at '/extraVolumes/0/name'"),
    ({"logFormat": "xml"}, "at '/logFormat'"),
    ({"sasl": {"required": True}}, "at '/sasl/secretName'"),
    ({"sasl": {"members": "require"}}, "at '/sasl/secretName'"),
    ({"archive": {"volume": {"claimName": "archive"}}}, "at '/archive/volume/claimName'"),
    ({"restore": {"command": "true", "at": "10m"}}, "at '/restore/at'"),
    ({"restore": {"command": "true", "at": "2026-11-23T14:55Z", "zxid": "0x1"}}, "at '/restore/zxid'"),
    ({"restore": {"command": "true", "volume": {"nfs": {}}}}, "at '/restore/command'"),
    ({"restore": {"bucket": "s3://b", "command": "true"}}, "at '/restore/command'"),
    ({"archive": {"bucket": "backups"}}, "at '/archive/bucket'"),
    ({"restore": {"zxid": "0x1"}}, "at '/restore/zxid'"),
])
def test_wrong_values_are_refused_by_name(values: dict[str, Any], complaint: str) -> None:
    with pytest.raises(AssertionError, match=re.escape(complaint)):
        render(values)
