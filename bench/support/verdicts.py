"""Compares measured figures with a goal: it is met, missed or not measured."""

import dataclasses
import statistics
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from support.rounds import Quartiles, ratios

Figures = dict[str, list[float]]  # the repetitions, by the name of the figure
Rivals = dict[str, dict[str, Any] | None]  # their figures and version; None if not installed
Beside = dict[str, tuple[float, Quartiles]]  # by rival: its figure, and its ratios to casty's
Pick = Callable[[list[float]], float]  # chooses among repetitions
Row = dict[str, Any]


@dataclasses.dataclass
class Goal:
    """A row of a table. Without a limit, it only shows its figure."""

    table: str
    what: str
    bench: str = ""           # the name of the figure, also for other libraries
    at_most: float | None = None
    at_least: float | None = None
    minus: str = ""           # a figure that is subtracted
    over: str = ""            # a figure by which it is divided
    baseline: str = ""        # `at_most` is a multiple of this figure, but the row keeps its unit
    scale: float = 1          # converts to the unit of the goal
    unit: str = "ns"
    no_allocations: bool = False
    # By rival: how many times as fast as the rival casty must be.
    rates: dict[str, float] = dataclasses.field(default_factory=dict)
    is_rate: bool = False     # shows the operations per second, instead of their time
    is_deadline: bool = False  # a time that depends on timeouts, and hardly on the machine


def in_unit(goal: Goal, value: float) -> float:
    return 1e9 / value if goal.is_rate else value * goal.scale


def values_of(goal: Goal, figures: Figures) -> list[float]:
    """The measured values for a goal, in its unit; empty if there are none."""
    values = figures.get(goal.bench, [])
    if goal.minus or goal.over:
        if not figures.get(goal.minus or goal.over):
            return []
        other = statistics.median(figures[goal.minus or goal.over])
        values = [each - other if goal.minus else each / other for each in values]
    return [in_unit(goal, each) for each in values]


def beside(goal: Goal, figures: Figures, rivals: Rivals, pick: Pick) -> Beside:
    own = figures.get(goal.bench, [])
    found = {}
    for rival, measured in rivals.items():
        theirs = (measured or {}).get(goal.bench)
        if own and theirs and min(own) > 0 and not goal.minus and not goal.over:
            found[rival] = (in_unit(goal, pick(theirs)), Quartiles.of(ratios(theirs, own)))
    return found


def checks(goal: Goal, row: Row) -> Iterator[bool | None]:
    """Whether each condition of the goal holds. None if its rival or its baseline is missing."""
    for rival, rate in goal.rates.items():
        yield row["rivals"][rival][1].median >= rate if rival in row["rivals"] else None
    limited = row["ratio"] if goal.baseline else row["value"]
    if goal.at_most is not None:
        yield None if limited is None else limited <= goal.at_most
    if goal.at_least is not None:
        yield None if limited is None else limited >= goal.at_least
    if goal.no_allocations:
        yield round(row["allocations"] or 0, 3) == 0


def verdict(goal: Goal, row: Row) -> str:
    """Empty if the figure does not have a goal."""
    results = list(checks(goal, row))
    if False in results:
        return "missed"
    if None in results:
        return "not measured"
    return "met" if results else ""


def judged(goals: Iterable[Goal], figures: Figures, rivals: Rivals, pick: Pick) -> Iterator[Row]:
    """Yields a dictionary for each goal, with the measured values."""
    for goal in goals:
        values = values_of(goal, figures)
        counted = figures.get(f"{goal.bench}/allocations")
        row: Row = {
            "table": goal.table, "what": goal.what, "bench": goal.bench, "unit": goal.unit,
            "at_most": goal.at_most, "at_least": goal.at_least, "rates": goal.rates,
            "baseline": goal.baseline or goal.over, "ratio": None,
            "no_allocations": goal.no_allocations,
            "values": values, "allocations": statistics.median(counted) if counted else None,
            "rivals": beside(goal, figures, rivals, pick), "verdict": "not measured",
        }
        if values:
            row["value"] = pick(values) if goal.at_least is None else statistics.median(values)
            if goal.is_rate:
                row["value"] = in_unit(goal, pick(figures[goal.bench]))
            if figures.get(goal.baseline):
                row["ratio"] = pick(figures[goal.bench]) / pick(figures[goal.baseline])
            row["least"], row["greatest"] = min(values), max(values)
            row["verdict"] = verdict(goal, row)
        yield row
