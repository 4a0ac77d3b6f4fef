#!/usr/bin/env python3
"""Copies the sources of calls to the outside and of callers' keys. Each bug breaks one rule.

usage: entities_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    # A hosted entity holds the messages of its handler, so the bug must get past that, too.
    "an attempt precedes the commit": [
        ('#include "persistence/entities/outside_calls.hpp"',
         '#include "persistence/entities/outside_calls.hpp"\n'
         '#include "runtime/state/send_watch.hpp"'),
        ("  add_after_commit(draft, begun.offer(",
         "  if (BUG) {\n"
         "    const casty::detail::send_watch::pause unwatched;\n"
         "    begun.offer(now, next_time, true)();\n"
         "  }\n"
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
        ("  if (keys_ != nullptr && (messages_ == nullptr ?",
         "  if (BUG && !records.empty() &&\n"
         "      std::ranges::all_of(records, key_records::is_record)) {\n"
         "    records.clear();\n    messages().stage_receipts();\n  }\n"
         "  if (keys_ != nullptr && (messages_ == nullptr ?"),
    ],
    "a snapshot loses the keys": [
        ("keys_ == nullptr ? std::vector<stored_value>() :",
         "BUG || keys_ == nullptr ? std::vector<stored_value>() :"),
    ],
    "a key belongs to the session of its sender": [
        ("find({key.high, key.low})",
         "find({key.high + (BUG ? request.id().sender : 0), key.low})"),
        ("key{request.key().high,", "key{request.key().high + (BUG ? request.id().sender : 0),"),
    ],
    "keys are dropped at the limit": [
        ("    if (used.keys < limits.keys_max &&",
         "    if (BUG && size() >= limits.keys_max) {\n"
         "      wall_ms oldest = never_due;\n"
         "      table_.for_each([&](const auto& at) { oldest = std::min(oldest, at.time); });\n"
         "      drop_before(oldest + 1);\n"
         "    }\n"
         "    if (used.keys < limits.keys_max &&"),
    ],
    "a reply is sent only once": [
        ("if (is_stored) {",
         "if (BUG && !is_stored) {\n    forget(call);\n    return;\n  }\n  if (is_stored) {"),
    ],
    "the time limit replaces a reply": [
        ("  if (call.offer.unanswered && !call.outcome",
         "  if (BUG && call.offer.unanswered) { call.outcome.reset(); }\n"
         "  if (call.offer.unanswered && !call.outcome"),
    ],
    "a stop does not wait for attempts": [
        ("  attempts_.emplace(",
         "  if (BUG) { reserved.stop_delay.reset(); }\n  attempts_.emplace("),
    ],
    "a stopping node begins attempts": [
        ("> hand_off_time", "> (BUG ? never_due : hand_off_time)"),
    ],
    "the claims of a former owner are ignored": [
        ("now() + claim_time", "now() + (BUG ? duration() : claim_time)"),
    ],
    "a new owner does not listen for claims": [
        ("now() < call.listens_until", "(!BUG && now() < call.listens_until)"),
    ],
    "a firing removes the note of a running attempt": [
        ("    note.due = due;", "    note.due = due; if (BUG) { note.process = 0; }"),
    ],
    "a note outlasts its attempt": [
        ("note.process == attempt.process", "note.process == attempt.process && !BUG"),
    ],
    "suspects do not take turns": [
        ("try_noted_attempt(call.is_suspect", "try_noted_attempt(!BUG && call.is_suspect"),
    ],
    "first attempts wait behind retries": [
        ("call.position.lane = call.is_retry", "call.position.lane = BUG || call.is_retry"),
    ],
    "a near limit gives no priority": [
        ("const bool is_urgent =", "const bool is_urgent = !BUG &&"),
    ],
    "retries get no share of the slots": [
        ("|| cost < least", "|| (!BUG && cost < least)"),
    ],
    "no retry comes shortly before the limit": [
        ("std::min(now + pause, last_firing)",
         "std::min(now + pause, BUG ? last_reply_at() : last_firing)"),
    ],
    "a healthy attempt is noted": [
        ("  if (is_inherited) {", "  call.needs_note |= BUG;\n  if (is_inherited) {"),
    ],
    "a drop delivers no outcome": [
        ("messages.stage(std::move(outcome));",
         "BUG ? stage_drop(messages, item) : messages.stage(std::move(outcome));"),
    ],
    "a drop conceals that no outcome will come": [
        ('return "The entity will get no', 'return BUG ? "" : "The entity will get no'),
    ],
    "a hung attempt keeps its slot": [
        ("if (abandoned_ >=", "if (BUG || abandoned_ >="),
    ],
    "abandoned threads have no limit": [
        (">= function_->options.abandoned_max",
         ">= (BUG ? 1024 : function_->options.abandoned_max)"),
    ],
    "a hung performer fails the stop": [
        ("std::string(performer_label)", 'std::string(BUG ? "" : performer_label)'),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sharding", BUGS)
