"""Measures the failover of the example `ledger`, with the same input and cluster as tools/demo."""

import argparse
import pathlib
import re
import subprocess
import tempfile

from support.failures import Figure
from support.increments import say

PROGRAM = "examples/ledger/ledger"
TIMEOUT_SECONDS = 600


def is_selected(pattern: str | None) -> bool:
    return re.search(pattern or "", "ledger") is not None


def failover_seconds(summary: str) -> float:
    found = re.search(r"^failover_seconds: (\d+\.\d+)$", summary, re.MULTILINE)
    if found is None:
        raise RuntimeError(f"the summary does not contain the time of a failover\n{summary}")
    return float(found[1])


def measure(program: pathlib.Path, scratch: pathlib.Path) -> float:
    with tempfile.TemporaryDirectory(prefix="casty-bench-", dir=scratch) as folder:
        for arguments in ("generate --transactions 100000 --accounts 10000 --seed 1 input.csv",
                          "run input.csv --nodes 3 --kill-one --verify --balances balances.csv"):
            done = subprocess.run([str(program), *arguments.split()], cwd=folder, text=True,
                                  capture_output=True, timeout=TIMEOUT_SECONDS, check=False)
            if done.returncode != 0:
                raise RuntimeError(f"{arguments}: status {done.returncode}\n{done.stderr}")
    return failover_seconds(done.stdout)


def take(options: argparse.Namespace) -> tuple[list[Figure], list[str]]:
    """Returns figures and failures."""
    program = options.build.resolve() / PROGRAM
    if not is_selected(options.filter):
        return [], []
    if not program.is_file():
        say(f"ledger: not measured, {program} is not built")
        return [], []
    values = []
    for repetition in range(1, options.repeat + 1):
        say(f"[{repetition}/{options.repeat}] ledger")
        try:
            values.append(measure(program, options.scratch) * 1e9)
        except (RuntimeError, OSError, subprocess.TimeoutExpired) as problem:
            say(f"bench/run: ledger: {problem}")
            return [], ["ledger"]
    return [Figure(suite="failures", name="ledger/failover", unit="ns", values=values)], []
