"""Accounts behind HTTP, with three nodes each: casty, Node.js on PostgreSQL, and Restate."""

import abc
import contextlib
import dataclasses
import http.client
import json
import pathlib
import socket
from typing import Any

from support import costs
from support.postgres import Server
from support.servers import HOST, Process, Servers, free_addresses, port_of
from support.service import Service, Setup
from support.stores import Load, Store

SCRIPTS = pathlib.Path(__file__).resolve().parents[1] / "rivals/node"
# Two copies are the least with which Restate survives the loss of a node.
RESTATE_NODE = """\
node-name = "node-{port}"
auto-provision = {is_first}
default-replication = 2
disable-telemetry = true
log-filter = "warn"
log-format = "compact"
log-disable-ansi-codes = true
listen-mode = "tcp"
bind-ip = "{host}"
bind-port = {port}
advertised-host = "{host}"
admin.bind-address = "{admin}"
ingress.bind-address = "{ingress}"
metadata-client.addresses = {peers}
"""
# For a machine with few cores.
RESTATE_TUNING = """\
default-num-partitions = 3
default-journal-retention = "0s"
networking.disable-compression = true
rocksdb-disable-statistics = true
"""


@dataclasses.dataclass(frozen=True)
class NodeJs:
    program: str
    modules: pathlib.Path  # a folder node_modules

    def start(self, servers: Servers, script: str, address: str, *arguments: object) -> Process:
        return start_logged(servers, "node", f"NODE_PATH={self.modules}", "NODE_ENV=production",
                            "RESTATE_LOGGING=WARN", self.program, SCRIPTS / script, HOST,
                            port_of(address), *arguments)


def start_logged(servers: Servers, name: str, *words: object) -> Process:
    """For a server that logs to its standard output. The words are arguments of `env`."""
    return servers.start(name, "sh", "-c", 'exec env "$@" >&2', "sh", *words)


def is_listening(address: str) -> bool:
    with socket.create_connection((HOST, port_of(address)), timeout=10):
        return True


class WebStore(Store, abc.ABC):
    """Servers of `POST /accounts/ID/Deposit`, and a client that spreads its connections evenly."""

    warm_up_rounds = 0  # deposits that each account needs before the store runs at its lasting rate

    def __init__(self, servers: Servers, build: pathlib.Path, addresses: list[str]) -> None:
        self.servers, self.addresses = servers, addresses
        self.pids = [each.popen.pid for each in servers.processes]
        servers.wait_until("the HTTP servers", lambda: all(map(is_listening, addresses)))
        self.client = servers.start("load", build.resolve() / "bench/bench_store_client", "http")

    def send(self, *plan: object) -> dict[str, Any]:
        return self.client.ask("load", ",".join(self.addresses), *plan)

    def memory_bytes(self) -> int:
        """Of the servers and their children. A shared page counts once."""
        proc = pathlib.Path("/proc")
        children = [int(child) for pid in self.pids
                    for child in (proc / f"{pid}/task/{pid}/children").read_text().split()]
        return 1024 * sum(costs.sum_of("Pss:", proc / f"{pid}/smaps_rollup")
                          for pid in (*self.pids, *children))


class Gateways(WebStore):
    """The hosts of the job, each with a gateway."""

    warm_up_rounds = 4  # with fewer events, casty has not begun to index them

    def __init__(self, servers: Servers, build: pathlib.Path) -> None:
        self.service = Service(servers, build, Setup(program="bench_http_node", has_client=False))
        ports = [each.ask("status")["gateway"] for each in self.service.hosts]
        super().__init__(servers, build, [f"{HOST}:{port}" for port in ports])

    def stored(self, load: Load) -> int:
        self.service.start_client()
        return self.service.stored(load)


class NodeOnPostgres(WebStore):
    """One process of Node.js, which sends a prepared statement for each deposit."""

    warm_up_rounds = 1

    def __init__(self, servers: Servers, build: pathlib.Path, node: NodeJs,
                 database: Server) -> None:
        self.database = database
        [address] = free_addresses(1)
        node.start(servers, "postgres_accounts.cjs", address, database.uri)
        super().__init__(servers, build, [address])
        self.pids += [int(each.read_text().split()[0])
                      for each in database.folder.glob("*/postmaster.pid")]
        servers.wait_until("two synchronous standbys", lambda: database.query(
            "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'") == "2")

    def stored(self, load: Load) -> int:
        return int(self.database.query("SELECT sum(balance) FROM accounts"))


class Restate(WebStore):
    """Three servers with all roles, which call the handler in one process of Node.js."""

    def __init__(self, servers: Servers, build: pathlib.Path, node: NodeJs, program: str) -> None:
        peers, admins, ingresses = (free_addresses(3) for _ in range(3))
        for peer, admin, ingress in zip(peers, admins, ingresses):
            settings = servers.folder / f"restate-{port_of(peer)}.toml"
            settings.write_text(RESTATE_NODE.format(
                host=HOST, port=port_of(peer), is_first=json.dumps(peer == peers[0]), admin=admin,
                ingress=ingress, peers=json.dumps([f"http://{each}" for each in peers]),
            ) + RESTATE_TUNING)
            start_logged(servers, settings.stem, "DO_NOT_TRACK=1", program, "--no-logo",
                         "--config-file", settings)
        self.admin = admins[0]
        [handler] = free_addresses(1)
        node.start(servers, "restate_accounts.cjs", handler)
        servers.wait_until("the registration of the handler",
                           lambda: self.post("/deployments", uri=f"http://{handler}"), pause=0.2)
        super().__init__(servers, build, ingresses)

    def post(self, path: str, **fields: str) -> dict[str, Any]:
        link = http.client.HTTPConnection(HOST, port_of(self.admin), timeout=30)
        with contextlib.closing(link):
            link.request("POST", path, json.dumps(fields),
                         dict.fromkeys(("Content-Type", "Accept"), "application/json"))
            response = link.getresponse()
            body = response.read().decode()
        if response.status not in (200, 201):
            raise OSError(f"Restate has replied {response.status} to {path}: {body}")
        reply: dict[str, Any] = json.loads(body)
        return reply

    def stored(self, load: Load) -> int:
        """Reading each account through its handler would take longer than the measurement."""
        query = "SELECT sum(CAST(value_utf8 AS bigint)) AS total FROM state"
        return int(self.post("/query", query=query)["rows"][0]["total"])
