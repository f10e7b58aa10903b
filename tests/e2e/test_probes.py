"""What health checks and collectors of logs meet: routes without credentials, both address families, --status, JSON."""

import datetime
import json
import re
import socket

import pytest

import admin
import harness
import namespaces
from backups import zabd
from ensemble import Ensemble
from secured import secure_settings
from successions import listening

PROBES = ("/livez", "/readyz", "/commands/ruok")


def test_probes_need_neither_credentials_nor_a_known_name_and_other_routes_do(only_zabd, tmp_path):
    with admin.admin_server(tmp_path) as server:
        for path in PROBES:
            for token in (None, "a-wrong-token"):
                answer = server.http("GET", path, {"Host": "zoo1.example:8080"}, token=token)
                assert answer.status == 200, (path, answer)
        for path in ("/commands/srvr", "/commands/ruok/", "/commands", "/metrics", "/api/v1/config"):
            assert server.http("GET", path, token=None).status == 401, path
            assert server.http("GET", path, {"Host": "zoo1.example:8080"}).status == 421, path


@pytest.mark.skipif(not namespaces.available() or not socket.has_dualstack_ipv6(),
                    reason="needs a network of its own, and IPv6")
def test_the_wildcard_of_ipv4_means_both_families_on_every_port(only_zabd, certificates, tmp_path):
    keys = {**secure_settings(certificates, secureClientPortAddress="0.0.0.0"), "initLimit": 10, "syncLimit": 5,
            "server.1": "0.0.0.0:2888:3888", "server.2": "127.0.0.2:1:2", "server.3": "127.0.0.3:1:2",
            "admin.enableServer": "true", "admin.serverAddress": "0.0.0.0", "zabd.admin.operatorToken": admin.OPERATOR,
            "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
            "metricsProvider.httpHost": "0.0.0.0"}
    server = harness.zabd(tmp_path, keys)
    server.data_dir.mkdir()
    (server.data_dir / "myid").write_text("1\n")
    with namespaces.namespace():
        server.launch("--address", "0.0.0.0")
        server.await_in_log("listens on")
        ports = {server.port, int(keys["secureClientPort"]), 2888, 3888, 7000, 8080}
        assert listening(server.pid) == {f"*:{port}" for port in ports}
        assert admin.http(8080, "GET", "/livez", token=None, host="::1").status == 200
        server.stop()


def test_status_prints_the_role_and_fails_without_one(only_zabd, tmp_path):
    with Ensemble(tmp_path, observers=1) as ensemble:
        for number, mode in ensemble.modes().items():
            assert zabd("--status", ensemble[number].config_file).stdout == f"Mode: {mode}\n"
        ensemble.kill(1, 2)
        ensemble.await_mode(3, None)
        said = zabd("--status", ensemble[3].config_file, code=1).stderr
        assert "does not serve clients now: there is no leader yet" in said
        assert "no server answers" in zabd("--status", ensemble[1].config_file, code=1).stderr


def test_every_line_of_the_log_can_be_json(only_zabd, tmp_path):
    directory = tmp_path / 'a "quoted" näme'
    keys = {"zabd.logFormat": "json", "unknown": "key"}
    with harness.zabd(directory, keys, {"TZ": "Asia/Tokyo"}, dataDir="data") as server:
        with socket.create_connection((server.host, server.port)) as link:
            link.sendall(b"GET /\xff\n")
            link.recv(1)
    lines = [json.loads(line) for line in server.log_text().splitlines()]
    assert all(list(line) == ["time", "level", "message"] for line in lines)
    assert {line["level"] for line in lines} == {"info", "warning"}
    assert any(re.search("listens on .*" + re.escape(directory.name), line["message"]) for line in lines)
    age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(lines[-1]["time"])
    assert abs(age) < datetime.timedelta(hours=1)
