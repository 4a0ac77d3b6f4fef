"""Determines the packages and the build targets that a call of bench/run needs."""

import argparse
import dataclasses
import re
import shutil
from collections.abc import Iterator

from support import actors, aged, counts, data, failures, increments, ledger, limits, names
from support import overload, service, web


@dataclasses.dataclass(frozen=True)
class Need:
    targets: tuple[str, ...] = ()  # of Ninja
    packages: tuple[str, ...] = ()  # of Debian, in addition to those of casty's libraries
    options: tuple[str, ...] = ()  # of Meson
    rivals: tuple[str, ...] = ()  # targets that exist only if another library is installed


BENCHMARKS = Need(packages=("libbenchmark-dev",), options=("-Dbench=enabled",))
TESTS = Need(packages=("cmake", "doctest-dev", "librapidcheck-dev"), options=("-Dtests=enabled",))
POSTGRES = Need(packages=("libpq-dev", "postgresql"))
NAMESPACES = Need(packages=("iproute2", "nftables"))
ADMIN_NODES = Need(targets=("tests/admin_node", "tools/casty/casty"))
LEDGER = Need(targets=(ledger.PROGRAM,), packages=("libutf8proc-dev",),
              options=("-Dexamples=enabled",))
RIVALS = Need(rivals=("bench/rivals/rival_caf", "bench/rivals/rival_sobjectizer",
                      "bench/rivals/rivals.beam"))
OF_PROGRAMS = {"persist_postgres": POSTGRES, "attacks": Need(packages=("openssl",))}
OF_TOOLS = {"valgrind": "valgrind", "perf": "linux-perf"}
OF_SCENARIOS = {  # by the name of their test
    "three_processes": (TESTS, ADMIN_NODES),
    "half_open": (TESTS, NAMESPACES, Need(targets=("tests/half_open",))),
    "five_hosts": (TESTS, NAMESPACES, ADMIN_NODES, POSTGRES),
}


def program(name: str) -> Need:
    return dataclasses.replace(BENCHMARKS, targets=(f"bench/bench_{name}",))


def of_servers(suite: str, options: argparse.Namespace) -> Iterator[Need]:
    """The needs of the suites that compare casty with other stores."""
    def selects(*rows: str) -> bool:
        return any(re.search(options.filter or "", row) for row in rows)

    def has_rival(*servers: str) -> bool:
        return not options.no_rivals and any(map(shutil.which, servers))

    if suite == "service":
        node, rows = "service_node", [part.__name__ for part in service.PARTS]
        uses_postgres = selects("journal") or (selects("job") and not options.no_rivals)
        uses_client = uses_postgres or (selects("job") and has_rival(options.redis))
    elif suite == "replication":
        node, rows = "counter_node", ["postgres/many"]
        rows += [f"{medium}/{load}" for medium in increments.MEDIA
                 for load in (*increments.LOADS, *increments.KILLS)]
        uses_postgres = selects("postgres/many")
        uses_client = has_rival(options.redis, options.etcd)
    else:
        node, rows = "data_node", data.NAMES
        uses_postgres, uses_client = False, has_rival(options.redis, options.etcd)
    if selects(*rows):
        yield program(node)
        if uses_postgres:
            yield POSTGRES
        if uses_client:
            yield program("store_client")


def of_suite(suite: str, options: argparse.Namespace) -> Iterator[Need]:
    if suite == "goals":
        yield from of_suite("micro", options)
        yield from of_suite("savina", options)
        yield from of_suite("goal_counts", options)
        yield from of_suite("actors", options)
    elif suite == "actors":
        for name in actors.selected(options.filter):
            yield program(actors.program_of(name))
            yield Need() if options.no_rivals else RIVALS
    elif suite == "counts":
        if limits.selected(options.filter):
            yield from (program("main_paths"), Need(packages=("valgrind",)))
        if limits.CODE in limits.selected(options.filter):
            yield program(limits.CODE_PROGRAM)
    elif suite == "goal_counts":
        for part in (counts.PARTS[name] for name in counts.selected(options)):
            yield program(part.program)
            yield Need(packages=(OF_TOOLS[part.tool],))
    elif suite == "http":
        if web.is_selected(options.filter):
            yield from (program("http_node"), program("store_client"))
            yield POSTGRES if web.has_module(options, "pg") else Need()
            yield Need(packages=("iproute2",) if web.needs_isolation(options) else ())
    elif suite in ("micro", "savina", "cluster"):
        for name in names.programs(suite, options.filter):
            yield program(name)
            yield OF_PROGRAMS.get(name, Need())
    elif suite == "failures":
        for scenario in failures.selected(options.filter, options.tiny):
            yield from OF_SCENARIOS[scenario.test]
        if ledger.is_selected(options.filter):
            yield LEDGER
    elif suite == "catch_up":
        yield program("counter_node")
    elif suite == "overload":
        if overload.selected(options.filter):
            yield program("overload_node")
    elif suite == "aged":
        if aged.selected(options.filter):
            yield program("aged_node")
    else:
        yield from of_servers(suite, options)


def of_run(options: argparse.Namespace) -> Need:
    """The union of the needs of all selected benchmarks."""
    needs = [need for suite in options.suites for need in of_suite(suite, options)]
    if options.rivals and RIVALS in needs:
        # Meson finds CAF and SObjectizer through their files for CMake.
        needs.append(Need(packages=("cmake",), options=(f"-Drivals={options.rivals}",)))
    columns = zip(*map(dataclasses.astuple, needs))
    return Need(*(tuple(sorted(set().union(*column))) for column in columns))


def lines_of(need: Need) -> Iterator[str]:
    """The output of `--dry-run`, which bench/build reads."""
    for kind, values in (("package", need.packages), ("option", need.options),
                         ("target", need.targets), ("rival", need.rivals)):
        yield from (f"{kind} {value}" for value in values)
