"""Builds the libraries of a release from its commit, and links programs with them."""

import fcntl
import hashlib
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
CORE = ["casty-core"]
CLUSTER = ["casty-cluster", "casty-core"]
DDATA = ["casty-ddata", "casty-observe", *CLUSTER]
OPTIONS = [
    "-Ddebug=false", "-Doptimization=0", "-Db_ndebug=false",
    "-Dtests=disabled", "-Dexamples=auto", "-Dbench=disabled", "-Dpostgres=enabled",
]
# The compiler and options of tools/test, whose objects are in a cache that has tested the release.
CACHED = ["ccache", "g++"]
TESTED_OPTIONS = ["-Doptimization=2", "-Db_ndebug=true"]


def last_release():
    return (HERE / "last_release.txt").read_text().strip()


def run(command, **options):
    """Returns the output of a command. Ends the program with that output if the command fails."""
    done = subprocess.run(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **options
    )
    if done.returncode != 0:
        sys.exit(f"{shlex.join(map(str, command))} failed:\n{done.stdout}")
    return done.stdout


def check_commit(commit):
    command = ["git", "-C", ROOT, "cat-file", "-e", f"{commit}^{{commit}}"]
    if not shutil.which("git") or subprocess.run(command, capture_output=True).returncode != 0:
        sys.exit(
            f"git does not find the release {commit} in {ROOT}. Use a clone with the whole "
            "history; in a shallow clone, run `git fetch --unshallow`."
        )


class Release:
    """The sources and the build of one commit, in build/previous/COMMIT-COMPILER.

    A lock keeps other processes out of the folder while the object is used in a `with`.
    """

    def __init__(self, commit, compiler, meson=("meson",)):
        self.commit = commit
        self.compiler = list(compiler)
        self.meson = list(meson)
        is_cached = [os.path.basename(each) for each in compiler] == CACHED
        self.options = OPTIONS + (TESTED_OPTIONS if is_cached else [])
        identity = run([*compiler, "--version"]) + shlex.join([*compiler, *self.options])
        key = hashlib.sha256(identity.encode()).hexdigest()[:12]
        self.source = ROOT / "build" / "previous" / f"{commit}-{key}"
        # With the same relative paths as in a checkout, ccache can share the objects.
        self.build = self.source / "build" / ("release" if is_cached else "dev")
        self.lock = None

    def __enter__(self):
        self.source.parent.mkdir(parents=True, exist_ok=True)
        self.lock = open(f"{self.source}.lock", "w")
        fcntl.flock(self.lock, fcntl.LOCK_EX)
        if not (self.build / "build.ninja").exists():
            self.configure()
        return self

    def __exit__(self, *error):
        self.lock.close()

    def configure(self):
        check_commit(self.commit)
        shutil.rmtree(self.source, ignore_errors=True)
        self.source.mkdir()
        run(["git", "-C", ROOT, "archive", "-o", self.source / "source.tar", self.commit])
        run(["tar", "-xf", "source.tar"], cwd=self.source)
        (self.source / "source.tar").unlink()
        environment = {**os.environ, "CXX": shlex.join(self.compiler)}
        run([*self.meson, "setup", self.build, *self.options], cwd=self.source, env=environment)

    def compile(self, *targets):
        jobs = str(len(os.sched_getaffinity(0)))
        run([*self.meson, "compile", "-C", self.build, "-j", jobs, *targets])

    def program(self, sources, libraries, flags=()):
        """Builds a program from files of this folder, and returns its path.

        The first source gives the name. The sources may use the internal headers of the release.
        """
        self.compile(*libraries)
        objects = [self.object_of(each, flags) for each in sources]
        folder = self.build / "src"
        program = self.build / pathlib.Path(sources[0]).stem
        # Meson's tests have LD_LIBRARY_PATH, with the current libraries. RPATH takes precedence,
        # but only for the libraries that the program names itself.
        run([
            *self.compiler, *objects, "-o", program, "-pthread", f"-L{folder}",
            "-Wl,--no-as-needed", *(f"-l{each}" for each in libraries),
            f"-Wl,--disable-new-dtags,-rpath,{folder}",
        ])
        return program

    def mixed_node(self):
        return self.program(["mixed_node.cpp", "bank.cpp"], DDATA)

    def casty(self):
        self.compile("tools/casty/casty:executable")
        return self.build / "tools/casty/casty"

    def erasing_node(self):
        return self.program(["erasing_node.cpp"], ["casty-observe", *CLUSTER])

    def object_of(self, source, flags):
        inputs = [each.read_bytes() for each in [HERE / source, *sorted(HERE.glob("*.hpp"))]]
        digest = hashlib.sha256(b"".join(inputs) + shlex.join(flags).encode()).hexdigest()[:12]
        path = self.build / f"{source}.{digest}.o"
        if not path.exists():
            includes = [self.source / "include", self.source / "src", self.source / "tests"]
            run([
                *self.compiler, "-std=c++20", "-O0", "-pthread", "-DCASTY_HAS_POSTGRES", *flags,
                *(f"-I{each}" for each in includes), "-c", HERE / source, "-o", f"{path}.part",
            ])
            os.replace(f"{path}.part", path)
        return path
