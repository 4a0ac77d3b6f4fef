#!/usr/bin/env python3
"""Copies the sources of replication, with bugs that a test can switch on.

usage: replication_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

REQUIRED = "  return has(context_->in_sync(stream_.shard), store) ||"
AWAITED = "reached = copy.is_awaited() ?"
IS_VERIFIED = "if (own_->is_verified() && is_complete(own_->state())) {"
STORED = ".confirmed = state_.confirmed});\n  stored_confirmed_ = state_.confirmed;"

BUGS = {
    "a replica does not check the epoch": [
        ("  return received.epoch >= std::max(", "  return BUG || received.epoch >= std::max("),
        (
            "context_.member_of(store) == member) {",
            "(BUG || context_.member_of(store) == member)) {",
        ),
    ],
    "set_in_sync ignores the version": [
        ("if (wanted.version != row.version) {", "if (!BUG && wanted.version != row.version) {"),
    ],
    "a replica is not awaited until its removal is applied": [
        (REQUIRED, "if (BUG && !proposal_.empty()) return has(proposal_, store);\n" + REQUIRED),
    ],
    "a new replica is not awaited before its proposal": [
        (AWAITED, "reached = (!BUG || is_required(store)) && copy.is_awaited() ?"),
    ],
    "a new replica is not awaited after its proposal": [
        (
            "&& copy.is_awaited() ?",
            "&& !(BUG && is_required(store) && !has(context_->in_sync(stream_.shard), store))"
            " && copy.is_awaited() ?",
        ),
    ],
    "a replica is added without the first record of the epoch": [
        (
            "  return copy.is_streaming() &&\n",
            "  return BUG ? copy.acknowledged() >= own_->state().confirmed.index"
            " : copy.is_streaming() &&\n",
        ),
    ],
    "a store outside the set is promoted": [
        ("has_copy = row.in_sync.empty()", "has_copy = BUG || row.in_sync.empty()"),
        ("[shard].in_sync.empty() || is_in", "[shard].in_sync.empty() || BUG || is_in"),
        ("return is_owner && is_in_sync ?", "return is_owner && (BUG || is_in_sync) ?"),
    ],
    "an owner keeps its epoch after its store has failed": [
        ("  if (epoch_ == begun_epoch_) {", "  if (!BUG && epoch_ == begun_epoch_) {"),
        ("if (stream_.epoch <= last_epoch) {", "if (!BUG && stream_.epoch <= last_epoch) {"),
    ],
    "a tail is not truncated": [
        ("if (state_.end > common) {", "if (!BUG && state_.end > common) {"),
    ],
    "load returns unconfirmed events": [
        (
            STORED,
            ".confirmed = BUG && !is_in_step_ ? last_position({state_.epochs, end})"
            " : state_.confirmed});\n  stored_confirmed_ = state_.confirmed;",
        ),
    ],
    "a replica compacts before the confirmation": [
        (
            "std::max(state_.confirmed, received.confirmed);",
            "std::max(state_.confirmed, BUG && !received.records.empty() && state_.end != 0"
            " ? stream_position{last_position(state_).epoch, received.end} : received.confirmed);",
        ),
    ],
    "an incomplete copy begins an epoch": [
        (
            IS_VERIFIED,
            "if (BUG && !is_complete(own_->state())) { return {.next = begin}; }\n" + IS_VERIFIED,
        ),
    ],
    "a reopened store does not compare": [
        ("if (own_->is_verified() &&", "if ((BUG || own_->is_verified()) &&"),
    ],
    "a new cluster ignores the store list": [
        ("if (absent == 0) {", "if (BUG || absent == 0) {"),
    ],
    "a replica acknowledges before its write": [
        (
            "context_->out.when_written.notes.push_back(reply(owner, appended{received.end}));",
            "(BUG ? context_->out.notes : context_->out.when_written.notes)"
            ".push_back(reply(owner, appended{received.end}));",
        ),
    ],
    "a read in a batch replies before the write": [
        ("is_finished = !is_open() &&", "is_finished = (BUG || !is_open()) &&"),
    ],
    "the floor never rises": [
        ("settings.wants_floor && eligible", "!BUG && settings.wants_floor && eligible"),
    ],
    "a shard without a list waits for no answer": [
        ("    if (!has_list) {\n      return promotion_step{.reason = \"no present",
         "    if (!BUG && !has_list) {\n      return promotion_step{.reason = \"no present"),
    ],
    "a second history is erased": [
        ("if (!is_other_history(state_, other))", "if (BUG || !is_other_history(state_, other))"),
    ],
    "a node is ready without its copies": [
        ("if (!type.is_host || type.was_ready)", "if (BUG || !type.is_host || type.was_ready)"),
    ],
    "the smaller side shrinks a set": [
        ("if (majority == change_result::applied)", "if (BUG || majority != change_result::none)"),
    ],
    "a slow disk keeps its shards": [
        ("context_->steps_back && at <", "!BUG && context_->steps_back && at <"),
    ],
    "a slow copy returns without a trial": [
        ("  return is_needed_ ||", "  return BUG || is_needed_ ||"),
    ],
    "a catch-up has no window": [
        ("sent_ - taken_ >= window())", "(!BUG && sent_ - taken_ >= window()))"),
    ],
    "a large command is not split": [
        ("bytes->size() > part_bytes_max &&", "!BUG && bytes->size() > part_bytes_max &&"),
    ],
    "a damaged copy looks like a complete, empty one": [
        (
            "  state_.confirmed = confirmed;",
            "  state_.confirmed = BUG ? stream_position() : confirmed;",
        ),
    ],
    "two clusters with one id both stay": [
        ("if (found.is_settled &&", "if (!BUG && found.is_settled &&"),
    ],
    "each node believes its own clock": [
        ("set_offset(are_close(own, median) ?", "set_offset(BUG || are_close(own, median) ?"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("replication", BUGS)
