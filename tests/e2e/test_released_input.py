"""What zabctl accepted in a release, it still accepts: tests/releases/*/accepted.txt.

Scripts are careless: a variable is unset, or a file has a field too many. So each call is also tried with each of its
arguments empty, and missing. To record a release, run this with ZABD_RECORD=RELEASE and its zabctl in ZABCTL_BINARY.
"""

import itertools
import os
import shlex
import subprocess

import releases
import test_zabctl
from sources import ROOT
from waiting import SECONDS

server, zk = test_zabctl.server, test_zabctl.zk

# Each runs in a chroot of its own that has the node /a. After a < comes its standard input.
CALLS = """create /b x world:anyone:cdrwa; create /b -t 9000; create /b -f data; set /a x -v 0; set /a -f data
    delete /a -v 0; deleteall /a -b 9; setAcl /a world:anyone:r -v 0; multi create /b x world:anyone:cdrwa
    ls /a; get /a; stat /a; tree /a -d 1; find /a b --data x -d 1; sync /a; getEphemerals /a; cp /a /b; mv /a /b
    export /a -o tree; get /a --auth digest:ann:secret; elect /b --id ann -- true
    lock /b --id ann --acl world:anyone:cdrwa --layout both --wait 60 --kill-after 9 -- true x
    import /b -f - --existing skip -b 9 <{"path":""}; import /b <{"path":"","data":"x","note":"y","date":1}
    import /b <{"path":"","data":"x","data_base64":"eA=="}; import /b <{"path":"","ttl_ms":9}"""

# Calls whose old result was wrong, by the words of their step in CHANGELOG.md.
CORRECTED = {
    "`set` without data": {"set /a -v 0"},
    "an empty word": {"create /b x ''", "multi create /b x ''", "export /a -o ''", "tree /a -d ''",
                      "find /a '' --data x -d 1", "find /a b --data '' -d 1", "find /a b --data x -d ''"},
    "an ACL in place of the data": {"create /b world:anyone:cdrwa", "multi create /b world:anyone:cdrwa"},
}


def variants():
    for call in CALLS.replace("\n", ";").split(";"):
        command, arrow, text = call.partition(" <")
        words = command.split()
        yield call.strip()
        for at, word in itertools.product(range(1, len(words)), ([""], [])):
            if not words[at].startswith("-"):
                yield shlex.join(words[:at] + word + words[at + 1:]) + arrow + text


def test_what_a_release_accepted_is_accepted(server, zk, tmp_path):
    def accepts(call):
        command, _, text = call.partition(" <")
        root = zk.create("/root", sequence=True)
        zk.create(f"{root}/a")
        words = [test_zabctl.binary(), "--server", server.address + root, *test_zabctl.PATIENT, *shlex.split(command)]
        return subprocess.run(words, input=text.encode(), cwd=tmp_path, timeout=SECONDS).returncode == 0

    (tmp_path / "data").write_text("x")
    if release := os.environ.get("ZABD_RECORD"):
        accepted = "".join(f"{call}\n" for call in variants() if accepts(call))
        (releases.ROOT / release / "accepted.txt").write_text(accepted)
    recorded = {call for file in releases.ROOT.glob("*/accepted.txt") for call in file.read_text().splitlines()}
    assert {call for call in recorded if not accepts(call)} == set().union(*CORRECTED.values())


def test_each_corrected_call_has_an_upgrade_step():
    steps = (ROOT / "CHANGELOG.md").read_text()
    assert [words for words in CORRECTED if words not in steps] == []
