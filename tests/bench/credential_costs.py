#!/usr/bin/python3
"""The server's processor time for a connect and for an HTTP request: with one credential, and with 10,000.

The goal is at most a tenth more. The two servers take turns, and a row has the median of its rounds.
"""

import argparse
import contextlib
import http.client
import itertools
import pathlib
import statistics
import sys
import tempfile
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import contestants  # noqa: E402
import credential_records  # noqa: E402
import harness  # noqa: E402
import secured  # noqa: E402
import wire  # noqa: E402
from admin import OPERATOR, admin_server  # noqa: E402
from wire import Op  # noqa: E402

RATIO_MAX = 1.1


class Site:
    """A server with so many tokens, which its callers use in turn."""

    def __init__(self, ends: contextlib.ExitStack, directory: pathlib.Path, certificates: secured.Certificates,
                 count: int) -> None:
        config = {**secured.secure_settings(certificates), "forceSync": "no"}
        self._server = ends.enter_context(admin_server(directory, config))
        self._tls = secured.context(certificates, certificates.app)
        self._secure_port = secured.secure_port(self._server)
        tokens = [credential_records.new_token() for _ in range(count)]
        with self._logged_in(OPERATOR) as operator:
            for number, token in enumerate(tokens):
                credential_records.store(operator, token, kind="token", name=f"holder{number}")
        self._tokens = itertools.cycle(tokens)
        self._http = http.client.HTTPConnection(harness.HOST, self._server.admin_port)

    def _logged_in(self, token: str) -> wire.RawConnection:
        link: wire.RawConnection = wire.open_session(self._server)
        assert link.call(Op.AUTH, wire.auth("token", token.encode()), xid=wire.XID_AUTH).err == wire.Err.OK
        return link

    def connect(self) -> None:
        with self._logged_in(next(self._tokens)) as link:
            link.result(Op.CLOSE_SESSION)

    def connect_securely(self) -> None:
        with secured.secure_session(self._server, self._tls, self._secure_port) as link:
            link.result(Op.CLOSE_SESSION)

    def request(self) -> None:
        headers = {"Authorization": f"Bearer {next(self._tokens)}"}
        self._http.request("GET", "/api/v1/raw/zookeeper", headers=headers)
        answer = self._http.getresponse()
        body = answer.read()
        assert answer.status == 200, body

    def microseconds_of(self, operation: Callable[["Site"], None], times: int) -> float:
        before = contestants.cpu_seconds(self._server.pid)
        for _ in range(times):
            operation(self)
        return float(contestants.cpu_seconds(self._server.pid) - before) * 1e6 / times


OPERATIONS: dict[str, Callable[[Site], None]] = {
    "a session with a token": Site.connect, "a session with a certificate": Site.connect_securely,
    "an HTTP read": Site.request}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--credentials", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--times", type=int, default=200, help="of an operation in a round")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="zabd-credentials-") as name, contextlib.ExitStack() as ends:
        certificates = secured.Certificates(pathlib.Path(name))
        sites = [Site(ends, pathlib.Path(name, role), certificates, count)
                 for role, count in (("one", 1), ("many", options.credentials))]
        print(f"| operation | µs with one | µs with {options.credentials:,} | goal met |\n| --- | ---: | ---: | --- |")
        for what, operation in OPERATIONS.items():
            rounds = [[site.microseconds_of(operation, options.times) for site in sites] for _ in range(options.rounds)]
            one, many = (statistics.median(costs) for costs in zip(*rounds, strict=True))
            print(f"| {what} | {one:.1f} | {many:.1f} | {'yes' if many <= RATIO_MAX * one else 'no'} |")


if __name__ == "__main__":
    main()
