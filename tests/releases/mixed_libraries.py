#!/usr/bin/env python3
"""Replaces the nodes of one build by those of another, and back, while all of them write.

usage: mixed_libraries.py BUILD_WITH_LIBSTDCXX BUILD_WITH_LIBCXX FOLDER_OF_POSTGRES_PROGRAMS

In each direction, the leader is killed. The gate libcxx runs this.
"""

import functools
import pathlib
import sys

from mixed_cluster import Cluster, Setup, Version
from mixed_versions import mix, use_hosted
from processes import run_together
from release_build import ROOT


def version_in(build, name):
    folder = pathlib.Path(build).resolve()
    return Version(name, folder / "tests/releases/mixed_node", folder / "src", ROOT)


def main():
    first, second, programs = sys.argv[1:]
    versions = version_in(first, "libstdcxx"), version_in(second, "libcxx")
    casty = pathlib.Path(second, "tools/casty/casty").resolve()
    cases = {}
    for setup in (Setup("raft", "files"), Setup("postgres", "postgres")):
        cluster = Cluster(setup, casty, programs, has_load=True)
        cases[str(setup)] = functools.partial(mix, cluster, *versions)
    hosting = Setup("raft", "files", has_data=False, has_hosted=True)
    cluster = Cluster(hosting, casty, programs, has_load=True)
    cases["hosted"] = functools.partial(use_hosted, cluster, *versions)
    return run_together(cases)


if __name__ == "__main__":
    sys.exit(main())
