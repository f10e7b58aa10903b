"""zabctl writes nodes above the default size limit if it is given the server's jute.maxbuffer."""

import pathlib

import pytest

import harness
from secured import zabctl

FAILED, USAGE = 1, 2
RAISED = "-Djute.maxbuffer=0x400000"

pytestmark = pytest.mark.usefixtures("only_zabd")


def test_a_large_node_is_written_copied_and_imported_with_a_raised_limit(tmp_path: pathlib.Path) -> None:
    data, exported, settings = tmp_path / "data", tmp_path / "export", tmp_path / "zabctl.conf"
    data.write_text("x" * 3_000_000)
    settings.write_text("jute.maxbuffer=4000000\n")
    with harness.zabd(tmp_path / "server", config={"jute.maxbuffer": "4194304"}) as server:
        code, said = zabctl(server.address, "create", "/large", "-f", data)
        assert code == FAILED and "exceeds zabctl's size limit" in said and "jute.maxbuffer" in said

        assert zabctl(server.address, "create", "/large", "-f", data, CLIENT_JVMFLAGS=RAISED)[0] == 0
        assert zabctl(server.address, "export", "/large", "-o", exported)[0] == 0
        assert zabctl(server.address, "--config", settings, "import", "/imported", "-f", exported)[0] == 0
        assert zabctl(server.address, "--config", settings, "cp", "/large", "/copy")[0] == 0
        for path in ("/large", "/imported", "/copy"):
            assert zabctl(server.address, "get", "-r", path) == (0, data.read_text())

        assert zabctl(server.address, "create", "/small", "x" * 100, CLIENT_JVMFLAGS="-Djute.maxbuffer=10")[0] == 0
        code, said = zabctl(server.address, "ls", "/", CLIENT_JVMFLAGS="-Djute.maxbuffer=4M")
        assert code == USAGE and "jute.maxbuffer" in said
