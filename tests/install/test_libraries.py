"""The four ways to build a program with the C++ library (examples/projects), in a Debian 12 that has nothing but what
docs/client.md names."""

import pathlib
import re
import subprocess
from collections.abc import Iterator

import pytest

from debian_tree import REPOSITORY, DebianTree, packages

SECONDS = 1200
PROJECTS = "/srv/zabd/examples/projects"
CMAKE = "cmake -B build {} && cmake --build build --parallel $(nproc) && ln -s build/my_program my_program"
STRICT = "-D CMAKE_CXX_FLAGS='-Wall -Wextra -Wpedantic -Werror'"


def named_packages() -> list[str]:
    """What the page tells users to install."""
    command = re.search(r"^apt-get install (.*)$", (REPOSITORY / "docs/client.md").read_text(), re.MULTILINE)
    assert command
    return command[1].split()


def commit_all(repository: pathlib.Path) -> None:
    """Makes a repository of this one's files as they are now, committed or not."""
    subprocess.run(["bash", "-euc", """
        mkdir --parents "$1"
        scripts/sources | tar -c --files-from=- | tar -x --directory="$1"
        cd "$1"
        git init --quiet --initial-branch=main
        git add --all
        git -c user.name=test -c user.email=test@localhost commit --quiet --message=now
        """, "bash", repository], check=True, cwd=REPOSITORY)


@pytest.fixture
def tree() -> Iterator[DebianTree]:
    cache = subprocess.run(["ccache", "--get-config", "cache_dir"], check=True, capture_output=True, text=True).stdout
    with DebianTree(f"--bind={cache.strip()}:/root/.cache/ccache") as tree:
        tree.install(*named_packages(), "ccache")
        commit_all(tree.root / "srv/zabd")
        yield tree


def build(tree: DebianTree, way: str, command: str) -> None:
    launcher = "export CMAKE_CXX_COMPILER_LAUNCHER=ccache"      # saves time, and does nothing else
    tree.run(f"{launcher}; cd {PROJECTS}/{way} && {command}", timeout=SECONDS)


def printed_by(tree: DebianTree, *programs: str) -> list[str]:
    """With a server of the package."""
    return tree.run(f"""
        zabd --port 2181 --data-dir /tmp/data >/tmp/log 2>&1 &
        until grep -qs 'listens on' /tmp/log; do kill -0 $! || exit; sleep 0.1; done
        for program in {' '.join(programs)}; do {PROJECTS}/$program; done
        """).splitlines()


def test_a_program_is_built_with_the_installed_library(tree: DebianTree) -> None:
    tree.install(*packages().values())
    build(tree, "find_package", CMAKE.format(""))
    build(tree, "pkg_config", "make")
    build(tree, "pkg_config", "g++ ../main.cpp $(pkg-config --cflags zabd) -lzabd -o shared")
    assert "libzabd.so.0" in tree.run(f"ldd {PROJECTS}/pkg_config/shared")
    assert printed_by(tree, "find_package/my_program", "pkg_config/my_program", "pkg_config/shared") == ["by me"] * 3


@pytest.mark.long
def test_a_program_is_built_with_the_sources(tree: DebianTree) -> None:
    build(tree, "add_subdirectory", "git clone --quiet /srv/zabd zabd && " + CMAKE.format(STRICT))
    tree.install(*packages().values())      # and with them the libraries for TLS and SASL
    build(tree, "fetch_content", CMAKE.format("-D ZABD_REPOSITORY=file:///srv/zabd -D zabd_SECURITY=ON"))
    assert printed_by(tree, "add_subdirectory/my_program", "fetch_content/my_program") == ["by me"] * 2
