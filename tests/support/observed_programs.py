"""Starts observer_program, alone or as the nodes of a cluster, and looks at it."""

import http.client
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.parse

TIMEOUT = 60  # seconds: each trouble must show within a minute
PORTS = iter(range(25520, 30000))
HOSTILE = "<script>window.hacked=1</script> \"'\n\x1b[31m"
HOSTILE_SHOWN = "<script>window.hacked=1</script> \"'\\n\\x1B[31m"


class Program:
    def __init__(self, test, sections, workers, address=None):
        folder = pathlib.Path(tempfile.mkdtemp(dir=test.folder))
        self.start_again = lambda: Program(test, sections, workers, address)
        config = folder / "casty.toml"
        config.write_text(f'[system]\nname = "shop"\nworkers = {workers}\n{sections}')
        self.journal = folder / "journal.db"
        self.log = folder / "log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [test.PROGRAM, config, self.journal], env=test.environment, text=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
            )  # fmt: skip
        test.addCleanup(self.kill)
        self.port = int(self.process.stdout.readline() or test.fail(self.log.read_text()))
        self.name = address or f"shop:{self.process.pid}"
        self.url = f"http://127.0.0.1:{self.port}/"

    def run(self, command, text="-"):
        print(command, urllib.parse.quote(str(text), safe=""), file=self.process.stdin, flush=True)
        assert self.process.stdout.readline() == "done\n", self.log.read_text()

    def kill(self):
        with self.process:
            self.process.kill()

    def request(self, target, method="GET", **headers):
        """Returns the response, with its text in `body`."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)
        try:
            connection.request(method, target, headers=headers)
            response = connection.getresponse()
            response.body = response.read().decode()
            return response
        finally:
            connection.close()

    def view(self, name, **parameters):
        return json.loads(self.request(f"/api/{name}?{urllib.parse.urlencode(parameters)}").body)

    def overviews_with_trouble(self):
        """Variants of the overview that have no finding, by the text that each must cause."""
        healthy = {**self.view("overview"), "findings": []}
        activity = healthy["activity"]
        activity["interval_seconds"] = 1
        failing = {**activity, "rates": {**activity["rates"], "ask_failures": 0.5}}
        death = {"kind": "stuck_worker", "is_problem": True, "text": "Worker 0 is stuck."}
        return {
            death["text"]: {**healthy, "not_alive": death},
            "Asks have failed": {**healthy, "activity": failing},
            "A busy worker has not replied": {**healthy, "is_complete": False},
        }

    def metric(self, beginning):
        """The sum of the series whose lines begin like this."""
        lines = self.request("/metrics").body.splitlines()
        return sum(float(each.split()[-1]) for each in lines if each.startswith(beginning))


class ObserverTest(unittest.TestCase):
    CASTY, PROGRAM = None, None

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.environment = {**os.environ, "XDG_RUNTIME_DIR": folder.name}
        # Without this folder, casty would also find the programs of other tests.
        (self.folder / "casty").mkdir(mode=0o700)

    def start(self, observe="", workers=2):
        return Program(self, f"[observe]\nport = 0\n{observe}", workers)

    def start_nodes(self, count, workers=2, started=None):
        """Without `started`, it starts all founders, and waits until they own all shards."""
        run = os.getpid()
        host = f"127.9.{run // 250 % 250}.{run % 250 + 1}"
        ports = [next(PORTS) for _ in range(count)]
        seeds = json.dumps([f"{host}:{port}" for port in ports])
        sections = f'[observe]\nport = 0\n[cluster]\nhost = "{host}"\nseed_nodes = {seeds}\n'
        nodes = [
            Program(self, f"{sections}port = {port}", workers, f"{host}:{port}")
            for port in ports[:started]
        ]

        def is_settled(node):
            types = node.view("cluster")["shards"]
            return len(types) == 2 and all(
                [host["shards"] for host in each["hosts"]] == [each["num_shards"] // count] * count
                for each in types
            ) and node.metric("casty_replication_copies_in_sync_min") == min(count, 3)

        for node in [] if started else nodes:
            self.eventually(lambda: is_settled(node))
        return nodes

    def survivor_of_three(self):
        """The only node that is left of an idle cluster, and the names of the two others."""
        survivor, *others = self.start_nodes(3, workers=1)
        for number in range(100):
            survivor.run("deposit", number)
        for each in others:
            each.kill()
        self.await_text(lambda: json.dumps(survivor.view("cluster")), "lost_majority")
        return survivor, [each.name for each in others]

    def let_run(self, program, seconds):
        """Without a look at the overview."""
        end = program.view("program")["uptime_seconds"] + seconds
        self.eventually(lambda: program.view("program")["uptime_seconds"] > end)

    def casty(self, *words, status=0):
        done = subprocess.run(
            [self.CASTY, *words], env=self.environment, stdin=subprocess.DEVNULL,
            capture_output=True, text=True, timeout=TIMEOUT, check=False,
        )  # fmt: skip
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def eventually(self, condition):
        deadline = time.monotonic() + TIMEOUT
        while not (found := condition()):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.1)
        return found

    def await_text(self, read, *parts):
        """Returns the first text of `read` that has all parts."""
        deadline = time.monotonic() + TIMEOUT
        while True:
            text = read()
            if all(each in text for each in parts):
                return text
            self.assertLess(time.monotonic(), deadline, f"{parts} in:\n{text}")
            time.sleep(0.1)


class Troubles:
    """Each trouble becomes a finding. A test class adds `await_finding(program, *parts)`."""

    def test_a_blocked_handler(self):
        program = self.start()
        program.run("block", 3600)
        self.await_finding(program, "/user/blocker handles Block", "It blocks worker")

    def test_overloaded_workers(self):
        [node] = self.start_nodes(1, workers=1)
        node.run("overload", 200)
        self.await_finding(node, "Handlers overload 1 of 1 workers, mostly with Block")

    def test_a_slow_journal(self):
        program = self.start()
        program.run("keep-saving", "savings")
        program.run("hold", "yes")
        self.await_finding(program, "A journal is slow: /user/savings has waited")

    def test_a_condition_that_does_not_hold(self):
        program = self.start()
        program.run("ready", "yes")
        program.run("hold", "yes")
        self.await_finding(program, "The condition 'journal' does not hold")

    def test_a_hot_entity(self):
        [node] = self.start_nodes(1)
        node.run("hot", HOSTILE)
        self.await_finding(node, f"The entity '{HOSTILE_SHOWN}' of 'agents' is hot")

    def test_a_restart_loop(self):
        program = self.start()
        program.run("fail", HOSTILE)
        self.await_finding(program, "/user/flaky keeps failing", HOSTILE_SHOWN)

    def test_actors_that_await_each_other(self):
        [node] = self.start_nodes(1)
        node.run("cycle")
        node.run("entity-cycle", "right one")
        self.await_finding(
            node,
            "/user/alice awaits Ping to /user/bob; /user/bob awaits Ping to /user/alice",
            "/left awaits Ping to entity 'right one' of 'agents'",
            "/right one awaits Ping to entity 'left'",
        )

    def test_a_lagging_replica(self):
        first, _, last = self.start_nodes(3, workers=1)
        first.run("load", 100)
        last.run("block-routing", 3600)
        self.await_finding(first, f"The replica of 'accounts' on {last.name} lags")
        self.assertGreater(first.metric("casty_replication_lag_max"), 0)


def main():
    ObserverTest.CASTY, ObserverTest.PROGRAM = map(os.path.abspath, sys.argv[1:3])
    result = unittest.main(argv=[sys.argv[0], *sys.argv[3:]], exit=False).result
    failed = min(len(result.failures) + len(result.errors), result.testsRun)
    print(f"{result.testsRun - failed} passed, {failed} failed")
    sys.exit(not result.wasSuccessful())
