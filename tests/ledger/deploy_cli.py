#!/usr/bin/env python3
"""Runs the containers and the unit of examples/deploy as processes, with their commands.

Each pod has a network namespace, and temporary folders replace the volumes. It needs root.

usage: deploy_cli.py LEDGER CASTY POSTGRES_PROGRAMS [TEST...]
"""

import contextlib
import json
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

POSTGRES_PROGRAMS = None
TIMEOUT = 90  # seconds
IPV4, IPV6 = "192.0.2.", "2001:db8::"
PODS = 5
SECRETS = {"secret": 'aaaaaaaa/b&c"d\\$e+=\n', "token": "t" * 32}
ROWS = "id,kind,account,amount_cents,other_account\n1,deposit,anna,100,\n2,transfer,anna,30,bert\n"


def run(command):
    return subprocess.check_output(command.split(), text=True, timeout=TIMEOUT)


class Pods(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.environment = {**os.environ, "VERSION": "1.2.3"}
        self.pods = {}

    def connect(self, network):
        """Gives the pods addresses and names. This process has the address 99."""
        self.hosts = [f"{network}{number + 1}" for number in range(PODS)]
        suffix = "/64 nodad" if network == IPV6 else "/24"
        run("ip link add pods up address 02:00:00:00:00:99 type bridge")
        self.addCleanup(run, "ip link del pods")
        run(f"ip addr add {network}99{suffix} dev pods")
        for number, host in enumerate(self.hosts):
            pod = f"ledger-{number}"
            run(f"ip netns add {pod}")
            self.addCleanup(run, f"ip netns del {pod}")
            run(f"ip link add {pod} up master pods type veth peer name eth0 netns {pod}")
            self.addCleanup(run, f"ip link del {pod}")
            run(f"ip -n {pod} addr add {host}{suffix} dev eth0")
            run(f"ip -n {pod} link set eth0 up")
            run(f"ip -n {pod} link set lo up")
        names = [f"{host} ledger-{number}.ledger\n" for number, host in enumerate(self.hosts)]
        (self.folder / "hosts").write_text("".join(names))
        run(f"mount --bind {self.folder}/hosts /etc/hosts")
        self.addCleanup(run, "umount /etc/hosts")

    def load(self, name, network):
        self.connect(network)
        objects = list(yaml.safe_load_all((ROOT / "examples/deploy" / name).read_text()))
        pod = objects[-1]["spec"]["template"]["spec"]
        [self.container] = pod["containers"]
        self.volumes = {each["name"]: each for each in pod["volumes"]}
        *self.shell, self.script = self.container["command"]

    def start(self, number, options=""):
        name = f"ledger-{number}"

        def placed(text):
            return re.sub(r"/(etc|run|var/lib)/", rf"{self.folder}/{number}/\1/", text)

        for mount in self.container["volumeMounts"]:
            folder = pathlib.Path(placed(mount["mountPath"]))
            folder.mkdir(parents=True, exist_ok=True)
            for item in self.volumes.get(mount["name"], {}).get("secret", {}).get("items", []):
                (folder / item["path"]).write_text(SECRETS[item["key"]])
        fields = {"metadata.name": name, "status.podIP": self.hosts[number]}
        own = {"XDG_RUNTIME_DIR": placed("/run/ledger")}
        for each in self.container["env"]:
            if field := each.get("valueFrom", {}).get("fieldRef"):
                own[each["name"]] = fields[field["fieldPath"]]
        self.pods[number] = subprocess.Popen(
            ["ip", "netns", "exec", name, *self.shell, placed(self.script).rstrip() + options],
            env={**self.environment, **own}, cwd=self.folder, stdout=subprocess.PIPE, text=True,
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
            host = f"[{self.hosts[number]}]" if ":" in self.hosts[number] else self.hosts[number]
            for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
                get = self.container[probe]["httpGet"]
                url = f"http://{host}:{ports[get['port']]}{get['path']}"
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
        sockets = f"XDG_RUNTIME_DIR={self.folder}/{second[0]}/run/ledger"
        members = json.loads(run(f"env {sockets} casty cluster members --json"))["members"]
        self.assertEqual({each["version"] for each in members}, {"1.2.3"})

    def use_database(self):
        server = PostgresServer(POSTGRES_PROGRAMS)
        self.addCleanup(server.stop)
        subprocess.run(server.client("-c", "CREATE DATABASE ledger"), check=True)
        self.environment.update(PGHOST=server.folder.name, PGUSER="casty")

    def test_the_stateful_set_continues_with_its_volumes(self):
        self.load("statefulset.yaml", IPV4)
        self.replace_pods([0, 1, 2], [0, 1, 2])

    def test_the_deployment_continues_at_new_addresses(self):
        self.use_database()
        self.load("deployment.yaml", IPV4)
        self.replace_pods([0, 1, 2], [3, 4])

    def test_the_stateful_set_works_with_only_ipv6(self):
        self.load("statefulset.yaml", IPV6)
        self.replace_pods([], [0, 1, 2])

    def test_the_deployment_works_with_only_ipv6(self):
        self.use_database()
        self.load("deployment.yaml", IPV6)
        self.replace_pods([], [0, 1, 2])

    def test_the_stateful_set_works_with_etcd_in_place_of_its_founders(self):
        self.load("statefulset.yaml", IPV4)
        etcd = EtcdCluster(f"{IPV4}99", 1)
        self.addCleanup(etcd.stop)
        log = f"[cluster.log]\nengine = 'etcd'\nendpoints = ['{etcd.leader()}']\n"
        self.script = re.sub(r"(seed_nodes|data_dir) = .*", "", self.script)
        self.script = self.script.replace("[observe]", log + "[observe]")
        self.replace_pods([0, 1, 2], [0, 1, 2])


class Unit(unittest.TestCase):
    def test_the_operator_reaches_the_node_and_a_stop_is_a_success(self):
        text = (ROOT / "examples/deploy/ledger.service").read_text()
        text = re.sub("%[dSt]", "/run", text).replace("/usr/local/bin/", "")
        unit = dict(re.findall(r"^(\w+)=(.*)", text, re.MULTILINE))
        user, look = re.search(r"sudo -u (\w+) (.*)", text).groups()
        self.assertEqual(user, unit["User"])
        # The capability lets the user run programs from a private build folder.
        as_user = ("setpriv --reuid=61234 --inh-caps=+dac_read_search "
                   "--ambient-caps=+dac_read_search")  # fmt: skip
        run(f"install -d -o 61234 /run/{unit['RuntimeDirectory']}")
        pathlib.Path("/run/casty.toml").write_text("cluster.required_quorum = 1\n")

        command = f"{as_user} env {unit['Environment']} {unit['ExecStart']}"
        node = subprocess.Popen(command.split(), stderr=subprocess.PIPE, text=True)
        self.addCleanup(node.communicate)
        self.addCleanup(node.kill)
        self.assertTrue(any("this node is up" in line for line in node.stderr))

        self.assertIn("127.0.0.1:25520", run(f"{as_user} {look}"))
        node.terminate()
        self.assertIn(str(node.wait(TIMEOUT)), unit["SuccessExitStatus"].split())


if __name__ == "__main__":
    if sys.argv[1] != "--isolated":
        again = [sys.executable, "-B", sys.argv[0], "--isolated", *sys.argv[1:]]
        os.execvp("unshare", ["unshare", "--mount", "--net", *again])
    run("mount -n -t tmpfs run /run")
    run("ip link set lo up")
    for program in sys.argv[2:4]:
        os.environ["PATH"] = f"{pathlib.Path(program).resolve().parent}:{os.environ['PATH']}"
    POSTGRES_PROGRAMS = sys.argv[4]
    unittest.main(argv=[sys.argv[0], *sys.argv[5:]])
