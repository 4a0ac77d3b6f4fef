#!/usr/bin/env python3
"""Copies the sources of the rules for backlogs. Each bug removes one rule.

usage: backlogs_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "no ask is skipped": [
        ("if (!deadline.is_late() || ", "if (BUG || !deadline.is_late() || "),
    ],
    "only expired asks are skipped": [
        ("const bool is_skipping = ", "const bool is_skipping = !BUG && "),
    ],
    "a queue that stands refuses nothing": [
        ("if (delays.mailbox > ", "if (!BUG && delays.mailbox > "),
    ],
    "silence repeats a request": [
        ("= ticks_of_first_silence <<", "= (BUG ? 50 : ticks_of_first_silence) <<"),
    ],
    "stored work has no share": [
        ("return due_at_ + duration::", "return BUG ? duration() : due_at_ + duration::"),
    ],
    "replays need no place": [
        (": replays(replays_max,", ": replays(BUG ? 1'000'000 : replays_max,"),
    ],
    "a timer ends a hand-off": [
        ("duration shard::time_for_backlog() {\n",
         "duration shard::time_for_backlog() {\n  if (BUG) { return {}; }\n"),
    ],
    "no ask ends the pause of a restart": [
        ("is_entity_default = is_entity;", "is_entity_default = is_entity && !BUG;"),
    ],
    "no attempt is noted": [
        ("&& shard->follows_failure()", "&& !BUG && shard->follows_failure()"),
    ],
    "overloaded workers refuse nothing": [
        ("if (delays.other_work.count() ", "if (!BUG && delays.other_work.count() "),
    ],
    "waiting starts refuse nothing": [
        ("&& delays.place > ", "&& !BUG && delays.place > "),
    ],
    "a slow peer stops the asks to all peers": [
        ("link->is_behind(*peer)", "(BUG || link->is_behind(*peer))"),
    ],
    "a slow link refuses nothing": [
        ("owed() >= flood_asks", "!BUG && owed() >= flood_asks"),
    ],
    "a client ignores requests_max": [
        ("  return fits();", "  return BUG || fits();"),
    ],
    "the threads of a client have no limit": [
        ("return open > asker->", "return !BUG && open > asker->"),
    ],
    "the queue of a sender has no limit": [
        ("if (!request.replaces_plain_ask && ", "if (!BUG && !request.replaces_plain_ask && "),
    ],
    "a standing queue of a sender refuses nothing": [
        ("request.is_ordinary && ", "!BUG && request.is_ordinary && "),
    ],
    "a sender sends late requests": [
        ("return is_late &&", "return !BUG && is_late &&"),
    ],
    "waiting messages have no limit": [
        ("if (queued_bytes_ + bytes > ", "if (!BUG && queued_bytes_ + bytes > "),
    ],
    "a batch has no time limit": [
        ("return now - ends_->opened_at_ns", "return !BUG && now - ends_->opened_at_ns"),
    ],
    "a blocked worker refuses nothing": [
        ("if (delays.block > ", "if (!BUG && delays.block > "),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sharding", BUGS)
