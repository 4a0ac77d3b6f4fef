#!/usr/bin/env python3
"""Measures how long three processes take to form a cluster, and to remove a killed leader.

Prints the times beside those of the design. They include the calls of `casty cluster`.

usage: three_processes.py CASTY NODE [TEST...]
"""

import statistics
import sys
import time
import unittest

import casty_cli
from casty_cli import CliTest, addresses_of

RUNS = 3
FORMED_WITHIN = 2


class Timeline(CliTest):
    def measure_once(self):
        """Returns the seconds until the cluster has formed, and from the kill until a new leader
        is elected and until the old one is removed."""
        begun = time.monotonic()
        nodes = self.form(3)
        formed = time.monotonic() - begun
        for node in nodes:
            status = self.wait_for(node, lambda status: all(each["votes"] for each in status["members"]))
        leader = status["leader"]
        survivor = next(each for each in nodes if each != leader)

        begun = time.monotonic()
        self.kill(leader)
        self.wait_for(survivor, lambda status: status["leader"] not in (None, leader))
        elected = time.monotonic() - begun
        self.wait_for(survivor, lambda status: leader not in addresses_of(status))
        removed = time.monotonic() - begun
        for node in nodes:
            self.kill(node)
        return formed, elected, removed

    def check(self, removed_within, designed_election, designed_removal):
        formed, elected, removed = zip(*(self.measure_once() for _ in range(RUNS)))
        for event, times, designed in (
            ("formed", formed, f"at most {FORMED_WITHIN}"),
            ("new leader", elected, designed_election),
            ("leader removed", removed, designed_removal),
        ):
            print(f"{event}: {min(times):.2f} to {max(times):.2f} s; design {designed} s", file=sys.stderr)
        self.assertLess(statistics.median(formed), FORMED_WITHIN)
        self.assertLess(statistics.median(removed), removed_within)

    def test_a_killed_leader_is_removed_in_time(self):
        self.check(5.5, "1.0 to 1.4", "4.1 to 4.6")

    def test_a_killed_leader_is_removed_in_time_with_the_profile_fast(self):
        self.environment["CASTY_TEST_FAST"] = "yes"
        self.check(2, "0.3 to 0.6", "1.1 to 1.5")


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
