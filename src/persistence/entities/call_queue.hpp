/// @file
/// `call_queue`: decides which call gets the next free slot of a performer. No I/O.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "persistence/messages/message_format.hpp"

namespace casty::detail {

/// A call is urgent when its time limit is near.
enum class call_lane : std::uint8_t { urgent_first, first, urgent_retry, retry };
inline constexpr std::size_t call_lanes = 4;

/// The occupied slots of each lane.
using lane_counts = std::array<std::uint32_t, call_lanes>;

/// The lanes share the slots, and not the starts: an attempt to a dead host keeps its slot far
/// longer than a healthy one, so even a small share of the starts would take all slots.
class call_queue {
 public:
  struct position {
    call_lane lane = call_lane::first;
    std::pair<wall_ms, std::uint64_t> rank;  // the time limit if it is near, and a ticket
  };

  explicit call_queue(std::uint32_t slots) noexcept : slots_(slots) {}

  [[nodiscard]] std::size_t size(call_lane lane) const {
    return lanes_.at(static_cast<std::size_t>(lane)).calls.size();
  }
  void add(const position& place, std::string key);
  void remove(const position& place);
  /// Removes the next call, and returns its key. Empty if no call may take a slot now.
  [[nodiscard]] std::optional<std::string> take(const lane_counts& occupied);

 private:
  struct lane_state {
    std::map<std::pair<wall_ms, std::uint64_t>, std::string> calls;
    std::int64_t passed_over = 0;  // since it has last got a slot
  };

  std::uint32_t slots_;
  std::array<lane_state, call_lanes> lanes_;
};

}  // namespace casty::detail
