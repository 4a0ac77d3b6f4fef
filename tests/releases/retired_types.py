#!/usr/bin/env python3
"""Removes types with the steps of docs/types.md, in files and in PostgreSQL. Also checks the
offsets of projections against a real PostgreSQL server.

usage: retired_types.py CASTY RETIRING_NODE FOLDER_OF_POSTGRES [MESON COMPILER...]

With MESON and COMPILER, it runs the tests with the last release instead.
"""

import os
import shutil
import subprocess
import sys
import unittest

from moving_service import TIMEOUT, Service, ServiceTest, wait_until
from release_build import CLUSTER, HERE, Release, last_release

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402

SCRIPT = HERE.parents[1] / "src/persistence/postgres/drop_type.sql"
RETIRED = ("coupons", "tills")
SECRET = "text-of-a-coupon"


class Shop(Service):
    def __init__(self, test, storage="sqlite:bank.db", **options):
        super().__init__(test, "replicated", **options)
        self.arguments = ["orders", *RETIRED]
        for folder in self.folders:
            with open(folder / "casty.toml", "a") as config:
                print(f'cluster.storage = "{storage}"', file=config)
                if storage.startswith("sqlite"):
                    print("defaults.replication.replicas = 2", file=config)

    def has_started(self):
        for each in self.processes.values():
            self.test.assertIsNone(each.poll(), "a node has ended by itself")
        if self.casty("cluster", "status", status=None).returncode != 0:
            return False
        status = self.json("status")
        awaits_import = any("awaits_import" in each["text"] for each in status["waiting"])
        is_up = status["is_ready"] or awaits_import
        return is_up and len(status["members"]) == len(self.processes)

    def restart(self, types, program=None):
        self.stop()
        self.arguments = types
        self.start(program)

    def fill(self):
        for number in range(8):
            self.ask(f"add orders {number} kept")
            self.ask(f"add coupons {number} {SECRET}")
            self.ask(f"remember {number}")
        wait_until("all events are projected", lambda: self.count("projected") >= 16)
        return self

    def count(self, command):
        return sum(int(self.ask(command, node)[0]) for node in self.processes)

    def texts(self, name):
        return [text for number in range(8) for text in self.ask(f"read {name} {number}")]

    def await_dormancy(self):
        wait_until(
            "both types are dormant",
            lambda: sum(each["is_dormant"] for each in self.json("shards")["shards"]) == 2,
        )

    def drop(self):
        for each in RETIRED:
            self.casty("cluster", "drop", each, "--yes")


class Database(PostgresServer):
    def __init__(self, test):
        super().__init__(test.postgres_programs)
        self.test = test
        self.uri = f"postgresql:///postgres?user=casty&host={self.folder.name}"

    def script(self, name, *variables, status=0):
        options = [f"-v{each}" for each in ("system=bank", f"type={name}", *variables)]
        done = subprocess.run(
            self.client(*options, "-f", SCRIPT), capture_output=True, text=True, timeout=TIMEOUT
        )
        self.test.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def rows(self, query):
        return subprocess.check_output(self.client("-Ac", query), text=True).splitlines()

    def names(self):
        return set(self.rows("SELECT encode(name, 'escape') FROM casty.entities"))

    def await_offset(self):
        """Waits until the only projection has stored the position of the last event."""
        query = """SELECT 1 FROM casty.snapshots JOIN casty.entities ON id = entity
                   WHERE name LIKE '%/count' AND sequence = (SELECT max(position) FROM casty.events)
                """
        wait_until("the offset is stored", lambda: self.rows(query))


class RetirementTest(ServiceTest):
    postgres_programs = None

    def postgres(self):
        server = Database(self)
        self.addCleanup(server.stop)
        return server

    def check_empty_return(self, shop, program):
        shop.restart(["orders", *RETIRED], program)
        self.assertEqual(shop.texts("coupons"), [])
        self.assertEqual(shop.texts("orders"), ["kept"] * 8)
        self.assertEqual(shop.ask("add coupons 1 new"), ["new"])
        wait_until("the new event is projected", lambda: shop.count("projected"))
        self.assertEqual(shop.count("tills"), 0)

    def check_restore(self, archive, *options):
        target = Shop(self, awaits_import=True)
        target.restart(["orders"])
        target.casty("cluster", "import", archive, *options)
        self.check_empty_return(target, self.program)
        target.kill()


class Retirement(RetirementTest):
    def test_a_drop_in_files_asks_first_and_removes_all_bytes(self):
        shop = Shop(self, nodes=3).start().fill()
        shop.restart(["orders"])
        shop.await_dormancy()
        self.assertIn("'coupons'", shop.casty("cluster", "export", "dormant", status=1).stdout)
        plan = self.casty("cluster", "drop", "coupons", status=2).stderr  # without --node
        self.assertRegex(plan, r"for good.*\([1-9]\d+ records written\)")
        shop.casty("cluster", "export", "unconfirmed", "--skip", "tills", status=1)

        shop.drop()

        shop.casty("cluster", "export", "next")
        self.assertNotIn("coupons", shop.casty("top").stdout)
        self.assertIn("already empty", shop.casty("cluster", "drop", "coupons", status=2).stderr)
        self.assertNotIn("host it", shop.casty("dump", "coupons", "--events", status=1).stderr)
        files = [each for folder in shop.folders for each in folder.glob("bank.db*")]
        wait_until(
            "the bytes are gone",
            lambda: all(SECRET.encode() not in each.read_bytes() for each in files),
        )
        self.check_empty_return(shop, self.program)
        shop.kill()
        self.check_restore("next")

    def test_a_drop_of_the_last_types_clears_the_lists_of_a_log_store(self):
        log = {"engine": "postgres", "conninfo": self.postgres().conninfo}
        shop = Shop(self, log=log).start().fill()
        shop.restart([])
        wait_until("nothing waits", lambda: not shop.json("status")["waiting"])

        shop.drop()

        shop.stop()
        for each in shop.folders[0].glob("bank.db*"):
            each.unlink()
        shop.restart(["coupons"])
        self.assertEqual(shop.texts("coupons"), [])

    def test_the_script_deletes_one_type_from_postgres(self):
        server = self.postgres()
        script, names = server.script, server.names
        shop = Shop(self, server.uri)
        shop.start().fill().casty("cluster", "export", "running")
        self.assertIn("in use", script("coupons", "confirm=yes", status=3))
        shop.restart(["orders"])
        shop.await_dormancy()
        self.assertIn("includes the dormant", shop.casty("cluster", "export", "dormant").stdout)
        self.assertIn(SCRIPT.name, shop.casty("cluster", "drop", "coupons", status=1).stderr)
        before = names()
        for mistake in ("prefix=", "prefix=or", "system=bnak"):
            script("coupons", mistake, "confirm=yes", status=3)
        self.assertIn("Found 8 entities", script("coupons"))
        self.assertEqual(names(), before)

        for each in (*RETIRED, "coupons"):
            script(each, "confirm=yes")

        self.assertEqual(names(), {each for each in before if "orders" in each})
        self.assertLessEqual(
            {"casty.wake", "casty.projection", "casty.status", "casty.claims", "bank"},
            {each.split("/")[0] for each in before - names()},
        )
        shop.drop()
        shop.casty("cluster", "export", "next")
        self.check_empty_return(shop, self.program)
        self.check_restore("next")
        self.check_restore("dormant", "--skip=coupons", "--skip=tills", "--skip-names=coupons/")

    def test_the_script_keeps_a_type_with_a_similar_name(self):
        server = self.postgres()
        shop = Shop(self, server.uri)
        for dropped, kept in (("coupons", "coupons:2"), ("coupons:2", "coupons")):
            shop.restart([dropped, kept])
            for number in range(8):
                shop.ask(f"add {dropped} {number} text")
                shop.ask(f"add {kept} {number} text")
            shop.stop()

            self.assertIn("Deleted 8 entities", server.script(dropped, "confirm=yes"))

            records = {f"casty.claims/bank/{kept}", f"casty.wake/bank/{kept}:2", f"{kept}/0"}
            self.assertLessEqual(records, server.names())
            self.assertNotIn(f"casty.wake/bank/{dropped}:2", server.names())

    def test_the_script_keeps_the_entities_of_a_renamed_type(self):
        server = self.postgres()
        shop = Shop(self, server.uri).start().fill()
        shop.stop()
        # The claims in a journal of 0.5 have no snapshots, and so no recorded prefixes.
        server.rows(
            """DELETE FROM casty.snapshots USING casty.entities
                 WHERE id = entity AND name LIKE 'casty.claims/%'"""
        )
        shop.restart(["vouchers"])
        self.assertEqual(shop.texts("vouchers"), [SECRET] * 8)

        self.assertIn("bank/vouchers", server.script("coupons", "confirm=yes", status=3))
        server.script("coupons", "keep_entities=yes", "confirm=yes")
        shop.casty("cluster", "drop", "coupons", "--yes")

        shop.restart(["vouchers"])
        self.assertEqual(shop.texts("vouchers"), [SECRET] * 8)
        shop.stop()
        counted = server.script("vouchers")
        self.assertIn('Found 8 entities with the prefix "coupons/"', counted)
        self.assertIn("no name_prefix is recorded for bank/orders", counted)

    def test_a_projection_begins_again_after_a_failover_that_loses_events(self):
        server = self.postgres()
        shop = Shop(self, server.uri)
        shop.restart(["orders"])
        shop.ask("add orders 0 kept")
        server.await_offset()
        backup = server.data + ".backup"
        server.run("pg_basebackup", "-D", backup, "-d", server.conninfo, "-N", "-c", "fast")
        for number in range(1, 100):
            shop.ask(f"add orders {number} lost")
        server.await_offset()
        self.assertEqual(shop.count("resets"), 1)

        server.halt()
        shutil.rmtree(server.data)
        os.rename(backup, server.data)
        log = shop.folders[0] / "log"
        wait_until("the outage is noticed", lambda: "a projection has failed" in log.read_text())
        server.start()

        wait_until("the projection begins again", lambda: shop.count("resets") == 2)


class WithLastRelease(RetirementTest):
    earlier = None

    def test_a_projection_continues_after_a_rollback_and_after_an_edited_event(self):
        server = self.postgres()
        shop = Shop(self, server.uri)

        def restart_and_project(program):
            shop.restart(["orders"], program)
            shop.ask("add orders 0 text")
            wait_until("the event is projected", lambda: shop.count("projected"))
            return shop.count("resets")

        programs = (self.program, self.earlier, self.program)
        self.assertEqual([restart_and_project(each) for each in programs], [1, 0, 0])
        server.rows(
            """INSERT INTO casty.entities(id, name, last) VALUES(0, 'other', 1);
               INSERT INTO casty.events(entity, sequence, type, bytes)
                 SELECT 0, 1, min(id), 'before' FROM casty.types"""
        )
        server.await_offset()
        shop.kill()
        server.rows("UPDATE casty.events SET bytes = 'after' WHERE entity = 0")

        self.assertEqual(restart_and_project(self.program), 0)

    def drop_in_mixed_cluster(self, dropping, other):
        """The first node runs the drop, and the other program then finds the types empty."""
        shop = Shop(self, nodes=3).start(other).fill()
        shop.stop()
        shop.arguments = ["orders"]
        shop.start_node(0, dropping)
        shop.start(other, [1, 2]).await_dormancy()

        shop.drop()

        shop.restart(["orders"], other)
        shop.casty("cluster", "export", "next")
        self.check_empty_return(shop, other)
        shop.kill()
        self.check_restore("next")

    def test_a_current_node_drops_a_type_from_the_files_of_the_release(self):
        self.drop_in_mixed_cluster(self.program, self.earlier)

    def test_a_node_of_the_release_drops_a_type_from_current_files(self):
        self.drop_in_mixed_cluster(self.earlier, self.program)

    def test_a_dormant_type_keeps_its_data_in_an_update_and_a_rollback(self):
        shop = Shop(self).start(self.earlier).fill()

        for dormant_in, hosted_by in ((self.earlier, self.program), (self.program, self.earlier)):
            shop.restart(["orders"], dormant_in)
            shop.await_dormancy()
            shop.restart(["orders"], hosted_by)
            shop.await_dormancy()
            shop.restart(["orders", *RETIRED], hosted_by)

            self.assertEqual(shop.texts("coupons"), [SECRET] * 8)
            wait_until("the remembered tills start", lambda: shop.count("tills") == 8)

    def test_the_script_refuses_a_type_that_the_release_runs_and_deletes_it_later(self):
        server = self.postgres()
        shop = Shop(self, server.uri).start(self.earlier).fill()
        self.assertIn("in use", server.script("coupons", "confirm=yes", status=3))
        shop.restart(["orders"])
        shop.await_dormancy()

        self.assertIn("Deleted 8 entities", server.script("coupons", "confirm=yes"))
        server.script("tills", "confirm=yes")
        shop.drop()

        self.check_empty_return(shop, self.earlier)


def main():
    tool, program, RetirementTest.postgres_programs, *build_tools = sys.argv[1:]
    RetirementTest.tool, RetirementTest.program = os.path.abspath(tool), os.path.abspath(program)
    if build_tools:
        with Release(last_release(), build_tools[1:], build_tools[:1]) as release:
            libraries = ["casty-observe", *CLUSTER]
            WithLastRelease.earlier = release.program(["retiring_node.cpp"], libraries)
    tests = WithLastRelease if build_tools else Retirement
    unittest.main(argv=sys.argv[:1], defaultTest=tests.__name__, verbosity=2)


if __name__ == "__main__":
    main()
