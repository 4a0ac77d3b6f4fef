"""Writes the C++ program for a batch of cases.

Each type gets the functions `make_NAME` and `same_NAME`. They name every field, so the comparison
does not depend on casty's reflection.
"""

import re
import string
import textwrap

from model import Entry, Wrapped, path_to_fault

PROLOGUE = """#include "casty/wire/codec.hpp"

bool differs(const char* field) {
  std::printf("%s differs\\n", field);
  return false;
}

template <class Struct>
bool round_trip([[maybe_unused]] Struct (*make)(int),
                [[maybe_unused]] bool (*same)(const Struct&, const Struct&)) {
  namespace wire = casty::wire;
  for (int n = 1; n <= 4; ++n) {  // each container has each of its four sizes
    wire::byte_buffer bytes;
    if constexpr (wire::serializable<Struct>) {
      wire::encode_stored(bytes, make(n));
      const Struct read = wire::decode_stored<Struct>(wire::label_of<Struct>, bytes.view());
      if (!same(make(n), read)) return false;
    } else {
      (void)wire::decode<Struct>(bytes.view());  // gives the error
      return differs("the result of wire::serializable");
    }
  }
  return true;
}
"""
MAIN = """int main(int count, char** arguments) {
  switch (count > 1 ? std::atoi(arguments[1]) : $first) {
$cases
    default: return 2;
  }
}
"""
CALL = "    case $number: return round_trip(make_Case$number, same_Case$number) ? 0 : 1;"


def fill(template, **values):
    return string.Template(template).substitute(values)


def function(head, parameters, body):
    """Defines a function. Parameters that the body does not use get no name."""
    declared = ", ".join(
        f"{kind} {name}" if re.search(rf"\b{name}\b", body) else kind for kind, name in parameters
    )
    statements = body if body.endswith(";") else f"return {body};"
    if "\n" in statements:
        return f"{head}({declared}) {{\n{textwrap.indent(statements, '  ')}\n}}"
    return f"{head}({declared}) {{ {statements} }}"


class Program:
    """The argument of the program selects the case that runs."""

    def __init__(self, cases):
        self.cases = cases
        self.headers = {"boost/hana/adapt_struct.hpp", "cstdio", "cstdlib"}
        self.names = {}
        self.definitions = []
        for case in cases:
            self.name_of(case.struct, case)

    def __str__(self):
        includes = "".join(f"#include <{header}>\n" for header in sorted(self.headers))
        calls = "\n".join(fill(CALL, number=case.number) for case in self.cases)
        main = fill(MAIN, first=self.cases[0].number, cases=calls)
        return "\n".join([includes, PROLOGUE, *self.definitions, main])

    def name_of(self, whole, case):
        """The name of a type in a case. The first call defines the type."""
        # A compiler gives each diagnostic once, so cases do not share the structs that it names.
        owner = f"Case{case.number}" if whole == case.struct or path_to_fault(whole) else ""
        if (whole, owner) not in self.names:
            if isinstance(whole, Entry):
                name = whole.name
            else:
                name = owner if whole == case.struct else f"{owner}Part{len(self.names)}"
            self.names[whole, owner] = name
            self.define(whole, name, [self.name_of(part, case) for part in whole.parts])
        return self.names[whole, owner]

    def define(self, whole, name, part_names):
        parts = [{"E": each, "make": f"make_{each}", "same": f"same_{each}"} for each in part_names]
        if isinstance(whole, Entry):
            self.headers.update(whole.headers)
            pieces = [fill(each, T=name) for each in (whole.definition, whole.make, whole.same)]
        elif isinstance(whole, Wrapped):
            pieces = pieces_of_wrapped(whole, name, parts[0])
        else:
            pieces = pieces_of_struct(whole, name, parts)
        definition, make, same = pieces
        maker = function(f"{name} make_{name}", [("int", "n")], make)
        comparer = function(f"bool same_{name}", [(f"const {name}&", each) for each in "ab"], same)
        self.definitions.append(f"{definition.strip()}\n{maker}\n{comparer}\n")


def pieces_of_wrapped(wrapped, name, element):
    container = wrapped.container
    definition = f"{container.functors}{container.holder}\nusing $T = {container.spelling};"
    templates = (definition, container.make, container.same)
    return [fill(each, T=name, key=wrapped.element.key, **element) for each in templates]


def pieces_of_struct(struct, name, parts):
    declarations, comparisons = [], []
    values = [struct.layout.base_initializer] if struct.layout.base_initializer else []
    for position, (field, part) in enumerate(zip(struct.fields, parts), start=1):
        words = {**part, "f": f"field{position}", "value": f"{part['make']}(n + {position})"}
        declarations.append("  " + fill(field.form.declaration, **words))
        values.append(fill(field.form.initializer, **words))
        same = fill(field.form.same, **words)
        comparisons.append(f'if (!({same})) return differs("{name}::field{position}");')
    if struct.layout.same_base:
        comparisons.append(f'if (!({struct.layout.same_base})) return differs("a base of {name}");')
    names = ", ".join(f"field{at + 1}" for at in range(len(parts)))
    return (
        fill(struct.layout.definition, T=name, names=names, fields="\n".join(declarations)),
        f"{name}{{{', '.join(values)}}}",
        "\n".join([*comparisons, "return true;"]),
    )
