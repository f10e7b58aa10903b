"""Builds and runs tests/programs/simple, which uses <zabd/zabd.hpp> beside the Asio of another Boost."""

import pathlib
import re

import harness
from compiling import cache_environment, other_boost

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = ROOT / "tests/programs/simple"


def built_by_cmake(directory: pathlib.Path, compiler: str, *options: str) -> pathlib.Path:
    environment = {**cache_environment(directory.parent), "CXX": compiler}
    harness.run("cmake", "-G", "Ninja", "-S", PROJECT, "-B", directory, f"-DOWN_BOOST={other_boost()}", *options,
                env=environment)
    harness.run("cmake", "--build", directory, env=environment)
    return directory / "beside_asio"


def check_program(program: pathlib.Path, server: harness.Server) -> None:
    version = re.search(r'define BOOST_LIB_VERSION "(.*)"', (other_boost() / "boost/version.hpp").read_text())
    assert version
    assert harness.run(program, server.address) == f"remove /none: no such node\n{version[1]}\n"


def check_exports(library: pathlib.Path) -> None:
    names = harness.run("nm", "--dynamic", "--defined-only", "--demangle", "--just-symbols", library).splitlines()
    assert "zabd::simple::Lock::acquire()" in names
    assert [name for name in names if "zabd::simple::" not in name or "boost" in name] == []
