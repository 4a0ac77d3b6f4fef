"""Private PostgreSQL servers with their default settings: a journal of casty, or its rival."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any, NamedTuple

from support.servers import HOST, free_addresses, port_of
from support.stores import UNLIMITED, Load, Store

TABLES = """CREATE TABLE accounts(id int PRIMARY KEY, balance bigint);
CREATE TABLE deposits(id int, sequence bigint, request bigint UNIQUE, note text,
                      PRIMARY KEY(id, sequence));
INSERT INTO accounts SELECT generate_series(1, {keys}), 0; ANALYZE"""
# The unique request makes a repeated deposit count once.
DEPOSIT = """\\set id random(1, {load.keys})
\\set request random(1, 4000000000000000000)
WITH account AS (UPDATE accounts SET balance = balance + 1 WHERE id = :id RETURNING id, balance)
INSERT INTO deposits SELECT id, balance, :request, repeat('x', {load.padding}) FROM account
RETURNING sequence;
"""
# Each run of pgbench opens new connections, while those of casty stay open. Their server processes
# first fill their caches and map the shared buffers, so the start of a run does not count.
WARM_UP_SECONDS = 2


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


class Reply(NamedTuple):
    """A line of pgbench's log, in nanoseconds."""

    latency: int
    arrival: int

    @staticmethod
    def of(line: str) -> "Reply":
        _client, _number, latency_us, _script, seconds, microseconds = line.split()[:6]
        return Reply(int(latency_us) * 1000, int(seconds) * 10**9 + int(microseconds) * 1000)


class PlainSql(Store):
    """A deposit is one prepared statement of pgbench, with a connection for each one in flight."""

    def __init__(self, server: Server, keys: int) -> None:
        self.server = server
        server.query(TABLES.format(keys=keys))

    def send(self, *plan: Any) -> dict[str, Any]:
        load, folder = Load(*plan), self.server.folder
        (folder / "deposit.sql").write_text(DEPOSIT.format(load=load))
        # pgbench takes only whole seconds.
        is_timed = load.count == UNLIMITED and load.seconds >= 1
        seconds = round(load.seconds)
        length = ("-T", WARM_UP_SECONDS + seconds) if is_timed else ("-t", 20)
        self.server.run(
            "pgbench", "-n", "-M", "prepared", "-f", "deposit.sql", "-c", load.in_flight, *length,
            *(("-R", load.rate) if load.rate else ()), "-l", self.server.uri)
        [log] = folder.glob("pgbench_log*")
        replies = [Reply.of(line) for line in log.read_text().splitlines()]
        log.unlink()
        start = min(each.arrival - each.latency for each in replies)
        end = max(each.arrival for each in replies)
        if is_timed:
            start = max(start, end - seconds * 10**9)
        times = sorted(each.latency for each in replies if each.arrival >= start)
        # The check of the sum needs all deposits, so they get the rate of the measured ones.
        return {"acknowledged": len(replies), "failed": 0,
                "elapsed": (end - start) * len(replies) / len(times),
                "p50": times[(len(times) - 1) // 2], "p99": times[(len(times) - 1) * 99 // 100]}

    def stored(self, load: Load) -> int:
        return int(self.server.query("SELECT sum(balance) FROM accounts"))
