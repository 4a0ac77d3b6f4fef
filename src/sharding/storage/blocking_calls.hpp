/// @file
/// Lets `host` wait for a shared journal, so that a node with a wrong program fails at its start.
#pragma once

#include <optional>
#include <utility>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::sharding {

/// After this time, the node starts without the check.
inline constexpr duration start_check_timeout = duration::seconds(5);

/// A simulation would run its other nodes within the wait.
[[nodiscard]] inline bool may_block_start(const detail::system_services& system) noexcept {
  return system.owned_platform != nullptr && !detail::worker::is_worker_thread();
}

/// Calls `begin` with the `reply_to`. Returns nothing if the journal fails, or is too slow.
template <class Reply, class Begin>
[[nodiscard]] std::optional<Reply> blocking_call(detail::system_services& system, Begin begin) {
  detail::ask_state* const ask = detail::open_ask_for<Reply>(&system);
  auto waiting = detail::ask_access::make<future<Reply>>(ask);
  begin(detail::reply_access::make<Reply>(ask));
  result<Reply> reply = std::move(waiting).within(start_check_timeout).wait();
  return reply && !detail::status_in(*reply).failed() ? std::optional(*std::move(reply))
                                                      : std::nullopt;
}

}  // namespace casty::sharding
