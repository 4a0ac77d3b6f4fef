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
    "an imported delivery gets the new floor": [
        ("delivery.number.list == entries_.id()", "(BUG || delivery.number.list == entries_.id())"),
    ],
    # Receivers keep them by the shard of the sender instead, which is right until an import.
    "floors ignore the list id": [
        (
            "const actor_handle to = find_shard_actor(",
            "if (BUG) { content.mark.number.list = std::hash<std::string>()(name_); }"
            "const actor_handle to = find_shard_actor(",
        ),
    ],
    "an import drops the wake lists": [
        ("gathered.wakes.merge(list);", "if (!BUG) { gathered.wakes.merge(list); }"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("archive", BUGS)
