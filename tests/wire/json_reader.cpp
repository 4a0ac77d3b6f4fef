// The rules for the JSON and the queries of requests.
#include "wire/json_reader.hpp"

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/wire/codec.hpp"
#include "support/json_enums.hpp"
#include "wire/json_query.hpp"

namespace json_reader_test {

namespace wire = casty::wire;
namespace chrono = std::chrono;
using namespace json_enums;
using Instant = chrono::sys_time<chrono::nanoseconds>;

// The JSON of the value that `read` returns, or "POINTER: REASON".
template <class Read>
std::string outcome_of(const wire::form_tree& forms, const Read& read) {
  try {
    const std::string bytes = read(*forms.root()).bytes;
    return wire::detail::json_of_bytes(forms, std::as_bytes(std::span(bytes)), {});
  } catch (const casty::json_error& mistake) {
    return std::string(mistake.pointer()) + ": " + std::string(mistake.reason());
  }
}

template <class Type>
std::string read_as(std::string_view json) {
  return outcome_of(wire::detail::forms_of<Type>(), [json](const wire::form& type) {
    return wire::read_request(type, json, wire::omitted_fields::empty);
  });
}

TEST_CASE("wire/json_reader: an integer may have each spelling of its exact value") {
  CHECK(read_as<std::vector<std::int64_t>>(R"([1e3,1.0E7,1200e-2,0.05e+2,-0.0,"007","2.0"])") ==
        "[1000,10000000,12,5,0,7,2]");
  CHECK(read_as<std::uint64_t>("9.007199254740991e15") == "9007199254740991");
  CHECK(read_as<std::uint64_t>("0e99999999999999999999999") == "0");
  for (const char* const each : {"1e-1", "1.25e1", "1.8446744073709551616e19", R"("1e3")",
                                 "1e99999999999999999999999", "1e-99999999999999999999999"}) {
    CAPTURE(each);
    CHECK(read_as<std::uint64_t>(each).starts_with(": expected a whole number from 0"));
  }
}

TEST_CASE("wire/json_reader: a number that may be rounded or grouped is refused") {
  for (const char* const each : {"1.2345678901234568e+18", "9007199254740992.0", "-1E18"}) {
    CAPTURE(each);
    CHECK(read_as<std::int64_t>(each).find("has probably been rounded") != std::string::npos);
  }
  CHECK(read_as<std::int64_t>(R"("1.000")").starts_with(": the point may separate thousands"));
  CHECK(read_as<std::int64_t>("1234567890123456789") == "1234567890123456789");
  CHECK(casty::from_json<std::uint64_t>("1.8446744073709551615e19") == UINT64_MAX);
}

template <class Time>
void check_round_trips() {
  const chrono::sys_days last_day = chrono::year::max() / 12 / 31;
  const chrono::sys_days first_day = chrono::year::min() / 1 / 1;
  for (const Time each : {Time::max(), Time::min(), Time(last_day), Time(first_day)}) {
    CHECK(read_as<Time>(casty::to_json(each)) == casty::to_json(each));
  }
}

TEST_CASE(
    "wire/json_reader: a request may have the counts that casty writes for never and always") {
  CHECK(read_as<chrono::sys_days>("20270131").starts_with(": a number"));
  CHECK(read_as<chrono::sys_seconds>("631152000000").starts_with(": a number"));  // 1990 in ms
  check_round_trips<chrono::sys_days>();
  check_round_trips<chrono::sys_seconds>();
  check_round_trips<chrono::sys_time<chrono::milliseconds>>();
}

TEST_CASE("wire/json_reader: only from_json takes a count for an ordinary time") {
  const std::string refusal =
      ": a number cannot stand for a time; expected a time of RFC 3339, such as "
      "2027-01-31T12:00:00Z";
  for (const char* const each :
       {"0", "1801396800", R"("1801396800")", "1801396800000", R"("20270131")", "1801396800.5"}) {
    CAPTURE(each);
    CHECK(read_as<chrono::sys_seconds>(each) == refusal);
  }
  CHECK(read_as<chrono::sys_days>("20849") == refusal);
  CHECK(read_as<Instant>("1801396800000000000") == refusal);
  CHECK(casty::from_json<Instant>("5").time_since_epoch().count() == 5);
}

TEST_CASE("wire/json_reader: a time is rounded down to the unit of its field") {
  CHECK(read_as<chrono::sys_seconds>(R"("1969-12-31T23:59:59.9999999Z")") ==
        R"("1969-12-31T23:59:59Z")");
  CHECK(read_as<Instant>(R"("2017-01-01T00:59:60.5+01:00")") ==
        R"("2016-12-31T23:59:59.999999999Z")");
  CHECK(read_as<chrono::sys_days>(R"("2027-01-31")") == R"("2027-01-31T00:00:00Z")");
}

TEST_CASE("wire/json_reader: an error names the cause for the spellings of other languages") {
  const auto cause = [](const std::string& time) {
    const std::string outcome = read_as<Instant>('"' + time + '"');
    return outcome.substr(2, outcome.find(';') - 2);
  };

  CHECK(cause("2027-01-31T12:00:00.123456") == "the time zone is missing");
  CHECK(cause("2027-01-31 12:00:00+00:00") == "a T must separate the date from the time");
  CHECK(cause("2027-01-31T12:00+01:00") == "the seconds are missing");
  CHECK(cause("2027-01-31T12:00:00Z[UTC]") == "the name of a time zone follows the offset");
  CHECK(cause("2027-01-31T12:00:00+0000").starts_with("the time zone is not Z"));
  CHECK(cause("2027-01-31") == "the time of day is missing");
  CHECK(cause("0001-01-01T00:00:00Z").starts_with("the field can hold only times from 1677-"));
  CHECK(read_as<chrono::year_month_day>(R"("2027-01-31T00:00:00Z")").ends_with("time of day"));
  CHECK(read_as<chrono::seconds>(R"("PT1M")").ends_with("in units of 1 s"));
  CHECK(read_as<double>("-Infinity").ends_with("quotes around NaN and Infinity"));
  CHECK(read_as<std::string>("null").ends_with("may be null"));
  CHECK(read_as<std::int32_t>(R"("5")").ends_with("without quotes"));
  CHECK(read_as<std::vector<std::int64_t>>("[1, ]").ends_with("comma after the last element"));
  CHECK(read_as<std::int32_t>("1 // one").ends_with("no comments"));
}

TEST_CASE("wire/json_reader: null is an empty container, unless an optional holds that") {
  CHECK(read_as<std::vector<std::int64_t>>("null") == "[]");
  CHECK(read_as<std::vector<std::uint8_t>>("null") == R"("")");
  CHECK(read_as<std::map<std::string, int>>("null") == "{}");
  CHECK(read_as<std::optional<std::vector<std::int64_t>>>("null") == "null");
}

TEST_CASE("wire/json_reader: a number that may be an enumerator needs names_only = false") {
  CHECK(read_as<Currency>("-1").ends_with("names_only = false"));
  CHECK(read_as<Wide>(R"("9223372036854775807")").ends_with("names_only = false"));
  CHECK(read_as<Rights>("11").ends_with("names_only = false"));
  CHECK(read_as<Mode>("3").ends_with("names_only = false"));
  CHECK(read_as<Numbered>("999") == "999");
  CHECK(read_as<Numbered>(R"("last")").ends_with("outside 0 to 127 as its number"));
  CHECK(read_as<std::vector<Box<int>::Kind>>(R"(["flat","tall"])") == R"(["flat","tall"])");
}

TEST_CASE("wire/json_reader: a number that is known to be no enumerator is refused") {
  CHECK(read_as<Level>("3") == ": expected one of: low, middle, high");
  CHECK(read_as<Rights>("4") == ": expected one of: read, write, share");
  CHECK(read_as<Toggle>("200") == ": expected one of: off, on");
  CHECK(read_as<Size>("200") == ": expected one of: small, large");
}

struct Booking {
  std::vector<Currency> currencies;
  std::optional<chrono::sys_days> day;
  std::optional<Numbered> code;
};

TEST_CASE("wire/json_reader: a request must not have a day with a time, or a number without name") {
  CHECK(read_as<Booking>(R"({"currencies":[840]})").ends_with("names_only = false"));
  CHECK(read_as<Booking>(R"({"currencies":[],"day":"2027-01-31T00:00:00+01:00"})")
            .ends_with("send a date such as 2027-01-31"));
  CHECK(read_as<Booking>(R"({"currencies":["cad"],"day":"2027-01-31T01:00:00+01:00","code":999})")
            .ends_with(R"("code":999})"));
}

namespace {

// NOLINTBEGIN(readability-identifier-naming): types of the user
enum class Door : std::uint8_t { open, shut };
enum class Side : std::uint8_t { buy = 1, sell = 2 };
enum class Stage : std::uint8_t { open, paid, packed, sent = 4, lost = 5 };  // 3 was removed
enum class Days : std::uint8_t { none, friday = 1, saturday = 2, sunday = 4, all = 7 };
// NOLINTEND(readability-identifier-naming)

}  // namespace

TEST_CASE("wire/json_reader: an enumerator needs its name, wherever its enum is declared") {
  CHECK(read_as<Door>("1") == ": expected one of: open, shut");
  CHECK(read_as<Box<int>::Kind>("1") == ": expected one of: flat, tall");
  CHECK(read_as<Box<Door>::Kind>("0") == ": expected one of: flat, tall");
}

TEST_CASE("wire/json_reader: an enum without an operator has flags only if its values are bits") {
  CHECK(read_as<Side>("0") == ": expected one of: buy, sell");
  CHECK(read_as<Side>("3") == ": expected one of: buy, sell");
  CHECK(read_as<Stage>("3") == ": expected one of: open, paid, packed, sent, lost");
  CHECK(read_as<Days>("6").ends_with("names_only = false"));
}

TEST_CASE("wire/json_reader: from_json reads the unusual values that to_json writes") {
  const chrono::year_month_day invalid{};

  CHECK(casty::from_json<Level>(casty::to_json(Level{3})) == Level{3});
  CHECK(casty::from_json<chrono::year_month_day>(casty::to_json(invalid)) == invalid);
  CHECK(read_as<chrono::year_month_day>(casty::to_json(invalid)).starts_with(": expected a date"));
}

template <class Element>
std::size_t memory_of_nulls(std::size_t count) {
  std::string json = "[null";
  for (std::size_t at = 1; at < count; ++at) {
    json += ",null";
  }
  return wire::read_request(*wire::detail::forms_of<std::vector<Element>>().root(), json + ']',
                            wire::omitted_fields::empty)
      .memory_bytes;
}

TEST_CASE("wire/json_reader: the memory of a request counts its elements and their copies") {
  using Page = std::optional<std::array<std::int64_t, 512>>;

  CHECK(memory_of_nulls<Page>(1000) / sizeof(Page) == 1024 + 1000);
  CHECK(memory_of_nulls<std::deque<int>>(1000) > 1'000'000);
  CHECK_THROWS_AS(memory_of_nulls<Page>(10'000), wire::json_too_large);
}

struct Search {
  std::string text;
  std::optional<std::int32_t> limit;
  std::optional<bool> all;
  std::optional<chrono::sys_seconds> since;
  std::optional<std::vector<std::int64_t>> ids;
};

std::string search(const std::vector<wire::query_parameter>& parameters) {
  return outcome_of(wire::detail::forms_of<Search>(), [&parameters](const wire::form& type) {
    return wire::read_query(type, parameters, wire::omitted_fields::empty);
  });
}

TEST_CASE("wire/json_query: the type of a field decides how its parameter is read") {
  CHECK(search({{"text", "1e3"},
                {"limit", "1e3"},
                {"all", "true"},
                {"since", "2027-01-31T12:00:00+01:00"}}) ==
        R"({"text":"1e3","limit":1000,"all":true,"since":"2027-01-31T11:00:00Z","ids":null})");
  CHECK(search({{"text", "null"}}).starts_with(R"({"text":"null","limit":null)"));
  CHECK(search({{"text", R"(","\n)"}}).starts_with(R"({"text":"\",\"\\n",)"));
}

struct Seat {
  std::int32_t number = 0;
  std::optional<std::int32_t> row = 1;

  friend auto operator<=>(const Seat&, const Seat&) = default;
};

TEST_CASE("wire/json_reader: two keys that differ only in a default are refused") {
  const auto seats_of = [](std::string_view json) {
    const wire::form_tree& forms = wire::detail::forms_of<std::set<Seat>>();
    const std::string bytes =
        wire::read_request(*forms.root(), json, wire::omitted_fields::initialized).bytes;
    static constexpr wire::detail::value_kind kind{"seats"};
    wire::detail::value_reading reading(kind, std::as_bytes(std::span(bytes)),
                                        wire::missing_fields::marked, wire::detail::origin::peer,
                                        nullptr, nullptr);
    std::set<Seat> seats;
    reading.archive()(seats);
    return seats;
  };

  CHECK(seats_of(R"([{"number":7},{"number":7,"row":2}])").size() == 2);
  CHECK_THROWS_WITH(seats_of(R"([{"number":7},{"number":7,"row":1}])"),
                    doctest::Contains("repeats a key"));
}

TEST_CASE("wire/json_query: a wrong parameter is named") {
  for (const char* const each : {"", "null", "5x", "05", "\t5", "-", R"(5,"all":true)"}) {
    CAPTURE(each);
    CHECK(search({{"limit", each}}) == "/limit: expected a whole number");
  }
  CHECK(search({}) == "/text: the field is missing");
  CHECK(search({{"text", "a"}, {"text", "b"}}) == "/text: the name is repeated");
  CHECK(search({{"text", "\xFF"}}) == "/text: expected UTF-8");
  CHECK(search({{"all", "True"}}) == "/all: expected true or false");
  CHECK(search({{"page", "1"}}).starts_with("/page: the name is unknown"));
  CHECK(search({{"ids", "[1]"}}).starts_with("/ids: a query cannot hold"));
  CHECK(search({{"since", "1801396800"}}).starts_with("/since: a number cannot stand"));
  CHECK(search({{"since", "2027-01-31T12:00:00 01:00"}}).ends_with("write '+' as %2B"));
  CHECK(search({{"since", "2027-01-31 12:00:00+01:00"}}).starts_with("/since: a T must"));
}

}  // namespace json_reader_test
