"""The form of the manual's pages: links lead somewhere, tables are whole, and explained messages exist.

What README and docs/ show as commands is run by test_documentation.py.
"""

import pathlib
import re

import pytest

from sources import ROOT, grep

PAGES = [ROOT / "README.md", ROOT / "CHANGELOG.md", ROOT / "CONTRIBUTING.md", ROOT / "tests/hazards.md",
         *sorted((ROOT / "docs").rglob("*.md"))]
PROGRAM_FOLDERS = ("base", "core", "net", "server", "session", "storage", "wire", "zab", "znode")
FRAGMENT_MIN = 6

each_page = pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)


def without_code(text: str) -> str:
    """Fenced and indented blocks become empty lines."""
    text = re.sub(r"^```.*?^```$", lambda block: "\n" * block[0].count("\n"), text, flags=re.MULTILINE | re.DOTALL)
    return re.sub(r"(?<=\n\n)((?: {4}.*\n|\n)+)", lambda block: "\n" * block[0].count("\n"), text)


def anchors(page: pathlib.Path) -> set[str]:
    """As GitHub makes them of headings."""
    found: set[str] = set()
    for heading in re.findall(r"^#+ (.*)$", without_code(page.read_text()), re.MULTILINE):
        plain = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", heading).lower()
        anchor = re.sub(r"[^\w\- ]", "", plain).replace(" ", "-")
        repeated = sum(re.fullmatch(re.escape(anchor) + r"(-\d+)?", other) is not None for other in found)
        found.add(f"{anchor}-{repeated}" if repeated else anchor)
    return found


@each_page
def test_links_lead_somewhere(page: pathlib.Path) -> None:
    dead = []
    for target in re.findall(r"\]\(([^)\s]+)\)", without_code(page.read_text())):
        if re.match(r"https?://", target):
            continue
        name, _, anchor = target.partition("#")
        file = page.parent / name if name else page
        if not file.exists() or (anchor and anchor not in anchors(file)):
            dead.append(target)
    assert dead == []


@each_page
def test_tables_are_whole(page: pathlib.Path) -> None:
    """Each begins with a head and a rule, and all of its rows have as many cells."""
    wrong = []
    lines = without_code(page.read_text()).split("\n")
    for number, line in enumerate(lines, 1):
        if not line.startswith("|"):
            continue
        cells = len(re.findall(r"(?<!\\)\|", re.sub(r"`[^`]*`", "", line)))
        begins = number == 1 or not lines[number - 2].startswith("|")
        if begins:
            width = cells
        if cells != width or (begins and not re.fullmatch(r"\|( :?-+:? \|)+", lines[number])):
            wrong.append(f"{page.name}:{number}: {line[:80]}")
    assert wrong == []


def test_pages_that_the_sources_name_exist() -> None:
    named = {name for _, name in grep(r"docs/[a-z/-]+\.md")}
    assert [name for name in sorted(named) if not (ROOT / name).exists()] == []


def test_sections_that_the_sources_name_exist() -> None:
    links = {tuple(link.split("#")) for _, link in grep(r"docs/[a-z/-]+\.md#[a-z0-9_-]+")}
    assert [(name, anchor) for name, anchor in sorted(links) if anchor not in anchors(ROOT / name)] == []


@each_page
def test_files_that_a_page_names_exist(page: pathlib.Path) -> None:
    """Paths from the root, such as `zab/events.hpp`, outside code blocks; a * stands for several."""
    paths = re.findall(r"`([a-z_]+/[a-z0-9_./*-]+\.(?:hpp|cpp|py|cmake|json|txt))`", without_code(page.read_text()))
    assert [path for path in paths if (ROOT / path.split("/")[0]).is_dir() and not list(ROOT.glob(path))] == []


def source_texts() -> str:
    """All that the program may print: its sources, with the parts of each string joined."""
    files = [path for folder in PROGRAM_FOLDERS for path in sorted((ROOT / folder).rglob("*.cpp"))]
    return re.sub(r'"\s*"', "", "\n".join(path.read_text() for path in files))


def test_messages_that_are_explained_exist() -> None:
    """Of a message in docs/reference/log-messages.md all counts but the capitals, which stand for what varies."""
    texts = source_texts()
    missing = []
    page = (ROOT / "docs/reference/log-messages.md").read_text()
    for table in re.findall(r"^\| message \|.*\n\|.*\n((?:\|.*\n)+)", page, re.MULTILINE):
        for row in table.splitlines():
            for message in re.findall(r"`([^`]+)`", row.split(" | ")[0]):
                fragments = [part.strip(" :=/.") for part in re.split(r"\b[A-Z]+\b|\.\.\.", message)]
                parts = [part for part in fragments if len(part) >= FRAGMENT_MIN]
                if not parts or any(part not in texts for part in parts):
                    missing.append(message)
    assert missing == []
