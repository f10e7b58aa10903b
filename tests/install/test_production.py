"""docs/production.md is followed literally, and then the manual's procedures, each on the ensemble that it left."""

import pathlib
import re
import textwrap
import urllib.request

import pytest

import production
from certificates import Authority
from containers import SUBNET
from debian_tree import package, renumbered
from manual import block, blocks, filled, section, sections
from production import ARCHIVE, CONFIGURATION, DATA, FIRST, as_app, check_service, host, lasting_session
from waiting import SECONDS, eventually

pytestmark = [pytest.mark.long, pytest.mark.production]

STATE = f"/etc/zabd /etc/fstab /etc/systemd/system/zabd.service.d /root {DATA}"
CHECK = f"runuser -u zabd -- zabd --check {CONFIGURATION}"
ARCHIVE_NOW = "zabctl archive now --http 127.0.0.1:8080"
STANDALONE = "zabctl --config /dev/null --server 127.0.0.1:2191"


@pytest.fixture(scope="module")
def after_the_guide(tmp_path_factory):
    with production.site(tmp_path_factory.mktemp("site"), package("zabd"), count=5) as site:
        site.follow_guide()
        for checked in site.each(CHECK):
            assert "the configuration is valid" in checked and "warning" not in checked
        site[1].type(f"{as_app(site[1])} create /app/kept precious")
        site.each(block("production.md#5-test-the-backups-and-a-failover"))
        site.stop()
        site.each(f"tar -cSPf /var/tmp/state.tar {STATE}")
        site[1].type(f"tar -cPf /var/tmp/archive.tar {ARCHIVE}")
        yield site


@pytest.fixture
def site(after_the_guide):
    site = after_the_guide
    site.members = [site[number] for number in FIRST]
    site.each(f"cd /; umount --quiet {DATA} || :; rm -rf {STATE} /backups; tar -xPf /var/tmp/state.tar\n"
              "systemctl daemon-reload; systemctl start mnt-archive.mount\n"
              "journalctl --sync; journalctl --rotate --vacuum-size=1")
    site[1].type(f"rm -r {ARCHIVE}; tar -xPf /var/tmp/archive.tar")
    try:
        site.start()
        yield site
        check_service(site)
    finally:
        for member in site.machines.values():
            member.machine.run("systemctl stop zabd", check=False)
            print(f"--- {host(member.number)}\n{member.log()}")
    assert not any("SIGKILL" in member.log() for member in site.members)


def test_no_commands_of_the_guide_are_left_out():
    """tests/e2e/test_procedures.py has the same check for the pages on operations, backup and recovery."""
    tests = "".join(file.read_text() for file in pathlib.Path(__file__).parent.glob("*.py"))
    guide = sections("production.md")
    assert [link for link, text in guide.items() if "```sh needs" in text and f'"{link}"' not in tests] == []


# --- The guide's promises ---------------------------------------------------------------------------------------------

def test_an_application_writes_only_below_its_node(site):
    closed = [path for path in site[1].type("zabctl ls -R /").split() if not path.startswith("/app")]
    assert "/zookeeper/quota" in closed
    for path in closed:
        for command in (f"create {path.rstrip('/')}/x", f"set {path} x", f"setAcl {path} world:anyone:cdrwa"):
            site[1].type(f"{as_app(site[1])} {command} || echo code $?      # prints: code 9")


def test_metrics_and_the_audit_log_are_on(site):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for number in FIRST:
        with direct.open(f"http://{SUBNET}.{number}:7000/metrics", timeout=SECONDS) as reply:
            assert b"zabd_certificate_expiry_timestamp_seconds" in reply.read()
    assert "/app/kept" in site[1].file(f"{DATA}/audit.log").read_text()


def test_the_leader_is_stopped(site):
    with lasting_session(site):
        leader = site.leader()
        leader.type("systemctl stop zabd")
        assert site.leader() is not leader
        leader.type_until_it_works("zabctl status >status || :; cat status; grep 'one more loss stops writes' status")
        site.start()


def test_a_member_serves_without_its_mount_and_archives_later(site):
    member = site[1]
    member.type("systemctl stop zabd mnt-archive.mount\n"
                "echo 'nothing /mnt/archive unknown nofail' >/etc/fstab; systemctl daemon-reload")
    assert "create or mount it" in member.type(CHECK)
    site.start()
    check_service(site)
    member.await_in_log("cannot archive")
    assert member.type("ls -A /mnt/archive") == ""
    member.type("mount --bind /srv/volume /mnt/archive")
    member.type(block("production.md#5-test-the-backups-and-a-failover"))
    assert "has a gap" not in member.log()


def test_the_check_names_an_archive_of_another_uid(site):
    site.stop()
    assert "the same uid" in site[1].type(f"chown other1 {ARCHIVE}; {CHECK}; chown zabd {ARCHIVE}")
    site.start()


# --- Operations -------------------------------------------------------------------------------------------------------

def test_a_member_is_started_empty(site):
    site.leader().type(f"systemctl stop zabd; mv {DATA}/zabd lost; systemctl start zabd")


def test_a_copy_is_started_alone_and_its_fork_is_kept_out(site):
    member = site[3]
    member.type(f"systemctl stop zabd; cp -a {DATA} copy; rm copy/zabd/members; zabd --data-dir copy --port 2191 &\n"
                f"trap 'kill $!; wait' EXIT; {STANDALONE} ls /\n"
                f"unset ZABD_TOKEN; {STANDALONE} at 0s get /app/kept     # prints: precious")
    site[1].type_until_it_works("zabctl set /app meanwhile")
    member.type(f"rm -r {DATA}/zabd; mv copy/zabd {DATA}; chown -R zabd {DATA}; systemctl start zabd")
    member.await_in_log("the history has forked")
    member.type(f"systemctl stop zabd; cd {DATA}; mv zabd zabd.forked; systemctl start zabd")


def test_restarts_keep_sessions(site):
    with lasting_session(site):
        for member in site.members:
            old = member.service("MainPID")
            member.type(block("operations.md#hot-restart"))
            member.machine.await_true(f"[ ! -e /proc/{old} ]")
            site.await_all()
        for member in site.members:
            member.type(block("install.md#run-it-as-a-systemd-service"))
            site.await_all()
        leader = site.leader()
        leader.type_until_it_works("curl -fX POST -H \"Authorization: Bearer $ZABD_TOKEN\" -H 'X-Zabd-Request: 1' "
                                   "http://127.0.0.1:8080/api/v1/step-down")
        eventually(lambda: site.leader() is not leader)


def test_an_upgrade_keeps_sessions(site):
    newer = renumbered(package("zabd"), "99")
    with lasting_session(site):
        for member in site.members:
            old = member.service("MainPID")
            assert "zabd: " not in member.machine.install(newer)
            assert member.service("MainPID") != old


def test_logrotate_rotates_the_audit_log(site):
    member = site[1]
    rule = textwrap.dedent("".join(re.findall(r"^    .*\n", section("monitoring.md#log-rotation"), re.MULTILINE)))
    member.file("/root/rule").write_text(rule)
    member.type(f"logrotate --force rule; grep /app/kept {DATA}/audit.log.1")
    member.type_until_it_works(f"{as_app(member)} set /app x; grep setData {DATA}/audit.log")


def test_the_log_moves_to_its_own_disk(site):
    with lasting_session(site):
        for member in site.members:
            member.type("echo 'disk /mnt/log tmpfs mode=755' >>/etc/fstab; mkdir /mnt/log; mount /mnt/log")
            member.type(block("operations.md#move-the-transaction-log-to-a-dedicated-disk"))
            site.await_all()
            member.type(f"rm -r {DATA}/zabd.old; ls /mnt/log/zk/zabd/log*/*.log; ! ls {DATA}/zabd/log*")
    site.each(block("production.md#5-test-the-backups-and-a-failover"))


def test_full_disks_allow_a_backup_and_writes_resume(site):
    site.stop()
    site.each(f"cp -a {DATA} data; mount -t tmpfs -o size=200m disk {DATA}; cp -a --sparse=never data/. {DATA}")
    site.start()
    site.each(f"! cat /dev/zero >{DATA}/filler")
    site[1].type("head -c 200000 /dev/zero >large; while zabctl set /app -f large; do :; done")
    site.leader().await_in_log("disk full")
    site.each("".join(blocks("backup.md#backup")) + "zabd verify /backups")
    site.each(f"rm {DATA}/filler")
    for member in site.members:
        member.type_until_it_works(f"{as_app(member)} set /app -f /usr/bin/ls")


def use_members(site, *numbers):
    """Updates root's zabctl.conf."""
    site.members = [site[number] for number in numbers]
    servers = ",".join(f"{host(number)}:2281" for number in numbers)
    site.each(f"sed -i 's/^server=.*/server={servers}/' .config/zabctl.conf")


def member_lines(site):
    return re.findall(r"^server\..*", site[1].type("zabctl config"), re.MULTILINE)


def copy_files_by_hand(site, new):
    name = host(new.number)
    site.type(f"zabd init --add {name}; scp -r zabd_*.deb zabd-ensemble/{name} root@{name}:")
    drop_in = "etc/systemd/system/zabd.service.d/join.conf"
    new.machine.tree.write(drop_in, site[1].file(drop_in).read_text())
    new.type(f"apt-get install ./zabd_*.deb; systemctl stop zabd; mv {DATA}/zabd standalone; cd {name}\n"
             "install --owner=zabd --mode=0600 zoo.cfg server.pem ca.pem operator-token store.env /etc/zabd\n"
             f"install myid {DATA}; install -D --mode=0600 zabctl.conf ~/.config/zabctl.conf")


def test_members_are_added_replaced_and_removed(site):
    commands = [block("operations.md#add-a-server", {";2181": ";;2281"}, having="zabctl"),
                block("operations.md#replace-a-server", {";2181": ";;2281", "4=zk4": "5=zk5"}),
                block("operations.md#remove-a-server", having="zabctl")]
    for command, numbers in zip(commands, [(1, 2, 3, 4), (1, 3, 4, 5), (1, 4, 5)], strict=True):
        for line in re.findall(r"'(server\..*)'", command):
            new = site[numbers[-1]]
            copy_files_by_hand(site, new)
            new.list_members([*member_lines(site), line.replace(":3888", ":3888:observer")])
            new.type("systemctl start zabd")
        site[1].type(command.strip() + " --dry-run")
        site[1].type(command)
        for member in site.members:
            if member.number not in numbers:
                member.type("systemctl stop zabd")
        use_members(site, *numbers)
        check_service(site)
        lines = member_lines(site)
        assert [line.partition("=")[0] for line in lines if ":participant" in line] == [f"server.{n}" for n in numbers]
        for member in site.members:
            member.list_members(lines)
    site.roll()


def test_members_change_without_reconfiguration(site):
    lines = member_lines(site)[:2]
    site.stop()
    use_members(site, 1, 2)
    for member in site.members:
        member.list_members(lines)
        member.type(f"rm {DATA}/zabd/members")
    site.start()
    assert member_lines(site) == lines


# --- Security ---------------------------------------------------------------------------------------------------------

def test_the_ca_is_rotated(site, tmp_path):
    new = Authority(tmp_path, "new-ca")
    app = new.issue("app")
    for member in site.members:
        member.give("new-ca.pem", new.certificate)
        member.give("new-server.pem", new.issue(host(member.number), hosts=[host(member.number)]).pem)
    trust_both, change, trust_new = blocks("security.md#rotate-the-ca")
    with lasting_session(site):
        site.each(trust_both)
        for step in (change, trust_new):
            for member in site.members:
                member.type_until_it_works(step)
                member.give("app.pem", app.pem)
                check_service(site)
        site.roll()
    site.each("cp zk*/server.pem .; ! zabctl --timeout 2s --tls-cert server.pem ls /")
    site.each("zabd join     # prints: kept /etc/zabd/server.pem")


def test_the_session_key_is_renewed(site):
    with lasting_session(site):
        assert "error" not in site.leader().type(block("security.md#sessions"))


def test_tls_between_members_is_turned_off_and_on(site):
    unify, part = f"echo portUnification=true >>{CONFIGURATION}", f"sed -i /portUnification/d {CONFIGURATION}"
    with lasting_session(site):
        for change in (f"sed -i /sslQuorum/d {CONFIGURATION}", f"echo sslQuorum=true >>{CONFIGURATION}"):
            for step in (unify, change, part):
                site.roll(step)


def test_sasl_between_members_is_turned_on(site):
    for member in site.members:
        member.file("/etc/zabd/jaas.conf").write_text(
            'QuorumServer { DigestLoginModule required user_member="secret"; };\n'
            'QuorumLearner { DigestLoginModule required username="member" password="secret"; };\n')
    site.each(f"echo java.security.auth.login.config=/etc/zabd/jaas.conf >>{CONFIGURATION}")
    keys = re.findall(r"^\d\. Add `(.*)`", section("security.md#sasl"), re.MULTILINE)
    assert len(keys) == 3
    with lasting_session(site):
        for key in keys:
            site.roll(f"echo {key} >>{CONFIGURATION}")


# --- Backup and recovery ----------------------------------------------------------------------------------------------

def delete_by_mistake(site):
    """Returns a moment before it."""
    moment = site[1].type("date +%FT%T.%3N").strip()
    site[1].type("zabctl delete /app/kept")
    site.each(ARCHIVE_NOW)
    return moment


def test_backup_verify_and_drill(site):
    site[2].type("".join(blocks("backup.md#backup")) + "zabd verify /backups; zabd verify 2*")
    assert re.search(r"\bapp\b", site[2].type(block("backup.md#restore-drill")))
    site[2].type(ARCHIVE_NOW + "\n" + block("backup.md#verify"))


def test_a_delete_is_undone(site):
    moment = delete_by_mistake(site)
    commands = block("backup.md#view-earlier-states-and-undo-changes", {"14:55": moment, "10m": moment})
    for command in commands.splitlines():
        assert "kept" in site[1].type(f"script --quiet --return --command '{command}' /dev/null", answer="yes")


def test_emptied_members_serve_nothing_until_they_are_restored(site):
    moment = delete_by_mistake(site)
    site.stop()
    for member in site.members:
        member.empty()
    site.each("systemctl start zabd")
    site[3].await_in_log("its archive has earlier data")
    site[1].type("! zabctl --timeout 2s ls /")

    site.stop()
    options = f"--at {moment}"
    for member in site.members:
        printed = member.type(block("backup.md#restore-and-point-in-time-recovery", {"--at 2026-11-23T14:55": options},
                                    having="--at"))
        if member.number == 1:
            (options,) = re.findall(r"--zxid=.*", printed)
    site.start()


def recover_from(site, survivor):
    recover = block("recovery.md#disaster-recovery-after-quorum-loss", having="zabd recover")
    survivor.type(f"{recover.strip()} || :; ! ls {DATA}/zabd/quarantine-*", answer="no")
    survivor.type(recover, answer="yes")
    survivor.type("systemctl start zabd")
    for member in site.members:
        if member is not survivor:
            member.empty()
    site.start()


def test_a_majority_is_lost(site):
    site.stop()
    recover_from(site, site[2])


def test_volumes_are_rolled_back(site):
    delete_by_mistake(site)
    site.stop()
    site.each(f"rm -r {DATA}; tar -xPf /var/tmp/state.tar {DATA}; systemctl start zabd")
    site[1].await_in_log("the archive has this history up to")
    site.stop()
    recover_from(site, site[1])


def test_zookeepers_snapshot_is_restored(site):
    own = {"root:root_passwd": "super:" + site.type("cat zabd-ensemble/super-password").strip()}
    take, restore = (filled(text, own) for text in blocks("backup.md#zookeepers-snapshot-and-restore"))
    site[1].type(take)
    delete_by_mistake(site)
    for number in (2, 3):
        site[number].give("snapshot", site[1].file("/root/snapshot"))
    site.each(restore)
    for member in site.members:
        member.type_until_it_works(f"{as_app(member)} get /app/kept")
