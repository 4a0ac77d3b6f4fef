#include "casty/testkit/linearizability.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"

namespace {

using casty::testkit::linearizability;
// A request above 0 writes its value. Each request returns the former value.
using entry = casty::testkit::history_entry<int, int>;
using history = std::vector<entry>;

int exchange(int& value, int request) {
  return std::exchange(value, request > 0 ? request : value);
}

casty::duration at(std::uint64_t time) {
  return casty::duration::nanoseconds(static_cast<std::int64_t>(time));
}

// Tries all orders, and all subsets of the unknown operations.
bool has_order(const history& entries, unsigned done, int value) {
  bool is_complete = true;
  for (std::size_t next = 0; next < entries.size(); ++next) {
    const entry& each = entries[next];
    bool is_possible = (done >> next & 1U) == 0;
    is_complete = is_complete && !(is_possible && each.reply);
    for (std::size_t other = 0; is_possible && other < entries.size(); ++other) {
      is_possible =
          (done >> other & 1U) != 0 || !entries[other].reply || entries[other].end >= each.start;
    }
    int changed = value;
    if (is_possible && exchange(changed, each.request) == each.reply.value_or(value) &&
        has_order(entries, done | 1U << next, changed)) {
      return true;
    }
  }
  return is_complete;
}

// Each operation takes effect at its position.
history true_history(casty::testkit::seeded_random& random, std::size_t size, int values) {
  history entries;
  int value = 0;
  for (std::size_t position = 0; position < size; ++position) {
    const auto request = static_cast<int>(random.next() % static_cast<unsigned>(values));
    entries.push_back({"", request, at(10 + position - random.next() % 4), exchange(value, request),
                       at(10 + position + random.next() % 4), position % 5});
  }
  return entries;
}

TEST_CASE("testkit/linearizability: it agrees with a trial of all orders, for random histories") {
#ifdef CASTY_FEW_SEEDS
  constexpr int histories = 5000;
#else
  constexpr int histories = 100'000;
#endif
  casty::testkit::seeded_random random(1);
  int valid = 0;
  int disagreements = 0;

  for (int each = 0; each < histories; ++each) {
    history entries = true_history(random, 7, 3);
    for (entry& changed : entries) {
      if (const std::uint64_t kind = random.next() % 12; kind < 4) {
        changed.reply = kind == 3 ? std::nullopt : std::optional(static_cast<int>(kind));
      }
    }
    const bool expected = has_order(entries, 0, 0);
    valid += expected ? 1 : 0;
    disagreements += bool(casty::testkit::linearizable(entries, 0, exchange)) == expected ? 0 : 1;
  }

  CHECK(disagreements == 0);
  CHECK(valid > histories / 5);
  CHECK(valid < histories * 4 / 5);
}

TEST_CASE("testkit/linearizability: it finds one lie in a long history, and names the operation") {
  casty::testkit::seeded_random random(2);
  history entries = true_history(random, 5000, 50);
  CHECK(casty::testkit::linearizable(entries, 0, exchange).verdict == linearizability::yes);

  entries[4000].reply = 99;
  const casty::testkit::linearizability_result result =
      casty::testkit::linearizable(entries, 0, exchange);

  CHECK(result.verdict == linearizability::no);
  CHECK(std::ranges::count(result.unordered, 4000) == 1);
  CHECK(result.text.find("operation 4000 of process 0") != std::string::npos);
}

TEST_CASE("testkit/linearizability: keys are independent, and the steps are limited") {
  const history entries{
      {"a", 1, at(0), 0, at(1)}, {"b", 0, at(2), 0, at(3)}, {"a", 0, at(2), 1, at(3)}};

  CHECK(casty::testkit::linearizable(entries, 0, exchange).verdict == linearizability::yes);
  CHECK(casty::testkit::linearizable(entries, 0, exchange, 1).verdict ==
        linearizability::undecided);
  CHECK_THROWS_WITH(
      (void)casty::testkit::linearizable(history{{"", 0, at(2), 0, at(1)}}, 0, exchange),
      doctest::Contains("operation 0 of the history ends before it starts"));
}

}  // namespace
