#!/usr/bin/env python3
"""Python, Node and Java send their usual spellings of times, numbers and missing values.

usage: real_clients.py ECHO_NODE [unittest arguments]

Each value must reach the entity as the caller has meant it, or get an error that names the cause.
A program in clients/ prints one line for each request: its name, the status and the body.
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

from gateways import Gateway, hosts, settings_of

NODE = sys.argv.pop(1)
CLIENTS = pathlib.Path(__file__).resolve().parent / "clients"
JACKSON = ":".join(f"/usr/share/java/jackson-{each}.jar"
                   for each in ("annotations", "core", "databind"))


def arrives(**fields):
    return 200, fields, ""


def refused(field, cause):
    return 400, {"pointer": f"/{field}", "may_be_applied": False}, cause


TIME = arrives(time="2027-01-31T12:00:00Z")
INSTANT = arrives(instant="2027-01-31T12:00:00.123Z")
TEXT = arrives(text="a+b & ü/📦")
WRONG_TYPE = 415, {}, "application/json"

PYTHON = {
    "isoformat": INSTANT,
    "isoformat for seconds": TIME,
    "naive datetime": refused("time", "the time zone is missing"),
    "str of a datetime": refused("time", "a T must separate"),
    "strftime": refused("time", "an offset such as +01:00"),
    "timestamp": refused("time", "a number cannot stand for a time"),
    "whole timestamp": refused("time", "a number cannot stand for a time"),
    "whole timestamp for nanoseconds": refused("instant", "RFC 3339"),
    "date": arrives(date="2027-01-31"),
    "total_seconds": arrives(span=3600),
    "str of a timedelta": refused("span", "in units of 1 s"),
    "large int": arrives(count=2**63 - 1),
    "too large int": refused("count", f"to {2**63 - 1}"),
    "large float": refused("count", "probably been rounded"),
    "Decimal": refused("ratio", "expected a number"),
    "nan": refused("ratio", "NaN"),
    "None": arrives(limit=None),
    "None for a number": refused("count", "null"),
    "b64encode": arrives(bytes="+/8="),
    "urlsafe_b64encode": refused("bytes", "not base64url"),
    "json": TEXT,
    "form": WRONG_TYPE,
    "params of a POST": refused("limit", "body"),
    "text in a query": TEXT,
    "isoformat in a query": TIME,
    "datetime in a query": refused("time", "a T must separate"),
    "None in a query": arrives(limit=10),
    "True in a query": refused("flag", "true or false"),
    "list in a query": refused("tags", "the body of a POST"),
}
JAVASCRIPT = {
    "Date": INSTANT,
    "Date for seconds": TIME,
    "Date for a date": refused("date", "without a time of day"),
    "invalid Date": refused("time", "null"),
    "getTime for seconds": refused("time", "RFC 3339"),
    "getTime for nanoseconds": refused("instant", "RFC 3339"),
    "BigInt": arrives(count=2**63 - 1),
    "inexact product": refused("count", "a whole number"),
    "small number": arrives(ratio=1e-7),
    "NaN": refused("ratio", "null"),
    "undefined": arrives(limit=10),
    "undefined for a required field": refused("text", "missing"),
    "null": arrives(limit=None),
    "Buffer": refused("bytes", "base64"),
    "text": TEXT,
    "half of an emoji": refused("text", "surrogates"),
    "no content type": WRONG_TYPE,
    "text in a query": TEXT,
    "toISOString in a query": TIME,
    "Date in a query": refused("time", "RFC 3339"),
    "true in a query": arrives(flag=True),
    "undefined in a query": refused("limit", "a whole number"),
    "unencoded offset": refused("time", "%2B"),
}
JAVA = {
    "Instant": INSTANT,
    "OffsetDateTime": TIME,
    "OffsetDateTime at a full minute": refused("time", "the seconds are missing"),
    "ZonedDateTime": refused("time", "the name of a time zone"),
    "LocalDateTime": refused("time", "the time zone is missing"),
    "LocalDate": arrives(date="2027-01-31"),
    "Date": refused("time", "RFC 3339"),
    "StdDateFormat": TIME,
    "Duration": refused("span", "in units of 1 s"),
    "long": arrives(count=2**63 - 1),
    "double": arrives(count=10**7),
    "BigDecimal": arrives(count=1000),
    "NaN": arrives(ratio="NaN"),
    "null": arrives(limit=None),
    "null for a list": arrives(tags=[]),
    "null for a string": refused("text", "null"),
    "bytes": arrives(bytes="+/8="),
    "OffsetDateTime in a query": TIME,
    "double in a query": arrives(count=10**7),
    "chunks after 100 Continue": TEXT,
}


class RealClients(unittest.TestCase):
    def check(self, expected, *command):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        api = self.enterContext(Gateway(NODE, folder, settings_of(next(hosts))))
        self.assertTrue(api.port, api.log.read_text())

        output = subprocess.check_output([*command, f"http://127.0.0.1:{api.port}/mirrors/a/Echo"],
                                         encoding="utf-8", timeout=180)

        responses = [line.split("\t") for line in output.splitlines()]
        self.assertCountEqual([name for name, _, _ in responses], expected)
        for name, status, text in responses:
            with self.subTest(name):
                wanted_status, fields, cause = expected[name]
                body = json.loads(text)
                self.assertEqual(int(status), wanted_status, text)
                self.assertEqual({field: body[field] for field in fields}, fields)
                self.assertIn(cause, body.get("detail", ""))

    def test_python_is_understood_or_gets_the_cause(self):
        self.check(PYTHON, sys.executable, "-X", "utf8", CLIENTS / "with_requests.py")

    def test_node_is_understood_or_gets_the_cause(self):
        self.check(JAVASCRIPT, "node", CLIENTS / "with_fetch.mjs")

    def test_java_is_understood_or_gets_the_cause(self):
        self.check(JAVA, "java", "-cp", JACKSON, CLIENTS / "WithHttpClient.java")


if __name__ == "__main__":
    unittest.main()
