"""Stores open work and lifetimes in a cluster with a clock in the past, and checks them later.

feature_commands.hpp has the commands.
"""

import time

from mixed_cluster import Cluster, Node, Version
from processes import check

# The notes that the planner "log" gets only when the clock is no longer in the past.
LATER_NOTES = ["late", "behind-late", "late-of-erased", "overdue", "repeated"]
DATA = (
    "price/expiring=0 price/lasting=2 price/renewed=3 counter/expiring=0 counter/lasting=5 "
    "attempt/attempted=2 attempt/due=1 delayed=1 failed=failed subscribers=1"
)
OFFSET_SECONDS = 3  # projections save their offset each second, and nothing shows that


def reply(node: Node, line: str) -> str:
    return " ".join(node.ask(f"features {line}") or ["no reply"])


def expect(node: Node, line: str, expected: str = "done") -> None:
    found = reply(node, line)
    check(found == expected, f"node {node.name} has replied '{found}' to '{line}'")


def projected(cluster: Cluster) -> set[str]:
    return {note for each in cluster.nodes.values() for note in each.ask("features projected")}


def plant(cluster: Cluster) -> None:
    """Leaves open reminders and deliveries, an open erasure, lifetimes, jobs and a subscription."""
    node = cluster.any_node()
    for line in (
        "plant",
        "once sleeper overdue", "once sleeper cancelled", "cancel sleeper cancelled",
        "distant sleeper distant", "every repeater repeated",
        "send sender early", "send sender late", "send sender behind-late",
        "write erased", "erase erased",
        "send erasing late-of-erased", "erase erasing",
    ):
        expect(node, line)
    expect(node, "child parent", "1")
    cluster.wait_until("the subscriber has its message",
                       lambda: reply(node, "read listener") == "begin old")
    cluster.wait_until("the first delivery is projected", lambda: "early" in projected(cluster))
    time.sleep(OFFSET_SECONDS)
    expect(node, "read log", "begin early")


def harvest(cluster: Cluster, used: list[str], has_offsets: bool = True) -> None:
    """Checks all that `plant` has left. `used` has the notes of the command `use`."""
    node = cluster.any_node()
    notes = sorted(["begin", "early", *LATER_NOTES, *used])
    # Nothing else starts the senders, so their wake lists do.
    cluster.wait_until("the reminders and deliveries arrive",
                       lambda: set(notes) <= set(reply(node, "read log").split()))
    cluster.wait_until("they are projected", lambda: set(LATER_NOTES) <= projected(cluster))
    is_repeated = "early" in projected(cluster)
    check(is_repeated != has_offsets, f"the projection has repeated old events: {is_repeated}")

    for line, expected in (
        ("is_set sleeper distant", "yes"), ("is_set sleeper overdue", "no"),
        ("is_set repeater repeated", "yes"),
        ("read erased", "begin"), ("read erasing", "begin"),
        ("child parent", "2"), ("harvest", DATA),
    ):
        expect(node, line, expected)
    cluster.wait_until("the subscriber has the new message",
                       lambda: reply(node, "read listener") == "begin old new")
    ids = set(reply(node, "ids").split()) - {"reminded"}
    check(ids == {"listener", "log", "repeater", "sender", "sleeper"}, f"the ids are {ids}")
    log = reply(node, "read log").split()
    is_ordered = log.index("late") < log.index("behind-late")
    check(sorted(log) == notes and is_ordered, f"the log has the notes {log}")


def export_archive(cluster: Cluster, path: str) -> None:
    done = cluster.command("export", path)
    check(done.returncode == 0, f"the export has failed: {done.stdout}{done.stderr}")


def import_archive(cluster: Cluster, version: Version, path: str) -> None:
    """Starts the empty cluster, and fills it."""
    def has_types() -> bool:
        types = (cluster.any_status(cluster.addresses[0]) or {}).get("shards", [])
        return [len(each["hosts"]) for each in types] == [len(cluster.nodes)] * cluster.types_count

    cluster.keys["cluster.awaits_import"] = True
    for address in cluster.addresses:
        cluster.start(address, version)
    cluster.wait_until("all nodes have spawned their types", has_types)
    done = cluster.command("import", path)
    check(done.returncode == 0, f"the import has failed: {done.stdout}{done.stderr}")
    cluster.settle()
