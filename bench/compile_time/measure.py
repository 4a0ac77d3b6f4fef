#!/usr/bin/env python3
"""Measures the compile time of casty: its header, a behavior, a large protocol.

usage: measure.py BUILD_FOLDER [--tiny] [--json FILE] [--headers] [COMPILER...]

BUILD_FOLDER is a build folder of Meson, from which the include folders are read. The default
compilers are g++ and clang++-19, if they are installed. A figure is the minimum CPU time of
several compilations, because other load can only increase it. The goals are multiples of the time
of the standard headers, as in support/goals.py. --headers also measures each header alone. --tiny
compiles everything once, as a test.
"""

import argparse
import json
import os
import pathlib
import shlex
import shutil
import sys
import tempfile

RUNS = 5
BEHAVIORS = 10  # per file; the measured time is divided by this number
INCLUDE = '#include "casty/actor.hpp"\n'
HANA = "boost/hana/type.hpp"


def include_flags(build):
    """The include flags with which the library is compiled."""
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if entry["file"].endswith(("core/version.cpp", "src/runtime.cc")):
            folder = entry["directory"]
            words = iter(shlex.split(entry["command"]))
            for word in words:
                if word in ("-isystem", "-I"):
                    yield from (word, os.path.join(folder, next(words)))
                elif word.startswith("-isystem"):
                    yield "-isystem" + os.path.join(folder, word.removeprefix("-isystem"))
                elif word.startswith("-I"):
                    yield "-I" + os.path.join(folder, word.removeprefix("-I"))


def compile_once(command):
    """CPU time in milliseconds, and peak memory in megabytes."""
    child = os.posix_spawn(command[0], command, os.environ)
    _, status, used = os.wait4(child, 0)
    if status != 0:
        sys.exit(f"{shlex.join(command)}: status {status}")
    return (used.ru_utime + used.ru_stime) * 1000, used.ru_maxrss / 1024


def measure(compiler, flags, programs, runs):
    """The minimum for each program: {name: (milliseconds, megabytes)}."""
    least = {}
    with tempfile.TemporaryDirectory() as folder:
        for turn in range(runs):
            for name, (text, level) in programs.items():
                source = pathlib.Path(folder, "program.cpp")
                source.write_text(text)
                output = ["-c", str(source), "-o", str(pathlib.Path(folder, "program.o"))]
                command = [compiler, "-std=c++20", level, *flags, *output]
                if turn == 0 and runs > 1:
                    compile_once(command)  # loads the files into memory
                time, memory = compile_once(command)
                before = least.get(name, (time, memory))
                least[name] = (min(before[0], time), min(before[1], memory))
    return least


def behavior_of(name, messages):
    """A protocol with this number of messages, and a behavior for it with two transitions."""
    structs = "".join(f"struct {name}{i} {{ int value; }};\n" for i in range(messages))
    names = ", ".join(f"{name}{i}" for i in range(messages))
    handlers = ",\n      ".join(
        f"[=]({name}{i} m) {{ return state{name}(n + m.value); }}"
        if i < 2
        else f"[=](const {name}{i}&) {{ return casty::behaviors::same; }}"
        for i in range(messages)
    )
    return (
        f"{structs}struct Protocol{name} : casty::protocol<{names}> {{}};\n"
        f"casty::behavior<Protocol{name}> state{name}(int n) {{\n"
        f"  return casty::behaviors::receive<Protocol{name}>(\n      {handlers});\n}}\n"
        f"void send{name}(casty::actor_ref<Protocol{name}> to) {{\n"
        f"  to.tell({name}0{{1}});\n  to.tell({name}1{{2}});\n}}\n"
    )


def large_protocol(form, messages):
    """A behavior with a state, for a protocol in one of the FORMS."""
    names = [f"M{i}" for i in range(messages)]
    text = INCLUDE + "".join(f"struct {name} {{ int value; }};\n" for name in names)
    if form == "joined":
        parts = [f"casty::protocol<{', '.join(names[i : i + 10])}>" for i in range(0, messages, 10)]
        text += '#include "casty/core/joined.hpp"\n'
        text += f"struct Large : casty::joined<{', '.join(parts)}> {{}};\n"
    else:
        text += f"struct Large : casty::protocol<{', '.join(names)}> {{}};\n"
    context = form if form == "auto& ctx" else "casty::actor_context<Large>& ctx"
    handlers = ",\n".join(
        f"[]({context}, int& last, {name} m) {{ last = m.value; return casty::behaviors::same; }}"
        for name in names
    )
    return f"{text}auto large() {{ return casty::behaviors::with_state<Large>(0, {handlers}); }}\n"


SIZES = (4, 16, 64, 128)
FORMS = ("plain", "joined", "auto& ctx")
LARGE = 300  # messages; more than the 256 operands that clang allows in a fold


def programs_to_measure():
    """{name: (text, optimization level)}."""
    ten = "".join(behavior_of(name, 4) for name in "ABCDEFGHIJ"[:BEHAVIORS])
    standard = "".join(
        f"#include <{header}>\n"
        for header in "coroutine cstdint cstring exception new string_view type_traits utility".split()
    )
    programs = {
        "empty": ("int unused;\n", "-O0"),
        "header": (INCLUDE, "-O0"),
        "standard": (standard, "-O0"),
        "hana": (f"{standard}#include <{HANA}>\n", "-O0"),
        "pfr": (f"{standard}#include <boost/pfr/core.hpp>\n", "-O0"),
    }
    for level in ("-O0", "-O2"):
        programs[f"header {level}"] = (INCLUDE, level)
        programs[f"ten {level}"] = (INCLUDE + ten, level)
    for size in SIZES:
        programs[f"protocol {size}"] = (INCLUDE + behavior_of("M", size), "-O0")
    for form in FORMS:
        programs[form] = (large_protocol(form, LARGE), "-fsyntax-only")
    return programs


def figures_of(least):
    """[(what, figure, unit, goal or None)]."""
    time = {name: figure[0] for name, figure in least.items()}
    memory = {name: figure[1] for name, figure in least.items()}
    standard = time["standard"] - time["empty"]
    header = time["header"] - time["empty"]
    figures = [
        ("casty/actor.hpp over an empty file", header, "ms", 1.5 * standard),
        ("casty/actor.hpp, memory", memory["header"], "MB", None),
        ("of it, standard headers", standard, "ms", None),
        ("of it, Boost.Hana over these", time["hana"] - time["standard"], "ms", 0.6 * standard),
        ("of it, Boost.PFR over these", time["pfr"] - time["standard"], "ms", None),
    ]
    for level, goal in (("-O0", 0.2 * standard), ("-O2", 0.4 * standard)):
        cost = (time[f"ten {level}"] - time[f"header {level}"]) / BEHAVIORS
        figures.append((f"a behavior of 4 messages, {level}", cost, "ms", goal))
    for size in SIZES:
        whole = time[f"protocol {size}"]
        goal = 2.5 * standard if size == 128 else None
        figures.append((f"protocol of {size}, header included", whole - time["empty"], "ms", goal))
        figures.append((f"protocol of {size}, without header", whole - time["header"], "ms", None))
    figures.append(("protocol of 128, memory", memory["protocol 128"], "MB", 120))
    for form in FORMS:
        goal = None if form == "plain" else 2 * time["plain"]
        figures.append((f"syntax of {LARGE} messages, {form}", time[form], "ms", goal))
    return figures


def report(compiler, figures):
    print(f"{compiler}")
    for what, figure, unit, goal in figures:
        verdict = ""
        if goal is not None:
            verdict = f"  goal {goal:.0f}, " + ("met" if figure <= goal else "missed")
        print(f"  {what:38} {figure:7.1f} {unit}{verdict}")


def report_headers(compiler, flags, include, runs):
    names = sorted(path.relative_to(include).as_posix() for path in include.rglob("*.hpp"))
    programs = {name: (f'#include "{name}"\n', "-O0") for name in names}
    programs["empty"] = ("int unused;\n", "-O0")
    least = measure(compiler, flags, programs, runs)
    print(f"{compiler}, each header alone over an empty file")
    for name in sorted(names, key=lambda name: least[name]):
        print(f"  {name:38} {least[name][0] - least['empty'][0]:7.1f} ms")


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--tiny", action="store_true")
    parser.add_argument("--json", type=pathlib.Path)
    parser.add_argument("--headers", action="store_true")
    parser.add_argument("compilers", nargs="*", default=["g++", "clang++-19"])
    given = parser.parse_intermixed_args()
    flags = list(include_flags(given.build))
    if not flags:
        sys.exit(f"{given.build}: no folder of a Meson build of casty")
    runs = 1 if given.tiny else RUNS
    found = [path for path in map(shutil.which, given.compilers) if path]
    results = {}
    for compiler in found[:1] if given.tiny else found:
        figures = figures_of(measure(compiler, flags, programs_to_measure(), runs))
        report(compiler, figures)
        results[compiler] = {what: figure for what, figure, _, _ in figures}
        if given.headers:
            include = pathlib.Path(__file__).resolve().parents[2] / "include"
            report_headers(compiler, flags, include, runs)
    if given.json:
        given.json.write_text(json.dumps(results, indent=1) + "\n")


main()
