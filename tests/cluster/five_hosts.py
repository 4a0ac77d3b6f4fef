#!/usr/bin/env python3
"""Five processes on five simulated hosts form a cluster, which survives crashes, cuts and pauses.

All nodes keep asking event-sourced counters in PostgreSQL. Each test ends with a check that no
acknowledged event was lost or doubled.

Needs root, for network namespaces. Prints how long failures take to settle.
`bench/run failures` compares these times with their goals.

usage: five_hosts.py CASTY NODE POSTGRES_PROGRAMS [TEST...]
"""

import collections
import os
import pathlib
import signal
import subprocess
import sys
import time
import unittest

import casty_cli
from casty_cli import CliTest, addresses_of, is_whole

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from hosts import Hosts  # noqa: E402
from postgres_server import PostgresServer  # noqa: E402

SERVER = None

# Longer than a failover.
SLOWNESS = 15
# Much longer than all timeouts of members and connections.
PAUSE = 30


def ids_of(status):
    return {member["address"]: member["id"] for member in status["members"]}


class FiveHosts(CliTest):
    def setUp(self):
        super().setUp()
        reset = SERVER.client("-c", "DROP SCHEMA IF EXISTS casty CASCADE")
        subprocess.run(reset, check=True, capture_output=True)
        self.history = self.runtime / "history"
        self.environment["CASTY_TEST_HISTORY"] = str(self.history)
        self.environment["CASTY_TEST_JOURNAL"] = SERVER.conninfo
        self.hosts = Hosts(5)
        self.hosts.__enter__()
        self.addCleanup(self.hosts.__exit__)
        self.all = [f"{self.hosts.address(host)}:25520" for host in range(1, 6)]
        for node in self.all:
            self.start(node, self.all)
        self.wait_until_whole(self.all)
        self.wait_for_replies()

    def wait_for_replies(self):
        deadline = time.monotonic() + casty_cli.TIMEOUT
        while "-" in self.places(next(iter(self.nodes))):
            self.assertLess(time.monotonic(), deadline)

    def tearDown(self):
        """A lost event or a second writer repeats a count. A doubled event exceeds the requests."""
        self.hosts.heal()
        self.wait_for_replies()
        for node in self.all:
            self.kill(node)
        requests = collections.Counter()
        counts = collections.defaultdict(set)
        for entity, word in map(str.split, self.history.read_text().splitlines()):
            if word == "sent":
                requests[entity] += 1
            else:
                self.assertNotIn(word, counts[entity], f"entity {entity}")
                self.assertLessEqual(int(word), requests[entity], f"entity {entity}")
                counts[entity].add(word)
        self.assertEqual(len(counts), 24)

    def start(self, address, seeds):
        data = str(self.runtime / address.replace(":", "-")) if self.IS_STORED else ""
        host = self.all.index(address) + 1
        command = self.hosts.command(host, casty_cli.NODE, address, data, *seeds)
        self.nodes[address] = subprocess.Popen(
            command, env=self.environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        self.addCleanup(self.kill, address)

    def wait_until_whole(self, nodes):
        """Returns the status of the last node, and the seconds that it took."""
        begun = time.monotonic()
        for node in nodes:
            status = self.wait_for(node, lambda status: is_whole(status, nodes))
        return status, time.monotonic() - begun

    def wait_until_idle(self, nodes):
        for node in nodes:
            self.wait_for(node, lambda status: not status["may_act"])

    def places(self, node):
        """The members that run the entities, as the node reaches them; "-" without a reply."""
        process = self.nodes[node]
        process.stdin.write("\n")
        process.stdin.flush()
        return process.stdout.readline().split()

    def wait_for_places(self, node, condition):
        """Asks the entities until the condition holds for the set of their places."""
        deadline = time.monotonic() + casty_cli.TIMEOUT
        while not condition(set(self.places(node))):
            self.assertLess(time.monotonic(), deadline)

    def wait_until_served(self, node, members, begun):
        """All entities reply, from these members."""
        self.wait_for_places(node, lambda places: places <= set(members))
        self.report("all entities replied", time.monotonic() - begun)

    def cut(self, one, other):
        """Both directions, between two sides."""
        for source in one:
            for target in other:
                self.hosts.cut(self.all.index(source) + 1, self.all.index(target) + 1)
                self.hosts.cut(self.all.index(target) + 1, self.all.index(source) + 1)

    def leader(self):
        return self.status(self.all[0])["leader"]

    def follower(self):
        leader = self.leader()
        return next(each for each in reversed(self.all) if each != leader)

    def without(self, *nodes):
        return [each for each in self.all if each not in nodes]

    def report(self, text, seconds):
        print(f"{text} after {seconds:.1f} s", file=sys.stderr)


class InMemory(FiveHosts):
    def test_a_killed_leader_is_replaced_and_removed(self):
        leader = self.leader()
        others = [each for each in self.all if each != leader]
        begun = time.monotonic()
        self.kill(leader)
        self.wait_until_served(others[0], others, begun)
        status, _ = self.wait_until_whole(others)
        seconds = time.monotonic() - begun
        self.report("a killed leader was removed", seconds)
        self.assertNotEqual(status["leader"], leader)

    def test_the_entities_of_a_killed_member_continue_on_others(self):
        killed = self.follower()
        others = self.without(killed)
        self.wait_for(killed, lambda status: casty_cli.shards(status).get(killed))
        begun = time.monotonic()
        self.kill(killed)
        self.wait_until_served(others[0], others, begun)

    def test_a_hand_off_completes_although_the_leader_is_killed(self):
        leader, leaving = self.leader(), self.follower()
        others = self.without(leader, leaving)
        self.wait_for(leader, lambda status: all(member["votes"] for member in status["members"]))
        self.wait_for(leader, lambda status: casty_cli.shards(status).get(leaving, 0) >= 2)
        # The hand-off waits for entities that are writing, and these wait for the lock.
        pipe = subprocess.PIPE
        with subprocess.Popen(SERVER.client(), stdin=pipe, stdout=pipe, text=True) as client:
            print("BEGIN; LOCK TABLE casty.events; SELECT 1;", file=client.stdin, flush=True)
            client.stdout.readline()
            self.assertEqual(set(self.places(leader)), {"-"})
            self.nodes[leaving].terminate()
            self.wait_for(leader, lambda _: "(leaving)" in self.casty("shards", "--node", leader).stdout)
            begun = time.monotonic()
            self.kill(leader)
        self.wait_until_served(others[0], others, begun)
        self.wait_until_whole(others)
        self.kill(leaving)

    def test_at_most_one_half_of_four_nodes_continues(self):
        self.nodes[self.all[4]].terminate()
        four = self.all[:4]
        self.wait_until_whole(four)
        self.kill(self.all[4])
        status = self.wait_for(
            four[0], lambda status: sum(member["votes"] for member in status["members"]) == 3
        )
        majority = [member["address"] for member in status["members"] if member["votes"]][:2]
        minority = [each for each in four if each not in majority]
        self.cut(minority, majority)
        self.wait_until_idle(minority)
        self.assertEqual(set(self.places(minority[0])), {"-"})
        self.hosts.heal()
        self.wait_until_whole(four)

    def test_a_slow_leader_does_not_stop_the_entities_of_others(self):
        slow = self.leader()
        others = self.without(slow)
        self.hosts.slow_down(self.all.index(slow) + 1, 12_500)
        end = time.monotonic() + SLOWNESS
        longest = 0
        while (begun := time.monotonic()) < end:
            self.wait_for_places(others[0], lambda places: set(others) <= places)
            longest = max(longest, time.monotonic() - begun)
        self.report("the entities of the others replied", longest)

    def test_a_node_that_restarts_at_once_is_a_new_member(self):
        earlier = ids_of(self.status(self.all[0]))[self.all[3]]
        self.kill(self.all[3])
        self.start(self.all[3], self.all)
        status = self.wait_for(
            self.all[0],
            lambda status: is_whole(status, self.all)
            and ids_of(status)[self.all[3]] != earlier,
        )
        self.assertGreater(ids_of(status)[self.all[3]], earlier)
        self.wait_until_served(self.all[3], self.all, time.monotonic())

    def test_the_smaller_side_of_a_partition_stops_and_joins_again(self):
        minority, majority = self.all[:2], self.all[2:]
        begun = time.monotonic()
        self.cut(minority, majority)
        self.wait_until_served(majority[0], majority, begun)
        self.wait_until_whole(majority)
        self.report("the smaller side was removed", time.monotonic() - begun)
        self.wait_until_idle(minority)
        self.assertEqual(set(self.places(minority[0])), {"-"})
        self.assertEqual(len(addresses_of(self.status(minority[0]))), 5)

        self.hosts.heal()
        _, seconds = self.wait_until_whole(self.all)
        self.report("all were members again", seconds)
        self.wait_until_served(minority[0], self.all, time.monotonic())

    def test_no_side_without_a_majority_acts(self):
        sides = self.all[:2], self.all[2:4], self.all[4:]
        for number, side in enumerate(sides):
            for other in sides[number + 1 :]:
                self.cut(side, other)
        self.wait_until_idle(self.all)
        for node in self.all:
            self.assertEqual(set(self.places(node)), {"-"})
        self.hosts.heal()
        self.wait_until_whole(self.all)
        self.wait_until_served(self.all[0], self.all, time.monotonic())

    def test_a_node_that_reaches_nobody_but_hears_all_is_removed(self):
        for host in range(1, 5):
            self.hosts.cut(5, host)
        self.wait_until_whole(self.all[:4])
        self.wait_until_idle(self.all[4:])
        self.hosts.heal()
        self.wait_until_whole(self.all)

    def test_a_node_that_nobody_reaches_is_removed(self):
        for host in range(1, 5):
            self.hosts.cut(host, 5)
        self.wait_until_whole(self.all[:4])
        self.wait_until_idle(self.all[4:])

    def test_a_link_that_is_broken_in_one_direction_removes_nobody(self):
        source, target = (self.all.index(each) + 1 for each in self.without(self.leader())[-2:])
        self.hosts.cut(source, target)
        self.watch(11)

    def watch(self, seconds, each_second=lambda _: None):
        """Nobody may be removed meanwhile."""
        members = ids_of(self.status(self.all[0]))
        for second in range(seconds):
            each_second(second)
            end = time.monotonic() + 1
            while time.monotonic() < end:
                self.assertEqual(ids_of(self.status(self.all[0])), members)

    def test_a_broken_link_removes_nobody(self):
        self.cut(self.all[2:3], self.all[3:4])
        self.watch(15)
        self.wait_until_served(self.all[0], self.all, time.monotonic())

    def test_an_unstable_link_removes_nobody(self):
        def change(second):
            self.hosts.heal()
            if second % 3 == 0:
                self.cut(self.all[2:3], self.all[3:4])

        self.watch(60, change)

    def test_full_load_removes_nobody(self):
        for _ in range(4 * os.cpu_count()):
            busy = subprocess.Popen(["sh", "-c", "while :; do :; done"])
            self.addCleanup(busy.wait)
            self.addCleanup(busy.kill)
        self.watch(20)

    def test_a_paused_node_may_not_act_and_joins_again(self):
        paused = self.leader()
        others = [each for each in self.all if each != paused]
        earlier = ids_of(self.status(others[0]))[paused]
        begun = time.monotonic()
        self.nodes[paused].send_signal(signal.SIGSTOP)
        self.wait_until_served(others[0], others, begun)
        status, _ = self.wait_until_whole(others)
        while time.monotonic() - begun < PAUSE:
            self.wait_for_places(others[0], lambda places: places <= set(others))
            self.assertEqual(ids_of(self.status(others[0])), ids_of(status))
        self.nodes[paused].send_signal(signal.SIGCONT)
        self.assertNotIn(paused, self.places(paused))
        self.wait_until_whole(self.all)
        self.assertGreater(ids_of(self.status(others[0]))[paused], earlier)


class Stored(FiveHosts):
    """With `data_dir`, the state of the cluster survives."""

    IS_STORED = True

    def test_all_nodes_restart(self):
        cluster = self.status(self.all[0])["cluster_id"]
        for node in self.all:
            self.kill(node)
        for node in reversed(self.all):
            self.start(node, self.all)
        status, seconds = self.wait_until_whole(self.all)
        self.report("a cluster continued", seconds)
        self.assertEqual(status["cluster_id"], cluster)
        self.wait_until_served(self.all[0], self.all, time.monotonic())

    def test_survivors_without_a_majority_wait_for_it(self):
        for node in self.all[:3]:
            self.kill(node)
        self.wait_until_idle(self.all[3:])
        self.assertEqual(set(self.places(self.all[3])), {"-"})
        for node in self.all[:2]:
            self.start(node, self.all)
        running = self.all[:2] + self.all[3:]
        self.wait_until_whole(running)
        self.wait_until_served(running[0], running, time.monotonic())


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE = sys.argv[1:3]
    SERVER = PostgresServer(sys.argv[3])
    try:
        unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
    finally:
        SERVER.stop()
