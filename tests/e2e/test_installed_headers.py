"""An installation has the public headers and what they include, and each of them compiles alone."""

import concurrent.futures
import os
import pathlib
import re

import harness
from compiling import pkg_config

LISTED = pathlib.Path(__file__).resolve().parents[2] / "client/public_headers.txt"
HEADERS_MAX = 63


def installed(prefix):
    root = prefix / "include/zabd"
    return {str(file.relative_to(root)): file.read_text() for file in root.rglob("*.hpp")}


def test_only_public_headers_and_their_includes_are_installed(prefix):
    headers = installed(prefix)
    public = re.findall(r"^(?:recipes/simple/|client/(?=testing))?(\w.*)$", LISTED.read_text(), re.MULTILINE)
    included = re.findall(r'#include "zabd/(.*)"', "".join(headers.values()))
    assert set(headers) == {*public, *included} and len(headers) <= HEADERS_MAX


def test_each_header_compiles_alone(prefix):
    flags = pkg_config(prefix, "--cflags")
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        list(pool.map(lambda name: harness.run("g++", "-fsyntax-only", *flags, "-include", f"zabd/{name}", "-x", "c++",
                                               os.devnull), installed(prefix)))
