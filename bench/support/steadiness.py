"""Times a fixed computation between the benchmarks, to find out whether the machine is uneven."""

import json
import os
import pathlib
import platform
import statistics
import time
from typing import Any

STEPS = 200_000  # some 10 ms, which is longer than a time slice of the kernel
SAMPLES_PER_CORE = 3
# The goals for times allow a fifth for the spread, so a greater change could decide a verdict.
RATIO_MAX = 1.2


def time_computation() -> int:
    """In ns of real time, so that it includes the time of other processes on the same core."""
    began, value = time.perf_counter_ns(), 1
    for step in range(STEPS):
        value = (value * 31 + step) & 0xFFFF
    return time.perf_counter_ns() - began


class Probe:
    """The times of the computation during one run."""

    def __init__(self, is_enabled: bool = True) -> None:
        self.is_enabled = is_enabled
        self.times: list[int] = []

    def sample(self) -> None:
        """Computes on each core in turn. Call it while no benchmark or server of the run is alive,
        because even an idle server has work in the background."""
        if not self.is_enabled:
            return
        cores = os.sched_getaffinity(0)
        try:
            for core in cores:
                os.sched_setaffinity(0, {core})
                self.times += [time_computation() for _ in range(SAMPLES_PER_CORE)]
        finally:
            os.sched_setaffinity(0, cores)

    def summary(self) -> dict[str, Any]:
        """For the description of the machine. The time also depends on the version of Python."""
        if not self.times:
            return {}
        return {"python": platform.python_version(),
                "computation_ns": statistics.median(self.times)}

    def objection(self, machine: dict[str, Any], replaced: pathlib.Path | None) -> str:
        """The reason not to store the times of this run; empty if there is none.

        A machine that is slow throughout a run looks even. So the run is also compared with the
        results in the file `replaced`, if they are from the same kind of machine."""
        if not self.times:
            return ""
        fast, *_, slow = statistics.quantiles(self.times, n=10, method="inclusive")
        if slow > RATIO_MAX * fast:
            return (f"the machine was uneven: a fixed computation took {fast / 1e6:.1f} to "
                    f"{slow / 1e6:.1f} ms; repeat the run on idle cores")
        now, earlier = machine | self.summary(), machine_in(replaced)
        if (all(earlier.get(key) == now[key] for key in ("processor", "python"))
                and now["computation_ns"] > RATIO_MAX * earlier["computation_ns"]):
            return (f"the machine was slow: a fixed computation took "
                    f"{now['computation_ns'] / 1e6:.1f} ms, but "
                    f"{earlier['computation_ns'] / 1e6:.1f} ms for {replaced}; repeat the run on "
                    "idle cores, or name a new file")
        return ""


def machine_in(results: pathlib.Path | None) -> dict[str, Any]:
    """Empty unless the file has the results of a run."""
    if results is None or not results.is_file():
        return {}
    try:
        return dict(json.loads(results.read_text())["machine"])
    except (ValueError, KeyError, TypeError):
        return {}
