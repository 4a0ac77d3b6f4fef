/// @file
/// The common parts of casty's own awaitables.
///
/// Each of their awaiters has two overloads of `await_suspend`. The fast one takes the handle of a
/// task. The other one takes the handle of a guest: a coroutine that is not a task.
#pragma once

#include <coroutine>

namespace casty::detail {

class guest_wait;
struct task_promise_base;
template <class Value>
struct task_promise;

template <class Value>
using task_handle = std::coroutine_handle<task_promise<Value>>;

// True for the awaitables that resume a task in its actor by themselves.
template <class Awaitable>
inline constexpr bool is_own_awaitable = false;

// A specialization names, as `type`, a cheaper awaiter that only tasks use. It is constructed from
// the awaitable, and has no `guest_slot`.
template <class Awaitable>
struct task_awaiter_of {};

void release_guest(guest_wait* wait) noexcept;

// A member of an awaiter. It cancels the resumption if the suspended guest is destroyed. Awaiters
// are copied only before they suspend, so a copy is empty.
struct guest_slot {
  guest_slot() noexcept = default;
  guest_slot(const guest_slot& /*other*/) noexcept {}
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment,cert-oop54-cpp)
  guest_slot& operator=(const guest_slot& /*other*/) noexcept { return *this; }
  ~guest_slot() {
    if (wait != nullptr) [[unlikely]] {
      release_guest(wait);
    }
  }

  guest_wait* wait = nullptr;
};

// Refers to an awaiter, because g++ 12 copies it if `await_transform` returns a reference.
template <class Awaiter>
class awaiter_ref {
 public:
  explicit awaiter_ref(Awaiter& awaiter) noexcept : awaiter_(&awaiter) {}

  [[nodiscard]] bool await_ready() const { return awaiter_->await_ready(); }
  template <class Value>
  [[nodiscard]] auto await_suspend(task_handle<Value> waiting) const {
    return awaiter_->await_suspend(waiting);
  }
  decltype(auto) await_resume() { return awaiter_->await_resume(); }

 private:
  Awaiter* awaiter_;
};

}  // namespace casty::detail
