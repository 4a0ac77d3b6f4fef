#!/usr/bin/env python3
"""Moves a stored service through all storages, with the steps of docs/backups.md.

usage: storage_moves.py CASTY MOVING_NODE FOLDER_OF_POSTGRES [ARGUMENTS OF UNITTEST]
"""

import concurrent.futures
import contextlib
import itertools
import json
import os
import shutil
import sqlite3
import sys
import threading
import time
import unittest

from moving_service import ACCOUNTS, Model, Service, ServiceTest, wait_until
from release_build import HERE
from stored_files import pack, stored, unpack

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402

DATA = ("logged", "checkpointed")


def pinned_service(test):
    return Service(test, "pinned", data=DATA, stored_address="127.9.0.1:25520")


def record(test, path):
    """For record.py: stores the folder of a pinned node, and the model of its data."""
    model = Model(test)
    service = pinned_service(test).start()
    model.write(service, "earlier")
    service.ask("checkpointed checkpoint")
    history = {
        "events": [each.rpartition(":")[0] for each in service.ask("history")],
        "notes": model.notes,
        "remembered": sorted(model.remembered),
        "added": model.added,
        "tokens": model.tokens,
    }
    service.stop()
    folder = service.folders[0]
    (folder / "history.json").write_text(json.dumps(history) + "\n")
    for each in ("casty.toml", "log"):
        (folder / each).unlink()
    pack(folder, "*", path)


def structures_of(service):
    return {
        (data["name"], each["kind"], each["name"]): (each["size"], each["delayed"], each["failed"])
        for data in service.json("data")["data"] for each in data["structures"]
        if each["kind"] in ("counter", "map", "set", "queue")
    }


class Moves(ServiceTest):
    postgres_programs = None
    archive_numbers = itertools.count()

    def postgres(self):
        server = PostgresServer(self.postgres_programs)
        self.addCleanup(server.stop)
        return server.conninfo

    def move(self, model, source, target, step):
        structures = structures_of(source)
        source.ask("logged occupy")  # the import frees these permits, and returns the element
        source.ask("logged sizes")
        self.assertEqual(source.json("export", step, "--final")["notes"], [])
        self.casty("journal", "check", "--file", step)
        history = source.ask("history")
        source.kill()

        self.assertEqual(target.start().json("import", step)["notes"], [])

        self.assertCountEqual(target.ask("history"), history)
        self.assertCountEqual(target.casty("entities", "accounts").stdout.split(), ACCOUNTS)
        model.check(target)
        self.assertEqual(structures_of(target), structures)
        model.write(target, step)

    def restore(self, archive):
        """Starts a stored pinned node. Returns it, and the model of its data."""
        service = pinned_service(self)
        unpack(archive, service.folders[0])
        history = json.loads((service.folders[0] / "history.json").read_text())
        model = Model(self)
        model.notes, model.remembered = history["notes"], set(history["remembered"])
        model.added, model.tokens = history["added"], history["tokens"]
        events = [each.rpartition(":")[0] for each in service.start().ask("history")]
        self.assertEqual(events, history["events"])
        self.assertIn("accounts/0:1", events)
        self.assertNotIn("accounts/11:1", events)
        return service, model

    def test_the_pinned_file_of_each_release_moves_through_all_storages_and_back(self):
        for number, archive in enumerate(stored("pinned.tar.xz")):
            self.move_around(*self.restore(archive), number)

    def move_around(self, service, model, number):
        model.check(service)
        service.ask("logged jobs")

        for step, storage, nodes, shards in (
            ("replicated", "replicated", 3, 4),
            ("more-shards", "replicated", 3, 13),
            ("postgres", self.postgres(), 3, 13),
            ("replicated-again", "replicated", 3, 5),
            ("pinned-again", "pinned", 1, 4),
        ):
            print(step, flush=True)
            target = Service(self, storage, nodes, shards, DATA, awaits_import=True)
            self.move(model, service, target, f"{step}-{number}")
            service = target

        service.stop()
        model.check(service.start())
        model.write(service, "restarted")
        service.stop()

    def test_plain_files_are_imported_directly_but_not_a_file_with_copies(self):
        with_copies, _ = self.restore(stored("pinned.tar.xz")[0])
        with_copies.stop()
        model = Model(self)
        plain = Service(self, "pinned", nodes=2).start()
        model.write(plain, "earlier")
        history = plain.ask("history", 0) + plain.ask("history", 1)
        target = Service(self, "replicated", 3, 7, awaits_import=True).start()
        target.casty("cluster", "import", *plain.files, status=1)  # they are still open
        plain.stop()
        before = [each.read_bytes() for each in plain.files]

        refused = target.casty("cluster", "import", *with_copies.files, status=1)
        target.casty("cluster", "import", *plain.files)

        self.assertIn("run casty cluster export", refused.stderr)
        self.assertTrue([each.read_bytes() for each in plain.files] == before)
        self.assertCountEqual(target.ask("history"), history)
        model.check(target)
        model.write(target, "imported")

    def test_an_export_under_concurrent_appends_has_one_moment(self):
        source = Service(self, self.postgres(), 3, 8)
        source.arguments.append("concurrent")
        source.start()
        acknowledged = [0, 0, 0]
        has_ended = threading.Event()

        def write(node):
            """Each deposit begins after the last one, in another account."""
            while not has_ended.is_set():
                number = acknowledged[node]
                source.ask(f"deposit {number % len(ACCOUNTS)} {node}/{number}", node)
                acknowledged[node] += 1

        least = {}
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            writers = [pool.submit(write, node) for node in range(3)]
            try:
                for archive in ("first", "second", "third"):
                    wanted = min(acknowledged) + 50
                    wait_until("all nodes write", lambda: min(acknowledged) > wanted)
                    least[archive] = list(acknowledged)
                    source.casty("cluster", "export", archive)
            finally:
                has_ended.set()
                for each in writers:
                    each.result()
        self.assertEqual(self.unbroken_deposits(source), acknowledged)
        source.kill()

        for archive, counts in least.items():
            target = Service(self, "replicated", awaits_import=True).start()
            target.casty("cluster", "import", archive)
            for restored, count in zip(self.unbroken_deposits(target), counts):
                self.assertGreaterEqual(restored, count)
            target.kill()

    def unbroken_deposits(self, service):
        """The number of deposits of each writer. They must have no gap and no repetition."""
        numbers = [[], [], []]
        for account in ACCOUNTS:
            for node, number in (each.split("/") for each in service.ask(f"notes {account}")):
                numbers[int(node)].append(int(number))
        for each in numbers:
            self.assertEqual(sorted(each), list(range(len(each))))
        return [len(each) for each in numbers]

    def resume_and_restart(self, service):
        model = Model(self)
        model.write(service.start(), "first")
        service.casty("cluster", "export", "a")
        service.casty("cluster", "export", "b", "--final")
        service.casty("cluster", "resume")
        model.write(service, "resumed")

        for node in range(len(service.addresses)):
            service.replace(node)

        model.check(service)
        model.write(service, "restarted")

    def test_a_pinned_file_is_resumed_after_a_final_export(self):
        self.resume_and_restart(Service(self, "pinned", data=DATA))

    def test_replicated_files_are_resumed_after_a_final_export(self):
        self.resume_and_restart(Service(self, "replicated", 3, data=DATA))

    def test_postgres_is_resumed_after_a_final_export(self):
        self.resume_and_restart(Service(self, self.postgres(), 3, data=DATA))

    def export_times(self, service):
        """Returns a new archive, and its commit times by entity and sequence number."""
        archive = self.folder / f"archive-{next(self.archive_numbers)}"
        service.casty("cluster", "export", archive)
        with contextlib.closing(sqlite3.connect(archive)) as file:
            rows = file.execute(
                "SELECT name, sequence, committed_at FROM events JOIN entities ON id = entity"
            )
            times = {(name.partition("/")[2], number): at for name, number, at in rows}
        return archive, {key: at for key, at in times.items() if key[0].startswith("accounts/")}

    def test_an_import_keeps_known_and_unknown_commit_times(self):
        def service(storage, shards, **options):
            return Service(self, storage, shards=shards, name="stored", **options)

        began = int(time.time())
        source = service("pinned", 1)
        shutil.copy(HERE / "fe771399/sqlite_node/node.sqlite", source.files[0])  # has no times
        _, old = self.export_times(source.start())
        source.ask("deposit bob timed")
        source.ask("remember one")  # the import of a plain file requires data of each type
        archive, times = self.export_times(source)
        source.stop()
        kept = {at for key, at in times.items() if key in old}
        added = {at for key, at in times.items() if key not in old}
        self.assertEqual(kept, {None})
        self.assertTrue(added and all(began <= at <= time.time() for at in added), added)
        wait_until("an import would have other times", lambda: int(time.time()) > max(added))

        for file, storage in (
            (archive, "replicated"), (archive, self.postgres()), (archive, "pinned"),
            (source.files[0], self.postgres()),
        ):
            target = service(storage, 3, awaits_import=True).start()
            target.casty("cluster", "import", file)
            self.assertEqual(self.export_times(target)[1], times)
            target.kill()


def main():
    tool, program, Moves.postgres_programs, *arguments = sys.argv[1:]
    Moves.tool, Moves.program = os.path.abspath(tool), os.path.abspath(program)
    unittest.main(argv=[sys.argv[0], *arguments], verbosity=2)


if __name__ == "__main__":
    main()
