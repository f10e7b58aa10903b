"""Minimal Debian 12 systems in folders: to install packages in, to run commands in, and to boot.

    with DebianTree() as tree:
        tree.install(package("zabd"))       # just built; and what it depends on
        tree.run("zabd --version")
        with tree.booted() as machine:                          # by its own systemd
            machine.run("systemctl is-active zabd")

Commands run without a network but loopback, unless they install something. Needs root, mmdebstrap and systemd-nspawn.
The first tree of a process takes half a minute, each further one a second or two: it is a copy. To try tests again and
again, keep the first one: ZABD_DEBIAN_TREE=/var/tmp/base is made if it does not exist.
ZABD_DEBS=build/packages takes the packages and the .tar.gz from there instead of building them.
"""

import atexit
import contextlib
import functools
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from types import TracebackType

from waiting import SECONDS, eventually

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
RELEASE = "bookworm"
BOOT_SECONDS = 2 * SECONDS
ENVIRONMENT = ["env", "-i", "HOME=/root", "LANG=C.UTF-8", "DEBIAN_FRONTEND=noninteractive",
               "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]
NSPAWN = ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit"]
ARCHIVES = "/var/cache/apt/archives"


class CommandFailed(Exception):
    """The text has the command, its exit code and all that it printed."""


def _run(command: list[str], timeout: float, check: bool = True) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
                          timeout=timeout)
    if check and done.returncode != 0:
        raise CommandFailed(f"{shlex.join(command)}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def _shell(line: str) -> list[str]:
    """Its errors with its output: what systemd-nspawn itself has to say is not part of that."""
    return [*ENVIRONMENT, "bash", "-c", f"exec 2>&1\n{line}"]


@functools.cache
def _workplace() -> pathlib.Path:
    """Where the trees of this process are, and the packages that they have in common. Removed at the end."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="zabd-trees-", dir="/var/tmp"))
    atexit.register(folder.rmdir)
    _run(["mount", "-t", "tmpfs", "-o", "mode=700", "trees", str(folder)], timeout=SECONDS)  # a disk takes minutes more
    atexit.register(_run, ["umount", "--lazy", str(folder)], timeout=SECONDS)
    (folder / "archives" / "partial").mkdir(parents=True)
    return folder


@functools.cache
def base_of(release: str) -> pathlib.Path:
    """Debian's smallest system that has apt and boots. Never changed, only copied."""
    kept = os.environ.get("ZABD_DEBIAN_TREE")
    base = pathlib.Path(kept) if kept else _workplace() / "base"
    if release != RELEASE:
        base = base.with_name(f"{base.name}-{release}")
    if not base.exists():
        unfinished = base.with_name(base.name + ".unfinished")
        # With the lists of packages, so that nothing has to update them.
        _run(["mmdebstrap", "--variant=apt", "--include=init", "--skip=cleanup/apt/lists", release, str(unfinished)],
             timeout=600)
        unfinished.rename(base)
    return base


@functools.cache
def packages(*options: str) -> dict[str, pathlib.Path]:
    """The .deb files of this repository by the names of their packages, built once. `options`: of scripts/package."""
    if not options and "ZABD_DEBS" in os.environ:
        folder = pathlib.Path(os.environ["ZABD_DEBS"]).resolve()
    else:
        folder = pathlib.Path(tempfile.mkdtemp(prefix="packages-", dir=_workplace()))
        _run(["env", "DPKG_DEB_COMPRESSOR_LEVEL=1", str(REPOSITORY / "scripts/package"), "--quick", *options,
              "--output", str(folder)], timeout=7200)
    return {deb.name.split("_")[0]: deb for deb in folder.glob("*.deb")}


def package(name: str) -> pathlib.Path:
    return packages()[name]


def tarball() -> pathlib.Path:
    """The relocatable archive that scripts/package has made from package("zabd")."""
    version = package("zabd").name.split("_")[1]
    return package("zabd").with_name(f"zabd-{version}-linux-{os.uname().machine}.tar.gz")


def make_image(output: pathlib.Path) -> pathlib.Path:
    subprocess.run([REPOSITORY / "scripts/image", "--packages", package("zabd").parent, "--output", output], check=True)
    return output


@functools.cache
def shared_image() -> pathlib.Path:
    """The output folder of scripts/image, made once."""
    return make_image(pathlib.Path(tempfile.mkdtemp(prefix="image-", dir=_workplace())))


def renumbered(deb: pathlib.Path, version: str) -> pathlib.Path:
    """The same package as another version, to upgrade to."""
    content = pathlib.Path(tempfile.mkdtemp(prefix="deb-", dir=_workplace()))
    _run(["dpkg-deb", "--raw-extract", str(deb), str(content)], timeout=SECONDS)
    control = content / "DEBIAN/control"
    control.write_text(re.sub("^Version: .*", f"Version: {version}", control.read_text(), flags=re.MULTILINE))
    other = content.with_suffix(".deb")
    _run(["dpkg-deb", "--root-owner-group", "-Znone", "--build", str(content), str(other)], timeout=SECONDS)
    return other


class DebianTree:
    """A system of its own. `root` is its folder: files may be read and written there at any time. `options` are further
    ones of systemd-nspawn, for commands, not for a boot."""

    def __init__(self, *options: str, copy_of: pathlib.Path | None = None) -> None:
        self._options = options
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="tree-", dir=_workplace()))
        _run(["cp", "--archive", "--reflink=auto", f"{copy_of or base_of(RELEASE)}/.", str(self.root)], timeout=600)

    def run(self, command: str, timeout: float = SECONDS, check: bool = True) -> str:
        """What a line of bash prints, output and errors together. Raises CommandFailed unless it ends with 0."""
        return self._inside(["--private-network"], command, timeout, check)

    def install(self, *packages: str | os.PathLike[str], options: str = "") -> str:
        """Installs names from Debian's archive, and .deb files with what they depend on from there."""
        return self._apt(f"install {options}", *packages)

    def add_architecture(self, architecture: str) -> None:
        """So that packages of another one can be installed."""
        self._inside(["--resolv-conf=copy-host"], f"dpkg --add-architecture {architecture} && apt-get update", 600)

    def fetch(self, *packages: str | os.PathLike[str]) -> None:
        """Gets what these packages depend on, so that a machine without a network can install them."""
        for one in packages:        # of several versions in one call, apt would look only at the newest
            self._apt("install --download-only", one)

    def write(self, path: str, text: str) -> None:
        """A file of the tree; `path` without a slash at its begin."""
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def booted(self, *options: str) -> "Machine":
        return Machine(self, *options)

    def place(self, *packages: str | os.PathLike[str]) -> str:
        """Copies .deb files into the tree. Returns the arguments for its apt-get."""
        words = []
        for package in packages:
            if str(package).endswith(".deb"):
                folder = self.root / "var/cache/packages"
                folder.mkdir(exist_ok=True)
                shutil.copy(package, folder)
                words.append(f"/var/cache/packages/{pathlib.Path(package).name}")
            else:
                words.append(str(package))
        return shlex.join(words)

    def remove(self) -> None:
        shutil.rmtree(self.root, ignore_errors=True)

    def _apt(self, action: str, *packages: str | os.PathLike[str]) -> str:
        command = f"apt-get --quiet --yes --no-install-recommends --allow-downgrades {action} {self.place(*packages)}"
        return self._inside(["--resolv-conf=copy-host"], command, timeout=600)

    def _inside(self, options: list[str], command: str, timeout: float, check: bool = True) -> str:
        return _run([*NSPAWN, "--pipe", "--as-pid2", f"--directory={self.root}", *shared_archives(), *self._options,
                     *options, *_shell(command)], timeout, check)

    def __enter__(self) -> "DebianTree":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.remove()


def shared_archives() -> list[str]:
    """Each package is downloaded once, whichever trees install it."""
    return [f"--bind={_workplace() / 'archives'}:{ARCHIVES}"]


def _new_control_groups(name: str) -> list[pathlib.Path]:
    """Below those of this process, in the hierarchies by which systemd tracks processes. Machines that shared them
    would take each other's services for their own."""
    own = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    parents = [pathlib.Path(f"/sys/fs/cgroup/{mount}{own[hierarchy]}")
               for mount, hierarchy in (("", ""), ("unified", ""), ("systemd", "name=systemd")) if hierarchy in own]
    groups = [parent / f"zabd-{name}" for parent in parents if os.access(parent / "cgroup.procs", os.W_OK)]
    for group in groups:
        group.mkdir()
    return groups


class Machine:
    """A tree that its systemd has booted, with loopback as its only network. `with` shuts it down."""

    def __init__(self, tree: DebianTree, *options: str) -> None:
        self.tree = tree
        self._groups = _new_control_groups(tree.root.name)
        enter = "".join(f"echo $$ >{shlex.quote(str(group))}/cgroup.procs; " for group in self._groups)
        with _notify_socket() as notified:
            environment = {**os.environ, "NOTIFY_SOCKET": notified.getsockname()}
            self._log = open(tree.root.with_suffix(".console"), "w+b")
            self._process = subprocess.Popen(
                ["sh", "-ec", f'{enter}exec "$@"', "sh",
                 *NSPAWN, "--boot", "--notify-ready=yes", "--private-network", "--console=pipe",
                 f"--directory={tree.root}", *shared_archives(), *options],
                stdin=subprocess.DEVNULL, stdout=self._log, stderr=subprocess.STDOUT, env=environment)
            try:
                self._leader = self._await_boot(notified)
            except BaseException:
                self.shut_down()
                raise

    @property
    def process(self) -> str:
        """The id of its systemd, for those outside."""
        return self._leader

    def run(self, command: str, timeout: float = SECONDS, check: bool = True) -> str:
        """Like DebianTree.run(), in the running machine."""
        return _run(["nsenter", f"--target={self._leader}", "--mount", "--uts", "--ipc", "--net", "--pid", "--root",
                     "--wd", *_shell(command)], timeout, check)

    def install(self, *packages: str | os.PathLike[str], options: str = "") -> str:
        """Like DebianTree.install(), of what was fetched before: this machine has no network."""
        return self.run("apt-get --quiet --yes --no-install-recommends --allow-downgrades "
                        f"install {options} {self.tree.place(*packages)}", timeout=300)

    def await_true(self, condition: str, timeout: float = SECONDS) -> None:
        """Until a line of bash ends with 0."""
        line = f"{{ {condition}; }} >/dev/null 2>&1 || echo not yet"
        eventually(lambda: "not yet" not in self.run(line), lambda: condition, timeout)

    def console(self) -> str:
        """What the boot printed."""
        self._log.seek(0)
        return self._log.read().decode(errors="replace")

    def shut_down(self) -> None:
        if self._process.poll() is None:
            self._process.send_signal(signal.SIGTERM)       # systemd-nspawn then asks for an orderly end
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(SECONDS)
            self._process.kill()
            self._process.wait()
        self._log.close()
        for group in self._groups:
            for folder, _, _ in os.walk(group, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(folder)

    def _await_boot(self, notified: socket.socket) -> str:
        """The process id of the machine's systemd, as soon as that has started all services."""
        leader = ""
        while True:
            try:
                message = notified.recv(4096).decode()
            except TimeoutError:
                raise CommandFailed(f"no boot within {BOOT_SECONDS} s:\n{self.console()}") from None
            fields = dict(line.split("=", 1) for line in message.splitlines() if "=" in line)
            leader = fields.get("X_NSPAWN_LEADER_PID", leader)
            if fields.get("READY") == "1":
                return leader

    def __enter__(self) -> "Machine":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self.shut_down()


@contextlib.contextmanager
def _notify_socket() -> Iterator[socket.socket]:
    folder = pathlib.Path(tempfile.mkdtemp(prefix="notify-", dir=_workplace()))
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notified:
        notified.settimeout(BOOT_SECONDS)
        notified.bind(str(folder / "socket"))
        yield notified
