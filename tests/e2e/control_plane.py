"""A Kubernetes cluster without containers: the real API server, controllers and scheduler, and nodes whose pods are
processes (pods.py).

    with control_plane(directory) as kubernetes:        # in a network of this thread's own
        kubernetes.run("helm", "install", "zabd", chart, "--wait")
        pod = kubernetes.pods["default", "zabd-0"]

The programs come from conda-forge; scripts/setup installs them where micromamba is there. The name server knows the
services, and the pods that the real controller has put into headless ones. There is no kube-proxy, so the addresses
of other services do not work.
"""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any

import pytest

import harness
import namespaces
import pods
from pods import Network, Pod
from waiting import SECONDS, eventually

PROGRAMS = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "zabd/kubernetes/bin"
CHART = pods.REPOSITORY / "deploy" / "kubernetes" / "helm" / "zabd"
START_SECONDS = 120
TOKEN = "token-of-the-tests"
API_PORT = 6443
CONTROLLERS = ("statefulset-controller", "disruption-controller", "endpointslice-controller",
               "persistentvolume-binder-controller", "node-lifecycle-controller", "garbage-collector-controller",
               "persistentvolumeclaim-protection-controller")
NODES = 3
VOLUMES = 200
KUBECONFIG = {
    "apiVersion": "v1", "kind": "Config", "current-context": "tests",
    "clusters": [{"name": "tests",
                  "cluster": {"server": f"https://127.0.0.1:{API_PORT}", "insecure-skip-tls-verify": True}}],
    "users": [{"name": "tests", "user": {"token": TOKEN}}],
    "contexts": [{"name": "tests", "context": {"cluster": "tests", "user": "tests"}}],
}


def need(*programs: str) -> None:
    """Skips the test where they are missing."""
    for program in programs:
        if not (PROGRAMS / program).exists():
            pytest.skip(f"no {program}: install micromamba and run scripts/setup")


def render(values: dict[str, Any], *arguments: str, release: str = "zabd") -> str:
    """What the chart makes of these values, without a cluster."""
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump(values, file)
        file.flush()
        return harness.run(str(PROGRAMS / "helm"), "template", release, str(CHART), "--values", file.name, *arguments)


class Refused(Exception):
    """By the API server. Two of its clients may want to change the same object, or one that is just gone."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status} {text}")
        self.passes = status in (404, 409)


class Kubernetes:
    """`pods`: what runs, by namespace and name."""

    def __init__(self, network: Network, directory: pathlib.Path) -> None:
        self.pods: dict[tuple[str, str], Pod] = {}
        self.network = network
        self._directory = directory
        self._uids: dict[str, Pod] = {}
        self._names: dict[str, list[str]] = {}
        self._processes: list[subprocess.Popen[bytes]] = []
        self._stopping = threading.Event()
        self._nodes = threading.Thread(target=self._run_nodes, daemon=True)
        self._api = http.client.HTTPSConnection("127.0.0.1", API_PORT, timeout=SECONDS,
                                                context=ssl._create_unverified_context())
        self._api_lock = threading.Lock()
        directory.mkdir()

    # --- for tests ---

    def run(self, program: str, *arguments: object, timeout: float = 120) -> str:
        """Of kubectl, helm and kustomize."""
        assert self._nodes.is_alive()
        assert [one.args for one in self._processes if one.poll() is not None] == []
        environment = {**os.environ, "KUBECONFIG": str(self._directory / "kubeconfig"), "HOME": str(self._directory)}
        return harness.run(str(PROGRAMS / program), *map(str, arguments), timeout=timeout, env=environment)

    def get(self, path: str) -> Any:
        return self._ask("GET", path)

    def await_rollout(self, name: str, timeout: float = 120) -> None:
        """Until all pods of the StatefulSet are as its newest version says, and ready."""
        path = f"/apis/apps/v1/namespaces/default/statefulsets/{name}"

        def is_rolled_out() -> bool:
            time.sleep(0.2)     # the API server is slow
            found = self.get(path)
            status, wanted = found["status"], found["spec"]["replicas"]
            counts = {status.get(f"{kind}Replicas", 0) for kind in ("updated", "ready", "available")}
            counts.add(status["replicas"])
            return status.get("observedGeneration") == found["metadata"]["generation"] and counts == {wanted}
        eventually(is_rolled_out, lambda: f"{self.get(path)['status']}\n{self.logs()}", timeout)

    def logs(self) -> str:
        return "\n".join(f"--- {name}:\n{pod.log_text()[-3000:]}" for (_, name), pod in self.pods.items())

    # --- the cluster ---

    def start(self, max_unavailable: bool) -> None:
        (self._directory / "kubeconfig").write_text(json.dumps(KUBECONFIG))
        (self._directory / "tokens").write_text(f"{TOKEN},tests,1,system:masters\n")
        gate = f"MaxUnavailableStatefulSet={max_unavailable}"
        key = self._directory / "key"
        harness.run("openssl", "genrsa", "-out", str(key), "2048")
        self._launch("etcd", "--data-dir", self._directory / "etcd", "--unsafe-no-fsync")
        self._launch("kube-apiserver", "--etcd-servers", "http://127.0.0.1:2379", "--bind-address", "127.0.0.1",
                     "--advertise-address", "127.0.0.1", "--secure-port", API_PORT,
                     "--cert-dir", self._directory / "certificates", "--service-cluster-ip-range", "10.97.0.0/16",
                     "--service-account-issuer", "https://127.0.0.1", "--service-account-key-file", key,
                     "--service-account-signing-key-file", key, "--token-auth-file", self._directory / "tokens",
                     "--authorization-mode", "RBAC", "--disable-admission-plugins", "ServiceAccount",
                     "--feature-gates", f"{gate},WatchList=false")      # which needs a newer etcd
        self._await_api()
        kubeconfig = self._directory / "kubeconfig"
        self._launch("kube-controller-manager", "--kubeconfig", kubeconfig, "--leader-elect=false",
                     "--controllers", ",".join(CONTROLLERS), "--node-monitor-grace-period", "24h",
                     "--feature-gates", gate)
        self._launch("kube-scheduler", "--kubeconfig", kubeconfig, "--leader-elect=false")
        for number in range(NODES):
            self._add_node(f"node-{number}")
        self._ask("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"})
        for number in range(VOLUMES):
            self._add_volume(f"volume-{number}")
        self._nodes.start()

    def close(self) -> None:
        self._stopping.set()
        if self._nodes.is_alive():
            self._nodes.join()
        self._api.close()
        for process in reversed(self._processes):
            process.kill()
            process.wait()

    def _launch(self, program: str, *arguments: object) -> None:
        with open(self._directory / f"{program}.log", "wb") as log:
            self._processes.append(subprocess.Popen([str(PROGRAMS / program), *map(str, arguments)], stdout=log,
                                                    stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT))

    def _await_api(self) -> None:
        """The controller manager ends if the API server is not healthy within 10 s."""
        def answers() -> bool:
            with contextlib.suppress(OSError, http.client.HTTPException, Refused):
                self._request("GET", "/healthz")
                self.get("/api/v1/namespaces/default")
                return True
            return False
        eventually(answers, lambda: (self._directory / "kube-apiserver.log").read_text()[-3000:], START_SECONDS)

    def _ask(self, method: str, path: str, body: Any = None, kind: str = "application/json") -> Any:
        return json.loads(self._request(method, path, body, kind))

    def _request(self, method: str, path: str, body: Any = None, kind: str = "application/json") -> bytes:
        with self._api_lock, contextlib.ExitStack() as on_error:
            connection = on_error.enter_context(contextlib.closing(self._api))      # the next request opens it again
            headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": kind}
            connection.request(method, path, json.dumps(body) if body is not None else None, headers)
            answer = connection.getresponse()
            text = answer.read()
            if answer.status >= 300:
                raise Refused(answer.status, f"{method} {path}: {text.decode()}")
            on_error.pop_all()
        return text

    def _set_status(self, path: str, status: dict[str, Any]) -> None:
        self._ask("PATCH", f"{path}/status", {"status": status}, "application/strategic-merge-patch+json")

    # --- nodes ---

    def _add_node(self, name: str) -> None:
        labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": f"zone-of-{name}"}
        self._ask("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}})
        self._set_status(f"/api/v1/nodes/{name}", {
            "allocatable": {"cpu": "8", "memory": "16Gi", "pods": "110"},
            "capacity": {"cpu": "8", "memory": "16Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": "True"}]})

    def _add_volume(self, name: str) -> None:
        self._ask("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
            "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce", "ReadWriteMany"],
            "storageClassName": "local", "hostPath": {"path": str(self._directory / name)}}})

    def _run_nodes(self) -> None:
        while not self._stopping.wait(0.25):
            try:
                self._run_pods()
                self._publish(self._published_names())
            except Refused as refused:
                if not refused.passes:
                    raise

    def _run_pods(self) -> None:
        """What the kubelets do."""
        for manifest in self.get("/api/v1/pods")["items"]:
            metadata = manifest["metadata"]
            uid, deleted = metadata["uid"], "deletionTimestamp" in metadata
            if uid not in self._uids and "nodeName" in manifest["spec"] and not deleted:
                self._start_pod(uid, manifest)
            pod = self._uids.get(uid)
            if deleted and (not pod or pod.gone):
                self._ask("DELETE", self._path(manifest), {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
            elif pod and deleted and not pod.deleted:
                pod.deleted = True
                threading.Thread(target=pod.delete, args=(metadata["deletionGracePeriodSeconds"],)).start()
            elif pod and not pod.deleted:
                self._report(pod, manifest)

    def _start_pod(self, uid: str, manifest: dict[str, Any]) -> None:
        """Not while a secret is missing."""
        namespace, spec = manifest["metadata"]["namespace"], manifest["spec"]
        secrets = {secret["metadata"]["name"]: {key: base64.b64decode(value) for key, value in secret["data"].items()}
                   for secret in self.get(f"/api/v1/namespaces/{namespace}/secrets?fieldSelector=type=Opaque")["items"]}
        if any(volume["secret"]["secretName"] not in secrets for volume in spec["volumes"] if "secret" in volume):
            return
        volumes = {}
        for volume in spec["volumes"]:
            name = volume["name"]
            if claim := volume.get("persistentVolumeClaim"):
                found = self.get(f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{claim['claimName']}")
                volumes[name] = self._directory / found["spec"]["volumeName"]
            elif secret := volume.get("secret"):
                volumes[name] = pods.mount_secret(self._directory / uid / name, secrets[secret["secretName"]],
                                                  secret["defaultMode"], spec["securityContext"]["fsGroup"])
        pod = Pod(self.network, manifest, volumes, secrets)
        pod.start()
        self._uids[uid] = self.pods[namespace, manifest["metadata"]["name"]] = pod

    @staticmethod
    def _path(manifest: dict[str, Any]) -> str:
        return f"/api/v1/namespaces/{manifest['metadata']['namespace']}/pods/{manifest['metadata']['name']}"

    def _report(self, pod: Pod, manifest: dict[str, Any]) -> None:
        """Tells the API server what has changed."""
        known = manifest["status"].get("containerStatuses", [{}])[0]
        container = {"ready": pod.ready, "started": pod.started, "restartCount": pod.restarts}
        phase = "Running" if pod.exit_code is None else "Failed" if pod.exit_code else "Succeeded"
        if container.items() <= known.items() and phase == manifest["status"]["phase"]:
            return
        status, now = str(pod.ready), time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        spec = manifest["spec"]["containers"][0]
        self._set_status(self._path(manifest), {
            "phase": phase, "podIP": pod.address, "podIPs": [{"ip": pod.address}],
            "conditions": [{"type": kind, "status": status, "lastTransitionTime": now}
                           for kind in ("Ready", "ContainersReady")],
            "containerStatuses": [{"name": spec["name"], "image": spec["image"], "imageID": "",
                                   "state": {"running": {}}, **container}]})

    def _published_names(self) -> dict[str, list[str]]:
        names = {f"{one['metadata']['name']}.{one['metadata']['namespace']}.svc.cluster.local": pods.records_of(one)
                 for one in self.get("/api/v1/services")["items"] if one["spec"].get("clusterIP") != "None"}
        for one in self.get("/apis/discovery.k8s.io/v1/endpointslices")["items"]:
            labels = one["metadata"]["labels"]
            service = f"{labels['kubernetes.io/service-name']}.{one['metadata']['namespace']}.svc.cluster.local"
            for endpoint in one["endpoints"] or []:
                if "service.kubernetes.io/headless" in labels and endpoint["conditions"]["ready"]:
                    names[service] = endpoint["addresses"]
                    if "hostname" in endpoint:
                        names.setdefault(f"{endpoint['hostname']}.{service}", []).extend(endpoint["addresses"])
        return names

    def _publish(self, names: dict[str, list[str]]) -> None:
        self.network.names.update(names)
        for name in self._names.keys() - names.keys() - {"kubernetes.default.svc.cluster.local"}:
            del self.network.names[name]
        self._names = names


@contextlib.contextmanager
def control_plane(directory: pathlib.Path, max_unavailable: bool = False,
                  cache_seconds: float = 1) -> Iterator[Kubernetes]:
    """`max_unavailable` is the feature gate MaxUnavailableStatefulSet. `cache_seconds` is for the name server."""
    if not namespaces.available():
        pytest.skip("no network namespaces here: needs root and ip")
    need("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl", "helm")
    with pods.cluster(directory / "network", cache_seconds) as network:
        kubernetes = Kubernetes(network, directory / "kubernetes")
        try:
            kubernetes.start(max_unavailable)
            yield kubernetes
        finally:
            kubernetes.close()
