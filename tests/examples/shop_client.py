#!/usr/bin/env python3
"""Uses the shop through its command-line client.

usage: shop_client.py SHOP SHOP_CLIENT
"""

import http.client
import subprocess
import sys
import unittest

SHOP, CLIENT = sys.argv[1:3]


class ShopClient(unittest.TestCase):
    def start(self, *command):
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def setUp(self):
        shop = self.start(SHOP, "127.0.0.1", "0")
        self.address, self.url = (shop.stdout.readline().strip() for _ in range(2))

    def client(self, *words, status=0):
        command = [CLIENT, self.address, *words]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr if status else done.stdout

    def test_a_client_follows_an_order_that_another_one_pays(self):
        self.assertEqual(self.client("top-up", "alice", "5000", "receipt-1"), "balance: 5000\n")
        follower = self.start(CLIENT, self.address, "place", "book", "alice", "2000", "3600")
        self.assertEqual(follower.stdout.readline(), "book: open\n")

        self.assertIn("book: paid\n", self.client("pay", "book", "alice"))

        self.assertIn(follower.stdout.read(), ["book: paying\nbook: paid\n", "book: paid\n"])
        self.assertEqual(follower.wait(), 0)
        self.assertEqual(self.client("follow", "book"), "book: paid\n")

    def test_without_a_proxy_the_gateway_has_only_the_routes_without_a_customer(self):
        def post(route, body):
            link = http.client.HTTPConnection(self.url.removeprefix("http://"), timeout=60)
            self.addCleanup(link.close)
            link.request("POST", route, body,
                         {"Content-Type": "application/json", "Idempotency-Key": route})
            reply = link.getresponse()
            return reply.status, reply.read().decode()

        self.assertEqual(post("/wallets/alice/TopUp", '{"cents": 900}'), (200, "900"))
        self.assertEqual(post("/orders/mug/GetStatus", ""), (200, '"none"'))
        self.assertEqual(post("/orders/mug/Place", '{"price": 900, "valid_for": 60}')[0], 404)
        self.assertEqual(post("/orders/mug/Settle", '{"is_paid": true}')[0], 404)

    def test_a_receipt_counts_once(self):
        for receipt, balance in [("a", 10), ("a", 10), ("b", 20)]:
            self.assertEqual(self.client("top-up", "7", "10", receipt), f"balance: {balance}\n")
        self.assertIn("key_reused", self.client("top-up", "7", "11", "a", status=1))

    def test_a_card_pays_although_the_first_attempt_fails(self):
        follower = self.start(CLIENT, self.address, "place", "lamp", "alice", "3000", "3600")
        self.assertEqual(follower.stdout.readline(), "lamp: open\n")

        self.assertIn("belongs to another", self.client("pay", "lamp", "bob", status=1))
        output = self.client("pay-by-card", "lamp", "alice", "4242")

        self.assertEqual(output, "lamp: paying\nlamp: paid\n")

    def test_mistakes_are_named(self):
        self.assertIn("usage:", self.client("pay", status=1))
        self.assertIn("'-5' is not a whole number", self.client("top-up", "a", "-5", "r", status=1))
        self.assertIn("ticket: expired\n", self.client("place", "ticket", "a", "1", "0"))
        self.assertIn("is not open", self.client("pay", "ticket", "a", status=1))
        self.assertIn("exists already", self.client("place", "ticket", "a", "1", "0", status=1))


unittest.main(argv=sys.argv[:1])
