"""What people type and save is understood or refused, and a message names the one cause."""

import re
import shlex
import subprocess

import pytest

import admin
import harness
import test_zabctl
from admin_ensemble import AdminEnsemble
from secured import JAAS, digest_section, zabctl
from test_configuration import check
from test_zabctl import FAILED, NO_NODE, USAGE, binary
from waiting import SECONDS

server, zk, base, ask = test_zabctl.server, test_zabctl.zk, test_zabctl.base, test_zabctl.ask

UTF_16, CR_ALONE = "is in UTF-16. Convert it with iconv", "has lines that end with CR alone"
MEMBERS = "".join(f"server.{n}=127.0.0.{n}:28881:38881\n" for n in (1, 2, 3))


def checked(directory, lines, **environment):
    (directory / "myid").write_text("1")
    (directory / "zoo.cfg").write_text(f"dataDir={directory}\nclientPort=0\ninitLimit=9\nsyncLimit=5\n{lines}\n")
    return check(directory / "zoo.cfg", **environment)


# --- zabd -------------------------------------------------------------------------------------------------------------

@pytest.fixture
def files(tmp_path, certificates):
    """Writes one of each kind, as Notepad does. A comment would hide the rest of a file that is read as one line."""
    texts = {"myid": "2\n", "dynamic": "# members\n" + MEMBERS, "token": f"{admin.OPERATOR}\n{admin.OPERATOR}2\n",
             "users": "# users\nann:secret\n", "key.pem": certificates.server.pem.read_text(), "password": "secret\n",
             "jaas": "// logins\n" + digest_section("Server", user_ben="secret"),
             "zoo.cfg": f"clientPortAddress=127.0.0.9\nclientPort=0\ndataDir={tmp_path}\ninitLimit=9\nsyncLimit=5\n"
                        f"dynamicConfigFile={tmp_path}/dynamic\nzabd.admin.operatorTokenFile={tmp_path}/token\n"
                        f"zabd.sasl.usersFile={tmp_path}/users\nclient.portUnification=true\n{JAAS}={tmp_path}/jaas\n"
                        f"ssl.keyStore.location={tmp_path}/key.pem\nssl.keyStore.passwordPath={tmp_path}/password\n"
                        "ssl.clientAuth=none\n"}
    for name, text in texts.items():
        (tmp_path / name).write_text(text, "utf-8-sig", newline="\r\n")
    return texts


@pytest.mark.parametrize("with_cr_alone", [[], ["zoo.cfg", "dynamic", "myid", "password"]])
def test_the_files_of_a_server_may_have_crlf_and_a_byte_order_mark(tmp_path, files, with_cr_alone):
    for name in with_cr_alone:
        (tmp_path / name).write_text(files[name], newline="\r")
    done = check(tmp_path / "zoo.cfg")
    assert done.returncode == 0, done.stderr
    summary = re.sub(" +", " ", done.stdout)
    for line in ("127.0.0.9:0 TLS or plain", f"dataDir {tmp_path} (no data yet)", "myid 2",
                 "member server.1=127.0.0.1:28881"):
        assert line in summary


@pytest.mark.parametrize("name, encoding, newline, cause", [
    *[(name, "utf-16", "\r\n", UTF_16)
      for name in ("zoo.cfg", "dynamic", "myid", "token", "users", "jaas", "key.pem", "password")],
    *[(name, "utf-8", "\r", CR_ALONE) for name in ("token", "users", "jaas", "key.pem")]])
def test_a_file_that_would_be_misread_is_refused_by_name(tmp_path, files, name, encoding, newline, cause):
    (tmp_path / name).write_text(files[name], encoding, newline=newline)
    done = check(tmp_path / "zoo.cfg")
    assert done.returncode == 2 and re.search(f"{name}:? {cause}", done.stderr), done.stderr


def test_a_password_in_latin_1_matches_beside_a_byte_order_mark_and_crlf(only_zabd, tmp_path):
    (tmp_path / "users").write_bytes(b"\xef\xbb\xbfann:p\xe4ss\r\n")
    keys = {"zabd.sasl.usersFile": tmp_path / "users", "sessionRequireClientSASLAuth": "true"}
    with harness.zabd(tmp_path, keys) as own:
        for password, matches in [(b"p\xe4ss", True), (b"p\xf6ss", False)]:
            (tmp_path / "ann").write_bytes(b"\xef\xbb\xbfsasl-user=ann\r\nsasl-password=" + password + b"\r\n")
            assert (zabctl(own.address, "--config", tmp_path / "ann", "ls", "/")[0] == 0) == matches


@pytest.mark.parametrize("line, code, words", [
    ('dataDir="/new"', 0, "quotes are part"), ("dataDir=~/new", 0, "~ is not expanded"),
    ("dataLogDir=log", 0, "relative"),
    ("zabd.audit.file=${LOGS}/audit", 0, "Variables are not"), ("ssl.keyStore.password='secret'", 0, "quotes are part"),
    ("tickTime=2s", 2, "without a unit: 2000"), ("jute.maxbuffer=4MB", 2, "unit: 4194304"),
    ("tickTime=2", 0, "write 2000"),
    ("jute.maxbuffer=4", 0, "too small"), ("server1=a:1:2", 0, "mean server.1?"),
    ("clientPort=2181\u00a0", 2, "invisible character"), ("zabd.admin.readers=", 2, "is empty"),
    ("DigestAuthenticationProvider.superDigest=super:secret", 0, "has no hash"),
    ("ensembleAuthName=a b", 0, "with commas"),
    ("admin.forceHTTPS=true", 2, "mean admin.forceHttps?"), ("audit.enabled=true", 0, "mean audit.enable?"),
    ("ssl.qourum.keystore.password=secret", 2, "mean ssl.quorum.keyStore.password?"),
    (MEMBERS + "server.3=127.0.0.4:1:2", 0, "server.3 is repeated"),
    (MEMBERS + "server.4=127.0.0.3:28881:38881", 0, "server.3 and server.4 share the address 127.0.0.3:28881")])
def test_a_likely_mistake_is_named(tmp_path, line, code, words):
    done = checked(tmp_path, line)
    assert done.returncode == code and words in done.stderr and "secret" not in done.stderr, done.stderr


@pytest.mark.parametrize("value", ['"{}/data"', "~/data", "$HOME/data", "{}/data # the data"])
def test_no_server_starts_empty_beside_the_directory_that_was_meant(tmp_path, value):
    (tmp_path / "data/zabd").mkdir(parents=True)
    done = checked(tmp_path, "dataDir=" + value.format(tmp_path), HOME=str(tmp_path))
    assert done.returncode == 2 and f"{tmp_path}/data has data" in done.stderr


def test_a_mistaken_directory_that_has_data_is_to_be_moved(tmp_path):
    (tmp_path / "$NAME/zabd").mkdir(parents=True)
    assert "move that directory before" in checked(tmp_path, f"dataDir={tmp_path}/$NAME").stderr


def test_status_and_settings_show_the_present(ask, tmp_path):
    config = {"reconfigEnabled": "true", "skipACL": "yes", "zabd.memoryMaxMiB": 640}
    with AdminEnsemble(tmp_path, config=config) as three:
        former = three.await_leader()
        moved = ask("step-down", "--json", server=three.hosts(three.followers()[0]), ZABD_TOKEN=admin.OPERATOR).json
        leader = three.await_all_in()
        assert moved == {"former_leader": former, "leader": leader} and leader != former
        rows = [line.split() for line in ask("status", "--named", "--wide", server=three.hosts()).out.splitlines()[1:4]]
        epoch = re.search(r"Epoch: (\d+)", three[leader].word("hlth"))[1]
        assert [(row[3], row[-2]) for row in rows] == [(epoch, number) for number in "123"]
        assert re.fullmatch(r"\d+/\d+\.\d/\d+", rows[0][4])

        ask("reconfig", "--remove", str(former), server=three.hosts(leader))
        settings = {one["key"]: one["value"] for one in three.admin(leader).get("/api/v1/config")[1]["settings"]}
        assert f"server.{former}" not in settings and f"server.{leader}" in settings
        assert (settings["zabd.holdMs"], settings["zabd.checkpoint.memoryMiB"]) == ("half the session timeout", "32")


# --- zabctl -----------------------------------------------------------------------------------------------------------

def inputs_of_zabctl(base):
    return [("a", [], f"# first\ncreate {base}/a\nset {base}/a é"),
            ("b", ["multi", "-f", "-"], f"create {base}/b\nset {base}/b é\n"),
            ("c", ["import", f"{base}/c"], '{"path": "", "data": "é"}\n{"path": "/d"}\n')]


def test_scripts_and_imports_may_have_crlf_and_a_byte_order_mark(ask, zk, base):
    for name, words, text in inputs_of_zabctl(base):
        ask(*words, stdin=text.replace("\n", "\r\n").encode("utf-8-sig"))
        assert zk.get(f"{base}/{name}")[0].decode() == "é"


@pytest.mark.parametrize("encoding, newline, cause", [
    ("utf-16", "\r\n", UTF_16), ("utf-16-le", "\n", UTF_16), ("utf-8", "\r", CR_ALONE)])
def test_scripts_and_imports_that_would_be_misread_are_refused(ask, zk, base, encoding, newline, cause):
    for (_, words, text), code in zip(inputs_of_zabctl(base), (USAGE, FAILED, FAILED)):
        assert cause in ask(*words, stdin=text.replace("\n", newline).encode(encoding), code=code).err
    assert zk.get_children(base) == []


def test_settings_of_zabctl_in_utf_16_are_refused_by_name(ask, tmp_path):
    file = tmp_path / "zabctl.conf"
    file.write_text("sasl-user=ann\n", "utf-16")
    assert f"{file}: {UTF_16}" in ask("ls", "/", options=["--config", file], code=USAGE).err


def test_set_empties_a_node_only_if_it_is_told_to(ask, zk, base):
    zk.set(base, b"old")
    assert f"`zabctl set {base} -f -`" in ask("set", base, stdin=b"new", code=USAGE).err
    ask("multi", "set", base, stdin=b"new", code=USAGE)
    ask("set", base, "-", stdin=b"new", code=USAGE)
    ask("set", base, "-f", "", code=USAGE)
    ask("set", base, code=USAGE)
    assert "standard input is empty" in ask("set", base, "-f", "-", code=USAGE).err
    assert zk.get(base)[0] == b"old"
    assert ask("set", base, "", stdin=b"unrelated").err == "" and zk.get(base)[0] == b""


def test_an_import_loses_nothing_by_a_misspelt_or_missing_field(ask, zk, base):
    zk.set(base, b"old")
    overwrite = ("import", base, "--existing", "overwrite")
    assert '"value": write "data"' in ask(*overwrite, stdin=b'{"path": "", "value": "x"}', code=FAILED).err
    assert '"acls": write "acl"' in ask(*overwrite, stdin=b'{"path": "", "acls": []}', code=FAILED).err
    ask(*overwrite, stdin=b'{"path": "", "acl": ["world:anyone:ra"]}')
    assert "keep their ACLs" in ask(*overwrite, stdin=b'{"path": ""}').err
    assert (zk.get(base)[0], zk.get_acls(base)[0][0].perms) == (b"old", 17)


def test_an_empty_file_erases_no_data(ask, zk, base, tmp_path):
    zk.set(base, b"old")
    (tmp_path / "generated").touch()
    assert "generated is empty" in ask("set", base, "-f", tmp_path / "generated", code=2).err
    assert zk.get(base)[0] == b"old"


def test_an_extra_field_gives_a_warning(ask, zk, base):
    assert "ignored: note" in ask("import", f"{base}/b", stdin=b'{"path": "", "data": "x", "note": "y"}').err
    assert zk.get(f"{base}/b")[0] == b"x" and zk.get_acls(f"{base}/b")[0] == zk.get_acls("/")[0]


@pytest.mark.parametrize("words, code, cause", [
    ("ls app", FAILED, "as in /app"), ("get /a/", FAILED, "at its end"), ("get /a//b", NO_NODE, "empty name"),
    ("get /a/..", NO_NODE, "whole path"), ("create /\U0001F600", FAILED, "U+1F600"),
    ("multi delete a", FAILED, "as in /a"),
    ("delete /zookeeper", FAILED, "belongs to the server"), ("deleteall / --batch 1", FAILED, "belongs to the server"),
    ("create /no/b", NO_NODE, "/no, the parent"), ("ls / --recursiv", USAGE, "mean --recursive?"),
    ("delete /s -v ''", USAGE, "is empty"), ("lock '' -- true", FAILED, "is empty"),
    ("lock /l --", USAGE, "is missing"), ("reconfig --remove server.3", USAGE, "only the ids"),
    ("step-down", FAILED, "standalone")])
def test_an_error_names_its_cause(ask, zk, base, words, code, cause):
    assert cause in ask(*shlex.split(words), code=code).err and zk.exists(base)


@pytest.mark.parametrize("words", [[], ["multi", "-f", "-"]])
@pytest.mark.parametrize("line, code", [("delete /none", NO_NODE), ("delet /a", USAGE), ("set /a 'x", USAGE)])
def test_an_error_in_a_script_has_its_line(ask, base, words, line, code):
    assert "zabctl: line 4: " in ask(*words, stdin=f"# first\n\nset {base} x\n{line}\n".encode(), code=code).err


@pytest.mark.parametrize("password, warns", [(r"k7\2m", True), (r"k7\\\2m", True), (r"k7\\2m", False)])
def test_a_backslash_that_a_password_loses_is_reported(server, tmp_path, password, warns):
    (tmp_path / "zabctl.conf").write_text(f"server=127.0.0.1:{server.port}\nauth=digest:ann:{password}\n")
    said = subprocess.run([binary(), "--config", tmp_path / "zabctl.conf", "ls", "/"], capture_output=True, text=True,
                          timeout=SECONDS, check=True).stderr
    assert ("zabctl.conf:2: a backslash in auth" in said) == warns and "k7" not in said
