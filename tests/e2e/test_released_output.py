"""Every command of zabctl prints what it printed in a release, as text and as JSON: tests/releases/*/output.json.

A script reads a line's fields by their number, or its last one. So a line may gain only fields that keep both. A JSON
object may gain members. To record a release, run this with ZABD_RECORD=RELEASE and its zabctl in ZABCTL_BINARY.
"""

import json
import os
import re
import shlex
import subprocess

import pytest
from kazoo.client import KazooClient

import admin
import releases
from admin_ensemble import AdminEnsemble
from test_released_programs import still_holds
from test_zabctl import COMMANDS, PATIENT, SHELL_COMMANDS, USAGE, binary, environment
from waiting import SECONDS, eventually

# With a < it is a line for the shell.
CALLS = """create -p /app/db one; create -s /app/n- two; ls /app; ls -s /app; ls -R /app; get /app/db; get -s /app/db
    stat /app/db; tree /app; find /app db; getAllChildrenNumber /app; getEphemerals; set -s /app/db three; sync
    multi create /app/m x; delete /app/m; getAcl /app; setAcl -s /app world:anyone:cdrwa; addauth digest ann:secret
    whoami; du /app
    setquota -n 9 /app; listquota /app; delquota /app; limits; export /app; export /app -o tree; import /new -f tree
    cp /new /copy; mv /copy /moved; edit /new/db; deleteall /new; status; config; config -c; members list
    members remove 1 --dry-run; reconfig --add {line}; lock /held; elect /held; lock /free -- echo ran; locks /held
    sessions -n 1; session show {session}; backup backups {http}; archive now {http}; at {zxid} get /past {http}
    undo /past --to {zxid} --yes {http}; top {http}; bench --seconds 0.1 --clients 1; watch /ticks -n 1; version
    <addWatch /app; <watches; <printwatches; <connect; <close; <history; <redo 0; <removewatches /app/db; <quit
    <exit; register /services/web --port 80 -- echo ran; register /services/web
    apply files /applied --dry-run --diff; apply files /applied; history /past {http}
    tenant add team --manage sasl:ann {http}; tenant change team --quota-nodes 9 {http}; tenant list {http}
    tenant show team {http}; can read /team; tenant remove team {http}
    credential issue ann {http}; credential revoke ann {http}; step-down {http}"""
UNRECORDED = {"help"}       # for people
OCCASIONAL = {"warnings", "round_trips_ms"}     # members of JSON objects that depend on the moment
HEAD_ONLY = ("top",)        # the further lines depend on the load


def plain(text):
    """Without what differs from run to run, which includes all numbers and who leads."""
    text = re.sub(r"\w{3} \w{3} \d\d [\d:]+ UTC \d+", "TIME", text)
    text = re.sub(r"0x[0-9a-f]+|[0-9a-f]{8,}|\d+(\.\d+)*", "N", re.sub(r"-zabd-\S+", "", text))
    return re.sub(r"leader|follower", "ROLE", text)


def shape(value):
    if isinstance(value, dict):
        return {name: shape(member) for name, member in value.items() if name not in OCCASIONAL}
    if isinstance(value, list):
        return [shape(element) for element in value]
    return plain(value) if isinstance(value, str) else 0 if type(value) in (int, float) else value


def comparable(call, output):
    lines = [shape(json.loads(line)) if "--json" in call and line[:1] in '{["' else " ".join(plain(line).split())
             for line in output.splitlines() if line and not line.startswith("warning:")]    # as of a small disk
    if call.removeprefix("--json ").startswith(HEAD_ONLY):
        return [dict.fromkeys(line) if isinstance(line, dict) else line.split()[0] for line in lines[:1]]
    return lines


def run_all(directory, flag):
    (directory / "archive").mkdir()
    (directory / "files").mkdir()
    (directory / "files/db").write_text("one\n")
    config = {"reconfigEnabled": "true", "skipACL": "yes", "zabd.archive.directory": directory / "archive"}
    outputs = {}
    with AdminEnsemble(directory / "ensemble", config=config) as ensemble:
        leader = ensemble.await_leader()
        zk = KazooClient(ensemble[leader].address, timeout=SECONDS)
        zk.start(SECONDS)
        zk.Lock("/held", "ann").acquire()
        zk.create("/ticks")
        eventually(lambda: ensemble.admin(leader).http("POST", "/api/v1/archive").status == 200)
        values = {"http": f"--http 127.0.0.1:{ensemble.admin(leader).admin_port}", "session": hex(zk.client_id[0]),
                  "zxid": hex(zk.create("/past", b"then", include_data=True)[1].czxid),
                  "line": zk.get("/zookeeper/config")[0].decode().split()[0]}
        zk.set("/past", b"now")
        ensemble.admin(leader).await_answer("/api/v1/history", lambda history: history["rows"])
        for call in re.split(r"[;\n] +", CALLS):
            words, _, line = f"{flag} {call}".format(**values).partition("<")
            (directory / "input").write_text(f"get -w /app/db\n{line}\n" if line else "")
            with (directory / "input").open() as lines, subprocess.Popen(
                    [binary(), "--server", ensemble[leader].address, *PATIENT, *shlex.split(words)], stdin=lines,
                    stdout=subprocess.PIPE, text=True, cwd=directory,
                    env=environment(ZABD_TOKEN=admin.OPERATOR, VISUAL="sed -i s/e/a/")) as program:
                if call.startswith("watch"):
                    eventually(lambda: zk.set("/ticks", b"") and program.poll() is not None)
                name = f"{flag} {call}".strip()
                outputs[name] = [*comparable(name, program.communicate(timeout=SECONDS)[0]), program.returncode]
        zk.stop()
        zk.close()
    return outputs


@pytest.fixture(scope="module")
def outputs(tmp_path_factory):
    """For each call, its lines and then its exit code."""
    found = run_all(tmp_path_factory.mktemp("text"), "") | run_all(tmp_path_factory.mktemp("json"), "--json")
    if release := os.environ.get("ZABD_RECORD"):
        rows = [f"{json.dumps(call)}: {json.dumps(lines)}" for call, lines in found.items() if lines[-1] != USAGE]
        (releases.ROOT / release / "output.json").write_text("{\n" + ",\n".join(rows) + "\n}\n")
    return found


def line_holds(then, now):
    if not isinstance(then, str) or not isinstance(now, str):
        return still_holds(then, now)
    if then.startswith('{"path":'):     # an export is JSON even without --json, so it may gain fields at its end
        return now == then or now.startswith(then.removesuffix("}") + ",")
    return now == then or (now.startswith(then + " ") and now.split()[-1] == then.split()[-1])


def test_every_command_is_called(outputs):
    assert {call.lstrip("<").split()[0] for call in outputs} - {"--json"} == (COMMANDS | SHELL_COMMANDS) - UNRECORDED


@releases.each("output.json")
def test_each_command_prints_what_it_printed(file, outputs):
    recorded = json.loads(file.read_text())
    for call, lines in recorded.items():        # since 0.7.0, an export has an end line
        if call.endswith("export /app") and "end" not in str(lines[-2]):
            lines.insert(-1, {"end": True, "nodes": 0} if "--json" in call else '{"end":true,"nodes":N}')
    changed = {call: (then, outputs[call]) for call, then in recorded.items()
               if len(then) != len(outputs[call]) or not all(map(line_holds, then, outputs[call]))}
    assert not changed, "\n".join(f"{call}\n  {then}\n  {now}" for call, (then, now) in changed.items())
