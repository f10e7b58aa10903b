"""The Helm chart in a cluster: Kubernetes' own API server, controllers and scheduler, with processes as pods."""

import itertools
import json
import pathlib
import socket
import ssl
from collections.abc import Iterator

import pytest

import wire
from certificates import Authority
from control_plane import CHART, Kubernetes, control_plane
from pods import Member, clients_at_work
from waiting import SECONDS

pytestmark = pytest.mark.usefixtures("only_zabd")

QUICK = ("--set", "minReadySeconds=1")
EVERY_VALUE = {
    "replicas": 5, "image": {"repository": "registry.example:5000/zabd", "tag": "1", "pullPolicy": "Always"},
    "config": {"audit.enable": True}, "storage": {"size": "1Gi", "className": "fast", "logSize": "2Gi"},
    "tls": {"secretName": "certificates", "clientAuth": "none"},
    "observers": 2, "logFormat": "json", "sasl": {"secretName": "logins", "required": True, "members": "require"},
    "archive": {"volume": {"nfs": {"server": "files.example", "path": "/zabd"}}, "command": "cp %p /archive/copies",
                "secretName": "store"},
    "restore": {"command": "cp /backups/* .", "secretName": "store", "zxid": "0x10", "history": "0123456789abcdef"},
    "service": {"type": "LoadBalancer", "annotations": {"example/scheme": "internal"}},
    "networkPolicy": {"clientsFrom": [{"podSelector": {"matchLabels": {"app": "shop"}}}]},
    "pod": {"nodeSelector": {"disk": "fast"}, "tolerations": [{"key": "zabd", "operator": "Exists"}],
            "priorityClassName": "high", "imagePullSecrets": [{"name": "registry"}]},
    "podLabels": {"team": 7}, "podAnnotations": {"sidecar.istio.io/inject": False},
    "extraEnv": [{"name": "ZOO_TICK_TIME", "value": 1000}], "extraEnvFrom": [{"secretRef": {"name": "more"}}],
    "extraVolumes": [{"name": "more", "emptyDir": {}}], "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
    "initContainers": [{"name": "first", "image": "first"}], "sidecars": [{"name": "agent", "image": "agent"}],
    "podSecurityContext": {"runAsNonRoot": True}, "securityContext": {"readOnlyRootFilesystem": False},
    "updateStrategy": {"type": "OnDelete"},
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Kubernetes]:
    """With the chart installed. Each test leaves three members that serve."""
    with control_plane(tmp_path_factory.mktemp("cluster")) as kubernetes:
        kubernetes.run("helm", "install", "zabd", CHART, *QUICK)
        kubernetes.await_rollout("zabd")
        yield kubernetes


@pytest.fixture(scope="module")
def trust(cluster: Kubernetes, tmp_path_factory: pytest.TempPathFactory) -> ssl.SSLContext:
    """Of a client that the secret `certificates` lets in."""
    directory = tmp_path_factory.mktemp("certificates")
    authority = Authority(directory, "authority")
    own = authority.issue("zabd", hosts=["*.zabd-members.default.svc"])
    cluster.run("kubectl", "create", "secret", "generic", "certificates", f"--from-file=tls.crt={own.certificate}",
                f"--from-file=tls.key={own.key}", f"--from-file=ca.crt={authority.certificate}")
    context = ssl.create_default_context(cafile=str(authority.certificate))
    context.load_cert_chain(authority.issue("app").pem)
    return context


@pytest.fixture
def clients(cluster: Kubernetes, seed: int) -> Iterator[None]:
    """Work on three members during the test, and are judged."""
    with clients_at_work([member(cluster, number) for number in range(3)], [], seed):
        yield


def member(cluster: Kubernetes, number: int) -> Member:
    return Member(lambda: cluster.pods["default", f"zabd-{number}"])


def name_of(number: int) -> str:
    return f"zabd-{number}.zabd-members.default.svc"


def upgrade(cluster: Kubernetes, *arguments: str) -> None:
    cluster.run("helm", "upgrade", "zabd", CHART, *QUICK, *arguments)


def node_of(cluster: Kubernetes, pod: str) -> str:
    return str(cluster.get(f"/api/v1/namespaces/default/pods/{pod}")["spec"]["nodeName"])


def test_the_api_server_takes_every_value(cluster: Kubernetes, tmp_path: pathlib.Path) -> None:
    values = tmp_path / "values.json"
    values.write_text(json.dumps(EVERY_VALUE))
    cluster.run("kubectl", "create", "priorityclass", "high")
    cluster.run("helm", "install", "other", CHART, "--values", values, "--dry-run=server")
    cluster.run("helm", "template", "other", CHART, "--values", values, "--is-upgrade", "--output-dir",
                tmp_path / "made")
    cluster.run("kubectl", "apply", "--dry-run=server", "--recursive", "--filename", tmp_path / "made")


def test_members_are_on_different_nodes(cluster: Kubernetes) -> None:
    assert len({node_of(cluster, f"zabd-{number}") for number in range(3)}) == 3


@pytest.mark.timed
def test_an_upgrade_that_brings_tls_does_not_disturb_clients(cluster: Kubernetes, trust: ssl.SSLContext,
                                                             clients: None) -> None:
    upgrade(cluster, "--set", "tls.secretName=certificates,tls.allowPlaintext=true")
    cluster.await_rollout("zabd")
    for number in range(3):
        with wire.RawConnection(member(cluster, number).host, 2281, SECONDS) as connection:
            connection.socket = trust.wrap_socket(connection.socket, server_hostname=name_of(number))
            assert connection.connect().timeout_ms > 0


@pytest.mark.timed
def test_members_begin_to_use_tls_without_a_pause(cluster: Kubernetes, trust: ssl.SSLContext, clients: None) -> None:
    for step in ("accept", "prefer", "require"):
        upgrade(cluster, "--set", f"tls.secretName=certificates,tls.allowPlaintext=true,tls.members={step}")
        cluster.await_rollout("zabd")
    for number, port in itertools.product(range(3), (2888, 3888)):
        with socket.create_connection((member(cluster, number).host, port), timeout=SECONDS) as connection:
            trust.wrap_socket(connection, server_hostname=name_of(number)).close()


@pytest.mark.timed
def test_drained_nodes_lose_their_members_one_after_the_other(cluster: Kubernetes, clients: None) -> None:
    first, second = node_of(cluster, "zabd-1"), node_of(cluster, "zabd-2")
    cluster.run("kubectl", "drain", first)
    with pytest.raises(AssertionError, match="would violate the pod's disruption budget"):
        cluster.run("kubectl", "drain", second, "--timeout", "1s")
    cluster.await_rollout("zabd")
    assert node_of(cluster, "zabd-1") != first
    cluster.run("kubectl", "uncordon", first, second)
