#!/usr/bin/env python3
"""Writes the units of a unity build: source files that each include several others.

usage: unity.py [--isolate [--one]] [--edited-apart] [--into OUTPUT_FOLDER] NAME FOLDER SOURCE...

Without --into, it prints the names of the units. All sources are in one unit, NAME.cc. Each SOURCE
is relative to FOLDER, which must be on the include path. Unlike the units of Meson, these contain
no absolute path, so clones can share a compiler cache.

--isolate puts each source into a namespace of its own, so that tests can use the same names. Their
headers are included first, outside these namespaces. Such a source cannot specialize a template or
open a namespace of casty. Many sources are dealt out to several units, NAME_0.cpp and so on;
with --one, all are in NAME_0.cpp.

--edited-apart moves the sources that differ from the last commit into a further unit,
NAME_edited.cc. So only the first edit of a source compiles its neighbors again. After a commit,
these sources stay apart until another one is edited.
"""

import argparse
import math
import pathlib
import re
import subprocess

INCLUDE = re.compile(r'^#include ([<"])(.+?)[>"]', re.MULTILINE)
# Larger units save little more time, and leave cores idle at the end of a build.
ISOLATED_SOURCES_MAX = 12


def units_of(name: str, sources: list[str], isolates: bool, one: bool) -> dict[str, list[str]]:
    if not isolates:
        return {f"{name}.cc": sources}
    units: dict[str, list[str]] = {}
    count = 1 if one else math.ceil(len(sources) / ISOLATED_SOURCES_MAX)
    for at, source in enumerate(sources):
        units.setdefault(f"{name}_{at * count // len(sources)}.cpp", []).append(source)
    return units


def uncommitted_among(folder: pathlib.Path, sources: list[str]) -> list[str]:
    """Without git or a repository, no source counts as edited."""
    git = ["git", "--no-optional-locks", "-C", str(folder), "-c", "status.relativePaths=true"]
    git += ["-c", "color.status=false"]
    status = [*git, "status", "--short", "--no-renames", "--untracked-files=all", "--", *sources]
    try:
        lines = subprocess.run(status, capture_output=True, text=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return []
    # Each line has two letters for the state, and a path that is relative to the folder.
    edited = {line[3:] for line in lines.splitlines()}
    return [each for each in sources if each in edited]


def sources_apart(unit: pathlib.Path, folder: pathlib.Path, sources: list[str]) -> list[str]:
    """The sources for the unit of the edited ones. It keeps its sources if it has all of them."""
    included = {name for _, name in INCLUDE.findall(unit.read_text())} if unit.is_file() else set()
    edited = uncommitted_among(folder, sources)
    return [each for each in sources if each in included] if included >= set(edited) else edited


def includes_of(folder: pathlib.Path, source: str) -> list[str]:
    lines = []
    for quote, header in INCLUDE.findall((folder / source).read_text()):
        beside = pathlib.PurePath(source).parent / header
        if quote == "<":
            lines.append(f"#include <{header}>\n")
        else:
            lines.append(f'#include "{beside if (folder / beside).is_file() else header}"\n')
    return lines


def text_of(folder: pathlib.Path, sources: list[str], isolates: bool) -> str:
    if not isolates:
        return "".join(f'#include "{each}"\n' for each in sources)
    lines = list(dict.fromkeys(line for each in sources for line in includes_of(folder, each)))
    # As in a single file, public headers do not see the names of private ones.
    lines.sort(key=lambda line: not line.startswith(("#include <", '#include "casty/')))
    for each in sources:
        namespace = re.sub(r"\W", "_", each)
        lines.append(f'namespace {namespace} {{\n#include "{each}"\n}}\n')
    return "".join(lines)


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--isolate", action="store_true")
    parser.add_argument("--one", action="store_true")
    parser.add_argument("--edited-apart", action="store_true")
    parser.add_argument("--into", type=pathlib.Path)
    parser.add_argument("name")
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("sources", nargs="*")
    given = parser.parse_args()
    units = units_of(given.name, given.sources, given.isolate, given.one)
    if given.edited_apart:
        name = f"{given.name}_edited.cc"
        apart = sources_apart(given.into / name, given.folder, given.sources) if given.into else []
        for unit, sources in units.items():
            units[unit] = [each for each in sources if each not in apart]
        units[name] = apart
    for unit, sources in units.items():
        if given.into is None:
            print(unit)
            continue
        # An unchanged unit keeps its time, so it is not compiled again.
        path, text = given.into / unit, text_of(given.folder, sources, given.isolate)
        if not path.is_file() or path.read_text() != text:
            path.write_text(text)


if __name__ == "__main__":
    main()
