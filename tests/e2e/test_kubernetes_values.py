"""The chart's values for SASL, observers, the archive, a restore and the log, with its pods as processes."""

import concurrent.futures
import datetime
import json
import pathlib
import shutil
import socket
import ssl
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest

import harness
import namespaces
import pods
import wire
from certificates import Authority
from control_plane import need, render
from pods import Network, Pod
from secured import digest_section
from stateful_sets import StatefulSet
from waiting import SECONDS, eventually

pytestmark = [pytest.mark.full, pytest.mark.usefixtures("only_zabd")]

ARCHIVE = {"persistentVolumeClaim": {"claimName": "archive"}}
# With all that zoo.cfg, the entrypoint or Kubernetes could take for their own.
COMMAND = r"""test "$(printf '%%s\n' a)" = a && test $$ -gt 1 && test '$(POD_NAME)' != "$POD_NAME"
cp %p "$STORE/%f" # the  end"""
VALUES = {
    "observers": 1, "logFormat": "json", "config": {"zabd.silenceMs": 10000},
    "sasl": {"secretName": "logins", "required": True, "members": "require"},
    "archive": {"volume": ARCHIVE, "command": COMMAND, "secretName": "store"},
}


def secrets(members_password: str = "right") -> dict[str, dict[str, bytes]]:
    jaas = (digest_section("Server", user_ann="secret") + digest_section("QuorumServer", user_member="right") +
            digest_section("QuorumLearner", username="member", password=members_password))
    return {"logins": {"jaas.conf": jaas.encode()},
            "store": {"STORE": b"/archive/store", "RCLONE_CONFIG_FAR_TYPE": b"local"}}


def zabctl(pod: Pod, *words: str, password: str | None = None, seconds: int = SECONDS) -> str:
    """In the pod. Fails if the command does."""
    settings = f"sasl-user=ann\nsasl-password={password}" if password else ""
    done = pod.execute("sh", "-c", 'echo "$0" >/data/zabctl.conf && ZABD_TOKEN=$(cat /data/admin-token) '
                       f'exec zabctl --config /data/zabctl.conf --timeout {seconds}s "$@"', settings, *words)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def await_service(*sets: StatefulSet) -> None:
    eventually(lambda: all(pod.serves() for one in sets for pod in one.pods.values()),
               lambda: "".join(one.logs() for one in sets))


class Production(NamedTuple):
    network: Network
    directory: pathlib.Path
    voters: StatefulSet
    observers: StatefulSet


class Moment(NamedTuple):
    """After /early was made, and before /late."""

    time: str
    zxid: str


@pytest.fixture(scope="module")
def production(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Production]:
    need("helm")
    if not namespaces.available():
        pytest.skip("no network namespaces here: needs root and ip")
    directory, made = tmp_path_factory.mktemp("production"), pods.manifests(render(VALUES))
    for folder in (directory / "archive", directory / "archive" / "store"):
        folder.mkdir()
        shutil.chown(folder, 1000)
    with pods.cluster(directory / "cluster", cache_seconds=0) as network:
        sets = [StatefulSet(network, directory, name=name, manifests=made, secrets=secrets())
                for name in ("zabd", "zabd-observer")]
        for one in sets:
            one.create(*one.numbers)
        await_service(*sets)
        yield Production(network, directory, *sets)


@pytest.fixture(scope="module")
def moment(production: Production) -> Moment:
    """The claim `stopped` has a copy of the archive."""
    pod = production.voters.pods[0]
    zabctl(pod, "create", "/early", password="secret")
    zxid = json.loads(zabctl(pod, "--json", "stat", "/early", password="secret"))["czxid"]
    now = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
    time.sleep(0.01)        # so that /late has a later millisecond
    zabctl(pod, "create", "/late", password="secret")
    zabctl(pod, "archive", "now")
    harness.run("sh", "-c", "mkdir -p stopped/store && cp -p archive/*-1.* stopped && "
                "cp -p archive/store/*-1.* stopped/store", cwd=production.directory)
    return Moment(now.replace("+00:00", "Z"), zxid)


def restoring(production: Production, namespace: str, values: dict[str, Any]) -> StatefulSet:
    return StatefulSet(production.network, production.directory, namespace, manifests=pods.manifests(render(values)),
                       secrets=secrets())


def check_json_lines(pod: Pod) -> None:
    lines = [json.loads(line) for line in pod.log_text().splitlines()]
    assert lines and all({"time", "level", "message"} <= line.keys() for line in lines)


def test_clients_must_log_in_with_a_password_of_the_secret(production: Production) -> None:
    for pod in (production.voters.pods[0], production.observers.pods[0]):
        assert "ann" in zabctl(pod, "whoami", password="secret")
        for password in (None, "wrong"):
            with pytest.raises(AssertionError):
                zabctl(pod, "ls", "/", password=password, seconds=3)


def test_an_observer_serves_without_a_vote(production: Production) -> None:
    observer = production.observers.pods[0]
    assert "Mode: observer" in harness.four_letter_word(2181, "srvr", observer.address)
    zabctl(observer, "create", "/observed", "here", password="secret")
    leader = production.voters.pods[production.voters.leader()]
    assert zabctl(leader, "get", "/observed", password="secret") == "here"


def test_each_voter_archives_to_the_volume_and_by_the_command(production: Production, moment: Moment) -> None:
    for pod in production.voters.pods.values():
        zabctl(pod, "archive", "now")
    for folder in ("/archive", "/archive/store"):
        verified = production.voters.pods[0].execute("zabd", "verify", folder)
        assert verified.returncode == 0, verified
        assert [word for word in verified.stdout.split() if word.startswith("server=")] == \
            ["server=1", "server=2", "server=3"]


def test_a_restore_from_a_volume_fills_empty_members_once(production: Production, moment: Moment) -> None:
    stopped = {"persistentVolumeClaim": {"claimName": "stopped"}}
    restored = restoring(production, "from-volume", {"restore": {"volume": stopped, "at": moment.time},
                                                     "storage": {"logSize": "1Gi"}, "logFormat": "json"})
    restored.create(*restored.numbers)
    await_service(restored)
    for pod in restored.pods.values():
        assert "early" in zabctl(pod, "ls", "/") and "late" not in zabctl(pod, "ls", "/")
        check_json_lines(pod)
    zabctl(restored.pods[0], "create", "/since")
    for number, said in ((1, "has data"), (2, "gets its data from the leader")):
        restored.pods[number].delete()
        if number == 2:
            for name in ("data", "log"):
                shutil.rmtree(restored.volume(number, name))
        restored.create(number)
        await_service(restored)
        assert f"nothing is restored: this member {said}" in restored.pods[number].log_text()
        assert "since" in zabctl(restored.pods[number], "ls", "/")
    restored.check_no_container_ended()


def test_a_new_volume_restores_nothing_while_another_voter_may_have_data(production: Production,
                                                                         moment: Moment) -> None:
    stopped = {"persistentVolumeClaim": {"claimName": "stopped"}}
    restored = restoring(production, "outage", {"restore": {"volume": stopped, "zxid": moment.zxid}})
    restored.create(*restored.numbers)
    await_service(restored)
    zabctl(restored.pods[0], "create", "/since")
    for pod in restored.pods.values():
        pod.kill()
    shutil.rmtree(restored.volume(2))
    restored.create(2)
    restored.pods[2].await_log("waiting for zabd-0, zabd-1")
    restored.create(0)
    restored.pods[0].await_log("listens on")
    assert not (restored.volume(2) / "zabd").exists()
    restored.create(1)
    await_service(restored)
    assert "nothing is restored: this member gets its data from the leader" in restored.pods[2].log_text()
    assert "since" in zabctl(restored.pods[2], "ls", "/")


def test_a_restore_by_a_command_starts_no_server_until_it_succeeds(production: Production, moment: Moment) -> None:
    """The store is in lost+found, the only place on the volume where a restore allows files."""
    restored = restoring(production, "by-command", {"replicas": 1, "restore": {
        "command": 'cp "/data/lost+found$STORE"/* .', "secretName": "store", "zxid": moment.zxid}})
    restored.create(0)
    pod = restored.pods[0]
    pod.await_log("the restore has failed")
    assert "listens on" not in pod.log_text()
    store = production.directory / "fetched"
    shutil.copytree(production.directory / "stopped", store / "archive")
    harness.run("chown", "-R", "1000", str(store))
    store.rename(restored.volume(0) / "lost+found")
    await_service(restored)
    assert "early" in zabctl(pod, "ls", "/") and "late" not in zabctl(pod, "ls", "/")


def test_a_bucket_takes_the_archive_and_gives_it_back(production: Production) -> None:
    """The bucket is rclone's local remote, in a hidden folder of the volume."""
    bucket = {"bucket": "rclone:far:/data/.bucket", "secretName": "store"}
    first = restoring(production, "to-bucket", {"replicas": 1, "archive": bucket})
    first.create(0)
    await_service(first)
    zabctl(first.pods[0], "create", "/early")
    zabctl(first.pods[0], "archive", "now")     # a stop waits only 5 s for the archive
    first.pods[0].delete()
    second = restoring(production, "from-bucket", {"replicas": 1, "restore": bucket})
    second.create(0)
    second.pods[0].await_log("the restore has failed")
    (first.volume(0) / ".bucket").rename(second.volume(0) / ".bucket")
    await_service(second)
    assert "early" in zabctl(second.pods[0], "ls", "/")


def test_a_random_user_starts_and_values_stay_text(production: Production) -> None:
    text = r"a$$b$$$(POD_NAME)\n\\'{{ü}}#=*"
    single = restoring(production, "openshift", {
        "replicas": 1, "podSecurityContext": {"runAsUser": 1000680000, "fsGroup": 1000680000},
        "config": {"audit.enable": True, "zabd.audit.file": rf"/data/{text}\u0020log"},
        "extraEnv": [{"name": "TEXT", "value": "a$$b$ $(POD_NAME)"}]})
    single.create(0)
    await_service(single)
    assert (single.volume(0) / f"{text} log").stat().st_uid == 1000680000
    assert single.pods[0].execute("printenv", "TEXT").stdout == "a$$b$ zabd-0\n"


def test_a_single_member_grows_although_clients_and_members_must_log_in(production: Production) -> None:
    small = restoring(production, "growing", {"replicas": 1, "sasl": VALUES["sasl"]})
    small.create(0)
    await_service(small)
    restoring(production, "growing", {"replicas": 2, "sasl": VALUES["sasl"]}).create(1)
    small.pods[0].await_log("wanted members: added server.2")


def test_the_log_is_json_lines(production: Production) -> None:
    for pod in (*production.voters.pods.values(), production.observers.pods[0]):
        check_json_lines(pod)


def test_a_member_with_a_wrong_password_stays_out_and_a_deleted_one_waits_for_it(production: Production) -> None:
    voters = production.voters
    voters.pods[0].delete()
    wrong = StatefulSet(production.network, production.directory, manifests=pods.manifests(render(VALUES)),
                        secrets=secrets(members_password="wrong"))
    wrong.create(0)
    wrong.pods[0].await_log("rejected our credentials")
    with concurrent.futures.ThreadPoolExecutor() as threads:
        deleted = threads.submit(voters.pods[1].delete, grace_seconds=60)
        voters.pods[1].await_log("the quorum needs this member: waiting for zabd-0")
        assert voters.pods[1].serves() and not wrong.pods[0].serves()
        wrong.pods[0].delete()
        voters.create(0)
        deleted.result()
    assert voters.pods[1].process and voters.pods[1].process.returncode == 0
    check_json_lines(voters.pods[1])
    voters.create(1)
    await_service(voters)


@pytest.mark.parametrize("mutual", ("need", "none"))
def test_with_tls_only_the_pod_itself_reaches_the_plaintext_port(tmp_path: pathlib.Path, mutual: str) -> None:
    """Without a network policy, and also after scaling, for which the leader must reach the new voter."""
    need("helm")
    if not namespaces.available():
        pytest.skip("no network namespaces here: needs root and ip")
    authority = Authority(tmp_path, "authority")
    own = authority.issue("zabd", hosts=["*.zabd-members.default.svc"])
    files = {"tls.crt": own.certificate.read_bytes(), "tls.key": own.key.read_bytes(),
             "ca.crt": authority.certificate.read_bytes()}
    trust = ssl.create_default_context(cafile=str(authority.certificate))
    trust.load_cert_chain(authority.issue("app").pem)

    def voters(replicas: int) -> StatefulSet:
        values = {"replicas": replicas, "tls": {"secretName": "own", "clientAuth": mutual}}
        return StatefulSet(network, tmp_path, manifests=pods.manifests(render(values)), secrets={"own": files})

    with pods.cluster(tmp_path / "cluster", cache_seconds=0) as network:
        first = voters(2)
        first.create(0, 1)
        await_service(first)
        more = voters(3)
        more.create(2)
        await_service(more)
        eventually(lambda: zabctl(more.pods[2], "config").count(":participant") == 3, more.logs)
        for number, pod in (first.pods | more.pods).items():
            assert "zookeeper" in zabctl(pod, "ls", "/") and zabctl(pod, "status", "--named")
            with pytest.raises(ConnectionRefusedError):
                socket.create_connection((pod.address, 2181), SECONDS).close()
            with wire.RawConnection(pod.address, 2281, SECONDS) as link:
                link.socket = trust.wrap_socket(link.socket, server_hostname=f"zabd-{number}.zabd-members.default.svc")
                assert link.connect().timeout_ms > 0
