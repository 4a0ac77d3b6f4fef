// Requests that survive a failover, and are applied exactly once.
#include "casty/sharding/entity_ref.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/seed_range.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace exactly_once_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::Account;
using support::Deposit;
using support::Deposited;
using support::GetBalance;

#ifdef CASTY_SANITIZED
constexpr std::uint64_t seeds = 3;
#else
const std::uint64_t seeds = support::seeds_of_suite(20);
#endif

struct State : support::shared_accounts {
  std::vector<std::string> errors;
  bool is_open = true;
  bool was_removed = false;  // node 0
};

struct Next {};
struct Paid {
  std::string account;
  casty::result<std::int64_t> balance;
};
struct Customer : casty::protocol<Next, Paid> {};

constexpr unsigned accounts = 6;

// Deposits a cent at one account after the other.
casty::behavior<Customer> customer(const casty::sharded_ref<Account>& to, State& state) {
  return behaviors::setup<Customer>([=, &state](casty::actor_context<Customer>& ctx) {
    ctx.timers().every("next", Next{}, duration::milliseconds(20));
    return behaviors::with_state<Customer>(
        0U,
        [to, &state](casty::actor_context<Customer>& own, unsigned& number, Next) {
          if (!state.is_open) {
            return behaviors::same;
          }
          const std::string id = std::to_string(++number % accounts);
          ++state.sent[id];
          own.pipe_to_self(
              own.ask<Deposit>(to[id].exactly_once(duration::seconds(60)), 1),
              [id](casty::result<std::int64_t> balance) { return Paid{id, std::move(balance)}; });
          return behaviors::same;
        },
        [&state](const Paid& m) {
          if (m.balance) {
            ++state.acknowledged[m.account];
          } else {
            state.errors.emplace_back(casty::to_string(m.balance.error()));
          }
          return behaviors::same;
        });
  });
}

void open_accounts(simulation::node& node, State& state, casty::snapshot_policy snapshots) {
  state.accounts.insert_or_assign(
      node.number(),
      node.system().spawn(behaviors::sharded([&state, snapshots](const std::string& id) {
                            return support::account(id, state.journal, snapshots);
                          }),
                          "accounts"));
}

// The customer lives on node 0, which does not fail. Others fail while they apply its requests.
void check_under_faults(casty::snapshot_policy snapshots) {
  simulation::options options = support::three_founders(1, 5);
  options.length = duration::seconds(40);
  options.faults.every = duration::seconds(3);
  options.faults.longest = duration::seconds(8);
  options.faults.kinds = {simulation::fault_kind::reset, simulation::fault_kind::pause,
                          simulation::fault_kind::kill, simulation::fault_kind::power_cut};
  options.faults.spared = {0};
  const auto program = [=](simulation::node& node, State& state) {
    open_accounts(node, state, snapshots);
    if (node.number() == 0) {
      node.system().event_stream().subscribe(
          [&state](const casty::removed_from_cluster&) { state.was_removed = true; });
      node.system().spawn(customer(state.accounts.at(0), state));
    }
  };
  (void)simulation::explore<State>(
      seeds, options, program, [](simulation::cluster& c, State& state) {
        c.sometimes("a member was replaced", [&] { return c[1].starts() > 1; });
        c.run();
        state.is_open = false;
        c.run_for(duration::seconds(90));
        // If most members fail at the same time, the others lose their membership.
        c.check("no request has failed", state.errors.empty() || state.was_removed);
        for (const auto& [id, sent] : state.sent) {
          const auto balance = c[1].system().ask<GetBalance>(state.accounts.at(1)[id]).get();
          c.check("each request was applied once",
                  state.was_removed ? balance >= state.acknowledged[id] && balance <= sent
                                    : balance == sent && state.acknowledged[id] == sent);
        }
      });
}

TEST_CASE("sharding/entity_ref: requests survive failovers, and are applied once") {
  check_under_faults({});
}

TEST_CASE("sharding/entity_ref: snapshots keep the requests that were applied") {
  check_under_faults({.events = 5, .keep = 1, .deletes_events = true});
}

void open_both(simulation::node& node, State& state) { open_accounts(node, state, {}); }

TEST_CASE("sharding/entity_ref: a request without events gets its reply") {
  support::on_formed_clusters<State>(3, open_both, [](simulation::cluster& c, State& state) {
    const auto alice = state.accounts.at(0)["alice"].exactly_once();
    CHECK(c[0].system().ask<GetBalance>(alice).get() == 0);
    CHECK(c[0].system().ask<Deposit>(alice, 5).get() == 5);
    CHECK(c[0].system().ask<GetBalance>(alice).get() == 5);
  });
}

TEST_CASE("sharding/entity_ref: a request whose handler fails ends with an error") {
  support::on_formed_clusters<State>(3, open_both, [](simulation::cluster& c, State& state) {
    const auto alice = state.accounts.at(0)["alice"];
    const duration begin = c.now();
    const auto refused = c[0].system().ask<Deposit>(alice.exactly_once(), -1).wait();
    CHECK(refused.error() == casty::errc::no_reply);
    CHECK(c.now() - begin < duration::seconds(5));
    CHECK(c[0].system().ask<Deposit>(alice, 5).get() == 5);
  });
}

casty::behavior<Account> account_in_memory() {
  return behaviors::with_state<Account>(
      std::int64_t{0},
      [](std::int64_t& balance, const Deposit& m) {
        m.reply_to.tell(balance += m.cents);
        return behaviors::same;
      },
      [](const std::int64_t& balance, const GetBalance& m) {
        m.reply_to.tell(balance);
        return behaviors::same;
      });
}

TEST_CASE("sharding/entity_ref: an entity that stores no events refuses the request") {
  const auto program = [](simulation::node& node, State& state) {
    const auto make = [](const std::string&) { return account_in_memory(); };
    state.accounts.insert_or_assign(node.number(),
                                    node.system().spawn(behaviors::sharded(make), "accounts"));
  };
  support::on_formed_clusters<State>(3, program, [](simulation::cluster& c, State& state) {
    const auto alice = state.accounts.at(0)["alice"];
    try {
      (void)c[0].system().ask<Deposit>(alice.exactly_once(), 5).get();
      FAIL_CHECK("no error");
    } catch (const casty::error& refused) {
      CHECK(refused.code() == casty::errc::not_event_sourced);
      CHECK(std::string(refused.what()).find("not_event_sourced") != std::string::npos);
    }
    CHECK(c[0].system().ask<GetBalance>(alice).get() == 0);
  });
}

struct Report {
  casty::reply_to<std::int64_t> reply_to;
};
struct Open {};
struct Desk : casty::protocol<Deposit, Report, Open> {};
struct Opened {};
struct DeskEvent : casty::protocol<Deposited, Opened> {};
struct DeskState {
  std::int64_t balance = 0;
  bool is_open = false;
};
struct Desks {
  casty::journal journal = casty::in_memory_journal();
  std::map<unsigned, casty::sharded_ref<Desk>> refs;
};

// Its reports take 6 s, and deposits wait until it is open.
casty::behavior<Desk> desk(const std::string& id, const casty::journal& journal) {
  using effect = casty::effect<DeskEvent>;
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "desks/" + id,
      .journal = journal,
      .initial_state = DeskState{},
      .on_event = casty::on_event<DeskEvent>(
          [](const DeskState& state, const Deposited& e) {
            return DeskState{state.balance + e.cents, state.is_open};
          },
          [](const DeskState& state, const Opened&) { return DeskState{state.balance, true}; }),
      .on_command = casty::on_command<Desk>(
          [](casty::actor_context<Desk>& ctx, const DeskState& state, const Deposit& m) -> effect {
            if (!state.is_open) {
              ctx.stash(m);
              return behaviors::same;
            }
            m.reply_to.tell(state.balance + m.cents);
            return behaviors::persisted(Deposited{m.cents});
          },
          [](casty::actor_context<Desk>& ctx, const DeskState& state,
             Report m) -> casty::task<effect> {
            const std::int64_t balance = state.balance;
            auto sleeping = ctx.sleep(duration::seconds(6));
            co_await sleeping;
            m.reply_to.tell(balance);
            co_return behaviors::same;
          },
          [](casty::actor_context<Desk>& ctx, const DeskState&, const Open&) -> effect {
            ctx.unstash_all();
            return behaviors::persisted(Opened{});
          })});
}
void open_desks(simulation::node& node, Desks& desks) {
  desks.refs.insert_or_assign(
      node.number(), node.system().spawn(behaviors::sharded([&desks](const std::string& id) {
                                           return desk(id, desks.journal);
                                         }),
                                         "desks"));
}

TEST_CASE("sharding/entity_ref: a slow request has a reply before its deadline") {
  support::on_formed_clusters<Desks>(3, open_desks, [](simulation::cluster& c, Desks& desks) {
    const auto slow = desks.refs.at(0)["a"].exactly_once(duration::seconds(30));
    CHECK(c[0].system().ask<Report>(slow).get() == 0);
  });
}

TEST_CASE("sharding/entity_ref: a late refusal does not count if its repetition is applied") {
  using effect = casty::effect<Deposited>;
  const auto scenario = [](simulation::cluster& c, State& state) {
    bool is_first = true;
    const auto decide = [&](casty::actor_context<Deposit>& ctx, Deposit m) -> casty::task<effect> {
      const bool refuses = std::exchange(is_first, false);
      auto sleeping = ctx.sleep(duration::seconds(refuses ? 70 : 0));
      co_await sleeping;
      m.reply_to.tell(refuses ? 0 : m.cents);
      co_return refuses ? effect(behaviors::same) : behaviors::persisted(Deposited{m.cents});
    };
    const auto entity = [&](const std::string& id) {
      return behaviors::event_sourced(casty::event_sourcing{
          .entity_id = id,
          .journal = state.journal,
          .initial_state = std::int64_t{0},
          .on_event = casty::on_event<Deposited>([](Deposited e) { return e.cents; }),
          .on_command = casty::on_command<Deposit>(decide)});
    };
    const auto slow = c[0].system().spawn(behaviors::sharded(entity, {.num_shards = 1}), "slow");

    CHECK(c[0].system().ask<Deposit>(slow["a"].exactly_once(duration::seconds(100)), 5).get() == 5);
    c[0].kill();
  };
  support::on_formed_clusters<State>(
      3, [](simulation::node& /*node*/, State& /*state*/) {}, scenario);
}

TEST_CASE("sharding/entity_ref: a stashed request is applied once") {
  support::on_formed_clusters<Desks>(3, open_desks, [](simulation::cluster& c, Desks& desks) {
    const auto entity = desks.refs.at(0)["a"];
    auto paid = c[0].system().ask<Deposit>(entity.exactly_once(), 5);
    c.run_for(duration::seconds(7));  // it is repeated meanwhile
    entity.tell(Open{});
    CHECK(paid.get() == 5);
    c.run_for(duration::seconds(10));
    CHECK(c[0].system().ask<Deposit>(entity, 0).get() == 5);
  });
}

// A member that joins again begins another sequence of requests. Requests of the former one may
// still be on their way.
TEST_CASE("sharding/entity_ref: requests before and after a removal are not confused") {
  support::on_formed_clusters<State>(4, open_both, [](simulation::cluster& c, State& state) {
    const auto alice = state.accounts.at(0)["alice"];
    std::vector<casty::future<std::int64_t>> asks;
    std::int64_t sum = 0;
    c.partition({0});
    for (const std::int64_t cents : {1, 10, 100, 1000}) {
      asks.push_back(c[0].system().ask<Deposit>(alice.exactly_once(duration::seconds(60)), cents));
      c.run_for(duration::seconds(3));
      c.heal();
      c.run_for(duration::seconds(2));
      c.partition({0});
    }
    c.heal();
    c.run_for(duration::seconds(70));
    for (auto& each : asks) {
      const auto balance = each.wait();
      sum += balance ? 1 : 0;
      CHECK((balance || balance.error() == casty::errc::unavailable));
    }
    const std::int64_t balance = c[1].system().ask<GetBalance>(state.accounts.at(1)["alice"]).get();
    CHECK(balance <= 1111);
    CHECK(balance >= sum);
  });
}

}  // namespace exactly_once_test
