"""The container image, started as people start ZooKeeper's official one."""

import contextlib
import json
import pathlib
import shutil
import socket
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator, Mapping

import pytest
import yaml  # type: ignore[import]
from kazoo.client import KazooClient

import timings
from containers import BRIDGE, Container, network
from debian_tree import make_image, shared_image
from ensemble import TIMES
from harness import four_letter_word
from secured import Certificates
from waiting import SECONDS, eventually

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
ZOOKEEPER_DATA = REPOSITORY / "tests/vectors/zookeeper-3.8-data/standalone"
MEGABYTE = 1_000_000
PROMETHEUS = "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"


@pytest.fixture(scope="session")
def image() -> pathlib.Path:
    return shared_image()


@pytest.fixture(scope="session")
def image_made_again(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    return make_image(tmp_path_factory.mktemp("again"))


@pytest.fixture(scope="session")
def bundle(image: pathlib.Path, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """Its files and settings, as umoci hands them to a container's runtime."""
    layout = json.loads((image / "zabd/index.json").read_text())
    version = layout["manifests"][0]["annotations"]["org.opencontainers.image.ref.name"]
    folder = tmp_path_factory.mktemp("bundle") / "zabd"
    subprocess.run(["umoci", "unpack", "--image", f"{image}/zabd:{version}", folder], check=True, capture_output=True)
    return folder


@pytest.fixture(autouse=True)
def own_network() -> Iterator[None]:
    with network():
        yield


@contextlib.contextmanager
def client_of(*containers: Container) -> Iterator[KazooClient]:
    client = KazooClient(",".join(f"{container.address}:2181" for container in containers), timeout=SECONDS)
    client.start(timeout=SECONDS)
    try:
        yield client
    finally:
        client.stop()
        client.close()


def configuration_of(container: Container) -> dict[str, str]:
    return dict(line.split("=", 1) for line in container.run("cat /conf/zoo.cfg").splitlines())


def get(url: str, token: str = "") -> str:
    request = urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"} if token else {})
    with urllib.request.urlopen(request, timeout=SECONDS) as answer:
        return answer.read().decode()


def test_the_image_is_small(bundle: pathlib.Path) -> None:
    size = sum(path.lstat().st_size for path in (bundle / "rootfs").rglob("*") if not path.is_symlink())
    assert size < 185 * MEGABYTE and size - (bundle / "rootfs/usr/bin/rclone").stat().st_size < 65 * MEGABYTE


def test_the_image_has_what_a_bucket_needs(bundle: pathlib.Path) -> None:
    script = 'mount --bind /dev "$0/dev" && chroot "$0" rclone version --config ""'
    assert b"rclone v1.73." in subprocess.check_output(["unshare", "--mount", "sh", "-c", script, bundle / "rootfs"])
    assert "Permission is hereby granted" in (bundle / "rootfs/usr/share/doc/rclone/copyright").read_text()
    assert (bundle / "rootfs/etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 100


def test_the_image_has_what_the_chart_needs(bundle: pathlib.Path) -> None:
    assert b"drill version" in subprocess.check_output(["chroot", bundle / "rootfs", "drill", "-v"])


@pytest.mark.long
def test_the_image_is_the_same_each_time(image: pathlib.Path, image_made_again: pathlib.Path) -> None:
    assert (image_made_again / "zabd.tar").read_bytes() == (image / "zabd.tar").read_bytes()


def test_tools_read_the_image(image: pathlib.Path) -> None:
    for transport in ("oci-archive", "docker-archive"):
        found = subprocess.run(["skopeo", "inspect", "--config", f"{transport}:{image}/zabd.tar"], check=True,
                               capture_output=True, text=True)
        config = json.loads(found.stdout)["config"]
        assert config["Entrypoint"] == ["/docker-entrypoint.sh"]
        assert config["Cmd"] == ["zkServer.sh", "start-foreground"]
        assert set(config["ExposedPorts"]) == {f"{port}/tcp" for port in (2181, 2888, 3888, 7000, 8080)}
        assert set(config["Volumes"]) == {"/data", "/datalog", "/logs"}


@pytest.mark.timed
def test_without_settings_it_is_a_standalone_server(bundle: pathlib.Path) -> None:
    with Container(bundle, environment={"ZOO_4LW_COMMANDS_WHITELIST": "srvr, ruok"}) as container:
        with client_of(container) as client:
            client.create("/greeting", b"hello")
        assert container.run("zkCli.sh -server localhost:2181 get /greeting") == "hello\n"
        assert container.run("echo ruok | nc localhost 2181") == "imok"
        assert container.run("exec 3<>/dev/tcp/localhost/2181; printf ruok >&3; cat <&3") == "imok"
        assert container.run("zkServer.sh status") == "Mode: standalone\n"
        assert container.run("cat /proc/1/comm; stat --format %u /proc/1 /data/zabd /data/zabd/log").split() == \
            ["zabd", "1000", "1000", "1000"]
        with timings.measure("a container stops", at_most=5):
            assert container.stop() == 0
        assert "stopping signal=15" in container.log()


def test_variables_become_the_configuration(bundle: pathlib.Path) -> None:
    settings = {
        "ZOO_TICK_TIME": "1000", "ZOO_INIT_LIMIT": "7", "ZOO_SYNC_LIMIT": "3", "ZOO_MAX_CLIENT_CNXNS": "5",
        "ZOO_STANDALONE_ENABLED": "false", "ZOO_AUTOPURGE_PURGEINTERVAL": "24", "ZOO_AUTOPURGE_SNAPRETAINCOUNT": "9",
        "ZOO_4LW_COMMANDS_WHITELIST": "*", "ZOO_MY_ID": "3",
        "ZOO_CFG_EXTRA": f"{PROMETHEUS} metricsProvider.httpPort=7000 maxSessionTimeout=90000",
        "JVMFLAGS": "-Xmx512m -Dzookeeper.snapCount=4321 -Dcom.sun.management.jmxremote",
        # Variables of the official image, of its tools and of older releases that have no meaning here.
        "ZOO_LOG4J_PROP": "INFO,ROLLINGFILE", "ZK_SERVER_HEAP": "1000", "JMXPORT": "9999", "ZOO_PORT": "2181",
    }
    with Container(bundle, environment=settings) as container:
        container.await_in_log("listens on *:2181")
        answer = four_letter_word(2181, "conf", container.address)
        for line in ("tickTime=1000", "maxClientCnxns=5", "maxSessionTimeout=90000", "dataDir=/data"):
            assert line in answer, answer
        assert container.run("cat /data/myid") == "3\n"
        configuration = configuration_of(container)
        assert (configuration["initLimit"], configuration["syncLimit"]) == ("7", "3")
        assert "zabd_" in get(f"http://{container.address}:7000/metrics")
        # The HTTP endpoint can be reached from outside, and lets in only who has read the token inside.
        endpoint = f"http://{container.address}:8080"
        assert get(f"{endpoint}/livez")
        with pytest.raises(urllib.error.HTTPError, match="401"):
            get(f"{endpoint}/api/v1/config")
        shown = json.loads(get(f"{endpoint}/api/v1/config", token=container.run("cat /data/admin-token")))
        assert {"key": "snapCount", "value": "4321", "source": "JVMFLAGS"}.items() <= \
            next(setting for setting in shown["settings"] if setting["key"] == "snapCount").items()


def test_the_http_endpoint_can_be_switched_off(bundle: pathlib.Path) -> None:
    with Container(bundle, environment={"ZOO_ADMINSERVER_ENABLED": "false"}) as container:
        container.await_in_log("listens on *:2181")
        with pytest.raises(urllib.error.URLError, match="refused"):
            get(f"http://{container.address}:8080/livez")


def test_files_that_exist_are_kept(bundle: pathlib.Path, tmp_path: pathlib.Path) -> None:
    for name in ("conf", "data"):
        (tmp_path / name).mkdir()
    mine = "dataDir=/data\nclientPort=2182\n4lw.commands.whitelist=*\nadmin.enableServer=false\n"
    (tmp_path / "conf/zoo.cfg").write_text(mine)
    (tmp_path / "data/myid").write_text("7\n")
    files = {"/conf": tmp_path / "conf", "/data": tmp_path / "data"}
    with Container(bundle, files=files, environment={"ZOO_MY_ID": "1", "ZOO_TICK_TIME": "1000"}) as container:
        container.await_in_log("listens on *:2182")
        assert container.run("zkServer.sh status") == "Mode: standalone\n"
    assert (tmp_path / "conf/zoo.cfg").read_text() == mine
    assert (tmp_path / "data/myid").read_text() == "7\n"
    assert (tmp_path / "data").stat().st_uid == 1000


def test_a_read_only_root_and_no_privileges_are_enough(bundle: pathlib.Path, tmp_path: pathlib.Path) -> None:
    for user in (1000, 54321):
        volumes = {f"/{name}": tmp_path / f"{name}-{user}" for name in ("data", "datalog", "logs")}
        for folder in volumes.values():
            folder.mkdir()
            folder.chmod(0o777)
        for tick in ("1000", "3000"):       # the variables count at each start
            with Container(bundle, read_only=True, user=user, files=volumes,
                           environment={"ZOO_TICK_TIME": tick, "ZOO_4LW_COMMANDS_WHITELIST": "*"}) as container:
                container.await_in_log("listens on *:2181")
                assert f"tickTime={tick}\n" in four_letter_word(2181, "conf", container.address)
                assert container.run("zkServer.sh status") == "Mode: standalone\n"
                assert container.stop() == 0


@pytest.mark.parametrize("user, read_only", ((0, False), (0, True), (54321, False)))
def test_the_files_in_conf_act_for_every_user(bundle: pathlib.Path, tmp_path: pathlib.Path, user: int,
                                              read_only: bool) -> None:
    volumes = {f"/{name}": tmp_path / name for name in ("conf", "data", "datalog", "logs")}
    for folder in volumes.values():
        folder.mkdir()
        folder.chmod(0o777)
    (tmp_path / "conf").chmod(0o755 if read_only or user else 0o777)
    (tmp_path / "conf/zookeeper-env.sh").write_text('ONLY_HERE="-Dzookeeper.admin.serverAddress=127.0.0.1"\n')
    (tmp_path / "conf/java.env").write_text(
        'SERVER_JVMFLAGS="$SERVER_JVMFLAGS $ONLY_HERE -Dzookeeper.4lw.commands.whitelist=ruok"\n'
        'if [ -n "$NOT_SET" ]; then SERVER_JVMFLAGS=-Dzookeeper.skipACL=yes; fi\n')
    (tmp_path / "conf/logback.xml").write_text('<root level="warn">\n</root>\n<!-- <root level="INFO"/>\n-->\n')
    with Container(bundle, user=user, read_only=read_only, files=volumes) as container:
        container.await_in_log("The admin page is at")
        assert four_letter_word(2181, "ruok", container.address) == "imok"
        with pytest.raises(urllib.error.URLError, match="refused"):
            get(f"http://{container.address}:8080/livez")
        assert container.run("zkServer.sh status") == "Mode: standalone\n"
        assert " info " not in container.log() and "skipACL" not in container.log()


@pytest.mark.parametrize("script", ('SERVER_JVMFLAGS="-Dzookeeper.sessionRequireClientSASLAuth=true\n', "exit 0\n"))
def test_a_broken_script_in_conf_stops_the_start(bundle: pathlib.Path, tmp_path: pathlib.Path, script: str) -> None:
    (tmp_path / "java.env").write_text(script)
    with Container(bundle, files={"/conf/java.env": tmp_path / "java.env"}) as container:
        assert container.wait() == 2 and "java.env" in container.log()


def test_health_checks_with_only_tls_and_a_dynamic_file(bundle: pathlib.Path, tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path)
    files = {"/own.pem": certificates.server.pem, "/authority.pem": certificates.authority.certificate}
    for file in files.values():
        file.chmod(0o644)
    settings = {"ZOO_SERVERS": "server.1=container1:2888:3888", "ZOO_STANDALONE_ENABLED": "false",
                "ZOO_CFG_EXTRA": "reconfigEnabled=true secureClientPort=2281 ssl.keyStore.location=/own.pem "
                                 "ssl.trustStore.location=/authority.pem"}
    with Container(bundle, environment=settings, files=files) as container:
        container.await_in_log("members server.1=")
        eventually(lambda: "dynamicConfigFile" in configuration_of(container))
        eventually(lambda: modes([container]) == ["Mode: leader"], container.log)
        assert container.run("zkServer.sh status") == "Mode: leader\n"
        with pytest.raises(ConnectionRefusedError):
            four_letter_word(2181, "srvr", container.address)
        assert json.loads(get(f"http://{container.address}:8080/commands/ruok")) == {"command": "ruok", "error": None}
        container.run("kill -USR2 1")
        container.await_in_log("this process goes on: its container ends with it")
        assert container.run("zkServer.sh status") == "Mode: leader\n"


def member(bundle: pathlib.Path, number: int, names: Mapping[str, str], address: int = 0,
           name_server: str = "127.0.0.1") -> Container:
    """As the example for Docker Compose has it, but a stall of the machine does not part the members."""
    example = yaml.safe_load((REPOSITORY / "deploy/container/compose.yaml").read_text())["services"][f"zoo{number}"]
    environment = {name: str(value) for name, value in example["environment"].items()}
    environment["ZOO_CFG_EXTRA"] = f"zabd.silenceMs={TIMES['zabd.silenceMs']}"
    return Container(bundle, address or number, environment, names=names, name_server=name_server,
                     read_only=example["read_only"])


def test_data_of_a_zookeeper_server_are_converted(bundle: pathlib.Path, tmp_path: pathlib.Path) -> None:
    (tmp_path / "data").mkdir()
    files = {"/old": ZOOKEEPER_DATA, "/data": tmp_path / "data"}
    with Container(bundle, files=files, command=("zabd", "import", "--from", "/old", "--to", "/data")) as conversion:
        assert conversion.wait() == 0, conversion.log()
        assert "imported zxid=" in conversion.log()
    with Container(bundle, files=files) as container:
        with client_of(container) as client:
            assert set(client.get_children("/")) > {"zookeeper"}


def test_the_data_volume_alone_has_every_write(bundle: pathlib.Path, tmp_path: pathlib.Path) -> None:
    with Container(bundle, files={"/data": tmp_path}) as killed, client_of(killed) as client:
        client.create("/last", b"write")
    with Container(bundle, files={"/data": tmp_path}) as new, client_of(new) as client:
        assert client.get("/last")[0] == b"write"


@pytest.mark.parametrize("origin", ("zabd", "zookeeper"))
def test_a_log_that_is_in_datalog_stays_there(bundle: pathlib.Path, tmp_path: pathlib.Path, origin: str) -> None:
    volumes = {f"/{name}": tmp_path / name for name in ("data", "datalog")}
    for folder in volumes.values():
        folder.mkdir()
    if origin == "zookeeper":
        for folder, others in ((volumes["/data"], "log.*"), (volumes["/datalog"], "snapshot.*")):
            shutil.copytree(ZOOKEEPER_DATA / "version-2", folder / "version-2", ignore=shutil.ignore_patterns(others))
    first = {"ZOO_DATA_LOG_DIR": "/datalog"} if origin == "zabd" else {}
    with Container(bundle, files=volumes, environment=first) as old, client_of(old) as client:
        client.create("/last", b"write")
    with Container(bundle, files=volumes) as new, client_of(new) as client:
        assert client.get("/last")[0] == b"write"
        assert configuration_of(new)["dataLogDir"] == "/datalog"


@pytest.mark.parametrize("name, value, said", (
    ("ZOO_CFG_EXTRA", "enforce.auth.enable=true", "Did you mean enforce.auth.enabled?"),
    ("ZOO_CFG_EXTRA", "enforce.auth.enabled = true", "is empty"),
    ("ZOO_CFG_EXTRA", "zabd.admin.operatorToken={{ token }}", "has a placeholder"),
    ("ZOO_ADMINSERVER_ENABLED", "", "is empty"),
    ("ZOO_ADMINSERVER_ENABLE", "false", "Did you mean admin.enableServer?"),
    ("ZOO_CONFIG_EXTRA", "tickTime=9 enforce.auth.enabled=true", "ZOO_CONFIG_EXTRA: enforce.auth.enabled has no"),
    ("ZOO_ENFORCE_AUTH_ENABLED", "true", "Did you mean enforce.auth.enabled?"),
    ("JVM_FLAGS", "-Dzookeeper.enforce.auth.enabled=true", "JVM_FLAGS: zookeeper.enforce.auth.enabled has no"),
    ("JAVA_OPTS", "-Dzookeeper.enforce.auth.enabled=true", "JAVA_OPTS: zookeeper.enforce.auth.enabled has no"),
))
def test_a_restriction_that_would_be_lost_stops_the_start(bundle: pathlib.Path, name: str, value: str,
                                                          said: str) -> None:
    checks = ("bash", "-c", 'eval "$(zkServer.sh print-cmd) --check"')      # as the Helm chart does
    with Container(bundle, environment={name: value}) as server:
        assert server.wait() == 2 and said in server.log()
    with Container(bundle, environment={name: value}, command=checks) as check:
        assert check.wait() == 2 and said in check.log()


def test_a_mounted_file_must_have_the_restrictions_of_the_environment(bundle: pathlib.Path,
                                                                      tmp_path: pathlib.Path) -> None:
    files = {"/conf/zoo.cfg": tmp_path / "zoo.cfg"}
    settings = {"ZOO_CFG_EXTRA": "tickTime=9 enforceQuota=true", "ZOO_ADMINSERVER_ENABLED": "false",
                "ZK_SECURE_PORT": "tcp://10.98.0.9:2281", "ZABD_TOKEN": "token", "JAVA_OPTS": "-Xmx1g -Da=b"}
    lines = ["dataDir=/data", "clientPort=2181", "enforceQuota = true", "admin.enableServer=false"]
    for lacking in (2, 3):
        (tmp_path / "zoo.cfg").write_text("\n".join(lines[:lacking] + lines[lacking + 1:]))
        with Container(bundle, files=files, environment=settings) as container:
            assert container.wait() == 2 and "controls access" in container.log()
    (tmp_path / "zoo.cfg").write_text("\n".join(lines))
    with Container(bundle, files=files, environment=settings) as container:
        container.await_in_log("listens on *:2181")


def modes(containers: list[Container]) -> list[str]:
    return sorted(container.run("zkServer.sh status || true").strip() for container in containers)


def test_three_members_wait_for_their_names(bundle: pathlib.Path) -> None:
    with contextlib.ExitStack() as stack:
        first, second, third = ensemble = [stack.enter_context(member(bundle, number, {})) for number in (1, 2, 3)]
        for container in ensemble:
            container.await_in_log("This member joins once that is resolved")
            assert four_letter_word(2181, "ruok", container.address) == "imok"
        for number, named in enumerate(ensemble, 1):
            for container in ensemble:
                container.resolve(f"zoo{number}", named.address)
        with client_of(first, second) as client:
            client.create("/before", b"")
        with client_of(third) as client:
            client.sync("/before")
            assert client.exists("/before")
        eventually(lambda: modes(ensemble) == ["Mode: follower"] * 2 + ["Mode: leader"], lambda: modes(ensemble))
        assert third.log().count("cannot listen on") == 1


@pytest.mark.timed
@pytest.mark.parametrize("name_server, reason", (
    ("127.0.0.1", "Host not found"),
    (BRIDGE, "the name server does not answer"),
))
def test_a_member_that_waits_for_its_name_stops_at_once(bundle: pathlib.Path, name_server: str, reason: str) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as silent, contextlib.ExitStack() as stack:
        silent.bind((BRIDGE, 53))
        container = stack.enter_context(member(bundle, 1, {}, name_server=name_server))
        container.await_in_log(f"cannot listen on zoo1:3888: {reason}")
        assert four_letter_word(2181, "ruok", container.address) == "imok"
        with timings.measure("a container that waits for its name stops", at_most=5):
            assert container.stop() == 0


def test_a_member_comes_back_with_another_address(bundle: pathlib.Path) -> None:
    names = {f"zoo{number}": f"10.98.0.{number}" for number in (1, 2, 3)}
    with contextlib.ExitStack() as stack:
        ensemble = [stack.enter_context(member(bundle, number, names)) for number in (1, 2, 3)]
        with client_of(*ensemble) as client:
            client.create("/before", b"")
        ensemble[2].stop()
        # The name still leads to the old address, which nobody has now, when the new container starts.
        moved = stack.enter_context(member(bundle, 3, names, address=4))
        moved.await_in_log("cannot listen on zoo3:3888: Cannot assign requested address")
        for container in (*ensemble[:2], moved):
            container.resolve("zoo3", moved.address)
        with client_of(moved) as client:
            assert client.exists("/before")


def test_a_removed_container_leaves_no_process(bundle: pathlib.Path) -> None:
    with Container(bundle) as container:
        container.await_in_log("listens on")
    assert not pathlib.Path(f"/proc/{container.pid}").exists()
