/// @file
/// An entity with reads and with several reasons for rejections, for routes_cli.py.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_map>
#include <variant>
#include <vector>

#include "casty/http/gateway.hpp"
#include "casty/persistence.hpp"

namespace shelves_test {

// clang-format off
// NOLINTBEGIN(readability-identifier-naming): types of the user
enum class Lack : std::uint8_t { not_found, not_found_yet };
struct Gone { int year; };
struct Busy {};
using Counts = std::unordered_map<std::string, int>;
using Counted = casty::verdict<int, Lack>;
using Taken = casty::verdict<casty::done, std::variant<Busy, Gone>>;
using Echoed = std::tuple<std::string, std::optional<bool>, int>;

// The member `access` of these two requests has no meaning for casty.
struct Stock { std::string item; std::optional<int> access;
               casty::reply_to<casty::done> reply_to; };
struct Take { using access = int; int year; casty::reply_to<Taken> reply_to; };

struct List { using access = casty::read_only; std::optional<std::uint8_t> buckets;
              casty::reply_to<Counts> reply_to; };
struct Count { using access = casty::read_only; std::string item;
               casty::reply_to<Counted> reply_to; };
struct Echo { using access = casty::read_only; std::string text; std::optional<bool> flag;
              casty::reply_to<Echoed> reply_to; int limit = 10; std::vector<int> skipped; };
struct Check { using access = casty::read_only; std::vector<int> numbers;
               casty::reply_to<casty::done> reply_to; };
struct Shelf : casty::protocol<Stock, Take, List, Count, Echo, Check> {};
struct Stocked { std::string item; };
// NOLINTEND(readability-identifier-naming)
// clang-format on

inline constexpr casty::entity_type<Shelf> shelves("shelves");

inline casty::entity_behavior<Shelf> shelf() {
  using context = casty::entity_context<Shelf, Stocked>;
  const auto stock = [](context& ctx, const Stock& m) { ctx.persist(Stocked{m.item}); };
  const auto take = [](context& /*ctx*/, const Take& m) {
    return m.year == 0 ? Taken(casty::rejected(Busy{})) : Taken(casty::rejected(Gone{m.year}));
  };
  // The number of buckets changes the order of the table.
  const auto list = [](const Counts& counts, const List& m) {
    return Counts(counts.begin(), counts.end(), m.buckets.value_or(0));
  };
  const auto count = [](const Counts& counts, const Count& m) -> Counted {
    if (!counts.contains(m.item)) {
      return casty::rejected(counts.empty() ? Lack::not_found_yet : Lack::not_found);
    }
    return counts.at(m.item);
  };
  const auto echo = [](const Echo& m) { return Echoed(m.text, m.flag, m.limit); };
  return casty::behaviors::entity(
      Counts(),
      casty::on_event<Stocked>([](Counts& counts, const Stocked& e) { ++counts[e.item]; }),
      casty::on_command<Shelf>(stock, take, list, count, echo, [](const Check& /*m*/) {}));
}

}  // namespace shelves_test
