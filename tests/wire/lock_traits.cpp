// Changes that lose or misread data, although the schemas fit.
#include "wire/lock_traits.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include <doctest/doctest.h>

#include "support/enum_types.hpp"
#include "support/miscounted_types.hpp"

namespace lock_traits_test {

struct Empty {};
template <class Part>
struct With {
  Part part;
};
struct Tree {
  std::vector<Tree> children;
  std::multiset<int> marks;
};

template <class Number>
struct Hidden {
  Number number = 7;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(number);
  }
};
using Metres = Hidden<float>;
using Steps = Hidden<std::int32_t>;
using Paces = Hidden<std::uint32_t>;
using Strides = Hidden<std::int64_t>;

}  // namespace lock_traits_test

using namespace lock_traits_test;

template <>
struct casty::schema<Empty> {
  static constexpr std::string_view name = "Event";
};
template <class Part>
struct casty::schema<With<Part>> : schema<Empty> {};
template <>
struct casty::schema<Metres> {
  static constexpr std::string_view name = "Metres";
};
template <>
struct casty::schema<Steps> {
  static constexpr std::string_view name = "Steps";
  static Steps sample() { return {}; }
};
template <>
struct casty::schema<Paces> {
  static constexpr std::string_view name = "Paces";
  static Paces sample() { return {}; }
};
template <>
struct casty::schema<Strides> {
  static constexpr std::string_view name = "Strides";
  static constexpr std::string_view former_names[] = {"Metres", "Steps"};
  static Strides sample() { return {}; }
};

namespace lock_traits_test {
namespace {

namespace wire = casty::wire;
using namespace enum_types;

template <class Next, template <class...> class Role = wire::stored>
std::string verdict_on(const std::string& lock) {
  const wire::lock_finding found = wire::check_lock<Role<Next>>(lock).at(0);
  return std::string(to_string(found.verdict)) + ": " + found.reason;
}
template <class First, class Next>
std::string change() {
  return verdict_on<With<Next>>(wire::schema_lock<With<First>>());
}
template <class Type>
std::string lock_of_0_5() {
  std::string lock = wire::schema_lock<Type>();
  for (std::size_t at = lock.find('#'); at != std::string::npos; at = lock.find('#')) {
    lock.erase(at, lock.find('\n', at) + 1 - at);
  }
  return lock;
}

TEST_CASE("wire/lock_traits: a class with another name needs a former name or an equal sample") {
  CHECK(change<Metres, Steps>().starts_with("broken: field 1 of Event: Steps here, Metres there"));
  CHECK(change<std::vector<Metres>, std::vector<Steps>>().starts_with("broken"));
  CHECK(change<Steps, Paces>().starts_with("compatible"));
  CHECK(change<Metres, Strides>().starts_with("compatible"));
  CHECK(change<Steps, Strides>().ends_with("their samples differ"));
}

TEST_CASE("wire/lock_traits: a container with unique keys cannot read repeated keys") {
  CHECK(change<std::multimap<int, int>, std::map<int, int>>() ==
        "broken: field 1 of Event: keys are unique here, but can repeat there");
  CHECK(change<std::multimap<int, int>, std::unordered_map<int, int>>().starts_with("broken"));
  CHECK(change<std::multiset<int>, std::set<int>>().starts_with("broken"));
  CHECK(change<std::multiset<int>, std::unordered_set<int>>().starts_with("broken"));
  CHECK(change<std::set<int>, std::multiset<int>>().starts_with("no_rollback"));
  CHECK(change<std::set<int>, std::unordered_set<int>>() == "same: ");
  CHECK(change<Tree, Tree>() == "same: ");
}

TEST_CASE("wire/lock_traits: an enum cannot gain, lose or replace functions for cereal") {
  CHECK(change<Plain, AsText>() ==
        "broken: field 1 of Event: the enum AsText has gained functions for cereal");
  CHECK(change<Reversed, Plain>().ends_with("has lost its functions for cereal"));
  CHECK(change<AsText, Split>().ends_with("has other functions for cereal"));
  CHECK(change<AsText, AsText>() == "same: ");
  CHECK(change<Plain, ForTextArchives>() == "same: ");
}

TEST_CASE("wire/lock_traits: an enum can be skipped only if it has the size in its schema") {
  using Texts = With<std::vector<AsText>>;
  const std::string without_field = wire::schema_lock<Empty>();

  CHECK(verdict_on<Texts>(without_field).starts_with("no_rollback: field 1 of Event: it is added"));
  CHECK(verdict_on<Texts, wire::sent>(without_field).starts_with("broken"));
  CHECK(verdict_on<Empty>(wire::schema_lock<Texts>()).starts_with("broken"));
  CHECK(verdict_on<With<Reversed>>(without_field).starts_with("compatible"));
  CHECK(verdict_on<Empty>(wire::schema_lock<With<Reversed>>()).starts_with("compatible"));
  CHECK(verdict_on<With<Tree>>(without_field).starts_with("compatible"));
}

TEST_CASE("wire/lock_traits: a lock without traits accepts unchanged types") {
  CHECK(verdict_on<With<AsText>>(lock_of_0_5<With<AsText>>()) == "same: ");
  CHECK(verdict_on<Tree>(lock_of_0_5<Tree>()) == "same: ");
  CHECK(verdict_on<Empty>(lock_of_0_5<Empty>()) == "same: ");
}

TEST_CASE("wire/lock_traits: a struct that was stored without its fields is broken") {
  using miscounted::Paid;

  CHECK(verdict_on<With<Paid>>(lock_of_0_5<With<Empty>>())
            .starts_with("broken: miscounted::Paid has no fields there"));
  CHECK(change<Empty, Paid>().starts_with("compatible"));
  CHECK(verdict_on<With<Plain>>(lock_of_0_5<Empty>()).starts_with("compatible"));
}

}  // namespace
}  // namespace lock_traits_test
