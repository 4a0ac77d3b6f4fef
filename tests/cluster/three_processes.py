#!/usr/bin/env python3
"""Three processes form a cluster, and replace and remove a killed leader.

Prints how long this takes, including the calls of `casty cluster`. `bench/run failures` compares
these times with their goals.

usage: three_processes.py CASTY NODE [TEST...]
"""

import sys
import time
import unittest

import casty_cli
from casty_cli import CliTest, addresses_of, is_whole


def report(text, begun):
    print(f"{text} after {time.monotonic() - begun:.2f} s", file=sys.stderr)


class Timeline(CliTest):
    def check(self):
        begun = time.monotonic()
        nodes = self.form(3)
        report("a cluster formed", begun)
        for node in nodes:
            status = self.wait_for(node, lambda status: all(each["votes"] for each in status["members"]))
        leader = status["leader"]
        survivor = next(each for each in nodes if each != leader)

        begun = time.monotonic()
        self.kill(leader)
        self.wait_for(survivor, lambda status: status["leader"] not in (None, leader))
        report("another member led", begun)
        self.wait_for(survivor, lambda status: leader not in addresses_of(status))
        report("the leader was removed", begun)
        others = [each for each in nodes if each != leader]
        status = self.wait_for(survivor, lambda status: is_whole(status, others))
        self.assertIn(status["leader"], others)

    def test_a_killed_leader_is_removed(self):
        self.check()

    def test_a_killed_leader_is_removed_with_the_profile_fast(self):
        self.environment["CASTY_TEST_FAST"] = "yes"
        self.check()


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
