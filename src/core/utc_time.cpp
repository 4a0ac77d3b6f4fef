#include "core/utc_time.hpp"

#include <chrono>
#include <ctime>

#include <spdlog/common.h>  // tells the next header which copy of fmt to use
#include <spdlog/fmt/chrono.h>

namespace casty::detail {

// `gmtime` reads the file of the time zone, and with a zone such as right/UTC, it is 27 s behind.
std::string utc_text(std::int64_t unix_seconds, std::string_view format) {
  constexpr std::int64_t year_0 = -62'167'219'200;
  constexpr std::int64_t year_10000 = 253'402'300'800;
  if (unix_seconds < year_0 || unix_seconds >= year_10000) {
    return {};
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
  return fmt::format(fmt::runtime(format), parts);
}

}  // namespace casty::detail
