#!/usr/bin/env python3
"""Starts a private PostgreSQL server, and runs a command with it.

usage: postgres_server.py FOLDER_OF_ITS_PROGRAMS COMMAND...

The last argument of the command is the connection string, as a URI.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

TIMEOUT = 120  # seconds


class PostgresServer:
    """A private server, with its socket and data in a temporary folder."""

    def __init__(self, programs, primary=None):
        """With a primary, the server is its standby."""
        # The folder may contain links to only some of the programs.
        self.programs = (pathlib.Path(programs) / "pg_ctl").resolve().parent
        self.folder = tempfile.TemporaryDirectory()
        self.conninfo = f"host={self.folder.name} user=casty dbname=postgres"
        # PostgreSQL does not run as root.
        self.user = "postgres" if os.getuid() == 0 else None
        if self.user:
            shutil.chown(self.folder.name, self.user)
        self.data = self.folder.name + "/data"
        if primary:
            self.run("pg_basebackup", "-D", self.data, "-d", primary.conninfo, "-R", "-N", "-c", "fast")
        else:
            self.run("initdb", "-D", self.data, "-U", "casty", "-A", "trust", "--no-sync", "-E", "UTF8")
        self.start()

    def start(self):
        self.is_running = True
        settings = f"-c listen_addresses= -c unix_socket_directories={self.folder.name}"
        self.run("pg_ctl", "-D", self.data, "-w", "-l", self.folder.name + "/log", "-o", settings, "start")

    def run(self, program, *arguments):
        command = [self.programs / program, *arguments]
        subprocess.run(command, check=True, user=self.user, cwd="/", stdout=subprocess.DEVNULL, timeout=TIMEOUT)

    def client(self, *arguments):
        """The command line of psql for this server."""
        return [self.programs / "psql", "--quiet", "--tuples-only", *arguments, self.conninfo]

    def halt(self):
        """Ends the server like a crash, and keeps its data."""
        self.run("pg_ctl", "-D", self.data, "-m", "immediate", "-w", "stop")
        self.is_running = False

    def promote(self):
        self.run("pg_ctl", "-D", self.data, "-w", "promote")

    def stop(self):
        if self.is_running:
            self.halt()
        self.folder.cleanup()

    def journal(self):
        return f"postgres:host={self.folder.name} user=casty dbname=postgres"


def main():
    programs, *command = sys.argv[1:]
    server = PostgresServer(programs)
    try:
        uri = f"postgresql:///postgres?user=casty&host={server.folder.name}"
        sys.exit(subprocess.run([*command, uri]).returncode)
    finally:
        server.stop()


if __name__ == "__main__":
    main()
