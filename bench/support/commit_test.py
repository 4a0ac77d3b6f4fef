#!/usr/bin/env python3
"""Tests how bench/run names the commit that it measures."""

import importlib
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
figures = importlib.import_module("support.figures")


@unittest.skipUnless(shutil.which("git"), "git is not installed")
class Commit(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        for name in ("actor.cpp", "results.json", "results.md"):
            (self.root / name).write_text("first\n")
        self.git("init")
        self.git("add", ".")
        self.git("-c", "user.name=test", "-c", "user.email=test@example.org",
                 "-c", "commit.gpgsign=false", "commit", "--message=first")
        self.head = self.git("rev-parse", "HEAD")[:8]

    def git(self, *arguments: str) -> str:
        return subprocess.run(["git", "-C", str(self.root), *arguments], check=True,
                              capture_output=True, text=True).stdout

    def test_a_clean_clone_is_named_by_its_commit(self) -> None:
        self.assertEqual(figures.commit(self.root), self.head)

    def test_changed_code_is_marked(self) -> None:
        (self.root / "actor.cpp").write_text("second\n")
        self.assertEqual(figures.commit(self.root), f"{self.head}-dirty")

    def test_the_results_of_an_earlier_run_are_no_change(self) -> None:
        for name in ("results.json", "results.md"):
            (self.root / name).write_text("second\n")
        self.assertEqual(figures.commit(self.root), self.head)

    def test_a_copy_inside_another_repository_has_no_commit(self) -> None:
        copy = self.root / "subprojects/casty"
        copy.mkdir(parents=True)
        self.assertEqual(figures.commit(copy), "unknown")


if __name__ == "__main__":
    unittest.main()
