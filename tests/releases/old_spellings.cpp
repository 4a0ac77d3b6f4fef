// Code that was written for 1bf866f compiles, and has its effect.
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
#if !defined(__clang__)
#pragma GCC diagnostic ignored "-Wattribute-warning"
#endif

#include <cstdint>
#include <limits>
#include <string>
#include <type_traits>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/cluster/carrier.hpp"
#include "casty/cluster/events.hpp"
#include "casty/cluster/sent.hpp"
#include "casty/config/load.hpp"
#include "casty/core/sending.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "casty/runtime/seams.hpp"
#include "casty/simulation.hpp"
#include "casty/testkit/probe.hpp"
#include "casty/testkit/test_system.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::errc;
using casty::testkit::probe;
using casty::testkit::test_system;

struct Add {
  int amount;
};
struct Scale {
  float factor;
  unsigned times;
};
struct Total {
  casty::reply_to<int> reply_to;
};
struct Counter : casty::protocol<Add, Scale, Total> {};

static_assert(std::is_same_v<casty::answer_of<Total>, int>);
static_assert(std::is_same_v<casty::sending, casty::pending_send>);
static_assert(std::is_same_v<casty::journal_verdict, casty::journal_status>);
static_assert(std::is_same_v<casty::snapshot_answer, casty::snapshot_result>);
static_assert(std::is_same_v<casty::placed_event, casty::positioned_event>);
static_assert(std::is_same_v<casty::placed_page, casty::event_stream_page>);
static_assert(std::is_same_v<casty::event_place, casty::event_position>);
static_assert(std::is_same_v<casty::seams, casty::platform>);
static_assert(std::is_same_v<casty::event_source, casty::io_driver>);
static_assert(casty::simulation::most_drift == casty::simulation::drift_ppm_max);

template <class Call>
errc failure_of(const Call& call) {
  try {
    call();
  } catch (const casty::error& thrown) {
    return thrown.code();
  }
  return {};
}

TEST_CASE("releases/old_spellings: a number that narrows arrives if its value fits") {
  test_system system(1);
  probe<Counter> received(system);
  const std::vector<int> items(3);
  double factor = 0.5;  // NOLINT(misc-const-correctness): a constant has other rules
  int times = 7;        // NOLINT(misc-const-correctness)

  received.ref().tell<Add>(items.size());
  received.ref().tell<Add>(2.0);
  received.ref().tell<Scale>(factor, times);

  CHECK(received.expect<Add>().amount == 3);
  CHECK(received.expect<Add>().amount == 2);
  const auto scale = received.expect<Scale>();
  CHECK(scale.factor == 0.5F);
  CHECK(scale.times == 7);
}

TEST_CASE("releases/old_spellings: a number that does not fit throws, and nothing is sent") {
  test_system system(1);
  const probe<Counter> received(system);
  const auto ref = received.ref();
  const casty::reply_to<int> nobody = casty::ignored;
  int negative = -1;  // NOLINT(misc-const-correctness): a constant has other rules

  CHECK(failure_of([&] { ref.tell<Add>(std::int64_t{1} << 31); }) == errc::bad_argument);
  CHECK(failure_of([&] { ref.tell<Add>(2.5); }) == errc::bad_argument);
  CHECK(failure_of([&] { ref.tell<Add>(1e300); }) == errc::bad_argument);
  CHECK(failure_of([&] { ref.tell<Add>(std::numeric_limits<double>::quiet_NaN()); }) ==
        errc::bad_argument);
  CHECK(failure_of([&] { ref.tell<Scale>(1.0F, negative); }) == errc::bad_argument);
  CHECK(failure_of([&] { nobody.tell(std::uint64_t{1} << 40); }) == errc::bad_argument);
  CHECK(system.counts().sent == 0);
}

TEST_CASE("releases/old_spellings: a state by value, a narrowed reply and ask with a protocol") {
  test_system system(1);
  const auto counter = system.spawn(behaviors::with_state<Counter>(
      std::int64_t{42}, behaviors::ignore<Add, Scale>, [](std::int64_t total, const Total& m) {
        m.reply_to.tell(total);
        return behaviors::same;
      }));

  CHECK(system.ask<Total, Counter>(counter).get() == 42);
}

TEST_CASE("releases/old_spellings: verdict and status of a journal's reply are the same") {
  test_system system(1);
  probe<casty::event_page> received(system);
  const casty::reply_to<casty::event_page> done = received.ref();

  done.tell({.events = {}, .verdict = {errc::corrupt, "old"}});
  done.tell({.status = {errc::unavailable, "new"}, .events = {}});

  CHECK(received.expect<casty::event_page>().status.detail == "old");
  auto page = received.expect<casty::event_page>();
  CHECK(page.verdict.failure == errc::unavailable);
  page.status = {};
  done.tell(page);
  CHECK(!received.expect<casty::event_page>().verdict.failed());
}

TEST_CASE("releases/old_spellings: old fields of the settings show and replace the new ones") {
  casty::configuration config = casty::parse_config(R"(
    defaults.mailbox = { capacity = 1, overflow = "drop_oldest" }
    defaults.replication.ack_timeout_seconds = 3
    cluster = { unreachable_timeout_seconds = 4, gossip.interval_seconds = 5 })");
  CHECK(config.defaults.mailbox.strategy == casty::overflow::drop_oldest);
  CHECK(config.defaults.replication.ack_timeout == 3);
  CHECK(config.cluster.unreachable_seconds == 4);
  CHECK(config.cluster.gossip.interval == 5);

  config.defaults.mailbox.strategy = casty::overflow::backpressure;
  config.cluster.unreachable_seconds *= 1.5;
  config.cluster.heartbeat.interval = 0.25;
  config.cluster.gossip.interval_seconds = 7;

  const casty::shared_configuration shared(config);
  CHECK(casty::mailbox_of(config.defaults)->overflow == casty::overflow::backpressure);
  CHECK(shared.get()->cluster.unreachable_timeout_seconds == 6);
  CHECK(shared.get()->cluster.heartbeat.interval_seconds == 0.25);
  CHECK(shared.get()->cluster.gossip.interval_seconds == 7);
  CHECK(casty::parse_config(casty::to_toml(config)) == config);
}

#ifdef CASTY_HAS_POSTGRES
TEST_CASE("releases/old_spellings: patience replaces the timeout of PostgreSQL") {
  CHECK_THROWS_WITH((void)casty::postgres_journal("", {.patience = casty::duration()}),
                    doctest::Contains("timeout must be positive"));
}
#endif

TEST_CASE("releases/old_spellings: unreachable_max replaces the timeout of a node") {
  std::string vacant;
  {
    const casty::clustered_actor_system former({.workers = 1});
    vacant = former.address();
  }
  casty::clustered_actor_system node({.unreachable_timeout = casty::duration::seconds(3600),
                                      .unreachable_max = casty::duration::milliseconds(10),
                                      .workers = 1,
                                      .log = casty::log_level::off});

  auto found = node.lookup<Add>("/user/a", vacant).within(casty::duration::seconds(60));

  CHECK(failure_of([&] { (void)found.get(); }) == errc::unavailable);
}

TEST_CASE("releases/old_spellings: schema_mismatch has here and there") {
  const auto event = casty::schema_mismatch::of("a:1", "Add", "Add{i32}", "Add{i64}");

  CHECK(event.here == "Add{i32}");
  CHECK(event.there == "Add{i64}");
}

TEST_CASE("releases/old_spellings: poll reaches an event_source that overrides look") {
  struct Source : casty::event_source {
    bool look() noexcept override { return true; }
    bool wait(casty::duration /*until*/) noexcept override { return false; }
    void interrupt() noexcept override {}
  } source;

  CHECK(source.poll());
}

TEST_CASE("releases/old_spellings: archives take their bytes in the constructor") {
  casty::wire::byte_buffer buffer;
  casty::wire::output_archive written(buffer);
  written(std::string("text"));

  std::string text;
  casty::wire::input_archive read(buffer.view());
  read(text);

  CHECK(text == "text");
}

}  // namespace
