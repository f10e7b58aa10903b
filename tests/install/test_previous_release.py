"""The Debian package of the previous release is upgraded to this one."""

import pathlib

import pytest

import harness
import wire
from debian_tree import DebianTree, package
from every_kind import LIVES_MS, tree_of, write_every_kind
from mixed import SETTINGS, differences
from namespaces import network_of
from releases import PREVIOUS, package_of
from wire import Op

pytestmark = pytest.mark.long

AWAIT_SERVICE = "until zabctl ls /; do sleep 0.1; done"


def test_an_upgrade_keeps_data_sessions_and_configuration(tmp_path: pathlib.Path) -> None:
    server = harness.Server(tmp_path, [], {"clientPort": 2181})     # the address of the one in the machine
    old, new = package_of(PREVIOUS), package("zabd")
    with DebianTree() as tree:
        tree.fetch(old, new)
        with tree.booted() as machine, network_of(machine.process):
            machine.install(old)
            machine.run("cp /usr/bin/zabctl /usr/local/bin/old-zabctl")     # a program with that release's client
            configuration = tree.root / "etc/zabd/zoo.cfg"
            with open(configuration, "a") as file:
                file.writelines(f"{key}={value}\n" for key, value in SETTINGS.items())
            configured = configuration.read_text()
            machine.run(f"systemctl restart zabd; {AWAIT_SERVICE}")
            assert f"zabd {PREVIOUS} " in machine.run("zabd --version")

            with wire.open_session(server, timeout_ms=LIVES_MS) as link:
                write_every_kind(link)
                before = tree_of(server)
                machine.install(new)
                machine.run(AWAIT_SERVICE)
            assert f"zabd {PREVIOUS} " not in machine.run("zabd --version")
            assert configuration.read_text() == configured
            found = differences(before, tree_of(server))
            assert found == [], "\n".join(found)
            session = {"session_id": link.session.session_id, "password": link.session.password}
            with wire.open_session(server, timeout_ms=LIVES_MS, **session) as link:
                link.result(Op.CLOSE_SESSION)
            assert "/leased" not in tree_of(server)
            assert machine.run("old-zabctl lock /lock -- echo held 2>/dev/null") == "held\n"


def test_the_check_and_the_successor_get_the_flags_of_a_restart() -> None:
    """The JAAS file is named in the service's environment alone."""
    old, new = package_of(PREVIOUS), package("zabd")
    files = {
        "etc/zabd/jaas.conf": 'Server { DigestLoginModule required user_app="secret"; };',
        "etc/zabd/java.env": "if true; then LOGIN=$(echo -Dzookeeper.sessionRequireClientSASLAuth=true); fi\n"
                             'JVMFLAGS="$LOGIN"\n',
        "etc/systemd/system/zabd.service.d/flags.conf":
            "[Service]\nEnvironment=KAFKA_OPTS=-Djava.security.auth.login.config=/etc/zabd/jaas.conf\n",
        "root/app": "sasl-user=app\nsasl-password=secret\n"}
    as_app = "zabctl --config /root/app"
    only_app_gets_in = f"until {as_app} ls /; do sleep 0.1; done; {as_app} whoami | grep sasl && ! zabctl ls /"
    with DebianTree() as tree:
        tree.fetch(old, new)
        with tree.booted() as machine:
            machine.install(old)
            for name, text in files.items():
                (tree.root / name).parent.mkdir(exist_ok=True)
                (tree.root / name).write_text(text)
            machine.run(f"systemctl daemon-reload; systemctl restart zabd; {only_app_gets_in}")
            machine.install(new)
            assert "took over clients=" in machine.run("journalctl --sync; journalctl -u zabd")
            machine.run(only_app_gets_in)
            machine.run(f"systemctl restart zabd; {only_app_gets_in}")
