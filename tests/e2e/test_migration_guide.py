"""The procedures of docs/migration.md, with its commands: as written, with a member down, and with kills.

Meanwhile clients compete for a lock and write a ledger.
"""

import contextlib
import itertools
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys

import pytest

import harness
import mixed
import status_judge
import wire
import writers
from backups import create, run, zabd
from mixed import ZABD, ZOOKEEPER, MixedEnsemble
from sources import ROOT
from tenants import Tenants
from test_adoption import FENCE
from test_migrate import SCRIPT_SECONDS, TIMES, TO, Operator
from test_mixed_failures import on_disk
from waiting import eventually

pytestmark = [mixed.needs_java, mixed.second_try, pytest.mark.usefixtures("only_zabd")]

GUIDE = (ROOT / "docs/migration.md").read_text().replace("\\\n", "")
# Runs a script, and kills it when it announces a step.
KILLER = """
import os, runpy, signal, sys
_, step, *sys.argv = sys.argv
def announce(text, **options):
    if text.startswith(step + ". "):
        os.kill(os.getpid(), signal.SIGKILL)
    print(text, **options)
runpy.run_path(sys.argv[0], {"print": announce}, "__main__")
"""
each_fault = pytest.mark.parametrize("fault", ["none", "member-down", "kills"])


def command_of_guide(beginning, values):
    """With the reader's own values in place of the examples."""
    (line,) = re.findall(rf"^ *({beginning} .*)$", GUIDE, re.MULTILINE)
    assert values.keys() <= set(shlex.split(line))
    return [str(values.get(word, word)) for word in shlex.split(line)]


class Site(MixedEnsemble):
    """An ensemble with its operator."""

    def __init__(self, directory, kind=ZOOKEEPER, voters=3, log_directories=False):
        self._log_directories = log_directories
        super().__init__(directory, dict.fromkeys(range(1, voters + 1), kind), config=TIMES)

    def _member(self, directory, number, port, common):
        own = {"dataLogDir": directory / "log"} if self._log_directories else {}
        return super()._member(directory, number, port, {**common, **own})

    def leader_last(self):
        leader, followers = self.await_roles()
        return [*followers, leader]

    def lose_a_follower(self):
        number = self.leader_last()[0]
        self.kill(number)
        return number

    def script(self, number, kind, *options, killed_before=0):
        with contextlib.closing(Operator(self, self._directory)) as operator:
            command = command_of_guide(f"scripts/migrate {TO[kind]}", {
                "/etc/zookeeper/conf/zoo.cfg": self[number].config_file,
                f"systemctl stop {mixed.other_than(kind)}": operator.command("stop", number, kind),
                f"systemctl start {kind}": operator.command("start", number, kind)})
            killer = [sys.executable, "-c", KILLER, str(killed_before)] if killed_before else []
            path = f"{pathlib.Path(harness.zabd_binary()).parent}:{os.environ['PATH']}"
            done = subprocess.run([*killer, *command, *options], cwd=ROOT, env={**os.environ, "PATH": path},
                                  capture_output=True, text=True, timeout=SCRIPT_SECONDS)
        print(done.stdout, done.stderr)
        return done

    def migrate(self, number, kind, *options):
        assert self.script(number, kind, *options).returncode == 0
        self.await_all_in()

    def restart_as(self, number, kind):
        self.stop(number)
        self.become(number, kind, keeps_files=True)
        self.launch(number)
        self.await_all_in()


@contextlib.contextmanager
def clients_of(site, keep_sessions=True):
    """Yields a function that waits for more writes. In the end all members must be up, and agree."""
    ledger = writers.Writer("ledger", list(site.members.values()), pause_seconds=0.05)
    with contextlib.ExitStack() as stack:
        stack.callback(ledger.abandon)
        tenants = stack.enter_context(Tenants(site.members))
        holders = [tenants.add("locks", [n, *site.others(n)], 30000) for n in (1, 2)]
        tenants.await_answers()
        yield lambda: ledger.wait_for_progress(5)
        site.await_all_in()
        tenants.await_answers()
        ledger.stop()
    tenants.judge(leases=keep_sessions)
    assert not keep_sessions or {len(ledger.sessions), *(len(one.leases()) for one in holders)} == {1}
    site.await_no_ephemerals()
    site.await_converged()
    assert [path for member in site.members.values() for path in writers.lost([ledger], member)] == []
    status_judge.judge(list(site.members.values()), green=True)


@pytest.mark.parametrize("voters, down", [(3, False), (3, True), (5, True)])
def test_rolling_migration_and_rollback(tmp_path, voters, down):
    options = ["--allow-downtime"] if down and voters == 3 else []
    with Site(tmp_path, voters=voters) as site, clients_of(site, keep_sessions=not options) as await_writes:
        for kind in (ZABD, ZOOKEEPER):
            late = [site.lose_a_follower()] if down else []
            order = site.leader_last()
            if down:
                assert "omit --empty" in site.script(order[0], kind, "--empty", *options).stderr
            for number in [*order, *late]:
                await_writes()
                site.migrate(number, kind, *options)
            if kind == ZABD:
                site[site.await_leader()].await_in_log("no ZooKeeper server is a member any more")


@pytest.mark.parametrize("log_directories", [False, True], ids=["one-directory", "dataLogDir"])
@pytest.mark.parametrize("down", [False, True], ids=["all-serve", "member-down"])
def test_the_script_goes_on_after_a_kill_at_each_step(tmp_path, log_directories, down):
    with Site(tmp_path, log_directories=log_directories) as site, clients_of(site) as await_writes:
        late = [site.lose_a_follower()] if down else []
        for step in itertools.count(2):
            kills = 0
            for kind in (ZABD, ZOOKEEPER):
                number = next(n for n in site.leader_last() if site.kind_of(n) != kind)
                first = site.script(number, kind, "--allow-downtime", killed_before=step)
                assert first.returncode in (0, -signal.SIGKILL)
                kills += first.returncode != 0
                if site.kind_of(number) == kind:
                    site.await_all_in()
                    assert "already runs" in site.script(number, kind).stderr
                else:
                    site.migrate(number, kind)
                await_writes()
            if not kills:
                break
        assert step > 6
        for number in late:
            site.migrate(number, ZOOKEEPER)


@each_fault
def test_migration_in_place_and_rollback(tmp_path, fault):
    with Site(tmp_path) as site, clients_of(site) as await_writes:
        late = [site.lose_a_follower()] if fault == "member-down" else []
        for number in site.leader_last():
            if fault == "kills":
                site.become(number, ZABD, keeps_files=True)
                for reached in ((site[number].data_dir / "zabd-adopted").exists, site.await_all_in):
                    site.launch(number)
                    eventually(reached)
                    site.kill(number)
            site.restart_as(number, ZABD)
            await_writes()
        for number in [*site.leader_last(), *late]:
            site.migrate(number, ZOOKEEPER, "--allow-downtime")
            await_writes()


@each_fault
def test_offline_import_and_export(tmp_path, fault):
    examples = ["/var/lib/zookeeper", "/var/lib/zabd", "/var/lib/zookeeper-new"]
    with Site(tmp_path) as site, clients_of(site, keep_sessions=False) as await_writes:
        for kind, verb, (source, target) in zip((ZABD, ZOOKEEPER), ("import", "export"), itertools.pairwise(examples)):
            late = [site.lose_a_follower()] if fault == "member-down" else []
            await_writes()
            for number in site.leader_last():
                (site.kill if fault == "kills" else site.stop)(number)
            for number, member in site.members.items():
                old = member.data_dir.rename(member.directory / f"before-{verb}")
                command = command_of_guide(f"zabd {verb}",
                                           {"zabd": harness.zabd_binary(), source: old, target: member.data_dir})
                if fault == "kills":
                    with subprocess.Popen(command) as process:
                        eventually(member.data_dir.exists)
                        process.kill()
                if not (member.data_dir / ("zabd" if kind == ZABD else "version-2")).exists():
                    run(*command)
                site.become(number, kind, keeps_files=True)
            site.launch(*site.others(*late))
            await_writes()
            site.launch(*late)
            site.await_all_in()


@pytest.mark.parametrize("down", [False, True], ids=["all-serve", "member-down"])
def test_zookeeper_restarted_on_its_old_files_gets_all_writes(tmp_path, down):
    """Hazard Z-90. The ensemble is quiet, because 500 more transactions would hide it.

    ZooKeeper starts on those files after zabd 0.6.0, or if the operator removes the fence."""
    with Site(tmp_path) as site:
        for number in site.leader_last():
            create(site[number], f"/before-{number}")
        order = site.leader_last()
        for number in order:
            site.restart_as(number, ZABD)
        create(site[1], "/since")
        if down:
            site.lose_a_follower()
        for number in site.leader_last():
            (site[number].data_dir / "version-2" / FENCE).unlink()
            site.restart_as(number, ZOOKEEPER)
            create(site[number], f"/after-{number}")
        assert [n for n in site.awake() if not site.has(n, "/since")] == []
        site.await_converged()


@pytest.mark.parametrize("log_directories", [False, True], ids=["one-directory", "dataLogDir"])
@pytest.mark.parametrize("way", ["in-place", "script", "--empty"])
def test_zookeeper_does_not_start_on_a_migrated_member(tmp_path, way, log_directories):
    with Site(tmp_path, log_directories=log_directories) as site:
        number = site.leader_last()[0]
        if way == "in-place":
            site.restart_as(number, ZABD)
        else:
            site.migrate(number, ZABD, *([way] if way == "--empty" else []))
        create(site[number], "/since")
        site.become(number, ZOOKEEPER, keeps_files=True)
        site[number].launch()
        assert site[number].process.wait(SCRIPT_SECONDS) != 0
        assert re.search("magic number|No snapshot found|has log files", site[number].log_text())
        site.migrate(number, ZOOKEEPER, *([way] if way == "--empty" else []))
        assert site.has(number, "/since")


def test_a_rolled_back_member_votes_with_all_that_it_has_acknowledged(tmp_path):
    with Site(tmp_path, ZABD) as site:
        behind, member, leader = site.leader_last()
        site.migrate(behind, ZOOKEEPER)
        site.kill(behind)
        create(site[member], "/acknowledged")
        site.kill(member, leader)
        site.launch(behind)
        site.migrate(member, ZOOKEEPER)
        assert site.has(behind, "/acknowledged") and site.has(member, "/acknowledged")


def test_zookeeper_can_truncate_all_of_an_exported_log(tmp_path):
    with Site(tmp_path, ZABD) as site:
        *followers, leader = site.leader_last()
        with wire.open_session(site[leader], timeout_ms=60000) as link:
            eventually(lambda: all(site.zxid(n) == site.zxid(leader) for n in followers))
            for number in followers:
                site.pause(number)
            link.send(wire.Op.CREATE, wire.create("/uncommitted"))
            eventually(lambda: on_disk(site[leader], b"/uncommitted"))
            site.kill(*followers)
            site.stop(leader)
        site.launch(*followers)
        site.await_all_in()
        assert "a log with 1 transactions" in site.script(leader, ZOOKEEPER).stdout
        site.await_sync("TRUNC")
        assert not site.has(leader, "/uncommitted")


@pytest.mark.parametrize("others", [ZABD, ZOOKEEPER])
def test_status_finds_a_zookeeper_member_that_lacks_nodes(tmp_path, others):
    site = MixedEnsemble(tmp_path, {1: ZOOKEEPER, 2: others, 3: others})
    for numbers, paths in ([1], ["/a"]), ([2, 3], ["/a", "/b", "/c"]):      # two trees with the same zxid
        with harness.zabd(tmp_path / f"source{len(paths)}") as source, wire.open_session(source) as link:
            link.result(wire.Op.MULTI, wire.multi([(wire.Op.CREATE, wire.create(path)) for path in paths]))
            link.result(wire.Op.CLOSE_SESSION)
        for number in numbers:
            zabd("export", "--from", source.data_dir, "--to", site[number].data_dir)
    with contextlib.ExitStack() as stack:
        stack.callback(site.kill_all)
        site.launch(1, 2)       # if 1 came after the new epoch has begun, a snapshot would repair it
        site.await_leader()
        site.launch(3)
        site.await_all_in()
        servers = list(site.members.values())
        found = eventually(lambda: (shown := status_judge.status(servers)).returncode == 1 and shown.stdout,
                           lambda: status_judge.status(servers).stdout)
        assert re.search(rf"{site[1].address} has fewer nodes than .*difference: 2", found), found

        site.become(1, ZOOKEEPER)
        site.launch(1)
        site.await_all_in()
        for number, server in site.members.items():
            writer = writers.Writer(f"load{number}", [server])
            stack.callback(writer.stop)
            writer.wait_for_progress()
        for _ in range(20):
            assert "disagree" not in status_judge.status(servers).stdout
