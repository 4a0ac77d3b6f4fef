#include "wire/json_scalars.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <spdlog/fmt/fmt.h>
#include <boost/beast/core/detail/base64.hpp>

#include "core/hex_text.hpp"
#include "core/utc_time.hpp"
#include "core/utf8.hpp"
#include "wire/json_lexer.hpp"
#include "wire/plain_text.hpp"

namespace casty::wire {

namespace {

namespace base64 = boost::beast::detail::base64;

constexpr std::int64_t nanoseconds_a_second = 1'000'000'000;
constexpr std::int64_t nanoseconds_a_day = 86'400 * nanoseconds_a_second;

// '0' stands for any digit.
bool has_pattern(std::string_view text, std::string_view pattern) {
  return std::ranges::equal(text, pattern, [](char letter, char wanted) {
    return wanted == '0' ? letter >= '0' && letter <= '9' : letter == wanted;
  });
}

int number_at(std::string_view text, std::size_t first, std::size_t count) {
  return std::stoi(std::string(text.substr(first, count)));
}

// The minutes in "HH:MM".
std::optional<int> minutes_in(std::string_view text) {
  if (!has_pattern(text, "00:00") || number_at(text, 0, 2) > 23 || number_at(text, 3, 2) > 59) {
    return std::nullopt;
  }
  return (number_at(text, 0, 2) * 60) + number_at(text, 3, 2);
}

std::optional<int> offset_in(std::string_view zone) {
  if (!zone.starts_with('+') && !zone.starts_with('-')) {
    return zone == "Z" || zone == "z" ? std::optional(0) : std::nullopt;
  }
  const std::optional<int> minutes = minutes_in(zone.substr(1));
  return minutes && zone.front() == '-' ? -*minutes : minutes;
}

[[noreturn]] void refuse_time(std::string_view cause) {
  throw json_mistake{std::string(cause) +
                     "; expected a time of RFC 3339, such as 2027-01-31T12:00:00Z"};
}

// Checks the form of "2027-01-31T12:00:00".
void check_local_time(std::string_view text) {
  if (!has_pattern(text.substr(0, 10), "0000-00-00")) {
    refuse_time("the text does not begin with a date as YYYY-MM-DD");
  }
  if (text.size() == 10) {
    refuse_time("the time of day is missing");
  }
  if (text[10] != 'T' && text[10] != 't') {
    refuse_time("a T must separate the date from the time");
  }
  if (!has_pattern(text.substr(11), "00:00:00")) {
    refuse_time(has_pattern(text.substr(11, 5), "00:00") ? "the seconds are missing"
                                                         : "the time of day is not HH:MM:SS");
  }
}

// For a first character that is not plain. Returns the number of its bytes.
[[gnu::noinline]] std::size_t append_escaped_character(std::string& to, std::string_view text) {
  const auto [code, length] = casty::detail::first_character(text);
  if (length == 0) {
    to += "\xEF\xBF\xBD";
  } else if (code == '\n' || code == '"' || code == '\\') {
    to += {'\\', code == '\n' ? 'n' : text.front()};
  } else {
    to += fmt::format("\\u{:04x}", code);
  }
  return std::max<std::size_t>(length, 1);
}

}  // namespace

void append_json_text(std::string& to, std::string_view text) {
  to += '"';
  for (;;) {
    const std::string_view plain(text.begin(), text.begin() + length_of_plain_text(text));
    to += plain;
    if (plain.size() == text.size()) {
      break;
    }
    text.remove_prefix(plain.size());
    text.remove_prefix(append_escaped_character(to, text));
  }
  to += '"';
}

std::string in_quotes(std::string_view text) {
  std::string json;
  append_json_text(json, text);
  return json;
}

std::string hex_of(byte_view bytes) {
  std::string text;
  casty::detail::append_hex(text, {reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  return text;
}

std::string base64_of(std::string_view bytes) {
  std::string text(base64::encoded_size(bytes.size()), '\0');
  base64::encode(text.data(), bytes.data(), bytes.size());
  return text;
}

// The decoder stops at the first mistake, and accepts a text without its padding.
std::optional<std::string> bytes_in_base64(std::string_view text) {
  std::string bytes(text.size(), '\0');
  bytes.resize(base64::decode(bytes.data(), text.data(), text.size()).first);
  return base64_of(bytes) == text ? std::optional(std::move(bytes)) : std::nullopt;
}

std::optional<std::string> date_text(std::chrono::year_month_day date) {
  const std::chrono::seconds midnight = std::chrono::sys_days(date).time_since_epoch();
  std::string text = date.ok() ? casty::detail::utc_text(midnight.count(), "{:%F}") : "";
  return text.empty() ? std::nullopt : std::optional(std::move(text));
}

std::optional<std::chrono::year_month_day> date_in(std::string_view text) {
  if (!has_pattern(text, "0000-00-00")) {
    return std::nullopt;
  }
  const auto date =
      std::chrono::year(number_at(text, 0, 4)) / number_at(text, 5, 2) / number_at(text, 8, 2);
  return date.ok() ? std::optional(date) : std::nullopt;
}

std::optional<std::string> time_text(wide_integer nanoseconds) {
  const auto rest = static_cast<std::int64_t>(
      ((nanoseconds % nanoseconds_a_second) + nanoseconds_a_second) % nanoseconds_a_second);
  const auto seconds = static_cast<std::int64_t>(
      std::clamp<wide_integer>((nanoseconds - rest) / nanoseconds_a_second, INT64_MIN, INT64_MAX));
  const std::string text = casty::detail::utc_text(seconds, "{:%FT%T}");
  if (text.empty()) {
    return std::nullopt;
  }
  std::string fraction = fmt::format(".{:09}", rest);
  fraction.resize(fraction.find_last_not_of(".0") + 1);
  return text + fraction + 'Z';
}

wide_integer time_in(std::string_view text) {
  constexpr std::size_t seconds_end = 19;  // of "2027-01-31T12:00:00"
  constexpr int minutes_a_day = 24 * 60;
  check_local_time(text.substr(0, seconds_end));
  std::string_view zone = text.substr(seconds_end);
  std::string fraction = "0";
  if (zone.starts_with('.')) {
    fraction = zone.substr(1, zone.find_first_not_of("0123456789", 1) - 1);
    zone.remove_prefix(fraction.size() + 1);
  }
  const std::optional<int> offset = offset_in(zone);
  if (!offset) {
    refuse_time(zone.empty()          ? "the time zone is missing"
                : zone.ends_with(']') ? "the name of a time zone follows the offset"
                                      : "the time zone is not Z or an offset such as +01:00");
  }
  const auto date = date_in(text.substr(0, 10));
  const std::optional<int> minutes = minutes_in(text.substr(11, 5));
  const int second = number_at(text, 17, 2);
  const bool is_leap = second == 60 && minutes && (*minutes - *offset + 1) % minutes_a_day == 0;
  if (!date || !minutes || fraction.empty() || (second > 59 && !is_leap)) {
    refuse_time(date ? "the time of day does not exist" : "the date does not exist");
  }
  fraction.resize(9, '0');
  const wide_integer days = std::chrono::sys_days(*date).time_since_epoch().count();
  const wide_integer seconds = ((*minutes - *offset) * 60) + second;
  return (days * nanoseconds_a_day) + (seconds * nanoseconds_a_second) +
         (is_leap ? -1 : std::stoi(fraction));
}

}  // namespace casty::wire
