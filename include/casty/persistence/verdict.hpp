/// @file
/// `verdict`: the reply to a request that an entity may reject.
///
/// Includes cereal.
#pragma once

#include <concepts>
#include <type_traits>
#include <utility>
#include <variant>

#include "casty/core/done.hpp"  // IWYU pragma: export
#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"

namespace casty {

/// Converts to a `verdict`: `return casty::rejected(Refusal::not_open);`
template <class Reason>
struct [[nodiscard]] rejected {
  // For a discarded temporary, g++ looks only at the attribute of the constructor.
  [[nodiscard]] explicit rejected(Reason given) : reason(std::move(given)) {}

  Reason reason;
};

namespace detail {

/// @throws  `casty::error` with bad_argument.
[[noreturn]] void throw_other_verdict(bool is_rejected);

}  // namespace detail

/// A reply, or the reason for a rejection. If a handler of `behaviors::entity` returns a rejection,
/// its command has no effect. It has the schema and the bytes of `std::variant<Value, Reason>`.
///
/// It does not convert to `bool`, because that would look like the test of a `result`.
template <class Value, class Reason>
class [[nodiscard]] verdict {
 public:
  verdict() = default;
  verdict(Value value) : held_(std::in_place_index<0>, std::move(value)) {}
  template <std::convertible_to<Reason> Given>
  verdict(rejected<Given> given) : held_(std::in_place_index<1>, std::move(given.reason)) {}

  [[nodiscard]] bool is_rejected() const noexcept { return held_.index() == 1; }
  /// Returns a copy, so that `ask(…).get().value()` is safe. Call it alone to insist on success.
  ///
  /// @throws  `casty::error` with bad_argument for a rejection.
  Value value() const {  // NOLINT(modernize-use-nodiscard)
    if (is_rejected()) {
      detail::throw_other_verdict(true);
    }
    return std::get<0>(held_);
  }
  /// @throws  `casty::error` with bad_argument unless it is a rejection.
  [[nodiscard]] Reason reason() const {
    if (!is_rejected()) {
      detail::throw_other_verdict(false);
    }
    return std::get<1>(held_);
  }

  template <class Archive>
  void serialize(Archive& archive) {
    archive(held_);
  }
  friend bool operator==(const verdict& left, const verdict& right)
    requires std::equality_comparable<Value> && std::equality_comparable<Reason>
  {
    return left.held_ == right.held_;
  }

 private:
  friend wire::detail::maker<verdict>;

  explicit verdict(std::in_place_t /*tag*/, std::variant<Value, Reason>&& held)
      : held_(std::move(held)) {}

  std::variant<Value, Reason> held_;
};

namespace detail {

template <class Type>
inline constexpr bool is_verdict = false;
template <class Value, class Reason>
inline constexpr bool is_verdict<verdict<Value, Reason>> = true;

}  // namespace detail

namespace wire::detail {

template <>
struct shape<done> : shape<std::monostate> {};
template <>
inline constexpr bool takes_no_byte<done> = true;
template <class Value, class Reason>
struct shape<verdict<Value, Reason>> : shape<std::variant<Value, Reason>> {};
template <class Value, class Reason>
struct maker<verdict<Value, Reason>> {
  static verdict<Value, Reason> make(input_archive& from) {
    return verdict<Value, Reason>(std::in_place, maker<std::variant<Value, Reason>>::make(from));
  }
};

}  // namespace wire::detail

}  // namespace casty
