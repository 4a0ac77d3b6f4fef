#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include <doctest/doctest.h>

#include "casty/wire/codec.hpp"
#include "support/captured_stderr.hpp"

namespace chrono = std::chrono;

// A program may have a name for a time point, and functions for a calendar type.
template <>
struct casty::schema<chrono::sys_time<chrono::hours>> {
  static constexpr std::string_view name = "Hour";
};
namespace cereal {
template <class Archive>
void serialize(Archive& archive, chrono::day& day);
}  // namespace cereal

namespace {

namespace wire = casty::wire;

using Micros = chrono::sys_time<chrono::microseconds>;
using Nanos = chrono::sys_time<chrono::nanoseconds>;
using Days32 = chrono::duration<std::int32_t, chrono::days::period>;
using Days64 = chrono::duration<std::int64_t, chrono::days::period>;

struct Undated {
  std::int32_t number = 0;
};
struct Dated {
  std::int32_t number = 0;
  chrono::sys_seconds time;
  chrono::year_month_day date = {};
};
struct Opaque {
  Days64 days = {};
  template <class Archive>
  void serialize(Archive& archive) {
    archive(days);
  }
};
template <class Time>
struct Stamp {
  Time time = {};
  template <class Archive>
  void serialize(Archive& archive) {
    archive(time);
  }
};

}  // namespace

// Programs with different standard libraries give such a type the same schema.
template <class Time>
struct casty::schema<Stamp<Time>> {
  static constexpr std::string_view name = "Stamp";
};

namespace {

static_assert(wire::description_of<Dated> ==
              "Dated/1{i32,enum<duration<i64,1,1>>,chrono/1{year_month_day=tuple<i16,u8,u8>}}");
static_assert(wire::description_of<chrono::sys_time<chrono::hours>> == "Hour/1*");
static_assert(wire::description_of<chrono::day>.ends_with("chrono::day/1*"));
static_assert(!wire::sendable<chrono::steady_clock::time_point>);

template <class Reader, class Writer>
Reader reread(const Writer& value, bool* has_skipped = nullptr) {
  wire::byte_buffer bytes;
  wire::encode_stored(bytes, value);
  return wire::decode_stored<Reader>(wire::label_of<Writer>, bytes.view(), has_skipped);
}

TEST_CASE("wire/times: time points and calendar types keep their values, also invalid dates") {
  auto values = std::tuple(chrono::system_clock::time_point(chrono::seconds(-5)),
                           chrono::sys_days(chrono::days(20'000)), chrono::year(-44) / 2 / 31,
                           chrono::year(2027) / 3, chrono::May / 4, chrono::year(1), chrono::June,
                           chrono::Sunday);

  CHECK((reread<decltype(values)>(values) == values));
}

TEST_CASE("wire/times: a reader skips added times and dates") {
  bool has_skipped = false;

  CHECK(reread<Undated>(Dated{7, {}, {}}, &has_skipped).number == 7);
  CHECK(has_skipped);
}

TEST_CASE("wire/times: the times of another standard library are converted") {
  using Libcxx = std::tuple<Micros, chrono::sys_time<Days32>, Days32>;
  using Libstdcxx = std::tuple<Nanos, chrono::sys_time<Days64>, Days64>;
  const Libcxx times(chrono::microseconds(-3), Days32(20'000), Days32(-2));
  bool has_skipped = false;

  CHECK((reread<Libstdcxx>(times) == times));
  CHECK((reread<Libcxx>(Libstdcxx(times), &has_skipped) == times));
  CHECK_FALSE(has_skipped);
  CHECK_FALSE(wire::is_newer<Libcxx>(wire::label_of<Libstdcxx>));
  CHECK(reread<Micros>(Nanos(chrono::nanoseconds(-1))).time_since_epoch().count() == -1);
  CHECK((reread<Nanos>(Micros::max()) == Nanos::max()));
  CHECK((reread<Days32>(Days64::min()) == Days32::min()));
}

template <class Read, class Written>
std::string warning_for(Written time) {
  const support::captured_stderr errors;
  wire::byte_buffer bytes;
  wire::encode(bytes, Stamp<Written>{time});
  const Read read = wire::decode<Stamp<Read>>(bytes.view()).time;
  CHECK(read.time_since_epoch().count() == time.time_since_epoch().count());
  return errors.text();
}

TEST_CASE("wire/times: a time in a serialization function warns if it has the other unit") {
  const chrono::sys_days day = chrono::year(2027) / 1 / 4;

  CHECK(warning_for<Nanos>(Nanos(day)).empty());
  CHECK(warning_for<Micros>(Micros(day)).empty());
  CHECK(warning_for<Nanos>(Nanos()).empty());
  CHECK(warning_for<Micros>(Micros::max()).empty());
  CHECK(warning_for<Nanos>(Micros(day)).c_str() == doctest::Contains("chrono::microseconds>"));
  CHECK(warning_for<Micros>(Nanos(day)).c_str() == doctest::Contains("chrono::nanoseconds>"));
  CHECK(warning_for<Micros>(Nanos(day)).empty());
}

TEST_CASE("wire/times: a conversion that could give a wrong value is refused") {
  const doctest::Contains unfit("does not fit");
  const doctest::Contains unreadable("cannot be read");

  CHECK_THROWS_WITH(reread<Nanos>(Micros(chrono::years(300))), unfit);
  CHECK_THROWS_WITH(reread<Days32>(Days64(5'000'000'000)), unfit);
  CHECK_THROWS_WITH(reread<Nanos>(chrono::nanoseconds(1)), unreadable);
  CHECK_THROWS_WITH(reread<chrono::month>(chrono::Monday), unreadable);
  CHECK_THROWS_WITH(reread<std::set<Micros>>(std::set<Nanos>()), unreadable);
  CHECK_THROWS_WITH((reread<std::pair<Days64, Days64>>(std::pair<Days32, Days64>())), unreadable);
  CHECK_THROWS_WITH((reread<std::pair<Days64, Opaque>>(std::pair<Days32, Opaque>())), unreadable);
}

}  // namespace
