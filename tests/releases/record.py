#!/usr/bin/env python3
"""Writes files with the code of a release, into the folder of that release. See README.md.

usage: record.py COMMIT FOLDER_OF_POSTGRES_PROGRAMS PART...

The parts are journal, values, node, clusters, services, erasure, pinned, protocol, reference,
schema_lock, ledger, ledger_nodes and ledger_postgres. A part with the prefix `edition/` is written
by a program with the edition, into that subfolder. Existing files are never replaced.
"""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import sqlite3
import sys
import tempfile
import unittest

import storage_moves
import stored_clusters
import stored_erasure
import stored_services
from interrupted_erasure import ErasureTest
from mixed_cluster import Cluster, Version
from moving_service import ServiceTest
from release_build import CLUSTER, CORE, DDATA, HERE, Release, run
from stored_files import dump_postgres, pack

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402

EDITION = 2027


def flags_for(folder):
    return [f"-DCASTY_EDITION={EDITION}"] if folder.name == "edition" else []


def keys_for(folder):
    return {"system.edition": EDITION} if folder.name == "edition" else {}


def in_test(base, release, node, write):
    """Calls `write` with a test of the class `base`, which runs the programs of the release."""
    class Recording(base):
        tool, program = release.casty(), node

        def runTest(self):
            write(self)

    if not unittest.TextTestRunner().run(Recording()).wasSuccessful():
        sys.exit("the part is not recorded")


def write_postgres(command, programs, dump):
    """Runs a command with the connection string of an empty server, and dumps the journal."""
    server = PostgresServer(programs)
    try:
        run([*command, server.conninfo])
        dump_postgres(server, dump)
    finally:
        server.stop()


def journal(release, programs, folder):
    writer = release.program(["write_journal.cpp", "bank.cpp"], CORE, flags_for(folder))
    run([writer, folder / "journal.sqlite"])
    write_postgres([writer], programs, folder / "journal.sql")


def values(release, programs, folder):
    run([release.program(["write_values.cpp"], CORE), folder / "values.sqlite"])


def node(release, programs, folder):
    writer = release.program(["write_node.cpp", "bank.cpp"], CLUSTER, flags_for(folder))
    pinned, moving = folder / "sqlite_node", folder / "postgres_node"
    pinned.mkdir()
    run([writer, pinned / "data_dir", pinned / "node.sqlite"])
    write_postgres([writer, moving / "data_dir"], programs, moving / "node.sql")
    # Free pages remain from the deleted events of the entity list.
    with contextlib.closing(sqlite3.connect(pinned / "node.sqlite")) as database:
        database.execute("VACUUM")


def clusters(release, programs, folder):
    version, casty = Version.of(release), release.casty()
    for setup in stored_clusters.SETUPS:
        with Cluster(setup, casty, programs) as cluster:
            cluster.keys |= keys_for(folder)
            stored_clusters.record(cluster, version, folder / str(setup))


def services(release, programs, folder):
    def write(test):
        test.postgres_programs = programs
        stored_services.record(test, keys_for(folder), folder)

    program = release.program(["meter_node.cpp"], DDATA)
    in_test(stored_services.MeterTest, release, program, write)


def erasure(release, programs, folder):
    in_test(ErasureTest, release, release.erasing_node(),
            lambda test: stored_erasure.record(test, keys_for(folder), folder / "erasure.tar.xz"))


def pinned(release, programs, folder):
    program = release.program(["moving_node.cpp", "bank.cpp"], DDATA)
    in_test(ServiceTest, release, program,
            lambda test: storage_moves.record(test, folder / "pinned.tar.xz"))


def protocol(release, programs, folder):
    samples = [each.name for each in sorted(HERE.glob("*_samples.cpp"))]
    writer = release.program(["write_protocol.cpp", *samples], CLUSTER)
    header = (release.source / "src/net/peer/handshake.hpp").read_text()
    version = re.search(r"version_max = (\d+)", header)[1]
    (folder / f"node_protocol_{version}.txt").write_text(run([writer]))


def reference(release, programs, folder):
    shutil.copy(release.source / "docs/reference.toml", folder)


def schema_lock(release, programs, folder):
    run([release.program(["write_lock.cpp"], CLUSTER), "--write", folder / "schema.lock"])


def settle(release, files, *options):
    release.compile("examples/ledger/ledger:executable")
    program = release.build / "examples/ledger/ledger"
    files.mkdir()
    size = ["--transactions", "60", "--accounts", "6", "--seed", "1"]
    run([program, "generate", *size, "day.csv"], cwd=files)
    run([program, "run", "day.csv", "--balances", "balances.csv", *options], cwd=files)


def ledger(release, programs, folder):
    settle(release, folder / "ledger")


def ledger_nodes(release, programs, folder):
    files = folder / "ledger_nodes"
    settle(release, files, "--nodes", "3")
    pack(files, "*", folder / "ledger_nodes.tar.xz")
    shutil.rmtree(files)


def ledger_postgres(release, programs, folder):
    files = folder / "ledger_postgres"
    server = PostgresServer(programs)
    try:
        settle(release, files, "--journal", f"postgres:{server.conninfo}")
        dump_postgres(server, files / "ledger.sql")
    finally:
        server.stop()


def record(release, programs, write, folder):
    with tempfile.TemporaryDirectory() as temporary:
        written = pathlib.Path(temporary, folder.name)
        written.mkdir()
        write(release, programs, written)
        files = list(written.iterdir())
        for each in files:
            if (folder / each.name).exists():
                sys.exit(f"{folder / each.name} exists, and the files of a release never change")
        folder.mkdir(parents=True, exist_ok=True)
        for each in files:
            shutil.move(each, folder)


def main():
    with_edition = (journal, node, clusters, services, erasure)
    others = (values, pinned, protocol, reference, schema_lock, ledger, ledger_nodes,
              ledger_postgres)
    parts = {each.__name__: each for each in with_edition + others}
    parts |= {f"edition/{each.__name__}": each for each in with_edition}
    if len(sys.argv) < 4 or not set(sys.argv[3:]) <= set(parts):
        sys.exit(__doc__)
    commit, programs, *chosen = sys.argv[1:]
    with Release(commit, shlex.split(os.environ.get("CXX", "c++"))) as release:
        for name in chosen:
            record(release, programs, parts[name], (HERE / commit / name).parent)


if __name__ == "__main__":
    main()
