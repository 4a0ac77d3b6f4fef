#!/usr/bin/env python3
"""Clients and members in real processes: what operators see, failures of members, and leaks.

usage: client_processes.py CASTY NODE [TEST...]

CASTY_CLIENTS sets the number of short-lived clients, for example to 1000.
"""

import http.client
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True

import casty_cli  # noqa: E402
from casty_cli import TIMEOUT, CliTest, is_whole  # noqa: E402

CLIENTS = int(os.environ.get("CASTY_CLIENTS", "100"))
WARM_UP = 40  # clients
# Buffers and the caches of threads.
HEAP_NOISE = 64_000 * len(os.sched_getaffinity(0))
SLAB_NOISE = 8 * len(os.sched_getaffinity(0))  # a slab counts again when it is reused


class ClientTest(CliTest):
    def setUp(self):
        super().setUp()
        self.members = []
        self.ports = {}

    def launch(self, name, *words):
        with (self.runtime / f"{name}.log").open("a") as log:
            self.nodes[name] = subprocess.Popen(
                [casty_cli.NODE, *words], env=self.environment, bufsize=0,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        self.addCleanup(self.kill, name)

    def log(self, name):
        return (self.runtime / f"{name}.log").read_text()

    def logs(self):
        return "".join(f"\n{each}:\n{self.log(each)[-2000:]}" for each in self.nodes)

    def ask(self, name, command):
        self.nodes[name].stdin.write(f"{command}\n".encode())
        return int(self.nodes[name].stdout.readline() or self.fail(self.logs()))

    def terminate(self, name):
        self.nodes[name].communicate(timeout=TIMEOUT)
        self.assertEqual(self.nodes.pop(name).returncode, 0, self.log(name))

    def wait_until(self, what, condition):
        deadline = time.monotonic() + TIMEOUT
        while not condition():
            if time.monotonic() > deadline:
                self.fail(f"waited in vain for {what}{self.logs()}")
            time.sleep(0.2)

    def observe(self, name):
        self.ports[name] = self.ask(name, "observe")

    def get(self, name, path):
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[name], timeout=TIMEOUT)
        try:
            connection.request("GET", path)
            return connection.getresponse().read().decode()
        finally:
            connection.close()

    def metrics(self, name):
        found = re.findall(r"^casty_(.+) (\S+)$", self.get(name, "/metrics"), re.MULTILINE)
        return {series: float(value) for series, value in found}

    def start_members(self, nodes, version="1", clients_max=1000):
        self.members += [each for each in nodes if each not in self.members]
        for node in nodes:
            self.launch(node, "member", node, self.runtime / node, version, str(clients_max),
                        *self.members[:3])
        for node in nodes:
            self.observe(node)
        self.settle()
        return nodes

    def is_settled(self, node):
        status = json.loads(self.get(node, "/api/cluster"))
        return (self.get(node, "/ready") == "ok\n" and is_whole(status, self.members)
                and len(status["shards"]) == 2)

    def settle(self):
        self.wait_until("ready members", lambda: all(map(self.is_settled, self.members)))

    def start_client(self, name, label=""):
        self.launch(name, "client", label, *self.members)

    def listed(self, command):
        done = self.casty(command, "--json")
        self.assert_done(done)
        return json.loads(done.stdout)[command]


class Operating(ClientTest):
    def test_clients_are_listed_and_their_labels_stay_text(self):
        self.start_members(self.addresses(1))
        self.assert_done(self.casty("clients"), 0, "The cluster has no clients.")
        self.assertNotIn("Clients", self.casty("status").stdout)
        began = int(time.time())

        self.start_client("web", 'Zoë "1"\x1b[2J\n'.encode() + b"\xff")
        token = self.ask("web", "visit")

        [client] = self.listed("clients")
        self.assertEqual(client["label"], r'Zoë "1"\x1B[2J\n\xFF')
        self.assertRegex(client["host"], r"^127(\.\d+){3}$")
        self.assertTrue(began <= client["started_at"] <= time.time(), client)
        started = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(client["started_at"]))
        self.assertEqual(
            [re.split("  +", line) for line in self.casty("clients").stdout.splitlines()],
            [["ID", "HOST", "STARTED", "SESSION", "ADDRESS", "LABEL"],
             [str(client["id"]), client["host"], started, "1", client["address"], client["label"]]])
        self.assert_done(self.casty("status"), 0, "\nClients: 1;")
        self.assertEqual(json.loads(self.casty("status", "--json").stdout)["client_count"], 1)
        self.assertRegex(self.casty("data").stdout,
                         rf"lock +{client['address']} +holds +{client['address']} +{token}\n")
        self.terminate("web")
        self.assertEqual(self.listed("clients"), [])

    def test_a_node_without_a_cluster_does_not_claim_that_it_has_no_clients(self):
        node, *absent = self.addresses(3)
        self.launch(node, "member", node, self.runtime / node, "1", "1", node, *absent)
        self.observe(node)

        self.assert_done(self.casty("clients"), 1, "not a member")
        self.assert_done(self.casty("clients", "--help"), 0, "casty cluster clients", "example:")

    def test_a_member_counts_clients_and_refusals(self):
        [node] = self.start_members(self.addresses(1), clients_max=1)
        self.start_client("first")
        self.terminate("first")
        self.start_client("second")
        self.ask("second", "visit")
        self.assertEqual(self.metrics(node)["cluster_client_refusals_total"], 0)

        self.start_client("third")

        self.assertEqual(self.nodes["third"].wait(TIMEOUT), 1)
        self.assertIn("clients_max", self.log("third"))
        metrics = self.metrics(node)
        self.assertEqual(metrics["cluster_clients"], 1)
        self.assertEqual(metrics["cluster_client_admissions_total"], 2)
        self.assertGreater(metrics["cluster_client_refusals_total"], 0)

    def test_a_client_is_ready_only_while_it_is_connected(self):
        [node] = self.start_members(self.addresses(1))
        self.start_client("web")
        self.ask("web", "visit")
        self.assertEqual(len(list(self.runtime.glob("casty/*.sock"))), 1)  # of the member
        self.observe("web")
        self.assertEqual(self.get("web", "/ready"), "ok\n")
        self.assertEqual(self.metrics("web")["client_connected"], 1)
        for direction in ("sent", "received"):
            self.assertTrue(self.metrics("web")[f'remote_bytes_total{{direction="{direction}"}}'])

        self.nodes[node].send_signal(signal.SIGSTOP)
        self.wait_until("the lapse", lambda: self.metrics("web")["client_connected"] == 0)

        self.assertRegex(self.get("web", "/ready"), f"^not_connected: .*{node}")
        findings = json.loads(self.get("web", "/api/overview"))["findings"]
        self.assertIn("not_connected", [each["kind"] for each in findings])
        self.assertEqual(self.get("web", "/alive"), "ok\n")
        self.nodes[node].send_signal(signal.SIGCONT)
        self.wait_until("the renewal", lambda: self.get("web", "/ready") == "ok\n")

    def test_a_lost_session_is_counted(self):
        self.start_members(self.addresses(1))
        self.start_client("web")
        self.observe("web")
        self.assertEqual(self.metrics("web")["client_sessions_total"], 1)

        self.nodes["web"].send_signal(signal.SIGSTOP)
        self.wait_until("the removal", lambda: self.metrics(*self.members)["cluster_clients"] == 0)
        self.nodes["web"].send_signal(signal.SIGCONT)

        self.wait_until("a session", lambda: self.metrics("web")["client_sessions_total"] == 2)
        self.assertEqual([each["session"] for each in self.listed("clients")], [2])


class Failures(ClientTest):
    def await_deposits(self):
        before = self.ask("teller", "rounds")
        self.wait_until("deposits", lambda: self.ask("teller", "rounds") >= before + 3)

    def test_deposits_outlast_a_kill_an_update_and_the_replacement_of_all_members(self):
        founders = self.start_members(self.addresses(3))
        self.start_client("teller")
        self.observe("teller")
        self.ask("teller", "deposit")
        self.await_deposits()

        leader = self.status(founders[0])["leader"]
        self.kill(leader)
        self.await_deposits()
        self.start_members([leader])
        for node in founders:
            self.terminate(node)
            self.start_members([node], version="2")
            self.await_deposits()
        for node in founders:
            self.start_members(self.addresses(1), version="2")
            self.assert_done(self.casty("drain", "--yes", "--node", node))
            self.terminate(node)
            self.members.remove(node)
            self.settle()
            self.await_deposits()

        self.assertEqual(self.metrics("teller")["client_sessions_total"], 1)
        self.terminate("teller")  # checks the balances


class Leaks(ClientTest):
    def setUp(self):
        super().setUp()
        # mallinfo2 counts the free blocks in these caches as used.
        self.environment["GLIBC_TUNABLES"] = "glibc.malloc.tcache_count=0"

    def usage(self, name):
        metrics = self.metrics(name)
        return {"actors": metrics["actors_started_total"] - metrics["actors_stopped_total"],
                "heap": self.ask(name, "heap"),
                "slabs": self.ask(name, "slabs"),
                "threads": len(os.listdir(f"/proc/{self.nodes[name].pid}/task")),
                "descriptors": len(os.listdir(f"/proc/{self.nodes[name].pid}/fd"))}

    def assert_growth(self, name, before, **allowed):
        """Waits, because a member expects a killed client back for some time."""
        deadline = time.monotonic() + TIMEOUT
        while True:
            growth = {key: value - before[key] for key, value in self.usage(name).items()}
            if all(value <= allowed.get(key, 0) for key, value in growth.items()):
                print(f"{name} after {CLIENTS} clients: {growth}")
                return
            self.assertLess(time.monotonic(), deadline, f"{growth}; allowed: {allowed}")
            time.sleep(1)

    def visit(self, is_killed):
        """Runs a short-lived client, and returns its seconds. A killed one holds a lock."""
        began = time.monotonic()
        self.start_client("visitor")
        self.ask("visitor", "visit")
        (self.kill if is_killed else self.terminate)("visitor")
        return time.monotonic() - began

    def test_short_lived_clients_leave_nothing_on_the_members(self):
        nodes = self.start_members(self.addresses(3))
        for _ in range(WARM_UP):
            self.visit(is_killed=False)
        before = {node: self.usage(node) for node in nodes}

        seconds = [self.visit(is_killed=number % 4 == 0) for number in range(CLIENTS)]

        print(f"a client takes {statistics.median(seconds) * 1000:.0f} ms (median)")
        self.wait_until("the end of all sessions", lambda: not self.listed("clients"))
        for node in nodes:
            # Until their next snapshots, the agreed log keeps two entries for each client, and the
            # data in memory keeps the changes of its lock. Some actors of a shard start on demand.
            self.assert_growth(node, before[node], heap=HEAP_NOISE + 1100 * CLIENTS,
                               slabs=SLAB_NOISE, actors=16)
            self.assertNotIn(".client:0", self.log(node))
        self.wait_until("the end of all locks", lambda: not self.listed("data")[0]["structures"])
        self.assertNotIn("dead letter", self.log("visitor"))

    def test_a_process_creates_and_destroys_many_clients(self):
        self.start_members(self.addresses(1))
        self.start_client("tool")
        self.observe("tool")
        for _ in range(WARM_UP):
            self.ask("tool", "visit_as_another")
        before = self.usage("tool")

        for _ in range(CLIENTS):
            self.ask("tool", "visit_as_another")

        # Each actor system leaves the inboxes of its workers and its timekeeper: see `make_inbox`.
        inboxes = (len(os.sched_getaffinity(0)) + 1) * CLIENTS
        self.assert_growth("tool", before, heap=HEAP_NOISE + 200 * inboxes, slabs=SLAB_NOISE)


if __name__ == "__main__":
    casty_cli.CASTY, casty_cli.NODE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
