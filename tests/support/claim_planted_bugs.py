#!/usr/bin/env python3
"""Copies the sources of sharding, with bugs in claims and projections that a test can switch on.

usage: claim_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "a replaced cluster extends its claim": [
        ("  if (is_replaced) {\n", "  if (is_replaced && !BUG) {\n"),
        (
            "request.is_refused ? own->ceiling + next_pass",
            "request.is_refused ? (BUG ? claims.back().ceiling : own->ceiling) + next_pass",
        ),
    ],
    "a claim without a lease": [
        ("is_fresh && shards().has_lease()", "is_fresh && (BUG || shards().has_lease())"),
    ],
    "a request gets a new number after an unknown outcome": [
        ("if (ended.mapped().failures != 0 &&", "if (!BUG && ended.mapped().failures != 0 &&"),
    ],
    "an offset replaces a higher one": [
        (
            "  auto saving = write(handled, 1);\n",
            "  if (BUG) { auto deleting = write({}, 0); (void)co_await deleting; }\n"
            "  auto saving = write(handled, 1);\n",
        ),
    ],
    "a projection runs without a lease": [
        ("access_->has_lease()", "(BUG || access_->has_lease())")
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sharding", BUGS)
