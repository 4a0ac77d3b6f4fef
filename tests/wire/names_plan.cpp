// Stored values that a program with other names reads.
#include "wire/names_plan.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/wire/codec.hpp"
#include "support/changed_names.hpp"
#include "wire/json_writer.hpp"

namespace names_plan_test {

enum class colors : std::uint8_t { red, green, count };
enum class more_colors : std::uint8_t { red, green, blue, count };
enum class rights : std::uint8_t { read = 1, write = 2 };
enum class more_rights : std::uint8_t { read = 1, list = 2, write = 4 };
enum class appended_rights : std::uint8_t { read = 1, write = 2, list = 4 };

namespace card {
struct Paid {
  int cents = 0;
};
}  // namespace card
namespace cash {
struct Paid {
  int cents = 0;
};
}  // namespace cash

struct Stamp {
  std::chrono::system_clock::time_point time;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(time);
  }
};

namespace {

namespace wire = casty::wire;
using namespace support::names;
using doctest::Contains;

template <class Read, class Written>
Read reread(const Written& value) {
  wire::byte_buffer bytes;
  wire::encode_stored(bytes, value);
  return wire::decode_stored<Read>(wire::detail::labels_of<Written>().whole, bytes.view());
}

template <class Read, class Written>
std::string refusal_of(const Written& value) {
  try {
    (void)reread<Read>(value);
  } catch (const casty::error& refused) {
    CHECK(refused.code() == casty::errc::schema_mismatch);
    return refused.what();
  }
  return {};
}

TEST_CASE("wire/names_plan: an enumerator keeps its name wherever it is in a type") {
  using before = original_status;
  using after = inserted_status;

  CHECK(reread<after>(before::refunded) == after::refunded);
  CHECK(reread<before>(after::paid) == before::paid);
  CHECK(reread<Became<after>>(Became{before::paid}).status == after::paid);
  CHECK(reread<std::optional<after>>(std::optional(before::paid)) == after::paid);
  CHECK(reread<std::vector<after>>(std::vector{before::open, before::paid}) ==
        std::vector{after::open, after::paid});
  CHECK(reread<std::map<after, after>>(std::map{std::pair(before::paid, before::refunded)}) ==
        std::map{std::pair(after::paid, after::refunded)});
  CHECK(std::get<1>(reread<std::variant<int, after>>(std::variant<int, before>(before::paid))) ==
        after::paid);
}

TEST_CASE("wire/names_plan: only a value with an unknown enumerator is refused") {
  CHECK(refusal_of<original_status>(appended_status::cancelled).c_str() ==
        Contains("the value 3 of original_status, whose enumerator this program lacks"));
  CHECK(reread<original_status>(appended_status::paid) == original_status::paid);

  CHECK(reread<more_colors>(colors::green) == more_colors::green);
  CHECK(refusal_of<colors>(more_colors::blue) != "");
}

TEST_CASE("wire/names_plan: a renamed enumerator keeps its value") {
  CHECK(reread<renamed_status>(original_status::paid) == renamed_status::settled);
}

TEST_CASE("wire/names_plan: a combination of flags is refused only if a flag has moved") {
  constexpr auto both = rights{3};

  CHECK(reread<appended_rights>(both) == appended_rights{3});
  CHECK(reread<more_rights>(rights::write) == more_rights::write);
  CHECK(refusal_of<more_rights>(both) != "");
}

TEST_CASE("wire/names_plan: a moved field is refused, with the remedy") {
  const std::string refusal = refusal_of<PaidWithFee>(Paid{5000});

  CHECK(refusal.c_str() == Contains("'cents' is field 2 of Paid here, and field 1 there"));
  CHECK(refusal.c_str() == Contains("a new version and an upcaster"));
  CHECK(refusal_of<std::vector<PaidWithFee>>(std::vector{Paid{1}}) != "");
}

TEST_CASE(
    "wire/names_plan: names_revision accepts an exchange, and an upcaster gets the old names") {
  CHECK(reread<Became<exchanged_status>>(Became{original_status::paid}).status ==
        exchanged_status::open);
  CHECK(reread<Became2<exchanged_status>>(Became{inserted_status::paid}).status ==
        exchanged_status::paid);
}

TEST_CASE("wire/names_plan: exchanged alternatives with one short name are refused") {
  using before = std::variant<card::Paid, cash::Paid>;
  using after = std::variant<cash::Paid, card::Paid>;

  CHECK(refusal_of<after>(before(card::Paid{5})).c_str() == Contains("is alternative 1"));
}

TEST_CASE("wire/names_plan: a multiset is not read as a set") {
  CHECK(refusal_of<std::set<int>>(std::multiset{1, 1}).c_str() == Contains("can repeat there"));
  CHECK(reread<std::multiset<int>>(std::set{1, 2}).size() == 2);
}

TEST_CASE("wire/names_plan: a time in the unit of another standard library is refused") {
  using clock = std::chrono::system_clock;
  constexpr bool has_nanoseconds = clock::period::den == std::nano::den;
  constexpr std::int64_t seconds = 1'800'000'000;
  wire::byte_buffer bytes;
  bytes.append_number(seconds * (has_nanoseconds ? std::micro::den : std::nano::den));
  const std::string description =
      (has_nanoseconds ? "#[%]" : "#[&]") + std::string(wire::description_of<Stamp>);

  CHECK_THROWS_WITH_AS(
      (void)wire::decode_stored<Stamp>({wire::name_of<Stamp>, 1, description}, bytes.view()),
      Contains("a factor of 1,000"), casty::error);
}

TEST_CASE("wire/names_plan: JSON shows the enumerator that the writer has meant") {
  wire::byte_buffer bytes;
  wire::encode_stored(bytes, Became{original_status::paid});
  const wire::form_tree forms(wire::detail::labels_of<Became<original_status>>().titled,
                              wire::detail::compared_names_of<Became<inserted_status>>);

  CHECK(wire::write_json(*forms.root(), bytes.view(), {}) == R"({"status":"paid"})");
}

}  // namespace

}  // namespace names_plan_test
