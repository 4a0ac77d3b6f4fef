"""The performance goals of casty, with the benchmark of each.

A goal is a ratio to a rival or to a baseline of the same run, or a count. Only deadlines are times.
docs/decisions/0138-goals-are-ratios-or-counts.md has the reasons.
"""

import pathlib
from collections.abc import Iterator
from typing import Any

from support.verdicts import Goal

Fields = dict[str, Any]  # of a goal

INSTRUCTIONS = "Instructions on one worker"
PATH = "Messages on one worker"
CORES = "Two cores; L is the time in which a cache line moves between them"
SCALING = "Time on two workers, relative to one"
FAR = "Two processes"
LOCAL_ENTITIES = "Time of an entity on the same node, relative to a plain actor"
ENTITIES = "Sharded entities, relative to plain actors"
CLIENTS = "A client, relative to a member without shards"
SIMULATED = "Simulated clusters"
KEPT = "Serialization and journals"
BUILD = "Compile time and error messages"
AGED = "Time in an aged process, relative to a new one"
BESIDE = "Comparison with other libraries"
LINEAR = "Many steps, in linear time"
MEMBERS = "Nodes that join and leave, in one process"
ATTACKED = "A well-behaved peer of a node under attack"
FAILURES = "Failures of processes and links"
REPLICATED = "Replicated entities, beside other stores; the factors state how much faster casty is"
REPLIES = "Time of a reply from a replicated store, 99th percentile"
DATA = "Distributed data, beside other stores; the factors state how much faster casty is"
LARGE_DATA = "Much distributed data, in SQLite"
CATCH_UP = "A new node copies a shard, under load"
OVERLOAD = "2 and 10 times the capacity for 60 s"
SERVICE = "The job, beside other stores; the factors state how much faster casty is"
SERVICE_COSTS = "Costs of the job"
SERVICE_COUNTS = "Counts for one command of the job, over its four processes"
WEB = "The job through HTTP; the factors state how many times faster or smaller casty is"
AGED_SERVICE = "A service with a long history, and slow reads"
AGED_PHASES = {  # in the order in which they run
    "check": "daily check",
    "failover": "failover with reminders",
    "erasure": "erasure",
    "restart": "rolling restart",
    "update": "rolling update",
    "absence": "return of a node",
    "unversioned": "update without `replay_version`",
}
AGED_CHANGES = {  # they run before the last phase
    "field": "a further field",
    "repair": "a repaired handler",
    "forgotten": "a repaired handler, same `replay_version`",
}
AGED_STEPS = {"update": "update", "walk": "during the walk", "rollback": "rollback"}
SECONDS: Fields = {"scale": 1e-9, "unit": "s"}
MILLISECONDS: Fields = {"scale": 1e-6, "unit": "ms"}
MICROSECONDS: Fields = {"scale": 1e-3, "unit": "us"}
MEGABYTES: Fields = {"scale": 1e-6, "unit": "MB"}
KILOBYTES: Fields = {"scale": 1e-3, "unit": "KB"}
PERCENT: Fields = {"scale": 100, "unit": "%"}
RATE: Fields = {"unit": "/s", "is_rate": True}
DEADLINE: Fields = {**SECONDS, "is_deadline": True}
TENFOLD: dict[str, float] = {"caf": 10, "sobjectizer": 3, "erlang": 3}
NO_SLOWER = 1.2  # allows for the spread of two medians


def same(table: str, names: list[tuple[str, str]], **goal: Any) -> list[Goal]:
    return [Goal(table, what, bench, **goal) for what, bench in names]


def instructions() -> Iterator[Goal]:
    yield Goal(INSTRUCTIONS, "a message", "instructions/ping-pong", 150, unit="")
    yield Goal(INSTRUCTIONS, "an ask between actors", "instructions/ask", 550, unit="")
    yield Goal(INSTRUCTIONS, "a spawn, one message and a stop", "instructions/spawn", unit="")


def message_path() -> Iterator[Goal]:
    # A message has its goals in `instructions` and `beside_rivals`, and is the baseline here.
    yield Goal(PATH, "ping-pong, per message", "ping_pong", no_allocations=True)
    yield from same(PATH, [("ring of 100 actors", "ring/members:100/tokens:1"),
                           ("ring of 1000 actors", "ring/members:1000/tokens:1"),
                           ("ring of 1000 with 1000 tokens", "ring/members:1000/tokens:1000"),
                           *((f"fan-in from {count}", f"fan_in/senders:{count}")
                             for count in (1, 10, 100, 1000))],
                    at_most=NO_SLOWER, baseline="ping_pong", no_allocations=True)
    yield Goal(PATH, "behavior recursion", "same_closure_type", NO_SLOWER,
               baseline="without_state", no_allocations=True)
    yield from same(PATH, [("changing a state in place, extra", "state_in_place"),
                           ("returning a new state, extra", "state_answered")],
                    at_most=1.1, minus="without_state", baseline="without_state")
    yield Goal(PATH, "ask in a running handler", "in_a_running_handler", 3, baseline="ping_pong")
    yield Goal(PATH, "ask from a thread, in wake-ups", "ask", 2, over="thread_wake_up", unit="x")
    yield Goal(PATH, "idle actor, 16 B of state", "cold/state:16/bytes", 128, unit="B")
    yield Goal(PATH, "idle actor, 64 B of state", "cold/state:64/bytes", 192, unit="B")
    yield Goal(PATH, "memory returned after 1 million stops", "memory_returned/percent",
               at_least=80, unit="%")
    yield Goal(PATH, "spawn, warm", "warm", 2.5, baseline="ping_pong")
    yield Goal(PATH, "spawn 1 million, cold", "cold/state:16", rates=TENFOLD, scale=1e-3, unit="s")
    yield Goal(PATH, "stop", "stop", 2, baseline="ping_pong")
    yield Goal(PATH, "stop and `terminated`", "stop_and_terminated", 5, baseline="ping_pong")


# Programs that also run after `--aged`.
AGEING = ("ping_pong", "counting", "skynet", "fork_join_throughput")


def aged() -> Iterator[Goal]:
    names = ["ping_pong", *(f"{bench}/workers:{workers}" for bench in AGEING[1:]
                            for workers in (1, 2))]
    for name in names:
        yield Goal(AGED, name, f"aged/{name}", 1.3, over=name, unit="x")


def two_cores() -> Iterator[Goal]:
    yield Goal(CORES, "ping-pong", "across_ping_pong/pairs:1/in_L", 2, unit="L")
    yield Goal(CORES, "1000 pairs, per message", "across_ping_pong/pairs:1000/in_L", 0.25,
               unit="L")
    yield Goal(CORES, "streaming, per message", "across_stream/in_L", 0.25, unit="L")
    yield Goal(CORES, "fan-in of 100", "across_fan_in/senders:100/in_L", 0.6,
               unit="L")
    yield Goal(CORES, "64 heavy actors, started on one worker", "imbalance/speedup", at_least=1.8,
               unit="x")
    yield Goal(CORES, "processor use of an idle system, after 10 ms", "idle_system/percent", 0.05,
               unit="%")
    yield Goal(CORES, "L itself", "across_ping_pong/pairs:1/L")


# The programs of savina whose actors compute independently of each other.
COMPUTING = ("nqueens", "pi_precision", "quicksort", "shortest_paths", "sieve", "trapezoid",
             "unbalanced_cobwebbed_tree")


def scaling() -> Iterator[Goal]:
    groups = [f"chatty_groups/{each}" for each in ("few", "many", "children")]
    programs = sorted(each.stem for each in pathlib.Path(__file__).parents[1].glob("savina/*.cpp"))
    for name in groups + programs:
        limit = 1 / 1.6 if name in groups or name in COMPUTING else NO_SLOWER
        yield Goal(SCALING, name, f"{name}/workers:2", limit, over=f"{name}/workers:1", unit="x")


def two_processes() -> Iterator[Goal]:
    for workers in (1, 2):
        yield Goal(FAR, f"ping-pong, {workers} w, over bare TCP",
                   f"remote_ping_pong/workers:{workers}", 1.2, over="bare_tcp_ping_pong", unit="x")
        yield Goal(FAR, f"one-way tell, {workers} w", f"remote_tell/workers:{workers}", 10,
                   baseline="bare_tcp_tell")
        yield Goal(FAR, f"element of a source, {workers} w, over a tell",
                   f"remote_source/workers:{workers}", 2, over=f"remote_tell/workers:{workers}",
                   unit="x")
    yield Goal(FAR, "bare TCP, a round trip", "bare_tcp_ping_pong", scale=1e-3, unit="us")
    yield Goal(FAR, "bare TCP, one way", "bare_tcp_tell")


def local_entities() -> Iterator[Goal]:
    for operation, form, limit in (("tell", "sharded", 3), ("ask", "sharded", 2.5),
                                   ("tell", "hosted", 6), ("ask", "hosted", 12)):
        for workers in (1, 2):
            yield Goal(LOCAL_ENTITIES, f"{operation} to a {form} entity, {workers} w",
                       f"{operation}_{form}/workers:{workers}/over_plain", limit, unit="x")


def entities() -> Iterator[Goal]:
    yield Goal(ENTITIES, "ask on another node", "ask_remote_entity", 1.2, over="ask_remote_actor",
               unit="x")
    for operation, of_member in (("ask", "ask_remote_entity"), ("put", "put_of_member")):
        yield Goal(CLIENTS, operation, f"{operation}_of_client", 1.1, over=of_member, unit="x")


def simulated() -> Iterator[Goal]:
    # The baseline is one ask between real nodes, so a simulated ask may take a quarter of its time.
    for what, bench, asks in (("a second of five idle nodes", "idle_cluster", 15),
                              ("with 1000 asks in it", "busy_cluster", 250)):
        yield Goal(SIMULATED, what, bench, asks, baseline="ask_remote_actor", **MILLISECONDS)


def bytes_and_journals() -> Iterator[Goal]:
    yield Goal(KEPT, "encode a message of 9 B", "encode", 0.25, baseline="cereal_encode",
               no_allocations=True)
    yield Goal(KEPT, "decode a message of 9 B", "decode", 0.4, baseline="cereal_decode",
               no_allocations=True)
    yield Goal(KEPT, "cereal on a stream, encode", "cereal_encode")
    yield Goal(KEPT, "cereal on a stream, decode", "cereal_decode")
    yield Goal(KEPT, "store an event in memory, with its command", "persist_memory")
    yield Goal(KEPT, "the same, relative to a plain ask", "persist_memory", 6,
               over="in_a_running_handler", unit="x")
    # At least 0.8 times the throughput of SQLite alone with the same rows.
    yield Goal(KEPT, "SQLite, one entity, relative to SQLite alone", "one_entity", 1.25,
               over="bare/a_transaction:1", unit="x")
    yield Goal(KEPT, "SQLite, 100 entities, relative to SQLite alone", "hundred_entities", 1.25,
               over="bare/a_transaction:100", unit="x")
    yield Goal(KEPT, "SQLite, one entity with 100 commands per write, relative to SQLite alone",
               "batching_entity", over="bare/a_transaction:100", unit="x")
    yield Goal(KEPT, "SQLite alone, one event per transaction", "bare/a_transaction:1", scale=1e-3,
               unit="us")
    yield Goal(KEPT, "PostgreSQL, one entity, relative to libpq alone", "postgres_one_entity",
               over="postgres_bare/a_transaction:1", unit="x")
    yield Goal(KEPT, "PostgreSQL, 100 entities, relative to libpq alone",
               "postgres_hundred_entities", over="postgres_bare/a_transaction:100", unit="x")
    yield Goal(KEPT, "libpq alone, one event per transaction",
               "postgres_bare/a_transaction:1", scale=1e-3, unit="us")
    yield Goal(KEPT, "PostgreSQL, eight writers, commits of 10 ms: time with `concurrent_appends`",
               "postgres_eight_writers/concurrent:1", 0.25,
               over="postgres_eight_writers/concurrent:0", unit="x")
    yield Goal(KEPT, "PostgreSQL, from a crash to a write on the promoted standby",
               "postgres_failover", 5, **DEADLINE)
    yield Goal(KEPT, "replay an event from memory", "from_memory", 1, baseline="persist_memory")
    yield Goal(KEPT, "replay an event from SQLite", "from_sqlite", 4, baseline="from_memory")


def linear_time() -> Iterator[Goal]:
    # The baseline is 100,000 steps in linear time. Quadratic code takes several times the limit.
    steps: Fields = {"baseline": "watched_stops/workers:1", **SECONDS}
    yield from same(LINEAR, [
        ("200,000 routees of a pool stop", "routees_stop"),
        ("100,000 watchers of one actor stop", "watchers_stop"),
        ("100,000 watchers of one actor unwatch", "watchers_unwatch"),
        ("100,000 children escalate a failure", "failures_escalate"),
        ("100,000 services register and stop", "services_register_and_stop"),
        ("100,000 subscribers stop", "subscribers_stop"),
        ("100,000 events beside 100,000 other subscriptions", "events_of_another_type"),
        ("20,000 goodbyes beside 20,000 refs", "goodbyes_beside_refs"),
        ("20,000 goodbyes beside 20,000 asks", "goodbyes_beside_asks"),
        ("30,000 named actors of a node stop", "named_actors_stop"),
        ("100,000 deletions in one gossip message", "gossip_deletions"),
    ], at_most=100, **steps)
    yield Goal(LINEAR, "a restart with 100,000 messages and piped replies",
               "restart_with_piped_replies", 200, **steps)


ATTACKS = ("silent_callers", "other_protocol", "tls_handshakes", "full_stderr", "lookups",
           "schemas", "forged_replies", "large_replies", "own_refs", "refs_to_addresses",
           "refs_to_silent_names", "colliding_keys", "changing_peers", "incomplete_frames",
           "frozen_subscriber")


def cluster() -> Iterator[Goal]:
    # These deadlines are missed if a step waits for a timeout or for a retry.
    deadline: Fields = {**MILLISECONDS, "is_deadline": True}
    yield Goal(MEMBERS, "3 nodes form a cluster", "three_nodes_join", 2000, **deadline)
    yield Goal(MEMBERS, "100 nodes form a cluster", "hundred_nodes_join", scale=1e-9, unit="s")
    yield Goal(MEMBERS, "open files of these 100 nodes", "hundred_nodes_join/files", 8000, unit="")
    yield Goal(MEMBERS, "a watcher is notified of a terminated node", "goodbye_notice", 100,
               **deadline)
    yield Goal(MEMBERS, "longest ask in a hand-off, median shard", "hand_off", 200, **deadline)
    yield Goal(MEMBERS, "longest ask in a hand-off, slowest shard", "hand_off/slowest", unit="ms")
    for name in ATTACKS:
        what = name.replace("_", " ")
        yield Goal(ATTACKED, f"{what}: median ask, relative", f"attack/{name}/slowdown", 2,
                   unit="x")
        yield Goal(ATTACKED, f"{what}: a new peer connects", f"attack/{name}/connect", 1000,
                   unit="ms", is_deadline=True)


def failures() -> Iterator[Goal]:
    # The times include the calls of `casty cluster` that observe them.
    for what, bench, limit in (
        ("3 processes form a cluster", "three/formed", 2),
        ("of 3, a killed leader is replaced", "three/elected", None),
        ("of 3, a killed leader is removed", "three/removed", 5.5),
        ("fast: 3 processes form a cluster", "three_fast/formed", 2),
        ("fast: of 3, a killed leader is replaced", "three_fast/elected", None),
        ("fast: of 3, a killed leader is removed", "three_fast/removed", 2),
        ("a silent cut of a link is noticed", "silent_cut/noticed", 4),
        ("of 5, a killed leader is removed", "killed_leader/removed", 8),
        ("failover: the leader is killed", "killed_leader/replied", 10),
        ("failover: another member is killed", "killed_member/replied", 10),
        ("failover: the leader is killed in a hand-off", "killed_in_hand_off/replied", 10),
        ("failover: the leader is paused", "paused_leader/replied", 10),
        ("failover: a partition, and its end", "partition/replied", 10),
        ("entities of others reply, with a slow leader", "slow_leader/replied", 10),
        ("entities reply after all nodes are members again", "restart/replied", 10),
    ):
        yield Goal(FAILURES, what, bench, limit, **DEADLINE)


def ledger() -> Iterator[Goal]:
    yield Goal(FAILURES, "failover: one of the ledger's 3 processes is killed", "ledger/failover",
               10, **DEADLINE)


def service() -> Iterator[Goal]:
    yield Goal(SERVICE, "three copies, 64 in flight", "service/job", rates={"postgres": 3}, **RATE)
    for share in ("p50", "p99"):
        yield Goal(SERVICE, f"the same: {share}", f"service/job/{share}", **MILLISECONDS)
    for share in ("p50", "p99"):
        yield Goal(SERVICE, f"30 % of that rate: {share}", f"service/paced/{share}", **MILLISECONDS)
    yield Goal(SERVICE, "one PostgreSQL server, 64 in flight", "service/journal",
               rates={"postgres": 1.2}, **RATE)
    yield Goal(SERVICE, "one PostgreSQL server, 1 in flight", "service/journal_single",
               rates={"postgres": 0.6}, **RATE)
    costs: list[tuple[str, str, Fields]] = [
        ("processor time of a command", "job/processor_ns", MICROSECONDS),
        ("TCP segments of a command", "job/segments", {"at_most": 0.75, "unit": ""}),
        ("context switches of a command", "job/switches", {"at_most": 1.4, "unit": ""}),
        ("bytes to disk of a command", "job/disk_bytes", {"at_most": 11, **KILOBYTES}),
        ("rate with the default workers, over one", "workers", {"at_least": 0.95, "unit": "x"}),
        ("p99 over p50, at 30 % of the rate", "tail", {"at_most": 3, "unit": "x"}),
        ("busiest thread of 16 workers", "busiest", {"at_most": 25, **PERCENT}),
        ("first start with 40 events: starts", "first_start", RATE),
        ("first start with 40 events: bytes read", "first_start/read", KILOBYTES),
        ("second start: starts", "second_start", RATE),
        ("second start: bytes read", "second_start/read", {"at_most": 20, **KILOBYTES}),
        ("memory of a running entity", "memory", {"at_most": 1.5, **KILOBYTES}),
        ("rate of a million entities, over 10,000", "million", {"at_least": 0.9, "unit": "x"}),
        ("the same, if 300,000 may run", "crowded", {"at_least": 0.5, "unit": "x"}),
        ("5 nodes: processor time of a command", "small/processor_ns", MICROSECONDS),
        ("5 nodes: TCP segments of a command", "small/segments", {"unit": ""}),
        ("15 nodes: processor time of a command", "large/processor_ns", MICROSECONDS),
        ("15 nodes: TCP segments of a command", "large/segments", {"unit": ""}),
        ("processor time on 15 nodes, over 5", "growth", {"unit": "x"}),
        ("the same, with equal batches for each peer", "deep/growth", {"unit": "x"}),
        ("the same: TCP segments of a command", "deep/segments", {"unit": ""}),
    ]
    for what, name, goal in costs:
        yield Goal(SERVICE_COSTS, what, f"service/{name}", **goal)


def service_counts() -> Iterator[Goal]:
    for name, limit in (("instructions", 140_000), ("allocations", 60), ("system_calls", 7),
                        ("syncs", 0.13)):
        yield Goal(SERVICE_COUNTS, name.replace("_", " "), f"counts/job/{name}", limit, unit="")


def web() -> Iterator[Goal]:
    yield Goal(WEB, "commands a second, 64 in flight", "http/job",
               rates={"restate_tuned": 10, "node_postgres": 3}, **RATE)
    yield from same(WEB, [("latency: median", "http/job/p50"),
                          ("latency: 99th percentile", "http/job/p99"),
                          ("latency with 1 in flight: median", "http/single/p50")], **MILLISECONDS)
    yield Goal(WEB, "memory of all servers", "http/memory", **MEGABYTES)


def replication() -> Iterator[Goal]:
    loads: list[tuple[str, str, dict[str, float]]] = [
        ("memory: 1 in flight", "memory/single", {"redis": 1}),
        ("memory: 10,000 entities, 64 in flight", "memory/many", {"redis": 1}),
        ("memory: one entity, 64 in flight", "memory/busy", {"redis": 1}),
        ("memory: 10,000 entities, 1,024 in flight", "memory/crowd", {"redis": 1}),
        ("SQLite: 1 in flight", "sqlite/single", {"redis": 1, "etcd": 2}),
        ("SQLite: 10,000 entities, 64 in flight", "sqlite/many", {"redis": 1, "etcd": 4}),
        ("SQLite: one entity, 64 in flight", "sqlite/busy", {"redis": 1, "etcd": 6}),
        ("SQLite: 10,000 entities, 1,024 in flight", "sqlite/crowd", {"redis": 1}),
        ("PostgreSQL, one copy: 10,000 entities, 64 in flight", "postgres/many", {"etcd": 2}),
    ]
    for what, bench, rates in loads:
        yield Goal(REPLICATED, what, bench, unit="/s", rates=rates, is_rate=True)
        yield Goal(REPLIES, what, f"{bench}/p99", **MILLISECONDS)
    for medium in ("memory", "SQLite"):
        yield Goal(REPLIES, f"{medium}: 10,000 entities, 2,000 commands a second",
                   f"{medium.lower()}/paced/p99", rates={"redis": 1}, **MILLISECONDS)
    for what, bench in (
        ("memory: the owner is killed", "memory/kill_owner"),
        ("memory: the owner is killed, and was the leader", "memory/kill_leading_owner"),
        ("SQLite: the owner is killed", "sqlite/kill_owner"),
        ("SQLite: the owner is killed, and was the leader", "sqlite/kill_leading_owner"),
    ):
        yield Goal(REPLICATED, what, bench, rates={"etcd": 1 / 1.5}, **MILLISECONDS)


def data() -> Iterator[Goal]:
    for label, medium in (("memory", "memory"), ("SQLite", "sqlite")):
        more = ["etcd"] if medium == "sqlite" else []
        loads: list[tuple[str, str, dict[str, float]]] = [
            ("one counter, 1 in flight", "increment_1", {}),
            ("one counter, 64 in flight", "increment_64", {"redis": 1.5}),
            ("one counter, 512 in flight", "increment_512", {"redis": 1.5}),
            ("put of 10,000 keys, 512 in flight", "put", {"redis": 1, **dict.fromkeys(more, 8)}),
            ("put of one key, 512 in flight", "put_one", {}),
            ("publish to three nodes, 512 in flight", "publish", {}),
            ("get, 64 in flight", "get", {"etcd": 20}),
            ("cycles of a free lock", "free_lock", dict.fromkeys(more, 2)),
            ("cycles of a lock with 8 contenders", "busy_lock", dict.fromkeys(more, 20)),
        ]
        for what, name, rates in loads:
            yield Goal(DATA, f"{label}: {what}", f"data/{medium}/{name}", unit="/s", rates=rates,
                       is_rate=True)
        yield Goal(DATA, f"{label}: rate of publish, over put of one key", f"data/{medium}/put_one",
                   at_least=0.5, over=f"data/{medium}/publish", unit="x")
    yield Goal(LARGE_DATA, "files of a node after 10 million increments", "data/file", 20,
               scale=1e-6, unit="MB")
    yield Goal(LARGE_DATA, "map of a million: memory per entry", "data/entry", unit="B")
    yield Goal(LARGE_DATA, "map of a million: failover", "data/failover", 10, **DEADLINE)
    yield Goal(LARGE_DATA, "map of a million: of that, after the removal", "data/recovery",
               scale=1e-6, unit="ms")
    for what, name in (("memory", "memory"), ("files of a node", "file")):
        for half, which in enumerate(("first", "second"), 1):
            yield Goal(LARGE_DATA, f"expiring entries: {what}, {which} 5 million",
                       f"data/expiry/{name}_{half}", scale=1e-6, unit="MB")


def catch_up() -> Iterator[Goal]:
    whole, tenth = "catch_up/whole", "catch_up/tenth"
    yield Goal(CATCH_UP, "time", f"{whole}/time", scale=1e-9, unit="s")
    yield Goal(CATCH_UP, "speed", f"{whole}/speed", scale=1e-6, unit="MB/s")
    yield Goal(CATCH_UP, "further memory of the owner", f"{whole}/sender", 64, **MEGABYTES)
    yield Goal(CATCH_UP, "further memory of the new node", f"{whole}/receiver", 64, **MEGABYTES)
    yield Goal(CATCH_UP, "writes meanwhile", f"{whole}/write", unit="/s", is_rate=True)
    yield Goal(CATCH_UP, "longest write meanwhile", f"{whole}/longest", scale=1e-6, unit="ms")
    for what, name in (("time", "time"), ("further memory", "further"), ("all memory", "resident")):
        yield Goal(CATCH_UP, f"ten times the entities: {what}", f"{whole}/{name}", 10,
                   over=f"{tenth}/{name}", unit="x")


def overload() -> Iterator[Goal]:
    for what, kind, least in (("one entity", "one", 80), ("one entity, retries", "one_retries", 80),
                              ("1,000 entities", "many", 70),
                              ("1,000 entities, retries", "many_retries", 70)):
        name = f"overload/{kind}"
        yield Goal(OVERLOAD, f"{what}: capacity", f"{name}/capacity", unit="/s")
        yield Goal(OVERLOAD, f"{what}: largest process", f"{name}/resident", scale=1e-6, unit="MB")
        for factor in (2, 10):
            row, path = f"{what}, {factor} x", f"{name}/{factor}x"
            yield Goal(OVERLOAD, f"{row}: goodput", f"{path}/goodput", at_least=least, **PERCENT)
            yield Goal(OVERLOAD, f"{row}: memory after 60 s over 40 s", f"{path}/memory", 1.1,
                       unit="x")
            yield Goal(OVERLOAD, f"{row}: replies 10 s later", f"{path}/recovered", at_least=99,
                       **PERCENT)


def aged_service() -> Iterator[Goal]:
    for phase, what in AGED_PHASES.items():
        for size in ("small", "large"):
            for group in ("unrelated",) if phase == "unversioned" else ("unrelated", "old"):
                yield Goal(AGED_SERVICE, f"{what}, {size}: failed requests, {group}",
                           f"aged/{size}/{phase}/{group}/failed", 0, unit="")
        yield Goal(AGED_SERVICE, f"{what}: unrelated 99th percentile, large over small",
                   f"aged/large/{phase}/unrelated/p99", 2,
                   over=f"aged/small/{phase}/unrelated/p99", unit="x")
    for change, what in AGED_CHANGES.items():
        for size in ("small", "large"):
            for step, when in AGED_STEPS.items():
                yield Goal(AGED_SERVICE, f"{what}, {when}, {size}: failed requests",
                           f"aged/{size}/{change}_{step}/all/failed", 0, unit="")
            yield Goal(AGED_SERVICE, f"{what}, {size}: 99th percentile with the walk over without",
                       f"aged/{size}/{change}_walk/all/p99", 2,
                       over=f"aged/{size}/{change}_rest/all/p99", unit="x")
    for kind in ("resident", "heap"):
        yield Goal(AGED_SERVICE, f"turnover: {kind} memory for each passivated id",
                   f"aged/turnover/{kind}", unit="B")


def build_cost() -> Iterator[Goal]:
    # The baseline is the standard headers that casty/actor.hpp includes, with the same compiler.
    for kind in ("g++", "clang"):
        for what, name, limit in (
            ("casty/actor.hpp", "casty/actor.hpp over an empty file", 1.5),
            ("part of Boost.Hana", "of it, Boost.Hana over these", 0.6),
            ("behavior of 4 messages, -O0", "a behavior of 4 messages, -O0", 0.2),
            ("behavior of 4 messages, -O2", "a behavior of 4 messages, -O2", 0.4),
            ("protocol of 128, one behavior", "protocol of 128, header included", 2.5),
        ):
            yield Goal(BUILD, f"{kind}: {what}", f"{kind}: {name}", limit, unit="ms",
                       baseline=f"{kind}: of it, standard headers")
        yield Goal(BUILD, f"{kind}: memory for this", f"{kind}: protocol of 128, memory",
                   120 if kind == "g++" else None, unit="MB")
        yield Goal(BUILD, f"{kind}: errors for a mistake, at most", f"{kind}: errors of a mistake",
                   1, unit="")
        yield Goal(BUILD, f"{kind}: lines for a mistake, at most", f"{kind}: lines of a mistake",
                   12 if kind == "g++" else 25, unit="")


def beside_rivals() -> Iterator[Goal]:
    threefold: dict[str, float] = {**TENFOLD, "caf": 3}
    sixfold: dict[str, float] = {**TENFOLD, "caf": 6}
    yield Goal(BESIDE, "ping-pong", "ping_pong", rates=TENFOLD)
    yield Goal(BESIDE, "ring of 100", "ring/members:100/tokens:1", rates=TENFOLD)
    yield Goal(BESIDE, "fan-in of 100", "fan_in/senders:100", rates=TENFOLD)
    yield Goal(BESIDE, "100 asks in flight", "asks_in_flight_awaited", rates=sixfold)
    yield Goal(BESIDE, "ping-pong, 2 workers", "placed_ping_pong/pairs:1", rates=threefold)
    yield Goal(BESIDE, "fan-in of 100, 2 workers", "placed_fan_in/senders:100", rates=threefold)
    yield Goal(BESIDE, "ask from a thread", "ask", scale=1e-3, unit="us")
    yield Goal(BESIDE, "spawn an idle actor", "cold/state:16")
    yield Goal(BESIDE, "idle actor, resident", "cold/state:16/bytes", unit="B")
    for workers in (1, 2):
        yield Goal(BESIDE, f"remote ping-pong, {workers} w", f"remote_ping_pong/workers:{workers}",
                   scale=1e-3, unit="us")
        yield Goal(BESIDE, f"remote one-way tell, {workers} w", f"remote_tell/workers:{workers}")
    for what, bench in (("one sender, 1 M messages", "counting"),
                        ("spawn, message, stop: 100 k", "short_lives"),
                        ("skynet, 1 M leaves", "skynet"),
                        ("fork-join throughput, 600 k", "fork_join_throughput"),
                        ("chameneos, 200 k meetings", "chameneos"),
                        ("big, 1.2 M pings", "big"),
                        ("bank transaction, 50 k", "bank_transaction"),
                        ("100 k watched stops", "watched_stops")):
        for workers in (1, 2):
            yield Goal(BESIDE, f"{what}, {workers} w", f"{bench}/workers:{workers}", scale=1e-6,
                       unit="ms")
    yield Goal(BESIDE, "one sender: time on two workers, over one", "counting/two_workers",
               NO_SLOWER, unit="x")


def all_goals() -> list[Goal]:
    """The goals of the suite `goals`."""
    return [*instructions(), *message_path(), *aged(), *two_cores(), *scaling(), *two_processes(),
            *local_entities(), *entities(), *simulated(), *bytes_and_journals(), *linear_time(),
            *build_cost(), *beside_rivals()]


def of_all_suites() -> list[list[Goal]]:
    return [all_goals(), *(list(suite()) for suite in (
        cluster, failures, ledger, service, service_counts, web, replication, data, catch_up,
        overload, aged_service))]
