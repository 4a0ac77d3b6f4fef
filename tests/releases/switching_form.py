#!/usr/bin/env python3
"""An `event_sourced` type is hosted after a rolling update, and goes back again.

usage: switching_form.py SWITCHING_NODE FOLDER_OF_POSTGRESQL
"""

import collections
import contextlib
import functools
import os
import pathlib
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from postgres_server import PostgresServer  # noqa: E402
from processes import Server, check, run_together, wait_until  # noqa: E402

PROGRAM, POSTGRES = sys.argv[1:]
IDS = [f"id-{each}" for each in range(20)]
ROUNDS = 30  # in each step, so that entities reach their snapshots


class Cluster:
    def __init__(self, stack, number, storage, form):
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.host = f"127.{40 + number}.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
        self.storage = storage
        self.added = collections.Counter()
        self.nodes = [self.start(each, form) for each in range(3)]

    def start(self, node, form):
        storage = self.storage or f"sqlite:{self.folder}/{node}.db"
        command = [PROGRAM, form, self.host, str(25520 + node), self.folder / str(node), storage]
        return self.stack.enter_context(Server(command, self.folder / f"{node}.log"))

    def add_to_all(self, node):
        for each in IDS:
            self.added[each] += 1
            reply = self.nodes[node].ask(f"add {each}")
            check(reply == [str(self.added[each])], f"{each} replies {reply}: {self.added[each]}")

    def replace(self, node, form):
        self.nodes[node].process.stdin.close()
        while not self.nodes[node].has_ended():
            self.add_to_all((node + 1) % 3)
        check(self.nodes[node].process.returncode == 0, f"node {node} has failed")
        self.nodes[node] = self.start(node, form)
        for each in range(ROUNDS):
            self.add_to_all(each % 3)

    def has_all_echoes(self):
        echoes = {each: self.nodes[0].ask(f"echoes {each}") for each in IDS}
        return echoes == {each: [str(2 * self.added[each])] for each in IDS}


def switch_and_return(number, storage):
    with contextlib.ExitStack() as stack:
        if storage == "postgresql":
            server = PostgresServer(POSTGRES)
            stack.callback(server.stop)
            storage = f"postgresql:///postgres?user=casty&host={server.folder.name}"
        cluster = Cluster(stack, number, storage, "event_sourced")
        for node in range(3):
            cluster.add_to_all(node)
        for form in ("hosted", "event_sourced"):
            for node in range(3):
                cluster.replace(node, form)
            wait_until("each reminder and delivery has counted once", cluster.has_all_echoes)
        print(f"{storage or 'files'}: {cluster.added.total()} asks")


storages = {"files": None, "memory": "memory", "PostgreSQL": "postgresql"}
cases = {
    name: functools.partial(switch_and_return, number, storage)
    for number, (name, storage) in enumerate(storages.items())
}
sys.exit(run_together(cases, at_once=1))
