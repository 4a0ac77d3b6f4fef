#!/usr/bin/env python3
"""Processes form clusters over PostgreSQL and etcd, at new addresses, without an operator.

All nodes keep asking event-sourced counters in PostgreSQL. Each test ends with a check that no
acknowledged event was lost or doubled. Prints how long each step takes.

usage: store_processes.py CASTY NODE POSTGRES_PROGRAMS [TEST...]
"""

import collections
import pathlib
import signal
import subprocess
import sys
import time
import unittest

import casty_cli
from casty_cli import CliTest, is_whole, reasons_of

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from etcd_cluster import EtcdCluster  # noqa: E402
from postgres_server import PostgresServer  # noqa: E402

POSTGRES_PROGRAMS = None
# Longer than the removal of a member that is silent.
REMOVAL = 12


class StoreTest(CliTest):
    def setUp(self):
        super().setUp()
        self.server = PostgresServer(POSTGRES_PROGRAMS)
        self.addCleanup(self.server.stop)
        self.history = self.runtime / "history"
        self.environment["CASTY_TEST_HISTORY"] = str(self.history)
        self.environment["CASTY_TEST_JOURNAL"] = self.server.conninfo

    def tearDown(self):
        """A lost event or a second writer repeats a count. A doubled event exceeds the requests."""
        for node in list(self.nodes):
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

    def start(self, address, seeds=()):
        self.nodes[address] = subprocess.Popen(
            [casty_cli.NODE, address, ""], env=self.environment, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        )  # fmt: skip
        self.addCleanup(self.kill, address)

    def wait_until_served(self, step, begun):
        """Each node reaches all entities."""
        for process in self.nodes.values():
            while True:
                print(file=process.stdin, flush=True)
                if set(process.stdout.readline().split() or "-") <= set(self.nodes):
                    break
                self.assertLess(time.monotonic(), begun + casty_cli.TIMEOUT, step)
        seconds = time.monotonic() - begun
        print(f"{type(self).__name__}, {step}: served after {seconds:.1f} s", file=sys.stderr)
        for node in self.nodes:
            self.wait_for(node, lambda status: is_whole(status, list(self.nodes)))

    def scale_to(self, count, ending=signal.SIGKILL):
        """The oldest nodes end, so the leader is among them."""
        step = f"{len(self.nodes)} to {count} nodes by {ending.name}"
        begun = time.monotonic()
        ended = list(self.nodes)[: max(len(self.nodes) - count, 0)]
        for node in ended:
            self.nodes[node].send_signal(ending)
        for node in ended:
            status = self.nodes[node].wait(casty_cli.TIMEOUT)
            self.assertEqual(status, 0 if ending == signal.SIGTERM else -ending)
            self.kill(node)
        for node in self.addresses(count - len(self.nodes)):
            self.start(node)
        if count != 0:
            self.wait_until_served(step, begun)

    def check_scaling(self):
        for ending in (signal.SIGKILL, signal.SIGTERM):
            for count in (1, 5, 1, 0, 3):
                self.scale_to(count, ending)
            self.scale_to(0, ending)

    def check_no_removal(self, step, fault):
        self.scale_to(3)
        node = next(iter(self.nodes))
        before = self.status(node)
        fault()
        self.wait_until_served(step, time.monotonic())
        time.sleep(REMOVAL)
        after = self.wait_for(node, lambda status: is_whole(status, list(self.nodes)))
        self.assertEqual(after["cluster_id"], before["cluster_id"])
        ids = [[each["id"] for each in status["members"]] for status in (before, after)]
        self.assertEqual(*ids)


class Postgres(StoreTest):
    def setUp(self):
        super().setUp()
        self.use(self.server.conninfo)

    def use(self, conninfo):
        self.environment["CASTY_TEST_JOURNAL"] = conninfo
        self.environment["CASTY_TEST_LOG"] = f"engine = 'postgres'\nconninfo = '{conninfo}'"

    def sql(self, statement):
        done = subprocess.run(self.server.client("-c", statement), check=True, capture_output=True)
        return done.stdout.decode().strip()

    def test_the_cluster_scales_at_new_addresses(self):
        self.check_scaling()

    def test_form_and_take_over_are_refused_without_a_question(self):
        self.scale_to(1)

        for command in (["take-over"], ["form", "--without", "127.0.0.1:1"]):
            refused = self.casty(*command)
            self.assert_done(refused, 1, "is not needed")
            self.assertEqual(len(refused.stderr.splitlines()), 1, refused.stderr)

    def test_a_restart_of_the_server_removes_no_member(self):
        def restart():
            self.server.halt()
            node = next(iter(self.nodes))
            reasons = {"store", "lease_lapsed"}
            self.wait_for(node, lambda status: reasons <= set(reasons_of(status)))
            time.sleep(REMOVAL / 2)
            self.server.start()

        self.check_no_removal("a restart of the server", restart)

    def test_the_promotion_of_a_synchronous_standby_removes_no_member(self):
        primary, standby = self.server, PostgresServer(POSTGRES_PROGRAMS, self.server)
        self.addCleanup(standby.stop)
        self.sql("ALTER SYSTEM SET synchronous_standby_names = '*'")
        self.sql("SELECT pg_reload_conf()")
        deadline = time.monotonic() + casty_cli.TIMEOUT
        while self.sql("SELECT sync_state FROM pg_stat_replication") != "sync":
            self.assertLess(time.monotonic(), deadline)
        self.use(f"{primary.conninfo} host={primary.folder.name},{standby.folder.name}")

        def fail_over():
            primary.halt()
            standby.promote()

        self.check_no_removal("a promotion", fail_over)

    def test_the_cluster_continues_after_its_log_is_restored_from_a_backup(self):
        self.scale_to(2)
        for table in ("heads", "entries"):
            self.sql(f"CREATE TABLE old_{table} AS TABLE casty_cluster.{table}")
        self.scale_to(3)
        node = next(iter(self.nodes))
        before = self.status(node)["cluster_id"]

        self.sql(
            "DELETE FROM casty_cluster.heads; INSERT INTO casty_cluster.heads TABLE old_heads;"
            "INSERT INTO casty_cluster.entries TABLE old_entries"
        )

        begun = time.monotonic()
        self.wait_for(node, lambda status: status["cluster_id"] not in (before, "0"))
        self.wait_until_served("a restore", begun)


class Etcd(StoreTest):
    def setUp(self):
        super().setUp()
        self.etcd = EtcdCluster(self.host, 3)
        self.addCleanup(self.etcd.stop)
        # All nodes begin with the leader of etcd.
        endpoints = sorted(self.etcd.urls, key=self.etcd.leader().__ne__)
        self.environment["CASTY_TEST_LOG"] = f"engine = 'etcd'\nendpoints = {endpoints}"

    def test_the_cluster_scales_at_new_addresses(self):
        self.check_scaling()

    def test_the_loss_of_its_leader_removes_no_member(self):
        self.check_no_removal("the loss of a leader", lambda: self.etcd.kill(self.etcd.leader()))


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE, POSTGRES_PROGRAMS = sys.argv[1:4]
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
