"""A cluster of three processes of mixed_node.cpp, which may belong to different releases."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import typing
import urllib.request

from chronicles import Chronicles
from hosted import Payments
from release_build import HERE, ROOT, run

sys.path.append(str(HERE.parent / "support"))
from etcd_cluster import EtcdCluster  # noqa: E402
from postgres_server import PostgresServer  # noqa: E402
from processes import TIMEOUT, Server, check, wait_until  # noqa: E402

ACCOUNTS = 12  # as in mixed_node.cpp
OBJECTS = ("logged", "checkpointed")  # of distributed data, likewise
PAUSE = 0.2  # seconds between two rounds of deposits, and between two polls
# Nodes recover from some unreadable messages by a timeout, so only the log shows these.
# A log store that replies late, on a busy machine, does not count.
UNREADABLE = re.compile(
    r"corrupt|schema|unknown_type|cannot read(?! or write the list.*casty: unavailable: )"
    r"|cannot be used(?!.*casty: unavailable: )"
)


def is_acknowledged(reply):
    return bool(reply) and all(each.isdigit() for each in reply)


class Version:
    def __init__(self, name, program, libraries, source):
        self.name = name
        self.program = program
        self.libraries = libraries  # a folder that contains them
        self.source = source  # the root of its repository

    @classmethod
    def current(cls, program):
        program = pathlib.Path(program).resolve()
        return cls("current", program, program.parents[2] / "src", ROOT)

    @classmethod
    def of(cls, release):
        return cls(release.commit, release.mixed_node(), release.build, release.source)


class Setup(typing.NamedTuple):
    log: str  # the engine of the agreed log
    journal: str  # "postgres", or "files", which are replicated
    has_data: bool = True  # distributed data
    has_features: bool = False  # of feature_commands.hpp
    has_hosted: bool = False  # the entities of hosted_commands.hpp
    has_chronicles: bool = False  # of chronicle_commands.hpp; needs `has_hosted`

    def __str__(self):
        return f"{self.log}_{self.journal}"


class Etcd(EtcdCluster):
    ALL_KEYS = {"key": "AA==", "range_end": "AA=="}

    def __init__(self, host):
        super().__init__(host, 1)

    def call(self, method, request):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = f"{self.urls[0]}/v3/kv/{method}"
        with opener.open(url, json.dumps(request).encode(), TIMEOUT) as reply:
            return json.load(reply)


class Node(Server):
    """A process of mixed_node, and a thread that can make it write all the time."""

    numbers = itertools.count(1)

    def __init__(self, cluster, address, version, is_client=False):
        """A client has the address as its seed."""
        self.address = address
        self.version = version
        self.name = f"{next(self.numbers)}-{version.name}"
        self.cluster = cluster
        self.rounds = 0  # in which all writes were acknowledged
        self.has_coupons = False  # a type that chronicles.py starts later
        self.is_stopping = threading.Event()
        number = cluster.addresses.index(address) + 1
        self.folder = cluster.folder / (f"client-{self.name}" if is_client else f"node-{number}")
        self.folder.mkdir(exist_ok=True)
        config = self.folder.with_suffix(".toml")
        config.write_text(cluster.config_of(address, self.folder))
        journal = "copies.sqlite" if cluster.setup.journal == "files" else cluster.postgres.conninfo
        extras = {
            "data": cluster.objects, "client": is_client,
            "features": cluster.setup.has_features, "past": cluster.is_past,
            "chronicles": cluster.setup.has_chronicles,
        }
        command = [version.program, config, address if is_client else journal]
        command += [name for name, is_set in extras.items() if is_set]
        command += ["hosted", version.name] if cluster.setup.has_hosted else []
        self.is_client = is_client
        self.has_load = cluster.has_load and (not is_client or cluster.traffic is not None)
        log = cluster.folder / f"{self.name}.log"
        super().__init__(command, log, cwd=self.folder, env=cluster.environment)
        self.load = threading.Thread(target=self.write_rounds)
        self.load.start()

    def run(self, line):
        reply = self.ask(line)
        check(reply == ["done"], f"node {self.name} has replied {reply} to '{line}'")

    def note_failure(self, request, reply):
        self.cluster.failures.append(f"node {self.name} has replied {reply} to '{request}'")

    def write(self, note):
        """Writes a note to all accounts, objects and wallets. Returns whether all acknowledge."""
        self.cluster.replies[note] = None
        self.cluster.replies[note] = balances = self.ask(f"deposit {note}")
        replies = [balances]
        for name in self.cluster.objects:
            additions = self.cluster.additions[name]
            earlier = [each["reply"] for each in list(additions.values())]
            token = max((int(each[1]) for each in earlier if is_acknowledged(each)), default=0)
            replies.append(self.ask(f"{name} add {note}"))
            additions[note] = {"earlier_token": token, "reply": replies[-1]}
        if self.cluster.setup.has_hosted:
            replies.append(self.cluster.payments.write(self, note))
        if not (is_written := all(map(is_acknowledged, replies))):
            self.note_failure(f"write {note}", replies)
        return is_written

    def write_rounds(self):
        numbers = itertools.count()
        write = self.cluster.traffic.write if self.cluster.traffic else Node.write
        while self.has_load and not self.is_stopping.wait(PAUSE):
            self.rounds += write(self, f"{self.name}/{next(numbers)}")

    def end_load(self):
        self.is_stopping.set()
        self.load.join()

    def check_libraries(self):
        mapped = pathlib.Path(f"/proc/{self.process.pid}/maps").read_text()
        folder = pathlib.Path(self.version.libraries).resolve()
        for library in set(re.findall(r"/.*/libcasty-.*", mapped)):
            is_expected = pathlib.Path(library).is_relative_to(folder)
            check(is_expected, f"node {self.name} has loaded {library}")

    def leave(self):
        self.end_load()
        check(self.end() == 0, f"node {self.name} has failed while it left")

    def kill(self):
        self.is_stopping.set()
        super().kill()
        self.load.join()


class Cluster:
    """Three nodes, and the servers of their setup. Use it in a `with`."""

    numbers = itertools.count(1)
    # Stored logs contain these addresses. The nodes only advertise them, and listen on `host`.
    addresses = [f"127.8.0.1:{port}" for port in range(25520, 25523)]

    def __init__(self, setup, casty, postgres_programs, has_load=False):
        self.setup = setup
        self.casty = casty
        self.postgres_programs = postgres_programs
        self.has_load = has_load
        process = os.getpid()
        self.host = f"127.{200 + next(self.numbers)}.{process // 250 % 250}.{process % 250 + 1}"
        self.objects = OBJECTS if setup.has_data else ()
        self.types_count = 2 + len(self.objects)
        self.types_count += 2 * setup.has_features + 2 * setup.has_hosted + setup.has_chronicles
        self.is_past = False  # for processes that start from now on, like the next line
        self.keys = {}  # of casty.toml
        self.nodes = {}
        self.clients = []
        self.replies = {}  # by note: a balance or an error for each account; None: no reply
        self.additions = {name: {} for name in self.objects}  # by note, see `Node.write`
        self.payments = Payments()
        self.chronicles = Chronicles()
        self.remembered = []
        self.traffic = None  # replaces the load; see traffic.py
        self.failures = []  # of requests; a crash may cause some
        self.postgres = self.etcd = None

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
            self.environment = {**os.environ, "XDG_RUNTIME_DIR": str(self.folder)}
            if "postgres" in (self.setup.log, self.setup.journal):
                self.postgres = PostgresServer(self.postgres_programs)
                stack.callback(self.postgres.stop)
            if self.setup.log == "etcd":
                self.etcd = Etcd(self.host)
                stack.callback(self.etcd.stop)
                self.etcd.leader()
            stack.callback(self.kill_all)
            stack.callback(self.kill_clients)
            self.cleanup = stack.pop_all()
        return self

    def __exit__(self, kind, error, trace):
        with self.cleanup:
            if error:
                self.print_logs()

    def config_of(self, address, folder):
        ports = {each: each.split(":")[1] for each in self.addresses}
        routes = ", ".join(f'"{each}" = "{self.host}:{port}"' for each, port in ports.items())
        keys = {
            "system.name": "mixed",
            "system.workers": 1,
            "cluster.host": self.host,
            "cluster.port": int(ports[address]),
            "cluster.advertise": address,
            "cluster.secret": "only for these tests",
            "cluster.client_secret": "only for clients",
            "cluster.clients_may_erase": True,
            **self.keys,
        }
        if self.setup.log == "raft":
            keys["cluster.seed_nodes"] = self.addresses
            keys["cluster.data_dir"] = str(folder / "data_dir")
        else:
            keys["cluster.log.engine"] = self.setup.log
            keys["cluster.required_quorum"] = 3
        if self.setup.log == "postgres":
            keys["cluster.log.conninfo"] = self.postgres.conninfo
        if self.setup.log == "etcd":
            keys["cluster.log.endpoints"] = self.etcd.urls
        if self.setup.has_hosted:
            keys["cluster.storage"] = self.storage()
        lines = [f"{key} = {json.dumps(value)}\n" for key, value in keys.items()]
        return "".join(lines) + f"cluster.address_map = {{ {routes} }}\n"

    def storage(self):
        if self.setup.journal == "files":
            return "sqlite:copies.sqlite"
        return f"postgresql:///postgres?user=casty&host={self.postgres.folder.name}"

    def sql(self, text):
        return run(self.postgres.client("--set=ON_ERROR_STOP=1"), input=text).strip()

    def has_stored(self, name):
        """Whether the bytes of any journal contain a name."""
        if self.setup.journal == "files":
            files = self.folder.glob("*/copies.sqlite*")
            return any(name.encode() in each.read_bytes() for each in files)
        dump = run([self.postgres.programs / "pg_dump", "--data-only", self.postgres.conninfo])
        return name in dump or name.encode().hex() in dump

    def count_in_logs(self, text):
        return sum(log.read_text().count(text) for log in self.folder.glob("*.log"))

    def delete_log(self):
        if self.setup.log == "postgres":
            self.sql("DELETE FROM casty_cluster.heads WHERE name = 'mixed'")
        if self.setup.log == "etcd":
            self.etcd.call("deleterange", Etcd.ALL_KEYS)
        for each in list(self.folder.glob("*/data_dir")):
            shutil.rmtree(each)

    def any_node(self):
        return next(iter(self.nodes.values()))

    def start_all(self, version):
        for address in self.addresses:
            self.start(address, version)
        self.settle()

    def leave_all(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(Node.leave, self.nodes.values()))
        self.nodes.clear()

    def start(self, address, version):
        self.nodes[address] = Node(self, address, version)

    def kill_all(self):
        for node in self.nodes.values():
            node.process.kill()
        while self.nodes:
            self.nodes.popitem()[1].kill()

    def start_client(self, version):
        self.clients.append(Node(self, self.addresses[0], version, is_client=True))
        return self.clients[-1]

    def kill_clients(self):
        while self.clients:
            self.clients.pop().kill()

    def wait_until(self, claim, condition, timeout=TIMEOUT):
        def result():
            found = condition()
            if not found:
                for node in self.nodes.values():
                    check(not node.has_ended(), f"node {node.name} has ended by itself")
                self.check_logs()
            return found

        return wait_until(claim, result, PAUSE, timeout)

    def command(self, *words, address=addresses[0]):
        """Runs `casty cluster`."""
        return subprocess.run(
            [self.casty, "cluster", *words, "--node", address],
            env=self.environment, capture_output=True, text=True, timeout=TIMEOUT, check=False,
        )

    def any_status(self, address):
        done = self.command("members", "--json", address=address)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def status_if_whole(self, address):
        """The status of a node, if exactly the running nodes are up, with shards and copies."""
        if not (status := self.any_status(address)):
            return None
        up = [each["address"] for each in status["members"] if each["status"] == "up"]
        types = [each for each in status["shards"] if not each["is_dormant"]]
        has_coupons = any(each.has_coupons for each in self.nodes.values())
        owners = [
            sorted(host["address"] for host in each["hosts"] if host["shards"] > 0)
            for each in types if each["num_shards"] >= len(self.addresses)
        ]
        copies = [each["copies"] for each in types if each.get("copies")]
        needs_voters = self.setup.log == "raft" and len(self.nodes) == 3
        is_whole = (
            len(status["members"]) == len(self.nodes)
            and len(types) == self.types_count + has_coupons
            and all(each == sorted(self.nodes) for each in [sorted(up), *owners])
            and len(copies) == (len(types) if self.setup.journal == "files" else 0)
            and all(len(row["stores"]) >= len(up) for each in copies for row in each["sets"])
            and not any(each["moves"] for each in types)
            and status["leader"] in self.nodes
            # Until the third member votes, the cluster does not survive the loss of its leader.
            and (not needs_voters or all(each["votes"] for each in status["members"]))
            and not status["waiting"]
        )
        return status if is_whole else None

    def status(self, address=None):
        address = address or next(iter(self.nodes))
        claim = f"{address} is in a whole cluster"
        return self.wait_until(claim, lambda: self.status_if_whole(address))

    def leader(self):
        return self.nodes[self.status()["leader"]]

    def settle(self):
        """Waits until each node is a member, writes if there is load, and finds all services."""
        for address in self.nodes:
            self.status(address)
        services = sorted([*self.nodes, *self.remembered])
        for node, rounds in [(each, each.rounds) for each in self.nodes.values()]:
            node.check_libraries()
            if self.has_load:
                self.wait_until(f"node {node.name} writes", lambda: node.rounds >= rounds + 2)
            self.wait_until(
                f"node {node.name} finds exactly the services {services}",
                lambda: sorted(node.ask("services") or []) == services,
            )
        names = ", ".join(each.name for each in self.nodes.values())
        print(f"{self.setup}: {names}: {self.leader().name} leads", flush=True)

    def remember_more(self):
        """Starts entities that never get a second message."""
        for node in self.nodes.values():
            name = f"entity-{len(self.remembered)}"
            check(node.ask(f"remember {name}") == [name], f"{name} has not started")
            self.remembered.append(name)

    def replace(self, node, version):
        if self.objects:
            node.run("checkpointed checkpoint")
        self.nodes.pop(node.address).leave()
        self.start(node.address, version)
        self.settle()

    def roll(self, old, new):
        """Replaces the followers in order. Then kills the leader, which has the old version."""
        for _ in range(2):
            leader = self.leader()
            others = [each for each in self.nodes.values() if each is not leader]
            self.replace(next(each for each in others if each.version is old), new)
            self.remember_more()
        # A slow machine can cause an election. A leader that leaves causes another one.
        while (leader := self.leader()).version is not old:
            self.replace(leader, new)
        self.nodes.pop(leader.address).kill()
        self.settle()
        self.start(leader.address, new)
        self.settle()

    def restart_all(self, version):
        """Kills all nodes. Nodes of another version continue the cluster from its stored log."""
        newest = max(each["id"] for each in self.status()["members"])
        self.kill_all()
        self.start_all(version)
        oldest = min(each["id"] for each in self.status()["members"])
        check(oldest > newest, "the nodes have formed a new cluster instead of the stored one")

    def form_again(self, version):
        """Kills all nodes, and forms a new cluster on the same journal."""
        self.kill_all()
        self.delete_log()
        self.start_all(version)

    def check_all(self):
        """Ends the load, and compares the data with all replies. Empties the queues."""
        for node in [*self.nodes.values(), *self.clients]:
            node.end_load()
        self.check_accounts()
        for name in self.objects:
            self.check_data(name)
        self.check_logs()

    def check_data(self, name):
        """Each acknowledged note is counted once, and is in all collections. Tokens grow."""
        reader = self.any_node()
        reader.run(f"{name} coordinate")
        additions = self.additions[name]
        numbers = {}
        for note, addition in additions.items():
            reply = addition["reply"]
            if reply in (None, ["unavailable"]):
                continue
            check(is_acknowledged(reply), f"{name}: note {note} failed with {reply}")
            check(reader.ask(f"{name} find {note}") == reply[:1], f"{name} has lost note {note}")
            check(int(reply[1]) > addition["earlier_token"], f"{name}: {note} got an old token")
            numbers[note] = reply[0]
        check(0 < len(numbers) == len(set(numbers.values())), f"{name} has counted {numbers}")
        sizes = reader.ask(f"{name} sizes")
        are_possible = all(len(numbers) <= int(each) <= len(additions) for each in sizes)
        check(are_possible, f"{name} has the sizes {sizes} after {len(numbers)} notes")

        queue = reader.ask(f"{name} drain")
        check(len(set(queue)) == len(queue), f"the queue of {name} has a note twice")
        check(set(numbers) <= set(queue) <= set(additions), f"the queue of {name} has {queue}")
        check(self.has_load or queue == list(numbers), f"the queue of {name} has the order {queue}")

    def check_accounts(self):
        """Each deposit is stored at most once, and an acknowledged one at its balance."""
        reader = self.any_node()
        acknowledged = 0
        for account in range(ACCOUNTS):
            notes = reader.ask(f"notes {account}")
            check(notes, f"account {account} has no deposits")
            check(len(set(notes)) == len(notes), f"account {account} has a deposit twice")
            check(set(notes) <= set(self.replies), f"account {account} has an unknown deposit")
            for note, balances in self.replies.items():
                # `unavailable`: a slow machine has caused the removal of the sender.
                if balances is None or balances[account] == "unavailable":
                    continue
                reply = balances[account]
                check(reply.isdigit(), f"deposit {note} in account {account} failed with {reply}")
                is_stored = notes[int(reply) - 1:int(reply)] == [note]
                check(is_stored, f"account {account} has lost deposit {note} at balance {reply}")
                acknowledged += 1
        print(f"{self.setup}: all {acknowledged} acknowledged deposits are stored once", flush=True)

    def check_logs(self):
        for log in self.folder.glob("*.log"):
            is_clean = not UNREADABLE.search(log.read_text())
            check(is_clean, f"node {log.stem} could not read a message")

    def print_logs(self):
        for log in sorted(self.folder.glob("*.log"), key=lambda each: each.stat().st_mtime):
            print(f"--- node {log.stem}", *log.read_text().splitlines()[-60:], sep="\n")
