"""security.auth_to_local gives Kerberos principals the ids that ZooKeeper gives them."""

from __future__ import annotations

import pathlib

import pytest

import harness
from mixed import needs_java
from realm import Realm
from secured import JAAS, written, zabctl

RULES = (r"RULE:[2:$1@$0]([nj]n@ZABD\\.TEST)s/.*/hdfs/ RULE:[1:$1](a.*)s/(n)/<$1>/g"
         r"\nRULE:[1:$1](twice)s/.*/x/gRULE:[1:$1@$0](whole@.*) RULE:[2:$2-$1](web1-app)")
SHORT = {"kerberos.removeHostFromPrincipal": "true", "kerberos.removeRealmFromPrincipal": "true"}
both_kinds = pytest.mark.parametrize("kind", ["zabd", pytest.param("zookeeper", marks=needs_java)])


def settings_for(realm: Realm, tmp_path: pathlib.Path) -> dict[str, str]:
    return {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider", **realm.settings,
            JAAS: written(tmp_path / "server.jaas", realm.section("Server", "zookeeper/localhost"))}


def id_of(principal: str, server: harness.Server, realm: Realm) -> str:
    printed = zabctl(f"localhost:{server.port}", "--kerberos", "whoami", **realm.kinit(principal))[1]
    return printed.partition("sasl")[2].split("\n")[0].strip(": ")


@both_kinds
@pytest.mark.parametrize("more, ids", [
    (SHORT, {"jn/web1": "hdfs", "ann": "a<n><n>", "twice": "xx", "whole": "whole@ZABD.TEST", "app/web1": "web1-app",
             "bob": "bob@ZABD.TEST"}),
    ({}, {"jn/web1": "hdfs/web1@ZABD.TEST", "ann": "a<n><n>@ZABD.TEST"})], ids=["short", "whole"])
def test_rules(kind, more, ids, realm, tmp_path):
    settings = {**settings_for(realm, tmp_path), "security.auth_to_local": RULES, **more}
    with harness.server_of_kind(kind, tmp_path, config=settings) as server:
        assert {principal: id_of(principal, server, realm) for principal in ids} == ids


@both_kinds
def test_default_is_for_the_default_realm_and_not_for_the_servers(kind, realm, tmp_path):
    text = pathlib.Path(realm.config).read_text().replace("default_realm = ZABD.TEST", "default_realm = OTHER.TEST")
    file = written(tmp_path / "krb5.conf", text + "[domain_realm]\nlocalhost = ZABD.TEST\n")
    settings = {**settings_for(realm, tmp_path), **SHORT, "java.security.krb5.conf": file}
    with harness.server_of_kind(kind, tmp_path, config=settings) as server:
        assert id_of("ann", server, realm) == "ann@ZABD.TEST"
