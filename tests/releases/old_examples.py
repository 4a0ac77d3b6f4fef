#!/usr/bin/env python3
"""Compiles the examples of the last release with today's library, and runs them.

They get only the upgrade steps that the changelog lists for them.

usage: old_examples.py BUILD_FOLDER FOLDER_OF_POSTGRESQL COMPILER...

CASTY_EXAMPLES selects programs by a regular expression for their names.
"""

import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from release_build import ROOT, check_commit, last_release, run

BUILD, POSTGRES, *COMPILER = sys.argv[1:]
LIBRARIES = pathlib.Path(BUILD) / "src"
FLAGS = ["-std=c++20", "-O0", "-w", "-pthread", f"-I{ROOT / 'include'}", "-Iexamples"]
FLAGS += run(["pkg-config", "--cflags", "libpq"]).split()
LINKED = [f"-L{LIBRARIES}", f"-Wl,-rpath,{LIBRARIES}"]
LINKED += ["-lcasty-http", "-lcasty-ddata", "-lcasty-cluster", "-lcasty-observe", "-lcasty-core"]
LINKED += ["-lcrypto", "-lpq", "-lsqlite3", "-lutf8proc", "-pthread"]
NEEDS_SERVER = ("18_", "26_", "35_")
# The arguments of each run in one folder, and the end of its output. `node` and `service` are only
# compiled and linked, because they have fixed ports.
TUTORIAL = {
    "day": [([], "egypt: 2\nrome: 2\negypt: 4\n")],
    "stored": [([], "egypt: 2\n"), ([], "egypt: 4\n")],
    "ticket": [(["sell"], "sold\n"), ([], "the ticket has expired\n")],
    "node": [],
    "service": [],
}
# The code that the upgrade steps remove.
REMOVED = re.compile(
    r",\s*\.edition = 2027|\w+\.(edition|waits_for_started|safe_defaults\.\w+) = \w+;"
)


def extract(commit):
    check_commit(commit)
    folder = pathlib.Path(BUILD) / "old_examples" / commit
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    run(["git", "-C", ROOT, "archive", "-o", folder / "source.tar", commit])
    run(["tar", "-xf", "source.tar"], cwd=folder)
    for each in folder.glob("examples/**/*.?pp"):
        each.write_text(REMOVED.sub("", each.read_text()))
    return folder


def programs_of(folder):
    """The sources of each program, by its name."""
    examples = folder / "examples"
    programs = {each.stem: [each] for each in sorted(examples.glob("[0-9]*.cpp"))}
    programs |= {each.stem: [each] for each in sorted(examples.glob("getting_started/*.cpp"))}
    programs["shop"] = [examples / "shop/main.cpp", *examples.glob("shop/bank.cpp")]
    programs["shop_client"] = [examples / "shop/client.cpp"]
    ledger = sorted(examples.glob("ledger/**/*.cpp"))
    ledger = [each for each in ledger if each.name != "no_postgres_place.cpp"]
    programs["ledger"] = ledger_units(folder, ledger)
    programs["schema_lock"] = [examples / "schema_lock/main.cpp"]
    return programs


def ledger_units(folder, sources):
    """Joins the sources as the build of the release does, which saves most of their time."""
    ledger = folder / "examples/ledger"
    alone = [ledger / "main.cpp", ledger / "options.cpp"]
    joined = [each.relative_to(ledger) for each in sources if each not in alone]
    unity = [sys.executable, folder / "tools/unity.py"]
    run([*unity, "--into", ledger, "unit", ledger, *joined])
    return alone + [ledger / each for each in run([*unity, "unit", ledger, *joined]).split()]


def compile_source(folder, source):
    relative = source.relative_to(folder)
    run([*COMPILER, *FLAGS, "-c", relative, "-o", relative.with_suffix(".o")], cwd=folder)


def check_ledger(program):
    with tempfile.TemporaryDirectory() as work:
        options = ["--transactions=2000", "--accounts=50", "--seed=1"]
        run([program, "generate", *options, "day.csv"], cwd=work)
        run([program, "run", "day.csv"], cwd=work)
        run([program, "verify", "day.csv"], cwd=work)


def check_runs(program, runs):
    with tempfile.TemporaryDirectory() as work:
        for arguments, expected in runs:
            if not (output := run([program, *arguments], cwd=work)).endswith(expected):
                sys.exit(f"expected:\n{expected}got:\n{output}")


def check(folder, name, sources):
    program = folder / name
    run([*COMPILER, *(each.with_suffix(".o") for each in sources), "-o", program, *LINKED])
    compare = [sys.executable, folder / "tests/support/check_output.py", sources[0], program]
    if name == "ledger":
        check_ledger(program)
    elif name == "counter_test":
        run([program])
    elif name == "museum_test":  # shows how a seed finds a wrong assumption
        done = subprocess.run([program], capture_output=True, text=True, check=False)
        if done.returncode != 1 or "expected int 2, but received int 3" not in done.stderr:
            sys.exit(f"the test has not found its mistake:\n{done.stdout}{done.stderr}")
    elif name in TUTORIAL:
        check_runs(program, TUTORIAL[name])
    elif name == "shop_client":
        run([sys.executable, folder / "tests/examples/shop_client.py", folder / "shop", program])
    elif name == "schema_lock":
        run([program, sources[0].with_name("schema.lock")])
    elif name.startswith("19_"):
        run([sys.executable, next(folder.glob("tests/*/two_processes.py")), program])
    elif name.startswith(NEEDS_SERVER):
        run([sys.executable, ROOT / "tests/support/postgres_server.py", POSTGRES, *compare])
    else:
        run(compare, cwd=folder)


def main():
    passed = failed = 0
    folder = extract(last_release())
    programs = {
        name: sources for name, sources in programs_of(folder).items()
        if re.search(os.environ.get("CASTY_EXAMPLES", ""), name)
    }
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
            print(f"{name}: {failure}")
            failed += 1
    print(f"{passed} passed, {failed} failed")
    return failed != 0 or passed == 0


if __name__ == "__main__":
    sys.exit(main())
