/// @file
/// `pending_step`: the result of a call of a sink or reader that may have to wait.
#pragma once

#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>

#include "casty/runtime/ask.hpp"
#include "casty/sources/source.hpp"

namespace casty {

namespace detail {

class source_side;

enum class source_goal : std::uint8_t { capacity, drained, element };

struct source_step {
  std::shared_ptr<source_side> side;  // null: there is nothing to wait for
  source_goal goal = source_goal::capacity;
  duration timeout = duration::max();

  // Returns a future that ends at the goal, or null if the goal is reached.
  [[nodiscard]] ask_state* begin_wait() const;
  // Takes the future that a handler has awaited. Throws unless the goal is reached.
  void end_wait(ask_state* wait) const;
  void block() const;
};

struct element_place {
  ask_state* batch = nullptr;  // null: the end of the stream
  std::size_t at = 0;
};
[[nodiscard]] element_place take_element(source_side* reader);

// Owns one side of a stream, and ends it in the destructor.
class side_handle {
 public:
  explicit side_handle(std::shared_ptr<source_side> side) noexcept : side_(std::move(side)) {}
  side_handle(const side_handle&) = delete;
  side_handle& operator=(const side_handle&) = delete;
  side_handle(side_handle&&) noexcept = default;
  side_handle& operator=(side_handle&& other) noexcept;
  ~side_handle();

  // Throws already_taken after a move.
  [[nodiscard]] const std::shared_ptr<source_side>& checked() const;

 private:
  std::shared_ptr<source_side> side_;
};

}  // namespace detail

/// The result of `sink::write`, `sink::drained` or `source_reader::next`. A coroutine handler
/// awaits it, and a thread calls `get`. Both throw `casty::error` if the stream breaks.
template <class Result>
class [[nodiscard]] pending_step {
 public:
  class awaiter {
   public:
    explicit awaiter(const pending_step& awaited) noexcept : awaited_(&awaited) {}
    [[nodiscard]] bool await_ready() {
      wait_ = detail::ask_handle(awaited_->step_.begin_wait());
      return wait_.get() == nullptr;
    }
    [[nodiscard]] bool await_suspend(std::coroutine_handle<> waiting) {
      return detail::await_future(wait_.get(), waiting, nullptr, guest_,
                                  detail::resumer::timekeeper);
    }
    template <class Value>
    [[nodiscard]] bool await_suspend(detail::task_handle<Value> waiting) {
      return detail::await_future(wait_.get(), waiting, &waiting.promise(), guest_,
                                  detail::resumer::timekeeper);
    }
    Result await_resume() {
      if (wait_.get() != nullptr) {
        awaited_->step_.end_wait(wait_.get());
      }
      return awaited_->take();
    }

   private:
    const pending_step* awaited_;
    detail::ask_handle wait_{nullptr};
    detail::guest_slot guest_;
  };

  // For sinks and readers.
  explicit pending_step(detail::source_step step) noexcept : step_(std::move(step)) {}

  /// Limits the wait, which otherwise lasts while the other side lives. It then fails with
  /// `errc::timeout`. That breaks the stream after `write`; the other calls can be repeated.
  pending_step within(duration timeout) && {
    step_.timeout = timeout;
    return std::move(*this);
  }

  /// Blocks the thread.
  /// @throws  Also `casty::error` with would_block on a thread that runs actors.
  Result get() {
    step_.block();
    return take();
  }

  [[nodiscard]] awaiter operator co_await() const noexcept { return awaiter(*this); }

 private:
  [[nodiscard]] Result take() const {
    if constexpr (!std::is_void_v<Result>) {
      using batch = detail::source_batch<typename Result::value_type>;
      const detail::element_place place = detail::take_element(step_.side.get());
      if (place.batch == nullptr) {
        return Result();
      }
      return Result(std::in_place,
                    std::move(detail::stored_reply<batch>(place.batch).elements[place.at]));
    }
  }

  detail::source_step step_;
};

template <class Result>
inline constexpr bool detail::is_own_awaitable<pending_step<Result>> = true;

}  // namespace casty
