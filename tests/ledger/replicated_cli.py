#!/usr/bin/env python3
"""Runs clusters of the ledger whose journal is replicated in a SQLite file on each node.

usage: replicated_cli.py LEDGER [TEST...]
"""

import contextlib
import os
import pathlib
import signal
import sqlite3
import sys
import time

import ledger_cli
from ledger_cli import HEADER, TIMEOUT, values_of

ROWS = b"1,deposit,anna,100,\n2,transfer,anna,30,bert\n3,withdraw,bert,31,\n"
FOLDER = "in.csv.journal.nodes"


class Replicated(ledger_cli.LedgerTest):
    JOURNAL = None

    def run_nodes(self, nodes, *options):
        done = self.ledger("run", "in.csv", "--nodes", nodes, *options, timeout=3 * TIMEOUT)
        self.assert_exit(done, 0)
        return done

    def read_until(self, process, text):
        messages = b""
        for line in process.stderr:
            messages += line
            if text in line:
                return
        self.fail(messages.decode())

    def table(self, name="in.csv.accounts.sqlite"):
        with contextlib.closing(sqlite3.connect(self.folder / name)) as table:
            return dict(table.execute("SELECT * FROM accounts"))

    def has_balances(self):
        with contextlib.suppress(sqlite3.OperationalError):  # the table is not complete yet
            return (self.folder / "in.csv.accounts.sqlite").exists() and bool(self.table())
        return False

    def test_a_new_cluster_continues_after_all_processes_were_killed(self):
        sizes = ["--transactions", 100_000, "--accounts", 1000, "--seed", 2]
        self.assert_exit(self.ledger("generate", *sizes, "in.csv"), 0)
        process = self.start("run", "in.csv", "--nodes", 3)
        self.read_until(process, b"this node reads")
        self.assert_error(self.ledger("run", "in.csv", "--nodes", 3), FOLDER, "another process")
        while not self.has_balances():
            self.assertIsNone(process.poll())
            time.sleep(0.05)
        children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
        self.assertEqual(len(children.split()), 3)
        for child in children.split():
            os.kill(int(child), signal.SIGKILL)
        process.communicate(timeout=TIMEOUT)

        done = self.run_nodes(3, "--verify", "--balances", "out.csv")

        self.assertIn(b"has lines up to", done.stderr)
        self.assertEqual(values_of(done.stdout).count(("verified", "yes")), 2)
        whole = self.ledger("run", "in.csv", "--balances", "whole.csv", "--journal", "memory")
        self.assertEqual(values_of(done.stdout)[:5], values_of(whole.stdout)[:5])
        balances = [(self.folder / each).read_bytes() for each in ("out.csv", "whole.csv")]
        self.assertEqual(*balances)

    def test_later_runs_add_lines_and_other_commands_read_the_files(self):
        self.put("in.csv", HEADER + ROWS)
        self.run_nodes(3)
        files = sorted(each.name for each in (self.folder / FOLDER).glob("*.sqlite"))
        self.assertEqual(files, [f"node-{number}-of-3.sqlite" for number in (1, 2, 3)])
        self.assertEqual(self.table(), {"anna": 70, "bert": 30})
        self.put("in.csv", HEADER + ROWS + b"4,transfer,bert,5,anna\n")

        self.run_nodes(3)

        self.assertEqual(self.table(), {"anna": 75, "bert": 25})
        self.assertEqual(
            self.ledger("history", "in.csv", "bert").stdout.splitlines()[1:],
            [b"2,transfer,30,anna,settled,30", b"3,withdraw,31,,refused,30",
             b"4,transfer,5,anna,settled,25"],
        )
        with contextlib.closing(sqlite3.connect(self.folder / "in.csv.accounts.sqlite")) as table:
            table.executescript("UPDATE accounts SET balance_cents = 1 WHERE account = 'anna'")
        verified = self.ledger("verify", "in.csv")
        self.assert_exit(verified, 1)
        self.assertIn(b"the table in.csv.accounts.sqlite is wrong", verified.stderr)

    def test_a_deleted_table_is_created_again_and_fresh_keeps_the_old_folder(self):
        journal = ("--journal", "sqlite:j/")
        self.put("in.csv", HEADER + ROWS)
        self.run_nodes(1, *journal)
        (self.folder / "j.accounts.sqlite").unlink()
        self.run_nodes(1, *journal)
        self.assertEqual(self.table("j.accounts.sqlite"), {"anna": 70, "bert": 30})
        self.put("in.csv", HEADER + b"1,deposit,dora,7,\n")
        self.assert_error(self.ledger("run", "in.csv", "--nodes", 1, *journal), "has changed")

        self.run_nodes(2, "--fresh", *journal)

        self.assertEqual(self.table("j.accounts.sqlite"), {"dora": 7})
        old = self.ledger("balance", "in.csv", "anna", "--journal", "sqlite:j.1")
        self.assertEqual(old.stdout, b"70\n")

    def test_a_batch_of_long_names_fits_into_the_writes_of_its_account(self):
        row = b"%d,transfer,a,1," + b"b" * 1000 + b"\n"
        self.put("in.csv", HEADER + b"".join(row % number for number in range(1, 8500)))
        self.assertIn(("refused", "8499"), values_of(self.run_nodes(1).stdout))

    def test_nodes_with_their_own_configuration_and_file_settle_the_input(self):
        self.put("in.csv", HEADER + ROWS)
        host = f"127.9.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
        seeds = f'seed_nodes = ["{host}:25521", "{host}:25522"]'
        nodes = []
        for number, options in ((1, ["in.csv", "--verify", "--table", "t.sqlite"]), (2, [])):
            config = f'[cluster]\nhost = "{host}"\nport = {25520 + number}\n{seeds}\n'
            self.put(f"{number}.toml", config.encode())
            journal = ("--journal", f"sqlite:{number}.db")
            nodes.append(self.start("node", *options, "--config", f"{number}.toml", *journal))

        self.read_until(nodes[0], b"the file is settled")

        for node in nodes:
            node.terminate()
        summaries = [node.communicate(timeout=TIMEOUT)[0] for node in nodes]
        self.assertIn(("verified", "yes"), values_of(summaries[0]))
        self.assertEqual(self.table("t.sqlite"), {"anna": 70, "bert": 30})
        for command in ("run", "verify"):
            done = self.ledger(command, "in.csv", "--journal", "sqlite:2.db")
            self.assert_error(done, "2.db belongs to one node of a cluster")

    def test_a_journal_of_the_wrong_kind_is_refused(self):
        self.put("in.csv", HEADER + ROWS)
        self.assert_exit(self.ledger("run", "in.csv", "--journal", "sqlite:single"), 0)
        self.put("node.toml", b"")
        (self.folder / "three").mkdir()
        self.put("three/node-1-of-3.sqlite", b"content")
        before = self.files()
        node, cluster = ["node", "--config", "node.toml"], ["run", "in.csv", "--nodes", 3]

        for arguments, place, text in (
            (node, "single", "is the journal of a single process"),
            (node + ["--table", ""], "new", "--table needs"),
            (cluster, "single", "the journal of a cluster is a folder"),
            (cluster + ["--balances", "three/node-1-of-3.sqlite"], "three", "the journal is there"),
            (["run", "none.csv", "--nodes", 3, "--fresh"], "three", "cannot read none.csv"),
            (["run", "in.csv", "--fresh"], "three", "add --nodes 3"),
            (["verify", "in.csv"], "three", "node-2-of-3.sqlite is missing"),
        ):
            with self.subTest(arguments=arguments):
                self.assert_error(self.ledger(*arguments, "--journal", f"sqlite:{place}"), text)

        self.assertEqual(self.files(), before)


if __name__ == "__main__":
    ledger_cli.LEDGER = str(pathlib.Path(sys.argv[1]).resolve())
    ledger_cli.run_tests()
