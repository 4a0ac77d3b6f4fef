#!/usr/bin/env python3
"""Checks what the compiler does not: layers, sizes, platform interfaces, file lists, documentation.

usage: tidy.py PROJECT_ROOT

Prints one line a problem, then how many checks passed and failed.
"""

import pathlib
import re
import runpy
import sys

import planted_bugs

# A folder of include/casty (and of src and tests) may include itself and these.
LAYERS = {
    "meta": [],
    "core": ["meta"],
    "wire": ["core", "meta"],
    "config": ["core", "meta"],
    "runtime": ["config", "wire", "core", "meta"],
    "persistence": ["runtime", "config", "wire", "core", "meta"],
}
LAYERS["testkit"] = [*LAYERS]
LAYERS["observe"] = ["persistence", "sources", *LAYERS["persistence"]]
LAYERS["sources"] = ["runtime", *LAYERS["runtime"]]
LAYERS["net"] = ["runtime", *LAYERS["runtime"]]
LAYERS["remote"] = ["net", *LAYERS["net"]]
LAYERS["consensus"] = ["net", "persistence", *LAYERS["net"]]
LAYERS["cluster"] = ["consensus", "remote", "observe", *LAYERS["consensus"]]
LAYERS["replication"] = ["cluster", *LAYERS["cluster"]]
LAYERS["sharding"] = ["replication", "sources", *LAYERS["replication"]]
LAYERS["simulation"] = ["sharding", "testkit", *LAYERS["sharding"]]
LAYERS["archive"] = ["sharding", *LAYERS["sharding"]]
LAYERS["ddata"] = ["sharding", *LAYERS["sharding"]]
LAYERS["http"] = ["sharding", *LAYERS["sharding"]]
LAYERS = {"os": [], **{name: [*below, "os"] for name, below in LAYERS.items()}}

# The folders of src/runtime, from top to bottom. Each may include the ones after it.
RUNTIME = ["routing", "system", "scheduler", "actor", "messaging", "services", "state", "memory"]
# The same for src/cluster.
CLUSTER = ["node", "admin", "clients", "services", "driver", "membership", "state"]

LINES_MAX = {"include": 400, "src": 600, "tests": 600, "examples": 600, "bench": 600}
FUNCTION_LINES_MAX = 70
MODULE_LINES_MAX = 600  # of src/runtime: header and source together
COLUMNS_MAX = 100

# Classes whose members are defined in several source files. Add none.
SPLIT_CLASSES = {
    "casty::cluster_client",
    "casty::clustered_actor_system",
    "cluster::admin",
    "cluster::membership",
    "consensus::raft_core",
    "ddata::claim_table",
    "ddata::client_claims",
    "ddata::client_subscriptions",
    "ddata::feed",
    "detail::engine",
    "detail::worker",
    "remote::inbound",
    "remote::node",
    "replication::replicator",
    "sharding::shard",
    "sharding::shard_runner",
    "wire::input_archive",
}

# Tests of several headers together. Every other test has the path of its header or source.
TOPICS = {
    "persistence/detail/unreadable_snapshot",
    "runtime/asio",
    "runtime/blocking",
    "runtime/coroutines",
    "runtime/endings",
    "runtime/mailboxes",
    "runtime/memory",
    "runtime/messages",
    "runtime/random_trees",
    "runtime/soak",
    "remote/half_open",
    "remote/storm",
    "remote/two_schemas",
    "runtime/threads",
    "runtime/threads_fork",
    "runtime/threads_mailboxes",
    "runtime/turns",
    "simulation/backlogs",
    "simulation/workload",
}

# Only the implementations of the platform interfaces may use these. They make tests flaky, too.
CLOCKS_AND_THREADS = re.compile(
    r"\b(?:(?:steady|system|high_resolution)_clock::now|clock_gettime|gettimeofday|std::j?thread\b)"
)
RANDOM_AND_SLEEP = re.compile(
    r"\b(?:std::rand\b|s?rand\s*\(|random_device|getrandom|sleep_for|sleep_until|usleep|nanosleep)"
)
# A test may compute a deadline. Elapsed time, and a clock in an assertion, belong to a benchmark.
MEASURED_TIME = re.compile(
    r"_clock::now\(\)\s*-|\b(?:std::clock|getrusage)\s*\("
    r"|\b(?:CHECK|REQUIRE)\w*\([^;]*?_clock::now\b"
)
ASSERTED_SECONDS = re.compile(r"\bassert.*\btime\.(?:monotonic|perf_counter|time)\(\)\s*-")
PLATFORM = ("src/os/", "src/runtime/", "src/net/", "src/persistence/")  # the production platform

# The names of all standard headers lack a suffix. These libraries have headers that end in `.h`.
HEADER_OF_SYSTEM = re.compile(
    r"^[ \t]*#[ \t]*include[ \t]*<(?!openssl/|spdlog/|toml\+\+/|sqlite3\.h|libpq-fe\.h|cxxabi\.h)"
    r"([^>]+\.h)>",
    re.MULTILINE,
)

# Includes that every user would pay for: each takes 70 to 1500 ms to compile.
SLOW_STANDARD = set(
    "atomic memory functional chrono string system_error thread mutex iostream regex format".split()
)
SLOW_LIBRARY = re.compile(r"^(?:boost/asio|asio|spdlog|fmt|cereal|toml\+\+)\b")

# Declared variables whose names are prepositions, pronouns or question words.
VAGUE_NAME = re.compile(
    r"(?<![\w.:>])([\w:]+)(?:<[^;{}()]*?>)?(?:\s+const)?(?:\s*[&*]+\s*|\s+)(?:\.\.\.\s*)?"
    r"((?:of|on|by|in|as|with|into|behind|before|after|how|why|what|its|who|whom|here|there|all)_?)"
    r"\s*(?=[;=,){\[]|:\s)"
)
KEYWORDS = set(
    "and case co_await co_return co_yield delete else goto new not operator or return throw using".split()
)

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*[<"]([^">]+)[">]', re.MULTILINE)
STATIC_ASSERT = re.compile(r'\bstatic_assert\b[^;"]*((?:"(?:\\.|[^"\\])*"\s*)+)\)\s*;')
DIAGNOSTIC = re.compile(r"^[ \t]*// diagnostic[ \t]*$", re.MULTILINE)
DIAGNOSTIC_CLASS = re.compile(r"[^;{]*?\b(?:struct|class)\s+(\w+)\s*[:;{]")
SENTENCE = re.compile(r"casty::\S+: .+; .+")
EXPECT = re.compile(r"^// expect(?:-note)?(?:\([^)]*\))?: (.+)$", re.MULTILINE)
AGGREGATE_IN_CO_AWAIT = re.compile(r"(?<!operator )\bco_await\b[^;{]*?[\w>]\s*\{")
# A default argument is a temporary of the call. A std::function is not an aggregate.
BRACED_DEFAULT_OF_TASK = re.compile(r"\btask<[^;(){}]*>\s+\w+\([^;{]*?(?<!\)>) \w+ = [\w:]*\{")
LISTED = re.compile(r"'([\w./+-]+\.(?:cpp|hpp|py))'")
SOURCE = re.compile(r"^[\w./]+\.cpp\b", re.MULTILINE)


def blank(match):
    return re.sub(r"[^\n]", " ", match[0])


CODELESS = re.compile(
    r"//[^\n]*|/\*.*?\*/"
    r'|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'",  # not the ' of 1'000
    re.DOTALL,
)


def code_of(text):
    """The text with comments, strings and characters blanked, line for line."""
    return CODELESS.sub(blank, text)


class Tree:
    """The project's sources, read once."""

    def __init__(self, root):
        self.root = root
        self.texts = {}
        for folder in ("include", "src", "tests", "examples", "bench"):
            for path in sorted((root / folder).rglob("*")):
                if path.suffix in (".hpp", ".cpp"):
                    self.texts[path.relative_to(root).as_posix()] = path.read_text()
        self.code = {name: code_of(text) for name, text in self.texts.items()}

    def under(self, *folders):
        return [name for name in self.texts if name.startswith(folders)]


def layer_of(name):
    """The layer's folder that a file or an include stands in, or None."""
    parts = pathlib.PurePosixPath(name).parts
    after = parts[2:] if parts[:2] == ("include", "casty") else parts[1:]
    return after[0] if len(after) > 1 and after[0] in LAYERS else None


def wrong_arrows(tree):
    """A layer includes only layers below it."""
    for name in tree.under("include/", "src/"):
        folder = layer_of(name)
        for included in INCLUDE.findall(tree.texts[name]):
            target = layer_of("x/" + included.removeprefix("casty/"))
            if folder and target and target != folder and target not in LAYERS[folder]:
                yield f"{name}: layer '{folder}' includes '{included}'"
    for name in tree.under("include/casty/", "src/"):
        parts = pathlib.PurePosixPath(name).parts[2 if name.startswith("include") else 1 :]
        if len(parts) > 1 and parts[0] not in LAYERS:
            yield f"{name}: '{parts[0]}' is not a layer"


def wrong_folder_arrows(tree):
    """The folders of the runtime and of the cluster include only what stands below them."""
    for layer, folders in (("runtime", RUNTIME), ("cluster", CLUSTER)):
        for name in tree.under(f"src/{layer}/"):
            folder = name.split("/")[2]
            if folder == "previous":  # it serves all of them
                continue
            if folder not in folders:
                yield f"{name}: '{folder}' is not a folder of the {layer}"
                continue
            for included in INCLUDE.findall(tree.texts[name]):
                parts = included.split("/")
                if parts[0] == layer and parts[1] in folders[: folders.index(folder)]:
                    yield f"{name}: includes '{included}', which stands above it"


def headers_of_system(tree):
    """Only the sources in src/os include headers of the operating system."""
    texts = {name: tree.texts[name] for name in tree.under("include/", "src/")}
    for path in sorted(tree.root.glob("tools/casty/*.[ch]pp")):
        texts[path.relative_to(tree.root).as_posix()] = path.read_text()
    for name, text in texts.items():
        if not (name.startswith("src/os/") and name.endswith(".cpp")):
            for included in HEADER_OF_SYSTEM.findall(text):
                yield f"{name}: includes <{included}>"


def long_modules(tree):
    """A module of the runtime fits one reader."""
    lines = {}
    for name in tree.under("src/runtime/"):
        module = name.rsplit(".", 1)[0]
        lines[module] = lines.get(module, 0) + tree.texts[name].count("\n")
    for module, count in lines.items():
        if count > MODULE_LINES_MAX:
            yield f"{module}: {count} lines, at most {MODULE_LINES_MAX}"


def vague_names(tree):
    """A variable is a noun that states what it holds."""
    for name in tree.under("include/", "src/"):
        code = tree.code[name]
        for match in VAGUE_NAME.finditer(code):
            if match[1] == "local_worker_id":  # a spawn reads `{.on = &gui}`
                continue
            if match[1] not in KEYWORDS:
                line = code.count("\n", 0, match.start(2)) + 1
                yield f"{name}:{line}: '{match[2]}' does not say what it holds"


def long_files(tree):
    """Files and lines have a maximal length."""
    for name, text in tree.texts.items():
        lines = text.splitlines()
        if len(lines) > LINES_MAX[name.split("/")[0]]:
            yield f"{name}: {len(lines)} lines, at most {LINES_MAX[name.split('/')[0]]}"
        for number, line in enumerate(lines, start=1):
            if len(line) > COLUMNS_MAX and not line.startswith("// expect"):
                yield f"{name}:{number}: {len(line)} columns, at most {COLUMNS_MAX}"


def function_bodies(code):
    """(first line, last line) of every block that follows a parameter list."""
    opened = []
    head_start = 0
    for position, character in enumerate(code):
        if character == "{":
            head = re.sub(r"\btemplate\s*<[^{;]*?>\s*(?=[\w\[:])", "", code[head_start:position])
            head = re.sub(r"^#.*", "", head, flags=re.MULTILINE)
            is_type = re.match(
                r"\s*(?:inline\s+)?(?:namespace|class|struct|union|enum|extern|concept)\b", head
            )
            opened.append((position, ")" in head and not is_type))
        elif character == "}" and opened:
            start, is_function = opened.pop()
            if is_function:
                yield code.count("\n", 0, start) + 1, code.count("\n", 0, position) + 1
        if character in "{};":
            head_start = position + 1


def long_functions(tree):
    """Functions have a maximal length."""
    for name, code in tree.code.items():
        for first, last in function_bodies(code):
            lines = last - first + 1
            if lines > FUNCTION_LINES_MAX:
                yield f"{name}:{first}: a function of {lines} lines, at most {FUNCTION_LINES_MAX}"


def unguarded_headers(tree):
    """Every header has an include guard."""
    for name, text in tree.texts.items():
        if name.endswith(".hpp") and "#pragma once" not in text.splitlines():
            yield f"{name}: lacks '#pragma once'"


def bypassed_platform(tree):
    """Clocks, threads and random numbers come from the platform interfaces; tests never sleep."""
    for name, code in tree.code.items():
        patterns = []
        if name.startswith(("include/", "src/")) and not name.startswith(PLATFORM):
            patterns = [CLOCKS_AND_THREADS, RANDOM_AND_SLEEP]
        elif name.startswith(("tests/", "examples/")):
            patterns = [RANDOM_AND_SLEEP]
        for pattern in patterns:
            for match in pattern.finditer(code):
                line = code.count("\n", 0, match.start()) + 1
                yield f"{name}:{line}: '{match[0]}' bypasses the platform interfaces"


def measured_times(tree):
    """No test checks a real time: benchmarks measure."""
    sources = [(name, tree.code[name], MEASURED_TIME) for name in tree.under("tests/")]
    for path in sorted(tree.root.glob("tests/**/*.py")):
        sources.append((path.relative_to(tree.root), path.read_text(), ASSERTED_SECONDS))
    for name, code, pattern in sources:
        for match in pattern.finditer(code):
            line = code.count("\n", 0, match.start()) + 1
            yield f"{name}:{line}: measures a real time; use virtual time, or move this to bench/"


def aggregates_in_co_await(tree):
    """g++ 12 destroys an aggregate temporary in a co_await expression twice: name it first."""
    for name, code in tree.code.items():
        if name.startswith("tests/compile_fail/"):
            continue
        for match in AGGREGATE_IN_CO_AWAIT.finditer(code):
            line = code.count("\n", 0, match.start()) + 1
            yield f"{name}:{line}: a braced temporary in a co_await expression; name it first"
        for match in BRACED_DEFAULT_OF_TASK.finditer(code):
            line = code.count("\n", 0, match.start()) + 1
            yield f"{name}:{line}: a task has a braced default argument; callers await its call"


def slow_headers(tree):
    """casty/actor.hpp includes no header that is slow to compile."""
    seen, waiting = set(), ["include/casty/actor.hpp"]
    while waiting:
        name = waiting.pop()
        if name in seen or name not in tree.texts:
            continue
        seen.add(name)
        for included in INCLUDE.findall(tree.texts[name]):
            if included.startswith("casty/"):
                waiting.append("include/" + included)
            elif included in SLOW_STANDARD or SLOW_LIBRARY.match(included):
                yield f"{name}: <{included}> is too slow to compile for casty/actor.hpp"


def tests_without_header(tree):
    """A test has the path of a header or source, or is one of the TOPICS."""
    for name in tree.under(*(f"tests/{layer}/" for layer in LAYERS)):
        path = pathlib.PurePosixPath(name).relative_to("tests")
        stems = [
            "_".join(path.stem.split("_")[:count])
            for count in range(len(path.stem.split("_")), 0, -1)
        ]
        mirrored = [
            candidate
            for stem in stems
            for candidate in (
                f"include/casty/{path.with_name(stem)}.hpp",
                f"src/{path.with_name(stem)}.hpp",
                f"src/{path.with_name(stem)}.cpp",
            )
            if candidate in tree.texts
        ]
        if path.with_suffix("").as_posix() in TOPICS:
            continue
        if not mirrored:
            yield f"{name}: has the path of no header or source of layer '{path.parent}'"
        elif mirrored[0].startswith("include/") and path.suffix == ".cpp":
            wanted = mirrored[0].removeprefix("include/")
            first = INCLUDE.search(tree.texts[name])
            if first is None or first[1] != wanted:
                yield f'{name}: must include the header under test first, "{wanted}"'


def worded_errors(text):
    """The text of each static_assert that casty words, in one piece."""
    for literals in STATIC_ASSERT.findall(text):
        message = "".join(re.findall(r'"((?:\\.|[^"\\])*)"', literals))
        if message.startswith("casty::"):
            yield message


def named_errors(text, code):
    """The name that a compiler prints for each declaration that follows a line `// diagnostic`.

    That is the name of a class template, or of a deleted function's first
    template parameter (`tell(NotInProtocol)`).
    """
    for marker in DIAGNOSTIC.finditer(text):
        declaration = re.match(r"[^;{]*", code[marker.end() :])[0]
        template = re.search(r"(?:>|^)\s*(?:struct|class)\s+(\w+)", declaration)
        parameter = re.search(r"<\s*(?:class|typename|[\w:]+(?:<[^<>]*>)?)\s+(\w+)", declaration)
        if template or parameter:
            yield (template or parameter)[1]


def has_sentences(diagnostic, text, code):
    """Whether a class is defined, and each definition or specialization states an error."""
    head = rf"\b(?:struct|class)\s+{diagnostic}\b"
    definitions = re.finditer(head + r"[^;{]*\{.*?\};", code, re.DOTALL)
    errors = [worded_errors(text[each.start() : each.end()]) for each in definitions]
    return bool(errors) and all(any(map(SENTENCE.fullmatch, each)) for each in errors)


def unexplained_errors(tree):
    """A class marked `// diagnostic` has a static_assert with the fact and the remedy."""
    for name in tree.under("include/"):
        text, code = tree.texts[name], tree.code[name]
        for marker in DIAGNOSTIC.finditer(text):
            found = DIAGNOSTIC_CLASS.match(code, marker.end())
            if found and not has_sentences(found[1], text, code):
                form = "casty::<name>: <fact>; <remedy>"
                yield f"{name}: '{found[1]}' lacks a static_assert with the text '{form}'"


def untested_errors(tree):
    """Every compile error of casty has a program in tests/compile_fail that shows it."""
    programs = {name: tree.texts[name] for name in tree.under("tests/compile_fail/")}
    expected = [text for program in programs.values() for text in EXPECT.findall(program)]
    pieces = [piece for line in expected for piece in line.split("*") if "casty::" in piece]
    for name in tree.under("include/"):
        for message in worded_errors(tree.texts[name]):
            if not any(piece in message for piece in pieces):
                yield f"{name}: no program of tests/compile_fail expects '{message}'"
        for named in named_errors(tree.texts[name], tree.code[name]):
            if not any(re.search(rf"\b{named}\b", line) for line in expected):
                yield f"{name}: no program of tests/compile_fail expects '{named}'"
    for name, program in programs.items():
        if name.endswith(".cpp") and "CASTY_CONTROL" not in program:
            yield f"{name}: lacks a correct program under CASTY_CONTROL"


def wrong_lists(tree):
    """Meson lists every file, and no missing file."""
    listed = set()
    for build in sorted(tree.root.rglob("meson.build")):
        folder = build.parent.relative_to(tree.root).as_posix()
        top = folder.split("/")[0]
        if top not in ("include", "src", "tests", "examples", "bench"):
            continue
        for match in LISTED.findall(build.read_text()):
            path = (build.parent / match).resolve()
            if path.is_file():
                listed.add(path.relative_to(tree.root.resolve()).as_posix())
            elif not (build.parent / f"{match}.in").is_file():
                yield f"{folder}/meson.build: lists '{match}', which does not exist"
    sources = tree.root / "src/sources.txt"
    for name in SOURCE.findall(sources.read_text()) if sources.is_file() else []:
        listed.add(f"src/{name}")
        if not (sources.parent / name).is_file():
            yield f"src/sources.txt: lists '{name}', which does not exist"
    for name in tree.texts:
        is_listed_kind = name.endswith(".cpp") or name.startswith("include/")
        if is_listed_kind and not name.startswith("tests/install/") and name not in listed:
            build_file = "src/sources.txt" if name.startswith("src/") else "meson.build"
            yield f"{name}: no {build_file} lists it"


def stale_readme(tree):
    """The first program of the README is a quote of a whole example."""
    readme = tree.root / "README.md"
    if not readme.is_file():
        return
    block = re.search(r"^```cpp\n(.*)", readme.read_text(), re.MULTILINE)
    if block is None or not re.fullmatch(r"// examples/\w+\.cpp", block[1]):
        yield "README.md: its first program does not name an example"


QUOTE = re.compile(
    r"^```(?:cpp|js|meson)\n(?://|#) ((?:examples|include|src|tests)/[\w./-]+)(?:: ([^\n]+))?\n"
    r"(.*?)^```",
    re.MULTILINE | re.DOTALL,
)


def pages(tree):
    """(path, text) of all documentation."""
    found = [*tree.root.glob("*.md"), *tree.root.glob("docs/**/*.md")]
    for page in sorted([*found, *tree.root.glob("examples/**/*.md")]):
        yield page, page.read_text()


def stale_quotes(tree):
    """A block that begins with `// FILE`, or `// FILE: PART`, is equal to that text."""
    # A part is the text between a line `// part: PART` and the next `// end of part`.
    for page, page_text in pages(tree):
        for name, part, quoted in QUOTE.findall(page_text):
            file = tree.root / name
            text = file.read_text() if file.is_file() else None
            if text is not None and part:
                marked = rf"^ *// part: {re.escape(part)}\n(.*?)^ *// end of part$"
                found = re.search(marked, text, re.MULTILINE | re.DOTALL)
                text = found and found[1]
            where = f"{name}: {part}" if part else name
            if text is None:
                yield f"{page.name}: quotes '{where}', which does not exist"
            elif text.strip() != quoted.strip():
                yield f"{page.name}: its quote differs from '{where}'"


FENCED = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
INLINE_CODE = re.compile(r"`[^`\n]+`")
HEADING = re.compile(r"^#+ +(.+?) *$", re.MULTILINE)
LINK = re.compile(r"""\]\(([^()\s]+)\)|\b(?:href|src|srcset)="([^"]+)\"""")


def anchors_of(page_text):
    """The anchors that GitHub gives to the headings of a page."""
    anchors = set()
    for heading in HEADING.findall(FENCED.sub("", page_text)):
        words = re.sub(r"\]\([^)]*\)", "", heading).lower()
        anchor = re.sub(r"[^\w\- ]", "", words).replace(" ", "-")
        repeated = sum(re.fullmatch(rf"{anchor}(-\d+)?", each) is not None for each in anchors)
        anchors.add(f"{anchor}-{repeated}" if repeated else anchor)
    return anchors


def dead_links(tree):
    """A relative link leads to a file, and its anchor to a heading."""
    for page, page_text in pages(tree):
        name = page.relative_to(tree.root).as_posix()
        prose = INLINE_CODE.sub("", FENCED.sub("", page_text))
        for target in ("".join(found) for found in LINK.findall(prose)):
            if re.match(r"[a-z]+:", target):
                continue
            path, _, anchor = target.partition("#")
            file = page.parent / path if path else page
            if not file.exists():
                yield f"{name}: links to '{target}', which does not exist"
            elif anchor and file.suffix == ".md" and anchor not in anchors_of(file.read_text()):
                yield f"{name}: links to '{target}', but the page has no such heading"


MEMBER_DEFINITION = re.compile(r"^(?=\S)(?:[^\n(){};=]*[\s&*])?(?:\w+::)*?(\w+)::~?\w+\(", re.MULTILINE)


def split_classes(tree):
    """The members of a class are defined in one source file; a larger class is two classes."""
    library = "".join(tree.code[name] for name in tree.under("include/", "src/"))
    spaces = set("::".join(re.findall(r"\bnamespace ([\w:]+)", library)).split("::"))
    sources = {}
    for name in tree.under("src/"):
        space = re.search(r"^namespace (?:casty::)?([\w:]+)", tree.code[name], re.MULTILINE)
        if name.endswith(".cpp"):
            for owner in set(MEMBER_DEFINITION.findall(tree.code[name])) - spaces:
                sources.setdefault(f"{space[1]}::{owner}" if space else owner, []).append(name)
    for owner, names in sources.items():
        if len(names) > 1 and owner not in SPLIT_CLASSES:
            yield f"{', '.join(names)}: each defines members of '{owner}'"


def stale_planted_bugs(tree):
    """The code that a planted bug replaces exists."""
    library = "".join(tree.texts[name] for name in tree.under("src/"))
    for script in sorted(tree.root.glob("tests/support/*_planted_bugs.py")):
        try:
            planted_bugs.plant({"src": library}, runpy.run_path(script)["BUGS"], "tidy")
        except SystemExit as missing:
            yield f"tests/support/{script.name}: {missing}"


CHECKS = [
    wrong_arrows,
    wrong_folder_arrows,
    headers_of_system,
    long_modules,
    vague_names,
    long_files,
    long_functions,
    unguarded_headers,
    bypassed_platform,
    measured_times,
    aggregates_in_co_await,
    slow_headers,
    tests_without_header,
    unexplained_errors,
    untested_errors,
    wrong_lists,
    stale_readme,
    stale_quotes,
    dead_links,
    split_classes,
    stale_planted_bugs,
]


def main():
    tree = Tree(pathlib.Path(sys.argv[1]).resolve())
    failed = 0
    for check in CHECKS:
        found = list(check(tree))
        failed += bool(found)
        for problem in found:
            print(f"{problem}  [{check.__doc__}]")
    print(f"{len(CHECKS) - failed} passed, {failed} failed")
    sys.exit(bool(failed))


main()
