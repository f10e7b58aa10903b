"""What a stage consists of. A step runs in the project's root, and adds its results to a tally."""

import dataclasses
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Sequence

from tally import Tally

MIB_PER_TEST = 512


@dataclasses.dataclass(frozen=True)
class Check:
    """A command of bash that counts as one test."""
    command: str

    def run(self, tally: Tally) -> None:
        tally.add(self.command, subprocess.call(["bash", "-c", self.command]) == 0)


@dataclasses.dataclass(frozen=True)
class Prepare:
    """A command of bash that counts only if it fails. The rest of its part depends on it."""
    command: str

    def run(self, tally: Tally) -> bool:
        succeeded = subprocess.call(["bash", "-c", self.command]) == 0
        if not succeeded:
            tally.add(self.command, False)
        return succeeded


@dataclasses.dataclass(frozen=True)
class Tests:
    """Builds the targets, and runs the entries of ctest that have one of the labels."""
    labels: str
    targets: str = "e2e-tests"
    preset: str = "release"
    per_processor: int = 1      # tests with real processes mostly wait, so several can share one
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    part: tuple[int, int] = (1, 1)      # (k, n): every n-th entry, from the k-th on

    def run(self, tally: Tally) -> None:
        if not Prepare(f"scripts/build --preset {self.preset} {self.targets}").run(tally):
            return      # the programs of an earlier build would prove nothing
        processors, memory_mib = map(int, subprocess.check_output(["scripts/capacity"]).split())
        jobs = max(1, min(self.per_processor * processors, round(memory_mib / MIB_PER_TEST)))
        failed_before = tally.failed
        with tempfile.TemporaryDirectory() as folder:
            report = pathlib.Path(folder, "report.xml")
            code = subprocess.call(
                ["ctest", "--test-dir", f"build/{self.preset}", "-L", f"^({'|'.join(self.labels.split())})$",
                 "-I", f"{self.part[0]},,{self.part[1]}", "-j", str(jobs), "--output-on-failure", "--no-tests=error",
                 "--output-junit", report, "--test-output-truncation", "head"], env=os.environ | self.environment)
            if report.exists():
                tally.add_report(report)
        if code != 0 and tally.failed == failed_before:
            tally.add(f"ctest with the labels {self.labels}", False)


Part = Sequence[Check | Prepare | Tests]


def run_part(part: Part, tally: Tally) -> None:
    for step in part:
        if not isinstance(step, Prepare):
            step.run(tally)
        elif not step.run(tally):
            return
