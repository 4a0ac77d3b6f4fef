#!/usr/bin/env python3
"""Follows each procedure of docs/backups.md, on each storage and engine of the agreed log.

usage: backup_procedures.py CASTY MOVING_NODE FOLDER_OF_POSTGRES [ARGUMENTS OF UNITTEST]
"""

import base64
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest
import urllib.request

from moving_service import TIMEOUT, Model, Service, ServiceTest, wait_until

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "support"))
from etcd_cluster import EtcdCluster  # noqa: E402
from postgres_server import PostgresServer  # noqa: E402

MANUAL = (HERE.parents[1] / "docs" / "backups.md").read_text()


def documented(pattern):
    return re.search(pattern, MANUAL)[1]


class Raft(ServiceTest):
    """The other engines inherit the tests."""

    postgres_programs = None
    log = None

    def postgres(self):
        server = PostgresServer(self.postgres_programs)
        self.addCleanup(server.stop)
        return server

    def sql(self, server, *arguments):
        options = ["-v", "ON_ERROR_STOP=1", "-c", "SET client_min_messages = error"]
        subprocess.check_output(server.client(*options, *arguments), timeout=TIMEOUT)

    def forget_cluster(self, service):
        for each in service.folders:
            shutil.rmtree(each / "data_dir")

    def filled(self, storage, nodes=3):
        service = Service(self, storage, nodes, data=("stored",), log=self.log).start()
        model = Model(self)
        model.write(service, "first")
        return service, model

    def check_restored(self, service, model):
        model.check(service)
        model.write(service, "second")

    def export_and_restore(self, storage, empty_journals):
        service, model = self.filled(storage)
        service.casty("cluster", "export", "bank.archive")
        self.casty("journal", "check", "--file", "bank.archive")
        service.ask("deposit 0 later")

        service.stop()
        empty_journals(service)
        self.forget_cluster(service)
        for each in service.folders:
            with open(each / "casty.toml", "a") as settings:
                print("cluster.awaits_import = true", file=settings)
        service.start().casty("cluster", "import", "bank.archive")

        self.check_restored(service, model)

    def delete_files(self, service):
        for each in service.folders:
            for file in each.glob("bank.db*"):
                file.unlink()

    def put_backups_in_place(self, service):
        service.kill()
        for folder, file in zip(service.folders, service.files):
            pathlib.Path(f"{file}-wal").unlink()
            (folder / "backup").replace(file)
        self.forget_cluster(service)
        service.start()

    def test_an_archive_restores_pinned_files(self):
        self.export_and_restore("pinned", self.delete_files)

    def test_an_archive_restores_replicated_files(self):
        self.export_and_restore("replicated", self.delete_files)

    def test_an_archive_restores_a_database(self):
        server = self.postgres()
        self.export_and_restore(
            server.conninfo, lambda _: self.sql(server, "-c", "DROP SCHEMA casty CASCADE")
        )

    def test_the_backup_of_a_sqlite_journal_restores_it(self):
        service, model = self.filled("pinned", nodes=1)
        service.ask("copy backup")
        service.ask("deposit 0 later")

        self.put_backups_in_place(service)

        self.recover(service)
        self.check_restored(service, model)

    def test_the_file_of_each_node_restores_the_cluster(self):
        service, model = self.filled("replicated")
        for address, folder in zip(service.addresses, service.folders):
            self.casty("cluster", "backup", "accounts", folder / "backup", "--node", address)
        service.ask("deposit 0 later")

        self.put_backups_in_place(service)

        self.recover(service)
        self.check_restored(service, model)

    def recover(self, service):
        def has_recovered():
            types = [each for each in service.json("status")["shards"] if each["copies"]]
            waiting = [each["type"] for each in types if each["copies"]["waiting"]]
            for each in waiting:
                service.casty("cluster", "recover", each, "--yes", status=None)
            return not waiting and not service.reply("stored try").startswith("failed:")

        wait_until("no shard waits", has_recovered)

    def test_a_dump_restores_a_database(self):
        server = self.postgres()
        service, model = self.filled(server.conninfo)
        dump = self.folder / "dump.sql"
        command = [server.programs / "pg_dump", documented(r"pg_dump (\S+)"), server.conninfo]
        dump.write_bytes(subprocess.check_output(command, timeout=TIMEOUT))
        service.ask("deposit 0 later")

        service.stop()
        self.sql(server, "-c", "DROP SCHEMA casty CASCADE", "-f", dump)
        self.forget_cluster(service)

        self.check_restored(service.start(), model)


class Postgres(Raft):
    def setUp(self):
        self.store = self.postgres()
        self.log = {"engine": "postgres", "conninfo": self.store.conninfo}

    def forget_cluster(self, service):
        self.sql(self.store, "-c", documented(r'psql -c "(.*)"'))

    def test_an_import_names_the_lists_that_were_not_deleted(self):
        service, _ = self.filled("replicated", nodes=1)
        service.casty("cluster", "export", "bank.archive")
        service.stop()
        self.sql(self.store, "-c", "DELETE FROM casty_cluster.heads WHERE name = 'bank'")
        target = Service(self, "replicated", data=("stored",), awaits_import=True, log=self.log)

        refused = target.start().casty("cluster", "import", "bank.archive", status=1)

        self.assertIn("delete the log store's lists", refused.stderr)


class Etcd(Raft):
    def setUp(self):
        process = os.getpid()
        self.store = EtcdCluster(f"127.198.{process // 250 % 250}.{process % 250 + 1}", 1)
        self.addCleanup(self.store.stop)
        self.log = {"engine": "etcd", "endpoints": [self.store.leader()]}

    def forget_cluster(self, service):
        """The effect of `etcdctl del --prefix`, whose program may be missing."""
        prefix = documented(r"etcdctl del --prefix (\S+)").encode()
        keys = {"key": prefix, "range_end": prefix[:-1] + bytes([prefix[-1] + 1])}
        body = json.dumps({name: base64.b64encode(key).decode() for name, key in keys.items()})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        opener.open(self.store.leader() + "/v3/kv/deleterange", body.encode(), TIMEOUT).close()


if __name__ == "__main__":
    Raft.tool, Raft.program = map(os.path.abspath, sys.argv[1:3])
    Raft.postgres_programs = sys.argv[3]
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]], verbosity=2)
