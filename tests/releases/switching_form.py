#!/usr/bin/env python3
"""A type of a program with release 0.4 is hosted after a rolling update, and goes back again.

usage: switching_form.py SWITCHING_NODE FOLDER_OF_POSTGRESQL MESON COMPILER...
"""

import collections
import contextlib
import functools
import os
import pathlib
import sys
import tempfile

from release_build import CLUSTER, Release

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from postgres_server import PostgresServer  # noqa: E402
from processes import Server, check, run_together, wait_until  # noqa: E402

HOSTED, POSTGRES, MESON, *COMPILER = sys.argv[1:]
IDS = [f"id-{each}" for each in range(20)]
ROUNDS = 30  # in each step, so that entities reach their snapshots


class Cluster:
    def __init__(self, stack, number, storage, program):
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.host = f"127.{40 + number}.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
        self.storage = storage
        self.added = collections.Counter()
        self.nodes = [self.start(each, program) for each in range(3)]

    def start(self, node, program):
        storage = self.storage or f"sqlite:{self.folder}/{node}.db"
        command = [program, self.host, str(25520 + node), self.folder / str(node), storage]
        return self.stack.enter_context(Server(command, self.folder / f"{node}.log"))

    def add_to_all(self, node):
        for each in IDS:
            self.added[each] += 1
            reply = self.nodes[node].ask(f"add {each}")
            check(reply == [str(self.added[each])], f"{each} replies {reply}: {self.added[each]}")

    def replace(self, node, program):
        self.nodes[node].process.stdin.close()
        while not self.nodes[node].has_ended():
            self.add_to_all((node + 1) % 3)
        check(self.nodes[node].process.returncode == 0, f"node {node} has failed")
        self.nodes[node] = self.start(node, program)
        for each in range(ROUNDS):
            self.add_to_all(each % 3)

    def has_all_echoes(self):
        echoes = {each: self.nodes[0].ask(f"echoes {each}") for each in IDS}
        return echoes == {each: [str(2 * self.added[each])] for each in IDS}


def switch_and_return(number, storage, older):
    with contextlib.ExitStack() as stack:
        if storage == "postgresql":
            server = PostgresServer(POSTGRES)
            stack.callback(server.stop)
            storage = f"postgresql:///postgres?user=casty&host={server.folder.name}"
        cluster = Cluster(stack, number, storage, older)
        for node in range(3):
            cluster.add_to_all(node)
        for program in (HOSTED, older):
            for node in range(3):
                cluster.replace(node, program)
            wait_until("each reminder and delivery has counted once", cluster.has_all_echoes)
        print(f"{storage or 'files'}: {cluster.added.total()} asks")


with Release("dbd01e44", COMPILER, [MESON]) as release:
    older = release.program(["switching_node.cpp"], CLUSTER)
storages = {"files": None, "memory": "memory", "PostgreSQL": "postgresql"}
cases = {
    name: functools.partial(switch_and_return, number, storage, older)
    for number, (name, storage) in enumerate(storages.items())
}
sys.exit(run_together(cases, at_once=1))
