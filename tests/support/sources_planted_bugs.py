#!/usr/bin/env python3
"""Copies the code of sinks and readers, with bugs that a test can switch on.

usage: sources_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "a destroyed sink looks closed": [
        ('end(errc::unavailable, "the sink', 'end(BUG ? errc{} : errc::unavailable, "the sink'),
    ],
    "the sink does not watch its reader": [
        ("context().watch_with(", "if (!BUG) context().watch_with("),
    ],
    "the reader confirms the end before it has taken all elements": [
        ("if (!is_complete_ || ", "if (BUG || !is_complete_ || "),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sources", BUGS)
