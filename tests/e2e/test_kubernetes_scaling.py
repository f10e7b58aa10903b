"""`helm upgrade --set replicas=N` alone changes the size, with Kubernetes' own controllers and clients at work."""

import pathlib
from collections.abc import Iterator

import pytest

import harness
import releases
from chart_release import NEW, REPLICAS_MAX, STANDS_SECONDS, WAITS, Release, earlier_chart, new_release
from control_plane import Kubernetes, control_plane, render
from waiting import SECONDS, eventually, throughout

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

DNS_CACHE_SECONDS_MAX = 60      # as in the chart


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Kubernetes]:
    with control_plane(tmp_path_factory.mktemp("cluster"), cache_seconds=3) as kubernetes:
        yield kubernetes


@pytest.fixture
def release(cluster: Kubernetes) -> Iterator[Release]:
    yield from new_release(cluster)


@pytest.fixture(scope="module")
def old_chart(cluster: Kubernetes, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    return earlier_chart(cluster, "0.4.0", tmp_path_factory.mktemp("0.4.0"), releases.program_of("0.4.0"))


@pytest.fixture(scope="module")
def chart_0_5_0(cluster: Kubernetes, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    return earlier_chart(cluster, "0.5.0", tmp_path_factory.mktemp("0.5.0"), releases.program_of("0.5.0"))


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
    release.await_that(lambda: len(release.running()) == 2 and release[1].serves())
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


# --- from 0.5.0 ---


def test_applied_manifests_scale_without_pruning(release: Release, chart_0_5_0: pathlib.Path,
                                                 tmp_path: pathlib.Path) -> None:
    def apply(text: str) -> None:
        (tmp_path / "zabd.yaml").write_text(text)
        release.cluster.run("kubectl", "apply", "--filename", tmp_path / "zabd.yaml")
    apply(release.cluster.run("helm", "template", release.name, chart_0_5_0, "--set", "replicas=1,minReadySeconds=1"))
    release.await_size(1)
    apply(render({}, "--is-upgrade", "--show-only", "templates/check.yaml", release=release.name))
    release.cluster.run("kubectl", "wait", f"pod/{release.name}-check", "--for=jsonpath={.status.phase}=Succeeded")
    with release.nothing_lost():
        for size in (1, 3, 2):
            apply(render({"replicas": size, "minReadySeconds": 1}, release=release.name))
            release.await_size(size)


def test_a_release_of_0_5_0_shrinks_with_its_upgrade_and_rolls_back(release: Release,
                                                                    chart_0_5_0: pathlib.Path) -> None:
    release.start(chart=chart_0_5_0)
    with pytest.raises(AssertionError, match="pods of an earlier chart cannot pause"):
        release.upgrade("paused=true")
    with release.nothing_lost():
        release.scale(1)
        release.cluster.run("helm", "rollback", release.name)
        release.await_size(3)


def test_an_upgrade_mends_what_a_failed_one_of_0_5_0_has_left(release: Release, chart_0_5_0: pathlib.Path) -> None:
    release.start(chart=chart_0_5_0)
    upgrade = ("helm", "upgrade", release.name, chart_0_5_0, "--reuse-values", "--no-hooks", "--set")
    with pytest.raises(AssertionError, match="UPGRADE FAILED"):
        release.cluster.run(*upgrade, "replicas=1", "--wait", "--timeout", "500ms")
    release.await_size(1)
    release.cluster.run(*upgrade, "replicas=3")
    with release.nothing_lost():
        release.scale(3)
    release.scale(3)
    assert "-size-" not in release.cluster.run("kubectl", "get", "services")


# --- from 0.4.0 ---


@pytest.mark.parametrize("before, after", [(1, 3), (3, 5), (5, 3), (3, 1)])
def test_a_release_of_0_4_0_changes_its_chart_and_size_at_once(release: Release, old_chart: pathlib.Path, before: int,
                                                               after: int) -> None:
    old = release.start(f"replicas={before}", old_chart)
    assert "zabd-0.4.0" in harness.four_letter_word(2181, "srvr", old[0].address)
    with release.nothing_lost():
        release.scale(after)
        release.scale(before)


@pytest.mark.parametrize("before, after, finished", [(3, 3, True), (3, 5, True), (1, 3, True), (3, 1, False)])
def test_a_rollback_to_0_4_0(release: Release, old_chart: pathlib.Path, before: int, after: int,
                             finished: bool) -> None:
    release.start(f"replicas={before}", old_chart)
    with release.nothing_lost():
        release.upgrade(f"replicas={after}")
        if finished:
            release.await_size(after)
        release.cluster.run("helm", "rollback", release.name)
        release.await_size(before)
    assert all("zabd-0.4.0" in harness.four_letter_word(2181, "srvr", pod.address) for pod in release.running())
    release.scale(after)


def test_a_rollback_to_fewer_members_of_0_4_0_while_dns_has_the_later_size(release: Release,
                                                                           old_chart: pathlib.Path) -> None:
    """All pods are deleted at once, and none knows that it is surplus. The first could not start again."""
    release.start("replicas=1", old_chart)
    with release.nothing_lost():
        release.scale(3)
        members = release.running()
        release.cluster.network.keep_answer(f"{release.name}-size.default.svc.cluster.local", seconds=30)
        release.cluster.run("helm", "rollback", release.name)
        release.await_that(lambda: all(pod.deleted for pod in members))
        throughout(STANDS_SECONDS, lambda: all(pod.runs() for pod in members), release.cluster.logs)
        release.await_size(1)


def test_a_left_over_service_of_0_4_0_holds_a_deleted_pod_only_until_dns_caches_expire(release: Release) -> None:
    leaving = release.start()[2]
    left_over = f"{release.name}-voters-1"
    release.cluster.run("kubectl", "create", "service", "clusterip", left_over, "--tcp=2181")
    release.await_that(lambda: f"{left_over}.default.svc.cluster.local" in release.cluster.network.names)
    with release.nothing_lost():
        release.cluster.run("kubectl", "delete", "pod", leaving.name, "--wait=false")
        leaving.await_log("waiting for the 1 voters of the earlier chart")
        eventually(lambda: leaving.gone, release.cluster.logs, timeout=DNS_CACHE_SECONDS_MAX + SECONDS)
        release.await_size(3)


def test_a_rollback_to_more_members_of_0_4_0_leaves_the_ensemble_serving(release: Release,
                                                                         old_chart: pathlib.Path) -> None:
    release.start(chart=old_chart)
    with release.nothing_lost():
        release.scale(1)
        release.cluster.run("helm", "rollback", release.name)
        release.await_that(lambda: all("the members have changed" in release[n].log_text() for n in (1, 2)))
        release.check_only_these_serve(release[0])
        release.scale(3)


def test_the_image_of_0_4_0_runs_but_does_not_scale(release: Release, old_chart: pathlib.Path) -> None:
    release.start("image.tag=0.4.0", old_chart)
    with release.nothing_lost():
        with release.check_fails("raise image.tag too"):
            release.upgrade("replicas=5")
        release.upgrade(NEW)
        release.await_size(3)
