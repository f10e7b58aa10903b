"""zabctl under the name zkCli.sh beside ZooKeeper 3.9's own: the same lines on each stream, and the same exit code.

Each has a zabd server of its own. docs/zabctl.md lists the differences, which `comparable` removes.
"""

import contextlib
import re
import subprocess

import pytest

import harness
from mixed import needs_java
from test_zabctl import binary, environment
from waiting import SECONDS

pytestmark = needs_java

JARS = [*(f"{harness.NEWER_JARS}/{name}.jar" for name in ("zookeeper-jute", "zookeeper")),
        *(f"/usr/share/java/{name}.jar" for name in ("slf4j-nop", "commons-cli", *harness.JARS)
          if name != "slf4j-simple")]
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-cp", ":".join(JARS), "org.apache.zookeeper.ZooKeeperMain"]
EVENT = re.compile(r"^WatchedEvent .*?(?= zxid)", re.MULTILINE)

SCRIPTS = {
    "nodes": """create /a hello; create /a/b; create /a/b/c 'x y'; create /a/z ""; create -s /a/n-; create -e /e
        create -c /c
        ls /a; ls -s /a; ls -R /a; get /a; get /a/b; get /a/z; get -s /a/b/c; get -b /a; get -x /a; stat /a
        set /a two; set -s -v 1 /a three; set -b /a Zm91cg==; get /a; getAllChildrenNumber /a; getEphemerals; sync /a
        delete /a/z; delete -v 0 /c; delete /e 0; deleteall /a; ls /; config; config -c; history; redo 26; version""",
    "refusals": """create /a; create /a; create /no/b; create -e /e; create /e/b; create /a/b; delete /a
        delete -v 7 /a/b
        set -v 7 /a x; setAcl -v 7 /a world:anyone:r; delete /zookeeper; create -t 5000 /t; reconfig -remove 1
        ls /no; ls -R /no; get /no; stat /no; set /no x; delete /no; deleteall /no; getAcl /no; getAllChildrenNumber /no
        setAcl /no world:anyone:r; removewatches /a; quit""",
    "paths": "ls a; get /a/; stat /a//b; create /a/../b; delete /a/.; set /a\x7f x; getAcl a; sync a; deleteall a",
    "access": """create /p x ip:10.0.0.1:cdrwa; get /p; ls /p; set /p y; create /p/c; getAcl /p; create /i x no:such:r
        create /q; setAcl /q auth::r; addauth digest ann:secret; setAcl -s /q auth::cdrwa; getAcl -s /q
        setAcl -R /q world:anyone:ra; getAcl /q; whoami""",
    "quotas": """create /a; create /a/b; create /a/b/c x; listquota /a; delquota /a; setquota -n 1 /no
        setquota -n 1 /a/b
        listquota /a/b; setquota -N 2 /a/b; listquota /a/b; create /a/b/d; setquota -n 9 /a; setquota -n 9 /a/b/c
        delquota -n /a/b; listquota /a/b; delquota /a/b; setquota /a""",
    "usage": """ls; get; stat; create; set /a; delete; deleteall; getAcl; setAcl /a; sync; listquota; delquota; addauth
        addWatch; removewatches; getAllChildrenNumber; reconfig; get -q /a; delete -v; create -c -e /a
        create -t 5 -e /a
        redo 99; frobnicate""",
    "session": """create /a; get /a watch; ls -w /a; set /a x; create /a/b; addWatch -m PERSISTENT /a/b; delete /a/b
        printwatches on; printwatches; sync /; sync /; connect; ls /a; close; ls /a""",
}
ARGUMENTS = ["create /a x", "create /a", "get /a", "get -w /a", "create -e /e", "ls /no", "ls a", "set /a", "quit",
             "frobnicate", "delquota /a", "-server 127.0.0.1:{closed} ls /a"]


def comparable(done):
    events = [event for event in EVENT.findall(done.stdout) if "type:None" not in event]    # another thread prints them
    out = re.sub(r"\nWATCHER::\n|\nWatchedEvent .*\n", "", done.stdout)
    out = re.sub(r"^(Connecting to|Welcome to|JLine support) .*\n", "", out, flags=re.MULTILINE)
    out = re.sub(r"(time = |CLI version: ).*", r"\1", out)
    err = re.sub(r"^(zabctl: no session.*| -\w .*|)\n", "", done.stderr, flags=re.MULTILINE)
    return out.splitlines(), err.splitlines(), events, done.returncode


@pytest.fixture
def compare(tmp_path):
    (tmp_path / "zkCli.sh").symlink_to(binary())
    with contextlib.ExitStack() as stack:
        config = {"enforceQuota": "true"}
        programs = [[*program, "-server", stack.enter_context(harness.zabd(tmp_path / name, config)).address]
                    for name, program in (("ours", [tmp_path / "zkCli.sh"]), ("theirs", JAVA))]

        def run(words=(), lines=""):
            ours, theirs = (comparable(subprocess.run([*program, *words], input=lines, capture_output=True, text=True,
                                                      timeout=SECONDS, env=environment(), check=False))
                            for program in programs)
            for our_part, their_part in zip(ours, theirs):
                assert our_part == their_part, words

        yield run


@pytest.mark.parametrize("script", SCRIPTS)
def test_piped_lines(compare, script):
    compare(lines=re.sub(r"[;\n] +", "\n", SCRIPTS[script]) + "\n")


def test_arguments(compare):
    for words in ARGUMENTS:
        compare(words.format(closed=harness.free_port()).split())
