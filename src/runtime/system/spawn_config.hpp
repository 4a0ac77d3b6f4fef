/// @file
/// Applies the configuration file to a system and to its actors. Code has precedence over the file,
/// and the file has precedence over defaults.
#pragma once

#include <string>
#include <string_view>

#include "casty/core/behavior.hpp"
#include "casty/runtime/options.hpp"

namespace casty::detail {

struct system_services;

struct system_setup {
  std::string name;
  unsigned workers;
  log_level log;
  duration shutdown_deadline;
  duration drain_timeout;
};

[[nodiscard]] system_setup settings_of(const system_options& requested);

// Returns `requested`, with the missing options from the configuration of the system. Also
// supervises `first`, if the configuration says so and the code has no strategy.
[[nodiscard]] spawn_options configure(system_services& system, behavior_base& first,
                                      std::string_view name, const spawn_options& requested);

/// The mailbox of a router for which neither the code nor the configuration has one. A router waits
/// for full routees, so its own queue needs a bound, too. No limit if `first` is not a router.
[[nodiscard]] mailbox mailbox_of_router(const behavior_base& first) noexcept;

}  // namespace casty::detail
