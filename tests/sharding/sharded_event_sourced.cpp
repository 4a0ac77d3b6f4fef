// Event-sourced entities over a journal that all members share.
#include "casty/sharding/sharded.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/faulty_journal.hpp"
#include "support/seed_range.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace event_sourced_entities_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::Account;
using support::Deposit;
using support::GetBalance;

constexpr unsigned accounts = 6;
#ifdef CASTY_SANITIZED
constexpr std::uint64_t seeds = 3;
#else
const std::uint64_t seeds = support::seeds_of_suite(20);
#endif

using State = support::shared_accounts;

struct Next {};
struct Paid {
  std::string account;
  bool is_acknowledged;
};
struct Customer : casty::protocol<Next, Paid> {};

// Deposits a cent at one account after the other.
casty::behavior<Customer> customer(const casty::sharded_ref<Account>& to, State& state) {
  return behaviors::setup<Customer>([=, &state](casty::actor_context<Customer>& ctx) {
    ctx.timers().every("next", Next{}, duration::milliseconds(20));
    return behaviors::with_state<Customer>(
        0U,
        [to, &state](casty::actor_context<Customer>& own, unsigned& number, Next) {
          const std::string id = std::to_string(++number % accounts);
          ++state.sent[id];
          own.pipe_to_self(own.ask<Deposit>(to[id], 1), [id](casty::result<std::int64_t> balance) {
            return Paid{id, static_cast<bool>(balance)};
          });
          return behaviors::same;
        },
        [&state](const Paid& m) {
          state.acknowledged[m.account] += m.is_acknowledged ? 1 : 0;
          return behaviors::same;
        });
  });
}

void spawn(simulation::node& node, State& state) {
  const casty::sharded_ref<Account> started = node.system().spawn(
      behaviors::sharded(
          [&state](const std::string& id) { return support::account(id, state.journal); },
          {.passivate_after = duration::seconds(1)}),
      "accounts");
  state.accounts.insert_or_assign(node.number(), started);
  node.system().spawn(customer(started, state));
}

TEST_CASE("sharding/sharded: a failover keeps every acknowledged event") {
  simulation::options options = support::three_founders(1, 4);
  options.length = duration::seconds(30);
  options.faults.every = duration::seconds(4);
  options.faults.longest = duration::seconds(8);
  options.faults.kinds = {simulation::fault_kind::partition, simulation::fault_kind::reset,
                          simulation::fault_kind::pause, simulation::fault_kind::kill,
                          simulation::fault_kind::power_cut};
  (void)simulation::explore<State>(seeds, options, spawn, [](simulation::cluster& c, State& state) {
    c.run();
    c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(90));
    c.run_for(duration::seconds(10));
    for (unsigned each = 0; each < accounts; ++each) {
      const std::string id = std::to_string(each);
      const std::int64_t acknowledged = state.acknowledged[id];
      const auto balance =
          c[each % 4].system().ask<GetBalance>(state.accounts.at(each % 4)[id]).wait();
      c.check("the account replies", static_cast<bool>(balance));
      c.check("no acknowledged deposit is lost", *balance >= acknowledged);
      c.check("no deposit counts twice", *balance <= state.sent[id]);
    }
  });
}

// Without the epochs in the journal, the late event would be the second of the account, and the
// next one of the new owner would fail.
TEST_CASE("sharding/sharded: a late event of a former owner is refused") {
  struct Late : State {
    std::map<unsigned, std::shared_ptr<faulty_journal>> journals;
  };
  const auto program = [](simulation::node& node, Late& state) {
    const auto own = std::make_shared<faulty_journal>(state.journal);
    state.journals[node.number()] = own;
    state.accounts.insert_or_assign(
        node.number(), node.system().spawn(behaviors::sharded([own](const std::string& id) {
                                             return support::account(id, casty::journal(own));
                                           }),
                                           "accounts"));
  };
  support::on_formed_clusters<Late>(3, program, [](simulation::cluster& c, Late& state) {
    const auto deposit = [&](unsigned from) {
      return c[from].system().ask<Deposit>(state.accounts.at(from)["alice"], 1);
    };
    CHECK(deposit(0).get() == 1);
    for (const auto& [number, journal] : state.journals) {
      journal->hold();
    }
    (void)deposit(0).wait();
    const auto owner = std::ranges::find_if(
        state.journals, [](const auto& each) { return each.second->held() != 0; });
    REQUIRE(owner != state.journals.end());
    const std::shared_ptr<faulty_journal> late = owner->second;
    c[owner->first].kill();
    for (const auto& [number, journal] : state.journals) {
      if (journal != late) {
        journal->go_on();
      }
    }
    const unsigned other = owner->first == 0 ? 1 : 0;
    c.run_for(duration::seconds(15));
    CHECK(c[other].system().ask<GetBalance>(state.accounts.at(other)["alice"]).get() == 1);
    late->go_on();
    CHECK(deposit(other).get() == 2);
  });
}

}  // namespace event_sourced_entities_test
