"""Measures a replicated increment in casty, Redis and etcd. See bench/replication/README.md."""

import argparse
import dataclasses
import functools
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any

from support.failures import Figure
from support.postgres import postgres_programs, postgres_server
from support.servers import Servers, servers_in
from support.stores import Casty, Etcd, Load, NodeOptions, Redis, Store

MEDIA = {"memory": False, "sqlite": True}  # whether a write waits for the disk
LOADS = {
    "single": Load("single", keys=1, in_flight=1),
    "many": Load("many", keys=10_000, in_flight=64),
    "busy": Load("busy", keys=1, in_flight=64),
}
KILLS = {"kill_owner": False, "kill_leading_owner": True}  # whether the owner is the leader
WAITAOF_SINCE = (7, 2)
BYTES = ("data/file", "data/entry", "data/expiry/")  # the other figures are times


@dataclasses.dataclass(frozen=True)
class Step:
    """A measurement on new servers."""

    store: str
    names: list[str]  # of its figures
    measure: Callable[[Servers, list[str]], dict[str, float]]


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def installed(program: str) -> tuple[str, str] | None:
    """The path and the version of a server."""
    path = shutil.which(program)
    if path is None:
        say(f"{program}: not measured, it is not installed")
        return None
    printed = subprocess.run([path, "--version"], capture_output=True, text=True, check=False)
    version = re.search(r"\d+\.\d+\.\d+", printed.stdout)
    if version is None:
        say(f"{program}: not measured, it does not print its version")
        return None
    return os.path.abspath(path), version[0]


def rates(options: argparse.Namespace, start: Callable[[Servers], Store], servers: Servers,
          names: list[str]) -> dict[str, float]:
    """The time per write, and the 99th percentile of the time of a reply."""
    store = start(servers)
    found = {}
    for name in names:
        load = LOADS[name.rpartition("/")[2]]
        if options.tiny:
            load = dataclasses.replace(load, keys=min(load.keys, 100))
        # The warm-up creates each key, and starts its entity.
        store.run(dataclasses.replace(load, count=load.keys))
        store.run(dataclasses.replace(load, seconds=options.seconds / 10))
        figures = store.run_and_check(dataclasses.replace(load, seconds=options.seconds))
        found[name] = figures["elapsed"] / figures["acknowledged"]
        found[f"{name}/p99"] = figures["p99"]
    return found


def postgres_rates(options: argparse.Namespace, node: NodeOptions, servers: Servers,
                   names: list[str]) -> dict[str, float]:
    with postgres_server(options.build, options.scratch) as conninfo:
        start = functools.partial(Casty, options=dataclasses.replace(node, conninfo=conninfo))
        return rates(options, start, servers, names)


def casty_failover(node: NodeOptions, servers: Servers, names: list[str]) -> dict[str, float]:
    [name] = names
    store = Casty(servers, dataclasses.replace(node, profile="fast"))
    return {name: store.kill_owner(is_leader=KILLS[name.rpartition("/")[2]])}


def etcd_failover(start: Callable[[Servers], Etcd], servers: Servers,
                  names: list[str]) -> dict[str, float]:
    return dict.fromkeys(names, start(servers).kill_leader())


def steps(options: argparse.Namespace, redis: tuple[str, str] | None,
          etcd: tuple[str, str] | None) -> Iterator[Step]:
    """The measurements of one repetition. Those that are compared follow each other."""
    partial = functools.partial
    nodes = {medium: NodeOptions(options.build, options.workers, is_on_disk)
             for medium, is_on_disk in MEDIA.items()}
    for medium, is_on_disk in MEDIA.items():
        names = [f"{medium}/{load}" for load in LOADS]
        yield Step("casty", names, partial(rates, options, partial(Casty, options=nodes[medium])))
        if redis and is_on_disk and tuple(map(int, redis[1].split("."))) < WAITAOF_SINCE:
            say(f"Redis {redis[1]}: not measured on disk, WAITAOF needs 7.2")
        elif redis:
            start = partial(Redis, program=redis[0], build=options.build, is_on_disk=is_on_disk)
            yield Step("redis", names, partial(rates, options, start))
    shared = ["postgres/many"] if postgres_programs(options.build) else []
    yield Step("casty", shared, partial(postgres_rates, options, nodes["sqlite"]))
    kills = {f"{medium}/{kill}": nodes[medium] for medium in MEDIA for kill in KILLS}
    if etcd:
        start_etcd = partial(Etcd, program=etcd[0], build=options.build)
        names = [f"sqlite/{load}" for load in LOADS] + shared
        yield Step("etcd", names, partial(rates, options, start_etcd))
        yield Step("etcd", list(kills), partial(etcd_failover, start_etcd))
    for name, node in kills.items():
        yield Step("casty", [name], partial(casty_failover, node))


def take(options: argparse.Namespace) -> tuple[list[Figure], dict[str, Any], list[str]]:
    """Returns casty's figures, {store: {name: values}} or None for the others, and the failures."""
    return run_steps(options, "replication", steps)


def run_steps(options: argparse.Namespace, suite: str, plan: Callable[..., Iterator[Step]]
              ) -> tuple[list[Figure], dict[str, Any], list[str]]:
    programs = {"redis": options.redis, "etcd": options.etcd}
    rivals = {store: None if options.no_rivals else installed(program)
              for store, program in programs.items()}
    values: dict[str, dict[str, list[float]]] = {"casty": {}, "redis": {}, "etcd": {}}
    failed = []
    planned = list(plan(options, rivals["redis"], rivals["etcd"]))
    for repetition in range(1, options.repeat + 1):
        for step in planned:
            names = [name for name in step.names if re.search(options.filter or "", name)]
            if not names:
                continue
            say(f"[{repetition}/{options.repeat}] {step.store}: {', '.join(names)}")
            try:
                with servers_in(options.scratch) as servers:
                    for name, value in step.measure(servers, names).items():
                        values[step.store].setdefault(name, []).append(value)
            except RuntimeError as problem:
                say(f"bench/run: {step.store}: {problem}")
                failed.append(step.store)
    figures = [Figure(suite=suite, name=name, unit="B" if name.startswith(BYTES) else "ns",
                      values=measured)
               for name, measured in values["casty"].items()]
    others = {store: dict[str, Any](values[store], version=found[1]) if found else None
              for store, found in rivals.items()}
    return figures, others, failed
