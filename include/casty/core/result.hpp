/// @file
/// `result`: a value or an error code.
#pragma once

#include <new>
#include <type_traits>
#include <utility>

#include "casty/core/error.hpp"

namespace casty {

/// Holds a `Value` or an `errc`. The value may be move-only, and needs no default constructor.
///
/// @tparam Value  An object type.
template <class Value>
class [[nodiscard]] result {
 public:
  result(Value value) noexcept(std::is_nothrow_move_constructible_v<Value>)
      : value_(std::move(value)), has_value_(true) {}
  result(errc code) noexcept : error_{code}, has_value_(false) {}
  /// Keeps the text, too: `return casty::error(errc::bad_argument, "row 9 does not exist");`.
  /// A result allocates nothing, so the process keeps the last 256 of these texts, and cuts long
  /// ones. An older result still has its code.
  template <class Error>
    requires(std::is_same_v<Error, casty::error> && !std::is_convertible_v<Error, Value>)
  result(const Error& failure) noexcept : result(detail::failure_with_text(failure)) {}
  // For the runtime. The error text names the ask.
  result(const detail::ask_failure& failure) noexcept : error_(failure), has_value_(false) {}

  result(const result& other) : error_{}, has_value_(false) { construct(other); }
  result(result&& other) noexcept(std::is_nothrow_move_constructible_v<Value>)
      : error_{}, has_value_(false) {
    construct(std::move(other));
  }
  result& operator=(result other) noexcept(std::is_nothrow_move_constructible_v<Value>) {
    destroy();
    construct(std::move(other));
    return *this;
  }
  ~result() { destroy(); }

  [[nodiscard]] bool has_value() const noexcept { return has_value_; }
  explicit operator bool() const noexcept { return has_value_; }

  /// The error code; `errc{}` if there is a value.
  [[nodiscard]] errc error() const noexcept { return has_value_ ? errc{} : error_.code; }

  /// The exception that `value()` would throw, for its text. Its code is `errc{}` if there is a
  /// value.
  [[nodiscard]] casty::error exception() const {
    return has_value_ ? casty::error(errc{}) : detail::error_of(error_);
  }

  /// Returns the value.
  /// @throws  `casty::error` with the error code if there is no value. After an ask, the text names
  ///          the request, the actor and the timeout.
  [[nodiscard]] Value& value() & {
    check();
    return value_;
  }
  [[nodiscard]] const Value& value() const& {
    check();
    return value_;
  }
  [[nodiscard]] Value&& value() && {
    check();
    return std::move(value_);
  }

  /// Returns the value without a check, like `std::optional`.
  [[nodiscard]] Value& operator*() & noexcept { return value_; }
  [[nodiscard]] const Value& operator*() const& noexcept { return value_; }
  [[nodiscard]] Value&& operator*() && noexcept { return std::move(value_); }
  [[nodiscard]] Value* operator->() noexcept { return &value_; }
  [[nodiscard]] const Value* operator->() const noexcept { return &value_; }

  template <class Other>
  [[nodiscard]] Value value_or(Other&& other) const& {
    return has_value_ ? value_ : static_cast<Value>(std::forward<Other>(other));
  }
  template <class Other>
  [[nodiscard]] Value value_or(Other&& other) && {
    return has_value_ ? std::move(value_) : static_cast<Value>(std::forward<Other>(other));
  }

 private:
  void check() const {
    if (!has_value_) {
      detail::throw_error(error_);
    }
  }
  template <class Other>
  void construct(Other&& other) {
    if (other.has_value_) {
      ::new (static_cast<void*>(&value_)) Value(std::forward<Other>(other).value_);
      has_value_ = true;
    } else {
      error_ = other.error_;
      has_value_ = false;
    }
  }
  void destroy() noexcept {
    if (has_value_) {
      value_.~Value();
      has_value_ = false;
      // Valid until the next value is constructed. Remains if its move constructor throws.
      ::new (static_cast<void*>(&error_)) detail::ask_failure{errc::no_reply};
    }
  }

  union {
    Value value_;
    detail::ask_failure error_;
  };
  bool has_value_;
};

}  // namespace casty
