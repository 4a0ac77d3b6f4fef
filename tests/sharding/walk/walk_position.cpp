#include "sharding/walk/walk_position.hpp"

#include <cstddef>
#include <cstdint>
#include <random>
#include <string>

#include <doctest/doctest.h>

#include "casty/persistence/journal.hpp"

namespace walk_position_test {

using casty::sharding::walk_position;

// Returns the name that the step has visited, or an empty one.
std::string take_step(walk_position& position, const std::string& names) {
  for (const char each : names) {
    const std::string name(1, each);
    if (name > position.passed) {
      const bool is_visited = position.is_ahead(name);
      position.pass(name);
      return is_visited ? name : "";
    }
  }
  position.pass_last_name();
  return "";
}

std::string walk(walk_position& position, const std::string& names, std::size_t visits_max) {
  std::string visited;
  while (!position.is_finished && visited.size() < visits_max) {
    visited += take_step(position, names);
  }
  return visited;
}

TEST_CASE("sharding/walk_position: a new program continues, and ends where it has begun") {
  walk_position position;
  position.continue_with(1);
  CHECK(walk(position, "abcde", 2) == "ab");

  position.continue_with(1);
  CHECK(walk(position, "abcde", 1) == "c");

  position.continue_with(2);
  CHECK(walk(position, "abcde", 99) == "deabc");
  position.continue_with(2);
  CHECK(walk(position, "abcde", 99).empty());

  position.continue_with(3);
  CHECK(walk(position, "abcde", 99) == "abcde");
}

TEST_CASE("sharding/walk_position: the last program visits each name once, wherever others stop") {
  const std::string names = "bcdfgk";
  for (std::uint32_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    walk_position position;
    for (std::uint64_t program = 1; program <= 4; ++program) {
      position.continue_with(program);
      (void)walk(position, "abcdefghk", random() % 11);  // some of these names disappear
    }

    position.continue_with(5);
    const std::string visited = walk(position, names, 99);

    CHECK(visited.size() == names.size());
    CHECK((names + names).find(visited) != std::string::npos);
  }
}

TEST_CASE("sharding/walk_position: its stored form never changes") {
  const auto stored = casty::stored_value::of(walk_position{.program = 1, .passed = "a"});

  CHECK(stored.type.label().description ==
        "casty.walk_position/1{u64,text,text,bool,bool,u64,i64}");
}

}  // namespace walk_position_test
