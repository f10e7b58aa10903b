"""The project's own files, in a clone or in a source archive."""

import pathlib

import harness

ROOT = pathlib.Path(__file__).resolve().parents[2]


def names(root: pathlib.Path = ROOT) -> list[str]:
    return harness.run(root / "scripts/sources").splitlines()


def grep(pattern: str) -> list[tuple[pathlib.Path, str]]:
    """Each match of the regular expression in a text file, with that file. Fails if there is none."""
    lines = harness.run("grep", "--null", "-IoE", pattern, *names(), cwd=ROOT).splitlines()
    return [(ROOT / name, match) for name, match in (line.split("\0") for line in lines)]
