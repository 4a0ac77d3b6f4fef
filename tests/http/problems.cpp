// The statuses for the errors of real entities. A 503 must mean that nothing was applied.
#include "http/problems.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "core/error_detail.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/services/system_services.hpp"
#include "support/seed_search.hpp"
#include "support/till_kit.hpp"

namespace problems_test {

struct Count {
  bool is_passed_on;
  casty::reply_to<int> reply_to;
};

struct Relay {
  bool is_passed_on;
  casty::reply_to<int> reply_to;
  std::vector<casty::reply_to<int>> nested = {};
};

namespace {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using namespace std::chrono_literals;
using namespace support::tills;
using casty::http::ask_kind;
using casty::http::problem;
using casty::http::problem_of_ask;

problem outcome_of(const auto& reply, ask_kind kind = ask_kind::retried) {
  try {
    (void)reply.value();
    return {200, {}, {}};
  } catch (const casty::error& failed) {
    return problem_of_ask(failed, kind);
  }
}

// Runs a test twice: the status must not depend on the text of an error.
struct any_reasons {
  any_reasons() {
    SUBCASE("with reasons") {}
    SUBCASE("with blank reasons") { blanked.emplace(); }
  }
  std::optional<casty::detail::blanked_reasons> blanked;
};

TEST_CASE("http/problems: without a reason, only the codes of admission give 503") {
  for (int number = 1; casty::to_string(static_cast<errc>(number)) != "unknown"; ++number) {
    const auto code = static_cast<errc>(number);

    const problem plain = problem_of_ask(casty::error(code), ask_kind::plain);
    const problem retried = problem_of_ask(casty::error(code), ask_kind::retried);

    CHECK((plain.status == 503) == (code == errc::overloaded));
    CHECK((retried.status == 503) == (code == errc::overloaded || code == errc::mailbox_full));
  }
}

TEST_CASE("http/problems: a request that crashes nodes gets 500, and a lost node gives 504") {
  const casty::error verdict = casty::detail::error_access::make(
      errc::unavailable, {casty::detail::failure_cause::crashes_owner});

  CHECK(problem_of_ask(verdict, ask_kind::retried).status == 500);
  CHECK(problem_of_ask(casty::error(errc::unavailable), ask_kind::retried).status == 504);
}

TEST_CASE_FIXTURE(any_reasons, "http/problems: a node that has not hosted the type yet gives 503") {
  till_kit t;

  CHECK(outcome_of(t.book({})).status == 503);
}

TEST_CASE_FIXTURE(any_reasons, "http/problems: an overload that a handler throws gives 500") {
  till_kit t;
  t.world.on_order = [](const Order& /*order*/) { throw casty::error(errc::overloaded); };
  t.host();

  CHECK(outcome_of(t.book({})).status == 500);
}

TEST_CASE_FIXTURE(any_reasons, "http/problems: a command beyond the limit of reminders gets 503") {
  till_kit t;
  t.host({.reminders_max = 1});
  REQUIRE(t.book({.id = 1, .reminds = true}).has_value());

  CHECK(outcome_of(t.book({.id = 2, .reminds = true})).status == 503);
}

TEST_CASE_FIXTURE(
    any_reasons,
    "http/problems: Retry-After ends when the oldest key of the full budget has expired") {
  till_kit t;
  t.host({.keep_keys_for = 1h, .keys_max = 1});
  REQUIRE(t.kit.ask<Sum>(tills["a"].once_for("read"), 1).has_value());
  t.kit.advance(10min);
  REQUIRE(t.book_once("first", {}).has_value());
  t.kit.advance(20min + 500ms);

  const problem refusal = outcome_of(t.book_once("second", {}));

  CHECK(casty::http::response_of(refusal).headers == "Retry-After: 2400\r\n");
  t.kit.advance(2398s);
  CHECK(outcome_of(t.book_once("second", {})).status == 503);
  t.kit.advance(2s);
  CHECK(t.book_once("second", {}).has_value());
}

casty::behavior<Count> slow_counter(int& counted) {
  return behaviors::receive<Count>(
      [&counted](casty::actor_context<Count>& ctx, Count m) -> casty::task<casty::behavior<Count>> {
        ++counted;
        co_await ctx.sleep(100ms);
        if (m.is_passed_on) {
          ctx.self().tell(Count{false, casty::ignored});  // fills the mailbox
          ctx.self().tell(Count{false, std::move(m.reply_to)});
        } else {
          m.reply_to.tell(counted);
        }
        co_return behaviors::same;
      });
}

TEST_CASE("http/problems: a full mailbox gives 503, unless a handler has passed the request on") {
  till_cluster t;
  int counted = 0;
  casty::sharding_options options{.num_shards = 1, .mailbox = {.capacity = 1}};
  std::optional<casty::detail::blanked_reasons> blanked;
  SUBCASE("with blank reasons") { blanked.emplace(); }
  SUBCASE("on the direct path") {}
  SUBCASE("with admission control") { options.wait_max = 2s; }
  t.program = [&](simulation::node& node) {
    const auto make = [&counted](const std::string& /*id*/) { return slow_counter(counted); };
    (void)node.system().spawn(behaviors::sharded(make, options), "counters");
  };
  t.run([&](simulation::cluster& c) {
    auto& client = c[3].client();
    const auto counter = client.sharded<Count>("counters").get()["a"];
    std::map<unsigned, int> statuses;
    for (int each = 0; each < 10; ++each) {
      client.ask<Count>(counter, false).then([&statuses](const casty::result<int>& reply) {
        ++statuses[outcome_of(reply, ask_kind::plain).status];
      });
    }
    c.run_for(5s);
    CHECK(statuses[503] > 0);
    CHECK(statuses[503] == 10 - counted);

    const problem passed = outcome_of(client.ask<Count>(counter, true).wait(), ask_kind::plain);
    CHECK(passed.code == "mailbox_full");
    CHECK(passed.status == 504);
    CHECK(passed.may_be_applied);
  });
}

// Its handler has run when it puts its `reply_to` into the last of several asks to a full mailbox.
casty::behavior<Relay> relay(const casty::entity_ref<Relay>& busy) {
  return behaviors::receive<Relay>(
      [busy](casty::actor_context<Relay>& ctx, Relay m) -> casty::task<casty::behavior<Relay>> {
        if (m.is_passed_on) {
          busy.tell(Relay{false, casty::ignored});
          co_await ctx.sleep(50ms);
          busy.tell(Relay{false, casty::ignored});
          const std::vector<casty::reply_to<int>> nested{m.reply_to};
          m.reply_to = casty::ignored;
          (void)ctx.ask<Relay>(busy, false, nested);
        } else {
          co_await ctx.sleep(1s);
        }
        co_return behaviors::same;
      });
}

TEST_CASE("http/problems: the loss of a nested ask with the same name gives 504") {
  till_cluster t;
  std::map<unsigned, casty::sharded_ref<Relay>> relays;
  t.program = [&relays](simulation::node& node) {
    const auto make = [&relays, number = node.number()](const std::string& /*id*/) {
      return relay(relays.at(number)["busy"]);
    };
    const casty::sharding_options options{.num_shards = 1, .mailbox = {.capacity = 1}};
    relays.emplace(node.number(), node.system().spawn(behaviors::sharded(make, options), "relays"));
  };
  t.run([&relays](simulation::cluster& c) {
    for (const unsigned node : {0U, 1U, 2U}) {
      const auto reply = c[node].system().ask<Relay>(relays.at(node)["a"], true).wait();
      c.run_for(5s);

      CHECK(reply.error() == errc::mailbox_full);
      CHECK(outcome_of(reply, ask_kind::plain).status == 504);
    }
    relays.clear();
  });
}

TEST_CASE("http/problems: no text gives 503") {
  const casty::error failure(errc::mailbox_full,
                             "Pay to entity 'a': Pay has not reached its handler");

  CHECK(problem_of_ask(failure, ask_kind::plain).status == 504);
}

struct status_audit {
  // Takes the steps of the gateway. Every second order has a key.
  void send(casty::clustered_actor_system& system) {
    const std::int64_t id = ++last_id;
    if (const auto refusal = casty::http::refusal_before_ask(casty::detail::services_of(system))) {
      outcomes.emplace(id, *refusal);
      return;
    }
    const Order order{.id = id, .cents = 1, .reminds = id % 3 == 0};
    const auto note = [this, id](const casty::result<Verdict>& reply) {
      outcomes.emplace(id, outcome_of(reply));
    };
    id % 2 == 0 ? system.ask<Book>(tills["a"].once_for(std::to_string(id)), order).then(note)
                : system.ask<Book>(tills["a"], order).then(note);
  }

  void check(simulation::cluster& c) const {
    const Books books = c[0].system().ask<Read>(tills["a"].exactly_once(120s)).get();
    std::map<std::string, bool> reached{{"503 overloaded", false},
                                        {"503 full", false},
                                        {"504 full", false},
                                        {"applied despite 504", false}};
    for (const auto& [id, outcome] : outcomes) {
      const bool is_applied = books.count(entry_kind::booked, id) != 0;
      c.check("a request with 503 is never applied", outcome.status != 503 || !is_applied);
      c.check("a request with 200 is applied", outcome.status != 200 || is_applied);
      reached[std::to_string(outcome.status) + ' ' + std::string(outcome.code)] = true;
      reached["applied despite 504"] |= outcome.status == 504 && is_applied;
    }
    for (const auto& each : reached) {
      c.sometimes(each.first, [is_reached = each.second] { return is_reached; });
    }
    c.run_for(1ms);
  }

  outside world;
  std::map<std::int64_t, problem> outcomes;  // by order
  std::int64_t last_id = 0;
};

simulation::report run_statuses(std::uint64_t seed) {
  using enum simulation::fault_kind;
  simulation::options chosen = support::three_founders(seed, 4);
  chosen.length = 30s;
  chosen.clients = 1;
  chosen.faults = {.kinds = {partition, one_way_cut, hold, reset, pause, kill, power_cut, slow_disk,
                             failing_disk, full_disk},
                   .every = 4s,
                   .longest = 12s};
  chosen.node.data_dir = "data";
  chosen.node.storage = seed % 2 == 0 ? "postgresql://simulated" : "sqlite:events";
  const auto program = [](simulation::node& node, status_audit& audit) {
    if (!node.is_client()) {
      casty::entity_options options{.num_shards = 1, .keep_keys_for = 20s, .keys_max = 60};
      options.mailbox = {.capacity = 4};
      options.reminders_max = 4;
      host_tills(node.system(), audit.world, options);
      node.system().started();
    }
  };
  const auto scenario = [&](simulation::cluster& c, status_audit& audit) {
    c.offer_load(4, chosen.length, [&] {
      const simulation::node& node = c[static_cast<unsigned>(c.below(c.size()))];
      for (auto burst = c.below(10); burst != 0 && node.is_up() && !node.is_paused(); --burst) {
        audit.send(node.system());
      }
    });
    c.run_for(15s);
    if (simulation::node& leaver = c[static_cast<unsigned>(c.below(3))]; leaver.is_up()) {
      leaver.stop();
      if (!leaver.is_up()) {
        leaver.start();
      }
    }
    c.run();
    for (int round = 0; round < 30 && (round < 3 || !support::is_whole(c, {0, 1, 2})); ++round) {
      c.run_for(10s);
    }
    audit.check(c);
  };
  return simulation::run<status_audit>(chosen, program, scenario);
}

TEST_CASE("http/problems: under faults and overload, no request with 503 is ever applied") {
  support::explore(run_statuses);
}

}  // namespace

}  // namespace problems_test
