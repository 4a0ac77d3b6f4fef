"""Controls the three hosts and the client of bench/replication/aged_node.cpp."""

import argparse
import contextlib
import dataclasses
import http.client
import itertools
import pathlib
import shutil
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from support.servers import Process, Servers, servers_in

HOSTS = range(3)
TYPES = 2
TIMEOUT = 300  # seconds for one step
POLL_SECONDS = 0.2  # each poll takes processor time from the measured hosts
SLOW_STORE = "the store of a replicated type is slow"


class Ids(NamedTuple):
    type: str
    prefix: str
    first: int
    keys: int


@dataclasses.dataclass
class HostOptions:
    """The arguments of the hosts that start from now on."""
    version: int = 1
    replay_version: str = "1"
    read_us: int = 0
    idle_ms: int = 0
    in_background: int = 0
    walk_share: str = "-"
    weight: int = 1
    has_flag: int = 0


class Cluster:
    def __init__(self, servers: Servers, build: pathlib.Path, addresses: list[str]) -> None:
        self.servers, self.addresses = servers, addresses
        self.program = build.resolve() / "bench/bench_aged_node"
        self.files = servers.folder / "files"
        self.options = HostOptions()
        self.hosts: dict[int, Process] = {}
        self.log_numbers = itertools.count(1)

    def launch(self, name: str, *arguments: object) -> Process:
        return self.servers.start(f"{next(self.log_numbers):02}-{name}", self.program, *arguments,
                                  *self.addresses)

    def start_hosts(self, *numbers: int) -> None:
        for number in numbers:
            folder = self.files / str(number)
            folder.mkdir(parents=True, exist_ok=True)
            self.hosts[number] = self.launch(f"host{number}", "host", self.addresses[number],
                                             folder, *dataclasses.astuple(self.options))
        ports = [self.hosts[number].ask("status")["http_port"] for number in numbers]
        self.wait_until("/ready", lambda: all(map(is_ready, ports)))

    def stop_host(self, number: int) -> None:
        host = self.hosts.pop(number)
        host.finish()
        if host.popen.returncode != 0:
            raise RuntimeError(f"{host.log.stem} has ended with status {host.popen.returncode}")

    def start(self) -> None:
        self.start_hosts(*HOSTS)
        self.client = self.launch("client", "client")
        self.settle()

    def kill(self) -> None:
        self.client.kill()
        while self.hosts:
            self.hosts.popitem()[1].kill()

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        self.servers.wait_until(what, condition, TIMEOUT, POLL_SECONDS)

    def total(self, field: str) -> int:
        return sum(each.ask("status")[field] for each in self.hosts.values())

    def settle(self) -> None:
        """Waits until each running host has all copies, and no shard has moved for a second."""
        def is_settled() -> bool:
            moves = self.total("shard_moves_total")
            time.sleep(1)
            states = [each.ask("status") for each in self.hosts.values()]
            return moves == sum(each["shard_moves_total"] for each in states) and all(
                each["replication_copies_in_sync_min"] >= TYPES * len(states)
                and not each["shards_without_owner"] for each in states)

        self.wait_until("shards that stay where they are", is_settled)

    def follower(self) -> int:
        """The loss of the leader would add an election to some runs, and not to others."""
        return next(number for number, each in self.hosts.items()
                    if not each.ask("status")["is_leader"])

    def slow_store_reports(self) -> int:
        """The logs also have the reports that were too short for a poll of the metrics."""
        return sum(each.log.read_text(errors="replace").count(SLOW_STORE)
                   for each in self.servers.processes)

    def append(self, ids: Ids, rounds: int = 1, events: int = 1, reminds: bool = False,
               in_flight: int = 1000) -> int:
        """Sends each entity one command in each round, and returns the sum of the replies."""
        return int(self.client.ask("batch", *ids, rounds * ids.keys, events, int(reminds),
                                   min(in_flight, ids.keys))["sum"])

    def events_of(self, ids: Ids) -> int:
        return self.append(ids, events=0, in_flight=128)


def is_ready(port: int) -> bool:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=5)) as connection:
        connection.request("GET", "/ready")
        return connection.getresponse().status == 200


@contextlib.contextmanager
def cluster_at(addresses: list[str], options: argparse.Namespace, name: str) -> Iterator[Cluster]:
    """The cluster is not started yet. `--logs` gets its logs in a new folder, also after errors."""
    name = f"{time.strftime('%Y%m%d-%H%M%S')}-{name}"
    with servers_in(options.scratch) as servers:
        try:
            yield Cluster(servers, options.build, addresses)
        finally:
            if options.logs:
                (options.logs / name).mkdir(parents=True, exist_ok=True)
                for log in (*servers.folder.glob("*.log"), *servers.folder.glob("*.tsv")):
                    shutil.copy(log, options.logs / name)
