"""Measures a replicated increment in casty, Redis and etcd. See bench/replication/README.md."""

import argparse
import contextlib
import dataclasses
import functools
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any

from support.alternation import alternate
from support.failures import Figure
from support.postgres import postgres_programs, postgres_server
from support.rounds import CONTROL, Values, merge
from support.servers import Servers, servers_in
from support.stores import Casty, Etcd, Load, NodeOptions, Redis, Store

MEDIA = {"memory": False, "sqlite": True}  # whether a write waits for the disk
LOADS = {
    "single": Load("single", keys=1, in_flight=1),
    # Redis is fastest with few connections, so these loads give it four.
    "many": Load("many", keys=10_000, in_flight=64, pipeline=16),
    "busy": Load("busy", keys=1, in_flight=64, pipeline=16),
    "crowd": Load("many", keys=10_000, in_flight=1024, pipeline=256),
    "paced": Load("many", keys=10_000, in_flight=64, rate=2000),
}
KILLS = {"kill_owner": False, "kill_leading_owner": True}  # whether the owner is the leader
WAITAOF_SINCE = (7, 2)
UNITS = {  # by a pattern of the name; the other figures are times
    "^data/(file|entry|expiry/)|/disk_bytes$": "B",
    "/(segments|switches|system_calls|syncs|stolen)$": "",
}
Rivals = dict[str, tuple[str, str] | None]  # see `installed`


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
    version = re.search(r"\d+(\.\d+)+", printed.stdout)
    if version is None:
        say(f"{program}: not measured, it does not print its version")
        return None
    return os.path.abspath(path), version[0]


def rates(options: argparse.Namespace, rivals: Rivals, medium: str) -> Values:
    """The loads on all stores that are compared with this medium of casty."""
    loads = {f"{medium}/{name}": load for name, load in LOADS.items()
             if re.search(options.filter or "", f"{medium}/{name}")
             and (medium in MEDIA or name == "many")}
    if not loads:
        return {}
    partial, redis, etcd = functools.partial, rivals["redis"], rivals["etcd"]
    is_on_disk = MEDIA.get(medium, True)
    with (contextlib.nullcontext() if medium in MEDIA
          else postgres_server(options.build, options.scratch)) as server:
        node = NodeOptions(options.build, options.workers, is_on_disk,
                           conninfo=server.uri if server else "")
        starts: dict[str, Callable[[Servers], Store]] = {"casty": partial(Casty, options=node)}
        if medium in MEDIA:  # two clusters cannot share a type in PostgreSQL
            starts[CONTROL] = starts["casty"]
            for folder in options.libraries:
                other = dataclasses.replace(node, libraries=folder.resolve())
                starts[f"casty in {folder}"] = partial(Casty, options=other)
            if redis and is_on_disk and tuple(map(int, redis[1].split("."))) < WAITAOF_SINCE:
                say(f"Redis {redis[1]}: not measured on disk, WAITAOF needs 7.2")
            elif redis:
                starts["redis"] = partial(Redis, program=redis[0], build=options.build,
                                          is_on_disk=is_on_disk)
        if etcd and is_on_disk:
            starts["etcd"] = partial(Etcd, program=etcd[0], build=options.build)
        say(f"{', '.join(starts)}: {', '.join(loads)}")
        return alternate(options, starts, loads)


def casty_failover(node: NodeOptions, servers: Servers, names: list[str]) -> dict[str, float]:
    [name] = names
    store = Casty(servers, dataclasses.replace(node, profile="fast"))
    return {name: store.kill_owner(is_leader=KILLS[name.rpartition("/")[2]])}


def etcd_failover(start: Callable[[Servers], Etcd], servers: Servers,
                  names: list[str]) -> dict[str, float]:
    return dict.fromkeys(names, start(servers).kill_leader())


def failovers(options: argparse.Namespace, etcd: tuple[str, str] | None) -> Iterator[Step]:
    partial = functools.partial
    nodes = {medium: NodeOptions(options.build, options.workers, is_on_disk)
             for medium, is_on_disk in MEDIA.items()}
    kills = {f"{medium}/{kill}": nodes[medium] for medium in MEDIA for kill in KILLS}
    if etcd:
        start_etcd = partial(Etcd, program=etcd[0], build=options.build)
        yield Step("etcd", list(kills), partial(etcd_failover, start_etcd))
    for name, node in kills.items():
        yield Step("casty", [name], partial(casty_failover, node))


def take(options: argparse.Namespace) -> tuple[list[Figure], dict[str, Any], list[str], Values]:
    """Returns the two parts of `results`, the failures, and the values of all stores."""
    rivals = rivals_of(options)
    values, failed = repeat_steps(options, list(failovers(options, rivals["etcd"])))
    for medium in [*MEDIA, *(["postgres"] if postgres_programs(options.build) else [])]:
        try:
            merge(values, rates(options, rivals, medium))
        except RuntimeError as problem:
            say(f"bench/run: {medium}: {problem}")
            failed.append(medium)
    return *results("replication", values, rivals), failed, values


def rivals_of(options: argparse.Namespace) -> Rivals:
    return {store: None if options.no_rivals else installed(program)
            for store, program in (("redis", options.redis), ("etcd", options.etcd))}


def repeat_steps(options: argparse.Namespace, planned: list[Step]) -> tuple[Values, list[str]]:
    values: Values = {"casty": {}, CONTROL: {}, "redis": {}, "etcd": {}}
    failed = []
    for repetition in range(1, options.repeat + 1):
        for step in planned:
            names = [name for name in step.names if re.search(options.filter or "", name)]
            if not names:
                continue
            say(f"[{repetition}/{options.repeat}] {step.store}: {', '.join(names)}")
            try:
                with servers_in(options.scratch) as servers:
                    for name, value in step.measure(servers, names).items():
                        values.setdefault(step.store, {}).setdefault(name, []).append(value)
            except RuntimeError as problem:
                say(f"bench/run: {step.store}: {problem}")
                failed.append(step.store)
    return values, failed


def results(suite: str, values: Values, rivals: Rivals) -> tuple[list[Figure], dict[str, Any]]:
    """Returns casty's figures, and {store: {name: values}} or None for each other store."""
    figures = [Figure(suite=suite, name=name, values=measured,
                      unit=next((UNITS[each] for each in UNITS if re.search(each, name)), "ns"))
               for name, measured in values["casty"].items()]
    others = {store: dict[str, Any](values[store], version=found[1]) if found else None
              for store, found in rivals.items()}
    return figures, {**others, CONTROL: values[CONTROL]}
