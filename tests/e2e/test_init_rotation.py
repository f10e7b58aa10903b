"""What is put into the directory of `zabd init` is in force after a join, and what it replaces is not."""

import contextlib
import re

import pytest
from kazoo.client import KazooClient

import namespaces
from manual import block
from networks import own_network
from test_init import crl_command
from test_tenant_setup import JOIN, as_client, booted, machine  # noqa: F401
from waiting import SECONDS, eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

SUBNET = "10.97.0"
STATUS = "curl -s -o /dev/null -w '%{http_code}'"
SESSIONS = "http://127.0.0.1:8080/api/v1/sessions"
INSTALLED = "cat /run/pid; find /etc/zabd -type f -exec sha1sum {} + | sort"


class Secrets:
    """The present ones of the directory."""

    def __init__(self, member, home="zabd-ensemble"):
        self.token, self.password = member.type(f"cat {home}/operator-token {home}/super-password").split()

    def work_at(self, member, host="localhost"):
        """The token over HTTP, and the password there and on the client port."""
        zabctl = ("zabctl --config /dev/null --tls-ca /etc/zabd/ca.pem --tls-cert /etc/zabd/server.pem "
                  f"--server {host}:2281 --auth digest:super:{self.password}")
        return [member.type(f"{STATUS} -H 'Authorization: Bearer {self.token}' {SESSIONS}") == "200",
                member.type(f"{STATUS} -u super:{self.password} {SESSIONS}") == "200",
                member.attempt(f"{zabctl} set /zookeeper/quota ''").returncode == 0]


def refused(member, commands, reason):
    before = member.type(INSTALLED)
    done = member.attempt(commands)
    assert done.returncode != 0 and reason in done.stdout, done.stdout
    assert member.type(INSTALLED) == before


def serves(member, client):
    return member.attempt(f"{client} --timeout 3s ls /").returncode == 0


@pytest.fixture
def member(machine):  # noqa: F811
    machine.type(f"zabd init localhost --client shop --client mail; {JOIN}")
    return machine


def test_secrets_that_are_replaced_by_hand_are_in_force(member):
    former, process = Secrets(member), member.type("cat /run/pid")
    member.type("cp -r zabd-ensemble backup; echo maxClientCnxns=99 >>/etc/zabd/zoo.cfg\n"
                "(setsid zabctl watch /shop; echo ended) >watching 2>&1 &")
    member.type(r"printf 'a-token-of-my-own\r\n' >zabd-ensemble/operator-token")
    member.type("echo mine >zabd-ensemble/super-password")
    digest = re.search(r"superDigest=(\S+)", member.attempt("zabd init").stdout)[1]
    member.type(f"sed -i 's|superDigest=.*|superDigest={digest}|' zabd-ensemble/zoo.cfg; zabd init")
    assert "restart" not in member.type(JOIN) and member.type("cat /run/pid") == process
    assert all(Secrets(member).work_at(member)) and not any(former.work_at(member))
    eventually(lambda: "revoked" in member.type("cat watching"))
    # A token could be guessed without a limit.
    assert member.type(f"{STATUS} -H 'Authorization: Bearer super:mine' {SESSIONS}") == "401"
    assert member.attempt(f"{as_client('shop')} --auth token:super:mine whoami").returncode != 0
    member.type("grep -q maxClientCnxns=99 /etc/zabd/zoo.cfg; systemctl stop zabd; zabd join")
    assert all(Secrets(member).work_at(member)) and not any(former.work_at(member))
    logs = member.type("cat /run/log /var/lib/zabd/audit.log")
    assert not re.search(f"{former.token}|{former.password}|my-own", logs)

    member.type("cp backup/{super-password,zoo.cfg} zabd-ensemble; zabd init")
    refused(member, JOIN, "has been revoked")


def test_a_join_fails_if_it_would_keep_another_value(member):
    for name, edit, changed in [
            ("operator-token", "echo a-second-token-of-16 >>{}", "zabd init --rotate"),
            ("zabctl.conf", "sed -i s/super:/super:x/ {}", "zabd init --rotate"),
            ("store.env", "echo A=1 >>{}", "echo A=2 >>zabd-ensemble/store.env; zabd init"),
            ("zoo.cfg", "echo maxClientCnxns=1 >>{}", "echo maxClientCnxns=99 >>zabd-ensemble/zoo.cfg; zabd init")]:
        member.type(f"cp -p /etc/zabd/{name} saved; {edit.format('/etc/zabd/' + name)}; {changed}")
        refused(member, JOIN, f"{name}: has been changed on this machine")
        member.type(f"cp -p saved /etc/zabd/{name}")
    member.type(JOIN)
    assert all(Secrets(member).work_at(member))


def test_a_crl_and_a_new_ca_come_with_the_bundle(member):
    refused(member, f"echo ssl.crl=true >>zabd-ensemble/zoo.cfg; zabd init; {JOIN}", "would refuse everybody")
    member.type("sed -i /^ssl.crl/d zabd-ensemble/zoo.cfg")
    member.type(f"{crl_command('zabd-ensemble', 'mail/client.pem')} >zabd-ensemble/leak.crl; zabd init --renew; {JOIN}")
    eventually(lambda: not serves(member, as_client("mail")))
    assert serves(member, as_client("shop"))

    member.type("mkdir former; mv zabd-ensemble/{ca.*,leak.crl} former; zabd certificates next x\n"
                "cp next/ca.* zabd-ensemble; cp -r zabd-ensemble/localhost/server.pem former; zabd init --renew")
    refused(member, JOIN, "would cut this member off")
    member.type("cp former/server.pem zabd-ensemble/localhost; cat former/ca.pem >>zabd-ensemble/ca.pem")
    for step in ("zabd init", "zabd init --renew", "cp next/ca.pem zabd-ensemble; zabd init"):
        member.type(f"{step}; {JOIN}")
        eventually(lambda: serves(member, as_client("shop")))
    member.type("cmp next/ca.pem /etc/zabd/ca.pem")


def test_a_new_key_works_at_once_and_a_leaked_one_never_again(member):
    listed = member.type("zabctl credential list")
    assert "CN=shop" in listed and "CN=mail" in listed
    leaked = "zabctl --config zabd-ensemble/shop/zabctl.conf --tls-cert leaked.pem"
    member.type("cp zabd-ensemble/mail/client.pem leaked.pem; zabd init --new-key mail")
    assert serves(member, leaked) and serves(member, as_client("mail"))
    assert "revoked the former key of mail" in member.type(JOIN)
    assert not serves(member, leaked)

    member.type(f"zabd init --client late; zabctl credential revoke CN=late --unseen; zabd init --renew; {JOIN}")
    assert not serves(member, as_client("late"))
    member.type("zabctl credential revoke shop; zabd init --new-key shop --new-key late")
    assert serves(member, as_client("shop")) and serves(member, as_client("late"))


def test_a_person_reaches_the_admin_ui_over_https(machine):  # noqa: F811
    machine.type("ip address add 192.0.2.1/32 dev lo; zabd init 192.0.2.1\n"
                 f"echo '{block('production.md#4-connect', having='admin.')}' >>zabd-ensemble/zoo.cfg\n"
                 "zabd init; zabd join zabd-ensemble/192.0.2.1")
    token = machine.type("zabctl credential issue ann --role reader 2>/dev/null").strip()
    curl = f"{STATUS} --cacert zabd-ensemble/ca.pem https://192.0.2.1:8080"
    assert [machine.type(curl + rest) for rest in
            ("/", "/api/v1/sessions", f"/api/v1/sessions -H 'Authorization: Bearer {token}'")] == ["200", "401", "200"]


def test_an_operator_cannot_make_itself_the_super_user(member):
    token = Secrets(member).token
    record = f"/zookeeper/zabd_credentials/{'0' * 64} $'kind=token\\nname=super\\nrole=operator' token:operator:cdrwa"
    as_operator = f"{as_client('shop')} --auth token:{token} create"
    assert member.attempt(f"{as_operator} {record}").returncode != 0
    member.type(f"zabctl create {record}; {as_operator} {record.replace('0', '1').replace('super', 'other')}")


@contextlib.contextmanager
def three_machines(directory):
    with own_network(), contextlib.ExitStack() as stack:
        namespaces.ip("link", "add", "bridge", "up", "type", "bridge")
        namespaces.ip("address", "add", f"{SUBNET}.254/24", "dev", "bridge")
        machines = {f"{SUBNET}.{number}": stack.enter_context(booted(directory / str(number))) for number in (1, 2, 3)}
        for host, one in machines.items():
            namespaces.ip("link", "add", host, "up", "master", "bridge", "type", "veth",
                          "peer", "name", "eth0", "netns", one.process)
            one.type(f"ip address add {host}/24 dev eth0; ip link set eth0 up; ln -s {directory}/home zabd-ensemble")
        (directory / "home").mkdir()
        yield machines


def test_three_members_rotate_without_a_restart_or_a_refusal(tmp_path):
    def join(host):
        return machines[host].type(f"zabd join zabd-ensemble/{host}")

    def root_works(*hosts):
        for host in hosts:
            machines[host].type("zabctl archive now --http 127.0.0.1:8080")
            for other in hosts:
                machines[host].type(f"zabctl --server {other}:2281 set /zookeeper/quota ''")

    with three_machines(tmp_path) as machines:
        first, second, third = machines
        operator = machines[first]
        operator.type(f"zabd init {' '.join(machines)}")
        for host in machines:
            join(host)
        processes = [one.type("cat /run/pid") for one in machines.values()]
        pem, changes = str(tmp_path / "home/app/client.pem"), []
        client = KazooClient(f"{first}:2281", timeout=40, use_ssl=True, certfile=pem, keyfile=pem,
                             ca=str(tmp_path / "home/app/ca.pem"))
        client.start(SECONDS)
        try:
            client.add_listener(changes.append)
            former = Secrets(operator)
            operator.type("zabd init --rotate")
            for lines in (1, 2, 3):
                operator.type(f"exec 3< <(exec zabd join zabd-ensemble/{first}); head -{lines} <&3; kill -9 $! || :")
                root_works(first)
            assert f"stays valid until you join on {second}, {third}" in join(first)
            root_works(*machines)
            join(second)
            assert "revoked the former super-password" in join(third)
            root_works(*machines)
            for host, one in machines.items():
                assert all(Secrets(one).work_at(one, host)) and not any(former.work_at(one, host))
            assert client.exists("/app") and changes == []
            assert [one.type("cat /run/pid") for one in machines.values()] == processes
        finally:
            client.stop()
            client.close()

        former = Secrets(operator)
        machines[third].type("systemctl stop zabd")
        operator.type(f"cp zabd-ensemble/{second}/server.pem leaked.pem; zabd init --rotate --new-key {second}")
        assert f"key of {second} stays valid" in join(first)
        printed = join(second)
        assert "revoked the former operator-token" in printed and f"revoked the former key of {second}" in printed
        assert not serves(operator, "zabctl --tls-cert leaked.pem")
        machines[third].type("systemctl start zabd")
        eventually(lambda: serves(operator, f"zabctl --server {third}:2281"))
        assert not any(former.work_at(machines[third], third))
        assert "join with the current bundle" in machines[third].attempt("zabd join").stdout
        join(third)
        root_works(*machines)
