#!/usr/bin/env python3
"""Prints where the time of a run of tools/test went: its longest compilations and tests.

usage: longest_steps.py BUILD_FOLDER START

START is the time at which the run began, in seconds since 1970. Steps run in parallel, so their
times add up to more than the run.
"""

import json
import pathlib
import re
import sys

STEPS_MAX = 20


def build_steps(log, start):
    for line in log.read_text().splitlines()[1:] if log.is_file() else []:
        began_ms, ended_ms, written_ns, output, _ = line.split("\t")
        if int(written_ns) >= start * 10**9:
            name = re.sub(r"[^/]*\.p/(meson-generated_\.\._)?|\.o$", "", output)
            yield (int(ended_ms) - int(began_ms)) / 1000, f"build {name}"


def test_steps(log):
    for line in log.read_text().splitlines():
        entry = json.loads(line)
        yield entry["duration"], f"test  {entry['name']}"


def main():
    build, start = pathlib.Path(sys.argv[1]), int(sys.argv[2])
    steps = [*build_steps(build / ".ninja_log", start)]
    steps += test_steps(build / "meson-logs/testlog.json")
    print(f"-- the {STEPS_MAX} longest steps:")
    for seconds, name in sorted(steps, reverse=True)[:STEPS_MAX]:
        print(f"{seconds:6.0f} s  {name}")


if __name__ == "__main__":
    main()
