"""Which rows have lost to an earlier run on the same machine.

The ratio to ZooKeeper is compared, because a machine that is slower today is so for both.
"""

import json
import pathlib
from typing import Any

NOISE = 0.2     # by which the ratios of two runs of one program may differ
SAME = ("machine", "processors", "kernel", "zookeeper", "sizes")


def losses(file: pathlib.Path, environment: dict[str, Any], ratios: dict[str, float]) -> dict[str, float]:
    """The best earlier ratio of each row that is now below it by more than noise. Adds this run to the file."""
    conditions = {name: environment[name] for name in SAME}
    runs = [json.loads(line) for line in file.read_text().splitlines()] if file.exists() else []
    with file.open("a") as history:
        print(json.dumps({"conditions": conditions, "ratios": ratios}), file=history)
    comparable = [run["ratios"] for run in runs if run["conditions"] == conditions]
    best = {key: max((run.get(key, 0) for run in comparable), default=0) for key in ratios}
    return {key: best[key] for key, ratio in ratios.items() if ratio < (1 - NOISE) * best[key]}
