/// @file
/// The parts of the messages that write. They are text, because only a message without parameters
/// can take a lock and commit. Names and events become hexadecimal digits.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "casty/wire/bytes.hpp"

namespace casty::postgres {

/// The advisory lock of appends, until the end of the transaction. All releases use this number.
inline constexpr std::string_view lock_appends = "pg_advisory_xact_lock(7161121870143)";

/// The settings of a transaction that writes. Its result has one row, and `columns` begin at
/// `first_own_column`.
[[nodiscard]] std::string begin_write(std::string_view columns = {});
inline constexpr int first_own_column = 4;

/// The two statements of `begin_write`. Only the second can be prepared; it has no semicolon.
inline constexpr std::string_view set_isolation = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED;";
[[nodiscard]] std::string select_write_settings(std::string_view columns);

[[nodiscard]] std::string literal_of(std::string_view bytes);

/// Builds the literal of an array.
class array_text {
 public:
  void add(std::int64_t number);
  void add(byte_view bytes);
  void add(std::string_view bytes);

  [[nodiscard]] bool empty() const noexcept { return elements_.empty(); }
  /// False for numbers, and if all values are empty.
  [[nodiscard]] bool has_bytes() const noexcept { return has_bytes_; }
  [[nodiscard]] std::string text() const { return '{' + elements_ + '}'; }
  [[nodiscard]] std::string untyped_literal() const { return "$$" + text() + "$$"; }
  /// @param type  Of the elements.
  [[nodiscard]] std::string literal(std::string_view type) const;

 private:
  std::string elements_;
  bool has_bytes_ = false;
};

}  // namespace casty::postgres
