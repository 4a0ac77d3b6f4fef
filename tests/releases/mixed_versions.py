#!/usr/bin/env python3
"""Replaces the nodes of each earlier release by current ones, and back, while all of them write.

usage: mixed_versions.py SUITE CASTY CURRENT_NODE FOLDER_OF_POSTGRES_PROGRAMS MESON COMPILER...

The SUITE `previous` has the releases from 0.5 on, and `older` has the others.
CASTY_SETUPS selects clusters by a regular expression for COMMIT/LOG_JOURNAL.
"""

import functools
import itertools
import os
import re
import sys

import features
import hosted
import level_max
from mixed_cluster import Cluster, Setup, Version
from processes import TIMEOUT, check, run_together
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


def check_refusal(cluster, address, earlier, current):
    """A node that returns with the earlier release is refused, and joins after its update."""
    text = "a node is not admitted"
    cluster.nodes.pop(address).leave()
    refusals = cluster.count_in_logs(text)
    cluster.start(address, earlier)
    cluster.wait_until("the node of 0.3 is refused", lambda: cluster.count_in_logs(text) > refusals)
    cluster.nodes.pop(address).kill()
    cluster.start(address, current)
    cluster.settle()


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
        check_refusal(cluster, last, earlier, current)


def use_messages(cluster, earlier, current):
    """A rollback to 0.3 is possible until the first use of a reminder, an outbox or an erasure."""
    notes = ["begin"]
    reserved = "casty.messages", "casty.wake", "casty.erased"

    def expect(verb, replies, node=None):
        found = set((node or cluster.any_node()).ask(f"diaries {verb}"))
        check(found == replies, f"the replies to {verb} are {found} instead of {replies}")

    def write():
        for each in cluster.nodes.values():
            expect("write", {"done"}, each)
            notes.append("write")
        expect("read", {",".join(notes)})

    def have_all_notes():
        diaries = cluster.any_node().ask("diaries read")
        return all(sorted(each.split(",")) == sorted(notes) for each in diaries)

    with cluster:
        *others, last = cluster.addresses
        cluster.start_all(current)
        write()
        cluster.restart_all(earlier)
        write()

        for address in others:
            cluster.replace(cluster.nodes[address], current)
        for node in cluster.nodes.values():
            for verb in ("remind", "send", "erase"):
                expect(verb, {"unavailable", "earlier"}, node)
        text = f"need casty 0.4 on all members; update {last}"
        cluster.wait_until("the log names the member of 0.3", lambda: cluster.count_in_logs(text))
        write()
        check(not any(map(cluster.has_stored, reserved)), "a refused command has stored a record")
        cluster.restart_all(earlier)
        write()

        for address in cluster.addresses:
            cluster.replace(cluster.nodes[address], current)
        expect("remind", {"done"})
        expect("send", {"done"})
        notes += ["remind", "reminded", "send", "received"]
        cluster.wait_until("each reminder and delivery is applied once", have_all_notes)
        check_refusal(cluster, last, earlier, current)
        cluster.form_again(current)  # the new cluster finds the first use in the journal
        check(have_all_notes(), "the new cluster has other notes")
        check_refusal(cluster, last, earlier, current)
        expect("erase", {"done"})
        expect("read", {"begin"})
        check(all(map(cluster.has_stored, reserved)), "the search does not find stored records")
        cluster.check_logs()


def use_clients(cluster, earlier, current):
    """A rollback to 0.3 is possible until the first client has a session."""
    first, second, last = cluster.addresses

    def check_clients_fail():
        outdated = [each.address for each in cluster.nodes.values() if each.version is earlier]
        caller = next(each for each in cluster.nodes.values() if each.version is current)
        for seed in cluster.addresses:
            text = " ".join(caller.ask(f"client {seed}"))
            check("clients need casty 0.4" in text and "start_timeout" not in text
                  and any(each in text for each in outdated), f"beside 0.3, a client gets: {text}")

    with cluster:
        cluster.start_all(earlier)
        leader = cluster.leader()
        for node in [each for each in cluster.nodes.values() if each is not leader]:
            cluster.replace(node, current)
        check_clients_fail()
        while (leader := cluster.leader()).version is earlier:
            cluster.replace(leader, earlier)
        check_clients_fail()
        cluster.restart_all(earlier)

        cluster.restart_all(current)
        cluster.nodes[first].run(f"client {second}")
        check_refusal(cluster, last, earlier, current)
        cluster.check_logs()


def remove_key(cluster, earlier, current):
    """The rollback of docs/updating-casty.md. The earlier release refuses level_max in its file."""
    address = cluster.addresses[-1]
    cluster.nodes.pop(address).leave()
    cluster.start(address, earlier)
    node = cluster.nodes.pop(address)
    status = node.process.wait(TIMEOUT)
    node.kill()
    check(status == 1 and cluster.count_in_logs("unknown key 'level_max'"), "the key is accepted")
    cluster.start(address, current)
    cluster.settle()
    del cluster.keys["cluster.level_max"]


def hold_level(cluster, earlier, current):
    """With level_max = 6, attempts to use later features leave a rollback to 0.3 possible."""
    with cluster:
        cluster.start_all(earlier)
        check(cluster.any_node().write("before"), "a write has failed")
        cluster.keys["cluster.level_max"] = 6
        for address in cluster.addresses:
            cluster.replace(cluster.nodes[address], current)
        level_max.check_refusals(cluster, cluster.addresses[0])

        remove_key(cluster, earlier, current)
        for address in cluster.addresses:
            cluster.replace(cluster.nodes[address], earlier)
        cluster.restart_all(earlier)
        cluster.check_all()


def use_features(cluster, earlier, current):
    """A program with all features of 0.4 stays at level 7 without level_max, and rolls back."""
    used = []

    def use_all():
        for each in [*cluster.nodes.values(), *cluster.clients]:
            used.append(f"use-{len(used)}")
            features.expect(each, f"use {used[-1]}")
        check(cluster.any_node().write(used[-1]), "a write has failed")

    def check_level():
        statuses = [cluster.status(address) for address in cluster.addresses]
        levels = [each["required_level"] for each in statuses]
        check(levels == [7] * len(statuses), f"the members require the levels {levels}")

    def roll(version):
        for address in cluster.addresses:
            cluster.replace(cluster.nodes[address], version)
            use_all()

    with cluster:
        cluster.is_past = True
        cluster.start_all(current)
        features.plant(cluster)
        for version in (earlier, current):
            cluster.start_client(version)
        use_all()
        features.export_archive(cluster, cluster.folder / "cluster.archive")
        check_level()

        roll(earlier)
        cluster.keys["cluster.level_max"] = 7
        roll(current)
        check_level()
        if earlier.name == "dbd01e44":  # later releases have the key
            remove_key(cluster, earlier, current)

        # Only the current release has written the newest state of the log and the journals.
        cluster.kill_clients()
        cluster.is_past = False
        cluster.restart_all(earlier)
        features.harvest(cluster, used)
        cluster.check_all()


def check_watchers(cluster):
    count = len(hosted.read(cluster.any_node(), hosted.WALLETS[0])["paid"])
    for client in cluster.clients:
        cluster.wait_until(f"client {client.name} sees {count} payments",
                           lambda: int(hosted.ask(client, "watched")[0]) >= count)


def use_hosted(cluster, earlier, current):
    """A program with the features of 0.5 stays at level 8 without level_max, and rolls back."""
    positions = itertools.count(1)

    def use_local_file():
        line = f"local {cluster.folder / 'local.sqlite'}"
        hosted.expect(cluster.any_node(), line, str(next(positions)))

    def harvest():
        cluster.payments.harvest(cluster)
        check_watchers(cluster)
        use_local_file()
        levels = {cluster.status(address)["required_level"] for address in cluster.addresses}
        check(levels == {8}, f"the members require the levels {levels}")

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
    """A program with the features of 0.6 stays at level 8 without level_max, and rolls back."""
    def harvest():
        cluster.chronicles.harvest(cluster)
        levels = {cluster.status(address)["required_level"] for address in cluster.addresses}
        check(levels == {8}, f"the members require the levels {levels}")

    first, second = (earlier, current) if cluster.setup.log == "raft" else (current, earlier)
    with cluster:
        cluster.start_all(first)
        for old, new in ((first, second), (second, first)):
            cluster.chronicles.plant(cluster)
            cluster.roll(old, new)
            harvest()

        # After a crash of all nodes, the other release has only the stored data.
        cluster.chronicles.plant(cluster)
        cluster.restart_all(second)
        harvest()
        cluster.check_all()


def main():
    suite, casty, node, programs, meson, *compiler = sys.argv[1:]
    cases = {}
    for commit in cluster_releases():
        release = Release(commit, compiler, [meson])
        setups = [
            each for each in (SETUPS if release.has_data else SETUPS_WITHOUT_DATA)
            if re.search(os.environ.get("CASTY_SETUPS", ""), f"{commit}/{each}")
        ]
        if not setups or release.has_hosted != (suite == "previous"):
            continue
        with release:
            versions = Version.of(release), Version.current(node)
        for setup in setups:
            cluster = Cluster(setup, casty, programs, has_load=True)
            cases[f"{commit}/{setup}"] = functools.partial(mix, cluster, *versions)
            if (commit, str(setup)) == ("49a5c924", "raft_files"):
                cluster = Cluster(setup, casty, programs)
                cases[f"{commit}/{setup}/terms"] = functools.partial(use_terms, cluster, *versions)
                cluster = Cluster(setup._replace(has_data=False), casty, programs)
                case = functools.partial(use_clients, cluster, *versions)
                cases[f"{commit}/{setup}/clients"] = case
                cluster = Cluster(level_max.SETUP, casty, programs)
                case = functools.partial(hold_level, cluster, *versions)
                cases[f"{commit}/{setup}/level_max"] = case
            if release.has_features and setup.log == "raft":
                cluster = Cluster(setup._replace(has_features=True), casty, programs)
                case = functools.partial(use_features, cluster, *versions)
                cases[f"{commit}/{setup}/features"] = case
            if release.has_hosted:
                hosting = setup._replace(has_data=False, has_hosted=True)
                cluster = Cluster(hosting, casty, programs, has_load=True)
                case = functools.partial(use_hosted, cluster, *versions)
                cases[f"{commit}/{setup}/hosted"] = case
            if release.has_chronicles:
                # With the features of 0.4, all types have the options that an export needs.
                hosting = setup._replace(
                    has_data=False, has_features=True, has_hosted=True, has_chronicles=True
                )
                cluster = Cluster(hosting, casty, programs, has_load=True)
                case = functools.partial(use_chronicles, cluster, *versions)
                cases[f"{commit}/{setup}/chronicles"] = case
            if (commit, setup.log) == ("49a5c924", "raft"):
                cluster = Cluster(setup._replace(has_data=False, has_diaries=True), casty, programs)
                case = functools.partial(use_messages, cluster, *versions)
                cases[f"{commit}/{setup}/messages"] = case
    return run_together(cases)


if __name__ == "__main__":
    sys.exit(main())
