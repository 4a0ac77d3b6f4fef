#include "casty/runtime/metrics.hpp"

#include <cstdint>
#include <memory>
#include <numeric>
#include <stdexcept>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/observed_account.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::duration;
using casty::testkit::test_system;

struct Work {};
struct Rest {};
struct Keep {};
struct Break {};
struct Refuse {};
struct Quit {};
struct Get {
  casty::reply_to<int> reply_to;
};
struct Worker : casty::protocol<Work, Rest, Keep, Break, Refuse, Quit, Get> {};
using context = casty::actor_context<Worker>;

casty::behavior<Worker> worker() {
  return behaviors::supervise(
      behaviors::receive<Worker>(
          [](Work) { return behaviors::same; },
          [](context& ctx, Rest) -> casty::task<casty::behavior<Worker>> {
            co_await ctx.sleep(duration::milliseconds(10));
            co_return behaviors::same;
          },
          [](context& ctx, Keep kept) {
            ctx.stash(kept);
            return behaviors::same;
          },
          [](Break) -> casty::behavior<Worker> { throw std::runtime_error("broken"); },
          [](Refuse) { return behaviors::unhandled; }, [](Quit) { return behaviors::stopped; },
          [](const Get& m) {
            m.reply_to.tell(1);
            return behaviors::same;
          }),
      casty::one_for_one_strategy{});
}

void run_all_kinds(test_system& system, bool reads_metrics) {
  for (int number = 0; number < 3; ++number) {
    const auto actor = system.spawn(worker());
    actor.tell(Work{});
    actor.tell(Rest{});
    actor.tell(Break{});
    actor.tell(Work{});
    actor.tell(Refuse{});
    CHECK(system.ask<Get>(actor).get() == 1);
    if (reads_metrics) {
      (void)casty::metrics_of(system);
    }
    number == 0 ? actor.tell(Keep{}) : actor.tell(Quit{});
    CHECK(system.ask<Get>(actor).wait().has_value() == (number == 0));
  }
  system.drain();
}

std::uint64_t observations(const casty::metrics_snapshot& snapshot, const char* name) {
  std::uint64_t count = 0;
  for (const casty::metric_series& each : snapshot.find(name)->series) {
    count = std::accumulate(each.buckets.begin(), each.buckets.end(), count);
  }
  return count;
}

TEST_CASE("runtime/metrics: after a drain, the counters equal the counts of the system") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    test_system system(seed, {.workers = 3, .log = casty::log_level::off});

    run_all_kinds(system, false);

    const casty::metrics_snapshot found = casty::metrics_of(system);
    const auto counts = system.counts();
    const auto handled = [&](const char* type) {
      return found.value_of("casty_messages_handled_total", {{"message", type}});
    };
    CHECK(found.value_of("casty_messages_handled_total") == counts.handled);
    CHECK(found.value_of("casty_dead_letters_total") == counts.dead);
    CHECK(found.value_of("casty_messages_stashed") == counts.waiting);
    CHECK(found.value_of("casty_messages_waiting") == 0);
    CHECK(handled("Work") == 6);
    CHECK(handled("Rest") == 3);
    CHECK(handled("Quit") == 2);
    CHECK(handled("Break") + handled("Refuse") == 0);
    CHECK(found.value_of("casty_dead_letters_total", {{"reason", "unhandled"}}) == 3);
    CHECK(found.value_of("casty_actor_failures_total", {{"message", "Break"}}) == 3);
    CHECK(found.value_of("casty_actor_restarts_total") == 3);
    CHECK(found.value_of("casty_actors_started_total") == 3);
    CHECK(found.value_of("casty_actors_stopped_total") == 2);
    CHECK(found.value_of("casty_asks_total") == 6);
    CHECK(found.value_of("casty_ask_failures_total", {{"code", "dead_target"}}) == 2);
    CHECK(observations(found, "casty_ask_seconds") > 0);
  }
}

TEST_CASE("runtime/metrics: a seed gives the same run whether the metrics are read or not") {
  test_system unread(7, {.workers = 3, .log = casty::log_level::off});
  test_system read(7, {.workers = 3, .log = casty::log_level::off});

  run_all_kinds(unread, false);
  run_all_kinds(read, true);

  CHECK(read.trace_hash() == unread.trace_hash());
}

TEST_CASE("runtime/metrics: the asks of an actor are counted, and one of them is timed") {
  test_system system;
  const auto server = system.spawn(worker());
  const auto client = system.spawn(behaviors::receive<Work>(
      [server](casty::actor_context<Work>& ctx, Work) -> casty::task<casty::behavior<Work>> {
        server.tell(Rest{});
        (void)co_await ctx.ask<Get>(server);
        (void)co_await ctx.ask<Get>(server);
        co_return behaviors::same;
      }));

  client.tell(Work{});
  system.drain();

  const casty::metrics_snapshot found = casty::metrics_of(system);
  CHECK(found.value_of("casty_asks_total") == 2);
  CHECK(observations(found, "casty_ask_seconds") == 1);
  CHECK(found.value_of("casty_ask_seconds") == doctest::Approx(0.01));
}

TEST_CASE("runtime/metrics: the operations of a journal are timed") {
  test_system system(1, {.log = casty::log_level::off});
  const auto journal = std::make_shared<observed::held_journal>(casty::in_memory_journal());
  const auto account = system.spawn(observed::account("a", journal));
  CHECK(system.ask<observed::Deposit>(account, 1).get() == 1);

  journal->hold(true);
  auto slow = system.ask<observed::Deposit>(account, 1);
  system.advance(duration::seconds(2));
  journal->hold(false);
  CHECK(std::move(slow).get() == 2);

  const casty::metrics_snapshot found = casty::metrics_of(system);
  CHECK(found.value_of("casty_journal_events_total") == 2);
  CHECK(found.value_of("casty_journal_seconds", {{"operation", "persist"}}) == 2);
  CHECK(found.value_of("casty_journal_failures_total") == 0);
  CHECK(observations(found, "casty_recovery_seconds") == 1);
}

TEST_CASE("runtime/metrics: the text for Prometheus keeps labels as text, and sums the buckets") {
  const casty::metrics_snapshot snapshot{
      {{"casty_a_total", casty::metric_kind::counter, "A.", {{{{"name", "\"\\\n\x1B"}}, 1e15}}},
       {"casty_b_seconds", casty::metric_kind::histogram, "B.", {{{}, 0.5, {1, 0, 2}}}}}};

  const std::string text = casty::to_prometheus(snapshot);

  CHECK(text.starts_with(R"(# HELP casty_a_total A.
# TYPE casty_a_total counter
casty_a_total{name="\"\\\\n\\x1B"} 1000000000000000
# HELP casty_b_seconds B.
# TYPE casty_b_seconds histogram
casty_b_seconds_bucket{le="0.000016"} 1
casty_b_seconds_bucket{le="0.000064"} 1
casty_b_seconds_bucket{le="0.000256"} 3
)"));
  CHECK(text.ends_with(R"(casty_b_seconds_bucket{le="+Inf"} 3
casty_b_seconds_sum 0.5
casty_b_seconds_count 3
)"));
}

}  // namespace
