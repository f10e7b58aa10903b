"""A login that ZooKeeper's flags require is required, wherever the flags stand; or the server does not start."""

from __future__ import annotations

import pathlib
import subprocess

import pytest

import harness
from secured import JAAS, digest_section, written, zabctl
from successions import replace_by_signal
from waiting import SECONDS

LOGIN = "-Dzookeeper.sessionRequireClientSASLAuth=true -D" + JAAS + "={folder}/jaas.conf -Dapp.password=pa$$word"
IN_A_BRANCH = "if [ -f $ZOOCFGDIR/jaas.conf ]; then\n  SERVER_JVMFLAGS='{login}'\nfi\n"


@pytest.fixture
def login(only_zabd: None, tmp_path: pathlib.Path) -> str:
    """The flags, with their JAAS file."""
    written(tmp_path / "jaas.conf", digest_section("Server", user_app="${app.password}"))
    return LOGIN.format(folder=tmp_path)


def who_gets_in(server: harness.Server) -> list[str]:
    def gets_in(password: str) -> bool:
        user = written(server.directory / "user", f"sasl-user=app\nsasl-password={password}\n" if password else "")
        return zabctl(server.address, "--config", user, "ls", "/")[0] == 0

    return [password for password in ("", "${app.password}", "pa$$word") if gets_in(password)]


def check(server: harness.Server, *arguments: str) -> subprocess.CompletedProcess:
    return subprocess.run([harness.zabd_binary(), "--check", *arguments, server.config_file], capture_output=True,
                          text=True, timeout=SECONDS)


@pytest.mark.parametrize("variable", ["KAFKA_OPTS", "PULSAR_EXTRA_OPTS"])
def test_flags_in_the_variables_of_other_products(variable, login, tmp_path):
    with harness.zabd(tmp_path, environment={variable: login}) as server:
        assert who_gets_in(server) == ["pa$$word"]
        assert "pa$$word" not in server.log_text()


def test_flags_in_a_variable_of_a_sourced_file(login, tmp_path):
    written(tmp_path / "secure.env", f"LOGIN_FLAGS='{login}'\n")
    written(tmp_path / "java.env", '. "$ZOOCFGDIR/secure.env"\nexport JVMFLAGS="$JVMFLAGS $LOGIN_FLAGS"\n')
    with harness.zabd(tmp_path) as server:
        assert who_gets_in(server) == ["pa$$word"]


def test_a_branch_is_refused_or_left_to_bash_also_in_a_take_over(login, tmp_path):
    written(tmp_path / "java.env", IN_A_BRANCH.format(login=login))
    server = harness.zabd(tmp_path)
    with pytest.raises(harness.ServerFailed, match="(?s)exit code 2.*java.env:2: .*--run-scripts"):
        server.start()
    assert (check(server).returncode, check(server, "--run-scripts").returncode) == (2, 0)

    server.launch("--run-scripts")
    server.await_in_log("listens on")
    with server:
        replace_by_signal(server)
        assert who_gets_in(server) == ["pa$$word"]


def test_a_script_that_this_user_cannot_read_stops_the_start(login, tmp_path):
    drop_rights = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"]
    if subprocess.run([*drop_rights, "true"], capture_output=True).returncode != 0:
        pytest.skip("needs root with CAP_SETPCAP, to take a file away from the server")
    server = harness.zabd(tmp_path)
    powerless = [*drop_rights, harness.zabd_binary(), "--check"]
    written(tmp_path / "java.env", "[ -r $ZOOCFGDIR/secure.env ] && . $ZOOCFGDIR/secure.env 2>/dev/null\n")
    for name in ("secure.env", "zookeeper-env.sh"):
        written(tmp_path / name, f"JVMFLAGS='{login}'\n")
        (tmp_path / name).chmod(0)
        for mode in ([], ["--run-scripts"]):
            done = subprocess.run([*powerless, *mode, server.config_file], capture_output=True, text=True,
                                  timeout=SECONDS)
            assert done.returncode == 2 and name in done.stderr


@pytest.mark.parametrize("text, error", [
    ("", "jaas.conf: has no section"), ("// Server { M required; };", "jaas.conf: has no section"),
    ('Server { M required user_a="hush" }', "jaas.conf:1: expected"),
    ('Server { M required\nuser_a="hush${other}"; };', "jaas.conf:2: user_a has a ${name} that is not set")])
def test_a_jaas_file_that_cannot_be_used_stops_the_start(text, error, only_zabd, tmp_path):
    refused = check(harness.zabd(tmp_path, {JAAS: written(tmp_path / "jaas.conf", text)}))
    assert refused.returncode == 2 and error in refused.stderr and "hush" not in refused.stderr
