"""Reads the kernel's counters for the processes of a store."""

import collections
import contextlib
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator

from support.servers import Process

PERF_EVENTS = {
    "raw_syscalls:sys_enter": "system_calls",
    "syscalls:sys_enter_fsync": "syncs",
    "syscalls:sys_enter_fdatasync": "syncs",
}


def sum_of(field: str, file: pathlib.Path) -> int:
    """Zero if the thread has ended, or the kernel lacks the file."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return sum(map(int, re.findall(rf"^{field}\s*(\d+)", file.read_text(), re.MULTILINE)))
    return 0


def counters(processes: list[Process]) -> collections.Counter[str]:
    """The segments are those of the network namespace, and the stolen time is a mean of cores."""
    proc = pathlib.Path("/proc")
    names, values = (line.split() for line in (proc / "net/snmp").read_text().splitlines()
                     if line.startswith("Tcp:"))
    stolen_ticks = int((proc / "stat").read_text().split()[8])
    found = collections.Counter(
        segments=int(values[names.index("OutSegs")]),
        stolen_ns=stolen_ticks * 10**9 // (os.sysconf("SC_CLK_TCK") * (os.cpu_count() or 1)))
    for each in processes:
        found["disk_bytes"] += sum_of("write_bytes:", proc / f"{each.popen.pid}/io")
        for thread in (proc / f"{each.popen.pid}/task").iterdir():
            found["processor_ns"] += sum_of("", thread / "schedstat")
            found["switches"] += sum_of(r"\w+_ctxt_switches:", thread / "status")
    return found


def thread_times(process: Process) -> collections.Counter[str]:
    """The processor time of each thread in ns, by its name and number."""
    return collections.Counter({
        f"{(thread / 'comm').read_text().strip()} ({thread.name})": sum_of("", thread / "schedstat")
        for thread in pathlib.Path(f"/proc/{process.popen.pid}/task").iterdir()})


@contextlib.contextmanager
def system_calls(processes: list[Process]) -> Iterator[collections.Counter[str]]:
    """Counts with perf, which slows each call. The result is filled at the end of the block."""
    found = collections.Counter[str]()
    command = ["perf", "stat", "-x,", "-e", ",".join(PERF_EVENTS),
               "-p", ",".join(str(each.popen.pid) for each in processes),
               "--", "sh", "-c", "echo; cat"]
    with subprocess.Popen(command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as perf:
        assert perf.stdout
        perf.stdout.readline()  # perf has begun to count
        yield found
        printed = perf.communicate()[1]
    for count, event in re.findall(r"^(\d+),,([^,]+)", printed, re.MULTILINE):
        found[PERF_EVENTS[event]] += int(count)
    if not found:
        raise RuntimeError(f"perf cannot count system calls: {printed}")
