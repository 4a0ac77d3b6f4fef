#!/usr/bin/env python3
"""Continues copies of the clusters that earlier releases have stored, and imports their archives.

usage: stored_clusters.py CASTY CURRENT_NODE FOLDER_OF_POSTGRES_PROGRAMS
"""

import functools
import json
import sys

import features
from chronicles import Chronicles
from hosted import Payments
from mixed_cluster import Cluster, Etcd, Setup, Version
from processes import check, run_together
from release_build import HERE
from stored_files import dump_postgres, pack, stored, unpack

SETUPS = [
    Setup(log, journal, has_features=True, has_hosted=True, has_chronicles=True)
    for log, journal in (("raft", "files"), ("postgres", "postgres"), ("etcd", "files"))
]
CLAIMS = "SELECT last FROM casty.entities WHERE name = 'casty.claims/mixed/accounts'"


def write_on_each_node(cluster, prefix):
    for number, node in enumerate(cluster.nodes.values()):
        check(node.write(f"{prefix}{number}"), f"a write of node {node.name} has failed")


def fill(cluster, version):
    cluster.is_past = True
    cluster.start_all(version)
    if cluster.postgres:
        cluster.any_node().run("concurrent")
    if cluster.setup.log == "raft":
        cluster.any_node().run("logged churn")
    cluster.remember_more()
    write_on_each_node(cluster, "a")
    # The second cluster leaves a second claim, or a second list of stores.
    cluster.form_again(version)
    write_on_each_node(cluster, "b")
    cluster.chronicles.plant(cluster)
    write_on_each_node(cluster, "c")
    for name in cluster.objects:
        cluster.any_node().run(f"{name} occupy")
    # The clusters of 0.5 have open calls; mixed_versions.py checks those of the last release.
    cluster.payments.plant_without_calls(cluster)
    features.plant(cluster)
    features.export_archive(cluster, cluster.folder / "cluster.archive")
    features.expect(cluster.start_client(version), "read log", "begin early")
    cluster.any_node().run("checkpointed checkpoint")
    cluster.settle()


def record(cluster, version, folder):
    """For record.py: stores a cluster of a release, and the replies that its nodes have given."""
    fill(cluster, version)
    status = cluster.status()
    # Killed nodes leave members in the log, open grants, and the write-ahead logs of their files.
    if cluster.setup.log == "raft":
        cluster.leave_all()
    cluster.kill_all()

    folder.mkdir()
    history = {
        "cluster_id": status["cluster_id"],
        "log_index": status["log_index"],
        "remembered": cluster.remembered,
        "replies": cluster.replies,
        "additions": cluster.additions,
        "has_features": True,
        "payments": vars(cluster.payments),
        "chronicles": vars(cluster.chronicles),
    }
    (folder / "history.json").write_text(json.dumps(history) + "\n")
    if cluster.setup.journal == "files":
        pack(cluster.folder, "node-?/**/*", folder / "nodes.tar.xz")
    if not cluster.etcd:
        pack(cluster.folder, "cluster.archive", folder / "archive.tar.xz")
    if cluster.postgres:
        dump_postgres(cluster.postgres, folder / "cluster.sql")
    if cluster.etcd:
        pairs = cluster.etcd.call("range", Etcd.ALL_KEYS)["kvs"]
        values = {each["key"]: each.get("value", "") for each in pairs}
        (folder / "etcd.json").write_text(json.dumps(values, indent=0) + "\n")


def restore(cluster, folder):
    if cluster.setup.journal == "files":
        unpack(folder / "nodes.tar.xz", cluster.folder)
    if cluster.postgres:
        cluster.sql((folder / "cluster.sql").read_text())
    if cluster.etcd:
        for key, value in json.loads((folder / "etcd.json").read_text()).items():
            cluster.etcd.call("put", {"key": key, "value": value})


def history_in(folder):
    return json.loads((folder / "history.json").read_text())


def cluster_with(history, setup, casty, programs):
    setup = setup._replace(
        has_features=history.get("has_features", False), has_hosted="payments" in history,
        has_chronicles="chronicles" in history,
    )
    cluster = Cluster(setup, casty, programs)
    cluster.remembered = history["remembered"]
    cluster.replies = history["replies"]
    cluster.additions = history["additions"]
    cluster.payments = Payments(**history.get("payments", {}))
    cluster.chronicles = Chronicles(**history.get("chronicles", {}))
    return cluster


def import_from(folder, cluster, version):
    with cluster:
        unpack(folder / "archive.tar.xz", cluster.folder)

        features.import_archive(cluster, version, cluster.folder / "cluster.archive")

        write_on_each_node(cluster, "new")
        features.harvest(cluster, [], has_offsets=False)
        if cluster.setup.has_hosted:
            cluster.payments.harvest(cluster)
        if cluster.setup.has_chronicles:
            cluster.chronicles.harvest(cluster)
        cluster.check_all()


def continue_from(folder, cluster, version, keeps_log):
    history = history_in(folder)
    with cluster:
        restore(cluster, folder)
        if not keeps_log:
            cluster.delete_log()

        cluster.start_all(version)
        write_on_each_node(cluster, "new")
        for name in cluster.objects:
            cluster.wait_until(
                f"the reserved element of {name} returns",
                lambda: cluster.any_node().ask(f"{name} peek") == ["a0"],
            )

        status = cluster.status()
        is_continued = status["cluster_id"] == history["cluster_id"] and all(
            each["id"] > history["log_index"] for each in status["members"]
        )
        check(is_continued == keeps_log, f"the stored log is continued: {is_continued}")
        if cluster.setup.has_features:
            features.expect(cluster.any_node(), "use by-member")
            features.expect(cluster.start_client(version), "use by-client")
            features.harvest(cluster, ["by-member", "by-client"])
        if cluster.setup.has_hosted:
            cluster.payments.harvest(cluster)
        if cluster.setup.has_chronicles:
            cluster.chronicles.harvest(cluster)
        cluster.check_all()
        if cluster.postgres:
            layout, claims = cluster.sql("SELECT version FROM casty.layout"), cluster.sql(CLAIMS)
            check(layout == "3", f"the journal has layout {layout}")
            check(claims == ("2" if keeps_log else "3"), f"the journal has {claims} claims")


def main():
    casty, node, programs = sys.argv[1:]
    version = Version.current(node)
    cases = {}
    for setup in SETUPS:
        for folder in stored(str(setup)):
            # Without their log, the files of etcd's cluster are like those of Raft's cluster.
            for keeps_log in [True] if setup.log == "etcd" else [True, False]:
                name = f"{folder.relative_to(HERE)} {'with' if keeps_log else 'without'} its log"
                cluster = cluster_with(history_in(folder), setup, casty, programs)
                cases[name] = functools.partial(continue_from, folder, cluster, version, keeps_log)
            if (folder / "archive.tar.xz").exists():
                target = Setup("raft", "postgres" if setup.journal == "files" else "files")
                name = f"the archive of {folder.relative_to(HERE)} in {target}"
                cluster = cluster_with(history_in(folder), target, casty, programs)
                cases[name] = functools.partial(import_from, folder, cluster, version)
    return run_together(cases)


if __name__ == "__main__":
    sys.exit(main())
