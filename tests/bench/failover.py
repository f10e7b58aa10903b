#!/usr/bin/python3
"""How long clients cannot write when a member of an ensemble fails: of zabd, and of Apache ZooKeeper.

In every round clients write steadily, each through one server that will not fail, one write after the other. Then the
leader (or a follower) is struck:

    killed      SIGKILL: its connections are closed at once
    stopped     SIGSTOP: it is silent, as after a power cut or without its cable
    hung-disk   no sync returns (zabd only)
    full-disk   nothing more fits on its disk; the others have room (zabd only; needs root, for a tmpfs)
    replaced    another process takes its place (zabd only). Here the clients are the member's own

What is told is each client's gap: the longest time between two acknowledgements around that moment. The member comes
back before the next round.

    scripts/bench failover --rounds 20 --strike killed --strike stopped
"""

import argparse
import pathlib
import random
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from ensemble import DEFAULT_TIMES  # noqa: E402
from fragile import FragileEnsemble  # noqa: E402
from writers import Writer, lost  # noqa: E402

KINDS = ("zabd", "zookeeper")
VICTIMS = ("leader", "follower")
STRIKES_OF_BOTH = ("killed", "stopped")
DISK_MEBIBYTES = 256


def victim_of(ensemble, role, rng):
    leader = ensemble.await_all_in()
    return leader if role == "leader" else rng.choice([n for n in ensemble.voters if n != leader])


def one_round(ensemble, number, role, clients, rng, how):
    """The gap of each client, in seconds."""
    victim = victim_of(ensemble, role, rng)
    survivors = [victim] if how == "replaced" else [n for n in ensemble.voters if n != victim]
    writers = [Writer(f"round{number}-{role}-client{c}", [ensemble[survivors[c % len(survivors)]]])
               for c in range(clients)]
    for writer in writers:
        writer.wait_for_progress()
    time.sleep(rng.uniform(0.2, 1))     # so that it meets any moment of a tick
    struck_at = time.monotonic()
    ensemble.strike(how, victim)
    if role == "leader" and how != "replaced":
        ensemble.eventually(lambda: ensemble.leader() not in (None, victim), "nobody takes over")
    for writer in writers:
        writer.wait_for_progress()
    until = time.monotonic()
    for writer in writers:
        writer.stop()
    ensemble.relieve(how, victim)
    ensemble.await_all_in()
    missing = lost(writers, ensemble[survivors[0]])
    if missing:
        raise SystemExit(f"acknowledged and lost: {missing[:5]}")
    return [writer.gap(struck_at, until) for writer in writers]


def measure(kind, role, how, arguments):
    rng = random.Random(arguments.seed)
    times = {**DEFAULT_TIMES, "tickTime": arguments.tick}
    with tempfile.TemporaryDirectory(prefix="zabd-failover-") as directory:
        mebibytes = DISK_MEBIBYTES if how == "full-disk" else 0
        with FragileEnsemble(directory, mebibytes, kind=kind, voters=arguments.voters, config=times) as ensemble:
            gaps = []
            for number in range(arguments.rounds):
                gaps += one_round(ensemble, number, role, arguments.clients, rng, how)
                print(f"{kind} {role} {how} {number + 1}/{arguments.rounds}: {max(gaps[-arguments.clients:]) * 1000:.0f} ms",
                      file=sys.stderr, flush=True)
            return gaps


def row(kind, role, how, gaps):
    milliseconds = sorted(gap * 1000 for gap in gaps)
    ninetieth = milliseconds[int(len(milliseconds) * 0.9)] if len(milliseconds) > 1 else milliseconds[0]
    return (f"| {kind} | {role} | {how} | {len(gaps)} | {statistics.median(milliseconds):.0f} | {ninetieth:.0f} "
            f"| {milliseconds[-1]:.0f} |")


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=20, help="kills of each kind")
    parser.add_argument("--voters", type=int, default=3)
    parser.add_argument("--clients", type=int, default=4)
    parser.add_argument("--tick", type=int, default=2000, help="tickTime in ms")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--kind", choices=KINDS, action="append", help="default: both")
    parser.add_argument("--victim", choices=VICTIMS, action="append", help="default: both")
    parser.add_argument("--strike", choices=FragileEnsemble.STRIKES, action="append", help="default: killed")
    return parser.parse_args()


def main():
    arguments = parse()
    rows = [row(kind, role, how, measure(kind, role, how, arguments))
            for how in arguments.strike or ["killed"] for kind in arguments.kind or KINDS
            if kind == "zabd" or how in STRIKES_OF_BOTH for role in arguments.victim or VICTIMS]
    print("| server | member | is | gaps | median ms | 90 % ms | max ms |\n| --- | --- | --- | --- | --- | --- | --- |")
    print("\n".join(rows))


if __name__ == "__main__":
    main()
