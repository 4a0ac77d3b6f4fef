#include "core/utc_time.hpp"

#include <cstdint>
#include <ctime>

#include <doctest/doctest.h>

namespace {

using casty::detail::utc_parts;
using casty::detail::utc_text;

TEST_CASE("core/utc_time: the parts are those of the C library") {
  constexpr std::time_t odd_step = 123'456'789;
  for (std::time_t time = -62'135'596'800; time < 253'402'300'800; time += odd_step) {
    std::tm expected = {};
    ::gmtime_r(&time, &expected);
    std::tm found = utc_parts(time).value_or(std::tm());
    CHECK(found.tm_wday == expected.tm_wday);
    CHECK(::timegm(&found) == time);
  }
}

TEST_CASE("core/utc_time: a time beyond the year 9999 has no text") {
  CHECK(utc_text(1'798'942'733) == "2027-01-03T02:18:53Z");
  CHECK(utc_text(253'402'300'799) == "9999-12-31T23:59:59Z");
  CHECK(utc_text(253'402'300'800).empty());
  CHECK(utc_text(INT64_MIN).empty());
}

}  // namespace
