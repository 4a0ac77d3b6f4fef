#!/usr/bin/env python3
"""Checks that `tools/unity.py --edited-apart` rewrites only the units that an edit must change."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

UNITY = pathlib.Path(__file__).resolve().parents[2] / "tools/unity.py"
SOURCES = ["a.cpp", "b.cpp", "../tools/c.cpp"]


class EditedApart(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        self.sources, self.build = self.root / "src", self.root / "build"
        for each in (self.sources, self.build, self.root / "tools"):
            each.mkdir()
        for each in SOURCES:
            self.edit(each)
        self.git("init")
        self.commit()

    def git(self, *arguments):
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
        command = ["git", "-C", self.root, *identity, *arguments]
        subprocess.run(command, check=True, capture_output=True)

    def commit(self):
        self.git("add", "src", "tools")
        self.git("commit", "-m", "sources")

    def edit(self, source):
        with open(self.sources / source, "a") as opened:
            opened.write("// edited\n")

    def units(self, sources=SOURCES):
        """The sources in the unit itself, and in the unit of the edited ones."""
        command = [sys.executable, UNITY, "--edited-apart", "--into", self.build, "unit"]
        subprocess.run([*command, self.sources, *sources], check=True)
        texts = [(self.build / name).read_text() for name in ("unit.cc", "unit_edited.cc")]
        return [text.split('"')[1::2] for text in texts]

    def test_an_edited_source_leaves_its_unit(self):
        self.assertEqual(self.units(), [SOURCES, []])
        self.edit("b.cpp")
        self.edit("../tools/c.cpp")
        self.assertEqual(self.units(), [["a.cpp"], ["b.cpp", "../tools/c.cpp"]])

    def test_a_new_source_is_edited(self):
        self.edit("d.cpp")
        self.assertEqual(self.units([*SOURCES, "d.cpp"]), [SOURCES, ["d.cpp"]])

    def test_a_second_edit_and_a_commit_leave_the_unit_untouched(self):
        self.edit("b.cpp")
        before = self.units(), (self.build / "unit.cc").stat().st_mtime_ns
        for step in (lambda: self.edit("b.cpp"), self.commit):
            step()
            self.assertEqual((self.units(), (self.build / "unit.cc").stat().st_mtime_ns), before)

    def test_a_committed_source_returns_when_another_one_is_edited(self):
        self.edit("b.cpp")
        self.units()
        self.commit()
        self.edit("a.cpp")
        self.assertEqual(self.units(), [["b.cpp", "../tools/c.cpp"], ["a.cpp"]])

    def test_no_source_is_edited_without_a_repository(self):
        (self.root / ".git").rename(self.root / "former")
        self.edit("a.cpp")
        self.assertEqual(self.units(), [SOURCES, []])


if __name__ == "__main__":
    unittest.main()
