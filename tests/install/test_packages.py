"""The Debian packages, each time in a Debian 12 that has nothing else."""

import contextlib
import pathlib
import re
import shutil
import subprocess
from collections.abc import Iterator

import pytest

from debian_tree import REPOSITORY, DebianTree, Machine, package, packages, renumbered
from manual import block
from waiting import eventually

CONFIGURATION = "etc/zabd/zoo.cfg"
MEBIBYTE = 1 << 20


@contextlib.contextmanager
def machine_with_zabd(configuration: str = "") -> Iterator[Machine]:
    """As after `apt-get install zabd`. The configuration has to be there before, if it is not the package's."""
    with DebianTree() as tree:
        tree.fetch(package("zabd"), "bash-completion")
        if configuration:
            tree.write(CONFIGURATION, configuration)
        with tree.booted() as machine:
            machine.install(package("zabd"), options="-o Dpkg::Options::=--force-confold")
            yield machine


@pytest.fixture
def machine() -> Iterator[Machine]:
    with machine_with_zabd() as machine:
        yield machine


def main_process(machine: Machine) -> str:
    return machine.run("systemctl show --property MainPID --value zabd").strip()


def status(machine: Machine) -> str:
    return machine.run("systemctl show --property StatusText --value zabd").strip()


def files_of(deb: pathlib.Path) -> dict[str, int]:
    """Paths and sizes."""
    listing = subprocess.run(["dpkg-deb", "--contents", deb], check=True, capture_output=True, text=True).stdout
    rows = [line.split(maxsplit=5) for line in listing.splitlines() if not line.startswith("d")]
    return {path.removeprefix(".").split(" -> ")[0]: int(size) for _, _, size, _, _, path in rows}


def test_lintian_finds_no_error() -> None:
    found = subprocess.run(["lintian", "--fail-on=error", "--allow-root", *packages().values()],
                           capture_output=True, text=True)
    assert found.returncode == 0, found.stdout + found.stderr


def test_debug_symbols_are_in_a_package_of_their_own(tmp_path: pathlib.Path) -> None:
    subprocess.run(["dpkg-deb", "--extract", package("zabd"), tmp_path], check=True)
    for program in "zabd", "zabctl":
        sections = subprocess.check_output(["readelf", "-SW", tmp_path / "usr/bin" / program], text=True)
        assert ".gnu_debuglink" in sections and ".debug_info" not in sections
    assert any(size > MEBIBYTE for size in files_of(package("zabd-dbgsym")).values())


def test_all_code_is_fully_optimized(tmp_path: pathlib.Path) -> None:
    subprocess.run(["dpkg-deb", "--extract", package("zabd-dbgsym"), tmp_path], check=True)
    names_and_flags = "--string-dump=.debug_line_str", "--string-dump=.debug_str"
    units = subprocess.run(["readelf", "--decompress", *names_and_flags, *tmp_path.rglob("*.debug")],
                           capture_output=True, text=True).stdout
    assert all(f"zabd_{name}_1.cxx" in units for name in ("admin", "client", "http", "zabctl"))
    assert set(re.findall(r" -O\w+", units)) == {" -O2"}


def test_libraries_of_two_versions_can_be_installed_beside_each_other() -> None:
    (name,) = (name for name in packages() if re.fullmatch(r"libzabd[0-9.]+", name))
    version = name.removeprefix("libzabd")
    assert all(version in path for path in files_of(package(name)))


def test_the_service_runs_once_it_is_installed(machine: Machine) -> None:
    assert machine.run("systemctl is-active zabd; systemctl is-enabled zabd").split() == ["active", "enabled"]
    machine.run("zabctl create /hello world")
    machine.run("systemctl restart zabd")
    assert machine.run("zabctl get /hello").strip() == "world"
    assert machine.run("stat --format=%U-%a /var/lib/zabd").strip() == "zabd-750"
    eventually(lambda: "recovered zxid=" in machine.run("journalctl --unit zabd"))
    eventually(lambda: status(machine) == "standalone", lambda: status(machine))
    machine.run(f"sed 's/^#server/server/; s/=10.0/=127.0/' /{CONFIGURATION} >ensemble.cfg\n"
                "echo 1 >/var/lib/zabd/myid; zabd --check ensemble.cfg")


def test_the_service_may_do_little(machine: Machine) -> None:
    exposure = re.search(r"exposure level for zabd.service: ([0-9.]+)",
                         machine.run("systemd-analyze security --no-pager zabd"))
    assert exposure and float(exposure[1]) < 2


def test_reload_and_watchdog(machine: Machine) -> None:
    process = main_process(machine)
    machine.run("systemctl reload zabd")
    assert main_process(machine) == process
    machine.tree.write("etc/systemd/system/zabd.service.d/watchdog.conf", "[Service]\nWatchdogSec=5\n")
    machine.run("systemctl daemon-reload && systemctl restart zabd")
    machine.run("kill -STOP $(pidof zabd)")
    machine.await_true('[ "$(systemctl show --property NRestarts --value zabd)" = 1 ] && zabctl ls /')


def test_an_upgrade_disconnects_nobody(machine: Machine) -> None:
    old = main_process(machine)
    newer = machine.tree.place(renumbered(package("zabd"), "99"))
    printed = machine.run("exec 3<>/dev/tcp/127.0.0.1/2181; printf sr >&3\n"        # half a word to the old version
                          f"apt-get --quiet --yes install {newer}\n"
                          "printf vr >&3; cat <&3", timeout=300)
    assert "Zookeeper version:" in printed and "restarting" not in printed
    new = main_process(machine)
    assert new != old
    assert machine.run(f"readlink /proc/{new}/exe").strip() == "/usr/bin/zabd"
    assert machine.run("systemctl is-active zabd").strip() == "active"
    machine.run("systemctl stop zabd")
    assert machine.run("pidof zabd", check=False) == ""
    machine.await_true(f"journalctl | grep 'zabd.{new}.*stopped'")
    assert "SIGKILL" not in machine.run("journalctl --unit zabd")


def test_a_server_that_cannot_hand_over_is_restarted() -> None:
    """Here one that waits for its ensemble. The installation does not wait for that."""
    members = "".join(f"server.{n}=127.0.0.1:{2887 + n}:{3887 + n}\n" for n in (1, 2, 3))
    with machine_with_zabd(f"dataDir=/var/lib/zabd\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n{members}") as machine:
        assert machine.run("systemctl is-active zabd", check=False).strip() == "inactive"      # there is no myid yet
        machine.run("echo 1 >/var/lib/zabd/myid; systemctl restart zabd")
        old = main_process(machine)
        assert "restarting" in machine.install(renumbered(package("zabd"), "99"))
        assert main_process(machine) not in (old, "0")


def test_an_upgrade_with_a_broken_configuration_says_so_and_leaves_the_old_version_running(machine: Machine) -> None:
    old = main_process(machine)
    machine.tree.write(CONFIGURATION, "dataDir=/var/lib/zabd\nclientPort=many\n")
    printed = machine.install(renumbered(package("zabd"), "99"), options="-o Dpkg::Options::=--force-confold")
    assert "clientPort" in printed and "systemctl restart zabd" in printed
    assert main_process(machine) == old
    machine.run("zabctl ls /")


def test_the_service_runs_in_the_place_of_zookeeper_as_the_manual_says(machine: Machine) -> None:
    shutil.copytree(REPOSITORY / "tests/vectors/zookeeper-3.8-data/standalone", machine.tree.root / "var/lib/zookeeper")
    machine.tree.write("etc/zookeeper/conf/zoo.cfg", "dataDir=/var/lib/zookeeper\nclientPort=2181\n")
    machine.run("useradd --system zookeeper && chown --recursive zookeeper: /var/lib/zookeeper")
    machine.run("set -e\n" + block("migration.md#use-the-packages-service"))
    machine.run("systemctl enable --now zabd")
    nodes = machine.run("zabctl ls /")
    assert set(re.findall(r"[\w-]+", nodes)) > {"zookeeper"}
    assert machine.run("stat --format=%U /var/lib/zookeeper/zabd").strip() == "zookeeper"
    old = main_process(machine)
    assert "zabd: " not in machine.install(renumbered(package("zabd"), "99"))
    assert main_process(machine) not in (old, "0")
    assert machine.run("zabctl ls /") == nodes


def test_the_data_stay_when_the_package_goes(machine: Machine) -> None:
    machine.run("zabctl create /kept yes")
    machine.run("apt-get --yes remove zabd")
    assert machine.run("pidof zabd", check=False) == ""
    machine.install(package("zabd"))
    assert machine.run("zabctl get /kept").strip() == "yes"
    machine.run("apt-get --yes purge zabd")
    assert not (machine.tree.root / CONFIGURATION).exists()
    machine.install(package("zabd"))
    assert machine.run("zabctl get /kept").strip() == "yes"
    machine.run("echo yes | DEBIAN_FRONTEND=readline script --quiet --command 'dpkg --purge zabd' /dev/null")
    assert not (machine.tree.root / "var/lib/zabd").exists()


def test_man_pages_and_completion_come_from_the_programs(machine: Machine) -> None:
    machine.run("zabctl create /alpha; zabctl create /alpha/one; zabctl create /beta")

    def completed(line: str) -> list[str]:
        """What the tab key offers at the end of the line."""
        words = [*line.split(" ")]
        return machine.run(f"""
            . /usr/share/bash-completion/bash_completion
            compopt() {{ :; }}
            _completion_loader {words[0]}
            COMP_LINE='{line}' COMP_POINT={len(line)} COMP_WORDS=({' '.join(word or "''" for word in words)})
            COMP_CWORD={len(words) - 1}
            _{words[0]}
            printf '%s\\n' "${{COMPREPLY[@]}}" """).split()

    machine.install("bash-completion")
    assert completed("zabctl getA") == ["getAcl", "getAllChildrenNumber"]
    assert completed("zabctl create --par") == ["--parents"]
    assert completed("zabctl get /al") == ["/alpha"]
    assert completed("zabctl --server 127.0.0.1:2181/alpha get /") == ["/one"]
    assert completed("zabd --che") == ["--check"]
    assert completed("zabd --log-level w") == ["warn", "warning"]
    assert completed("zabd import --fr") == ["--from"]
