#!/usr/bin/env python3
"""Runs examples/deploy/ledger.service under a real systemd, with the commands of its first lines.

The container has no network, and sees /usr and the build folder read-only. It needs root.

usage: systemd_unit.py BUILD_FOLDER LEDGER CASTY
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import uuid

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))
from processes import TIMEOUT, attempt, check, run_together, wait_until  # noqa: E402

BUILD, LEDGER, CASTY = (pathlib.Path(each).resolve() for each in sys.argv[1:4])
UNIT = (ROOT / "examples/deploy/ledger.service").read_text()
SETTINGS = """[system]
name = "ledger"
[observe]
port = 9464
[cluster]
host = "127.0.0.1"
data_dir = "/var/lib/ledger/cluster"
[cluster.tls]
ca = "/etc/ledger/tls/ca.pem"
certificate = "/etc/ledger/tls/node.pem"
key = "/etc/ledger/tls/node.key"
"""


def command_in_unit(beginning):
    return re.search(f"^#.* ({beginning} .*)", UNIT, re.MULTILINE)[1]


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def create_image(image):
    image.chmod(0o755)
    for each in ("bin", "lib", "lib64", "sbin"):
        (image / each).symlink_to(f"usr/{each}")
    write(image / "usr/lib/os-release", pathlib.Path("/usr/lib/os-release").read_text())
    write(image / "etc/machine-id", uuid.uuid4().hex)
    write(image / "etc/passwd", "root:x:0:0::/:/bin/sh\n")
    write(image / "etc/group", "root:x:0:\n")
    write(image / "etc/ssl/openssl.cnf", "")
    units = image / "etc/systemd/system"
    write(units / "ledger.service", UNIT)
    write(units / "trial.target", "[Unit]\nWants=systemd-journald.service\n")
    # These would try to change the machine outside of the container.
    for each in "binfmt firstboot modules-load pstore random-seed repart sysctl timesyncd".split():
        (units / f"systemd-{each}.service").symlink_to("/dev/null")
    write(image / "etc/ledger/casty.toml", SETTINGS)
    (image / "etc/ledger/casty.toml").chmod(0o600)
    (image / "programs").mkdir()
    shutil.copy(ROOT / "tools/casty-cert", image / "programs")
    for each in (LEDGER, CASTY):
        (image / "programs" / each.name).symlink_to("/opt/build" / each.relative_to(BUILD))


def remove_group(group):
    for folder, _, _ in os.walk(group, topdown=False):
        os.rmdir(folder)


class Container:
    """The stack ends it. Without a systemd outside, it needs control groups of its own."""

    def __init__(self, stack):
        image = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        create_image(image)
        script = "mount -t tmpfs run /run"
        for each in ("systemd", "unified", ""):
            parent = pathlib.Path("/sys/fs/cgroup", each)
            if (parent / "cgroup.procs").exists():
                group = parent / f"casty-test-{os.getpid()}"
                group.mkdir()
                stack.callback(remove_group, group)
                script += f"; echo $$ >{group}/cgroup.procs"
        process = subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec", script + '; exec "$@"', "sh", "systemd-nspawn",
             "--quiet", "--boot", f"--directory={image}", "--register=no", "--keep-unit",
             "--private-network", "--link-journal=no", "--resolv-conf=off", "--timezone=off",
             "--console=pipe", "--bind-ro=/usr", f"--bind-ro={BUILD}:/opt/build",
             f"--bind-ro={image}/programs:/usr/local/bin", "systemd.unit=trial.target"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        stack.callback(process.wait, TIMEOUT)
        stack.callback(process.terminate)

        def find_init():
            check(process.poll() is None, "the container has not started")
            return attempt("pgrep", "--parent", process.pid, "--exact", "systemd")[1].strip()

        self.init = wait_until("systemd runs", find_init)
        question = "systemctl is-active trial.target"
        wait_until("it has booted", lambda: self.attempt(question)[0] == 0)

    def attempt(self, script):
        return attempt("nsenter", "--target", self.init, "--mount", "--pid", "--net", "--uts",
                       "--ipc", "env", "-i", "PATH=/usr/local/bin:/usr/bin:/usr/sbin",
                       "sh", "-ec", script)

    def run(self, script):
        status, output = self.attempt(script)
        check(status == 0, f"{script} has failed: {output}")
        return output

    def as_operator(self, words):
        """The container has no configuration for sudo, so setpriv changes the user."""
        documented = command_in_unit("sudo")
        user, command = re.fullmatch(r"sudo -u (\w+) (.* casty) .*", documented).groups()
        return self.run(f"setpriv --reuid={user} --regid={user} --clear-groups {command} {words}")

    def issue_certificate(self, days, host="127.0.0.1"):
        self.run(f"casty-cert node /etc/ledger/tls node --host {host} --days {days} --force")
        self.run(command_in_unit("chown"))

    def certificate_days(self):
        metrics = self.run("curl --silent --fail 127.0.0.1:9464/metrics")
        return int(re.search(r'expiry_seconds\{certificate="node"\} (\d+)', metrics)[1]) / 86_400

    def process(self):
        return self.run("systemctl show --property MainPID ledger")


def the_node_starts_with_tls(container):
    container.run(command_in_unit("useradd"))
    container.run("casty-cert ca /etc/ledger/tls")
    container.issue_certificate(20)
    container.run(command_in_unit("systemctl"))
    wait_until("the node is ready",
               lambda: container.attempt("curl --silent --fail 127.0.0.1:9464/ready")[0] == 0)
    check(len(json.loads(container.as_operator("cluster members --json"))["members"]) == 1,
          "the operator does not reach the node")


def backups_reach_its_folder_and_others(container):
    for folder in ("/var/lib/ledger", "/var/tmp"):
        container.as_operator(f"cluster export {folder}/backup.archive")
        container.as_operator(f"cluster backup accounts {folder}/backup.sqlite")
        for name in ("backup.archive", "backup.sqlite"):
            container.as_operator(f"journal check --file {folder}/{name}")


def a_renewal_needs_no_restart(container):
    process = container.process()
    container.issue_certificate(90)
    wait_until("the node takes the renewal", lambda: container.certificate_days() > 80)
    check(container.process() == process, "the node has restarted")


def an_error_has_its_priority_in_the_journal(container):
    def lines(priority):
        return container.run(f"journalctl --unit ledger --priority {priority} --output cat")

    container.issue_certificate(200, "192.0.2.1")
    wait_until("the error appears", lambda: "new certificates cannot be used" in lines("err"))
    check("this node is up" in lines("info"), "a line is missing")
    check("this node is up" not in lines("warning"), "an ordinary line counts as a warning")
    check(not re.search(r"^<\d>", lines("debug"), re.MULTILINE), "a prefix has remained")
    check(container.certificate_days() < 100, "the node uses the wrong certificate")


def a_stop_is_a_success(container):
    container.run("systemctl stop ledger")
    check(container.run("systemctl show --property Result ledger") == "Result=success\n",
          "systemd counts the stop as a failure")


CASES = [the_node_starts_with_tls, backups_reach_its_folder_and_others, a_renewal_needs_no_restart,
         an_error_has_its_priority_in_the_journal, a_stop_is_a_success]

if __name__ == "__main__":
    with contextlib.ExitStack() as resources:
        booted = Container(resources)
        sys.exit(run_together({each.__name__: lambda case=each: case(booted) for each in CASES},
                              at_once=1))
