"""The tenants that `zabd init` and `zabd join` give an ensemble, on one member with a stand-in for systemd.

tests/install/test_join.py has real machines.
"""

import contextlib
import json
import pathlib
import re
import shlex
import subprocess

import pytest

import harness
from test_zabctl import NOT_ALLOWED, binary
from waiting import SECONDS

pytestmark = pytest.mark.usefixtures("only_zabd")

SYSTEMCTL = """#!/bin/sh
runs() { [ -e /run/pid ] && [ -e "/proc/$(cat /run/pid)" ]; }
case $1 in
start) runs || { setsid setpriv --reuid=zabd --regid=zabd --clear-groups zabd /etc/zabd/zoo.cfg >>/run/log 2>&1 &
                 echo $! >/run/pid; } ;;
stop) if runs; then kill "$(cat /run/pid)"; fi; while runs; do sleep 0.05; done ;;
show) if runs; then cat /run/pid; else echo 0; fi ;;
esac
"""
# Whatever a join writes stays in memory, and ends with the namespaces.
BOOT = """mount -t tmpfs none layers
for top in etc var usr; do
    mkdir layers/$top layers/$top.work
    mount -t overlay -o lowerdir=/$top,upperdir=layers/$top,workdir=layers/$top.work none /$top
done
mkdir layers/opt
cp "$@" layers/opt
install systemctl /usr/local/sbin
mount --bind layers/opt /opt
for top in run root; do mount -t tmpfs none /$top; done
mkdir -p /run/systemd/system
ip link set lo up
echo ready
sleep infinity & wait
"""
UNSHARE = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
JOIN = "zabd join zabd-ensemble/localhost"


class Machine:
    def __init__(self, holder):
        self.process = pathlib.Path(f"/proc/{holder}/task/{holder}/children").read_text().strip()

    def attempt(self, commands):
        script = f"export PATH=/opt:/usr/local/sbin:/usr/sbin:/usr/bin HOME=/root; cd; bash -ec {shlex.quote(commands)}"
        return subprocess.run(["nsenter", "--target", self.process, "--mount", "--net", "--pid", "sh", "-c", script],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=2 * SECONDS)

    def type(self, commands):
        done = self.attempt(commands)
        assert done.returncode == 0, done.stdout
        return done.stdout

    def tenants(self):
        return json.loads(self.type("zabctl --json ls /zookeeper/zabd_tenants"))

    def refuses(self, name, command):
        return self.attempt(f"{as_client(name)} {command}").returncode == NOT_ALLOWED


def as_client(name):
    return f"zabctl --config zabd-ensemble/{name}/zabctl.conf"


def advice_in(printed):
    (command,) = re.findall("(?:run|on a member): (zabctl tenant .*)", printed)
    return command


@contextlib.contextmanager
def booted(directory):
    if subprocess.run([*UNSHARE, "grep", "-q", "overlay", "/proc/filesystems"], capture_output=True).returncode != 0:
        pytest.skip("needs root, namespaces and overlayfs")
    (directory / "layers").mkdir(parents=True)
    (directory / "systemctl").write_text(SYSTEMCTL)
    with subprocess.Popen([*UNSHARE, "bash", "-ec", BOOT, "boot", harness.zabd_binary(), binary()], cwd=directory,
                          stdout=subprocess.PIPE) as holder:
        try:
            assert holder.stdout.readline() == b"ready\n"
            yield Machine(holder.pid)
        finally:
            holder.kill()


@pytest.fixture
def machine(tmp_path):
    with booted(tmp_path) as running:
        yield running


def test_tenants_come_with_the_bundles_and_do_not_come_back(machine):
    machine.type("zabd init localhost --client shop --client mail")
    assert "warning" not in machine.type(JOIN)
    assert machine.tenants() == ["mail", "shop"]
    assert machine.type("zabctl ls /") == "[mail, shop, zookeeper]\n"
    machine.type(f"{as_client('shop')} create /shop/open '' world:anyone:cdrwa")
    assert machine.refuses("mail", "get /shop/open") and machine.refuses("mail", "create /other")

    machine.type(advice_in(machine.type("zabd init --client typed")))
    printed = machine.type(f"zabd init --client joined >/dev/null; {JOIN}")
    assert "added the tenant joined\n" in printed and "warning" not in printed and "restart" not in printed
    for name in ("shop", "typed", "joined"):
        record = machine.type(f"zabctl get /zookeeper/zabd_tenants/{name}")
        assert record.split() == [f"subtree=/{name}", f"manage=x509:CN={name}"]

    machine.type("zabctl create /used")
    printed = machine.type(f"zabd init --client used >/dev/null; {JOIN}")
    assert advice_in(printed) == "zabctl tenant add used"

    machine.type("zabctl tenant remove typed --leave-open")
    assert advice_in(machine.type(JOIN)) == "zabctl tenant add typed && zabctl tenant add used"
    machine.type("systemctl stop zabd; systemctl start zabd")
    assert machine.tenants() == ["joined", "mail", "shop"]


def test_a_team_helps_itself_with_its_own_files(machine):
    """At an address that is not loopback, so the HTTP endpoint is out of reach, as from another machine."""
    machine.type("ip address add 192.0.2.1/32 dev lo; zabd init 192.0.2.1 --client shop --client mail")
    machine.type("zabd join zabd-ensemble/192.0.2.1")
    shop = as_client("shop")
    machine.type(f"{shop} set /shop right")
    then = re.search(r"mZxid = (\w+)", machine.type(f"{shop} stat /shop"))[1]
    machine.type(f"{shop} set /shop wrong")
    assert machine.type(f"{shop} at {then} get /shop").endswith("right\n")
    assert machine.refuses("mail", f"at {then} get /shop")
    assert machine.type(f"{shop} undo /shop --to {then} --yes; {shop} get /shop").endswith("right\n")
    assert re.search("/shop/job +lock +holds", machine.type(f"{shop} lock /shop/job -- {shop} locks"))
    assert "x509:CN=shop" in machine.type(f"{shop} lock /shop/job -- {shop} sessions")
    assert machine.type(f"{shop} lock /shop/job -- {as_client('mail')} locks") == "no locks\n"


def test_a_bundle_without_the_key_founds_a_closed_ensemble(machine):
    machine.type("zabd init localhost; sed -i /^zabd.firstTenants/d zabd-ensemble/localhost/zoo.cfg")
    assert "warning" not in machine.type(JOIN)
    assert machine.tenants() == ["app"] and machine.refuses("app", "create /other")


def test_a_tree_with_nodes_changes_only_by_the_printed_command(machine):
    machine.type("zabd init localhost; sed -i 's/^clients=.*/clients=/' zabd-ensemble/ensemble.conf; zabd init")
    assert "warning: / is open" in machine.type(JOIN)
    machine.type("zabctl create -p /shop/lock; zabd init --client shop --client mail")
    printed = machine.type(f"{JOIN}; systemctl stop zabd; systemctl start zabd")
    machine.type(f"{as_client('mail')} set /shop/lock still-open; {as_client('mail')} create /other")

    machine.type(advice_in(printed))
    assert machine.refuses("mail", "delete /shop/lock") and machine.refuses("mail", "create /another")
    machine.type(f"{as_client('shop')} delete /shop/lock; {as_client('mail')} create /mail/own")
    assert "warning" not in machine.type(JOIN)
