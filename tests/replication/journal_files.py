#!/usr/bin/env python3
"""Replicated entities in real processes, each with a SQLite file, lose no acknowledged event.

Each node appends to all lists during the whole test, and records the replies in its history.

usage: journal_files.py CASTY NODE [TEST...]
"""

import contextlib
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import sqlite3
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))

import casty_cli  # noqa: E402
from casty_cli import TIMEOUT, CliTest, addresses_of, numbers_in  # noqa: E402

SHARDS, LISTS, COPIES = 6, 18, 3  # as in replicator_node.cpp
LIVES = itertools.count(1)


def copies_in(status):
    types = status["shards"] if status else []
    return (types and types[0]["copies"]) or {"stores": [], "sets": [], "waiting": []}


def is_settled(status, nodes):
    """Exactly these nodes are members with a store, and any of them may fail."""
    copies = copies_in(status)
    present = {each["id"]: each["address"] for each in copies["stores"] if each["is_present"]}
    return (
        sorted(present.values()) == sorted(nodes) == sorted(addresses_of(status))
        and sum(each["votes"] for each in status["members"]) == 3
        and all(len(each["stores"]) == COPIES for each in copies["sets"])
        and all(store in present for each in copies["sets"] for store in each["stores"])
    )


def recoverable_shards(status):
    return [number for each in copies_in(status)["waiting"] if each["needs_recover"]
            for number in numbers_in(each["shard_numbers"])]


class Cluster:
    """Nodes with their files. A node is named by its address."""

    def __init__(self, test, count=3, has_data_dir=False):
        self.test, self.has_data_dir = test, has_data_dir
        self.nodes = test.addresses(count)
        self.folder = test.runtime / self.nodes[0]
        self.folder.mkdir()
        self.start(*self.nodes)
        self.settle()

    def path(self, node, kind):
        return self.folder / f"{node}.{kind}"

    def running(self):
        return [each for each in self.nodes if each in self.test.nodes]

    def start(self, *nodes):
        for node in nodes:
            data_dir = self.path(node, "data") if self.has_data_dir else ""
            life = str(next(LIVES))
            with self.path(node, "log").open("w") as log:
                self.test.nodes[node] = subprocess.Popen(
                    [casty_cli.NODE, node, data_dir, self.path(node, "db"),
                     self.path(life, "history"), life, *self.nodes[:3]],
                    env=self.test.environment, text=True,
                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
            self.test.addCleanup(self.test.kill, node)

    def kill(self, *nodes):
        for node in nodes:
            self.test.nodes[node].kill()
        for node in nodes:
            self.test.kill(node)

    def remove_file(self, node):
        for each in self.folder.glob(f"{node}.db*"):
            each.unlink()

    def save_file(self, node):
        """Copies the file of a stopped node, together with the commits of its log."""
        saved = self.path(next(LIVES), "saved")
        for suffix in ("", "-wal"):
            shutil.copy(self.path(node, f"db{suffix}"), f"{saved}{suffix}")
        with contextlib.closing(sqlite3.connect(saved)) as file:
            file.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        return saved

    def replace_file(self, node, saved):
        self.remove_file(node)
        shutil.copy(saved, self.path(node, "db"))

    def wait_until(self, what, condition):
        deadline = time.monotonic() + TIMEOUT
        while not (result := condition()):
            if time.monotonic() > deadline:
                self.test.fail(f"waited in vain for {what}\n{self.describe()}")
            time.sleep(0.1)
        return result

    def describe(self):
        return "".join(
            f"\n== {node}\n{self.test.casty('shards', '--node', node).stdout}"
            + self.path(node, "log").read_text()[-3000:] for node in self.nodes)

    def wait_for_log(self, node, text):
        self.wait_until(f"'{text}' in the log of {node}",
                        lambda: text in self.path(node, "log").read_text())

    def acknowledged(self):
        """(list, position, value) of all replies so far."""
        lines = (line.split() for history in self.folder.glob("*.history")
                 for line in history.read_text().split("\n")[:-1])
        return {(int(number), int(position), value) for number, position, value in lines}

    def wait_for_writes(self):
        """Waits until each list has acknowledged more writes than the nodes have open."""
        before = self.acknowledged()

        def have_happened():
            lists = [number for number, _, _ in self.acknowledged() - before]
            return all(lists.count(number) > len(self.nodes) for number in range(LISTS))

        self.wait_until("writes to all lists", have_happened)

    def settle(self):
        """Returns the writes that each copy is sure to have afterwards."""
        written = self.acknowledged()
        self.wait_for_writes()
        nodes = self.running()
        self.wait_until("all copies and three voters", lambda: all(
            is_settled(self.test.status(node), nodes) for node in nodes))
        return written

    def read_lists(self):
        process = self.test.nodes[self.running()[0]]
        print(file=process.stdin, flush=True)
        lists = json.loads(process.stdout.readline())
        return None if None in lists else lists

    def check(self, written=None):
        """Each write is at its acknowledged position, and no value is there twice."""
        written = self.acknowledged() if written is None else written
        self.test.assertEqual({number for number, _, _ in written}, set(range(LISTS)))
        lists = self.wait_until("replies of all lists", self.read_lists)
        stored = {(number, position, value) for number, values in enumerate(lists)
                  for position, value in enumerate(values)}
        if lost := sorted(written - stored):
            self.test.fail(f"{len(lost)} writes are lost: {lost[:10]}\n{self.describe()}")
        self.test.assertEqual(len({value for _, _, value in stored}), len(stored))
        return stored

    def restore(self, saved):
        """Starts a new cluster, in which only one node has a file."""
        self.kill(*self.running())
        for node in self.nodes:
            self.remove_file(node)
            shutil.rmtree(self.path(node, "data"), ignore_errors=True)
        first = self.nodes[0]
        self.replace_file(first, saved)
        self.start(*self.nodes[:3])
        self.wait_until("shards that wait for the other files",
                        lambda: len(recoverable_shards(self.test.status(first))) == SHARDS)
        self.test.assert_done(self.test.casty("recover", "lists", "--yes", "--node", first))

    def check_file_of(self, node):
        """The node gets all copies, and its file alone is enough to restore the cluster."""
        written = self.settle()
        self.check()
        self.kill(*self.running())
        self.restore(self.save_file(node))
        self.check(written)


class Kills(CliTest):
    def test_the_kill_of_each_node_loses_nothing(self):
        cluster = Cluster(self)
        for node in cluster.nodes:
            cluster.kill(node)
            cluster.wait_for_writes()
            cluster.check()
            cluster.start(node)
            cluster.settle()
        cluster.check()

    def kill_all(self, has_data_dir):
        cluster = Cluster(self, has_data_dir=has_data_dir)

        cluster.kill(*cluster.nodes)
        cluster.start(*cluster.nodes)
        cluster.settle()

        cluster.check()

    def test_the_kill_of_all_nodes_loses_nothing_with_data_dir(self):
        self.kill_all(has_data_dir=True)

    def test_the_kill_of_all_nodes_loses_nothing_without_data_dir(self):
        self.kill_all(has_data_dir=False)


class Files(CliTest):
    def test_a_node_with_an_empty_file_gets_new_copies(self):
        cluster = Cluster(self)
        node = cluster.nodes[1]

        cluster.kill(node)
        cluster.remove_file(node)
        cluster.path(node, "db").touch()
        cluster.start(node)

        cluster.check_file_of(node)

    def test_a_node_with_an_older_file_catches_up(self):
        cluster = Cluster(self)
        node = cluster.nodes[0]
        cluster.kill(node)
        older = cluster.save_file(node)
        cluster.start(node)
        cluster.settle()

        cluster.kill(node)
        cluster.replace_file(node, older)
        cluster.start(node)

        cluster.check_file_of(node)

    def test_a_damaged_file_is_repaired_from_the_others(self):
        cluster = Cluster(self)
        node = cluster.nodes[2]
        cluster.kill(node)
        saved = cluster.save_file(node)
        intact = saved.read_bytes()

        # SQLite has no checksums, so only casty can notice the flipped bits in the events.
        for content, complaint in ((intact.replace(b"value-", b"valve-"), "is damaged"),
                                   (intact[: len(intact) // 2], "malformed")):
            saved.write_bytes(content)
            cluster.replace_file(node, saved)
            cluster.start(node)
            cluster.wait_for_log(node, complaint)
            cluster.wait_for_log(node, str(cluster.path(node, "db")))
            cluster.wait_for_writes()
            cluster.check()
            if complaint != "malformed":
                cluster.kill(node)

        cluster.check_file_of(node)

    def test_a_flipped_bit_needs_no_operator(self):
        cluster = Cluster(self)
        node = cluster.nodes[2]
        cluster.kill(node)
        saved = cluster.save_file(node)
        intact = saved.read_bytes()
        places = [at for at, byte in enumerate(intact) if byte]
        drawn = random.Random(1)

        for at in drawn.sample(places, int(os.environ.get("CASTY_BITS", 3))):
            saved.write_bytes(intact[:at] + bytes([intact[at] ^ 1 << drawn.randrange(8)])
                              + intact[at + 1:])
            cluster.replace_file(node, saved)
            cluster.start(node)
            time.sleep(1.5)  # the check of the file begins after 1 s
            cluster.settle()
            cluster.kill(node)

        cluster.check()

    def test_the_file_of_another_cluster_neither_gives_nor_loses_events(self):
        other = Cluster(self)
        foreign = other.settle()
        other.kill(*other.nodes)
        cluster = Cluster(self)
        node = cluster.nodes[2]

        cluster.kill(node)
        cluster.replace_file(node, other.save_file(other.nodes[0]))
        cluster.start(node)
        cluster.wait_for_log(node, "two histories, and both are kept")
        cluster.settle()

        self.assertEqual(cluster.check() & foreign, set())
        log = cluster.path(node, "log").read_text()
        history = re.search(r"has set aside the history (\d+)", log)[1]
        self.assert_done(self.casty("recover", "lists", "--keep", history, "--yes", "--node", node))
        cluster.settle()
        cluster.check(foreign)


class Commands(CliTest):
    def test_a_drained_node_is_not_needed(self):
        cluster = Cluster(self, count=4)
        stores = copies_in(self.status(cluster.nodes[0]))["stores"]
        drained = max(stores, key=lambda each: each["copies"])["address"]

        self.assert_done(self.casty("drain", "--yes", "--node", drained))

        stores = copies_in(self.status(drained))["stores"]
        self.assertEqual([each["copies"] for each in stores if each["address"] == drained], [0])
        cluster.kill(drained)
        cluster.check_file_of(cluster.running()[0])

    def test_a_backup_restores_with_recover(self):
        cluster = Cluster(self, has_data_dir=True)
        written = cluster.settle()
        backup = cluster.folder / "backup.db"

        self.assert_done(self.casty("backup", "lists", str(backup), "--node", cluster.nodes[1]))
        cluster.wait_for_writes()
        cluster.check()
        cluster.restore(backup)
        cluster.settle()

        cluster.check(written)


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
