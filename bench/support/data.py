"""Measures distributed data beside Redis and etcd. See bench/replication/README.md."""

import argparse
import dataclasses
import functools
import time
from collections.abc import Iterator
from typing import Any

from support.failures import Figure
from support.increments import MEDIA, WAITAOF_SINCE, Step, run_steps, say
from support.servers import Servers
from support.stores import Casty, Etcd, Load, NodeOptions, Redis, Store

SHARDS = 16  # the default
KEYS = 10_000
LOADS = {
    "increment_64": Load("increment", keys=1, in_flight=64),
    "increment_512": Load("increment", keys=1, in_flight=512),
    "put": Load("put", keys=KEYS, in_flight=512),
    "get": Load("get", keys=KEYS, in_flight=64),
    "free_lock": Load("lock", keys=1, in_flight=1),
    "busy_lock": Load("lock", keys=1, in_flight=8),
    "increment_1": Load("increment", keys=1, in_flight=1),
    "put_one": Load("put", keys=1, in_flight=512),
    "publish": Load("topic", keys=1, in_flight=512),
}
OF_REDIS = ("increment_64", "increment_512", "put", "increment_1", "publish")
OF_ETCD = ("put", "get", "free_lock", "busy_lock")


class CastyData(Casty):
    PROGRAM = "bench/bench_data_node"

    def stored(self, load: Load) -> int:
        return int(self.client.ask("read", load.prefix)["count"])

    def publish(self, load: Load) -> dict[str, Any]:
        """A subscriber on each host must receive each message."""
        def received() -> list[int]:
            return [int(host.ask("subscribe")["count"]) for host in self.hosts.values()]

        before = received()
        figures = self.run(load)
        expected = [count + figures["acknowledged"] for count in before]
        self.servers.wait_until("all messages on all hosts", lambda: received() == expected)
        return figures

    def resident_bytes(self) -> int:
        """The sum of all hosts."""
        return sum(host.resident_bytes() for host in self.hosts.values())

    def file_bytes(self) -> int:
        """The files of the host that has the largest ones."""
        folder = self.servers.folder
        return max(sum(part.stat().st_size for part in folder.glob(f"{file.name}*"))
                   for file in folder.glob("*.db"))


def time_of(store: Store, load: Load) -> float:
    """The time per operation. The client itself checks casty's reads and tokens."""
    if load.prefix == "increment" or (load.prefix == "put" and isinstance(store, Etcd)):
        figures = store.run_and_check(load)
    elif load.prefix == "topic" and isinstance(store, CastyData):
        figures = store.publish(load)
    else:
        figures = store.run(load)
    return float(figures["elapsed"] / figures["acknowledged"])


def rates(options: argparse.Namespace, start: Any, servers: Servers,
          names: list[str]) -> dict[str, float]:
    """Redis gets its best time of four lengths of its pipeline."""
    store = start(servers)
    keys = 100 if options.tiny else KEYS
    store.run(dataclasses.replace(LOADS["put"], keys=keys, count=keys))
    if isinstance(store, CastyData) and store.stored(LOADS["put"]) != keys:
        raise RuntimeError(f"the map does not have its {keys} entries")
    found = {}
    for name in names:
        load = LOADS[name.rpartition("/")[2]]
        load = dataclasses.replace(load, keys=min(load.keys, keys), seconds=options.seconds / 10)
        lengths = {max(load.in_flight // connections, 1) for connections in (1, 2, 4, 8)}
        trials = [dataclasses.replace(load, pipeline=length)
                  for length in (lengths if isinstance(store, Redis) else [1])]
        best = min(trials, key=functools.partial(time_of, store))
        found[name] = time_of(store, dataclasses.replace(best, seconds=options.seconds))
    return found


def sizes(options: argparse.Namespace, servers: Servers, _names: list[str]) -> dict[str, float]:
    """Files after many increments; memory of a large map, and its pause after a failover."""
    entries, increments = (1000, 10_000) if options.tiny else (10**6, 10**7)
    store = CastyData(servers, NodeOptions(options.build, options.workers, True, shards=SHARDS))
    store.run_and_check(Load("increment", keys=1, in_flight=512, count=increments))
    file_bytes = store.file_bytes()

    before = store.resident_bytes()
    filling = Load("put", keys=entries, in_flight=4096, count=entries)
    store.run(filling)
    memory = store.resident_bytes() - before

    servers.wait_until("copies of all shards on all hosts", store.is_settled)
    victim = next(address for address in store.hosts if address != store.status()["leader"])
    killed_at = time.monotonic_ns()
    store.hosts[victim].kill()
    while victim in store.status()["owners"]:
        time.sleep(0.005)
    removed_at = time.monotonic_ns()
    if store.stored(filling) != entries:
        raise RuntimeError("the failover has lost entries of the map")
    now = time.monotonic_ns()
    return {"data/file": file_bytes, "data/entry": memory / entries,
            "data/failover": now - killed_at, "data/recovery": now - removed_at}


def expiry(options: argparse.Namespace, servers: Servers, _names: list[str]) -> dict[str, float]:
    """The most memory and files in each half of ten million entries that expire after 1 s."""
    entries = 100 if options.tiny else 250_000
    store = CastyData(servers, NodeOptions(options.build, options.workers, True, shards=SHARDS))
    found: dict[str, float] = {}
    for half in (1, 2):
        samples = []
        for part in range(20):
            store.run(Load(f"expiring{half}{part:02}", keys=entries, in_flight=4096, count=entries))
            samples.append((store.resident_bytes(), store.file_bytes()))
        found[f"data/expiry/memory_{half}"] = max(memory for memory, _ in samples)
        found[f"data/expiry/file_{half}"] = max(file for _, file in samples)
    servers.wait_until("the end of all entries", lambda: store.stored(LOADS["put"]) == 0)
    return found


def steps(options: argparse.Namespace, redis: tuple[str, str] | None,
          etcd: tuple[str, str] | None) -> Iterator[Step]:
    partial = functools.partial
    start: Any
    for medium, is_on_disk in MEDIA.items():
        node = NodeOptions(options.build, options.workers, is_on_disk, shards=SHARDS)
        names = [f"data/{medium}/{load}" for load in LOADS]
        yield Step("casty", names, partial(rates, options, partial(CastyData, options=node)))
        if redis and is_on_disk and tuple(map(int, redis[1].split("."))) < WAITAOF_SINCE:
            say(f"Redis {redis[1]}: not measured on disk, WAITAOF needs 7.2")
        elif redis:
            start = partial(Redis, program=redis[0], build=options.build, is_on_disk=is_on_disk)
            names = [f"data/{medium}/{load}" for load in OF_REDIS]
            yield Step("redis", names, partial(rates, options, start))
    if etcd:
        start = partial(Etcd, program=etcd[0], build=options.build)
        yield Step("etcd", [f"data/sqlite/{load}" for load in OF_ETCD],
                   partial(rates, options, start))
    yield Step("casty", ["data/sizes"], partial(sizes, options))
    yield Step("casty", ["data/expiry"], partial(expiry, options))


def take(options: argparse.Namespace) -> tuple[list[Figure], dict[str, Any], list[str]]:
    """Returns casty's figures, {store: {name: values}} or None for the others, and the failures."""
    figures, others, failed = run_steps(options, "data", steps)
    if others["etcd"] and "data/sqlite/get" in others["etcd"]:  # its reads do not use the disk
        others["etcd"]["data/memory/get"] = others["etcd"]["data/sqlite/get"]
    return figures, others, failed
