#include "ledger/journal/shard_projections.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace {

using ledger::shard_offsets;
using ledger::events::Refused;
using ledger::events::role;
using ledger::events::Settled;
using ids = std::vector<std::uint64_t>;

struct Store {
  std::string account;
  std::vector<casty::stored_value> events;
  casty::reply_to<casty::journal_status> reply_to;
};

// Each shard is a journal of its own.
struct two_shards {
  void store(const casty::journal& shard, std::string account,
             std::vector<casty::stored_value> values) {
    const auto writer = system.spawn(casty::behaviors::receive<Store>([shard](const Store& asked) {
      shard->persist(ledger::account_entity(asked.account), 0, asked.events, asked.reply_to);
      return casty::behaviors::stopped;
    }));
    REQUIRE(!system.ask<Store>(writer, std::move(account), std::move(values)).get().failed());
  }
  shard_offsets project(shard_offsets offsets, std::uint64_t last_batch) {
    seen.clear();
    const auto note = [this](const casty::event_position&, const auto& event) {
      seen.push_back(event.id);
    };
    offsets = ledger::project_shards(
        system,
        {.shards = shards, .offsets = offsets, .last_batch = last_batch, .handlers = {note, note}});
    std::ranges::sort(seen);
    return offsets;
  }

  std::vector<casty::journal> shards = {casty::in_memory_journal(), casty::in_memory_journal()};
  casty::actor_system system{{.name = "ledger", .workers = 2, .log = casty::log_level::off}};
  ids seen;
};

casty::stored_value deposit_in(std::uint64_t batch, std::uint64_t id) {
  return casty::stored_value::of(Settled{batch, id, role::depositor, 1, ""});
}

TEST_CASE_FIXTURE(two_shards,
                  "ledger/journal/shard_projections: later batches stay behind the offsets") {
  store(shards[0], "a", {deposit_in(1, 1), deposit_in(1, 3), deposit_in(2, 4)});
  store(shards[1], "b", {casty::stored_value::of(Refused{1, 2, role::withdrawer, 1, ""})});

  CHECK(project({}, 1) == shard_offsets{2, 1});
  CHECK(seen == ids{1, 2, 3});
  CHECK(project({2, 1}, 2) == shard_offsets{3, 1});
  CHECK(seen == ids{4});
}

TEST_CASE_FIXTURE(two_shards, "ledger/journal/shard_projections: all pages of a shard are read") {
  std::vector<casty::stored_value> values;
  for (std::uint64_t id = 1; id <= 3000; ++id) {
    values.push_back(deposit_in(1, id));
  }
  store(shards[1], "a", std::move(values));

  CHECK(project({}, 1) == shard_offsets{0, 3000});
  CHECK(seen.size() == 3000);
}

TEST_CASE_FIXTURE(two_shards, "ledger/journal/shard_projections: a damaged event is an error") {
  casty::stored_value damaged = deposit_in(1, 1);
  damaged.bytes.resize(1);
  store(shards[1], "a", {damaged});

  CHECK_THROWS_WITH_AS(project({}, 1), doctest::Contains("shard 1"), casty::error);
}

}  // namespace
