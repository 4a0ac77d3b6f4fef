"""Leaves commit times, snapshots and a dropped type under one release, and checks them later.

chronicle_commands.hpp has the commands.
"""

import sys
import tempfile

from release_build import HERE, run

sys.path.append(str(HERE.parent / "support"))
from processes import check  # noqa: E402

SHORT = [f"chronicles/{each}" for each in range(3)]
COUPONS = [f"coupons/{each}" for each in range(6)]
SECRET = "text-of-a-coupon"


def ask(node, line):
    reply = node.ask(f"chronicles {line}")
    check(reply is not None, f"node {node.name} has ended")
    return reply


def expect(node, line, *expected):
    found = ask(node, line)
    check(found == list(expected), f"node {node.name} has replied {found} to '{line}'")


def write(node, chronicle, text):
    """Returns the seconds in which the node may have committed the entry."""
    reply = ask(node, f"write {chronicle} {text}")
    check(len(reply) == 2, f"writing {chronicle} has failed with {reply}")
    return range(int(reply[0]), int(reply[1]) + 1)


def host_coupons(cluster):
    for node in cluster.nodes.values():
        if not node.has_coupons:
            expect(node, "host", "done")
            node.has_coupons = True
    cluster.settle()


def drop_coupons(cluster):
    """Takes the steps of docs/types.md. The program hosts the type only until its restart."""
    def is_dormant():
        return any(each["is_dormant"] for each in cluster.status()["shards"])

    version = cluster.any_node().version
    cluster.restart_all(version)
    cluster.wait_until("the coupons are dormant", is_dormant)
    if cluster.setup.journal == "postgres":
        script = version.source / "src/persistence/postgres/drop_type.sql"
        variables = ["-vsystem=mixed", "-vtype=coupons", "-vconfirm=yes"]
        run(cluster.postgres.client(*variables, "-f", script))
    done = cluster.command("drop", "coupons", "--yes")
    check(done.returncode == 0, f"the drop has failed: {done.stdout}{done.stderr}")


def check_export(cluster):
    """An export fails for a dormant type in files, unless it finds the record of the drop."""
    with tempfile.TemporaryDirectory(dir=cluster.folder) as folder:
        done = cluster.command("export", f"{folder}/archive")
        check(done.returncode == 0, f"the export has failed: {done.stdout}{done.stderr}")
        with open(f"{folder}/archive", "rb") as archive:
            check(SECRET.encode() not in archive.read(), "the archive has a dropped coupon")


class Chronicles:
    """All entries of the chronicles. history.json has the fields."""

    def __init__(self, times=(), snapshots=(), replayed=()):
        self.times = dict(times)  # the commit time of each text, in seconds since 1970
        self.snapshots = dict(snapshots)  # by chronicle: the entry that its snapshot has
        self.replayed = list(replayed)  # either release may have computed their states

    def plant(self, cluster):
        """Leaves a dropped type, commit times and a snapshot. All nodes have one release."""
        host_coupons(cluster)
        for coupon in COUPONS:
            write(cluster.any_node(), coupon, SECRET)
        check(cluster.has_stored(SECRET), "the search does not find stored coupons")
        drop_coupons(cluster)

        node = cluster.any_node()
        long = f"chronicles/long-{len(self.snapshots)}"
        self.snapshots[long] = entry = f"{self.enter(cluster, long)}@{node.version.name}"
        expect(node, f"pad {long}", "done")
        cluster.wait_until("the snapshot is stored", lambda: cluster.has_stored(entry))
        for chronicle in (long, *SHORT):
            self.enter(cluster, chronicle)

    def harvest(self, cluster):
        """Checks all that `plant` has left. All nodes have another release than in the last one."""
        node = cluster.any_node()
        for chronicle, entry in self.snapshots.items():
            found = ask(node, f"read {chronicle}")
            # Release 0.7 replays the events in place of a snapshot that has names.
            if entry.endswith("@current") and node.version.name != "current":
                self.replayed.append(chronicle)
            if chronicle in self.replayed:
                found, entry = [each.split("@")[0] for each in found], entry.split("@")[0]
            check(len(found) == 2 and found[0] == entry,
                  f"{chronicle} has the entries {found}, but its snapshot has {entry}")
        for chronicle in SHORT:
            self.enter(cluster, chronicle)
        found = self.projected(cluster, self.times)
        check(found == self.times, f"the commit times are {found} instead of {self.times}")

        check_export(cluster)
        host_coupons(cluster)
        for coupon in COUPONS:
            expect(node, f"read {coupon}")
            write(node, coupon, "new")
            expect(node, f"read {coupon}", f"new@{node.version.name}")
        print(f"{cluster.setup}: {node.version.name} keeps all {len(self.times)} commit times",
              flush=True)

    def enter(self, cluster, chronicle):
        """Writes a new text, and notes its commit time. Returns the text."""
        text = f"entry-{len(self.times)}"
        seconds = write(cluster.any_node(), chronicle, text)
        self.times[text] = time = self.projected(cluster, [text])[text]
        check(time in seconds, f"{text} has the commit time {time}, outside of {seconds}")
        return text

    def projected(self, cluster, texts):
        """Waits until the projections have the texts, and returns the times of all entries."""
        def rows_with_texts():
            rows = {tuple(word.split(",")) for each in cluster.nodes.values()
                    for word in ask(each, "times")}
            return set(texts) <= {text for text, _ in rows} and rows

        rows = cluster.wait_until(f"{list(texts)} are projected", rows_with_texts)
        is_unique = len(dict(rows)) == len(rows)
        check(is_unique and all(time.isdigit() for _, time in rows), f"the times are {rows}")
        return {text: int(time) for text, time in rows}
