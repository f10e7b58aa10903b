"""Each procedure of the operator's pages runs with its own commands: as written, with a member down, and with kills.

Meanwhile clients hold locks and write a ledger. Every run must end with one ensemble, no lost write, and never two
holders. A procedure may refuse while a member is down, if it names the remedy, and must then succeed after it.
Each procedure also runs with each of its commands left out, and must then be safe (omissions.py).
By default a sample runs. `--stride 1` runs all cases.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import time
from collections.abc import Callable, Mapping

import pytest

import harness
from backups import create, flip, zabd
from manual import block, blocks, sections
from omissions import CarelessSite, Stopped, unknowable
from operated import Fault, Site
from starts import put_back
from waiting import SECONDS

PAGES = ("operations.md", "backup.md", "recovery.md")
THREE, FOUR = (1, 2, 3), (1, 2, 3, 4)
BOOTSTRAP = "operations.md#bootstrap-a-new-ensemble"
ADD = "operations.md#add-a-server"
REMOVE = "operations.md#remove-a-server"
RESTORE = "backup.md#restore-and-point-in-time-recovery"
EMPTY = "recovery.md#a-member-has-lost-or-corrupt-data"
RECOVER = "recovery.md#disaster-recovery-after-quorum-loss"
SPLIT_BRAIN = "recovery.md#cluster-id-mismatch-and-split-brain"
ALONE = "recovery.md#start-a-member-alone"

ENSEMBLE_OF_ONE = {"standaloneEnabled": "false"}
RECONFIG = {"reconfigEnabled": "true", **ENSEMBLE_OF_ONE}
ARCHIVE = {"zabd.archive.directory": "/mnt/archive/zk"}
NAMES_THE_MEMBER = r"no leader yet: not heard: server=2.*Start the voters"
SHORT_SESSION_MS = 6000     # a new history grants no lock for so long. Half of it must be longer than a stall


# --- Where a procedure begins -----------------------------------------------------------------------------------------

def standalone_cfg(site, number):
    return f"dataDir=/var/lib/zabd\nclientPortAddress={site[number].host}\nclientPort={site[number].port}\n"


def prepare(site, number):
    give_id, zoo_cfg, _ = blocks(BOOTSTRAP)
    site.type(number, give_id, {"echo 1": f"echo {number}"})
    site.configure(number, zoo_cfg if site.does("replace zoo.cfg") else standalone_cfg(site, number))


def three_members(site, numbers=THREE):
    for number in numbers:
        prepare(site, number)
        site.type(number, blocks(BOOTSTRAP)[-1])


def sole_voter(site):
    prepare(site, 1)
    site.type(1, "sed -i '/^server.[23]/d' zoo.cfg\nsystemctl start zabd\n")


def standalone(site):
    site.configure(1, standalone_cfg(site, 1))
    site.type(1, "systemctl start zabd\n")


@dataclasses.dataclass(frozen=True)
class Procedure:
    link: str
    follow: Callable[..., None]     # gets the site and the section's blocks, and says where each block is typed
    before: Callable[[Site], None] | None = three_members
    keys: Mapping[str, object] = dataclasses.field(default_factory=dict)
    after: tuple[int, ...] = THREE  # the voters at the end
    observers: tuple[int, ...] = ()
    refusal: str = ""               # what a command or a log may say instead of going on while a member is down
    ends_sessions: bool = False


PROCEDURES: dict[str, Procedure] = {}


def procedure(link, **fields):
    def register(follow):
        PROCEDURES[follow.__name__] = Procedure(link, follow, **fields)
        return follow
    return register


# --- operations.md ----------------------------------------------------------------------------------------------------

@procedure("operations.md#check-the-status-and-find-the-leader")
def status(site, commands):
    site.type(1, commands)


@procedure(BOOTSTRAP, before=None, refusal=NAMES_THE_MEMBER)
def bootstrap(site, *_):
    three_members(site)


@procedure("operations.md#change-a-setting")
def change_a_setting(site, commands):
    site.each(site.leader_last(*THREE), commands)
    site.await_service()
    site.expect(all("maxSessionTimeout=120000" in site[number].word("conf") for number in site.awake()))


@procedure("operations.md#logging-and-the-log-level")
def change_the_log_level(site, commands):
    site.expect("debug" in site.type(1, commands))


@procedure("operations.md#rolling-restart")
def rolling_restart(site, restart, step_down):
    *followers, leader = site.leader_last(*THREE)
    site.each(followers, restart)
    site.type(site.await_all_in(), step_down)
    site.type(leader, restart)


@procedure("operations.md#hot-restart")
def hot_restart(site, commands):
    site.each(THREE, commands)
    site.eventually(lambda: "took over" in site[1].log_text(), "no hot restart")


@procedure(ADD, keys=RECONFIG, after=FOUR)
def add_a_server(site, start, add):
    prepare(site, 4)
    site.type(4, start)
    site.type(1, add)


@procedure("operations.md#observers", keys=RECONFIG, observers=(4,))
def add_an_observer(site):
    start, add = blocks(ADD)
    prepare(site, 4)
    site.type(4, start)
    site.type(1, add, {":3888": ":3888:observer"})


@procedure("operations.md#replace-a-server", keys=RECONFIG, after=(1, 3, 4))
def replace_a_server(site, replace):
    add_a_server(site, blocks(ADD)[0], replace)
    site.type(2, blocks(REMOVE)[-1])


@procedure("operations.md#replace-a-dead-machine-under-its-id", keys=RECONFIG)
def replace_a_dead_machine(site, reconfig, start):
    site.type(2, "systemctl stop zabd\n")
    site.await_all_in()
    site.change_address(2)
    site.type(1, reconfig, {"zk4": "zk2"})
    prepare(site, 2)
    site.type(2, start)


@procedure(REMOVE, keys=RECONFIG, after=(1, 2), refusal="no quorum after.*not server.2. Start")
def remove_a_server(site, remove, stop):
    site.type(1, remove)
    site.type(3, stop)


@procedure("operations.md#add-a-voter", after=FOUR, refusal=NAMES_THE_MEMBER)
def add_a_voter(site, start, restart):
    prepare(site, 4)
    site.type(4, start)
    site.each(site.leader_last(*THREE), restart)


@procedure("operations.md#remove-a-voter", after=(1, 2), refusal=NAMES_THE_MEMBER)
def remove_a_voter(site, stop, restart):
    site.type(3, stop)
    site.each(site.leader_last(1, 2), restart)


@procedure("operations.md#grow-one-server-to-three", before=standalone, refusal=NAMES_THE_MEMBER)
def grow_to_three(site, add_lines):
    three_members(site, (2, 3))
    site.type(1, add_lines)


@procedure("operations.md#change-several-voters-at-once", after=(1,),
           keys={**ENSEMBLE_OF_ONE, "maxSessionTimeout": 15_000})       # locks wait for so long
def change_several_voters(site, compare, stop, start):
    if site.does("stop the clients"):
        site.ledger.stop()
        site.await_converged(node_by_node=False)
    site.type(1, compare)
    site.each(THREE, stop)
    site.type(1, start)
    site.ledger.start()


@procedure("operations.md#move-the-transaction-log-to-a-dedicated-disk", refusal=NAMES_THE_MEMBER)
def move_the_log(site, commands):
    site.each(THREE, commands)
    site.expect(list(site[1].directory.glob("mnt/log/zk/zabd/log*")))


# --- backup.md --------------------------------------------------------------------------------------------------------

def now():
    """A recovery target after all writes so far, and before all later ones."""
    time.sleep(0.002)
    target = str(time.time_ns() // 1_000_000)
    time.sleep(0.002)
    return target


def restore(site, options):
    stop, first, start = blocks(RESTORE)
    create(site[1], "/mistake")
    site.each(THREE, stop)
    printed = site.type(1, first, {"--at 2026-11-23T14:55": options})
    site.expect("--zxid" in printed, "no command for the other members")
    command, options = printed.splitlines()[-1].strip().split(" --zxid")
    site.each((2, 3), command.replace(str(site[1].config_file), "/etc/zabd/zoo.cfg") + " OPTIONS\n",
              {"OPTIONS": "--zxid" + options})
    site.keep_later_writes()
    site.each(THREE, start)


@procedure("backup.md#backup", ends_sessions=True)
def back_up_and_restore(site, with_zabctl, with_curl):
    site.give_up_later_writes()
    site.type(1, with_zabctl)
    site.type(3, with_curl)
    site.expect(list(site[3].directory.glob("*.base")) and (site[1].directory / "backups").exists(), "no backup")
    zabd("verify", *site[3].directory.glob("*.base"))
    (site[1].directory / "backups").rename(site[1].directory / "../fetched")
    site.await_service()
    restore(site, "--from ../fetched")


@procedure("backup.md#schedule-backups")
def schedule_backups(site, commands):
    backups = site[1].directory / "backups"
    backups.mkdir()
    for name, days in (("expired.base", 14.1), ("kept.base", 13.9)):
        (backups / name).touch()
        os.utime(backups / name, (0, time.time() - days * 24 * 3600))
    site.type(1, commands.replace("\nEND\n", "\nEND\n! "), {"zabctl backup": "ZABD_TOKEN=wrong zabctl backup"})
    assert (backups / "expired.base").exists()
    site.type(1, commands)
    site.expect(not (backups / "expired.base").exists(), "the job has not run")
    new, kept = sorted(backups.iterdir())
    assert kept.name == "kept.base"
    zabd("verify", new)


@procedure("backup.md#archive")
def turn_the_archive_on(site, key, archive_now):
    site.typed.add(key)
    change = block("operations.md#change-a-setting", {"maxSessionTimeout=120000": key.strip()})
    site.each(site.leader_last(*THREE), change)
    site.await_service()
    site.expect("archived up to" in site.type(1, archive_now))


@procedure("backup.md#buckets")
def archive_to_a_bucket(site, credentials, keys):
    """With rclone's local remote. test_buckets.py has S3."""
    site.typed.add(keys)
    site.each(THREE, credentials, {"-g zabd ": "", "AWS_REGION=eu-west-1": "RCLONE_CONFIG_FAR_TYPE=local"})
    lines = '"' + keys.strip().replace("s3://bucket/zk", "rclone:far:/mnt/archive/far").replace("\n", "\\n") + '"'
    turn_the_archive_on(site, "-e " + lines, block("backup.md#archive", having="archive now"))


@procedure("backup.md#verify", keys=ARCHIVE)
def verify(site, commands):
    for path in "/first", "/second":        # the first file is a base backup, and the sample output also has logs
        site.await_service()
        create(site[1], path)
        site.type(1, block("backup.md#archive", having="archive now"))
    site.type(3, commands)


@procedure("backup.md#restore-drill", keys=ARCHIVE)
def drill(site, commands):
    site.type(1, block("backup.md#archive", having="archive now"))
    site.expect("entry-" in site.type(3, commands))
    assert "listens on" not in site.type(3, commands, {"drill=": "set +e; drill=", "--to": "--from missing --to"})
    verified = site.type(3, block("backup.md#verify"))
    site.expect(verified)
    assert len(set(re.findall(r"history=\w+", verified))) == 1


@procedure(RESTORE, keys=ARCHIVE, ends_sessions=True)
def restore_to_a_time(site, *_):
    site.type(1, block("backup.md#archive", having="archive now"))      # the first base backup precedes the target
    site.give_up_later_writes()
    restore(site, f"--at {now()}")


@procedure(RESTORE, keys={**ARCHIVE, **RECONFIG}, ends_sessions=True)
def restore_with_dynamic_files(site, *_):
    restore_to_a_time(site)


@procedure("backup.md#view-earlier-states-and-undo-changes", keys=ARCHIVE)
def undo(site, commands):
    create(site[1], "/app", "/app/kept")
    site.type(1, block("backup.md#archive", having="archive now"))
    target = now()
    site.type(1, "zabctl delete /app/kept")
    site.type(1, commands, {"14:55": target, "10m": target}, answer="yes")
    site.type(3, "zabctl sync /; zabctl get /app/kept")


@procedure("backup.md#zookeepers-snapshot-and-restore", ends_sessions=True)
def restore_a_snapshot(site, take, send):
    site.give_up_later_writes()
    site.type(1, take)
    site.type(1, "zabctl create /mistake")
    if site.does("stop the clients"):
        site.ledger.stop()
    values = {"@snapshot": "@../server1/snapshot"}
    site.each((1, 2), send, values)
    site.keep_later_writes()        # the old ensemble has lost its quorum
    site.type(3, send, values)
    site.ledger.start()


# --- recovery.md ------------------------------------------------------------------------------------------------------

@procedure(EMPTY, refusal=NAMES_THE_MEMBER)
def replace_a_lost_disk(site, commands):
    site.kill(3)
    site.wipe(3)
    (site[3].data_dir / "myid").unlink()
    site.type(3, commands)


def recover_from(site, survivor):
    stop, recover, start, start_empty = blocks(RECOVER)
    site.each(THREE, stop)
    printed = site.type(survivor, recover, answer="no")
    assert "nothing was changed" in printed or site.omitted
    site.type(survivor, recover, answer="yes")
    site.keep_later_writes()
    site.type(survivor, start)
    site.each(site.others(survivor, 4), start_empty)


@procedure(RECOVER, ends_sessions=True, refusal=NAMES_THE_MEMBER)
def recover_a_lost_quorum(site, *_):
    site.give_up_later_writes()
    site.kill(2, 3)
    site.wipe(3)
    recover_from(site, 1)


def with_a_standby(site):
    three_members(site)
    add_an_observer(site)


@procedure("recovery.md#standby-site", before=with_a_standby, keys=RECONFIG, observers=(4,), ends_sessions=True,
           refusal="server.2")
def promote_and_fail_back(site, promote, add, demote):
    site.give_up_later_writes()
    site.kill(*THREE)
    site.type(4, promote)
    site.keep_later_writes()
    site.each(THREE, "systemctl start zabd\n")
    site.eventually(lambda: "this server is fenced" in site[1].log_text(), "not fenced")
    site.each(THREE, "systemctl stop zabd\n")
    for number in THREE:
        site.type(number, block(EMPTY), {"echo 3": f"echo {number}", "zabctl status --wait\n": ""})
        site.type(4, add, {"server.1=zk1": f"server.{number}=zk{number}"})
    site.type(4, demote)


@procedure("recovery.md#a-standalone-server-or-sole-voter-refuses-to-start", before=sole_voter, after=(1,),
           keys=ENSEMBLE_OF_ONE, ends_sessions=True)
def salvage_corrupt_files(site, commands):
    site.give_up_later_writes()
    create(site[1], "/rotten", data=b"these bytes rot")
    site.kill(1)
    for file in site[1].data_dir.glob("zabd/*/*"):
        if b"these bytes rot" in file.read_bytes():
            flip(file, b"these bytes rot")
    assert "zabd recover" in zabd(site[1].config_file, code=3).stderr
    site.keep_later_writes()
    site.type(1, commands, answer="yes")


@procedure("recovery.md#clone-or-roll-back", keys=ARCHIVE, ends_sessions=True, refusal=NAMES_THE_MEMBER)
def roll_volumes_back(site):
    site.give_up_later_writes()
    running = site.awake()
    for number in running:
        site.pause(number)
        put_back(site[number].data_dir, site[number].directory / "volume")
        site.resume(number)
    site.type(1, "zabctl create /mistake")
    site.each(running, "systemctl stop zabd\nrm -r /var/lib/zabd; mv volume /var/lib/zabd\n")
    recover_from(site, 1)


def forked_member(site):
    """Member 3 has run alone and is stopped. Both sides have written."""
    three_members(site)
    site.ledger.start()
    site.ledger.await_progress()
    site.ledger.stop()
    site.give_up_later_writes()
    site.type(3, "systemctl stop zabd\nrm /var/lib/zabd/zabd/members\n")
    with harness.zabd(site[3].directory / "alone", dataDir=site[3].data_dir) as alone:
        create(alone, "/forked")
    create(site[site.await_all_in()], "/not-forked")


def return_forked(site):
    site.type(3, "systemctl start zabd\n")
    site.eventually(lambda: "the history has forked" in site[3].log_text(), "the fork is not noticed")


@procedure(SPLIT_BRAIN, before=forked_member, refusal=NAMES_THE_MEMBER)
def keep_the_majoritys_data(site):
    return_forked(site)
    site.expect(" forked" in site.type(3, block(ALONE)))
    site.type(3, block(EMPTY))
    site.type(3, "zabctl get /not-forked")


@procedure(SPLIT_BRAIN, before=forked_member, ends_sessions=True, refusal=NAMES_THE_MEMBER)
def keep_the_minoritys_data(site):
    return_forked(site)
    recover_from(site, 3)
    site.type(1, "zabctl status\nzabctl get /forked\n")


@procedure(ALONE)
def inspect_a_copy(site, commands):
    create(site[3], "/inspected")
    site.expect("inspected" in site.type(3, commands))


# --- The runs ---------------------------------------------------------------------------------------------------------

FAULTS = {"as_written": Fault(), "one_down": Fault(down=True), "own_killed": Fault(kills="own"),
          "leader_killed": Fault(kills="leader"), "all_killed_once": Fault(kills="all", step=1)}
# Every procedure runs once: with the fault that is named here, or else as written.
SAMPLE_FAULTS = {"remove_a_server": "one_down", "replace_a_server": "one_down", "add_a_voter": "leader_killed",
                 "grow_to_three": "own_killed", "replace_a_lost_disk": "own_killed"}
SAMPLE_OMISSIONS = {"change_several_voters": "rm /var/lib/zabd/zabd/members",
                    "move_the_log": "mv /var/lib/zabd/zabd /var/lib/zabd/zabd.old",
                    "roll_volumes_back": "zabd recover --members /etc/zabd/zoo.cfg"}


def pytest_generate_tests(metafunc):
    stride = metafunc.config.getoption("--stride")
    if "omission" in metafunc.fixturenames:
        sweep = [(name, "each") for name in PROCEDURES]
        metafunc.parametrize("name, omission", sweep[::stride] if stride else SAMPLE_OMISSIONS.items())
    if "fault" in metafunc.fixturenames:
        cases = [(name, fault) for fault in FAULTS for name, one in PROCEDURES.items()
                 if not (FAULTS[fault].down and one.before is sole_voter)]
        sample = [(name, SAMPLE_FAULTS.get(name, "as_written")) for name in PROCEDURES]
        metafunc.parametrize("name, fault", cases[::stride] if stride else sample)


def words(text):
    """Without numbers, ids, paths and addresses."""
    return {word for word in re.split(r"[\s=]", text) if re.fullmatch(r"[A-Za-z-]+[.,:]?", word)}


@contextlib.contextmanager
def begun(one: Procedure, fault: Fault, directory: pathlib.Path):
    keys = dict(one.keys, maxSessionTimeout=SHORT_SESSION_MS) if one.ends_sessions else one.keys
    kind = CarelessSite if fault.omits else Site
    site = kind(directory, keys, SHORT_SESSION_MS if one.ends_sessions else 1000 * SECONDS, one.refusal)
    try:
        if one.before:
            one.before(site)
            site.await_service()
        site.begin(fault)
        yield site
    finally:
        site.kill_all()
        print(site.logs())
        site.ledger.stop()


def run(one: Procedure, fault: Fault, directory: pathlib.Path) -> Site:
    with begun(one, fault, directory) as site:
        one.follow(site, *blocks(one.link))
        assert "/mistake" not in site.finish(one.after + one.observers)
        for number in one.after:
            voters = re.findall(r"^server\.(\d)=.*:participant", site[number].word("conf"), re.MULTILINE)
            assert tuple(map(int, voters)) == one.after
        assert one.ends_sessions or site.ledger.lost_sessions() == []
        assert set(blocks(one.link)) <= site.typed
        if fault == Fault():
            assert words("".join(blocks(one.link, "text"))) <= words(site.printed), "the sample output is stale"
    shutil.rmtree(directory)
    return site


def run_without(one: Procedure, fault: Fault, directory: pathlib.Path) -> dict[str, str]:
    """Returns an example of each kind of problem."""
    print(f"=== {fault}")
    with begun(one, fault, directory) as site:
        try:
            one.follow(site, *blocks(one.link))
        except Stopped as why:
            print(f"the operator stops: {why}")
            if one.ends_sessions:
                site.keep_later_writes()
        problems = site.problems(one.after + one.observers)
    if not problems:
        shutil.rmtree(directory)
    return {re.split(r":| at | 0x", line)[0]: line for line in reversed(problems)}


@pytest.mark.usefixtures("only_zabd")
def test_a_procedure_is_safe(name, fault, tmp_path):
    steps = run(PROCEDURES[name], FAULTS[fault], tmp_path / "1").steps
    if FAULTS[fault].step:      # a run of its own for each step
        for step in range(2, steps + 1):
            run(PROCEDURES[name], dataclasses.replace(FAULTS[fault], step=step), tmp_path / str(step))


@pytest.mark.usefixtures("only_zabd")
def test_an_omission_is_safe(name, omission, tmp_path):
    """A command that is due several times is left out each time in turn, and also every time."""
    one = PROCEDURES[name]
    commands = run(one, Fault(), tmp_path / "whole").commands if omission == "each" else {omission: 1}
    faults = [Fault(omits=command) for command in commands]
    faults += [Fault(omits=command, step=n + 1) for command, uses in commands.items() if uses > 1 for n in range(uses)]
    unsafe = [f"{fault}: {example}" for number, fault in enumerate(faults)
              for kind, example in run_without(one, fault, tmp_path / str(number)).items()
              if kind not in unknowable(name, fault.omits)]
    assert faults and not unsafe, "\n".join(unsafe)


@pytest.mark.usefixtures("only_zabd")
def test_a_second_ensemble_is_noticed(tmp_path):
    problems = run_without(PROCEDURES["add_a_voter"], Fault(omits="replace zoo.cfg"), tmp_path)
    assert {"two ensembles", "zxids do not rise", "lost"} <= set(problems)


@pytest.mark.usefixtures("only_zabd")
def test_a_lost_write_is_noticed_while_no_member_serves(tmp_path):
    def sabotage(site, _):
        site.each(THREE, "systemctl stop zabd\nrm -r /var/lib/zabd/zabd\nsystemctl start zabd\n")

    one = dataclasses.replace(PROCEDURES["status"], follow=sabotage)
    assert "lost" in run_without(one, Fault(omits="systemctl start zabd"), tmp_path)


@pytest.mark.usefixtures("only_zabd")
def test_a_lost_write_and_a_second_holder_are_noticed(tmp_path):
    def sabotage(site, _):
        site.type(1, f"zabctl delete {site.ledger.entries[0].path}; zabctl delete /kept-lock")
        site.ledger.await_progress()

    with pytest.raises(AssertionError, match="(?s)lost: Entry.*two holders"):
        run(dataclasses.replace(PROCEDURES["status"], follow=sabotage), Fault(), tmp_path)


def test_every_procedure_has_a_test():
    """A procedure is a section with commands or numbered steps. run() checks that all its commands were typed."""
    written = {link for page in PAGES for link, text in sections(page).items()
               if re.search(r"^ *(```|1\. )", text, re.MULTILINE)}
    assert written and written <= {one.link for one in PROCEDURES.values()}
