#!/usr/bin/env python3
"""Runs the unchanged tests of a release with today's library, as far as they use the public API.

usage: old_tests.py COMMIT BUILD_FOLDER CASTY FOLDER_OF_POSTGRESQL COMPILER...

These are the unit tests whose own file uses nothing of `detail` and no private header, and the
scripts that call the gateway. A warning of casty counts as a failure. Each expected failure stands
in old_test_differences.toml. CASTY_TESTS selects files by a regular expression.
"""

import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tomllib
import xml.etree.ElementTree

from release_build import HERE, ROOT, check_commit, run

COMMIT, BUILD, CASTY, POSTGRES, *COMPILER = sys.argv[1:]
CASTY = pathlib.Path(CASTY).resolve()
LIBRARIES = pathlib.Path(BUILD).resolve() / "src"
FOLDER = pathlib.Path(BUILD).resolve() / "old_tests" / COMMIT
TESTS = FOLDER / "tests"
CHOSEN = re.compile(os.environ.get("CASTY_TESTS", ""))
# Only the helpers of the tests may need the private headers.
FLAGS = ["-std=c++20", "-O0", "-DNDEBUG", "-pthread", "-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS"]
FLAGS += ["-Werror=deprecated-declarations", "-Werror=unused-result", "-Wno-psabi"]
FLAGS += ["-Itests", f"-I{ROOT / 'include'}", f"-I{ROOT / 'src'}"]
LINKED = [f"-L{LIBRARIES}", f"-Wl,-rpath,{LIBRARIES}"]
LINKED += ["-lcasty-http", "-lcasty-ddata", "-lcasty-cluster", "-lcasty-observe", "-lcasty-core"]
LINKED += ["-lrapidcheck", "-lssl", "-lcrypto", "-lsqlite3", "-pthread"]
NEED_SERVERS = ("postgres", "stores")
INCLUDE = re.compile(r'^#include "(.+?)"', re.MULTILINE)
FAILED_TEST = re.compile(r"^(?:FAIL|ERROR): (\w+)(.*?)(?=^={9}|\Z)", re.MULTILINE | re.DOTALL)


def extract():
    check_commit(COMMIT)
    shutil.rmtree(FOLDER, ignore_errors=True)
    FOLDER.mkdir(parents=True)
    run(["git", "-C", ROOT, "archive", "-o", FOLDER / "source.tar", COMMIT])
    run(["tar", "-xf", "source.tar"], cwd=FOLDER)


def block_of(opening, closing):
    """A part of the release's tests/meson.build."""
    text = (TESTS / "meson.build").read_text()
    begin = text.index(opening)
    return text[begin : text.index(closing, begin)]


def sources_in(text):
    return re.findall(r"'([\w/]+\.cpp)'", text)


def lists_in(block):
    entries = re.findall(r"'(\w+)': \[(.*?)\]", block, re.DOTALL)
    return {name: sources_in(listed) for name, listed in entries}


def included_by(source):
    """The files of the tests that a file includes, and the names of its other headers."""
    files, others = [], []
    for name in INCLUDE.findall(source.read_text()):
        found = [each for each in (TESTS / name, source.parent / name) if each.is_file()]
        files.append(found[0].resolve()) if found else others.append(name)
    return files, others


def is_public(source):
    code = re.sub(r'//.*|"[^"\n]*"', "", source.read_text())
    headers = included_by(source)[1]
    return not re.search(r"\bdetail\b", code) and all(
        each.startswith("casty/") and "/detail/" not in each for each in headers
    )


def helpers_of(suite, sources):
    """The list of support sources with the suite's name, and those that define what it includes."""
    groups = lists_in(block_of("foreach name, listed : {", "\n}\n"))
    needed = {f"{suite}_support": groups[suite]} if suite in groups else {}
    seen, waiting = set(), [TESTS / each for each in sources + groups.get(suite, [])]
    while waiting:
        if (path := waiting.pop()) in seen:
            continue
        seen.add(path)
        waiting += included_by(path)[0]
        for name, listed in groups.items():
            if str(path.with_suffix(".cpp").relative_to(FOLDER)).removeprefix("tests/") in listed:
                needed[f"{name}_support"] = listed
                waiting += [TESTS / each for each in listed]
    return needed


def joined(name, sources, *options):
    """Joins the sources as the build of the release does, which saves most of their time."""
    unity = [sys.executable, FOLDER / "tools/unity.py", *options]
    run([*unity, "--into", TESTS, name, TESTS, *sources])
    return run([*unity, name, TESTS, *sources]).split()


def compiled(source, *options):
    output = (TESTS / source).with_suffix(".o")
    run([*COMPILER, *FLAGS, *options, "-c", f"tests/{source}", "-o", output], cwd=FOLDER)
    return output


class Suite:
    """Builds one program. A test file that does not compile is a failure under its own name."""

    def __init__(self, name, sources, pool, helpers):
        self.name = name
        self.failures = {}
        alone = sources_in(block_of("compiled_alone = [", "]"))
        together = [each for each in sources if each not in alone]
        units = [each for each in sources if each in alone]
        units += joined(name, together, "--isolate") if together else []
        self.objects = [pool.submit(self.compile, each, sources) for each in units]
        self.helpers = []
        for group, listed in helpers_of(name, sources).items():
            if group not in helpers:
                helpers[group] = pool.submit(compiled, joined(group, listed)[0], "-w")
            self.helpers.append(helpers[group])

    def compile(self, unit, sources):
        try:
            return [compiled(unit)]
        except SystemExit as failure:
            if unit in sources:
                self.failures[unit] = str(failure)
                return []
        parts = [each for each in INCLUDE.findall((TESTS / unit).read_text()) if each in sources]
        objects = []
        for each in parts:
            try:
                objects.append(compiled(joined(re.sub(r"\W", "_", each), [each], "--isolate")[0]))
            except SystemExit as failure:
                self.failures[each] = str(failure)
        return objects

    def results(self, common):
        """For each test case or file, the text of its failure, or None."""
        program, report = FOLDER / f"test_{self.name}", FOLDER / f"{self.name}.xml"
        try:
            objects = [path for each in self.objects for path in each.result()]
            objects += [each.result() for each in self.helpers + common]
            run([*COMPILER, *objects, "-o", program, *LINKED])
            command = [program, "--reporters=xml", f"--out={report}"]
            environment = {**os.environ, "CASTY_QUICK_SEEDS": "yes"}
            subprocess.run(command, cwd=FOLDER, env=environment, capture_output=True, check=False)
            cases = xml.etree.ElementTree.parse(report).iter("TestCase")
        except (SystemExit, OSError, xml.etree.ElementTree.ParseError) as failure:
            return {**self.failures, f"the suite {self.name}": str(failure)}
        return {**self.failures, **dict(map(result_of_case, cases))}


def result_of_case(case):
    verdict = case.find("OverallResultsAsserts")
    has_passed = case.get("skipped") or (
        verdict is not None and verdict.get("test_case_success") == "true"
    )
    return case.get("name"), None if has_passed else " ".join(" ".join(case.itertext()).split())


def gateway_results():
    node = FOLDER / "gateway_node"
    run([*COMPILER, compiled("http/gateway_node.cpp"), "-o", node, *LINKED])
    scripts = {"gateway_cli.py": [CASTY, node, POSTGRES], "routes_cli.py": [node]}
    results = {}
    for script, arguments in scripts.items():
        if not (TESTS / "http" / script).exists():
            continue
        command = [sys.executable, TESTS / "http" / script, *arguments, "-v"]
        text = subprocess.run(command, capture_output=True, text=True, check=False).stderr
        names = re.findall(r"^(test_\w+) \(", text, re.MULTILINE)
        results |= {f"http/{script}: {each}": None for each in names}
        for name, story in FAILED_TEST.findall(text):
            results[f"http/{script}: {name}"] = story
        if not names:
            results[f"http/{script}"] = text
    return results


def all_results():
    results = {}
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        root = f'-DCASTY_SOURCE_ROOT="{FOLDER}"'
        shared = ("support/main.cpp", "support/source_path.cpp")
        common = [pool.submit(compiled, each, root) for each in shared]
        suites, helpers = [], {}
        for name, listed in lists_in(block_of("unit_tests = {", "\n}\n")).items():
            sources = [each for each in listed if CHOSEN.search(each) and is_public(TESTS / each)]
            if sources and name not in NEED_SERVERS:
                suites.append(Suite(name, sources, pool, helpers))
    for each in suites:
        results |= each.results(common)
    return results | (gateway_results() if CHOSEN.search("http/gateway_node.cpp") else {})


def main():
    extract()
    listed = tomllib.loads((HERE / "old_test_differences.toml").read_text())["difference"]
    expected = {name for each in listed if COMMIT in each["releases"] for name in each["tests"]}
    results = all_results()
    problems = {name: text for name, text in results.items() if text and name not in expected}
    for name in expected:
        if results.get(name, "not chosen") is None or not (name in results or CHOSEN.pattern):
            problems[name] = "it is listed as a difference, but has not failed"
    for name, text in problems.items():
        print(f"{COMMIT}, {name}: {text[:3000]}")
    print(f"{len(expected & results.keys())} expected differences")
    print(f"{len(results.keys() - problems.keys())} passed, {len(problems)} failed")
    return bool(problems) or not results


if __name__ == "__main__":
    sys.exit(main())
