/// @file
/// `task`: a coroutine of an actor, which can wait without blocking a thread.
#pragma once

#include <coroutine>
#include <exception>
#include <new>
#include <type_traits>
#include <utility>

#include "casty/core/await_separately.hpp"
#include "casty/core/detail/envelope.hpp"
#include "casty/core/detail/warning.hpp"
#include "casty/core/foreign_awaitable.hpp"

namespace casty {

template <class Value>
class task;

namespace detail {

// Makes the currently running actor resume `handle` before it takes another message. Symmetric
// transfer is not used because it overflows the stack in unoptimized builds.
void resume_soon(std::coroutine_handle<> handle) noexcept;
// Cancels `resume_soon`. Must be called before a suspended frame is destroyed.
void forget_resume(std::coroutine_handle<> handle) noexcept;
// Destroys the frame of an unfinished task, as soon as no other library can use it.
void destroy_suspended(std::coroutine_handle<> frame, task_promise_base& promise) noexcept;
// Resumes a guest at the end of a task. False unless both run in an actor.
[[nodiscard]] bool await_task(task_promise_base& awaited, std::coroutine_handle<> guest,
                              guest_slot& slot);
[[noreturn]] void throw_task_outside_of_actor();

// Allocates a coroutine frame from the pool of blocks. The size is stored before the frame, because
// the pool needs it to free the block.
[[nodiscard]] inline void* allocate_frame(std::size_t bytes) {
  const auto whole = static_cast<std::uint32_t>(bytes + block_unit);
  auto* block = static_cast<unsigned char*>(allocate_block(whole));
  ::new (static_cast<void*>(block)) std::uint32_t(whole);
  return block + block_unit;
}

inline void free_frame(void* frame) noexcept {
  auto* block = static_cast<unsigned char*>(frame) - block_unit;
  free_block(block, *std::launder(reinterpret_cast<std::uint32_t*>(block)));
}

// A coroutine has ended without `co_return`, which g++ does not report.
[[noreturn]] void throw_without_result();

// If a coroutine awaits in a condition and has no local variable, g++ 12.2 puts the value of the
// condition at the beginning of the frame. The handle then points behind it, and resuming or
// destroying the coroutine would crash. A correct handle has the alignment of `allocate_frame`.
[[noreturn]] void throw_misplaced_frame();
template <class Promise>
[[nodiscard]] std::coroutine_handle<Promise> checked_frame_of(Promise& promise) {
  const auto frame = std::coroutine_handle<Promise>::from_promise(promise);
  if (is_gcc_before_13 && reinterpret_cast<std::size_t>(frame.address()) % block_unit != 0) {
    throw_misplaced_frame();
  }
  return frame;
}

struct task_access;

// The awaiter of a task in another task.
template <class Value>
class nested_awaiter {
 public:
  explicit nested_awaiter(const task<Value>& awaited) noexcept : frame_(awaited.frame_) {}

  [[nodiscard]] bool await_ready() const noexcept { return frame_.done(); }
  template <class Other>
  void await_suspend(task_handle<Other> waiting) const {
    task_promise<Value>& promise = frame_.promise();
    if (promise.is_outside_of_actor) [[unlikely]] {
      throw_task_outside_of_actor();
    }
    promise.continuation = waiting;
    promise.awaiting = &waiting.promise();
  }
  Value await_resume() const { return frame_.promise().take(); }

 private:
  task_handle<Value> frame_;
};

template <class Value>
struct task_awaiter_of<task<Value>> : std::type_identity<nested_awaiter<Value>> {};

struct task_promise_base {
  struct final_awaiter {
    final_awaiter() noexcept {}
    [[nodiscard]] bool await_ready() const noexcept { return false; }
    template <class Promise>
    void await_suspend(std::coroutine_handle<Promise> done) const noexcept {
      if (done.promise().continuation) {
        detail::resume_soon(done.promise().continuation);
      }
    }
    void await_resume() const noexcept {}
  };

  static void* operator new(std::size_t bytes) { return allocate_frame(bytes); }
  static void operator delete(void* frame) noexcept { free_frame(frame); }

  [[nodiscard]] std::suspend_never initial_suspend() const noexcept { return {}; }
  [[nodiscard]] final_awaiter final_suspend() const noexcept { return final_awaiter(); }
  void unhandled_exception() noexcept { failure = std::current_exception(); }

  template <class Awaitable>
  [[gnu::always_inline]] static decltype(auto) await_transform(Awaitable&& operand) {
    using bare = std::remove_cvref_t<Awaitable>;
    if constexpr (requires { typename task_awaiter_of<bare>::type; }) {
      return typename task_awaiter_of<bare>::type(operand);
    } else if constexpr (is_own_awaitable<bare>) {
      if constexpr (requires { operand.await_ready(); } && !is_awaited_separately<bare>) {
        return awaiter_ref(operand);
      } else {
        return static_cast<Awaitable&&>(operand);
      }
    } else if constexpr (has_awaiter<Awaitable>) {
      return foreign_awaiter<Awaitable>(operand);
    } else {
      detail::warn<operator_co_await_is_hidden<bare>>();
      return static_cast<Awaitable&&>(operand);
    }
  }

  std::coroutine_handle<> continuation;
  std::exception_ptr failure;
  task_promise_base* awaiting;       // set with `continuation`: its promise, or null for a guest
  bool is_outside_of_actor = false;  // set when the task suspends there
  bool holds = false;                // a value
};

template <class Value>
struct task_promise : task_promise_base {
  task_promise() noexcept {}
  task_promise(const task_promise&) = delete;
  task_promise& operator=(const task_promise&) = delete;
  ~task_promise() {
    if (holds) {
      value.~Value();
    }
  }

  [[nodiscard]] auto get_return_object();

  template <class Other>
    requires std::is_convertible_v<Other, Value>
  void return_value(Other&& other) {
    ::new (static_cast<void*>(&value)) Value(std::forward<Other>(other));
    holds = true;
  }
  [[nodiscard]] Value take() {
    if (failure) {
      std::rethrow_exception(failure);
    }
    if (!holds) [[unlikely]] {
      throw_without_result();
    }
    return std::move(value);
  }

  union {
    Value value;
  };
};

template <>
struct task_promise<void> : task_promise_base {
  [[nodiscard]] auto get_return_object();
  void return_void() const noexcept {}
  void take() const {
    if (failure) {
      std::rethrow_exception(failure);
    }
  }
};

}  // namespace detail

/// A coroutine that runs within an actor. It starts immediately. While it waits, the actor takes no
/// other message, but its thread runs other actors.
///
/// A handler returns `task<behavior<P>>`. A helper function may return a task of any type, which
/// the handler awaits. Destroying a suspended task destroys its local variables.
///
/// A task may await the awaitables of other libraries, and resumes in its actor. If it is destroyed
/// during such a wait, its local variables live until the library resumes or destroys the handle.
///
/// @tparam Value  The type of the result; `void` for none.
/// @cost          The frame is a pooled block: no allocation in the steady state.
/// @thread        Await it in the actor that created it. Outside of actors, awaiting an unfinished
///                task throws `casty::error` with bad_argument.
template <class Value>
class [[nodiscard]] task {
  friend struct detail::task_access;
  friend class detail::nested_awaiter<Value>;

 public:
  using promise_type = detail::task_promise<Value>;

  explicit task(std::coroutine_handle<promise_type> frame) noexcept : frame_(frame) {}
  task(task&& other) noexcept : frame_(std::exchange(other.frame_, nullptr)) {}
  task& operator=(task&& other) noexcept {
    std::swap(frame_, other.frame_);
    return *this;
  }
  ~task() {
    if (frame_) {
      if (frame_.done()) [[likely]] {
        frame_.destroy();
      } else {
        detail::destroy_suspended(frame_, frame_.promise());
      }
    }
  }

  /// True if the coroutine has finished, with a value or an exception.
  [[nodiscard]] bool done() const noexcept { return frame_.done(); }

  /// Returns the result. Call it only if `done()` is true.
  /// @throws  The exception that the coroutine has thrown.
  Value take() { return frame_.promise().take(); }

  class awaiter {
   public:
    explicit awaiter(std::coroutine_handle<promise_type> frame) noexcept : frame_(frame) {}
    [[nodiscard]] bool await_ready() const noexcept { return frame_.done(); }
    void await_suspend(std::coroutine_handle<> waiting) const noexcept {
      if (!detail::await_task(frame_.promise(), waiting, guest_)) {
        is_refused_ = true;
        waiting.resume();
      }
    }
    Value await_resume() const {
      if (is_refused_) {
        detail::throw_task_outside_of_actor();
      }
      return frame_.promise().take();
    }

   private:
    std::coroutine_handle<promise_type> frame_;
    mutable detail::guest_slot guest_;
    mutable bool is_refused_ = false;
  };

  [[nodiscard]] awaiter operator co_await() const& noexcept { return awaiter(frame_); }
  [[nodiscard]] awaiter operator co_await() && noexcept { return awaiter(frame_); }

 private:
  task() noexcept = default;

  std::coroutine_handle<promise_type> frame_;
};

namespace detail {

// For handlers of casty that rarely wait. Without a frame, a handler has ended and keeps its
// behavior.
struct task_access {
  template <class Value>
  [[nodiscard]] static task<Value> without_frame() noexcept {
    return {};
  }
  template <class Value>
  [[nodiscard]] static bool has_frame(const task<Value>& started) noexcept {
    return started.frame_ != nullptr;
  }
};

template <class Value>
auto task_promise<Value>::get_return_object() {
  return task<Value>(detail::checked_frame_of(*this));
}

inline auto task_promise<void>::get_return_object() {
  return task<void>(detail::checked_frame_of(*this));
}

template <class Type>
inline constexpr bool is_task = false;

template <class Value>
inline constexpr bool is_task<task<Value>> = true;

}  // namespace detail

}  // namespace casty
