#!/usr/bin/env python3
"""Loads casty with dlopen: each library alone, and a plugin that runs two nodes.

usage: load_plugin.py PLUGIN LIBRARY...
"""

import subprocess
import sys

LOAD = "import ctypes, sys; library = ctypes.CDLL(sys.argv[1])"
CALL = LOAD + "; sys.exit(library.ask_other_node(42) != 42)"


def main():
    plugin, *libraries = sys.argv[1:]
    cases = [(LOAD, each) for each in libraries] + [(CALL, plugin)]
    failed = sum(
        subprocess.run([sys.executable, "-c", program, file]).returncode != 0
        for program, file in cases
    )
    print(f"{len(cases) - failed} passed, {failed} failed")
    sys.exit(failed != 0)


main()
