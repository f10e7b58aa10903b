"""Every command that README and docs/ show is run here as it stands, in a network of its own with a fresh server.

A block of shell lines runs unless its fence says what else it needs: "```sh needs an ensemble of your own".
Programs in Python and C++ that are whole (C++: with a main) run too.
"""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
from collections.abc import Iterator
from typing import NamedTuple

import pytest

import namespaces
from compiling import build_program
from realm import Realm
from waiting import SECONDS, eventually

pytestmark = pytest.mark.full

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
BUILD = pathlib.Path(os.environ["ZABD_BUILD_DIRECTORY"])
COMMAND_SECONDS = 5 * SECONDS       # some commands build first

# Commands that run until Ctrl-C, and what they print when all is well.
FIRST_COMMAND = "scripts/run"
ENDLESS = {FIRST_COMMAND: "listens on", "zabd --port": "listens on", "scripts/ensemble": "all servers are ready"}


class Block(NamedTuple):
    place: str
    language: str
    text: str


def blocks(page: pathlib.Path) -> list[Block]:
    """Those to be run, in the page's order."""
    text = page.read_text()
    found = []
    for fence in re.finditer(r"^```(\w+)(?: ([^\n]*))?\n(.*?)^```$", text, re.MULTILINE | re.DOTALL):
        language, needs, code = fence.groups()
        whole = language in ("sh", "python") or (language == "cpp" and " main(" in code)
        if whole and not needs:
            place = f"{page.name}:{text.count(chr(10), 0, fence.start()) + 1}"
            found.append(Block(place, language, code))
    return found


@contextlib.contextmanager
def until_printed(command: str, text: str, directory: pathlib.Path) -> Iterator[None]:
    """Runs it until it has printed the text, then the caller's part, and then stops it as Ctrl-C does."""
    log = directory / "endless.log"
    with open(log, "wb") as output:
        process = subprocess.Popen(["bash", "-c", f"exec {command}"], cwd=directory, stdout=output, stderr=output,
                                   env=environment(directory), start_new_session=True)
    try:
        eventually(lambda: text in log.read_text() or process.poll() is not None, log.read_text, COMMAND_SECONDS)
        assert text in log.read_text(), f"{command}:\n{log.read_text()}"
        yield
        process.send_signal(signal.SIGINT)
        assert process.wait(SECONDS) == 0, log.read_text()
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)      # a build that goes on, too
        process.wait()


def environment(directory: pathlib.Path) -> dict[str, str]:
    programs = f"{BUILD / 'zabd'}:{BUILD / 'zabctl'}"
    return {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}", "HOME": str(directory)}


def run(*command: str | pathlib.Path, directory: pathlib.Path) -> str:
    done = subprocess.run(command, cwd=directory, env=environment(directory), stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=COMMAND_SECONDS, check=False)
    assert done.returncode == 0, f"{done.stdout}{done.stderr}"
    return done.stdout


@pytest.fixture
def newcomer(tmp_path: pathlib.Path) -> Iterator[pathlib.Path]:
    """A folder that looks like a clone with a build, where README's first command serves."""
    for entry in ("scripts", "build", "tests", "docs", "examples"):
        (tmp_path / entry).symlink_to(ROOT / entry)
    (tmp_path / ".curlrc").write_text("fail\nsilent\nshow-error\n")
    for script in ("nightly.sh", "serve.sh"):
        (tmp_path / script).write_text("#!/bin/sh\necho done\n")
        (tmp_path / script).chmod(0o755)
    with namespaces.namespace(), until_printed(FIRST_COMMAND, ENDLESS[FIRST_COMMAND], tmp_path):
        run("zabctl", "create", "-p", "/app/config", "{}", directory=tmp_path)
        yield tmp_path


def run_shell(text: str, directory: pathlib.Path) -> None:
    for line in filter(None, text.splitlines()):
        endless = next((printed for command, printed in ENDLESS.items() if line.startswith(command)), None)
        if line == FIRST_COMMAND:
            continue    # it has begun already
        if endless:
            with until_printed(line, endless, directory):
                pass
        else:
            run("bash", "-o", "pipefail", "-c", line, directory=directory)


def run_python(text: str, directory: pathlib.Path) -> None:
    run("/usr/bin/python3", "-c", text, directory=directory)


def run_cpp(text: str, directory: pathlib.Path) -> None:
    if not (directory / "installed").exists():
        run("cmake", "--install", BUILD, "--prefix", directory / "installed", directory=directory)
    (directory / "program.cpp").write_text(text)
    build_program(directory / "program.cpp", directory / "program", directory / "installed")
    run("./program", directory=directory)


RUN = {"sh": run_shell, "python": run_python, "cpp": run_cpp}


def test_readme_begins_with_the_command_that_serves() -> None:
    assert blocks(ROOT / "README.md")[0].text == FIRST_COMMAND + "\n"


@pytest.mark.skipif(not namespaces.available(), reason="needs root and ip, for a network of its own")
@pytest.mark.parametrize("page", [page for page in PAGES if blocks(page)], ids=lambda page: page.name)
def test_what_a_page_shows_works(page: pathlib.Path, newcomer: pathlib.Path) -> None:
    for block in blocks(page):
        print(f"{block.place}\n{block.text}")      # shown when it fails
        RUN[block.language](block.text, newcomer)


@pytest.mark.skipif(not namespaces.available() or not Realm.available(), reason="needs root, and MIT's KDC")
def test_the_example_of_tls_and_kerberos(tmp_path: pathlib.Path) -> None:
    with namespaces.namespace():
        printed = run(ROOT / "examples/kerberos.sh", "secure", directory=tmp_path)
    assert "ann@EXAMPLE.TEST" in printed and "CN=ann" in printed and "only for ann" in printed
