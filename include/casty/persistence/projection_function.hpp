/// @file
/// `projection_function`: a function of a projection, which may be a coroutine.
#pragma once

#include <cstddef>
#include <functional>
#include <type_traits>
#include <utility>

#include "casty/core/task.hpp"

namespace casty {

template <class Signature>
class projection_function;

/// A `std::function` that also takes a coroutine, which returns `task<Result>`. The projection
/// awaits it.
template <class Result, class... Arguments>
class projection_function<Result(Arguments...)> : public std::function<Result(Arguments...)> {
  using plain = std::function<Result(Arguments...)>;

 public:
  projection_function() = default;
  projection_function(std::nullptr_t /*none*/) noexcept {}
  template <class Function>
    requires(!std::is_same_v<Function, projection_function> &&
             std::is_invocable_v<Function&, Arguments...>)
  projection_function(Function function) {
    if constexpr (detail::is_task<std::invoke_result_t<Function&, Arguments...>>) {
      coroutine_ = std::move(function);
    } else {
      plain::operator=(std::move(function));
    }
  }

  explicit operator bool() const noexcept { return plain::operator bool() || coroutine_; }
  /// Calls either kind of function. The object must outlive the task.
  [[nodiscard]] task<Result> run(Arguments... arguments) const {
    return coroutine_ ? coroutine_(arguments...) : run_plain(arguments...);
  }

 private:
  [[nodiscard]] task<Result> run_plain(Arguments... arguments) const {
    co_return plain::operator()(arguments...);
  }

  std::function<task<Result>(Arguments...)> coroutine_;
};

}  // namespace casty
