"""What was written for 0.6.0 or a later release goes on working: the programs and scripts in tests/releases.

Of each folder there, this test takes

    */CMakeLists.txt      a project of programs; each is run with the address of a new server, and ends with 0
    scripts/*.zabctl      lines for zabctl's standard input; *.expected: what it prints
    scripts/*.sh          a shell script around zabctl; *.expected: what it prints

What differs from run to run stands as a word in capitals in the expected text. A JSON object may have got more members.
"""

import json
import os
import pathlib
import re
import socket
from collections.abc import Callable, Iterator

import pytest

import harness
from admin import OPERATOR, WithAdmin, admin_server
from releases import each

CONFIG = {"4lw.commands.whitelist": "*", "extendedTypesEnabled": "true"}
SECONDS_MAX = 300  # of a program or script
END_LINE = '{"end":true,'      # of an export, since 0.7.0
CHANGING = (
    (r"0x[0-9a-f]+", "HEX"),
    (r"\w{3} \w{3} \d\d \d\d:\d\d:\d\d \S+ \d{4}|\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", "TIME"),
    (r"(?<![\w.-])1\d{12}(?![\w.-])", '"MS"'),  # not the digits of a fraction
    (r"_c_[0-9a-f-]{36}", "GUID"),
    (r"zabctl \d+\.\d+\.\d+", "zabctl VERSION"),
    (r'"version":"\d+\.\d+\.\d+"', '"version":"VERSION"'),
)


@pytest.fixture
def server(only_zabd: None, tmp_path: pathlib.Path) -> Iterator[WithAdmin]:
    with admin_server(tmp_path / "server", CONFIG) as running:
        yield running


def still_holds(expected: object, found: object) -> bool:
    """Whether a JSON value is as expected, or has more members in its objects."""
    if isinstance(expected, dict) and isinstance(found, dict):
        return all(name in found and still_holds(value, found[name]) for name, value in expected.items())
    if isinstance(expected, list) and isinstance(found, list):
        return len(expected) == len(found) and all(map(still_holds, expected, found))
    return expected == found


def line_holds(expected: str, found: str) -> bool:
    try:
        return still_holds(json.loads(expected), json.loads(found))
    except ValueError:
        return expected == found


def assert_prints(expected: pathlib.Path, found: str, server: WithAdmin) -> None:
    found = found.replace(server.address, "SERVER")
    for pattern, word in CHANGING:
        found = re.sub(pattern, word, found)
    print(found)  # pytest shows it when the test fails
    wanted = expected.read_text().splitlines()
    lines = found.splitlines()
    if not any(line.startswith(END_LINE) for line in wanted):
        lines = [line for line in lines if not line.startswith(END_LINE)]
    wrong = [f"expected {line!r}, not {other!r}" for line, other in zip(wanted, lines) if not line_holds(line, other)]
    assert not wrong and len(wanted) == len(lines), f"{expected}: " + "\n".join(wrong[:5])


@pytest.mark.full
@each("*/CMakeLists.txt")
def test_programs_compile_and_run(only_zabd: None, file: pathlib.Path, tmp_path: pathlib.Path,
                                  build_project: Callable[[pathlib.Path], pathlib.Path]) -> None:
    programs = [path for path in build_project(file.parent).iterdir() if path.is_file() and os.access(path, os.X_OK)]
    assert programs
    for program in programs:
        with admin_server(tmp_path / program.name, CONFIG) as server:
            print(harness.run(program, server.address, timeout=SECONDS_MAX))


@each("scripts/*.zabctl")
def test_lines_for_zabctl_print_the_same(file: pathlib.Path, prefix: pathlib.Path, server: WithAdmin) -> None:
    with open(file, "rb") as script:
        found = harness.run(prefix / "bin/zabctl", "--server", server.address, stdin=script, timeout=SECONDS_MAX)
    assert_prints(file.with_suffix(".expected"), found, server)


@each("scripts/*.sh")
def test_shell_scripts_around_zabctl_print_the_same(file: pathlib.Path, prefix: pathlib.Path, server: WithAdmin,
                                                    tmp_path: pathlib.Path) -> None:
    with socket.socket() as nobody:
        nobody.bind((harness.HOST, 0))  # and does not listen
        environment = {**os.environ, "PATH": f"{prefix}/bin:{os.environ['PATH']}", "ZABD_SERVER": server.address,
                       "ENDPOINT": f"{harness.HOST}:{server.admin_port}", "ZABD_TOKEN": OPERATOR,
                       "NOBODY": f"{harness.HOST}:{nobody.getsockname()[1]}"}
        found = harness.run("bash", file, cwd=tmp_path, env=environment, timeout=SECONDS_MAX)
    assert_prints(file.with_suffix(".expected"), found, server)
