"""A hard quota that zabctl has accepted is enforced, and an application cannot change it."""

import base64
import hashlib
import subprocess

import pytest

import harness
from test_zabctl import FAILED, NOT_ALLOWED, OK, PATIENT, binary
from waiting import SECONDS

pytestmark = pytest.mark.usefixtures("only_zabd")

SUPER = "--auth", "digest:super:secret"
DIGEST = "super:" + base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()
LIMITS = "/zookeeper/quota/shop/zookeeper_limits"


@pytest.fixture
def serve(make_server, tmp_path):
    """Starts a server with the node /shop, and returns a function that runs zabctl on it."""
    def start(closed, **config):
        server = make_server(config={"DigestAuthenticationProvider.superDigest": DIGEST, **config}).start()

        def ask(*words, code=OK, zkcli=False):
            command = [tmp_path / "zkCli.sh", "-server"] if zkcli else [binary(), *PATIENT, "--server"]
            lines = "addauth digest super:secret\n" + " ".join(words) + "\n" if zkcli else ""
            done = subprocess.run([*command, server.address, *([] if zkcli else words)], input=lines, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=SECONDS)
            assert done.returncode == code, done.stdout
            return done.stdout

        (tmp_path / "zkCli.sh").symlink_to(binary())
        ask("create", "/shop")
        if closed:
            ask("setAcl", "/zookeeper/quota", "world:anyone:r")
        return ask
    return start


def add_tenant(ask, name, grant):
    ask(*SUPER, "create", "-p", f"/zookeeper/zabd_tenants/{name}", f"subtree=/{name}\n{grant}")


def is_enforced(ask):
    return "quota" in ask("create", "/shop/large", "x" * 2000, code=FAILED).lower()


@pytest.mark.parametrize("flag", ["-B", "-N"])
def test_a_closed_ensemble_refuses_a_hard_quota_that_it_would_ignore(serve, flag):
    ask = serve(closed=True)
    assert "enforceQuota=true" in ask(*SUPER, "setquota", flag, "1000", "/shop", code=FAILED)
    assert ask("ls", "/zookeeper/quota") == "[]\n"
    assert ask(*SUPER, "setquota", flag.lower(), "1000", "/shop") == ""
    assert "enforce" not in ask("setquota", flag, "1000", "/shop", zkcli=True)
    assert "HardLimit=1000" in ask("listquota", "/shop")


def test_with_open_quotas_it_is_stored_with_a_warning(serve):
    ask = serve(closed=False)
    assert "enforce no hard quota" in ask("setquota", "-B", "1000", "/shop")
    ask("create", "/shop/large", "x" * 2000)


def test_any_tenant_makes_the_servers_enforce_it(serve):
    ask = serve(closed=True)
    add_tenant(ask, "mail", "")
    assert ask(*SUPER, "setquota", "-B", "1000", "/shop") == ""
    assert is_enforced(ask)


@pytest.mark.parametrize("zkcli", [False, True])
@pytest.mark.parametrize("was_open", [False, True])
def test_the_nodes_of_a_quota_are_as_closed_as_their_root(serve, was_open, zkcli):
    ask = serve(closed=not was_open, enforceQuota="true")
    if was_open:
        ask("setquota", "-n", "100", "/shop")
        ask("setAcl", "/zookeeper/quota", "world:anyone:r")
    ask(*([] if zkcli else SUPER), "setquota", "-B", "1000", "/shop", zkcli=zkcli)
    for words in (["setquota", "-B", "9999", "/shop"], ["delquota", "/shop"], ["set", LIMITS, "x"], ["delete", LIMITS],
                  ["setAcl", LIMITS, "world:anyone:cdrwa"], ["create", "/zookeeper/quota/shop/large"]):
        ask(*words, code=NOT_ALLOWED)
    assert is_enforced(ask)


def test_a_team_lists_only_its_own_quotas(serve):
    ask = serve(closed=False)
    add_tenant(ask, "shop", f"write=ip:{harness.HOST}")
    add_tenant(ask, "mail", "")
    for path in ("/shop/orders", "/mail"):
        ask(*SUPER, "create", path)
        ask(*SUPER, "setquota", "-N", "7", path)
    assert "countHardLimit=7\nOutput stat for /shop/orders count=1," in ask("listquota", "/shop/orders")
    assert "zabctl tenant show" in ask("listquota", "/shop")
    ask("setquota", "-N", "8", "/shop/orders", code=NOT_ALLOWED)
    for path in ("/mail", "/mail/missing"):
        ask("listquota", path, code=NOT_ALLOWED)
