#!/usr/bin/env python3
"""Current nodes are killed in the middle of an erasure, and release 0.5 finishes it.

usage: interrupted_erasure.py CASTY ERASING_NODE MESON COMPILER...
"""

import os
import sys
import time
import unittest

from moving_service import TIMEOUT, Service, ServiceTest, end, wait_until
from release_build import CLUSTER, Release

EVENTS = 300_000
SINGLE_EVENTS = 200  # the newest ones, each in a write of its own


class Diaries(Service):
    types = 1

    def has_secret(self):
        """A checkpoint moves bytes from the log to the file, so the log is read first."""
        return any(
            b"SECRET" in path.read_bytes()
            for folder in self.folders for path in sorted(folder.glob("bank.db*"), reverse=True)
        )

    def ask_all(self, line):
        return {word for node in self.processes for word in self.ask(line, node)}

    def kill_during_erasure(self):
        for _ in range(EVENTS // 1000):
            self.ask("write alice SECRET 1000")
        for _ in range(SINGLE_EVENTS):
            self.ask("write alice SECRET 1")
        self.ask("write bob PUBLIC 150")  # enough for a snapshot
        wait_until("the cluster is whole", self.is_whole)
        self.ask("erase alice")
        deadline = time.monotonic() + TIMEOUT
        while int(self.ask("oldest alice")[0]) < 5000:  # a pause could miss the whole erasure
            self.test.assertLess(time.monotonic(), deadline)
        self.ask("write alice AGAIN 3")
        for each in self.processes.values():  # without a wait between them
            each.kill()
        self.kill()


class InterruptedErasure(ServiceTest):
    older = None

    def roll_back(self, nodes, *arguments):
        diaries = Diaries(self, "replicated", nodes, shards=1)
        diaries.arguments += arguments
        diaries.start().kill_during_erasure()
        self.casty("journal", "check", "--file", diaries.files[0])
        firsts = []
        for each in diaries.files:
            events = self.begin("journal", "events", "diaries/alice", "--file", each)
            firsts.append(int(events.stdout.readline().split()[0]))
            end(events)
        print(f"the oldest events that are left: {firsts}", flush=True)
        self.assertTrue(1 < max(firsts) < EVENTS, "the kill has missed the erasure")
        self.assertTrue(diaries.has_secret())

        diaries.start(self.older)

        wait_until("no file has the text, without any request", lambda: not diaries.has_secret())
        self.assertEqual(diaries.ask("write alice - 0"), ["3", "AGAIN"])
        self.assertLess(max(map(int, diaries.ask_all("applied"))), SINGLE_EVENTS)
        self.assertEqual(diaries.ask("write bob LAST 1"), ["150", "PUBLIC"])
        diaries.ask_all("project")
        wait_until("the projection has ended", lambda: "LAST" in diaries.ask_all("projected"))
        self.assertEqual(diaries.ask_all("projected"), {"PUBLIC", "erased", "AGAIN", "LAST"})
        diaries.casty("cluster", "export", "archive")
        archive = (self.folder / "archive").read_bytes()
        self.assertTrue(b"AGAIN" in archive and b"SECRET" not in archive)
        diaries.stop()
        self.assertFalse(diaries.has_secret())
        for each in diaries.files:
            self.casty("journal", "check", "--file", each)

    def test_one_node_with_default_snapshots(self):
        self.roll_back(1)

    def test_three_nodes_whose_snapshots_have_a_replay_version(self):
        self.roll_back(3, "versioned")


if __name__ == "__main__":
    InterruptedErasure.tool, InterruptedErasure.program = map(os.path.abspath, sys.argv[1:3])
    with Release("fe771399", sys.argv[4:], sys.argv[3:4]) as release:
        InterruptedErasure.older = release.program(
            ["erasing_node.cpp"], ["casty-observe", *CLUSTER]
        )
    unittest.main(argv=sys.argv[:1], verbosity=2)
