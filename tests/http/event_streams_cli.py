#!/usr/bin/env python3
"""Follows the entities of boards.hpp with server-sent events.

usage: event_streams_cli.py CASTY GATEWAY_NODE [CLASS]
"""

import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import resource
import sys
import tempfile
import time
import unittest

from gateways import TIMEOUT, Gateway, hosts, settings_of

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from processes import check, run, wait_until  # noqa: E402

CASTY, NODE = sys.argv[1:3]
ACCEPT = {"Accept": "text/event-stream"}
MIB = 1 << 20


class Stream:
    def __init__(self, api, path):
        self.link = api.link()
        self.link.request("GET", path, headers=ACCEPT)
        self.reply = self.link.getresponse()

    def close(self):
        self.reply.close()
        self.link.close()

    def event(self):
        """The name and the data of the next event, or None at the end of the stream."""
        fields, deadline = {}, time.monotonic() + TIMEOUT
        while line := self.reply.readline().decode():
            check(time.monotonic() < deadline, "the stream has only heartbeats")
            check("\r" not in line, "a browser would begin a new line at a carriage return")
            if line == "\n" and "data" in fields:
                return fields.get("event", "message"), json.loads(fields["data"])
            name, _, value = line[:-1].partition(": ")
            fields[name] = value
        return None

    def events_until(self, text):
        events = [self.event()]
        while events[-1] != ("message", text):
            check(events[-1], f"the stream has ended before '{text}'")
            events.append(self.event())
        return events


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["XDG_RUNTIME_DIR"] = str(self.folder)
        self.host = next(hosts)

    def start(self, name, settings, *options):
        return self.enterContext(Gateway(NODE, self.folder / name, settings, "boards", *options))

    def follow(self, api, board="a", query=""):
        stream = Stream(api, f"/boards/{board}/Show{query}")
        self.addCleanup(stream.close)
        self.assertEqual(stream.reply.status, 200)
        return stream

    def write(self, api, text, board="a"):
        path = f"/boards/{board}/Write"
        wait_until("it is written", lambda: api.call(path, {"text": text})[0] == 204)

    def assert_event(self, stream, name, **members):
        found, problem = stream.event()
        self.assertEqual(found, name, problem)
        self.assertEqual({each: problem.get(each) for each in members}, members)
        return problem


class OneNode(Case):
    def node(self, *options):
        more = f"[observe]\nport = 9464\nhost = '{self.host}'"
        return self.start("node", settings_of(self.host, more=more), *options)

    def metric(self, name):
        with contextlib.closing(http.client.HTTPConnection(self.host, 9464, TIMEOUT)) as link:
            link.request("GET", "/metrics")
            text = link.getresponse().read().decode()
        return sum(map(float, re.findall(rf"^casty_{name}(?:{{.*}})? (\S+)$", text, re.MULTILINE)))

    def actors(self):
        return self.metric("actors_started_total") - self.metric("actors_stopped_total")

    def test_a_rejection_becomes_a_value_and_returns_after_an_erasure(self):
        api = self.node()
        stream = self.follow(api)
        self.assertEqual(stream.reply.headers.get_content_type(), "text/event-stream")
        self.assertEqual(stream.reply.headers["X-Accel-Buffering"], "no")
        self.assertEqual(stream.reply.headers["Cache-Control"], "no-store, no-transform")
        self.assert_event(stream, "rejected", status=404, reason="blank")
        self.write(api, "first")
        self.assertEqual(stream.event(), ("message", "first"))
        self.assertEqual(api.call("/boards/a/Wipe"), (204, None))
        self.assert_event(stream, "rejected", status=404, reason="blank")

    def test_the_text_of_a_user_stays_in_its_event(self):
        api = self.node()
        text = "a\n\nevent: failed\rdata: 1\r\n\r\nretry: 0\u2028\0"
        self.write(api, text)
        stream = self.follow(api)
        self.assertEqual(stream.event(), ("message", text))
        self.write(api, "latin")
        self.assertEqual(stream.event(), ("message", "K\ufffdse"))

    def test_a_failure_is_reported_and_the_unchanged_value_follows_it(self):
        api = self.node()
        self.write(api, "fine")
        early = self.follow(api)
        early.events_until("fine")
        self.write(api, "throw")
        problem = self.assert_event(early, "failed", status=500, code="handler_failed")
        self.assertNotIn("secret", str(problem))
        late = self.follow(api)
        self.assertEqual(late.event(), ("failed", problem))
        self.write(api, "fine")
        self.assertEqual([early.event(), late.event()], [("message", "fine")] * 2)

    def test_a_late_stream_begins_with_the_last_write_and_others_get_no_duplicate(self):
        api = self.node()
        streams = []
        for text in "abcde":
            self.write(api, text)
            for _ in range(2):
                streams.append(self.follow(api))
                self.assertEqual(streams[-1].event(), ("message", text))
        self.assertEqual([text for _, text in streams[0].events_until("e")], list("bcde"))

    def test_identical_requests_share_a_watcher_that_ends_with_its_last_stream(self):
        api = self.node()
        self.write(api, "x")
        actors = self.actors()
        streams = [self.follow(api, query=f"?padding={each % 2}") for each in range(6)]
        self.assertEqual([each.event()[1] for each in streams], ["x", "x "] * 3)
        wait_until("all are counted", lambda: self.metric("http_streams") == 6)
        self.assertEqual(self.metric("http_watchers"), 2)
        for each in streams[:-1]:
            each.close()
        wait_until("one stream is left", lambda: self.metric("http_streams") == 1)
        self.write(api, "y")
        self.assertEqual(streams[-1].event(), ("message", "y "))
        streams[-1].close()
        wait_until("no watcher is left", lambda: self.metric("http_watchers") == 0)
        wait_until("their actors stop", lambda: 0 < self.actors() <= actors)

    def test_a_busy_entity_gives_its_values_in_order_up_to_the_last(self):
        api = self.node()
        self.write(api, "first")
        stream = self.follow(api)
        stream.events_until("first")
        for each in range(300):
            self.write(api, str(each))
        values = [int(text) for _, text in stream.events_until("299")]
        self.assertEqual(values, sorted(set(values)))

    def test_wrong_requests_and_too_many_streams_are_refused(self):
        api = self.node("connections=8")

        def status_of(rest):
            return api.call(f"/boards/a/{rest}", method="GET", headers=ACCEPT)[0]

        self.assertEqual([*map(status_of, ["Peek", "Write", "Show?padding=x"])], [406, 405, 400])
        for _ in range(4):
            self.follow(api)
        self.assertEqual(status_of("Show"), 503)
        self.assertEqual(api.call("/boards/a/Write", {"text": "x"}), (204, None))

    def test_large_events_are_shared_and_a_too_large_one_is_reported(self):
        api = self.node()
        streams = [self.follow(api, query=f"?padding={MIB}") for _ in range(80)]
        for each in streams:
            self.assert_event(each, "rejected")
        self.write(api, "x")
        self.assertEqual({len(each.event()[1]) for each in streams}, {MIB + 1})
        self.assert_event(self.follow(api, query=f"?padding={8 * MIB}"), "failed", code="too_large")

    def test_a_stalled_reader_delays_no_post_and_is_closed(self):
        api = self.node()
        self.write(api, "first")
        stalled = self.follow(api, query=f"?padding={7 * MIB}")
        stalled.reply.read(100)  # the write has begun, and exceeds the buffers of the sockets
        reader = self.follow(api)
        wait_until("both are counted", lambda: self.metric("http_streams") == 2)
        posts = itertools.count()

        def is_closed_after_a_post():
            text = str(next(posts))
            self.assertEqual(api.call("/boards/a/Write", {"text": text}), (204, None))
            reader.events_until(text)
            return self.metric("http_streams") == 1

        wait_until("the stalled stream is closed", is_closed_after_a_post)
        self.assertGreater(next(posts), 3)  # these were answered while its write was blocked

    def test_a_termination_ends_the_streams(self):
        api = self.node()
        self.write(api, "x")
        streams = [self.follow(api) for _ in range(3)]
        self.assertEqual([each.event() for each in streams], [("message", "x")] * 3)
        api.process.terminate()
        self.assertEqual([each.event() for each in streams], [None] * 3)
        self.assertEqual(api.process.wait(TIMEOUT), 0)


class Failures(Case):
    def setUp(self):
        super().setUp()
        self.nodes = [self.node(each) for each in range(3)]
        self.client = wait_until("a client starts", self.started_client)
        self.write(self.client, "first")

    def node(self, number):
        folder = self.folder / str(number)
        storage, more = f"sqlite:{folder}/events.db", f"data_dir = '{folder}/cluster'"
        return self.start(str(number), settings_of(self.host, number, storage, 3, more))

    def started_client(self):
        api = self.start("client", settings_of(self.host, count=3), "client")
        return api if api.port else None

    def test_400_streams_reach_the_final_value_across_a_failover(self):
        owner = int(json.loads(run(CASTY, "entity", "boards", "a", "--json"))["owner"][-1])
        gateways, boards = [self.client, self.nodes[owner - 1]], "abcdefghij"
        streams = [self.follow(api, board) for api in gateways for board in boards * 20]
        for each in streams:
            self.assertIsNotNone(each.event())
        for number in range(10):
            if number == 5:
                self.nodes[owner].process.kill()
            for board in boards:
                self.write(self.client, str(number), board)
        for each in streams:
            values = [data for name, data in each.events_until("9") if name == "message"]
            self.assertEqual(values, sorted(values))

    def test_an_unreachable_entity_is_reported_until_it_returns(self):
        stream = self.follow(self.client)
        stream.events_until("first")
        for each in self.nodes:
            each.process.kill()
        self.assert_event(stream, "failed")
        self.nodes = [self.node(each) for each in range(3)]
        stream.events_until("first")

    def test_a_read_that_crashes_nodes_is_given_up(self):
        self.write(self.client, "crash")
        stream = self.follow(self.client)

        def restart_nodes():
            crashed = [at for at, node in enumerate(self.nodes) if node.process.poll() is not None]
            for number in crashed:
                self.nodes[number] = self.node(number)
            return crashed

        wait_until("it is given up",
                   lambda: not restart_nodes() and "status=500" in self.client.log.read_text())
        while stream.event()[1]["status"] != 500:
            pass
        self.assertEqual(stream.reply.readline()[:1], b":")  # a retry would precede the heartbeat
        self.assertEqual(restart_nodes(), [])
        self.write(self.client, "repaired")
        self.follow(self.client).events_until("repaired")


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
