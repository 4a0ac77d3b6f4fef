#!/usr/bin/env python3
"""Real nodes call a bank while an operator updates, stops and inspects them.

usage: call_runner_processes.py CASTY NODE [CASE...]
"""

import collections
import concurrent.futures
import contextlib
import functools
import http.client
import json
import os
import pathlib
import random
import re
import socketserver
import sys
import tempfile
import threading

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests/support"), str(ROOT / "tests/http")]
from gateways import Gateway, hosts, settings_of  # noqa: E402
from processes import TIMEOUT, check, run, run_together, wait_until  # noqa: E402

CASTY, NODE, *CHOSEN = sys.argv[1:]
FAILURE = "the bank has closed the connection"
INTERNAL_NAMES = r"attempt_order|/user/performer|/user/\$.*(call_offer|calls_review)"


class BankConnection(socketserver.StreamRequestHandler):
    """The id of an order selects the reaction: "down", "hung", "slow", or an immediate reply."""

    def handle(self):
        with contextlib.suppress(OSError, ValueError):  # the node has ended
            order, key = self.rfile.readline().decode().split()
            self.server.attempts.append((order, key))
            if order.startswith("hung"):
                self.server.repaired.wait()
            elif order.startswith("slow"):
                self.server.repaired.wait(random.Random(order).uniform(0, 3))
            if not order.startswith("down"):
                self.wfile.write(b"Y")


class Bank(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 256

    def __init__(self):
        super().__init__(("127.0.0.1", 0), BankConnection)
        self.attempts = []
        self.repaired = threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def keys_of(self, order):
        """The idempotency key of each attempt."""
        return [key for each, key in self.attempts if each == order]


class Service:
    """A bank and its nodes. The stack ends them."""

    def __init__(self, stack, host):
        self.stack = stack
        self.host = host
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.bank = stack.enter_context(Bank())
        stack.callback(self.bank.shutdown)
        self.nodes = {}

    def start(self, number=0, count=1, version=1, grace=5, timeout=1, at_once=1, abandoned_max=0):
        folder = self.folder / str(number)
        more = (f"data_dir = '{folder}/cluster'\nversion = '{version}.0.0'\n"
                f"[system]\nworkers = 2\nshutdown_deadline_seconds = {2 * grace}\n"
                f"[observe]\nhost = '{self.host}'\nport = {9464 + number}")
        settings = settings_of(self.host, number, f"sqlite:{folder}/events.db", count, more)
        options = map(str, (self.bank.server_address[1], timeout, at_once, abandoned_max))
        self.nodes[number] = self.stack.enter_context(Gateway(NODE, folder, settings, *options))

    def stop(self, number=0):
        process = self.nodes.pop(number).process
        process.terminate()
        check(process.wait(TIMEOUT) == 0, f"node {number} has exited with {process.returncode}")

    def observe(self, number, path):
        link = http.client.HTTPConnection(self.host, 9464 + number, timeout=TIMEOUT)
        with contextlib.closing(link):
            link.request("GET", path)
            reply = link.getresponse()
            return reply.status, reply.read().decode()

    def metric(self, name, number=0):
        _, text = self.observe(number, "/metrics")
        return sum(map(float, re.findall(rf"(?m)^casty_{name}{{.* (\S+)$", text)))

    def request(self, order, message, key=None, **fields):
        """Retries at any node until the request succeeds, and returns its reply."""
        def send():
            node = random.choice(list(self.nodes.values()))
            with contextlib.suppress(OSError, http.client.HTTPException):
                status, reply = node.call(f"/orders/{order}/{message}", fields, key)
                return [reply] if status < 300 else None

        return wait_until(f"{order} replies to {message}", send)[0]

    def pay(self, order, **fields):
        self.request(order, "Pay", "payment", **fields)

    def await_attempts(self, order, count=1):
        """Returns the name of the call as an item."""
        wait_until(f"{order} has {count} attempts", lambda: len(self.bank.keys_of(order)) >= count)
        [key] = set(self.bank.keys_of(order))
        return f"call:{key}"

    def await_outcome(self, order, expected):
        found = wait_until(f"{order} has an outcome", lambda: self.request(order, "GetOutcomes"))
        check(found == [expected], f"{order} has the outcomes {found}")

    def casty(self, *words):
        text = run(CASTY, *words, "--node", f"{self.host}:25520")
        check(not re.search(INTERNAL_NAMES, text), f"the output has internal names:\n{text}")
        return text

    def entity(self, order, *words):
        return self.casty("entity", "orders", order, *words)

    def log(self):
        return "".join(each.read_text() for each in sorted(self.folder.glob("*/log")))


def await_text(read, *patterns):
    def matches():
        text = read()
        return all(re.search(each, text) for each in patterns)

    wait_until(f"the text has {patterns}", matches)


def rolling_update(service):
    start = functools.partial(service.start, count=3, grace=20, timeout=30, at_once=64)
    is_over = threading.Event()
    orders = []

    def buy(buyer):
        while not is_over.wait(0.25):
            orders.append(order := f"slow-{buyer}-{len(orders)}")
            service.pay(order, limit=60)

    def await_readiness():
        wait_until("all nodes are ready",
                   lambda: all(service.observe(each, "/ready")[0] == 200 for each in range(3)))

    def await_calls(number):
        wait_until(f"node {number} runs calls", lambda: service.metric("calls_open", number) >= 3)

    for number in range(3):
        start(number)
    await_readiness()
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        buyers = [pool.submit(buy, each) for each in range(6)]
        try:
            for number in range(3):
                await_calls(number)
                service.stop(number)
                start(number, version=2)
                await_readiness()
            await_calls(2)  # its shards come from nodes whose attempts continue
        finally:
            is_over.set()
    for each in buyers:
        each.result()

    for order in orders:
        service.await_outcome(order, "paid")
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(service.stop, range(3)))
    attempts = collections.Counter(order for order, _ in service.bank.attempts)
    wrong = {order: attempts[order] for order in orders if attempts[order] != 1}
    check(not wrong, f"of {len(orders)} orders, these have not had one attempt: {wrong}")


def stop_with_a_hung_performer(service):
    service.start()
    service.pay("hung")
    service.await_attempts("hung")

    service.stop()

    await_text(service.log, "performers have not returned.*Charge for 'orders/hung'")
    check(not re.search(r" error |/user/\$", service.log()), "the log has errors or internal names")
    service.bank.repaired.set()
    service.start()
    service.await_outcome("hung", "paid")


def hung_attempt_keeps_its_slot(service):
    service.start()
    service.pay("hung")
    item = service.await_attempts("hung")
    service.pay("healthy")

    await_text(lambda: service.casty("top"),
               "PROBLEM .*Charge.*'orders/hung'.*raise call_options::abandoned_max",
               r"payments::Charge +orders +2 +1 +1 +hung \(", r"\(casty's own\) +[1-4]?\d %")
    await_text(lambda: service.casty("tree"), "performer of payments::Charge for 'orders/hung'")
    await_text(service.log, f"beyond its timeout.*entity=orders/hung item={item}")
    check(not service.bank.keys_of("healthy"), "the performer has exceeded at_once")
    service.bank.repaired.set()
    service.await_outcome("hung", "paid")
    service.await_outcome("healthy", "paid")


def abandoned_attempt_frees_its_slot(service):
    service.start(abandoned_max=64)
    service.pay("hung")
    item = service.await_attempts("hung")
    service.pay("healthy")

    service.await_outcome("healthy", "paid")
    service.entity("hung", "--drop", item, "--yes")
    service.await_outcome("hung", "unanswered")
    service.bank.repaired.set()
    await_text(service.log, f"reply has arrived after the end.*entity=orders/hung item={item}")
    service.await_outcome("hung", "unanswered")


def old_call_is_shown_and_dropped(service):
    service.start()
    service.pay("down")
    item = service.await_attempts("down")

    await_text(service.log, f"a call has failed.*entity=orders/down item={item}.*{FAILURE}")
    await_text(lambda: service.entity("down", "--show"),
               f"{item} +payments::Charge +open ", f"last failure: {FAILURE}")
    [listed] = json.loads(service.entity("down", "--work", "--json"))["items"]
    check(listed["state"] == "unanswered", f"the open call is listed as {listed}")
    wait_until("the call is old", lambda: service.metric("call_oldest_seconds") >= 30, pause=1)
    await_text(lambda: service.casty("top"), "PROBLEM .*Charge of 'orders/down' has had no reply")

    text = service.entity("down", "--drop", item, "--yes")
    check("gets the outcome unanswered" in text, text)
    service.await_outcome("down", "unanswered")
    wait_until("the alert ends", lambda: service.metric("call_oldest_seconds") == 0)


def drop_reports_a_missing_outcome(service):
    service.start()
    service.request("down", "Confirm", "receipt")

    text = service.entity("down", "--drop", service.await_attempts("down"), "--yes")

    check("will get no outcome" in text, text)
    check("call:" not in service.entity("down", "--work"), "the call has stayed")
    check(service.request("down", "GetOutcomes") == [], "the entity has got an outcome")


def unanswered_call_keeps_its_failure(service):
    service.start(timeout=5)
    service.pay("down", limit=10)
    item = service.await_attempts("down")

    service.await_outcome("down", "unanswered")

    await_text(lambda: service.entity("down", "--show"),
               f"{item} +payments::Charge +ended .*unanswered", f"last failure: {FAILURE}")
    await_text(service.log, f"is unanswered.*entity=orders/down item={item}.*{FAILURE}")
    check(service.metric("calls_unanswered_total") == 1, "the call was not counted once")
    _, metrics = service.observe(0, "/metrics")
    for name in re.findall(r"casty_call\w+", (ROOT / "tools/monitoring/alerts.yml").read_text()):
        check(f"\n{name}{{" in metrics, f"an alert rule reads the unknown metric {name}")


def run_case(case, host):
    with contextlib.ExitStack() as stack:
        service = Service(stack, host)
        try:
            case(service)
        except Exception:
            print(f"the log of {case.__name__}:\n{service.log()}")
            raise


CASES = [rolling_update, stop_with_a_hung_performer, hung_attempt_keeps_its_slot,
         abandoned_attempt_frees_its_slot, old_call_is_shown_and_dropped,
         drop_reports_a_missing_outcome, unanswered_call_keeps_its_failure]

if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as sockets:
        os.environ["XDG_RUNTIME_DIR"] = sockets
        sys.exit(run_together({each.__name__: functools.partial(run_case, each, next(hosts))
                               for each in CASES if not CHOSEN or each.__name__ in CHOSEN}))
