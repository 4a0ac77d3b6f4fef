"""Measures distributed data beside Redis and etcd. See bench/replication/README.md."""

import argparse
import contextlib
import dataclasses
import functools
import re
import time
from collections.abc import Callable
from typing import Any

from support.failures import Figure
from support.increments import MEDIA, WAITAOF_SINCE, Rivals, Step, repeat_steps, results, rivals_of
from support.increments import say
from support.rounds import CONTROL, Turn, Values, merge, take_turns
from support.servers import Servers, servers_in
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
OF_RIVALS = {
    "redis": ("increment_64", "increment_512", "put", "increment_1", "publish"),
    "etcd": ("put", "get", "free_lock", "busy_lock"),
}
NAMES = [*(f"data/{medium}/{load}" for medium in MEDIA for load in LOADS),
         "data/sizes", "data/expiry"]  # for --filter
Starts = dict[str, Callable[[Servers], Store]]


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


def turn_of(store: Store, name: str, load: Load) -> Turn:
    """Warms the store up. Redis gets the best of four lengths of its pipeline."""
    def time_with(pipeline: int) -> float:
        trial = dataclasses.replace(load, pipeline=pipeline, seconds=load.seconds / 2)
        return time_of(store, trial)

    lengths = {max(load.in_flight // connections, 1) for connections in (1, 2, 4, 8)}
    best = min(lengths if isinstance(store, Redis) else {1}, key=time_with)
    return lambda: {name: time_of(store, dataclasses.replace(load, pipeline=best))}


def starts_of(options: argparse.Namespace, rivals: Rivals, is_on_disk: bool) -> Starts:
    partial, redis, etcd = functools.partial, rivals["redis"], rivals["etcd"]
    node = NodeOptions(options.build, options.workers, is_on_disk, shards=SHARDS)
    starts: Starts = dict.fromkeys(("casty", CONTROL), partial(CastyData, options=node))
    if redis and is_on_disk and tuple(map(int, redis[1].split("."))) < WAITAOF_SINCE:
        say(f"Redis {redis[1]}: not measured on disk, WAITAOF needs 7.2")
    elif redis:
        starts["redis"] = partial(Redis, program=redis[0], build=options.build,
                                  is_on_disk=is_on_disk)
    if etcd:
        starts["etcd"] = partial(Etcd, program=etcd[0], build=options.build)
    return starts


def is_compared(store: str, medium: str, load: str) -> bool:
    """etcd always writes to its disk, so only its reads are comparable with casty in memory."""
    if store == "etcd" and not MEDIA[medium]:
        return load == "get"
    return load in OF_RIVALS.get(store, LOADS)


def rates(options: argparse.Namespace, rivals: Rivals, medium: str) -> Values:
    loads = [load for load in LOADS if re.search(options.filter or "", f"data/{medium}/{load}")]
    keys = 100 if options.tiny else KEYS
    values: Values = {}
    with contextlib.ExitStack() as running:
        stores = {name: start(running.enter_context(servers_in(options.scratch)))
                  for name, start in starts_of(options, rivals, MEDIA[medium]).items()
                  if any(is_compared(name, medium, load) for load in loads)}
        for store in stores.values():
            store.run(dataclasses.replace(LOADS["put"], keys=keys, count=keys))
            if isinstance(store, CastyData) and store.stored(LOADS["put"]) != keys:
                raise RuntimeError(f"the map does not have its {keys} entries")
        for load in loads:
            row = f"data/{medium}/{load}"
            say(row)
            sized = dataclasses.replace(LOADS[load], keys=min(LOADS[load].keys, keys),
                                        seconds=options.seconds)
            turns = {name: turn_of(store, row, sized) for name, store in stores.items()
                     if is_compared(name, medium, load)}
            merge(values, take_turns(turns, options.repeat))
    return values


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


def take(options: argparse.Namespace) -> tuple[list[Figure], dict[str, Any], list[str]]:
    """Returns casty's figures, {store: {name: values}} or None for the others, and the failures."""
    rivals = rivals_of(options)
    values, failed = repeat_steps(options, [
        Step("casty", ["data/sizes"], functools.partial(sizes, options)),
        Step("casty", ["data/expiry"], functools.partial(expiry, options))])
    for medium in MEDIA:
        try:
            merge(values, rates(options, rivals, medium))
        except RuntimeError as problem:
            say(f"bench/run: data: {medium}: {problem}")
            failed.append(f"data/{medium}")
    return *results("data", values, rivals), failed
