#!/usr/bin/env python3
"""Rolling updates and rollbacks of three real processes under HTTP load fail no request.

usage: sharded_updates.py CASTY BUILD_0 BUILD_1 BUILD_2 [TEST...]
"""

import collections
import http.client
import itertools
import pathlib
import subprocess
import sys
import threading
import time
import unittest

sys.dont_write_bytecode = True
sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / each)
                for each in ("cluster", "replication")]

import casty_cli  # noqa: E402
from casty_cli import TIMEOUT, CliTest, is_whole, shards  # noqa: E402
from journal_files import is_settled  # noqa: E402

BUILDS = []
FIRST, WITH_MESSAGE_FIELD, WITH_EVENT_FIELD = range(3)
ACCOUNTS = [f"account{number}" for number in range(12)]
CLIENTS = 6


def connect(node):
    host, port = node.split(":")
    connection = http.client.HTTPConnection(host, int(port) + 1, timeout=TIMEOUT)
    connection.connect()
    return connection


def get(connection, path):
    """The status, the body, and whether the server closes the connection."""
    connection.request("GET", path)
    reply = connection.getresponse()
    return reply.status, reply.read().decode(), reply.will_close


class Load:
    """Clients behind a load balancer. It opens no new connection to a node that is about to stop,
    but the open ones stay in use. No request is repeated."""

    def __init__(self, nodes):
        self.ready = list(nodes)
        self.lock = threading.Lock()
        self.acknowledged = collections.Counter()
        self.failed = []  # node, account, reason
        self.has_ended = False
        self.threads = [threading.Thread(target=self.run, args=(each,), daemon=True)
                        for each in range(CLIENTS)]
        for each in self.threads:
            each.start()

    def run(self, client):
        accounts = itertools.cycle(ACCOUNTS[client:] + ACCOUNTS[:client])
        while not self.has_ended:
            with self.lock:
                node = self.ready[client % len(self.ready)]
                connection = connect(node)
            for account in itertools.islice(accounts, 50):
                if not self.deposit(connection, node, account):
                    break
                time.sleep(0.01)
            connection.close()

    def deposit(self, connection, node, account):
        """False if the connection has ended."""
        try:
            status, body, closes = get(connection, f"/deposit/{account}")
        except (OSError, http.client.HTTPException) as failure:
            status, body, closes = None, repr(failure), True
        with self.lock:
            if status == 200:
                self.acknowledged[account] += 1
            else:
                self.failed.append((node, account, body))
        return not closes

    def set_ready(self, node, is_ready):
        with self.lock:
            self.ready = sorted({*self.ready, node} if is_ready else {*self.ready} - {node})

    def count(self):
        with self.lock:
            return self.acknowledged.total() + len(self.failed)

    def end(self):
        self.has_ended = True
        for each in self.threads:
            each.join()


class Updates(CliTest):
    def begin(self, build):
        self.members = self.addresses(6)[::2]
        for node in self.members:
            self.launch(node, build)
        self.settle(self.members)
        self.load = Load(self.members)
        self.addCleanup(self.load.end)
        self.serve()

    def launch(self, node, build):
        with (self.runtime / f"{node}.log").open("a") as log:
            self.nodes[node] = subprocess.Popen(
                [BUILDS[build], node, self.runtime / f"{node}.db", *self.members],
                env=self.environment, stderr=log)
        self.addCleanup(self.kill, node)

    def status(self, node):
        if (code := self.nodes[node].poll()) is not None:
            self.fail(f"{node} has ended with {code}")
        return super().status(node)

    def wait_for(self, node, condition):
        try:
            return super().wait_for(node, condition)
        except AssertionError as failure:
            failure.add_note(self.casty("members", "--node", node).stderr + self.logs())
            raise

    def settle(self, nodes):
        for node in nodes:
            self.wait_for(node, lambda status: is_whole(status, nodes)
                          and is_settled(status, nodes))

    def wait_until(self, condition):
        deadline = time.monotonic() + TIMEOUT
        while not condition():
            if time.monotonic() > deadline:
                self.fail(f"waited in vain\n{self.logs()}")
            time.sleep(0.05)

    def logs(self):
        return "".join(f"\n== {each.name}\n{each.read_text()[-3000:]}"
                       for each in sorted(self.runtime.glob("*.log")))

    def serve(self):
        """Waits until each account has had several requests."""
        goal = self.load.count() + 10 * len(ACCOUNTS)
        self.wait_until(lambda: self.load.count() >= goal)

    def rejoin(self, node, build):
        self.launch(node, build)
        self.settle(self.members)
        self.load.set_ready(node, True)
        self.serve()

    def replace(self, node, build):
        self.load.set_ready(node, False)
        self.nodes[node].terminate()
        self.assertEqual(self.nodes[node].wait(TIMEOUT), 0, self.logs())
        self.kill(node)
        self.rejoin(node, build)

    def update(self, *builds):
        for build, node in itertools.product(builds, self.members):
            self.replace(node, build)

    def crash_during_update(self, old, new):
        """The last old node restarts, and then a new one dies. Returns the shards of each node
        after the failover."""
        first, second, last = self.members
        for node, build in ((first, new), (second, new), (last, old)):
            self.replace(node, build)
        self.load.set_ready(first, False)
        self.kill(first)
        owned = shards(self.wait_for(last, lambda status: first not in shards(status)
                                     and sum(shards(status).values()) == 6))
        self.serve()
        self.rejoin(first, new)
        self.replace(last, new)
        return owned

    def read(self, action, account):
        connection = connect(self.members[0])
        try:
            return [int(each) for each in get(connection, f"/{action}/{account}")[1].split()]
        finally:
            connection.close()

    def check_end(self, crashed=None):
        """Returns the sum of all fees."""
        self.load.end()
        failed = self.load.failed
        print(f"{self.id()}: {len(failed)} of {self.load.count()} requests failed")
        self.assertEqual([each for each in failed if each[0] != crashed], [], self.logs())
        self.assertEqual([each for each in failed if each[2].startswith("casty:")], [])
        self.assertLessEqual(len(failed), CLIENTS)
        fees = 0
        for account in ACCOUNTS:
            state = self.read("state", account)
            unknown = sum(each[1] == account for each in failed)
            self.assertIn(state[0] - self.load.acknowledged[account], range(unknown + 1))
            self.wait_until(lambda: self.read("replayed", account) == state)
            fees += state[1]
        return fees

    def test_the_same_version(self):
        self.begin(FIRST)
        self.update(FIRST)
        self.check_end()

    def test_a_message_gains_a_field(self):
        self.begin(FIRST)
        self.update(WITH_MESSAGE_FIELD, FIRST)
        self.check_end()

    def test_an_event_gains_a_field(self):
        self.begin(FIRST)
        self.update(WITH_EVENT_FIELD, FIRST, WITH_EVENT_FIELD)
        self.assertGreater(self.check_end(), 0)

    def test_a_crash_during_an_update(self):
        self.begin(FIRST)
        owned = self.crash_during_update(FIRST, WITH_EVENT_FIELD)
        self.assertEqual(owned[self.members[1]], 6)
        self.assertGreater(self.check_end(crashed=self.members[0]), 0)

    def test_a_crash_during_a_rollback(self):
        self.begin(WITH_EVENT_FIELD)
        self.crash_during_update(WITH_EVENT_FIELD, FIRST)
        self.update(WITH_EVENT_FIELD)
        self.assertGreater(self.check_end(crashed=self.members[0]), 0)


if __name__ == "__main__":
    casty_cli.CASTY, *BUILDS = sys.argv[1:5]
    unittest.main(argv=[sys.argv[0], *sys.argv[5:]])
