"""`zabd join` on machines with systemd: an ensemble's life by docs/production.md, and an operator's slips."""

import concurrent.futures
import re
import time

import pytest

import by_hand
import production
from bucket import Bucket
from containers import BRIDGE
from debian_tree import CommandFailed, package, tarball
from manual import block
from production import CONFIGURATION, DATA, as_app, check_service, host, lasting_session
from s3_server import EXPIRED_TOKEN, KEY, SECRET

pytestmark = [pytest.mark.long, pytest.mark.production]

FILES = f"find /etc/zabd {DATA}/myid -type f -exec sha1sum {{}} + 2>&1 | sort || :"


def refused(member, command, reason):
    """It must leave the files and the process alone."""
    before = member.type(FILES), member.service("MainPID")
    with pytest.raises(CommandFailed, match=reason):
        member.type(command)
    assert (member.type(FILES), member.service("MainPID")) == before


def wipe(member):
    member.type("systemctl disable --now zabd; dpkg --purge zabd\n"
                "[ -e /usr/local/bin/zabd ] || [ ! -e /etc/zabd ]\n"
                f"rm -rf /etc/zabd {DATA}* /etc/systemd/system/zabd* /opt/zabd* /usr/local/{{bin,lib}}/* .config zk*")


def copy_bundle(site, member):
    site.type(f"scp -r zabd-ensemble/{host(member.number)} root@{host(member.number)}:")


def renew(site):
    served = "{ openssl s_client -connect localhost:2281 </dev/null 2>&1 || :; } | openssl x509 -noout -serial"
    before = [(member.type(served).strip(), member.service("MainPID")) for member in site.members]
    site.type(block("production.md#renew-certificates"))
    for member, (serial, process) in zip(site.members, before):
        member.type_until_it_works(f"{served} | grep -v {serial}")
        assert member.service("MainPID") == process


def offer_unusable_credentials(site):
    for file, edit, reason in [("store.env", f"s/{SECRET}/typo/", "does not work"),
                               ("archive-password", "s/^/new/", "the backups need that one")]:
        site.type(f"sed -i.bak {edit} zabd-ensemble/{file}; zabd init; mv zabd-ensemble/{file}{{.bak,}}")
        copy_bundle(site, site[1])
        refused(site[1], f"zabd join {host(1)}", reason)


def replace_a_dead_member(site):
    site[2].type("systemctl stop zabd")
    site.type(block("production.md#change-the-members"))
    site.join(site[4])
    unfinished = "rm /etc/zabd/bundle/joined"       # as after a kill that follows the reconfiguration
    assert "If a former member still runs" in site[4].type(f"{unfinished}; zabd join")
    assert "still runs" not in site[4].type("zabd join")
    site.members = [site[1], site[3], site[4]]
    site.each("zabd join")
    site[1].type_until_it_works("zabctl status >status; cat status; ! grep -i warning status")
    refused(site[2], "zabd join", "not a member any more")
    copy_bundle(site, site[2])
    refused(site[2], f"zabd join {host(2)}", "the bundle of a removed member")


def forget_a_member(site):
    for change, warned in [(f"--remove {host(3)}", True), (f"--reinstate {host(3)}", False)]:
        site.type(f"zabd init {change}")
        copy_bundle(site, site[1])
        assert ("is a member, but the bundles omit it" in site[1].type(f"zabd join {host(1)}")) == warned


def restore_on_new_machines(site):
    site[1].type(block("production.md#5-test-the-backups-and-a-failover"))
    for member in site.members:
        wipe(member)
    for member in site.members:
        copy_bundle(site, member)
        with pytest.raises(CommandFailed, match="the archive has an earlier history"):
            site.join(member)
        member.type("systemctl is-enabled zabd")
    (further,) = re.findall(r"zabd restore .*--zxid=.*", site[1].type(block("production.md#restore-on-new-machines")))
    for member in site.members[1:]:
        member.type(further)
    site.each("zabd join")


@pytest.mark.parametrize("download", ["package", "tarball"])
def test_the_life_of_an_ensemble(tmp_path, download):
    with (production.site(tmp_path, package("zabd") if download == "package" else tarball(), count=4) as site,
          Bucket(tmp_path / "bucket", host=BRIDGE) as bucket):
        began = time.monotonic()
        first, _, last = site.follow_guide({"your-key": KEY, "your-secret": SECRET, "AWS_REGION=eu-west-1":
                                            "AWS_ENDPOINT_URL=" + bucket.variables["AWS_ENDPOINT_URL"]})
        lines = 1 + len(site.typed)     # one installs zabd on the operator's machine
        print(f"set up from the {download} with {lines} lines in {time.monotonic() - began:.0f} s")
        assert lines <= 12
        assert "waits for the other" in first and "all 3 servers serve" in last and "warning" not in first + last
        site.type(block("production.md#4-connect", having="zabctl"))
        site[1].type(f"{as_app(site[1])} create /app/kept precious; ! {as_app(site[1])} create /outside")
        assert next(bucket.objects.glob("*.base*")).read_bytes().startswith(b"RCLONE")
        with lasting_session(site):
            renew(site)
            offer_unusable_credentials(site)
            replace_a_dead_member(site)
            forget_a_member(site)
        check_service(site)
        restore_on_new_machines(site)
        check_service(site)
        print(f"renewed, replaced and restored after {time.monotonic() - began:.0f} s")


def test_a_first_join_proves_the_bucket_without_roots_credentials(tmp_path):
    with (production.site(tmp_path, package("zabd")) as site, Bucket(tmp_path / "bucket", host=BRIDGE) as bucket):
        member, join = site[1], f"zabd join {host(1)}"
        endpoint = "AWS_ENDPOINT_URL=" + bucket.variables["AWS_ENDPOINT_URL"]
        site.write_bundles({"your-key": KEY, "your-secret": "typo", "AWS_REGION=eu-west-1": endpoint})
        member.type("apt-get install ./zabd_*.deb")
        roots = f"RCLONE_S3_ACCESS_KEY_ID={KEY} RCLONE_S3_SECRET_ACCESS_KEY={SECRET}"      # these would take precedence
        refused(member, f"{roots} {join}", "(?s)nothing was installed.*SignatureDoesNotMatch")
        site.type(f"sed -i s/typo/{SECRET}/ zabd-ensemble/store.env; zabd init     # prints: tested crypt+s3")
        copy_bundle(site, member)
        assert "waits for the other" in member.type(f"AWS_SESSION_TOKEN={EXPIRED_TOKEN} {join}")
        assert bucket.names() == []


@pytest.fixture
def copied(tmp_path):
    with production.site(tmp_path, package("zabd")) as site:
        site.write_bundles()
        yield site


def test_slips_before_the_first_start_change_nothing(copied):
    member, join = copied[1], f"zabd join {host(1)}"
    copied.type(f"scp -r zabd-ensemble {tarball()} root@{host(1)}:")
    refused(member, f"tar -xf zabd-*.tar.gz; zabd-*/bin/{join}", "Unpack the tarball in /opt")
    member.type("apt-get install ./zabd_*.deb; zabctl create /tried")
    refused(member, f"zabd join zabd-ensemble/{host(2)}", "not an address of this machine")
    for other in ("", "zabd-ensemble", "zabd-ensemble/app"):
        refused(member, f"zabd join {other}", "Name this member's bundle")
    refused(member, f"zabd /opt/newer/bin/{join}", "Name one program")
    refused(member, f"runuser -u other1 -- {join}", "as root")
    refused(member, f"cp -r {host(1)} cut; truncate -s 400 cut/server.pem; zabd join cut", "cut/server.pem: ")
    refused(member, f"tar -C /opt -xf zabd-*.tar.gz; /opt/zabd-*/bin/{join}", "the package zabd is installed")
    refused(member, f"umount /mnt/archive; {join}", "Mount its volume")
    member.type("mount /mnt/archive")
    refused(member, f"sed -i.bak 's/.* zk1/127.0.1.1 zk1/' /etc/hosts; {join}", "Correct /etc/hosts")
    member.type(f"mv /etc/hosts.bak /etc/hosts; {join}; grep -r /tried {DATA}/zabd.standalone")
    refused(member, f"zabd init --directory second {host(1)}; zabd join second/{host(1)}", "another directory")


def test_joins_at_once_again_and_with_changes(copied):
    site, member, join = copied, copied[1], f"zabd join {host(1)}"
    site.each("apt-get install ./zabd_*.deb")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda one: one.type("zabd join zk*"), site.members))
    member.type(f"{as_app(member)} create /app/kept precious; zabctl setAcl / world:anyone:cr")
    before = member.type(FILES), member.service("MainPID")
    member.type(f"{join}; zabctl getAcl /     # prints: : cr")
    assert (member.type(FILES), member.service("MainPID")) == before

    def join_with(line):
        site.type(f"echo {line} >>zabd-ensemble/zoo.cfg; zabd init")
        copy_bundle(site, member)
        return member.type(join)

    with pytest.raises(CommandFailed, match="maxClientCnxns=many"):
        join_with("maxClientCnxns=many")
    member.type("! grep -r maxClientCnxns=many /etc/zabd")
    member.type("cp -r /etc/zabd/bundle stale")
    assert "systemctl restart zabd" in join_with("maxClientCnxns=100")
    assert "systemctl restart zabd" in member.type(join)
    assert "systemctl restart zabd" not in member.type(f"systemctl restart zabd; {join}")
    refused(member, "zabd join stale", "older than the installed one")
    member.type(f"echo maxClientCnxns=200 >>{CONFIGURATION}")
    assert f"kept {CONFIGURATION}" in member.type(join)
    with pytest.raises(CommandFailed, match="the bundle changes maxClientCnxns"):
        join_with("maxClientCnxns=300")
    join_with("maxClientCnxns=100")
    assert member.file(CONFIGURATION).read_text().endswith("=200\n")
    printed = member.type(f"sed -i /^zabd.archive.directory/d {CONFIGURATION}; {join}")     # as for a rollback
    assert "the bundle's in maxClientCnxns, zabd.archive.directory." in printed and "makes no backups" in printed

    member.type(re.findall("zabctl tenant add.*", site.type("zabd init --client billing"))[0])
    site.type("zabctl --config zabd-ensemble/billing/zabctl.conf create /billing/a\n"
              "! zabctl --config zabd-ensemble/billing/zabctl.conf ls /app")

    wipe(site[3])
    copy_bundle(site, site[3])
    site.join(site[3])
    check_service(site)
    member.type(re.findall("zabctl members.*", site.type(f"zabd init --remove {host(3)}"))[0])
    refused(site[3], "zabd join", "not a member any more")


def test_a_member_goes_from_the_tarball_to_the_package(copied):
    member = copied[1]
    copied.type(f"scp {tarball()} root@{host(1)}:")
    member.type(f"tar -C /opt -xf zabd-*.tar.gz; /opt/zabd-*/bin/zabd join {host(1)}")
    for other in copied.members[1:]:
        copied.join(other)
    member.type(f"{as_app(member)} create /app/kept precious")

    member.type("apt-get install ./zabd_*.deb 2>&1      # prints: run: /usr/bin/zabd join")
    refused(member, "zabd join", "Run /usr/bin/zabd join")
    member.type("/usr/bin/zabd join     # prints: systemctl restart zabd")
    member.type("systemctl restart zabd; ls /etc/systemd/system/*.wants/zabd.service -L; rm -r /opt/zabd-*")
    assert member.type(f"readlink /proc/{member.service('MainPID')}/exe").strip() == "/usr/bin/zabd"
    assert "systemctl restart zabd" not in member.type("zabd join")
    check_service(copied)


def test_a_join_is_killed_after_each_file(copied):
    for other in copied.members[1:]:
        copied.join(other)
    member = copied[1]
    member.type("apt-get install ./zabd_*.deb")
    killed = f"exec 3< <(exec zabd join {host(1)}); read -r line <&3; kill -9 $!; echo $line"
    steps = [member.type(killed) for _ in range(11)]
    assert "standalone" in steps[0] and "looking for the ensemble" in steps[-1], steps
    member.type(f"zabd join {host(1)}; {as_app(member)} create /app/kept     # prints: has joined")


def test_an_ensemble_that_forms_without_a_join_is_closed(copied):
    site, member = copied, copied[1]
    site.type("zabd init --client billing")
    for one in site.members:
        copy_bundle(site, one)
        assert "waits for the other" in site.join(one)
        one.type("systemctl stop zabd")
    site.start()        # the ensemble forms without a join
    for node in ("/billing", "/other"):
        member.type(f"{as_app(member)} create {node} || echo code $?      # prints: code 9")
    member.type(f"{as_app(member)} create -p /app/kept")
    as_billing = "zabctl --config zabd-ensemble/billing/zabctl.conf"
    site.type(f"{as_billing} create /app/intruder || echo code $?     # prints: code 9")
    site.type(f"{as_billing} create -p /billing/kept")
    assert "warning" not in member.type("zabd join")


def test_lost_machines_without_a_shared_archive_lose_no_write(tmp_path):
    def replace(member):
        wipe(member)
        copy_bundle(site, member)
        assert "waits for the other" in site.join(member)

    with production.site(tmp_path, tarball()) as site:
        site.follow_guide({" --archive crypt+s3://bucket/zk": ""})
        site[3].type("zabctl create /app/kept old; systemctl stop zabd")
        site[1].type_until_it_works("zabctl set /app/kept precious")
        site.stop()
        site[3].type("systemctl start zabd")
        replace(site[1])        # beside a member that lacks the write
        replace(site[3])        # and now a quorum is empty
        site[2].type(f"zabd recover --yes --members {CONFIGURATION}; zabd join")
        check_service(site)


def test_mistyped_hosts_are_replaced(tmp_path):
    with production.site(tmp_path, tarball(), count=4) as site:
        site.type(f"zabd init {host(1)} typo; scp -r zabd_*.deb zabd-ensemble/{host(1)} root@{host(1)}:")
        site.join(site[1])
        for number, changes in [(2, [f"{host(2)} --replace typo"]),
                                (4, [f"typo --replace {host(2)}", f"{host(4)} --replace typo"])]:
            site.type("".join(f"zabd init --add {change}\n" for change in changes))
            for member in (site[number], site[1]):
                site.type(f"scp -r zabd_*.deb zabd-ensemble/{host(member.number)} root@{host(member.number)}:")
                site.join(member)
            assert re.findall(r"=(\S+):2888:3888:participant", site[1].type("zabctl config")) == [host(1), host(number)]


def test_an_ensemble_that_was_set_up_by_hand_serves_and_is_left_alone(tmp_path):
    with production.site(tmp_path, package("zabd")) as site:
        by_hand.set_up(site)
        site[1].type(f"{as_app(site[1])} create /app/kept precious")
        refused(site[1], f"zabd init {host(1)}; zabd join zabd-ensemble/{host(1)}", "configures another server")
        check_service(site)
