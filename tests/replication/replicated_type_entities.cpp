// Entities in a partial copy, and the event-sourced descendants of replicated entities.
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/sharding/sharded.hpp"
#include "support/admin_request.hpp"
#include "support/partial_copy.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace replicated_entities_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using casty::streams::stream_record;

struct Count {
  casty::reply_to<int> reply_to;  // the number of earlier ones
};
struct Counted {};

casty::behavior<Count> tally(const std::string& id, const casty::journal& journal, int depth) {
  if (depth != 0) {
    return behaviors::setup<Count>([=](casty::actor_context<Count>& ctx) {
      return behaviors::receive<Count>(
          [child = ctx.spawn(tally(id, journal, depth - 1))](const Count& count) {
            child.tell(count);
            return behaviors::same;
          });
    });
  }
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = 0,
      .on_event = casty::on_event<Counted>([](int sum, Counted /*event*/) { return sum + 1; }),
      .on_command = casty::on_command<Count>([](const int& sum, const Count& count) {
        count.reply_to.tell(sum);
        return behaviors::persisted(Counted{});
      })});
}

// Returns a function that asks an entity, and returns -1 for a failure.
std::function<int(const std::string&)> spawn_tallies(simulation::node& node, int depth = 0,
                                                     const char* other_file = nullptr) {
  const casty::journal file = node.journal("tallies.db");
  const casty::journal own = other_file == nullptr ? file : node.journal(other_file);
  const auto tallies = node.system().spawn(
      behaviors::sharded(
          [=](const std::string& id) { return tally(id, own, depth); },
          {.num_shards = 1, .journal = file, .replication = {.replicas = 2, .serves_alone = true}}),
      "tallies");
  return [tallies, &node](const std::string& id) {
    const auto reply = node.system().ask<Count>(tallies[id]).within(duration::seconds(30)).wait();
    return reply ? *reply : -1;
  };
}

void run(unsigned nodes, support::recorded_log& log,
         const std::function<void(simulation::cluster&)>& scenario) {
  simulation::options options = log.with(support::three_founders(1, nodes));
  options.length = {};
  options.node.seed_nodes.resize(nodes);
  (void)simulation::run(
      options, [](simulation::node& /*node*/) {},
      [&](simulation::cluster& c) {
        c.run_for(duration::seconds(5));
        scenario(c);
      });
}

void restart(simulation::cluster& c, unsigned node) {
  c[node].kill();
  c[node].start();
  c.run_for(duration::seconds(15));
}

void store_gaps(simulation::cluster& c, bool is_partial) {
  const auto event = [](const char* id, std::uint64_t sequence) {
    return stream_record{
        .number = sequence - 1, .entity = id, .values = {casty::stored_value::of(Counted{})}};
  };
  const stream_record snapshot{casty::streams::record_kind::snapshot, 0, 9, 1, "snapshot",
                               {casty::stored_value::of(9)}};
  support::store_copy(c, c[0].journal("tallies.db"), "tallies",
                      {event("middle", 1), event("middle", 5), event("front", 5), snapshot},
                      is_partial);
}

TEST_CASE(
    "replication/replicated_type: entities of a partial copy start, also in a later cluster") {
  support::recorded_log log;
  run(1, log, [](simulation::cluster& c) {
    store_gaps(c, true);
    (void)spawn_tallies(c[0]);
    c.run_for(duration::seconds(15));
    (void)support::admin_request(c, 0, "recover tallies");
    c.run_for(duration::seconds(5));

    for (int round = 0; round < 2; ++round) {
      restart(c, 0);
      const auto count = spawn_tallies(c[0]);
      CHECK(count("front") == round);
      CHECK(count("middle") == 1 + round);
      CHECK(count("snapshot") == 9 + round);
    }
  });
  CHECK(log.count("continues with an earlier state") == 2);
}

TEST_CASE("replication/replicated_type: a gap without an accepted loss stops its entity") {
  support::recorded_log log;
  run(1, log, [](simulation::cluster& c) {
    store_gaps(c, false);
    const auto count = spawn_tallies(c[0]);

    CHECK(count("other") == 0);
    CHECK(count("middle") == -1);
    CHECK(count("snapshot") == -1);
  });
}

TEST_CASE("replication/replicated_type: the events of a descendant survive each failover") {
  support::recorded_log log;
  run(3, log, [](simulation::cluster& c) {
    (void)spawn_tallies(c[1], 2);
    (void)spawn_tallies(c[2], 2);
    CHECK(spawn_tallies(c[0], 2)("a") == 0);

    for (int node = 0; node < 3; ++node) {
      c.run_for(duration::seconds(10));
      restart(c, node);
      CHECK(spawn_tallies(c[node], 2)("a") == node + 1);
    }
  });
  CHECK(log.count("descendant") == 0);
}

TEST_CASE("replication/replicated_type: a descendant keeps its local events, and logs that") {
  support::recorded_log log;
  run(1, log, [](simulation::cluster& c) {
    const auto plain = c[0].system().spawn(tally("a", c[0].journal("tallies.db"), 0));
    (void)c[0].system().ask<Count>(plain).get();
    restart(c, 0);

    CHECK(spawn_tallies(c[0], 1)("a") == 1);
  });
  CHECK(log.count("stay on this node") == 1);
}

TEST_CASE("replication/replicated_type: a descendant with another local journal cannot start") {
  support::recorded_log log;
  run(1, log, [](simulation::cluster& c) { CHECK(spawn_tallies(c[0], 1, "other.db")("a") == -1); });
  CHECK(log.has_in_field("a journal that other nodes cannot read"));
}

TEST_CASE("replication/replicated_type: local events of a descendant hide no replicated ones") {
  support::recorded_log log;
  run(3, log, [](simulation::cluster& c) {
    const auto count_plain = [&](const char* id) {
      const auto plain = c[1].system().spawn(tally(id, c[1].journal("tallies.db"), 0));
      return c[1].system().ask<Count>(plain).get();
    };
    CHECK(count_plain("b") + count_plain("c") == 0);
    c[1].system().started();
    c[2].system().started();
    const auto first = spawn_tallies(c[0], 1);
    for (int number = 0; number < 150; ++number) {  // more than a page of names
      REQUIRE(first("b" + std::to_string(number)) == 0);
    }
    CHECK(first("c") + first("c") == 1);
    const auto second = spawn_tallies(c[1], 1);
    c.run_for(duration::seconds(10));

    restart(c, 0);
    CHECK(second("b") == 1);
    CHECK(second("c") == -1);

    (void)spawn_tallies(c[0], 1);
    c.run_for(duration::seconds(10));
    (void)support::admin_request(c, 1, "drain");
    c.run_for(duration::seconds(15));
    CHECK(second("c") == 2);
    CHECK(count_plain("c") == 1);
  });
  CHECK(log.count("actor failed") == 1);
  CHECK(log.count("stay on this node") == 1);
}

}  // namespace replicated_entities_test
