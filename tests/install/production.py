"""Machines on which an operator follows docs/production.md. Commands and files are taken from the manual's pages.

    with site(directory, package("zabd")) as machines:
        machines.follow_guide()
        machines[1].type(block("backup.md#verify"))
"""

import contextlib
import pathlib
import re
import shlex
import shutil
from collections.abc import Iterator, Mapping

from kazoo.client import KazooClient

import containers
import harness
from debian_tree import ENVIRONMENT, CommandFailed, DebianTree, Machine, tarball
from manual import block
from waiting import SECONDS, eventually

CONFIGURATION = "/etc/zabd/zoo.cfg"
DATA = "/var/lib/zabd"
ARCHIVE = "/mnt/archive/zk"
FIRST = (1, 2, 3)
ON_THE_VOLUME = {"crypt+s3://bucket/zk": ARCHIVE}


def host(number: int) -> str:
    return f"zk{number}.example.org"


def keeping_promises(commands: str, printed: str) -> str:
    for promised in re.findall(r"# prints: (.*)", commands):
        assert promised in printed, printed
    return printed


class Member:
    def __init__(self, number: int, machine: Machine) -> None:
        self.number = number
        self.machine = machine

    def type(self, commands: str, answer: str = "") -> str:
        """In root's shell. Every command must succeed, and print what a comment `# prints:` promises."""
        token = "export ZABD_TOKEN=$(cat /etc/zabd/operator-token 2>/dev/null)"
        printed = self.machine.run(f"cd; {token}; bash -eo pipefail -c {shlex.quote(commands)} <<<'{answer}'",
                                   timeout=5 * SECONDS)
        return keeping_promises(commands, printed)

    def type_until_it_works(self, commands: str) -> None:
        failures = []

        def works() -> bool:
            try:
                self.type(commands)
            except CommandFailed as failure:
                failures.append(failure)
                return False
            return True

        eventually(works, lambda: failures[-1])

    def file(self, path: str) -> pathlib.Path:
        return self.machine.tree.root / path.lstrip("/")

    def give(self, name: str, file: pathlib.Path) -> None:
        shutil.copy(file, self.file(f"/root/{name}"))

    def list_members(self, lines: list[str]) -> None:
        others = [line for line in self.file(CONFIGURATION).read_text().splitlines() if not line.startswith("server.")]
        self.file(CONFIGURATION).write_text("\n".join([*others, *lines, ""]))

    def empty(self) -> None:
        self.type(f"find {DATA} -mindepth 1 ! -name myid -delete")

    def log(self) -> str:
        return self.machine.run("journalctl --sync; journalctl --unit zabd --output cat")

    def await_in_log(self, text: str) -> None:
        eventually(lambda: text in self.log(), self.log)

    def service(self, name: str) -> str:
        return self.type(f"systemctl show --property {name} --value zabd").strip()


class Site:
    """`members` are the machines that should serve. `home` is the operator's directory on their own machine."""

    def __init__(self, machines: dict[int, Member], home: pathlib.Path, download: pathlib.Path) -> None:
        self.machines = machines
        self.members = [machines[number] for number in FIRST]
        self.home = home
        self.download = pathlib.Path(shutil.copy(download, home))
        self.typed: list[str] = []      # the guide's lines, once for each machine that they concern
        harness.run("tar", "--strip-components=1", "-xf", tarball(), cwd=home)

    def __getitem__(self, number: int) -> Member:
        return self.machines[number]

    def each(self, commands: str) -> list[str]:
        return [member.type(commands) for member in self.members]

    def type(self, commands: str) -> str:
        """On the operator's own machine. scp and ssh enter the members directly."""
        processes = " ".join(f"[root@{host(n)}]={member.machine.process}" for n, member in self.machines.items())
        tools = (f"PATH=$PWD/bin:$PATH; declare -A process=({processes})\n"
                 'scp() { to=${!#}; cp "${@:1:$#-1}" "/proc/${process[${to%:}]}/root/root"; }\n'
                 'ssh() { nsenter --target "${process[$1]}" -m -u -i -n -p -r --wdns=/root "${@:2}"; }\n')
        commands = commands.replace("zabd_*.deb", self.download.name)
        for line in commands.splitlines():
            self.typed += [line] * (len(self.members) if line.startswith("for ") else 1)
        tools += f"mount --bind {self[1].file('/etc/hosts')} /etc/hosts\n"
        printed = harness.run("unshare", "--mount", *ENVIRONMENT, "bash", "-ec", tools + commands, cwd=self.home)
        return keeping_promises(commands, printed)

    def write_bundles(self, values: Mapping[str, str] = ON_THE_VOLUME) -> None:
        self.type(block("production.md#2-write-the-bundles", values))
        for member in self.machines.values():
            member.give("app.pem", self.home / "zabd-ensemble/app/client.pem")

    def join(self, member: Member) -> str:
        commands = block("production.md#3-join", {host(1): host(member.number)}, having=self.download.suffix)
        self.typed += commands.splitlines()
        return member.type(commands)

    def follow_guide(self, values: Mapping[str, str] = ON_THE_VOLUME) -> list[str]:
        """Steps 2 and 3. Returns what the joins printed."""
        self.write_bundles(values)
        return [self.join(member) for member in self.members]

    def await_all(self) -> None:
        self.members[0].type_until_it_works(f"zabctl status   # prints: all {len(self.members)} servers serve")

    def start(self) -> None:
        self.each("systemctl start zabd")
        self.await_all()

    def stop(self) -> None:
        self.each("systemctl stop zabd")

    def leader(self) -> Member:
        return eventually(lambda: next((member for member in self.members
                                        if "Mode: leader" in member.type(f"zabd --status {CONFIGURATION} || :")), None))

    def roll(self, commands: str = "") -> None:
        """A rolling restart, with these commands before each."""
        leader = self.leader()
        for member in sorted(self.members, key=lambda member: member is leader):
            member.type(f"{commands}\nsystemctl restart zabd")
            self.await_all()


@contextlib.contextmanager
def site(directory: pathlib.Path, *downloads: pathlib.Path, count: int = 3) -> Iterator[Site]:
    """As after step 1, for an operator who has the first package or archive. This thread enters the network."""
    numbers = range(1, count + 1)
    (directory / "volume").mkdir()
    with contextlib.ExitStack() as stack:
        model = stack.enter_context(DebianTree())
        model.install("curl", "logrotate", "openssl", "rclone")
        model.fetch(*(file for file in downloads if file.suffix == ".deb"))
        model.write("etc/apt/apt.conf.d/unattended", "APT::Get::Assume-Yes true;\nAPT::Install-Recommends false;\n")
        model.write("etc/fstab", "/srv/volume /mnt/archive none bind,nofail\n")
        model.write("etc/hosts",
                    "127.0.0.1 localhost\n" + "".join(f"{containers.SUBNET}.{n} {host(n)}\n" for n in numbers))
        stack.enter_context(containers.network())
        machines = {}
        for number in numbers:
            tree = stack.enter_context(DebianTree(copy_of=model.root))
            machine = stack.enter_context(tree.booted(f"--bind={directory / 'volume'}:/srv/volume"))
            containers.connect(int(machine.process), number)
            member = machines[number] = Member(number, machine)
            # The next free uid differs between the machines.
            member.type(f"for n in $(seq {number}); do useradd --system --uid $((99 + n)) other$n; done")
        yield Site(machines, directory, downloads[0])


def as_app(member: Member) -> str:
    return f"zabctl --config /dev/null --server {host(member.number)}:2281 --tls-ca /etc/zabd/ca.pem --tls-cert app.pem"


def check_service(site: Site) -> None:
    """Each member has the application's data, and takes its writes."""
    site.await_all()
    for member in site.members:
        assert member.type(f"{as_app(member)} get /app/kept").strip() == "precious"
        member.type(f"{as_app(member)} set /app {member.number}")


@contextlib.contextmanager
def lasting_session(site: Site) -> Iterator[None]:
    """The application's session must outlive the block."""
    pem = str(site[1].file("/root/app.pem"))
    hosts = ",".join(f"{containers.SUBNET}.{number}:2281" for number in FIRST)
    client = KazooClient(hosts, timeout=40, use_ssl=True, certfile=pem, keyfile=pem,
                         ca=str(site[1].file("/etc/zabd/ca.pem")),
                         connection_retry={"max_tries": -1, "max_delay": 0.5},
                         command_retry={"max_tries": -1, "max_delay": 0.5, "deadline": SECONDS})
    client.start(SECONDS)
    try:
        client.create("/app/alive", ephemeral=True)
        yield
        assert client.retry(client.exists, "/app/alive").ephemeralOwner == client.client_id[0]
    finally:
        client.stop()
        client.close()
