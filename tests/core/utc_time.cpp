#include "core/utc_time.hpp"

#include <array>
#include <cstdint>
#include <ctime>
#include <string>

#include <doctest/doctest.h>

namespace {

using casty::detail::utc_text;

TEST_CASE("core/utc_time: the parts are those of the C library") {
  constexpr std::time_t odd_step = 123'456'789;
  for (std::time_t time = -62'135'596'800; time < 253'402'300'800; time += odd_step) {
    std::tm expected = {};
    ::gmtime_r(&time, &expected);
    std::array<char, 64> text = {};
    (void)std::strftime(text.data(), text.size(), "%a %b %m-%d %T", &expected);
    CHECK(utc_text(time, "{:%a %b %m-%d %T}") == text.data());
    CHECK(std::stoi(utc_text(time)) == expected.tm_year + 1900);
  }
}

TEST_CASE("core/utc_time: a time beyond the year 9999 has no text") {
  CHECK(utc_text(1'798'942'733) == "2027-01-03T02:18:53Z");
  CHECK(utc_text(-62'167'219'200) == "0000-01-01T00:00:00Z");
  CHECK(utc_text(253'402'300'799) == "9999-12-31T23:59:59Z");
  CHECK(utc_text(253'402'300'800).empty());
  CHECK(utc_text(INT64_MIN).empty());
}

}  // namespace
