#include "wire/times.hpp"

#include <array>
#include <limits>

#include "casty/core/error.hpp"
#include "wire/field_plan.hpp"
#include "wire/warn_once.hpp"

namespace casty::wire {

namespace {

namespace chrono = std::chrono;
using detail::time_form;

struct time_schemas {
  std::string_view libcxx;
  std::string_view libstdcxx;
  time_form libcxx_form = time_form::days_32;
};
constexpr auto differing_times =
    std::to_array<time_schemas>({{"duration<i32,86400,1>", "duration<i64,86400,1>"},
                                 {"duration<i32,604800,1>", "duration<i64,604800,1>"},
                                 {"duration<i32,2629746,1>", "duration<i64,2629746,1>"},
                                 {"duration<i32,31556952,1>", "duration<i64,31556952,1>"},
                                 {"enum<duration<i64,1,1000000>>",
                                  "enum<duration<i64,1,1000000000>>", time_form::microseconds}});

// The two forms of a pair are neighbors in the enum.
time_form counterpart_of(time_form form) noexcept {
  return static_cast<time_form>(static_cast<unsigned>(form) ^ 1U);
}

std::int64_t count_max_of(time_form form) noexcept {
  return form == time_form::days_32 ? std::numeric_limits<std::int32_t>::max()
                                    : std::numeric_limits<std::int64_t>::max();
}

// `max()` and `min()` keep their meaning, because programs use them for "never".
std::int64_t convert_time(std::int64_t count, time_form from, time_form to) {
  if (from == to) {
    return count;
  }
  if (count == count_max_of(from) || count == -count_max_of(from) - 1) {
    return count > 0 ? count_max_of(to) : -count_max_of(to) - 1;
  }
  if (to == time_form::microseconds) {
    return (count / 1000) - (count % 1000 < 0 ? 1 : 0);
  }
  const std::int64_t factor = to == time_form::nanoseconds ? 1000 : 1;
  if (count > count_max_of(to) / factor || count < -count_max_of(to) / factor) {
    throw error(errc::schema_mismatch,
                "a time with the count " + std::to_string(count) + " does not fit into " +
                    (factor == 1 ? "32 bits" : "nanoseconds") +
                    "; give the field the same std::chrono::duration in both programs");
  }
  return count * factor;
}

template <class Date>
void write_date(byte_buffer& to, Date date) {
  if constexpr (std::is_same_v<Date, chrono::year>) {
    to.append_number(static_cast<std::int16_t>(static_cast<int>(date)));
  } else if constexpr (std::is_same_v<Date, chrono::weekday>) {
    to.append_number(static_cast<std::uint8_t>(date.c_encoding()));
  } else if constexpr (std::is_constructible_v<unsigned, Date>) {
    to.append_number(static_cast<std::uint8_t>(static_cast<unsigned>(date)));
  } else {
    if constexpr (requires { date.year(); }) {
      write_date(to, date.year());
    }
    write_date(to, date.month());
    if constexpr (requires { date.day(); }) {
      write_date(to, date.day());
    }
  }
}

// Braces guarantee that the parts are read in order.
template <class Date>
Date read_date(byte_reader& from) {
  if constexpr (std::is_same_v<Date, chrono::year>) {
    return Date(from.read_number<std::int16_t>());
  } else if constexpr (std::is_same_v<Date, chrono::year_month>) {
    return {read_date<chrono::year>(from), read_date<chrono::month>(from)};
  } else if constexpr (std::is_same_v<Date, chrono::month_day>) {
    return {read_date<chrono::month>(from), read_date<chrono::day>(from)};
  } else if constexpr (std::is_same_v<Date, chrono::year_month_day>) {
    const auto month = read_date<chrono::year_month>(from);
    return month / read_date<chrono::day>(from);
  } else {
    return Date(from.read_number<std::uint8_t>());
  }
}

}  // namespace

std::optional<time_form> time_form_in(std::string_view description) noexcept {
  for (const time_schemas& each : differing_times) {
    if (description.find(each.libcxx) != std::string_view::npos) {
      return each.libcxx_form;
    }
    if (description.find(each.libstdcxx) != std::string_view::npos) {
      return counterpart_of(each.libcxx_form);
    }
  }
  return std::nullopt;
}

std::string with_common_times(std::string_view description) {
  std::string text(description);
  for (const time_schemas& each : differing_times) {
    for (auto at = text.find(each.libcxx); at != std::string::npos;
         at = text.find(each.libcxx, at)) {
      text.replace(at, each.libcxx.size(), each.libstdcxx);
    }
  }
  return text;
}

void detail::write_time(byte_buffer& to, const field_plan& plan, time_form local,
                        std::int64_t count) {
  const time_form other = plan.other_form_of(local);
  const std::int64_t converted = convert_time(count, local, other);
  if (other == time_form::days_32) {
    to.append_number(static_cast<std::int32_t>(converted));
  } else {
    to.append_number(converted);
  }
}

std::int64_t detail::read_time(byte_reader& from, const field_plan& plan, time_form local) {
  const time_form other = plan.other_form_of(local);
  const std::int64_t count = other == time_form::days_32 ? from.read_number<std::int32_t>()
                                                         : from.read_number<std::int64_t>();
  return convert_time(count, other, local);
}

// With the wrong unit, such a date appears in the first weeks of 1970, or after the year 50,000. A
// program may have stored that on purpose, so the count alone proves nothing. It is not converted,
// because other dates would remain wrong.
void detail::check_unit_of_time(const field_plan* plan, time_form local, std::int64_t count) {
  constexpr chrono::sys_days first_day = chrono::year(2020) / 1 / 1;
  constexpr chrono::sys_days last_day = chrono::year(2099) / 12 / 31;
  const bool was_nanoseconds = local == time_form::microseconds;
  const chrono::sys_seconds meant(
      chrono::seconds(count / (was_nanoseconds ? std::nano::den : std::micro::den)));
  if (meant < first_day || meant > last_day) {
    return;
  }
  const std::string unit = was_nanoseconds ? "nanoseconds" : "microseconds";
  const std::string problem =
      " has read a time that is probably wrong by a factor of 1,000, because it was written with "
      "another standard library, in " +
      unit + "; give that time the type std::chrono::sys_time<std::chrono::" + unit +
      "> in all programs";
  if (plan != nullptr && plan->names().has_other_clock()) {
    throw error(errc::schema_mismatch, "a serialization function" + problem);
  }
  warn_once("a serialization function", problem);
}

template <class Type>
void detail::calendar_codec<Type>::write(byte_buffer& to, Type date) {
  to.append_varint(1);
  write_date(to, date);
}

template <class Type>
Type detail::calendar_codec<Type>::read(byte_reader& from) {
  if (const std::uint64_t fields = from.read_varint(); fields != 1) {
    throw_other_fields(from, fields, 1);
  }
  return read_date<Type>(from);
}

template struct detail::calendar_codec<chrono::year>;
template struct detail::calendar_codec<chrono::month>;
template struct detail::calendar_codec<chrono::day>;
template struct detail::calendar_codec<chrono::weekday>;
template struct detail::calendar_codec<chrono::year_month>;
template struct detail::calendar_codec<chrono::month_day>;
template struct detail::calendar_codec<chrono::year_month_day>;

}  // namespace casty::wire
