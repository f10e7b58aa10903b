"""No upgrade of the chart loses the quorum: with Kubernetes' own controllers, members that are down, and bad values."""

import json
import pathlib
import signal
from collections.abc import Iterator
from typing import Any

import pytest

import pods
import timings
import wire
from chart_release import NEW, WAITS, Release, new_release, previous_chart
from control_plane import CHART, Kubernetes, control_plane
from pods import Member
from wire import Op

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

STATEFUL_SETS = "/apis/apps/v1/namespaces/default/statefulsets"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Kubernetes]:
    with control_plane(tmp_path_factory.mktemp("cluster")) as kubernetes:
        yield kubernetes


@pytest.fixture
def release(cluster: Kubernetes) -> Iterator[Release]:
    yield from new_release(cluster)


@pytest.fixture(scope="module")
def old_chart(cluster: Kubernetes, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    return previous_chart(cluster, tmp_path_factory.mktemp("0.6.0"))


# --- members that are down ---


@pytest.mark.parametrize("down", [0, 1])
@pytest.mark.timed
def test_an_upgrade_waits_for_a_member_that_is_down(release: Release, seed: int, down: int) -> None:
    old = release.start()
    with release.quorum_kept(seed):
        release.break_down(down)
        release.upgrade(NEW)
        old[2].await_log(f"{WAITS}: waiting for {release.name}-{down}")
        release.check_only_these_serve(old[1 - down], old[2])
        old[down].mend()
        release.await_rollout()
    assert all(pod.gone for pod in old)


@pytest.mark.timed
def test_the_last_member_is_replaced_first_while_it_is_down(release: Release, seed: int) -> None:
    release.start()
    with release.quorum_kept(seed):
        release.break_down(2)
        release.upgrade(NEW)
        release.await_rollout()


@pytest.mark.timed
def test_a_member_goes_down_in_the_middle_and_needs_the_new_values(release: Release, seed: int) -> None:
    old = release.start("minReadySeconds=4")
    with release.quorum_kept(seed):
        release.upgrade(NEW)
        release.await_that(lambda: release[2] is not old[2] and release[2].serves())
        release.break_down(0)
        old[1].await_log(WAITS)
        release.check_only_these_serve(old[1], release[2])
        release.cluster.run("kubectl", "delete", "pod", old[0].name)
        release.await_rollout()


@pytest.mark.timed
def test_a_second_upgrade_makes_two_members_wait_and_they_take_turns(release: Release, seed: int) -> None:
    """The controller deletes the last pod again, although it has deleted the one before."""
    old = release.start("minReadySeconds=4")
    with release.quorum_kept(seed):
        release.upgrade(NEW)
        release.await_that(lambda: release[2] is not old[2] and release[2].serves())
        release.break_down(0)
        old[1].await_log(WAITS)
        release.upgrade("config.maxClientCnxns=200,minReadySeconds=1")
        release[2].await_log(WAITS)
        old[0].mend()
        release.await_rollout()


@pytest.mark.timed
def test_members_that_are_deleted_together_restart_in_turn(release: Release, seed: int) -> None:
    old = release.start()
    with release.quorum_kept(seed):
        release.cluster.run("kubectl", "delete", "pod", *(pod.name for pod in old))
        release.await_rollout()


@pytest.mark.timed
def test_five_members_are_upgraded_while_one_is_down(release: Release, seed: int) -> None:
    old = release.start("replicas=5")
    with release.quorum_kept(seed, quorum=3):
        release.break_down(0)
        release.upgrade(NEW)
        release.await_rollout()
    assert all(pod.gone for pod in old)


@pytest.mark.timed
def test_the_plain_manifests_wait_too(release: Release, seed: int, tmp_path: pathlib.Path) -> None:
    def apply(text: str) -> None:
        (tmp_path / "zabd.yaml").write_text(text.replace("minReadySeconds: 30", "minReadySeconds: 1"))
        release.cluster.run("kubectl", "apply", "--filename", tmp_path / "zabd.yaml")
    release.name, plain = "zabd", pods.MANIFESTS.read_text()
    apply(plain)
    release.await_rollout()
    old = release.running()
    with release.quorum_kept(seed):
        release.break_down(0)
        apply(plain.replace("quorumListenOnAllIPs=true", "quorumListenOnAllIPs=true tickTime=short"))
        old[2].await_log(WAITS)
        old[0].mend()
        release.await_that(lambda: "tickTime=short is not a number" in release[2].log_text())
        release.check_only_these_serve(old[0], old[1])
        apply(plain)
        release.await_rollout()


# --- bad values ---


@pytest.mark.timed
def test_bad_values_end_the_upgrade_before_it_changes_anything(release: Release, seed: int) -> None:
    old = release.start()
    with release.quorum_kept(seed):
        with release.check_fails("tickTime=short is not a number"):
            release.upgrade("config.tickTime=short")
        for value in ("image.tag", "sasl.secretName"):
            with pytest.raises(AssertionError, match="pre-upgrade hooks failed"):
                release.upgrade(f"{value}=no-such", "--timeout", "5s")
            check = release.cluster.get(f"/api/v1/namespaces/default/pods/{release.name}-check")
            assert "no-such" in str(check["spec"]) and check["status"]["phase"] not in ("Succeeded", "Failed")
            assert check["spec"]["terminationGracePeriodSeconds"] == 0      # or the next check can collide with it
        assert not any(pod.deleted for pod in old)
        release.upgrade(NEW)
        release.await_rollout()


@pytest.mark.parametrize("bad, good", [("image.tag=none", "image.tag="), ("config.tickTime=x", "config.tickTime=2000")])
@pytest.mark.timed
def test_a_bad_value_that_is_not_checked_costs_one_member_until_it_is_mended(release: Release, seed: int, bad: str,
                                                                             good: str) -> None:
    old = release.start()
    with release.quorum_kept(seed):
        release.upgrade(bad, "--no-hooks")
        release.await_that(lambda: old[2].gone)
        release.check_only_these_serve(old[0], old[1])
        release.upgrade(f"{good},{NEW}")
        release.await_rollout()


@pytest.mark.timed
def test_a_rollback_mends_a_bad_value(release: Release, seed: int) -> None:
    old = release.start()
    with release.quorum_kept(seed):
        release.upgrade("config.tickTime=x", "--no-hooks")
        release.await_that(lambda: "is not a number" in release[2].log_text())
        release.cluster.run("helm", "rollback", release.name)
        release.await_rollout()
    assert not old[0].deleted and not old[1].deleted


@pytest.mark.parametrize("replicas", [3, 5])
def test_an_upgrade_mends_an_installation_that_never_started(release: Release, replicas: int) -> None:
    release.install(f"replicas={replicas},image.tag=none")
    release.await_that(lambda: len(release.running()) == replicas)
    release.upgrade("image.tag=")
    release.await_rollout()
    assert all(pod.serves() for pod in release.running())
    *others, last = release.running()
    for pod in others:
        pod.break_down()
    release.await_that(lambda: not last.ready)      # once it has served, its probe tells the truth


def test_files_on_the_volumes_do_not_fail_the_check(release: Release) -> None:
    release.start("replicas=1")
    assert release[0].execute("mkdir", "/data/archive").returncode == 0
    release.upgrade("config.zabd\\.archive\\.directory=/data/archive")
    release.await_rollout()


# --- from earlier charts ---


@pytest.mark.timed
def test_a_release_of_0_6_0_is_upgraded_and_rolled_back(release: Release, old_chart: pathlib.Path, seed: int) -> None:
    release.start("config.maxClientCnxns=77,storage.logSize=1Gi", old_chart)
    with release.quorum_kept(seed):
        release.cluster.run("helm", "upgrade", release.name, CHART)
        release.await_rollout()
        assert release.runs_0_6_0() == {False}
        assert all("maxClientCnxns=77" in pod.execute("cat", "/data/zoo.cfg").stdout for pod in release.running())
        release.cluster.run("helm", "rollback", release.name)
        release.await_rollout()
        assert release.runs_0_6_0() == {True}


@pytest.mark.timed
def test_an_image_without_drill_is_refused(release: Release, old_chart: pathlib.Path, seed: int) -> None:
    refusal = "the image has no drill, which this chart needs: set image.tag"
    old = release.start("image.tag=0.6.0", old_chart)
    with release.quorum_kept(seed):
        with release.check_fails(refusal):
            release.upgrade(NEW)
        assert not any(pod.deleted for pod in old)
        release.upgrade(NEW, "--no-hooks")
        release.await_that(lambda: refusal in release[2].log_text())
        release.check_only_these_serve(old[0], old[1])
        release.upgrade("image.tag=")
        release.await_rollout()


@pytest.mark.parametrize("mark", [{"env": [{"name": "ZOO_SERVERS", "value": "server.1=a:2888:3888;2181"}]},
                                  {"command": ["/bin/bash", "-c", "wanted_sizes() { sizes size voters; }"]}],
                         ids=["0.4.0", "0.5.0"])
def test_a_pod_of_an_older_chart_ends_the_upgrade(release: Release, mark: dict[str, Any],
                                                  tmp_path: pathlib.Path) -> None:
    """As if it were left from a rollout. It fits no node, so only its manifest matters."""
    release.start("replicas=1")
    (tmp_path / "pod.json").write_text(json.dumps({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"{release.name}-1"},
        "spec": {"nodeSelector": {"no": "node"}, "containers": [{"name": "zabd", "image": "none", **mark}]}}))
    release.cluster.run("kubectl", "apply", "--filename", tmp_path / "pod.json")
    with pytest.raises(AssertionError, match=f"pod {release.name}-1 is of a chart before 0.6.0: upgrade to chart 0.6"):
        release.upgrade(NEW, "--no-hooks")
    assert release.cluster.get(f"{STATEFUL_SETS}/{release.name}")["metadata"]["generation"] == 1


# --- members that must end ---


@pytest.mark.timed
def test_nobody_waits_after_an_uninstall(release: Release) -> None:
    old = release.start()
    release.break_down(0)
    release.upgrade(NEW)
    old[2].await_log(WAITS)
    release.cluster.run("helm", "uninstall", release.name)
    with timings.measure("waiting pods end after an uninstall", at_most=8):
        release.await_that(lambda: all(pod.gone for pod in old))


def test_a_waiting_member_ends_when_it_is_told_to_and_so_does_one_without_a_quorum(release: Release) -> None:
    old = release.start()
    release.break_down(0)
    release.cluster.run("kubectl", "scale", "statefulset", release.name, "--replicas=0")
    for pod in old[1:]:
        pod.await_log(WAITS)
    assert old[2].execute("touch", "/data/stop-now").returncode == 0
    release.await_that(lambda: all(pod.gone for pod in old))


def test_a_server_that_hangs_is_killed_after_a_minute(release: Release) -> None:
    old = release.start()
    assert old[0].execute("sh", "-c", "kill -STOP $(grep -lx zabd /proc/*/comm | cut -d/ -f3)").returncode == 0
    release.cluster.run("kubectl", "delete", "pod", old[0].name, "--timeout", "90s")
    assert old[0].process and old[0].process.returncode == 128 + signal.SIGKILL


# --- values that come later ---


@pytest.mark.timed
def test_observers_and_sasl_come_to_an_ensemble_that_serves(release: Release, seed: int) -> None:
    jaas = "".join(f"{section} {{ org.apache.zookeeper.server.auth.DigestLoginModule required {options}; }};\n"
                   for section, options in (("Server", 'user_ann="secret"'), ("QuorumServer", 'user_member="right"'),
                                            ("QuorumLearner", 'username="member" password="right"')))
    release.cluster.run("kubectl", "create", "secret", "generic", "logins", f"--from-literal=jaas.conf={jaas}")
    release.start()
    observer = Member(lambda: release.cluster.pods["default", f"{release.name}-observer-0"])
    with release.quorum_kept(seed):
        for values in ("observers=1,sasl.secretName=logins,sasl.members=accept", "sasl.members=prefer",
                       "sasl.members=require"):
            release.upgrade(values)
            release.await_rollout()
            release.cluster.await_rollout(f"{release.name}-observer")
    with wire.open_session(observer) as connection:
        connection.result(Op.CREATE, wire.create("/through-the-observer"))
    with pytest.raises(AssertionError, match="restore fills empty volumes only"):
        release.upgrade("restore.command=fetch")


def test_a_release_is_set_back_from_its_own_archive(release: Release, tmp_path: pathlib.Path) -> None:
    """As docs/kubernetes.md says, with a first attempt that names a moment before the archive."""
    def zabctl(*words: str) -> str:
        done = release[0].execute("sh", "-c", 'ZABD_TOKEN=$(cat /data/admin-token) exec zabctl "$@"', "sh", *words)
        assert done.returncode == 0, done
        return done.stdout
    (tmp_path / "claim.json").write_text(json.dumps({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "archive"},
        "spec": {"accessModes": ["ReadWriteMany"], "storageClassName": "local",
                 "resources": {"requests": {"storage": "1Gi"}}}}))
    release.cluster.run("kubectl", "apply", "--filename", tmp_path / "claim.json")
    volume = "volume.persistentVolumeClaim.claimName=archive"
    old = release.start(f"observers=1,archive.{volume}")
    zabctl("create", "/early")
    zxid = json.loads(zabctl("--json", "stat", "/early"))["czxid"]
    zabctl("create", "/late")
    zabctl("archive", "now")

    release.cluster.run("helm", "uninstall", release.name)
    release.cluster.run("kubectl", "delete", "pvc", "--selector", f"app.kubernetes.io/instance={release.name}")
    release.install(f"observers=1,archive.{volume},restore.{volume},restore.at=2020-01-01T00:00Z")
    release.await_that(lambda: all(release[number] not in old and "the restore has failed" in release[number].log_text()
                                   for number in range(3)))
    release.upgrade(f"restore.at=,restore.zxid={zxid}")
    release.await_rollout()
    release.cluster.await_rollout(f"{release.name}-observer")
    claims = [one["persistentVolumeClaim"]["claimName"] for one in
              release.cluster.get(f"{STATEFUL_SETS}/{release.name}")["spec"]["template"]["spec"]["volumes"]]
    assert claims == ["archive"]
    with pytest.raises(AssertionError, match="also set restore.done=true"):
        release.upgrade("replicas=5")
    release.upgrade("restore.done=true")
    release.await_rollout()
    assert "restore" not in release[0].log_text()
    assert "early" in zabctl("ls", "/") and "late" not in zabctl("ls", "/")
