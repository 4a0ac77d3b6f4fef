#!/usr/bin/env python3
"""Replaces the nodes of each earlier release by current ones, and back, while all of them write.

usage: mixed_versions.py CASTY CURRENT_NODE FOLDER_OF_POSTGRES_PROGRAMS MESON COMPILER...

CASTY_SETUPS selects clusters by a regular expression for COMMIT/LOG_JOURNAL.
"""

import functools
import os
import re
import sys

from mixed_cluster import Cluster, Setup, Version, check, run_together
from release_build import Release, cluster_releases

SETUPS_WITHOUT_DATA = [Setup("raft", "postgres", has_data=False)]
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


def use_terms(cluster, earlier, current):
    """A rollback to 0.3 is possible until the first use of a lifetime or an option of a queue."""
    def terms():
        return " ".join(cluster.any_node().ask("logged terms")).split("|")[:-1]

    def race():
        for each in cluster.nodes.values():
            each.run("logged race")

    with cluster:
        *others, last = cluster.addresses
        cluster.start_all(current)
        check(cluster.any_node().write("before"), "a write has failed")
        race()
        cluster.restart_all(earlier)
        cluster.any_node().run("logged raced")

        for address in others:
            cluster.replace(cluster.nodes[address], current)
        cluster.nodes[last] = cluster.nodes.pop(last)  # `any_node` is a current one
        race()
        results = terms()
        check(results and all("unavailable" in each and f"update {last}" in each
                              for each in results), f"beside 0.3, the results are {results}")
        cluster.restart_all(earlier)
        cluster.any_node().run("logged raced")
        cluster.check_all()

        cluster.restart_all(current)
        results = terms()
        check(set(results) == {"done"}, f"after the update, the results are {results}")
        cluster.nodes.pop(last).leave()
        cluster.start(last, earlier)
        cluster.wait_until("the node of 0.3 is refused", lambda: any(
            "a node is not admitted" in log.read_text() for log in cluster.folder.glob("*.log")))
        cluster.nodes.pop(last).kill()
        cluster.start(last, current)
        cluster.settle()


def main():
    casty, node, programs, meson, *compiler = sys.argv[1:]
    cases = {}
    for commit in cluster_releases():
        release = Release(commit, compiler, [meson])
        setups = [
            each for each in (SETUPS if release.has_data else SETUPS_WITHOUT_DATA)
            if re.search(os.environ.get("CASTY_SETUPS", ""), f"{commit}/{each}")
        ]
        if not setups:
            continue
        with release:
            versions = Version(commit, release.mixed_node(), release.build), Version.current(node)
        for setup in setups:
            cluster = Cluster(setup, casty, programs, has_load=True)
            cases[f"{commit}/{setup}"] = functools.partial(mix, cluster, *versions)
            if (commit, str(setup)) == ("49a5c924", "raft_files"):
                cluster = Cluster(setup, casty, programs)
                cases[f"{commit}/{setup}/terms"] = functools.partial(use_terms, cluster, *versions)
    return run_together(cases)


if __name__ == "__main__":
    sys.exit(main())
