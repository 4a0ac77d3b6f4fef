"""The ratios that docs/performance.md shows, and the parts of other suites that measure them."""

import argparse
import dataclasses
import re
from collections.abc import Iterator
from typing import Any

from support import goals, verdicts
from support.figures import RIVAL_NAMES
from support.rounds import CONTROL, Figures, Quartiles, ratios
from support.texts import number, ratio_text, with_unit

ROUNDS = 21
SECONDS = 1
# Two runs should agree on each ratio within this share.
DIFFERENCE_MAX = 0.15


@dataclasses.dataclass(frozen=True)
class Row:
    what: str
    bench: str
    rivals: tuple[str, ...] = ()  # without one, the figure is a ratio already


@dataclasses.dataclass(frozen=True)
class Part:
    suite: str
    rows: tuple[Row, ...]
    selection: str = ""  # the --filter of the suite, unless the names of the rows serve for that

    def pattern(self) -> str:
        return self.selection or "|".join(f"^{row.bench}$" for row in self.rows)


STORES = ("postgres", "redis")
WEB = ("node_postgres", "restate_tuned")
LIBRARIES = ("caf", "sobjectizer", "erlang")
PARTS = {
    "job": Part("service", selection="^job$", rows=(
        Row("rate", "service/job", STORES),
        Row("median latency", "service/job/p50", STORES),
        Row("median latency under a light load", "service/paced/p50", STORES))),
    "journal": Part("service", selection="^journal$", rows=(
        Row("rate, 64 in flight", "service/journal", ("postgres",)),
        Row("rate, 1 in flight", "service/journal_single", ("postgres",)))),
    "crowded": Part("service", selection="^crowded$", rows=(
        Row("rate with a million entities, over that with 10,000", "service/crowded"),)),
    "http": Part("http", rows=(
        Row("rate", "http/job", WEB),
        Row("median latency", "http/job/p50", WEB),
        Row("median latency, 1 in flight", "http/single/p50", WEB),
        Row("memory of all servers", "http/memory", WEB))),
    "data": Part("data", rows=(
        Row("increments of one counter, 512 in flight", "data/sqlite/increment_512", ("redis",)),
        Row("`put` of 10,000 keys, 512 in flight", "data/sqlite/put", ("redis", "etcd")),
        Row("cycles of a free lock", "data/sqlite/free_lock", ("etcd",)))),
    "actors": Part("actors", rows=(
        Row("ping-pong", "ping_pong", LIBRARIES),
        Row("ring of 100", "ring/members:100/tokens:1", LIBRARIES),
        Row("fan-in of 100", "fan_in/senders:100", LIBRARIES),
        Row("100 asks in flight", "asks_in_flight_awaited", LIBRARIES),
        Row("spawn of an idle actor", "cold/state:16", LIBRARIES),
        Row("memory of an idle actor", "cold/state:16/bytes", LIBRARIES),
        Row("ping-pong between processes", "remote_ping_pong/workers:1", ("caf", "erlang")),
        Row("one-way tell between processes", "remote_tell/workers:1", ("caf", "erlang")))),
}


def select(options: argparse.Namespace) -> None:
    """Replaces the suite with those of the selected parts, and its filter with theirs."""
    if len(options.suites) > 1:
        raise ValueError("it takes no further suite; --filter selects its parts")
    if options.compare and not options.compare.is_file():
        raise ValueError(f"--compare: '{options.compare}' is not a file")
    parts = [part for name, part in PARTS.items() if re.search(options.filter or "", name)]
    if not parts:
        raise ValueError(f"--filter '{options.filter}' selects none of {', '.join(PARTS)}")
    options.suites = list(dict.fromkeys(part.suite for part in parts))
    options.filter = "|".join(part.pattern() for part in parts)
    options.repeat = ROUNDS if options.repeat is None else options.repeat
    options.seconds = options.seconds or SECONDS


@dataclasses.dataclass(frozen=True)
class Results:
    """The figures of a run."""

    own: Figures
    others: dict[str, Any]

    @staticmethod
    def of(stored: dict[str, Any]) -> "Results":
        return Results({each["name"]: each["values"] for each in stored["figures"]},
                       stored["rivals"])

    def ratio(self, row: Row, rival: str) -> Quartiles | None:
        """How many times faster or smaller casty is. Without a rival, the row's own ratio."""
        found = self.own.get(row.bench, [])
        if rival:
            found = ratios((self.others.get(rival) or {}).get(row.bench, []), found)
        return Quartiles.of(found) if found else None


def own_text(row: Row, values: list[float]) -> str:
    own = Quartiles.of(values)
    if not row.rivals:
        return ratio_text(own)
    goal = next(goal for suite in goals.of_all_suites() for goal in reversed(suite)
                if goal.bench == row.bench)
    return with_unit(verdicts.in_unit(goal, own.median), goal.unit)


def tables(results: Results) -> Iterator[tuple[str, list[list[str]]]]:
    """The name and the table of each part that has run."""
    for name, part in PARTS.items():
        rivals = [*dict.fromkeys(rival for row in part.rows for rival in row.rivals), CONTROL]
        table = [["", "casty", *(RIVAL_NAMES[rival] for rival in rivals)]]
        for row in (row for row in part.rows if row.bench in results.own):
            found = (results.ratio(row, rival) for rival in rivals)
            table.append([row.what, own_text(row, results.own[row.bench]),
                          *(ratio_text(ratio) if ratio else "" for ratio in found)])
        if len(table) > 1:
            yield name, table


def differences(earlier: Results, later: Results) -> Iterator[list[str]]:
    """A table of the ratios that both runs have."""
    yield ["figure", "beside", "earlier", "now", "difference", "verdict"]
    for row in (row for part in PARTS.values() for row in part.rows):
        for rival in row.rivals or ("",):
            before, after = earlier.ratio(row, rival), later.ratio(row, rival)
            if before and after:
                difference = max(before.median, after.median) / min(before.median, after.median) - 1
                yield [row.bench, RIVAL_NAMES.get(rival, ""), number(before.median),
                       number(after.median), f"{difference:.0%}",
                       "met" if difference <= DIFFERENCE_MAX else "missed"]
