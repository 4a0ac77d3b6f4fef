#!/usr/bin/env python3
"""Copies the sources of sharding, with bugs that a test can switch on.

usage: shard_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

# The owner before the current one, if it is another node that is still a member.
FORMER = "std::prev(owners_.end(), 2)"
HAS_FORMER = f"owners_.size() > 1 && {FORMER}->second != 0 && {FORMER}->second != self_"

BUGS = {
    "the old route is used after a release": [
        (
            "const actor_handle* const peer = peers_.find(owner_);",
            f"const bool is_old = BUG && {HAS_FORMER};"
            f"const actor_handle* const peer = peers_.find(is_old ? {FORMER}->second : owner_);",
        ),
        (
            "  header.epoch = epoch_;",
            f"  header.epoch = is_old ? {FORMER}->first : epoch_;",
        ),
    ],
    "no flush is sent": [
        (
            "    switch_path(former_owner, former_epoch);",
            "    if (!BUG) { switch_path(former_owner, former_epoch); }",
        ),
    ],
    "the old path stays open after a direct message": [
        ("if (direct_.contains(sender)) {", "if (!BUG && direct_.contains(sender)) {"),
    ],
    "a closing shard drops messages": [
        (
            "    keep(kept_, std::move(parcel));",
            "    if (BUG && hand_off_.is_closing()) { drop(std::move(parcel), dead_letter_reason::stopped); return; }"
            "    keep(kept_, std::move(parcel));",
        ),
    ],
    "a former owner forwards to the current owner": [
        ("(++next)->second == 0", "(next = BUG ? std::prev(owners_.end()) : std::next(next))->second == 0"),
    ],
    "messages that are held back in a passivation are forgotten": [
        (
            "  deliver_queue(id);\n  if (const auto restarted",
            "  if (BUG) { (void)queues_.take(id); } deliver_queue(id);\n  if (const auto restarted",
        ),
    ],
    "a shard reopens after a timeout": [
        (
            "    case shard_timer::retry:",
            "    case shard_timer::retry:"
            "      if (BUG && hand_off_.is_at(hand_off::step::released)) {"
            "        hand_off_.cancel(); entities_.resume();"
            "      }",
        ),
    ],
    "a release with an old epoch is accepted": [
        ("type.rows[each.shard].epoch == each.epoch &&", "(BUG || type.rows[each.shard].epoch == each.epoch) &&"),
    ],
    # The id of a member is the index of its admission. That command changes a type only if it
    # removes an earlier incarnation.
    "a restarted owner keeps its epoch": [
        (
            "  insert(type.users, proposer);",
            "  for (shard_row& row : type.rows) {"
            "    if (BUG && type.changed_at == proposer && row.owner == 0 && row.epoch != 0) {"
            "      row = {.epoch = row.epoch, .owner = proposer};"
            "    }"
            "  }"
            "  insert(type.users, proposer);",
        ),
        ("  if (owner.epoch == epoch_) {", "  if (owner.epoch == epoch_ && !(BUG && owner.member != 0)) {"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sharding", BUGS)
