// Sharded entities with `commands_per_write` above 1.
#include "casty/sharding/sharded.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/faulty_journal.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace batched_entities_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::Deposit;
using support::Deposited;
using support::GetBalance;

// Like `Deposit`, with a coroutine as its handler.
struct DepositLater {
  std::int64_t cents;
  casty::reply_to<std::int64_t> reply_to;
};
struct DepositAndPassivate {
  std::int64_t cents;
  casty::reply_to<std::int64_t> reply_to;
};
struct Till : casty::protocol<Deposit, GetBalance, DepositLater, DepositAndPassivate> {};

struct State {
  casty::journal journal = casty::in_memory_journal();
  std::map<unsigned, std::shared_ptr<faulty_journal>> journals;
  std::map<unsigned, casty::sharded_ref<Till>> tills;
  unsigned starts = 0;
  std::size_t held_writes = 0;

  // Of the customer.
  std::map<std::string, std::int64_t> sent;
  std::map<std::string, std::set<std::int64_t>> balances;  // replies to deposits
  unsigned failures = 0;
  bool is_open = true;
  bool was_removed = false;
};

casty::behavior<Till> till(const std::string& id, const casty::journal& journal,
                           casty::snapshot_policy snapshots) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "tills/" + id,
      .journal = journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Deposited>(
          [](std::int64_t balance, const Deposited& e) { return balance + e.cents; }),
      .on_command = casty::on_command<Till>(
          [](const std::int64_t& balance, const Deposit& m) {
            m.reply_to.tell(balance + m.cents);
            return behaviors::persisted(Deposited{m.cents});
          },
          [](const std::int64_t& balance, const GetBalance& m) {
            m.reply_to.tell(balance);
            return behaviors::same;
          },
          [](const std::int64_t& balance,
             const DepositLater& m) -> casty::task<casty::effect<Deposited>> {
            m.reply_to.tell(balance + m.cents);
            co_return behaviors::persisted(Deposited{m.cents});
          },
          [](casty::actor_context<Till>& ctx, const std::int64_t& balance,
             const DepositAndPassivate& m) {
            casty::passivate(ctx);
            m.reply_to.tell(balance + m.cents);
            return behaviors::persisted(Deposited{m.cents});
          }),
      .snapshots = snapshots,
      .commands_per_write = 8});
}

void open_tills(simulation::node& node, State& state, const casty::journal& journal,
                casty::snapshot_policy snapshots = {}) {
  const auto make = [&state, journal, snapshots](const std::string& id) {
    ++state.starts;
    return till(id, journal, snapshots);
  };
  // Requests must wait behind a held write.
  const casty::sharding_options options{.skips_late = false, .wait_max = duration()};
  state.tills.insert_or_assign(node.number(),
                               node.system().spawn(behaviors::sharded(make, options), "tills"));
}

void open_held_tills(simulation::node& node, State& state) {
  const auto own = std::make_shared<faulty_journal>(state.journal);
  state.journals[node.number()] = own;
  open_tills(node, state, own);
}

// Alice's balance is 1, and a write of one more cent is held. Commands wait in her mailbox.
struct waiting_alice {
  waiting_alice(simulation::cluster& c, State& state) {
    const auto deposit = [&] { return c[0].system().ask<Deposit>(state.tills.at(0)["alice"], 1); };
    REQUIRE(deposit().get() == 1);
    for (const auto& each : state.journals) {
      each.second->hold();
    }
    (void)deposit();
    c.run_for(duration::milliseconds(100));
    for (const auto& each : state.journals) {
      if (each.second->held() != 0) {
        owner = each.first;
        journal = each.second;
      } else {
        each.second->go_on();
      }
    }
    REQUIRE(journal != nullptr);
    asker = (owner + 1) % 3;
  }

  unsigned owner = 0;
  unsigned asker = 0;
  std::shared_ptr<faulty_journal> journal;
};

TEST_CASE("sharding/sharded: a read and a repeated request in a batch wait for its write") {
  bool is_killed = false;
  SUBCASE("which succeeds") {}
  SUBCASE("which is lost in a crash") { is_killed = true; }
  support::on_formed_clusters<State>(3, open_held_tills, [=](simulation::cluster& c, State& state) {
    const waiting_alice held(c, state);
    const auto alice = state.tills.at(held.asker)["alice"];
    auto& asker = c[held.asker].system();
    auto paid = asker.ask<Deposit>(alice.exactly_once(duration::seconds(60)), 10);
    c.run_for(duration::seconds(7));  // it is repeated meanwhile
    auto read = asker.ask<GetBalance>(alice);
    c.run_for(duration::milliseconds(100));
    const std::size_t operations = held.journal->held();  // the node also reads its claims

    held.journal->go_on_with_one();
    c[held.owner].wake();
    c.run_for(duration::seconds(1));
    CHECK(held.journal->held() == operations);  // one write has ended, and one has begun
    CHECK(!paid.is_ready_within({}));
    CHECK(!read.is_ready_within({}));
    if (is_killed) {
      c[held.owner].kill();
    } else {
      held.journal->go_on();
      c[held.owner].wake();
    }

    CHECK(static_cast<bool>(read.wait()) == !is_killed);
    CHECK(paid.get() == 12);
    CHECK(asker.ask<GetBalance>(alice).get() == 12);
  });
}

TEST_CASE("sharding/sharded: a request to a coroutine handler keeps its id behind a batch") {
  support::on_formed_clusters<State>(3, open_held_tills, [](simulation::cluster& c, State& state) {
    const waiting_alice held(c, state);
    const auto alice = state.tills.at(held.asker)["alice"];
    auto& asker = c[held.asker].system();
    alice.tell(Deposit{1, casty::ignored});
    auto paid = asker.ask<DepositLater>(alice.exactly_once(duration::seconds(60)), 10);
    c.run_for(duration::seconds(7));  // it is repeated meanwhile

    held.journal->go_on();
    c[held.owner].wake();

    CHECK(paid.get() == 13);
    CHECK(asker.ask<GetBalance>(alice).get() == 13);
  });
}

struct Release {};

// Completes one write after 300 ms, and all others after 600 ms.
casty::behavior<Release> journal_releaser(const std::shared_ptr<faulty_journal>& journal,
                                          State& state) {
  return behaviors::setup<Release>([journal, &state](casty::actor_context<Release>& ctx) {
    ctx.timers().every("release", Release{}, duration::milliseconds(300));
    return behaviors::receive<Release>([journal, &state](Release) {
      state.held_writes += journal->held();
      if (state.held_writes == 1 && journal->held() == 1) {
        journal->go_on_with_one();
        return behaviors::same;
      }
      journal->go_on();
      return behaviors::stopped;
    });
  });
}

TEST_CASE("sharding/sharded: a batch is written before a passivation and a hand-off") {
  bool is_hand_off = false;
  SUBCASE("passivation") {}
  SUBCASE("hand-off") { is_hand_off = true; }
  support::on_formed_clusters<State>(3, open_held_tills, [=](simulation::cluster& c, State& state) {
    const waiting_alice held(c, state);
    const auto alice = state.tills.at(held.asker)["alice"];
    auto& asker = c[held.asker].system();
    auto first =
        is_hand_off ? asker.ask<Deposit>(alice, 10) : asker.ask<DepositAndPassivate>(alice, 10);
    auto second = asker.ask<Deposit>(alice, 100);
    c.run_for(duration::milliseconds(100));

    c[held.owner].system().spawn(journal_releaser(held.journal, state));
    if (is_hand_off) {
      c[held.owner].stop();
    }

    CHECK(first.get() == 12);
    CHECK(second.get() == 112);
    c.run_for(duration::seconds(2));
    CHECK(asker.ask<GetBalance>(alice).get() == 112);
    CHECK(state.held_writes == 2);
    CHECK(state.starts == 2);
  });
}

struct Burst {};
struct Paid {
  std::string till;
  casty::result<std::int64_t> balance;
};
struct Customer : casty::protocol<Burst, Paid> {};

// Sends bursts of deposits of one cent, to one till after the other.
casty::behavior<Customer> customer(const casty::sharded_ref<Till>& to, State& state) {
  return behaviors::setup<Customer>([to, &state](casty::actor_context<Customer>& ctx) {
    ctx.timers().every("burst", Burst{}, duration::milliseconds(400));
    return behaviors::with_state<Customer>(
        0U,
        [to, &state](casty::actor_context<Customer>& own, unsigned& bursts, Burst) {
          const std::string id = std::to_string(++bursts % 4);
          const auto entity = to[id].exactly_once(duration::seconds(60));
          for (unsigned each = 0; each < 12 && state.is_open; ++each) {
            ++state.sent[id];
            own.pipe_to_self(
                each == 9 ? own.ask<DepositLater>(entity, 1) : own.ask<Deposit>(entity, 1),
                [id](casty::result<std::int64_t> balance) { return Paid{id, std::move(balance)}; });
          }
          return behaviors::same;
        },
        [&state](const Paid& m) {
          if (m.balance) {
            state.balances[m.till].insert(*m.balance);
          } else {
            ++state.failures;
          }
          return behaviors::same;
        });
  });
}

TEST_CASE("sharding/sharded: batched requests survive crashes and outages, and apply once") {
#ifdef CASTY_SANITIZED
  constexpr std::uint64_t seeds = 3;
#else
  constexpr std::uint64_t seeds = 6;
#endif
  simulation::options options = support::three_founders(1, 5);
  options.length = duration::seconds(20);
  options.faults.every = duration::seconds(3);
  options.faults.longest = duration::seconds(6);
  options.faults.kinds = {simulation::fault_kind::pause, simulation::fault_kind::kill,
                          simulation::fault_kind::power_cut};
  options.faults.spared = {0};
  const auto program = [](simulation::node& node, State& state) {
    open_tills(node, state, node.shared_journal("tills"),
               {.events = 50, .keep = 1, .deletes_events = true});
    if (node.number() == 0) {
      node.system().event_stream().subscribe(
          [&state](const casty::removed_from_cluster&) { state.was_removed = true; });
      node.system().spawn(customer(state.tills.at(0), state));
    }
  };

  (void)simulation::explore<State>(
      seeds, options, program, [](simulation::cluster& c, State& state) {
        c.sometimes("an entity has moved", [&] { return state.starts > 4; });
        c.run_for(duration::seconds(5));
        c.set_database(simulation::database_state::down);
        c.run_for(duration::seconds(1));
        c.set_database(simulation::database_state::slow);
        c.run();
        state.is_open = false;
        c.run_for(duration::seconds(70));

        // If most members fail at the same time, the others lose their membership.
        c.check("no request has failed", state.failures == 0 || state.was_removed);
        for (const auto& [id, sent] : state.sent) {
          const auto balance = c[1].system().ask<GetBalance>(state.tills.at(1)[id]).get();
          const std::set<std::int64_t>& replied = state.balances[id];
          c.check("no reply is ahead of the journal",
                  std::ranges::all_of(replied, [&](auto each) { return each <= balance; }));
          c.check("each request was applied once, and has a reply of its own",
                  state.was_removed ? balance <= sent
                                    : balance == sent && std::cmp_equal(replied.size(), sent));
        }
      });
}

}  // namespace batched_entities_test
