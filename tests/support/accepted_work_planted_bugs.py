#!/usr/bin/env python3
"""Copies the sources that finish accepted work. Each bug loses some of it.

usage: accepted_work_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "a termination does not wait for the shards": [
        ("  pass_ = std::move(pass);\n", "  if (BUG) { return; }\n  pass_ = std::move(pass);\n"),
    ],
    "a shard confirms a send before the mailbox has taken it": [
        ("  if (sent != nullptr) [[unlikely]] {\n",
         "  if (BUG && sent != nullptr) {\n    take_receipt(sent).end({});\n"
         "  } else if (sent != nullptr) {\n"),
    ],
    "a delivery is done when its handler returns an error": [
        ("draft != nullptr && draft->is_of_delivery()", "!BUG && draft != nullptr && "
         "draft->is_of_delivery()"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sharding", BUGS)
