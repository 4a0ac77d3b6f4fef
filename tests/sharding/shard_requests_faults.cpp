// Requests with `exactly_once` to event-sourced entities over a slow journal, while nodes fail.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/sharding/sharded.hpp"
#include "casty/simulation.hpp"
#include "core/error_detail.hpp"
#include "support/seed_range.hpp"
#include "support/simulated_members.hpp"
#include "support/slow_journal.hpp"

namespace request_faults_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::journal_bug;

constexpr unsigned accounts = 8;

// States that the seeds must reach.
constexpr const char* late_event = "a late event of a former owner is refused";
constexpr const char* repeated_request = "a request is repeated after it was applied";

struct Deposit {  // of one cent
  std::uint64_t request;
  casty::reply_to<std::uint64_t> reply_to;  // the balance after it
};
struct GetBalance {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance> {};
struct Deposited {
  std::uint64_t request;
};
struct AccountEvent : casty::protocol<Deposited, support::Expired> {};

casty::behavior<Account> account(const std::string& id, const casty::journal& journal,
                                 casty::snapshot_policy snapshots) {
  return behaviors::event_sourced(
      casty::event_sourcing{.entity_id = id,
                            .journal = journal,
                            .initial_state = std::uint64_t{0},
                            .on_event = casty::on_event<AccountEvent>(
                                [](std::uint64_t balance, Deposited) { return balance + 1; },
                                [](std::uint64_t balance, support::Expired) { return balance; }),
                            .on_command = casty::on_command<Account>(
                                [](const std::uint64_t& balance, const Deposit& m) {
                                  m.reply_to.tell(balance + 1);
                                  return behaviors::persisted(Deposited{m.request});
                                },
                                [](const std::uint64_t& balance, const GetBalance& m) {
                                  m.reply_to.tell(balance);
                                  return behaviors::same;
                                }),
                            .snapshots = snapshots});
}

using process = std::pair<unsigned, unsigned>;  // its node, and the number of starts

struct request {
  process asker;
  unsigned earlier_restarts = 0;
  bool is_blamed_for_crashes = false;
  bool has_ended = false;
  casty::result<std::uint64_t> balance = casty::errc::timeout;
};

struct State {
  support::journal_server server = {};
  std::vector<std::unique_ptr<support::journal_connection>> connections = {};
  std::map<unsigned, casty::sharded_ref<Account>> accounts = {};
  std::vector<request> requests = {};
  std::set<process> removed = {};  // from the cluster
  bool is_open = true;
  unsigned crashes = 0;
  unsigned restarts = 0;
};

void count_crashes(simulation::cluster& c, State& state) {
  state.crashes = state.restarts = 0;
  for (unsigned number = 0; number < c.size(); ++number) {
    state.crashes += c[number].starts() - (c[number].is_up() ? 1 : 0);
    state.restarts += std::max(c[number].starts(), 1U) - 1;
  }
}

// casty stops retrying a request that was open in two crashes, because it may have caused them.
bool is_blamed_for_crashes(const request& ended, const State& state) {
  try {
    (void)ended.balance.value();
    return false;
  } catch (const casty::error& failure) {
    return casty::detail::facts_of(failure).cause == casty::detail::failure_cause::crashes_owner &&
           state.crashes - ended.earlier_restarts >= 2;
  }
}

struct Next {};
struct Ended {
  std::uint64_t request;
  casty::result<std::uint64_t> balance;
};
struct Customer : casty::protocol<Next, Ended> {};

// Sends deposits to random accounts. A request has enough time to survive all faults.
casty::behavior<Customer> customer(simulation::node& node, State& state) {
  return behaviors::setup<Customer>([&](casty::actor_context<Customer>& ctx) {
    ctx.timers().every("next", Next{}, duration::milliseconds(100));
    return behaviors::receive<Customer>(
        [&](casty::actor_context<Customer>& own, Next) {
          if (state.is_open) {
            const std::uint64_t number = state.requests.size();
            state.requests.push_back({{node.number(), node.starts()}, state.restarts});
            const auto to =
                state.accounts.at(node.number())[std::to_string(node.random() % accounts)];
            own.pipe_to_self(
                own.ask<Deposit>(to.exactly_once(duration::seconds(300)), number),
                [number](casty::result<std::uint64_t> balance) { return Ended{number, balance}; });
          }
          return behaviors::same;
        },
        [&](const Ended& m) {
          request& ended = state.requests[m.request];
          ended.has_ended = true;
          ended.balance = m.balance;
          ended.is_blamed_for_crashes = is_blamed_for_crashes(ended, state);
          return behaviors::same;
        });
  });
}

void start(simulation::node& node, State& state, casty::snapshot_policy snapshots) {
  state.connections.push_back(std::make_unique<support::journal_connection>(state.server, node));
  const auto make = [=, &connection = *state.connections.back()](const std::string& id) {
    return account(id, std::make_shared<support::slow_journal>(connection), snapshots);
  };
  // The journal is often so slow that the type would refuse requests.
  const casty::sharding_options options{
      .num_shards = accounts, .skips_late = false, .wait_max = duration()};
  state.accounts.insert_or_assign(
      node.number(), node.system().spawn(behaviors::sharded(make, options), "accounts"));
  node.system().event_stream().subscribe(
      [&state, self = process{node.number(), node.starts()}](const casty::removed_from_cluster&) {
        state.removed.insert(self);
      });
  node.system().spawn(customer(node, state));
}

// Requests of processes that have failed never end.
bool have_ended(simulation::cluster& c, const State& state) {
  return std::ranges::all_of(state.requests, [&](const request& each) {
    const simulation::node& node = c[each.asker.first];
    return each.has_ended || !node.is_up() || node.starts() != each.asker.second;
  });
}

// Returns a promise that was broken.
std::string find_broken_promise(simulation::cluster& c, State& state) {
  if (!have_ended(c, state)) {
    return "every request has a reply after the faults";
  }
  std::map<std::uint64_t, std::uint64_t> balances;  // after each request
  for (const auto& [id, events] : state.server.events) {
    std::uint64_t balance = 0;
    for (const auto& each : events) {
      if (each.event.type != casty::stored_type::of<Deposited>()) {
        continue;
      }
      const std::uint64_t number = casty::wire::decode<Deposited>(each.event.bytes).request;
      if (!balances.emplace(number, ++balance).second) {
        return "no request is applied twice";
      }
      if (state.requests[number].balance && !each.is_confirmed) {
        c.reached(repeated_request);
      }
    }
    const auto reply = c[0].system().ask<GetBalance>(state.accounts.at(0)[id]).wait();
    if (!reply || *reply != balance) {
      return "an entity has the state of its events";
    }
  }
  for (std::uint64_t number = 0; number < state.requests.size(); ++number) {
    const auto& [asker, restarts, is_blamed, has_ended, reply] = state.requests[number];
    if (reply && (!balances.contains(number) || balances[number] != *reply)) {
      return "an acknowledged request is stored, and the reply is the state after it";
    }
    if (has_ended && !reply && !is_blamed &&
        (reply.error() != casty::errc::unavailable || !state.removed.contains(asker))) {
      return "a request fails only if its node was removed, or after two crashes";
    }
  }
  return state.server.broken_promise;
}

// Half of the seeds have snapshots, which replace events. Returns a promise that was broken.
std::string run(std::uint64_t seed, journal_bug bug, std::map<std::string, unsigned>& reached) {
  using enum simulation::fault_kind;
  simulation::options options = support::three_founders(seed);
  options.node.profile = casty::cluster_profile::fast;
  options.length = duration::seconds(12);
  options.faults = {.kinds = {partition, one_way_cut, reset, half_open, pause, kill, power_cut},
                    .every = duration::seconds(2),
                    .longest = duration::seconds(6)};
  const casty::snapshot_policy snapshots{
      .events = seed % 2 == 0 ? 10U : 0U, .keep = 1, .deletes_events = true};
  std::string broken;
  const simulation::report report = simulation::run<State>(
      options, [=](simulation::node& node, State& state) { start(node, state, snapshots); },
      [&](simulation::cluster& c, State& state) {
        state.server.bug = bug;
        c.always("the journal runs", [&] {
          state.server.run_until(c.now());
          count_crashes(c, state);
          return true;
        });
        c.run();
        state.server.has_delays = false;
        c.run_for(duration::seconds(2));
        state.is_open = false;
        (void)c.run_until([&] { return have_ended(c, state); }, duration::seconds(60));
        broken = find_broken_promise(c, state);
        if (state.server.late_events != 0) {
          c.reached(late_event);
        }
        if (bug == journal_bug::none) {
          c.check(broken, broken.empty());  // searches for the fewest faults
        }
      });
  for (const auto& [state, runs] : report.reached) {
    reached[state] += runs;
  }
  return broken;
}

TEST_CASE("sharding/shard_requests: each request is applied once, whatever nodes fail") {
  const support::seed_range seeds = support::chosen_seeds();
  std::map<std::string, unsigned> reached;
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    CHECK_NOTHROW(run(seed, journal_bug::none, reached));
  }
  if (seeds.is_long()) {
    CHECK(reached[late_event] > 0);
    CHECK(reached[repeated_request] > 0);
  }
}

#ifndef CASTY_SANITIZED  // they would show nothing new
TEST_CASE("sharding/shard_requests: each planted bug of a journal is found within 500 seeds") {
  for (const journal_bug bug : {journal_bug::fence_after_reading, journal_bug::records_expire}) {
    CAPTURE(bug);
    std::map<std::string, unsigned> reached;
    std::uint64_t seed = 1;
    while (seed <= 500 && run(seed, bug, reached).empty()) {
      ++seed;
    }
    MESSAGE("found by seed " << seed);
    CHECK(seed <= 500);
  }
}
#endif

}  // namespace request_faults_test
