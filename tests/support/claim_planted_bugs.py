#!/usr/bin/env python3
"""Copies the sources of sharding, with bugs in the claims of journals that a test can switch on.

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
}

planted_bugs.main("sharding", BUGS)
