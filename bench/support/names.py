"""Finds the programs of the suites micro, savina and cluster that a `--filter` selects."""

import pathlib
import re

BENCH = pathlib.Path(__file__).resolve().parents[1]
# Google Benchmark appends the timing options to a name before it applies the filter.
TIMING_SUFFIXES = ("/manual_time", "/iterations:1/manual_time")


def benchmarks() -> dict[str, list[str]]:
    """The names of the benchmarks in each program. A key has the form SUITE/PROGRAM."""
    names = {f"savina/{source.stem}": [f"{source.stem}/workers:{count}" for count in (1, 2)]
             for source in BENCH.glob("savina/*.cpp")}
    for line in (BENCH / "names.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            program, *listed = line.split()
            names.setdefault(program, []).extend(listed)
    return names


def may_match(pattern: str | None, name: str) -> bool:
    """False only if Google Benchmark would skip the benchmark. A leading `-` negates a pattern."""
    # Python lacks the character classes of POSIX, so the program has to decide about those.
    if not pattern or pattern == "all" or "[:" in pattern:
        return True
    return any(bool(re.search(pattern.removeprefix("-"), name + suffix)) != pattern.startswith("-")
               for suffix in TIMING_SUFFIXES)


def programs(suite: str, pattern: str | None) -> list[str]:
    """The programs of the suite with a matching benchmark, without their prefix `bench_`."""
    return [program.removeprefix(f"{suite}/") for program, names in sorted(benchmarks().items())
            if program.startswith(f"{suite}/") and any(may_match(pattern, name) for name in names)]
