// Reminders of sharded entities: clocks, passivation, and the storage of the list.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/messages_scenarios.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::messages;
using casty::errc;

constexpr std::int64_t hour_ms = 3'600'000;
const std::string first = account(0);

TEST_CASE("sharding/wake/wake_list: a woken entity fires in time, and passivates again") {
  with_each_bank({}, [](bank& all) {
    all.perform(first, {{action::every, "key", 20'000}, {action::unload}});

    CHECK(all.after(19'900ms, first).state.fired == 0);
    CHECK(all.seen.recoveries == 1);
    all.c.run_for(150ms);
    CHECK(all.seen.recoveries == 2);

    CHECK(all.after(2s, first).state.fired == 1);
    CHECK(all.seen.is_running(first));
    all.perform(first, {{action::cancel, "key"}});
    all.c.run_for(241s);
    CHECK_FALSE(all.seen.is_running(first));
  });
}

TEST_CASE("sharding/wake/wake_list: a wake-up does not change which entities are remembered") {
  with_each_bank({.remembers = true}, [](bank& all) {
    all.perform(first, {{action::once, "key", 3000}, {action::unload}});
    all.perform(account(1), {{action::once, "key", 3000}});
    all.perform(account(2), {{action::transfer, account(1), 1}, {action::unload}});

    all.journals.expect_all_done();
    all.kill_all();
    all.start_all();

    CHECK(all.after(5s, first).state.fired == 1);
    CHECK_FALSE(all.seen.is_running(first));
    CHECK(all.seen.is_running(account(1)));
    CHECK_FALSE(all.seen.is_running(account(2)));
  });
}

TEST_CASE("sharding/wake/wake_list: a reminder in 100 days fires on its day") {
  with_each_bank({}, [](bank& all) {
    all.perform(first, {{action::once, "key", 2400 * hour_ms}, {action::unload}});

    all.set_clocks(2400h - 30s);

    CHECK(all.after(29s, first).state.fired == 0);
    CHECK(all.after(3s, first).state.fired == 1);
    CHECK(all.log.count("the wall clock has jumped") == 1);
  });
}

TEST_CASE("sharding/wake/wake_list: an interval fires once after all nodes were down for a week") {
  with_each_bank({}, [](bank& all) {
    all.perform(first, {{action::every, "key", hour_ms}});

    all.kill_all();
    all.c.run_for(7 * 24h + 30min);
    all.start_all();

    CHECK(all.after(20s, first).state.fired == 1);
  });
}

// Until then, the members keep the time on which they agreed before their clocks jumped.
constexpr auto time_to_agree = 2s;

TEST_CASE("sharding/wake/wake_list: an interval continues after the clocks have jumped back") {
  with_each_bank({.clocks_jump = true}, [](bank& all) {
    all.set_clocks(365 * 24h);
    all.c.run_for(time_to_agree);
    all.perform(first, {{action::every, "key", 30'000}, {action::once, "other", 30'000}});

    all.set_clocks({});

    CHECK(all.after(29s, first).state.fired == 0);
    CHECK(all.after(43s, first).state.fired == 1);
  });
}

TEST_CASE("sharding/wake/wake_list: an interval continues after a jump during its announcement") {
  with_each_bank({.clocks_jump = true}, [](bank& all) {
    all.seen.script = [&](context& /*ctx*/) { all.set_clocks({}); };
    all.set_clocks(365 * 24h);
    all.c.run_for(time_to_agree);

    all.perform(first, {{action::every, "key", 1000}, {action::script}});

    all.journals.expect_all_done();
  });
}

TEST_CASE("sharding/wake/wake_list: intervals of 15 MiB continue after a jump back") {
  with_bank({.kind = storage::replicated}, [](bank& all) {
    all.seen.script = [&](context& ctx) {
      const Step large{action::notice, std::string(3U << 20U, 'x'), 0, ++all.seen.last_number};
      ctx.reminders().every(std::to_string(large.number), large, 30s);
    };
    all.set_clocks(24h);
    all.c.run_for(time_to_agree);
    for (int each = 0; each < 5; ++each) {
      all.perform(first, {{action::script}});
    }

    all.set_clocks({});
    all.c.run_for(80s);

    CHECK(all.seen.notices.size() == 5);
  });
}

TEST_CASE("sharding/wake/wake_list: a poison reminder stays, and blocks no other one") {
  with_each_bank({}, [](bank& all) {
    all.seen.poison = {"bad"};
    all.perform(first, {{action::once, "bad", 1}, {action::once, "good", 2}});

    CHECK(all.after(10s, first).state.fired == 1);
    CHECK(all.seen.recoveries == 1);
    CHECK(all.seen.failures.size() <= 10);
    CHECK(all.seen.failures.at(0).entity == first);

    all.seen.poison.clear();
    CHECK(all.after(5s, first).state.fired == 2);
  });
}

TEST_CASE("sharding/wake/wake_list: a reminder that fails after a long downtime is repeated soon") {
  with_each_bank({}, [](bank& all) {
    all.seen.poison = {"bad"};
    all.perform(first, {{action::once, "bad", hour_ms}});
    all.kill_all();
    all.c.run_for(24h);

    all.start_all();
    all.c.run_until([&] { return !all.seen.failures.empty(); }, 60s);
    all.seen.poison.clear();

    CHECK(all.after(20s, first).state.fired == 1);
  });
}

TEST_CASE("sharding/wake/wake_list: a checkpoint over several events keeps all entries") {
  constexpr unsigned count = casty::sharding::wake_record::entries_max + 300;
  for (const storage kind : {storage::shared, storage::replicated}) {
    with_bank({.kind = kind, .num_shards = 1}, [](bank& all) {
      all.perform_in_many(count, {{action::once, "key", 20 * hour_ms}});
      for (std::int64_t hours = 19; hours > 11; --hours) {
        all.perform_in_many(500, {{action::once, "key", hours * hour_ms}});
      }
      const auto read_list = [&] {
        all.journals.forget();
        (void)all.after(3s, first);
        return all.journals.lists.begin()->second;
      };
      // The time of the last checkpoint depends on how the announcements have shared their records.
      // With twice its entries, a list is at most 1,000 entries away from the next one.
      if (read_list().read_entries >= std::uint64_t{2} * count) {
        all.perform_in_many(1500, {{action::once, "key", 11 * hour_ms}});
      }
      const stored_list list = read_list();
      CHECK(list.has_deleted_events);
      CHECK(list.read_entries < 2 * list.entries.size());

      all.kill_all();
      all.start_all();
      all.set_clocks(24h);

      all.journals.expect_all_done();
    });
  }
}

TEST_CASE("sharding/wake/wake_list: shards that wait for their search find their lists") {
  for (const storage kind : {storage::shared, storage::replicated}) {
    with_bank({.kind = kind, .num_shards = 150}, [](bank& all) {
      all.perform_in_many(300, {{action::once, "key", hour_ms}});

      all.kill_all();
      all.start_all();
      all.set_clocks(2h);

      all.journals.expect_all_done();
    });
  }
}

TEST_CASE("sharding/wake/wake_list: an entity in another journal cannot store messages") {
  with_bank({.has_other_journal = true}, [](bank& all) {
    all.seen.script = [](context& ctx) {
      const doctest::Contains option("sharding_options::journal");
      CHECK_THROWS_WITH(ctx.reminders().once("key", Step{}, 1s), option);
      CHECK_THROWS_WITH(ctx.outbox().tell(accounts["1"], Step{}), option);
    };

    all.perform(first, {{action::script}});
  });
}

TEST_CASE("sharding/wake/wake_list: reminders wait while num_shards is changed") {
  with_bank({}, [](bank& all) {
    const auto restart_with = [&](std::uint32_t num_shards) {
      all.kill_all();
      all.seen.program.num_shards = num_shards;
      all.start_all();
      all.c.run_for(10s);
    };
    all.perform_in_many(10, {{action::once, "key", 3000}});

    restart_with(5);
    CHECK(all.log.has_in_field("but num_shards is 5"));
    CHECK(all.attempt(first, {{action::cancel, "other"}}) == errc{});
    CHECK(all.attempt(account(11), {{action::once, "key", 1}}) == errc::persist_failed);
    restart_with(3);

    all.journals.expect_all_done();
  });
}

TEST_CASE("sharding/wake/wake_list: nodes with open work terminate promptly, and lose none of it") {
  with_each_bank({.commands_per_write = 8}, [](bank& all) {
    all.perform_in_many(30, {{action::every, "key", 1000},
                             {action::transfer, "vaults/absent", 1},
                             {action::transfer, first, 1000}});

    for (unsigned each = 0; each < 3; ++each) {
      const duration begun = all.c.now();
      all.c[each].stop();
      CHECK((all.c.now() - begun).count() < duration(5s).count());
    }
    CHECK(all.log.count("wake") == 0);
    all.start_all();
    all.spawn_all_vaults();

    all.journals.expect_all_done();
  });
}

TEST_CASE("sharding/wake/wake_list: only the first use stores new events") {
  with_each_bank({.snapshots = {.events = 2}}, [](bank& all) {
    const auto shard = all.journals.shard_of(first);
    const std::string layout =
        "casty.wake/" + std::string(all.c[0].system().name()) + "/accounts:num_shards";

    all.perform(first, {{action::notice}, {action::cancel}, {action::cancel}, {action::cancel}});

    CHECK(all.after(15s, first).sequence == 3);
    CHECK(all.journals.lists.at(shard).sequence == 0);
    CHECK(all.journals.load(shard, layout).last == 0);
    all.perform(first, {{action::once, "key", 1}});
    CHECK((all.journals.load(shard, layout).last == 0) ==
          (all.seen.program.kind == storage::replicated));
  });
}

}  // namespace
