// The errors of asks to entities name the entity, its node, and the cause.
#include "sharding/entity_places.hpp"

#include <map>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace entity_places_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

struct Do {
  casty::reply_to<int> reply_to;
};

casty::behavior<Do> silent() {
  return behaviors::receive<Do>([](casty::actor_context<Do>& ctx, Do&& m) {
    ctx.stash(std::move(m));
    return behaviors::same;
  });
}

struct State {
  std::map<unsigned, casty::sharded_ref<Do>> counters;
};

// Returns the errors of the asks of all nodes, without "casty: timeout: Do".
template <class Options>
std::map<unsigned, std::string> errors_of(const Options& options_of_node, const std::string& id,
                                          support::recorded_log& log) {
  std::map<unsigned, std::string> errors;
  const auto program = [&](simulation::node& node, State& state) {
    const auto entity = [](const std::string& /*id*/) { return silent(); };
    state.counters.insert_or_assign(
        node.number(), node.system().spawn(
                           behaviors::sharded(entity, options_of_node(node.number())), "counters"));
  };
  (void)simulation::run<State>(
      log.with(support::three_founders(1)), program, [&](simulation::cluster& c, State& state) {
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(5));
        for (unsigned each = 0; each < 3; ++each) {
          const std::string text =
              support::error_text(c[each].system().ask<Do>(state.counters.at(each)[id]).wait());
          errors[each] = text.substr(text.find(": Do") + 4);
        }
      });
  return errors;
}

std::string error_of(const casty::sharding_options& options, const std::string& id) {
  support::recorded_log log;
  return errors_of([&](unsigned /*node*/) { return options; }, id, log).at(0);
}

TEST_CASE("sharding/entity_places: a timeout names the entity and its node") {
  const casty::sharding_options pinned{.pinned_to = {"node1:1"}};

  CHECK(error_of(pinned, "alice") == " to entity 'alice' of 'counters' on node1:1 after 5 s");
  CHECK(error_of(pinned, "a\nb") == " to entity 'a\\nb' of 'counters' on node1:1 after 5 s");
  CHECK(error_of(pinned, std::string(300, 'x'))
            .starts_with(" to entity '" + std::string(63, 'x') + "...' of 'counters'"));
}

TEST_CASE("sharding/entity_places: an error contains an id of each length") {
  const auto program = [](simulation::node& node, State& state) {
    const auto entity = [](const std::string& /*id*/) {
      return behaviors::receive<Do>(behaviors::ignore<Do>);
    };
    state.counters.insert_or_assign(node.number(),
                                    node.system().spawn(behaviors::sharded(entity), "counters"));
  };
  (void)simulation::run<State>(
      support::three_founders(1), program, [](simulation::cluster& c, State& state) {
        for (std::string id; id.size() <= 63; id += static_cast<char>('a' + (id.size() % 26))) {
          const auto reply = c[0].system().ask<Do>(state.counters.at(0)[id]).wait();

          CHECK(support::error_text(reply).find("entity '" + id + "' of") != std::string::npos);
        }
      });
}

TEST_CASE("sharding/entity_places: a timeout names the node to which the shard is pinned") {
  CHECK(error_of({.pinned_to = {"node7:1"}}, "alice")
            .ends_with("after 5 s: its shard is pinned to node7:1, which is not a member"));
}

TEST_CASE("sharding/entity_places: a timeout and the log name a role that no member has") {
  support::recorded_log log;
  const auto with_role = [](unsigned /*node*/) { return casty::sharding_options{.role = "gpu"}; };

  CHECK(errors_of(with_role, "alice", log).at(0) ==
        " to entity 'alice' of 'counters' after 5 s: no member with the role 'gpu' hosts the type");
  CHECK(log.count("messages to entities wait") == 3);
}

TEST_CASE("sharding/entity_places: a timeout names the other number of shards") {
  support::recorded_log log;
  const auto differing = [](unsigned node) {
    return casty::sharding_options{.num_shards = 10 + node};
  };

  unsigned named = 0;
  for (const auto& [node, text] : errors_of(differing, "alice", log)) {
    const std::string own = ", and this node for " + std::to_string(10 + node) + " shards of";
    named += text.find(own) == std::string::npos ? 0U : 1U;
  }

  CHECK(named == 2);
  CHECK(log.count("messages to entities wait") == 2);
}

TEST_CASE("sharding/entity_places: a timeout names a singleton and the cause") {
  (void)simulation::run(
      support::three_founders(1), [](simulation::node& /*node*/) {},
      [](simulation::cluster& c) {
        c.eventually("one cluster", [&] { return support::is_whole(c); }, duration::seconds(5));
        const auto clock = c[0].system().spawn(behaviors::singleton(silent, "gpu"), "clock");

        CHECK(support::error_text(c[0].system().ask<Do>(clock).wait())
                  .ends_with("Do to singleton 'clock' after 5 s: no member with the role 'gpu' "
                             "hosts the type"));
      });
}

TEST_CASE("sharding/entity_places: the obstacle of another shard follows the entity's own shard") {
  casty::sharding::entity_places places({.name = "counters", .num_shards = 20});
  const casty::detail::actor_handle actor{nullptr, 1, 0};
  places.describe(actor, 1, "");
  const auto shown = [&](const std::string& obstacle) {
    places.set_obstacle(obstacle);
    return casty::detail::description_of_receiver(actor).obstacle;
  };

  CHECK(shown("shard 12 waits: a file") ==
        "the request is for shard 1, which may wait like another: shard 12 waits: a file");
  CHECK(shown("shard 1 waits: a file") == "shard 1 waits: a file");
  CHECK(shown("no leader") == "no leader");
}

}  // namespace entity_places_test
