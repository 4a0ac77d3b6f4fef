#!/usr/bin/env python3
"""Runs `promtool test rules` on the alert rules, with series that have one sample a minute."""

import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

RULES = pathlib.Path(__file__).resolve().parents[2] / "tools/monitoring/alerts.yml"
BEGIN, END, LAST = 10, 30, 40  # minutes: of a fault, and of the series
TYPE = '{entity_type="accounts"}'
CALL = '{entity_type="orders",call="Charge"}'
PERSIST = 'journal="main",operation="persist"'

# Alert: its severity, and a series with its healthy and its faulty value. The values of GROWING
# series are increases per minute.
FAULTS = {
    "WorkerBlocked": ("critical", 'worker_delay_seconds{worker="0"}', 0.1, 6),
    "MailboxesGrow": ("warning", "messages_waiting{}", 0, 5000),
    "ActorsFail": ("warning", 'actor_failures_total{message="Deposit"}', 1, 12),
    "AsksFail": ("warning", 'ask_failures_total{code="timeout"}', 5, 20),
    "GatewayFails": ("warning", 'http_responses_total{status="503"}', 5, 20),
    "JournalSlow": ("warning", f'journal_seconds_bucket{{{PERSIST},le="0.26"}}', 1000, 970),
    "JournalDown": ("critical", 'journal_failing{journal="main"}', 0, 1),
    "JournalFails": ("critical", f"journal_failures_total{{{PERSIST}}}", 0, 1),
    "NoLeader": ("critical", "cluster_has_leader{}", 1, 0),
    "MemberUnreachable": ("warning", "cluster_unreachable_members{}", 0, 1),
    "MemberMissing": ("warning", "cluster_missing_members{}", 0, 1),
    "ClusterWaits": ("warning", 'cluster_waiting{reason="store"}', 0, 1),
    "DiskFull": ("critical", 'cluster_waiting{reason="disk_full"}', 0, 1),
    "DiskFails": ("critical", 'cluster_waiting{reason="disk_error"}', 0, 1),
    "TypeUnusable": ("critical", "type_usable" + TYPE, 1, 0),
    "ShardsWithoutOwner": ("critical", "shards_without_owner" + TYPE, 0, 1),
    "ShardsWait": ("critical", "replication_shards_waiting" + TYPE, 0, 1),
    "TooFewCopies": ("warning", "replication_copies_in_sync_min" + TYPE, 3, 2),
    "ReplicaLags": ("warning", "replication_lagging_copies" + TYPE, 0, 1),
    "CopyWasRepaired": ("warning", "replication_repaired_copies_total" + TYPE, 0, 1),
    "CopyIsDamaged": ("critical", "replication_damaged_copies" + TYPE, 0, 1),
    "ClockIsWrong": ("warning", "cluster_wrong_clocks{}", 0, 1),
    "CertificateExpires": ("warning", 'certificate_renewal_due{certificate="authority"}', 0, 1),
    "CertificateExpired": ("critical", 'certificate_expiry_seconds{certificate="node"}', 60, 0),
    "RemindersLate": ("warning", "entities_late" + TYPE, 0, 1),
    "DeliveriesPileUp": ("warning", "deliveries_open" + TYPE, 1000, 1001),
    "PoisonMessages": ("warning", "poison_messages" + TYPE, 0, 1),
    "WakeListFails": ("critical", "wake_lists_failing" + TYPE, 0, 1),
    "KeysFillMemory": ("warning", "idempotency_key_bytes" + TYPE, 149, 150),
    "SnapshotsAreStale": ("critical", "stale_snapshots" + TYPE, 0, 1),
    "ReplaysTakeLong": ("warning", "long_replays" + TYPE, 0, 1),
    "CallIsOld": ("warning", "call_oldest_seconds" + CALL, 300, 301),
    "CallsUnanswered": ("warning", "calls_unanswered_total" + CALL, 0, 1),
    "DataOperationsPileUp": ("warning", 'data_operations_open{data="d"}', 50_000, 50_001),
    "QueueIsOld": ("warning", 'data_queue_age_seconds{data="d",name="jobs"}', 600, 601),
}
GROWING = re.compile("_total|_bucket|^messages_waiting")
PROGRAM = {"actors_started_total{}": 0, "asks_total{}": 1000}
MEMBER = {
    **PROGRAM,
    **{series: healthy for _, series, healthy, _ in FAULTS.values()},
    f'journal_seconds_bucket{{{PERSIST},le="4.2"}}': 1000,
    f'journal_seconds_bucket{{{PERSIST},le="+Inf"}}': 1000,
    'http_responses_total{status="200"}': 1000,
    "replication_copies_wanted" + TYPE: 3,
    'idempotency_key_bytes{entity_type="orders"}': 100,
    "memory_limit_bytes{}": 1000,
}
NODE_DOWN = {"NodeDown": "warning"}
ALL_DOWN = {"AllNodesDown": "critical"}


def target(name, healthy=MEMBER, faulty=None, up=1, end=END, job="bank", namespace="live"):
    """The series of a target. During the fault, `up` is 1, 0, or "stale" for a dropped target."""
    labels = f'{{job="{job}",namespace="{namespace}",instance="{name}",'
    in_fault = [BEGIN <= minute < end for minute in range(LAST + 1)]
    samples = {"up{}": [up if each else 1 for each in in_fault]}
    for series, usual in healthy.items():
        values = [(faulty or {}).get(series, usual) if each else usual for each in in_fault]
        if GROWING.search(series):
            values = itertools.accumulate(values)
        samples["casty_" + series] = [
            "stale" if each and up != 1 else value for each, value in zip(in_fault, values)
        ]
    return [
        {"series": series.replace("{", labels), "values": " ".join(map(str, values))}
        for series, values in samples.items()
    ]


def firing(minute, alerts, selector='ALERTS{alertstate="firing"}'):
    """Expects these alerts with their severities, and no others."""
    return {
        "expr": f"group by (alertname, severity) ({selector})",
        "eval_time": f"{minute}m",
        "exp_samples": [
            {"labels": f'{{alertname="Casty{name}",severity="{severity}"}}', "value": 1}
            for name, severity in alerts.items()
        ],
    }


class Alerts(unittest.TestCase):
    def expect(self, series, *checks):
        test = {"interval": "1m", "input_series": series, "promql_expr_test": checks}
        with tempfile.NamedTemporaryFile("w") as file:
            json.dump({"rule_files": [str(RULES)], "tests": [test]}, file)
            file.flush()
            command = ["promtool", "test", "rules", file.name]
            done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def check(self, series, alerts):
        """These alerts fire during the fault and end after it. No other alert ever fires."""
        ever = firing(LAST, alerts, 'last_over_time(ALERTS{alertstate="firing"}[1h])')
        self.expect(series, firing(BEGIN - 1, {}), firing(END - 1, alerts), firing(LAST, {}), ever)

    def test_each_alert_has_a_test(self):
        tested = ["Casty" + name for name in (*FAULTS, *NODE_DOWN, *ALL_DOWN)]
        self.assertCountEqual(re.findall(r"\balert: *(\S+)", RULES.read_text()), tested)

    def test_each_fault_fires_its_alert(self):
        for name, (severity, series, _, value) in FAULTS.items():
            with self.subTest(name):
                self.check(target("a", faulty={series: value}) + target("b"), {name: severity})

    def test_a_healthy_cluster_is_silent_beside_a_dead_target_of_another_program(self):
        self.check(target("a") + target("b") + target("c", {}, up=0), {})

    def test_a_restart_and_a_smaller_cluster_are_silent(self):
        self.check(target("a") + target("b", up=0, end=BEGIN + 2) + target("c", up="stale"), {})

    def test_one_failure_of_a_journal_is_silent(self):
        faulty = {FAULTS[name][1]: 1 for name in ("JournalDown", "JournalFails")}
        self.check(target("a", faulty=faulty, end=BEGIN + 1), {})

    def test_a_journal_that_stores_events_is_not_down(self):
        busy = {**MEMBER, 'journal_events_total{journal="main"}': 1000}
        self.check(target("a", busy, faulty={FAULTS["JournalDown"][1]: 1}), {})

    def test_only_failures_of_the_service_count_against_a_gateway(self):
        for status in (400, 404, 409, 500, 501, 504):
            series = f'http_responses_total{{status="{status}"}}'
            alerts = {"GatewayFails": "warning"} if status in (500, 504) else {}
            with self.subTest(status):
                self.check(target("a", {**PROGRAM, series: 0}, faulty={series: 100}), alerts)

    def test_one_dead_node_is_a_warning(self):
        self.check(target("a") + target("b", up=0), NODE_DOWN)

    def test_the_death_of_all_nodes_is_critical(self):
        self.check(target("a", up=0) + target("b", up=0), NODE_DOWN | ALL_DOWN)

    def test_dropped_nodes_are_critical_whatever_else_runs(self):
        for others in ([], target("b", job="shop"), target("b", namespace="staging"),
                       target("client", PROGRAM)):  # fmt: skip
            self.check(target("a", up="stale") + others, ALL_DOWN)

    def test_a_dropped_program_without_a_cluster_is_critical(self):
        self.check(target("a", PROGRAM, up="stale") + target("b", job="shop"), ALL_DOWN)

    def test_a_prometheus_without_any_node_is_critical(self):
        self.expect([], firing(1, ALL_DOWN))


if __name__ == "__main__":
    unittest.main()
