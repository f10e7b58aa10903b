"""Checks the upper bounds on time that tests only record (tests/e2e/timings.py). It needs an idle machine.

Runs these tests one after another, and prints the longest time for each bound. The exit code is 1 if a bound is missed
or a test fails.
"""

import argparse
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from collections import defaultdict

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build/release"


def mentions(path: pathlib.Path, text: str) -> bool:
    """Whether a file, or a source file in a folder, has the text."""
    return any(text in file.read_text() for file in (path, *path.glob("*")) if file.suffix in (".py", ".cpp"))


def program_of(source: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """The nearest folder above a unit test that has a program, and that program."""
    for folder in source.parents:
        if (program := BUILD / f"tests/unit/zabd_unit_{folder.name}").exists():
            return folder, program
    sys.exit(f"timings: no program runs {source}")


def commands(pattern: str) -> list[list[str]]:
    """One for each program of unit tests and each file of pytest that has timed tests, if its path matches."""
    timed = [source for source in sorted((ROOT / "tests/unit").rglob("*.cpp")) if mentions(source, "[timed]")]
    found = {folder: [str(program), "[timed]"] for folder, program in map(program_of, timed)}
    for test in json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=BUILD))["tests"]:
        properties = {one["name"]: one["value"] for one in test["properties"]}
        for path in map(pathlib.Path, test.get("command", [])):
            if path.is_relative_to(ROOT / "tests") and mentions(path, "mark.timed"):
                found.setdefault(path, ["env", *properties["ENVIRONMENT"], *test["command"], "-m", "timed"])
    return [command for path, command in found.items() if re.search(pattern, str(path.relative_to(ROOT)))]


def report(records: str) -> bool:
    """Prints a table of the recorded lines. Returns whether there are some, and all are within their bounds."""
    taken: dict[tuple[str, float], list[float]] = defaultdict(list)
    for line in records.splitlines():
        seconds, at_most, what = line.split("\t")
        taken[what, float(at_most)].append(float(seconds))
    print("| what | runs | longest, s | bound, s | holds |\n| --- | ---: | ---: | ---: | --- |")
    for (what, bound), runs in taken.items():
        print(f"| {what} | {len(runs)} | {max(runs):.3f} | {bound:g} | {'yes' if max(runs) <= bound else '**no**'} |")
    return bool(taken) and all(max(runs) <= bound for (_, bound), runs in taken.items())


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench timings", description=__doc__)
    parser.add_argument("--tests", default="", metavar="REGEX", help="only matching paths, such as test_limits")
    pattern = parser.parse_args().tests
    subprocess.run([ROOT / "scripts/build", "--preset", "release", "all", "tests/bench/all"], check=True)
    with tempfile.NamedTemporaryFile("r") as records:
        environment = {**os.environ, "ZABD_TIMINGS": records.name}
        codes = [subprocess.call(command, env=environment, stdout=sys.stderr) for command in commands(pattern)]
        return 0 if report(records.read()) and not any(codes) else 1


if __name__ == "__main__":
    sys.exit(main())
