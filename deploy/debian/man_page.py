#!/usr/bin/env python3
"""Generates a man page from the --help of a program and of each of its subcommands.

    man_page.py SUMMARY VERSION [EMULATOR...] PROGRAM >PROGRAM.1
"""

import pathlib
import re
import subprocess
import sys
from typing import NamedTuple

OWN_SECTIONS = ("Positionals", "Options", "Exit codes")     # the other ones list subcommands
EVERYWHERE = ("-h,--help", "--json")                        # options of each subcommand
INDENT = " " * 30       # of descriptions
SEE_ALSO = "The manual is in /usr/share/doc/zabd: README.md lists its pages."


class Help(NamedTuple):
    about: list[str]
    usage: str
    sections: dict[str, dict[str, str]]     # by title, the entries with their descriptions


def help_of(command: list[str]) -> Help:
    lines = subprocess.run([*command, "--help"], check=True, capture_output=True, text=True).stdout.splitlines()
    about, usage = [], ""
    sections: dict[str, dict[str, str]] = {}
    entries: dict[str, str] = {}
    entry = ""
    for line, next_line in zip(lines, [*lines[1:], ""]):
        if line.startswith("Usage: "):
            usage = line.removeprefix("Usage: ")
        elif re.match(r"\S.*:$", line):
            entries = sections.setdefault(line[:-1], {})
        elif line.startswith(INDENT):
            entries[entry] = f"{entries[entry]} {line.strip()}".strip()
        elif line.startswith("  "):
            entry, _, description = line.strip().partition("  ")
            if not description and not next_line.startswith(INDENT):    # a name that fills its column
                entry, description = line[:len(INDENT)].strip(), line[len(INDENT):]
            entries[entry] = description.strip()
        elif line and not sections:
            about.append(line)
    return Help(about, usage, sections)


def escaped(text: str) -> str:
    """Plain text for troff."""
    text = text.replace("\\", r"\e").replace("-", r"\-")
    return r"\&" + text if text[:1] in (".", "'") else text


def entry_lines(entries: dict[str, str]) -> list[str]:
    return [line for name, description in entries.items()
            for line in (".TP", rf"\fB{escaped(name)}\fR", escaped(description) or r"\&")]


def subcommand_lines(command: list[str], name: str) -> list[str]:
    own = help_of([*command, name])
    usage = own.usage.removeprefix(f"{pathlib.Path(command[-1]).name} ").replace(" [OPTIONS]", "")
    lines = [f".SS {escaped(usage)}", *map(escaped, own.about)]
    for title in ("Positionals", "Options"):
        entries = own.sections.get(title, {})
        lines += entry_lines({name: text for name, text in entries.items() if name not in EVERYWHERE})
    return lines


def main() -> None:
    summary, version, *command = sys.argv[1:]
    name = pathlib.Path(command[-1]).name
    own = help_of(command)
    lines = [f'.TH {name.upper()} 1 "" "{name} {version}"',
             ".SH NAME", rf"{name} \- {escaped(summary)}",
             ".SH SYNOPSIS", escaped(own.usage),
             ".SH DESCRIPTION", *map(escaped, own.about)]
    for title, entries in own.sections.items():
        lines.append(f'.SH "{title.upper()}"')
        if title in OWN_SECTIONS:
            lines += entry_lines(entries)
        else:
            for subcommand in entries:
                lines += subcommand_lines(command, subcommand)
    print("\n".join([*lines, '.SH "SEE ALSO"', escaped(SEE_ALSO)]))


if __name__ == "__main__":
    main()
