// The documented maxima of shards, replicas and writes, each through a failover.
#include "casty/sharding/sharded.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace sharded_limits_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

struct Append {
  std::uint64_t bytes;
  casty::reply_to<std::uint64_t> reply_to;  // the bytes before
};
struct Text : casty::protocol<Append> {};
struct Appended {
  std::string text;
};

casty::behavior<Text> text(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = std::uint64_t{0},
      .on_event = casty::on_event<Appended>(
          [](std::uint64_t size, const Appended& e) { return size + e.text.size(); }),
      .on_command = casty::on_command<Text>([](const std::uint64_t& size, const Append& m) {
        m.reply_to.tell(size);
        return behaviors::persisted(Appended{std::string(m.bytes, 'x')});
      })});
}

struct Sizes {
  unsigned nodes = 3;
  unsigned types = 1;
  std::uint32_t shards = 0;
  std::uint32_t replicas = 0;
  unsigned entities = 30;  // of each type
  std::uint64_t bytes = 1;
};
using Types = std::vector<casty::sharded_ref<Text>>;  // of node 0

// Each entity keeps its events when one node is killed, and when another one leaves.
void check_failover(const Sizes& sizes) {
  const auto program = [&](simulation::node& node, Types& types) {
    for (unsigned each = 0; each < sizes.types; ++each) {
      const std::string name = "texts-" + std::to_string(each);
      const casty::journal journal =
          sizes.replicas == 0 ? node.shared_journal(name) : node.journal(name);
      casty::sharding_options options{.num_shards = sizes.shards};
      if (sizes.replicas != 0) {
        options.journal = journal;
        options.replication.replicas = sizes.replicas;
      }
      const auto entity = [journal](const std::string& id) { return text(id, journal); };
      const auto type = node.system().spawn(behaviors::sharded(entity, options), name);
      if (node.number() == 0) {
        types.push_back(type);
      }
    }
  };
  const auto scenario = [&](simulation::cluster& c, Types& types) {
    const auto append_to_all = [&](std::uint64_t round) {
      CAPTURE(round);
      c.run_for(duration::seconds(10));
      for (const auto& type : types) {
        for (unsigned id = 0; id < sizes.entities; ++id) {
          CHECK(c[0].system().ask<Append>(type[std::to_string(id)], sizes.bytes).get() ==
                round * sizes.bytes);
        }
      }
    };
    append_to_all(0);
    c[2].kill();
    append_to_all(1);
    c[2].start();
    append_to_all(2);
    c[1].stop();
    append_to_all(3);
  };
  simulation::options options = support::three_founders(1, sizes.nodes);
  options.length = {};
  options.turns = simulation::turns::uniform;
  (void)simulation::run<Types>(options, program, scenario);
}

TEST_CASE("sharding/sharded: ten types of 4,096 shards survive a failover") {
  check_failover({.types = 10, .shards = 4096});
}

TEST_CASE("sharding/sharded: 4,096 replicated shards survive a failover") {
  check_failover({.shards = 4096, .replicas = 2});
}

TEST_CASE("sharding/sharded: shards with 15 replicas survive a failover") {
  check_failover({.nodes = 17, .shards = 34, .replicas = 15});
}

TEST_CASE("sharding/sharded: replicated writes of 8 MiB survive a failover") {
  // The names of the entity and of the event count, too.
  check_failover({.shards = 3, .replicas = 2, .entities = 4, .bytes = (8U << 20U) - 100});
}

}  // namespace sharded_limits_test
