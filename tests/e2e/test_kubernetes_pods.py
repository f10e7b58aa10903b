"""The pods of deploy/kubernetes/zabd.yaml with real processes: starts, restarts with new addresses, lost volumes."""

import itertools
import pathlib
import shutil
from collections.abc import Iterator

import pytest

import harness
import namespaces
import pods
import releases
from control_plane import need, render
from pods import Network, clients_at_work
from stateful_sets import StatefulSet
from waiting import eventually, throughout

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

STALE_SECONDS = 10          # for which the name server tells an old address; in many clusters 30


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
    eventually(lambda: all(pod.started for pod in network.pods), lambda: [pod.log_text() for pod in network.pods])
    throughout(2, lambda: not any(pod.ready for pod in network.pods))       # a period of the readiness probe
    for ensemble, (first, second, _) in ensembles:
        assert ensemble.pods[first].started and not ensemble.pods[first].ready, ensemble.logs()
        ensemble.create(second)
    eventually(lambda: all(pod.started for pod in network.pods))
    # The last one might have data. This is longer than they need to find each other, and to miss it for 5 s.
    throughout(STALE_SECONDS + 8, lambda: not any(pod.ready for pod in network.pods))
    for ensemble, (_, _, third) in ensembles:
        ensemble.create(third)
    for ensemble, _ in ensembles:
        ensemble.await_ready(*ensemble.numbers)
        ensemble.check_no_container_ended()


@pytest.mark.timed
def test_clients_work_on_while_each_pod_gets_a_new_address(network: Network, tmp_path: pathlib.Path, seed: int) -> None:
    ensemble = StatefulSet(network, tmp_path)
    ensemble.create(*ensemble.numbers)
    ensemble.await_ready(*ensemble.numbers)
    with clients_at_work(ensemble.members, [], seed):
        for number in reversed(ensemble.numbers):
            old = ensemble.pods[number]
            # Or it would wait until the name of the pod before it has the new address.
            assert old.execute("touch", "/data/stop-now").returncode == 0
            old.delete()
            ensemble.create(number)
            ensemble.await_ready(number)
            assert ensemble.pods[number].address != old.address
    ensemble.check_no_container_ended()


@pytest.mark.timed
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


def test_copied_volumes_form_their_own_ensemble_in_another_namespace(network: Network, tmp_path: pathlib.Path) -> None:
    """As after a restore by Velero. The volumes name the original's hosts, also in a reconfig in their logs."""
    need("helm")
    original, copy = (StatefulSet(network, tmp_path, namespace) for namespace in ("default", "copy"))
    observers = StatefulSet(network, tmp_path, manifests=pods.manifests(render({"observers": 1})))
    observers.create(*observers.numbers)
    observers.await_ready(*observers.numbers)
    for pod in observers.pods.values():
        pod.kill()
    original.create(*original.numbers)
    eventually(lambda: "removed server.101" in original.logs(), original.logs)
    assert original.pods[0].execute("zabctl", "create", "/before").returncode == 0
    for pod in original.pods.values():
        pod.break_down()
    for number, pod in original.pods.items():
        harness.run("cp", "--archive", str(original.volume(number)), str(copy.volume(number)))
        pod.mend()
    copy.create(*copy.numbers)
    for ensemble in (original, copy):
        ensemble.await_ready(*ensemble.numbers)
        assert ensemble.pods[0].execute("zabctl", "create", "/before/own").returncode == 0, ensemble.logs()
    assert copy.pods[0].execute("zabctl", "config").stdout.count(".copy.svc") == 3


def test_volumes_of_a_chart_with_fixed_members_keep_their_voters(network: Network, tmp_path: pathlib.Path) -> None:
    """Only their zoo.cfg names the voters. Alone, the first might lack writes that the other two have."""
    need("helm")
    alone = StatefulSet(network, tmp_path, manifests=pods.manifests(render({"replicas": 1})))
    for number in range(3):
        volume = alone.volume(number)
        releases.unpack(releases.ROOT / "0.2.0/member.tar.xz", volume)
        (volume / "myid").write_text(f"{number + 1}\n")
        (volume / "zoo.cfg").write_text("".join(
            f"server.{other + 1}=zabd-{other}.zabd-members.default.svc:2888:3888;2181\n" for other in range(3)))
        harness.run("chown", "-R", "1000", str(volume))
    alone.create(0)
    alone.pods[0].await_log("not heard: server=2 server=3")
    assert not alone.pods[0].serves()
    others = StatefulSet(network, tmp_path)
    others.create(1, 2)
    others.await_ready(1, 2)
    alone.await_ready(0)


def test_an_outdated_size_does_not_undo_a_newer_one(network: Network, tmp_path: pathlib.Path) -> None:
    """A larger size waits until the DNS caches have expired. A smaller one waits for the deletion of the pods."""
    def voters() -> int:
        return ensemble.pods[0].execute("cat", "/data/zabd/members").stdout.split("\n\n")[0].count(":participant")

    def proposes() -> bool:
        return ensemble.pods[0].execute("test", "-e", "/data/wanted-members").returncode == 0
    need("helm")
    ensemble = StatefulSet(network, tmp_path, manifests=pods.manifests(render({"config": {"skipACL": "yes"}})))
    ensemble.create(*ensemble.numbers)
    ensemble.await_ready(*ensemble.numbers)
    eventually(lambda: ensemble.pods[0].execute("zabctl", "get", "/zookeeper/wanted").returncode == 0, ensemble.logs)
    removal = ensemble.pods[0].execute("zabctl", "members", "remove", "3")
    assert removal.returncode == 0, removal
    eventually(lambda: voters() == 2, ensemble.logs)
    eventually(lambda: not proposes(), ensemble.logs)
    throughout(STALE_SECONDS - 2, lambda: voters() == 2 and not proposes(), ensemble.logs)
    eventually(lambda: "a reconfig is newer" in ensemble.pods[0].execute("sh", "-c", "zabctl status 2>&1").stdout,
               ensemble.logs)
    assert voters() == 2
    assert ensemble.pods[0].execute("zabctl", "delete", "/zookeeper/wanted").returncode == 0
    eventually(lambda: voters() == 3, ensemble.logs)
    network.names["zabd-size.default.svc.cluster.local"] = ["1.voters.invalid."]
    throughout(STALE_SECONDS + 8, lambda: voters() == 3, ensemble.logs)


def test_a_pod_that_serves_is_ready_only_with_its_vote(network: Network, tmp_path: pathlib.Path) -> None:
    need("helm")
    ensemble = StatefulSet(network, tmp_path, manifests=pods.manifests(render({"config": {"skipACL": "yes"}})))
    ensemble.create(*ensemble.numbers)
    ensemble.await_ready(*ensemble.numbers)
    first, last = ensemble.pods[0], ensemble.pods[2]
    eventually(lambda: first.execute("zabctl", "get", "/zookeeper/wanted").returncode == 0, ensemble.logs)
    [line] = [line for line in first.execute("zabctl", "config").stdout.splitlines() if line.startswith("server.3=")]
    demotion = first.execute("zabctl", "reconfig", "--add", line.replace(":participant", ":observer"))
    assert demotion.returncode == 0, demotion
    eventually(lambda: last.serves() and not last.ready, ensemble.logs)
    throughout(5, lambda: not last.ready, ensemble.logs)        # two probes
    assert first.execute("zabctl", "delete", "/zookeeper/wanted").returncode == 0
    ensemble.await_ready(*ensemble.numbers)
