#!/usr/bin/env python3
"""Configures casty in the ways in which users get it. Its sources are not compiled.

usage: getting.py MESON [unittest arguments]
"""

import json
import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

from projects import ROOT, copy_checkout, folder_of_wrap, write, write_toml_project
from processes import attempt, run

MESON = sys.argv.pop(1)
LIBRARIES = ["core", "observe", "cluster", "ddata", "http"]
COMPILERS_NEEDED = "casty needs g++ 12 or later, or clang 19 or later, but the compiler is"


def units_of(part):
    return re.findall(rf"^unit (\w+) {part} ", (ROOT / "src/sources.txt").read_text(), re.MULTILINE)


class Project(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="a project ")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.build = self.folder / "build"
        write(self.folder / "main.cpp", "int main() {}\n")

    def compiled_units(self):
        planned = run("ninja", "-C", self.build, "-n")
        unit = r"(?:Compiling|Building) .*?([a-z][a-z_]*)\.cc\.o$"
        return sorted(re.findall(unit, planned, re.M))

    def old_compiler(self):
        script = self.folder / "old"
        write(script, '#!/bin/sh\nexec g++ -w -U__GNUC__ -D__GNUC__=11 "$@"\n')
        script.chmod(0o755)
        return script

    def assert_one_error(self, result, marker, text):
        status, output = result
        self.assertNotEqual(status, 0, output)
        errors = re.findall(rf"{marker}.*(?:\n .*)*", output)
        self.assertEqual(len(errors), 1, output)
        self.assertIn(text, " ".join(errors[0].split()))


class Wrap(Project):
    """A Meson project with the wrap of the tutorial."""

    def set_up(self, libraries, *options, **environment):
        page = (ROOT / "docs/getting-started.md").read_text()
        wrap = re.search(r"^\[wrap-git\].*?(?=^```)", page, re.MULTILINE | re.DOTALL)[0]
        write(self.folder / "subprojects/casty.wrap", wrap)
        if not (self.folder / "subprojects/casty").exists():
            (self.folder / "subprojects/casty").symlink_to(ROOT)
        used = ", ".join(f"dependency('casty-{each}')" for each in libraries)
        write(
            self.folder / "meson.build",
            "project('app', 'cpp', default_options: ['cpp_std=c++20'])\n"
            f"executable('app', 'main.cpp', dependencies: [{used}])\n",
        )
        command = [MESON, "setup", "build", "--wrap-mode=nodownload", "--force-fallback-for=casty"]
        return attempt(*command, *options, folder=self.folder, **environment)

    def configure(self, libraries, *options):
        status, output = self.set_up(libraries, *options)
        self.assertEqual(status, 0, output)

    def introspect(self, subject):
        return json.loads((self.build / f"meson-info/intro-{subject}.json").read_text())

    def test_each_library_is_provided_and_each_shared_one_is_installed(self):
        write_toml_project(self.folder / "subprojects" / folder_of_wrap("tomlplusplus"))
        fallbacks = "--force-fallback-for=casty,tomlplusplus"
        self.configure(LIBRARIES[::-1], fallbacks, "-Dcasty:install=enabled")

        shared = [each for each in self.introspect("targets") if each["type"] == "shared library"]
        self.assertEqual(
            {each["name"]: each["installed"] for each in shared},
            {f"casty-{each}": True for each in LIBRARIES},
        )

    def test_a_shared_casty_compiles_what_is_linked_unless_all_is_to_be_installed(self):
        self.configure(["core"])
        self.assertEqual(self.compiled_units(), sorted(units_of("core")))

        run(MESON, "setup", "--reconfigure", "build", "-Dcasty:install=enabled", folder=self.folder)
        self.assertEqual(self.compiled_units(), sorted(sum(map(units_of, LIBRARIES), [])))

    def copy_with_tiny_sources(self):
        """Each library gets one function, which calls the function of the library below it."""
        source = self.folder / "subprojects/casty/src"
        copy_checkout(source.parent)
        lower = {"observe": "core", "cluster": "observe", "ddata": "cluster", "http": "cluster"}
        for part in LIBRARIES:
            body = f"int {lower[part]}(); return {lower[part]}();" if part in lower else "return 0;"
            write(source / f"{part}.cpp", f"namespace casty {{ int {part}() {{ {body} }} }}\n")
        units = [f"unit {part} {part} none\n{part}.cpp\n" for part in LIBRARIES]
        write(source / "sources.txt", "".join(units))

    def test_a_shared_casty_installs_what_is_linked_and_is_usable_without_the_build(self):
        self.copy_with_tiny_sources()
        main = self.folder / "main.cpp"
        write(main, "namespace casty { int http(); }\nint main() { return casty::http(); }\n")
        self.configure(["http"], "--prefix=/opt/app", "--libdir=lib", "-Db_pch=false")

        for name, options in {"all": [], "runtime": ["--tags=runtime"]}.items():
            run(MESON, "install", "-C", self.build, "--destdir", self.folder / name, *options)
        shutil.rmtree(self.build)

        libdir, runtime = (self.folder / each / "opt/app/lib" for each in ("all", "runtime"))
        linked = {f"casty-{each}" for each in LIBRARIES if each != "ddata"}
        self.assertEqual({each.stem[len("lib") :] for each in libdir.glob("*.so")}, linked)
        self.assertEqual({each.stem for each in libdir.glob("pkgconfig/*")}, linked)
        self.assertIn(" -lcasty-http", (libdir / "pkgconfig/casty-http.pc").read_text())
        self.assertTrue((libdir.parent / "include/casty/actor.hpp").is_file())
        self.assertEqual(list(runtime.glob("*.so")), [])
        program = self.folder / "program"
        run("g++", main, "-o", program, f"-L{libdir}", "-lcasty-http", f"-Wl,-rpath,{runtime}")
        run(program)

    def test_a_static_casty_compiles_what_is_linked_and_installs_only_on_request(self):
        self.configure(["observe"], "-Dcasty:default_library=static")

        self.assertEqual(self.compiled_units(), sorted(units_of("core") + units_of("observe")))
        self.assertEqual(self.introspect("installed"), {})

        run(MESON, "setup", "--reconfigure", "build", "-Dcasty:install=enabled", folder=self.folder)
        installed = {os.path.basename(each) for each in self.introspect("installed").values()}
        self.assertLessEqual({"libcasty-core.a", "actor.hpp", "casty-core.pc"}, installed)

    def test_an_old_compiler_is_refused(self):
        result = self.set_up(["core"], CXX=f"'{self.old_compiler()}'")

        self.assert_one_error(result, "casty/meson.build.* ERROR:", f"{COMPILERS_NEEDED} gcc 11")

    def test_apples_clang_has_its_own_oldest_version(self):
        results = {}
        for major in (16, 17):
            script = self.folder / f"clang-{major}"
            version = f"-U__clang_major__ -D__clang_major__={major} -D__apple_build_version__=1"
            write(script, f'#!/bin/sh\nexec g++ -w -D__clang__ {version} "$@"\n')
            script.chmod(0o755)
            header = ROOT / "include/casty/meta/requirements.hpp"
            results[major], _ = attempt(script, "-std=c++20", "-fsyntax-only", "-xc++", header)

        self.assertEqual(results, {16: 1, 17: 0})

    def test_a_missing_dependency_is_named_with_its_version(self):
        result = self.set_up(["core"], "--force-fallback-for=casty,spdlog")

        self.assert_one_error(result, "casty/meson.build.* ERROR:", "needs spdlog 1.10 or later")


class FetchContent(Project):
    def set_up(self, libraries, *options, before="", after=""):
        lines = [
            "cmake_minimum_required(VERSION 3.24)",
            "project(app CXX)",
            before,
            "include(FetchContent)",
            f'FetchContent_Declare(casty SOURCE_DIR "{ROOT}" SOURCE_SUBDIR src/cmake)',
            "FetchContent_MakeAvailable(casty)",
            "add_executable(app main.cpp)",
            f"target_link_libraries(app {' '.join(f'casty::{each}' for each in libraries)})",
            after,
        ]
        write(self.folder / "CMakeLists.txt", "\n".join(lines))
        command = ["cmake", "-G", "Ninja", "-B", "build", "-DCASTY_DOWNLOAD=OFF", *options]
        return attempt(*command, "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", folder=self.folder)

    def configure(self, libraries, *options, **text):
        status, output = self.set_up(libraries, *options, **text)
        self.assertEqual(status, 0, output)

    def command_of(self, name):
        entries = json.loads((self.build / "compile_commands.json").read_text())
        return next(each["command"] for each in entries if each["file"].endswith(f"/{name}"))

    def unit(self, name):
        return (self.build / f"_deps/casty-build/{name}.cc").read_text()

    def test_only_linked_libraries_are_compiled_with_the_flags_of_the_project(self):
        self.configure(["core"], "-DCMAKE_BUILD_TYPE=Release", before="add_compile_options(-DOWN)")

        self.assertEqual(self.compiled_units(), sorted(units_of("core")))
        self.assertIn("-DOWN", self.command_of("runtime.cc"))
        for unit, level in {"runtime.cc": " -O3", "config.cc": " -O1"}.items():
            self.assertEqual(re.findall(r" -O\w", self.command_of(unit))[-1], level)
        own = set(re.findall(r" (-[fWO]\S*|--param)", self.command_of("main.cpp")))
        self.assertEqual(own, {"-O3"})

    def test_a_static_core_links_libpq_and_a_shared_one_loads_it(self):
        for is_shared in (False, True):
            self.configure(["core"], "-DCASTY_POSTGRES=ON", f"-DBUILD_SHARED_LIBS={is_shared}")

            commands = run("ninja", "-C", self.build, "-t", "commands", "app")
            self.assertEqual("-DCASTY_LOADS_LIBPQ" in commands, is_shared)
            self.assertEqual("libpq.so" in commands, not is_shared)

    def test_all_sources_are_compiled_and_the_options_leave_parts_out(self):
        self.configure(["ddata", "http"], "-DCASTY_CLI=ON", "-DCASTY_POSTGRES=ON",
                       "-DCASTY_CLUSTER=ON")

        listed = re.findall(r"^\S+\.cpp", (ROOT / "src/sources.txt").read_text(), re.MULTILINE)
        units = [unit for part in [*LIBRARIES, "cli"] for unit in units_of(part)]
        self.assertEqual(self.compiled_units(), sorted(units))
        self.assertEqual(re.findall(r'"(.+)"', "".join(map(self.unit, units))), listed)

        self.configure(["observe"], "-DCASTY_POSTGRES=OFF", "-DCASTY_UNITY_BUILD=ON")
        self.assertNotIn("postgres", self.unit("persistence"))

        self.configure(["observe"], "-DCASTY_UNITY_BUILD=OFF")
        self.assertIn("casty-observe", self.command_of("routes.cpp"))

        result = self.set_up(["cluster"], "-DCASTY_CLUSTER=OFF")
        self.assert_one_error(result, "CMake Error", 'Target "app" links to')

    def test_a_dependency_is_a_target_of_the_project_or_else_a_package_or_else_a_download(self):
        absent = "-DCMAKE_DISABLE_FIND_PACKAGE_spdlog=ON"
        own = "add_library(spdlog::spdlog INTERFACE IMPORTED)\n"
        own += "target_compile_definitions(spdlog::spdlog INTERFACE OWN_SPDLOG)"
        self.configure(["core"], before=own)
        self.assertIn("-DOWN_SPDLOG", self.command_of("runtime.cc"))

        self.assert_one_error(self.set_up(["core"], absent), "CMake Error", "spdlog 1.10 or later")

        write(self.folder / "unpacked/include/spdlog/spdlog.h", "")
        unpacked = f"-DFETCHCONTENT_SOURCE_DIR_CASTY_SPDLOG={self.folder}/unpacked"
        self.configure(["core"], "-DCASTY_DOWNLOAD=ON", unpacked)
        self.assertIn("unpacked/include", self.command_of("runtime.cc"))

        without_ssl = ["-DCMAKE_DISABLE_FIND_PACKAGE_OpenSSL=ON", "-DCASTY_DOWNLOAD=ON"]
        self.configure(["core"], *without_ssl)
        result = self.set_up(["core"], *without_ssl, "-DCASTY_CLUSTER=ON")
        self.assert_one_error(result, "CMake Error", "OpenSSL 3 or later")

    def test_an_old_compiler_is_refused(self):
        result = self.set_up(["core"], f"-DCMAKE_CXX_COMPILER={self.old_compiler()}")

        self.assert_one_error(result, "CMake Error", f"{COMPILERS_NEEDED} GNU 11")


class Scripts(Project):
    """tools/demo on a system without apt, and with a Ninja that does not build."""

    def demo(self, *absent):
        copy_checkout(self.folder / "casty")
        programs = self.folder / "bin"
        queries = f'case "$*" in *-t*|--version) exec {shutil.which("ninja")} "$@";; esac'
        write(programs / "ninja", f'#!/bin/sh\n{queries}\necho "ninja $*"; exit 1\n')
        (programs / "ninja").chmod(0o755)
        (programs / "meson").symlink_to(MESON)
        for folder in map(pathlib.Path, os.get_exec_path()):
            for program in folder.glob("*"):
                if not os.path.lexists(programs / program.name):
                    (programs / program.name).symlink_to(program)
        for name in ["apt-get", "dpkg-query", "sudo", *absent]:
            (programs / name).unlink(missing_ok=True)
        return attempt(self.folder / "casty/tools/demo", PATH=str(programs))

    def test_the_demo_uses_the_dependencies_that_are_there_and_builds_the_runtime_first(self):
        _, output = self.demo()

        self.assertTrue(output.endswith("ninja -C build/release examples/first_actor\n"), output)

    def test_the_demo_names_what_is_missing_and_the_environment(self):
        status, output = self.demo("pkg-config")

        self.assertEqual(status, 2, output)
        self.assertIn("These programs are missing: pkg-config.", output)
        self.assertIn("-f tools/environment.yml", output)

    def test_on_a_mac_the_scripts_name_the_missing_packages_of_homebrew(self):
        programs = self.folder / "bin"
        write(programs / "uname", "#!/bin/sh\necho Darwin\n")
        listing = 'printf "boost\\nmeson\\nninja\\n"'
        write(programs / "brew", f'#!/bin/sh\n[ "$1" != list ] || {listing}\n')
        for each in programs.iterdir():
            each.chmod(0o755)
        needed = "pkgconf cereal cli11 spdlog sqlite openssl@3 tomlplusplus libpq utf8proc"

        for script, packages in {"demo": needed, "test": f"{needed} cmake doctest"}.items():
            status, output = attempt(ROOT / "tools" / script, PATH=f"{programs}:/usr/bin:/bin")

            self.assertEqual(status, 2, output)
            self.assertTrue(output.endswith(f"  brew install {packages}\n"), output)

    def test_an_environment_with_a_relative_path_is_refused(self):
        write(self.folder / "lib/pkgconfig/sqlite3.pc", "prefix=env\n")
        (self.folder / "bin").mkdir()
        (self.folder / "bin/meson").symlink_to(MESON)

        status, output = attempt(ROOT / "tools/install", "--help", CONDA_PREFIX=str(self.folder))

        self.assertEqual(status, 2, output)
        self.assertIn("was created with a relative path", output)

    def test_a_suite_without_its_server_is_not_run_and_fails_only_in_ci(self):
        write(self.build / "meson-info/intro-dependencies.json", "[]")
        write(self.build / "log.json", '{"name": "core", "result": "OK"}\n')
        unmet = run(sys.executable, ROOT / "tests/support/unmet_needs.py", self.build)
        self.assertRegex(unmet, r"(?m)^postgres it needs .*libpq$")

        count = [sys.executable, ROOT / "tests/support/count_cases.py", self.build / "log.json"]
        self.assertEqual(
            attempt(*count, "postgres: no libpq", CI=""),
            (0, "not run: postgres: no libpq\n1 passed, 0 failed\n"),
        )
        self.assertEqual(
            attempt(*count, "postgres: no libpq", CI="yes"),
            (1, "failed: postgres: no libpq\n1 passed, 1 failed\n"),
        )


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed")
    sys.exit(bool(failed))
