"""The previous package is upgraded on three machines, whose members have host names and TLS, under judged load."""

import contextlib
import types

import pytest

import containers
import harness
import releases
from certificates import Authority
from debian_tree import DebianTree, package, renumbered
from histories import Load, read_all

NUMBERS = (1, 2, 3)
KEEP_CONFIGURATION = "-o Dpkg::Options::=--force-confold"
CONFIGURATION = """\
dataDir=/var/lib/zabd
clientPort=2181
secureClientPort=2281
tickTime=500
initLimit=10
syncLimit=10
maxSessionTimeout=60000
zabd.holdMs=30000
sslQuorum=true
ssl.keyStore.location=/etc/zabd/own.pem
ssl.trustStore.location=/etc/zabd/authority.pem
ssl.quorum.keyStore.location=/etc/zabd/own.pem
ssl.quorum.trustStore.location=/etc/zabd/authority.pem
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
""" + "".join(f"server.{n}=zoo{n}:2888:3888\n" for n in NUMBERS)


def address_of(number):
    return f"{containers.SUBNET}.{number}"


def boot(stack, number, authority, old):
    tree = stack.enter_context(DebianTree())
    tree.fetch(old, package("zabd"))
    tree.write("etc/hosts", "127.0.0.1 localhost\n" + "".join(f"{address_of(n)} zoo{n}\n" for n in NUMBERS))
    tree.write("etc/zabd/zoo.cfg", CONFIGURATION)
    tree.write("etc/zabd/own.pem", authority.issue(f"zoo{number}", hosts=[f"zoo{number}"]).pem.read_text())
    tree.write("etc/zabd/authority.pem", authority.certificate.read_text())
    tree.write("var/lib/zabd/myid", f"{number}\n")
    return stack.enter_context(tree.booted())


def main_process(machine):
    return machine.run("systemctl show --property MainPID --value zabd").strip()


def srvr(number):
    return harness.four_letter_word(2181, "srvr", address_of(number))


@pytest.mark.long
def test_three_members_are_upgraded_one_right_after_the_other(tmp_path):
    authority, old = Authority(tmp_path, "authority"), releases.package_of(releases.PREVIOUS)
    with contextlib.ExitStack() as stack:
        machines = {number: boot(stack, number, authority, old) for number in NUMBERS}
        stack.enter_context(containers.network())
        for number, machine in machines.items():
            containers.connect(int(machine.process), number)
            machine.install(old, options=KEEP_CONFIGURATION)
        servers = {number: types.SimpleNamespace(host=address_of(number), port=2181) for number in NUMBERS}
        clients = {**{number: [server] for number, server in servers.items()}, "rover": list(servers.values())}
        with Load(clients, seed=1, timeouts_ms=dict.fromkeys(clients, 30000)) as load:
            load.await_answers()
            for number, machine in machines.items():
                before = main_process(machine)
                printed = machine.install(package("zabd"), options=KEEP_CONFIGURATION)
                assert "Mode: " in srvr(number) and "zabd: " not in printed, printed
                assert main_process(machine) != before and releases.PREVIOUS not in srvr(number)
                assert machine.run("systemctl show --property NRestarts --value zabd").strip() == "0"
            load.await_answers()

            # A version that cannot join leaves the old one serving.
            machine, before = machines[1], main_process(machines[1])
            machine.tree.write("etc/zabd/zoo.cfg", CONFIGURATION.replace("sslQuorum=true", "sslQuorum=false"))
            printed = machine.install(renumbered(package("zabd"), "99"), options=KEEP_CONFIGURATION)
            assert "so the old version keeps running" in printed
            assert "Mode: " in srvr(1) and main_process(machine) == before
            load.await_answers()
        load.judge(*(call for number in NUMBERS for call in read_all(f"in the end, {number}", servers[number])))
        assert {name: len(client.sessions) for name, client in load.clients.items()} == dict.fromkeys(clients, 1)
