"""Measures casty's actors beside CAF, SObjectizer and Erlang, one benchmark after the other."""

import argparse
import pathlib
import re
import shutil
from typing import Any

from support import figures, goals, names, rival_headers
from support.failures import Figure
from support.increments import say
from support.rounds import CONTROL, Turn, Values, merge, ratios, take_turns

RIVALS = ("caf", "sobjectizer", "erlang")
SCALING = "counting/two_workers"  # its time on two workers, over that on one
Versions = dict[str, str]


def selected(pattern: str | None) -> list[str]:
    """The names of the benchmarks. The memory of an actor is a further figure of its spawn."""
    known = [goal.bench for goal in goals.beside_rivals() if not goal.bench.endswith("/bytes")]
    return [name for name in known if re.search(pattern or "", name)]


def program_of(name: str) -> str:
    """Without its prefix `bench_`."""
    benchmark = "counting/workers:1" if name == SCALING else name
    [path] = (path for path, listed in names.benchmarks().items() if benchmark in listed)
    return path.partition("/")[2]


def turn_of_casty(options: argparse.Namespace, name: str, row: str) -> Turn:
    """The names of its figures begin with `row`."""
    program = options.build / "bench" / f"bench_{program_of(name)}"
    once = argparse.Namespace(tiny=options.tiny, repeat=1,
                              filter=f"^{name}(/iterations:1)?/manual_time")

    def turn() -> dict[str, float]:
        measured = figures.of_program("actors", program, once)  # type: ignore[no-untyped-call]
        return {row + each["name"].removeprefix(name): each["values"][0] for each in measured}
    return turn


def command_of(rival: str, build: pathlib.Path, name: str, is_tiny: bool) -> list[object] | None:
    """None if the program for this library is not built."""
    folder = build / "bench" / "rivals"
    workers = 2 if name.startswith("placed_") or name.endswith("/workers:2") else 1
    if rival != "erlang":
        program = folder / f"rival_{rival}"
        words = [program, "--workers", workers, "--only", name, *(["--tiny"] if is_tiny else [])]
        return words if program.is_file() else None
    if shutil.which("erl") is None or not (folder / "rivals.beam").is_file():
        return None
    return ["erl", "+S", f"{workers}:{workers}", "+P", 2_000_000, "-noshell", "-pa", folder,
            "-epmd_module", "remote", "-s", "rivals", "main", *(["tiny"] if is_tiny else []), name]


def read_lines(printed: str) -> tuple[str, dict[str, float]]:
    """The version in the first line, and the values of the lines `NAME VALUE UNIT`, times in ns."""
    version, *lines = printed.splitlines()
    rows = (line.split() for line in lines)
    return version.removeprefix("# "), {name: float(value) * figures.UNITS.get(unit, 1)
                                        for name, value, unit in rows}


def turn_of_rival(rival: str, command: list[object], versions: Versions) -> Turn:
    def turn() -> dict[str, float]:
        printed = figures.run(command)  # type: ignore[no-untyped-call]
        versions[rival], measured = read_lines(printed)
        return measured
    return turn


def beside_rivals(options: argparse.Namespace, name: str, versions: Versions) -> Values:
    turns = dict.fromkeys(("casty", CONTROL), turn_of_casty(options, name, name))
    for rival in () if options.no_rivals else RIVALS:
        if command := command_of(rival, options.build, name, options.tiny):
            turns[rival] = turn_of_rival(rival, command, versions)
    return take_turns(turns, options.repeat)


def scaling(options: argparse.Namespace) -> Values:
    values = take_turns({workers: turn_of_casty(options, f"counting/{workers}", SCALING)
                         for workers in ("workers:1", "workers:2")}, options.repeat)
    return {"casty": {SCALING: ratios(values["workers:2"][SCALING], values["workers:1"][SCALING])}}


def unit_of(name: str) -> str:
    return "x" if name == SCALING else figures.COUNTERS.get(name.rpartition("/")[2], "ns")


def take(options: argparse.Namespace) -> tuple[list[Figure], dict[str, Any], list[str]]:
    """Returns casty's figures, {library: {name: values}} or None for the others, and failures."""
    values: Values = {"casty": {}, CONTROL: {}}
    versions: Versions = {}
    failed = []
    for name in selected(options.filter):
        say(f"actors: {name}")
        try:
            merge(values,
                  scaling(options) if name == SCALING else beside_rivals(options, name, versions))
        except figures.Failed as problem:
            say(f"bench/run: actors: {name}: {problem}")
            failed.append(name)
    own = [Figure(suite="actors", name=name, unit=unit_of(name), values=measured)
           for name, measured in values["casty"].items()]
    others = {rival: dict[str, Any](values[rival], version=versions[rival])
              if rival in values else None for rival in RIVALS}
    return own, {**others, CONTROL: values[CONTROL]}, failed


def add_compile_times(options: argparse.Namespace, others: dict[str, Any]) -> None:
    """Adds the times of the headers to each C++ library that has been measured."""
    for rival in (each for each in rival_headers.PROGRAMS if others.get(each)):
        say(f"{figures.RIVAL_NAMES[rival]}, its headers")
        runs = 1 if options.tiny else 3
        times = rival_headers.take(options.build, rival, runs)  # type: ignore[no-untyped-call]
        others[rival] |= times
