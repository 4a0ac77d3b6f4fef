#!/usr/bin/env python3
"""Checks the HTTP server of a real node: its syntax, its memory budget and its termination.

usage: server_cli.py GATEWAY_NODE [TEST...]
"""

import collections
import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import re
import resource
import socket
import sys
import tempfile
import unittest

from gateways import JSON, TIMEOUT, Gateway, hosts, settings_of

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from processes import wait_until  # noqa: E402

NODE = sys.argv[1]
MIB = 1 << 20
HOST = "Host: localhost"
OBSERVER_PORT = 9464


def post(message, *lines, version="1.1"):
    first = [f"POST {message} HTTP/{version}", "Content-Type: application/json"]
    return "\r\n".join([*first, *lines, "", ""]).encode()


def statuses_until_close(link):
    with link, link.makefile("rb") as replies:
        return [int(each) for each in re.findall(rb"HTTP/1\.1 (\d+) ", replies.read())]


def wide_rows(count, span):
    """Three bytes of JSON become a struct of ten optional strings."""
    return b'{"span":%d,"rows":[%s]}' % (span, b",".join([b"{}"] * count))


class Case(unittest.TestCase):
    def start(self, *options, more=""):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        os.environ["XDG_RUNTIME_DIR"] = folder
        self.host = next(hosts)
        more = f"[observe]\nhost = '{self.host}'\nport = {OBSERVER_PORT}\n{more}"
        limits = None if "CASTY_SANITIZED" in os.environ else {resource.RLIMIT_DATA: 400 * MIB}
        settings = settings_of(self.host, more=more)
        self.api = self.enterContext(Gateway(NODE, folder, settings, *options, limits=limits))
        self.assert_serves()
        return self.api

    def assert_serves(self):
        self.assertEqual(self.api.call("/accounts/a/GetId"), (200, "a"))

    def probe(self, request=b"GET /ready HTTP/1.0\r\n\r\n"):
        link = socket.create_connection((self.host, OBSERVER_PORT), TIMEOUT)
        link.sendall(request)
        [status] = statuses_until_close(link)
        return status


class Syntax(Case):
    def test_a_body_with_an_unknown_coding_is_not_applied_and_not_taken_for_a_request(self):
        api = self.start()
        body = post("/accounts/a/GetId", HOST)
        for status, version, *lines in [
            (400, "1.1", "Transfer-Encoding: identity"),
            (400, "1.1", "Transfer-Encoding:"),
            (400, "1.1", "Transfer-Encoding: chunked, gzip"),
            (400, "1.1", "Transfer-Encoding: identity", "Content-Length: 0"),
            (400, "1.1", "Transfer-Encoding: chunked", "Content-Length: 0"),
            (400, "1.0", "Transfer-Encoding: chunked"),
            (501, "1.1", "Transfer-Encoding: gzip, chunked"),
            (501, "1.1", "Transfer-Encoding: gzip", "Transfer-Encoding: chunked"),
            (415, "1.1", "Content-Encoding: gzip", "Content-Length: 2"),
        ]:
            link = api.raw(post("/accounts/a/GetId", HOST, *lines, version=version) + body)
            self.assertEqual(statuses_until_close(link), [status], lines)
        mistaken = {**JSON, "Content-Encoding": "UTF-8"}
        self.assertEqual(api.call("/accounts/a/GetId", {}, headers=mistaken), (200, "a"))

    def test_a_request_needs_one_allowed_host(self):
        api = self.start("allow=shop.example")
        for status, *lines in [
            (400,), (400, HOST, HOST), (400, "Host: localhost:1/a"), (403, "Host: other.example"),
            (200, "Host: Shop.Example:443"),
        ]:  # fmt: skip
            link = api.raw(post("/accounts/a/GetId", "Connection: close", *lines))
            self.assertEqual(statuses_until_close(link), [status], lines)

    def test_empty_lines_before_a_request_are_ignored(self):
        first = post("/accounts/a/GetId", HOST, "Content-Length: 2") + b"{}"
        last = post("/accounts/a/GetId", HOST, version="1.0")
        link = self.start().raw(b"\r\n" + first + b"\r\n\r\n" + last)
        self.assertEqual(statuses_until_close(link), [200, 200])

    def test_the_observer_has_its_own_rules_and_connections(self):
        api = self.start("connections=2")
        for _ in range(2):
            self.enterContext(api.raw(b"POST"))
        self.assertEqual(self.probe(b"\r\nGET /alive HTTP/1.1\r\n\r\n"), 200)
        self.assertEqual(self.probe(b"GET /alive HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"), 400)
        self.assertEqual(self.probe(b"POST /alive HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}"), 405)


class Memory(Case):
    def test_a_command_whose_reply_does_not_fit_is_not_offered_a_retry(self):
        api = self.start()
        upload = post("/accounts/a/Note", HOST, f"Content-Length: {MIB}", "Expect: 100-continue")
        for _ in range(64):
            self.assertIn(b" 100 ", self.enterContext(api.raw(upload)).recv(100))
        status, problem = api.call("/accounts/a/Repeat", {"count": 20_000})
        self.assertEqual((status, problem["may_be_applied"]), (504, True))
        self.assertNotIn("Retry-After", api.headers)

    def test_64_bodies_that_grow_in_memory_are_served_or_refused(self):
        api = self.start()
        for rows, expected in [(5_000, {200, 503}), (60_000, {200, 503}), (349_000, {413, 503})]:
            body = wide_rows(rows, 500)
            with concurrent.futures.ThreadPoolExecutor(64) as pool:
                replies = pool.map(api.call, [f"/waiters/{n}/Wait" for n in range(64)], [body] * 64)
                statuses = collections.Counter(status for status, _ in replies)
            self.assertLessEqual(set(statuses), expected, statuses)
            self.assertIn(min(expected), statuses)
            self.assert_serves()

    def test_a_message_counts_until_its_ask_ends_although_its_caller_has_left(self):
        api = self.start("connections=1")
        body = wide_rows(60_000, 60_000)
        request = post("/waiters/a/Wait", HOST, f"Content-Length: {len(body)}") + body

        def is_given_up():
            with contextlib.suppress(OSError), api.raw(request) as link:
                link.shutdown(socket.SHUT_WR)
                return link.recv(100) == b""

        wait_until("the connection is given up", is_given_up)
        status, problem = api.call("/waiters/b/Wait", wide_rows(60_000, 0))
        self.assertEqual(status, 503)
        self.assertIn("64 MiB", problem["detail"])

        def is_served():
            with contextlib.suppress(OSError):
                return api.call("/waiters/b/Wait", wide_rows(60_000, 0))[0] == 200

        wait_until("the memory is released", is_served)


class Termination(Case):
    def terminate(self, drain_seconds, is_probed):
        self.start(more=f"[system]\ndrain_timeout_seconds = {drain_seconds}")
        if is_probed:
            wait_until("it is ready", lambda: self.probe() == 200)
        self.assert_serves()
        self.api.process.terminate()

    def is_closed(self):
        try:
            self.assert_serves()
        except (OSError, http.client.HTTPException):
            return True
        return False

    def test_a_load_balancer_is_served_until_it_stops_sending(self):
        self.terminate(600, is_probed=True)
        wait_until("it lingers", lambda: self.is_closed() or self.api.headers["Connection"])
        for _ in range(20):
            self.assertEqual(self.probe(), 503)
            self.assertEqual(self.api.call("/waiters/a/Wait", {"span": 100}), (200, True))
        self.assertEqual(self.api.process.wait(TIMEOUT), 0)

    def test_endless_requests_do_not_use_up_the_drain_timeout(self):
        self.terminate(5, is_probed=True)
        wait_until("the port closes", self.is_closed)
        self.assertEqual(self.api.process.wait(TIMEOUT), 0)
        self.assertNotIn("within the drain timeout", self.api.log.read_text())

    def test_without_health_checks_the_port_closes_despite_requests(self):
        self.terminate(600, is_probed=False)
        wait_until("the port closes", self.is_closed)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
