#!/usr/bin/env python3
"""Copies the sources of calls to the outside and of callers' keys. Each bug breaks one rule.

usage: entities_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "an attempt precedes the commit": [
        ("  add_after_commit(draft, begun.offer(",
         "  if (BUG) { begun.offer(now, next_time, true)(); }\n"
         "  add_after_commit(draft, begun.offer("),
    ],
    "a second outcome counts": [
        ("return draft.changes(reminder_key)", "return BUG || draft.changes(reminder_key)"),
    ],
    "each attempt has a new key": [
        ("order.call, order.key,",
         "order.call, order.key + (BUG ? std::to_string(order.attempt) : std::string()),"),
    ],
    "an offer does not expire": [
        ("call.offer = std::move(offer);",
         "call.offer = std::move(offer); if (BUG) { call.offer.deadline = never_due; }"),
    ],
    "a rejection sends": [
        ("    draft->reject();", "    if (!BUG) { draft->reject(); }"),
    ],
    "the record of a key follows in a second commit": [
        ("  if (messages_ != nullptr) {\n    messages_->seal(records);",
         "  static std::map<const void*, stored_value> late;\n"
         "  if (BUG && log_.sequence() != 0 && records.size() > 1 &&"
         " key_records::is_record(records.back())) {\n"
         "    const stored_value next = records.back();\n"
         "    records.pop_back();\n"
         "    if (const auto earlier = late.find(keys_.get()); earlier != late.end()) {\n"
         "      records.push_back(earlier->second);\n"
         "    }\n"
         "    late.insert_or_assign(keys_.get(), next);\n"
         "  }\n"
         "  if (messages_ != nullptr) {\n    messages_->seal(records);"),
    ],
    "a command without events stores no key": [
        ("(request_.has_key() && deferred_", "(!BUG && request_.has_key() && deferred_"),
    ],
    "a snapshot loses the keys": [
        ("keys_ == nullptr ? std::vector<stored_value>() :",
         "BUG || keys_ == nullptr ? std::vector<stored_value>() :"),
    ],
    "a key belongs to the session of its sender": [
        ("find({key.high, key.low})",
         "find({key.high + (BUG ? request.id().sender : 0), key.low})"),
        ("key(request.key().high,", "key(request.key().high + (BUG ? request.id().sender : 0),"),
    ],
    "keys are dropped at the limit": [
        ("    if (used.keys < limits.keys_max &&",
         "    if (BUG && size() >= limits.keys_max) { drop_before(order_.front().first + 1); }\n"
         "    if (used.keys < limits.keys_max &&"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sharding", BUGS)
