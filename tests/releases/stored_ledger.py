#!/usr/bin/env python3
"""Continues copies of the ledger's files that earlier releases have written.

usage: stored_ledger.py LEDGER [FOLDER_OF_POSTGRES_PROGRAMS]
"""

import contextlib
import csv
import pathlib
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import unittest

from release_build import HERE, run
from stored_files import stored, unpack

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402

LEDGER = POSTGRES = None
TIMEOUT = 120  # seconds; only ends a test that hangs


def balances_in(path):
    with open(path) as file:
        return {row["account"]: int(row["balance_cents"]) for row in csv.DictReader(file)}


class StoredLedger(unittest.TestCase):
    def ledger(self, folder, *words):
        done = subprocess.run(
            [LEDGER, *words], cwd=folder, capture_output=True, text=True, timeout=TIMEOUT
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def continue_in(self, folder, *options, journal=()):
        expected = balances_in(folder / "balances.csv")
        self.assertIn("verified: yes", self.ledger(folder, "verify", "day.csv", *journal))
        # For the files of nodes, each command starts a cluster.
        for account, cents in list(expected.items())[:1 if options else None]:
            printed = self.ledger(folder, "balance", "day.csv", account, *journal)
            self.assertEqual(int(printed), cents)

        with open(folder / "day.csv", "a") as file:
            file.write("61,deposit,account-2,5,\n")
        summary = self.ledger(
            folder, "run", "day.csv", "--verify", "--balances", "later.csv", *options, *journal
        )

        expected["account-2"] += 5
        self.assertIn("verified: yes", summary)
        self.assertEqual(balances_in(folder / "later.csv"), expected)
        with contextlib.closing(sqlite3.connect(folder / "day.csv.accounts.sqlite")) as table:
            self.assertEqual(dict(table.execute("SELECT * FROM top")), expected)

    def test_the_ledger_verifies_and_continues_the_files_of_each_release(self):
        for files in stored("ledger"):
            with self.subTest(files.parent.name), tempfile.TemporaryDirectory() as folder:
                self.continue_in(shutil.copytree(files, pathlib.Path(folder) / "ledger"))

    def test_the_ledger_verifies_and_continues_the_node_files_of_each_release(self):
        for archive in stored("ledger_nodes.tar.xz"):
            with self.subTest(archive.parent.name), tempfile.TemporaryDirectory() as folder:
                unpack(archive, pathlib.Path(folder))
                self.continue_in(pathlib.Path(folder), "--nodes", "3")

    def test_the_ledger_verifies_and_continues_the_postgres_journal_of_each_release(self):
        if not POSTGRES:
            self.skipTest("PostgreSQL is missing")
        for files in stored("ledger_postgres"):
            with self.subTest(files.parent.name), tempfile.TemporaryDirectory() as folder:
                server = PostgresServer(POSTGRES)
                self.addCleanup(server.stop)
                run(server.client("--set=ON_ERROR_STOP=1", "-f", files / "ledger.sql"))
                self.continue_in(
                    shutil.copytree(files, pathlib.Path(folder) / "ledger"),
                    journal=("--journal", f"postgres:{server.conninfo}"),
                )


if __name__ == "__main__":
    LEDGER = pathlib.Path(sys.argv[1]).resolve()
    POSTGRES = sys.argv[2] if sys.argv[2:] else None
    unittest.main(argv=sys.argv[:1])
