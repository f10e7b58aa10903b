"""Users' programs through bad days: the server is killed, and each is stopped for longer than its session lives."""

import pathlib
import random
import signal
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest
from kazoo.client import KazooClient

import harness
from waiting import SECONDS, eventually

pytestmark = pytest.mark.full

ROUNDS = 3
STOPPED_SECONDS = 3.0  # the programs' sessions live for two
AWAY_SECONDS = 1.0  # the server


class Program:
    """One that runs, and what it prints."""

    def __init__(self, directory: pathlib.Path, *command: str | pathlib.Path):
        self.output = directory / f"{pathlib.Path(command[0]).name}-{id(self)}"
        with open(self.output, "wb") as output, open(f"{self.output}.errors", "wb") as errors:
            self.process = subprocess.Popen(list(map(str, command)), stdout=output, stderr=errors)

    def lines(self) -> list[str]:
        return self.output.read_text().splitlines()

    def await_last_line(self, line: str) -> None:
        def printed() -> bool:
            assert self.process.poll() is None, pathlib.Path(f"{self.output}.errors").read_text()
            return self.lines()[-1:] == [line]

        eventually(printed, lambda: f"waiting for {line!r}: {self.lines()[-5:]}")


@pytest.fixture(scope="module")
def programs(build_project: Callable[[pathlib.Path], pathlib.Path]) -> pathlib.Path:
    return build_project(pathlib.Path(__file__).resolve().parents[1] / "programs")


@pytest.fixture
def server(make_server: Callable[..., harness.Server]) -> harness.Server:
    return make_server(config={"tickTime": "100", "maxSessionTimeout": 1000 * SECONDS}).start()


@pytest.fixture
def start(programs: pathlib.Path, server: harness.Server, tmp_path: pathlib.Path) -> Iterator[Callable[..., Program]]:
    """A function of a program's name and further arguments."""
    started = []

    def start_one(name: str, *arguments: str | pathlib.Path) -> Program:
        started.append(Program(tmp_path, programs / name, server.address, *arguments))
        return started[-1]

    yield start_one
    for program in started:
        program.process.kill()
        program.process.wait()


def bad_days(server: harness.Server, programs: list[Program]) -> None:
    """Stops one program after the other, and meanwhile kills the server."""
    for _ in range(ROUNDS):
        stopped = random.choice(programs)
        time.sleep(random.uniform(0.3, 0.6))
        stopped.process.send_signal(signal.SIGSTOP)
        time.sleep(STOPPED_SECONDS)
        server.kill()
        stopped.process.send_signal(signal.SIGCONT)
        time.sleep(AWAY_SECONDS)
        server.start()


@pytest.fixture
def kazoo(server: harness.Server) -> Iterator[KazooClient]:
    soon = {"max_tries": -1, "max_delay": 0.2}
    client = KazooClient(server.address, timeout=SECONDS, connection_retry=soon, command_retry=soon)
    client.start(SECONDS)
    yield client
    client.stop()
    client.close()


def test_each_order_is_done_once(server: harness.Server, start: Callable[..., Program], kazoo: KazooClient) -> None:
    kazoo.create("/done", b"0")
    workers = [start("worker") for _ in range(3)]

    def orders_done() -> int:
        return sum(worker.output.read_text().count("done") for worker in workers)

    eventually(lambda: all(worker.lines() for worker in workers))
    bad_days(server, workers)
    before = orders_done()
    eventually(lambda: orders_done() > before + 100)
    kazoo.retry(kazoo.create, "/stop")
    assert [worker.process.wait(SECONDS) for worker in workers] == [0, 0, 0]
    told = [line.split() for worker in workers for line in worker.lines()]
    done = [int(order) for outcome, order in told if outcome == "done"]
    unsure = {int(order) for outcome, order in told if outcome == "unsure"}
    assert len(done) > 100
    assert len(set(done)) == len(done), "an order was done twice"
    everything = set(range(1, int(kazoo.retry(kazoo.get, "/done")[0]) + 1))
    assert everything - set(done) <= unsure, "an order was skipped"


def test_one_scheduler_runs_at_a_time(server: harness.Server, start: Callable[..., Program],
                                      tmp_path: pathlib.Path) -> None:
    log = tmp_path / "jobs"
    schedulers = [start("scheduler", log) for _ in range(3)]

    def jobs() -> list[list[int]]:
        """The time and the token of each, from the complete lines."""
        return [list(map(int, line.split())) for line in log.read_text().split("\n")[:-1]]

    eventually(log.exists)
    bad_days(server, schedulers)
    before = len(jobs())
    eventually(lambda: len(jobs()) > before + 50)
    tokens = [token for _, token in sorted(jobs())]
    assert tokens == sorted(tokens), "a job of a former leader's"
    assert len(tokens) > 50 and all(scheduler.process.poll() is None for scheduler in schedulers)


def test_the_registry_and_the_settings_are_right_again(server: harness.Server, start: Callable[..., Program],
                                                       kazoo: KazooClient) -> None:
    kazoo.create("/settings", b"first")
    instances = [start("registry", name) for name in "abc"]
    reader = start("settings")
    for instance in instances:
        instance.await_last_line("a b c")
    reader.await_last_line("first")
    bad_days(server, [*instances, reader])
    kazoo.retry(kazoo.set, "/settings", b"last")
    reader.await_last_line("last")
    for instance in instances:
        instance.await_last_line("a b c")
    instances[0].process.kill()
    for instance in instances[1:]:
        instance.await_last_line("b c")
