"""`helm upgrade --set replicas=N` alone changes the size, with Kubernetes' own controllers and clients at work."""

import pathlib
from collections.abc import Iterator

import pytest

from chart_release import NEW, REPLICAS_MAX, WAITS, Release, new_release, previous_chart
from control_plane import Kubernetes, control_plane, render
from waiting import throughout

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Kubernetes]:
    with control_plane(tmp_path_factory.mktemp("cluster"), cache_seconds=3) as kubernetes:
        yield kubernetes


@pytest.fixture
def release(cluster: Kubernetes) -> Iterator[Release]:
    yield from new_release(cluster)


@pytest.fixture(scope="module")
def old_chart(cluster: Kubernetes, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    return previous_chart(cluster, tmp_path_factory.mktemp("0.6.0"))


def first_members(release: Release) -> str:
    """As the first pod knows them."""
    return release[0].execute("cat", "/data/zabd/members").stdout


@pytest.mark.parametrize("sizes", [(1, 3, 1), (3, 5, 2, 4, 3), (2, 1, 2), (1, REPLICAS_MAX, 1)],
                         ids=["usual", "even", "two", "largest"])
def test_each_size_becomes_the_next_without_a_restart(release: Release, sizes: tuple[int, ...]) -> None:
    first = release.start(f"replicas={sizes[0]}")[0]
    with release.nothing_lost():
        for size in sizes[1:]:
            release.scale(size)
    assert not first.deleted and first.log_text().count("listens on") == 1


def test_another_value_changes_with_the_size(release: Release) -> None:
    release.start("replicas=1")
    with release.nothing_lost():
        for size in (5, 3, 1):
            release.upgrade(f"replicas={size},config.maxClientCnxns=10{size}")
            release.await_size(size)


@pytest.mark.parametrize("before, after", [(1, 3), (5, 1)])
def test_a_rollback_at_any_stage(release: Release, before: int, after: int) -> None:
    release.start(f"replicas={before}")
    with release.nothing_lost():
        for stage in ("at once", "after the first step", "at the end"):
            old = first_members(release)
            release.upgrade(f"replicas={after}")
            if stage == "after the first step":
                release.await_that(lambda: first_members(release) != old)
            elif stage == "at the end":
                release.await_size(after)
            release.cluster.run("helm", "rollback", release.name)
            release.await_size(before)


def test_new_members_wait_for_the_only_one_that_has_data(release: Release) -> None:
    [first] = release.start("replicas=1")
    with release.nothing_lost():
        release.upgrade("replicas=3")
        first.break_down()
        release.await_that(lambda: len(release.running()) == 3 and all(pod.started for pod in release.running()[1:]))
        for _ in range(4):      # longer than they would need to restart as voters, and to assume that it is empty
            release.check_only_these_serve()
        first.mend()
        release.await_size(3)


def test_removed_members_wait_for_the_one_that_stays(release: Release) -> None:
    old = release.start()
    with release.nothing_lost(by_name=True):
        release.break_down(0)
        release.upgrade("replicas=1", "--no-hooks")
        old[1].await_log(f"{WAITS}: waiting for its removal")
        release.check_only_these_serve(*old[1:])
        # Kubernetes restarts nothing in a deleted pod.
        assert old[1].execute("sh", "-c", "kill -KILL $(grep -lx zabd /proc/*/comm | cut -d/ -f3)").returncode == 0
        release.await_that(lambda: old[1].log_text().count("listens on") == 2)
        old[0].mend()
        release.await_size(1)


def test_a_bad_value_for_the_one_that_stays_keeps_the_others_serving(release: Release) -> None:
    old = release.start()
    with release.nothing_lost(by_name=True):
        release.break_down(0)       # so it is replaced before the others are removed
        release.upgrade("replicas=1,config.tickTime=x", "--no-hooks")
        release.await_that(lambda: "is not a number" in release[0].log_text())
        release.cluster.run("helm", "rollback", release.name)
        old[2].await_log(f"waiting for {old[0].name}. If such a member needs other values to start, delete its pod")
        release.check_only_these_serve(*old[1:])
        release.cluster.run("kubectl", "delete", "pod", old[0].name)
        release.await_that(lambda: all(pod.gone for pod in old))
        release.await_size(3)


def test_a_rollback_to_more_members_mends_the_only_voter(release: Release) -> None:
    release.start()
    with release.nothing_lost():
        release.scale(1)
        release.upgrade("config.tickTime=x", "--no-hooks")
        release.await_that(lambda: "is not a number" in release[0].log_text())
        release.cluster.run("helm", "rollback", release.name, 1)
        release.await_size(3)


def test_a_member_that_is_down_is_removed_and_added_again(release: Release) -> None:
    release.start()
    with release.nothing_lost():
        release.break_down(1)
        release.scale(1)
        release.scale(3)


def test_the_first_member_loses_its_volume_after_the_growth(release: Release) -> None:
    [first] = release.start("replicas=1")
    with release.nothing_lost():
        release.scale(3)
        release.cluster.run("kubectl", "delete", "pvc", f"data-{first.name}", "--wait=false")
        release.cluster.run("kubectl", "delete", "pod", first.name)
        release.await_size(3)


def test_the_leader_is_killed_after_the_first_step(release: Release) -> None:
    release.start()
    with release.nothing_lost():
        for size in (5, 2):
            leader, old = release.leader(), first_members(release)
            release.upgrade(f"replicas={size}")
            release.await_that(lambda: first_members(release) != old)
            leader.break_down()
            leader.mend()
            release.await_size(size)


def test_a_smaller_installation_on_kept_volumes_waits_for_their_quorum(release: Release) -> None:
    old = release.start()
    assert old[0].execute("zabctl", "create", "/kept", "yes").returncode == 0
    release.cluster.run("helm", "uninstall", release.name)
    release.await_that(lambda: all(pod.gone for pod in old))
    release.install("replicas=1")
    release.await_that(lambda: release[0] is not old[0] and "not heard: server=2 server=3" in release[0].log_text())
    release.scale(4)
    assert release[3].execute("zabctl", "get", "/kept").stdout == "yes\n"


def test_observers_come_and_go(release: Release) -> None:
    release.start("replicas=1")
    for count in (2, 1):
        release.upgrade(f"observers={count}")
        release.await_rollout()
        release.cluster.await_rollout(f"{release.name}-observer")
        release.await_that(lambda: release[0].execute("zabctl", "config").stdout.count(":observer") == count)


def test_a_pod_without_a_vote_is_not_ready(release: Release) -> None:
    release.start("replicas=1")
    release.cluster.run("kubectl", "scale", "statefulset", release.name, "--replicas=2")
    release.await_that(lambda: len(release.running()) == 2)
    release[1].await_log("leads an ensemble that does not list this server")
    throughout(5, lambda: not release[1].ready, release.cluster.logs)       # two probes
    release.scale(2)


def test_a_pause_stops_all_members_and_keeps_their_data(release: Release) -> None:
    old = release.start()
    assert old[0].execute("zabctl", "create", "/kept", "yes").returncode == 0
    release.upgrade("paused=true")
    release.await_that(lambda: all(pod.gone for pod in old))
    with pytest.raises(AssertionError, match="a paused release cannot restore"):
        release.upgrade("paused=false,restore.command=fetch")
    release.upgrade("paused=false")
    release.await_size(3)
    assert release[2].execute("zabctl", "get", "/kept").stdout == "yes\n"


# --- failed upgrades ---


def test_an_upgrade_that_timed_out_is_taken_back(release: Release) -> None:
    release.start()
    with release.nothing_lost():
        for size in (1, 5):
            with pytest.raises(AssertionError, match="UPGRADE FAILED"):
                release.upgrade(f"replicas={size}", "--no-hooks", "--wait", "--timeout", "500ms")
            release.await_size(size)
            release.scale(3)


def test_a_refused_upgrade_removes_no_voter(release: Release) -> None:
    release.start()
    before = first_members(release)
    with pytest.raises(AssertionError, match="updates to statefulset spec"):
        release.upgrade("replicas=1,storage.size=1Gi")
    throughout(10, lambda: first_members(release) == before, release.cluster.logs)
    release.cluster.run("kubectl", "delete", "pod", release[1].name)
    release.await_size(3)
    release.upgrade(NEW)
    release.await_size(3)


# --- from 0.6.0 ---


def test_applied_manifests_scale_without_pruning(release: Release, old_chart: pathlib.Path,
                                                 tmp_path: pathlib.Path) -> None:
    def apply(text: str) -> None:
        (tmp_path / "zabd.yaml").write_text(text)
        release.cluster.run("kubectl", "apply", "--filename", tmp_path / "zabd.yaml")
    apply(release.cluster.run("helm", "template", release.name, old_chart, "--set", "replicas=1,minReadySeconds=1"))
    release.await_size(1)
    apply(render({}, "--is-upgrade", "--show-only", "templates/check.yaml", release=release.name))
    release.cluster.run("kubectl", "wait", f"pod/{release.name}-check", "--for=jsonpath={.status.phase}=Succeeded")
    with release.nothing_lost():
        for size in (1, 3, 2):
            apply(render({"replicas": size, "minReadySeconds": 1}, release=release.name))
            release.await_size(size)


@pytest.mark.parametrize("before, after", [(3, 1), (1, 3)])
def test_a_release_of_0_6_0_is_scaled_with_its_upgrade_and_rolls_back(release: Release, old_chart: pathlib.Path,
                                                                      before: int, after: int) -> None:
    release.start(f"replicas={before}", old_chart)
    with release.nothing_lost():
        release.scale(after)
        assert release.runs_0_6_0() == {False}
        release.cluster.run("helm", "rollback", release.name)
        release.await_size(before)
        assert release.runs_0_6_0() == {True}
