#!/usr/bin/env python3
"""Tests that bench/run stores no times from an uneven or slow machine."""

import contextlib
import importlib
import io
import itertools
import json
import os
import pathlib
import runpy
import sys
import tempfile
import unittest
import unittest.mock
from collections.abc import Iterable

sys.dont_write_bytecode = True
BENCH = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(BENCH))
steadiness = importlib.import_module("support.steadiness")

REPORT = {"benchmarks": [{"run_name": "stop", "real_time": 5, "time_unit": "ns"}]}


class Runs(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.build = pathlib.Path(folder.name)
        self.results = self.build / "results.json"
        program = self.build / "bench/bench_stop"
        program.parent.mkdir()
        program.write_text(f"#!/bin/sh\necho '{json.dumps(REPORT)}'\n")
        program.chmod(0o755)

    def status_with(self, times: Iterable[int], *options: str) -> int:
        """Runs a benchmark, while the fixed computation takes these times."""
        arguments = ["run", "micro", "--filter=^stop/", f"--build={self.build}", *options]
        with (unittest.mock.patch.object(steadiness, "time_computation", side_effect=times),
              unittest.mock.patch.object(sys, "argv", arguments),
              contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO())):
            return int(runpy.run_path(str(BENCH / "run"))["main"]())

    def store_with(self, times: Iterable[int], *options: str) -> int:
        return self.status_with(times, f"--json={self.results}", *options)

    def test_the_results_name_the_commit(self) -> None:
        with unittest.mock.patch("support.figures.commit", return_value="0123abcd"):
            self.assertEqual(self.store_with(itertools.repeat(100)), 0)
        self.assertEqual(json.loads(self.results.read_text())["commit"], "0123abcd")

    def test_an_even_run_stores_its_times_and_the_computation(self) -> None:
        self.assertEqual(self.store_with(itertools.cycle([100, 105, 110])), 0)
        self.assertEqual(json.loads(self.results.read_text())["machine"]["computation_ns"], 105)

    def test_an_uneven_run_writes_no_file(self) -> None:
        tables = self.build / "tables.md"
        self.assertEqual(self.store_with(itertools.cycle([100, 130]), f"--markdown={tables}"), 3)
        self.assertFalse(self.results.exists() or tables.exists())

    def test_an_uneven_run_succeeds_if_it_stores_nothing_or_is_a_test(self) -> None:
        self.assertEqual(self.status_with(itertools.cycle([100, 130])), 0)
        self.assertEqual(self.store_with(itertools.cycle([100, 130]), "--tiny"), 0)

    def test_a_slow_run_does_not_replace_a_faster_one(self) -> None:
        self.store_with(itertools.repeat(100))
        stored = self.results.read_text()
        self.assertEqual(self.store_with(itertools.repeat(150)), 3)
        self.assertEqual(self.results.read_text(), stored)

    def test_a_slow_run_replaces_the_results_of_another_processor(self) -> None:
        self.store_with(itertools.repeat(100))
        stored = json.loads(self.results.read_text())
        stored["machine"]["processor"] = "another"
        self.results.write_text(json.dumps(stored))
        self.assertEqual(self.store_with(itertools.repeat(150)), 0)


class Probes(unittest.TestCase):
    def test_a_rare_delay_is_tolerated(self) -> None:
        probe = steadiness.Probe()
        probe.times = [100] * 19 + [500]
        self.assertEqual(probe.objection({"processor": "any"}, None), "")

    def test_a_sample_leaves_all_cores_to_the_next_benchmark(self) -> None:
        cores = os.sched_getaffinity(0)
        steadiness.Probe().sample()
        self.assertEqual(os.sched_getaffinity(0), cores)


if __name__ == "__main__":
    unittest.main()
