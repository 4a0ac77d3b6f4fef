// Snapshots of entities that have many idempotency keys.
#include "persistence/detail/entity_state.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/faulty_journal.hpp"
#include "support/till_kit.hpp"

namespace entity_state_test {

using namespace std::chrono_literals;
using namespace support::tills;

struct held_snapshots final : faulty_journal {
  held_snapshots() : faulty_journal(casty::in_memory_journal()) {}

  void save_snapshot(std::string_view entity, casty::stored_snapshot /*snapshot*/,
                     std::uint32_t /*keep*/, casty::reply_to<casty::journal_status> done) override {
    entities.emplace(entity);
    is_holding ? waiting.push_back(std::move(done)) : done.tell({});
  }

  bool is_holding = false;
  std::set<std::string> entities;
  std::vector<casty::reply_to<casty::journal_status>> waiting;
};

TEST_CASE("persistence/detail/entity_state: few entities store their keys again at a time") {
  const auto journal = std::make_shared<held_snapshots>();
  till_cluster t;
  t.world.keeps_entries = false;
  t.hosted = {.num_shards = 1, .journal = journal};
  t.run([&](casty::simulation::cluster& c) {
    int key = 0;
    const auto book_in_turn = [&](int rounds) {
      for (int each = 0; each < rounds * 12; ++each) {
        const std::string id = std::to_string(each % 12);
        if (!journal->is_holding || !journal->entities.contains("tills/" + id)) {
          REQUIRE(c[3].system()
                      .ask<Book>(tills[id].once_for(std::to_string(++key)), Order{.cents = 1})
                      .wait());
        }
      }
    };
    book_in_turn(130);
    journal->entities.clear();
    journal->is_holding = true;

    book_in_turn(150);
    CHECK(journal->entities.size() == 8);

    journal->is_holding = false;
    for (const auto& each : std::exchange(journal->waiting, {})) {
      each.tell({});
    }
    c.run_for(1s);
    book_in_turn(2);
    CHECK(journal->entities.size() == 12);
  });
}

}  // namespace entity_state_test
