"""Shared functions of the tests with foreign projects."""

import configparser
import pathlib
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))
from processes import run  # noqa: E402

# toml++ builds a shared library by default, and as a subproject it does not install that.
TOML_BUILD = """project('tomlplusplus', 'cpp', version: '3.4.0')
built = get_option('compile_library') ? library('tomlplusplus', 'toml.cpp') : []
toml = declare_dependency(
  include_directories: include_directories('include', is_system: true),
  compile_args: get_option('compile_library') ? '-DTOML_HEADER_ONLY=0' : [],
  link_with: built,
)
meson.override_dependency('tomlplusplus', toml)
"""


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def check_output(source, program, **environment):
    """Compares the output of a program with its last comment."""
    run(sys.executable, ROOT / "tests/support/check_output.py", source, program, **environment)


def copy_checkout(target):
    """Copies the present files, also uncommitted ones, without builds and downloads."""
    for name in ("include", "src", "tools", "examples", "docs", "tests/precompiled"):
        shutil.copytree(ROOT / name, target / name)
    shutil.copytree(ROOT / "subprojects/packagefiles", target / "subprojects/packagefiles")
    for file in [*ROOT.glob("meson*.*"), *ROOT.glob("subprojects/*.wrap")]:
        shutil.copy(file, target / file.relative_to(ROOT))


def folder_of_wrap(name):
    wrap = configparser.ConfigParser(interpolation=None)
    wrap.read(ROOT / f"subprojects/{name}.wrap")
    return wrap["wrap-file"]["directory"]


def write_toml_project(folder):
    """The build files of toml++, as far as casty uses them. The headers are not included."""
    write(folder / "meson.build", TOML_BUILD)
    write(folder / "meson_options.txt", "option('compile_library', type: 'boolean', value: true)")
    write(folder / "toml.cpp", "#define TOML_IMPLEMENTATION\n#include <toml++/toml.h>\n")
    (folder / "include").mkdir()
