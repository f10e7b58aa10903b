#!/usr/bin/python3
"""What slow disks, thin links and stalls do to the clients of an ensemble: of zabd, and of Apache ZooKeeper.

Each row is played on three new members in network namespaces, which needs root. The exit code is 1 if a row cannot be
completed, or if zabd has more lost sessions, disconnections or errors than ZooKeeper in a row.

    scripts/bench degraded --kind zabd --rows backlog,stalls --zabd /usr/bin/zabd
"""

import argparse
import ctypes
import dataclasses
import os
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import namespaces  # noqa: E402
from degraded_rows import ROWS  # noqa: E402
from degraded_stage import Outcome, play  # noqa: E402

KINDS = ("zabd", "zookeeper")
HEADER = ("| row | server | lost sessions | disconnections | errors | elections | result |\n"
          "| --- | --- | ---: | ---: | ---: | ---: | --- |")


def failures(outcomes: dict[str, Outcome | None]) -> list[str]:
    """The reasons why a row fails, from its outcome for each kind of server that was played."""
    ours, theirs = outcomes.get("zabd"), outcomes.get("zookeeper")
    if not (ours and theirs):
        return [f"not completed with {kind}" for kind, outcome in outcomes.items() if not outcome]
    limits = dataclasses.asdict(theirs.harm)
    return [f"zabd has more {name.replace('_', ' ')} than ZooKeeper ({count} > {limits[name]})"
            for name, count in dataclasses.asdict(ours.harm).items() if count > limits[name]]


def line(title: str, kind: str, outcome: Outcome | None) -> str:
    if not outcome:
        return f"| {title} | {kind} | - | - | - | - | **not completed** |"
    counts = " | ".join(f"{count:,}" for count in (*dataclasses.astuple(outcome.harm), outcome.elections))
    return f"| {title} | {kind} | {counts} | {outcome.figure} |"


def prepare(description: str, rows: list[str]) -> argparse.Namespace:
    """Parses the command line, and sets this process up for ensembles in network namespaces."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rows", type=lambda text: text.split(","), default=rows,
                        help=f"with commas; default: all of {', '.join(rows)}")
    parser.add_argument("--kind", choices=KINDS, action="append", help="default: both")
    parser.add_argument("--zabd", metavar="PROGRAM", default=os.environ.get("ZABD_BINARY", ""),
                        help="measure this server, and build nothing")
    parser.add_argument("--logs", metavar="DIR", type=pathlib.Path, help="keep the members' logs there")
    arguments = parser.parse_args()
    if unknown := [name for name in arguments.rows if name not in rows]:
        parser.error(f"no row is called '{unknown[0]}': choose from {', '.join(rows)}")
    if not (os.path.isfile(arguments.zabd) and os.access(arguments.zabd, os.X_OK)):
        parser.error(f"--zabd: '{arguments.zabd}' is not a program")
    if not namespaces.available():
        parser.error("cannot create network namespaces: run as root, with iproute2 installed")
    try:    # the loader only warns of a missing LD_PRELOAD, and all disks would be fast
        ctypes.CDLL(os.environ.setdefault("ZABD_SLOW_DISK_SHIM", "libzabd_slow_disk_shim.so"))
    except OSError as error:
        parser.error(f"{error}: run once without --zabd to build it, or add its directory to LD_LIBRARY_PATH")
    os.environ["ZABD_BINARY"] = arguments.zabd
    signal.signal(signal.SIGTERM, signal.default_int_handler)       # clean up, as after Ctrl-C
    if arguments.logs:
        arguments.logs.mkdir(parents=True, exist_ok=True)
    return arguments


def main() -> int:
    arguments = prepare(__doc__, list(ROWS))
    lines, reasons = [], []
    for name in arguments.rows:
        outcomes = {}
        for kind in arguments.kind or KINDS:
            began = time.monotonic()
            outcomes[kind] = play(ROWS[name], kind, arguments.logs and arguments.logs / f"{name}-{kind}.log")
            print(line(name, kind, outcomes[kind]), f"took {time.monotonic() - began:.0f} s", file=sys.stderr)
            lines.append(line(ROWS[name].title, kind, outcomes[kind]))
        reasons += [f"- {name}: {reason}" for reason in failures(outcomes)]
    print(HEADER, *lines, sep="\n")
    if reasons:
        print("", *reasons, sep="\n")
    return 1 if reasons else 0


if __name__ == "__main__":
    sys.exit(main())
