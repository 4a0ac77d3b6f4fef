#!/usr/bin/env python3
"""Copies the sources of the agreed log in a store, with bugs that a test can switch on.

usage: store_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "a candidate's wait survives an error": [
        ("    election_.store_failed();", "    if (!BUG) election_.store_failed();"),
    ],
    "a leader resumes its term": [
        ("  if (leads(now)) {\n    extend", "  if (leads(now) || BUG) {\n    extend"),
    ],
    "the hash is ignored": [
        ("return stored_hash != position_.hash;", "return !BUG && stored_hash != position_.hash;"),
        ("if (entry.previous != position_.hash)", "if (!BUG && entry.previous != position_.hash)"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("consensus", BUGS)
