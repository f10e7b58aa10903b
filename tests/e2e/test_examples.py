"""The installed library, as a user's project finds it: the examples, built out of the tree and run against a server."""

import os
import pathlib

import pytest

from compiling import build_program, pkg_config
from harness import run

pytestmark = pytest.mark.full

ROOT = pathlib.Path(__file__).resolve().parents[2]
PRINTED = {
    "first_steps": "made /examples/greeting\nhello, version 0\nrefused: somebody was faster\ngone\n",
    "watching": "/examples/watched/door created\n/examples/watched/door changed\n/examples/watched/door deleted\n",
    "transaction": "bob has 3\nthe version does not match; alice has 7\n",
    "locking": "held, the token grows with every grant: 1\nrefused: the grant was lost, so the write was refused\n",
    "leading": "first runs job 1\nfirst runs job 2\nsecond runs job 1\nsecond runs job 2\n",
    "queueing": "sweep the floor\nfeed the cat\n",
    "counting": "came since: 5\n",
    "services": "thumbnails at 10.0.0.7:8080\ninstances left: 0\n",
    "configuration": "100 requests\n200 requests\n",
    "without_asio": "created\njobs: 1\n",
    "testing": "after a restart: still locked\nafter the session's end: unlocked\n",
}


@pytest.fixture(scope="module")
def examples(build_project):
    return build_project(ROOT / "examples")


@pytest.fixture
def server(make_server):
    return make_server().start()


def test_each_example_prints_what_it_should(examples, server, prefix, monkeypatch):
    monkeypatch.setenv("PATH", f"{prefix / 'bin'}:{os.environ['PATH']}")  # `testing` starts a server of its own
    printed = {path.stem: run(examples / path.stem, server.address) for path in sorted((ROOT / "examples").glob("*.cpp"))}
    assert printed == PRINTED


def test_pkg_config_tells_what_is_needed(prefix, server, tmp_path):
    build_program(ROOT / "examples" / "without_asio.cpp", tmp_path / "program", prefix)
    assert run(tmp_path / "program", server.address) == PRINTED["without_asio"]


@pytest.mark.parametrize("compiler", ["g++ -std=c++20", "clang++-19 -std=c++20", "clang++-19 -std=c++23"])
def test_other_compilers_and_standards_take_the_headers(compiler, prefix, server, tmp_path):
    build_program(ROOT / "examples" / "without_asio.cpp", tmp_path / "program", prefix, *compiler.split())
    assert run(tmp_path / "program", server.address) == PRINTED["without_asio"]


def test_a_program_may_have_files_of_the_same_names(prefix, tmp_path):
    """And what it has of Asio may be deprecated there."""
    (tmp_path / "client").mkdir()
    (tmp_path / "client" / "types.hpp").write_text("#error the program's own\n")
    source = tmp_path / "program.cpp"
    source.write_text("#include <zabd/recipes/blocking.hpp>\n"
                      "#include <boost/asio.hpp>\n"
                      "void run(boost::asio::io_context& context) { context.post([] {}); }\n")
    run("g++", "-fsyntax-only", source, f"-I{tmp_path}", *pkg_config(prefix, "--cflags"))


def test_a_plugin_has_the_client_in_it(prefix, tmp_path):
    source = tmp_path / "plugin.cpp"
    source.write_text("#include <zabd/client/blocking.hpp>\n"
                      'extern "C" bool there(const char* servers, const char* path) {\n'
                      "    return zabd::client::BlockingClient(servers).exists(path).has_value();\n"
                      "}\n")
    build_program(source, tmp_path / "plugin.so", prefix, "g++", "-shared", "-fPIC", "-Wl,--no-undefined")


def test_the_headers_need_neither_beast_nor_lmdb(prefix):
    for header in [*prefix.glob("include/zabd/client/*.hpp"), *prefix.glob("include/zabd/recipes/*.hpp")]:
        assert not {"beast", "lmdb"} & set(header.read_text().replace("/", " ").replace(".", " ").split()), header
