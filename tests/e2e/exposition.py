"""A strict reader of Prometheus' text format."""

import math
import re

from admin import WithAdmin

NAME = r"[a-zA-Z_:][a-zA-Z0-9_:]*"
LABEL = r'([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\\n]|\\["\\n])*)"'
NUMBER = r"[+-]?(?:\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|Inf)|NaN"
SAMPLE = re.compile(rf"({NAME})(?:\{{({LABEL}(?:,{LABEL})*)?\}})? ({NUMBER})")


class Metrics:
    """A parsed exposition: families in order, each once, their samples together and each with its own labels."""

    def __init__(self, text: str) -> None:
        assert text.endswith("\n")
        self.types: dict[str, str] = {}
        self.samples: dict[tuple[str, tuple[tuple[str, str], ...]], float] = {}
        self._helped: set[str] = set()
        self._current = ""
        for line in text.splitlines():
            self._take(line)

    def _take(self, line: str) -> None:
        if help_line := re.fullmatch(rf"# HELP ({NAME}) (\S.*)", line):
            assert help_line[1] not in self._helped, line
            self._helped.add(help_line[1])
        elif type_line := re.fullmatch(rf"# TYPE ({NAME}) (counter|gauge|summary|histogram|untyped)", line):
            assert type_line[1] not in self.types, line
            self.types[type_line[1]] = type_line[2]
            self._current = type_line[1]
        else:
            sample = SAMPLE.fullmatch(line)
            assert sample, line
            labels = tuple(sorted(re.findall(LABEL, sample[2] or "")))
            suffixes = {"summary": "(_sum|_count)?", "histogram": "(_bucket|_sum|_count)"}
            allowed = suffixes.get(self.types[self._current], "")
            assert re.fullmatch(re.escape(self._current) + allowed, sample[1]), f"{line} is within {self._current}"
            assert (sample[1], labels) not in self.samples, line
            value = float(sample.groups()[-1])
            self.samples[sample[1], labels] = value

    def __getitem__(self, key: str | tuple[str, dict[str, str]]) -> float:
        name, labels = (key, {}) if isinstance(key, str) else key
        return self.samples[name, tuple(sorted(labels.items()))]

    def check_histogram(self, name: str) -> None:
        """Cumulative, closed by +Inf, which is the count."""
        for labels in {tuple(pair for pair in labels if pair[0] != "le")
                       for sample, labels in self.samples if sample == f"{name}_bucket"}:
            buckets = sorted((float(dict(own)["le"]), value) for (sample, own), value in self.samples.items()
                             if sample == f"{name}_bucket" and set(labels) < set(own))
            counts = [count for _, count in buckets]
            assert counts == sorted(counts)
            assert buckets[-1][0] == math.inf
            assert counts[-1] == self.samples[f"{name}_count", labels]


def metrics(server: WithAdmin) -> Metrics:
    answer = server.http("GET", "/metrics")
    assert answer.status == 200
    assert answer.headers["content-type"].startswith("text/plain; version=0.0.4")
    return Metrics(answer.text)
