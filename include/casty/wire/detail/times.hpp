/// @file
/// Schemas and bytes of the time points and calendar types of `std::chrono`.
///
/// The schemas use only the words of other types: a time point is an `enum` of its duration.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>
#include <type_traits>

#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/shapes.hpp"
#include "casty/wire/members.hpp"
#include "casty/wire/schema.hpp"

namespace casty::wire {

class field_plan;
class input_archive;
class output_archive;

namespace detail {

// Other clocks have no shape: their epoch depends on the machine or on the standard library. A time
// point with a name in `casty::schema` is stored under that name.
template <class Duration>
  requires(!requires { schema<std::chrono::sys_time<Duration>>::name; })
struct shape<std::chrono::sys_time<Duration>> {
  static constexpr std::string_view keyword = "enum";
  using parts = meta::type_list<Duration>;
};

// Days, weeks, months and years have 32 bits in libc++, and 64 bits in libstdc++. The system clock
// counts microseconds in libc++, and nanoseconds in libstdc++. A `field_plan` converts both pairs.
enum class time_form : std::uint8_t { days_32, days_64, microseconds, nanoseconds };

template <class Number, class Period>
concept calendar_duration = std::is_integral_v<Number> && std::is_signed_v<Number> &&
                            (sizeof(Number) == 4 || sizeof(Number) == 8) &&
                            (std::is_same_v<Period, std::chrono::days::period> ||
                             std::is_same_v<Period, std::chrono::weeks::period> ||
                             std::is_same_v<Period, std::chrono::months::period> ||
                             std::is_same_v<Period, std::chrono::years::period>);
template <class Clock, class Duration>
concept system_time =
    std::is_same_v<Clock, std::chrono::system_clock> &&
    std::is_integral_v<typename Duration::rep> && std::is_signed_v<typename Duration::rep> &&
    sizeof(Duration) == 8 && Duration::period::num == 1 &&
    (Duration::period::den == std::micro::den || Duration::period::den == std::nano::den);

template <class Duration>
inline constexpr time_form time_form_of =
    Duration::period::den == std::nano::den    ? time_form::nanoseconds
    : Duration::period::den == std::micro::den ? time_form::microseconds
    : sizeof(Duration) == 4                    ? time_form::days_32
                                               : time_form::days_64;

// The bytes have the form of the other schema of `plan`. Both functions throw `casty::error` with
// schema_mismatch if the count does not fit.
void write_time(byte_buffer& to, const field_plan& plan, time_form local, std::int64_t count);
[[nodiscard]] std::int64_t read_time(byte_reader& from, const field_plan& plan, time_form local);
// No schema shows the unit of a time point that a program's own function has written. This finds a
// count that is a date of this century only in the unit of the other standard library. It throws
// schema_mismatch if the writer had that library, and warns on stderr if the writer is unknown.
void check_unit_of_time(const field_plan* plan, time_form local, std::int64_t count);

template <class Archive, class Duration>
void save_time(Archive& archive, Duration time) {
  if (const field_plan* const plan = archive.value().plan) [[unlikely]] {
    detail::write_time(archive.bytes(), *plan, time_form_of<Duration>, time.count());
  } else {
    archive.bytes().append_number(time.count());
  }
}
template <class Duration, class Archive>
[[nodiscard]] Duration load_time(Archive& archive) {
  if (const field_plan* const plan = archive.value().plan) [[unlikely]] {
    return Duration(detail::read_time(archive.bytes(), *plan, time_form_of<Duration>));
  }
  return Duration(archive.bytes().template read_number<typename Duration::rep>());
}

// A calendar type is a struct with one named field, because stored names of nested structs are not
// compared.
template <class Type>
inline constexpr std::string_view calendar_schema = {};
template <>
inline constexpr std::string_view calendar_schema<std::chrono::year> = "chrono/1{year=i16}";
template <>
inline constexpr std::string_view calendar_schema<std::chrono::month> = "chrono/1{month=u8}";
template <>
inline constexpr std::string_view calendar_schema<std::chrono::day> = "chrono/1{day=u8}";
template <>
inline constexpr std::string_view calendar_schema<std::chrono::weekday> = "chrono/1{weekday=u8}";
template <>
inline constexpr std::string_view calendar_schema<std::chrono::year_month> =
    "chrono/1{year_month=tuple<i16,u8>}";
template <>
inline constexpr std::string_view calendar_schema<std::chrono::month_day> =
    "chrono/1{month_day=tuple<u8,u8>}";
template <>
inline constexpr std::string_view calendar_schema<std::chrono::year_month_day> =
    "chrono/1{year_month_day=tuple<i16,u8,u8>}";

// The serialization functions of a program take precedence.
template <class Type>
concept calendar_type = !calendar_schema<Type>.empty() && !known_to_cereal<Type>;

template <calendar_type Type>
struct shape<Type> {
  static constexpr std::string_view keyword = calendar_schema<Type>;
  using parts = meta::type_list<>;
};

// Compiled once for each type that has a `calendar_schema`.
template <class Type>
struct calendar_codec {
  static void write(byte_buffer& to, Type date);
  [[nodiscard]] static Type read(byte_reader& from);
};

}  // namespace detail

// These overloads have the parameters of cereal's, so a program's own overloads take precedence.
template <class Archive, class Number, class Period>
  requires std::is_same_v<Archive, output_archive> && detail::calendar_duration<Number, Period>
void save(Archive& archive, const std::chrono::duration<Number, Period>& time) {
  detail::save_time(archive, time);
}
template <class Archive, class Number, class Period>
  requires std::is_same_v<Archive, input_archive> && detail::calendar_duration<Number, Period>
void load(Archive& archive, std::chrono::duration<Number, Period>& time) {
  time = detail::load_time<std::chrono::duration<Number, Period>>(archive);
}
template <class Archive, class Clock, class Duration>
  requires std::is_same_v<Archive, output_archive> && detail::system_time<Clock, Duration>
void save(Archive& archive, const std::chrono::time_point<Clock, Duration>& time) {
  detail::save_time(archive, time.time_since_epoch());
}
template <class Archive, class Clock, class Duration>
  requires std::is_same_v<Archive, input_archive> && detail::system_time<Clock, Duration>
void load(Archive& archive, std::chrono::time_point<Clock, Duration>& time) {
  time = std::chrono::time_point<Clock, Duration>(detail::load_time<Duration>(archive));
  if (archive.functions().is_running) {
    detail::check_unit_of_time(archive.value().plan, detail::time_form_of<Duration>,
                               time.time_since_epoch().count());
  }
}

}  // namespace casty::wire
