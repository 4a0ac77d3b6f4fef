#!/usr/bin/env python3
"""Tests the turns of compared systems, their ratios, and the control that makes a run valid."""

import contextlib
import functools
import importlib
import io
import json
import pathlib
import runpy
import sys
import tempfile
import unittest
import unittest.mock

sys.dont_write_bytecode = True
BENCH = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(BENCH))
published = importlib.import_module("support.published")
rounds = importlib.import_module("support.rounds")

# It prints the next line of a file as its time.
CASTY = """#!/bin/sh
read -r time < "$0.times" && sed -i 1d "$0.times"
echo '{"benchmarks": [{"run_name": "ping_pong", "time_unit": "ns", "real_time": '$time'}]}'
"""
RIVAL = "#!/bin/sh\nprintf '# 1.0\\nping_pong 1000 ns\\n'\n"


class Turns(unittest.TestCase):
    def test_a_machine_that_slows_down_changes_no_ratio(self) -> None:
        order: list[str] = []

        def turn(system: str, cost: int) -> dict[str, int]:
            slowdown = 3 ** (len(order) // 2)
            order.append(system)
            return {"load": cost * slowdown}

        values = rounds.take_turns({"casty": functools.partial(turn, "casty", 10),
                                    "rival": functools.partial(turn, "rival", 20)}, 3)

        self.assertEqual(order, ["casty", "rival", "rival", "casty", "casty", "rival"])
        self.assertEqual(rounds.ratios(values["rival"]["load"], values["casty"]["load"]), [2, 2, 2])

    def test_one_disturbed_round_moves_neither_the_median_nor_the_quartiles(self) -> None:
        self.assertEqual(rounds.Quartiles.of([1, 2, 3, 4, 500]), (2, 3, 4))

    def test_two_runs_may_differ_by_fifteen_percent(self) -> None:
        def results(time_of_rival: int) -> object:
            return published.Results({"ping_pong": [1]}, {"caf": {"ping_pong": [time_of_rival]}})

        for time_of_rival, verdict in ((114, "met"), (116, "missed"), (88, "met"), (86, "missed")):
            _head, row = published.differences(results(100), results(time_of_rival))
            self.assertEqual(row[-1], verdict)


class Runs(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.build = pathlib.Path(folder.name)
        self.results = self.build / "results.json"
        (self.build / "bench/rivals").mkdir(parents=True)
        for name, text in (("bench_ping_pong", CASTY), ("rivals/rival_caf", RIVAL)):
            (self.build / "bench" / name).write_text(text)
            (self.build / "bench" / name).chmod(0o755)

    def status_with(self, control: int, *options: str) -> int:
        """Runs three rounds, in which casty takes 100 ns."""
        times = (100, control, control, 100, 100, control)
        (self.build / "bench/bench_ping_pong.times").write_text("".join(f"{t}\n" for t in times))
        arguments = ["run", "actors", "--filter=^ping_pong", "--repeat=3", f"--build={self.build}"]
        with (unittest.mock.patch.object(sys, "argv", [*arguments, *options]),
              contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO())):
            return int(runpy.run_path(str(BENCH / "run"))["main"]())

    def test_a_valid_run_stores_its_commit_its_control_and_its_rivals(self) -> None:
        with unittest.mock.patch("support.figures.commit", return_value="0123abcd"):
            self.assertEqual(self.status_with(109, f"--json={self.results}"), 0)
        stored = json.loads(self.results.read_text())
        self.assertEqual((stored["commit"], stored["controls"]), ("0123abcd", {"actors": 1.09}))
        self.assertEqual(stored["rivals"]["caf"], {"ping_pong": [1000] * 3, "version": "1.0"})

    def test_a_run_in_which_casty_differs_from_itself_fails_and_writes_no_file(self) -> None:
        tables = self.build / "tables.md"
        for control in (89, 111):
            self.assertEqual(self.status_with(control), 3)
            self.assertEqual(
                self.status_with(control, f"--json={self.results}", f"--markdown={tables}"), 3)
        self.assertFalse(self.results.exists() or tables.exists())

    def test_a_test_of_the_benchmarks_needs_no_valid_control(self) -> None:
        self.assertEqual(self.status_with(200, "--tiny"), 0)


if __name__ == "__main__":
    unittest.main()
