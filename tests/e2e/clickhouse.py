"""ClickHouse's own engine as a client. It comes from npm at its locked version, once, into tests/clickhouse."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterable, Iterator

import harness

FOLDER = pathlib.Path(__file__).resolve().parents[1] / "clickhouse"


class QueryFailed(Exception):
    pass


class ClickHouse:
    def __init__(self, process: subprocess.Popen[str]) -> None:
        self._process = process

    def query(self, text: str) -> str:
        """The result, with tabs between columns."""
        assert self._process.stdin and self._process.stdout
        print(text, file=self._process.stdin, flush=True)
        answer = json.loads(self._process.stdout.readline())
        if "error" in answer:
            raise QueryFailed(answer["error"])
        return answer["rows"].strip()

    def requests(self) -> int:
        """How many it has sent to its ensemble, without pings."""
        return int(self.query("SELECT sum(value) FROM system.events WHERE event = 'ZooKeeperTransactions'"))

    def sessions(self) -> int:
        """How many it has opened."""
        return int(self.query("SELECT sum(value) FROM system.events WHERE event = 'ZooKeeperInit'"))


@contextlib.contextmanager
def clickhouse(directory: pathlib.Path, servers: Iterable[harness.Server], *settings: str) -> Iterator[ClickHouse]:
    """`settings` are turned on in its <zookeeper>. It prefers the first server."""
    if not (FOLDER / "node_modules/chdb").exists():
        # Not `npm ci`, which wants the engines of all other platforms in the lock file too.
        harness.run("npm", "install", "--no-save", "--no-audit", "--no-fund", "--ignore-scripts", cwd=FOLDER)
    nodes = "".join(f"<node><host>{server.host}</host><port>{server.port}</port></node>" for server in servers)
    turned_on = "".join(f"<{name}>true</{name}>" for name in settings)
    directory.mkdir(parents=True, exist_ok=True)
    config = directory / "config.xml"
    config.write_text(f"<clickhouse><zookeeper>{nodes}{turned_on}<zookeeper_load_balancing>in_order"
                      "</zookeeper_load_balancing></zookeeper>"
                      "<keeper_map_path_prefix>/maps</keeper_map_path_prefix></clickhouse>")
    with subprocess.Popen(["node", FOLDER / "engine.cjs", directory / "data", config], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield ClickHouse(process)
        finally:
            process.kill()
