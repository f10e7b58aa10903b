"""No upgrade of the chart loses the quorum: with Kubernetes' own controllers, members that are down, and bad values."""

import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import signal
import subprocess
import tarfile
import threading
import time
from collections.abc import Iterator

import pytest

import harness
import namespaces
import pods
import releases
import timings
import wire
from control_plane import CHART, Kubernetes, control_plane
from pods import Member, Pod, clients_at_work
from waiting import eventually, throughout
from wire import Op

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

WAITS = "the quorum needs this member"
STANDS_SECONDS = 4          # in which a rollout that did not wait would have deleted the next pod
NEW = "config.maxClientCnxns=100"
STATEFUL_SETS = "/apis/apps/v1/namespaces/default/statefulsets"
RELEASE_NUMBERS = itertools.count()


class Release:
    """Of the chart, or of the plain manifests."""

    def __init__(self, cluster: Kubernetes, name: str) -> None:
        self.cluster = cluster
        self.name = name
        self.members = [self._member(number) for number in range(3)]

    def _member(self, number: int) -> Member:
        return Member(lambda: self[number])

    def __getitem__(self, number: int) -> Pod:
        return self.cluster.pods["default", f"{self.name}-{number}"]

    def install(self, values: str = "replicas=3", chart: pathlib.Path = CHART) -> None:
        self.cluster.run("helm", "install", self.name, chart, "--set", "minReadySeconds=1", "--set", values)

    def start(self, values: str = "replicas=3", chart: pathlib.Path = CHART) -> list[Pod]:
        self.install(values, chart)
        self.await_rollout()
        return self.running()

    def upgrade(self, values: str, *options: str) -> str:
        return self.cluster.run("helm", "upgrade", self.name, CHART, "--reuse-values", "--set", values, *options)

    def await_rollout(self) -> None:
        self.cluster.await_rollout(self.name)

    def running(self) -> list[Pod]:
        names = (("default", f"{self.name}-{number}") for number in range(5))
        return [pod for name in names if (pod := self.cluster.pods.get(name)) and not pod.gone]

    def leader(self) -> Pod:
        """Waits until there is one."""
        def leaders() -> list[Pod]:
            return [pod for pod in self.running() if "Mode: leader" in pod.execute("zkServer.sh", "status").stdout]
        return eventually(leaders, self.cluster.logs)[0]

    def await_that(self, holds) -> None:
        eventually(holds, self.cluster.logs)

    def break_down(self, number: int) -> None:
        self[number].break_down()
        self.await_that(lambda: all(pod.serves() for pod in self.running() if pod is not self[number]))

    def check_only_these_serve(self, *serving: Pod) -> None:
        """Also after a while."""
        throughout(STANDS_SECONDS, lambda: all(pod.runs() for pod in serving), self.cluster.logs)
        self.await_that(lambda: all(pod.serves() for pod in serving))
        assert not any(pod.serves() for pod in self.running() if pod not in serving), self.cluster.logs()

    @contextlib.contextmanager
    def check_fails(self, logged: str) -> Iterator[None]:
        with pytest.raises(AssertionError, match=f"pod {self.name}-check failed"):
            yield
        assert logged in self.cluster.pods["default", f"{self.name}-check"].log_text()

    @contextlib.contextmanager
    def quorum_kept(self, seed: int, quorum: int = 2) -> Iterator[None]:
        """At every moment a quorum of servers runs that have served. That is stricter than a limit for the clients'
        pauses, which a quick restart keeps."""
        joined: set[tuple[Pod, subprocess.Popen[bytes] | None]] = set()
        lost, ended = [], threading.Event()

        def count() -> int:
            servers = {(pod, pod.process) for pod in self.running() if pod.runs()}
            joined.update(server for server in servers - joined if server[0].serves())
            return len(servers & joined)

        def watch() -> None:
            while not ended.wait(0.02):
                if count() < quorum and count() < quorum:       # one may have joined while the first count ran
                    lost.append(time.strftime("%X"))
        with clients_at_work(self.members, [], seed), concurrent.futures.ThreadPoolExecutor() as threads:
            assert count() >= quorum
            watcher = threads.submit(watch)
            try:
                yield
            finally:
                ended.set()
            watcher.result()
            assert not lost, f"no quorum from {lost[0]} to {lost[-1]}\n{self.cluster.logs()}"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Kubernetes]:
    if not namespaces.available():
        pytest.skip("no network namespaces here: needs root and ip")
    with control_plane(tmp_path_factory.mktemp("cluster")) as kubernetes:
        yield kubernetes


@pytest.fixture
def release(cluster: Kubernetes) -> Iterator[Release]:
    release = Release(cluster, f"zk{next(RELEASE_NUMBERS)}")
    yield release
    cluster.run("kubectl", "delete", "statefulsets,services,pods", "--all", "--wait=false")
    for pod in cluster.pods.values():
        pod.kill()
    eventually(lambda: not cluster.get("/api/v1/pods")["items"], cluster.logs)
    cluster.pods.clear()


@pytest.fixture(scope="module")
def old_chart(cluster: Kubernetes, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """Of 0.2.0. Its image can be pulled."""
    directory, kept = tmp_path_factory.mktemp("0.2.0"), releases.ROOT / "0.2.0"
    with tarfile.open(kept / "deploy.tar.xz") as archive:
        archive.extractall(directory)
    programs = releases.packaged_programs("0.2.0", directory)
    cluster.network.add_image("zabd:0.2.0", *programs.glob("zab*"), *directory.glob("deploy/container/*"))
    return directory / "deploy/kubernetes/helm/zabd"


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
        with pytest.raises(AssertionError, match="replicas=1 could lose writes"):
            release.upgrade("replicas=1")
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


@pytest.mark.parametrize("replicas, of_0_2_0", [(3, False), (5, False), (3, True)])
def test_an_upgrade_mends_an_installation_that_never_started(release: Release, old_chart: pathlib.Path, replicas: int,
                                                             of_0_2_0: bool) -> None:
    release.install(f"replicas={replicas},image.tag=none", old_chart if of_0_2_0 else CHART)
    release.await_that(lambda: len(release.running()) == replicas)
    release.upgrade("image.tag=")
    release.await_rollout()
    assert all(pod.serves() for pod in release.running())
    *others, last = release.running()
    for pod in others:
        pod.break_down()
    release.await_that(lambda: not last.ready)      # once it has served, its probe tells the truth


# --- from 0.2.0 ---


@pytest.mark.timed
def test_a_release_of_0_2_0_is_upgraded_when_all_members_serve(release: Release, old_chart: pathlib.Path,
                                                               seed: int) -> None:
    old = release.start("config.maxClientCnxns=77,storage.logSize=1Gi", old_chart)
    assert "zabd-0.2.0" in harness.four_letter_word(2181, "srvr", old[0].address)
    plain = ("helm", "upgrade", release.name, CHART)
    with release.quorum_kept(seed):
        release.break_down(0)
        with release.check_fails(f"upgrade again when {release.name}-0 serves"):
            release.cluster.run(*plain)
        old[0].mend()
        release.await_that(old[0].serves)
        with pytest.raises(AssertionError, match="replicas cannot change while pods of chart 0.2.0 run"):
            release.upgrade("replicas=2")
        assert not any(pod.deleted for pod in old)
        release.cluster.run(*plain)
        release.await_rollout()
    for pod in release.running():
        assert "zabd-0.2.0" not in harness.four_letter_word(2181, "srvr", pod.address)
        assert "maxClientCnxns=77" in pod.execute("cat", "/data/zoo.cfg").stdout


@pytest.mark.timed
def test_a_member_of_0_2_0_goes_down_in_the_middle(release: Release, old_chart: pathlib.Path, seed: int) -> None:
    """The old pods cannot wait, so the new one is not ready. With --reuse-values, the new values are missing."""
    old = release.start("minReadySeconds=8", old_chart)
    with release.quorum_kept(seed):
        release.upgrade(NEW)
        release.await_that(lambda: release[2] is not old[2] and release[2].ready)
        release.break_down(0)
        throughout(8, lambda: not old[1].deleted, release.cluster.logs)
        release.check_only_these_serve(old[1], release[2])
        assert not old[1].deleted
        old[0].mend()
        release.await_rollout()
    release.break_down(0)
    throughout(6, lambda: release[1].ready and release[2].ready, release.cluster.logs)      # two probes could fail


def test_files_on_the_volumes_do_not_fail_the_check(release: Release) -> None:
    release.start("replicas=1")
    assert release[0].execute("mkdir", "/data/archive").returncode == 0
    release.upgrade("config.zabd\\.archive\\.directory=/data/archive")
    release.await_rollout()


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


# --- more and fewer members ---


def test_no_member_is_added_or_removed_while_another_is_down(release: Release) -> None:
    old = release.start("replicas=4")
    release.break_down(0)
    release.await_that(lambda: release.cluster.get(f"{STATEFUL_SETS}/{release.name}")["status"]["readyReplicas"] == 3)
    with pytest.raises(AssertionError, match=f"cannot grow while members are not ready: {release.name}-0"):
        release.upgrade("replicas=5")
    release.upgrade("replicas=3")
    release.check_only_these_serve(*old[1:])
    old[0].mend()
    release.await_rollout()


@pytest.mark.timed
def test_one_of_five_members_is_removed_with_the_quorum(release: Release, seed: int) -> None:
    release.start("replicas=5")
    with release.quorum_kept(seed, quorum=3):
        release.upgrade("replicas=4")
        release.await_rollout()


def test_a_removed_leader_leaves_although_a_member_has_restarted_before_it(release: Release) -> None:
    """That member cannot follow it. Here it is told to stop first; a stale answer of DNS has the same effect."""
    old = release.start("replicas=5")
    while (leader := release.leader()) is not old[4]:       # of equal histories, the highest id wins
        leader.break_down()
        assert release.leader() is not leader
        leader.mend()
        release.await_that(lambda: all(pod.serves() for pod in old))
    release.break_down(0)
    assert old[3].execute("touch", "/data/stop-now").returncode == 0
    release.upgrade("replicas=4")
    release.await_that(lambda: release[3] is not old[3] and release[3].runs())
    release.check_only_these_serve(old[1], old[2], old[4])
    old[0].mend()
    release.await_rollout()


def test_a_single_voter_gets_an_observer(release: Release) -> None:
    release.start("replicas=1")
    release.upgrade("observers=1")
    release.await_rollout()
    release.cluster.await_rollout(f"{release.name}-observer")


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
    release.upgrade("restore.done=true")
    release.await_rollout()
    assert "restore" not in release[0].log_text()
    assert "early" in zabctl("ls", "/") and "late" not in zabctl("ls", "/")
