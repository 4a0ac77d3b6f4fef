/// @file
/// Dates and times of day in UTC.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace casty::detail {

/// By default in the form of RFC 3339, such as "2027-01-03T02:18:53Z". Empty outside the years 0 to
/// 9999.
///
/// @param format  Of the library fmt, for a `std::tm`. Names of days and months are in English.
[[nodiscard]] std::string utc_text(std::int64_t unix_seconds,
                                   std::string_view format = "{:%FT%TZ}");

}  // namespace casty::detail
