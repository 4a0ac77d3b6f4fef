// Sharding on simulated nodes while entities fail, and members fail or are replaced.
#include "casty/sharding/sharded.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/admin_request.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace sharded_failures_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::dead_letter_reason;
using casty::duration;
using support::Account;
using support::Deposit;
using support::Deposited;
using support::GetBalance;

constexpr unsigned accounts = 30;

struct State : support::shared_accounts {
  std::map<std::string, unsigned> hosts;  // the node that has last started each entity
  std::uint64_t handled = 0;              // deposits
  std::map<dead_letter_reason, std::uint64_t> dead_letters;
  bool is_poisoned = false;
  std::vector<duration> failed_replays;  // their times
  const simulation::cluster* cluster = nullptr;
};

casty::behavior<Account> counting_account(const std::string& /*id*/, State& state) {
  return behaviors::receive<Account>(
      [&state](const Deposit& m) {
        ++state.handled;
        m.reply_to.tell(m.cents);
        return behaviors::same;
      },
      behaviors::ignore<GetBalance>);
}

// The event handler of the account "poisoned" fails while `is_poisoned` is set.
casty::behavior<Account> fragile_account(const std::string& id, State& state) {
  if (id != "poisoned") {
    return support::account(id, state.journal);
  }
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "accounts/" + id,
      .journal = state.journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Deposited>([&state](std::int64_t balance, const Deposited& e) {
        if (state.is_poisoned) {
          state.failed_replays.push_back(state.cluster->now());
          throw std::runtime_error("the event cannot be applied");
        }
        return balance + e.cents;
      }),
      .on_command = casty::on_command<Account>(
          [](const std::int64_t& balance, const Deposit& m) {
            m.reply_to.tell(balance + m.cents);
            return behaviors::persisted(Deposited{m.cents});
          },
          [](const std::int64_t& balance, const GetBalance& m) {
            m.reply_to.tell(balance);
            return behaviors::same;
          })});
}

using account_factory = casty::behavior<Account> (*)(const std::string& id, State& state);

auto program_of(account_factory make, const casty::sharding_options& options = {}) {
  return [=](simulation::node& node, State& state) {
    const auto account = [make, &state, host = node.number()](const std::string& id) {
      state.hosts[id] = host;
      return make(id, state);
    };
    state.accounts.insert_or_assign(
        node.number(), node.system().spawn(behaviors::sharded(account, options), "accounts"));
  };
}

casty::future<std::int64_t> deposit(simulation::cluster& c, State& state, unsigned from,
                                    const std::string& id) {
  return c[from].system().ask<Deposit>(state.accounts.at(from)[id], 1);
}

void deposit_at_all(simulation::cluster& c, State& state, unsigned from) {
  for (unsigned each = 0; each < accounts; ++each) {
    CHECK(deposit(c, state, from, std::to_string(each)).get() == 1);
  }
}

// The counts of a system do not include the messages that are lost on their way to another node.
void count_dead_letters(simulation::node& node, State& state) {
  node.system().event_stream().subscribe(
      [&state](const casty::dead_letter& lost) { ++state.dead_letters[lost.reason]; });
}

std::set<unsigned> all_hosts(const State& state) {
  std::set<unsigned> hosts;
  for (const auto& [id, host] : state.hosts) {
    hosts.insert(host);
  }
  return hosts;
}

// The account "poisoned" stores an event, and then fails at each replay of it. Returns a node that
// does not own the only shard.
unsigned poison(simulation::cluster& c, State& state) {
  state.cluster = &c;
  CHECK(deposit(c, state, 0, "poisoned").get() == 1);
  state.is_poisoned = true;
  const unsigned asker = (state.hosts.at("poisoned") + 1) % 3;
  CHECK(!deposit(c, state, asker, "poisoned").wait().has_value());
  return asker;
}

TEST_CASE("sharding/sharded: an entity that fails at each replay backs off, and harms no other") {
  const auto program = program_of(fragile_account, {.num_shards = 1});
  support::on_formed_clusters<State>(3, program, [](simulation::cluster& c, State& state) {
    const unsigned asker = poison(c, state);

    for (std::int64_t round = 1; round <= 40; ++round) {
      state.accounts.at(asker)["poisoned"].tell(GetBalance{casty::ignored});
      CHECK(deposit(c, state, asker, "alice").within(duration::milliseconds(100)).get() == round);
      c.run_for(duration::milliseconds(500));
    }

    // The delay doubles from 0.1 s, so there are about seven restarts.
    const std::vector<duration>& times = state.failed_replays;
    REQUIRE(times.size() >= 6);
    CHECK(times.size() <= 9);
    for (std::size_t at = 2; at < times.size(); ++at) {
      CHECK(times[at] - times[at - 1] > times[at - 1] - times[at - 2]);
    }
  });
}

TEST_CASE("sharding/sharded: a shard is handed off although an entity fails at each replay") {
  const auto program = program_of(fragile_account, {.num_shards = 1});
  support::on_formed_clusters<State>(3, program, [](simulation::cluster& c, State& state) {
    const unsigned asker = poison(c, state);
    CHECK(deposit(c, state, asker, "alice").get() == 1);
    const unsigned owner = state.hosts.at("alice");
    c.run_for(duration::seconds(15));

    const duration begin = c.now();
    (void)support::admin_request(c, owner, "leave");

    for (std::int64_t round = 2; state.hosts.at("alice") == owner; ++round) {
      // Without a hand-off, the member would give up after 10 s.
      REQUIRE(c.now() - begin < duration::milliseconds(9500));
      CHECK(deposit(c, state, asker, "alice").within(duration::milliseconds(1500)).get() == round);
      c.run_for(duration::milliseconds(50));
    }
    state.is_poisoned = false;
    CHECK(c[asker].system().ask<GetBalance>(state.accounts.at(asker)["poisoned"]).get() == 1);
  });
}

TEST_CASE("sharding/sharded: each message to a killed member is handled, or is lost as peer_lost") {
  const auto program = program_of(counting_account);
  support::on_formed_clusters<State>(3, program, [](simulation::cluster& c, State& state) {
    (void)deposit(c, state, 0, "alice").get();
    const unsigned owner = state.hosts.at("alice");
    const unsigned sender = (owner + 1) % 3;
    (void)deposit(c, state, sender, "alice").get();
    c.run_for(duration::seconds(2));  // a handled message that is not acknowledged counts as lost
    state.handled = 0;
    count_dead_letters(c[sender], state);

    c[owner].kill();
    constexpr std::uint64_t sent = 150;
    for (std::uint64_t each = 0; each < sent; ++each) {
      state.accounts.at(sender)["alice"].tell(Deposit{1, casty::ignored});
      c.run_for(duration::milliseconds(100));
    }

    const std::uint64_t lost = state.dead_letters[dead_letter_reason::peer_lost];
    CHECK(lost > 0);
    CHECK(state.handled >= 50);  // the failover takes less than 10 s
    CHECK(state.handled + lost == sent);
    CHECK(state.dead_letters.size() == 1);
  });
}

TEST_CASE("sharding/sharded: a shard without an owner keeps 10,000 messages, and others overflow") {
  const auto program =
      program_of(counting_account, {.num_shards = 1, .pinned_to = {simulation::address_of(3)}});
  support::on_formed_clusters<State>(4, program, [](simulation::cluster& c, State& state) {
    c[3].stop();
    c.eventually("three members", [&] { return support::is_whole(c); }, duration::seconds(20));
    count_dead_letters(c[0], state);

    const auto alice = state.accounts.at(0)["alice"];
    for (unsigned each = 0; each < 10'500; ++each) {
      alice.tell(Deposit{1, casty::ignored});
    }
    c.run_for(duration::seconds(2));
    c[3].start();
    c.run_for(duration::seconds(10));

    CHECK(state.handled == 10'000);
    CHECK(state.dead_letters[dead_letter_reason::overflow] == 500);
    CHECK(state.dead_letters.size() == 1);
  });
}

TEST_CASE("sharding/sharded: asks on the minority side of a partition fail until it heals") {
  const auto program = program_of(counting_account, {.num_shards = 10});
  support::on_formed_clusters<State>(5, program, [](simulation::cluster& c, State& state) {
    c.run_for(duration::seconds(3));
    deposit_at_all(c, state, 3);
    REQUIRE(all_hosts(state).size() == 5);

    c.partition({3, 4});
    c.run_for(duration::seconds(10));
    state.handled = 0;
    const duration asked_at = c.now();
    std::vector<casty::future<std::int64_t>> asks;
    for (unsigned each = 0; each < 2 * accounts; ++each) {
      asks.push_back(deposit(c, state, 3 + each % 2, std::to_string(each / 2)));
    }

    for (auto& each : asks) {
      const auto reply = each.wait();
      REQUIRE(!reply.has_value());
      CHECK(reply.error() == casty::errc::unavailable);
    }
    CHECK(c.now() - asked_at < duration::milliseconds(100));
    CHECK(state.handled == 0);
    deposit_at_all(c, state, 0);
    CHECK(all_hosts(state) == std::set<unsigned>{0, 1, 2});
    c.heal();
    c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(90));
    deposit_at_all(c, state, 3);
  });
}

TEST_CASE("sharding/sharded: asks also fail for a type that is spawned on the minority side") {
  const auto program = program_of(counting_account, {.num_shards = 1});
  support::on_formed_clusters<State>(3, program, [](simulation::cluster& c, State& state) {
    c.partition({2});
    c.run_for(duration::seconds(10));
    const auto late = c[2].system().spawn(
        behaviors::sharded([&state](const std::string& id) { return counting_account(id, state); }),
        "late");

    const auto reply = c[2].system().ask<Deposit>(late["alice"], 1).wait();

    REQUIRE(!reply.has_value());
    CHECK(reply.error() == casty::errc::unavailable);
  });
}

void fail_over_within_3s(simulation::cluster& c, State& state, unsigned failed) {
  const unsigned asker = (failed + 1) % 3;
  c.run_for(duration::seconds(5));
  deposit_at_all(c, state, asker);
  REQUIRE(all_hosts(state).contains(failed));

  c[failed].cut_power();
  c.run_for(duration::milliseconds(2800));
  std::vector<casty::future<std::int64_t>> asks;
  for (unsigned each = 0; each < accounts; ++each) {
    asks.push_back(deposit(c, state, asker, std::to_string(each)));
  }
  c.run_for(duration::milliseconds(200));

  for (auto& each : asks) {
    REQUIRE(each.is_ready_within({}));
    CHECK(each.get() == 1);
  }
  CHECK(!all_hosts(state).contains(failed));
}

TEST_CASE("sharding/sharded: with the profile fast, entities reply within 3 s of a power cut") {
  for (unsigned seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    simulation::options options = support::three_founders(seed);
    options.node.profile = casty::cluster_profile::fast;
    (void)simulation::run<State>(
        options, program_of(counting_account, {.num_shards = 12}),
        [&](simulation::cluster& c, State& state) { fail_over_within_3s(c, state, seed % 3); });
  }
}

// Nodes 0 to 2 have the old version, and node 3 is down. Later starts read `options` again.
void update_all(simulation::cluster& c, State& state, simulation::options& options) {
  const auto settle = [&] {
    c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(20));
    c.run_for(duration::seconds(3));
  };
  c[3].stop();
  settle();
  deposit_at_all(c, state, 0);
  REQUIRE(all_hosts(state) == std::set<unsigned>{0, 1, 2});

  options.node.version = "new";
  c[3].start();
  std::set<unsigned> updated{3};
  for (unsigned replaced = 0; replaced < 3; ++replaced) {
    const std::map<std::string, unsigned> before = state.hosts;
    settle();
    REQUIRE(c[3].system().members().back().version == "new");
    deposit_at_all(c, state, 3);
    CHECK(state.hosts == before);

    c[replaced].stop();
    deposit_at_all(c, state, 3);
    for (const auto& [id, host] : state.hosts) {
      CHECK((host == before.at(id) || updated.contains(host)));
    }
    c[replaced].start();
    updated.insert(replaced);
  }

  settle();
  deposit_at_all(c, state, 3);
  CHECK(all_hosts(state) == updated);
}

TEST_CASE("sharding/sharded: a rolling update moves shards only to members with the new version") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    simulation::options options = support::three_founders(seed, 4);
    options.node.version = "old";
    (void)simulation::run<State>(
        options, program_of(counting_account, {.num_shards = 12}),
        [&](simulation::cluster& c, State& state) { update_all(c, state, options); });
  }
}

}  // namespace sharded_failures_test
