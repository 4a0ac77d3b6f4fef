#!/usr/bin/env python3
"""Prints how many suites the suite `first` leaves out, wholly or in part.

usage: left_out_suites.py BUILD_FOLDER SUITE...
"""

import json
import pathlib
import sys


def main():
    build, *suites = sys.argv[1:]
    sampled, unfinished = set(), set()
    for test in json.loads(pathlib.Path(build, "meson-info/intro-tests.json").read_text()):
        names = {each.removeprefix("casty:") for each in test["suite"]}
        (sampled if "first" in names else unfinished).update(names)
    print(
        f"This run left out {len(set(suites) - sampled)} of {len(suites)} suites, and parts of "
        f"{len(sampled & unfinished)} more; `tools/test --all` runs them."
    )


if __name__ == "__main__":
    main()
