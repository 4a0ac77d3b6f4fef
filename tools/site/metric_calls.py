"""Extracts the metrics from the calls of `metric_list::add` in the sources."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from cpp_source import Source, Span, Unreadable, values_of

ADD = re.compile(r"(?:\.|->)\s*add\s*\(")
FIELD = re.compile(r"(?:(?:\.|->)(\w+)|\b(\w+_))\s*$")
LITERAL_INFO = re.compile(r'\s*(?:[\w:]*metric_info)?\{\s*" *"\s*,\s*"')
USES_METRICS = re.compile(r"\b(?:metric_list|metric_info|node_report)\b")
CONSTANT = re.compile(r'\bmetric_info\s+\w+\s*(?:=\s*)?\{\s*(" *")')
LIST = re.compile(r"\bmetric_list\b>?[\s&*]+(\w+)")
HISTOGRAM = re.compile(r"\btime_histogram\b(?:\s*,[^<>;]*>|>)?[\s&]+(\w+)\s*[;{=]")


class Metric(NamedTuple):
    name: str  # with the prefix `casty_`
    kind: str
    labels: tuple[str, ...]
    help: str


def calls_in(source: Source, lists: set[str]) -> Iterator[Span]:
    """The arguments of each call that may add a metric. `lists` has the names of all lists.

    Without a compiler, the type of a receiver can be unknown, as with `auto`. In a file that uses
    metrics, such a call counts, so that an unrelated `add` is refused rather than a metric skipped.
    """
    uses_metrics = USES_METRICS.search(source.code)
    for found in ADD.finditer(source.code):
        before = source.code[max(found.start() - 100, 0) : found.start()]
        field = FIELD.search(before)
        may_be_list = (field[1] or field[2]) in lists if field else uses_metrics
        if may_be_list or LITERAL_INFO.match(source.code, found.end()):
            call = source.brackets(found.end() - 1)
            if len(call.items()) >= 3:
                yield call


def name_and_help(argument: Span) -> tuple[str, str]:
    values = list(values_of(argument))
    texts = [each.literal() for each in values[0].items()] if values[0].is_braced() else []
    if len(values) != 1 or len(texts) != 2 or not texts[0] or not texts[1]:
        raise argument.unreadable('write a metric as {"name", "Help."}, or as such a constant')
    return texts[0], texts[1]


def label_names(argument: Span) -> tuple[str, ...]:
    alternatives = set()
    for value in values_of(argument):
        if not value.is_braced():
            raise value.unreadable('write labels as {{"name", value}}, or as such a constant')
        alternatives.add(tuple(label_name(each) for each in value.items()))
    if len(alternatives) != 1:
        raise argument.unreadable("the callers pass different labels")
    return alternatives.pop()


def label_name(label: Span) -> str:
    if first := re.fullmatch(r"(\w+)\.front\(\)", label.code):
        return label_names(label.source.span(label.start, label.start + first.end(1)))[0]
    pair = label.items() if label.is_braced() else []
    if pair and (name := pair[0].literal()):
        return name
    raise label.unreadable('write a label as {"name", value}')


def metric_of(call: Span, histograms: set[str]) -> Metric:
    """The kind follows the rule of `metric_list::series_of`."""
    info, labels, *value = call.items()
    name, help_text = name_and_help(info)
    variable = re.search(r"(\w+)(?:\[[^\]]*\]|\.at\([^)]*\))?$", value[-1].code)
    if variable and variable[1] in histograms:
        kind = "histogram"
    else:
        kind = "counter" if name.endswith("_total") else "gauge"
    return Metric(f"casty_{name}", kind, label_names(labels), help_text)


def metrics_in(sources: list[Source]) -> list[Metric]:
    """All metrics, ordered by name. Raises `Unreadable`."""
    histograms = {name for each in sources for name in HISTOGRAM.findall(each.code)}
    lists = {name for each in sources for name in LIST.findall(each.code)}
    known: dict[str, tuple[Metric, Span]] = {}
    for call in (call for each in sources for call in calls_in(each, lists)):
        metric = metric_of(call, histograms)
        first, first_call = known.setdefault(metric.name, (metric, call))
        if metric != first:
            raise Unreadable(
                f"{call.place}: {metric.name} has another kind, help text or set of labels "
                f"at {first_call.place}; use the same in both calls"
            )
    for source in sources:
        for found in CONSTANT.finditer(source.code):
            name = source.span(*found.span(1))
            if f"casty_{name.literal()}" not in known:
                raise name.unreadable("pass this constant to `add` in the same file")
    return sorted(metric for metric, _ in known.values())
