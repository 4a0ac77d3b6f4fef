// Entities that start again after a move, without a message.
#include "casty/sharding/sharded.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace remembered_entities_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

struct Begin {};
struct End {};
struct Job : casty::protocol<Begin, End> {};

struct State {
  casty::journal journal = casty::in_memory_journal();
  std::map<unsigned, casty::sharded_ref<Job>> jobs;
  std::map<std::string, std::multiset<unsigned>> places;  // the nodes that run each job
  std::uint32_t num_shards = 100;
};

constexpr unsigned count = 20;

casty::behavior<Job> job(const std::string& id, unsigned node, State& state) {
  return behaviors::with_lifecycle(
      behaviors::receive<Job>([](Begin) { return behaviors::same; },
                              [](End) { return behaviors::stopped; }),
      {.pre_start = [=, &state](auto&) { state.places[id].insert(node); },
       .post_stop =
           [=, &state](auto&) {
             std::multiset<unsigned>& running = state.places[id];
             running.erase(running.find(node));
           }});
}

void spawn(simulation::node& node, State& state) {
  const unsigned number = node.number();
  state.jobs.insert_or_assign(
      number, node.system().spawn(
                  behaviors::sharded(
                      [number, &state](const std::string& id) { return job(id, number, state); },
                      {.num_shards = state.num_shards,
                       .passivate_after = duration::milliseconds(100),
                       .remember_in = state.journal}),
                  "jobs"));
}

bool all_run_once(const State& state) {
  return state.places.size() == count && std::ranges::all_of(state.places, [](const auto& each) {
           return each.second.size() == 1;
         });
}

void begin_jobs(simulation::cluster& c, State& state) {
  for (unsigned each = 0; each < count; ++each) {
    state.jobs.at(0)[std::to_string(each)].tell(Begin{});
  }
  c.eventually("all jobs run", [&] { return all_run_once(state); }, duration::seconds(2));
  c.run_for(duration::seconds(2));
  CHECK(all_run_once(state));  // they are idle, and continue
}

// No hook runs on the node.
void fail(simulation::cluster& c, State& state, unsigned node) {
  c[node].cut_power();
  for (auto& [id, running] : state.places) {
    running.erase(node);
  }
}

TEST_CASE("sharding/sharded: remembered entities start again after a failover, without a message") {
  support::on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    begin_jobs(c, state);

    fail(c, state, 1);
    CHECK(!all_run_once(state));
    c.eventually("all jobs run", [&] { return all_run_once(state); }, duration::seconds(10));
  });
}

TEST_CASE("sharding/sharded: remembered entities start again after a hand-off, without a message") {
  support::on_formed_clusters<State>(4, spawn, [](simulation::cluster& c, State& state) {
    begin_jobs(c, state);

    c[2].stop();
    c.run_for(duration::seconds(1));
    CHECK(all_run_once(state));
    c[2].start();
    c.run_for(duration::seconds(10));
    CHECK(all_run_once(state));
    CHECK(std::ranges::any_of(state.places,
                              [](const auto& each) { return each.second.contains(2); }));
  });
}

TEST_CASE("sharding/sharded: a remembered entity that has stopped by itself does not start again") {
  support::on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    begin_jobs(c, state);

    for (unsigned each = 0; each < count; each += 2) {
      state.jobs.at(0)[std::to_string(each)].tell(End{});
    }
    c.run_for(duration::seconds(1));
    fail(c, state, 1);
    c.run_for(duration::seconds(15));
    for (unsigned each = 0; each < count; each += 2) {
      CHECK(state.places[std::to_string(each)].empty());
      CHECK(state.places[std::to_string(each + 1)].size() == 1);
    }
  });
}

TEST_CASE("sharding/sharded: remembered entities that stop during a hand-off do not start again") {
  for (const int delay : {0, 1, 2, 4, 8}) {
    CAPTURE(delay);
    support::on_formed_clusters<State>(3, spawn, [&](simulation::cluster& c, State& state) {
      begin_jobs(c, state);

      c[2].stop();
      c.run_for(duration::milliseconds(delay));
      for (unsigned each = 0; each < count; ++each) {
        state.jobs.at(0)[std::to_string(each)].tell(End{});
      }
      c.run_for(duration::seconds(8));
      for (const auto& [id, running] : state.places) {
        CHECK(running.empty());
      }
    });
  }
}

TEST_CASE("sharding/sharded: remembered entities start after each change of num_shards") {
  support::on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    begin_jobs(c, state);

    unsigned ended = 0;
    for (const std::uint32_t next : {7U, 16U, 100U}) {
      state.jobs.at(0)[std::to_string(ended++)].tell(End{});
      c.run_for(duration::seconds(1));
      for (unsigned node = 0; node < c.size(); ++node) {
        fail(c, state, node);
      }
      state.num_shards = next;
      c.heal();
      c.run_for(duration::seconds(10));

      for (unsigned each = 0; each < count; ++each) {
        CHECK(state.places[std::to_string(each)].size() == (each < ended ? 0 : 1));
      }
    }
  });
}

}  // namespace remembered_entities_test
