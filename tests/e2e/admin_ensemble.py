"""Ensembles each of whose zabd members has an HTTP endpoint of its own: ensemble.admin(2).get("/api/v1/ensemble")."""

import contextlib

from kazoo.client import KazooClient

import harness
from admin import WithAdmin, admin_config
from ensemble import Ensemble
from waiting import SECONDS


def session_of(client):
    """Of a kazoo client, as the API writes it."""
    return f"{client.client_id[0] & 0xffffffffffffffff:#x}"


class AdminEnsemble(Ensemble):
    def _configure(self):
        self._admin_ports = {}
        super()._configure()

    def _member(self, directory, number, port, common):
        if self.kind_of(number) != "zabd":
            return super()._member(directory, number, port, common)
        port_of_admin = self._admin_ports.setdefault(number, harness.free_port())
        return super()._member(directory, number, port, {**common, **admin_config(port_of_admin)})

    def admin(self, number):
        return WithAdmin(self[number], self._admin_ports[number])

    def overview(self, number):
        """What the member says of the ensemble."""
        status, body = self.admin(number).get("/api/v1/ensemble")
        assert status == 200, body
        return body

    def await_overview(self, number, holds, seconds=SECONDS):
        return self.admin(number).await_answer("/api/v1/ensemble", holds, seconds=seconds)

    @contextlib.contextmanager
    def client_at(self, number, user=None):
        """A kazoo client of that member alone. `user` logs in, with its name as the password."""
        client = KazooClient(self.hosts(number), timeout=SECONDS,
                             auth_data=[("digest", f"{user}:{user}")] if user else None)
        client.start(SECONDS)
        try:
            yield client
        finally:
            client.stop()
            client.close()
