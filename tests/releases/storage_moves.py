#!/usr/bin/env python3
"""Moves a service of release 0.3 through all storages, with the steps of docs/backups.md.

usage: storage_moves.py CASTY MOVING_NODE FOLDER_OF_POSTGRES MESON COMPILER...
"""

import concurrent.futures
import os
import sys
import threading
import unittest

from moving_service import ACCOUNTS, Model, Service, ServiceTest, wait_until
from release_build import CLUSTER, HERE, Release

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402

DATA = ("logged", "checkpointed")


def structures_of(service):
    return {
        (data["name"], each["kind"], each["name"]): (each["size"], each["delayed"], each["failed"])
        for data in service.json("data")["data"] for each in data["structures"]
        if each["kind"] in ("counter", "map", "set", "queue")
    }


class Moves(ServiceTest):
    earlier = postgres_programs = None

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

    def test_a_pinned_file_moves_through_all_storages_and_back(self):
        model = Model(self)
        service = Service(self, "pinned", data=DATA).start(self.earlier)
        model.write(service, "earlier")
        service.ask("checkpointed checkpoint")
        history = service.ask("history")
        self.assertTrue(any(each.startswith("accounts/0:1:") for each in history))
        self.assertFalse(any(each.startswith("accounts/11:1:") for each in history))
        service.stop()
        model.check(service.start())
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
            self.move(model, service, target, step)
            service = target

        service.stop()
        model.check(service.start())
        model.write(service, "restarted")

    def test_plain_files_are_imported_directly_but_not_a_file_with_copies(self):
        with_copies = Service(self, "pinned", data=DATA).start(self.earlier)
        with_copies.ask("logged add first")
        with_copies.stop()
        model = Model(self)
        plain = Service(self, "pinned", nodes=2).start(self.earlier)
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

    def roll_back(self, service):
        model = Model(self)
        model.write(service.start(self.earlier), "earlier")
        self.assertIn("earlier release", service.casty("cluster", "export", "a", status=1).stderr)
        for node in range(len(service.addresses)):
            if node == 1:
                refused = service.casty("cluster", "export", "a", status=1)
                self.assertIn("earlier release", refused.stderr)
            service.replace(node)
        service.casty("cluster", "export", "a")
        service.casty("cluster", "export", "b", "--final")
        service.casty("cluster", "resume")
        model.write(service, "current")

        for node in range(len(service.addresses)):
            service.replace(node, self.earlier)

        model.check(service)
        model.write(service, "rolled-back")

    def test_a_pinned_file_is_rolled_back_after_an_export(self):
        self.roll_back(Service(self, "pinned", data=DATA))

    def test_replicated_files_are_rolled_back_after_an_export(self):
        self.roll_back(Service(self, "replicated", 3, data=DATA))

    def test_postgres_is_rolled_back_after_an_export(self):
        self.roll_back(Service(self, self.postgres(), 3, data=DATA))


def main():
    tool, program, Moves.postgres_programs, meson, *compiler = sys.argv[1:]
    Moves.tool, Moves.program = os.path.abspath(tool), os.path.abspath(program)
    with Release("49a5c924", compiler, [meson]) as release:
        libraries = ["casty-ddata", "casty-observe", *CLUSTER]
        Moves.earlier = release.program(["moving_node.cpp", "bank.cpp"], libraries)
    unittest.main(argv=sys.argv[:1], verbosity=2)


if __name__ == "__main__":
    main()
