#!/usr/bin/env python3
"""Checks .ci/lint with the real linters, in a small repository whose first commit is the release.

Prints each case that fails, and `N passed, N failed` last.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPIED = [".ci/lint", ".ci/lint_sources.py", ".ci/lint_units.py", "tools/unity.py", ".clang-tidy",
          "tests/.clang-tidy", ".clang-format", ".gitignore", "meson_options.txt"]
BAD_NAME = "int BadName() { return 0; }\n"
UNTYPED = "def twice(number):\n    return 2 * number\n"
OLD_LINES = [f"int OldName{number}() {{ return {number}; }}\n" for number in range(10)]


class Repository:
    def __init__(self, folder):
        self.folder = folder
        for name in COPIED:
            (folder / name).parent.mkdir(exist_ok=True)
            shutil.copy(ROOT / name, folder / name)
        self.write("meson.build", "project('small', 'cpp')\nlibrary('small', 'src/base.cpp')\n")
        self.write("src/base.cpp", "int base() { return 0; }\n")
        self.write("src/old.hpp", "".join(OLD_LINES))
        self.git("init")
        self.commit()

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def git(self, *arguments):
        author = ["-c", "user.name=test", "-c", "user.email=test@localhost"]
        command = ["git", *author, *arguments]
        subprocess.run(command, cwd=self.folder, check=True, capture_output=True)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--message=change")

    def failures(self, *options):
        """The checks that fail, each as `LINTER FILE`."""
        environment = {**os.environ, "XDG_CACHE_HOME": str(self.folder / "build/cache")}
        done = subprocess.run(
            [self.folder / ".ci/lint", *options], env=environment, capture_output=True, text=True
        )
        lines = done.stdout.splitlines()
        failed = {line.removeprefix("failed: ") for line in lines if line.startswith("failed: ")}
        assert done.returncode == (1 if failed else 0), done.stdout + done.stderr
        return failed


def each_linter_fails_a_new_file(repository):
    repository.write("src/name.cpp", BAD_NAME)
    repository.write("src/format.hpp", "int  spaced();\n")
    repository.write("tools/script", "#!/bin/sh\necho $1\n")
    repository.write("tools/untyped.py", UNTYPED)
    repository.commit()
    repository.write("tests/untyped.py", UNTYPED)
    repository.write("tests/unused.py", "import os\n")
    assert repository.failures() == {
        "clang-tidy-22 src/name.cpp",
        "clang-format-19 src/format.hpp",
        "shellcheck tools/script",
        "mypy tools/untyped.py",
        "flake8 tests/unused.py",
    }


def an_old_file_stays_old_when_it_moves_and_changes(repository):
    repository.git("mv", "src/old.hpp", "src/moved.hpp")
    repository.commit()
    repository.write("src/moved.hpp", BAD_NAME)
    repository.write("src/user.cpp", '#include "moved.hpp"\n')
    repository.commit()
    assert repository.failures() == set()


def a_changed_header_ends_a_cached_result(repository):
    repository.write("src/old.hpp", "using text = int;\n")
    repository.write("src/user.cpp", '#include "old.hpp"\n\ntext first() { return 0; }\n')
    assert repository.failures() == set()
    repository.write("src/old.hpp", "using text = char*;\n")
    assert repository.failures() == {"clang-tidy-22 src/user.cpp"}


def units_have_the_findings_of_their_files(repository):
    for number in range(8):
        repository.write(f"src/good_{number}.cpp", f"int good_{number}() {{ return 0; }}\n")
        repository.write(f"src/good_{number}.hpp", f"int good_{number}();\n")
        repository.write(f"tests/good_{number}.cpp", "struct Message {};\n")
    repository.write("src/conflict.cpp", "int good_0() { return 1; }\n")
    repository.write("src/user.cpp", '#include "old.hpp"\n')
    bad = {"src/name.cpp": BAD_NAME, "src/name.hpp": "struct Message {};\n",
           "tests/global.cpp": f"namespace casty {{\n{BAD_NAME}}}  // namespace casty\n",
           "tests/name.cpp": BAD_NAME, "src/broken.cpp": "int broken() { return missing; }\n"}
    for name, text in bad.items():
        repository.write(name, text)
    expected = {f"clang-tidy-22 {name}" for name in bad} | {"clang++-19 src/broken.cpp"}
    assert repository.failures() == expected


def a_changed_source_must_compile_without_its_unit(repository):
    repository.write("src/base.cpp", "int base() { return OldName0(); }\n")
    assert repository.failures() == {"clang++-19 src/base.cpp"}
    repository.write("src/base.cpp", '#include "old.hpp"\nint base() { return OldName0(); }\n')
    assert repository.failures() == set()


def only_the_latest_of_many_changed_sources_are_compiled(repository):
    repository.write("src/base.cpp", "std::string base();\n")
    repository.commit()
    for number in range(40):
        repository.write(f"src/later_{number}.cpp", f"int later_{number}() {{ return 0; }}\n")
    repository.commit()
    assert repository.failures() == set()
    assert repository.failures("--all") == {"clang++-19 src/base.cpp"}


CASES = [
    each_linter_fails_a_new_file,
    an_old_file_stays_old_when_it_moves_and_changes,
    a_changed_header_ends_a_cached_result,
    units_have_the_findings_of_their_files,
    a_changed_source_must_compile_without_its_unit,
    only_the_latest_of_many_changed_sources_are_compiled,
]


def main():
    failed = 0
    for case in CASES:
        with tempfile.TemporaryDirectory() as folder:
            try:
                case(Repository(pathlib.Path(folder)))
            except AssertionError as error:
                print(f"failed: {case.__name__}: {error}")
                failed += 1
    print(f"{len(CASES) - failed} passed, {failed} failed")
    sys.exit(bool(failed))


main()
