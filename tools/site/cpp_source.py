"""Reads calls, lists and constants in C++ sources, without a compiler.

This is not a parser of C++. It knows the few forms that casty's sources use, and raises
`Unreadable` for any other form.
"""

from __future__ import annotations

import functools
import pathlib
import re
from collections.abc import Iterator
from typing import NamedTuple

COMMENT_OR_LITERAL = re.compile(
    r"//[^\n]*|/\*.*?\*/"
    r'|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'",  # not the ' of 1'000
    re.DOTALL,
)
STRING = re.compile(r'"((?:\\["\\]|[^"\\\n])*)"')
FUNCTION_NAME = re.compile(r"(\w+)\s*(=\s*\[[^\]]*\]\s*)?$")  # or the name of a lambda


class Unreadable(Exception):
    """The code has a form that the tool does not know."""


class Span(NamedTuple):
    """A piece of a source, such as an expression."""

    source: Source
    start: int
    end: int

    @property
    def code(self) -> str:
        return self.source.code[self.start : self.end]

    @property
    def place(self) -> str:
        line = self.source.code.count("\n", 0, self.start) + 1
        return f"{self.source.path}:{line}"

    def unreadable(self, remedy: str) -> Unreadable:
        text = " ".join(self.source.text[self.start : self.end].split())
        return Unreadable(f"{self.place}: cannot read '{text}'; {remedy}")

    def split(self, separators: str) -> list[Span]:
        """The pieces between the separators that are outside of brackets."""
        pieces, start, at = [], self.start, self.start
        while at < self.end:
            code = self.source.code
            if code[at] in separators and "::" not in code[at - 1 : at + 2]:
                pieces.append(self.source.span(start, at))
                start = at + 1
            at = self.source.closers.get(at, at) + 1
        return [each for each in [*pieces, self.source.span(start, self.end)] if each.code]

    def items(self) -> list[Span]:
        """The arguments or elements between the first and the last character."""
        return Span(self.source, self.start + 1, self.end - 1).split(",")

    def is_braced(self) -> bool:
        return self.code.startswith("{") and self.source.closers[self.start] == self.end - 1

    def is_unnamed_namespace(self) -> bool:
        return self.source.code[: self.start].rstrip().endswith("namespace")

    def literal(self) -> str | None:
        """The value of a string literal, or of several adjacent ones."""
        if not re.fullmatch(r'(?:" *"\s*)+', self.code):
            return None
        value = ""
        for each in re.finditer(r'" *"', self.code):
            piece = STRING.match(self.source.text, self.start + each.start())
            if piece is None:
                raise self.unreadable('only the escapes \\" and \\\\ are supported')
            value += re.sub(r"\\(.)", r"\1", piece[1])
        return value


class Declaration(NamedTuple):
    type: str  # with its qualifiers
    name: Span


class Source:
    """A file. `code` is its text with blank comments and literals, so positions fit both."""

    def __init__(self, path: str, text: str) -> None:
        self.path = path
        self.text = text
        self.code = COMMENT_OR_LITERAL.sub(blanked, text)

    @functools.cached_property
    def closers(self) -> dict[int, int]:
        """The position of the closing bracket for each opening one."""
        closers, opened = {}, []
        for each in re.finditer(r"[][(){}]", self.code):
            if each[0] in "([{":
                opened.append(each.start())
            elif opened:
                closers[opened.pop()] = each.start()
            else:
                raise self.span(*each.span()).unreadable("this bracket was not opened")
        if opened:
            raise self.span(opened[-1], opened[-1] + 1).unreadable("this bracket is not closed")
        return closers

    def span(self, start: int, end: int) -> Span:
        """Leaves out the white space at both ends."""
        code = self.code[start:end]
        start += len(code) - len(code.lstrip())
        return Span(self, start, start + len(code.strip()))

    def brackets(self, opener: int) -> Span:
        return Span(self, opener, self.closers[opener] + 1)

    def brackets_around(self, at: int) -> list[Span]:
        """The innermost brackets come first."""
        openers = (opener for opener, closer in self.closers.items() if opener < at < closer)
        return [self.brackets(each) for each in sorted(openers, reverse=True)]

    def until_semicolon(self, start: int) -> Span:
        end = start
        while end < len(self.code) and self.code[end] != ";":
            end = self.closers.get(end, end) + 1
        return self.span(start, end)

    def body_after(self, parameters: Span) -> Span | None:
        """The body of a function. A mere declaration has none."""
        found = re.compile(r"[^;{}()]*\{").match(self.code, parameters.end)
        return self.brackets(found.end() - 1) if found else None

    def declaration_of(self, name: Span) -> Declaration | None:
        """The last declaration of a variable or parameter that is visible at `name`."""
        declarator = re.compile(rf"(?:\w|(?<!-)>)[\s&*]+({name.code})\s*(?:[{{;,)]|[=:](?![=:]))")
        for found in reversed(list(declarator.finditer(self.code, 0, name.start))):
            at = found.start(1)
            type_start = max(self.code.rfind(each, 0, at) for each in ";,(){}") + 1
            declared_type = self.span(type_start, at).code
            around = self.brackets_around(at)
            is_global = not around or around[0].is_unnamed_namespace()
            scope = Span(self, 0, len(self.code)) if is_global else around[0]
            body = self.body_after(scope) if scope.code.startswith("(") else scope
            if body and name.start < body.end and not re.search(r"\breturn\b", declared_type):
                return Declaration(declared_type, self.span(*found.span(1)))
        return None


def blanked(found: re.Match[str]) -> str:
    """Keeps the line breaks, and the quotes of an ordinary string."""
    blank = re.sub(r"[^\n]", " ", found[0])
    return f'"{blank[2:]}"' if found[0].startswith('"') else blank


def values_of(expression: Span) -> Iterator[Span]:
    """Follows a constant to its initializer, and a parameter to the arguments of all calls.

    Any other expression is its own value.
    """
    source = expression.source
    declared = source.declaration_of(expression) if expression.code.isidentifier() else None
    if declared is None:
        yield expression
        return
    around = source.brackets_around(declared.name.start)
    rest = source.until_semicolon(declared.name.end)
    if around and around[0].code.startswith("(") and ";" not in around[0].code:
        values = list(arguments_for(declared.name, around[0]))
    elif re.search(r"\bconst(?:expr)?\b", declared.type) and rest.code:
        values = [source.span(rest.start + rest.code.startswith("="), rest.end)]
    else:
        raise expression.unreadable("declare this variable as a constant")
    for each in values:
        yield from values_of(each)


def arguments_for(parameter: Span, parameters: Span) -> Iterator[Span]:
    """The function must be local to its file, because calls in other files would be missed."""
    source = parameter.source
    function = FUNCTION_NAME.search(source.code, max(parameters.start - 200, 0), parameters.start)
    around = source.brackets_around(parameters.start)
    is_hidden = bool(around) and around[0].is_unnamed_namespace()
    if function is None or not (function[2] or is_hidden):
        raise parameter.unreadable("only a lambda or a function of an unnamed namespace is traced")
    position = sum(each.end < parameter.start for each in parameters.items())
    end = around[0].end if function[2] and around else len(source.code)
    call = re.compile(rf"\b{function[1]}\b\s*(\()?")
    uses = list(call.finditer(source.code, parameters.end, end))
    if not uses:
        raise parameter.unreadable("its function is never called")
    for use in uses:
        arguments = source.brackets(use.start(1)).items() if use[1] else []
        if position >= len(arguments):
            raise source.span(*use.span()).unreadable(f"call it with '{parameter.code}'")
        yield arguments[position]


def read_sources(root: pathlib.Path) -> list[Source]:
    """The sources and headers of the libraries."""
    files = sorted([*root.glob("src/**/*.[ch]pp"), *root.glob("include/**/*.hpp")])
    return [Source(each.relative_to(root).as_posix(), each.read_text("utf-8")) for each in files]
