#!/usr/bin/env python3
"""Watches real nodes with Chromium and Prometheus.

usage: monitoring.py CASTY PROGRAM [TEST...]

With CASTY_SCREENSHOTS=FOLDER, it saves each view there: wide and narrow, light and dark.
"""

import base64
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import urllib.parse
import urllib.request

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "tests/support"))
from observed_programs import (  # noqa: E402
    HOSTILE, HOSTILE_SHOWN, ObserverTest, Program, Troubles, main,
)

RULES = ROOT / "tools/monitoring/alerts.yml"
DASHBOARD = ROOT / "tools/monitoring/dashboard.json"
METRICS_LIST = ROOT / "docs/reference/metrics-list.md"


class Page(Troubles, ObserverTest):
    @classmethod
    def setUpClass(cls):
        options = webdriver.ChromeOptions()
        # The sandbox does not run as root. The browser reaches nothing but the loopback.
        for each in ("--headless=new", "--no-sandbox", "--disable-dev-shm-usage",
                     "--disable-background-networking", "--no-proxy-server",
                     "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"):  # fmt: skip
            options.add_argument(each)
        driver = Service(shutil.which("chromedriver"))
        cls.browser = webdriver.Chrome(service=driver, options=options)
        cls.addClassCleanup(cls.browser.quit)

    def tearDown(self):
        self.assertIsNone(self.script("window.hacked"))
        errors = [each for each in self.browser.get_log("browser") if each["source"] != "network"]
        self.assertEqual(errors, [])
        self.browser.get("about:blank")

    def script(self, expression):
        return self.browser.execute_script(f"return {expression}")

    def shows(self, *parts):
        return self.await_text(lambda: self.script("document.body.innerText"), *parts)

    def open_view(self, name):
        self.browser.find_element(By.CSS_SELECTOR, f'nav a[href="#{name}"]').click()
        self.eventually(lambda: self.script("document.querySelector('#view').dataset.name") == name)

    def await_finding(self, program, *parts):
        self.browser.get(program.url)
        self.shows(*parts)

    def owners(self):
        """Of the shards of the accounts."""
        grid = "[...document.querySelector('.shards')?.children ?? []]"
        return self.script(f"{grid}.map((each) => each.dataset.owner)")

    def check_layouts(self, name):
        """No view is wider than its window."""
        command = self.browser.execute_cdp_cmd
        for width, size in ((375, "narrow"), (1200, "wide")):
            for scheme in ("dark", "light"):
                window = {"width": width, "height": 600, "deviceScaleFactor": 1, "mobile": False}
                command("Emulation.setDeviceMetricsOverride", window)
                features = [{"name": "prefers-color-scheme", "value": scheme}]
                command("Emulation.setEmulatedMedia", {"features": features})
                self.assertLessEqual(self.script("document.documentElement.scrollWidth"), width)
                if folder := os.environ.get("CASTY_SCREENSHOTS"):
                    height = min(self.script("document.documentElement.scrollHeight"), 1400)
                    command("Emulation.setDeviceMetricsOverride", {**window, "height": height})
                    image = base64.b64decode(command("Page.captureScreenshot", {})["data"])
                    pathlib.Path(folder, f"{name}-{size}-{scheme}.png").write_bytes(image)

    def test_the_shards_of_a_killed_node_move(self):
        first, second, killed = self.start_nodes(3)
        first.run("load", 200)
        self.browser.get(first.url + "#cluster")
        self.eventually(lambda: self.owners().count(killed.name) == 20)
        self.shows("leader")

        killed.kill()

        self.eventually(lambda: set(self.owners()) == {first.name, second.name})
        self.assertGreaterEqual(self.script("document.querySelectorAll('.moved').length"), 20)
        self.shows("fewer than 3 copies in sync", f"{killed.name}\tmissing")
        self.assertGreaterEqual(first.metric('casty_shard_moves_total{entity_type="accounts"'), 20)
        self.check_layouts("cluster")
        first.kill()
        self.shows("no reply for")

    def test_the_figures_of_a_frozen_or_ended_program_are_marked_as_old(self):
        program = self.start()
        self.await_finding(program, "Nothing is stuck")
        program.process.send_signal(signal.SIGSTOP)
        self.assertNotIn("Nothing is stuck", self.shows("no reply for", "figures below are old"))
        self.check_layouts("frozen")
        program.process.send_signal(signal.SIGCONT)
        self.assertNotIn("are old", self.shows("Nothing is stuck"))
        program.kill()
        self.shows("are old")
        restarted = Program(self, f"[observe]\nport = {program.port}", workers=1)
        self.shows("Nothing is stuck", restarted.name)

    def test_trouble_without_a_finding_is_not_called_healthy(self):
        program = self.start()
        self.await_finding(program, "Nothing is stuck", "healthy", "not ready (starting)")
        for expected, overview in program.overviews_with_trouble().items():
            self.script(f"void (window.fetch = async () => Response.json({json.dumps(overview)}))")
            self.assertNotRegex(self.shows(expected), "Nothing is stuck|healthy")

    def test_each_view_shows_hostile_text_as_text(self):
        [node] = self.start_nodes(1)
        for command, text in (("load", 12), ("hot", HOSTILE), ("fail", HOSTILE), ("data", HOSTILE),
                              ("cycle", "-"), ("sessions", 500), ("ready", "yes")):  # fmt: skip
            node.run(command, text)
        self.browser.get(node.url)
        self.shows("is hot", "keeps failing", "await each other", HOSTILE_SHOWN)
        self.check_layouts("overview")
        self.open_view("actors")
        self.browser.find_element(By.CSS_SELECTOR, '[data-path="/user/sessions"]').click()
        self.shows("500 × actors without a name", "in a cycle")
        self.check_layouts("actors")
        for name in ("losses", "data", "entities"):
            self.open_view(name)
            self.shows(HOSTILE_SHOWN)
            self.check_layouts(name)

    def test_the_search_tells_where_an_entity_is_and_what_it_awaits(self):
        [node] = self.start_nodes(1)
        node.run("entity-cycle", "right")
        self.browser.get(node.url + "#entities")
        self.shows("Entities of accounts")
        self.browser.find_element(By.ID, "type").send_keys("agents")
        self.browser.find_element(By.ID, "id").send_keys("left")
        self.shows(f"which {node.name} owns", "awaits Ping to entity 'right'", "in a cycle")
        self.check_layouts("search")

    def test_reminders_and_deliveries_have_a_table_until_they_end(self):
        [node] = self.start_nodes(1)
        node.run("poison")
        self.browser.get(node.url + "#entities")
        self.shows("Reminders and deliveries", "wallets\t3\t0\t7\t4\t0")
        self.check_layouts("deliveries")
        node.run("repair")
        self.eventually(lambda: "deliveries" not in self.shows("Entities of"))

    def test_dead_members_and_their_copies_are_not_shown_as_healthy(self):
        survivor, dead = self.survivor_of_three()
        self.browser.get(survivor.url + "#cluster")

        text = self.shows(*(f"{each}\tunreachable" for each in dead), "unknown\tunreachable")
        self.assertNotIn("lags", text)
        self.assertEqual(self.script("document.querySelectorAll('.shards .lost').length"), 48)
        self.check_layouts("no-leader")

    def test_the_first_rates_are_the_present_ones(self):
        [node] = self.start_nodes(1)
        node.run("million", 100_000)
        self.let_run(node, 3)
        self.browser.get(node.url)

        self.assertNotIn("Ping", self.shows("Stored events"))

    def test_a_search_is_in_the_address_and_leads_to_the_owner(self):
        nodes = self.start_nodes(2, workers=1)
        nodes[0].run("deposit", "a  b")
        is_first_owner = nodes[0].view("entity", type="accounts", id="a  b")["is_local"]
        owner, other = nodes if is_first_owner else reversed(nodes)
        self.browser.get(other.url + "#entities")
        self.shows("Entities of accounts")
        self.browser.find_element(By.ID, "id").send_keys("a  b")
        self.shows("a  b", "The page of that node")

        self.browser.refresh()
        self.shows("a  b", "The page of that node")
        self.assertEqual(self.browser.find_element(By.ID, "id").get_attribute("value"), "a  b")
        self.browser.find_element(By.LINK_TEXT, "The page of that node").click()

        self.shows("a  b", "It runs on this node")
        self.assertTrue(self.browser.current_url.startswith(owner.url))

    def test_without_a_reply_no_view_stands_for_another(self):
        [node] = self.start_nodes(1)
        self.browser.get(node.url + "#entities?type=accounts&id=alice")
        self.shows("It is in shard")
        node.kill()
        self.shows("It is in shard", "are old")

        self.browser.find_element(By.ID, "id").send_keys("2")
        self.assertNotIn("It is in shard", self.shows("unknown until the node replies"))
        self.open_view("cluster")
        self.shows("unknown until the node replies")

    def test_a_phone_shows_the_address_and_the_readiness(self):
        [node] = self.start_nodes(1)
        self.browser.get(node.url)
        self.shows(node.name)
        phone = {"width": 320, "height": 600, "deviceScaleFactor": 1, "mobile": False}
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", phone)
        self.addCleanup(self.browser.execute_cdp_cmd, "Emulation.clearDeviceMetricsOverride", {})

        self.assertEqual(self.script("program.scrollWidth"), self.script("program.clientWidth"))

    def test_the_data_view_has_each_structure_and_its_holder(self):
        [node] = self.start_nodes(1)
        node.run("data", "jobs")
        self.browser.get(node.url + "#data")

        self.shows("visits\tcounter\t42", "jobs\tqueue\t1", "nightly-report\tlock", node.name)

    def test_an_open_call_has_a_table(self):
        [node] = self.start_nodes(1)
        node.run("call", "order 7")
        self.browser.get(node.url + "#entities")

        self.shows("Calls to the outside", "Charge\torders\t1\t0\t0\torder 7 for")
        self.check_layouts("calls")

    def test_two_viewers_see_the_same_rate(self):
        [node] = self.start_nodes(1)
        node.run("hot", "star")  # 1,000 messages a second
        windows = [self.browser.current_window_handle]
        self.browser.get(node.url)
        self.browser.switch_to.new_window("window")
        windows.append(self.browser.current_window_handle)
        self.browser.get(node.url)

        for each in 3 * windows:
            self.browser.switch_to.window(each)
            self.assertNotIn("no reply", self.shows("is hot"))
            self.eventually(lambda: re.search(r"Ping\t(9\d\d|1,0\d\d)\t", self.shows("Ping")))
        self.browser.close()
        self.browser.switch_to.window(windows[0])

    def test_twelve_members_each_have_their_own_look(self):
        nodes = self.start_nodes(12, workers=1)
        self.browser.get(nodes[0].url + "#cluster")
        self.shows(*(each.name for each in nodes))

        swatches = "[...document.querySelectorAll('.swatch')]"
        looks = self.script(f"{swatches}.map((each) => getComputedStyle(each).background)")
        self.assertEqual(len(set(looks)), 12)
        self.check_layouts("twelve")

    def test_the_token_leaves_the_address(self):
        (self.folder / "token").write_text("0123456789abcdef+/=")
        program = self.start(f'token_file = "{self.folder}/token"')
        self.browser.get(program.url)
        self.assertNotIn("refuses", self.shows("needs a token"))
        self.browser.find_element(By.ID, "token").send_keys("wrong\n")
        self.shows("The node refuses this token")
        self.browser.get(program.url + "#token=0123456789abcdef+/=")
        self.shows("Nothing is stuck")
        self.assertEqual(self.browser.current_url, program.url)


class Health(ObserverTest):
    def test_a_handler_that_never_returns_ends_the_life_but_not_the_replies(self):
        [node] = self.start_nodes(1, workers=1)
        node.run("block", 3600)
        self.await_text(lambda: node.request("/alive").body, "stuck_worker")
        self.assertEqual(node.request("/alive").status, 503)
        for target in ("/", "/metrics", "/api/tree", "/api/losses", "/api/cluster"):
            self.assertEqual(node.request(target).status, 200)
        self.assertIn("/user/blocker handles Block", self.casty("top"))

    def test_a_million_entities_add_no_series(self):
        [node] = self.start_nodes(1)

        def series():
            return [each.rsplit(" ", 1)[0] for each in node.request("/metrics").body.splitlines()]

        node.run("million", 10_000)
        before = series()
        node.run("million", 1_000_000)
        self.eventually(lambda: node.metric('casty_entities{entity_type="agents"') == 1_000_000)
        self.assertEqual(series(), before)
        self.assertIn("idle", self.casty("entity", "agents", "999999"))
        self.assertIn("1,000,000", self.casty("top"))


class Prometheus(ObserverTest):
    def query(self, port, path, **parameters):
        url = f"http://127.0.0.1:{port}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(url) as response:
                return json.load(response)["data"]
        except OSError as failed:
            self.assertNotEqual(getattr(failed, "code", None), 400, parameters)
            return {}  # it is still starting

    def start_prometheus(self, node):
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        scrape = {"job_name": "casty", "static_configs": [{"targets": [f"127.0.0.1:{node.port}"]}]}
        intervals = {"scrape_interval": "1s", "evaluation_interval": "1s"}
        config = {"global": intervals, "rule_files": [str(RULES)], "scrape_configs": [scrape]}
        (self.folder / "prometheus.yml").write_text(json.dumps(config))
        server = subprocess.Popen(
            ["prometheus", f"--config.file={self.folder}/prometheus.yml", "--log.level=error",
             f"--storage.tsdb.path={self.folder}/data", f"--web.listen-address=127.0.0.1:{port}"],
        )  # fmt: skip
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        return port

    def check_listed(self, metrics):
        """The generated list has each served metric, with its kind, labels and help text."""
        rows = METRICS_LIST.read_text().replace("\\", "").replace("| |", "|  |").splitlines()
        families = re.findall(r"^# HELP (\w+) (.*)\n# TYPE \1 (\w+)\n((?:\w.*\n)+)", metrics, re.M)
        self.assertEqual(len(families), metrics.count("\n# TYPE "))
        for name, help_text, kind, samples in families:
            for sample in samples.splitlines():
                labels = re.findall(r'(\w+)="(?:\\.|[^"\\])*"', sample)
                cell = ", ".join(f"`{each}`" for each in labels if each != "le")
                self.assertIn(f"| `{name}` | {kind} | {cell} | {help_text} |", rows)

    def test_the_metrics_serve_the_rules_and_the_dashboard(self):
        [node] = self.start_nodes(1)
        for command, text in (("load", 10), ("data", "jobs"), ("fail", "x"), ("save", "a")):
            node.run(command, text)
        node.run("replicate-in", self.folder / "savings.db")  # only files have metrics of damage
        self.await_text(lambda: node.request("/metrics").body, "casty_replication_damaged_copies")
        metrics = node.request("/metrics").body
        subprocess.run(["promtool", "check", "metrics"], input=metrics, text=True, check=True)
        subprocess.run(["promtool", "check", "rules", RULES], check=True)
        known = set(re.findall(r"^casty_\w+", metrics, re.MULTILINE))
        self.check_listed(metrics)
        # Only a node with performers has metrics of calls, so call_runner_processes.py checks them.
        # Those of certificates need TLS: see client_credentials.cpp.
        # Those of a gateway are checked in http/behind_nginx.py.
        used = re.findall(r"casty_(?!call|certificate|http)\w+", RULES.read_text())
        self.assertLessEqual(set(used), known)

        port = self.start_prometheus(node)

        for panel in json.loads(DASHBOARD.read_text())["panels"]:
            for target in panel.get("targets", []):
                text = target["expr"].replace("$__rate_interval", "1m")
                text = text.replace("$job", "casty").replace("$instance", ".+")
                with self.subTest(expression=text):
                    self.eventually(lambda: self.query(port, "query", query=text).get("result"))
        node.run("block", 3600)
        self.await_text(lambda: json.dumps(self.query(port, "alerts")), "CastyWorkerBlocked")


if __name__ == "__main__":
    main()
