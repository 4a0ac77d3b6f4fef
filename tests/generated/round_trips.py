#!/usr/bin/env python3
"""Checks that casty never silently loses a field, with structs from a seeded generator.

A struct of supported types must compile without a diagnostic, and be equal in each field after
wire::encode_stored and wire::decode_stored. For any other struct, the catalog states whether the
compiler must give one error, which has to name the field.

Prints each failure, a small program for the first ones, and `N passed, N failed` last.
"""

import argparse
import collections
import concurrent.futures
import itertools
import math
import os
import pathlib
import re
import shlex
import sys
import time

import catalog
import nestings
import real_types
from generator import Generator, simpler_structs
from model import Case, Field, Struct
from oracle import RUN_SECONDS_MAX, Oracle, run
from program import Program

ROOT = pathlib.Path(__file__).resolve().parents[2]
CATALOGS = {
    "awkward": [*catalog.AWKWARD, *nestings.UNSUPPORTED_FORMS, *nestings.UNSUPPORTED_LAYOUTS],
    "real": real_types.PLAIN,
    "real_stored": real_types.STORED,
}
# Each round of shrinking compiles one batch.
SHRINK_ROUNDS_MAX = 6
SHRINK_BATCH_MAX = 40
OUTPUT_LINES_MAX = 30


def positive(text):
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"must be positive (is {text})")
    return int(text)


def parse_options():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )

    def option(name, metavar, default, meaning, **details):
        shown = " (default: %(default)s)" if default else ""
        parser.add_argument(name, metavar=metavar, default=default, help=meaning + shown, **details)

    option("--seed", "N", 1, "selects the structs", type=int)
    option("--count", "N", 200, "the number of structs", type=positive)
    option("--minutes", "N", None, "starts no batch after this time", type=float)
    option("--catalog", None, "awkward", "the types of the fields", choices=CATALOGS)
    option("--entries", "REGEX", "", "uses only the entries with such a name")
    option("--reuse", "N", 4, "the structs for each nested type; more are faster", type=positive)
    option("--only", "N", None, "checks only these structs", type=positive, nargs="+")
    option("--compiler", "COMMAND", os.environ.get("CXX", "g++"), "may contain flags")
    option("--include", "FOLDER", ROOT / "include", "casty's headers", type=pathlib.Path)
    option("--library", "FILE", ROOT / "build/release/src/libcasty-core.so", "casty-core",
           type=pathlib.Path)
    option("--batch", "N", 200, "the structs in one program", type=positive)
    option("--jobs", "N", 1, "the compilers that run at once", type=positive)
    option("--shrink", "N", 2, "the failures that are reduced to a small program", type=int)
    option("--keep", "FOLDER", None, "receives the program and the output of each failure",
           type=pathlib.Path)
    options = parser.parse_args()
    for needed in (options.include / "casty/wire/codec.hpp", options.library):
        if not needed.is_file():
            parser.error(f"{needed} does not exist; build casty, or set --include and --library")
    return options


def flags_of_real_types(kind):
    status, output = run(["pkg-config", kind, *real_types.MODULES], RUN_SECONDS_MAX)
    if status != 0:
        sys.exit(f"{output}`tools/test types` installs the packages of the real types")
    # Abseil lists flags that would turn warnings off.
    flags = [each for each in shlex.split(output) if not each.startswith("-Wno-")]
    return [re.sub("^-I", "-isystem", each) for each in flags]


def oracle_of(options):
    words = [each for each in shlex.split(options.compiler) if pathlib.Path(each).name != "ccache"]
    compiler = [*words, f"-I{options.include.resolve()}"]
    library = options.library.resolve()
    link_flags = [str(library), f"-Wl,-rpath,{library.parent}", "-pthread"]
    if options.catalog != "awkward":
        compiler += flags_of_real_types("--cflags")
        link_flags += flags_of_real_types("--libs")
    oracle = Oracle(compiler, link_flags)
    # With a wrong compiler or library, the oracle would split each batch down to single structs.
    (control,) = oracle.check([Case(1, Struct((Field(catalog.INT),)))])
    if control.problem:
        sys.exit(f"{control.output}\nA struct of one int fails; check the compiler and the library")
    return oracle


def cases_of(options):
    items = [each for each in CATALOGS[options.catalog] if re.search(options.entries, each.name)]
    if not items:
        sys.exit(f"no entry of the catalog matches '{options.entries}'")
    generator = Generator(options.seed, items, options.reuse)
    cases = itertools.islice(generator, max(options.only or [options.count]))
    return [case for case in cases if not options.only or case.number in options.only]


def shrunk(failure, oracle, deadline):
    """The result of a simpler struct that has the same problem."""
    for _ in range(SHRINK_ROUNDS_MAX):
        if time.monotonic() > deadline:
            break
        structs = simpler_structs(failure.case.struct)[:SHRINK_BATCH_MAX]
        results = oracle.check([Case(*each) for each in enumerate(structs, start=1)])
        simpler = next((each for each in results if each.problem == failure.problem), None)
        if simpler is None:
            break
        failure = simpler
    return failure


def reproduction(failure, oracle):
    command = shlex.join([*oracle.compiler, "failure.cpp", *oracle.link_flags])
    return (
        f"// Expected: {' or '.join(failure.case.struct.outcomes)}. Found: {failure.problem}.\n"
        f"// {command} && ./a.out\n{Program([failure.case])}"
    )


def report(failure, oracle, folder):
    number = failure.case.number
    print(f"failed: struct {number}: {failure.problem}: {failure.case.struct}", flush=True)
    if folder:
        folder.mkdir(parents=True, exist_ok=True)
        (folder / f"{number}.cpp").write_text(reproduction(failure, oracle))
        (folder / f"{number}.txt").write_text(failure.output)


def main():
    options = parse_options()
    deadline = time.monotonic() + 60 * (math.inf if options.minutes is None else options.minutes)
    cases = cases_of(options)
    oracle = oracle_of(options)

    def check_batch(start):
        batch = cases[start : start + options.batch]
        return list(oracle.check(batch)) if time.monotonic() < deadline else []

    passed, failures = collections.Counter(), []
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        for results in pool.map(check_batch, range(0, len(cases), options.batch)):
            for result in results:
                if result.problem:
                    failures.append(result)
                    report(result, oracle, options.keep)
                else:
                    passed[result.outcome] += 1
            print(f"-- checked {passed.total() + len(failures)} of {len(cases)}", flush=True)

    failures.sort(key=lambda failure: failure.problem != "silent loss")
    for failure in failures[: options.shrink]:
        small = shrunk(failure, oracle, deadline)
        print(f"\n// Reduced from struct {failure.case.number}.\n{reproduction(small, oracle)}")
        print(*small.output.splitlines()[:OUTPUT_LINES_MAX], "", sep="\n")
    if failures:
        print("To get the program of a struct, repeat the command with `--only NUMBER`.")
    if unchecked := len(cases) - passed.total() - len(failures):
        print(f"{unchecked} not checked: the time was over, or they contain a type that has failed")
    counts = [f"{count} with {outcome}" for outcome, count in sorted(passed.items())]
    print(", ".join([f"seed {options.seed}", *counts]))
    print(f"{passed.total()} passed, {len(failures)} failed")
    return 1 if failures or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
