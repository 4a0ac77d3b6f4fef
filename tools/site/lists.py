"""Generates the list of metrics from the code, and compares the manual's tables with the code.

usage: lists.py [--check] [PROJECT_ROOT]

Rewrites the generated section of docs/reference/metrics-list.md. Fails if docs/metrics.md has a
row for an unknown metric, or if the rows of docs/findings.md differ from the kinds in the code.
It needs neither a compiler nor a package.

  --check  changes no file, and also fails if the generated section is outdated
"""

import pathlib
import re
import sys
from collections.abc import Iterator

from cpp_source import Unreadable, read_sources
from finding_kinds import kinds_in
from metric_calls import Metric, metrics_in
from model import ROOT

COMMAND = "python3 tools/site/lists.py"
METRICS_LIST = "docs/reference/metrics-list.md"
METRICS = "docs/metrics.md"
FINDINGS = "docs/findings.md"
BEGIN = f"<!-- Generated from the code. Do not edit this section; run: {COMMAND} -->\n"
END = "<!-- End of the generated section. -->\n"


def metrics_table(metrics: list[Metric]) -> str:
    table = "| name | kind | labels | help text |\n|---|---|---|---|\n"
    for each in metrics:
        labels = ", ".join(f"`{label}`" for label in each.labels)
        help_text = re.sub(r"[\\|<*`\[]", r"\\\g<0>", each.help)
        table += f"| `{each.name}` | {each.kind} | {labels} | {help_text} |\n"
    return table.replace("|  |", "| |")


def update_list(root: pathlib.Path, metrics: list[Metric], may_write: bool) -> Iterator[str]:
    """Yields the problems."""
    page = (root / METRICS_LIST).read_text("utf-8")
    head, _, rest = page.partition(BEGIN)
    _, end, tail = rest.partition(END)
    wanted = f"{head}{BEGIN}\n{metrics_table(metrics)}\n{END}{tail}"
    if not end:
        yield f"{METRICS_LIST}: lacks the marks of its generated section; restore:\n{BEGIN}{END}"
    elif page != wanted and may_write:
        (root / METRICS_LIST).write_text(wanted, "utf-8")
    elif page != wanted:
        yield f"{METRICS_LIST}: is outdated; run: {COMMAND}"


def row_names(page: pathlib.Path, column: str) -> set[str]:
    """The names in the first cells of all tables whose first column has this head."""
    tables = re.findall(rf"^\| {column} \|.*\n((?:\|.*\n?)+)", page.read_text("utf-8"), re.M)
    cells = (row.split("|")[1] for table in tables for row in table.splitlines())
    return {name for cell in cells for name in re.findall(r"`([^`]+)`", cell)}


def unknown_metrics(root: pathlib.Path, metrics: list[Metric]) -> Iterator[str]:
    known = {each.name.removeprefix("casty_") for each in metrics}
    for name in sorted(row_names(root / METRICS, "metric") - known):
        yield f"{METRICS}: has a row for '{name}', but the code has no metric casty_{name}"


def wrong_findings(root: pathlib.Path, places: dict[str, str]) -> Iterator[str]:
    rows = row_names(root / FINDINGS, "finding")
    for kind in sorted(places.keys() - rows):
        yield f"{FINDINGS}: lacks a row for '{kind}' of {places[kind]}"
    for kind in sorted(rows - places.keys()):
        yield f"{FINDINGS}: has a row for '{kind}', but the code has no such finding"


def main(arguments: list[str]) -> int:
    folders = [each for each in arguments if each != "--check"]
    root = pathlib.Path(folders[0]) if folders else ROOT
    if len(folders) > 1 or not (root / METRICS_LIST).is_file():
        print(__doc__, file=sys.stderr)
        return 2
    try:
        sources = read_sources(root)
        metrics, kinds = metrics_in(sources), kinds_in(sources)
    except Unreadable as unreadable:
        print(unreadable, file=sys.stderr)
        return 1
    problems = [
        *update_list(root, metrics, may_write="--check" not in arguments),
        *unknown_metrics(root, metrics),
        *wrong_findings(root, kinds),
    ]
    for each in problems:
        print(each, file=sys.stderr)
    print(f"The code has {len(metrics)} metrics and {len(kinds)} kinds of findings.")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
