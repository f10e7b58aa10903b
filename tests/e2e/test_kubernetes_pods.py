"""The pods of deploy/kubernetes/zabd.yaml with real processes: starts, restarts with new addresses, lost volumes."""

import itertools
import pathlib
import shutil
import threading
import time
from collections.abc import Iterator

import pytest

import harness
import namespaces
import pods
from pods import Member, Network, Pod, clients_at_work

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

READY_SECONDS = 60
NAME_SECONDS = 1            # from the start of a pod until the name server knows its name
STALE_SECONDS = 10          # for which it tells an old address; in many clusters 30


class StatefulSet:
    """Makes the pods and their names as the controllers of a cluster do, in one Kubernetes namespace."""

    def __init__(self, network: Network, directory: pathlib.Path, namespace: str = "default") -> None:
        self._network = network
        self._directory = directory
        self._namespace = namespace
        manifests = pods.manifests()
        self._spec = manifests["StatefulSet", "zabd"]["spec"]
        self._members_service = manifests["Service", self._spec["serviceName"]]["spec"]
        self.numbers = range(self._spec["replicas"])
        self.pods: dict[int, Pod] = {}
        self.members = [self._member(number) for number in self.numbers]

    def _member(self, number: int) -> Member:
        return Member(lambda: self.pods[number])

    def create(self, *numbers: int) -> None:
        for number in numbers:
            metadata = {"name": f"zabd-{number}", "namespace": self._namespace}
            pod = Pod(self._network, {"metadata": metadata, "spec": self._spec["template"]["spec"]},
                      {"data": self.volume(number)})
            pod.start()
            self.pods[number] = pod
            threading.Timer(NAME_SECONDS, self._publish, (pod,)).start()

    def _publish(self, pod: Pod) -> None:
        """Before it is ready, as the service of the members says."""
        assert self._members_service["publishNotReadyAddresses"] and self._members_service["clusterIP"] == "None"
        name = f"{pod.name}.{self._spec['serviceName']}.{self._namespace}.svc.cluster.local"
        self._network.names[name] = pod.address

    def volume(self, number: int) -> pathlib.Path:
        return self._directory / f"{self._namespace}-data-{number}"

    def await_ready(self, *numbers: int) -> None:
        deadline = time.monotonic() + READY_SECONDS
        while not all(self.pods[number].ready for number in numbers):
            assert time.monotonic() < deadline, self.logs()
            time.sleep(0.02)

    def leader(self) -> int:
        def leads(number: int) -> bool:
            return "Mode: leader" in harness.four_letter_word(2181, "srvr", self.pods[number].address)
        return next(number for number in self.numbers if leads(number))

    def logs(self) -> str:
        return "\n".join(f"--- {number}:\n{pod.log_text()[-3000:]}" for number, pod in self.pods.items())

    def check_no_container_ended(self) -> None:
        assert not any(pod.restarts for pod in self.pods.values()), self.logs()


@pytest.fixture
def network(tmp_path: pathlib.Path) -> Iterator[Network]:
    if not namespaces.available():
        pytest.skip("no network namespaces here: needs root and ip")
    with pods.cluster(tmp_path / "cluster", STALE_SECONDS) as network:
        yield network


def test_the_first_start_succeeds_in_every_order(network: Network, tmp_path: pathlib.Path) -> None:
    """One pod is there first, while the names of the others do not exist; then another one, then the last."""
    ensembles = [(StatefulSet(network, tmp_path, "order-" + "".join(map(str, order))), order)
                 for order in itertools.permutations(range(3))]
    for ensemble, (first, _, _) in ensembles:
        ensemble.create(first)
    time.sleep(3)           # for probes to fail in
    for ensemble, (first, second, _) in ensembles:
        assert ensemble.pods[first].started and not ensemble.pods[first].ready, ensemble.logs()
        ensemble.create(second)
    for ensemble, (first, second, third) in ensembles:
        ensemble.await_ready(first, second)
        ensemble.create(third)
    for ensemble, _ in ensembles:
        ensemble.await_ready(*ensemble.numbers)
        ensemble.check_no_container_ended()


def test_clients_work_on_while_each_pod_gets_a_new_address(network: Network, tmp_path: pathlib.Path, seed: int) -> None:
    ensemble = StatefulSet(network, tmp_path)
    ensemble.create(*ensemble.numbers)
    ensemble.await_ready(*ensemble.numbers)
    with clients_at_work(ensemble.members, [], seed):
        for number in reversed(ensemble.numbers):
            old = ensemble.pods[number]
            old.delete()
            ensemble.create(number)
            ensemble.await_ready(number)
            assert ensemble.pods[number].address != old.address
    ensemble.check_no_container_ended()


def test_a_leader_that_is_lost_with_its_volume_comes_back(network: Network, tmp_path: pathlib.Path, seed: int) -> None:
    ensemble = StatefulSet(network, tmp_path)
    ensemble.create(*ensemble.numbers)
    ensemble.await_ready(*ensemble.numbers)
    lost = ensemble.leader()
    others = [ensemble.members[number] for number in ensemble.numbers if number != lost]
    with clients_at_work(others, [ensemble.members[lost]], seed):
        ensemble.pods[lost].kill()
        shutil.rmtree(ensemble.volume(lost))
        ensemble.create(lost)
        ensemble.await_ready(lost)
    ensemble.check_no_container_ended()
