"""Which stages a change touches."""

import json
import os
import subprocess
from collections import defaultdict

from stages import CI, FOLDERS, FULL, LONG, NOTHING, STAGES, USUAL, Stage
from steps import Tests

SHORT = [USUAL, *CI, *FULL]


def changed_since(commit: str) -> list[str]:
    """Includes what is not committed, and both paths of a moved file."""
    commands = (["diff", "-z", "--name-only", "--relative", "--no-renames", "--end-of-options", commit, "--"],
                ["ls-files", "-z", "--others", "--exclude-standard"])
    return [os.fsdecode(path) for words in commands
            for path in subprocess.check_output(["git", *words]).split(b"\0") if path]


def labels_by_file(build: str) -> dict[str, set[str]]:
    """For each path in a command of ctest."""
    labels: dict[str, set[str]] = defaultdict(set)
    for entry in json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=build))["tests"]:
        properties = {one["name"]: one["value"] for one in entry["properties"]}
        for word in entry.get("command", ["a program that is not built"]):
            labels[os.path.relpath(word)] |= set(properties["LABELS"])
    return labels


def stages_with(labels: set[str], among: list[Stage]) -> list[str]:
    return [stage.name for stage in among for part in stage.parts for step in part
            if isinstance(step, Tests) and step.preset == "release" and labels & set(step.labels.split())]


def stages_of(path: str, labels: set[str]) -> list[str]:
    """A file of tests has `labels`. It touches a long stage only if no other runs it."""
    by_folder = [name for starts, names in FOLDERS.items() if path.startswith(tuple(starts.split()))
                 for name in names.split()]
    return stages_with(labels, SHORT) or stages_with(labels, LONG) or by_folder or [stage.name for stage in SHORT]


def touched_by(paths: list[str]) -> list[str]:
    labels = {}
    if any(os.path.basename(path).startswith("test_") for path in paths):
        for command in (["scripts/setup", "test"], ["scripts/build", "--preset", "release", NOTHING]):
            subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
        labels = labels_by_file("build/release")
    names = {name for path in paths for name in stages_of(path, labels.get(path, set()))}
    if not all(path.endswith(".md") for path in paths):
        names.add("lint")
    return [name for name in STAGES if name in names]
