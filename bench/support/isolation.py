"""Moves a run into a network namespace that has only the loopback interface."""

import os
import pathlib
import shutil
import subprocess


def is_isolated() -> bool:
    """Whether this process lacks a route to any other host."""
    ipv4, ipv6 = (pathlib.Path("/proc/net", name) for name in ("route", "ipv6_route"))
    interfaces = [line.split()[0] for line in ipv4.read_text().splitlines()[1:]]
    if ipv6.exists():
        interfaces += [line.split()[-1] for line in ipv6.read_text().splitlines()]
    return set(interfaces) <= {"lo"}


def continue_isolated(command: list[str]) -> None:
    """Replaces this process with the command. Returns if it is isolated already, or cannot be."""
    if is_isolated() or not shutil.which("unshare"):
        return
    # The user keeps its id, because PostgreSQL does not run as root.
    without_root = ["--map-current-user", "--keep-caps"] if os.getuid() != 0 else []
    launcher = ["unshare", *without_root, "--net", "sh", "-c", 'ip link set lo up && exec "$@"',
                "sh"]
    if subprocess.run([*launcher, "true"], check=False).returncode == 0:
        os.execvp("unshare", [*launcher, *command])
