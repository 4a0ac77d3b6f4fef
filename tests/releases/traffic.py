"""The load of members and clients in a rolling update, in which no request may fail."""

import itertools

import features
import hosted
from processes import Failure, check

SENDERS = 6  # of deliveries, enough for each node to own some


class Traffic:
    """Each round uses idempotency keys, an erasure and the outbox. Members also write all data."""

    def __init__(self):
        self.sent = []  # the notes that an outbox has accepted
        self.numbers = itertools.count()

    def write(self, node, note):
        """One round. Returns whether it has succeeded, and otherwise notes the failure."""
        try:
            features.expect(node, f"send sender-{next(self.numbers) % SENDERS} {note}")
            self.sent.append(note)
            self.erase(node, f"cached/{note}")
            if node.is_client:
                reply = node.cluster.payments.write(node, note)
                check(reply and all(each.isdigit() for each in reply), f"a payment got {reply}")
            return node.is_client or node.write(note)
        except Failure as failure:
            node.cluster.failures.append(f"round {note}: {failure}")
            return False

    def erase(self, node, wallet):
        hosted.expect(node, f"pay before cash {wallet}", "1")
        hosted.expect(node, f"erase {wallet}", "done")
        hosted.expect(node, f"read {wallet}")

    def await_rounds(self, cluster):
        """Waits until each member and each client has begun and finished a further round."""
        for node, rounds in [(each, each.rounds)
                             for each in [*cluster.nodes.values(), *cluster.clients]]:
            cluster.wait_until(f"node {node.name} writes",
                               lambda: node.rounds >= rounds + 2 or cluster.failures)

    def check_deliveries(self, cluster):
        """Each note of an outbox has arrived exactly once. The load must have ended."""
        def received():
            return features.reply(cluster.any_node(), "read log").split()[1:]

        cluster.wait_until("all deliveries arrive", lambda: set(self.sent) <= set(received()))
        check(sorted(received()) == sorted(self.sent), f"the log has the notes {received()}")
        print(f"{cluster.setup}: all {len(self.sent)} deliveries have arrived once", flush=True)
