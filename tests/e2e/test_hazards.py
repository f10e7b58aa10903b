"""tests/hazards.md explains every hazard number that the repository names, and links to tests that name it too."""

import pathlib
import re
from collections import defaultdict

from sources import ROOT, grep

PAGE = ROOT / "tests" / "hazards.md"


def files_by_number() -> dict[str, set[pathlib.Path]]:
    """The files that name each number, without the page itself."""
    files = defaultdict(set)
    for file, number in grep(r"\b[A-Z]-[0-9]{2}\b"):
        if file != PAGE:
            files[number].add(file)
    return files


def test_each_hazard_has_a_line_with_its_tests() -> None:
    files = files_by_number()
    lines = dict(re.findall(r"^\| ([A-Z]-[0-9]{2}) \| .+ \| (.+) \|$", PAGE.read_text(), re.MULTILINE))
    wrong = [f"{number} has no line, but {min(files[number])} names it" for number in files.keys() - lines.keys()]
    wrong += [f"{number} has a line, but nothing else names it" for number in lines.keys() - files.keys()]
    for number, tests in lines.items():
        links = re.findall(r"\]\((.+?)\)", tests)
        if not links and "no test yet" not in tests:
            wrong.append(f"{number} has neither a link to a test nor the words 'no test yet'")
        for link in links:
            test = (PAGE.parent / link).resolve()
            if not test.is_file():
                wrong.append(f"{number} links to {link}, which does not exist")
            elif test not in files[number]:
                wrong.append(f"{number} links to {link}, which does not name it")
    assert not wrong, "\n".join(["tests/hazards.md:", *sorted(wrong)])
