/// @file
/// Admission control: decides whether the owner of an entity accepts an ask. No I/O and no state.
#pragma once

#include <optional>
#include <string_view>

#include "casty/core/duration.hpp"
#include "runtime/services/overload_cause.hpp"

namespace casty::sharding {

using detail::overload_cause;

/// The delays that a new ask would meet. A delay that does not apply is 0.
struct owner_delays {
  duration block = {};       ///< for which one handler has occupied the entity's worker
  duration mailbox = {};     ///< see `ask_queue::expected_wait`
  duration other_work = {};  ///< see `worker_backlog::work_before`
  duration place = {};       ///< for which the oldest start has waited under `running_max`
  bool needs_start = false;
};

/// The queue in which the ask is expected to wait for longer than `wait_max`, if there is one.
///
/// @param wait_max  0: all asks are admitted.
[[nodiscard]] std::optional<overload_cause> refusal_at_owner(const owner_delays& delays,
                                                             duration wait_max) noexcept;

struct refusal_text {
  std::string_view reason;  ///< for the caller
  std::string_view effect;  ///< for the operator; completes a sentence about the entity
};
[[nodiscard]] refusal_text text_of_refusal(overload_cause cause) noexcept;

}  // namespace casty::sharding
