#!/usr/bin/env python3
"""Updates a real service and rolls it back, for each row of the table in docs/upgrading.md.

usage: schema_lock_processes.py CASTY RELEASE_1 RELEASE_2

A node runs five times on the same files, each time with a client of the preceding release. In each
of these stages, a case checks what the preceding stage has left, and leaves the same for the next.
The results must agree with the table, and with the verdict of the schema lock.
"""

import contextlib
import functools
import os
import pathlib
import re
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/support"), str(ROOT / "tests/http")]
from gateways import Gateway, hosts, settings_of  # noqa: E402
from processes import Server, attempt, check, run, run_together, wait_until  # noqa: E402

CASTY, *PROGRAMS = sys.argv[1:]
PRICE = 7
# The restart is a control: without a change, each case must work.
RELEASES = {"start": 1, "restart": 1, "update": 2, "rollback": 1, "return": 2}


class Process(Server):
    link, call = Gateway.link, Gateway.call

    def __init__(self, release, role, folder, settings, stage):
        config = folder / f"{role}.toml"
        config.write_text(settings)
        self.release = release
        self.log = folder / f"{role}.log"
        super().__init__([PROGRAMS[release - 1], role, config, str(stage)], self.log)

    @functools.cached_property
    def port(self):
        reply = self.ask("port")
        check(reply, self.log.read_text())
        return int(reply[0])

    def request(self, path, **fields):
        """The reply, or None if the request is refused because of its schema or its JSON."""
        status, reply = self.call(path, fields)
        check(status < 300 or reply["code"] in ("schema_mismatch", "bad_json"), f"{path}: {reply}")
        return reply if status < 300 else None


class Case:
    """`types` are the names under which the lock reports the change."""

    def __init__(self, *types):
        self.types = types
        self.name = f"{type(self).__name__}-{types[0]}"
        self.results = {}

    def leave(self, node, key):
        pass


class Called(Case):
    """An HTTP caller that was written for release 1."""

    def works(self, node, client, key):
        reply = node.request(f"/orders/{key}/{self.types[0]}", cents=PRICE)
        return (reply["cents"] if isinstance(reply, dict) else reply) == PRICE


class Sent(Called):
    """A request and its reply travel between the releases."""

    def works(self, node, client, key):
        return super().works(client, None, key)


class Stored(Case):
    """An event, or an open call, reminder or delivery. Each adds the price to its order once."""

    uses_additions = False

    def leave(self, node, key):
        fields = {"type": self.types[0], "uses_additions": self.uses_additions}
        check(node.call(f"/orders/{key}/Store", fields)[0] == 204, f"{key} was not stored")

    def works(self, node, client, key):
        def outcome():
            state = node.request(f"/orders/{key}/Get")
            if state is None or state["cents"] != 0:
                return [bool(state) and state["cents"] == PRICE and type(state["status"]) is str]
            work = run(CASTY, "entity", "orders", key, "--work", "--node", node.address)
            return [False] if re.search("cannot be read|has no message", work) else None

        return wait_until(f"{key} is handled or refused", outcome)[0]


class Used(Stored):
    """The second of two releases, which stores a new type, enumerator or alternative."""

    uses_additions = True


class OnlyHandled(Stored):
    """The first of two releases. It can be rolled back, although the lock cannot see that."""


class Snapshot(Case):
    def leave(self, node, key):
        node.request(f"/snapshots/{key}/Add", events=PRICE)

    def works(self, node, client, key):
        return node.request(f"/snapshots/{key}/Add", events=0) == PRICE


class Replayed(Case):
    """The event handler of release 2 counts each event twice. The events suffice for a snapshot."""

    def leave(self, node, key):
        node.request(f"/replays/{key}/Add", events=150)

    def works(self, node, client, key):
        return node.request(f"/replays/{key}/Add", events=0) == 150 * node.release


class Shared(Case):
    """A value of a distributed map, which each release must at least read."""

    def leave(self, node, key):
        check(node.ask(f"put {key}") == [str(PRICE)], f"{key} was not stored")

    def works(self, node, client, key):
        check(node.ask(f"get {key}") == [str(PRICE)], f"{key} cannot be read")
        return node.ask(f"put {key}") == [str(PRICE)]


class Protocol(Case):
    def works(self, node, client, key):
        return client.request(f"/replays/{key}/Add", events=0) == 0


def in_two_releases(*types):
    return [kind(each) for each in types for kind in (OnlyHandled, Used)]


ROWS = {
    "a message or reply that is only sent gains or loses a last field":
        [Sent("Gains"), Sent("Loses")],
    "an event or a state gains a last field": [Stored("Extended"), Snapshot("Sum")],
    "a call, reminder or delivery gains a last field":
        [Stored("Charge", "casty.answered.Charge"), Stored("Ring"), Stored("Deliver")],
    "a value of distributed data gains a last field": [Shared("Value")],
    "an exposed request gains a last field that callers may omit, or its reply gains one":
        [Called("Defaulted"), Sent("Defaulted")],
    "an exposed request gains a required field": [Called("Required")],
    "a name in the JSON of an exposed request or reply changes or goes": [Called("Reworded")],
    "a new message, or a new event type": in_two_releases("NewMessage", "NewEvent"),
    "an enum gains an enumerator": in_two_releases("Became"),
    "a `std::variant` gains a last alternative": in_two_releases("Chose"),
    "any other change of an event or a state": [Stored("Upcasted")],
    "any other change of a message or reply": [Sent("Widens"), Stored("Shrinks")],
    "an event handler computes another state from the same events": [Replayed("Kept")],
    "a message gets another C++ name": [Sent("Keeps"), Stored("Kept")],
    "the protocol of entities gets another C++ name": [Protocol("Tally")],
}


def documented_rows():
    """The cells "update", "rollback" and "lock", by change."""
    page = (ROOT / "docs/upgrading.md").read_text()
    table = page[page.index("| change | update | rollback | lock |"):].split("\n\n")[0]
    rows = [line.strip("| ").split(" | ") for line in table.splitlines()[2:]]
    return {cells[0]: cells[1:4] for cells in rows}


def verdicts_of_lock(folder):
    run(PROGRAMS[0], "lock", "--write", folder / "schema.lock")
    run(PROGRAMS[0], "lock", folder / "schema.lock")
    _, findings = attempt(PROGRAMS[1], "lock", folder / "schema.lock")
    return dict(re.findall(r"(?m)^(\S+): (\w+)", findings))


def run_stage(folder, host, number, cases):
    stages = list(RELEASES)
    stage, earlier = stages[number], stages[max(number - 1, 0)]
    more = f"data_dir = '{folder}/cluster'\nversion = '{RELEASES[stage]}'"
    settings = settings_of(host, 0, f"sqlite:{folder}/events.db", more=more)
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(Process(RELEASES[stage], "node", folder, settings, number))
        node.address = f"{host}:25520"
        check(node.port, "the node has no gateway")
        client = stack.enter_context(
            Process(RELEASES[earlier], "client", folder, settings_of(host, 1), number))
        # When release 2 returns, it must finish what the rollback has refused.
        left_by = "update" if stage == "return" else earlier
        for each in cases if stage != "start" else []:
            each.results[stage] = each.works(node, client, f"{each.name}-{left_by}")
        for each in cases if stage in stages[:3] else []:
            each.leave(node, f"{each.name}-{stage}")
        check(client.end() == 0 and node.end() == 0, f"a process of the {stage} has failed")


def check_row(change, cells, verdicts):
    update, rollback, documented = cells
    check(change in ROWS, "the row has no case")
    for case in ROWS[change]:
        results = case.results
        summary = f"{case.name}: {results}, and the lock has {[verdicts[t] for t in case.types]}"
        check(all(f"`{verdicts[each]}`" == documented for each in case.types), summary)
        check(results["restart"], summary)
        check(results["update"] == (update != "no") == (documented != "`broken`"), summary)
        if isinstance(case, OnlyHandled):
            check(all(results.values()), summary)
        elif results["update"]:
            is_approved = documented in ("`same`", "`compatible`")
            check(results["rollback"] == (rollback == "yes") == is_approved, summary)
            check(results["return"], summary)


def main(folder):
    os.environ["XDG_RUNTIME_DIR"] = str(folder)
    table, verdicts, host = documented_rows(), verdicts_of_lock(folder), next(hosts)
    check(ROWS.keys() <= table.keys(), f"the table lacks {ROWS.keys() - table.keys()}")
    for number in range(len(RELEASES)):
        run_stage(folder, host, number, [case for cases in ROWS.values() for case in cases])
    return run_together({change: functools.partial(check_row, change, cells, verdicts)
                         for change, cells in table.items()})


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        sys.exit(main(pathlib.Path(temporary)))
