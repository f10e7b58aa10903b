"""`zabd init` writes bundles that work, and keeps its keys. tests/install/test_join.py installs them."""

import itertools
import os
import subprocess

import pytest

import harness
from credential_records import fingerprint
from test_zabctl import binary
from waiting import SECONDS

pytestmark = pytest.mark.usefixtures("only_zabd")

HOSTS = "zk1.example.org 192.0.2.2 2001:db8::3"


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("RES_OPTIONS", "attempts:0")     # asks no name server for the names of addresses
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
            if file.is_file() and file.suffix != ".tmp" and file.stem != "written"}


def refused(words, reason):
    done = attempt(words)
    assert done.returncode == 2 and reason in done.stderr, done.stdout + done.stderr


def crl_command(home, *revoked):
    """Prints a CRL of the directory's CA."""
    authority = f"openssl ca -config crl.cnf -cert {home}/ca.pem -keyfile {home}/ca.key"
    return "; ".join([r"printf '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n' >crl.cnf", ": >index",
                      *(f"{authority} -revoke {home}/{file}" for file in revoked), f"{authority} -gencrl -crldays 1"])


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
    assert "PRIVATE" not in changed.pop("a/issued.pem") and sorted(changed) == ["a/server.pem", "app/client.pem"]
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


@pytest.mark.parametrize("key, extension, root, reason", [
    ("rsa:2048", "-addext keyUsage=keyCertSign", "", "the CA CN=own lacks its root"),
    ("rsa:2048", "", "root.pem", "does not include key usage"),
    ("rsa:1024", "-addext keyUsage=keyCertSign", "root.pem", "too weak")])
def test_a_ca_that_standard_clients_refuse_is_not_taken(home, key, extension, root, reason):
    harness.run("bash", "-ec", f"""request='openssl req -x509 -nodes -days 30'
        $request -newkey rsa:2048 -addext keyUsage=keyCertSign -subj /CN=root -keyout root.key -out root.pem
        $request -newkey {key} {extension} -subj /CN=own -keyout own.key -out own.pem -CA root.pem -CAkey root.key
        cat own.pem {root} >given.pem""")
    refused("a --ca given.pem --ca-key own.key", reason)
    assert files(home) == {}

    init("a")       # an ensemble that has such a CA already can still renew
    os.replace("given.pem", home / "ca.pem")
    assert "standard TLS clients refuse" in init("--renew --ca-key own.key")


def test_a_member_that_is_named_by_address_gets_the_name_of_that_address(home):
    init("127.0.0.1")
    assert is_valid(home / "127.0.0.1/server.pem", "-verify_ip 127.0.0.1 -verify_hostname localhost")


@pytest.mark.parametrize("saved", [">>zabd-ensemble/ca.pem", "| sed 's/$/\\r/' >zabd-ensemble/crl.pem",
                                   "| openssl crl -outform DER >zabd-ensemble/leak.crl"])
def test_a_crl_reaches_every_trust_store_and_a_renewal_does_not_undo_it(home, saved):
    init("a --client shop --client mail")
    harness.run("bash", "-ec", f"{crl_command(home, 'mail/client.pem')} {saved}")
    for words in ("", "--renew", "--add b"):
        assert "mail: client, certificate revoked by a CRL" in init(words)
        assert is_valid(home / "a/server.pem", "-crl_check") and is_valid(home / "shop/client.pem", "-crl_check")
        assert not is_valid(home / "mail/client.pem", "-crl_check")
    init("--new-key mail")
    assert is_valid(home / "mail/client.pem", "-crl_check") and files(home / "b")["ca.pem"].count("BEGIN X509 CRL") == 1


@pytest.mark.parametrize("change, reason", [
    ("echo revoked >leak.crl", "has no CRL"),
    (f"{crl_command('.')} | head -3 >crl.pem", "truncated"),
    (f"{crl_command('../other')} >foreign.crl", "none of the trusted CAs"),
    (f"{crl_command('.', 'a/server.pem')} >leak.crl", "--new-key a"),
    ("echo short >operator-token", "is not a token"),
    ("echo >super-password", "must have one line"),
    ("echo ZABD_CRYPT_PASSWORD=other >>store.env", "than archive-password"),
    ("cp ../other/ca.key .", "not in ca.pem"),
    ("cp ../other/ca.* .", "the members would refuse it"),
    ("cp b/server.pem a", "not for the host a"),
    ("cp app/client.pem a/server.pem", "not for the host a"),
    *[(f"echo '# mine' >>{name}", f"{name}: has been edited")
      for name in ("a/ca.pem", "a/operator-token", "b/zoo.cfg", "b/store.env", "app/ca.pem", "app/zabctl.conf")]])
def test_a_file_that_would_not_be_in_force_is_refused(home, change, reason):
    init("a b --archive crypt+s3://bucket/zk")
    init("a --directory other")
    harness.run("bash", "-ec", change, cwd=home)
    before = files(home)
    refused("", reason)
    assert files(home) == before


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
    ("a --archive gs://bucket", "rclone config"), ("a --rotate", "has no ensemble")])
def test_a_wrong_first_command_writes_nothing(home, words, error):
    done = attempt(words)
    assert done.returncode == 2 and error in done.stderr and not home.exists()


@pytest.mark.parametrize("words, error", [
    ("a b x", "other members"), ("--add d --replace x", "x is not a member"), ("--add b --replace b", "only zabd join"),
    ("--add app", "is a client"), ("--client operator-token", "cannot name"),
    ("--rotate --new-key x", "neither a member nor a client")])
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


@pytest.mark.parametrize("mistake, why", ((" hidden", "is not NAME=value"), ('="hidden', "a quote is not closed")))
def test_a_mistake_in_the_credentials_reaches_no_bundle(home, mistake, why):
    init("a")
    before = files(home / "a")
    (home / "store.env").write_text(f"# new\nAWS_SECRET_ACCESS_KEY{mistake}\n")
    done = attempt("")
    assert done.returncode == 2 and f"store.env:2: {why}" in done.stderr and "hidden" not in done.stderr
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


def test_a_killed_rotation_forgets_no_former_secret(home, tmp_path):
    init("a")
    for call in itertools.count(1):
        former = files(home / "a")
        attempt(f"--rotate --directory {home}",
                LD_PRELOAD=os.environ["ZABD_INTERRUPTING_SHIM"], ZABD_INTERRUPT_BELOW=str(home),
                ZABD_INTERRUPT_AT=str(call), ZABD_INTERRUPT_MARK=f"mark-{call}", ZABD_INTERRUPT_BY="kill")
        if not (tmp_path / f"mark-{call}").exists():
            break
        init("--rotate")
        login = former["zabctl.conf"].partition("digest:")[2].strip()
        for secret in (former["operator-token"].strip(), f"\n{login}"):     # see znode/super_password.hpp
            assert f"retired.{fingerprint(secret)}=" in files(home)["a/ensemble.conf"]
    assert call > 10
