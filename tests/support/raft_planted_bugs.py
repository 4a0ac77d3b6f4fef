#!/usr/bin/env python3
"""Copies the sources of the Raft core, with bugs that a test can switch on.

usage: raft_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

BUGS = {
    "voters ignore recent contact": [
        ("now_ < contact_at_ + promise ||", "(!BUG && now_ < contact_at_ + promise) ||"),
    ],
    "voters forget recent contact after a restart": [
        ("(!was_new_ &&", "(!BUG && !was_new_ &&"),
    ],
    "a vote is not written": [
        (
            "vote_.vote = message.from;\n      store_vote();",
            "vote_.vote = message.from;\n      if (!BUG) { store_vote(); }",
        ),
    ],
    "entries are written before the term": [
        (
            "  write_.number = ++write_number_;",
            """  write_.number = ++write_number_;
  if (BUG && write_.vote && !write_.entries.empty()) {
    storage_write late{.number = write_number_ + 1, .vote = std::exchange(write_.vote, {})};
    open_writes_.emplace_back(write_number_++, now_);
    output_.writes.push_back(std::exchange(write_, std::move(late)));
  }""",
        ),
    ],
    "an acknowledgement leaves before its write": [
        (
            "append_reply{true, match, request.sent_at}, write)",
            "append_reply{true, match, request.sent_at}, BUG ? 0 : write)",
        ),
    ],
    "voters change before term_start is committed": [
        ("committed_ < term_start_ ||", "(!BUG && committed_ < term_start_) ||"),
    ],
    "two changes of voters are open at once": [
        ("log_.voters_index() > committed_)", "(!BUG && log_.voters_index() > committed_))"),
    ],
    "a voter is removed while another one is dead": [
        ("if (has_replies(", "if (BUG || has_replies("),
    ],
    "a change of voters takes effect when it is applied": [
        ("log_.voters()", "(BUG ? log_.voters_at(committed_) : log_.voters())"),
    ],
    "everything after the matching entry is truncated": [
        (
            "  return index;\n}\n\nvoid raft_core::reply_to",
            """  if (BUG && index < log_.last_index()) {
    log_.truncate_from(index + 1);
    write_.truncate_from = index + 1;
  }
  return index;\n}\n\nvoid raft_core::reply_to""",
        ),
    ],
    "the commit index passes the matching entry": [
        (
            "commit(std::min(request.committed, match));",
            "commit(std::min(request.committed, BUG ? log_.last_index() : match));",
        ),
    ],
    "the leader lease counts from the reply": [
        (
            "std::max(replying.reading.value_or(never), sent_at)",
            "BUG ? now_ : std::max(replying.reading.value_or(never), sent_at)",
        ),
    ],
    "the leader lease continues after resigning": [
        ("if (is_resigning_ || delivered_", "if ((!BUG && is_resigning_) || delivered_"),
        ("log_.last_term()});\n      become_follower();", "log_.last_term()});\n      if (!BUG) { become_follower(); }"),
    ],
    "a leader acts before its term_start": [
        ("delivered_ < term_start_)", "(!BUG && delivered_ < term_start_))"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("consensus", BUGS)
