#!/usr/bin/env python3
"""Each of 100,000 jobs ends as acknowledged or failed, while real processes die, pause and stop.

usage: job_processes.py CASTY NODE

The evidence is the files that queue_node.cpp writes, and the failed jobs that it reads at the end.
"""

import collections
import itertools
import pathlib
import signal
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))

import casty_cli  # noqa: E402
from casty_cli import TIMEOUT, CliTest, is_whole, numbers_in  # noqa: E402

JOBS = 100_000
SHARD = 5  # `home_of("jobs", 16)`, which is part of the stored format
# As in queue_node.cpp.
CONSUMERS = 32
ATTEMPTS_MAX = 3
POISON = (1, 2, 3)  # of each 1,000 jobs


def events_in(paths):
    """{event: [(job, attempt)]}. A kill may have cut the last line of a file."""
    events = collections.defaultdict(list)
    for path in paths:
        for event, job, attempt in map(str.split, path.read_text().split("\n")[:-1]):
            events[event].append((int(job), int(attempt)))
    return events


def unknown_acks(events):
    return set(events["ack"]) - set(events["acked"]) - set(events["too_late"])


class Jobs(CliTest):
    def run_node(self, node):
        self.evidence[node] = self.runtime / f"{len(self.files)}.evidence"
        self.evidence[node].touch()
        self.files.append(self.evidence[node])
        with (self.runtime / f"{node}.log").open("a") as log:
            self.nodes[node] = subprocess.Popen(
                [casty_cli.NODE, node, self.runtime / f"{node}.db", self.evidence[node],
                 str(len(self.files) * 10**9), *self.members],
                env=self.environment, stdin=subprocess.PIPE, stderr=log)
        self.addCleanup(self.kill, node)

    def wait_until(self, what, condition):
        deadline = time.monotonic() + TIMEOUT
        while not (result := condition()):
            if time.monotonic() > deadline:
                logs = "".join(log.read_text()[-4000:] for log in self.runtime.glob("*.log"))
                self.fail(f"waited in vain for {what}\n{logs}")
            time.sleep(0.25)
        return result

    def count(self, event, node=None):
        paths = [self.evidence[node]] if node else self.files
        return sum(each.read_bytes().count(f"\n{event} ".encode()) for each in paths)

    def wait_for_acks(self, nodes):
        for node, before in [(each, self.count("acked", each)) for each in nodes]:
            self.wait_until(f"acks of {node}", lambda: self.count("acked", node) > before + 500)

    def owner_if_settled(self):
        """The owner of the queue, once the cluster can lose any node."""
        status = self.status(self.members[0])
        if not status or not status["shards"] or not is_whole(status, self.members):
            return None
        [data] = status["shards"]
        is_settled = (
            all(each["votes"] for each in status["members"])
            and all(each["shards"] >= 5 for each in data["hosts"]) and not data["moves"]
            and data["copies"] and {len(each["stores"]) for each in data["copies"]["sets"]} == {3})
        return is_settled and next((each["address"] for each in data["hosts"]
                                    if SHARD in numbers_in(each["shard_numbers"])), None)

    def stop_in_order(self, node):
        process = self.nodes[node]
        unknown = unknown_acks(events_in([self.evidence[node]]))
        began = time.monotonic()
        process.terminate()
        self.assertEqual(process.wait(TIMEOUT), 0)
        print(f"  stopped in {time.monotonic() - began:.1f} s", flush=True)
        events = events_in([self.evidence[node]])
        self.assertTrue(events["stopped"])
        self.assertFalse(unknown_acks(events) - unknown, "an orderly stop has failed these acks")

    def cause(self, fault, hits_owner):
        self.wait_for_acks(self.members)
        owner = self.wait_until("all copies and voters", self.owner_if_settled)
        node = next(each for each in self.members if (each == owner) == hits_owner)
        others = [each for each in self.members if each != node]
        print(f"{fault.name} for {'the owner' if hits_owner else 'a replica'}", flush=True)
        if fault == signal.SIGTERM:
            self.stop_in_order(node)
        else:
            self.nodes[node].send_signal(fault)
        self.wait_for_acks(others)
        if fault == signal.SIGSTOP:
            self.nodes[node].send_signal(signal.SIGCONT)
        else:
            self.kill(node)
            self.run_node(node)

    def audit(self):
        self.wait_for_acks(self.members)
        *others, auditor = self.members
        for node in others:
            self.nodes[node].stdin.close()
            self.wait_until(f"the last job of {node}", lambda: self.count("produced", node))
        with self.nodes[auditor].stdin as commands:
            commands.write(b"audit\n")
        self.wait_until("an empty queue", lambda: self.count("audited", auditor))

    def check_evidence(self, faults):
        events = events_in(self.files)
        jobs = collections.defaultdict(set, {key: set(dict(each)) for key, each in events.items()})
        acked, failed = jobs["acked"], jobs["failed"]
        last_attempts = set(dict(sorted(events["reserved"])).items())
        # An enqueue without a result counts once a consumer has seen its job.
        existing = jobs["enqueued"] | jobs["reserved"] | failed
        poison = {job for job in existing if job % 1000 in POISON}
        # The queue is empty, so these acks were applied, although their results are lost.
        applied = set(dict(unknown_acks(events) & last_attempts)) - failed
        print(f"{faults} faults, {len(existing)} jobs: {len(acked)} acknowledged, {len(applied)} "
              f"acknowledged without a result, {len(failed)} failed, {len(poison)} of them poison; "
              f"{len(events['reserved']) - len(jobs['reserved'])} repeated reservations")

        self.assertFalse(existing - acked - applied - failed, "lost")
        self.assertFalse(existing - jobs["enqueue"], "never enqueued")
        self.assertFalse(existing & (jobs["full"] | jobs["system_terminated"]), "refused")
        self.assertFalse(acked & failed, "both acknowledged and failed")
        self.assertEqual(len(events["acked"]), len(acked), "acknowledged twice")
        self.assertEqual(len(events["failed"]), len(failed), "failed twice")
        self.assertFalse(set(events["acked"]) - last_attempts, "reserved after its ack")
        self.assertEqual(len(events["reserved"]), len(set(events["reserved"])), "one attempt twice")
        self.assertEqual(max(attempt for _, attempt in last_attempts), ATTEMPTS_MAX)
        self.assertFalse(poison - failed, "poison that has not failed")
        # A healthy job fails only if faults take all its attempts.
        self.assertLessEqual(len(applied) + len(failed - poison), faults * CONSUMERS)

    def test_each_job_ends_as_acknowledged_or_failed(self):
        self.members = self.addresses(3)
        self.evidence, self.files = {}, []
        for node in self.members:
            self.run_node(node)
        kinds = list(itertools.product((signal.SIGKILL, signal.SIGSTOP, signal.SIGTERM),
                                       (True, False)))

        faults = 0
        while faults < len(kinds) or self.count("enqueued") < JOBS:
            self.cause(*kinds[faults % len(kinds)])
            faults += 1
        self.audit()

        self.check_evidence(faults)


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE = sys.argv[1:3]
    unittest.main(argv=sys.argv[:1])
