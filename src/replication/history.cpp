#include "replication/history.hpp"

#include <algorithm>
#include <cstddef>

namespace casty::replication {

namespace {

std::uint64_t end_of_epoch(const copy_state& copy, std::size_t at) noexcept {
  return at + 1 < copy.epochs.size() ? copy.epochs[at + 1].index - 1 : copy.end;
}

}  // namespace

stream_position last_position(const copy_state& copy) noexcept {
  return {copy.epochs.empty() ? 0 : copy.epochs.back().epoch, copy.end};
}

bool is_complete(const copy_state& copy) noexcept { return copy.end >= copy.confirmed.index; }

bool contains(const copy_state& copy, stream_position position) noexcept {
  const auto found = std::ranges::find(copy.epochs, position.epoch, &stream_position::epoch);
  if (found == copy.epochs.end()) {
    return position.index == 0;
  }
  const auto at = static_cast<std::size_t>(found - copy.epochs.begin());
  return found->index <= position.index && position.index <= end_of_epoch(copy, at);
}

std::uint64_t common_index(const copy_state& left, const copy_state& right) noexcept {
  const auto common = static_cast<std::size_t>(
      std::ranges::mismatch(left.epochs, right.epochs).in1 - left.epochs.begin());
  return common == 0 ? 0
                     : std::min(end_of_epoch(left, common - 1), end_of_epoch(right, common - 1));
}

bool has_confirmed_beyond(const copy_state& copy, const copy_state& other) noexcept {
  const std::uint64_t common = common_index(copy, other);
  const std::uint64_t held = std::min(copy.end, copy.confirmed.index);
  const auto beginnings = std::ranges::count_if(copy.epochs, [&](const stream_position& each) {
    return common < each.index && each.index <= held;
  });
  return held > common + static_cast<std::uint64_t>(beginnings);
}

bool is_blank(const copy_state& copy) noexcept { return copy.end == copy.epochs.size(); }

// A copy learns of confirmations late, and an unrelated stream proves nothing about them.
bool is_other_history(const copy_state& copy, const copy_state& other) noexcept {
  return common_index(copy, other) == 0 ? !is_blank(copy) : has_confirmed_beyond(copy, other);
}

std::uint64_t parting_epoch(const copy_state& copy, const copy_state& other) noexcept {
  const auto next = std::ranges::upper_bound(copy.epochs, common_index(copy, other) + 1, {},
                                             &stream_position::index);
  return next == copy.epochs.begin() ? 1 : (next - 1)->epoch;
}

bool is_possible(const copy_state& copy) noexcept {
  stream_position previous;
  for (const stream_position& each : copy.epochs) {
    if (each.epoch <= previous.epoch || each.index <= previous.index) {
      return false;
    }
    previous = each;
  }
  return copy.epochs.empty() ? copy.end == 0 : previous.index <= copy.end;
}

}  // namespace casty::replication
