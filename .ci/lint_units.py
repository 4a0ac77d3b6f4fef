"""Lets one run of clang-tidy check several files.

clang-tidy spends most of its time in the headers that a file includes. In a unit, several files
share that time.
"""

import json
import math
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from typing import NamedTuple

# More files would save little, and leave a core idle at the end.
ISOLATED_FILES_MAX = 12
PLAIN_FILES_MAX = 60
# What works only in the global namespace.
GLOBAL_CODE = re.compile(r'^(template <>|namespace (casty|std|cereal|support)\b|#\s*(define|if)'
                         r'|extern "C"|CEREAL_|void\* operator new)', re.MULTILINE)
ERROR = re.compile(r"^(\S+?):\d+:\d+: error: ", re.MULTILINE)


class Kind(NamedTuple):
    """Files of one kind can share a unit."""

    folder: str
    isolates: bool  # each file gets a namespace of its own
    settings: tuple[pathlib.Path, ...]
    defines: tuple[str, ...]


class Unit(NamedTuple):
    kind: Kind
    files: list[str]


class Units:
    def __init__(self, build: pathlib.Path, include_folders: list[pathlib.Path]) -> None:
        self.build = build
        self.defines: dict[pathlib.Path, tuple[str, ...]] = {}
        folders = [each.resolve() for each in [pathlib.Path(), *include_folders]]
        for entry in json.loads((build / "compile_commands.json").read_text()):
            words = shlex.split(entry["command"])
            own = tuple(each for each in words if each.startswith(("-DCASTY", "-DDOCTEST")))
            self.defines[(build / entry["file"]).resolve()] = own
            folders += [(build / each[2:]).resolve() for each in words if each.startswith("-I")]
        present = [each for each in dict.fromkeys(folders) if each.is_dir()]
        self.flags = ["-std=c++20", "-w", *(f"-I{each}" for each in present)]

    def kind_of(self, file: str) -> Kind:
        path = pathlib.Path(file)
        text = path.read_text(errors="replace")
        settings = tuple(each for each in path.parents[:-1] if (each / ".clang-tidy").is_file())
        defines = self.defines.get(path.resolve(), ())
        if path.suffix != ".cpp":
            return Kind(f"headers of {path.parts[0]}", False, settings, ())
        if path.parts[0] != "tests" and not re.search(r"^int main\(", text, re.MULTILINE):
            return Kind(str(path.parent), False, settings, defines)
        return Kind(file if GLOBAL_CODE.search(text) else path.parts[0], True, settings, defines)

    def split(self, files: list[str]) -> list[Unit]:
        """The largest units come first."""
        kinds: dict[Kind, list[str]] = {}
        for file in files:
            kinds.setdefault(self.kind_of(file), []).append(file)
        units = []
        for kind, members in kinds.items():
            limit = ISOLATED_FILES_MAX if kind.isolates else PLAIN_FILES_MAX
            size = math.ceil(len(members) / math.ceil(len(members) / limit))
            units += [Unit(kind, members[at : at + size]) for at in range(0, len(members), size)]
        return sorted(units, key=lambda unit: (not unit.kind.isolates, -len(unit.files)))

    def suspects_in(self, unit: Unit, clang_tidy: str) -> list[str]:
        """The files that did not pass. They may also conflict with others of the unit."""
        with tempfile.TemporaryDirectory(dir=self.build) as temporary:
            source = self.write(unit, pathlib.Path(temporary))
            names = "|".join(re.escape(each).replace(r"\-", "-") for each in unit.files)
            command = [clang_tidy, "--quiet", f"--header-filter=/({names})$", str(source), "--"]
            done = subprocess.run(
                [*command, *self.flags, *unit.kind.defines], capture_output=True, text=True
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
        if unit.kind.isolates:
            unity = ["tools/unity.py", "--isolate", "--into", str(folder), "unit", "."]
            subprocess.run([sys.executable, *unity, *unit.files], check=True)
            text = (folder / "unit_0.cpp").read_text()
        else:
            text = "".join(f'#include "{each}"\n' for each in unit.files)
        source = folder / "unit.cpp"
        source.write_text(f"// NOLINTBEGIN\n{text}// NOLINTEND\n")
        return source
