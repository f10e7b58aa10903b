#!/usr/bin/python3
"""The time and memory of zabctl's recursive commands on large trees, beside a client that reads all the while.

A flat tree has all nodes below one parent, named as Curator's locks are. In a deep one, each node has ten children.

    scripts/bench walk [--nodes 500000,5000000] [--kinds zabd,zookeeper] [--commands 'ls -R,deleteall']
"""

import argparse
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "e2e"))

from kazoo.client import KazooClient  # noqa: E402

import contestants  # noqa: E402

# In this order. The last one deletes the tree.
COMMANDS = {"ls -R": "ls -R /a", "tree": "tree /a", "find": "find /a needle", "du": "du /a", "export": "export /a",
            "cp": "cp /a /b", "mv": "mv /b /c --in-parts", "deleteall": "deleteall /a"}


def paths(shape: str, nodes: int) -> Iterator[str]:
    if shape == "flat":
        yield from (f"/_c_{n * 0x9e3779b1 % 2**32:08x}-0000-4000-8000-000000000000-lock-{n:010}" for n in range(nodes))
        return
    stack = list(range(9, 0, -1))
    while stack:
        number = stack.pop()
        yield "/n" + "/n".join(str(number))
        stack += range(min(number * 10 + 9, nodes), number * 10 - 1, -1)


class Bystander(threading.Thread):
    """Reads every 10 ms in a session of 4 s, until it loses its connection."""

    def __init__(self, address: str) -> None:
        super().__init__(daemon=True)
        self.client = KazooClient(address, timeout=4)
        self.client.start()
        self.longest = 0.0
        self.ended = threading.Event()
        self.client.add_listener(lambda state: self.ended.set())

    def run(self) -> None:
        while not self.ended.wait(0.01):
            began = time.monotonic()
            self.client.exists_async("/").wait()
            self.longest = max(self.longest, time.monotonic() - began)


def measure(zabctl: pathlib.Path, address: str, words: list[str]) -> str:
    """The last cells of a row."""
    bystander = Bystander(address)
    bystander.start()
    began = time.monotonic()
    with subprocess.Popen([zabctl, "--server", address, "--timeout", "60s", *words], stdout=subprocess.DEVNULL) as run:
        _, status, usage = os.wait4(run.pid, 0)
    seconds = "failed" if status else f"{time.monotonic() - began:.1f}"
    waited = "disconnected" if bystander.ended.is_set() else f"{bystander.longest * 1000:.0f}"
    bystander.ended.set()
    bystander.join()
    bystander.client.stop()
    return f"{seconds} | {usage.ru_maxrss >> 10} | {waited}"


def run_commands(arguments: argparse.Namespace, kind: str, shape: str, nodes: int) -> None:
    with tempfile.TemporaryDirectory(prefix="zabd-bench-walk-") as directory:
        export = pathlib.Path(directory) / "tree.jsonl"
        with export.open("w") as lines:
            lines.write('{"path":""}\n')
            lines.writelines(f'{{"path":"{path}","data":"10.0.0.1"}}\n' for path in paths(shape, nodes))
        server = contestants.Programs(arguments.build).start(kind, pathlib.Path(directory) / "server")
        try:
            steps = {name: words.split() for name, words in COMMANDS.items() if name in arguments.commands.split(",")}
            for name, words in {"import": ["import", "/a", "-f", str(export)], **steps}.items():
                figures = measure(arguments.build / "zabctl" / "zabctl", server.address, words)
                print(f"| {kind} | {shape} | {nodes:,} | {name} | {figures} |", flush=True)
        finally:
            server.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", default="500000,5000000")
    parser.add_argument("--shapes", default="flat,deep")
    parser.add_argument("--kinds", default="zabd,zookeeper")
    parser.add_argument("--commands", default=",".join(COMMANDS), help="mv needs cp")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build" / "release")
    arguments = parser.parse_args()
    print("| server | tree | nodes | command | s | zabctl, MiB | another client's longest read, ms |")
    print("| --- | --- | ---: | --- | ---: | ---: | ---: |")
    for kind in arguments.kinds.split(","):
        for shape in arguments.shapes.split(","):
            for nodes in arguments.nodes.split(","):
                run_commands(arguments, kind, shape, int(nodes))


if __name__ == "__main__":
    main()
