"""<zabd/zabd.hpp> through FetchContent, in a project in C++17 with another Boost. It builds the whole client."""

import pathlib
import re
import shutil

import pytest

from harness import run
from simple_programs import ROOT, built_by_cmake, check_exports, check_program


def check_isolation(archive: pathlib.Path) -> None:
    """The linker merges global symbols and COMDAT groups by name, so each name must be ours."""
    symbols = run("nm", "--extern-only", "--defined-only", "--just-symbols", archive).split()
    groups = re.findall(r"\[(\S+)\] contains", run("readelf", "--section-groups", "--wide", archive))
    assert symbols
    assert groups
    assert [name for name in symbols + groups if not re.match(r"_Z(T[ISV])?NK?4zabd6simple|.*\.zabd$", name)] == []


@pytest.mark.parametrize("compiler", ["g++", "clang++-19"])
def test_installed_programs_run_beside_another_boost(compiler, make_server, tmp_path):
    build = tmp_path / "build"
    program = built_by_cmake(build, compiler, f"-DZABD_SOURCES={ROOT}")
    check_exports(next(build.rglob("libzabd_simple.so")))
    check_isolation(next(build.rglob("libzabd_simple_static.a")))
    server = make_server().start()
    check_program(program, server)

    run("cmake", "--install", build, "--prefix", tmp_path / "installed")
    shutil.rmtree(build)
    prefix = (tmp_path / "installed").rename(tmp_path / "moved")
    assert str(prefix) in run("ldd", prefix / "bin/beside_asio")       # not the library of a zabd on this system
    check_program(prefix / "bin/beside_asio", server)
    assert "libzabd" not in run("ldd", prefix / "bin/beside_asio_static")
    check_program(prefix / "bin/beside_asio_static", server)
