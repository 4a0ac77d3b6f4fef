#include "casty/core/request.hpp"

#include <any>
#include <array>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;

using Reply = casty::reply_to<std::string>;

struct Empty {};
struct Nested {
  int number = 4;
  std::vector<int> numbers = {};
};
struct NestedReply {
  int number;
  casty::reply_to<int> reply_to;
};
struct ConvertsFromAll {
  template <class Type>
  ConvertsFromAll(Type&&) {}
};
struct ConvertsFromReply {
  ConvertsFromReply(Reply) {}
};
struct OnlyExplicit {
  explicit OnlyExplicit() = default;
  explicit OnlyExplicit(int) {}
};
struct Immovable {
  Immovable() = default;
  Immovable(const Immovable&) = delete;
};
enum class Scoped { one };
enum Plain { two };

template <class Field>
struct Before {
  Field field;
  Reply reply_to;
};
template <class Field>
struct After {
  Reply reply_to;
  Field field;
};
template <class Field>
struct Between {
  int number = 1;
  Field field;
  Reply reply_to;
  std::string text = {};
};

template <class Message, unsigned Position>
inline constexpr bool is_request_at = [] {
  if constexpr (casty::request<Message>) {
    return std::is_same_v<casty::reply_of<Message>, std::string> &&
           casty::detail::reply_at<Message> == Position;
  }
  return false;
}();

// A message may have fields of all these types, wherever its reply_to stands.
template <class... Fields>
inline constexpr bool are_possible =
    ((is_request_at<Before<Fields>, 1> && is_request_at<After<Fields>, 0> &&
      is_request_at<Between<Fields>, 2>) &&
     ...);

static_assert(are_possible<bool, double, const int, Scoped, Plain, const char*, int (*)(int)>);
static_assert(are_possible<std::string, const std::string, std::string_view, std::span<int>,
                           std::filesystem::path, std::vector<std::any>, std::array<int, 3>,
                           std::array<std::string, 3>, std::map<std::string, int>>);
static_assert(are_possible<std::optional<int>, std::optional<Nested>, std::optional<std::any>,
                           std::any, std::variant<int, std::string>, std::variant<std::any, int>,
                           std::tuple<int>, std::tuple<std::any>, std::pair<int, std::any>>);
static_assert(are_possible<std::function<void(std::any)>, std::unique_ptr<int>,
                           std::shared_ptr<int>, std::reference_wrapper<int>, std::chrono::seconds,
                           std::chrono::system_clock::time_point>);
static_assert(are_possible<casty::actor_ref<casty::protocol<int>>, casty::any_ref, casty::duration,
                           casty::result<int>>);
static_assert(are_possible<Empty, Nested, NestedReply, ConvertsFromAll, ConvertsFromReply,
                           OnlyExplicit, Immovable>);

// The shapes that Boost.PFR cannot bind, or that end g++ 12 with an internal error.
struct Braced {
  std::vector<int> numbers{1, 2};
  std::array<std::string, 3> names = {};
  std::map<std::string, int> counts = {{"one", 1}};
  Reply reply_to;
};
struct Array {
  int numbers[3];
  Reply reply_to;
};
struct Bits {
  unsigned low : 3;
  unsigned high : 5;
  Reply reply_to;
};
struct Numbered {
  int number;
};
struct Derived : Numbered {
  Reply reply_to;
  int more = 0;
};
struct Forty {
  int a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s;
  Reply reply_to;
  std::string A, B, C, D, E, F, G, H, I, J, K, L, M, N, O, P, Q, R, S, T;
};
static_assert(is_request_at<Braced, 3>);
static_assert(is_request_at<Array, 3>);
static_assert(is_request_at<Bits, 2>);
static_assert(is_request_at<Derived, 1>);
static_assert(is_request_at<Forty, 19>);

struct InBase : NestedReply {};
struct Constructed {
  Constructed(int number, Reply reply_to);
  int number;
  Reply reply_to;
};
static_assert(casty::request<InBase> && !casty::request<NestedReply*>);
static_assert(!casty::request<Before<Reply>> && !casty::request<Constructed>);
static_assert(!casty::request<Empty> && !casty::request<Nested>);
// The reply_to of an ask is a temporary, to which no field may refer.
struct WithReference {
  int number;
  const Reply& reply_to;
};
struct WithConstant {
  int number;
  const Reply reply_to;
};
static_assert(!casty::request<WithReference> && casty::request<WithConstant>);

struct Shapes : casty::protocol<Braced, Array, Bits, Derived> {};

casty::behavior<Shapes> shapes() {
  return behaviors::receive<Shapes>(
      [](const Braced& m) {
        m.reply_to.tell(m.names[0] + std::to_string(m.numbers.size() + m.counts.size()));
        return behaviors::same;
      },
      [](const Array& m) {
        m.reply_to.tell(std::to_string(m.numbers[0] + m.numbers[1] + m.numbers[2]));
        return behaviors::same;
      },
      [](const Bits& m) {
        m.reply_to.tell(std::to_string(m.low) + std::to_string(m.high));
        return behaviors::same;
      },
      [](const Derived& m) {
        m.reply_to.tell(std::to_string(m.number) + std::to_string(m.more));
        return behaviors::same;
      });
}

TEST_CASE(
    "core/request: messages with arrays, bit fields, base classes and braced defaults can be "
    "asked") {
  casty::testkit::test_system system;
  const auto to = system.spawn(shapes());

  CHECK(system.ask(to, [](Reply reply) { return Braced{.reply_to = reply}; }).get() == "3");
  CHECK(system
            .ask<Braced>(to, std::vector{1}, std::array<std::string, 3>{"a"},
                         std::map<std::string, int>{})
            .get() == "a1");
  CHECK(system.ask<Array>(to, 1, 2, 3).get() == "6");
  CHECK(system.ask(to, [](auto reply) { return Array{{4, 5, 6}, reply}; }).get() == "15");
  CHECK(system.ask<Bits>(to, 7U, 31U).get() == "731");
  CHECK(system.ask<Derived>(to, Numbered{1}, 2).get() == "12");
}

}  // namespace
