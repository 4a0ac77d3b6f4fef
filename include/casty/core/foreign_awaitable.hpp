/// @file
/// Lets a task await the awaitables of other libraries, and resume in its actor.
///
/// The library does not get the handle of the task. It gets the handle of a relay: a small
/// coroutine that notifies the actor when it is resumed or destroyed.
#pragma once

#include <coroutine>
#include <cstdint>
#include <exception>
#include <type_traits>

#include "casty/core/detail/ask_state.hpp"
#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/detail/own_awaitable.hpp"

namespace casty {

/// Specialize this as true for an awaiter whose destructor cancels its operation, so that the
/// library uses neither the handle nor the task's memory afterwards. An actor then stops without
/// waiting for the operation. The awaiter must be a temporary or a local variable of the task.
template <class Awaiter>
inline constexpr bool cancels_on_destruction = std::is_same_v<Awaiter, std::suspend_always>;

/// Warning for an `operator co_await` that argument-dependent lookup does not find.
template <class Awaitable>
struct operator_co_await_is_hidden {
  template <class...>
  [[deprecated(
      "casty::task: the operator co_await is not in the namespace of its operand, so the task may "
      "resume outside of its actor; write 'co_await operator co_await(operand)'")]]
  static constexpr void warning() {}
};

// diagnostic
/// Diagnostic for an awaitable that only the coroutines of its own library can await, such as
/// `boost::asio::awaitable`.
template <class Awaitable>
struct awaitable_needs_its_own_coroutine : detail::diagnostic {
  static_assert(detail::is_free_of<awaitable_needs_its_own_coroutine>,
                "casty::task: only the coroutines of its own library can await this type; start "
                "it there, and wait for its result with ctx.await");
};

namespace detail {

class foreign_wait;

// A relay starts suspended, and frees itself at its end.
struct relay {
  struct promise_type {
    [[nodiscard]] relay get_return_object() noexcept {
      return {std::coroutine_handle<promise_type>::from_promise(*this)};
    }
    // NOLINTBEGIN(readability-convert-member-functions-to-static)
    [[nodiscard]] std::suspend_always initial_suspend() const noexcept { return {}; }
    [[nodiscard]] std::suspend_never final_suspend() const noexcept { return {}; }
    void return_void() const noexcept {}
    void unhandled_exception() const noexcept { std::terminate(); }
    // NOLINTEND(readability-convert-member-functions-to-static)
  };

  std::coroutine_handle<promise_type> handle;
};
using relay_handle = std::coroutine_handle<relay::promise_type>;

// A foreign wait is an ask without a reply. This takes the place of the reply, for observers.
struct foreign_wait_start {
  std::int64_t time_ns;
};

// Calls `await_resume` of an awaiter, and destroys the result. A library may hand something over
// when it resumes a handle, such as a lock, so this replaces the call of a task that has ended.
struct result_disposal {
  void* awaiter = nullptr;
  void (*dispose)(void* awaiter) = nullptr;
};

// The part of a `foreign_awaiter` that does not depend on types.
class foreign_slot {
 public:
  foreign_slot() noexcept = default;
  foreign_slot(const foreign_slot&) = delete;
  foreign_slot& operator=(const foreign_slot&) = delete;
  ~foreign_slot();

  // Returns the handle for the library, or null if the task does not run in an actor.
  [[nodiscard]] relay_handle begin(std::coroutine_handle<> task, task_promise_base& promise,
                                   const reply_operations& operations, bool is_cancellable);
  // Follows the library's `await_suspend`. Returns false if the task continues at once.
  [[nodiscard]] bool suspend(bool is_handle_taken, result_disposal disposal = {}) noexcept;
  // Precedes the library's `await_resume`. Throws if the library has destroyed the handle.
  void resume() const;

 private:
  foreign_wait* wait_ = nullptr;
};

template <class Awaitable>
concept has_member_co_await =
    requires(Awaitable&& operand) { static_cast<Awaitable&&>(operand).operator co_await(); };
template <class Awaitable>
concept has_free_co_await =
    requires(Awaitable&& operand) { operator co_await(static_cast<Awaitable&&>(operand)); };
template <class Awaitable>
concept has_awaiter = has_member_co_await<Awaitable> || has_free_co_await<Awaitable> ||
                      requires(Awaitable& operand) { operand.await_ready(); };

template <class Awaitable>
decltype(auto) awaiter_of(std::remove_reference_t<Awaitable>& operand) {
  if constexpr (has_member_co_await<Awaitable>) {
    return static_cast<Awaitable&&>(operand).operator co_await();
  } else if constexpr (has_free_co_await<Awaitable>) {
    return operator co_await(static_cast<Awaitable&&>(operand));
  } else {
    return operand;
  }
}

// Neither the operand nor its awaiter is moved. The operand outlives the `co_await` expression.
template <class Awaitable>
class foreign_awaiter {
  using operand_type = std::remove_reference_t<Awaitable>;
  using awaiter_type = decltype(detail::awaiter_of<Awaitable>(std::declval<operand_type&>()));

 public:
  explicit foreign_awaiter(operand_type& operand)
      : awaiter_(detail::awaiter_of<Awaitable>(operand)) {}

  [[nodiscard]] bool await_ready() { return static_cast<bool>(awaiter_.await_ready()); }

  template <class Value>
  [[nodiscard]] bool await_suspend(task_handle<Value> task) {
    // An awaiter that only takes the handle of a task was written for casty, and gets that handle.
    if constexpr (requires(relay_handle handle) { awaiter_.await_suspend(relay_handle(handle)); }) {
      const relay_handle handle =
          slot_.begin(task, task.promise(),
                      reply_operations_of<foreign_wait_start, std::remove_cv_t<operand_type>>,
                      cancels_on_destruction<std::remove_cvref_t<awaiter_type>>);
      if (handle) {
        try {
          return slot_.suspend(offer(handle), {this, &dispose});
        } catch (...) {
          (void)slot_.suspend(false);
          throw;
        }
      }
    }
    if constexpr (requires { awaiter_.await_suspend(task_handle<Value>(task)); }) {
      return offer(task);
    } else {
      awaitable_needs_its_own_coroutine<std::remove_cv_t<operand_type>>::see();
    }
  }

  decltype(auto) await_resume() {
    slot_.resume();
    return awaiter_.await_resume();
  }

 private:
  static void dispose(void* self) {
    (void)static_cast<foreign_awaiter*>(self)->awaiter_.await_resume();
  }

  // Returns true if the library has taken the handle.
  template <class Handle>
  [[nodiscard]] bool offer(Handle handle) {
    using returned = decltype(awaiter_.await_suspend(Handle(handle)));
    if constexpr (std::is_void_v<returned>) {
      awaiter_.await_suspend(Handle(handle));
      return true;
    } else if constexpr (std::is_same_v<returned, bool>) {
      return awaiter_.await_suspend(Handle(handle));
    } else {
      const std::coroutine_handle<> next = awaiter_.await_suspend(Handle(handle));
      if (next.address() == handle.address()) {
        return false;
      }
      next.resume();
      return true;
    }
  }

  awaiter_type awaiter_;
  foreign_slot slot_;  // last, because its destructor may use the awaiter
};

}  // namespace detail

}  // namespace casty
