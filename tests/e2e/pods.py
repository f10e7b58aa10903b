"""Pods as a Kubernetes node runs them, with real processes: from a pod's manifest its network, files, variables, probes
and restarts. There is no container image: the root is made of this machine's /usr and the image's scripts.
Each container has a PID namespace, so its command is process 1 and nothing outlives it.

    with cluster(directory) as network:                 # in a network of this thread's own
        pod = Pod(network, manifest, volumes={"data": directory / "data-0"})
        pod.start()
        network.names["zabd-0.zabd-members.default.svc.cluster.local"] = [pod.address]
        ...
        pod.delete()

Each pod has an address that no pod had before. Packets to an address that is gone are dropped without an answer, and
the name server's clients see a changed name only after some seconds, as in a cluster.
"""

import contextlib
import http.client
import ipaddress
import itertools
import math
import os
import pathlib
import re
import shutil
import signal
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import yaml  # type: ignore[import]

import harness
import namespaces
import timings
import wire
from histories import KEYS, Load, read_all
from waiting import SECONDS, eventually
from wire import Op

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
IMAGE = REPOSITORY / "deploy" / "container"
MANIFESTS = REPOSITORY / "deploy" / "kubernetes" / "zabd.yaml"
DRILL = pathlib.Path("/usr/bin/drill")
GATEWAY = "169.254.1.1"
NAME_SERVER = "10.96.0.10"
CLUSTER_IP = "10.96.0.1"    # of all services that have one. Nothing answers there
UNUSED_ADDRESSES = "10.244.0.0/16"
RESTART_SECONDS = 1         # between two starts of a container; a kubelet waits longer each time
PAUSE_SECONDS = 8           # without an answer to any client: more than a restart of all, less than waiting for DNS
PATIENCE_SECONDS = 10       # for what may never come: longer than a stall of the machine
RESOLV_CONF = """\
search {namespace}.svc.cluster.local svc.cluster.local cluster.local
nameserver {name_server}
options ndots:5
"""

# $1: the new root. $2: the pod's own files in /etc. $3: the programs of the image. Then pairs of a folder and its
# place, and behind "--" the user, the group, the fsGroup and the command.
CONTAINER = """
set -e
root=$1 etc=$2 programs=$3
shift 3
mount -t tmpfs container "$root"
mkdir "$root"/usr "$root"/etc "$root"/proc "$root"/dev "$root"/conf "$root"/logs
for name in bin sbin lib lib64; do ln -s "usr/$name" "$root/$name"; done
cp "$programs/docker-entrypoint.sh" "$root"
for name in usr etc dev; do mount --rbind "/$name" "$root/$name"; done
mount -t proc proc "$root/proc"
mount --bind "$programs" "$root/usr/local/bin"
mount --bind /dev/null "$root/usr/bin/drill"        # not every image has it
for name in hosts resolv.conf; do mount --bind "$etc/$name" "$root/etc/$name"; done
for name in usr etc; do mount -o remount,bind,ro "$root/$name"; done
while [ "$1" != -- ]; do
    mkdir -p "$root$2"
    mount --bind "$1" "$root$2"
    shift 2
done
mount -o remount,ro "$root"
user=$2 group=$3 volume_group=$4
shift 4
exec chroot "$root" setpriv --reuid "$user" --regid "$group" --groups "$volume_group" \
    --bounding-set=-all --no-new-privs "$@"
"""


Manifests = dict[tuple[str, str], dict[str, Any]]


def manifests(text: str | None = None) -> Manifests:
    """By kind and name. Without a text, the plain manifests."""
    documents = [document for document in yaml.safe_load_all(text or MANIFESTS.read_text()) if document]
    return {(document["kind"], document["metadata"]["name"]): document for document in documents}


def mount_secret(folder: pathlib.Path, files: Mapping[str, bytes], mode: int, group: int) -> pathlib.Path:
    folder.mkdir(parents=True)
    for name, content in files.items():
        (folder / name).write_bytes(content)
        shutil.chown(folder / name, group=group)
        (folder / name).chmod(mode)
    return folder


def records_of(service: dict[str, Any]) -> list[str]:
    """Of a Service that is not headless."""
    spec = service["spec"]
    return [f"{spec['externalName']}." if spec.get("type") == "ExternalName" else CLUSTER_IP]


class Names:
    """A name server for A and CNAME records. Answers, also that there is no such name, are kept for `cache_seconds`.
    A record that ends with a dot is an alias for a name without an address."""

    def __init__(self, cache_seconds: float) -> None:
        self.records: dict[str, list[str]] = {}
        self._cache_seconds = cache_seconds
        self._cache: dict[str, tuple[float, list[str]]] = {}
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind((NAME_SERVER, 53))
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def close(self) -> None:
        self._socket.sendto(b"", (NAME_SERVER, 53))
        self._thread.join()
        self._socket.close()

    def _serve(self) -> None:
        question, client = self._socket.recvfrom(512)
        while question:
            with contextlib.suppress(OSError):      # the pod that asked is gone
                self._socket.sendto(self._answer(question), client)
            question, client = self._socket.recvfrom(512)

    def _answer(self, question: bytes) -> bytes:
        labels, at = [], 12
        while length := question[at]:
            labels.append(question[at + 1:at + 1 + length].decode())
            at += 1 + length
        kind = struct.unpack_from(">H", question, at + 1)[0]
        records = self._look_up(".".join(labels).lower())
        aliases = [b"".join(bytes([len(label)]) + label.encode() for label in record.split("."))
                   for record in records if record.endswith(".")]
        addresses = [socket.inet_aton(record) for record in records if not record.endswith(".")]
        wanted = {1: addresses, 5: aliases}.get(kind, [])
        flags = 0x8580 if addresses or wanted else 0x8583       # 3: no such name
        answer = question[:2] + struct.pack(">HHHHH", flags, 1, len(wanted), 0, 0) + question[12:at + 5]
        for data in wanted:
            answer += struct.pack(">HHHIH", 0xc00c, kind, 1, int(self._cache_seconds), len(data)) + data
        return answer

    def _look_up(self, name: str) -> list[str]:
        now = time.monotonic()
        expires, addresses = self._cache.get(name, (0.0, []))
        if now >= expires:
            addresses = self.records.get(name, [])
            self._cache[name] = now + self._cache_seconds, addresses
        return addresses


class Network:
    """Addresses of pods, the way to them, and their names."""

    def __init__(self, directory: pathlib.Path, cache_seconds: float) -> None:
        namespaces.ip("address", "add", f"{NAME_SERVER}/32", "dev", "lo")
        namespaces.ip("route", "add", "blackhole", UNUSED_ADDRESSES)
        self._numbers = itertools.count(2)
        self._names = Names(cache_seconds)
        self.names = self._names.records
        self.directory = directory
        self.names["kubernetes.default.svc.cluster.local"] = [CLUSTER_IP]
        self.pods: list["Pod"] = []
        self.images: dict[str, pathlib.Path] = {}       # the programs of each image that can be pulled
        image = manifests()["StatefulSet", "zabd"]["spec"]["template"]["spec"]["containers"][0]["image"]
        self.add_image(image, harness.zabd_binary(), os.environ["ZABCTL_BINARY"], DRILL, *IMAGE.iterdir())

    def add_image(self, name: str, *programs: str | pathlib.Path) -> None:
        folder = self.directory / f"image-{len(self.images)}"
        folder.mkdir(parents=True)
        for file in programs:
            shutil.copy(file, folder)
        self.images[name] = folder

    def new_address(self) -> str:
        return str(ipaddress.ip_network(UNUSED_ADDRESSES)[next(self._numbers)])

    def close(self) -> None:
        for pod in self.pods:
            pod.kill()
        self._names.close()


@contextlib.contextmanager
def cluster(directory: pathlib.Path, cache_seconds: float = 5) -> Iterator[Network]:
    """`cache_seconds`: how long the name server gives the same answer."""
    with namespaces.namespace():
        network = Network(directory, cache_seconds)
        try:
            yield network
        finally:
            network.close()


class Pod:
    """One pod with one container, after its init containers. Like a kubelet, it restarts a container when it ends, and
    tells `ready`. `secrets` are those that its variables may come from."""

    def __init__(self, network: Network, manifest: dict[str, Any], volumes: dict[str, pathlib.Path],
                 secrets: Mapping[str, Mapping[str, bytes]] | None = None) -> None:
        self.name: str = manifest["metadata"]["name"]
        self.address = ""
        self.ready = False
        self.deleted = False        # no new clients
        self.gone = False           # with its processes and its address
        self.started = False        # the startup probe succeeded
        self.restarts = 0
        self.exit_code: int | None = None       # of a container that is not restarted
        self.process: subprocess.Popen[bytes] | None = None
        self._network = network
        self._manifest = manifest
        self._spec = manifest["spec"]
        self._later_containers = [*self._spec.get("initContainers", ()), self._spec["containers"][0]]
        self._container = self._later_containers.pop(0)
        self._secrets = secrets or {}
        self._directory = network.directory / f"{self.name}-{len(network.pods)}"
        self._volumes = volumes | {volume["name"]: self._directory / "volumes" / volume["name"]
                                   for volume in self._spec.get("volumes", ()) if "emptyDir" in volume}
        self._start_time = 0.0      # before which no container starts
        self._stopping = threading.Event()
        self._lock = threading.Lock()           # no container starts after `_stopping` is set
        self._watcher = threading.Thread(target=self._watch, daemon=True)
        network.pods.append(self)

    # --- life ---

    def start(self) -> None:
        self.address = self._network.new_address()
        (self._directory / "root").mkdir(parents=True)
        (self._directory / "resolv.conf").write_text(
            RESOLV_CONF.format(namespace=self._manifest["metadata"]["namespace"], name_server=NAME_SERVER))
        hostname = self._spec.get("hostname", self.name)
        (self._directory / "hosts").write_text(f"127.0.0.1 localhost\n{self.address} {hostname}\n")
        for volume in self._volumes.values():
            self._prepare(volume)
        self._open_network()
        self._run()
        self._watcher.start()

    def delete(self, grace_seconds: float | None = None) -> None:
        """As when the pod is deleted: asks the container to end, waits, and takes the address away."""
        self._stop_restarts()
        try:
            if self.process and (first := self._first_process(takes=signal.SIGTERM)):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(first, signal.SIGTERM)
                self.process.wait(grace_seconds or self._spec.get("terminationGracePeriodSeconds", 30))
        finally:
            self.kill()

    def kill(self) -> None:
        """As when the node burns down: nobody says good-bye, and packets to the address are dropped."""
        self._stop_restarts()
        if not self.address or self.gone:
            return
        with contextlib.suppress(subprocess.CalledProcessError):
            namespaces.ip("link", "delete", self._interface)
        self._kill_container()
        self._sandbox.kill()
        self._sandbox.wait()
        self.ready = False
        self.gone = True

    def break_down(self) -> None:
        """The container crashes, and does not start again before `mend`."""
        with self._lock:
            self._start_time = math.inf
            self._kill_container()

    def mend(self) -> None:
        self._start_time = 0

    def execute(self, *command: str, timeout: float = SECONDS) -> subprocess.CompletedProcess[str]:
        """As `kubectl exec`."""
        first = self._first_process()
        if not first:
            return subprocess.CompletedProcess(command, 1, "", "the container does not run")
        user, group = self._user()
        return subprocess.run(["nsenter", f"--target={first}", "--net", "--mount", "--pid", "--root", "--wd",
                               f"--setuid={user}", f"--setgid={group}", *command], env=self._environment(),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout)

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def serves(self) -> bool:
        """Now, whatever the last probe said."""
        return self.runs() and answers(self.address, 8080, "/readyz", PATIENCE_SECONDS)

    def await_log(self, text: str) -> None:
        eventually(lambda: text in self.log_text(), self.log_text)

    def log_text(self) -> str:
        file = self._directory / "log"
        return file.read_text(errors="replace") if file.exists() else ""

    def _stop_restarts(self) -> None:
        with self._lock:
            self.deleted = True
            self._stopping.set()

    def _first_process(self, takes: signal.Signals | None = None) -> int | None:
        """Process 1 of the container, once it runs the manifest's command. It ignores a signal without a handler, so
        `takes` gives it a moment to install one, as the calls between a kubelet and its runtime do."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        process, first = self.process, None

        def is_up_or_ended() -> bool:
            nonlocal first
            if not process or process.poll() is not None:
                first = None
                return True
            with contextlib.suppress(OSError, ValueError):
                first = int(pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text())
                lines = pathlib.Path(f"/proc/{first}/status").read_text().splitlines()
                status = dict(line.split(":", 1) for line in lines)
                handles = not takes or int(status["SigCgt"], 16) >> (takes - 1) & 1 or time.monotonic() > deadline
                return status["Uid"].split()[0] == self._user()[0] and bool(handles)
            return False
        eventually(is_up_or_ended, self.log_text)
        return first

    def _kill_container(self) -> None:
        if self.process:
            if first := self._first_process():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(first, signal.SIGKILL)
            self.process.wait()

    # --- as the manifest says ---

    def _run(self) -> None:
        """Starts the container, unless it is too early for that or its image cannot be pulled."""
        programs = self._network.images.get(self._container["image"])
        security = self._container["securityContext"]
        assert security["readOnlyRootFilesystem"] and security["capabilities"] == {"drop": ["ALL"]}
        mounts = [str(word) for mount in self._container["volumeMounts"]
                  for word in (self._volumes[mount["name"]], mount["mountPath"])]
        environment = self._environment()
        command = [expand(word, environment) for word in self._container["command"]]
        with self._lock, open(self._directory / "log", "ab") as log:
            if not programs or self._stopping.is_set() or time.monotonic() < self._start_time:
                return
            self._start_time = time.monotonic() + RESTART_SECONDS
            self.process = subprocess.Popen(
                ["nsenter", f"--net=/proc/{self._sandbox.pid}/ns/net", "unshare", "--mount", "--pid", "--fork",
                 "sh", "-c", CONTAINER, "sh", str(self._directory / "root"), str(self._directory), str(programs),
                 *mounts, "--", *self._user(), str(self._spec["securityContext"]["fsGroup"]), *command],
                env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)

    def _user(self) -> tuple[str, str]:
        security = {**self._spec["securityContext"], **self._container["securityContext"]}
        return str(security["runAsUser"]), str(security.get("runAsGroup", 0))

    def _environment(self) -> dict[str, str]:
        environment = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOSTNAME": self.name}
        for source in self._container.get("envFrom", ()):
            environment |= {name: value.decode() for name, value in self._secrets[source["secretRef"]["name"]].items()}
        for entry in self._container["env"]:
            if "valueFrom" in entry:
                part, key = entry["valueFrom"]["fieldRef"]["fieldPath"].split(".")
                value = self._manifest[part][key]
            else:
                value = expand(entry.get("value", ""), environment)
            environment[entry["name"]] = value
        return environment

    def _prepare(self, volume: pathlib.Path) -> None:
        """A new file system, which the kubelet opens to the group of the pod."""
        if not volume.exists():
            (volume / "lost+found").mkdir(mode=0o700, parents=True)
            shutil.chown(volume, group=self._spec["securityContext"]["fsGroup"])
            volume.chmod(0o2775)

    def _open_network(self) -> None:
        """A namespace that outlives the container's restarts, and the only way to it."""
        self._sandbox = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo ready; exec sleep infinity"],
                                         stdout=subprocess.PIPE)
        assert self._sandbox.stdout and self._sandbox.stdout.readline() == b"ready\n"
        self._sandbox.stdout.close()
        self._interface = f"pod{int(ipaddress.ip_address(self.address)):x}"
        namespaces.ip("link", "add", self._interface, "type", "veth",
                      "peer", "name", "eth0", "netns", self._sandbox.pid)
        namespaces.ip("address", "add", f"{GATEWAY}/32", "dev", self._interface)
        namespaces.ip("link", "set", self._interface, "up")
        namespaces.ip("route", "add", f"{self.address}/32", "dev", self._interface)
        inside = ["nsenter", f"--net=/proc/{self._sandbox.pid}/ns/net", "ip"]
        for words in (["address", "add", f"{self.address}/32", "dev", "eth0"], ["link", "set", "eth0", "up"],
                      ["link", "set", "lo", "up"], ["route", "add", GATEWAY, "dev", "eth0", "scope", "link"],
                      ["route", "add", "default", "via", GATEWAY]):
            subprocess.run([*inside, *words], check=True)

    # --- probes ---

    def _watch(self) -> None:
        """Runs the probes in their periods, and the next container, or the same again, when one has ended."""
        main = self._spec["containers"][0]
        probes = {kind: Probe(self, main, main[f"{kind}Probe"]) for kind in ("startup", "readiness", "liveness")
                  if f"{kind}Probe" in main}
        while not self._stopping.wait(0.05) and self.exit_code is None:
            if not self.process:
                self._run()
            elif self.process.poll() is not None:
                self._handle_end(self.process.returncode, probes)
            elif self._container is main and probes:
                self._probe(probes)

    def _handle_end(self, exit_code: int, probes: dict[str, "Probe"]) -> None:
        with self._lock:
            if self._stopping.is_set():
                return
            self.process = None
        if exit_code == 0 and self._later_containers:
            self._container = self._later_containers.pop(0)
            self._start_time = 0
        elif self._spec.get("restartPolicy") == "Never":
            self.exit_code = exit_code
        else:
            self.restarts += 1
        self.started = self.ready = False
        for probe in probes.values():
            probe.reset()

    def _probe(self, probes: dict[str, "Probe"]) -> None:
        if not self.started:
            self.started = probes["startup"].due() and probes["startup"].succeeds()
            if probes["startup"].failed():
                self._kill_container()
            return
        if probes["readiness"].due():
            ready = probes["readiness"].succeeds() or (self.ready and not probes["readiness"].failed())
            self.ready = ready and not self.gone
        if probes["liveness"].due() and not probes["liveness"].succeeds() and probes["liveness"].failed():
            self._kill_container()


class Probe:
    """A probe of a container, by HTTP or by a command, with the kubelet's defaults."""

    def __init__(self, pod: Pod, container: dict[str, Any], probe: dict[str, Any]) -> None:
        self._pod = pod
        self._probe = probe
        self._ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        self._period = probe.get("periodSeconds", 10)
        self._timeout = probe.get("timeoutSeconds", 1)
        self._threshold = probe.get("failureThreshold", 3)
        self.reset()

    def reset(self) -> None:
        self._failures = 0
        self._next = time.monotonic()

    def due(self) -> bool:
        return time.monotonic() >= self._next

    def failed(self) -> bool:
        return self._failures >= self._threshold

    def succeeds(self) -> bool:
        self._next = time.monotonic() + self._period
        if get := self._probe.get("httpGet"):
            ok = answers(self._pod.address, self._ports.get(get["port"], get["port"]), get["path"], self._timeout)
        else:
            ok = self._command_succeeds()
        self._failures = 0 if ok else self._failures + 1
        return ok

    def _command_succeeds(self) -> bool:
        try:
            return self._pod.execute(*self._probe["exec"]["command"], timeout=self._timeout).returncode == 0
        except subprocess.TimeoutExpired:
            return False


def answers(address: str, port: int, path: str, timeout: float) -> bool:
    """Whether a kubelet's HTTP probe succeeds."""
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=timeout)) as connection:
        try:
            connection.request("GET", path, headers={"User-Agent": "kube-probe/1.34"})
            return 200 <= connection.getresponse().status < 400
        except (OSError, http.client.HTTPException):
            return False


def expand(value: str, variables: dict[str, str]) -> str:
    """$(NAME) in a value or an argument. What is not known stays as it is, and $$ is a dollar."""
    return re.sub(r"\$(?:\$|\(([^)]*)\))", lambda found: "$" if found[0] == "$$" else
                  variables.get(found[1], found[0]), value)


class Member:
    """A client's way to a pod that others replace: as a harness.Server, for wire.py and histories.py. Unlike
    the Service, a member's DNS name still leads to a pod that is terminating."""

    port = 2181

    def __init__(self, pod: Callable[[], Pod], by_name: bool = False) -> None:
        self._pod = pod
        self._by_name = by_name

    @property
    def host(self) -> str:
        pod = self._pod()
        if pod.gone or (pod.deleted and not self._by_name):
            raise ConnectionRefusedError(f"{pod.name} is gone")
        return pod.address


@contextlib.contextmanager
def clients_at_work(members: Sequence[Member], others: Sequence[Member], seed: int) -> Iterator[None]:
    """Clients of `members`, which go on working whatever the caller does. What they saw is judged, and what `others`
    have in the end. Their longest pause is recorded, so mark the test as `timed`."""
    with wire.open_session(members[0]) as connection:       # a judge begins with an empty tree
        for key in KEYS:
            connection.call(Op.DELETE, wire.delete(key))
        connection.result(Op.CLOSE_SESSION)
    with Load({f"client{n}": [*members[n:], *members[:n]] for n in range(len(members))}, seed) as load:
        load.await_answers()
        began = time.monotonic()
        yield
        load.await_answers()
    answers = sorted(call.returned for client in load.clients.values() for call in client.answered(began))
    pause = max(later - earlier for earlier, later in itertools.pairwise([began, *answers]))
    timings.record("no client is answered while pods change", pause, at_most=PAUSE_SECONDS)
    load.judge(*(call for member in (*members, *others) for call in read_all("in the end", member)))
