#!/usr/bin/env python3
"""Runs `casty cluster` as operators do, on real nodes.

usage: casty_cli.py CASTY NODE [TEST...]
"""

import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import stat
import subprocess
import sys
import tempfile
import threading
import time
import unittest

CASTY, NODE = None, None
TIMEOUT = 90  # seconds, for a machine that does other things as well
FREE_PORTS = iter(range(25520, 30000))


class CliTest(unittest.TestCase):
    IS_STORED = False  # the state of the cluster survives a restart

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.runtime = pathlib.Path(folder.name)
        self.environment = {**os.environ, "XDG_RUNTIME_DIR": folder.name}
        self.nodes = {}
        # An address on the loopback for this run.
        run = os.getpid()
        self.host = f"127.1.{run // 250 % 250}.{run % 250 + 1}"

    def addresses(self, count):
        return [f"{self.host}:{next(FREE_PORTS)}" for _ in range(count)]

    def start(self, address, seeds):
        data = str(self.runtime / address) if self.IS_STORED else ""
        process = subprocess.Popen([NODE, address, data, *seeds], env=self.environment)
        self.nodes[address] = process
        self.addCleanup(self.kill, address)

    def kill(self, address):
        process = self.nodes.pop(address, None)
        if process:
            with process:
                process.kill()

    def casty(self, *words):
        return subprocess.run(
            [CASTY, "cluster", *words], env=self.environment, stdin=subprocess.DEVNULL,
            capture_output=True, text=True, timeout=TIMEOUT, check=False,
        )  # fmt: skip

    def status(self, node):
        done = self.casty("members", "--json", "--node", node)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def wait_for(self, node, condition):
        """Asks the node until the condition holds for its status, and returns the status."""
        deadline = time.monotonic() + TIMEOUT
        while True:
            status = self.status(node)
            if status and condition(status):
                return status
            self.assertLess(time.monotonic(), deadline, status)

    def form(self, count):
        nodes = self.addresses(count)
        for node in nodes:
            self.start(node, nodes)
        for node in nodes:
            self.wait_for(node, lambda status: is_whole(status, nodes))
        return nodes

    def assert_done(self, done, code=0, *texts):
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        for text in texts:
            self.assertIn(text, done.stdout if code == 0 else done.stderr)


def addresses_of(status):
    return [member["address"] for member in status["members"]]


def shards(status):
    """The number of shards of each member."""
    [accounts] = status["shards"] or [{"hosts": []}]
    return {host["address"]: host["shards"] for host in accounts["hosts"]}


def numbers_in(ranges):
    """The numbers in a text such as 0-3,7."""
    bounds = [[int(each) for each in part.split("-")] for part in ranges.split(",")]
    return [number for each in bounds for number in range(each[0], each[-1] + 1)]


def reply_with(server, status):
    """Replies to each request with this status, until the socket is closed."""
    with contextlib.suppress(OSError):
        while True:
            with server.accept()[0] as connection:
                connection.recv(4096)
                connection.sendall(json.dumps(status).encode() + b"\n")


def reasons_of(status):
    return [each["reason"] for each in status["waiting"]]


def is_whole(status, nodes):
    """Exactly these nodes are members, up and reachable, and the cluster waits for nothing."""
    return (
        sorted(addresses_of(status)) == sorted(nodes)
        and all(each["status"] == "up" and each["is_reachable"] for each in status["members"])
        and status["leader"] is not None
        and status["may_act"]
        and not status["waiting"]
    )


class Members(CliTest):
    def test_members_and_leader_are_shown(self):
        nodes = self.form(3)
        status = self.status(nodes[1])
        self.assertEqual(status["node"], nodes[1])
        self.assertEqual(status["cluster"], "bank")
        self.assertEqual([each["roles"] for each in status["members"]], [["worker"]] * 3)
        self.assertEqual([each["votes"] for each in status["members"]], [True] * 3)

        done = self.casty("members", "--node", nodes[1])
        self.assert_done(done, 0, f"cluster bank, seen from {nodes[1]}")
        rows = [re.split(r"  +", line) for line in done.stdout.splitlines()[2:]]
        self.assertEqual(rows[0], ["MEMBER", "ROLES", "VERSION", "STATUS", "REACHABLE", "VOTES", "LEADS"])
        self.assertEqual([row[0] for row in rows[1:]], addresses_of(status))
        ids = {each["address"]: each["id"] for each in status["members"]}
        for row in rows[1:]:
            bound = "at least " if ids[row[0]] < ids[nodes[1]] else ""
            self.assertEqual(row[1], "worker")
            self.assertEqual(row[2], "-")
            self.assertRegex(row[3], rf"^up for {bound}\d+ (s|min)$")
            self.assertEqual(row[4:6], ["yes", "yes"])
        leading = [row[0] for row in rows[1:] if row[6] == "yes"]

        self.assertEqual(len(leading), 1)
        self.assert_done(self.casty("leader", "--node", nodes[0]), 0, leading[0])
        shown = self.casty("leader", "--node", nodes[0], "--json")
        self.assertEqual(json.loads(shown.stdout), {"leader": leading[0]})

    def test_shards_move_from_a_member_that_leaves(self):
        nodes = self.form(3)
        self.wait_for(nodes[0], lambda status: shards(status) == dict.fromkeys(nodes, 4))
        done = self.casty("shards", "--node", nodes[0])
        self.assert_done(done, 0, f"cluster bank, seen from {nodes[0]}")
        rows = [line.split() for line in done.stdout.splitlines()[2:]]
        self.assertEqual(rows[0], ["TYPE", "MEMBER", "SHARDS", "MOVING", "NUMBERS"])
        self.assertEqual(rows[1][:-1], ["accounts", nodes[0], "4", "0"])
        self.assertEqual([row[:-1] for row in rows[2:]], [[node, "4", "0"] for node in nodes[1:]])
        owned = [numbers_in(row[-1]) for row in rows[1:]]
        self.assertEqual([len(each) for each in owned], [4, 4, 4])
        self.assertEqual(sorted(sum(owned, [])), list(range(12)))

        self.assert_done(self.casty("leave", "--yes", "--node", nodes[2]))
        self.wait_for(nodes[0], lambda status: shards(status) == dict.fromkeys(nodes[:2], 6))
        shown = self.casty("shards", "--node", nodes[0], "--json")
        self.assertEqual(json.loads(shown.stdout)["shards"][0]["num_shards"], 12)

    def test_planned_moves_are_shown_with_their_reasons(self):
        nodes = self.form(3)
        self.wait_for(nodes[0], lambda status: shards(status) == dict.fromkeys(nodes, 4))
        # Real moves end too soon to be seen reliably, so a socket of the test replies for the node.
        status = self.status(nodes[0])
        status["shards"][0]["moves"] = [
            {"shard": 3, "from": nodes[0], "to": nodes[1], "reason": "rebalancing"},
            {"shard": 11, "from": nodes[2], "to": nodes[0], "reason": "leaving"},
        ]
        [path] = self.runtime.rglob(f"{nodes[0]}.sock")
        self.kill(nodes[0])
        path.unlink()
        with socket.socket(socket.AF_UNIX) as server:
            server.bind(str(path))
            server.listen()
            threading.Thread(target=reply_with, args=(server, status), daemon=True).start()
            done = self.casty("shards", "--node", nodes[0])

        self.assert_done(done)
        rows = [line.split() for line in done.stdout.split("\n\n")[2].splitlines()]
        self.assertEqual(rows[0], ["TYPE", "SHARD", "FROM", "TO", "REASON"])
        self.assertEqual(rows[1], ["accounts", "3", nodes[0], nodes[1], "rebalancing"])
        self.assertEqual(rows[2:], [["11", nodes[2], nodes[0], "leaving"]])

    def test_a_member_that_gets_a_signal_hands_off_its_shards(self):
        nodes = self.form(3)
        self.wait_for(nodes[0], lambda status: shards(status) == dict.fromkeys(nodes, 4))
        leaving = self.nodes[nodes[2]]
        leaving.terminate()
        self.assertEqual(leaving.wait(TIMEOUT), 0)
        self.assertEqual(shards(self.status(nodes[0])), dict.fromkeys(nodes[:2], 6))

    def test_a_killed_member_is_unreachable_and_then_removed(self):
        nodes = self.form(3)
        self.kill(nodes[2])

        def is_unreachable(status):
            found = [each for each in status["members"] if each["address"] == nodes[2]]
            return not found or not found[0]["is_reachable"]

        self.wait_for(nodes[0], is_unreachable)
        self.wait_for(nodes[0], lambda status: is_whole(status, nodes[:2]))

    def test_missing_founders_are_named(self):
        node, missing = self.addresses(2)
        self.start(node, [node, missing])
        status = self.wait_for(node, lambda status: "missing_founders" in reasons_of(status))
        self.assertEqual(status["waiting"][0]["nodes"], [missing])
        self.assertFalse(status["is_member"])
        self.assert_done(self.casty("members"), 0, missing)
        self.assert_done(self.casty("leader"), 1, missing)

    def test_a_lost_majority_is_explained(self):
        nodes = self.form(3)
        self.kill(nodes[0])
        self.kill(nodes[1])
        status = self.wait_for(
            nodes[2], lambda status: {"lost_majority", "lease_lapsed"} <= set(reasons_of(status))
        )
        self.assertEqual(sorted(status["waiting"][0]["nodes"]), sorted(nodes[:2]))
        self.assertFalse(status["may_act"])
        self.assert_done(self.casty("members"), 0, "2 of 3 voters must run", "lapsed")


class Changes(CliTest):
    def test_a_node_leaves(self):
        nodes = self.form(3)
        refused = self.casty("leave", "--node", nodes[1])
        self.assert_done(refused, 2, "--yes")
        self.assertEqual(len(self.status(nodes[1])["members"]), 3)

        done = self.casty("leave", "--yes", "--node", nodes[1])
        self.assert_done(done, 0, "has left its cluster")
        self.assertIn(f"{nodes[1]} leaves its cluster", done.stderr)
        self.wait_for(nodes[0], lambda status: is_whole(status, [nodes[0], nodes[2]]))
        self.assertIsNone(self.nodes[nodes[1]].poll())
        self.assert_done(self.casty("leave", "--yes", "--node", nodes[1]), 1, "already")

    def test_another_member_is_removed(self):
        nodes = self.form(3)
        done = self.casty("remove", nodes[2], "--yes", "--node", nodes[0], "--json")
        self.assert_done(done)
        self.assertEqual(sorted(addresses_of(json.loads(done.stdout))), sorted(nodes[:2]))
        self.wait_for(nodes[2], lambda status: reasons_of(status) == ["left"])

        unknown = self.casty("remove", nodes[2], "--yes", "--node", nodes[0])
        self.assert_done(unknown, 1, f"{nodes[2]} is not a member")
        itself = self.casty("remove", nodes[0], "--yes", "--node", nodes[0])
        self.assert_done(itself, 1, "casty cluster leave")

    def test_arguments_may_spell_an_address_differently(self):
        nodes = self.addresses(3)
        spelled = [each.replace(self.host, f"[{self.host}]") for each in nodes]
        for node in nodes[:2]:
            self.start(node, nodes)
        self.wait_for(
            nodes[0], lambda status: [each["nodes"] for each in status["waiting"]] == [nodes[2:]]
        )
        self.assert_done(self.casty("form", "--without", spelled[2], "--yes", "--node", spelled[0]))
        self.wait_for(nodes[0], lambda status: is_whole(status, nodes[:2]))

        itself = self.casty("remove", spelled[0], "--yes", "--node", nodes[0])
        self.assert_done(itself, 1, "casty cluster leave")
        self.assert_done(self.casty("remove", spelled[1], "--yes", "--node", nodes[0]))

    def test_an_unreachable_member_is_removed(self):
        nodes = self.form(3)
        self.nodes[nodes[2]].send_signal(signal.SIGSTOP)
        self.addCleanup(self.nodes[nodes[2]].send_signal, signal.SIGCONT)
        done = self.casty("remove", nodes[2], "--yes", "--node", nodes[0])
        self.assert_done(done)
        self.assertNotIn(nodes[2], done.stdout)


    def test_a_cluster_forms_without_a_founder(self):
        nodes = self.addresses(3)
        for node in nodes[:2]:
            self.start(node, nodes)
        self.wait_for(
            nodes[0], lambda status: [each["nodes"] for each in status["waiting"]] == [nodes[2:]]
        )
        running = self.casty("form", "--without", nodes[1], "--yes", "--node", nodes[0])
        self.assert_done(running, 1, f"{nodes[1]} is not a missing founder")

        done = self.casty("form", "--without", nodes[2], "--yes", "--node", nodes[0])
        self.assert_done(done, 0, nodes[0])
        self.assertIn(f"without {nodes[2]}", done.stderr)
        for node in nodes[:2]:
            self.wait_for(node, lambda status: is_whole(status, nodes[:2]))
        self.start(nodes[2], nodes)
        self.wait_for(nodes[2], lambda status: is_whole(status, nodes))

    def test_a_survivor_takes_over(self):
        nodes = self.form(3)
        healthy = self.casty("take-over", "--yes", "--node", nodes[2])
        self.assert_done(healthy, 1, "without a leader")
        for node in nodes[:2]:
            self.kill(node)
        self.wait_for(nodes[2], lambda status: "lost_majority" in reasons_of(status))

        self.assert_done(self.casty("take-over"), 2, "--yes", "continues the cluster alone")
        self.assert_done(self.casty("take-over", "--yes"))
        self.wait_for(nodes[2], lambda status: is_whole(status, nodes[2:]))
        for node in nodes[:2]:
            self.start(node, nodes)
        self.wait_for(nodes[0], lambda status: is_whole(status, nodes))


class StoredChanges(CliTest):
    IS_STORED = True

    def test_a_returning_majority_joins_the_survivor_that_took_over(self):
        nodes = self.form(3)
        for node in nodes[:2]:
            self.kill(node)
        self.wait_for(nodes[2], lambda status: "lost_majority" in reasons_of(status))
        self.assert_done(self.casty("take-over", "--yes"))
        taken_over = self.status(nodes[2])["cluster_id"]

        for node in nodes[:2]:
            self.start(node, nodes)
        for node in nodes:
            status = self.wait_for(node, lambda status: is_whole(status, nodes))
            self.assertEqual(status["cluster_id"], taken_over)

        # It also survives the restart of all nodes.
        for node in nodes:
            self.kill(node)
        for node in nodes:
            self.start(node, nodes)
        status = self.wait_for(nodes[0], lambda status: is_whole(status, nodes))
        self.assertEqual(status["cluster_id"], taken_over)


class Choice(CliTest):
    def test_no_node_runs(self):
        (self.runtime / "casty").mkdir(mode=0o700)  # other tests may run nodes that use other folders
        self.assert_done(self.casty("members"), 1, "no node of this user runs")

    def test_the_node_must_be_clear(self):
        first, second, other = self.addresses(3)
        self.start(first, [first])
        self.wait_for(first, lambda status: is_whole(status, [first]))
        self.assert_done(self.casty("members"), 0, first)
        self.assert_done(self.casty("members", "--node", other), 1, f"no node {other}", first)

        self.start(second, [second])
        self.wait_for(second, lambda status: is_whole(status, [second]))
        self.assert_done(self.casty("members"), 2, "--node", f"{first} (cluster bank)", second)

    def test_any_member_of_a_cluster_describes_it(self):
        nodes = self.addresses(3)
        for node in nodes:
            self.start(node, nodes)
        for node in nodes:
            self.wait_for(node, lambda status: is_whole(status, nodes))
        self.assert_done(self.casty("members"), 0, *nodes)
        self.assert_done(self.casty("leave", "--yes"), 2, "--node", *nodes)

    def test_claim_is_refused_if_no_other_cluster_uses_the_journal(self):
        nodes = self.form(3)
        done = self.casty("claim", "accounts", "--yes", "--node", nodes[0])
        self.assertEqual(done.returncode, 1)
        self.assertIn("no member has found that another cluster uses", done.stderr)

    def test_usage(self):
        for words in (
            ["sleep"],
            ["members", "more"],
            ["members", "--yes"],
            ["members", "--node"],
            ["remove"],
            ["remove", "--yes"],
            ["leave", "now"],
            ["form", "--yes"],
            ["form", "--without"],
            ["take-over", "127.0.0.1:1"],
            ["claim", "--yes"],
        ):
            with self.subTest(words=words):
                self.assert_done(self.casty(*words), 2, "casty: ")
        for command in ("members", "leader", "shards", "leave", "remove", "form", "take-over"):
            self.assert_done(self.casty(command, "--help"), 0, f"casty cluster {command}", "example:")
        self.assert_done(self.casty("--help"), 0, "example:")


class Sockets(CliTest):
    def setUp(self):
        super().setUp()
        [self.node] = self.addresses(1)
        self.start(self.node, [self.node])
        self.wait_for(self.node, lambda status: is_whole(status, [self.node]))
        [self.path] = (self.runtime / "casty").iterdir()

    def connect(self):
        client = socket.socket(socket.AF_UNIX)
        self.addCleanup(client.close)
        client.connect(str(self.path))  # without a timeout, it waits while too many others do
        client.settimeout(TIMEOUT)
        return client

    def test_only_the_user_can_open_it(self):
        self.assertEqual(stat.S_IMODE(self.path.stat().st_mode), 0o600)
        self.assertEqual(stat.S_IMODE(self.path.parent.stat().st_mode), 0o700)

    def test_bad_clients_do_not_disturb_the_node(self):
        for garbage in (b"\n", b"members\n", b"casty 2 status\n", b"casty 1 stop now\n", b"\xff\0\n"):
            client = self.connect()
            client.sendall(garbage)
            reply = json.loads(client.makefile("rb").read())
            self.assertIn("error", reply, garbage)
        client = self.connect()
        client.sendall(b"x" * 70_000)
        self.assertEqual(self.read_end(client), b"")
        silent = self.connect()
        self.assert_done(self.casty("members"), 0, self.node)
        self.assertEqual(self.read_end(silent), b"")  # the node closes it

    @staticmethod
    def read_end(client):
        try:
            return client.recv(1)
        except ConnectionResetError:
            return b""

    def test_many_silent_clients_are_refused_for_a_while(self):
        silent = [self.connect() for _ in range(100)]
        for client in silent:
            self.assertEqual(self.read_end(client), b"")
        self.assert_done(self.casty("members"), 0, self.node)

    def test_the_socket_of_a_killed_node_is_removed(self):
        self.kill(self.node)
        self.assertTrue(self.path.is_socket())
        self.assert_done(self.casty("members"), 1, "no node of this user runs")
        self.assertFalse(self.path.exists())

    def test_a_node_that_restarts_replaces_its_socket(self):
        self.kill(self.node)
        self.start(self.node, [self.node])
        self.wait_for(self.node, lambda status: is_whole(status, [self.node]))

    def test_a_node_that_ends_removes_its_socket(self):
        self.nodes[self.node].terminate()
        self.assertEqual(self.nodes[self.node].wait(TIMEOUT), 0)
        self.assertFalse(self.path.exists())


if __name__ == "__main__":
    CASTY, NODE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
