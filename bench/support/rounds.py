"""Compares systems on a machine whose speed changes: they take turns, and a round has one ratio."""

import statistics
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple

Figures = dict[str, list[float]]  # by the name of the figure: a value for each round
Values = dict[str, Figures]  # by system
Turn = Callable[[], dict[str, float]]  # one short load, and its figures

CONTROL = "control"  # a second casty, whose ratio to the first one shows the error of the method
CONTROL_LEAST = 0.9
CONTROL_GREATEST = 1.1


def take_turns(turns: Mapping[str, Turn], rounds: int) -> Values:
    """The order is reversed after each round, so that a trend favors no system."""
    values: Values = {system: {} for system in turns}
    order = list(turns)
    for _ in range(rounds):
        for system in order:
            for name, value in turns[system]().items():
                values[system].setdefault(name, []).append(value)
        order.reverse()
    return values


def merge(values: Values, further: Values) -> None:
    for system, figures in further.items():
        values.setdefault(system, {}).update(figures)


def ratios(above: list[float], below: list[float]) -> list[float]:
    """One for each round."""
    return [first / second for first, second in zip(above, below)]


class Quartiles(NamedTuple):
    lower: float
    median: float
    upper: float

    @staticmethod
    def of(values: list[float]) -> "Quartiles":
        if len(values) == 1:
            return Quartiles(values[0], values[0], values[0])
        return Quartiles(*statistics.quantiles(values, n=4, method="inclusive"))


def controls(figures: Sequence[Mapping[str, Any]], control: Figures) -> dict[str, float]:
    """By suite: the median ratio of the control to casty, over all rounds of all its times."""
    found: dict[str, list[float]] = {}
    for each in figures:
        if each["unit"] == "ns" and each["name"] in control:
            of_rounds = ratios(control[each["name"]], each["values"])
            found.setdefault(each["suite"], []).extend(of_rounds)
    return {suite: statistics.median(values) for suite, values in found.items()}


def is_valid(control: float) -> bool:
    return CONTROL_LEAST <= control <= CONTROL_GREATEST
