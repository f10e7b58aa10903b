#!/usr/bin/python3
"""What the distance between members costs the clients of zabd and of Apache ZooKeeper, beside what the links allow.

The members run in network namespaces, which needs root, and each packet between them is delayed. The exit code is 1 if
a row cannot be completed.

    scripts/bench distance --kind zabd --rows sync,bulk --zabd /usr/bin/zabd
"""

import contextlib
import functools
import itertools
import pathlib
import sys
import tempfile
import time
import traceback
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

import contestants  # noqa: E402
import namespaces  # noqa: E402
import wire  # noqa: E402
from degraded import KINDS, prepare  # noqa: E402
from degraded_stage import DegradedEnsemble, Stage  # noqa: E402
from delay_line import delaying  # noqa: E402
from distance_rows import FSYNC_MS, LEADER, ROWS, Layout, warm_up  # noqa: E402
from heavy_clients import Broken  # noqa: E402

ELECTIONS_MAX = 8


class DistantEnsemble(DegradedEnsemble):
    def use_cubic(self) -> None:
        """Most distributions' congestion control, whatever this machine has."""
        for number, holder in self._holders.items():
            with namespaces.network_of(holder.pid):
                namespaces.ip("route", "change", "default", "via", namespaces.router(number), "congctl", "cubic")

    def elect(self, wanted: int) -> None:
        """ZooKeeper has no priorities, so other leaders are restarted."""
        for _ in range(ELECTIONS_MAX):
            if (leader := self.await_all_in()) == wanted:
                return
            self.kill(leader)
            self.await_leader()
            self.launch(leader)
        raise Broken(f"member {wanted} is not elected")


@contextlib.contextmanager
def running(layout: Layout, kind: str, logs: pathlib.Path | None) -> Iterator[DistantEnsemble]:
    """The data are in memory, so that an fsync takes FSYNC_MS on every machine."""
    delays = [(namespaces.host(source), namespaces.host(target), milliseconds / 2000)
              for pair, milliseconds in layout.round_trips().items() for source, target in itertools.permutations(pair)]
    of_class = functools.partial(DistantEnsemble, observers=1 if layout.observer else 0)
    with (tempfile.TemporaryDirectory(prefix="zabd-distance-", dir="/dev/shm") as directory, namespaces.namespace(),
          contextlib.closing(contestants.ensemble(directory, kind, {}, of_class)) as ensemble, delaying(delays)):
        try:
            ensemble.use_cubic()
            ensemble.start().elect(LEADER)
            warm_up(ensemble)
            ensemble.delay_syncs(*ensemble.members, milliseconds=FSYNC_MS)
            yield ensemble
        finally:
            if logs:
                ensemble.save_logs(logs)


def measure(names: list[str], kind: str, logs: pathlib.Path | None) -> dict[str, float]:
    """The rows have one layout. If one fails, it and the later ones are missing, and standard error has the cause."""
    figures, began = {}, time.monotonic()
    try:
        with running(ROWS[names[0]].layout, kind, logs) as ensemble:
            for name in names:
                stage = Stage(ensemble)
                try:
                    assert stage.leader == LEADER, "the leader has changed"
                    figures[name] = ROWS[name].measure(stage)
                finally:
                    stage.dismiss_clients()
                print(f"{name}, {kind}: {cell(figures[name])} after {time.monotonic() - began:.0f} s", file=sys.stderr)
    except (Broken, AssertionError, OSError, wire.ConnectionClosed):
        traceback.print_exc()
    return figures


def cell(figure: float | None) -> str:
    if figure is None:
        return "**not completed**"
    return f"{figure:.2g}" if figure < 10 else f"{figure:,.0f}"


def main() -> int:
    arguments = prepare(__doc__, list(ROWS))
    names = [name for name in ROWS if name in arguments.rows]
    columns: dict[str, dict[str, float]] = {kind: {} for kind in arguments.kind or KINDS}
    for _, neighbours in itertools.groupby(names, lambda name: ROWS[name].layout):
        group = list(neighbours)
        for kind, figures in columns.items():
            figures |= measure(group, kind, arguments.logs and arguments.logs / f"{group[0]}-{kind}.log")
    print("| row |", " | ".join(columns), "| limit |\n| --- |" + " ---: |" * (len(columns) + 1))
    for name in names:
        cells = [cell(figures.get(name)) for figures in columns.values()]
        print("|", " | ".join([ROWS[name].title, *cells, cell(ROWS[name].limit)]), "|")
    return 0 if all(len(figures) == len(names) for figures in columns.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
