#!/usr/bin/env python3
"""Checks that only the header of a proxy sets a casty::caller, and that callers stay apart.

usage: callers_cli.py CASTY CALLER_NODE [unittest arguments]

The node itself checks what `expose` refuses, and does not start if one of these checks fails.
"""

import contextlib
import http.client
import json
import os
import pathlib
import secrets
import sys
import tempfile
import unittest

from gateways import JSON, Gateway, hosts, settings_of, without_references

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from processes import run  # noqa: E402

CASTY, NODE = sys.argv.pop(1), sys.argv.pop(1)
TOKEN = secrets.token_hex(16)
STREAM = {"Accept": "text/event-stream"}


class Callers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        os.environ["XDG_RUNTIME_DIR"] = str(folder)
        (folder / "token").write_text(TOKEN)
        settings = settings_of(next(hosts))
        cls.api = cls.enterClassContext(Gateway(NODE, folder, settings, folder / "token"))
        assert cls.api.port, cls.api.log.read_text()

    def open(self, users, route, body=None, headers=None, pad=None, link=None):
        """Sends one line of the header for each user. Each test has a pad of its own."""
        link = link or self.enterContext(contextlib.closing(self.api.link()))
        sent = b"" if body is None else json.dumps(body).encode()
        link.putrequest("GET" if body is None else "POST", f"/pads/{pad or self.id()}/{route}")
        lines = {"Authorization": f"Bearer {TOKEN}", "Content-Length": len(sent), **JSON}
        for name, value in {**lines, **(headers or {})}.items():
            link.putheader(name, value)
        for each in [users] if isinstance(users, (str, bytes)) else users:
            link.putheader("x-user", each)
        link.endheaders(sent)
        return link.getresponse()

    def call(self, *arguments, **options):
        response = self.open(*arguments, **options)
        self.headers = response.headers
        return response.status, json.loads(response.read() or "null")

    def assert_problem(self, reply, status, **members):
        self.assertEqual(reply[0], status, reply)
        self.assertEqual({name: reply[1].get(name) for name in members}, members)

    def test_the_header_fills_the_field_of_a_post_and_of_a_get(self):
        for user in ["alice", 'Zoë "Z" \\ 1', 255 * "x"]:
            reply = self.call(user.encode(), "Write", {"text": user[0]})
            self.assertEqual(reply, (200, f"{user}: {user[0]}"))
            self.assertEqual(self.call(user.encode(), "Read"), (200, user[0]))

    def test_a_field_with_an_initializer_is_filled_between_omitted_fields(self):
        alice = {"name": "alice"}
        self.assertEqual(self.call("alice", "Sign", {}), (200, [1, alice, 2]))
        self.assertEqual(self.call("alice", "Sign", {"before": 7}), (200, [7, alice, 2]))
        self.assertEqual(self.call("alice", "Sign", {"after": 7}), (200, [1, alice, 7]))

    def test_a_value_type_that_is_stored_as_a_caller_is_filled_and_checked(self):
        self.assertEqual(self.call("alice", "Join", {}), (200, "alice"))
        self.assert_problem(self.call("guest", "Join", {}), 400)
        reply = self.call("alice", "Join", {"member": {"name": "bob"}})
        self.assert_problem(reply, 400, pointer="/member")

    def test_a_body_or_a_query_cannot_have_the_field(self):
        replies = [self.call("alice", "Write", {"text": "a", "caller": each})
                   for each in [{"name": "bob"}, {"name": "alice"}, "bob", {}, None]]
        for query in ["?caller=bob", "?%63aller=%7B%22name%22:%22bob%22%7D", "?caller"]:
            replies.append(self.call("alice", "Write" + query, {"text": "a"}))
            replies.append(self.call("alice", "Read" + query))
            replies.append(self.call("alice", "Read" + query, None, STREAM))
        for each in replies:
            self.assert_problem(each, 400, pointer="/caller")
            self.assertIn("only the gateway sets this field", each[1]["detail"])
        self.assert_problem(self.call("alice", "Read?caller.name=bob"), 400)
        self.assertEqual(self.call([], "Count"), (200, 0))

    def test_an_error_does_not_offer_the_field(self):
        _, problem = self.call("alice", "Write", {"txet": "a"})
        self.assertTrue(problem["detail"].endswith("one of: text"), problem)

    def test_a_request_needs_exactly_one_valid_name(self):
        for users in [[], [""], [" "], ["bob", "alice"], ["alice", "alice"], ["", "alice"],
                      ["bob, alice"], ["alice,"], ["a\tb"], [b"K\xe4se"], [256 * "x"]]:
            for route, body, headers in [("Write", {"text": "a"}, {}), ("Read", None, {}),
                                         ("Read", None, STREAM)]:
                reply = self.call(users, route, body, headers)
                self.assert_problem(reply, 401, code="bad_caller", may_be_applied=False)
        self.assertEqual(self.call([], "Count"), (200, 0))

    def test_a_name_does_not_count_without_the_token(self):
        reply = self.call("alice", "Read", None, {"Authorization": "Bearer wrong"})
        self.assert_problem(reply, 401, code="bad_token")

    def test_a_name_does_not_outlast_its_request_on_a_connection(self):
        link = self.enterContext(contextlib.closing(self.api.link()))
        self.assertEqual(self.call("alice", "Write", {"text": "a"}, link=link)[0], 200)
        self.assertEqual(self.call("bob", "Read", link=link), (200, ""))
        self.assert_problem(self.call([], "Read", link=link), 401)

    def test_a_trailer_does_not_name_the_caller(self):
        request = (f"POST /pads/trailer/Write HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {TOKEN}"
                   "\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n"
                   'X-User: alice\r\n\r\nc\r\n{"text":"a"}\r\n0\r\nX-User: bob\r\n\r\n')
        with self.api.raw(request.encode()) as link, http.client.HTTPResponse(link) as response:
            response.begin()
            self.assertEqual(json.loads(response.read()), "alice: a")

    def test_each_caller_has_its_own_keys(self):
        def write(user, text, key="k"):
            return self.call(user, "Write", {"text": text}, {"Idempotency-Key": key})

        self.assertEqual(write("alice", "a"), (200, "alice: a"))
        self.assertEqual(write("bob", "a"), (200, "bob: a"))
        self.assertEqual(write("carol", "c"), (200, "carol: c"))
        self.assertEqual(write("alic", "d", key="ek"), (200, "alic: d"))

        self.call("alice", "Write", {"text": "later"})
        self.assertEqual(write("alice", "a"), (200, "alice: a"))
        self.assertEqual(self.call("alice", "Read"), (200, "later"))
        self.assert_problem(write("alice", "b"), 422, code="key_reused")

    def test_keys_also_stay_apart_for_a_message_without_the_field(self):
        def stamp(users):
            return self.call(users, "Stamp", {"text": "a"}, {"Idempotency-Key": "k"})

        for _ in range(2):
            self.assertEqual([stamp(each)[1] for each in ["alice", "bob", []]], ["0", "1", "2"])
        self.assert_problem(stamp(["alice", "bob"]), 401, code="bad_caller")

    def test_each_stream_has_the_replies_of_its_own_caller(self):
        def events_of(user):
            stream = self.open(user, "Read", None, STREAM)
            self.addCleanup(stream.close)
            self.assertIn("no-store", stream.headers["Cache-Control"])
            return (json.loads(line[6:]) for line in stream if line.startswith(b"data: "))

        self.call("alice", "Write", {"text": "a1"})
        streams = [(user, events_of(user)) for user in ["alice", "bob", "alice", "bob"]]
        self.assertEqual([next(events) for _, events in streams], ["a1", "", "a1", ""])

        for user, text in [("bob", "b1"), ("alice", "a2"), ("bob", "b2")]:
            self.call(user, "Write", {"text": text})
            self.assertEqual([next(events) for name, events in streams if name == user], 2 * [text])

    def test_a_cache_cannot_reuse_the_reply_of_another_caller(self):
        self.call("alice", "Write", {"text": "a"})
        self.call("alice", "Read")
        condition = {"If-None-Match": self.headers["ETag"]}

        for user, reply in [("bob", (200, "")), ("alice", (304, None))]:
            self.assertEqual(self.call(user, "Read", None, condition), reply)
            self.assertEqual(self.headers["Vary"], "Accept, X-User")
            self.assertEqual(self.headers["Cache-Control"], "private, no-cache")
        self.call("alice", "Count")
        self.assertEqual(self.headers["Vary"], "Accept")

    def test_the_description_omits_the_field_of_a_request_but_not_of_a_reply(self):
        token = {"Authorization": f"Bearer {TOKEN}"}
        _, document = self.api.call("/openapi.json", method="GET", headers=token)
        paths = without_references(document)["paths"]

        write = paths["/pads/{id}/Write"]["post"]["requestBody"]["content"]["application/json"]
        self.assertEqual(list(write["schema"]["properties"]), ["text"])
        self.assertEqual(write["schema"]["required"], ["text"])
        parameters = paths["/pads/{id}/Read"]["get"]["parameters"]
        self.assertEqual([each["name"] for each in parameters], ["id", "If-Match", "If-None-Match"])
        self.assertEqual(document["components"]["schemas"]["caller"]["required"], ["name"])

    def test_cpp_and_the_program_casty_supply_an_ordinary_field(self):
        self.assertEqual(self.call("alice", "Read", pad="welcome"), (200, "from C++"))

        fields = json.dumps({"text": "from casty", "caller": {"name": "bob"}})
        run(CASTY, "entity", "pads", "welcome", "--yes", "--send", "Write", fields)

        self.assertEqual(self.call("bob", "Read", pad="welcome"), (200, "from casty"))


if __name__ == "__main__":
    unittest.main()
