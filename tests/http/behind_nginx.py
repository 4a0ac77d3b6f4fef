#!/usr/bin/env python3
"""Checks what docs/http.md promises about its nginx configuration.

usage: behind_nginx.py SHOP [unittest arguments]
"""

import contextlib
import http.client
import http.server
import json
import re
import sys
import threading
import time
import unittest
import urllib.parse

from proxied_shop import GATEWAY_PORTS, MARKUP, OTHER_USER, ROOT, USER, ProxiedShop, Proxy, login_of
from processes import TIMEOUT, wait_until

SHOP = sys.argv.pop(1)
ORDER = {"price": 2000, "valid_for": 3600}
CARD = {"means": "card", "card": "4242"}
# Each one claims to be the first user. Names that differ in their case become separate lines.
CLAIMS = [{"X-User": USER}, {"X-User": USER, "x-user": USER}, {"X-User": f"{USER}, {OTHER_USER}"},
          {"X-User": ""}, {"X_User": USER}, {"X-User": USER, "Connection": "X-User"}]


def events_of(shop, order, headers=None):
    """Yields the name and the value of each event, until the stream ends."""
    stream = shop.open("GET", f"/api/orders/{order}/GetDetails",
                       headers={"Accept": "text/event-stream", **(headers or {})})
    assert stream.status == 200, stream.read()
    deadline = time.monotonic() + TIMEOUT
    name = "message"
    with contextlib.suppress(http.client.IncompleteRead):
        # A carriage return also ends a line of an event stream.
        for line in (part for each in stream for part in each.splitlines()):
            assert time.monotonic() < deadline, "the stream has only heartbeats"
            field, _, value = line.decode().partition(": ")
            if field == "event":
                name = value
            elif field == "data":
                yield name, json.loads(value)
                name = "message"


class Recorder(http.server.BaseHTTPRequestHandler):
    """A gateway that records each request. For the order `lost`, it closes without a response."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.path, self.headers))
        order = self.path.split("/")[2]
        if order == "lost":
            self.close_connection = True
            return
        self.send_response_only(int(order) if order.isdigit() else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_POST = do_GET


class Forwarding(unittest.TestCase):
    def setUp(self):
        self.proxy = self.enterContext(Proxy())
        self.requests = []
        for port in GATEWAY_PORTS:
            server = http.server.ThreadingHTTPServer((self.proxy.host, port), Recorder)
            server.requests = self.requests
            self.enterContext(server)
            threading.Thread(target=server.serve_forever, args=(0.02,)).start()
            self.addCleanup(server.shutdown)

    def test_a_post_that_was_sent_is_not_retried_on_a_new_or_an_idle_connection(self):
        for idle_connections in (0, 3):
            for _ in range(idle_connections):
                self.proxy.get("/api/orders/a/GetStatus")
            self.requests.clear()

            status, problem = self.proxy.post("/api/orders/lost/Pay", CARD)

            self.assertEqual((status, problem["may_be_applied"]), (502, True))
            self.assertEqual(len(self.requests), 1)

    def test_a_get_is_retried_once(self):
        self.assertEqual(self.proxy.get("/api/orders/lost/GetStatus")[0], 502)
        self.assertEqual(len(self.requests), 2)

    def test_an_error_of_a_gateway_reaches_the_caller_and_disables_no_gateway(self):
        statuses = 4 * [500, 503, 504]
        for status in statuses:
            self.assertEqual(self.proxy.get(f"/api/orders/{status}/GetStatus")[0], status)
        self.assertEqual(len(self.requests), len(statuses))

    def test_the_gateway_gets_the_token_but_no_password_or_cookie(self):
        self.proxy.get("/api/orders/a/GetStatus", {"Cookie": "session=1"})

        [(_, headers)] = self.requests
        self.assertEqual(headers.get_all("Authorization"), [f"Bearer {self.proxy.token}"])
        self.assertNotIn("Cookie", headers)
        self.assertEqual((self.proxy.folder / "token.conf").stat().st_mode & 0o077, 0)

    def test_the_gateway_gets_the_name_of_the_login_and_no_other(self):
        for claim in CLAIMS:
            self.proxy.get("/api/orders/a/GetDetails", {**login_of(OTHER_USER), **claim})

            self.assertEqual(self.requests.pop()[1].get_all("X-User"), [OTHER_USER], claim)

    def test_ids_and_queries_arrive_unchanged(self):
        for order in ("a/b", "a//b", "a/../b", "50% off?#", "Grüße+ "):
            route = f"/orders/{urllib.parse.quote(order, safe='')}/GetStatus?at=1%2B2+3"
            self.proxy.get("/api" + route)
            self.assertEqual(self.requests.pop()[0], route)

    def test_nothing_is_forwarded_without_a_login_or_for_an_unlisted_route(self):
        self.assertEqual(self.proxy.post("/api/orders/a/Pay", CARD, {"Authorization": ""})[0], 401)
        for route in ("wallets/a/TopUp", "openapi.json", "orders/a/Settle", "orders/a/Pay/Settle",
                      "orders/a/Settle?/Pay", "wallets/../orders/a/Pay"):
            self.assertEqual(self.proxy.post(f"/api/{route}", {})[0], 404, route)
        self.assertEqual(self.requests, [])


class Requests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(ProxiedShop(SHOP))

    def test_rejections_have_the_statuses_that_the_shop_has_chosen(self):
        replies = [self.shop.get("/api/orders/none/GetDetails"),
                   self.shop.post("/api/orders/none/Place", {**ORDER, "price": 0}),
                   self.shop.post("/api/orders/none/Pay", CARD)]
        self.assertEqual([(status, problem["reason"]) for status, problem in replies],
                         [(404, "not_found"), (422, "bad_price"), (409, "not_open")])

    def test_each_gateway_honors_a_key_and_an_etag(self):
        order = "/api/orders/2027%2F17"
        for _ in GATEWAY_PORTS:
            self.assertEqual(self.shop.post(f"{order}/Place", ORDER, {"Idempotency-Key": "a"}),
                             (204, None))
        self.assertEqual(self.shop.get(f"{order}/GetStatus"), (200, "open"))
        condition = {"If-None-Match": self.shop.headers["ETag"]}
        for _ in GATEWAY_PORTS:
            self.assertEqual(self.shop.get(f"{order}/GetStatus", condition)[0], 304)
        self.shop.post(f"{order}/Pay", CARD)
        self.assertEqual(self.shop.get(f"{order}/GetStatus", condition)[0], 200)

    def test_a_stream_is_not_buffered_and_keeps_the_text_of_a_user(self):
        note = MARKUP + "\rdata: 1\r\n\0\u2028\U0001f4e6"
        events = events_of(self.shop, "book")
        self.assertEqual(next(events)[0], "rejected")

        self.shop.post("/api/orders/book/Place", {**ORDER, "note": note})

        self.assertEqual(next(events), ("message", {"status": "open", "price": 2000, "note": note}))

    def test_a_quiet_stream_outlasts_the_read_timeout(self):
        stream = self.shop.open("GET", "/api/orders/quiet/GetStatus",
                                headers={"Accept": "text/event-stream"})
        heartbeats = (line for line in stream if line.startswith(b":"))
        for _ in range(3):
            self.assertIsNotNone(next(heartbeats, None))

    def test_a_gateway_refuses_a_caller_without_the_token(self):
        self.assertEqual(self.shop.direct(GATEWAY_PORTS[0], "/orders/a/GetStatus")[0], 401)

    def test_a_gateway_has_the_metrics_of_the_alert_rules(self):
        self.shop.direct(GATEWAY_PORTS[0], "/")
        rules = (ROOT / "tools/monitoring/alerts.yml").read_text()
        for name in re.findall(r"casty_http\w+", rules):
            self.assertIn(name + '{status="', self.shop.metrics(0))


class Users(unittest.TestCase):
    """The first user has placed an order, and the other one tries to use it."""

    @classmethod
    def setUpClass(cls):
        cls.shop = cls.enterClassContext(ProxiedShop(SHOP))
        cls.other = login_of(OTHER_USER)

    def setUp(self):
        self.order = f"/api/orders/{self.id()}"
        self.assertEqual(self.shop.post(f"{self.order}/Place", ORDER, {"Idempotency-Key": "a"}),
                         (204, None))

    def tearDown(self):
        self.assertEqual(self.shop.get(f"{self.order}/GetDetails"),
                         (200, {"status": "open", "price": 2000, "note": ""}))

    def assert_problem(self, reply, status, **members):
        self.assertEqual(reply[0], status, reply)
        self.assertEqual({name: reply[1].get(name) for name in members}, members)

    def test_a_user_cannot_act_as_another_one_by_a_body(self):
        for caller in ({"name": USER}, USER):
            reply = self.shop.post(f"{self.order}/Pay", {**CARD, "caller": caller}, self.other)
            self.assert_problem(reply, 400, pointer="/caller")

    def test_a_user_cannot_act_as_another_one_by_a_query(self):
        for value in (USER, urllib.parse.quote(json.dumps({"name": USER}))):
            for reply in (self.shop.post(f"{self.order}/Pay?caller={value}", CARD, self.other),
                          self.shop.get(f"{self.order}/GetDetails?caller={value}", self.other)):
                self.assert_problem(reply, 400, pointer="/caller")

    def test_a_user_cannot_act_as_another_one_by_a_single_or_a_repeated_header(self):
        for claim in [{}, *CLAIMS]:
            headers = {**self.other, **claim}
            for reply in (self.shop.post(f"{self.order}/Pay", CARD, headers),
                          self.shop.get(f"{self.order}/GetDetails", headers)):
                self.assert_problem(reply, 403, reason="forbidden")

    def test_a_user_does_not_get_the_stored_reply_for_the_key_of_another_one(self):
        reply = self.shop.post(f"{self.order}/Place", ORDER, {**self.other, "Idempotency-Key": "a"})
        self.assert_problem(reply, 409, reason="exists")

    def test_a_user_does_not_join_the_stream_of_another_one(self):
        streams = [events_of(self.shop, self.id()) for _ in GATEWAY_PORTS]
        self.assertEqual({next(each)[1]["status"] for each in streams}, {"open"})

        for _ in GATEWAY_PORTS:
            name, problem = next(events_of(self.shop, self.id(), self.other))
            self.assertEqual((name, problem["reason"]), ("rejected", "forbidden"))

    def test_a_user_cannot_pay_from_the_wallet_of_another_one(self):
        order = self.order + "-2"
        token = {"Authorization": f"Bearer {self.shop.token}", "Idempotency-Key": "a"}
        self.shop.direct(GATEWAY_PORTS[0], f"/wallets/{USER}/TopUp", token, {"cents": 5000})
        self.shop.post(f"{order}/Place", ORDER, self.other)

        self.shop.post(f"{order}/Pay", {"means": "wallet", "card": USER}, self.other)

        wait_until("the empty wallet declines",
                   lambda: self.shop.get(f"{order}/GetStatus") == (200, "declined"))
        self.assertEqual(self.shop.direct(GATEWAY_PORTS[0], f"/wallets/{USER}/GetBalance", token),
                         (200, "5000"))


class Failover(unittest.TestCase):
    def test_posts_and_a_reopened_stream_reach_the_remaining_nodes(self):
        shop = self.enterContext(ProxiedShop(SHOP))
        shop.post("/api/orders/book/Place", ORDER)
        events = events_of(shop, "book")
        self.assertEqual(next(events)[1]["status"], "open")
        [node] = wait_until("a node has the stream", shop.streaming_nodes)

        shop.nodes[node].kill()

        self.assertEqual(list(events), [])
        statuses = []

        def is_paid_through_each_gateway():
            statuses.append(shop.post("/api/orders/book/Pay", CARD, {"Idempotency-Key": "a"})[0])
            return statuses.count(204) == 2 * len(GATEWAY_PORTS)

        wait_until("the payment is confirmed", is_paid_through_each_gateway)
        self.assertLessEqual(set(statuses), {204, 503, 504})
        self.assertIn("paid", (value["status"] for _, value in events_of(shop, "book")))


if __name__ == "__main__":
    unittest.main()
