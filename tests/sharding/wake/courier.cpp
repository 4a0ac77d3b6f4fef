// Deliveries between sharded entities. CASTY_FULL_SIZE=yes runs two tests at their full size.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/messages/message_records.hpp"
#include "support/messages_scenarios.hpp"

namespace {

struct OlderGift {
  std::int64_t cents;
  casty::reply_to<bool> reply_to;
};
struct NewerGift {
  std::int64_t cents;
  casty::reply_to<bool> reply_to;
  std::int64_t bonus = 7;
  std::int64_t tax = 1;
};
struct Unknown {};

}  // namespace

template <>
struct casty::schema<OlderGift> {
  static constexpr std::string_view name = "gift";
};
template <>
struct casty::schema<NewerGift> {
  static constexpr std::string_view name = "gift";
};

namespace {

using namespace std::chrono_literals;
using namespace support::messages;
using casty::errc;

const std::string sender = account(0);
const std::string receiver = account(1);
const std::string vault = "vaults/0";

// NOLINTNEXTLINE(concurrency-mt-unsafe)
bool has_full_size() { return std::getenv("CASTY_FULL_SIZE") != nullptr; }

// Sends a message of another version of the program.
template <class Message>
void send_as(bank& all, const Message& message) {
  all.seen.script = [message](context& ctx) {
    ctx.outbox().tell(casty::entity_type<casty::protocol<Message>>("accounts")["1"], message);
  };
  all.perform(sender, {{action::script}});
}

void expect_reported_and_kept(bank& all, const std::string& entity) {
  CHECK(all.after(5s, sender).deliveries.size() == 1);
  CHECK(all.seen.failures.at(0).entity == entity);
  CHECK(all.log.count("a delivery has failed") == 1);
}

std::size_t marks_of(bank& all, const std::string& name) {
  casty::detail::message_records records;
  for (std::uint64_t read = 0; read < all.journals.stored.at(name).sequence;) {
    for (const auto& each : all.journals.load(all.journals.shard_of(name), name, read).events) {
      ++read;
      records.apply(casty::detail::messages_in(each).value_or(casty::detail::messages_record()));
    }
  }
  return records.size();
}

TEST_CASE("sharding/wake/courier: a receiver of many senders applies all, and drops their marks") {
  for (const storage kind : {storage::shared, storage::replicated}) {
    with_bank({.kind = kind, .commands_per_write = 64}, [](bank& all) {
      const unsigned senders = has_full_size() ? 100'000 : 1000;
      const std::vector<Step> steps{{action::transfer, "accounts/hub", 1}, {action::unload}};

      all.perform_in_many(senders, steps);
      all.c.run_for(duration::milliseconds(senders));
      all.journals.expect_all_done(600s);
      all.perform_in_many(20, steps);

      CHECK(all.after(5s, "accounts/hub").state.balance == senders + 20);
      CHECK(marks_of(all, "accounts/hub") <= 20);
    });
  }
}

TEST_CASE("sharding/wake/courier: senders sleep while a type is absent for a day") {
  for (const storage kind : {storage::shared, storage::replicated}) {
    with_bank({.kind = kind}, [](bank& all) {
      all.perform_in_many(10, {{action::transfer, vault, 1}, {action::unload}});

      has_full_size() ? all.c.run_for(24h) : all.set_clocks(24h);
      all.c.run_for(20s);
      const std::size_t attempts = all.seen.failures.size();
      all.c.run_for(60s);
      CHECK(all.seen.failures.size() <= attempts + 10);
      CHECK_FALSE(all.seen.is_running(sender));
      all.spawn_all_vaults();

      all.journals.expect_all_done(610s);
    });
  }
}

TEST_CASE("sharding/wake/courier: an old delivery is repeated soon after a restart of all nodes") {
  with_each_bank({}, [](bank& all) {
    all.perform(sender, {{action::transfer, vault, 1}});
    all.kill_all();
    all.c.run_for(24h);
    all.seen.failures.clear();

    all.start_all();
    all.c.run_until([&] { return !all.seen.failures.empty(); }, 60s);
    all.spawn_all_vaults();

    all.journals.expect_all_done(20s);
  });
}

TEST_CASE("sharding/wake/courier: a delivery without a fitting receiver is reported, and stays") {
  std::string to = vault;
  bool has_plain_vaults = false;
  SUBCASE("the type is absent") {}
  SUBCASE("the type is not event-sourced") { has_plain_vaults = true; }
  SUBCASE("the singleton has another id") { to = "treasury/other"; }

  with_bank({.has_singleton = true}, [&](bank& all) {
    if (has_plain_vaults) {
      all.spawn_all_vaults(false);
    }
    all.perform(sender, {{action::transfer, to, 1}});

    expect_reported_and_kept(all, to);
  });
}

TEST_CASE("sharding/wake/courier: a poison delivery blocks only its pair") {
  with_each_bank({.num_shards = 1, .commands_per_write = 8}, [](bank& all) {
    all.seen.poison = {sender};
    all.perform(sender, {{action::transfer, receiver, 1},
                         {action::notify, receiver},
                         {action::notify, account(2)}});
    all.perform(account(2), {{action::transfer, receiver, 2}});

    CHECK(all.after(5s, receiver).state.balance == 2);
    CHECK(all.seen.notices.size() == 1);
    CHECK(all.seen.failures.at(0).entity == receiver);
    CHECK(all.seen.recoveries == 3);

    all.seen.poison.clear();
    all.journals.expect_all_done();
    CHECK(all.seen.notices.size() == 2);
  });
}

TEST_CASE("sharding/wake/courier: an outbox takes 10,000 messages, and then fails with full") {
  with_bank({.snapshots = {1000, 1, true}}, [](bank& all) {
    const Step transfer{action::transfer, vault, 1};
    all.perform(sender, std::vector(5000, transfer));
    CHECK(all.attempt(sender, std::vector(5001, transfer)) == errc::full);
    all.perform(sender, std::vector(5000, transfer));

    CHECK(all.attempt(sender, {{action::once, "key", 1}, transfer}) == errc::full);

    CHECK(all.after(2s, sender).state.events == 10'000);
    CHECK(all.seen.recoveries == 1);
    all.spawn_all_vaults();
    all.journals.expect_all_done(300s);
  });
}

TEST_CASE("sharding/wake/courier: a command adds up to 4 MiB, and an outbox keeps up to 16 MiB") {
  with_bank({.kind = storage::replicated, .snapshots = {2, 1, true}}, [](bank& all) {
    constexpr std::size_t limit = std::size_t{4} << 20U;
    const auto send = [&](std::size_t bytes) {
      all.seen.script = [&all, bytes](context& ctx) {
        const Step large{action::notice, std::string(bytes, 'x'), 0, ++all.seen.last_number};
        ctx.outbox().tell(vaults[std::to_string(large.number)], large);
      };
      return all.attempt(sender, {{action::script}});
    };

    CHECK(send(limit) == errc::full);
    for (int each = 0; each < 4; ++each) {
      CHECK(send(limit - 500) == errc{});
    }
    CHECK(send(2000) == errc::full);

    all.spawn_all_vaults();
    all.journals.expect_all_done();
    CHECK(all.seen.notices.size() == 4);
  });
}

TEST_CASE("sharding/wake/courier: a type with min_acks = 0 has reminders, but no outbox") {
  const settings program{.kind = storage::replicated,
                         .replication = {.replicas = 2, .min_acks = 0}};
  with_bank(program, [](bank& all) {
    all.seen.script = [](context& ctx) {
      CHECK_THROWS_WITH(ctx.outbox().tell(accounts["1"], Step{}), doctest::Contains("min_acks"));
    };

    all.perform(sender, {{action::script}, {action::once, "key", 1}});

    CHECK(all.after(3s, sender).state.fired == 1);
  });
}

TEST_CASE("sharding/wake/courier: a type with min_acks = 0 refuses deliveries") {
  with_bank({.kind = storage::replicated}, [](bank& all) {
    all.seen.program.replication.min_acks = 0;
    all.spawn_all_vaults();

    all.perform(sender, {{action::transfer, vault, 1}});

    expect_reported_and_kept(all, vault);
    CHECK(all.log.has_in_field("min_acks"));
  });
}

TEST_CASE("sharding/wake/courier: a request is delivered, also with an older schema") {
  with_bank({}, [](bank& all) {
    all.seen.script = [](context& ctx) {
      ctx.outbox().tell<Work>(accounts["1"], std::vector<Step>{{action::notice}});
    };
    all.perform(sender, {{action::script}});
    send_as(all, Gift{100, casty::ignored, 20});
    send_as(all, OlderGift{1000, casty::ignored});

    CHECK(all.after(3s, receiver).state.balance == 1127);
    CHECK(all.seen.notices.size() == 1);
    CHECK(all.seen.failures.empty());
  });
}

TEST_CASE("sharding/wake/courier: a message with unknown fields or an unknown name is poison") {
  for (const bool has_known_name : {true, false}) {
    with_bank({}, [&](bank& all) {
      has_known_name ? send_as(all, NewerGift{1, casty::ignored}) : send_as(all, Unknown{});

      expect_reported_and_kept(all, receiver);
    });
  }
}

}  // namespace
