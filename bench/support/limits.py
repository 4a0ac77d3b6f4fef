"""The suite `counts`: compares the counts of the main paths with limits. See bench/README.md."""

import argparse
import dataclasses
import json
import os
import pathlib
import platform
import re
import shlex
import shutil
import statistics
import subprocess
from collections.abc import Iterator

from support import callgrind, work_counts
from support.increments import say
from support.servers import free_addresses, servers_in

FILE = pathlib.Path(__file__).resolve().parents[1] / "instructions/limits.json"
PROGRAM = "bench/bench_main_paths"
# callgrind makes a program some 50 times slower. The rest of the factor allows for a busy machine.
CLOCK_SLOWDOWN = 200
# A limit exceeds its count by this share. Counts of the same build differ by less than 2 %.
MARGIN = 0.03
# A count near zero varies by more than that share, so its limit has at least this distance.
MARGIN_MIN = 0.05
# Below this share of its limit, a count could grow unnoticed.
LOOSE_SHARE = 0.9
BUILD_OPTIONS = ("optimization", "b_ndebug", "b_lto", "default_library", "cpp_args")

Counts = dict[str, dict[str, float]]  # for one operation: by the path, and by what is counted


@dataclasses.dataclass(frozen=True)
class Size:
    warm_up: int  # operations
    counted: int
    hosts: int = 0


PATHS = {
    "plain_tell": Size(2000, 100_000),
    "plain_ask": Size(2000, 100_000),
    "plain_spawn": Size(2000, 50_000),
    "sharded_tell": Size(2000, 40_000),
    "sharded_ask": Size(2000, 10_000),
    "hosted_tell": Size(2000, 40_000),
    "hosted_ask": Size(2000, 10_000),
    "remote_ask": Size(500, 4000),
    "json_read": Size(5, 50),
    "json_write": Size(5, 50),
    "byte_vector": Size(10, 500),
    "hash_pool": Size(10_000, 10_000),
    "named_spawn": Size(2000, 2000),
    # The warm-up stores the events that the counted round reads.
    "listed_id": Size(2000, 10_000),
    "projected_event": Size(10_000, 10_000),
    "large_reply": Size(500, 1000),
    # After a shorter warm-up, casty has not begun to index the events.
    "job": Size(24_000, 12_000, hosts=3),
}
CODE = "hosted_code"  # the size of a program with one hosted type
CODE_PROGRAM = "service_node"
NAMES = [*PATHS, CODE]


def selected(pattern: str | None) -> list[str]:
    return [path for path in NAMES if re.search(pattern or "", path)]


def count_once(options: argparse.Namespace, path: str) -> dict[str, float]:
    """The order of the threads decides the size of batches. So they share one core, a woken thread
    does not preempt the running one, and the files are in memory, where no thread waits for them.
    """
    size = PATHS[path]
    if options.tiny:
        size = dataclasses.replace(size, warm_up=10, counted=10)
    memory = pathlib.Path("/dev/shm")
    with servers_in(memory if os.access(memory, os.W_OK) else options.scratch) as servers:
        program = servers.start(
            path, "taskset", "--cpu-list", max(os.sched_getaffinity(0)), "chrt", "--batch", 0,
            *callgrind.launcher(), "--separate-recs=1", options.build.resolve() / PROGRAM,
            path, 1 if options.tiny else CLOCK_SLOWDOWN,
            *(free_addresses(size.hosts) if size.hosts else ()))
        program.ask(size.warm_up)
        profile = callgrind.profile_of(servers, lambda: program.ask(size.counted))
    if not any(map(work_counts.WAITS.search, profile.instructions)):
        raise RuntimeError("the profile has no function that waits; use a build with symbols, "
                           "or correct the names in bench/support/work_counts.py")
    return {name: count / size.counted for name, count in work_counts.work_of(profile).items()}


def size_of_code(build: pathlib.Path) -> dict[str, float]:
    """Of its code and constants, without the shared libraries."""
    printed = subprocess.run(["size", build / f"bench/bench_{CODE_PROGRAM}"], capture_output=True,
                             text=True, check=False)
    if printed.returncode != 0:
        raise RuntimeError(printed.stderr)
    return {"bytes": int(printed.stdout.splitlines()[1].split()[0])}


def build_of(folder: pathlib.Path) -> dict[str, str]:
    """The properties of a build on which its counts depend."""
    [command] = (each["command"] for each in json.loads(
        (folder / "compile_commands.json").read_text()) if each["file"].endswith("main_paths.cpp"))
    compiler = shlex.split(command.partition(" -")[0])
    printed = subprocess.run([*compiler, "--version"], capture_output=True, text=True,
                             check=True).stdout
    version = re.findall(r"\b(\d+)\.\d+\.\d+", printed)[0]
    options = json.loads((folder / "meson-info/intro-buildoptions.json").read_text())
    return {"architecture": platform.machine(),
            "compiler": f"{'clang' if 'clang' in printed else 'g++'} {version}",
            **{each["name"]: str(each["value"]) for each in options
               if each["name"] in BUILD_OPTIONS}}


def limit_of(count: float) -> float:
    return round(count + max(count * MARGIN, MARGIN_MIN), 2)


def verdict(count: float, limit: float | None) -> str:
    if limit is None:
        return "no limit"
    if count > limit:
        return "exceeded"
    return "met; lower the limit" if limit_of(count) < LOOSE_SHARE * limit else "met"


def stored_limits(file: pathlib.Path, build: dict[str, str]) -> Counts:
    """Empty if the file has the limits of another kind of build."""
    if not file.is_file():
        return {}
    stored = json.loads(file.read_text())
    if stored["build"] != build:
        say(f"counts: the limits are for {stored['build']}, but this build has {build}")
        return {}
    limits: Counts = stored["limits"]
    return limits


def store(file: pathlib.Path, build: dict[str, str], counts: Counts) -> None:
    """Keeps the limits of the other paths."""
    limits = stored_limits(file, build) | {
        path: {name: limit_of(count) for name, count in each.items()}
        for path, each in counts.items()}
    in_order = {path: limits[path] for path in NAMES if path in limits}
    file.write_text(json.dumps({"build": build, "limits": in_order}, indent=1) + "\n")


def failures_of(counts: Counts, limits: Counts) -> list[str]:
    """A count without a limit fails, too, because nothing has checked it."""
    return [f"{path}/{name}" for path, each in counts.items() for name, count in each.items()
            if not verdict(count, limits.get(path, {}).get(name)).startswith("met")]


def table(runs: dict[str, list[dict[str, float]]], limits: Counts) -> Iterator[list[str]]:
    yield ["path", "counted", "median", "least to greatest", "limit", "verdict"]
    for path, counts in medians(runs).items():
        for name, count in counts.items():
            values, limit = [each[name] for each in runs[path]], limits.get(path, {}).get(name)
            digits = 0 if name in ("instructions", "bytes") else 2
            yield [path, name, f"{count:,.{digits}f}",
                   f"{min(values):,.{digits}f} to {max(values):,.{digits}f}",
                   "" if limit is None else f"{limit:,.{digits}f}", verdict(count, limit)]


def medians(runs: dict[str, list[dict[str, float]]]) -> Counts:
    return {path: {name: statistics.median(run[name] for run in each) for name in each[0]}
            for path, each in runs.items()}


def check(options: argparse.Namespace) -> tuple[list[list[str]], list[str]]:
    """Returns the table and the failures. With `--store-limits`, it first stores new limits."""
    if not shutil.which("valgrind"):
        say("counts: not measured, valgrind is not installed")
        return [], [] if options.tiny else ["counts"]
    build = build_of(options.build)
    runs, failed = {}, []
    for path in selected(options.filter):
        say(f"counts: {path}")
        try:
            runs[path] = ([size_of_code(options.build)] if path == CODE
                          else [count_once(options, path) for _ in range(options.repeat)])
        except RuntimeError as problem:
            say(f"bench/run: counts: {path}: {problem}")
            failed.append(f"counts/{path}")
    if options.tiny:
        return list(table(runs, {})), failed
    if options.store_limits and not failed:
        store(FILE, build, medians(runs))
        say(f"counts: stored the limits in {FILE}")
    limits = stored_limits(FILE, build)
    if exceeded := failures_of(medians(runs), limits):
        say(f"bench/run: counts: not within a limit: {', '.join(exceeded)}; if that is intended, "
            "store new limits with `bench/run counts --store-limits`")
    return list(table(runs, limits)), failed + exceeded
