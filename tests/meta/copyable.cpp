#include "casty/meta/copyable.hpp"

#include <any>
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <span>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>
#include <boost/optional/optional.hpp>
#include <boost/variant/variant.hpp>

namespace {

using casty::meta::is_copyable;
using Owned = std::vector<std::unique_ptr<int>>;
using Shared = std::vector<std::shared_ptr<int>>;

// Its constructor accepts a probe, but then does not compile.
struct Amount {
  Amount() = default;
  template <class Number>
  constexpr Amount(Number number) : cents(number.cents) {}
  int cents = 0;
};
struct Forwarded {
  Forwarded() = default;
  template <class Number>
    requires(!std::is_same_v<std::remove_cvref_t<Number>, Forwarded>)
  constexpr Forwarded(Number&& number) : cents(std::forward<Number>(number).cents) {}
  int cents = 0;
};
struct NoDefault {
  explicit NoDefault(int /*number*/) {}
};
struct Undefined;

template <class Field>
struct One {
  Field field;
};
template <class First, class Second, class Third = int>
struct Fields {
  First first;
  Second second;
  Third third;
};
template <class Base>
struct Derived : Base {
  int more;
};
template <class Part>
struct Tree {
  std::vector<Tree> children;
  std::map<int, std::vector<One<Tree>>> named;
  Part part;
};
template <class Part>
struct Packet {
  unsigned bits : 3;
  union {
    int number;
    float fraction;
  };
  Part part;
};

// NOLINTBEGIN(modernize-avoid-c-arrays): built-in arrays are the subject
template <class Part, bool Expected>
constexpr bool decides_for_its_holders() {
  static_assert(is_copyable<Part> == Expected);
  static_assert(is_copyable<std::map<int, std::unordered_map<int, Part>>> == Expected);
  static_assert(is_copyable<std::queue<Part>> == Expected);
  static_assert(is_copyable<std::array<Part, 1000>> == Expected);
  static_assert(is_copyable<One<const Part>> == Expected);
  static_assert(is_copyable<One<One<std::optional<Part>>>> == Expected);
  static_assert(is_copyable<One<std::variant<int, Part>>> == Expected);
  static_assert(is_copyable<One<std::pair<int, Part>>> == Expected);
  static_assert(is_copyable<One<std::tuple<Part>>> == Expected);
  static_assert(is_copyable<Derived<Part>> == Expected);
  static_assert(is_copyable<Derived<One<Part>>> == Expected);
  static_assert(is_copyable<Tree<Part>> == Expected);
  static_assert(is_copyable<Packet<Part>> == Expected);
  static_assert(is_copyable<Fields<Amount, Forwarded, Part>> == Expected);
  static_assert(is_copyable<Fields<std::any, std::function<void()>, Part>> == Expected);
  static_assert(is_copyable<Fields<std::optional<Amount>, Part, NoDefault>> == Expected);
  static_assert(is_copyable<Fields<Undefined&, const std::string&, Part>> == Expected);
  static_assert(is_copyable<One<Part[2][2]>> == Expected);
  static_assert(is_copyable<Fields<int, Part[500]>> == Expected);
  static_assert(is_copyable<Fields<char[4096], char[4096], Part>> == Expected);
  static_assert(is_copyable<Fields<NoDefault, char[4096], Part>> == Expected);
  static_assert(is_copyable<Fields<int[3], NoDefault, Part>> == Expected);
  static_assert(is_copyable<Fields<int[3], Amount, Part>> == Expected);
  static_assert(is_copyable<Fields<int[3], Forwarded, Part>> == Expected);
  static_assert(is_copyable<Fields<int[3], std::optional<Amount>, Part>> == Expected);
  return true;
}
static_assert(decides_for_its_holders<Owned, false>() && decides_for_its_holders<Shared, true>());
static_assert(is_copyable<Fields<int[2], const Owned&, std::string>>);
// NOLINTEND(modernize-avoid-c-arrays)

// These types refer to move-only values, but do not copy them.
static_assert(is_copyable<std::span<Owned>> && is_copyable<Owned::iterator>);
static_assert(is_copyable<Fields<std::shared_ptr<Owned>, std::reference_wrapper<Owned>, Owned*>>);
static_assert(is_copyable<Fields<std::string, const Owned&, Owned&>>);
static_assert(is_copyable<std::tuple<std::string, Owned&>>);
static_assert(is_copyable<int> && !is_copyable<std::unique_ptr<int>>);

static_assert(!is_copyable<boost::optional<std::unique_ptr<int>>>);
static_assert(!is_copyable<boost::variant<int, Owned>>);
static_assert(is_copyable<boost::optional<Owned&>>);
static_assert(is_copyable<boost::variant<int, std::string>>);

class Mixin {
 protected:
  Mixin(const Mixin& /*other*/) {}
};
static_assert(is_copyable<Derived<Mixin>>);

struct Cloning : Owned {
  Cloning() = default;
  Cloning(const Cloning& other) : Owned(other.size()) {}
};
struct Document {
  using value_type = Document;
  using allocator_type = std::allocator<Document>;
  std::string text;
};

TEST_CASE("meta/copyable: a user's class is not judged by its value_type") {
  CHECK(is_copyable<One<Cloning>>);
  CHECK(is_copyable<Document>);
}

}  // namespace
