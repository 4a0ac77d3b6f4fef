#!/usr/bin/env python3
"""Checks that tidy.py accepts a good tree, and reports each kind of mistake.

usage: tidy_test.py
"""

import pathlib
import subprocess
import sys
import tempfile

TIDY = pathlib.Path(__file__).with_name("tidy.py")

GOOD = {
    "include/meson.build": "['casty/actor.hpp', 'casty/core/ref.hpp',\n"
    " 'casty/runtime/system.hpp']\n",
    "src/sources.txt": "unit runtime core full\ncore/ref.cpp\nruntime/system/system.cpp postgres\n",
    "tests/meson.build": "['core/ref.cpp', 'core/ref_narrowed.cpp', 'compile_fail/core/ref.cpp']\n",
    "include/casty/actor.hpp": '#pragma once\n#include "casty/runtime/system.hpp"\n',
    "include/casty/core/ref.hpp": "#pragma once\n#include <utility>\n// diagnostic\n/// Told.\n"
    "template <class P, std::integral I>\nstruct ref_is_told : diagnostic {\n"
    '  static_assert(is_free_of<ref_is_told>, "casty::ref: is wide; use ref{}");\n};\n'
    "// diagnostic\n"
    "template <class NotInProtocol>\nvoid tell(NotInProtocol) = delete;\n"
    'static_assert(sizeof(int) == 4, "casty::ref: "\n  "is wide; narrow it");\n',
    "include/casty/runtime/system.hpp": '#pragma once\n#include "casty/core/ref.hpp"\n',
    "src/core/ref.cpp": '#include "casty/core/ref.hpp"\n// steady_clock::now() in words\n'
    "const char* brace = \"{{{ sleep_for\";\nchar quote = '{';\nint big = 1'000'000;\n"
    "ref::ref() {}\nvoid f() {\n" + "  f();\n" * 60 + "}\n",
    "src/runtime/system/system.cpp": "auto now() { return std::chrono::steady_clock::now(); }\n",
    "tests/core/ref.cpp": '#include "casty/core/ref.hpp"\n'
    "auto deadline = std::chrono::steady_clock::now() + 60s;\n",
    "tests/support/core_planted_bugs.py": 'BUGS = {"a loop": [("void f()", "void f(BUG)")]}\n',
    "tests/core/wait.py": "self.assertLess(time.monotonic(), deadline)\n",
    "tests/core/ref_narrowed.cpp": '#include "casty/core/ref.hpp"\n'
    'auto t = co_await ask(text("x"));\n',
    "tests/compile_fail/core/ref.cpp": "// expect: ref_is_told<Account>\n"
    "// expect: casty::ref: is wide\n"
    "// expect-note: NotInProtocol = Audit\n#ifdef CASTY_CONTROL\n#endif\n",
    "examples/00_hello.cpp": "int main() {}\n",
    "examples/meson.build": "['00_hello.cpp', '01_parts.cpp']\n",
    "README.md": "# casty\n```cpp\n// examples/00_hello.cpp\nint main() {}\n```\n",
    "examples/01_parts.cpp": "int a;\n// part: two\nint b;\n// end of part\n",
    "docs/page.md": "```cpp\n// examples/01_parts.cpp: two\nint b;\n```\n"
    "```cpp\n// examples/00_hello.cpp\nint main() {}\n```\n```cpp\nint unnamed;\n```\n"
    "## A `part`, quoted\n[heading](#a-part-quoted), [file](../README.md#casty)\n"
    "[web](https://example.com/y)\n"
    "```cpp\nauto f = [](Link code);\n```\n",
}

# (what is wrong, the file, what is added to its end or put in its place, what tidy says)
BAD = [
    (
        "an upward include",
        "src/core/ref.cpp",
        '#include "casty/runtime/system.hpp"\n',
        "layer 'core' includes",
    ),
    (
        "an upward private include",
        "src/core/ref.cpp",
        '#include "runtime/state/cell.hpp"\n',
        "layer 'core' includes",
    ),
    (
        "an upward include within the runtime",
        "src/runtime/state/cell.cpp",
        '#include "runtime/system/engine.hpp"\n',
        "which stands above it",
    ),
    ("a header of the system", "src/core/ref.cpp", "#include <unistd.h>\n", "includes <unistd.h>"),
    ("the same in the program", "tools/casty/main.cpp", "#include <sys/un.h>\n", "<sys/un.h>"),
    ("the same in a header of src/os", "src/os/files.hpp", "#include <fcntl.h>\n", "<fcntl.h>"),
    ("an unknown folder", "src/runtime/misc/x.cpp", "int x;\n", "is not a folder of the runtime"),
    (
        "an upward include within the cluster",
        "src/cluster/membership/gossip.cpp",
        '#include "cluster/services/node_shards.hpp"\n',
        "which stands above it",
    ),
    ("a file beside the folders", "src/cluster/x.cpp", "int x;\n", "not a folder of the cluster"),
    ("a long module", "src/runtime/system/system.hpp", "#pragma once\n" * 600, "at most 600"),
    ("a vague name", "src/core/ref.cpp", "const int& of = 1;\n", "'of' does not say"),
    ("an unknown layer", "src/misc/x.cpp", "int x;\n", "'misc' is not a layer"),
    ("a long header", "include/casty/core/ref.hpp", "\n" * 400, "at most 400"),
    ("a wide line", "tests/core/ref.cpp", "// " + "x" * 98 + "\n", "101 columns"),
    (
        "a long function",
        "src/core/ref.cpp",
        "int g(int x) noexcept {\n" + "  f();\n" * 70 + "}\n",
        "72 lines",
    ),
    (
        "a long method",
        "src/core/ref.cpp",
        "struct s {\n template <class T>\n auto g(T x) -> int {\n" + "f();\n" * 70 + "}\n};\n",
        "72 lines",
    ),
    ("no guard", "src/core/other.hpp", "int x;\n", "lacks '#pragma once'"),
    (
        "a clock",
        "src/core/ref.cpp",
        "auto t = std::chrono::steady_clock::now();\n",
        "bypasses the platform",
    ),
    ("a thread", "include/casty/core/ref.hpp", "std::thread t;\n", "bypasses the platform"),
    (
        "a sleep",
        "tests/core/ref.cpp",
        "std::this_thread::sleep_for(1ms);\n",
        "bypasses the platform",
    ),
    ("an elapsed time", "tests/core/ref.cpp", "auto t = steady_clock::now() - begin;\n", "real time"),
    ("processor time", "tests/core/ref.cpp", "auto t = std::clock();\n", "real time"),
    ("a checked clock", "tests/core/ref.cpp", "CHECK(steady_clock::now() < end);\n", "real time"),
    ("checked seconds", "tests/core/wait.py", "assert time.monotonic()" " - begun < 2\n", "real time"),
    (
        "a braced temporary",
        "examples/00_hello.cpp",
        "auto x = co_await ask(Item{1});\n",
        "name it first",
    ),
    (
        "a braced default argument",
        "examples/00_hello.cpp",
        "task<void> save(int times, Item item = {});\n",
        "braced default argument",
    ),
    ("a slow header", "include/casty/core/ref.hpp", "#include <chrono>\n", "too slow to compile"),
    (
        "a slow library",
        "include/casty/runtime/system.hpp",
        "#include <boost/asio.hpp>\n",
        "too slow to compile",
    ),
    ("a test of nothing", "tests/core/unknown.cpp", "int x;\n", "has the path of no header"),
    (
        "an untold static_assert",
        "include/casty/core/ref.hpp",
        'static_assert(true, "casty::ref: other");\n',
        "expects 'casty::ref: other'",
    ),
    (
        "an untold template",
        "include/casty/core/ref.hpp",
        "// diagnostic\ntemplate <class T>\nstruct ref_lost;\n",
        "expects 'ref_lost'",
    ),
    (
        "a diagnostic that is only declared",
        "include/casty/core/ref.hpp",
        "// diagnostic\ntemplate <class T>\nstruct ref_lost;\n",
        "'ref_lost' lacks a static_assert",
    ),
    (
        "an empty diagnostic before a class with a static_assert",
        "include/casty/core/ref.hpp",
        "// diagnostic\ntemplate <class T>\nstruct ref_lost : diagnostic {};\n"
        'struct other { static_assert(true, "casty::ref: is wide; narrow it"); };\n',
        "'ref_lost' lacks a static_assert",
    ),
    (
        "an empty specialization of a diagnostic",
        "include/casty/core/ref.hpp",
        "template <class P>\nstruct ref_is_told<P, int> {};\n",
        "'ref_is_told' lacks a static_assert",
    ),
    (
        "a diagnostic without a remedy",
        "include/casty/core/ref.hpp",
        "// diagnostic\ntemplate <class T>\n"
        'struct ref_lost { static_assert(is_free_of<ref_lost>, "casty::ref: is wide"); };\n',
        "'ref_lost' lacks a static_assert",
    ),
    (
        "an untold overload",
        "include/casty/core/ref.hpp",
        "// diagnostic\ntemplate <class NotARef>\nvoid f(NotARef) = delete;\n",
        "expects 'NotARef'",
    ),
    (
        "no control",
        "tests/compile_fail/core/bare.cpp",
        "// expect: x\n",
        "lacks a correct program",
    ),
    ("an unlisted source", "src/core/lost.cpp", "int x;\n", "no src/sources.txt lists it"),
    ("an unlisted example", "examples/02_lost.cpp", "int x;\n", "no meson.build lists it"),
    ("a listed ghost", "src/sources.txt", "core/ghost.cpp\n", "which does not exist"),
    ("a listed ghost of a test", "tests/meson.build", "['ghost.cpp']\n", "which does not exist"),
    (
        "an old quote",
        "docs/page.md",
        "```cpp\n// examples/01_parts.cpp: two\nint c;\n```\n",
        "its quote differs from 'examples/01_parts.cpp: two'",
    ),
    (
        "an old quote of a file",
        "docs/page.md",
        "```cpp\n// examples/00_hello.cpp\nint c;\n```\n",
        "its quote differs from 'examples/00_hello.cpp'",
    ),
    (
        "a quote of no part",
        "docs/page.md",
        "```cpp\n// examples/01_parts.cpp: three\nint b;\n```\n",
        "'examples/01_parts.cpp: three', which does not exist",
    ),
    (
        "a quote of no file",
        "docs/page.md",
        "```cpp\n// src/gone.cpp\nint b;\n```\n",
        "'src/gone.cpp', which does not exist",
    ),
    (
        "a link to a missing file",
        "docs/page.md",
        "[gone](gone.md)\n",
        "docs/page.md: links to 'gone.md', which does not exist",
    ),
    (
        "a link to a missing heading",
        "README.md",
        "[part](docs/page.md#another-part)\n",
        "README.md: links to 'docs/page.md#another-part', but the page has no such heading",
    ),
    (
        "a link to a missing picture",
        "README.md",
        '<img src="docs/gone.svg">\n',
        "links to 'docs/gone.svg', which does not exist",
    ),
    (
        "a class in two source files",
        "src/core/ref_more.cpp",
        "int ref::size() const { return 1; }\n",
        "each defines members of 'ref'",
    ),
    (
        "a planted bug whose code has changed",
        "tests/support/core_planted_bugs.py",
        'BUGS["a lost call"] = [("void g()", "")]\n',
        "the planted bug 'a lost call' was not found",
    ),
    ("an old README", "examples/00_hello.cpp", "// more\n", "README.md: its quote differs"),
]


def tidy(files):
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        done = subprocess.run([sys.executable, TIDY, root], capture_output=True, text=True)
        return done.returncode, done.stdout + done.stderr


def main():
    wrong = []
    status, output = tidy(GOOD)
    if status != 0:
        wrong.append(f"a good tree is refused\n{output}")
    for what, name, text, word in BAD:
        status, output = tidy({**GOOD, name: GOOD.get(name, "") + text})
        if status == 0 or word not in output:
            wrong.append(f"{what}: status {status}, no '{word}' in\n{output}")
    status, output = tidy({**GOOD, "README.md": "# casty\n```cpp\nint main() {}\n```\n"})
    if status == 0 or "does not name an example" not in output:
        wrong.append(f"a README without a quote is accepted\n{output}")
    print("\n".join(wrong))
    print(f"{len(BAD) + 2 - len(wrong)} passed, {len(wrong)} failed")
    sys.exit(bool(wrong))


main()
