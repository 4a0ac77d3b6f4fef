#!/usr/bin/env python3
"""Checks that level_max on one member prevents each first use of a later level, and names itself.

usage: level_max.py CASTY CURRENT_NODE FOLDER_OF_POSTGRES_PROGRAMS
"""

import functools
import sys

import features
from mixed_cluster import Cluster, Setup, Version
from processes import check, run_together

SETUP = Setup("raft", "files", has_diaries=True)


def results_of_terms(node):
    return " ".join(node.ask("logged terms")).split("|")[:-1]


def check_refusals(cluster, holder):
    """All members refuse lifetimes, options of queues, topics, stored messages and clients."""
    obstacle = f"level 7, but level_max is 6 on {holder}; raise or remove it"
    for node in cluster.nodes.values():
        results = results_of_terms(node)
        check(results and all("unavailable" in each and obstacle in each for each in results),
              f"the results of node {node.name} are {results}")
        text = " ".join(node.ask(f"client {node.address}"))
        check(f"clients need {obstacle}" in text, f"a client gets: {text}")
    for verb in ("remind", "send", "erase"):
        replies = set(cluster.any_node().ask(f"diaries {verb}"))
        check(replies == {"unavailable"}, f"the replies to {verb} are {replies}")
    cluster.wait_until("the log names the key",
                       lambda: cluster.count_in_logs(f"erasure need {obstacle}"))
    check(cluster.status()["required_level"] == 6, "the level has risen")


def check_note(cluster, text):
    printed = cluster.command("members").stdout
    check(text in printed, f"casty cluster members prints: {printed}")


def hold_and_raise(cluster, current):
    holder, *others = cluster.addresses
    with cluster:
        for address in others:
            cluster.start(address, current)
        cluster.keys["cluster.level_max"] = 6
        cluster.start(holder, current)
        cluster.settle()
        check(cluster.any_node().write("held"), "a write has failed")
        features.expect(cluster.any_node(), "child parent", "1")  # unreplicated, as in 0.3
        cluster.wait_until("the log names the key for the child",
                           lambda: cluster.count_in_logs("or has level_max = 6"))
        check_refusals(cluster, holder)
        check_note(cluster, f"level_max is 6 on {holder}, so features of later levels fail.")

        cluster.keys["cluster.level_max"] = 7
        cluster.replace(cluster.nodes[holder], current)
        check(set(results_of_terms(cluster.any_node())) == {"done"}, "level 7 is still refused")
        check(cluster.status()["required_level"] == 7, "the level has not risen")

        # A limit that comes too late must not exclude its node, nor stop the features in use.
        cluster.keys["cluster.level_max"] = 6
        cluster.replace(cluster.nodes[holder], current)
        check(set(results_of_terms(cluster.nodes[holder])) == {"done"}, "level 7 is refused again")
        check_note(cluster, f"6 on {holder}, but the cluster already requires level 7")

        # A new cluster finds the lifetimes in its files. No caller gets an error, so it warns.
        warning = "cannot require the level of a feature"
        warnings = cluster.count_in_logs(warning)
        cluster.form_again(current)
        check(cluster.any_node().write("again"), "a write has failed")
        cluster.wait_until("the log warns", lambda: cluster.count_in_logs(warning) > warnings)
        cluster.check_logs()


def main():
    casty, node, programs = sys.argv[1:]
    cluster = Cluster(SETUP._replace(has_features=True), casty, programs)
    case = functools.partial(hold_and_raise, cluster, Version.current(node))
    return run_together({"level_max": case})


if __name__ == "__main__":
    sys.exit(main())
