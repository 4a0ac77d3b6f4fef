"""Measures three hosts under twice their closed-loop rate, and their recovery.

See bench/replication/README.md.
"""

import argparse
import sys

from support.failures import Figure
from support.servers import Servers, servers_in
from support.stores import Casty, NodeOptions

# The number of entities, and whether the asks use `exactly_once`.
LOADS = {"one": (1, 0), "one_once": (1, 1), "many": (10_000, 0), "many_once": (10_000, 1)}
UNITS = {"capacity": "/s", "goodput": "", "memory": "", "resident": "B", "recovered": ""}


class Protected(Casty):
    PROGRAM = "bench/bench_overload_node"


def selected(text: str | None) -> dict[str, tuple[int, int]]:
    """The loads whose name contains the text of `--filter`."""
    return {kind: load for kind, load in LOADS.items() if (text or "") in kind}


def measure(servers: Servers, node: NodeOptions, load: tuple[int, int],
            second: float) -> dict[str, float]:
    """`second` is less than 1 in a test."""
    store = Protected(servers, node)
    processes = [*store.hosts.values(), store.client]

    def offer(rate: float, seconds: float) -> float:
        replies = store.client.ask("offer", *load, rate, seconds * second)["replies"]
        return float(replies / (seconds * second))

    offer(0, 5)  # starts the entities
    capacity = max(1, offer(0, 5))
    rates, memory = [], []
    for _ in range(3):
        rates.append(offer(2 * capacity, 20))
        memory.append(sum(each.resident_bytes() for each in processes))
    offer(0.6 * capacity, 10)
    offer(0.6 * capacity, 10)
    later = store.client.ask("finish")
    if store.client.ask("members")["up"] != len(processes):
        raise RuntimeError("the overload has removed a member")
    return {"capacity": capacity, "goodput": sum(rates) / len(rates) / capacity,
            "memory": memory[2] / memory[1],
            "resident": max(each.peak_bytes() for each in processes),
            "recovered": later["replies"] / max(1, later["sent"])}


def take(options: argparse.Namespace) -> tuple[list[Figure], list[str]]:
    """Returns figures and failures."""
    node = NodeOptions(options.build, options.workers, is_on_disk=True, shards=12)
    values: dict[tuple[str, str], list[float]] = {}
    failed = []
    for repetition in range(1, options.repeat + 1):
        for kind, load in selected(options.filter).items():
            print(f"[{repetition}/{options.repeat}] overload: {kind}", file=sys.stderr, flush=True)
            try:
                with servers_in(options.scratch) as servers:
                    measured = measure(servers, node, load, 0.01 if options.tiny else 1)
            except RuntimeError as problem:
                print(f"bench/run: overload: {problem}", file=sys.stderr, flush=True)
                failed.append("overload")
                continue
            for name, value in measured.items():
                values.setdefault((kind, name), []).append(value)
    return [Figure(suite="overload", name=f"overload/{kind}/{name}", unit=UNITS[name],
                   values=found) for (kind, name), found in values.items()], failed
