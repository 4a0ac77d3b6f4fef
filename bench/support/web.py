"""Measures the job through HTTP, beside its rivals. See bench/replication/README.md."""

import argparse
import contextlib
import dataclasses
import functools
import re
from collections.abc import Iterator
from typing import Any

from support import isolation
from support.failures import Figure
from support.increments import Step, installed, repeat_steps, say
from support.postgres import postgres_programs, postgres_server
from support.servers import Servers
from support.service import JOB
from support.web_stores import Gateways, NodeJs, NodeOnPostgres, Restate, WebStore

NAMES = ["http/job", "http/job/p50", "http/job/p99", "http/single/p50", "http/memory"]
RIVALS = ("node_postgres", "restate_tuned", "restate")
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
        found.versions |= dict.fromkeys(("restate", "restate_tuned"), restate[1])
    return found


@contextlib.contextmanager
def started(system: str, options: argparse.Namespace, found: Installed,
            servers: Servers) -> Iterator[WebStore]:
    if system == "casty":
        yield Gateways(servers, options.build)
        return
    assert found.node
    if system == "node_postgres":
        with postgres_server(options.build, options.scratch, standbys=2) as database:
            yield NodeOnPostgres(servers, options.build, found.node, database)
    else:
        yield Restate(servers, options.build, found.node, found.restate, system == "restate_tuned")


def figures_of(store: WebStore, seconds: float, keys: int) -> dict[str, float]:
    """Runs the loads on a new store. Raises an error unless each deposit counts exactly once."""
    job = dataclasses.replace(JOB, keys=keys, seconds=seconds)
    retried = dataclasses.replace(JOB, keys=keys, count=RETRIED_DEPOSITS, is_random=0)
    store.servers.wait_until("the first deposits",
                             lambda: not store.send(*dataclasses.astuple(retried))["failed"])
    deposits = store.run(retried)["acknowledged"]

    def run(**changes: Any) -> dict[str, Any]:
        nonlocal deposits
        figures = store.run(dataclasses.replace(job, first_key=deposits, **changes))
        deposits += figures["acknowledged"]
        return figures

    run(seconds=WARM_UP_FACTOR * seconds, is_random=0)
    if deposits < store.warm_up_rounds * keys:
        run(seconds=JOB.seconds, count=store.warm_up_rounds * keys - deposits, is_random=0)
    many, single = run(), run(in_flight=1, seconds=seconds / 2)
    memory = store.memory_bytes()
    if (stored := store.stored(job)) != deposits:
        raise RuntimeError(f"{deposits} different deposits were acknowledged, but the sum of the "
                           f"balances is {stored}")
    return dict(zip(NAMES, (many["elapsed"] / many["acknowledged"], many["p50"], many["p99"],
                            single["p50"], memory)))


def measure(system: str, options: argparse.Namespace, found: Installed, servers: Servers,
            names: list[str]) -> dict[str, float]:
    with started(system, options, found, servers) as store:
        figures = figures_of(store, options.seconds, RETRIED_DEPOSITS if options.tiny else JOB.keys)
    return {name: figures[name] for name in names}


def take(options: argparse.Namespace) -> tuple[list[Figure], dict[str, Any], list[str]]:
    """Returns casty's figures, those of the rivals, and the failures.

    An idle Restate takes processor time, so each system runs alone, and starts in each repetition.
    """
    found = installed_rivals(options)
    systems = ["casty", *(rival for rival in RIVALS if rival in found.versions)]
    values, failed = repeat_steps(options, [
        Step(system, NAMES, functools.partial(measure, system, options, found))
        for system in systems])
    figures = [Figure(suite="http", name=name, values=measured,
                      unit="B" if name == "http/memory" else "ns")
               for name, measured in values["casty"].items()]
    others = {rival: dict[str, Any](values[rival], version=found.versions[rival])
              if rival in values else None for rival in RIVALS}
    return figures, others, failed
