#!/usr/bin/env python3
"""An earlier release reads, replicates, checks, compacts and extends data that has commit times.
Release 0.5 writes events without times, and later releases with them.

usage: commit_times.py COMMIT CASTY MOVING_NODE FOLDER_OF_POSTGRES MESON COMPILER...
"""

import contextlib
import datetime
import itertools
import json
import os
import sqlite3
import sys
import time
import unittest

from moving_service import ACCOUNTS, Model, Service, ServiceTest, wait_until
from release_build import CLUSTER, HERE, Release, run

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402


def seconds_of(event):
    text = event.get("time")
    return text and int(datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%S%z").timestamp())


class CommitTimes(ServiceTest):
    """Times are compared as dictionaries, whose keys are an entity and a sequence number."""

    older = older_tool = older_has_times = postgres_programs = None
    archive_numbers = itertools.count()

    def setUp(self):
        self.model = Model(self)
        self.began = int(time.time())

    def postgres(self):
        server = PostgresServer(self.postgres_programs)
        self.addCleanup(server.stop)
        return server.conninfo

    def deposit(self, service, note, accounts=ACCOUNTS):
        for account in accounts:
            self.model.notes[account].append(note)
            service.ask(f"deposit {account} {note}")

    def export(self, service):
        self.archive = self.folder / f"archive-{next(self.archive_numbers)}"
        service.casty("cluster", "export", self.archive)
        with contextlib.closing(sqlite3.connect(self.archive)) as file:
            rows = file.execute(
                "SELECT name, sequence, committed_at FROM events JOIN entities ON id = entity"
            )
            times = {(name.partition("/")[2], number): at for name, number, at in rows}
        return {key: at for key, at in times.items() if key[0].startswith("accounts/")}

    def times_in(self, file):
        lines = self.casty("journal", "tail", "-n", "1000", "--json", "--file", file).stdout
        return {(each["entity"], each["sequence"]): seconds_of(each)
                for each in map(json.loads, lines.splitlines())}

    def check_with_older_tool(self, *files):
        for each in files:
            run([self.older_tool, "journal", "check", "--file", each], env={})

    def check_added(self, before, after, have_times):
        kept = before.keys() & after.keys()
        self.assertEqual({key: after[key] for key in kept}, {key: before[key] for key in kept})
        self.assertEqual(bool(kept), bool(before))
        added = [at for key, at in after.items() if key not in before]
        self.assertEqual({at is not None for at in added}, {have_times})
        self.assertTrue(all(self.began <= at <= time.time() for at in added if at is not None))

    def check_views(self, service, times):
        """Each node shows all events. A time is missing only if one of two nodes has 0.5."""
        shown_times = set()
        for address, account in itertools.product(service.addresses, ACCOUNTS):
            name, options = f"accounts/{account}", ("--json", "--node", address)
            history = self.casty("journal", "events", name, *options).stdout.splitlines()
            events = [json.loads(each) for each in history]
            self.assertEqual([each["sequence"] for each in events],
                             sorted(number for entity, number in times if entity == name))
            shown = json.loads(self.casty("entity", "accounts", account, "--show", *options).stdout)
            for each in events + shown["events"]:
                if self.older_has_times or seconds_of(each) is not None:
                    self.assertEqual(seconds_of(each), times[name, each["sequence"]])
            shown_times.update(map(seconds_of, shown["events"]))
        self.assertTrue(any(shown_times))

    def check_import(self, storage, times):
        target = Service(self, storage, shards=3, awaits_import=True).start()
        target.casty("cluster", "import", self.archive)
        self.assertEqual(self.export(target), times)
        target.kill()

    def update_and_roll_back(self, service):
        """Returns the times after the update, and after further writes of the release."""
        self.deposit(service.start(self.older), "older")
        service.stop()
        old = self.export(service.start())
        self.check_added({}, old, have_times=self.older_has_times)
        self.deposit(service, "current")
        timed = self.export(service)
        self.check_added(old, timed, have_times=True)
        service.kill()

        self.model.check(service.start(self.older))
        self.deposit(service, "rolled-back")
        service.stop()
        return timed, self.export(service.start())

    def test_a_plain_file(self):
        service = Service(self, "pinned")
        timed, extended = self.update_and_roll_back(service)
        self.check_added(timed, extended, have_times=self.older_has_times)
        service.ask("remember one")  # the import of a plain file requires data of each type
        service.stop()

        self.check_with_older_tool(self.archive, *service.files)
        older = Service(self, "replicated", awaits_import=True).start(self.older)
        older.casty("cluster", "import", self.archive)
        self.model.check(older)
        self.archive = service.files[0]
        self.check_import(self.postgres(), extended)

    def test_postgresql(self):
        service = Service(self, self.postgres())
        timed, extended = self.update_and_roll_back(service)
        self.check_added(timed, extended, have_times=True)  # by the default of the column

        for storage in ("replicated", self.postgres(), "pinned"):
            self.check_import(storage, extended)

    def test_replicated_files(self):
        service = Service(self, "replicated", nodes=3, shards=6).start()
        self.deposit(service, "first")
        second = int(time.time())
        wait_until("the next second has begun", lambda: int(time.time()) > second)
        self.deposit(service, "second")
        timed = self.export(service)
        self.check_added({}, timed, have_times=True)

        service.replace(2, self.older)
        self.check_views(service, timed)
        self.deposit(service, "mixed", ACCOUNTS[::2])
        service.replace(1, self.older)
        service.replace(0, self.older)
        for number in range(20):  # snapshots and deletions, for which the release rewrites chunks
            self.deposit(service, f"older-{number}", ACCOUNTS[::3])
        wait_until("the cluster is whole", service.is_whole)
        service.processes[2].stdin.close()
        service.processes[2].wait(60)
        for each in service.folders[2].glob("bank.db*"):  # so it sends and stores a whole copy
            each.unlink()
        service.start(self.older, [2])
        wait_until("the new file has all copies", service.is_whole)
        self.model.check(service)
        service.stop()

        self.check_with_older_tool(*service.files)
        copies = [self.times_in(each) for each in service.files]
        final = self.export(service.start())
        for each in copies:
            self.assertEqual({key: each.get(key, "missing") for key in final}, final)
        kept = {key: at for key, at in timed.items() if key in final}
        self.assertTrue(0 < len(kept) < len(timed))
        self.assertEqual({key: final[key] for key in kept}, kept)
        self.assertEqual(None not in final.values(), self.older_has_times)


def main():
    commit, tool, program, CommitTimes.postgres_programs, meson, *compiler = sys.argv[1:]
    CommitTimes.tool, CommitTimes.program = os.path.abspath(tool), os.path.abspath(program)
    with Release(commit, compiler, [meson]) as release:
        libraries = ["casty-ddata", "casty-observe", *CLUSTER]
        CommitTimes.older = release.program(["moving_node.cpp", "bank.cpp"], libraries)
        CommitTimes.older_tool = release.casty()
        CommitTimes.older_has_times = release.has_chronicles
    unittest.main(argv=sys.argv[:1], verbosity=2)


if __name__ == "__main__":
    main()
