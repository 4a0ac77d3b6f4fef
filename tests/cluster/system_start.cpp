// The first moments of a cluster, in virtual time.
#include "casty/cluster/system.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/sharding/sharded.hpp"
#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::is_whole;

constexpr duration promised = duration::milliseconds(200);
constexpr std::uint64_t start_seeds = 5;

struct Count {
  casty::reply_to<int> reply_to;
};
using Counters = std::map<unsigned, casty::sharded_ref<Count>>;

casty::behavior<Count> counter() {
  return behaviors::with_state<Count>(0, [](int& count, const Count& m) {
    m.reply_to.tell(++count);
    return behaviors::same;
  });
}

void spawn_counters(simulation::node& node, Counters& counters) {
  counters.insert_or_assign(
      node.number(),
      node.system().spawn(behaviors::sharded([](const std::string& /*id*/) { return counter(); }),
                          "counters"));
}

// All running nodes ask ten entities at once.
void ask_from_all(simulation::cluster& c, const Counters& counters) {
  std::vector<casty::future<int>> replies;
  for (const auto& [node, entities] : counters) {
    for (int id = 0; id < 10 && c[node].is_up(); ++id) {
      replies.push_back(c[node].system().ask<Count>(entities[std::to_string(id)]));
    }
  }
  for (casty::future<int>& each : replies) {
    CHECK(each.get() > 0);
  }
}

template <class Program, class Scenario>
void from_start(unsigned founders, unsigned nodes, const Program& program,
                const Scenario& scenario) {
  for (std::uint64_t seed = 1; seed <= start_seeds; ++seed) {
    CAPTURE(seed);
    simulation::options options{.seed = seed, .nodes = nodes, .length = promised};
    for (unsigned each = 0; each < founders; ++each) {
      options.node.seed_nodes.push_back(simulation::address_of(each));
    }
    (void)simulation::run<Counters>(options, program, scenario);
  }
}

TEST_CASE("cluster/system_start: entities reply within 0.2 s after the start of all founders") {
  for (const unsigned founders : {2U, 3U, 5U}) {
    for (const unsigned others : {0U, 1U}) {
      CAPTURE(founders);
      CAPTURE(others);
      from_start(founders, founders + others, spawn_counters,
                 [founders](simulation::cluster& c, const Counters& counters) {
                   ask_from_all(c, Counters(counters.begin(), counters.lower_bound(founders)));
                   CHECK(c.now().count() <= promised.count());

                   // A further node joins after that, and opens its connections.
                   ask_from_all(c, Counters(counters.lower_bound(founders), counters.end()));
                   CHECK(c.now().count() <= (promised + duration::milliseconds(50)).count());
                 });
    }
  }
}

TEST_CASE("cluster/system_start: a member without the type does not delay the first replies") {
  from_start(
      3, 3,
      [](simulation::node& node, Counters& counters) {
        if (node.number() != 1) {
          spawn_counters(node, counters);
        }
      },
      [](simulation::cluster& c, const Counters& counters) {
        ask_from_all(c, counters);

        CHECK(c.now().count() <= promised.count());
      });
}

TEST_CASE("cluster/system_start: entities reply within 0.2 s after a late founder or member") {
  from_start(3, 4, spawn_counters, [](simulation::cluster& c, const Counters& counters) {
    c[3].kill();
    const auto late = static_cast<unsigned>(c.below(3));
    c[late].kill();
    c.run_for(duration::milliseconds(static_cast<std::int64_t>(2000 + c.below(1000))));

    for (const unsigned node : {late, 3U}) {
      const duration begin = c.now();
      c[node].start();
      ask_from_all(c, counters);

      CHECK((c.now() - begin).count() <= promised.count());
    }
  });
}

TEST_CASE("cluster/system_start: founders that restart together find the cluster of the others") {
  from_start(2, 5, spawn_counters, [](simulation::cluster& c, const Counters& /*counters*/) {
    c.run_for(duration::seconds(6));
    c.always("no second cluster",
             [&] { return !c[0].is_up() || c[0].system().members().size() != 2; });
    c[0].kill();
    c[1].kill();
    c.run_for(duration::milliseconds(static_cast<std::int64_t>(100 + c.below(8000))));

    c[0].start();
    c[1].start();
    c.eventually("one cluster", [&] { return is_whole(c); }, duration::seconds(15));

    CHECK(c[0].system().members().size() == 5);
  });
}

TEST_CASE("cluster/system_start: a node without seeds becomes a cluster of one when it needs one") {
  (void)simulation::run(
      {.nodes = 4, .length = promised}, [](simulation::node& /*node*/) {},
      [](simulation::cluster& c) {
        Counters counters;
        spawn_counters(c[0], counters);
        const auto single = c[1].system().spawn(behaviors::singleton(counter), "single");

        CHECK(c[0].system().ask<Count>(counters.at(0)["alice"]).get() == 1);
        CHECK(c[1].system().ask<Count>(single).get() == 1);
        CHECK_NOTHROW(c[2].system().barrier("ready", 1).get());
        CHECK((is_whole(c, {0}) && is_whole(c, {1}) && is_whole(c, {2})));
        CHECK(c[3].system().members().empty());
      });
}

}  // namespace
