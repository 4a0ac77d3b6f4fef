#!/usr/bin/env python3
"""Finishes the erasures in whose middle the nodes of earlier releases were killed.

usage: stored_erasure.py CASTY ERASING_NODE
"""

import os
import sys
import unittest

from interrupted_erasure import ErasureTest
from release_build import HERE
from stored_files import pack, unpack

EVENTS = 50_000


def record(tool, program, path):
    """For record.py: stores the file of a killed node, with its write-ahead log."""
    class Recording(ErasureTest):
        def runTest(self):
            diaries = self.diaries(1, "versioned")
            diaries.start().kill_during_erasure(EVENTS)
            pack(diaries.folders[0], "bank.db*", path)
            self.check_unfinished(diaries, EVENTS)

    Recording.tool, Recording.program = tool, program
    if not unittest.TextTestRunner().run(Recording()).wasSuccessful():
        sys.exit("the erasure is not recorded")


class StoredErasure(ErasureTest):
    def test_a_node_finishes_the_erasure_of_each_release(self):
        stored = sorted(HERE.glob("*/erasure.tar.xz"))
        self.assertTrue(stored)
        for archive in stored:
            diaries = self.diaries(1, "versioned")
            unpack(archive, diaries.folders[0])
            self.check_unfinished(diaries, EVENTS)

            diaries.start()

            self.check_finished(diaries)


if __name__ == "__main__":
    StoredErasure.tool, StoredErasure.program = map(os.path.abspath, sys.argv[1:])
    unittest.main(argv=sys.argv[:1])
