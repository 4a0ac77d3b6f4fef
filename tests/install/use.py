#!/usr/bin/env python3
"""Uses casty from a foreign project, as its users do, and runs what it built.

usage: use.py WAY MESON SOURCE_ROOT BUILD_ROOT WORK_FOLDER COMPILER...

wrap:       through a wrap with the git URL of SOURCE_ROOT, as a subproject that builds the libraries
            which the project links, and installs them with it. It takes the last commit.
subproject: the same with the present files, and without the unity build, which hides missing
            includes in casty's sources.
static:     static libraries without the program casty, found through pkg-config and CMake.
installed:  installed to a staging folder, found through pkg-config, which finds no other package,
            and through find_package of CMake, if CMake is installed. Checks the names that programs
            load the libraries by.
            Also checks that pkg-config and the loader search casty's folders in the default prefix.
tutorial:   installed in the same way, and used by tutorial.py. Needs root.

WORK_FOLDER is kept, so that a second run has nothing to compile.
"""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

# The tests show that everything builds, links and runs, so no optimization is needed.
SETUP = ["setup", "--buildtype=plain", "--wrap-mode=nodownload"]


def run(command, **environment):
    done = subprocess.run(
        command, capture_output=True, text=True, env={**os.environ, **environment}
    )
    if done.returncode != 0:
        sys.exit(
            f"{shlex.join(map(str, command))}: status {done.returncode}\n{done.stdout}{done.stderr}"
        )
    return done.stdout


def lay_out(source_root, work):
    work.mkdir(parents=True, exist_ok=True)
    for name in ("meson.build", "CMakeLists.txt", "hello.cpp", "node.cpp", "data.cpp"):
        shutil.copy2(source_root / "tests/install/consumer" / name, work)


def as_subproject(meson, source_root, work, environment, is_cloned):
    subprojects = work / "subprojects"
    shutil.rmtree(subprojects, ignore_errors=True)
    subprojects.mkdir()
    wrap = (source_root / "tests/install/consumer/casty.wrap").read_text()
    (subprojects / "casty.wrap").write_text(re.sub(r"https://\S+", source_root.as_uri(), wrap))
    if is_cloned:
        run([meson, "subprojects", "download", "--sourcedir", work, "casty"])
    else:
        (subprojects / "casty").symlink_to(source_root)
    for earlier in list(work.glob("build/subprojects/casty/src/libcasty-http.so*[0-9]")):
        earlier.unlink()
    build(meson, work, environment, "build", f"-Dcasty:unity_build={str(is_cloned).lower()}")
    targets = json.loads(run([meson, "introspect", "--targets", work / "build"]))
    tests = json.loads(run([meson, "introspect", "--tests", work / "build"]))
    built = sorted(target["name"] for target in targets if target["type"] != "custom")
    built = [name for name in built if not name.startswith("unit-")]
    if built != ["casty-cluster", "casty-core", "casty-ddata", "casty-http", "casty-observe", "data", "hello", "node"] or tests:
        sys.exit(f"as a subproject casty builds {built}, tests {[test['name'] for test in tests]}")
    if unlinked := [each for each in (work / "build").rglob("libcasty-http.so*") if each.is_file()]:
        sys.exit(f"as a subproject casty builds {unlinked}, which no program links")
    check_installed_project(meson, work, environment)
    return environment


def check_installed_project(meson, work, environment):
    """Installs the project with its subproject, and runs the installed programs."""
    staging = work / "staging"
    shutil.rmtree(staging, ignore_errors=True)
    run([meson, "install", "-C", work / "build", "--destdir", staging], **environment)
    libdir = next(staging.rglob("libcasty-core.so")).parent
    installed = sorted(each.stem for each in libdir.glob("libcasty-*.so") if each.is_file())
    if installed != [f"libcasty-{part}" for part in ("cluster", "core", "ddata", "observe")]:
        sys.exit(f"as a subproject casty installs {installed}")
    check_programs(next(staging.rglob("bin")), work, {**environment, "LD_LIBRARY_PATH": str(libdir)})


def as_static(meson, source_root, build_root, work, environment):
    # Beside BUILD_ROOT and with the options of tools/test, a compiler cache has all objects.
    folder, prefix = pathlib.Path(f"{build_root}-static"), work / "prefix"
    options = ["-Ddebug=false", "-Doptimization=2", "-Db_ndebug=true", "-Ddefault_library=static"]
    options += [f"-D{part}=disabled" for part in ("cli", "tests", "examples", "bench")]
    if not (folder / "build.ninja").is_file():
        run([meson, "setup", f"--prefix={prefix}", *options, folder, source_root], **environment)
    run([meson, "install", "-C", folder, "--only-changed"], **environment)
    if unwanted := [*prefix.rglob("*.so"), *prefix.glob("bin/casty")]:
        sys.exit(f"a static casty without its program installs {unwanted}")
    environment = {**environment, "PKG_CONFIG_PATH": str(prefix / "lib/pkgconfig")}
    build(meson, work, environment)
    build_by_cmake(prefix / "lib", work, environment)
    return environment


def install(meson, build_root, work, environment):
    """Installs to a staging folder, and returns the environment in which programs find casty."""
    prefix = work / "prefix"
    run([meson, "install", "-C", build_root, "--no-rebuild", "--only-changed", "--destdir", prefix])
    files = list(prefix.rglob("casty-core.pc"))
    if len(files) != 1:
        sys.exit(f"{prefix}: holds {len(files)} casty-core.pc")
    # A .pc file names the final prefix, where an older casty may be. Name the staging folder instead,
    # as a package's builder would.
    for file in files[0].parent.glob("casty-*.pc"):
        lines = file.read_text().splitlines()
        home = next(line for line in lines if line.startswith("prefix=")).removeprefix("prefix=")
        if not home.startswith(str(prefix)):
            check_default_paths(home, file.parent.relative_to(prefix))
            lines = [f"prefix={prefix}{home}" if line.startswith("prefix=") else line for line in lines]
            file.write_text("\n".join(lines) + "\n")
    return {
        **environment,
        # Unlike PKG_CONFIG_PATH, it replaces the default folders.
        "PKG_CONFIG_LIBDIR": str(files[0].parent),
        "LD_LIBRARY_PATH": str(files[0].parent.parent),
        "PATH": os.pathsep.join([*map(str, prefix.rglob("bin")), os.environ["PATH"]]),
    }


def as_installed(meson, build_root, work, environment):
    environment = install(meson, build_root, work, environment)
    build(meson, work, environment)
    check_sonames(work / "build/node", run(["pkg-config", "--modversion", "casty-core"], **environment))
    check_other_layout(work, environment)
    if shutil.which("cmake") is not None:
        build_by_cmake(pathlib.Path(environment["LD_LIBRARY_PATH"]), work, environment)
    return environment


def build_tutorial(meson, source_root, work, environment):
    """Builds and tests the project of docs/getting-started.md."""
    folder = work / "getting_started"
    shutil.copytree(source_root / "examples/getting_started", folder, dirs_exist_ok=True)
    build(meson, folder, environment)
    run([meson, "test", "-C", folder / "build"], **environment)


def build_by_cmake(libdir, work, environment):
    folder = work / "cmake"
    search = f"-DCMAKE_PREFIX_PATH={libdir / 'cmake'}"
    run(["cmake", "-G", "Ninja", "-S", work, "-B", folder, search], **environment)
    run(["ninja", "-C", folder], **environment)
    check_programs(folder, work, environment)


def check_other_layout(work, environment):
    """Checks that the linker refuses a program whose containers differ from those of the library."""
    compiler = shlex.split(environment["CXX"])
    if "-stdlib=libc++" in compiler:
        return
    flags = shlex.split(run(["pkg-config", "--cflags", "--libs", "casty-core"], **environment))
    command = [*compiler, "-std=c++20", "-D_GLIBCXX_DEBUG", work / "hello.cpp", *flags]
    done = subprocess.run([*command, "-o", work / "debug"], capture_output=True, text=True)
    if done.returncode == 0 or "library_built_with_GLIBCXX_DEBUG" not in done.stderr:
        sys.exit(f"a program with _GLIBCXX_DEBUG was not refused for that reason:\n{done.stderr}")


def check_sonames(program, version):
    """Checks that a program accepts casty's patch versions, and before 1.0 no other minor version."""
    major, minor, _patch = version.strip().split(".")
    suffix = f"0.{minor}" if major == "0" else major
    needed = set(re.findall(r"\[(libcasty-.+?)\]", run(["readelf", "--dynamic", program])))
    expected = {f"libcasty-{part}.so.{suffix}" for part in ("core", "cluster")}
    if needed != expected:
        sys.exit(f"{program} needs {sorted(needed)}, not {sorted(expected)}")


def check_programs(folder, work, environment):
    """Runs the programs, and compares their output with what their last comments say."""
    check = pathlib.Path(__file__).parent.parent / "support/check_output.py"
    for program in ("hello", "node", "data"):
        run([sys.executable, check, work / f"{program}.cpp", folder / program], **environment)


def check_default_paths(prefix, packages):
    """Checks that Debian's pkg-config and loader search the folders of casty in the default prefix."""
    if prefix != "/usr/local" or not pathlib.Path("/etc/debian_version").exists():
        return
    packages = pathlib.Path("/") / packages
    searched = run(["pkg-config", "--variable=pc_path", "pkg-config"]).strip().split(":")
    if str(packages) not in searched:
        sys.exit(f"pkg-config does not search {packages}")
    configured = pathlib.Path("/etc/ld.so.conf.d").glob("*.conf")
    if str(packages.parent) not in "\n".join(file.read_text() for file in configured).splitlines():
        sys.exit(f"the loader does not search {packages.parent}")


def build(meson, work, environment, name="build", *options):
    folder = work / name
    if not (folder / "build.ninja").is_file():
        shutil.rmtree(folder, ignore_errors=True)
        run([meson, *SETUP, *options, folder, work], **environment)
    run(["ninja", "-C", folder], **environment)


def main():
    way, meson, source_root, build_root, work, *compiler = sys.argv[1:]
    source_root, work = pathlib.Path(source_root), pathlib.Path(work)
    environment = {"CXX": shlex.join(compiler)}
    if way == "tutorial":
        command = ["unshare", "--net", sys.executable, source_root / "tests/install/tutorial.py"]
        print(run(command, **install(meson, build_root, work, environment)), end="")
        return
    lay_out(source_root, work)
    if way in ("subproject", "wrap"):
        environment = as_subproject(meson, source_root, work, environment, way == "wrap")
    elif way == "static":
        environment = as_static(meson, source_root, build_root, work, environment)
    else:
        environment = as_installed(meson, build_root, work, environment)
        build_tutorial(meson, source_root, work, environment)
    check_programs(work / "build", work, environment)


main()
