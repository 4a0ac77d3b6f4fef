#!/usr/bin/env python3
"""Distributed data in real processes stays linearizable while they die, pause and restart.

usage: data_processes.py CASTY NODE POSTGRES_PROGRAMS [TEST...]

With an empty POSTGRES_PROGRAMS, the test with that database does not exist.
"""

import itertools
import json
import pathlib
import signal
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "cluster"), str(TESTS / "support")]

import casty_cli  # noqa: E402
from casty_cli import TIMEOUT, CliTest, addresses_of  # noqa: E402

LIVES = itertools.count(1)
POSTGRES = sys.argv[3]


class DataTest(CliTest):
    journal = None  # by default, a file on each node
    has_data_dir = False

    def begin(self, count=3):
        self.members = self.addresses(count)
        self.histories = {}
        self.run_nodes(*self.members)
        self.settle()
        return self.members

    def run_nodes(self, *nodes):
        for node in nodes:
            life = next(LIVES)
            data_dir = self.runtime / f"{node}.data" if self.has_data_dir else ""
            self.histories[node] = self.runtime / f"{life}.history"
            self.histories[node].touch()
            with (self.runtime / f"{node}.log").open("a") as log:
                self.nodes[node] = subprocess.Popen(
                    [casty_cli.NODE, node, data_dir,
                     self.journal or self.runtime / f"{node}.db", self.histories[node], str(life),
                     *self.members[:3 if len(self.members) == 3 else 1]],
                    env=self.environment, text=True,
                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
            self.addCleanup(self.kill, node)

    def ask(self, node, command):
        print(command, file=self.nodes[node].stdin, flush=True)
        return int(self.nodes[node].stdout.readline())

    def wait_until(self, what, condition):
        deadline = time.monotonic() + TIMEOUT
        while not condition():
            if time.monotonic() > deadline:
                logs = "".join(log.read_text()[-2000:] for log in self.runtime.glob("*.log"))
                self.fail(f"waited in vain for {what}\n{logs}")
            time.sleep(0.1)

    def completed_keys(self, node, skipped_lines):
        lines = [each.split() for each in self.histories[node].read_text().split("\n")[:-1]]
        keys = {each[1]: each[3] for each in lines[skipped_lines:] if each[0] == "begin"}
        return {keys[each[1]] for each in lines if each[0] == "end" and each[1] in keys}

    def wait_for_operations(self, *nodes):
        """Each node completes new operations on the counter, the lock and all seven keys."""
        for node in nodes:
            skipped = self.histories[node].read_text().count("\n")
            self.wait_until(f"operations of {node}",
                            lambda: len(self.completed_keys(node, skipped)) == 9)

    def is_settled(self, node):
        status = self.status(node)
        if not status or not status["shards"] or len(addresses_of(status)) != len(self.members):
            return False
        copies = status["shards"][0]["copies"] or {"stores": [], "sets": []}
        present = {each["id"] for each in copies["stores"] if each["is_present"]}
        voters = sum(each["votes"] for each in status["members"])
        return voters == (3 if len(self.members) == 3 else 1) and all(
            set(each["stores"]) == present and len(present) == len(self.members)
            for each in copies["sets"])

    def settle(self):
        self.wait_for_operations(*self.members)
        self.wait_until("all copies and voters", lambda: all(map(self.is_settled, self.members)))

    def check_histories(self):
        self.wait_for_operations(*self.members)
        for node in self.members:
            self.nodes[node].kill()
        done = subprocess.run([casty_cli.NODE, "check", *self.runtime.glob("*.history")],
                              capture_output=True, text=True, timeout=TIMEOUT, check=False)
        self.assert_done(done, 0, "operations; linearizable")

    def kill_and_pause_owners(self):
        first, second, third = self.begin()

        self.kill(first)
        self.wait_for_operations(second, third)
        self.run_nodes(first)
        self.settle()
        self.nodes[second].send_signal(signal.SIGSTOP)
        self.wait_for_operations(first, third)
        self.nodes[second].send_signal(signal.SIGCONT)

        self.check_histories()

    def restart_all(self, count):
        nodes = self.begin(count)
        token = self.ask(nodes[0], "hold")
        self.ask(nodes[0], "enqueue")

        for node in nodes:
            self.nodes[node].kill()
        for node in nodes:
            self.kill(node)
        self.run_nodes(*nodes)

        self.assertGreater(self.ask(nodes[-1], "hold"), token)
        self.assertEqual(self.ask(nodes[-1], "reserve"), 7)
        self.check_histories()


class Files(DataTest):
    def test_owners_die_and_pause(self):
        self.kill_and_pause_owners()

    def test_the_claims_of_a_killed_node_end(self):
        first, second, third = self.begin()
        token = self.ask(first, "hold")
        self.ask(first, "enqueue")
        self.assertEqual(self.ask(first, "reserve"), 7)
        self.assertEqual(self.ask(first, "arrive"), 0)
        self.assert_done(self.casty("data"), 0, "distributed data 'journaled-data'")
        self.assertRegex(self.casty("data").stdout, rf"lock +deploy +holds +{first} +{token}\n")
        [listed] = json.loads(self.casty("data", "--json").stdout)["data"]
        self.assertIn(("map", "cells", 7),
                      [(each["kind"], each["name"], each["size"]) for each in listed["structures"]])

        self.kill(first)

        self.assertGreater(self.ask(second, "hold"), token)
        self.assertEqual(self.ask(second, "reserve"), 7)
        self.assertEqual(self.ask(third, "arrive"), 0)
        self.run_nodes(first)
        self.check_histories()

    def test_a_paused_holder_has_an_older_token(self):
        first, second, _ = self.begin()
        token = self.ask(first, "hold")

        self.nodes[first].send_signal(signal.SIGSTOP)
        self.assertGreater(self.ask(second, "hold"), token)
        self.nodes[first].send_signal(signal.SIGCONT)

        self.wait_until("the loss of the lock", lambda: self.ask(first, "is_held") == 0)
        self.assertEqual(self.ask(second, "is_held"), 1)
        self.check_histories()

    def test_three_nodes_restart(self):
        self.restart_all(3)

    def test_two_nodes_restart_with_data_dir(self):
        self.has_data_dir = True
        self.restart_all(2)

    def test_one_node_restarts(self):
        self.restart_all(1)


if POSTGRES:
    from postgres_server import PostgresServer

    class Database(DataTest):
        def setUp(self):
            super().setUp()
            server = PostgresServer(POSTGRES)
            self.addCleanup(server.stop)
            self.journal = server.journal()

        def test_owners_die_and_pause(self):
            self.kill_and_pause_owners()

        def test_three_nodes_restart(self):
            self.restart_all(3)


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
