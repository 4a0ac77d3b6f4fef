#!/usr/bin/env python3
"""Nodes are killed in the middle of an erasure, and the other release finishes it.

usage: interrupted_erasure.py CASTY ERASING_NODE MESON COMPILER...
"""

import os
import sys
import time
import unittest

from moving_service import TIMEOUT, Service, ServiceTest, end, wait_until
from release_build import Release, last_release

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

    def kill_during_erasure(self, events):
        for _ in range(events // 1000):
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


class ErasureTest(ServiceTest):
    def diaries(self, nodes, *arguments, keys=None):
        diaries = Diaries(self, "replicated", nodes, shards=1, keys=keys)
        diaries.arguments += arguments
        return diaries

    def check_unfinished(self, diaries, events_count):
        self.casty("journal", "check", "--file", diaries.files[0])
        firsts = []
        for each in diaries.files:
            events = self.begin("journal", "events", "diaries/alice", "--file", each)
            firsts.append(int(events.stdout.readline().split()[0]))
            end(events)
        print(f"the oldest events that are left: {firsts}", flush=True)
        self.assertTrue(1 < max(firsts) < events_count, "the kill has missed the erasure")
        self.assertTrue(diaries.has_secret())

    def check_finished(self, diaries):
        wait_until("no file has the text, without any request", lambda: not diaries.has_secret())
        self.assertEqual(diaries.ask("write alice - 0"), ["3", "AGAIN"])
        self.assertLess(max(map(int, diaries.ask_all("applied"))), SINGLE_EVENTS)
        self.assertEqual(diaries.ask("write bob LAST 1"), ["150", "PUBLIC"])
        diaries.ask_all("project")
        wait_until("the projection has ended", lambda: "LAST" in diaries.ask_all("projected"))
        self.assertEqual(diaries.ask_all("projected"), {"PUBLIC", "erased", "AGAIN", "LAST"})
        path = self.folder / f"{diaries.addresses[0]}.archive"
        diaries.casty("cluster", "export", path)
        archive = path.read_bytes()
        self.assertTrue(b"AGAIN" in archive and b"SECRET" not in archive)
        diaries.stop()
        self.assertFalse(diaries.has_secret())
        for each in diaries.files:
            self.casty("journal", "check", "--file", each)


class Rollback(ErasureTest):
    older = None

    def interrupt(self, diaries, begun_by, finished_by):
        diaries.start(begun_by).kill_during_erasure(EVENTS)
        self.check_unfinished(diaries, EVENTS)

        diaries.start(finished_by)

        self.check_finished(diaries)

    def test_one_node_with_default_snapshots(self):
        self.interrupt(self.diaries(1), self.program, self.older)

    def test_three_nodes_whose_snapshots_have_a_replay_version(self):
        self.interrupt(self.diaries(3, "versioned"), self.program, self.older)

    def test_three_current_nodes_finish_the_erasure_of_the_release(self):
        self.interrupt(self.diaries(3, "versioned"), self.older, self.program)

    def test_the_release_erases_a_large_reply_that_is_stored_beside_the_events(self):
        diaries = self.diaries(1)
        large_text = "SECRET" * 1000
        diaries.start(self.program)
        diaries.ask(f"write alice {large_text} 1")
        self.assertEqual(diaries.ask(f"write alice {large_text} 1"), ["1", large_text])
        diaries.stop()
        self.assertIn(b"casty.replies_0/diaries/alice", diaries.files[0].read_bytes())

        diaries.start(self.older)
        self.assertEqual(diaries.ask("write alice SECRET 150"), ["2", large_text])
        diaries.ask("erase alice")
        wait_until("no file has the text", lambda: not diaries.has_secret())
        diaries.stop()

        diaries.start(self.program)
        diaries.ask(f"write alice {large_text} 1")
        self.assertEqual(diaries.ask("write alice AGAIN 1"), ["1", large_text])
        diaries.stop()
        self.casty("journal", "check", "--file", diaries.files[0])


def main():
    tool, program, meson, *compiler = sys.argv[1:]
    Rollback.tool, Rollback.program = os.path.abspath(tool), os.path.abspath(program)
    with Release(last_release(), compiler, [meson]) as release:
        Rollback.older = release.erasing_node()
    unittest.main(argv=sys.argv[:1], verbosity=2)


if __name__ == "__main__":
    main()
