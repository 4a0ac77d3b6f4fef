/// @file
/// The texts in JSON that stand for one value: strings, bytes, times and dates.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "casty/wire/bytes.hpp"

namespace casty::wire {

__extension__ using wide_integer = __int128;

/// Appends a string of JSON. Bytes that are not UTF-8 become U+FFFD. Characters that control a
/// terminal are escaped.
void append_json_text(std::string& to, std::string_view text);
/// Returns such a string.
[[nodiscard]] std::string in_quotes(std::string_view text);

/// Two digits for each byte, in lower case.
[[nodiscard]] std::string hex_of(byte_view bytes);
[[nodiscard]] std::string base64_of(std::string_view bytes);
/// Nothing unless the text is exactly as `base64_of` writes it.
[[nodiscard]] std::optional<std::string> bytes_in_base64(std::string_view text);

/// "2027-01-31". Nothing for an invalid date, or outside the years 0 to 9999.
[[nodiscard]] std::optional<std::string> date_text(std::chrono::year_month_day date);
[[nodiscard]] std::optional<std::chrono::year_month_day> date_in(std::string_view text);
/// RFC 3339, in UTC. Nothing outside the years 0 to 9999.
[[nodiscard]] std::optional<std::string> time_text(wide_integer nanoseconds);
/// The nanoseconds since 1970, rounded down. A leap second is the last nanosecond of its day.
///
/// @throws  `json_mistake`, which states how the text differs from RFC 3339.
[[nodiscard]] wide_integer time_in(std::string_view text);

}  // namespace casty::wire
