#!/usr/bin/env python3
"""Continues copies of the nodes of meter_node.cpp that were killed in the middle of a walk.

usage: stored_services.py CASTY METER_NODE [FOLDER_OF_POSTGRES_PROGRAMS]
"""

import json
import os
import re
import shutil
import sys
import unittest

from moving_service import TIMEOUT, Service, ServiceTest, wait_until
from release_build import HERE, run
from stored_files import dump_postgres, pack, stored, unpack

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402

METERS = [f"m{each:02}" for each in range(20)]
READINGS = 110  # of each request, as in meter_node.cpp
COUNT = 41  # of the distributed counter


class Meters(Service):
    """One node, in a SQLite file or on a PostgreSQL server."""

    def __init__(self, test, server, keys, version, has_defaults):
        """With `has_defaults`, the program names neither its data_dir nor its data's journal."""
        storage = "sqlite:bank.db"
        if server:
            storage = f"postgresql:///postgres?user=casty&host={server.folder.name}"
        is_derived = has_defaults and not server
        keys = {
            "cluster.storage": storage,
            "cluster.data_dir": None if is_derived else "bank.db.cluster",
            "cluster.version": version,
            **keys,
        }
        super().__init__(test, "replicated", keys=keys, stored_address="127.10.0.1:25520")
        self.arguments = ["default_data"] if has_defaults else []
        self.applied = []

    def await_applied(self, count):
        """The ids of the entities that have replayed events, in their order."""
        def is_enough():
            for each in self.ask("applied"):
                self.applied += [each] if each not in self.applied else []
            return len(self.applied) >= count

        wait_until(f"the walk has reached {count} entities", is_enough)
        return self.applied


class MeterTest(ServiceTest):
    postgres_programs = None

    def postgres(self):
        if not self.postgres_programs:
            self.skipTest("PostgreSQL is missing")
        server = PostgresServer(self.postgres_programs)
        self.addCleanup(server.stop)
        return server


def stored_position(meters, server):
    """The id of the last entity that the walk has passed, from the bytes of its position."""
    if server:
        query = """SELECT encode(bytes, 'escape') FROM casty.snapshots
                   JOIN casty.entities ON id = entity WHERE name LIKE 'casty.walk/%'"""
        return re.search(r"meters/(m\d\d)", run(server.client("-Ac", query)))[1]
    data = b"".join(each.read_bytes() for each in meters.folders[0].glob("bank.db-wal"))
    # The number of fields, the hash of the program, the name, and the empty end of the lap.
    found = re.findall(rb"\x07.{8}\x0ameters/(m\d\d)\x00\x00\x00", data, re.DOTALL)
    return max(found).decode()


def record(test, keys, folder):
    """For record.py: stores a node in SQLite, and one in PostgreSQL."""
    for name, server in (("sqlite_service", None), ("postgres_service", test.postgres())):
        meters = Meters(test, server, keys, "1", bool(keys)).start()
        for each in METERS:
            meters.ask(f"measure {each} first other")
        meters.ask(f"count {COUNT}")
        meters.ask("local local.db")
        meters.stop()

        # A deployment starts the walk, which stores its position every ten seconds.
        config = meters.folders[0] / "casty.toml"
        config.write_text(config.read_text().replace('version = "1"', 'version = "2"'))
        meters.start().ask("slow")
        meters.await_applied(len(METERS) * 3 // 4)
        status = meters.json("status")
        meters.kill()

        passed = stored_position(meters, server)
        test.assertIn(passed, METERS[1:-2])
        history = {"keys": keys, "cluster_id": status["cluster_id"], "passed": passed}
        (meters.folders[0] / "history.json").write_text(json.dumps(history) + "\n")
        for each in (config, meters.folders[0] / "log"):
            each.unlink()
        if server:
            dump_postgres(server, meters.folders[0] / "service.sql")
        pack(meters.folders[0], "*", folder / f"{name}.tar.xz")


class StoredServices(MeterTest):
    def restore(self, files, has_defaults):
        server = self.postgres() if (files / "service.sql").exists() else None
        if server:
            run(server.client("--set=ON_ERROR_STOP=1", "-f", files / "service.sql"))
        meters = Meters(self, server, {}, "3", has_defaults)
        shutil.copytree(files, meters.folders[0], dirs_exist_ok=True)
        return meters

    def check_names(self, meters):
        """Only the stored names can reveal that a program would misread the events."""
        arguments = meters.arguments
        moved_names = {"moved_field": "amount|tariff", "moved_enumerator": "watts|litres"}
        for variant, name in moved_names.items():
            meters.arguments = [variant]
            meters.start_node(0)
            self.assertEqual(meters.processes.pop(0).wait(TIMEOUT), 1)
            last_line = (meters.folders[0] / "log").read_text().splitlines()[-1]
            self.assertRegex(last_line, f"would misread its stored .*'({name})'")
        meters.arguments = arguments

    def check_walk(self, meters, passed):
        """The lap of the new program begins behind the stored position, and ends there."""
        first = METERS.index(passed) + 1
        self.assertEqual(meters.await_applied(len(METERS)), METERS[first:] + METERS[:first])

    def check_data_and_write(self, meters, is_written_with_edition):
        for each in METERS:
            self.assertEqual(meters.ask(f"sum {each}"), [str(READINGS)])
            self.assertEqual(meters.ask(f"measure {each} second other"), [str(2 * READINGS)])
            self.assertEqual(meters.ask(f"measure {each} first other"), [str(READINGS)])
            other_ref = meters.reply(f"measure {each} first third")
            self.assertEqual("key_reused" in other_ref, is_written_with_edition, other_ref)
        self.assertEqual(meters.ask("count 1"), [str(COUNT + 1)])
        self.assertEqual(meters.ask("local local.db"), [str(2 * READINGS)])

    def continue_each(self, name):
        for number, archive in enumerate(stored(f"{name}.tar.xz")):
            files = self.folder / str(number)
            unpack(archive, files)
            history = json.loads((files / "history.json").read_text())
            has_edition = "system.edition" in history["keys"]
            with self.subTest(str(archive.relative_to(HERE))):
                meters = self.restore(files, has_edition)
                try:
                    self.check_names(meters)
                    meters.start()

                    self.assertEqual(meters.json("status")["cluster_id"], history["cluster_id"])
                    self.check_walk(meters, history["passed"])
                    self.check_data_and_write(meters, has_edition)
                finally:
                    meters.kill()

    def test_a_node_continues_the_sqlite_file_of_each_release(self):
        self.continue_each("sqlite_service")

    def test_a_node_continues_the_postgres_journal_of_each_release(self):
        self.continue_each("postgres_service")


if __name__ == "__main__":
    MeterTest.tool, MeterTest.program = map(os.path.abspath, sys.argv[1:3])
    MeterTest.postgres_programs = sys.argv[3] if sys.argv[3:] else None
    unittest.main(argv=sys.argv[:1], verbosity=2)
