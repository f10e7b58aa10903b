"""Servers as child processes: zabd, and Apache ZooKeeper from Debian's packages.

    with zabd(directory) as server:            # or zookeeper(directory)
        connect_to(server.host, server.port)

A server lives in a directory of its own: zoo.cfg, its data in `data`, all that it prints in
`server.log`. It listens on 127.0.0.1, on a port that was free when the server first started and
that it keeps over restarts. Servers that a test leaves behind are killed when Python exits.
"""

import atexit
import itertools
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import threading
import time
import weakref

from waiting import SECONDS, eventually

HOST = "127.0.0.1"
START_SECONDS = SECONDS
STOP_SECONDS = SECONDS

# Below the range that the kernel gives to outgoing connections, which could otherwise take the
# port of a server while it restarts.
PORTS = range(12000, 32000)
PORTS_AT_ONCE = 100
LISTENING = "0A"        # the state of a socket in /proc/net/tcp

# Apache ZooKeeper reads these from Java system properties of the same name, never from zoo.cfg.
BARE_PROPERTIES = ("jute.maxbuffer", "readonlymode.enabled", "znode.container.", "java.security.", "zookeeper.")

# Netty is there for TLS.
JARS = ("zookeeper", "slf4j-simple",
        *(f"netty-{part}" for part in ("buffer", "codec", "common", "handler", "resolver", "transport",
                                       "transport-native-epoll", "transport-native-unix-common")))

# Debian 12 has 3.8. scripts/setup unpacks Debian 13's jars of 3.9, which work with the other jars of the system.
NEWER_JARS = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"),
                          "zabd/zookeeper-3.9/usr/share/java")
zookeeper_version = "3.8"       # of the servers that zookeeper() makes; the option --zookeeper

# With ZABD_TEST_IO_THREADS, every zabd has that many I/O threads, and gives them even single requests.
_IO_THREADS = os.environ.get("ZABD_TEST_IO_THREADS")
_IO_SETTINGS = {"zabd.ioThreads": _IO_THREADS, "zabd.ioBatchMin": 1} if _IO_THREADS else {}

_running = weakref.WeakSet()


class ServerFailed(Exception):
    """The process ended, or did not answer in time; the text ends with what it printed."""


def run(*command, timeout=600, **options):
    """What a command prints; fails, with its errors too, unless it ends with 0."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=timeout, **options)
    assert done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def running_servers():
    return sorted((server for server in _running if server.running()), key=lambda server: server.directory)


def free_port():
    """A port of 127.0.0.1 that nobody listens on, and that no test gets again, of this process or another."""
    with _ports_lock:
        return next(port for port in _ports if _nobody_listens(port))


def _claimed_ports():
    """The ports of some blocks. A block belongs to the process that has bound a Unix socket to its name, until it ends."""
    blocks = range(PORTS.start, PORTS.stop, PORTS_AT_ONCE)
    while True:
        claims = []
        for first in random.sample(blocks, len(blocks)):
            claims.append(socket.socket(socket.AF_UNIX))
            try:
                claims[-1].bind(f"\0zabd-tests-ports-{first}")
            except OSError:
                claims.pop().close()
            else:
                yield from range(first, first + PORTS_AT_ONCE)


def _nobody_listens(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((HOST, port))
        except OSError:
            return False
        return True


_ports, _ports_lock = _claimed_ports(), threading.Lock()


def four_letter_word(port, word, host=HOST, timeout=SECONDS):
    """The whole answer to `word` as text; '' if the server closes without one."""
    with socket.create_connection((host, port), timeout=timeout) as connection:
        connection.sendall(word.encode())
        answer = b""
        while chunk := connection.recv(65536):
            answer += chunk
    return answer.decode()


class Server:
    """One server process; `with` starts it (unless it runs already) and stops it.

    command   what to run; the path of zoo.cfg is appended
    config    zoo.cfg as a dict; dataDir, clientPort and clientPortAddress have defaults; None leaves a key out
    """

    # ZOOKEEPER-4537: a member with 3.8.0 may leave a committed write unanswered until it gets the next request.
    misses_wakeups = False

    def __init__(self, directory, command, config, environment=None):
        self.directory = pathlib.Path(directory)
        self.host = HOST
        self.port = int(config["clientPort"]) if "clientPort" in config else free_port()
        self.process = None
        self.owns_config = False    # the server rewrites zoo.cfg itself, and a start leaves it so
        self.config_file = self.directory / "zoo.cfg"
        self.log_file = self.directory / "server.log"
        self._command = [str(word) for word in command]
        self._limits = []
        self._environment = {**os.environ, **(environment or {})}
        self._config = {"dataDir": self.directory / "data", "clientPortAddress": HOST, **config}
        self.data_dir = pathlib.Path(self._config["dataDir"])
        self.directory.mkdir(parents=True, exist_ok=True)
        self.write_config()

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    @property
    def pid(self):
        return self.process.pid

    def start(self, timeout=START_SECONDS):
        """Starts the process and waits until it serves clients; raises ServerFailed."""
        try:
            self.launch()
            self._await_serving(timeout)
        except ServerFailed:
            self.kill()
            raise
        return self

    def stop(self, timeout=STOP_SECONDS, with_signal=signal.SIGTERM):
        """Asks the process to end, waits for it, returns its exit code (negative: signal)."""
        self.process.send_signal(with_signal)
        try:
            code = self.process.wait(timeout)
        except subprocess.TimeoutExpired:
            self.kill()
            raise ServerFailed(f"{self.address} still ran {timeout} s after {with_signal!r}:\n{self.log_text()}")
        _running.discard(self)
        return code

    def pause(self):
        """As if cut off: its connections stay, nothing moves, not even the threads that the signal reaches late."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def kill(self):
        """Ends the process as a power cut would end it. No harm if it does not run."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        _running.discard(self)

    def restart(self):
        """Stops the server cleanly if it runs, and starts it again on the same port and data."""
        if self.running():
            self.stop()
        return self.start()

    def replace(self, timeout=START_SECONDS):
        """Another process of zabd takes this one's place, and its clients."""
        old = self.process
        self.launch("--take-over")
        try:
            assert old.wait(timeout) == 0, self.log_text()
        finally:
            old.kill()
        self.await_in_log("took over clients=")

    def running(self):
        return self.process is not None and self.process.poll() is None

    def log_text(self):
        """All that the server printed, standard output and error together, over all its starts."""
        return self.log_file.read_text(errors="replace") if self.log_file.exists() else ""

    def await_in_log(self, pattern, timeout=SECONDS):
        """Waits until what the server printed has the regular expression."""
        eventually(lambda: re.search(pattern, self.log_text()), lambda: f"no '{pattern}' in:\n{self.log_text()}", timeout)

    def await_logged(self, text):
        """The same for plain text. A thread writes the log, so a line may follow the answer that it explains."""
        self.await_in_log(re.escape(text))

    def word(self, word, timeout=SECONDS):
        """The answer to a four-letter word, as far as the whitelist allows it."""
        return four_letter_word(self.port, word, self.host, timeout)

    def write_config(self, **changes):
        """Writes zoo.cfg anew; `changes` replace or add keys and stay."""
        self._config.update(changes)
        lines = {**self._config, "clientPort": self.port}
        self.config_file.write_text("".join(f"{key}={value}\n" for key, value in lines.items() if value is not None))

    def use_program(self, path):
        """What runs when it is started next, such as another version."""
        self._command[0] = str(path)

    def use_limits(self, *options):
        """Options of prlimit for the next start, in place of earlier ones."""
        self._limits = ["prlimit", *options]

    def add_environment(self, **variables):
        """For when it is started next."""
        self._environment.update(variables)

    def move_into(self, namespace, host):
        """Where it runs when it is started next: a network namespace (a file of /proc), and its address there."""
        self.host = host
        self._command = ["nsenter", f"--net={namespace}", *self._command]

    def launch(self, *arguments):
        """Starts the process and does not wait: for what may end, or be ended, before it serves."""
        if not self.owns_config:
            self.write_config()
        self._log_start = len(self.log_text())
        with open(self.log_file, "ab") as log:
            self.process = subprocess.Popen(
                [*self._limits, *self._command, *arguments, str(self.config_file)], cwd=self.directory,
                env=self._environment, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)
        _running.add(self)

    def _await_serving(self, timeout):
        deadline = time.monotonic() + timeout
        while not self._serves():
            if self.process.poll() is not None:
                raise ServerFailed(f"exit code {self.process.returncode}:\n{self.log_text()[self._log_start:]}")
            if time.monotonic() > deadline:
                raise ServerFailed(f"no answer after {timeout} s:\n{self.log_text()[self._log_start:]}")
            time.sleep(0.01)

    def _serves(self):
        """Answers, and it is this process that does: another one may have the port."""
        if not listens(self.process.pid, self.port):
            return False
        try:
            return "not currently serving" not in self.word("srvr", timeout=0.5)
        except OSError:
            return False

    def __enter__(self):
        return self if self.running() else self.start()

    def __exit__(self, *_):
        if self.running():
            self.stop()


def listens(pid, port):
    """Whether the process has a TCP socket that listens on `port`, as /proc tells."""
    # A table begins with the listening sockets. Beside other tests, thousands of connections follow them.
    rows = (row for table in _tcp_tables(pid) for row in itertools.takewhile(lambda row: row[3] == LISTENING, table))
    return any(_own_rows(pid, port, rows))


def connection_count(pid, port):
    """How many connections that came to `port` the process has open."""
    return sum(row[3] != LISTENING for row in _own_rows(pid, port, itertools.chain(*_tcp_tables(pid))))


def _own_rows(pid, port, rows):
    own = _socket_inodes(pid)
    if not own:  # it is still starting, and reading the tables again and again would take a processor from it
        return []
    return (row for row in rows if int(row[1].rsplit(":", 1)[1], 16) == port and row[9] in own)


def _tcp_tables(pid):
    return [_tcp_rows(f"/proc/{pid}/net/{table}") for table in ("tcp", "tcp6")]


def _tcp_rows(path):
    try:
        with open(path, "rb", buffering=256) as table:      # the kernel searches only for as many rows as are read
            yield from (line.decode().split() for line in itertools.islice(table, 1, None))
    except OSError:
        pass  # the process has just gone


def _socket_inodes(pid):
    inodes = set()
    try:
        for descriptor in os.scandir(f"/proc/{pid}/fd"):
            target = os.readlink(descriptor.path)
            if target.startswith("socket:["):
                inodes.add(target[len("socket:["):-1])
    except PermissionError:
        return _inodes_of_other_user(pid)
    except OSError:
        pass  # the process, or one of its descriptors, has just gone
    return inodes


def _inodes_of_other_user(pid):
    """Without CAP_SYS_PTRACE, as in a container, even root cannot read the descriptors of another user's process.
    All TCP sockets of that user then count as its own."""
    try:
        user = pathlib.Path(f"/proc/{pid}/status").read_text().split("\nUid:")[1].split()[0]
    except OSError:
        return set()
    rows = itertools.chain(*_tcp_tables(pid))
    return {row[9] for row in rows if row[7] == user} if int(user) != os.getuid() else set()


def zabd_binary():
    """The path in ZABD_BINARY; raises ServerFailed with what to do if it names no program."""
    path = os.environ.get("ZABD_BINARY", "")
    if not os.access(path, os.X_OK):
        raise ServerFailed(f"set ZABD_BINARY to the server, such as build/release/zabd/zabd (it is '{path}')")
    return os.path.abspath(path)


def zabd(directory, config=None, environment=None, **cfg):
    """A zabd with its files in `directory`; keys of zoo.cfg as `cfg`, those with dots in `config`."""
    return Server(directory, [zabd_binary()], {**_IO_SETTINGS, **_merged(cfg, config)}, environment)


def zookeeper(directory, config=None, heap="256m", **cfg):
    """The same for Apache ZooKeeper."""
    settings = _merged(cfg, config)
    bare = {key: settings.pop(key) for key in list(settings) if key.startswith(BARE_PROPERTIES)}
    member = any(key.startswith("server.") for key in settings)
    main = "quorum.QuorumPeerMain" if member else "ZooKeeperServerMain"
    server = Server(directory, _java_command(main, heap, bare), {"preAllocSize": 1024, **settings})
    server.misses_wakeups = member and zookeeper_version != "3.9"
    return server


def server_of_kind(kind, directory, **settings):
    """zabd() or zookeeper(), by name."""
    return {"zabd": zabd, "zookeeper": zookeeper}[kind](directory, **settings)


def _merged(cfg, config):
    return {"tickTime": 2000, "admin.enableServer": "false", **cfg, **(config or {})}


def _java_command(main, heap, properties):
    jars = [f"/usr/share/java/{name}.jar" for name in JARS]
    if zookeeper_version == "3.9":      # jute first, because the manifest of the other names the system's
        jars[:0] = [f"{NEWER_JARS}/{name}.jar" for name in ("zookeeper-jute", "zookeeper")]
    return [
        "java", f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto",
        "-cp", ":".join(jars),
        "-Dzookeeper.jmx.log4j.disable=true", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
        "-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.LearnerHandler=debug",
        *[f"-D{key}={value}" for key, value in properties.items()],
        f"org.apache.zookeeper.server.{main}",
    ]


@atexit.register
def _kill_all():
    for server in list(_running):
        server.kill()
