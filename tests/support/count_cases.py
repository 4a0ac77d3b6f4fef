#!/usr/bin/env python3
"""Counts the passed and failed cases of a test run.

usage: count_cases.py TESTLOG.json ['SUITE: REASON'...]

Each case of a doctest program counts. For a script that prints `N passed, N failed`, these numbers
count. Every other test is one case. Skipped cases count as failed.
Each SUITE has not run. If the variable CI is set, it counts as a failed case.
Prints the names of failed tests, and finally `N passed, N failed`.
"""

import json
import os
import pathlib
import re
import sys

DOCTEST = re.compile(
    r"^\[doctest\] test cases: +\d+ +\| +(\d+) passed +\| +(\d+) failed +\| +(\d+) skipped",
    re.MULTILINE,
)
SCRIPT = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.MULTILINE)


def cases(entry):
    """(passed, failed) of one test in the log."""
    printed = re.sub(r"\x1b\[[0-9;]*m", "", entry.get("stdout") or "")
    counted = (DOCTEST.findall(printed) or SCRIPT.findall(printed) or [None])[-1]
    passed, failed = 0, 0
    if counted:
        passed, failed, skipped = (int(number or 0) for number in counted)
        failed += skipped
    elif entry["result"] == "OK":
        passed = 1
    if entry["result"] != "OK":
        failed = max(failed, 1)
    return passed, failed


def main():
    total_passed, total_failed = 0, 0
    log = pathlib.Path(sys.argv[1])
    for line in log.read_text().splitlines() if log.is_file() else []:
        entry = json.loads(line)
        passed, failed = cases(entry)
        total_passed += passed
        total_failed += failed
        if failed:
            print(f"failed: {entry['name']}: {failed} ({entry['result']})")
    for suite in sys.argv[2:]:
        print(f"{'failed' if os.environ.get('CI') else 'not run'}: {suite}")
        total_failed += bool(os.environ.get("CI"))
    if total_passed + total_failed == 0:
        total_failed = 1  # a run without tests must not pass
    print(f"{total_passed} passed, {total_failed} failed")
    sys.exit(total_failed > 0)


main()
