"""zabd as a part of a project that has the same names, a strict compiler, tests and an installation of its own."""

import pathlib
import re

import pytest

from compiling import cache_environment
from harness import run

pytestmark = pytest.mark.full

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ("base", "wire", "client", "recipes")
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(parent LANGUAGES CXX)
enable_testing()
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)
include_directories(${{PROJECT_SOURCE_DIR}})
foreach(name {" ".join(FOLDERS)} testing)
    add_library(${{name}} own.cpp)
endforeach()
get_directory_property(before VARIABLES)
add_subdirectory("{ROOT}" zabd)
get_directory_property(after VARIABLES)
list(REMOVE_ITEM after before ${{before}})
message(STATUS "new variables: ${{after}}.")
add_executable(program EXCLUDE_FROM_ALL program.cpp)
target_link_libraries(program PRIVATE zabd::recipes)
install(TARGETS base)
"""
PROGRAM = """
#include "client/types.hpp"
#include <zabd/recipes/blocking.hpp>
int main() { return own_type{}; }
"""


@pytest.fixture(scope="module")
def parent(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """Configured in its folder `build`."""
    parent = tmp_path_factory.mktemp("parent")
    (parent / "CMakeLists.txt").write_text(PROJECT)
    (parent / "own.cpp").write_text("int own();\nint own() { return 0; }\n")
    (parent / "program.cpp").write_text(PROGRAM)
    for folder in (*FOLDERS, "client/testing"):      # found instead of ours, these end a compilation
        (parent / folder).mkdir()
        for header in (ROOT / folder).glob("*.hpp"):
            (parent / folder / header.name).write_text("#error of the parent\n")
    (parent / "client" / "types.hpp").write_text("using own_type = int;\n")
    output = run("cmake", "-G", "Ninja", "-S", parent, "-B", parent / "build", env=cache_environment(parent))
    (parent / "build" / "output").write_text(output)
    return parent / "build"


def test_the_parent_gets_no_names_but_ours(parent: pathlib.Path) -> None:
    """Variables and cache entries: ours, and those of CMake and the packages that it has found."""
    found = re.search("new variables: (.*)[.]", (parent / "output").read_text())
    assert found
    known = ("zabd", "CMAKE_", "FIND_PACKAGE_", "Boost_", "boost_", "nlohmann_json_")
    assert [name for name in found[1].split(";") if not name.startswith(known)] == []


def test_only_the_parent_s_own_things_are_built_tested_and_installed(parent: pathlib.Path) -> None:
    assert "zabd" not in run("ninja", "-C", parent, "-n").replace(str(ROOT), "")
    assert "Total Tests: 0" in run("ctest", "--test-dir", parent, "-N")
    run("ninja", "-C", parent, "base")
    run("cmake", "--install", parent, "--prefix", parent / "installed")
    assert [path.name for path in parent.glob("installed/**/*") if path.is_file()] == ["libbase.a"]


def test_with_tls_and_sasl_no_source_is_left_out(parent: pathlib.Path, tmp_path: pathlib.Path) -> None:
    """Only a long test links that. Here, each header that is included must have its source in a library."""
    run("cmake", "-G", "Ninja", "-S", parent.parent, "-B", tmp_path, "-D", "zabd_SECURITY=ON")
    files = set(tmp_path.glob("zabd/CMakeFiles/*.dir/Unity/*.cxx"))
    unread = list(files)
    while unread:
        included = {ROOT / name for name in re.findall(r'^#include "(.*)"', unread.pop().read_text(), re.MULTILINE)}
        unread += included - files
        files |= included
    sources = {path.with_suffix(".cpp") for path in files}
    assert ROOT / "net/tls/endpoint.cpp" in files
    assert {source for source in sources - files if source.exists()} == set()


def test_headers_of_the_same_names_and_warnings_as_errors_do_no_harm(parent: pathlib.Path) -> None:
    """Of the library just one group of files, because a long test of the package builds all of it."""
    groups = parent.glob("zabd/CMakeFiles/zabd_client.dir/Unity/*.cxx")
    [group] = [one for one in groups if "wire/jute.cpp" in one.read_text()]
    run("ninja", "-C", parent, "CMakeFiles/program.dir/program.cpp.o", f"{group.relative_to(parent)}.o",
        env=cache_environment(parent.parent))
