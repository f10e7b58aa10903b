"""The relocatable archive, in systems without zabd's packages: Debian 13, and glibc 2.34 with only a shell."""

import contextlib
import filecmp
import os
import pathlib
import pty
import re
import shutil
import subprocess
import tarfile
from collections.abc import Iterator

import pytest
from kazoo.client import KazooClient

import harness
from certificates import PASSWORD, Authority, openssl, write_private
from debian_tree import REPOSITORY, DebianTree, base_of, package, tarball
from manual import block
from realm import Realm
from successions import PATIENT, begin_by_signal
from waiting import SECONDS, eventually

SYSROOT = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache",
                       "zabd/glibc/x86_64-conda-linux-gnu/sysroot")
SCRIPT = REPOSITORY / "scripts/tarball"
GLIBC = re.compile(r"/(ld-linux[-\w]*|lib(c|m|dl|pthread|resolv|rt))\.so")
DIGEST_USERS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="secret"; };'
DIGEST_LOGIN = "sasl-user=ann\nsasl-password=secret"
# Keeps the process id, and the network, in which the KDC and the clients run.
ENTER = """root=$1 shared=$2; shift 2
    for folder in /dev /proc "$shared"; do mkdir -p "$root$folder"; mount --rbind "$folder" "$root$folder"; done
    exec chroot "$root" "$@" """


def top() -> str:
    return tarball().name.partition("-linux-")[0]


def install(root: pathlib.Path, folder: str) -> None:
    """Unpacks the archive, and points the links in /usr/local/bin to it."""
    for needed in folder, "usr/local/bin":
        (root / needed).mkdir(parents=True, exist_ok=True)
    harness.run("tar", "-C", root / folder, "-xf", tarball())
    for program in "zabd", "zabctl":
        harness.run("ln", "-sf", f"/{folder}/{top()}/bin/{program}", root / "usr/local/bin")


class System:
    """A root with the archive. It sees the test's directory at the same path."""

    def __init__(self, root: pathlib.Path, shared: pathlib.Path) -> None:
        self.root = root
        self._shared = shared
        install(root, "opt")

    def command(self, program: str, *arguments: str, **variables: str) -> list[str]:
        return ["env", "-i", "PATH=/usr/sbin:/usr/bin:/bin", *map("=".join, variables.items()),
                "unshare", "--mount", "sh", "-ec", ENTER, "sh", str(self.root), str(self._shared),
                f"/usr/local/bin/{program}", *arguments]

    def server(self, config: dict | None = None) -> harness.Server:
        return harness.Server(self._shared / "server", self.command("zabd"), config or {})

    def zabctl(self, port: int, *arguments: str, config: str = "", succeeds: bool = True, **variables: str) -> str:
        file = self._shared / "zabctl.conf"
        write_private(file, f"server={harness.HOST}:{port}\n{config}")
        done = subprocess.run(self.command("zabctl", "--config", str(file), *arguments, **variables), text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=SECONDS)
        assert done.returncode == 0 if succeeds else done.returncode > 0, done.stdout
        return done.stdout

    def add(self, path: str, source: str | pathlib.Path) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, self.root / path)


@pytest.fixture
def debian_13(tmp_path: pathlib.Path) -> Iterator[System]:
    with DebianTree(copy_of=base_of("trixie")) as tree:
        yield System(tree.root, tmp_path)


@pytest.fixture
def glibc_2_34(tmp_path: pathlib.Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[System]:
    if not SYSROOT.exists():
        pytest.skip("needs conda-forge's sysroot_linux-64, which scripts/setup full installs with micromamba")
    system = System(tmp_path_factory.mktemp("root"), tmp_path)
    shutil.copytree(SYSROOT / "lib64", system.root / "lib64")
    assert "version 2.34." in harness.run("chroot", system.root, "/lib64/libc.so.6")
    system.add("bin/sh", "/bin/dash")
    system.add("usr/share/terminfo/x/xterm", "/lib/terminfo/x/xterm")       # where RHEL has it
    yield system
    shutil.rmtree(system.root)


@pytest.fixture(params=["debian_13", "glibc_2_34"])
def system(request: pytest.FixtureRequest) -> System:
    return request.getfixturevalue(request.param)


def assert_runs_from(folder: str, server: harness.Server) -> None:
    """All its code, except glibc."""
    files = re.findall(r" r-xp .*? (/.*)", pathlib.Path(f"/proc/{server.pid}/maps").read_text())
    assert files
    assert [file for file in files if f"/{folder}/{top()}/" not in file and not GLIBC.search(file)] == []


def tls_config(port: int, key_store: pathlib.Path, authority: Authority) -> dict[str, object]:
    return {"secureClientPort": port, "secureClientPortAddress": harness.HOST, "ssl.keyStore.location": key_store,
            "ssl.trustStore.location": authority.certificate}


def jaas_config(folder: pathlib.Path, text: str) -> dict[str, object]:
    write_private(folder / "jaas.conf", text)
    return {"java.security.auth.login.config": folder / "jaas.conf",
            "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}


def test_it_has_one_folder_that_only_root_may_change() -> None:
    with tarfile.open(tarball()) as tar:
        assert {(one.name.split("/")[0], one.uid, one.gid, one.mode & 0o7026) for one in tar} == {(top(), 0, 0, 0o004)}
        for name in "zabd/zabd.service", "zabd/zoo.cfg", "doc/zabd/docs/production.md", "man/man1/zabctl.1.gz":
            assert tar.getmember(f"{top()}/share/{name}").size > 0


def test_the_programs_are_those_of_the_package(tmp_path: pathlib.Path) -> None:
    install(tmp_path, "opt")
    harness.run("dpkg-deb", "--extract", package("zabd"), tmp_path)
    for program in "bin/zabd", "bin/zabctl":
        notes = harness.run("readelf", "--notes", tmp_path / "opt" / top() / program, tmp_path / "usr" / program)
        ours, packaged = re.findall(r"Build ID: (\w+)", notes)
        assert ours == packaged


def test_each_library_has_its_licence(tmp_path: pathlib.Path) -> None:
    install(tmp_path, "opt")
    folder = tmp_path / "opt" / top()
    notices = folder / "share/doc/zabd/libraries"
    listed = dict(re.findall(r"^(lib/\S+) (\S+) \S+=\S+$", (notices / "README").read_text(), re.MULTILINE))
    bundled = {str(file.relative_to(folder)) for file in folder.glob("lib/**/*") if file.is_file()}
    assert bundled == {*listed, "lib/libzabd-glibc-compat.so"}
    for name in listed.values():
        for licence in re.findall(r"common-licenses/[-.\w]*\w", (notices / f"{name}.copyright").read_text()):
            assert (notices / licence).is_file()


def test_the_same_package_gives_the_same_archive(tmp_path: pathlib.Path) -> None:
    printed = harness.run(SCRIPT, "--output", tmp_path, package("zabd"), umask=0o077)
    assert printed == f"tarball: {tmp_path / tarball().name} needs glibc 2.34 or later\n"
    assert filecmp.cmp(tarball(), tmp_path / tarball().name, shallow=False)


def test_the_script_says_if_a_program_needs_a_later_glibc(tmp_path: pathlib.Path) -> None:
    harness.run("dpkg-deb", "--raw-extract", package("zabd"), tmp_path / "content")
    harness.run("g++", "-xc++", "-", "-o", tmp_path / "content/usr/bin/zabd",
                input="#include <stdlib.h>\nint main() { return arc4random_uniform(1); }")
    harness.run("dpkg-deb", "-Znone", "--build", tmp_path / "content", tmp_path / "later.deb")
    printed = harness.run(SCRIPT, tmp_path / "later.deb")
    assert "glibc 2.34 is too old for zabd (2.36)." in printed
    assert printed.endswith("needs glibc 2.36 or later\n")


def test_the_script_refuses_another_package(tmp_path: pathlib.Path) -> None:
    done = subprocess.run([SCRIPT, "--output", tmp_path, package("libzabd-dev")], capture_output=True, text=True)
    assert done.returncode == 1 and "not zabd" in done.stderr
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("program", ["zabd", "zabctl"])
def test_exceptions_are_caught(system: System, program: str) -> None:
    """The parser of the command line throws."""
    done = subprocess.run(system.command(program, "--no-such-option"), capture_output=True, text=True, timeout=SECONDS)
    assert done.returncode == 2 and "--no-such-option" in done.stderr, done.stderr


def test_the_standard_library_gets_random_numbers_and_throws_in_a_thread(glibc_2_34: System) -> None:
    """zabd itself reaches arc4random() only on some processors."""
    harness.run("g++", "-xc++", "-", f"-Wl,-rpath,/opt/{top()}/lib", "-o", glibc_2_34.root / "usr/local/bin/probe",
                input="""#include <random>
                #include <stdexcept>
                #include <thread>
                int main() {
                    std::thread([] {
                        try { std::stoi("x"); } catch (std::invalid_argument&) { puts("caught"); }
                    }).join();
                    std::random_device random("arc4random");
                    return random() == random() && random() == random();
                }""")
    assert harness.run(*glibc_2_34.command("probe")) == "caught\n"


def test_mtls_with_a_key_store_that_needs_the_legacy_provider(system: System, tmp_path: pathlib.Path) -> None:
    authority, port, store = Authority(tmp_path, "ca"), harness.free_port(), tmp_path / "rc2.p12"
    openssl("pkcs12", "-export", "-legacy", "-in", authority.issue("server", [harness.HOST]).pem, "-out", store,
            "-passout", f"pass:{PASSWORD}")
    with system.server({**tls_config(port, store, authority), "ssl.keyStore.password": PASSWORD}) as server:
        config = f"tls-ca={authority.certificate}\ntls-cert={authority.issue('ann').pem}"
        assert "CN=ann" in system.zabctl(port, "whoami", config=config)
        assert_runs_from("opt", server)


def test_zabctl_trusts_the_ca_bundle_of_rhel_unless_told_otherwise(glibc_2_34: System, tmp_path: pathlib.Path) -> None:
    system, authority, port = glibc_2_34, Authority(tmp_path, "ca"), harness.free_port()
    config, other = f"tls-cert={authority.issue('ann').pem}", str(Authority(tmp_path, "other").certificate)
    with system.server(tls_config(port, authority.issue("server", [harness.HOST]).pem, authority)):
        assert "certificate" in system.zabctl(port, "whoami", config=config, succeeds=False)
        system.add("etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", authority.certificate)
        assert "CN=ann" in system.zabctl(port, "whoami", config=config)
        assert "certificate" in system.zabctl(port, "whoami", config=config, succeeds=False, SSL_CERT_FILE=other)
        assert "certificate" in system.zabctl(port, "--tls-ca", other, "whoami", config=config, succeeds=False)


def test_zabctl_works_with_the_ca_store_and_openssl_cnf_of_debian_13(tmp_path: pathlib.Path) -> None:
    authority, port = Authority(tmp_path, "ca"), harness.free_port()
    with DebianTree(copy_of=base_of("trixie")) as tree:
        tree.install("openssl")
        system = System(tree.root, tmp_path)
        system.add("etc/ssl/certs/ca-certificates.crt", authority.certificate)
        with system.server(tls_config(port, authority.issue("server", [harness.HOST]).pem, authority)):
            assert "CN=ann" in system.zabctl(port, "whoami", config=f"tls-cert={authority.issue('ann').pem}")


def test_digest_md5(system: System, tmp_path: pathlib.Path) -> None:
    with system.server(jaas_config(tmp_path, DIGEST_USERS)) as server:
        assert re.search(r"sasl\W+ann", system.zabctl(server.port, "whoami", config=DIGEST_LOGIN))
        system.zabctl(server.port, "whoami", config="sasl-user=ann\nsasl-password=wrong", succeeds=False)
        assert_runs_from("opt", server)


def test_kerberos_with_the_systems_krb5_conf(system: System, tmp_path: pathlib.Path) -> None:
    (system.root / "var/tmp").mkdir(parents=True, exist_ok=True)        # for the replay cache
    with Realm(tmp_path) as realm:
        system.add("etc/krb5.conf", realm.config)
        config = f"sasl-user=ann\nkeytab={realm.keytab('ann')}\nserver-principal=zookeeper/localhost"
        with system.server(jaas_config(tmp_path, realm.section("Server", "zookeeper/localhost"))) as server:
            assert re.search(r"sasl\W+ann", system.zabctl(server.port, "whoami", config=config))
            assert_runs_from("opt", server)


def test_a_child_program_inherits_no_path_of_the_archive(system: System, tmp_path: pathlib.Path) -> None:
    with system.server(jaas_config(tmp_path, DIGEST_USERS)) as server:
        variables = system.zabctl(server.port, "lock", "/job", "--", "sh", "-c", "export", config=DIGEST_LOGIN)
    assert "ZABD_LOCK_TOKEN" in variables and f"/opt/{top()}" not in variables


def test_the_shell_finds_the_systems_terminfo(system: System) -> None:
    def printed(terminal: str) -> str:
        ours, theirs = pty.openpty()
        with open(ours, "wb", buffering=0) as keyboard, open(theirs, "wb") as screen:
            keyboard.write(b"quit\n")
            return subprocess.run(system.command("zabctl", "--server", server.address, TERM=terminal), stdin=screen,
                                  stdout=screen, stderr=subprocess.PIPE, text=True, check=True, timeout=SECONDS).stderr

    with system.server() as server:
        assert "dumb terminal" in printed("no-such-terminal")
        assert "dumb terminal" not in printed("xterm")


def test_a_hot_restart_follows_the_link_and_keeps_the_connection(system: System) -> None:
    with system.server(PATIENT) as server, contextlib.ExitStack() as stack:
        client = KazooClient(server.address, timeout=SECONDS)
        stack.callback(client.close)
        stack.callback(client.stop)
        client.start(SECONDS)
        client.create("/mine", b"kept", ephemeral=True)
        changes: list[str] = []
        client.add_listener(changes.append)

        install(system.root, "srv/next version")
        old, server.process = server.process, begin_by_signal(server)
        stack.callback(old.kill)
        assert old.wait(SECONDS) == 0
        server.await_in_log("took over clients=1")
        shutil.rmtree(system.root / "opt")

        assert_runs_from("srv/next version", server)
        assert client.get("/mine")[0] == b"kept" and changes == []
        assert system.zabctl(server.port, "get", "/mine").strip() == "kept"


def test_its_unit_runs_and_upgrades_under_the_systemd_of_debian_13() -> None:
    with DebianTree(copy_of=base_of("trixie")) as tree, tree.booted() as machine:
        def program() -> str:
            return machine.run("readlink /proc/$(systemctl show -P MainPID zabd)/exe", check=False).strip()

        shutil.copy(tarball(), tree.root / "root")
        machine.run(f"""set -e; cd /root
            {block("install.md#the-tarball", having="tar ")}
            cd /opt/{top()}
            ln -s "$PWD"/bin/* /usr/local/bin
            systemd-sysusers --inline 'u zabd'
            install -D share/zabd/zoo.cfg /etc/zabd/zoo.cfg
            cp share/zabd/zabd.service /etc/systemd/system
            systemctl enable --now zabd
            zabctl create /hello world""")
        assert program() == f"/opt/{top()}/bin/zabd"

        install(tree.root, "srv")
        machine.run("systemctl kill --kill-whom=main --signal=USR2 zabd")
        eventually(lambda: program() == f"/srv/{top()}/bin/zabd", lambda: machine.run("journalctl --unit zabd"))
        assert machine.run("zabctl get /hello; systemctl show -P NRestarts zabd").split() == ["world", "0"]
