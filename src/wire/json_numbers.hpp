/// @file
/// The valid numbers of integers, enums and times. The JSON reader and the JSON Schema share these
/// rules, so that they agree.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/form_tree.hpp"
#include "wire/json_scalars.hpp"

namespace casty::wire {

/// Includes both ends.
struct integer_range {
  [[nodiscard]] bool contains(wide_integer number) const noexcept {
    return least <= number && number <= most;
  }

  wide_integer least;
  wide_integer most;
};

/// The decimal form of a signed or unsigned number of 64 bits.
[[nodiscard]] std::string integer_text(wide_integer number);
/// The exact value of a valid JSON number, such as `1.0E7`. Nothing if it has a fraction, or more
/// than 20 digits.
[[nodiscard]] std::optional<wide_integer> integer_in_number(std::string_view number);
/// The same for the content of a string, which may have leading zeros, but no exponent.
[[nodiscard]] std::optional<wide_integer> integer_in_string(std::string_view text);
/// True for a JSON number with a point or an exponent, whose value is so large that a double has
/// probably rounded it.
[[nodiscard]] bool looks_rounded(std::string_view number, wide_integer value) noexcept;
/// True for a string such as "1.000", whose point may separate thousands.
[[nodiscard]] bool looks_grouped(std::string_view text) noexcept;

/// The numbers that an integer, an enum or a time can hold.
[[nodiscard]] integer_range range_of(const form& type) noexcept;
/// For a duration or a time, such as "in units of 1/1000 s".
[[nodiscard]] std::string unit_text_of(const form& type);

/// Empty if the value has no known name.
[[nodiscard]] std::string_view enumerator_of(const form& type, wide_integer number) noexcept;
/// The numbers that may be values of an enum although they have no known name, in ascending order.
[[nodiscard]] std::vector<integer_range> unnamed_numbers_of(const form& type);
/// The numbers that a request may have in place of an enumerator's name: those above, if the enum
/// has `names_only = false`, and otherwise none.
[[nodiscard]] std::vector<integer_range> numbers_of_enum(const form& type);

/// True if a time counts whole days, so that a date can stand for it.
[[nodiscard]] bool counts_days(const form& time) noexcept;
struct rounded_count {
  wide_integer count;
  bool is_exact;
};
/// The count for a time of RFC 3339 or a date, rounded down.
///
/// @throws  `json_mistake`, also if the type cannot hold the time.
[[nodiscard]] rounded_count count_of_time(const form& time, std::string_view text);
/// The counts that a request may have in place of a time, in ascending order: the ends of the
/// type's range and of the calendar, if RFC 3339 cannot express them. Programs use these for
/// "never" and "always". Any other count may be an ordinary time in a wrong unit.
[[nodiscard]] std::vector<wide_integer> extreme_counts_of(const form& time);
/// RFC 3339. Nothing outside the years 0 to 9999.
[[nodiscard]] std::optional<std::string> text_of_count(const form& time, wide_integer count);
/// "from FIRST to LAST". Empty if the type can hold each time of RFC 3339.
[[nodiscard]] std::string limits_of_time(const form& time);

}  // namespace casty::wire
