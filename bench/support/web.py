"""Measures the job through HTTP, beside its rivals. See bench/replication/README.md."""

import argparse
import contextlib
import dataclasses
import re
from collections.abc import Iterator
from typing import Any

from support import isolation
from support.failures import Figure
from support.increments import installed, say
from support.postgres import postgres_programs, postgres_server
from support.rounds import CONTROL, Values, take_turns
from support.servers import servers_in
from support.service import JOB
from support.web_stores import Gateways, NodeJs, NodeOnPostgres, Restate, WebStore

NAMES = ["http/job", "http/job/p50", "http/job/p99", "http/single/p50", "http/memory"]
RIVALS = ("node_postgres", "restate_tuned")
RETRIED_DEPOSITS = 100  # enough to reach each partition of Restate
WARM_UP_FACTOR = 3  # of --seconds
RESTATE_SDK = "@restatedev/restate-sdk"
RESTATE_NEEDS_NODE = 22  # its SDK calls Promise.withResolvers


@dataclasses.dataclass
class Installed:
    versions: dict[str, str] = dataclasses.field(default_factory=dict)  # by rival
    node: NodeJs | None = None
    restate: str = ""


def is_selected(pattern: str | None) -> bool:
    return any(re.search(pattern or "", name) for name in NAMES)


def has_module(options: argparse.Namespace, name: str) -> bool:
    return bool(options.npm and not options.no_rivals
                and (options.npm / "node_modules" / name).is_dir())


def needs_isolation(options: argparse.Namespace) -> bool:
    """Restate's server asks GitHub for its latest release at each start, also without telemetry."""
    return "http" in options.suites and has_module(options, RESTATE_SDK)


def installed_rivals(options: argparse.Namespace) -> Installed:
    found = Installed()
    if options.no_rivals:
        return found
    if not options.npm:
        say("Restate and Node.js on PostgreSQL: not measured, --npm does not name their packages")
        return found
    if not (node := installed(options.node)):
        return found
    found.node = NodeJs(node[0], options.npm.resolve() / "node_modules")
    programs = postgres_programs(options.build)
    if has_module(options, "pg") and programs and (server := installed(f"{programs}/postgres")):
        found.versions["node_postgres"] = f"{node[1]} and {server[1]}"
    else:
        say(f"Node.js on PostgreSQL: not measured, it needs PostgreSQL, and pg in {options.npm}")
    servers = sorted(found.node.modules.glob("@restatedev/restate-server-*/bin/restate-server"))
    if not servers or not has_module(options, RESTATE_SDK):
        say(f"Restate: not measured, its server or its SDK is not installed in {options.npm}")
    elif int(node[1].partition(".")[0]) < RESTATE_NEEDS_NODE:
        say(f"Restate: not measured, its SDK needs Node.js {RESTATE_NEEDS_NODE} (is {node[1]}); "
            "name a later one with --node")
    elif not isolation.is_isolated():
        say("Restate: not measured, it could reach other hosts; a network namespace for it needs "
            "unshare and ip, and root or user namespaces")
    elif restate := installed(str(servers[0])):
        found.restate = restate[0]
        found.versions["restate_tuned"] = restate[1]
    return found


class Deposits:
    """The loads on one store."""

    def __init__(self, store: WebStore, seconds: float, keys: int) -> None:
        self.store = store
        self.job = dataclasses.replace(JOB, keys=keys, seconds=seconds)
        retried = dataclasses.replace(JOB, keys=keys, count=RETRIED_DEPOSITS, is_random=0)
        store.servers.wait_until("the first deposits",
                                 lambda: not store.send(*dataclasses.astuple(retried))["failed"])
        self.count = store.run(retried)["acknowledged"]
        self.run(seconds=WARM_UP_FACTOR * seconds, is_random=0)
        if self.count < store.warm_up_rounds * keys:
            self.run(seconds=JOB.seconds, count=store.warm_up_rounds * keys - self.count,
                     is_random=0)
        self.memory_bytes = store.memory_bytes()

    def run(self, **changes: Any) -> dict[str, Any]:
        figures = self.store.run(dataclasses.replace(self.job, first_key=self.count, **changes))
        self.count += figures["acknowledged"]
        return figures

    def measure(self) -> dict[str, float]:
        many, single = self.run(), self.run(in_flight=1, seconds=self.job.seconds / 2)
        return dict(zip(NAMES, (many["elapsed"] / many["acknowledged"], many["p50"], many["p99"],
                                single["p50"], self.memory_bytes)))

    def check(self) -> None:
        """Raises an error unless each deposit counts exactly once."""
        if (stored := self.store.stored(self.job)) != self.count:
            raise RuntimeError(f"{self.count} different deposits were acknowledged, but the sum of "
                               f"the balances is {stored}")


@contextlib.contextmanager
def started(system: str, options: argparse.Namespace, found: Installed) -> Iterator[Deposits]:
    with contextlib.ExitStack() as running:
        servers = running.enter_context(servers_in(options.scratch))
        store: WebStore
        if system == "node_postgres":
            assert found.node
            database = running.enter_context(
                postgres_server(options.build, options.scratch, standbys=2))
            store = NodeOnPostgres(servers, options.build, found.node, database)
        elif system == "restate_tuned":
            assert found.node
            store = Restate(servers, options.build, found.node, found.restate)
        else:
            store = Gateways(servers, options.build)
        deposits = Deposits(store, options.seconds, RETRIED_DEPOSITS if options.tiny else JOB.keys)
        yield deposits
        deposits.check()


def in_turns(options: argparse.Namespace, found: Installed) -> Values:
    with contextlib.ExitStack() as running:
        turns = {system: running.enter_context(started(system, options, found)).measure
                 for system in ("casty", CONTROL, *found.versions)}
        say(f"http: {', '.join(turns)}")
        values = take_turns(turns, options.repeat)
    return values


def take(options: argparse.Namespace) -> tuple[list[Figure], dict[str, Any], list[str]]:
    """Returns casty's figures, those of the rivals, and the failures."""
    if not is_selected(options.filter):
        return [], {}, []
    found = installed_rivals(options)
    try:
        values = in_turns(options, found)
    except RuntimeError as problem:
        say(f"bench/run: http: {problem}")
        return [], {}, ["http"]
    figures = [Figure(suite="http", name=name, values=measured,
                      unit="B" if name == "http/memory" else "ns")
               for name, measured in values["casty"].items()
               if re.search(options.filter or "", name)]
    others = {rival: dict[str, Any](values[rival], version=found.versions[rival])
              if rival in values else None for rival in RIVALS}
    return figures, {**others, CONTROL: values[CONTROL]}, []
