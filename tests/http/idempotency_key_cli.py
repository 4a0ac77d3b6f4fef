"""The header Idempotency-Key at a real gateway.

usage: idempotency_key_cli.py GATEWAY_NODE
"""

import sys
import tempfile
import unittest

from gateways import Gateway, hosts, settings_of


class Keys(unittest.TestCase):
    def start(self, *options, more=""):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        settings = settings_of(next(hosts), more=more)
        self.api = self.enterContext(Gateway(sys.argv[1], folder, settings, *options))

    def deposit(self, key):
        return self.api.call("/accounts/a/Deposit", {"cents": 1}, key)

    def test_a_structured_key_is_the_same_with_parameters(self):
        self.start()
        self.assertEqual(self.deposit('"k')[0], 400)
        for key in ["k", '"k"', '"k";v=1']:
            self.assertEqual(self.deposit(key), (200, 1))

    def test_retry_after_names_the_expiry_of_the_oldest_key(self):
        self.start(more="[actors.accounts.sharding]\nkeys_max = 1")
        self.assertEqual(self.deposit("first"), (200, 1))
        status, problem = self.deposit("second")
        self.assertEqual((status, problem["may_be_applied"]), (503, False))
        [seconds] = self.api.headers.get_all("Retry-After")
        self.assertAlmostEqual(int(seconds), 86_400, delta=120)
        self.assertEqual(self.deposit("first"), (200, 1))


unittest.main(argv=sys.argv[:1])
