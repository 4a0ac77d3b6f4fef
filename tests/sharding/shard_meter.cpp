// Metrics and traces of entities, on simulated nodes.
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/metrics.hpp"
#include "casty/simulation.hpp"
#include "support/counting_wallet.hpp"
#include "support/observed_account.hpp"
#include "support/recorded_log.hpp"
#include "support/recorded_spans.hpp"
#include "support/simulated_members.hpp"

namespace {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using observed::Deposit;

struct State {
  std::map<unsigned, casty::sharded_ref<Deposit>> accounts;
};

template <class Scenario>
void on_three_nodes(support::recorded_log& log, const casty::sharding_options& options,
                    const Scenario& scenario) {
  const auto program = [&](simulation::node& node, State& state) {
    const auto entity = [journal = casty::in_memory_journal()](const std::string& id) {
      return observed::account(id, journal);
    };
    state.accounts.insert_or_assign(
        node.number(), node.system().spawn(behaviors::sharded(entity, options), "accounts"));
  };
  (void)simulation::run<State>(
      log.with(support::three_founders(1)), program, [&](simulation::cluster& c, State& state) {
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(5));
        c.run_for(duration::seconds(5));
        scenario(c, state);
      });
}

double sum_of(simulation::cluster& c, const char* name) {
  double sum = 0;
  for (unsigned each = 0; each < c.size(); ++each) {
    sum += casty::metrics_of(c[each].system()).value_of(name, {{"entity_type", "accounts"}});
  }
  return sum;
}

std::size_t series_of(casty::actor_system& system) {
  std::size_t count = 0;
  for (const casty::metric& each : casty::metrics_of(system).metrics) {
    count += each.series.size();
  }
  return count;
}

TEST_CASE("sharding/shard_meter: entities are counted until they end, and add no series") {
  support::recorded_log log;
  const casty::sharding_options options{
      .num_shards = 6, .passivate_after = duration::seconds(20), .replication = {.replicas = 1}};
  on_three_nodes(log, options, [](simulation::cluster& c, State& state) {
    const auto deposit = [&](int first, int end) {
      for (int number = first; number < end; ++number) {
        state.accounts.at(0)["a " + std::to_string(number)].tell(Deposit{1, casty::ignored});
      }
      c.run_for(duration::seconds(2));
    };
    deposit(0, 50);
    const std::size_t series = series_of(c[1].system());

    deposit(50, 500);

    CHECK(series_of(c[1].system()) == series);
    CHECK(sum_of(c, "casty_entities") == 500);
    c.run_for(duration::seconds(60));
    CHECK(sum_of(c, "casty_entities") == 0);
    CHECK(sum_of(c, "casty_entity_starts_total") == 500);
  });
}

TEST_CASE("sharding/shard_meter: the log reports a queue that grows without an owner") {
  support::recorded_log log;
  on_three_nodes(log, {.num_shards = 1, .role = "absent"},
                 [&](simulation::cluster& c, State& state) {
                   for (int count = 0; count < 5000; ++count) {
                     state.accounts.at(0)["a"].tell(Deposit{1, casty::ignored});
                   }
                   c.run_for(duration::seconds(1));

                   CHECK(log.count("the queue of a shard keeps growing") == 1);
                   CHECK(sum_of(c, "casty_shard_messages_waiting") == 5000);
                 });
}

TEST_CASE("sharding/shard_meter: each figure of reminders and deliveries rises and falls again") {
  namespace counting = support::counting;
  using refs = std::map<unsigned, casty::sharded_ref<counting::Wallet>>;
  using figures = std::vector<double>;
  static constexpr casty::entity_type<counting::Wallet> type("accounts");
  bool is_broken = true;
  const auto program = [&](simulation::node& node, refs& wallets) {
    const casty::journal journal = node.shared_journal("wallets");
    const auto entity = [journal, &is_broken](const std::string& id) {
      return counting::wallet(id, journal, [&] { return is_broken; }, type);
    };
    wallets.insert_or_assign(
        node.number(),
        node.system().spawn(behaviors::sharded(entity, {.num_shards = 6, .journal = journal}),
                            type));
  };
  const auto scenario = [&](simulation::cluster& c, refs& wallets) {
    const auto after = [&](int seconds) {
      c.run_for(duration::seconds(seconds));
      return figures{sum_of(c, "casty_entities_scheduled"), sum_of(c, "casty_entities_late"),
                     sum_of(c, "casty_deliveries_open"), sum_of(c, "casty_poison_messages"),
                     sum_of(c, "casty_wake_lists_failing")};
    };
    CHECK(after(10) == figures(5));

    wallets.at(0)["a"].tell(counting::Pay{"broken", 3});
    wallets.at(0)["broken"].tell(counting::Remind{"soon", 100});
    CHECK(after(5) == figures{2, 0, 3, 2, 0});
    c[2].stop();
    c.run_for(duration::seconds(10));
    c.heal();
    CHECK(after(20) == figures{2, 0, 3, 2, 0});
    is_broken = false;
    CHECK(after(20) == figures(5));

    wallets.at(0)["a"].tell(counting::Remind{"soon", 3000});
    (void)c[0].system().ask<counting::GetCounts>(wallets.at(0)["broken"]).get();
    CHECK(after(2) == figures{1, 0, 0, 0, 0});
    c.set_database(simulation::database_state::down);
    wallets.at(0)["broken"].tell(counting::Remind{"refused", 60'000});
    const figures in_outage = after(20);
    CHECK(in_outage.at(1) == 1);
    CHECK(in_outage.at(4) >= 1);
    c.heal();
    CHECK(after(20) == figures(5));
  };
  (void)simulation::run<refs>(support::three_founders(1), program, scenario);
}

TEST_CASE("sharding/shard_meter: a trace reaches entities on all nodes, with their journals") {
  support::recorded_log log;
  support::recorded_spans spans;
  const casty::sharding_options options{.num_shards = 6, .replication = {.replicas = 2}};
  on_three_nodes(log, options, [&](simulation::cluster& c, State& state) {
    for (unsigned each = 0; each < c.size(); ++each) {
      casty::set_tracing(c[each].system(), spans.options());
    }
    for (int number = 0; number < 20; ++number) {
      CAPTURE(number);
      const auto account = state.accounts.at(0)["a " + std::to_string(number)];
      spans.entries.clear();
      {
        const casty::trace_scope scope(support::a_traceparent);
        auto reply = number % 2 == 0 ? c[0].system().ask<Deposit>(account, 1)
                                     : c[0].system().ask<Deposit>(account.exactly_once(), 1);
        CHECK(std::move(reply).get() == 1);
      }
      CHECK(c[0].system().ask<Deposit>(account, 1).get() == 2);

      REQUIRE(spans.paths() ==
              std::vector<std::string>{"aa/Deposit", "aa/Deposit/journal persist"});
      CHECK(spans.entries.back().actor.ends_with("/a " + std::to_string(number)));
    }
    CHECK(casty::metrics_of(c[1].system()).value_of("casty_entities") > 0);
  });
}

}  // namespace
