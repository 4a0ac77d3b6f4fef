#!/usr/bin/env python3
"""The disks of three real nodes fail for some seconds. The cluster continues without an operator,
and a power cut afterwards loses no acknowledged write.

CASTY_RUNS sets the number of runs. Each fault runs on one disk and on all; the default runs each
combination once. support/lossy_disk.cpp describes the faults.

usage: node_storage_processes.py NODE LOSSY_DISK
"""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from processes import Failure, Server, check, run_together, wait_until  # noqa: E402

NODE, LOSSY_DISK = map(os.path.abspath, sys.argv[1:3])
FAULTS = list(itertools.product(["dropped", "evicted", "quota"], [3, 1]))
RUNS = int(os.environ.get("CASTY_RUNS", len(FAULTS)))
RECOVERY_MAX = 15  # seconds, as the manual states


class Cluster:
    """The stack ends its nodes."""

    def __init__(self, stack, run):
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        self.host = f"127.3.{os.getpid() % 250}.{run % 250 + 1}"
        self.starts = itertools.count()
        self.values = itertools.count()
        self.acknowledged = set()  # (list, position, value)
        self.served_at = {}  # when the last acknowledged write of a list has begun
        self.nodes = [self.start(number) for number in range(3)]

    def disk(self, number):
        return self.folder / str(number)

    def start(self, number):
        cache = self.disk(number) / "cache"
        cache.mkdir(parents=True, exist_ok=True)
        settings = self.disk(number) / "casty.toml"
        settings.write_text(
            f"system.workers = 1\n[cluster]\nhost = '{self.host}'\nport = {24100 + number}\n"
            f"seed_nodes = {[f'{self.host}:{24100 + each}' for each in range(3)]}\n"
            f"data_dir = '{cache}/cluster'\nstorage = 'sqlite:{cache}/events.db'\n")
        environment = {**os.environ, "LD_PRELOAD": LOSSY_DISK, "LOSSY_DISK": str(self.disk(number)),
                       "XDG_RUNTIME_DIR": str(self.folder)}
        log = self.disk(number) / f"{next(self.starts)}.log"
        return self.stack.enter_context(Server([NODE, settings], log, env=environment))

    def logs(self, number):
        return "".join(each.read_text() for each in sorted(self.disk(number).glob("*.log")))

    def append(self, number):
        value, begun_at = str(next(self.values)), time.monotonic()
        positions = self.nodes[number].ask(f"append {value}")
        for name, position in enumerate(positions or []):
            if position != "-":
                self.acknowledged.add((name, int(position), value))
                self.served_at[name] = begun_at
        return positions and "-" not in positions

    def keep_appending(self, number, is_over):
        while not is_over.wait(0.1):
            self.append(number)

    def cut_power(self):
        for each in self.nodes:
            each.process.kill()
        for number, each in enumerate(self.nodes):
            each.kill()
            shutil.rmtree(self.disk(number) / "cache")
            shutil.copytree(self.disk(number) / "durable", self.disk(number) / "cache")

    def read(self):
        lists = self.nodes[0].ask("read all")
        check(lists, "the node has ended")
        return "-" not in lists and [each.split(",")[1:] for each in lists]


def has_failed_store(cluster, number, fault):
    """A store writes nothing during the fault if its shards wait for other, closed stores. It must
    close after each failed sync, but it survives a lack of space for a checkpoint or a query."""
    if fault == "quota":
        return "replicated type has failed" in cluster.logs(number)
    refused = cluster.disk(number) / "refused"
    return refused.exists() and "events.db" in refused.read_text()


def has_reopened(cluster, number):
    log = cluster.logs(number)
    return log.rfind("replicated type is open again") > log.rfind("replicated type has failed") >= 0


def outlast_fault(cluster, fault, victims, choice):
    """Returns the seconds from the end of the fault until all lists take writes."""
    time.sleep(choice.uniform(1, 3))
    for number in victims:
        (cluster.disk(number) / "fault").write_text(fault)
    time.sleep(choice.uniform(2, 12))
    for number in victims:
        (cluster.disk(number) / "fault").unlink()
    ended_at = time.monotonic()
    wait_until("all lists take writes", lambda: min(cluster.served_at.values()) > ended_at, 0.05)
    recovery = time.monotonic() - ended_at
    failed = [each for each in victims if has_failed_store(cluster, each, fault)]
    check(failed, "the fault has hit no store")
    wait_until("all stores are open", lambda: all(has_reopened(cluster, each) for each in failed))
    time.sleep(choice.uniform(0, 2))
    return recovery


def check_run(cluster, fault, count, choice):
    wait_until("the cluster serves", lambda: all(cluster.append(each) for each in range(3)))
    is_over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        loads = [pool.submit(cluster.keep_appending, each, is_over) for each in range(3)]
        try:
            recovery = outlast_fault(cluster, fault, choice.sample(range(3), count), choice)
            check(not any(each.has_ended() for each in cluster.nodes), "a node has ended")
            cluster.cut_power()
        finally:
            is_over.set()
    for each in loads:
        each.result()

    cluster.nodes = [cluster.start(number) for number in range(3)]
    lists = wait_until("all lists can be read", cluster.read)
    lost = [(name, position, value) for name, position, value in cluster.acknowledged
            if lists[name][position:position + 1] != [value]]
    print(f"{fault} on {count}: {len(cluster.acknowledged)} writes, {len(lost)} lost, "
          f"served after {recovery:.1f} s", flush=True)
    check(not lost, f"acknowledged writes are lost: {lost[:10]}")
    check(recovery <= RECOVERY_MAX, f"the cluster has needed {recovery:.1f} s")
    for text in ("is damaged", "cluster recover", "cluster forget"):
        check(all(text not in cluster.logs(each) for each in range(3)), f"a log has '{text}'")


def run_case(run):
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, run)
        try:
            check_run(cluster, *FAULTS[run % len(FAULTS)], random.Random(run))
        except Failure as failure:
            logs = "".join(f"\n== node {each}\n{cluster.logs(each)[-4000:]}" for each in range(3))
            raise Failure(f"{failure}{logs}") from failure


def start_without_inodes():
    """A clean stop leaves no write-ahead logs, and the disk is too full to create them."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        disk = folder / "disk"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "nr_inodes=50", "none", disk], check=True)
        stack.callback(subprocess.run, ["umount", disk], check=True)
        settings = folder / "casty.toml"
        settings.write_text(
            f"[cluster]\nhost = '127.4.{os.getpid() % 250}.1'\nport = 24100\n"
            f"data_dir = '{disk}/cluster'\nstorage = 'sqlite:{disk}/events.db'\n")
        environment = {**os.environ, "XDG_RUNTIME_DIR": str(folder)}
        with Server([NODE, settings], folder / "first.log", env=environment) as node:
            wait_until("the node serves", lambda: "-" not in node.ask("append 1"))
            check(node.end() == 0, "the node has failed while it stopped")
        with contextlib.suppress(OSError):
            for number in itertools.count():
                (disk / f"filler-{number}").touch()

        log = folder / "second.log"
        node = stack.enter_context(Server([NODE, settings], log, env=environment))
        wait_until("it reports that", lambda: "disk_full" in log.read_text() or node.has_ended())
        check(not node.has_ended(), f"the node has ended: {log.read_text()}")
        for each in disk.glob("filler-*"):
            each.unlink()
        wait_until("it serves", lambda: all(each.startswith(",1") for each in node.ask("read all")))


if __name__ == "__main__":
    cases = {f"run {run}": lambda run=run: run_case(run) for run in range(RUNS)}
    cases["a start without inodes"] = start_without_inodes
    sys.exit(run_together(cases, at_once=4))
