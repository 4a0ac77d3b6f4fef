#!/usr/bin/env python3
"""Tests the evaluation of goals, the parser for the output of other libraries, and the plot."""

import json
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "bench"))

from support import aged, aged_cluster, failures, figures, goals, increments, ledger, plot

RATES = {"caf": 10, "erlang": 3}


def judge(goal, measured, rivals=None):
    rows = goals.judged([goal], measured, rivals or {}, statistics.median)
    return next(iter(rows))


class Verdicts(unittest.TestCase):
    def test_a_median_decides(self):
        goal = goals.Goal(goals.PATH, "", "a", at_most=10)
        self.assertEqual(judge(goal, {"a": [9, 10, 90]})["verdict"], "met")
        self.assertEqual(judge(goal, {"a": [9, 11, 12]})["verdict"], "missed")

    def test_a_bench_that_did_not_run_is_not_measured(self):
        goal = goals.Goal(goals.PATH, "", "a", at_most=10)
        self.assertEqual(judge(goal, {})["verdict"], "not measured")

    def test_allocations_miss_a_goal_of_none(self):
        goal = goals.Goal(goals.PATH, "", "a", at_most=10, no_allocations=True)
        self.assertEqual(judge(goal, {"a": [9], "a/allocations": [0]})["verdict"], "met")
        self.assertEqual(judge(goal, {"a": [9], "a/allocations": [0.01]})["verdict"], "missed")

    def test_more_is_better_where_a_goal_says_so(self):
        goal = goals.Goal(goals.CORES, "", "a", at_least=1.8)
        self.assertEqual(judge(goal, {"a": [1.8]})["verdict"], "met")
        self.assertEqual(judge(goal, {"a": [1.7]})["verdict"], "missed")

    def test_a_figure_over_another_and_less_another(self):
        measured = {"a": [30], "b": [20]}
        over = goals.Goal(goals.PATH, "", "a", at_most=2, over="b")
        minus = goals.Goal(goals.PATH, "", "a", at_most=2, minus="b")
        self.assertEqual(judge(over, measured)["value"], 1.5)
        self.assertEqual(judge(minus, measured)["value"], 10)
        self.assertEqual(judge(minus, measured)["verdict"], "missed")

    def test_each_rival_must_be_left_behind(self):
        goal = goals.Goal(goals.BESIDE, "", "a", rates=RATES)
        rivals = {"caf": {"a": [100]}, "erlang": {"a": [30]}}
        self.assertEqual(judge(goal, {"a": [10]}, rivals)["verdict"], "met")
        self.assertEqual(judge(goal, {"a": [10.1]}, rivals)["verdict"], "missed")

    def test_a_missing_rival_leaves_a_goal_open_unless_another_is_too_fast(self):
        goal = goals.Goal(goals.BESIDE, "", "a", rates=RATES)
        rivals = {"caf": None, "erlang": {"a": [30]}}
        self.assertEqual(judge(goal, {"a": [10]}, rivals)["verdict"], "not measured")
        self.assertEqual(judge(goal, {"a": [11]}, rivals)["verdict"], "missed")

    def test_a_rival_that_lacks_the_figure_leaves_a_goal_open(self):
        goal = goals.Goal(goals.BESIDE, "", "a", rates=RATES)
        rivals = {"caf": {"b": [100]}, "erlang": {"a": [30]}}
        self.assertEqual(judge(goal, {"a": [10]}, rivals)["verdict"], "not measured")

    def test_a_rate_is_shown_per_second_and_compared_by_its_time(self):
        goal = goals.Goal(goals.REPLICATED, "", "a", rates={"redis": 2}, is_rate=True)
        [row] = goals.judged([goal], {"a": [1e3, 2e3, 4e3]}, {"redis": {"a": [2e3]}}, min)
        self.assertEqual((row["value"], row["least"], row["greatest"]), (1e6, 25e4, 1e6))
        self.assertEqual(row["rivals"], {"redis": (5e5, 2)})
        self.assertEqual(row["verdict"], "met")

    def test_each_replicated_figure_has_a_goal(self):
        names = {f"{medium}/{name}" for medium in increments.MEDIA
                 for name in (*increments.LOADS, *increments.KILLS)} | {"postgres/many"}
        self.assertEqual(names, {goal.bench.removesuffix("/p99")
                                 for goal in goals.replication() if goal.rates})

    def test_each_goal_stands_once_in_its_table(self):
        known = [(goal.table, goal.what)
                 for goal in (*goals.all_goals(), *goals.cluster(), *goals.failures(),
                              *goals.replication(), *goals.data(), *goals.catch_up(),
                              *goals.service(), *goals.aged_service())]
        self.assertEqual(len(known), len(set(known)))


class Lines(unittest.TestCase):
    def test_times_are_in_nanoseconds_and_bytes_as_they_are(self):
        read = figures.lines_of("# 1.1.0\na 2 ms\na 4 ms\nb/bytes 120 B\n")
        self.assertEqual(read, {"version": "1.1.0", "a": [2e6, 4e6], "b/bytes": [120]})

    def test_a_name_says_nothing_of_how_it_was_timed(self):
        self.assertEqual(figures.name_of("cold/state:16/iterations:1/manual_time"), "cold/state:16")


class Failures(unittest.TestCase):
    def test_the_longest_time_of_an_event_counts(self):
        printed = "cut: noticed after 1.5 s and 2.5 s, together 9.0 s\ncut: noticed after 2.0 s\n"
        self.assertEqual(failures.longest_seconds(printed, "noticed"), 2.5)
        self.assertRaises(RuntimeError, failures.longest_seconds, printed, "removed")

    def test_each_figure_has_a_goal(self):
        names = {f"{each.name}/{event}" for each in failures.SCENARIOS for event in each.events}
        self.assertEqual(names, {goal.bench for goal in goals.failures()})

    def test_each_scenario_is_a_test_that_prints_its_events(self):
        for scenario in failures.SCENARIOS:
            [source] = ROOT.glob(f"tests/*/{scenario.test}.py")
            cases = [f"def {case.split('.')[1]}(" for case in scenario.cases]
            for text in (*cases, *scenario.events.values()):
                self.assertIn(text, source.read_text())

    def test_the_failover_of_the_ledger_may_take_ten_seconds(self):
        [goal] = goals.ledger()
        for seconds, verdict in (("9.9", "met"), ("10.1", "missed")):
            measured = ledger.failover_seconds(f"nodes: 3\nfailover_seconds: {seconds}\n")
            self.assertEqual(judge(goal, {goal.bench: [measured * 1e9]})["verdict"], verdict)
        self.assertRaises(RuntimeError, ledger.failover_seconds, "nodes: 3\n")


class Aged(unittest.TestCase):
    def test_a_failed_request_counts_in_the_percentile(self):
        outcomes = [aged.Outcome(1, "")] * 98 + [aged.Outcome(9, "timeout"), aged.Outcome(10, "")]
        self.assertEqual(aged.summary("old", outcomes),
                         {"old/sent": 100, "old/failed": 1, "old/p99": 9, "old/longest": 10})

    def test_only_old_entities_without_a_replay_version_may_fail(self):
        measured = {f"aged/large/{phase}/{group}/failed": [1]
                    for phase in goals.AGED_PHASES for group in ("old", "unrelated")}
        missed = {goal.bench for goal in goals.aged_service()
                  if judge(goal, measured)["verdict"] == "missed"}
        self.assertEqual(set(measured) - missed, {"aged/large/unversioned/old/failed"})

    def test_a_filter_selects_sizes_and_phases(self):
        self.assertEqual(aged.selected("update"), {"small": ["update"], "large": ["update"]})
        self.assertEqual(aged.selected("large/check|turn"), {"large": ["check"], "turnover": []})

    def test_a_node_logs_the_text_that_counts_as_a_slow_store(self):
        source = ROOT / "src/replication/list_keeper.cpp"
        self.assertIn(aged_cluster.SLOW_STORE, source.read_text())


class Plot(unittest.TestCase):
    def test_the_chart_of_the_manual_shows_the_stored_results_of_the_job(self):
        with tempfile.NamedTemporaryFile("r") as chart:
            subprocess.run([sys.executable, ROOT / "bench/run", "--svg", chart.name], check=True)
            drawn = chart.read()
        self.assertIn("The job", drawn)
        self.assertEqual(drawn, (ROOT / "docs/performance.svg").read_text())

    def test_bars_are_as_long_as_the_figures(self):
        bars = [("casty", 10, "10 ns"), ("CAF", 100, "100 ns")]
        drawn = plot.plot({"Times": [("ping-pong", bars)]})
        widths = [float(width) for width in re.findall(r'<rect[^>]* width="([\d.]+)"', drawn)]
        self.assertEqual(widths, [plot.BARS / 10, plot.BARS])
        self.assertIn(">100 ns</text>", drawn)

    def test_the_stored_results_have_each_goal_beside_rivals(self):
        stored = json.loads((ROOT / "bench/results.json").read_text())
        by_name = {each["name"]: each["values"] for each in stored["figures"]}
        rated = [goal for goal in goals.beside_rivals() if goal.rates]
        for row in goals.judged(rated, by_name, stored["rivals"], statistics.median):
            self.assertEqual(set(row["rivals"]), set(row["rates"]), row["what"])


if __name__ == "__main__":
    unittest.main()
