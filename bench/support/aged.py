"""Measures whether requests wait for the history of other entities.

See bench/replication/README.md.
"""

import argparse
import collections
import contextlib
import dataclasses
import math
import pathlib
import re
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from support.aged_cluster import HOSTS, Cluster, Ids, cluster_at
from support.aged_data import LONG, SIZES, TINY_SIZES, AgedData, Size
from support.failures import Figure
from support.goals import AGED_CHANGES, AGED_PHASES, AGED_STEPS
from support.increments import say
from support.servers import Process, free_addresses

READ_US = 1000
RATES = {"old": 20, "new": 100, "running": 100}  # requests a second
RUNNING = Ids("carts", "running", 0, 200)
NEW = Ids("accounts", "new", 0, 10**9)
WARM_UP = Ids("accounts", "warm", 0, 1000)  # enough ids to reach each shard
PHASE_SECONDS = 15  # at least; 30 unrelated requests then lie above the 99th percentile
ERASURE_SECONDS = 25  # includes the purge, which begins 20 s after the first deletion
MARGIN_SECONDS = 2  # of load after an operation
WALK_DELAY_SECONDS = 11  # a new owner of a shard begins its walk after 10 s
MISSED_ROUNDS = 10
TURNOVER_RATE = 1000  # ids a second
UNITS = {"p99": "ns", "longest": "ns", "time": "ns", "resident": "B", "heap": "B"}
ORDER = [*list(AGED_PHASES)[:-1], *AGED_CHANGES, list(AGED_PHASES)[-1]]
Measured = dict[str, float]


class Outcome(NamedTuple):
    latency: int  # nanoseconds until the reply or the failure
    error: str


def summary(group: str, outcomes: list[Outcome]) -> Measured:
    latencies = sorted(each.latency for each in outcomes)
    return {f"{group}/sent": len(outcomes),
            f"{group}/failed": sum(bool(each.error) for each in outcomes),
            f"{group}/p99": latencies[math.ceil(0.99 * len(latencies)) - 1],
            f"{group}/longest": latencies[-1]}


def timeline(began: float, loads: dict[str, list[Outcome]]) -> Iterator[str]:
    """A line for each load and second, to be read beside the logs of the hosts."""
    yield "due (UTC)\tload\tlongest (ms)\terrors\n"
    for name, outcomes in loads.items():
        for second, first in enumerate(range(0, len(outcomes), RATES[name])):
            due = outcomes[first:first + RATES[name]]
            errors = collections.Counter(each.error for each in due if each.error)
            yield (f"{time.strftime('%T', time.gmtime(began + second))}\t{name}\t"
                   f"{max(due).latency / 1e6:.0f}\t{dict(errors) or ''}\n")


class Phases:
    """The phases of one size, which share a cluster. Each name of `ORDER` is a method."""

    def __init__(self, cluster: Cluster, size: Size, is_tiny: bool) -> None:
        self.cluster, self.size = cluster, size
        self.second = 0.05 if is_tiny else 1
        self.measured: Measured = {}
        # Events by the prefix of their ids. A failed command may have stored its event.
        self.acknowledged = collections.Counter(old=size.entities * size.events,
                                                long=size.long_events)
        self.uncertain = collections.Counter[str]()
        self.sent = collections.Counter[str]()  # by the loads
        self.last_replay_version: str | None = None  # before `unversioned`

    def await_reminders(self) -> None:
        self.cluster.wait_until(
            f"the hosts to schedule {self.size.reminders} reminders",
            lambda: self.cluster.total("entities_scheduled") == self.size.reminders)

    @contextlib.contextmanager
    def load(self, phase: str, seconds: float = PHASE_SECONDS) -> Iterator[None]:
        """Measures the requests during the body of the `with`, and for at least `seconds`."""
        cluster = self.cluster
        self.await_reminders()
        cluster.events_of(RUNNING)  # starts them
        reports = cluster.slow_store_reports()
        wall_time, began = time.time(), time.monotonic()
        for ids in (self.size.old, NEW, RUNNING):
            cluster.client.ask("begin", *ids, RATES[ids.prefix], self.sent[ids.prefix])
        yield
        elapsed = time.monotonic() - began
        time.sleep(max(seconds * self.second - elapsed, MARGIN_SECONDS * self.second))
        loads = {name: [Outcome(*each) for each in outcomes]
                 for name, outcomes in cluster.client.ask("finish").items()}

        cluster.servers.check_running()
        (cluster.servers.folder / f"{phase}.tsv").write_text("".join(timeline(wall_time, loads)))
        figures = {"time": elapsed * 1e9, "slow_store": cluster.slow_store_reports() - reports,
                   **summary("unrelated", loads["new"] + loads["running"]),
                   **summary("all", loads["new"] + loads["running"] + loads["old"])}
        for name, outcomes in loads.items():
            figures |= summary(name, outcomes)
            self.sent[name] += len(outcomes)
            for each in outcomes:
                (self.uncertain if each.error else self.acknowledged)[name] += 1
            say(f"  {name}: {figures[f'{name}/failed']} of {len(outcomes)} failed, "
                f"99th percentile {figures[f'{name}/p99'] / 1e6:.0f} ms")
        self.measured |= {f"{phase}/{name}": value for name, value in figures.items()}

    def roll(self, phase: str) -> None:
        with self.load(phase):
            for number in HOSTS:
                self.cluster.stop_host(number)
                self.cluster.start_hosts(number)
            self.cluster.settle()

    def check(self) -> None:
        """Each host checks its file after its start, which takes minutes with slow reads."""
        with self.load("check"):
            time.sleep(PHASE_SECONDS * self.second)

    def failover(self) -> None:
        number = self.cluster.follower()
        with self.load("failover"):
            self.cluster.hosts.pop(number).kill()
            self.await_reminders()
        self.cluster.start_hosts(number)
        self.cluster.settle()

    def erasure(self) -> None:
        self.verify_events(LONG)
        with self.load("erasure", ERASURE_SECONDS):
            if not self.cluster.client.ask("erase", f"{LONG.prefix}0")["has_existed"]:
                raise RuntimeError("the erasure has not found the long history")
        self.acknowledged[LONG.prefix] = 0

    def restart(self) -> None:
        self.roll("restart")

    def update(self) -> None:
        self.cluster.options.version += 1
        self.roll("update")

    def absence(self) -> None:
        number = self.cluster.follower()
        self.cluster.stop_host(number)
        missed = self.size.events // 10
        rounds = min(missed, MISSED_ROUNDS)
        self.cluster.events_of(self.size.old)  # unlike a write, a read is retried after a timeout
        self.cluster.append(self.size.old, rounds, missed // rounds, in_flight=256)
        self.acknowledged["old"] += self.size.entities * missed
        with self.load("absence"):
            self.cluster.start_hosts(number)
            self.cluster.settle()

    def restart_all(self, read_us: int, walk_share: str) -> None:
        self.cluster.kill()
        self.cluster.options.read_us, self.cluster.options.walk_share = read_us, walk_share
        self.cluster.start()
        self.cluster.events_of(WARM_UP)

    def stay(self, phase: str) -> None:
        time.sleep(WALK_DELAY_SECONDS)
        with self.load(phase):
            pass

    def finish_walk(self) -> None:
        self.restart_all(read_us=0, walk_share="1")
        time.sleep(WALK_DELAY_SECONDS + 1)
        self.cluster.wait_until("the walk", lambda: not self.cluster.total("walk_shards_left"))

    def change(self, name: str, in_background: bool, **changed: Any) -> None:
        """Deploys a change, and takes it back during its walk. Then the change stays."""
        cluster = self.cluster
        cluster.options.in_background = 0
        self.restart_all(READ_US, walk_share="0")
        self.roll(f"{name}_restart")  # so both windows follow a rolling restart under load
        self.stay(f"{name}_rest")
        before = dataclasses.replace(cluster.options, in_background=int(in_background),
                                     walk_share="-")
        after = dataclasses.replace(before, version=before.version + 1, **changed)

        cluster.options = after
        self.roll(f"{name}_update")
        self.stay(f"{name}_walk")
        if self.second == 1 and not cluster.total("walk_shards_left"):
            raise RuntimeError("the walk has ended before its phase")
        cluster.options = before
        self.roll(f"{name}_rollback")

        cluster.options = after
        self.finish_walk()
        self.verify_events(self.size.old)
        self.verify_events(LONG)

    def field(self) -> None:
        self.change("field", in_background=True, has_flag=1)

    def repair(self) -> None:
        self.change("repair", in_background=True, weight=self.cluster.options.weight + 1,
                    replay_version="2")

    def forgotten(self) -> None:
        self.change("forgotten", in_background=False, weight=self.cluster.options.weight + 1)

    def unversioned(self) -> None:
        if self.cluster.options.in_background or self.cluster.options.walk_share != "-":
            self.cluster.options.in_background = 0
            self.restart_all(READ_US, walk_share="-")
        self.last_replay_version = self.cluster.options.replay_version
        self.cluster.options.version += 1
        self.cluster.options.replay_version = "-"
        self.roll("unversioned")

    def verify_events(self, ids: Ids) -> None:
        least, found = self.acknowledged[ids.prefix], self.cluster.events_of(ids)
        if not least <= found <= least + self.uncertain[ids.prefix]:
            raise RuntimeError(f"the entities '{ids.prefix}' have {found} events, but {least} were "
                               f"acknowledged, and {self.uncertain[ids.prefix]} commands failed")

    def verify(self) -> None:
        """Recovers the entities from the files, with fast reads and the original snapshots."""
        self.cluster.kill()
        options = self.cluster.options
        options.read_us = 0
        options.replay_version = self.last_replay_version or options.replay_version
        self.cluster.start()
        for ids in (self.size.old, NEW._replace(keys=self.sent["new"]), RUNNING, LONG):
            self.verify_events(ids)
        self.await_reminders()


def measure_size(options: argparse.Namespace, name: str, root: pathlib.Path) -> Measured:
    data = AgedData(root, (TINY_SIZES if options.tiny else SIZES)[name])
    data.write_if_missing(options)
    with cluster_at(data.addresses(), options, name) as cluster:
        data.copy_to(cluster.files)
        cluster.options.read_us = READ_US
        cluster.start()
        if not cluster.total("slow_reads"):
            raise RuntimeError("no read was delayed, because this SQLite does not call pread64")
        cluster.events_of(WARM_UP)  # the start of the whole cluster is not a phase
        phases = Phases(cluster, data.size, options.tiny)
        for phase in selected(options.filter)[name]:
            say(f"aged: {name}/{phase}")
            getattr(phases, phase)()
        say(f"aged: verifying the {name} size")
        phases.verify()
    return phases.measured


def measure_turnover(options: argparse.Namespace) -> Measured:
    """The first half of the ids fills the caches, and the second half is measured."""
    say("aged: turnover")
    seconds, rate = (0.5, 100) if options.tiny else (options.turnover_seconds / 2, TURNOVER_RATE)
    steps, step_ids = math.ceil(10 * seconds), rate // 10
    samples = []
    with cluster_at(free_addresses(len(HOSTS)), options, "turnover") as cluster:
        cluster.options.idle_ms = 1000
        cluster.start()
        for prefix in ("early", "later"):
            began = time.monotonic()
            for step in range(steps):
                time.sleep(max(0, began + step / 10 - time.monotonic()))
                if cluster.append(Ids("accounts", prefix, step * step_ids, step_ids)) != step_ids:
                    raise RuntimeError("a new entity does not have exactly one event")
            cluster.wait_until("all entities to passivate", lambda: not cluster.total("entities"))
            samples.append({"resident": sum(map(Process.resident_bytes, cluster.hosts.values())),
                            "heap": cluster.total("heap")})
    before, after = samples
    return {name: (after[name] - before[name]) / (steps * step_ids) for name in after}


def selected(pattern: str | None) -> dict[str, list[str]]:
    """The sizes with their phases whose `SIZE/PHASE` matches `--filter`, and `turnover`."""
    parts: dict[str, list[str]] = {}
    for size in SIZES:
        if phases := [each for each in ORDER if re.search(pattern or "", f"{size}/{each}")]:
            parts[size] = phases
    if re.search(pattern or "", "turnover"):
        parts["turnover"] = []
    return parts


def table(figures: list[Figure], pick: Callable[[list[float]], float]) -> Iterator[list[str]]:
    """The table of docs/performance.md."""
    values = {each["name"]: pick(each["values"]) for each in figures}
    yield ["phase", "size", "duration", "unrelated: failed", "unrelated: 99th percentile",
           "old: failed", "old: 99th percentile", "store reported slow"]
    steps = {"rest": "before, without a walk", **AGED_STEPS}
    titles = AGED_PHASES | {f"{change}_{step}": f"{what}: {when}"
                            for change, what in AGED_CHANGES.items()
                            for step, when in steps.items()}
    for phase, title in titles.items():
        for size in (each for each in SIZES if f"aged/{each}/{phase}/time" in values):
            path = f"aged/{size}/{phase}"
            row = [title, size, f"{values[f'{path}/time'] / 1e9:.1f} s"]
            for group in (f"{path}/unrelated", f"{path}/old"):
                row += [f"{values[f'{group}/failed']:,.0f} of {values[f'{group}/sent']:,.0f}",
                        f"{values[f'{group}/p99'] / 1e6:,.0f} ms"]
            yield [*row, "yes" if values[f"{path}/slow_store"] else "no"]


def take(options: argparse.Namespace) -> tuple[list[Figure], list[str]]:
    """Returns figures and failures."""
    values = collections.defaultdict(list)
    failed = []
    with tempfile.TemporaryDirectory(prefix="casty-aged-", dir=options.scratch) as temporary:
        root = options.aged_data or pathlib.Path(temporary)
        for part in list(selected(options.filter)) * options.repeat:
            try:
                measured = (measure_size(options, part, root) if part in SIZES
                            else measure_turnover(options))
            except (RuntimeError, OSError) as problem:
                say(f"bench/run: aged: {part}: {problem}")
                failed.append(f"aged/{part}")
                continue
            for name, value in measured.items():
                values[f"aged/{part}/{name}"].append(value)
    return [Figure(suite="aged", name=name, unit=UNITS.get(name.rpartition("/")[2], ""),
                   values=found) for name, found in values.items()], failed
