"""Draws structs from a catalog, and proposes simpler forms of a struct that has failed."""

import random

import nestings
from catalog import INT, INTEGERS, ORDINARY
from model import PLAIN_FORM, PLAIN_LAYOUT, SUPPORTED, Case, Entry, Field, Form, Struct, Wrapped
from model import types_in

# casty binds up to 12 fields by itself, and more through Boost.PFR.
FIELD_COUNTS = {1: 12, 2: 30, 3: 30, 4: 14, 6: 6, 12: 2, 13: 5, 24: 1}
DEPTHS = {0: 45, 1: 35, 2: 15, 3: 5}


class Generator:
    """An endless sequence of cases, which depends only on the arguments.

    A subject is an entry of the catalog, within random containers and structs. Each entry is used
    once before any is used again. The containers of a subject take long to compile, so each
    subject stands in `reuse` consecutive structs, at different positions.
    """

    def __init__(self, seed, catalog, reuse):
        self.random = random.Random(seed)
        self.catalog = catalog  # entries, and unsupported forms and layouts
        self.reuse = reuse
        self.recent = [INT]  # supported subjects, which also serve as neighbors

    def __iter__(self):
        number = 0
        while True:
            for item in self.random.sample(self.catalog, len(self.catalog)):
                depth = self.weighted(DEPTHS)
                subject = item if isinstance(item, Entry) else self.valid(self.flawed, item)
                for _ in range(depth):
                    subject = self.valid(self.nested, subject)
                if subject.outcomes == SUPPORTED:
                    self.recent = [*self.recent[-2:], subject]
                for _ in range(self.reuse):
                    number += 1
                    if isinstance(item, Entry) or depth > 0:
                        yield Case(number, self.valid(self.around, subject), subject)
                    else:
                        yield Case(number, self.valid(self.flawed, item))

    def weighted(self, weights):
        return self.random.choices(list(weights), list(weights.values()))[0]

    def sometimes(self, probability, choices, usual):
        return self.random.choice(choices) if self.random.random() < probability else usual

    def valid(self, draw, argument):
        for _ in range(1000):
            if (drawn := draw(argument)).is_valid:
                return drawn
        raise ValueError(f"no valid struct can contain {argument.name}")

    def neighbor(self):
        return self.sometimes(0.15, self.recent, self.random.choice(ORDINARY))

    def field(self, field_type):
        return Field(field_type, self.sometimes(0.25, nestings.SUPPORTED_FORMS, PLAIN_FORM))

    def struct_with(self, field):
        fields = [self.field(self.neighbor()) for _ in range(self.weighted(FIELD_COUNTS) - 1)]
        fields.insert(self.random.randint(0, len(fields)), field)
        return Struct(tuple(fields), self.sometimes(0.3, nestings.SUPPORTED_LAYOUTS, PLAIN_LAYOUT))

    def around(self, subject):
        return self.struct_with(self.field(subject))

    def nested(self, subject):
        if self.random.random() < 0.35:
            return self.around(subject)
        return Wrapped(self.random.choice(nestings.CONTAINERS), subject)

    def flawed(self, flaw):
        """A struct with an unsupported form of a field, or with an unsupported layout."""
        if isinstance(flaw, Form):
            return self.struct_with(Field(self.neighbor(), flaw))
        if flaw.needs_integers:
            types = self.random.choices(INTEGERS, k=self.weighted(FIELD_COUNTS))
            return Struct(tuple(map(Field, types)), flaw)
        return self.around(self.neighbor())._replace(layout=flaw)


def simplifications(whole):
    """Types that lack a piece of this one. Some are not valid."""
    yield from list(types_in(whole))[1:]
    if isinstance(whole, Wrapped):
        yield from (whole._replace(element=each) for each in simplifications(whole.element))
    elif isinstance(whole, Struct):
        yield Struct(whole.fields)
        for at, field in enumerate(whole.fields):
            before, after = whole.fields[:at], whole.fields[at + 1 :]
            choices = [(field,), (field, Field(INT)), (Field(INT), field), before + after]
            simpler = [Field(each, field.form) for each in (INT, *simplifications(field.type))]
            choices += [(*before, each, *after) for each in (Field(field.type), *simpler)]
            yield from (whole._replace(fields=each) for each in choices)


def simpler_structs(struct):
    """Valid structs that are simpler than this one. The simplest come first."""
    found = {str(each): each for each in simplifications(struct) if isinstance(each, Struct)}
    shorter = [text for text in sorted(found, key=len) if len(text) < len(str(struct))]
    return [found[text] for text in shorter if found[text].is_valid]
