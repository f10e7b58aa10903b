"""Containers as a runtime makes them from an OCI image, each with a network of its own.

    with network():                                                 # this thread is in it
        with Container(bundle, environment={"ZOO_MY_ID": "1"}) as container:
            connect_to(container.address, 2181)

Docker needs a daemon, so bubblewrap isolates them. Needs root.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from types import TracebackType

import namespaces
from waiting import SECONDS, eventually

SUBNET = "10.98.0"
BRIDGE = f"{SUBNET}.254"            # this machine
CAPABILITIES = ("CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FOWNER", "CAP_SETGID", "CAP_SETUID")      # some of Docker's


class ContainerFailed(Exception):
    """The text ends with what the container printed."""


@contextlib.contextmanager
def network() -> Iterator[None]:
    """A network with a bridge to which each container is connected, for this thread and what it starts meanwhile."""
    with namespaces.namespace():
        namespaces.ip("link", "add", "bridge", "type", "bridge")
        namespaces.ip("address", "add", f"{BRIDGE}/24", "dev", "bridge")
        namespaces.ip("link", "set", "bridge", "up")
        yield


def connect(process: int, number: int) -> None:
    """Gives the network of that process a link to the bridge, and the address that ends with `number`."""
    ours = f"port{number}"
    namespaces.ip("link", "add", ours, "type", "veth", "peer", "name", "eth0", "netns", process)
    namespaces.ip("link", "set", ours, "master", "bridge", "up")
    inside = ["nsenter", f"--target={process}", "--net", "ip"]
    subprocess.run([*inside, "address", "add", f"{SUBNET}.{number}/24", "dev", "eth0"], check=True)
    subprocess.run([*inside, "link", "set", "eth0", "up"], check=True)


class Container:
    """To be made inside network(); `with` starts it and removes it.

    bundle        what umoci has unpacked from the image
    number        the last part of its address, which is free again when it ends
    environment   in addition to the image's
    files         files and folders of this machine by the paths that they have inside; the image's other volumes are
                  empty folders
    names         addresses by further host names; resolve() adds others later
    name_server   is asked for all others; there is none unless the test has one
    command       in place of the image's
    user          0: the image's; others have no capability
    """

    def __init__(self, bundle: pathlib.Path, number: int = 1, environment: Mapping[str, str] | None = None,
                 files: Mapping[str, pathlib.Path] | None = None, names: Mapping[str, str] | None = None,
                 name_server: str = "127.0.0.1", command: Sequence[str] = (), user: int = 0,
                 read_only: bool = False) -> None:
        self.address = f"{SUBNET}.{number}"
        self.pid = 0                    # of the container's process 1, seen from here
        self._number = number
        self._folder = pathlib.Path(tempfile.mkdtemp(prefix="container-", dir="/var/tmp"))
        self._log = self._folder / "log"
        self._process: subprocess.Popen[bytes] | None = None
        self.root = self._folder / "rootfs"
        subprocess.run(["cp", "--archive", "--reflink=auto", bundle / "rootfs", self.root], check=True)
        config = json.loads((bundle / "config.json").read_text())
        process = config["process"]
        variables = dict(variable.split("=", 1) for variable in process["env"]) | dict(environment or {})
        self._hosts = self._folder / "hosts"
        self._hosts.write_text("127.0.0.1 localhost\n")
        for name, address in {f"container{number}": self.address, **(names or {})}.items():
            self.resolve(name, address)
        resolver = self._folder / "resolv.conf"
        resolver.write_text(f"nameserver {name_server}\n")
        for name in ("hosts", "resolv.conf"):
            (self.root / "etc" / name).touch()
        binds = {"/etc/hosts": self._hosts, "/etc/resolv.conf": resolver, **(files or {})}
        for mount in config["mounts"]:
            if mount["source"] == "none" and mount["destination"] not in binds:     # a volume of the image
                volume = binds[mount["destination"]] = self._folder / mount["destination"].strip("/")
                volume.mkdir()
                os.chown(volume, 1000, 1000)
        capabilities = [] if user else [word for name in CAPABILITIES for word in ("--cap-add", name)]
        to_user = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"] if user else []
        if user:
            capabilities = ["--cap-add", "CAP_SETUID", "--cap-add", "CAP_SETGID"]       # until setpriv has run
        self._command = [
            "bwrap", "--as-pid-1", "--die-with-parent", "--unshare-pid", "--unshare-ipc", "--unshare-uts",
            "--unshare-net", "--hostname", f"container{number}", "--clearenv",
            *[word for name, value in variables.items() for word in ("--setenv", name, value)],
            "--ro-bind" if read_only else "--bind", str(self.root), "/", "--proc", "/proc", "--dev", "/dev",
            *[word for path, file in binds.items() for word in ("--bind", str(file), path)],
            "--cap-drop", "ALL", *capabilities, *to_user, process["args"][0], *(command or process["args"][1:])]

    def resolve(self, name: str, address: str) -> None:
        """Lets a host name mean this address inside, from now on."""
        others = [line for line in self._hosts.read_text().splitlines(keepends=True) if line.split()[1] != name]
        self._hosts.write_text("".join([*others, f"{address} {name}\n"]))

    def log(self) -> str:
        return self._log.read_text(errors="replace")

    def await_in_log(self, text: str, timeout: float = SECONDS) -> None:
        eventually(lambda: text in self.log() or not self.running(), lambda: f"no '{text}' in:\n{self.log()}", timeout)
        if text not in self.log():
            raise ContainerFailed(f"it has ended without '{text}':\n{self.log()}")

    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def run(self, command: str) -> str:
        """What a line of bash prints inside; fails unless it ends with 0."""
        done = subprocess.run(
            ["nsenter", f"--target={self.pid}", "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd",
             "env", "-i", *self._variables(), "bash", "-c", command], capture_output=True, text=True, timeout=SECONDS)
        if done.returncode != 0:
            raise ContainerFailed(f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}\n{self.log()}")
        return done.stdout

    def stop(self, timeout: float = SECONDS) -> int:
        """Sends SIGTERM to the process 1 and returns its exit code."""
        assert self._process is not None
        os.kill(self.pid, signal.SIGTERM)
        return self._process.wait(timeout)

    def wait(self, timeout: float = SECONDS) -> int:
        """The exit code of a command that ends by itself."""
        assert self._process is not None
        return self._process.wait(timeout)

    def start(self) -> None:
        """Creates the namespaces, connects the network, then lets the command begin."""
        self.pid = 0
        created, tell_created = os.pipe()
        may_begin, let_begin = os.pipe()
        options = ["--info-fd", str(tell_created), "--block-fd", str(may_begin)]
        with open(self._log, "ab") as log:
            self._process = subprocess.Popen(
                [self._command[0], *options, *self._command[1:]], stdin=subprocess.DEVNULL, stdout=log,
                stderr=subprocess.STDOUT, pass_fds=(tell_created, may_begin))
        os.close(tell_created)
        os.close(may_begin)
        with open(created) as information, open(let_begin, "w") as begin:
            self.pid = json.load(information)["child-pid"]
            connect(self.pid, self._number)
            begin.write("go")

    def _variables(self) -> list[str]:
        return pathlib.Path(f"/proc/{self.pid}/environ").read_text().strip("\0").split("\0")

    def __enter__(self) -> "Container":
        try:
            self.start()
        except BaseException:
            self._remove()
            raise
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None,
                 trace: TracebackType | None) -> None:
        self._remove()

    def _remove(self) -> None:
        if self._process is not None and self.running():
            # Process 1 takes all others with it. It outlives bubblewrap once it has changed its user.
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid or self._process.pid, signal.SIGKILL)
            self._process.wait(SECONDS)
        # The kernel removes the link only a little later, when the next container may have asked for its name.
        subprocess.run(["ip", "link", "delete", f"port{self._number}"], capture_output=True, check=False)
        shutil.rmtree(self._folder, ignore_errors=True)
