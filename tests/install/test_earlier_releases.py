"""The Debian packages of earlier releases (tests/releases) are upgraded to this one."""

import pathlib

import pytest

import harness
import releases
import wire
from debian_tree import DebianTree, package
from every_kind import LIVES_MS, tree_of, write_every_kind
from mixed import SETTINGS, differences
from namespaces import network_of
from wire import Op

AWAIT_SERVICE = "until zabctl ls /; do sleep 0.1; done"


@pytest.mark.parametrize("release", [pytest.param("0.1.0", marks=pytest.mark.long), "0.2.0"])
def test_an_upgrade_keeps_data_sessions_and_configuration(release: str, tmp_path: pathlib.Path) -> None:
    server = harness.Server(tmp_path, [], {"clientPort": 2181})     # the address of the one in the machine
    old, new = releases.package_of(release, tmp_path), package("zabd")
    with DebianTree() as tree:
        tree.fetch(old, new)
        releases.binary_of(release, "program", tree.root / "usr/local/bin").chmod(0o755)
        with tree.booted() as machine, network_of(machine.process):
            machine.install(old)
            configuration = tree.root / "etc/zabd/zoo.cfg"
            with open(configuration, "a") as file:
                file.writelines(f"{key}={value}\n" for key, value in SETTINGS.items())
            configured = configuration.read_text()
            machine.run(f"systemctl restart zabd; {AWAIT_SERVICE}")
            assert f"zabd {release} " in machine.run("zabd --version")

            with wire.open_session(server, timeout_ms=LIVES_MS) as link:
                write_every_kind(link)
                before = tree_of(server)
                machine.install(new)
                machine.run(AWAIT_SERVICE)
            assert f"zabd {release} " not in machine.run("zabd --version")
            assert configuration.read_text() == configured
            found = differences(before, tree_of(server))
            assert found == [], "\n".join(found)
            session = {"session_id": link.session.session_id, "password": link.session.password}
            with wire.open_session(server, timeout_ms=LIVES_MS, **session) as link:
                link.result(Op.CLOSE_SESSION)
            assert "/leased" not in tree_of(server)
            assert machine.run("program 127.0.0.1:2181") == (releases.ROOT / release / "program.expected").read_text()


@pytest.mark.long
def test_the_check_and_the_successor_of_0_2_0_get_the_flags_of_a_restart(tmp_path: pathlib.Path) -> None:
    """0.2.0 takes no notice of the script, and the JAAS file is named in the service's environment alone."""
    old, new = releases.package_of("0.2.0", tmp_path), package("zabd")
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
            machine.run(f"systemctl daemon-reload; systemctl restart zabd; {AWAIT_SERVICE}")
            machine.install(new)
            assert "took over clients=" in machine.run("journalctl --sync; journalctl -u zabd")
            machine.run(only_app_gets_in)
            machine.run(f"systemctl restart zabd; {only_app_gets_in}")
