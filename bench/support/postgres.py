"""Private PostgreSQL servers with their default settings: a journal of casty, or its rival."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

from support.servers import HOST, Servers, free_addresses, port_of
from support.stores import Load, Store

TABLES = """CREATE TABLE accounts(id int PRIMARY KEY, balance bigint);
CREATE TABLE deposits(id int, sequence bigint, request bigint UNIQUE, note text,
                      PRIMARY KEY(id, sequence));
INSERT INTO accounts SELECT generate_series(0, {keys} - 1), 0; ANALYZE"""


def postgres_programs(build: pathlib.Path) -> pathlib.Path | None:
    """The folder of the server's programs. None without them, or if the build lacks libpq."""
    found = shutil.which("pg_ctl") or max(
        pathlib.Path("/usr/lib/postgresql").glob("*/bin/pg_ctl"), default=None)
    if found is None or not (build / "src/journal_sql.hpp").exists():
        return None
    return pathlib.Path(found).resolve().parent


class Server:
    """A primary on the loopback interface. A commit also waits for one of its standbys."""

    def __init__(self, programs: pathlib.Path | None, folder: pathlib.Path) -> None:
        self.programs, self.folder = programs, folder
        self.user = "postgres" if os.getuid() == 0 else None  # PostgreSQL does not run as root
        self.started: list[str] = []
        self.uri = ""

    def run(self, program: str, *arguments: object) -> str:
        done = subprocess.run([f"{self.programs}/{program}", *map(str, arguments)], user=self.user,
                              cwd=self.folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"{program}: {done.stderr}")
        return done.stdout

    def query(self, sql: str) -> str:
        return self.run("psql", "-X", "-At", "-d", self.uri, "-c", sql).strip()

    def serve(self, name: str) -> str:
        [address] = free_addresses(1)
        self.started.append(name)  # also if a signal interrupts the wait for it
        self.run("pg_ctl", "-D", name, "-w", "-l", f"{name}.log", "-o",
                 f"-p {port_of(address)} -c listen_addresses={HOST} -c unix_socket_directories=",
                 "start")
        return f"postgresql://casty@{address}/postgres"

    def start(self, standbys: int) -> None:
        if self.user:
            shutil.chown(self.folder, self.user)
        self.run("initdb", "-D", "primary", "-N", "-U", "casty", "-A", "trust", "-E", "UTF8")
        self.uri = self.serve("primary")
        for name in (f"standby{number}" for number in range(standbys)):
            self.run("pg_basebackup", "-d", self.uri, "-D", name, "-R", "-N", "-c", "fast",
                     "-C", "-S", name)
            self.serve(name)
        if standbys:
            self.query("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'")
            self.query("SELECT pg_reload_conf()")
        os.sync()

    def stop(self) -> None:
        for name in self.started:
            if (self.folder / name / "postmaster.pid").exists():
                self.run("pg_ctl", "-D", name, "-w", "-m", "immediate", "stop")


@contextlib.contextmanager
def postgres_server(build: pathlib.Path, scratch: pathlib.Path,
                    standbys: int = 0) -> Iterator[Server]:
    with tempfile.TemporaryDirectory(prefix="casty-bench-", dir=scratch.resolve()) as folder:
        server = Server(postgres_programs(build), pathlib.Path(folder))
        try:
            server.start(standbys)
            yield server
        finally:
            server.stop()


class PlainSql(Store):
    """The tables for the deposits of bench/replication/postgres_client.hpp, and that client."""

    def __init__(self, servers: Servers, build: pathlib.Path, server: Server, keys: int) -> None:
        self.server = server
        server.query(TABLES.format(keys=keys))
        self.client = servers.start("client", build.resolve() / "bench/bench_store_client",
                                    "postgres")

    def send(self, *plan: object) -> dict[str, Any]:
        return self.client.ask("load", self.server.uri, *plan)

    def stored(self, load: Load) -> int:
        return int(self.server.query("SELECT sum(balance) FROM accounts"))
