#include "replication/local_copy.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "persistence/streams/change_rules.hpp"

namespace casty::replication {

using streams::change_kind;
using streams::record_kind;

// After a failure of the store, the file is still the same, and has all that it has acknowledged.
void local_copy::reset(copy_state stored, streams::side_histories histories) {
  is_verified_ = is_verified_ && last_position(stored).epoch == last_position(state_).epoch;
  state_ = std::move(stored);
  stored_confirmed_ = state_.confirmed;
  histories_ = std::move(histories);
  is_in_step_ = false;
}

void local_copy::forget_promise() noexcept {
  choice_.reset();
  promise_ = 0;
  round_ = 0;
  is_in_step_ = false;
}

void local_copy::set_aside_damaged() {
  is_verified_ = false;
  // The confirmed position lags, so a copy may have acknowledged records without any.
  stream_position confirmed = state_.confirmed;
  if (is_blank(state_)) {
    confirmed = is_complete(state_) ? stream_position() : confirmed;
    state_.confirmed = {};
    cut(change_kind::erase, 0);
  } else {
    confirmed = confirmed.index == 0 && !state_.epochs.empty() ? state_.epochs.front() : confirmed;
    const std::uint64_t number =
        has_damaged_copy() ? histories_.rbegin()->first + 1 : streams::first_damaged_copy;
    histories_[number] = std::exchange(state_, {});
    stored_confirmed_ = {};
    context_->out.write.changes.push_back(
        {.kind = change_kind::set_aside, .shard = shard_, .history = number});
  }
  state_.confirmed = confirmed;
  store({}, 0);
}

bool local_copy::salvage() {
  const cluster::copy_row& row = context_->view->shards[shard_].copies;
  if (!has_damaged_copy() || !row.in_sync.empty() || row.lost_at == 0) {
    return false;
  }
  const auto newest = std::ranges::max_element(
      histories_.lower_bound(streams::first_damaged_copy), histories_.end(), {},
      [](const auto& each) { return last_position(each.second); });
  if (state_.end != 0 && (is_complete(state_) || state_.end >= newest->second.end)) {
    return false;
  }
  take_back(newest);
  return true;
}

// The promise is not stored: a node that has restarted has a newer shard table.
bool local_copy::accepts(const note& received) const {
  return received.epoch >= std::max(promise_, context_->view->shards[shard_].epoch);
}

void local_copy::receive(member_id owner, note&& received) {
  if (std::exchange(promise_, received.epoch) != received.epoch) {
    round_ = 0;
    is_in_step_ = false;
  }
  const auto* const chosen = std::get_if<history_request>(&received.body);
  if (chosen != nullptr) {
    choose(*chosen);
    follow_choice();
  }
  if (chosen != nullptr || std::holds_alternative<state_request>(received.body)) {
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
    give_way(erased->primary);
    if (has_damaged_copy() && !is_other_history(histories_.rbegin()->second, erased->primary)) {
      discard(histories_.rbegin()->first);
    }
  }
}

void local_copy::begin(member_id owner, const copy_state& primary) {
  const std::uint64_t common = common_index(state_, primary);
  // Without the confirmed position, the primary may lack records that fill the gaps of this copy.
  const bool is_of_primary =
      contains(primary, state_.confirmed) && common >= std::min(state_.end, state_.confirmed.index);
  if (!is_of_primary) {
    give_way(primary);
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

void local_copy::give_way(const copy_state& other) {
  is_verified_ = false;
  is_in_step_ = false;
  if (!is_other_history(state_, other)) {
    state_.confirmed = {};
    cut(change_kind::erase, 0);
    return;
  }
  std::uint64_t number = parting_epoch(state_, other);
  while (histories_.contains(number)) {
    ++number;
  }
  const std::vector<store_id>& stores = context_->inherited_list.stores;
  if (common_index(state_, other) == 0 && number < parting_epoch(other, state_) &&
      context_->view->shards[shard_].copies.lost_at == 0 && !choice_ &&
      has(stores, context_->store)) {
    context_->disputes[number] = {stores, context_->was_doubled};
  }
  histories_[number] = std::exchange(state_, {});
  stored_confirmed_ = {};
  context_->out.write.changes.push_back(
      {.kind = change_kind::set_aside, .shard = shard_, .history = number});
  context_->has_new_histories = true;
}

void local_copy::review() {
  if (choice_ && context_->is_open()) {
    const cluster::copy_row& row = context_->view->shards[shard_].copies;
    if (!row.in_sync.empty() && row.version > choice_->set_version) {
      choice_.reset();
    }
  }
}

void local_copy::follow_choice() {
  const auto chosen = choice() == nullptr ? histories_.end() : histories_.find(choice()->history);
  if (chosen != histories_.end()) {
    take_back(chosen);
  }
}

void local_copy::take_back(streams::side_histories::iterator chosen) {
  give_way(chosen->second);
  has_gaps_ = streams::is_damaged_copy(chosen->first);
  state_ = has_gaps_ ? streams::salvaged(std::move(chosen->second)) : std::move(chosen->second);
  stored_confirmed_ = state_.confirmed;
  context_->out.write.changes.push_back(
      {.kind = change_kind::take_back, .shard = shard_, .history = chosen->first});
  histories_.erase(chosen);
  context_->has_new_histories = true;
}

void local_copy::discard(std::uint64_t history) {
  histories_.erase(history);
  context_->out.write.changes.push_back(
      {.kind = change_kind::discard, .shard = shard_, .history = history});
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
  if ((state_.end != 0 || has_damaged_copy()) && row.owner != 0 &&
      row.owner != context_->view->self && !has(row.copies.in_sync, context_->store)) {
    context_->out.send({row.owner, {shard_, row.epoch, 0, copy_offer{}}});
  }
}

streams::record_ptr local_copy::begin_epoch(std::uint64_t epoch) {
  if (!is_complete(state_)) {  // the loss of the other records was accepted
    state_.confirmed = last_position(state_);
  }
  has_gaps_ = false;
  promise_ = epoch;
  is_in_step_ = false;
  is_verified_ = true;
  return std::make_shared<const streams::stream_record>(
      streams::stream_record{.kind = record_kind::epoch, .index = state_.end + 1, .number = epoch});
}

void local_copy::store(streams::record_list records, std::uint64_t end) {
  if (end == state_.end && has_stored_confirmation()) {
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
