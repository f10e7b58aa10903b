"""The C++ library, zabctl and the scripts of examples/http with an application's bundle, as `zabd init` writes it."""

import contextlib
import os
import random
import shutil
import subprocess
import time

import pytest

import credential_records as records
import harness
from admin import admin_server
from programs import Program, run
from sources import ROOT
from test_client_tokens import CREDENTIAL_ENDED, HOLDER, LOCK_LOST, USAGE, operator_of
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

REVOKED = "the certificate has been revoked"
LOCK_SCRIPT = ROOT / "examples/http/lock.sh"
JOB = ("sh", "-c", "echo running; exec sleep 600")


class Site:
    """One server with the certificate of a member. An address has the usual ports, and a name those that are free."""

    def __init__(self, directory, host):
        self.home, self.host = directory / "ensemble", host
        self.port, team_port = (harness.free_port(), harness.free_port()) if host == "localhost" else (2281, 2282)
        self.variables = {"ZABD_URLS": f"https://{host}:{team_port}"} if host == "localhost" else {}
        harness.run(harness.zabd_binary(), "init", host, "--directory", self.home,
                    env={**os.environ, "RES_OPTIONS": "attempts:0"})      # asks no name server
        self.server = admin_server(directory / "server", {
            "secureClientPort": self.port, "secureClientPortAddress": host, "zabd.admin.teamPort": team_port,
            "ssl.keyStore.location": self.home / host / "server.pem", "ssl.trustStore.location": self.home / "ca.pem"})

    def bundle(self, name, target):
        """Moved to `target`."""
        harness.run(harness.zabd_binary(), "init", "--client", name, "--directory", self.home)
        shutil.copytree(self.home / name, target)
        settings = target / "zabctl.conf"
        settings.write_text(settings.read_text().replace(":2281", f":{self.port}"))
        return target

    def revoke(self, certificate):
        key = run(["openssl", "x509", "-pubkey", "-noout", "-in", certificate]).stdout
        der = subprocess.check_output(["openssl", "pkey", "-pubin", "-outform", "DER"], input=key.encode())
        with operator_of(self.server) as operator:
            records.store(operator, der, kind="certificate", name="CN=app", issued=1, revoked=int(time.time() * 1000))

    def commands(self, bundle, lock, *job):
        """Of the library, zabctl and the script, with their environment."""
        variables = {**os.environ, "ZABD_BUNDLE": str(bundle), **self.variables}
        return [([HOLDER, f"{lock}-library", "bundle", bundle], os.environ),
                ([os.environ["ZABCTL_BINARY"], "lock", f"{lock}-zabctl", "--", *job], variables),
                ([LOCK_SCRIPT, f"{lock}-script", *job], variables)]

    def outcomes(self, bundle, **options):
        done = [run(command, env=variables, **options)
                for command, variables in self.commands(bundle, "/once", "echo", "acquired")]
        return [(one.returncode, one.stdout + one.stderr) for one in done]


@contextlib.contextmanager
def running(directory, host):
    made = Site(directory, host)
    with made.server:
        eventually(lambda: harness.listens(made.server.pid, made.port))
        yield made


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    address = "127." + ".".join(str(random.SystemRandom().randint(1, 254)) for _ in range(3))
    with running(tmp_path_factory.mktemp("bundles"), address) as made:
        yield made


def assert_all_acquire(outcomes):
    assert [(code, printed.splitlines()[0]) for code, printed in outcomes] == [(0, "acquired")] * 3, outcomes


def test_a_bundle_with_host_names(tmp_path):
    with running(tmp_path, "localhost") as site:
        assert_all_acquire(site.outcomes(site.bundle("app", tmp_path / "app")))


def test_a_moved_bundle_with_addresses_and_the_line_ends_of_windows(site, tmp_path):
    bundle = site.bundle("app", tmp_path / "my: app")
    for file in bundle.iterdir():
        if file.suffix in (".conf", ".pem"):
            file.write_bytes(file.read_bytes().replace(b"\n", b"\r\n"))
    (bundle / "zabctl.conf").write_bytes(b"\xef\xbb\xbf" + (bundle / "zabctl.conf").read_bytes())
    other = site.bundle("other", tmp_path / "other")
    assert_all_acquire(site.outcomes("../my: app/", cwd=other))
    assert "x509: CN=app\n" in run([os.environ["ZABCTL_BINARY"], "--bundle", bundle, "whoami"], cwd=other).stdout


def without_lines(bundle, key):
    lines = (bundle / "zabctl.conf").read_text().splitlines(keepends=True)
    (bundle / "zabctl.conf").write_text("".join(line for line in lines if not line.startswith(key)))


@pytest.mark.parametrize("cause, damage", [
    ("ca.pem", lambda bundle: (bundle / "ca.pem").unlink()),
    ("client.pem", lambda bundle: (bundle / "client.pem").write_text("")),
    ("zabctl.conf", lambda bundle: (bundle / "zabctl.conf").unlink()),
    ("lacks tls-ca", lambda bundle: without_lines(bundle, "tls-")),
    ("lacks tls-cert", lambda bundle: without_lines(bundle, "tls-cert")),
    ("lacks server", lambda bundle: without_lines(bundle, "server")),
    ("zabd init has written", shutil.rmtree),
    ("members", lambda bundle: (bundle / "ensemble.conf").touch())])
def test_an_incomplete_bundle_is_refused_with_the_cause(site, tmp_path, cause, damage):
    bundle = site.bundle("app", tmp_path / "app")
    damage(bundle)
    library, *programs = site.outcomes(bundle)
    assert library[1].startswith("end -8 ") and cause in library[1]
    assert [(code, cause in printed) for code, printed in programs] == [(USAGE, True)] * 2, programs


def test_a_script_does_not_use_a_bundle_in_plaintext(site, tmp_path):
    done = run([LOCK_SCRIPT, "/lock", "true"], env={**os.environ, "ZABD_BUNDLE": site.bundle("app", tmp_path / "app"),
                                                    "ZABD_URLS": f"http://{harness.HOST}:{site.server.admin_port}"})
    assert done.returncode == USAGE and "https://" in done.stderr


def test_each_client_says_that_its_certificate_is_revoked(site, tmp_path):
    bundle = site.bundle("leaked", tmp_path / "leaked")
    with contextlib.ExitStack() as stack:
        library, zabctl, script = (stack.enter_context(Program(command, env=variables))
                                   for command, variables in site.commands(bundle, "/leaked", *JOB))
        for program in (library, zabctl, script):
            program.expect("^(acquired|running)$")
        site.revoke(bundle / "client.pem")
        library.expect("^grant lost$")
        library.say("")
        library.expect(f"^held=false get -1011 .*: {REVOKED}$")
        for program, code in ((zabctl, LOCK_LOST), (script, 75)):
            assert program.end() == code and REVOKED in program.output, program.output
    outcomes = site.outcomes(bundle)
    assert [code for code, printed in outcomes if REVOKED in printed] == [0, CREDENTIAL_ENDED, 1], outcomes


def test_a_client_goes_on_if_its_bundle_has_a_new_certificate_when_the_old_one_is_revoked(site, tmp_path):
    bundle, new = site.bundle("old", tmp_path / "old"), site.bundle("new", tmp_path / "new")
    with Program([os.environ["ZABCTL_BINARY"], "--bundle", bundle, "--session-timeout", "2s"]) as shell:
        shell.say("whoami")
        shell.expect("x509: CN=old")
        (new / "client.pem").replace(bundle / "client.pem")
        site.revoke(site.home / "old/client.pem")
        shell.expect("WATCHER: .*connected")
        shell.say("whoami")
        shell.expect("x509: CN=new")
