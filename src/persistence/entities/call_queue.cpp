#include "persistence/entities/call_queue.hpp"

#include <numeric>

namespace casty::detail {

namespace {

struct lane_rule {
  std::int64_t slot_cost;  // a lane with twice the cost gets half as many slots
  std::int64_t patience;   // at equal cost, it lets about this many other calls go first
};
constexpr std::array<lane_rule, call_lanes> lane_rules{{{1, 0}, {1, 1}, {2, 3}, {4, 7}}};
constexpr auto first_retry_lane = static_cast<std::size_t>(call_lane::urgent_retry);
constexpr std::uint32_t slots_per_reserved_slot = 8;  // retries leave it to first attempts

}  // namespace

void call_queue::add(const position& place, std::string key) {
  lanes_.at(static_cast<std::size_t>(place.lane)).calls.emplace(place.rank, std::move(key));
}

void call_queue::remove(const position& place) {
  lanes_.at(static_cast<std::size_t>(place.lane)).calls.erase(place.rank);
}

std::optional<std::string> call_queue::take(const lane_counts& occupied) {
  if (std::reduce(occupied.begin(), occupied.end()) >= slots_) {
    return std::nullopt;
  }
  const std::uint32_t retries = std::reduce(occupied.begin() + first_retry_lane, occupied.end());
  const bool may_retry = retries < slots_ - (slots_ / slots_per_reserved_slot);
  lane_state* chosen = nullptr;
  std::pair<std::int64_t, std::int64_t> least;
  for (std::size_t at = 0; at < (may_retry ? call_lanes : first_retry_lane); ++at) {
    lane_state& lane = lanes_.at(at);
    if (lane.calls.empty()) {
      continue;
    }
    const std::pair cost(occupied.at(at) * lane_rules.at(at).slot_cost,
                         lane_rules.at(at).patience - lane.passed_over++);
    if (chosen == nullptr || cost < least) {
      chosen = &lane;
      least = cost;
    }
  }
  if (chosen == nullptr) {
    return std::nullopt;
  }
  chosen->passed_over = 0;
  return std::move(chosen->calls.extract(chosen->calls.begin()).mapped());
}

}  // namespace casty::detail
