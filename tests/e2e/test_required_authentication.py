"""If clients must authenticate, no other port leads to the nodes without credentials."""

import subprocess

import pytest

import harness
from admin import OPERATOR, admin_config, admin_server, http
from secured import JAAS, digest_section, secure_settings, written
from waiting import eventually

pytestmark = pytest.mark.usefixtures("only_zabd")

NODE = "/api/v1/tree/zookeeper"
TOKEN = {"zabd.admin.operatorToken": OPERATOR}
LISTED = {"zabd.admin.anonymousReaders": harness.HOST}
FIGURES = {"", "ensemble", "history", "openapi.json", "stages", "storage"}     # "" points to openapi.json


def anonymous(port, path, method="GET"):
    return http(port, method, path, token=None).status


@pytest.mark.parametrize("required", [
    {},
    {"sessionRequireClientSASLAuth": "true", **TOKEN, **LISTED},
    {"sessionRequireClientSASLAuth": "true # for all", **LISTED},
    {"enforce.auth.enabled": "true", "enforce.auth.schemes": "digest", **TOKEN, **LISTED}])
def test_only_figures_stay_open_over_http(required, tmp_path):
    users = written(tmp_path / "jaas", digest_section("Server", user_ann="secret"))
    with admin_server(tmp_path, {JAAS: users, **required}, tokens=False) as server:
        port = server.admin_port
        routes = server.get("/api/v1/openapi.json", token=None)[1]["paths"]
        answering = {path.removeprefix("/api/v1/") for path, methods in routes.items() if path.startswith("/api/v1/")
                     for method in methods.keys() & {"get", "put", "post", "delete", "patch"}
                     if anonymous(port, path.replace("{", "").replace("}", ""), method.upper()) != 401}
        assert answering == FIGURES
        assert {anonymous(port, f"/commands/{name}") for name in ("dump", "wchc", "wchp", "snapshot")} == {401}
        assert {anonymous(port, path) for path in ("/livez", "/metrics", "/commands/mntr")} == {200}
        generated = server.data_dir / "zabd/operator-token"
        assert server.get(NODE, generated.read_text().strip() if generated.exists() else OPERATOR)[0] == 200


def test_a_server_with_only_mutual_tls_needs_credentials_over_http(certificates, tmp_path):
    port = harness.free_port()
    config = {"dataDir": tmp_path, **admin_config(port, False), **TOKEN, **LISTED, **secure_settings(certificates)}
    (tmp_path / "zoo.cfg").write_text("".join(f"{key}={value}\n" for key, value in config.items()))
    with subprocess.Popen([harness.zabd_binary(), tmp_path / "zoo.cfg"]) as process:
        try:
            eventually(lambda: harness.listens(process.pid, port) and anonymous(port, "/readyz") == 200)
            assert (anonymous(port, NODE), http(port, "GET", NODE).status) == (401, 200)
        finally:
            process.kill()
