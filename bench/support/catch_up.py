"""Measures the time and memory in which a new node copies a large shard, under load.

See bench/replication/README.md.
"""

import argparse
import sys
import time

from support.failures import Figure
from support.servers import TIMEOUT, Servers, free_addresses, servers_in
from support.stores import Casty, Load, NodeOptions

# The load pauses between its slices, for a look at the in-sync set.
SLICE = Load("load", keys=100, in_flight=16, seconds=0.05)
BYTES_PER_SECOND_MIN = 1e6  # a slower copy counts as stuck
PAGE = 4096  # the least growth of memory, so that ratios are defined
UNITS = {"time": "ns", "speed": "B/s", "sender": "B", "receiver": "B", "further": "B",
         "resident": "B", "write": "ns", "longest": "ns"}


def check_new_copy(store: Casty, address: str, filling: Load, increments: int) -> None:
    """The earlier hosts leave. All counters must then recover from the new copy."""
    for each in store.seeds:
        store.hosts.pop(each).finish()
    store.servers.wait_until("the new host to own the shard",
                             lambda: address in store.status()["owners"])
    wanted = {"count": filling.count, "bytes": filling.count * filling.padding, "owner": address}
    found = store.read(filling.prefix, filling.keys)
    if found != wanted:
        raise RuntimeError(f"the new copy has {found}, instead of {wanted}")
    if (stored := store.stored(SLICE)) != increments:
        raise RuntimeError(f"the new copy has {stored} of the {increments} writes of the load")


def measure(servers: Servers, node: NodeOptions, filling: Load) -> dict[str, float]:
    store = Casty(servers, node, host_count=2)
    store.run(filling)
    earlier = sum(store.run(SLICE)["acknowledged"] for _ in range(10))
    [address] = free_addresses(1)
    receiver = store.hosts[address] = store.start("host", address)
    receiver.ask("ping")
    [owner] = store.status()["owners"]
    nodes = {"sender": store.hosts[owner], "receiver": receiver}
    before = {role: each.resident_bytes() for role, each in nodes.items()}
    for each in nodes.values():
        each.reset_peak()

    size = filling.count * filling.padding
    began = time.monotonic()
    receiver.ask("open")
    slices = [store.run(SLICE)]
    while store.status()["copies"] < len(store.hosts):
        if time.monotonic() > began + TIMEOUT + size / BYTES_PER_SECOND_MIN:
            raise RuntimeError("the new copy does not catch up")
        servers.check_running()
        slices.append(store.run(SLICE))
    seconds = time.monotonic() - began
    peaks = {role: each.peak_bytes() for role, each in nodes.items()}

    writes = sum(each["acknowledged"] for each in slices)
    check_new_copy(store, address, filling, earlier + writes)
    further = {role: max(PAGE, peaks[role] - before[role]) for role in nodes}
    return {"time": seconds * 1e9, "speed": size / seconds, **further,
            "further": max(further.values()), "resident": max(peaks.values()),
            "write": sum(each["elapsed"] for each in slices) / writes,
            "longest": max(each["longest"] for each in slices)}


def take(options: argparse.Namespace) -> tuple[list[Figure], list[str]]:
    """Measures the shard, and one with a tenth of its entities. Returns figures and failures."""
    # Without `min_acks`, the new host can serve alone at the end.
    node = NodeOptions(options.build, options.workers, is_on_disk=True, shards=1, min_acks=None)
    events = max(1, round(options.shard_mb * 1e6 / options.entities / options.event_bytes))
    sizes = {"tenth": max(1, options.entities // 10), "whole": options.entities}
    values: dict[tuple[str, str], list[float]] = {}
    failed = []
    for repetition in range(1, options.repeat + 1):
        for size, entities in sizes.items():
            print(f"[{repetition}/{options.repeat}] catch_up: {entities} entities with {events} "
                  f"events of {options.event_bytes} B", file=sys.stderr, flush=True)
            filling = Load("filled", keys=entities, in_flight=min(entities, 256),
                           count=entities * events, padding=options.event_bytes)
            try:
                with servers_in(options.scratch) as servers:
                    for name, value in measure(servers, node, filling).items():
                        values.setdefault((size, name), []).append(value)
            except RuntimeError as problem:
                print(f"bench/run: catch_up: {problem}", file=sys.stderr, flush=True)
                failed.append("catch_up")
    return [Figure(suite="catch_up", name=f"catch_up/{size}/{name}", unit=UNITS[name],
                   values=measured) for (size, name), measured in values.items()], failed
