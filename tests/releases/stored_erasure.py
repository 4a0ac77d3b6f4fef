#!/usr/bin/env python3
"""Finishes the erasures in whose middle the nodes of earlier releases were killed.

usage: stored_erasure.py CASTY ERASING_NODE
"""

import os
import sys
import unittest

from interrupted_erasure import ErasureTest
from stored_files import pack, stored, unpack

EVENTS = 50_000


def record(test, keys, path):
    """For record.py: stores the file of a killed node, with its write-ahead log."""
    diaries = test.diaries(1, "versioned", keys=keys)
    diaries.start().kill_during_erasure(EVENTS)
    pack(diaries.folders[0], "bank.db*", path)
    test.check_unfinished(diaries, EVENTS)


class StoredErasure(ErasureTest):
    def test_a_node_finishes_the_erasure_of_each_release(self):
        for archive in stored("erasure.tar.xz"):
            diaries = self.diaries(1, "versioned")
            unpack(archive, diaries.folders[0])
            self.check_unfinished(diaries, EVENTS)

            diaries.start()

            self.check_finished(diaries)


if __name__ == "__main__":
    StoredErasure.tool, StoredErasure.program = map(os.path.abspath, sys.argv[1:])
    unittest.main(argv=sys.argv[:1])
