#!/usr/bin/env python3
"""Uses the observers of real programs through HTTP and the program `casty`.

usage: observe_cli.py CASTY PROGRAM [TEST...]
"""

import contextlib
import json
import os
import pathlib
import pty
import re
import select
import signal
import socket
import sqlite3
import subprocess
import sys
import tarfile
import termios
import threading

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "support"))
from observed_programs import HOSTILE, HOSTILE_SHOWN, ObserverTest, Troubles, main  # noqa: E402


class Top(Troubles, ObserverTest):
    def await_finding(self, program, *parts):
        text = self.await_text(lambda: self.casty("top", "--node", program.name), *parts)
        self.assertNotIn("\x1b", text)

    def test_a_healthy_program_has_rates_and_no_findings(self):
        program = self.start()
        program.run("keep-saving", "savings")
        self.await_text(lambda: self.casty("top"), "Nothing is stuck", "Deposit", program.name)
        overview = json.loads(self.casty("top", "--json"))
        self.assertEqual(overview["findings"], [])
        self.assertEqual(len(overview["activity"]["workers"]), 2)

    def test_reminders_and_deliveries_have_a_table_until_they_end(self):
        [node] = self.start_nodes(1)
        node.run("poison")
        self.await_finding(node, "of 'wallets' cannot be handled", "OPEN DELIVERIES")
        self.await_text(lambda: " ".join(self.casty("top").split()), "LISTS wallets 3 0 7 4 0")
        node.run("repair")
        self.eventually(lambda: "deliveries" not in self.casty("top").lower())

    def start_top(self, columns=100):
        """In a terminal. Returns a function that reads the next screen."""
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        termios.tcsetwinsize(ours, (60, columns))
        top = subprocess.Popen([self.CASTY, "top"], env=self.environment, stdout=theirs)
        self.addCleanup(top.wait)
        self.addCleanup(top.kill)
        os.close(theirs)

        def screen():
            shown = b""
            while not shown.endswith(b"\x1b[J"):
                self.assertTrue(select.select([ours], [], [], 60)[0])
                shown += os.read(ours, 1)
            self.assertTrue(shown.startswith(b"\x1b[H"))
            return re.sub("\x1b.*?[HJKm]", "", shown.decode())

        return screen

    def test_a_terminal_outlasts_a_freeze_and_a_restart_and_shows_no_old_figures(self):
        [node] = self.start_nodes(1)
        screen = self.start_top()
        self.await_text(screen, "WORKER")
        self.start()
        node.process.send_signal(signal.SIGSTOP)
        self.assertNotIn("WORKER", self.await_text(screen, f"{node.name} has not replied for"))
        node.process.send_signal(signal.SIGCONT)
        self.await_text(screen, "WORKER", node.name)
        node.kill()
        self.assertNotIn("WORKER", self.await_text(screen, f"no program {node.name}"))
        node.start_again()
        self.await_text(screen, "WORKER", node.name)

    def test_a_terminal_follows_the_only_program_to_its_next_process(self):
        program = self.start()
        screen = self.start_top()
        self.await_text(screen, "Nothing is stuck")
        program.kill()
        self.await_text(screen, "Nothing is stuck", program.start_again().name)

    def test_the_first_screen_has_the_present_rates(self):
        [node] = self.start_nodes(1)
        node.run("million", 100_000)
        self.let_run(node, 3)

        self.assertNotRegex(self.start_top()(), r"\nPing ")

    def test_a_terminal_wraps_between_words(self):
        self.start().run("fail", "größenwahn " * 6 + "é" * 45)
        text = self.await_text(self.start_top(columns=40), "failing:")
        self.assertLess(max(map(len, text.splitlines())), 40)
        self.assertEqual((text.split().count("größenwahn"), text.count("é")), (6, 45))

    def test_trouble_without_a_finding_is_not_called_healthy(self):
        program = self.start()
        overviews = program.overviews_with_trouble()
        program.kill()

        def serve(server, *replies):
            for reply in replies:
                with server.accept()[0] as client:
                    client.recv(4096)
                    client.sendall(json.dumps(reply).encode())

        with socket.socket(socket.AF_UNIX) as server:
            server.bind(str(self.folder / "casty/recorded.sock"))
            server.listen()
            for expected, overview in overviews.items():
                arguments = (server, overview["program"], overview)
                threading.Thread(target=serve, args=arguments, daemon=True).start()
                text = self.casty("top")
                self.assertIn(expected, text)
                self.assertNotIn("Nothing is stuck", text)

    def test_own_messages_share_one_row_and_a_killed_member_keeps_one(self):
        first, second, killed = self.start_nodes(3)
        first.run("load", 100)
        for node in (first, second):
            self.await_finding(node, "(casty's own)", "Deposit")
            names = {each["name"] for each in node.view("overview")["activity"]["messages"]}
            self.assertLessEqual(names, {"(casty's own)", "Deposit", "Tick", "other"})
        killed.kill()
        self.await_text(lambda: " ".join(self.casty("cluster", "members").split()),
                        f"{killed.name} - - missing for")  # fmt: skip

    def test_the_polls_of_a_subscription_are_not_timed(self):
        [node] = self.start_nodes(1)
        node.run("subscribe", "news")
        asks, timed = node.metric("casty_asks_total"), node.metric("casty_ask_seconds_count")
        self.eventually(lambda: node.metric("casty_asks_total") >= asks + 2)
        self.assertEqual(node.metric("casty_ask_seconds_count"), timed)

    def test_each_change_of_a_cluster_accepts_yes(self):
        for words in ("backup accounts file", "export archive", "import archive", "resume"):
            self.assertIn("no node", self.casty("cluster", *words.split(), "--yes", status=1))

    def test_the_choice_of_a_program(self):
        self.assertIn("no node, and no program", self.casty("top", status=1))
        first, second = self.start(), self.start()
        self.assertIn(first.name, self.casty("top", status=2))
        self.assertIn(second.name, self.casty("top", "--once", "--node", second.name))
        self.assertIn("only shop:", self.casty("tree", "--node", "shop:1", status=1))
        self.assertIn("as a member", self.casty("cluster", "members", status=1))
        [node] = self.start_nodes(1)
        self.assertIn(node.name, self.casty("cluster", "members"))

    def test_usage(self):
        for words in ("", "sleep", "top more", "tree --depth 0", "entity accounts", "journal",
                      "journal events", "journal tail -n 1001", "top --node --json",
                      "journal check --file a --node b"):  # fmt: skip
            with self.subTest(words=words):
                self.assertIn("--help", self.casty(*words.split(), status=2))
        for words in ("top", "tree", "entity", "journal", "journal tail"):
            self.assertIn(f"usage: casty {words.split()[0]}", self.casty(*words.split(), "--help"))
        self.assertEqual(self.casty("cluster", "members", "--version"), self.casty("--version"))


class Facts(ObserverTest):
    """What a node does not know is not shown as a fact, and each count has one owner."""

    def test_a_message_counts_only_on_the_node_of_its_entity(self):
        nodes = self.start_nodes(2, workers=1)
        is_first_owner = nodes[0].view("entity", type="agents", id="star")["is_local"]
        owner, sender = nodes if is_first_owner else reversed(nodes)
        sender.run("hot", "star")

        self.await_text(lambda: self.casty("top", "--node", owner.name), "'star' of 'agents'")
        self.assertNotRegex(self.casty("top", "--node", sender.name), r"\bstar\b|/user/agents:")

    def test_equal_copies_of_dead_nodes_do_not_lag(self):
        survivor, _ = self.survivor_of_three()
        self.let_run(survivor, 10)

        self.assertNotIn("lags", self.casty("top", "--node", survivor.name))
        self.assertNotIn("LAG", self.casty("cluster", "shards", "--node", survivor.name))
        self.assertEqual(survivor.metric("casty_replication_lag_max"), 0)

    def test_dead_nodes_are_unreachable_without_a_leader_too(self):
        survivor, dead = self.survivor_of_three()

        members = survivor.view("cluster")["members"]
        unreachable = [each["address"] for each in members if not each["is_reachable"]]
        self.assertCountEqual(unreachable, dead)
        node = ("--node", survivor.name)
        self.assertEqual(self.casty("cluster", "members", *node).count("no, for"), 2)
        self.assertIn(f"{dead[0]} (unreachable)", self.casty("cluster", "shards", *node))
        self.assertEqual(survivor.metric("casty_cluster_unreachable_members"), 2)
        self.assertEqual(survivor.metric("casty_replication_copies_in_sync_min"), 1)

    def test_an_entity_has_the_reason_of_its_own_shard(self):
        survivor, _ = self.survivor_of_three()
        self.let_run(survivor, 10)

        for number in range(100):
            place = survivor.view("entity", type="accounts", id=number)
            self.assertNotRegex(place["obstacle"], r"shard \d+ waits|first shards|unknown")
            self.assertEqual("owner is unreachable" in place["obstacle"], not place["is_local"])
            self.assertIn("The cluster has no leader", place["obstacle"])

    def test_a_projection_that_stops_loses_no_message(self):
        program = self.start()
        program.run("short-projections")
        self.eventually(lambda: program.metric("casty_actors_stopped_total") > 20)

        self.assertEqual(program.view("losses")["dead_letters"], [])
        self.assertEqual(program.metric("casty_dead_letters_total"), 0)


class Actors(ObserverTest):
    def test_the_tree_folds_idle_actors_and_marks_cycles(self):
        program = self.start()
        program.run("sessions", 9998)
        program.run("cycle")
        text = self.await_text(lambda: self.casty("tree"), "9,998 × actors without", "[CYCLE]")
        self.assertRegex(text, r"─ sessions  children 9,999\n.*─ named\n")
        self.assertNotIn("─ named", self.casty("tree", "--depth", "1"))
        below = json.loads(self.casty("tree", "/user/sessions/", "--json"))
        self.assertEqual([each["name"] for each in below["actors"]], ["named"])
        self.assertIn("no actor has the path", self.casty("tree", "/user/session", status=1))

    def test_an_entity_is_found_on_its_owner(self):
        nodes = self.start_nodes(3)
        nodes[0].run("deposit", HOSTILE)
        for node in nodes:
            found = json.loads(
                self.casty("entity", "accounts", HOSTILE, "--json", "--node", node.name))
            self.assertEqual((found["actor"]["name"], found["is_local"]), (HOSTILE_SHOWN, True))
        self.assertIn("does not run", self.casty("entity", "accounts", "--", "-nobody"))
        self.assertIn("does not use the type", self.casty("entity", "cars", "a", status=1))
        self.assertGreater(nodes[1].metric('casty_remote_bytes_total{direction="received"'), 0)

    def test_a_blocked_entity_is_named_everywhere(self):
        [node] = self.start_nodes(1)
        node.run("block-entity", HOSTILE)
        self.await_text(lambda: self.casty("entity", "agents", HOSTILE), "handles Block, for")
        self.await_text(lambda: self.casty("tree"), HOSTILE_SHOWN + "  handles Block")
        log = self.await_text(node.log.read_text, "a handler blocks its worker", "<script>")
        self.assertNotIn("\x1b[31m", log)

    def test_distributed_data_has_a_view_and_metrics(self):
        [node] = self.start_nodes(1)
        node.run("data", "jobs")
        self.await_text(lambda: json.dumps(node.view("data")), "nightly-report", "jobs")
        counted = 'casty_data_operations_total{data="data",operation="increment"'
        self.assertEqual(node.metric(counted), 1)


class Journals(ObserverTest):
    def check_commands(self, *source):
        def journal(*words, status=0):
            return self.casty("journal", *words, *source, status=status)

        self.assertEqual(journal("entities"), f"{HOSTILE_SHOWN}\nb%&+\n")
        events = "".join(f'{n}  observed::Deposited  [{n},"cash"]\n' for n in (1, 2, 3))
        time_column = r"  \d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ\n"
        self.assertEqual(re.subn(time_column, "\n", journal("events", HOSTILE)), (events, 3))
        last = [json.loads(each) for each in journal("tail", "-n", "4", "--json").splitlines()]
        self.assertEqual([each["sequence"] for each in last], [3, 1, 2, 3])
        self.assertTrue(journal("tail").endswith(f"  {last[-1]['time']}\n"))
        self.assertEqual(len(journal("tail").splitlines()), 6)
        note = "" if source else "The events of replicated types are checked only with --file.\n"
        self.assertEqual(journal("check"), "entities: 2, events: 6, damaged entities: 0\n" + note)
        self.assertIn("no such entity", journal("events", "c", status=1))

    def test_a_journal_is_read_while_open_and_when_closed(self):
        program = self.start()
        self.assertEqual(self.casty("journal", "tail"), "")
        program.run("save", HOSTILE)
        program.run("save", "b%&+")
        self.check_commands()
        self.assertIn(": local", self.casty("journal", "tail", "--journal", "x", status=1))
        self.assertEqual(program.request("/journal/tail").status, 404)
        closed = ("--file", program.journal)
        self.assertIn("is open", self.casty("journal", "check", *closed, status=1))

        program.kill()
        folder = program.journal.parent
        files = {each: each.read_bytes() for each in folder.iterdir()}
        self.check_commands(*closed)
        self.assertEqual({each: each.read_bytes() for each in folder.iterdir()}, files)

        with contextlib.closing(sqlite3.connect(program.journal)) as database, database:
            database.execute("DELETE FROM events WHERE position = 2")
            database.execute("UPDATE events SET bytes = x'0201' WHERE position = 6")
        report = self.casty("journal", "check", *closed, status=1)
        self.assertIn("3 of 'b%&+' has a wrong checksum", report)
        self.change(program.journal, "UPDATE events SET checksum = NULL")
        report = self.casty("journal", "check", *closed, status=1)
        self.assertRegex(report, r"<script>.*\nb%&\+: event 3: .*\n.*damaged entities: 2\n")
        with contextlib.closing(sqlite3.connect(program.journal)) as database, database:
            database.execute("DELETE FROM events WHERE position = 1")
        report = self.casty("journal", "check", *closed, status=1)
        self.assertIn("event 1 is missing, and no snapshot replaces it", report)
        os.mkfifo(self.folder / "pipe")
        for other in (program.log, self.folder / "none", self.folder, self.folder / "pipe"):
            self.assertIn(str(other), self.casty("journal", "check", "--file", other, status=1))

    def change(self, file, *statement):
        with contextlib.closing(sqlite3.connect(file)) as database, database:
            return database.execute(*statement).fetchall()

    def test_only_own_entities_delete_events_without_a_snapshot(self):
        program = self.start()
        program.run("save", "a")
        program.kill()
        file = program.journal
        self.change(file, "DELETE FROM events WHERE position = 1")
        self.change(file, "UPDATE events SET checksum = NULL")  # it covers the name
        for name, status in (("casty.data/bank/d/3", 0), ("casty.status/bank/a:0", 0),
                             ("casty.wake/bank/a:0", 0), ("a:3/casty.wake/a:3", 0),
                             ("d:12/casty.data/d/12", 0), ("a/casty.data/d", 1), ("a:1/b", 1)):
            self.change(file, "UPDATE entities SET name = ?", (name,))
            self.casty("journal", "check", "--file", file, status=status)
        self.change(file, "INSERT INTO snapshots "
                          "SELECT entity, sequence, type, bytes, checksum FROM events")
        self.casty("journal", "check", "--file", file)
        self.change(file, "UPDATE entities SET last = 3")
        self.change(file, "DELETE FROM events")
        self.casty("journal", "check", "--file", file)

    def replicated_file(self):
        stored = pathlib.Path(__file__).parent.parent / "releases/49a5c924/raft_files/nodes.tar.xz"
        file = self.folder / "copies.sqlite"
        with tarfile.open(stored) as nodes:
            file.write_bytes(nodes.extractfile("node-1/copies.sqlite").read())
        return file

    def test_replicated_events_are_listed_and_shown(self):
        file = self.replicated_file()

        def rows(*words):
            lines = self.casty("journal", *words, "--file", file, "--json").splitlines()
            return [json.loads(each) for each in lines]

        entities, events, totals = rows("entities"), rows("tail", "-n", "1000"), rows("check")[-1]
        self.assertEqual((totals["entities"], totals["events"]), (len(entities), len(events)))
        last = next(each for each in events if each.get("unconfirmed"))
        history = [each for each in events if each["entity"] == last["entity"]]
        self.assertEqual(rows("events", last["entity"]), history)
        self.assertEqual(rows("events", f"{last['copy']}/{last['entity']}"), history)

    def test_one_changed_row_of_a_stream_fails_the_check(self):
        for table in ("stream_catalog", "stream_inbox", "stream_chunks", "stream_entities"):
            file = self.replicated_file()
            [(content,)] = self.change(file, f"SELECT max(content) FROM {table}")
            changed = content[:-1] + bytes([content[-1] ^ 1])
            self.change(
                file, f"UPDATE {table} SET content = ? WHERE content = ?", (changed, content)
            )
            self.assertIn(table, self.casty("journal", "check", "--file", file, status=1))


class Http(ObserverTest):
    def status_of(self, program, request):
        with socket.create_connection(("127.0.0.1", program.port)) as connection:
            connection.sendall(request)
            return int(connection.makefile("rb").readline().split()[1])

    def test_readiness_names_its_reason(self):
        program = self.start()
        self.assertEqual(program.request("/alive").status, 200)
        self.assertEqual(program.request("/ready").status, 503)
        program.run("ready", "yes")
        self.await_text(lambda: program.request("/ready").body, "ok")
        program.run("hold", "yes")
        self.assertTrue(program.request("/ready").body.startswith("journal: "))
        self.assertEqual(program.request("/alive").status, 200)

    def test_a_node_is_ready_only_as_a_member_with_a_lease(self):
        [waiting] = self.start_nodes(2, started=1)
        first, second, third = self.start_nodes(3)
        [leaving] = self.start_nodes(1)
        for node in (waiting, first, leaving):
            node.run("ready", "yes")
        self.await_text(lambda: waiting.request("/ready").body, "missing_founders")
        self.await_text(lambda: first.request("/ready").body, "ok")
        self.casty("cluster", "leave", "--yes", "--node", leaving.name)
        self.await_text(lambda: leaving.request("/ready").body, "left")
        usable = 'casty_type_usable{entity_type="accounts"} '
        self.await_text(lambda: first.request("/metrics").body, usable + "1")
        second.kill()
        third.kill()
        self.await_text(lambda: first.request("/ready").body, "lease_lapsed")
        self.assertIn(usable + "0", first.request("/metrics").body)
        self.assertEqual(first.metric("casty_cluster_lease_seconds"), 0)
        self.assertEqual(first.request("/alive").status, 200)

    def test_without_a_token_the_host_must_be_the_loopback(self):
        program = self.start()
        for host, status in (("localhost:1", 200), ("[::1]", 200), ("127.0.0.1.example", 403)):
            self.assertEqual(program.request("/metrics", Host=host).status, status)
        page = program.request("/")
        self.assertIn("default-src 'self'", page.headers["Content-Security-Policy"])
        self.assertEqual(page.headers["X-Content-Type-Options"], "nosniff")

    def test_the_host_of_an_absolute_target_replaces_the_header(self):
        program = self.start()
        for target, host, status in (
            ("http://localhost:1/metrics", "shop.example", 200),
            ("HTTPS://[::1]/api/tree?depth=65", "localhost", 400),
            ("http://localhost?a=/b", "localhost", 200),
            ("http://shop.example/alive", "shop.example", 200),
            ("http://shop.example/metrics", "localhost", 403),
            ("http://localhost:1@shop.example/metrics", "localhost", 403),
            ("http:///metrics", "localhost", 403),
            ("//localhost/metrics", "shop.example", 403),
            ("/http://localhost/metrics", "shop.example", 403),
        ):
            request = f"GET {target} HTTP/1.1\r\nHost: {host}\r\n\r\n"
            self.assertEqual(self.status_of(program, request.encode()), status, target)

    def test_a_token_guards_all_but_health_and_files(self):
        token = "0123456789abcdef"
        (self.folder / "token").write_text(token + "\n")
        program = self.start(f'token_file = "{self.folder}/token"')
        for target in ("/metrics", "/api/overview", "/api/tree"):
            for wrong in ("", "Bearer ", f"Bearer {token}0", f"Bearer {token[:-1]}", token):
                self.assertEqual(program.request(target, Authorization=wrong).status, 401)
            allowed = program.request(target, Authorization=f"bearer {token}", Host="shop.example")
            self.assertEqual(allowed.status, 200)
        self.assertEqual([program.request(each).status for each in ("/", "/alive")], [200, 200])
        self.assertEqual(program.request("/ready").body, "starting\n")

    def test_requests_beyond_the_limits_are_refused(self):
        program = self.start()
        self.assertEqual(program.request("/alive", "POST").status, 405)
        self.assertEqual(program.request("/alive", Filling="x" * 8000).status, 200)
        self.assertEqual(program.request("/alive", Filling="x" * 8200).status, 431)
        self.assertEqual(self.status_of(program, b"GET /" + b"x" * 9000), 431)
        self.assertEqual(self.status_of(program, b"hello\r\n\r\n"), 400)
        with_body = b"GET /alive HTTP/1.1\r\nContent-Length: 999999999\r\n\r\n"
        self.assertEqual(self.status_of(program, with_body), 413)
        for target in ("/api/tree?depth=65", "/api/tree?depth=x", "/api/tree?path=%z"):
            self.assertEqual(program.request(target).status, 400)

    def test_silent_connections_are_limited_in_number_and_time(self):
        program = self.start()
        with contextlib.ExitStack() as stack:
            silent = [
                stack.enter_context(socket.create_connection(("127.0.0.1", program.port)))
                for _ in range(16)
            ]
            self.assertEqual(program.request("/alive").status, 200)
            silent[0].settimeout(1)  # it has made room; the others end after 5 s
            self.assertEqual([each.recv(1) for each in silent], [b""] * 16)
        head = program.request("/alive", "HEAD")
        self.assertEqual((head.status, head.headers["Content-Length"]), (200, "3"))

    def test_losses_name_their_actors(self):
        program = self.start()
        program.run("fail", "no stock")
        self.await_text(lambda: json.dumps(program.view("losses")["failures"]), "no stock")
        [lost] = self.eventually(lambda: program.view("losses")["dead_letters"])
        self.assertEqual((lost["actor"], lost["message"]), ("/user/flaky", "Break"))


if __name__ == "__main__":
    main()
