"""With the feature gate MaxUnavailableStatefulSet, the controller deletes all pods at once, and they take turns."""

import pathlib
from collections.abc import Iterator

import pytest

from chart_release import NEW, Release, new_release, previous_chart
from control_plane import Kubernetes, control_plane

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Kubernetes]:
    with control_plane(tmp_path_factory.mktemp("cluster"), max_unavailable=True) as kubernetes:
        yield kubernetes


@pytest.fixture
def release(cluster: Kubernetes) -> Iterator[Release]:
    yield from new_release(cluster)


@pytest.fixture(scope="module")
def old_chart(cluster: Kubernetes, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    return previous_chart(cluster, tmp_path_factory.mktemp("0.6.0"))


@pytest.mark.timed
def test_an_upgrade_replaces_a_member_that_is_down(release: Release, seed: int) -> None:
    release.start()
    with release.quorum_kept(seed):
        release.break_down(0)
        release.upgrade(NEW)
        release.await_rollout()


@pytest.mark.timed
def test_a_rollback_mends_a_bad_value(release: Release, seed: int) -> None:
    old = release.start()
    with release.quorum_kept(seed):
        release.upgrade("config.tickTime=x", "--no-hooks")
        release.await_that(lambda: any("is not a number" in pod.log_text() for pod in release.running()))
        release.check_only_these_serve(*(pod for pod in old if not pod.gone))
        release.cluster.run("helm", "rollback", release.name)
        release.await_that(lambda: all(pod.gone for pod in old))
        release.await_size(3)


def test_an_upgrade_mends_an_installation_that_never_started(release: Release) -> None:
    release.install("image.tag=none")
    release.await_that(lambda: len(release.running()) == 3)
    release.upgrade("image.tag=")
    release.await_size(3)


def test_one_observer_always_serves(release: Release) -> None:
    def observers_run() -> int:
        return sum(pod.runs() for (_, name), pod in list(release.cluster.pods.items()) if "observer" in name)
    release.start("observers=2")
    release.cluster.await_rollout(f"{release.name}-observer")
    old = list(release.cluster.pods.values())
    release.upgrade(NEW)
    release.await_that(lambda: not observers_run() or all(pod.gone for pod in old))
    assert all(pod.gone for pod in old) and observers_run()


@pytest.mark.parametrize("before, after", [(1, 3), (5, 1)])
def test_a_release_of_0_6_0_is_scaled(release: Release, old_chart: pathlib.Path, before: int, after: int) -> None:
    release.start(f"replicas={before}", old_chart)
    with release.nothing_lost():
        release.scale(after)
        release.upgrade(f"replicas={before},{NEW}")
        release.await_size(before)
