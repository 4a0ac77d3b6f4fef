#!/usr/bin/env python3
"""Three nodes with data of a release take the edition in a rolling update, give it up, and return
to that release. No request fails, and no entity or distributed data is lost or hidden.

usage: taking_the_edition.py COMMIT CASTY EDITION_NODE MESON COMPILER...
"""

import concurrent.futures
import itertools
import os
import sys
import threading
import time
import unittest

from moving_service import ACCOUNTS, Service, ServiceTest
from release_build import CLUSTER, Release

EDITION = "system.edition = 2027\n"


class Sums(Service):
    def __init__(self, test, has_data_dir):
        super().__init__(test, "replicated", nodes=3)
        self.arguments = []
        self.totals = dict.fromkeys(ACCOUNTS, 0)
        self.settings = []
        for folder in self.folders:
            lines = (folder / "casty.toml").read_text().splitlines(keepends=True)
            kept = [each for each in lines if has_data_dir or "data_dir" not in each]
            self.settings.append("".join(kept) + 'cluster.storage = "sqlite:bank.db"\n')
            (folder / "casty.toml").write_text(self.settings[-1])

    def add(self, name, node):
        self.totals[name] += 1
        self.test.assertEqual(self.ask(f"{name} 1", node), [str(self.totals[name])] * 2)

    def add_until(self, is_over, node):
        for name in itertools.cycle(ACCOUNTS):
            if is_over.is_set():
                return
            self.add(name, node)
            time.sleep(0.02)

    def update(self, program, more=""):
        """Replaces each node, while the next one sends requests."""
        for node, folder in enumerate(self.folders):
            (folder / "casty.toml").write_text(self.settings[node] + more)
            is_over = threading.Event()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                load = pool.submit(self.add_until, is_over, (node + 1) % 3)
                try:
                    self.replace(node, program)
                finally:
                    is_over.set()
                load.result()
            for name in ACCOUNTS:
                self.add(name, node)

    def logs(self):
        return "".join((folder / "log").read_text() for folder in self.folders)


class Edition(ServiceTest):
    earlier = None

    def there_and_back(self, has_data_dir):
        sums = Sums(self, has_data_dir).start(self.earlier)
        for name in ACCOUNTS:
            sums.add(name, 0)

        sums.update(self.program, EDITION)
        self.assertEqual(sums.logs().count("stays in memory"), 3)
        self.assertEqual(sums.logs().count("but no data_dir"), 0 if has_data_dir else 3)
        sums.update(self.program)
        sums.update(self.earlier)
        sums.stop()

    def test_with_a_data_dir(self):
        self.there_and_back(has_data_dir=True)

    def test_without_a_data_dir(self):
        self.there_and_back(has_data_dir=False)


def main():
    commit, tool, program, meson, *compiler = sys.argv[1:]
    Edition.tool, Edition.program = os.path.abspath(tool), os.path.abspath(program)
    with Release(commit, compiler, [meson]) as release:
        libraries = ["casty-ddata", "casty-observe", *CLUSTER]
        Edition.earlier = release.program(["edition_node.cpp"], libraries)
    unittest.main(argv=sys.argv[:1], verbosity=2)


if __name__ == "__main__":
    main()
