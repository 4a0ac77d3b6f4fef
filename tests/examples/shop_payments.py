#!/usr/bin/env python3
"""Three nodes of the shop are killed in turn while cards pay. The bank must agree with the orders.

usage: shop_payments.py SHOP SHOP_CLIENT FOLDER_OF_POSTGRESQL
"""

import collections
import concurrent.futures
import contextlib
import functools
import http.client
import os
import pathlib
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from postgres_server import PostgresServer  # noqa: E402
from processes import TIMEOUT, Server, check, run_together, wait_until  # noqa: E402

SHOP, CLIENT, POSTGRES = sys.argv[1:]
BUYERS = 24
KILLS = 6
ENDS = ("paid", "declined")


class Shop:
    def __init__(self, stack, number, storage):
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.host = f"127.{30 + number}.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
        self.seeds = [f"{self.host}:{25520 + each}" for each in range(3)]
        self.storage = storage
        bank = stack.enter_context(Server([SHOP, "--bank", "0"]))
        self.bank_port = int(bank.process.stdout.readline())
        self.nodes = [self.start(each) for each in range(3)]
        self.is_open = True

    def start(self, node):
        storage = self.storage or f"sqlite:{self.folder}/{node}.db"
        config = self.folder / f"{node}.toml"
        config.write_text(
            f"[cluster]\nhost = '{self.host}'\nport = {25520 + node}\nseed_nodes = {self.seeds}\n"
            f"data_dir = '{self.folder}/{node}'\nstorage = '{storage}'\n"
        )
        command = [SHOP, "--config", config, str(self.bank_port)]
        return self.stack.enter_context(Server(command, self.folder / f"{node}.log"))

    def first_line(self, attempt, *words):
        """Of a client, which is then ended, like a front end that dies."""
        command = [CLIENT, self.seeds[attempt % 3], *words]
        with subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as client:
            line = next((each for each in client.stdout if not each[0].isdigit()), "")
            client.terminate()
        return line.strip()

    def until(self, parts, *words):
        """Repeats a command until its first line has one of the parts."""
        deadline = time.monotonic() + 2 * TIMEOUT
        for attempt in range(sys.maxsize):
            line = self.first_line(attempt, *words)
            if found := [each for each in parts if each in line]:
                return found[0]
            check(time.monotonic() < deadline, f"{words} has only printed: {line}")
            time.sleep(1)  # limits the rate of the attempts

    def buy(self, buyer):
        """Returns the end of each order, by its card."""
        ends = {}
        while self.is_open:
            order = f"order-{buyer}-{len(ends)}"
            card = f"silent-{order}" if buyer % 8 == 0 else order
            price = 200_000 if buyer % 8 == 1 else 100
            self.until([": open", "exists already"], "place", order, "alice", str(price), "3600")
            self.until([f"{order}: ", "is not open"], "pay-by-card", order, "alice", card)
            ends[f"{price} {card}"] = self.until(ENDS, "follow", order)
        return ends

    def kill_nodes_in_turn(self):
        try:
            for kill in range(KILLS):
                time.sleep(11)  # the time of the load between two kills
                self.nodes[kill % 3].kill()
                self.nodes[kill % 3] = self.start(kill % 3)
        finally:
            self.is_open = False

    def charges(self):
        bank = http.client.HTTPConnection("127.0.0.1", self.bank_port, timeout=TIMEOUT)
        bank.request("GET", "/charges")
        return sorted(bank.getresponse().read().decode().splitlines())


def pay_under_kills(number, uses_postgres):
    with contextlib.ExitStack() as stack:
        storage = None
        if uses_postgres:
            server = PostgresServer(POSTGRES)
            stack.callback(server.stop)
            storage = f"postgresql:///postgres?user=casty&host={server.folder.name}"
        shop = Shop(stack, number, storage)
        wait_until("the shop serves", lambda: shop.first_line(0, "follow", "a") == "a: none")
        with concurrent.futures.ThreadPoolExecutor(BUYERS) as pool:
            buyers = [pool.submit(shop.buy, each) for each in range(BUYERS)]
            shop.kill_nodes_in_turn()
        ends = {card: end for each in buyers for card, end in each.result().items()}

        paid = sorted(card for card, end in ends.items() if end == "paid")
        charges = shop.charges()
        print(f"PostgreSQL: {uses_postgres}, {dict(collections.Counter(ends.values()))}")
        check(charges == paid, f"the bank and the orders differ: {set(charges) ^ set(paid)}")
        check(len(paid) >= BUYERS, f"only {len(paid)} orders were paid")
        check(any("silent" in each for each in ends), "no charge had an unknown outcome")
        check(not any("silent" in each for each in paid), "a card without a reply has paid")


cases = {
    "files": functools.partial(pay_under_kills, 0, False),
    "PostgreSQL": functools.partial(pay_under_kills, 1, True),
}
sys.exit(run_together(cases, at_once=1))
