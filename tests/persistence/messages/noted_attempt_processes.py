#!/usr/bin/env python3
"""One reminder crashes each process that handles it. A supervisor starts the nodes again.

usage: noted_attempt_processes.py CASTY NODE
"""

import json
import os
import pathlib
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from processes import Server, attempt, check, run, run_together, wait_until  # noqa: E402

CASTY, NODE = sys.argv[1:]
PORTS = ["25790", "25791", "25792"]


class Supervisor:
    def __init__(self, folder):
        self.folder = folder
        self.starts = 0
        self.nodes = {port: self.start(port) for port in PORTS}

    def start(self, port):
        self.starts += 1
        (self.folder / port).mkdir(exist_ok=True)
        return Server([NODE, self.folder / port, port, *PORTS], self.folder / f"{self.starts}.log",
                      env={**os.environ, "XDG_RUNTIME_DIR": str(self.folder)})

    def has_logged(self, *parts):
        """Also starts the nodes that have ended."""
        for port, node in self.nodes.items():
            if node.has_ended():
                self.nodes[port] = self.start(port)
        return any(all(part in line for part in parts) for log in self.folder.glob("*.log")
                   for line in log.read_text().splitlines())

    def ask(self, line):
        return self.nodes[PORTS[0]].ask(line)

    def order(self, *words, command=run):
        return command(CASTY, "entity", "alarms", "bad", *words, "--node", f"127.0.0.1:{PORTS[0]}",
                       XDG_RUNTIME_DIR=str(self.folder))


def hold_and_drop(nodes):
    others = [f"good{number}" for number in range(30)]
    for name in others:
        wait_until(f"{name} is set", lambda name=name: nodes.ask(f"remind {name} 0") == ["0"])
    check(nodes.ask("remind bad 1") == ["0"], "the reminder was not set")
    wait_until("the log names the entity", lambda: nodes.has_logged("is poison", "entity=bad"))
    for name in others:
        wait_until(f"{name} has rung", lambda name=name: nodes.ask(f"count {name}") == ["1"])
    check(nodes.ask("count bad") == ["0"], "the entity of the held reminder does not serve")
    check(nodes.starts == len(PORTS) + 3, f"{nodes.starts} processes have started")

    [item] = json.loads(nodes.order("--work", "--json"))["items"]
    check((item["item"], item["state"]) == ("reminder:ring", "held"), item)
    check("reminder:ring  Due" in nodes.order("--work"), "the table lacks the reminder")
    status, text = nodes.order("--retry", "reminder:other", command=attempt)
    check(status != 0 and "no such item" in text, text)
    check("Dropped reminder:ring" in nodes.order("--drop", "reminder:ring", "--yes"), "no drop")
    check("no reminders" in nodes.order("--work"), "the reminder has stayed")
    wait_until("the drop is logged", lambda: nodes.has_logged("an operator has dropped"))


def crashing_reminder():
    with tempfile.TemporaryDirectory() as folder:
        nodes = Supervisor(pathlib.Path(folder))
        try:
            hold_and_drop(nodes)
        finally:
            for node in nodes.nodes.values():
                node.kill()


if __name__ == "__main__":
    sys.exit(run_together({"crashing reminder": crashing_reminder}))
