#!/usr/bin/env python3
"""Copies the sources of src/cluster/clients, with bugs that a test can switch on.

usage: clients_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "applied_by_all omits clients": [
        (
            "return std::max(applied, aged_index_);",
            "return BUG ? state.get().index : std::max(applied, aged_index_);",
        )
    ],
    "a client is removed before its lease has ended": [
        ("counted.renewed_at + length", "counted.renewed_at + (BUG ? duration() : length)")
    ],
    "a renewal after the decided removal is confirmed": [
        ("return !renewed.is_removed;", "return BUG || !renewed.is_removed;")
    ],
    "an update omits changed copies": [
        ("set.version > since.index", "(!BUG && set.version > since.index)")
    ],
}

if __name__ == "__main__":
    planted_bugs.main("cluster", BUGS)
