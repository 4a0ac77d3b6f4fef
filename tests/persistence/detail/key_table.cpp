#include "persistence/detail/key_table.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <vector>

#include <doctest/doctest.h>

#include "core/mix_bits.hpp"

namespace key_table_tests {
namespace {

using casty::detail::key_budget;
using casty::detail::key_entry;
using casty::detail::key_hash;
using casty::detail::key_kind;
using casty::detail::key_table;
using casty::detail::wall_ms;

struct owned_entry {
  key_hash key;
  wall_ms time = 0;
  std::uint64_t fields = 0;
  key_kind kind = {};
  std::vector<std::byte> reply = {};

  friend bool operator==(const owned_entry&, const owned_entry&) = default;
};

owned_entry copy_of(const key_entry& entry) {
  return {
      entry.key, entry.time, entry.fields, entry.kind, {entry.reply.begin(), entry.reply.end()}};
}

// Applies each operation to a table, and to a plain list.
struct modeled_table {
  void put(const owned_entry& entry) {
    table.put({entry.key, entry.time, entry.fields, entry.kind, entry.reply});
    const auto known = std::ranges::find(model, entry.key, &owned_entry::key);
    if (known != model.end() && known->time == entry.time) {
      *known = entry;
      return;
    }
    if (known != model.end()) {
      model.erase(known);
    }
    model.push_back(entry);
  }
  void drop_before(wall_ms time) {
    table.drop_before(time);
    const auto stays = [time](const owned_entry& each) { return each.time >= time; };
    model.erase(model.begin(), std::ranges::find_if(model, stays));
  }
  void erase_contents() {
    table.erase_contents();
    for (owned_entry& each : model) {
      each = {each.key, each.time, 0, {.budget = each.kind.budget}};
    }
  }

  [[nodiscard]] bool agrees_on(const key_hash& key) const {
    const auto expected = std::ranges::find(model, key, &owned_entry::key);
    const std::optional<key_entry> found = table.find(key);
    return expected == model.end() ? !found : found && copy_of(*found) == *expected;
  }
  void check_all() const {
    std::vector<owned_entry> visited;
    table.for_each([&](const key_entry& each) { visited.push_back(copy_of(each)); });
    REQUIRE((visited == model));
    for (const key_budget budget : {key_budget::writes, key_budget::reads}) {
      casty::detail::key_usage expected;
      for (const owned_entry& each : model) {
        if (each.kind.budget == budget) {
          ++expected.keys;
          expected.reply_bytes += each.reply.size();
        }
      }
      REQUIRE(table.usage(budget).keys == expected.keys);
      REQUIRE(table.usage(budget).reply_bytes == expected.reply_bytes);
    }
  }

  key_table table;
  std::vector<owned_entry> model = {};
};

owned_entry random_entry(std::mt19937_64& random, const key_hash& key, wall_ms time) {
  constexpr std::array<std::size_t, 7> reply_sizes{0, 1, 8, 19, 20, 255, 256};
  const auto any_type = [&] {
    return casty::stored_type(casty::wire::type_label{random() % 2 == 0 ? "A" : "B", 1, ""});
  };
  owned_entry entry{key, time, random(), {.message = any_type(), .schema = random() % 2}};
  entry.kind.budget = random() % 3 == 0 ? key_budget::reads : key_budget::writes;
  if (random() % 4 != 0) {
    entry.kind.reply = any_type();
    entry.reply.resize(reply_sizes.at(random() % reply_sizes.size()));
    std::ranges::generate(entry.reply, [&] { return static_cast<std::byte>(random()); });
  }
  return entry;
}

TEST_CASE("persistence/detail/key_table: random operations agree with a plain list") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    const auto any_key = [&] { return key_hash{random() % seed, random() % seed}; };
    const auto below = [&](std::uint64_t end) { return static_cast<wall_ms>(random() % end); };
    modeled_table both{key_table(seed)};
    wall_ms now = 0;

    for (int step = 0; step < 2000; ++step) {
      now += below(4) - 1;  // a clock may go back
      if (const wall_ms choice = below(300); choice == 0) {
        both.erase_contents();
      } else if (choice < 10) {
        both.drop_before(now + 5 - below(20 * seed));
      } else if (choice < 60 && !both.model.empty()) {
        const owned_entry& known = both.model.at(random() % both.model.size());
        both.put(random_entry(random, known.key, known.time));
      } else {
        both.put(random_entry(random, any_key(), now));
      }
      REQUIRE(both.agrees_on(any_key()));
      if (step % 20 == 0) {
        both.check_all();
      }
    }

    both.drop_before(INT64_MAX);
    CHECK(both.table.heap_bytes() == 0);
  }
}

TEST_CASE("persistence/detail/key_table: memory follows the number of live keys") {
  constexpr wall_ms kept = 5000;
  constexpr std::size_t shared_bytes = 128;
  const std::array<std::byte, 8> reply = {};
  key_table table(1);

  for (wall_ms now = 0; now < 3 * kept; ++now) {
    table.drop_before(now - kept);
    table.put({.key = {1, static_cast<std::uint64_t>(now)}, .time = now, .reply = reply});
    REQUIRE(table.heap_bytes() <= (70 * table.size()) + shared_bytes);
  }
  for (wall_ms now = 3 * kept; now <= 4 * kept; ++now) {
    table.drop_before(now - kept);
    REQUIRE(table.heap_bytes() <= (125 * table.size()) + shared_bytes);
  }

  CHECK(table.heap_bytes() == 0);
}

TEST_CASE("persistence/detail/key_table: patterned keys do not crowd the index") {
  const auto longest_probe = [](auto pattern) {
    key_table table(7);
    for (std::uint64_t number = 0; number < 20'000; ++number) {
      table.put({.key = pattern(number)});
    }
    return table.longest_probe();
  };
  using casty::detail::mix_bits;

  CHECK(longest_probe([](std::uint64_t n) { return key_hash{n, 0}; }) < 200);
  CHECK(longest_probe([](std::uint64_t n) { return key_hash{0, n}; }) < 200);
  CHECK(longest_probe([](std::uint64_t n) { return key_hash{n, n}; }) < 200);
  CHECK(longest_probe([](std::uint64_t n) { return key_hash{n, 0 - n}; }) < 200);
  CHECK(longest_probe([](std::uint64_t n) { return key_hash{n << 48U, n << 32U}; }) < 200);
  // All of these would collide without the seed.
  CHECK(longest_probe([](std::uint64_t n) { return key_hash{n, 0 - mix_bits(n)}; }) < 200);
}

}  // namespace
}  // namespace key_table_tests
