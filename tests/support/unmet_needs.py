#!/usr/bin/env python3
"""Prints the suites that this machine cannot run, each with the reason.

usage: unmet_needs.py BUILD_FOLDER
"""

import json
import os
import pathlib
import shutil
import sys

# The suites that start a server. Others leave out only their tests with that server.
SERVERS = {
    "postgres": ["pg_ctl", "pgbouncer"],
    "stores": ["pg_ctl", "etcd"],
    "previous": ["pg_ctl", "etcd"],
    "monitoring": ["chromium", "prometheus"],
    "web": ["chromium", "chromedriver", "nginx", "node", "javac"],
    "systemd": ["systemd-nspawn"],
}


def main():
    found = pathlib.Path(sys.argv[1], "meson-info/intro-dependencies.json").read_text()
    has_libpq = any(each["name"] == "libpq" for each in json.loads(found))
    folders = [*pathlib.Path("/usr/lib/postgresql").glob("*/bin"), "/usr/sbin", os.environ["PATH"]]
    path = os.pathsep.join(map(str, folders))
    for suite, programs in SERVERS.items():
        lacking = [each for each in programs if not shutil.which(each, path=path)]
        if "pg_ctl" in programs and not has_libpq:
            lacking.append("libpq")
        if lacking:
            print(suite, "it needs", " and ".join(lacking).replace("pg_ctl", "PostgreSQL"))
    if os.geteuid() != 0:
        print("processes", "it needs root, for network namespaces")
        print("systemd", "it needs root, for a container")


if __name__ == "__main__":
    main()
