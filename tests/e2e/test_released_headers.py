"""Every include path of an earlier release still exists, and the names that it declared still compile.

A line of tests/releases/*/headers.txt has an include path, and then may have a namespace and names in it. A release
lists only what it has added. Members and signatures are left to the programs of test_released_programs.py.
"""

import pathlib

import harness
from compiling import pkg_config

RELEASES = pathlib.Path(__file__).resolve().parents[1] / "releases"
LINES = [line.split() for file in sorted(RELEASES.glob("*/headers.txt")) for line in file.read_text().splitlines()]
# Internal helpers of 0.1.0 that 0.2.0 no longer had.
REMOVED = {"persist", "ran_out", "session_renewed", "stale_until", "kOpenAclOfStream", "for_zookeeper"}


def test_include_paths_exist(prefix: pathlib.Path) -> None:
    assert LINES
    assert [line[0] for line in LINES if not (prefix / "include/zabd" / line[0]).is_file()] == []


def test_names_compile(prefix: pathlib.Path, tmp_path: pathlib.Path) -> None:
    program = [f"#include <zabd/{line[0]}>" for line in LINES]
    for number, line in enumerate(LINES):
        kept = [name for name in line[2:] if name not in REMOVED]
        program += [f"namespace check{number} {{ using {line[1]}::{name}; }}" for name in kept]
    source = tmp_path / "names.cpp"
    source.write_text("\n".join(program))
    harness.run("g++", "-fsyntax-only", source, *pkg_config(prefix, "--cflags"))
