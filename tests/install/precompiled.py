#!/usr/bin/env python3
"""Compiles users' programs with casty/precompiled.hpp in its precompiled form. Needs g++.

usage: precompiled.py COMPILE_COMMANDS.json COMPILER...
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
WARNINGS = ["-Wall", "-Wextra", "-Wconversion", "-Werror=invalid-pch"]
NARROWING = """
struct Small { short number; };
void send(casty::actor_ref<Small> ref, long large) { ref.tell<Small>(large); }
"""
OMITTED_INITIALIZER = """
struct Get { casty::reply_to<int> reply_to; int limit; };
void find(casty::clustered_actor_system& node) { node.lookup<Get>("/user/a", "b:1").get(); }
"""


def include_flags():
    entries = json.loads(COMMANDS.read_text())
    command = next(each["command"] for each in entries if "self_contained" in each["output"])
    return re.findall(r"(?<= )-(?:I|isystem)\S+", command)


def compile_with(*arguments):
    flags = ["-std=c++20", *WARNINGS, *include_flags()]
    return attempt(*COMPILER, *flags, *arguments, folder=COMMANDS.parent)


class Precompiled(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.header = cls.folder / "headers.hpp"
        write(cls.header, "#include <casty/precompiled.hpp>\n")
        result = compile_with(cls.header)
        assert result == (0, ""), result
        write(cls.header, "#error g++ has not used the precompiled form\n")

    def compile(self, source):
        return compile_with("-include", self.header, "-c", source, "-o", self.folder / "object.o")

    def test_a_service_compiles_without_a_warning(self):
        self.assertEqual(self.compile(ROOT / "examples/shop/main.cpp"), (0, ""))

    def test_a_message_without_a_default_constructor_compiles_without_a_warning(self):
        write(self.folder / "omitted.cpp", OMITTED_INITIALIZER)

        self.assertEqual(self.compile(self.folder / "omitted.cpp"), (0, ""))

    def test_a_mistake_keeps_its_warning(self):
        write(self.folder / "narrowing.cpp", NARROWING)

        _, output = self.compile(self.folder / "narrowing.cpp")

        self.assertIn("the number may not fit the field of the message", output)


if __name__ == "__main__":
    result = unittest.main(argv=sys.argv[:1], exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{max(result.testsRun - failed, 0)} passed, {failed} failed")
    sys.exit(bool(failed))
