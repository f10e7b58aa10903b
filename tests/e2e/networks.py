"""Ensembles whose server lines have more than one address, or another one for the server itself.

    with own_network(), TwoNetworks(directory, {1: ZABD, 2: ZABD}) as ensemble:
        ensemble.cut(TwoNetworks.FIRST)

All members run in this thread's network namespace, on addresses of its loopback interface.
"""

import contextlib
import pathlib
from typing import Any

import pytest

import harness
import namespaces
from changing import ChangingEnsemble
from namespaces import ip


def own_network() -> contextlib.AbstractContextManager[None]:
    if not namespaces.available():
        pytest.skip("needs root, for a network namespace")
    return namespaces.namespace()


class TwoNetworks(ChangingEnsemble):
    FIRST, SECOND = "127.0.1", "127.0.2"

    def __init__(self, directory: pathlib.Path, kinds: dict[int, str], config: dict[str, Any] | None = None) -> None:
        super().__init__(directory, kinds, config={"multiAddress.enabled": "true", **(config or {})})
        ip("rule", "add", "priority", 100, "lookup", "local")       # so that other rules can come first
        ip("rule", "del", "priority", 0)

    def cut(self, network: str) -> None:
        """No packet arrives at its addresses."""
        ip("rule", "add", "priority", 50, "to", f"{network}.0/24", "blackhole")

    def heal(self) -> None:
        ip("rule", "del", "priority", 50)

    def _server_line(self, number: int, quorum_port: int, election_port: int, client_port: int) -> str:
        addresses = (f"{network}.{number}:{quorum_port}:{election_port}" for network in (self.SECOND, self.FIRST))
        return f"{'|'.join(addresses)};{harness.HOST}:{client_port}"


class NamedEnsemble(ChangingEnsemble):
    """Each member has 0.0.0.0 in its own line, and addresses that are not loopback's in the others."""

    def _server_lines(self, seen_by: int, ports: dict[int, list[int]]) -> dict[str, str]:
        ip("address", "add", f"{self.host(seen_by)}/32", "dev", "lo")
        return {key: line.replace(harness.HOST, "0.0.0.0" if number == seen_by else self.host(number), 1)
                for number, (key, line) in zip(ports, super()._server_lines(seen_by, ports).items())}

    @staticmethod
    def host(number: int) -> str:
        return f"10.99.0.{number}"


class OwnAddresses(ChangingEnsemble):
    """As NamedEnsemble, but all members have the same lines."""

    def _server_line(self, number: int, quorum_port: int, election_port: int, client_port: int) -> str:
        ip("address", "replace", f"{NamedEnsemble.host(number)}/32", "dev", "lo")
        return f"{NamedEnsemble.host(number)}:{quorum_port}:{election_port};{harness.HOST}:{client_port}"
