"""Compiles and runs batches of cases, and decides which cases pass."""

import collections
import os
import pathlib
import re
import subprocess
import tempfile
from typing import NamedTuple

from model import EQUAL, ERROR, WARNING, Case, path_to_fault, types_in
from program import Program

WARNING_FLAGS = ["-Wall", "-Wextra", "-Wpedantic", "-Wconversion", "-Wno-sign-conversion"]
COMPILE_SECONDS_MAX = 1800
RUN_SECONDS_MAX = 60

MESSAGE = re.compile(r"\S+: (?:fatal |internal compiler )?(error|warning|note): ")
CASTY_ERROR = re.compile(r"error: static assertion failed.*: \"?casty::wire: ")
# These errors name only the innermost struct.
LOSS_ERROR = re.compile(r"is_not_serialized|only_the_base|is_not_adapted|name_is_ambiguous")


class Diagnostic(NamedTuple):
    outcome: str  # ERROR or WARNING
    line: str
    text: str  # with the instantiations and notes


class Result(NamedTuple):
    case: Case
    outcome: str
    problem: str = ""  # empty if the case has passed
    output: str = ""


def diagnostics_in(output):
    """Splits the output. g++ lists the instantiations before a diagnostic, and clang in notes."""
    found, text = [], ""
    for line in output.splitlines():
        text += line + "\n"
        if match := MESSAGE.match(line):
            if match[1] != "note":
                found.append(Diagnostic(ERROR if match[1] == "error" else WARNING, line, text))
            elif found:
                found[-1] = found[-1]._replace(text=found[-1].text + text)
            text = ""
    return found


def by_case(diagnostics):
    """The diagnostics for each number of a case, and for None if they have no known case."""
    grouped, number = collections.defaultdict(list), None
    for each in diagnostics:
        # Compilers do not repeat the instantiations for a second diagnostic at the same place.
        if match := re.search(r"Case(\d+)", each.text):
            number = int(match[1])
        grouped[number].append(each)
    return grouped


def problem_of(diagnostics, outcomes, path):
    """Why the diagnostics of a case are wrong, or "". `path` has the steps (owner, position)."""
    first = diagnostics[0]
    if first.outcome not in outcomes:
        return f"{first.outcome} in place of {' or '.join(outcomes)}"
    if not CASTY_ERROR.search(first.line):
        return f"{first.outcome} that is not from casty::wire"
    if len(diagnostics) > 1:
        return "more than one diagnostic"
    for owner, position in path[-1:] if LOSS_ERROR.search(first.text) else path:
        # g++ may also print arguments as `Owner = Case1; Place = casty::field<2>`.
        field = rf"casty::field<{position or '[1-9][0-9]*'}U?>"
        if not re.search(rf"\b{owner}(?:, |; \w+ = ){field}", first.text):
            return f"{first.outcome} that does not name the field"
    return ""


def run(command, seconds_max):
    """The exit status and the output. The status is None after a timeout."""
    try:
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace", timeout=seconds_max,
                              env={**os.environ, "LC_ALL": "C"})
    except subprocess.TimeoutExpired:
        return None, f"{command[0]} did not end within {seconds_max} s"
    return done.returncode, done.stdout


def result_of_diagnostics(case, diagnostics, program):
    path = [(program.name_of(owner, case), at) for owner, at in path_to_fault(case.struct)]
    problem = problem_of(diagnostics, case.struct.outcomes, path)
    return Result(case, diagnostics[0].outcome, problem, "".join(each.text for each in diagnostics))


def result_of_run(case, executable):
    status, output = run([executable, str(case.number)], RUN_SECONDS_MAX)
    if status == 1:
        return Result(case, EQUAL, "silent loss", output)
    if status != 0:
        return Result(case, EQUAL, "a crash", f"{output}exit status {status}")
    if EQUAL not in case.struct.outcomes:
        return Result(case, EQUAL, f"no diagnostic in place of {case.struct.outcomes[0]}")
    return Result(case, EQUAL)


class Oracle:
    def __init__(self, compiler, link_flags):
        self.compiler = [*compiler, "-std=c++20", *WARNING_FLAGS]
        self.link_flags = link_flags
        self.batch_flags = ["-ftemplate-backtrace-limit=0", "-fdiagnostics-color=never"]
        if "clang" in run([*compiler, "--version"], RUN_SECONDS_MAX)[1]:
            self.batch_flags += ["-ferror-limit=0", "-fno-caret-diagnostics"]
        else:
            # With up to 1 GB of garbage, g++ rarely stops to collect it.
            self.batch_flags += ["-fno-diagnostics-show-caret", "--param=ggc-min-heapsize=1048576"]

    def check(self, cases):
        """Yields the results. If all cases pass, the compiler runs at most twice.

        The first run checks only the syntax of the cases that may have a diagnostic. The second
        run builds the program with all cases that have none.
        """
        doubtful = [case for case in cases if case.struct.outcomes != (EQUAL,)]
        supported = [case for case in cases if case.struct.outcomes == (EQUAL,)]
        with tempfile.TemporaryDirectory(prefix="casty-generated-") as folder:
            source = pathlib.Path(folder, "batch.cpp")
            waiting = supported + (yield from self.check_once(doubtful, source, None))
            while waiting:
                waiting = yield from self.check_once(waiting, source, source.with_suffix(""))

    def check_once(self, cases, source, executable):
        """Yields the results of one compilation, and returns the cases that need another one."""
        if not cases:
            return []
        program = Program(cases)
        source.write_text(str(program))
        goal = ["-o", executable, *self.link_flags] if executable else ["-fsyntax-only"]
        command = [*self.compiler, *self.batch_flags, source, *goal]
        status, output = run(command, COMPILE_SECONDS_MAX)
        diagnostics = by_case(diagnostics_in(output))
        if None in diagnostics or (status != 0 and not diagnostics):
            if len(cases) == 1:
                yield Result(cases[0], ERROR, "a diagnostic outside the round trip", output)
                return []
            half = len(cases) // 2
            waiting = yield from self.check_once(cases[:half], source, executable)
            return waiting + (yield from self.check_once(cases[half:], source, executable))
        waiting, broken = [], set()
        for case in cases:
            if case.number in diagnostics:
                result = result_of_diagnostics(case, diagnostics[case.number], program)
                if result.problem:
                    broken.add(case.subject)
                yield result
            elif executable and status == 0:
                yield result_of_run(case, executable)
            else:
                waiting.append(case)
        # A compiler reports an error within a type only at its first use. Each further case with
        # that type would cost another compilation, so these cases get no result.
        return [case for case in waiting if broken.isdisjoint(types_in(case.struct))]
