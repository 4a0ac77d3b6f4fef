"""Judges JSON with the package jsonschema, which shares no code with casty.

This module adds what that package leaves to its user: exact numbers, the formats of RFC 3339, and
the rules that a schema can state only in a description.
"""

import datetime
import json
import re
from decimal import Decimal
from fractions import Fraction

import jsonschema

Draft = jsonschema.Draft202012Validator
TIME = re.compile(r"(.{10})T(\d\d):(\d\d):(\d\d)(\.\d+)?(?:Z|([+-])(\d\d):(\d\d))", re.A | re.I)


def parse(text):
    return json.loads(text, parse_float=Decimal)


def dump(value):
    """Like json.dumps, but a Decimal keeps its digits and its exponent."""
    if isinstance(value, dict):
        return "{" + ",".join(f"{dump(name)}:{dump(each)}" for name, each in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(dump, value)) + "]"
    return str(value) if isinstance(value, Decimal) else json.dumps(value)


def day_of(text):
    """Raises ValueError. Python lacks the year 0, but the calendar repeats after 400 years."""
    if not re.fullmatch(r"\d{4}-\d\d-\d\d", text, re.A):
        raise ValueError(text)
    year, month, day = map(int, text.split("-"))
    return datetime.date(400 + year % 400, month, day).toordinal() + year // 400 * 146_097


def seconds_of(text):
    """The exact seconds since 1970. Raises ValueError."""
    if not (found := TIME.fullmatch(text)):
        raise ValueError(text)
    date, hour, minute, second, fraction, sign, zone_hour, zone_minute = found.groups("0")
    local = datetime.time(int(hour), int(minute))
    zone = datetime.time(int(zone_hour), int(zone_minute))
    minutes = local.hour * 60 + local.minute - int(f"{sign}1") * (zone.hour * 60 + zone.minute)
    if int(second) > (60 if minutes % 1440 == 1439 else 59):
        raise ValueError(text)
    rest = Fraction("59.999999999") if second == "60" else int(second) + Fraction(fraction)
    return (day_of(date) - day_of("1970-01-01")) * 86_400 + minutes * 60 + rest


formats = jsonschema.FormatChecker([])
for name, read in [("date", day_of), ("date-time", seconds_of)]:
    formats.checks(name, ValueError)(
        lambda value, read=read: not isinstance(value, str) or read(value) is not None
    )


@formats.checks("int64")
def is_unrounded(value):
    """A double of this size has probably been rounded. Its text has a point or an exponent."""
    is_large = isinstance(value, Decimal) and abs(value) >= 2**53
    return not (is_large and re.search("[.E]", str(value)))


def is_time(value):
    return isinstance(value, str) and formats.conforms(value, "date-time")


def is_integer(_checker, value):
    return type(value) is int or isinstance(value, Decimal) and value == value.to_integral_value()


def meets(description, value):
    """Values of a wrong type pass, because other keywords refuse them."""
    if description == "a date, or a midnight in UTC" and is_time(value):
        return seconds_of(value) % 86_400 == 0
    if description == "a valid Money":
        return not re.match(r"-[0.]*[1-9]", str(value))
    if description == "each key is a valid Code" and isinstance(value, dict):
        return all(len(each.encode()) == 3 for each in value)
    if description == "pairs with distinct keys" and isinstance(value, list):
        keys = [each[0] for each in value if isinstance(each, list) and each]
        return all(keys.count(each) == 1 for each in keys)
    if (limit := re.match(r"at most (\d+) bytes", description)) and isinstance(value, str):
        return len(value.encode()) <= int(limit[1])
    if (limits := re.match(r"from (\S+) to (\S+)", description)) and is_time(value):
        return seconds_of(limits[1]) <= seconds_of(value) <= seconds_of(limits[2])
    return True


def check_description(_validator, description, value, _schema):
    if not meets(description, value):
        yield jsonschema.ValidationError(f"expected {description}")


Validator = jsonschema.validators.extend(
    Draft,
    {"description": check_description},
    type_checker=Draft.TYPE_CHECKER.redefine("integer", is_integer),
)


def validator_of(body):
    """Takes a request body or a response of OpenAPI."""
    schema = body["content"]["application/json"]["schema"]
    Draft.check_schema(schema)
    return Validator(schema, format_checker=formats)


def pointers_of(errors):
    """The places of the errors, and of the errors within their alternatives."""
    for error in errors:
        steps = (str(each).replace("~", "~0").replace("/", "~1") for each in error.absolute_path)
        yield "".join(f"/{each}" for each in steps)
        yield from pointers_of(error.context)
