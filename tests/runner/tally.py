"""Counts test cases. An entry of ctest is a whole program, so the numbers come from its last lines."""

import dataclasses
import pathlib
import re
from collections import Counter
from xml.etree import ElementTree

SUMMARY = re.compile(r"^(?:=+ )?(\d+ \w+(?:, \d+ \w+)*) in [\d.]+s"     # pytest
                     r"|^test cases: +\d+ (\|.*)"                       # Catch2
                     r"|^All tests passed \(.* in (\d+ test) cases?\)", re.MULTILINE)


@dataclasses.dataclass
class Tally:
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    failures: list[str] = dataclasses.field(default_factory=list)       # names of programs

    def add(self, name: str, succeeded: bool, output: str = "") -> None:
        """A program without a summary is one test. The exit code overrules a summary, as after a leak."""
        summaries = SUMMARY.findall(re.sub(r"\[NON-XML-CHAR-0x1B\]\[[\d;]*m", "", output))      # without colours
        summary = "".join(summaries[-1]) if summaries else f"{int(succeeded)} passed"
        cases = Counter({word: int(number) for number, word in re.findall(r"(\d+) (\w+)", summary)})
        self.passed += cases["passed"] + cases["test"]
        self.skipped += cases["skipped"] + cases["xfailed"]
        if not succeeded:
            self.failed += max(1, cases["failed"] + cases["error"] + cases["errors"])
            self.failures.append(name)

    def add_report(self, report: pathlib.Path) -> None:
        """Reads the file of `ctest --output-junit`, which calls a missing program skipped."""
        for entry in ElementTree.parse(report).iter("testcase"):
            self.add(entry.attrib["name"], entry.get("status") == "run", entry.findtext("system-out", ""))

    def __add__(self, other: "Tally") -> "Tally":
        return Tally(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped,
                     self.failures + other.failures)

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed, {self.skipped} skipped"
