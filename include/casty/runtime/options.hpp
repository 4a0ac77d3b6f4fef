/// @file
/// Options for creating an actor system, and for spawning an actor.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/config/shared_configuration.hpp"
#include "casty/core/dispatcher.hpp"
#include "casty/core/duration.hpp"
#include "casty/core/mailbox.hpp"
#include "casty/runtime/log.hpp"

namespace casty {

/// Options of an actor system. The configuration provides missing options, and the defaults below
/// apply if it does not.
struct system_options {
  /// Names the system in logs. Letters, digits, `-`, `_`, `.`. Default: "casty".
  std::string_view name = {};
  /// Number of threads that run actors. 0 selects one per usable processor.
  unsigned workers = 0;
  /// Minimum level of log entries. Default: `log_level::info`.
  log_level log = log_level::as_configured;
  /// Receives log entries instead of stderr.
  log_hook log_to = {};
  /// Time for which the destructor waits for the actors to finish their work and to stop. Negative:
  /// 10 s.
  duration shutdown_deadline = duration::seconds(-1);
  /// Configuration of the system and of all its actors, including children:
  /// `.config = casty::load_config()`.
  shared_configuration config = {};
  /// Time for which the termination waits for the holds of `before_termination`. Negative: 5 s.
  duration drain_timeout = duration::seconds(-1);
};

class local_worker;

/// Identifies a `local_worker`, or none. Unlike a pointer, it may outlive the worker, as the
/// options of a pool do.
class local_worker_id {
 public:
  constexpr local_worker_id() noexcept = default;
  local_worker_id(const local_worker* worker) noexcept;

  /// Unique in the process; 0 for none.
  [[nodiscard]] constexpr std::uint64_t number() const noexcept { return number_; }

 private:
  std::uint64_t number_ = 0;
};

/// Options of an actor. The configuration provides missing options.
struct spawn_options {
  casty::mailbox mailbox = {.capacity = mailbox::as_configured};
  casty::dispatcher dispatcher = dispatcher::as_configured;
  /// The `local_worker` that runs the actor: `.on = &gui`. The spawn throws bad_argument if that
  /// worker has stopped or belongs to another system, or if `dispatcher` is set, too.
  local_worker_id on = {};
};

}  // namespace casty
