"""<zabd/zabd.hpp> through FetchContent, in a project in C++17 with another Boost. It builds the whole client."""

import pytest

from simple_programs import ROOT, built_by_cmake, check_exports, check_program


@pytest.mark.parametrize("compiler", ["g++", "clang++-19"])
def test_beside_another_boost(compiler, make_server, tmp_path):
    program = built_by_cmake(tmp_path / "build", compiler, f"-DZABD_SOURCES={ROOT}")
    check_exports(next(tmp_path.rglob("libzabd_simple.so")))
    check_program(program, make_server().start())
