"""Processes of moving_node.cpp on one storage, and a model of the data that they must have."""

import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest

TIMEOUT = 120  # seconds; only ends a test that hangs
ACCOUNTS = [str(each) for each in range(12)]


def wait_until(claim, condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"it never happened that {claim}")
        time.sleep(0.2)
    return result


def end(process):
    with contextlib.suppress(BrokenPipeError), process:
        process.kill()


class Service:
    """A cluster with its own addresses and folders.

    The storage is "pinned", "replicated", or a connection string. `data` names the objects of
    distributed data.
    """

    ports = itertools.count(25520)
    types = 2  # of entities

    def __init__(
        self, test, storage, nodes=1, shards=4, data=(), awaits_import=False, name="bank", log=None,
        keys=None, stored_address=None,
    ):
        """`log` has the keys of [cluster.log]. Without it, the nodes have seeds and a data_dir.

        `keys` replaces keys of casty.toml, or removes them with None. A single node can advertise
        a `stored_address`, which its files contain.
        """
        self.test = test
        self.data = data
        process = os.getpid()
        host = f"127.199.{process // 250 % 250}.{process % 250 + 1}"
        listening = [f"{host}:{next(self.ports)}" for _ in range(nodes)]
        self.addresses = [stored_address] if stored_address else listening
        self.folders = [test.folder / each for each in listening]
        self.files = [each / "bank.db" for each in self.folders]
        self.processes = {}
        self.wrapper = []  # a command that starts each node
        self.arguments = ["casty.toml", storage if "=" in storage else "bank.db", str(shards)]
        self.arguments += [f"pinned={each}" for each in self.addresses if storage == "pinned"]
        self.arguments += [f"data={each}" for each in data]
        for address, folder in zip(listening, self.folders):
            values = {
                "system.name": name,
                "system.workers": 1,
                "cluster.host": host,
                "cluster.secret": "both releases have this secret",
                "cluster.port": int(address.split(":")[1]),
                **({"cluster.awaits_import": True} if awaits_import else {}),
                **{f"cluster.log.{key}": value for key, value in (log or {}).items()},
            }
            if not log:
                values["cluster.seed_nodes"] = self.addresses[: 1 if storage == "pinned" else nodes]
                values["cluster.data_dir"] = "data_dir"
            folder.mkdir()
            values |= keys or {}
            lines = [
                f"{key} = {json.dumps(value)}\n" for key, value in values.items()
                if value is not None
            ]
            if stored_address:
                lines.append(f'cluster.advertise = "{stored_address}"\n')
                lines.append(f'cluster.address_map = {{ "{stored_address}" = "{address}" }}\n')
            (folder / "casty.toml").write_text("".join(lines))

    def start_node(self, node, program=None):
        with open(self.folders[node] / "log", "a") as log:
            self.processes[node] = subprocess.Popen(
                [*self.wrapper, program or self.test.program, *self.arguments],
                cwd=self.folders[node], text=True, env=self.test.environment,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
            )
        self.test.addCleanup(end, self.processes[node])

    def start(self, program=None, nodes=None):
        for node in nodes or range(len(self.addresses)):
            self.start_node(node, program)
        wait_until("all nodes have spawned their types", self.has_started)
        return self

    def has_started(self):
        for each in self.processes.values():
            self.test.assertIsNone(each.poll(), "a node has ended by itself")
        done = self.casty("cluster", "status", "--json", status=None)
        types = json.loads(done.stdout)["shards"] if done.returncode == 0 else []
        hosts = [len(each["hosts"]) for each in types]
        return hosts == [len(self.processes)] * (self.types + len(self.data))

    def is_whole(self):
        status = self.json("status")
        copies = [
            row for each in status["shards"] if each["copies"] for row in each["copies"]["sets"]
        ]
        return (
            not status["waiting"]
            and all(each["votes"] for each in status["members"])
            and all(len(row["stores"]) == len(self.addresses) for row in copies)
        )

    def replace(self, node, program=None):
        """One step of a rolling update."""
        wait_until("the cluster is whole", self.is_whole)
        self.processes[node].stdin.close()
        self.test.assertEqual(self.processes[node].wait(TIMEOUT), 0)
        self.start(program, [node])

    def stop(self):
        for each in self.processes.values():
            each.stdin.close()
        while self.processes:
            self.test.assertEqual(self.processes.popitem()[1].wait(TIMEOUT), 0)

    def kill(self):
        while self.processes:
            end(self.processes.popitem()[1])

    def reply(self, line, node=0):
        print(line, file=self.processes[node].stdin, flush=True)
        return self.processes[node].stdout.readline()

    def ask(self, line, node=0):
        """The words of a reply that is not an error."""
        reply = self.reply(line, node)
        self.test.assertTrue(reply and not reply.startswith("failed:"), f"{line}: {reply}")
        return reply.split()

    def casty(self, *words, status=0):
        return self.test.casty(*words, "--node", self.addresses[0], status=status)

    def json(self, *words):
        return json.loads(self.casty("cluster", *words, "--json").stdout)


class Model:
    """All acknowledged writes."""

    def __init__(self, test):
        self.test = test
        self.notes = {each: [] for each in ACCOUNTS}
        self.remembered = set()
        self.added = {}  # the notes in each object
        self.tokens = {}  # the last fencing token of each object

    def write(self, service, step):
        """Each account gets another number of events, so only some have snapshots and deletions."""
        for account, notes in self.notes.items():
            for number in range(int(account) + 1):
                notes.append(f"{step}-{number}")
                reply = service.ask(
                    f"deposit {account} {notes[-1]}", number % len(service.processes)
                )
                self.test.assertEqual(reply, [str(len(notes))])
        for note in (f"{step}-{number}" for number in range(5)):
            service.ask(f"remember {note}")
            self.remembered.add(note)
            for name in service.data:
                self.added.setdefault(name, []).append(note)
                count, token = map(int, service.ask(f"{name} add {note}"))
                self.test.assertEqual(count, len(self.added[name]))
                self.test.assertGreater(token, self.tokens.get(name, 0))
                self.tokens[name] = token

    def check(self, service):
        def started():
            return {each for node in service.processes for each in service.ask("started", node)}

        equal = self.test.assertEqual
        wait_until(
            "the remembered entities start by themselves", lambda: started() >= self.remembered
        )
        equal(started(), self.remembered)
        equal({each: service.ask(f"notes {each}") for each in ACCOUNTS}, self.notes)
        for name, notes in self.added.items():
            equal(service.ask(f"{name} coordinate"), ["done"])
            equal(service.ask(f"{name} sizes"), [str(len(notes))] * 3)
            equal(service.ask(f"{name} drain"), notes)
            for number, note in enumerate(notes, 1):
                equal(service.ask(f"{name} find {note}"), [str(number)])
                service.ask(f"{name} enqueue {note}")


class ServiceTest(unittest.TestCase):
    """The program `casty` runs in a temporary folder, and finds only the nodes of the test."""

    tool = program = None  # absolute paths
    maxDiff = None

    def run(self, result=None):
        problems = len(result.failures + result.errors)
        with tempfile.TemporaryDirectory() as folder:
            self.folder = pathlib.Path(folder)
            (self.folder / "casty").mkdir(0o700)
            self.environment = {**os.environ, "XDG_RUNTIME_DIR": folder}
            super().run(result)
            if len(result.failures + result.errors) > problems:
                for log in sorted(self.folder.glob("*/log")):
                    print(f"--- {log.parent.name}", *log.read_text().splitlines()[-20:], sep="\n")

    def begin(self, *words):
        process = subprocess.Popen(
            [self.tool, *words], cwd=self.folder, env=self.environment, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )
        self.addCleanup(end, process)
        return process

    def finish(self, process, status=0):
        output, errors = process.communicate(timeout=TIMEOUT)
        if status is not None:
            self.assertEqual(process.returncode, status, f"{process.args[1:]}\n{output}{errors}")
        return subprocess.CompletedProcess(process.args, process.returncode, output, errors)

    def casty(self, *words, status=0):
        return self.finish(self.begin(*words), status)
