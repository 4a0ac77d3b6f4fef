#!/usr/bin/env python3
"""Copies the sources of sharding. Each bug makes a direct request differ from the others.

usage: direct_requests_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "a request gets a new number at its adoption": [
        ("  ask_state* const attempt = runner.open_direct_attempt(sent.id.number, ",
         "  const auto own = BUG ? runner.logic().id_of_direct_request() : sent.id;\n"
         "  ask_state* const attempt = runner.open_direct_attempt(own.number, "),
        ("direct().add(sent.id.number, ", "direct().add(own.number, "),
    ],
    "open_from ignores the direct requests": [
        ("is_only = is_only && each.entity != entity;",
         "is_only = BUG || (is_only && each.entity != entity);"),
    ],
    "a tell does not wait for a direct request": [
        ("  adopt_direct();\n  sort_requests();",
         "  if (!BUG) { adopt_direct(); }\n  sort_requests();"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sharding", BUGS)
