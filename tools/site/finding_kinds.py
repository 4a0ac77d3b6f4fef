"""Extracts the kinds of findings, and the reasons to wait, from the sources.

Both are aggregates whose first field is the kind: `observe::finding` and `admin::obstacle`. Their
texts are composed at run time, so they cannot be extracted.
"""

import re
from collections.abc import Iterator

from cpp_source import Source, Span, values_of

# The expressions that are accepted as a kind, although they are not literals.
RUN_TIME_KINDS = {
    # Reasons of obstacles, which are extracted where the obstacles are built.
    "src/cluster/admin/admin_views.cpp": {"each.reason", "found.front().reason"},
    # The name that a program gives to `add_condition`.
    "src/observe/health.cpp": {"name"},
}
REPORT = r"(?<!struct )\bnode_report\b"
REPORT_FIELDS = ("findings", "unready")
CHANGE = re.compile(r"\b(\w+)(?:\.(push_back|insert|assign|emplace_back|emplace)\(|\s*=\s*\{)")


def type_pattern(source: Source) -> str:
    """Matches the names of both types in this file. Other layers use these words, too."""
    names = ["observe::finding", "admin::obstacle"]
    if re.search(r"\bnamespace (?:casty::)?observe\b|\busing [^;]*observe::finding\b", source.code):
        names.append("finding")
    if source.path.startswith("src/cluster/admin/"):
        names.append("obstacle")
    return rf"(?<!struct )\b(?:{'|'.join(names)})\b"


def with_stated_type(source: Source, types: str) -> Iterator[Span]:
    """The braces in `finding{...}`, `finding name{...}` and `finding name = {...}`."""
    for found in re.finditer(rf"(?:{types}|{REPORT})>?\s*(?:\w+\s*(?:=\s*)?)?\{{", source.code):
        if not source.code[: found.start()].rstrip().endswith("->"):
            yield source.brackets(found.end() - 1)
    for found in re.finditer(rf"{types}(?:\s+\w+\s*;|\()", source.code):
        if not found[0].endswith("obstacle("):  # the name of several functions
            raise source.span(*found.span()).unreadable("build it with braces, and with its kind")


def returned(source: Source, types: str) -> Iterator[Span]:
    """The braces in each `return {...}` of a function or lambda that returns these types."""
    functions = re.finditer(rf"(?:{types}|{REPORT})>?\s+[\w:]+\(", source.code)
    bodies = [source.body_after(source.brackets(each.end() - 1)) for each in functions]
    lambdas = re.finditer(rf"->\s*[\w:<]*?{types}>?\s*\{{", source.code)
    bodies += [source.brackets(each.end() - 1) for each in lambdas]
    for body in filter(None, bodies):
        for found in re.finditer(r"\breturn\s*\{", body.code):
            yield source.brackets(body.start + found.end() - 1)


def stored(source: Source, types: str) -> Iterator[Span]:
    """The lists that the code appends or assigns to a variable or field of these types."""
    for found in CHANGE.finditer(source.code):
        if source.code[: found.start()].endswith((".", "->")):
            is_target = found[1] in REPORT_FIELDS
        else:
            declared = source.declaration_of(source.span(*found.span(1)))
            is_target = bool(declared and re.search(types, declared.type))
        if is_target:
            brackets = source.brackets(found.end() - 1)
            if found[2] in ("push_back", "insert", "assign"):
                yield from (each for each in brackets.items() if each.is_braced())
            else:
                yield brackets


def first_fields(initializer: Span) -> Iterator[Span]:
    """The first field of one finding, or of each one in a list."""
    items = initializer.items()
    if items and items[0].is_braced():
        for each in filter(Span.is_braced, items):
            yield from first_fields(each)
    elif len(items) > 1 or (items and items[0].code.startswith(('"', "."))):
        yield items[0]  # any other single item is a whole finding, which is built elsewhere


def literals_of(kind: Span) -> Iterator[tuple[str, Span]]:
    source = kind.source
    if kind.code in RUN_TIME_KINDS.get(source.path, ()):
        return
    if field := re.match(r"\.(?:kind|reason)\s*=", kind.code):
        yield from literals_of(source.span(kind.start + field.end(), kind.end))
    elif len(pieces := kind.split("?:")) == 3:
        yield from literals_of(pieces[1])
        yield from literals_of(pieces[2])
    elif kind.code.startswith("std::string(") and kind.code.endswith(")"):
        yield from literals_of(source.span(kind.start + len("std::string("), kind.end - 1))
    elif name := kind.literal():
        yield name, kind
    elif (values := list(values_of(kind))) != [kind]:
        for each in values:
            yield from literals_of(each)
    else:
        raise kind.unreadable("write the kind as a literal, or add it to RUN_TIME_KINDS")


def kinds_in(sources: list[Source]) -> dict[str, str]:
    """Each kind, with a place in the code that has it. Raises `Unreadable`."""
    places: dict[str, str] = {}
    for source in sources:
        types = type_pattern(source)
        if not any(word in source.code for word in ("finding", "obstacle", "_report", "unready")):
            continue
        for find in (with_stated_type, returned, stored):
            for field in (field for each in find(source, types) for field in first_fields(each)):
                for kind, literal in literals_of(field):
                    places.setdefault(kind, literal.place)
    return places
