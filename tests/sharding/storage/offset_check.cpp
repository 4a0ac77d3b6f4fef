#include "sharding/storage/offset_check.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/projected_accounts.hpp"
#include "support/recorded_log.hpp"

namespace offset_check_tests {
namespace {

using namespace std::chrono_literals;
using casty::simulation::cluster;
using support::projected_bank;

// Returns the number of losses that the nodes have logged.
std::size_t losses_in(const support::account_storage& storage,
                      const std::function<void(cluster&, projected_bank&)>& scenario) {
  support::recorded_log log;
  casty::simulation::options options = log.with(support::three_founders(1));
  options.length = {};
  (void)casty::simulation::run<projected_bank>(options, projected_bank::program(storage),
                                               [&](cluster& c, projected_bank& bank) {
                                                 support::settle_shards(c);
                                                 bank.deposit_to_all(c);
                                                 c.run_for(4s);
                                                 scenario(c, bank);
                                               });
  return log.count("the journal has lost events that a projection has handled");
}

void kill_all(cluster& c) {
  for (unsigned node = 0; node < c.size(); ++node) {
    c[node].kill();
  }
}

void restart_all(cluster& c) {
  kill_all(c);
  c.heal();
  support::settle_shards(c);
  c.run_for(15s);
}

// Stores the offset of "history" again, with another content.
void store_offset(cluster& c, const casty::sharding::offset_state& state) {
  const casty::sharding::storage_layout layout{std::string(c[0].system().name()), "accounts"};
  const std::string name = layout.offset_entity("history", 0);
  const auto load = [&](casty::event_journal& journal, const auto& done) {
    journal.load_snapshot(name, done);
  };
  const auto newest = support::call_journal<casty::snapshot_result>(c, 0, load).newest;
  const std::uint64_t position = newest ? newest->sequence : 0;
  for (const std::uint32_t keep : {0U, 1U}) {
    const auto save = [&](casty::event_journal& journal, const auto& done) {
      journal.save_snapshot(name, {position, casty::stored_value::of(state)}, keep, done);
    };
    REQUIRE_FALSE(support::call_journal<casty::journal_status>(c, 0, save).failed());
  }
}

TEST_CASE("sharding/storage/offset_check: an own offset beyond restored files begins again") {
  const auto scenario = [](cluster& c, projected_bank& bank) {
    const std::vector backups{c[0].save_disk(), c[1].save_disk(), c[2].save_disk()};
    const auto history = bank.models.history;
    bank.deposit_to_all(c);
    bank.deposit_to_all(c);
    bank.expect_fold(c);
    kill_all(c);
    for (unsigned node = 0; node < c.size(); ++node) {
      c[node].restore_disk(backups[node]);
    }
    bank.models.history = history;  // casty cannot tell that this table is ahead

    c.heal();
    support::settle_shards(c);
    c.run_for(15s);
    bank.deposit_to_all(c);

    bank.expect_fold(c);
  };
  CHECK(losses_in(support::in_pinned_files, scenario) == 2);
  CHECK(losses_in(support::in_streams, scenario) != 0);
}

TEST_CASE("sharding/storage/offset_check: only a known, different event resets a projection") {
  for (const bool is_known : {true, false}) {
    const auto scenario = [is_known](cluster& c, projected_bank& bank) {
      const unsigned resets = bank.models.resets;
      store_offset(c, {.last_event = is_known ? 7U : 0U});

      restart_all(c);
      restart_all(c);

      CHECK(bank.models.resets == resets + (is_known ? 1 : 0));
      bank.expect_fold(c);
    };
    CHECK(losses_in(support::in_database, scenario) == (is_known ? 1 : 0));
  }
}

TEST_CASE("sharding/storage/offset_check: an own offset at a deleted last event stays valid") {
  const auto scenario = [](cluster& c, projected_bank& bank) {
    const auto call = [&c](const auto& begin) {
      REQUIRE_FALSE(support::call_journal<casty::journal_status>(c, 0, begin).failed());
    };
    const std::uint64_t offset = bank.models.sums[0].offset;
    call([](casty::event_journal& journal, const auto& done) {
      journal.persist("other", 0, std::vector(9, casty::stored_value::of(support::Deposited{1})),
                      done);
    });
    call([](casty::event_journal& journal, const auto& done) {
      journal.delete_to("other", 9, done);
    });
    bank.models.sums[0].offset = offset + 9;

    restart_all(c);
    bank.deposit_to_all(c);

    bank.expect_fold(c);
  };
  CHECK(losses_in(support::in_database, scenario) == 0);
}

struct OffsetOfRelease5 {
  static constexpr auto stored_name = casty::sharding::offset_state::stored_name;

  std::uint64_t import_id = 0;
  std::uint64_t loss_epoch = 0;
  std::uint64_t marker = 0;
};

TEST_CASE("sharding/storage/offset_check: both releases read each other's offsets") {
  using casty::sharding::decode_own;
  using casty::sharding::offset_state;

  CHECK(decode_own<OffsetOfRelease5>(casty::stored_value::of(offset_state{1, 2, 3, 4})).marker ==
        3);
  CHECK(decode_own<offset_state>(casty::stored_value::of(OffsetOfRelease5{1, 2, 3})).last_event ==
        0);
}

}  // namespace
}  // namespace offset_check_tests
