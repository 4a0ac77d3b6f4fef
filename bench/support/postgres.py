"""A private PostgreSQL server with its default settings, for the journal of a cluster."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator


def postgres_programs(build: pathlib.Path) -> pathlib.Path | None:
    """The folder of the server's programs. None without them, or if the build lacks libpq."""
    found = shutil.which("pg_ctl") or max(
        pathlib.Path("/usr/lib/postgresql").glob("*/bin/pg_ctl"), default=None)
    if found is None or not (build / "src/journal_sql.hpp").exists():
        return None
    return pathlib.Path(found).resolve().parent


@contextlib.contextmanager
def postgres_server(build: pathlib.Path, scratch: pathlib.Path) -> Iterator[str]:
    """Yields the connection string."""
    programs = postgres_programs(build)
    user = "postgres" if os.getuid() == 0 else None  # PostgreSQL does not run as root
    with tempfile.TemporaryDirectory(prefix="casty-bench-", dir=scratch.resolve()) as folder:

        def run(program: str, *arguments: str) -> None:
            done = subprocess.run([f"{programs}/{program}", "-D", f"{folder}/data", *arguments],
                                  user=user, cwd="/", capture_output=True, text=True, check=False)
            if done.returncode != 0:
                raise RuntimeError(f"{program}: {done.stderr}")

        if user:
            shutil.chown(folder, user)
        run("initdb", "-U", "casty", "-A", "trust", "-E", "UTF8")
        run("pg_ctl", "-w", "-l", f"{folder}/log", "-o",
            f"-c listen_addresses= -c unix_socket_directories={folder}", "start")
        try:
            yield f"host={folder} user=casty dbname=postgres"
        finally:
            run("pg_ctl", "-w", "-m", "immediate", "stop")
