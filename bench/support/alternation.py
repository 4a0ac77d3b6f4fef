"""Keeps several stores running, and gives them short loads in turn."""

import argparse
import contextlib
import dataclasses
import functools
import statistics
from collections.abc import Callable, Iterator
from typing import Any

from support import costs, rounds
from support.rounds import Values
from support.servers import Servers, servers_in
from support.stores import Casty, Load, Store

# With fewer events, casty has not begun to index them in SQLite.
WARM_UP = Load("many", keys=10_000, in_flight=64, count=40_000)
COLUMNS = {  # the figure of a load: its heading and factor
    "p50": ("p50, ms", 1e-6),
    "p99": ("p99, ms", 1e-6),
    "processor_ns": ("processor, us", 1e-3),
    "segments": ("segments", 1),
    "switches": ("switches", 1),
    "system_calls": ("system calls", 1),
    "syncs": ("syncs", 1),
    "disk_bytes": ("to disk, B", 1),
    "stolen": ("stolen, %", 100),
}


class Series:
    """The repetitions of one load on one store. Each continues at the next key."""

    def __init__(self, store: Store, servers: Servers, load: Load) -> None:
        self.store, self.processes, self.load = store, servers.processes, load
        self.stored_before = store.stored(load)
        self.written = 0
        # The warm-up creates each key, and starts its entity.
        self.run(count=load.keys, seconds=Load.seconds, rate=0, is_random=0)
        self.run(seconds=load.seconds / 10)

    def run(self, **changes: Any) -> dict[str, Any]:
        figures = self.store.run(dataclasses.replace(self.load, first_key=self.written, **changes))
        self.written += figures["acknowledged"]
        return figures

    def measure(self) -> dict[str, float]:
        """The figures by the ends of their names. The time of a write has the name of the load."""
        before = costs.counters(self.processes)
        figures = self.run()
        used = costs.counters(self.processes)
        used.subtract(before)
        stolen = used.pop("stolen_ns") / figures["elapsed"]
        return {"": figures["elapsed"] / figures["acknowledged"], "/stolen": stolen,
                "/p50": figures["p50"], "/p99": figures["p99"],
                **{f"/{name}": count / figures["acknowledged"] for name, count in used.items()}}

    def count_calls(self) -> dict[str, float]:
        with costs.system_calls(self.processes) as used:
            writes = self.run()["acknowledged"]
        return {f"/{name}": count / writes for name, count in used.items()}

    def check(self) -> None:
        stored = self.store.stored(self.load) - self.stored_before
        if stored != self.written:
            raise RuntimeError(f"{self.load}: {self.written} writes were acknowledged, "
                               f"but {stored} are stored")


def in_turns(row: str, stores: dict[str, Series], count: int,
             measure: Callable[[Series], dict[str, float]] = Series.measure) -> Values:
    """Runs the rounds of one load. The names of its figures begin with `row`."""
    def turn(series: Series) -> dict[str, float]:
        return {row + end: value for end, value in measure(series).items()}

    values = rounds.take_turns(
        {name: functools.partial(turn, series) for name, series in stores.items()}, count)
    for series in stores.values():
        series.check()
    return values


def alternate(options: argparse.Namespace, starts: dict[str, Callable[[Servers], Store]],
              loads: dict[str, Load]) -> Values:
    values: Values = {}
    with contextlib.ExitStack() as running:
        stores = {}
        for name, start in starts.items():
            servers = running.enter_context(servers_in(options.scratch))
            store = start(servers)
            if isinstance(store, Casty) and not options.tiny:
                store.run(WARM_UP)
            stores[name] = store, servers
        for row, load in loads.items():
            sized = dataclasses.replace(load, seconds=options.seconds,
                                        keys=min(load.keys, 100) if options.tiny else load.keys)
            series = {name: Series(*each, sized) for name, each in stores.items()}
            rounds.merge(values, in_turns(row, series, options.repeat))
            if options.system_calls:
                rounds.merge(values, in_turns(row, series, 1, Series.count_calls))
    return values


def cost_rows(values: Values, text_of: Callable[[float], str]) -> Iterator[list[str]]:
    """The table of all stores, with its head. A factor is the median of the rounds' ratios."""
    def cell(figures: list[float], factor: float = 1) -> str:
        return text_of(statistics.median(figures) * factor) if figures else ""

    yield ["", "store", "writes/s", "times Redis", *(head for head, _ in COLUMNS.values())]
    for row in (name for name in values["casty"] if f"{name}/stolen" in values["casty"]):
        for store, figures in values.items():
            if row in figures:
                yield [row, store, cell([1e9 / each for each in figures[row]]),
                       cell(rounds.ratios(values["redis"].get(row, []), figures[row])),
                       *(cell(figures.get(f"{row}/{name}", []), factor)
                         for name, (_, factor) in COLUMNS.items())]
