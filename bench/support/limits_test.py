#!/usr/bin/env python3
"""Tests the suite `counts`: which instructions count, and how their limits decide a run."""

import contextlib
import importlib
import io
import json
import pathlib
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
callgrind = importlib.import_module("support.callgrind")
limits = importlib.import_module("support.limits")
work_counts = importlib.import_module("support.work_counts")

WAIT = "casty::detail::worker::wait_for_work()"
POLL = "casty::detail::worker::poll_io()"
RECEIVE = "boost::asio::detail::reactive_socket_recv_op<T>::do_complete(void*)"
BUILD = {"compiler": "g++ 12"}


def work_in(*stacks: tuple[int, list[str]]) -> dict[str, int]:
    """Each stack is one call of its last function, which takes so many instructions."""
    dump = []
    for instructions, stack in stacks:
        dump += [f"fn={stack[-1]}", f"0 {instructions}"]
        for caller, callee in zip(stack, stack[1:]):
            dump += [f"fn={caller}", f"cfn={callee}", "calls=1 0", f"0 {instructions}"]
    profile = callgrind.Profile()
    profile.read(dump)
    return dict(work_counts.work_of(profile))


class Work(unittest.TestCase):
    def test_spins_and_polls_do_not_count(self) -> None:
        work = work_in((1, ["run"]), (10, ["run", WAIT]), (100, ["run", POLL, "epoll_wait"]))
        self.assertEqual(work["instructions"], 1)

    def test_a_function_counts_only_for_the_callers_that_work(self) -> None:
        work = work_in((1, ["run", "lock"]), (10, ["run", WAIT, "park", "lock"]))
        self.assertEqual(work["instructions"], 1)

    def test_a_handler_of_the_network_counts_inside_a_wait(self) -> None:
        loop = ["run", WAIT, "park", "any_name"]
        work = work_in((1, [*loop, RECEIVE]), (10, [*loop, RECEIVE, "decode"]),
                       (100, loop), (1000, [*loop, "epoll_wait"]))
        self.assertEqual(work["instructions"], 11)

    def test_calls_of_the_c_library_count_by_their_whole_name(self) -> None:
        names = ("malloc", "calloc@@GLIBC_2.2.5", "malloc_consolidate", "pwrite64", "send_to()")
        work = work_in(*((1, ["run", name]) for name in names))
        self.assertEqual((work["allocations"], work["io_calls"]), (2, 1))


class Limits(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.file = pathlib.Path(folder.name, "limits.json")
        limits.store(self.file, BUILD, {"job": {"instructions": 1000, "allocations": 0}})

    def failures(self, **counts: float) -> list[str]:
        return list(limits.failures_of({"job": counts}, limits.stored_limits(self.file, BUILD)))

    def test_a_limit_allows_for_the_spread_of_a_count(self) -> None:
        self.assertEqual(self.failures(instructions=1020, allocations=0.01), [])

    def test_more_instructions_or_a_new_allocation_fail(self) -> None:
        self.assertEqual(self.failures(instructions=1040, allocations=1),
                         ["job/instructions", "job/allocations"])

    def test_a_count_without_a_limit_fails(self) -> None:
        self.assertEqual(self.failures(io_calls=0), ["job/io_calls"])

    def test_a_much_lower_count_passes_with_a_reminder(self) -> None:
        self.assertEqual(self.failures(instructions=500), [])
        self.assertEqual(limits.verdict(500, 1030), "met; lower the limit")

    def test_storing_one_path_keeps_the_others(self) -> None:
        limits.store(self.file, BUILD, {"plain_ask": {"instructions": 100}})
        self.assertEqual(set(limits.stored_limits(self.file, BUILD)), {"plain_ask", "job"})

    def test_the_limits_of_another_compiler_do_not_apply(self) -> None:
        with contextlib.redirect_stderr(io.StringIO()) as printed:
            self.assertEqual(limits.stored_limits(self.file, {"compiler": "clang 19"}), {})
        self.assertIn("g++ 12", printed.getvalue())

    def test_each_count_of_each_path_has_a_stored_limit(self) -> None:
        stored = json.loads(limits.FILE.read_text())["limits"]
        self.assertEqual(set(stored.pop(limits.CODE)), {"bytes"})
        self.assertEqual({path: set(each) for path, each in stored.items()},
                         {path: {"instructions", *work_counts.CALLS} for path in limits.PATHS})


if __name__ == "__main__":
    unittest.main()
