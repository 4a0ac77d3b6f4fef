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
            "    auto becoming = become_writer(",
            "    if (BUG && !has_late_writes()) { co_return; }\n    auto becoming = become_writer(",
        ),
    ],
    "an entity that ends writes an unannounced batch": [
        (
            "if (state_->needs_preparation()) {\n      throw",
            "if (!BUG && state_->needs_preparation()) {\n      throw",
        ),
    ],
    "a snapshot omits marks": [
        ("append(&messages_record::marks,", "if (!BUG) append(&messages_record::marks,"),
    ],
    "a command without events stores no mark": [
        (
            "  join(made);\n",
            "  if (BUG && made.draft && !made.own_draft && made.records.empty()) {\n"
            "    (void)made.draft->take_record();\n"
            "  }\n"
            "  join(made);\n",
        ),
    ],
    "a reminder ends in a commit of its own": [
        (
            "    (void)draft.cancel(reminder.key);\n",
            "    if (BUG) {\n"
            "      command_draft alone = messages_->new_draft();\n"
            "      (void)alone.cancel(reminder.key);\n"
            "      messages_->accept(alone);\n"
            "      auto ending = batch_->write_messages();\n"
            "      co_await ending;\n"
            "    }\n"
            "    (void)draft.cancel(reminder.key);\n",
        ),
    ],
    "a ticket is granted without the lease": [
        ("if (!is_stream() && !is_only_owner())", "if (!BUG && !is_stream() && !is_only_owner())"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("sharding", BUGS)
