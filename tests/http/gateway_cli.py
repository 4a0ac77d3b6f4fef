#!/usr/bin/env python3
"""Calls gateways as a program in another language would, and looks at their entities.

usage: gateway_cli.py CASTY GATEWAY_NODE FOLDER_OF_POSTGRESQL [CLASS]
"""

import collections
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import resource
import sys
import tempfile
import threading
import time
import unittest

from gateways import JSON, Gateway, hosts, settings_of

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from postgres_server import PostgresServer  # noqa: E402
from processes import attempt, run, wait_until  # noqa: E402

CASTY, NODE, POSTGRES = sys.argv[1:4]
MIB = 1 << 20
BID = {"price": 1, "floor": 1, "fee": 1, "lots": [{"count": 2}], "tip": 1, "rank": 1}
ORDER = {
    "flag": True, "letter": "x", "small": -5, "large": 2**64 - 1, "single": 0.5,
    "real": 0.9999999999999999, "text": "Käse\n\x1b\u202e</script>", "bytes": "/wA=",
    "speed": "express", "line": None, "choice": {"Paid": {"amount": 7}}, "flags": [True],
    "numbers": [1, 2], "prices": {"EUR": 1}, "lines": [[1, {"item": "", "count": 1}]], "votes": [],
    "pair": [3, 4], "both": [-(2**63), ""], "span": 60, "time": "2027-01-31T12:00:00.5Z",
    "date": "2024-02-29",
}  # fmt: skip


def head(path, *lines):
    first = [f"POST {path} HTTP/1.1", "Host: localhost", "Content-Type: application/json"]
    return "\r\n".join([*first, *lines, "", ""]).encode()


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["XDG_RUNTIME_DIR"] = str(self.folder)
        self.host = next(hosts)

    def start(self, *options, name="node", settings=None, limits=None):
        settings = settings or settings_of(self.host)
        return self.enterContext(
            Gateway(NODE, self.folder / name, settings, *options, limits=limits)
        )

    def assert_problem(self, reply, status, **members):
        self.assertEqual(reply[0], status, reply)
        self.assertEqual({name: reply[1].get(name) for name in members}, members)


class Requests(Case):
    def test_replies_rejections_and_keys(self):
        api = self.start()
        self.assertEqual(api.call("/accounts/a/Deposit", {"cents": 100}), (200, 100))
        self.assertEqual(api.call("/accounts/a/Quote", {"order": ORDER}), (200, ORDER))
        self.assertEqual(api.call("/accounts/a/Note", {"text": ""}), (204, None))
        for key in ["first", '"first"']:
            self.assertEqual(api.call("/accounts/a/Withdraw", {"cents": 30}, key), (200, 70))
        reply = api.call("/accounts/a/Withdraw", {"cents": 99}, "second")
        self.assert_problem(reply, 409, reason="too_little", may_be_applied=False)
        self.assertEqual(api.headers["Content-Type"], "application/problem+json")
        reply = api.call("/accounts/a/Withdraw", {"cents": 1}, "first")
        self.assert_problem(reply, 422, code="key_reused")
        for key in [None, "", "k" * 256]:
            self.assert_problem(api.call("/accounts/a/Withdraw", {"cents": 1}, key), 400)
        self.assert_problem(api.call("/waiters/a/Wait", {"span": 0}, "key"), 400)

    def test_bad_json_is_named_and_starts_no_entity(self):
        api = self.start()
        for body, pointer in [
            ('{"cents":1.5}', "/cents"), ('{"cents":-1}', "/cents"), ("", "/cents"),
            ('{"cents":1,"reply_to":1}', "/reply_to"), ('{"cents":1,"cents":2}', "/cents"),
            ("[" * 5000, ""), (b'{"\xff":1}', ""), ('{"\\r\\nX: y":1}', "/\r\nX: y"),
        ]:  # fmt: skip
            reply = api.call("/accounts/a/Deposit", body)
            self.assert_problem(reply, 400, pointer=pointer, may_be_applied=False)
        reply = api.call("/accounts/a/Quote", {"order": {**ORDER, "speed": 1}})
        self.assert_problem(reply, 400, pointer="/order/speed")
        self.assertEqual(api.call("/accounts/b/GetId"), (200, "b"))
        self.assertIn("does not run", run(CASTY, "entity", "accounts", "a"))

    def test_only_listed_routes_are_reachable(self):
        api = self.start()
        self.assertEqual(api.call("/accounts/a%2Fb%2541%20%C3%A4/GetId?x"), (200, "a/b%41 ä"))
        self.assertEqual(api.call("/accounts/%FF%0D%0A/GetId"), (200, "\ufffd\r\n"))
        self.assertEqual(api.call("/accounts/a/b/GetId"), (200, "a/b"))
        self.assertEqual(api.call("/accounts/%2Fa%2F/GetId?x=/y"), (200, "/a/"))
        for path in ["/accounts/a/Hidden", "/accounts/GetId", "/", "/other/a/GetId", "*"]:
            self.assert_problem(api.call(path), 404)
        for each in ["", "%", "%g1", "x" * 1025]:
            self.assert_problem(api.call(f"/accounts/{each}/GetId"), 400)
        self.assert_problem(api.call("/accounts/a/GetId", method="GET"), 405)
        self.assertEqual(api.headers["Allow"], "POST")
        for headers in [{}, {"Content-Type": "text/plain"}]:
            self.assert_problem(api.call("/accounts/a/GetId", headers=headers), 415)
        headers = {"Content-Type": "Application/JSON; charset=utf-8"}
        self.assertEqual(api.call("/accounts/a/GetId", headers=headers)[0], 200)
        _, document = api.call("/openapi.json", method="GET")
        self.assertEqual(len(document["paths"]), 7)
        self.assertNotIn("Access-Control-Allow-Origin", api.headers)

    def test_adapted_structs(self):
        api = self.start("books")
        place = {"sequence": 7, "symbol": "ACME"}
        order = {**place, "prices": [[0, 0], [0, 0]], "notes": ["", ""]}
        self.assertEqual(api.call("/books/a/Place", place, "first"), (200, order))
        self.assertEqual(api.call("/books/a/Find", {"sequence": 7, "priority": 1}), (200, order))
        reply = api.call("/books/a/Place", {**place, "symbol": "OTHER"}, "first")
        self.assert_problem(reply, 422, code="key_reused")
        reply = api.call("/books/a/Place", {**place, "symbol": "123456789"})
        self.assert_problem(reply, 400, pointer="/symbol")
        _, document = api.call("/openapi.json", method="GET")
        body = document["paths"]["/books/{id}/Place"]["post"]["requestBody"]
        fields = body["content"]["application/json"]["schema"]["properties"]
        self.assertEqual((fields["symbol"]["type"], fields["symbol"]["maxLength"]), ("string", 8))

    def assert_required(self, api, message, whole, required):
        """The gateway and its description agree on the fields that a request needs."""
        _, document = api.call("/openapi.json", method="GET")
        body = document["paths"][f"/books/{{id}}/{message}"]["post"]["requestBody"]
        self.assertEqual(body["content"]["application/json"]["schema"]["required"], required)
        for omitted in whole:
            rest = {name: value for name, value in whole.items() if name != omitted}
            status, _ = api.call(f"/books/a/{message}", rest)
            self.assertEqual(status, 400 if omitted in required else 200, omitted)

    def test_omitted_fields_get_their_initializers(self):
        api = self.start("books", "defaults")

        def bid(key=None, **fields):
            return json.loads(api.call("/books/a/Bid", {"price": 1, **fields}, key)[1])

        self.assertEqual(bid("first"), [None, 5, [], 7, 0])
        self.assertEqual(bid("first", fee=5), [None, 5, [], 7, 0])
        self.assertEqual(bid(rank=3, floor=2, fee=0), [2, 0, [], 7, 3])
        lots = [{"count": 2}, {"count": 3, "limit": None}]
        filled = [{"count": 2, "limit": 10}, lots[1]]
        self.assertEqual(bid(lots=lots, tip=1), [None, 5, filled, 1, 0])
        for wrong, pointer in [({"lots": [{}]}, "/lots/0/count"), ({"fee": None}, "/fee")]:
            self.assert_problem(api.call("/books/a/Bid", {**BID, **wrong}), 400, pointer=pointer)
        self.assert_required(api, "Bid", BID, ["price"])
        self.assert_required(api, "Find", {"sequence": 7, "priority": 1}, ["sequence"])

    def test_without_defaults_only_optionals_may_be_omitted(self):
        api = self.start("books")
        _, fields = api.call("/books/a/Bid", BID)
        self.assertEqual(json.loads(fields)[2], [{"limit": None, "count": 2}])
        self.assert_required(api, "Bid", BID, ["price", "fee", "lots", "tip", "rank"])

    def test_the_description_allows_further_fields_only_in_replies(self):
        _, document = self.start().call("/openapi.json", method="GET")
        route = document["paths"]["/accounts/{id}/Quote"]["post"]
        for body, is_open in [(route["requestBody"], False), (route["responses"]["200"], True)]:
            schema = body["content"]["application/json"]["schema"]
            self.assertEqual(schema.get("additionalProperties", True), is_open)

    def test_failures_keep_their_texts_in_the_log(self):
        api = self.start()
        reply = api.call("/accounts/a/Note", {"text": "throw"})
        self.assert_problem(reply, 500, code="handler_failed", may_be_applied=False)
        self.assertNotIn("secret", str(reply))
        wait_until("the log has it", lambda: "the gateway has failed" in api.log.read_text())
        reply = api.call("/waiters/a/Wait", {"span": 3500})
        self.assert_problem(reply, 504, may_be_applied=True)

    def test_keep_alive_pipelining_chunks_and_continue(self):
        api = self.start()
        link = self.enterContext(api.raw(head("/accounts/a/GetId") * 3))
        replies = self.enterContext(link.makefile("rb"))

        def reply():
            status = int(replies.readline().split()[1])
            length = http.client.parse_headers(replies)["Content-Length"]
            return status, replies.read(int(length or 0))

        self.assertEqual([reply() for _ in range(3)], [(200, b'"a"')] * 3)
        link.sendall(head("/accounts/a/Deposit", "Transfer-Encoding: chunked",
                          "Expect: 100-continue"))
        self.assertEqual(reply(), (100, b""))
        for byte in b'9\r\n{"cents":\r\n2\r\n5}\r\n0\r\n\r\n':
            link.sendall(bytes([byte]))
        self.assertEqual(reply(), (200, b"5"))
        link.sendall(b"nonsense\r\n\r\n")
        self.assertEqual(reply()[0], 400)
        self.assertEqual(replies.read(), b"")

    def test_access_needs_the_loopback_or_a_token(self):
        api = self.start()
        foreign = {**JSON, "Host": "example.org"}
        self.assert_problem(api.call("/accounts/a/GetId", headers=foreign), 403)
        settings = settings_of(self.host)
        refused = self.start("client", "host=192.0.2.1", name="refused", settings=settings)
        self.assertEqual(refused.process.wait(), 1)
        self.assertIn("set token_file in http_options", refused.log.read_text())
        (self.folder / "token").write_text("0123456789abcdef\r\n")
        api = self.start("client", "text", f"token={self.folder}/token", name="client")
        for path, method in [("/accounts/a/GetId", "POST"), ("/openapi.json", "GET")]:
            self.assert_problem(api.call(path, method=method), 401)
        headers = {**foreign, "Authorization": "Bearer 0123456789abcdef"}
        self.assertEqual(api.call("/accounts/a/Deposit", {"cents": 1}, headers=headers), (200, "1"))

    def test_a_node_that_has_not_joined_refuses_at_once(self):
        first = self.start(name="0", settings=settings_of(self.host, 0, count=2))
        deposit = ("/accounts/a/Deposit", {"cents": 1}, "k")

        reply = first.call(*deposit)

        self.assert_problem(reply, 503, detail="this node has not joined its cluster")
        self.assertEqual(first.headers["Retry-After"], "1")
        self.start(name="1", settings=settings_of(self.host, 1, count=2))
        wait_until("it serves", lambda: first.call(*deposit)[0] == 200)

    def test_a_termination_answers_each_open_request(self):
        api = self.start()
        self.assertEqual(api.call("/waiters/a/Wait", {"span": 0}), (200, True))
        links = [
            self.enterContext(api.raw(head(f"/waiters/{each}/Wait", "Content-Length: 13")))
            for each in range(50)
        ]
        for each in links:
            each.sendall(b'{"span":1500}')
        api.process.terminate()
        for each in links:
            self.assertRegex(each.recv(1000), b"(?s)^HTTP/1.1 200.*Connection: close.*true$")
        self.assertEqual(api.process.wait(), 0)


class Limits(Case):
    def start_capped(self, *options, files=4096):
        limits = {resource.RLIMIT_NOFILE: files}
        if "CASTY_SANITIZED" not in os.environ:
            limits[resource.RLIMIT_DATA] = 400 * MIB
        self.api = self.start(*options, limits=limits)
        self.assert_serves()

    def assert_serves(self):
        self.assertEqual(self.api.call("/accounts/a/GetId"), (200, "a"))

    def assert_refused(self, sent, status):
        """The response arrives although the request is not complete."""
        with self.api.raw(sent) as link:
            self.assertEqual(int(link.recv(1000).split()[1]), status)

    def test_large_requests_are_refused_before_their_end(self):
        self.start_capped()
        self.assert_refused(head("/accounts/a/Note", f"Content-Length: {MIB + 1}"), 413)
        chunked = head("/accounts/a/Note", "Transfer-Encoding: chunked")
        self.assert_refused(chunked + b"100001\r\n", 413)
        self.assert_refused(chunked + b"1;" + b"x" * 20_000, 431)
        self.assert_refused(head("/accounts/a/Note", "X: " + "x" * 8192)[:-2], 431)
        self.assert_refused(head("/accounts/a/Note", *["X: x"] * 2000), 431)
        largest = b'{"span":0,"padding":"'.ljust(MIB - 2, b"x") + b'"}'
        self.assertEqual(self.api.call("/waiters/a/Wait", largest), (200, True))
        self.assert_serves()

    def test_stalled_bodies_hold_64_mib_for_10_s(self):
        self.start_capped()
        start = head("/accounts/a/Note", f"Content-Length: {MIB}")
        stalled = [self.enterContext(self.api.raw(start + b" " * (MIB - 1))) for _ in range(64)]
        self.assert_serves()
        for _ in range(500):
            self.assert_refused(start, 503)
        self.assert_serves()
        self.assertEqual({int(each.recv(1000).split()[1]) for each in stalled}, {408})
        self.assertEqual(self.api.call("/accounts/a/GetId", b"{}".ljust(MIB)), (200, "a"))

    def test_replies_that_nobody_takes_are_limited(self):
        self.start_capped()
        sent = head("/accounts/a/Repeat", "Content-Length: 18") + b'{"count":12000000}'
        statuses = collections.Counter()
        for _ in range(40):
            link = self.enterContext(self.api.raw(sent))
            statuses[int(link.recv(20).split()[1])] += 1
        self.assertEqual(set(statuses), {200, 504})
        self.assert_serves()

    def test_silent_callers_do_not_keep_others_out(self):
        self.start_capped(files=400)
        silent = [self.enterContext(self.api.raw(b"POST")) for _ in range(150)]
        self.assertEqual(int(silent[-1].recv(1000).split()[1]), 503)
        wait_until("it serves", lambda: self.api.call("/accounts/a/GetId")[0] == 200, timeout=5)

    def test_callers_that_have_left_give_their_connections_up(self):
        self.start_capped("connections=4")
        sent = head("/waiters/a/Wait", "Content-Length: 14") + b'{"span":60000}'
        for _ in range(4):
            self.api.raw(sent).close()
        wait_until("it serves", lambda: self.api.call("/accounts/a/GetId")[0] == 200, timeout=2.5)

    def test_a_caller_beyond_the_busy_connections_is_refused(self):
        self.start_capped("connections=2")
        sent = head("/waiters/a/Wait", "Content-Length: 13") + b'{"span":1000}'
        busy = [self.enterContext(self.api.raw(sent)) for _ in range(2)]
        for _ in range(2):
            self.assert_refused(b"", 503)
        self.assertEqual([int(each.recv(1000).split()[1]) for each in busy], [200, 200])
        wait_until("it is logged", lambda: "out of connections" in self.api.log.read_text())
        [line] = [each for each in self.api.log.read_text().splitlines() if "out of conn" in each]
        self.assertIn(f"port={self.api.port} limit=2 refused=1", line)
        self.assertIn(f"port {self.api.port} has run out of connections", run(CASTY, "top"))


class Showing(Case):
    def test_an_overload_is_named_before_the_asks_that_it_fails(self):
        more = "[actors.accounts.sharding]\nwait_max_seconds = 0.3\n"
        more += f"[observe]\nhost = '{self.host}'\nport = 9464"
        api = self.start(settings=settings_of(self.host, more=more))
        api.call("/accounts/a/GetId")
        is_over = threading.Event()

        def flood():
            while not is_over.wait(0.2):
                api.call("/accounts/a/Note", {"text": "slow"})

        def top_with(*parts):
            text = run(CASTY, "top")
            return all(each in text for each in parts) and text

        cause, symptom = "'a' of 'accounts' refuses asks", "Asks have failed repeatedly"
        with concurrent.futures.ThreadPoolExecutor(50) as pool:
            for _ in range(50):
                pool.submit(flood)
            try:
                text = wait_until("it is shown", lambda: top_with(cause, symptom, "has Note next"))
            finally:
                is_over.set()
        self.assertLess(text.index(cause), text.index(symptom))
        with contextlib.closing(http.client.HTTPConnection(self.host, 9464)) as link:
            link.request("GET", "/metrics")
            metrics = link.getresponse().read().decode()
        series = 'casty_asks_refused_by_cause_total{entity_type="accounts",cause='
        self.assertRegex(metrics, series + '"(entity|worker)"} [1-9]')
        self.assertIn(series + '"link"} 0', metrics)

    def test_a_performer_that_hangs_is_named(self):
        self.start().call("/accounts/a/Note", {"text": "hang"})
        finding = "A performer of gateway_test::Mail for 'accounts/a' has not returned"
        wait_until("it is named", lambda: finding in run(CASTY, "top"))

    def check_storage(self, storage):
        api = self.start(settings=settings_of(self.host, storage=storage))
        api.call("/accounts/alice/Deposit", {"cents": 4711})
        api.call("/accounts/alice/Note", {"text": "\x1b[2J\u202e"})

        def shown():
            return run(CASTY, "entity", "accounts", "alice", "--show")

        wait_until("the reason is shown", lambda: "failure: the mail server is down" in shown())
        self.assertIn('state   gateway_test::Balance  {"cents":4711}', shown())
        event = '1  gateway_test::Booked  {"cents":4711,"speed":"express"}  2'  # the year
        self.assertIn(event, shown())
        self.assertIn(r'gateway_test::Mail  {"text":"\\x1B[2J\\u202E"}', shown())
        for name in ["alice", "accounts/alice"]:
            self.assertIn(event, run(CASTY, "journal", "events", name))
        status, output = attempt(CASTY, "entity", "accounts", "bob", "--show")
        self.assertEqual((status, "has never stored anything" in output), (1, True))
        self.assertEqual(attempt(CASTY, "journal", "events", "bob")[0], 1)
        self.assertEqual(run(CASTY, "entities", "accounts"), "alice\n")
        self.assertIn(" ready\n", run(CASTY, "top").splitlines(keepends=True)[0])
        return api

    def test_files_and_archives(self):
        api = self.check_storage(f"sqlite:{self.folder}/events.db")
        run(CASTY, "cluster", "export", self.folder / "archive", "--skip", "waiters")
        api.process.terminate()
        api.process.wait()
        for file in ["events.db", "archive"]:
            events = run(CASTY, "journal", "events", "alice", "--file", self.folder / file)
            self.assertRegex(events, r"1  gateway_test::Booked  \[4711,2\]  [-\d]{10}T[:\d]{8}Z\n")

    if POSTGRES:

        def test_postgresql(self):
            server = PostgresServer(POSTGRES)
            self.addCleanup(server.stop)
            self.check_storage(f"postgresql:///postgres?user=casty&host={server.folder.name}")

    def test_the_page_needs_a_key(self):
        for number, key in enumerate(["", "shows_entity_data = true"]):
            host = next(hosts)
            more = f"[observe]\nhost = '{host}'\nport = 9464\n{key}"
            api = self.start(name=str(number), settings=settings_of(host, more=more))
            api.call("/accounts/alice/Deposit", {"cents": 4711})
            link = http.client.HTTPConnection(host, 9464)

            def get(query, link=link, api=api):
                with contextlib.closing(link):
                    return api.call(f"/api/entity-data?{query}", method="GET", link=link)

            status, begun = get("type=accounts&id=alice")
            self.assertEqual(status, 200 if key else 403)
        page = wait_until("it arrives", lambda: get(f"listing={begun['listing']}")[1]["page"])
        self.assertEqual(page["entities"][-1]["state"]["fields"], {"cents": 4711})
        link.request("GET", "/metrics")
        self.assertIn('casty_http_responses_total{status="200"} 1',
                      link.getresponse().read().decode())


class Kills(Case):
    def node(self, number):
        folder = self.folder / str(number)
        more = f"data_dir = '{folder}/cluster'"
        settings = settings_of(self.host, number, f"sqlite:{folder}/events.db", 3, more)
        return self.start(name=str(number), settings=settings)

    def client(self, name):
        settings = settings_of(self.host, count=3)
        return wait_until("a client starts", lambda: self.started(name, settings))

    def started(self, name, settings):
        api = self.start("client", name=name, settings=settings)
        return api if api.port else None

    def deposit_until_closed(self, caller):
        count = 0
        while self.is_open:
            count += 1
            for turn in range(caller, caller + 600):
                with contextlib.suppress(OSError, http.client.HTTPException):
                    path, key = f"/accounts/{caller % 4}/Deposit", f"{caller}-{count}"
                    status, reply = self.gateways[turn % 2].call(path, {"cents": 1}, key)
                    if status == 200:
                        break
                    self.assertIn(status, (503, 504), reply)
                time.sleep(0.1)  # limits the rate of the attempts
        return count

    def test_a_request_that_crashes_nodes_is_not_offered_a_retry(self):
        nodes = [self.node(each) for each in range(3)]
        api = self.client("client")
        wait_until("it serves", lambda: api.call("/accounts/a/Deposit", {"cents": 1})[0] == 200)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            reply = pool.submit(api.call, "/accounts/a/Note", {"text": "crash"})

            def restart_until_reply():
                for number, node in enumerate(nodes):
                    if node.process.poll() is not None:
                        nodes[number] = self.node(number)
                return reply.done()

            wait_until("it is given up", restart_until_reply)
        self.assert_problem(reply.result(), 500, code="unavailable", may_be_applied=True)
        self.assertNotIn("Retry-After", api.headers)

    def test_the_sum_is_exact_although_a_gateway_and_an_owner_are_killed(self):
        nodes = [self.node(each) for each in range(3)]
        self.gateways = [self.client("first"), self.client("second")]
        self.is_open = True

        def balance():
            return self.gateways[1].call("/accounts/0/Deposit", {"cents": 0})

        def await_progress():
            first = wait_until("it serves", lambda: (got := balance())[0] == 200 and got)[1]
            wait_until("it grows", lambda: (got := balance())[0] == 200 and got[1] > first + 100)

        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            callers = [pool.submit(self.deposit_until_closed, each) for each in range(16)]
            try:
                await_progress()
                self.gateways[0].process.kill()
                self.gateways[0] = self.client("first")
                await_progress()
                place = run(CASTY, "entity", "accounts", "0", "--json")
                nodes[int(json.loads(place)["owner"][-1])].process.kill()
                await_progress()
            finally:
                self.is_open = False
        sums = [self.gateways[1].call(f"/accounts/{each}/Deposit", {"cents": 0})[1]
                for each in range(4)]
        self.assertEqual(sum(sums), sum(each.result() for each in callers))
        print(f"{sum(sums)} deposits")


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
