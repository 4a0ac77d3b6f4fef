"""The texts of figures in the tables of bench/run."""

from support.rounds import Quartiles


def number(value: float) -> str:
    """Three significant digits, and no more than four decimals."""
    return f"{float(f'{value:.3g}'):,.4f}".rstrip("0").rstrip(".")


def time_text(nanoseconds: float) -> str:
    for unit, size in (("s", 1e9), ("ms", 1e6), ("us", 1e3)):
        if nanoseconds >= size:
            return f"{nanoseconds / size:.3g} {unit}"
    return f"{nanoseconds:.3g} ns"


def with_unit(value: float, unit: str) -> str:
    return f"{number(value)} {unit}".rstrip()


def ratio_text(ratio: Quartiles) -> str:
    quartiles = f" ({number(ratio.lower)} to {number(ratio.upper)})"
    return f"{number(ratio.median)}x" + (quartiles if ratio.lower < ratio.upper else "")
