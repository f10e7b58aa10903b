"""Installs what the tests need, builds them and runs them. Without arguments, it runs the stage `usual`."""

import argparse
import subprocess
import sys
import time

from stages import CI, FULL, LONG, STAGES, USUAL
from steps import Part, Prepare, run_part
from tally import Tally
from touched import changed_since, touched_by

INTERRUPTED = 130
GROUPS = {"ci": [USUAL, *CI], "full": [*CI, *FULL], "long": LONG}


def stages_text() -> str:
    lines = []
    for title, stages in (("the default", [USUAL]), ("--ci and --full", CI), ("--full", FULL), ("--long", LONG)):
        lines.append(f"\nstages of {title}:")
        for stage in stages:
            name = stage.name + (f"[:1-{len(stage.parts)}]" if len(stage.parts) > 1 else "")
            lines.append(f"  {name:20}{stage.summary}")
    return "\n".join(lines)


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="scripts/test", description=__doc__, epilog=stages_text(), allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("stages", nargs="*", metavar="STAGE[:PART]", help="a stage, or one of its parts, as in sim:2")
    parser.add_argument("--since", metavar="COMMIT", help="the stages that the changes since this commit touch")
    parser.add_argument("--ci", action="store_true", help="what .ci/run checks, which includes `usual`")
    parser.add_argument("--full", action="store_true", help="all stages but `usual` and the long ones")
    parser.add_argument("--long", action="store_true", help="all long stages, unless stages are named")
    parser.add_argument("--list", action="store_true", help="print the stages instead of running them")
    return parser


def chosen_names(arguments: argparse.Namespace) -> list[str]:
    groups = [group for group in GROUPS if vars(arguments)[group] and not (group == "long" and arguments.stages)]
    names = [stage.name for group in groups for stage in GROUPS[group]] + arguments.stages
    if arguments.since is not None:
        return touched_by(changed_since(arguments.since)) + names
    return names or [USUAL.name]


def parts_of(name: str) -> dict[str, Part]:
    """Of STAGE or STAGE:PART, by their names. Empty if there is no such stage or part."""
    stage = STAGES.get(name.partition(":")[0])
    if stage is None:
        return {}
    parts = {f"{stage.name}:{number}" if len(stage.parts) > 1 else stage.name:
             [Prepare(f"scripts/setup {stage.setup}"), *steps] for number, steps in enumerate(stage.parts, start=1)}
    return {part: steps for part, steps in parts.items() if name in (stage.name, part)}


def run(parts: dict[str, Part]) -> int:
    tallies = {name: Tally() for name in parts}
    results = dict.fromkeys(parts, "not finished")
    code = 0
    try:
        for name, steps in parts.items():
            print(f"\n=== {name}", flush=True)
            start = time.monotonic()
            run_part(steps, tallies[name])
            results[name] = f"{(time.monotonic() - start) / 60:4.1f} min  {tallies[name]}"
    except KeyboardInterrupt:
        code = INTERRUPTED
    print("\n=== results")
    for name, tally in tallies.items():
        print(f"{name:18}{results[name]}", *(f"    FAILED: {failure}" for failure in tally.failures), sep="\n")
    total = sum(tallies.values(), Tally())
    print(f"interrupted; without the step that was running: {total}" if code else total)
    return code or int(total.failed > 0)


def main() -> int:
    parser = make_parser()
    arguments = parser.parse_intermixed_args()
    if {"sim", "e2e"}.intersection(arguments.stages) and not arguments.long:
        parser.error("the stages sim and e2e take hours, so they need --long; `usual` has their quick tests")
    try:
        names = chosen_names(arguments)
    except (subprocess.CalledProcessError, FileNotFoundError) as error:
        parser.error(f"--since {arguments.since}: {error}")
    parts: dict[str, Part] = {}
    for name in names:
        parts |= parts_of(name) or parser.error(f"there is no stage or part '{name}'; --help lists them")
    if not parts:
        print(f"test: nothing has changed since {arguments.since}", file=sys.stderr)
    if arguments.list:
        sys.stdout.writelines(f"{name}\n" for name in parts)
        return 0
    return run(parts)


if __name__ == "__main__":
    sys.exit(main())
