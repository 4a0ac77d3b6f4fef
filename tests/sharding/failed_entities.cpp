// Entities that cannot start, or that reach the limit of their own strategy.
#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace failed_entities_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

struct Ping {
  casty::reply_to<int> reply_to;
};
struct Fail {};
struct Fragile : casty::protocol<Ping, Fail> {};

struct State {
  casty::journal journal = casty::in_memory_journal();
  std::map<unsigned, casty::sharded_ref<Fragile>> entities;
  bool is_broken = true;
  unsigned starts = 0;
  unsigned host = 0;
  int pings = 0;

  casty::result<int> ping(simulation::cluster& c, unsigned from = 0) const {
    return c[from].system().ask<Ping>(entities.at(from)["one"]).wait();
  }
};

casty::behavior<Fragile> fragile(State& state) {
  return behaviors::setup<Fragile>([&state](casty::actor_context<Fragile>& /*ctx*/) {
    ++state.starts;
    if (state.is_broken) {
      throw std::invalid_argument("no such customer");
    }
    return behaviors::receive<Fragile>(
        [&state](const Ping& m) {
          m.reply_to.tell(++state.pings);
          return behaviors::same;
        },
        [](Fail /*fail*/) -> casty::outcome { throw std::runtime_error("as requested"); });
  });
}

enum class kind : std::uint8_t { plain, remembered, limited, escalating };

auto program_of(kind chosen) {
  return [chosen](simulation::node& node, State& state) {
    const auto entity = [&state, chosen, host = node.number()](const std::string& /*id*/) {
      state.host = host;
      casty::one_for_one_strategy own{.max_restarts = 2};
      if (chosen == kind::escalating) {
        own.decider = [](const std::exception_ptr&) { return casty::directive::escalate; };
      }
      return chosen >= kind::limited ? behaviors::supervise(fragile(state), own) : fragile(state);
    };
    casty::sharding_options options{.num_shards = 1};
    if (chosen == kind::remembered) {
      options.remember_in = state.journal;
    }
    state.entities.insert_or_assign(
        node.number(), node.system().spawn(behaviors::sharded(entity, options), "entities"));
  };
}

void run(kind chosen, void (*scenario)(simulation::cluster& c, State& state)) {
  support::on_formed_clusters<State>(3, program_of(chosen), scenario);
}

TEST_CASE("sharding/failed_entities: asks fail with start_failed, and the attempts end") {
  run(kind::plain, [](simulation::cluster& c, State& state) {
    CHECK(state.ping(c).error() == casty::errc::start_failed);
    const duration failed_at = c.now();
    const auto second = state.ping(c, 1);

    CHECK(support::error_text(second).starts_with(
        "casty: start_failed: Ping to entity 'one' of 'entities' on node"));
    CHECK(c.now() - failed_at < duration::milliseconds(500));
    c.run_for(duration::seconds(20));
    CHECK(state.starts == 4);
  });
}

TEST_CASE("sharding/failed_entities: a short failure of the start loses no message") {
  run(kind::plain, [](simulation::cluster& c, State& state) {
    auto reply = c[0].system().ask<Ping>(state.entities.at(0)["one"]);
    c.eventually("two starts", [&] { return state.starts == 2; }, duration::seconds(2));

    state.is_broken = false;

    CHECK(reply.get() == 1);
  });
}

TEST_CASE("sharding/failed_entities: tells wait for the next attempt, also during a hand-off") {
  run(kind::plain, [](simulation::cluster& c, State& state) {
    CHECK(!state.ping(c).has_value());
    const unsigned owner = state.host;
    state.entities.at((owner + 1) % 3)["one"].tell(Ping{casty::ignored});
    c.run_for(duration::milliseconds(100));
    state.is_broken = false;

    const duration began = c.now();
    c[owner].stop();
    c.eventually("the tell arrives", [&] { return state.pings == 1; }, duration::seconds(3));

    CHECK(state.host != owner);
    CHECK(c.now() - began < duration::seconds(3));
  });
}

TEST_CASE("sharding/failed_entities: a remembered entity starts by itself after the repair") {
  run(kind::remembered, [](simulation::cluster& c, State& state) {
    CHECK(!state.ping(c).has_value());
    c.run_for(duration::seconds(30));

    state.is_broken = false;
    const unsigned failed = state.starts;
    c.run_for(duration::seconds(20));

    CHECK(failed <= 9);
    CHECK(state.starts == failed + 1);
  });
}

TEST_CASE("sharding/failed_entities: the limit of an entity's own strategy holds") {
  run(kind::limited, [](simulation::cluster& c, State& state) {
    CHECK(state.ping(c).error() == casty::errc::start_failed);
    c.run_for(duration::seconds(10));
    CHECK(state.starts == 3);

    state.is_broken = false;
    CHECK(state.ping(c).value() == 1);
    for (unsigned each = 0; each < 3; ++each) {
      state.entities.at(0)["one"].tell(Fail{});
    }
    c.run_for(duration::seconds(10));
    CHECK(state.starts == 3 + 3);
  });
}

TEST_CASE("sharding/failed_entities: a failure that an entity escalates restarts only the entity") {
  run(kind::escalating, [](simulation::cluster& c, State& state) {
    state.is_broken = false;

    state.entities.at(0)["one"].tell(Fail{});

    CHECK(state.ping(c).value() == 1);
    CHECK(state.starts == 2);
  });
}

TEST_CASE("sharding/failed_entities: an entity that waits for its restart does not delay a leave") {
  run(kind::plain, [](simulation::cluster& c, State& state) {
    state.is_broken = false;
    for (unsigned each = 0; each < 9; ++each) {
      state.entities.at(0)["one"].tell(Fail{});
    }
    c.eventually("a long back-off", [&] { return state.starts == 9; }, duration::seconds(60));
    c.run_for(duration::seconds(1));
    const unsigned owner = state.host;

    const duration began = c.now();
    c[owner].stop();

    CHECK(state.ping(c, (owner + 1) % 3).value() == 1);
    CHECK(c.now() - began < duration::seconds(3));
  });
}

}  // namespace failed_entities_test
