#!/usr/bin/env python3
"""Checks that an export leaves out the type of a route only if that type stores nothing.

usage: route_backups_cli.py CASTY GATEWAY_NODE [unittest arguments]
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from gateways import TIMEOUT, Gateway, hosts, settings_of

CASTY, NODE = sys.argv.pop(1), sys.argv.pop(1)


class Backups(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["XDG_RUNTIME_DIR"] = str(self.folder)
        self.archive = self.folder / "nightly.archive"

    def start(self, name, *options, more=""):
        folder = self.folder / name
        settings = settings_of(next(hosts), storage=f"sqlite:{folder}/events.db",
                               more=f"data_dir = '{folder}/cluster'\n{more}")
        return Gateway(NODE, folder, settings, *options)

    def casty(self, *words, succeeds=True):
        done = subprocess.run([CASTY, "cluster", *words], capture_output=True, text=True,
                              timeout=2 * TIMEOUT, check=False)
        self.assertEqual(done.returncode == 0, succeeds, done.stdout + done.stderr)
        return done.stdout if succeeds else done.stderr

    def assert_refused(self, type_name):
        failure = self.casty("export", self.archive, "--allow-omissions", succeeds=False)
        self.assertIn(f"'{type_name}' has neither", failure)
        self.assertFalse(self.archive.exists())

    def test_an_export_names_a_type_that_stores_nothing_and_restores_the_others(self):
        with self.start("first") as api:
            self.assertEqual(api.call("/accounts/a/Deposit", {"cents": 5}), (200, 5))
            self.assertEqual(api.call("/waiters/a/Wait", {"span": 0}), (200, True))

            result = json.loads(self.casty("export", self.archive, "--json"))
            self.casty("export", self.folder / "last.archive", "--final", "--yes")

        self.assertFalse(result["omissions"])
        self.assertIn("'waiters', which stores nothing", str(result["notes"]))
        with self.start("second", more="awaits_import = true") as api:
            self.casty("import", self.archive)
            self.assertEqual(api.call("/accounts/a/Deposit", {"cents": 1}), (200, 6))

    def test_a_type_without_such_a_route_stops_the_export(self):
        with self.start("node", "tallies=hidden"):
            self.assert_refused("tallies")

    def test_a_type_whose_entity_has_its_own_journal_stops_the_export(self):
        with self.start("node", "tallies=exposed") as api:
            self.assertEqual(api.call("/tallies/a/Tally"), (204, None))
            self.assert_refused("tallies")

    def test_a_type_that_has_left_events_in_a_file_stops_the_export(self):
        with self.start("node", "books") as api:
            self.assertEqual(api.call("/books/a/Place", {"sequence": 7, "symbol": "A"})[0], 200)
        shutil.rmtree(self.folder / "node/cluster")

        with self.start("node", "waiters=books"):
            self.assert_refused("books")


if __name__ == "__main__":
    unittest.main()
