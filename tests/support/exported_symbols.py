#!/usr/bin/env python3
"""Checks that casty's shared libraries export no symbols of other libraries, and counts casty's own.

usage: exported_symbols.py LIBRARY...
"""

import re
import subprocess
import sys

# See src/exports.map for the reasons.
ALLOWED = re.compile(r"(.* for )?(casty::|std::|cereal::(detail::StaticObject|Exception$))")


def exported(library):
    """The demangled names of the library's exported symbols."""
    command = ["nm", "--dynamic", "--defined-only", "--demangle", library]
    lines = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
    return [line.split(" ", 2)[2] for line in lines]


def main():
    for library in sys.argv[1:]:
        names = exported(library)
        foreign = [name for name in names if not ALLOWED.match(name)]
        if foreign:
            sys.exit(f"{library} exports {len(foreign)} foreign symbols, such as {foreign[0]}")
        own = sum(1 for name in names if re.match(r"(.* for )?casty::", name))
        if own == 0:
            sys.exit(f"{library} exports no symbols of casty")
        print(f"{library} exports {own} symbols of casty")


main()
