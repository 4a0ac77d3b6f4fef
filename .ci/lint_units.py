"""Lets one run of clang-tidy check several files.

clang-tidy spends most of its time in the headers that a file includes. In a unit, several files
share that time.
"""

import math
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from typing import NamedTuple

from lint_sources import Commands, text_of, with_includes

# More files would save little, and leave a core idle at the end.
ISOLATED_FILES_MAX = 16
PLAIN_FILES_MAX = 90
# Code that works only in the global namespace. A unit can end with one such file.
GLOBAL_CODE = re.compile(r'^(template <>|namespace (casty|std|cereal|support)\b|#\s*define'
                         r'|extern "C"|CEREAL_|void\* operator new)', re.MULTILINE)
ERROR = re.compile(r"^(\S+?):\d+:\d+: error: ", re.MULTILINE)
# The headers in these folders declare the same names, such as `Deposit`, outside any namespace.
CONFLICTING_HEADERS = re.compile("examples/(?!ledger/)|tests/compile_fail/")
# Most units of sources include these headers, so they are parsed only once.
PRECOMPILED = ["tests/precompiled/header/libraries.hh", "include/casty/cluster.hpp",
               "include/casty/persistence.hpp", "include/casty/simulation.hpp"]


class Kind(NamedTuple):
    """Files of one kind can share a unit."""

    folder: str
    isolates: bool  # each file gets a namespace of its own
    settings: tuple[pathlib.Path, ...]
    defines: tuple[str, ...]
    own_headers: frozenset[pathlib.Path] = frozenset()  # from CONFLICTING_HEADERS


class Unit(NamedTuple):
    kind: Kind
    files: list[str]


def is_global(file: str) -> bool:
    return GLOBAL_CODE.search(text_of(pathlib.Path(file))) is not None


def divide(files: list[str], limit: int) -> list[list[str]]:
    """Parts of about the same size, which keep neighbours together."""
    count = math.ceil(len(files) / limit)
    return [files[at * len(files) // count : (at + 1) * len(files) // count] for at in range(count)]


def divide_isolated(files: list[str]) -> list[list[str]]:
    """Each global file ends a part with files of its own folder, if such a part is left."""
    parts = divide([each for each in files if not is_global(each)], ISOLATED_FILES_MAX)
    for file in filter(is_global, files):
        layer = file.split("/")[:2]
        free = [part for part in parts if not is_global(part[-1])]
        near = [part for part in free if any(each.split("/")[:2] == layer for each in part)]
        if free:
            (near or free)[0].append(file)
        else:
            parts.append([file])
    return parts


class Units:
    def __init__(self, build: pathlib.Path, commands: Commands) -> None:
        self.build = build
        self.commands = commands
        self.precompiled_flags: list[str] = []

    def precompile(self, clang: str) -> None:
        """If that fails, the units parse the headers, and report their errors."""
        header, output = self.build / "precompiled.hpp", self.build.resolve() / "precompiled.pch"
        header.write_text("".join(f'#include "{each}"\n' for each in PRECOMPILED))
        command = [clang, "-fpch-instantiate-templates", str(header), "-o", str(output)]
        done = subprocess.run([*command, *self.commands.flags("-isystem")], capture_output=True)
        self.precompiled_flags = ["-include-pch", str(output)] if done.returncode == 0 else []

    def kind_of(self, file: str) -> Kind:
        path = pathlib.Path(file)
        settings = tuple(each for each in path.parents[:-1] if (each / ".clang-tidy").is_file())
        if path.suffix != ".cpp":
            return Kind(f"headers of {path.parts[0]}", False, settings, ())
        defines = self.commands.defines_of(file)
        is_test = path.parts[0] in ("tests", "bench") and path.parts[1] != "support"
        if is_test or re.search(r"^int main\(", text_of(path), re.MULTILINE):
            own_headers = frozenset(each for each in with_includes(file) - {path}
                                    if CONFLICTING_HEADERS.match(str(each)))
            return Kind(path.parts[0], True, settings, defines, own_headers)
        # The build compiles the sources of a target as a unit, too.
        return Kind(self.commands.target_of(file) or str(path.parent), False, settings, defines)

    def split(self, files: list[str]) -> list[Unit]:
        """The largest units come first."""
        kinds: dict[Kind, list[str]] = {}
        for file in files:
            kinds.setdefault(self.kind_of(file), []).append(file)
        units = []
        for kind, members in kinds.items():
            parts = divide_isolated(members) if kind.isolates else divide(members, PLAIN_FILES_MAX)
            units += [Unit(kind, part) for part in parts]
        return sorted(units, key=lambda unit: (not unit.kind.isolates, -len(unit.files)))

    def suspects_in(self, unit: Unit, clang_tidy: str) -> list[str]:
        """The files that did not pass. They may also conflict with others of the unit."""
        with tempfile.TemporaryDirectory(dir=self.build) as temporary:
            source = self.write(unit, pathlib.Path(temporary))
            names = "|".join(re.escape(each).replace(r"\-", "-") for each in unit.files)
            command = [clang_tidy, "--quiet", f"--header-filter=/({names})$", str(source), "--"]
            # clang-tidy skips the code of system headers. Only a unit of sources can treat casty's
            # headers so, because no header includes one of its files.
            has_sources = unit.files[0].endswith(".cpp")
            flags = self.commands.flags("-isystem" if has_sources else "-I")
            flags += self.precompiled_flags if has_sources else []
            done = subprocess.run(
                [*command, *flags, *unit.kind.defines], capture_output=True, text=True
            )
        if done.returncode == 0:
            return []
        named = {pathlib.Path(each).resolve() for each in ERROR.findall(done.stdout)}
        suspects = [each for each in unit.files if pathlib.Path(each).resolve() in named]
        rest = Unit(unit.kind, [each for each in unit.files if each not in suspects])
        if not suspects or len(rest.files) < 2:
            return unit.files
        if "clang-diagnostic-error" in done.stdout:  # then clang-tidy has not seen all code
            return suspects + self.suspects_in(rest, clang_tidy)
        return suspects

    @staticmethod
    def write(unit: Unit, root: pathlib.Path) -> pathlib.Path:
        """The unit's source file, in a folder that has the settings of its files."""
        for each in unit.kind.settings:
            (root / each).mkdir(parents=True, exist_ok=True)
            shutil.copy(each / ".clang-tidy", root / each)
        folder = root / unit.kind.settings[0] if unit.kind.settings else root
        isolated = [each for each in unit.files if unit.kind.isolates and not is_global(each)]
        text = ""
        if isolated:
            unity = ["tools/unity.py", "--isolate", "--one", "--into", str(folder), "unit", "."]
            subprocess.run([sys.executable, *unity, *isolated], check=True)
            text = (folder / "unit_0.cpp").read_text()
        text += "".join(f'#include "{each}"\n' for each in unit.files if each not in isolated)
        source = folder / "unit.cpp"
        source.write_text(f"// NOLINTBEGIN\n{text}// NOLINTEND\n")
        return source
