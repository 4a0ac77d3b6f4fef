#!/usr/bin/env python3
"""Copies the sources of reminders and outboxes, with bugs that a test can switch on.

usage: messages_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "a report needs no write": [
        ("const bool needs_fence = ", "const bool needs_fence = !BUG && "),
    ],
    "a report replaces a later announcement": [
        ("merged(work, open_.at(entity))", "BUG ? work : merged(work, open_.at(entity))"),
    ],
    "a ticket is kept after the report": [
        ("  state_.list = 0;\n", "  if (!BUG) { state_.list = 0; }\n"),
    ],
    "the floor ignores open tickets": [
        ("return open_tickets_.empty() ?", "return BUG || open_tickets_.empty() ?"),
    ],
    "a number below the floor is applied": [
        ("return received.number.ticket <", "return !BUG && received.number.ticket <"),
    ],
    "floors ignore the list id": [
        ("marks_[mark.number.list]", "marks_[BUG ? 0 : mark.number.list]"),
        ("marks_.find(received.number.list)", "marks_.find(BUG ? 0 : received.number.list)"),
    ],
    "an imported delivery gets the new floor": [
        ("delivery.number.list == entries_.id()", "(BUG || delivery.number.list == entries_.id())"),
    ],
    "a ticket is granted before its announcement is written": [
        (
            "    events.push_back(stored_value::of(entries_.take_record(",
            "    for (; BUG && !tickets.empty(); tickets.erase(tickets.begin())) {\n"
            "      waiting_.front().announced.reply_to.tell({{}, entries_.id(), tickets[0]});\n"
            "      waiting_.pop_front();\n"
            "    }\n"
            "    events.push_back(stored_value::of(entries_.take_record(",
        ),
    ],
    "a recovery does not wait for the stream": [
        (
            "    const auto admit = [&](reply_to<journal_status> done) {\n",
            "    if (BUG && journal_of_shard_ != nullptr) { co_return; }\n"
            "    const auto admit = [&](reply_to<journal_status> done) {\n",
        ),
    ],
    "write_last writes an unannounced batch": [
        ("if (entity.messages_->needs_prep", "if (!BUG && entity.messages_->needs_prep"),
    ],
    "a snapshot omits marks": [
        ("append(&messages_record::marks,", "if (!BUG) append(&messages_record::marks,"),
    ],
    "a command without events stores no mark": [
        (
            "  append(entity, made);\n",
            "  if (BUG && stored && made.records.empty()) { (void)made.draft->take_record(); }\n"
            "  append(entity, made);\n",
        ),
    ],
    "a reminder ends in a commit of its own": [
        (
            "    (void)draft.cancel(reminder.key);\n",
            "    if (BUG) {\n"
            "      auto ending = commit({.ended_reminders = std::vector(1, reminder.key)});\n"
            "      co_await ending;\n"
            "    }\n"
            "    (void)draft.cancel(reminder.key);\n",
        ),
    ],
    "a ticket is granted without the lease": [
        ("if (!is_stream() && !is_only_owner())", "if (!BUG && !is_stream() && !is_only_owner())"),
    ],
}

planted_bugs.main("sharding", BUGS)
