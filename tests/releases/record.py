#!/usr/bin/env python3
"""Writes files with the code of a release, into the folder of that release. See README.md.

usage: record.py COMMIT FOLDER_OF_POSTGRES_PROGRAMS PART...

The parts are journal, values, node, clusters, erasure, protocol, reference, signatures,
schema_lock, ledger and ledger_nodes. Existing files are never replaced.
"""

import contextlib
import os
import pathlib
import shlex
import shutil
import sqlite3
import sys
import tempfile

import stored_clusters
import stored_erasure
from mixed_cluster import Cluster, Version
from release_build import CLUSTER, CORE, HERE, Release, run
from signatures import signatures_in
from stored_files import dump_postgres, pack

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402


def write_postgres(command, programs, dump):
    """Runs a command with the connection string of an empty server, and dumps the journal."""
    server = PostgresServer(programs)
    try:
        run([*command, server.conninfo])
        dump_postgres(server, dump)
    finally:
        server.stop()


def journal(release, programs, folder):
    writer = release.program(["write_journal.cpp", "bank.cpp"], CORE)
    run([writer, folder / "journal.sqlite"])
    write_postgres([writer], programs, folder / "journal.sql")


def values(release, programs, folder):
    run([release.program(["write_values.cpp"], CORE), folder / "values.sqlite"])


def node(release, programs, folder):
    writer = release.program(["write_node.cpp", "bank.cpp"], CLUSTER)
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
        setup = setup._replace(
            has_features=release.has_features, has_hosted=release.has_hosted,
            has_chronicles=release.has_chronicles,
        )
        with Cluster(setup, casty, programs) as cluster:
            stored_clusters.record(cluster, version, folder / str(setup))


def erasure(release, programs, folder):
    stored_erasure.record(release.casty(), release.erasing_node(), folder / "erasure.tar.xz")


def protocol(release, programs, folder):
    samples = ["protocol_samples.cpp", *(f"protocol_{each}_samples.cpp" for each in (5, 6, 7))]
    writer = release.program(["write_protocol.cpp", *samples], CLUSTER)
    (folder / "node_protocol_7.txt").write_text(run([writer]))


def reference(release, programs, folder):
    shutil.copy(release.source / "docs/reference.toml", folder)


def signatures(release, programs, folder):
    lines = signatures_in(release.source / "include")
    (folder / "signatures.txt").write_text("\n".join(lines) + "\n")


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


def main():
    writers = (
        journal, values, node, clusters, erasure, protocol, reference, signatures, schema_lock,
        ledger, ledger_nodes,
    )
    parts = {each.__name__: each for each in writers}
    if len(sys.argv) < 4 or not set(sys.argv[3:]) <= set(parts):
        sys.exit(__doc__)
    commit, programs, *chosen = sys.argv[1:]
    compiler = shlex.split(os.environ.get("CXX", "c++"))
    with Release(commit, compiler) as release, tempfile.TemporaryDirectory() as temporary:
        for name in chosen:
            parts[name](release, programs, pathlib.Path(temporary))
        for each in pathlib.Path(temporary).iterdir():
            if (HERE / commit / each.name).exists():
                sys.exit(f"{commit}/{each.name} exists, and the files of a release never change")
        (HERE / commit).mkdir(exist_ok=True)
        for each in list(pathlib.Path(temporary).iterdir()):
            shutil.move(each, HERE / commit)


if __name__ == "__main__":
    main()
