#!/usr/bin/env python3
"""Checks that a gateway accepts exactly the bodies that its OpenAPI text allows.

usage: json_agreement.py PROGRAM CLASS [SEED [ROUNDS]]

The class Usual needs the program gateway_node, and the class Unusual needs json_schema_node.
Each round changes a valid body at random. The same seed repeats a failure.
"""

import collections
import contextlib
import copy
import os
import pathlib
import random
import re
import sys
import tempfile
import unittest
from decimal import Decimal

from gateways import JSON, ORDER, TIME, Gateway, hosts, settings_of, without_references
from json_oracle import dump, is_time, parse, pointers_of, seconds_of, validator_of

PROGRAM, CLASS = sys.argv[1:3]
SEED = int(sys.argv[3]) if len(sys.argv) > 3 else 1
ROUNDS = int(sys.argv[4]) if len(sys.argv) > 4 else 1000
BID = {"price": 1, "floor": 1, "fee": 1, "lots": [{"count": 2, "limit": 3}], "tip": 1, "rank": 1}
VALUES = {
    "count": 1, "amount": -1, "currency": 840, "rights": 3, "size": "small", "wide": 2**63 - 1,
    "toggle": "on", "kind": "tall", "color": "green", "instant": TIME, "second": TIME,
    "unix_time": TIME, "day": TIME, "span": 1, "month": {"year_month": [2027, 1]},
    "weekday": {"weekday": 1}, "answers": [True, None], "scores": [1, 1], "files": {"a": "QQ=="},
    "queues": [[1], []], "contacts": [{"name": "a"}],
}  # fmt: skip
UNITS = {"time": 1e-6, "instant": 1e-9, "second": 1, "unix_time": 1, "day": 86_400}
# These fields are rounded or sorted, and std::chrono turns the weekday 7 into 0.
INEXACT = {"single", "real", "span", "numbers", "scores", "lines", "votes", "weekday"}
OTHERS = [
    None, None, True, False, [], {}, [None], [[]], "", "a", "ä", "\0", "😀", "ääääa", "NaN", "nan",
    "-Infinity", "QQ==", "QR==", "QUI=", "QQ", "-_8=", "normal", "rocket", "cad", "usd", "read",
    "near", "off", "red", "2027-01-31", "2027-02-29", "20270131", "-0", "1.", "+1", " 1", "PT1M",
    {"nothing": {}}, {"nothing": {"a": 1}}, {"text": "a"}, {"Speed": 300}, {"Speed": 1},
    *map(Decimal, ["-0.0", "0e99", "1e-400", "3.4028235e38", "3.41e38", "1e308", "-1e309"]),
]  # fmt: skip
# The limits of the integer types.
LIMITS = [sign * 2**bits for sign in (1, -1) for bits in (7, 8, 15, 16, 31, 32, 53, 63, 64)]
# An ordinary day, and the first and the last day of std::chrono::year, in each unit of time.
COUNTS = [days * unit for days in (20_849, -12_687_428, 11_248_737)
          for unit in (1, 86_400, 86_400 * 10**6, 86_400 * 10**9)]
# For each part of a time: valid spellings, and invalid ones.
TIME_PARTS = [
    (["2027-01-31", "1969-12-31", "2024-02-29", "0001-01-01", "9999-12-30"], ["2100-02-29", "27"]),
    (["T", "t"], [" ", ""]),
    (["00:00:00", "12:34:56", "23:59:60", "00:59:60"], ["12:00", "24:00:00", "12:60:00"]),
    (["", ".5", ".123", ".1234567", ".999999999999"], [".", ",5"]),
    (["Z", "z", "+01:00", "-00:00", "-23:59"], ["", "+0100", "+24:00", "Z[UTC]"]),
]


def number_near(rng, limits):
    distance = rng.choice([1, 1, 10 ** rng.randrange(19)])
    number = rng.choice(limits) + rng.randint(-distance, distance)
    spellings = ["{}", "{}", "{}.0", "{}.5", "{}0e-1", "{}e1", "{}.5e2", "{:04}"]
    text = rng.choice(spellings).format(number)
    return rng.choice([number, text, Decimal(text), Decimal(text).normalize()])


def replacement(rng, old):
    if is_time(old) and rng.random() < 0.5:
        return "".join(rng.choice(each[rng.random() < 0.1]) for each in TIME_PARTS)
    if rng.random() < (0.7 if type(old) is int or is_time(old) else 0.3):
        return number_near(rng, COUNTS if is_time(old) else rng.choice([LIMITS, range(12)]))
    return copy.deepcopy(rng.choice(OTHERS))


def places_in(value):
    if isinstance(value, (dict, list)):
        for key in value if isinstance(value, dict) else range(len(value)):
            yield value, key
            yield from places_in(value[key])


def mutated(rng, valid):
    body = copy.deepcopy(valid)
    for _ in range(rng.choice([1, 1, 1, 2])):
        if places := list(places_in(body)):
            parent, key = rng.choice(places)
            action = rng.random()
            if action < 0.8:
                parent[key] = replacement(rng, parent[key])
            elif action < 0.9:
                del parent[key]
            elif isinstance(parent, list):
                parent.append(copy.deepcopy(parent[key]))
            else:
                parent[rng.choice(["USD", "a/b~", "reply_to", ""])] = copy.deepcopy(parent[key])
    return body


class Case(unittest.TestCase):
    def start(self, *options):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        os.environ["XDG_RUNTIME_DIR"] = folder
        self.api = self.enterContext(Gateway(PROGRAM, folder, settings_of(next(hosts)), *options))
        self.link = self.enterContext(contextlib.closing(self.api.link()))
        self.paths = without_references(self.call("/openapi.json", method="GET")[1])["paths"]

    def call(self, path, body=None, method="POST"):
        self.link.request(method, path.format(id="a"), body, JSON)
        reply = self.link.getresponse()
        return reply.status, parse(reply.read())

    def compare(self, path, samples, rounds, echoed=None):
        """If the reply repeats a field of the request, `echoed` names it, and samples fill it."""
        operation = self.paths[path]["post"]
        requests = validator_of(operation["requestBody"])
        replies = validator_of(operation["responses"]["200"])
        rng = random.Random(SEED)
        statuses = collections.Counter()
        for value in samples + [mutated(rng, rng.choice(samples)) for _ in range(rounds)]:
            body = {echoed: value} if echoed else value
            wrong = set(pointers_of(requests.iter_errors(body)))
            status, reply = self.call(path, dump(body).encode())
            statuses[status] += 1
            story = f"seed {SEED}: {dump(body)} gives {reply}; the validator refuses {wrong}"
            self.assertEqual(status, 400 if wrong else 200, story)
            if wrong:
                # The validator blames the parent for a missing, unknown or repeated member.
                pointer = reply["pointer"]
                self.assertTrue(wrong & {pointer, pointer.rpartition("/")[0]}, story)
            else:
                self.assertTrue(replies.is_valid(reply), story)
                if echoed:
                    self.assert_preserved(value, reply, story)
        self.assertGreater(min(statuses[200], statuses[400]), rounds // 20, statuses)

    def assert_preserved(self, sent, received, story):
        for name, value in sent.items() if isinstance(sent, dict) else enumerate(sent):
            if name in INEXACT:
                continue
            if isinstance(value, (dict, list)):
                self.assert_preserved(value, received[name], story)
            elif name in UNITS and is_time(value):
                lost = seconds_of(value) - seconds_of(received[name])
                self.assertTrue(0 <= lost < UNITS[name], story)
            elif re.fullmatch(r"-?\d+", str(received[name])):
                self.assertEqual(Decimal(value), Decimal(received[name]), story)


class Usual(Case):
    def test_each_form(self):
        self.start("books")
        self.compare("/accounts/{id}/Quote", [ORDER], ROUNDS, "order")
        self.compare("/books/{id}/Place", [{"sequence": 7, "symbol": "ACME"}], ROUNDS // 5)
        self.compare("/books/{id}/Bid", [BID], ROUNDS // 5)

    def test_defaults_and_integers_as_text(self):
        self.start("books", "defaults", "text")
        self.compare("/accounts/{id}/Quote", [ORDER], ROUNDS // 5, "order")
        self.compare("/books/{id}/Bid", [BID], ROUNDS // 5)


class Unusual(Case):
    def test_enums_times_and_containers(self):
        samples = [{name: value} for name, value in VALUES.items()]
        for options, rounds in [([], 5 * ROUNDS), (["text"], ROUNDS)]:
            self.start(*options)
            self.compare("/mirrors/{id}/Echo", samples, rounds, "values")

    def test_a_number_stands_neither_for_an_ordinary_time_nor_for_a_name(self):
        self.start()
        for name, number in [("second", 1_801_396_800), ("day", 20_849), ("kind", 1)]:
            status, problem = self.api.call("/mirrors/a/Echo", {"values": {name: number}})
            self.assertEqual((status, problem["pointer"]), (400, f"/values/{name}"))
        status, reply = self.api.call("/mirrors/a/Echo", {"values": {"second": 2**63 - 1}})
        self.assertEqual((status, reply["second"]), (200, 2**63 - 1))
        self.assertNotIn("deprecated", dump(self.paths))

    def test_a_standard_type_with_its_own_function_is_not_misread(self):
        self.start()
        body = {"cached": [{"number": 1}, 2], "cents": 3}
        status, problem = self.api.call("/mirrors/a/Store", body)
        self.assertEqual((status, problem["may_be_applied"]), (500, False))

    def peak_mib(self):
        status = pathlib.Path(f"/proc/{self.api.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) // 1024

    def test_the_largest_accepted_request_fits_the_memory_limit(self):
        for name, element in [("contacts", {}), ("queues", [])]:
            self.start()

            def send(count):
                return self.api.call("/mirrors/a/Drop", {"values": {name: [element] * count}})

            self.assertEqual(send(1), (200, True))
            before = self.peak_mib()
            status, problem = send(250_000)
            self.assertEqual(status, 413)
            self.assertEqual(send(int(problem["pointer"].rpartition("/")[2])), (200, True))
            if "CASTY_SANITIZED" not in os.environ:
                self.assertLess(self.peak_mib() - before, 64, name)


unittest.main(argv=[sys.argv[0], CLASS])
