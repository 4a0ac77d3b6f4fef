/// @file
/// Dates and times of day in UTC.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <optional>
#include <string>

namespace casty::detail {

/// Nothing outside the years 1 to 9999. The day of the year stays 0.
[[nodiscard]] inline std::optional<std::tm> utc_parts(std::int64_t unix_seconds) noexcept {
  constexpr std::int64_t year_1 = -62'135'596'800;
  constexpr std::int64_t year_10000 = 253'402'300'800;
  if (unix_seconds < year_1 || unix_seconds >= year_10000) {
    return std::nullopt;
  }
  const std::chrono::sys_seconds time{std::chrono::seconds(unix_seconds)};
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss time_of_day(time - day);
  std::tm parts = {};
  parts.tm_year = static_cast<int>(date.year()) - 1900;
  parts.tm_mon = static_cast<int>(static_cast<unsigned>(date.month())) - 1;
  parts.tm_mday = static_cast<int>(static_cast<unsigned>(date.day()));
  parts.tm_wday = static_cast<int>(std::chrono::weekday(day).c_encoding());
  parts.tm_hour = static_cast<int>(time_of_day.hours().count());
  parts.tm_min = static_cast<int>(time_of_day.minutes().count());
  parts.tm_sec = static_cast<int>(time_of_day.seconds().count());
  return parts;
}

/// In the form of RFC 3339, such as "2027-01-03T02:18:53Z". Empty outside the years 1 to 9999.
[[nodiscard]] inline std::string utc_text(std::int64_t unix_seconds) {
  const std::optional<std::tm> parts = utc_parts(unix_seconds);
  if (!parts) {
    return {};
  }
  std::array<char, 32> text = {};
  return {text.data(), std::strftime(text.data(), text.size(), "%FT%TZ", &*parts)};
}

}  // namespace casty::detail
