"""Measures "the job": a hosted type with its defaults. See bench/replication/README.md."""

import argparse
import contextlib
import dataclasses
import pathlib
import re
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

from support import costs
from support.alternation import Series, in_turns
from support.failures import Figure
from support.increments import WAITAOF_SINCE, installed, say
from support.postgres import PlainSql, Server, postgres_programs, postgres_server
from support.rounds import CONTROL, Turn, Values, merge, ratios, take_turns
from support.servers import Servers, free_addresses, port_of, servers_in
from support.stores import Load, Redis, Store

JOB = Load("account", keys=10_000, in_flight=64, padding=200, is_random=1)
REDIS_CONNECTIONS = 4
PACED_SHARE = 0.3
HISTORY_EVENTS = 40
Measured = dict[str, list[float]]  # by the name of the figure


@dataclasses.dataclass(frozen=True)
class Setup:
    storage: str = ""  # a file for each host, unless it is set
    hosts: int = 3
    workers: int = 0
    running: int = 0  # entities that a host keeps, in place of the default
    libraries: pathlib.Path | None = None  # in place of those of the build
    program: str = "bench_service_node"
    has_client: bool = True
    profiler: tuple[str, ...] = ()  # a command that runs each process


class Service(Store):
    """The hosts and the client of bench/replication/service_node.cpp."""

    def __init__(self, servers: Servers, build: pathlib.Path, setup: Setup) -> None:
        self.servers, self.setup = servers, setup
        self.command = [*(["env", f"LD_LIBRARY_PATH={setup.libraries}"] if setup.libraries else []),
                        *setup.profiler, build.resolve() / "bench" / setup.program]
        self.addresses = free_addresses(setup.hosts)
        self.start()

    def start(self) -> None:
        setup, seeds = self.setup, self.addresses[:3]
        self.hosts = [
            self.servers.start(f"host-{port_of(address)}", *self.command, "host", address,
                               setup.storage or f"sqlite:{port_of(address)}.db", setup.workers,
                               setup.running, *seeds)
            for address in self.addresses]
        for each in self.hosts:
            each.ask("status")
        if setup.has_client:
            self.start_client()
        self.servers.wait_until("shards that stay where they are", self.is_settled)

    def start_client(self) -> None:
        self.client = self.servers.start("client", *self.command, "client", self.setup.workers,
                                         *self.addresses[:3])

    def restart(self) -> None:
        """Returns when the hosts have checked their files, and read no more."""
        while self.servers.processes:
            self.servers.processes.pop().kill()
        self.start()
        self.servers.wait_until("the check of the files",
                                lambda: self.bytes_read_by(lambda: time.sleep(1)) < 100_000)

    def is_settled(self) -> bool:
        earlier = self.hosts[0].ask("status")
        time.sleep(1)
        has_copies = earlier["copies"] == 3 or self.setup.storage.startswith("postgresql:")
        return has_copies and not earlier["ownerless"] and earlier == self.hosts[0].ask("status")

    def bytes_read_by(self, work: Callable[[], object]) -> int:
        files = [pathlib.Path(f"/proc/{each.popen.pid}/io") for each in self.hosts]
        before = sum(costs.sum_of("rchar:", each) for each in files)
        work()
        return sum(costs.sum_of("rchar:", each) for each in files) - before

    def fill(self, keys: int, count: int, first_key: int = 0) -> None:
        """Writes to the keys in turn, as fast as possible."""
        self.run(dataclasses.replace(JOB, keys=keys, in_flight=1024, count=count,
                                     first_key=first_key, is_random=0))

    def send(self, *plan: object) -> dict[str, Any]:
        return self.client.ask("load", *plan)

    def stored(self, load: Load) -> int:
        return int(self.client.ask("read", load.prefix, load.keys)["count"])


class Session(contextlib.ExitStack):
    """The stores of one part of the suite, which run until its end."""

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__()
        self.options = options
        self.job = dataclasses.replace(JOB, keys=self.sized(JOB.keys), seconds=options.seconds)

    def sized(self, count: int) -> int:
        return max(count // 500, 10) if self.options.tiny else count

    def servers(self) -> Servers:
        return self.enter_context(servers_in(self.options.scratch))

    def service(self, **setup: Any) -> Service:
        """With fewer events, casty has not begun to index them."""
        store = Service(self.servers(), self.options.build, Setup(**setup))
        store.fill(self.job.keys, 4 * self.job.keys)
        return store

    def plain_sql(self, server: Server) -> PlainSql:
        return PlainSql(self.servers(), self.options.build, server, self.job.keys)

    def series(self, store: Store, **changes: Any) -> Series:
        servers = store.servers if isinstance(store, Service | Redis) else Servers(pathlib.Path())
        return Series(store, servers, dataclasses.replace(self.job, **changes))

    def alternate(self, row: str, stores: dict[str, Series]) -> Values:
        return in_turns(f"service/{row}", stores, self.options.repeat)


def rivals(session: Session) -> Iterator[tuple[str, Store]]:
    options = session.options
    if options.no_rivals:
        return
    if postgres_programs(options.build):
        server = session.enter_context(postgres_server(options.build, options.scratch, standbys=2))
        yield "postgres", session.plain_sql(server)
    redis = installed(options.redis)
    if redis and tuple(map(int, redis[1].split("."))) >= WAITAOF_SINCE:
        yield "redis", Redis(session.servers(), redis[0], options.build, is_on_disk=True)


def job(session: Session) -> Values:
    stores: dict[str, Store] = {"casty": session.service(), CONTROL: session.service(),
                                **dict(rivals(session))}
    for folder in session.options.libraries:
        stores[f"casty in {folder}"] = session.service(libraries=folder.resolve())
    pipeline = JOB.in_flight // REDIS_CONNECTIONS
    values = session.alternate("job", {
        "casty, one worker": session.series(session.service(workers=1)),
        **{name: session.series(store, pipeline=pipeline) for name, store in stores.items()}})
    own = values["casty"]
    rate = max(int(PACED_SHARE * 1e9 / statistics.median(own["service/job"])), 100)
    # PostgreSQL gets the same share of its own rate.
    rates = {name: min(rate, max(int(PACED_SHARE * 1e9 / statistics.median(each["service/job"])),
                                 100)) if name == "postgres" else rate
             for name, each in values.items()}
    paced = {name: session.series(store, rate=rates[name]) for name, store in stores.items()}
    merge(values, session.alternate("paced", paced))
    own["service/workers"] = ratios(values["casty, one worker"]["service/job"], own["service/job"])
    own["service/tail"] = ratios(own["service/paced/p99"], own["service/paced/p50"])
    return values


def journal(session: Session) -> Values:
    if not postgres_programs(session.options.build):
        return {}

    def server() -> Server:
        return session.enter_context(
            postgres_server(session.options.build, session.options.scratch))

    stores = {"casty": session.service(storage=server().uri),
              CONTROL: session.service(storage=server().uri),
              "postgres": session.plain_sql(server())}
    values: Values = {}
    for row, in_flight in (("journal", JOB.in_flight), ("journal_single", 1)):
        # Fewer keys keep the warm-up of one in flight short.
        keys = session.job.keys if in_flight > 1 else session.job.keys // 10
        series = {name: session.series(store, in_flight=in_flight, keys=keys)
                  for name, store in stores.items()}
        merge(values, session.alternate(row, series))
    return values


def threads(session: Session) -> Values:
    store = session.service(workers=16)
    shares = []
    for _ in range(session.options.repeat):
        used = costs.thread_times(store.hosts[0])
        store.run(session.job)
        used = costs.thread_times(store.hosts[0]) - used
        shares.append(max(used.values()) / used.total())
    say(", ".join(f"{name} {each / used.total():.0%}" for name, each in used.most_common(4)))
    return {"casty": {"service/busiest": shares}}


def starts(session: Session) -> Values:
    """A sample of the entities shares few pages, like the starts in a large file."""
    store = Service(session.servers(), session.options.build, Setup())
    keys = session.sized(5000)
    sample = keys // 10
    store.fill(keys, HISTORY_EVENTS * keys)
    measured: Measured = {}
    for name in ("first", "second"):
        store.restart()
        store.run(Load(name, keys=2 * sample, in_flight=64, count=2 * sample))  # opens each shard
        load = dataclasses.replace(JOB, keys=sample, count=sample, is_random=0)
        began = time.monotonic_ns()
        measured[f"service/{name}_start/read"] = [
            store.bytes_read_by(lambda: store.run(load)) / sample]
        measured[f"service/{name}_start"] = [(time.monotonic_ns() - began) / sample]
        store.fill(keys, keys - sample, first_key=sample)
    if store.stored(dataclasses.replace(JOB, keys=keys)) != (HISTORY_EVENTS + 2) * keys:
        raise RuntimeError("the restarts have lost acknowledged deposits")
    return {"casty": measured}


def memory(session: Session) -> Values:
    """The first entities fill the caches, and the queues of the file."""
    store = session.service()
    first, added = session.sized(60_000), session.sized(200_000)
    store.fill(first, first)
    before = sum(each.resident_bytes() for each in store.hosts)
    store.fill(first + added, added, first_key=first)
    grown = sum(each.resident_bytes() for each in store.hosts) - before
    return {"casty": {"service/memory": [grown / added]}}


def with_million(session: Session, name: str, running: int) -> Values:
    """The small services start last, because their entities would passivate meanwhile."""
    keys, large = session.sized(1_000_000), session.service(running=running)
    large.fill(keys, keys)
    row = f"service/{name}/small"

    def turn(store: Service, load: Load) -> Turn:
        def time_of_command() -> dict[str, float]:
            figures = store.run(load)
            return {row: figures["elapsed"] / figures["acknowledged"]}
        return time_of_command

    values = take_turns({"casty": turn(session.service(), session.job),
                         CONTROL: turn(session.service(), session.job),
                         "large": turn(large, dataclasses.replace(session.job, keys=keys))},
                        session.options.repeat)
    values["casty"][f"service/{name}"] = ratios(values["casty"][row], values.pop("large")[row])
    return values


def million(session: Session) -> Values:
    return with_million(session, "million", running=1_000_000)


def crowded(session: Session) -> Values:
    return with_million(session, "crowded", running=0)


def growth(session: Session) -> Values:
    """Each host has 32 commands in flight. In the third load, it has 8 for each of its peers."""
    sizes = {"small": 3, "large": 4} if session.options.tiny else {"small": 5, "large": 15}
    loads = {name: (hosts, 32) for name, hosts in sizes.items()}
    loads["deep"] = (sizes["large"], 8 * (sizes["large"] - 1))
    series = {name: session.series(session.service(storage="memory", hosts=hosts, workers=1),
                                   in_flight=each * hosts) for name, (hosts, each) in loads.items()}
    values = session.alternate("growth", series)
    measured = {f"service/{name}/{cost}": values[name][f"service/growth/{cost}"]
                for name in series for cost in ("processor_ns", "segments")}
    for name, row in (("large", "growth"), ("deep", "deep/growth")):
        measured[f"service/{row}"] = ratios(measured[f"service/{name}/processor_ns"],
                                            measured["service/small/processor_ns"])
    return {"casty": measured}


PARTS = (job, journal, threads, starts, memory, million, crowded, growth)
UNITS = {"/(read|memory|disk_bytes)$": "B",
         "/(segments|switches|stolen|workers|tail|busiest|million|crowded|growth)$": ""}


def take(options: argparse.Namespace) -> tuple[list[Figure], dict[str, Any], list[str], Values]:
    """Returns casty's figures, those of the rivals, the failures, and the values of all stores."""
    values: Values = {"casty": {}, CONTROL: {}, "redis": {}, "postgres": {}}
    failed = []
    for part in (each for each in PARTS if re.search(options.filter or "", each.__name__)):
        say(f"service: {part.__name__}")
        try:
            with Session(options) as session:
                merge(values, part(session))
        except RuntimeError as problem:
            say(f"bench/run: service: {part.__name__}: {problem}")
            failed.append(f"service/{part.__name__}")
    figures = [Figure(suite="service", name=name, values=measured,
                      unit=next((UNITS[each] for each in UNITS if re.search(each, name)), "ns"))
               for name, measured in values["casty"].items()]
    programs = postgres_programs(options.build)
    found = {"redis": options.redis, "postgres": f"{programs}/postgres"}
    others = {name: dict[str, Any](values[name], version=(installed(program) or ("", ""))[1])
              if values[name] else None for name, program in found.items()}
    return figures, {**others, CONTROL: values[CONTROL]}, failed, values
