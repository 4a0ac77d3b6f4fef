#!/usr/bin/env python3
"""Copies the sources of exports and imports, with bugs that a test can switch on.

usage: archive_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "writes continue before the last cut": [
        ("access_of(*each).hold(true);", "access_of(*each).hold(!BUG);"),
    ],
    "a deletion during an export": [
        ("(storage_limit::frozen, is_frozen)", "(storage_limit::frozen, is_frozen && !BUG)"),
    ],
    "epochs are not raised": [
        ("std::max(status.epoch_floor, floor)", "BUG ? 1 : std::max(status.epoch_floor, floor)"),
    ],
    "a shard serves before the import": [
        ("&& !status.is_released) {", "&& !status.is_released && !BUG) {"),
    ],
    "a final export leaves the shards open": [
        ("  if (status.is_closed) {", "  if (status.is_closed && !BUG) {"),
    ],
}

planted_bugs.main("archive", BUGS)
