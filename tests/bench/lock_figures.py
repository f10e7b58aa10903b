"""Locks and elections: our recipes on zabd, beside Curator on ZooKeeper. scripts/bench clients prints the figures."""

import contextlib
import pathlib
import random
import statistics
import subprocess
import time

import contestants
import harness

Command = list[str | pathlib.Path]

CONTENDERS = 8
SESSION_MS = 4000       # the shortest that both servers allow by default
LASTING_SESSION_MS = 30000
WARM_UP_SECONDS = 20    # of a new JVM
CRASHES_PER_ROUND = 3
JARS = "/usr/share/java/curator-recipes.jar:/usr/share/java/slf4j-nop.jar"


def curator(directory: pathlib.Path) -> Command:
    """The command of Locks.java."""
    source = pathlib.Path(__file__).with_name("Locks.java")
    subprocess.run(["javac", "-proc:none", "-cp", JARS, "-d", directory, source], check=True)
    return ["java", "-cp", f"{JARS}:{directory}", "Locks"]


def hand_overs(command: Command, server: harness.Server, warm_up: float, seconds: float) -> float:
    words = [*command, server.address, LASTING_SESSION_MS, CONTENDERS, warm_up, seconds]
    return float(subprocess.run(list(map(str, words)), check=True, stdout=subprocess.PIPE).stdout)


def costs(command: Command, server: harness.Server, seconds: float) -> tuple[float, float]:
    """Requests and fsyncs for each grant, as the server counts them. A grant takes two transactions."""
    def counts() -> list[float]:
        figures = dict(line.split("\t") for line in server.word("mntr").splitlines())
        zxid = server.word("srvr").partition("Zxid: ")[2].split()[0]
        return [float(figures["zk_packets_received"]), float(figures["zk_cnt_fsynctime"]), int(zxid, 16) / 2]

    before = counts()
    hand_overs(command, server, 0, seconds)
    requests, fsyncs, grants = (after - earlier for after, earlier in zip(counts(), before))
    return requests / grants, fsyncs / grants


def successions(command: Command, server: harness.Server, count: int) -> list[float]:
    """Seconds from the SIGKILL of a leader's process to the moment when its successor knows that it leads."""
    def await_line(candidate: subprocess.Popen[str], line: str) -> None:
        assert candidate.stdout and candidate.stdout.readline() == line

    def stand() -> subprocess.Popen[str]:
        candidate = stack.enter_context(subprocess.Popen([*command, server.address, str(SESSION_MS), "lead"],
                                                         stdout=subprocess.PIPE, text=True))
        stack.callback(candidate.kill)
        await_line(candidate, "stands\n")
        return candidate

    with contextlib.ExitStack() as stack:
        leader, times = stand(), []
        await_line(leader, "leads\n")
        for _ in range(count):
            successor = stand()
            time.sleep(random.uniform(0.5, 1.5) * SESSION_MS / 1000)    # any moment between two pings, and two ticks
            leader.kill()
            killed = time.monotonic()
            await_line(successor, "leads\n")
            times.append(time.monotonic() - killed)
            leader = successor
    return times


def table(programs: contestants.Programs, directory: pathlib.Path, rounds: int, seconds: float) -> str:
    ours: Command = [programs.locks]
    sides = {"zabd": ("our recipes on zabd", ours, 1),
             "zookeeper": ("Curator on ZooKeeper", curator(directory), WARM_UP_SECONDS)}
    servers = {}
    rates: dict[str, list[float]] = {kind: [] for kind in sides}
    lines = ["| | handoffs / s | requests each | fsyncs each "
             "| from a leader's crash to its successor: median | longest |",
             "| --- | ---: | ---: | ---: | ---: | ---: |"]
    with contextlib.ExitStack() as stack:
        for kind in sides:
            servers[kind] = programs.start(kind, directory / f"locks-{kind}")
            stack.callback(servers[kind].kill)
        for _ in range(rounds):
            for kind, (_, command, warm_up) in sides.items():
                contestants.await_quiet(servers["zookeeper"])
                rates[kind].append(hand_overs(command, servers[kind], warm_up, seconds))
        for kind, (name, command, _) in sides.items():
            requests, fsyncs = costs(command, servers[kind], seconds)
            times = successions(command, servers[kind], rounds * CRASHES_PER_ROUND)
            lines.append(f"| {name} | {statistics.median(rates[kind]):,.0f} | {requests:.1f} | {fsyncs:.2f} "
                         f"| {statistics.median(times):.1f} s | {max(times):.1f} s |")
    return "\n".join(lines)
