#!/usr/bin/env python3
"""Builds the last commit with CMake's FetchContent, from a git URL, and runs three nodes.

usage: fetching.py WORK_FOLDER COMPILER...

The path of the project has a space. The libraries are static, and then shared.
"""

import pathlib
import shutil
import sys

from projects import ROOT, check_output
from processes import run


def main():
    work, *launcher, compiler = sys.argv[1:]
    project = pathlib.Path(work, "a project")
    shutil.rmtree(work, ignore_errors=True)
    shutil.copytree(ROOT / "tests/install/fetching", project)
    build = project / "build"
    casty = build / "_deps/casty-src"
    options = [
        f"-DCMAKE_CXX_COMPILER={compiler}",
        f"-DCMAKE_CXX_COMPILER_LAUNCHER={';'.join(launcher)}",
        f"-DCASTY_URL={ROOT.as_uri()}",
        f"-DCASTY_COMMIT={run('git', '-C', ROOT, 'rev-parse', 'HEAD').strip()}",
        "-DCASTY_DOWNLOAD=OFF",
        "-DCASTY_CLI=ON",
        "-DCMAKE_CXX_FLAGS=-Wall -Wextra -Werror",
    ]
    for shared in ("OFF", "ON"):
        kind = f"-DBUILD_SHARED_LIBS={shared}"
        run("cmake", "-GNinja", "-S", project, "-B", build, kind, *options)
        run("ninja", "-C", build)
        check_output(casty / "examples/28_replicated_files.cpp", build / "three_nodes")
        check_output(casty / "tests/install/consumer/data.cpp", build / "data")
        assert "cluster" in run(build / "_deps/casty-build/casty", "--help")
    libraries = sorted(build.glob("_deps/casty-build/libcasty-*.so"))
    assert len(libraries) == 4, libraries
    run(sys.executable, ROOT / "tests/support/exported_symbols.py", *libraries)
    print("2 passed, 0 failed")


if __name__ == "__main__":
    main()
