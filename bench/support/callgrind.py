"""Counts the instructions and the calls of running servers, with callgrind."""

import collections
import dataclasses
import os
import shutil
import subprocess
from collections.abc import Callable, Iterable

from support.servers import Servers


@dataclasses.dataclass
class Profile:
    """Counts by the name of a function. Its instructions exclude those of its callees."""

    instructions: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    calls: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    # By caller and callee: the instructions of these calls, with all further callees.
    inclusive: collections.Counter[tuple[str, str]] = dataclasses.field(
        default_factory=collections.Counter)

    def read(self, dump: Iterable[str]) -> None:
        function, callee, previous = "", "", ""
        for line in dump:
            key, _, value = line.partition("=")
            if key == "fn":
                function = value
            elif key == "cfn":
                callee = value
            elif key == "calls":
                self.calls[callee] += int(value.split()[0])
            elif line and line[0] in "0123456789+-*":
                count = sum(map(int, line.split()[1:]))
                if previous == "calls":
                    self.inclusive[function, callee] += count
                else:
                    self.instructions[function] += count
            previous = key


def launcher() -> tuple[str, ...]:
    """The command that runs a server for `profile_of`. Empty if valgrind is not installed."""
    valgrind = shutil.which("valgrind")
    return (valgrind, "--quiet", "--tool=callgrind", "--fair-sched=yes", "--instr-atstart=no",
            "--compress-strings=no") if valgrind else ()


def profile_of(servers: Servers, work: Callable[[], object]) -> Profile:
    """The sums over all processes during `work`. Call it once for the same servers."""
    def control(*words: str) -> None:
        for each in servers.processes:
            done = subprocess.run(["vgdb", f"--pid={each.popen.pid}", *words], text=True,
                                  capture_output=True, env={"PATH": os.environ["PATH"]})
            if done.returncode != 0:
                raise RuntimeError(f"vgdb {' '.join(words)}: {done.stderr}")

    control("instrumentation", "on")
    work()
    control("dump")
    profile = Profile()
    for dump in servers.folder.glob("callgrind.out.*.1"):
        profile.read(dump.read_text().splitlines())
    return profile
