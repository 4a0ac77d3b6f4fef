#!/usr/bin/env python3
"""Writes files with the code of a release, into the folder of that release. See README.md.

usage: record.py COMMIT FOLDER_OF_POSTGRES_PROGRAMS PART...

The parts are journal, values, node, protocol and ledger. Existing files are never replaced.
"""

import contextlib
import os
import pathlib
import shlex
import shutil
import sqlite3
import sys
import tempfile

from release_build import CLUSTER, CORE, HERE, Release, run

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402


def write_postgres(command, programs, dump):
    """Runs a command with the connection string of an empty server, and dumps the journal."""
    server = PostgresServer(programs)
    try:
        run([*command, server.conninfo])
        text = run([server.programs / "pg_dump", "--inserts", "--no-owner", server.conninfo])
    finally:
        server.stop()
    # Lines with a backslash are commands of psql, and the tests send the text to the server.
    lines = [each for each in text.splitlines() if each and not each.startswith(("--", "\\"))]
    dump.write_text("\n".join(lines) + "\n")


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


def protocol(release, programs, folder):
    writer = release.program(["write_protocol.cpp", "protocol_samples.cpp"], CLUSTER)
    (folder / "node_protocol_4.txt").write_text(run([writer]))
    shutil.copy(release.source / "tests/remote/golden/two_nodes.txt", folder)


def ledger(release, programs, folder):
    release.compile("examples/ledger/ledger:executable")
    program = release.build / "examples/ledger/ledger"
    files = folder / "ledger"
    files.mkdir()
    size = ["--transactions", "60", "--accounts", "6", "--seed", "1"]
    run([program, "generate", *size, "day.csv"], cwd=files)
    run([program, "run", "day.csv", "--balances", "balances.csv"], cwd=files)


def main():
    parts = {each.__name__: each for each in (journal, values, node, protocol, ledger)}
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
