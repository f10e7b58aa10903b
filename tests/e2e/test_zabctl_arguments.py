"""What an unset variable or a slip leaves of a call is refused, and nothing is written.

Each command and setting of `zabctl help` has a row. Each argument in braces is tried missing, empty, doubled and cut
off. A variant that is a valid call of its own is listed after the colon in the braces, and is left out.
"""

import re
import shlex
import subprocess

import pytest

import test_zabctl
from admin import OPERATOR, admin_server
from backups import run
from every_kind import tree_of
from test_zabctl import PATIENT, USAGE, binary, environment
from waiting import SECONDS

pytestmark = pytest.mark.usefixtures("only_zabd")

zk, ask = test_zabctl.zk, test_zabctl.ask

ACL = "world:anyone:r"
JOB = "/usr/bin/nice touch ran"
# The tree has /a/b. $HTTP is the server's endpoint, and $SERVER its client port.
COMMANDS = {
    "ls": ["{/a/b:missing}"], "get": ["{/a/b}"], "stat": ["{/a/b}"], "tree": ["{/a/b:missing} -d {1}"],
    "find": ["{/a/b:missing,doubled} --data {x:doubled}", "/a {b:missing}"], "du": ["{/a/b:missing}"],
    "getAllChildrenNumber": ["{/a/b:missing}"], "getEphemerals": ["{/a/b:missing}"], "sync": ["{/a/b:missing}"],
    "create": [f"{{/a/c}} {{x:empty}} {{{ACL}:missing}}", "-p {/new/deep/c:doubled}", "/a/c -f {data}",
               "/a/c -t {9000:doubled}"],
    "set": ["{/a/b} {x:empty}", "/a/b -f {data}", "/a/b x -v {0}"], "edit": ["{/a/b}"],
    "cp": ["{/a/b} {/a/c} --leave-open"], "mv": ["{/a/b} {/a/c} --in-parts"], "delete": ["{/a/b} -v {0}"],
    "deleteall": ["{/a/b}", "/a --older-than {1s}"],
    "multi": ["set {/a/b} {x:empty}", f"create {{/a/c}} {{x:empty}} {{{ACL}:missing}}", "delete {/a/b}",
              "-f {operations}"],
    "getAcl": ["{/a/b}"], "setAcl": [f"-R {{/a/b}} {{{ACL}}}"], "addauth": ["{digest} {ann:secret}"],
    "watch": ["{/a/b}", "/a/b --since {0000000000000000-0x1} -n {1}", "/a/b --exec {true} --settle {1s} -n 1"],
    "setquota": ["-n {9} {/a/b}"], "listquota": ["{/a/b}"], "delquota": ["{/a/b}"],
    "limits": ["set {slow} requests=5 for subtree {/a/b}", "remove {slow}"],
    "tenant": ["add {team} --subtree {/c/d} --manage {sasl:ann} --quota-bytes {1MiB}",
               "change {team} --revoke {sasl:ann}", "remove {team}"],
    "credential": ["issue {ann} --role {reader} --expires {1d}", "issue {ann} --tenant {team}", "revoke {ann}",
                   "revoke --token-file {data}", "add --certificate {data}"],
    "can": ["{read} {/a/b} --as {world:anyone}"],
    "export": ["{/a/b} -o {exported} --stat"], "import": ["{/new/c} -f {nodes} --existing {skip} --leave-open"],
    "backup": ["{backups} --http {$HTTP}"], "archive": ["{now} --http {$HTTP}"],
    "at": ["{1s} get {/a/b} --archive {backups}"], "undo": ["{/a/b} --to {1s} --yes --archive {backups}"],
    "apply": ["{files} {/a/c} --exclude {x} --acl {world:anyone:cdrwa}"],
    "history": ["{/a/b} --since {1h} --until {1s} -n {5} --http {$HTTP}"],
    "step-down": ["--http {$HTTP}"], "members": ["add {server.2=127.0.0.1:1:2}", "remove {2}"],
    "reconfig": ["--add {server.2=127.0.0.1:1:2} --remove {3}", "--members {server.2=127.0.0.1:1:2}", "--file {data}"],
    "lock": [f"--wait {{5}} --acl {{world:anyone:cdrwa}} {{/a/c}} -- {JOB}", f"{{/a/c}} {{--}} {JOB}",
             "{/a/c} -- {/usr/bin/true:doubled,cut}", f"/a/c --max {{2}} --min-hold {{1ms}} -- {JOB}"],
    "register": [f"{{/a/c}} --address {{host}} --port {{80}} --id {{one}} --check {{true}} -- {JOB}"],
    "elect": [f"--id {{ann:empty}} {{/a/c}} -- {JOB}"],
    "sessions": ["--http {$HTTP}"], "session": ["close {0x1} --http {$HTTP}"],
    "locks": ["{/a/b:missing} --http {$HTTP}"], "top": ["--http {$HTTP}"], "bench": ["{/a/b:missing} --seconds 0.1"],
    "help": ["{ls:missing}"], "whoami": [], "status": [], "config": [], "version": [],
}
# Of a repeated --server or timeout, the last one counts, so that a call can override an alias.
SETTINGS = {
    "--server": "{$SERVER}", "--timeout": "{9s}", "--session-timeout": "{9s}", "--auth": "{digest:ann:secret}",
    "--config": "{settings}", "--tls-ca": "{ca.pem}", "--tls-cert": "{own.pem}", "--tls-key": "{key.pem}",
    "--tls-server-name": "{localhost}", "--token-file": "{data}", "--bundle": "{app}",
}
SLIPS = ("missing", "empty", "doubled", "cut")
ARGUMENT = re.compile(rf"\{{(.*?)(?::((?:{'|'.join(SLIPS)}|,)+))?\}}")


def variants(call):
    words = [(found[1], found[2] or "") if (found := ARGUMENT.fullmatch(word)) else (word, SLIPS)
             for word in call.split()]
    plain = [word for word, _ in words]
    for at, (word, valid) in enumerate(words):
        slips = {"missing": [], "empty": [""], "doubled": [word, word]}
        if cut := re.fullmatch(r"(/.*/|(?:world|digest):.*:|ann:)[^/:]+", word):
            slips["cut"] = [cut[1]]
        for slip, replacement in slips.items():
            if slip not in valid:
                yield plain[:at] + replacement + plain[at + 1:]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with admin_server(tmp_path_factory.mktemp("arguments") / "server", {"extendedTypesEnabled": "true"}) as running:
        yield running


@pytest.fixture
def accepted(server, zk, tmp_path):
    """Returns those of the calls that succeed, or change a node or a file."""
    zk.ensure_path("/a/b")
    zk.set("/a/b", b"precious")
    files = {"data": "x", "operations": "delete /a/b", "nodes": '{"path":""}', "settings": "", "files/a": "x"}
    (tmp_path / "files").mkdir()
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    addresses = {"$HTTP": f"127.0.0.1:{server.admin_port}", "$SERVER": server.address}

    def is_accepted(words, variables):
        before = tree_of(server), set(tmp_path.iterdir())
        done = subprocess.run([binary(), *PATIENT, *(addresses.get(word, word) for word in words)], cwd=tmp_path,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=SECONDS,
                              env=environment(**{"ZABD_SERVER": server.address, "ZABD_TOKEN": OPERATOR,
                                                 "VISUAL": "true", **variables}))
        return done.returncode == 0 or (tree_of(server), set(tmp_path.iterdir())) != before
    return lambda calls, **variables: [shlex.join(words) for words in calls if is_accepted(words, variables)]


def test_each_command_and_setting_has_a_row(ask):
    settings, commands = ask("help").out.split("\nReading:")
    assert set(re.findall(r"^  ([a-z][\w-]*) ", commands, re.MULTILINE)) == set(COMMANDS)
    assert set(re.findall(r"^  (--[\w-]+) [A-Z]{4}", settings, re.MULTILINE)) == set(SETTINGS)
    for command, calls in COMMANDS.items():
        assert calls or not re.search(r"Positionals|PATH|FILE|ACL|DIR|HOST", ask("help", command).out), command


@pytest.mark.parametrize("command", [name for name, calls in COMMANDS.items() if calls])
def test_a_slip_in_a_command_is_refused(accepted, command):
    assert accepted([command, *words] for call in COMMANDS[command] for words in variants(call)) == []


@pytest.mark.parametrize("setting", SETTINGS)
def test_a_slip_in_a_setting_is_refused(accepted, setting):
    assert accepted([setting, *words, "set", "/a/b", "x"] for words in variants(SETTINGS[setting])) == []


def test_what_is_left_of_a_name_a_user_or_a_chroot_is_refused(accepted, server):
    assert accepted([*([command, "/", "--", *JOB.split()] for command in ("lock", "elect", "register")),
                     ["--auth", "digest::secret", "set", "/a/b", "x"], ["addauth", "digest", ":secret"],
                     ["--auth", "digest:ann", "set", "/a/b", "x"],
                     ["--server", server.address + "/", "set", "/a/b", "x"],
                     ["--server", server.address + "/a", "--server", server.address, "set", "/a/b", "x"]]) == []


def test_a_node_that_the_server_does_not_support_gets_no_parents(tmp_path):
    with admin_server(tmp_path) as plain:
        run(binary(), "--server", plain.address, "create", "-p", "-t", "1h", "/a/b", "x", code=1)
        assert "/a" not in tree_of(plain)


def test_the_sweep_notices_an_accepted_call(accepted):
    assert accepted([["set", "/a/b", "x"], ["get", "/a/b"], ["get", "/none"]]) == ["set /a/b x", "get /a/b"]


@pytest.mark.parametrize("variable", ("ZABD_SERVER", "ZABCTL_CONFIG", "ZABD_BUNDLE", "ZABD_TOKEN_FILE"))
def test_an_empty_variable_is_refused(variable):
    done = subprocess.run([binary(), "version"], env=environment(**{variable: ""}), capture_output=True, text=True,
                          timeout=SECONDS)
    assert done.returncode == USAGE and f"{variable} is empty" in done.stderr


@pytest.mark.parametrize("line", ("server=", "auth=", "auth=digest:ann:", "tls-ca=", "tls-cert=", "tls-key=key.pem",
                                  "sasl-user=", "sasl-password=secret", "keytab=", "kerberos=yes"))
def test_a_stored_setting_that_would_have_no_effect_is_refused(ask, tmp_path, line):
    (tmp_path / "settings").write_text(line + "\n")
    assert "secret" not in ask("--config", str(tmp_path / "settings"), "ls", "/", code=USAGE).err


def test_the_root_of_a_chroot_is_emptied_only_on_request(ask, server, zk):
    zk.ensure_path("/chroot/a")
    assert "--children" in ask("deleteall", "/", server=server.address + "/chroot", code=USAGE).err
    ask("deleteall", "/", "--children", server=server.address + "/chroot")
    assert zk.get_children("/chroot") == []


@pytest.mark.parametrize("command", ["get /zookeeper", "ls -R /", "stat / --json", "du /", "export /", "status",
                                     "--help", ""])
def test_output_that_cannot_be_written_is_a_failure(server, command):
    with open("/dev/full", "wb") as full:
        done = subprocess.run([binary(), "--server", server.address, *PATIENT, *command.split()], stdout=full,
                              input=b"ls /\nset / ''\n", stderr=subprocess.PIPE, timeout=SECONDS, env=environment())
    assert done.returncode == 1 and b"writ" in done.stderr


def test_zkcli_accepts_what_zookeeper_accepts(server, zk, tmp_path):
    (tmp_path / "zkCli.sh").symlink_to(binary())
    for words in (["create", "/data", ACL], ["create", "/nobody", "x", "world:anyone:"], ["addauth", "digest", "a:"]):
        subprocess.run([tmp_path / "zkCli.sh", "-server", server.address, *words], check=True, timeout=SECONDS)
    assert zk.get("/data")[0] == ACL.encode()
