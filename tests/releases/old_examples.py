#!/usr/bin/env python3
"""Compiles the unchanged examples of each release with today's library, and runs them.

usage: old_examples.py BUILD_FOLDER FOLDER_OF_POSTGRESQL COMPILER...
"""

import concurrent.futures
import os
import pathlib
import shutil
import sys
import tempfile

from release_build import ROOT, check_commit, run

LISTED = (ROOT / "tests/releases/cluster_releases.txt").read_text().splitlines()
RELEASES = ["1bf866f", *(line for line in LISTED if not line.startswith("#"))]
BUILD, POSTGRES, *COMPILER = sys.argv[1:]
LIBRARIES = pathlib.Path(BUILD) / "src"
FLAGS = ["-std=c++20", "-O0", "-w", "-pthread", f"-I{ROOT / 'include'}", "-Iexamples"]
FLAGS += run(["pkg-config", "--cflags", "libpq"]).split()
LINKED = [f"-L{LIBRARIES}", f"-Wl,-rpath,{LIBRARIES}", "-lcasty-cluster", "-lcasty-core"]
LINKED += ["-lcrypto", "-lpq", "-lsqlite3", "-pthread"]
NEEDS_SERVER = ("18_", "25_", "26_")
# With `overflow::backpressure`, `tell` threw in 1bf866f. The changelog names this difference.
CHANGED_OUTPUT = {
    ("1bf866f", "11_mailbox"): (
        "// mailbox_full\n// try_tell: 0\n",
        "// dead letter: Print, overflow\n",
    ),
}


def extract(commit):
    check_commit(commit)
    folder = pathlib.Path(BUILD) / "old_examples" / commit
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    run(["git", "-C", ROOT, "archive", "-o", folder / "source.tar", commit, "examples", "tests"])
    run(["tar", "-xf", "source.tar"], cwd=folder)
    return folder


def programs_of(folder):
    """The sources of each program, by its name."""
    examples = folder / "examples"
    programs = {each.stem: [each] for each in sorted(examples.glob("[0-9]*.cpp"))}
    programs |= {each.stem: [each] for each in sorted(examples.glob("getting_started/*.cpp"))}
    ledger = sorted(examples.glob("ledger/**/*.cpp"))
    programs["ledger"] = [each for each in ledger if each.name != "no_postgres_place.cpp"]
    return programs


def compile_source(folder, source):
    relative = source.relative_to(folder)
    run([*COMPILER, *FLAGS, "-c", relative, "-o", relative.with_suffix(".o")], cwd=folder)


def check_ledger(program):
    with tempfile.TemporaryDirectory() as work:
        options = ["--transactions=2000", "--accounts=50", "--seed=1"]
        run([program, "generate", *options, "day.csv"], cwd=work)
        run([program, "run", "day.csv"], cwd=work)
        run([program, "verify", "day.csv"], cwd=work)


def check(folder, name, sources):
    program = folder / name
    run([*COMPILER, *(each.with_suffix(".o") for each in sources), "-o", program, *LINKED])
    expected = folder / f"{name}.expected"
    old_lines, new_lines = CHANGED_OUTPUT.get((folder.name, name), ("", ""))
    expected.write_text(sources[0].read_text().replace(old_lines, new_lines))
    compare = [sys.executable, folder / "tests/support/check_output.py", expected, program]
    if name == "ledger":
        check_ledger(program)
    elif name == "counter_test":
        run([program])
    elif name.startswith("19_"):
        run([sys.executable, next(folder.glob("tests/*/two_processes.py")), program])
    elif name.startswith(NEEDS_SERVER):
        run([sys.executable, ROOT / "tests/support/postgres_server.py", POSTGRES, *compare])
    else:
        run(compare, cwd=folder)


def main():
    passed = failed = 0
    for commit in RELEASES:
        folder = extract(commit)
        programs = programs_of(folder)
        with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
            compiled = {
                name: [pool.submit(compile_source, folder, each) for each in sources]
                for name, sources in programs.items()
            }
        for name, sources in programs.items():
            try:
                for each in compiled[name]:
                    each.result()
                check(folder, name, sources)
                passed += 1
            except SystemExit as failure:
                print(f"{commit}, {name}: {failure}")
                failed += 1
    print(f"{passed} passed, {failed} failed")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
