/// @file
/// Hooks that run before an actor system terminates: see `actor_system::before_termination`.
#pragma once

#include <string_view>
#include <utility>

#include "casty/core/detail/shared_function.hpp"

namespace casty {

namespace detail {

class termination_hooks;
struct system_services;

// Calls its function at its end.
class end_action {
 public:
  end_action() noexcept = default;
  explicit end_action(shared_function<void()> action) noexcept : action_(std::move(action)) {}
  end_action(const end_action&) = delete;
  end_action& operator=(const end_action&) = delete;
  end_action(end_action&&) noexcept = default;
  end_action& operator=(end_action&& other) noexcept {
    const end_action former(std::exchange(action_, std::move(other.action_)));
    return *this;
  }
  ~end_action() {
    if (action_) {
      action_();
    }
  }

 private:
  shared_function<void()> action_;
};

}  // namespace detail

/// Delays the termination of a system until it is destroyed or released, but no longer than
/// `system_options::drain_timeout`. It may outlive the system.
///
/// @thread  Any.
class termination_hold {
 public:
  termination_hold() noexcept = default;
  void release() noexcept { release_ = {}; }

 private:
  friend detail::termination_hooks;

  explicit termination_hold(detail::end_action release) noexcept : release_(std::move(release)) {}

  detail::end_action release_;
};

/// The registration of a hook, which ends with this object. If another thread runs the hook, the
/// destructor waits until that call has returned. It may outlive the system.
///
/// @thread  Any.
class [[nodiscard]] termination_hook {
 public:
  termination_hook() noexcept = default;

 private:
  friend detail::termination_hooks;

  explicit termination_hook(detail::end_action remove) noexcept : remove_(std::move(remove)) {}

  detail::end_action remove_;
};

namespace detail {

using termination_call = shared_function<void(termination_hold)>;

// A hook is called once, so it may change its captures.
template <class Hook>
struct termination_call_of {
  mutable Hook hook;

  void operator()(termination_hold hold) const {
    if constexpr (requires { hook(); }) {
      hook();
    } else {
      hook(std::move(hold));
    }
  }
};

termination_hook add_termination_hook(system_services* system, std::string_view name,
                                      termination_call call);

}  // namespace detail

}  // namespace casty
