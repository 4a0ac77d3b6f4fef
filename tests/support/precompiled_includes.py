"""Precompiles the includes that several programs of tests/compile_fail begin with, for g++.

A program gets a precompiled header only if it has all of these includes itself. So the header
cannot hide a missing include.
"""

import fcntl
import hashlib
import pathlib
import re
import subprocess

PROGRAMS = pathlib.Path(__file__).resolve().parents[1] / "compile_fail"
DIRECTIVE = re.compile(r'^#(?:include (<.+?>|".+?"))?', re.MULTILINE)
# A header takes as long as two compilations, and 100 to 200 MB.
USERS_MIN = 3


def includes_of(source):
    """The includes before any other directive. Those beside the source get their whole path."""
    includes = []
    for name in DIRECTIVE.findall(source.read_text()):
        if not name:
            break
        beside = source.parent / name[1:-1]
        includes.append(f'"{beside.resolve()}"' if beside.is_file() else name)
    return tuple(includes)


def shared_includes(source):
    """The longest list of includes that this program and enough others can use."""
    lists = [includes_of(each) for each in PROGRAMS.rglob("*.cpp")]
    own = set(includes_of(source))
    usable = [
        each
        for each in set(lists)
        if set(each) <= own and sum(set(each) <= set(other) for other in lists) >= USERS_MIN
    ]
    return max(usable, key=lambda each: (len(each), each), default=())


def is_current(compiled, rules, folder):
    if not compiled.is_file():
        return False
    names = re.split(r"(?<!\\)\s+", rules.read_text().replace("\\\n", " ").strip())[1:]
    files = [pathlib.Path(folder, name.replace("\\ ", " ")) for name in names]
    built = compiled.stat().st_mtime_ns
    return all(file.is_file() and file.stat().st_mtime_ns <= built for file in files)


def precompiled_flags(source, command, build):
    """The flags that give the program its precompiled header, which is kept in the build folder."""
    includes = shared_includes(pathlib.Path(source))
    if not includes:
        return []
    name = hashlib.sha256(repr([command, includes]).encode()).hexdigest()[:16]
    header = pathlib.Path(build, "tests/compile_fail/precompiled", f"{name}.hpp")
    compiled, rules = header.with_suffix(".hpp.gch"), header.with_suffix(".d")
    header.parent.mkdir(parents=True, exist_ok=True)
    with open(header.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not is_current(compiled, rules, build):
            compiled.unlink(missing_ok=True)
            header.write_text("".join(f"#include {each}\n" for each in includes))
            partial = header.with_suffix(".partial")
            whole = [*command, "-x", "c++-header", header, "-MD", "-MF", rules, "-o", partial]
            if subprocess.run(whole, cwd=build, capture_output=True).returncode != 0:
                return []
            partial.rename(compiled)
    return ["-include", str(header)]
