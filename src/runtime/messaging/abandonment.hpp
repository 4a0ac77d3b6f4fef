/// @file
/// Notifies the source of a future at the moment at which the future expires or is destroyed.
#pragma once

#include <memory>

#include "casty/core/detail/ask_state.hpp"

namespace casty::detail {

class abandonment_listener {
 public:
  virtual ~abandonment_listener() = default;
  /// Runs at most once, on any thread, before the owner of the future continues.
  virtual void abandoned() noexcept = 0;
};

/// Comes before the future is shared. It must end by `complete_future`, without a `reply_to`,
/// because the listener takes the place of the link to the next envelope.
void listen_for_abandonment(ask_state* block,
                            std::unique_ptr<abandonment_listener> listener) noexcept;
/// Ends a piped future that has a listener, because its actor has stopped or restarted.
void abandon_piped_future(ask_state* block) noexcept;

}  // namespace casty::detail
