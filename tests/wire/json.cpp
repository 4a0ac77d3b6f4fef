#include "casty/wire/json.hpp"

#include <bit>
#include <cmath>
#include <limits>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#ifndef CASTY_WITHOUT_RAPIDCHECK
#include <rapidcheck.h>
#endif
#include <boost/hana/define_struct.hpp>

#include "support/json_types.hpp"
#include "wire/json_reader.hpp"

namespace {

using namespace json_types;
using namespace std::chrono_literals;
using casty::from_json;
using casty::to_json;

template <class Type>
struct One {
  Type value;
};

struct Limits {
  std::optional<int> low = 1;
  std::monostate without_bytes;
  std::optional<int> high = 9;
};
struct Range {
  Limits limits;
};
struct Offer {
  std::optional<int> before = 1;
  Money price;
  std::optional<int> after = 2;
  std::map<std::string, Range> ranges;
};

}  // namespace

template <>
struct casty::stored_as<Range> {
  static Limits to_stored(const Range& range) { return range.limits; }
  static Range from_stored(const Limits& limits) { return {limits}; }
};
template <class Type>
struct casty::schema<One<Type>> {
  static constexpr std::string_view name = "test.One";
};

namespace {

// "POINTER: REASON"
template <class Type>
std::string mistake_in(std::string_view json) {
  try {
    (void)from_json<Type>(json);
    return "accepted";
  } catch (const casty::json_error& mistake) {
    CHECK(mistake.code() == casty::errc::bad_argument);
    return std::string(mistake.pointer()) + ": " + std::string(mistake.reason());
  }
}

template <class Type>
void check_refused(std::initializer_list<const char*> values) {
  for (const std::string each : values) {
    CAPTURE(each);
    CHECK(mistake_in<One<Type>>(R"({"value":)" + each + '}').starts_with("/value"));
  }
}

Everything sample() {
  return {true,
          'x',
          -5,
          UINT64_MAX,
          0.1F,
          0.9999999999999999,
          "Käse\n\x1B\"",
          {std::byte{0xFF}, std::byte{0}},
          Speed::express,
          Line{"tea", 2},
          Paid{Money(7)},
          {true, false},
          {2, 1},
          {{Code{{'E', 'U', 'R'}}, Money(1)}},
          {{-1, {"a", 1}}},
          {{"a", true}, {"a", false}},
          {3, 4},
          {INT64_MIN, "last"},
          250ms,
          std::chrono::sys_days(2027y / 1 / 31) + 12h + 500ms,
          2024y / 2 / 29};
}

TEST_CASE("wire/json: optionals after the last required field can keep their initializers") {
  namespace wire = casty::wire;
  const std::string json = R"({"price":3,"ranges":{"a":{"without_bytes":{},"high":null}}})";

  const std::string bytes = wire::read_request(*wire::detail::forms_of<Offer>().root(), json,
                                               wire::omitted_fields::initialized)
                                .bytes;
  const auto offer = wire::detail::decode_with<Offer>(
      std::as_bytes(std::span(bytes)), wire::missing_fields::marked, wire::detail::origin::peer);

  CHECK(to_json(offer) == R"({"before":null,"price":3,"after":2,)"
                          R"("ranges":{"a":{"low":1,"without_bytes":{},"high":null}}})");
  CHECK(from_json<Offer>(json).after == std::nullopt);
}

TEST_CASE("wire/json: each type has its documented form") {
  const std::string json =
      R"({"flag":true,"letter":"x","small":-5,"large":18446744073709551615,"single":0.1,)"
      R"("real":0.9999999999999999,"text":"Käse\n\u001b\"","bytes":"/wA=","speed":"express",)"
      R"("line":{"item":"tea","count":2},"choice":{"Paid":{"amount":7}},"flags":[true,false],)"
      R"("numbers":[1,2],"prices":{"EUR":1},"lines":[[-1,{"item":"a","count":1}]],)"
      R"("votes":[["a",true],["a",false]],"pair":[3,4],"both":[-9223372036854775808,"last"],)"
      R"("span":250,"time":"2027-01-31T12:00:00.5Z","date":"2024-02-29"})";

  CHECK(to_json(sample()) == json);
  CHECK(from_json<Everything>(json) == sample());
  CHECK(from_json<Everything>(to_json(sample(), {.int64_as_text = true})) == sample());
  CHECK(to_json(std::pair<std::int64_t, int>(1, 2), {.int64_as_text = true}) == R"(["1",2])");
}

// NOLINTBEGIN(readability-identifier-naming): types of the user
enum Plain : char { first, comma = ',', quote = '\'', bracket = '(' };
enum class Id : std::uint32_t {};
enum class Switch : bool { off, on };
template <class, class>
struct Outer {
  enum class Inner : std::uint8_t { zero, last = 127 };
};
// NOLINTEND(readability-identifier-naming)
struct Adapted {
  BOOST_HANA_DEFINE_STRUCT(Adapted, (int, count));
};
struct Odd {
  const int fixed;
  struct Nested {
    int value;
  } größe;
};

TEST_CASE("wire/json: names need no macro") {
  using Inner = Outer<int, char>::Inner;
  CHECK(to_json(std::vector{first, comma, quote, bracket, Plain{1}}) ==
        R"(["first","comma","quote","bracket",1])");
  CHECK(to_json(std::pair(Inner::zero, Inner::last)) == R"(["zero","last"])");
  CHECK(to_json(std::pair(Switch::on, from_json<Id>("7"))) == R"(["on",7])");
  CHECK(to_json(from_json<Speed>("300")) == "300");
  CHECK(to_json(from_json<std::variant<int, std::monostate>>(R"({"nothing": { }})")) ==
        R"({"nothing":{}})");
  CHECK(to_json(from_json<Adapted>(R"({"count":1})")) == R"({"count":1})");
  CHECK(to_json(Odd::Nested{1}) == R"({"value":1})");
  CHECK(casty::wire::detail::json_of_bytes(casty::wire::detail::forms_of<Odd>(),
                                           std::as_bytes(std::span("\2\1\0\0\0\1\2\0\0")),
                                           {}) == R"({"fixed":1,"größe":{"value":2}})");
}

TEST_CASE("wire/json: a file as people save it gives the same value") {
  CHECK(from_json<Line>(
            "\xEF\xBB\xBF{\r\n\t\"count\" : 2.0 , \"\\u0069tem\": \"\\ud83d\\ude00\\/\"}\r\n") ==
        Line{"😀/", 2});
  CHECK(from_json<One<std::optional<int>>>("{}").value == std::nullopt);
  CHECK(from_json<std::chrono::sys_seconds>(R"("1970-01-01t01:00:01.000+01:00")") ==
        std::chrono::sys_seconds(1s));
}

TEST_CASE("wire/json: each kind of character is checked, also after plain letters") {
  CHECK(from_json<std::string>("\"a ~\x7Fyäz\\ny\\\"z\"") == "a ~\x7Fyäz\ny\"z");
  check_refused<std::string>({"\"ab\x1F\"", "\"ab\xFF\"", R"("ab\")", R"("ab)"});
}

TEST_CASE("wire/json: a mistake is named with its place") {
  CHECK(mistake_in<std::vector<Line>>(R"([{"item":"","count":1},{"item":"","count":65536}])") ==
        "/1/count: expected a whole number from 0 to 65535");
  CHECK(mistake_in<Line>(R"({"item":""})") == "/count: the field is missing");
  CHECK(mistake_in<Line>(R"({"a/b~":1})") ==
        "/a~1b~0: the name is unknown; expected one of: item, count");
  CHECK(mistake_in<Line>(R"({"count":1,"count":1})") == "/count: the name is repeated");
  CHECK(mistake_in<Paid>(R"({"amount":-1})") == "/amount: the value is not a valid Money");
  CHECK(mistake_in<std::map<Code, int>>(R"({"EU":1})") == "/EU: the value is not a valid Code");
  CHECK(mistake_in<Speed>(R"("slow")") ==
        ": the name is unknown; expected one of: normal, express");
  for (const char* const each : {"", "[", "{", R"({"count":1,})", R"({"item":"","count":1} x)",
                                 "{\"\xFF\":1}", "{'item':1}", "null"}) {
    CAPTURE(each);
    CHECK(mistake_in<Line>(each).starts_with(": expected"));
  }
  CHECK(mistake_in<Line>(std::string(1'000'000, '[')) == ": expected an object at byte 0");
}

TEST_CASE("wire/json: no integer is rounded, and no value is cut or guessed") {
  check_refused<std::int64_t>({"1.5", "null", "true", R"("1x")", R"("")", "9223372036854775808",
                               "-9223372036854775809", "1e400", "9007199254740993.5", "+1", "-",
                               "1.0000000000000000001", "99999999999999999999999", "1."});
  check_refused<std::uint8_t>({"256", "-1", R"("1")"});
  check_refused<float>({"1e39", R"("nan")", "NaN", R"("1")", ".5"});
  check_refused<Speed>({"0", "2", "40000", R"("")"});
  check_refused<char>({R"("")", R"("ab")", R"("ä")"});
  check_refused<std::string>(
      {R"("\ud800")", R"("\udc00\ud800")", R"("\x")", "\"\n\"", R"("\u12")", "\"\xC0\x80\"", "1"});
  check_refused<std::vector<std::uint8_t>>({R"("QQ")", R"("QR==")", R"("Q!==")", "[1]"});
  check_refused<std::set<int>>({"[1,1]", "[1,]", "{}"});
  check_refused<std::map<std::string, int>>({R"({"a":1,"a":2})"});
  check_refused<std::map<int, int>>({"[[1,1],[1,2]]", "[[1]]", "[[1,2,3]]"});
  check_refused<std::array<int, 2>>({"[1]", "[1,2,3]"});
  check_refused<std::variant<int, bool>>({"{}", R"({"i32":1,"bool":true})", R"({"text":""})", "1"});
  check_refused<std::chrono::sys_seconds>(
      {R"("2027-01-31T12:00:00.Z")", R"("2027-02-30T12:00:00Z")", R"("2027-01-31T12:00:60Z")",
       R"("2027-01-31T12:00:00")", R"("2027-01-31")", R"("2027-01-31T24:00:00Z")"});
  check_refused<std::chrono::sys_time<std::chrono::nanoseconds>>({R"("9999-01-01T00:00:00Z")"});
  check_refused<std::chrono::year_month_day>({R"("2027-13-01")", R"("27-1-1")"});
}

TEST_CASE("wire/json: values that JSON lacks stay valid text") {
  using limits = std::numeric_limits<double>;
  CHECK(to_json(std::array{limits::quiet_NaN(), limits::infinity(), -limits::infinity()}) ==
        R"(["NaN","Infinity","-Infinity"])");
  CHECK(std::isnan(from_json<float>(R"("NaN")")));
  CHECK(to_json(std::string("\xFF\xE2\x80\xAE\x7F\0", 6)) ==
        "\"\xEF\xBF\xBD\\u202e\\u007f\\u0000\"");
  const auto never = std::chrono::sys_seconds::max();
  CHECK(from_json<std::chrono::sys_seconds>(to_json(never)) == never);
}

#ifndef CASTY_WITHOUT_RAPIDCHECK
TEST_CASE("wire/json: round trips are exact") {
  CHECK(rc::check([](std::uint64_t bits, std::int64_t count, const std::vector<std::uint8_t>& bytes,
                     const std::vector<std::uint8_t>& letters) {
    Everything value = sample();
    const auto real = std::bit_cast<double>(bits * 0x9E3779B97F4A7C15U);
    const auto single = std::bit_cast<float>(static_cast<std::uint32_t>(bits) * 0x9E3779B9U);
    value.real = std::isnan(real) ? 0 : real;
    value.single = std::isnan(single) ? 0 : single;
    value.large = bits;
    value.time = decltype(value.time)(std::chrono::microseconds(count >> (bits % 16)));
    value.bytes.assign(std::as_bytes(std::span(bytes)).begin(),
                       std::as_bytes(std::span(bytes)).end());
    for (const std::uint8_t each : letters) {
      value.text += each < 0x80 ? std::string(1, static_cast<char>(each)) : "€";
    }
    RC_ASSERT(from_json<Everything>(to_json(value, {bits % 2 == 0})) == value);
  }));
}
#endif

struct Titled {
  const std::string title;
};

TEST_CASE("wire/json: a constant field can be written, although it cannot be read") {
  CHECK(casty::to_json(Titled{"tea"}) == R"({"title":"tea"})");
}

}  // namespace
