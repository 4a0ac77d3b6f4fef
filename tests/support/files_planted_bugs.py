#!/usr/bin/env python3
"""Copies the sources of journal files. Each bug removes one check for damage.

usage: files_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "the sum of an index is not compared": [
        ("if (index_sum_of(copy) !=", "if (!BUG && index_sum_of(copy) !="),
    ],
    "the checksum of a plain event is not compared": [
        ("if (!row.is_null(column + 1) &&", "if (!BUG && !row.is_null(column + 1) &&"),
    ],
    "a file gets no mark": [
        ("has_first_page_ = marked_at_", "has_first_page_ = !BUG && marked_at_"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sqlite", BUGS)
