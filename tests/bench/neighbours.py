#!/usr/bin/python3
"""What one heavy application does to the other clients of an ensemble: of zabd, and of Apache ZooKeeper.

Each row is played on three new members, beside a quiet client that takes and releases a lock. The goals for zabd:

    no election, no lost session and no disconnection, and all answers and events arrive
    no step takes more than 10 ms of processor time, or 50 ms at a scale above 1
    the quiet client's longest wait is at most a tenth of that with ZooKeeper, or 50 ms if that is more

    scripts/bench neighbours --scale 10 --kind zabd --rows session-end,fan-out
"""

import argparse
import pathlib
import resource
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import neighbour_rows  # noqa: E402
from neighbour_stage import Arrived, Options, Outcome, play  # noqa: E402

KINDS = ("zabd", "zookeeper")
STEP_MS_MAX = 10
STEP_MS_MAX_SCALED = 50
WAIT_MS_ALLOWED = 50
WAIT_SHARE_MAX = 0.1    # of the wait with ZooKeeper

HEADER = ("| row | server | elections | lost sessions | disconnections | arrived | longest wait ms | longest step ms "
          "| goals met |\n| --- | --- | ---: | ---: | ---: | --- | ---: | ---: | --- |")


def verdict(ours: Outcome, theirs: Outcome | None, scale: float) -> str:
    """yes, no with the goals that are missed, or open with the figures that are needed to tell."""
    their_wait_ms = theirs.wait_ms if theirs else None
    waited_long = (ours.wait_ms or 0) > max(WAIT_MS_ALLOWED, WAIT_SHARE_MAX * (their_wait_ms or 0))
    missed = {
        "failure": bool(ours.remarks),
        "election": bool(ours.elections),
        "lost session": ours.lost_sessions > 0,
        "disconnection": ours.disconnections > 0,
        "arrived": ours.arrived is not None and ours.arrived.count != ours.arrived.wanted,
        "wait": waited_long and their_wait_ms is not None,
        "step": (ours.step_ms or 0) > (STEP_MS_MAX if scale <= 1 else STEP_MS_MAX_SCALED),
    }
    unknown = {"the step": ours.step_ms is None, "ZooKeeper's wait": waited_long and their_wait_ms is None}
    if any(missed.values()):
        return "**no**: " + ", ".join(goal for goal in missed if missed[goal])
    if any(unknown.values()):
        return "open: needs " + " and ".join(figure for figure in unknown if unknown[figure])
    return "yes"


def arrived_text(arrived: Arrived) -> str:
    return "all" if arrived.count == arrived.wanted else f"{arrived.count:,} of {arrived.wanted:,} {arrived.unit}"


def line(title: str, kind: str, outcome: Outcome, goals: str) -> str:
    def figure(value: float | None, decimals: int = 0) -> str:
        return "-" if value is None else f"{value:,.{decimals}f}"
    arrived = "; ".join(([arrived_text(outcome.arrived)] if outcome.arrived else []) + outcome.remarks)
    cells = (title, kind, figure(outcome.elections), figure(outcome.lost_sessions), figure(outcome.disconnections),
             arrived, figure(outcome.wait_ms), figure(outcome.step_ms, 1), goals)
    return f"| {' | '.join(cells)} |"


def parse() -> argparse.Namespace:
    names = list(neighbour_rows.rows(Options()))
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--scale", type=float, default=Options.scale, help="10: ten times the size; default: 1")
    parser.add_argument("--rows", type=lambda text: text.split(","), default=names,
                        help=f"with commas; default: all of {', '.join(names)}")
    parser.add_argument("--kind", choices=KINDS, action="append", help="default: both")
    parser.add_argument("--member", choices=("leader", "follower"), default=Options.member,
                        help="where all clients connect; default: leader")
    parser.add_argument("--patience", type=float, default=Options.patience_seconds,
                        help="seconds without progress that end a wait; default: %(default)s")
    parser.add_argument("--silence", type=int, metavar="MS", help="zabd.silenceMs, for a machine that stalls")
    arguments = parser.parse_args()
    if unknown := [name for name in arguments.rows if name not in names]:
        parser.error(f"no row is called '{unknown[0]}': choose from {', '.join(names)}")
    if not (arguments.scale > 0 and arguments.patience > 0):
        parser.error("--scale and --patience must be above 0")
    return arguments


def main() -> None:
    arguments = parse()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    options = Options(scale=arguments.scale, member=arguments.member, patience_seconds=arguments.patience,
                      silence_ms=arguments.silence)
    rows, lines = neighbour_rows.rows(options), []
    for name in arguments.rows:
        outcomes = {}
        for kind in arguments.kind or KINDS:
            began = time.monotonic()
            outcomes[kind] = play(rows[name], kind, options)
            print(line(name, kind, outcomes[kind], f"took {time.monotonic() - began:.1f} s"), file=sys.stderr)
        for kind, outcome in outcomes.items():
            goals = verdict(outcome, outcomes.get("zookeeper"), options.scale) if kind == "zabd" else "-"
            lines.append(line(rows[name].title, kind, outcome, goals))
    print(HEADER, *lines, sep="\n")


if __name__ == "__main__":
    main()
