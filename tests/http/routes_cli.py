#!/usr/bin/env python3
"""Tests the gateway's reads, conditions, queries, statuses of rejections, and start.

usage: routes_cli.py GATEWAY_NODE [CLASS]
"""

import contextlib
import os
import pathlib
import sys
import tempfile
import unittest

from gateways import JSON, ORDER, Gateway, hosts, settings_of

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from processes import wait_until  # noqa: E402

NODE = sys.argv[1]


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        os.environ["XDG_RUNTIME_DIR"] = str(cls.folder)

    @classmethod
    def start(cls, host, *options, more=""):
        folder = tempfile.mkdtemp(dir=cls.folder)
        settings = settings_of(host, more=more)
        return cls.enterClassContext(Gateway(NODE, folder, settings, *options))

    def assert_problem(self, reply, status, **members):
        self.assertEqual(reply[0], status, reply)
        self.assertEqual({name: reply[1].get(name) for name in members}, members)


class Routes(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.host = next(hosts)
        cls.api = cls.start(cls.host, "shelves", "boards", "allow=shop.example")
        cls.document = cls.api.call("/openapi.json", method="GET")[1]

    def operations(self, message):
        return self.document["paths"]["/shelves/{id}/" + message]

    def call(self, method, path, **parts):
        """Each test has a shelf of its own. The description must list each status."""
        reply = self.api.call(f"/shelves/{self.id()}/{path}", method=method, **parts)
        if operation := self.operations(path.split("?")[0]).get(method.lower()):
            self.assertIn(str(reply[0]), operation["responses"])
        return reply

    def get(self, path, headers=None, **parts):
        return self.call("GET", path, headers=headers or {}, **parts)

    def stock(self, item, query="", headers=None):
        headers = {**JSON, **(headers or {})}
        return self.call("POST", "Stock" + query, body={"item": item}, headers=headers)

    def test_a_point_that_may_separate_thousands_is_refused_in_a_query(self):
        self.assert_problem(self.get("Echo?text=a&limit=1.000"), 400, pointer="/limit")

    def test_a_get_reads_its_fields_from_the_query(self):
        for query, fields in [
            ("text=a+b%2B%26;=%C3%A4/?", ["a b+&;=ä/?", None, 10]),
            ("&limit=-3&&fl%61g=false&text=null&", ["null", False, -3]),
            ("text", ["", None, 10]),
        ]:
            self.assertEqual(self.get("Echo?" + query), (200, fields))

    def test_a_wrong_query_is_refused_with_the_name_of_its_parameter(self):
        for wrong in ["other=1", "text=b", "limit=", "limit=1.5", "limit=1,2", "flag=maybe",
                      "skipped=[1]", "reply_to=1"]:
            pointer = "/" + wrong.split("=")[0]
            self.assert_problem(self.get("Echo?text=a&" + wrong), 400, pointer=pointer)
        for path in ["Echo", "Echo?text=%FF"]:
            self.assert_problem(self.get(path), 400, code="bad_query", pointer="/text")
        self.assert_problem(self.get("Echo?text=%"), 400)
        self.assert_problem(self.get("List", JSON, body={"buckets": 1}), 400)

    def test_a_chunked_get_is_refused_only_if_it_has_content(self):
        chunked = {"Transfer-Encoding": "chunked"}
        link = self.enterContext(contextlib.closing(self.api.link()))
        self.assertEqual(self.get("List", chunked, body=b"0\r\n\r\n", link=link), (200, {}))
        self.assert_problem(self.get("List", chunked, body=b"2\r\n{}\r\n0\r\n\r\n", link=link), 400)

    def test_a_get_ignores_an_idempotency_key(self):
        for count in [1, 2]:
            self.stock("tea")
            self.assertEqual(self.get("Count?item=tea", key="same"), (200, count))

    def test_only_a_read_whose_fields_fit_a_query_has_get(self):
        for message, cause in [("Stock", "read_only"), ("Take", "read_only"), ("Check", "numbers")]:
            status, problem = self.get(message)
            self.assertEqual((status, self.api.headers["Allow"]), (405, "POST"))
            self.assertIn(cause, problem["detail"])
            self.assertEqual(list(self.operations(message)), ["post"])
        self.assert_problem(self.call("PUT", "List"), 405)
        self.assertEqual(self.api.headers["Allow"], "GET, HEAD, POST")
        self.assertEqual(self.call("POST", "List"), (200, {}))
        self.assertEqual(self.api.headers["Cache-Control"], "no-store")

    def test_a_read_that_is_not_watched_has_only_json(self):
        for rest in ["", ", */*;q=0", ", application/json;q=0.000, */*"]:
            self.assert_problem(self.get("List", {"Accept": "text/event-stream" + rest}), 406)
        for rest in ["application/json", "Application/JSON;q=0.1", "application/*", "*/*; q=.2"]:
            self.assertEqual(self.get("List", {"Accept": "text/event-stream, " + rest}), (200, {}))

    def test_a_watched_read_has_the_content_that_its_caller_prefers(self):
        self.api.call("/boards/a/Write", {"text": "x"})
        for accept, subtype in {
            "*/*": "json",
            "text/*": "json",
            "text/event-streams, */*": "json",
            "text/event-stream; q=0.0, */*": "json",
            "text/event-stream;q=0.5, */*": "json",
            "text/event-stream;q=0.25, application/json;charset=utf-8;q=0.3": "json",
            "application/json, text/event-stream": "json",
            "text/event-stream, application/json": "event-stream",
            "application/json;q=0.999, text/event-stream;q=1.0": "event-stream",
            "*/*, text/event-stream": "event-stream",
            "text/html, Text/Event-Stream;q=0.5": "event-stream",
            "text/event-stream, */*;q=0": "event-stream",
        }.items():
            with contextlib.closing(self.api.link()) as link:
                link.request("GET", "/boards/a/Show", headers={"Accept": accept})
                with link.getresponse() as reply:
                    self.assertEqual(reply.headers.get_content_subtype(), subtype, accept)

    def test_equal_replies_have_the_same_etag_on_each_gateway(self):
        for item in "abcdefgh":
            self.stock(item)
        self.get("List")
        known = {"If-None-Match": self.api.headers["ETag"]}
        other = self.start(self.host, "client", "shelves")
        link = self.enterContext(contextlib.closing(other.link()))
        for buckets in [1, 50, 200]:
            self.assertEqual(self.get(f"List?buckets={buckets}", known, link=link), (304, None))
        self.stock("a")
        self.assertEqual(self.get("List", known, link=link)[0], 200)

    def test_conditions_compare_lists_and_weak_tags(self):
        link = self.enterContext(contextlib.closing(self.api.link()))
        self.assertEqual(self.call("HEAD", "List", link=link), (200, None))
        self.assertEqual(self.api.headers["Content-Length"], "2")
        tag = self.api.headers["ETag"]
        for value, if_none_match, if_match in [
            (tag, 304, 200), ("*", 304, 200), (f'"a,b", {tag}', 304, 200), ("W/" + tag, 304, 412),
            ('"*"', 200, 412),
        ]:  # fmt: skip
            self.assertEqual(self.get("List", {"If-Match": value}, link=link)[0], if_match)
            status, _ = self.get("List", {"If-None-Match": value}, link=link)
            self.assertEqual((status, self.api.headers["ETag"]), (if_none_match, tag))
            self.assertEqual(self.api.headers["Cache-Control"], "private, no-cache")
        self.assert_problem(self.get("Count?item=tea", {"If-None-Match": "*"}), 409)
        self.assertNotIn("ETag", self.api.headers)

    def test_a_post_with_a_condition_is_not_applied(self):
        for condition in [{"If-Match": '"1"'}, {"If-None-Match": "*"}]:
            self.assert_problem(self.stock("tea", headers=condition), 412, may_be_applied=False)
        self.assertEqual(self.get("List"), (200, {}))
        self.assertEqual(self.stock("tea", headers={"If-Match": "*"}), (204, None))

    def test_a_post_refuses_only_the_parameters_that_name_its_fields(self):
        for query in ["?access=5", "?%=%&%61ccess"]:
            self.assert_problem(self.stock("tea", query), 400, pointer="/access")
        self.assertEqual(self.get("List"), (200, {}))
        self.assertEqual(self.stock("tea", "?trace=100%&%&x=item&reply_to=1&=1"), (204, None))

    def test_rejections_have_their_chosen_statuses(self):
        self.assert_problem(self.get("Count?item=tea"), 409, reason="not_found_yet")
        self.stock("milk")
        for reply in [self.get("Count?item=tea"), self.call("POST", "Count", body={"item": "tea"})]:
            self.assert_problem(reply, 404, code="rejected", reason="not_found")
        for year, status, reason in [(0, 409, {"Busy": {}}), (7, 410, {"Gone": {"year": 7}})]:
            reply = self.call("POST", "Take", body={"year": year})
            self.assert_problem(reply, status, reason=reason)

    def test_the_description_has_the_reasons_of_each_status(self):
        def rejection(message, status):
            response = self.operations(message)["post"]["responses"][status]
            return response["content"]["application/problem+json"]["schema"]["allOf"][1]

        self.assertEqual(rejection("Count", "404")["properties"]["reason"]["enum"], ["not_found"])
        self.assertNotIn("required", rejection("Count", "404"))
        for status, name in [("409", "Busy"), ("410", "Gone")]:
            [alternative] = rejection("Take", status)["properties"]["reason"]["oneOf"]
            self.assertEqual(alternative["required"], [name])
        self.assertNotIn("410", self.operations("Count")["post"]["responses"])

    def test_the_description_has_queries_and_streams(self):
        parameters = self.operations("Echo")["get"]["parameters"]
        required = {each["name"]: each["required"] for each in parameters if each["in"] == "query"}
        self.assertEqual(required, {"text": True, "flag": False, "limit": False})
        reads = [each["get"] for each in self.document["paths"].values() if "get" in each]
        kinds = {("text/event-stream" in str(each), "406" in each["responses"]) for each in reads}
        self.assertEqual(kinds, {(True, False), (False, True)})

    def test_a_stream_has_the_schema_of_its_reply(self):
        read = self.document["paths"]["/boards/{id}/Measure"]["get"]
        reply = {"schema": {"$ref": "#/components/schemas/Extent"}}
        self.assertEqual(read["responses"]["200"]["content"],
                         {"application/json": reply, "text/event-stream": reply})

    def test_an_unknown_expectation_is_ignored(self):
        self.assertEqual(self.stock("tea", headers={"Expect": "nothing"}), (204, None))
        self.assertNotIn("417", self.operations("Stock")["post"]["responses"])

    def test_a_listed_host_is_allowed(self):
        for host, status in [("shop.example", 200), ("localhost", 200), ("a.shop.example", 403)]:
            self.assertEqual(self.get("List", {"Host": host})[0], status)


class Doubts(Case):
    def quote(self, api, speed):
        return api.call("/accounts/a/Quote", {"order": {**ORDER, "speed": speed}})

    def test_numbers_without_a_name_and_empty_segments_are_refused(self):
        api = self.start(next(hosts))
        self.assert_problem(self.quote(api, 200), 400, pointer="/order/speed")
        self.assertEqual(self.quote(api, "express")[0], 200)
        for path in ["a//GetId", "/a/GetId", "a//b/GetId"]:
            self.assert_problem(api.call("/accounts/" + path), 404, code="no_route")
        self.assertEqual(api.call("/accounts/a/b/GetId"), (200, "a/b"))
        self.assertEqual(api.call("/accounts/a%2F/GetId"), (200, "a/"))

    def test_a_write_whose_omitted_field_is_zero_gets_a_warning(self):
        api = self.start(next(hosts), "prices")
        wait_until("the warning", lambda: "callers may omit" in api.log.read_text())
        warnings = [each for each in api.log.read_text().splitlines() if "may omit" in each]
        self.assertEqual(len(warnings), 1, warnings)
        self.assertIn("SetPrice", warnings[0])


class Start(Case):
    def start_in_steps(self, host, *options):
        pipe = self.folder / "-".join([host, *options])
        os.mkfifo(pipe)
        api = self.start(host, f"steps={pipe}", *options)
        self.assert_problem(api.call("/accounts/a/GetId"), 503, code="starting")
        self.assert_problem(api.call("/openapi.json", method="GET"), 503)
        steps = self.enterContext(pipe.open("wb", buffering=0))
        steps.write(b"\n")
        wait_until("it has a route", lambda: api.call("/accounts/a/GetId")[0] == 200)
        return api, steps

    def await_404(self, api):
        wait_until("it has started", lambda: api.call("/accounts/a/Other")[0] == 404, timeout=20)

    def test_an_unknown_route_gets_503_until_the_program_has_started(self):
        host = next(hosts)
        for options in [[], ["client"]]:
            api, steps = self.start_in_steps(host, *options)
            self.assert_problem(api.call("/accounts/a/Deposit"), 503, may_be_applied=False)
            steps.write(b"\n")
            self.await_404(api)
            self.assertEqual(api.call("/accounts/a/Deposit", {"cents": 0}), (200, 0))

    def test_the_start_of_a_gateway_in_a_started_node_ends_by_itself(self):
        api, _ = self.start_in_steps(next(hosts), "started")
        self.await_404(api)


unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
