#!/usr/bin/env python3
"""Tests the evaluation of goals, the parser for the output of other libraries, and the plot."""

import argparse
import contextlib
import io
import json
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "bench"))

from support import actors, aged, aged_cluster, callgrind, counts, failures, figures, goals
from support import increments, ledger, names, plot, published, servers, stores, verdicts, web

RATES = {"caf": 10, "erlang": 3}


def judge(goal, measured, rivals=None):
    rows = verdicts.judged([goal], measured, rivals or {}, statistics.median)
    return next(iter(rows))


def goal_of(suite, bench):
    [goal] = (each for each in suite() if each.bench == bench)
    return goal


class Verdicts(unittest.TestCase):
    def test_a_median_decides(self):
        goal = verdicts.Goal(goals.PATH, "", "a", at_most=10)
        self.assertEqual(judge(goal, {"a": [9, 10, 90]})["verdict"], "met")
        self.assertEqual(judge(goal, {"a": [9, 11, 12]})["verdict"], "missed")

    def test_a_bench_that_did_not_run_is_not_measured(self):
        goal = verdicts.Goal(goals.PATH, "", "a", at_most=10)
        self.assertEqual(judge(goal, {})["verdict"], "not measured")

    def test_allocations_miss_a_goal_of_none(self):
        goal = verdicts.Goal(goals.PATH, "", "a", at_most=10, no_allocations=True)
        self.assertEqual(judge(goal, {"a": [9], "a/allocations": [0]})["verdict"], "met")
        self.assertEqual(judge(goal, {"a": [9], "a/allocations": [0.01]})["verdict"], "missed")

    def test_more_is_better_where_a_goal_says_so(self):
        goal = verdicts.Goal(goals.CORES, "", "a", at_least=1.8)
        self.assertEqual(judge(goal, {"a": [1.8]})["verdict"], "met")
        self.assertEqual(judge(goal, {"a": [1.7]})["verdict"], "missed")

    def test_a_figure_over_another_and_less_another(self):
        measured = {"a": [30], "b": [20]}
        over = verdicts.Goal(goals.PATH, "", "a", at_most=2, over="b")
        minus = verdicts.Goal(goals.PATH, "", "a", at_most=2, minus="b")
        self.assertEqual(judge(over, measured)["value"], 1.5)
        self.assertEqual(judge(minus, measured)["value"], 10)
        self.assertEqual(judge(minus, measured)["verdict"], "missed")

    def test_a_baseline_makes_the_verdict_independent_of_the_machine(self):
        goal = verdicts.Goal(goals.PATH, "", "a", at_most=2, baseline="b")
        for speed in (1, 100):
            row = judge(goal, {"a": [20 * speed], "b": [10 * speed]})
            self.assertEqual((row["value"], row["ratio"], row["verdict"]), (20 * speed, 2, "met"))
            self.assertEqual(judge(goal, {"a": [21 * speed], "b": [10 * speed]})["verdict"],
                             "missed")

    def test_a_missing_baseline_leaves_a_goal_open_unless_the_benchmark_allocates(self):
        goal = verdicts.Goal(goals.PATH, "", "a", at_most=2, baseline="b", no_allocations=True)
        self.assertEqual(judge(goal, {"a": [1]})["verdict"], "not measured")
        self.assertEqual(judge(goal, {"a": [1], "a/allocations": [1]})["verdict"], "missed")

    def test_each_rival_must_be_left_behind(self):
        goal = verdicts.Goal(goals.BESIDE, "", "a", rates=RATES)
        rivals = {"caf": {"a": [100]}, "erlang": {"a": [30]}}
        self.assertEqual(judge(goal, {"a": [10]}, rivals)["verdict"], "met")
        self.assertEqual(judge(goal, {"a": [10.1]}, rivals)["verdict"], "missed")

    def test_a_missing_rival_leaves_a_goal_open_unless_another_is_too_fast(self):
        goal = verdicts.Goal(goals.BESIDE, "", "a", rates=RATES)
        rivals = {"caf": None, "erlang": {"a": [30]}}
        self.assertEqual(judge(goal, {"a": [10]}, rivals)["verdict"], "not measured")
        self.assertEqual(judge(goal, {"a": [11]}, rivals)["verdict"], "missed")

    def test_a_rival_that_lacks_the_figure_leaves_a_goal_open(self):
        goal = verdicts.Goal(goals.BESIDE, "", "a", rates=RATES)
        rivals = {"caf": {"b": [100]}, "erlang": {"a": [30]}}
        self.assertEqual(judge(goal, {"a": [10]}, rivals)["verdict"], "not measured")

    def test_a_rate_is_shown_per_second_and_compared_by_its_time(self):
        goal = verdicts.Goal(goals.REPLICATED, "", "a", rates={"redis": 2}, is_rate=True)
        [row] = verdicts.judged([goal], {"a": [1e3, 2e3, 4e3]}, {"redis": {"a": [2e3, 4e3, 8e3]}},
                                min)
        self.assertEqual((row["value"], row["least"], row["greatest"]), (1e6, 25e4, 1e6))
        self.assertEqual(row["rivals"], {"redis": (5e5, (2, 2, 2))})
        self.assertEqual(row["verdict"], "met")

    def test_each_replicated_figure_has_a_goal(self):
        names = {f"{medium}/{name}" for medium in increments.MEDIA
                 for name in (*increments.LOADS, *increments.KILLS)} | {"postgres/many"}
        self.assertEqual(names, {goal.bench.removesuffix("/p99")
                                 for goal in goals.replication() if goal.rates})

    def test_each_goal_stands_once_in_its_table(self):
        known = [(goal.table, goal.what) for suite in goals.of_all_suites() for goal in suite]
        self.assertEqual(len(known), len(set(known)))


class Goals(unittest.TestCase):
    def test_only_a_deadline_limits_a_time_or_a_rate(self):
        for goal in (goal for suite in goals.of_all_suites() for goal in suite):
            has_limit = goal.at_most is not None or goal.at_least is not None
            if has_limit and (goal.unit in figures.UNITS or goal.unit.endswith("/s")):
                self.assertTrue(goal.baseline or goal.is_deadline, goal)

    def test_a_message_and_an_ask_have_limits_on_their_instructions(self):
        measured = counts.counts_in("ping-pong: 150.0 instructions\nask: 550.1 instructions\n")
        measured = {name: [count] for name, count in measured.items()}
        self.assertEqual([judge(goal, measured)["verdict"] for goal in goals.instructions()],
                         ["met", "missed", "not measured"])

    def test_no_program_may_take_over_a_fifth_longer_on_two_workers(self):
        for goal in goals.scaling():
            self.assertEqual(judge(goal, {goal.bench: [121], goal.over: [100]})["verdict"],
                             "missed")
        goal = goal_of(goals.scaling, "big/workers:2")
        self.assertEqual(judge(goal, {goal.bench: [120], goal.over: [100]})["verdict"], "met")

    def test_each_way_to_a_local_entity_has_its_goal_on_one_worker_and_on_two(self):
        limits = {"tell_sharded": 3, "ask_sharded": 2.5, "tell_hosted": 6, "ask_hosted": 12}
        expected = {f"{name}/workers:{workers}": limit
                    for name, limit in limits.items() for workers in (1, 2)}
        self.assertEqual({goal.bench: goal.at_most for goal in goals.local_entities()},
                         {f"{name}/over_plain": limit for name, limit in expected.items()})
        self.assertLess(set(expected), set(names.benchmarks()["micro/entities"]))

    def test_http_must_be_ten_times_tuned_restate_and_three_times_postgres(self):
        goal = goal_of(goals.web, "http/job")
        for restate, postgres, verdict in ((100, 30, "met"), (99, 30, "missed"),
                                           (100, 29, "missed"), (None, 30, "not measured")):
            rivals = {"restate_tuned": restate and {"http/job": [restate]},
                      "node_postgres": {"http/job": [postgres]}}
            self.assertEqual(judge(goal, {"http/job": [10]}, rivals)["verdict"], verdict)

    def test_the_stored_results_have_each_baseline(self):
        stored = json.loads((ROOT / "bench/results.json").read_text())
        baselines = {goal.baseline for goal in goals.all_goals() if goal.baseline}
        self.assertLess(baselines, {each["name"] for each in stored["figures"]})

    def test_the_stored_results_are_compared_with_the_present_goals(self):
        printed = subprocess.run([sys.executable, ROOT / "bench/run", "--stored"], check=True,
                                 capture_output=True, text=True).stdout
        self.assertRegex(printed, r"\nstop +<= 2x ping_pong +[\d.]+ ns .* [\d.]+x +(met|missed)")
        self.assertNotRegex(printed, r"<= [\d,.]+ ns")
        for table in (goals.SERVICE, goals.REPLICATED, goals.DATA, goals.AGED_SERVICE):
            self.assertIn(table, printed)


class FakeStore(stores.Store):
    """Acknowledges 50 deposits in a load that has a duration."""

    warm_up_rounds = 30

    def __init__(self, counts_retries=False, lost=0):
        self.counts_retries, self.lost = counts_retries, lost
        self.servers, self.keys = servers.Servers(pathlib.Path()), []

    def send(self, *plan):
        load = stores.Load(*plan)
        count = 50 if load.count == stores.UNLIMITED else load.count
        self.keys += range(load.first_key, load.first_key + count)
        return {"acknowledged": count, "failed": 0, "elapsed": 100, "p50": 3, "p99": 4}

    def stored(self, load):
        return len(self.keys if self.counts_retries else set(self.keys)) - self.lost

    def memory_bytes(self):
        return 5


class Web(unittest.TestCase):
    def test_each_figure_has_a_row(self):
        measured = web.Deposits(FakeStore(), 1, 10).measure()
        self.assertEqual(list(measured), [goal.bench for goal in goals.web()])
        self.assertEqual(list(measured.values()), [2, 3, 4, 3, 5])

    def test_the_warm_up_continues_until_the_store_has_its_deposits(self):
        store = FakeStore()
        web.Deposits(store, 1, 10).measure()
        self.assertEqual(len(set(store.keys)), 30 * 10 + 2 * 50)

    def test_a_retry_that_counts_twice_and_a_lost_deposit_fail_the_run(self):
        for store in (FakeStore(counts_retries=True), FakeStore(lost=1)):
            with self.assertRaisesRegex(RuntimeError, "sum of the balances"):
                web.Deposits(store, 1, 10).check()

    def test_restate_is_measured_only_with_its_packages_a_recent_node_and_no_network(self):
        with tempfile.TemporaryDirectory() as name, contextlib.redirect_stderr(io.StringIO()):
            folder = pathlib.Path(name)

            def install(path, version):
                (folder / path).parent.mkdir(parents=True, exist_ok=True)
                (folder / path).write_text(f"#!/bin/sh\necho {version}\n")
                (folder / path).chmod(0o755)

            def rivals(no_rivals=False, is_isolated=True):
                options = argparse.Namespace(npm=folder, node=folder / "node", build=folder,
                                             no_rivals=no_rivals)
                with unittest.mock.patch("support.isolation.is_isolated", lambda: is_isolated):
                    return web.installed_rivals(options).versions

            install("node", "v22.1.0")
            install("node_modules/@restatedev/restate-server-linux-x64/bin/restate-server", "1.8.1")
            self.assertEqual(rivals(), {})
            (folder / "node_modules/@restatedev/restate-sdk").mkdir()
            self.assertEqual(rivals(), {"restate_tuned": "1.8.1"})
            self.assertEqual(rivals(no_rivals=True), {})
            self.assertEqual(rivals(is_isolated=False), {})
            install("node", "v20.1.0")
            self.assertEqual(rivals(), {})


class Counts(unittest.TestCase):
    def test_the_instructions_of_a_callee_count_once(self):
        profile = callgrind.Profile()
        profile.read(["fn=main", "1 10", "cfn=malloc", "calls=3 5", "+1 60", "* 2", "",
                      "fn=malloc", "5 60", "totals: 72"])
        self.assertEqual(profile.instructions, {"main": 12, "malloc": 60})
        self.assertEqual(profile.calls, {"malloc": 3})


class Lines(unittest.TestCase):
    def test_times_are_in_nanoseconds_and_bytes_as_they_are(self):
        read = actors.read_lines("# 1.1.0\na 2 ms\nb/bytes 120 B\n")
        self.assertEqual(read, ("1.1.0", {"a": 2e6, "b/bytes": 120}))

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

    def test_the_manual_has_the_rows_of_the_stored_run(self):
        stored = json.loads((ROOT / "bench/published.json").read_text())
        tables = dict(published.tables(published.Results.of(stored)))
        self.assertEqual(list(tables), list(published.PARTS))
        manual = (ROOT / "docs/performance.md").read_text()
        for _head, *rows in tables.values():
            for row in rows:
                self.assertIn(" | ".join(filter(None, row[:2])), manual)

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
        for row in verdicts.judged(rated, by_name, stored["rivals"], statistics.median):
            self.assertEqual(set(row["rivals"]), set(row["rates"]), row["what"])


if __name__ == "__main__":
    unittest.main()
