"""Describes the generated C++ types, and derives what casty must do with each of them.

A type is an `Entry` of a catalog, a `Wrapped` type in a container, or a `Struct`. At most one
place in a type is unsupported, so a diagnostic has exactly one field to name.

The pieces of C++ are templates for `string.Template`. They create a value from the positive
`int n`, or compare the values `a` and `b`.
"""

from typing import NamedTuple

EQUAL = "an equal round trip"
WARNING = "a warning"
ERROR = "an error"

# The outcomes that pass.
SUPPORTED = (EQUAL,)
REFUSED = (ERROR,)
WORKS_OR_REFUSED = (EQUAL, ERROR)


class Entry(NamedTuple):
    """A type of a catalog. `$T` stands for its name."""

    name: str
    definition: str
    make: str  # an expression, or statements that end with a semicolon
    same: str = "a == b"
    outcomes: tuple = SUPPORTED
    has_default: bool = True  # a default constructor
    is_element: bool = True  # is movable and takes bytes, so a container can hold it
    is_integer: bool = False
    key: str = ""  # an integer that identifies `a` in a set
    headers: tuple = ()

    parts = ()
    is_valid = True

    def __str__(self):
        return self.name


def alias(name, spelling, make, same="a == b", **properties):
    """The entry of an existing type."""
    return Entry(name, f"using $T = {spelling};", make, same, **properties)


class Container(NamedTuple):
    """A template `$T` over the element `$E`, which has the functions `$make` and `$same`."""

    name: str
    spelling: str
    make: str
    same: str
    needs_default: bool = False
    embeds_element: bool = False  # has a default constructor only if its element has one
    functors: str = ""  # the comparator or hasher, if the element is the key
    holder: str = ""  # defines the struct that `spelling` names


class Wrapped(NamedTuple):
    container: Container
    element: object

    is_element = True
    is_integer = False
    key = ""

    @property
    def parts(self):
        return (self.element,)

    @property
    def outcomes(self):
        return self.element.outcomes

    @property
    def has_default(self):
        return self.element.has_default or not self.container.embeds_element

    @property
    def is_valid(self):
        return (
            self.element.is_valid
            and self.element.is_element
            and (self.element.has_default or not self.container.needs_default)
            and bool(self.element.key or not self.container.functors)
            and (self.element.outcomes == SUPPORTED or not self.container.holder)
        )

    def __str__(self):
        return f"{self.container.name}<{self.element}>"


class Form(NamedTuple):
    """A way to declare the field `$f` of type `$E`, and to initialize it with `$value`."""

    name: str
    declaration: str
    initializer: str = "$value"
    same: str = "$same(a.$f, b.$f)"
    outcomes: tuple = SUPPORTED
    needs_integer: bool = False
    has_default: bool = True


class Layout(NamedTuple):
    """A way to define the struct `$T` around its `$fields`."""

    name: str
    definition: str
    outcomes: tuple = SUPPORTED
    base_initializer: str = ""
    needs_integers: bool = False
    is_adapted: bool = False  # its definition passes the `$names` of the fields to Boost.Hana
    same_base: str = ""


PLAIN_FORM = Form("", "$E $f;")
PLAIN_LAYOUT = Layout("", "struct $T {\n$fields\n};")


class Field(NamedTuple):
    type: object
    form: Form = PLAIN_FORM

    @property
    def outcomes(self):
        return self.type.outcomes if self.form.outcomes == SUPPORTED else self.form.outcomes

    @property
    def is_valid(self):
        return (
            self.type.is_valid
            and SUPPORTED in (self.type.outcomes, self.form.outcomes)
            and (self.type.is_integer or not self.form.needs_integer)
            and (self.type.is_element or self.form == PLAIN_FORM)
        )

    def __str__(self):
        return f"{self.form.name} {self.type}".strip()


class Struct(NamedTuple):
    fields: tuple
    layout: Layout = PLAIN_LAYOUT

    is_integer = False
    key = ""

    @property
    def parts(self):
        return tuple(field.type for field in self.fields)

    @property
    def unsupported(self):
        return [each for each in (self.layout, *self.fields) if each.outcomes != SUPPORTED]

    @property
    def outcomes(self):
        return next((each.outcomes for each in self.unsupported), SUPPORTED)

    @property
    def has_default(self):
        return all(field.type.has_default and field.form.has_default for field in self.fields)

    @property
    def is_element(self):
        return all(part.is_element for part in self.parts)

    @property
    def is_valid(self):
        return (
            bool(self.fields)
            and len(self.unsupported) <= 1
            and all(field.is_valid for field in self.fields)
            and (all(part.is_integer for part in self.parts) or not self.layout.needs_integers)
            and (all(field.form.outcomes == SUPPORTED for field in self.fields)
                 or not self.layout.is_adapted)
        )

    def __str__(self):
        return f"{self.layout.name}{{{', '.join(map(str, self.fields))}}}"


class Case(NamedTuple):
    """A struct to check. It was built around the type `subject`."""

    number: int
    struct: Struct
    subject: object = None


def types_in(whole):
    """The type itself, and its parts at all depths."""
    yield whole
    for part in whole.parts:
        yield from types_in(part)


def path_to_fault(whole):
    """The steps (struct, position from 1) from the outer field down to the unsupported one.

    The position is None if the layout of the struct is at fault, and not one of its fields.
    """
    if isinstance(whole, Wrapped):
        return path_to_fault(whole.element)
    if isinstance(whole, Entry) or whole.outcomes == SUPPORTED:
        return []
    culprit = whole.unsupported[0]
    if isinstance(culprit, Layout):
        return [(whole, None)]
    return [(whole, whole.fields.index(culprit) + 1), *path_to_fault(culprit.type)]
