#!/usr/bin/env python3
"""Checks the command, the output and the compile error of the README's first program.

usage: readme.py PROJECT_ROOT COMPILER...

The README shows a program, a console, a diff that breaks the program, and the error of g++.
tidy.py compares the program with its example, and the test of that example runs it.
"""

import pathlib
import re
import subprocess
import sys


def first_block(readme, language):
    found = re.search(rf"^```{language}\n(.*?)^```", readme, re.MULTILINE | re.DOTALL)
    if found is None:
        sys.exit(f"README.md: a block of the language '{language}' is missing")
    return found[1]


def check_console(program, console):
    """The command compiles the quoted file, and the output is the last comment of that file."""
    source = program.splitlines()[0].removeprefix("// ")
    command, _, *output = console.splitlines()
    if source not in command.split():
        sys.exit(f"README.md: the command does not compile {source}: {command}")
    if not program.endswith("}\n" + "".join(f"// {line}\n" for line in output)):
        sys.exit(f"README.md: the output differs from the last comment of {source}")


def changed(program, diff):
    lines = diff.splitlines(keepends=True)
    old = "".join(line[1:] for line in lines if not line.startswith("+"))
    new = "".join(line[1:] for line in lines if not line.startswith("-"))
    if program.count(old) != 1:
        sys.exit(f"README.md: the program must contain once:\n{old}")
    return program.replace(old, new)


def check_error(root, compiler, program, quoted):
    """The program gives one error. Only g++ must print the quoted lines."""
    report = subprocess.run(
        [*compiler, "-std=c++20", "-fsyntax-only", f"-I{root}/include", "-x", "c++", "-"],
        input=program,
        capture_output=True,
        text=True,
        env={"LC_ALL": "C", "PATH": "/usr/bin:/bin"},
    ).stderr
    if report.count(" error: ") != 1:
        sys.exit(f"README.md: the changed program must give one error, but gives\n{report}")
    version = subprocess.run([compiler[0], "--version"], capture_output=True, text=True).stdout
    if "clang" not in version and not all(line in report for line in quoted.splitlines()):
        sys.exit(f"README.md: g++ does not print\n{quoted}but\n{report}")


def main():
    root = pathlib.Path(sys.argv[1])
    compiler = [word for word in sys.argv[2:] if pathlib.Path(word).name != "ccache"]
    readme = (root / "README.md").read_text()
    program = first_block(readme, "cpp")
    check_console(program, first_block(readme, "console"))
    broken = changed(program, first_block(readme, "diff"))
    check_error(root, compiler, broken, first_block(readme, "text"))


main()
