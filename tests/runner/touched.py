"""Which stages a change touches."""

import functools
import json
import os
import pathlib
import re
import subprocess
import sys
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


def users_of(path: str, scripts: dict[str, str]) -> set[str]:
    """The file itself, and the scripts that import this module or name this page, also through others."""
    found, pending = {path}, [path]
    while pending:
        file = pathlib.Path(pending.pop())
        stem = re.escape(file.stem)
        if pattern := {".py": rf"\n(from|import) {stem}\b", ".md": rf"\b{stem}\.md"}.get(file.suffix):
            new = {name for name, text in scripts.items() if re.search(pattern, text)} - found
            found |= new
            pending += new
    return found


@functools.cache
def labels_by_file() -> dict[str, set[str]]:
    """For each path in a command of ctest."""
    for command in (["scripts/setup", "test"], ["scripts/build", "--preset", "release", NOTHING]):
        subprocess.run(command, stdout=sys.stderr, check=True)
    labels: dict[str, set[str]] = defaultdict(set)
    for entry in json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd="build/release"))["tests"]:
        properties = {one["name"]: one["value"] for one in entry["properties"]}
        for word in entry.get("command", []):       # none if the program is not built
            labels[os.path.relpath(word)] |= set(properties["LABELS"])
    return labels


def stages_with(labels: set[str], among: list[Stage]) -> list[str]:
    return [stage.name for stage in among for part in stage.parts for step in part
            if isinstance(step, Tests) and step.preset == "release" and labels & set(step.labels.split())]


def stages_of(path: str, scripts: dict[str, str]) -> list[str]:
    users = users_of(path, scripts)
    labels = {label for user in users & scripts.keys() for label in labels_by_file()[user]}
    by_folder = [name for starts, names in FOLDERS.items() if path.startswith(tuple(starts.split()))
                 for name in names.split()]
    found = by_folder + stages_with(labels, SHORT) or stages_with(labels, LONG)
    if found and "tests/e2e/conftest.py" not in users:
        return found
    print(f"test: {path} may touch any stage", file=sys.stderr)
    return [stage.name for stage in SHORT]


def touched_by(paths: list[str]) -> list[str]:
    scripts = {str(file): file.read_text() for folder in ("e2e", "install", "bench")
               for file in pathlib.Path("tests", folder).rglob("*.py")}
    names = {name for path in paths for name in stages_of(path, scripts)}
    if not all(path.endswith(".md") for path in paths):
        names.add("lint")
    return [name for name in STAGES if name in names]
