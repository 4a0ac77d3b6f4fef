/// @file
/// Interceptors: behaviors that wrap another behavior, such as a setup, lifecycle hooks or a
/// supervision strategy.
#pragma once

#include <cstdint>
#include <exception>

#include "casty/core/behavior.hpp"
#include "casty/core/supervision.hpp"

namespace casty::detail {

enum class hook_moment : std::uint8_t { pre_start, post_stop, pre_restart, post_restart };

// A supervision strategy of either kind.
struct supervision : one_for_one_strategy {
  bool all_for_one = false;
  // Set by the configuration. A strategy in the code takes precedence.
  bool as_configured = false;
  // The outermost strategy of an entity. It does not extend the limits of the other strategies.
  bool is_entity_default = false;
};

// Operations of an interceptor, a behavior that handles no messages itself but wraps another one.
// The runtime keeps the interceptors of an actor on a stack, and enters them again when the actor
// restarts.
struct interceptor_operations {
  // Creates the inner behavior. Called by the actor's thread at each start.
  void (*enter)(cell* self, void* slot, behavior_base& inner);
  // Null except for `supervise`.
  const supervision* (*strategy)(const void* slot) noexcept;
  // Null except for `with_lifecycle`.
  void (*hook)(cell* self, const void* slot, hook_moment moment, const std::exception_ptr& failure);
  // Returns the inner behavior. Null if only `enter` creates it.
  const behavior_base* (*inner)(const void* slot) noexcept;
  // True if `enter` may be called more than once.
  bool repeatable;
  // True for `behaviors::state`.
  bool is_state = false;
};

[[nodiscard]] inline const interceptor_operations* interceptor_of(
    const behavior_base& behavior) noexcept {
  return behavior.operations() == nullptr ? nullptr : behavior.operations()->layer;
}

// False if copying the behavior would throw `errc::not_copyable`.
[[nodiscard]] bool is_copyable(const behavior_base& behavior) noexcept;

// A behavior with its supervision strategy.
struct supervised {
  behavior_base inner;
  supervision strategy;

  static const behavior_operations operations;
};

// Adds a strategy to a behavior. Throws `errc::not_copyable` if the behavior cannot be copied,
// because a restart needs a copy.
[[nodiscard]] supervised supervise(behavior_base&& inner, supervision&& strategy);

}  // namespace casty::detail
