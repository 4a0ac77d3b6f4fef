"""Measures three hosts under 2 and 10 times their capacity, and their recovery.

See bench/replication/README.md.
"""

import argparse
import sys
from collections.abc import Callable

from support.failures import Figure
from support.servers import Servers, servers_in
from support.stores import Casty, NodeOptions

# The number of entities, and whether the callers give up after 5 s and retry.
LOADS = {"one": (1, 0), "one_retries": (1, 1), "many": (1000, 0), "many_retries": (1000, 1)}
FACTORS = (2, 10)
UNITS = {"capacity": "/s", "resident": "B"}
STEPS_MAX = 12


class Protected(Casty):
    PROGRAM = "bench/bench_overload_node"


def selected(text: str | None) -> dict[str, tuple[int, int]]:
    """The loads whose name contains the text of `--filter`."""
    return {kind: load for kind, load in LOADS.items() if (text or "") in kind}


def highest_rate(offer: Callable[[float, float], float]) -> float:
    """Offers a quarter more than the best rate so far, until the rate of replies stops growing.

    A closed loop gives only the first guess, because it may leave workers idle.
    """
    best = max(1, offer(0, 5))
    for _ in range(STEPS_MAX):
        served = offer(1.25 * best, 10)
        if served < 1.02 * best:
            return max(best, served)
        best = served
    return best


def measure(servers: Servers, node: NodeOptions, load: tuple[int, int],
            second: float) -> dict[str, float]:
    """`second` is less than 1 in a test."""
    store = Protected(servers, node)
    processes = [*store.hosts.values(), store.client]

    def offer(rate: float, seconds: float) -> float:
        replies = store.client.ask("offer", *load, rate, seconds * second)["replies"]
        return float(replies / (seconds * second))

    offer(0, 5)  # starts the entities
    capacity = highest_rate(offer)
    store.client.ask("finish")
    measured, served = {}, {}
    for factor in FACTORS:
        rates, memory = [], []
        for _ in range(3):
            rates.append(offer(factor * capacity, 20))
            memory.append(sum(each.resident_bytes() for each in processes))
        offer(0.6 * capacity, 10)
        offer(0.6 * capacity, 10)
        later = store.client.ask("finish")
        served[factor] = sum(rates) / len(rates)
        measured[f"{factor}x/goodput"] = served[factor] / capacity
        measured[f"{factor}x/memory"] = memory[2] / memory[1]
        measured[f"{factor}x/recovered"] = later["replies"] / max(1, later["sent"])
    if store.client.ask("members")["up"] != len(processes):
        raise RuntimeError("the overload has removed a member")
    if second == 1 and max(served.values()) > 1.05 * capacity:
        raise RuntimeError("the hosts have served more than their measured capacity; "
                           "repeat the run on a quiet machine")
    return {"capacity": capacity, "resident": max(each.peak_bytes() for each in processes),
            **measured}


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
    return [Figure(suite="overload", name=f"overload/{kind}/{name}", unit=UNITS.get(name, ""),
                   values=found) for (kind, name), found in values.items()], failed
