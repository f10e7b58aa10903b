"""`zabd init` writes bundles that work, and keeps its keys. tests/install/test_join.py installs them."""

import itertools
import os
import subprocess

import pytest

import harness
from test_zabctl import binary
from waiting import SECONDS

pytestmark = pytest.mark.usefixtures("only_zabd")

HOSTS = "zk1.example.org 192.0.2.2 2001:db8::3"


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    return tmp_path / "zabd-ensemble"


def attempt(words, **environment):
    return subprocess.run([harness.zabd_binary(), "init", *words.split()], capture_output=True, text=True,
                          env={**os.environ, **environment}, timeout=SECONDS)


def init(words="", **environment):
    done = attempt(words, **environment)
    assert done.returncode == 0, done.stderr
    return done.stdout


def files(home):
    return {str(file.relative_to(home)): file.read_text() for file in home.rglob("*")
            if file.is_file() and file.suffix != ".tmp" and file.name != "written"}


def is_valid(file, options):
    command = ["openssl", "verify", "-x509_strict", "-CAfile", file.with_name("ca.pem"), *options.split(), file]
    return subprocess.run(command).returncode == 0


def test_each_certificate_is_for_its_holder_alone(home):
    init(HOSTS)
    for host, kind in zip(HOSTS.split(), ("hostname", "ip", "ip")):
        for purpose in ("sslserver", "sslclient"):
            assert is_valid(home / host / "server.pem", f"-purpose {purpose} -verify_{kind} {host}")
    assert is_valid(home / "app/client.pem", "-purpose sslclient")
    assert not is_valid(home / "app/client.pem", "-purpose sslserver")
    assert [file for file in [home, *home.rglob("*")] if file.stat().st_mode & 0o077] == [home / "ca.pem"]
    found = files(home)
    assert [name for name, text in found.items() if found["ca.key"].splitlines()[2] in text] == ["ca.key"]
    assert sorted(files(home / "app")) == ["ca.pem", "client.pem", "zabctl.conf"]
    assert "server=zk1.example.org:2281,192.0.2.2:2281,[2001:db8::3]:2281\n" in found["app/zabctl.conf"]


def test_a_server_takes_the_bundle_and_its_client(home, tmp_path):
    init(harness.HOST)
    bundle, port = home / harness.HOST, harness.free_port()
    lines = (bundle / "zoo.cfg").read_text().replace("/etc/zabd", str(bundle)).splitlines()
    keys = dict(line.split("=", 1) for line in lines if line.startswith(("ssl.", "Digest")))
    with harness.zabd(tmp_path / "server", keys, secureClientPort=port):
        zabctl = [binary(), "--config", home / "app/zabctl.conf", "--server", f"{harness.HOST}:{port}"]
        assert "x509: CN=app\n" in harness.run(*zabctl, "whoami")
        harness.run(*zabctl, "create", "/closed", "secret", "x509:CN=other:r")
        password = (home / "super-password").read_text().strip()
        assert harness.run(*zabctl, "--auth", f"digest:super:{password}", "get", "/closed").strip() == "secret"


def test_every_command_can_be_repeated_and_no_id_returns(home):
    commands = ["a b c --archive crypt+s3://bucket/zk", "--add d --replace b", "--add e", "--remove e", "--client shop"]
    for command in commands:
        init(command)
        before = files(home)
        assert "wrote" not in init(command) + init("C b a") and files(home) == before
    init("--add b")
    assert (home / "b/myid").read_text() == "6\n"
    assert "server=a:2281,c:2281,d:2281,b:2281\n" in files(home)["shop/zabctl.conf"]


def test_the_bundles_name_the_clients_as_first_tenants_whatever_the_source_says(home):
    init("a b --client shop --client mail")
    assert {"zabd.firstTenants=mail,shop", "enforceQuota=true"} < set(files(home)["b/zoo.cfg"].splitlines())
    (home / "zoo.cfg").write_text(files(home)["zoo.cfg"] + "zabd.firstTenants=stale\nmaxClientCnxns=0")
    assert "zabctl tenant add billing\n" in init("--client billing")
    lines = files(home)["a/zoo.cfg"].splitlines()
    assert [line for line in lines if line.startswith("zabd.firstTenants")] == ["zabd.firstTenants=billing,mail,shop"]


def test_a_renewal_changes_only_the_certificates(home):
    init("a --days 1")
    before = files(home)
    init("--renew")
    changed = {name: text for name, text in files(home).items() if text != before[name]}
    assert sorted(changed) == ["a/server.pem", "app/client.pem"]
    for name, text in changed.items():
        assert text.partition("END PRIVATE")[0] == before[name].partition("END PRIVATE")[0]
        harness.run("openssl", "x509", "-in", home / name, "-checkend", str(364 * 86400))


@pytest.mark.parametrize("algorithm", ["rsa:2048", "ed25519"])
def test_an_intermediate_ca_of_ones_own(home, tmp_path, algorithm):
    request = f"openssl req -x509 -newkey {algorithm} -days 30 -addext keyUsage=keyCertSign"
    harness.run("bash", "-ec", f"""echo secret >password
        {request} -subj /CN=root -nodes -keyout root.key -out root.pem
        {request} -subj /CN=own -passout file:password -keyout own.key -out own.pem -CA root.pem -CAkey root.key
        cat root.pem >>own.pem""")
    assert "password" in attempt("a --ca own.pem --ca-key own.key").stderr
    init("a --ca own.pem --ca-key own.key --ca-password-file password")
    assert not (home / "ca.key").exists() and "--ca-key" in attempt("--add b").stderr
    init("--add b --ca-key own.key --ca-password-file password")
    assert is_valid(home / "b/server.pem", "-verify_hostname b")
    end_of = "openssl x509 -noout -enddate -in".split()
    assert harness.run(*end_of, home / "b/server.pem") == harness.run(*end_of, "own.pem")
    assert "not the certificate of a CA" in attempt(f"x --directory other --ca {home}/a/server.pem").stderr


def test_edits_and_credentials_reach_the_bundles(home):
    assert "own disks" in init("a")
    (home / "zoo.cfg").write_text((home / "zoo.cfg").read_text() + "maxClientCnxns=0", "utf-8-sig", newline="\r\n")
    assert "credentials" in init("--archive s3://b/zk", AWS_ACCESS_KEY_ID="brief", AWS_SESSION_TOKEN="token")
    assert "first" not in init("--archive s3://b/zk", AWS_ACCESS_KEY_ID="first")
    assert "keeps its AWS_ACCESS_KEY_ID" in init("--archive s3://b/zk", AWS_ACCESS_KEY_ID="second")
    bundle = files(home / "a")
    assert bundle["store.env"].endswith("\nAWS_ACCESS_KEY_ID='first'\n")
    assert {"maxClientCnxns=0", "zabd.archive.store=s3://b/zk"} < set(bundle["zoo.cfg"].splitlines())
    assert "archive.directory" not in bundle["zoo.cfg"]


@pytest.mark.parametrize("words, error", [
    ("", "has no ensemble"), ("--renew", "has no ensemble"), ("a b A", "twice"), ("a,b,c", "one word"),
    ("a:2181", "without a port"), ("root@a", "not a host"), ("../a", "not a host"), ("0.0.0.0", "not a host"),
    ("10.0.0.256", "not a host"), ("localhost b c", "loopback"), ("a --client a", "cannot name"),
    ("a --client ../x", "cannot name"), ("a --archive backups", "absolute"), ("a --archive /tmp/zk", "cannot see"),
    ("a --archive gs://bucket", "rclone config")])
def test_a_wrong_first_command_writes_nothing(home, words, error):
    done = attempt(words)
    assert done.returncode == 2 and error in done.stderr and not home.exists()


@pytest.mark.parametrize("words, error", [
    ("a b x", "other members"), ("--add d --replace x", "x is not a member"), ("--add b --replace b", "only zabd join"),
    ("--add app", "is a client"), ("--client operator-token", "cannot name")])
def test_a_wrong_change_changes_nothing(home, words, error):
    init("a b c")
    before = files(home)
    done = attempt(words)
    assert done.returncode == 2 and error in done.stderr and files(home) == before


@pytest.mark.parametrize("name", ["ca.pem", "ca.key", "super-password", "operator-token", "archive-password"])
def test_a_lost_secret_is_not_made_anew(home, name):
    init("a --archive crypt+s3://bucket/zk")
    (home / name).unlink()
    assert name in attempt("a --archive crypt+s3://bucket/zk --renew").stderr and not (home / name).exists()


def test_new_credentials_leave_the_password_of_the_backups(home):
    init("a --archive crypt+s3://bucket/zk", ZABD_CRYPT_PASSWORD="a password of my own")
    (home / "store.env").write_text("AWS_ACCESS_KEY_ID=new")
    init("--archive crypt+s3://bucket/zk")
    assert files(home)["a/store.env"] == "AWS_ACCESS_KEY_ID=new\nZABD_CRYPT_PASSWORD='a password of my own'\n"


def test_a_mistake_in_the_credentials_reaches_no_bundle(home):
    init("a")
    before = files(home / "a")
    (home / "store.env").write_text("# new\nAWS_SECRET_ACCESS_KEY hidden\n")
    done = attempt("")
    assert done.returncode == 2 and "store.env:2: is not NAME=value" in done.stderr and "hidden" not in done.stderr
    assert files(home / "a") == before


def test_a_new_super_password_needs_its_digest(home):
    init("a")
    (home / "super-password").write_text("new\n")
    assert "superDigest=super:" in attempt("").stderr and ":new" not in files(home)["a/zabctl.conf"]


def test_a_mistyped_successor_does_not_stay_a_member(home):
    init("a b c")
    init("--add typo --replace b")
    assert "give --replace typo" in attempt("--add d --replace b").stderr
    init("--add d --replace typo")
    assert "server=a:2281,c:2281,d:2281\n" in files(home)["app/zabctl.conf"]


def test_a_replacement_can_be_called_off(home):
    init("a b c")
    before = files(home)
    init("--add d --replace b")
    assert "removed.2=b\n" in files(home)["b/ensemble.conf"]
    for _ in range(2):
        init("--reinstate b --remove d")
    after = files(home)
    assert [name for name in before if after[name] != before[name] and "ensemble.conf" not in name] == []
    assert "removed.2" not in after["b/ensemble.conf"] and "removed.4=d\n" in after["d/ensemble.conf"]
    assert "x is not a member" in attempt("--reinstate x").stderr


def test_a_killed_run_is_finished_by_the_next(home, tmp_path):
    for call in itertools.count(1):
        directory = tmp_path / str(call)
        words = f"a --directory {directory}"
        attempt(words, LD_PRELOAD=os.environ["ZABD_INTERRUPTING_SHIM"], ZABD_INTERRUPT_BELOW=str(directory),
                ZABD_INTERRUPT_AT=str(call), ZABD_INTERRUPT_MARK=f"mark-{call}", ZABD_INTERRUPT_BY="kill")
        if not (tmp_path / f"mark-{call}").exists():
            break
        before = files(directory)
        init(words)
        assert before.items() <= files(directory).items() and is_valid(directory / "a/server.pem", "")
    assert call > 20
