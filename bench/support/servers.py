"""Starts servers and clients on the loopback interface, in a scratch folder, and stops them."""

import contextlib
import itertools
import json
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

TIMEOUT = 90  # seconds until a server must be ready
# Each run has its own address, and ports below those of outgoing connections.
HOST = f"127.2.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
PORTS = itertools.cycle(range(21000, 25000))


class Process:
    """A server, or a program that replies to each line with a line of JSON."""

    def __init__(self, command: list[object], log: pathlib.Path) -> None:
        self.log = log
        # Variables of the caller could configure a server, or name a proxy.
        environment = {"XDG_RUNTIME_DIR": str(log.parent),
                       "HOME": os.environ["HOME"],  # has the default secret
                       "CASTY_BENCH_TLS": os.environ.get("CASTY_BENCH_TLS", "")}
        with log.open("w") as errors:
            self.popen = subprocess.Popen(
                [str(word) for word in command], cwd=log.parent, env=environment, text=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors)

    def ask(self, *words: object) -> dict[str, Any]:
        assert self.popen.stdin and self.popen.stdout
        with contextlib.suppress(BrokenPipeError):
            print(*words, file=self.popen.stdin, flush=True)
        line = self.popen.stdout.readline()
        if not line:
            raise RuntimeError(f"{self.log.stem} has ended with status {self.popen.wait()}")
        reply: dict[str, Any] = json.loads(line)
        return reply

    def finish(self) -> None:
        """Ends the input, and waits for the end of the program."""
        self.popen.communicate(timeout=TIMEOUT)

    def kill(self) -> None:
        with contextlib.suppress(BrokenPipeError), self.popen:
            self.popen.kill()

    def resident_bytes(self, field: str = "VmRSS") -> int:
        status = pathlib.Path(f"/proc/{self.popen.pid}/status").read_text()
        return int(re.findall(rf"{field}:\s*(\d+) kB", status)[0]) * 1024

    def peak_bytes(self) -> int:
        """The most resident memory since `reset_peak`."""
        return self.resident_bytes("VmHWM")

    def reset_peak(self) -> None:
        pathlib.Path(f"/proc/{self.popen.pid}/clear_refs").write_text("5")


class Servers:
    """The processes of one measurement."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.processes: list[Process] = []

    def start(self, name: str, *command: object) -> Process:
        self.processes.append(Process(list(command), self.folder / f"{name}.log"))
        return self.processes[-1]

    def wait_until(self, what: str, condition: Callable[[], object], timeout: float = TIMEOUT,
                   pause: float = 0.05) -> None:
        """A condition that cannot reach its server does not hold yet."""
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline:
            self.check_running()
            with contextlib.suppress(OSError):
                if condition():
                    return
            time.sleep(pause)
        raise RuntimeError(f"waited {timeout} s for {what}")

    def check_running(self) -> None:
        for each in self.processes:
            if each.popen.returncode is None and each.popen.poll() is not None:
                raise RuntimeError(f"{each.log.stem} has ended with status {each.popen.returncode}")

    def last_log_lines(self) -> str:
        return "".join(f"\n{log.stem}: {line}" for log in sorted(self.folder.glob("*.log"))
                       for line in log.read_text(errors="replace").splitlines()[-8:])


@contextlib.contextmanager
def servers_in(scratch: pathlib.Path) -> Iterator[Servers]:
    """Kills the processes and removes their files at the end. An error gets their logs."""
    with tempfile.TemporaryDirectory(prefix="casty-bench-", dir=scratch.resolve()) as folder:
        servers = Servers(pathlib.Path(folder))
        try:
            yield servers
        except (RuntimeError, OSError, subprocess.TimeoutExpired) as problem:
            raise RuntimeError(f"{problem}{servers.last_log_lines()}") from problem
        finally:
            for each in servers.processes:
                each.kill()


def free_addresses(count: int) -> list[str]:
    """Addresses at which no other program listens."""
    found = []
    for port in itertools.islice(PORTS, 1000):
        with socket.socket() as trial, contextlib.suppress(OSError):
            trial.bind((HOST, port))
            found.append(f"{HOST}:{port}")
        if len(found) == count:
            return found
    raise RuntimeError(f"{HOST} does not have {count} free ports")


def port_of(address: str) -> int:
    return int(address.rpartition(":")[2])
