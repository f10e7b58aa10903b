"""The pods of the chart's StatefulSets, without a control plane: the test decides when each one is made."""

import pathlib
import threading
from collections.abc import Mapping

import harness
import pods
from pods import Manifests, Member, Network, Pod
from waiting import eventually

NAME_SECONDS = 1            # from the start of a pod until the name server knows its name


class StatefulSet:
    """Makes the pods and their names as the controllers of a cluster do, in one Kubernetes namespace. A claim is the
    folder of its name in `directory`. Without `manifests`, the plain ones count."""

    def __init__(self, network: Network, directory: pathlib.Path, namespace: str = "default", name: str = "zabd",
                 manifests: Manifests | None = None, secrets: Mapping[str, Mapping[str, bytes]] | None = None) -> None:
        self._network = network
        self._directory = directory
        self._namespace = namespace
        self._name = name
        self._manifests = manifests or pods.manifests()
        self._secrets = secrets or {}
        self._spec = self._manifests["StatefulSet", name]["spec"]
        self.numbers = range(self._spec["replicas"])
        self.pods: dict[int, Pod] = {}
        self.members = [self._member(number) for number in self.numbers]
        for (kind, service), manifest in self._manifests.items():
            if kind == "Service" and "clusterIP" not in manifest["spec"]:
                network.names[f"{service}.{namespace}.svc.cluster.local"] = pods.records_of(manifest)

    def _member(self, number: int) -> Member:
        return Member(lambda: self.pods[number])

    def create(self, *numbers: int) -> None:
        for number in numbers:
            metadata = {"name": f"{self._name}-{number}", "namespace": self._namespace}
            pod = Pod(self._network, {"metadata": metadata, "spec": self._spec["template"]["spec"]},
                      self._volumes(number), self._secrets)
            pod.start()
            self.pods[number] = pod
            threading.Timer(NAME_SECONDS, self._publish, (pod,)).start()

    def _volumes(self, number: int) -> dict[str, pathlib.Path]:
        names = [claim["metadata"]["name"] for claim in self._spec["volumeClaimTemplates"]]
        volumes = {name: self.volume(number, name) for name in names}
        spec = self._spec["template"]["spec"]
        for volume in spec.get("volumes", ()):
            if claim := volume.get("persistentVolumeClaim"):
                volumes[volume["name"]] = self._directory / claim["claimName"]
            elif secret := volume.get("secret"):
                volumes[volume["name"]] = pods.mount_secret(
                    self._directory / f"{volume['name']}-{len(self._network.pods)}",
                    self._secrets[secret["secretName"]], secret["defaultMode"], spec["securityContext"]["fsGroup"])
        return volumes

    def _publish(self, pod: Pod) -> None:
        """Before it is ready, as the headless services say."""
        labels = self._spec["template"]["metadata"]["labels"]
        for (kind, name), manifest in self._manifests.items():
            spec = manifest["spec"]
            if kind == "Service" and spec.get("clusterIP") == "None" and spec["selector"].items() <= labels.items():
                assert spec["publishNotReadyAddresses"]
                service = f"{name}.{self._namespace}.svc.cluster.local"
                self._network.names[service] = [pod.address]
                if name == self._spec["serviceName"]:
                    self._network.names[f"{pod.name}.{service}"] = [pod.address]

    def volume(self, number: int, name: str = "data") -> pathlib.Path:
        return self._directory / f"{self._namespace}-{name}-{self._name}-{number}"

    def await_ready(self, *numbers: int) -> None:
        eventually(lambda: all(self.pods[number].ready for number in numbers), self.logs)

    def leader(self) -> int:
        def leads(number: int) -> bool:
            return "Mode: leader" in harness.four_letter_word(2181, "srvr", self.pods[number].address)
        return eventually(lambda: [number for number in self.numbers if leads(number)], self.logs)[0]

    def logs(self) -> str:
        return "\n".join(f"--- {number}:\n{pod.log_text()[-3000:]}" for number, pod in self.pods.items())

    def check_no_container_ended(self) -> None:
        assert not any(pod.restarts for pod in self.pods.values()), self.logs()
