"""The headers and the compiler flags of a source file, for the linters."""

import functools
import json
import os
import pathlib
import re
import shlex

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*"([^"]+)"', re.MULTILINE)
INCLUDE_FOLDERS = [pathlib.Path(each) for each in ("include", "src", "tests", "examples", "bench")]


@functools.cache
def text_of(path: pathlib.Path) -> str:
    return path.read_text(errors="replace")


@functools.cache
def included_by(path: pathlib.Path) -> list[pathlib.Path]:
    folders = [path.parent, *INCLUDE_FOLDERS]
    paths = (each / name for name in INCLUDE.findall(text_of(path)) for each in folders)
    return [pathlib.Path(os.path.normpath(each)) for each in paths if each.is_file()]


def with_includes(file: str) -> set[pathlib.Path]:
    """The file, and all headers of casty that it includes."""
    found: set[pathlib.Path] = set()
    waiting = [pathlib.Path(file)]
    while waiting:
        if (path := waiting.pop()) not in found:
            found.add(path)
            waiting += included_by(path)
    return found


class Commands:
    """The compile commands of a build folder without units."""

    def __init__(self, build: pathlib.Path) -> None:
        self.defines: dict[pathlib.Path, list[str]] = {}
        self.targets: dict[pathlib.Path, str] = {}
        folders = [each.resolve() for each in INCLUDE_FOLDERS]
        for entry in json.loads((build / "compile_commands.json").read_text()):
            words = shlex.split(entry["command"])
            source = (build / entry["file"]).resolve()
            self.defines[source] = [each for each in words if each.startswith("-DCASTY")]
            self.targets[source] = os.path.dirname(entry["output"])
            folders += [(build / each[2:]).resolve() for each in words if each.startswith("-I")]
        self.folders = [each for each in dict.fromkeys(folders) if each.is_dir()]

    def flags(self, option: str) -> list[str]:
        """The flags of all files. `option` adds an include folder."""
        root = pathlib.Path().resolve()
        flags = ["-std=c++20", "-w", "-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS", f"-I{root}"]
        # A unit names its files from the root, so the root must not become a system folder.
        others = [each for each in self.folders if each not in (root, pathlib.Path("/usr/include"))]
        return flags + [f"{option}{each}" for each in others]

    def defines_of(self, file: str) -> tuple[str, ...]:
        """The macros of the file's target, without those that neither it nor its headers use."""
        return tuple(
            define
            for define in self.defines.get(pathlib.Path(file).resolve(), [])
            if any(define[2:].split("=")[0] in text_of(each) for each in with_includes(file))
        )

    def target_of(self, file: str) -> str | None:
        return self.targets.get(pathlib.Path(file).resolve())
