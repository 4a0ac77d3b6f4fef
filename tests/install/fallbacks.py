#!/usr/bin/env python3
"""Installs casty-core with the wraps of its dependencies, removes the build, and uses the rest.

usage: fallbacks.py MESON WORK_FOLDER COMPILER...

It downloads nothing. It takes each dependency that `meson subprojects download` has unpacked in
this checkout. Otherwise the headers of Boost, cereal and toml++ come from /usr/include, and spdlog
and SQLite are those of the system.
"""

import pathlib
import shlex
import shutil
import sys

from projects import ROOT, check_output, copy_checkout, folder_of_wrap, write, write_toml_project
from processes import run

# The headers that can stand for a download, with their place in its archive.
HEADERS = {"boost": "boost", "cereal": "include/cereal", "tomlplusplus": "include/toml++"}
# They use toml++, and SQLite and cereal.
EXAMPLES = [ROOT / "examples/13_configuration.cpp", ROOT / "examples/17_event_sourcing.cpp"]


def unpack(name, subprojects):
    """Returns whether the wrap has its folder."""
    folder = subprojects / folder_of_wrap(name)
    downloaded = ROOT / "subprojects" / folder.name
    if downloaded.is_dir():
        shutil.copytree(downloaded, folder)
        print(f"{name}: downloaded")
    elif name in HEADERS:
        if name == "tomlplusplus":
            write_toml_project(folder)
        headers = folder / HEADERS[name]
        shutil.copytree(pathlib.Path("/usr/include", headers.name), headers)
    else:
        return False
    if (subprojects / "packagefiles" / name).is_dir():
        shutil.copytree(subprojects / "packagefiles" / name, folder, dirs_exist_ok=True)
    return True


def install(meson, source, prefix, compiler):
    copy_checkout(source)
    names = [*HEADERS, "spdlog", "sqlite3"]
    wraps = [each for each in names if unpack(each, source / "subprojects")]
    options = [f"-D{each}=disabled" for each in ("cli", "cluster", "tests", "examples", "bench")]
    options += ["--buildtype=plain", "--wrap-mode=nodownload", f"--prefix={prefix}"]
    options.append(f"--force-fallback-for={','.join(wraps)}")
    run(meson, "setup", "build", *options, folder=source, CXX=shlex.join(compiler))
    run(meson, "install", "-C", "build", folder=source)
    shutil.rmtree(source)


def check_headers(headers, prefix):
    for header in ("boost/pfr/core.hpp", "cereal/cereal.hpp"):
        assert f"{prefix}/include/casty/bundled/{header}" in headers, f"{header} is not casty's"


def use_pkg_config(work, prefix, compiler):
    search = {"PKG_CONFIG_LIBDIR": str(prefix / "lib/pkgconfig")}
    flags = shlex.split(run("pkg-config", "--cflags", "--libs", "casty-core", **search))
    for example in EXAMPLES:
        headers = run(*compiler, "-std=c++20", "-H", example, "-o", work / "program", *flags)
        check_output(example, work / "program", LD_LIBRARY_PATH=str(prefix / "lib"))
    check_headers(headers, prefix)


def use_cmake(work, prefix, compiler):
    write(
        work / "CMakeLists.txt",
        "cmake_minimum_required(VERSION 3.24)\nproject(app CXX)\nfind_package(casty REQUIRED)\n"
        f'add_executable(app "{EXAMPLES[-1]}")\ntarget_link_libraries(app casty::core)\n',
    )
    search = f"-DCMAKE_PREFIX_PATH={prefix}"
    run("cmake", "-GNinja", "-B", "build", search, folder=work, CXX=shlex.join(compiler))
    run("ninja", "-C", work / "build")
    check_output(EXAMPLES[-1], work / "build/app")
    check_headers(run("ninja", "-C", work / "build", "-t", "deps"), prefix)


def main():
    meson, work, *compiler = sys.argv[1:]
    work = pathlib.Path(work).resolve()
    shutil.rmtree(work, ignore_errors=True)
    install(meson, work / "source", work / "prefix", compiler)
    use_pkg_config(work, work / "prefix", compiler)
    use_cmake(work, work / "prefix", compiler)
    shutil.rmtree(work)
    print("2 passed, 0 failed")


if __name__ == "__main__":
    main()
