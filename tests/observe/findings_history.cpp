// The metrics, findings and warnings about idempotency keys and long replays.
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "observe/findings.hpp"
#include "runtime/services/key_memory.hpp"
#include "support/faulty_journal.hpp"
#include "support/node_findings.hpp"
#include "support/till_kit.hpp"

namespace findings_history_tests {
namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;
using doctest::Contains;
using support::finding_of;

TEST_CASE("observe/findings: the metrics of keys follow recovery, expiry and passivation") {
  const casty::entity_options options{.passivate_after = 60s, .keep_keys_for = 30s};
  till_kit t;
  t.host(options);
  (void)t.book_once("first", {.cents = 1});
  CHECK(t.metric("casty_idempotency_key_bytes") < 300);
  for (int key = 1; key < 200; ++key) {
    (void)t.book_once(std::to_string(key), {.cents = 1});
  }
  CHECK(t.metric("casty_idempotency_keys") == 200);
  t.restart(options);
  (void)t.read();
  CHECK(t.metric("casty_idempotency_keys") == 200);
  CHECK(t.metric("casty_idempotency_key_bytes") > 200 * 56);
  CHECK(t.metric("casty_idempotency_key_bytes") < 200 * 72);

  SUBCASE("a request without a key drops the expired ones") {
    t.kit.advance(31s);
    (void)t.read();
  }
  SUBCASE("the entity stops") { t.kit.advance(3min); }

  CHECK(t.metric("casty_idempotency_keys") == 0);
  CHECK(t.metric("casty_idempotency_key_bytes") == 0);
}

TEST_CASE("observe/findings: keys of all types that take a quarter of the memory are reported") {
  till_cluster t;
  t.options = support::three_founders(1, 1);
  t.options.length = {};
  t.options.node.seed_nodes.resize(1);
  t.options.node.storage = "sqlite:events";
  t.run([&](cluster& c) {
    casty::actor_system& node = c[0].system();
    casty::detail::system_services& system = *casty::detail::services_of(node);
    const auto smaller = living(system.measures.entity_types).front();
    const auto larger = std::make_shared<casty::detail::entity_meter>();
    larger->type = "orders";
    enlist(system.measures.entity_types, larger);
    const auto percent =
        static_cast<std::int64_t>(metric_of(node, "casty_memory_limit_bytes") / 100);

    count_keys(system, *larger, 0, 24 * percent);
    CHECK(finding_of(node, "key_memory").text.empty());
    CHECK(t.log.count("idempotency keys") == 0);

    count_keys(system, *smaller, 0, 2 * percent);
    count_keys(system, *smaller, 0, 2 * percent);
    CHECK(finding_of(node, "key_memory").text.c_str() == Contains("'orders' has the most"));
    count_keys(system, *larger, 0, 30 * percent);
    c.run_for(1s);
    CHECK(t.log.count("keys take over a quarter") == 1);
    const auto book = [&] { return node.ask<Book>(tills["a"].once_for("k"), Order{}).wait(); };
    CHECK(fails_with(book(), errc::full, "half of the memory"));

    count_keys(system, *larger, 0, -54 * percent);
    CHECK(finding_of(node, "key_memory").text.empty());
    CHECK(book().has_value());
  });
}

TEST_CASE("observe/findings: a long replay is a note while it lasts") {
  const auto journal = std::make_shared<faulty_journal>(casty::in_memory_journal());
  store(*journal, "tills/old", 0, std::vector(3000, casty::stored_value::of(Entry{.cents = 1})));
  till_cluster t;
  t.program = [](casty::simulation::node& /*node*/) {};
  t.run([&](cluster& c) {
    casty::clustered_actor_system& node = c[0].system();
    (void)host_tills(node, t.world,
                     {.num_shards = 1, .journal = journal, .replication = {.replicas = 0}});
    (void)node.ask<Sum>(tills["new"], 1).get();
    journal->hold();

    auto sum = node.ask<Sum>(tills["old"], 1);
    for (c.run_for(50ms); journal->held() != 0 && t.world.applied_events == 0; c.run_for(50ms)) {
      journal->go_on_with_one();
    }
    CHECK(metric_of(node, "casty_long_replays") == 1);
    CHECK(finding_of(node, "long_replays").text.c_str() == Contains("'tills'"));
    CHECK_FALSE(finding_of(node, "long_replays").is_problem);

    journal->go_on();
    CHECK(sum.get() == 3000);
    CHECK(finding_of(node, "long_replays").text.empty());
  });
}

}  // namespace
}  // namespace findings_history_tests
