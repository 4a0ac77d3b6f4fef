"""The suite `goal_counts`: instructions, allocations and system calls. See bench/README.md."""

import argparse
import dataclasses
import pathlib
import re
import shutil
import subprocess
import sys
from collections.abc import Callable

from support import callgrind, costs
from support.failures import Figure
from support.increments import say
from support.servers import servers_in
from support.service import JOB, Service, Setup
from support.stores import Load

COUNT = pathlib.Path(__file__).resolve().parents[1] / "instructions/count"
Counts = dict[str, float]  # by the name of the figure


def counts_in(printed: str) -> Counts:
    """Reads the output of bench/instructions/count."""
    return {f"instructions/{scenario}": float(count) for scenario, count
            in re.findall(r"^(\S+): (-?[\d.]+) instructions", printed, re.MULTILINE)}


def actors(options: argparse.Namespace) -> Counts:
    command = [sys.executable, COUNT, *(["--tiny"] if options.tiny else []),
               options.build / "bench/bench_instructions"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(done.stderr)
    return counts_in(done.stdout)


def warmed_up(store: Service, keys: int, count: int) -> Load:
    """Returns a load of `count` deposits. With fewer events, casty has not begun to index them."""
    store.run(dataclasses.replace(JOB, keys=keys, in_flight=256, count=2 * count, is_random=0))
    return dataclasses.replace(JOB, keys=keys, count=count)


def job_instructions(options: argparse.Namespace) -> Counts:
    """callgrind runs one thread at a time, and slowly. So this job has one worker in each process,
    and fewer accounts."""
    with servers_in(options.scratch) as servers:
        store = Service(servers, options.build, Setup(workers=1, profiler=callgrind.launcher()))
        load = warmed_up(store, *((20, 100) if options.tiny else (2000, 12_000)))
        profile = callgrind.profile_of(servers, lambda: store.run(load))
        if store.stored(load) != 3 * load.count:
            raise RuntimeError("the sum of the balances differs from the acknowledged deposits")
    return {"counts/job/instructions": profile.instructions.total() / load.count,
            "counts/job/allocations": profile.calls["malloc"] / load.count}


def job_calls(options: argparse.Namespace) -> Counts:
    with servers_in(options.scratch) as servers:
        store = Service(servers, options.build, Setup())
        load = warmed_up(store, *((20, 100) if options.tiny else (JOB.keys, 30_000)))
        with costs.system_calls(servers.processes) as used:
            store.run(load)
        if store.stored(load) != 3 * load.count:
            raise RuntimeError("the sum of the balances differs from the acknowledged deposits")
    return {f"counts/job/{name}": count / load.count for name, count in used.items()}


@dataclasses.dataclass(frozen=True)
class Part:
    count: Callable[[argparse.Namespace], Counts]
    program: str  # without the prefix `bench_`
    tool: str


PARTS = {
    "actors": Part(actors, "instructions", "valgrind"),
    "job_instructions": Part(job_instructions, "service_node", "valgrind"),
    "job_calls": Part(job_calls, "service_node", "perf"),
}


def selected(options: argparse.Namespace) -> list[str]:
    """The suite `goals` includes the part `actors`, unless a filter selects its benchmarks."""
    if "goal_counts" not in options.suites:
        return ["actors"] if "goals" in options.suites and not options.filter else []
    return [name for name in PARTS if re.search(options.filter or "", name)]


def obstacle(part: Part, build: pathlib.Path) -> str:
    """The reason why this machine cannot run the part; empty if it can."""
    if not (build / f"bench/bench_{part.program}").is_file():
        return f"bench_{part.program} is not built"
    if not shutil.which(part.tool):
        return f"{part.tool} is not installed"
    trial = ["perf", "stat", "-e", ",".join(costs.PERF_EVENTS), "true"]
    if part.tool == "perf" and subprocess.run(trial, capture_output=True, check=False).returncode:
        return "perf may not trace system calls, which needs root"
    return ""


def take(options: argparse.Namespace) -> tuple[list[Figure], list[str]]:
    """Returns figures and failures. A count varies little, so each part runs once."""
    figures, failed = [], []
    for name in selected(options):
        if reason := obstacle(PARTS[name], options.build):
            say(f"goal_counts: {name}: not measured, {reason}")
            continue
        say(f"goal_counts: {name}")
        try:
            figures += [Figure(suite="counts", name=figure, unit="", values=[count])
                        for figure, count in PARTS[name].count(options).items()]
        except RuntimeError as problem:
            say(f"bench/run: goal_counts: {name}: {problem}")
            failed.append(f"counts/{name}")
    return figures, failed
