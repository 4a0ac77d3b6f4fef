#include "ddata/client/batch_lanes.hpp"

#include <algorithm>
#include <optional>

namespace casty::ddata {

namespace {

constexpr std::size_t open_batches_max = 4;
constexpr std::size_t batch_operations_max = 1024;
constexpr std::size_t batch_bytes_max = std::size_t{1} << 20U;
// A shard has one write at a time, so a small batch gains nothing by following an open one at once.
// It waits for further operations instead.
constexpr std::size_t overlap_operations_min = 32;
constexpr std::size_t overlap_bytes_min = std::size_t{64} << 10U;

bool is_worth_overlap(const std::deque<operation>& unsent) noexcept {
  std::size_t bytes = 0;
  return unsent.size() >= overlap_operations_min || std::ranges::any_of(unsent, [&](auto& each) {
           return (bytes += each.bytes.size()) >= overlap_bytes_min;
         });
}

// The end of a claim must reach the shard, even if nobody waits for it any more.
bool outlives_future(const operation& late) noexcept {
  return late.code == op_code::end || late.code == op_code::ack ||
         late.code == op_code::unsubscribe;
}

}  // namespace

void batch_lanes::take_changed(std::vector<std::uint32_t>& shards) noexcept {
  shards.swap(changed_);
  for (const std::uint32_t each : shards) {
    lanes_[each].is_changed = false;
  }
}

bool batch_lanes::has_early() const noexcept {
  const auto is_early = [](const operation& each) { return !each.is_late; };
  return std::ranges::any_of(lanes_, [&](const batch_lane& lane) {
    return std::ranges::any_of(lane.unsent, is_early) ||
           std::ranges::any_of(lane.open, [&](const open_batch& batch) {
             return std::ranges::any_of(batch.operations, is_early);
           });
  });
}

open_batch* batch_lanes::begin_batch(std::uint32_t shard, const filter& is_needed) {
  batch_lane& lane = lanes_[shard];
  if (lane.unsent.empty() || lane.has_failed || lane.open.size() == open_batches_max ||
      (!lane.open.empty() && (lane.open.back().may_run_again || !is_worth_overlap(lane.unsent)))) {
    return nullptr;
  }
  open_batch batch{.id = ++last_id_, .number = lane.next_number};
  batch.operations.reserve(std::min(lane.unsent.size(), batch_operations_max));
  const structure* selected = nullptr;
  bool has_changes = false;
  for (bool has_ended = false;
       !lane.unsent.empty() && batch.operations.size() < batch_operations_max &&
       batch.bytes.size() < batch_bytes_max;
       lane.unsent.pop_front()) {
    operation& next = lane.unsent.front();
    if (next.claim != 0 && !is_needed(next)) {
      continue;
    }
    // Another `take` does not depend on the `ack` of an earlier one.
    if (has_ended && next.code != op_code::take) {
      break;
    }
    has_ended = has_ended || next.ends_batch;
    const structure& target = *next.target;
    if (selected == nullptr) {
      batch.bytes.reserve(
          std::min(target.selection.size() + (batch.operations.capacity() * next.bytes.size()),
                   batch_bytes_max));
    }
    if (selected == nullptr || (selected != &target && selected->selection != target.selection)) {
      batch.bytes += target.selection;
    }
    selected = &target;
    if (next.code == op_code::publish && has_changes && batch.operations.back().has_terms()) {
      batch.bytes.append(next.bytes, empty_terms.size());  // they only mark the batch
    } else {
      batch.bytes += next.bytes;
    }
    has_changes = has_changes || is_change(next.code);
    batch.may_run_again = batch.may_run_again || may_run_again(next.code);
    batch.operations.push_back(std::move(next));
  }
  if (batch.operations.empty()) {
    return nullptr;
  }
  lane.next_number += has_changes ? 1 : 0;
  return &lane.open.emplace_back(std::move(batch));
}

duration batch_lanes::expire(std::uint32_t shard, duration now, const filter& is_needed,
                             const std::function<std::string()>& reason) {
  duration next = duration::max();
  std::optional<std::string> text;
  const auto has_expired = [&](operation& each) {
    if (now < each.deadline) {
      next = std::min(next, each.deadline);
      return false;
    }
    if (!text) {
      text = reason();
    }
    each.deadline = duration::max();
    each.fail(errc::timeout, *text);
    return true;
  };
  batch_lane& lane = lanes_[shard];
  for (open_batch& batch : lane.open) {
    std::ranges::for_each(batch.operations, has_expired);
  }
  if (!lane.unsent.empty()) {
    for (operation& each : std::exchange(lane.unsent, {})) {
      if ((!has_expired(each) || outlives_future(each)) && (each.claim == 0 || is_needed(each))) {
        lane.unsent.push_back(std::move(each));
      }
    }
  }
  return next;
}

void batch_lanes::reset(errc failure, std::string_view reason) {
  changed_.clear();
  for (batch_lane& lane : std::exchange(lanes_, std::vector<batch_lane>(lanes_.size()))) {
    for (open_batch& batch : lane.open) {
      for (operation& each : batch.operations) {
        each.fail(failure, reason);
      }
    }
    for (operation& each : lane.unsent) {
      each.fail(failure, reason);
    }
  }
}

}  // namespace casty::ddata
