"""The configurations in deployments.py work: all members serve, the site's client writes, and strangers cannot read."""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import hmac
import http.client
import pathlib
import re
import shutil
import socket
import ssl

import pytest
from puresasl.client import SASLClient

import harness
import namespaces
import wire
from certificates import PASSWORD, Certificate, openssl
from deployments import PORTS, SHAPES, USER, Client, Shape
from ensemble import TIMES, Ensemble
from mixed import needs_java
from secured import Certificates, context
from test_sasl import ids, log_in
from test_stores import JavaStore
from waiting import SECONDS, eventually
from wire import Err, Mode, Op

SUBJECT = r"CN=app,O=Pay\, and more,C=DE"
LOGIN_REQUIRED = -124


# --- stores ---

def der(tag: int, *parts: bytes) -> bytes:
    body = b"".join(parts)
    size = len(body).to_bytes(2, "big").lstrip(b"\0") or b"\0"
    return bytes([tag]) + (size if len(body) < 0x80 else bytes([0x80 + len(size)]) + size) + body


def trust_store(certificate: pathlib.Path, password: str) -> bytes:
    """PKCS12 (RFC 7292) with Java's mark of a trusted entry. OpenSSL writes that mark only from version 3.2 on."""
    sequence, set_of, octets, explicit = 0x30, 0x31, 0x04, 0xA0
    data, certificate_bag, x509, trusted_for, any_use, sha256 = (der(0x06, bytes.fromhex(oid)) for oid in (
        "2a864886f70d010701", "2a864886f70d010c0a0103", "2a864886f70d01091601", "6086480186f966adca7b0101", "551d2500",
        "608648016503040201"))

    def typed(kind: bytes, content: bytes) -> bytes:
        return der(sequence, kind, der(explicit, der(octets, content)))

    value = typed(x509, ssl.PEM_cert_to_DER_cert(certificate.read_text()))
    mark = der(set_of, der(sequence, trusted_for, der(set_of, any_use)))
    safes = der(sequence, typed(data, der(sequence, der(sequence, certificate_bag, der(explicit, value), mark))))
    salt, wide_password = b"8 bytes!", (password + "\0").encode("utf-16-be")
    key = hashlib.sha256(b"\3" * 64 + salt * 8 + (wide_password * 32)[:64]).digest()    # appendix B, one iteration
    mac = der(sequence, der(sequence, sha256, der(0x05)), der(octets, hmac.digest(key, safes, "sha256")))
    return der(sequence, der(0x02, b"\3"), typed(data, safes), der(sequence, mac, der(octets, salt)))


class Stores:
    """The stores of each host, made when a shape first names them."""

    def __init__(self, directory: pathlib.Path, certificates: Certificates) -> None:
        self.certificates = certificates
        self._directory = directory
        self._issued = {harness.HOST: certificates.server}

    def certificate(self, host: str) -> Certificate:
        if host not in self._issued:
            self._issued[host] = self.certificates.authority.issue(host, [host])
        return self._issued[host]

    def path(self, host: str, name: str) -> pathlib.Path:
        file = self._directory / f"{host}-{name}"
        if not file.exists():
            self._make(file, name, self.certificate(host))
        return file

    def _make(self, file: pathlib.Path, name: str, own: Certificate) -> None:
        authority = self.certificates.authority
        password = "" if "no-password" in name else PASSWORD
        export = ("pkcs12", "-export", "-in", own.pem, "-out", file, "-passout", f"pass:{password}", "-certfile")
        java_store = JavaStore(file, "JKS" if name.startswith("keytool8") else "PKCS12")
        match name:
            case "keys.pem":
                shutil.copy(own.pem, file)
            case "trust.pem":
                shutil.copy(authority.certificate, file)
            case "keys.p12" | "keys-p12.jks" | "keys-no-password.p12":
                openssl(*export, authority.certificate)
            case "keys-repeated.p12":
                openssl(*export, own.certificate)
            case "trust.p12" | "trust-p12.jks" | "trust-no-password.p12":
                file.write_bytes(trust_store(authority.certificate, password))
            case "keytool-keys.jks" | "keytool8-keys.jks":
                java_store.add_key(own, authority)
            case "keytool-trust.jks" | "keytool8-trust.jks":
                java_store.trust(authority)
            case _:
                raise KeyError(f"a shape names <{name}>, which is no port, store or file of the realm")


# --- members and clients ---

class Refused(Exception):
    """The server has turned down a client's login."""


class Deployment(Ensemble):
    """The members of a shape, on free ports of loopback. `realm` is a function that starts the realm if needed."""

    def __init__(self, directory, shape, stores, realm):
        self.shape, self._stores, self._realm = shape, stores, realm
        self.places = {}        # of each member: host, folder and ports
        super().__init__(directory)

    def start(self):
        self.launch(*self.members)
        try:
            self.await_serving()
        except BaseException:
            self.__exit__()
            raise
        return self

    def await_serving(self):
        self.eventually(lambda: not {None, "read-only"} & set(self.modes().values()), "not all serve")

    def add(self, number):
        """Sets up a member, and leaves the files of the others as they are."""
        self._create(number)
        self.generate(number)

    def generate(self, number):
        """Writes a member's files, with a line for each member that has been set up."""
        keys = {"dataDir": "<folder>/data", "preAllocSize": 1024, "zabd.silenceMs": TIMES["zabd.silenceMs"],
                **self._addresses(), **self.shape.keys}
        if number in self.shape.observers:
            keys["peerType"] = "observer"
        files = {**self.shape.files, "zoo.cfg": "".join(f"{key}={value}\n" for key, value in keys.items())}
        if self.shape.line:
            lines = "".join(self.line(n, seen_by=number) + "\n" for n in self.members)
            files[self.shape.lines_in] = files.get(self.shape.lines_in, "") + lines
            self._write_number(self[number], number)
        for name, text in files.items():
            (self[number].directory / name).write_text(self._fill(number, text))
        self[number].add_environment(**{key: self._fill(number, text) for key, text in self.shape.environment.items()})

    def line(self, number, seen_by=None):
        line = self.shape.line + (":observer" if number in self.shape.observers else "")
        if number == seen_by and self.shape.own_host:
            line = line.replace("<host>", self.shape.own_host)
        return f"server.{number}={self._fill(number, line)}"

    def mode(self, number):
        """Asks as the site's client does, because some shapes have no port without TLS."""
        try:
            with self.dial(number, self.shape.client) as link:
                link.send_bytes(b"srvr")
                answer = b"".join(iter(lambda: link.socket.recv(4096), b""))
        except (OSError, wire.ConnectionClosed):
            return None
        found = re.search(r"^Mode: (\S+)$", answer.decode(), re.MULTILINE)
        return found and found[1]

    def dial(self, number, client):
        place, certificates = self.places[number], self._stores.certificates
        link = wire.RawConnection(place["host"], place[client.port])
        if client.tls:
            tls = context(certificates, certificates.app if client.certificate else None)
            link.socket = tls.wrap_socket(link.socket, server_hostname=place["host"])
        return link

    @contextlib.contextmanager
    def session(self, number, client=None):
        """Of the site's client by default, after its login."""
        client = client or self.shape.client
        with self.dial(number, client) as link:
            assert link.connect(timeout_ms=40000).timeout_ms > 0
            if client.password and log_in(link, USER, client.password) != Err.OK:
                raise Refused(client)
            if client.principal:
                self._log_in_with_kerberos(link, client.principal)
            yield link

    def _log_in_with_kerberos(self, link, principal):
        with pytest.MonkeyPatch.context() as patch:
            for variable, value in self._realm().kinit(principal).items():
                patch.setenv(variable, value)
            client, challenge = SASLClient("localhost", "zookeeper", "GSSAPI"), None
            while not client.complete:
                challenge = link.result(Op.SASL, wire.buffer(client.process(challenge) or b""))

    def _configure(self):
        self.members = {}
        for number in self.shape.members:
            self._create(number)
        for number in self.members:
            self.generate(number)

    def _create(self, number):
        member = self.members[number] = harness.zabd(self._directory / f"server{number}")
        member.owns_config = True
        self.places[number] = {"folder": member.directory, **self._settle(number)}
        member.port = self.places[number]["client"]

    def _settle(self, number):
        """Gives the member its host and ports."""
        return {"host": harness.HOST, **{name: harness.free_port() for name in PORTS}}

    def _addresses(self):
        """The keys that keep a member on loopback, and off the usual port of the HTTP endpoint."""
        addresses = {"clientPort": "clientPortAddress", "secureClientPort": "secureClientPortAddress",
                     "metricsProvider.httpPort": "metricsProvider.httpHost"}
        return {"admin.serverPort": "<admin>",
                **{address: "<host>" for port, address in addresses.items() if port in self.shape.keys}}

    def _fill(self, number, text):
        place = self.places[number]

        def value(name):
            if name == "krb5.conf":
                return self._realm().config
            if name == "keytab":
                return self._realm().keytab("zookeeper/localhost")
            return place[name] if name in place else self._stores.path(place["host"], name)

        return re.sub(r"<([\w.-]+)>", lambda found: str(value(found[1])), text)


class DeploymentOnMachines(Deployment, namespaces.NamespaceEnsemble):
    """Each member has a network of its own and the usual ports. On loopback, a line with 0.0.0.0 would reach anyone."""

    def _settle(self, number):
        self._holders[number] = self._hold_namespace(number)
        self[number].move_into(f"/proc/{self._holders[number].pid}/ns/net", namespaces.host(number))
        return {"host": namespaces.host(number), **PORTS}

    def _addresses(self):
        return {}


@pytest.fixture(scope="module")
def stores(certificates, tmp_path_factory):
    return Stores(tmp_path_factory.mktemp("stores"), certificates)


@pytest.fixture(scope="module")
def has_namespaces():
    return namespaces.available()


@pytest.fixture
def deploy(only_zabd, stores, has_namespaces, request, tmp_path):
    """A function that starts the shape of this name, and waits until all its members serve."""
    def start(name):
        shape = SHAPES[name]
        if shape.machines:
            if not has_namespaces:
                pytest.skip("no network namespaces here: needs root and ip")
            stack.enter_context(namespaces.namespace())
        kind = DeploymentOnMachines if shape.machines else Deployment
        return stack.enter_context(kind(tmp_path, shape, stores, lambda: request.getfixturevalue("realm")))

    with contextlib.ExitStack() as stack:
        yield start


# --- what holds for every shape ---

def expected_modes(shape: Shape) -> list[str]:
    followers = len(shape.members) - len(shape.observers) - 1
    return ["follower"] * followers + ["leader" if shape.line else "standalone"] + ["observer"] * len(shape.observers)


def expected_ids(shape: Shape) -> list[str]:
    """The login first."""
    login = [f"sasl:{shape.sasl_id}"] if shape.client.password or shape.client.principal else []
    return login + ([f"x509:{SUBJECT}"] if shape.client.certificate else [])


def strangers(shape: Shape) -> dict[Client, bool]:
    """Clients that lack one thing that the site's client has, and whether they get in."""
    own, found = shape.client, {}
    if own.tls:
        found[dataclasses.replace(own, tls=False, certificate=False)] = "client.portUnification" in shape.keys
    if own.certificate:
        found[dataclasses.replace(own, certificate=False)] = False
    if own.password:
        found[dataclasses.replace(own, password="guess")] = False
    if own.password or own.principal:
        found[dataclasses.replace(own, password="", principal="")] = not shape.requires_login
    return found


def answer_to_a_read(deployment, number, client, path):
    """None: the client is refused."""
    try:
        with deployment.session(number, client) as link:
            answer = link.call(Op.GET_DATA, wire.get_data(path)).err
    except (Refused, ssl.SSLError, ConnectionError, wire.ConnectionClosed):
        return None
    return None if answer == LOGIN_REQUIRED else answer


def assert_each_member_takes_a_write(deployment, parent):
    """The nodes are ephemeral, and only for the site's client if it has an identity. Returns their paths."""
    own_ids = expected_ids(deployment.shape)
    acl = [(wire.PERMS_ALL, *own_ids[0].split(":", 1))] if own_ids else wire.OPEN_ACL
    with contextlib.ExitStack() as stack:
        links = {f"{parent}-{n}": stack.enter_context(deployment.session(n)) for n in deployment.awake()}
        for path, link in links.items():
            assert ids(link) == set(own_ids)
            link.result(Op.CREATE, wire.create(path, acl=acl, flags=Mode.EPHEMERAL))
        for reader in links.values():
            reader.result(Op.SYNC, wire.sync("/"))
            for path, owner in links.items():
                assert reader.result(Op.GET_DATA, wire.get_data(path))[1].ephemeral_owner == owner.session.session_id
    return list(links)


def assert_speaks_tls(stores, host, port):
    with socket.create_connection((host, port), timeout=SECONDS) as plain:
        context(stores.certificates, stores.certificate(host)).wrap_socket(plain, server_hostname=host).close()


@pytest.mark.parametrize("name", [
    pytest.param(name, marks=[needs_java] if "<keytool" in repr(shape) else []) for name, shape in SHAPES.items()])
def test_it_works(name, deploy, stores):
    deployment, shape = deploy(name), SHAPES[name]
    assert sorted(deployment.modes().values()) == expected_modes(shape)
    path, *_ = assert_each_member_takes_a_write(deployment, "/node")

    for number, place in deployment.places.items():
        for stranger, gets_in in strangers(shape).items():
            assert answer_to_a_read(deployment, number, stranger, path) == (Err.NO_AUTH if gets_in else None), stranger
        if shape.warning:
            deployment[number].await_in_log(shape.warning)
        if shape.keys.get("sslQuorum") == "true" and len(shape.members) > 1:
            assert_speaks_tls(stores, place["host"], place["election"])


# --- what single shapes are for ---

def test_strimzi_grows_from_three_members_to_four(deploy):
    """As the operator does it: the new member starts as a participant, then one request names all by their hosts."""
    deployment = deploy("strimzi")
    deployment.add(4)
    deployment.launch(4)
    deployment[4].await_in_log("listens on")
    lines = [deployment.line(number) for number in deployment.members]
    with deployment.session(1) as link:
        link.result(Op.RECONFIG, wire.reconfig(members=",".join(lines)))
    deployment.await_serving()
    assert_each_member_takes_a_write(deployment, "/grown")
    for number in deployment.members:
        with deployment.session(number) as link:
            assert link.result(Op.GET_DATA, wire.get_data("/zookeeper/config"))[0].decode().splitlines()[:-1] == lines

    leader = deployment.leader()
    deployment.kill(leader)
    deployment.await_all_in()           # a quorum is now three, so the new member has voted
    deployment.generate(leader)         # a pod writes its zoo.cfg at each start
    deployment.launch(leader)
    deployment.await_all_in()
    assert_each_member_takes_a_write(deployment, "/restarted")


def test_pulsar_with_local_sessions_reads_without_a_quorum(deploy):
    deployment = deploy("pulsar-chart-read-only")
    with deployment.session(1) as link:
        link.result(Op.CREATE, wire.create("/kept", b"data"))
    deployment.kill(2, 3)
    deployment.await_mode(1, "read-only")
    with wire.open_session(deployment[1], read_only=True) as link:
        assert link.result(Op.GET_DATA, wire.get_data("/kept"))[0] == b"data"


def test_clickhouse_takes_the_large_nodes_that_its_java_env_allows(deploy):
    with deploy("clickhouse").session(2) as link:
        link.result(Op.CREATE, wire.create("/large", bytes(2 << 20)))


def test_an_endpoint_on_all_addresses_without_credentials_answers_only_health_checks(deploy):
    place = deploy("ansible-admin-on-all-addresses").places[1]

    def status(path):
        with contextlib.closing(http.client.HTTPConnection(place["host"], place["admin"], timeout=SECONDS)) as link:
            link.request("GET", path)
            return link.getresponse().status

    assert (status("/commands/ruok"), status("/commands/configuration")) == (200, 401)


def test_a_member_listens_on_each_address_of_its_line(deploy):
    for place in deploy("several-addresses").places.values():
        for host in (place["host"], "127.0.0.2"):
            socket.create_connection((host, place["election"]), timeout=SECONDS).close()


def test_followers_listen_for_observers(deploy):
    deployment = deploy("observer-masters")
    eventually(lambda: sum(harness.listens(deployment[n].pid, PORTS["observers"]) for n in deployment.followers()) == 2)
