#!/usr/bin/env python3
"""Erases entities on real nodes, and searches all files of the nodes for their texts.

usage: erasure_files.py CASTY ERASURE_NODE FOLDER_OF_POSTGRES [TEST...]
"""

import json
import os
import pathlib
import subprocess
import sys
import time
import unittest

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path += [str(TESTS / "releases"), str(TESTS / "support")]
from moving_service import Service, ServiceTest, end, wait_until  # noqa: E402
from postgres_server import PostgresServer  # noqa: E402


class Shop(Service):
    types = 1

    def erase(self, *words, status=0):
        return self.casty("entity", "customers", *words, "--erase", status=status)

    def ids(self):
        return sorted(self.casty("entities", "customers").stdout.splitlines())

    def nodes_with(self, text):
        """A checkpoint moves bytes from the log to the file, so the log is read first."""
        return {
            node for node, folder in enumerate(self.folders)
            for path in sorted(folder.rglob("*"), reverse=True)
            if path.is_file() and text.encode() in path.read_bytes()
        }

    def await_purge(self, text, absent=frozenset()):
        began = time.monotonic()
        wait_until(f"no file has {text}", lambda: self.nodes_with(text) == absent)
        print(f"purged after {time.monotonic() - began:.0f} s", flush=True)


class Erasure(ServiceTest):
    postgres_programs = None

    def replicated(self, nodes=3, shards=4):
        shop = Shop(self, "replicated", nodes, shards).start()
        shop.ask("fill bob PUBLIC")
        wait_until("three nodes have a copy", lambda: len(shop.nodes_with("PUBLIC")) >= 3)
        return shop

    def check_files(self, shop):
        shop.stop()
        self.assertEqual(shop.nodes_with("SECRET"), set())
        for each in shop.files:
            self.casty("journal", "check", "--file", each)

    def test_the_command_needs_a_confirmation_and_notices_a_wrong_id(self):
        shop = Shop(self, "pinned", shards=1).start()
        shop.ask("fill a&id=%b SECRET")

        self.assertIn("--yes", shop.erase("a&id=%b", status=2).stderr)
        self.assertIn("never stored anything", shop.erase("a", "--yes", status=1).stderr)
        self.assertIn("1024", shop.erase("a" * 1025, "--yes", status=1).stderr.replace(",", ""))
        shop.casty("entity", "cars", "a", "--erase", "--yes", status=1)
        shop.casty("entity", "customers", "a", "--yes", status=2)
        self.assertEqual(shop.ids(), ["a&id=%b", "receiver"])
        for _ in range(2):
            done = shop.erase("a&id=%b", "--yes", "--json")
            self.assertTrue(json.loads(done.stdout)["is_erased"])

        self.assertEqual(shop.ids(), ["receiver"])
        self.check_files(shop)
        events = self.casty("journal", "events", "shop/a&id=%b", "--file", shop.files[0]).stdout
        self.assertEqual(events.split()[1], "casty.erased")
        self.assertIn("casty.messages  [[", events)

    def test_a_check_accepts_erased_entities_and_a_wake_list_without_its_first_events(self):
        shop = Shop(self, "pinned", shards=1).start()
        shop.ask("fill alice SECRET")
        shop.ask("erase alice")
        for _ in range(5):
            shop.ask("crowd 300")
            time.sleep(2)  # the entities report to the list

        shop.casty("cluster", "export", "archive")

        self.assertNotIn(b"SECRET", (self.folder / "archive").read_bytes())
        self.casty("journal", "check", "--file", "archive")
        self.check_files(shop)
        events = self.casty(
            "journal", "events", "casty.wake/bank/customers:0", "--file", shop.files[0]
        )
        self.assertGreater(int(events.stdout.split()[0]), 1)

    def test_busy_copies_lose_the_text_and_an_absent_one_when_it_has_caught_up(self):
        shop = self.replicated()
        shop.ask("load")
        shop.ask("fill alice SECRET")
        shop.ask("fill carol " + "SECRET" * 5000)
        wait_until("the cluster is whole", shop.is_whole)
        self.assertEqual(shop.nodes_with("SECRET"), {0, 1, 2})
        end(shop.processes.pop(2))

        shop.ask("erase carol")
        wait_until("the host is absent", lambda: "ABSENT" in shop.casty("cluster", "shards").stdout)
        self.assertIn("absent", shop.erase("alice", "--yes").stderr)
        shop.ask("fill alice AGAIN")

        shop.await_purge("SECRET", absent={2})
        shop.start(nodes=[2]).await_purge("SECRET")
        self.assertEqual(shop.ask("notes alice", 2), ["AGAIN"] * 5)
        self.check_files(shop)

    def test_a_copy_that_was_replaced_in_its_absence_loses_the_text(self):
        shop = self.replicated(nodes=4, shards=8)
        for each in range(12):
            shop.ask(f"fill {each} SECRET")
        wait_until("the last node has a copy", lambda: 3 in shop.nodes_with("SECRET"))
        end(shop.processes.pop(3))

        for each in range(12):
            shop.ask(f"erase {each}")

        shop.start(nodes=[3]).await_purge("SECRET")

    def test_an_erasure_is_whole_or_absent_after_a_kill_of_all_nodes(self):
        shop = self.replicated()
        for pause in (0.001, 0.003, 0.006, 0.012, 0.025, 0.05):
            shop.ask("fill alice SECRET")
            print("erase alice", file=shop.processes[0].stdin, flush=True)
            time.sleep(pause)
            shop.kill()

            shop.start().ask("notes bob")
            if "alice" in shop.ids():
                self.assertEqual(shop.ask("notes alice"), ["SECRET"] * 5)
                shop.ask("erase alice")
            shop.await_purge("SECRET")
        self.assertEqual(shop.ask("notes receiver"), ["counted"] * 7)
        self.check_files(shop)

    def test_nodes_that_stop_at_once_leave_no_text(self):
        shop = self.replicated()
        shop.ask("fill alice SECRET")
        wait_until("the cluster is whole", shop.is_whole)

        shop.ask("erase alice")

        self.check_files(shop)

    def test_postgres_has_no_row_with_the_text(self):
        server = PostgresServer(self.postgres_programs)
        self.addCleanup(server.stop)
        shop = Shop(self, server.conninfo, 3).start()
        shop.ask("fill alice SECRET")
        shop.ask("fill bob PUBLIC")

        shop.erase("alice", "--yes")

        initdb = pathlib.Path(self.postgres_programs, "initdb").resolve()  # it may be a link
        command = [initdb.with_name("pg_dump"), server.conninfo]
        dump = subprocess.check_output(command, text=True)
        self.assertIn(b"PUBLIC".hex(), dump)
        self.assertNotIn(b"SECRET".hex(), dump)
        self.assertEqual(shop.ids(), ["bob", "receiver"])
        shop.ask("fill alice AGAIN")
        shop.stop()
        self.assertEqual(shop.start().ask("notes alice"), ["AGAIN"] * 5)


if __name__ == "__main__":
    Erasure.tool, Erasure.program, Erasure.postgres_programs = map(os.path.abspath, sys.argv[1:4])
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
