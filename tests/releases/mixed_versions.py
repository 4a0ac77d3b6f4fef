#!/usr/bin/env python3
"""Replaces the nodes of each earlier release by current ones, and back, while all of them write.

usage: mixed_versions.py CASTY CURRENT_NODE FOLDER_OF_POSTGRES_PROGRAMS MESON COMPILER...
"""

import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time

from release_build import CLUSTER, HERE, Release

sys.path.append(str(HERE.parent / "support"))
from postgres_server import PostgresServer  # noqa: E402

TIMEOUT = 120  # seconds; only ends a test that hangs
ACCOUNTS = 12  # as in mixed_node.cpp
PAUSE = 0.2  # seconds between two rounds of deposits, and between two polls
# Nodes recover from some unreadable messages by a timeout, so only the log shows these.
UNREADABLE = re.compile(r"corrupt|schema|unknown_type|cannot be used|cannot read")


class Failure(Exception):
    pass


def check(holds, text):
    if not holds:
        raise Failure(text)


class Version:
    def __init__(self, name, program, libraries):
        self.name = name
        self.program = program
        self.libraries = libraries  # a folder that contains them


class Node:
    """A process of mixed_node, and a thread that makes it deposit all the time."""

    numbers = itertools.count(1)

    def __init__(self, cluster, address, version):
        self.address = address
        self.version = version
        self.name = f"{next(self.numbers)}-{version.name}"
        self.replies = cluster.replies
        self.rounds = 0  # in which all deposits were acknowledged
        self.is_stopping = threading.Event()
        self.lock = threading.Lock()
        command = [version.program, address, cluster.folder / address, cluster.conninfo]
        with open(cluster.folder / f"{self.name}.log", "w") as log:
            self.process = subprocess.Popen(
                [*command, *cluster.addresses], env=cluster.environment, bufsize=0,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
            )
        self.load = threading.Thread(target=self.deposit)
        self.load.start()

    def ask(self, line):
        """The words of the reply, or None if the process has ended."""
        with self.lock:
            try:
                self.process.stdin.write(f"{line}\n".encode())
            except BrokenPipeError:
                return None
            reply = self.process.stdout.readline().decode()
        return reply.split() if reply.endswith("\n") else None

    def deposit(self):
        for number in itertools.count():
            note = f"{self.name}/{number}"
            self.replies[note] = None
            self.replies[note] = balances = self.ask(f"deposit {note}")
            self.rounds += bool(balances) and all(each.isdigit() for each in balances)
            if self.is_stopping.wait(PAUSE):
                return

    def check_libraries(self):
        mapped = pathlib.Path(f"/proc/{self.process.pid}/maps").read_text()
        for library in set(re.findall(r"/.*/libcasty-.*", mapped)):
            is_expected = pathlib.Path(library).is_relative_to(self.version.libraries)
            check(is_expected, f"node {self.name} has loaded {library}")

    def leave(self):
        self.is_stopping.set()
        self.load.join()
        self.process.stdin.close()
        check(self.process.wait(TIMEOUT) == 0, f"node {self.name} has failed while it left")

    def kill(self):
        self.is_stopping.set()
        self.process.kill()
        self.process.wait()
        self.load.join()


class Cluster:
    """Three nodes with a `data_dir` each, and one journal."""

    def __init__(self, casty, folder, conninfo):
        self.casty = casty
        self.folder = folder
        self.conninfo = conninfo
        self.environment = {**os.environ, "XDG_RUNTIME_DIR": str(folder)}
        host = f"127.8.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
        self.addresses = [f"{host}:{port}" for port in range(25520, 25523)]
        self.nodes = {}
        self.replies = {}  # by note: a balance or an error for each account; None: no reply
        self.remembered = []

    def start(self, address, version):
        self.nodes[address] = Node(self, address, version)

    def kill_all(self):
        for node in self.nodes.values():
            node.process.kill()
        while self.nodes:
            self.nodes.popitem()[1].kill()

    def wait_until(self, claim, condition):
        deadline = time.monotonic() + TIMEOUT
        while not (result := condition()):
            for node in self.nodes.values():
                check(node.process.poll() is None, f"node {node.name} has ended by itself")
            self.check_logs()
            check(time.monotonic() < deadline, f"it never happened that {claim}")
            time.sleep(PAUSE)
        return result

    def status_if_whole(self, address):
        """The status of a node, if exactly the running nodes are up and have shards."""
        done = subprocess.run(
            [self.casty, "cluster", "members", "--json", "--node", address],
            env=self.environment, capture_output=True, timeout=TIMEOUT, check=False,
        )
        if done.returncode != 0:
            return None
        status = json.loads(done.stdout)
        up = [each["address"] for each in status["members"] if each["status"] == "up"]
        owners = [
            sorted(host["address"] for host in each["hosts"] if host["shards"] > 0)
            for each in status["shards"]
        ]
        is_whole = (
            len(status["members"]) == len(self.nodes)
            and [sorted(up), *owners] == [sorted(self.nodes)] * 3
            and not any(each["moves"] for each in status["shards"])
            and status["leader"] in self.nodes
            # Until the third member votes, the cluster does not survive the loss of its leader.
            and (len(self.nodes) < 3 or all(each["votes"] for each in status["members"]))
            and not status["waiting"]
        )
        return status if is_whole else None

    def status(self, address=None):
        address = address or next(iter(self.nodes))
        claim = f"{address} is in a whole cluster"
        return self.wait_until(claim, lambda: self.status_if_whole(address))

    def leader(self):
        return self.nodes[self.status()["leader"]]

    def settle(self):
        """Waits until each node is a member, writes to all accounts, and finds all services."""
        for address in self.nodes:
            self.status(address)
        services = sorted([*self.nodes, *self.remembered])
        for node, rounds in [(each, each.rounds) for each in self.nodes.values()]:
            node.check_libraries()
            self.wait_until(f"node {node.name} writes", lambda: node.rounds >= rounds + 2)
            self.wait_until(
                f"node {node.name} finds exactly the services {services}",
                lambda: sorted(node.ask("services") or []) == services,
            )
        names = ", ".join(each.name for each in self.nodes.values())
        print(f"{names}: {self.leader().name} leads", flush=True)

    def remember_more(self):
        """Starts entities that never get a second message."""
        for node in self.nodes.values():
            name = f"entity-{len(self.remembered)}"
            check(node.ask(f"remember {name}") == [name], f"{name} has not started")
            self.remembered.append(name)

    def replace(self, node, version):
        self.nodes.pop(node.address).leave()
        self.start(node.address, version)
        self.settle()

    def roll(self, old, new):
        """Replaces the followers in order. Then kills the leader, which has the old version."""
        for _ in range(2):
            leader = self.leader()
            others = [each for each in self.nodes.values() if each is not leader]
            self.replace(next(each for each in others if each.version is old), new)
            self.remember_more()
        # A slow machine can cause an election. A leader that leaves causes another one.
        while (leader := self.leader()).version is not old:
            self.replace(leader, new)
        self.nodes.pop(leader.address).kill()
        self.settle()
        self.start(leader.address, new)
        self.settle()

    def restart_all(self, version):
        """Kills all nodes. Nodes of another version continue the cluster from the `data_dir`s."""
        newest = max(each["id"] for each in self.status()["members"])
        self.kill_all()
        for address in self.addresses:
            self.start(address, version)
        self.settle()
        oldest = min(each["id"] for each in self.status()["members"])
        check(oldest > newest, "the nodes have formed a new cluster instead of the stored one")

    def form_again(self, version):
        """Kills all nodes, and forms a new cluster on the same journal."""
        self.kill_all()
        for address in self.addresses:
            shutil.rmtree(self.folder / address)
            self.start(address, version)
        self.settle()

    def check_accounts(self):
        """Each deposit is stored at most once, and an acknowledged one at its balance."""
        for node in self.nodes.values():
            node.is_stopping.set()
            node.load.join()
        reader = next(iter(self.nodes.values()))
        acknowledged = 0
        for account in range(ACCOUNTS):
            notes = reader.ask(f"notes {account}")
            check(notes, f"account {account} has no deposits")
            check(len(set(notes)) == len(notes), f"account {account} has a deposit twice")
            check(set(notes) <= set(self.replies), f"account {account} has an unknown deposit")
            for note, balances in self.replies.items():
                # `unavailable`: a slow machine has caused the removal of the sender.
                if balances is None or balances[account] == "unavailable":
                    continue
                reply = balances[account]
                check(reply.isdigit(), f"deposit {note} in account {account} failed with {reply}")
                is_stored = notes[int(reply) - 1:int(reply)] == [note]
                check(is_stored, f"account {account} has lost deposit {note} at balance {reply}")
                acknowledged += 1
        print(f"all {acknowledged} acknowledged deposits are stored once", flush=True)

    def check_logs(self):
        for log in self.folder.glob("*.log"):
            is_clean = not UNREADABLE.search(log.read_text())
            check(is_clean, f"node {log.stem} could not read a message")

    def print_logs(self):
        for log in sorted(self.folder.glob("*.log"), key=lambda each: each.stat().st_mtime):
            print(f"--- node {log.stem}", *log.read_text().splitlines()[-60:], sep="\n")


def mix(cluster, earlier, current):
    for address in cluster.addresses:
        cluster.start(address, earlier)
    cluster.settle()
    cluster.remember_more()

    cluster.roll(earlier, current)
    cluster.roll(current, earlier)
    cluster.restart_all(current)
    cluster.restart_all(earlier)
    # The second cluster begins below the claim of the first one, so it raises its epochs.
    cluster.form_again(current)
    cluster.form_again(current)
    cluster.replace(cluster.leader(), earlier)
    cluster.restart_all(earlier)

    cluster.check_accounts()
    cluster.check_logs()


def run_with(earlier, current, casty, programs):
    server = PostgresServer(programs)
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(casty, pathlib.Path(folder), server.conninfo)
        try:
            mix(cluster, earlier, current)
        except Failure as failure:
            cluster.print_logs()
            sys.exit(f"with nodes of {earlier.name}: {failure}")
        finally:
            cluster.kill_all()
            server.stop()


def main():
    casty, node, programs, meson, *compiler = sys.argv[1:]
    node = pathlib.Path(node).resolve()
    current = Version("current", node, node.parents[2] / "src")
    lines = (HERE / "cluster_releases.txt").read_text().splitlines()
    commits = [each for each in lines if each and not each.startswith("#")]
    check(commits, "cluster_releases.txt names no release")
    for commit in commits:
        with Release(commit, compiler, [meson]) as release:
            program = release.program(["mixed_node.cpp", "bank.cpp"], CLUSTER)
            run_with(Version(commit, program, release.build), current, casty, programs)


if __name__ == "__main__":
    main()
