#!/usr/bin/env python3
"""Copies the sources of distributed data, with bugs that a test can switch on.

usage: ddata_planted_bugs.py SOURCE... OUTPUT
"""

import planted_bugs

TICKET = "  last_ticket_ = std::max(last_ticket_ + 1, epoch_ << ticket_bits);"
UNKNOWN_END = "    reply_with(asked.replies, reply_code::done, code_of(claim_state::unknown));"
CONFIRMED = "    reply_when_confirmed(std::move(request.reply_to), std::move(replies));"
REPEATED = "  if (batch.number < next) {"
DUE = "  if (first_deadline() <= now.elapsed) {"
WAIT_OVER = "  if (late.state == step::queued ||"
FOLLOW = "    current_->followers.send_due("

BUGS = {
    "tokens begin again after a failover": [
        (
            TICKET,
            "if (BUG) return last_ticket_ = last_ticket_ % 1024 == epoch_ % 1024"
            " ? last_ticket_ + 1024 : 1024 + epoch_ % 1024;\n" + TICKET,
        ),
    ],
    "a timeout does not send end": [
        (
            "    withdraw(claim).reply.fail(errc::timeout,",
            "    (BUG ? close(claim) : withdraw(claim)).reply.fail(errc::timeout,",
        ),
    ],
    "a late release returns a permit again": [
        (
            UNKNOWN_END,
            "if (const auto lock = structures_.find(asked.selection.id);"
            " BUG && lock != structures_.end() && !lock->second.holders.empty()) {"
            " remove(claims_.find(lock->second.holders.begin()->second)); serve(lock); }\n"
            + UNKNOWN_END,
        ),
    ],
    "a read leaves before the change that it saw is confirmed": [
        (
            CONFIRMED,
            "if (BUG && has_only_reads(request.operations))"
            " { request.reply_to.tell({0, std::move(replies)}); return; }\n" + CONFIRMED,
        ),
        (
            "struct write_due {};",
            "struct write_due {};\nbool has_only_reads(std::string_view bytes) {"
            " for (record_reader reader(bytes); !reader.is_at_end();)"
            " { if (is_change(op_code{reader.next().code})) return false; } return true; }",
        ),
    ],
    "replies are dropped before the client has them": [
        (REPEATED, "  if (batch.number < next && !(BUG && batch.number + 1 < next)) {"),
    ],
    "a batch overtakes a lost one": [
        ("  if (batch.number > next ||", "  if ((!BUG && batch.number > next) ||"),
    ],
    "a batch of a removed session is applied": [
        ("known->second.is_removed)", "known->second.is_removed && !BUG)"),
    ],
    "an element returns to the end of the queue": [
        ("emplace(holder.grant,", "emplace(BUG ? ++last_position_ : holder.grant,"),
    ],
    "on_lost is called after the end of the session": [
        (" sessions.grant_period();", " BUG ? 1 : sessions.grant_period();"),
        ("services_->sessions.grant_period()", "(BUG ? 1 : services_->sessions.grant_period())"),
    ],
    "a lost shard grants locks at once": [
        ("while (has_unsettled_loss()) {", "while (!BUG && has_unsettled_loss()) {"),
    ],
    "barrier parties are released one by one": [
        (
            "    remove(released);\n",
            "    remove(released);\n    if (BUG) break;\n",
        ),
    ],
    "the cursor counts positions instead of keys": [
        (
            " : entries.upper_bound(*wanted.after_key);",
            " : BUG ? std::next(entries.begin(), std::min<std::size_t>(entries.size(), 1000))"
            " : entries.upper_bound(*wanted.after_key);",
        ),
    ],
    "events are deleted before the checkpoint is complete": [
        ("< checkpoint_last_", "< (BUG ? checkpoint_first_ : checkpoint_last_)"),
    ],
    "a checkpoint omits the sessions": [
        (
            "  for (const auto& [id, session] : sessions_) {\n",
            "  for (const auto& [id, session] : sessions_) {\n    if (BUG) break;\n",
        ),
    ],
    "an older copy keeps its claims": [
        ("  while (!claims_.empty()) {", "  while (!BUG && !claims_.empty()) {"),
    ],
    "each start after a loss ends all claims": [
        (
            "last_ticket() >= lost_in << ticket_bits",
            "last_ticket() >= lost_in << ticket_bits && !BUG",
        ),
    ],
    "a read hides an expired entry without a write": [
        (DUE, "if (BUG) keys_.advance_to(now.elapsed);\n" + DUE),
    ],
    "the client decides the end of a wait": [
        (
            WAIT_OVER,
            "if (BUG && late.state == step::queued && takes_element(call))"
            " { withdraw(claim).reply.give({}); return; }\n" + WAIT_OVER,
        ),
    ],
    "a new owner forgets the elapsed time": [
        ("stored.elapsed + std::max(gap,", "(BUG ? duration() : stored.elapsed) + std::max(gap,"),
    ],
    "a new owner forgets the time since the last change": [
        ("wall_time() - stored.wall", "(BUG ? duration() : wall_time() - stored.wall)"),
    ],
    "an owner follows the jumps of its wall clock": [
        ("  void catch_up() {", "  void catch_up() { if (BUG) continue_time();"),
    ],
    "a checkpoint omits the lifetimes": [
        ("number_of(lifetimes_.deadline_of(", "BUG ? 0 : number_of(lifetimes_.deadline_of("),
    ],
    "a checkpoint omits the deadlines of reservations": [
        ("number_of(saved.deadline)", "BUG ? 0 : number_of(saved.deadline)"),
    ],
    "a checkpoint omits the attempts": [
        ("position, element.attempts,", "position, BUG ? 0 : element.attempts,"),
    ],
    "capacity ignores reservations": [
        ("content.load() < capacity", "content.load() - BUG * content.holders.size() < capacity"),
    ],
    "an unused grant counts as an attempt": [
        ("is_unused = reason ==", "is_unused = !BUG && reason =="),
    ],
    "an abandoned wait continues": [
        ("submit_end(target_, action::abandon", "if (!BUG) submit_end(target_, action::abandon"),
    ],
    "dequeue deletes an element that its type refuses": [
        ("may_wait, removes,", "may_wait, BUG ? wanted.call == data_call::dequeue : removes,"),
    ],
    "compare_and_set compares the bytes of hash tables": [
        ("= bytes.expects_tables();", "= !BUG && bytes.expects_tables();"),
    ],
    "a node stops with open operations": [
        ("  if (std::exchange(leaving_,", "  if (BUG || std::exchange(leaving_,"),
        ("if (phase_ != ended_phase_ &&", "if (BUG || phase_ != ended_phase_ &&"),
    ],
    "follow returns unconfirmed entries": [
        (FOLLOW, "if (BUG) current_->followers.confirm(end_of_feed().revision);" + FOLLOW),
    ],
    "a dropped entry is not reported": [
        ("; dropped > seen)", "; !BUG && dropped > seen)"),
    ],
    "a new session reports no gap": [
        ("    report_gap(begun);", "    if (!BUG) report_gap(begun);"),
    ],
    "a new owner reports no gap to entities": [
        ("wake(topic, *content, true);", "wake(topic, *content, !BUG);"),
    ],
    "entities get unconfirmed entries": [
        (
            "    current_->entities->send_due();",
            "if (BUG) current_->entities->deliveries().confirm("
            "current_->state.subscriptions().revision()); current_->entities->send_due();",
        ),
    ],
    "a failed call to an entity is not reported": [
        ("state.has_gap = !has_arrived", "state.has_gap = !has_arrived && !BUG"),
    ],
    "a follow skips the entries that wake it": [
        ("std::max(waiting.seen, confirmed_)", "std::max(waiting.seen, confirmed_ + BUG)"),
    ],
}

if __name__ == "__main__":
    planted_bugs.main("ddata", BUGS)
