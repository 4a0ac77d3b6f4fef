#!/usr/bin/env python3
"""Checks when a shared casty-core loads libpq, and which copy it takes. It needs no server.

usage: libpq.py HELLO USER_ARCHIVE CORE_LIBRARY COMPILER...

USER_ARCHIVE contains libpq_user.cpp. The other libraries of casty are beside CORE_LIBRARY.
"""

import os
import pathlib
import re
import shlex
import sys
import tempfile
import unittest
import urllib.parse

from projects import ROOT, write
from processes import attempt, run

HELLO, USER, CORE = (pathlib.Path(each).resolve() for each in sys.argv[1:4])
COMPILER = sys.argv[4:]
LOADER = ROOT / "src/persistence/postgres/libpq.cpp"
FUNCTIONS = re.findall(r"EACH\((PQ\w+)\)", LOADER.with_suffix(".hpp").read_text())
CASTY = [f"-L{CORE.parent}", f"-Wl,-rpath,{CORE.parent}", "-lcasty-cluster", "-lcasty-core", "-ldl"]
REMEDY = "install libpq 14 or later (in Debian, the package libpq5)"

# A libpq that prints its name, and refuses each connection string. With MARKER, it loads slowly.
MOCK = """#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
static const char* name = "uninitialized";
__attribute__((constructor)) static void initialize() {
  if (getenv("MARKER")) {
    fclose(fopen(getenv("MARKER"), "w"));
    usleep(300000);
  }
  name = "NAME";
}
extern "C" void* PQconninfoParse() { dprintf(1, "<%s>\\n", name); return 0; }
"""
# With this module in LD_AUDIT, the loader does not find any libpq.
HIDING = """#include <string.h>
extern "C" unsigned la_version(unsigned version) { return version; }
extern "C" const char* la_objsearch(const char* name) {
  return strstr(name, "/libpq.so") ? "/absent/libpq.so.5" : name;
}
"""
TABLE_USER = """#include "persistence/postgres/libpq.hpp"
int main() { casty::postgres::libpq().PQconninfoParse("", nullptr); }
"""


def loaded_by(file):
    return [line.split()[0] for line in run("ldd", file).splitlines() if "vdso" not in line]


def copies_in(output):
    return re.findall(r"<(\w+)>", output)


class Loading(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        # No server has its socket there.
        self.uri = f"postgresql://{urllib.parse.quote(folder.name, safe='')}/bank"

    def compile(self, name, text, *flags):
        source = self.folder / f"{name}.cpp"
        write(source, text)
        run(*COMPILER, "-std=c++20", "-fPIC", source, "-o", self.folder / name, *flags)
        return self.folder / name

    def mock(self, name, without="", is_shared=True):
        others = [each for each in FUNCTIONS if each not in (without, "PQconninfoParse")]
        text = MOCK.replace("NAME", name)
        text += "".join(f'extern "C" void {each}() {{}}\n' for each in others)
        if is_shared:
            return self.compile(f"{name}/libpq.so.5", text, "-shared", "-Wl,-soname,libpq.so.5")
        return self.compile(f"{name}/libpq.o", text, "-c")

    def connect(self, use, *files, links=(), search=(), **environment):
        program = self.folder / "user"
        # Unlike RPATH, RUNPATH has less precedence than LD_LIBRARY_PATH.
        run(*COMPILER, USER, "-o", program, "-pthread", *links, *CASTY, "-Wl,--enable-new-dtags")
        folders = os.pathsep.join(str(each.parent) for each in search)
        return run(program, use, self.uri, *files, LD_LIBRARY_PATH=folders, **environment)

    def test_hello_loads_at_most_ten_libraries(self):
        loaded = loaded_by(HELLO)

        self.assertNotIn("libpq.so.5", loaded)
        if not all(re.match("/lib|/usr/lib", each) for each in self.places_of_dependencies()):
            self.skipTest("the dependencies in a prefix may need further libraries")
        self.assertLessEqual(len(loaded), 10, loaded)

    def places_of_dependencies(self):
        return re.findall(r"=> (\S+)", run("ldd", CORE))

    def test_the_cluster_does_not_link_libpq(self):
        self.assertNotIn("libpq.so.5", loaded_by(CORE.with_name("libcasty-cluster.so")))

    def test_the_debian_package_depends_on_libpq(self):
        packages = (ROOT / "tools/debian/control").read_text().split("\n\n")

        library = next(each for each in packages if each.startswith("Package: libcasty@ABI@"))
        self.assertRegex(library, r"(?m)^Depends:.* libpq5 ")

    def test_the_installed_libpq_is_found(self):
        self.assertIn(f"{self.folder}/.s.PGSQL", self.connect("journal"))

    def test_each_use_reports_a_missing_libpq_with_the_remedy(self):
        hiding = self.compile("hiding.so", HIDING, "-shared")

        for use in ("journal", "storage", "log"):
            output = self.connect(use, LD_AUDIT=str(hiding))

            self.assertRegex(output, r"bad_argument: .*cannot be loaded: \S*libpq\.so\.5", use)
            self.assertIn(REMEDY, output)

    def test_an_old_libpq_is_reported_with_its_file_and_the_missing_function(self):
        old = self.mock("old", without="PQpipelineSync")

        output = self.connect("journal", search=[old])

        self.assertIn(f"{old} lacks PQpipelineSync; {REMEDY}", output)

    def test_an_old_libpq_of_the_program_is_not_mixed_with_another(self):
        old = self.mock("old", without="PQpipelineSync", is_shared=False)

        output = self.connect("journal", links=[old])

        self.assertIn("the copy that the program links lacks PQpipelineSync", output)

    def test_a_later_connection_finds_a_libpq_that_was_installed_meanwhile(self):
        damaged = self.folder / "lib/libpq.so.5"
        write(damaged, "")

        output = self.connect("retry", self.mock("new"), damaged, search=[damaged])

        if ".s.PGSQL" in output:
            self.skipTest("casty was built with the libpq of a prefix, and has taken that")
        self.assertIn(f"cannot be loaded: {damaged}", output)
        self.assertEqual(copies_in(output), ["new"])

    def test_a_program_that_links_libpq_shares_its_copy(self):
        other = self.mock("other")
        shared = self.mock("shared")
        archive = self.folder / "libpq.a"
        run("ar", "rcs", archive, self.mock("static", is_shared=False))

        output = self.connect("journal", links=["-Wl,-u,PQfinish", archive], search=[other])
        self.assertEqual(copies_in(output), ["static"])

        links = [f"-Wl,--no-as-needed,-rpath,{shared.parent}", shared]
        self.assertEqual(copies_in(self.connect("journal", links=links)), ["shared"])

    def test_the_copy_of_a_plugin_is_shared(self):
        output = self.connect("plugin", self.mock("plugin"), search=[self.mock("other")])

        self.assertEqual(copies_in(output), ["plugin"])

    def test_a_second_thread_and_a_fork_wait_until_libpq_is_loaded(self):
        slow = self.mock("slow")

        for use in ("threads", "fork"):
            marker = self.folder / use
            os.mkfifo(marker)
            output = self.connect(use, marker, search=[slow], MARKER=str(marker))

            self.assertEqual(copies_in(output), ["slow", "slow"], use)

    def test_folders_are_searched_in_their_order_also_with_a_sanitizer(self):
        order = ["variable", "runpath", "beside", "built"]
        mocks = [self.mock(each) for each in order]
        flags = [f"-I{ROOT}/src", f"-I{ROOT}/include", "-DCASTY_LOADS_LIBPQ", *CASTY]
        flags += shlex.split(run("pkg-config", "--cflags", "libpq"))
        flags.append(f'-DCASTY_LIBPQ_FOLDER="{self.folder}/built"')
        runpath = "-Wl,--enable-new-dtags,-rpath,$ORIGIN/../runpath"
        sources = LOADER.read_text() + '#include "os/shared_libraries.cpp"\n'
        loader = self.compile("beside/loader.so", sources, "-shared", runpath, *flags)
        if "libpq.so.5" in self.files_in_runpath(loader):
            self.skipTest("the compiler adds a folder with libpq to each RUNPATH")
        programs = [self.compile("plain", TABLE_USER, loader, *flags)]
        sanitized = self.folder / "sanitized"
        command = [*COMPILER, "-std=c++20", "-fsanitize=address", self.folder / "plain.cpp"]
        if attempt(*command, "-o", sanitized, loader, *flags)[0] == 0:
            programs.append(sanitized)

        for name, mock in zip(order, mocks):
            for program in programs:
                output = run(program, LD_LIBRARY_PATH=str(mocks[0].parent))
                self.assertEqual(copies_in(output), [name], program)
            mock.unlink()

    def files_in_runpath(self, library):
        folders = re.search(r"runpath: \[(.*)\]", run("readelf", "-d", library, LC_ALL="C"))[1]
        return [file.name for each in folders.split(":") for file in pathlib.Path(each).glob("*")]


if __name__ == "__main__":
    result = unittest.main(argv=sys.argv[:1], exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed - len(result.skipped)} passed, {failed} failed")
    sys.exit(bool(failed))
