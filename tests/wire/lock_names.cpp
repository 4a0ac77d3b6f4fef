// Changes that only the names show, and new alternatives of variants.
#include "wire/lock_names.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "support/json_types.hpp"

namespace lock_names_test {

// clang-format off
struct Released { std::string from, to; std::int64_t cents; };
struct Swapped { std::string to, from; std::int64_t cents; };
struct Inserted { std::string from, to; std::int64_t fee, cents; };
struct Renamed { std::string from, to; std::int64_t amount; };
struct Appended { std::string from, to; std::int64_t cents, fee; };
struct Upcasted { std::string to, from; std::int64_t cents; };
struct WithoutDefault { std::string from, to; std::int64_t cents; json_types::Money fee; };

// NOLINTBEGIN(readability-identifier-naming): types of the user
enum class Status : char { held, paid, refunded };
enum class Shifted : char { held, charging, paid, refunded };
enum class Extended : char { held, paid, refunded, lost = 100 };
enum class Reworded : char { reserved, paid, refunded };
// NOLINTEND(readability-identifier-naming)
struct Card { std::string token; };
struct Voucher { std::string code; };
struct Invoice { std::string address; };
template <class Part> struct With { std::vector<Part> parts; };
struct Tree { std::vector<Tree> children; Status status; };
// clang-format on

struct Name {
  static constexpr std::string_view name = "Sent money";
};

}  // namespace lock_names_test

using namespace lock_names_test;

// clang-format off
template <> struct casty::schema<Released> : Name {};
template <> struct casty::schema<Swapped> : Name {};
template <> struct casty::schema<Inserted> : Name {};
template <> struct casty::schema<Renamed> : Name {};
template <> struct casty::schema<Appended> : Name {};
template <> struct casty::schema<WithoutDefault> : Name {};
template <class Part>
struct casty::schema<With<Part>> { static constexpr std::string_view name = "With"; };
// clang-format on
template <>
struct casty::schema<Upcasted> : Name {
  static constexpr std::uint32_t version = 2;
  static Upcasted upcast(const Released& older) { return {older.to, older.from, older.cents}; }
};

namespace {

namespace wire = casty::wire;

template <class Next, template <class...> class Role = wire::stored>
std::string verdict_on(const std::string& lock) {
  const wire::lock_finding found = wire::check_lock<Role<Next>>(lock).at(0);
  return std::string(to_string(found.verdict)) + ": " + found.reason;
}
template <class First, class Next>
std::string verdict() {
  const std::string lock = wire::schema_lock<First>();
  const std::string as_sent = verdict_on<Next, wire::sent>(lock);
  CHECK(as_sent.substr(0, 5) == verdict_on<Next>(lock).substr(0, 5));
  return verdict_on<Next>(lock);
}

TEST_CASE("wire/lock_names: a field that has moved is broken") {
  CHECK(verdict<Released, Released>() == "same: ");
  CHECK(verdict<Released, Swapped>() ==
        "broken: 'from' is field 2 of Sent money here, and field 1 there");
  CHECK(verdict<Released, Inserted>().starts_with("broken: 'cents' is field 4"));
  CHECK(verdict<With<Released>, With<Swapped>>().starts_with("broken: 'from'"));
  CHECK(verdict<Released, Renamed>() == "compatible: field 3 of Sent money was 'cents'");
  CHECK(verdict<Released, Appended>().starts_with("compatible"));
  CHECK(verdict<Released, WithoutDefault>().ends_with("is new, and has no default"));
}

TEST_CASE("wire/lock_names: a new version may move fields, but its former type may not") {
  CHECK(verdict_on<Upcasted>(wire::schema_lock<Released>()).starts_with("no_rollback"));
  CHECK(verdict_on<Upcasted>(wire::schema_lock<Swapped>()).starts_with("broken: 'to'"));
}

TEST_CASE("wire/lock_names: an enumerator or an alternative that has moved is broken") {
  CHECK(verdict<With<Status>, With<Shifted>>() ==
        "broken: 'paid' is value 2 of Shifted here, and value 1 there");
  CHECK(verdict<With<Status>, With<Extended>>() == "no_rollback: value 100 of Extended is new");
  CHECK(verdict<With<Extended>, With<Status>>().starts_with("broken: 'lost', value 100"));
  CHECK(verdict<With<std::variant<Card, Voucher>>, With<std::variant<Voucher, Card>>>().starts_with(
      "broken"));
}

TEST_CASE("wire/lock_names: a renamed enumerator is compatible, and does not hide a new one") {
  CHECK(verdict<With<Reworded>, With<Status>>() == "compatible: value 0 of Status was 'reserved'");
  CHECK(verdict<With<Reworded>, With<Extended>>() == "no_rollback: value 100 of Extended is new");
}

TEST_CASE("wire/lock_names: a lock without names gives the verdicts of its schemas") {
  const std::string lock = wire::schema_lock<Released>();

  CHECK(verdict_on<Swapped>(lock.substr(0, lock.find("\nnames "))) == "same: ");
  CHECK(
      wire::schema_lock<Tree>().ends_with("names lock_names_test::Tree/1 @ children status\n"
                                          "names lock_names_test::Tree/1 @2 held paid refunded\n"));
}

TEST_CASE("wire/lock_names: a variant can gain a last alternative") {
  using Older = With<std::variant<Card, Voucher>>;
  using Newer = With<std::variant<Card, Voucher, Invoice>>;
  const auto read = []<class Reader, class Writer>(const Reader& /*type*/, const Writer& value) {
    wire::byte_buffer bytes;
    wire::encode_stored(bytes, value);
    return wire::decode_stored<Reader>(wire::label_of<Writer>, bytes.view()).parts.at(0).index();
  };

  CHECK(verdict<Older, Newer>() == "no_rollback: alternative 3 in field 1 of With is new");
  CHECK(verdict<Newer, Older>() == "broken: alternative 3 in field 1 of With is removed");
  CHECK(read(Newer{}, Older{{Voucher{"x"}}}) == 1);
  CHECK(read(Older{}, Newer{{Voucher{"x"}}}) == 1);
  CHECK_THROWS_WITH(read(Older{}, Newer{{Invoice{"x"}}}), doctest::Contains("schema_mismatch"));
  CHECK(wire::is_newer<Older>(wire::label_of<Newer>));
}

}  // namespace
