"""Servers that a spec starts beside the stage's ensemble, because it needs them set up differently.

Each public method of Scenes is an order (stage.py). A scene lasts until the order `end_scene`.
"""

import contextlib
import pathlib
import tempfile
from typing import Any

import admin
import harness
from admin_ensemble import AdminEnsemble
from bad_disks import BadDiskEnsemble
from bucket import Bucket
from secured import Certificates
from split import SplitEnsemble
from teams import team_port, team_settings

Order = dict[str, Any]


class TroubledEnsemble(BadDiskEnsemble, AdminEnsemble, SplitEnsemble):
    pass


def _url(server: Any) -> str:
    return f"http://{harness.HOST}:{server.admin_port}"


class Scenes:
    def __init__(self, directory: pathlib.Path) -> None:
        self._directory = directory
        self._ends = contextlib.ExitStack()
        self._ensemble: Any = None

    def end_scene(self, _: Order) -> Order:
        self._ends.close()
        return {}

    def with_bucket(self, _: Order) -> Order:
        """A standalone server that has archived /kept in an encrypted bucket."""
        directory = self._new_directory()
        bucket = self._ends.enter_context(Bucket(directory / "s3", encrypted=True))
        server = self._ends.enter_context(admin.admin_server(directory / "server", bucket.keys()))
        assert server.http("PUT", "/api/v1/raw/kept", body=b"in the bucket").status == 201
        assert server.http("POST", "/api/v1/archive").status == 200
        return {"url": _url(server)}

    def with_team(self, _: Order) -> Order:
        """A standalone server with two tenants. The certificate manages `billing`, and calls the teams' port."""
        directory = self._new_directory()
        certificates = Certificates(directory)
        own = certificates.authority.issue("billing")
        settings = {**team_settings(certificates), "audit.enable": "true"}
        server = self._ends.enter_context(admin.admin_server(directory / "server", settings))
        for name in ("billing", "neighbour"):
            grants = {"manage": [f"x509:CN={name}"], "limits": {"quota_nodes": 10}}
            assert server.http("PUT", f"/api/v1/tenants/{name}", body=grants).status == 200
            assert server.http("PUT", f"/api/v1/raw/{name}/price", body=f"of {name}".encode()).status == 201
        return {"origin": f"https://{harness.HOST}:{team_port(server)}", "certPath": str(own.certificate),
                "keyPath": str(own.key)}

    def with_ensemble(self, order: Order) -> Order:
        """Three more members. With `zookeeper`, the second is ZooKeeper."""
        directory = self._new_directory()
        self._ensemble = ensemble = self._ends.enter_context(
            AdminEnsemble(directory, kinds={2: "zookeeper"}) if order.get("zookeeper") else TroubledEnsemble(directory))
        pages = {number: _url(ensemble.admin(number)) for number in (1, 2, 3) if ensemble.kind_of(number) == "zabd"}
        return {"pages": pages, "leader": ensemble.await_all_in(), "followers": ensemble.followers()}

    def isolate(self, order: Order) -> Order:
        self._ensemble.isolate(order["number"])
        return {}

    def fill_disks(self, _: Order) -> Order:
        for number in self._ensemble.members:
            self._ensemble.spoil_disk(number, "full")
        return {}

    def mend(self, _: Order) -> Order:
        self._ensemble.heal()
        self._ensemble.mend_disks()
        return {}

    def _new_directory(self) -> pathlib.Path:
        return pathlib.Path(tempfile.mkdtemp(dir=self._directory))
