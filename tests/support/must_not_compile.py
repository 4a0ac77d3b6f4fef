#!/usr/bin/env python3
"""Checks that a source does not compile, and that the error is the expected one.

usage: must_not_compile.py SOURCE [FLAG...] -- COMPILER...
       must_not_compile.py SOURCE --like TARGET COMPILE_COMMANDS.json

The second form takes the compiler, include folders and defines from the first entry
for TARGET in COMPILE_COMMANDS.json, so that they agree with the build. With g++, it also
uses a precompiled header: see precompiled_includes.py.

Comments in the source state the expected output. `*` matches any characters of a line:

  // expect: TEXT             in an `error:` line; for clang, also in the first note of the error
  // expect(g++): TEXT        the same for one compiler; also expect(clang)
  // expect-note: TEXT        anywhere in the output; also expect-note(g++)
  // errors: 2                number of errors; default 1
  // flags: -Werror=FLAG      compiler flags, also for the control
  // lines: g++ 16 clang 25   maximum number of output lines; these are the defaults

With -DCASTY_CONTROL the source must compile. Otherwise a typo could pass as the
expected mistake.
"""

import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

sys.dont_write_bytecode = True

from precompiled_includes import precompiled_flags

DIAGNOSTIC = re.compile(r"^\S.*?:\d+:\d+: (?P<kind>fatal error|error|note|warning):")
EXPECT = re.compile(
    r"^// expect(?P<where>-note)?(?:\((?P<compiler>g\+\+|clang)\))?: (?P<text>.+)$", re.MULTILINE
)
ERRORS = re.compile(r"^// errors: (\d+)$", re.MULTILINE)
FLAGS = re.compile(r"^// flags: (.+)$", re.MULTILINE)
LINES = re.compile(r"^// lines: g\+\+ (\d+) clang (\d+)$", re.MULTILINE)
LINES_MAX = ("16", "25")  # for g++ and for clang
# g++ 14 quotes the source below each step of an instantiation. Each step counts as one line, as in
# g++ 12, so that both have the same limits.
QUOTED_STEP = re.compile(r"^(\S.*?:\d+:\d+:   .*\n)(?:(?: *\d* \|.*|\.+)\n)+", re.MULTILINE)
# It also advertises an option after each use of a deleted function.
OPTION_HINT = re.compile(r"^.*note: use '-fdiagnostics-all-candidates'.*\n(?: *\d* \|.*\n)*", re.M)
KEPT_FLAG = re.compile(r"-(I|D|std=)")
KEPT_PAIR = ("-I", "-isystem", "-D", "-include")


def command_like(target, commands):
    """The compiler, and the flags that define its include folders, macros and language version."""
    entries = json.loads(pathlib.Path(commands).read_text())
    entry = next(entry for entry in entries if target in entry.get("output", entry["command"]))
    words = shlex.split(entry["command"])
    if pathlib.Path(words[0]).name == "ccache":
        words = words[1:]
    kept = [words[0]]
    for word, following in zip(words[1:], [*words[2:], ""]):
        if word in KEPT_PAIR:
            kept += [word, following]
        elif word.startswith("-isystem") or (KEPT_FLAG.match(word) and word not in KEPT_PAIR):
            kept.append(word)
    return kept, entry["directory"]


def parse_arguments(arguments):
    source = str(pathlib.Path(arguments[0]).resolve())
    if arguments[1] == "--like":
        return source, *command_like(arguments[2], arguments[3])
    split = arguments.index("--")
    compiler = [word for word in arguments[split + 1 :] if pathlib.Path(word).name != "ccache"]
    return source, [*compiler, "-std=c++20", *arguments[1:split]], None


def run(command, folder):
    plain = {**os.environ, "LC_ALL": "C"}
    done = subprocess.run(command, capture_output=True, text=True, cwd=folder, env=plain)
    return done.returncode, done.stderr


def error_lines(output, is_clang):
    """All `error:` lines. For clang, each one includes the first note after it."""
    found = []
    wants_note = False
    for line in output.splitlines():
        kind = (match := DIAGNOSTIC.match(line)) and match["kind"]
        if kind in ("error", "fatal error"):
            found.append(line)
            wants_note = is_clang
        elif kind == "note" and wants_note:
            found[-1] += "\n" + line
            wants_note = False
    return found


def holds(text, output):
    return re.search(".*".join(map(re.escape, text.split("*"))), output) is not None


def mistakes(source, text, output, is_clang):
    compiler = "clang" if is_clang else "g++"
    errors = error_lines(output, is_clang)
    wanted = int(match[1]) if (match := ERRORS.search(text)) else 1
    if len(errors) != wanted:
        yield f"{len(errors)} errors in place of {wanted}"
    lines_max = int((match.groups() if (match := LINES.search(text)) else LINES_MAX)[is_clang])
    lines = len(QUOTED_STEP.sub(r"\1", OPTION_HINT.sub("", output)).splitlines())
    if lines > lines_max:
        yield f"{lines} lines, at most {lines_max}"
    for expected in EXPECT.finditer(text):
        if expected["compiler"] not in (None, compiler):
            continue
        if not holds(expected["text"], output if expected["where"] else "\n".join(errors)):
            yield f"lacks '{expected['text']}'" + ("" if expected["where"] else " in an error line")


def problem_of(source, text, command, folder, is_clang):
    """The reason why the program fails this test, or None."""
    command = [*command, "-fsyntax-only", source]
    status, output = run([*command, "-DCASTY_CONTROL"], folder)
    if status != 0:
        return f"{source}: the control does not compile\n{output}"
    status, output = run(command, folder)
    if status == 0:
        return f"{source}: compiled, and must not"
    found = [f"{source}: {mistake}" for mistake in mistakes(source, text, output, is_clang)]
    return "\n".join([*found, output]) if found else None


def main():
    source, command, folder = parse_arguments(sys.argv[1:])
    text = pathlib.Path(source).read_text()
    if not EXPECT.search(text):
        sys.exit(f"{source}: no '// expect:' line")
    is_clang = (
        "clang" in subprocess.run([command[0], "--version"], capture_output=True, text=True).stdout
    )
    flags = match[1].split() if (match := FLAGS.search(text)) else []
    if folder and not is_clang and not flags:
        faster = precompiled_flags(source, command, folder)
        if faster and not problem_of(source, text, [*command, *faster], folder, is_clang):
            return
    # A precompiled header loses its pragmas for warnings, so a failure counts only without it.
    sys.exit(problem_of(source, text, [*command, *flags], folder, is_clang))


main()
