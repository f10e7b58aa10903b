"""A login that ZooKeeper's flags require is required, wherever the flags stand; or the server does not start."""

from __future__ import annotations

import os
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


def test_a_branch_counts_also_in_a_take_over(login, tmp_path):
    written(tmp_path / "java.env", IN_A_BRANCH.format(login=login))
    with harness.zabd(tmp_path) as server:
        replace_by_signal(server)
        assert who_gets_in(server) == ["pa$$word"]


def test_a_script_that_others_can_write_is_refused_or_asked_for_also_in_a_take_over(login, tmp_path):
    written(tmp_path / "java.env", IN_A_BRANCH.format(login=login))
    (tmp_path / "java.env").chmod(0o664)
    server = harness.zabd(tmp_path)
    with pytest.raises(harness.ServerFailed,
                       match="(?s)exit code 2.*another user can change .*java.env.*--run-scripts"):
        server.start()
    assert check(server).returncode == 2
    asked = check(server, "--run-scripts")
    assert "runs no script as root" in asked.stderr if os.geteuid() == 0 else asked.returncode == 0

    server.launch("--run-scripts")
    server.await_in_log("listens on")
    with server:
        replace_by_signal(server)
        assert who_gets_in(server) == ["pa$$word"]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to give a file away")
@pytest.mark.parametrize("theirs", ["elsewhere/flags", "elsewhere", "java.env", "."])
def test_root_runs_nothing_unasked_that_belongs_to_another_user(only_zabd, tmp_path, theirs):
    server = harness.zabd(tmp_path)
    (tmp_path / "elsewhere").mkdir(0o755)
    (tmp_path / "java.env").symlink_to(written(tmp_path / "elsewhere/flags", f": >{tmp_path}/ran\n"))
    assert check(server).returncode == 0
    (tmp_path / "ran").unlink()
    os.lchown(tmp_path / theirs, 54321, 0)
    for option in ("--check", "--status", "--take-over", "--log-level=info"):
        done = subprocess.run([harness.zabd_binary(), option, server.config_file], capture_output=True, text=True,
                              timeout=SECONDS)
        assert done.returncode == 2 and f"another user can change {tmp_path / theirs}. " in done.stderr
        assert "--run-scripts" in done.stderr and not (tmp_path / "ran").exists()


@pytest.mark.parametrize("command", [["verify", "--config"], ["restore", "--config"], ["recover", "--members"]])
def test_the_commands_for_backups_can_be_asked_to_run_scripts(only_zabd, tmp_path, command):
    words = [harness.zabd_binary(), *command, harness.zabd(tmp_path).config_file]
    written(tmp_path / "java.env", f": >{tmp_path}/ran\n")
    (tmp_path / "java.env").chmod(0o664)
    refused = subprocess.run(words, capture_output=True, text=True, timeout=SECONDS)
    assert "add --run-scripts" in refused.stderr and not (tmp_path / "ran").exists()
    subprocess.run([*words, "--run-scripts"], stdin=subprocess.DEVNULL, capture_output=True, timeout=SECONDS)
    assert (tmp_path / "ran").exists()


def test_the_scripts_of_a_config_map_run(only_zabd, tmp_path):
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        pytest.skip("needs a mount namespace")
    volume = tmp_path / "volume"
    (volume / "..2027").mkdir(0o755, parents=True)
    (volume / "..data").symlink_to("..2027")
    for name, text in {"zoo.cfg": f"dataDir={tmp_path}\nclientPort=0\n", "java.env": "JVMFLAGS=-Xmx7g\n"}.items():
        written(volume / "..data" / name, text)
        (volume / name).symlink_to(f"..data/{name}")
    volume.chmod(0o777)
    for mode, code, words in [("rw", 2, f"another user can change {volume}. "), ("ro", 0, "-Xmx7g")]:
        script = f'mount -o bind,{mode} "$1" "$1" && "$0" --check "$1/zoo.cfg"'
        done = subprocess.run(["unshare", "--mount", "sh", "-c", script, harness.zabd_binary(), volume],
                              capture_output=True, text=True, timeout=SECONDS)
        assert done.returncode == code and words in done.stderr, done.stderr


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
