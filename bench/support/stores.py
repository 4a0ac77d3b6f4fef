"""Replicated stores with a client each: casty, Redis and etcd."""

import abc
import contextlib
import dataclasses
import http.client
import json
import pathlib
import socket
import time
from typing import Any

from support.servers import HOST, Process, Servers, free_addresses, port_of

UNLIMITED = 10**15


@dataclasses.dataclass(frozen=True)
class Load:
    """The `load_plan` of bench/replication/load.hpp."""

    prefix: str
    keys: int
    in_flight: int
    seconds: float = UNLIMITED
    count: int = UNLIMITED
    padding: int = 0
    pipeline: int = 1
    first_key: int = 0
    rate: int = 0
    is_random: int = 0


class Store(abc.ABC):
    @abc.abstractmethod
    def send(self, *plan: object) -> dict[str, Any]:
        """Lets the client run a load."""

    @abc.abstractmethod
    def stored(self, load: Load) -> int:
        """A number on the servers that grows by one with each write of this load."""

    def run(self, load: Load) -> dict[str, Any]:
        figures = self.send(*dataclasses.astuple(load))
        if figures["failed"]:
            raise RuntimeError(f"{figures['failed']} writes of {load} have failed")
        return figures

    def run_and_check(self, load: Load) -> dict[str, Any]:
        before = self.stored(load)
        figures = self.run(load)
        stored = self.stored(load) - before
        if stored != figures["acknowledged"]:
            raise RuntimeError(f"{load}: {figures['acknowledged']} writes were acknowledged, "
                               f"but {stored} are stored")
        return figures


def time_of_failover(victim: Process, client: Process, *probe: object) -> float:
    """The time in ns from SIGKILL until a write that was sent afterwards is acknowledged."""
    killed_at = time.monotonic_ns()
    victim.kill()
    client.ask("probe", *probe)
    return time.monotonic_ns() - killed_at


@dataclasses.dataclass(frozen=True)
class NodeOptions:
    build: pathlib.Path
    workers: int
    is_on_disk: bool
    profile: str = "standard"
    shards: int = 100
    min_acks: int | None = 1
    conninfo: str = ""  # of a journal in PostgreSQL, which replaces the replicas
    libraries: pathlib.Path | None = None  # in place of those of the build
    profiler: tuple[str, ...] = ()  # a command that runs each node


class Casty(Store):
    """Hosts of counters with two replicas, and a member that only sends them commands."""

    PROGRAM = "bench/bench_counter_node"

    def __init__(self, servers: Servers, options: NodeOptions, host_count: int = 3) -> None:
        self.servers, self.options = servers, options
        self.seeds = free_addresses(host_count)
        self.hosts = {address: self.start("host", address) for address in self.seeds}
        for each in self.hosts.values():
            each.ask("ping")
            mapped = pathlib.Path(f"/proc/{each.popen.pid}/maps").read_text()
            if options.libraries and f"{options.libraries}/libcasty-cluster" not in mapped:
                raise RuntimeError(f"{options.libraries} lacks the libraries of this version")
        self.client = self.start("client", *free_addresses(1))
        for each in (*self.hosts.values(), self.client):
            each.ask("open")
        servers.wait_until("copies of all shards on all hosts", self.is_settled)

    def start(self, role: str, address: str) -> Process:
        options, name = self.options, f"{role}-{port_of(address)}"
        journal = f"{name}.db" if options.is_on_disk and role == "host" else "memory"
        launcher = ["env", f"LD_LIBRARY_PATH={options.libraries}"] if options.libraries else []
        return self.servers.start(
            name, *launcher, *options.profiler, options.build.resolve() / self.PROGRAM,
            role, address,
            f"postgres:{options.conninfo}" if options.conninfo else journal, options.profile,
            options.shards, "-" if options.min_acks is None else options.min_acks,
            options.workers if role == "host" else 1, *self.seeds)

    def status(self) -> dict[str, Any]:
        return self.client.ask("status")

    def is_settled(self) -> bool:
        """All copies are in sync, and no shard has to move."""
        if self.options.conninfo:
            owners = {self.read("settled", keys)["owner"] for keys in range(1, 30)}
            return len(owners) == len(self.hosts)
        status = self.status()
        owned = [status["owners"].get(address, 0) for address in self.hosts]
        return bool(status["copies"] == len(self.hosts) and sum(owned) == self.options.shards
                    and max(owned) - min(owned) <= 1)

    def send(self, *plan: object) -> dict[str, Any]:
        return self.client.ask("load", *plan)

    def read(self, prefix: str, keys: int) -> dict[str, Any]:
        return self.client.ask("read", prefix, keys)

    def stored(self, load: Load) -> int:
        return int(self.read(load.prefix, load.keys)["count"])

    def kill_owner(self, is_leader: bool) -> float:
        """Kills the owner of a counter, and returns the time until the counter replies again."""
        leader = self.status()["leader"]
        for prefix in (f"probed{number}" for number in range(1000)):
            owner = self.read(prefix, 1)["owner"]
            if (owner == leader) == is_leader:
                break
        else:
            raise RuntimeError(f"the leader {leader} does not own any counter")
        load = Load(prefix, keys=1, in_flight=1, count=100)
        self.run_and_check(load)
        self.servers.wait_until("copies of all shards on all hosts", self.is_settled)
        elapsed = time_of_failover(self.hosts[owner], self.client, prefix)
        if self.stored(load) <= load.count:
            raise RuntimeError("the failover has lost acknowledged increments")
        return elapsed


class Redis(Store):
    """A primary and two replicas."""

    def __init__(self, servers: Servers, program: str, build: pathlib.Path,
                 is_on_disk: bool) -> None:
        self.servers = servers
        self.primary, *replicas = free_addresses(3)
        for address in (self.primary, *replicas):
            name = f"redis-{port_of(address)}"
            (servers.folder / name).mkdir()
            servers.start(
                name, program, "--bind", HOST, "--port", port_of(address), "--dir", name,
                "--logfile", servers.folder / f"{name}.log", "--save", "",
                "--appendonly", "yes" if is_on_disk else "no", "--appendfsync", "always",
                "--auto-aof-rewrite-percentage", 0, "--repl-diskless-sync-delay", 0,
                *(["--replicaof", HOST, port_of(self.primary)] if address in replicas else []))
        servers.wait_until("the replicas of Redis", lambda: all(map(self.is_following, replicas)))
        self.client = servers.start("client", build.resolve() / "bench/bench_store_client",
                                    "redis_on_disk" if is_on_disk else "redis")

    @staticmethod
    def call(address: str, command: str) -> list[str]:
        """The lines of the reply."""
        with socket.create_connection((HOST, port_of(address)), timeout=10) as link:
            link.sendall(f"{command}\r\nQUIT\r\n".encode())
            with link.makefile() as lines:
                return lines.read().splitlines()

    def is_following(self, replica: str) -> bool:
        wanted = {"master_link_status:up", "aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0"}
        return wanted <= set(self.call(replica, "INFO"))

    def send(self, *plan: object) -> dict[str, Any]:
        return self.client.ask("load", self.primary, *plan)

    def stored(self, load: Load) -> int:
        keys = [f"{load.prefix}:{number}" for number in range(load.keys)]
        before, between = ("LLEN ", "\r\nLLEN ") if load.padding else ("MGET ", " ")
        replies = (self.call(self.primary, before + between.join(keys[first : first + 1000]))
                   for first in range(0, len(keys), 1000))
        numbers = (line.removeprefix(":") for lines in replies for line in lines)
        return sum(int(each) for each in numbers if each.isdigit())


class Etcd(Store):
    """Three members with the default settings."""

    def __init__(self, servers: Servers, program: str, build: pathlib.Path) -> None:
        self.servers = servers
        peers = {address: f"http://{free_addresses(1)[0]}" for address in free_addresses(3)}
        cluster = ",".join(f"etcd-{port_of(address)}={peer}" for address, peer in peers.items())
        self.members = {}
        for address, peer in peers.items():
            name = f"etcd-{port_of(address)}"
            self.members[address] = servers.start(
                name, program, "--name", name, "--data-dir", name, "--initial-cluster", cluster,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--listen-client-urls", f"http://{address}",
                "--advertise-client-urls", f"http://{address}",
                "--logger", "zap", "--log-level", "error")
        self.leader = ""
        servers.wait_until("a leader of etcd", self.find_leader)
        self.client = servers.start("client", build.resolve() / "bench/bench_store_client", "etcd")

    @staticmethod
    def status(address: str) -> dict[str, Any]:
        link = http.client.HTTPConnection(HOST, port_of(address), timeout=10)
        with contextlib.closing(link):
            link.request("POST", "/v3/maintenance/status", body="{}")
            reply: dict[str, Any] = json.loads(link.getresponse().read())
        if "header" not in reply:
            raise OSError(f"etcd at {address} has replied {reply}")
        return reply

    def find_leader(self) -> bool:
        """False unless all members have the same leader and the same log."""
        states = {address: self.status(address) for address in self.members}
        if len({(each.get("leader"), each["raftIndex"]) for each in states.values()}) != 1:
            return False
        self.leader = next((address for address, each in states.items()
                            if each["header"]["member_id"] == each.get("leader")), "")
        return bool(self.leader)

    def send(self, *plan: object) -> dict[str, Any]:
        return self.client.ask("load", self.leader, *plan)

    def stored(self, load: Load) -> int:
        return int(self.status(self.leader)["header"]["revision"])

    def kill_leader(self) -> float:
        """Returns the time until another member acknowledges a write."""
        load = Load("probed", keys=1, in_flight=1, count=100)
        self.run_and_check(load)
        before = self.stored(load)
        self.servers.wait_until("a leader of etcd", self.find_leader)
        survivor = next(address for address in self.members if address != self.leader)
        elapsed = time_of_failover(self.members[self.leader], self.client, survivor, load.prefix)
        if int(self.status(survivor)["header"]["revision"]) <= before:
            raise RuntimeError("the failover has lost acknowledged writes")
        return elapsed
