#!/usr/bin/env python3
"""Runs the commands of `casty cluster` for replicated types, on nodes with a fake replicator.

usage: copies_cli.py CASTY NODE [TEST...]
"""

import json
import os
import subprocess
import sys
import unittest

import casty_cli
from casty_cli import CliTest, numbers_in


def copies(status):
    [accounts] = status["shards"] or [{"copies": None}]
    return accounts["copies"] or {"stores": [], "sets": [], "lags": [], "waiting": []}


def is_settled(status, stores):
    """This number of stores is present, and each shard has as many copies as it can."""
    described = copies(status)
    return (
        [each["is_present"] for each in described["stores"]] == [True] * stores
        and all(len(each["stores"]) == min(stores, 2) for each in described["sets"])
        and not status["shards"][0]["moves"]
    )


class Copies(CliTest):
    def start(self, address, seeds):
        store = str(100 + len(self.nodes))
        self.nodes[address] = subprocess.Popen(
            [casty_cli.NODE, address, store, *seeds],
            env=self.environment,
            stdin=subprocess.PIPE,
            text=True,
        )
        self.addCleanup(self.kill, address)

    def settle(self, count):
        nodes = self.form(count)
        for node in nodes:
            self.wait_for(node, lambda status: is_settled(status, count))
        return nodes

    def tell(self, node, line):
        print(line, file=self.nodes[node].stdin, flush=True)

    def test_shards_shows_the_stores_the_sets_and_the_lag(self):
        nodes = self.settle(2)
        owner = self.status(nodes[0])["shards"][0]["hosts"][1]
        shard = numbers_in(owner["shard_numbers"])[0]
        self.tell(owner["address"], f"lag {shard} 100")
        self.wait_for(nodes[0], lambda status: copies(status)["lags"])

        shown = self.casty("shards", "--node", nodes[0]).stdout

        self.assertRegex(shown, f"0000000000000065 +{nodes[1]} +rack-101 +file +present +12\n")
        self.assertRegex(shown, f"accounts +{nodes[0]}, {nodes[1]} +0-11\n")
        self.assertRegex(shown, f"accounts +{shard} +{nodes[0]} +500\n")

    def test_recover_asks_first_and_continues_the_waiting_shards(self):
        nodes = self.settle(3)
        recover = ("recover", "accounts", "--node", nodes[0])
        self.assert_done(self.casty(*recover, "--yes"), 1, "none needs a recovery")
        self.assert_done(self.casty("drain", "--yes", "--node", nodes[0]))
        self.assert_done(self.casty("drain", "--yes", "--node", nodes[1]))
        self.tell(nodes[2], "close")
        self.wait_for(nodes[0], lambda status: copies(status)["waiting"])
        self.assertRegex(self.casty("shards").stdout, f"0-11 +yes +.*absent, on {nodes[2]}\n")

        self.assert_done(self.casty(*recover), 2, "or empty: 0-11.", nodes[2], "--yes")
        self.assert_done(self.casty(*recover, "12", "--yes"), 1, "from 0 to 11")
        self.assert_done(self.casty(*recover, "0-3,7", "8", "--yes"), 0, "4-6,9-11")
        done = self.casty(*recover, "--yes", "--json")

        self.assert_done(done)
        self.assertEqual(copies(json.loads(done.stdout))["waiting"], [])

    def test_drain_returns_when_the_node_has_no_copies(self):
        nodes = self.settle(2)
        drain = ("drain", "--node", nodes[1])
        self.assert_done(self.casty(*drain), 2, "only 1 of the 2 copies", "--yes")

        done = self.casty(*drain, "--yes")

        self.assertRegex(done.stdout, f"{nodes[1]} +rack-101 +file +present, draining +0\n")
        self.wait_for(nodes[0], lambda status: copies(status)["stores"][1]["is_draining"])
        self.assert_done(self.casty("drain", "--yes", "--node", nodes[0]), 1, "too few other nodes")
        self.assert_done(self.casty(*drain, "--cancel", "--yes"))
        self.wait_for(nodes[0], lambda status: is_settled(status, 2))

    def test_backup_writes_a_new_file(self):
        [node] = self.settle(1)
        path = self.runtime / "100% of it.db"

        self.assert_done(self.casty("backup", "accounts", os.path.relpath(path)), 0, path.name)

        self.assertEqual(path.read_text(), node)
        self.assert_done(self.casty("backup", "accounts", str(path)), 1, "exists already")
        missing = str(self.runtime / "missing/a.db")
        self.assert_done(self.casty("backup", "accounts", missing), 1, "cannot write")
        self.assert_done(self.casty("backup", "orders", missing), 1, "no open store of 'orders'")

    def test_orders_ask_first_and_refuse_unknown_names(self):
        [node] = self.settle(1)
        for words, refusal in (
            (["forget", "elsewhere:1"], "no replicated type knows"),
            (["forget", node], "its stores are open"),
            (["recover", "accounts", "--keep", "5"], "no member has set aside"),
            (["discard", "accounts", "5"], "no member has set aside"),
            (["discard", "orders", "5"], "not a replicated type"),
        ):
            with self.subTest(words=words):
                self.assert_done(self.casty(*words), 2, "--yes")
                self.assert_done(self.casty(*words, "--yes"), 1, refusal)

    def test_usage(self):
        for words in (
            ["recover"],
            ["recover", "accounts", "first"],
            ["recover", "accounts", "--cancel"],
            ["recover", "accounts", "3", "--keep", "5", "--yes"],
            ["forget", "--yes"],
            ["discard", "accounts", "--yes"],
            ["drain", "accounts"],
            ["backup", "accounts"],
            ["backup", "accounts", "a.db", "b.db"],
        ):
            with self.subTest(words=words):
                self.assert_done(self.casty(*words), 2, "casty: ")
        for command in ("recover", "forget", "discard", "drain", "backup"):
            self.assert_done(self.casty(command, "--help"), 0, f"casty cluster {command}")


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
