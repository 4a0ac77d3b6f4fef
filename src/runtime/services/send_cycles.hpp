/// @file
/// Finds actors that wait for room in each other's mailboxes, and so would wait for ever.
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "casty/core/detail/envelope.hpp"

namespace casty::detail {

struct ask_state;

/// A waiting handler takes no messages, so its mailbox stays full. An actor is therefore stuck if
/// all that it waits for, directly or not, are full and wait themselves. Only actors whose own
/// mailboxes have a capacity can be a part of that.
///
/// @thread  Any.
class send_cycles {
 public:
  struct wait {
    const ask_state* send = nullptr;           // null for a router
    std::vector<actor_handle> receivers = {};  // room in one of them is enough
    bool is_urgent = false;
  };

  void begin(const cell* waiter, wait begun);
  /// Has no effect if the actor has begun another wait since.
  void end(const cell* waiter, const ask_state* send) noexcept;
  /// For a mailbox without a permit counter. It counts as full while senders wait for it.
  void set_full(const cell* actor, bool is_urgent, bool is_full);
  /// If the actor is stuck, returns the nearest send whose failure helps.
  [[nodiscard]] std::optional<wait> find_send_to_fail(const cell* waiter);

 private:
  std::mutex mutex_;
  std::unordered_map<const cell*, wait> waits_;
  std::set<std::pair<const cell*, bool>> full_;  // see `set_full`
};

}  // namespace casty::detail
