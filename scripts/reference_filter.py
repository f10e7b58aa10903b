"""An input filter for Doxygen: turns the opening comment of a header or an example into the file's page.

An opening comment consists of text, lists, examples indented by four blanks, and labelled points of this form:

    Label     text, whose other lines are indented
              to the same column
"""

import pathlib
import re
import sys

LABEL = re.compile(r"([A-Z][A-Za-z ]{0,9}?) *$")
LABEL_WIDTH = 10
SPECIALIZATION = re.compile(r"(?s)template <>\nstruct std::.*?};\n")  # Doxygen cannot assign these to a scope
BEHIND_CODE = re.compile(r"(?m)^(\s*[^\s/].*?\s)// ")
MARKDOWN_LINK = re.compile(r"\[([^]]+)\]\((?:[\w./-]+\.md|#)[^)]*\)")


def label_of(line: str) -> str | None:
    """The label if the line begins a labelled point; otherwise None."""
    found = LABEL.match(line[:LABEL_WIDTH])
    begins = len(line) > LABEL_WIDTH and line[LABEL_WIDTH] != " " and line[LABEL_WIDTH - 1] == " "
    return found.group(1) if found and begins else None


def points(paragraph: list[str]) -> list[str]:
    """A paragraph of labelled points as a Markdown list. Other paragraphs are returned unchanged."""
    continued = " " * LABEL_WIDTH
    if not any(line.startswith(continued) or re.match(r"[A-Z][a-z]+  ", line) for line in paragraph):
        return paragraph
    lines = []
    for line in paragraph:
        label = label_of(line)
        if label:
            lines.append(f"- **{label}**: {line[LABEL_WIDTH:].strip()}")
        else:
            lines.append("  " + line.strip())
    return lines


def without_tags(line: str) -> str:
    """Escapes < and > outside backticks, so that Doxygen does not read `<path>` as an HTML tag."""
    parts = line.split("`")
    parts[::2] = [re.sub(r"[<>]", r"\\\g<0>", part) for part in parts[::2]]
    return "`".join(parts)


def page_of(command: str, comment: list[str]) -> list[str]:
    paragraphs: list[list[str]] = [[]]
    for line in comment:
        if line:
            paragraphs[-1].append(line)
        else:
            paragraphs.append([])
    text = []
    for paragraph in paragraphs:
        is_example = all(line.startswith("    ") for line in paragraph)
        text += [*(paragraph if is_example else map(without_tags, points(paragraph))), ""]
    return [f"/** {command}", *text, "*/"]


def filtered(path: str, source: str) -> str:
    if path.endswith(".md"):
        return MARKDOWN_LINK.sub(r"\1", source)  # the reference has neither those pages nor their anchors
    lines = source.splitlines()
    end = next(number for number, line in enumerate(lines) if not line.startswith("//"))
    comment = [line[2:].removeprefix(" ") for line in lines[:end]]
    if path.endswith(".cpp"):  # Doxygen adds the source code of an example itself
        return "\n".join(page_of(f"@example {pathlib.Path(path).name}", comment)) + "\n"
    code = SPECIALIZATION.sub("", "\n".join([*lines[end:], ""]))
    return "\n".join(page_of("@file", comment)) + "\n" + BEHIND_CODE.sub(r"\1///< ", code)


if __name__ == "__main__":
    with open(sys.argv[1], encoding="utf-8") as file:
        sys.stdout.write(filtered(sys.argv[1], file.read()))
