#!/usr/bin/env python3
"""Tests that a suite of bench/run selects only its own targets and packages.

usage: needs_test.py BUILD_FOLDER [TEST...]

Only the tests of the class `Programs` need compiled benchmarks.
"""

import importlib
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
BENCH = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(BENCH))
figures = importlib.import_module("support.figures")
names = importlib.import_module("support.names")

POSTGRES = {"libpq-dev", "postgresql"}
NONE: set[str] = set()


def run(*command: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([str(word) for word in command], capture_output=True, text=True,
                          timeout=60, check=True)


def needed(kind: str, arguments: str) -> set[str]:
    lines = run(sys.executable, BENCH / "run", "--dry-run", *arguments.split()).stdout.splitlines()
    return {line.removeprefix(f"{kind} ") for line in lines if line.startswith(f"{kind} ")}


class Selection(unittest.TestCase):
    def test_a_suite_builds_the_programs_of_its_folder(self) -> None:
        for suite in ("savina", "micro", "cluster"):
            programs = {f"bench/bench_{each.stem}" for each in BENCH.glob(f"{suite}/*.cpp")}
            self.assertEqual(needed("target", suite), programs)

    def test_a_selection_needs_only_its_program_and_its_packages(self) -> None:
        for arguments, program, packages in (
            ("savina --filter skynet/workers:2", "skynet", NONE),
            ("micro --filter tokens:1000", "ring", NONE),
            ("goals --filter ^ask/manual_time", "ask_from_thread", NONE),
            ("micro --filter postgres_failover", "persist_postgres", POSTGRES),
            ("cluster --filter=-attack", "member_changes", NONE),
            ("service --filter job", "service_node", NONE),
            ("replication", "counter_node", POSTGRES),
            ("replication --filter sqlite", "counter_node", NONE),
            ("counts --filter job", "main_paths", {"valgrind"}),
            ("data", "data_node", NONE),
            ("catch_up", "counter_node", NONE),
            ("overload", "overload_node", NONE),
            ("aged --filter large/update", "aged_node", NONE),
        ):
            with self.subTest(arguments):
                arguments += " --no-rivals"
                self.assertEqual(needed("target", arguments), {f"bench/bench_{program}"})
                self.assertEqual(needed("package", arguments), {"libbenchmark-dev"} | packages)

    def test_the_journal_of_the_service_is_compared_with_plain_sql(self) -> None:
        self.assertEqual(needed("target", "service --no-rivals"),
                         {"bench/bench_service_node", "bench/bench_store_client"})
        self.assertEqual(needed("package", "service --no-rivals"), {"libbenchmark-dev"} | POSTGRES)

    def test_http_needs_postgres_only_with_its_driver_for_node(self) -> None:
        self.assertEqual(needed("target", "http"),
                         {"bench/bench_http_node", "bench/bench_store_client"})
        self.assertEqual(needed("package", "http"), {"libbenchmark-dev"})
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "node_modules/pg").mkdir(parents=True)
            # A dry run only checks that the program exists, so the test needs no Node.js.
            self.assertLess(POSTGRES, needed("package", f"http --npm {folder} --node true"))

    def test_counts_need_only_the_tools_of_their_parts(self) -> None:
        for arguments, tools in (("goal_counts", {"valgrind", "linux-perf"}),
                                 ("goal_counts --filter actors", {"valgrind"})):
            self.assertEqual(needed("package", arguments), {"libbenchmark-dev"} | tools)
        self.assertIn("bench/bench_instructions", needed("target", "goals"))

    def test_failures_install_postgres_only_for_five_hosts(self) -> None:
        self.assertEqual(needed("package", "failures --filter ledger"), {"libutf8proc-dev"})
        self.assertFalse(POSTGRES & needed("package", "failures --filter three|silent_cut"))
        self.assertLess(POSTGRES, needed("package", "failures --filter partition"))

    def test_actors_need_no_server_and_only_their_own_suite_builds_rivals(self) -> None:
        self.assertEqual(needed("package", "savina actors"), {"libbenchmark-dev"})
        self.assertFalse(needed("rival", "savina"))
        self.assertTrue(needed("rival", "actors"))

    def test_a_published_part_builds_only_its_programs(self) -> None:
        self.assertEqual(needed("target", "published --filter crowded"),
                         {"bench/bench_service_node"})

    def test_local_benchmarks_compile_only_the_libraries_that_they_use(self) -> None:
        for arguments, unused in (("savina", "persistence"), ("micro --filter ^ring", "remote")):
            commands = run("ninja", "-C", BUILD, "-t", "commands", *needed("target", arguments))
            self.assertIn("unit-runtime", commands.stdout)
            self.assertNotIn(f"unit-{unused}", commands.stdout)

    def test_a_wrong_filter_is_refused(self) -> None:
        for pattern, error in (("postgres", "selects no benchmark"), ("(", "regular expression")):
            with self.assertRaises(subprocess.CalledProcessError) as refusal:
                needed("target", f"savina --filter {pattern}")
            self.assertEqual(refusal.exception.returncode, 2)
            self.assertIn(error, refusal.exception.stderr)


class Programs(unittest.TestCase):
    def test_names_txt_lists_the_benchmarks_of_each_program(self) -> None:
        built = list(figures.programs(BUILD, ("micro", "savina", "cluster")))
        self.assertTrue(built)
        for suite, program in built:
            with self.subTest(program.name):
                printed = run(program, "--benchmark_list_tests").stdout.split()
                listed = names.benchmarks()[f"{suite}/{program.name.removeprefix('bench_')}"]
                self.assertCountEqual(map(figures.name_of, printed), listed)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main()
