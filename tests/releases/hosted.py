"""Uses hosted entities under one release, and checks them under another one.

hosted_commands.hpp has the commands, and wallet.hpp explains the means of payment.
"""

import collections
import itertools
import sys

from release_build import HERE

sys.path.append(str(HERE.parent / "support"))
from processes import TIMEOUT, check, wait_until  # noqa: E402

CACHED = [f"cached/{each}" for each in range(3)]
WALLETS = CACHED + [f"compacted/{each}" for each in range(3)]
# A slow machine causes these errors. With its key, a request can be sent again.
TRANSIENT = {"overloaded", "unavailable"}
REPEATED_MAX = 50  # requests of the load in each check, so that the load cannot outrun it
CALL_PAUSE_MAX = 300  # seconds between two attempts of an old call


def ask(node, line):
    """The words of the first reply without a transient error, or None if the process has ended."""
    def attempt():
        reply = node.ask(f"hosted {line}")
        if TRANSIENT.isdisjoint(reply or []):
            return [reply]
        node.note_failure(line, reply)
        return None

    return wait_until(f"node {node.name} serves '{line}'", attempt)[0]


def expect(node, line, *expected):
    found = ask(node, line)
    check(found == list(expected), f"node {node.name} has replied {found} to '{line}'")


def read(node, wallet):
    """The rows of a wallet by their kind, each as a list of its fields."""
    rows = {"paid": [], "settled": [], "by": []}
    words = ask(node, f"read {wallet}")
    check(words is not None, f"node {node.name} has ended")
    for kind, *fields in (each.split(",") for each in words):
        check(kind in rows, f"reading {wallet} has failed with {kind}")
        rows[kind].append(fields)
    return rows


class Payments:
    """All requests to the wallets, and their replies. history.json has the fields."""

    def __init__(self, means=(), replies=(), erased=()):
        self.means = dict(means)  # by note, which is also the idempotency key
        self.replies = dict(replies)  # by note: each distinct reply, with a word for each wallet
        self.erased = list(erased)

    def pay(self, node, note, means="card"):
        """Sends a new request, or a duplicate, to all wallets. Returns the reply."""
        replies = self.replies.setdefault(note, [])
        means = self.means.setdefault(note, means)
        reply = ask(node, f"pay {note} {means} {' '.join(WALLETS)}")
        if reply is not None and reply not in replies:
            replies.append(reply)
        return reply

    def write(self, node, note):
        """One round of the load. It repeats the newest request, which is mostly another node's."""
        for newest in list(self.means)[-1:]:
            self.pay(node, newest)
        return self.pay(node, note)

    def plant(self, cluster, *further_means):
        """Leaves keys, open calls, snapshots and an erased wallet. All nodes have one release."""
        node = cluster.any_node()
        number = len(self.erased)
        for means in ("held", *further_means):
            self.pay(node, f"{means}-{number}", means)
        self.plant_without_calls(cluster)
        self.pay(node, f"limited-{number}", "limited")  # behind the snapshots
        for wallet in WALLETS:
            calls = self.open_calls(node, wallet)
            check({f"held-{number}", f"limited-{number}"} <= calls, f"{wallet} awaits {calls}")

    def plant_without_calls(self, cluster):
        node = cluster.any_node()
        number = len(self.erased)
        self.pay(node, f"forged-{number}", "forged")
        for wallet in WALLETS:
            expect(node, f"pad {wallet}", "done")
        cluster.wait_until("a default snapshot is stored",
                           lambda: cluster.has_stored("casty.cache/"))

        self.erased.append(f"cached/erased-{number}")
        expect(node, f"pay before cash {self.erased[-1]}", "1")
        expect(node, f"erase {self.erased[-1]}", "done")

    def harvest(self, cluster):
        """Checks all requests so far. All nodes have another release than in the last `plant`."""
        node = cluster.any_node()
        notes = list(self.means)  # the load may add further ones
        senders = [*cluster.nodes.values(), *cluster.clients]
        sample = set(notes[::len(notes) // REPEATED_MAX + 1])
        sample |= {each for each in notes if self.means[each] != "card" or not self.replies[each]}
        for note, sender in zip(sorted(sample), itertools.cycle(senders)):
            check(self.pay(sender, note), f"note {note} has no reply")
        for note in notes:
            first, *others = replies = self.replies[note]
            check(all(each == first for each in others), f"note {note} has the replies {replies}")
        for sender in senders:
            self.check_refusals(sender)

        for wallet in WALLETS:
            cluster.wait_until(f"each call of {wallet} has an outcome",
                               lambda: self.open_calls(node, wallet).isdisjoint(notes),
                               timeout=CALL_PAUSE_MAX + TIMEOUT)
            self.check_wallet(node, wallet, notes)
        print(f"{cluster.setup}: all {len(notes)} keys count once in {node.version.name}",
              flush=True)

    def open_calls(self, node, wallet):
        rows = read(node, wallet)
        return {note for note, key in rows["paid"] if key} - {each[0] for each in rows["settled"]}

    def check_refusals(self, node):
        held = f"held-{len(self.erased) - 1}"
        used = held if held in self.means else next(iter(self.means))
        for wallet in WALLETS:
            expect(node, f"pay {used} cash {wallet}", "key_reused")
            expect(node, f"pay never faulty {wallet}", "handler_failed")
        for wallet in self.erased:
            expect(node, f"pay before cash {wallet}", "no_reply")
            expect(node, f"read {wallet}")

    def check_wallet(self, node, wallet, notes):
        """Each payment is at its acknowledged position, and its call has had one outcome."""
        rows = read(node, wallet)
        for kind in ("paid", "settled"):
            counts = collections.Counter(each[0] for each in rows[kind])
            wrong = [note for note, count in counts.items() if count > 1 or note not in self.means]
            check(not wrong, f"{wallet} has {kind} the notes {wrong} twice, or without a request")
        paid = {note: (str(at + 1), key) for at, (note, key) in enumerate(rows["paid"])}
        settled = {note: outcome for note, *outcome in rows["settled"]}
        for note in notes:
            reply = self.replies[note][0][WALLETS.index(wallet)]
            if self.means[note] == "forged":
                check(reply.startswith("rejected,") and note not in paid, f"{note} got {reply}")
                continue
            position, key = paid.get(note, (None, None))
            check(reply == position, f"{wallet} has {note} at {position}; the reply was {reply}")
            attempt_key, performer = settled[note]
            check(attempt_key == key, f"the call of {note} in {wallet} has changed its key")
            check((performer == "unanswered") == (self.means[note] == "expiring"),
                  f"the call of {note} in {wallet} has the outcome {performer}")
        check(wallet not in CACHED or rows["by"] == [[node.version.name]],
              f"{wallet} has used a default snapshot of another build: {rows['by']}")
