/// @file
/// A warning for `co_await` expressions that g++ 12 compiles incorrectly.
///
/// g++ before 13 destroys aggregates and lambdas with captures twice if they are temporaries in the
/// expression of a `co_await` (https://gcc.gnu.org/bugzilla/show_bug.cgi?id=99576). To avoid the
/// bug, store the result of the call in a variable, and await the variable:
///
///     auto asked = ctx.ask<Add>(cart, Item{"tea", 2.5});
///     co_await asked;
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/detail/own_awaitable.hpp"
#include "casty/core/duration.hpp"

namespace casty::detail {

#if defined(__GNUC__) && !defined(__clang__) && __GNUC__ < 13
inline constexpr bool is_gcc_before_13 = true;
#else
inline constexpr bool is_gcc_before_13 = false;
#endif
inline constexpr bool destroys_temporaries_twice = is_gcc_before_13;

// Recognizes lambdas with captures: their types have no default constructor and no assignment.
template <class Type>
inline constexpr bool is_like_lambda =
    std::is_class_v<Type> && !std::is_default_constructible_v<Type> &&
    !std::is_copy_assignable_v<Type> && !std::is_move_assignable_v<Type>;

template <class Argument>
inline constexpr bool is_destroyed_twice =
    destroys_temporaries_twice && !std::is_reference_v<Argument> &&
    !std::is_trivially_destructible_v<Argument> &&
    (std::is_aggregate_v<Argument> || is_like_lambda<Argument>);

/// An awaitable made from arguments that g++ 12 would destroy twice. To await a variable of this
/// type is safe; to await a temporary gives a warning.
template <class Awaitable>
class [[nodiscard]] await_separately : public Awaitable {
 public:
  await_separately(Awaitable&& made) noexcept : Awaitable(std::move(made)) {}

  [[nodiscard]] await_separately within(duration timeout) && {
    return std::move(*this).Awaitable::within(timeout);
  }
  [[nodiscard]] auto outcome() && {
    auto awaiter = std::move(*this).Awaitable::outcome();
    return await_separately<decltype(awaiter)>(std::move(awaiter));
  }

  [[deprecated(
      "g++ 12 destroys an argument of this call twice; write 'auto asked = ...; "
      "co_await asked;'")]] auto
  operator co_await() && {
    return awaiter();
  }
  auto operator co_await() & { return awaiter(); }

 private:
  [[nodiscard]] auto awaiter() {
    if constexpr (requires(Awaitable& made) { made.operator co_await(); }) {
      return Awaitable::operator co_await();
    } else {
      return Awaitable(std::move(*this));
    }
  }
};

template <class Awaitable>
inline constexpr bool is_own_awaitable<await_separately<Awaitable>> = true;

template <class Type>
inline constexpr bool is_awaited_separately = false;
template <class Awaitable>
inline constexpr bool is_awaited_separately<await_separately<Awaitable>> = true;

/// `await_separately<Awaitable>` if g++ 12 would destroy a temporary in `Arguments` twice,
/// otherwise `Awaitable`.
template <class Awaitable, class... Arguments>
using awaitable_with = std::conditional_t<(is_destroyed_twice<Arguments> || ...),
                                          await_separately<Awaitable>, Awaitable>;

}  // namespace casty::detail
