#include "replication/local_copy.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

namespace casty::replication {

using streams::change_kind;
using streams::record_kind;

void local_copy::reset(copy_state stored) {
  state_ = std::move(stored);
  stored_confirmed_ = state_.confirmed;
  is_verified_ = false;
  is_in_step_ = false;
}

void local_copy::forget_promise() noexcept {
  promise_ = 0;
  round_ = 0;
  is_in_step_ = false;
}

// The promise is not stored: a node that has restarted has a newer shard table.
bool local_copy::accepts(const note& received) const {
  return received.epoch >= std::max(promise_, context_->view->shards[shard_].epoch);
}

void local_copy::receive(member_id owner, note&& received) {
  if (std::exchange(promise_, received.epoch) != received.epoch) {
    round_ = 0;
    is_in_step_ = false;
    has_diverged_ = false;
  }
  if (std::holds_alternative<state_request>(received.body)) {
    context_->out.send(reply(owner, state_report{state_, context_->inherited_list}));
    return;
  }
  if (received.round < round_) {
    return;
  }
  is_in_step_ = is_in_step_ && received.round == round_;
  round_ = received.round;
  if (auto* const records = std::get_if<append_records>(&received.body)) {
    append(owner, std::move(*records));
  } else if (const auto* const begun = std::get_if<begin_round>(&received.body)) {
    begin(owner, begun->primary);
  } else if (const auto* const erased = std::get_if<erase_copy>(&received.body)) {
    has_diverged_ = !erase_for(erased->primary);
  }
}

void local_copy::begin(member_id owner, const copy_state& primary) {
  const std::uint64_t common = common_index(state_, primary);
  // Without the confirmed position, the primary may lack records that fill the gaps of this copy.
  const bool is_of_primary =
      contains(primary, state_.confirmed) && common >= std::min(state_.end, state_.confirmed.index);
  has_diverged_ = !is_of_primary && !erase_for(primary);
  if (has_diverged_) {
    context_->out.send(reply(owner, diverged{}));
    return;
  }
  if (state_.end > common) {
    cut(change_kind::truncate, common);
  }
  is_in_step_ = true;
  append(owner, {.previous = state_.end, .end = state_.end, .confirmed = primary.confirmed});
  context_->out.when_written.notes.push_back(reply(owner, appended{state_.end}));
}

void local_copy::append(member_id owner, append_records&& received) {
  if (!is_in_step_ || received.previous != state_.end) {
    is_in_step_ = false;
    context_->out.send(reply(owner, out_of_step{}));
    return;
  }
  state_.confirmed = std::max(state_.confirmed, received.confirmed);
  store(std::move(received.records), received.end);
  is_verified_ = is_verified_ || last_position(state_).epoch == promise_;
  if (received.end != received.previous) {
    context_->out.when_written.notes.push_back(reply(owner, appended{received.end}));
  }
}

bool local_copy::erase_for(const copy_state& primary) {
  if (has_confirmed_beyond(state_, primary)) {
    if (!std::exchange(context_->has_logged_divergence, true)) {
      context_->log.error(
          context_->is_durable
              ? "the journal file has confirmed events that the cluster lacks, so it keeps them "
                "and "
                "takes no copy of such shards; to discard them, move the file away and restart"
              : "copies in memory have confirmed events that the cluster lacks, and are discarded",
          {{"type", context_->type}, {"shard", shard_}});
    }
    if (context_->is_durable) {
      return false;
    }
  }
  state_.confirmed = {};
  is_verified_ = false;
  is_in_step_ = false;
  cut(change_kind::erase, 0);
  return true;
}

void local_copy::cut(change_kind kind, std::uint64_t end) {
  std::erase_if(state_.epochs, [end](const stream_position& each) { return each.index > end; });
  state_.end = end;
  stored_confirmed_ = state_.confirmed;
  context_->out.write.changes.push_back(
      {.kind = kind, .shard = shard_, .end = end, .confirmed = state_.confirmed});
}

void local_copy::offer() {
  const cluster::shard_copies& row = context_->view->shards[shard_];
  const bool is_kept = has_diverged_ && promise_ == row.epoch;
  if (state_.end != 0 && row.owner != 0 && row.owner != context_->view->self && !is_kept &&
      !has(row.copies.in_sync, context_->store)) {
    context_->out.send({row.owner, {shard_, row.epoch, 0, copy_offer{}}});
  }
}

streams::record_ptr local_copy::begin_epoch(std::uint64_t epoch) {
  if (!is_complete(state_)) {  // the loss of the other records was accepted
    state_.confirmed = last_position(state_);
  }
  promise_ = epoch;
  is_in_step_ = false;
  is_verified_ = true;
  return std::make_shared<const streams::stream_record>(
      streams::stream_record{.kind = record_kind::epoch, .index = state_.end + 1, .number = epoch});
}

void local_copy::store(std::vector<streams::record_ptr> records, std::uint64_t end) {
  if (end == state_.end && stored_confirmed_ == state_.confirmed) {
    return;
  }
  for (const streams::record_ptr& each : records) {
    if (each->kind == record_kind::epoch) {
      state_.epochs.push_back({each->number, each->index});
    }
  }
  context_->out.write.changes.push_back({.shard = shard_,
                                         .previous = std::exchange(state_.end, end),
                                         .end = end,
                                         .records = std::move(records),
                                         .confirmed = state_.confirmed});
  stored_confirmed_ = state_.confirmed;
}

}  // namespace casty::replication
