"""Runs the benchmarks of casty and of other libraries, and measures compile times.

A figure is a dictionary with `suite`, `name`, `unit`, and `values`, one per repetition. Times are
in ns. Each counter of a benchmark is a separate figure, `NAME/COUNTER`.
"""

import concurrent.futures
import json
import os
import pathlib
import platform
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

from support import names

ROOT = pathlib.Path(__file__).resolve().parents[2]
UNITS = {"ns": 1, "us": 1e3, "ms": 1e6, "s": 1e9}
# The units of our counters. All other counters belong to Google Benchmark.
COUNTERS = {
    "allocations": "",
    "bytes": "B",
    "reader_bytes": "B",
    "writer_bytes": "B",
    "percent": "%",
    "L": "ns",
    "in_L": "L",
    "plain": "ns",
    "over_plain": "x",
    "speedup": "x",
    "slowdown": "x",
    "connect": "ms",
    "slowest": "ms",
    "files": "",
}
RIVAL_NAMES = {"caf": "CAF", "sobjectizer": "SObjectizer", "erlang": "Erlang",
               "redis": "Redis", "etcd": "etcd", "postgres": "PostgreSQL",
               "node_postgres": "Node.js on PostgreSQL",
               "restate_tuned": "tuned Restate", "control": "casty again"}


class Failed(RuntimeError):
    pass


def say(text):
    print(text, file=sys.stderr, flush=True)


def run(command):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True)
    if done.returncode != 0:
        raise Failed(f"{command[0]}: status {done.returncode}\n{done.stderr}{done.stdout[-2000:]}")
    return done.stdout


def programs(build, suites, pattern=None):
    """(suite, program) of the matching benchmarks that are built, sorted by suite and name."""
    for suite in sorted(suites):
        for name in names.programs(suite, pattern):
            program = build / "bench" / f"bench_{name}"
            if program.is_file():
                yield suite, program


def name_of(run_name):
    """The name of a benchmark, without the timing options that Google Benchmark adds."""
    return re.sub(r"/(manual_time|real_time|iterations:\d+|repeats:\d+)", "", run_name)


def natural(name):
    """Sort key that orders numbers by value: members:100 before members:1000."""
    return [int(part) if part.isdigit() else part for part in re.split(r"(\d+)", name)]


def of_program(suite, program, options, aged=False):
    """Runs one benchmark program, and returns its figures. With `aged`, names begin with `aged/`."""
    command = [program, "--benchmark_format=json", *(["--aged"] if aged else [])]
    if options.tiny:
        command.append("--tiny")
    else:
        command += [
            f"--benchmark_repetitions={options.repeat}",
            "--benchmark_report_aggregates_only=false",
            "--benchmark_display_aggregates_only=false",
        ]
    if options.filter:
        command.append(f"--benchmark_filter={options.filter}")
    printed = run(command)
    start = printed.find("{")
    if start < 0:
        return []  # nothing matches
    gathered = {}

    def add(name, unit, value):
        figure = gathered.setdefault(
            name, {"suite": suite, "name": name, "unit": unit, "values": []}
        )
        figure["values"].append(value)

    for each in json.loads(printed[start:])["benchmarks"]:
        if each.get("run_type") == "aggregate":
            continue
        if each.get("error_occurred"):
            say(f"bench/run: {each['name']}: {each['error_message']}, not measured")
            continue
        name = ("aged/" if aged else "") + name_of(each["run_name"])
        add(name, "ns", each["real_time"] * UNITS[each["time_unit"]])
        for counter, unit in COUNTERS.items():
            if counter in each:
                add(f"{name}/{counter}", unit, each[counter])
    # Google Benchmark runs the repetitions in random order.
    return [gathered[name] for name in sorted(gathered, key=natural)]


def of_casty(options, suites, aged=()):
    """Runs all benchmarks of the suites, and returns their figures and the programs that failed.
    With `aged`, runs only these programs, in processes with aged memory."""
    found = [(suite, program) for suite, program in programs(options.build, suites, options.filter)
             if not aged or program.name.removeprefix("bench_") in aged]
    figures, failed = [], []
    for number, (suite, program) in enumerate(found, start=1):
        say(f"[{number}/{len(found)}] {program.name}{' --aged' if aged else ''}")
        try:
            figures += of_program(suite, program, options, bool(aged))
        except Failed as problem:
            say(f"bench/run: {problem}")
            failed.append(program.name)
    return figures, failed


def machine():
    """Describes the machine on which the benchmarks run."""
    text = pathlib.Path("/proc/cpuinfo").read_text()
    model = re.search(r"^model name\s*:\s*(.+)$", text, re.MULTILINE)
    compiler = subprocess.run(["g++", "-dumpfullversion"], capture_output=True, text=True)
    return {
        "processor": model[1] if model else platform.machine(),
        "cores": len(os.sched_getaffinity(0)),
        "kernel": platform.release(),
        "g++": compiler.stdout.strip(),
        "load": os.getloadavg()[0],
    }


def commit(root: pathlib.Path = ROOT) -> str:
    """The commit that a run measures; `unknown` outside of a clone.

    It ends in `-dirty` if the code has uncommitted changes. Results and pages do not count, because
    an earlier run of the same series may have replaced them."""
    git = ["git", "-C", root]
    if shutil.which("git") is None or not (root / ".git").exists():
        return "unknown"
    try:
        name = run([*git, "rev-parse", "--short=8", "HEAD"]).strip()
        changes = run([*git, "status", "--porcelain", "--untracked-files=no", "--",
                       ":!*.json", ":!*.md", ":!*.svg"])
    except Failed:
        return "unknown"
    return f"{name}-dirty" if changes else str(name)


def of_compilers(options):
    """The compile times of casty, measured by compile_time/measure.py."""
    say("compilers: headers, behaviors, protocols")
    figures = []
    with tempfile.TemporaryDirectory() as folder:
        into = pathlib.Path(folder, "figures.json")
        measure = ROOT / "bench/compile_time/measure.py"
        command = [sys.executable, measure, options.build, "--json", into]
        run([*command, "--tiny"] if options.tiny else command)
        for compiler, costs in json.loads(into.read_text()).items():
            kind = "clang" if "clang" in compiler else "g++"
            for what, cost in costs.items():
                unit = "MB" if what.endswith("memory") else "ms"
                name = f"{kind}: {what}"
                value = cost["figure"] if isinstance(cost, dict) else cost
                figures.append({"suite": "build", "name": name, "unit": unit, "values": [value]})
    return figures


def flags_of(build):
    """The include folders with which the library is compiled."""
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if entry["file"].endswith(("core/version.cpp", "src/runtime.cc")):
            folder = entry["directory"]
            for word in shlex.split(entry["command"]):
                if word.startswith(("-I", "-isystem")) and word not in ("-I", "-isystem"):
                    kind = "-isystem" if word.startswith("-isystem") else "-I"
                    yield kind + os.path.join(folder, word.removeprefix(kind))
            return


MISTAKES_THAT_SAY_MORE = re.compile(r"^// (?:errors|lines): ", re.MULTILINE)


def diagnostics_of(commands: list[list[str]]) -> list[str]:
    """Nothing is timed here, so the compilers use all cores."""
    plain = {**os.environ, "LC_ALL": "C"}

    def diagnostics(command: list[str]) -> str:
        return subprocess.run(command, capture_output=True, text=True, env=plain).stderr

    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return list(pool.map(diagnostics, commands))


def of_mistakes(options):
    """The maximum numbers of errors and of lines for a mistake, over all programs that must not
    compile. Programs that declare a higher number in a comment are excluded."""
    sources = sorted((ROOT / "tests/compile_fail").glob("*/*.cpp"))
    sources = [each for each in sources if not MISTAKES_THAT_SAY_MORE.search(each.read_text())]
    figures = []
    flags = list(flags_of(options.build))
    for kind, compiler in (("g++", "g++"), ("clang", "clang++-19")):
        if shutil.which(compiler) is None:
            continue
        commands = [[compiler, "-std=c++20", *flags, "-fsyntax-only", str(source)]
                    for source in (sources[:2] if options.tiny else sources)]
        say(f"compilers: {len(commands)} mistakes with {kind}")
        outputs = diagnostics_of(commands)
        errors = [len(re.findall(r"^\S.*?:\d+:\d+: error:", each, re.MULTILINE))
                  for each in outputs]
        lines = [len(each.splitlines()) for each in outputs]
        if max(errors) == 0:
            raise Failed(f"{compiler} has found none of the mistakes\n{outputs[-1]}")
        for what, all_values in (("errors of a mistake", errors), ("lines of a mistake", lines)):
            figure = {"suite": "build", "name": f"{kind}: {what}", "unit": ""}
            figures.append({**figure, "values": [max(all_values)]})
    return figures
