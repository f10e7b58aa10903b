"""The sections and the code blocks of docs/, by their links, such as "backup.md#restore-drill"."""

import re
import textwrap
from collections.abc import Mapping

from sources import ROOT


def sections(page: str) -> dict[str, str]:
    """Comments in a sample of /metrics are no headings."""
    _, *parts = re.split(r"^#+ (?!HELP |TYPE )(.*)$", (ROOT / "docs" / page).read_text(), flags=re.MULTILINE)
    return {page + "#" + re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-"): text
            for heading, text in zip(parts[::2], parts[1::2])}


def section(link: str) -> str:
    return sections(link.partition("#")[0])[link]


def blocks(link: str, languages: str = "sh|ini") -> list[str]:
    """By default, what the reader types. Sample output has the language `text`."""
    fenced = re.findall(rf"^ *```(?:{languages})\b[^\n]*\n(.*?)^ *```$", section(link), re.MULTILINE | re.DOTALL)
    return [textwrap.dedent(text) for text in fenced]


def filled(text: str, values: Mapping[str, str]) -> str:
    """With the reader's own values in place of the examples."""
    for example, value in values.items():
        assert example in text, f"no '{example}' in:\n{text}"
        text = text.replace(example, value)
    return text


def block(link: str, values: Mapping[str, str] | None = None, having: str = "") -> str:
    """The section's only block, or the only one with the text `having`."""
    (only,) = (text for text in blocks(link) if having in text)
    return filled(only, values or {})
