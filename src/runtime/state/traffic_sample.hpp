/// @file
/// A short record of the turns and messages of one worker, from which placement.hpp decides.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "casty/runtime/platform.hpp"
#include "runtime/state/system_message.hpp"

namespace casty::detail {

/// The sends of a turn stand before its entry.
struct traffic_entry {
  enum class kind : std::uint8_t {
    turn,         // of `actor`; `value` is its time in nanoseconds
    local_send,   // to `actor`
    remote_send,  // to the worker with the number `value`
    wake_up,      // of the worker of the last send; `value` is the time that it took
    arrival,      // from another worker, for `actor`
  };

  kind type;
  actor_key actor = {};
  std::int64_t value = 0;
  std::uint64_t messages = 0;  // that a turn has handled
};

/// @thread  The worker's.
class traffic_sample {
 public:
  traffic_sample(const casty::clock& clock, std::size_t entries_max)
      : clock_(&clock), entries_max_(entries_max) {
    entries_.reserve((2 * entries_max) + 1);
  }

  [[nodiscard]] std::int64_t now() const noexcept { return clock_->now().count(); }
  [[nodiscard]] bool is_full() const noexcept {
    return entries_.size() - arrivals_ >= entries_max_;
  }
  [[nodiscard]] std::span<const traffic_entry> entries() const noexcept { return entries_; }

  /// Arrivals have their own limit, so that a long inbox leaves space for the turns.
  void add_arrival(const envelope* message) noexcept {
    if (arrivals_ < entries_max_ && is_traffic(message)) {
      ++arrivals_;
      entries_.push_back({traffic_entry::kind::arrival, {message->actor, message->generation}});
    }
  }
  void add_local_send(const envelope* message) noexcept {
    if (is_traffic(message)) {
      add_send({traffic_entry::kind::local_send, {message->actor, message->generation}});
    }
  }
  void add_send(const traffic_entry& send) noexcept {
    if (!is_full()) {
      entries_.push_back(send);
      full_at_ = is_full() ? now() : 0;
    }
  }
  /// Only for a turn that began before the sample was full. Its time counts as far as its sends do.
  /// @returns  The end of that time.
  std::int64_t add_turn(actor_key actor, std::int64_t began, std::uint64_t messages) noexcept {
    const std::int64_t ended = is_full() ? full_at_ : now();
    entries_.push_back({traffic_entry::kind::turn, actor, ended - began, messages});
    return ended;
  }

 private:
  [[nodiscard]] static bool is_traffic(const envelope* message) noexcept {
    return message->kind != envelope_kind::system ||
           message->tag == tag_of(system_message::identified_request);
  }

  const casty::clock* clock_;
  std::size_t entries_max_;
  std::size_t arrivals_ = 0;
  std::int64_t full_at_ = 0;
  std::vector<traffic_entry> entries_;
};

}  // namespace casty::detail
