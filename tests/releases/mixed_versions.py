#!/usr/bin/env python3
"""Replaces the nodes of the last release by current ones, and back, while all of them write.

usage: mixed_versions.py CASTY CURRENT_NODE FOLDER_OF_POSTGRES_PROGRAMS MESON COMPILER...

CASTY_SETUPS selects cases by a regular expression for LOG_JOURNAL/CASE.
"""

import functools
import itertools
import os
import re
import sys

import features
import hosted
from mixed_cluster import Cluster, Setup, Version
from processes import check, run_together
from release_build import Release, last_release
from traffic import Traffic

SETUPS = [
    Setup("raft", "postgres"),
    Setup("raft", "files"),
    Setup("postgres", "postgres"),
    Setup("etcd", "files"),
]


def mix(cluster, earlier, current):
    with cluster:
        cluster.start_all(earlier)
        cluster.remember_more()
        if cluster.setup.log == "postgres":
            cluster.any_node().run("concurrent")

        cluster.roll(earlier, current)
        cluster.roll(current, earlier)
        cluster.restart_all(current)
        cluster.restart_all(earlier)
        if cluster.setup.log == "raft":
            # After an orderly stop, the head of the log names the members that have stopped.
            for version in (current, earlier):
                cluster.leave_all()
                cluster.start_all(version)
        # The second cluster begins below the claim of the first one, so it raises its epochs.
        cluster.form_again(current)
        cluster.form_again(current)
        cluster.replace(cluster.leader(), earlier)
        cluster.restart_all(earlier)
        if cluster.setup.journal == "files":
            # The earlier release must find the newest copies by the lists of the current one.
            cluster.form_again(current)
            cluster.form_again(earlier)

        cluster.check_all()


def serve(cluster, first, second):
    """Nodes and clients change their release in order, and change back. No request fails.

    The `first` release founds the cluster, and is the first to use each feature.
    """
    def replace_client(client, version):
        client.leave()
        cluster.clients.remove(client)
        cluster.start_client(version)
        cluster.traffic.await_rounds(cluster)

    def roll(old, new):
        """The leader comes last, so the other direction has a leader of the other release."""
        while outdated := [each for each in cluster.nodes.values() if each.version is old]:
            leader = cluster.leader()
            cluster.replace(min(outdated, key=lambda each: each is leader), new)
            cluster.traffic.await_rounds(cluster)
            if len(outdated) == 2:
                for client in list(cluster.clients):
                    replace_client(client, new if client.version is old else old)
            check(not cluster.failures, "\n".join(cluster.failures))

    cluster.traffic = Traffic()
    with cluster:
        cluster.start_all(first)
        for version in (first, second):
            cluster.start_client(version)
            cluster.traffic.await_rounds(cluster)

        roll(first, second)
        roll(second, first)

        cluster.check_all()
        cluster.traffic.check_deliveries(cluster)
        cluster.payments.harvest(cluster)
        check(not cluster.failures, "\n".join(cluster.failures))


def use_features(cluster, earlier, current, is_rolling=True):
    """The current release founds a cluster, and uses feature_commands.hpp before a rollback."""
    used = []

    def use_all():
        for each in [*cluster.nodes.values(), *cluster.clients]:
            used.append(f"use-{len(used)}")
            features.expect(each, f"use {used[-1]}")
        check(cluster.any_node().write(used[-1]), "a write has failed")

    def roll(version):
        for address in cluster.addresses:
            cluster.replace(cluster.nodes[address], version)
            use_all()
            if address == cluster.addresses[0]:
                for each in cluster.nodes.values():
                    each.run("logged race")
                    ids = features.reply(each, "ids").split()
                    check("listener" in ids and "erased" not in ids, f"the ids are {ids}")

    with cluster:
        cluster.is_past = True
        cluster.start_all(current)
        features.plant(cluster)
        for version in (earlier, current):
            cluster.start_client(version)
        use_all()
        features.export_archive(cluster, cluster.folder / "cluster.archive")

        if is_rolling:
            roll(earlier)
            roll(current)

        # Only the current release has written the newest state of the log and the journals.
        cluster.kill_clients()
        cluster.is_past = False
        cluster.restart_all(earlier)
        for version in (earlier, current):
            cluster.start_client(version)
        use_all()
        features.harvest(cluster, used)
        cluster.check_all()


def check_watchers(cluster):
    count = len(hosted.read(cluster.any_node(), hosted.WALLETS[0])["paid"])
    for client in cluster.clients:
        cluster.wait_until(f"client {client.name} sees {count} payments",
                           lambda: int(hosted.ask(client, "watched")[0]) >= count)


def use_hosted(cluster, earlier, current):
    """Each release continues the keys, open calls and erasures of the other one."""
    positions = itertools.count(1)

    def use_local_file():
        node, position = cluster.any_node(), next(positions)
        hosted.expect(node, f"local {cluster.folder / 'local.sqlite'}", str(position))
        hosted.expect(node, f"table {cluster.folder / 'table.sqlite'}", str(200 * position))
        if node.version is current:
            files = cluster.folder.glob("table.sqlite*")
            check(any(b"casty.state_with_tables" in each.read_bytes() for each in files),
                  "no snapshot has bucket counts")

    def harvest():
        cluster.payments.harvest(cluster)
        check_watchers(cluster)
        use_local_file()

    # A rollback must also work with tables and files that the current release has created.
    first, second = (earlier, current) if cluster.setup.log == "raft" else (current, earlier)
    with cluster:
        cluster.is_past = True
        cluster.start_all(first)
        for version in (earlier, current):
            hosted.expect(cluster.start_client(version), f"watch {hosted.WALLETS[0]}", "done")
        use_local_file()

        for old, new in ((first, second), (second, first)):
            cluster.payments.plant(cluster)
            cluster.roll(old, new)
            harvest()

        # After a crash of all nodes, the other release has only the stored data.
        cluster.payments.plant(cluster, "expiring")
        cluster.kill_clients()
        cluster.is_past = False
        cluster.restart_all(second)
        harvest()
        cluster.check_all()


def use_chronicles(cluster, earlier, current):
    """Each release keeps the commit times, snapshots and drops of the other one."""
    first, second = (earlier, current) if cluster.setup.log == "raft" else (current, earlier)
    with cluster:
        cluster.start_all(first)
        for old, new in ((first, second), (second, first)):
            cluster.chronicles.plant(cluster)
            cluster.roll(old, new)
            cluster.chronicles.harvest(cluster)

        # After a crash of all nodes, the other release has only the stored data.
        cluster.chronicles.plant(cluster)
        cluster.restart_all(second)
        cluster.chronicles.harvest(cluster)
        cluster.check_all()


def main():
    casty, node, programs, meson, *compiler = sys.argv[1:]
    with Release(last_release(), compiler, [meson]) as release:
        earlier, current = Version.of(release), Version.current(node)
    cases = {}

    def add(name, case, setup, versions=(earlier, current), has_load=True):
        if re.search(os.environ.get("CASTY_SETUPS", ""), f"{setup}/{name}"):
            cluster = Cluster(setup, casty, programs, has_load)
            cases[f"{setup}/{name}"] = functools.partial(case, cluster, *versions)

    # The longest cases come first. Entities depend on the journal, and not on the log's engine.
    for setup in (Setup("raft", "files"), Setup("postgres", "postgres")):
        # With `has_features`, all types have the options that an export needs.
        full = setup._replace(has_features=True, has_hosted=True)
        add("update", serve, full)
        add("rollback", serve, full, (current, earlier))
        add("hosted", use_hosted, setup._replace(has_data=False, has_hosted=True))
        add("chronicles", use_chronicles, full._replace(has_data=False, has_chronicles=True))
    for setup in SETUPS:
        add("mix", mix, setup)
    for journal in ("files", "postgres"):
        add("features", use_features, Setup("raft", journal, has_features=True), has_load=False)
    crash = functools.partial(use_features, is_rolling=False)
    add("features_after_crash", crash, Setup("raft", "files", has_features=True), has_load=False)
    return run_together(cases)


if __name__ == "__main__":
    sys.exit(main())
