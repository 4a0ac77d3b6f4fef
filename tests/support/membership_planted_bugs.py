#!/usr/bin/env python3
"""Copies the sources of the membership core, with bugs that a test can switch on.

usage: membership_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "a majority of the founders is enough": [
        (
            "find(address)->has_stored_log) {\n      return;",
            "find(address)->has_stored_log) {\n      if (BUG) { continue; }\n      return;",
        ),
        (
            "if (confirmed_ && !is_newer(nodes, confirmed_->founders))",
            "if ((BUG && nodes.size() <= addresses.size() / 2) ||"
            " (confirmed_ && !is_newer(nodes, confirmed_->founders)))",
        ),
    ],
    "the leader confirms renewals without a valid lease": [
        ("sender == nullptr || !acts() ||", "sender == nullptr || !(acts() || (BUG && decisions_)) ||"),
        ("if (is_new || !leads) {", "if (!BUG && (is_new || !leads)) {"),
    ],
    "shards move before the lease has ended": [
        ("return has_stopped(id) ||", "return (BUG && id != self_) || has_stopped(id) ||"),
    ],
    "a renewal is confirmed after the removal was proposed": [
        ("if (removing_.contains(from))", "if (!BUG && removing_.contains(from))"),
    ],
    "the lease counts from the confirmation": [
        (
            "renewal_confirmed(duration::nanoseconds(received.sent_at))",
            "renewal_confirmed(BUG ? now_ : duration::nanoseconds(received.sent_at))",
        ),
    ],
    "a new leader does not count from its election": [
        ("return std::max(renewed_at, elected_at_);", "return BUG && id != self_ ? renewed_at : std::max(renewed_at, elected_at_);"),
    ],
    "a removal is proposed without a term": [
        (
            "commands_.add(std::move(changes), log_.term)",
            "commands_.add(std::move(changes), BUG ? std::nullopt : std::optional(log_.term))",
        ),
    ],
    "gossip restores removed members": [
        ("each->first == self_ ||", "BUG || each->first == self_ ||"),
        ("const bool is_member =", "const bool is_member = BUG ||"),
    ],
    "an admission keeps the earlier incarnation": [
        ("remove(earlier->first);", "if (!BUG) { remove(earlier->first); }"),
    ],
    "a slow node does not doubt itself": [
        ("  doubts_until_ = now + doubt_time;", "  if (BUG) { return; }\n  doubts_until_ = now + doubt_time;"),
    ],
    "the lease is not checked after a pause": [
        (
            "!lease_ ? duration() : lease_->acts_until();",
            "!lease_ ? duration() : BUG && now_ < lease_->acts_until() ? duration::max() : lease_->acts_until();",
        ),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("cluster", BUGS)
