/// @file
/// Lifecycle hooks: functions that run when an actor starts, stops or restarts.
#pragma once

#include <exception>
#include <type_traits>
#include <utility>

#include "casty/core/detail/context_place.hpp"
#include "casty/core/detail/interceptor.hpp"

namespace casty {

template <class Protocol>
class actor_context;

namespace detail {

template <class Function, class Protocol>
inline constexpr bool plain_hook = std::is_invocable_v<const Function&, actor_context<Protocol>&> ||
                                   std::is_invocable_v<const Function&>;

template <class Function, class Protocol>
inline constexpr bool is_hook =
    plain_hook<Function, Protocol> ||
    std::is_invocable_v<const Function&, actor_context<Protocol>&, const std::exception_ptr&>;

}  // namespace detail

/// A function that runs at one point in the life of an actor, on the actor's thread:
///
///     ([ctx&]) -> anything
///     ([ctx&, std::exception_ptr]) -> anything, for `pre_restart`
///
/// An exception from a hook is a failure of the actor, and its strategy decides what happens. An
/// exception from `post_stop` is only logged.
template <class Protocol>
class lifecycle_hook {
 public:
  lifecycle_hook() noexcept = default;
  template <class Function>
    requires(detail::is_hook<Function, Protocol>)
  lifecycle_hook(Function function)
      : call_([function = std::move(function)](detail::cell* self,
                                               const std::exception_ptr& failure) {
          auto& ctx = detail::context_in_extension<Protocol>(self);
          if constexpr (detail::plain_hook<Function, Protocol>) {
            if constexpr (std::is_invocable_v<const Function&>) {
              function();
            } else {
              function(ctx);
            }
          } else {
            function(ctx, failure);
          }
        }) {}
  // diagnostic
  template <class HookMustTakeNothingOrTheContext>
    requires(!detail::is_hook<HookMustTakeNothingOrTheContext, Protocol>)
  lifecycle_hook(HookMustTakeNothingOrTheContext) = delete;

 private:
  template <class>
  friend struct lifecycle_hooks;

  detail::shared_function<void(detail::cell*, const std::exception_ptr&)> call_;
};

/// The hooks of `behaviors::with_lifecycle`. All of them are optional. Hooks nest: the outer ones
/// run first at the start, and last at the stop.
template <class Protocol>
struct lifecycle_hooks {
  /// Runs before the inner behavior is created, once in the life of an actor. If the hook itself
  /// has failed, it runs again in the restart.
  lifecycle_hook<Protocol> pre_start = {};
  /// Runs after the last message, when all children have stopped, and before watchers are notified.
  lifecycle_hook<Protocol> post_stop = {};
  /// Runs before the failed behavior is destroyed, when all children have stopped. The failure is
  /// null after `behaviors::restart`.
  lifecycle_hook<Protocol> pre_restart = {};
  /// Runs after the new behavior has been created, before its first message.
  lifecycle_hook<Protocol> post_restart = {};

  // For the runtime.
  void run(detail::cell* self, detail::hook_moment moment,
           const std::exception_ptr& failure) const {
    using enum detail::hook_moment;
    const lifecycle_hook<Protocol>& chosen = moment == pre_start     ? this->pre_start
                                             : moment == post_stop   ? this->post_stop
                                             : moment == pre_restart ? this->pre_restart
                                                                     : this->post_restart;
    if (chosen.call_) {
      chosen.call_(self, failure);
    }
  }
};

namespace detail {

template <class Protocol>
struct hooked {
  behavior_base inner;
  lifecycle_hooks<Protocol> hooks;

  // The interceptor stack owns the inner behavior afterwards. At a restart, a surrounding strategy
  // provides a new copy.
  static void enter(cell*, void* slot, behavior_base& inner) {
    inner = std::move(closure_storage<hooked>::stored_in(slot).inner);
  }
  static void hook(cell* self, const void* slot, hook_moment moment,
                   const std::exception_ptr& failure) {
    closure_storage<hooked>::stored_in(const_cast<void*>(slot)).hooks.run(self, moment, failure);
  }
  static const behavior_base* within(const void* slot) noexcept {
    return &closure_storage<hooked>::stored_in(const_cast<void*>(slot)).inner;
  }
  static constexpr interceptor_operations layer{&enter, nullptr, &hook, &within, false};
  static constexpr behavior_operations operations = closure_storage<hooked>::operations(&layer);
};

}  // namespace detail

}  // namespace casty
