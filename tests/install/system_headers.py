#!/usr/bin/env python3
"""Checks that casty's warnings reach a user whose compiler treats casty as system headers.

usage: system_headers.py COMPILE_COMMANDS.json COMPILER...
"""

import json
import pathlib
import re
import sys
import tempfile
import unittest

from projects import ROOT, write
from processes import attempt

COMMANDS = pathlib.Path(sys.argv[1])
COMPILER = [each for each in sys.argv[2:] if pathlib.Path(each).name != "ccache"]
STRICT = ["-Wall", "-Wextra", "-Wpedantic", "-Werror"]
PROGRAM = """
#include <casty/actor.hpp>
struct Say { int number; };
auto speaker() {
  using namespace casty::behaviors;
  return with_state<Say>(Say{}, [](auto&, MESSAGE) { return same; });
}
"""
CORRECT = PROGRAM.replace("MESSAGE", "const Say&")
DOUBTFUL = PROGRAM.replace("MESSAGE", "const auto&")


def include_flags():
    """The build's folders, for the dependencies. `-isystem` overrides a `-I` of the same folder."""
    entries = json.loads(COMMANDS.read_text())
    command = next(each["command"] for each in entries if "self_contained" in each["output"])
    return [*re.findall(r"(?<= )-(?:I|isystem)\S+", command), "-isystem", ROOT / "include"]


def compile_with(*arguments):
    return attempt(*COMPILER, "-std=c++20", *arguments, folder=COMMANDS.parent, LC_ALL="C")


class InOneStep(unittest.TestCase):
    def source_of(self, program):
        source = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "program.cpp")
        write(source, program)
        return source

    def compile(self, program, *flags):
        return compile_with(*flags, *include_flags(), "-fsyntax-only", self.source_of(program))

    def test_a_mistake_gives_one_warning_that_names_the_message_and_the_line(self):
        status, output = self.compile(DOUBTFUL)

        self.assertEqual((status, output.count(": warning: ")), (0, 1), output)
        self.assertRegex(output, "warning: .*Say.*name that type")
        self.assertIn("program.cpp:6:", output)

    def test_a_correct_program_passes_strict_flags(self):
        self.assertEqual(self.compile(CORRECT, *STRICT), (0, ""))


class WithSeparatePreprocessing(InOneStep):
    """Compiler caches and distributed builds run the preprocessor by itself."""

    def compile(self, program, *flags):
        source = self.source_of(program)
        preprocessed = source.with_suffix(".ii")
        result = compile_with(*flags, *include_flags(), "-E", source, "-o", preprocessed)
        self.assertEqual(result, (0, ""))
        # clang's -Wpedantic objects to the line markers that its own preprocessor has written.
        # This step has no use for -stdlib.
        quiet = ["-Wno-gnu-line-marker", "-Wno-unused-command-line-argument"]
        return compile_with(*flags, *quiet, "-fsyntax-only", preprocessed)


if __name__ == "__main__":
    result = unittest.main(argv=sys.argv[:1], exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{max(result.testsRun - failed, 0)} passed, {failed} failed")
    sys.exit(bool(failed))
