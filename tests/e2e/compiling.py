"""Compiles users' programs through ccache, so that a second run of the tests need not compile them again."""

import os
import pathlib

import pytest

import harness


def cache_environment(base: pathlib.Path) -> dict[str, str]:
    """With it ccache knows what an earlier run has compiled below another temporary folder than `base`."""
    return {**os.environ, "CCACHE_BASEDIR": str(base), "CCACHE_NOHASHDIR": "1", "CMAKE_CXX_COMPILER_LAUNCHER": "ccache"}


def pkg_config(prefix: pathlib.Path, option: str, package: str = "zabd") -> list[str]:
    """What it prints for the zabd that is installed there."""
    path = os.pathsep.join(str(file.parent) for file in prefix.rglob("zabd.pc"))
    return harness.run("pkg-config", option, package, env={**os.environ, "PKG_CONFIG_PATH": path}).split()


def build_program(source: pathlib.Path, program: pathlib.Path, prefix: pathlib.Path, compiler: str = "g++",
                  *options: str) -> None:
    """With the flags of pkg-config, and then `options`. In two steps, because ccache keeps nothing that is linked."""
    compiled = program.with_suffix(".o")
    base = pathlib.Path(os.path.commonpath([prefix, program]))
    simple = "<zabd/zabd.hpp>" in source.read_text()
    package = "zabd-simple" if simple else "zabd"
    harness.run("ccache", compiler, "-c", source, "-o", compiled, *pkg_config(prefix, "--cflags", package), *options,
                cwd=program.parent, env=cache_environment(base))
    folder = next(prefix.rglob("zabd.pc")).parents[1]
    harness.run(compiler, compiled, "-o", program, *options, *pkg_config(prefix, "--libs", package),
                f"-Wl,-rpath,{folder}")


def other_boost() -> pathlib.Path:
    """A folder with the headers of a later Boost than the system's. Skips the test if there is none."""
    folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "zabd/boost/include"
    if not folder.is_dir():
        pytest.skip("no other Boost: install micromamba and run scripts/setup full")
    return folder
