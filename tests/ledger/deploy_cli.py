#!/usr/bin/env python3
"""Runs the containers of examples/deploy as processes, with their commands and configurations.

Addresses on the loopback replace those of the pods, and temporary folders replace the volumes.

usage: deploy_cli.py LEDGER POSTGRES_PROGRAMS [TEST...]
"""

import contextlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))
from etcd_cluster import EtcdCluster  # noqa: E402
from postgres_server import PostgresServer  # noqa: E402

LEDGER, POSTGRES_PROGRAMS = None, None
TIMEOUT = 90  # seconds
NETWORK = f"127.10.{os.getpid() % 250}"
ROWS = "id,kind,account,amount_cents,other_account\n1,deposit,anna,100,\n2,transfer,anna,30,bert\n"


class Pods(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.environment = {**os.environ, "SECRET": "s" * 32}
        self.environment["PATH"] = f"{LEDGER.parent}:{os.environ['PATH']}"
        self.pods = {}

    def load(self, name):
        objects = list(yaml.safe_load_all((ROOT / "examples/deploy" / name).read_text()))
        self.config = objects[0]["data"]["casty.toml"]
        [self.container] = objects[-1]["spec"]["template"]["spec"]["containers"]

    def start(self, number, options=""):
        host, home = f"{NETWORK}.{number + 1}", self.folder / str(number)

        def placed(text):
            text = re.sub(r"ledger-(\d)\.ledger", lambda pod: f"{NETWORK}.{int(pod[1]) + 1}", text)
            text = text.replace("@POD@.ledger", "@POD@").replace("0.0.0.0", host)
            return re.sub(r"/(etc|run|var/lib)/", rf"{home}/\1/", text)

        for mount in self.container["volumeMounts"]:
            pathlib.Path(placed(mount["mountPath"])).mkdir(parents=True, exist_ok=True)
        (home / "etc/ledger/casty.toml").write_text(placed(self.config))
        (home / "etc/token/token").write_text("t" * 32)
        *shell, script = self.container["command"]
        own = {"POD": host, "XDG_RUNTIME_DIR": str(home / "run/ledger")}
        self.pods[number] = subprocess.Popen(
            [*shell, placed(script).rstrip() + options], env={**self.environment, **own},
            cwd=self.folder, stdout=subprocess.PIPE, text=True,
        )  # fmt: skip
        self.addCleanup(self.kill, number)

    def kill(self, number):
        if process := self.pods.pop(number, None):
            with process:
                process.kill()

    def wait_for_probes(self):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        ports = {each["name"]: each["containerPort"] for each in self.container["ports"]}
        deadline = time.monotonic() + TIMEOUT
        for number, process in self.pods.items():
            for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
                get = self.container[probe]["httpGet"]
                url = f"http://{NETWORK}.{number + 1}:{ports[get['port']]}{get['path']}"
                while True:
                    with contextlib.suppress(OSError), opener.open(url, timeout=5):
                        break
                    self.assertIsNone(process.poll())
                    self.assertLess(time.monotonic(), deadline, url)
                    time.sleep(0.1)

    def replace_pods(self, first, second):
        """All pods are killed, and the next ones settle a file."""
        for number in first:
            self.start(number)
        self.wait_for_probes()
        for number in first:
            self.kill(number)
        (self.folder / "in.csv").write_text(ROWS)
        for number in second:
            self.start(number, " in.csv --verify" if number == second[0] else "")
        self.wait_for_probes()
        self.assertIn("verified: yes\n", self.pods[second[0]].stdout)

    def use_database(self):
        server = PostgresServer(POSTGRES_PROGRAMS)
        self.addCleanup(server.stop)
        subprocess.run(server.client("-c", "CREATE DATABASE ledger"), check=True)
        self.environment.update(PGHOST=server.folder.name, PGUSER="casty")

    def test_the_stateful_set_continues_with_its_volumes(self):
        self.load("statefulset.yaml")
        self.replace_pods([0, 1, 2], [0, 1, 2])

    def test_the_deployment_continues_at_new_addresses(self):
        self.use_database()
        self.load("deployment.yaml")
        self.replace_pods([0, 1, 2], [3, 4])

    def test_the_stateful_set_works_with_etcd_in_place_of_its_founders(self):
        etcd = EtcdCluster(f"{NETWORK}.99", 1)
        self.addCleanup(etcd.stop)
        self.load("statefulset.yaml")
        self.config = re.sub(r"(seed_nodes|data_dir) = .*", "", self.config)
        self.config += f"[cluster.log]\nengine = 'etcd'\nendpoints = ['{etcd.leader()}']\n"
        self.replace_pods([0, 1, 2], [0, 1, 2])


if __name__ == "__main__":
    LEDGER, POSTGRES_PROGRAMS = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
