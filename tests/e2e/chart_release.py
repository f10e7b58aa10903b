"""A release of the Helm chart in a cluster (control_plane.py), and what tests do with it."""

import concurrent.futures
import contextlib
import itertools
import pathlib
import re
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

import pytest

import harness
import releases
import wire
from control_plane import CHART, Kubernetes
from ledger import Ledger
from pods import Member, Pod, clients_at_work
from waiting import eventually, throughout
from wire import Op

WAITS = "the quorum needs this member"
STANDS_SECONDS = 4          # in which a rollout that did not wait would have deleted the next pod
NEW = "config.maxClientCnxns=100"
REPLICAS_MAX = 15
RELEASE_NUMBERS = itertools.count()


class Release:
    """Of the chart, or of the plain manifests."""

    def __init__(self, cluster: Kubernetes, name: str) -> None:
        self.cluster = cluster
        self.name = name
        self.members = [self._member(number) for number in range(3)]

    def _member(self, number: int, by_name: bool = False) -> Member:
        return Member(lambda: self.cluster.pods.get(("default", f"{self.name}-{number}")) or self[0], by_name)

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
        names = (("default", f"{self.name}-{number}") for number in range(REPLICAS_MAX))
        return [pod for name in names if (pod := self.cluster.pods.get(name)) and not pod.gone]

    def leader(self) -> Pod:
        """Waits until there is one."""
        def leaders() -> list[Pod]:
            return [pod for pod in self.running() if "Mode: leader" in pod.execute("zkServer.sh", "status").stdout]
        return eventually(leaders, self.cluster.logs)[0]

    def runs_0_6_0(self) -> set[bool]:
        """One answer if all members agree."""
        return {"zabd-0.6.0" in harness.four_letter_word(2181, "srvr", pod.address) for pod in self.running()}

    def await_that(self, holds: Callable[[], object]) -> None:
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

    def await_size(self, size: int) -> None:
        """Until just that many servers run, and each serves and knows them all as the voters."""
        def voters(pod: Pod) -> list[int]:
            lines = pod.execute("cat", "/data/zabd/members").stdout
            return sorted(map(int, re.findall(r"server\.(\d+)=.*:participant", lines))) if pod.serves() else []

        def is_done() -> bool:
            time.sleep(0.2)     # each look starts processes
            running = [pod for pod in list(self.cluster.pods.values()) if pod.runs() and "observer" not in pod.name]
            return len(running) == size and all(voters(pod) == list(range(1, size + 1)) for pod in running)
        self.await_rollout()
        self.await_that(is_done)

    def scale(self, size: int) -> None:
        self.upgrade(f"replicas={size}")
        self.await_size(size)

    @contextlib.contextmanager
    def nothing_lost(self, by_name: bool = False) -> Iterator[None]:
        """Clients hold locks and write. No write and no session is lost, and no server ever serves another tree."""
        ledger = Ledger([self._member(number, by_name) for number in range(3)], timeout_ms=40_000)
        ended = threading.Event()
        histories: set[str] = set()

        def watch() -> None:
            while not ended.wait(0.5):
                for pod in self.running():
                    with contextlib.suppress(OSError):
                        if pod.serves():
                            histories.update(re.findall(r"(?m)^History: \w+", harness.four_letter_word(
                                2181, "hlth", pod.address)))
        with concurrent.futures.ThreadPoolExecutor() as threads:
            watcher = threads.submit(watch)
            ledger.start()
            try:
                ledger.await_progress()
                yield
                ledger.await_progress()
            finally:
                ended.set()
                ledger.stop()
            watcher.result()
        assert len(histories) == 1 and not ledger.lost_sessions(), self.cluster.logs()
        for pod in self.running():
            with wire.open_session(Member(lambda: pod)) as link:
                link.result(Op.SYNC, wire.sync("/"))
                paths = {f"/{name}" for name in link.result(Op.GET_CHILDREN, wire.get_children("/"))}
            assert ledger.problems(paths, given_up=()) == []


def new_release(cluster: Kubernetes) -> Iterator[Release]:
    """For a fixture. It is not installed yet."""
    yield Release(cluster, f"zk{next(RELEASE_NUMBERS)}")
    cluster.run("kubectl", "delete", "statefulsets,services,pods", "--all", "--wait=false")
    for pod in cluster.pods.values():
        pod.kill()
    eventually(lambda: not cluster.get("/api/v1/pods")["items"], cluster.logs)
    cluster.pods.clear()


def previous_chart(cluster: Kubernetes, directory: pathlib.Path) -> pathlib.Path:
    """Unpacks the chart of 0.6.0. From now on its image can be pulled."""
    releases.unpack(releases.ROOT / "0.6.0/deploy.tar.xz", directory)
    cluster.network.add_image("zabd:0.6.0", releases.program_of("0.6.0"), *directory.glob("deploy/container/*"))
    return directory / "deploy/kubernetes/helm/zabd"
